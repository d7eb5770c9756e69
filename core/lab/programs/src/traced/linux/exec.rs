//! Replaces the real clock and real randomness of a process that has just called `exec`.
//!
//! The kernel hands both over without a system call, in the auxiliary vector on the new stack. `AT_RANDOM`
//! points to 16 random bytes, and `AT_SYSINFO_EHDR` to the vDSO, a small library that reads the clock. The
//! tracer overwrites the bytes, and patches the process's private copy of the library.
use std::{fs, ops::Range};

use nix::{errno::Errno, libc, sys::ptrace, unistd::Pid};

use super::{TraceResult, memory::Memory, unsupported};
use crate::program::Random;

/// Each reading advances the clock by this many nanoseconds, so that a loop that waits for the clock ends.
const CLOCK_READ_NS: u8 = 100;
/// Each replaced function gets this many bytes at the end of the vDSO, where no code is.
const REPLACEMENT_BYTES: u64 = 64;
const CODE_SEGMENT_OF_64_BITS: u64 = 0x33;

/// Replaces the random bytes and the clock of a stopped process, and returns a handle to its memory.
pub(super) fn prepare(process: Pid, random: &mut Random) -> TraceResult<Memory> {
    let registers = ptrace::getregs(process)?;
    if registers.cs != CODE_SEGMENT_OF_64_BITS {
        return unsupported("32-bit code");
    }
    let maps = fs::read(format!("/proc/{process}/maps"))?;
    let maps = String::from_utf8_lossy(&maps);
    let stack_end = mapping(&maps, "[stack]").ok_or(Errno::ENOENT)?.end;
    // `memory.u64(address, offset)` reads a word of the process. The stack's last word, at `memory.clock()`,
    // will hold the virtual time.
    let memory = Memory::open(process, stack_end)?;
    // The stack holds the number of arguments, their pointers, a zero, the environment's pointers, a zero,
    // and the vector.
    let mut at = registers.rsp + 8 * (memory.u64(registers.rsp, 0)? + 2);
    while memory.u64(at, 0)? != 0 {
        at += 8;
    }
    // Each entry of the vector has two words: its type and its value.
    for entry in (at + 8..).step_by(16) {
        match memory.u64(entry, 0)? {
            libc::AT_NULL => break,
            libc::AT_RANDOM => _ = memory.fill_random(memory.u64(entry, 8)?, 16, random)?,
            libc::AT_SYSINFO_EHDR => {
                // A process without a vDSO reads the clock by system calls, which is slower but just as
                // exact.
                let is_patched = mapping(&maps, "[vdso]").is_some_and(|vdso| patch(&memory, vdso).is_ok());
                if !is_patched {
                    memory.write(entry, &libc::AT_IGNORE.to_le_bytes())?;
                }
            }
            _ => {}
        }
    }
    Ok(memory)
}

/// Returns the addresses of the mapping with this name, given the text of `/proc/PID/maps`.
fn mapping(maps: &str, name: &str) -> Option<Range<u64>> {
    let mut bounds = maps.lines().find(|line| line.ends_with(name))?.split(['-', ' ']);
    let mut next = || u64::from_str_radix(bounds.next()?, 16).ok();
    Some(next()?..next()?)
}

/// Makes the vDSO's functions jump to their replacements.
fn patch(memory: &Memory, vdso: Range<u64>) -> nix::Result<()> {
    let mut slot = vdso.end;
    for (name, entry) in symbols(memory, vdso.start)? {
        let Some(code) = replacement(&name, memory.clock()) else { continue };
        slot -= REPLACEMENT_BYTES;
        // A relative jump has 5 bytes, and counts from its own end.
        let distance = slot.wrapping_sub(entry + 5) as u32;
        memory.write(slot, &code)?;
        memory.write(entry, &[&b"\xe9"[..], &distance.to_le_bytes()].concat())?; // jmp slot
    }
    Ok(())
}

/// Lists the names and addresses in the table of dynamic symbols of the ELF file at `base`.
fn symbols(memory: &Memory, base: u64) -> nix::Result<Vec<(Vec<u8>, u64)>> {
    const DYNAMIC_SYMBOLS: u32 = 11;
    const SECTION_HEADER_BYTES: u64 = 64;
    const SYMBOL_BYTES: usize = 24;
    // These are the offsets of ELF64's fields in the file header, in a section header, and in a symbol.
    let (e_shoff, e_shnum) = (0x28, 0x3c);
    let (sh_type, sh_offset, sh_size, sh_link) = (4, 24, 32, 40);
    let (st_name, st_value) = (0, 8);
    let sections = base + memory.u64(base, e_shoff)?;
    let count = memory.u32(base, e_shnum)? & 0xffff;
    let section = |index: u32| sections + SECTION_HEADER_BYTES * u64::from(index);
    let is_table = |&header: &u64| memory.u32(header, sh_type) == Ok(DYNAMIC_SYMBOLS);
    let table = (0..count).map(section).find(is_table).ok_or(Errno::ENOENT)?;
    let first = base + memory.u64(table, sh_offset)?;
    let size = memory.u64(table, sh_size)?;
    let names = base + memory.u64(section(memory.u32(table, sh_link)?), sh_offset)?;
    let mut symbols = Vec::new();
    for symbol in (first..first + size).step_by(SYMBOL_BYTES) {
        let mut name = memory.bytes(names + u64::from(memory.u32(symbol, st_name)?), 32)?;
        name.truncate(name.iter().position(|&byte| byte == 0).unwrap_or(0));
        symbols.push((name, base + memory.u64(symbol, st_value)?));
    }
    Ok(symbols)
}

/// Returns the machine code that replaces a function of the vDSO, if it needs any.
///
/// Programs call `clock_gettime` very often. To avoid a ptrace stop, its replacement reads and advances the
/// process's own copy of the virtual time, which is at `clock_address`.
fn replacement(name: &[u8], clock_address: u64) -> Option<Vec<u8>> {
    // mov eax, number; syscall; ret
    let system_call = |number: i64| [&b"\xb8"[..], &(number as u32).to_le_bytes(), b"\x0f\x05\xc3"].concat();
    Some(match name {
        b"__vdso_clock_gettime" => [
            &b"\x48\xb9"[..], // mov rcx, clock_address
            &clock_address.to_le_bytes(),
            &[0x48, 0x83, 0x01, CLOCK_READ_NS], // add qword [rcx], CLOCK_READ_NS
            b"\x48\x8b\x01\x31\xd2",            // mov rax, [rcx]; xor edx, edx
            b"\xb9\x00\xca\x9a\x3b",            // mov ecx, 1000000000
            b"\x48\xf7\xf1",                    // div rcx
            b"\x48\x89\x06\x48\x89\x56\x08",    // mov [rsi], rax; mov [rsi + 8], rdx
            b"\x31\xc0\xc3",                    // xor eax, eax; ret
        ]
        .concat(),
        b"__vdso_gettimeofday" => system_call(libc::SYS_gettimeofday),
        b"__vdso_time" => system_call(libc::SYS_time),
        b"__vdso_getcpu" => system_call(libc::SYS_getcpu),
        // mov rax, -ENOSYS; ret. The caller then makes the system call.
        b"__vdso_getrandom" => b"\x48\xc7\xc0\xda\xff\xff\xff\xc3".to_vec(),
        _ => return None,
    })
}
