//! Runs a program that reads lines and prints something, and that may crash, hang, or stop reading.
//!
//! One thread writes the program's stdin, one reads its stdout, and one reads its stderr. The caller's thread
//! waits for all of them and for the program's exit, so it always notices if the program hangs or the task is
//! cancelled.
use std::{
    io::{self, BufWriter, ErrorKind, PipeWriter, Read, Write},
    path::{Path, PathBuf},
    process::{self, Child, ChildStdin, Stdio},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
        mpsc::{self, Receiver, RecvTimeoutError, SyncSender},
    },
    thread,
    time::{Duration, Instant},
};

use memchr::memchr;
use synod_mapreduce::Counters;

use crate::{
    error::Error,
    reporter::{Reporter, StderrState, add},
    task::Ended,
    worker::WORKER_VARIABLE,
};

/// How often a program is checked for progress.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const CHUNK: usize = 1 << 16;

pub(crate) struct Command<'a> {
    pub(crate) words: &'a [String],
    /// The timeout in seconds, or 0 for no limit.
    pub(crate) timeout: u64,
    /// Describes the input in error messages, which append how far the program came.
    pub(crate) place: String,
    /// The offset at which the input begins. Errors report it if the program fails before its first line.
    pub(crate) from: u64,
    pub(crate) environment: Vec<(String, String)>,
    /// The program's working directory, or `None` for that of the job.
    pub(crate) folder: Option<PathBuf>,
    /// Whether a nonzero exit status is a failure.
    pub(crate) fails_on_status: bool,
}

impl Command<'_> {
    pub(crate) fn error(&self, how: String) -> Error {
        Error::Program { command: self.words.join(" "), place: self.place.clone(), how }
    }

    /// Returns a hint if this word names a file in the job's working directory, but not in the program's.
    fn missing_file_hint(&self, word: &str) -> Option<String> {
        let is_missing = Path::new(word).is_file() && !self.folder.as_ref()?.join(word).exists();
        let name = Path::new(word).file_name()?.display();
        is_missing.then(|| {
            format!(
                "; programs run in a folder that has only the job's files, and no {word}: with `--files {word}`, it is there as {name}"
            )
        })
    }

    /// Returns a hint about the arguments of a program that has failed.
    fn argument_hint(&self) -> Option<String> {
        self.words.iter().skip(1).find_map(|word| self.missing_file_hint(word))
    }
}

/// The input of a program. If it stops reading early, the rest is discarded, and only a failing exit status
/// is an error.
pub(crate) struct Stdin {
    pipe: Option<BufWriter<ChildStdin>>,
    fed: Arc<Fed>,
}

/// How much input the program was given. The writing thread updates it, and the watchdog reads it.
#[derive(Default)]
struct Fed {
    /// How many lines there were so far.
    lines: AtomicU64,
    /// The offset of the last line that was written.
    at: AtomicU64,
}

impl Stdin {
    /// Writes the pieces of a line, and a terminator.
    pub(crate) fn line(&mut self, pieces: &[&[u8]], at: u64) -> Result<(), Error> {
        self.fed.lines.fetch_add(1, Ordering::Relaxed);
        let Some(pipe) = &mut self.pipe else { return Ok(()) };
        let written = pieces.iter().try_for_each(|piece| pipe.write_all(piece));
        let written = written.and_then(|()| pipe.write_all(b"\n"));
        self.fed.at.store(at, Ordering::Relaxed);
        self.ignore_broken_pipe(written)
    }

    fn finish(mut self) -> Result<(), Error> {
        let flushed = self.pipe.as_mut().map_or(Ok(()), Write::flush);
        self.ignore_broken_pipe(flushed)
    }

    fn ignore_broken_pipe(&mut self, written: io::Result<()>) -> Result<(), Error> {
        match written {
            Err(error) if error.kind() == ErrorKind::BrokenPipe => self.pipe = None,
            written => written?,
        }
        Ok(())
    }
}

enum Event {
    Printed(Vec<u8>),
    /// The program has closed its output.
    StdoutClosed(io::Result<()>),
    /// Writing the program's input has ended, with the count that `feed` returned, or with an error.
    Fed(Result<u64, Error>),
}

/// Runs a program: `feed` writes its input and counts something, and `take` gets what it prints, in pieces of
/// any length and with a line feed for each line ending. What the program counts is added to `counters` if it
/// succeeds.
pub(crate) fn pipe(
    command: &Command<'_>,
    feed: impl FnOnce(&mut Stdin) -> Result<u64, Error> + Send + 'static,
    take: &mut dyn FnMut(&[u8]) -> Result<(), Error>,
    counters: &mut Counters,
    is_wanted: &dyn Fn() -> bool,
) -> Result<u64, Ended> {
    let (reporter, stderr) = Reporter::start().map_err(Error::from)?;
    let stderr_state = reporter.stderr_state();
    // The program has exited when this returns. So its last lines on stderr, which may explain a failure, are
    // printed before the error.
    let ended = start(command, stderr)
        .and_then(|running| supervise(running, command, feed, take, stderr_state, is_wanted));
    let counted = reporter.finish(&command.words.join(" "));
    let fed = ended?;
    add(counters, counted);
    Ok(fed)
}

fn start(command: &Command<'_>, stderr: PipeWriter) -> Result<Running, Ended> {
    let (program, arguments) = command.words.split_first().map_or(("", &[][..]), |(it, rest)| (it, rest));
    // A shipped program in the working directory takes precedence over the search path.
    let shipped = command.folder.as_ref().map(|folder| folder.join(program)).filter(|path| path.is_file());
    let path = shipped.as_deref().unwrap_or(program.as_ref());

    let spawn = |mut process: process::Command| {
        process
            .args(arguments)
            // A program may start `synod` itself, which must not become a worker of this job.
            .env_remove(WORKER_VARIABLE)
            .envs(command.environment.iter().map(|(name, value)| (name, value)))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(stderr.try_clone()?);
        if let Some(folder) = &command.folder {
            process.current_dir(folder);
        }
        process.spawn()
    };

    let child = match spawn(process::Command::new(path)) {
        // A script without a `#!` line is a shell script, as it is on the command line.
        Err(error) if error.raw_os_error() == Some(EXEC_FORMAT) => {
            let mut shell = process::Command::new("sh");
            shell.arg(path);
            spawn(shell)
        }
        child => child,
    };
    let child = child.map_err(|source| not_started(command, program, shipped.as_deref(), source))?;
    Ok(Running { child, path: path.to_owned() })
}

fn supervise(
    mut running: Running,
    command: &Command<'_>,
    feed: impl FnOnce(&mut Stdin) -> Result<u64, Error> + Send + 'static,
    take: &mut dyn FnMut(&[u8]) -> Result<(), Error>,
    stderr_state: Arc<StderrState>,
    is_wanted: &dyn Fn() -> bool,
) -> Result<u64, Ended> {
    let program = command.words.first().map_or("", String::as_str);
    let stdin = running.child.stdin.take();
    let stdout = running.child.stdout.take();
    let (events, happened) = mpsc::sync_channel(4);
    let progress = Arc::new(Fed { at: command.from.into(), ..Fed::default() });
    let pipe = stdin.map(|pipe| BufWriter::with_capacity(1 << 14, pipe));
    let mut stdin = Stdin { pipe, fed: progress.clone() };
    thread::spawn({
        let events = events.clone();
        move || {
            let fed = feed(&mut stdin);
            // Closing stdin ends the program, so this thread must report an error before it closes stdin.
            if fed.is_err() {
                let _ = events.send(Event::Fed(fed));
                return;
            }
            let fed = stdin.finish().and(fed);
            let _ = events.send(Event::Fed(fed));
        }
    });
    thread::spawn(move || {
        let result = stdout.map_or(Ok(()), |stdout| forward_stdout(stdout, &events));
        let _ = events.send(Event::StdoutClosed(result));
    });

    let mut watch =
        Watchdog { command, is_wanted, fed: progress, stderr_state, last: (0, 0), since: Instant::now() };
    let mut fed = None;
    let mut is_closed = false;
    while !is_closed {
        match watch.next(&happened)? {
            Some(Event::Printed(bytes)) => take(&bytes)?,
            Some(Event::StdoutClosed(how)) => {
                how.map_err(Error::file(program))?;
                is_closed = true;
            }
            Some(Event::Fed(count)) => fed = Some(count?),
            None => {}
        }
    }
    let mut pause = Duration::from_micros(50);
    let status = loop {
        if let Some(status) = running.child.try_wait().map_err(Error::file(program))? {
            break status;
        }
        watch.check(false)?;
        // Most programs end at once when they have closed their output.
        thread::sleep(pause);
        pause = (2 * pause).min(POLL_INTERVAL);
    };
    // Death by a signal is a failure even if the job accepts any exit status.
    if !status.success() && (command.fails_on_status || status.code().is_none()) {
        let path = &running.path;
        // `env` exits with 127 if it does not find the interpreter.
        let hint = match interpreter(path).filter(|line| status.code() == Some(127) && line.ends_with('\r')) {
            // Show the name and not the path, because the folder of a shipped program is deleted with the
            // task.
            Some(_) => line_ending_hint(program.as_ref()),
            None => command.argument_hint().unwrap_or_default(),
        };
        return Err(watch.error(format!("ended with {status}{hint}")).into());
    }
    loop {
        if let Some(count) = fed {
            return Ok(count);
        }
        if let Some(Event::Fed(count)) = watch.next(&happened)? {
            fed = Some(count?);
        }
    }
}

/// Builds the error for a program that did not start, with a hint at common mistakes in scripts.
fn not_started(command: &Command<'_>, program: &str, shipped: Option<&Path>, source: io::Error) -> Error {
    let path = shipped.unwrap_or(program.as_ref());
    let is_here = path.is_file();
    let hint = command.missing_file_hint(program).unwrap_or_else(|| match source.kind() {
        ErrorKind::NotFound if is_here => match interpreter(path) {
            Some(line) if line.ends_with('\r') => line_ending_hint(program.as_ref()),
            Some(line) => format!("; its first line names a program that does not exist: {line}"),
            None if !program.contains('/') => format!("; for the file in this folder, write ./{program}"),
            None => String::new(),
        },
        ErrorKind::NotFound if cfg!(windows) => {
            "; a backslash is an escape here, so write a path with `/`".to_owned()
        }
        ErrorKind::PermissionDenied if is_here => format!("; `chmod +x {program}` makes it executable"),
        _ => String::new(),
    });
    Error::NotStarted { program: program.into(), source, hint }
}

fn line_ending_hint(script: &Path) -> String {
    let script = script.display();
    format!(
        "; {script} has Windows line endings, which break the name of its interpreter: `sed -i 's/\\r$//' {script}` fixes it"
    )
}

/// `ENOEXEC`
const EXEC_FORMAT: i32 = 8;

/// Returns the text after `#!` in the first line of the script at this path, if it exists.
fn interpreter(path: &Path) -> Option<String> {
    let mut start = Vec::new();
    std::fs::File::open(path).ok()?.take(256).read_to_end(&mut start).ok()?;
    let line = start.strip_prefix(b"#!")?.split(|byte| *byte == b'\n').next()?;
    // A bare name is looked up in `PATH`, so the file that was read is not the program.
    path.components().nth(1)?;
    Some(String::from_utf8_lossy(line).trim_start().to_owned())
}

fn forward_stdout(mut stdout: impl Read, events: &SyncSender<Event>) -> io::Result<()> {
    let mut line_endings = LineEndings::default();
    loop {
        let mut bytes = vec![0; CHUNK];
        let read = match stdout.read(&mut bytes) {
            Err(error) if error.kind() == ErrorKind::Interrupted => continue,
            read => read?,
        };
        bytes.truncate(read);
        if read == 0 {
            return Ok(());
        }

        line_endings.unify(&mut bytes);
        // If the receiver is gone, the rest of the output is not needed.
        if !bytes.is_empty() && events.send(Event::Printed(bytes)).is_err() {
            return Ok(());
        }
    }
}

/// Turns CR LF and a lone CR into LF, because Hadoop ends a program's line at each of the three.
#[derive(Default)]
struct LineEndings {
    /// Whether the last byte was a carriage return. Its line feed may come with the next piece.
    is_after_cr: bool,
}

impl LineEndings {
    fn unify(&mut self, bytes: &mut Vec<u8>) {
        if !self.is_after_cr && memchr(b'\r', bytes).is_none() {
            return;
        }
        bytes.retain_mut(|byte| {
            let ends_crlf = self.is_after_cr && *byte == b'\n';
            self.is_after_cr = *byte == b'\r';
            if self.is_after_cr {
                *byte = b'\n';
            }
            !ends_crlf
        });
    }
}

/// Detects that the program neither reads nor prints, or that the task is cancelled.
struct Watchdog<'a> {
    command: &'a Command<'a>,
    is_wanted: &'a dyn Fn() -> bool,
    fed: Arc<Fed>,
    stderr_state: Arc<StderrState>,
    /// The number of its input lines, and of its writes to stderr, at the last check.
    last: (u64, u64),
    /// When the program last read input, or wrote to stdout or stderr.
    since: Instant,
}

impl Watchdog<'_> {
    fn next(&mut self, happened: &Receiver<Event>) -> Result<Option<Event>, Ended> {
        let event = match happened.recv_timeout(POLL_INTERVAL) {
            Ok(event) => Some(event),
            Err(RecvTimeoutError::Timeout) => None,
            Err(RecvTimeoutError::Disconnected) => {
                return Err(self.error("cannot be given its input".into()).into());
            }
        };
        self.check(event.is_some())?;
        Ok(event)
    }

    /// Fails if the task is cancelled, or the program has been idle for too long. `has_moved` says that the
    /// caller has just seen progress.
    fn check(&mut self, has_moved: bool) -> Result<(), Ended> {
        if !(self.is_wanted)() {
            return Err(Ended::Cancelled);
        }
        let now = (self.fed.lines.load(Ordering::Relaxed), self.stderr_state.times.load(Ordering::Relaxed));
        let timeout = self.command.timeout;
        if has_moved || now != self.last {
            self.last = now;
            self.since = Instant::now();
        } else if timeout > 0 && self.since.elapsed() > Duration::from_secs(timeout) {
            let status = self.stderr_state.status();
            let last =
                if status.is_empty() { String::new() } else { format!("; its last status was: {status}") };
            return Err(self
                .error(format!("has neither read nor printed anything for {timeout} s{last}"))
                .into());
        }
        Ok(())
    }

    fn error(&self, how: String) -> Error {
        let to = self.fed.at.load(Ordering::Relaxed);
        let place = format!("{} to {to}", self.command.place);
        Error::Program { command: self.command.words.join(" "), place, how }
    }
}

/// A running program, which is killed when this value is dropped.
struct Running {
    child: Child,
    path: PathBuf,
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_ending_counts_once_wherever_the_output_is_cut() {
        let printed = b"a\r\nb\r\r\n\nc\rd\n\r";
        for size in 1..=printed.len() {
            let mut line_endings = LineEndings::default();
            let mut lines = Vec::new();
            for mut piece in printed.chunks(size).map(<[u8]>::to_vec) {
                line_endings.unify(&mut piece);
                lines.extend(piece);
            }
            assert_eq!(lines, b"a\nb\n\n\nc\nd\n\n", "in pieces of {size}");
        }
    }
}
