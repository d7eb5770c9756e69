//! Threads that share a piece of work.
use std::{
    cell::Cell,
    panic,
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicUsize, Ordering},
    },
    thread,
};

/// Numbers the threads that stateright or a user has started.
static OTHER_THREADS: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    static WORKER: Cell<usize> = Cell::new(OTHER_THREADS.fetch_add(1, Ordering::Relaxed));
}

/// Returns the number of this thread. Each level of a search has new threads, which inherit the caches of
/// those with the same numbers.
#[inline]
pub(crate) fn worker() -> usize {
    WORKER.get()
}

/// Runs `work` on this thread and on `threads - 1` new ones, which count from 0 for [`worker`]. A panic on
/// any of them propagates to the caller.
pub(crate) fn on_threads(threads: usize, work: &(dyn Fn() + Sync)) {
    let work_as = |number| {
        WORKER.set(number);
        work();
    };
    thread::scope(|scope| {
        let others: Vec<_> = (1..threads).map(|number| scope.spawn(move || work_as(number))).collect();
        work_as(0);
        for other in others {
            if let Err(cause) = other.join() {
                panic::resume_unwind(cause);
            }
        }
    });
}

/// A mutex on cache lines of its own, so that taking it does not slow down the users of its neighbours.
#[derive(Default)]
#[repr(align(128))]
pub(crate) struct Padded<T>(pub(crate) Mutex<T>);

/// Locks a mutex whose holders never panic.
#[inline]
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
