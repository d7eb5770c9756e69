//! Runs with scripted faults, whose outcome is judged at the end. No script names a message or a timer, so
//! each suits any design.
use std::{cell::Cell, collections::BTreeMap, ops::Range, rc::Rc, time::Duration};

use raft_project::{Index, RoleName, Term, View};
use synod_lab::{
    Algorithm, Answer, Durable, Effect, NodeId, Nodes, Observer, Place, Step, StepKind, Violation, scenario,
    weight,
};
use synod_simulator::{Config, LivenessGoal};
use synod_teaching_judge::{CLAIM, Trial, Verdict, timed};

use crate::{
    causality::Causality,
    erased::Disk,
    hosted::Hosted,
    invariants::FRESH_READS,
    milestone::Milestone,
    rules::cite,
    simulated::MyRaft,
    timers::{ELECTION_TIMER, Timers},
};

pub(crate) const JSON: &str = "Data Fits JSON";

const NO_LEADER: &str = "the script could not inject its first fault, because no server was the leader then";

/// A run. Its times are seconds.
pub(crate) struct Script<'a> {
    /// The seeds take these sizes in turn.
    pub(crate) sizes: &'a [u32],
    /// The rules and calls of a scenario. `MINORITY` stands for the leader and as many followers as leave a
    /// majority.
    pub(crate) scenario: &'a str,
    /// The pause between a client's calls, in milliseconds. With `None`, only the scenario makes calls.
    pub(crate) think: Option<Range<u64>>,
    /// The run's [`Record`] compares the time up to here with the time after it.
    pub(crate) mark: u64,
    pub(crate) end: u64,
    /// Whether the rule for the election timer is checked. Few scripts do that, so that a mistake in it costs
    /// few points.
    pub(crate) checks_timers: bool,
    /// Changes the settings of the simulator and of the servers.
    pub(crate) adjust: fn(&mut Config, &mut raft_project::Config),
}

/// A run without faults and without calls.
pub(crate) const IDLE: Script<'static> = Script {
    sizes: &[3, 4, 5, 7],
    scenario: "",
    think: None,
    mark: 3,
    end: 8,
    checks_timers: false,
    adjust: |_, _| {},
};

/// Returns the lines of a scenario for a write at this millisecond and server.
pub(crate) fn call(at: u32, node: u32) -> String {
    format!("[[call]]\nat = '{at}ms'\nwho = 'n{node}'\nrequest = 'x=1'\n")
}

/// What happened before the mark, or after it.
#[derive(Clone, Default)]
pub(crate) struct Period {
    /// The views at its end.
    pub(crate) views: BTreeMap<NodeId, View>,
    pub(crate) messages: usize,
    pub(crate) answers: usize,
    /// The largest state that a disk has held, in bytes.
    pub(crate) disk_bytes: usize,
}

impl Period {
    /// Returns the terms of the servers that take themselves for leaders at its end.
    pub(crate) fn led_terms(&self) -> Vec<Term> {
        self.views
            .values()
            .filter(|view| view.role == RoleName::Leader)
            .map(|view| view.current_term)
            .collect()
    }

    pub(crate) fn most_applied(&self) -> Index {
        self.views.values().map(|view| view.last_applied).max().unwrap_or(0)
    }
}

#[derive(Default)]
pub(crate) struct Record {
    pub(crate) before: Period,
    pub(crate) after: Period,
    mark: Duration,
    members: usize,
    causality: Causality,
    timers: Option<Timers>,
    last_step: Rc<Cell<u64>>,
    /// Disks are weighed only if there are snapshots, because that takes a step for each entry.
    disks: BTreeMap<NodeId, Disk>,
}

impl Script<'_> {
    /// Plays the script with this many seeds. `claim` says what is wrong with a run.
    pub(crate) fn play(
        &self,
        trial: &Trial,
        seeds: u64,
        claim: impl Fn(&Record) -> Result<(), String>,
    ) -> Verdict {
        trial.seeds(seeds).zip(self.sizes.iter().cycle()).try_for_each(|(seed, &nodes)| {
            let (mut run, mut settings) = (self.run(seed, nodes)?, MyRaft::config(nodes));
            (self.adjust)(&mut run, &mut settings);
            let last_step = Rc::new(Cell::new(0));
            let play = |run| {
                let record = Record {
                    mark: Duration::from_secs(self.mark),
                    members: nodes as usize,
                    timers: self.checks_timers.then(Timers::default),
                    last_step: last_step.clone(),
                    ..Record::default()
                };
                timed::<MyRaft, _>(run, settings.clone(), record, |record, outcome| {
                    let claimed = match outcome.idle_rules[..] {
                        [1, ..] => Err(NO_LEADER.to_owned()),
                        _ => claim(&record),
                    };
                    claimed.map_err(|why| Violation::new(CLAIM, why))
                })
            };
            let mut verdict = play(run.clone());
            // A diagram replays the run without the record's checks, so only a limit makes it end where they
            // have failed.
            if verdict.as_ref().is_err_and(|it| matches!(it.property(), Some(ELECTION_TIMER | FRESH_READS))) {
                run.set_knob("max_steps", &last_step.get().to_string()).map_err(|error| error.to_string())?;
                verdict = play(run).and(verdict);
            }
            verdict.map_err(cite)
        })
    }

    fn run(&self, seed: u64, nodes: u32) -> Result<Config, String> {
        let followers = ", \"follower\"".repeat((nodes as usize - 1) / 2 - 1);
        let rules = self.scenario.replace("MINORITY", &format!("[\"leader\"{followers}]"));
        let text = format!("name = \"script\"\nheal_at = \"99%\"\n{rules}");
        let scenario = scenario::<MyRaft>(&text).map_err(|error| error.to_string())?;
        let safety = Duration::from_secs(self.end);
        let liveness = LivenessGoal { operations: 0, within: safety };
        let mut run =
            Config { nodes, clients: 4, operations: u64::MAX, safety, liveness, ..Config::new(seed) };
        run.client.think = match &self.think {
            Some(think) => Duration::from_millis(think.start)..Duration::from_millis(think.end),
            None => 2 * safety..3 * safety,
        };
        Ok(run.with_scenario(scenario))
    }
}

impl Observer<Hosted> for Record {
    fn observe(&mut self, step: &Step<'_, Hosted>, nodes: Nodes<'_, Hosted>) -> Result<(), Violation> {
        self.last_step.set(step.number);
        if Milestone::Replication.is_reached() {
            self.causality.check(step, self.members)?;
        }
        if let Some(timers) = &mut self.timers {
            timers.check(step, nodes).map_err(|why| Violation::new(ELECTION_TIMER, why))?;
        }
        // Only real nodes and files need JSON, so a student would otherwise learn this at the very end.
        if step.number % 16 == 0
            && let Err(error) = serde_json::to_vec(step.what.effects())
        {
            return Err(Violation::new(
                JSON,
                format!("a message or a record cannot be written as JSON: {error}"),
            ));
        }
        let is_before = Duration::from_nanos(step.at.0) < self.mark;
        let period = if is_before { &mut self.before } else { &mut self.after };
        if let StepKind::Returned { answer, .. } = &step.what {
            period.answers += usize::from(matches!(**answer, Answer::Done(_)));
        }
        let Place::Node(id) = step.place else { return Ok(()) };
        let Some(server) = nodes.get(id) else { return Ok(()) };
        if let StepKind::Booted { durable, .. } = step.what
            && server.config.snapshot_after.is_some()
        {
            self.disks.insert(id, durable.cloned().unwrap_or_default());
        }
        for effect in step.what.effects() {
            match (effect, self.disks.get_mut(&id)) {
                (Effect::Send(to, _), _) => period.messages += usize::from(*to != id),
                (Effect::Persist(record), Some(disk)) => {
                    disk.apply(record);
                    period.disk_bytes = period.disk_bytes.max(weight(disk));
                }
                _ => {}
            }
        }
        period.views.insert(id, server.view);
        // A server that takes no step after the mark keeps its view.
        self.after.views.insert(id, server.view);
        Ok(())
    }
}
