//! One system call of a stopped thread, and the ways to steer it.
//!
//! The seccomp filter stops a thread before the kernel carries out its call. The registers then hold the
//! call's number and arguments, and the driver can change them to skip the call, to make another call in its
//! place, or to make the same call again later.
use std::rc::Rc;

use nix::{
    errno::Errno,
    libc::user_regs_struct,
    sys::{ptrace, wait::WaitStatus},
    unistd::Pid,
};

use super::{TraceResult, TracedProgram, memory::Memory, scheduler::Wait};

pub(super) struct Syscall {
    pub(super) thread: Pid,
    pub(super) process: Pid,
    pub(super) memory: Rc<Memory>,
    pub(super) number: i64,
    pub(super) arguments: [u64; 6],
    /// What earlier attempts at the same call have found and written.
    pub(super) progress: Progress,
    /// Whether the kernel has carried out a call for this stop, so that the thread is now past the call.
    pub(super) is_executed: bool,
    registers: user_regs_struct,
}

/// The part of a call that earlier attempts have done.
#[derive(Clone, Copy, Default)]
pub(super) struct Progress {
    /// The instruction and stack pointers tell this call from the calls of a signal handler that runs between
    /// two attempts.
    call_site: (u64, u64),
    pub(super) deadline: Option<u64>,
    /// The bytes that a write in several pieces has written so far.
    pub(super) written: u64,
    /// Whether the call's file was ready, and no other thread has run since.
    pub(super) is_ready: bool,
    /// Whether this polling call has already been delayed in virtual time.
    pub(super) has_backed_off: bool,
}

/// The decision about a call.
pub(super) enum Decision {
    /// The kernel carries out the call, which cannot block.
    Pass,
    /// Like `Pass`, for a non-blocking check. A thread that keeps polling is delayed, so that virtual time
    /// advances.
    Poll,
    /// The call returns this value, which is a negated `errno` for an error.
    Answer(i64),
    /// The thread makes the call again at once.
    Again,
    /// The thread waits, at most until the call's deadline.
    Park(Wait),
}

pub(super) fn error(errno: Errno) -> i64 {
    -(errno as i64)
}

/// The kernel skips a call with this number.
const NO_CALL: u64 = u64::MAX;
const LENGTH_OF_SYSCALL_INSTRUCTION: u64 = 2;

impl Syscall {
    /// Makes the call return `result`. The kernel skips the call unless it has already executed it.
    pub(super) fn answer(&self, result: i64) -> nix::Result<()> {
        // After a real call the number stays, because the kernel needs it to restart a call that a signal has
        // interrupted.
        let orig_rax = if self.is_executed { self.registers.orig_rax } else { NO_CALL };
        ptrace::setregs(self.thread, user_regs_struct { orig_rax, rax: result as u64, ..self.registers })
    }

    /// Returns the call's arguments with one of them replaced.
    pub(super) fn arguments_with(&self, index: usize, value: u64) -> [u64; 6] {
        let mut arguments = self.arguments;
        arguments[index] = value;
        arguments
    }
}

impl TracedProgram {
    /// Reads the call at which a thread is stopped.
    pub(super) fn call(&mut self, thread: Pid) -> TraceResult<Syscall> {
        let registers = ptrace::getregs(thread)?;
        let user_regs_struct { rdi, rsi, rdx, r10, r8, r9, rip, rsp, orig_rax, .. } = registers;
        let state = self.thread(thread)?;
        // A call from the site of a postponed call continues with its progress.
        let progress = match state.calls_to_retry.iter().position(|attempt| attempt.call_site == (rip, rsp)) {
            Some(index) => state.calls_to_retry.swap_remove(index),
            None => Progress { call_site: (rip, rsp), ..Progress::default() },
        };
        let process = state.process;
        let memory = self.process(process)?.memory.clone();
        let number = orig_rax as i64;
        let arguments = [rdi, rsi, rdx, r10, r8, r9];
        Ok(Syscall { thread, process, memory, number, arguments, progress, is_executed: false, registers })
    }

    /// Has the kernel carry out another call in place of this one, and returns its result. That works once
    /// for each stop.
    pub(super) fn execute(
        &mut self,
        call: &mut Syscall,
        number: i64,
        arguments: [u64; 6],
    ) -> TraceResult<i64> {
        let [rdi, rsi, rdx, r10, r8, r9] = arguments;
        let registers =
            user_regs_struct { orig_rax: number as u64, rdi, rsi, rdx, r10, r8, r9, ..call.registers };
        ptrace::setregs(call.thread, registers)?;
        ptrace::syscall(call.thread, None)?;
        call.is_executed = true;
        match self.next_stop(call.thread)? {
            Some(WaitStatus::PtraceSyscall(_)) => Ok(ptrace::getregs(call.thread)?.rax as i64),
            _ => Err(Errno::ESRCH.into()),
        }
    }

    /// Does the same for a call that needs `bytes` in the process's memory, at [`Memory::scratch`].
    pub(super) fn execute_with(
        &mut self,
        call: &mut Syscall,
        number: i64,
        arguments: [u64; 6],
        bytes: &[u8],
    ) -> TraceResult<i64> {
        let scratch = call.memory.scratch();
        let overwritten = call.memory.bytes(scratch, bytes.len())?;
        call.memory.write(scratch, bytes)?;
        let result = self.execute(call, number, arguments)?;
        call.memory.write(scratch, &overwritten)?;
        Ok(result)
    }

    /// Arranges that the driver decides about this call again when its thread next runs.
    pub(super) fn repeat(&mut self, call: &Syscall) -> TraceResult<()> {
        let state = self.thread(call.thread)?;
        state.calls_to_retry.push(call.progress);
        // A thread whose call was not executed is still stopped at it. Otherwise it is moved back to its
        // `syscall` instruction.
        state.is_at_call = !call.is_executed;
        if call.is_executed {
            let rip = call.registers.rip - LENGTH_OF_SYSCALL_INSTRUCTION;
            let rax = call.registers.orig_rax;
            ptrace::setregs(call.thread, user_regs_struct { rip, rax, orig_rax: NO_CALL, ..call.registers })?;
        }
        Ok(())
    }
}
