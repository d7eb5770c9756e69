//! Attaches its source text, a `Quote`, to each condition, so that a rejected trace is explained in the words of its spec.
//!
//! The translation inlines definitions and renames bound variables, so its own expressions mean little to the spec's author.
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
    /// Labels a translated condition with its text, and with the name of the definition that it calls, if the purpose asks for that.
    pub(super) fn quoted(&self, node: &Node, expr: Expr, ty: Type, cx: Context) -> Expr {
        if !self.purpose.keeps_source_text() {
            return expr;
        }
        // The translation looks into variables, temporal formulas and the operand of `ENABLED`, so labels must not hide those.
        let is_atom = matches!(expr, Expr::Var(_) | Expr::Prime(_) | Expr::Lit(_));
        let is_condition = cx.role == Role::Next || self.types.is(ty, Type::BOOLEAN) && !is_atom;
        if !is_condition || self.level == Level::Temporal || cx.enabled_scope.is_some() || cx.is_primed {
            return expr;
        }
        match self.quote(node, cx) {
            Some(quote) => Expr::Quoted(quote.into(), expr.into()),
            None => expr,
        }
    }

    pub(super) fn quote(&self, node: &Node, cx: Context) -> Option<Quote> {
        let module = self.names.modules.values().find(|module| module.at.file == node.at.file);
        let Some(tokens @ [first, ..]) = module.and_then(|it| it.tokens.get(node.span.clone())) else {
            return None;
        };
        let is_defined =
            |symbol: usize| matches!(self.names.symbols[symbol].meaning, Meaning::Defined { .. });
        let definition = match &node.form {
            Form::Call(path, _) if self.names.resolve(&node.at, cx.scope, path).is_ok_and(is_defined) => {
                Some(path.join("!"))
            }
            _ => None,
        };
        let file = Path::new(&*node.at.file).file_name().unwrap_or_default().display();
        Some(Quote { text: on_one_line(tokens), place: format!("{file}:{}", first.line), definition })
    }
}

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
