//! Tests that invalid input is refused, and changes nothing.
//!
//! Ids count in Lamport time, so the letters of "one" have the times 1 to 3.
use synod_text::{Change, Dot, ElementId, Operation, Place, ProcessId, Side, Text, TextError};

use crate::{all, sync_from, text_with};

const ANNA: ProcessId = ProcessId(1);
const BEN: ProcessId = ProcessId(2);

#[track_caller]
fn refused(text: &mut Text, operation: &Operation) -> TextError {
    let before = (text.to_string(), text.version(), text.save());
    let error = text.apply(operation).expect_err("it is refused");
    assert_eq!((text.to_string(), text.version(), text.save()), before, "{error}");
    error
}

#[test]
fn an_index_past_the_end() {
    let mut text = text_with(ANNA.0, "äh");
    let past = |index| Err(TextError::PastEnd { index, len: 2 });
    assert_eq!(text.insert(3, "x"), past(3));
    assert_eq!(text.delete(1..3), past(3));
    assert_eq!(text.delete(9..9), past(9));
    assert_eq!(text.slice(0..3).map(drop), past(3));
    assert_eq!(text.to_string(), "äh");
    assert_eq!(
        text.insert(3, "x").unwrap_err().to_string(),
        "index 3 is past the end of a text of 2 characters"
    );
}

#[test]
fn an_operation_with_a_gap_before_it_waits_for_the_one_before() {
    let mut at_anna = text_with(ANNA.0, "one");
    let first = all(&at_anna);
    let version = at_anna.version();
    at_anna.insert(0, "two ").unwrap();
    let second = at_anna.since(&version);

    let mut at_ben = Text::with_id(BEN);
    assert_eq!(
        refused(&mut at_ben, &second[0]),
        TextError::Gap { replica: ANNA, known: 0, expected_after: 3 }
    );
    at_ben.apply(&first[0]).unwrap();
    at_ben.apply(&second[0]).unwrap();
    assert_eq!(at_ben.to_string(), "two one");
}

#[test]
fn an_operation_waits_for_what_its_author_had_seen() {
    let at_anna = text_with(ANNA.0, "one");
    let mut at_ben = Text::with_id(BEN);
    sync_from(&mut at_ben, &at_anna);
    at_ben.insert(3, "!").unwrap();
    let exclamation = at_ben.since(&at_anna.version());

    let mut at_carl = Text::with_id(ProcessId(3));
    let missing = Dot { process: ANNA, counter: 3 };
    assert_eq!(refused(&mut at_carl, &exclamation[0]), TextError::NotSeenYet(missing));
}

#[test]
fn a_replica_number_that_two_copies_use_is_found_out() {
    let mut at_anna = text_with(ANNA.0, "one");
    let same_number = text_with(ANNA.0, "two!");
    assert_eq!(refused(&mut at_anna, &all(&same_number)[0]), TextError::ReplicaUsedTwice(ANNA));

    let mut at_ben = Text::with_id(BEN);
    at_ben.apply(&all(&at_anna)[0]).unwrap();
    assert_eq!(refused(&mut at_ben, &all(&same_number)[0]), TextError::ReplicaUsedTwice(ANNA));

    // A copy that lost its latest changes, and hears of them from others.
    at_anna.delete(0..1).unwrap();
    let mut restored = text_with(ANNA.0, "one");
    let lost = at_anna.since(&restored.version());
    assert_eq!(refused(&mut restored, &lost[0]), TextError::ReplicaUsedTwice(ANNA));
}

#[test]
fn operations_that_no_replica_makes() {
    let name = |process, time| ElementId { time, process };
    let insert = |time, parent, side, text: &str| Change::Insert {
        time,
        place: Place { parent, side },
        text: text.to_owned(),
    };
    let delete = |first, count| Change::Delete { first, count, backwards: false };
    let cases = [
        (insert(4, Some(name(ANNA, 3)), Side::Right, ""), "no characters"),
        (insert(u64::MAX, None, Side::Right, "x"), "a time near the maximum"),
        (insert(5, None, Side::Right, "x"), "a time that nobody has reached"),
        (insert(3, Some(name(ANNA, 3)), Side::Right, "x"), "earlier than what it hangs on"),
        (insert(4, None, Side::Left, "x"), "to the left of everything"),
        (insert(4, Some(name(ANNA, 0)), Side::Right, "x"), "on a name that no character has"),
        (insert(4, Some(name(BEN, 1)), Side::Right, "x"), "on a character that its author never made"),
        (insert(4, Some(name(ProcessId(9), 1)), Side::Right, "x"), "on one of somebody unknown"),
        (delete(name(ANNA, 2), 3), "one character more than there are"),
        (delete(name(ANNA, 1), u64::MAX), "more than can be counted"),
        (delete(name(ANNA, u64::MAX), 1), "a character near the maximum"),
        (delete(name(BEN, 1), 1), "a character of its own, who has none"),
        (delete(name(ANNA, 1), 0), "nothing"),
    ];
    let mut text = text_with(ANNA.0, "one");
    for (change, why) in cases {
        let operation = Operation { replica: BEN, after: 0, seen: vec![], change };
        let error = refused(&mut text, &operation);
        assert!(!matches!(error, TextError::Gap { .. } | TextError::NotSeenYet(_)), "{why}: {error}");
    }
    let change = insert(4, Some(name(ANNA, 3)), Side::Right, "x");
    let operation = Operation { replica: BEN, after: u64::MAX, seen: vec![], change: change.clone() };
    assert!(matches!(refused(&mut text, &operation), TextError::Gap { .. }));
    text.apply(&Operation { after: 0, ..operation }).expect("the same without the fault");
    assert_eq!(text.to_string(), "onex");
}
