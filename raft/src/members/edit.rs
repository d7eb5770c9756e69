//! An operator's change of the members. The leader applies it to the members that it has then, so concurrent
//! edits cannot undo each other.
use alloc::{string::String, vec::Vec};
use core::fmt;

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

use super::{Addresses, Members};
use crate::Denial;

/// Adds, moves or removes servers. The default changes nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct MembersEdit {
    /// These servers become voters.
    pub voters: Vec<NodeId>,
    /// These servers become learners.
    pub learners: Vec<NodeId>,
    /// These members leave.
    pub remove: Vec<NodeId>,
    /// Whether all members leave that are not among `voters` and `learners`.
    pub remove_others: bool,
    /// These members get new addresses. Raft replicates an address for the transport, and never reads it.
    pub addresses: Vec<(NodeId, String)>,
    /// These addresses are for the members that have none yet.
    pub default_addresses: Vec<(NodeId, String)>,
    /// The servers that the transport reaches. The edit is denied unless they are a majority of the new
    /// voters, because the cluster would stop, and could not even undo the change. `None` skips that check.
    pub live: Option<Vec<NodeId>>,
}

impl MembersEdit {
    pub(crate) fn exactly(voters: &[NodeId], learners: &[NodeId]) -> MembersEdit {
        MembersEdit {
            voters: voters.into(),
            learners: learners.into(),
            remove_others: true,
            ..Self::default()
        }
    }

    pub(crate) fn named(&self) -> impl Iterator<Item = NodeId> {
        self.voters.iter().chain(&self.learners).chain(&self.remove).copied()
    }

    /// Returns whether the edit lists exactly these members.
    pub(crate) fn restates(&self, members: &Members) -> bool {
        let listed = Members::new(&self.voters, &self.learners);
        self.remove_others && listed.voters == members.voters && listed.learners == members.learners
    }

    /// Returns the members after this edit.
    pub(crate) fn applied_to(&self, present: &Members) -> Result<Members, Denial> {
        if let Some(absent) = self.remove.iter().find(|node| !present.all().contains(node)) {
            return Err(Denial::NotAMember(*absent));
        }

        // A member that the edit does not name keeps its role, unless the edit removes all others.
        let stays = |member: &&NodeId| !self.remove_others && self.named().all(|named| named != **member);
        let voters: Vec<_> = present.voters.iter().filter(stays).chain(&self.voters).copied().collect();
        let learners: Vec<_> = present.learners.iter().filter(stays).chain(&self.learners).copied().collect();
        let mut wanted = Members::new(&voters, &learners);

        if voters.is_empty() {
            return Err(Denial::NoVoters);
        }
        if self.live.as_ref().is_some_and(|live| !wanted.is_quorum(|voter| live.contains(&voter))) {
            return Err(Denial::NoLiveMajority);
        }

        wanted.addresses =
            Addresses::of(&wanted, &[&self.addresses, present.addresses(), &self.default_addresses]);
        Ok(wanted)
    }
}

/// `+n4 +n5 (learner) -n3`, or all members if the others leave.
impl fmt::Display for MembersEdit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.remove_others {
            return Members::new(&self.voters, &self.learners).fmt(f);
        }
        let voters = self.voters.iter().map(|node| alloc::format!("+{node}"));
        let learners = self.learners.iter().map(|node| alloc::format!("+{node} (learner)"));
        let removed = self.remove.iter().map(|node| alloc::format!("-{node}"));
        f.write_str(&voters.chain(learners).chain(removed).collect::<Vec<_>>().join(" "))
    }
}
