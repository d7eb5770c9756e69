//! Simulates, summarizes and checks one run for `synod run`: [`run`] sets up the observers, and returns a
//! [`Run`].
use std::{cell::RefCell, time::Duration};

use serde::Serialize;
use serde_json::{Map, Value};
use synod_protocol::{
    Observer as _, Time, Violation,
    verdicts::{Verdict, Verdicts},
};
use synod_simulator::{Config, ConfigError, Counting, Counts, LinkUsage, Liveness, LivenessGoal, Tally};
use thiserror::Error;

pub use crate::configure::configure;
use crate::{
    monitor::LinearizabilityMonitor,
    promise::{CHECKER_STEPS, History, Judged, anomalies},
    round_trip::ShortTimers,
    series::SeriesRecorder,
    simulated::{Simulated, safety_checks, simulation},
    subject::{latency_ns, node_config_from_json},
    summary::{FaultPeriods, LongestOutage, RunSummary, SummaryCollector, WithFirstEvents},
    trace_lines::TraceLength,
    verdict::{Properties, RunEnd, liveness},
};

/// The results of a run.
#[derive(Debug)]
#[non_exhaustive]
pub struct Run {
    /// The verdict on the whole run.
    pub verdict: Verdict,
    /// The verdict on each property: the invariants, the clients' consistency guarantee, liveness, and
    /// convergence.
    pub verdicts: Verdicts,
    /// The longest outage while faults were injected, or `None` if no client called in that time.
    pub longest_outage: Option<LongestOutage>,
    /// Whether the limit on steps ended the run.
    pub reached_step_limit: bool,
    /// What the busiest link has carried, or `None` if the run has no slow links.
    pub link_usage: Option<LinkUsage>,
    /// The notable events of the run, with their times.
    pub story: RunSummary,
    /// The algorithm's own statistics, such as Raft's elections.
    pub summary: Map<String, Value>,
    /// The algorithm's summary in one line.
    pub summary_line: String,
    /// An invariant that was violated, or a node's assertion.
    pub violation: Option<Violation>,
    /// Whether the cluster made progress after the faults ended.
    pub liveness: Liveness,
    /// The liveness result as text, with the unanswered calls if the cluster made no progress.
    pub after_the_heal: String,
    /// The name of the consistency guarantee, and its verdict.
    pub promise: (&'static str, Judged),
    /// The property name under which a violation of that guarantee is reported.
    pub property: &'static str,
    /// The history of the clients' calls.
    pub history: History,
    /// The simulator's counters.
    pub counts: Counts,
    /// The latencies of the calls, or `None` if no call was answered.
    pub waits: Option<Waits>,
    /// How often the run reached each coverage goal.
    pub sometimes: Tally,
    /// The rules of the scenario that never injected a fault, counted from 1.
    pub idle_rules: Vec<usize>,
    /// A hash of all steps. Equal runs have equal hashes.
    pub trace_hash: u64,
    /// The bytes of its steps in a trace, as far as they were measured.
    #[doc(hidden)]
    pub trace_bytes: usize,
    /// The virtual time at which the run ended.
    pub end: Time,
}

/// The latencies of answered calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Waits {
    /// The median.
    pub half_ns: u64,
    /// The 99th percentile.
    pub most_ns: u64,
    /// The maximum.
    pub all_ns: u64,
}

impl Waits {
    /// Returns the median.
    pub fn p50(&self) -> Duration {
        Duration::from_nanos(self.half_ns)
    }

    /// Returns the 99th percentile.
    pub fn p99(&self) -> Duration {
        Duration::from_nanos(self.most_ns)
    }

    /// Returns the longest latency.
    pub fn max(&self) -> Duration {
        Duration::from_nanos(self.all_ns)
    }

    pub(crate) fn of(mut waits: Vec<u64>) -> Option<Waits> {
        waits.sort_unstable();
        let all_ns = *waits.last()?;
        let at = |percent: usize| waits[(waits.len() * percent).div_ceil(100) - 1];
        Some(Waits { half_ns: at(50), most_ns: at(99), all_ns })
    }
}

/// Why a run has no result.
#[derive(Debug, Error)]
pub enum RunError {
    /// The configuration is invalid.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The clients' calls do not form a valid history.
    #[error("{0}")]
    History(String),
}

/// Sets the time between a client's calls so that, if nothing goes wrong, the calls take four fifths of the
/// run.
pub(crate) fn spread_calls(config: &mut Config) {
    let per_call =
        config.fault_phase().mul_f64(0.8 * f64::from(config.clients) / config.operations.max(1) as f64);
    // The call itself is allowed 20 ms. A client's pause (`think`) ranges up to twice its mean.
    let think = per_call.saturating_sub(Duration::from_millis(20)) * 2;
    // After the heal, `operations` calls must succeed within a deadline. The pause is capped so that, with
    // these calls shared among the clients, the pauses take at most half of that time.
    let LivenessGoal { operations, within, .. } = config.liveness;
    let longest = within.mul_f64(f64::from(config.clients) / (2 * operations.max(1)) as f64);
    config.client.think = Duration::ZERO..think.min(longest).min(Duration::from_secs(10));
}

/// A [`run`] reports its progress each time that the simulator has handled this many events.
pub const EVENTS_PER_PROGRESS: u64 = 1 << 16;

/// Runs a configuration, and checks responses as they arrive. It calls `progress` periodically with the
/// virtual time. With `verbose`, the summary includes details. It measures the run's trace until that has
/// `measured_bytes`, so that a later recording knows whether the trace fits its limit.
///
/// # Errors
/// Fails if the configuration is invalid.
#[inline(never)]
pub fn run<A: Simulated>(
    config: &Config,
    node_settings: &Value,
    verbose: bool,
    measured_bytes: usize,
    progress: &mut dyn FnMut(Time),
) -> Result<Run, RunError> {
    // This observer collects the run's notable events, such as elections, for the printed summary.
    let main_events =
        WithFirstEvents { collector: SummaryCollector::new(A::summary(), verbose), describe: A::describe };
    let coverage = Counting::new(A::coverage_goals());
    let add_event_to_chart = A::count;
    let is_successful_response = A::takes_effect;
    let time_series = SeriesRecorder::new(config, add_event_to_chart, is_successful_response);
    let counters = (coverage, (time_series, TraceLength::up_to(measured_bytes)));
    // These observers explain a lack of progress: by the active faults, or by timers that are shorter than a
    // round trip.
    let diagnostics = (FaultPeriods::default(), ShortTimers::new(config));
    // These observers end the run at a violation of an invariant, or of the consistency guarantee (the
    // `promise`).
    let checks = (safety_checks::<A>(), LinearizabilityMonitor::of(A::promise(), config));
    // A pair of observers is an observer, hence the nesting.
    let observers = RefCell::new(((main_events, counters), (diagnostics, checks)));

    let node_config = node_config_from_json::<A>(node_settings);
    // The report gives a verdict on each of these properties, by name.
    let properties = Properties::of::<A>(&node_config);
    let mut simulation = simulation::<A>(config, node_config, &observers)?;
    let mut events = 0u64;
    while simulation.step() {
        events += 1;
        if events.is_multiple_of(EVENTS_PER_PROGRESS) {
            progress(simulation.now());
        }
    }

    let outage = simulation.longest_outage();
    let outcome = simulation.outcome();
    let ((WithFirstEvents { collector, .. }, counters), (diagnostics, (invariants, _))) =
        observers.into_inner();
    let (mut coverage, (time_series, trace_length)) = counters;
    let (fault_periods, short_timers) = diagnostics;
    let (events_summary, algorithm_summary) =
        collector.finish(outcome.end, time_series.builder.finish(outcome.end));
    let waits = Waits::of(outcome.calls.iter().filter_map(latency_ns).collect());

    // Check the history against the consistency guarantee that the algorithm promises, such as
    // linearizability.
    let promise = A::promise();
    // The raw history makes no allowance for the anomalies that the algorithm expects. The check excuses
    // those.
    let history = promise.raw_history(&outcome.calls).map_err(RunError::History)?;
    // The checker gives up after `CHECKER_STEPS`. Each anomaly that it finds, such as G1a, counts as a
    // reached coverage goal.
    let (history_verdict, anomalies) =
        anomalies::judge(&history, promise.property(), promise.expected_anomalies, CHECKER_STEPS);
    anomalies.tally(&mut coverage.tally);

    let why_not_checked = |name: &str| invariants.not_checked(name);
    let end = RunEnd::of(config, &outcome);
    let verdicts = properties.verdicts(&end, Some(&history_verdict), &why_not_checked);
    let verdict = properties.overall(&end, &history_verdict, &verdicts);

    let mut after_the_heal = liveness::describe::<A>(config, &outcome);
    // An overloaded cluster served calls after the heal only once the load had stopped.
    if outcome.liveness.is_stuck() || outcome.liveness.is_overloaded(&config.liveness) {
        after_the_heal.extend(short_timers.hint(config, node_settings).map(|hint| format!("; {hint}")));
    }

    Ok(Run {
        verdict,
        verdicts,
        longest_outage: outage.map(|period| fault_periods.explain(period, config)),
        reached_step_limit: config.reached_step_limit(&outcome.counts, outcome.end),
        link_usage: outcome.link_usage,
        story: events_summary,
        summary: algorithm_summary.summary(),
        summary_line: algorithm_summary.in_a_line(),
        violation: outcome.violation,
        after_the_heal,
        liveness: outcome.liveness,
        promise: (promise.name(), history_verdict),
        property: promise.property(),
        history,
        counts: outcome.counts,
        waits,
        sometimes: coverage.tally,
        idle_rules: outcome.idle_rules,
        trace_hash: outcome.trace_hash,
        trace_bytes: trace_length.bytes,
        end: outcome.end,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_are_ranks_of_what_was_measured() {
        let hundred = Waits::of((1..=100).rev().collect());
        assert_eq!(hundred, Some(Waits { half_ns: 50, most_ns: 99, all_ns: 100 }));
        assert_eq!(Waits::of(vec![7]), Some(Waits { half_ns: 7, most_ns: 7, all_ns: 7 }));
        assert_eq!(Waits::of(Vec::new()), None);
    }
}
