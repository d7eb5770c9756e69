//! Notices a sweep that does not go on, because a step of a node does not end.
//!
//! Everything else that is endless is counted, and ends a run. A step that only computes cannot be counted, nor be stopped from outside.
//! So the sweep runs on threads of its own, which are left alone if no seed ends in a minute, and the test fails. This is the only place
//! where the time of the machine counts: for whether there is a verdict, and never for which.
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

use synod_simulator::Config;
use tracing::dispatcher::with_default;

use super::{
    kept::Test,
    steps::{Line, Tell},
};
use crate::{
    Subject, context, step_log,
    sweep::{self, Options, Progress, Swept, coverage::Coverage, tally::Violated},
};

/// How often somebody looks whether a seed has ended. A process that was stopped meanwhile misses one look, and not all.
pub(super) const A_LOOK: Duration = Duration::from_secs(1);

/// After so many looks in vain, the sweep counts as hung. A seed takes some milliseconds.
const LOOKS: u32 = 60;

/// Says that another seed has ended.
struct Beat(Sender<()>);

impl Progress for Beat {
    fn done(&mut self, _: u64, _: Option<&Violated>) {
        let _ = self.0.send(());
    }
}

/// Sweeps on other threads.
///
/// # Errors
/// The seed whose run does not end.
pub(super) fn sweep(
    subject: &'static Subject,
    options: Options,
    look: Duration,
) -> Result<(Swept, Coverage), u64> {
    let (beat, beats) = mpsc::channel();
    let mut seed = options.seeds.from;
    // A panic is told under the name of the test.
    let name = thread::current().name().unwrap_or("main").to_owned();
    let (subscriber, context) = (step_log::subscriber(), context::current());
    let sweep =
        move || sweep::sweep_with_coverage(subject, &options, &AtomicBool::new(false), &mut Beat(beat));
    let sweeping = thread::Builder::new()
        .name(name)
        .spawn(move || with_default(&subscriber, || context::with(context, sweep)))
        .expect("the machine has a thread left");
    let mut looks = 0;
    while looks < LOOKS {
        match beats.recv_timeout(look) {
            // Seeds end in their order.
            Ok(()) => (seed, looks) = (seed + 1, 0),
            Err(RecvTimeoutError::Timeout) => looks += u32::from(!step_log::is_writing()),
            Err(RecvTimeoutError::Disconnected) => {
                return Ok(sweeping.join().unwrap_or_else(|panic| resume_unwind(panic)));
            }
        }
    }
    Err(seed)
}

/// Makes a run that does not end once more, and returns the last step that did.
pub(super) fn last_step(tell: Tell, config: Config, look: Duration) -> Option<String> {
    let lines: Arc<Mutex<Vec<Line>>> = Arc::default();
    let (theirs, context) = (lines.clone(), context::current());
    thread::spawn(move || context::with(context, || tell(&config, &theirs)));
    let (mut known, mut looks) = (0, 0);
    while looks < LOOKS / 10 {
        thread::park_timeout(look);
        let now = lines.lock().ok()?.len();
        (known, looks) = (now, if now == known { looks + 1 } else { 0 });
    }
    let (last, _) = lines.lock().ok()?.pop()?;
    Some(last)
}

pub(super) fn story(seed: u64, test: &Test, look: Duration, last: Option<String>) -> String {
    let waited = if look == A_LOOK { "a minute".to_owned() } else { format!("{:?}", look * LOOKS) };
    let last =
        last.map(|last| format!(" The last step that ended is this one:\n\n  {last}\n")).unwrap_or_default();
    format!(
        "seed {seed} has not ended for {waited}, and a seed takes milliseconds: a step of a node does not end, as a `loop` without a \
         `break` does.{last}\nTo see where it is, stop this in a debugger: SYNOD_SEED={seed} {}",
        test.command()
    )
}
