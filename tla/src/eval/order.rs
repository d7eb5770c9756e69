//! Compares values as TLC does, to find the value of a `CHOOSE`, and the comparisons at which TLC stops with
//! an error.
//!
//! TLC compares sets and functions by their sizes, and then part by part up to the first difference. It fails
//! if that is a difference in type, unless one side is a model value. So
//! `{[tag |-> "a", to |-> 1], [tag |-> "b", to |-> TRUE]}` is a set if `tag` precedes `to`.
//!
//! TLC orders strings and model values by when it first read them. That position, the rank, is not always
//! known here, so a function of this module returns `None` where it cannot be sure of TLC's order.
use std::{
    cell::{Cell, RefCell},
    iter,
    sync::atomic::Ordering::Relaxed,
};

use super::{
    Machine,
    collections::Elements,
    machine::{EvalResult, Stop, invalid, mismatch, undefined},
};
use crate::{
    translate::{Ranks, TranslatedModel},
    value::{Value, View, mix},
};

/// A value in a form whose derived order is that of TLC, wherever `disagreement` returns `None`.
///
/// The first field decides first: it is the rank of a string or model value, and the size of a set, record or
/// function.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum SortKey<'a> {
    Model(Option<u32>, &'a str),
    Bool(bool),
    Int(i64),
    Str(Option<u32>, &'a str),
    Set(usize, Vec<SortKey<'a>>),
    /// `<<>>`, which is at once the empty sequence, record and function.
    Empty,
    Record(usize, Vec<(SortKey<'a>, SortKey<'a>)>),
    Function(usize, Vec<(SortKey<'a>, SortKey<'a>)>),
}

/// Why the order of two keys may not be that of TLC. The worse reason is the greater.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Disagreement {
    /// TLC may sort the two the other way round.
    UncertainOrder,
    /// TLC may stop with an error, because it compares values of different types.
    DifferentTypes,
}

impl<'a> SortKey<'a> {
    fn of(value: &'a Value, ranks: &Ranks) -> SortKey<'a> {
        let key = |value| SortKey::of(value, ranks);
        let mut pairs: Vec<_> = match value.view() {
            View::Bool(truth) => return SortKey::Bool(truth),
            View::Int(number) => return SortKey::Int(number),
            View::Str(text) => return SortKey::Str(rank(value, ranks), text),
            View::Model(name) => return SortKey::Model(rank(value, ranks), name),
            View::Set(elements) => {
                let mut keys: Vec<_> = elements.iter().map(key).collect();
                keys.sort_unstable();
                return SortKey::Set(keys.len(), keys);
            }
            View::Tuple([]) => return SortKey::Empty,
            View::Tuple(items) => iter::zip((1..).map(SortKey::Int), items.iter().map(key)).collect(),
            View::Function(keys, values) => {
                keys.items().iter().map(key).zip(values.iter().map(key)).collect()
            }
        };

        pairs.sort_unstable();
        if value.is_record() {
            SortKey::Record(pairs.len(), pairs)
        } else {
            SortKey::Function(pairs.len(), pairs)
        }
    }
}

/// Returns the position of a string or model value in the order in which TLC first reads them, or `None` if
/// that is uncertain.
fn rank(value: &Value, ranks: &Ranks) -> Option<u32> {
    value.rank(|text| ranks.get(text).map(|rank| rank as u32))
}

/// Returns why TLC may not order two keys as we do: their order is uncertain, or their types differ. `None`
/// means that it agrees.
fn disagreement(one: &SortKey<'_>, other: &SortKey<'_>) -> Option<Disagreement> {
    use SortKey::{Bool, Empty, Function, Int, Model, Record, Set, Str};
    match (one, other) {
        _ if one == other => None,
        (Model(a, _), Model(b, _)) | (Str(a, _), Str(b, _)) => {
            a.and(*b).is_none().then_some(Disagreement::UncertainOrder)
        }
        (Model(..), _) | (_, Model(..)) | (Bool(_), Bool(_)) | (Int(_), Int(_)) => None,
        (Empty, Record(..) | Function(..)) | (Record(..) | Function(..), Empty) => None,
        (Set(a, _), Set(b, _)) | (Record(a, _), Record(b, _)) | (Function(a, _), Function(b, _))
            if a != b =>
        {
            None
        }
        (Set(_, a), Set(_, b)) => disagreement_in_parts(
            iter::zip(a, b).collect(),
            has_certain_order(a.iter()) && has_certain_order(b.iter()),
        ),
        (Record(_, a), Record(_, b)) | (Function(_, a), Function(_, b)) => {
            let [domain_a, domain_b] = [a, b].map(|pairs| pairs.iter().map(|(from, _)| from));
            let are_sorted = has_certain_order(domain_a.clone()) && has_certain_order(domain_b.clone());
            let parts = iter::zip(a, b).flat_map(|(a, b)| [(&a.0, &b.0), (&a.1, &b.1)]);
            // TLC 2.15 compares each key with its value, and later versions compare all keys first.
            let versions_differ = domain_a.clone().cmp(domain_b.clone()) == one.cmp(other).reverse();
            let assume_sorted = true;
            let by_keys = disagreement_in_parts(iter::zip(domain_a, domain_b).collect(), assume_sorted);
            disagreement_in_parts(parts.collect(), are_sorted)
                .max(by_keys)
                .max(versions_differ.then_some(Disagreement::UncertainOrder))
        }
        _ => Some(Disagreement::DifferentTypes),
    }
}

/// The first pair that differs decides. If TLC may have the parts in another order, any pair may be that one.
fn disagreement_in_parts(
    mut pairs: Vec<(&SortKey<'_>, &SortKey<'_>)>,
    are_sorted: bool,
) -> Option<Disagreement> {
    pairs.retain(|(one, other)| one != other);
    let mut disagreements = pairs.into_iter().map(|(one, other)| disagreement(one, other));
    if are_sorted {
        disagreements.next()?
    } else {
        disagreements.max()?.or(Some(Disagreement::UncertainOrder))
    }
}

/// Returns whether TLC is certain to have these sorted keys in the same order.
fn has_certain_order<'a>(keys: impl Iterator<Item = &'a SortKey<'a>> + Clone) -> bool {
    iter::zip(keys.clone(), keys.skip(1)).all(|(one, next)| disagreement(one, next).is_none())
}

/// The numbers of entries in the two caches of an [`Order`].
const PAIR_CACHE_SLOTS: usize = 1 << 16;
const SET_CACHE_SLOTS: usize = 1 << 8;

/// A sorted set is cached only if it has fewer values than this, counting nested ones.
const MAX_CACHED_SET_SIZE: u32 = 10_000;

/// Up to this many pairs of values are compared one by one. More values are sorted.
const MAX_PAIRS: usize = 1_000;

/// A small set with the result of [`Order::sorted`].
type SortedSet = (Value, Option<Elements>);

/// Sorts and compares the values of one model as TLC would, and caches the results.
pub(super) struct Order {
    ranks: Ranks,
    /// Whether values of different types may meet, so that each comparison has to be checked.
    pub(super) mixes_types: bool,
    has_symmetry: bool,
    /// The hashes of pairs that TLC can compare.
    comparable_pairs: Vec<Cell<u64>>,
    sorted_sets: RefCell<Vec<Option<SortedSet>>>,
}

impl Order {
    pub(super) fn new(model: &TranslatedModel) -> Order {
        Order {
            ranks: model.ranks.clone(),
            mixes_types: model.mixes_types,
            has_symmetry: model.symmetry.is_some(),
            comparable_pairs: vec![Cell::new(0); if model.mixes_types { PAIR_CACHE_SLOTS } else { 0 }],
            sorted_sets: vec![None; SET_CACHE_SLOTS].into(),
        }
    }

    fn sorted_keys<'a>(&self, values: impl IntoIterator<Item = &'a Value>) -> Vec<(SortKey<'a>, &'a Value)> {
        let mut keys: Vec<_> = values.into_iter().map(|it| (SortKey::of(it, &self.ranks), it)).collect();
        keys.sort_unstable();
        keys
    }

    /// Returns whether a quick look shows that TLC enumerates this set in our order.
    pub(super) fn is_sorted(&self, set: &Elements) -> bool {
        // The only other form is a range of integers, which is always in order.
        let Elements::Explicit(set) = set else { return true };
        let all @ [first, .., last] = set.items() else { return true };
        match (first.view(), last.view()) {
            (View::Int(_), View::Int(_)) | (View::Bool(_), View::Bool(_)) => true,
            (View::Str(_), View::Str(_)) | (View::Model(_), View::Model(_)) => {
                rank(first, &self.ranks).is_some() && all.iter().map(|it| rank(it, &self.ranks)).is_sorted()
            }
            _ => false,
        }
    }

    /// Returns the elements in TLC's order, or `None` if that is not certain.
    pub(super) fn sorted(&self, elements: &Elements) -> Option<Elements> {
        let set = match elements {
            Elements::Explicit(set) if !self.is_sorted(elements) => set,
            _ => return Some(elements.clone()),
        };
        let cached = &mut self.sorted_sets.borrow_mut()[set.digest() as usize % SET_CACHE_SLOTS];
        if let Some((_, sorted)) = cached.as_ref().filter(|(other, _)| other == set) {
            return sorted.clone();
        }
        let keys = self.sorted_keys(set.items());
        let sorted = has_certain_order(keys.iter().map(|(key, _)| key))
            .then(|| Elements::Explicit(Value::tuple(keys.iter().map(|(_, it)| (*it).clone()).collect())));
        *cached = (set.nested_count() < MAX_CACHED_SET_SIZE).then(|| (set.clone(), sorted.clone()));
        sorted
    }

    /// Returns the value that TLC chooses among these, or `None` if that is not certain.
    pub(super) fn least(&self, candidates: &[Value]) -> Option<Value> {
        let keys = self.sorted_keys(candidates);
        let (min, value) = keys.first()?;
        keys.iter().all(|(other, _)| disagreement(min, other).is_none()).then(|| (*value).clone())
    }

    /// Fails if TLC may be unable to compare two of these values.
    #[inline]
    pub(super) fn comparable(&self, values: &[Value]) -> EvalResult<()> {
        self.comparable_across(values, values)
    }

    /// Fails if TLC may be unable to compare one of `some` with one of `others`.
    #[inline]
    pub(super) fn comparable_across(&self, some: &[Value], others: &[Value]) -> EvalResult<()> {
        if !self.mixes_types {
            return Ok(());
        }
        if some.len().min(others.len()) > 1 && some.len().saturating_mul(others.len()) > MAX_PAIRS {
            return self.check_types_of_all(&mut some.iter().chain(others));
        }
        some.iter().try_for_each(|one| others.iter().try_for_each(|other| self.check_types(one, other)))
    }

    /// Fails if TLC may be unable to compare the two values. A pair that passes is cached by its hash.
    fn check_types(&self, one: &Value, other: &Value) -> EvalResult<()> {
        if one.as_int().is_some() && other.as_int().is_some() {
            return Ok(());
        }
        let hash = mix(mix(0, one.digest()), other.digest());
        let cached = &self.comparable_pairs[hash as usize % PAIR_CACHE_SLOTS];
        if cached.get() != hash && !has_same_types(one, other) {
            self.check_types_of_all(&mut [one, other].into_iter())?;
        }
        cached.set(hash);
        Ok(())
    }

    /// The order is lexicographic, so if any two values differ in type, two neighbours do.
    fn check_types_of_all(&self, values: &mut dyn Iterator<Item = &Value>) -> EvalResult<()> {
        match self
            .sorted_keys(values)
            .windows(2)
            .find(|pair| disagreement(&pair[0].0, &pair[1].0) == Some(Disagreement::DifferentTypes))
        {
            Some(pair) => incomparable(pair[0].1, &pair[1].1.to_string()),
            None => Ok(()),
        }
    }

    #[inline(always)]
    pub(super) fn equal(&self, one: &Value, other: &Value) -> EvalResult<bool> {
        let is_equal = one == other;
        if self.mixes_types && !is_equal {
            self.check_types(one, other)
                .or_else(|error| as_type_mistake(one, std::slice::from_ref(other), error))?;
        }
        Ok(is_equal)
    }

    #[inline]
    pub(super) fn contains(&self, set: &Value, element: &Value) -> EvalResult<bool> {
        let View::Set(elements) = set.view() else { return mismatch("a set", set) };
        // The elements of a set were compared when it was built.
        if element.position_in(elements).is_some() {
            return Ok(true);
        }
        self.comparable_across(std::slice::from_ref(element), elements)
            .or_else(|error| as_type_mistake(element, elements, error))?;
        Ok(false)
    }

    /// Fails if TLC would refuse to compare `value` with values of another type, which `others` describes for
    /// the error message.
    pub(super) fn check_comparable_with_type(&self, value: &Value, others: &str) -> EvalResult<()> {
        match value.view() {
            _ if !self.mixes_types => Ok(()),
            View::Model(_) => Ok(()),
            View::Function(..) => incomparable(value, others),
            _ => compared_by_mistake(value, others),
        }
    }
}

fn has_model_value(value: &Value) -> bool {
    match value.view() {
        View::Model(_) => true,
        View::Function(keys, _) if has_model_value(keys) => true,
        _ => value.items().iter().any(has_model_value),
    }
}

impl Machine {
    /// Notes that a result depends on the order of this set, unless no permutation can change that.
    pub(super) fn note_order(&mut self, set: &Elements, ignores_order: impl FnOnce(&mut Machine) -> bool) {
        if self.order.has_symmetry
            && !self.meter.budget.has_used_order.load(Relaxed)
            && matches!(set, Elements::Explicit(all) if set.len() > 1 && has_model_value(all))
            && !ignores_order(self)
        {
            self.meter.budget.has_used_order.store(true, Relaxed);
        }
    }

    /// Finds the first of some values in TLC's order, as far as that is known.
    pub(crate) fn position_of_least(&self, values: &[Value]) -> usize {
        (0..values.len()).min_by_key(|index| SortKey::of(&values[*index], &self.order.ranks)).unwrap_or(0)
    }

    /// Fails if TLC may be unable to compare two of these values.
    pub(crate) fn comparable(&self, values: &[Value]) -> EvalResult<()> {
        self.order.comparable(values)
    }
}

/// Returns true for most pairs that TLC can compare in any order of their parts, without building their keys.
fn has_same_types(one: &Value, other: &Value) -> bool {
    let all = |a: &[Value], b: &[Value]| iter::zip(a, b).all(|(a, b)| has_same_types(a, b));
    match (one.view(), other.view()) {
        (View::Model(_), _) | (_, View::Model(_)) => true,
        (View::Bool(_), View::Bool(_)) | (View::Int(_), View::Int(_)) | (View::Str(_), View::Str(_)) => true,
        _ if one == other => true,
        (View::Set(a), View::Set(b)) => a.len() != b.len(),
        (View::Tuple(a), View::Tuple(b)) => a.len() != b.len() || all(a, b),
        (View::Function(keys, a), View::Function(others, b)) if keys == others => all(a, b),
        (View::Function(_, a), View::Function(_, b)) => {
            a.len() != b.len() && one.is_record() == other.is_record()
        }
        _ => false,
    }
}

/// Blames the spec if the value differs in its outermost type from all others, so that TLC fails whatever the
/// order of the parts.
#[cold]
fn as_type_mistake(value: &Value, others: &[Value], uncertain: Box<Stop>) -> EvalResult<()> {
    let differs = |other: &Value| {
        other.type_name() != value.type_name()
            && !(other.is_function() && value.is_function())
            && !matches!(other.view(), View::Model(_))
    };
    if others.iter().all(differs) {
        compared_by_mistake(value, &others[0].to_string())
    } else {
        Err(uncertain)
    }
}

#[cold]
fn compared_by_mistake(value: &Value, other: &str) -> EvalResult<()> {
    invalid(format!(
        "there is a type mistake: {value} is {}, and is compared with {other}; only a model value compares with every type",
        value.type_name()
    ))
}

#[cold]
fn incomparable(value: &Value, other: &str) -> EvalResult<()> {
    undefined(format!(
        "TLC may refuse to compare {value} with {other}, which is probably a type mistake; only a model value compares with every type"
    ))
}
