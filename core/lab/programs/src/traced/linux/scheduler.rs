//! Runs one thread at a time, in the order in which the threads became ready.
//!
//! The threads are those of a program under ptrace, and this order makes its run deterministic. A thread
//! stops at each intercepted system call, and `dispatch` decides what happens. If the call would block, the
//! thread is parked: it stays stopped until its `Wait` is over.
//!
//! Times are virtual nanoseconds. A process reads and advances a copy of the clock in its own memory, so the
//! scheduler writes that copy before a thread runs, and reads it back when the thread stops.
use std::mem;

use nix::{
    errno::Errno,
    libc,
    sys::{ptrace, signal::Signal, wait::WaitStatus},
    unistd::Pid,
};

use super::{
    TraceError, TraceResult, TracedProgram,
    call::{Decision, Syscall, error},
    pin::{self, Pin},
};

/// After this many calls a thread lets the other ready threads go first, because it may be waiting for one of
/// them in a loop.
const CALLS_IN_A_TURN: u32 = 100;
/// A thread may busy-wait with this many non-blocking calls (polls) in a row. Each further one takes virtual
/// time, so that timers can fire.
const FREE_POLLS: u64 = 100;
const MAX_POLL_BACKOFF_NS: u64 = 1_000_000;

pub(super) struct Parked {
    pub(super) call: Syscall,
    pub(super) wait: Wait,
}

/// The event that a parked thread waits for.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Wait {
    /// The deadline of a sleep.
    Sleep,
    /// The end of a pause between two polls.
    PollBackoff,
    /// A wake on the futex in the call's first argument.
    Futex,
    /// Bytes on stdin.
    Input,
    /// A change of any pipe, socket or timer. The thread then tries its call again.
    Files,
    /// The end of any process. The thread then tries its call again.
    Child,
    /// The `exec` or the end of this child, which borrows the thread's stack until then.
    Vfork(Pid),
    /// A signal. The call blocks these signals instead of the usual ones, or accepts these without a handler.
    Signal { blocked: Option<u64>, accepted: u64 },
}

impl TracedProgram {
    pub(super) fn run_until_idle(&mut self) -> TraceResult<()> {
        let now = self.now;
        // All threads whose deadlines have passed wake up.
        let timed_out = true;
        self.wake(usize::MAX, timed_out, &|parked| parked.call.progress.deadline.is_some_and(|at| at <= now));
        self.fire_timers()?;
        while self.exit_reason.is_none() {
            // A line that is larger than the pipe goes in piece by piece, while the program reads.
            if self.streams.feed() {
                self.wake_all(&|parked| matches!(parked.wait, Wait::Input | Wait::Files));
            }
            // A parked thread with a pending signal goes first, before another thread can take that signal.
            let Some(thread) = self.interrupt_one().or_else(|| self.ready.pop_front()) else { break };
            match self.run(thread) {
                Err(TraceError::Os(Errno::ESRCH)) => self.await_process_exit_of_thread(thread)?,
                result => result?,
            }
        }
        Ok(())
    }

    pub(super) fn earliest_deadline(&self) -> Option<u64> {
        let of_threads = self.parked.iter().filter_map(|parked| parked.call.progress.deadline);
        of_threads.chain(self.timers.iter().filter_map(|timer| timer.next)).min()
    }

    /// Runs a thread until it waits, ends or has had its turn.
    fn run(&mut self, thread: Pid) -> TraceResult<()> {
        // The watchdog, which kills a program that hangs, must know which thread runs.
        self.group.note_running(thread);
        let state = self.thread(thread)?;
        let process = state.process;
        let is_at_call = mem::take(&mut state.is_at_call);
        // The thread is about to repeat these system calls. Other threads may have run since, so their files
        // may no longer be ready.
        state.calls_to_retry.iter_mut().for_each(|attempt| attempt.is_ready = false);
        let memory = self.process(process)?.memory.clone();
        self.write_clock(&memory);
        // The thread may still be stopped at a system call that has not been handled.
        if is_at_call && !self.handle_syscall(thread)? {
            return Ok(());
        }
        let mut signal = None;
        let mut calls = 0;
        loop {
            let should_continue = match self.resume(thread, signal.take())? {
                None => return self.await_process_exit(process),
                Some(WaitStatus::PtraceEvent(_, _, libc::PTRACE_EVENT_SECCOMP))
                    if calls == CALLS_IN_A_TURN =>
                {
                    self.read_clock(&memory);
                    self.thread(thread)?.is_at_call = true;
                    self.ready.push_back(thread);
                    false
                }
                Some(WaitStatus::PtraceEvent(_, _, libc::PTRACE_EVENT_SECCOMP)) => {
                    calls += 1;
                    self.handle_syscall(thread)?
                }
                Some(WaitStatus::PtraceEvent(_, _, libc::PTRACE_EVENT_EXEC)) => {
                    return self.after_exec(process);
                }
                // The thread has created a thread or a process, which is traced too.
                Some(WaitStatus::PtraceEvent(_, _, event)) => self.after_clone(thread, event)?,
                // Job control is not simulated: only the driver stops and continues threads.
                Some(WaitStatus::Stopped(
                    _,
                    Signal::SIGSTOP | Signal::SIGTSTP | Signal::SIGTTIN | Signal::SIGTTOU,
                )) => true,
                Some(WaitStatus::Stopped(_, sent)) => {
                    signal = Some(sent);
                    true
                }
                Some(_) => true,
            };
            if !should_continue {
                return Ok(());
            }
        }
    }

    /// Continues a thread until its next stop. The thread and the tracer are pinned to one core, which makes
    /// switching between them faster.
    fn resume(&mut self, thread: Pid, signal: Option<Signal>) -> TraceResult<Option<WaitStatus>> {
        if let (Some(pin), Some(state)) = (&self.pin, self.threads.get_mut(&thread)) {
            pin.move_thread_here(thread, &mut state.core);
        }
        // Now and then the tracer waits unpinned, so that the kernel can move it to an idle core.
        let may_change_core = pin::is_time_to_move() && self.pin.take().is_some();
        ptrace::cont(thread, signal)?;
        let stop = self.next_stop(thread);
        if may_change_core {
            self.pin = Pin::to_current_cpu();
        }
        stop
    }

    /// Handles the call at which a thread is stopped, and says whether the thread goes on.
    fn handle_syscall(&mut self, thread: Pid) -> TraceResult<bool> {
        // The system call is read from the thread's registers. Its `progress`, such as a deadline, carries
        // over from earlier attempts.
        let mut call: Syscall = self.call(thread)?;
        self.read_clock(&call.memory);
        if call.number == libc::SYS_exit {
            return self.exit_thread(&call).map(|()| false);
        }
        let decision = match self.dispatch(&mut call) {
            Err(TraceError::Os(errno @ (Errno::EFAULT | Errno::EINVAL))) => Decision::Answer(error(errno)),
            result => result?,
        };
        match decision {
            // The kernel executes the call.
            Decision::Pass => {}
            // This poll was already delayed once, so it now goes to the kernel.
            Decision::Poll if call.progress.has_backed_off => {}
            Decision::Poll => {
                let state = self.thread(thread)?;
                state.polls += 1;
                let polls = state.polls;
                if polls > FREE_POLLS || call.number == libc::SYS_sched_yield {
                    call.progress.deadline =
                        Some(self.now.saturating_add(MAX_POLL_BACKOFF_NS.min(polls * 1000)));
                    call.progress.has_backed_off = true;
                    self.parked.push(Parked { call, wait: Wait::PollBackoff });
                    return Ok(false);
                }
            }
            Decision::Answer(result) => call.answer(result)?,
            // The thread retries the call at once.
            Decision::Again => self.repeat(&call)?,
            Decision::Park(wait) => {
                self.thread(thread)?.polls = 0;
                self.parked.push(Parked { call, wait });
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Makes at most `max` parked threads ready, the oldest first, and returns their number.
    pub(super) fn wake(
        &mut self,
        max: usize,
        timed_out: bool,
        should_wake: &dyn Fn(&Parked) -> bool,
    ) -> usize {
        let mut woken = 0;
        let mut index = 0;
        while woken < max && index < self.parked.len() {
            if !should_wake(&self.parked[index]) {
                index += 1;
                continue;
            }
            let Parked { call, wait } = self.parked.remove(index);
            // These fail only for a thread that was killed, which shows when the thread is to run.
            match wait {
                Wait::Futex if timed_out => _ = call.answer(error(Errno::ETIMEDOUT)),
                Wait::Futex | Wait::Sleep => _ = call.answer(0),
                Wait::Signal { .. } => _ = call.answer(error(Errno::EAGAIN)),
                // These calls get no result yet, and are dispatched again when the thread runs.
                Wait::PollBackoff | Wait::Input | Wait::Files | Wait::Child => _ = self.repeat(&call),
                Wait::Vfork(_) => {}
            }
            self.ready.push_back(call.thread);
            woken += 1;
        }
        woken
    }

    pub(super) fn wake_all(&mut self, should_wake: &dyn Fn(&Parked) -> bool) {
        let timed_out = false;
        self.wake(usize::MAX, timed_out, should_wake);
    }

    /// Wakes the threads that wait for a pipe, socket or timer. They run after the current thread, so the
    /// file may still be about to change.
    pub(super) fn wake_file_waiters(&mut self) {
        self.wake_all(&|parked| parked.wait == Wait::Files);
    }
}
