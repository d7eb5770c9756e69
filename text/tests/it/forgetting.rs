//! A file without deleted text is small, and its copy merges with all others.
use proptest::prelude::*;
use rand::{RngExt, SeedableRng, rngs::Xoshiro256PlusPlus};
use synod_text::{ProcessId, Text};

use crate::{
    all, copy_of, merge_from,
    model::{REPLICAS, Step, Trial, steps},
    sync_from, text_with, untagged_copy_of,
};

/// Yrs 0.28 saves the same edits in 2,025 bytes.
#[test]
fn a_note_that_was_rewritten_50_times_is_saved_small() {
    let mut random = Xoshiro256PlusPlus::seed_from_u64(1);
    let mut note = Text::with_id(ProcessId(1));
    for _ in 0..=50 {
        let draft: String = (0..2_000).map(|_| random.random_range('a'..='z')).collect();
        note.delete(0..note.len()).unwrap();
        note.insert(0, &draft).unwrap();
    }
    let file = note.save();
    assert!(file.len() < 2_025, "{} bytes", file.len());
    assert_eq!(Text::load(ProcessId(2), &file).unwrap().to_string(), note.to_string());
}

/// Returns a text from which a secret was deleted, and a copy that has half of the secret.
fn with_deleted_secret() -> (Text, Text) {
    let mut text = text_with(1, "pin 47");
    let behind = copy_of(&text, 2);
    text.insert(6, "11 is gone").unwrap();
    text.delete(4..9).unwrap();
    (text, behind)
}

#[test]
fn neither_a_file_nor_a_message_has_the_deleted_text_or_its_hash() {
    let written = |secret: &str| {
        let mut text = Text::with_id(ProcessId(1));
        text.begin_session(7);
        text.insert(0, secret).unwrap();
        let with_secret = text.summary();
        text.delete(4..text.len()).unwrap();
        let news = text.news_for(&Text::with_id(ProcessId(2)).summary());

        // This copy has heard each key press, and no session.
        let mut listener = Text::with_id(ProcessId(3));
        for operation in text.made_since(0) {
            listener.apply(&operation).unwrap();
        }
        let relayed = (listener.save(), listener.news_for(&Text::with_id(ProcessId(2)).summary()));
        (text.save(), news.to_bytes(), all(&text), text.news_for(&with_secret), relayed)
    };
    for times in [1, 100] {
        let [one, other] = ["4711", "0815"].map(|pin| written(&format!("pin {}", pin.repeat(times))));
        assert_eq!(one, other);
    }
}

#[test]
fn only_a_file_with_forgotten_text_has_the_new_format() {
    let (text, behind) = with_deleted_secret();
    assert_eq!((behind.save()[1], text.save()[1]), (1, 2));
}

#[test]
fn placeholders_and_the_real_text_may_come_in_any_order() {
    let (mut text, mut behind) = with_deleted_secret();
    let mut small = copy_of(&text, 3);
    sync_from(&mut behind, &small);
    for operation in text.made_since(0) {
        behind.apply(&operation).unwrap();
    }
    all(&small).iter().for_each(|operation| text.apply(operation).unwrap());
    for operation in text.made_since(0) {
        small.apply(&operation).unwrap();
    }
    assert_eq!([text, behind, small].map(|it| it.to_string()), ["pin is gone"; 3]);
}

#[test]
fn a_forgotten_typo_does_not_make_the_news_longer() {
    let (mut text, _) = with_deleted_secret();
    let mut peer = Text::with_id(ProcessId(2));
    for _ in 0..3 {
        text.insert(0, "ab").unwrap();
        text.delete(1..2).unwrap();
        text = copy_of(&text, 1);
        let lacking = text.since(&peer.version());
        assert_eq!(merge_from(&mut peer, &text).unwrap().operations(), lacking);
    }
}

#[test]
fn changes_without_a_session_are_not_repeated() {
    let (text, behind) = with_deleted_secret();
    let sender = untagged_copy_of(&text, 4);
    let mut peer = untagged_copy_of(&behind, 5);
    assert_eq!(merge_from(&mut peer, &sender).unwrap().operations(), text.since(&behind.version()));
    assert_eq!(merge_from(&mut peer, &sender).unwrap().operations(), []);
}

proptest! {
    /// Before a step, a replica may restart from a small file. A sync is checked or plain.
    #[test]
    #[ignore = "slow"]
    fn forgetting_changes_no_text_and_raises_no_false_alarm(
        steps in steps(40),
        choices in prop::collection::vec((0..3 * REPLICAS, any::<bool>()), 40),
    ) {
        let mut trial = Trial::after(&[]);
        for (step, (restarting, is_checked)) in steps.iter().zip(choices) {
            if let Some((text, _)) = trial.0.get_mut(restarting) {
                *text = copy_of(text, text.replica().0);
            }
            if let Step::Send { from, to } = *step && is_checked {
                let sender = trial.0[from].0.clone();
                merge_from(&mut trial.0[to].0, &sender).unwrap();
                prop_assert_eq!(sender.since(&trial.0[to].0.version()), []);
            }
            trial.execute(step);
            trial.check();
        }
    }
}
