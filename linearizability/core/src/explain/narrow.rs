//! Contradictions that the data type shows in a small part of an object, where taking operations away one by one would not get far.
use super::{MANY, shrink::shrink};
use crate::{
    DataType, History, Options, Value,
    check::refute,
    fast::Operations,
    function::Function,
    hash::{FastMap, FastSet},
    history::{Answer, Packed},
    objects::Object,
    specialized::sums,
    symbol::Symbol,
};

/// A few operations that contradict each other, `stuck` among them. So far, `known` operations do.
pub(super) fn narrow(
    history: &History,
    object: &Object,
    stuck: u32,
    known: usize,
    options: &Options,
) -> Option<Vec<u32>> {
    let operations = Operations::of(history, object);
    if operations.get(stuck).is_open() {
        return None;
    }
    match history.data_type() {
        DataType::Set if history.is_read_whole() => {
            let suspects = suspects(operations, stuck).into_iter().take(SUSPECTS);
            suspects
                .take_while(|_| options.has_time())
                .find_map(|element| of_element(history, object, element, stuck, options))
        }
        DataType::Counter | DataType::Bank if known > MANY / 10 => {
            sums::refuted_excerpt(operations, stuck, options)
        }
        DataType::FencedLock => {
            let (other, _) = operations
                .iter()
                .find(|(other, it)| *other != stuck && outranks(history, it, operations.get(stuck)))?;
            Some(vec![other.min(stuck), other.max(stuck)])
        }
        _ => None,
    }
}

/// Whether `one` got the same fence as `other`, or a greater one before `other` was called.
fn outranks(history: &History, one: &Packed, other: &Packed) -> bool {
    let fence = |operation: &Packed| match operation.class.answer {
        Answer::Value(fence) => {
            history.interner().value(fence).filter(|fence| matches!(fence, Value::Number(_)))
        }
        _ => None,
    };
    fence(one)
        .zip(fence(other))
        .is_some_and(|(first, second)| first == second || first > second && one.returned < other.call)
}

/// The most elements of a set that are judged by themselves, and the most steps for each.
const SUSPECTS: usize = 64;
const STEPS: u64 = 300_000;

/// The elements about which this operation may be wrong. For a read they are those where it differs from the last answer
/// about that element, the oldest first.
fn suspects(operations: Operations<'_>, stuck: u32) -> Vec<Symbol> {
    let reader = operations.get(stuck);
    let elements = |operation: &Packed| match operation.class.answer {
        Answer::Array(node) => Some(operations.history.interner().arrays().symbols(node)),
        _ => None,
    };
    let Some(found) = elements(reader) else { return vec![reader.class.arguments[0]] };
    let before = operations.iter().filter(|(_, it)| it.returned < reader.call);
    let last_read = before.clone().filter(|(_, it)| it.class.function == Function::Read).last();
    let mut expected = FastMap::from_iter(found.iter().map(|&element| (element, (stuck, false))));
    for (local, operation) in before {
        match operation.class.function {
            function @ (Function::Add | Function::Remove) => {
                expected.insert(operation.class.arguments[0], (local, function == Function::Add));
            }
            Function::Contains => {
                expected.insert(
                    operation.class.arguments[0],
                    (local, operation.class.answer == Answer::Bool(true)),
                );
            }
            _ if last_read.is_some_and(|(last, _)| last == local) => {
                expected.extend(
                    elements(operation).into_iter().flatten().map(|element| (element, (local, true))),
                );
            }
            _ => {}
        }
    }
    let found = FastSet::from_iter(found);
    let differing =
        expected.into_iter().filter(|(element, (_, is_there))| found.contains(element) != *is_there);
    let mut suspects = differing.map(|(element, (since, _))| (since, element)).collect::<Vec<_>>();
    suspects.sort_unstable();
    suspects.into_iter().map(|(_, element)| element).collect()
}

/// The contradiction about one element, if there is one that needs `stuck`.
fn of_element(
    history: &History,
    object: &Object,
    element: Symbol,
    stuck: u32,
    options: &Options,
) -> Option<Vec<u32>> {
    let is_about = |it: &Packed| it.class.function == Function::Read || it.class.arguments[0] == element;
    let about = Operations::of(history, object).iter().filter(|(_, it)| is_about(it));
    let locals = about.map(|(local, _)| local).collect::<Vec<_>>();
    let numbers = locals.iter().map(|&local| object.operations[local as usize] as usize);
    let alone = history.restricted_to(&numbers.collect::<Vec<_>>()).asking_for(element);
    refute(&alone, &options.clone().steps(STEPS)).0.ok()??;
    let all = Object { key: object.key, operations: (0..locals.len() as u32).collect() };
    let kept = shrink(&alone, &all, all.operations.clone(), options).kept;
    Some(kept.into_iter().map(|place| locals[place as usize]).collect::<Vec<_>>())
        .filter(|core| core.contains(&stuck))
}
