//! Runs a node's external program as an ordinary child process, in real time. One thread each serves its
//! stdin, stdout and stderr.
use std::{
    fs::File,
    io::{self, BufRead, BufReader, Read, Write},
    process::{Child, Command, ExitStatus, Stdio},
    sync::mpsc::{self, Receiver, Sender},
    thread,
    time::Duration,
};

use crate::{Launch, MAX_BYTES, Stopped};

/// The log of a program keeps this many bytes of stderr from its start, and [`TAIL_BYTES`] bytes from its
/// end.
const HEAD_BYTES: u64 = 256 << 20;
const TAIL_BYTES: usize = 8192;

/// An event on the stdout of a process.
#[derive(Debug)]
pub enum Printed {
    /// The process printed this line.
    Line(String),
    /// The process printed more than [`MAX_BYTES`] without a line end.
    Flood,
    /// The process closed stdout. [`Process::ending`] tells why.
    End,
}

/// A running program. It ends with its children when this value is dropped, and on Unix also when Synod is
/// killed.
///
/// A child that starts a process group of its own, as a daemon does, only sees the end of its stdin.
#[derive(Debug)]
pub struct Process {
    child: Child,
    input: Sender<String>,
    /// This channel carries no value, and disconnects once all of stderr is in the log file.
    logged: Receiver<()>,
    group: group::Group,
}

impl Process {
    /// Starts the program. Another thread calls `on_output` for each line, until that returns `false`.
    ///
    /// # Errors
    /// Fails if the program or its log cannot be opened.
    pub fn start(
        launch: &Launch,
        on_output: Box<dyn FnMut(Printed) -> bool + Send>,
    ) -> Result<Process, Stopped> {
        Process::spawn(launch, on_output).map_err(Stopped::NotStarted)
    }

    fn spawn(launch: &Launch, on_output: Box<dyn FnMut(Printed) -> bool + Send>) -> io::Result<Process> {
        let log = launch.stderr.as_ref().map(|path| File::options().create(true).append(true).open(path));
        let log = log.transpose()?;
        let mut command = Command::new(&launch.command[0]);
        command.args(&launch.command[1..]).envs(launch.environment.iter().cloned());
        if let Some(folder) = &launch.folder {
            command.current_dir(folder);
        }
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        command.stderr(if log.is_some() { Stdio::piped() } else { Stdio::null() });
        let group = group::Group::for_command(&mut command)?;
        let mut child = command.spawn()?;
        let stdin = child.stdin.take();
        let stdout = child.stdout.take();
        let stderr = child.stderr.take();
        let (input, lines) = mpsc::channel::<String>();
        let (stderr_done_sender, logged) = mpsc::channel();
        let process = Process { child, input, logged, group };
        // A program that does not read must not block the caller, so a thread writes for it.
        if let Some(mut stdin) = stdin {
            spawn_detached(Box::new(move || {
                let _ = lines.iter().try_for_each(|line| stdin.write_all(line.as_bytes()));
            }))?;
        }
        if let Some(stdout) = stdout {
            spawn_detached(Box::new(move || read_lines(&mut BufReader::new(stdout), on_output)))?;
        }
        if let (Some(mut stderr), Some(log)) = (stderr, log) {
            spawn_detached(Box::new(move || {
                let _ = copy_head_and_tail(&mut stderr, log);
                drop::<Sender<()>>(stderr_done_sender);
            }))?;
        }
        Ok(process)
    }

    /// Queues a line for stdin. The line is lost if the program has closed stdin.
    pub fn send(&self, line: &str) {
        let _ = self.input.send(format!("{line}\n"));
    }

    /// Stops the program, or lets it continue. Only Unix can do that, and other systems do nothing.
    pub fn pause(&self, is_paused: bool) {
        self.group.pause(is_paused);
    }

    /// Says why the program closed stdout.
    pub fn ending(&mut self) -> Stopped {
        // The exit status follows the end of the pipes within a moment.
        for _ in 0..200 {
            if let Ok(Some(status)) = self.child.try_wait() {
                return Stopped::Exited(describe_exit(status));
            }
            thread::sleep(Duration::from_millis(5));
        }
        Stopped::Exited("closed its stdout".into())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.group.kill();
        group::kill_group_of(&mut self.child);
        let _ = (self.child.kill(), self.child.wait());
        // A child that left the process group may hold stderr open for ever.
        let _ = self.logged.recv_timeout(Duration::from_secs(1));
    }
}

fn spawn_detached(work: Box<dyn FnOnce() + Send>) -> io::Result<()> {
    thread::Builder::new().spawn(work).map(drop)
}

fn describe_exit(status: ExitStatus) -> String {
    status.code().map_or_else(
        || format!("was ended by {status}"),
        |code| format!("{} {code}", crate::EXITED_WITH_CODE),
    )
}

fn read_lines(stdout: &mut dyn BufRead, mut on_output: Box<dyn FnMut(Printed) -> bool + Send>) {
    let mut bytes = Vec::new();
    loop {
        bytes.clear();
        let next = match stdout.take(MAX_BYTES as u64).read_until(b'\n', &mut bytes) {
            Ok(0) | Err(_) => Printed::End,
            Ok(MAX_BYTES) => Printed::Flood,
            Ok(_) => Printed::Line(String::from_utf8_lossy(&bytes).trim_end_matches(['\n', '\r']).into()),
        };
        let is_last = !matches!(next, Printed::Line(_));
        if !on_output(next) || is_last {
            return;
        }
    }
}

fn copy_head_and_tail(stderr: &mut dyn Read, mut log: File) -> io::Result<()> {
    // The pipe is drained even if the disk is full, because the program would block otherwise.
    let copied = io::copy(&mut stderr.take(HEAD_BYTES), &mut log);
    let mut tail = Vec::new();
    let mut buffer = [0; TAIL_BYTES];
    while let Ok(read @ 1..) = stderr.read(&mut buffer) {
        tail.extend_from_slice(&buffer[..read]);
        tail.drain(..tail.len().saturating_sub(TAIL_BYTES));
    }
    copied?;
    if !tail.is_empty() {
        log.write_all(b"\n[synod left out the middle of this log]\n")?;
    }
    log.write_all(&tail)
}

#[cfg(unix)]
mod group {
    use std::{
        io,
        os::unix::process::CommandExt,
        process::{Child, Command, Stdio},
    };

    use nix::{
        sys::signal::{Signal, kill, killpg},
        unistd::Pid,
    };

    /// A process group, led by a shell that kills the group when its stdin ends. That also happens if Synod
    /// dies without cleaning up.
    #[derive(Debug)]
    pub(super) struct Group(Child);

    impl Group {
        pub(super) fn for_command(command: &mut Command) -> io::Result<Group> {
            let mut leader = Command::new("/bin/sh");
            leader.args(["-c", "trap '' HUP TERM; read line; kill -s KILL 0"]).process_group(0);
            let leader = leader.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?;
            command.process_group(leader.id().cast_signed());
            Ok(Group(leader))
        }

        pub(super) fn pause(&self, is_paused: bool) {
            self.signal(if is_paused { Signal::SIGSTOP } else { Signal::SIGCONT });
            // A stopped leader could not kill the group if Synod died now.
            let _ = kill(Pid::from_raw(self.0.id().cast_signed()), Signal::SIGCONT);
        }

        pub(super) fn kill(&self) {
            self.signal(Signal::SIGKILL);
        }

        /// The leader is reaped only in `drop`, so no other group can have this id.
        fn signal(&self, signal: Signal) {
            let _ = killpg(Pid::from_raw(self.0.id().cast_signed()), signal);
        }
    }

    /// Kills the group that a program has made for itself, as `timeout` and `setsid` do.
    pub(super) fn kill_group_of(child: &mut Child) {
        // The id of a child that has been reaped may belong to another process.
        if matches!(child.try_wait(), Ok(None)) {
            let _ = killpg(Pid::from_raw(child.id().cast_signed()), Signal::SIGKILL);
        }
    }

    impl Drop for Group {
        fn drop(&mut self) {
            self.kill();
            let _ = self.0.wait();
        }
    }
}

#[cfg(not(unix))]
mod group {
    use std::{
        io,
        process::{Child, Command},
    };

    pub(super) fn kill_group_of(_: &mut Child) {}

    /// Without process groups, only the program itself is ended. Its children see the end of stdin.
    #[derive(Debug)]
    pub(super) struct Group;

    impl Group {
        pub(super) fn for_command(_: &mut Command) -> io::Result<Group> {
            Ok(Group)
        }

        pub(super) fn pause(&self, _: bool) {}

        pub(super) fn kill(&self) {}
    }
}
