//! Reads the format of GoVector and ShiViz: a line with a process and its clock, and one with the text, in
//! either order.
//!
//! A text has one line. If it looks like an event, a note says that it was taken for a text. In a file with
//! hardly any texts, such a line is an event if it continues the count of its process.
use std::{cell::LazyCell, collections::HashSet};

use crate::{
    formats::{TextLine, delimiter_label, open_braces, remark_on},
    logs::{Clock, Logs, Remark},
};

/// The order of an event's two lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layout {
    /// The text is below the clock, as GoVector writes it.
    ClockFirst,
    /// The text is above the clock, as in ShiViz's default.
    TextFirst,
}

impl Layout {
    /// Returns the layout if the file shows where a process began.
    pub(crate) fn sure(lines: &[TextLine<'_>]) -> Option<Layout> {
        let is_first_at = |index: usize| lines.get(index).is_some_and(|(_, line)| is_first_event(line));
        if is_first_at(0) && lines[0].0 == 1 || lines.iter().any(|(_, line)| is_govector_delimiter(line)) {
            return Some(Layout::ClockFirst);
        }

        // GoVector gives this text to the first event of each process.
        let index = lines.iter().position(|(_, line)| *line == "Initialization Complete")?;
        match (index > 0 && is_first_at(index - 1), is_first_at(index + 1)) {
            (true, false) => Some(Layout::ClockFirst),
            (false, true) => Some(Layout::TextFirst),
            _ => None,
        }
    }

    /// Returns the layout in which both ends of a file are whole events. The other layout would need a stray
    /// line at one end, and a lost text at the other.
    pub(crate) fn likely(lines: &[TextLine<'_>], line_count: usize) -> Option<Layout> {
        let lines = Vec::from_iter(lines.iter().filter(|(_, line)| delimiter_label(line).is_none()));
        let ((_, first), (last_number, last)) = (lines.first()?, lines.last()?);

        match (is_clock_line(first), is_clock_line(last)) {
            (true, false) => Some(Layout::ClockFirst),
            (false, true) => {
                let mut clocks = lines.iter().map(|(_, line)| *line).filter(|line| is_clock_line(line));
                // A blank last line may be an empty text, unless such lines also part the events above.
                let has_gaps = lines.windows(2).any(|pair| pair[1].0 > pair[0].0 + 1 && is_plain(pair[1].1));
                let is_whole = (*last_number == line_count || has_gaps)
                    && clocks.clone().next().is_some_and(is_first_event);
                // GoVector has a space after each comma, and none after a colon.
                let is_of_another_logger = clocks.any(|line| line.contains(",\"") || line.contains("\": "));
                (is_whole || is_of_another_logger).then_some(Layout::TextFirst)
            }
            _ => None,
        }
    }

    /// Returns the index of the line on the side of this one where its text would be.
    fn text_index(self, index: usize) -> Option<usize> {
        if self == Layout::ClockFirst { Some(index + 1) } else { index.checked_sub(1) }
    }
}

/// Returns whether the layout makes a difference.
pub(crate) fn has_clocks_and_texts(lines: &[TextLine<'_>]) -> bool {
    lines.iter().any(|(_, line)| clock_line(line).is_some()) && lines.iter().any(|(_, line)| is_plain(line))
}

pub(crate) fn read(lines: &[TextLine<'_>], layout: Layout, logs: &mut Logs) {
    let texts = find_texts(lines, layout);
    let mut is_text = vec![false; lines.len()];
    for text in texts.iter().flatten() {
        is_text[*text] = true;
    }

    // Where texts are rare, a line below a clock may be either. It is an event if it continues a count.
    let counters = LazyCell::new(|| {
        let events = lines.iter().filter_map(|(_, line)| clock_line(line));
        HashSet::<(&str, u64)>::from_iter(events.map(|(process, clock)| (process, clock.get(process))))
    });
    let may_be_text = |index: usize, process: &str, counter: u64| {
        let is_beside = |other: usize| {
            layout.text_index(other) == Some(index)
                && lines.get(other).is_some_and(|(number, line)| {
                    number.abs_diff(lines[index].0) == 1 && !is_text[other] && is_clock_line(line)
                })
        };
        texts[index].is_none()
            && (index.saturating_sub(1)..=index + 1).any(is_beside)
            && counter > 1
            && !counters.contains(&(process, counter - 1))
    };

    for (index, &(number, line)) in lines.iter().enumerate() {
        if is_text[index] {
            if is_clock_line(line) {
                logs.remark(number, Remark::Quote);
            }
        } else if index == 0 && lacks_beginning(line) || index == lines.len() - 1 && open_braces(line) > 0 {
            logs.remark(number, Remark::Torn);
        } else if let Some((process, clock)) = clock_line(line) {
            if may_be_text(index, process, clock.get(process)) {
                logs.remark(number, Remark::Unread("it may be an event, or the text of another".to_owned()));
            } else {
                logs.add(number, process, &clock, texts[index].map_or("", |text| lines[text].1));
            }
        } else if is_govector_delimiter(line) {
            logs.mark_start();
        } else if delimiter_label(line).is_some() {
            logs.begin_section(number);
        } else if !(is_number(line) && lines.get(index + 1).is_some_and(|next| is_govector_delimiter(next.1)))
        {
            // The number that is passed over here is the timestamp of GoVector's delimiter.
            let why = "it is neither a process with its clock, nor the line of text beside one";
            logs.remark(number, remark_on(line, why));
        }
    }
}

/// Returns, for each line with the clock of an event, the index of its text.
fn find_texts(lines: &[TextLine<'_>], layout: Layout) -> Vec<Option<usize>> {
    // A blank line beside a clock is an empty text, unless all lines have one between them.
    let spacing = lines.windows(2).map(|pair| pair[1].0 - pair[0].0).min().unwrap_or(1);
    let plain_lines = lines.iter().filter(|(_, line)| is_plain(line)).count();
    let has_texts = plain_lines > 0;
    // A log of bare clocks may have a few lines of other output.
    let are_texts_usual = 4 * plain_lines >= lines.len();
    let processes = LazyCell::new(|| {
        let events = lines.iter().filter_map(|(_, line)| clock_line(line));
        HashSet::<&str>::from_iter(events.filter(|(name, clock)| clock.has(name)).map(|(name, _)| name))
    });

    let mut indexes = Vec::from_iter(0..lines.len());
    if layout == Layout::TextFirst {
        indexes.reverse();
    }
    let mut texts = vec![None; lines.len()];
    let mut last_text = None;
    for index in indexes {
        let beside = |index: usize| layout.text_index(index).filter(|beside| *beside < lines.len());
        let Some(text_index) = beside(index) else { continue };
        let ((number, line), (text_number, text)) = (lines[index], lines[text_index]);
        let distance = number.abs_diff(text_number);
        if last_text == Some(index) || distance > spacing || is_govector_delimiter(text) {
            continue;
        }
        let Some((process, clock)) = clock_line(line) else { continue };

        let is_text = match clock_line(text) {
            // A line that begins like an event of this process has a damaged clock.
            None => !text.strip_prefix(process).is_some_and(|rest| rest.starts_with(" {\"")),
            // `INFO {"items":3}` names no process.
            Some((other, quoted)) if other != process && !quoted.has(other) => {
                (distance == 1 || has_texts) && !processes.contains(other) && !clock.has(other)
            }
            Some(_) if distance > 1 => false,
            Some((other, quoted)) => {
                let lacks_own_text = has_texts && !beside(text_index).is_some_and(|it| is_plain(lines[it].1));
                let is_received = (1..=clock.get(other)).contains(&quoted.get(other));
                let is_quote = lacks_own_text && (are_texts_usual || text == line);
                is_quote || other != process && is_received
            }
        };
        if is_text {
            texts[index] = Some(text_index);
            last_text = Some(text_index);
        }
    }
    texts
}

/// Reads `server {"client":1, "server":2}`, which may begin with a timestamp.
fn clock_line(line: &str) -> Option<(&str, Clock)> {
    let (before, _) = line.split_once('{')?;
    if before.trim_end().len() == before.len() || !line.ends_with('}') {
        return None;
    }
    let clock = Clock::parse(&line[before.len()..])?;

    let before = before.trim_end();
    let process = match before.split_once(char::is_whitespace) {
        Some((time, process)) if is_number(time) && !clock.has(before) => process.trim_start(),
        _ => before,
    };
    (clock.has(process) || !process.contains(char::is_whitespace)).then_some((process, clock))
}

pub(crate) fn is_clock_line(line: &str) -> bool {
    clock_line(line).is_some_and(|(process, clock)| clock.has(process))
}

fn is_first_event(line: &str) -> bool {
    clock_line(line).is_some_and(|(process, clock)| clock.get(process) == 1)
}

/// Returns whether the line can only be a text, or other output.
fn is_plain(line: &str) -> bool {
    clock_line(line).is_none() && delimiter_label(line).is_none()
}

/// Returns whether the line is the end of one with a clock, which was cut within the clock or the name.
fn lacks_beginning(line: &str) -> bool {
    match clock_line(line) {
        Some((end, clock)) => !clock.has(end) && clock.names().any(|name| name.ends_with(end)),
        None => open_braces(line) < 0 || line.starts_with('{'),
    }
}

/// GoVector labels an execution with the time at which each process began.
fn is_govector_delimiter(line: &str) -> bool {
    delimiter_label(line)
        .is_some_and(|label| label.starts_with("Execution #") && label.matches(':').count() == 2)
}

fn is_number(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}
