//! The facts by which `synod admin status` notices that the nodes of a config are not one cluster. They
//! travel as JSON in the gRPC metadata of a node's status. A node of an earlier release sends none, and is
//! not compared.
use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;
use tonic::metadata::{MetadataMap, MetadataValue};

use super::lineage::Lineage;
use crate::error::printable;

const METADATA_KEY: &str = "synod-affiliation-bin";

/// The cluster that a node belongs to, and its members according to that node.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Affiliation {
    pub(super) id: NodeId,
    pub(super) first_members: String,
    pub(super) lineage: Lineage,
    /// Some committed positions of the log, and the voters after each of them.
    pub(super) voters: Option<(RangeInclusive<u64>, Vec<NodeId>)>,
    /// The number of those voters' epoch, if the algorithm counts its changes.
    pub(super) voters_epoch: Option<u64>,
    /// The nodes of the config with which the node has started.
    pub(super) configured: Vec<NodeId>,
}

impl Affiliation {
    pub(crate) fn read(metadata: &MetadataMap) -> Option<Affiliation> {
        serde_json::from_slice(&metadata.get_bin(METADATA_KEY)?.to_bytes().ok()?).ok()
    }

    pub(super) fn write(&self, metadata: &mut MetadataMap) {
        let json = serde_json::to_vec(self).unwrap_or_default();
        metadata.insert_bin(METADATA_KEY, MetadataValue::from_bytes(&json));
    }

    /// Says why these two cannot be correct nodes of one cluster. A node that merely lags is no conflict.
    pub(crate) fn conflict_with(&self, other: &Affiliation) -> Option<String> {
        let both = format!("{} and {}", self.id, other.id);
        if self.first_members != other.first_members {
            let [ours, theirs] = [self, other].map(|node| printable(&node.first_members));
            return Some(format!(
                "{both} belong to different clusters, which began with `{ours}` and with `{theirs}`"
            ));
        }
        if self.lineage.is_foreign_to(&other.lineage) {
            return Some(format!(
                "{both} belong to different clusters, which began with different data folders"
            ));
        }

        let (our_positions, ours) = self.voters.as_ref()?;
        let (their_positions, theirs) = other.voters.as_ref()?;
        let position = our_positions.end().min(their_positions.end());
        if !our_positions.contains(position) || !their_positions.contains(position) {
            return None;
        }
        if ours == theirs {
            // A change names the epoch that it replaces, so only one of these two would enact the next one.
            let (ours, theirs) =
                self.voters_epoch.zip(other.voters_epoch).filter(|(ours, theirs)| ours != theirs)?;
            return Some(format!(
                "{both} disagree about the epoch of the voters at position {position} of the log: {ours} against {theirs}"
            ));
        }
        let [ours, theirs] = [ours, theirs]
            .map(|voters| Vec::from_iter(voters.iter().map(|voter| voter.0.to_string())).join(","));
        Some(format!(
            "{both} disagree about the voters at position {position} of the log: {ours} against {theirs}"
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(id: u32, positions: RangeInclusive<u64>, voters: u32) -> Affiliation {
        Affiliation {
            id: NodeId(id),
            first_members: "members = [1,2]".into(),
            lineage: Lineage::default(),
            voters_epoch: Some(1),
            configured: Vec::new(),
            voters: Some((positions, (1..=voters).map(NodeId).collect())),
        }
    }

    #[test]
    fn other_voters_are_a_conflict_only_at_a_position_that_both_nodes_have_committed() {
        let grown = node(1, 7..=20, 3);
        assert_eq!(grown.conflict_with(&node(2, 0..=6, 2)), None);
        assert_eq!(node(2, 0..=6, 2).conflict_with(&grown), None);
        assert_eq!(grown.conflict_with(&node(2, 7..=9, 3)), None);
        assert!(grown.conflict_with(&Affiliation { voters_epoch: Some(2), ..node(2, 7..=9, 3) }).is_some());
        assert_eq!(
            grown.conflict_with(&node(2, 0..=7, 2)).as_deref(),
            Some("n1 and n2 disagree about the voters at position 7 of the log: 1,2,3 against 1,2")
        );
    }
}
