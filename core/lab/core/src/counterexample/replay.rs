//! Replays a counterexample, completely or up to a given step.
//!
//! A list of actions is replayed in an untimed cluster, and a timed run is simulated again. Both draw a
//! sequence diagram and check the invariants.
use std::{
    cell::{Ref, RefCell},
    io::BufRead,
};

use synod_protocol::{
    Cause, ClientCall, Input, Node, NodeId, Nodes, Observer, Place, Violation, verdicts::Verdicts,
};
use synod_simulator::{
    CONVERGENCE, Config, ConfigError,
    untimed::{self, Action, UntimedCluster},
};

use super::{Counterexample, Schedule, actions};
pub use crate::data::{Replayed, Until};
use crate::{
    diagram::{Diagram, ExtraRow},
    round_trip::ShortTimers,
    simulated::{Simulated, safety_checks, simulation},
    step_log,
    subject::{Subject, node_config_from_json, run},
    verdict::{
        self, CheckedRun, DETERMINISM, Properties, RunEnd, UntimedChecker, is_about_time, is_liveness_failure,
    },
};

/// Replays until the diagram has `until.row` rows, or to the end. If `until.state` names a node, the result
/// has its state at that point.
pub(crate) fn replay<A: Simulated>(
    counterexample: &Counterexample,
    until: Until,
) -> Result<Replayed, ConfigError> {
    match counterexample.schedule() {
        Schedule::Actions(actions) => Ok(replay_actions::<A>(counterexample, actions, until)),
        Schedule::Timed(config) => replay_timed::<A>(counterexample, config, until),
    }
}

/// Boots an untimed cluster, and executes the actions in it. The final checks of history and liveness give a
/// violation only if the replay was not stopped early.
fn replay_actions<A: Simulated>(
    counterexample: &Counterexample,
    lines: &[actions::Line],
    until: Until,
) -> Replayed {
    let settings_json = &counterexample.node;
    let node_config = node_config_from_json::<A>(settings_json);
    // To show a lack of progress, the cluster must run on without faults after the last action.
    let has_liveness_phase = is_about_time(&counterexample.violation);
    let properties = Properties::of::<A>(&node_config);
    let checker = UntimedChecker {
        has_liveness_phase,
        ..UntimedChecker::<A>::of(counterexample.nodes, node_config, settings_json)
    };

    let observers = RefCell::new((empty_diagram::<A>(counterexample), safety_checks::<A>()));
    // A node's replaced disk may boot again as an extra process, and the diagram needs to know whose it is.
    observers.borrow_mut().0.rows.old_disk_of = counterexample.old_disk_of();
    let diagram = || Ref::map(observers.borrow(), |(diagram, _)| &diagram.rows);

    let scheduled_actions = actions::from_lines(lines);
    // This call boots the nodes, with the random choices that the list records for them.
    let mut cluster = untimed::Judge::world(
        &checker,
        counterexample.nodes,
        &observers,
        actions::random_choices(&scheduled_actions),
    );
    cluster.leaves_nodes_down = counterexample.violation.property == verdict::NON_BLOCKING;

    let max_rows = until.row.unwrap_or(usize::MAX);
    // This flag is set if the replay reaches `max_rows` before its last action.
    let mut stopped = false;
    // This is the first action that cannot be performed, with its number.
    let mut skipped = None;
    for ((scheduled, line), number) in scheduled_actions.iter().zip(lines).zip(1..) {
        let action = &scheduled.action;
        stopped = diagram().len() >= max_rows;
        if stopped || cluster.violation().is_some() {
            break;
        }

        let rows_before = diagram().len();
        let content = describe_delivery::<A, _>(&cluster, action);
        let packet = if let Action::Deliver(address) = action { cluster.packet_at(address) } else { None };
        if !scheduled.execute(&mut cluster) {
            skipped.get_or_insert((number, line.text.clone()));
            continue;
        }

        let extra_row = extra_row::<A, _>(&cluster, action, content);
        let is_failure = cluster.violation().is_some();
        let rows = &mut observers.borrow_mut().0.rows;
        if rows.len() == rows_before {
            rows.add_extra(extra_row, is_failure);
            // A message that makes its receiver panic has arrived, although no step reports that. `unsynced`
            // needs the arrival, to point out a message that outlived a record which its sender lost in a
            // crash.
            if is_failure && let Some(packet) = packet {
                rows.unsynced.arrived(packet, rows_before);
            }
        }
    }

    let state = until.state.map(|id| node_state(cluster.nodes(), id));
    // The final checks may continue the run to check liveness. The rows are copied first, to omit those
    // steps.
    let mut rows = diagram().clone();
    let violation =
        if stopped { cluster.violation().cloned() } else { untimed::Judge::end(&checker, &mut cluster) };
    // The replicas may have come to differ only in those steps. The state of a node is that after the last
    // action, so a replay that asks for one shows no later row.
    if state.is_none() && violation.as_ref().is_some_and(|violation| violation.property == CONVERGENCE) {
        rows.extend_to_divergence(&diagram(), max_rows);
    }
    let mut rows_with_liveness_phase =
        violation.as_ref().is_some_and(is_liveness_failure).then(|| diagram().clone());
    if violation.as_ref().is_some_and(is_liveness_failure) && rows.len() < max_rows {
        let is_failing_step = false;
        let waiting = unanswered_call_rows::<A>(&cluster.open_calls());
        for row in unfinished_work_rows::<A>(cluster.nodes()).into_iter().chain(waiting) {
            if let Some(longer) = &mut rows_with_liveness_phase {
                longer.add_extra(row.clone(), is_failing_step);
            }
            rows.add_extra(row, is_failing_step);
        }
    }

    // Each property first gets its verdict as if the run had ended normally. The violation, if any, is
    // entered afterwards.
    let has_answers = cluster.calls().iter().any(|call| call.returned.is_some());
    let end = RunEnd { violation: None, stopped: None, liveness: None, requirements: None, has_answers };
    let history = verdict::history_verdict::<A>(cluster.calls()).result();
    let (_, invariants) = &*observers.borrow();
    let mut verdicts = properties.verdicts(&end, Some(&history), &|name| invariants.not_checked(name));
    if let Some(violation) = &violation {
        verdicts.violate(violation);
    }
    Replayed { rows, rows_with_liveness_phase, violation, stopped, skipped, state, verdicts }
}

/// Returns a diagram with a lane for each process, including any second copy of a node.
fn empty_diagram<A: Simulated>(counterexample: &Counterexample) -> Diagram<A> {
    let mut diagram = Diagram::new(counterexample.places());
    diagram.follows_divergence = counterexample.violation.property == CONVERGENCE;
    diagram
}

/// Describes the message or request that an action is about to deliver.
fn describe_delivery<A: Simulated, O: Observer<A::Node>>(
    cluster: &UntimedCluster<A::Node, O>,
    action: &Action<A::Node>,
) -> Option<String> {
    let Action::Deliver(address) = action else { return None };
    match cluster.input_in_flight(address)? {
        Input::Message(_, message) => Some(A::label(message)),
        Input::Request(caller, request) => {
            Some(format!("{} asks: {}", caller.client, A::format_request(request)))
        }
        Input::Timer(_) => None,
    }
}

/// Returns the row of an action that produced no step, because a node panicked or the action only sent or
/// dropped a packet.
fn extra_row<A: Simulated, O: Observer<A::Node>>(
    cluster: &UntimedCluster<A::Node, O>,
    action: &Action<A::Node>,
    content: Option<String>,
) -> ExtraRow {
    let node = |place| if let Place::Node(id) = place { Some(id) } else { None };
    let row_at = |id: &NodeId, text: String| ExtraRow { at: Some(*id), from: None, text };
    let text = content.unwrap_or_else(|| action.to_string());
    match action {
        Action::Deliver(address) => {
            // Once a replaced disk has booted beside its successor, a receiver may refuse (fence) a message,
            // and then takes no step.
            let is_fenced = cluster.nodes().old_disk().is_some() && cluster.violation().is_none();
            let text = if is_fenced { format!("{text}; is fenced") } else { text };
            ExtraRow { at: node(address.to), from: node(address.from), text }
        }
        Action::Fire { node, timer } => row_at(node, format!("{} fires", crate::readable(timer))),
        Action::Boot { node } => row_at(node, "boots".to_owned()),
        Action::Request { client, via, request, arrives } => {
            // A client gets a new id when it abandons a call, and the row shows the current one.
            let client = cluster.caller(*client);
            let asked = A::format_request(request);
            // The request either reaches the node `via` at once, or stays in flight.
            if *arrives {
                row_at(via, format!("{client} asks: {asked}"))
            } else {
                ExtraRow { text: format!("{client} calls {via}: {asked}"), ..ExtraRow::default() }
            }
        }
        Action::Retry { client, via, .. } => {
            ExtraRow { text: format!("{} calls {via} again", cluster.caller(*client)), ..ExtraRow::default() }
        }
        Action::Choose { node, .. } | Action::ChooseAtStart { node, .. } => row_at(node, text),
        Action::Drop(_) | Action::Crash { .. } | Action::Wipe { .. } => {
            ExtraRow { text, ..ExtraRow::default() }
        }
    }
}

fn node_state<N: Node>(nodes: Nodes<'_, N>, id: NodeId) -> String {
    nodes.get(id).map_or_else(|| "it is down".to_owned(), |node| format!("{node:#?}"))
}

/// Replays a timed run from its beginning.
fn replay_timed<A: Simulated>(
    counterexample: &Counterexample,
    config: &Config,
    until: Until,
) -> Result<Replayed, ConfigError> {
    let observers =
        RefCell::new((empty_diagram::<A>(counterexample), (safety_checks::<A>(), ShortTimers::new(config))));
    let diagram = || Ref::map(observers.borrow(), |(diagram, _)| &diagram.rows);
    let mut simulation =
        simulation::<A>(config, node_config_from_json::<A>(&counterexample.node), &observers)?;

    let max_rows = until.row.unwrap_or(usize::MAX);
    let mut should_continue = true;
    while should_continue && diagram().len() < max_rows {
        should_continue = simulation.step();
    }
    let state = until.state.map(|id| node_state(simulation.nodes(), id));
    let mut rows = diagram().clone();

    // After the last row the run may go on for a while without another one, and is checked at its end.
    while should_continue && diagram().len() == rows.len() {
        should_continue = simulation.step();
    }
    let stopped = should_continue || diagram().len() > rows.len();

    let mut verdicts = Verdicts::default();
    let mut unfinished = unfinished_work_rows::<A>(simulation.nodes());
    let violation = if stopped {
        None
    } else if counterexample.violation.property == DETERMINISM {
        has_nondeterministic_runs::<A>(counterexample, config)?.then(|| counterexample.violation.clone())
    } else {
        let outcome = simulation.outcome();
        let properties = Properties::of::<A>(&node_config_from_json::<A>(&counterexample.node));
        let (_, (invariants, short_timers)) = &*observers.borrow();
        let checked =
            CheckedRun::of::<A>(config, &properties, &outcome, &|name| invariants.not_checked(name));
        verdicts = checked.verdicts;

        let cause = checked.ended.violation.as_ref().map(Violation::cause);
        // A run has stalled if the healed nodes make no progress.
        rows.is_stalled = matches!(cause, Some(Cause::Stalled { .. }));
        // A node that stayed cut off during the liveness phase did not cause the stall, so its pending work
        // is not shown.
        unfinished.retain(|row| !rows.is_bystander(row.at, rows.len()));

        if rows.len() < max_rows {
            if let Some(Cause::Panic { node, activity: Some(activity) }) = cause {
                rows.add_panic(*node, activity);
            } else if checked.ended.violation.as_ref().is_some_and(is_liveness_failure) {
                let waiting = unanswered_call_rows::<A>(&verdict::liveness::unanswered(config, &outcome));
                // Timeouts that are shorter than a round trip may explain the lack of progress, so the
                // diagram points them out.
                let hint = short_timers.hint(config, &counterexample.node);
                let hint = hint.map(|text| ExtraRow { text, ..ExtraRow::default() });
                let is_failing_step = false;
                for row in unfinished.into_iter().chain(waiting).chain(hint) {
                    rows.add_extra(row, is_failing_step);
                }
            }
        }
        checked.ended.violation
    };
    Ok(Replayed { rows, rows_with_liveness_phase: None, violation, stopped, skipped: None, state, verdicts })
}

/// Compares the traces of two more runs, because one run cannot show nondeterminism.
fn has_nondeterministic_runs<A: Simulated>(
    counterexample: &Counterexample,
    config: &Config,
) -> Result<bool, ConfigError> {
    let hash = || {
        run::<A, _>(config, node_config_from_json::<A>(&counterexample.node), ())
            .map(|(ended, ..)| ended.trace_hash)
    };
    Ok(hash()? != hash()?)
}

/// Returns a row for each node that is not Byzantine and has unfinished work at the end.
fn unfinished_work_rows<A: Simulated>(nodes: Nodes<'_, A::Node>) -> Vec<ExtraRow> {
    let unfinished = nodes.correct().iter().filter_map(|(id, node)| Some((id, A::pending_work(node)?)));
    unfinished
        .map(|(id, pending_work)| ExtraRow { at: Some(id), from: None, text: format!("{id} {pending_work}") })
        .collect()
}

/// Returns rows for the first few of these unanswered calls.
fn unanswered_call_rows<A: Simulated>(calls: &[&ClientCall<A::Node>]) -> Vec<ExtraRow> {
    const MAX_CALLS: usize = 3;
    let row = |call: &&ClientCall<A::Node>| ExtraRow {
        text: format!("{} still waits: {}", call.client, A::format_request(&call.request)),
        ..ExtraRow::default()
    };
    calls.iter().take(MAX_CALLS).map(row).collect()
}

/// Replays the contents of a replay file, and fails if the run still ends in a violation. Generated
/// regression tests call this. With `RUST_LOG=debug`, it prints each step.
///
/// # Errors
/// Returns the violation, or the reason why the text is not a valid replay file.
pub fn check_replay<A: Simulated>(text: &str) -> Result<(), Box<dyn std::error::Error>> {
    check_replay_of(&const { Subject::of::<A>() }, &mut text.as_bytes())
}

/// Implements `check_replay` without the type of the algorithm, so that the code is compiled once.
fn check_replay_of(subject: &Subject, text: &mut dyn BufRead) -> Result<(), Box<dyn std::error::Error>> {
    let accepts_edits = false;
    let counterexample = Counterexample::read(subject, text, accepts_edits)?;
    let _printing = step_log::print_if_asked();
    let violation = step_log::logged(counterexample.seed, "replay", || {
        (subject.replay)(&counterexample, Until::default())
    })?
    .violation;
    violation.map_or(Ok(()), |violation| Err(violation.into()))
}
