//! Makes the uses of an argument or a `LET` definition share one translation and one evaluation.
//!
//! Each use becomes an `Expr::Shared`, and the call or the `LET` an `Expr::Scope`. A use as an action stays inlined, since it may assign.
use std::ops::Range;

use super::{
    enabled::EnabledScope,
    lower::{Context, Level, Lowered, Lowering, Role, Term},
    syntax::Node,
};
use crate::expr::{Expr, Name};

/// The circumstances in which an expression has the same translation.
#[derive(PartialEq)]
pub(super) struct Usage {
    is_primed: bool,
    enabled_scope: Option<EnabledScope>,
    /// The innermost recursive operator, whose calls have no meaning outside it.
    recursion: Option<Name>,
}

impl<'a> Lowering<'a> {
    /// Translates a call or a `LET`, within which the values of these symbols are computed at most once.
    pub(super) fn with_shared_symbols(
        &mut self,
        symbols: Range<usize>,
        body: impl FnOnce(&mut Self) -> Lowered,
    ) -> Lowered {
        self.shared.extend(symbols.clone().map(|symbol| (symbol, Vec::new())));
        let (expr, kind) = body(self)?;
        let terms = symbols.filter_map(|symbol| self.shared.remove(&symbol)).flatten();
        let number = |(_, term): (_, Term)| if let Expr::Shared(it, _) = term.expr { Some(it) } else { None };
        let numbers: Vec<_> = terms.filter_map(number).collect();
        // The parts of a temporal formula are evaluated in different states.
        if numbers.is_empty() || self.level == Level::Temporal {
            return Ok((expr, kind));
        }
        Ok((Expr::Scope(numbers, expr.into()), kind))
    }

    /// Translates the expression that a symbol without parameters stands for.
    pub(super) fn lower_shared(&mut self, symbol: usize, node: &'a Node, cx: Context) -> Lowered {
        let Some(known) = self.shared.get(&symbol).filter(|_| cx.role == Role::Value) else {
            return self.lower(node, cx).map(|term| (term.expr, term.kind));
        };
        let recursion = self.recursions.last().map(|it| it.name.clone());
        let usage = Usage { is_primed: cx.is_primed, enabled_scope: cx.enabled_scope, recursion };
        if let Some((_, term)) = known.iter().find(|(other, _)| *other == usage) {
            self.level = self.level.max(term.level);
            return Ok((term.expr.clone(), term.kind));
        }
        let mut term = self.lower(node, cx)?;
        let is_cheap = match &term.expr {
            Expr::SetEnum(items) | Expr::TupleLit(items) => items.is_empty(),
            other => matches!(other, Expr::Lit(_) | Expr::Var(_) | Expr::Prime(_) | Expr::Shared(..)),
        };
        if !is_cheap && term.level < Level::Temporal {
            term.expr = Expr::Shared(self.unique(), term.expr.into());
            self.shared.entry(symbol).or_default().push((usage, term.clone()));
        }
        Ok((term.expr, term.kind))
    }
}
