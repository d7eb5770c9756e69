//! Formats expressions as TLA+, as far as guards and observed states need it.
//!
//! Trace validation uses this to quote the condition that failed. The expressions may come from this crate's translation, which inlines
//! definitions, adds `$N` to bound names, and wraps checks around subexpressions. Those additions are hidden again.
use tla_checker::{
    ast::{Expr, Value},
    checker::format_value,
};

/// Writes an expression on one line, with `…` for kinds of expressions that guards do not need.
pub(crate) fn display(expr: &Expr) -> String {
    let two = |left: &Expr, sign: &str, right: &Expr| format!("{} {sign} {}", inner(left), inner(right));
    let list = |items: &[Expr]| items.iter().map(display).collect::<Vec<_>>().join(", ");
    let bound = |sign: &str, name: &str, set: &Expr, body: &Expr| {
        format!("{sign} {} \\in {} : {}", as_written(name), display(set), display(body))
    };
    match expr {
        Expr::Lit(Value::Str(text)) => format!("\"{text}\""),
        Expr::Lit(value) => format_value(value),
        Expr::Var(name) => as_written(name).into(),
        Expr::Prime(name) => format!("{}'", as_written(name)),
        Expr::OldValue => "@".into(),
        Expr::And(left, right) => two(left, "/\\", right),
        Expr::Or(left, right) => two(left, "\\/", right),
        Expr::Implies(left, right) => two(left, "=>", right),
        Expr::Equiv(left, right) => two(left, "<=>", right),
        Expr::Not(expr) => format!("~{}", inner(expr)),
        Expr::Eq(left, right) => two(left, "=", right),
        Expr::Neq(left, right) => two(left, "#", right),
        Expr::Lt(left, right) => two(left, "<", right),
        Expr::Le(left, right) => two(left, "<=", right),
        Expr::Gt(left, right) => two(left, ">", right),
        Expr::Ge(left, right) => two(left, ">=", right),
        Expr::In(left, right) => two(left, "\\in", right),
        Expr::NotIn(left, right) => two(left, "\\notin", right),
        Expr::Subset(left, right) => two(left, "\\subseteq", right),
        Expr::Union(left, right) => two(left, "\\cup", right),
        Expr::Intersect(left, right) => two(left, "\\cap", right),
        Expr::SetMinus(left, right) => two(left, "\\", right),
        Expr::Add(left, right) => two(left, "+", right),
        Expr::Sub(left, right) => two(left, "-", right),
        Expr::Mul(left, right) => two(left, "*", right),
        Expr::Concat(left, right) => two(left, "\\o", right),
        Expr::SetRange(left, right) => format!("{}..{}", inner(left), inner(right)),
        Expr::SetEnum(items) => format!("{{{}}}", list(items)),
        Expr::SetFilter(name, set, body) => {
            format!("{{{} \\in {} : {}}}", as_written(name), display(set), display(body))
        }
        Expr::SetMap(name, set, body) => {
            format!("{{{} : {} \\in {}}}", display(body), as_written(name), display(set))
        }
        Expr::TupleLit(items) => format!("<<{}>>", list(items)),
        Expr::RecordLit(fields) => {
            let field = |(name, value): &(_, _)| format!("{name} |-> {}", display(value));
            format!("[{}]", fields.iter().map(field).collect::<Vec<_>>().join(", "))
        }
        Expr::RecordAccess(record, name) => format!("{}.{name}", inner(record)),
        Expr::TupleAccess(tuple, index) => format!("{}[{}]", inner(tuple), index + 1),
        Expr::FnApp(function, argument) => format!("{}[{}]", inner(function), display(argument)),
        Expr::FnCall(name, arguments) => format!("{}({})", as_written(name), list(arguments)),
        Expr::Cardinality(set) => format!("Cardinality({})", display(set)),
        Expr::Len(sequence) => format!("Len({})", display(sequence)),
        Expr::Domain(function) => format!("DOMAIN {}", inner(function)),
        Expr::Exists(name, set, body) => bound("\\E", name, set, body),
        Expr::Forall(name, set, body) => bound("\\A", name, set, body),
        // The translation has put a guard around this expression.
        Expr::If(_, guarded, otherwise) if matches!(**otherwise, Expr::Assert(..)) => display(guarded),
        Expr::If(condition, then, otherwise) => {
            format!("IF {} THEN {} ELSE {}", display(condition), display(then), display(otherwise))
        }
        Expr::Unchanged(variables) => format!("UNCHANGED <<{}>>", variables.join(", ")),
        // An inlined definition.
        Expr::LabeledAction(_, body) | Expr::Let(_, _, body) | Expr::TLCEval(body) => display(body),
        _ => "…".into(),
    }
}

/// Cuts a text after `max` characters.
pub(crate) fn shortened(mut text: String, max: usize) -> String {
    if let Some((end, _)) = text.char_indices().nth(max) {
        text.replace_range(end.., "…");
    }
    text
}

/// Returns a bound name without the number that the translation gives it.
fn as_written(name: &str) -> &str {
    name.split('$').next().unwrap_or(name)
}

/// Formats an operand, in parentheses if it is compound.
fn inner(expr: &Expr) -> String {
    match expr {
        Expr::And(..)
        | Expr::Or(..)
        | Expr::Implies(..)
        | Expr::Equiv(..)
        | Expr::Eq(..)
        | Expr::Neq(..)
        | Expr::In(..)
        | Expr::NotIn(..)
        | Expr::Union(..)
        | Expr::Intersect(..)
        | Expr::SetMinus(..)
        | Expr::Add(..)
        | Expr::Sub(..)
        | Expr::Exists(..)
        | Expr::Forall(..)
        | Expr::If(..) => format!("({})", display(expr)),
        _ => display(expr),
    }
}
