//! Checks the files in a child process, so that `--timeout` and `--memory` hold in every phase.
//!
//! The searches keep to both limits by themselves, and then report how far they got. The readers never look
//! at the clock, and a failed allocation aborts a process. So a worker with the same command line does the
//! work, and sends its reports as lines of JSON. If it dies or is killed, a new one goes on with the next
//! file.
use std::{
    env,
    io::{self, BufRead, BufReader},
    process::{self, Child, Command, ExitStatus, Stdio},
    sync::mpsc::{self, Receiver, RecvTimeoutError},
    thread,
    time::{Duration, Instant},
};

use bytesize::ByteSize;
use serde::{Deserialize, Serialize};
use synod_lab_core::memory::resident_bytes;

use super::FileReport;
use crate::{args::LinArgs, exit::Exit};

/// In a worker, this variable has the index of its first file.
const FIRST_FILE: &str = "SYNOD_LIN_FIRST_FILE";

/// A search that has reached its own limit gets this much more, so that its better report comes first.
const EXTRA_TIME: Duration = Duration::from_secs(1);
const EXTRA_BYTES: usize = 32 << 20;
const POLL_INTERVAL: Duration = Duration::from_millis(5);

#[derive(Serialize, Deserialize)]
enum Message {
    /// The report on the current file, before the search for hints.
    Verdict(FileReport),
    /// The complete report on the current file, with its hints. `is_last` says that the worker exits now,
    /// because it still holds memory that would count against the next file.
    Done { report: FileReport, is_last: bool },
}

/// Returns the index of the first file to check, if this process is a worker.
pub(super) fn first_file() -> Option<usize> {
    env::var(FIRST_FILE).ok()?.parse().ok()
}

/// Checks files as a worker.
pub(super) fn serve(args: &LinArgs, first: usize) {
    let baseline = resident_bytes();
    let limit = args.memory.map(|memory| baseline.saturating_add(memory).saturating_add(EXTRA_BYTES));
    // Without this thread, the system's own limits still end the worker.
    _ = thread::Builder::new().spawn(move || watch(limit));

    let send = |message: &Message| println!("{}", serde_json::json!(message));
    for path in args.files.iter().skip(first) {
        let report = super::check_and_report(path, args, |verdict| send(&Message::Verdict(verdict)));
        let is_last = resident_bytes() > baseline + EXTRA_BYTES;
        send(&Message::Done { report, is_last });
        if is_last {
            return;
        }
    }
}

/// Ends a worker whose resident memory exceeds the limit, or whose parent has been killed.
fn watch(limit: Option<usize>) {
    let parent = parent_id();
    while parent_id() == parent && limit.is_none_or(|limit| resident_bytes() <= limit) {
        thread::sleep(POLL_INTERVAL);
    }
    process::exit(Exit::Inconclusive as i32);
}

#[cfg(unix)]
fn parent_id() -> Option<u32> {
    Some(std::os::unix::process::parent_id())
}

#[cfg(not(unix))]
fn parent_id() -> Option<u32> {
    None
}

/// The parent's end of a worker, which is killed when this is dropped.
pub(super) struct Worker {
    child: Child,
    messages: Receiver<Message>,
    /// The time at which the current file began.
    began: Instant,
    /// Whether the worker will check no further file.
    pub(super) has_ended: bool,
}

impl Worker {
    pub(super) fn start(first: usize) -> io::Result<Worker> {
        let mut command = Command::new(env::current_exe()?);
        command.args(env::args_os().skip(1)).env(FIRST_FILE, first.to_string()).stdout(Stdio::piped());
        let (sender, messages) = mpsc::channel();
        let mut worker =
            Worker { child: command.spawn()?, messages, began: Instant::now(), has_ended: false };

        let lines = BufReader::new(worker.child.stdout.take().expect("the output is piped")).lines();
        thread::Builder::new().spawn(move || {
            // A program that embeds this command may print lines of its own.
            for message in lines.map_while(Result::ok).filter_map(|line| serde_json::from_str(&line).ok()) {
                _ = sender.send(message);
            }
        })?;
        Ok(worker)
    }

    /// Waits for the verdict on the next file, which has this index.
    pub(super) fn verdict(&mut self, args: &LinArgs, index: usize) -> FileReport {
        self.began = Instant::now();
        self.receive(args)
            .unwrap_or_else(|(exit, why)| FileReport::stopped(&args.files[index], args, exit, &why))
    }

    /// Waits for the whole report on that file. At a limit, the verdict stands without its hints.
    pub(super) fn with_hints(&mut self, args: &LinArgs, verdict: FileReport) -> FileReport {
        if self.has_ended {
            return verdict;
        }
        match self.receive(args) {
            Ok(report) => report,
            Err((Exit::Internal, _)) => FileReport { exit: Exit::Internal, ..verdict },
            Err(_) => verdict,
        }
    }

    /// Returns the next report, or else the exit code and the reason why there is none.
    fn receive(&mut self, args: &LinArgs) -> Result<FileReport, (Exit, String)> {
        let allowed = args.timeout.map_or(Duration::MAX, |timeout| timeout.saturating_add(EXTRA_TIME));
        let time_left = allowed.saturating_sub(self.began.elapsed());
        let error = match self.messages.recv_timeout(time_left) {
            Ok(Message::Verdict(report)) => return Ok(report),
            Ok(Message::Done { report, is_last }) => {
                self.has_ended = is_last;
                return Ok(report);
            }
            Err(error) => error,
        };

        self.has_ended = true;
        if let (RecvTimeoutError::Timeout, Some(timeout)) = (error, args.timeout) {
            let why = format!(
                "the time limit of {timeout:?} was reached; try a longer --timeout, or a shorter history"
            );
            return Err((Exit::Inconclusive, why));
        }
        match self.child.wait() {
            Ok(status) => Err(cause_of_death(status, args)),
            Err(error) => Err((Exit::Environment, format!("the check has ended without a result: {error}"))),
        }
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        // Both calls fail only if the worker is gone already.
        _ = self.child.kill();
        _ = self.child.wait();
    }
}

fn cause_of_death(status: ExitStatus, args: &LinArgs) -> (Exit, String) {
    if status.code() == Some(Exit::Internal as i32) {
        return (Exit::Internal, "the check has met a bug in synod".into());
    }

    let why = match args.memory {
        Some(limit) if status.code() == Some(Exit::Inconclusive as i32) => format!(
            "the history and its check need more than {} of memory; try a larger --memory, or a shorter history",
            ByteSize(limit as u64)
        ),
        _ => format!(
            "the system has ended the check ({status}), most likely for lack of memory; allow more, or try a shorter history"
        ),
    };
    (Exit::Inconclusive, why)
}
