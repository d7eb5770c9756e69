//! Compares custom models with the built-in ones, and checks their objects, branches and malformed calls.
//!
//! The bounds on the counts ensure that both verdicts occur.
use synod_linearizability::{
    Call, DataType, History, HistoryError, Model, Op, Operation, Options, OrderError, Output, Value, Verdict,
    check, check_model,
    generate::{Random, Workload, operations},
    verify_model,
};

use crate::random::Recipe;

/// A cas register, as a user would write it.
pub(crate) struct CasRegister;

impl Model for CasRegister {
    type Op = Op;
    type Output = Output;
    type State = Option<Value>;

    fn initial(&self) -> Option<Value> {
        None
    }

    fn step(
        &self,
        value_now: &Option<Value>,
        op: &Op,
        output: Option<&Output>,
        next: &mut Vec<Option<Value>>,
    ) {
        let (after, answer) = match op {
            Op::Write(value) => (Some(value.clone()), Output::Null),
            Op::Cas { from, to } if value_now.as_ref() == Some(from) => {
                (Some(to.clone()), Output::Bool(true))
            }
            Op::Cas { .. } => (value_now.clone(), Output::Bool(false)),
            _ => (value_now.clone(), Output::from(value_now.clone())),
        };
        if output.is_none_or(|output| *output == answer) {
            next.push(after);
        }
    }

    fn is_read_only(&self, op: &Op, _: Option<&Output>) -> bool {
        matches!(op, Op::Read)
    }
}

pub(crate) fn calls(history: &History) -> Vec<Call<Op, Output>> {
    let call = |operation: Operation| Call {
        client: operation.client,
        call: operation.call,
        op: operation.op,
        returned: operation.returned.map(|end| (end.at, end.output)),
    };
    history.operations().map(call).collect()
}

/// Returns whether the calls are linearizable, after verifying the order or rechecking the counterexample.
pub(crate) fn verified_verdict<M>(model: &M, calls: &[Call<M::Op, M::Output>]) -> bool
where
    M: Model<Op: Send + Sync, Output: Send + Sync, State: Send> + Sync,
{
    match check_model(model, calls, &Options::default()).expect("well formed") {
        Verdict::Linearizable { order } => {
            assert_eq!(verify_model(model, calls, &order), Ok(()));
            true
        }
        Verdict::NotLinearizable(violation) => {
            let shown = violation.counterexample.iter().map(|&number| calls[number].clone());
            let again = check_model(model, &shown.collect::<Vec<_>>(), &Options::default());
            assert!(matches!(again, Ok(Verdict::NotLinearizable(_))), "{violation:?}");
            assert!(violation.counterexample.contains(&violation.stuck), "{violation:?}");
            false
        }
        other => panic!("no bound was set: {other:?}"),
    }
}

#[test]
#[ignore = "slow"]
fn a_model_of_ones_own_is_judged_as_the_built_in_one() {
    let mut random = Random::new(3);
    let mut linearizable = 0;
    for _ in 0..1_000 {
        let recipe = Recipe { data_type: DataType::CasRegister, unique: false, unanswered: 5 };
        let history = recipe.history(&mut random);
        let expected = matches!(check(&history, &Options::default()), Verdict::Linearizable { .. });
        assert_eq!(verified_verdict(&CasRegister, &calls(&history)), expected, "{}", history.to_jsonl());
        linearizable += u64::from(expected);
    }
    assert!((200..800).contains(&linearizable), "{linearizable}");
}

/// A counter that may silently lose an increment, so its steps have two outcomes.
struct LossyCounter;

impl Model for LossyCounter {
    type Op = bool;
    type Output = u64;
    type State = u64;

    fn initial(&self) -> u64 {
        0
    }

    fn step(&self, &count: &u64, &increments: &bool, output: Option<&u64>, next: &mut Vec<u64>) {
        match output {
            _ if increments => next.extend([count, count + 1]),
            Some(&read) if read != count => {}
            _ => next.push(count),
        }
    }

    fn is_read_only(&self, increments: &bool, _: Option<&u64>) -> bool {
        !increments
    }
}

/// These increments have 2^100 sequences of outcomes, but lead to only 101 states.
#[test]
fn an_order_with_many_branches_is_verified() {
    let call = |nth: u64| Call { client: 0, call: 2 * nth, op: nth < 100, returned: Some((2 * nth + 1, 50)) };
    assert!(verified_verdict(&LossyCounter, &Vec::from_iter((0..=100).map(call))));
}

/// Two independent counters: even operations go to one, and odd operations to the other.
struct ByParity;

impl Model for ByParity {
    type Op = u64;
    type Output = u64;
    type State = u64;

    fn initial(&self) -> u64 {
        0
    }

    /// Answers how many operations there were before it.
    fn step(&self, count: &u64, _: &u64, output: Option<&u64>, next: &mut Vec<u64>) {
        if output.is_none_or(|output| output == count) {
            next.push(count + 1);
        }
    }

    fn object(&self, number: &u64) -> u64 {
        number % 2
    }
}

#[test]
fn objects_of_ones_own_are_judged_each_by_itself() {
    let call = |client, at, op, seen| Call { client, call: at, op, returned: Some((at + 1, seen)) };
    assert!(verified_verdict(
        &ByParity,
        &[call(1, 0, 0, 0), call(1, 5, 1, 0), call(1, 10, 2, 1), call(1, 15, 3, 1)]
    ));
    assert!(!verified_verdict(&ByParity, &[call(1, 0, 0, 0), call(1, 5, 1, 1)]));
}

#[test]
fn what_is_malformed_is_refused() {
    let call =
        |client, call, end: Option<u64>| Call { client, call, op: true, returned: end.map(|at| (at, 0)) };
    let refused =
        |calls: &[Call<bool, u64>]| check_model(&LossyCounter, calls, &Options::default()).unwrap_err();
    let early = refused(&[call(1, 0, Some(1)), call(1, 5, Some(3))]);
    assert!(matches!(early, HistoryError::ReturnBeforeCall { line: 2, .. }), "{early}");
    let twice = refused(&[call(1, 4, Some(9)), call(1, 0, Some(5))]);
    assert!(matches!(twice, HistoryError::Overlap { line: 1, other: 2, until: 5, .. }), "{twice}");
    let went_on = refused(&[call(1, 0, None), call(1, 5, Some(6))]);
    assert!(matches!(went_on, HistoryError::CallAfterGivingUp { line: 2, other: 1, .. }), "{went_on}");

    let calls = [call(1, 0, Some(1)), call(2, 2, Some(3))];
    assert_eq!(
        verify_model(&LossyCounter, &calls, &[1, 0]),
        Err(OrderError::TooEarly { later: 1, earlier: 0 })
    );
    assert_eq!(verify_model(&LossyCounter, &calls, &[0]), Err(OrderError::Missing(1)));
}

/// A hard history gets a second search on another thread. The verdict must still be deterministic.
#[test]
fn hard_histories_have_one_answer() {
    for seed in 0..3 {
        let load = Workload { clients: 6, operations: 300, seed, ..Workload::default() };
        let stack = load.linearizable(DataType::Stack, operations(DataType::Stack, 3));
        let verdict = check(&stack, &Options::default().steps(60_000));
        assert_eq!(verdict, check(&stack, &Options::default().steps(60_000)));
        assert!(!matches!(verdict, Verdict::NotLinearizable(_)), "it is linearizable by construction");
    }
}

#[test]
fn a_reason_names_the_method_that_breaks_its_contract() {
    /// This counter marks the addition of 1 as a read, and has no step for an unanswered call.
    struct Faulty;

    impl Model for Faulty {
        type Op = u8;
        type Output = u8;
        type State = u8;

        fn initial(&self) -> u8 {
            0
        }

        fn step(&self, sum: &u8, add: &u8, seen: Option<&u8>, next: &mut Vec<u8>) {
            if seen == Some(&(sum + add)) {
                next.push(sum + add);
            }
        }

        fn is_read_only(&self, add: &u8, _: Option<&u8>) -> bool {
            *add == 1
        }
    }

    for (add, fault) in [(1, "`is_read_only` is true"), (2, "but not with `None`")] {
        let call = |at, sum: Option<u8>| Call {
            client: at,
            call: at,
            op: add,
            returned: sum.map(|sum| (at + 1, sum)),
        };

        let calls = [call(0, Some(add)), call(2, None), call(4, Some(3 * add))];
        let verdict = check_model(&Faulty, &calls, &Options::default()).unwrap();
        assert!(format!("{verdict:?}").contains(fault), "{verdict:?}");
    }
}
