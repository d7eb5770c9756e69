//! Tracks the threads and processes of a program that runs under ptrace, through `clone`, `exec`, `wait` and
//! exit.
//!
//! The driver (`TracedProgram`) makes the program deterministic by running one thread at a time. When a
//! system call would block, the driver parks the thread until the awaited event occurs.
//!
//! The kernel ends threads in an order of its own. The driver therefore waits until an exit is complete
//! before it runs another thread.
use std::rc::Rc;

use nix::{
    errno::Errno,
    libc,
    sys::{ptrace, wait::WaitStatus},
    unistd::Pid,
};

use super::{
    TraceResult, TracedProgram,
    call::{Decision, Progress, Syscall},
    exec,
    memory::Memory,
    scheduler::{Parked, Wait},
    unsupported,
};
use crate::program::Random;

pub(super) struct Process {
    /// The real id, which is also the id of the first thread.
    pub(super) id: Pid,
    /// The id that `getpid` returns. Programs seed random numbers with it, so it must be the same in every
    /// run.
    pub(super) virtual_pid: i32,
    pub(super) memory: Rc<Memory>,
}

pub(super) struct Thread {
    pub(super) process: Pid,
    /// Whether the thread is stopped at a system call about which the driver has yet to decide.
    pub(super) is_at_call: bool,
    /// The system calls that the thread is about to make again.
    pub(super) calls_to_retry: Vec<Progress>,
    /// The number of non-blocking polls since the thread last waited or printed.
    pub(super) polls: u64,
    /// The CPU core to which the driver last pinned the thread, if any.
    pub(super) core: Option<usize>,
}

/// Real ids are below this one, so a virtual pid never names another process of the machine.
const TRACER_VIRTUAL_PID: i32 = 1 << 22;

/// Draws a virtual pid from 29 random bits, which leaves room in an `i32` for later processes.
pub(super) fn first_virtual_pid(random: &mut Random) -> i32 {
    TRACER_VIRTUAL_PID + 1 + (random.draw() >> 35) as i32
}

impl TracedProgram {
    pub(super) fn thread(&mut self, thread: Pid) -> nix::Result<&mut Thread> {
        self.threads.get_mut(&thread).ok_or(Errno::ESRCH)
    }

    pub(super) fn process(&mut self, id: Pid) -> nix::Result<&mut Process> {
        self.processes.iter_mut().find(|process| process.id == id).ok_or(Errno::ESRCH)
    }

    pub(super) fn add_process(&mut self, id: Pid, memory: Memory) {
        self.processes.push(Process { id, virtual_pid: self.next_virtual_pid, memory: Rc::new(memory) });
        self.next_virtual_pid += 1;
    }

    pub(super) fn add_thread(&mut self, thread: Pid, process: Pid) {
        let state = Thread { process, is_at_call: false, calls_to_retry: Vec::new(), polls: 0, core: None };
        self.threads.insert(thread, state);
        self.ready.push_back(thread);
    }

    fn forget_thread(&mut self, thread: Pid) {
        self.threads.remove(&thread);
        self.ready.retain(|&other| other != thread);
        self.parked.retain(|parked| parked.call.thread != thread);
    }

    /// Waits until the running thread stops, or returns `None` when it has ended.
    pub(super) fn next_stop(&mut self, thread: Pid) -> TraceResult<Option<WaitStatus>> {
        while self.threads.contains_key(&thread) {
            match self.next_event()? {
                // A thread that calls `exec` takes the id of its process.
                stop @ Some(WaitStatus::PtraceEvent(_, _, libc::PTRACE_EVENT_EXEC)) => return Ok(stop),
                Some(stop) if stop.pid() == Some(thread) => return Ok(Some(stop)),
                // A new thread may stop before its parent reports the `clone`. `after_clone` claims it then.
                Some(stop) => self.unclaimed_threads.extend(stop.pid()),
                None => {}
            }
        }
        Ok(None)
    }

    /// Waits until any thread stops or ends. It returns a stop, and records an end.
    fn next_event(&mut self) -> TraceResult<Option<WaitStatus>> {
        let (thread, exit_reason) = match self.group.wait() {
            Ok(WaitStatus::Exited(thread, code)) => (thread, format!("{} {code}", crate::EXITED_WITH_CODE)),
            Ok(WaitStatus::Signaled(thread, signal, _)) => (thread, format!("was killed by {signal}")),
            // `nix` has no names for these signals, and so cannot pass them on.
            Err(Errno::EINVAL) => return unsupported("a real-time signal"),
            stop => return Ok(Some(stop?)),
        };
        self.forget_thread(thread);
        // The kernel reports the first thread of a process last. Now the files are closed, and the parent has
        // its SIGCHLD.
        if self.process(thread).is_ok() {
            self.processes.retain(|process| process.id != thread);
            self.wake_all(&|parked| [Wait::Files, Wait::Child, Wait::Vfork(thread)].contains(&parked.wait));
            // A parked thread may have to handle the SIGCHLD.
            self.signals_sent = true;
        }
        if thread == self.group.leader {
            self.exit_reason = Some(exit_reason);
        }
        Ok(None)
    }

    /// Adopts a new thread or process, and says whether its parent goes on.
    pub(super) fn after_clone(&mut self, parent: Pid, event: i32) -> TraceResult<bool> {
        let child = Pid::from_raw(ptrace::getevent(parent)? as i32);
        while !self.unclaimed_threads.contains(&child) {
            let stop = self.next_event()?;
            self.unclaimed_threads.extend(stop.and_then(|stop| stop.pid()));
        }
        self.unclaimed_threads.retain(|&other| other != child);
        // The parent's registers still hold the system call that has created the child.
        let call: Syscall = self.call(parent)?;
        // The parent has advanced its own copy of the virtual clock, and the child must not start at an
        // earlier time.
        self.read_clock(&call.memory);
        let offset_of_flags = 0;
        let flags = match call.number {
            libc::SYS_clone => call.arguments[0],
            libc::SYS_clone3 => call.memory.u64(call.arguments[0], offset_of_flags)?,
            _ => 0,
        };
        if flags & libc::CLONE_THREAD as u64 != 0 {
            self.add_thread(child, call.process);
        } else {
            self.add_process(child, Memory::open(child, call.memory.stack_end)?);
            self.add_thread(child, child);
        }
        self.thread(child)?.core = self.thread(parent)?.core;
        if event == libc::PTRACE_EVENT_VFORK {
            // After `vfork`, the parent waits until the child calls `exec` or ends.
            self.parked.push(Parked { call, wait: Wait::Vfork(child) });
        }
        Ok(event != libc::PTRACE_EVENT_VFORK)
    }

    /// `exec` has ended the other threads of the process, replaced its memory and closed some of its files.
    pub(super) fn after_exec(&mut self, process: Pid) -> TraceResult<()> {
        for thread in self.threads_of(process) {
            self.forget_thread(thread);
        }
        self.add_thread(process, process);
        // The new image gets seeded random bytes and the virtual clock before it runs.
        self.process(process)?.memory = Rc::new(exec::prepare(process, &mut self.random)?);
        self.wake_all(&|parked| [Wait::Files, Wait::Vfork(process)].contains(&parked.wait));
        Ok(())
    }

    fn threads_of(&self, process: Pid) -> Vec<Pid> {
        self.threads.iter().filter(|(_, state)| state.process == process).map(|(&thread, _)| thread).collect()
    }

    /// Lets one thread end, while its process may go on.
    pub(super) fn exit_thread(&mut self, call: &Syscall) -> TraceResult<()> {
        ptrace::cont(call.thread, None)?;
        // The kernel reports the end of a first thread only with that of its whole process, so the driver
        // must not wait for it here.
        if call.thread == call.process {
            self.forget_thread(call.thread);
        }
        while self.next_stop(call.thread)?.is_some() {}
        if !self.threads.values().any(|state| state.process == call.process) {
            return self.await_process_exit(call.process);
        }
        // The kernel has cleared the word on which `join` waits. Its own wake reaches no thread, because the
        // driver keeps the waiters.
        self.wake_all(&|Parked { call: waiter, wait }| {
            let [address, _, expected, ..] = waiter.arguments;
            *wait == Wait::Futex && waiter.memory.u32(address, 0) != Ok(expected as u32)
        });
        Ok(())
    }

    /// Waits for the rest of a process that is ending.
    pub(super) fn await_process_exit(&mut self, process: Pid) -> TraceResult<()> {
        while self.process(process).is_ok() {
            self.next_event()?;
        }
        Ok(())
    }

    /// Waits for the process of a thread that was killed.
    pub(super) fn await_process_exit_of_thread(&mut self, thread: Pid) -> TraceResult<()> {
        let process = self.thread(thread).map_or(thread, |state| state.process);
        self.await_process_exit(process)
    }

    /// SIGKILL ends stopped threads too. A thread that no longer answers to ptrace is on its way out.
    pub(super) fn await_killed(&mut self) -> TraceResult<()> {
        for process in self.processes.iter().map(|process| process.id).collect::<Vec<_>>() {
            if self.threads_of(process).iter().all(|&thread| ptrace::getevent(thread).is_err()) {
                self.await_process_exit(process)?;
            }
        }
        Ok(())
    }

    /// Handles `getppid`, which returns the parent's virtual pid.
    pub(super) fn getppid(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        let kernel_result = self.execute(call, call.number, call.arguments)?;
        let parent = Pid::from_raw(kernel_result as i32);
        Ok(Decision::Answer(
            self.process(parent).map_or(TRACER_VIRTUAL_PID, |parent| parent.virtual_pid).into(),
        ))
    }

    /// Handles `wait4` and `waitid`: asks with `WNOHANG`, and parks the thread if no child has ended.
    pub(super) fn wait_for_child(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        const NO_HANG: u64 = libc::WNOHANG as u64;
        const OFFSET_OF_PID_IN_SIGINFO: u64 = 16;
        let is_wait4 = call.number == libc::SYS_wait4;
        let options_index = if is_wait4 { 2 } else { 3 };
        let siginfo_address = call.arguments[2];
        let options = call.arguments[options_index];
        if options & NO_HANG != 0 {
            // The call cannot block, so the kernel executes it unchanged.
            return Ok(Decision::Poll);
        }
        let result =
            self.execute(call, call.number, call.arguments_with(options_index, options | NO_HANG))?;
        let would_block =
            result == 0 && (is_wait4 || call.memory.u32(siginfo_address, OFFSET_OF_PID_IN_SIGINFO)? == 0);
        Ok(if would_block { Decision::Park(Wait::Child) } else { Decision::Answer(result) })
    }
}
