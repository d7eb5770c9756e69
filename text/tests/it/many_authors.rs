//! A text by many people, each of whom drew a number at random and wrote without a connection.
use synod_text::{ProcessId, Text, VersionVector, encode};

use crate::{copy_of, sync_from, text_with};

const AUTHORS: u64 = 300;

/// Multiples of an odd number are all different, and in no order.
fn number(author: u64) -> ProcessId {
    ProcessId(author.wrapping_mul(0x9e37_79b9_7f4a_7c15))
}

/// Returns the merged text and each author's copy. The base has 60 characters, and each author inserts 50
/// more.
fn written() -> (Text, Vec<Text>) {
    let mut base = text_with(0, &"lorem ipsum ".repeat(5));
    let file = base.save();
    let write = |author: u64| {
        let mut copy = Text::resume(number(author), &file).expect("it was just saved");
        for word in 0..10 {
            let index = (author as usize * 7 + word * 23) % copy.len();
            copy.insert(index, "word ").expect("the index is within the text");
        }
        copy
    };
    let copies: Vec<Text> = (1..=AUTHORS).map(write).collect();
    let version = base.version();
    for operation in copies.iter().flat_map(|copy| copy.since(&version)) {
        base.apply(&operation).expect("causes came first");
    }
    (base, copies)
}

#[test]
fn all_is_heard_saved_and_loaded() {
    let (text, mut copies) = written();
    assert_eq!(text.len(), 60 + AUTHORS as usize * 50);
    let version: VersionVector = text.version();
    assert!((1..=AUTHORS).all(|author| version.get(number(author)) == 50));
    // A copy that has its own words alone gets all others.
    let copy = &mut copies[17];
    sync_from(copy, &text);
    assert_eq!((copy.to_string(), copy.version()), (text.to_string(), version));
    let loaded = copy_of(&text, 1);
    assert_eq!((loaded.to_string(), loaded.version()), (text.to_string(), text.version()));
}

/// Only the first message says whom its author has heard of. Those after it are as short as in a text by two.
#[test]
fn a_key_press_takes_few_bytes() {
    let (mut text, _) = written();
    let mut press = || {
        let made = text.made();
        text.insert(3, "x").expect("the index is within the text");
        encode(&text.made_since(made)).len()
    };
    assert!(press() > AUTHORS as usize);
    assert!((0..20).all(|_| press() < 30));
}
