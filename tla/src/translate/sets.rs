//! Membership, and the constructs that bind names or build sets, records and functions.
//!
//! `Lowering` turns syntax nodes into the evaluator's `Expr`, and infers their `Kind` (type) on the way. Much of this file mirrors TLC's
//! order of evaluation, so that both fail on the same specs. `mixes_kinds` means that values of different types may meet, and `ranks` is
//! TLC's order of field names. Lines of the bundled specs are known to pass TLC, and need fewer checks.
//!
//! `or_fail(condition, value, error)` adds a run-time check, `after(parts, test)` forces the evaluation of `parts`, and `opaque` keeps
//! the evaluator from treating an expression specially, for example as an assignment. `purpose.is_model()` distinguishes model checking,
//! which must fail wherever TLC does, from trace validation.
use std::sync::Arc;

use tla_checker::{
    ast::{Expr, IntDomain, Value},
    intern::intern,
};

use super::{
    SpecError,
    build::{after, and, call1, call2, if_else, int, opaque, or_fail, truth},
    kinds::Kind,
    lower::{Context, Level, Lowered, Lowering, Role, Term},
    scope::{Meaning, Scope},
    syntax::{Binder, Node},
};

/// The engine builds a set in memory to enumerate it. TLC enumerates larger ones without that.
const MAX_ELEMENTS: i64 = 200_000;

/// The label of a set behind the guard of its size. A test of membership needs no such guard.
const SIZED: &str = "$sized";

/// A bound name, its set, and the kind of its values.
type Bound = (Arc<str>, Expr, Kind);

impl<'a> Lowering<'a> {
    /// Translates a node that is a set, and returns the kind of its elements.
    pub(super) fn set(&mut self, node: &'a Node, cx: Context) -> Lowered {
        let element = self.kinds.unknown();
        let kind = self.kinds.set(element);
        Ok((self.value(node, kind, cx)?, element))
    }

    /// Guards a set that may be too large to build.
    pub(super) fn sized(&self, set: Expr) -> Expr {
        let count = |set: &Expr| call1(Expr::Cardinality, set.clone());
        let times = |product, set| call2(Expr::Mul, product, count(set));
        let size = match &set {
            Expr::SetRange(low, high) => Some(Expr::Sub(high.clone(), low.clone())),
            Expr::Powerset(base) => Some(call2(Expr::Exp, int(2), count(base))),
            Expr::FunctionSet(keys, values) => Some(call2(Expr::Exp, count(values), count(keys))),
            Expr::Cartesian(sets) => Some(sets.iter().fold(int(1), times)),
            Expr::RecordSet(fields) => Some(fields.iter().map(|(_, set)| set).fold(int(1), times)),
            _ => None,
        };
        let (fits, what) = match size {
            Some(size) => (call2(Expr::Le, size, int(MAX_ELEMENTS)), format!("more than {MAX_ELEMENTS}")),
            None => (truth(false), "infinitely many".into()),
        };
        let refusal = self.at.refuse(format!("enumerating a set of {what} elements"));
        Expr::LabeledAction(SIZED.into(), or_fail(fits, set, &refusal).into())
    }

    /// Translates `element \in set`, with the element computed once.
    pub(super) fn membership(&mut self, element: Expr, set: Expr) -> Expr {
        let operands = self.operands_of(&set);
        if matches!(element, Expr::Var(_) | Expr::Lit(_)) || !has_structure(&set) {
            return after(operands, self.member(&element, set));
        }
        let name = self.fresh("element");
        let test = self.member(&Expr::Var(name.clone()), set);
        after(operands, Expr::Let(name, opaque(element).into(), test.into()))
    }

    /// Returns the parts of a set that TLC computes before it tests membership, and that `member` may skip.
    pub(super) fn operands_of(&self, set: &Expr) -> Vec<Expr> {
        let mut operands = Vec::new();
        let is_taken_apart =
            matches!(set, Expr::Union(..) | Expr::Intersect(..) | Expr::SetMinus(..)) || has_structure(set);
        if self.purpose.is_model() && is_taken_apart {
            add_operands(set, self.mixes_kinds, &mut operands);
        }
        operands
    }

    /// Tests the shape of a value. If the value has another shape, TLC fails unless `is_comparable` holds.
    fn shaped(&self, shape: Expr, is_comparable: Expr, what: &str) -> Expr {
        if !self.purpose.is_model() || self.at.is_bundled_line() {
            return shape;
        }
        let refusal = self.at.refuse(format!("a value of another shape in a test of membership in {what}"));
        if_else(shape, truth(true), or_fail(is_comparable, truth(false), &refusal))
    }

    /// Builds `shape /\ \A key \in DOMAIN it : it[key] \in values`.
    fn has_values_in(&mut self, it: &Expr, shape: Expr, values: Expr) -> Expr {
        let key = self.fresh("key");
        let test = self.member(&call2(Expr::FnApp, it.clone(), Expr::Var(key.clone())), values);
        and([shape, Expr::Forall(key, call1(Expr::Domain, it.clone()).into(), test.into())])
    }

    pub(super) fn subset(&mut self, part: Expr, whole: Expr) -> Expr {
        if !has_structure(&whole) {
            return call2(Expr::Subset, part, whole);
        }
        let name = self.fresh("element");
        let test = self.member(&Expr::Var(name.clone()), whole);
        Expr::Forall(name, part.into(), test.into())
    }

    /// Tests membership by the structure of the set, which may be infinite. With `Any` for its parts, the engine tests only the shape.
    pub(super) fn member(&mut self, it: &Expr, set: Expr) -> Expr {
        let is_in = |set: Expr| call2(Expr::In, it.clone(), set);
        let at = |key: Expr| call2(Expr::FnApp, it.clone(), key);
        match set {
            Expr::SeqSet(values) => {
                let is_sequence = is_in(call1(Expr::SeqSet, Expr::Any));
                let shape = self.shaped(is_sequence, is_in(self.model_values()), "Seq");
                self.has_values_in(it, shape, *values)
            }
            Expr::FunctionSet(keys, values) => {
                self.has_values_in(it, is_in(call2(Expr::FunctionSet, *keys, Expr::Any)), *values)
            }
            Expr::LabeledAction(label, guarded) if *label == *SIZED => match *guarded {
                Expr::If(_, set, _) => self.member(it, *set),
                other => is_in(other),
            },
            Expr::SetRange(low, high) => and([
                is_in(Expr::Lit(Value::IntSet(IntDomain::Int))),
                call2(Expr::Le, *low, it.clone()),
                call2(Expr::Le, it.clone(), *high),
            ]),
            // TLC looks into an enumerated set first, so `None \in SUBSET S \cup {None}` has a value.
            Expr::Union(one, other) if !is_enumerated_eagerly(&one) && is_enumerated_eagerly(&other) => {
                call2(Expr::Or, self.member(it, *other), self.member(it, *one))
            }
            Expr::Union(one, other) => call2(Expr::Or, self.member(it, *one), self.member(it, *other)),
            // TLC looks up each element of an enumerated set in the other set.
            Expr::Intersect(listed, other) | Expr::Intersect(other, listed)
                if self.mixes_kinds && is_enumerated_eagerly(&listed) =>
            {
                is_in(self.filtered(*listed, *other, true))
            }
            Expr::SetMinus(listed, other) if self.mixes_kinds && is_enumerated_eagerly(&listed) => {
                is_in(self.filtered(*listed, *other, false))
            }
            Expr::Intersect(one, other) => and([self.member(it, *one), self.member(it, *other)]),
            Expr::SetMinus(one, other) => {
                and([self.member(it, *one), call1(Expr::Not, self.member(it, *other))])
            }
            Expr::SetFilter(name, base, test) => {
                let Expr::TLCEval(base) = *base else { return is_in(Expr::SetFilter(name, base, test)) };
                and([self.member(it, *base), Expr::Let(name, opaque(it.clone()).into(), test)])
            }
            Expr::Powerset(base) => {
                let shape = self.shaped(is_in(call1(Expr::Powerset, Expr::Any)), truth(false), "SUBSET");
                and([shape, self.subset(it.clone(), *base)])
            }
            Expr::Cartesian(sets) => {
                let shape = is_in(Expr::Cartesian(vec![Expr::Any; sets.len()]));
                and([shape]
                    .into_iter()
                    .chain((1..).zip(sets).map(|(index, set)| self.member(&at(int(index)), set))))
            }
            Expr::RecordSet(mut fields) => {
                let shape = is_in(Expr::RecordSet(
                    fields.iter().map(|(name, _)| (name.clone(), Expr::Any)).collect(),
                ));
                let strings = Expr::Lit(Value::IntSet(IntDomain::String));
                let is_record = call2(Expr::Subset, call1(Expr::Domain, it.clone()), strings);
                let is_comparable = call2(Expr::Or, is_in(self.model_values()), is_record);
                let shape = self.shaped(shape, is_comparable, "a set of records");
                if self.mixes_kinds {
                    fields.sort_by_key(|(name, _)| self.ranks.get(name));
                    return after(vec![shape], self.has_mixed_fields(it, fields));
                }
                let field = |(name, set)| self.member(&at(Expr::Lit(Value::Str(name))), set);
                and([shape].into_iter().chain(fields.into_iter().map(field)))
            }
            other => is_in(other),
        }
    }

    /// Builds `{x \in listed : x \in other}`, or the same with `\notin` if `keeps_members` is false.
    fn filtered(&mut self, listed: Expr, other: Expr, keeps_members: bool) -> Expr {
        let name = self.fresh("element");
        let test = call2(Expr::Eq, self.member(&Expr::Var(name.clone()), other), truth(keeps_members));
        Expr::SetFilter(name, listed.into(), test.into())
    }

    /// TLC tests a record of the right size field by field, and stops at the first that does not fit. Only the fields up to that one can
    /// have a value of the wrong kind, so a tag guards those that follow it.
    fn has_mixed_fields(&mut self, it: &Expr, fields: Vec<(Arc<str>, Expr)>) -> Expr {
        let names = || call1(Expr::Domain, it.clone());
        let is_record = call1(Expr::Not, call2(Expr::In, it.clone(), self.model_values()));
        let has_size = call2(Expr::Eq, call1(Expr::Cardinality, names()), int(fields.len() as i64));
        let is_ordered = fields.iter().all(|(name, _)| self.ranks.get(name).is_some());
        let test = |(name, set)| {
            let name = Expr::Lit(Value::Str(name));
            and([
                call2(Expr::In, name.clone(), names()),
                self.member(&call2(Expr::FnApp, it.clone(), name), set),
            ])
        };
        let tests: Vec<_> = fields.into_iter().map(test).collect();
        and([is_record, has_size, after(if is_ordered { Vec::new() } else { tests.clone() }, and(tests))])
    }

    pub(super) fn record(&mut self, is_set: bool, fields: &'a [(String, Node)], cx: Context) -> Lowered {
        let mut values = Vec::new();
        let mut kinds = Vec::new();
        for (name, node) in fields {
            let (value, kind) = if is_set { self.set(node, cx)? } else { self.any(node, cx)? };
            values.push((intern(name), value));
            kinds.push((Value::Str(intern(name)), kind));
        }
        let kind = self.kinds.fields(Kind::TEXT, kinds);
        Ok(if is_set {
            (self.sized(Expr::RecordSet(values)), self.kinds.set(kind))
        } else {
            (Expr::RecordLit(values), kind)
        })
    }

    pub(super) fn any(&mut self, node: &'a Node, cx: Context) -> Lowered {
        self.lower(node, cx.with(Role::Value)).map(|term| (term.expr, term.kind))
    }

    /// Translates a key, and returns the kind of what a function of this kind has for it.
    pub(super) fn key(&mut self, function: Kind, node: &'a Node, cx: Context) -> Lowered {
        let (key, kind) = self.any(node, cx)?;
        let value = self.kinds.unknown();
        let needed = match &key {
            Expr::Lit(literal @ (Value::Int(_) | Value::Str(_))) => {
                self.kinds.fields(kind, [(literal.clone(), value)])
            }
            _ => self.kinds.function(kind, value),
        };
        self.unify(function, needed);
        Ok((key, value))
    }

    pub(super) fn except(
        &mut self,
        function: &'a Node,
        updates: &'a [(Vec<Node>, Node)],
        cx: Context,
    ) -> Lowered {
        let (function, whole) = self.any(function, cx)?;
        let mut all = Vec::new();
        for (path, value) in updates {
            let mut keys = Vec::new();
            let mut kind = whole;
            for node in path {
                let (key, inner) = self.key(kind, node, cx)?;
                keys.push(key);
                kind = inner;
            }
            // `@` gets a name of its own, because it may be passed to a definition that has another EXCEPT.
            let old = self.fresh("@");
            let term = Term { expr: Expr::Var(old.clone()), kind, level: Level::Constant };
            let scope = self.names.bind(cx.scope, "@", Meaning::Bound(term, Some(cx.is_primed)));
            all.push((
                keys,
                Expr::Let(old, Expr::OldValue.into(), self.value(value, kind, cx.within(scope))?.into()),
            ));
        }
        Ok((Expr::Except(function.into(), all), whole))
    }

    pub(super) fn binding(
        &mut self,
        sign: &str,
        binders: &'a [Binder],
        body: &'a Node,
        cx: Context,
    ) -> Lowered {
        if sign == "function" {
            let (name, domain, key, scope) = self.as_one_binder(binders, cx)?;
            let (body, value) = self.any(body, cx.within(scope))?;
            return Ok((Expr::FnDef(name, domain.into(), body.into()), self.kinds.function(key, value)));
        }
        let (mut bound, scope) = self.bind(binders, cx)?;
        let cx = cx.within(scope);
        if sign == "map" {
            let (body, kind) = self.any(body, cx)?;
            // `{e : x \in S}` becomes `UNION {{e} : x \in S}`, which nests for several bound names.
            let union = |all, (name, set, _): Bound| {
                call1(Expr::BigUnion, Expr::SetMap(name, set.into(), Box::new(all)))
            };
            return Ok((bound.into_iter().rfold(Expr::SetEnum(vec![body]), union), self.kinds.set(kind)));
        }
        if sign == r"\A" || sign == r"\E" {
            let of_sets = self.level;
            let body = self.formula(body, cx)?;
            if of_sets > Level::Constant && self.level == Level::Temporal {
                return Err(self
                    .at
                    .refuse("a temporal formula within a quantifier over a set that is not constant"));
            }
            let is_guard = self.evaluates_all_disjuncts(cx);
            let is_exists = sign == r"\E";
            let is_value = cx.role == Role::Value && self.level < Level::Temporal && self.purpose.is_model();
            // The engines agree on the order only for numbers. With other values, TLC may fail at any element before it reaches the
            // deciding one.
            let is_unordered = (is_guard || is_value)
                && !bound.iter().all(|(.., kind)| self.kinds.is(*kind, Kind::NUMBER))
                && !self.at.is_bundled_line();
            let quantify = |body: Expr, (name, set, _): Bound| match sign {
                _ if is_unordered || is_guard && is_exists => {
                    // To evaluate `P` for every element, `\E x \in S : P` becomes `FALSE \in {~P : x \in S}`, and `\A` becomes `~(TRUE
                    // \in {~P : x \in S})`.
                    let negations = Expr::SetMap(name, set.into(), call1(Expr::Not, body).into());
                    let has = call2(Expr::In, truth(!is_exists), negations);
                    if is_exists { has } else { call1(Expr::Not, has) }
                }
                r"\E" => Expr::Exists(name, set.into(), body.into()),
                _ => Expr::Forall(name, set.into(), body.into()),
            };
            return Ok((bound.into_iter().rfold(body, quantify), Kind::BOOLEAN));
        }
        let Some((name, set, kind)) = bound.pop().filter(|_| bound.is_empty()) else {
            return Err(self.at.refuse("several bound names where one is needed"));
        };
        // The engine has a shortcut of its own for filters of a `SUBSET`, which `opaque` turns off.
        let fitting = Expr::SetFilter(name, opaque(set).into(), self.value(body, Kind::BOOLEAN, cx)?.into());
        Ok(if sign == "filter" { (fitting, self.kinds.set(kind)) } else { (self.choice(fitting), kind) })
    }

    /// TLC chooses the least candidate. The search knows TLC's order, and the evaluator of traces agrees with it only on numbers.
    fn choice(&mut self, fitting: Expr) -> Expr {
        let name = self.fresh("fitting");
        let element = self.fresh("element");
        let all = || Expr::Var(name.clone());
        let count = || call1(Expr::Cardinality, all());
        let are_numbers = call2(Expr::Subset, all(), Expr::Lit(Value::IntSet(IntDomain::Int)));
        let may_choose = if self.at.is_bundled_line() { truth(true) } else { are_numbers };
        let first = Expr::Choose(element.clone(), all().into(), truth(true).into());
        let of_several = or_fail(
            may_choose,
            first.clone(),
            &self.at.refuse("a CHOOSE among several values that are not numbers"),
        );
        let of_some = if self.purpose.is_model() {
            let refusal = self
                .at
                .refuse("a CHOOSE among values whose order in TLC is uncertain, such as computed strings");
            Expr::Choose(element, all().into(), or_fail(truth(false), truth(false), &refusal).into())
        } else {
            if_else(call2(Expr::Eq, count(), int(1)), first, of_several)
        };
        let chosen = or_fail(
            call2(Expr::Gt, count(), int(0)),
            of_some,
            &self.at.mistake(r"no value satisfies this CHOOSE; guard it with an `\E` of the same condition"),
        );
        opaque(Expr::Let(name.clone(), fitting.into(), chosen.into()))
    }

    /// Turns the binders of a function into one, which ranges over tuples if there are several. Returns its name, its set, the kind of
    /// its values, and the scope of the body.
    pub(super) fn as_one_binder(
        &mut self,
        binders: &'a [Binder],
        cx: Context,
    ) -> Result<(Arc<str>, Expr, Kind, Scope), SpecError> {
        let count = binders.iter().map(|it| if it.is_tuple { 1 } else { it.names.len() }).sum::<usize>();
        let whole = self.fresh("key");
        let part = |index: usize| call2(Expr::FnApp, Expr::Var(whole.clone()), int(index as i64 + 1));
        let (mut bound, scope) =
            self.bind_to(binders, cx, &|index, name| if count == 1 { name } else { part(index) })?;
        if count == 1 {
            let (name, set, kind) = bound.remove(0);
            return Ok((name, set, kind, scope));
        }
        let (sets, kinds): (Vec<_>, Vec<_>) = bound.into_iter().map(|(_, set, kind)| (set, kind)).unzip();
        Ok((whole.clone(), self.sized(Expr::Cartesian(sets)), self.kinds.tuple(&kinds), scope))
    }

    fn bind(&mut self, binders: &'a [Binder], cx: Context) -> Result<(Vec<Bound>, Scope), SpecError> {
        self.bind_to(binders, cx, &|_, name| name)
    }

    /// Binds names. `value` is given the index and the variable of each element, and returns the expression that stands for it.
    fn bind_to(
        &mut self,
        binders: &'a [Binder],
        cx: Context,
        value: &dyn Fn(usize, Expr) -> Expr,
    ) -> Result<(Vec<Bound>, Scope), SpecError> {
        let mut bound = Vec::new();
        let mut scope = cx.scope;
        for Binder { names, is_tuple, set } in binders {
            let set = set.as_ref().ok_or_else(|| {
                self.at.refuse(format!(r"a bound name without a set: `{} \in …`", names[0]))
            })?;
            for group in names.chunks(if *is_tuple { names.len() } else { 1 }) {
                let name = self.fresh(&group[0]);
                let (mut set, kind) = self.set(set, cx)?;
                let whole = value(bound.len(), Expr::Var(name.clone()));
                let mut parts = vec![(whole.clone(), kind)];
                if *is_tuple {
                    let fits = |it: Expr| call2(Expr::Eq, call1(Expr::Len, it), int(group.len() as i64));
                    let refusal = self.at.refuse("a tuple of names for a tuple of another length");
                    // TLC also fails if the body uses none of the names.
                    if self.purpose.is_model() && !has_structure(&set) {
                        let each = fits(Expr::Var(name.clone()));
                        let all_fit = Expr::Forall(name.clone(), set.clone().into(), each.into());
                        set = or_fail(all_fit, set, &refusal);
                    }
                    let tuple = or_fail(fits(whole.clone()), whole, &refusal);
                    let part = |index: usize| {
                        (call2(Expr::FnApp, tuple.clone(), int(index as i64)), self.kinds.unknown())
                    };
                    parts = (1..=group.len()).map(part).collect();
                    let needed = self.kinds.tuple(&parts.iter().map(|(_, kind)| *kind).collect::<Vec<_>>());
                    self.unify(kind, needed);
                }
                for (name, (expr, kind)) in group.iter().zip(parts) {
                    scope = self.names.bind(
                        scope,
                        name,
                        Meaning::Bound(Term { expr, kind, level: Level::Constant }, None),
                    );
                }
                bound.push((name, set, kind));
            }
        }
        Ok((bound, scope))
    }
}

/// Returns the set without the guard of its size.
fn unguarded(set: &Expr) -> &Expr {
    match set {
        Expr::LabeledAction(label, guarded) if **label == *SIZED => match &**guarded {
            Expr::If(_, inner, _) => inner,
            _ => set,
        },
        _ => set,
    }
}

/// TLC filters a set at once if it is enumerated or a range, and otherwise only when it has to.
fn is_enumerated_eagerly(base: &Expr) -> bool {
    match unguarded(base) {
        Expr::TLCEval(inner) | Expr::SetFilter(_, inner, _) => is_enumerated_eagerly(inner),
        Expr::SetRange(..) => true,
        Expr::Union(one, other) | Expr::Intersect(one, other) | Expr::SetMinus(one, other) => {
            is_enumerated_eagerly(one) && is_enumerated_eagerly(other)
        }
        _ => !has_structure(base),
    }
}

fn add_operands(set: &Expr, mixes_kinds: bool, all: &mut Vec<Expr>) {
    match unguarded(set) {
        Expr::Lit(_) | Expr::Var(_) => {}
        // TLC combines two enumerated sets at once, and so compares their elements.
        Expr::Union(..) | Expr::Intersect(..) | Expr::SetMinus(..)
            if mixes_kinds && is_enumerated_eagerly(set) =>
        {
            all.push(set.clone())
        }
        Expr::Union(one, other)
        | Expr::Intersect(one, other)
        | Expr::SetMinus(one, other)
        | Expr::FunctionSet(one, other)
        | Expr::SetRange(one, other) => {
            add_operands(one, mixes_kinds, all);
            add_operands(other, mixes_kinds, all);
        }
        Expr::SeqSet(base) | Expr::Powerset(base) => add_operands(base, mixes_kinds, all),
        Expr::TLCEval(base) if has_structure(base) => add_operands(base, mixes_kinds, all),
        Expr::SetFilter(_, base, _) if !is_enumerated_eagerly(base) => add_operands(base, mixes_kinds, all),
        Expr::Cartesian(sets) => sets.iter().for_each(|it| add_operands(it, mixes_kinds, all)),
        Expr::RecordSet(fields) => fields.iter().for_each(|(_, it)| add_operands(it, mixes_kinds, all)),
        other => all.push(other.clone()),
    }
}

/// Returns whether `member` can test membership without building the set.
fn has_structure(set: &Expr) -> bool {
    match set {
        Expr::Union(one, other) | Expr::Intersect(one, other) | Expr::SetMinus(one, other) => {
            has_structure(one) || has_structure(other)
        }
        Expr::LabeledAction(..) | Expr::SetFilter(..) => true,
        _ => false,
    }
}
