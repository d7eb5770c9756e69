//! Enforces `--timeout` and `--memory` from outside of the work.
//!
//! The searches keep to both limits by themselves, and then report how far they got. The readers and the
//! linear passes never look at the clock, and only the system knows how much memory they take. So all work on
//! a file runs on a thread of its own, which is abandoned if it goes beyond a limit.
use std::{
    panic,
    sync::mpsc::{self, RecvTimeoutError},
    thread,
    time::{Duration, Instant},
};

use bytesize::ByteSize;
use synod_lab_core::memory;

use crate::args::LinArgs;

const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// A search that has reached its own limit gets this much more, so that its better report comes first.
const EXTRA_TIME: Duration = Duration::from_secs(1);
const EXTRA_BYTES: usize = 32 << 20;
/// The main thread has a stack of this size on Linux, and some readers recurse.
const STACK_BYTES: usize = 8 << 20;

/// The limit at which the work was abandoned.
#[derive(Clone, Copy, Debug, thiserror::Error)]
pub(super) enum Stop {
    #[error("the time limit of {0:?} was reached; try a longer --timeout, or a shorter history")]
    Time(Duration),
    #[error(
        "the history and its check need more than {0} of memory; try a larger --memory, or a shorter history"
    )]
    Memory(ByteSize),
    #[error(
        "the history and its check need more memory than the machine, the container or ulimit allow; try a shorter history"
    )]
    SystemMemory,
    #[error("an earlier file has used up the memory; check this one separately")]
    EarlierFile,
}

pub(super) struct Watchdog {
    timeout: Option<Duration>,
    memory: Option<usize>,
    /// The resident bytes before the first file, and those at which the system may refuse more.
    baseline: usize,
    ceiling: usize,
    /// The time at which the current file began.
    began: Instant,
    /// An abandoned thread keeps its memory, so nothing else can be checked after that.
    is_out_of_memory: bool,
}

impl Watchdog {
    pub(super) fn new(args: &LinArgs) -> Self {
        Watchdog {
            timeout: args.timeout,
            memory: args.memory,
            baseline: memory::resident_bytes(),
            ceiling: memory::ceiling(),
            began: Instant::now(),
            is_out_of_memory: false,
        }
    }

    pub(super) fn begin_file(&mut self) {
        self.began = Instant::now();
    }

    /// Returns the result of `work`, or the limit that it has exceeded.
    pub(super) fn run<T: Send + 'static>(
        &mut self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Stop> {
        if self.is_out_of_memory {
            return Err(Stop::EarlierFile);
        }

        let (sender, receiver) = mpsc::channel();
        // The send fails only if the thread was abandoned.
        let spawned = thread::Builder::new().stack_size(STACK_BYTES).spawn(move || _ = sender.send(work()));
        let Ok(worker) = spawned else { return Err(Stop::SystemMemory) };

        loop {
            match receiver.recv_timeout(POLL_INTERVAL) {
                Ok(result) => return Ok(result),
                Err(RecvTimeoutError::Timeout) => self.check_limits()?,
                Err(RecvTimeoutError::Disconnected) => {
                    panic::resume_unwind(worker.join().expect_err("only a panic sends no result"))
                }
            }
        }
    }

    fn check_limits(&mut self) -> Result<(), Stop> {
        if let Some(timeout) = self.timeout
            && self.began.elapsed() > timeout.saturating_add(EXTRA_TIME)
        {
            return Err(Stop::Time(timeout));
        }

        let used = memory::resident_bytes().saturating_sub(self.baseline);
        let stop = match self.memory {
            Some(limit) if used > limit.saturating_add(EXTRA_BYTES) => Stop::Memory(ByteSize(limit as u64)),
            _ if used > self.ceiling => Stop::SystemMemory,
            _ => return Ok(()),
        };
        self.is_out_of_memory = true;
        Err(stop)
    }
}
