//! The reasons for which a configuration is refused.
//!
//! A run begins with the safety phase, in which faults are injected at random or by the rules of a scenario.
use std::{ops::Range, time::Duration};

use synod_protocol::NodeId;

use crate::{Fault, Target};

/// An invalid setting. The rules of a scenario are counted from 1.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
#[allow(missing_docs, reason = "each variant explains its fields")]
pub enum ConfigError {
    /// The setting `knob` is 0, and must be at least 1.
    #[error("{knob} is 0; it must be at least 1")]
    Zero { knob: &'static str },
    /// The setting `knob` has a `value` above its limit, `most`.
    #[error("{knob} is {value}; it may be at most {most}")]
    TooMany { knob: &'static str, value: u32, most: u32 },
    /// The setting `knob` has a `value` that is not between 0 and 1.
    #[error("{knob} is {value}; a probability lies between 0 and 1")]
    NoProbability { knob: &'static str, value: f64 },
    /// The setting `knob` allows a time below a microsecond, so virtual time might stand still.
    #[error("{knob} can be shorter than a microsecond, so that time might stand still; make it longer")]
    TooShort { knob: &'static str },
    /// The setting `knob` allows a time above a year, so virtual time might overflow.
    #[error("{knob} can be longer than a year; make it shorter")]
    TooLong { knob: &'static str },
    /// A schedule or a rule names a continuous `fault`, such as loss.
    #[error("nemesis.strikes has {fault}, which {}", why_unscheduled(*fault))]
    NoStrike { fault: Fault },
    /// The number of `needed` nodes is 0, or above the number of `nodes`.
    #[error("tolerance.needed is {needed}; it must be between 1 and the number of nodes, {nodes}")]
    Needed { needed: u32, nodes: u32 },
    /// A `node` that is to be spared from failures is not one of the `nodes`.
    #[error("tolerance.spared names n{node}; the nodes are n1 to n{nodes}")]
    NoSpared { node: u32, nodes: u32 },
    /// A deviation, which is a scripted fault, call or delay, names the node n0, which never exists.
    #[error("a deviation names n0; nodes are counted from n1")]
    NodeZero,
    /// A `rule` targets a `node` that is not one of the `nodes`.
    #[error(
        "rule {rule} of the scenario targets n{node}, and the nodes are n1 to n{nodes}; name one of them, or have more nodes (nodes)"
    )]
    NoNode { rule: usize, node: u32, nodes: u32 },
    /// Disks may be wiped, but [`Process::may_wipe`](crate::Process::may_wipe) is not set.
    #[error(
        "wipe erases the disk of a node, and the nodes of this algorithm do not rejoin by themselves; leave it out"
    )]
    NobodyJoins,
    /// A setting that was given as text is unknown or malformed.
    #[error("the scenario has an invalid setting: {0}")]
    Knob(#[from] super::KnobError),
    /// An error in the algorithm's own settings.
    #[error("the settings of the nodes are invalid: {0}")]
    Nodes(String),
    /// A `rule` aims a `fault` of nodes at a spared `node`.
    #[error(
        "rule {rule} of the scenario targets {node} with {fault}, and {node} never fails in this cluster; name another node, or target its links (partition, one-way, flapping, clog, filter)"
    )]
    NeverFails { rule: usize, fault: Fault, node: NodeId },
    /// A `rule` fires `at` a time that is not before the `end` of the safety phase.
    #[error(
        "rule {rule} of the scenario fires at {at:?}, and no fault is injected after {end:?}; write a share of the time (at = \"50%\"), or make the run longer (safety)"
    )]
    StrikesTooLate { rule: usize, at: Duration, end: Duration },
    /// A `rule` fires `at` a time when the scenario has `healed` all faults.
    #[error(
        "rule {rule} of the scenario fires at {at:?}, and heal_at ends all faults at {healed:?}; inject it earlier, or heal later"
    )]
    StrikesAfterHeal { rule: usize, at: Duration, healed: Duration },
    /// The scenario heals `at` a time that is not before the `end` of the safety phase.
    #[error(
        "heal_at of the scenario is {at:?}, and the faults end by themselves after {end:?}; write a share of the time (heal_at = \"80%\"), leave it out, or make the run longer (safety)"
    )]
    HealsTooLate { at: Duration, end: Duration },
    /// A `rule` targets [`Who::It`](crate::Who::It), the node that satisfies its predicate, but waits for no
    /// predicate.
    #[error(
        "rule {rule} of the scenario targets \"it\", but has no predicate that selects a node; write when = \"…\", or name a node"
    )]
    Nobody { rule: usize },
    /// The settings of the Byzantine nodes cannot be satisfied.
    #[error("{0}")]
    Liars(String),
    /// The setting `knob` has a range that ends before it starts.
    #[error("{knob} has the range {range:?}, which ends before it starts; put the shorter time first")]
    Backwards { knob: &'static str, range: Range<Duration> },
    /// The scripted call with this `request` goes `via` a node that is not one of the `nodes`.
    #[error("the call \"{request}\" goes to {via}, and the nodes are n1 to n{nodes}")]
    CallsNobody { request: String, via: NodeId, nodes: u32 },
    /// The scripted call with this `request` is not before the `end` of the safety phase.
    #[error("the call \"{request}\" comes too late, because the faults end after {end:?}; raise --sim-time")]
    CallsTooLate { request: String, end: Duration },
    /// The algorithm cannot parse the `request` of a scripted call, and gives `examples`.
    #[error("the call \"{request}\" is not a request; examples: {examples}")]
    NoRequest { request: String, examples: String },
    /// The action of a `rule` cannot apply to its `target`.
    #[error("rule {rule} of the scenario targets {target}: {why}")]
    WrongTarget { rule: usize, target: Target, why: &'static str },
    /// The workload's parameters have the `name` of a setting of the simulator.
    #[error("{name} is a setting of the simulator, and no parameter of the workload; set it without `load.`")]
    NoParameter { name: String },
}

fn why_unscheduled(fault: Fault) -> &'static str {
    match fault {
        Fault::PowerFailure => "no rule can inject; crash all nodes instead",
        Fault::OldDisk => "only the asynchronous runs of a sweep can inject",
        _ => "is a continuous fault and cannot be scheduled",
    }
}
