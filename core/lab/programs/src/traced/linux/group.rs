//! The process group of one program: waits for its threads, limits the real time of a step, and kills it.
//!
//! No process can leave the group, because the driver only pretends to carry out `setpgid` and `setsid`. One
//! wait on the group therefore sees every thread of this program and of no other, and one signal ends them
//! all.
use std::{
    fs, io,
    os::unix::process::CommandExt,
    process::Command,
    sync::{
        Arc, Condvar, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicI32, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

use nix::{
    errno::Errno,
    libc,
    sys::{
        signal::{Signal, killpg},
        wait::{Id, WaitPidFlag, WaitStatus, waitid, waitpid},
    },
    unistd::Pid,
};

use crate::Stopped;

pub(super) struct Group {
    pub(super) leader: Pid,
    watchdog: Arc<Watchdog>,
}

/// The tracer blocks in `waitpid` while a thread runs. If that thread never stops, the watchdog's thread
/// kills the group.
#[derive(Default)]
struct Watchdog {
    state: Mutex<State>,
    /// Wakes the watchdog when `is_over` is set.
    dismissed: Condvar,
    /// The id of the thread that runs now, so that the watchdog can say what it is blocked in.
    running: AtomicI32,
}

#[derive(Default)]
struct State {
    step_began: Option<Instant>,
    kill_reason: Option<Stopped>,
    /// Once the group is empty, its id may be reused and must not be signalled.
    is_over: bool,
}

/// With these flags, a wait covers traced threads as well as processes, but no children of our other threads.
const OWN_THREADS: WaitPidFlag = WaitPidFlag::__WALL.union(WaitPidFlag::__WNOTHREAD);

impl Group {
    pub(super) fn spawn(command: &mut Command, step_timeout: Duration) -> io::Result<Group> {
        let leader = Pid::from_raw(command.process_group(0).spawn()?.id().cast_signed());
        let group = Group { leader, watchdog: Arc::default() };
        let watchdog = group.watchdog.clone();
        thread::Builder::new().name("watchdog".into()).spawn(move || watchdog.watch(leader, step_timeout))?;
        Ok(group)
    }

    /// Waits until a thread of the group stops or ends.
    pub(super) fn wait(&mut self) -> nix::Result<WaitStatus> {
        loop {
            match waitpid(Pid::from_raw(-self.leader.as_raw()), Some(OWN_THREADS)) {
                Err(Errno::EINTR) => {}
                result => return result,
            }
        }
    }

    pub(super) fn begin_step(&self) {
        self.watchdog.state().step_began = Some(Instant::now());
    }

    pub(super) fn note_running(&self, thread: Pid) {
        self.watchdog.running.store(thread.as_raw(), Ordering::Relaxed);
    }

    /// Fails if the watchdog has ended the step.
    pub(super) fn end_step(&self) -> Result<(), Stopped> {
        let mut state = self.watchdog.state();
        state.step_began = None;
        state.kill_reason.take().map_or(Ok(()), Err)
    }

    /// Returns when all processes of the group are dead.
    pub(super) fn kill(&mut self) {
        if std::mem::replace(&mut self.watchdog.state().is_over, true) {
            return;
        }
        self.watchdog.dismissed.notify_one();
        // The id belongs to this group as long as a member is left to wait for.
        let peek = OWN_THREADS | WaitPidFlag::WEXITED | WaitPidFlag::WNOHANG | WaitPidFlag::WNOWAIT;
        if waitid(Id::PGid(self.leader), peek) != Err(Errno::ECHILD) {
            let _ = killpg(self.leader, Signal::SIGKILL);
        }
        while matches!(self.wait(), Ok(_) | Err(Errno::EINVAL)) {}
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.kill();
    }
}

impl Watchdog {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Kills the group if a step exceeds `limit`. A step that begins while this thread sleeps has its
    /// deadline after that sleep ends, so `begin_step` need not wake it.
    fn watch(&self, group: Pid, limit: Duration) {
        let mut state = self.state();
        while !state.is_over {
            let left = limit.saturating_sub(state.step_began.map_or(Duration::ZERO, |began| began.elapsed()));
            if left.is_zero() && state.step_began.is_some() {
                let blocked = blocking_call(self.running.load(Ordering::Relaxed));
                state.kill_reason = Some(blocked.map_or(Stopped::Spins(limit), Stopped::Unsupported));
                let _ = killpg(group, Signal::SIGKILL);
                return;
            }
            let nap = left.max(Duration::from_millis(1));
            state = self.dismissed.wait_timeout(state, nap).unwrap_or_else(PoisonError::into_inner).0;
        }
    }
}

/// Names the system call in which the thread sleeps, unless the thread is busy.
fn blocking_call(thread: i32) -> Option<String> {
    let sleep = sleep_count(thread)?;
    let call = fs::read_to_string(format!("/proc/{thread}/syscall")).ok()?;
    // A busy thread also sleeps for moments in the kernel, and may have gone on to another call between the
    // two reads.
    thread::sleep(Duration::from_millis(50));
    if sleep_count(thread)? != sleep {
        return None;
    }
    let name = match call.split(' ').next()?.parse().ok()? {
        libc::SYS_accept | libc::SYS_accept4 => "`accept`".into(),
        libc::SYS_connect => "`connect`".into(),
        libc::SYS_open | libc::SYS_openat => "`open`".into(),
        libc::SYS_fcntl => "`fcntl`".into(),
        number => format!("system call {number}"),
    };
    Some(format!("a blocking {name}"))
}

/// Returns how often the thread has gone to sleep, if it sleeps now.
fn sleep_count(thread: i32) -> Option<u64> {
    let status = fs::read(format!("/proc/{thread}/status")).ok()?;
    let status = String::from_utf8_lossy(&status);
    let field = |name| status.lines().find_map(|line| line.strip_prefix(name)).map(str::trim);
    field("State:")?.strip_prefix('S')?;
    field("voluntary_ctxt_switches:")?.parse().ok()
}
