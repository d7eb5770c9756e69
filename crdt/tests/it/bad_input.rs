//! An invalid operation returns an error, and has no effect.
use std::fmt::Debug;

use insta::assert_snapshot;
use synod_crdt::{
    AddWinsSet, Causal, ClockError, CrdtError, Dot, Fugue, GCounter, LamportStamp, LastWriterWins, Lattice,
    MovableTree, PnCounter, Rga,
};

use crate::{ANNA, BEN};

const EXHAUSTED: CrdtError = CrdtError::Clock(ClockError::Exhausted);

/// The update fails like this, and changes nothing.
fn refuses<T: Lattice + Debug, U: Debug>(
    state: &mut T,
    update: impl FnOnce(&mut T) -> Result<U, CrdtError>,
    error: &CrdtError,
) {
    state.resume(ANNA);
    let before = state.clone();
    assert_eq!(update(state).expect_err("it cannot be"), *error);
    assert_eq!(*state, before);
}

#[test]
fn a_place_past_the_end() {
    let mut text = Fugue::default();
    text.insert_all(ANNA, 0, "abc".chars()).expect("a text");
    text.delete(1).expect("there is a b");
    refuses(&mut text, |text| text.insert(ANNA, 3, 'x'), &CrdtError::PastEnd { index: 3, len: 2 });
    refuses(
        &mut text,
        |text| text.insert_all(ANNA, 9, "xy".chars()),
        &CrdtError::PastEnd { index: 9, len: 2 },
    );
    refuses(&mut text, |text| text.delete(2), &CrdtError::PastEnd { index: 2, len: 2 });
    refuses(&mut text, |text| text.delete(usize::MAX), &CrdtError::PastEnd { index: usize::MAX, len: 2 });
}

#[test]
fn counters_near_their_maximum() {
    let mut counter = GCounter::default();
    counter.increment(ANNA, u64::MAX).expect("it fits");
    refuses(&mut counter, |counter| counter.increment(ANNA, 1), &EXHAUSTED);
    counter.increment(BEN, u64::MAX).expect("everybody has a counter");
    assert_eq!(counter.value(), u128::from(u64::MAX) * 2);

    let mut counter = PnCounter::default();
    counter.add(ANNA, i64::MIN).expect("it fits");
    counter.add(ANNA, i64::MIN + 1).expect("it fits");
    refuses(&mut counter, |counter| counter.add(ANNA, i64::MIN), &EXHAUSTED);

    // A stamp of the far future leaves no time after it.
    let last = LamportStamp { time: u64::MAX, process: BEN };
    let mut register = LastWriterWins::default();
    register.write_at(last, 1);
    refuses(&mut register, |register| register.write(ANNA, 2), &EXHAUSTED);
    let altered = format!("[[{},{}]]", stamp(u64::MAX), r#"{"child":1,"parent":0,"label":null}"#);
    let mut tree: MovableTree<u8, ()> = serde_json::from_str(&altered).expect("a tree");
    refuses(&mut tree, |tree| tree.put(ANNA, 2, 0, ()), &EXHAUSTED);
    let mut text: Rga<char> = serde_json::from_str(&element(stamp(u64::MAX), "null")).expect("a text");
    refuses(&mut text, |text| text.insert(ANNA, 0, 'x'), &EXHAUSTED);
}

fn stamp(time: u64) -> String {
    format!(r#"{{"time":{time},"process":2}}"#)
}

/// Returns the JSON of a text with one letter, which has this ID and this parent in the text's tree.
fn element(id: String, parent: &str) -> String {
    format!(r#"[[{id},{{"place":{{"parent":{parent},"side":"Right"}},"value":"a"}}]]"#)
}

/// If two devices share an ID, or one was rolled back, the first message with updates that it did not make
/// reveals that.
#[test]
fn one_number_used_twice() {
    let mut one: Causal<AddWinsSet<u8>> = Causal::default();
    let delta = one.update(ANNA, |set, dot| set.add(1, dot)).expect("an update");
    let used_twice = CrdtError::Clock(ClockError::UsedTwice { dot: Dot { process: ANNA, counter: 1 } });
    refuses(&mut Causal::default(), |other| other.receive(ANNA, &delta), &used_twice);
    Causal::default().receive(BEN, &delta).expect("Ben has another number");
    one.receive(ANNA, &delta).expect("it is her own");

    let delta = Fugue::default().insert(ANNA, 0, 'a').expect("an update");
    refuses(&mut Fugue::default(), |other| other.receive(ANNA, &delta), &used_twice);
    let delta = MovableTree::default().put(ANNA, 'a', 'b', ()).expect("an update");
    refuses(&mut MovableTree::default(), |other| other.receive(ANNA, &delta), &used_twice);
    let delta = GCounter::default().increment(ANNA, 1).expect("an update");
    refuses(&mut GCounter::default(), |other| other.receive(ANNA, &delta), &used_twice);
}

/// An element whose parent is missing, or is the element itself, is not shown, and causes no endless loop.
#[test]
fn elements_that_hang_on_nothing() {
    let mut text: Rga<char> = serde_json::from_str(&element(stamp(5), &stamp(5))).expect("a text");
    assert_eq!((text.len(), text.is_empty()), (0, true));
    text.resume(ANNA);
    text.insert(ANNA, 0, 'b').expect("an update");
    assert!(text.iter().eq([&'b']));

    // The second letter overtakes the first.
    let mut at_anna = Fugue::default();
    let first = at_anna.insert(ANNA, 0, 'a');
    let second = at_anna.insert(ANNA, 1, 'b');
    let mut at_ben = Fugue::default();
    at_ben.join(&second.expect("an update"));
    assert!(at_ben.is_empty());
    at_ben.join(&first.expect("an update"));
    assert_eq!(at_ben, at_anna);
}

/// The tree is as deep as the text is long. That causes neither recursion nor quadratic time.
#[test]
#[ignore = "slow"]
fn a_long_text_typed_in_one_go() {
    let mut text = Fugue::default();
    text.insert_all(ANNA, 0, "a".repeat(20_000).chars()).expect("a text");
    assert_eq!(text.len(), 20_000);
}

/// The context is the set of update IDs that a state has seen. If it lacked the ID of a stored element, the
/// next update would reuse that ID and displace the element.
#[test]
fn a_state_whose_context_was_altered() {
    let mut list: Causal<AddWinsSet<u8>> = Causal::default();
    list.update(ANNA, |set, dot| set.add(7, dot)).expect("an update");
    let written = serde_json::to_string(&list).expect("it can be written");
    assert_eq!(serde_json::from_str::<Causal<AddWinsSet<u8>>>(&written).expect("it is right"), list);
    // Empties the context, which lists update 1 of replica 1.
    let altered = written.replace("[[1,1]]", "[]");
    let error = serde_json::from_str::<Causal<AddWinsSet<u8>>>(&altered).expect_err("it was altered");
    assert_snapshot!(error, @"the state has an element that its context does not know: it was altered");
}
