//! Saves and loads a text with its history.
//!
//! ```text
//! 'T'  format  CRC-32  length  deflated: replicas, three columns, the inserted text  sessions
//! ```
//!
//! The sessions of each replica follow the deflated part. A file of 0.1.3 or earlier may lack them.
//!
//! Format 2 is for a text with forgotten characters. Its deflated part begins with a list of hashes, which only
//! earlier releases filled.
//!
//! An edit whose author knew all of the history before it is written by index, such as "three characters at
//! 17". Loading the text carries it out again. All other edits are written with the names of the characters.
//!
//! The history is stored in three columns: a header for each run of edits, the indexes (each as its
//! difference from the expected one), and the edits by name.
use std::{
    collections::BTreeMap,
    io::{Read, Write},
};

use flate2::{Compression, bufread::DeflateDecoder, write::DeflateEncoder};
use synod_vector_clock::ProcessId;

use crate::{
    Change, DecodeError, Operation, Text,
    encoding::{Input, open, seal, write_number, write_operation, write_signed},
    forget::FORGOTTEN,
    hashes::skip_old_hashes,
    history::{Entry, Run},
    inserted::split_chars,
    sessions::{read_sessions, write_sessions},
    text::draw_id,
};

const TEXT: u8 = b'T';
const WHOLE: u8 = 1;
const WITH_FORGOTTEN: u8 = 2;

impl Text {
    /// Serializes the text with its history, but without the content of deleted characters. A copy that
    /// [loads](Text::load) the file has *forgotten* them. It keeps their ids and places, and so still merges
    /// with every other copy.
    ///
    /// The file shows how much was deleted, and where.
    pub fn save(&self) -> Vec<u8> {
        let mut inserted = String::new();
        let mut writer = HistoryWriter::default();
        for entry in &self.history.entries {
            self.push_undeleted(entry, 0..entry.len, &mut inserted);
            writer.write(self, entry);
        }
        let format = if inserted.contains(FORGOTTEN) { WITH_FORGOTTEN } else { WHOLE };

        let mut out = Vec::new();
        if format == WITH_FORGOTTEN {
            write_number(&mut out, 0);
        }
        write_number(&mut out, writer.agents.len() as u64);
        for agent in &writer.agents {
            write_number(&mut out, self.order.agents.process(*agent).0);
        }
        for column in [&writer.runs, &writer.indexes, &writer.named] {
            write_number(&mut out, column.len() as u64);
            out.extend(column);
        }
        out.extend(inserted.as_bytes());

        let mut deflated = Vec::new();
        write_number(&mut deflated, out.len() as u64);
        let mut deflate = DeflateEncoder::new(deflated, Compression::default());
        let deflated = deflate.write_all(&out).and_then(|()| deflate.finish());
        let mut content = deflated.expect("a vector takes all bytes");

        for agent in &writer.agents {
            write_sessions(&mut content, self.sessions.of(*agent));
        }
        seal(TEXT, format, &content)
    }

    /// Loads a saved text, which then edits under a new [id](Text::replica), drawn at random from `replica`.
    /// The file may be a backup, and `replica` may have made edits since whose ids must not be used again.
    ///
    /// # Errors
    /// Fails if [`save`](Text::save) did not write the bytes.
    pub fn load(replica: ProcessId, bytes: &[u8]) -> Result<Text, DecodeError> {
        Text::resume(draw_id(replica), bytes)
    }

    /// Loads a saved text, which edits under exactly this id. The file must have every edit that the id ever
    /// sent. This keeps versions from growing with restarts, and lets a simulation choose its ids.
    ///
    /// # Errors
    /// Fails if [`save`](Text::save) did not write the bytes.
    pub fn resume(replica: ProcessId, bytes: &[u8]) -> Result<Text, DecodeError> {
        let (format, mut input) = open(TEXT, WITH_FORGOTTEN, bytes)?;
        let len = input.number()?;
        // Deflate makes bytes a thousand times smaller at most, so this bounds the memory that few bytes can
        // ask for.
        if len / 1100 > bytes.len() as u64 {
            return Err(DecodeError::Malformed("its stated length is impossible"));
        }
        let mut content = Vec::with_capacity(len as usize);
        let mut after_deflated = input;
        let read = DeflateDecoder::new(&mut after_deflated.0).take(len + 1).read_to_end(&mut content);
        if read.is_err() || content.len() as u64 != len {
            return Err(DecodeError::Malformed("its compressed data is invalid"));
        }

        let mut input = Input(&content);
        if format == WITH_FORGOTTEN {
            skip_old_hashes(&mut input)?;
        }
        let mut processes = Vec::new();
        for _ in 0..input.number()? {
            processes.push(ProcessId(input.number()?));
        }
        let mut column = || {
            let len = input.number()?;
            input.bytes(len).map(Input)
        };
        let runs = column()?;
        let indexes = column()?;
        let named = column()?;
        let rest = input.text(input.0.len() as u64)?;
        let mut text = Text::with_id(replica);
        HistoryReader { processes: &processes, runs, indexes, named, rest, agent: 0, expected: 0 }
            .read(&mut text)?;

        if !after_deflated.0.is_empty() {
            for process in processes {
                text.adopt_sessions(process, &read_sessions(&mut after_deflated)?);
            }
        }
        Ok(text)
    }
}

/// The kind of a run, in the lowest two bits of its header. The third bit says that another replica follows,
/// and the rest is the length.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Insert,
    Delete,
    DeleteBackwards,
    /// A run that is addressed by character ids.
    Named,
}

#[derive(Default)]
struct HistoryWriter {
    /// The replicas in the order in which the file numbers them.
    agents: Vec<u32>,
    numbers: BTreeMap<u32, u64>,
    runs: Vec<u8>,
    indexes: Vec<u8>,
    named: Vec<u8>,
    /// The file's number for the replica of the previous run.
    agent: u64,
    expected: u32,
    /// The greatest Lamport time so far. Edits by name write their times relative to it.
    latest: u32,
}

impl HistoryWriter {
    fn write(&mut self, text: &Text, entry: &Entry) {
        let kind = match (entry.index, entry.run) {
            (None, _) => Kind::Named,
            (_, Run::Insert { .. }) => Kind::Insert,
            (_, Run::Delete { backwards: false, .. }) => Kind::Delete,
            (_, Run::Delete { backwards: true, .. }) => Kind::DeleteBackwards,
        };
        let agent = self.number_of(entry.agent);
        let switch = agent != self.agent;
        write_number(&mut self.runs, u64::from(entry.len) << 3 | u64::from(switch) << 2 | kind as u64);
        if switch {
            write_number(&mut self.runs, agent);
            self.agent = agent;
        }

        if let Some(index) = entry.index {
            write_signed(&mut self.indexes, i64::from(index) - i64::from(self.expected));
            self.expected = next_index(kind, index, entry.len);
        } else {
            // Convert the whole entry, skipping no characters, and replace each replica by its short number
            // in the file.
            let mut operation = text.operation(entry, 0);
            rename(&mut operation, |process| {
                let agent = text.order.agents.find(process).expect("the history knows its replicas");
                ProcessId(self.number_of(agent))
            });
            write_operation(&mut self.named, &operation, self.latest.into());
        }

        if let Run::Insert { first, .. } = entry.run {
            self.latest = self.latest.max(first.time + entry.len - 1);
        }
    }

    fn number_of(&mut self, agent: u32) -> u64 {
        *self.numbers.entry(agent).or_insert_with(|| {
            self.agents.push(agent);
            self.agents.len() as u64 - 1
        })
    }
}

/// Returns where the next run is likely to begin.
fn next_index(kind: Kind, index: u32, len: u32) -> u32 {
    match kind {
        Kind::Insert => index + len,
        Kind::DeleteBackwards => index + 1 - len,
        Kind::Delete | Kind::Named => index,
    }
}

struct HistoryReader<'a> {
    processes: &'a [ProcessId],
    runs: Input<'a>,
    indexes: Input<'a>,
    named: Input<'a>,
    /// The inserted text that no run has taken yet.
    rest: &'a str,
    agent: u64,
    expected: u32,
}

impl<'a> HistoryReader<'a> {
    fn read(mut self, text: &mut Text) -> Result<(), DecodeError> {
        while !self.runs.0.is_empty() {
            let header = self.runs.number()?;
            if header & 4 != 0 {
                self.agent = self.runs.number()?;
            }
            let len = u32::try_from(header >> 3).map_err(|_| DecodeError::Malformed("a run is too long"))?;
            let process = self.process(ProcessId(self.agent))?;
            let kind = [Kind::Insert, Kind::Delete, Kind::DeleteBackwards, Kind::Named][header as usize & 3];
            if len == 0 {
                return Err(DecodeError::Malformed("a run is empty"));
            }

            if kind == Kind::Named {
                self.read_named(text, process, len)?;
                continue;
            }
            let index = i64::from(self.expected).checked_add(self.indexes.signed()?);
            let index = index.and_then(|index| u32::try_from(index).ok());
            let index = index.filter(|index| *index as usize <= text.len());
            let index = index.ok_or(DecodeError::Malformed("an index is outside of the text"))?;

            let agent = text.order.agents.find_or_add(process);
            let start = index as usize;
            match kind {
                Kind::Insert => text.insert_by(agent, start, self.take_text(len)?)?,
                Kind::Delete => text.delete_by(agent, start..start + len as usize)?,
                _ if len > index + 1 => return Err(DecodeError::Malformed("it deletes before the start")),
                _ => {
                    for done in 0..len as usize {
                        text.delete_by(agent, start - done..start - done + 1)?;
                    }
                }
            }
            self.expected = next_index(kind, index, len);
        }

        let has_read_all = self.rest.is_empty() && self.indexes.0.is_empty() && self.named.0.is_empty();
        if !has_read_all {
            return Err(DecodeError::Malformed("it has trailing data"));
        }
        Ok(())
    }

    fn read_named(&mut self, text: &mut Text, process: ProcessId, len: u32) -> Result<(), DecodeError> {
        // The file omits how many characters the replica had changed before, because the history so far gives
        // that.
        let after = text.order.agents.find(process).map_or(0, |agent| text.history.known(agent));
        let mut operation =
            self.named.operation(ProcessId(self.agent), after.into(), text.order.latest.into())?;
        let mut unknown = None;
        rename(&mut operation, |number| {
            self.process(number).unwrap_or_else(|error| {
                unknown = Some(error);
                number
            })
        });
        match &mut operation.change {
            Change::Insert { text, .. } => *text = self.take_text(len)?.to_owned(),
            Change::Delete { count, .. } => *count = len.into(),
        }
        unknown.map_or(Ok(()), Err)?;
        Ok(text.execute(&operation, None)?)
    }

    fn process(&self, number: ProcessId) -> Result<ProcessId, DecodeError> {
        let index = usize::try_from(number.0).ok();
        let process = index.and_then(|index| self.processes.get(index));
        process.copied().ok_or(DecodeError::Malformed("a replica has no name"))
    }

    fn take_text(&mut self, len: u32) -> Result<&'a str, DecodeError> {
        let (text, rest) = split_chars(self.rest, len);
        self.rest = rest;
        if text.chars().count() != len as usize {
            return Err(DecodeError::Malformed("text is missing"));
        }
        Ok(text)
    }
}

/// Replaces the replica's numbers.
fn rename(operation: &mut Operation, mut new: impl FnMut(ProcessId) -> ProcessId) {
    operation.replica = new(operation.replica);
    for dot in &mut operation.seen {
        dot.process = new(dot.process);
    }
    match &mut operation.change {
        Change::Insert { place, .. } => {
            if let Some(parent) = &mut place.parent {
                parent.process = new(parent.process);
            }
        }
        Change::Delete { first, .. } => first.process = new(first.process),
    }
}
