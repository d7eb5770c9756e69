//! Weakens an action so that it allows any value of some variables, and any result of some `CHOOSE`s.
//!
//! The relaxed spec has every behaviour of the real one. So if it rejects a log too, those values cannot be
//! the cause.
//!
//! ```text
//! Lead                     votes >= 2 /\ inbox # <<>> /\ last' = Head(inbox) /\ role' = "leader"
//! with `inbox` unknown     last' = ? /\ votes >= 2 /\ TRUE /\ TRUE /\ role' = "leader"
//! ```
use std::collections::BTreeSet;

use super::{
    folds::descendants,
    narrow::{FALSE, TRUE, and, map_subactions, subactions},
};
use crate::{
    expr::{Expr, Literal, Name, Primitive},
    value::{Value, View},
};

/// The model value that an unknown variable has. No cfg can name it.
const UNKNOWN: &str = "?";

pub(super) fn is_unknown(value: &Value) -> bool {
    matches!(value.view(), View::Model(UNKNOWN))
}

fn unknown() -> Expr {
    Expr::Lit(Literal::Model(UNKNOWN.into()))
}

/// The values that are unknown before a step. The default leaves the spec as it is.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Relaxation {
    pub(super) variables: BTreeSet<Name>,
    /// The name that each `CHOOSE` binds.
    pub(super) choices: BTreeSet<Name>,
}

impl Relaxation {
    /// Returns the weakened formula, and the variables that are unknown after it.
    pub(super) fn apply(
        &self,
        formula: Expr,
        variables: &[Name],
        is_initial: bool,
    ) -> (Expr, BTreeSet<Name>) {
        if *self == Relaxation::default() {
            return (formula, BTreeSet::new());
        }
        let names = if is_initial { BTreeSet::new() } else { self.variables.clone() };
        let mut weakening =
            Weakening { choices: &self.choices, variables, is_initial, names, results: BTreeSet::new() };

        // A result that is unknown in one branch is unknown in all, which may make further ones unknown.
        loop {
            let count_before = weakening.names.len() + weakening.results.len();
            let mut weakened = weakening.weaken(&formula);
            if weakening.names.len() + weakening.results.len() > count_before {
                continue;
            }

            for name in &weakening.results {
                let target = if is_initial { Expr::Var(name.clone()) } else { Expr::Prime(name.clone()) };
                weakened = and(Expr::Eq(target.into(), unknown().into()), weakened);
            }
            return (weakened, weakening.results);
        }
    }
}

struct Weakening<'a> {
    choices: &'a BTreeSet<Name>,
    variables: &'a [Name],
    is_initial: bool,
    /// The unknown variables and bound names.
    names: BTreeSet<Name>,
    /// The variables whose new values are unknown.
    results: BTreeSet<Name>,
}

impl Weakening<'_> {
    fn weaken(&mut self, formula: &Expr) -> Expr {
        match formula {
            // The arguments in a label may use a name that is no longer bound.
            Expr::Action(_, body) => self.weaken(body),
            Expr::Exists(name, set, body) if self.depends(set) || self.names.contains(name) => {
                self.names.insert(name.clone());
                self.weaken(body)
            }
            Expr::Forall(name, set, _) if self.depends(set) || self.names.contains(name) => {
                self.forget(formula)
            }
            Expr::If(condition, ..) if self.depends(condition) => self.any_branch(formula),
            Expr::Case(arms) if arms.iter().any(|(guard, _)| self.depends(guard)) => self.any_branch(formula),
            Expr::HostQuery(query, arguments) => {
                let known = arguments
                    .iter()
                    .map(|argument| if self.depends(argument) { unknown() } else { argument.clone() });
                Expr::HostQuery(*query, known.collect())
            }
            _ if !subactions(formula).is_empty() || !self.depends(formula) => {
                map_subactions(formula, &mut |part| self.weaken(part))
            }
            Expr::Eq(target, _) => self.forget(target),
            Expr::AssignFromSet(parts) => self.forget(&parts[0]),
            Expr::Recursive(..) => self.forget(formula),
            _ => TRUE,
        }
    }

    fn any_branch(&mut self, choice: &Expr) -> Expr {
        let branches = subactions(choice).into_iter().map(|branch| self.weaken(branch));
        branches.reduce(|one, other| Expr::Or(one.into(), other.into())).unwrap_or(FALSE)
    }

    /// Drops a formula, and makes each variable unknown that it may assign.
    fn forget(&mut self, formula: &Expr) -> Expr {
        for part in descendants(formula, None) {
            self.results.extend(self.as_result(part).cloned());
        }
        TRUE
    }

    fn as_result<'e>(&self, expr: &'e Expr) -> Option<&'e Name> {
        match expr {
            Expr::Prime(name) => Some(name),
            Expr::Var(name) if self.is_initial && self.variables.contains(name) => Some(name),
            _ => None,
        }
    }

    fn depends(&self, expr: &Expr) -> bool {
        descendants(expr, None).into_iter().any(|part| match part {
            _ if let Some(name) = self.as_result(part) => self.results.contains(name),
            Expr::Var(name) => self.names.contains(name),
            Expr::Choose(choice) => self.choices.contains(&choice.name),
            // The order in which a set is folded or listed is a choice too.
            Expr::Fold(fold) => self.choices.contains(&fold.right),
            Expr::Primitive(Primitive::InTlcOrder(name), ..) => self.choices.contains(name),
            _ => false,
        })
    }
}
