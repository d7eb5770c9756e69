//! Compares the block search with the definition, and with the search over single operations.
use std::sync::atomic::{AtomicBool, Ordering};

use super::{Begun, begin};
use crate::{
    DataType, History, HistoryBuilder, Op, Operation, Output,
    generate::{Random, Workload, unique_operations},
    model::KeyValue,
    objects::{self, Object, Task},
    search::{Outcome, Sequence, start::Problem, transitions::Transitions, turns::AnySearch},
    verify::verify_as_timed,
};

/// Returns a search over the operations of an object.
fn plain<'a>(model: &'a KeyValue, history: &History, object: &Object) -> Box<dyn AnySearch + 'a> {
    let Task { intervals, classes } = object.task(history);
    Problem::new(&intervals, Transitions::new(model, classes)).search(Sequence::EarliestReturn)
}

/// Checks a history of one key with both searches. Returns the verdict, if there is one, and whether blocks
/// decided it.
fn cross_check(history: &History) -> (Option<bool>, bool) {
    let objects = objects::split(history);
    let [object] = &objects[..] else { return (None, false) };
    let model = KeyValue::default();
    let expected = plain(&model, history, object).run(100_000);
    let text = || history.to_jsonl();

    let is_plain = AtomicBool::new(false);
    let begun = begin(
        history,
        object,
        Box::new(|| {
            is_plain.store(true, Ordering::Relaxed);
            plain(&model, history, object)
        }),
    );

    let core = match begun {
        None => return (None, false),
        Some(Begun::Refuted(core)) => core,
        Some(Begun::Searching(mut search)) => {
            let mut outcome = Outcome::OutOfSteps;
            while outcome == Outcome::OutOfSteps && search.steps() < 100_000 {
                outcome = search.run(100_000);
            }
            match outcome {
                Outcome::Found => {
                    let order =
                        search.order().into_iter().map(|local| object.operations[local as usize] as usize);
                    assert_eq!(verify_as_timed(history, &order.collect::<Vec<_>>()), Ok(()), "{}", text());
                    assert_ne!(expected, Outcome::Exhausted, "{}", text());
                    return (Some(true), !is_plain.load(Ordering::Relaxed));
                }
                Outcome::Exhausted => {
                    search.core().unwrap_or_else(|| (0..object.operations.len() as u32).collect())
                }
                Outcome::OutOfSteps => return (None, false),
            }
        }
    };

    assert_ne!(expected, Outcome::Found, "{core:?} of\n{}", text());
    let of_core = plain(&model, history, &object.only(&core)).run(100_000);
    assert_ne!(of_core, Outcome::Found, "{core:?} of\n{}", text());
    (Some(false), !is_plain.load(Ordering::Relaxed))
}

/// Replaces one response with another.
fn corrupted(history: &History, random: &mut Random) -> History {
    let mut operations = history.operations().collect::<Vec<Operation>>();
    let answer = |operation: &Operation| operation.returned.as_ref().map(|end| end.output.clone());
    let has_result = |index: &usize| {
        operations[*index].op.arguments()[0].is_none() || operations[*index].op.name() == "cas"
    };
    let with_result = (0..operations.len()).filter(has_result).collect::<Vec<_>>();
    let mut pick =
        || with_result.get(random.below(with_result.len().max(1) as u64) as usize).copied().unwrap_or(0);
    let one = pick();
    let other = pick();

    let corrupted = match (answer(&operations[one]), answer(&operations[other])) {
        (Some(Output::Bool(was_set)), _) => Some(Output::Bool(!was_set)),
        (Some(Output::Null | Output::Value(_)), Some(other @ (Output::Null | Output::Value(_)))) => {
            Some(other)
        }
        _ => None,
    };
    let victim = &mut operations[one];
    if let (Some(end), Some(corrupted)) = (&mut victim.returned, corrupted)
        && victim.op != Op::Delete
    {
        end.output = corrupted;
    }

    let mut builder = HistoryBuilder::default().data_type(history.data_type());
    for operation in operations {
        builder.push(operation).expect("as before");
    }
    builder.finish().expect("as before")
}

#[test]
#[ignore = "slow"]
fn blocks_agree_with_single_operations() {
    let asked = std::env::var("SYNOD_HISTORIES").map(|count| count.parse().expect("a number"));
    let count = asked.unwrap_or(2_000);
    // The counts of refuted, linearizable and undecided histories.
    let mut verdicts = [0, 0, 0];
    let mut decided_by_blocks = 0;
    for seed in 0..count {
        let mut random = Random::new(seed);
        let operations = 4 + random.below(26);
        let load = Workload {
            clients: 2 + random.below(4),
            operations,
            unanswered: random.below(1 + operations / 4),
            duration: 5 + random.below(40),
            seed,
            ..Workload::default()
        };

        let data_type = [DataType::KeyValue, DataType::CasRegister][seed as usize % 2];
        let history = load.linearizable(data_type, unique_operations(data_type));
        let history = if seed % 3 == 0 { history } else { corrupted(&history, &mut random) };
        let (verdict, by_blocks) = cross_check(&history);
        verdicts[verdict.map_or(2, usize::from)] += 1;
        decided_by_blocks += u64::from(by_blocks);
    }

    let enough = verdicts[0] > count / 5 && verdicts[1] > count / 5 && decided_by_blocks > count * 9 / 10;
    assert!(enough, "{verdicts:?}, {decided_by_blocks} of them by blocks");
}
