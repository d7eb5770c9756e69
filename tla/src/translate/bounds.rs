//! Records the `x \in S` of each quantifier in an action, while syntax is lowered to expressions for the
//! validation of a program's log.
//!
//! The log may give the value of `x`. A test of membership is then enough, and `S`, which may be infinite,
//! need not be built.
use super::{
    lower::{Context, Level, Lowered, Lowering, Role},
    syntax::Node,
};
use crate::expr::{Expr, Name, Quote};

/// The `x \in S` of a quantifier.
pub(crate) struct Bound {
    /// The membership test `x \in S`.
    pub(crate) test: Expr,
    /// The source text of `S`.
    pub(crate) quote: Option<Quote>,
    /// Whether `S` is the same in every state.
    pub(crate) is_constant: bool,
}

impl<'a> Lowering<'a> {
    /// Lowers `node`, the `S` of `name \in S`. Returns its expression and the inferred type of its elements.
    pub(super) fn bounding_set(&mut self, name: &Name, node: &'a Node, cx: Context) -> Lowered {
        // A bound is recorded only when a log is validated, and only in the parts of `Init` and `Next` that
        // generate states.
        if !self.purpose.is_log() || cx.role == Role::Value {
            return self.lower_set(node, cx);
        }
        // The level is reset here, to find that of `S` alone.
        let outer_level = std::mem::take(&mut self.level);
        let (set, element_type) = self.lower_set(node, cx)?;
        let is_constant = self.level == Level::Constant;
        self.level = self.level.max(outer_level);
        let test = self.member(&Expr::Var(name.clone()), set.clone());
        self.bounds.insert(name.clone(), Bound { test, quote: self.quote(node, cx), is_constant });
        Ok((set, element_type))
    }
}
