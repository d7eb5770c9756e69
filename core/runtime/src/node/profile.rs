//! `DiskProfile`: the facts about data folders that two peers exchange with each call and answer, in order to
//! notice a lost or replaced folder. `Refusal` records that a peer has rejected this node's folder.
//!
//! The profile also tells whether a peer's release is recent enough. No handshake names a version, but 0.1.3
//! is the first release whose profile has the key `records_at_boots`. Earlier ones lack it, or send no
//! profile.
//!
//! A node's disks are numbered from 0, and each replacement of its data folder gets a higher number. The
//! cluster must admit a replacement before it counts as that node.
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use synod_protocol::{DiskId, NodeId};
use tonic::{
    Status,
    metadata::{MetadataMap, MetadataValue},
};

use super::lineage::Lineage;

const METADATA_KEY: &str = "synod-profile-bin";

/// Follows the name of a peer that sends no profile of 0.1.3 or later.
pub(super) const IS_TOO_OLD: &str = "runs a release older than 0.1.3: upgrade to 0.1.3 first, or stop all nodes and start them with the new release";

/// The sender's own disk, and what it knows of the receiver's. It travels as JSON in gRPC metadata. A
/// field that is added needs `#[serde(default)]`, or the last release would be refused as too old.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct DiskProfile {
    /// How often the sender's disk was replaced.
    pub(super) disk: u64,
    /// The random id of the sender's data folder.
    pub(super) folder: u64,
    /// Whether the sender's log has any record. A Raft node with a new disk writes its first record when it
    /// is admitted.
    pub(super) has_records: bool,
    /// Whether the sender's algorithm has yet to accept its disk, although that may have records.
    pub(super) awaits_admission: bool,
    /// Whether the sender is a member according to its own log.
    pub(super) is_member: bool,
    /// The earliest known folder of each node, which distinguishes two clusters with the same name.
    pub(super) lineage: Lineage,
    /// Whether the receiver is a member according to the sender's log.
    pub(super) you_are_member: bool,
    /// The receiver's disk that the sender knows to be admitted.
    pub(super) your_disk: DiskId,
    /// The highest number that the sender knows the receiver to have used for a disk.
    pub(super) your_last_disk: Option<u64>,
    /// The length of the sender's log at each of its latest boots, by the number of the boot.
    pub(super) records_at_boots: BTreeMap<u64, u64>,
    /// The peers that the sender has failed to connect to. Only the answer to a probe lists them.
    pub(super) unreached: Vec<NodeId>,
}

impl DiskProfile {
    pub(super) fn read(metadata: &MetadataMap) -> Option<DiskProfile> {
        serde_json::from_slice(&metadata.get_bin(METADATA_KEY)?.to_bytes().ok()?).ok()
    }

    /// Reads the profile in a call or an answer of this peer, or refuses the peer for its release. The code
    /// is one for which no release stops.
    pub(super) fn require(peer: NodeId, metadata: &MetadataMap) -> Result<DiskProfile, Status> {
        DiskProfile::read(metadata).ok_or_else(|| Status::failed_precondition(format!("{peer} {IS_TOO_OLD}")))
    }

    pub(super) fn write(&self, metadata: &mut MetadataMap) {
        let json = serde_json::to_vec(self).unwrap_or_default();
        metadata.insert_bin(METADATA_KEY, MetadataValue::from_bytes(&json));
    }
}

/// Identifies a disk by its number, with the id of its folder as a nonce. A first disk needs no admission,
/// and so no nonce.
pub(super) fn disk_id(disk: u64, folder: u64) -> DiskId {
    DiskId::new(disk).with_nonce(if disk == 0 { 0 } else { folder as u32 })
}

/// A peer's refusal of this node's data folder, which stops the node.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Refusal {
    #[serde(skip)]
    pub(super) why: String,
    pub(super) peer: NodeId,
    /// The peer's own disk number and folder id at that time, if it sent a profile.
    pub(super) peer_folder: Option<(u64, u64)>,
    /// The number of the disk that has replaced the refused one, if any. This is also `None` if the refused
    /// disk has no records.
    pub(super) replaced_by: Option<u64>,
    /// How many records this node had at its boot.
    pub(super) records: u64,
}
