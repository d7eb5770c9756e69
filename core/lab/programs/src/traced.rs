//! Unchanged programs in virtual time, on Linux on x86-64, without root.
//!
//! A program learns the time, waits and draws random numbers only through the kernel. This driver stands
//! between the two:
//!
//! 1. A seccomp filter stops the program at those system calls, and ptrace lets the driver answer in the
//!    kernel's place.
//! 2. One thread runs at a time, until it would wait. The driver parks that thread and runs the next one, so
//!    the order of threads is the same in every run.
//! 3. The program is idle when all threads of all its processes are parked. That ends the step, and the
//!    earliest deadline of a parked thread is the step's [`wake`](crate::Output::wake).
//!
//! Computing takes no virtual time, and a thread is never interrupted between two system calls.
//!
//! The program sees one CPU and the date 14 November 2023, and a polling loop is slowed to one poll a
//! millisecond. It cannot run under a debugger or use `sudo`, and `/proc/$$` does not exist. Its environment
//! lacks the terminal's variables, and `JAVA_TOOL_OPTIONS` defaults to `-XX:-UsePerfData`.
//!
//! Files, `/proc`, thread ids, `$!`, `rdtsc` and `rdrand` (which GCC's `std::random_device` uses) stay real.
//! Runs also differ with `go run`, when Python first writes `__pycache__`, and for Node in a container that
//! forbids `personality`, as Docker does.
use crate::{Launch, Program, Stopped};

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod linux;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
use linux as system;

#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
mod system {
    use crate::{Launch, Program, Stopped};
    use std::io;

    const REASON: &str = "this is not Linux on x86-64";

    pub(super) fn launch_if_asked() {}

    pub(super) fn available() -> Result<(), String> {
        Err(REASON.into())
    }

    pub(super) fn start(_: &Launch) -> Result<Box<dyn Program>, Stopped> {
        Err(Stopped::NotStarted(io::Error::new(io::ErrorKind::Unsupported, REASON)))
    }
}

/// Becomes the traced program if [`start`] started this process, and returns otherwise. It must be the first
/// call in `main`.
///
/// A process has to install its filter itself, just before `exec`. `pre_exec` is unsafe, so [`start`] runs
/// the current executable again for that job.
pub fn launch_if_asked() {
    system::launch_if_asked();
}

/// Tries whether a small program runs in virtual time here.
///
/// # Errors
/// The reason is a clause, such as "ptrace is not permitted here".
pub fn available() -> Result<(), String> {
    system::available()
}

/// Loads a program. Its first [`step`](Program::step) boots it, at the time of that step.
///
/// The kernel ties the program to the calling thread, and kills the program when that thread ends.
///
/// # Errors
/// Fails if the program cannot be started, or virtual time is not [`available`].
pub fn start(launch: &Launch) -> Result<Box<dyn Program>, Stopped> {
    system::start(launch)
}
