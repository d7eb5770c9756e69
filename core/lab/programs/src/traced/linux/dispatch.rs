//! The table of the system calls at which a program stops. All other calls go straight to the kernel.
//!
//! The driver intercepts these with seccomp and ptrace, to run the program deterministically in virtual time.
use nix::{errno::Errno, libc};

use super::{
    TraceResult, TracedProgram,
    call::{Decision, Syscall, error},
};

type Handler = fn(&mut TracedProgram, &mut Syscall) -> TraceResult<Decision>;

pub(super) fn intercepted_syscalls() -> impl Iterator<Item = i64> {
    (0..1024).filter(|&number| handler(number).is_some())
}

impl TracedProgram {
    pub(super) fn dispatch(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        handler(call.number).map_or(Ok(Decision::Pass), |handle| handle(self, call))
    }
}

#[expect(non_upper_case_globals, reason = "the calls have the names that libc gives them")]
fn handler(number: i64) -> Option<Handler> {
    use libc::*;
    Some(match number {
        // Time.
        SYS_clock_gettime | SYS_gettimeofday | SYS_time => TracedProgram::get_time,
        SYS_nanosleep | SYS_clock_nanosleep => TracedProgram::sleep,
        SYS_futex => TracedProgram::futex,
        SYS_sched_yield => |_, _| Ok(Decision::Poll),
        SYS_timerfd_create => TracedProgram::create_timer,
        SYS_timerfd_settime | SYS_timerfd_gettime => TracedProgram::set_or_get_timer,
        SYS_alarm | SYS_setitimer | SYS_timer_settime => TracedProgram::set_timer_signal,

        // Files.
        SYS_read | SYS_readv | SYS_recvfrom | SYS_recvmsg => TracedProgram::read,
        SYS_write | SYS_writev | SYS_sendto | SYS_sendmsg => TracedProgram::write,
        SYS_poll | SYS_ppoll | SYS_select | SYS_pselect6 | SYS_epoll_wait | SYS_epoll_pwait => {
            TracedProgram::poll
        }
        SYS_connect => TracedProgram::connect,
        SYS_flock => TracedProgram::lock_file,
        SYS_close | SYS_close_range | SYS_dup2 | SYS_dup3 | SYS_shutdown | SYS_epoll_ctl => |traced, _| {
            // These calls may make a pipe or socket ready, so the threads that wait for one must look again.
            traced.wake_file_waiters();
            Ok(Decision::Pass)
        },

        // Processes and signals. The first three stop so that the driver reads the clock from memory that is
        // about to vanish.
        SYS_exit | SYS_exit_group | SYS_execve => |_, _| Ok(Decision::Pass),
        SYS_wait4 | SYS_waitid => TracedProgram::wait_for_child,
        SYS_kill | SYS_tkill | SYS_tgkill | SYS_rt_sigqueueinfo | SYS_rt_tgsigqueueinfo => {
            TracedProgram::send_signal
        }
        SYS_pause | SYS_rt_sigsuspend | SYS_rt_sigtimedwait => TracedProgram::wait_for_signal,
        // A program sees virtual process ids, which are the same in every run.
        SYS_getpid => |traced, call| Ok(Decision::Answer(traced.process(call.process)?.virtual_pid.into())),
        SYS_getppid => TracedProgram::getppid,
        SYS_getpgid | SYS_getsid | SYS_prlimit64 => TracedProgram::call_with_real_id,
        // These only pretend to succeed: the driver needs all processes in one group, and chooses their core
        // itself.
        SYS_setpgid | SYS_setsid | SYS_sched_setaffinity => |_, _| Ok(Decision::Answer(0)),

        // The machine has seeded random numbers and one CPU. With one CPU, runtimes start few threads and do
        // not spin on locks.
        SYS_getrandom => |traced, call| {
            let [buffer, length, ..] = call.arguments;
            Ok(Decision::Answer(call.memory.fill_random(buffer, length, &mut traced.random)? as i64))
        },
        SYS_sched_getaffinity => |_, call| {
            let [_, length, mask, ..] = call.arguments;
            if length < 8 {
                return Err(Errno::EINVAL.into());
            }
            call.memory.write(mask, &1u64.to_le_bytes())?;
            Ok(Decision::Answer(8))
        },
        SYS_getcpu => |_, call| {
            for &address in call.arguments[..2].iter().filter(|&&address| address != 0) {
                call.memory.write(address, &0u32.to_le_bytes())?;
            }
            Ok(Decision::Answer(0))
        },

        // Older kernels lack these calls, so libraries fall back on the ones above.
        SYS_io_uring_setup | SYS_epoll_pwait2 | SYS_futex_waitv | SYS_pidfd_open | SYS_rseq | SYS_preadv2
        | SYS_pwritev2 | SYS_sendfile | SYS_splice | SYS_tee | SYS_vmsplice | SYS_copy_file_range => {
            |_, _| Ok(Decision::Answer(error(Errno::ENOSYS)))
        }
        _ => return None,
    })
}
