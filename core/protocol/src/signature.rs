//! Signatures: plain values in simulation, and those of a real scheme where a harness has keys.
use alloc::{format, string::String, sync::Arc, vec::Vec};
use core::{fmt, hash::Hasher, panic::RefUnwindSafe};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};

use crate::{Digest, NodeId};

/// Proves to any node that one node made a statement. [`Effects::sign`](crate::Effects::sign) makes a
/// signature, and [`Effects::verifies`](crate::Effects::verifies) checks it.
///
/// In simulation, a signature is a hash of the signer and the statement. No simulated Byzantine node can
/// forge one: a node signs only in its own name, and mutations copy signatures but never edit them. Real
/// nodes accept only Ed25519 signatures.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Signature(Bytes);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Bytes {
    Simulated([u8; 8]),
    Real(Arc<[u8; 64]>),
    /// The inner signature has no proof itself.
    WithProof(Arc<(Signature, Vec<u8>)>),
}

/// The secret key of one real node, and the public keys of all nodes.
pub trait Keys: fmt::Debug + Send + Sync + RefUnwindSafe {
    /// Signs in this node's name. Equal statements must give equal signatures, because steps are
    /// deterministic.
    fn sign(&self, statement: &[u8]) -> [u8; 64];
    /// Returns whether `signer` made this signature of the statement. An unknown signer has made none.
    fn verifies(&self, signer: NodeId, statement: &[u8], signature: &[u8; 64]) -> bool;
}

impl Signature {
    /// Attaches the proof that a statement is one of several which were signed at once. Only the result of
    /// `split` verifies.
    #[doc(hidden)]
    pub fn with_proof(&self, proof: Vec<u8>) -> Signature {
        Signature(Bytes::WithProof(Arc::new((self.split().0.clone(), proof))))
    }

    /// Returns the plain signature, and the proof if one is attached.
    #[doc(hidden)]
    pub fn split(&self) -> (&Signature, Option<&[u8]>) {
        let Bytes::WithProof(both) = &self.0 else { return (self, None) };
        let (plain, proof) = &**both;
        (plain, Some(proof))
    }

    pub(crate) fn new(keys: Option<&dyn Keys>, signer: NodeId, statement: &[u8]) -> Signature {
        if let Some(keys) = keys {
            return Signature(Bytes::Real(Arc::new(keys.sign(statement))));
        }

        let mut digest = Digest::new(signer.0.into());
        digest.write_usize(statement.len());
        // With `Digest` alone, a change in one word could cancel a change in a later one, which would forge a
        // signature. So the digest is fully mixed after each word.
        for word in statement.chunks(8) {
            digest.write(word);
            digest = Digest::new(digest.finish());
        }
        Signature(Bytes::Simulated(digest.finish().to_be_bytes()))
    }

    pub(crate) fn verifies(&self, keys: Option<&dyn Keys>, signer: NodeId, statement: &[u8]) -> bool {
        match (keys, &self.0) {
            (Some(keys), Bytes::Real(bytes)) => keys.verifies(signer, statement, bytes),
            (None, Bytes::Simulated(_)) => *self == Signature::new(None, signer, statement),
            _ => false,
        }
    }

    fn hex(&self) -> String {
        match &self.0 {
            Bytes::Simulated(bytes) => encode_hex(bytes),
            Bytes::Real(bytes) => encode_hex(&**bytes),
            Bytes::WithProof(both) => {
                let (plain, proof) = &**both;
                [plain.hex(), encode_hex(proof)].join("+")
            }
        }
    }

    fn from_hex(text: &str) -> Option<Signature> {
        let (plain, proof) = match text.split_once('+') {
            Some((plain, proof)) => (plain, Some(proof)),
            None => (text, None),
        };

        // The length tells a simulated signature from a real one.
        let plain = Signature(match decode_hex(plain)?.try_into() {
            Ok(bytes) => Bytes::Simulated(bytes),
            Err(bytes) => Bytes::Real(Arc::new(bytes.try_into().ok()?)),
        });
        match proof {
            Some(proof) => Some(plain.with_proof(decode_hex(proof)?)),
            None => Some(plain),
        }
    }
}

fn encode_hex(bytes: &[u8]) -> String {
    let digits = |byte: &u8| [byte >> 4, byte & 15].map(|half| b"0123456789abcdef"[usize::from(half)]);
    String::from_utf8(bytes.iter().map(digits).collect::<Vec<_>>().into_flattened()).unwrap_or_default()
}

fn decode_hex(text: &str) -> Option<Vec<u8>> {
    if !text.len().is_multiple_of(2) {
        return None;
    }

    let mut bytes = alloc::vec![0; text.len() / 2];
    let digit = |character: u8| char::from(character).to_digit(16);
    for (byte, [high, low]) in bytes.iter_mut().zip(text.as_bytes().as_chunks().0) {
        *byte = (digit(*high)? << 4 | digit(*low)?) as u8;
    }
    Some(bytes)
}

impl fmt::Debug for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Signature({})", &self.hex()[..8])
    }
}

impl Serialize for Signature {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.hex())
    }
}

impl<'de> Deserialize<'de> for Signature {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let wrong =
            || format!("a signature has 16 or 128 hexadecimal digits, and not these {} bytes", text.len());
        Signature::from_hex(&text).ok_or_else(|| D::Error::custom(wrong()))
    }
}
