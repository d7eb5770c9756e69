//! Turns names and calls into expressions of the engine.
//!
//! Both evaluators scope names dynamically and evaluate arguments eagerly. So each call is replaced by the body of its definition, each
//! bound name gets a unique number, and primes are pushed down to the variables. Only recursive definitions remain calls.
//!
//! The two evaluators are this crate's search, for models (`purpose.is_model()`), and that of the crate `tla-checker`, for traces. An
//! entry is an index into the symbol table `Names`, and a `Kind` is an inferred type. `or_fail` adds a run-time check, and `opaque` keeps
//! an expression from being taken for an assignment. `mistake` makes an error that TLC reports too, and `refuse` one for a construct that
//! this engine leaves to TLC.
use std::{
    collections::{BTreeMap, BTreeSet},
    iter, mem,
    sync::Arc,
};

use tla_checker::{
    ast::{Expr, Value},
    intern::intern,
};

use super::{
    Action, Location, Purpose, Ranks, SpecError,
    build::{and, call1, call2, checked, int, opaque, or_fail},
    config::Replacement,
    enabled::Enabling,
    kinds::{Kind, Kinds},
    scope::{Meaning, Names, Scope},
    syntax::{Definition, Form, Node, Parameter, Unit, UnitKind},
};

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Level {
    #[default]
    Constant,
    State,
    Action,
    Temporal,
}

/// TLC generates states from the conjuncts and disjuncts of `Init` and `Next`, and evaluates everything else to a value.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Value,
    Init,
    Next,
}

#[derive(Clone, Copy)]
pub(super) struct Context {
    pub(super) scope: Scope,
    pub(super) is_primed: bool,
    pub(super) role: Role,
    pub(super) enabling: Option<Enabling>,
}

impl Context {
    pub(super) fn with(self, role: Role) -> Context {
        Context { role, ..self }
    }

    pub(super) fn within(self, scope: Scope) -> Context {
        Context { scope, ..self }
    }
}

#[derive(Clone)]
pub(super) struct Term {
    pub(super) expr: Expr,
    pub(super) kind: Kind,
    pub(super) level: Level,
}

pub(super) type Lowered = Result<(Expr, Kind), SpecError>;

/// A recursive definition whose body is being translated.
struct Recursion {
    entry: usize,
    is_primed: bool,
    name: Arc<str>,
    depth: Arc<str>,
    parameters: Vec<Kind>,
    result: Kind,
}

/// The limits of inlining: the number of nodes, and the depth.
const MAX_NODES: usize = 400_000;
const MAX_DEPTH: usize = 1_000;

/// The engine's stack would grow until the memory is full, so recursion stops at this depth.
const MAX_CALLS: i64 = 200;

pub(super) struct Lowering<'a> {
    pub(super) names: Names<'a>,
    pub(super) kinds: Kinds,
    pub(super) mixes_kinds: bool,
    pub(super) ranks: Ranks,
    pub(super) purpose: Purpose<'a>,
    /// The place of the node that is being translated, and the highest level among its parts so far.
    pub(super) at: &'a Location,
    pub(super) level: Level,
    pub(super) actions: Vec<Action>,
    /// The names of the definitions that actions have used so far, and whether an action is being translated.
    pub(super) used: BTreeSet<&'a str>,
    is_in_action: bool,
    /// The bodies of the definitions with primes that have been used so far.
    pub(super) primed: BTreeSet<*const Node>,
    /// The number of entries that the modules have. Later ones are arguments, bound names and `LET` definitions.
    pub(super) declared: usize,
    root: Scope,
    replacements: Vec<(usize, &'a Replacement)>,
    variables: BTreeMap<&'a str, Kind>,
    recursions: Vec<Recursion>,
    /// The number of nodes and fresh names so far. It also makes those names unique.
    size: usize,
    depth: usize,
}

impl<'a> Lowering<'a> {
    pub(super) fn new(
        names: Names<'a>,
        root: Scope,
        replacements: Vec<(usize, &'a Replacement)>,
        purpose: Purpose<'a>,
        at: &'a Location,
    ) -> Self {
        let kinds = Kinds::new();
        let level = Level::Constant;
        let (actions, used, primed, variables, recursions, size, depth) = Default::default();
        Lowering {
            declared: names.entries.len(),
            names,
            kinds,
            mixes_kinds: false,
            ranks: Ranks::default(),
            purpose,
            at,
            level,
            actions,
            used,
            primed,
            is_in_action: false,
            root,
            replacements,
            variables,
            recursions,
            size,
            depth,
        }
    }

    pub(super) fn lower(&mut self, node: &'a Node, cx: Context) -> Result<Term, SpecError> {
        self.size += 1;
        self.depth += 1;
        if self.size > MAX_NODES || self.depth > MAX_DEPTH {
            return Err(node.at.refuse("definitions that grow this large when they are expanded"));
        }
        let outer = (mem::replace(&mut self.level, Level::Constant), mem::replace(&mut self.at, &node.at));
        let was_in_action = self.is_in_action;
        self.is_in_action |= cx.role == Role::Next;
        let (expr, kind) = match &node.form {
            Form::Number(number) => (int(*number), Kind::NUMBER),
            Form::Text(text) => (Expr::Lit(Value::Str(intern(text))), Kind::TEXT),
            Form::Call(path, arguments) => {
                let entry = self.names.resolve(&node.at, cx.scope, path)?;
                let mut argument = |node| self.names.entry(Meaning::Argument(node, cx.scope), Vec::new());
                let arguments: Vec<_> = arguments.iter().map(&mut argument).collect();
                self.call(entry, &arguments, cx)?
            }
            Form::Builtin(sign, operands) => self.builtin(sign, operands, cx)?,
            Form::Record(is_set, fields) => self.record(*is_set, fields, cx)?,
            Form::Binding(sign, binders, body) => self.binding(sign, binders, body, cx)?,
            Form::Let(units, body) => self.local(units, body, cx)?,
            Form::Except(function, updates) => self.except(function, updates, cx)?,
            Form::Unreadable(fault) => return Err(fault.clone()),
            Form::Lambda(..) => return Err(self.at.refuse("a LAMBDA where a value is needed")),
        };
        let expr = self.quoted(node, expr, kind, cx);
        let level = self.level;
        self.is_in_action = was_in_action;
        self.level = level.max(outer.0);
        self.at = outer.1;
        self.depth -= 1;
        Ok(Term { expr, kind, level })
    }

    /// Translates a node that is evaluated to a value of this kind.
    pub(super) fn value(&mut self, node: &'a Node, kind: Kind, cx: Context) -> Result<Expr, SpecError> {
        let term = self.lower(node, cx.with(Role::Value))?;
        self.unify(term.kind, kind);
        Ok(term.expr)
    }

    /// Translates the use of a name. The arguments are entries, too.
    pub(super) fn call(&mut self, entry: usize, arguments: &[usize], cx: Context) -> Lowered {
        if let Some(replacement) = self.replacement(entry)? {
            return match replacement {
                Replacement::Value(value) => Ok((Expr::Lit(value.clone()), self.kind_of(value)?)),
                Replacement::Definition(name) => {
                    self.call(self.names.find(self.at, self.root, name)?, arguments, cx)
                }
            };
        }
        if let Meaning::Defined { definition, .. } = self.names.entries[entry].meaning {
            self.used.extend(self.is_in_action.then_some(&*definition.name));
            if self.names.entries[entry].leveled.level == Level::Action {
                self.primed.insert(&definition.body);
            }
        }
        let cx = self.entering(entry, cx);
        match self.names.entries[entry].meaning.clone() {
            Meaning::Substituted(variable) => self.substituted(entry, variable, cx),
            Meaning::Variable(name) => {
                self.may_prime_root_variable(cx)?;
                let kind = *self.variables.entry(name).or_insert_with(|| self.kinds.unknown());
                self.level = self.level.max(if cx.is_primed { Level::Action } else { Level::State });
                Ok((if cx.is_primed { Expr::Prime(intern(name)) } else { Expr::Var(intern(name)) }, kind))
            }
            // The caller of a trace spec gives the values of those constants that the cfg leaves open.
            Meaning::Constant(name) => Ok((Expr::Var(intern(name)), self.kinds.unknown())),
            Meaning::Standard(name) => self.standard(name, arguments, cx),
            // This name holds a value that was computed in one state, so a prime cannot be pushed into it.
            Meaning::Bound(_, Some(is_primed)) if is_primed != cx.is_primed => {
                Err(self.at.refuse("a prime on `@`, or on a name that a recursive definition binds"))
            }
            Meaning::Bound(term, _) => {
                self.level = self.level.max(term.level);
                Ok((term.expr, term.kind))
            }
            Meaning::Argument(node, scope) => match &node.form {
                Form::Lambda(parameters, body) => self.inline(parameters, arguments, body, cx.within(scope)),
                Form::Call(path, _) if !arguments.is_empty() => {
                    self.call(self.names.resolve(&node.at, scope, path)?, arguments, cx)
                }
                _ => self.inline(&[], &[], node, cx.within(scope)),
            },
            Meaning::Defined { definition, scope, is_recursive: false } => {
                let (expr, kind) =
                    self.inline(&definition.parameters, arguments, &definition.body, cx.within(scope))?;
                let is_constant =
                    self.level == Level::Constant && arguments.is_empty() && entry < self.declared;
                match (cx.role, self.purpose.is_model()) {
                    // TLC computes a constant definition before the search, so it does not branch within one.
                    (Role::Init | Role::Next, true) if is_constant => {
                        self.call(entry, &[], cx.with(Role::Value)).map(|(expr, kind)| (opaque(expr), kind))
                    }
                    // Only actions get a label, by which counterexamples and errors name them. The next two arms are for models and for
                    // traces.
                    _ if cx.role != Role::Next || self.level != Level::Action => Ok((expr, kind)),
                    (_, true) => {
                        Ok((self.label(Some(&definition.name), &definition.body, scope, expr), kind))
                    }
                    (_, false) => Ok((labelled(expr, &intern(&definition.name)), kind)),
                }
            }
            Meaning::Defined { definition, scope, .. } => match &definition.body.form {
                Form::Binding(_, binders, _) if definition.is_recursive_function => {
                    let (name, domain, key, _) = self.as_one_binder(binders, cx.within(scope))?;
                    let (body, value) = self.recurse(entry, vec![(Expr::Var(name.clone()), key)], cx)?;
                    Ok((Expr::FnDef(name, domain.into(), body.into()), self.kinds.function(key, value)))
                }
                _ if definition.parameters.iter().any(|it| it.arity > 0) => {
                    Err(definition.body.at.refuse("a recursive operator that takes an operator"))
                }
                _ => {
                    let values = arguments.iter().map(|it| self.call(*it, &[], cx.with(Role::Value)));
                    let values = values.collect::<Result<_, _>>()?;
                    self.recurse(entry, values, cx)
                }
            },
            Meaning::Announced | Meaning::Formal | Meaning::Instance(_) => {
                Err(self.at.refuse("a name without a value"))
            }
        }
    }

    fn inline(
        &mut self,
        parameters: &'a [Parameter],
        arguments: &[usize],
        body: &'a Node,
        cx: Context,
    ) -> Lowered {
        let bind = |scope, (parameter, argument): (&'a Parameter, &usize)| {
            self.names.link(scope, &parameter.name, *argument)
        };
        let scope = iter::zip(parameters, arguments).fold(cx.scope, bind);
        self.lower(body, cx.within(scope)).map(|term| (term.expr, term.kind))
    }

    /// Returns the cfg's replacement for this entry.
    fn replacement(&self, entry: usize) -> Result<Option<&'a Replacement>, SpecError> {
        let it = &self.names.entries[entry];
        let is_same = |other: usize| match (&it.meaning, &self.names.entries[other].meaning) {
            (Meaning::Standard(one), Meaning::Standard(other)) => one == other,
            (Meaning::Defined { definition: one, .. }, Meaning::Defined { definition: other, .. }) => {
                std::ptr::eq(*one, *other)
            }
            _ => entry == other,
        };
        match self.replacements.iter().find(|(other, _)| is_same(*other)) {
            Some(_) if it.instance.is_some() => {
                Err(self.at.refuse("a definition that the cfg replaces, within an INSTANCE"))
            }
            found => Ok(found.map(|(_, replacement)| *replacement)),
        }
    }

    /// Returns the entry of the recursive function that this node names, if it names one.
    pub(super) fn recursive_function(&self, node: &Node, scope: Scope) -> Option<usize> {
        let Form::Call(path, _) = &node.form else { return None };
        let entry = self.names.resolve(&node.at, scope, path).ok()?;
        match self.names.entries[entry].meaning {
            Meaning::Defined { definition: Definition { is_recursive_function: true, .. }, .. } => {
                matches!(self.replacement(entry), Ok(None)).then_some(entry)
            }
            Meaning::Argument(node, scope) => self.recursive_function(node, scope),
            _ => None,
        }
    }

    /// Calls a recursive operator, or applies a recursive function. The outermost call defines it, with the depth as a first parameter.
    pub(super) fn recurse(&mut self, entry: usize, values: Vec<(Expr, Kind)>, cx: Context) -> Lowered {
        let (mut values, kinds): (Vec<_>, Vec<_>) = values.into_iter().unzip();
        if let Some(outer) =
            self.recursions.iter().find(|it| it.entry == entry && it.is_primed == cx.is_primed)
        {
            values.insert(0, call2(Expr::Add, Expr::Var(outer.depth.clone()), int(1)));
            let call = Expr::FnCall(outer.name.clone(), values);
            let result = outer.result;
            iter::zip(outer.parameters.clone(), kinds).for_each(|(one, other)| self.unify(one, other));
            return Ok((call, result));
        }
        let Meaning::Defined { definition, scope, .. } = self.names.entries[entry].meaning else {
            return Err(self.at.refuse("a name without a value"));
        };
        let name = self.fresh(&definition.name);
        let depth = self.fresh("depth");
        let result = self.kinds.unknown();
        let is_primed = cx.is_primed;
        let parameters = kinds.clone();
        self.recursions.push(Recursion {
            entry,
            is_primed,
            name: name.clone(),
            depth: depth.clone(),
            parameters,
            result,
        });
        let mut cx = cx.within(scope);
        let mut formals = vec![Expr::Var(depth.clone())];
        let body = match &definition.body.form {
            Form::Binding(_, binders, body) if definition.is_recursive_function => {
                let (name, domain, key, scope) = self.as_one_binder(binders, cx)?;
                self.unify(key, kinds[0]);
                formals.push(Expr::Var(name.clone()));
                let is_key = self.member(&Expr::Var(name), domain);
                let body = self.value(body, result, cx.within(scope))?;
                or_fail(
                    is_key,
                    body,
                    &self.at.mistake(format!(
                        r"{} is applied to a key outside its domain; guard it with `… \in DOMAIN …`",
                        definition.name
                    )),
                )
            }
            _ => {
                for (parameter, kind) in iter::zip(&definition.parameters, kinds) {
                    let term =
                        Term { expr: Expr::Var(self.fresh(&parameter.name)), kind, level: Level::Constant };
                    formals.push(term.expr.clone());
                    cx.scope =
                        self.names.bind(cx.scope, &parameter.name, Meaning::Bound(term, Some(is_primed)));
                }
                self.value(&definition.body, result, cx)?
            }
        };
        self.recursions.pop();
        let too_deep = definition.body.at.refuse(format!("a recursion more than {MAX_CALLS} deep"));
        let body = or_fail(call2(Expr::Le, Expr::Var(depth), int(MAX_CALLS)), body, &too_deep);
        // This is the engine's form of a local operator with parameters.
        let operator = Expr::Let("_params".into(), Expr::TupleLit(formals).into(), body.into());
        values.insert(0, int(0));
        Ok((opaque(Expr::Let(name.clone(), operator.into(), Expr::FnCall(name, values).into())), result))
    }

    /// Translates a `LET`. Within a recursion, to compute a definition at each use could take exponential time. There it becomes a
    /// function of one key, which the engine computes at its first use and then remembers.
    fn local(&mut self, units: &'a [Unit], body: &'a Node, mut cx: Context) -> Lowered {
        let mut remembered = Vec::new();
        for unit in units {
            cx.scope = match &unit.what {
                UnitKind::Definition(it)
                    if !self.recursions.is_empty()
                        && cx.role == Role::Value
                        && it.parameters.is_empty()
                        && !it.is_recursive_function
                        && self.names.lookup(cx.scope, &it.name).is_none() =>
                {
                    let name = self.fresh(&it.name);
                    let term = self.lower(&it.body, cx)?;
                    let function =
                        Expr::FnDef(self.fresh("key"), Expr::SetEnum(vec![int(0)]).into(), term.expr.into());
                    let expr = call2(Expr::FnApp, Expr::Var(name.clone()), int(0));
                    remembered.push((name, function));
                    self.names.bind(
                        cx.scope,
                        &it.name,
                        Meaning::Bound(Term { expr, ..term }, Some(cx.is_primed)),
                    )
                }
                _ => self.names.define(unit, cx.scope)?,
            };
        }
        let Term { expr, kind, .. } = self.lower(body, cx)?;
        Ok((
            remembered
                .into_iter()
                .rfold(expr, |body, (name, value)| Expr::Let(name, value.into(), body.into())),
            kind,
        ))
    }

    /// Translates `UNCHANGED`. A tuple is taken apart, so that each variable in it gets its next value.
    pub(super) fn unchanged(&mut self, node: &'a Node, cx: Context) -> Result<Expr, SpecError> {
        fn equal(after: Expr, before: Expr) -> Expr {
            match (after, before) {
                (Expr::TupleLit(after), Expr::TupleLit(before)) => {
                    and(iter::zip(after, before).map(|(a, b)| equal(a, b)))
                }
                (after @ Expr::Prime(_), before) => call2(Expr::Eq, after, before),
                (after, before) => opaque(call2(Expr::Eq, after, before)),
            }
        }
        let (after, kind) = self.primed(node, cx)?;
        let before = self.value(node, kind, cx)?;
        // As a value, a tuple is compared whole, which fails if one of its variables has no next value yet.
        let is_whole = cx.role == Role::Value && self.purpose.is_model();
        Ok(if is_whole { opaque(call2(Expr::Eq, after, before)) } else { equal(after, before) })
    }

    pub(super) fn primed(&mut self, node: &'a Node, cx: Context) -> Lowered {
        if cx.is_primed {
            return Err(self.at.refuse("a prime on a primed expression"));
        }
        let kind = self.kinds.unknown();
        Ok((self.value(node, kind, Context { is_primed: true, ..cx })?, kind))
    }

    /// Makes arithmetic fail where it leaves TLC's 32 bits. The numbers in a trace may have 64.
    pub(super) fn in_range(&self, number: Expr) -> Expr {
        match number {
            Expr::Neg(operand) if matches!(*operand, Expr::Lit(_)) => call1(Expr::Neg, *operand),
            _ if self.purpose.is_model() => checked(number),
            _ => number,
        }
    }

    /// Returns the set of all model values of the cfg.
    pub(super) fn model_values(&self) -> Expr {
        let mut all = BTreeSet::new();
        let mut open = Vec::new();
        for (_, replacement) in &self.replacements {
            if let Replacement::Value(value) = replacement {
                open.push(value);
            }
        }
        while let Some(value) = open.pop() {
            if let Value::Set(elements) = value {
                open.extend(elements.iter());
            } else if matches!(value, Value::Model(_)) {
                all.insert(value.clone());
            }
        }
        Expr::Lit(Value::set(all))
    }

    /// Returns a name that no other binder has. No name of TLA+ contains `$`.
    pub(super) fn fresh(&mut self, name: &str) -> Arc<str> {
        self.size += 1;
        format!("{name}${}", self.size).into()
    }
}

/// Names the alternatives of an action as TLC does: each after the innermost definition that contains all of it.
fn labelled(action: Expr, name: &Arc<str>) -> Expr {
    match action {
        Expr::Or(one, other) => call2(Expr::Or, labelled(*one, name), labelled(*other, name)),
        Expr::Exists(bound, set, body) => Expr::Exists(bound, set, labelled(*body, name).into()),
        Expr::LabeledAction(..) => action,
        _ => Expr::LabeledAction(name.clone(), action.into()),
    }
}
