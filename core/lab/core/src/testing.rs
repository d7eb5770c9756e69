//! The entry points for tests: [`sweep`] injects faults, and [`explore`] model-checks a small cluster. Both
//! panic with the diagram of a shrunk counterexample, and also fail if they are inconclusive.
use std::{env, io::Write as _, ops::Range};

use synod_protocol::Node;

use crate::{Subject, measure::Table, simulated::Simulated, step_log};

mod explored;
mod hung;
mod saved_failures;
mod measured;
#[cfg(feature = "stateright")]
mod model;
mod model_check;
mod determinism;
mod report;
mod smaller_budget;
mod steps;
mod swept;
pub use explored::explored;
#[cfg(feature = "stateright")]
pub use model::model;
pub use model_check::ModelCheck;
pub use saved_failures::Test;
pub use swept::Sweep;

/// Simulates one small cluster for each seed, with its own size, clients and faults. [`Sweep`] has more
/// options.
///
/// The seeds depend on nothing but the algorithm, so a test that passes keeps passing until the code changes.
/// With `SYNOD_SEED=71` in the environment, that seed runs alone. A run that failed is kept as a replay file
/// in `synod-failures/` beside `Cargo.toml`, and tried first from then on: commit it, as a regression test.
///
/// A violation is printed at once, and then shrunk for at most 60 seconds, or `SYNOD_SHRINK_SECONDS`. With
/// `SYNOD_KEEP_GOING=1`, all seeds run, and the report counts the failures by property and by the source line
/// of a panic. A long sweep prints its progress to stderr.
///
/// Each step is a `tracing` event at the level `debug`, with the target `synod::step` and the fields `seed`,
/// `run`, `step`, `at` (the virtual time), `node` and `what`. The events go to the subscriber of the calling
/// thread. If there is none, `RUST_LOG=debug` prints them to stderr; add `SYNOD_SEED` to see one seed.
///
/// # Panics
/// A property is violated. The message has the seed, the shrunk counterexample and the command that repeats
/// it. It also panics, with a remedy, if it proves too little: the range is empty, the sweep is inconclusive,
/// a saved failure is unreadable, or the algorithm is not deterministic.
#[track_caller]
pub fn sweep<A: Simulated>(seeds: Range<u64>) {
    Sweep::new::<A>().check(seeds);
}

impl Sweep {
    /// Runs the seeds as a test. [`sweep`] describes the saved failures and the environment variables.
    ///
    /// # Panics
    /// It panics as [`sweep`] does, and if an option is invalid.
    #[track_caller]
    pub fn check(self, seeds: Range<u64>) {
        if let Err(report) = self.showing_violations_at_once().run_as_asked(seeds) {
            panic!("{report}");
        }
    }

    /// Does what [`run`](Sweep::run) does, with the environment variables that [`sweep`] reads.
    ///
    /// # Errors
    /// It fails as [`run`](Sweep::run) does.
    pub fn run_as_asked(self, seeds: Range<u64>) -> Result<(), String> {
        let only_seed = env_number("SYNOD_SEED", "a seed must be a non-negative integer");
        let _printing = step_log::print_if_asked();
        let sweep = self.with_environment();
        match only_seed {
            // Unlike `run`, `seeds` does not begin with the determinism check and the saved failures.
            Some(seed) => sweep.seeds(seed..u64::saturating_add(seed, 1)),
            None => sweep.run(seeds),
        }
    }
}

/// Runs a [`ModelCheck`] whose budget is text, with one client for each script. The budget reads
/// `crashes=1,timers=1,requests=3`, and may also name `drops`, `duplicates` and `retries`. Whatever it omits
/// does not happen.
///
/// # Panics
/// A property is violated, and the message has the counterexample. Or the check is inconclusive: no client
/// gets a response, or there are too many states, and the message names a budget that can be exhausted.
#[track_caller]
pub fn explore<A: Simulated>(budget: &str, scripts: Vec<Vec<<A::Node as Node>::Request>>) {
    model_check::conclude(explored::<A>(budget, scripts, &Test::this(), None));
}

/// Measures an algorithm without faults, as `synod measure ALGORITHM --faults none --over OVER --seeds SEEDS
/// --set ...` does, and returns the same numbers.
///
/// `over` is a setting with its values, such as `"nodes=3,5,7"`. Each of `set` is a `NAME=VALUE` for all
/// runs; `operations` and `safety` are the number of calls and the virtual time of a run. [`Table::column`]
/// reads a column, including those of [`Simulated::meter`].
///
/// # Panics
/// A setting is invalid, or a run violates a property or cannot be checked.
#[track_caller]
pub fn measure<A: Simulated>(over: &str, seeds: Range<u64>, set: &[&str]) -> Table {
    match measured::try_measure(subject::<A>(), over, seeds, set) {
        Ok(table) => table,
        Err(report) => panic!("{report}"),
    }
}

/// Reads a number from the environment, and panics with the remedy if the variable holds something else.
fn env_number(name: &str, remedy: &str) -> Option<u64> {
    let value = env::var(name).ok()?;
    Some(value.trim().replace('_', "").parse().unwrap_or_else(|_| panic!("{name}={value}: {remedy}")))
}

/// Prints a line at once. The test harness holds back what `eprintln!` prints until the test has ended, and
/// hides it if the test passes.
fn print_uncaptured(line: &str) {
    let _ = writeln!(std::io::stderr(), "{line}");
}

/// Returns the algorithm's type-erased table of functions as a constant, so that tests share those functions.
const fn subject<A: Simulated>() -> &'static Subject {
    &const { Subject::of::<A>() }
}
