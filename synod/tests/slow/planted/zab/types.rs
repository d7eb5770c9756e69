//! The requests, messages, records and events of Zab.
use synod::prelude::*;

#[data]
pub(crate) enum Ask {
    Get,
    Put(i64),
}

#[data]
pub(crate) struct Config {
    pub(crate) nodes: u32,
    pub(crate) bug: String,
}

/// The id of a transaction. The default comes before every transaction.
#[data(Copy, Default, PartialOrd, Ord)]
pub(crate) struct Zxid {
    pub(crate) epoch: u64,
    pub(crate) counter: u64,
}

#[data]
pub(crate) struct Txn {
    pub(crate) zxid: Zxid,
    pub(crate) client: ClientId,
    pub(crate) number: u64,
    pub(crate) ask: Ask,
}

/// How new a history is. The epoch comes first, because a leader commits older transactions without giving
/// them new ids.
#[data(Copy, PartialOrd, Ord)]
pub(crate) struct Rank {
    pub(crate) epoch: u64,
    pub(crate) last: Zxid,
}

#[data(Default)]
pub(crate) struct State {
    /// The server has promised to follow no leader of an earlier epoch.
    pub(crate) accepted_epoch: u64,
    /// The log has the initial history of this epoch's leader.
    pub(crate) current_epoch: u64,
    pub(crate) log: Vec<Txn>,
}

impl State {
    pub(crate) fn last(&self) -> Zxid {
        last_of(&self.log)
    }
}

pub(crate) fn last_of(txns: &[Txn]) -> Zxid {
    txns.last().map_or_else(Zxid::default, |txn| txn.zxid)
}

#[data]
pub(crate) enum Record {
    AcceptedEpoch(u64),
    CurrentEpoch(u64),
    Append(Vec<Txn>),
    /// Removes the transactions after this one.
    Truncate(Zxid),
    Snapshot(Vec<Txn>),
}

impl Durable for State {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::AcceptedEpoch(epoch) => self.accepted_epoch = *epoch,
            Record::CurrentEpoch(epoch) => self.current_epoch = *epoch,
            Record::Append(txns) => self.log.extend_from_slice(txns),
            Record::Truncate(last) => self.log.retain(|txn| txn.zxid <= *last),
            Record::Snapshot(txns) => self.log.clone_from(txns),
        }
    }
}

#[data(Message)]
pub(crate) enum Body {
    /// The harness sends this when a connection was replaced.
    Reconnected,

    // These messages elect a leader.
    Notification {
        rank: Rank,
    },
    Leading,

    // A follower sends these to its leader.
    FollowerInfo {
        accepted_epoch: u64,
    },
    AckEpoch {
        rank: Rank,
        is_first: bool,
    },
    AckLeader {
        last: Zxid,
    },
    Ack {
        zxid: Zxid,
    },
    Pong,

    // A leader sends these to a follower.
    NewEpoch {
        epoch: u64,
    },
    Trunc {
        last: Zxid,
    },
    Diff {
        txns: Vec<Txn>,
    },
    Snap {
        txns: Vec<Txn>,
    },
    NewLeader,
    UpToDate {
        commit: Zxid,
    },
    Propose {
        txn: Txn,
    },
    Commit {
        zxid: Zxid,
    },
    Ping,
    Close,
}

#[data(Message)]
pub(crate) struct Msg {
    /// Counts the follower's attempts to join a leader, and stands for the socket that ZooKeeper opens for
    /// each. It is 0 in elections.
    pub(crate) session: u64,
    #[message(nested)]
    pub(crate) body: Body,
}

#[data(Copy, PartialOrd, Ord)]
pub(crate) enum Timer {
    Tick,
    Timeout,
}

#[data(Event)]
pub(crate) enum Report {
    Looks,
    Follows { leader: NodeId, epoch: u64 },
    Stands { epoch: u64 },
    Leads { epoch: u64 },
    Committed { zxid: Zxid },
}

#[data(Copy)]
pub(crate) enum Role {
    Looking,
    Following(NodeId),
    /// The leader was elected, and waits for a quorum of followers.
    Gathering,
    /// The leader has proposed an epoch.
    Discovering,
    /// The leader has sent its history.
    Synchronising,
    Leading,
}

#[data]
pub(crate) struct View {
    pub(crate) role: Role,
    pub(crate) accepted_epoch: u64,
    pub(crate) current_epoch: u64,
    pub(crate) logged: usize,
    pub(crate) committed: usize,
}
