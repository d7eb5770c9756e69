//! The interface for user-defined jobs: `map` and `reduce` (§2), over lines.
use std::{io::Write, path::Path};

use crate::{buffer::Buffer, error::Error, merge::Group};

/// The functions of a job. Both functions must be deterministic: a task may run more than once.
pub trait Program: Send + Sync {
    /// Returns the name by which users and workers select the job, such as `wordcount`.
    fn name(&self) -> &'static str;

    /// Emits any number of pairs for a line. A line that makes it panic twice fails the job, unless
    /// [`Runner::max_skipped`](crate::Runner::max_skipped) lets it be skipped (§4.6).
    fn map(&self, record: &Record<'_>, out: &mut Buffer<'_>);

    /// Writes the output for a key and its values. Keys come in the order of their bytes.
    ///
    /// # Errors
    /// Fails if the values cannot be read, or the output cannot be written.
    fn reduce(&self, group: &mut Group<'_>, out: &mut dyn Write) -> Result<(), Error>;

    /// Returns a function that adds a value to another one of the same key and the same length, in place
    /// (§4.3). It may run at any time.
    fn combiner(&self) -> Option<Combiner> {
        None
    }

    /// Returns which reduce task gets a key.
    fn partition(&self) -> Partition {
        Partition::Hash
    }
}

/// Combines two values into the first argument.
pub type Combiner = fn(&mut [u8], &[u8]);

/// Decides which reduce task gets a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Partition {
    /// `hash(key) mod R`. Each part of the output is sorted.
    Hash,
    /// By ranges of keys, which are chosen from a sample of the input's lines. The parts, one after the
    /// other, are sorted as a whole.
    Ranges,
    /// All keys go to one reduce task, whatever the job's options say.
    One,
}

/// A line of the input, without its terminator.
#[derive(Clone, Copy, Debug)]
pub struct Record<'a> {
    /// The bytes as the input has them, which need not be UTF-8. Only a line feed ends a line, so a line of a
    /// Windows file ends with a carriage return.
    pub line: &'a [u8],
    /// The input that has the line.
    pub path: &'a Path,
    /// The index of that input among all files of the job.
    pub file: u32,
    /// Where the line begins in its file.
    ///
    /// To skip a CSV header, return from `map` if this is 0.
    pub offset: u64,
    /// The job's argument, such as the pattern of `grep`.
    pub argument: &'a [u8],
}
