//! Bounds on time and memory hold in every part of a check. Work is counted, and not timed.
use std::time::Duration;

use synod_linearizability::{
    Call, Consistency, DataType, History, Op, Operation, Options, Output, Verdict, Why, check,
    check_consistency, check_model,
    consistency::{Judgement, weaker_models},
    generate::{Workload, unique_operations},
};

use crate::cost::Sum;

const STATE_BYTES: usize = 100_000;

/// One client adds these amounts and gets these sums.
fn calls(reported: impl Iterator<Item = (u64, u64)>) -> Vec<Call<u64, u64>> {
    let call =
        |(at, (op, sum)): (u64, _)| Call { client: 0, call: 2 * at, op, returned: Some((2 * at + 1, sum)) };
    (0..).zip(reported).map(call).collect()
}

#[test]
fn a_search_with_large_states_stops_close_to_its_memory() {
    // A search holds each state twice.
    let model = Sum::with_state_bytes(STATE_BYTES);
    let memory = 200 * 2 * STATE_BYTES;
    let calls = calls((1..2_000).map(|sum| (1, sum)));
    let verdict = check_model(&model, &calls, &Options::default().memory(memory)).unwrap();
    assert!(matches!(verdict, Verdict::Unknown { why: Why::Memory(_), .. }));
    // The limit has room for 200 states, and each step adds one.
    assert!((190..220).contains(&model.steps()));
}

#[test]
fn what_a_queue_holds_counts_as_memory() {
    let load = Workload { clients: 1, operations: 1_000, ..Workload::default() };
    let history = load.linearizable(DataType::Queue, |_, _| Op::Enq(1.into()));
    let verdict = check(&history, &Options::default().memory(2_000_000));
    assert!(matches!(verdict, Verdict::Unknown { why: Why::Memory(_), .. }));
}

#[test]
fn a_violation_is_not_cut_down_when_the_time_is_over() {
    let calls = calls((0..20).map(|_| (0, 0)).chain([(0, 1)]));
    let length = |options: Options| match check_model(&Sum::default(), &calls, &options).unwrap() {
        Verdict::NotLinearizable(violation) => violation.counterexample.len(),
        other => panic!("{other:?}"),
    };
    assert_eq!(length(Options::default()), 1);
    assert_eq!(length(Options::default().timeout(Duration::ZERO)), 21);
}

#[test]
fn session_guarantees_keep_to_the_memory() {
    let load = Workload { clients: 20, operations: 1_000, ..Workload::default() };
    let history = load.linearizable(DataType::Register, unique_operations(DataType::Register));
    for model in [Consistency::MonotonicWrites, Consistency::WritesFollowReads] {
        assert!(check_consistency(&history, model, &Options::default()).holds());
        let bounded = check_consistency(&history, model, &Options::default().memory(10_000));
        assert_eq!(bounded, Judgement::Unknown(Why::Memory(10_000)));
    }
}

#[test]
fn a_model_that_costs_too_much_is_violated_if_a_weaker_one_is() {
    let write =
        |client: u32| Operation::called(client.into(), 0, Op::Write(client.into())).returned(1, Output::Null);
    let miss = Operation::called(0, 2, Op::Read).returned(3, Output::Null);
    let history = History::new((0..1_000).map(write).chain([miss])).unwrap();

    let options = Options::default().steps(100);
    assert_eq!(
        check_consistency(&history, Consistency::Causal, &options),
        Judgement::Unknown(Why::Steps(100))
    );
    assert!(matches!(weaker_models(&history, &options)[1], (Consistency::Causal, Judgement::Violated(_))));
}

#[test]
fn steps_that_copy_a_large_set_count_for_more() {
    let add = |at: u32| {
        Operation::called(0, 2 * u64::from(at), Op::Add(at.into()))
            .returned(2 * u64::from(at) + 1, Output::Null)
    };
    let read = Operation::called(0, 10_000, Op::Read).returned(10_001, Output::Array(Vec::new()));
    let history = History::new((0..2_000).map(add).chain([read])).unwrap();
    let result = weaker_models(&history, &Options::default().steps(10_000).memory(20_000_000));
    assert_eq!(result[0], (Consistency::Sequential, Judgement::Unknown(Why::Steps(10_000))));
}

/// Each read of one key has to be compared with the last write of each of 400 clients. A table of these would
/// fit the steps.
#[test]
fn comparisons_with_many_writers_count_as_steps() {
    let load = Workload { clients: 400, operations: 4_000, ..Workload::default() };
    let history = load.linearizable(DataType::Register, unique_operations(DataType::Register));
    for model in [Consistency::Causal, Consistency::WritesFollowReads] {
        let result = check_consistency(&history, model, &Options::default().steps(10_000));
        assert!(result == Judgement::Unknown(Why::Steps(10_000)), "{model}");
    }
}
