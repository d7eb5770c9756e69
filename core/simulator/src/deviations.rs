//! Runs that are described by their deviations from a run in which nothing goes wrong.
//!
//! Some violations depend on timing: a lease that trusts a clock, two timeouts that race, a cluster that
//! makes no progress. An [`untimed`](crate::untimed) list of actions cannot show them. But few of the
//! thousands of draws in such a run matter, and each has a key `(site, a, b, k)` that does not change when
//! others are removed. A draw is one random decision: `site` is its kind, `a` and `b` say where it is made,
//! such as on which link, and `k` counts the draws there. Shrinking uses this:
//!
//! 1. *Each draw has a nominal value.* A packet takes the middle of the usual delays, and is neither lost nor
//!    repeated. A timer fires at the same share of its range each time, sooner on nodes with lower numbers.
//!    Clocks are right, a crash keeps what was synced and no more, and there are no faults and no calls.
//! 2. [`record_deviations`] repeats the run, and records its deviations: draws that are not nominal, faults
//!    and calls.
//! 3. [`minimise`] removes deviations, makes the cluster and the run smaller, and rounds values, while the
//!    run still fails.
//!
//! [`Config::deviations`](crate::Config::deviations) carries the result. Such a run is like any other: it can
//! be watched, recorded, stopped and stepped back.
//!
//! Some draws are not replaced: the clients' requests, the toggling of intermittent faults, and which bits
//! rot. Filters, clogs, bandwidth and priorities appear as the delay or loss of each message.
//!
//! The nominal run has no calls, because with nominal think times, removing one call would shift all later
//! ones. As a deviation, a call has its own time and number, so removing it shifts nothing. For the same
//! reason, packets are counted per call. The calls of an open loop are not deviations: they also arrive in
//! the nominal run.
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, NodeId, Observer, Time};

use crate::config::ConfigError;
use crate::crashes::CrashPoint;
use crate::draw::{Draws, Site};
use crate::engine::Engine;
use crate::fault_action::FaultAction;
use crate::{Config, Delay, Fault, Outcome, Simulation, Workload};

mod minimise;
pub use minimise::{Minimised, TrialResult, minimise};

mod display;
mod log;
pub(crate) use log::DeviationLog;

/// One way in which a run differs from the nominal one. It prints as a clause:
/// `the 3rd message n1 → n2 takes 412ms`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Deviation {
    /// A random decision has another value than its nominal one.
    Draw(Draw),
    /// A client makes a call. The nominal run has none.
    Call(Call),
    /// A fault is injected.
    Strike(Strike),
}

/// A client's call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    /// The client that calls. Ids count from 1.
    pub client: ClientId,
    /// The number of the call. The request is a function of it.
    pub number: u64,
    /// The client calls at this time, or as soon as its previous call is over.
    pub at: Time,
    /// The node that it asks first.
    pub via: NodeId,
}

/// The value of a draw. For a packet between nodes, `a` is the sender and `b` the receiver. For a packet of a
/// client, `a` is the client with bit 32 set, and also bit 33 for an answer, and `b` is the number of its
/// call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Draw {
    /// The kind of decision. Its variant says what `a`, `b` and `k` mean.
    pub site: Site,
    /// The node or client for which the decision is made.
    pub a: u64,
    /// The receiver of a message, the number of a call, or the incarnation of a node.
    pub b: u64,
    /// The index among the draws with the same `site`, `a` and `b`, from 0.
    pub k: u64,
    /// Nanoseconds, a count, or 1 for "yes", depending on the site.
    pub value: i64,
}

/// An injected fault.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Strike {
    /// The virtual time at which the fault begins.
    pub at: Time,
    /// How long the fault lasted, or its victims stayed down.
    pub lasts: Duration,
    /// The nodes that the fault hits. The list is empty for a partition.
    pub victims: Vec<NodeId>,
    #[serde(rename = "blow")]
    pub(crate) kind: StrikeKind,
}

/// What an injected fault does. Replay files store the serialised names.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum StrikeKind {
    /// A crash, either at once or at the next `point`: within a step that writes a record, or between two
    /// outputs after an fsync.
    Crash {
        #[serde(rename = "falls")]
        point: Option<CrashPoint>,
    },
    /// A crash after which the node has an empty disk.
    Wipe,
    /// Any other fault, with the generator of its remaining random details.
    #[serde(rename = "deed")]
    Fault {
        #[serde(rename = "deed")]
        action: FaultAction,
        draws: Draws,
    },
}

/// Runs a configuration. Returns a configuration that describes the same run by its deviations, and the
/// outcome. `prepare` may adjust the simulation before it starts.
///
/// # Errors
/// Fails if the configuration is invalid.
pub fn record_deviations<N: synod_protocol::Node, W: Workload<N>, O: Observer<N>>(
    config: &Config,
    node: N::Config,
    workload: W,
    observer: O,
    prepare: impl FnOnce(Simulation<N, W, O>) -> Simulation<N, W, O>,
) -> Result<(Config, Outcome<N>), ConfigError> {
    let log = Some(DeviationLog::recording(config));
    let mut simulation =
        prepare(Simulation::with_deviation_log(config.clone(), node, workload, observer, log)?);
    let described = run_and_record(simulation.engine(), config);
    Ok((described, simulation.outcome()))
}

/// Runs to the end, and returns the configuration with the deviations that were recorded.
fn run_and_record(engine: &mut Engine<'_>, config: &Config) -> Config {
    engine.run();
    let deviations = engine.deviation_log.take().map_or_else(Vec::new, |log| log.into_deviations(engine.now));
    Config { deviations: Some(deviations), ..nominal_config(config) }
}

/// Returns the same cluster, clients and phases without faults.
fn nominal_config(config: &Config) -> Config {
    let mut nominal = config.clone();
    let network = &mut nominal.network;
    network.loss = 0.0;
    network.duplication = 0.0;
    network.bandwidth = None;
    network.priorities = None;
    network.delay = Delay::Uniform(network.delay.fault_free_range());
    nominal.clock.drift_ppm = 0;
    nominal.clock.offset = Duration::ZERO;

    // The injected faults are deviations now, so nothing else may schedule any.
    nominal.nemesis.strikes.clear();
    // The scenario's heal time is not a deviation, so it stays.
    if let Some(scenario) = &mut nominal.scenario {
        scenario.rules.clear();
    }
    nominal.scenario = nominal.scenario.filter(|scenario| scenario.heal_at.is_some());
    nominal
}

impl Strike {
    /// Restricts the fault to a cluster that has shrunk to `nodes` nodes. Returns `None` if nothing is left
    /// of it.
    fn within(&self, nodes: u32) -> Option<Strike> {
        let mut strike = self.clone();
        let exists = |id: &NodeId| id.0 <= nodes;
        strike.victims.retain(exists);
        let hits_any = match &mut strike.kind {
            StrikeKind::Fault { action: FaultAction::Cut(cut) | FaultAction::Flap { cut, .. }, .. } => {
                cut.links.retain(|(from, to)| exists(from) && exists(to));
                !cut.links.is_empty()
            }
            _ => !strike.victims.is_empty(),
        };
        hits_any.then_some(strike)
    }
}

impl Deviation {
    /// Restricts the deviation to a cluster of `nodes` nodes, if anything is left of it. Calls to a removed
    /// node go to the last one.
    pub fn within(&self, nodes: u32) -> Option<Deviation> {
        match self {
            Deviation::Strike(strike) => {
                let mut strike = strike.within(nodes)?;
                if let StrikeKind::Fault {
                    action: FaultAction::Cut(cut) | FaultAction::Flap { cut, .. },
                    ..
                } = &mut strike.kind
                {
                    cut.partition.shrink_to(nodes);
                }
                Some(Deviation::Strike(strike))
            }
            Deviation::Call(call) => {
                Some(Deviation::Call(Call { via: call.via.min(NodeId(nodes)), ..*call }))
            }
            Deviation::Draw(_) => Some(self.clone()),
        }
    }

    /// Returns whether this is a fault of the class.
    pub(crate) fn uses_fault(&self, fault: Fault) -> bool {
        match self {
            Deviation::Strike(Strike { kind: StrikeKind::Fault { action, .. }, .. }) => {
                action.kind() == fault
            }
            Deviation::Strike(Strike { kind: StrikeKind::Wipe, .. }) => fault == Fault::Wipe,
            Deviation::Strike(_) => fault == Fault::Crash,
            Deviation::Draw(_) | Deviation::Call(_) => false,
        }
    }

    /// Returns whether the deviation targets, partitions or calls this node.
    pub(crate) fn mentions_node(&self, node: NodeId) -> bool {
        match self {
            Deviation::Strike(Strike { victims, kind, .. }) => {
                let links = match kind {
                    StrikeKind::Fault {
                        action: FaultAction::Cut(cut) | FaultAction::Flap { cut, .. },
                        ..
                    } => &cut.links[..],
                    _ => &[],
                };
                victims.contains(&node) || links.iter().any(|(from, to)| *from == node || *to == node)
            }
            Deviation::Call(call) => call.via == node,
            Deviation::Draw(_) => false,
        }
    }

    /// Returns the deviation after one call was given to another client, or another number.
    fn with_call_renamed(&self, old: (ClientId, u64), new: (ClientId, u64)) -> Deviation {
        match self {
            Deviation::Call(call) if (call.client, call.number) == old => {
                let (client, number) = new;
                Deviation::Call(Call { client, number, ..*call })
            }
            Deviation::Draw(draw) => Deviation::Draw(draw.with_call_renamed(old, new)),
            other => other.clone(),
        }
    }
}
