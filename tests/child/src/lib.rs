//! Starts child processes for tests, so that `cargo test` always ends and does not depend on how it was
//! started.
//!
//! [`Program`] replaces [`std::process::Command`] in tests. Its child has an empty stdin, no terminal on
//! stdout or stderr, and none of the environment variables that change what Synod does or prints. Every wait
//! has a limit. At the limit the child is killed, and the test fails with the command line and the output so
//! far.
use std::{
    env,
    ffi::OsStr,
    io::{self, BufRead, BufReader, Read},
    mem,
    path::Path,
    process::{self, Command, ExitStatus, Output, Stdio},
    sync::mpsc::{self, Receiver, RecvTimeoutError, Sender},
    thread,
    time::{Duration, Instant},
};

mod output;
pub use output::{lines_labelled, portable, redacted};
mod tracked;
pub use tracked::tracked_paths;

/// Only a child that hangs reaches this limit, even on an overloaded machine.
const LIMIT: Duration = Duration::from_secs(600);

/// A child does not inherit the variables whose names begin with one of these. Synod reads no proxy settings,
/// and Cargo may need them.
const NOT_INHERITED: &[&str] = &[
    "SYNOD_",
    "OTEL_",
    "RUST_LOG",
    "RUST_BACKTRACE",
    "RUST_LIB_BACKTRACE",
    "RUST_TEST_",
    "NO_COLOR",
    "CLICOLOR",
    "CARGO_TERM_",
    // The build script of `ring` watches these three, so a child `cargo` would compile it again.
    "CARGO_PKG_",
    "CARGO_MANIFEST_",
    "OUT_DIR",
    "COLUMNS",
    "LINES",
    "BASH_ENV",
    // A hook that runs the tests sets these, and they would name its repository.
    "GIT_DIR",
    "GIT_INDEX_FILE",
    "GIT_WORK_TREE",
];

/// Pauses a loop that polls another process. A busy loop would take a core from the process that it waits
/// for.
pub fn pause_between_polls() {
    thread::sleep(Duration::from_millis(20));
}

/// A command line. The methods that configure it are those of [`Command`].
#[derive(Debug)]
pub struct Program {
    command: Command,
    limit: Duration,
}

impl Program {
    pub fn new(program: impl AsRef<OsStr>) -> Program {
        let mut command = Command::new(program);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        for (name, _) in env::vars_os() {
            if NOT_INHERITED.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
                command.env_remove(name);
            }
        }
        Program { command, limit: LIMIT }
    }

    /// Runs a script with `sh`. Windows lacks this function, so `scripts/other-systems` finds each test that
    /// would need a shell there.
    #[cfg(unix)]
    pub fn shell(script: &str) -> Program {
        let mut shell = Program::new("sh");
        shell.args(["-c", script]);
        shell
    }

    /// Runs the test of this name in a new process of the current test program.
    pub fn test(name: &str) -> Program {
        let mut test = Program::new(env::current_exe().expect("the test program has a path"));
        test.args(["--exact", name, "--include-ignored", "--nocapture"]);
        test
    }

    pub fn arg(&mut self, arg: impl AsRef<OsStr>) -> &mut Program {
        self.command.arg(arg);
        self
    }

    pub fn args(&mut self, args: impl IntoIterator<Item = impl AsRef<OsStr>>) -> &mut Program {
        self.command.args(args);
        self
    }

    pub fn env(&mut self, name: &str, value: impl AsRef<OsStr>) -> &mut Program {
        self.command.env(name, value);
        self
    }

    pub fn current_dir(&mut self, folder: impl AsRef<Path>) -> &mut Program {
        self.command.current_dir(folder);
        self
    }

    /// With [`Stdio::piped`], the child's stdin stays open and empty until [`Child::output`].
    pub fn stdin(&mut self, stdin: impl Into<Stdio>) -> &mut Program {
        self.command.stdin(stdin);
        self
    }

    pub fn stdout(&mut self, stdout: impl Into<Stdio>) -> &mut Program {
        self.command.stdout(stdout);
        self
    }

    /// Sets how long each wait for the child may take. The default is ten minutes.
    pub fn limit(&mut self, limit: Duration) -> &mut Program {
        self.limit = limit;
        self
    }

    /// Runs the program to its end.
    #[track_caller]
    pub fn output(&mut self) -> Output {
        self.start().output()
    }

    /// Starts the program. Threads read its stdout and stderr, so that it never blocks on a full pipe.
    #[track_caller]
    pub fn start(&mut self) -> Child {
        match self.try_start() {
            Ok(child) => child,
            Err(error) => panic!("`{}` cannot be started: {error}", self.line()),
        }
    }

    /// Starts a program that the machine may lack.
    pub fn try_start(&mut self) -> io::Result<Child> {
        let mut process = self.command.spawn()?;
        let (sender, lines) = mpsc::channel();
        forward(process.stdout.take(), Line::Stdout, sender.clone());
        forward(process.stderr.take(), Line::Stderr, sender);
        Ok(Child {
            process,
            line: self.line(),
            limit: self.limit,
            lines,
            stdout: Vec::new(),
            stderr: Vec::new(),
            status: None,
        })
    }

    fn line(&self) -> String {
        let words = [self.command.get_program()].into_iter().chain(self.command.get_args());
        words.map(OsStr::to_string_lossy).collect::<Vec<_>>().join(" ")
    }
}

/// A running program. Dropping it kills the process.
#[derive(Debug)]
pub struct Child {
    process: process::Child,
    line: String,
    limit: Duration,
    lines: Receiver<Line>,
    stdout: Vec<u8>,
    stderr: Vec<u8>,
    status: Option<ExitStatus>,
}

impl Child {
    /// Reads stderr until it contains these words. Returns false if the output ends without them.
    #[track_caller]
    #[must_use]
    pub fn says(&mut self, words: &str) -> bool {
        let deadline = Instant::now() + self.limit;
        while !String::from_utf8_lossy(&self.stderr).contains(words) {
            match self.read_line(deadline) {
                Ok(()) => {}
                Err(RecvTimeoutError::Disconnected) => return false,
                Err(RecvTimeoutError::Timeout) => self.give_up(&format!("say {words:?}")),
            }
        }
        true
    }

    /// Returns the lines of stderr that have been read so far.
    pub fn log(&self) -> String {
        String::from_utf8_lossy(&self.stderr).into_owned()
    }

    /// Returns the most memory that the process has had, in bytes. Only Linux says that.
    pub fn peak_memory(&self) -> Option<usize> {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.process.id())).ok()?;
        let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
        let kibibytes: usize = line.split_whitespace().next()?.parse().ok()?;
        Some(kibibytes << 10)
    }

    /// Sends these signals (`TERM`, `HUP`), one right after the other.
    #[cfg(unix)]
    pub fn signal(&self, signals: &[&str]) {
        // The id of a process whose end has been seen may belong to another process by now.
        if self.status.is_none() {
            let kill = |signal| format!("kill -{signal} {};", self.process.id());
            Program::shell(&signals.iter().map(kill).collect::<String>()).output();
        }
    }

    pub fn has_ended(&mut self) -> bool {
        self.status = self.process.try_wait().expect("a child's status can be read");
        self.status.is_some()
    }

    /// Waits for the end of the process, and returns whether it came within the limit. A destructor may call
    /// this: it does not panic at the limit.
    pub fn ends_in_time(&mut self) -> bool {
        let deadline = Instant::now() + self.limit;
        while !self.has_ended() && Instant::now() < deadline {
            thread::sleep(Duration::from_millis(1));
        }
        self.status.is_some()
    }

    /// Waits for the end of the output and of the process.
    #[track_caller]
    pub fn output(&mut self) -> Output {
        drop(self.process.stdin.take());
        let deadline = Instant::now() + self.limit;
        let end = loop {
            if let Err(end) = self.read_line(deadline) {
                break end;
            }
        };
        if end == RecvTimeoutError::Timeout || !self.ends_in_time() {
            self.give_up("end");
        }
        let status = self.status.expect("the process has ended");
        Output { status, stdout: mem::take(&mut self.stdout), stderr: mem::take(&mut self.stderr) }
    }

    fn read_line(&mut self, deadline: Instant) -> Result<(), RecvTimeoutError> {
        // A child that prints without end always has another line, so the deadline is checked first.
        let left = deadline.checked_duration_since(Instant::now()).ok_or(RecvTimeoutError::Timeout)?;
        match self.lines.recv_timeout(left)? {
            Line::Stdout(line) => self.stdout.extend(line),
            Line::Stderr(line) => self.stderr.extend(line),
        }
        Ok(())
    }

    #[track_caller]
    fn give_up(&mut self, what: &str) -> ! {
        let _ = self.process.kill();
        let [stdout, stderr] = [&self.stdout, &self.stderr]
            .map(|text| String::from_utf8_lossy(&text[text.len().saturating_sub(4_000)..]));
        let line = &self.line;
        let limit = self.limit;
        panic!(
            "`{line}` did not {what} within {limit:?}, and was killed\nstdout:\n{stdout}\nstderr:\n{stderr}"
        )
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        let _ = self.process.kill();
        self.ends_in_time();
    }
}

enum Line {
    Stdout(Vec<u8>),
    Stderr(Vec<u8>),
}

/// The thread is never joined, because a grandchild may hold the pipe open forever.
fn forward(pipe: Option<impl Read + Send + 'static>, kind: fn(Vec<u8>) -> Line, lines: Sender<Line>) {
    let Some(mut pipe) = pipe.map(BufReader::new) else { return };
    thread::spawn(move || {
        let mut line = Vec::new();
        while pipe.read_until(b'\n', &mut line).is_ok_and(|bytes| bytes > 0) {
            if lines.send(kind(mem::take(&mut line))).is_err() {
                break;
            }
        }
    });
}
