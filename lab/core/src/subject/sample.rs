//! One run of a measurement.
use std::cell::RefCell;

use serde_json::Value as Json;
use synod_protocol::{Effect, Input, Node, Nodes, Observer, Place, Step, Violation};
use synod_simulator::{Config, ConfigError};

use super::typed;
use crate::{
    meter::{Meter, Readings},
    simulated::{Invariants, Simulated, simulation, watch},
    verdict::{Ended, Properties},
};

/// The numbers of one run, and its verdict.
#[derive(Clone, Debug)]
pub struct Sample {
    /// How the run ended.
    pub ended: Ended,
    /// The latency of each answered call, in nanoseconds.
    pub waits: Vec<u64>,
    /// How many messages nodes sent to other nodes.
    pub messages: u64,
    /// The length of these messages as JSON; 0 if it was not asked for.
    pub bytes: u64,
    /// The readings of the algorithm's [`Meter`].
    pub readings: Readings,
}

/// Simulates one run under the algorithm's invariants (`watch`) and its `Meter`, which collects the algorithm's own statistics. `node` is
/// the nodes' configuration, and `bytes` asks for the size of the messages.
pub(crate) fn sample<A: Simulated>(config: &Config, node: &Json, bytes: bool) -> Result<Sample, ConfigError> {
    let node = typed::<A>(node);
    let gauges =
        Gauges { meter: A::meter(&node), watch: watch::<A>(), messages: 0, bytes: bytes.then_some(0) };
    let properties = Properties::of::<A>(&node);
    let gauges = RefCell::new(gauges);
    let outcome = simulation::<A>(config, node, &gauges)?.run();
    let Gauges { meter, messages, bytes, .. } = gauges.into_inner();
    let mut readings = Readings::default();
    let mut waits = Vec::new();
    if let Some(mut meter) = meter {
        meter.report(outcome.end, &mut readings);
    }
    for call in &outcome.calls {
        if let Some((at, _)) = &call.returned {
            waits.push(at.0 - call.called.0);
        }
    }
    // Check the history and liveness. The verdicts per property are dropped, so no reasons for skipped checks are needed.
    let (ended, _) = Ended::of::<A>(config, &properties, &outcome, &|_| None);
    Ok(Sample { ended, waits, messages, bytes: bytes.unwrap_or(0), readings })
}

struct Gauges<N: Node> {
    meter: Option<Box<dyn Meter<N>>>,
    watch: Box<dyn Invariants<N>>,
    messages: u64,
    bytes: Option<u64>,
}

impl<N: Node> Observer<N> for Gauges<N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        for effect in step.what.effects() {
            if let Effect::Send(to, message) = effect
                && !matches!(step.place, Place::Node(from) if from.0 == to.0)
            {
                self.messages += 1;
                if let Some(bytes) = &mut self.bytes {
                    *bytes += serde_json::to_vec(message).map_or(0, |json| json.len() as u64);
                }
            }
        }
        if let Some(meter) = &mut self.meter {
            meter.observe(step, nodes)?;
        }
        (*self.watch).observe(step, nodes)
    }

    fn describe(&self, input: &Input<N>) -> Option<String> {
        (*self.watch).describe(input)
    }
}
