//! Handles the reads, writes and file locks of a program that runs under ptrace in virtual time.
//!
//! Only one traced thread runs at a time. That thread must never block in the kernel, because no other would
//! run to release it.
//!
//! Before a call that may block, the thread therefore makes a `poll` in its place. If the file is ready, the
//! thread repeats its call, which now goes to the kernel. Otherwise the thread is parked until some file
//! changes.
use std::{
    fs,
    io::Read,
    os::unix::fs::{FileTypeExt, MetadataExt},
};

use nix::{errno::Errno, libc};

use super::{
    TraceResult, TracedProgram,
    call::{Decision, Syscall, error},
    scheduler::Wait,
    streams::Stream,
    unsupported,
};
use crate::MAX_BYTES;

/// The thing behind a file descriptor. The number says little: a script can redirect any of them.
#[derive(Clone, Copy, PartialEq)]
enum FileKind {
    Standard(Stream),
    /// `/dev/random` or `/dev/urandom`.
    Random,
    Pipe,
    Socket,
    /// An eventfd or the like.
    Event,
    /// A file on disk, a device such as `/dev/null`, or a closed descriptor.
    NeverBlocks,
}

/// A pipe or a socket that `poll` calls writable takes this many bytes without blocking.
const ROOM_IN_PIPE: u64 = 4096;
const ROOM_IN_SOCKET: u64 = 65536;

const LOCK_RETRY_NS: u64 = 1_000_000;

impl TracedProgram {
    /// Returns the path of the call's file descriptor in a folder of `/proc`.
    pub(super) fn path_in_proc(&self, call: &Syscall, folder: &str) -> String {
        // The kernel has the paths of the process in its cache, but they lead nowhere once the first thread
        // has ended.
        let owner = if self.threads.contains_key(&call.process) { call.process } else { call.thread };
        format!("/proc/{owner}/{folder}/{}", call.arguments[0] as i32)
    }

    fn file_kind(&self, call: &Syscall) -> FileKind {
        const RANDOM_DEVICES: [u64; 2] = [libc::makedev(1, 8), libc::makedev(1, 9)];
        let Ok(file) = fs::metadata(self.path_in_proc(call, "fd")) else { return FileKind::NeverBlocks };
        match file.file_type() {
            kind if kind.is_fifo() => self.streams.identify(&file).map_or(FileKind::Pipe, FileKind::Standard),
            kind if kind.is_socket() => FileKind::Socket,
            kind if kind.is_char_device() && RANDOM_DEVICES.contains(&file.rdev()) => FileKind::Random,
            _ if file.mode() & libc::S_IFMT == 0 => FileKind::Event,
            _ => FileKind::NeverBlocks,
        }
    }

    pub(super) fn read(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        let kind = self.file_kind(call);
        match kind {
            FileKind::Standard(Stream::Input) if self.streams.has_input() => Ok(Decision::Pass),
            FileKind::Standard(Stream::Input) => {
                Ok(if self.blocks(call)? { Decision::Park(Wait::Input) } else { Decision::Poll })
            }
            FileKind::Random => {
                let mut total = 0;
                for (address, length) in buffers(call)? {
                    total += call.memory.fill_random(address, length, &mut self.random)?;
                }
                Ok(Decision::Answer(total as i64))
            }
            FileKind::Pipe | FileKind::Socket | FileKind::Event => {
                let blocks = self.blocks(call)?;
                if blocks && !call.progress.is_ready {
                    return self.await_ready(call, libc::POLLIN);
                }
                // A read makes room for a writer.
                if kind != FileKind::Event {
                    self.wake_file_waiters();
                }
                Ok(if blocks { Decision::Pass } else { Decision::Poll })
            }
            FileKind::Standard(_) | FileKind::NeverBlocks => Ok(Decision::Pass),
        }
    }

    pub(super) fn write(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        match self.file_kind(call) {
            FileKind::Standard(Stream::Input) | FileKind::Random | FileKind::NeverBlocks => {
                Ok(Decision::Pass)
            }
            FileKind::Standard(stream) => self.capture_output(call, stream),
            FileKind::Pipe if self.blocks(call)? => self.write_in_pieces(call, ROOM_IN_PIPE),
            FileKind::Socket if self.blocks(call)? => self.write_in_pieces(call, ROOM_IN_SOCKET),
            FileKind::Pipe | FileKind::Socket | FileKind::Event => {
                self.wake_file_waiters();
                Ok(Decision::Pass)
            }
        }
    }

    /// The driver copies stdout and stderr straight from the process's memory, so their pipes never fill.
    fn capture_output(&mut self, call: &Syscall, stream: Stream) -> TraceResult<Decision> {
        // Output shows progress, so the count of consecutive polls, which detects a busy wait, starts again.
        self.thread(call.thread)?.polls = 0;
        let mut total = 0;
        for (address, length) in buffers(call)? {
            // One byte beyond the output limit of a step is enough to detect a flood, so no more is copied.
            let length = (length as usize).min(MAX_BYTES + 1 - total);
            self.streams.print(stream, &call.memory.bytes(address, length)?)?;
            total += length;
        }
        Ok(Decision::Answer(total as i64))
    }

    /// A blocking write returns only when all bytes are written, so a large one takes an attempt for each
    /// piece.
    fn write_in_pieces(&mut self, call: &mut Syscall, room: u64) -> TraceResult<Decision> {
        if !call.progress.is_ready {
            return self.await_ready(call, libc::POLLOUT);
        }
        self.wake_file_waiters();
        let buffers = buffers(call)?;
        let total = buffers.iter().fold(0, |total: u64, (_, length)| total.saturating_add(*length));
        if total <= room {
            return Ok(Decision::Pass);
        }
        if call.number == libc::SYS_sendmsg {
            // A message can carry more than bytes, so it stays in one call, and the caller sees a short
            // write.
            let arguments = call.arguments_with(2, call.arguments[2] | libc::MSG_DONTWAIT as u64);
            return Ok(Decision::Answer(self.execute(call, call.number, arguments)?));
        }
        let (address, length) = first_unwritten(&buffers, call.progress.written).ok_or(Errno::EFAULT)?;
        // The call is made with its buffer (argument 1) and its length (argument 2) narrowed to the next
        // piece.
        let mut arguments = call.arguments_with(1, address);
        arguments[2] = length.min(room);
        let number = if call.number == libc::SYS_writev { libc::SYS_write } else { call.number };
        let result = self.execute(call, number, arguments)?;
        call.progress.written += result.max(0) as u64;
        call.progress.is_ready = false;
        Ok(match call.progress.written {
            0 => Decision::Answer(result),
            written if result > 0 && written < total => Decision::Again,
            written => Decision::Answer(written as i64),
        })
    }

    /// Polls the call's file without waiting. The thread repeats its call if the file is ready, and is parked
    /// otherwise.
    fn await_ready(&mut self, call: &mut Syscall, events: i16) -> TraceResult<Decision> {
        // These are the bytes of a `struct pollfd`: the descriptor, the events, and an empty `revents`.
        let pollfd = u64::from(call.arguments[0] as u32) | ((events as u64) << 32);
        // `execute_with` copies them to the program's scratch memory. The call polls that one descriptor,
        // with a timeout of 0.
        let arguments = [call.memory.scratch(), 1, 0, 0, 0, 0];
        let ready = self.execute_with(call, libc::SYS_poll, arguments, &pollfd.to_le_bytes())?;
        call.progress.is_ready = ready > 0;
        Ok(if ready == 0 { Decision::Park(Wait::Files) } else { Decision::Again })
    }

    /// Allows only local sockets, because the other end of a network connection would live in real time.
    pub(super) fn connect(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        let family = call.memory.u32(call.arguments[1], 0)? & 0xffff;
        if [libc::AF_INET, libc::AF_INET6].contains(&(family as i32)) {
            return unsupported("a network connection");
        }
        self.wake_file_waiters();
        Ok(Decision::Pass)
    }

    /// The holder of a lock may be another node, so a thread that waits for the lock asks again each
    /// millisecond.
    pub(super) fn lock_file(&mut self, call: &mut Syscall) -> TraceResult<Decision> {
        let operation = call.arguments[1];
        let non_blocking = libc::LOCK_NB as u64;
        let result = self.execute(call, call.number, call.arguments_with(1, operation | non_blocking))?;
        if result != error(Errno::EWOULDBLOCK) || operation & non_blocking != 0 {
            return Ok(Decision::Answer(result));
        }
        let is_absolute = false;
        call.progress.deadline = self.deadline(Some(LOCK_RETRY_NS), is_absolute);
        Ok(Decision::Park(Wait::Files))
    }

    /// Says whether the call waits if its file is not ready.
    fn blocks(&self, call: &Syscall) -> TraceResult<bool> {
        let flags_of_call = match call.number {
            libc::SYS_recvfrom | libc::SYS_sendto => call.arguments[3],
            libc::SYS_recvmsg | libc::SYS_sendmsg => call.arguments[2],
            _ => 0,
        };
        let mut start = [0; 64];
        let length = fs::File::open(self.path_in_proc(call, "fdinfo"))?.read(&mut start)?;
        let text = String::from_utf8_lossy(&start[..length]);
        let octal = text.lines().find_map(|line| line.strip_prefix("flags:\t"));
        let flags_of_file = octal.and_then(|octal| i32::from_str_radix(octal, 8).ok()).unwrap_or(0);
        Ok(flags_of_call as i32 & libc::MSG_DONTWAIT == 0 && flags_of_file & libc::O_NONBLOCK == 0)
    }
}

/// Lists the addresses and lengths of the call's buffers.
fn buffers(call: &Syscall) -> nix::Result<Vec<(u64, u64)>> {
    let [_, address, length, ..] = call.arguments;
    let memory = &call.memory;
    let (iovecs, count) = match call.number {
        libc::SYS_readv | libc::SYS_writev => (address, length),
        // These are the offsets of `msg_iov` and `msg_iovlen` in a `msghdr`.
        libc::SYS_recvmsg | libc::SYS_sendmsg => (memory.u64(address, 16)?, memory.u64(address, 24)?),
        _ => return Ok(vec![(address, length)]),
    };
    if count > libc::UIO_MAXIOV as u64 {
        return Err(Errno::EINVAL);
    }
    (0..count)
        .map(|index| Ok((memory.u64(iovecs, 16 * index)?, memory.u64(iovecs, 16 * index + 8)?)))
        .collect()
}

/// Returns the address and length of the rest of the first buffer that is not fully written.
fn first_unwritten(buffers: &[(u64, u64)], mut written: u64) -> Option<(u64, u64)> {
    for &(address, length) in buffers {
        if written < length {
            return Some((address.saturating_add(written), length - written));
        }
        written -= length;
    }
    None
}
