//! Compares the fast paths with the search, on histories that are too long for brute force.
use super::{Shortcut, try_decide};
use crate::{
    DataType, History, Op, Operation, Output,
    generate::{Random, Workload, unique_operations},
    model::AnyObject,
    objects::{self, Object},
    search::{Outcome, Sequence},
    verify::verify_as_timed,
};

const TYPES: [DataType; 5] =
    [DataType::Register, DataType::Queue, DataType::Stack, DataType::PriorityQueue, DataType::AppendLog];

fn search_outcome(history: &History, object: &Object) -> Outcome {
    object.task(history).problem(&AnyObject::of(history)).search(Sequence::EarliestReturn).run(20_000)
}

/// Picks two operations at random, and exchanges their responses if they are of one kind. That may break
/// linearizability.
fn swap_responses(history: &History, random: &mut Random) -> History {
    let mut operations = history.operations().collect::<Vec<_>>();
    let mut pick = || random.below(operations.len() as u64) as usize;
    let one = pick();
    let other = pick();
    if operations[one].op.name() == operations[other].op.name()
        && let (Some(a), Some(b)) = (&operations[one].returned, &operations[other].returned)
    {
        let a = a.output.clone();
        let b = b.output.clone();
        operations[one].returned.as_mut().expect("it returned").output = b;
        operations[other].returned.as_mut().expect("it returned").output = a;
    }

    let mut builder = crate::HistoryBuilder::default().data_type(history.data_type());
    for operation in operations {
        builder.push(operation).expect("as before");
    }
    builder.finish().expect("as before")
}

/// Checks a history with both methods. Returns whether it is linearizable, if either decides.
fn cross_check(history: &History) -> Option<bool> {
    let objects = objects::split(history);
    let [object] = &objects[..] else { panic!("a history of one object") };
    let found = search_outcome(history, object);
    let finding = try_decide(history, object);
    let text = || format!("{finding:?} but {found:?}\n{}", history.to_jsonl());

    match &finding {
        Shortcut::Order(order) => {
            let order =
                order.iter().map(|&local| object.operations[local as usize] as usize).collect::<Vec<_>>();
            assert_eq!(verify_as_timed(history, &order), Ok(()), "{}", text());
            assert_ne!(found, Outcome::Exhausted, "{}", text());
        }
        Shortcut::Core(core) => {
            assert_ne!(found, Outcome::Found, "{}", text());
            let of_core = search_outcome(history, &object.only(core));
            // Many appends at once have more orders than the search has steps.
            let is_refuted =
                of_core == Outcome::Exhausted || core.len() > 8 && of_core == Outcome::OutOfSteps;
            assert!(is_refuted, "the core {core:?} is {of_core:?}: {}", text());
        }
        // The history lies between the two bounds for unanswered takes.
        Shortcut::DoesNotApply => {
            let is_open = |operation: &Operation| operation.returned.is_none();
            assert!(
                history.operations().any(|operation| is_open(&operation)),
                "a path that applies: {}",
                text()
            );
            return None;
        }
    }
    Some(matches!(finding, Shortcut::Order(_)))
}

#[test]
#[ignore = "slow"]
fn paths_agree_with_the_search() {
    for data_type in TYPES {
        // The counts of refuted, linearizable and undecided histories. Both verdicts must be exercised.
        let mut verdicts = [0, 0, 0];
        for seed in 0..300 {
            let mut random = Random::new(seed);
            let clients = 2 + random.below(4);
            let operations = 10 + random.below(30);
            let unanswered = if seed % 2 == 0 { random.below(1 + operations / 4) } else { 0 };
            let load =
                Workload { clients, operations, unanswered, seed, duration: 40, ..Workload::default() };
            let history = load.linearizable(data_type, unique_operations(data_type));
            let history = if seed % 3 == 0 { history } else { swap_responses(&history, &mut random) };
            verdicts[cross_check(&history).map_or(2, usize::from)] += 1;
        }

        println!("{data_type}: {verdicts:?}");
        assert!(verdicts[0] > 20 && verdicts[1] > 90 && verdicts[2] < 30, "{data_type}: {verdicts:?}");
    }
}

/// A few clients append texts to a key and read it; answers are those of one order, or two of them exchanged.
fn texts(seed: u64) -> History {
    let mut random = Random::new(seed);
    let log = Workload {
        clients: 2 + random.below(4),
        operations: 10 + random.below(20),
        unanswered: random.below(3),
        duration: 40,
        seed,
        ..Workload::default()
    };
    let log = log.linearizable(DataType::AppendLog, unique_operations(DataType::AppendLog));
    let log = if seed.is_multiple_of(3) { log } else { swap_responses(&log, &mut random) };

    let piece = |value: &crate::Value| format!("x{value}y");
    let mut builder = crate::HistoryBuilder::default().data_type(DataType::KeyValue);
    let begins = seed.is_multiple_of(2);
    if begins {
        builder = builder.initial("-".into());
    }

    for mut operation in log.operations() {
        operation.op = match operation.op {
            Op::Append(value) => Op::Append(piece(&value).into()),
            _ => Op::Get,
        };
        operation.key = Some(1.into());
        if let Some(end) = &mut operation.returned
            && let Output::Array(values) = &end.output
        {
            let mut values = values.clone();
            // Occasionally make a read that is a prefix of no other read.
            if let [.., before, last] = &mut values[..]
                && random.below(40) == 0
            {
                std::mem::swap(before, last);
            }
            let text = values.iter().map(piece).collect::<String>();
            end.output = match (begins, text.is_empty()) {
                (true, _) => Output::Value(format!("-{text}").into()),
                (false, true) => Output::Null,
                (false, false) => Output::Value(text.into()),
            };
        }
        builder.push(operation).expect("well formed");
    }
    builder.finish().expect("well formed")
}

#[test]
#[ignore = "slow"]
fn appended_texts_agree_with_the_search() {
    // The counts of refuted, linearizable and undecided histories.
    let mut verdicts = [0, 0, 0];
    for seed in 0..300 {
        verdicts[cross_check(&texts(seed)).map_or(2, usize::from)] += 1;
    }
    assert!(verdicts[0] > 25 && verdicts[1] > 75 && verdicts[2] == 0, "{verdicts:?}");
}

/// A million operations must not overflow the stack, or take a second per thousand.
#[test]
#[ignore = "slow"]
fn long_histories_are_judged() {
    for data_type in TYPES {
        let operations = if data_type == DataType::AppendLog { 600 } else { 20_000 };
        let load = Workload { clients: 10, operations, ..Workload::default() };
        let history = load.linearizable(data_type, unique_operations(data_type));
        let objects = objects::split(&history);
        assert!(matches!(try_decide(&history, &objects[0]), Shortcut::Order(_)), "{data_type}");
    }
}
