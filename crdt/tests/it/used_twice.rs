//! Two replicas share an ID, or one resumes an older file. That gives an error, and nothing is lost.
//!
//! Such replicas give one dot to two different updates, and `receive` must fail with `UsedTwice`.
use std::fmt::Debug;

use insta::assert_snapshot;
use serde::{Serialize, de::DeserializeOwned};
use synod_crdt::{
    AddWinsSet, Causal, ClockError, CrdtError, Dot, DotCounter, DotSequence, DotStore, Fugue, LastWriterWins,
    Lattice, MovableTree, MultiValueRegister, ObservedRemoveMap, ProcessId, RemoveWinsSet,
    board::{Board, Change},
    replica::Document,
};

use crate::{ANNA, BEN};

const GOOD: &str = "an update";

/// Anna saves a file, makes a change, and sends it to Ben. Her program is killed, and goes on from the file
/// with another change.
#[track_caller]
fn assert_reuse_is_detected<T: Lattice + Debug + Serialize + DeserializeOwned>(
    change: impl Fn(&mut T, &'static str),
) {
    let mut anna = T::default();
    change(&mut anna, "tea");
    let file = serde_json::to_vec(&anna).expect("plain data");
    change(&mut anna, "milk");
    let mut ben = T::default();
    ben.receive(BEN, &anna).expect("all is well so far");

    let mut anna: T = serde_json::from_slice(&file).expect("it was just written");
    anna.resume(ANNA);
    change(&mut anna, "eggs");
    for (own, state, other) in [(ANNA, &anna, &ben), (BEN, &ben, &anna)] {
        let mut after = state.clone();
        let error = after.receive(own, other).expect_err("one name stands for two changes");
        assert!(matches!(error, CrdtError::Clock(ClockError::UsedTwice { dot }) if dot.process == ANNA));
        assert_eq!(after, *state);

        let delta = other.delta_since(&state.document_version());
        assert_eq!(after.receive(own, &delta), Err(error));
    }
}

/// Does the same for a type with dots.
#[track_caller]
fn assert_reuse_is_detected_in<S: DotStore + Debug + Serialize + DeserializeOwned>(
    change: impl Fn(&S, String, Dot) -> Causal<S>,
) {
    assert_reuse_is_detected(|state: &mut Causal<S>, item| {
        state.update(ANNA, |store, dot| change(store, item.into(), dot)).expect(GOOD);
    });
}

#[test]
fn a_copy_that_goes_on_from_an_older_file() {
    assert_reuse_is_detected_in(AddWinsSet::<String>::add);
    assert_reuse_is_detected_in(RemoveWinsSet::<String>::remove);
    assert_reuse_is_detected_in(|list: &RemoveWinsSet<String>, item, dot| match item.as_str() {
        "eggs" => list.remove("milk".into(), dot),
        _ => list.add(item, dot),
    });
    assert_reuse_is_detected_in(MultiValueRegister::<String>::write);
    assert_reuse_is_detected_in(|register: &MultiValueRegister<Vec<u8>>, item, dot| {
        register.write(if item == "eggs" { vec![1, 2] } else { vec![2, 1] }, dot)
    });
    assert_reuse_is_detected_in(|text: &DotSequence<String>, word, dot| text.insert(0, word, dot));
    assert_reuse_is_detected_in(|votes: &DotCounter, item, dot| votes.add(item.as_bytes()[0].into(), dot));
    type Lists = ObservedRemoveMap<String, AddWinsSet<String>>;
    assert_reuse_is_detected_in(|lists: &Lists, item, dot| {
        lists.update(item.clone(), |list| list.add(item, dot))
    });
    assert_reuse_is_detected_in(|lists: &Lists, item, dot| {
        lists.update("food".into(), |list| list.add(item, dot))
    });
    type Settings = ObservedRemoveMap<u8, LastWriterWins<String>>;
    assert_reuse_is_detected_in(|settings: &Settings, value, dot| {
        settings.update(1, |setting| setting.write(value, dot))
    });

    assert_reuse_is_detected(|title: &mut LastWriterWins<String>, value| {
        drop(title.write(ANNA, value.into()).expect(GOOD))
    });
    assert_reuse_is_detected(|text: &mut Fugue<String>, word| {
        drop(text.insert(ANNA, 0, word.into()).expect(GOOD))
    });
    assert_reuse_is_detected(|tree: &mut MovableTree<String, ()>, folder| {
        tree.put(ANNA, folder.into(), "root".into(), ()).expect(GOOD);
    });
    let letter = |word: &str| word.chars().next().expect("a word");
    for change in [
        |letter: char| Change::Type { at: 0, letter },
        |letter: char| Change::Tag { topic: letter as u8, tag: 0 },
        |letter: char| Change::Name(letter.into()),
        |letter: char| Change::Move { folder: letter as u8, into: 0 },
    ] {
        assert_reuse_is_detected(|board: &mut Board, word| {
            drop(board.carry_out(ANNA, &change(letter(word))).expect(GOOD))
        });
    }
}

#[test]
fn an_empty_copy_under_an_old_id_is_noticed_when_it_has_caught_up() -> Result<(), CrdtError> {
    let [mut ben, mut anna]: [Causal<AddWinsSet<&str>>; 2] = Default::default();
    ben.join(&anna.clone().update(ANNA, |list, dot| list.add("tea", dot))?);
    ben.update(BEN, |list, dot| list.add("bread", dot))?;
    anna.update_all(ANNA, ["eggs", "milk"], |list, item, dot| list.add(item, dot))?;

    ben.receive(BEN, &anna.delta_since(&ben.document_version()))?;
    anna.receive(ANNA, &ben.delta_since(&anna.document_version()))?;
    let refused = ben.receive(BEN, &anna.delta_since(&ben.document_version()));
    assert_eq!(refused, Err(ClockError::UsedTwice { dot: Dot { process: ANNA, counter: 1 } }.into()));
    Ok(())
}

#[test]
fn a_loaded_copy_refuses_updates_under_an_old_id() {
    let (drawn, new) = (ProcessId(0x9e37_79b9_7f4a_7c15), ProcessId(0x2545_f491_4f6c_dd1d));
    let typed = Change::Type { at: 0, letter: 'a' };
    for change in [Change::Vote(1), Change::Name(1), typed, Change::Move { folder: 1, into: 0 }] {
        let mut board = Board::default();
        board.carry_out(drawn, &change).expect(GOOD);
        // JavaScript would round the ID if it were a number.
        let file = serde_json::to_string(&board).expect("plain data");
        assert_eq!(
            file.matches(&format!("\"{}\"", drawn.0)).count(),
            file.matches(&drawn.0.to_string()).count()
        );

        let mut loaded: Board = serde_json::from_str(&file).expect("it was just written");
        let mut joined = Board::default();
        joined.join(&loaded);
        assert_eq!(joined.carry_out(drawn, &change), Err(CrdtError::Restored { replica: drawn }));
        // Anna may have made her first update after the backup.
        for replica in [drawn, ANNA] {
            for change in [&change, &Change::Tag { topic: 0, tag: 0 }] {
                assert_eq!(loaded.carry_out(replica, change), Err(CrdtError::Restored { replica }));
            }
        }

        loaded.carry_out(new, &change).expect(GOOD);
        loaded.carry_out(new, &change).expect(GOOD);
        loaded.resume(drawn);
        loaded.carry_out(drawn, &change).expect(GOOD);
    }
}

/// Two things under the one dot of an update would undo each other.
#[test]
fn one_dot_for_two_things() {
    let mut list: Causal<AddWinsSet<&str>> = Causal::default();
    let both = |list: &AddWinsSet<_>, dot| {
        let mut both = list.add("milk", dot);
        both.join(&list.add("eggs", dot));
        both
    };
    let error = list.update(ANNA, both).expect_err("neither would be added");
    assert_snapshot!(error, @"p1.1 names two different events: p1 is used twice, or lost its state");
    assert_eq!(list, Causal::default());

    let earlier = list.update(ANNA, |list, dot| list.add("tea", dot)).expect("an update");
    list.update(ANNA, |list, _| list.remove(&"tea")).expect("an update");
    list.update(ANNA, |_, _| earlier).expect_err("the dot of what was removed would remove it again");

    list.update_all(ANNA, ["milk", "eggs"], |list, item, dot| list.add(item, dot)).expect("a dot for each");
    assert!(list.read().iter().eq([&"eggs", &"milk"]));
}

#[test]
fn many_changes_are_made_as_one_or_not_at_all() {
    let mut list: Causal<AddWinsSet<u32>> = Causal::default();
    list.update_all(ANNA, 0..10, |list, item, dot| list.add(item, dot)).expect("an update");
    // Removals need no dots. Those that are left over would be holes in the context for ever.
    let before = list.clone();
    let change = |list: &AddWinsSet<u32>, item, dot| match item % 2 {
        0 => list.remove(&item),
        _ => list.add(item + 100, dot),
    };
    let delta = list.update_all(ANNA, 0..10, change).expect("an update");
    assert!(list.read().iter().copied().eq([1, 3, 5, 7, 9, 101, 103, 105, 107, 109]));
    assert_eq!(list.context().runs().collect::<Vec<_>>(), [(ANNA, 1..=15)]);
    let mut again = before;
    again.join(&delta);
    assert_eq!(again, list);

    // Anna's counter is one below `u64::MAX`, so only the first of two changes can get a dot.
    let near_the_end = r#"{"store":[],"context":{"up_to":[[1,18446744073709551614]],"beyond":[]}}"#;
    let mut list: Causal<AddWinsSet<u32>> = serde_json::from_str(near_the_end).expect("a state");
    list.resume(ANNA);
    let before = list.clone();
    list.update_all(ANNA, 0..2, |list, item, dot| list.add(item, dot)).expect_err("there is one name left");
    assert_eq!(list, before);
    list.update_all(ANNA, 0..1, |list, item, dot| list.add(item, dot)).expect("there is one name left");
}
