//! Keeps the TLA+ source text of each condition, so that a rejected trace is explained in the words of its spec.
//!
//! `Lowering` translates syntax nodes into the evaluator's expressions. It inlines definitions and renames bound variables, so the result
//! means little to the spec's author. A condition is therefore wrapped in a `Quote`, with a text like `x < 3` and a place like `M.tla:12`.
use std::path::Path;

use super::{
    lower::{Context, Level, Lowering, Role},
    scope::Meaning,
    syntax::{Form, Node},
    tokens::{Token, TokenKind},
    types::Type,
};
use crate::expr::{Expr, Quote};

/// A quote ends after this many tokens.
const MAX_TOKENS: usize = 80;

impl Lowering<'_> {
    /// Wraps `expr`, the translation of `node`, in a quote if it is a condition. Only the validation of traces and logs asks for quotes.
    pub(super) fn quoted(&self, node: &Node, expr: Expr, ty: Type, context: Context) -> Expr {
        if !self.purpose.keeps_source_text() {
            return expr;
        }
        // The translation looks into variables, temporal formulas and the operand of `ENABLED`, so quotes must not hide those.
        let is_atom = matches!(expr, Expr::Var(_) | Expr::Prime(_) | Expr::Lit(_));
        let generates_next_states = context.role == Role::Next;
        let is_condition = generates_next_states || self.types.is(ty, Type::BOOLEAN) && !is_atom;
        if !is_condition
            || self.level == Level::Temporal
            || context.enabled_scope.is_some()
            || context.is_primed
        {
            return expr;
        }
        match self.quote(node, context) {
            Some(quote) => Expr::Quoted(quote.into(), expr.into()),
            None => expr,
        }
    }

    /// Returns the node's source text and place, and the name of the definition that it calls, if any.
    pub(super) fn quote(&self, node: &Node, context: Context) -> Option<Quote> {
        let module = self.names.modules.values().find(|module| module.at.file == node.at.file);
        let Some(tokens @ [first, ..]) = module.and_then(|it| it.tokens.get(node.span.clone())) else {
            return None;
        };
        let is_definition =
            |symbol: usize| matches!(self.names.symbols[symbol].meaning, Meaning::Defined { .. });
        let definition = match &node.form {
            Form::Call(path, _)
                if self.names.resolve(&node.at, context.scope, path).is_ok_and(is_definition) =>
            {
                Some(path.join("!"))
            }
            _ => None,
        };
        let file = Path::new(&*node.at.file).file_name().unwrap_or_default().display();
        Some(Quote { text: on_one_line(tokens), place: format!("{file}:{}", first.line), definition })
    }
}

/// Joins the tokens, with one space wherever the source has a gap.
fn on_one_line(tokens: &[Token]) -> String {
    let mut text = String::new();
    for (index, token) in tokens.iter().enumerate().take(MAX_TOKENS) {
        if index > 0 && tokens[index - 1].bytes.end < token.bytes.start {
            text.push(' ');
        }
        match token.kind {
            TokenKind::Text => text += &format!("{:?}", token.text),
            _ => text += &token.text,
        }
    }
    if tokens.len() > MAX_TOKENS { text + " …" } else { text }
}
