//! Runs Java so that neither it nor its temporary folder outlives this process.
use std::{
    fs::{self, File},
    io,
    path::Path,
    process::{Child, Command, Output, Stdio},
    thread,
    time::{Duration, Instant},
};

/// While TLC runs, this is the time between two looks at it and at the clock.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Runs a command, and kills it at the deadline. Returns its output, and whether it has ended by itself.
pub(super) fn output_until(
    mut command: Command,
    deadline: Option<Instant>,
    scratch: &Path,
) -> io::Result<(Output, bool)> {
    // A full pipe would block the command, so the output goes to files.
    let [stdout, stderr] = ["stdout", "stderr"].map(|name| scratch.join(name));
    let mut child =
        command.stdin(Stdio::null()).stdout(File::create(&stdout)?).stderr(File::create(&stderr)?).spawn()?;
    let watchdog = start_watchdog(&child, scratch);
    while child.try_wait()?.is_none() && deadline.is_none_or(|deadline| Instant::now() < deadline) {
        thread::sleep(POLL_INTERVAL);
    }

    let is_finished = child.try_wait()?.is_some();
    if !is_finished {
        child.kill()?;
    }
    if let Some(mut watchdog) = watchdog {
        watchdog.kill()?;
        watchdog.wait()?;
    }
    Ok((Output { status: child.wait()?, stdout: fs::read(stdout)?, stderr: fs::read(stderr)? }, is_finished))
}

/// Starts a shell that kills the child and removes its folder when its stdin ends. That happens however this
/// process dies, so a library needs no signal handler.
#[cfg(unix)]
fn start_watchdog(child: &Child, scratch: &Path) -> Option<Child> {
    use std::os::unix::process::CommandExt;

    // The dying child may create one more file, which makes the first `rm` fail.
    let script =
        r#"trap '' HUP INT TERM; read line; kill -s KILL "$0"; rm -rf "$1" || { sleep 1; rm -rf "$1"; }"#;
    let mut shell = Command::new("/bin/sh");
    // In a group of its own, the shell survives a signal to the group of this process.
    shell.args(["-c", script, &child.id().to_string()]).arg(scratch).process_group(0);
    shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().ok()
}

/// Windows sends Ctrl-C to all programs of a console, and so to Java too.
#[cfg(not(unix))]
fn start_watchdog(_: &Child, _: &Path) -> Option<Child> {
    None
}
