//! The description of a job that programs written for version 0.1.0 may name. Nothing here takes or returns
//! it any more: the engine has a [`Plan`](crate::plan::Plan), which workers read from a file, because a
//! message with the names of a million files takes too long.
#![allow(deprecated, reason = "the deprecated items of this module use each other")]
#![allow(missing_docs, reason = "these items are hidden, and nothing takes or returns them")]
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use synod_mapreduce::Job;
use synod_protocol::Never;

use crate::{
    plan::{InputFile, Part},
    streaming::Commands,
};

/// A job, as the coordinator and the workers know it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[deprecated(note = "describe a job with `Options`, and start it with `run` or `run_streaming`")]
pub struct FileJob {
    pub work: Work,
    pub files: Vec<InputFile>,
    /// The splits are pieces of this length of all files, one after the other. So a split may have many small
    /// files.
    pub split: u64,
    pub partitions: u32,
    /// The first key of each partition except the first. If this is empty, keys are partitioned by hash.
    pub bounds: Vec<Vec<u8>>,
    /// How many bytes a worker may use for what it sorts.
    pub memory: usize,
    /// The folder for sorted runs and uncommitted output.
    pub scratch: PathBuf,
}

/// The code that maps and reduces.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[deprecated(note = "pass a `Program` to `run`, or a `Streaming` to `run_streaming`")]
pub enum Work {
    /// The functions of a [`Program`](crate::Program) with this name, and their argument.
    Functions {
        program: String,
        argument: Vec<u8>,
    },
    Commands(Commands),
}

impl Job for FileJob {
    /// Workers of one machine read each other's files, and send each other nothing.
    type Region = Never;
    type Output = Part;

    fn maps(&self) -> u32 {
        let total: u64 = self.files.iter().map(|file| file.length).sum();
        u32::try_from(total.div_ceil(self.split)).unwrap_or(u32::MAX)
    }

    fn reduces(&self) -> u32 {
        self.partitions
    }
}

/// A part of a file. It has the lines that begin in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[deprecated(note = "`run` and `run_streaming` split the input themselves")]
pub struct Segment {
    /// The index of the file among all files.
    pub file: u32,
    pub from: u64,
    pub to: u64,
}

impl FileJob {
    /// Returns the parts of files that a map task reads.
    pub fn segments(&self, task: u32) -> impl Iterator<Item = Segment> {
        let from = u64::from(task) * self.split;
        let to = from.saturating_add(self.split);
        let mut begins = 0;
        (0..).zip(&self.files).filter_map(move |(file, InputFile { length, .. })| {
            let start = begins;
            let end = begins + length;
            begins = end;
            let from = from.max(start);
            let to = to.min(end);
            (from < to).then(|| Segment { file, from: from - start, to: to - start })
        })
    }
}
