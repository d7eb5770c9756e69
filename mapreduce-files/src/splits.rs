//! Divides the input among map tasks. A line belongs to the piece in which it begins.
use serde::{Deserialize, Serialize};

use crate::{
    error::Error,
    lines::{Ends, each_line},
    plan::InputFile,
};

/// A part of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Cut {
    /// The index of the file among all files.
    pub(crate) file: u32,
    pub(crate) from: u64,
    pub(crate) to: u64,
}

/// A part of a file that a map task can read without the list of all files.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Piece {
    /// The index of the piece among all pieces of the job.
    pub(crate) number: u32,
    pub(crate) file: u32,
    pub(crate) input: InputFile,
    pub(crate) from: u64,
    pub(crate) to: u64,
}

impl Cut {
    pub(crate) fn piece(self, number: u32, files: &[InputFile]) -> Piece {
        let Cut { file, from, to } = self;
        Piece { number, file, input: files[file as usize].clone(), from, to }
    }
}

/// The maximum number of map tasks of a job, because a reduce task keeps a block of each in memory.
pub(crate) const MAX_TASKS: u64 = 256;

/// Opening a file takes about as long as reading this many bytes. So the tasks take equally long, whether the
/// files are small or large.
const OPEN_COST: u64 = 1 << 14;

/// Joined files fill a task up to this size, unless the job sets another.
const JOINED_BYTES: u64 = 128 << 20;

/// Cuts the concatenation of all files into the `wanted` number of equal tasks, if each then has 1 to 64 MiB.
/// This is for functions, which see one line at a time.
pub(crate) fn by_size(files: &[InputFile], wanted: u32) -> Vec<Vec<Cut>> {
    let weight = |file: &InputFile| if file.length == 0 { 0 } else { file.length + OPEN_COST };
    let total: u64 = files.iter().map(weight).sum();
    let size = total.div_ceil(u64::from(wanted)).clamp(1 << 20, 64 << 20).max(total.div_ceil(MAX_TASKS));
    let mut tasks = vec![Vec::new(); total.div_ceil(size) as usize];
    let mut begins = 0;
    for (file, input) in (0..).zip(files) {
        let start = begins;
        let end = begins + weight(input);
        begins = end;
        for task in start / size..end.div_ceil(size) {
            // A file's weight begins with the cost of opening it, and its text follows.
            let offset_in_file = |at: u64| at.saturating_sub(start + OPEN_COST).min(input.length);
            let from = offset_in_file(task * size);
            let to = offset_in_file((task + 1) * size);
            if from < to {
                tasks[task as usize].push(Cut { file, from, to });
            }
        }
    }
    tasks.retain(|pieces| !pieces.is_empty());
    tasks
}

/// How a job with programs divides its input. By default each mapper reads one whole file, because it may
/// skip a header or count lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Splits {
    /// The approximate number of pieces.
    pub pieces: u32,
    /// The minimum length of a piece.
    pub at_least: u64,
    /// The maximum length of a piece.
    pub at_most: Option<u64>,
    /// Whether packed files are cut as well. Hadoop does not: a mapper reads the whole of a packed file.
    pub cuts_packed: bool,
    /// Whether all pieces of a task go to one mapper, as with Hadoop's `CombineTextInputFormat`. This is for
    /// a great many small files.
    pub joins_files: bool,
    /// Pieces of this many lines, as with Hadoop's `NLineInputFormat`. This is for lines that name something
    /// that takes long.
    pub lines: Option<u32>,
}

impl Default for Splits {
    fn default() -> Splits {
        Splits { pieces: 1, at_least: 1, at_most: None, cuts_packed: true, joins_files: false, lines: None }
    }
}

impl Splits {
    /// Splits the input of a streaming job. Each file gets its own pieces, even an empty one, because its
    /// mapper may print something all the same. There are at most `max` tasks: with more pieces than that,
    /// neighbours share one.
    ///
    /// # Errors
    /// Fails if the input is split by lines and a file cannot be read.
    pub(crate) fn by_file(
        &self,
        files: &[InputFile],
        max: u64,
        longest_line: usize,
    ) -> Result<Vec<Vec<Cut>>, Error> {
        let total: u64 = files.iter().map(|file| file.length).sum();
        let wanted = if self.joins_files { u64::MAX } else { total / u64::from(self.pieces.max(1)) };
        let size = wanted.min(self.at_most.unwrap_or(u64::MAX)).max(self.at_least).max(1);
        let mut pieces = Vec::new();
        for (file, input) in (0..).zip(files) {
            let ends = match self.lines {
                Some(lines) => ends_of_lines(input, lines, longest_line)?,
                None => self.ends(input, size),
            };
            let mut from = 0;
            for to in ends {
                pieces.push(Cut { file, from, to });
                from = to;
            }
        }
        Ok(self.group(pieces, max))
    }

    /// Returns where the pieces of a file end.
    fn ends(&self, input: &InputFile, size: u64) -> Vec<u64> {
        let mut ends = Vec::new();
        let mut from = 0;
        // A file has a `copy` if it was compressed or is standard input. The last piece may be a tenth longer
        // than `size`, because so small a rest is not worth a mapper of its own.
        while (input.copy.is_none() || self.cuts_packed)
            && (input.length - from) * 10 > size.saturating_mul(11)
        {
            from += size;
            ends.push(from);
        }
        ends.push(input.length);
        ends
    }

    /// Assigns the pieces to tasks: one each, unless files are joined or there would be more than `max`
    /// tasks.
    fn group(&self, pieces: Vec<Cut>, max: u64) -> Vec<Vec<Cut>> {
        let weight = |piece: &Cut| piece.to - piece.from + OPEN_COST;
        let all: u64 = pieces.iter().map(weight).sum();
        let joined = self.at_most.unwrap_or(JOINED_BYTES).max(self.at_least).max(OPEN_COST);
        let tasks = if self.joins_files { all.div_ceil(joined) } else { pieces.len() as u64 };
        // This is the weight that one task takes. With 0, each piece gets a task of its own.
        let per_task = if self.joins_files || tasks > max { all.div_ceil(tasks.clamp(1, max)) } else { 0 };
        let mut grouped: Vec<Vec<Cut>> = Vec::new();
        let mut before = 0;
        let mut last = None;
        for piece in pieces {
            let task = before / per_task.max(1);
            before += weight(&piece);
            match grouped.last_mut() {
                Some(group) if per_task > 0 && last == Some(task) => group.push(piece),
                _ => grouped.push(vec![piece]),
            }
            last = Some(task);
        }
        grouped
    }
}

/// Returns the offset after every `lines` lines, and the end of the file.
fn ends_of_lines(input: &InputFile, lines: u32, longest: usize) -> Result<Vec<u64>, Error> {
    let mut ends = Vec::new();
    let mut count = 0;
    each_line(
        input,
        (0, input.length),
        longest,
        Ends::Any,
        |_, _| (),
        |_, at| {
            if count == lines.max(1) {
                ends.push(at);
                count = 0;
            }
            count += 1;
            Ok(true)
        },
    )?;
    ends.push(input.length);
    Ok(ends)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn files(lengths: &[u64]) -> Vec<InputFile> {
        lengths
            .iter()
            .enumerate()
            .map(|(number, length)| InputFile {
                path: format!("{number}").into(),
                length: *length,
                copy: None,
            })
            .collect()
    }

    /// Each byte of each file is in exactly one piece.
    fn covers(tasks: &[Vec<Cut>], files: &[InputFile]) {
        let mut reached = vec![0; files.len()];
        for piece in tasks.iter().flatten() {
            let reached = &mut reached[piece.file as usize];
            assert_eq!(*reached, piece.from, "{piece:?}");
            *reached = piece.to;
        }
        assert_eq!(reached, files.iter().map(|file| file.length).collect::<Vec<_>>());
    }

    #[test]
    fn every_byte_is_read_once() {
        for lengths in [&[][..], &[0], &[1], &[5 << 20], &[1 << 30, 3, 0, 7 << 20], &[10; 1_000]] {
            let files = files(lengths);
            for tasks in [4, 12, 1_024] {
                covers(&by_size(&files, tasks), &files);
            }
            let whole = Splits::default();
            for splits in [whole, Splits { pieces: 32, ..whole }, Splits { joins_files: true, ..whole }] {
                covers(&splits.by_file(&files, MAX_TASKS, 1).expect("nothing is read"), &files);
            }
        }
    }

    /// Small files keep all workers busy, and however many there are, the number of tasks has a limit.
    #[test]
    fn files_are_spread_over_tasks() {
        let tasks = |count: usize| {
            Splits::default().by_file(&files(&vec![10; count]), MAX_TASKS, 1).expect("nothing is read")
        };
        assert_eq!(tasks(8).len(), 8);
        assert_eq!(tasks(256).len(), 256);
        let many = tasks(100_000);
        assert!(many.len() <= 256 && many.len() > 200, "{}", many.len());
        assert!(many.iter().all(|pieces| pieces.len() <= 500));
        assert!(by_size(&files(&vec![10; 100_000]), 8).len() > 8, "opening files takes time, too");
    }

    #[test]
    fn files_are_cut_only_on_request_and_as_hadoop_cuts_them() {
        let by_file = |splits: Splits, files: &[InputFile]| {
            splits.by_file(files, MAX_TASKS, 1).expect("nothing is read").concat()
        };
        let cuts = |splits: Splits, lengths: &[u64]| {
            by_file(splits, &files(lengths)).iter().map(|it| it.to - it.from).collect::<Vec<_>>()
        };
        assert_eq!(cuts(Splits::default(), &[1 << 40, 100]), [1 << 40, 100]);

        let hadoop = Splits { pieces: 2, at_most: Some(128 << 20), cuts_packed: false, ..Splits::default() };
        assert_eq!(cuts(hadoop, &[100]), [50, 50]);
        assert_eq!(cuts(hadoop, &[10, 10, 10, 0]), [10, 10, 10, 0]);
        assert_eq!(cuts(hadoop, &[300 << 20]), [128 << 20, 128 << 20, 44 << 20]);
        assert_eq!(cuts(Splits { at_least: u64::MAX, ..hadoop }, &[300 << 20]), [300 << 20]);
        let packed = InputFile { copy: Some("copy".into()), ..files(&[100]).remove(0) };
        assert_eq!(by_file(hadoop, &[packed]).len(), 1);
    }
}
