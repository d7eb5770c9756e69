//! The thread that folds the records for snapshots, and frees what the node discards.
//!
//! The node has such a fold too, and shows it to nobody. To copy or to free a large one takes longer than a node may be silent.
use std::{iter, sync::mpsc, thread};

use synod_protocol::{Data, Durable, Garbage};
use synod_runtime_log::codec;

use crate::Encode;

/// The parts of a snapshot: a durable state, and the records that follow it. Each part is encoded when it is asked for.
pub type Parts = Box<dyn Iterator<Item = Result<Vec<u8>, String>>>;

/// Encodes a node's durable state part by part. That may take long, so another thread can do it.
pub type EncodeParts = Box<dyn FnOnce() -> Parts + Send>;

/// The thread is woken for so many bytes of records, and not for each record.
const BATCH_BYTES: usize = 256 << 10;

enum Job<D: Durable> {
    Apply(Vec<D::Record>, Vec<Garbage>),
    Copy(mpsc::Sender<D>),
}

/// The thread ends when this is dropped.
pub(crate) struct Keeper<D: Durable> {
    jobs: mpsc::Sender<Job<D>>,
    /// The records that the thread has not been handed yet, and their length.
    batch: Vec<D::Record>,
    bytes: usize,
}

impl<D: Durable> Keeper<D> {
    pub(crate) fn start(mut durable: D) -> Self {
        let (jobs, queue) = mpsc::channel();
        thread::spawn(move || {
            for job in queue {
                match job {
                    Job::Apply(records, _garbage) => records.iter().for_each(|record| durable.apply(record)),
                    Job::Copy(answer) => drop(answer.send(durable.clone())),
                }
            }
        });
        Keeper { jobs, batch: Vec::new(), bytes: 0 }
    }

    pub(crate) fn apply(&mut self, record: D::Record, bytes: usize) {
        self.batch.push(record);
        self.bytes += bytes;
    }

    /// Ends a step. A thread that takes no job has panicked, and the next snapshot says so.
    pub(crate) fn free(&mut self, garbage: Vec<Garbage>) {
        if self.bytes >= BATCH_BYTES || !garbage.is_empty() {
            self.bytes = 0;
            let _ = self.jobs.send(Job::Apply(std::mem::take(&mut self.batch), garbage));
        }
    }

    /// The result waits for the state that all records up to now come to.
    fn copy(&self) -> impl FnOnce() -> Result<D, String> + Send + use<D> {
        let ((answer, copy), batch) = (mpsc::channel(), self.batch.clone());
        let _ = self.jobs.send(Job::Copy(answer));
        move || Ok(folded(copy.recv().map_err(|_| "a record could not be applied")?, &batch))
    }

    pub(crate) fn whole(&self) -> Encode {
        let copy = self.copy();
        Box::new(move || encoded(&copy()?))
    }

    pub(crate) fn in_parts(&self) -> EncodeParts {
        let copy = self.copy();
        Box::new(move || copy().map_or_else(|why| Box::new(iter::once(Err(why))) as Parts, |it| parts(&it)))
    }
}

/// A state is written whole unless its records lead back to it.
fn parts<D: Durable>(durable: &D) -> Parts {
    let split = durable.split().filter(|(first, records)| folded(first.clone(), records) == *durable);
    match split {
        Some((first, records)) => {
            Box::new(iter::once(encoded(&first)).chain(records.into_iter().map(|record| encoded(&record))))
        }
        None => Box::new(iter::once(encoded(durable))),
    }
}

fn folded<D: Durable>(mut durable: D, records: &[D::Record]) -> D {
    records.iter().for_each(|record| durable.apply(record));
    durable
}

/// Records are removed for good, so a part counts only if it reads back as the very same value.
fn encoded<T: Data>(value: &T) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    codec::write(&mut bytes, value);
    let is_whole = codec::read::<T>(&bytes)? == *value;
    if is_whole { Ok(bytes) } else { Err("the durable state reads back as another one".to_owned()) }
}
