//! The requests, messages, records and events of CASPaxos.
use synod::prelude::*;

#[data(Copy)]
pub(crate) enum Ask {
    Get,
    Put(i64),
    Cas { from: i64, to: i64 },
}

#[data(Copy)]
pub(crate) enum Reply {
    Value(Option<i64>),
    Written,
    Swapped(bool),
}

#[data]
pub(crate) struct Config {
    pub(crate) nodes: u32,
    pub(crate) bug: String,
}

#[data(Copy, Default, PartialOrd, Ord)]
pub(crate) struct Ballot {
    pub(crate) round: u64,
    pub(crate) node: u32,
    /// A node that has lost its disk may repeat a round, so the ballot also names the disk.
    pub(crate) disk: u64,
}

/// The replicated state.
#[data(Default)]
pub(crate) struct Register {
    pub(crate) value: Option<i64>,
    /// The number of each client's last call, and its reply.
    pub(crate) calls: BTreeMap<ClientId, (u64, Reply)>,
}

impl Register {
    /// Returns whether this call, or a later one of its client, has taken effect.
    pub(crate) fn has_seen(&self, caller: Caller) -> bool {
        self.calls.get(&caller.client).is_some_and(|(number, _)| *number >= caller.number)
    }

    /// Returns the reply to this call, if it is the last one of its client.
    pub(crate) fn reply_to(&self, caller: Caller) -> Option<Reply> {
        self.calls.get(&caller.client).filter(|(number, _)| *number == caller.number).map(|(_, reply)| *reply)
    }

    pub(crate) fn execute(&mut self, caller: Caller, ask: Ask) {
        let (value, reply) = match ask {
            Ask::Get => (self.value, Reply::Value(self.value)),
            Ask::Put(value) => (Some(value), Reply::Written),
            Ask::Cas { from, to } if self.value == Some(from) => (Some(to), Reply::Swapped(true)),
            Ask::Cas { .. } => (self.value, Reply::Swapped(false)),
        };
        self.value = value;
        self.calls.insert(caller.client, (caller.number, reply));
    }
}

#[data(Default)]
pub(crate) struct State {
    /// The last round that this node has begun.
    pub(crate) round: u64,
    pub(crate) promised: Ballot,
    pub(crate) accepted: Ballot,
    pub(crate) register: Register,
    /// The crash vector: how often each node is known to have lost its disk.
    pub(crate) crash_vector: BTreeMap<NodeId, u64>,
    pub(crate) recovered: bool,
}

#[data]
pub(crate) enum Record {
    Round(u64),
    Promise(Ballot),
    Accept(Ballot, Register),
    Disk(NodeId, u64),
    Recovered,
}

impl Durable for State {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Round(round) => self.round = *round,
            Record::Promise(ballot) => self.promised = *ballot,
            Record::Accept(ballot, register) => {
                self.accepted = *ballot;
                self.register.clone_from(register);
            }
            Record::Disk(node, disk) => drop(self.crash_vector.insert(*node, *disk)),
            Record::Recovered => self.recovered = true,
        }
    }
}

#[data(Message)]
pub(crate) enum Body {
    Prepare,
    Promise {
        accepted: Ballot,
        register: Register,
    },
    Accept {
        register: Register,
    },
    Accepted,
    Conflict {
        promised: Ballot,
    },
    /// A node sends this to itself, to learn that its recovery is on disk.
    Stored,
}

#[data(Message)]
pub(crate) struct Msg {
    /// A reply repeats the ballot of its request.
    pub(crate) ballot: Ballot,
    pub(crate) crash_vector: BTreeMap<NodeId, u64>,
    #[message(nested)]
    pub(crate) body: Body,
}

#[data(Copy, PartialOrd, Ord)]
pub(crate) enum Timer {
    Retry,
}

#[data(Event)]
pub(crate) enum Report {
    Began { round: u64 },
    Refused { round: u64 },
    Committed { round: u64 },
    Recovered { round: u64 },
}

#[data(Copy)]
pub(crate) enum Phase {
    Idle,
    Preparing,
    Accepting,
    BackingOff,
}

#[data]
pub(crate) struct View {
    pub(crate) phase: Phase,
    pub(crate) recovering: bool,
    pub(crate) round: u64,
    pub(crate) promised: u64,
    pub(crate) accepted: u64,
}
