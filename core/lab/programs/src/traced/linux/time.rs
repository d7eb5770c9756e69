//! The virtual clock, and the calls that read it or wait for it. All clocks of the kernel show this one time.
//!
//! Times are nanoseconds since 1970. Each process has a copy of the clock, which its patched vDSO reads and
//! advances without a system call.
use std::time::Duration;

use nix::{errno::Errno, libc};

use super::{
    TraceResult, TracedProgram,
    call::{Decision, Syscall, error},
    memory::Memory,
    scheduler::{Parked, Wait},
    unsupported,
};

pub(super) const SECOND: u64 = 1_000_000_000;
/// A test begins at this time, in November 2023.
pub(super) const EPOCH: u64 = 1_700_000_000 * SECOND;
/// The units of the second field of a `timespec` and of a `timeval`.
pub(super) const NANOS: u64 = 1;
pub(super) const MICROS: u64 = 1000;
/// A system call that reads the clock advances it by this much, which is about the real duration of a ptrace
/// stop.
const CLOCK_READ_NS: u64 = 10 * MICROS;

/// Converts a time since the start of the test to a reading of the virtual clock.
pub(super) fn from_test(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX).saturating_add(EPOCH)
}

/// Converts a reading of the virtual clock to the time since the start of the test.
pub(super) fn to_test(time: u64) -> Duration {
    Duration::from_nanos(time.saturating_sub(EPOCH))
}

impl Memory {
    /// Reads a `timespec` or a `timeval` as nanoseconds. A null pointer means "no limit".
    pub(super) fn time(&self, address: u64, unit: u64) -> nix::Result<Option<u64>> {
        if address == 0 {
            return Ok(None);
        }
        let (seconds_offset, fraction_offset) = (0, 8);
        let seconds = self.u64(address, seconds_offset)?;
        let fraction = self.u64(address, fraction_offset)?;
        if seconds.cast_signed() < 0 || fraction.cast_signed() < 0 {
            return Err(Errno::EINVAL);
        }
        Ok(Some(seconds.saturating_mul(SECOND).saturating_add(fraction.saturating_mul(unit))))
    }

    pub(super) fn write_time(&self, address: u64, unit: u64, time: u64) -> nix::Result<()> {
        if address == 0 {
            return Ok(());
        }
        self.write(address, [time / SECOND, time % SECOND / unit].map(u64::to_le_bytes).as_flattened())
    }
}

impl TracedProgram {
    /// Copies the virtual time into a process that is about to run, at the address `memory.clock()`.
    /// This and the next method fail only for a dead process, which needs no clock.
    pub(super) fn write_clock(&self, memory: &Memory) {
        let _ = memory.write(memory.clock(), &self.now.to_le_bytes());
    }

    /// Catches up with a process's copy of the clock, which advances each time the process reads it.
    pub(super) fn read_clock(&mut self, memory: &Memory) {
        self.now = self.now.max(memory.u64(memory.clock(), 0).unwrap_or(0));
    }

    /// Turns a timeout into a deadline. Every wait takes some time, so that a loop of waits cannot hold the
    /// clock still.
    pub(super) fn deadline(&self, timeout: Option<u64>, is_absolute: bool) -> Option<u64> {
        let deadline = timeout?.saturating_add(if is_absolute { 0 } else { self.now });
        (deadline < u64::MAX).then(|| deadline.max(self.now.saturating_add(MICROS)))
    }

    /// Answers `clock_gettime`, `gettimeofday` and `time`.
    pub(super) fn get_time(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        self.now = self.now.saturating_add(CLOCK_READ_NS);
        self.write_clock(&call.memory);
        let [first_argument, second_argument, ..] = call.arguments;
        let seconds = self.now / SECOND;
        match call.number {
            libc::SYS_clock_gettime => call.memory.write_time(second_argument, NANOS, self.now)?,
            libc::SYS_gettimeofday => call.memory.write_time(first_argument, MICROS, self.now)?,
            // The remaining call is `time`, which also stores its result unless the pointer is null.
            _ if first_argument != 0 => call.memory.write(first_argument, &seconds.to_le_bytes())?,
            _ => {}
        }
        Ok(Decision::Answer(if call.number == libc::SYS_time { seconds as i64 } else { 0 }))
    }

    pub(super) fn sleep(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        let SleepArguments { request, is_absolute, .. } = sleep_arguments(call);
        let timeout = call.memory.time(request, NANOS)?.ok_or(Errno::EFAULT)?;
        call.progress.deadline = self.deadline(Some(timeout), is_absolute);
        Ok(Decision::Park(Wait::Sleep))
    }

    /// Writes the remaining time of an interrupted sleep to the caller's buffer, as `nanosleep` does.
    pub(super) fn write_rest_of_sleep(&self, call: &Syscall) -> nix::Result<()> {
        let SleepArguments { is_absolute, remaining, .. } = sleep_arguments(call);
        let left = call.progress.deadline.unwrap_or(u64::MAX).saturating_sub(self.now);
        if is_absolute { Ok(()) } else { call.memory.write_time(remaining, NANOS, left) }
    }

    /// Every lock, condition variable and channel waits on a futex: "sleep if this word still has this value,
    /// until someone wakes it".
    pub(super) fn futex(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        let [address, operation, value, timeout, ..] = call.arguments;
        let is_shared = |operation: u64| operation as i32 & libc::FUTEX_PRIVATE_FLAG == 0;
        let max_woken = match operation as i32 & libc::FUTEX_CMD_MASK {
            command @ (libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET) => {
                if call.memory.u32(address, 0)? != value as u32 {
                    return Ok(Decision::Answer(error(Errno::EAGAIN)));
                }
                let is_absolute = command == libc::FUTEX_WAIT_BITSET;
                call.progress.deadline = self.deadline(call.memory.time(timeout, NANOS)?, is_absolute);
                return Ok(Decision::Park(Wait::Futex));
            }
            libc::FUTEX_WAKE => value as u32 as usize,
            // These operations choose among the waiters, or move them to another futex. Waking all is correct
            // too, because a waiter checks its word.
            libc::FUTEX_WAKE_BITSET | libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE => usize::MAX,
            command => return unsupported(&format!("futex operation {command}")),
        };
        let timed_out = false;
        let woken = self.wake(max_woken, timed_out, &|Parked { call: waiter, wait }| {
            let [waiter_address, waiter_operation, ..] = waiter.arguments;
            // Memory that `fork` has shared is at the same address in both processes.
            let shares_memory =
                waiter.process == call.process || is_shared(operation) && is_shared(waiter_operation);
            *wait == Wait::Futex && waiter_address == address && shares_memory
        });
        Ok(Decision::Answer(woken as i64))
    }
}

/// The arguments of `nanosleep` or `clock_nanosleep`. `request` and `remaining` are the addresses of two
/// times.
struct SleepArguments {
    request: u64,
    is_absolute: bool,
    remaining: u64,
}

fn sleep_arguments(call: &Syscall) -> SleepArguments {
    match (call.number, call.arguments) {
        (libc::SYS_nanosleep, [request, remaining, ..]) => {
            SleepArguments { request, is_absolute: false, remaining }
        }
        (_, [_, flags, request, remaining, ..]) => {
            SleepArguments { request, is_absolute: flags as i32 & libc::TIMER_ABSTIME != 0, remaining }
        }
    }
}
