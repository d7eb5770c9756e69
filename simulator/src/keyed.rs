//! Runs that are described by their deviations from a run in which nothing goes wrong.
//!
//! Some violations depend on timing: a lease that trusts a clock, two timeouts that race, a cluster that makes no progress. An
//! [`untimed`](crate::untimed) list of actions cannot show them. But few of the thousands of draws in such a run matter, and each has a key
//! `(site, a, b, k)` that does not change when others are removed. A draw is one random decision: `site` is its kind, `a` and `b`
//! say where it is made, such as on which link, and `k` counts the draws there. Shrinking uses this:
//!
//! 1. *Each draw has a nominal value.* A packet takes the middle of the usual delays, and is neither lost nor repeated. A timer fires at
//!    the same share of its range each time, sooner on nodes with lower numbers. Clocks are right, a crash keeps what was synced and no
//!    more, and there are no faults and no calls.
//! 2. [`note`] repeats the run, and records its deviations: draws that are not nominal, faults and calls.
//! 3. [`minimise`] removes deviations, makes the cluster and the run smaller, and rounds values, while the
//!    run still fails.
//!
//! [`Config::deviations`](crate::Config::deviations) carries the result. Such a run is like any other: it can be watched,
//! recorded, stopped and stepped back.
//!
//! Some draws are not replaced: the clients' requests, the toggling of intermittent faults, and which bits rot. Filters, clogs, bandwidth
//! and priorities appear as the delay or loss of each message.
//!
//! The nominal run has no calls, because with nominal think times, removing one call would shift all later ones. As a deviation, a call has
//! its own time and number, so removing it shifts nothing. For the same reason, packets are counted per call. The calls of an open loop are
//! not deviations: they also arrive in the nominal run.
use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::{ClientId, NodeId, Observer, Time};

use crate::config::ConfigError;
use crate::crashes::CrashPoint;
use crate::draw::{Draws, Site};
use crate::engine::Engine;
use crate::fault_action::FaultAction;
use crate::network::CLIENT;
use crate::{Config, Delay, Fault, Outcome, Simulation, Workload};

mod minimise;
pub use minimise::{Minimised, TrialResult, minimise};
#[doc(hidden)]
#[deprecated(note = "renamed to `TrialResult`")]
pub type Verdict = TrialResult;

mod script;
pub(crate) use script::Script;

/// One way in which a run differs from the nominal one. It prints as a clause: `the 3rd message n1 → n2 takes 412ms`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Deviation {
    Draw(Draw),
    Call(Call),
    Strike(Strike),
}

/// A client's call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    pub client: ClientId,
    /// The number of the call. The request is a function of it.
    pub number: u64,
    /// The client calls at this time, or as soon as its previous call is over.
    pub at: Time,
    /// The node that it asks first.
    pub via: NodeId,
}

/// This bit says that a packet of a client is a response, and not a request.
const ANSWER: u64 = CLIENT << 1;

/// The value of a draw. For a packet between nodes, `a` is the sender and `b` the receiver. For a packet of a client, `a` is
/// the client, with a bit above all numbers of nodes, and `b` the number of its call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Draw {
    pub site: Site,
    pub a: u64,
    pub b: u64,
    pub k: u64,
    /// Nanoseconds, a count, or 1 for "yes", depending on the site.
    pub value: i64,
}

/// An injected fault.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Strike {
    pub at: Time,
    /// How long the fault lasted, or its victims stayed down.
    pub lasts: Duration,
    pub victims: Vec<NodeId>,
    #[serde(rename = "blow")]
    pub(crate) kind: StrikeKind,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum StrikeKind {
    /// A crash, either at once or at the next crash point.
    Crash {
        #[serde(rename = "falls")]
        point: Option<CrashPoint>,
    },
    Wipe,
    #[serde(rename = "deed")]
    Fault {
        #[serde(rename = "deed")]
        action: FaultAction,
        draws: Draws,
    },
}

/// Runs a configuration. Returns a configuration that describes the same run by its deviations, and the outcome.
///
/// # Errors
/// Fails if the configuration is invalid.
pub fn note<N: synod_protocol::Node, W: Workload<N>, O: Observer<N>>(
    config: &Config,
    node: N::Config,
    workload: W,
    observer: O,
    prepare: impl FnOnce(Simulation<N, W, O>) -> Simulation<N, W, O>,
) -> Result<(Config, Outcome<N>), ConfigError> {
    let script = Some(Script::recording(config));
    let mut simulation = prepare(Simulation::with_script(config.clone(), node, workload, observer, script)?);
    let described = describe(simulation.engine(), config);
    Ok((described, simulation.outcome()))
}

/// Runs to the end, and returns the configuration with the deviations that the script has recorded.
fn describe(engine: &mut Engine<'_>, config: &Config) -> Config {
    engine.run();
    let deviations = engine.script.take().map_or_else(Vec::new, |script| script.into_deviations(engine.now));
    Config { deviations: Some(deviations), ..nominal(config) }
}

/// Returns the same cluster, clients and phases without faults.
fn nominal(config: &Config) -> Config {
    let mut nominal = config.clone();
    let network = &mut nominal.network;
    network.loss = 0.0;
    network.duplication = 0.0;
    network.bandwidth = None;
    network.priorities = None;
    network.delay = Delay::Uniform(network.delay.near());
    nominal.clock.drift_ppm = 0;
    nominal.clock.offset = Duration::ZERO;
    nominal.clear_schedules();
    // The scenario's heal time is not a deviation, so it stays.
    nominal.scenario.iter_mut().for_each(|scenario| scenario.rules.clear());
    nominal.scenario = nominal.scenario.filter(|scenario| scenario.heal_at.is_some());
    nominal
}

impl Strike {
    /// Restricts the fault to a cluster that has shrunk to `nodes` nodes. Returns `None` if nothing is left of it.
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
    /// Restricts the deviation to a cluster of `nodes` nodes, if anything is left of it. Calls to a removed node go to the last one.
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
                action.kind() == fault.kind()
            }
            Deviation::Strike(Strike { kind: StrikeKind::Wipe, .. }) => fault == Fault::Wipe,
            Deviation::Strike(_) => fault == Fault::Crash,
            Deviation::Draw(_) | Deviation::Call(_) => false,
        }
    }

    /// Returns whether the deviation targets, partitions or calls this node.
    pub(crate) fn names(&self, node: NodeId) -> bool {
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
}

impl Deviation {
    /// Returns the deviation after one call was given to another client, or another number.
    fn renamed(&self, (client, number): (ClientId, u64), to: (ClientId, u64)) -> Deviation {
        match self {
            Deviation::Call(call) if (call.client, call.number) == (client, number) => {
                Deviation::Call(Call { client: to.0, number: to.1, ..*call })
            }
            Deviation::Draw(draw) if draw.b == number => {
                let flag_sets = if draw.site == Site::Client { [0, 0] } else { [CLIENT, CLIENT | ANSWER] };
                let flags = flag_sets.into_iter().find(|flags| draw.a == flags | u64::from(client.0));
                flags.map_or(self.clone(), |flags| {
                    Deviation::Draw(Draw { a: flags | u64::from(to.0.0), b: to.1, ..*draw })
                })
            }
            other => other.clone(),
        }
    }
}

impl fmt::Display for Deviation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Deviation::Draw(draw) => draw.fmt(f),
            Deviation::Call(Call { client, number, at, via }) => {
                write!(f, "{client} makes its {} call at {at}, to {via}", Nth(*number))
            }
            Deviation::Strike(strike) => strike.fmt(f),
        }
    }
}

impl fmt::Display for Draw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Draw { site, a, b, k, value } = *self;
        let time = Duration::from_nanos(value.unsigned_abs());
        let incarnation = |f: &mut fmt::Formatter<'_>| match b {
            1 => Ok(()),
            incarnation => write!(f, ", in its {} incarnation", Nth(incarnation)),
        };
        match site {
            Site::Delay => write!(f, "{} takes {time:?}", Packet(a, b, k)),
            Site::Loss => write!(f, "{} is lost", Packet(a, b, k)),
            Site::Duplication => write!(f, "{} is duplicated, and the copy takes {time:?}", Packet(a, b, k)),
            Site::Timer => {
                write!(f, "the {} timer that n{a} sets fires after {time:?}", Nth(k + 1))?;
                incarnation(f)
            }
            Site::Sync => {
                write!(f, "the {} sync of n{a} takes {time:?}", Nth(k + 1))?;
                incarnation(f)
            }
            // Draw 1 of a crash counts the surviving records, and the others count outputs.
            Site::Crash if k == 1 && value == 1 => {
                write!(f, "1 unsynced record survives the {} crash of n{a}", Nth(b))
            }
            Site::Crash if k == 1 => {
                write!(f, "{value} unsynced records survive the {} crash of n{a}", Nth(b))
            }
            Site::Crash if value == 1 => write!(f, "1 output leaves n{a} before its {} crash", Nth(b)),
            Site::Crash => write!(f, "{value} outputs leave n{a} before its {} crash", Nth(b)),
            Site::Clock if b == 0 => {
                let how = if value < 0 { "slow" } else { "fast" };
                write!(f, "the clock of n{a} is {} % too {how}", value.unsigned_abs() as f64 / 10_000.0)
            }
            Site::Clock => {
                write!(f, "the clock of n{a} starts {time:?} ahead")?;
                incarnation(f)
            }
            Site::Client if k == 0 => write!(f, "c{a} waits {time:?} before its {} call", Nth(b)),
            Site::Client => {
                write!(f, "c{a} backs off for {time:?} in its {} call, the {} time", Nth(b), Nth(k))
            }
            _ => write!(f, "{site:?} {a} {b} {k} is {value}"),
        }
    }
}

impl fmt::Display for Strike {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Strike { at, lasts, victims, kind } = self;
        let targets = victims.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
        let from = |f: &mut fmt::Formatter<'_>| write!(f, " from {at} for {lasts:?}");
        match kind {
            StrikeKind::Crash { point } => {
                let moment = match point {
                    None => "",
                    Some(CrashPoint::InAStep) => " (in the next step that writes)",
                    Some(CrashPoint::InARelease) => " (in the next release of outputs)",
                };
                write!(f, "{targets} crashes at {at}{moment} and stays down for {lasts:?}")
            }
            StrikeKind::Wipe => write!(f, "{targets} loses its disk at {at}, and is back after {lasts:?}"),
            StrikeKind::Fault { action, .. } => {
                f.write_str(&action.describe(&targets))?;
                match action {
                    FaultAction::ClockJump | FaultAction::FailedSync | FaultAction::Disconnect => {
                        write!(f, " at {at}")
                    }
                    // Until it restarts, the node does not notice.
                    FaultAction::BitRot | FaultAction::LatentError | FaultAction::Misdirection => {
                        write!(f, " at {at}, and it restarts {lasts:?} later")
                    }
                    _ => from(f),
                }
            }
        }
    }
}

/// Names a packet by the `a`, `b` and `k` of its draw.
struct Packet(u64, u64, u64);

impl fmt::Display for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Packet(from, to, k) = *self;
        let nth = Nth(k + 1);
        match (from & CLIENT > 0, from & ANSWER > 0) {
            (true, false) => write!(f, "the {nth} request of call {to} of c{}", from ^ CLIENT),
            (true, true) => write!(f, "the {nth} answer to call {to} of c{}", from ^ CLIENT ^ ANSWER),
            _ => write!(f, "the {nth} message n{from} → n{to}"),
        }
    }
}

struct Nth(u64);

impl fmt::Display for Nth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Nth(number) = *self;
        let ending = match (number % 10, number % 100) {
            (_, 11..=13) => "th",
            (1, _) => "st",
            (2, _) => "nd",
            (3, _) => "rd",
            _ => "th",
        };
        write!(f, "{number}{ending}")
    }
}
