//! Keys with versions, and writes that answer the old value.
//!
//! In the labs of MIT 6.5840, `Op` 0 is a get and 1 a put. Jepsen's events have values of the form
//! `[key [version value]]` here.
use insta::assert_snapshot;
use proptest::prelude::*;
use synod_linearizability::{
    Consistency, DataType, History, HistoryBuilder, Op, Operation, Options, Output, ReadOptions, Value,
    check_consistency,
};

use crate::{
    expect,
    fields::{events, porcupine},
    is_linearizable, read, refused,
};

#[test]
fn the_put_of_the_labs_has_a_version() {
    let put = |value: &str, version: u32, error: &str| {
        (
            format!("'Op':1,'Value':'{value}','Version':{version}"),
            format!("'Value':'','Version':0,'Err':'{error}'"),
        )
    };
    let get = |value: &str, version: u32, error: &str| {
        (
            "'Op':0,'Value':'','Version':0".to_owned(),
            format!("'Value':'{value}','Version':{version},'Err':'{error}'"),
        )
    };
    let check = |operations: &[(String, String)], expected| {
        let operations = operations.iter().map(|(input, output)| (&**input, &**output));
        expect(&porcupine(&operations.collect::<Vec<_>>()), expected);
    };

    check(&[get("", 0, "ErrNoKey"), put("a", 3, "ErrNoKey"), put("a", 0, "OK"), get("a", 1, "OK")], "✓");
    for (next, expected) in [
        (get("", 0, "ErrNoKey"), "✗"),
        (get("a", 2, "OK"), "✗"),
        (put("b", 0, "OK"), "✗"),
        (put("b", 1, "OK"), "✓"),
        (put("b", 0, "ErrVersion"), "✓"),
        (put("b", 1, "ErrVersion"), "✗"),
        (put("b", 2, "ErrNoKey"), "✗"),
    ] {
        check(&[put("a", 0, "OK"), next], expected);
    }

    // A put that may have taken effect did if its version was right.
    check(&[put("a", 0, "ErrMaybe"), put("b", 0, "ErrMaybe"), get("a", 1, "OK")], "✓");
    check(&[put("a", 0, "ErrMaybe"), put("b", 0, "ErrMaybe"), get("b", 1, "OK")], "✗");
    check(&[put("a", 0, "ErrWrongLeader"), get("", 0, "ErrNoKey")], "✓");
    assert_snapshot!(refused(&porcupine(&[("'Op':'put','Value':'a','Version':3", "")])), @"line 1: `Version` of this `put` is 3, which may change the verdict; pass --column Version=version --operation put=put-if-version if it counts the earlier writes of its key; if it makes no difference, pass --column Version=ignore");
}

#[test]
fn versions_are_judged_in_other_formats() {
    let table = "client,op,key,value,version,ok,start,end\n1,put-if-version,x,a,0,true,1,2\n1,get-versioned,x,a,1,true,3,4\n";
    expect(table, "✓");
    expect(&table.replace("a,1", "a,2"), "✗");
    let history = read(table);
    let again = History::read_jsonl(history.to_jsonl().as_bytes()).expect("a history");
    assert!(again.operations().eq(history.operations()));

    let jepsen = |swapped: &str, read: &str| {
        let swapped = format!(":value [0 [{swapped} [3 4]]]");
        let read = format!(":value [0 [{read} 4]]");
        events(&[
            ("write", "[0 [nil 3]]", ":value [0 [1 3]]"),
            ("cas", "[0 [nil [3 4]]]", &swapped),
            ("read", "[0 [nil nil]]", &read),
        ])
    };
    expect(&jepsen("2", "2"), "✓");
    expect(&jepsen("2", "1"), "✗");
    expect(&jepsen("3", "3"), "✗");
    let plain = History::read(&jepsen("3", "3"), &ReadOptions::default().data_type(DataType::CasRegister))
        .expect("a history");
    assert!(is_linearizable(&plain));
    assert_snapshot!(plain.remarks_on_answers()[0], @"versions are not checked, because the data type that was named has none");
}

/// A call, its length, whether it is answered, the kind of operation, and two small numbers.
type RandomOp = (u64, u64, bool, u8, i64, i64);

fn random_ops() -> impl Strategy<Value = Vec<RandomOp>> {
    prop::collection::vec((0..8_u64, 0..6_u64, prop::bool::weighted(0.8), 0..4_u8, 0..3_i64, 0..3_i64), 1..7)
}

/// Returns a history of registers that start with 0, in which `make` says what each operation asks and is
/// answered.
fn history(
    random_ops: &[RandomOp],
    data_type: DataType,
    make: impl Fn(&RandomOp) -> (Op, Output),
) -> History {
    let mut builder = HistoryBuilder::default().data_type(data_type).initial(0.into());
    for (client, random_op @ &(call, length, is_answered, ..)) in (0..).zip(random_ops) {
        let (op, output) = make(random_op);
        let operation = Operation::called(client, call, op);
        builder
            .push(if is_answered { operation.returned(call + length, output) } else { operation })
            .expect("an operation");
    }
    builder.finish().expect("a history")
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    /// With its response it is a swap that succeeded, and without one a write.
    #[test]
    #[ignore = "slow"]
    fn a_get_and_set_agrees_with_a_swap(random_ops in random_ops()) {
        let [own, swaps] = [true, false].map(|is_own| history(&random_ops, DataType::CasRegister, |&(_, _, is_answered, kind, old, new)| {
            match kind {
                0 => (Op::Read, Output::Value(old.into())),
                1 => (Op::Write(new.into()), Output::Null),
                _ if is_own => (Op::GetAndSet(new.into()), Output::Value(old.into())),
                _ if is_answered => (Op::cas(old, new), Output::Bool(true)),
                _ => (Op::Write(new.into()), Output::Null),
            }
        }));
        prop_assert_eq!(is_linearizable(&own), is_linearizable(&swaps));
        for model in [Consistency::Sequential, Consistency::Causal] {
            let holds = |history| check_consistency(history, model, &Options::default()).holds();
            prop_assert_eq!(holds(&own), holds(&swaps));
        }
    }

    /// If each value is the version that it makes, a put with a version is a swap to the next number.
    #[test]
    fn a_put_with_a_version_agrees_with_a_swap(random_ops in random_ops()) {
        let own = history(&random_ops, DataType::VersionedKeyValue, |&(.., kind, version, _)| match kind {
            0 => (Op::GetVersioned, Output::Array(vec![Value::from(version); 2])),
            _ => (Op::PutIfVersion { value: (version + 1).into(), version }, Output::Bool(kind > 1)),
        });
        let swaps = history(&random_ops, DataType::CasRegister, |&(.., kind, version, _)| match kind {
            0 => (Op::Read, Output::Value(version.into())),
            _ => (Op::cas(version, version + 1), Output::Bool(kind > 1)),
        });
        prop_assert_eq!(is_linearizable(&own), is_linearizable(&swaps));
    }
}
