//! Adds lines to the report of a counterexample in which a node's disk is replaced, and the old disk later
//! boots as a second process.
//!
//! The actions give that process the id after the last node's. In a cluster of three, a `Wipe` of n2 and then
//! a `Boot` of n4 mean that the old disk of n2 has booted.
use serde::Deserialize;
use synod_protocol::NodeId;

use super::Counterexample;

impl Counterexample {
    /// Returns the node whose old disk boots again, if any.
    pub(crate) fn old_disk_of(&self) -> Option<NodeId> {
        #[derive(Deserialize)]
        #[serde(rename_all = "snake_case")]
        enum Action {
            Wipe { node: NodeId },
            Boot { node: NodeId },
        }
        let mut last_wiped = None;
        for line in self.actions() {
            match serde_json::from_str(&line.json) {
                Ok(Action::Wipe { node }) => last_wiped = Some(node),
                Ok(Action::Boot { node }) if node.0 == self.nodes + 1 && last_wiped.is_some() => {
                    return last_wiped;
                }
                _ => {}
            }
        }
        None
    }

    /// Returns the line that describes this fault, if the run has it.
    pub(super) fn old_disk_cause(&self) -> Option<String> {
        let (id, extra_id) = (self.old_disk_of()?, NodeId(self.nodes + 1));
        Some(format!(
            "    · {id} gets a new disk, and its old disk boots again: both run as {id} (files call the old one {extra_id})"
        ))
    }

    /// Says how to survive an old disk, and how to declare that none returns.
    pub(super) fn old_disk_note(&self) -> Vec<String> {
        let lines = [
            "  note: this is the fault old-disk. Refuse the messages of a replaced disk in `Node::fences`; a node",
            "        that contains another must pass that call on. If a replaced disk never boots again, return",
            "        `Deployment::new().old_disks_never_return()` from `Simulated::deployment`, or set old_disk.share=0.",
        ];
        if self.is_violated() && self.old_disk_of().is_some() {
            lines.map(str::to_owned).into()
        } else {
            Vec::new()
        }
    }
}
