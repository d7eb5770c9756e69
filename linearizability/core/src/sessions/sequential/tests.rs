//! The ordering of writes and the search over positions agree, even if the ordering tries unlikely writes
//! first.
//!
//! Both decide sequential consistency. `Ordering` knows which write each read saw, and orders the writes of
//! each key; it tries them by the rank in `saturated.ranks`. The other search interleaves the clients'
//! operations.
use super::*;
use crate::{
    DataType, Op, Operation,
    generate::{Random, Workload, unique_operations},
};

/// Returns a linearizable history with skewed clocks, in which two reads may have exchanged their responses.
fn history(seed: u64) -> History {
    let mut random = Random::new(seed);
    let load =
        Workload { clients: 5, operations: 20 + random.below(8), keys: 3, seed, ..Workload::default() };
    let whole = load.linearizable(DataType::Register, unique_operations(DataType::Register));
    let mut operations = whole.operations().collect::<Vec<Operation>>();

    // Fewer reads leave more orders open.
    operations.retain(|operation| operation.op != Op::Read || random.below(3) > 0);
    for operation in &mut operations {
        let skew = operation.client * 500;
        operation.call += skew;
        if let Some(end) = &mut operation.returned {
            end.at += skew;
        }
    }

    let reads = |number: &usize| operations[*number].op == Op::Read;
    let reads = (0..operations.len()).filter(reads).collect::<Vec<_>>();
    if seed.is_multiple_of(2) && !reads.is_empty() {
        let mut pick = || reads[random.below(reads.len() as u64) as usize];
        let one = pick();
        let other = pick();
        if operations[one].key == operations[other].key {
            let mut end = operations[one].returned.clone();
            if let (Some(one), Some(other)) = (&mut end, &mut operations[other].returned) {
                std::mem::swap(&mut one.output, &mut other.output);
            }
            operations[one].returned = end;
        }
    }
    History::new(operations).expect("as before")
}

/// Decides by ordering the writes, with the likely ones first or last.
fn by_ordering(history: &History, bounds: &Bounds, unlikely_first: bool) -> bool {
    let facts = facts::of(history, Time::Ignored).expect("a register");
    let Ok(mut saturated) = saturate(&facts, bounds) else { return false };
    if unlikely_first {
        for rank in &mut saturated.ranks {
            *rank = -*rank;
        }
    }
    let mut ordering = Ordering::new(Constraints { facts: &facts, saturated: &saturated });
    let found = matches!(ordering.search(bounds), Ok(Outcome::Found));
    if found {
        assert_eq!(crate::sessions::order::verify_sequential(history, &ordering.order()), Ok(()));
    }
    found
}

/// Decides by the search over positions, without knowing who read what.
fn by_search(history: &History, bounds: &Bounds) -> bool {
    matches!(
        search_positions(history, &Layout::new(history, None, Time::Ignored, &[]), bounds),
        Decision::Order(_)
    )
}

#[test]
#[ignore = "slow"]
fn orderings_and_searches_agree() {
    let mut sequential = 0;
    for seed in 0..400 {
        let history = history(seed);
        let bounds = Bounds::new(&Options::default());
        let found = by_ordering(&history, &bounds, false);
        let text = || format!("{found}:\n{}", history.to_jsonl());
        assert_eq!(by_ordering(&history, &bounds, true), found, "led astray: {}", text());
        assert_eq!(by_search(&history, &bounds), found, "{}", text());
        sequential += u32::from(found);
    }
    // Both verdicts must occur.
    assert!((200..390).contains(&sequential), "{sequential}");
}
