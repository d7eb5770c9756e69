//! The text, with local edits by index and remote operations.
use std::{
    fmt,
    hash::{BuildHasher, RandomState},
    ops::Range,
};

use synod_vector_clock::{Dot, ProcessId, VersionVector};

use crate::{
    Change, Edit, Operation, Place, Side, TextError,
    content::Content,
    forget::may_be_equal,
    history::{Entry, History, Run},
    inserted::split_chars,
    order::{Order, Placed, ROOT},
    sessions::Sessions,
    span::Id,
    spans::Position,
};

/// One replica of a collaboratively edited text. Indexes count characters (`char`).
///
/// Copies that know of the same operations have the same text, whatever the order in which these came.
#[derive(Clone, Debug)]
pub struct Text {
    replica: ProcessId,
    /// This replica's number in `order` and `history`.
    pub(crate) agent: u32,
    /// All characters, including deleted ones, in the tree of the Fugue algorithm.
    pub(crate) order: Order,
    /// The changes, as runs.
    pub(crate) history: History,
    pub(crate) sessions: Sessions,
    /// The visible text.
    content: Content,
    /// The author, the end index and the end position of the last change, if that was an insertion by index.
    typing: Option<(u32, usize, Position)>,
}

/// Reading and editing.
impl Text {
    /// Creates an empty text, which edits under a new [id](Text::replica), drawn at random from `replica`. So a
    /// device that has lost its file may begin again with the same number.
    pub fn new(replica: ProcessId) -> Text {
        Text::with_id(draw_id(replica))
    }

    /// Creates an empty text that edits under exactly this id, which must never have made an edit.
    pub fn with_id(replica: ProcessId) -> Text {
        let mut order = Order::default();
        let agent = order.agents.find_or_add(replica);
        Text {
            replica,
            agent,
            order,
            history: History::default(),
            sessions: Sessions::default(),
            content: Content::default(),
            typing: None,
        }
    }

    /// Returns the author of this copy's edits. No other copy may edit under that number.
    pub fn replica(&self) -> ProcessId {
        self.replica
    }

    /// Returns the number of characters.
    pub fn len(&self) -> usize {
        self.content.len()
    }

    /// Says whether no character is visible. Deleted ones may remain in the history.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the text in pieces, from left to right. `to_string` has it in one.
    pub fn chunks(&self) -> impl Iterator<Item = &str> {
        self.content.chunks()
    }

    /// # Errors
    /// [`TextError::PastEnd`]
    pub fn slice(&self, range: Range<usize>) -> Result<String, TextError> {
        self.check_end(range.start.max(range.end))?;
        Ok(if range.is_empty() { String::new() } else { self.content.slice(range) })
    }

    /// Inserts before the character at `index`, or at the end.
    ///
    /// # Errors
    /// [`TextError::PastEnd`], [`TextError::Full`]
    pub fn insert(&mut self, index: usize, text: &str) -> Result<(), TextError> {
        self.in_session(|this| this.insert_by(this.agent, index, text))
    }

    /// # Errors
    /// [`TextError::PastEnd`], [`TextError::Full`]
    pub fn delete(&mut self, range: Range<usize>) -> Result<(), TextError> {
        self.in_session(|this| this.delete_by(this.agent, range))
    }

    /// Makes an edit of this replica, and adds its changes to the current session.
    pub(crate) fn in_session<T>(&mut self, edit: impl FnOnce(&mut Text) -> T) -> T {
        let before = self.history.known(self.agent);
        let result = edit(self);
        self.sessions.note_edit(self.agent, before..self.history.known(self.agent));
        result
    }

    /// Inserts a text as a replica that knew exactly what is known here.
    pub(crate) fn insert_by(&mut self, agent: u32, index: usize, text: &str) -> Result<(), TextError> {
        self.check_end(index)?;
        let count = text.chars().count();
        let len = self.check_room(self.history.known(agent), count)?;
        if len == 0 {
            return Ok(());
        }

        if let Some((by, end, gap)) = self.typing
            && (by, end) == (agent, index)
        {
            // The next letters of a run: it only gets longer.
            self.typing = Some((agent, index + count, self.order.extend(gap, len)));
            self.history.extend(len);
            self.history.inserted.push(text);
            self.content.insert(index, text, count);
            return Ok(());
        }

        let placed = self.order.place(index as u32);
        self.insert_placed(agent, placed, index, true, text, len);
        Ok(())
    }

    /// Inserts at a place that has this index. `follows`: it is the one that the rule would give to the
    /// index.
    pub(crate) fn insert_placed(
        &mut self,
        agent: u32,
        placed: Placed,
        index: usize,
        follows: bool,
        text: &str,
        len: u32,
    ) {
        let first = Id { agent, time: self.order.latest + 1 };
        let entry = Entry {
            agent,
            after: self.history.known(agent),
            len,
            run: Run::Insert { first, parent: placed.parent, side: placed.side },
            text: self.history.inserted.len(),
            index: follows.then_some(index as u32),
            seen: self.history.seen_by_next(agent),
        };
        let end = self.order.insert(placed, first, len);
        self.typing = Some((agent, index + len as usize, end));
        self.record(entry, text);
        self.content.insert(index, text, len as usize);
    }

    /// Deletes on behalf of a replica, like [`insert_by`](Text::insert_by).
    pub(crate) fn delete_by(&mut self, agent: u32, range: Range<usize>) -> Result<(), TextError> {
        self.check_end(range.start.max(range.end))?;
        self.check_room(self.history.known(agent), range.len())?;

        let mut left = range.len() as u32;
        if left > 0 {
            self.typing = None;
        }
        while left > 0 {
            let at = self.order.spans.find_index(range.start as u32);
            let len = left.min(self.order.spans.span(at).len - at.offset);
            let entry = Entry {
                agent,
                after: self.history.known(agent),
                len,
                run: Run::Delete { first: self.order.spans.id(at), backwards: false },
                text: 0,
                index: Some(range.start as u32),
                seen: self.history.seen_by_next(agent),
            };
            self.order.spans.delete(at, len);
            self.record(entry, "");
            left -= len;
        }

        if !range.is_empty() {
            self.content.delete(range);
        }
        Ok(())
    }

    /// Returns the id that this replica's next character will get.
    pub(crate) fn next_id(&self) -> Id {
        Id { agent: self.agent, time: self.order.latest + 1 }
    }

    /// Inserts or deletes one character as this replica, at a place that is given by id.
    pub(crate) fn change_by_id(&mut self, run: Run, text: &str) -> Result<(), TextError> {
        let agent = self.agent;
        let after = self.history.known(agent);
        let len = self.check_room(after, 1)?;
        let seen = self.history.seen_by_next(agent);
        let entry = Entry { agent, after, len, run, text: self.history.inserted.len(), index: None, seen };
        self.in_session(|this| this.carry_out(entry, text, this.replica, None))
    }

    /// Adds a change with its text to the history.
    fn record(&mut self, entry: Entry, text: &str) {
        self.history.inserted.push(text);
        self.history.push(entry);
    }

    fn check_end(&self, index: usize) -> Result<(), TextError> {
        let len = self.len();
        if index > len { Err(TextError::PastEnd { index, len }) } else { Ok(()) }
    }

    /// Checks that there are names and numbers for `count` more characters.
    pub(crate) fn check_room(&self, after: u32, count: usize) -> Result<u32, TextError> {
        let count = u32::try_from(count).map_err(|_| TextError::Full)?;
        let max = self.order.latest.max(after).checked_add(count);
        // One number stays free, because some code asks for the name after the last one.
        if max.is_some_and(|max| max < u32::MAX) { Ok(count) } else { Err(TextError::Full) }
    }
}

/// Replication.
impl Text {
    /// Returns how many characters each replica has inserted and deleted, as far as this one knows.
    pub fn version(&self) -> VersionVector {
        let known =
            self.order.agents.iter().map(|(process, agent)| (process, self.history.known(agent).into()));
        VersionVector::of(known).expect("any replica has a place in a sparse vector")
    }

    /// Returns the operations that a replica with this version does not have, causes first. A character
    /// that has been deleted comes as U+FFFF, and a later operation of the list deletes it.
    ///
    /// A version only counts changes. A program that [keeps its id](Text::resume) should use
    /// [`news_for`](Text::news_for), which notices if two copies share one.
    pub fn since(&self, version: &VersionVector) -> Vec<Operation> {
        let mut news = Vec::new();
        // Both lists have the replicas in the same order.
        let mut theirs = version.iter().peekable();
        for (process, agent) in self.order.agents.iter() {
            while theirs.next_if(|(other, _)| *other < process).is_some() {}
            let known = theirs.next_if(|(other, _)| *other == process).map_or(0, |(_, known)| known);
            // A copy that knows more than this one needs nothing from it.
            if known < self.history.known(agent).into() {
                let known = known as u32;
                news.extend(self.history.entries_beyond(agent, known).iter().map(|entry| (*entry, known)));
            }
        }
        news.sort_unstable();
        self.operations_without_deleted(news)
    }

    /// Returns how many characters this copy has inserted and deleted under its present id.
    pub fn made(&self) -> u64 {
        self.history.known(self.agent).into()
    }

    /// Returns the operations that this copy made itself, without the first `known` characters. To send each
    /// edit to those who have all earlier ones, this takes less time than [`since`](Text::since), which looks
    /// at all replicas.
    ///
    /// ```
    /// use synod_text::{ProcessId, Text, encode};
    ///
    /// let mut text = Text::new(ProcessId(1));
    /// text.insert(0, "Hello")?;
    /// let made = text.made();
    /// text.insert(5, "!")?;
    /// let message = encode(&text.made_since(made));
    /// # Ok::<(), synod_text::TextError>(())
    /// ```
    pub fn made_since(&self, known: u64) -> Vec<Operation> {
        let known = u32::try_from(known).unwrap_or(u32::MAX);
        let news = self.history.entries_beyond(self.agent, known);
        news.iter().map(|entry| self.operation(&self.history.entries[*entry as usize], known)).collect()
    }

    /// Returns the operation of an entry, without the part that the receiver knows already.
    pub(crate) fn operation(&self, entry: &Entry, known: u32) -> Operation {
        let skip = known.saturating_sub(entry.after);
        self.operation_part(entry, skip, entry.len - skip)
    }

    /// Returns the operation for `len` characters of an entry, after its first `skip`.
    pub(crate) fn operation_part(&self, entry: &Entry, skip: u32, len: u32) -> Operation {
        let name = |id| self.element_id(id);
        let change = match entry.run.cut(entry.len, skip, len) {
            Run::Insert { first, parent, side } => Change::Insert {
                time: first.time.into(),
                place: Place { parent: (parent != ROOT).then(|| name(parent)), side },
                text: self.history.text(entry, skip, len).to_owned(),
            },
            Run::Delete { first, backwards } => {
                Change::Delete { first: name(first), count: len.into(), backwards }
            }
        };

        let seen = if skip == 0 { &entry.seen[..] } else { &[] };
        let dot = |(agent, known): &(u32, u32)| Dot {
            process: self.order.agents.process(*agent),
            counter: (*known).into(),
        };
        let mut seen: Vec<Dot> = seen.iter().map(dot).collect();
        // Copies number the replicas differently, and so each has them in another order. The operation must
        // be the same in all.
        seen.sort_unstable();

        Operation {
            replica: self.order.agents.process(entry.agent),
            after: (entry.after + skip).into(),
            seen,
            change,
        }
    }

    /// Applies a remote operation. A duplicate changes nothing.
    ///
    /// # Errors
    /// [`TextError::Gap`] and [`TextError::NotSeenYet`], if others have to come first; any other, if the
    /// operation can never be right.
    pub fn apply(&mut self, operation: &Operation) -> Result<(), TextError> {
        self.apply_and_note(operation, None)
    }

    /// Applies an operation like [`apply`](Text::apply), and returns the resulting edits, so that an editor
    /// need not diff the text.
    ///
    /// # Errors
    /// The same errors as [`apply`](Text::apply).
    pub fn apply_and_tell(&mut self, operation: &Operation) -> Result<Vec<Edit>, TextError> {
        let mut edits = Vec::new();
        self.apply_and_note(operation, Some(&mut edits))?;
        Ok(edits)
    }

    fn apply_and_note(
        &mut self,
        operation: &Operation,
        edits: Option<&mut Vec<Edit>>,
    ) -> Result<(), TextError> {
        if self.is_own_but_unknown(operation) {
            return Err(TextError::ReplicaUsedTwice(self.replica));
        }
        self.execute(operation, edits)
    }

    /// Returns whether an operation has changes under this replica's id that it has not made.
    fn is_own_but_unknown(&self, operation: &Operation) -> bool {
        operation.replica == self.replica && operation.after.saturating_add(operation.count()) > self.made()
    }

    /// Returns whether an operation shows that its author's id was used twice.
    pub(crate) fn contradicts(&self, operation: &Operation) -> bool {
        if self.is_own_but_unknown(operation) {
            return true;
        }
        let Some(agent) = self.order.agents.find(operation.replica) else { return false };
        if operation.after >= self.history.known(agent).into() {
            return false;
        }
        let after = operation.after as u32;
        match self.read(operation, agent, after) {
            Ok((run, len, text)) => !self.matches_history(agent, after, len, run, text),
            // The change that this copy has under the same id refers to a known character.
            Err(error) => matches!(error, TextError::NoSuchElement(_)),
        }
    }

    /// Validates an operation, and applies the part of it that is new here. `edits`, if given, receives the
    /// resulting edits by index.
    pub(crate) fn execute(
        &mut self,
        operation: &Operation,
        edits: Option<&mut Vec<Edit>>,
    ) -> Result<(), TextError> {
        let replica = operation.replica;
        let agent = self.order.agents.find(replica);
        let known = agent.map_or(0, |agent| self.history.known(agent));
        let after = match u32::try_from(operation.after) {
            Ok(after) if after <= known => after,
            _ => {
                return Err(TextError::Gap { replica, known: known.into(), expected_after: operation.after });
            }
        };

        // A missing earlier operation is reported first: without it, names in this one may be unknown here.
        let seen = if after == known { self.read_seen(operation)? } else { Box::default() };
        // The replica is added when nothing can go wrong any more.
        let agent = agent.unwrap_or(self.order.agents.len());
        let (run, len, text) = self.read(operation, agent, after)?;
        if !self.matches_history(agent, after, len, run, text) {
            return Err(TextError::ReplicaUsedTwice(replica));
        }

        // Both count the characters that the author has changed: `known` as far as this copy knows, and
        // `after` before this operation.
        let skip = known - after;
        if skip >= len {
            return Ok(());
        }
        let run = run.cut(len, skip, len - skip);
        let (_, text) = split_chars(text, skip);
        let len = len - skip;
        let entry =
            Entry { agent, after: known, len, run, text: self.history.inserted.len(), index: None, seen };
        self.carry_out(entry, text, replica, edits)
    }

    /// Makes a change that is given by ids, and is new here.
    fn carry_out(
        &mut self,
        entry: Entry,
        text: &str,
        replica: ProcessId,
        edits: Option<&mut Vec<Edit>>,
    ) -> Result<(), TextError> {
        self.typing = None;
        match entry.run {
            Run::Insert { .. } => self.insert_named(entry, text, replica, edits),
            Run::Delete { .. } => self.delete_named(entry, replica, edits),
        }
    }

    /// Returns an operation's run, length and text, if they are possible after this many changes.
    fn read<'a>(
        &self,
        operation: &'a Operation,
        agent: u32,
        after: u32,
    ) -> Result<(Run, u32, &'a str), TextError> {
        let (run, text) = self.translate(operation, agent)?;
        let count = usize::try_from(operation.count()).map_err(|_| TextError::Full)?;
        let len = self.check_room(after, count)?;
        if len == 0 || run.first().time.checked_add(len).is_none() {
            return Err(TextError::Malformed("it has no characters, or impossible ones"));
        }
        Ok((run, len, text))
    }

    /// Translates an operation into this copy's numbers for replicas.
    fn translate<'a>(&self, operation: &'a Operation, agent: u32) -> Result<(Run, &'a str), TextError> {
        let id =
            |name: crate::ElementId| match (self.order.agents.find(name.process), u32::try_from(name.time)) {
                (Some(agent), Ok(time)) if time > 0 => Ok(Id { agent, time }),
                _ => Err(TextError::NoSuchElement(name)),
            };
        match &operation.change {
            Change::Insert { time, place, text } => {
                let time = u32::try_from(*time).unwrap_or(u32::MAX);
                let parent = place.parent.map_or(Ok(ROOT), id)?;
                if time <= parent.time || parent == ROOT && place.side == Side::Left {
                    return Err(TextError::Malformed("it inserts a character at an impossible position"));
                }
                Ok((Run::Insert { first: Id { agent, time }, parent, side: place.side }, text))
            }
            Change::Delete { first, count, backwards } => {
                Ok((Run::Delete { first: id(*first)?, backwards: *backwards && *count > 1 }, ""))
            }
        }
    }

    /// Returns whether the part of a run that had come before is the same as what the history has under its
    /// names.
    fn matches_history(&self, agent: u32, after: u32, len: u32, run: Run, mut text: &str) -> bool {
        let entries = self.history.entries_beyond(agent, after);
        let entries = entries.iter().map(|entry| &self.history.entries[*entry as usize]);
        entries.take_while(|entry| entry.after < after + len).all(|entry| {
            let start = after.max(entry.after);
            let end = (after + len).min(entry.end());
            let count = end - start;
            let theirs;
            (theirs, text) = split_chars(text, count);
            run.cut(len, start - after, count) == entry.run.cut(entry.len, start - entry.after, count)
                && may_be_equal(self.history.text(entry, start - entry.after, count), theirs)
        })
    }

    /// Returns an operation's dependencies as sorted (agent, count) pairs. Fails if one of them has not been
    /// applied here.
    fn read_seen(&self, operation: &Operation) -> Result<Box<[(u32, u32)]>, TextError> {
        let read = |dot: &Dot| match self.order.agents.find(dot.process) {
            _ if dot.process == operation.replica => Err(TextError::Malformed("it depends on itself")),
            Some(by) if dot.counter <= self.history.known(by).into() => Ok((by, dot.counter as u32)),
            _ => Err(TextError::NotSeenYet(*dot)),
        };
        let mut seen: Box<[_]> = operation.seen.iter().map(read).collect::<Result<_, _>>()?;
        seen.sort_unstable();
        Ok(seen)
    }

    fn insert_named(
        &mut self,
        mut entry: Entry,
        text: &str,
        replica: ProcessId,
        edits: Option<&mut Vec<Edit>>,
    ) -> Result<(), TextError> {
        let Run::Insert { first, parent, side } = entry.run else { unreachable!("it inserts") };
        // The author had seen no later time than this copy has, so the new time is at most the next one.
        if first.time <= self.order.spans.latest(entry.agent) || first.time > self.order.latest + 1 {
            return Err(TextError::Malformed("its time is not the next one"));
        }
        let Some(placed) = self.order.find_gap(parent, side, first, replica) else {
            return Err(TextError::NoSuchElement(self.element_id(parent)));
        };

        self.order.agents.find_or_add(replica);
        let index = self.order.index_of(placed);
        // If inserting by index would have done the same, the index is enough to save this entry.
        if first.time == self.order.latest + 1 && self.history.is_all_seen(entry.agent, &entry.seen) {
            let current = self.order.place(index);
            entry.index = ((current.parent, current.side) == (parent, side)).then_some(index);
        }

        self.order.insert(placed, first, entry.len);
        self.content.insert(index as usize, text, entry.len as usize);
        if let Some(edits) = edits {
            edits.push(Edit::Insert { index: index as usize, text: text.to_owned() });
        }
        self.record(entry, text);
        Ok(())
    }

    fn delete_named(
        &mut self,
        mut entry: Entry,
        replica: ProcessId,
        mut edits: Option<&mut Vec<Edit>>,
    ) -> Result<(), TextError> {
        let Run::Delete { first, backwards } = entry.run else { unreachable!("it deletes") };
        // Check first that all characters exist, so that a refused operation changes nothing.
        let mut checked = 0;
        while checked < entry.len {
            let id = first.plus(checked);
            let at =
                self.order.spans.find(id).ok_or_else(|| TextError::NoSuchElement(self.element_id(id)))?;
            checked += self.order.spans.span(at).len - at.offset;
        }
        self.order.agents.find_or_add(replica);

        // Whether deleting by index would have done the same, so that the index is enough to save this entry.
        let mut at_index = self.history.is_all_seen(entry.agent, &entry.seen);
        let mut done = 0;
        let mut start = None;
        while done < entry.len {
            let at = self.order.spans.find(first.plus(done)).expect("it is there");
            let span = *self.order.spans.span(at);
            let len = (span.len - at.offset).min(entry.len - done);
            done += len;
            if span.deleted {
                at_index = false;
                continue;
            }

            let index = self.order.spans.index_of(at);
            self.order.spans.delete(at, len);
            let range = index as usize..(index + len) as usize;
            self.content.delete(range.clone());
            if let Some(edits) = &mut edits {
                Edit::push_deletion(edits, range);
            }
            at_index &= *start.get_or_insert(index) == index;
        }

        let last = if backwards { entry.len - 1 } else { 0 };
        entry.index = if at_index { start.map(|index| index + last) } else { None };
        self.record(entry, "");
        Ok(())
    }

    pub(crate) fn element_id(&self, id: Id) -> crate::ElementId {
        crate::ElementId { time: id.time.into(), process: self.order.agents.process(id.agent) }
    }
}

/// Draws an id for a replica. Small numbers keep their order, so the result of concurrent edits does not depend
/// on the draw.
pub(crate) fn draw_id(replica: ProcessId) -> ProcessId {
    let drawn = RandomState::new().hash_one(replica) as u32;
    ProcessId(replica.0.rotate_left(32) ^ u64::from(drawn))
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.chunks().try_for_each(|chunk| f.write_str(chunk))
    }
}
