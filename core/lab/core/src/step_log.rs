//! Emits the steps of simulated runs as `tracing` events, at the level `debug` and with the target
//! `synod::step`.
//!
//! Only runs inside [`logged`] emit steps. A run asks once whether it is logged, so a run that is not pays
//! nothing per step.
use std::{
    cell::Cell,
    env, fmt, io,
    sync::{
        LazyLock,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    time::Duration,
};

use synod_protocol::{Node, Nodes, Observer, Place, Step, Time, Violation};
use tracing::{
    Dispatch, Level,
    dispatcher::{self, DefaultGuard},
    subscriber::NoSubscriber,
};
use tracing_subscriber::{
    filter::{ParseError, Targets},
    layer::SubscriberExt,
};

const TARGET: &str = "synod::step";

thread_local! {
    static CURRENT: Cell<Option<StepLog>> = const { Cell::new(None) };
}

/// The number of threads that are passing a step to a `tracing` subscriber at this moment.
static WRITING: AtomicUsize = AtomicUsize::new(0);

/// The observer that emits the steps of one run.
#[derive(Clone, Copy)]
pub(crate) struct StepLog {
    seed: Option<u64>,
    run: &'static str,
}

impl StepLog {
    /// Returns the observer for a run that begins now on this thread, if that run is logged.
    pub(crate) fn current() -> Option<StepLog> {
        CURRENT.get()
    }

    /// This function is not generic, so the event is compiled once for all algorithms.
    #[inline(never)]
    fn emit(self, step: u64, at: Time, place: Place, what: &dyn fmt::Debug) {
        let node: &dyn fmt::Display = match &place {
            Place::Node(node) => node,
            Place::Client(client) => client,
            Place::Network => &"network",
        };
        let at = Duration::from_nanos(at.0);
        let _writing = Writing::begin();
        tracing::debug!(target: TARGET, seed = self.seed, run = %self.run, step, ?at, %node, ?what);
    }
}

impl<N: Node> Observer<N> for StepLog {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        self.emit(step.number, step.at, step.place, &step.what);
        Ok(())
    }
}

/// A guard that counts one step in [`WRITING`] until it is dropped.
struct Writing;

impl Writing {
    fn begin() -> Writing {
        WRITING.fetch_add(1, Relaxed);
        Writing
    }
}

impl Drop for Writing {
    fn drop(&mut self) {
        WRITING.fetch_sub(1, Relaxed);
    }
}

/// Returns whether a run waits for a subscriber, which may block for as long as a pager is open.
pub(crate) fn is_writing() -> bool {
    WRITING.load(Relaxed) > 0
}

/// Returns whether the subscriber of this thread wants the steps.
pub(crate) fn is_enabled() -> bool {
    has_subscriber() && tracing::event_enabled!(target: TARGET, Level::DEBUG)
}

/// Calls `simulate`, and logs the runs that it makes on this thread. `run` is their kind, such as `timed`.
pub(crate) fn logged<R>(seed: Option<u64>, run: &'static str, simulate: impl FnOnce() -> R) -> R {
    struct Restore(Option<StepLog>);

    impl Drop for Restore {
        fn drop(&mut self) {
            CURRENT.set(self.0);
        }
    }

    let _restore = Restore(CURRENT.replace(is_enabled().then_some(StepLog { seed, run })));
    simulate()
}

/// Returns the subscriber of this thread, for the worker threads that it starts.
pub(crate) fn subscriber() -> Dispatch {
    keep_callsites_enabled();
    dispatcher::get_default(Dispatch::clone)
}

/// Turns all events of this thread off until the guard is dropped. Shrinking makes thousands of runs that
/// would flood the log.
pub(crate) fn mute() -> DefaultGuard {
    keep_callsites_enabled();
    dispatcher::set_default(&Dispatch::none())
}

/// Prints events to stderr until the guard is dropped, if `RUST_LOG` is set and this thread has no
/// subscriber.
///
/// The subscriber is not global, so another test of the process can still install its own. It bypasses the
/// test harness, which would hide the lines of a test that passes, and keep those of a thousand seeds in
/// memory.
pub(crate) fn print_if_asked() -> Option<DefaultGuard> {
    static STDERR: LazyLock<Option<Dispatch>> = LazyLock::new(|| {
        let filter = env::var("RUST_LOG").ok().filter(|filter| !filter.is_empty())?;
        let warn = |error: &ParseError| {
            let remedy =
                "Give a level, such as `debug`, or targets, such as `synod::step=debug,my_crate=trace`";
            let warning = format!("warning: RUST_LOG={filter} is ignored: {error}. {remedy}\n");
            let _ = io::Write::write_all(&mut io::stderr(), warning.as_bytes());
        };
        let targets = filter.parse::<Targets>().inspect_err(warn).ok()?;
        // Steps have their virtual time. A closed pipe, as after `| head`, must not fail the test.
        let lines = tracing_subscriber::fmt::layer().without_time().log_internal_errors(false);
        Some(tracing_subscriber::registry().with(lines.with_writer(io::stderr)).with(targets).into())
    });
    if has_subscriber() { None } else { STDERR.as_ref().map(dispatcher::set_default) }
}

fn has_subscriber() -> bool {
    dispatcher::get_default(|subscriber| !subscriber.is::<NoSubscriber>())
}

/// While a process has only one subscriber, `tracing` asks the thread that first reaches an event whether it
/// is wanted, and caches the answer for all threads. A muted thread would then disable the events of a user's
/// node permanently. A second subscriber prevents that.
fn keep_callsites_enabled() {
    static SECOND: LazyLock<Dispatch> = LazyLock::new(|| Dispatch::new(NoSubscriber::new()));
    if has_subscriber() {
        LazyLock::force(&SECOND);
    }
}
