//! Compares values as TLC does, to find the value of a `CHOOSE`, and the comparisons at which TLC stops with an error.
//!
//! TLC compares sets and functions by their sizes, and then part by part up to the first difference. It fails if that is a difference in
//! kind, unless one side is a model value. So `{[tag |-> "a", to |-> 1], [tag |-> "b", to |-> TRUE]}` is a set if `tag` precedes `to`.
//!
//! A kind is a type, such as number or set. TLC orders strings and model values by when it first read them. `Ranks` has that position, or
//! `None` if it is uncertain. If `mixes_kinds` is false, the model needs no checks of kinds.
use std::iter;

use tla_checker::{ast::Value, checker::format_value};

use super::{
    machine::{EvalResult, Machine, undefined},
    values::{self, Set},
};
use crate::translate::Ranks;

/// A value in a form whose derived order is that of TLC, wherever [`doubt`] has no objection.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Key<'a> {
    Model(Option<usize>, &'a str),
    Bool(bool),
    Int(i64),
    Str(Option<usize>, &'a str),
    Set(usize, Vec<Key<'a>>),
    /// `<<>>`, which is at once the empty sequence, record and function.
    Empty,
    Record(usize, Vec<(Key<'a>, Key<'a>)>),
    Function(usize, Vec<(Key<'a>, Key<'a>)>),
    InfiniteSet,
}

/// Why the order of two keys may not be that of TLC. The worse reason is the greater.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Doubt {
    Order,
    Kinds,
}

impl<'a> Key<'a> {
    fn of(value: &'a Value, ranks: &Ranks) -> Key<'a> {
        let key = |value| Key::of(value, ranks);
        let text = |text: &'a str| Key::Str(ranks.get(text), text);
        let mut pairs: Vec<_> = match value {
            Value::Bool(truth) => return Key::Bool(*truth),
            Value::Int(number) => return Key::Int(*number),
            Value::Str(it) => return text(it),
            Value::Model(name) => return Key::Model(ranks.get(name), name),
            Value::IntSet(_) => return Key::InfiniteSet,
            Value::Set(elements) => {
                let mut keys: Vec<_> = elements.iter().map(key).collect();
                keys.sort_unstable();
                return Key::Set(keys.len(), keys);
            }
            Value::Tuple(items) => iter::zip((1..).map(Key::Int), items.iter().map(key)).collect(),
            Value::Record(fields) => fields.iter().map(|(name, it)| (text(name), key(it))).collect(),
            Value::Fn(pairs) => pairs.iter().map(|(from, to)| (key(from), key(to))).collect(),
        };
        pairs.sort_unstable();
        match value {
            _ if pairs.is_empty() => Key::Empty,
            Value::Record(_) => Key::Record(pairs.len(), pairs),
            _ => Key::Function(pairs.len(), pairs),
        }
    }
}

/// Returns why TLC may not order two keys as we do: their order is uncertain, or their kinds differ. `None` means that it agrees.
fn doubt(one: &Key<'_>, other: &Key<'_>) -> Option<Doubt> {
    use Key::{Bool, Empty, Function, Int, Model, Record, Set, Str};
    match (one, other) {
        _ if one == other => None,
        (Model(a, _), Model(b, _)) | (Str(a, _), Str(b, _)) => a.and(*b).is_none().then_some(Doubt::Order),
        (Model(..), _) | (_, Model(..)) | (Bool(_), Bool(_)) | (Int(_), Int(_)) => None,
        (Empty, Record(..) | Function(..)) | (Record(..) | Function(..), Empty) => None,
        (Set(a, _), Set(b, _)) | (Record(a, _), Record(b, _)) | (Function(a, _), Function(b, _))
            if a != b =>
        {
            None
        }
        (Set(_, a), Set(_, b)) => {
            in_parts(iter::zip(a, b).collect(), is_sorted(a.iter()) && is_sorted(b.iter()))
        }
        (Record(_, a), Record(_, b)) | (Function(_, a), Function(_, b)) => {
            let [own, others] = [a, b].map(|pairs| pairs.iter().map(|(from, _)| from));
            let are_sorted = is_sorted(own.clone()) && is_sorted(others.clone());
            let parts = iter::zip(a, b).flat_map(|(a, b)| [(&a.0, &b.0), (&a.1, &b.1)]);
            // TLC 2.15 compares each key with its value, and later versions compare all keys first.
            let versions_differ = own.clone().cmp(others.clone()) == one.cmp(other).reverse();
            let by_keys = in_parts(iter::zip(own, others).collect(), true);
            in_parts(parts.collect(), are_sorted).max(by_keys).max(versions_differ.then_some(Doubt::Order))
        }
        _ => Some(Doubt::Kinds),
    }
}

/// The first pair that differs decides. If TLC may have the parts in another order, any pair may be that one.
fn in_parts(mut pairs: Vec<(&Key<'_>, &Key<'_>)>, are_sorted: bool) -> Option<Doubt> {
    pairs.retain(|(one, other)| one != other);
    let mut doubts = pairs.into_iter().map(|(one, other)| doubt(one, other));
    if are_sorted { doubts.next()? } else { doubts.max()?.or(Some(Doubt::Order)) }
}

/// Returns whether TLC is certain to have these sorted keys in the same order.
fn is_sorted<'a>(keys: impl Iterator<Item = &'a Key<'a>> + Clone) -> bool {
    iter::zip(keys.clone(), keys.skip(1)).all(|(one, next)| doubt(one, next).is_none())
}

impl Machine {
    /// Returns the value that TLC chooses among these, or `None` if that is not certain.
    pub(super) fn least(&self, candidates: &Set) -> Option<Value> {
        if values::is_ordered(candidates) {
            return candidates.first().cloned();
        }
        let keys: Vec<_> = candidates.iter().map(|it| (Key::of(it, &self.ranks), it)).collect();
        let (min, value) = keys.iter().min()?;
        keys.iter().all(|(other, _)| doubt(min, other).is_none()).then(|| (*value).clone())
    }

    /// Fails if TLC may be unable to compare two of these values.
    #[inline]
    pub(super) fn comparable<'a>(&mut self, values: impl IntoIterator<Item = &'a Value>) -> EvalResult<()> {
        if self.mixes_kinds { self.compare_all(&mut values.into_iter()) } else { Ok(()) }
    }

    /// The order is lexicographic, so if any two values differ in kind, two neighbours do.
    fn compare_all(&mut self, values: &mut dyn Iterator<Item = &Value>) -> EvalResult<()> {
        let mut keys: Vec<_> = values.map(|it| (Key::of(it, &self.ranks), it)).collect();
        keys.sort_unstable();
        match keys.windows(2).find(|pair| doubt(&pair[0].0, &pair[1].0) == Some(Doubt::Kinds)) {
            Some(pair) => incomparable(pair[0].1, &format_value(pair[1].1)),
            None => self.meter.spend(keys.len()),
        }
    }

    #[inline]
    pub(super) fn equal(&mut self, one: &Value, other: &Value) -> EvalResult<bool> {
        if one == other { Ok(true) } else { self.comparable([one, other]).map(|()| false) }
    }

    pub(super) fn contains(&mut self, set: &Value, element: &Value) -> EvalResult<bool> {
        let is_in = values::contains(set, element)?;
        match set {
            // The elements of a set were compared when it was built.
            _ if is_in || !self.mixes_kinds => {}
            Value::Set(elements) => self.comparable(elements.iter().chain([element]))?,
            Value::IntSet(all) if all.contains(&Value::Int(0)) && matches!(element, Value::Int(_)) => {}
            _ => self.has_other_kind(element, "the elements of a set of numbers or strings")?,
        }
        Ok(is_in)
    }

    /// Fails unless TLC can tell that a value is none of these `others`, which are of another kind.
    pub(super) fn has_other_kind(&self, value: &Value, others: &str) -> EvalResult<()> {
        if self.mixes_kinds && !matches!(value, Value::Model(_)) {
            incomparable(value, others)
        } else {
            Ok(())
        }
    }
}

#[cold]
fn incomparable(value: &Value, other: &str) -> EvalResult<()> {
    undefined(format!(
        "TLC may refuse to compare {} with {other}, because their kinds differ; only a model value compares with every kind",
        format_value(value)
    ))
}
