//! Ed25519 keys for algorithms whose nodes sign statements.
//!
//! TLS proves the sender of a message only to its receiver. A signature proves it to every node, even if a
//! Byzantine node relays it.
use std::{
    collections::VecDeque,
    fs,
    io::Write,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError},
};

use ring::{
    rand::{SecureRandom, SystemRandom},
    signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey},
};
use synod_protocol::{Keys, NodeId};

use crate::{Config, Error};

/// Returns the folder of the keys: that of the certificates, or `keys` beside the config file of a plaintext
/// cluster. A cluster that turns TLS on later keeps `keys`, because new keys would make the signatures in its
/// logs invalid.
pub fn folder(config: &Config, file: &Path) -> PathBuf {
    let default_folder = file.with_file_name("keys");
    let has_keys = |folder: &Path| public_key_path(folder, NodeId(1)).exists();
    config
        .certs
        .clone()
        .filter(|certs| has_keys(certs.as_path()) || !has_keys(default_folder.as_path()))
        .unwrap_or(default_folder)
}

fn secret_key_path(folder: &Path, id: NodeId) -> PathBuf {
    folder.join(format!("{id}.sign.key"))
}

fn public_key_path(folder: &Path, id: NodeId) -> PathBuf {
    folder.join(format!("{id}.sign.pub"))
}

/// Writes `nN.sign.key` and `nN.sign.pub` for each node that has no public key yet. Existing keys are kept,
/// because the nodes' logs hold signatures that were made with them.
///
/// # Errors
/// The folder cannot be written.
pub fn write(folder: &Path, nodes: u32) -> Result<(), Error> {
    fs::create_dir_all(folder).map_err(Error::file(folder))?;
    for id in (1..=nodes).map(NodeId).filter(|id| !public_key_path(folder, *id).exists()) {
        let path = secret_key_path(folder, id);
        let mut seed = [0; 32];
        if !path.exists() {
            SystemRandom::new()
                .fill(&mut seed)
                .map_err(|_| Error::Machine("the system gives no random numbers".into()))?;
            let file = crate::driver::private_file().create_new(true).open(&path);
            file.and_then(|mut file| file.write_all(&seed).and_then(|()| file.sync_all()))
                .map_err(Error::file(&path))?;
        }
        let pair = read_key_pair(&path)?;
        let path = public_key_path(folder, id);
        fs::write(&path, pair.public_key()).map_err(Error::file(&path))?;
    }
    Ok(())
}

/// Reads the secret key of one node, and the public keys of all nodes.
///
/// # Errors
/// A key is missing or damaged, or the node's two keys do not belong together.
pub fn read(folder: &Path, nodes: u32, id: NodeId) -> Result<Arc<dyn Keys>, Error> {
    let own = read_key_pair(&secret_key_path(folder, id))?;
    let all: Vec<_> =
        (1..=nodes).map(|node| read_key(&public_key_path(folder, NodeId(node)))).collect::<Result<_, _>>()?;
    if !all.iter().zip(1..).any(|(key, node)| node == id.0 && key == own.public_key().as_ref()) {
        let secret = secret_key_path(folder, id);
        let public = public_key_path(folder, id);
        return Err(key_error(&secret, &format!("it does not belong to {}", public.display())));
    }
    Ok(Arc::new(Ed25519 { own, all, verified: Mutex::default() }))
}

fn read_key(path: &Path) -> Result<[u8; 32], Error> {
    let bytes = fs::read(path).map_err(|error| key_error(path, &error.to_string()))?;
    bytes.try_into().map_err(|_| key_error(path, "a key has 32 bytes"))
}

fn read_key_pair(path: &Path) -> Result<Ed25519KeyPair, Error> {
    Ed25519KeyPair::from_seed_unchecked(&read_key(path)?).map_err(|error| key_error(path, &error.to_string()))
}

fn key_error(path: &Path, why: &str) -> Error {
    Error::Setup(format!(
        "{}: {why}; these nodes need signing keys. For a new cluster, name the algorithm in the config and run `synod certs`. \
         That command replaces no key, so restore a lost or damaged one from a copy",
        path.display()
    ))
}

/// A node remembers this many valid signatures. The requests that PBFT's gateway signs at once all have the
/// same one.
const CACHED_SIGNATURES: usize = 16;

#[derive(Debug)]
struct Ed25519 {
    own: Ed25519KeyPair,
    /// The key of node 1 comes first.
    all: Vec<[u8; 32]>,
    /// Each entry is a signer, its signature and the statement. The newest is the first.
    verified: Mutex<VecDeque<Vec<u8>>>,
}

impl Keys for Ed25519 {
    fn sign(&self, statement: &[u8]) -> [u8; 64] {
        self.own.sign(statement).as_ref().try_into().expect("an Ed25519 signature has 64 bytes")
    }

    fn verifies(&self, signer: NodeId, statement: &[u8], signature: &[u8; 64]) -> bool {
        let key = self.all.get((signer.0 as usize).wrapping_sub(1));
        let entry = [&signer.0.to_be_bytes()[..], signature, statement].concat();
        let mut verified = self.verified.lock().unwrap_or_else(PoisonError::into_inner);
        if verified.contains(&entry) {
            return true;
        }
        let is_valid =
            key.is_some_and(|key| UnparsedPublicKey::new(&ED25519, key).verify(statement, signature).is_ok());
        if is_valid {
            verified.truncate(CACHED_SIGNATURES - 1);
            verified.push_front(entry);
        }
        is_valid
    }
}
