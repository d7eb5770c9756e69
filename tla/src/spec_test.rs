//! Model-based testing: takes each transition of a TLA+ model on the user's code, and compares the states.
//!
//! This file has the builder `SpecTest`. The module `graph` computes the model's transitions, `cover` chooses
//! paths that cover them, and `walk` executes each path. The steps go either to the user's `Driver`, which
//! wraps the code under test, or to a `TraceWriter`, which saves them as files. `shrink` minimises a path on
//! which the code and the model differ.
use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use crate::{
    Module, Options, Report, TlaError,
    store::Store,
    translate::{Purpose, translate, with_a_deep_stack},
};
use driver::DrivenSystem;
use graph::Graph;
use traces::TraceWriter;
use walk::{Halt, Walk};

mod driver;
pub use driver::{Driver, DriverError};
mod step;
pub use step::Step;
mod results;
pub use results::{Coverage, Difference, Mismatch, TestError};
mod naming;
mod graph;
mod walk;
mod cover;
mod shrink;
mod traces;
mod simulation;
pub use simulation::Simulation;

/// Tests code against a TLA+ spec, by taking every transition of the model.
///
/// ```no_run
/// use serde_json::{Value, json};
/// use synod_tla::{Driver, DriverError, SpecTest, Step};
///
/// struct Stack(Vec<u8>);
///
/// impl Driver for Stack {
///     fn apply(&mut self, step: &Step) -> Result<(), DriverError> {
///         match step.action() {
///             "Push" => self.0.push(step.arg(0)?),
///             "Clear" => self.0.clear(),
///             _ => return Err(step.unknown()),
///         }
///         Ok(())
///     }
///
///     fn state(&mut self) -> Result<Value, DriverError> {
///         Ok(json!({"stack": self.0}))
///     }
/// }
///
/// let coverage = SpecTest::new("spec/Stack.tla").run(|_| Ok(Stack(Vec::new())))?;
/// assert!(coverage.is_complete(), "{coverage}");
/// # Ok::<(), synod_tla::TestError>(())
/// ```
///
/// The test ignores the invariants and properties of the cfg. [`Module::check`] checks those.
///
/// # Names of steps
///
/// `Next == \E n \in Node : Send(n) \/ Tick` gives the driver `Send(n1)` or `Tick`, and
/// `Next == Guard /\ (A \/ B)` gives it `A` or `B`. A disjunct without a name gets that of the enclosing
/// definition. `Put == \E v \in Value : x' = v` is one step `Put` for each `v`, and `step.var("x")` reads the
/// result that the test aims at. [`actions`](Self::actions) selects other names.
///
/// # If the spec allows several results
///
/// - The closure of `run` is asked for each initial state, and reads it with `initial.var("x")`. It may also
///   start in any other of them.
/// - A result outside a `CONSTRAINT` is accepted, and ends the path.
/// - If the driver's `state` does not tell the results apart, the test tracks all that fit, and applies only
///   actions that each of them enables. A step that fits several transitions counts for none.
/// - A failure names a `CHOOSE` that had several candidates, because the code may have taken another one.
///
/// `Coverage` prints the share of transitions that were taken. The test counts up to four transitions for
/// each allowed step, and beyond that gives the share as an upper bound.
#[derive(Clone, Debug)]
#[must_use]
pub struct SpecTest {
    tla: PathBuf,
    cfg: Option<String>,
    actions: Vec<String>,
    seed: u64,
    max_steps: usize,
    depth: usize,
    options: Options,
    replay: Option<Report>,
}

impl SpecTest {
    /// Names the module. Under `cargo test`, a relative path starts at the folder of the package.
    pub fn new(tla: impl AsRef<Path>) -> Self {
        SpecTest {
            tla: tla.as_ref().into(),
            cfg: None,
            actions: Vec::new(),
            seed: 0,
            max_steps: 200_000,
            depth: 100,
            options: Options::default(),
            replay: None,
        }
    }

    /// Names the cfg, as for [`Module::find`].
    pub fn cfg(self, cfg: &str) -> Self {
        SpecTest { cfg: Some(cfg.into()), ..self }
    }

    /// Names each step after the innermost of these definitions that it passes through. Other steps keep
    /// their names.
    ///
    /// For example, `MCSend(n) == Bound /\ Send(n)` reaches the driver as `MCSend`, unless `Send` is listed
    /// here.
    pub fn actions(self, names: impl IntoIterator<Item = impl Into<String>>) -> Self {
        SpecTest { actions: names.into_iter().map(Into::into).collect(), ..self }
    }

    /// Sets the seed for the order of the transitions, and for the sample of a large model. The default is 0.
    pub fn seed(self, seed: u64) -> Self {
        SpecTest { seed, ..self }
    }

    /// Limits the steps of all paths together, where making an object is a step too. A model that needs more
    /// is sampled: half of the steps cover the transitions near the initial states, and half go to random
    /// walks. The default is 200,000.
    pub fn max_steps(self, max_steps: usize) -> Self {
        SpecTest { max_steps, ..self }
    }

    /// Sets the length of the random walks through a sampled model. The default is 100 steps.
    pub fn depth(self, steps: usize) -> Self {
        SpecTest { depth: steps.max(1), ..self }
    }

    /// Limits the memory for the states and transitions of the model. The default is 1 GiB.
    pub fn memory(self, bytes: usize) -> Self {
        SpecTest { options: self.options.memory(bytes), ..self }
    }

    /// Reports progress, as [`Options::progress`] does.
    pub fn progress(self, after: Duration, on_progress: fn(&str)) -> Self {
        SpecTest { options: self.options.progress(after, on_progress), ..self }
    }

    /// Takes only the counterexample of this report. Then [`run`](Self::run) succeeds if the code follows it
    /// to its last state.
    ///
    /// The report comes from [`Module::check`]. `Ok` means that the code reaches the witness, or has the
    /// spec's bug. [`TestError::Diverged`] means that it took another result that the spec allows. The loop
    /// of a liveness counterexample is taken once.
    pub fn replay(self, report: &Report) -> Self {
        SpecTest { replay: Some(report.clone()), ..self }
    }

    /// Runs the test. `new_driver` makes a fresh object for each path, and may read the initial state with
    /// [`Step::var`].
    ///
    /// All objects live on one thread that the test starts. They need not be `Send`, and may block on an
    /// async runtime.
    ///
    /// # Errors
    /// The code does not follow the spec, or the built-in engine cannot evaluate the model, or there is
    /// nothing to test.
    pub fn run<D: Driver>(
        &self,
        new_driver: impl FnMut(&Step) -> Result<D, DriverError> + Send,
    ) -> Result<Coverage, TestError> {
        self.with_graph(|graph| {
            let mut system = DrivenSystem::new(new_driver, &graph.model.spec.vars);
            let mut walk = Walk::new(graph, &mut system, self);
            match walk.run() {
                // The result also lists the spec's variables that the driver did not always report, and that
                // were then not compared.
                Ok(coverage) => Ok(system.with_unobserved_variables(coverage)),
                Err(Halt::Error(error)) => Err(error),
                // The code has departed from the model.
                Err(Halt::Deviation(deviation)) => Err(TestError::Mismatch(walk.mismatch(deviation)?.into())),
            }
        })
    }

    /// Writes the paths of the test into a folder as `CFG-000001.itf.json` and so on, in the Informal Trace
    /// Format of Apalache and Quint.
    ///
    /// The files replace all earlier traces of the same cfg. Other files stay.
    ///
    /// A function is written as a list if its keys are always `1..n`, as a record if they are always
    /// identifiers and it is never empty, and otherwise as a `#map`.
    ///
    /// # Errors
    /// The built-in engine cannot evaluate the model, or the model has no transition, or a file cannot be
    /// written.
    pub fn write_traces(&self, folder: impl AsRef<Path>) -> Result<Coverage, TestError> {
        let folder = folder.as_ref();
        self.with_graph(|graph| {
            let mut traces = TraceWriter::new(folder, &graph, self)?;
            let coverage = Walk::new(graph, &mut traces, self).run().map_err(|halt| match halt {
                Halt::Error(error) => error,
                Halt::Deviation(_) => unreachable!("a trace takes each step that it is given"),
            })?;
            traces.publish().map(|()| coverage)
        })
    }

    /// Sets the engine's options, such as its time limit.
    #[doc(hidden)]
    pub fn options(self, options: Options) -> Self {
        SpecTest { options, ..self }
    }

    /// Loads the spec, and runs `work` on its state graph, on a thread whose stack is large enough for the
    /// recursive evaluator.
    fn with_graph<T: Send>(
        &self,
        work: impl FnOnce(Graph<'_>) -> Result<T, TestError> + Send,
    ) -> Result<T, TestError> {
        let module = Module::find(&self.tla, self.cfg.as_deref())?;
        module.check_sources()?;
        with_a_deep_stack(&module.tla, || {
            // The spec is translated as for a model check.
            let model = translate(&module.tla, &module.cfg, Purpose::Model)?;
            if let Some(at) = &model.draws_at {
                return Err(at
                    .unsupported(
                        r"RandomElement in a test, since the code may draw another element; write `\E`",
                    )
                    .into());
            }
            work(Graph::new(&model, &Store::new(), &module, self)?)
        })
    }

    fn model_error(&self, why: impl Into<String>) -> TestError {
        TlaError::BadModule { path: self.tla.clone(), why: why.into() }.into()
    }
}
