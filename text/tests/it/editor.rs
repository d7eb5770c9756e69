//! What an editor needs that shows a text while others change it: what changed, where its cursors are, and
//! how to undo.
use proptest::prelude::*;
use synod_text::{Edit, ElementId, ProcessId, Text, TextError, Undo, VersionVector};

use crate::{
    all, copy_of,
    model::{REPLICAS, Step, index_at, steps},
    sync_from, text_with,
};

/// A text with what its editor shows.
struct Editor {
    text: Text,
    shown: Vec<char>,
    /// Each cursor twice: as the editor moves it, and as the name of the character after it.
    cursors: Vec<(usize, Option<ElementId>)>,
}

impl Editor {
    fn new(replica: u64) -> Editor {
        Editor { text: Text::with_id(ProcessId(replica)), shown: Vec::new(), cursors: Vec::new() }
    }

    /// Own changes are shown before the text knows of them.
    fn type_in(&mut self, edit: Edit) {
        match &edit {
            Edit::Insert { index, text } => self.text.insert(*index, text),
            Edit::Delete { range } => self.text.delete(range.clone()),
        }
        .expect("the index is within the text");
        self.show(&edit);
    }

    fn show(&mut self, edit: &Edit) {
        match edit {
            Edit::Insert { index, text } => drop(self.shown.splice(*index..*index, text.chars())),
            Edit::Delete { range } => drop(self.shown.drain(range.clone())),
        }
        self.cursors.iter_mut().for_each(|(index, _)| *index = edit.shift(*index));
    }

    fn sync_from(&mut self, other: &Text) {
        for operation in other.since(&self.text.version()) {
            let edits = self.text.apply_and_tell(&operation).expect("causes came first");
            edits.iter().for_each(|edit| self.show(edit));
        }
    }

    fn check(&self) {
        assert_eq!(self.shown.iter().collect::<String>(), self.text.to_string());
        for (index, name) in &self.cursors {
            // Only its id gives the exact position of a deleted character.
            let position = name.map_or(Some(self.text.len()), |name| self.text.index_of(name));
            assert!(
                position.is_none_or(|position| position == *index),
                "{name:?} is at {position:?} and not at {index}"
            );
        }
        for index in 0..self.text.len() {
            let name = self.text.name_at(index).expect("there is a character");
            assert_eq!(self.text.index_of(name), Some(index), "{name:?}");
        }
        assert_eq!(self.text.name_at(self.text.len()), None);
    }
}

fn edit(step: &Step, len: usize) -> Edit {
    match step {
        Step::Insert { position, text, .. } => {
            Edit::Insert { index: index_at(*position, len), text: text.clone() }
        }
        Step::Delete { position, count, .. } | Step::Backspace { position, count, .. } => {
            let start = index_at(*position, len);
            Edit::Delete { range: start..(start + count).min(len) }
        }
        Step::Send { .. } => unreachable!("it is no edit"),
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    /// The reported edits of each operation turn the old text into the new one, and move each cursor with the
    /// character after it.
    #[test]
    #[ignore = "slow"]
    fn an_editor_can_follow(steps in steps(60)) {
        let mut editors = [7, 2, 5].map(Editor::new);
        for step in &steps {
            match step {
                Step::Send { from, to } => {
                    let other = editors[*from].text.clone();
                    let editor = &mut editors[*to];
                    let len = editor.text.len();
                    editor.cursors = [0, len / 2, len].map(|index| (index, editor.text.name_at(index))).into();
                    editor.sync_from(&other);
                }
                Step::Insert { at, .. } | Step::Delete { at, .. } | Step::Backspace { at, .. } => {
                    let editor = &mut editors[*at];
                    editor.cursors.clear();
                    editor.type_in(edit(step, editor.text.len()));
                }
            }
            editors.iter().for_each(Editor::check);
        }
    }

    /// Anna edits while others write. Then she undoes it all, and the others' text is left, as if she had
    /// done nothing.
    #[test]
    #[ignore = "slow"]
    fn what_was_done_can_be_undone(before in "[a-z]{0,12}", steps in steps(40), choices in any::<u64>()) {
        let base = text_with(1, &before);
        let copy = |replica| copy_of(&base, replica);
        let (mut anna, mut others, mut undo) = (copy(2), [copy(3), copy(4)], Undo::default());
        for (number, step) in steps.iter().enumerate() {
            match step {
                Step::Insert { at: 0, .. } | Step::Delete { at: 0, .. } | Step::Backspace { at: 0, .. } => {
                    match edit(step, anna.len()) {
                        Edit::Insert { index, text } => undo.insert(&mut anna, index, &text),
                        Edit::Delete { range } => undo.delete(&mut anna, range),
                    }
                    .expect("the index is within the text");
                    if choices >> number & 1 == 1 {
                        undo.join_last_steps();
                    }
                }
                // The others delete nothing: she may have deleted the same, and would bring it back.
                Step::Insert { at, position, text } => {
                    let other = &mut others[at - 1];
                    other.insert(index_at(*position, other.len()), text).expect("the index is within the text");
                }
                Step::Delete { .. } | Step::Backspace { .. } => {}
                Step::Send { from, .. } => sync_from(&mut anna, &others[from % (REPLICAS - 1)]),
            }
        }
        let [mut all, other] = others;
        sync_from(&mut all, &other);
        sync_from(&mut anna, &all);
        let edited = anna.to_string();
        // She undoes some steps, does them again, and changes her mind once more.
        for _ in 0..3 {
            (0..choices % 5).for_each(|_| check_edits(&mut anna, |text| undo.undo(text)));
            while undo.can_redo() {
                check_edits(&mut anna, |text| undo.redo(text));
            }
            prop_assert_eq!(anna.to_string(), &*edited);
        }
        while undo.can_undo() {
            check_edits(&mut anna, |text| undo.undo(text));
        }
        prop_assert_eq!(anna.to_string(), all.to_string());
        // A replica that receives the operations has the same text, and so does one that loads the file.
        sync_from(&mut all, &anna);
        prop_assert_eq!(all.to_string(), anna.to_string());
        prop_assert_eq!(copy_of(&anna, 9).to_string(), anna.to_string());
    }
}

/// Checks that the reported edits turn the old text into the new one.
fn check_edits(text: &mut Text, change: impl FnOnce(&mut Text) -> Result<Vec<Edit>, TextError>) {
    let mut editor =
        Editor { shown: text.to_string().chars().collect(), text: text.clone(), cursors: vec![] };
    let edits = change(text).expect("there is room");
    edits.iter().for_each(|edit| editor.show(edit));
    assert_eq!(editor.shown.into_iter().collect::<String>(), text.to_string());
}

/// A cursor comes before the last letter of "foo". Another user inserts an "o" before that letter or after
/// it, and the text is the same.
#[test]
fn a_cursor_stays_before_its_letter() {
    for (at, expected) in [(1, 3), (3, 2)] {
        let mut mine = text_with(1, "foo");
        let cursor = mine.name_at(2).expect("there is a letter");
        let mut other = copy_of(&mine, 2);
        other.insert(at, "o").expect("the index is within the text");
        for operation in other.since(&mine.version()) {
            let edits = mine.apply_and_tell(&operation).expect("causes came first");
            assert_eq!(edits, [Edit::Insert { index: at, text: "o".into() }]);
            assert_eq!(edits[0].shift(2), expected);
        }
        assert_eq!((mine.to_string().as_str(), mine.index_of(cursor)), ("fooo", Some(expected)));
    }
}

#[test]
fn one_deletion_is_reported_as_one() {
    let mut mine = text_with(1, "ac");
    mine.insert(1, "b").expect("the index is within the text");
    let mut other = copy_of(&mine, 2);
    let name = mine.name_at(1).expect("there is a letter");
    other.delete(0..3).expect("the range is within the text");
    let edits: Vec<Edit> = other
        .since(&mine.version())
        .iter()
        .flat_map(|operation| mine.apply_and_tell(operation).expect("causes came first"))
        .collect();
    assert!(edits.iter().all(|edit| matches!(edit, Edit::Delete { range } if range.start == 0)), "{edits:?}");
    assert_eq!((mine.len(), mine.index_of(name), mine.place_of(name)), (0, None, Some(0)));
    // Again, it changes nothing, and an unknown name is nowhere.
    for operation in all(&other) {
        assert_eq!(mine.apply_and_tell(&operation), Ok(vec![]));
    }
    let unknown = [
        ElementId { time: 99, ..name },
        ElementId { process: ProcessId(9), ..name },
        ElementId { time: u64::MAX, ..name },
    ];
    assert_eq!(unknown.map(|name| mine.place_of(name)), [None; 3]);
}

/// The operations of one copy alone, which are found however many others there are.
#[test]
fn what_a_copy_made_itself() {
    let mut mine = text_with(1, "one");
    let mut other = copy_of(&mine, 2);
    other.insert(3, " two").expect("the index is within the text");
    assert_eq!((mine.made(), other.made()), (3, 4));
    assert_eq!(other.made_since(0), other.since(&mine.version()));
    sync_from(&mut mine, &other);
    let made = mine.made();
    let version = mine.version();
    mine.delete(0..4).expect("the range is within the text");
    assert_eq!(mine.made_since(made), mine.since(&version));
    assert_eq!(mine.made_since(u64::MAX), []);
    assert_eq!(mine.made_since(0).len() + 1, mine.since(&VersionVector::new()).len());
}

#[test]
fn nothing_is_undone_in_another_text() {
    let mut text = Text::with_id(ProcessId(1));
    let mut undo = Undo::default();
    undo.insert(&mut text, 0, "one two").expect("an empty text");
    undo.delete(&mut text, 3..7).expect("the range is within the text");
    let mut other = text_with(2, "else");
    assert!(matches!(undo.undo(&mut other), Err(TextError::NoSuchElement(_))));
    assert_eq!((other.to_string().as_str(), undo.can_redo()), ("else", false));
    undo.undo(&mut text).expect("it was done here");
    assert_eq!(text.to_string(), "one two");
    // The other step is undone, and then there is none.
    assert_eq!(
        [undo.undo(&mut text), undo.undo(&mut text)],
        [Ok(vec![Edit::Delete { range: 0..7 }]), Ok(vec![])]
    );
}
