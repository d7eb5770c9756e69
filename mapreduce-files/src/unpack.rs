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

use flate2::bufread::MultiGzDecoder;
use ruzstd::decoding::{
    BlockDecodingStrategy, FrameDecoder,
    errors::{FrameDecoderError, ReadFrameHeaderError},
};

use crate::{
    error::Error,
    formats::{HEAD, Packing, check_text, packing},
    input::is_stdin,
    plan::InputFile,
};

const CHUNK: usize = 1 << 18;

/// Copies the text of packed files and of standard input, because these cannot be read from the middle. Each
/// thread copies one at a time.
pub(crate) fn unpack(
    files: &mut [InputFile],
    scratch: &Path,
    threads: u32,
    stop: &Arc<AtomicBool>,
) -> Result<(), Error> {
    let has_failed = AtomicBool::new(false);
    let rest = Mutex::new(files.iter_mut().enumerate());
    let next = || rest.lock().unwrap_or_else(PoisonError::into_inner).next();
    let work = || {
        while !has_failed.load(Ordering::Relaxed)
            && let Some((number, file)) = next()
        {
            let copied = unpack_one(file, scratch.join(format!("input-{number}")), stop);
            copied.inspect_err(|_| has_failed.store(true, Ordering::Relaxed))?;
        }
        Ok(())
    };
    thread::scope(|scope| {
        let threads: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        let ended =
            threads.into_iter().map(|thread| thread.join().unwrap_or_else(|it| panic::resume_unwind(it)));
        ended.collect()
    })
}

fn unpack_one(file: &mut InputFile, to: PathBuf, stop: &Arc<AtomicBool>) -> Result<(), Error> {
    let path = &file.path;
    let mut source: Box<dyn Read> = if is_stdin(path) {
        Box::new(Stdin::new(stop.clone()))
    } else {
        Box::new(File::open(path).map_err(Error::file(path))?)
    };
    let failed =
        |error| if stop.load(Ordering::Relaxed) { Error::Interrupted } else { Error::file(path)(error) };
    let head = head_of(&mut source).map_err(failed)?;
    let packing = packing(path, &head)?;
    if packing.is_none() {
        check_text(path, &head)?;
        if !is_stdin(path) {
            return Ok(());
        }
    }
    let whole = BufReader::with_capacity(CHUNK, Cursor::new(head).chain(source));
    let mut text: Box<dyn Read> = match packing {
        Some(Packing::Gzip) => Box::new(MultiGzDecoder::new(whole)),
        Some(Packing::Zstd) => {
            Box::new(Zstd { source: whole, decoder: FrameDecoder::new(), is_in_frame: false })
        }
        None => Box::new(whole),
    };
    let broken = |at, error: io::Error| match packing {
        _ if stop.load(Ordering::Relaxed) => Error::Interrupted,
        Some(packing) => Error::Packed { path: path.clone(), packing: packing.name(), at, source: error },
        None => Error::file(path)(error),
    };
    let head = head_of(&mut text).map_err(|error| broken(0, error))?;
    if packing.is_some() {
        check_text(path, &head)?;
    }
    let mut text = Cursor::new(head).chain(text);
    let mut copy = File::create(&to).map_err(Error::file(&to))?;
    let mut chunk = vec![0; CHUNK];
    file.length = 0;
    loop {
        let read = match text.read(&mut chunk) {
            Ok(0) => break,
            Ok(read) => read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            Err(error) => return Err(broken(file.length, error)),
        };
        if stop.load(Ordering::Relaxed) {
            return Err(Error::Interrupted);
        }
        copy.write_all(&chunk[..read]).map_err(Error::file(&to))?;
        file.length += read as u64;
    }
    file.copy = Some(to);
    Ok(())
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

/// The text of all frames of a zstd file, each of which has to be whole.
struct Zstd<R> {
    source: R,
    decoder: FrameDecoder,
    is_in_frame: bool,
}

impl<R: BufRead> Read for Zstd<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            if !self.is_in_frame {
                if self.source.fill_buf()?.is_empty() {
                    return Ok(0);
                }
                match self.decoder.reset(&mut self.source) {
                    Ok(()) => self.is_in_frame = true,
                    Err(FrameDecoderError::ReadFrameHeaderError(ReadFrameHeaderError::SkipFrame {
                        length,
                        ..
                    })) => {
                        let skipped = io::copy(&mut (&mut self.source).take(length.into()), &mut io::sink())?;
                        if skipped < length.into() {
                            return Err(io::ErrorKind::UnexpectedEof.into());
                        }
                        continue;
                    }
                    Err(error) => return Err(io::Error::other(error)),
                }
            }
            while self.decoder.can_collect() == 0 && !self.decoder.is_finished() {
                let step = BlockDecodingStrategy::UptoBlocks(1);
                self.decoder.decode_blocks(&mut self.source, step).map_err(io::Error::other)?;
            }
            let read = self.decoder.read(buffer)?;
            if read > 0 {
                return Ok(read);
            }
            let expected = self.decoder.get_checksum_from_data();
            if expected.is_some() && expected != self.decoder.get_calculated_checksum() {
                return Err(io::Error::other("the checksum does not match"));
            }
            self.is_in_frame = false;
        }
    }
}
