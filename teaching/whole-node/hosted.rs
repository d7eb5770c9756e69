//! The node that the simulator, the model checker and real clusters run. It passes each input to the
//! student's server, and each effect back.
use std::{
    any::Any,
    fmt::{self, Debug},
    hash::{Hash, Hasher},
    sync::Arc,
};

use synod_kv::{Command, Output, Store};
use synod_lab::{Answer, Caller, Effect, Effects, Node, NodeId, Nodes};

use super::{
    erased::{Disk, OwnEvent, Packet, Record, Table, Timer},
    milestone::Milestone,
};
use crate::algorithm::{self, BeforeStep, Change, Config, Log, RoleName, Solution, View};

pub struct Hosted {
    server: Box<dyn AnyServer>,
    pub(crate) config: Arc<Config>,
    /// The server's view after its latest step.
    pub(crate) view: View,
    /// The servers whose last message in that step was an early send. An observer cannot see which sends are
    /// early.
    pub(crate) sent_early_to: Vec<NodeId>,
    /// A check turns this off in its copies, because deriving the events takes longer than most steps.
    pub(crate) notes_changes: bool,
}

/// An input, by reference.
enum Input<'a> {
    Message(NodeId, &'a Packet),
    Timer(Timer),
    Request(Caller, &'a Command),
}

/// The effects of a step, each with whether it is an early send.
type StepEffects = Vec<(Effect<Hosted>, bool)>;

/// The traits of the student's server, in a form that a `dyn` type can have.
trait AnyServer: Log + Any + Debug + Send + Sync {
    /// Handles the input with the clock and the random choices of `out`, and returns the view after it.
    fn handle(&mut self, input: Input<'_>, out: &mut Effects<Hosted>) -> (View, StepEffects);
    fn applied_store(&self) -> &Store;
    fn cloned(&self) -> Box<dyn AnyServer>;
    fn equals(&self, other: &dyn Any) -> bool;
    fn hash_into(&self, hasher: &mut dyn Hasher);
}

impl<S: Solution> AnyServer for S {
    fn handle(&mut self, input: Input<'_>, out: &mut Effects<Hosted>) -> (View, StepEffects) {
        let ((), effects) = nested(out, |out| match input {
            Input::Message(from, packet) => self.on_message(from, packet.get(), out),
            Input::Timer(timer) => self.on_timer(timer.get(), out),
            Input::Request(caller, command) => self.on_request(caller, command, out),
        });
        (self.view(), effects)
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

pub(super) fn boot<S: Solution>(
    id: NodeId,
    config: &Arc<Config>,
    disk: &Disk,
    out: &mut Effects<Hosted>,
) -> Hosted {
    let (server, effects) = nested(out, |out| S::boot(id, config, disk.get::<S::Durable>().clone(), out));
    let sent_early_to = pass_on(effects, out);
    let view = server.view();
    Hosted { server: Box::new(server), config: config.clone(), view, sent_early_to, notes_changes: true }
}

/// Checks the student's own property on the servers that are up.
pub(super) fn check_property<S: Solution>(nodes: Nodes<'_, Hosted>) -> Result<(), String> {
    let Some(property) = S::PROPERTY else { return Ok(()) };
    let servers = nodes.iter().filter_map(|(_, hosted)| (&*hosted.server as &dyn Any).downcast_ref());
    (property.check)(&servers.collect::<Vec<&S>>())
}

/// Runs a handler with the clock and the random choices of `out`, and erases the types of its effects.
fn nested<S: Solution, T>(
    out: &mut Effects<Hosted>,
    handler: impl FnOnce(&mut Effects<S>) -> T,
) -> (T, StepEffects) {
    let run = |inner: &mut Effects<S>| {
        let result = handler(inner);
        let (effects, is_early) = inner.drain_with_early();
        (result, effects.zip(0..).map(|(effect, index)| (erased(effect), is_early(index))).collect())
    };
    out.nest(run, |_, _| {})
}

fn erased<S: Solution>(effect: Effect<S>) -> Effect<Hosted> {
    match effect {
        Effect::Send(to, message) => Effect::Send(to, Packet::new(message)),
        Effect::Reply(caller, answer) => Effect::Reply(caller, answer),
        Effect::Persist(record) => Effect::Persist(Record::new(record)),
        Effect::SetTimer(timer, after) => Effect::SetTimer(Timer::new(timer), after),
        Effect::CancelTimer(timer) => Effect::CancelTimer(Timer::new(timer)),
        Effect::Event(event) => Effect::Event(Change::Own(OwnEvent::new(event))),
    }
}

/// Adds the effects to `out`, and returns the servers whose last message is an early send.
fn pass_on(effects: StepEffects, out: &mut Effects<Hosted>) -> Vec<NodeId> {
    let mut sent_early_to = Vec::new();
    for (effect, is_early) in effects {
        match effect {
            Effect::Send(to, packet) if is_early => {
                sent_early_to.push(to);
                out.send_early(to, packet);
            }
            Effect::Send(to, packet) => {
                sent_early_to.retain(|other| *other != to);
                out.send(to, packet);
            }
            // Only the grader answers in the first milestone, so that no server can fake progress.
            Effect::Reply(_, Answer::Done(_)) if !Milestone::Log.is_reached() => {}
            Effect::Reply(caller, Answer::Done(output)) => out.reply(caller, output),
            Effect::Reply(caller, Answer::Elsewhere(hint)) => out.redirect(caller, hint),
            Effect::Persist(record) => out.persist(record),
            Effect::SetTimer(timer, after) => out.set_timer(timer, after),
            Effect::CancelTimer(timer) => out.cancel_timer(timer),
            Effect::Event(change) => out.note(change),
        }
    }
    sent_early_to
}

impl Hosted {
    pub(crate) fn log(&self) -> &dyn Log {
        &*self.server
    }

    pub(crate) fn store(&self) -> &Store {
        self.server.applied_store()
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.view.role == RoleName::Leader
    }

    /// Boots a second copy of this server from a disk, to see what it would know after a crash.
    pub(crate) fn restarted(&self, id: NodeId, disk: &Disk, out: &mut Effects<Self>) -> Hosted {
        (Table::installed().boot)(id, &self.config, disk, out)
    }

    fn handle(&mut self, input: Input<'_>, out: &mut Effects<Self>) {
        let before = self.notes_changes.then(|| BeforeStep::of(self));
        let (view, effects) = self.server.handle(input, out);
        self.view = view;

        if let Some(before) = before {
            before.note_changes(self, out);
        }
        self.sent_early_to = pass_on(effects, out);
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

    /// In the first milestone, the grader answers for a server that has reached the milestone's goal. The
    /// simulator's liveness check then asks for that goal.
    fn on_request(&mut self, caller: Caller, command: &Command, out: &mut Effects<Self>) {
        let answer = if Milestone::Log.is_reached() { None } else { algorithm::first_answer(self) };
        match answer {
            Some(Answer::Done(output)) => out.reply(caller, output),
            Some(Answer::Elsewhere(hint)) => out.redirect(caller, hint),
            None => self.handle(Input::Request(caller, command), out),
        }
    }

    fn view(&self) -> View {
        self.view
    }
}

impl Clone for Hosted {
    fn clone(&self) -> Hosted {
        Hosted {
            server: self.server.cloned(),
            config: self.config.clone(),
            view: self.view,
            sent_early_to: self.sent_early_to.clone(),
            notes_changes: self.notes_changes,
        }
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
