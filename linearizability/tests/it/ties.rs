//! Coarse clocks: a client's next call may have the time of its last response, and still comes after it.
//!
//! Such a call is a *tie*.
use insta::assert_snapshot;
use synod_linearizability::{
    DataType, History, Op, Operation, Options, OrderError, Output, Verdict, check,
    generate::{Random, Workload, operations, unique_operations},
    verify,
};

use crate::{
    brute_force,
    custom::{CasRegister, calls, verified_verdict},
    is_linearizable, of_type,
};

fn write(client: u64, (call, end): (u64, u64), value: i64) -> Operation {
    Operation::called(client, call, Op::Write(value.into())).returned(end, Output::Null)
}

fn read(client: u64, (call, end): (u64, u64), found: impl Into<Output>) -> Operation {
    Operation::called(client, call, Op::Read).returned(end, found.into())
}

const NOTHING: Option<synod_linearizability::Value> = None;

fn found_value(value: i64) -> Output {
    Output::Value(value.into())
}

fn are_linearizable(operations: impl IntoIterator<Item = Operation>) -> bool {
    is_linearizable(&History::new(operations).expect("well formed"))
}

#[test]
fn a_client_sees_its_own_write_within_one_millisecond() {
    assert!(!are_linearizable([write(1, (0, 5), 1), read(1, (5, 6), NOTHING)]));
    assert!(are_linearizable([write(1, (0, 5), 1), read(1, (5, 6), found_value(1))]));
    // All within one moment, in the order of the file.
    assert!(!are_linearizable([write(1, (5, 5), 1), read(1, (5, 5), NOTHING)]));
    assert!(are_linearizable([read(1, (5, 5), NOTHING), write(1, (5, 5), 1)]));
}

#[test]
fn different_clients_are_concurrent_at_one_moment() {
    assert!(are_linearizable([write(1, (0, 5), 1), read(2, (5, 6), NOTHING)]));
    assert!(are_linearizable([write(1, (0, 5), 1), read(2, (5, 6), found_value(1))]));
    // Also with one that is answered and calls again.
    assert!(are_linearizable([write(1, (0, 5), 1), write(1, (5, 9), 2), read(2, (5, 5), NOTHING)]));
    assert!(are_linearizable([write(1, (0, 5), 1), write(1, (5, 9), 2), read(2, (5, 5), found_value(2))]));
}

#[test]
fn two_clients_that_both_call_again_may_do_so_in_either_order() {
    let both = |one: Output, other: Output| {
        are_linearizable([
            write(1, (0, 5), 1),
            read(1, (5, 9), one),
            write(2, (0, 5), 2),
            read(2, (5, 9), other),
        ])
    };
    assert!(both(found_value(1), found_value(2)), "one client did both before the other began");
    assert!(both(found_value(2), found_value(2)) && both(found_value(1), found_value(1)));
    assert!(
        !both(found_value(2), found_value(1)),
        "each would have overwritten the other's value before its own read"
    );
    assert!(!both(Output::Null, found_value(2)));
}

/// No object alone shows what is wrong: whichever client calls last sees the other one's write.
#[test]
fn ties_connect_objects() {
    let put = |client, key| Operation::called(client, 0, Op::Put(1.into())).on(key).returned(5, Output::Null);
    let get = |client, key, found| Operation::called(client, 5, Op::Get).on(key).returned(9, found);
    let both = |one: Output, other: Output| {
        are_linearizable([put(1, "x"), get(1, "y", one), put(2, "y"), get(2, "x", other)])
    };
    assert!(!both(Output::Null, Output::Null));
    assert!(
        both(Output::Null, found_value(1))
            && both(found_value(1), Output::Null)
            && both(found_value(1), found_value(1))
    );
}

#[test]
fn what_a_violation_says_has_the_times_of_the_file() {
    let history = [write(2, (3, 4), 7), write(1, (1000, 1005), 1), read(1, (1005, 1006), found_value(7))];
    let history = History::new(history).expect("well formed");
    let Verdict::NotLinearizable(violation) = check(&history, &Options::default()) else { panic!() };
    assert_snapshot!(violation.reason, @"line 3: client 1 [1005, 1006]: read returned 7, but every valid order of these 3 operations gives 1");
}

#[test]
fn an_order_that_exchanges_a_clients_operations_is_no_linearization() {
    let history = History::new([write(1, (0, 5), 1), write(1, (5, 9), 2)]).expect("well formed");
    assert_eq!(verify(&history, &[0, 1]), Ok(()));
    assert_eq!(verify(&history, &[1, 0]), Err(OrderError::OutOfTurn { later: 1, earlier: 0 }));
}

/// Returns the history on a clock that moves once in this many units.
fn coarse(history: &History, unit: u64) -> Vec<Operation> {
    let coarsened = |mut operation: Operation| {
        operation.call /= unit;
        if let Some(end) = &mut operation.returned {
            end.at /= unit;
        }
        operation
    };
    history.operations().map(coarsened).collect()
}

/// Returns a few operations of few clients, many at the same moment; two thirds of the histories have one
/// replaced response.
fn random_history(data_type: DataType, random: &mut Random) -> History {
    let load = Workload {
        clients: 1 + random.below(3),
        operations: 2 + random.below(7),
        unanswered: random.below(3) / 2,
        keys: random.below(3),
        duration: 10,
        seed: random.next_number(),
    };
    let history = match random.below(2) {
        0 => load.linearizable(data_type, unique_operations(data_type)),
        _ => load.linearizable(data_type, operations(data_type, 3)),
    };

    let mut operations = coarse(&history, 4 + random.below(30));
    if random.below(3) > 0 {
        let mut pick = || random.below(operations.len() as u64) as usize;
        let one = pick();
        let other = pick();
        let answer = operations[other].returned.clone().map(|end| end.output);
        if operations[one].op.name() == operations[other].op.name()
            && let (Some(end), Some(answer)) = (&mut operations[one].returned, answer)
        {
            end.output = match answer {
                Output::Bool(answer) => Output::Bool(!answer),
                answer => answer,
            };
        }
    }
    of_type(data_type, operations)
}

/// Thirteen types; `SYNOD_HISTORIES=100000 cargo test --release -- --include-ignored` checks more.
#[test]
#[ignore = "slow"]
fn histories_with_many_ties_agree_with_brute_force() {
    let asked = std::env::var("SYNOD_HISTORIES").map(|count| count.parse::<u64>().expect("a number"));
    let count = asked.unwrap_or(6_500).div_ceil(DataType::ALL.len() as u64);
    for data_type in DataType::ALL {
        let mut random = Random::new(21);
        let mut linearizable = 0;
        for _ in 0..count {
            let history = random_history(data_type, &mut random);
            let expected = brute_force::is_linearizable(&history);
            linearizable += u64::from(expected);
            let text = || format!("{data_type}; brute force says {expected}:\n{}", history.to_jsonl());
            assert_eq!(is_linearizable(&history), expected, "{}", text());
            if data_type == DataType::CasRegister && history.operations().all(|one| one.key.is_none()) {
                assert_eq!(verified_verdict(&CasRegister, &calls(&history)), expected, "a model: {}", text());
            }
        }
        assert!((count / 4..count).contains(&linearizable), "{data_type}: {linearizable} of {count}");
    }
}

/// Linearizable by construction, on a clock so coarse that many operations begin and end at one moment.
#[test]
fn long_histories_with_ties_are_judged() {
    // Each case is (data type, operations, clocks), and each clock is (its resolution, unanswered calls).
    let few = (DataType::KeyValue, 300, vec![(100, 0), (400, 0)]);
    let many = |data_type| (data_type, 1000, vec![(100, 0), (1000, 20), (5000, 0)]);
    for (data_type, operations, clocks) in [few, many(DataType::Register), many(DataType::CasRegister)] {
        for (unit, unanswered) in clocks {
            let load =
                Workload { clients: 8, operations, keys: 5, unanswered, seed: unit, ..Workload::default() };
            let history = load.linearizable(data_type, unique_operations(data_type));
            assert!(is_linearizable(&of_type(data_type, coarse(&history, unit))), "{data_type} {unit}");
        }
    }
}
