//! Spreads a range of states over threads, and returns the results in the order of the states.
//!
//! Each thread keeps its own `Worker`, whose values and code cannot move to another thread.
use std::{
    ops::Range,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering::Relaxed},
        mpsc::{Sender, channel},
    },
    thread::{self, Scope},
};

use super::{SharedSearch, worker::Worker};
use crate::translate::STACK_BYTES;

/// A range is cut into this many chunks, whatever the number of threads, so that the results do not depend on that number.
const CHUNKS: usize = 128;
const MIN_CHUNK: usize = 4;

/// Each further thread compiles the spec again, which pays only after this much work.
const WORK_BEFORE_THREADS: u64 = 50_000;

type Job<'a> = Box<dyn FnOnce(&mut Worker<'a>) + Send + 'a>;

pub(super) struct Pool<'s, 'a> {
    /// The worker of the calling thread.
    pub(super) local_worker: Worker<'a>,
    scope: &'s Scope<'s, 'a>,
    others: Option<Vec<Sender<Job<'a>>>>,
}

impl<'s, 'a> Pool<'s, 'a> {
    pub(super) fn new(scope: &'s Scope<'s, 'a>, shared: &'a SharedSearch<'a>) -> Self {
        Pool { local_worker: Worker::new(shared), scope, others: None }
    }

    /// Runs `work` on each chunk of the range. The results end with the first for which `is_last` holds.
    pub(super) fn map<T: Send + 'a>(
        &mut self,
        range: Range<usize>,
        work: impl Fn(&mut Worker<'a>, Range<usize>) -> T + Clone + Send + 'a,
        is_last: fn(&T) -> bool,
    ) -> Vec<T> {
        let size = range.len().div_ceil(CHUNKS).max(MIN_CHUNK);
        let chunks = range.len().div_ceil(size);
        if chunks > 1
            && self.others.is_none()
            && self.local_worker.evaluator.machine.meter.work > WORK_BEFORE_THREADS
        {
            self.others = Some(
                (1..self.local_worker.shared.budget.limits.threads).map_while(|_| self.spawn()).collect(),
            );
        }
        let next = Arc::new(AtomicUsize::new(range.start));
        let (results, collected) = channel();
        let job = move |worker: &mut Worker<'a>| {
            let mut done = Vec::new();
            while let Some(start) = Some(next.fetch_add(size, Relaxed)).filter(|it| *it < range.end) {
                let result = work(worker, start..range.end.min(start + size));
                if is_last(&result) {
                    next.store(range.end, Relaxed);
                }
                done.push((start, result));
            }
            drop(results.send(done));
        };
        let others = self.others.as_deref().unwrap_or_default();
        let others = &others[..others.len().min(chunks.saturating_sub(1))];
        others.iter().for_each(|other| drop(other.send(Box::new(job.clone()))));
        job(&mut self.local_worker);
        drop(job);
        let of_thread = |_| collected.recv().expect("no thread of the search panics");
        let mut all: Vec<_> = (0..=others.len()).flat_map(of_thread).collect();
        all.sort_unstable_by_key(|(start, _)| *start);
        all.truncate(all.iter().take_while(|(_, result)| !is_last(result)).count() + 1);
        all.into_iter().map(|(_, result)| result).collect()
    }

    /// Starts a thread, which ends when the pool is dropped. If the system refuses one, the search goes on with fewer.
    fn spawn(&self) -> Option<Sender<Job<'a>>> {
        let (sender, jobs) = channel::<Job<'a>>();
        let shared = self.local_worker.shared;
        let serve = move || {
            let mut worker = Worker::new(shared);
            jobs.into_iter().for_each(|job| job(&mut worker));
        };
        thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(self.scope, serve).ok().map(|_| sender)
    }
}
