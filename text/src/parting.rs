//! Finds where two copies' histories of one author part, and which letters before that are in doubt.
//!
//! Sessions give the exact place. Without them, the first change that differs is only the latest possible
//! place: a placeholder fits any letter, and a new run may begin with the same letters as the lost one.
use crate::{Change, ElementId, Operation, Text, forget::FORGOTTEN, sessions::Agreement};

/// The result of comparing one author's changes in two copies.
#[derive(Debug, Default)]
pub(crate) struct Parting {
    /// The number of changes before the first one that is known to differ.
    pub(crate) at: Option<u32>,
    /// Earlier letters that one copy shows, while the other has deleted what may be another letter with the
    /// same id.
    pub(crate) doubtful: Vec<(ElementId, String)>,
}

/// One author's changes in one copy.
#[derive(Clone, Copy)]
struct Changes<'a> {
    text: &'a Text,
    agent: u32,
}

impl Text {
    /// Compares the changes of an author, whose number in `other` is `their_agent`.
    pub(crate) fn parting_from(&self, other: &Text, their_agent: u32) -> Parting {
        let Some(agent) = self.order.agents.find(other.order.agents.process(their_agent)) else {
            return Parting::default();
        };
        let (ours, theirs) = (Changes { text: self, agent }, Changes { text: other, agent: their_agent });
        let shared = self.history.known(agent).min(other.history.known(their_agent));

        let Agreement { equal_until, differs_at } =
            self.sessions.compare(agent, other.sessions.of(their_agent));
        let differs = |position: &u32| self.contradicts(&theirs.get(*position));
        let at = (0..differs_at.unwrap_or(shared)).find(differs).or(differs_at);
        // A difference within one session means that a process was restored with its memory.
        let proven = if at.is_some_and(|at| at < equal_until) { 0 } else { equal_until };

        let last_run = at.map_or(shared, |at| theirs.start_of_run(proven, at));
        let mut doubtful = Vec::new();
        for position in proven..at.unwrap_or(shared) {
            let (Some((name, our_letter)), Some((_, their_letter))) =
                (ours.letter(position), theirs.letter(position))
            else {
                continue;
            };
            let is_forgotten = our_letter.starts_with(FORGOTTEN) || their_letter.starts_with(FORGOTTEN);
            if !is_forgotten && position < last_run {
                continue;
            }
            match (self.index_of(name), other.index_of(name)) {
                (Some(_), None) => doubtful.push((name, our_letter)),
                (None, Some(_)) => doubtful.push((name, their_letter)),
                _ => {}
            }
        }
        // A visible placeholder only waits for its deletion.
        doubtful.retain(|(_, letter)| !letter.starts_with(FORGOTTEN));
        Parting { at, doubtful }
    }
}

impl Changes<'_> {
    /// Returns the change that follows `position` others.
    fn get(self, position: u32) -> Operation {
        let history = &self.text.history;
        let entry = &history.entries[history.entries_beyond(self.agent, position)[0] as usize];
        self.text.operation_part(entry, position - entry.after, 1)
    }

    /// Returns the id and the content of the character that a change inserts.
    fn letter(self, position: u32) -> Option<(ElementId, String)> {
        let operation = self.get(position);
        let Change::Insert { time, text, .. } = operation.change else { return None };
        Some((ElementId { time, process: operation.replica }, text))
    }

    /// Returns where the letters begin that were typed in one go up to `end`, but at least `earliest`.
    fn start_of_run(self, earliest: u32, end: u32) -> u32 {
        let continues_the_previous = |position: u32| {
            let Change::Insert { place, .. } = self.get(position).change else { return false };
            self.letter(position - 1).is_some_and(|(previous, _)| place.parent == Some(previous))
        };
        (earliest + 1..end).rev().find(|position| !continues_the_previous(*position)).unwrap_or(earliest)
    }
}
