//! Nodes that are small enough to know all their states, and wrong in one way each.
//!
//! Each comes with a `Watch` that states the invariant which it can break.
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_model_check::{Moment, Seen, Watch};
use synod_protocol::{
    Caller, Durable, Effects, Input, Names, Never, Node, NodeId, Renamed, Stable, Violation,
    macros::{Event, Message},
};

/// Votes as Raft does, and no more: a candidate with a majority leads its term. Without `PERSIST` it is
/// wrong: a vote does not survive a crash. With `EARLY` it is wrong, too: a vote is sent before it is
/// durable.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Voter<const PERSIST: bool, const EARLY: bool = false> {
    id: NodeId,
    nodes: u32,
    disk: Stable<Ballot>,
    term: u64,
    voted_for: Option<NodeId>,
    votes: u32,
    pub(crate) leads: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Ballot {
    term: u64,
    voted_for: Option<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub(crate) enum Vote {
    Ask(u64),
    Yes(u64),
}

impl Durable for Ballot {
    type Record = Ballot;
    fn apply(&mut self, record: &Ballot) {
        *self = record.clone();
    }
}

impl<const PERSIST: bool, const EARLY: bool> Voter<PERSIST, EARLY> {
    fn write(&mut self, out: &mut Effects<Self>) {
        if PERSIST {
            self.disk.write(Ballot { term: self.term, voted_for: self.voted_for }, out);
        }
    }
}

impl<const PERSIST: bool, const EARLY: bool> Node for Voter<PERSIST, EARLY> {
    type Config = u32;
    type Message = Vote;
    type Timer = ();
    type Request = Never;
    type Response = Never;
    type Event = Never;
    type Record = Ballot;
    type Durable = Ballot;
    type View = bool;

    fn boot(id: NodeId, nodes: &u32, durable: Ballot, out: &mut Effects<Self>) -> Self {
        out.set_timer((), Duration::ZERO..Duration::from_millis(1));
        let Ballot { term, voted_for } = durable.clone();
        let disk = Stable::recovered(durable);
        Voter { id, nodes: *nodes, disk, term, voted_for, votes: 0, leads: false }
    }

    fn on_timer(&mut self, (): (), out: &mut Effects<Self>) {
        (self.term, self.voted_for, self.votes, self.leads) = (self.term + 1, Some(self.id), 1, false);
        self.write(out);
        for other in (1..=self.nodes).map(NodeId).filter(|other| *other != self.id) {
            out.send(other, Vote::Ask(self.term));
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Vote, out: &mut Effects<Self>) {
        let (Vote::Ask(term) | Vote::Yes(term)) = *message;
        if term > self.term {
            self.term = term;
            self.voted_for = None;
            self.votes = 0;
            self.leads = false;
            self.write(out);
        }
        if term < self.term {
            return;
        }
        match message {
            Vote::Ask(_) if self.voted_for.is_none_or(|candidate| candidate == from) => {
                self.voted_for = Some(from);
                self.write(out);
                if EARLY { out.send_early(from, Vote::Yes(term)) } else { out.send(from, Vote::Yes(term)) }
            }
            Vote::Yes(_) if self.voted_for == Some(self.id) => {
                self.votes += 1;
                self.leads = self.votes * 2 > self.nodes;
            }
            _ => {}
        }
    }

    fn on_request(&mut self, _: Caller, request: &Never, _: &mut Effects<Self>) {
        match *request {}
    }

    fn view(&self) -> bool {
        self.leads
    }
}

/// The leader of each term.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct LeaderWatch(Vec<(u64, NodeId)>);

pub(crate) const ONE_LEADER: &str = "One leader per term";
pub(crate) const LEADER: &str = "a leader is elected";

impl<const PERSIST: bool, const EARLY: bool> Watch<Voter<PERSIST, EARLY>> for LeaderWatch {
    const ALWAYS: &'static [&'static str] = &[ONE_LEADER];
    const SOMETIMES: &'static [&'static str] = &[LEADER];

    fn watch(
        &mut self,
        moment: &Moment<'_, Voter<PERSIST, EARLY>>,
        seen: &mut Seen,
    ) -> Result<(), Violation> {
        let Voter { term, id, leads: true, .. } = *moment.after else { return Ok(()) };
        seen.see(LEADER);
        match self.0.iter().find(|(known, _)| *known == term) {
            None => self.0.push((term, id)),
            Some((_, leader)) if *leader == id => {}
            Some((_, leader)) => {
                return Err(Violation::new(ONE_LEADER, format!("{leader} and {id} both led term {term}")));
            }
        }
        self.0.sort_unstable();
        Ok(())
    }
}

/// Symmetry reduction needs `Renamed`, which applies a permutation of the node ids (`Names`).
impl<const PERSIST: bool> Renamed for Voter<PERSIST> {
    fn renamed(&self, names: &Names) -> Self {
        let disk = self.disk.renamed(names);
        let voted_for = self.voted_for.renamed(names);
        Voter { id: names.of(self.id), disk, voted_for, ..self.clone() }
    }
}

impl Renamed for Ballot {
    fn renamed(&self, names: &Names) -> Self {
        Ballot { term: self.term, voted_for: self.voted_for.renamed(names) }
    }
}

impl Renamed for Vote {
    fn renamed(&self, _: &Names) -> Self {
        self.clone()
    }
}

impl Renamed for LeaderWatch {
    fn renamed(&self, names: &Names) -> Self {
        let mut leaders: Vec<_> = self.0.iter().map(|(term, leader)| (*term, names.of(*leader))).collect();
        leaders.sort_unstable();
        LeaderWatch(leaders)
    }
}

/// Node 1 sends an item to node 2, and then records that. This is a bug: a crash may keep the record and lose
/// the message, and then the item is never sent.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct SendThenRecord {
    disk: Stable<Done>,
}

/// Whether the item was sent or received.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Done(bool);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub(crate) struct Item;

/// Each event begins a spec action. `SendThenRecord` needs two, because a single action may not write a
/// record after an output.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Event)]
pub(crate) enum Part {
    #[event(action = "Part")]
    HandedOver,
    #[event(action = "Part")]
    NotedIt,
}

impl Durable for Done {
    type Record = Done;
    fn apply(&mut self, record: &Done) {
        *self = record.clone();
    }
}

impl Node for SendThenRecord {
    type Config = ();
    type Message = Item;
    type Timer = ();
    type Request = ();
    type Response = ();
    type Event = Part;
    type Record = Done;
    type Durable = Done;
    type View = bool;

    fn boot(_: NodeId, (): &(), durable: Done, _: &mut Effects<Self>) -> Self {
        SendThenRecord { disk: Stable::recovered(durable) }
    }

    fn on_message(&mut self, _: NodeId, _: &Item, out: &mut Effects<Self>) {
        self.disk.write(Done(true), out);
    }

    fn on_timer(&mut self, (): (), _: &mut Effects<Self>) {}

    fn on_request(&mut self, from: Caller, (): &(), out: &mut Effects<Self>) {
        if !self.disk.0 {
            out.note(Part::HandedOver);
            out.send(NodeId(2), Item);
            out.note(Part::NotedIt);
            self.disk.write(Done(true), out);
        }
        out.reply(from, ());
    }

    fn view(&self) -> bool {
        self.disk.0
    }
}

/// Checks that the item has arrived if node 1 has recorded it as sent. The field says whether it has arrived.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct ArrivalWatch(bool);

pub(crate) const ARRIVED: &str = "What was handed over has arrived";

impl Watch<SendThenRecord> for ArrivalWatch {
    const ALWAYS: &'static [&'static str] = &[ARRIVED];
    const SOMETIMES: &'static [&'static str] = &[];

    fn watch(&mut self, moment: &Moment<'_, SendThenRecord>, _: &mut Seen) -> Result<(), Violation> {
        self.0 |= matches!(moment.input, Some(Input::Message(..)));
        Ok(())
    }

    fn settled(&self, nodes: &mut dyn Iterator<Item = &SendThenRecord>) -> Result<(), Violation> {
        match nodes.next() {
            Some(first) if first.disk.0 && !self.0 => {
                Err(Violation::new(ARRIVED, "n1 says so, and n2 was handed nothing"))
            }
            _ => Ok(()),
        }
    }
}

/// A counter on disk, which also misbehaves on command.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Counter {
    disk: Stable<Count>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Count(u64);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Increment;

impl Durable for Count {
    type Record = Increment;
    fn apply(&mut self, _: &Increment) {
        self.0 += 1;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Command {
    /// Counts without a response, so its record stays unsynced.
    IncrementSilently,
    /// Counts and responds. It wrongly counts each retry again.
    IncrementAndReply,
    ReadTheClock,
    Panic,
}

impl Node for Counter {
    type Config = ();
    type Message = Never;
    type Timer = ();
    type Request = Command;
    type Response = u64;
    type Event = Never;
    type Record = Increment;
    type Durable = Count;
    type View = u64;

    fn boot(_: NodeId, (): &(), durable: Count, _: &mut Effects<Self>) -> Self {
        Counter { disk: Stable::recovered(durable) }
    }

    fn on_message(&mut self, _: NodeId, message: &Never, _: &mut Effects<Self>) {
        match *message {}
    }

    fn on_timer(&mut self, (): (), _: &mut Effects<Self>) {}

    fn on_request(&mut self, from: Caller, command: &Command, out: &mut Effects<Self>) {
        match command {
            Command::IncrementSilently => self.disk.write(Increment, out),
            Command::IncrementAndReply => {
                self.disk.write(Increment, out);
                out.reply(from, self.disk.0);
            }
            Command::ReadTheClock => {
                let _ = out.now();
            }
            Command::Panic => panic!("Counting: no more numbers"),
        }
    }

    fn view(&self) -> u64 {
        self.disk.0
    }
}

/// Remembers the highest count, to notice a restart that has lost two increments.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct RollbackWatch(u64);

pub(crate) const ROLLED_BACK: &str = "a counter lost both records of two steps";

impl Watch<Counter> for RollbackWatch {
    const ALWAYS: &'static [&'static str] = &[];
    const SOMETIMES: &'static [&'static str] = &[ROLLED_BACK];

    fn watch(&mut self, moment: &Moment<'_, Counter>, seen: &mut Seen) -> Result<(), Violation> {
        let now = moment.after.view();
        // A step without a previous state is a boot.
        if moment.before.is_none() && now + 2 <= self.0 {
            seen.see(ROLLED_BACK);
        }
        self.0 = self.0.max(now);
        Ok(())
    }
}
