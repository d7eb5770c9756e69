//! Compressed files and standard input.
//!
//! Neither can be read from the middle, and standard input only once. So their text is copied into the job's
//! scratch folder before the job begins: a truncated compressed file is noticed before anything is computed,
//! and one large file keeps all workers busy.
use std::{
    fs::File,
    io::{self, BufRead, BufReader, Cursor, Read, Write},
    panic,
    path::{Path, PathBuf},
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
        mpsc::{self, Receiver, RecvTimeoutError},
    },
    thread,
    time::Duration,
};

use crate::{
    carriage_returns::has_cr_endings,
    decoders::decoder,
    error::Error,
    formats::{HEAD, Packing, check_signature, check_text, not_text},
    input::is_stdin,
    job::Runner,
    lines::Ends,
    plan::InputFile,
};

const CHUNK: usize = 1 << 18;
/// A file may be compressed this many times. There is a limit because some files unpack to themselves.
const MAX_LAYERS: usize = 8;

/// Copies the text of packed files and of standard input, because these cannot be read from the middle. Each
/// thread copies one at a time. `ends` says where the job will cut the text into lines.
pub(crate) fn unpack(
    files: &mut [InputFile],
    scratch: &Path,
    runner: &Runner,
    ends: Ends,
) -> Result<(), Error> {
    let has_failed = AtomicBool::new(false);
    let rest = Mutex::new(files.iter_mut().enumerate());
    let next = || rest.lock().unwrap_or_else(PoisonError::into_inner).next();
    let work = || {
        while !has_failed.load(Ordering::Relaxed)
            && let Some((number, file)) = next()
        {
            let copied = unpack_one(file, scratch.join(format!("input-{number}")), runner, ends);
            copied.inspect_err(|_| has_failed.store(true, Ordering::Relaxed))?;
        }
        Ok(())
    };

    thread::scope(|scope| {
        let threads: Vec<_> = (0..runner.options.workers).map(|_| scope.spawn(work)).collect();
        let ended =
            threads.into_iter().map(|thread| thread.join().unwrap_or_else(|it| panic::resume_unwind(it)));
        ended.collect()
    })
}

fn unpack_one(file: &mut InputFile, to: PathBuf, runner: &Runner, ends: Ends) -> Result<(), Error> {
    let path = &file.path;
    let stop = &runner.options.stop;
    let broken = |layers: &[Packing], at, source: io::Error| match layers {
        _ if stop.load(Ordering::Relaxed) => Error::Interrupted,
        _ if layers.is_empty() || source.kind() == io::ErrorKind::Unsupported => Error::file(path)(source),
        [packing] => Error::Packed { path: path.clone(), packing: packing.name(), at, source },
        _ => Error::Packed { path: path.clone(), packing: "compressed", at, source },
    };

    let mut text: Box<dyn Read> = if is_stdin(path) {
        Box::new(Stdin::new(stop.clone()))
    } else {
        Box::new(File::open(path).map_err(Error::file(path))?)
    };
    let mut layers = Vec::new();
    let head = loop {
        let head = head_of(&mut text).map_err(|error| broken(&layers, 0, error))?;
        let Some(packing) = Packing::of(&head) else { break head };
        if layers.len() == MAX_LAYERS {
            let path = path.display();
            return Err(Error::Usage(format!(
                "{path}: it is compressed more than {MAX_LAYERS} times: unpack it"
            )));
        }
        layers.push(packing);
        text = decoder(packing, BufReader::with_capacity(CHUNK, Cursor::new(head).chain(text)));
    };

    check_head(path, &head, layers.last().copied(), runner.allows_binary)?;
    if !layers.is_empty() || is_stdin(path) {
        let mut text = head.as_slice().chain(text);
        file.length = copy(&mut text, &to, stop, |at, error| broken(&layers, at, error))?;
        file.copy = Some(to);
    }

    if ends == Ends::Unix && !runner.allows_binary && has_cr_endings(file, &head)? {
        let why = r"it has lines that end with a carriage return alone: `tr '\r' '\n' < FILE` converts it";
        return Err(not_text(&file.path, why));
    }
    Ok(())
}

/// Copies a text to a file, and returns its length. `broken` explains a failed read at an offset.
fn copy(
    text: &mut dyn Read,
    to: &Path,
    stop: &AtomicBool,
    broken: impl Fn(u64, io::Error) -> Error,
) -> Result<u64, Error> {
    let mut copy = File::create(to).map_err(Error::file(to))?;
    let mut chunk = vec![0; CHUNK];
    let mut length = 0;
    loop {
        let read = match text.read(&mut chunk) {
            Ok(0) => return Ok(length),
            Ok(read) => read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            Err(error) => return Err(broken(length, error)),
        };
        if stop.load(Ordering::Relaxed) {
            return Err(Error::Interrupted);
        }
        copy.write_all(&chunk[..read]).map_err(Error::file(to))?;
        length += read as u64;
    }
}

/// Refuses what is not text. `outer` is the format that `head` was unpacked from.
fn check_head(path: &Path, head: &[u8], outer: Option<Packing>, allows_binary: bool) -> Result<(), Error> {
    if allows_binary {
        // A text may begin with a signature by chance, so there has to be a way to read it.
        if let Err(error) = check_signature(path, head, outer) {
            eprintln!("warning: {error}; because of --allow-binary, its bytes are read as they are");
        }
        return Ok(());
    }

    check_signature(path, head, outer)?;
    check_text(path, head, outer)
}

/// Returns the first bytes, or all of a short text.
fn head_of(text: &mut dyn Read) -> io::Result<Vec<u8>> {
    let mut head = Vec::with_capacity(HEAD);
    text.take(HEAD as u64).read_to_end(&mut head)?;
    Ok(head)
}

/// Standard input, which may be an idle terminal. Another thread reads it, so that the job can be
/// interrupted.
struct Stdin {
    chunks: Receiver<io::Result<Vec<u8>>>,
    chunk: Cursor<Vec<u8>>,
    stop: Arc<AtomicBool>,
}

impl Stdin {
    fn new(stop: Arc<AtomicBool>) -> Stdin {
        let (sender, chunks) = mpsc::sync_channel(4);
        thread::spawn(move || {
            loop {
                let mut chunk = vec![0; CHUNK];
                let read = io::stdin().read(&mut chunk).map(|read| {
                    chunk.truncate(read);
                    chunk
                });
                let is_last = !matches!(&read, Ok(chunk) if !chunk.is_empty());
                if sender.send(read).is_err() || is_last {
                    return;
                }
            }
        });
        Stdin { chunks, chunk: Cursor::default(), stop }
    }
}

impl Read for Stdin {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.chunk.fill_buf()?.is_empty() {
            match self.chunks.recv_timeout(Duration::from_millis(50)) {
                Ok(chunk) if chunk.as_ref().is_ok_and(Vec::is_empty) => return Ok(0),
                Ok(chunk) => self.chunk = Cursor::new(chunk?),
                Err(RecvTimeoutError::Timeout) if self.stop.load(Ordering::Relaxed) => {
                    return Err(io::Error::other("interrupted"));
                }
                Err(RecvTimeoutError::Timeout) => {}
                // The end was read before.
                Err(RecvTimeoutError::Disconnected) => return Ok(0),
            }
        }
        self.chunk.read(buffer)
    }
}
