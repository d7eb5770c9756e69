//! The messages of Castro and Liskov (1999), and those of retransmission and state transfer.
//!
//! In the paper's notation, v is a view, n a sequence number, d a digest, o an operation, t a request's number, c a client, i a replica
//! and r a result. C and P are the fields `stable` and `prepared`; V and O are `view_changes` and `pre_prepares`.
use alloc::{string::String, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Shared, StateMachine};

use super::{Certificate, Signed, Statement, signed::hash_json};
use crate::merkle::Hash;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Message<S: StateMachine> {
    Request(Signed<Request<S>>),
    /// The primary's proposal also counts as its prepare, so it signs the same vote as the backups.
    PrePrepare(Signed<Vote>, Batch<S>),
    /// A prepare, a commit or a checkpoint.
    Vote(Signed<Vote>),
    Reply(Signed<Reply<S>>),
    ViewChange(Shared<Signed<ViewChange<S>>>),
    NewView(Shared<Signed<NewView<S>>>),
    Status(Status),
    /// A batch with its commit certificate, for a replica that is behind.
    Decided(Certified<S>),
    /// The certificate of a stable checkpoint, for a replica that is behind.
    Stable(Certificate),
    Fetch {
        seq: u64,
        index: u64,
    },
    Piece(Piece),
}

impl<S: StateMachine> synod_protocol::Message for Message<S> {
    fn kind(&self) -> &'static str {
        match self {
            Message::Request(_) => "Submit",
            Message::PrePrepare(..) => "PrePrepare",
            Message::Vote(vote) => match vote.body.phase {
                Phase::Prepare => "Prepare",
                Phase::Commit => "Commit",
                Phase::Checkpoint => "Checkpoint",
            },
            Message::Reply(_) => "Reply",
            Message::ViewChange(_) => "ViewChange",
            Message::NewView(_) => "NewView",
            Message::Status(_) => "Status",
            Message::Decided(_) => "Decided",
            Message::Stable(_) => "Stable",
            Message::Fetch { .. } => "Fetch",
            Message::Piece(_) => "Piece",
        }
    }
}

/// ⟨REQUEST, o, t, c⟩, signed by the gateway.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Request<S: StateMachine> {
    pub client: ClientId,
    pub number: u64,
    pub command: S::Command,
}

/// The requests of one sequence number. An empty batch is the paper's null request.
pub type Batch<S> = Shared<Vec<Signed<Request<S>>>>;

/// Returns the digest of a batch, D(m).
pub fn digest<S: StateMachine>(batch: &Batch<S>) -> Hash {
    hash_json("batch", batch)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Phase {
    Prepare,
    Commit,
    Checkpoint,
}

/// ⟨PREPARE, v, n, d⟩, ⟨COMMIT, v, n, d⟩, or ⟨CHECKPOINT, n, d⟩, whose view is always 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Vote {
    pub phase: Phase,
    pub view: u64,
    pub seq: u64,
    pub digest: Hash,
}

/// A batch with a quorum of prepares or of commits for it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Certified<S: StateMachine> {
    pub certificate: Certificate,
    pub batch: Batch<S>,
}

/// ⟨REPLY, v, t, c, i, r⟩ for all requests of a batch, so that one signature serves them all.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Reply<S: StateMachine> {
    pub view: u64,
    pub outcomes: Vec<Outcome<S>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Outcome<S: StateMachine> {
    pub client: ClientId,
    pub number: u64,
    pub output: S::Output,
}

/// ⟨VIEW-CHANGE, v, n, C, P⟩.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct ViewChange<S: StateMachine> {
    pub view: u64,
    /// The latest stable checkpoint. `None` stands for the initial state, which needs no proof.
    pub stable: Option<Certificate>,
    /// For each later number that the sender has prepared, the certificate of the highest view, in ascending order of the numbers.
    pub prepared: Vec<Certified<S>>,
}

/// ⟨NEW-VIEW, v, V, O⟩. The batches of `pre_prepares` are in `view_changes`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct NewView<S: StateMachine> {
    pub view: u64,
    /// The signers are in ascending order.
    pub view_changes: Vec<Shared<Signed<ViewChange<S>>>>,
    pub pre_prepares: Vec<Signed<Vote>>,
}

/// How far a replica has come. A status is not signed, because it only asks for messages that are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Status {
    pub view: u64,
    pub is_changing: bool,
    pub stable: u64,
    pub executed: u64,
}

/// One of the `count` pieces of a checkpoint, with the proof that it is in the Merkle tree of `root`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Piece {
    pub seq: u64,
    pub index: u64,
    pub count: u64,
    pub root: Hash,
    pub proof: Vec<Hash>,
    pub text: String,
}

impl Statement for Vote {
    fn hash(&self) -> Hash {
        let Vote { phase, view, seq, digest } = self;
        Hash::of(&[b"vote:", &[*phase as u8], &view.to_be_bytes(), &seq.to_be_bytes(), &digest.0])
    }
}

impl<S: StateMachine> Statement for Request<S> {
    fn hash(&self) -> Hash {
        hash_json("request", self)
    }
}

impl<S: StateMachine> Statement for Reply<S> {
    fn hash(&self) -> Hash {
        hash_json("reply", self)
    }
}

impl<S: StateMachine> Statement for ViewChange<S> {
    fn hash(&self) -> Hash {
        hash_json("view-change", self)
    }
}

impl<S: StateMachine> Statement for NewView<S> {
    fn hash(&self) -> Hash {
        hash_json("new-view", self)
    }
}

/// Returns the sequence number of a stable checkpoint.
pub(super) fn seq_of(stable: Option<&Certificate>) -> u64 {
    stable.map_or(0, |certificate| certificate.vote.seq)
}
