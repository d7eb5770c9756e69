//! Keys with names: against a plain map, in listings, in snapshots and in histories.
//!
//! The store maps each name to a numeric key: a plain decimal below 2⁶³ to itself, and any other text to a
//! hash from 2⁶³ on. A hashed key that was written only by number counts as `unnamed` in a listing.
use std::{
    collections::BTreeMap,
    hash::{BuildHasher, RandomState},
};

use proptest::prelude::*;
use serde_json::{from_str, to_string};
use synod_kv::{Command, Name, Op, Output, Page, Refusal, Snapshot, Store, Value, operation};
use synod_linearizability::{History, Options, Verdict, check};
use synod_protocol::{ClientId, StateMachine, Time};

fn text(text: &str) -> Value {
    Value::Text(text.into())
}

fn list(prefix: &str, after: Option<&str>, limit: u32) -> Command {
    Command::List { prefix: prefix.into(), after: after.map(Into::into), limit }
}

fn page(store: &Store, listing: &Command) -> Page {
    let Output::Page(page) = store.query(listing) else { panic!("{listing} gives a page") };
    *page
}

fn any_command() -> impl Strategy<Value = (String, Op)> {
    let value = || "[xy]".prop_map(Value::Text);
    let op = prop_oneof![
        Just(Op::Get),
        Just(Op::Delete),
        value().prop_map(Op::Put),
        "[xy]?".prop_map(Op::Append),
        (proptest::option::of(value()), value()).prop_map(|(from, to)| Op::Cas { from, to }),
    ];
    ("[019aé]{0,3}", op)
}

fn check_linearizability(calls: &[(Command, Output)]) -> Verdict {
    let operations = calls.iter().zip(0u32..).map(|((command, output), nth)| {
        let at = 10 * u64::from(nth);
        operation(ClientId(1), command, Time(at), Some((Time(at + 5), output)))
    });
    check(&History::new(operations.collect::<Vec<_>>()).expect("one after the other"), &Options::default())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    #[ignore = "slow"]
    fn the_store_is_a_sorted_map_of_names(
        commands in proptest::collection::vec(any_command(), 0..100),
        prefix in "[01a]?",
        limit in 1..5u32,
    ) {
        let (mut store, mut map, mut calls) = (Store::default(), BTreeMap::new(), Vec::new());
        for (name, op) in commands {
            let old = map.remove(&name).map(|old: String| Value::Text(old));
            let (new, expected) = match (&op, old) {
                (Op::Get, old) => (old.clone(), Output::Value(old)),
                (Op::Delete, _) => (None, Output::Done),
                (Op::Put(value), _) => (Some(value.clone()), Output::Done),
                (Op::Append(more), Some(Value::Text(old))) => (Some(Value::Text(old + more)), Output::Done),
                (Op::Append(more), _) => (Some(text(more)), Output::Done),
                (Op::Cas { from, to }, old) if *from == old => (Some(to.clone()), Output::Set(true)),
                (Op::Cas { .. }, old) => (old, Output::Set(false)),
            };
            // The checker's model cannot express a failed compare-and-set that expected an absent key.
            let is_modelled = !matches!((&op, &expected), (Op::Cas { from: None, .. }, Output::Set(false)));
            let (command, before) = (Command::named(&name, op), store.clone());
            if let Some(Value::Text(new)) = new {
                map.insert(name, new);
            }
            prop_assert_eq!(&store.apply(&command), &expected);
            prop_assert!(!Store::is_read_only(&command) || store == before);
            for read in [list(&prefix, None, 0), Command::named(&prefix, Op::Get), Command::Get { key: 1 }] {
                prop_assert!(Store::is_read_only(&read));
                prop_assert!(Store::interferes(&command, &read) || store.query(&read) == before.query(&read));
            }
            calls.extend(is_modelled.then_some((command, expected)));
        }
        prop_assert!(matches!(check_linearizability(&calls), Verdict::Linearizable { .. }), "{:?}", check_linearizability(&calls));

        let mut listed: Vec<String> = Vec::new();
        for _ in 0..=map.len() {
            let page = page(&store, &list(&prefix, listed.last().map(String::as_str), limit));
            prop_assert!(page.unnamed == 0 && (!page.more || page.names.len() == limit as usize));
            listed.extend(page.names);
            if !page.more {
                break;
            }
        }
        prop_assert_eq!(listed, map.keys().filter(|name| name.starts_with(&prefix)).cloned().collect::<Vec<_>>());

        let stored = |name: &str| if Name::from(name).key() < 1 << 63 { 0 } else { name.len() };
        let bytes = map.iter().map(|(name, value)| (stored(name) + value.len()) as u64 + Store::BYTES_PER_KEY);
        let bytes: u64 = bytes.sum();
        let written = store.write_snapshot(serde_json::value::Serializer)?.to_string();
        prop_assert_eq!(&written, &to_string(&store.snapshot())?);
        let copies = [Store::restore(&from_str(&written)?), from_str(&to_string(&store)?)?];
        for copy in copies.iter().chain([&store]) {
            prop_assert_eq!((copy, copy.bytes()), (&store, bytes));
            prop_assert_eq!(page(copy, &list("", None, 0)), page(&store, &list("", None, 0)));
        }
    }
}

/// The hashes are those of Python's `hashlib`, at the lengths where the padding changes.
#[test]
fn a_name_always_stands_for_the_same_key() {
    for (length, key) in [
        (0, 0xe3b0_c442_98fc_1c14),
        (55, 0x9f43_90f8_d30c_2dd9),
        (56, 0xb354_39a4_ac6f_0948),
        (64, 0xffe0_54fe_7ae0_cb6d),
        (200, 0xc2a9_08d9_8f5d_f987),
    ] {
        assert_eq!(Name::from("a".repeat(length).as_str()).key(), key, "{length}");
    }
    assert_eq!(["0", "9223372036854775807"].map(|name| Name::from(name).key()), [0, (1 << 63) - 1]);
    for name in ["07", "00", "+7", "-7", "9223372036854775808"] {
        assert!(Name::from(name).key() >= 1 << 63, "{name}");
    }
}

#[test]
fn a_write_by_name_takes_over_an_old_key() {
    let key = Name::from("old").key();
    let cas = Op::Cas { from: Some(text("a")), to: text("ab") };
    for op in [Op::Put(text("ab")), Op::Append("b".into()), cas] {
        let mut store = Store::default();
        store.apply(&Command::Put { key, value: text("a") });
        assert_eq!(store.apply(&Command::named("old", Op::Get)), Output::Value(Some(text("a"))));
        assert_eq!(page(&store, &list("", None, 0)), Page { unnamed: 1, ..Page::default() });
        store.apply(&Command::named("old", op));
        assert_eq!((store.len(), store.get(key)), (1, Some(&text("ab"))));
        assert_eq!(page(&store, &list("", None, 0)), Page { names: vec!["old".into()], ..Page::default() });
        store.apply(&Command::Delete { key });
        assert_eq!((page(&store, &list("", None, 0)), store.bytes()), (Page::default(), 0));
    }
}

#[test]
fn pages_and_values_are_bounded() {
    let mut store = Store::default();
    for nth in 0..1_100 {
        store.apply(&Command::Put { key: nth, value: text("") });
        store.apply(&Command::named(&format!("long{nth:01020}"), Op::Put(text(""))));
    }
    for (prefix, names) in [("", Page::MAX_NAMES), ("long", Page::MAX_BYTES / 1_024)] {
        let page = page(&store, &list(prefix, None, u32::MAX));
        assert_eq!((page.names.len(), page.more), (names, true));
    }
    let limit = Store::MAX_VALUE_BYTES;
    let mut append = |length| store.apply(&Command::named("a", Op::Append("x".repeat(length))));
    assert_eq!(append(limit as usize), Output::Done);
    assert_eq!(append(1), Output::Refused(Refusal::ValueTooLong { limit }));
}

#[test]
fn a_store_without_names_is_written_and_hashed_as_a_plain_map() {
    let map = BTreeMap::from([(1, Value::Number(-5)), (u64::MAX, text("a"))]);
    let pairs = Vec::from_iter(map.clone());
    let store = Store::restore(&serde_json::from_str::<Snapshot>(&to_string(&pairs).unwrap()).unwrap());
    let frozen = StateMachine::snapshot(&store);
    let hasher = RandomState::new();
    assert_eq!(to_string(&store).unwrap(), r#"{"map":{"1":-5,"18446744073709551615":"a"}}"#);
    assert_eq!(to_string(&frozen).unwrap(), to_string(&pairs).unwrap());
    assert_eq!(format!("{store:?} {frozen:?}"), format!("Store {{ map: {map:?} }} Snapshot({pairs:?})"));
    assert_eq!(hasher.hash_one(&store), hasher.hash_one(&map));
    assert_eq!(hasher.hash_one(&frozen), hasher.hash_one(&pairs));
    assert!(size_of::<Command>() <= 56 && size_of::<Output>() <= 24, "the simulator copies many of these");
}

#[test]
fn a_history_shows_an_absent_key_that_is_set_twice() {
    let create = |to| (Command::named("lock", Op::Cas { from: None, to: text(to) }), Output::Set(true));
    assert!(matches!(check_linearizability(&[create("a"), create("b")]), Verdict::NotLinearizable(_)));
}

#[test]
fn a_history_with_a_call_that_the_model_cannot_express_never_holds() {
    let holds = |calls: &[(Command, Option<Output>)]| {
        let operations = calls.iter().zip(0u32..).map(|((command, output), nth)| {
            let at = 10 * u64::from(nth);
            operation(ClientId(nth), command, Time(at), output.as_ref().map(|output| (Time(at + 5), output)))
        });
        History::new(operations)
            .is_ok_and(|history| matches!(check(&history, &Options::default()), Verdict::Linearizable { .. }))
    };
    let get = Command::named("a", Op::Get);
    let put = Command::named("a", Op::Put(text("x")));
    let create = Command::named("a", Op::Cas { from: None, to: text("y") });
    let empty = Output::Page(Box::default());
    let refused = Output::Refused(Refusal::NameCollides);
    let written = (put.clone(), Some(Output::Done));
    let reads = |value: Option<Value>| (get.clone(), Some(Output::Value(value)));

    assert!(holds(&[(put.clone(), Some(refused.clone())), reads(None), written.clone()]));
    assert!(!holds(&[(put.clone(), Some(refused.clone())), reads(Some(text("x")))]));
    assert!(!holds(&[(create.clone(), Some(Output::Set(false)))]), "the key is absent");
    assert!(!holds(&[written.clone(), (create, None), reads(Some(text("y")))]), "the key is taken");
    for (command, output) in [(list("", None, 0), empty.clone()), (put, empty), (get.clone(), refused)] {
        assert!(!holds(&[written.clone(), (command.clone(), Some(output))]), "{command}");
    }
}

#[test]
fn the_image_of_a_large_store_shares_its_values_and_reads_back_as_itself() {
    let mut replicated = synod_protocol::Replicated::<Store>::default();
    let put = Command::named("large", Op::Put(Value::Text("x".repeat(2 << 20))));
    replicated.apply(synod_protocol::ClientId(1), 1, &put);
    let image = replicated.image();
    let copy = synod_protocol::Replicated::restore(&image);
    let [ours, theirs] =
        [&replicated, &copy].map(|it| it.state_machine().get(put.key()).expect("it was put"));
    assert!(std::ptr::eq(ours, theirs));
    assert!(from_str::<synod_protocol::Image<Store>>(&to_string(&image).unwrap()).unwrap() == image);
}
