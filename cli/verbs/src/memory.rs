//! Refuses an input that does not fit into memory, because a failed allocation would abort the process.
//!
//! The memory that an input takes depends on its shape as much as on its size. So a thread watches the
//! process itself. The default limit leaves room for a buffer that doubles between two looks.
use std::{
    fs,
    path::Path,
    sync::mpsc::{self, RecvTimeoutError, Sender},
    thread,
    time::Duration,
};

use anyhow::anyhow;
use bytesize::ByteSize;
use synod_lab_core::memory::{default_limit, resident_bytes};

use crate::{exit::Exit, failure::Failure, files};

const DEFAULT_GIB: u64 = 8;
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// While this lives, the program ends without a verdict if it takes more memory than a limit.
#[must_use]
pub(crate) struct Watch {
    limit: usize,
    refusal: String,
    /// The thread ends when this is dropped.
    _alive: Sender<()>,
}

impl Watch {
    /// Watches a command that has the option `--memory`.
    pub(crate) fn with_option(memory: Option<usize>) -> Watch {
        Watch::start(memory, "try a larger --memory, or a shorter input")
    }

    /// Watches with the default limit.
    pub(crate) fn by_default() -> Watch {
        Watch::start(None, "try a shorter input")
    }

    fn start(limit: Option<usize>, remedy: &str) -> Watch {
        let limit = limit.unwrap_or_else(|| default_limit(DEFAULT_GIB));
        let threshold = resident_bytes().saturating_add(limit);
        let size = ByteSize(limit as u64);
        let refusal = format!("no verdict: the input needs more than {size} of memory; {remedy}");

        let (alive, ended) = mpsc::channel();
        let message = refusal.clone();
        // Without this thread, the system's own limits still end the program.
        _ = thread::Builder::new().spawn(move || {
            while ended.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                if resident_bytes() > threshold {
                    eprintln!("error: {message}");
                    files::abandon_with(Exit::Inconclusive);
                }
            }
        });
        Watch { limit, refusal, _alive: alive }
    }

    /// Refuses at once a file that is to be held whole, if it is larger than the limit.
    pub(crate) fn admit(&self, path: &Path) -> Result<(), Failure> {
        self.admit_bytes(path, fs::metadata(path).map_or(0, |file| file.len()))
    }

    /// Refuses a file whose reader would reserve this much in one piece, which the thread cannot see in time.
    pub(crate) fn admit_bytes(&self, path: &Path, bytes: u64) -> Result<(), Failure> {
        if bytes > self.limit as u64 {
            return Err(Failure::inconclusive(anyhow!("{}: {}", path.display(), self.refusal)));
        }
        Ok(())
    }
}
