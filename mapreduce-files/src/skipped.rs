//! Records that make a function panic are named to the user, and are skipped (§4.6) up to the user's limit.
use std::{any::Any, collections::BTreeMap, fmt, path::PathBuf};

use serde::{Deserialize, Serialize};
use synod_mapreduce::{BadRecord, Finished, KILLS, Phase, TaskId};

use crate::{
    error::Error,
    lines::{Ends, each_line},
    plan::{InputFile, Part},
};

/// A record that was left out, because it made a function panic twice.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Skipped {
    /// `map` or the combiner panicked on a line.
    #[non_exhaustive]
    Line {
        /// The input that has the line.
        path: PathBuf,
        /// The number of the line in the unpacked text of that input, counted from 1.
        line: u64,
        /// The message of the panic.
        message: String,
    },
    /// `reduce` panicked on a key.
    #[non_exhaustive]
    Key {
        /// The key, which need not be UTF-8.
        key: Vec<u8>,
        /// The message of the panic.
        message: String,
    },
}

impl fmt::Display for Skipped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Skipped::Line { path, line, message } => {
                write!(f, "{}:{line}: `map` panicked: {message}", path.display())
            }
            Skipped::Key { key, message } => {
                write!(
                    f,
                    "key \"{}\": `reduce` panicked: {message}",
                    String::from_utf8_lossy(key).escape_debug()
                )
            }
        }
    }
}

/// A panic, as a worker reports it.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Panic {
    pub(crate) record: BadRecord,
    pub(crate) place: Place,
    pub(crate) message: String,
}

/// A worker knows only the offset of a line, because its piece may begin in the middle of the file.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Place {
    Line { input: InputFile, offset: u64, ends_in_cr: bool },
    Key(Vec<u8>),
}

pub(crate) fn panic_message(payload: &(dyn Any + Send)) -> String {
    let text = payload.downcast_ref::<String>().map(String::as_str);
    text.or(payload.downcast_ref::<&str>().copied()).unwrap_or("there is no message").to_owned()
}

/// The panics of a job. The maps are ordered as the input is, with lines before keys.
pub(crate) struct Panics {
    max_skipped: u64,
    reported: BTreeMap<(TaskId, BadRecord), Panic>,
    /// How many attempts each record has ended, as the coordinator counts them.
    kills: BTreeMap<(TaskId, BadRecord), u32>,
}

impl Panics {
    pub(crate) fn new(max_skipped: u64) -> Panics {
        Panics { max_skipped, reported: BTreeMap::new(), kills: BTreeMap::new() }
    }

    pub(crate) fn add(&mut self, task: TaskId, panic: Panic) {
        self.reported.insert((task, panic.record), panic);
    }

    /// Counts an attempt that a record has ended.
    ///
    /// # Errors
    /// Fails if the job would now skip more records than it may.
    pub(crate) fn count_kill(&mut self, task: TaskId, record: BadRecord) -> Result<(), Error> {
        *self.kills.entry((task, record)).or_default() += 1;
        if self.skipped().count() as u64 <= self.max_skipped {
            return Ok(());
        }
        let limit = self.max_skipped;
        Err(self.error(&format!(
            "the job has more bad records than the {limit} that `Runner::max_skipped` allows"
        )))
    }

    /// Returns the skipped records of a job that has finished.
    ///
    /// # Errors
    /// Fails if skipping has left nothing of the job, or an input cannot be read.
    pub(crate) fn finish(&self, finished: &Finished<Part>) -> Result<Vec<Skipped>, Error> {
        let count = |name: &str| finished.counters.get(name).copied().unwrap_or_default();
        let skipped_in = |phase| self.skipped().filter(|(task, _)| task.phase == phase).count() as u64;
        let lines = skipped_in(Phase::Map);
        let keys = skipped_in(Phase::Reduce);

        // Records that pass without a result do not show that a function works: they may be blank lines or
        // comments, however many they are.
        if keys > 0 && count("keys") == 0 {
            return Err(self.error("the job could reduce none of its keys"));
        }
        if keys > 0 && finished.outputs.iter().all(|part| part.bytes == 0) {
            let all = keys + count("keys");
            return Err(self.error(&format!("the job wrote nothing, and skipped {keys} of {all} keys")));
        }
        if lines > 0 && count("keys") == 0 {
            let all = lines + count("lines");
            let unit = if all == 1 { "line" } else { "lines" };
            return Err(self.error(&format!("the job mapped nothing, and skipped {lines} of {all} {unit}")));
        }
        locate(self.skipped().map(|(_, panic)| panic))
    }

    fn skipped(&self) -> impl Iterator<Item = (TaskId, &Panic)> {
        let skipped = self.kills.iter().filter(|(_, kills)| **kills >= KILLS);
        skipped.filter_map(|(id, _)| Some((id.0, self.reported.get(id)?)))
    }

    /// Builds an error that names the first bad record, and then its consequence.
    fn error(&self, consequence: &str) -> Error {
        let Some((_, panic)) = self.skipped().next() else { return Error::Worker(consequence.into()) };
        let hint = match panic.place {
            Place::Line { ends_in_cr: true, .. } => {
                "; the line ends with a carriage return, which `record.line.trim_ascii_end()` removes"
            }
            _ => "",
        };
        match locate([panic].into_iter()) {
            Ok(first) => Error::Worker(format!("{}; {consequence}{hint}", first[0])),
            Err(error) => error,
        }
    }
}

/// Turns offsets into line numbers. Each file is read once if the panics come in the order of the input.
fn locate<'a>(panics: impl Iterator<Item = &'a Panic>) -> Result<Vec<Skipped>, Error> {
    let mut skipped = Vec::new();
    // These are the file, the offset and the number of the previous line.
    let mut previous = None;
    for Panic { place, message, .. } in panics {
        let message = message.clone();
        match place {
            Place::Key(key) => skipped.push(Skipped::Key { key: key.clone(), message }),
            Place::Line { input, offset, .. } => {
                let (from, mut line) = match previous {
                    Some((file, from, line)) if file == input && from <= *offset => (from, line),
                    _ => (0, 1),
                };
                each_line(
                    input,
                    (from, *offset),
                    usize::MAX,
                    Ends::Unix,
                    |_, _| (),
                    |_, _| {
                        line += 1;
                        Ok(true)
                    },
                )?;

                previous = Some((input, *offset, line));
                skipped.push(Skipped::Line { path: input.path.clone(), line, message });
            }
        }
    }
    Ok(skipped)
}
