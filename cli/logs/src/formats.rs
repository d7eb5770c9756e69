//! Finds the format of each log. A file that can be read in two ways waits until the others have been read,
//! because they were probably written alike.
use anyhow::{anyhow, bail};
use serde::de::IgnoredAny;

use crate::{
    json_lines::{self, Chosen, Fields},
    logs::{Clock, Logs, Remark},
    pattern::Pattern,
    two_lines::{self, Layout},
};

/// GoVector puts one of these above the logs that it has joined.
const GOVECTOR_HEADERS: [&str; 2] = [
    r"(?<host>\S*) (?<clock>{.*})\n(?<event>.*)",
    r"(?<timestamp>\d+) (?<host>\S*) (?<clock>{.*})\n(?<event>.*)",
];

/// A line that is not blank, with its number.
pub(crate) type TextLine<'a> = (usize, &'a str);

/// These options of `synod trace` state a log's format, which is otherwise detected.
#[derive(Clone, Copy)]
pub struct Options<'a> {
    pub regex: Option<&'a Pattern>,
    pub fields: &'a [Chosen],
    pub layout: Option<Layout>,
}

pub struct Reader<'a> {
    options: Options<'a>,
    /// The layouts that the files show or suggest.
    layouts: Vec<Layout>,
    /// The fields of the JSON files that leave no doubt.
    sure_fields: Vec<Fields>,
    /// The files that wait, each with its number and its text.
    waiting_pairs: Vec<(usize, String)>,
    waiting_json: Vec<(usize, String)>,
}

impl Reader<'_> {
    pub fn new(options: Options<'_>) -> Reader<'_> {
        Reader {
            options,
            layouts: Vec::new(),
            sure_fields: Vec::new(),
            waiting_pairs: Vec::new(),
            waiting_json: Vec::new(),
        }
    }

    /// Adds the events of the current file, or keeps it for [`Reader::finish`].
    ///
    /// # Errors
    /// The file begins with a regular expression that is not valid.
    pub fn read(&mut self, text: String, logs: &mut Logs) -> anyhow::Result<()> {
        let mut lines = text_lines(&text).peekable();
        let header = lines.next_if(|(_, line)| line.contains("(?<clock>"));

        // ShiViz takes the line below the header for the expression that parts executions.
        let delimiter = header.and_then(|(number, _)| {
            lines.next_if(|(next, line)| {
                *next == number + 1 && (line.contains("(?<") || line.starts_with('^'))
            })
        });
        let header_lines = delimiter.or(header).map_or(0, |(number, _)| number);
        let delimiter = delimiter.map(|(_, line)| line);
        let lines: Vec<TextLine<'_>> = lines.collect();

        if let Some(pattern) = self.options.regex {
            return pattern.read(&text, header_lines, delimiter, logs);
        }
        if let Some((number, header)) = header
            && (delimiter.is_some() || !GOVECTOR_HEADERS.contains(&header))
        {
            let pattern = Pattern::new(header).map_err(|why| anyhow!("line {number}: {why}"))?;
            return pattern.read(&text, header_lines, delimiter, logs);
        }

        let has_pairs = lines.iter().any(|(_, line)| two_lines::is_clock_line(line));
        if !has_pairs && lines.iter().any(|(_, line)| line.trim_start_matches('[').starts_with('{')) {
            match json_lines::read(&text, self.options.fields, &[], logs) {
                Ok(fields) => self.sure_fields.extend(fields),
                Err(_) => self.waiting_json.push((logs.file, text)),
            }
            return Ok(());
        }

        let sure = if header.is_some() { Some(Layout::ClockFirst) } else { Layout::sure(&lines) };
        self.layouts.extend(sure);
        match self.options.layout.or(sure) {
            Some(layout) => two_lines::read(&lines, layout, logs),
            None if !two_lines::has_clocks_and_texts(&lines) => {
                two_lines::read(&lines, Layout::ClockFirst, logs)
            }
            None => {
                self.layouts.extend(Layout::likely(&lines, text.lines().count()));
                self.waiting_pairs.push((logs.file, text));
            }
        }
        Ok(())
    }

    /// Reads the files that have waited.
    ///
    /// # Errors
    /// The files do not agree on a layout, or do not show which field of a JSON file is meant.
    pub fn finish(self, logs: &mut Logs) -> anyhow::Result<()> {
        for (file, text) in self.waiting_pairs {
            let (layout, side) =
                match [Layout::ClockFirst, Layout::TextFirst].map(|it| self.layouts.contains(&it)) {
                    [true, false] => (Layout::ClockFirst, "below"),
                    [false, true] => (Layout::TextFirst, "above"),
                    _ => bail!(
                        "{}: no verdict: each text may be below its clock or above it; choose with --layout \
                     clock-first or --layout text-first",
                        logs.files[file]
                    ),
                };
            logs.file = file;
            logs.note_file(format!("read with each text {side} its clock"));
            two_lines::read(&Vec::from_iter(text_lines(&text)), layout, logs);
        }

        for (file, text) in self.waiting_json {
            logs.file = file;
            json_lines::read(&text, self.options.fields, &self.sure_fields, logs)
                .map_err(|why| anyhow!("{}: no verdict: {why}", logs.files[file]))?;
        }
        Ok(())
    }
}

/// Returns the lines that are not blank. Files that were joined have a byte order mark where each began.
pub(crate) fn text_lines(text: &str) -> impl Iterator<Item = TextLine<'_>> {
    let trimmed = text.lines().map(|line| line.trim_start_matches('\u{feff}').trim());
    (1..).zip(trimmed).filter(|(_, line)| !line.is_empty())
}

/// Returns the label of a line such as `=== Execution #1 ===`.
pub(crate) fn delimiter_label(line: &str) -> Option<&str> {
    Some(line.strip_prefix("=== ")?.strip_suffix(" ===")?.trim())
}

/// Returns how many more braces the line opens than it closes.
pub(crate) fn open_braces(line: &str) -> isize {
    line.matches('{').count() as isize - line.matches('}').count() as isize
}

/// Tells a line that may be a damaged event from the other output of a program.
pub(crate) fn remark_on(line: &str, why: &str) -> Remark {
    if may_have_a_clock(line) { Remark::Unread(why.to_owned()) } else { Remark::Stray }
}

/// Returns whether the line has `":1` or broken JSON, or repeats the word before a brace, as in `a {a:1`.
fn may_have_a_clock(line: &str) -> bool {
    // A clock of zeros, as in the initial state of a TLC trace, belongs to no event.
    let braces = line.find('{').zip(line.rfind('}')).and_then(|(start, end)| line.get(start..=end));
    if let Some(clock) = braces.and_then(Clock::parse) {
        return clock.names().any(|name| clock.get(name) > 0);
    }

    let begins_with_counter = |text: &str| {
        let value = text.trim_start().strip_prefix(':').unwrap_or_default();
        value.trim_start_matches([' ', '-']).starts_with(|letter: char| letter.is_ascii_digit())
    };
    let repeats_word = line.split_once('{').is_some_and(|(before, after)| {
        before.split_whitespace().next_back().is_some_and(|word| after.contains(word))
    });
    let has_broken_json = ["{\"", "{\\\"", "{'"].iter().any(|start| line.contains(start))
        && braces.is_none_or(|json| serde_json::from_str::<IgnoredAny>(json).is_err());
    repeats_word || has_broken_json || line.split('"').skip(1).any(begins_with_counter)
}
