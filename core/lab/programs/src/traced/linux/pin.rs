//! Keeps the ptrace tracer and the running traced thread on one CPU core.
//!
//! The two take turns, and waking a thread on another, idle core costs several times as much as a switch on
//! the same core. The kernel still chooses that core: the tracer unpins itself after each step and every so
//! many ptrace stops, so parallel runs spread over the idle cores.
use std::cell::Cell;

use nix::{
    sched::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity},
    unistd::Pid,
};

const THIS_THREAD: Pid = Pid::from_raw(0);
/// This many stops take some tens of milliseconds.
const STOPS_BETWEEN_UNPINS: u32 = 2048;

/// The calling thread stays on its core while this value lives.
pub(super) struct Pin {
    core: usize,
    /// The thread's earlier affinity, which is restored on drop.
    previous_affinity: CpuSet,
}

impl Pin {
    pub(super) fn to_current_cpu() -> Option<Pin> {
        let pin = Pin { previous_affinity: sched_getaffinity(THIS_THREAD).ok()?, core: sched_getcpu().ok()? };
        pin.move_thread_here(THIS_THREAD, &mut None);
        Some(pin)
    }

    /// Pins a thread to this core. `thread_core` remembers where the thread was last pinned, which saves a
    /// repeated system call. A failure only costs speed.
    pub(super) fn move_thread_here(&self, thread: Pid, thread_core: &mut Option<usize>) {
        if thread_core.replace(self.core) != Some(self.core) {
            let mut single_core = CpuSet::new();
            let _ = single_core.set(self.core).and_then(|()| sched_setaffinity(thread, &single_core));
        }
    }
}

impl Drop for Pin {
    fn drop(&mut self) {
        let _ = sched_setaffinity(THIS_THREAD, &self.previous_affinity);
    }
}

/// Counts a ptrace stop. Returns whether the tracer should unpin itself for this one, so that the kernel can
/// move it to an idle core.
pub(super) fn is_time_to_move() -> bool {
    thread_local!(static STOPS: Cell<u32> = const { Cell::new(0) });
    STOPS.replace((STOPS.get() + 1) % STOPS_BETWEEN_UNPINS) == 0
}
