//! Uses the data type to find a small contradiction, in cases where removing operations one by one would not
//! get far.
use super::{MANY, shrink::shrink};
use crate::{
    DataType, History, Options, Value,
    check::refute,
    fast::Operations,
    function::Function,
    hash::{FastMap, FastSet},
    history::{Answer, Class, Packed},
    objects::Object,
    specialized::sums,
    symbol::Symbol,
};

/// A few operations that contradict each other.
pub(super) struct Narrowed {
    pub(super) core: Vec<u32>,
    /// Says which part of the wrong response they contradict.
    pub(super) remark: Option<String>,
}

/// Finds a small contradiction that `stuck` is part of. The smallest one so far has `known` operations.
pub(super) fn narrow(
    history: &History,
    object: &Object,
    stuck: u32,
    known: usize,
    options: &Options,
) -> Option<Narrowed> {
    let operations = Operations::of(history, object);
    if operations.get(stuck).is_open() {
        return None;
    }

    match history.data_type() {
        DataType::Set if history.is_read_whole() => {
            let suspects = suspects(operations, stuck).into_iter().take(SUSPECTS);
            suspects.take_while(|_| options.has_time()).find_map(|element| {
                let core = of_element(history, object, element, stuck, options)?;
                Some(Narrowed { core, remark: on_element(history, operations.get(stuck), element) })
            })
        }
        DataType::Counter | DataType::Bank if known > MANY / 10 => {
            Some(Narrowed { core: sums::refuted_excerpt(operations, stuck, options)?, remark: None })
        }
        // The etcd model relies on all responses, so no operation may be removed.
        DataType::EtcdStore => Some(Narrowed { core: (0..operations.len() as u32).collect(), remark: None }),
        DataType::FencedLock => {
            let (other, _) = operations
                .iter()
                .find(|(other, grant)| *other != stuck && outranks(history, grant, operations.get(stuck)))?;
            Some(Narrowed { core: vec![other.min(stuck), other.max(stuck)], remark: None })
        }
        _ => None,
    }
}

/// Returns whether `one` got the same fence as `other`, or a greater one before `other` was called.
fn outranks(history: &History, one: &Packed, other: &Packed) -> bool {
    let fence = |operation: &Packed| match operation.class.answer {
        Answer::Value(fence) => {
            history.interner().value(fence).filter(|fence| matches!(fence, Value::Number(_)))
        }
        _ => None,
    };
    let (Some(first), Some(second)) = (fence(one), fence(other)) else { return false };
    first == second || first > second && one.returned < other.call
}

/// The maximum number of elements of a set that are checked by themselves, and the most steps for each.
const SUSPECTS: usize = 64;
const STEPS: u64 = 300_000;

/// Returns the elements about which the operation `stuck` may be wrong, those with the oldest evidence first.
///
/// A read can take effect right after the operations that had returned when it was called. So it is right
/// about an element unless it differs from one of them that may have been the last to touch that element.
/// Where these operations overlap, several may be the last.
fn suspects(operations: Operations<'_>, stuck: u32) -> Vec<Symbol> {
    let reader = operations.get(stuck);
    let Some(found) = elements(operations.history, reader) else { return vec![reader.class.arguments[0]] };

    let before = operations.iter().filter(|(_, earlier)| earlier.returned < reader.call);
    let (reads, others): (Vec<_>, Vec<_>) =
        before.partition(|(_, earlier)| earlier.class.function == Function::Read);
    // Operations stand in call order, so the last call of each element remains.
    let last_calls =
        FastMap::from_iter(others.iter().map(|(_, earlier)| (earlier.class.arguments[0], earlier.call)));
    let last_read = reads.last().map_or(0, |(_, read)| read.call);
    let may_be_last = |operation: &Packed, element: &Symbol| {
        operation.returned >= last_read
            && last_calls.get(element).is_none_or(|call| operation.returned >= *call)
    };

    let mut suspects = Vec::new();
    for &(local, operation) in &others {
        let Class { function, arguments: [element, ..], answer } = operation.class;
        let exists =
            function == Function::Add || function == Function::Contains && answer == Answer::Bool(true);
        if exists != found.contains(&element) && may_be_last(operation, &element) {
            suspects.push((local, element));
        }
    }

    for &(local, read) in reads.iter().filter(|(_, read)| read.returned >= last_read) {
        let earlier = elements(operations.history, read).unwrap_or_default();
        let differing = earlier.symmetric_difference(&found).filter(|element| may_be_last(read, element));
        suspects.extend(differing.map(|&element| (local, element)));
    }

    // A set begins empty.
    let untouched = found.iter().filter(|element| reads.is_empty() && !last_calls.contains_key(element));
    suspects.extend(untouched.map(|&element| (stuck, element)));

    suspects.sort_unstable();
    let mut listed = FastSet::default();
    suspects.into_iter().map(|(_, element)| element).filter(|element| listed.insert(*element)).collect()
}

/// Returns the elements that an operation found, if it read the whole set.
fn elements(history: &History, operation: &Packed) -> Option<FastSet<Symbol>> {
    let Answer::Array(node) = operation.class.answer else { return None };
    Some(history.interner().arrays().symbols(node).into_iter().collect())
}

/// Names the element about which a read of the whole set is wrong. Any other operation names its element
/// itself.
fn on_element(history: &History, reader: &Packed, element: Symbol) -> Option<String> {
    let value = history.interner().value(element)?;
    if elements(history, reader)?.contains(&element) {
        Some(format!("it has {value}, which is not in the set then"))
    } else {
        Some(format!("it lacks {value}, which is in the set then"))
    }
}

/// Returns the contradiction about one element, if there is one that needs `stuck`.
fn of_element(
    history: &History,
    object: &Object,
    element: Symbol,
    stuck: u32,
    options: &Options,
) -> Option<Vec<u32>> {
    let is_about = |operation: &Packed| {
        operation.class.function == Function::Read || operation.class.arguments[0] == element
    };
    let about = Operations::of(history, object).iter().filter(|(_, operation)| is_about(operation));
    let locals = about.map(|(local, _)| local).collect::<Vec<_>>();
    let numbers = locals.iter().map(|&local| object.operations[local as usize] as usize);

    // Turn each read of the whole set into a test for this one element.
    let alone = history.restricted_to(&numbers.collect::<Vec<_>>()).asking_for(element);
    // Give up unless the check finishes and finds a violation.
    let (verdict, _) = refute(&alone, &options.clone().steps(STEPS));
    if !matches!(verdict, Ok(Some(_))) {
        return None;
    }

    let all = Object { key: object.key, operations: (0..locals.len() as u32).collect() };
    let kept = shrink(&alone, &all, all.operations.clone(), options).kept;
    let core = kept.into_iter().map(|index| locals[index as usize]).collect::<Vec<_>>();
    core.contains(&stuck).then_some(core)
}
