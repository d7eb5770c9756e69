//! Decides which voters count for a change of members: those that reach each other, in both directions.
//!
//! A probe shows that the leader reaches a voter. The voter's answer lists the peers that it fails to reach.
use synod_protocol::NodeId;
use tonic::Status;

use super::Reason;
use crate::node::start::GreetingReply;

/// The links that do not work between the leader and the voters that answer it, each as its sender and its
/// receiver.
pub(super) struct BrokenLinks {
    leader: NodeId,
    links: Vec<(NodeId, NodeId)>,
}

impl BrokenLinks {
    /// Collects the links among the leader and these live voters.
    pub(super) fn among(leader: NodeId, voters: &[NodeId], replies: &[GreetingReply]) -> BrokenLinks {
        let mut links = Vec::new();
        for (from, reply) in replies.iter().filter(|(from, _)| voters.contains(from)) {
            let Ok(profile) = reply else { continue };
            let unreached = profile.unreached.iter().filter(|to| **to == leader || voters.contains(to));
            links.extend(unreached.map(|to| (*from, *to)));
        }
        links.sort_unstable();
        BrokenLinks { leader, links }
    }

    /// Forgets the links to a node whose address the change itself corrects.
    pub(super) fn ignore_to(&mut self, node: NodeId) {
        self.links.retain(|(_, to)| *to != node);
    }

    /// Returns the voters to leave out, so that all links among the others work.
    pub(super) fn cut_off(&self) -> Vec<NodeId> {
        let mut links = self.links.clone();
        let mut cut_off = Vec::new();
        loop {
            // The voters that do not reach the leader go first, and then those with the most broken links.
            let badness = |node: &NodeId| {
                let broken = links.iter().filter(|(from, to)| from == node || to == node).count();
                (links.contains(&(*node, self.leader)), broken)
            };
            let ends = links.iter().flat_map(|(from, to)| [*from, *to]);
            let Some(worst) = ends.filter(|node| *node != self.leader).max_by_key(badness) else {
                return cut_off;
            };
            links.retain(|(from, to)| *from != worst && *to != worst);
            cut_off.push(worst);
        }
    }

    /// Returns the refusal of a change that fails for these links, if there are any. The leader does not
    /// reach the nodes in `down`.
    pub(super) fn refusal(&self, down: &[NodeId]) -> Option<Status> {
        if self.links.is_empty() {
            return None;
        }
        let links = self.links.iter().copied().chain(down.iter().map(|node| (self.leader, *node)));
        let links = Vec::from_iter(links.map(|(from, to)| format!("{from} does not reach {to}"))).join(", ");
        let why = format!(
            "the new voters would have no live majority in which all reach each other: {links}. Check the firewalls and the \
             addresses in each node's config, and try again. --force skips this check, and may stop the cluster"
        );
        Some(Reason::NoLiveMajority.status(why, []))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cut_off(links: &[(u32, u32)]) -> Vec<u32> {
        let links = links.iter().map(|(from, to)| (NodeId(*from), NodeId(*to))).collect();
        BrokenLinks { leader: NodeId(1), links }.cut_off().iter().map(|node| node.0).collect()
    }

    #[test]
    fn one_end_of_each_broken_link_is_left_out_and_never_the_leader() {
        assert_eq!(cut_off(&[]), [0_u32; 0]);
        assert_eq!(cut_off(&[(3, 1)]), [3]);
        assert_eq!(cut_off(&[(2, 3)]).len(), 1);
        assert_eq!(cut_off(&[(2, 5), (3, 5), (4, 5)]), [5]);
        assert_eq!(cut_off(&[(2, 3), (3, 2), (2, 1), (4, 1), (3, 4)]), [2, 4]);
    }
}
