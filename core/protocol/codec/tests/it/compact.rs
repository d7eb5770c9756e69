//! The binary forms: plain values round-trip, and corrupt bytes cause no panic.
//!
//! The constants in capitals are tag bytes, and each encoding begins with `COMPACT`. A struct is a `LIST` of
//! its fields, or, if it skips any, an `OPEN_MAP` of names and values up to `END`. 191 is the largest number
//! that takes one byte.
use std::collections::BTreeMap;
use std::fmt::Debug;

use proptest::prelude::*;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use synod_protocol_codec::{from_json, from_json_text, json_length, read, write, write_compact};

const COMPACT: u8 = 0x00;
const TEXT: u8 = 0x08;
const LIST: u8 = 0x0a;
const OPEN_MAP: u8 = 0x0e;
const END: u8 = 0x0f;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Everything {
    numbers: (u8, i16, u32, i64, u64, i128, u128),
    fraction: f64,
    letter: char,
    text: String,
    nothing: (),
    maybe: Option<Option<u32>>,
    pairs: BTreeMap<u32, String>,
    kinds: Vec<Kind>,
    unnamed: Vec<Unnamed>,
    tagged: Vec<Tagged>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Kind {
    Unit,
    One(u64),
    Two(bool, String),
    Named { from: i64, to: Option<Box<Kind>> },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Unnamed {
    Number(i64),
    Text(String),
    Maybe(Option<bool>),
    Kinds(Vec<Kind>),
    Three(u8, u8, u8),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "is")]
enum Tagged {
    Empty,
    Point { x: i32, y: Kind },
}

fn assert_round_trip<T: Serialize + DeserializeOwned + PartialEq + Debug>(value: &T) -> Vec<u8> {
    let mut bytes = Vec::new();
    write_compact(&mut bytes, value);
    assert_eq!(read::<T>(&bytes).as_ref(), Ok(value), "{bytes:02x?}");
    bytes
}

fn kind() -> impl Strategy<Value = Kind> {
    let leaf = prop_oneof![
        Just(Kind::Unit),
        any::<u64>().prop_map(Kind::One),
        (any::<bool>(), ".{0,9}").prop_map(|(a, b)| Kind::Two(a, b)),
    ];
    leaf.prop_recursive(3, 8, 1, |kind| {
        (any::<i64>(), prop::option::of(kind))
            .prop_map(|(from, to)| Kind::Named { from, to: to.map(Box::new) })
    })
}

fn everything() -> impl Strategy<Value = Everything> {
    let unnamed = prop_oneof![
        any::<i64>().prop_map(Unnamed::Number),
        ".{0,9}".prop_map(Unnamed::Text),
        any::<Option<bool>>().prop_map(Unnamed::Maybe),
        prop::collection::vec(kind(), 0..3).prop_map(Unnamed::Kinds),
        any::<(u8, u8, u8)>().prop_map(|(a, b, c)| Unnamed::Three(a, b, c)),
    ];
    let tagged =
        prop_oneof![Just(Tagged::Empty), (any::<i32>(), kind()).prop_map(|(x, y)| Tagged::Point { x, y })];
    let plain = (any::<(u8, i16, u32, i64, u64, i128, u128)>(), -1e300..1e300, any::<char>(), ".{0,200}");
    let nested = (
        any::<Option<Option<u32>>>(),
        prop::collection::btree_map(any::<u32>(), ".{0,5}", 0..4),
        prop::collection::vec(kind(), 0..4),
        prop::collection::vec(unnamed, 0..4),
        prop::collection::vec(tagged, 0..3),
    );
    (plain, nested).prop_map(|((numbers, fraction, letter, text), (maybe, pairs, kinds, unnamed, tagged))| {
        Everything { numbers, fraction, letter, text, nothing: (), maybe, pairs, kinds, unnamed, tagged }
    })
}

proptest! {
    #[test]
    fn what_is_written_is_read_back(value in everything()) {
        prop_assert_eq!(assert_round_trip(&value)[0], COMPACT);
        let mut named = Vec::new();
        write(&mut named, &value);
        prop_assert_eq!(read(&named), Ok(value));
    }

    /// A flipped bit or a truncation gives an error or another value, but never a panic.
    #[test]
    fn damage_does_no_harm(value in everything(), bit in 0usize..10_000, cut in 0usize..1_000) {
        let mut bytes = Vec::new();
        if cut % 2 == 0 { write_compact(&mut bytes, &value) } else { write(&mut bytes, &value) }
        let bit = bit % (bytes.len() * 8);
        bytes[bit / 8] ^= 1 << (bit % 8);
        let _ = read::<Everything>(&bytes);
        bytes.truncate(cut % bytes.len());
        let _ = read::<Everything>(&bytes);
    }

    #[test]
    fn noise_is_refused_or_read(bytes in prop::collection::vec(any::<u8>(), 0..60)) {
        let compact: Vec<u8> = std::iter::once(COMPACT).chain(bytes).collect();
        let _ = read::<Everything>(&compact);
        let _ = read::<Vec<Unnamed>>(&compact);
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Gaps {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    a: Option<u32>,
    b: f64,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Flat {
    kinds: Vec<Kind>,
    #[serde(flatten)]
    gaps: Gaps,
}

/// A field that is left out would move the others to wrong places.
#[test]
fn a_record_that_leaves_out_fields_is_written_with_names() {
    let bytes = assert_round_trip(&Gaps { a: None, b: 0.5 });
    assert_eq!(bytes[..5], [COMPACT, OPEN_MAP, TEXT, 1, b'b']);
    assert_eq!(bytes.last(), Some(&END));
    assert_eq!(assert_round_trip(&Gaps { a: Some(1), b: 0.5 })[..2], [COMPACT, LIST]);
    // The length of a flattened struct is not known beforehand.
    let kinds = vec![Kind::Unit, Kind::Two(true, "two".into()), Kind::Named { from: -1, to: None }];
    assert_round_trip(&Flat { kinds, gaps: Gaps { a: None, b: -1.5 } });
}

#[test]
fn extremes_are_read_back() {
    assert_round_trip(&(u128::MAX, i128::MIN, i64::MIN, u64::MAX, 191u8, 192u8, f64::MIN_POSITIVE, f32::MAX));
    assert_round_trip(&(vec![(); 3], "\u{10ffff}", '\0').0);
}

/// The inputs are a list with a huge declared length, and deeply nested lists.
#[test]
fn absurd_lengths_and_depths_are_refused() {
    let endless = [COMPACT, LIST, 0xff, 0xff, 0xff, 0xff, 0x0f];
    assert!(read::<Vec<()>>(&endless).is_err());
    #[derive(Debug, Deserialize)]
    struct Nest(#[expect(dead_code, reason = "only its depth counts")] Vec<Nest>);
    for form in [COMPACT, b'n'] {
        let deep: Vec<u8> = std::iter::once(form).chain([LIST, 1].repeat(100_000)).collect();
        assert!(read::<Nest>(&deep).is_err());
    }
}

proptest! {
    #[test]
    fn json_is_read_as_by_serde_json(mut everything in everything(), gaps in any::<Option<u8>>()) {
        // JSON has no more than 64 bits.
        let (_, _, _, signed, unsigned, wide, wider) = &mut everything.numbers;
        (*wide, *wider) = ((*signed).into(), (*unsigned).into());
        let value = serde_json::json!({
            "everything": everything,
            "gaps": { "b": 2, "a": gaps, "unknown": [everything] },
            "tuples": { "-5": [1, "a"] },
        });
        #[derive(Debug, PartialEq, Deserialize)]
        struct All {
            everything: Everything,
            gaps: Gaps,
            tuples: BTreeMap<i8, (u8, char)>,
        }
        let read: All = from_json(&value).expect("it is one");
        prop_assert_eq!(&read, &from_json_text::<All>(value.to_string().as_bytes()).expect("it is one"));
        prop_assert_eq!(read, serde_json::from_value::<All>(value).expect("it is one"));
    }
}

#[test]
fn json_text_has_lists_and_maps_of_any_length() {
    for length in [0, 1, 127, 128, 20_000] {
        let value = (BTreeMap::from_iter((0..length).map(|key| (key, vec![-1.5]))), vec![true; length]);
        let text = serde_json::to_vec(&value).expect("it has a JSON form");
        assert_eq!(from_json_text(&text).ok(), Some(value));
    }
    assert!(from_json_text::<Vec<u8>>(b"[1] 2").is_err());
}

#[test]
fn json_of_another_type_is_refused() {
    use serde_json::json;
    let refused = |why: serde_json::Result<Vec<Kind>>| why.expect_err("it is refused").to_string();
    assert_eq!(refused(from_json(&json!([{ "One": "1" }]))), "a text is not expected here");
    assert_eq!(
        refused(from_json(&json!([{ "One": 1, "Unit": null }]))),
        "a variant is one name, and what it holds"
    );
    assert_eq!(refused(from_json(&json!([{ "Named": { "to": null } }]))), "missing field `from`");
    assert!(refused(from_json(&json!(["Four"]))).starts_with("unknown variant `Four`"));
}

proptest! {
    #[test]
    fn the_length_as_json_is_that_of_the_text(
        everything in everything(),
        names in prop::collection::btree_map("\\PC*|[\\x00-\\x1f\"\\\\]*", any::<u8>(), 0..4),
        keys in prop::collection::btree_map(any::<i32>(), any::<bool>(), 0..4),
        gaps in prop::collection::vec((any::<Option<u32>>(), any::<f64>()).prop_map(|(a, b)| Gaps { a, b }), 0..3),
        fractions in any::<(f32, f64)>(),
    ) {
        let value = (everything, names, keys, gaps, fractions, ((), BTreeMap::<String, u8>::new()));
        prop_assert_eq!(json_length(&value), serde_json::to_string(&value).expect("JSON").len() as u64);
    }
}

#[test]
fn the_structs_of_the_standard_library_read_back() {
    let value = (std::time::Duration::new(3, 4), std::time::UNIX_EPOCH, 1..2, 3..=4, 5.., ..6);
    let mut bytes = Vec::new();
    write_compact(&mut bytes, &value);
    assert_eq!(read(&bytes).ok(), Some(value));
}
