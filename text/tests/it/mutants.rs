//! Thousands of altered texts and operations: each is an error or a text that works, and none a panic.
//!
//! The first byte of an encoding is `T` for a saved text, `O` for operations, `S` for a summary and `N` for
//! news.
use std::io::{Read, Write};

use flate2::{Compression, Crc, read::DeflateDecoder, write::DeflateEncoder};
use proptest::{
    strategy::{Strategy, ValueTree},
    test_runner::{Config, RngSeed, TestRunner},
};
use rand::{RngExt, SeedableRng, rngs::Xoshiro256PlusPlus};
use synod_text::{DecodeError, News, ProcessId, Summary, Text, decode, encode};

use crate::{
    all, copy_of,
    model::{Trial, steps},
};

/// Kind, format and checksum.
const HEAD: usize = 6;

/// Numbers that are the same in each run.
struct Random(Xoshiro256PlusPlus);

impl Random {
    fn below(&mut self, bound: usize) -> usize {
        self.0.random_range(0..bound)
    }

    /// Alters a few bytes, takes some out, or repeats some.
    fn alter(&mut self, bytes: &mut Vec<u8>) {
        for _ in 0..=self.below(3) {
            let at = self.below(bytes.len());
            let end = (at + 1 + self.below(4)).min(bytes.len());
            match self.below(6) {
                0 => drop(bytes.drain(at..end)),
                1 => {
                    let again = bytes[at..end].to_vec();
                    bytes.splice(at..at, again);
                }
                2 => bytes[at] = [0, 1, 0x7f, 0x80, 0xff][self.below(5)],
                3 => bytes[at] = bytes[at].wrapping_add(1),
                _ => bytes[at] ^= 1 << self.below(8),
            }
            if bytes.is_empty() {
                return;
            }
        }
    }
}

/// Texts that three replicas wrote, the same in each run.
fn samples(count: u64) -> Vec<Text> {
    let sample = |seed| {
        let config = Config { rng_seed: RngSeed::Fixed(seed), ..Config::default() };
        let steps = steps(40).new_tree(&mut TestRunner::new(config)).unwrap().current();
        let mut trial = Trial::after(&steps);
        trial.sync_all();
        trial.0.swap_remove(0).0
    };
    (0..count).map(sample).filter(|text| !all(text).is_empty()).collect()
}

fn with_checksum(kind: u8, format: u8, content: &[u8]) -> Vec<u8> {
    let mut crc = Crc::new();
    crc.update(content);
    [&[kind, format][..], &crc.sum().to_le_bytes(), content].concat()
}

#[track_caller]
fn any_damage_is_refused(bytes: &[u8], is_refused: fn(&[u8]) -> bool) {
    for at in 0..bytes.len() {
        assert!(is_refused(&bytes[..at]), "cut at {at}");
        let mut altered = bytes.to_vec();
        altered[at] ^= 1 << (at % 8);
        assert!(is_refused(&altered), "altered at {at}");
    }
}

#[test]
fn bytes_that_were_cut_short_or_altered_are_an_error() {
    for text in samples(3) {
        let saved = text.save();
        let message = encode(&all(&text));
        any_damage_is_refused(&saved, |bytes| Text::load(ProcessId(9), bytes).is_err());
        any_damage_is_refused(&message, |bytes| decode(bytes).is_err());
        any_damage_is_refused(&text.summary().to_bytes(), |bytes| Summary::from_bytes(bytes).is_err());
        any_damage_is_refused(&text.news_for(&text.summary()).to_bytes(), |bytes| {
            News::from_bytes(bytes).is_err()
        });
        assert_eq!(decode(&saved), Err(DecodeError::OtherKind));
    }
}

#[test]
#[ignore = "slow"]
fn altered_histories_with_a_right_checksum_are_an_error_or_a_text() {
    let mut random = Random(Xoshiro256PlusPlus::seed_from_u64(1));
    let mut loaded = 0;
    let mut refused = 0;
    let texts = samples(20);
    for saved in texts.iter().map(Text::save) {
        // The length in front is one or two bytes long.
        let start = HEAD + 1 + usize::from(saved[HEAD] >= 0x80);
        let mut content = Vec::new();
        DeflateDecoder::new(&saved[start..]).read_to_end(&mut content).unwrap();
        for _ in 0..200 {
            let mut altered = content.clone();
            random.alter(&mut altered);
            let mut length = vec![altered.len() as u8];
            if altered.len() >= 0x80 {
                length = vec![altered.len() as u8 | 0x80, (altered.len() >> 7) as u8];
            }
            let mut deflate = DeflateEncoder::new(length, Compression::fast());
            deflate.write_all(&altered).unwrap();
            match Text::load(ProcessId(9), &with_checksum(b'T', saved[1], &deflate.finish().unwrap())) {
                Ok(mut text) => {
                    text.insert(text.len() / 2, "still works").unwrap();
                    assert_eq!(copy_of(&text, 8).to_string(), text.to_string());
                    loaded += 1;
                }
                Err(_) => refused += 1,
            }
        }
    }
    assert!(loaded > 100 && refused > 1_000, "one side was hardly tried: {loaded} and {refused}");
}

#[test]
#[ignore = "slow"]
fn altered_operations_with_a_right_checksum_are_refused_or_carried_out() {
    let mut random = Random(Xoshiro256PlusPlus::seed_from_u64(2));
    let mut applied = 0;
    let mut refused = 0;
    for text in samples(20) {
        let message = encode(&all(&text));
        for _ in 0..200 {
            let mut altered = message[HEAD..].to_vec();
            random.alter(&mut altered);
            let Ok(operations) = decode(&with_checksum(b'O', 1, &altered)) else { continue };
            let mut other = Text::with_id(ProcessId(9));
            for operation in &operations {
                let before = other.version();
                match other.apply(operation) {
                    Ok(()) => applied += 1,
                    Err(_) => {
                        assert_eq!(other.version(), before);
                        refused += 1;
                    }
                }
            }
            assert_eq!(other.to_string().chars().count(), other.len());
            let again = copy_of(&other, 8);
            assert_eq!(again.to_string(), other.to_string());
            assert_eq!(all(&again), all(&other));
        }
    }
    assert!(applied > 1_000 && refused > 1_000, "one side was hardly tried: {applied} and {refused}");
}

#[test]
#[ignore = "slow"]
fn altered_summaries_and_news_with_a_right_checksum_are_refused_or_carried_out() {
    let mut random = Random(Xoshiro256PlusPlus::seed_from_u64(3));
    let mut merged = 0;
    let mut refused = 0;
    for text in samples(10) {
        let sender = copy_of(&text, 8);
        let mut receiver = Text::with_id(ProcessId(9));
        let operations = all(&text);
        operations[..operations.len().div_ceil(2)].iter().for_each(|it| receiver.apply(it).unwrap());
        let summary = receiver.summary().to_bytes();
        let news = sender.news_for(&receiver.summary()).to_bytes();

        let mut altered = |bytes: &[u8]| {
            let mut content = bytes[HEAD..].to_vec();
            random.alter(&mut content);
            with_checksum(bytes[0], bytes[1], &content)
        };
        for _ in 0..100 {
            let answer = Summary::from_bytes(&altered(&summary)).map(|summary| sender.news_for(&summary));
            for news in [answer, News::from_bytes(&altered(&news))].into_iter().flatten() {
                let mut receiver = receiver.clone();
                match receiver.merge(&news) {
                    Ok(()) => merged += 1,
                    Err(_) => refused += 1,
                }
                assert_eq!(copy_of(&receiver, 7).to_string(), receiver.to_string());
            }
        }
    }
    assert!(merged > 100 && refused > 100, "one side was hardly tried: {merged} and {refused}");
}
