//! Keeps the ptrace tracer and the running traced thread on one CPU core.
//!
//! The two take turns, and waking a thread on another, idle core costs several times as much as a switch on the same core. The kernel still
//! chooses that core: the tracer lets go of it after each step and every so many ptrace stops, so parallel runs spread over the
//! idle cores.
use std::cell::Cell;

use nix::{
    sched::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity},
    unistd::Pid,
};

const THIS_THREAD: Pid = Pid::from_raw(0);
/// This many stops take some tens of milliseconds.
const STOPS_BETWEEN_MOVES: u32 = 2048;

/// The calling thread stays on its core while this value lives.
pub(super) struct Pin {
    core: usize,
    /// The thread's earlier affinity, which is restored on drop.
    allowed: CpuSet,
}

impl Pin {
    pub(super) fn to_current_cpu() -> Option<Pin> {
        let pin = Pin { allowed: sched_getaffinity(THIS_THREAD).ok()?, core: sched_getcpu().ok()? };
        pin.move_thread_here(THIS_THREAD, &mut None);
        Some(pin)
    }

    /// Moves a thread here, unless `core` says that it is here already. A failure only costs speed.
    pub(super) fn move_thread_here(&self, thread: Pid, core: &mut Option<usize>) {
        if core.replace(self.core) != Some(self.core) {
            let mut only = CpuSet::new();
            let _ = only.set(self.core).and_then(|()| sched_setaffinity(thread, &only));
        }
    }
}

impl Drop for Pin {
    fn drop(&mut self) {
        let _ = sched_setaffinity(THIS_THREAD, &self.allowed);
    }
}

/// Counts a stop, and says whether the tracer should wait for it without a pin.
pub(super) fn is_time_to_move() -> bool {
    thread_local!(static STOPS: Cell<u32> = const { Cell::new(0) });
    STOPS.replace((STOPS.get() + 1) % STOPS_BETWEEN_MOVES) == 0
}
