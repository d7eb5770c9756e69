//! Draws the run with large values on slow links, which some seeds of a sweep add to their timed run.
//!
//! Only an algorithm that [promises](crate::LargeValues) progress there gets one. The run has the default
//! settings of the nodes, because a drawn limit or timeout may rightly be too tight for the link.
use std::{num::NonZeroU64, time::Duration};

use serde_json::Value as Json;
use synod_protocol::NodeId;
use synod_simulator::{
    Client, Config, ConfigError, Draws, Fault, LinkPause, LinkSpeed, LivenessGoal, LivenessPromise, Override,
    Site, Strikes,
};

use super::Options;
use crate::{configure::configure, load::LARGE_VALUES_PREFIX, promise::Scale, subject::Subject};

/// The share of the seeds that add the run, unless the user sets `large_values.share`.
const DEFAULT_SHARE: f64 = 0.125;

/// The key of this module's random stream, among those that draw a seed's configuration (`Site::Swarm`).
const LARGE_VALUES_KEY: u64 = 1_012;

/// This many values are written while faults are injected, and as many must be written after the heal.
const WRITES: u32 = 24;

/// The deadline allows a value to cross a link this many times: in an entry, in a snapshot, and once more
/// after a change of leader. A node that catches up may also be sent one value this often.
const CROSSINGS: u32 = 3;

/// In some runs, a client follows each write with this many reads.
const READ_BURST: u32 = 8;

/// A link that pauses does so after this many values, which is fewer than a snapshot has.
const VALUES_PER_PAUSE: u32 = 8;

/// A flood writes this many values, so that a node which keeps half of them is found.
const FLOOD_WRITES: u64 = 500;

/// A node may hold its state this many times: as it is, in a snapshot, in one that it is taking or receiving,
/// and in earlier ones that it is still sending.
const STATE_COPIES: usize = 6;

/// A node may hold this many values beside its state. Raft's defaults come closest: its leader has up to 64
/// that are uncommitted, 16 in the log since the last snapshot, and 32 before it for a slow follower.
const QUEUED_VALUES: usize = 128;

impl Options {
    /// Returns the configuration and the nodes' settings of a seed's run with large values, given the
    /// configuration of its timed run. Returns `None` if the seed has no such run.
    pub(crate) fn large_values_run(
        &self,
        subject: &Subject,
        timed: &Config,
    ) -> Result<Option<(Config, Json)>, ConfigError> {
        let Some(scale) = (subject.large_values)() else { return Ok(None) };

        // A user who chooses faults, a scenario or settings gets this run only by asking for it.
        let is_default_sweep = self.overrides.scenario.is_none()
            && self.overrides.set.is_empty()
            && subject.faults.iter().all(|fault| self.faults.contains(fault));
        let default_share = if is_default_sweep { DEFAULT_SHARE } else { 0.0 };
        if !is_in_share(timed.seed, timed.sweep.large_values_share.unwrap_or(default_share)) {
            return Ok(None);
        }

        let draws = &mut Draws::new(timed.seed, Site::Swarm, LARGE_VALUES_KEY, 0);
        let plan = Plan::draw(subject, &self.faults, scale, draws);
        let (mut config, mut settings) = plan.config(subject, timed.seed, scale);
        settings.extend(self.overrides.set.iter().cloned());
        let node_settings = configure(subject, &mut config, &settings).map_err(ConfigError::Nodes)?;
        Ok(Some((config, node_settings)))
    }

    /// Tells a user who has set `large_values.share` that the algorithm has no such runs.
    pub(super) fn large_values_note(&self, subject: &Subject) -> Option<String> {
        let is_asked_for = self.overrides.set.iter().any(|(name, _)| name.starts_with(LARGE_VALUES_PREFIX));
        let note = "no run has large values, because the algorithm has no `Promise::with_large_values`";
        (is_asked_for && (subject.large_values)().is_none()).then(|| note.to_owned())
    }
}

/// Picks seeds at even distances, so that a short sweep has its share too.
fn is_in_share(seed: u64, share: f64) -> bool {
    let picked_below = |count: u64| (count as f64 * share).floor();
    let position = seed % 1_000_000;
    picked_below(position + 1) > picked_below(position)
}

/// A run may test one more promise besides progress, if its algorithm has made it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Plain,
    /// Clients write far more than the state holds, and do not wait for a cluster that is slow.
    Flood {
        state_values: usize,
    },
    /// The links to one node pause for this long, in the middle of its transfers.
    Pauses(Duration),
    /// Several nodes need the state at once.
    Crowd,
}

/// The random choices that make a run.
struct Plan {
    kind: Kind,
    faults: Vec<Fault>,
    nodes: u32,
    clients: u32,
    /// The values have this fraction of the largest size: a half for 2.
    fraction: u32,
    /// The largest value takes this long on a slow link.
    transfer: Duration,
    /// Only the links to this node are slow. `None`: all are.
    slow_node: Option<NodeId>,
    read_burst: Option<u32>,
}

impl Plan {
    fn draw(subject: &Subject, allowed_faults: &[Fault], scale: Scale, draws: &mut Draws) -> Plan {
        // Half of the runs have no fault, so that their deadline can be tight.
        let mut faults = Vec::new();
        if draws.chance(0.5) {
            let sets: [&[Fault]; 3] =
                [&[Fault::Crash], &[Fault::Partition], &[Fault::Crash, Fault::Partition]];
            faults.extend(draws.pick(&sets).copied().unwrap_or_default());
        }

        // Smaller values share a message, and the smallest are shorter than a piece. It takes more clients to
        // fill a link with those.
        let mut pick = |among: &[u32]| draws.pick(among).copied().unwrap_or(1);
        let nodes = pick(&[3, 3, 4, 5]).max(subject.min_nodes);
        let fraction = pick(&[1, 1, 1, 1, 4, 20]);
        let clients = if fraction > 4 { 40 } else { pick(&[4, 12, 12]) };
        let transfer = scale.slowest / pick(&[1, 1, 2, 4]);
        let slow_node = Some(NodeId(pick(&[0, 0, 1, 2, 3]).min(nodes))).filter(|node| node.0 > 0);
        let read_burst = (draws.chance(0.25) && scale.has_reads).then_some(READ_BURST);
        let plain =
            Plan { kind: Kind::Plain, faults, nodes, clients, fraction, transfer, slow_node, read_burst };

        let kind = match draws.below(8) {
            0 if let Some(state_values) = scale.state_values => Kind::Flood { state_values },
            1 if let Some(pause) = scale.pause => Kind::Pauses(pause),
            2 if scale.pause.is_some() => Kind::Crowd,
            _ => Kind::Plain,
        };
        let one_node = slow_node.or(Some(NodeId(2)));
        let mut plan = match kind {
            Kind::Plain => plain,
            // The slow node must leave and return, so that it needs the state while the others serve quickly.
            Kind::Flood { .. } => {
                let faults = vec![Fault::Crash, Fault::OneWay];
                Plan { kind, faults, clients: 12, fraction: 1, slow_node: one_node, ..plain }
            }
            Kind::Pauses(_) => Plan { kind, clients: 12, fraction: 1, slow_node: one_node, ..plain },
            // The liveness phase leaves two of six nodes cut off, and heals them together.
            Kind::Crowd => {
                let nodes = nodes.max(6);
                Plan {
                    kind,
                    nodes,
                    clients: 4,
                    fraction: 1,
                    transfer: scale.slowest,
                    slow_node: None,
                    ..plain
                }
            }
        };
        plan.faults.retain(|fault| allowed_faults.contains(fault));
        plan
    }

    /// Returns the run's configuration, and the settings that complete it.
    fn config(&self, subject: &Subject, seed: u64, scale: Scale) -> (Config, Vec<Override>) {
        let Plan { nodes, clients, fraction, transfer, read_burst, .. } = *self;
        let bytes_per_second = (scale.bytes as f64 / transfer.as_secs_f64()).ceil() as u64;
        let mut slow_links = LinkSpeed { bytes_per_second, to: self.slow_node, pause: None };
        let mut time_per_value = transfer / fraction;
        if let Kind::Pauses(lasts) = self.kind {
            let every = NonZeroU64::new(scale.bytes as u64 * u64::from(VALUES_PER_PAUSE));
            slow_links.pause = every.map(|every| LinkPause { lasts, every });
            // A pause may also cost an election, which gets as long again.
            time_per_value += 2 * lasts / VALUES_PER_PAUSE;
        }

        // After faults, a node may lack all earlier values, and a client may first ask each node that is cut
        // off. Without faults, the first phase lasts until its values are written, and only open calls are
        // left over.
        let try_for = (4 * transfer).max(Duration::from_millis(400));
        let mut safety = Duration::from_secs(1) + time_per_value * WRITES;
        let mut within = try_for * nodes + time_per_value * (WRITES + clients) * CROSSINGS;
        if self.faults.is_empty() {
            safety += subject.serves_within;
        } else {
            within += subject.serves_within / 2 + time_per_value * WRITES * CROSSINGS;
        }

        let base = Config::new(seed);
        let calls = u64::from(WRITES * (1 + read_burst.unwrap_or(0)));
        let think = Duration::ZERO..Duration::from_millis(2);
        let value_bytes = Some((scale.bytes / fraction as usize).max(1));
        let mut config = Config {
            nodes,
            clients,
            operations: calls,
            safety,
            liveness: LivenessGoal::new(calls, within),
            client: Client {
                think,
                try_for,
                give_up_after: within,
                value_bytes,
                read_burst,
                ..base.client.clone()
            },
            ..base
        };
        config.network.slow_links = Some(slow_links);
        config.liveness.promise = Some(LivenessPromise::UnderLoad);
        match self.kind {
            Kind::Plain => {}
            Kind::Flood { state_values } => flood(&mut config, scale.bytes, state_values),
            Kind::Pauses(_) | Kind::Crowd => limit_copies(&mut config),
        }

        // A fault may last for most of the phase, so that a node misses many values. In a flood, the phase
        // must go on after it, while that node catches up.
        let safety = config.safety;
        let longest = if let Kind::Flood { .. } = self.kind { safety / 4 } else { safety };
        for fault in &self.faults {
            let strikes = Strikes { pause: safety / 16..safety / 2, lasts: safety / 8..longest };
            config.nemesis.strikes.insert(*fault, strikes);
        }

        let settings = scale.settings.iter().map(|&(name, value)| (name.to_owned(), value.to_owned()));
        (config, settings.collect())
    }
}

/// Limits how often a link carries one value while the last nodes catch up.
fn limit_copies(config: &mut Config) {
    config.require.max_copies = Some(CROSSINGS);

    // Copies count only while no call is open. Under its usual promise, an algorithm answers all calls before
    // the last nodes are healed. The deadline stays as strict.
    config.liveness.promise = None;
    config.liveness.overtime = Some(Duration::ZERO);
    // Two nodes that are cut off may redirect a client in circles, until it starts over at a healed one.
    config.client.give_up_after = config.client.try_for * config.nodes;
}

/// Makes clients write some hundred values, whether or not the cluster answers, and limits the nodes' memory.
fn flood(config: &mut Config, value_bytes: usize, state_values: usize) {
    let max_values = state_values.saturating_mul(STATE_COPIES).saturating_add(QUEUED_VALUES);
    config.require.max_memory = Some(max_values.saturating_mul(value_bytes));

    let patience = Duration::from_millis(100);
    config.operations = FLOOD_WRITES;
    config.safety = Duration::from_secs(6);
    config.client.think = Duration::ZERO..patience;
    config.client.give_up_after = patience;
    config.client.read_burst = None;

    // The flood overloads any cluster, so only the algorithm's usual promise applies after it.
    config.liveness.promise = None;
    config.liveness.operations = 1;
}
