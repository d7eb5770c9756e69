//! Keeps a test of membership for each quantifier of an action. A log gives the value of the bound name, so the set need not be built.
use super::{
    lower::{Context, Level, Lowered, Lowering, Role},
    syntax::Node,
};
use crate::expr::{Expr, Name, Quote};

/// The `x \in S` of a quantifier.
pub(crate) struct Bound {
    pub(crate) test: Expr,
    /// The source text of `S`.
    pub(crate) quote: Option<Quote>,
    pub(crate) is_constant: bool,
}

impl<'a> Lowering<'a> {
    /// Translates the set of a bound name, and returns the kind of its elements.
    pub(super) fn bounding_set(&mut self, name: &Name, node: &'a Node, cx: Context) -> Lowered {
        if !self.purpose.is_log() || cx.role == Role::Value {
            return self.lower_set(node, cx);
        }
        let outer = std::mem::take(&mut self.level);
        let (set, kind) = self.lower_set(node, cx)?;
        let is_constant = self.level == Level::Constant;
        self.level = self.level.max(outer);
        let test = self.member(&Expr::Var(name.clone()), set.clone());
        self.bounds.insert(name.clone(), Bound { test, quote: self.quote(node, cx), is_constant });
        Ok((set, kind))
    }
}
