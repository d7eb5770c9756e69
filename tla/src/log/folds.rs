//! Finds each `CHOOSE` that only orders the terms of a fold, so that all its candidates lead to the same
//! result:
//!
//! ```tla
//! Sum(S) == IF S = {} THEN 0 ELSE LET x == CHOOSE x \in S : TRUE IN f[x] + Sum(S \ {x})
//! ```
//!
//! The order has no effect if one commutative and associative operation combines the terms, and no term
//! depends on the elements that are left. The fold may also pass its result along in an accumulator, as in
//! `Sum(S \ {x}, total + f[x])`.
//!
//! If a program's log does not fit the spec after a `CHOOSE` with several candidates, the program may just
//! have chosen another one. That cannot be the cause in these folds. They are recognised by their syntax,
//! because trying all orders would take exponential time.
use std::{collections::BTreeSet, iter, sync::Arc};

use crate::{
    expr::{Expr, ImplicitSet, Literal, Name, Operator, Shape},
    translate::Spec,
};

/// Returns the name that each such `CHOOSE` binds.
pub(super) fn order_only_choices(spec: &Spec) -> BTreeSet<Name> {
    let all = spec.init.iter().chain(&spec.next).flat_map(|it| descendants(it, None));
    all.filter_map(|it| if let Expr::Recursive(operator, _) = it { fold_choice_name(operator) } else { None })
        .collect()
}

/// Returns the name that the operator's `CHOOSE` binds, if the operator is such a fold.
fn fold_choice_name(operator: &Operator) -> Option<Name> {
    let body = match unwrapped(&operator.body) {
        // A recursive function first tests that the key is in its domain.
        Expr::If(_, body, _) if operator.is_function => unwrapped(body),
        body => body,
    };

    // The body must test whether a parameter is empty, by comparing it with `{}` or its cardinality with 0.
    let Expr::If(condition, then, otherwise) = body else { return None };
    let (set, empty, recursive_case) = match unwrapped(condition) {
        Expr::Eq(set, empty) => (unwrapped(set), unwrapped(empty), otherwise),
        Expr::Neq(set, empty) => (unwrapped(set), unwrapped(empty), then),
        _ => return None,
    };
    let set = match (set, empty) {
        (Expr::Cardinality(set), Expr::Lit(Literal::Int(0))) => set,
        (_, Expr::SetEnum(items)) if items.is_empty() => set,
        _ => return None,
    };
    let set = operator.parameters.iter().find(|it| is_name(set, it))?;

    let choice = descendants(recursive_case, None).into_iter().find_map(|it| match it {
        Expr::Choose(it)
            if is_name(&it.set, set) && *unwrapped(&it.condition) == Expr::Lit(Literal::Bool(true)) =>
        {
            Some(&it.name)
        }
        _ => None,
    })?;

    // The fold may have no accumulator, or any parameter may be one.
    let mut accumulators = iter::once(None).chain(operator.parameters.iter().map(Some));
    accumulators
        .any(|accumulator| Fold { operator, set, choice, accumulator }.is_fold_step(recursive_case))
        .then(|| choice.clone())
}

/// The roles that the names of a recursive operator would have in a fold.
struct Fold<'a> {
    operator: &'a Operator,
    /// The parameter with the remaining elements: `S` in the example.
    set: &'a Name,
    /// The name that the `CHOOSE` binds: `x` in the example.
    choice: &'a Name,
    accumulator: Option<&'a Name>,
}

impl Fold<'_> {
    fn is_fold_step(&self, recursive_case: &Expr) -> bool {
        match self.accumulator {
            Some(_) => self.is_call_on_the_rest(recursive_case),
            None => self.combines_terms(recursive_case, &|it| self.is_call_on_the_rest(it), &mut None),
        }
    }

    /// Returns whether this is the recursive call on the set without the chosen element. Only the accumulator
    /// may change besides.
    fn is_call_on_the_rest(&self, expr: &Expr) -> bool {
        let Expr::Call(name, arguments) = unwrapped(expr) else { return false };
        let fits = |(parameter, argument): (&Name, &Expr)| {
            if parameter == self.set {
                let Expr::SetMinus(all, removed) = unwrapped(argument) else { return false };
                let Expr::SetEnum(removed) = unwrapped(removed) else { return false };
                is_name(all, self.set) && matches!(&removed[..], [only] if is_choice(only, self.choice))
            } else if Some(parameter) == self.accumulator {
                self.combines_terms(argument, &|it| is_name(it, parameter), &mut None)
            } else {
                is_name(argument, parameter)
            }
        };
        *name == self.operator.name && iter::zip(&self.operator.parameters, arguments).all(fits)
    }

    /// Returns whether an expression combines the result so far with any number of terms, always by the same
    /// operation. The first operation that is found is stored in `common_operation`.
    fn combines_terms(
        &self,
        expr: &Expr,
        is_result_so_far: &dyn Fn(&Expr) -> bool,
        common_operation: &mut Option<Operation>,
    ) -> bool {
        if let Some((operation, one, other)) = Operation::of(expr) {
            let (term, rest) = if self.is_order_independent(one) { (one, other) } else { (other, one) };
            *common_operation.get_or_insert(operation) == operation
                && self.is_order_independent(term)
                && self.combines_terms(rest, is_result_so_far, common_operation)
        } else if let Expr::Except(rest, updates) = unwrapped(expr)
            && let [update] = &updates[..]
            && let Some(depth) = update.path.iter().position(|key| is_choice(key, self.choice))
        {
            *common_operation.get_or_insert(Operation::Update(depth)) == Operation::Update(depth)
                && update.path.iter().chain([&update.new]).all(|part| self.is_order_independent(part))
                && self.combines_terms(rest, is_result_so_far, common_operation)
        } else if let Expr::If(condition, one, other) = unwrapped(expr) {
            self.is_order_independent(condition)
                && [one, other].iter().all(|it| self.combines_terms(it, is_result_so_far, common_operation))
        } else {
            is_result_so_far(expr)
        }
    }

    /// Returns whether an expression uses neither the remaining set, nor the accumulator, nor the recursive
    /// call. The fold's own `CHOOSE` does not count as a use of the set.
    fn is_order_independent(&self, expr: &Expr) -> bool {
        descendants(expr, Some(self.choice)).into_iter().all(|it| match it {
            Expr::Var(name) => name != self.set && Some(name) != self.accumulator,
            Expr::Call(name, _) => *name != self.operator.name,
            _ => true,
        })
    }
}

/// An operation that is commutative and associative.
#[derive(Clone, Copy, PartialEq)]
enum Operation {
    Sum,
    Product,
    Union,
    Intersection,
    Minimum,
    Maximum,
    /// An `EXCEPT` with the chosen element at this index of its path, so that each element changes an entry
    /// of its own.
    Update(usize),
}

impl Operation {
    fn of(expr: &Expr) -> Option<(Operation, &Expr, &Expr)> {
        use Expr::*;
        Some(match unwrapped(expr) {
            Add(a, b) => (Self::Sum, a, b),
            Mul(a, b) => (Self::Product, a, b),
            Union(a, b) => (Self::Union, a, b),
            Intersect(a, b) => (Self::Intersection, a, b),
            If(condition, a, b) => {
                let (Lt(low, high) | Le(low, high) | Gt(high, low) | Ge(high, low)) = unwrapped(condition)
                else {
                    return None;
                };
                match (unwrapped(low), unwrapped(high)) {
                    sorted if sorted == (unwrapped(a), unwrapped(b)) => (Self::Minimum, a, b),
                    sorted if sorted == (unwrapped(b), unwrapped(a)) => (Self::Maximum, a, b),
                    _ => return None,
                }
            }
            _ => return None,
        })
    }
}

/// Strips the wrappers that only control how an expression is evaluated, and do not change its value.
pub(super) fn unwrapped(expr: &Expr) -> &Expr {
    match expr.unshared() {
        Expr::ValueOnly(inner) => unwrapped(inner),
        other => other,
    }
}

fn is_name(expr: &Expr, name: &Name) -> bool {
    matches!(unwrapped(expr), Expr::Var(it) if it == name)
}

fn is_choice(expr: &Expr, name: &Name) -> bool {
    matches!(unwrapped(expr), Expr::Choose(it) if it.name == *name)
}

/// Lists an expression and all its parts, except the `CHOOSE` that binds `skipped`. A shared part is listed
/// once.
pub(super) fn descendants<'a>(root: &'a Expr, skipped: Option<&Name>) -> Vec<&'a Expr> {
    let mut all = Vec::new();
    let mut to_visit = vec![root];
    let mut shared = BTreeSet::new();
    while let Some(expr) = to_visit.pop() {
        let is_repeated = matches!(expr, Expr::Shared(_, it) if !shared.insert(Arc::as_ptr(it)));
        if !is_repeated && !skipped.is_some_and(|it| is_choice(expr, it)) {
            all.push(expr);
            to_visit.extend(children(expr));
        }
    }
    all
}

#[rustfmt::skip]
pub(crate) fn children(expr: &Expr) -> Vec<&Expr> {
    use Expr::*;
    match expr {
        Lit(_) | Var(_) | Prime(_) | Fail(_) => Vec::new(),
        And(a, b) | Or(a, b) | Implies(a, b) | Equiv(a, b) | Exists(_, a, b) | Forall(_, a, b) | Eq(a, b) | Neq(a, b)
        | Lt(a, b) | Le(a, b) | Gt(a, b) | Ge(a, b) | Add(a, b) | Sub(a, b) | Mul(a, b) | Div(a, b) | Mod(a, b)
        | Exp(a, b) | In(a, b) | Subset(a, b) | SetFilter(_, a, b) | SetMap(_, a, b) | Union(a, b) | Intersect(a, b)
        | SetMinus(a, b) | FnDef(_, a, b) | FnApp(a, b) | SingleFn(a, b) | FnMerge(a, b) | Append(a, b) | Concat(a, b)
        | SelectSeq(_, a, b) | Let(_, a, b) | Assert(_, a, b) | Print(a, b) | LeadsTo(a, b) | WeakFairness(a, b)
        | StrongFairness(a, b) | HasShape(a, Shape::Function(b)) => vec![a, b],
        Not(a) | StrictQuantifier(_, a) | HasShape(a, _) | BigUnion(a) | Cardinality(a) | IsFiniteSet(a) | Domain(a) | Len(a)
        | Head(a) | Tail(a) | Scope(_, a) | ValueOnly(a) | ToString(a) | Quoted(_, a) | Enabled(a) | Always(a)
        | Eventually(a) | Located(_, a) => vec![a],
        If(a, b, c) | SubSeq(a, b, c) => vec![a, b, c],
        StrictOr(all) | SetEnum(all) | TupleLit(all) | Call(_, all) | Defined(all) | HostQuery(_, all) => all.iter().collect(),
        AssignFromSet(all) | BoxAction(all) | DiamondAction(all) => all.iter().collect(),
        Primitive(_, _, all) => all.iter().collect(),
        Fold(fold) => fold.start.iter().chain([&fold.items, &fold.body]).collect(),
        Shared(_, a) => vec![a],
        Case(arms) => arms.iter().flat_map(|(guard, arm)| [guard, arm]).collect(),
        Choose(choice) => vec![&choice.set, &choice.condition],
        Except(a, updates) => updates.iter().flat_map(|it| it.path.iter().chain([&it.new])).chain([&**a]).collect(),
        RecordLit(fields) => fields.iter().map(|(_, it)| it).collect(),
        Recursive(operator, arguments) => arguments.iter().chain([&operator.body]).collect(),
        Action(label, a) => label.arguments.iter().flatten().chain([&**a]).collect(),
        Implicit(_, set) => match &**set {
            ImplicitSet::All(_) => Vec::new(),
            ImplicitSet::Subsets(a) | ImplicitSet::Sequences(a) => vec![a],
            ImplicitSet::Range(a, b) | ImplicitSet::Functions(a, b) => vec![a, b],
            ImplicitSet::Tuples(all) => all.iter().collect(),
            ImplicitSet::Records(fields) => fields.iter().map(|(_, it)| it).collect(),
        },
    }
}
