//! Reads and writes the memory of a traced process. A bad address gives `EFAULT`, as it would in the kernel.
use std::{fs::File, io, os::unix::fs::FileExt};

use nix::{errno::Errno, unistd::Pid};

use crate::program::Random;

pub(super) struct Memory {
    file: File,
    /// The end of the first thread's stack. The kernel leaves the last word unused, and puts the
    /// environment's text below it.
    pub(super) stack_end: u64,
}

impl Memory {
    pub(super) fn open(process: Pid, stack_end: u64) -> io::Result<Memory> {
        let file = File::options().read(true).write(true).open(format!("/proc/{process}/mem"))?;
        Ok(Memory { file, stack_end })
    }

    /// Returns the address at which the process keeps its copy of the virtual time.
    pub(super) fn clock(&self) -> u64 {
        self.stack_end - 8
    }

    /// Returns the address of 64 bytes that an injected system call may borrow.
    pub(super) fn scratch(&self) -> u64 {
        self.clock() - 64
    }

    /// The caller bounds `length`.
    pub(super) fn bytes(&self, address: u64, length: usize) -> nix::Result<Vec<u8>> {
        let mut bytes = vec![0; length];
        self.file.read_exact_at(&mut bytes, address).map_err(|_| Errno::EFAULT)?;
        Ok(bytes)
    }

    fn array<const N: usize>(&self, address: u64) -> nix::Result<[u8; N]> {
        let mut bytes = [0; N];
        self.file.read_exact_at(&mut bytes, address).map_err(|_| Errno::EFAULT)?;
        Ok(bytes)
    }

    /// Reads the field at `offset` of the structure at `address`.
    pub(super) fn u64(&self, address: u64, offset: u64) -> nix::Result<u64> {
        self.array(address.saturating_add(offset)).map(u64::from_le_bytes)
    }

    pub(super) fn u32(&self, address: u64, offset: u64) -> nix::Result<u32> {
        self.array(address.saturating_add(offset)).map(u32::from_le_bytes)
    }

    pub(super) fn write(&self, address: u64, bytes: &[u8]) -> nix::Result<()> {
        self.file.write_all_at(bytes, address).map_err(|_| Errno::EFAULT)
    }

    /// Fills a buffer with random bytes, and returns their number. Like the kernel, it may stop short in a
    /// huge buffer.
    pub(super) fn fill_random(&self, address: u64, length: u64, random: &mut Random) -> nix::Result<u64> {
        let length = length.min(32 << 20);
        let mut bytes = Vec::new();
        while (bytes.len() as u64) < length {
            bytes.extend_from_slice(&random.draw().to_le_bytes());
        }
        self.write(address, &bytes[..length as usize])?;
        Ok(length)
    }
}
