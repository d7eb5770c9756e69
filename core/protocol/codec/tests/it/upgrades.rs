//! One version of a program writes a value, and another reads it with the same meaning or names what it does
//! not know.
use std::{
    collections::BTreeSet,
    fmt::Debug,
    sync::atomic::{AtomicUsize, Ordering::Relaxed},
};

use serde::{Deserialize, Serialize};
use synod_protocol_codec::{Exact, read_strictly, write, write_exactly};

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum First {
    Deposit(i64),
    Withdraw(i64),
    Pay { from: u32, to: u32, note: String },
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Second {
    Pay {
        to: u64,
        #[serde(default, skip_serializing_if = "is_zero")]
        fee: u64,
        #[serde(alias = "from")]
        payer: u32,
        memo: Option<String>,
        note: Option<String>,
    },
    Deposit(i64),
    Refund(i64),
    Withdraw(i64),
}

fn is_zero(fee: &u64) -> bool {
    *fee == 0
}

/// Returns what the other version reads from JSON, and from the binary form.
fn read_by<Other: Exact + Debug>(value: &impl Exact) -> [Result<Other, String>; 2] {
    let (mut json, mut binary) = (Vec::new(), Vec::new());
    write_exactly(&mut json, value).expect("it is carried");
    write(&mut binary, value);
    assert_eq!([json[0], binary[0]], *b"jn");
    [read_strictly(&json), read_strictly(&binary)]
}

fn assert_names<T: Debug>(results: impl IntoIterator<Item = Result<T, String>>, name: &str) {
    for result in results {
        let why = result.expect_err("it is refused");
        assert!(why.contains(name), "{why}");
    }
}

#[test]
fn a_later_version_may_reorder_add_widen_and_alias() {
    assert_eq!(read_by(&First::Withdraw(30)), [Ok(Second::Withdraw(30)), Ok(Second::Withdraw(30))]);
    let pay = || Ok(Second::Pay { to: 2, fee: 0, payer: 1, memo: None, note: Some("rent".into()) });
    assert_eq!(read_by(&First::Pay { from: 1, to: 2, note: "rent".into() }), [pay(), pay()]);
}

#[test]
fn an_unknown_variant_a_missing_field_and_another_type_are_named() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum Changed {
        Pay { from: u32, to: String, note: String },
    }
    assert_names(read_by::<First>(&Second::Refund(5)), "unknown variant `Refund`");
    let renamed = Second::Pay { to: 2, fee: 0, payer: 1, memo: None, note: Some(String::new()) };
    assert_names(read_by::<First>(&renamed).into_iter().take(1), "missing field `from`");
    let [json, binary] = read_by::<Changed>(&First::Pay { from: 1, to: 2, note: String::new() });
    assert_names([json], r#""to":2"#);
    assert_names([binary], "at `to`");
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Old {
    amount: u64,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct New {
    amount: u64,
    fee: Option<u64>,
}

#[test]
fn an_unknown_field_is_refused_unless_it_is_null() {
    assert_names(read_by::<Old>(&New { amount: 5, fee: Some(1) }), "unknown field `fee`");
    assert_eq!(read_by(&New { amount: 5, fee: None }), [Ok(Old { amount: 5 }), Ok(Old { amount: 5 })]);
}

/// Serde reads these types from a buffer of its own, where the deserializer does not see what is ignored.
#[test]
fn an_unknown_field_is_found_in_tagged_untagged_and_flattened_types() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Tagged<T> {
        Pay(T),
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Untagged<T> {
        Pay(T),
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Flattened<T> {
        #[serde(flatten)]
        pay: T,
    }
    let new = || New { amount: 5, fee: Some(1) };
    let [tagged, _] = read_by::<Vec<Tagged<Old>>>(&vec![Tagged::Pay(new())]);
    let [untagged, _] = read_by::<Untagged<Old>>(&Untagged::Pay(new()));
    let [flattened, _] = read_by::<Flattened<Old>>(&Flattened { pay: new() });
    assert_names([tagged.map(drop), untagged.map(drop), flattened.map(drop)], "unknown field `fee`");
}

#[test]
fn a_field_that_the_type_itself_only_writes_is_no_error() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Labelled {
        #[serde(skip_deserializing)]
        label: u8,
    }
    assert_eq!(read_by(&Labelled { label: 0 }), [Ok(Labelled { label: 0 }), Ok(Labelled { label: 0 })]);
}

#[test]
fn a_field_that_is_only_written_does_not_stand_in_the_way_of_a_change() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Before {
        total: String,
        amount: u64,
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct After {
        amount: u64,
        fee: Option<u64>,
        #[serde(skip_deserializing)]
        total: String,
    }
    let after = || Ok(After { amount: 5, fee: None, total: String::new() });
    assert_eq!(read_by(&Before { total: "5".into(), amount: 5 }), [after(), after()]);
}

#[test]
fn a_variant_that_other_would_take_is_refused_and_an_alias_is_not() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Before {
        #[serde(alias = "Shut")]
        Close,
        #[serde(other)]
        Other,
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum After {
        Shut,
        Freeze,
    }
    let ([alias, _], [unknown, _]) = (read_by(&After::Shut), read_by::<Before>(&After::Freeze));
    assert_eq!(alias, Ok(Before::Close));
    assert_names([unknown], "unknown variant `Freeze`");
}

#[test]
fn a_set_that_comes_back_in_another_order_is_decoded_once() {
    static DECODES: AtomicUsize = AtomicUsize::new(0);

    #[derive(Serialize)]
    struct Counted;

    impl<'de> Deserialize<'de> for Counted {
        fn deserialize<D: serde::Deserializer<'de>>(reader: D) -> Result<Counted, D::Error> {
            DECODES.fetch_add(1, Relaxed);
            <()>::deserialize(reader).map(|()| Counted)
        }
    }

    let text = br#"j[null,[["d","c"],["b","a"]]]"#;
    read_strictly::<(Counted, BTreeSet<BTreeSet<String>>)>(text).expect("nothing is unknown");
    assert_eq!(DECODES.load(Relaxed), 1);
}

#[test]
fn an_f32_refuses_a_binary_number_that_it_would_round() {
    let as_f32 = |number: f64| {
        let mut binary = Vec::new();
        write(&mut binary, &number);
        synod_protocol_codec::read::<f32>(&binary).ok()
    };
    assert_eq!([0.1, 0.1_f32.into()].map(as_f32), [None, Some(0.1)]);
}
