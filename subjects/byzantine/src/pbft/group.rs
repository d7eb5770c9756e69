//! One signature for a group of requests. The gateway signs the root of their Merkle tree, and attaches to
//! each request its index, the size of the group, and its path. Each request thus stays valid alone, and real
//! nodes remember that they have verified the root.
use alloc::{vec, vec::Vec};

use synod_protocol::StateMachine;

use super::{Config, Invalid, Request, Signed, Statement, node::Out};
use crate::merkle::{Hash, Tree, implied_root, leaf_hash};

/// Larger groups would save little, and make each path longer.
pub(super) const MAX_GROUP: usize = 32;

fn statement(size: u8, root: Hash) -> Hash {
    Hash::of(&[b"requests:", &[size], &root.0])
}

impl<S: StateMachine> Signed<Request<S>> {
    /// Signs at most [`MAX_GROUP`] requests. A single one is signed as in the paper.
    pub(super) fn together(config: &Config, requests: Vec<Request<S>>, out: &mut Out<S>) -> Vec<Self> {
        let signer = config.gateway();
        let size = requests.len() as u8;
        if size <= 1 {
            return requests.into_iter().map(|body| Signed::new(signer, body, out)).collect();
        }
        let tree = Tree::new(requests.iter().map(|request| request.hash().0));
        let signature = out.sign(&statement(size, tree.root()).0);
        let signed = |(body, index): (Request<S>, u8)| {
            let mut proof = vec![index, size];
            for hash in tree.inclusion_proof(index.into()).iter().flatten() {
                proof.extend(hash.0);
            }
            Signed { signer, body, signature: signature.with_proof(proof) }
        };
        requests.into_iter().zip(0..).map(signed).collect()
    }

    /// Only a request may have a proof. A vote with one would make the certificate of a correct replica
    /// invalid.
    pub(super) fn verify_request(&self, config: &Config, out: &mut Out<S>) -> Result<(), Invalid> {
        let is_gateway = self.signer == config.gateway();
        let (signature, Some(&[index, size, ref path @ ..])) = self.signature.split() else {
            return self.verify(is_gateway, out);
        };
        Invalid::Signer.unless(is_gateway)?;
        let (path, []) = path.as_chunks() else { return Err(Invalid::Signature) };
        let path: Vec<_> = path.iter().copied().map(Hash).collect();
        let root = implied_root(leaf_hash(&self.body.hash().0), index.into(), size.into(), &path);
        Invalid::Signature
            .unless(root.is_some_and(|root| out.verifies(self.signer, &statement(size, root).0, signature)))
    }

    /// Returns whether later requests were signed with this one.
    pub(super) fn has_followers(&self) -> bool {
        matches!(self.signature.split().1, Some(&[index, size, ..]) if index < size.saturating_sub(1))
    }
}
