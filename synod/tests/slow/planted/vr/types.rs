//! The requests, messages, records and events of Viewstamped Replication.
use synod::prelude::*;

#[data]
pub(crate) enum Ask {
    Get,
    Put(i64),
}

#[data]
pub(crate) struct Config {
    pub(crate) nodes: u32,
    pub(crate) diskless: bool,
    pub(crate) bug: String,
}

#[data]
pub(crate) struct Entry(pub(crate) ClientId, pub(crate) u64, pub(crate) Ask);

#[data(Default)]
pub(crate) struct State {
    pub(crate) boots: u64,
    pub(crate) recovered: bool,
    pub(crate) view: u64,
    pub(crate) last_normal: u64,
    pub(crate) log: Vec<Entry>,
    /// The crash vector: how often each replica is known to have lost its state.
    pub(crate) crash_vector: BTreeMap<NodeId, u64>,
}

#[data]
pub(crate) enum Record {
    Boot,
    Incarnation(NodeId, u64),
    Leave(u64),
    Enter(u64, Vec<Entry>),
    Put(usize, Vec<Entry>),
}

impl Durable for State {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match record {
            Record::Boot => self.boots += 1,
            Record::Incarnation(node, incarnation) => drop(self.crash_vector.insert(*node, *incarnation)),
            Record::Leave(view) => self.view = *view,
            Record::Enter(view, log) => {
                self.view = *view;
                self.last_normal = *view;
                self.log.clone_from(log);
                self.recovered = true;
            }
            Record::Put(at, entries) => {
                self.log.truncate(*at);
                self.log.extend_from_slice(entries);
            }
        }
    }
}

#[data(Message)]
pub(crate) enum Body {
    Prepare {
        op: usize,
        entry: Entry,
        commit: usize,
    },
    PrepareOk {
        op: usize,
    },
    Commit {
        commit: usize,
    },
    StartViewChange,
    DoViewChange {
        last_normal: u64,
        log: Vec<Entry>,
    },
    StartView {
        log: Vec<Entry>,
        commit: usize,
    },
    GetState {
        last_normal: u64,
        op: usize,
    },
    NewState {
        after: usize,
        entries: Vec<Entry>,
    },
    Recovery {
        nonce: u64,
    },
    RecoveryResponse {
        nonce: u64,
        log: Option<Vec<Entry>>,
    },
    /// To itself: the recovered state is on disk.
    Stored {
        nonce: u64,
    },
}

#[data(Message)]
pub(crate) struct Msg {
    pub(crate) view: u64,
    pub(crate) crash_vector: BTreeMap<NodeId, u64>,
    #[message(nested)]
    pub(crate) body: Body,
}

#[data(Copy, PartialOrd, Ord)]
pub(crate) enum Timer {
    Resend,
    Timeout,
}

#[data(Event)]
pub(crate) enum Report {
    #[event(action = "Leave")]
    Left {
        view: u64,
    },
    #[event(action = "Lead")]
    Leads {
        view: u64,
    },
    Recovered {
        view: u64,
    },
    Committed {
        op: usize,
    },
}

#[data(Copy)]
pub(crate) enum Status {
    Primary,
    Backup,
    ViewChange,
    Recovering,
}

#[data]
pub(crate) struct View {
    pub(crate) status: Status,
    pub(crate) view: u64,
    pub(crate) op: usize,
    pub(crate) commit: usize,
}
