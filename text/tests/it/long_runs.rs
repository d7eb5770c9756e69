//! One person appends to a long text, which stays a single run.
use synod_text::{Change, ProcessId, VersionVector};

use crate::{copy_of, merge_from, text_with};

const LINE: &str = "αντλία 泵 läuft 🙂\n";

#[test]
fn a_run_can_be_sent_from_any_character_on() {
    let content = LINE.repeat(10);
    let text = text_with(1, &content);
    for (known, (byte, _)) in (0..).zip(content.char_indices()) {
        let sent = text.since(&VersionVector::of([(ProcessId(1), known)]).unwrap());
        assert!(
            matches!(&sent[0].change, Change::Insert { text, .. } if *text == content[byte..]),
            "{known}"
        );
    }
}

/// A walk from the start of the run would visit ten billion characters, which takes longer than a test may.
#[test]
#[ignore = "slow"]
fn a_key_press_does_not_walk_over_the_run() {
    let mut text = text_with(1, &LINE.repeat(30_000));
    let mut other = copy_of(&text, 2);
    for _ in 0..20_000 {
        text.insert(text.len(), "ä").unwrap();
        let sent = text.since(&other.version());
        assert_eq!((sent.len(), sent[0].count()), (1, 1));
        assert_eq!(merge_from(&mut other, &text).unwrap().operations(), sent);
    }
    assert_eq!(other.to_string(), text.to_string());
}
