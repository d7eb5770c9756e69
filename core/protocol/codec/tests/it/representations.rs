//! Whatever survives `serde_json` is carried in each of serde's representations, and so is much that JSON
//! cannot express.
use std::{collections::BTreeMap, fmt::Debug, net::IpAddr};

use proptest::{collection, option, prelude::*};
use serde::{Deserialize, Deserializer, Serialize};
use synod_protocol_codec::{
    Exact, check_json, from_text_strictly, read, read_compact, read_strictly, to_text, write_exactly,
    write_simulated,
};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Credit {
    credit: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Debit {
    debit: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum External {
    Unit,
    Newtype(Option<i64>),
    Tuple(char, String),
    Struct { amount: u64 },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "kebab-case")]
enum Internal {
    Unit,
    Newtype(Debit),
    Struct { inner: External, address: IpAddr },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "op", content = "with")]
enum Adjacent {
    Unit,
    Newtype(External),
    Tuple(u8, u8),
    Struct { amount: u64 },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Untagged {
    Null,
    Credit(Credit),
    Debit(Debit),
    Text(String),
    /// A binary format hands bytes to `Text`, which takes them.
    Bytes(#[serde(serialize_with = "as_bytes")] Vec<u8>),
    Nested(Adjacent),
}

fn as_bytes<S: serde::Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bytes(bytes)
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Flattened {
    #[serde(flatten)]
    inner: Internal,
    /// This is how a PATCH request tells `null` from an absent field.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    limit: Option<Option<u64>>,
}

fn present<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Option<u64>>, D::Error> {
    Option::deserialize(deserializer).map(Some)
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
struct Transparent(BTreeMap<i32, Untagged>);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Marker;

fn external() -> impl Strategy<Value = External> {
    prop_oneof![
        Just(External::Unit),
        any::<Option<i64>>().prop_map(External::Newtype),
        any::<(char, String)>().prop_map(|(letter, text)| External::Tuple(letter, text)),
        any::<u64>().prop_map(|amount| External::Struct { amount }),
    ]
}

fn internal() -> impl Strategy<Value = Internal> {
    prop_oneof![
        Just(Internal::Unit),
        any::<u64>().prop_map(|debit| Internal::Newtype(Debit { debit })),
        (external(), any::<[u8; 4]>()).prop_map(|(inner, ip)| Internal::Struct { inner, address: ip.into() }),
    ]
}

fn adjacent() -> impl Strategy<Value = Adjacent> {
    prop_oneof![
        Just(Adjacent::Unit),
        external().prop_map(Adjacent::Newtype),
        any::<(u8, u8)>().prop_map(|(one, other)| Adjacent::Tuple(one, other)),
        any::<u64>().prop_map(|amount| Adjacent::Struct { amount }),
    ]
}

/// JSON cannot tell bytes from a list, so only these variants are carried beside a value that needs a binary
/// form.
fn untagged_without_bytes() -> impl Strategy<Value = Untagged> {
    prop_oneof![
        Just(Untagged::Null),
        any::<u64>().prop_map(|credit| Untagged::Credit(Credit { credit })),
        any::<u64>().prop_map(|debit| Untagged::Debit(Debit { debit })),
        any::<String>().prop_map(Untagged::Text),
        adjacent().prop_map(Untagged::Nested),
    ]
}

fn untagged() -> impl Strategy<Value = Untagged> {
    // A list of one number would be a `Credit`, also in JSON.
    prop_oneof![4 => untagged_without_bytes(), 1 => "[a-z]{2,5}".prop_map(|text| Untagged::Bytes(text.into()))]
}

fn flattened() -> impl Strategy<Value = Flattened> {
    (internal(), option::of(any::<Option<u64>>())).prop_map(|(inner, limit)| Flattened { inner, limit })
}

/// Sends the value through a real log, a call and a simulated disk.
fn assert_carried<T: Exact + Debug>(value: &T) {
    let mut bytes = Vec::new();
    write_exactly(&mut bytes, value).expect("a form carries it");
    assert_eq!(read::<T>(&bytes).as_ref(), Ok(value));
    assert_eq!(read_strictly::<T>(&bytes).as_ref(), Ok(value));

    let text = to_text(value).expect("a form carries it");
    serde_json::from_str::<serde::de::IgnoredAny>(&text).expect("the text is JSON");
    assert_eq!(from_text_strictly::<T>(&text).as_ref(), Ok(value));

    bytes.clear();
    write_simulated(&mut bytes, value).expect("a form carries it");
    assert_eq!(read_compact::<T>(&bytes).as_ref(), Ok(value));
}

fn assert_carried_like_json<T: Exact + Debug>(value: &T) {
    let json = serde_json::to_string(value).expect("it is JSON");
    assert_eq!(serde_json::from_str::<T>(&json).ok().as_ref(), Some(value), "the test's value survives JSON");
    assert_carried(value);
}

proptest! {
    #[test]
    fn each_representation_of_an_enum_is_carried(all in (external(), internal(), adjacent(), untagged())) {
        assert_carried_like_json(&all.0);
        assert_carried_like_json(&all.1);
        assert_carried_like_json(&all.2);
        assert_carried_like_json(&all.3);
        assert_carried_like_json(&all);
    }

    #[test]
    fn each_representation_of_a_struct_is_carried(
        flattened in flattened(),
        map in collection::btree_map(any::<i32>(), untagged(), 0..4),
        wide in any::<(u128, i128)>(),
    ) {
        assert_carried_like_json(&flattened);
        assert_carried_like_json(&(Transparent(map), Marker));
        assert_carried_like_json(&wide);
    }

    #[test]
    fn every_finite_float_survives_json(floats in any::<(f32, f64)>()) {
        prop_assert_eq!(check_json(&floats), Ok(()));
        assert_carried(&(floats, f64::INFINITY));
    }

    #[test]
    fn what_json_cannot_express_is_carried_too(
        map in collection::btree_map(any::<(u8, u8)>(), (internal(), untagged_without_bytes()), 0..4),
        nested in any::<Option<Option<Option<()>>>>(),
    ) {
        assert_carried(&map);
        assert_carried(&nested);
    }
}

#[test]
fn a_value_that_looks_like_a_binary_form_is_carried() {
    let binary = to_text(&Some(None::<u8>)).expect("a form carries it");
    assert_eq!(binary, r#"{"synod.binary":"6e0201"}"#);
    assert_carried(&serde_json::from_str::<BTreeMap<String, String>>(&binary).expect("it is a map"));
}

#[test]
fn the_deepest_json_is_carried_inside_a_record() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Nest(Vec<Option<Nest>>);
    let deepest: Nest = serde_json::from_str(&("[".repeat(127) + &"]".repeat(127))).expect("it is JSON");
    assert_carried(&vec![vec![vec![deepest]]]);
}

#[test]
fn a_value_that_no_form_gives_back_is_refused_and_leaves_no_bytes() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Alike {
        Credit(u64),
        Debit(u64),
    }
    assert_carried(&Alike::Credit(5));
    for write in [write_exactly, write_simulated] {
        let mut bytes = vec![7];
        let why = write(&mut bytes, &Alike::Debit(5)).expect_err("it would become a credit");
        assert!(why.starts_with("it decodes to a different value"), "{why}");
        assert_eq!(bytes, [7]);
    }
}
