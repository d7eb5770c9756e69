//! The plan of a job. Each worker reads it once from the scratch folder, so that task assignments are short
//! however large the job is.
//!
//! Files are named after the attempt, so that repeated attempts at a task do not collide.
use std::{
    fs::{self, File},
    io::{BufRead, BufReader, BufWriter, Read, Seek, SeekFrom, Write},
    path::{Path, PathBuf},
    sync::OnceLock,
};

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use synod_mapreduce::Job;
use synod_protocol::Never;

use crate::{
    error::Error,
    program::Partition,
    splits::{Cut, Piece},
    streaming::Streaming,
    worker::give_up,
};

/// A job, as the coordinator knows it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Tasks {
    /// This is 0 for a map-only job, whose mappers run in the tasks that write the output.
    pub(crate) maps: u32,
    pub(crate) reduces: u32,
    /// The scratch folder, which has the [`Plan`].
    pub(crate) scratch: PathBuf,
}

impl Job for Tasks {
    /// Workers of one machine read each other's files, and send each other nothing.
    type Region = Never;
    type Output = Part;

    fn maps(&self) -> u32 {
        self.maps
    }

    fn reduces(&self) -> u32 {
        self.reduces
    }
}

/// The settings that all tasks of a job share.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Plan {
    pub(crate) code: Code,
    /// The number of map tasks that programs see. Each mapper counts as one, even if several share a task.
    pub(crate) mappers: u32,
    /// How many parts the keys are divided into. 0: nothing is sorted, and each map task leaves a part of the
    /// output.
    pub(crate) partitions: u32,
    /// The first key of each partition except the first. If this is empty, keys are partitioned by hash.
    pub(crate) bounds: Vec<Vec<u8>>,
    /// How many bytes a worker may use for what it sorts.
    pub(crate) memory: usize,
    /// The folder for sorted runs and uncommitted output.
    pub(crate) scratch: PathBuf,
    /// The names of all input files, which few jobs ask for.
    #[serde(skip)]
    names: OnceLock<Vec<PathBuf>>,
}

/// The code that maps and reduces.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Code {
    /// The functions of a [`Program`](crate::Program) with this name, and their argument.
    Functions {
        program: String,
        argument: Vec<u8>,
    },
    Programs(Box<Streaming>),
}

/// One input of a job, as it was when the job was planned.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct InputFile {
    /// The path that messages and output show, even if the text is read from `copy`.
    pub path: PathBuf,
    /// The length of the text, after unpacking.
    pub length: u64,
    /// A copy of the text, if the file was packed or is standard input.
    pub copy: Option<PathBuf>,
}

impl InputFile {
    pub(crate) fn open(&self) -> Result<File, Error> {
        File::open(self.copy.as_ref().unwrap_or(&self.path)).map_err(Error::file(&self.path))
    }
}

/// The output of a reduce task.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Part {
    /// The length of the part's file.
    pub bytes: u64,
}

impl Plan {
    pub(crate) fn new(
        code: Code,
        (mappers, partitions): (u32, u32),
        bounds: Vec<Vec<u8>>,
        memory: usize,
        scratch: PathBuf,
    ) -> Plan {
        Plan { code, mappers, partitions, bounds, memory, scratch, names: OnceLock::new() }
    }

    /// Writes the plan, the names of the files, and for each map task the pieces that it reads.
    pub(crate) fn write(&self, files: &[InputFile], tasks: &[Vec<Cut>]) -> Result<(), Error> {
        write(&plan_of(&self.scratch), self)?;
        write(&self.scratch.join("names"), &files.iter().map(|file| &file.path).collect::<Vec<_>>())?;
        let mut numbers = 0..;
        for (task, cuts) in (0..).zip(tasks) {
            let pieces = cuts.iter().zip(&mut numbers).map(|(cut, number)| cut.piece(number, files));
            write(&self.pieces_of(task), &pieces.collect::<Vec<_>>())?;
        }
        Ok(())
    }

    pub(crate) fn read(scratch: &Path) -> Result<Plan, Error> {
        read(&plan_of(scratch))
    }

    fn pieces_of(&self, task: u32) -> PathBuf {
        self.scratch.join(format!("split-{task}"))
    }

    /// Returns the pieces that a map task reads.
    pub(crate) fn pieces(&self, task: u32) -> Result<Vec<Piece>, Error> {
        read(&self.pieces_of(task))
    }

    /// Returns the path of the input file with this number. It returns no error, because the user's function
    /// could not handle one.
    pub(crate) fn name(&self, file: u32) -> Option<&Path> {
        let names = self
            .names
            .get_or_init(|| read(&self.scratch.join("names")).unwrap_or_else(|error| give_up(&error)));
        names.get(file as usize).map(PathBuf::as_path)
    }

    /// Returns the reduce task of a key. The hash is the same in every process, on every machine.
    pub(crate) fn partition(&self, key: &[u8], hash: u64) -> u32 {
        match &self.bounds[..] {
            // This scales the hash to `0..partitions` without a division.
            [] => ((u128::from(hash) * u128::from(self.partitions)) >> 64) as u32,
            bounds => bounds.partition_point(|bound| &bound[..] <= key) as u32,
        }
    }

    pub(crate) fn run(&self, attempt: u64) -> PathBuf {
        self.scratch.join(format!("map-{attempt}.run"))
    }

    pub(crate) fn output(&self, attempt: u64) -> PathBuf {
        output_of(&self.scratch, attempt)
    }
}

fn plan_of(scratch: &Path) -> PathBuf {
    scratch.join("plan")
}

/// Returns where an attempt writes its part of the output, until the job is over.
pub(crate) fn output_of(scratch: &Path, attempt: u64) -> PathBuf {
    scratch.join(format!("reduce-{attempt}.out"))
}

fn write(path: &Path, value: &(impl Serialize + ?Sized)) -> Result<(), Error> {
    let mut file = BufWriter::new(File::create(path).map_err(Error::file(path))?);
    serde_json::to_writer(&mut file, value).map_err(|error| Error::file(path)(error.into()))?;
    file.flush().map_err(Error::file(path))
}

fn read<T: DeserializeOwned>(path: &Path) -> Result<T, Error> {
    let text = fs::read(path).map_err(Error::file(path))?;
    serde_json::from_slice(&text).map_err(|error| Error::file(path)(error.into()))
}

/// Samples lines from the whole input, and returns the bounds of `partitions` key ranges of about equal size.
pub(crate) fn bounds(files: &[InputFile], partitions: u32, order: Partition) -> Result<Vec<Vec<u8>>, Error> {
    const LINES: u64 = 1_000;
    const LONGEST: u64 = 1 << 16;

    let total: u64 = files.iter().map(|file| file.length).sum();
    if order != Partition::Ranges || partitions < 2 || total == 0 {
        return Ok(Vec::new());
    }

    let mut sample = Vec::new();
    // The files are treated as one text, which is sampled at `LINES` evenly spaced offsets.
    let mut file_start = 0;
    let mut next_sample = 0;
    for input @ InputFile { path, length, .. } in files {
        let end = file_start + length;
        if next_sample >= LINES || next_sample * total / LINES >= end {
            file_start = end;
            continue;
        }

        let mut file = BufReader::new(input.open()?);
        while next_sample < LINES && next_sample * total / LINES < end {
            let offset = next_sample * total / LINES - file_start;
            next_sample += 1;
            let mut line = Vec::new();
            file.seek(SeekFrom::Start(offset)).map_err(Error::file(path))?;
            // This offset may be in the middle of a line. The rest of that line is skipped.
            if offset > 0 {
                (&mut file).take(LONGEST).read_until(b'\n', &mut line).map_err(Error::file(path))?;
                line.clear();
            }
            (&mut file).take(LONGEST).read_until(b'\n', &mut line).map_err(Error::file(path))?;
            if line.pop_if(|last| *last == b'\n').is_some() || !line.is_empty() {
                sample.push(line);
            }
        }
        file_start = end;
    }

    sample.sort_unstable();
    let at = |part: u32| sample.get(part as usize * sample.len() / partitions as usize).cloned();
    let mut bounds: Vec<Vec<u8>> = (1..partitions).filter_map(at).collect();
    bounds.dedup();
    // Without a single bound, keys would be partitioned by hash.
    if bounds.is_empty() {
        bounds.push(Vec::new());
    }
    Ok(bounds)
}
