//! The node that the simulator and real clusters run. It passes each input to the student's server, and each
//! effect back.
use std::{
    any::Any,
    fmt::{self, Debug},
    hash::{Hash, Hasher},
    sync::Arc,
};

use raft_project::{Config, Index, Raft, RoleName, Term, View};
use serde::{Deserialize, Serialize};
use synod_kv::{Command, Output, Store};
use synod_lab::{Answer, Caller, Effect, Effects, Node, NodeId};

use crate::{
    erased::{Disk, OwnEvent, Packet, Record, Table, Timer},
    milestone::Milestone,
};

pub struct Hosted {
    server: Box<dyn AnyServer>,
    pub(crate) config: Arc<Config>,
    /// The server's view after its latest step.
    pub(crate) view: View,
    /// Whether that step has cast a vote by an early send. An observer cannot see which sends are early.
    pub(crate) has_voted_early: bool,
}

/// An input, by reference.
enum Input<'a> {
    Message(NodeId, &'a Packet),
    Timer(Timer),
    Request(Caller, &'a Command),
}

/// The traits of a [`Raft`], in a form that a `dyn` type can have.
trait AnyServer: Any + Debug + Send + Sync {
    /// Handles the input, and returns the view after it. `before` is the view before it.
    fn handle(&mut self, input: Input<'_>, before: &View, out: &mut Effects<Hosted>) -> View;
    fn entry_term(&self, index: Index) -> Term;
    fn applied_store(&self) -> &Store;
    fn cloned(&self) -> Box<dyn AnyServer>;
    fn equals(&self, other: &dyn Any) -> bool;
    fn hash_into(&self, hasher: &mut dyn Hasher);
}

impl<S: Raft> AnyServer for S {
    fn handle(&mut self, input: Input<'_>, before: &View, out: &mut Effects<Hosted>) -> View {
        let ((), effects) = nested(out, |out| match input {
            Input::Message(from, packet) => self.on_message(from, packet.get(), out),
            Input::Timer(timer) => self.on_timer(timer.get(), out),
            Input::Request(caller, command) => self.on_request(caller, command, out),
        });
        let after = self.view();
        note_changes(before, &after, out);
        pass_on(effects, out);
        after
    }

    fn entry_term(&self, index: Index) -> Term {
        self.term_at(index)
    }

    fn applied_store(&self) -> &Store {
        self.store()
    }

    fn cloned(&self) -> Box<dyn AnyServer> {
        Box::new(self.clone())
    }

    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }

    fn hash_into(&self, mut hasher: &mut dyn Hasher) {
        self.hash(&mut hasher);
    }
}

pub(crate) fn boot<S: Raft>(
    id: NodeId,
    config: &Arc<Config>,
    disk: &Disk,
    out: &mut Effects<Hosted>,
) -> Hosted {
    let (server, effects) = nested(out, |out| S::boot(id, config, disk.get::<S::Durable>().clone(), out));
    pass_on(effects, out);
    Hosted { view: server.view(), server: Box::new(server), config: config.clone(), has_voted_early: false }
}

/// Runs a handler with the clock and the random choices of `out`. Returns its effects, each with whether it
/// is an early send.
fn nested<S: Raft, T>(
    out: &mut Effects<Hosted>,
    handler: impl FnOnce(&mut Effects<S>) -> T,
) -> (T, Vec<(Effect<S>, bool)>) {
    let run = |inner: &mut Effects<S>| {
        let result = handler(inner);
        let (effects, is_early) = inner.drain_with_early();
        (result, effects.zip(0..).map(|(effect, index)| (effect, is_early(index))).collect())
    };
    out.nest(run, |_, _| {})
}

fn pass_on<S: Raft>(effects: Vec<(Effect<S>, bool)>, out: &mut Effects<Hosted>) {
    for (effect, is_early) in effects {
        match effect {
            Effect::Send(to, message) if is_early => out.send_early(to, Packet::new(message)),
            Effect::Send(to, message) => out.send(to, Packet::new(message)),
            Effect::Reply(caller, Answer::Done(output)) => out.reply(caller, output),
            Effect::Reply(caller, Answer::Elsewhere(hint)) => out.redirect(caller, hint),
            Effect::Persist(record) => out.persist(Record::new(record)),
            Effect::SetTimer(timer, after) => out.set_timer(Timer::new(timer), after),
            Effect::CancelTimer(timer) => out.cancel_timer(Timer::new(timer)),
            Effect::Event(event) => out.note(Change::Own(OwnEvent::new(event))),
        }
    }
}

/// The events of diagrams, timelines and spans. All but the last follow from the view, so the student need
/// not report any.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, synod_lab::macros::Event)]
pub enum Change {
    EntersTerm { term: Term },
    Stands { term: Term },
    Votes { candidate: NodeId },
    Leads { term: Term },
    StepsDown { term: Term },
    Commits { index: Index },
    Compacts { index: Index },
    Own(OwnEvent),
}

fn note_changes(before: &View, after: &View, out: &mut Effects<Hosted>) {
    let term = after.current_term;
    let is_new_term = term != before.current_term;
    let has_new_vote = is_new_term || after.voted_for != before.voted_for;
    match (before.role, after.role) {
        (_, RoleName::Candidate) if is_new_term => out.note(Change::Stands { term }),
        (_, RoleName::Follower) if is_new_term => out.note(Change::EntersTerm { term }),
        (RoleName::Leader, RoleName::Leader) => {}
        (_, RoleName::Leader) => out.note(Change::Leads { term }),
        (RoleName::Leader, _) => out.note(Change::StepsDown { term }),
        _ => {}
    }
    if let Some(candidate) = after.voted_for.filter(|_| has_new_vote && after.role == RoleName::Follower) {
        out.note(Change::Votes { candidate });
    }
    if after.commit_index > before.commit_index {
        out.note(Change::Commits { index: after.commit_index });
    }
    if after.snapshot_index > before.snapshot_index {
        out.note(Change::Compacts { index: after.snapshot_index });
    }
}

impl Hosted {
    /// Returns the term of an entry, or `None` if the server has discarded it or never had it.
    pub(crate) fn term_at(&self, index: Index) -> Option<Term> {
        let held = self.view.snapshot_index.max(1)..=self.view.last_log_index;
        held.contains(&index).then(|| self.server.entry_term(index))
    }

    /// Returns whether the log has this entry. A snapshot has only committed entries, so it counts for all
    /// that it covers.
    pub(crate) fn has(&self, index: Index, term: Term) -> bool {
        index == 0 || index < self.view.snapshot_index || self.term_at(index) == Some(term)
    }

    pub(crate) fn store(&self) -> &Store {
        self.server.applied_store()
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.view.role == RoleName::Leader
    }

    /// Boots a second copy of this server from a disk, to see what it would know after a crash.
    pub(crate) fn restarted(&self, id: NodeId, disk: &Disk) -> Hosted {
        (Table::installed().boot)(id, &self.config, disk, &mut Effects::default())
    }

    fn handle(&mut self, input: Input<'_>, out: &mut Effects<Self>) {
        let before = self.view;
        self.view = self.server.handle(input, &before, out);
        let View { current_term, voted_for, .. } = self.view;
        let is_to_candidate =
            |effect: &Effect<Self>| matches!(effect, Effect::Send(to, _) if Some(*to) == voted_for);
        self.has_voted_early = (current_term, voted_for) != (before.current_term, before.voted_for)
            && out.as_slice().iter().rposition(is_to_candidate).is_some_and(|nth| out.is_early(nth));
    }
}

impl Node for Hosted {
    type Config = Config;
    type Message = Packet;
    type Timer = Timer;
    type Request = Command;
    type Response = Output;
    type Event = Change;
    type Record = Record;
    type Durable = Disk;
    type View = View;

    fn boot(id: NodeId, config: &Config, disk: Disk, out: &mut Effects<Self>) -> Hosted {
        (Table::installed().boot)(id, &Arc::new(config.clone()), &disk, out)
    }

    fn on_message(&mut self, from: NodeId, packet: &Packet, out: &mut Effects<Self>) {
        self.handle(Input::Message(from, packet), out);
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        self.handle(Input::Timer(timer), out);
    }

    /// In the first milestone, the judge answers for any leader. The simulator's liveness check then asks for
    /// a leader.
    fn on_request(&mut self, caller: Caller, command: &Command, out: &mut Effects<Self>) {
        match Milestone::current() {
            Milestone::Elections if self.is_leader() => out.reply(caller, Output::Value(None)),
            Milestone::Elections => out.redirect(caller, None),
            _ => self.handle(Input::Request(caller, command), out),
        }
    }

    fn view(&self) -> View {
        self.view
    }
}

impl Clone for Hosted {
    fn clone(&self) -> Hosted {
        Hosted { server: self.server.cloned(), config: self.config.clone(), ..*self }
    }
}

impl Debug for Hosted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.server.fmt(f)
    }
}

impl PartialEq for Hosted {
    fn eq(&self, other: &Hosted) -> bool {
        self.server.equals(&*other.server)
    }
}

impl Eq for Hosted {}

impl Hash for Hosted {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.server.hash_into(hasher);
    }
}
