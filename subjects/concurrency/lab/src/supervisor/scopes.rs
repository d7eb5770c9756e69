//! The trees that the model checker explores. Clients may crash any process, and any timer may fire at any
//! moment.
use std::time::Duration;

use synod_concurrency::{Command, Config, Phase, Process, Request, Restart, Strategy, at_rest};
use synod_model_check::{Budget, Moment, Opening, Scope, Search, Seen, Watch};
use synod_protocol::{Node, Violation};

use super::{Supervisor, coverage};
use crate::explore::Explored;

impl Explored for Supervisor {
    type Memory = Memory;

    fn scopes() -> Vec<Scope<Process>> {
        let flat = |strategy| {
            let mut config = Config::with_parents(&[1, 1, 1]);
            config.place(1).strategy = strategy;
            config.place(1).intensity = 2;
            config
        };
        let mut types = flat(Strategy::OneForAll);
        types.place(3).restart = Restart::Transient;
        types.place(4).restart = Restart::Temporary;
        let mut orphan = Config::with_parents(&[1, 1, 2]);
        orphan.place(1).strategy = Strategy::OneForAll;
        orphan.place(2).shutdown = Some(Duration::from_secs(1));
        orphan.place(4).cleanup = Duration::from_secs(2);
        let crash = Command::Crash;
        let finish = Command::Finish;
        vec![
            scope(
                "nested",
                "two crashes in a tree of two supervisors",
                Config::with_parents(&[1, 1, 2]),
                &[crash; 2],
                1,
            ),
            scope(
                "one-for-all",
                "two crashes among three workers",
                flat(Strategy::OneForAll),
                &[crash; 2],
                1,
            ),
            scope("rest-for-one", "the same with rest_for_one", flat(Strategy::RestForOne), &[crash; 2], 1),
            scope("types", "a normal exit and a crash, with each restart type", types, &[finish, crash], 0),
            scope(
                "orphan",
                "a supervisor has a time limit, and its worker is slow to stop",
                orphan,
                &[crash],
                2,
            ),
        ]
    }
}

/// Builds a scope that begins once the whole tree has started. Each command has a client of its own, and goes
/// to any node. At most `timers` timers fire.
fn scope(
    name: &'static str,
    about: &'static str,
    config: Config,
    commands: &[Command],
    timers: u8,
) -> Scope<Process> {
    let budget = Budget { requests: commands.len() as u8, timers, ..Budget::default() };
    Scope {
        opening: vec![Opening::Settle],
        scripts: commands.iter().map(|&command| vec![Request { command, place: None }]).collect(),
        ..Scope::new(name, about, config.tree.len() as u32, config, budget)
    }
}

/// Adapts the algorithm's invariants to the model checker.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Memory(synod_concurrency::Watch);

const AT_REST: &str = "At Rest";

impl Watch<Process> for Memory {
    const ALWAYS: &'static [&'static str] =
        &["One Life", "Start Order", "Stop Order", "Temporary Once", "Intensity", "No Orphan", AT_REST];
    const SOMETIMES: &'static [&'static str] = coverage::NAMES;

    fn watch(&mut self, moment: &Moment<'_, Process>, seen: &mut Seen) -> Result<(), Violation> {
        moment.effects.iter().filter_map(coverage::reached).for_each(|name| seen.see(name));
        let at = |place| moment.others().find(|(id, _)| *id == place).map(|(_, process)| process);
        self.0.step(moment.after, moment.effects, &at)
    }

    fn not_checked(property: &str, search: &Search<'_>) -> Option<&'static str> {
        (property == AT_REST && !search.has_settled).then_some("no state has all signals delivered")
    }

    /// No signal is in flight, so only a worker's cleanup can keep the tree from being quiescent.
    fn settled(&self, nodes: &mut dyn Iterator<Item = &Process>) -> Result<(), Violation> {
        let all: Vec<&Process> = nodes.collect();
        if all.iter().any(|it| it.children().is_empty() && matches!(it.view().phase, Phase::Stopping(_))) {
            return Ok(());
        }
        let rule = "in the end no process may wait or be an orphan, and each permanent child must run";
        at_rest(&all).map_err(|message| Violation::new(AT_REST, format!("{message}; {rule}")))
    }
}
