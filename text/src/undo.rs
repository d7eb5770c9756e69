//! Selective undo: it reverts one user's changes, and leaves concurrent changes by others in place.
use std::{collections::BTreeMap, ops::Range};

use crate::{Edit, ElementId, Text, TextError};

/// One user's undo and redo stacks for a text.
///
/// ```
/// use synod_text::{ProcessId, Text, Undo};
///
/// let (mut text, mut undo) = (Text::new(ProcessId(1)), Undo::default());
/// undo.insert(&mut text, 0, "Hello")?;
/// undo.delete(&mut text, 1..5)?;
/// // Remote operations may be applied here.
/// undo.undo(&mut text)?;
/// assert_eq!(text.to_string(), "Hello");
/// # Ok::<(), synod_text::TextError>(())
/// ```
///
/// Deleted characters are restored as new ones with new ids, right beside the old ones. A concurrent
/// insertion there may land on either side.
#[derive(Clone, Debug, Default)]
pub struct Undo {
    /// The undo and redo stacks. The latest step comes last.
    done: Vec<Step>,
    undone: Vec<Step>,
    /// The new names of characters that came back, by the names that they had.
    renamed: BTreeMap<ElementId, ElementId>,
}

/// Changes that are undone together, in the order in which they were made.
type Step = Vec<Change>;

/// In both, the characters are in the order of the text.
#[derive(Clone, Debug)]
enum Change {
    Inserted(Vec<ElementId>),
    Deleted(Vec<(ElementId, char)>),
}

impl Undo {
    /// Inserts, as [`Text::insert`] does, as a step that can be undone.
    ///
    /// # Errors
    /// The same errors as [`Text::insert`].
    pub fn insert(&mut self, text: &mut Text, index: usize, new: &str) -> Result<(), TextError> {
        let names = insert(text, index, new)?;
        self.remember(names.is_empty(), Change::Inserted(names));
        Ok(())
    }

    /// Deletes, as [`Text::delete`] does, as a step that can be undone.
    ///
    /// # Errors
    /// The same errors as [`Text::delete`].
    pub fn delete(&mut self, text: &mut Text, range: Range<usize>) -> Result<(), TextError> {
        let chars = delete(text, range)?;
        self.remember(chars.is_empty(), Change::Deleted(chars));
        Ok(())
    }

    fn remember(&mut self, is_nothing: bool, change: Change) {
        if !is_nothing {
            self.done.push(vec![change]);
            // A new edit invalidates the redo stack.
            self.undone.clear();
        }
    }

    /// Merges the last two steps, so that an editor that records single letters can undo words.
    pub fn join_last_steps(&mut self) {
        if let [.., before, last] = &mut self.done[..] {
            before.append(last);
            self.done.pop();
        }
    }

    /// Says whether a step is left to undo. Others' edits may have left it without a visible effect.
    pub fn can_undo(&self) -> bool {
        !self.done.is_empty()
    }

    /// Says whether an undone step can be made again.
    pub fn can_redo(&self) -> bool {
        !self.undone.is_empty()
    }

    /// Undoes the last step, and returns the resulting edits. Without a step, it changes nothing.
    ///
    /// # Errors
    /// [`TextError::Full`]; [`TextError::NoSuchElement`], if this is not the text in which the steps were
    /// done.
    pub fn undo(&mut self, text: &mut Text) -> Result<Vec<Edit>, TextError> {
        let Some(step) = self.done.last() else { return Ok(Vec::new()) };
        self.check(text, step)?;
        let (inverse, edits) = self.done.pop().map(|step| self.revert(text, step)).unwrap_or_default();
        self.undone.push(inverse);
        Ok(edits)
    }

    /// Redoes the last undone step, unless a new step was made since.
    ///
    /// # Errors
    /// The same errors as [`undo`](Undo::undo).
    pub fn redo(&mut self, text: &mut Text) -> Result<Vec<Edit>, TextError> {
        let Some(step) = self.undone.last() else { return Ok(Vec::new()) };
        self.check(text, step)?;
        let (inverse, edits) = self.undone.pop().map(|step| self.revert(text, step)).unwrap_or_default();
        self.done.push(inverse);
        Ok(edits)
    }

    /// Checks that a step can be taken back as a whole.
    fn check(&self, text: &Text, step: &Step) -> Result<(), TextError> {
        let mut count = 0;
        for change in step {
            match change {
                Change::Inserted(names) => count += names.len(),
                Change::Deleted(chars) => {
                    count += chars.len();
                    let is_missing =
                        |(name, _): &&(ElementId, char)| text.place_of(self.latest_name(*name)).is_none();
                    let missing = chars.iter().find(is_missing);
                    missing.map_or(Ok(()), |(name, _)| Err(TextError::NoSuchElement(*name)))?;
                }
            }
        }
        // Inserting or deleting a character advances the replica's 32-bit count of changes, which must not
        // overflow.
        text.check_room(text.history.known(text.agent), count).map(drop)
    }

    /// Reverts a step, and returns its inverse.
    fn revert(&mut self, text: &mut Text, step: Step) -> (Step, Vec<Edit>) {
        let mut edits = Vec::new();
        let revert = |change| match change {
            Change::Inserted(names) => Change::Deleted(self.remove(text, &names, &mut edits)),
            Change::Deleted(chars) => Change::Inserted(self.restore(text, &chars, &mut edits)),
        };
        (step.into_iter().rev().map(revert).collect(), edits)
    }

    /// Deletes what is left of these characters.
    fn remove(&self, text: &mut Text, names: &[ElementId], edits: &mut Vec<Edit>) -> Vec<(ElementId, char)> {
        let indexes: Vec<usize> =
            names.iter().filter_map(|name| text.index_of(self.latest_name(*name))).collect();
        // The last ones go first, so that the other indexes stay right.
        let mut removed = Vec::new();
        for run in indexes.chunk_by(|index, next| index + 1 == *next).rev() {
            let range = run[0]..run[0] + run.len();
            let chars = delete(text, range.clone()).expect("these characters were just found");
            removed.extend(chars.into_iter().rev());
            edits.push(Edit::Delete { range });
        }
        removed.reverse();
        removed
    }

    /// Inserts these characters beside those that were deleted.
    fn restore(
        &mut self,
        text: &mut Text,
        chars: &[(ElementId, char)],
        edits: &mut Vec<Edit>,
    ) -> Vec<ElementId> {
        let latest: Vec<_> = chars.iter().map(|(name, char)| (self.latest_name(*name), *char)).collect();
        let mut inserted = Vec::new();
        // A run that is still contiguous is restored as one run.
        let runs: Vec<_> =
            latest.chunk_by(|(name, _), (next, _)| text.is_followed_by(*name, *next)).collect();
        for run in runs {
            let new: String = run.iter().map(|(_, char)| char).collect();
            let (last, _) = run[run.len() - 1];
            let index = text.insert_after(last, &new).expect("deleted characters keep their places");
            let names = text.names(index..index + run.len());
            self.renamed.extend(run.iter().map(|(old, _)| *old).zip(names.iter().copied()));
            inserted.extend(names);
            edits.push(Edit::Insert { index, text: new });
        }
        inserted
    }

    /// Returns the name that a character has now: its own, or that under which it was last brought back. So a
    /// cursor returns to its letter.
    ///
    /// ```
    /// use synod_text::{ProcessId, Text, Undo};
    ///
    /// let (mut text, mut undo) = (Text::new(ProcessId(1)), Undo::default());
    /// text.insert(0, "one two three")?;
    /// let cursor = text.name_at(5).expect("it is the w");
    /// undo.delete(&mut text, 4..8)?;
    /// undo.undo(&mut text)?;
    /// assert_eq!(text.place_of(cursor), Some(4)); // where the deleted word stood
    /// assert_eq!(text.place_of(undo.latest_name(cursor)), Some(5));
    /// # Ok::<(), synod_text::TextError>(())
    /// ```
    pub fn latest_name(&self, mut name: ElementId) -> ElementId {
        while let Some(new) = self.renamed.get(&name) {
            name = *new;
        }
        name
    }
}

fn insert(text: &mut Text, index: usize, new: &str) -> Result<Vec<ElementId>, TextError> {
    text.insert(index, new)?;
    Ok(text.names(index..index + new.chars().count()))
}

fn delete(text: &mut Text, range: Range<usize>) -> Result<Vec<(ElementId, char)>, TextError> {
    let chars = text.slice(range.clone())?;
    let names = text.names(range.clone());
    text.delete(range)?;
    Ok(names.into_iter().zip(chars.chars()).collect())
}
