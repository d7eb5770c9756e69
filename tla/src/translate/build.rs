//! Builds expressions of the engine, and the guards that make it fail where TLC fails.
use super::SpecError;
use crate::expr::{Expr, Literal};

pub(super) fn int(number: i64) -> Expr {
    Expr::Lit(Literal::Int(number))
}

pub(super) fn truth(truth: bool) -> Expr {
    Expr::Lit(Literal::Bool(truth))
}

pub(super) fn call1(operator: fn(Box<Expr>) -> Expr, operand: Expr) -> Expr {
    operator(operand.into())
}

pub(super) fn call2(operator: fn(Box<Expr>, Box<Expr>) -> Expr, left: Expr, right: Expr) -> Expr {
    operator(left.into(), right.into())
}

pub(super) fn and(conjuncts: impl IntoIterator<Item = Expr>) -> Expr {
    conjuncts.into_iter().reduce(|all, next| call2(Expr::And, all, next)).unwrap_or(truth(true))
}

pub(super) fn if_else(condition: Expr, then: Expr, otherwise: Expr) -> Expr {
    Expr::If(condition.into(), then.into(), otherwise.into())
}

/// Keeps an expression from being taken for an assignment, or being taken apart.
pub(super) fn opaque(expr: Expr) -> Expr {
    call1(Expr::Opaque, expr)
}

/// Builds an expression with the value of `test`, which fails if any of `needed` cannot be evaluated.
pub(super) fn after_evaluating(needed: Vec<Expr>, test: Expr) -> Expr {
    if needed.is_empty() { test } else { and([Expr::Defined(needed), test]) }
}

/// Builds an expression that gives `then` if the condition holds, and otherwise ends the check with this refusal.
pub(super) fn guarded(condition: Expr, then: Expr, refusal: &SpecError) -> Expr {
    if_else(condition, then, Expr::Fail(refusal.clone().into()))
}

/// Builds `function[key]`. As in TLC, a function constructor is computed only for that key, also behind an argument or a `LET`.
pub(super) fn applied(function: Expr, key: Expr) -> Expr {
    match function {
        _ if !matches!(function.unshared(), Expr::FnDef(..)) => call2(Expr::FnApp, function, key),
        Expr::Shared(_, inner) => applied((*inner).clone(), key),
        Expr::Scope(numbers, inner) => Expr::Scope(numbers, applied(*inner, key).into()),
        _ => call2(Expr::FnApp, function, key),
    }
}
