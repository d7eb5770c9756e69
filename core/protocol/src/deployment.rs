//! An algorithm uses these types to tell real nodes which settings may change, when a node is ready, and what
//! its status shows.
//!
//! ```
//! # use synod_protocol::{Node, NodeId, deployment::{Deployment, Report}, majority};
//! # fn members<N: Node>(_: &N::Config) -> &[NodeId] { &[] }
//! # fn deployment<N: Node>() -> Deployment<N> {
//! Deployment::new().fixed("members quorum").free("retry").report(|_node, config| {
//!     let members = members::<N>(config);
//!     Report::new().voters(members).needs(majority(members.len()), members, "members")
//! })
//! # }
//! ```
use alloc::{
    string::{String, ToString},
    vec::Vec,
};
use core::{fmt::Display, ops::RangeInclusive};

use crate::{DiskId, Node, NodeId};

/// Declares an algorithm's settings and health checks to real nodes. Sweeps let nodes differ in the free
/// settings.
#[non_exhaustive]
pub struct Deployment<N: Node> {
    /// Says which settings may change.
    pub settings: Settings,
    /// Without this, the runtime looks for the fields `leader`, `term` and `commit_index` in the node's view.
    pub report: Option<fn(&N, &N::Config) -> Report>,
    /// Says whether the node leads.
    #[doc(hidden)]
    pub leads: Option<fn(&N) -> bool>,
    /// Asks the node to drop all executed entries from its log, and returns the timer that makes it do so.
    #[doc(hidden)]
    pub request_compaction: Option<fn(&mut N) -> N::Timer>,
    /// Checks the parts of a durable state that only the node's boot would decode.
    #[doc(hidden)]
    pub check_durable: Option<Check<N::Durable>>,
    /// Checks that the log can carry a request. Without this, the whole request must survive JSON.
    #[doc(hidden)]
    pub check_request: Option<Check<N::Request>>,
    /// Says whether a request changes the cluster itself, and so needs an operator's certificate.
    #[doc(hidden)]
    pub is_for_operators: fn(&N::Request) -> bool,
    /// Whether a replaced disk may boot again.
    #[doc(hidden)]
    pub old_disks_return: bool,
    /// See [`Deployment::alternatives`].
    #[doc(hidden)]
    pub alternatives: fn(&N::Config) -> Vec<N::Config>,
    /// A node that replicates a user's state machine has these functions, and gets a host.
    #[doc(hidden)]
    pub replica: Option<crate::host::ReplicaFunctions<N>>,
}

type Check<T> = fn(&T) -> Result<(), String>;

impl<N: Node> Default for Deployment<N> {
    fn default() -> Self {
        Deployment {
            settings: Settings::default(),
            report: None,
            leads: None,
            request_compaction: None,
            check_durable: None,
            check_request: None,
            is_for_operators: |_| false,
            old_disks_return: true,
            alternatives: |_| Vec::new(),
            replica: None,
        }
    }
}

impl<N: Node> Deployment<N> {
    /// Declares nothing.
    pub fn new() -> Self {
        Self::default()
    }

    /// Names the settings that stored data depends on, separated by spaces. A node refuses to start if one
    /// has changed. `members`, `servers`, `master`, `coordinator`, `group_sizes`, `shards` and `joined` are
    /// always fixed.
    pub fn fixed(mut self, names: &'static str) -> Self {
        self.settings.fixed = names;
        self
    }

    /// Names the settings that may change at a restart. A node refuses to start if any other has changed.
    pub fn free(mut self, names: &'static str) -> Self {
        self.settings.free = names;
        self
    }

    /// Lists the configs that some nodes of a sweep may have while the others have the given one. Use it for
    /// the free settings that a sweep cannot vary by itself, such as a list of nodes. The run keeps the fault
    /// model and the properties of the given config, and checks only safety. A node that an alternative drops
    /// from a list keeps the given config.
    pub fn alternatives(mut self, alternatives: fn(&N::Config) -> Vec<N::Config>) -> Self {
        self.alternatives = alternatives;
        self
    }

    /// Declares that the algorithm relies on its operator never to boot a replaced disk again. Sweeps then
    /// leave out the fault `old-disk`.
    pub fn old_disks_never_return(mut self) -> Self {
        self.old_disks_return = false;
        self
    }

    /// Declares that the node is Synod's Raft server, with its requests and its settings `members` and
    /// `spares`. The cluster then takes its members and their addresses from the log.
    #[doc(hidden)]
    pub fn replicates_members(mut self) -> Self {
        self.settings.replicates_members = true;
        self
    }

    /// Declares that the node is Synod's Multi-Paxos server, whose request `Reconfigure` picks the voters
    /// among the nodes of the config.
    #[doc(hidden)]
    pub fn reconfigures(mut self) -> Self {
        self.settings.reconfigures = true;
        self
    }

    /// Declares that all nodes eventually give the same answer to this JSON request, once writes stop.
    #[doc(hidden)]
    pub fn converges_on(mut self, read: &'static str) -> Self {
        self.settings.converging_read = Some(read);
        self
    }

    /// Says which nodes lead, for an algorithm that has no single leader.
    #[doc(hidden)]
    pub fn leads(mut self, leads: fn(&N) -> bool) -> Self {
        self.leads = Some(leads);
        self
    }

    /// Says which requests change the cluster itself.
    #[doc(hidden)]
    pub fn for_operators(mut self, is_for_operators: fn(&N::Request) -> bool) -> Self {
        self.is_for_operators = is_for_operators;
        self
    }

    /// Returns `default` if this declares nothing.
    #[doc(hidden)]
    pub fn or(self, default: Self) -> Self {
        let Settings { fixed, free, replicates_members, .. } = self.settings;
        let is_empty = fixed.is_empty() && free.is_empty() && !replicates_members && self.report.is_none();
        if is_empty { default } else { self }
    }

    /// Describes a running node. The runtime calls this about ten times a second. Without a report, a node is
    /// treated like Raft if its view has a field `leader`, and is otherwise always ready.
    pub fn report(mut self, report: fn(&N, &N::Config) -> Report) -> Self {
        self.report = Some(report);
        self
    }
}

/// The names of an algorithm's settings, as in `cluster.toml`. A name such as `link` also covers
/// `link.window`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Settings {
    fixed: &'static str,
    free: &'static str,
    replicates_members: bool,
    reconfigures: bool,
    converging_read: Option<&'static str>,
}

impl Settings {
    /// Returns whether nodes may join and leave without a change of the other nodes' settings.
    #[doc(hidden)]
    pub fn replicates_members(&self) -> bool {
        self.replicates_members
    }

    /// See [`Deployment::reconfigures`].
    #[doc(hidden)]
    pub fn reconfigures(&self) -> bool {
        self.reconfigures
    }

    /// See [`Deployment::converges_on`].
    #[doc(hidden)]
    pub fn converging_read(&self) -> Option<&'static str> {
        self.converging_read
    }

    /// Lists the settings that must not change.
    pub fn fixed(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.fixed.split_whitespace()
    }

    /// Lists the settings that may change.
    pub fn free(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.free.split_whitespace()
    }

    /// Returns whether a setting may change. Returns `None` if the algorithm has not classified it.
    pub fn may_change(&self, setting: &str) -> Option<bool> {
        // A name also covers the settings nested in it: `a` covers `a.b`, but not `ab`.
        let covers =
            |name| setting.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'));
        if self.fixed().any(covers) {
            Some(false)
        } else if self.free().any(covers) {
            Some(true)
        } else {
            None
        }
    }
}

/// The state of one node, for readiness probes, metrics and `synod admin status`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Report {
    /// Replaces the field `role` of the node's view.
    pub role: Option<String>,
    /// The node's term, ballot or epoch.
    pub term: Option<u64>,
    /// The node knows the entries up to here to be committed.
    pub commit_index: Option<u64>,
    /// The node's latest snapshot ends here.
    pub snapshot_index: Option<u64>,
    /// Clients are sent to this node first.
    pub leader: Option<NodeId>,
    /// These are the members of the whole cluster. A group within the cluster belongs in `details`.
    pub voters: Vec<NodeId>,
    /// These members do not vote.
    pub learners: Vec<NodeId>,
    /// The size of the node's store, which `store_limit` in `cluster.toml` bounds.
    pub store_bytes: Option<u64>,
    /// The most that the store grows by when the writes are applied that the node has taken.
    #[doc(hidden)]
    pub unapplied_bytes: u64,
    /// The head of a chain. It orders the writes, as a leader does, but answers no reads.
    #[doc(hidden)]
    pub head: Option<NodeId>,
    /// The node is ready when all of these are met.
    pub needs: Vec<Need>,
    /// Further names and values for the status.
    pub details: Vec<(&'static str, String)>,
    /// The addresses that the algorithm replicates, with those of a pending change first.
    #[doc(hidden)]
    pub addresses: Vec<(NodeId, String)>,
    /// The voters and the learners that an unfinished change of members leads to.
    #[doc(hidden)]
    pub pending: Option<(Vec<NodeId>, Vec<NodeId>)>,
    /// The disks that the cluster has permanently admitted, except for each node's first disk. A process
    /// whose disk is superseded by one of these must stop.
    #[doc(hidden)]
    pub admitted_disks: Vec<(NodeId, DiskId)>,
    /// These are the latest disks in the node's log, including those whose admissions are not committed yet.
    #[doc(hidden)]
    pub latest_disks: Vec<(NodeId, DiskId)>,
    /// Some committed positions of the log, and the voters after each of them. No correct node has other
    /// voters there.
    #[doc(hidden)]
    pub committed_voters: Option<(RangeInclusive<u64>, Vec<NodeId>)>,
    /// The number of the configuration that has the `voters`, if a change must name the one that it replaces.
    #[doc(hidden)]
    pub voters_epoch: Option<u64>,
    /// Whether the quorums of the `voters` are other than majorities.
    #[doc(hidden)]
    pub has_flexible_quorums: bool,
    /// Whether the cluster has yet to accept this node's disk. Until then, an earlier disk of the node may
    /// come back.
    #[doc(hidden)]
    pub awaits_admission: bool,
    /// If this is not empty, all calls of the client `c` need the node at the index `c` modulo its length.
    #[doc(hidden)]
    pub coordinators: Vec<NodeId>,
}

/// A condition for readiness. The runtime evaluates it, because only the runtime knows which peers the node
/// reaches.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs, reason = "each variant explains its fields")]
pub enum Need {
    /// The node reaches its leader, and has committed what the leader had committed a moment ago. Its own log
    /// ends at `last_index`.
    Leader { last_index: u64 },
    /// The node reaches `count` of these nodes, itself included. `called` is their name in the plural.
    Peers { count: usize, among: Vec<NodeId>, called: &'static str },
    /// The node reaches a master and `least` servers of the latest chain. A server must also be in that
    /// chain. Its history ends at `last`.
    Chain { masters: Vec<NodeId>, servers: Vec<NodeId>, least: usize, is_in_chain: bool, last: u64 },
    /// The node and each of these neighbours in a chain reach each other, or the chain cannot commit.
    #[doc(hidden)]
    Neighbours(Vec<NodeId>),
    /// The node is not ready for this reason, such as "it is changing views".
    Unmet(&'static str),
    /// The node has a new disk, and has yet to copy its data from these peers. Once none is left, the need
    /// stays met at later boots.
    #[doc(hidden)]
    Refill { from: Vec<NodeId> },
}

impl Report {
    /// Returns the report of a node that is always ready.
    pub fn new() -> Report {
        Report::default()
    }

    /// Sets the role.
    pub fn role(self, role: impl Display) -> Report {
        Report { role: Some(role.to_string()), ..self }
    }

    /// Sets the term, ballot or epoch.
    pub fn term(self, term: u64) -> Report {
        Report { term: Some(term), ..self }
    }

    /// Sets the cluster's voters.
    pub fn voters(self, voters: &[NodeId]) -> Report {
        Report { voters: voters.into(), ..self }
    }

    /// Sets the size of the node's store.
    pub fn store_bytes(self, bytes: u64) -> Report {
        Report { store_bytes: Some(bytes), ..self }
    }

    /// A write grows the store by at most its own bytes and this overhead of a key.
    #[doc(hidden)]
    pub const BYTES_PER_WRITE: u64 = 160;

    /// Counts the writes that are not applied yet, given their weights.
    #[doc(hidden)]
    pub fn unapplied(self, weights: impl Iterator<Item = usize>) -> Report {
        let unapplied_bytes = weights.map(|bytes| bytes as u64 + Report::BYTES_PER_WRITE).sum();
        Report { unapplied_bytes, ..self }
    }

    /// Describes a replica of a log, which is ready when it has caught up with a leader.
    pub fn follows(mut self, leader: Option<NodeId>, commit_index: u64, last_index: u64) -> Report {
        self.needs.push(Need::Leader { last_index });
        Report { leader, commit_index: Some(commit_index), ..self }
    }

    /// Makes the node ready only while it reaches `count` of these nodes. `called` is their name in the
    /// plural.
    pub fn needs(mut self, count: usize, among: &[NodeId], called: &'static str) -> Report {
        self.needs.push(Need::Peers { count, among: among.into(), called });
        self
    }

    /// Makes the node unready for this reason if the condition holds.
    pub fn unready_if(mut self, condition: bool, reason: &'static str) -> Report {
        if condition {
            self.needs.push(Need::Unmet(reason));
        }
        self
    }

    /// Adds a name and its value to the status.
    pub fn detail(mut self, name: &'static str, value: impl Display) -> Report {
        self.details.push((name, value.to_string()));
        self
    }

    /// Adds a detail that is a list, such as of nodes.
    pub fn list(self, name: &'static str, values: impl IntoIterator<Item: Display>) -> Report {
        let values: Vec<_> = values.into_iter().map(|value| value.to_string()).collect();
        self.detail(name, if values.is_empty() { "none".into() } else { values.join(" ") })
    }
}
