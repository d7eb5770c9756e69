//! Shrinks a failing run to the shortest path to its violation.
//!
//! Shrinking tries three forms, the most readable first: a list of untimed actions; a timed run that is
//! described by its deviations (its calls, faults and unusual delays); and a seeded run with a simpler
//! configuration. It then removes needless Byzantine behaviour. Functions that are not generic reach the
//! algorithm through the function pointers of its `Subject`.
use std::io::BufRead;

use std::time::Duration;

use serde_json::Value as Json;
use synod_protocol::{ConfigOf, NodeId, Violation, liars::Liars};
use synod_protocol_codec::from_json_text;
use synod_simulator::{
    AVAILABILITY, Config, STABLE_LEADER, deviations, from_json,
    shrinking::{Progress, report_progress},
    untimed::{self, Action, ActionExtractor, Minimised, RecordedStep, minimise, play},
};
use synod_telemetry::trace_file::{Reader, TraceFileError};

use super::{Counterexample, Schedule, actions, lies::shrink_byzantine_plan, mixed::simpler_mixes};
pub use crate::data::{Effort, Found, RunKind, Shrunk};
use crate::{
    byzantine,
    load::chooses_size,
    simulated::{Simulated, to_json, why_only_timed},
    subject::{Subject, node_config_from_json, run},
    verdict::{self, UntimedChecker},
};

/// The budget of actions for shrinking one list. It lasts a few seconds.
pub(crate) const SHRINK_BUDGET: u64 = 20_000_000;

/// The budget of steps for shrinking the deviations of a timed run. It lasts a few seconds.
const TIMED_STEP_BUDGET: u64 = 10_000_000;

/// Runs a configuration, and shrinks its violation. Returns `None` if it violates nothing.
pub fn investigate(subject: &Subject, config: &Config, node_config: &Json) -> Option<Found> {
    // The first attempt reduces the run to a list of actions.
    match (subject.shrink_timed_run)(config, node_config) {
        Shrunk::Holds => None,
        Shrunk::Found(found) => Some(shrink_byzantine_plan(subject, *found)),
        // A scenario requires these two properties of one particular cluster. With fewer nodes or other
        // delays, even a correct algorithm could violate them, so the run is not shrunk.
        Shrunk::NeedsTimes(violation) if [AVAILABILITY, STABLE_LEADER].contains(&&*violation.property) => {
            let counterexample = Counterexample::timed(config.clone(), node_config.clone(), violation);
            Some(Found { counterexample, before: None, effort: Effort { tries: 0, is_cut_short: false } })
        }
        // In a mixed run, nodes boot with either old or new settings, as in a rolling change.
        Shrunk::NeedsTimes(violation) if config.mixed.is_on() => {
            Some(shrink_byzantine_plan(subject, shrink_mixed(subject, config, node_config, &violation)))
        }
        Shrunk::NeedsTimes(violation) => {
            Some(shrink_byzantine_plan(subject, shrink_timed(subject, config, node_config, &violation)))
        }
    }
}

/// Makes the asynchronous runs of a seed, and shrinks their violation. Returns `None` if they violate
/// nothing.
pub(crate) fn investigate_untimed(subject: &Subject, config: &Config) -> Option<(Found, RunKind)> {
    let (found, kind) = (subject.shrink_untimed_runs)(config)?;
    Some((shrink_byzantine_plan(subject, found), kind))
}

/// Makes a run, and shrinks the list of its actions.
pub(crate) fn shrink_run<A: Simulated>(config: &Config, node_config: &Json) -> Shrunk {
    let node_config = node_config_from_json::<A>(node_config);
    let Ok((outcome, _, extractor)) = run::<A, _>(config, node_config.clone(), ActionExtractor::default())
    else {
        return Shrunk::Holds;
    };
    let Some(violation) = outcome.violation else { return Shrunk::Holds };

    // A list of actions has no times. It cannot show a lack of progress, and it would wrongly fail an
    // algorithm whose safety rests on timers.
    if A::TRUSTS_TIMERS || verdict::is_about_time(&violation) {
        return Shrunk::NeedsTimes(violation);
    }
    // A list also gives all nodes of a mixed run the old settings. If the list still fails, the new settings
    // were not to blame. That argument does not hold for an algorithm that is correct only in timed runs.
    if config.mixed.is_on() && why_only_timed::<A>().is_some() {
        return Shrunk::NeedsTimes(violation);
    }

    let list = untimed::Counterexample {
        nodes: config.nodes,
        actions: extractor.into_actions(),
        violation: violation.clone(),
    };
    match shrink::<A>(list, Some(config.seed), node_config, &config.liars.plan, SHRINK_BUDGET) {
        Some(found) => Shrunk::Found(Box::new(found)),
        None => Shrunk::NeedsTimes(violation),
    }
}

/// Shrinks the actions of a replay file. The file may name the wrong violation, so the actions are played to
/// see which one they end in.
pub(crate) fn shrink_actions<A: Simulated>(found: &Counterexample) -> Option<Found> {
    let list = actions::from_lines::<A::Node>(found.actions());
    let has_times = list.iter().any(|scheduled| scheduled.at_us.is_some());
    let actions = list.into_iter().map(|scheduled| scheduled.action).collect();
    let recorded_violation = Some(found.violation.clone());
    let shrunk = shrink_list::<A>(
        found.nodes,
        node_config_from_json::<A>(&found.node),
        found.liars(),
        actions,
        recorded_violation,
        found.seed,
    );
    if !has_times {
        return shrunk;
    }

    // Shrinking drops the times of a debugger's session. If the run ends differently without them, it stays
    // as it is.
    let violation = super::replay::replay::<A>(found, super::replay::Until::default()).ok()?.violation?;
    let same_violation = shrunk.filter(|shrunk| shrunk.counterexample.violation.is_same(&violation));
    let counterexample = Counterexample { violation, ..found.clone() };
    same_violation.or(Some(Found { counterexample, before: None, effort: Effort::default() }))
}

/// Reads a recorded run, and shrinks the list of its actions. A trace does not say what was violated: the
/// actions are played once to see that.
pub(crate) fn shrink_trace<A: Simulated>(
    trace: Reader<Box<dyn BufRead>>,
) -> Result<Option<Found>, TraceFileError> {
    let header = trace.header().clone();
    // A list of actions cannot give nodes different settings.
    if from_json::<Config>(&header.config).is_ok_and(|config| config.mixed.is_on()) {
        return Ok(None);
    }

    let mut extractor = ActionExtractor::<A::Node>::default();
    let mut steps = trace.values();
    let parse = |line: &[u8]| from_json_text(line).map(|step: RecordedStep<A::Node>| (step.number, step));
    while let Some(step) = steps.next_as(parse) {
        extractor.read(step?);
    }

    let node_config = node_config_from_json::<A>(&header.node_config);
    let actions = extractor.into_actions();
    Ok(shrink_list::<A>(header.members(), node_config, header.liars, actions, None, Some(header.seed)))
}

/// Plays the actions to learn their violation, and shrinks them. `liars` is the plan of the Byzantine nodes.
fn shrink_list<A: Simulated>(
    nodes: u32,
    node_config: ConfigOf<A>,
    liars: Liars,
    actions: Vec<Action<A::Node>>,
    recorded_violation: Option<Violation>,
    seed: Option<u64>,
) -> Option<Found> {
    // The checker boots clusters and judges their runs. For a property about time, such as liveness, it
    // appends a fault-free phase.
    let has_liveness_phase = recorded_violation.as_ref().is_some_and(verdict::is_about_time);
    let checker = UntimedChecker::<A> {
        nodes,
        config: node_config.clone(),
        has_liveness_phase,
        // A stored plan holds no code, so it gets the function that corrupts this algorithm's messages here.
        // `untimed` drops the parts of the plan that need a clock.
        liars: byzantine::with_mutator::<A>(liars.untimed()),
    };

    // If the replay reports no violation, the recorded one is used. A failed assertion leaves no last step,
    // and is found again while shrinking.
    let (replayed_violation, ()) = play(&checker, nodes, &actions, ());
    let violation = replayed_violation.or(recorded_violation)?;
    shrink::<A>(
        untimed::Counterexample { nodes, actions, violation },
        seed,
        node_config,
        &checker.liars,
        SHRINK_BUDGET,
    )
}

/// Shrinks a list of actions. Returns `None` if the list does not reproduce its violation.
#[inline(never)]
pub(crate) fn shrink<A: Simulated>(
    list: untimed::Counterexample<A::Node>,
    seed: Option<u64>,
    node_config: ConfigOf<A>,
    liars: &Liars,
    action_budget: u64,
) -> Option<Found> {
    let before = Some(list.actions.len());
    let has_liveness_phase = verdict::is_about_time(&list.violation);
    let checker = UntimedChecker::<A> {
        nodes: list.nodes,
        config: node_config,
        has_liveness_phase,
        liars: liars.untimed(),
    };

    // The shrinker would restart the nodes that must stay down. The model checker has already shrunk such a
    // list.
    let (list, tries, is_cut_short) = if list.violation.property == verdict::NON_BLOCKING {
        (list, 0, false)
    } else {
        let Minimised { tale: list, tries, is_cut_short, .. } = minimise(&checker, list, action_budget)?;
        (list, tries, is_cut_short)
    };

    let untimed::Counterexample { nodes, actions, violation } = list;
    let resized_node_config = untimed::Judge::config(&checker, nodes);
    // A list of actions stores its Byzantine plan with the settings of the nodes.
    let node_config = byzantine::with_plan(to_json(&resized_node_config).ok()?, &checker.liars);
    let schedule = Schedule::Actions(actions::to_lines(&actions));
    let counterexample = Counterexample { seed, nodes, node: node_config, violation, course: schedule };
    Some(Found { counterexample, before, effort: Effort { tries, is_cut_short } })
}

/// Shrinks a run whose violation depends on when things happen: describes it by its deviations, and removes
/// as many of them as possible. If the deviations alone do not lead to the violation, simpler configurations
/// are tried instead.
fn shrink_timed(subject: &Subject, config: &Config, node_config: &Json, violation: &Violation) -> Found {
    let quick_result = shrink_without_overtime(subject, config, node_config, violation);
    let Some(found) = quick_result.or_else(|| shrink_deviations(subject, config, node_config, violation))
    else {
        return shrink_config(subject, config, node_config, violation);
    };
    // With few deviations left, a list of actions may show the violation, although that of the whole run did
    // not.
    match found.counterexample.schedule() {
        Schedule::Timed(config) => match (subject.shrink_timed_run)(config, &found.counterexample.node) {
            Shrunk::Found(untimed) => *untimed,
            Shrunk::Holds | Shrunk::NeedsTimes(_) => found,
        },
        Schedule::Actions(_) => found,
    }
}

/// Shrinks the deviations of a mixed run, and the changes of its settings. Removing some of either may make
/// more of the other needless.
fn shrink_mixed(subject: &Subject, config: &Config, node_config: &Json, violation: &Violation) -> Found {
    let mut found = shrink_timed(subject, config, node_config, violation);
    while let Counterexample { course: Schedule::Timed(config), node: node_config, violation, .. } =
        &found.counterexample
    {
        let (simpler, violation, _) =
            simplify_greedily(subject, config, node_config, violation, &simpler_mixes);
        if simpler == **config {
            break;
        }
        found = Found { before: found.before, ..shrink_timed(subject, &simpler, node_config, &violation) };
    }
    found
}

/// Shrinks a violation of liveness without the overtime, the grace period after the deadline. Such runs are
/// ten times shorter. Returns `None` if the shrunk run no longer fails once the overtime is restored, because
/// its cluster was only overloaded.
fn shrink_without_overtime(
    subject: &Subject,
    config: &Config,
    node_config: &Json,
    violation: &Violation,
) -> Option<Found> {
    if violation.property != verdict::LIVENESS {
        return None;
    }
    let mut short = config.clone();
    short.liveness.overtime = Some(Duration::ZERO);
    let mut found = shrink_deviations(subject, &short, node_config, violation)?;
    let Schedule::Timed(shrunk) = &mut found.counterexample.course else { return None };
    shrunk.liveness.overtime = config.liveness.overtime;
    let outcome = (subject.simulate)(shrunk, &found.counterexample.node).ok()?;
    found.counterexample.violation = outcome.violation.filter(|again| again.is_same(violation))?;
    Some(found)
}

/// Removes as many deviations and nodes from a timed run as possible. Returns `None` if the deviations do not
/// reproduce the violation.
fn shrink_deviations(
    subject: &Subject,
    config: &Config,
    node_config: &Json,
    violation: &Violation,
) -> Option<Found> {
    let config_with_deviations = match &config.deviations {
        Some(_) => config.clone(),
        // This runs the seed once, and records its deviations.
        None => (subject.record_deviations)(config, node_config)?,
    };

    let nodes = config.nodes;
    // Returns the candidate's violation if it is the one being shrunk, and the number of steps spent.
    let run_candidate = |config: &Config| -> (Option<Violation>, u64) {
        match (subject.simulate)(config, &(subject.resized_node_settings)(node_config, nodes, config.nodes)) {
            Ok(outcome) => {
                let same_violation = outcome.violation.filter(|found| found.is_same(violation));
                (same_violation, outcome.counts.steps)
            }
            Err(_) => (None, 0),
        }
    };

    let settings = |size| (subject.resized_node_settings)(node_config, nodes, size);
    let smaller = |config: &Config| {
        may_remove_node(subject, config).then(|| without_last_node(subject, config, &settings))
    };
    let deviations::Minimised { config, before, tries, is_cut_short } =
        deviations::minimise(config_with_deviations, TIMED_STEP_BUDGET, smaller, |config| {
            let (same_violation, steps) = run_candidate(config);
            deviations::TrialResult { fails: same_violation.is_some(), steps }
        })?;

    let (Some(violation), _) = run_candidate(&config) else { return None };
    let node_config = (subject.resized_node_settings)(node_config, nodes, config.nodes);
    let counterexample = Counterexample::timed(config, node_config, violation);
    Some(Found { counterexample, before: Some(before), effort: Effort { tries, is_cut_short } })
}

/// Returns whether the cluster may lose a node: it is above its minimum size, has no Byzantine nodes, and its
/// workload does not choose the size.
fn may_remove_node(subject: &Subject, config: &Config) -> bool {
    config.nodes > subject.min_nodes
        && config.liars.is_empty()
        && !chooses_size(subject.random_workload, config.nodes)
}

/// Returns the configuration with one node less, and with the deviations that still apply.
/// `settings` returns the nodes' settings for a size.
fn without_last_node(subject: &Subject, config: &Config, settings: &dyn Fn(u32) -> Json) -> Config {
    let nodes = config.nodes - 1;
    let mut tolerance = (subject.fault_tolerance)(&config.load, nodes);
    tolerance.needed = tolerance.needed.max((subject.nodes_needed_to_serve)(&settings(nodes)));
    let deviations = config.deviations.as_ref();
    let deviations = deviations.map(|all| all.iter().filter_map(|one| one.within(nodes)).collect());
    let mut smaller = Config { nodes, tolerance, deviations, ..config.clone() };
    // This call clears the removed node's schedule of old and new settings.
    smaller.mixed.set_boots(NodeId(config.nodes), &[]);
    smaller
}

/// Tries simpler configurations: without a class of faults, or with fewer nodes, clients and calls. Each
/// random draw depends on its own key, so removing one part of a run does not shift the draws of the others.
fn shrink_config(subject: &Subject, config: &Config, node_config: &Json, violation: &Violation) -> Found {
    let nodes = config.nodes;
    let settings = |size| (subject.resized_node_settings)(node_config, nodes, size);
    let (config, violation, tries) = simplify_greedily(subject, config, node_config, violation, &|current| {
        simpler_configs(subject, current, &settings)
    });
    let node_config = (subject.resized_node_settings)(node_config, nodes, config.nodes);
    let counterexample = Counterexample::timed(config, node_config, violation);
    Found { counterexample, before: None, effort: Effort { tries, is_cut_short: false } }
}

/// Takes the first of the `simpler` configurations that has the same violation, until none has. It also
/// returns the number of tries.
fn simplify_greedily(
    subject: &Subject,
    config: &Config,
    node_config: &Json,
    violation: &Violation,
    simpler: &dyn Fn(&Config) -> Vec<Config>,
) -> (Config, Violation, u64) {
    let nodes = config.nodes;
    let mut config = config.clone();
    let mut violation = violation.clone();
    let mut tries = 0;

    'again: loop {
        for candidate in simpler(&config) {
            // This reports the progress, and stops if shrinking must end.
            let length = config.deviations.as_ref().map_or_else(|| config.faults().len(), Vec::len);
            if !report_progress(Progress { tries, length }) {
                break 'again;
            }
            tries += 1;
            let node_config = (subject.resized_node_settings)(node_config, nodes, candidate.nodes);
            let violated =
                (subject.simulate)(&candidate, &node_config).ok().and_then(|outcome| outcome.violation);
            if let Some(same_violation) = violated.filter(|found| found.is_same(&violation)) {
                config = candidate;
                violation = same_violation;
                continue 'again;
            }
        }
        break;
    }
    (config, violation, tries)
}

fn simpler_configs(subject: &Subject, config: &Config, settings: &dyn Fn(u32) -> Json) -> Vec<Config> {
    let without = |fault| config.clone().without_faults(&[fault]);
    let mut simpler_configs: Vec<Config> = config.faults().into_iter().map(without).collect();
    let mut add_candidate = |edit: &dyn Fn(&mut Config)| {
        let mut candidate = config.clone();
        edit(&mut candidate);
        if candidate != *config {
            simpler_configs.push(candidate);
        }
    };

    add_candidate(&|config| config.operations = (config.operations / 2).max(1));
    add_candidate(&|config| config.clients = (config.clients / 2).max(1));
    // This halves the phase in which faults are injected.
    add_candidate(&|config| config.safety /= 2);
    add_candidate(&|config| {
        if config.nodes > 3 && may_remove_node(subject, config) {
            *config = without_last_node(subject, config, settings);
        }
    });
    simpler_configs.retain(|candidate| !candidate.fault_phase().is_zero());
    simpler_configs
}
