//! Detects a sweep that hangs because a handler never returns.
//!
//! Other endless runs end at a limit, such as that on steps, but a handler that loops cannot be stopped from
//! outside. The sweep therefore runs on its own threads; if no seed ends for a minute, the test abandons them
//! and fails. This wall-clock timeout can keep a sweep from finishing, but cannot change the verdict of a
//! seed.
use std::{
    panic::resume_unwind,
    sync::{
        Arc, Mutex,
        atomic::AtomicBool,
        mpsc::{self, RecvTimeoutError, Sender},
    },
    thread,
    time::Duration,
};

use serde_json::Value as Json;
use synod_simulator::Config;
use tracing::dispatcher::with_default;

use super::{
    print_uncaptured,
    saved_failures::Test,
    steps::{CollectSteps, StepText},
};
use crate::{
    Subject, context, step_log,
    sweep::{self, Options, Progress, ProgressLog, SearchMonitor, Swept, tally::Violated},
};

/// The interval between two polls for progress. The timeout counts polls instead of elapsed time, so a long
/// suspension of the process costs only one poll.
pub(super) const DEFAULT_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The sweep counts as hung after this many polls without progress. A seed takes a few milliseconds.
const MAX_IDLE_POLLS: u32 = 60;

enum Heartbeat {
    SeedEnded,
    /// A guided search, which may keep one seed busy for minutes, has taken more steps.
    Searching,
}

/// Tells the waiting test that the sweep is alive.
struct HeartbeatSender(Sender<Heartbeat>);

impl Progress for HeartbeatSender {
    fn done(&mut self, _: u64, _: Option<&Violated>) {
        let _ = self.0.send(Heartbeat::SeedEnded);
    }

    fn search_monitor(&self) -> SearchMonitor {
        let beat = self.0.clone();
        // The search goes on only while this callback returns true, so it stops once the test no longer
        // listens.
        Arc::new(move |_, _| beat.send(Heartbeat::Searching).is_ok())
    }
}

/// Sweeps on other threads, and prints the progress of a long sweep.
///
/// # Errors
/// Returns the seed whose run hangs.
pub(super) fn sweep(
    subject: &'static Subject,
    options: Options,
    poll_interval: Duration,
) -> Result<Swept, u64> {
    let (beat, beats) = mpsc::channel();
    let mut unfinished_seed = options.seeds.from;

    // The thread takes the test's name, so that a panic is reported under it.
    let name = thread::current().name().unwrap_or("main").to_owned();
    // The new thread inherits the test's `tracing` subscriber, and the thread-local value that may describe
    // its algorithm.
    let subscriber = step_log::subscriber();
    let context = context::current();
    let prefix = format!("progress: {name}");
    let sweep = move || {
        let mut beat = HeartbeatSender(beat);
        let print = move |line: &str| print_uncaptured(&format!("{prefix}: {line}"));
        let mut progress = ProgressLog::new(&mut beat, options.seeds.count(options.shard), print);
        let never_interrupted = AtomicBool::new(false);
        sweep::sweep(subject, &options, &never_interrupted, &mut progress)
    };
    let sweeping = thread::Builder::new()
        .name(name)
        .spawn(move || with_default(&subscriber, || context::with(context, sweep)))
        .expect("the machine has a thread left");

    let mut idle_polls = 0;
    while idle_polls < MAX_IDLE_POLLS {
        match beats.recv_timeout(poll_interval) {
            // Seeds run in parallel, but are reported in ascending order.
            Ok(Heartbeat::SeedEnded) => {
                unfinished_seed += 1;
                idle_polls = 0;
            }
            Ok(Heartbeat::Searching) => idle_polls = 0,
            // A run that is blocked on writing its log, as to a pager, does not hang.
            Err(RecvTimeoutError::Timeout) if step_log::is_writing() => {}
            Err(RecvTimeoutError::Timeout) => idle_polls += 1,
            Err(RecvTimeoutError::Disconnected) => {
                return Ok(sweeping.join().unwrap_or_else(|panic| resume_unwind(panic)));
            }
        }
    }
    Err(unfinished_seed)
}

/// Repeats a run that hangs, and returns the input of the last step that finished.
pub(super) fn last_step(
    collect_steps: CollectSteps,
    config: Config,
    node_settings: Json,
    poll_interval: Duration,
) -> Option<String> {
    let steps: Arc<Mutex<Vec<StepText>>> = Arc::default();
    let shared_steps = steps.clone();
    let context = context::current();
    thread::spawn(move || context::with(context, || collect_steps(&config, &node_settings, &shared_steps)));

    let mut previous_count = 0;
    let mut idle_polls = 0;
    // The run has reached the handler that hangs once its list of steps stops growing.
    while idle_polls < MAX_IDLE_POLLS / 10 {
        thread::park_timeout(poll_interval);
        let count = steps.lock().ok()?.len();
        idle_polls = if count == previous_count { idle_polls + 1 } else { 0 };
        previous_count = count;
    }
    let last = steps.lock().ok()?.pop()?;
    Some(last.input)
}

/// Returns the report for a seed that hangs. `last` is the last step that finished.
pub(super) fn report(seed: u64, test: &Test, poll_interval: Duration, last: Option<String>) -> String {
    let waited = if poll_interval == DEFAULT_POLL_INTERVAL {
        "a minute".to_owned()
    } else {
        format!("{:?}", poll_interval * MAX_IDLE_POLLS)
    };
    let last =
        last.map(|last| format!(" The last step that ended is this one:\n\n  {last}\n")).unwrap_or_default();
    format!(
        "seed {seed} has not ended for {waited}, and a seed takes milliseconds: a handler does not return, perhaps because a `loop` has no \
         `break`.{last}\nTo find the place, interrupt this in a debugger: {}",
        synod_cli_shell::cargo_with_variables(&test.command(), &[("SYNOD_SEED", seed)])
    )
}
