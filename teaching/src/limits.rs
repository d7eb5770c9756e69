//! Runs a program with limits on its processor time, its memory and its output.
use std::{
    ffi::OsStr,
    io::{self, Read, Write},
    process::{Command, ExitStatus, Stdio},
    thread,
};

use serde::{Deserialize, Serialize};

use crate::{Error, Result};

/// The limits of one process. Only Linux enforces the memory. On Windows, a lab's judge enforces the time.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Limits {
    /// Processor time, so that a busy machine takes no points away.
    pub seconds: u32,
    pub memory_mib: u32,
}

/// How a process ended, and the beginning of what it wrote.
pub(crate) struct Ended {
    pub(crate) status: ExitStatus,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Ended {
    /// Returns the lines of stdout that are JSON, as Cargo prints its messages.
    pub(crate) fn json_lines(&self) -> Vec<serde_json::Value> {
        self.stdout.lines().filter_map(|line| serde_json::from_str(line).ok()).collect()
    }
}

/// What a process writes beyond this is read and dropped.
const MAX_OUTPUT: u64 = 4 << 20;

impl Limits {
    /// Returns a command whose process, and each one that it starts, has these limits.
    pub(crate) fn command(self, program: impl AsRef<OsStr>) -> Command {
        if !cfg!(unix) {
            return Command::new(program);
        }
        let seconds = self.seconds;
        let kib = u64::from(self.memory_mib) << 10;
        // The soft limit sends a signal that says why. The hard one follows for a process that ignores it.
        let script = format!(
            "ulimit -c 0; ulimit -t {}; ulimit -S -t {seconds}; ulimit -d {kib}; exec \"$0\" \"$@\"",
            u64::from(seconds) + 5
        );
        let mut command = Command::new("/bin/sh");
        command.arg("-c").arg(script).arg(program);
        command
    }

    /// Explains why a process ended without a result. The text is the same on every machine.
    pub(crate) fn why(self, ended: &Ended) -> String {
        let Limits { seconds, memory_mib } = self;
        if ended.stderr.contains("memory allocation of") || ended.stderr.contains("out of memory") {
            format!("it needs more than {memory_mib} MiB of memory: does something grow without bound?")
        } else if ended.stderr.contains("overflowed its stack") {
            "it overflowed its stack: is there an infinite recursion?".to_owned()
        } else if ended.status.to_string().contains("SIGXCPU") || ended.stderr.contains("SIGXCPU") {
            format!("it did not end within {seconds} s of processor time: does it loop for ever?")
        } else if cfg!(not(unix)) && !ended.stdout.is_empty() {
            // Without `ulimit`, the grader stops itself at the limit, and says so.
            ended.stdout.trim().to_owned()
        } else {
            format!("its process ended without a verdict ({})", ended.status)
        }
    }
}

/// Runs a command to its end.
pub(crate) fn run(command: &mut Command, input: &str) -> Result<Ended> {
    let program = command.get_program().to_owned();
    let piped = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = piped.spawn().map_err(Error::starting(&program))?;
    // A process that ends before it has read this is checked by how it ended.
    let _ = child.stdin.take().map(|mut stdin| stdin.write_all(input.as_bytes()));
    let stderr = child.stderr.take();
    let stderr = thread::spawn(|| beginning(stderr));
    let stdout = beginning(child.stdout.take());
    let status = child.wait().map_err(Error::at(&program))?;
    Ok(Ended { status, stdout, stderr: stderr.join().unwrap_or_default() })
}

fn beginning(pipe: Option<impl Read>) -> String {
    let mut bytes = Vec::new();
    if let Some(mut pipe) = pipe {
        // A pipe that breaks has ended.
        let _ = pipe.by_ref().take(MAX_OUTPUT).read_to_end(&mut bytes);
        let _ = io::copy(&mut pipe, &mut io::sink());
    }
    String::from_utf8_lossy(&bytes).into_owned()
}
