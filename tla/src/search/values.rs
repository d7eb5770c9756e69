//! The operators on values that need more than a line.
//!
//! The helpers `mistake`, `mismatch` and `undefined` all end the evaluation. The first reports an error in the spec, and the others leave
//! the verdict to TLC.
use std::{collections::BTreeSet, mem, sync::Arc};

use tla_checker::{ast::Value, checker::format_value};

use super::machine::{EvalResult, mismatch, mistake, undefined};
use crate::translate::did_you_mean;

pub(super) type Set = Arc<BTreeSet<Value>>;

pub(super) fn set(value: Value) -> EvalResult<Set> {
    match value {
        Value::Set(elements) => Ok(elements),
        other => mismatch("a finite set", &other),
    }
}

pub(super) fn sequence(value: Value) -> EvalResult<Arc<Vec<Value>>> {
    match value {
        Value::Tuple(items) => Ok(items),
        other => mismatch("a sequence", &other),
    }
}

/// Returns whether TLC is certain to enumerate this set in our order. That holds for sets of numbers, and for fewer than two elements.
pub(super) fn is_ordered(set: &Set) -> bool {
    set.len() < 2 || matches!((set.first(), set.last()), (Some(Value::Int(_)), Some(Value::Int(_))))
}

pub(super) fn contains(set: &Value, element: &Value) -> EvalResult<bool> {
    match set {
        Value::Set(elements) => Ok(elements.contains(element)),
        Value::IntSet(domain) => Ok(domain.contains(element)),
        other => mismatch("a set", other),
    }
}

/// A set that gains nothing stays the same allocation, which makes it cheap to compare.
pub(super) fn union(mut one: Set, mut other: Set) -> Set {
    if one.len() < other.len() {
        mem::swap(&mut one, &mut other);
    }
    for element in other.iter() {
        if !one.contains(element) {
            Arc::make_mut(&mut one).insert(element.clone());
        }
    }
    one
}

pub(super) fn domain(function: &Value) -> EvalResult<Value> {
    function.function_domain().map_or_else(|| mismatch("a function", function), |keys| Ok(Value::set(keys)))
}

fn get<'a>(function: &'a Value, key: &Value) -> Option<&'a Value> {
    match (function, key) {
        (Value::Fn(pairs), _) => pairs.get(key),
        (Value::Record(fields), Value::Str(name)) => fields.get(name),
        (Value::Tuple(items), Value::Int(index @ 1..)) => items.get(*index as usize - 1),
        _ => None,
    }
}

pub(super) fn has_key(key: &Value, function: &Value) -> EvalResult<bool> {
    if function.is_function() { Ok(get(function, key).is_some()) } else { mismatch("a function", function) }
}

pub(super) fn apply<'a>(function: &'a Value, key: &Value) -> EvalResult<&'a Value> {
    get(function, key).map_or_else(|| outside(function, key), Ok)
}

#[cold]
fn outside<T>(function: &Value, key: &Value) -> EvalResult<T> {
    let whole = format_value(function);
    let hint = match (function, key) {
        (Value::Record(fields), Value::Str(name)) => did_you_mean(name, fields.keys().map(|it| &**it)),
        _ => String::new(),
    };
    match key {
        Value::Str(name) if !hint.is_empty() => mistake(format!("{whole} has no field `{name}`{hint}")),
        _ if !function.is_function() => mismatch("a function", function),
        _ => no_key(key, &whole, matches!((function, key), (Value::Tuple(_), Value::Int(0)))),
    }
}

pub(super) fn no_key<T>(key: &Value, function: &str, is_index_0: bool) -> EvalResult<T> {
    let remedy =
        if is_index_0 { "the first item has the index 1" } else { r"guard it with `… \in DOMAIN …`" };
    mistake(format!("{} is not in the domain of {function}; {remedy}", format_value(key)))
}

/// Returns the part of a function that an `EXCEPT` changes. It copies what it shares with other values.
pub(super) fn part_mut<'a>(function: &'a mut Value, key: &Value) -> EvalResult<&'a mut Value> {
    // TLC only warns about this, so it is not reported as a mistake.
    if get(function, key).is_none() {
        return undefined(format!("an EXCEPT of the key {}, which is not in the domain", format_value(key)));
    }
    let found = match (function, key) {
        (Value::Fn(pairs), _) => Arc::make_mut(pairs).get_mut(key),
        (Value::Record(fields), Value::Str(name)) => Arc::make_mut(fields).get_mut(name),
        (Value::Tuple(items), Value::Int(index)) => Arc::make_mut(items).get_mut(*index as usize - 1),
        _ => None,
    };
    Ok(found.expect("`get` found the key"))
}

/// Computes `one @@ other`, in which `one` wins for a key that both have.
pub(super) fn merge(one: Value, other: Value) -> EvalResult<Value> {
    let pairs = |it: &Value| it.as_function_map().map_or_else(|| mismatch("a function", it), Ok);
    let first = pairs(&one)?;
    let mut all = pairs(&other)?;
    all.extend(first);
    Ok(Value::func(all))
}

pub(super) fn concatenate(one: Value, other: Value) -> EvalResult<Value> {
    Ok(match (one, other) {
        (Value::Str(one), Value::Str(other)) => Value::Str(format!("{one}{other}").into()),
        (one, other) => Value::tuple([&sequence(one)?[..], &sequence(other)?[..]].concat()),
    })
}

pub(super) fn subsequence(items: &[Value], first: i64, last: i64) -> EvalResult<Value> {
    match items.get((first - 1) as usize..last as usize) {
        _ if first > last => Ok(Value::tuple(Vec::new())),
        Some(part) => Ok(Value::tuple(part.to_vec())),
        None => mistake(format!("SubSeq is applied to {first}..{last}; keep that within 1..{}", items.len())),
    }
}

/// Returns the Cartesian product of the sets. `make` turns each combination into a value.
pub(super) fn product(sets: &[Set], make: &dyn Fn(Vec<Value>) -> Value) -> Value {
    let mut rows = vec![Vec::new(); usize::from(sets.iter().all(|it| !it.is_empty()))];
    for set in sets {
        let longer = |row: &Vec<Value>, last: &Value| row.iter().chain([last]).cloned().collect();
        rows = rows.iter().flat_map(|row| set.iter().map(move |last| longer(row, last))).collect();
    }
    Value::set(rows.into_iter().map(make).collect())
}

pub(super) fn subsets(base: &Set) -> Value {
    let subset = |bits: usize| {
        let chosen = base.iter().enumerate().filter(|(index, _)| bits >> index & 1 == 1);
        Value::set(chosen.map(|(_, element)| element.clone()).collect())
    };
    Value::set((0..1 << base.len()).map(subset).collect())
}

/// Divides and rounds down, as TLA+ does.
pub(super) fn quotient(one: i64, other: i64) -> Option<i64> {
    let rounded = one.checked_div(other)?;
    Some(rounded - i64::from(one % other != 0 && (one < 0) != (other < 0)))
}
