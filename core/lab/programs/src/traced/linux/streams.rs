//! The stdin, stdout and stderr of a node's program that runs under ptrace.
//!
//! The program sees three pipes, as it would under Maelstrom, but only stdin carries data. The tracer
//! intercepts writes to the other two, and hands their bytes to `print`, which buffers stdout as lines and
//! appends stderr to a log file.
use std::{
    collections::VecDeque,
    fs::{File, Metadata},
    io::{self, PipeReader, PipeWriter, Write},
    os::{
        fd::{AsFd, OwnedFd},
        unix::fs::MetadataExt,
    },
    path::Path,
    process::Stdio,
};

use nix::{
    fcntl::{FcntlArg, OFlag, fcntl},
    poll::{PollFd, PollFlags, poll},
};

use super::{TraceError, TraceResult};
use crate::{MAX_BYTES, MAX_LINES, Stopped};

/// A log grows to this size. Of the rest of stderr, only the last [`LOG_TAIL_BYTES`] bytes are kept.
const MAX_LOG_BYTES: u64 = 32 << 20;
const LOG_TAIL_BYTES: usize = 16 << 10;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Stream {
    Input,
    Output,
    Errors,
}

pub(super) struct Streams {
    /// The reading end of each pipe stays open, so that the program finds stdout and stderr writable.
    pipes: [(Stream, File, FileId); 3],
    input: PipeWriter,
    /// The input that does not fit into the pipe yet.
    unsent: VecDeque<u8>,
    /// The output of this step, after the unfinished line of earlier steps.
    printed: Vec<u8>,
    /// The number of complete lines in `printed`.
    lines: usize,
    log: Option<File>,
    room_in_log: u64,
    log_tail: Vec<u8>,
}

/// The device and the inode of a file.
pub(super) type FileId = (u64, u64);

pub(super) fn identity(file: &Metadata) -> FileId {
    (file.dev(), file.ino())
}

/// Returns the events that a file has now, among `events` and errors.
pub(super) fn events_of(file: &impl AsFd, events: PollFlags) -> PollFlags {
    let mut files = [PollFd::new(file.as_fd(), events)];
    while poll(&mut files, 0u8) == Err(nix::errno::Errno::EINTR) {}
    files[0].revents().unwrap_or(PollFlags::empty())
}

impl Streams {
    /// Also returns the program's ends of the pipes.
    pub(super) fn new(log: Option<&Path>) -> io::Result<(Streams, [Stdio; 3])> {
        let (stdin_reader, stdin_writer) = io::pipe()?;
        let (stdout_reader, stdout_writer) = io::pipe()?;
        let (stderr_reader, stderr_writer) = io::pipe()?;
        fcntl(&stdin_writer, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
        let child_ends = [stdin_reader.try_clone()?.into(), stdout_writer.into(), stderr_writer.into()];
        let with_file_id = |stream, reader: PipeReader| {
            let file = File::from(OwnedFd::from(reader));
            file.metadata().map(|metadata| (stream, file, identity(&metadata)))
        };
        let log = log.map(|path| File::options().create(true).append(true).open(path)).transpose()?;
        let logged = log.as_ref().map(File::metadata).transpose()?.map_or(0, |log| log.len());
        let streams = Streams {
            pipes: [
                with_file_id(Stream::Input, stdin_reader)?,
                with_file_id(Stream::Output, stdout_reader)?,
                with_file_id(Stream::Errors, stderr_reader)?,
            ],
            input: stdin_writer,
            unsent: VecDeque::new(),
            printed: Vec::new(),
            lines: 0,
            log,
            room_in_log: MAX_LOG_BYTES.saturating_sub(logged),
            log_tail: Vec::new(),
        };
        Ok((streams, child_ends))
    }

    /// Returns which of the three streams an open file of the program is, if any.
    pub(super) fn identify(&self, file: &Metadata) -> Option<Stream> {
        self.pipes.iter().find(|(_, _, pipe)| *pipe == identity(file)).map(|(stream, ..)| *stream)
    }

    pub(super) fn queue(&mut self, line: &str) {
        self.unsent.extend(line.as_bytes());
        self.unsent.push_back(b'\n');
    }

    /// Moves queued input into the pipe, and says whether any did fit.
    pub(super) fn feed(&mut self) -> bool {
        if self.unsent.is_empty() {
            return false;
        }
        let sent = self.input.write(self.unsent.make_contiguous()).unwrap_or(0);
        self.unsent.drain(..sent);
        sent > 0
    }

    pub(super) fn has_input(&self) -> bool {
        let (_, stdin, _) = &self.pipes[0];
        events_of(stdin, PollFlags::POLLIN).contains(PollFlags::POLLIN)
    }

    pub(super) fn print(&mut self, stream: Stream, bytes: &[u8]) -> TraceResult<()> {
        if stream == Stream::Errors {
            self.log(bytes);
            return Ok(());
        }
        self.printed.extend_from_slice(bytes);
        // Strings find a character faster than a loop over bytes does.
        self.lines += String::from_utf8_lossy(bytes).matches('\n').count();
        let floods = self.lines > MAX_LINES || self.printed.len() > MAX_BYTES;
        if floods { Err(TraceError::Stop(Stopped::Floods)) } else { Ok(()) }
    }

    pub(super) fn take_lines(&mut self) -> Vec<String> {
        if std::mem::take(&mut self.lines) == 0 {
            return Vec::new();
        }
        let complete_bytes = self.printed.iter().rposition(|&byte| byte == b'\n').map_or(0, |last| last + 1);
        let lines =
            String::from_utf8_lossy(&self.printed[..complete_bytes]).lines().map(String::from).collect();
        self.printed.drain(..complete_bytes);
        lines
    }

    /// A log that cannot be written must not change the run, so errors are ignored.
    fn log(&mut self, bytes: &[u8]) {
        let Some(log) = &mut self.log else { return };
        let (fits, rest) = bytes.split_at(bytes.len().min(self.room_in_log as usize));
        let _ = log.write_all(fits);
        self.room_in_log -= fits.len() as u64;
        self.log_tail.extend_from_slice(rest);
        self.log_tail.drain(..self.log_tail.len().saturating_sub(LOG_TAIL_BYTES));
    }

    /// Appends the end of a stderr that was too long, because the end says why a program failed.
    pub(super) fn finish_log(&mut self) {
        let Some(mut log) = self.log.take() else { return };
        if self.log_tail.len() == LOG_TAIL_BYTES {
            let _ = writeln!(
                log,
                "\n[Synod left out a part here: a log keeps {} MiB and its end.]",
                MAX_LOG_BYTES >> 20
            );
        }
        let _ = log.write_all(&self.log_tail);
    }
}

impl Drop for Streams {
    fn drop(&mut self) {
        self.finish_log();
    }
}
