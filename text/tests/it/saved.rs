//! A text and messages that earlier versions wrote: they open as they were.
//!
//! The hex dumps pin the binary formats of a saved text and of its encoded operations.
use synod_text::{News, ProcessId, Summary, Text, decode, encode};

use crate::{all, copy_of, text_with};

/// Three people edited at the same time: forwards, backwards, with the backspace key, and over each other's
/// words.
const TEXT: &str = "\
    54012b72563453015300acff0301028080808080200d702a180f010b330f020b0b0c0104000500111c1901000e001f011203001b110019061a01000e\
    03001102010102000148656c6c6f2c2077c3b6726c6420f09f9982616c6c4a63626121";
const MESSAGE: &str = "\
    4f01a81c7db8010004021248656c6c6f2c2077c3b6726c6420f09f9982010e0310050113021e0d03616c6c02001901010e0102010201121e011b014a\
    020211010806808080808020001a01010e1e011101638080808080200102200101628080808080200202220101610208080201168080808080200324\
    050121";
/// The same text without what was deleted, the summary of its copy, and the answer to that.
const SMALL_TEXT: &str = "\
    5402c9534b457375873b0e45401846ff6fe6dedbcc4546215e095aad5dd805a29bc21244a2b10395ce169436611fb41aaf05383939c901acbd9b9673\
    6fc7031cac7e08b52ab60d88c46042fcf1a12f49df01e914c0e4e449727eeebd9c240318619de752dd7933dc86bec9944a8b3c8b2e";
const SUMMARY: &str = "53010e50ba5b01160d0000020901000080808080802003010000";
const NEWS: &str =
    "4e013b0710a0030116f98ab7d4fff985a6fe0102098c9df8bbf9ff8df79d0180808080802003e1e5c7f0a5cfbb94be0100";
/// The answer to that summary, with hashes that leave out deleted letters.
const NEWS_OF_FORMAT_2: &str = "\
    4e02ad5288bd0301001696bdce9b0cd3f097c003d0e2b4f202020009d497948d0f0083de849c0e8080808080200003e3a5e2cf0100c1c192a00b00";
/// One replica typed "Pay " and "100" in two sessions, and the answer to its own summary.
const TAGGED_TEXT: &str = "540128458ec10e636464b46064600848ac543034300000020004c67caf810359650458";
const TAGGED_NEWS: &str = "4e013780943801010789aac7a3c5c19b912d010101040359650458";
const EXPECTED_TEXT: &str = "J!elabcall 🙂";

fn bytes(digits: &str) -> Vec<u8> {
    let byte = |at| u8::from_str_radix(&digits[at..at + 2], 16).expect("two digits");
    (0..digits.len()).step_by(2).map(byte).collect()
}

#[test]
fn a_text_opens_with_its_history() {
    let text = Text::load(ProcessId(9), &bytes(TEXT)).expect("it was saved");
    assert_eq!(text.to_string(), EXPECTED_TEXT);

    let mut heard = Text::with_id(ProcessId(9));
    let operations = decode(&bytes(MESSAGE)).expect("it was sent");
    assert_eq!(encode(&operations), bytes(MESSAGE), "the same operations in the same form");
    operations.iter().for_each(|operation| heard.apply(operation).expect("causes came first"));
    assert_eq!((heard.to_string(), all(&heard)), (EXPECTED_TEXT.into(), all(&text)));
    heard.merge(&text.news_for(&heard.summary())).expect("the hashes are equal");
    assert_eq!(copy_of(&heard, 8).to_string(), EXPECTED_TEXT);
}

/// Two releases that hashed differently would take each other for a reused id.
#[test]
fn a_text_without_deleted_characters_opens_with_the_hashes_of_the_whole() {
    let small = Text::load(ProcessId(8), &bytes(SMALL_TEXT)).expect("it was saved");
    assert_eq!(small.to_string(), EXPECTED_TEXT);
    assert_eq!(Summary::from_bytes(&bytes(SUMMARY)), Ok(small.summary()));

    let whole = Text::load(ProcessId(9), &bytes(TEXT)).expect("it was saved");
    for mut text in [small.clone(), whole] {
        assert_eq!(text.news_for(&small.summary()).to_bytes(), bytes(NEWS_OF_FORMAT_2));
        text.merge(&News::from_bytes(&bytes(NEWS)).expect("it was sent")).expect("the changes are the same");
    }
}

#[test]
fn a_text_opens_with_its_sessions() {
    let mut text = Text::load(ProcessId(9), &bytes(TAGGED_TEXT)).expect("it was saved");
    assert_eq!(text.to_string(), "Pay 100");

    let news = News::from_bytes(&bytes(TAGGED_NEWS)).expect("it was sent");
    text.merge(&news).expect("the sessions are the same");
    text_with(1, "Pay 100").merge(&news).expect_err("this text has another session");
}

#[test]
fn the_same_edits_give_the_same_file_with_a_chosen_tag() {
    let file = |tag: u32| {
        let mut text = Text::with_id(ProcessId(1));
        text.begin_session(tag);
        text.insert(0, "Pay").expect("the index is valid");
        text.save()
    };
    assert_eq!(file(7), file(7));
    assert_ne!(file(7), file(8));
}
