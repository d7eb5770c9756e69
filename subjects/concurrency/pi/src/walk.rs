//! Follows the moves of one process: those that the user chooses, or the shortest path to a deadlock.
use std::collections::{BTreeSet, HashMap};

use crate::{
    GoesOn, Process, Program, Stop,
    semantics::{FRESH, Normal, PRIVATE, SILENT, Stepper},
    show::Names,
    space::Space,
};

/// A move, and the process after it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// `t`, `a(x)`, `'a<x>`, or `'a<^_1>` for a private name that leaves its scope. `_1`, `_2` and so on are
    /// new names.
    pub label: String,
    /// For a silent move in which two components communicate, the output.
    pub message: Option<String>,
    /// The process in normal form, in the syntax of the files.
    pub process: String,
}

/// A path of moves from a process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Walk {
    /// The process before the first move, in the syntax of the files.
    pub start: String,
    /// The moves in order. The last one has the process that the path ends in.
    pub taken: Vec<Step>,
    /// The moves that are possible afterwards.
    pub next: Vec<Step>,
}

/// The result of a search for deadlocks. It rules them out only if `stop` is `None`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exploration {
    /// The states that were found, including those that were not explored.
    pub states: u64,
    /// The moves that leave the explored states.
    pub transitions: u64,
    /// The explored states that have no move and are not `0`.
    pub deadlocks: u64,
    /// A shortest path to a deadlock.
    pub deadlock: Option<Walk>,
    /// Why some states were not explored.
    pub stop: Option<Stop>,
}

/// The result of exploring a deadlock-free process again with its open channels restricted.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Restricted {
    /// The free names on which the process can send to the environment or receive from it, in alphabetical
    /// order.
    pub open_channels: Vec<String>,
    /// A shortest path to a state that is a deadlock once those channels are restricted.
    pub deadlock: Option<Walk>,
}

/// Takes the moves with these indices in [`Walk::next`], one after the other. The walk ends early at an index
/// that does not exist.
///
/// # Errors
/// Fails if a state is too large.
pub fn step(program: &Program, process: Process, choices: &[usize]) -> Result<Walk, Stop> {
    walk(program, process, &|taken, _| choices.get(taken).copied())
}

/// Explores all states, breadth first, with an environment that may send and receive on every name that it
/// knows.
pub fn explore(program: &Program, process: Process, should_continue: GoesOn<'_>) -> Exploration {
    explore_in(&mut Space::new(program, &[process], should_continue), process)
}

/// Does what [`explore`] does. If that finds all states and no deadlock, it also finds out whether the
/// environment is the reason.
pub fn explore_restricted(
    program: &Program,
    process: Process,
    should_continue: GoesOn<'_>,
) -> (Exploration, Option<Restricted>) {
    let mut space = Space::new(program, &[process], should_continue);
    let found = explore_in(&mut space, process);
    let is_free = found.stop.is_none() && found.deadlocks == 0;
    let restricted = if is_free { restrict(&mut space, process).ok() } else { None };
    (found, restricted)
}

/// A restriction of all open channels leaves exactly the silent moves. The space has them already, so no move
/// is computed again.
fn restrict(space: &mut Space<'_>, process: Process) -> Result<Restricted, Stop> {
    let program = space.program;
    let mut channels = BTreeSet::new();
    for state in 0..space.states.len() as u32 {
        let edges = space.edges(state)?;
        let used = edges.iter().filter_map(|edge| space.lists.get(edge.label).get(1).copied());
        channels.extend(used.filter_map(|channel| program.globals.get(channel as usize)));
    }
    let open_channels: Vec<String> = channels.into_iter().cloned().collect();
    if open_channels.is_empty() {
        return Ok(Restricted { open_channels, deadlock: None });
    }

    let mut parents = HashMap::from([(0, 0)]);
    let mut queue = vec![0];
    let mut at = 0;
    while let Some(&state) = queue.get(at) {
        let edges = space.edges(state)?;
        let mut silent = edges.iter().filter(|edge| space.lists.get(edge.label)[0] == SILENT).peekable();
        if silent.peek().is_none() && !edges.is_empty() {
            let deadlock = Some(walk_to(space, process, state, &|state| parents[&state], true)?);
            return Ok(Restricted { open_channels, deadlock });
        }

        for edge in silent {
            parents.entry(edge.to.state).or_insert_with(|| {
                queue.push(edge.to.state);
                state
            });
        }
        at += 1;
    }
    Ok(Restricted { open_channels, deadlock: None })
}

fn explore_in(space: &mut Space<'_>, process: Process) -> Exploration {
    let program = space.program;
    let mut transitions = 0;
    let mut deadlocks = 0;
    let mut first = None;
    let mut parents = vec![0];
    let mut stop = space.start(process).err();

    for state in 0.. {
        if stop.is_some() || state as usize == space.states.len() {
            break;
        }
        match space.edges(state) {
            Ok(edges) if edges.is_empty() && !Stepper::new(program).has_ended(space.states.get(state)) => {
                deadlocks += 1;
                first = first.or(Some(state));
            }
            Ok(edges) => transitions += edges.len() as u64,
            Err(why) => stop = Some(why),
        }
        parents.resize(space.states.len(), state);
    }

    // The search has computed the moves of these states before, so the walk cannot fail.
    let deadlock =
        first.and_then(|last| walk_to(space, process, last, &|state| parents[state as usize], false).ok());
    Exploration { states: space.states.len() as u64, transitions, deadlocks, deadlock, stop }
}

/// Follows the parents of a state from the start, with silent moves only if `is_silent`.
fn walk_to(
    space: &Space<'_>,
    process: Process,
    last: u32,
    parent: &dyn Fn(u32) -> u32,
    is_silent: bool,
) -> Result<Walk, Stop> {
    let back = std::iter::successors(Some(last), |state| (*state != 0).then(|| parent(*state)));
    let back: Vec<_> = back.map(|state| space.states.get(state)).collect();
    let choose = |taken: usize, next: &[(Step, Position)]| {
        let target = back[back.len().checked_sub(taken + 2)?];
        next.iter()
            .position(|(step, position)| position.words == **target && (!is_silent || step.label == "t"))
    };
    walk(space.program, process, &choose)
}

/// A state, with the names under which it is shown.
struct Position {
    words: Vec<u32>,
    names: Names,
}

/// Gets the number of moves taken and the possible moves, and returns the index of the next one.
type Choose<'a> = &'a dyn Fn(usize, &[(Step, Position)]) -> Option<usize>;

fn walk(program: &Program, process: Process, choose: Choose<'_>) -> Result<Walk, Stop> {
    let globals = program.globals_of(&[process]);
    let mut stepper = Stepper::new(program);
    let start = stepper.start(process.0)?;
    let mut at = arrive(program, &Names::default(), &stepper.opened, start);
    let start = at.names.state(program, &at.words);
    let mut taken = Vec::new();

    loop {
        let mut stepper = Stepper::new(program);
        let mut next: Vec<(Step, Position)> = Vec::new();
        for found in stepper.moves(&at.words, &globals)? {
            let mut names = at.names.clone();
            let label = names.label(program, &found.label);
            // The message may have a name from a restriction that this move has opened.
            let mut in_message = names.clone();
            in_message.private.extend(stepper.opened.iter().map(|variable| (*variable).to_owned()));
            let message = (!found.message.is_empty()).then(|| in_message.output(program, &found.message));
            let position = arrive(program, &names, &stepper.opened, found.to);
            let step = Step { label, message, process: position.names.state(program, &position.words) };
            if next.last().is_none_or(|(last, _)| *last != step) {
                next.push((step, position));
            }
        }

        let Some(choice) = choose(taken.len(), &next).filter(|choice| *choice < next.len()) else {
            return Ok(Walk { start, taken, next: next.into_iter().map(|(step, _)| step).collect() });
        };
        let step;
        (step, at) = next.swap_remove(choice);
        taken.push(step);
    }
}

/// A private name keeps its spelling from state to state. A new one is spelt like its variable, with a number
/// if that is taken.
fn arrive(program: &Program, before: &Names, opened: &[&str], state: Normal) -> Position {
    let mut names = Names { private: Vec::new(), ..before.clone() };
    names.fresh = state.fresh.iter().map(|name| before.fresh[(name - FRESH) as usize].clone()).collect();
    let old = |name: &u32| before.private.get((name - PRIVATE) as usize);
    let mut taken: Vec<String> = state.private.iter().filter_map(old).cloned().collect();
    for name in &state.private {
        names.private.push(old(name).cloned().unwrap_or_else(|| {
            let spelt = program.unused(opened[(name - PRIVATE) as usize - before.private.len()], &taken);
            taken.push(spelt.clone());
            spelt
        }));
    }
    Position { words: state.words, names }
}
