//! Lowering: turns the parser's syntax nodes into the evaluator's expressions, and infers their types on the
//! way.
//!
//! Each call is replaced by the body of its definition, each bound name gets a unique number, and primes are
//! pushed down to the variables. Only recursive definitions remain calls.
//!
//! ```text
//! Inc(v) == v' = v + 1
//! Next == Inc(x)          becomes   Eq(Prime(x), Add(Var(x), 1)), with a label for each action
//! ```
//!
//! A name resolves to a symbol, whose `Meaning` says what to put in its place. An argument gets a symbol too,
//! and is lowered where it is used. Types are inferred by unification.
use std::{
    collections::{BTreeMap, BTreeSet},
    iter, mem,
    path::Path,
};

use super::{
    Action, Bound, Location, Purpose, Ranks, SpecError,
    build::{and, binary_op, int, non_assigning},
    config::Replacement,
    enabled::EnabledScope,
    overrides::Overrides,
    recursion::Recursion,
    scope::{Meaning, Scope, SymbolTable},
    sharing::Usage,
    syntax::{Definition, Form, Node, Parameter, Unit},
    types::{Type, TypeTable},
};
use crate::{
    expr::{Expr, Literal, Name},
    spec_dir::bundled_line_flags,
};

/// TLA+'s levels: an expression depends on no variable, on one state, on a step (it has primes), or on a
/// whole behaviour.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Level {
    #[default]
    Constant,
    State,
    Action,
    Temporal,
}

/// TLC generates states from the conjuncts and disjuncts of `Init` and `Next`, and evaluates everything else
/// to a value.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Value,
    Init,
    Next,
}

/// The facts that a node inherits from the expression around it.
#[derive(Clone, Copy)]
pub(super) struct Context {
    pub(super) scope: Scope,
    pub(super) is_primed: bool,
    pub(super) role: Role,
    /// This is set inside an `ENABLED`.
    pub(super) enabled_scope: Option<EnabledScope>,
}

impl Context {
    /// Returns this context with another role.
    pub(super) fn with(self, role: Role) -> Context {
        Context { role, ..self }
    }

    /// Returns this context in another scope.
    pub(super) fn within(self, scope: Scope) -> Context {
        Context { scope, ..self }
    }
}

/// A lowered expression, with what was inferred about it.
#[derive(Clone)]
pub(super) struct Term {
    pub(super) expr: Expr,
    pub(super) ty: Type,
    pub(super) level: Level,
}

/// An expression with its inferred type.
pub(super) type Lowered = Result<(Expr, Type), SpecError>;

/// The limits of inlining: the numbers of nodes and of symbols, and the depth.
const MAX_NODES: usize = 400_000;
const MAX_SYMBOLS: usize = 1_000_000;
const MAX_DEPTH: usize = 1_000;

/// A list becomes a chain of binary nodes, through which the evaluator recurses.
const MAX_LIST_ITEMS: usize = 5_000;

/// The state of lowering one model. This file handles names and calls, and its siblings add the methods for
/// the other syntax.
pub(super) struct Lowering<'a> {
    pub(super) names: SymbolTable<'a>,
    pub(super) types: TypeTable,
    /// Whether values of different types may meet, so that each comparison must be checked at run time.
    pub(super) mixes_types: bool,
    /// The order in which TLC sorts strings and model values.
    pub(super) ranks: Ranks,
    /// Says what the translation is for, such as a model check or the validation of a log.
    pub(super) purpose: Purpose<'a>,
    /// The place of the node that is being translated.
    pub(super) at: &'a Location,
    /// The highest level among the parts of that node so far.
    pub(super) level: Level,
    /// The definitions and disjuncts of the next-state relation, to which labels refer by index.
    pub(super) actions: Vec<Action>,
    /// For the validation of a log, the `x \in S` of each name that an `\E` binds.
    pub(super) bounds: BTreeMap<Name, Bound>,
    /// The names of the definitions that actions have used so far, and whether an action is being translated.
    pub(super) used_by_actions: BTreeSet<&'a str>,
    is_in_action: bool,
    /// The bodies of the definitions with primes that have been used so far.
    pub(super) used_action_bodies: BTreeSet<*const Node>,
    /// The warnings about the definitions that have been used so far.
    pub(super) warnings: BTreeSet<String>,
    pub(super) reads_level: bool,
    /// The place of a `RandomElement`, and whether one stands outside the constant definitions so far.
    pub(super) draws_at: Option<Location>,
    pub(super) has_unseeded_draw: bool,
    /// The scope of the root module, in which the names of the cfg are resolved.
    root: Scope,
    /// The symbols that the cfg gives a value (`=`) or another definition (`<-`).
    pub(super) overrides: Overrides<'a>,
    variable_types: BTreeMap<&'a str, Type>,
    /// The recursive definitions whose bodies are being lowered.
    pub(super) recursions: Vec<Recursion>,
    /// Caches the lowered form of each argument and `LET` definition in scope, by symbol. A primed and an
    /// unprimed `Usage` differ.
    pub(super) shared: BTreeMap<usize, Vec<(Usage, Term)>>,
    /// The cache of `is_bundled_line`, by file and line.
    bundled_lines: BTreeMap<&'a str, Vec<bool>>,
    /// The number of nodes and fresh names so far. It also makes those names unique.
    size: usize,
    depth: usize,
    /// The items of all lists around the node that is being translated.
    list_items: usize,
}

impl<'a> Lowering<'a> {
    pub(super) fn new(
        names: SymbolTable<'a>,
        root: Scope,
        overrides: Overrides<'a>,
        purpose: Purpose<'a>,
        at: &'a Location,
    ) -> Self {
        Lowering {
            warnings: BTreeSet::new(),
            reads_level: false,
            draws_at: None,
            has_unseeded_draw: false,
            names,
            types: TypeTable::new(),
            mixes_types: false,
            ranks: Ranks::default(),
            purpose,
            at,
            level: Level::Constant,
            actions: Vec::new(),
            bounds: BTreeMap::new(),
            used_by_actions: BTreeSet::new(),
            used_action_bodies: BTreeSet::new(),
            is_in_action: false,
            root,
            overrides,
            variable_types: BTreeMap::new(),
            recursions: Vec::new(),
            shared: BTreeMap::new(),
            bundled_lines: BTreeMap::new(),
            size: 0,
            depth: 0,
            list_items: 0,
        }
    }

    /// Translates one syntax node with its children, and raises `self.level` to the level of the result.
    pub(super) fn lower(&mut self, node: &'a Node, cx: Context) -> Result<Term, SpecError> {
        // An error within the library is reported at the user's call.
        let at = if node.at.is_in_library() { self.at } else { &node.at };
        let outer_at = mem::replace(&mut self.at, at);
        self.depth += 1;
        let outer_items = self.list_items;
        self.list_items += chained_items(node, cx);
        self.count_node()?;

        let outer_level = mem::replace(&mut self.level, Level::Constant);
        let was_in_action = self.is_in_action;
        self.is_in_action |= cx.role == Role::Next;
        let (expr, ty) = match &node.form {
            Form::Number(number) => (int(*number), Type::NUMBER),
            Form::Text(text) => (Expr::Lit(Literal::Str(Name::from(&**text))), Type::TEXT),
            Form::Call(path, arguments) => self.lower_call(path, arguments, cx)?,
            Form::Builtin("!", _) => {
                let (part, scope) = self.names.selected_part(node, cx.scope)?;
                self.inline(&[], &[], part, cx.within(scope))?
            }
            Form::Builtin(sign, operands) => self.lower_builtin(sign, operands, cx)?,
            Form::Record(is_set, fields) => self.lower_record(*is_set, fields, cx)?,
            Form::Binding(sign, binders, body) => self.lower_binding(sign, binders, body, cx)?,
            Form::Let(units, body) => self.lower_let(units, body, cx)?,
            Form::Except(function, updates) => self.lower_except(function, updates, cx)?,
            // The parser has skipped this body as unsupported, which becomes an error now that it is used.
            Form::Unreadable(spec_error) => return Err(spec_error.clone()),
            Form::Lambda(..) => return Err(self.at.unsupported("a LAMBDA where a value is needed")),
        };
        // For some purposes, a condition keeps its source text, so that an error can quote it.
        let expr = self.quoted(node, expr, ty, cx);
        let expr = self.located(node, expr, cx);

        let level = self.level;
        self.is_in_action = was_in_action;
        self.level = level.max(outer_level);
        self.at = outer_at;
        self.depth -= 1;
        self.list_items = outer_items;
        Ok(Term { expr, ty, level })
    }

    /// Fails once the expanded definitions have grown too large.
    pub(super) fn count_node(&mut self) -> Result<(), SpecError> {
        self.size += 1;
        if self.depth > MAX_DEPTH {
            return Err(self
                .at
                .unsupported(format!("operators and definitions that nest more than {MAX_DEPTH} deep")));
        }
        if self.list_items > MAX_LIST_ITEMS {
            return Err(self
                .at
                .unsupported(format!("a list of more than {MAX_LIST_ITEMS} items; split it into sublists")));
        }
        if self.size > MAX_NODES || self.names.symbols.len() > MAX_SYMBOLS {
            return Err(self
                .at
                .unsupported(format!("definitions that expand to more than {MAX_NODES} parts")));
        }
        Ok(())
    }

    fn lower_call(&mut self, path: &[String], arguments: &'a [Node], cx: Context) -> Lowered {
        let symbols = self.names.symbols.len()..self.names.symbols.len() + arguments.len();
        let mut add = |node| self.names.add_symbol(Meaning::Argument(node, cx.scope), Vec::new());
        let arguments: Vec<_> = arguments.iter().map(&mut add).collect();
        let (symbol, arguments) = self.names.resolve_with_arguments(self.at, cx.scope, path, &arguments)?;

        // Each argument is cached for the length of the call, so that it is evaluated at most once. A
        // recursive operator, or one of a standard module, ensures that by itself.
        match self.names.symbols[symbol].meaning {
            Meaning::Standard(_) | Meaning::Defined { is_recursive: true, .. } => {
                self.call(symbol, arguments, cx)
            }
            _ => self.with_shared_symbols(symbols, |it| it.call(symbol, arguments, cx)),
        }
    }

    /// Translates a node that is evaluated to a value of this type.
    pub(super) fn lower_value(&mut self, node: &'a Node, ty: Type, cx: Context) -> Result<Expr, SpecError> {
        let term = self.lower(node, cx.with(Role::Value))?;
        self.unify(term.ty, ty);
        Ok(term.expr)
    }

    /// Translates the use of a name. The arguments are symbols, too.
    pub(super) fn call(&mut self, symbol: usize, arguments: &[usize], cx: Context) -> Lowered {
        if let Some(replacement) = self.cfg_override(symbol)? {
            return match replacement {
                Replacement::Value(value) => Ok((Expr::Lit(value.clone()), self.type_of(value)?)),
                Replacement::Definition(name) => {
                    self.call(self.names.find(self.at, self.root, name)?, arguments, cx)
                }
            };
        }

        self.warnings.extend(self.names.symbols[symbol].warning.clone());
        let symbol = self.names.original(symbol);
        if let Meaning::Defined { definition, .. } = self.names.symbols[symbol].meaning {
            if self.is_in_action {
                self.used_by_actions.insert(&definition.name);
            }
            if self.names.symbols[symbol].level_info.level == Level::Action {
                self.used_action_bodies.insert(&definition.body);
            }
        }
        // Inside an `ENABLED`, the context records whether this symbol is an argument or a `LET` definition
        // from outside it.
        let cx = self.context_for_symbol(symbol, cx);
        match self.names.symbols[symbol].meaning.clone() {
            // This is a variable of an instantiated module, which `INSTANCE … WITH` replaces.
            Meaning::Substituted(variable) => self.substituted(symbol, variable, cx),
            Meaning::Variable(name) => {
                // An argument must not carry a primed variable into the `ENABLED` of an instance with
                // substituted variables.
                self.check_primed_root_variable(cx)?;
                let ty = *self.variable_types.entry(name).or_insert_with(|| self.types.unknown());
                self.level = self.level.max(if cx.is_primed { Level::Action } else { Level::State });
                Ok((
                    if cx.is_primed { Expr::Prime(Name::from(name)) } else { Expr::Var(Name::from(name)) },
                    ty,
                ))
            }
            // A constant without a value in the cfg gets one at run time, when a recorded trace is validated.
            Meaning::Constant(name) => Ok((Expr::Var(Name::from(name)), self.types.unknown())),
            Meaning::Standard(name) => self.lower_standard(name, arguments, cx),
            // This name holds a value that was computed in one state, so a prime cannot be pushed into it.
            Meaning::Bound(_, Some(is_primed)) if is_primed != cx.is_primed => {
                Err(self.at.unsupported("a prime on `@`, or on a name that a recursive definition binds"))
            }
            Meaning::Bound(term, _) => {
                self.level = self.level.max(term.level);
                Ok((term.expr, term.ty))
            }
            Meaning::Argument(node, scope) => match &node.form {
                Form::Lambda(parameters, body) => self.inline(parameters, arguments, body, cx.within(scope)),
                Form::Call(path, _) if !arguments.is_empty() => {
                    self.call(self.names.resolve(&node.at, scope, path)?, arguments, cx)
                }
                _ => self.lower_shared(symbol, node, cx.within(scope)),
            },
            Meaning::Refused(error) => Err(error),
            Meaning::Defined { definition, scope, is_recursive } => {
                let had_unseeded_draw = mem::take(&mut self.has_unseeded_draw);
                let (expr, ty) = match &definition.body.form {
                    // A recursive `f[x \in S] == …` that is used as a whole becomes `[x \in S |-> f[x]]`.
                    Form::Binding(_, binders, _) if definition.is_recursive_function => {
                        let (name, domain, key_type, _body_scope) =
                            self.as_one_binder(binders, cx.within(scope))?;
                        let (body, value_type) =
                            self.apply_recursive_function(symbol, (Expr::Var(name.clone()), key_type), cx)?;
                        (
                            Expr::FnDef(name, domain.into(), body.into()),
                            self.types.function(key_type, value_type),
                        )
                    }
                    _ if is_recursive => self.call_recursive_operator(symbol, definition, arguments, cx)?,
                    _ if arguments.is_empty() => {
                        self.lower_shared(symbol, &definition.body, cx.within(scope))?
                    }
                    _ => {
                        self.inline(&definition.parameters, arguments, &definition.body, cx.within(scope))?
                    }
                };
                let is_constant = self.level == Level::Constant
                    && arguments.is_empty()
                    && self.names.symbols[symbol].module.is_some();
                let expr = if is_constant { self.seeded(&definition.name, expr) } else { expr };
                self.has_unseeded_draw |= had_unseeded_draw;

                let validates_log = self.purpose.is_log();
                match cx.role {
                    // TLC computes a constant definition before the search, so it does not branch within one.
                    Role::Init | Role::Next if is_constant && self.purpose.is_model_check() => self
                        .call(symbol, &[], cx.with(Role::Value))
                        .map(|(expr, ty)| (non_assigning(expr), ty)),
                    _ if definition.body.at.is_in_library() => Ok((expr, ty)),
                    // Only actions get a label, by which counterexamples and errors name them. A log may also
                    // name a read without primes.
                    Role::Next if self.level == Level::Action || validates_log => {
                        let arguments = self.lower_label_arguments(definition, arguments, cx);
                        Ok((self.label(Some(definition), arguments, &definition.body, scope, expr), ty))
                    }
                    _ => Ok((expr, ty)),
                }
            }
            // This arm matches a name that `RECURSIVE` has only declared, a parameter of a definition that is
            // only being checked, and the `I` of `I == INSTANCE M`.
            Meaning::ForwardDeclared | Meaning::Formal | Meaning::Instance { .. } => {
                Err(self.at.unsupported("a name without a value"))
            }
        }
    }

    /// Lowers a body in a scope in which each parameter names the symbol of its argument.
    fn inline(
        &mut self,
        parameters: &'a [Parameter],
        arguments: &[usize],
        body: &'a Node,
        cx: Context,
    ) -> Lowered {
        let scope = self.names.link_arguments(cx.scope, parameters, arguments);
        self.lower(body, cx.within(scope)).map(|term| (term.expr, term.ty))
    }

    /// Translates the arguments of an action for its label. The action may never use them as values, so an
    /// error here does not count.
    fn lower_label_arguments(
        &mut self,
        action: &Definition,
        arguments: &[usize],
        cx: Context,
    ) -> Option<Vec<Expr>> {
        if cx.enabled_scope.is_some() || action.parameters.iter().any(|it| it.arity > 0) {
            return None;
        }
        self.tentatively(|lowering| {
            arguments.iter().map(|it| Some(lowering.call(*it, &[], cx.with(Role::Value)).ok()?.0)).collect()
        })
    }

    /// Translates something beside the current expression, whose translation goes on as before, also after an
    /// error.
    pub(super) fn tentatively<T>(&mut self, translate: impl FnOnce(&mut Self) -> T) -> T {
        let saved = (self.level, self.at, self.depth, self.list_items, self.is_in_action, self.purpose);
        let recursions = self.recursions.len();
        let result = translate(self);
        (self.level, self.at, self.depth, self.list_items, self.is_in_action, self.purpose) = saved;
        self.recursions.truncate(recursions);
        result
    }

    /// Translates a `LET`.
    fn lower_let(&mut self, units: &'a [Unit], body: &'a Node, cx: Context) -> Lowered {
        let first_new_symbol = self.names.symbols.len();
        let scope = units.iter().try_fold(cx.scope, |scope, unit| self.names.define(unit, scope))?;
        self.with_shared_symbols(first_new_symbol..self.names.symbols.len(), |it| {
            it.inline(&[], &[], body, cx.within(scope))
        })
    }

    /// Translates `UNCHANGED`. A tuple is taken apart, so that each variable in it gets its next value. For
    /// anything but a variable, the equation is marked as `non_assigning`, so that it only compares.
    pub(super) fn unchanged(&mut self, node: &'a Node, cx: Context) -> Result<Expr, SpecError> {
        fn equal(after: &Expr, before: &Expr) -> Expr {
            match (after.unshared(), before.unshared()) {
                (Expr::TupleLit(after), Expr::TupleLit(before)) => {
                    and(iter::zip(after, before).map(|(a, b)| equal(a, b)))
                }
                (after @ Expr::Prime(_), _) => binary_op(Expr::Eq, after.clone(), before.clone()),
                _ => non_assigning(binary_op(Expr::Eq, after.clone(), before.clone())),
            }
        }
        let (after, ty) = self.primed(node, cx)?;
        let before = self.lower_value(node, ty, cx)?;
        // As a value, a tuple is compared whole, which fails if one of its variables has no next value yet.
        let is_whole = cx.role == Role::Value && self.purpose.is_model_check();
        Ok(if is_whole { non_assigning(binary_op(Expr::Eq, after, before)) } else { equal(&after, &before) })
    }

    /// Translates `node'`, by priming each variable in it.
    pub(super) fn primed(&mut self, node: &'a Node, cx: Context) -> Lowered {
        if cx.is_primed {
            return Err(self.at.unsupported("a prime on a primed expression"));
        }
        let ty = self.types.unknown();
        Ok((self.lower_value(node, ty, Context { is_primed: true, ..cx })?, ty))
    }

    /// Returns whether the current line is from a spec that ships with Synod, or is unchanged in a copy of
    /// one. TLC is known to evaluate those lines without an error, so they need none of the checks that
    /// reject a construct on which TLC might fail.
    pub(super) fn is_bundled_line(&mut self) -> bool {
        let Location { file, line } = self.at;
        let lines = self.bundled_lines.entry(file).or_insert_with(|| bundled_line_flags(Path::new(&**file)));
        lines.get(line - 1) == Some(&true)
    }

    /// Returns a number that no earlier call has returned.
    pub(super) fn unique(&mut self) -> usize {
        self.size += 1;
        self.size
    }

    /// Returns a name that no other binder has. No name of TLA+ contains `$`.
    pub(super) fn fresh(&mut self, name: &str) -> Name {
        format!("{name}${}", self.unique()).into()
    }
}

/// Returns how many parts of a node its translation nests within each other.
fn chained_items(node: &Node, cx: Context) -> usize {
    match &node.form {
        Form::Builtin(r"/\" | r"\/", items) => items.len(),
        Form::Builtin("CASE", guards_and_values) => guards_and_values.len() / 2,
        // `UNCHANGED` turns a tuple into a conjunction.
        Form::Builtin("<<", items) if cx.is_primed => items.len(),
        Form::Binding(_, binders, _) => binders.iter().map(|binder| binder.names.len()).sum(),
        Form::Except(_, updates) => updates.iter().map(|(path, _)| path.len()).sum(),
        _ => 0,
    }
}
