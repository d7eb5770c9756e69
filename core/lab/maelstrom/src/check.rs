//! Model checking of a stepped program: every order of its messages, timers and faults within a budget.
//!
//! The program returns its state with each step and accepts any earlier state back, so `synod-model-check`
//! can explore it like a node in Rust. The search is breadth first, so a counterexample is a shortest one.
//! `docs/any-language.md` is the guide.
//!
//! The program's steps are cached, and the model's nodes reach that cache through the thread-local
//! `SEARCH_CONTEXT`. To detect lost updates, the checker lets the cluster recover without faults, and then
//! sends each node a last read.
//!
//! That recovery is one schedule, so a node that needs more rounds than it has is reported as wrong. Two
//! replies to one request are compared only if the step that receives it sends both.
//!
//! A timer may expire at any moment. A crash may lose the latest records if no message that followed them has
//! arrived. Sets, counters and logs must spread their values from every quiet state, within 2,000 rounds of
//! timers.
mod steps;
mod clients;
mod model;
mod ending;
mod display;

use std::{collections::HashMap, path::Path};

use synod_lab_programs::{Launch, Stopped, stepped::Session};
pub use synod_model_check::{Budget, Counts};
use synod_model_check::{Cluster, Engine, Limits, Promise, Scope};

pub use self::steps::Exchange;
use self::{
    clients::Clients,
    model::{Invariants, NO_LAST_READ, NodeState, SEARCH_CONTEXT, STEP_FAILS, SearchContext},
    steps::StepCache,
};
use crate::{Test, Verdict};

/// How far a check goes.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    /// The most requests, timers and faults on one path. Clients never retry, so `retries` is ignored.
    pub budget: Budget,
    /// The search gives up after about this many states.
    pub most_states: u64,
}

/// The result of a model check.
#[derive(Clone, Debug, Default)]
pub struct Checked {
    /// The size of the search.
    pub counts: Counts,
    /// The number of different steps that the program took.
    pub steps: usize,
    /// The reason for a verdict other than [`Verdict::Valid`], with that verdict.
    pub problem: Option<(Verdict, String)>,
    /// The property that the clients' history violates.
    pub violated: Option<String>,
    /// The events of a shortest path to the problem, one sentence each.
    pub path: Vec<String>,
    /// The sentences about the recovery and the last reads, if the problem showed only there.
    pub ending: Vec<String>,
    /// The flaws in the form of replies that leave their meaning clear.
    pub warnings: Vec<String>,
}

impl Checked {
    /// Returns the verdict.
    pub fn verdict(&self) -> Verdict {
        self.problem.as_ref().map_or(Verdict::Valid, |(verdict, _)| *verdict)
    }

    fn not_run(problem: (Verdict, String)) -> Checked {
        Checked { problem: Some(problem), ..Checked::default() }
    }
}

impl Test {
    /// Model-checks the test's program. Its stderr is appended to `log`. `progress` gets the counts now and
    /// then.
    pub fn check(&self, bounds: Bounds, log: Option<&Path>, progress: &(dyn Fn(Counts) + Sync)) -> Checked {
        let folder = match self.working_folder() {
            Ok(folder) => folder,
            Err(error) => return Checked::not_run((Verdict::Broken, error.to_string())),
        };
        let launch = Launch {
            command: self.command.clone(),
            folder: folder.as_ref().map(|folder| folder.path().to_owned()),
            environment: Vec::new(),
            seed: 0,
            stderr: log.map(Path::to_owned),
            records: Vec::new(),
            step_timeout: self.step_timeout,
        };
        let start = |is_first: bool| {
            let stderr = launch.stderr.clone().filter(|_| is_first);
            let mut session = Session::start(&Launch { stderr, ..launch.clone() })?;
            Ok(Box::new(move |message: &str, extra: &str| session.exchange(message, extra)) as Exchange)
        };
        self.search(bounds, &start, progress).unwrap_or_else(Checked::not_run)
    }

    /// Model-checks the program that `start` starts. `start` returns a function that sends the process one
    /// input and reads its output. Its argument is true for the process of the search, and false for a second
    /// one that repeats the steps to check determinism.
    pub fn check_with(
        &self,
        bounds: Bounds,
        start: &dyn Fn(bool) -> Result<Exchange, Stopped>,
        progress: &(dyn Fn(Counts) + Sync),
    ) -> Checked {
        self.search(bounds, start, progress).unwrap_or_else(Checked::not_run)
    }

    fn search(
        &self,
        Bounds { budget, most_states }: Bounds,
        start: &dyn Fn(bool) -> Result<Exchange, Stopped>,
        progress: &(dyn Fn(Counts) + Sync),
    ) -> Result<Checked, (Verdict, String)> {
        let start = |is_first| {
            start(is_first).map_err(|why| (Verdict::Broken, format!("{} {why}", self.command[0].display())))
        };
        let no_requests =
            || format!("the model checker has no requests for the workload {}", self.workload.name());
        let clients = Clients::of(self).ok_or_else(|| (Verdict::Unknown, no_requests()))?;
        let start_search_process = || start(true);
        let start_replay_process = || start(false);
        let mut steps = StepCache::new(start_search_process()?, &self.nodes);
        let description = "";
        let mut scope = Scope::new(
            "maelstrom",
            description,
            self.nodes.len() as u32,
            (),
            Budget { retries: 0, ..budget },
        );
        // The model holds only the ids that the requests have in the step cache.
        for script in &clients.scripts {
            scope.scripts.push(script.iter().map(|request| steps.intern(request.clone())).collect());
        }
        let scripts = scope.scripts.clone();

        let verdict_cache = HashMap::new();
        SEARCH_CONTEXT.set(Some(SearchContext { steps, clients, verdicts: verdict_cache }));
        // This checks the clients' history alone: with an empty list of nodes, `judge` adds no last reads.
        let history_check =
            Promise { name: "The history is valid", judge: |calls| model::judge(calls, Vec::new()).err() };
        let limits = Limits { states: Some(most_states), ..Limits::default() };
        // The search context is thread-local.
        let threads = 1;
        let result = Cluster::<NodeState, Invariants>::new(scope, Some(history_check)).check(
            Engine::Bfs,
            threads,
            &limits,
            &|counts| {
                progress(counts);
                true
            },
        );
        let SearchContext { mut steps, clients, .. } =
            SEARCH_CONTEXT.take().expect("the search leaves its context in place");
        let result = result.map_err(|error| (Verdict::Unknown, error.to_string()))?;

        let mut checked =
            Checked { counts: result.counts, steps: steps.executed.len(), ..Checked::default() };
        // A second process repeats the steps. If any differs, the program has hidden state, and no result of
        // the search counts.
        if let Some(difference) = steps.repeat(start_replay_process()?) {
            let remedy = "Keep all state in the node's state, take time and random numbers from the library, and sort \
                          what comes out of a hash table";
            checked.problem =
                Some((Verdict::Unknown, format!("the program is not deterministic: {difference}. {remedy}")));
            return Ok(checked);
        }
        checked.warnings = clients.warnings.iter().map(|(kind, text)| format!("{kind}: {text}")).collect();
        if let Some(counterexample) = &result.counterexample {
            checked.path = display::describe_actions(&steps, &scripts, &counterexample.actions);
            let violation_message = counterexample.violation.message();
            checked.ending = violation_message.lines().map(str::to_owned).collect();
        }
        // The violated property is `STEP_FAILS` if the program failed in a step, and `NO_LAST_READ` if a node
        // left its last read unanswered. Any other text is a finding of the workload's checker.
        let property = result.counterexample.as_ref().map(|it| &*it.violation.property);
        checked.problem = match (property, steps.failure) {
            (Some(STEP_FAILS) | None, Some(failure)) if failure.verdict == Verdict::Unknown => {
                Some((Verdict::Unknown, format!("the program cannot be model-checked: {}", failure.sentence)))
            }
            (Some(STEP_FAILS) | None, Some(failure)) => Some((failure.verdict, failure.sentence)),
            (Some(NO_LAST_READ), _) => Some((
                Verdict::Unknown,
                "a node does not serve its last read, so the nodes may differ".into(),
            )),
            (Some(finding), _) => Some((Verdict::Invalid, finding.into())),
            (None, None) if !result.is_exhausted => {
                let why = "the search reached its limit without a violation; lower the budget, or raise --max-states";
                Some((Verdict::Unknown, why.into()))
            }
            // A complete search without a violation may still prove too little, for example if no request was
            // served.
            (None, None) => clients.inconclusive_reason().map(|why| (Verdict::Unknown, why)),
        };
        let violation =
            clients.violations.into_iter().find(|(message, _)| Some(message.as_str()) == property);
        Ok(Checked { violated: violation.map(|(_, property)| property), ..checked })
    }
}
