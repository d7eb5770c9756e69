//! Runs a program that reads lines and prints something, and that may crash, hang, or stop reading.
//!
//! One thread writes the program's input, one reads its output, and one reads what it says on stderr. The caller's thread waits for all of
//! them and for the program's end, so it always notices that the program hangs, or that nobody wants the result any more.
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

use synod_mapreduce::Counters;

use crate::{
    error::Error,
    reporter::{Heard, Reporter, add},
    task::Ended,
    worker::ASKED,
};

/// How often a program is checked for progress.
const LOOK: Duration = Duration::from_millis(100);
const CHUNK: usize = 1 << 16;

pub(crate) struct Command<'a> {
    pub(crate) words: &'a [String],
    /// In seconds; 0: for ever.
    pub(crate) timeout: u64,
    /// Describes the input in error messages, which append how far the program came.
    pub(crate) place: String,
    /// Where the input begins: so far a program has come that fails before it is given a line.
    pub(crate) from: u64,
    pub(crate) environment: Vec<(String, String)>,
    /// Where the program runs; `None`: where the job was started.
    pub(crate) folder: Option<PathBuf>,
    /// Whether another exit status than 0 is a failure.
    pub(crate) fails_on_status: bool,
}

impl Command<'_> {
    pub(crate) fn error(&self, how: String) -> Error {
        Error::Program { command: self.words.join(" "), place: self.place.clone(), how }
    }

    /// A hint, if this word names a file where the job was started, and none where the program runs.
    fn left_behind(&self, word: &str) -> Option<String> {
        let is_missing = Path::new(word).is_file() && !self.folder.as_ref()?.join(word).exists();
        let name = Path::new(word).file_name()?.display();
        is_missing.then(|| {
            format!(
                "; programs run in a folder that has only the job's files, and no {word}: with `--files {word}`, it is there as {name}"
            )
        })
    }

    /// A hint at what may be wrong with the arguments of a program that has failed.
    fn suspicion(&self) -> Option<String> {
        let arguments = self.words.get(1..)?;
        match arguments.iter().find(|word| ["|", "||", "&&", "<", ">", ">>"].contains(&word.as_str())) {
            Some(sign) => Some(format!(
                "; no shell reads the command, so `{sign}` was an argument: for a shell, write `bash -o pipefail -c '…'`"
            )),
            None => arguments.iter().find_map(|word| self.left_behind(word)),
        }
    }
}

/// The input of a program. If it stops reading early, the rest is discarded, and only a failing exit status is an error.
pub(crate) struct Stdin {
    pipe: Option<BufWriter<ChildStdin>>,
    fed: Arc<Fed>,
}

#[derive(Default)]
struct Fed {
    /// How many lines there were so far.
    lines: AtomicU64,
    /// The place of the last one that was written.
    at: AtomicU64,
}

impl Stdin {
    /// Writes the pieces of a line, and its end.
    pub(crate) fn line(&mut self, pieces: &[&[u8]], at: u64) -> Result<(), Error> {
        self.fed.lines.fetch_add(1, Ordering::Relaxed);
        let Some(pipe) = &mut self.pipe else { return Ok(()) };
        let written = pieces.iter().try_for_each(|piece| pipe.write_all(piece));
        let written = written.and_then(|()| pipe.write_all(b"\n"));
        self.fed.at.store(at, Ordering::Relaxed);
        self.heed(written)
    }

    fn finish(mut self) -> Result<(), Error> {
        let flushed = self.pipe.as_mut().map_or(Ok(()), Write::flush);
        self.heed(flushed)
    }

    fn heed(&mut self, written: io::Result<()>) -> Result<(), Error> {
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
    Silent(io::Result<()>),
    /// Writing the program's input has ended, with the count that `feed` returned, or with an error.
    Fed(Result<u64, Error>),
}

/// Runs a program: `feed` writes its input and counts something, and `take` gets what it prints, in pieces of any length. What the
/// program counts is added to `counters` if it succeeds.
pub(crate) fn pipe(
    command: &Command<'_>,
    feed: impl FnOnce(&mut Stdin) -> Result<u64, Error> + Send + 'static,
    take: &mut dyn FnMut(&[u8]) -> Result<(), Error>,
    counters: &mut Counters,
    is_wanted: &dyn Fn() -> bool,
) -> Result<u64, Ended> {
    let (reporter, stderr) = Reporter::start().map_err(Error::from)?;
    let heard = reporter.heard();
    // The program has ended when this returns. So what it said last, which may explain a failure, is handed on before the failure is.
    let ended =
        start(command, stderr).and_then(|running| follow(running, command, feed, take, heard, is_wanted));
    let counted = reporter.finish(&command.words.join(" "));
    let fed = ended?;
    add(counters, counted);
    Ok(fed)
}

fn start(command: &Command<'_>, stderr: PipeWriter) -> Result<Running, Ended> {
    let (program, arguments) = command.words.split_first().map_or(("", &[][..]), |(it, rest)| (it, rest));
    // A program that was shipped lies in the program's folder, and is found there before it is looked for elsewhere.
    let shipped = command.folder.as_ref().map(|folder| folder.join(program)).filter(|path| path.is_file());
    let path = shipped.as_deref().unwrap_or(program.as_ref());
    let spawn = |mut process: process::Command| {
        process
            .args(arguments)
            // A program may start `synod` itself, and that is to be no worker of this job.
            .env_remove(ASKED)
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
        // A script whose first line names no interpreter is one of the shell, as it is when somebody types its name.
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

fn follow(
    mut running: Running,
    command: &Command<'_>,
    feed: impl FnOnce(&mut Stdin) -> Result<u64, Error> + Send + 'static,
    take: &mut dyn FnMut(&[u8]) -> Result<(), Error>,
    heard: Arc<Heard>,
    is_wanted: &dyn Fn() -> bool,
) -> Result<u64, Ended> {
    let program = command.words.first().map_or("", String::as_str);
    let (stdin, stdout) = (running.child.stdin.take(), running.child.stdout.take());
    let (events, happened) = mpsc::sync_channel(4);
    let progress = Arc::new(Fed { at: command.from.into(), ..Fed::default() });
    let pipe = stdin.map(|pipe| BufWriter::with_capacity(1 << 14, pipe));
    let mut stdin = Stdin { pipe, fed: progress.clone() };
    thread::spawn({
        let events = events.clone();
        move || {
            let fed = feed(&mut stdin);
            // The program ends when its input does, and so it must hear of an error after this thread has told it.
            if fed.is_err() {
                let _ = events.send(Event::Fed(fed));
                return;
            }
            let fed = stdin.finish().and(fed);
            let _ = events.send(Event::Fed(fed));
        }
    });
    thread::spawn(move || {
        let silent = stdout.map_or(Ok(()), |stdout| hear(stdout, &events));
        let _ = events.send(Event::Silent(silent));
    });

    let mut watch = Watch { command, is_wanted, fed: progress, heard, last: (0, 0), since: Instant::now() };
    let (mut fed, mut is_silent) = (None, false);
    while !is_silent {
        match watch.next(&happened)? {
            Some(Event::Printed(bytes)) => take(&bytes)?,
            Some(Event::Silent(how)) => {
                how.map_err(Error::file(program))?;
                is_silent = true;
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
        watch.look(false)?;
        // Most programs end at once when they have closed their output.
        thread::sleep(pause);
        pause = (2 * pause).min(LOOK);
    };
    // Whoever accepts any status still does not accept that the program was killed.
    if !status.success() && (command.fails_on_status || status.code().is_none()) {
        let path = &running.path;
        // `env` ends so if it does not find the interpreter.
        let hint = match interpreter(path).filter(|line| status.code() == Some(127) && line.ends_with('\r')) {
            // Not its path: a shipped program lies in a folder that is deleted with the task.
            Some(_) => windows(program.as_ref()),
            None => command.suspicion().unwrap_or_default(),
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

/// Adds a hint to errors that somebody who has just written a script may not understand.
fn not_started(command: &Command<'_>, program: &str, shipped: Option<&Path>, source: io::Error) -> Error {
    let path = shipped.unwrap_or(program.as_ref());
    let is_here = path.is_file();
    let hint = command.left_behind(program).unwrap_or_else(|| match source.kind() {
        ErrorKind::NotFound if is_here => match interpreter(path) {
            Some(line) if line.ends_with('\r') => windows(program.as_ref()),
            Some(line) => format!("; its first line names a program that is not there: {line}"),
            None if !program.contains('/') => format!("; for the file in this folder, write ./{program}"),
            None => String::new(),
        },
        ErrorKind::PermissionDenied if is_here => format!("; `chmod +x {program}` makes it a program"),
        _ => String::new(),
    });
    Error::NotStarted { program: program.into(), source, hint }
}

fn windows(script: &Path) -> String {
    let script = script.display();
    format!(
        "; the lines of {script} end as on Windows, and so does the name of its interpreter: `sed -i 's/\\r$//' {script}` mends it"
    )
}

/// `ENOEXEC`
const EXEC_FORMAT: i32 = 8;

/// What the first line of a script says after `#!`, if it is found by its path.
fn interpreter(path: &Path) -> Option<String> {
    let mut start = Vec::new();
    std::fs::File::open(path).ok()?.take(256).read_to_end(&mut start).ok()?;
    let line = start.strip_prefix(b"#!")?.split(|byte| *byte == b'\n').next()?;
    path.components().nth(1)?;
    Some(String::from_utf8_lossy(line).trim_start().to_owned())
}

fn hear(mut stdout: impl Read, events: &SyncSender<Event>) -> io::Result<()> {
    loop {
        let mut bytes = vec![0; CHUNK];
        let read = match stdout.read(&mut bytes) {
            Err(error) if error.kind() == ErrorKind::Interrupted => continue,
            read => read?,
        };
        bytes.truncate(read);
        // If the receiver is gone, nobody needs the rest of the output.
        if read == 0 || events.send(Event::Printed(bytes)).is_err() {
            return Ok(());
        }
    }
}

/// Notices that the program neither reads nor prints, or that nobody wants the result.
struct Watch<'a> {
    command: &'a Command<'a>,
    is_wanted: &'a dyn Fn() -> bool,
    fed: Arc<Fed>,
    heard: Arc<Heard>,
    /// How many lines it had been given, and how often it had said something.
    last: (u64, u64),
    /// When the program last read, printed or said something.
    since: Instant,
}

impl Watch<'_> {
    fn next(&mut self, happened: &Receiver<Event>) -> Result<Option<Event>, Ended> {
        let event = match happened.recv_timeout(LOOK) {
            Ok(event) => Some(event),
            Err(RecvTimeoutError::Timeout) => None,
            Err(RecvTimeoutError::Disconnected) => return Err(self.error("cannot be fed".into()).into()),
        };
        self.look(event.is_some())?;
        Ok(event)
    }

    fn look(&mut self, has_moved: bool) -> Result<(), Ended> {
        if !(self.is_wanted)() {
            return Err(Ended::Dropped);
        }
        let now = (self.fed.lines.load(Ordering::Relaxed), self.heard.times.load(Ordering::Relaxed));
        let timeout = self.command.timeout;
        if has_moved || now != self.last {
            (self.last, self.since) = (now, Instant::now());
        } else if timeout > 0 && self.since.elapsed() > Duration::from_secs(timeout) {
            let status = self.heard.status();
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
