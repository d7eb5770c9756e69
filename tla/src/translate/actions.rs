//! Numbers the actions of a model's next-state relation, and labels their translated expressions with those
//! numbers.
//!
//! `Next == Send \/ (x' = 0)` has the named action `Send` and an unnamed one. The search uses the labels to
//! name the steps of a counterexample, and to list the actions that never fire.
use super::{
    Location,
    lower::Lowering,
    scope::Scope,
    syntax::{Definition, Node},
};
use crate::expr::{Expr, Label};

/// A definition or an unnamed disjunct, within one instance of its module.
#[derive(Clone)]
pub(crate) struct Action {
    pub(crate) name: Option<String>,
    pub(crate) at: Location,
    /// The names by which a log may give the arguments.
    pub(crate) parameters: Vec<String>,
    /// The path of its instance, such as `R!`.
    prefix: String,
    /// The memory address of its syntax node, which identifies the action together with the prefix.
    address: usize,
}

impl Action {
    /// Returns the name with the path of its instance, such as `R!Send`.
    pub(crate) fn qualified_name(&self) -> Option<String> {
        self.name.as_ref().map(|name| format!("{}{name}", self.prefix))
    }
}

/// `Lowering` turns the parser's syntax nodes into the evaluator's expressions, and `names` is its symbol
/// table.
impl Lowering<'_> {
    /// Wraps a translated action in its label. The same syntax node in the same `INSTANCE` always gets the
    /// same number.
    ///
    /// `scope` has the names that are visible at `node`. `arguments` are those of the action's call, if they
    /// can all be translated.
    pub(super) fn label(
        &mut self,
        definition: Option<&Definition>,
        arguments: Option<Vec<Expr>>,
        node: &Node,
        scope: Scope,
        action: Expr,
    ) -> Expr {
        let prefix = self.names.prefix(self.names.instance_at(scope));
        let address = std::ptr::from_ref(node).addr();
        let known = self.actions.iter().position(|it| it.address == address && it.prefix == prefix);
        let number = known.unwrap_or_else(|| {
            let name = definition.map(|definition| definition.name.clone());
            let at = if node.at.is_in_library() { self.at } else { &node.at };
            let parameters = definition.iter().flat_map(|definition| &definition.parameters);
            let parameters = parameters.map(|parameter| parameter.name.clone()).collect();
            self.actions.push(Action { name, at: at.clone(), parameters, prefix, address });
            self.actions.len() - 1
        });
        Expr::Action(Label { action: number, is_named: definition.is_some(), arguments }, action.into())
    }
}

/// Returns whether each disjunct of an action is a named definition, so that the action needs no label of its
/// own.
pub(crate) fn has_only_named_alternatives(action: &Expr) -> bool {
    match action {
        Expr::Or(one, other) => has_only_named_alternatives(one) && has_only_named_alternatives(other),
        // `Scope` only delimits cached values, and `Quoted` only attaches source text.
        Expr::Exists(_, _, body) | Expr::Scope(_, body) | Expr::Quoted(_, body) => {
            has_only_named_alternatives(body)
        }
        Expr::Action(label, _) => label.is_named,
        _ => false,
    }
}
