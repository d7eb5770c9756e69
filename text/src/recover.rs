//! Recovers the edits of a copy that has continued under a used replica id.
use std::collections::BTreeMap;

use crate::{
    Text, TextError,
    forget::FORGOTTEN,
    history::{Entry, Run},
    order::ROOT,
    span::Id,
};

impl Text {
    /// Adds all edits of a copy that cannot be merged because of [`TextError::ReplicaUsedTwice`].
    ///
    /// The changes that reuse an id, and those that depend on them, are made again as edits of this replica,
    /// each at its place. All others are applied as they are. Discard `other` afterwards, and call this only
    /// once for it: a second call would repeat the edits.
    ///
    /// The two histories part at their first difference. If the lost edit and the new one begin with the same
    /// letters, those are there once.
    ///
    /// # Errors
    /// [`TextError::ReplicaUsedTwice`], if the reused id is this replica's own; [`TextError::Full`]. The text
    /// is then unchanged.
    pub fn recover_from(&mut self, other: &Text) -> Result<(), TextError> {
        if self.replica() == other.replica() {
            return Err(TextError::ReplicaUsedTwice(self.replica()));
        }
        let mut recovery =
            Recovery { text: self.clone(), other, parted: BTreeMap::new(), renamed: BTreeMap::new() };
        for entry in &other.history.entries {
            for offset in 0..entry.len {
                if !recovery.keeps_its_id(entry, offset)? {
                    recovery.redo(entry, offset)?;
                }
            }
        }
        *self = recovery.text;
        Ok(())
    }
}

/// Goes through the history of `other`, one character at a time. The keys of both maps are in its numbering.
struct Recovery<'a> {
    text: Text,
    other: &'a Text,
    /// For each author whose changes are made again: how many came before the first of those.
    parted: BTreeMap<u32, u32>,
    /// The new id of each character that was inserted again.
    renamed: BTreeMap<Id, Id>,
}

impl Recovery<'_> {
    /// Applies a change as it is, if that is possible. Returns whether the text now has it.
    fn keeps_its_id(&mut self, entry: &Entry, offset: u32) -> Result<bool, TextError> {
        if self.parted.contains_key(&entry.agent) {
            return Ok(false);
        }
        let operation = self.other.operation_part(entry, offset, 1);
        let position = entry.after + offset;

        let agent = self.text.order.agents.find(operation.replica);
        let is_new = agent.is_none_or(|agent| self.text.history.known(agent) <= position);
        let is_redone = |(author, count): &(u32, u32)| self.parted.get(author).is_some_and(|at| count > at);
        let must_be_redone = is_new && entry.seen.iter().any(is_redone);
        if !must_be_redone && self.text.apply(&operation).is_ok() {
            return Ok(true);
        }

        if operation.replica == self.text.replica() {
            return Err(TextError::ReplicaUsedTwice(operation.replica));
        }
        self.parted.insert(entry.agent, position);
        Ok(false)
    }

    /// Makes a change again, as an edit of the recovering replica.
    fn redo(&mut self, entry: &Entry, offset: u32) -> Result<(), TextError> {
        match entry.run.cut(entry.len, offset, 1) {
            Run::Insert { first, parent, side } => {
                let mut letter = self.other.history.text(entry, offset, 1);
                // Nobody could tell the hash of a new placeholder, so a letter that is about to be deleted
                // gets some content.
                if letter.starts_with(FORGOTTEN)
                    && self.other.index_of(self.other.element_id(first)).is_none()
                {
                    letter = " ";
                }
                let new = self.text.next_id();
                let parent = self.id_here(parent)?;
                self.text.change_by_id(Run::Insert { first: new, parent, side }, letter)?;
                self.renamed.insert(first, new);
                Ok(())
            }
            Run::Delete { first, .. } => {
                let first = self.id_here(first)?;
                self.text.change_by_id(Run::Delete { first, backwards: false }, "")
            }
        }
    }

    fn id_here(&self, id: Id) -> Result<Id, TextError> {
        if id == ROOT {
            return Ok(ROOT);
        }
        let name = self.other.element_id(id);
        let here = self.renamed.get(&id).copied().or_else(|| self.text.find_name(name));
        here.ok_or(TextError::NoSuchElement(name))
    }
}
