//! Reads a log of any layout with a regular expression, as ShiViz does.
use anyhow::anyhow;
use regex_lite::{Regex, RegexBuilder};

use crate::{
    formats::{delimiter_label, open_braces, remark_on, text_lines},
    logs::{Clock, Logs, NOT_A_CLOCK, Remark},
};

/// A regular expression that matches one event.
#[derive(Clone, Debug)]
pub struct Pattern(Regex);

impl Pattern {
    /// # Errors
    /// The expression is not valid, or lacks a group.
    pub fn new(expression: &str) -> Result<Pattern, String> {
        let regex = compile(expression)?;
        for group in ["host", "clock", "event"] {
            if !regex.capture_names().any(|name| name == Some(group)) {
                return Err(format!("the regular expression has no group `{group}`; add (?<{group}>…)"));
            }
        }
        Ok(Pattern(regex))
    }

    /// Adds the events below the header of a file.
    ///
    /// # Errors
    /// The expression for the delimiter of executions is not valid.
    pub(crate) fn read(
        &self,
        text: &str,
        header_lines: usize,
        delimiter: Option<&str>,
        logs: &mut Logs,
    ) -> anyhow::Result<()> {
        let delimiter =
            delimiter.map(compile).transpose().map_err(|why| anyhow!("line {header_lines}: {why}"))?;

        let mut numbers =
            text_lines(text).map(|(number, _)| number).skip_while(|number| *number <= header_lines);
        let ends = [numbers.next(), numbers.last()];

        let mut section = Vec::new();
        let mut first_number = header_lines + 1;
        for (number, line) in (1..).zip(text.lines()).skip(header_lines) {
            let is_delimiter = match &delimiter {
                Some(delimiter) => delimiter.is_match(line),
                None => delimiter_label(line.trim()).is_some(),
            };
            if is_delimiter {
                self.read_section(&section, first_number, ends, logs);
                logs.begin_section(number);
                section.clear();
                first_number = number + 1;
            } else {
                section.push(line);
            }
        }
        self.read_section(&section, first_number, ends, logs);
        Ok(())
    }

    /// Reads the lines between two delimiters. `ends` has the numbers of the file's first and last line.
    fn read_section(&self, lines: &[&str], first_number: usize, ends: [Option<usize>; 2], logs: &mut Logs) {
        let mut text = String::new();
        let mut starts = Vec::new();
        for line in lines {
            starts.push(text.len());
            text.extend([line, "\n"]);
        }
        let index_at = |offset: usize| starts.partition_point(|start| *start <= offset).saturating_sub(1);

        let mut is_matched = vec![false; lines.len()];
        for found in self.0.captures_iter(&text) {
            let (Some(whole), Some(host), Some(clock)) =
                (found.get(0), found.name("host"), found.name("clock"))
            else {
                continue;
            };
            if whole.is_empty() {
                continue;
            }
            is_matched[index_at(whole.start())..=index_at(whole.end() - 1)].fill(true);

            let number = first_number + index_at(clock.start());
            let event = found.name("event").map_or("", |event| event.as_str());
            match Clock::parse(clock.as_str()) {
                Some(clock) => logs.add(number, host.as_str().trim(), &clock, event),
                None if ends.contains(&Some(number)) && open_braces(clock.as_str()) != 0 => {
                    logs.remark(number, Remark::Torn);
                }
                None => logs.remark(number, Remark::Unread(NOT_A_CLOCK.to_owned())),
            }
        }

        let has_events = is_matched.contains(&true);
        for ((number, line), is_matched) in (first_number..).zip(lines).zip(is_matched) {
            if is_matched || line.trim().is_empty() {
                continue;
            }
            let remark = remark_on(line, "the regular expression does not match it");
            // A cut at the beginning may leave the whole clock, but not what the expression needs before it.
            let is_torn =
                ends[0] == Some(number) && has_events || ends[1] == Some(number) && open_braces(line) > 0;
            logs.remark(number, if is_torn && remark != Remark::Stray { Remark::Torn } else { remark });
        }
    }
}

/// Compiles an expression of JavaScript, in which a brace that counts no repetitions needs no backslash.
fn compile(expression: &str) -> Result<Regex, String> {
    let mut escaped = String::new();
    let mut is_escaped = false;
    for (offset, letter) in expression.char_indices() {
        if letter == '{' && !is_escaped && !begins_with_count(&expression[offset + 1..]) {
            escaped.push('\\');
        }
        escaped.push(letter);
        is_escaped = letter == '\\' && !is_escaped;
    }
    let regex = RegexBuilder::new(&escaped).multi_line(true).build();
    regex.map_err(|error| format!("the regular expression is not valid: {error}"))
}

/// Returns whether the text begins like `2}` or `1,3}`.
fn begins_with_count(text: &str) -> bool {
    let after = text.trim_start_matches(|letter: char| letter.is_ascii_digit() || letter == ',');
    text.starts_with(|letter: char| letter.is_ascii_digit()) && after.starts_with('}')
}
