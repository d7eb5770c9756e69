//! The victims of a scenario's action that depend on roles or on each other.
//!
//! With a follower or a set, `one-way` loses what those nodes send to the others.
use std::fmt;

use synod_protocol::NodeId;

use super::Action;
use crate::partition::{self, Cut};
use crate::{Draws, Fault};

/// A follower, a set of nodes, or one link: `follower`, `n1 n3` or `leader -> n2`. The setting
/// `target.RULE.ACTION` puts it in place of an action's [`Who`](super::Who).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    members: Vec<Member>,
    /// Whether the target is the link from the first member to the second, and not the members themselves.
    is_link: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Member {
    Node(NodeId),
    Leader,
    /// A random running node other than the leader. Each mention names another one.
    Follower,
}

impl Member {
    fn parse(word: &str) -> Option<Member> {
        match word.trim() {
            "leader" | "favourite" => Some(Member::Leader),
            "follower" => Some(Member::Follower),
            node => {
                node.strip_prefix('n')?.parse().ok().filter(|id| *id > 0).map(|id| Member::Node(NodeId(id)))
            }
        }
    }
}

impl Target {
    pub(crate) const SYNTAX: &str =
        "different nodes, such as \"n1 leader follower\", or a link: \"n1 -> n2\"";

    pub(crate) fn parse(text: &str) -> Option<Target> {
        match text.split_once("->") {
            Some((from, to)) => Target::link(from, to),
            None => Target::nodes(text.split_whitespace()),
        }
    }

    /// Returns `None` if there is no name, or one is unknown or repeated.
    pub(super) fn nodes<'a>(names: impl IntoIterator<Item = &'a str>) -> Option<Target> {
        let mut members = Vec::new();
        for name in names {
            let member = Member::parse(name)?;
            if member != Member::Follower && members.contains(&member) {
                return None;
            }
            members.push(member);
        }
        (!members.is_empty()).then_some(Target { members, is_link: false })
    }

    pub(super) fn link(from: &str, to: &str) -> Option<Target> {
        Some(Target { is_link: true, ..Target::nodes([from, to])? })
    }

    /// Says why the action cannot have this target, if it cannot.
    pub(super) fn conflict(&self, action: &Action) -> Option<&'static str> {
        let is_several = self.members.len() > 1;
        if self.is_link && !matches!(action.does, Fault::Partition | Fault::OneWay | Fault::Flapping) {
            Some("only partition, one-way and flapping take a link")
        } else if is_several && action.shape.is_some() {
            Some("a link or a list of nodes already says what is cut; remove the shape")
        } else if is_several && action.does == Fault::Wipe {
            Some("only one disk is wiped at a time; name one node")
        } else {
            None
        }
    }

    /// Returns the nodes that are named by their numbers.
    pub(super) fn numbered_nodes(&self) -> impl Iterator<Item = NodeId> {
        self.members.iter().filter_map(|member| if let Member::Node(id) = member { Some(*id) } else { None })
    }

    /// Returns a different node for each member, or `None` if the cluster now has no leader or too few
    /// followers for that.
    pub(crate) fn resolve(
        &self,
        leaders: &[NodeId],
        running: &[NodeId],
        draws: &mut Draws,
    ) -> Option<Vec<NodeId>> {
        let leader = draws.pick(leaders).copied();
        let mut followers = running.to_vec();
        // Without a leader, no node counts as a follower. A node that the target names by number is not drawn
        // again.
        followers.retain(|id| {
            leader.is_some() && !leaders.contains(id) && self.numbered_nodes().all(|named| named != *id)
        });
        draws.shuffle(&mut followers);

        let mut nodes = Vec::new();
        for member in &self.members {
            let id = match member {
                Member::Node(id) => *id,
                Member::Leader => leader?,
                Member::Follower => followers.pop()?,
            };
            // The leader may also be named by its number.
            if !nodes.contains(&id) {
                nodes.push(id);
            }
        }
        (!self.is_link || nodes.len() == 2).then_some(nodes)
    }

    /// Returns the cut of the link, or else the cut between the `resolved` nodes and all others. A one-way
    /// cut loses what they send.
    pub(crate) fn cut(&self, fault: Fault, resolved: &[NodeId], nodes: u32) -> Option<Cut> {
        let others: Vec<NodeId> = (1..=nodes).map(NodeId).filter(|id| !resolved.contains(id)).collect();
        let (from, to) = if self.is_link { resolved.split_at(1) } else { (resolved, &others[..]) };
        match fault {
            _ if to.is_empty() => None,
            Fault::OneWay => Some(partition::directed(from, to)),
            _ => Some(partition::between(to, from)),
        }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = |member: &Member| match member {
            Member::Node(id) => id.to_string(),
            Member::Leader => "leader".to_owned(),
            Member::Follower => "follower".to_owned(),
        };
        let names: Vec<String> = self.members.iter().map(name).collect();
        f.write_str(&names.join(if self.is_link { " -> " } else { " " }))
    }
}
