//! Starts a program under ptrace and seccomp. The launcher is a second process of the current executable,
//! which sets itself up and then calls `exec`. When that fails, its exit code says why.
use std::{
    env,
    ffi::OsString,
    io,
    os::unix::process::CommandExt,
    process::{self, Command, Stdio},
    sync::atomic::{AtomicBool, Ordering},
    time::UNIX_EPOCH,
};

use nix::{
    libc,
    sys::{
        personality::{self, Persona},
        prctl,
        ptrace::{self, Options},
        signal::{Signal, raise},
        wait::WaitStatus,
    },
    unistd::getppid,
};
use seccompiler::{BpfProgram, SeccompAction, SeccompFilter, TargetArch};

use super::{dispatch, group::Group};
use crate::Launch;

/// This path names the current executable even after a rebuild has replaced its file.
const THIS_EXECUTABLE: &str = "/proc/self/exe";
const AS_LAUNCHER: &str = "--synod-traced-launcher";
const AS_PROBE: &str = "--synod-traced-probe";

/// Exit codes of the launcher. Any other code is the `errno` of `exec`.
const NO_PTRACE: i32 = 250;
const NO_SECCOMP: i32 = 251;

/// The program does not inherit these variables. They differ from terminal to terminal, and the size of the
/// environment moves addresses, which can change the order of a hash table.
const VOLATILE_VARIABLES: &str = "_ COLORTERM COLUMNS DBUS_* DISPLAY GITHUB_* GNOME_* INVOCATION_ID JOURNAL_STREAM KITTY_* KONSOLE_* LINES \
    LS_COLORS OLDPWD SHLVL SSH_* STY SYSTEMD_* TERM TERM_* TMUX TMUX_* VSCODE_* WAYLAND_* WINDOWID WSL_* WT_* XAUTHORITY XDG_SESSION_*";

/// Without a call of [`launch_if_asked`], the launcher would run the executable's own `main`.
static CAN_LAUNCH: AtomicBool = AtomicBool::new(false);

pub(in crate::traced) fn launch_if_asked() {
    let arguments: Vec<OsString> = env::args_os().skip(1).collect();
    match arguments.as_slice() {
        [role, tracer, program, rest @ ..] if role == AS_LAUNCHER => {
            process::exit(launch(tracer, program, rest))
        }
        [role] if role == AS_PROBE => {
            println!("{}", UNIX_EPOCH.elapsed().unwrap_or_default().as_secs());
            process::exit(0)
        }
        _ => CAN_LAUNCH.store(true, Ordering::Relaxed),
    }
}

/// Returns the command of a program that prints the seconds on its clock.
pub(super) fn probe() -> Vec<OsString> {
    vec![THIS_EXECUTABLE.into(), AS_PROBE.into()]
}

/// Runs in the launcher, and returns only if it fails.
fn launch(tracer: &OsString, program: &OsString, arguments: &[OsString]) -> i32 {
    // Until the tracer has set `PTRACE_O_EXITKILL`, only this signal ends the launcher with it. The tracer
    // may be dead already.
    let has_tracer = prctl::set_pdeathsig(Signal::SIGKILL).is_ok() && *tracer == *getppid().to_string();
    if !has_tracer || ptrace::traceme().is_err() || raise(Signal::SIGSTOP).is_err() {
        return NO_PTRACE;
    }
    // Some containers refuse this. Most programs repeat their runs with random addresses too.
    let _ = personality::set(Persona::ADDR_NO_RANDOMIZE);
    if install_filter().is_none() {
        return NO_SECCOMP;
    }
    Command::new(program).args(arguments).exec().raw_os_error().unwrap_or(libc::EINVAL)
}

fn install_filter() -> Option<()> {
    let rules = dispatch::intercepted_syscalls().map(|number| (number, Vec::new())).collect();
    let filter = SeccompFilter::new(rules, SeccompAction::Allow, SeccompAction::Trace(0), TargetArch::x86_64);
    seccompiler::apply_filter(&BpfProgram::try_from(filter.ok()?).ok()?).ok()
}

/// Returns when the program is loaded, and stopped before its first instruction.
pub(super) fn spawn(launch: &Launch, [stdin, stdout, stderr]: [Stdio; 3]) -> io::Result<Group> {
    if !CAN_LAUNCH.load(Ordering::Relaxed) {
        return Err(io::Error::other("this executable does not call `traced::launch_if_asked`"));
    }
    if launch.command.is_empty() {
        return Err(io::Error::other("the command is empty"));
    }
    let mut launcher = Command::new(THIS_EXECUTABLE);
    launcher.arg(AS_LAUNCHER).arg(process::id().to_string()).args(&launch.command);
    set_environment(&mut launcher, launch);
    if let Some(folder) = &launch.folder {
        launcher.current_dir(folder);
    }
    let mut group = Group::spawn(launcher.stdin(stdin).stdout(stdout).stderr(stderr), launch.step_timeout)?;
    let options = Options::PTRACE_O_EXITKILL
        | Options::PTRACE_O_TRACESECCOMP
        | Options::PTRACE_O_TRACESYSGOOD
        | Options::PTRACE_O_TRACEEXEC
        | Options::PTRACE_O_TRACECLONE
        | Options::PTRACE_O_TRACEFORK
        | Options::PTRACE_O_TRACEVFORK;
    loop {
        match group.wait()? {
            WaitStatus::PtraceEvent(_, _, libc::PTRACE_EVENT_EXEC) => return Ok(group),
            WaitStatus::Exited(_, NO_PTRACE) => return Err(io::Error::other("ptrace is not permitted here")),
            WaitStatus::Exited(_, NO_SECCOMP) => {
                return Err(io::Error::other("seccomp is not permitted here"));
            }
            WaitStatus::Exited(_, errno) => return Err(io::Error::from_raw_os_error(errno)),
            WaitStatus::Signaled(_, signal, _) => {
                return Err(io::Error::other(format!("the launcher was killed by {signal}")));
            }
            WaitStatus::Stopped(launcher, _) => ptrace::setoptions(launcher, options)?,
            _ => {}
        }
        ptrace::cont(group.leader, None)?;
    }
}

fn set_environment(launcher: &mut Command, launch: &Launch) {
    for (name, _) in env::vars_os() {
        let text = name.to_string_lossy();
        let fits = |pattern: &str| {
            pattern.strip_suffix('*').map_or(text == pattern, |start| text.starts_with(start))
        };
        if VOLATILE_VARIABLES.split(' ').any(fits) {
            launcher.env_remove(&name);
        }
    }
    // A JVM keeps statistics in a file that is named after `getpid`, so two runs of one seed would meet
    // there.
    if env::var_os("JAVA_TOOL_OPTIONS").is_none() {
        launcher.env("JAVA_TOOL_OPTIONS", "-XX:-UsePerfData");
    }
    launcher.envs(launch.environment.iter().map(|(name, value)| (name, value)));
}
