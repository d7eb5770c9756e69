//! Recovers the edits of a copy that has continued under a used replica id.
use std::collections::BTreeMap;

use crate::{
    Text, TextError,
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
    /// The two histories part exactly where the id was reused, if both copies have the
    /// [tags](Text::merge) of those changes. Otherwise they part at their first difference, and the letters
    /// that are forgotten or that lead up to the difference in one run are in doubt. Such a letter stays if
    /// either copy shows it, so deleted text may come back. Equal letters in earlier runs count as one.
    ///
    /// # Errors
    /// [`TextError::ReplicaUsedTwice`], if the reused id is this replica's own; [`TextError::Full`]. The text
    /// is then unchanged.
    pub fn recover_from(&mut self, other: &Text) -> Result<(), TextError> {
        if self.replica() == other.replica() {
            return Err(TextError::ReplicaUsedTwice(self.replica()));
        }

        let mut parted = BTreeMap::new();
        let mut doubtful = Vec::new();
        for (_, agent) in other.order.agents.iter() {
            let parting = self.parting_from(other, agent);
            parted.extend(parting.at.map(|at| (agent, at)));
            doubtful.extend(parting.doubtful);
        }

        let mut recovery = Recovery { text: self.clone(), other, parted, renamed: BTreeMap::new() };
        for entry in &other.history.entries {
            for offset in 0..entry.len {
                if !recovery.keeps_its_id(entry, offset)? {
                    recovery.redo(entry, offset)?;
                }
            }
        }
        recovery.adopt_sessions();

        let mut text = recovery.text;
        for (name, letter) in doubtful {
            if text.index_of(name).is_none() {
                text.insert_after(name, &letter)?;
            }
        }
        *self = text;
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
        let operation = self.other.operation_part(entry, offset, 1);
        let position = entry.after + offset;

        if self.parted.get(&entry.agent).is_none_or(|at| position < *at) {
            let agent = self.text.order.agents.find(operation.replica);
            if agent.is_some_and(|agent| position < self.text.history.known(agent)) {
                return Ok(true);
            }
            let is_redone =
                |(author, count): &(u32, u32)| self.parted.get(author).is_some_and(|at| count > at);
            if !entry.seen.iter().any(is_redone) && self.text.apply(&operation).is_ok() {
                return Ok(true);
            }
            self.parted.insert(entry.agent, position);
        }

        if operation.replica == self.text.replica() {
            return Err(TextError::ReplicaUsedTwice(operation.replica));
        }
        Ok(false)
    }

    /// Takes over the sessions of the changes that have kept their ids.
    fn adopt_sessions(&mut self) {
        for (author, theirs) in self.other.order.agents.iter() {
            let Some(ours) = self.text.order.agents.find(author) else { continue };
            let kept = self.parted.get(&theirs).copied().unwrap_or(self.other.history.known(theirs));
            self.text.sessions.adopt(ours, self.other.sessions.of(theirs), kept);
        }
    }

    /// Makes a change again, as an edit of the recovering replica.
    fn redo(&mut self, entry: &Entry, offset: u32) -> Result<(), TextError> {
        match entry.run.cut(entry.len, offset, 1) {
            Run::Insert { first, parent, side } => {
                let letter = self.other.history.text(entry, offset, 1);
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
