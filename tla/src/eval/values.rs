//! The TLA+ evaluator's operations on computed values: sets, functions, sequences and division.
use super::machine::{EvalResult, invalid, mismatch, undefined};
use crate::{
    translate::did_you_mean,
    value::{Value, View},
};

/// Values are compared, printed and dropped by recursion, so their depth must fit the stack.
const MAX_DEPTH: u32 = 2_000;

pub(super) const ANY_FUNCTION: &str = "a function, record or sequence";

/// Refuses a value that is nested too deeply. Only steps and recursive calls can nest values without a bound.
pub(crate) fn check_depth(value: &Value) -> EvalResult<()> {
    if value.depth() > MAX_DEPTH {
        return undefined(format!("a value that is nested more than {MAX_DEPTH} deep"));
    }
    Ok(())
}

#[inline]
pub(super) fn elements(set: &Value) -> EvalResult<&[Value]> {
    if let View::Set(elements) = set.view() { Ok(elements) } else { mismatch("a set", set) }
}

#[inline]
pub(super) fn sequence(value: &Value) -> EvalResult<&[Value]> {
    if let View::Tuple(items) = value.view() { Ok(items) } else { mismatch("a sequence", value) }
}

/// Computes `one \cup other`. If the larger set gains nothing, the result shares its allocation, and is cheap
/// to compare and to store.
pub(super) fn union(one: &Value, other: &Value) -> Value {
    let (large, small) = if one.items().len() < other.items().len() { (other, one) } else { (one, other) };
    let mut all = Vec::new();
    let mut rest = large.items();
    for new in small.items().iter().filter(|it| it.position_in(large.items()).is_none()) {
        all.reserve_exact(large.items().len() + small.items().len() - all.len());
        let (before, after) = rest.split_at(rest.partition_point(|it| it < new));
        all.extend_from_slice(before);
        all.push(new.clone());
        rest = after;
    }
    if all.is_empty() {
        return large.clone();
    }
    all.extend_from_slice(rest);
    Value::sorted_set(all)
}

/// Computes `one \cap other`, or `one \ other` if `keeps_members` is false.
pub(super) fn filter_by_membership(one: &Value, other: &Value, keeps_members: bool) -> Value {
    let mut kept = one.items().to_vec();
    kept.retain(|it| it.position_in(other.items()).is_some() == keeps_members);
    if kept.len() == one.items().len() { one.clone() } else { Value::sorted_set(kept) }
}

/// Computes `SUBSET base`.
pub(super) fn subsets(base: &[Value]) -> Value {
    fn add(chosen: &mut Vec<Value>, rest: &[Value], all: &mut Vec<Value>) {
        all.push(Value::sorted_set(chosen.clone()));
        for (index, next) in rest.iter().enumerate() {
            chosen.push(next.clone());
            add(chosen, &rest[index + 1..], all);
            chosen.pop();
        }
    }
    let mut all = Vec::new();
    add(&mut Vec::new(), base, &mut all);
    Value::sorted_set(all)
}

pub(super) fn domain(function: &Value) -> EvalResult<Value> {
    match function.view() {
        View::Function(keys, _) => Ok(keys.clone()),
        View::Tuple(_) => Ok(Value::sorted_set(function.pairs().map(|(key, _)| key).collect())),
        _ => mismatch(ANY_FUNCTION, function),
    }
}

pub(super) fn has_domain(function: &Value, keys: &[Value]) -> bool {
    match function.view() {
        View::Function(own, _) => own.items() == keys,
        _ => keys.iter().map(Value::as_int).eq((1..=function.items().len() as i64).map(Some)),
    }
}

/// Computes `function[key]`.
#[inline]
pub(super) fn apply<'a>(function: &'a Value, key: &Value) -> EvalResult<&'a Value> {
    match function.get(key) {
        Some(value) => Ok(value),
        None => outside_domain_error(function, key),
    }
}

#[cold]
fn outside_domain_error<T>(function: &Value, key: &Value) -> EvalResult<T> {
    match (function.view(), key.view()) {
        (View::Function(keys, _), View::Str(name)) => {
            match did_you_mean(name, keys.items().iter().filter_map(Value::as_str)) {
                hint if hint.is_empty() => missing_key_error(key, &function.to_string(), false),
                hint => invalid(format!("{function} has no field `{name}`{hint}")),
            }
        }
        _ if !function.is_function() => mismatch(ANY_FUNCTION, function),
        pair => missing_key_error(
            key,
            &function.to_string(),
            matches!(pair, (View::Tuple([_, ..]), View::Int(0))),
        ),
    }
}

/// Reports a key outside the domain of a function. `is_index_0` selects the hint for a sequence that was
/// indexed from 0.
pub(super) fn missing_key_error<T>(key: &Value, function: &str, is_index_0: bool) -> EvalResult<T> {
    let remedy =
        if is_index_0 { "the first item has the index 1" } else { r"guard it with `… \in DOMAIN …`" };
    invalid(format!("{key} is not in the domain of {function}; {remedy}"))
}

/// Computes `one @@ other`, in which `one` wins for a key that both have.
pub(super) fn merge(one: &Value, other: &Value) -> EvalResult<Value> {
    let keys = union(&domain(one)?, &domain(other)?);
    let values = keys.items().iter().filter_map(|key| one.get(key).or_else(|| other.get(key)));
    Ok(Value::function(&keys, values.cloned().collect()))
}

pub(super) fn concatenate(one: &Value, other: &Value) -> EvalResult<Value> {
    Ok(match (one.as_str(), other.as_str()) {
        (Some(one), Some(other)) => Value::string(&format!("{one}{other}")),
        (Some(_), None) => return mismatch("a string", other),
        _ => Value::tuple([sequence(one)?, sequence(other)?].concat()),
    })
}

/// Computes `Len`. TLC takes a string for the sequence of its UTF-16 units.
#[inline]
pub(super) fn length(value: &Value) -> EvalResult<i64> {
    match value.view() {
        View::Str(text) => Ok(text.encode_utf16().count() as i64),
        _ => Ok(sequence(value)?.len() as i64),
    }
}

pub(super) fn subsequence(whole: &Value, first: i64, last: i64) -> EvalResult<Value> {
    let length = length(whole)?;
    if first <= last && (first < 1 || last > length) {
        return invalid(format!("SubSeq is applied to {first}..{last}; keep that within 1..{length}"));
    }

    let part = if first <= last { first as usize - 1..last as usize } else { 0..0 };
    Ok(match whole.as_str() {
        Some(text) => {
            Value::string(&String::from_utf16_lossy(&text.encode_utf16().collect::<Vec<_>>()[part]))
        }
        None => Value::tuple(whole.items()[part].to_vec()),
    })
}

/// Divides and rounds down, as TLA+ does.
pub(super) fn quotient(one: i64, other: i64) -> Option<i64> {
    let rounded = one.checked_div(other)?;
    Some(rounded - i64::from(one % other != 0 && (one < 0) != (other < 0)))
}
