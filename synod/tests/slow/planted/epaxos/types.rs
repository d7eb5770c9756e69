//! The requests, messages, records and events of EPaxos.
use synod::prelude::*;

#[data]
pub(crate) struct Config {
    pub(crate) nodes: u32,
    pub(crate) bug: String,
}

impl Config {
    pub(super) fn quorum(&self) -> usize {
        self.nodes as usize / 2 + 1
    }

    /// Returns how many replicas the fast path can do without.
    pub(super) fn slack(&self) -> usize {
        (self.nodes as usize - self.quorum()).min(self.quorum().div_ceil(2))
    }

    pub(super) fn fast_quorum(&self) -> usize {
        if self.bug == "small-fast-quorum" { self.quorum() } else { self.nodes as usize - self.slack() }
    }
}

#[data(Copy)]
pub(crate) enum Ask {
    Get(u8),
    Put(u8, i64),
}

impl Ask {
    pub(super) fn key(self) -> u8 {
        let (Ask::Get(key) | Ask::Put(key, _)) = self;
        key
    }
}

#[data(Copy)]
pub(crate) struct Call {
    pub(crate) client: ClientId,
    pub(crate) number: u64,
    pub(crate) ask: Ask,
}

/// The `n`th instance of `owner` for a key.
#[data(Copy, PartialOrd, Ord)]
pub(crate) struct Id {
    pub(crate) key: u8,
    pub(crate) owner: u32,
    pub(crate) n: u32,
}

impl std::fmt::Display for Id {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "k{}/{}.{}", self.key, self.owner, self.n)
    }
}

/// An instance decides a value. A value without a call is a no-op.
#[data(Default)]
pub(crate) struct Value {
    pub(crate) call: Option<Call>,
    pub(crate) deps: Vec<u32>,
}

impl Value {
    pub(super) fn covers(&self, id: Id) -> bool {
        self.deps.get(id.owner as usize - 1).is_some_and(|n| *n >= id.n)
    }
}

impl std::fmt::Display for Value {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.call {
            Some(call) => write!(f, "{:?} after {:?}", call.ask, self.deps),
            None => write!(f, "no-op"),
        }
    }
}

/// Adds the dependencies of `other` to `deps`.
pub(crate) fn raise(deps: &mut [u32], other: &[u32]) {
    deps.iter_mut().zip(other).for_each(|(n, other)| *n = *other.max(n));
}

/// A ballot is `BALLOTS_PER_ROUND` times the round, plus the node. The owner has ballot 0.
pub(crate) type Ballot = u32;

pub(crate) const BALLOTS_PER_ROUND: u32 = 100;

#[data(Default)]
pub(crate) enum Vote {
    #[default]
    None,
    /// `unchanged`: the replica added no dependency, so it may belong to a fast quorum.
    PreAccepted {
        value: Value,
        unchanged: bool,
    },
    Accepted {
        ballot: Ballot,
        value: Value,
    },
    Committed(Value),
}

#[data(Default)]
pub(crate) struct Slot {
    pub(crate) promised: Ballot,
    pub(crate) vote: Vote,
    /// The owner's proposal, if this replica has pre-accepted or validated it.
    pub(crate) proposal: Option<Value>,
}

#[data(Default)]
pub(crate) struct Log(pub(crate) BTreeMap<Id, Slot>);

impl Durable for Log {
    type Record = (Id, Slot);

    fn apply(&mut self, (id, slot): &(Id, Slot)) {
        self.0.insert(*id, slot.clone());
    }
}

#[data(Message)]
pub(crate) enum Msg {
    PreAccept {
        id: Id,
        value: Value,
    },
    PreAcceptOk {
        id: Id,
        deps: Vec<u32>,
    },
    Accept {
        id: Id,
        ballot: Ballot,
        value: Value,
    },
    AcceptOk {
        id: Id,
        ballot: Ballot,
    },
    Commit {
        id: Id,
        value: Value,
    },
    Recover {
        id: Id,
        ballot: Ballot,
    },
    RecoverOk {
        id: Id,
        ballot: Ballot,
        vote: Vote,
    },
    Validate {
        id: Id,
        ballot: Ballot,
        value: Value,
    },
    /// `doomed`: a committed command rules the value out. `rivals` are not committed yet, and may do so.
    ValidateOk {
        id: Id,
        ballot: Ballot,
        doomed: bool,
        rivals: Vec<Id>,
    },
    Refuse {
        id: Id,
        promised: Ballot,
    },
}

impl Msg {
    pub(crate) fn id(&self) -> Id {
        use Msg::*;
        let (PreAccept { id, .. }
        | PreAcceptOk { id, .. }
        | Accept { id, .. }
        | AcceptOk { id, .. }
        | Commit { id, .. }
        | Recover { id, .. }
        | RecoverOk { id, .. }
        | Validate { id, .. }
        | ValidateOk { id, .. }
        | Refuse { id, .. }) = self;
        *id
    }
}

#[data(Copy, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// The instance is still not committed here.
    Stalled(Id),
    /// The owner has a quorum, and stops waiting for a fast one.
    GoSlow(Id),
}

#[data(Event)]
pub(crate) enum Report {
    Proposes {
        id: Id,
        value: Value,
    },
    Recovers {
        id: Id,
        ballot: Ballot,
    },
    Waits {
        id: Id,
        rivals: Vec<Id>,
    },
    Commits {
        id: Id,
        value: Value,
    },
    Executes {
        id: Id,
    },
    /// This event begins an action, because an action may write only one record.
    #[event(action = "Store")]
    Stores,
}

#[data(Copy)]
pub(crate) enum Role {
    Idle,
    Proposing,
    Recovering,
}

#[data(Copy)]
pub(crate) struct View {
    pub(crate) role: Role,
    pub(crate) highest_round: u32,
    pub(crate) committed: u32,
    pub(crate) executed: u32,
}
