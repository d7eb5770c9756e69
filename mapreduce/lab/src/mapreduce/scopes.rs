//! The model checker's scopes for MapReduce, and the invariants that it checks at each step.
use synod_mapreduce::{
    Books, Config, MapReduceEvent, invariants,
    text::{CRASHES_MAP, Program, TextJob},
};
use synod_model_check::{Budget, Moment, Opening, Scope, Seen, Watch};
use synod_protocol::{Algorithm as _, Effect, Violation};

use super::{COORDINATOR, MapReduce, MapReduceNode};
use crate::explore::Explored;

impl Explored for MapReduce {
    type Memory = Memory;

    /// Running a task takes a timer, and so does the expiry of a lease. A job of a map and a reduce task
    /// needs two timers, so one with three can lose a worker.
    fn scopes() -> Vec<Scope<MapReduceNode>> {
        let timers = |timers| Budget { timers, ..Budget::default() };
        vec![
            scope(
                "small",
                "a map and a reduce task, and a worker that may be declared dead",
                &["to be"],
                timers(4),
            ),
            scope(
                "crash",
                "the same, and any node may crash: the coordinator recovers, and a worker loses its regions",
                &["to be"],
                Budget { crashes: 1, ..timers(3) },
            ),
            scope("splits", "two map tasks at a time", &["to be", "or not to be"], timers(4)),
            scope(
                "poison",
                "a record that makes the map function crash until it is skipped",
                &[CRASHES_MAP],
                timers(4),
            ),
        ]
    }
}

/// Two workers are free, and the client has asked for a count of the words in these lines, one in each split.
fn scope(name: &'static str, about: &'static str, lines: &[&str], budget: Budget) -> Scope<MapReduceNode> {
    let splits = lines.iter().map(|line| vec![(*line).to_owned()]).collect();
    let config = Config { backup_after: None, ..MapReduce::config(3) };
    Scope {
        opening: vec![Opening::Settle, Opening::Call(0, COORDINATOR)],
        scripts: vec![vec![TextJob { program: Program::WordCount, splits, partitions: 1 }]],
        ..Scope::new(name, about, 3, config, budget)
    }
}

const FINISHED: &str = "a job is over";
const LOST: &str = "a worker is taken for dead";
const AGAIN: &str = "a completed map task has to run again";
const FENCED: &str = "somebody for whom nobody waits says how it went";
const SKIPPED: &str = "a record has killed an attempt";
const READ: &str = "a reduce task has all its regions";

/// The checker's own account of the coordinator's records, which rejects a record that breaks a rule. It
/// follows from the coordinator's durable state as long as that is correct, so it adds no states to the
/// search.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Memory(Books);

impl Watch<MapReduceNode> for Memory {
    const ALWAYS: &'static [&'static str] = invariants::PROPERTIES;
    const SOMETIMES: &'static [&'static str] = &[FINISHED, LOST, AGAIN, FENCED, SKIPPED, READ];

    fn watch(&mut self, moment: &Moment<'_, MapReduceNode>, seen: &mut Seen) -> Result<(), Violation> {
        if let Some(coordinator) = moment.after.coordinator() {
            // The coordinator has just booted.
            if moment.before.is_none() {
                self.0 = Books::recovered(coordinator.ledger());
            }
            for effect in moment.effects {
                if let Effect::Persist(record) = effect {
                    self.0.add(record)?;
                }
            }
        }
        let nodes = || moment.others().chain([(moment.node, moment.after)]);
        if let Some(coordinator) = nodes().find_map(|(_, node)| node.coordinator()) {
            let worker = |id| nodes().find(|(node, _)| *node == id).and_then(|(_, node)| node.worker());
            invariants::check_leases(coordinator)?;
            invariants::check_ledger(coordinator.ledger(), worker)?;
        }
        for event in moment.events() {
            match event {
                MapReduceEvent::Finished { .. } => seen.see(FINISHED),
                MapReduceEvent::LostWorker { maps, .. } => {
                    seen.see(LOST);
                    if *maps > 0 {
                        seen.see(AGAIN);
                    }
                }
                MapReduceEvent::FencedOff { .. } => seen.see(FENCED),
                MapReduceEvent::Killed { .. } => seen.see(SKIPPED),
                MapReduceEvent::HasRead { .. } => seen.see(READ),
                _ => {}
            }
        }
        Ok(())
    }
}
