//! The next-state relation of a trace spec, for the events of one action.
//!
//! A trace spec has a disjunct for each action, and the engine would copy and try all of them at each event. So the disjuncts of
//! other actions are taken out once, and the calls in the rest are replaced by their bodies.
//!
//! A trace spec is a TLA+ module that steps through a recorded run: the constant `Trace` is the sequence of events, and the variable `l`
//! the position in it. The engine is the evaluator of the crate `tla-checker`.
use std::sync::Arc;

use tla_checker::{
    ast::{Expr, Value},
    eval::Definitions,
    substitution::substitute_expr,
};

use super::{stepper::TRACE, successors::falsehood};

/// Returns a relation that allows the same steps as `next`, given that `Trace[l].action` is this action.
pub(super) fn narrowed(next: &Expr, action: &str, definitions: &Definitions) -> Expr {
    Narrowing { action, definitions, within: Vec::new() }.of(next).unwrap_or(*falsehood())
}

struct Narrowing<'a> {
    action: &'a str,
    definitions: &'a Definitions,
    /// The definitions that are being replaced. One that is recursive stays a call.
    within: Vec<Arc<str>>,
}

impl Narrowing<'_> {
    /// Narrows a formula. Returns `None` if it is false for this action.
    fn of(&mut self, formula: &Expr) -> Option<Expr> {
        Some(match formula {
            Expr::And(left, right) => Expr::And(Box::new(self.of(left)?), Box::new(self.of(right)?)),
            Expr::Or(left, right) => match (self.of(left), self.of(right)) {
                (Some(left), Some(right)) => Expr::Or(Box::new(left), Box::new(right)),
                (left, right) => left.or(right)?,
            },
            Expr::If(condition, then, otherwise) => {
                Expr::If(condition.clone(), self.boxed(then), self.boxed(otherwise))
            }
            Expr::Exists(name, set, body) => {
                Expr::Exists(name.clone(), set.clone(), Box::new(self.of(body)?))
            }
            Expr::Let(name, value, body) => {
                let body = self.of(body)?;
                // In an action, the engine would substitute the value for the name at every step, so that is done once here. A guard
                // keeps its `LET`, because there the engine evaluates the value only once.
                if assigns(&body) && !is_definition(value) {
                    self.of(&substitute_expr(&body, &[(name.clone(), Expr::clone(value))]))?
                } else {
                    Expr::Let(name.clone(), value.clone(), Box::new(body))
                }
            }
            // The engine would build the whole range, which may be as long as a log.
            Expr::In(number, set) if !matches!(**number, Expr::Prime(_)) => match &**set {
                Expr::SetRange(min, max) => Expr::And(
                    Box::new(Expr::Le(min.clone(), number.clone())),
                    Box::new(Expr::Le(number.clone(), max.clone())),
                ),
                _ => formula.clone(),
            },
            Expr::LabeledAction(_, body) => self.of(body)?,
            // `Trace[l].action = "Name"` is decided now, which removes the disjuncts of other actions.
            Expr::Eq(left, right) => match (&**left, &**right) {
                (Expr::RecordAccess(event, field), Expr::Lit(Value::Str(action)))
                    if **field == *"action" && self.is_the_event(event) =>
                {
                    (**action == *self.action).then_some(Expr::Lit(Value::Bool(true)))?
                }
                _ => formula.clone(),
            },
            Expr::FnCall(name, arguments) => self.call(name, arguments, formula)?,
            Expr::Var(name) => self.call(name, &[], formula)?,
            _ => formula.clone(),
        })
    }

    fn boxed(&mut self, formula: &Expr) -> Box<Expr> {
        self.of(formula).map_or_else(falsehood, Box::new)
    }

    fn call(&mut self, name: &Arc<str>, arguments: &[Expr], call: &Expr) -> Option<Expr> {
        let definition =
            self.definitions.get(name).filter(|(parameters, _)| parameters.len() == arguments.len());
        let Some((parameters, body)) = definition.filter(|_| !self.within.contains(name)) else {
            return Some(call.clone());
        };
        let given: Vec<_> = parameters.iter().cloned().zip(arguments.iter().cloned()).collect();
        self.within.push(name.clone());
        let body = self.of(&substitute_expr(body, &given));
        self.within.pop();
        body
    }

    /// Returns whether this is `Trace[l]`, or a name for it.
    fn is_the_event(&self, expr: &Expr) -> bool {
        let is = |expr: &Expr, name: &str| matches!(expr, Expr::Var(it) if **it == *name);
        match expr {
            Expr::FnApp(trace, index) => is(trace, TRACE) && is(index, "l"),
            Expr::Var(name) => self.definitions.get(name).is_some_and(|(_, body)| self.is_the_event(body)),
            _ => false,
        }
    }
}

/// Returns whether a formula gives a variable its next value.
fn assigns(formula: &Expr) -> bool {
    match formula {
        Expr::And(one, other) | Expr::Or(one, other) | Expr::If(_, one, other) => {
            assigns(one) || assigns(other)
        }
        Expr::Exists(_, _, body) | Expr::Let(_, _, body) => assigns(body),
        Expr::Eq(left, _) => matches!(**left, Expr::Prime(_)),
        Expr::Unchanged(_) => true,
        _ => false,
    }
}

/// Returns whether this comes from a `LET` with parameters, or from one that defines a function, which may be recursive.
fn is_definition(value: &Expr) -> bool {
    matches!(value, Expr::FnDef(..)) || matches!(value, Expr::Let(marker, ..) if **marker == *"_params")
}
