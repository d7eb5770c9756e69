//! Sequences and counters inside a map: a list of tasks with a text and votes in each.
use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use serde::{Deserialize, Serialize};
use serde_json::json;
use synod_crdt::{Causal, DotCounter, DotSequence, Lattice, ObservedRemoveMap, ProcessId, dot_store};

use crate::{
    ANNA, BEN,
    trial::{Modelled, Run, assert_keeps_the_laws, check, joined, steps},
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Task {
    text: DotSequence<u8>,
    votes: DotCounter,
}
dot_store!(Task { text, votes });

type Tasks = ObservedRemoveMap<u8, Task>;

/// An edit of one task.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Edit {
    /// Types a letter twice, at this index or at the end.
    Type(usize, u8),
    /// Deletes this letter wherever it is.
    Erase(u8),
    Vote(i8),
    Remove,
}

/// The model: an edit counts until an edit that has seen it erases its letter, or removes its task.
impl Modelled for Causal<Tasks> {
    type Op = (u8, Edit);
    /// The sorted letters and the votes of each task. `runs_stay_together_and_in_order` tests the order.
    type Reading = BTreeMap<u8, (Vec<u8>, i128)>;

    fn execute(&mut self, replica: ProcessId, &(key, edit): &Self::Op) -> Self {
        let change = |task: &Task, dot| match edit {
            Edit::Type(index, letter) => {
                task.text.insert_all(index, [letter; 2], dot).in_field(|task: &mut Task| &mut task.text)
            }
            Edit::Erase(letter) => {
                let indices = task.text.iter().enumerate().filter(|(_, other)| **other == letter);
                let all =
                    indices.fold(Causal::default(), |all, (index, _)| joined(&all, &task.text.delete(index)));
                all.in_field(|task: &mut Task| &mut task.text)
            }
            Edit::Vote(by) => task.votes.add(by.into(), dot).in_field(|task: &mut Task| &mut task.votes),
            Edit::Remove => unreachable!("the map removes a task"),
        };
        let delta = self.update(replica, |tasks, dot| match edit {
            Edit::Remove => tasks.remove(&key),
            _ => tasks.update(key, |task| change(task, dot)),
        });
        delta.expect("few updates")
    }

    fn read(&self) -> Self::Reading {
        let mut tasks = BTreeMap::new();
        for (key, task) in Causal::read(self).iter() {
            let mut letters = Vec::from_iter(task.text.iter().copied());
            letters.sort_unstable();
            tasks.insert(*key, (letters, task.votes.value()));
        }
        tasks
    }

    fn replaces((key, edit): &Self::Op, (earlier_key, earlier): &Self::Op) -> bool {
        key == earlier_key
            && match (edit, earlier) {
                (Edit::Erase(letter), Edit::Type(_, typed)) => letter == typed,
                (Edit::Remove, Edit::Type(..) | Edit::Vote(_)) => true,
                _ => false,
            }
    }

    fn expected(run: &Run<Self::Op>, arrived: &BTreeSet<usize>) -> Self::Reading {
        let mut tasks = Self::Reading::new();
        for (_, update) in run.effective(arrived) {
            let (key, edit) = update.op;
            let (letters, votes) = tasks.entry(key).or_default();
            match edit {
                Edit::Type(_, letter) => letters.extend([letter; 2]),
                Edit::Vote(by) => *votes += i128::from(by),
                Edit::Erase(_) | Edit::Remove => {}
            }
            letters.sort_unstable();
        }
        tasks.retain(|_, (letters, votes)| !letters.is_empty() || *votes != 0);
        tasks
    }
}

fn edit() -> impl Strategy<Value = Edit> {
    prop_oneof![
        3 => (0..6usize, 0..3u8).prop_map(|(index, letter)| Edit::Type(index, letter)),
        1 => (0..3u8).prop_map(Edit::Erase),
        2 => (-1..3i8).prop_map(Edit::Vote),
        2 => Just(Edit::Remove),
    ]
}

#[test]
#[ignore = "slow"]
fn a_list_of_tasks_keeps_the_laws() {
    assert_keeps_the_laws::<Causal<Tasks>>((0..2u8, edit()));
}

type Text = Causal<DotSequence<u32>>;

fn letters(text: &Text) -> Vec<u32> {
    text.read().iter().copied().collect()
}

/// Inserts a letter, and checks that the text changes as any list would.
fn insert(text: &mut Text, author: ProcessId, index: usize, letter: u32) {
    let mut expected = letters(text);
    expected.insert(index, letter);
    text.update(author, |text, dot| text.insert(index, letter, dot)).expect("few updates");
    assert_eq!(letters(text), expected);
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_removal_undoes_exactly_what_it_has_seen(steps in steps((0..2u8, edit()))) {
        check::<Causal<Tasks>>(steps)?;
    }

    /// Three authors share a text. Each then types a run at one place, in any direction, while a fourth
    /// replica clears the text.
    #[test]
    fn runs_stay_together_and_in_order(
        shared in prop::collection::vec((1..4u64, any::<usize>(), prop::bool::weighted(0.2)), 0..12),
        place: usize,
        runs in prop::array::uniform3(prop::collection::vec(any::<usize>(), 1..6)),
    ) {
        let mut base = Text::default();
        for (letter, (author, index, deletes)) in (0..).zip(shared) {
            let index = index % (base.read().len() + 1);
            if deletes {
                base.update(ProcessId(author), |text, _| text.delete(index))?;
            } else {
                insert(&mut base, ProcessId(author), index, letter);
            }
        }
        let place = place % (base.read().len() + 1);

        let mut all = base.clone();
        let mut typed = Vec::new();
        for (author, offsets) in (1..).zip(&runs) {
            let mut own = base.clone();
            for (len, offset) in offsets.iter().enumerate() {
                let letter = 100 * author as u32 + len as u32;
                insert(&mut own, ProcessId(author), place + offset % (len + 1), letter);
            }
            typed.push(letters(&own)[place..][..offsets.len()].to_vec());
            all.join(&own);
        }

        let merged = letters(&all);
        typed.sort_by_key(|run| merged.iter().position(|letter| *letter == run[0]));
        let (before, typed) = (letters(&base), typed.concat());
        prop_assert_eq!(merged, [&before[..place], &typed, &before[place..]].concat());

        all.join(&base.read().clear());
        prop_assert_eq!(letters(&all), typed);
    }
}

#[test]
fn ordinary_typing_keeps_the_paths_short() {
    let size_after = |author: fn(u32) -> ProcessId, index: fn(usize) -> usize| {
        let mut text = Text::default();
        for letter in 0..100 {
            let index = index(text.read().len());
            insert(&mut text, author(letter), index, letter);
        }
        serde_json::to_vec(&text).expect("plain data").len()
    };
    let in_turns = |letter: u32| ProcessId((letter % 3).into());

    for author in [|_| ANNA, in_turns] {
        for index in [|len| len, |_| 0, |len: usize| len.saturating_sub(1)] {
            assert!(size_after(author, index) < 100 * 100);
        }
    }
}

#[test]
fn an_index_past_the_end_means_the_end() {
    let mut text = Text::default();
    text.update(ANNA, |text, dot| text.insert_all(9, [1, 2, 3], dot)).expect("an update");
    text.update(BEN, |text, dot| text.insert(usize::MAX, 4, dot)).expect("an update");
    text.update(ANNA, |text, _| text.delete(usize::MAX)).expect("an update");
    assert_eq!(letters(&text), [1, 2, 3, 4]);
    text.update(ANNA, |text, _| text.delete_range(2..9)).expect("an update");
    assert_eq!(letters(&text), [1, 2]);
}

#[test]
fn an_insertion_without_enough_dots_changes_nothing() {
    let state = json!({"store": [], "context": {"up_to": [[1, u64::MAX - 1]], "beyond": []}});
    let mut text: Text = serde_json::from_value(state).expect("a state");
    text.update(ANNA, |text, dot| text.insert_all(0, [1, 2], dot)).expect_err("there is one dot left");
    assert!(text.read().is_empty());
}
