//! Tells the process that has made a wrong step from those that only wait for it.
//!
//! When one log is stuck, the others soon are too, because they need its messages. So each stuck log in turn
//! is believed: its lines are forced through, and the search goes on. A line of another log that then fits
//! was only waiting. This never decides a verdict.
use std::collections::BTreeSet;

use super::{
    LogError, blame,
    search::{Frontier, Pruning, Run, Search, Strategy},
    stepper::Stepper,
};
use crate::{eval::State, translate::TranslatedModel};

/// A faulty process may repeat its mistake before it sends what another one waits for.
const MAX_FORCED_LINES: usize = 8;
/// A search sees this many further lines of each log, and starts from this many states.
const MAX_LINES: usize = 100;
const MAX_STATES: usize = 8;

/// A small search suffices, since only the next line of each log matters.
const STRATEGY: Strategy = Strategy {
    pruning: Pruning::OnBacktracking,
    follows_times: false,
    checks_properties: false,
    finds_all: false,
    detour_states: 32,
    work: 300,
    work_per_line: 10,
};

/// Returns those of the `stuck` logs that wait for no other. If each one waits, all are returned.
pub(super) fn suspects(
    run: &Run,
    stepper: &Stepper<'_>,
    model: &TranslatedModel,
    frontier: &Frontier,
    stuck: &BTreeSet<usize>,
) -> BTreeSet<usize> {
    if stuck.len() < 2 {
        return stuck.clone();
    }

    let mut suspects = stuck.clone();
    for &believed in stuck {
        // A forced step may lead to a state in which the spec cannot be evaluated. All suspects then remain.
        if let Ok(positions) = positions_if_believed(run, stepper, model, frontier, believed) {
            suspects.retain(|&log| log == believed || positions[log] == frontier.positions[log]);
        }
    }
    if suspects.is_empty() { stuck.clone() } else { suspects }
}

/// Returns how far each log gets if the lines of the `believed` one need not fit.
fn positions_if_believed(
    run: &Run,
    stepper: &Stepper<'_>,
    model: &TranslatedModel,
    frontier: &Frontier,
    believed: usize,
) -> Result<Vec<usize>, LogError> {
    let mut stepper = stepper.fresh()?;
    let mut positions = frontier.positions.clone();
    let mut states = first_states(frontier);

    for _ in 0..MAX_FORCED_LINES {
        let Some(line) = run.logs[believed].get(positions[believed]) else { break };
        let mut forced = blame::forced_successors(&mut stepper, model, line, &states);
        forced.truncate(MAX_STATES);
        // A line that cannot be forced is skipped.
        if !forced.is_empty() {
            states = forced;
        }
        positions[believed] += 1;

        let rest = rest_of(run, &positions);
        let mut search = Search::new(&rest, &mut stepper, STRATEGY);
        search.run(&states)?;
        for (position, steps) in positions.iter_mut().zip(&search.frontier.positions) {
            *position += steps;
        }
        states = first_states(&search.frontier);

        if positions.iter().zip(&frontier.positions).all(|(now, before)| now > before) {
            break;
        }
    }
    Ok(positions)
}

fn first_states(frontier: &Frontier) -> Vec<State> {
    frontier.states.iter().take(MAX_STATES).map(|possible| possible.state.clone()).collect()
}

/// Returns the lines from these positions on, without their times.
fn rest_of(run: &Run, positions: &[usize]) -> Run {
    let mut logs = Vec::new();
    for (lines, position) in run.logs.iter().zip(positions) {
        logs.push(lines[*position..].iter().take(MAX_LINES).cloned().collect());
    }
    Run { logs, unlogged: run.unlogged.clone(), ..Run::default() }
}
