//! Emulates `timerfd` in virtual time, for a program whose system calls the ptrace driver intercepts.
//!
//! A real timerfd would fire in real time. The program gets a pipe instead, and the driver writes the number
//! of expirations into it. Reads and polls then need no special case.
use std::{
    fs::{self, File},
    io::{self, Read, Write},
    os::{
        fd::{AsRawFd, OwnedFd},
        unix::fs::OpenOptionsExt,
    },
    process,
};

use nix::{errno::Errno, libc, poll::PollFlags};

use super::{
    TraceResult, TracedProgram,
    call::{Decision, Syscall},
    streams::{FileId, events_of, identity},
    time::NANOS,
};

pub(super) struct Timer {
    /// The writing end of the pipe.
    writer: File,
    /// The pipe's device and inode, by which a file descriptor of the program is matched to this timer.
    pipe_id: FileId,
    /// The virtual time of the next expiration in nanoseconds, or `None` if the timer is disarmed.
    pub(super) next: Option<u64>,
    /// The period, or zero for a timer that fires once.
    interval: u64,
}

/// An `itimerspec` holds the interval, and at this offset the time until the next expiration.
pub(super) const OFFSET_OF_VALUE: u64 = 16;

impl Timer {
    /// The driver keeps no reading end, so the pipe breaks when the program closes the timer.
    fn is_open(&self) -> bool {
        !events_of(&self.writer, PollFlags::empty()).contains(PollFlags::POLLERR)
    }

    /// Returns a path that opens the pipe again, from this process or from the program.
    fn path(&self) -> String {
        format!("/proc/{}/fd/{}", process::id(), self.writer.as_raw_fd())
    }

    /// Empties the pipe, and returns the number of expirations that the program had not read.
    fn take_unread(&self) -> io::Result<u64> {
        let mut reader = File::options().read(true).custom_flags(libc::O_NONBLOCK).open(self.path())?;
        let mut count = [0; 8];
        Ok(reader.read_exact(&mut count).map_or(0, |()| u64::from_le_bytes(count)))
    }
}

impl TracedProgram {
    /// Emulates `timerfd_create`, whose result is the descriptor of a new pipe's reading end.
    pub(super) fn create_timer(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        self.timers.retain(Timer::is_open);
        let writer = File::from(OwnedFd::from(io::pipe()?.1));
        let timer = Timer { pipe_id: identity(&writer.metadata()?), writer, next: None, interval: 0 };
        // The flags of `timerfd_create` have the values of those of `open`.
        let flags = call.arguments[1] & (libc::O_NONBLOCK | libc::O_CLOEXEC) as u64;
        let arguments = [call.memory.scratch(), flags, 0, 0, 0, 0];
        let path = timer.path() + "\0";
        // In place of its `timerfd_create`, the program opens the driver's pipe.
        let descriptor = self.execute_with(call, libc::SYS_open, arguments, path.as_bytes())?;
        self.timers.push(timer);
        Ok(Decision::Answer(descriptor))
    }

    /// Emulates `timerfd_settime` and `timerfd_gettime`. Both write the previous setting to an `itimerspec`,
    /// unless its address is null.
    pub(super) fn set_or_get_timer(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        let [_, flags, new_address, old_address, ..] = call.arguments;
        let memory = &call.memory;
        // The path is `/proc/PID/fd/N`, where N is the call's first argument.
        let descriptor_path = self.path_in_proc(call, "fd");
        let Ok(file) = fs::metadata(descriptor_path) else {
            // The kernel executes the call, and reports the invalid descriptor itself.
            return Ok(Decision::Pass);
        };
        let index =
            self.timers.iter().position(|timer| timer.pipe_id == identity(&file)).ok_or(Errno::EINVAL)?;
        let Timer { next, interval, .. } = self.timers[index];
        let old_address =
            if call.number == libc::SYS_timerfd_gettime { call.arguments[1] } else { old_address };
        if call.number == libc::SYS_timerfd_settime {
            let interval = memory.time(new_address, NANOS)?.ok_or(Errno::EFAULT)?;
            let value = memory.time(new_address + OFFSET_OF_VALUE, NANOS)?.filter(|&value| value != 0);
            let is_absolute = flags as i32 & libc::TFD_TIMER_ABSTIME != 0;
            let next = self.deadline(value, is_absolute);
            let timer = &mut self.timers[index];
            timer.take_unread()?;
            timer.next = next;
            timer.interval = interval;
        }
        if old_address != 0 {
            memory.write_time(old_address, NANOS, interval)?;
            memory.write_time(
                old_address + OFFSET_OF_VALUE,
                NANOS,
                next.map_or(0, |next| next.saturating_sub(self.now).max(1)),
            )?;
        }
        Ok(Decision::Answer(0))
    }

    /// Adds the expirations up to the current virtual time to the count in each timer's pipe.
    pub(super) fn fire_timers(&mut self) -> TraceResult<()> {
        let mut has_fired = false;
        for timer in &mut self.timers {
            let Some(due) = timer.next.take_if(|next| *next <= self.now) else { continue };
            if !timer.is_open() {
                continue;
            }
            let count = 1 + (self.now - due).checked_div(timer.interval).unwrap_or(0);
            timer.next =
                (timer.interval != 0).then(|| due.saturating_add(count.saturating_mul(timer.interval)));
            let unread = timer.take_unread()?;
            timer.writer.write_all(&unread.saturating_add(count).to_le_bytes())?;
            has_fired = true;
        }
        if has_fired {
            // This wakes the threads that wait for a file, so that they see the expirations.
            self.wake_file_waiters();
        }
        Ok(())
    }
}
