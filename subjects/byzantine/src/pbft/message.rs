//! The messages of Castro and Liskov (1999), and those of retransmission and state transfer.
//!
//! In the paper's notation, v is a view, n a sequence number, d a digest, o an operation, t a request's
//! number, c a client, i a replica and r a result. C and P are the fields `stable` and `prepared`; V and O
//! are `view_changes` and `pre_prepares`.
use alloc::{string::String, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, Shared, StateMachine};

use super::{Certificate, Signed, Statement, signed::hash_json};
use crate::merkle::Hash;

/// A message between two replicas, or between a replica and the gateway.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Message<S: StateMachine> {
    /// A client's call, from the gateway or from a backup that passes it on to the primary (§4.1).
    Request(Signed<Request<S>>),
    /// The primary's proposal also counts as its prepare, so it signs the same vote as the backups.
    PrePrepare(Signed<Vote>, Batch<S>),
    /// A prepare, a commit or a checkpoint.
    Vote(Signed<Vote>),
    /// A replica tells the gateway the results of requests that it has executed.
    Reply(Signed<Reply<S>>),
    /// A replica tells all others that it has left its view, and what it has prepared (§4.4).
    ViewChange(Shared<Signed<ViewChange<S>>>),
    /// The new primary's proof that its view has begun. Any replica may pass it on.
    NewView(Shared<Signed<NewView<S>>>),
    /// A replica that is idle or behind asks the others for what it lacks.
    Status(Status),
    /// A batch with its commit certificate, for a replica that is behind.
    Decided(Certified<S>),
    /// The certificate of a stable checkpoint, for a replica that is behind.
    Stable(Certificate),
    /// A replica that lacks the state of its stable checkpoint asks one other for a run of pieces.
    Fetch {
        /// The sequence number of the last batch that the checkpoint includes.
        seq: u64,
        /// The first piece that the sender lacks, counted from 0.
        index: u64,
    },
    /// One of the answers to a `Fetch`, which the receiver can verify by itself.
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
    /// The paper's c: the client for which the gateway acts.
    pub client: ClientId,
    /// The paper's timestamp t, which rises with each call of the client.
    pub number: u64,
    /// The paper's o: the operation for the state machine.
    pub command: S::Command,
}

/// The requests of one sequence number. An empty batch is the paper's null request.
pub type Batch<S> = Shared<Vec<Signed<Request<S>>>>;

/// Returns the digest of a batch, D(m).
pub fn digest<S: StateMachine>(batch: &Batch<S>) -> Hash {
    hash_json("batch", batch)
}

/// The claim that a [`Vote`] makes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Phase {
    /// The signer has proposed or accepted this batch for this view and number.
    Prepare,
    /// The signer has a quorum of prepares for the batch.
    Commit,
    /// The signer's state had this digest after this number.
    Checkpoint,
}

/// ⟨PREPARE, v, n, d⟩, ⟨COMMIT, v, n, d⟩, or ⟨CHECKPOINT, n, d⟩, whose view is always 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Vote {
    /// The signature covers the phase, so a vote cannot count in another one.
    pub phase: Phase,
    /// The paper's v. Only votes of the same view make a quorum.
    pub view: u64,
    /// The paper's n: the number of a batch, or of the last batch in a checkpoint.
    pub seq: u64,
    /// The paper's d: the hash of the batch, or of the checkpoint's state.
    pub digest: Hash,
}

/// A batch with a quorum of prepares or of commits for it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Certified<S: StateMachine> {
    /// The quorum's signatures. The phase of their vote tells prepared from committed.
    pub certificate: Certificate,
    /// The requests, which must hash to the digest in the vote.
    pub batch: Batch<S>,
}

/// ⟨REPLY, v, t, c, i, r⟩ for all requests of a batch, so that one signature serves them all.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Reply<S: StateMachine> {
    /// The replica's current view, from which the gateway learns the primary.
    pub view: u64,
    /// The results in the order of execution. The reply to a repeated request has only that one.
    pub outcomes: Vec<Outcome<S>>,
}

/// The result of one request, as one replica reports it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Outcome<S: StateMachine> {
    /// The paper's c: the client for which the gateway acts.
    pub client: ClientId,
    /// The paper's timestamp t, which rises with each call of the client.
    pub number: u64,
    /// The paper's r, which the gateway believes when f + 1 replicas agree on it.
    pub output: S::Output,
}

/// ⟨VIEW-CHANGE, v, n, C, P⟩.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct ViewChange<S: StateMachine> {
    /// The view that the sender asks for, and not the one that it leaves.
    pub view: u64,
    /// The latest stable checkpoint. `None` stands for the initial state, which needs no proof.
    pub stable: Option<Certificate>,
    /// For each later number that the sender has prepared, the certificate of the highest view, in ascending
    /// order of the numbers.
    pub prepared: Vec<Certified<S>>,
}

/// ⟨NEW-VIEW, v, V, O⟩. The batches of `pre_prepares` are in `view_changes`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct NewView<S: StateMachine> {
    /// The view that begins. Its primary must be the signer.
    pub view: u64,
    /// The signers are in ascending order.
    pub view_changes: Vec<Shared<Signed<ViewChange<S>>>>,
    /// The paper's O: a proposal for each number after the latest stable checkpoint, up to the highest
    /// prepared one.
    pub pre_prepares: Vec<Signed<Vote>>,
}

/// How far a replica has come. A status is not signed, because it only asks for messages that are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Status {
    /// The latest view that the replica has entered or asked for. The first view is 0.
    pub view: u64,
    /// Whether the replica has asked for `view`, and has not entered it.
    pub is_changing: bool,
    /// The low water mark h: the number of the latest stable checkpoint, or 0.
    pub stable: u64,
    /// The last sequence number that the replica's state reflects. It is below `stable` during state
    /// transfer.
    pub executed: u64,
}

/// One of the `count` pieces of a checkpoint, with the proof that it is in the Merkle tree of `root`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Piece {
    /// The sequence number of the last batch that the checkpoint includes.
    pub seq: u64,
    /// The piece's position among the leaves, counted from 0.
    pub index: u64,
    /// The size of the tree, which the checkpoint's digest covers.
    pub count: u64,
    /// Together with `count`, this must hash to the digest that a quorum has signed.
    pub root: Hash,
    /// The sibling hashes on the path from the leaf to the root.
    pub proof: Vec<Hash>,
    /// A slice of the state's JSON, of about [`Config::piece_bytes`](super::Config::piece_bytes) at most.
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
