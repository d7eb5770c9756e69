//! Builds expressions of the engine, and the guards that make it fail where TLC fails.
//!
//! The engine is the evaluator of `Expr`, a type of the crate `tla-checker`. That type cannot be extended, so run-time checks (guards)
//! are encoded with its existing operators.
use tla_checker::ast::{Expr, Value};

use super::SpecError;

pub(super) fn int(number: i64) -> Expr {
    Expr::Lit(Value::Int(number))
}

pub(super) fn truth(truth: bool) -> Expr {
    Expr::Lit(Value::Bool(truth))
}

pub(crate) fn call1(operator: fn(Box<Expr>) -> Expr, operand: Expr) -> Expr {
    operator(operand.into())
}

pub(crate) fn call2(operator: fn(Box<Expr>, Box<Expr>) -> Expr, left: Expr, right: Expr) -> Expr {
    operator(left.into(), right.into())
}

pub(super) fn and(conjuncts: impl IntoIterator<Item = Expr>) -> Expr {
    conjuncts.into_iter().reduce(|all, next| call2(Expr::And, all, next)).unwrap_or(truth(true))
}

pub(super) fn if_else(condition: Expr, then: Expr, otherwise: Expr) -> Expr {
    Expr::If(condition.into(), then.into(), otherwise.into())
}

/// Hides an expression from the engine's state generator, which would also take `1 = x'` and `f'[1] = 2` for assignments.
pub(super) fn opaque(expr: Expr) -> Expr {
    call1(Expr::TLCEval, expr)
}

/// Builds an expression with the value of `test`, which fails if any of `needed` cannot be evaluated.
pub(super) fn after(needed: Vec<Expr>, test: Expr) -> Expr {
    if needed.is_empty() { test } else { and([call2(Expr::In, Expr::TupleLit(needed), Expr::Any), test]) }
}

/// Makes a number fail if it exceeds TLC's 32 bits: multiplied by 2^32, exactly such a number overflows the engine's 64 bits.
pub(super) fn checked(number: Expr) -> Expr {
    call2(Expr::Div, call2(Expr::Mul, number, int(1 << 32)), int(1 << 32))
}

/// Returns the number that [`checked`] guards.
pub(crate) fn in_32_bits(expr: &Expr) -> Option<&Expr> {
    let Expr::Div(product, divisor) = expr else { return None };
    let Expr::Mul(number, _) = &**product else { return None };
    (**divisor == int(1 << 32)).then_some(number)
}

/// Builds an expression that gives `then` if the condition holds, and otherwise ends the check with this refusal.
pub(super) fn or_fail(condition: Expr, then: Expr, refusal: &SpecError) -> Expr {
    let message = Expr::Lit(Value::Str(refusal.encoded().into()));
    if_else(condition, then, call2(Expr::Assert, truth(false), message))
}
