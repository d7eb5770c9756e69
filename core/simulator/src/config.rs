//! The configuration of a run. A seed reproduces a run only with the same configuration, so print both.
//!
//! A run has two main phases. In the safety phase, the nemesis injects faults while clients make calls. In
//! the liveness phase, enough nodes are healed, and new calls must succeed.
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    time::Duration,
};

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, NodeId, Time, majority};

use crate::deviations::Deviation;
use crate::stored::StoredConfig;
use crate::{Fault, LinkSpeed, LivenessPromise, Moment, Rate, Scenario, Target};

mod check;
pub(crate) use check::A_YEAR;
mod error;
pub use error::ConfigError;
mod mixed;
pub use mixed::Mixed;
mod display;
mod lying;
pub use lying::Lying;
mod optional;
pub(crate) use optional::{format_time, parse_positive, parse_time};
mod knobs;
pub use knobs::{KnobError, Override};
pub(crate) use knobs::{parse_duration, parse_duration_range, parse_share};

/// All settings of a run. Together with the algorithm and the workload, they determine the run.
///
/// [`Config::new`] is a cluster without faults. [`Config::with_faults`] and [`Config::swarm`] set the
/// settings for classes of faults, and every setting can be set by hand. All durations are virtual, and at
/// most a year.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(from = "StoredConfig", into = "StoredConfig")]
pub struct Config {
    /// Every random decision of the run is a function of this number.
    pub seed: u64,
    /// The size of the cluster, from 1 to 1,000. The nodes are n1, n2 and so on.
    pub nodes: u32,
    /// The number of concurrent clients, up to a million. It may be 0 only in a run without a liveness phase.
    pub clients: u32,
    /// The safety phase ends when this many calls have ended.
    pub operations: u64,
    /// The time limit of the safety phase, which applies even if fewer calls have ended.
    pub safety: Duration,
    /// Replaces the default limit on the steps of a run.
    pub max_steps: Option<u64>,
    /// What the cluster must achieve while faults are injected.
    pub require: Require,
    /// What the cluster must achieve after the faults.
    pub liveness: LivenessGoal,
    /// The think times and timeouts of clients.
    pub client: Client,
    /// The delays, losses and bandwidth of links.
    pub network: Network,
    /// The time of an fsync, and how disks may be damaged.
    pub disk: Disk,
    /// How wrong the clocks of the nodes may be.
    pub clock: Clock,
    /// The timing of slow nodes and of crash loops.
    pub process: Process,
    /// Which faults are injected at intervals, and how often.
    pub nemesis: Nemesis,
    /// How much of the cluster may fail.
    pub tolerance: Tolerance,
    /// The Byzantine nodes. Their twins (second copies with the same identity) are not counted in `nodes`.
    pub liars: Lying,
    /// Scripted faults, in addition to those of the nemesis.
    pub scenario: Option<Scenario>,
    /// The workload parameters. The simulator only stores them for the caller, which builds the
    /// [`Workload`](crate::Workload) from them.
    pub load: BTreeMap<String, String>,
    /// Overrides the algorithm's [size thresholds](synod_protocol::Node::THRESHOLDS), so that short runs reach
    /// them.
    pub thresholds: BTreeMap<String, usize>,
    /// The settings of the nodes that change during the run.
    pub mixed: Mixed,
    /// The further runs that a sweep makes of this seed.
    pub sweep: SweepSettings,
    /// If present, the run is a shrunk one: each random decision has its fault-free default, except those
    /// listed here ([`deviations`](crate::deviations)).
    pub deviations: Option<Vec<Deviation>>,
}

/// The failures that an algorithm tolerates. Fault injection stays within these limits, so that a test
/// demands no more than the algorithm guarantees. By default, any minority of the nodes may fail permanently.
///
/// ```
/// # use synod_protocol::NodeId;
/// # use synod_simulator::Tolerance;
/// // The coordinator n1 never fails, and the cluster serves while two nodes are up.
/// let tolerance = Tolerance { needed: Some(2), spared: [NodeId(1)].into(), ..Tolerance::default() };
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
// Files of earlier versions lack some of these fields.
#[serde(default)]
pub struct Tolerance {
    /// The number of nodes that must be up for the cluster to serve, or `None` for a majority. Faults leave
    /// at least this many disks undamaged, and the liveness phase heals only this many nodes. Transient
    /// faults, such as crashes, may take down more.
    pub needed: Option<u32>,
    /// These nodes never fail, and the liveness phase heals them. Their links do fail: partitions cut them
    /// off, and rules may clog or filter them.
    pub spared: BTreeSet<NodeId>,
    /// These nodes may fail, but never lose their disks ([`Fault::Wipe`]).
    pub keep_disks: BTreeSet<NodeId>,
}

/// The number of new calls that must succeed after the heal, and their deadline. With 0 calls, there is no
/// liveness phase.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LivenessGoal {
    /// Only calls that begin after the heal and take effect count.
    pub operations: u64,
    /// The time from the heal to the deadline. A cluster that misses it gets overtime before it counts as
    /// stuck.
    pub within: Duration,
    /// Overrides the progress that the algorithm promises.
    #[serde(skip)]
    pub promise: Option<LivenessPromise>,
    /// Overrides for how long a cluster that has missed the deadline may make no progress.
    #[serde(skip)]
    pub overtime: Option<Duration>,
}

/// Optional bounds on the cluster's performance. All but `max_copies` apply during the safety phase.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Require {
    /// The longest time in which no call may succeed.
    pub max_outage: Option<Duration>,
    /// Whether a change of leader is a violation.
    pub stable_leader: bool,
    /// The most bytes that a node may hold.
    pub max_memory: Option<usize>,
    /// How often a [slow link](Network::slow_links) may carry one [large value](Client::value_bytes) while
    /// the nodes converge at the end of the run.
    pub max_copies: Option<u32>,
}

/// The settings of the runs that a sweep adds to a seed's timed run. The simulator only stores them, and `None`
/// leaves the choice to the sweep.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SweepSettings {
    /// `search.steps` is the budget of each seed's guided search.
    pub search_steps: Option<u64>,
    /// `search.memory` limits the states that a guided search keeps.
    pub search_memory_mib: Option<u64>,
    /// `old_disk.share` is the share of the seeds that add a run in which a replaced disk boots again.
    pub old_disk_share: Option<f64>,
    /// `large_values.share` is the share of the seeds that add a run with large values on slow links.
    pub large_values_share: Option<f64>,
    /// Whether the only asynchronous run is that in which a replaced disk boots again.
    pub only_old_disk: bool,
    /// Whether the asynchronous runs have as many nodes as the timed run. Otherwise each draws its size.
    pub keeps_size: bool,
    /// The configuration of the nodes in the asynchronous runs. By default, each run draws its own.
    pub node_config: Option<serde_json::Value>,
    /// The user's `node.*` settings, which the asynchronous runs apply to that configuration.
    pub node_overrides: Vec<crate::Override>,
}

/// The timing of clients. Each has one call open at a time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Client {
    /// How long a client waits between a response and its next call.
    pub think: Range<Duration>,
    /// The timeout of one attempt, after which the client tries the next node.
    pub try_for: Duration,
    /// How long a client waits after a redirect that names no node.
    pub back_off: Range<Duration>,
    /// The timeout of a whole call, after which the client gives up and a new client replaces it.
    pub give_up_after: Duration,
    /// Whether a client that gives a call up goes on under its id instead, with the next number.
    #[serde(skip)]
    pub keeps_id: bool,
    /// Makes the load an open loop: calls arrive at this rate, independently of earlier calls. The safety phase
    /// then lasts for its whole time, and `clients`, `operations` and `think` apply only after it.
    #[serde(skip)]
    pub rate: Option<Rate>,
    /// The size of the value that each call should write. The simulator only stores it for the caller, which
    /// builds the workload.
    #[serde(skip)]
    pub value_bytes: Option<usize>,
    /// The number of reads that should follow each such write. The simulator only stores this too.
    #[serde(skip)]
    pub read_burst: Option<u32>,
    /// The calls that a scenario makes, by the `N` of their settings `client.call.N`.
    #[serde(skip)]
    pub calls: BTreeMap<String, ScriptedCall>,
}

/// A call that a scenario makes. Its client makes no other call, and asks another node only if it is
/// redirected.
#[derive(Clone, Debug, PartialEq)]
pub struct ScriptedCall {
    /// The moment of the call, which must be within the safety phase.
    pub at: Moment,
    /// The node that the client asks first.
    pub via: NodeId,
    /// The request in the algorithm's own notation.
    pub request: String,
}

/// The behaviour of links while no partition cuts them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Network {
    /// The one-way time of a packet, which must be at least a microsecond.
    pub delay: Delay,
    /// A message of a node to itself takes this long, and is never lost.
    pub to_self: Duration,
    /// The probability that a packet is lost, from 0 to 1.
    pub loss: f64,
    /// The probability that a packet arrives twice, from 0 to 1. The copy has a delay of its own.
    pub duplication: f64,
    /// The bytes per second of each link between two nodes, in each direction. A message has the length of
    /// its JSON and 64 bytes more, and waits for those before it.
    pub bandwidth: Option<u64>,
    /// Limits the speed of links for the whole run, also after the heal.
    #[serde(skip)]
    pub slow_links: Option<LinkSpeed>,
    /// How long a flapping link stays up or down.
    pub flap: Range<Duration>,
    /// If present, messages between nodes are delivered by priority, and not after a delay.
    pub priorities: Option<Priorities>,
}

/// An order of deliveries that is drawn as by PCT (Burckhardt et al. 2010): the next message is always one of
/// the link with the highest priority.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Priorities {
    /// The number of times that a link drops to the lowest priority.
    pub change_points: u32,
    /// The change points are drawn from this many deliveries at the start of the run.
    pub among: u64,
    /// The time between a delivery and the next.
    pub slot: Range<Duration>,
}

/// How long a packet takes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Delay {
    /// Each time in the range is equally likely.
    Uniform(Range<Duration>),
    /// `least` plus an exponentially distributed time with this mean, capped at `most`.
    Exponential {
        /// No packet is faster than this.
        least: Duration,
        /// The mean of the time that is added to `least`.
        mean: Duration,
        /// No packet is slower than this.
        most: Duration,
    },
    /// Mostly `near`. With some probability `far`, so that later packets overtake this one.
    Bimodal {
        /// The usual delays. After the heal, there are no others.
        near: Range<Duration>,
        /// The delays of late packets.
        far: Range<Duration>,
        /// The share of the packets that are late, from 0 to 1.
        far_probability: f64,
    },
}

/// The speed of the disks, and the limits on their damage.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Disk {
    /// How long an fsync takes.
    pub sync: Range<Duration>,
    /// How long an fsync of a slow disk takes.
    pub slow_sync: Range<Duration>,
    /// The probability that a crash which loses a record leaves a part of it on the disk.
    pub torn: f64,
    /// Whether a node verifies the checksums of its records at boot. If not, it accepts any bytes that parse
    /// as records.
    pub checksums: bool,
    /// The maximum number of damaged disks. With `None`, it is the number of nodes beyond
    /// [`Tolerance::needed`].
    pub damaged_at_most: Option<u32>,
}

/// Bounds on how wrong the clocks of the nodes are. If the nodes state a
/// [bound](synod_protocol::Node::clock_bound) of their own, offset and drift together stay within it, and the
/// offset of an even node puts it behind.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Clock {
    /// The maximum clock drift, in parts per million. A node keeps its drift after a crash.
    pub drift_ppm: u32,
    /// The maximum time by which a clock is ahead at each boot.
    pub offset: Duration,
    /// The maximum size of a forward clock jump.
    pub jump: Duration,
    /// The interval at which a strobed clock switches between too fast and too slow.
    pub strobe: Range<Duration>,
}

/// The parameters of the faults that hit the process of a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Process {
    /// How long a step of a slow node takes.
    pub slow_step: Range<Duration>,
    /// In a crash loop, how long a node is up at a time.
    pub loop_up: Range<Duration>,
    /// In a crash loop, how long a node is down at a time.
    pub loop_down: Range<Duration>,
    /// Whether nodes that lose their disks join the cluster again by themselves. Only then may
    /// [`Fault::Wipe`] be injected.
    #[serde(default)]
    pub may_wipe: bool,
}

/// The schedule of fault injection. Each class is planned independently, so that removing one does not shift
/// the others.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Nemesis {
    /// The probability that a fault targets a preferred node, such as the leader.
    pub at_favourite: f64,
    /// The enabled classes, which must be among [`Fault::scheduled`].
    pub strikes: BTreeMap<Fault, Strikes>,
    /// The victims that replace the `who` of a scenario's action, by the numbers of the rule and of its action.
    /// Both count from 1.
    #[serde(skip)]
    pub targets: BTreeMap<(usize, usize), Target>,
}

/// The schedule of one class of faults. Each time is drawn from its range.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Strikes {
    /// The time from the end of a fault to the next one.
    pub pause: Range<Duration>,
    /// How long the fault lasts: a cut, a slow disk, a node that is down.
    pub lasts: Range<Duration>,
}

impl LivenessGoal {
    /// Creates a goal that keeps the algorithm's promise and the default overtime.
    pub fn new(operations: u64, within: Duration) -> LivenessGoal {
        LivenessGoal { operations, within, promise: None, overtime: None }
    }
}

impl Config {
    /// Returns the time limit of the phase in which faults are injected. The setting's name is `safety`.
    pub fn fault_phase(&self) -> Duration {
        self.safety
    }

    /// Creates a configuration with five nodes in one data centre, five clients and no faults.
    pub fn new(seed: u64) -> Config {
        let ms = Duration::from_millis;
        Config {
            seed,
            nodes: 5,
            clients: 5,
            operations: 2_000,
            safety: Duration::from_secs(60),
            max_steps: None,
            require: Require::default(),
            liveness: LivenessGoal::new(10, Duration::from_secs(20)),
            client: Client {
                think: ms(0)..ms(200),
                try_for: ms(400),
                back_off: ms(20)..ms(80),
                give_up_after: ms(4_000),
                keeps_id: false,
                rate: None,
                value_bytes: None,
                read_burst: None,
                calls: BTreeMap::new(),
            },
            network: Network {
                delay: Delay::Uniform(ms(1)..ms(5)),
                to_self: Duration::from_micros(10),
                loss: 0.0,
                duplication: 0.0,
                bandwidth: None,
                slow_links: None,
                flap: ms(20)..ms(600),
                priorities: None,
            },
            disk: Disk {
                sync: ms(1)..ms(4),
                slow_sync: ms(50)..ms(400),
                torn: 0.0,
                checksums: true,
                damaged_at_most: None,
            },
            clock: Clock { drift_ppm: 0, offset: Duration::ZERO, jump: ms(30_000), strobe: ms(5)..ms(200) },
            process: Process {
                slow_step: ms(2)..ms(30),
                loop_up: ms(10)..ms(600),
                loop_down: ms(20)..ms(300),
                may_wipe: false,
            },
            nemesis: Nemesis { at_favourite: 0.5, strikes: BTreeMap::new(), targets: BTreeMap::new() },
            tolerance: Tolerance::default(),
            liars: Lying::default(),
            scenario: None,
            load: BTreeMap::new(),
            thresholds: BTreeMap::new(),
            mixed: Mixed::default(),
            sweep: SweepSettings::default(),
            deviations: None,
        }
    }

    /// Returns whether calls arrive at a [rate](Client::rate).
    pub fn is_open_loop(&self) -> bool {
        self.client.rate.is_some()
    }

    /// Returns the scripted calls, each with its own client and its virtual time. The workload is asked for the
    /// first request of that client, and should return what the call says.
    pub fn scripted_calls(&self) -> impl Iterator<Item = (ClientId, Time, &ScriptedCall)> {
        // A fault phase of more than a year is invalid, and a share of it could overflow before the check says so.
        let fault_phase = self.fault_phase().min(A_YEAR);
        self.client.calls.values().zip(1..).map(move |(call, nth)| {
            (ClientId(self.clients.saturating_add(nth)), Time::ZERO.after(call.at.of(fault_phase)), call)
        })
    }

    /// Returns how many nodes must be up for the cluster to serve.
    pub(crate) fn nodes_needed(&self) -> usize {
        let nodes = self.nodes as usize;
        self.tolerance.needed.map_or_else(|| majority(nodes), |needed| (needed as usize).min(nodes))
    }

    /// Returns how many disks faults may damage.
    pub(crate) fn max_damaged_disks(&self) -> usize {
        let spare = self.nodes as usize - self.nodes_needed();
        self.disk.damaged_at_most.map_or(spare, |max| max as usize)
    }

    /// Returns the enabled classes of disk damage that have no effect, because no disk may be damaged.
    pub fn idle_damage(&self) -> Vec<Fault> {
        Fault::DAMAGE
            .into_iter()
            .filter(|fault| self.max_damaged_disks() == 0 && self.uses_fault(*fault))
            .collect()
    }

    /// Returns whether wipes are enabled but have no effect, because the cluster needs every disk.
    pub fn wipes_nobody(&self) -> bool {
        let keeps = |id: &NodeId| self.tolerance.keep_disks.contains(id);
        self.uses_fault(Fault::Wipe)
            && (self.nodes_needed() == self.nodes as usize || self.nodes_that_may_fail().iter().all(keeps))
    }

    /// Returns the nodes that faults may target.
    pub(crate) fn nodes_that_may_fail(&self) -> Vec<NodeId> {
        (1..=self.nodes).map(NodeId).filter(|id| !self.tolerance.spared.contains(id)).collect()
    }

    /// Returns whether the fault may be injected, by its class, by a rule of the scenario, or by a deviation.
    pub fn uses_fault(&self, fault: Fault) -> bool {
        self.nemesis.strikes.contains_key(&fault)
            || (fault == Fault::Crash && self.nemesis.strikes.contains_key(&Fault::PowerFailure))
            || self.scenario.as_ref().is_some_and(|scenario| scenario.uses_fault(fault))
            || self.deviations.iter().flatten().any(|deviation| deviation.uses_fault(fault))
    }

    /// Returns whether a fault can damage bytes, so that disks must hold some.
    pub(crate) fn may_damage_bytes(&self) -> bool {
        let of_bytes = [Fault::BitRot, Fault::LatentError, Fault::Misdirection];
        self.disk.torn > 0.0
            || !self.disk.checksums
            || of_bytes.into_iter().any(|fault| self.uses_fault(fault))
    }
}
