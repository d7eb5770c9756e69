//! Shorthand constructors for `Expr`, the tree into which TLA+ syntax is translated for the built-in model
//! checker.
//!
//! Some of them add run-time checks, so that an evaluation fails wherever TLC's would.
use super::SpecError;
use crate::expr::{Expr, Literal};

pub(super) fn int(number: i64) -> Expr {
    Expr::Lit(Literal::Int(number))
}

pub(super) fn truth(truth: bool) -> Expr {
    Expr::Lit(Literal::Bool(truth))
}

pub(super) fn unary_op(operator: fn(Box<Expr>) -> Expr, operand: Expr) -> Expr {
    operator(operand.into())
}

pub(super) fn binary_op(operator: fn(Box<Expr>, Box<Expr>) -> Expr, left: Expr, right: Expr) -> Expr {
    operator(left.into(), right.into())
}

pub(super) fn and(conjuncts: impl IntoIterator<Item = Expr>) -> Expr {
    conjuncts.into_iter().reduce(|all, next| binary_op(Expr::And, all, next)).unwrap_or(truth(true))
}

pub(super) fn if_else(condition: Expr, then: Expr, otherwise: Expr) -> Expr {
    Expr::If(condition.into(), then.into(), otherwise.into())
}

/// Wraps an expression so that it is only evaluated: within it, `x' = e` compares instead of assigning, and a
/// disjunction does not branch.
pub(super) fn non_assigning(expr: Expr) -> Expr {
    unary_op(Expr::ValueOnly, expr)
}

/// Builds an expression with the value of `test`, which fails if any of `operands` cannot be evaluated.
pub(super) fn after_evaluating(operands: Vec<Expr>, test: Expr) -> Expr {
    if operands.is_empty() { test } else { and([Expr::Defined(operands), test]) }
}

/// Builds an expression that gives `then` if the condition holds, and otherwise ends the check with this
/// error.
pub(super) fn guarded(condition: Expr, then: Expr, error: &SpecError) -> Expr {
    if_else(condition, then, Expr::Fail(error.clone().into()))
}

/// Builds `function[key]`. As in TLC, a function constructor is computed only for that key, also behind an
/// argument or a `LET`.
pub(crate) fn applied(function: Expr, key: Expr) -> Expr {
    match function {
        // The application moves next to the constructor, where the compiler recognises it.
        Expr::Scope(shared_ids, inner) if matches!(inner.unshared(), Expr::FnDef(..)) => {
            Expr::Scope(shared_ids, applied(*inner, key).into())
        }
        _ => binary_op(Expr::FnApp, function, key),
    }
}
