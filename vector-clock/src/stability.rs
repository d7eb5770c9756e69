//! Tracks which updates every member has. No member asks for these again, so what was kept for them can be
//! deleted.
use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{ClockError, Dot, ProcessId, VersionVector};

/// Tracks the updates that each member is known to have, and so those that all have.
///
/// An update is *causally stable* when every member has it: whatever is updated from then on comes after it
/// (Baquero, Almeida, Shoker, *Making Operation-Based CRDTs Operation-Based*, 2014). A member that is silent
/// holds the cut back, and it has to: it may come back with an update that is concurrent with everything
/// since.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct StabilityTracker {
    members: BTreeMap<ProcessId, VersionVector>,
}

impl StabilityTracker {
    /// Returns a tracker in which none of these members is known to have seen anything.
    pub fn new(members: impl IntoIterator<Item = ProcessId>) -> StabilityTracker {
        StabilityTracker {
            members: members.into_iter().map(|member| (member, VersionVector::default())).collect(),
        }
    }

    /// Records that a member has these updates, by its own report or by what it sent. A stale report changes
    /// nothing.
    ///
    /// # Errors
    /// [`ClockError::NotAMember`]
    pub fn has(&mut self, member: ProcessId, updates: &VersionVector) -> Result<(), ClockError> {
        let known = self.members.get_mut(&member).ok_or(ClockError::NotAMember { process: member })?;
        known.join(updates);
        Ok(())
    }

    /// Removes a member permanently, so that it no longer holds back the stable cut.
    pub fn leave(&mut self, member: ProcessId) {
        self.members.remove(&member);
    }

    /// Returns the causally stable cut: the updates that all members have. Nothing, if there are no members.
    pub fn stable(&self) -> VersionVector {
        let mut members = self.members.values();
        let first = members.next().cloned().unwrap_or_default();
        members.fold(first, |stable, member| stable.meet(member))
    }

    /// Returns whether every member is known to have seen this event. Without members, no event is stable.
    pub fn is_stable(&self, dot: Dot) -> bool {
        !self.members.is_empty() && self.members.values().all(|member| member.contains(dot))
    }

    /// Returns what the member is known to have.
    pub fn known_of(&self, member: ProcessId) -> Option<&VersionVector> {
        self.members.get(&member)
    }

    /// Returns each member with the events that it is known to have seen.
    pub fn members(&self) -> impl Iterator<Item = (ProcessId, &VersionVector)> {
        self.members.iter().map(|(member, known)| (*member, known))
    }
}
