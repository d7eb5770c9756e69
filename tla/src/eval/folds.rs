//! Compiles folds and sorts, which take the elements of a set in TLC's order.
//!
//! That order is not always known here, and a program whose log is validated may use any. A result is then
//! certain only if every order gives it. Otherwise a model check is refused, and the `Host` learns of an open
//! choice.
use std::rc::Rc;

use super::{
    Host,
    collections::Elements,
    compile::{Code, Compiler},
    machine::{EvalResult, Machine, fail, mismatch},
    values::{check_depth, sequence},
};
use crate::{
    expr::{Expr, Fold, Name},
    translate::Location,
    value::{Value, View},
};

/// All orders are tried for a set of at most this size. That takes one result for each subset.
const MAX_ELEMENTS_IN_ANY_ORDER: usize = 10;

/// An operator of two arguments, which it reads from these slots.
struct Operator {
    left: usize,
    right: usize,
    body: Code,
}

/// A place in the spec at which the order of a set's elements may matter.
struct OrderedUse {
    name: Name,
    at: Location,
    host: Option<Rc<dyn Host>>,
}

impl Compiler {
    pub(super) fn fold(&mut self, fold: &Fold) -> Code {
        let start = fold.start.as_ref().map(|start| self.compile_value(start));
        let (left, (right, body)) = self.with_bound_name(&fold.left, |compiler| {
            compiler
                .with_bound_name(&fold.right, |it| it.in_uncertain_order(|it| it.compile_value(&fold.body)))
        });
        let operator = Operator { left, right, body };

        if !fold.is_over_set {
            let items = self.compile_value(&fold.items);
            return Code::new(move |m| {
                let start = start.as_ref().map(|start| start.run(m)).transpose()?;
                let items = items.run(m)?;
                sequence(&items)?;
                operator.run(start, &Elements::Explicit(items), m)
            });
        }

        let set = self.elements(&fold.items);
        let place = OrderedUse { name: fold.right.clone(), at: fold.at.clone(), host: self.host.clone() };
        Code::new(move |m| {
            let start = start.as_ref().map(|start| start.run(m)).transpose()?;
            let set = set.run(m)?;
            let items = place
                .order(&set, m, |m| matches!(operator.ignores_order(start.clone(), &set, m), Ok(true)))?;
            operator.run(start, &items, m)
        })
    }

    pub(super) fn in_tlc_order(&mut self, name: Name, at: Location, set: &Expr) -> Code {
        let set = self.compile_value(set);
        let place = OrderedUse { name, at, host: self.host.clone() };
        Code::new(move |m| {
            let set = set.run(m)?;
            let is_tiny = super::values::elements(&set)?.len() < 2;
            let items = place.order(&Elements::Explicit(set), m, |_| is_tiny)?;
            Ok(Value::tuple((0..items.len()).map(|index| items.get(index)).collect()))
        })
    }
}

impl OrderedUse {
    /// Returns the elements in the order in which to take them.
    fn order(
        &self,
        set: &Elements,
        m: &mut Machine,
        ignores_order: impl FnOnce(&mut Machine) -> bool,
    ) -> EvalResult<Elements> {
        m.note_order(set, |_| false);
        let sorted = m.order.sorted(set);
        let is_known = sorted.is_some() && self.host.is_none();
        if !is_known && !ignores_order(m) {
            let Some(host) = &self.host else {
                return fail(self.at.unsupported(
                    "a sequence or fold of values whose order in TLC is uncertain, such as computed strings",
                ));
            };
            host.note_open_choice(&self.name, &self.at);
        }
        Ok(sorted.unwrap_or_else(|| set.clone()))
    }
}

impl Operator {
    fn apply(&self, left: Value, right: Value, m: &mut Machine) -> EvalResult<Value> {
        m.with_binding(self.left, left, |m| m.with_binding(self.right, right, |m| self.body.run(m)))
    }

    /// Folds the items from the first on, or without a start sorts them.
    fn run(&self, start: Option<Value>, items: &Elements, m: &mut Machine) -> EvalResult<Value> {
        let items = (0..items.len()).map(|index| items.get(index));
        let Some(mut result) = start else { return self.sort(items, m) };
        for item in items {
            result = self.apply(result, item, m)?;
            check_depth(&result)?;
            m.check_accumulated(&result)?;
        }
        Ok(result)
    }

    /// Sorts by insertion, as TLC does. Any other method would treat ties differently.
    fn sort(&self, items: impl ExactSizeIterator<Item = Value>, m: &mut Machine) -> EvalResult<Value> {
        m.check_allocation(items.len().saturating_mul(size_of::<Value>()))?;
        let mut sorted = Vec::<Value>::new();
        for item in items {
            let mut position = sorted.len();
            while position > 0 && self.precedes(&item, &sorted[position - 1], m)? {
                position -= 1;
            }
            sorted.insert(position, item);
        }
        Ok(Value::tuple(sorted))
    }

    fn precedes(&self, one: &Value, other: &Value, m: &mut Machine) -> EvalResult<bool> {
        let answer = self.apply(one.clone(), other.clone(), m)?;
        if let View::Bool(precedes) = answer.view() { Ok(precedes) } else { mismatch("a Boolean", &answer) }
    }

    /// Returns whether every order of the set is known to give the same result.
    fn ignores_order(&self, start: Option<Value>, set: &Elements, m: &mut Machine) -> EvalResult<bool> {
        let Some(start) = start else {
            let sorted = self.run(None, set, m)?;
            return self.is_total_on(sorted.items(), m);
        };
        if set.len() > MAX_ELEMENTS_IN_ANY_ORDER {
            return Ok(false);
        }

        // The bits of an index stand for a subset, whose result must not depend on which of its elements
        // comes last.
        let mut results = vec![start];
        for subset in 1_usize..1 << set.len() {
            for last in (0..set.len()).filter(|last| subset >> last & 1 == 1) {
                let result = self.apply(results[subset ^ (1 << last)].clone(), set.get(last), m)?;
                match results.get(subset) {
                    None => results.push(result),
                    Some(other) if *other != result => return Ok(false),
                    Some(_) => {}
                }
            }
        }
        Ok(true)
    }

    fn is_total_on(&self, sorted: &[Value], m: &mut Machine) -> EvalResult<bool> {
        for (index, early) in sorted.iter().enumerate() {
            for late in &sorted[index + 1..] {
                if !self.precedes(early, late, m)? || self.precedes(late, early, m)? {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }
}
