//! The checks of a run: its invariants, its consistency guarantee, and liveness after the faults end.
//!
//! `CheckedRun` checks a timed run after its end, and [`RunResult`] is the result. `UntimedChecker` builds
//! and checks the cluster of an asynchronous run. It implements the simulator's trait `Judge`, through which
//! the shrinker replays lists of actions.
use std::time::Duration;

use synod_protocol::{
    ConfigOf, Node, NodeId, Nodes, Time, Violation, liars::Liars, majority, verdicts::Verdicts,
};
use synod_simulator::{
    AVAILABILITY, BOUNDED_MEMORY, CONVERGENCE, ClientCall, Config, Counts, DynObserver, Fault, Outcome,
    ReuseResponse, STABLE_LEADER, STANDSTILL, TRANSFERS_END, Tolerance,
    untimed::{self, Action, LivenessCheck, UntimedCluster, run_fault_free},
};

use crate::{
    byzantine,
    endless::ENDLESS,
    load::{WorkloadParams, chooses_size},
    promise::{Anomalies, CHECKER_STEPS, Judged},
    simulated::{Invariants, Simulated, safety_checks},
};

pub use crate::confirmed_reads::CONFIRMED_READS;
pub mod faults;
pub(crate) mod liveness;
pub(crate) use liveness::describe_liveness;

mod properties;
pub use properties::Exemption;
pub(crate) use properties::{Properties, RunEnd, WhyNotChecked};

/// The property that a cluster violates if it does not complete requests after the faults end.
pub const LIVENESS: &str = Violation::LIVENESS;

/// The property that a cluster violates if it completes new requests after the faults end, but never finishes
/// earlier work.
pub const TERMINATION: &str = Violation::TERMINATION;

/// The property that a state machine violates if a read changes it, or independent commands do not commute.
pub(crate) const BEHAVES_AS_DECLARED: &str = "Commands Behave As Declared";

/// The property that an algorithm violates if one seed makes different runs.
pub(crate) const DETERMINISM: &str = "Determinism";

/// The coverage goal under which a sweep counts overloaded seeds: those whose cluster answered its calls
/// after the heal only once the load had stopped.
pub const OVERLOADED: &str = "overloaded_after_the_heal";

/// Returns whether the violated property is itself about time. Then no list of actions without times can show
/// the violation.
pub(crate) fn is_about_time(violation: &Violation) -> bool {
    // Only a timed run has the `require.*` settings.
    let required = [AVAILABILITY, STABLE_LEADER, BOUNDED_MEMORY, TRANSFERS_END];
    // These forbid endless zero-length timers, and endless messages.
    let endless = [STANDSTILL, ENDLESS];
    let property = &&*violation.property;
    is_liveness_failure(violation) || required.contains(property) || endless.contains(property)
}

/// Returns whether the violation is a failure to make progress, finish or converge after the faults end.
pub(crate) fn is_liveness_failure(violation: &Violation) -> bool {
    [LIVENESS, TERMINATION, CONVERGENCE, NON_BLOCKING].contains(&&*violation.property)
}

/// How a run ended, without the types of the algorithm.
#[derive(Clone, Debug)]
pub struct RunResult {
    /// The first property that was violated.
    pub violation: Option<Violation>,
    /// The reason why a checker gave up, with the remedy.
    pub why_undecided: Option<String>,
    /// The simulator's counters.
    pub counts: Counts,
    /// The rules of the scenario that never injected a fault, counted from 1.
    pub idle_rules: Vec<usize>,
    /// A hash of all steps. Equal runs have equal hashes.
    pub trace_hash: u64,
    /// The virtual time at which the run ended.
    pub end: Time,
    /// The anomalies that the consistency guarantee permits, with their counts.
    pub anomalies: Anomalies,
}

/// A run after all its checks.
pub(crate) struct CheckedRun {
    pub(crate) ended: RunResult,
    pub(crate) verdicts: Verdicts,
}

impl CheckedRun {
    /// Runs the checks that the observers of a run do not make: the clients' history, and liveness.
    /// `properties` lists the properties that get a verdict, and `why_not_checked` asks the observers why
    /// they skipped one.
    pub(crate) fn of<A: Simulated>(
        config: &Config,
        properties: &Properties,
        outcome: &Outcome<A::Node>,
        why_not_checked: WhyNotChecked<'_>,
    ) -> CheckedRun {
        let mut anomalies = Anomalies::default();
        // The history is checked only if no invariant was violated, and a lack of progress is reported only
        // if the history is not at fault.
        let history = outcome.violation.is_none().then(|| check_history::<A>(&outcome.calls, &mut anomalies));
        let end = RunEnd::of(config, outcome);
        let mut verdicts =
            properties.verdicts(&end, history.as_ref().map(HistoryVerdict::result).as_ref(), why_not_checked);

        let (violation, why_undecided) = match history {
            None => (outcome.violation.clone(), None),
            Some(HistoryVerdict::Violated(violation)) => (Some(violation), None),
            Some(history) => (
                liveness::violation::<A>(
                    &outcome.liveness,
                    &liveness::unanswered(config, outcome),
                    outcome.link_usage,
                ),
                end.why_undecided(&history.result()),
            ),
        };

        if let Some(violation) = &violation {
            verdicts.violate(violation);
        }
        let ended = RunResult {
            violation,
            why_undecided,
            counts: outcome.counts,
            idle_rules: outcome.idle_rules.clone(),
            trace_hash: outcome.trace_hash,
            end: outcome.end,
            anomalies,
        };
        CheckedRun { ended, verdicts }
    }
}

/// The verdict on what clients saw.
pub(crate) enum HistoryVerdict {
    Consistent,
    /// The checker gave up for this reason.
    Undecided(String),
    Violated(Violation),
}

impl HistoryVerdict {
    /// Converts this to the form that reports use, in which the guarantee is `Kept` or `Broken`, with an
    /// explanation.
    pub(crate) fn result(&self) -> Judged {
        match self {
            HistoryVerdict::Consistent => Judged::Kept(String::new()),
            HistoryVerdict::Undecided(_) => Judged::Undecided("the history is too hard to check".to_owned()),
            HistoryVerdict::Violated(violation) => Judged::Broken(violation.message().to_owned()),
        }
    }
}

/// Checks the clients' history against the algorithm's consistency guarantee, such as linearizability.
#[inline(never)]
pub(crate) fn history_verdict<A: Simulated>(calls: &[ClientCall<A::Node>]) -> HistoryVerdict {
    check_history::<A>(calls, &mut Anomalies::default())
}

/// Checks as [`history_verdict`] does, and keeps the counts of the expected anomalies.
#[inline(never)]
fn check_history<A: Simulated>(calls: &[ClientCall<A::Node>], anomalies: &mut Anomalies) -> HistoryVerdict {
    let guarantee = A::promise();
    let result = guarantee.judge(calls, CHECKER_STEPS).map(|(result, found)| {
        *anomalies = found;
        result
    });
    match result {
        Err(error) => HistoryVerdict::Violated(Violation::new("Clients call in order", error)),
        Ok(Judged::Broken(message)) => {
            // The first line of the message says what is wrong. Its line number and times refer to a history
            // file, and are removed.
            let first = message.lines().next().unwrap_or_default();
            HistoryVerdict::Violated(Violation::new(guarantee.property(), without_line_and_times(first)))
        }
        Ok(Judged::Kept(_)) => HistoryVerdict::Consistent,
        Ok(Judged::Undecided(why)) => HistoryVerdict::Undecided(why),
    }
}

/// Shortens the text of a `Judged::Broken`, such as `line 3: client 1 [5, 9]: get returned 1, …`. The
/// line and the times refer to a history file, and mean nothing beside a diagram. Any other text stays as it
/// is.
fn without_line_and_times(text: &str) -> String {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let rest = match text.strip_prefix("line ").and_then(|rest| rest.split_once(": ")) {
        Some((line, rest)) if is_number(line) => rest,
        _ => text,
    };

    let Some((before, after)) = rest.split_once(" [") else { return rest.to_owned() };
    match after.split_once(']') {
        Some((times, after)) if times.split(", ").all(is_number) => format!("{before}{after}"),
        _ => rest.to_owned(),
    }
}

/// Returns the settings for a cluster of another size, or the defaults if the algorithm cannot adapt them.
/// Settings that tolerate lost disks keep doing so, or the smaller cluster could fail for that reason alone.
pub(crate) fn resized<A: Simulated>(config: &ConfigOf<A>, from: u32, to: u32) -> ConfigOf<A> {
    if from == to {
        return config.clone();
    }
    let resized = A::resized(config, to);
    // Settings that need no adapting to the loss of disks tolerate it already.
    let tolerates_lost_disks = A::losing_disks(config.clone()) == *config;
    if tolerates_lost_disks { A::losing_disks(resized) } else { resized }
}

/// Returns whether a cluster of this size tolerates the loss of this node's disk.
pub(crate) fn tolerance_allows_wipe(tolerance: &Tolerance, nodes: u32, node: NodeId) -> bool {
    let nodes_needed_to_serve = tolerance.needed.unwrap_or(majority(nodes as usize) as u32);
    let never_fails = tolerance.spared.contains(&node);
    nodes_needed_to_serve < nodes && !never_fails && !tolerance.keep_disks.contains(&node)
}

/// Returns whether the algorithm survives the loss of this node's disk while all other nodes are healthy.
pub(crate) fn algorithm_survives_wipe<A: Simulated>(config: &ConfigOf<A>, nodes: u32, node: NodeId) -> bool {
    let already_lost = [];
    let is_irreplaceable = || A::must_restart(node);
    // Enough nodes must remain for progress by three measures: the node settings (`needed`), the default
    // workload's fault tolerance, and each group with a quorum of its own, such as a shard.
    A::FAULTS.contains(&Fault::Wipe)
        && !is_irreplaceable()
        && A::needed(config).is_none_or(|needed| needed < nodes)
        && tolerance_allows_wipe(&A::tolerance_under(&WorkloadParams::new(), nodes), nodes, node)
        && A::groups(config).iter().all(|group| group.can_spare(node, &already_lost))
}

/// Builds the cluster of an asynchronous run, and checks the run.
pub(crate) struct UntimedChecker<A: Simulated> {
    /// The size of the cluster that the settings are for.
    pub(crate) nodes: u32,
    pub(crate) config: ConfigOf<A>,
    /// Whether the run continues after the last action and must make progress, because the violated property
    /// is about time.
    pub(crate) has_liveness_phase: bool,
    /// The Byzantine nodes, and how they misbehave.
    pub(crate) liars: Liars,
}

/// Returns the liveness deadline of an algorithm that knows it only at run time, as a hosted library does.
pub(crate) fn serves_within<A: Simulated>() -> Option<Duration> {
    A::load(&WorkloadParams::new()).ok()?.serves_within
}

/// The property that fails if the healed cluster does not answer its calls, finish its work and converge.
pub(crate) const CAN_RECOVER: &str = "Can Recover";

/// The property that fails if the other nodes make no progress while a crashed minority stays down. A user's
/// invariant is unlikely to have this name, which tells a replay to leave those nodes down.
pub(crate) const NON_BLOCKING: &str = "Non-blocking Progress";

/// Returns whether the algorithm's tolerance lets it answer calls while only `up` of its nodes run.
pub(crate) fn serves_with<A: Simulated>(up: usize, nodes: usize) -> bool {
    A::tolerance(nodes as u32).needed.is_none_or(|needed| needed as usize <= up)
}

/// The number of clients in an asynchronous run. It suffices for one client to observe another's writes.
pub(crate) const CLIENTS: u32 = 3;

impl<A: Simulated> UntimedChecker<A> {
    /// Creates a checker of safety for the settings of a counterexample, which may hold a plan of Byzantine
    /// nodes.
    pub(crate) fn of(nodes: u32, config: ConfigOf<A>, settings_json: &serde_json::Value) -> Self {
        // A stored plan holds no code, so it gets the function that corrupts this algorithm's messages here.
        let liars = byzantine::with_mutator::<A>(byzantine::plan_in(settings_json).unwrap_or_default());
        UntimedChecker { nodes, config, has_liveness_phase: false, liars }
    }

    /// Continues the run without faults. Returns any safety or liveness violation, and the actions that were
    /// taken.
    pub(crate) fn run_liveness_phase(
        cluster: &mut UntimedCluster<A::Node, DynObserver<'_, A::Node>>,
    ) -> (Option<Violation>, Vec<Action<A::Node>>) {
        let within = serves_within::<A>();
        // Only a third-party library has a run-time deadline, and its clients follow redirects in this phase.
        cluster.follows_redirects = within.is_some();

        // Besides serving requests, the nodes must end without unfinished work or disagreement.
        let mut expected = LivenessCheck {
            clients: CLIENTS,
            request: &A::request,
            unsettled: A::pending_work,
            disagreement: A::disagreement(),
            within: within.unwrap_or(A::SERVES_WITHIN),
        };

        if cluster.leaves_nodes_down {
            // If the nodes that are up are too few to serve calls, no call is made, and only unfinished work
            // is checked.
            if !serves_with::<A>(cluster.nodes().iter().count(), cluster.size()) {
                expected.clients = 0;
            }
            // Replicas that converge keep unfinished work for each peer that is down, so neither that work
            // nor convergence is checked here. A sweep restarts all nodes before it checks them.
            if expected.disagreement.take().is_some() {
                expected.unsettled = |_| None;
            }
        }

        let (liveness, actions) = run_fault_free(cluster, &expected);
        let liveness_violation = || liveness::violation::<A>(&liveness, &cluster.open_calls(), None);
        match cluster.violation().cloned().or_else(liveness_violation) {
            Some(violation) if cluster.leaves_nodes_down && is_liveness_failure(&violation) => {
                (Some(Violation::new(NON_BLOCKING, violation.message())), actions)
            }
            violation => (violation, actions),
        }
    }
}

impl<A: Simulated> untimed::Judge<A::Node> for UntimedChecker<A> {
    type Watch = Box<dyn Invariants<A::Node>>;

    /// Returns the smallest cluster that the shrinker may try.
    fn min_nodes(&self) -> u32 {
        // A plan is made for one size, and a smaller cluster would tolerate fewer Byzantine nodes.
        let workload_fixes_size = || chooses_size(A::random_workload, self.nodes);
        if self.liars.is_empty() && !workload_fixes_size() { A::MIN_NODES } else { self.nodes }
    }

    /// Boots a cluster with the fault model of the algorithm.
    fn world<'a>(
        &self,
        nodes: u32,
        observer: DynObserver<'a, A::Node>,
        random_choices: synod_simulator::untimed::RandomChoices,
    ) -> UntimedCluster<A::Node, DynObserver<'a, A::Node>> {
        let config = self.config(nodes);
        let max_down = A::max_down(&config);
        let mut cluster = UntimedCluster::with_liars(nodes, config, &self.liars, observer, random_choices);
        // These fields say which calls must be answered, how many nodes may be down at once, and when a node
        // has recovered its data.
        cluster.promise = A::liveness();
        cluster.max_down = max_down;
        cluster.has_rejoined = A::has_rejoined;
        cluster
    }

    /// Returns whether a client's requests depend on its earlier ones, so that the shrinker may remove only
    /// its last calls.
    fn asks_in_order(&self) -> bool {
        A::ASKS_IN_ORDER
    }

    /// Returns the two timers of a node that is driven like raft-rs: one advances its logical clock, and one
    /// emits its queued outputs.
    fn tick_and_flush(&self) -> Option<[<A::Node as Node>::Timer; 2]> {
        A::TICK_AND_FLUSH
    }

    /// Returns whether `node` may lose its disk now. As in the timed simulator, all other nodes must be up
    /// and have rejoined.
    fn may_wipe(&self, nodes: Nodes<'_, A::Node>, size: u32, node: NodeId) -> bool {
        let rejoined = nodes.iter().filter(|(id, other)| *id != node && A::has_rejoined(other));
        self.liars.is_empty()
            && rejoined.count() + 1 == size as usize
            && algorithm_survives_wipe::<A>(&self.config(size), size, node)
    }

    fn config(&self, nodes: u32) -> ConfigOf<A> {
        resized::<A>(&self.config, self.nodes, nodes)
    }

    /// Returns the function that updates a request which quotes an earlier response, because shrinking
    /// changes the responses.
    fn repeats(&self) -> Option<ReuseResponse<A::Node>> {
        A::reuse_response()
    }

    /// Returns the checks that run after each step.
    fn watch(&self) -> Self::Watch {
        safety_checks::<A>()
    }

    /// Returns the violation in the clients' history, if any.
    fn verdict(&self, calls: &[ClientCall<A::Node>]) -> Option<Violation> {
        match history_verdict::<A>(calls) {
            HistoryVerdict::Consistent | HistoryVerdict::Undecided(_) => None,
            HistoryVerdict::Violated(violation) => Some(violation),
        }
    }

    /// Runs the liveness check after the last action if `has_liveness_phase` asks for it, and returns its
    /// violation.
    fn afterwards(
        &self,
        cluster: &mut UntimedCluster<A::Node, DynObserver<'_, A::Node>>,
    ) -> Option<Violation> {
        if self.has_liveness_phase { Self::run_liveness_phase(cluster).0 } else { None }
    }
}
