//! Rewrites the next-state relation for the lines of one action.
//!
//! The first pass keeps the steps in which the action occurs with the logged arguments, with all guards and quantifiers around it. Other
//! actions are then never evaluated. The second pass pins each choice whose result the line shows, so that its set is not enumerated.
use super::{
    outline::Outline,
    questions::{Question, Questions, Source},
};
use crate::{
    eval::Compiler,
    expr::{Expr, ImplicitSet, Label, Literal, Name},
    translate::Translated,
    value::Value,
};

const TRUE: Expr = Expr::Lit(Literal::Bool(true));
pub(super) const FALSE: Expr = Expr::Lit(Literal::Bool(false));

/// Returns the formula for the lines of an action, or without one for the initial state.
pub(super) fn formula_of(
    action: Option<&str>,
    model: &Translated,
    questions: &Questions,
    compiler: &mut Compiler,
) -> Expr {
    let narrowing = Narrowing { action, model, questions };
    let formula = match action {
        Some(_) => model.spec.next.as_ref().and_then(|it| narrowing.restricted_to_action(it)),
        None => model.spec.init.clone(),
    };
    narrowing.pinned(&formula.unwrap_or(FALSE), compiler)
}

/// Returns the direct parts of a formula that may assign variables.
pub(super) fn parts(formula: &Expr) -> Vec<&Expr> {
    match formula {
        Expr::And(one, other) | Expr::Or(one, other) | Expr::If(_, one, other) => vec![one, other],
        Expr::Case(arms) => arms.iter().map(|(_, arm)| arm).collect(),
        Expr::Exists(.., body)
        | Expr::Forall(.., body)
        | Expr::Scope(_, body)
        | Expr::Action(_, body)
        | Expr::Quoted(_, body) => vec![body],
        _ => Vec::new(),
    }
}

/// Copies a formula with each of its [`parts`] replaced.
fn with_parts(formula: &Expr, new: &mut dyn FnMut(&Expr) -> Expr) -> Expr {
    let mut of = |part: &Expr| Box::new(new(part));
    match formula {
        Expr::And(one, other) => Expr::And(of(one), of(other)),
        Expr::Or(one, other) => Expr::Or(of(one), of(other)),
        Expr::If(condition, one, other) => Expr::If(condition.clone(), of(one), of(other)),
        Expr::Case(arms) => Expr::Case(arms.iter().map(|(guard, arm)| (guard.clone(), *of(arm))).collect()),
        Expr::Exists(name, set, body) => Expr::Exists(name.clone(), set.clone(), of(body)),
        Expr::Forall(name, set, body) => Expr::Forall(name.clone(), set.clone(), of(body)),
        Expr::Scope(numbers, body) => Expr::Scope(numbers.clone(), of(body)),
        Expr::Action(label, body) => Expr::Action(label.clone(), of(body)),
        Expr::Quoted(quote, body) => Expr::Quoted(quote.clone(), of(body)),
        _ => formula.clone(),
    }
}

/// Returns the index of the variable that the left side of `=` or `\in` assigns, in the initial predicate or in an action.
pub(super) fn assigned(left: &Expr, is_initial: bool, model: &Translated) -> Option<usize> {
    let ((Expr::Var(name), true) | (Expr::Prime(name), false)) = (left, is_initial) else { return None };
    model.spec.vars.iter().position(|it| it == name)
}

struct Narrowing<'a> {
    action: Option<&'a str>,
    model: &'a Translated,
    questions: &'a Questions,
}

impl Narrowing<'_> {
    /// Restricts a formula to the steps in which the action occurs. Returns `None` if there are none.
    fn restricted_to_action(&self, formula: &Expr) -> Option<Expr> {
        let either =
            |both: [Option<Expr>; 2]| both.into_iter().flatten().reduce(|a, b| Expr::Or(a.into(), b.into()));
        match formula {
            Expr::Action(label, _) if self.model.actions[label.action].title().as_deref() == self.action => {
                Some(self.with_arguments(label, formula.clone()))
            }
            Expr::Or(one, other) => {
                either([self.restricted_to_action(one), self.restricted_to_action(other)])
            }
            Expr::And(one, other) => either([
                self.restricted_to_action(one).map(|it| and(it, (**other).clone())),
                self.restricted_to_action(other).map(|it| and((**one).clone(), it)),
            ]),
            Expr::Forall(name, set, body) => {
                let once = Expr::Exists(name.clone(), set.clone(), self.restricted_to_action(body)?.into());
                Some(and(formula.clone(), once))
            }
            _ => {
                let mut occurs = false;
                let narrowed = with_parts(formula, &mut |it| {
                    self.restricted_to_action(it).inspect(|_| occurs = true).unwrap_or(FALSE)
                });
                occurs.then_some(narrowed)
            }
        }
    }

    /// An argument such as `Head(queue)` or `x'` may have a value only after the action's conjuncts, so it is compared there again.
    fn with_arguments(&self, label: &Label, action: Expr) -> Expr {
        let arguments = label.arguments.clone().unwrap_or_default();
        let test = |is_final| self.questions.ask(Question::HasArguments { is_final }, arguments.clone());
        let guarded = and(test(false), action);
        let have_values = arguments.iter().all(|it| matches!(it, Expr::Var(_) | Expr::Lit(_)));
        if have_values { guarded } else { and(guarded, test(true)) }
    }

    fn pinned(&self, formula: &Expr, compiler: &mut Compiler) -> Expr {
        let variable = |left: &Expr| assigned(left, self.action.is_none(), self.model).map(Source::Variable);
        match formula {
            // In `\E k \in Keys, v \in Nat : Put(k, v) \/ Delete(k)`, any one `v` will do for `Delete`.
            Expr::Exists(name, set, body) if !compiler.reads(body, name) => {
                and(has_members(name, set), self.pinned(body, compiler))
            }
            Expr::Exists(name, set, body) if let Some(bound) = self.model.bounds.get(name) => {
                let in_state = sources(body, &|it| match it {
                    Expr::Eq(left, right) => source_in(right, name, variable(left)?),
                    _ => None,
                });
                let in_arguments = sources(body, &|it| match it {
                    Expr::Host(_, all) => {
                        all.iter().zip(0..).find_map(|(it, at)| source_in(it, name, Source::Argument(at)))
                    }
                    _ => None,
                });
                let set =
                    [in_state, in_arguments].into_iter().flatten().fold(set.clone(), |otherwise, sources| {
                        let (is_logged, readings) = self.readings(sources, set);
                        let members =
                            Expr::SetFilter(name.clone(), readings.into(), bound.test.clone().into());
                        Expr::If(is_logged.into(), members.into(), otherwise).into()
                    });
                Expr::Exists(name.clone(), set, self.pinned(body, compiler).into())
            }
            Expr::Pick(pick) if let Some(source) = variable(&pick[0]) => {
                let [left, set, test] = (**pick).clone();
                let (is_logged, readings) = self.readings(vec![source], &set);
                let logged =
                    and(Expr::Pick([left, readings, test.clone()].into()), Expr::Opaque(test.into()));
                Expr::If(is_logged.into(), logged.into(), formula.clone().into())
            }
            _ => with_parts(formula, &mut |it| self.pinned(it, compiler)),
        }
    }

    /// Returns the condition that the line has these sources, and their readings as possible members of a set.
    fn readings(&self, sources: Vec<Source>, set: &Expr) -> (Expr, Expr) {
        let mut listed = Vec::new();
        let outline = Outline::of(set, &mut listed);
        let is_logged = self.questions.ask(Question::IsLogged(sources.clone()), Vec::new());
        (is_logged, self.questions.ask(Question::Readings(sources, outline), listed))
    }
}

/// Returns a source for each alternative of a formula, or `None` if an alternative has no conjunct with one.
fn sources(formula: &Expr, of_conjunct: &dyn Fn(&Expr) -> Option<Source>) -> Option<Vec<Source>> {
    let mut inner = parts(formula).into_iter().map(|it| sources(it, of_conjunct));
    match formula {
        Expr::Lit(Literal::Bool(false)) => Some(Vec::new()),
        // The set may be empty, and then the body says nothing.
        Expr::Forall(..) => None,
        Expr::And(..) => inner.find_map(|it| it),
        _ if inner.len() == 0 => Some(vec![of_conjunct(formula)?]),
        _ => Some(inner.collect::<Option<Vec<_>>>()?.concat()),
    }
}

/// Returns the source of a bound name, given the source of an expression that is the name, or a record or tuple with it.
fn source_in(expr: &Expr, name: &Name, whole: Source) -> Option<Source> {
    let mut fields: Vec<_> = match expr.unshared() {
        Expr::Var(it) => return (it == name).then_some(whole),
        Expr::Opaque(inner) => return source_in(inner, name, whole),
        Expr::TupleLit(items) => (1..).map(Value::int).zip(items).collect(),
        Expr::RecordLit(fields) => fields.iter().map(|(key, it)| (Value::string(key), it)).collect(),
        _ => return None,
    };
    fields.sort_by(|one, other| one.0.cmp(&other.0));
    let (keys, items): (Vec<_>, Vec<_>) = fields.into_iter().unzip();
    let part = |index| Source::Part { whole: whole.clone().into(), keys: keys.clone(), index };
    items.into_iter().enumerate().find_map(|(index, it)| source_in(it, name, part(index)))
}

/// Returns the condition that a set is not empty. The set is built only where its structure does not tell.
fn has_members(name: &Name, set: &Expr) -> Expr {
    let of = |part: &Expr| has_members(name, part);
    let is_infinite =
        |it: &Expr| matches!(it.unshared(), Expr::Implicit(_, it) if matches!(**it, ImplicitSet::All(_)));
    match set.unshared() {
        Expr::Union(one, other) => Expr::Or(of(one).into(), of(other).into()),
        Expr::SetMinus(all, some) if is_infinite(all) && matches!(some.unshared(), Expr::SetEnum(_)) => TRUE,
        Expr::Implicit(_, implicit) => match &**implicit {
            ImplicitSet::All(_) | ImplicitSet::Subsets(_) | ImplicitSet::Sequences(_) => TRUE,
            ImplicitSet::Range(low, high) => Expr::Le(low.clone().into(), high.clone().into()),
            ImplicitSet::Functions(keys, range) => Expr::Implies(of(keys).into(), of(range).into()),
            ImplicitSet::Tuples(sets) => sets.iter().map(of).fold(TRUE, and),
            ImplicitSet::Records(fields) => fields.iter().map(|(_, it)| of(it)).fold(TRUE, and),
        },
        _ => Expr::Exists(name.clone(), set.clone().into(), TRUE.into()),
    }
}

fn and(one: Expr, other: Expr) -> Expr {
    Expr::And(one.into(), other.into())
}
