//! `poll`, `select` and `epoll_wait`, in which event loops wait.
//!
//! The kernel still decides which files are ready, but with a timeout of zero. If none is, the driver parks the thread and keeps the real
//! timeout itself.
//!
//! `execute` has the traced thread make a call, and `call.arguments_with(index, value)` replaces one argument. `execute_with` also puts
//! bytes, here a zero timeout, at the `scratch` address. A parked thread repeats its call when a file changes or its deadline passes.
use nix::{errno::Errno, libc};

use super::{
    TraceResult, TracedProgram,
    call::{Decision, Syscall, error},
    scheduler::Wait,
    time::{MICROS, NANOS},
};

/// With this result the kernel would continue an interrupted `poll` by another call, at which the program does not stop.
const RESTART_BY_OTHER_CALL: i64 = -516;

/// Returns the index of the call's timeout. If that argument points to a structure, it also returns the structure's unit.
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
        let (index, unit) = timeout_argument(call.number).ok_or(Errno::EINVAL)?;
        let argument = call.arguments[index];
        let timeout = match unit {
            Some(unit) => call.memory.time(argument, unit)?,
            None => u64::try_from(argument as i32).ok().map(|millis| millis * 1_000_000),
        };
        if timeout == Some(0) {
            return Ok(Decision::Poll);
        }
        let is_absolute = false;
        call.progress.deadline = call.progress.deadline.or(self.deadline(timeout, is_absolute));
        let sets = sets_of_select(call)?;
        let result = match unit {
            Some(_) => self.execute_with(
                call,
                call.number,
                call.arguments_with(index, call.memory.scratch()),
                &[0; 16],
            )?,
            None => self.execute(call, call.number, call.arguments_with(index, 0))?,
        };
        let time_left = call.progress.deadline.map(|deadline| deadline.saturating_sub(self.now));
        if result == 0 && time_left != Some(0) {
            for (address, set) in sets {
                call.memory.write(address, &set)?;
            }
            return Ok(Decision::Park(Wait::Files));
        }
        if let (Some(unit), Some(time_left)) = (unit, time_left) {
            call.memory.write_time(argument, unit, time_left)?;
        }
        Ok(Decision::Answer(if result == RESTART_BY_OTHER_CALL { error(Errno::EINTR) } else { result }))
    }
}

/// `select` overwrites its sets of files with its result, and the next attempt needs them as they were.
fn sets_of_select(call: &Syscall) -> nix::Result<Vec<(u64, Vec<u8>)>> {
    if ![libc::SYS_select, libc::SYS_pselect6].contains(&call.number) {
        return Ok(Vec::new());
    }
    let length = (call.arguments[0] as u32 as usize).min(1 << 20).div_ceil(64) * 8;
    let sets = call.arguments[1..4].iter().filter(|&&address| address != 0);
    sets.map(|&address| Ok((address, call.memory.bytes(address, length)?))).collect()
}
