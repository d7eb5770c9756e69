//! Runs with scripted faults, whose outcome is judged at the end. No script names a message or a timer, so
//! each suits any design.
use std::{cell::Cell, collections::BTreeMap, ops::Range, rc::Rc, time::Duration};

use synod_lab::{
    Algorithm, Answer, Durable, Effect, NodeId, Nodes, Observer, Place, Step, StepKind, Violation, readable,
    scenario, weight,
};
use synod_simulator::{Config, LivenessGoal};
use synod_teaching_judge::{CLAIM, Trial, Verdict, timed};

use super::{causality::Causality, erased::Disk, hosted::Hosted, milestone::Milestone, simulated::Yours};
use crate::algorithm::{self, RoleName, View, cite};

pub(crate) const JSON: &str = "Data Fits JSON";

const NO_LEADER: &str =
    "the test could not inject its first fault, because no server showed `Leader` at that time";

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
    /// Makes a further check of each step. Few scripts have one, so that a mistake in its rule costs few
    /// points.
    pub(crate) observer: fn() -> Box<dyn Observer<Hosted>>,
    /// The property that a wrong outcome violates.
    pub(crate) property: &'static str,
    /// Changes the settings of the simulator and of the servers.
    pub(crate) adjust: fn(&mut Config, &mut algorithm::Config),
}

/// A run without faults and without calls.
pub(crate) const IDLE: Script<'static> = Script {
    sizes: &[3, 4, 5, 7],
    scenario: "",
    think: None,
    mark: 3,
    end: 8,
    observer: || Box::new(()),
    property: CLAIM,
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
    /// The number of keys in each store at its end.
    pub(crate) keys: BTreeMap<NodeId, usize>,
    pub(crate) messages: usize,
    pub(crate) answers: usize,
    /// The largest state that a disk has held, in bytes.
    pub(crate) disk_bytes: usize,
}

impl Period {
    fn note_state(&mut self, id: NodeId, server: &Hosted) {
        self.views.insert(id, server.view);
        self.keys.insert(id, server.store().len());
    }

    /// Returns the views of the servers that show `Leader` at its end.
    pub(crate) fn leaders(&self) -> Vec<View> {
        self.views.values().filter(|view| view.role == RoleName::Leader).copied().collect()
    }

    pub(crate) fn most_applied(&self) -> usize {
        self.views.values().map(|view| view.last_applied).max().unwrap_or(0)
    }
}

pub(crate) struct Record {
    pub(crate) before: Period,
    pub(crate) after: Period,
    mark: Duration,
    members: usize,
    causality: Causality,
    observer: Box<dyn Observer<Hosted>>,
    /// The step in which one of this record's own checks has failed.
    failed_at: Rc<Cell<Option<u64>>>,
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
        for (seed, &nodes) in trial.seeds(seeds).zip(self.sizes.iter().cycle()) {
            self.play_seed(seed, nodes, &claim).map_err(cite)?;
        }
        Ok(())
    }

    fn play_seed(&self, seed: u64, nodes: u32, claim: &dyn Fn(&Record) -> Result<(), String>) -> Verdict {
        let mut run = self.run(seed, nodes)?;
        let mut settings = Yours::config(nodes);
        (self.adjust)(&mut run, &mut settings);

        let failed_at = Rc::new(Cell::new(None));
        let play = |run| {
            let record = Record {
                before: Period::default(),
                after: Period::default(),
                mark: Duration::from_secs(self.mark),
                members: nodes as usize,
                causality: Causality::default(),
                observer: (self.observer)(),
                failed_at: failed_at.clone(),
                disks: BTreeMap::new(),
            };
            timed::<Yours, _>(run, settings.clone(), record, |record, outcome| match outcome.idle_rules[..] {
                [1, ..] => Err(Violation::new(CLAIM, NO_LEADER)),
                _ => claim(&record).map_err(|why| Violation::new(self.property, why)),
            })
        };
        let verdict = play(run.clone());

        // A diagram replays the run without the record's checks, so only a limit makes it end where they have
        // failed.
        let Some(step) = failed_at.get() else { return verdict };
        run.set_knob("max_steps", &step.to_string()).map_err(|error| error.to_string())?;
        play(run).and(verdict)
    }

    fn run(&self, seed: u64, nodes: u32) -> Result<Config, String> {
        let followers = ", \"follower\"".repeat((nodes as usize - 1) / 2 - 1);
        let rules = self.scenario.replace("MINORITY", &format!("[\"leader\"{followers}]"));
        let text = format!("name = \"script\"\nheal_at = \"99%\"\n{rules}");
        let scenario = scenario::<Yours>(&text).map_err(|error| error.to_string())?;
        let safety = Duration::from_secs(self.end);
        let liveness = LivenessGoal::new(0, safety);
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
        self.check(step, nodes).inspect_err(|_| self.failed_at.set(Some(step.number)))?;
        self.count(step, nodes);
        Ok(())
    }
}

impl Record {
    fn check(&mut self, step: &Step<'_, Hosted>, nodes: Nodes<'_, Hosted>) -> Result<(), Violation> {
        if Milestone::Log.is_reached() {
            self.causality.check(step, self.members)?;
        }
        self.observer.observe(step, nodes)?;

        // Only real nodes and files need JSON, so a student would otherwise learn this at the very end.
        if step.number < 1_000 || step.number % 16 == 0 {
            for effect in step.what.effects() {
                if let Err(error) = serde_json::to_vec(effect) {
                    let message = format!(
                        "{} cannot be written as JSON: {error}. The keys of a map must be numbers, ids or strings",
                        readable(effect)
                    );
                    return Err(Violation::new(JSON, message));
                }
            }
        }
        Ok(())
    }

    fn count(&mut self, step: &Step<'_, Hosted>, nodes: Nodes<'_, Hosted>) {
        let is_before = Duration::from_nanos(step.at.0) < self.mark;
        let period = if is_before { &mut self.before } else { &mut self.after };
        if let StepKind::Returned { answer, .. } = &step.what {
            period.answers += usize::from(matches!(**answer, Answer::Done(_)));
        }

        let Place::Node(id) = step.place else { return };
        let Some(server) = nodes.get(id) else { return };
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

        period.note_state(id, server);
        // A server that takes no step after the mark keeps its state.
        self.after.note_state(id, server);
    }
}
