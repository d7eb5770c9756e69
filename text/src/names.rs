//! Stable character ids, for cursors and for undo among concurrent edits.
use std::ops::Range;

use crate::{ElementId, Text, TextError, span::Id};

impl Text {
    /// Returns the name of the character at this index, or `None` at the end. It stays the same wherever the
    /// character goes.
    ///
    /// A cursor comes before a character, or at the end:
    ///
    /// ```
    /// use synod_text::{ProcessId, Text};
    ///
    /// let mut mine = Text::new(ProcessId(1));
    /// mine.insert(0, "foo")?;
    /// let cursor = mine.name_at(2); // before the last "o"
    ///
    /// let mut other = Text::load(ProcessId(2), &mine.save())?;
    /// other.insert(1, "o")?;
    /// other.since(&mine.version()).iter().try_for_each(|operation| mine.apply(operation))?;
    /// assert_eq!(cursor.map_or(Some(mine.len()), |name| mine.place_of(name)), Some(3));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn name_at(&self, index: usize) -> Option<ElementId> {
        (index < self.len())
            .then(|| self.element_id(self.order.spans.id(self.order.spans.look_up(index as u32))))
    }

    /// Returns the names of the characters in this range, which is within the text.
    pub(crate) fn names(&self, range: Range<usize>) -> Vec<ElementId> {
        let mut names = Vec::with_capacity(range.len());
        while names.len() < range.len() {
            let at = self.order.spans.look_up((range.start + names.len()) as u32);
            let run = (self.order.spans.span(at).len - at.offset).min((range.len() - names.len()) as u32);
            let first = self.order.spans.id(at);
            names.extend((0..run).map(|offset| self.element_id(first.plus(offset))));
        }
        names
    }

    /// Inserts right after a character of this copy, also if it was deleted. Returns the index.
    pub(crate) fn insert_after(&mut self, name: ElementId, text: &str) -> Result<usize, TextError> {
        let len = self.check_room(self.history.known(self.agent), text.chars().count())?;
        let placed = self.find_name(name).and_then(|left| self.order.place_after(left));
        let placed = placed.ok_or(TextError::NoSuchElement(name))?;
        let index = self.order.index_of(placed);
        let current = self.order.place(index);
        // If an insertion at this index would get the same parent and side, the history can store just the
        // index.
        let follows = (current.parent, current.side) == (placed.parent, placed.side);
        self.in_session(|this| this.insert_placed(this.agent, placed, index as usize, follows, text, len));
        Ok(index as usize)
    }

    /// Returns whether one replica inserted both in one go, and nothing was ever inserted between them.
    pub(crate) fn is_followed_by(&self, name: ElementId, next: ElementId) -> bool {
        let at = self.find_name(name).and_then(|id| self.order.spans.find(id));
        next == ElementId { time: name.time + 1, ..name }
            && at.is_some_and(|at| at.offset + 1 < self.order.spans.span(at).len)
    }

    pub(crate) fn find_name(&self, name: ElementId) -> Option<Id> {
        let agent = self.order.agents.find(name.process)?;
        Some(Id { agent, time: u32::try_from(name.time).ok()? })
    }

    /// Returns the index of this character, or `None` if it was deleted, or never was here.
    pub fn index_of(&self, name: ElementId) -> Option<usize> {
        self.place_of(name).filter(|index| self.name_at(*index) == Some(name))
    }

    /// Returns the index of this character or, if it was deleted, the index that it would have: what is
    /// inserted there stands where it stood. `None` if it never was here.
    pub fn place_of(&self, name: ElementId) -> Option<usize> {
        let at = self.order.spans.find(self.find_name(name)?)?;
        Some(self.order.spans.look_up_index(at) as usize)
    }
}
