//! Generates the states that satisfy `Init`, or the steps that satisfy an action.
//!
//! As in TLC, conjuncts are taken in order, the first `x' = e` or `x' \in S` assigns `x'`, and each disjunct and each element of an `\E`
//! is a branch until all variables have a value.
//!
//! `Code` is a compiled expression: a closure over the `Machine` (`m`), which keeps each variable and bound name in a numbered slot. A
//! site is one occurrence of an action in `Next`, and records whether it ever fired.
use std::collections::btree_set;

use tla_checker::ast::{Expr, Value};

use super::{
    actions::Site,
    compile::{Compiler, first_true},
    machine::{Code, EvalResult, Machine, Stop, undefined},
    values::{Set, is_ordered},
};
use crate::translate::is_group;

pub(super) enum Relation {
    Test(Code<bool>),
    /// A formula with branches that assigns nothing. The conjuncts after it run once, however many branches are true.
    Guard(Box<Relation>),
    /// `x' = e`, with the slot of `x'`. If that has a value already, this is a test.
    Assign(usize, Code),
    /// `x' \in S`, likewise.
    Pick(usize, Code<Set>),
    And(Vec<Relation>),
    Or(Vec<Relation>),
    Exists(usize, Code<Set>, Box<Relation>),
    Forall(usize, Code<Set>, Box<Relation>),
    Case(Vec<(Code<bool>, Relation)>),
    /// A labelled action, with the index of its site.
    Action(usize, Box<Relation>),
}

/// The continuation, which runs for each assignment that satisfies a formula.
type Then<'a> = &'a mut dyn FnMut(&mut Machine) -> EvalResult<()>;

/// The position of a formula in the next-state relation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Position {
    Init,
    /// The next-state relation itself, or an alternative that only disjunctions, `\E` and definitions enclose.
    Top,
    /// Any other alternative.
    Alternative,
    Conjunct,
    Enabled,
}

impl Position {
    fn becomes(self, other: Position) -> Position {
        if matches!(self, Position::Init | Position::Enabled) { self } else { other }
    }
}

impl Compiler {
    pub(super) fn relation(&mut self, expr: &Expr, at: Position) -> Relation {
        let alternative = if at == Position::Top { at } else { at.becomes(Position::Alternative) };
        let ends_top = matches!(expr, Expr::Forall(..) | Expr::If(..) | Expr::Case(_));
        let at = if at == Position::Top && ends_top { Position::Alternative } else { at };
        let relation = match expr {
            Expr::And(one, other) => {
                let at = at.becomes(Position::Conjunct);
                let one = self.relation(one, at);
                let other = self.relation(other, at);
                let mut all = if let Relation::And(all) = one { all } else { vec![one] };
                all.push(other);
                return Relation::And(all);
            }
            Expr::Or(one, other) => {
                Relation::Or([one, other].map(|it| self.relation(it, alternative)).into())
            }
            Expr::Exists(name, set, body) => {
                let set = self.set(set);
                let (slot, body) = self.binding(name, |it| it.relation(body, at));
                Relation::Exists(slot, set, body.into())
            }
            Expr::Forall(name, set, body) => {
                let set = self.set(set);
                let (slot, body) = self.binding(name, |it| it.inexact(|it| it.relation(body, at)));
                Relation::Forall(slot, set, body.into())
            }
            Expr::If(condition, then, otherwise) => {
                let first = (self.test(condition), self.relation(then, at));
                return Relation::Case(vec![first, (Box::new(|_| Ok(true)), self.relation(otherwise, at))]);
            }
            Expr::Case(arms) => {
                return Relation::Case(
                    arms.iter().map(|(guard, it)| (self.test(guard), self.relation(it, at))).collect(),
                );
            }
            Expr::LabeledAction(label, body) if at != Position::Enabled => {
                return self.action(label, body, at);
            }
            Expr::LabeledAction(_, body) => return self.relation(body, at),
            Expr::Eq(left, right) | Expr::In(left, right) => {
                let slot = match &**left {
                    Expr::Var(name) if at == Position::Init && self.variables.contains(name) => {
                        self.slot(name)
                    }
                    Expr::Prime(name) => self.next_slot(name),
                    _ => return Relation::Test(self.test(expr)),
                };
                return match expr {
                    Expr::Eq(..) => Relation::Assign(slot, self.value(right)),
                    _ => Relation::Pick(slot, self.set(right)),
                };
            }
            _ => return Relation::Test(self.test(expr)),
        };
        if relation.assigns() { relation } else { Relation::Guard(relation.into()) }
    }

    fn action(&mut self, label: &str, body: &Expr, at: Position) -> Relation {
        let number = self.sites.len();
        let parent = self.site;
        self.sites.push(Site {
            action: label.parse().expect("the label of an action is its number"),
            parent,
            is_top: at == Position::Top,
            is_alternative: at != Position::Conjunct && !is_group(body),
            assigns: false,
            has_fired: false,
        });
        self.site = Some(number);
        let body = self.relation(body, at);
        self.site = parent;
        self.sites[number].assigns = body.assigns();
        Relation::Action(number, body.into())
    }

    /// `ENABLED` rebinds all primed names, even within an action that has assigned some.
    pub(super) fn enabled(&mut self, action: &Expr) -> Code<bool> {
        let action = self.relation(action, Position::Enabled);
        let primed = self.primed.clone();
        Box::new(move |m| {
            let outer: Vec<_> = primed.iter().map(|slot| m.slots[*slot].take()).collect();
            let target = m.target.take();
            // One step is enough, so the first one ends the enumeration with a pseudo-error.
            let result = action.run(m, &mut |_| Err(Stop::Enabled.into()));
            m.target = target;
            primed.iter().zip(outer).for_each(|(slot, value)| m.slots[*slot] = value);
            match result {
                Err(stop) if matches!(*stop, Stop::Enabled) => Ok(true),
                other => other.map(|()| false),
            }
        })
    }
}

impl Relation {
    fn assigns(&self) -> bool {
        match self {
            Relation::Test(_) | Relation::Guard(_) => false,
            Relation::Assign(..) | Relation::Pick(..) => true,
            Relation::And(parts) | Relation::Or(parts) => parts.iter().any(Relation::assigns),
            Relation::Exists(.., body) | Relation::Forall(.., body) | Relation::Action(_, body) => {
                body.assigns()
            }
            Relation::Case(arms) => arms.iter().any(|(_, arm)| arm.assigns()),
        }
    }

    /// Calls `then` for each assignment that satisfies the relation. After an error, `m.actions` still has the enclosing actions, for the
    /// error message.
    pub(super) fn run(&self, m: &mut Machine, then: Then<'_>) -> EvalResult<()> {
        m.meter.spend(1)?;
        let mut only_if = |holds: bool, m: &mut Machine| if holds { then(m) } else { Ok(()) };
        match self {
            Relation::Test(test) => only_if(test(m)?, m),
            Relation::Guard(guard) => {
                let mut holds = false;
                guard.run(m, &mut |_| {
                    holds = true;
                    Ok(())
                })?;
                only_if(holds, m)
            }
            Relation::Assign(slot, value) => match (value(m)?, m.slots[*slot].clone()) {
                (value, Some(assigned)) => only_if(m.equal(&value, &assigned)?, m),
                (value, None) => m.with(*slot, value, then),
            },
            Relation::Pick(slot, set) => match (set(m)?, m.slots[*slot].clone()) {
                (set, Some(assigned)) => only_if(m.contains(&Value::Set(set), &assigned)?, m),
                (set, None) => set.iter().try_for_each(|it| m.with(*slot, it.clone(), &mut *then)),
            },
            Relation::And(parts) => conjunction(parts, m, then),
            Relation::Or(parts) => branches(parts, true, m, then, |part, m, then| part.run(m, then)),
            Relation::Exists(slot, set, body) => {
                let set = set(m)?;
                branches(&*set, is_ordered(&set), m, then, |it, m, then| {
                    m.with(*slot, it.clone(), |m| body.run(m, then))
                })
            }
            Relation::Forall(slot, set, body) => for_all(*slot, set(m)?.iter(), body, m, then),
            Relation::Case(arms) => first_true(arms, m)?.run(m, then),
            Relation::Action(number, body) => {
                m.actions.push(*number);
                body.run(m, then)?;
                m.actions.pop();
                Ok(())
            }
        }
    }
}

/// Once all variables have a value, TLC stops at the first true branch. The later ones still run here, since their actions have this
/// step too, but what they print and their errors do not count. `is_ordered` says whether TLC takes the branches in the same order.
fn branches<T>(
    all: impl IntoIterator<Item = T>,
    is_ordered: bool,
    m: &mut Machine,
    then: Then<'_>,
    run: impl Fn(T, &mut Machine, Then<'_>) -> EvalResult<()>,
) -> EvalResult<()> {
    if !m.has_assigned_all() {
        return all.into_iter().try_for_each(|branch| run(branch, m, then));
    }
    let mut holds = false;
    for branch in all {
        let is_skipped = holds && is_ordered;
        let depth = m.actions.len();
        let printed = m.printed.len();
        // An error of the continuation always counts, unlike one of a branch that TLC would skip.
        let mut fails_later = false;
        let result = run(branch, m, &mut |m| {
            holds = true;
            then(m).inspect_err(|_| fails_later = true)
        });
        match result.map_err(|stop| *stop) {
            Err(stop) if fails_later || matches!(stop, Stop::Limit(_)) => return Err(stop.into()),
            _ if is_skipped => {
                m.actions.truncate(depth);
                m.printed.truncate(printed);
            }
            Err(Stop::Assertion(_)) if !is_ordered => {
                return undefined("an Assert that fails where TLC may not evaluate it".into());
            }
            other => other?,
        }
    }
    Ok(())
}

fn conjunction(parts: &[Relation], m: &mut Machine, then: Then<'_>) -> EvalResult<()> {
    match parts {
        [] => then(m),
        [first, others @ ..] => first.run(m, &mut |m| conjunction(others, m, then)),
    }
}

fn for_all(
    slot: usize,
    mut elements: btree_set::Iter<'_, Value>,
    body: &Relation,
    m: &mut Machine,
    then: Then<'_>,
) -> EvalResult<()> {
    let Some(first) = elements.next() else { return then(m) };
    m.with(slot, first.clone(), |m| body.run(m, &mut |m| for_all(slot, elements.clone(), body, m, then)))
}
