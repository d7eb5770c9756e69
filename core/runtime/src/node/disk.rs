//! The thread that writes the log. One fsync covers all records that came during the one before (group
//! commit).
//!
//! A node pauses while an fsync has taken more than 5 s, so one that has nothing to write cannot notice a
//! hung disk. It acknowledges nothing after its folder was removed. If only its log was removed, it may go on
//! for up to a second.
use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::mpsc::{self, RecvTimeoutError},
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

use synod_runtime_driver::EncodeParts;
use synod_runtime_log::{Log, LogError, is_same_file};
use tokio::sync::{mpsc::UnboundedSender, oneshot};
use tracing::{debug_span, field::Empty};

use super::{event_loop::Control, peer_table::IDENTITY};
use crate::{Error, metrics::Histogram, proto::SnapshotResponse, warn};

/// The thread checks that the log's files still exist at this interval.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

enum Job {
    /// Each frame is one encoded record with its checksum. `records` is the length of the whole log after
    /// them.
    Write { frames: Vec<u8>, records: u64 },
    /// The function encodes the node's durable state, part by part.
    Snapshot(EncodeParts),
}

/// The thread's message to the event loop.
pub(super) enum Report {
    Synced { records: u64, bytes: u64, took: Duration },
    Snapshot(Result<SnapshotResponse, String>),
    Failed(LogError),
}

/// An operator who waits for a snapshot.
pub(super) type SnapshotWaiter = oneshot::Sender<Result<SnapshotResponse, String>>;

/// The event loop's end of the thread.
pub(super) struct Disk {
    jobs: mpsc::Sender<Job>,
    thread: JoinHandle<Result<(), LogError>>,
    /// The number of durable records.
    pub(super) records: u64,
    pub(super) unsynced_bytes: u64,
    /// The bytes of the records since the last snapshot was begun, and those of the last snapshot.
    pub(super) log_bytes: u64,
    pub(super) snapshot_bytes: u64,
    min_bytes_between_snapshots: u64,
    /// The durations of the fsyncs.
    pub(super) syncs: Histogram,
    /// The requests for the next snapshot, and those for the one that is being written.
    snapshot_waiters: Vec<SnapshotWaiter>,
    snapshot_in_progress: Option<Vec<SnapshotWaiter>>,
}

impl Disk {
    pub(super) fn start(
        log: Log,
        data: &Path,
        snapshot_bytes: u64,
        min_bytes_between_snapshots: u64,
        control: UnboundedSender<Control>,
    ) -> Result<Disk, Error> {
        let records = log.records();
        let log_bytes = log.bytes_since_snapshot();
        let (jobs, queue) = mpsc::channel();
        let folder_check = FolderCheck::new(data).map_err(Error::file(data))?;
        let thread = thread::Builder::new()
            .name("log".into())
            .spawn(move || run_writer(log, folder_check, &queue, &control));

        Ok(Disk {
            jobs,
            thread: thread.map_err(|error| Error::Machine(format!("no thread can be started: {error}")))?,
            records,
            unsynced_bytes: 0,
            log_bytes,
            snapshot_bytes,
            min_bytes_between_snapshots,
            syncs: Histogram::default(),
            snapshot_waiters: Vec::new(),
            snapshot_in_progress: None,
        })
    }

    /// Queues frames. That fails only if the thread has failed, in which case it reports the error itself.
    pub(super) fn write(&mut self, frames: Vec<u8>, records: u64) {
        if !frames.is_empty() {
            self.unsynced_bytes += frames.len() as u64;
            self.log_bytes += frames.len() as u64;
            let _ = self.jobs.send(Job::Write { frames, records });
        }
    }

    /// A snapshot is due when the log outweighs the last one, so that snapshots take time in proportion to
    /// what is written.
    pub(super) fn wants_snapshot(&self) -> bool {
        let is_due = self.log_bytes > self.min_bytes_between_snapshots.max(self.snapshot_bytes);
        self.snapshot_in_progress.is_none() && (is_due || !self.snapshot_waiters.is_empty())
    }

    pub(super) fn ask_for_snapshot(&mut self, waiter: SnapshotWaiter) {
        self.snapshot_waiters.push(waiter);
    }

    /// The state must be that of exactly the records that were passed to [`Disk::write`].
    pub(super) fn snapshot(&mut self, state: EncodeParts) {
        self.snapshot_in_progress = Some(std::mem::take(&mut self.snapshot_waiters));
        self.log_bytes = 0;
        let _ = self.jobs.send(Job::Snapshot(state));
    }

    /// Handles a report of the thread. After an fsync, returns how many records are durable.
    pub(super) fn handle_report(&mut self, report: Report) -> Result<Option<u64>, LogError> {
        match report {
            Report::Synced { records, bytes, took } => {
                self.records = records;
                self.unsynced_bytes -= bytes;
                self.syncs.add(took);
                return Ok(Some(records));
            }
            Report::Snapshot(result) => {
                match &result {
                    Ok(snapshot) => self.snapshot_bytes = snapshot.bytes,
                    Err(why) => warn(&format!("no snapshot was written, and the log is kept: {why}")),
                }
                for waiter in self.snapshot_in_progress.take().unwrap_or_default() {
                    let _ = waiter.send(result.clone());
                }
            }
            Report::Failed(error) => return Err(error),
        }
        Ok(None)
    }

    /// Waits until all records are durable.
    pub(super) fn close(self) -> Result<(), Error> {
        drop(self.jobs);
        Ok(self.thread.join().map_err(|_| Error::Machine("the thread of the log has panicked".into()))??)
    }
}

/// Notices that the data folder was removed or exchanged. An open file outlives its name, so the log itself
/// would go on without an error.
struct FolderCheck {
    data: PathBuf,
    /// The file that identifies the data folder. While it is open, no other file gets its inode.
    identity: fs::File,
    last_listed_at: Instant,
}

impl FolderCheck {
    fn new(data: &Path) -> io::Result<FolderCheck> {
        let identity = fs::File::open(data.join(IDENTITY))?;
        Ok(FolderCheck { data: data.to_owned(), identity, last_listed_at: Instant::now() })
    }

    fn check(&mut self) -> Result<(), LogError> {
        let source = match self.files_exist() {
            Ok(true) => return Ok(()),
            Ok(false) => io::Error::other("its files were removed or replaced while the node ran"),
            Err(error) => error,
        };
        Err(LogError::Disk { path: self.data.clone(), source })
    }

    fn files_exist(&mut self) -> io::Result<bool> {
        if !is_same_file(&self.data.join(IDENTITY), &self.identity)? {
            return Ok(false);
        }
        if self.last_listed_at.elapsed() < POLL_INTERVAL {
            return Ok(true);
        }
        self.last_listed_at = Instant::now();
        // A node that has run out of file descriptors cannot list the folder, and can still write its log.
        let Ok(entries) = fs::read_dir(&self.data) else { return Ok(true) };
        Ok(entries.flatten().any(|entry| entry.file_name().to_string_lossy().starts_with("log-")))
    }
}

fn run_writer(
    mut log: Log,
    mut folder_check: FolderCheck,
    jobs: &mpsc::Receiver<Job>,
    control: &UnboundedSender<Control>,
) -> Result<(), LogError> {
    let mut next = None;
    loop {
        let done = match next.take().map_or_else(|| jobs.recv_timeout(POLL_INTERVAL), Ok) {
            Err(RecvTimeoutError::Disconnected) => return log.close(),
            Err(RecvTimeoutError::Timeout) => folder_check.check(),
            Ok(Job::Write { mut frames, mut records }) => {
                for job in jobs.try_iter() {
                    let Job::Write { frames: more, records: up_to } = job else {
                        next = Some(job);
                        break;
                    };
                    frames.extend(more);
                    records = up_to;
                }

                let began = Instant::now();
                let bytes = frames.len() as u64;
                let _span = debug_span!("sync", records, bytes).entered();
                let synced = |()| {
                    drop(control.send(Control::Disk(Report::Synced {
                        records,
                        bytes,
                        took: began.elapsed(),
                    })))
                };
                log.commit(&frames, records).and_then(|()| folder_check.check()).map(synced)
            }
            Ok(Job::Snapshot(encode)) => log.begin_snapshot().map(|snapshot| {
                let control = control.clone();
                thread::spawn(move || {
                    let records = snapshot.records();
                    let began = Instant::now();
                    let span = debug_span!("snapshot", records, bytes = Empty).entered();
                    let written = snapshot.write_in_parts(&mut *encode()).map_err(|error| error.to_string());
                    let written = written.map(|bytes| {
                        span.record("bytes", bytes);
                        let seconds = began.elapsed().as_secs_f64();
                        tracing::info!(
                            "a snapshot of {records} records is written: {bytes} bytes in {seconds:.3} s"
                        );
                        SnapshotResponse { records, bytes }
                    });
                    let _ = control.send(Control::Disk(Report::Snapshot(written)));
                });
            }),
        };

        if let Err(error) = done {
            let _ = control.send(Control::Disk(Report::Failed(error)));
            return Ok(());
        }
    }
}
