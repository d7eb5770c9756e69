//! The built-in jobs, which are examples from the MapReduce paper (Dean and Ghemawat 2004, §2.3).
use std::{collections::BTreeSet, io::Write};

use memchr::memmem;

use crate::{
    buffer::Buffer,
    error::Error,
    merge::Group,
    program::{Combiner, Partition, Program, Record},
};

/// All built-in jobs.
pub const JOBS: &[&dyn Program] = &[&WordCount, &Index, &Grep, &Sort];

/// Counts words, which are separated by ASCII white space. The output has lines `word TAB count`.
#[derive(Debug)]
pub struct WordCount;

/// Lists the files in which each word occurs, as lines `word TAB file file …`.
#[derive(Debug)]
pub struct Index;

/// Finds the lines that contain the pattern, in input order.
#[derive(Debug)]
pub struct Grep;

/// Sorts all lines bytewise.
#[derive(Debug)]
pub struct Sort;

impl Program for WordCount {
    fn name(&self) -> &'static str {
        "wordcount"
    }

    fn map(&self, record: &Record<'_>, out: &mut Buffer<'_>) {
        for word in record.line.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty()) {
            out.emit(word, &1u64.to_le_bytes());
        }
    }

    fn reduce(&self, group: &mut Group<'_>, out: &mut dyn Write) -> Result<(), Error> {
        let mut sum = 0u64.to_le_bytes();
        while let Some(value) = group.next_value()? {
            add(&mut sum, value);
        }
        out.write_all(group.key())?;
        writeln!(out, "\t{}", u64::from_le_bytes(sum))?;
        Ok(())
    }

    fn combiner(&self) -> Option<Combiner> {
        Some(add)
    }
}

/// Adds numbers of eight bytes.
pub fn add(sum: &mut [u8], value: &[u8]) {
    if let (Ok(a), Ok(b)) = (<&mut [u8; 8]>::try_from(sum), <[u8; 8]>::try_from(value)) {
        *a = u64::from_le_bytes(*a).saturating_add(u64::from_le_bytes(b)).to_le_bytes();
    }
}

impl Program for Index {
    fn name(&self) -> &'static str {
        "index"
    }

    fn map(&self, record: &Record<'_>, out: &mut Buffer<'_>) {
        for word in record.line.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty()) {
            out.emit(word, &record.file.to_be_bytes());
        }
    }

    fn reduce(&self, group: &mut Group<'_>, out: &mut dyn Write) -> Result<(), Error> {
        let mut files = BTreeSet::new();
        while let Some(value) = group.next_value()? {
            files.insert(<[u8; 4]>::try_from(value).map_or(0, u32::from_be_bytes));
        }
        out.write_all(group.key())?;
        for (file, separator) in files.into_iter().zip(std::iter::once('\t').chain(std::iter::repeat(' '))) {
            write!(out, "{separator}{}", escaped(&group.path(file).display().to_string()))?;
        }
        out.write_all(b"\n")?;
        Ok(())
    }
}

/// Escapes the characters that separate names and lines.
fn escaped(name: &str) -> String {
    name.replace('\\', r"\\").replace(' ', r"\ ").replace('\t', r"\t").replace('\n', r"\n")
}

impl Program for Grep {
    fn name(&self) -> &'static str {
        "grep"
    }

    /// Uses the line's position as the key, so that the output keeps the input order.
    fn map(&self, record: &Record<'_>, out: &mut Buffer<'_>) {
        if memmem::find(record.line, record.argument).is_some() {
            let mut position = [0; 12];
            position[..4].copy_from_slice(&record.file.to_be_bytes());
            position[4..].copy_from_slice(&record.offset.to_be_bytes());
            out.emit(&position, record.line);
        }
    }

    fn reduce(&self, group: &mut Group<'_>, out: &mut dyn Write) -> Result<(), Error> {
        while let Some(line) = group.next_value()? {
            out.write_all(line)?;
            out.write_all(b"\n")?;
        }
        Ok(())
    }

    fn partition(&self) -> Partition {
        Partition::One
    }
}

impl Program for Sort {
    fn name(&self) -> &'static str {
        "sort"
    }

    fn map(&self, record: &Record<'_>, out: &mut Buffer<'_>) {
        out.emit(record.line, &[]);
    }

    /// Writes a line as often as the input has it.
    fn reduce(&self, group: &mut Group<'_>, out: &mut dyn Write) -> Result<(), Error> {
        while group.next_value()?.is_some() {
            out.write_all(group.key())?;
            out.write_all(b"\n")?;
        }
        Ok(())
    }

    fn partition(&self) -> Partition {
        Partition::Ranges
    }
}
