//! Runs a traced program's `poll`, `select` and `epoll_wait` in virtual time.
//!
//! The tracer has the thread make its call with a timeout of zero, so the kernel still decides which files
//! are ready. If none is, the thread stays stopped (parked). The call is repeated when a file changes, or
//! when its original timeout has passed in virtual time.
use nix::{errno::Errno, libc};

use super::{
    TraceResult, TracedProgram,
    call::{Decision, Syscall, error},
    scheduler::Wait,
    time::{MICROS, NANOS},
};

/// With this result the kernel would continue an interrupted `poll` by another call, at which the program
/// does not stop.
const RESTART_BY_OTHER_CALL: i64 = -516;

/// A `timespec` or `timeval` of zero.
const ZERO_TIMEOUT: [u8; 16] = [0; 16];

/// At most this many bits of an `fd_set` are saved, whatever number the program passes.
const MAX_DESCRIPTORS: usize = 1 << 20;

/// Returns the index of the call's timeout argument. If that points to a `timespec` or `timeval`, the second
/// value is the unit of its fraction of a second. Otherwise the argument is a number of milliseconds.
pub(super) fn timeout_argument(number: i64) -> Option<(usize, Option<u64>)> {
    match number {
        libc::SYS_poll => Some((2, None)),
        libc::SYS_epoll_wait | libc::SYS_epoll_pwait => Some((3, None)),
        libc::SYS_ppoll => Some((2, Some(NANOS))),
        libc::SYS_select => Some((4, Some(MICROS))),
        libc::SYS_pselect6 => Some((4, Some(NANOS))),
        _ => None,
    }
}

impl TracedProgram {
    pub(super) fn poll(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        let (timeout_index, subsecond_unit) = timeout_argument(call.number).ok_or(Errno::EINVAL)?;
        let argument = call.arguments[timeout_index];
        let timeout = match subsecond_unit {
            Some(subsecond_unit) => call.memory.time(argument, subsecond_unit)?,
            None => u64::try_from(argument as i32).ok().map(|millis| millis * 1_000_000),
        };
        if timeout == Some(0) {
            // The call cannot block, so the kernel runs it unchanged.
            return Ok(Decision::Poll);
        }
        let is_absolute = false;
        call.progress.deadline = call.progress.deadline.or(self.deadline(timeout, is_absolute));
        let fd_sets = save_fd_sets(call)?;
        let result = match subsecond_unit {
            // The zero timeout goes to scratch memory in the traced process, and the argument points there.
            Some(_) => self.execute_with(
                call,
                call.number,
                call.arguments_with(timeout_index, call.memory.scratch()),
                &ZERO_TIMEOUT,
            )?,
            None => self.execute(call, call.number, call.arguments_with(timeout_index, 0))?,
        };
        let time_left = call.progress.deadline.map(|deadline| deadline.saturating_sub(self.now));
        if result == 0 && time_left != Some(0) {
            for (address, set) in fd_sets {
                call.memory.write(address, &set)?;
            }
            return Ok(Decision::Park(Wait::Files));
        }
        if let (Some(subsecond_unit), Some(time_left)) = (subsecond_unit, time_left) {
            call.memory.write_time(argument, subsecond_unit, time_left)?;
        }
        Ok(Decision::Answer(if result == RESTART_BY_OTHER_CALL { error(Errno::EINTR) } else { result }))
    }
}

/// `select` overwrites its sets of files with its result, and the next attempt needs them as they were.
fn save_fd_sets(call: &Syscall) -> nix::Result<Vec<(u64, Vec<u8>)>> {
    if ![libc::SYS_select, libc::SYS_pselect6].contains(&call.number) {
        return Ok(Vec::new());
    }
    let length = (call.arguments[0] as u32 as usize).min(MAX_DESCRIPTORS).div_ceil(64) * 8;
    let fd_sets = call.arguments[1..4].iter().filter(|&&address| address != 0);
    fd_sets.map(|&address| Ok((address, call.memory.bytes(address, length)?))).collect()
}
