//! Takes the temporal formulas of a model apart: the specification, and the properties. They must have a
//! shape that TLC can check.
use std::sync::Arc;

use super::{
    Spec,
    build::{and, binary_op},
};
use crate::expr::{Expr, Literal, Name};

/// Splits a SPECIFICATION into its parts, and returns the `vars` of `[][Next]_vars`. Returns `None` if its
/// shape is not supported.
pub(super) fn split_specification(spec: &mut Spec, formula: Expr) -> Option<Expr> {
    let mut vars = None;
    let mut init = Vec::new();
    for part in conjuncts(formula) {
        match part {
            _ if !is_temporal(&part) => init.push(part),
            Expr::BoxAction(parts) if spec.next.is_none() => {
                let [next, subscript, _] = *parts;
                spec.next = Some(next);
                vars = Some(subscript);
            }
            _ if is_fairness(&part) => spec.fairness.push(part),
            _ if is_liveness(&part) && excludes_no_prefix(&part) => spec.premises.push(part),
            _ => return None,
        }
    }
    spec.init = Some(and(init));
    vars
}

/// Sorts the conjuncts of a property as TLC does. Only those that are not safety properties need the whole
/// graph, and hold under the specification's `premises`. Returns `None` if a shape is not supported.
pub(super) fn add_property(spec: &mut Spec, name: &Arc<str>, formula: Expr) -> Option<()> {
    for part in conjuncts(formula) {
        let name = name.clone();
        if !is_temporal(&part) {
            spec.initial_properties.push((name, part));
        } else if let Some(predicate) = as_invariant(&part) {
            spec.invariants.push((name, predicate));
        } else if is_action_property(&part) {
            spec.action_properties.push((name, part));
        } else if !is_liveness(&part) {
            return None;
        } else if spec.premises.is_empty() {
            spec.liveness.push((name, part));
        } else {
            spec.liveness.push((name, binary_op(Expr::Implies, and(spec.premises.clone()), part)));
        }
    }
    Some(())
}

/// Splits a temporal conjunction, also within a `\A`.
fn conjuncts(formula: Expr) -> Vec<Expr> {
    match formula {
        _ if !is_temporal(&formula) => vec![formula],
        Expr::And(one, other) => [*one, *other].into_iter().flat_map(conjuncts).collect(),
        Expr::Forall(name, set, body) if !is_fairness(&body) => conjuncts(*body)
            .into_iter()
            .map(|part| Expr::Forall(name.clone(), set.clone(), part.into()))
            .collect(),
        _ => vec![formula],
    }
}

/// Returns the variables of a subscript, unless it has more than variables in tuples and records.
pub(super) fn variables_in(subscript: &Expr) -> Option<Vec<&Name>> {
    let parts: Vec<&Expr> = match subscript.unshared() {
        Expr::Var(name) => return Some(vec![name]),
        Expr::TupleLit(items) => items.iter().collect(),
        Expr::RecordLit(fields) => fields.iter().map(|(_, value)| value).collect(),
        Expr::Concat(one, other) => vec![one, other],
        _ => return None,
    };
    Some(parts.into_iter().map(variables_in).collect::<Option<Vec<_>>>()?.concat())
}

/// Returns `P` for `[]P`, also within quantifiers over constant sets.
fn as_invariant(formula: &Expr) -> Option<Expr> {
    match formula {
        Expr::Always(predicate) if !is_temporal(predicate) => Some((**predicate).clone()),
        Expr::Forall(name, set, body) => {
            Some(Expr::Forall(name.clone(), set.clone(), as_invariant(body)?.into()))
        }
        _ => None,
    }
}

fn is_action_property(formula: &Expr) -> bool {
    match formula {
        Expr::Forall(_, _, body) => is_action_property(body),
        _ => matches!(formula, Expr::BoxAction(..)),
    }
}

/// Returns the formulas that a connective, a quantifier or a temporal operator combines.
pub(crate) fn parts(formula: &Expr) -> Vec<&Expr> {
    match formula {
        Expr::And(a, b) | Expr::Or(a, b) | Expr::Implies(a, b) | Expr::Equiv(a, b) | Expr::LeadsTo(a, b) => {
            vec![a, b]
        }
        Expr::Not(a)
        | Expr::Always(a)
        | Expr::Eventually(a)
        | Expr::Forall(_, _, a)
        | Expr::Exists(_, _, a) => vec![a],
        Expr::If(a, b, c) => vec![a, b, c],
        _ => Vec::new(),
    }
}

/// Returns whether the outermost operator is about steps: `[][A]_v`, `<<A>>_v`, `WF` or `SF`.
fn is_action_operator(formula: &Expr) -> bool {
    matches!(
        formula,
        Expr::BoxAction(..) | Expr::DiamondAction(..) | Expr::WeakFairness(..) | Expr::StrongFairness(..)
    )
}

pub(crate) fn is_temporal(formula: &Expr) -> bool {
    is_action_operator(formula)
        || matches!(formula, Expr::Always(_) | Expr::Eventually(_) | Expr::LeadsTo(..))
        || parts(formula).into_iter().any(is_temporal)
}

fn is_fairness(formula: &Expr) -> bool {
    match formula {
        Expr::And(..) | Expr::Forall(..) => parts(formula).into_iter().all(is_fairness),
        _ => matches!(formula, Expr::WeakFairness(..) | Expr::StrongFairness(..)),
    }
}

/// Returns whether a formula has no part such as `[]P`, which a finite path can violate. Only then may a check
/// of safety ignore it, as a premise of the specification or as a property of a log.
pub(crate) fn excludes_no_prefix(formula: &Expr) -> bool {
    match formula {
        // `P ~> FALSE` means `[]~P`.
        Expr::Eventually(goal) | Expr::LeadsTo(_, goal) => {
            !matches!(goal.unshared(), Expr::Lit(Literal::Bool(false)))
        }
        Expr::WeakFairness(..) | Expr::StrongFairness(..) => true,
        Expr::Always(inner)
        | Expr::Implies(_, inner)
        | Expr::Forall(_, _, inner)
        | Expr::Exists(_, _, inner) => excludes_no_prefix(inner),
        Expr::And(one, other) => excludes_no_prefix(one) && excludes_no_prefix(other),
        Expr::Or(one, other) => excludes_no_prefix(one) || excludes_no_prefix(other),
        _ => false,
    }
}

/// In a liveness property, TLC takes actions only as `WF`, `SF`, `[]<><<A>>_v` and `<>[][A]_v`.
fn is_liveness(formula: &Expr) -> bool {
    match formula {
        _ if !is_temporal(formula) => true,
        Expr::Always(inner) if matches!(&**inner, Expr::Eventually(it) if matches!(**it, Expr::DiamondAction(..))) => {
            true
        }
        Expr::Eventually(inner) if matches!(**inner, Expr::BoxAction(..)) => true,
        Expr::BoxAction(..) | Expr::DiamondAction(..) | Expr::Equiv(..) | Expr::If(..) => false,
        _ => parts(formula).into_iter().all(is_liveness),
    }
}
