//! The file `identity`: whose data folder this is, and in which format.
use std::hash::{BuildHasher, RandomState};

use serde::{Deserialize, Serialize};

/// The format of the data folders that this release writes. Each file of format 1 is also one of format 2, so
/// to migrate a folder is to raise its number.
pub const FORMAT: u32 = 2;

/// The node that wants to open a data folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Owner {
    /// The cluster's name. A folder that was made for another is refused.
    pub cluster: String,
    /// A name such as `raft`, which must also match the folder's.
    pub algorithm: String,
    /// The node's id, which must also match the folder's.
    pub node: u32,
    /// How often the node's disk was replaced, if the operator says so.
    pub replaced_disk: Option<u64>,
}

/// The content of the file `identity`, which is JSON and is rewritten at each boot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// A number from 1 to [`FORMAT`]. Opening the folder raises it to the latter.
    pub format: u32,
    /// The name of the only cluster that may use the folder.
    pub cluster: String,
    /// The algorithm whose records the log holds, such as `raft`.
    pub algorithm: String,
    /// The id of the only node that may open the folder.
    pub node: u32,
    /// How often the node's disk was replaced before this folder was made.
    pub disk: u64,
    /// A random number, by which peers notice a node that has lost its folder.
    pub folder: u64,
    /// How often the node has opened the folder, this time included.
    pub boots: u64,
}

impl Identity {
    pub(crate) fn new(owner: &Owner) -> Identity {
        Identity {
            format: FORMAT,
            cluster: owner.cluster.clone(),
            algorithm: owner.algorithm.clone(),
            node: owner.node,
            disk: owner.replaced_disk.unwrap_or(0),
            folder: RandomState::new().hash_one(0),
            boots: 0,
        }
    }

    /// Parses the file, and checks that it belongs to this owner.
    pub(crate) fn read(bytes: &[u8], owner: &Owner) -> Result<Identity, String> {
        #[derive(Deserialize)]
        struct Versioned {
            format: u32,
        }

        let damaged = |error| format!("it is damaged ({error}); restore it, or replace the node's disk");
        let Versioned { format } = serde_json::from_slice(bytes).map_err(damaged)?;
        if !(1..=FORMAT).contains(&format) {
            return Err(format!(
                "it has format {format}, and this program reads 1 to {FORMAT}: use a later release"
            ));
        }

        let identity: Identity = serde_json::from_slice(bytes).map_err(damaged)?;
        let Identity { cluster, algorithm, node, disk, .. } = &identity;
        if (cluster, algorithm, *node) != (&owner.cluster, &owner.algorithm, owner.node) {
            return Err(format!(
                "this is the data folder of n{node} of the {algorithm} cluster {cluster:?}, and not of n{} of the {} cluster {:?}; \
                 give each node a folder of its own",
                owner.node, owner.algorithm, owner.cluster
            ));
        }

        match owner.replaced_disk {
            Some(recorded) if recorded != *disk => Err(format!(
                "this folder is already the node's disk {disk}; leave --replaced-disk out, or name a higher number to replace it"
            )),
            _ => Ok(Identity { format: FORMAT, ..identity }),
        }
    }
}
