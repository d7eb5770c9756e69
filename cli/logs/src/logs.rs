//! The events in the logs of a real program, as they were read. See `docs/logs.md`.
//!
//! A first or last line that is cut, as by rotation, is left out with a note. Any other line that may be a
//! damaged event rules out the verdict "holds". If such lines are half of a file's events, they rule out
//! "violated" too.
use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    fmt, mem,
    ops::Range,
};

use serde::de::{Deserialize, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use serde_json::Value as Json;

pub const NOT_A_CLOCK: &str = "its clock is not an object of counters, such as {\"a\":1}";

/// The number of a process, by the first mention of its name.
pub type Process = usize;

/// A process and how many of its events are known.
pub type Entry = (Process, u64);

/// A line of a file. Files are counted from 0, and lines from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Line {
    pub file: usize,
    pub number: usize,
}

pub struct Event {
    pub line: Line,
    pub process: Process,
    /// The process's own entry in the clock.
    pub counter: u64,
    pub text: String,
    /// Events have the same section if no `===` line stands between them.
    pub section: usize,
    /// The log says that the process has started right before this event.
    pub follows_start: bool,
    /// The place of the clock in [`Logs::entries`].
    clock: Range<usize>,
}

/// The reader makes this remark on a line that is no event.
#[derive(PartialEq, Eq)]
pub enum Remark {
    /// The line may be a damaged event, for this reason. Only this remark prevents a verdict.
    Unread(String),
    /// The line is the first or the last of its file, and a part of it is missing.
    Torn,
    /// The line has nothing like a clock.
    Stray,
    /// The line is a JSON record without a clock.
    NoClock,
    /// The line looks like an event, and was taken for the text of another.
    Quote,
    /// The line looks like `=== label ===`. The remark is taken back if an execution begins there.
    Banner,
}

pub struct RemarkedLine {
    pub line: Line,
    pub section: usize,
    pub remark: Remark,
}

#[derive(Default)]
pub struct Logs {
    pub files: Vec<String>,
    pub names: Vec<String>,
    pub events: Vec<Event>,
    pub remarks: Vec<RemarkedLine>,
    /// Each note on whole files, with the files that it is about.
    pub file_notes: BTreeMap<String, BTreeSet<usize>>,
    /// The file that is being read.
    pub file: usize,
    /// The entries of all clocks. Those of one clock are above 0, and sorted by process.
    entries: Vec<Entry>,
    processes: HashMap<String, Process>,
    section: usize,
    next_follows_start: bool,
}

/// A clock as a log has it.
pub struct Clock(Vec<(String, u64)>);

impl Clock {
    /// Reads `{"a":1}`, also with the escaped quotes that it has within a string.
    pub fn parse(text: &str) -> Option<Clock> {
        serde_json::from_str(text).or_else(|_| serde_json::from_str(&text.replace("\\\"", "\""))).ok()
    }

    pub fn has(&self, process: &str) -> bool {
        self.0.iter().any(|(name, _)| name == process)
    }

    pub fn get(&self, process: &str) -> u64 {
        self.0.iter().find(|(name, _)| name == process).map_or(0, |(_, counter)| *counter)
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|(name, _)| name.as_str())
    }
}

impl<'de> Deserialize<'de> for Clock {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Clock, D::Error> {
        deserializer.deserialize_any(ClockVisitor)
    }
}

/// Takes an object, or the pairs of a `VectorClock`. Unlike a map, it keeps both entries of a repeated name.
struct ClockVisitor;

impl<'de> Visitor<'de> for ClockVisitor {
    type Value = Clock;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a vector clock")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<Clock, A::Error> {
        let mut entries = Vec::new();
        while let Some((name, value)) = object.next_entry()? {
            entries.push((name, counter(&value).ok_or_else(|| A::Error::custom("not a counter"))?));
        }
        Ok(Clock(entries))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut pairs: A) -> Result<Clock, A::Error> {
        let mut entries = Vec::new();
        while let Some((process, value)) = pairs.next_element()? {
            entries
                .push(name(&process).zip(counter(&value)).ok_or_else(|| A::Error::custom("not an entry"))?);
        }
        Ok(Clock(entries))
    }
}

fn counter(json: &Json) -> Option<u64> {
    match json {
        Json::String(digits) => digits.parse().ok(),
        // Some languages have only doubles, and write 3 as 3.0.
        _ => json.as_u64().or_else(|| json.as_number()?.to_string().strip_suffix(".0")?.parse().ok()),
    }
}

/// Returns the name of a process that JSON has as a string or a whole number.
pub fn name(json: &Json) -> Option<String> {
    match json {
        Json::String(name) => Some(name.clone()),
        _ => json.as_u64().map(|number| number.to_string()),
    }
}

impl Logs {
    pub fn begin_file(&mut self, name: String) {
        self.file = self.files.len();
        self.files.push(name);
        self.next_follows_start = false;
    }

    /// Records a line at which an execution may begin.
    pub fn begin_section(&mut self, number: usize) {
        self.section += 1;
        self.remark(number, Remark::Banner);
    }

    /// Records that the process of the next event has started anew.
    pub fn mark_start(&mut self) {
        self.next_follows_start = true;
    }

    /// Adds an event of the current file.
    pub fn add(&mut self, number: usize, process: &str, clock: &Clock, text: &str) {
        let process = self.process(process);
        let mut entries =
            Vec::from_iter(clock.0.iter().map(|(name, counter)| (self.process(name), *counter)));
        entries.sort_unstable();
        if entries.windows(2).any(|pair| pair[0].0 == pair[1].0) {
            return self.remark(number, Remark::Unread("its clock names a process twice".to_owned()));
        }
        entries.retain(|(_, counter)| *counter > 0);

        self.events.push(Event {
            line: self.line(number),
            process,
            counter: counter_of(&entries, process),
            text: one_line(text),
            section: self.section,
            follows_start: mem::take(&mut self.next_follows_start),
            clock: self.entries.len()..self.entries.len() + entries.len(),
        });
        self.entries.extend(entries);
    }

    /// Records what became of a line of the current file.
    pub fn remark(&mut self, number: usize, remark: Remark) {
        self.remarks.push(RemarkedLine { line: self.line(number), section: self.section, remark });
    }

    /// Adds a note on the whole current file.
    pub fn note_file(&mut self, note: String) {
        self.file_notes.entry(note).or_default().insert(self.file);
    }

    fn line(&self, number: usize) -> Line {
        Line { file: self.file, number }
    }

    fn process(&mut self, name: &str) -> Process {
        if let Some(process) = self.processes.get(name) {
            return *process;
        }
        self.processes.insert(name.to_owned(), self.names.len());
        self.names.push(name.replace(char::is_control, " "));
        self.names.len() - 1
    }

    /// Puts the events and remarks into the order of their lines, once all files are read.
    pub fn finish(&mut self) {
        self.skip_strangers();
        self.events.sort_by_key(|event| event.line);
        self.remarks.sort_by_key(|remarked| remarked.line);

        for (file, events) in self.events_per_file().into_iter().enumerate() {
            if events > 0 {
                continue;
            }
            self.file = file;
            self.note_file("no event was found".to_owned());

            // Unless it was cut, the file may have clocks of a form that is not known here.
            let is_explained = self
                .remarks
                .iter()
                .any(|it| it.line.file == file && matches!(it.remark, Remark::Unread(_) | Remark::Torn));
            let stray = self.remarks.iter_mut().find(|it| it.line.file == file && it.remark == Remark::Stray);
            if !is_explained && let Some(stray) = stray {
                stray.remark = Remark::Unread("no line of this file has a vector clock".to_owned());
            }
        }
    }

    /// Takes back the events of processes that no clock names. Such a line is more likely a text with some
    /// JSON in it, or calls its process by another name, than a wrong clock.
    fn skip_strangers(&mut self) {
        let mut is_counted = vec![false; self.names.len()];
        for (process, _) in &self.entries {
            is_counted[*process] = true;
        }
        for event in self.events.extract_if(.., |event| !is_counted[event.process]) {
            let remark = Remark::Unread("no clock has an entry for its process".to_owned());
            self.remarks.push(RemarkedLine { line: event.line, section: event.section, remark });
        }
    }

    /// Returns the lines that were not understood, each with the reason.
    pub fn unread(&self) -> impl Iterator<Item = (Line, &str)> {
        self.remarks.iter().filter_map(|remarked| match &remarked.remark {
            Remark::Unread(why) => Some((remarked.line, why.as_str())),
            _ => None,
        })
    }

    pub fn events_per_file(&self) -> Vec<usize> {
        let mut counts = vec![0; self.files.len()];
        for event in &self.events {
            counts[event.line.file] += 1;
        }
        counts
    }

    pub fn clock(&self, event: &Event) -> &[Entry] {
        &self.entries[event.clock.clone()]
    }

    /// Returns `a.log:12`.
    pub fn place(&self, line: Line) -> String {
        format!("{}:{}", self.files[line.file], line.number)
    }
}

pub fn counter_of(clock: &[Entry], process: Process) -> u64 {
    clock.binary_search_by_key(&process, |(process, _)| *process).map_or(0, |index| clock[index].1)
}

/// Replaces the characters that would end a line or steer a terminal.
fn one_line(text: &str) -> String {
    let text = anstream::adapter::strip_str(text).to_string();
    text.trim().replace(|letter: char| letter.is_control() || matches!(letter, '\u{2028}' | '\u{2029}'), " ")
}
