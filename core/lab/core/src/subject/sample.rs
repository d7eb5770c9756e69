//! Simulates one run for `synod measure`, and collects its latencies, message counts and verdict.
use std::cell::RefCell;

use serde_json::Value as Json;
use synod_protocol::{
    ClientCall, Effect, Input, Node, Nodes, Observer, Place, Step, Time, Violation, fault::FaultEvent,
};
use synod_simulator::{Config, ConfigError};

use super::node_config_from_json;
use crate::{
    meter::{Meter, Readings},
    simulated::{Invariants, Simulated, safety_checks, simulation},
    verdict::{CheckedRun, Properties, RunResult},
};

/// The numbers of one run, and its verdict.
#[derive(Clone, Debug)]
pub struct Sample {
    /// How the run ended.
    pub ended: RunResult,
    /// The latency of each answered call, in nanoseconds.
    pub waits: Vec<u64>,
    /// How many messages nodes sent to other nodes.
    pub messages: u64,
    /// The length of these messages as JSON; 0 if it was not asked for.
    pub bytes: u64,
    /// The readings of the algorithm's [`Meter`], and `calls_per_s`.
    pub readings: Readings,
}

/// Simulates one run under the algorithm's invariants and its `Meter`, which collects the algorithm's own
/// statistics. `node` is the nodes' configuration, and `bytes` asks for the size of the messages.
pub(crate) fn sample<A: Simulated>(config: &Config, node: &Json, bytes: bool) -> Result<Sample, ConfigError> {
    let node = node_config_from_json::<A>(node);
    let sampler = Sampler {
        meter: A::meter(&node),
        invariants: safety_checks::<A>(),
        messages: 0,
        bytes: bytes.then_some(0),
        main_phase_end: None,
    };
    let properties = Properties::of::<A>(&node);
    let sampler = RefCell::new(sampler);
    let outcome = simulation::<A>(config, node, &sampler)?.run();
    let Sampler { meter, messages, bytes, main_phase_end, .. } = sampler.into_inner();

    let mut readings = Readings::default();
    if let Some(mut meter) = meter {
        meter.report(outcome.end, &mut readings);
    }

    // Only the main phase counts for the throughput. The liveness phase cuts off nodes, stops the load and
    // waits for the last open call, so its length shows the clients' timeout and not the cluster's capacity.
    let end = main_phase_end.unwrap_or(outcome.end);
    let answers = outcome.calls.iter().filter_map(|call| call.returned.as_ref());
    let answered_in_main_phase = answers.filter(|(at, _)| *at <= end).count();
    readings.ratio("calls_per_s", answered_in_main_phase as f64, end.0 as f64 / 1e9);

    let waits = outcome.calls.iter().filter_map(latency_ns).collect();
    // Check the history and liveness. The verdicts per property are dropped, so no reasons for skipped checks
    // are needed.
    let CheckedRun { ended, .. } = CheckedRun::of::<A>(config, &properties, &outcome, &|_| None);
    Ok(Sample { ended, waits, messages, bytes: bytes.unwrap_or(0), readings })
}

/// Returns the latency of a call, if it was answered.
pub(crate) fn latency_ns<N: Node>(call: &ClientCall<N>) -> Option<u64> {
    let (answered, _) = call.returned.as_ref()?;
    Some(answered.0 - call.called.0)
}

/// Counts the messages between nodes, and passes each step on to the meter and the invariants.
struct Sampler<N: Node> {
    meter: Option<Box<dyn Meter<N>>>,
    invariants: Box<dyn Invariants<N>>,
    messages: u64,
    bytes: Option<u64>,
    /// `None` until a later phase begins, which it never does in some runs.
    main_phase_end: Option<Time>,
}

impl<N: Node> Observer<N> for Sampler<N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        if let Some(FaultEvent::Phase(_)) = step.what.fault_event() {
            self.main_phase_end.get_or_insert(step.at);
        }
        for effect in step.what.effects() {
            // Messages from a node to itself do not count.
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
        (*self.invariants).observe(step, nodes)
    }

    fn describe(&self, input: &Input<N>) -> Option<String> {
        (*self.invariants).describe(input)
    }
}
