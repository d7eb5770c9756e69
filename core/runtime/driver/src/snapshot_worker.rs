//! The thread that applies the records to a copy of the durable state, for snapshots, and frees what the node
//! discards.
//!
//! The node holds the same state, but does not expose it. Copying or freeing a large state would stall the
//! node for too long.
use std::{any::Any, iter, sync::mpsc, thread};

use synod_protocol::{Data, Durable, Garbage};

use crate::{Meter, encoding::Encoding};

/// The parts of a snapshot: a durable state, and the records that follow it. Each part is encoded when it is
/// asked for.
pub type Parts = Box<dyn Iterator<Item = Result<Vec<u8>, String>>>;

/// Encodes a node's durable state part by part. That may take long, so another thread can do it.
pub type EncodeParts = Box<dyn FnOnce() -> Parts + Send>;

/// The thread is woken once for this many bytes of records, and not for each record.
const BATCH_BYTES: usize = 256 << 10;

/// The thread knows the durable state only as `Any`, so that it and its channels are compiled once for all
/// algorithms.
type AnyState = Box<dyn Any + Send>;
type Job = Box<dyn FnOnce(&mut AnyState) + Send>;

struct Thread(mpsc::Sender<Job>);

impl Thread {
    fn start(mut state: AnyState) -> Thread {
        let (jobs, queue) = mpsc::channel::<Job>();
        thread::spawn(move || {
            for job in queue {
                job(&mut state);
            }
        });
        Thread(jobs)
    }

    /// Queues a job. That fails only if the thread has panicked, which the next snapshot reports.
    fn run(&self, job: Job) {
        let _ = self.0.send(job);
    }

    /// Returns a closure that waits for a copy of the state after all jobs so far.
    fn copy(&self, clone: fn(&mut AnyState) -> AnyState) -> Box<dyn FnOnce() -> Option<AnyState> + Send> {
        let (answer, copy) = mpsc::channel();
        self.run(Box::new(move |state| drop(answer.send(clone(state)))));
        Box::new(move || copy.recv().ok())
    }
}

fn downcast<D: Durable>(state: &mut AnyState) -> &mut D {
    state.downcast_mut().expect("the thread has the state that it was started with")
}

/// The thread ends when this is dropped.
pub(crate) struct SnapshotWorker<D: Durable> {
    thread: Thread,
    /// The records that are not yet sent to the thread, and their length.
    batch: Vec<D::Record>,
    bytes: usize,
    /// Counts the records that the thread has yet to apply.
    pub(crate) queued: Meter,
}

impl<D: Durable> SnapshotWorker<D> {
    pub(crate) fn start(durable: D) -> Self {
        let thread = Thread::start(Box::new(durable));
        SnapshotWorker { thread, batch: Vec::new(), bytes: 0, queued: Meter::default() }
    }

    pub(crate) fn apply(&mut self, record: D::Record, bytes: usize) {
        self.batch.push(record);
        self.bytes += bytes;
    }

    /// Ends a step. If the batch of records is full or the node has discarded values (`garbage`), hands both
    /// to the thread.
    pub(crate) fn end_step(&mut self, garbage: Vec<Garbage>) {
        if self.bytes >= BATCH_BYTES || !garbage.is_empty() {
            self.after_batch(move |_| drop(garbage));
        }
    }

    /// Has the thread apply the batch of records, and then run `job`.
    pub(crate) fn after_batch(&mut self, job: impl FnOnce(&mut D) + Send + 'static) {
        let charge = self.queued.charge(std::mem::take(&mut self.bytes));
        let batch = std::mem::take(&mut self.batch);
        self.thread.run(Box::new(move |state| {
            let durable = downcast::<D>(state);
            for record in &batch {
                durable.apply(record);
            }
            drop(charge);
            job(durable);
        }));
    }

    /// Returns a closure that waits for the state after all records so far.
    fn copy(&self) -> impl FnOnce() -> Result<D, String> + Send + use<D> {
        let copy = self.thread.copy(|state| Box::new(downcast::<D>(state).clone()));
        let batch = self.batch.clone();
        move || {
            let mut copy = copy().ok_or("a record could not be applied")?;
            Ok(with_records_applied(std::mem::take(downcast::<D>(&mut copy)), &batch))
        }
    }

    pub(crate) fn encode_in_parts<E: Encoding>(&self) -> EncodeParts {
        let copy = self.copy();
        Box::new(move || {
            copy().map_or_else(|why| Box::new(iter::once(Err(why))) as Parts, |it| parts::<D, E>(&it))
        })
    }
}

/// Splits a state into a small base (`first`) and the records that rebuild the rest. The state stays in one
/// part unless they rebuild it exactly.
pub(crate) fn parts<D: Durable, E: Encoding>(durable: &D) -> Parts {
    let split =
        durable.split().filter(|(first, records)| with_records_applied(first.clone(), records) == *durable);
    match split {
        Some((first, records)) => Box::new(
            iter::once(encoded::<_, E>(&first))
                .chain(records.into_iter().map(|record| encoded::<_, E>(&record))),
        ),
        None => Box::new(iter::once(encoded::<_, E>(durable))),
    }
}

fn with_records_applied<D: Durable>(mut durable: D, records: &[D::Record]) -> D {
    for record in records {
        durable.apply(record);
    }
    durable
}

/// Encodes a part, and checks that it decodes to the same value, because the records that it replaces are
/// deleted.
fn encoded<T: Data, E: Encoding>(value: &T) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    E::write_checked(&mut bytes, value)
        .map_err(|why| format!("the durable state cannot be encoded: {why}"))?;
    Ok(bytes)
}
