//! The one state machine that every group replicates. Its first entry makes it the store of configurations or
//! of shards.
//!
//! Group 0 stores the numbered configurations, which assign shards to groups. `Change` proposes the next one,
//! and `Finish` makes it current. The other groups execute clients' calls, and the controller's orders to
//! freeze, install or delete a shard.
use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, NodeId, StateMachine};

use super::{
    Change, Configuration, Configurations, GroupId, Order, Report, Response, ShardEvent, Shards, Stamped,
};

/// The replicated state of a group, in a store whose shards are each an `S`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Machine<S: StateMachine> {
    /// The machine has no role yet, and ignores all entries but [`Entry::Begin`].
    #[default]
    Blank,
    /// The role of group 0, which decides where shards belong.
    Configurations(Configurations),
    /// The role of every other group, which holds data.
    Shards(Shards<S>),
}

/// An entry of a group's log.
///
/// The machine recognises repeated calls by itself. The log must treat each try as a new command: its own
/// table of latest calls would stay behind when a shard moves, and would repeat "wrong group" after the shard
/// has arrived.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Entry<S: StateMachine> {
    /// Tells a blank machine its group, the first configuration, and how many groups could hold shards.
    Begin {
        /// [`GroupId::CONTROLLERS`] stores configurations, and any other group stores shards.
        group: GroupId,
        /// The initial assignment, which must be the same in all groups.
        first: Configuration,
        /// This counts groups that have not joined, but not group 0.
        groups: u32,
    },
    /// A client's command, for a group that holds shards.
    Call {
        /// The client's call, to which the reply goes.
        caller: Caller,
        /// Decides which shard the command is for.
        key: u64,
        /// The input for that shard's state machine.
        command: S::Command,
    },
    /// One step of a move, for a group that holds shards.
    Order {
        /// The server that sent the order, and gets the report.
        controller: NodeId,
        /// What to do, and for which move.
        order: Stamped<Order<S>>,
    },
    /// Asks group 0 for a new configuration.
    Change {
        /// The client's call, to which the reply goes.
        caller: Caller,
        /// The join, leave or move that a client has asked for.
        change: Change,
    },
    /// Asks group 0 for its current configuration, and the next one if there is one.
    Query {
        /// The client's call, to which the reply goes.
        caller: Caller,
    },
    /// A controller tells group 0 that all shards of a change have moved.
    Finish {
        /// The configuration that becomes the current one.
        number: u64,
    },
}

/// The result of an entry, and the reply that it needs.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Outcome<S: StateMachine> {
    /// What observers are told, if anything. It never influences behaviour.
    pub event: Option<ShardEvent>,
    /// `None` means that nothing has to be sent.
    pub reply: Option<Reply<S>>,
}

/// What a server should send after its group has applied an entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Reply<S: StateMachine> {
    /// The final response to a client's call.
    Answer(Caller, Response<S::Output>),
    /// The client must try again under the same number. An earlier try may have taken effect.
    WrongGroup(Caller),
    /// The answer to an order, for the controller at this server.
    Report(NodeId, Stamped<Report<S>>),
}

impl<S: StateMachine> StateMachine for Machine<S> {
    type Command = Entry<S>;
    type Output = Outcome<S>;
    type Snapshot = Self;

    fn apply(&mut self, entry: &Entry<S>) -> Outcome<S> {
        match (&mut *self, entry) {
            (Machine::Blank, Entry::Begin { group, first, groups }) => {
                *self = match *group {
                    GroupId::CONTROLLERS => {
                        Machine::Configurations(Configurations::new(first.clone(), *groups))
                    }
                    group => Machine::Shards(Shards::new(group, first)),
                };
                Outcome::default()
            }
            (Machine::Shards(shards), Entry::Call { caller, key, command }) => {
                shards.call(*caller, *key, command)
            }
            (Machine::Shards(shards), Entry::Order { controller, order }) => shards.obey(*controller, order),
            (Machine::Configurations(all), Entry::Change { caller, change }) => all.change(*caller, *change),
            (Machine::Configurations(all), Entry::Finish { number }) => all.finish(*number),
            (Machine::Configurations(all), Entry::Query { caller }) => {
                let current = all.current.clone();
                let next = all.next.clone();
                Outcome::default().answer(*caller, Response::Configurations { current, next })
            }
            _ => Outcome::default(),
        }
    }

    /// Reads go through the log too, which orders them with the freeze of their shard.
    fn is_read_only(_: &Entry<S>) -> bool {
        false
    }

    fn query(&self, _: &Entry<S>) -> Outcome<S> {
        Outcome::default()
    }

    fn snapshot(&self) -> Self {
        self.clone()
    }

    fn restore(snapshot: &Self) -> Self {
        snapshot.clone()
    }
}

impl<S: StateMachine> Default for Outcome<S> {
    fn default() -> Self {
        Outcome { event: None, reply: None }
    }
}

impl<S: StateMachine> Outcome<S> {
    pub(super) fn note(event: ShardEvent) -> Self {
        Outcome { event: Some(event), reply: None }
    }

    pub(super) fn reply(self, reply: Reply<S>) -> Self {
        Outcome { reply: Some(reply), ..self }
    }

    pub(super) fn answer(self, caller: Caller, response: Response<S::Output>) -> Self {
        self.reply(Reply::Answer(caller, response))
    }
}
