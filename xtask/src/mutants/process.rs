//! Runs a child process with a time limit, and counts CPU time.
use std::{
    fs::{self, File},
    path::Path,
    process::{Command, ExitStatus, Stdio},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail};

pub(super) struct Ended {
    pub(super) status: ExitStatus,
    pub(super) stdout: String,
    pub(super) stderr: String,
}

/// The output goes through files in `logs`: a user can watch those, and they cannot fill up as a pipe does.
pub(super) fn run(command: &mut Command, limit: Duration, logs: &Path) -> Result<Ended> {
    let stdout = logs.join("stdout.txt");
    let stderr = logs.join("stderr.txt");
    command.stdin(Stdio::null()).stdout(File::create(&stdout)?).stderr(File::create(&stderr)?);
    let program = command.get_program().to_string_lossy().into_owned();
    let mut child = command.spawn().with_context(|| format!("cannot start {program}"))?;
    let began = Instant::now();
    let status = loop {
        if let Some(status) = child.try_wait()? {
            break status;
        }
        if began.elapsed() > limit {
            child.kill()?;
            child.wait()?;
            bail!("{program} was stopped at its time limit of {limit:?}");
        }
        thread::sleep(Duration::from_millis(10));
    };
    let text = |file| fs::read(file).map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
    Ok(Ended { status, stdout: text(stdout)?, stderr: text(stderr)? })
}

/// Returns the CPU time of all child processes that have ended.
#[cfg(unix)]
pub(super) fn cpu_seconds() -> f64 {
    use nix::sys::{
        resource::{UsageWho, getrusage},
        time::TimeValLike,
    };
    let seconds = |time: nix::sys::time::TimeVal| time.num_microseconds() as f64 / 1e6;
    getrusage(UsageWho::RUSAGE_CHILDREN).map_or(0.0, |used| seconds(used.user_time() + used.system_time()))
}

/// Wall time stands in for CPU time on other systems.
#[cfg(not(unix))]
pub(super) fn cpu_seconds() -> f64 {
    std::time::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs_f64()
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn a_child_is_stopped_at_its_time_limit() {
        let logs = std::env::temp_dir().join(format!("synod-mutants-{}", std::process::id()));
        fs::create_dir_all(&logs).unwrap();
        let ended = run(Command::new("sleep").arg("60"), Duration::from_millis(50), &logs);
        fs::remove_dir_all(&logs).unwrap();
        assert_eq!(ended.err().unwrap().to_string(), "sleep was stopped at its time limit of 50ms");
    }
}
