//! Replays a counterexample, completely or up to a given step.
//!
//! A list of untimed actions is replayed in a `World`, for which a `Judge` supplies the settings and the final checks. A timed run is
//! simulated again. Both have a pair of observers: the sequence diagram, and the invariants (`watch`).
use std::{cell::RefCell, io::BufRead};

use synod_protocol::{ClientCall, Input, Node, NodeId, Nodes, Observer, Place, ViolationKind};
use synod_simulator::{
    Config, ConfigError,
    untimed::{self, Action, World},
};

use super::{Counterexample, Course, actions};
pub use crate::data::{Replayed, Until};
use crate::{
    diagram::{Diagram, ExtraRow},
    round_trip::ShortTimers,
    simulated::{Simulated, simulation, watch},
    step_log,
    subject::{Subject, run, typed},
    verdict::{self, DETERMINISM, End, Ended, Judge, Properties, is_liveness_failure, is_of_time},
};

pub(crate) fn replay<A: Simulated>(found: &Counterexample, until: Until) -> Result<Replayed, ConfigError> {
    match &found.course {
        Course::Actions(actions) => Ok(untimed::<A>(found, actions, until)),
        Course::Timed(config) => timed::<A>(found, config, until),
    }
}

fn untimed<A: Simulated>(found: &Counterexample, lines: &[actions::Line], until: Until) -> Replayed {
    let node = typed::<A>(&found.node);
    // To show a lack of progress, the cluster must run on without faults after the last action.
    let should_continue = is_of_time(&found.violation);
    let properties = Properties::of::<A>(&node);
    let judge = Judge::<A>::of(found.nodes, node, &found.node, should_continue);
    let observers = RefCell::new((Diagram::<A>::new(found.places()), watch::<A>()));
    observers.borrow_mut().0.rows.old_disk_of = found.old_disk_of();
    let list = actions::typed(lines);
    let mut world = untimed::Judge::world(&judge, found.nodes, &observers, actions::chance(&list));
    let max = until.row.unwrap_or(usize::MAX);
    let mut stopped = false;
    // This is the first action that cannot be performed, with its number.
    let mut skipped = None;
    for ((scheduled, line), number) in list.iter().zip(lines).zip(1..) {
        let action = &scheduled.action;
        stopped = observers.borrow().0.rows.len() >= max;
        if stopped || world.violation().is_some() {
            break;
        }
        let rows = observers.borrow().0.rows.len();
        let content = content::<A, _>(&world, action);
        let packet = if let Action::Deliver(address) = action { world.packet_at(address) } else { None };
        if !scheduled.execute(&mut world) {
            skipped.get_or_insert((number, line.text.clone()));
            continue;
        }
        let extra_row = extra_row::<A, _>(&world, action, content);
        let is_bad = world.violation().is_some();
        let drawn = &mut observers.borrow_mut().0.rows;
        if drawn.len() == rows {
            drawn.add_extra(extra_row, is_bad);
            // A message that makes its receiver panic has arrived, although no step reports that.
            if is_bad && let Some(packet) = packet {
                drawn.unsynced.arrived(packet, rows);
            }
        }
    }
    let state = until.state.map(|id| describe(world.nodes(), id));
    // The run continues after the last action for the liveness check. The diagram shows only what is still pending at its end.
    let mut rows = observers.borrow().0.rows.clone();
    let violation =
        if stopped { world.violation().cloned() } else { untimed::Judge::end(&judge, &mut world) };
    if violation.as_ref().is_some_and(is_liveness_failure) && rows.len() < max {
        let waiting = waiting::<A>(&world.open_calls());
        unfinished::<A>(world.nodes()).into_iter().chain(waiting).for_each(|row| rows.add_extra(row, false));
    }
    let has_answers = world.calls().iter().any(|call| call.returned.is_some());
    let end = End { violation: None, stopped: None, liveness: None, requirements: None, has_answers };
    let history = verdict::clients::<A>(world.calls()).result();
    rows.verdicts = properties.verdicts(&end, Some(&history), &|name| observers.borrow().1.not_checked(name));
    violation.iter().for_each(|violation| rows.verdicts.violate(violation));
    Replayed { rows, violation, stopped, skipped, state }
}

/// Describes the message or request that an action is about to deliver.
fn content<A: Simulated, O: Observer<A::Node>>(
    world: &World<A::Node, O>,
    action: &Action<A::Node>,
) -> Option<String> {
    let Action::Deliver(address) = action else { return None };
    match world.on_its_way(address)? {
        Input::Message(_, message) => Some(A::label(message)),
        Input::Request(caller, request) => {
            Some(format!("{} asks: {}", caller.client, A::format_request(request)))
        }
        Input::Timer(_) => None,
    }
}

/// Returns the row of an action that produced no step, because a node panicked or the action only sent or dropped a packet.
fn extra_row<A: Simulated, O: Observer<A::Node>>(
    world: &World<A::Node, O>,
    action: &Action<A::Node>,
    content: Option<String>,
) -> ExtraRow {
    let node = |place| if let Place::Node(id) = place { Some(id) } else { None };
    let at = |id: &NodeId, text: String| ExtraRow { at: Some(*id), from: None, text };
    let text = content.unwrap_or_else(|| action.to_string());
    match action {
        Action::Deliver(address) => {
            let is_fenced = world.nodes().old_disk().is_some() && world.violation().is_none();
            let text = if is_fenced { format!("{text}; is fenced") } else { text };
            ExtraRow { at: node(address.to), from: node(address.from), text }
        }
        Action::Fire { node, timer } => at(node, format!("{} fires", crate::readable(timer))),
        Action::Boot { node } => at(node, "boots".to_owned()),
        Action::Request { client, via, request, arrives } => {
            let client = world.caller(*client);
            let asked = A::format_request(request);
            match arrives {
                true => at(via, format!("{client} asks: {asked}")),
                false => ExtraRow { text: format!("{client} calls {via}: {asked}"), ..ExtraRow::default() },
            }
        }
        Action::Retry { client, via, .. } => {
            ExtraRow { text: format!("{} calls {via} again", world.caller(*client)), ..ExtraRow::default() }
        }
        Action::Choose { node, .. } | Action::ChooseAtStart { node, .. } => at(node, text),
        Action::Drop(_) | Action::Crash { .. } | Action::Wipe { .. } => {
            ExtraRow { text, ..ExtraRow::default() }
        }
    }
}

fn describe<N: Node>(nodes: Nodes<'_, N>, id: NodeId) -> String {
    nodes.get(id).map_or_else(|| "it is down".to_owned(), |node| format!("{node:#?}"))
}

/// Replays a timed run from its beginning.
fn timed<A: Simulated>(
    found: &Counterexample,
    config: &Config,
    until: Until,
) -> Result<Replayed, ConfigError> {
    let observers =
        RefCell::new((Diagram::<A>::new(found.places()), (watch::<A>(), ShortTimers::new(config))));
    let mut simulation = simulation::<A>(config, typed::<A>(&found.node), &observers)?;
    let max = until.row.unwrap_or(usize::MAX);
    let mut should_continue = true;
    while should_continue && observers.borrow().0.rows.len() < max {
        should_continue = simulation.step();
    }
    let state = until.state.map(|id| describe(simulation.nodes(), id));
    let mut rows = observers.borrow().0.rows.clone();
    // After the last row the run may go on for a while without another one, and is checked at its end.
    while should_continue && observers.borrow().0.rows.len() == rows.len() {
        should_continue = simulation.step();
    }
    let stopped = should_continue || observers.borrow().0.rows.len() > rows.len();
    let mut unfinished = unfinished::<A>(simulation.nodes());
    let violation = if stopped {
        None
    } else if found.violation.property == DETERMINISM {
        // One run cannot show nondeterminism, so the traces of two more runs are compared.
        let hash = || run::<A, _>(config, typed::<A>(&found.node), ()).map(|(ended, ..)| ended.trace_hash);
        (hash()? != hash()?).then(|| found.violation.clone())
    } else {
        let outcome = simulation.outcome();
        let properties = Properties::of::<A>(&typed::<A>(&found.node));
        let why_not_checked = |name: &str| observers.borrow().1.0.not_checked(name);
        let (Ended { violation, .. }, verdicts) =
            Ended::of::<A>(config, &properties, &outcome, &why_not_checked);
        rows.verdicts = verdicts;
        rows.is_stalled =
            violation.as_ref().is_some_and(|it| matches!(it.kind(), ViolationKind::Stalled { .. }));
        unfinished.retain(|row| !rows.is_bystander(row.at, rows.len()));
        if rows.len() < max {
            match &violation {
                Some(violation) if let ViolationKind::Panic(panic) = violation.kind() => rows.panic(panic),
                Some(violation) if is_liveness_failure(violation) => {
                    let waiting = waiting::<A>(&verdict::liveness::unanswered(config, &outcome));
                    let hint = observers
                        .borrow()
                        .1
                        .1
                        .hint(config, &found.node)
                        .map(|text| ExtraRow { text, ..ExtraRow::default() });
                    unfinished
                        .into_iter()
                        .chain(waiting)
                        .chain(hint)
                        .for_each(|row| rows.add_extra(row, false));
                }
                _ => {}
            }
        }
        violation
    };
    Ok(Replayed { rows, violation, stopped, skipped: None, state })
}

/// Returns a row for each node that has unfinished work at the end.
fn unfinished<A: Simulated>(nodes: Nodes<'_, A::Node>) -> Vec<ExtraRow> {
    let unfinished = nodes.correct().iter().filter_map(|(id, node)| Some((id, A::unsettled(node)?)));
    unfinished
        .map(|(id, pending_work)| ExtraRow { at: Some(id), from: None, text: format!("{id} {pending_work}") })
        .collect()
}

/// Returns rows for the first few of these unanswered calls.
fn waiting<A: Simulated>(calls: &[&ClientCall<A::Node>]) -> Vec<ExtraRow> {
    const MAX_CALLS: usize = 3;
    let row = |call: &&ClientCall<A::Node>| ExtraRow {
        text: format!("{} still waits: {}", call.client, A::format_request(&call.request)),
        ..ExtraRow::default()
    };
    calls.iter().take(MAX_CALLS).map(row).collect()
}

/// Replays the contents of a replay file, and fails if the run still ends in a violation. Generated regression tests call this. With
/// `RUST_LOG=debug`, it prints each step.
///
/// # Errors
/// Returns the violation, or the reason why the text is not a valid replay file.
pub fn holds<A: Simulated>(text: &str) -> Result<(), Box<dyn std::error::Error>> {
    holds_of(&const { Subject::of::<A>() }, &mut text.as_bytes())
}

fn holds_of(subject: &Subject, text: &mut dyn BufRead) -> Result<(), Box<dyn std::error::Error>> {
    let found = Counterexample::read(subject, text, false)?;
    let _printing = step_log::print_if_asked();
    let violation =
        step_log::logged(found.seed, "replay", || (subject.replay)(&found, Until::default()))?.violation;
    violation.map_or(Ok(()), |violation| Err(violation.into()))
}
