//! Handles the system calls by which a traced program sends signals or waits for them.
//!
//! The kernel queues and delivers them as usual. It cannot interrupt a parked thread, though, so the driver
//! does that: after each `kill` and each end of a process, it looks in `/proc` for a parked thread that has a
//! signal to handle.
use std::fs;

use nix::{errno::Errno, libc, unistd::Pid};

use super::{
    TraceResult, TracedProgram,
    call::{Decision, Syscall, error},
    polls::timeout_argument,
    scheduler::{Parked, Wait},
    time::NANOS,
    timerfd::OFFSET_OF_VALUE,
    unsupported,
};

/// The kernel turns this result into `EINTR` or into a restart of the call, as the signal's handler has
/// asked.
const RESTART_OR_FAIL: i64 = -512;

const fn bit(signal: i32) -> u64 {
    1 << (signal - 1)
}

const IGNORED_BY_DEFAULT: u64 =
    bit(libc::SIGCHLD) | bit(libc::SIGCONT) | bit(libc::SIGURG) | bit(libc::SIGWINCH);

impl TracedProgram {
    /// Carries out a call whose first argument is a process id. The program's `getpid` returns a virtual id
    /// that is the same in every run, so such an id is replaced with the kernel's.
    pub(super) fn call_with_real_id(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        let target = self.processes.iter().find(|process| process.virtual_pid == call.arguments[0] as i32);
        let real_pid = target.map_or(call.arguments[0], |process| process.id.as_raw() as u64);
        let kernel_result = self.execute(call, call.number, call.arguments_with(0, real_pid))?;
        Ok(Decision::Answer(kernel_result))
    }

    pub(super) fn send_signal(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        let decision = self.call_with_real_id(call);
        self.signals_sent = true;
        // If the signal has killed a process, its death must be complete before another thread runs.
        self.await_killed()?;
        decision
    }

    pub(super) fn wait_for_signal(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        let [set, _, timeout, ..] = call.arguments;
        // `blocked` replaces the thread's signal mask during the wait, and the call takes `accepted` signals
        // without a handler.
        let (blocked, accepted) = match call.number {
            libc::SYS_pause => (None, 0),
            libc::SYS_rt_sigsuspend => (Some(call.memory.u64(set, 0)?), 0),
            _ => {
                // This is `rt_sigtimedwait`. Its timeout points to a `timespec`, whose fraction of a second
                // is in nanoseconds.
                let is_absolute = false;
                call.progress.deadline = self.deadline(call.memory.time(timeout, NANOS)?, is_absolute);
                (None, call.memory.u64(set, 0)?)
            }
        };
        // The signal may be pending already, and this flag makes `interrupt_one` look for it.
        self.signals_sent = true;
        Ok(Decision::Park(Wait::Signal { blocked, accepted }))
    }

    /// A timer signal would come in real time, so a program may only switch one off.
    pub(super) fn set_timer_signal(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        let new_value_address = call.arguments[if call.number == libc::SYS_setitimer { 1 } else { 2 }];
        let is_set = match call.number {
            libc::SYS_alarm => call.arguments[0] as u32 != 0,
            _ => {
                // The struct has the interval, and then, at `OFFSET_OF_VALUE`, the time until the timer
                // expires. Zero disarms the timer.
                new_value_address != 0
                    && call.memory.time(new_value_address.saturating_add(OFFSET_OF_VALUE), NANOS)? != Some(0)
            }
        };
        if is_set { unsupported("a timer signal") } else { Ok(Decision::Pass) }
    }

    /// Ends the wait of one thread that has a signal to handle. That thread must run next, before another one
    /// takes the signal.
    pub(super) fn interrupt_one(&mut self) -> Option<Pid> {
        if !self.signals_sent {
            return None;
        }
        let Some(index) = self.parked.iter().position(|parked| has_signal(parked) == Some(true)) else {
            self.signals_sent = false;
            // A signalfd may be readable now, and `ppoll` may unblock a signal.
            self.wake_file_waiters();
            return None;
        };
        let Parked { call, wait } = self.parked.remove(index);
        // An answer fails only for a thread that was killed, which shows when the thread is to run.
        let _ = match wait {
            // The thread is still before its call, so the kernel itself finds the signal and interrupts the
            // call.
            Wait::Input | Wait::Signal { .. } => Ok(()),
            // An interrupted sleep writes its remaining time to the caller's buffer.
            Wait::Sleep => self.write_rest_of_sleep(&call).and(call.answer(error(Errno::EINTR))),
            // The variants of `poll`, `select` and `epoll_wait` are never restarted.
            _ if wait == Wait::Futex || timeout_argument(call.number).is_some() => {
                call.answer(error(Errno::EINTR))
            }
            // An interrupted write returns the number of bytes written so far.
            _ if call.progress.written > 0 => call.answer(call.progress.written as i64),
            _ => call.answer(RESTART_OR_FAIL),
        };
        Some(call.thread)
    }
}

/// Reads from `/proc` whether a signal is pending that ends this thread's wait. Returns `None` if the wait
/// cannot be interrupted, or the status is unreadable.
fn has_signal(parked: &Parked) -> Option<bool> {
    let (blocked, accepted) = match parked.wait {
        Wait::PollBackoff | Wait::Vfork(_) => return None,
        Wait::Signal { blocked, accepted } => (blocked, accepted),
        _ => (None, 0),
    };
    let status = fs::read(format!("/proc/{}/status", parked.call.thread)).ok()?;
    let status = String::from_utf8_lossy(&status);
    let mask =
        |name| u64::from_str_radix(status.lines().find_map(|line| line.strip_prefix(name))?.trim(), 16).ok();
    let pending = mask("SigPnd:")? | mask("ShdPnd:")?;
    // The kernel queues even ignored signals for a traced thread.
    let ignored = mask("SigIgn:")? | (IGNORED_BY_DEFAULT & !mask("SigCgt:")?);
    let blocked = blocked.or(mask("SigBlk:"))?;
    Some(pending & (accepted | !(blocked | ignored)) != 0)
}
