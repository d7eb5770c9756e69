//! Speeds up trace validation by specialising the next-state relation to the events of one action.
//!
//! The relation steps through a recorded run, whose current event is `Trace[l]`, and has a disjunct for each
//! action. Those of other actions are removed once, so that they are neither compiled nor tried:
//!
//! ```text
//! (Trace[l].action = "Send" /\ A) \/ (Trace[l].action = "Drop" /\ B)    becomes, for Send,    TRUE /\ A
//! ```
use super::trace_spec::TRACE;
use crate::expr::{Expr, Literal};

/// Returns a formula that allows the same steps, given that `Trace[l].action` is this action.
pub(super) fn narrowed(formula: &Expr, action: &str) -> Expr {
    narrow_unless_false(formula, action).unwrap_or(Expr::Lit(Literal::Bool(false)))
}

/// Narrows the formula, or returns `None` if it is false for this action.
fn narrow_unless_false(formula: &Expr, action: &str) -> Option<Expr> {
    let narrow = |part: &Expr| narrow_unless_false(part, action).map(Box::new);
    Some(match formula {
        Expr::And(left, right) => Expr::And(narrow(left)?, narrow(right)?),
        Expr::Or(left, right) => match (narrow(left), narrow(right)) {
            (Some(left), Some(right)) => Expr::Or(left, right),
            (left, right) => *left.or(right)?,
        },
        Expr::If(condition, then, otherwise) => {
            Expr::If(condition.clone(), narrowed(then, action).into(), narrowed(otherwise, action).into())
        }
        Expr::Exists(name, set, body) => Expr::Exists(name.clone(), set.clone(), narrow(body)?),
        // `Scope` and `Action` only wrap a formula, with a cache or a label.
        Expr::Scope(shared_ids, body) => Expr::Scope(shared_ids.clone(), narrow(body)?),
        Expr::Action(label, body) => Expr::Action(label.clone(), narrow(body)?),
        Expr::Eq(left, right)
            if let (true, Expr::Lit(Literal::Str(name))) = (is_current_action_field(left), &**right) =>
        {
            (**name == *action).then_some(Expr::Lit(Literal::Bool(true)))?
        }
        _ => formula.clone(),
    })
}

/// Returns whether this is `Trace[l].action`.
fn is_current_action_field(expr: &Expr) -> bool {
    let is_variable = |expr: &Expr, name: &str| matches!(expr, Expr::Var(it) if **it == *name);
    // Both `f[x]` and `r.field` are function applications.
    let Expr::FnApp(event, field) = expr.unshared() else { return false };
    matches!(&**field, Expr::Lit(Literal::Str(it)) if **it == *"action")
        && matches!(event.unshared(), Expr::FnApp(trace, index) if is_variable(trace, TRACE) && is_variable(index, "l"))
}
