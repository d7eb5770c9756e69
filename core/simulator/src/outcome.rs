//! The outcome of a run.
use std::time::Duration;

use crate::coverage::Tally;
use serde::{Deserialize, Serialize};
use synod_protocol::{ClientCall, Node, NodeId, Time, Violation, verdicts::Verdicts};

/// The result of a timed run. The run has failed if it has a violation, or if its liveness [is
/// stuck](Liveness::is_stuck).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome<N: Node> {
    /// The violation or panic that ended the run, if any.
    pub violation: Option<Violation>,
    /// The verdict of the liveness phase. A stuck cluster is reported only here, and not as a violation.
    pub liveness: Liveness,
    /// The verdicts on the settings `require.*`. They apply only if no violation or limit ended the run early.
    pub requirements: Verdicts,
    /// Only a run with slow links counts bytes.
    pub link_usage: Option<crate::LinkUsage>,
    /// The numbers of packets, calls and faults, over all phases.
    pub counts: Counts,
    /// The rules of the scenario that never hit a node, counted from 1.
    pub idle_rules: Vec<usize>,
    /// Which coverage goals were reached, if an observer counted them ([`crate::Counting`]).
    pub sometimes: Tally,
    /// The calls of all clients, in the order of their beginning.
    pub calls: Vec<ClientCall<N>>,
    /// A hash of all steps and of the states of the nodes, which is equal for equal runs.
    pub trace_hash: u64,
    /// The virtual time of the last event.
    pub end: Time,
}

/// Whether the cluster served new calls after the heal, and finished what it had begun.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Liveness {
    /// The run ended before the liveness phase, or has none.
    NotJudged,
    /// Too many nodes have failed permanently for the cluster to serve, as the configuration allowed.
    TooFewLeft {
        /// The number of nodes that have failed permanently.
        ended: u32,
    },
    /// All wanted calls took effect.
    Live {
        /// The nodes that were healed.
        core: Vec<NodeId>,
        /// The time from the heal to the first success of a new call.
        first_commit_after: Duration,
        /// The time from the heal to the last required answer.
        all_after: Duration,
    },
    /// Fewer calls than wanted succeeded, or a retried call got no answer.
    Stuck {
        /// The nodes that were healed.
        core: Vec<NodeId>,
        /// The number of new calls that took effect.
        succeeded: u64,
        /// The number of new calls that had to take effect.
        wanted: u64,
        /// The time from the heal to this verdict, overtime included.
        within: Duration,
    },
    /// All calls succeeded, but one of the healed nodes still had unfinished work
    /// ([`Simulation::pending_work`](crate::Simulation::pending_work)).
    Unsettled {
        /// The nodes that were healed.
        core: Vec<NodeId>,
        /// The first of them that had unfinished work.
        who: NodeId,
        /// The algorithm's description of that work.
        owes: String,
        /// The time that the node had for it.
        within: Duration,
    },
}

impl Liveness {
    /// Returns whether the cluster missed the goal's deadline, and served only after the load had stopped.
    /// That is no violation.
    pub fn is_overloaded(&self, goal: &crate::LivenessGoal) -> bool {
        matches!(self, Liveness::Live { all_after, .. } if *all_after > goal.within)
    }

    /// Returns whether the cluster failed to serve calls or to finish its work.
    pub fn is_stuck(&self) -> bool {
        matches!(self, Liveness::Stuck { .. } | Liveness::Unsettled { .. })
    }
}

/// The event counters of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    /// Steps that the observer saw. One event usually makes several.
    pub steps: u64,
    /// Packets of nodes and of clients. `sent + duplicated = delivered + lost + partitioned + down +
    /// in_flight`.
    pub sent: u64,
    /// Copies that links made.
    pub duplicated: u64,
    /// Packets that a node or a client handled.
    pub delivered: u64,
    /// Packets that a lossy link, a filter, a full link or a broken connection dropped.
    pub lost: u64,
    /// Packets that met a cut link.
    pub partitioned: u64,
    /// Packets whose receiver was down, or did not wait for them any more.
    pub down: u64,
    /// Packets in flight when the run ended.
    pub in_flight: u64,
    /// Calls that returned.
    pub ok: u64,
    /// Calls that certainly did not take effect: no copy of them ever reached a node.
    pub failed: u64,
    /// Calls that may have taken effect, or may yet.
    pub unknown: u64,
    /// Requests that clients sent, including retries.
    pub tries: u64,
    /// Answers that sent a client to another node.
    pub redirects: u64,
    /// Timers that fired.
    pub timers: u64,
    /// Records that nodes wrote, whether or not they became durable.
    pub records: u64,
    /// Fsyncs that succeeded. One may cover many records.
    pub syncs: u64,
    /// Crashes of running nodes, whichever fault caused them.
    pub crashes: u64,
    /// Disks that were replaced by empty ones.
    pub wipes: u64,
    /// Records that crashes destroyed.
    pub records_lost: u64,
    /// Boots other than the first of each node.
    pub restarts: u64,
    /// Two-way partitions that began, except those that flap.
    pub partitions: u64,
    /// Partitions that cut only one direction.
    pub one_way_cuts: u64,
    /// Periods in which a disk was slow.
    pub slow_disks: u64,
    /// Periods in which a disk was full.
    pub full_disks: u64,
    /// Parts of records that were cut off at a boot.
    pub torn_records: u64,
    /// Fsyncs that failed. Each stops its node permanently.
    pub failed_syncs: u64,
    /// Bits that rotted on disks.
    pub flipped_bits: u64,
    /// Sectors that became unreadable.
    pub lost_sectors: u64,
    /// Faults that send the next write of a disk to a wrong sector.
    pub misdirected_writes: u64,
    /// Nodes that went down permanently.
    pub ended: u64,
    /// Crash loops that began. Their single crashes count in `crashes`.
    pub crash_loops: u64,
    /// Periods in which a node handled nothing.
    pub pauses: u64,
    /// Periods in which each step of a node took time.
    pub slow_nodes: u64,
    /// Times that a clock was set forward.
    pub clock_jumps: u64,
    /// Periods in which a clock was too fast and too slow in turn.
    pub clock_strobes: u64,
    /// Periods in which the links of a node held all messages.
    pub clogs: u64,
    /// Periods in which the links of a node lost one kind of message.
    pub filters: u64,
    /// Flapping partitions. Each counts once, however often it toggles.
    pub flappings: u64,
}

impl Counts {
    /// Returns how many packets were dropped, for any reason.
    pub fn dropped(&self) -> u64 {
        self.lost + self.partitioned + self.down
    }
}
