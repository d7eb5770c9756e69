//! Shrinks a history without a sequential order to a few operations.
//!
//! A group may be removed if every order of the whole history gives an order of the rest. Such groups are all
//! operations on one object, a read-only operation, and all operations on one value of a register, queue,
//! stack or priority queue.
use std::collections::{BTreeMap, BTreeSet};

use super::{Bounds, Decision, Time, decide, facts};
use crate::{
    History,
    function::Function,
    hash::FastSet,
    history::{Answer, Class},
    sort,
    symbol::Symbol,
};

/// How many checks there are at most, and how many steps each may take.
const CHECKS: usize = 200;
const STEPS: u64 = 5_000;
/// Checking an operation takes about as long as scanning this many entries of a table.
const COST: usize = 100;

/// Returns the indices of a few operations that still have no order, sorted by call. It removes groups in
/// ever smaller chunks, as delta debugging does. `time` says whether the order must respect real time.
pub(super) fn few(history: &History, time: Time, bounds: &Bounds) -> Vec<usize> {
    let mut kept = (0..history.len()).collect::<Vec<_>>();
    let mut checks = 0;
    'cutting: loop {
        let before = kept.len();
        let mut left = removable(history, &kept);
        let mut chunk = left.len().div_ceil(2).max(1);
        loop {
            let mut survivors = Vec::new();
            for part in left.chunks(chunk) {
                let gone = part.iter().flatten().copied().collect::<FastSet<_>>();
                let rest = kept.iter().copied().filter(|number| !gone.contains(number)).collect::<Vec<_>>();

                checks += 1;
                if checks > CHECKS || bounds.spend(COST * rest.len()).is_some() {
                    break 'cutting;
                }
                if rest.len() == kept.len() || !is_refuted(history, &rest, time, bounds) {
                    survivors.extend(part.iter().cloned());
                } else {
                    kept = rest;
                }
            }

            if chunk == 1 {
                break;
            }
            left = survivors;
            chunk = (chunk / 2).max(1);
        }

        if kept.len() == before {
            break;
        }
    }

    sort::by_key(&mut kept, |&number| (history.packed()[number].call, number));
    kept
}

fn is_refuted(history: &History, kept: &[usize], time: Time, bounds: &Bounds) -> bool {
    let bounds = Bounds::new(&bounds.options.clone().steps(STEPS));
    let rest = history.restricted_to(kept);
    let facts = facts::of(&rest, time);
    matches!(decide(&rest, facts.as_ref(), time, &[], &bounds), Decision::Exhausted | Decision::Cycle(_))
}

/// Returns sets of operations each of which may be removed, alone or with others; the large ones first.
fn removable(history: &History, kept: &[usize]) -> Vec<Vec<usize>> {
    let mut objects = BTreeMap::<(Symbol, Symbol), Vec<usize>>::new();
    let mut values = BTreeMap::<(Symbol, Symbol), Vec<usize>>::new();
    let mut alone = Vec::new();
    // Collect the keys on which an operation involves more than one value.
    let mut multi_value_keys = BTreeSet::new();
    for &number in kept {
        let packed = &history.packed()[number];
        let key = packed.key;
        let class = packed.class;
        let is_element = matches!(class.function, Function::Add | Function::Remove | Function::Contains);
        let element = if is_element { class.arguments[0] } else { Symbol::NONE };
        objects.entry((key, element)).or_default().push(number);
        match value_of(class) {
            Some(value) => values.entry((key, value)).or_default().push(number),
            None => {
                multi_value_keys.insert(key);
            }
        }
        if class.only_reads() {
            alone.push(vec![number]);
        }
    }

    let values = values.into_iter().filter(|((key, _), _)| !multi_value_keys.contains(key));
    objects.into_values().chain(values.map(|(_, operations)| operations)).chain(alone).collect()
}

/// Returns the one value that an operation is about, or `None` if there are several, or the value is not
/// known.
fn value_of(class: Class) -> Option<Symbol> {
    match (class.function, class.answer) {
        (Function::Write | Function::Put | Function::Enq | Function::Push | Function::Insert, _) => {
            Some(class.arguments[0])
        }
        (Function::Delete, _) if !class.reveals_old_value() => Some(Symbol::NONE),
        (Function::Read | Function::Get | Function::Deq | Function::Pop | Function::DeleteMin, answer) => {
            match answer {
                Answer::Value(value) => Some(value),
                _ => None,
            }
        }
        _ => None,
    }
}
