//! Signed statements, and certificates of a quorum's signatures.
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use synod_protocol::{Effects, Node, NodeId, Signature};

use super::{Config, Invalid, Vote};
use crate::merkle::Hash;

/// Something that a node signs.
pub trait Statement {
    /// The hash covers the kind of the statement, so that a signature on one kind never passes for another.
    fn hash(&self) -> Hash;
}

/// Hashes the JSON of a value, which has the same bytes on every machine.
pub(super) fn hash_json(kind: &str, value: &impl Serialize) -> Hash {
    let json = serde_json::to_vec(value).expect("commands and their outputs can be written as JSON");
    Hash::of(&[kind.as_bytes(), b":", &json])
}

/// A statement that any node can show to any other: ⟨m⟩σi in the paper.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Signed<T> {
    /// The paper's i. It is only a claim until the signature is verified.
    pub signer: NodeId,
    /// The paper's m, which is not encrypted.
    pub body: T,
    /// Covers [`Statement::hash`] of the body, directly or through a Merkle proof.
    pub signature: Signature,
}

impl<T: Statement> Signed<T> {
    /// Signs with the key of the node that `out` belongs to, so the result verifies only if that node is
    /// `signer`.
    pub fn new<N: Node>(signer: NodeId, body: T, out: &mut Effects<N>) -> Self {
        Signed { signer, signature: out.sign(&body.hash().0), body }
    }

    /// Signs the statement again if it bears this name. A simulated Byzantine node does that after it has
    /// changed the statement.
    pub fn sign_again(&mut self, signer: NodeId, sign: &dyn Fn(&[u8]) -> Signature) {
        if self.signer == signer {
            self.signature = sign(&self.body.hash().0);
        }
    }

    /// Checks that the signer is entitled to the statement, and has signed it.
    pub(super) fn verify<N: Node>(&self, may_sign: bool, out: &mut Effects<N>) -> Result<(), Invalid> {
        Invalid::Signer.unless(may_sign)?;
        Invalid::Signature.unless(out.verifies(self.signer, &self.body.hash().0, &self.signature))
    }
}

/// A quorum's signatures on one vote.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Certificate {
    /// The statement that all signatures cover, stored once.
    pub vote: Vote,
    /// The signers are in ascending order, so none can count twice.
    pub signatures: Vec<(NodeId, Signature)>,
}

impl Certificate {
    /// One invalid signature makes the whole certificate invalid, because no correct replica passes such a
    /// one on.
    pub(super) fn verify<N: Node>(&self, config: &Config, out: &mut Effects<N>) -> Result<(), Invalid> {
        Invalid::RepeatedSigner.unless(self.signatures.is_sorted_by(|(a, _), (b, _)| a < b))?;
        Invalid::NoQuorum.unless(self.signatures.len() >= config.quorum())?;
        let hash = self.vote.hash();
        self.signatures.iter().try_for_each(|(signer, signature)| {
            Invalid::Signer.unless(config.is_replica(*signer))?;
            Invalid::Signature.unless(out.verifies(*signer, &hash.0, signature))
        })
    }
}
