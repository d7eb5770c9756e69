//! Sets, counters, banks and locks of 20 clients, with 1 % of the calls unanswered: each is decided within a
//! count of steps.
//! The tests' sequential reference implementation supplies the responses.
use std::collections::BTreeSet;

use synod_linearizability::{
    DataType, History, Op, Operation, Options, Output, Value, Verdict, Violation, check, generate::Random,
    verify,
};

use crate::{
    brute_force::{ACCOUNTS, Objects},
    of_type,
};

/// Returns a linearizable history, in the order in which its operations took effect. Half of the unanswered
/// ones never did, and the others late.
fn operations(data_type: DataType, length: usize, op: impl Fn(&mut Random) -> Op) -> Vec<Operation> {
    let mut random = Random::new(1);
    let mut next_calls = (0..20).map(|client| (random.below(1_000), client)).collect::<BTreeSet<_>>();
    let mut planned = Vec::new();
    for _ in 0..length {
        let (call, client) = next_calls.pop_first().unwrap();
        let operation = Operation::called(client, call, op(&mut random));
        let takes_effect = call + random.below(1_000);
        let end = takes_effect + random.below(1_000);

        // Two in 200 get no response: one takes effect after all others, and one late.
        let (takes_effect, end_seen) = match random.below(200) {
            0 => (u64::MAX, None),
            1 => (takes_effect + random.below(20_000), None),
            _ => (takes_effect, Some(end)),
        };
        // A client without a response continues under a new id.
        let next_client = if end_seen.is_some() { client } else { client + 20 };
        next_calls.insert((end + 1 + random.below(500), next_client));
        planned.push((takes_effect, end_seen, operation));
    }

    planned.sort_by_key(|(takes_effect, ..)| *takes_effect);
    // A log answers the operations of a set alike, and is read as an array even when it is short.
    let mut objects = Objects::new(if data_type == DataType::Set { DataType::AppendLog } else { data_type });
    let answered = |(_, end, operation): (u64, Option<u64>, Operation)| match (objects.apply(&operation), end)
    {
        (_, None) => operation,
        (_, Some(end)) if matches!(operation.op, Op::Inc(_)) => operation.returned(end, Output::Null),
        (output, Some(end)) => operation.returned(end, output),
    };
    planned.into_iter().map(answered).collect()
}

fn check_bounded(data_type: DataType, operations: &[Operation]) -> (History, Verdict) {
    let history = of_type(data_type, operations.to_vec());
    let verdict = check(&history, &Options::default().steps(600_000).memory(100_000_000));
    (history, verdict)
}

/// The history must be linearizable. Then `corrupt` changes the first late response that it can, and that one
/// must be blamed.
fn check_both(
    data_type: DataType,
    length: usize,
    op: impl Fn(&mut Random) -> Op,
    corrupt: impl Fn(&Output) -> Option<Output>,
) -> Violation {
    let mut operations = operations(data_type, length, op);
    let (history, verdict) = check_bounded(data_type, &operations);
    let Verdict::Linearizable { order } = verdict else { panic!("{verdict:?}") };
    assert_eq!(verify(&history, &order), Ok(()));

    let corrupted = |number: usize| Some((number, corrupt(&operations[number].returned.as_ref()?.output)?));
    let (wrong, output) = (length * 7 / 10..length).find_map(corrupted).unwrap();
    operations[wrong].returned.as_mut().unwrap().output = output;
    let (_, verdict) = check_bounded(data_type, &operations);
    let Verdict::NotLinearizable(violation) = verdict else { panic!("{verdict:?}") };
    assert_eq!(violation.stuck, wrong, "{violation}");
    *violation
}

fn without_oldest(output: &Output) -> Option<Output> {
    let Output::Array(elements) = output else { return None };
    Some(Output::Array(elements[1..].to_vec()))
}

fn off_by(error: i64) -> impl Fn(&Output) -> Option<Output> {
    move |output| match output {
        Output::Value(Value::Number(number)) => Some(Output::Value((number + error).into())),
        _ => None,
    }
}

#[test]
#[ignore = "slow"]
fn a_set_with_removes_is_explained_by_one_element() {
    let op = |random: &mut Random| match (random.below(100), Value::Number(random.below(200) as i64)) {
        (0..30, element) => Op::Add(element),
        (30..60, element) => Op::Remove(element),
        (60..99, element) => Op::Contains(element),
        _ => Op::Read,
    };
    assert!(check_both(DataType::Set, 5_000, op, without_oldest).counterexample.len() < 12);
}

#[test]
#[ignore = "slow"]
fn a_lost_element_is_shown_by_its_add_and_the_read() {
    let op = |random: &mut Random| {
        if random.below(500) == 0 { Op::Read } else { Op::Add((random.next_number() as i64).into()) }
    };
    assert_eq!(check_both(DataType::Set, 10_000, op, without_oldest).counterexample.len(), 2);
}

#[test]
#[ignore = "slow"]
fn a_stale_read_of_a_counter_is_shown_by_an_earlier_read() {
    let op = |random: &mut Random| {
        if random.below(2) == 0 { Op::Read } else { Op::Inc(1 + random.below(3) as i64) }
    };
    assert_eq!(check_both(DataType::Counter, 3_000, op, off_by(-100)).counterexample.len(), 2);
}

#[test]
#[ignore = "slow"]
fn a_wrong_read_of_a_bank_is_shown_by_the_operations_around_it() {
    let op = |random: &mut Random| {
        let [from, to, amount, reads] =
            [ACCOUNTS as u64, ACCOUNTS as u64, 4, 2].map(|bound| random.below(bound) as u32);
        if reads == 0 { Op::Read } else { Op::Transfer { from, to, amount: amount + 1 } }
    };
    let all_in_one = |output: &Output| {
        matches!(output, Output::Array(_)).then(|| Output::Array([50, 0, 0, 0, 0].map(Value::from).to_vec()))
    };
    assert!(check_both(DataType::Bank, 1_000, op, all_in_one).counterexample.len() < 100);
}

fn lock_op(random: &mut Random) -> Op {
    match (random.below(2), Value::Number(random.below(20) as i64)) {
        (0, owner) => Op::Acquire { owner },
        (_, owner) => Op::Release { owner },
    }
}

#[test]
#[ignore = "slow"]
fn an_old_fence_is_shown_by_two_acquisitions() {
    assert_eq!(check_both(DataType::FencedLock, 10_000, lock_op, off_by(-20)).counterexample.len(), 2);
}

/// No response has a fence. So it must not matter how many of the unanswered acquisitions have raised it.
#[test]
#[ignore = "slow"]
fn a_lock_with_owners_and_without_fences_is_refuted() {
    let mut operations = operations(DataType::FencedLock, 6_000, lock_op);
    for end in operations.iter_mut().filter_map(|operation| operation.returned.as_mut()) {
        if matches!(end.output, Output::Value(_)) {
            end.output = Output::Bool(true);
        }
    }

    let end = operations.iter().filter_map(|operation| Some(operation.returned.as_ref()?.at)).max().unwrap();
    let take = |at: u64, owner: &str| {
        Operation::called(at, at, Op::Acquire { owner: owner.into() }).returned(at + 1, Output::Bool(true))
    };
    operations.extend([take(end + 1, "one"), take(end + 3, "other")]);

    let (_, verdict) = check_bounded(DataType::FencedLock, &operations);
    let Verdict::NotLinearizable(violation) = verdict else { panic!("it is not refuted") };
    assert!(violation.stuck >= 6_000, "{violation}");
}
