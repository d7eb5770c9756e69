//! Builds the `TranslatedModel`, which the checker evaluates, from a parsed TLA+ module and its cfg.
//!
//! The translation takes the assumptions, the specification, the invariants, the constraints and the properties, in this order. `Lowering`
//! turns the syntax tree (`Node`) of each into an `Expr`. Temporal formulas must have a shape that TLC can check.
//!
//! The `Role` says whether a formula generates states (`Init`, `Next`) or is only evaluated (`Value`). The `Purpose` says whether the model
//! is for model checking, or for the validation of a recorded run. An error is `invalid` if TLC would reject the spec too, and
//! `unsupported` if only this engine may be unable to check it.
use std::{mem, sync::Arc};

use super::{
    Modules, Purpose, Ranks, Spec, SpecError, TranslatedModel,
    build::and,
    config::{Config, Replacement, name_of},
    did_you_mean,
    lower::{Context, Level, Lowering, Role},
    scope::{Meaning, Scope, SymbolTable},
    syntax::{Form, Module, Node, UnitKind},
};
use crate::expr::{Expr, Name};

/// Whether all comparisons get a run-time check of their types. Only a spec that may compare values of different types needs that.
enum Comparisons {
    Unchecked,
    Checked,
}

/// Translates the module `root`, with a second pass if the first finds values of mixed types.
pub(super) fn translate(
    modules: &Modules,
    root: &Module,
    config: &Config,
    purpose: Purpose<'_>,
) -> Result<TranslatedModel, SpecError> {
    let model = translate_once(modules, root, config, purpose, Comparisons::Unchecked)?;
    // This engine ignores `SYMMETRY` and `VIEW`, so it cannot check the comparisons that TLC makes for them.
    match config.ignored.iter().find(|(section, _)| *section != "ALIAS") {
        _ if !model.mixes_types => Ok(model),
        Some((section, node)) => Err(node
            .at
            .unsupported(format!("a {section} with values of mixed kinds, which TLC may fail to compare"))),
        // The formulas that were translated before the mixed types showed up lack the checks, so the translation starts over.
        None => translate_once(modules, root, config, purpose, Comparisons::Checked),
    }
}

/// Translates the model in one pass. The result has `mixes_types` set if values of different types may be compared.
fn translate_once(
    modules: &Modules,
    root: &Module,
    config: &Config,
    purpose: Purpose<'_>,
    comparisons: Comparisons,
) -> Result<TranslatedModel, SpecError> {
    let (symbol_table, scope) = SymbolTable::of(modules, &root.name)?;
    let replacements = replacements(&symbol_table, scope, config, purpose)?;
    // The symbol table becomes `lowering.names`. Each field `at` is a source location, from which errors are built.
    let mut lowering = Lowering::new(symbol_table, scope, replacements, purpose, &root.at);
    lowering.mixes_types = matches!(comparisons, Comparisons::Checked);
    // TLC orders strings and model values by their first occurrence in the sources, and `CHOOSE` must follow that order.
    lowering.ranks = Ranks::of(modules, &root.name, &config.words);
    // Formulas begin in the scope of the root module, outside any prime or `ENABLED`. `with` changes the role, and `within` the scope.
    let context = Context { scope, is_primed: false, role: Role::Value, enabled_scope: None };
    let mut model = TranslatedModel::empty(
        lowering.names.variables.iter().map(|name| Name::from(*name)).collect(),
        purpose,
        &root.at,
    );
    for (node, scope) in lowering.names.assumptions.clone() {
        model
            .assumptions
            .push((node.at.clone(), lowering.formula_up_to(Level::Constant, node, context.within(scope))?));
    }
    match (&config.specification, &config.init, &config.next) {
        (Some(node), None, None) => {
            let formula = lowering.formula(node, context.with(Role::Init))?;
            split_specification(&mut model.spec, formula)
                .ok_or_else(|| node.at.unsupported(UNSUPPORTED_SPECIFICATION))?;
        }
        (None, Some(init), Some(next)) => {
            model.spec.init = Some(lowering.formula_up_to(Level::State, init, context.with(Role::Init))?);
            model.spec.next = Some(lowering.formula_up_to(Level::Action, next, context.with(Role::Next))?);
        }
        // TLC checks only the assumptions of such a module.
        (None, None, None)
            if model.spec.vars.is_empty() && config.invariants.is_empty() && config.properties.is_empty() => {
        }
        _ => return Err(root.at.invalid("the cfg needs either SPECIFICATION, or INIT and NEXT")),
    }
    // At this point, these are the names of the definitions that the specification's actions use.
    model.used = lowering.used_by_actions.iter().map(|name| (*name).to_owned()).collect();
    // A property that shares an action with the specification is listed in `properties_using_actions`, so that mutation testing changes both
    // together.
    let spec_actions = mem::take(&mut lowering.used_action_bodies);
    let name_if_it_shares_an_action = |lowering: &mut Lowering<'_>, node| {
        (!mem::take(&mut lowering.used_action_bodies).is_disjoint(&spec_actions))
            .then(|| name_of(node).into())
    };
    for node in &config.invariants {
        let name = name_of(node);
        let invariant = lowering.formula_up_to(Level::State, node, context);
        model.properties_using_actions.extend(name_if_it_shares_an_action(&mut lowering, node));
        let level = lowering.names.lookup(scope, name).map(|it| lowering.names.symbols[it].level_info.level);
        if invariant.is_err() && level == Some(Level::Temporal) {
            return Err(node.at.invalid(format!(
                "{name} is a temporal formula, not an invariant; write `PROPERTY {name}`"
            )));
        }
        model.spec.invariants.push((name.into(), invariant?));
    }
    for node in &config.constraints {
        model.constraints.push((name_of(node).into(), lowering.formula_up_to(Level::State, node, context)?));
    }
    for node in &config.action_constraints {
        model
            .action_constraints
            .push((name_of(node).into(), lowering.formula_up_to(Level::Action, node, context)?));
    }
    for (section, node) in &config.ignored {
        lowering.names.find(&node.at, scope, name_of(node))?;
        // The other ignored sections are `SYMMETRY` and `VIEW`, with which TLC reduces the state space.
        model.has_reduction |= *section != "ALIAS";
        model.notes.push(match *section {
            "ALIAS" => "ALIAS is ignored: a counterexample shows the variables".into(),
            _ => format!("{section} is ignored: all states are explored, so TLC may count fewer"),
        });
    }
    for node in &config.properties {
        lowering.used_action_bodies.clear();
        let formula = lowering.formula(node, context)?;
        model.properties_using_actions.extend(name_if_it_shares_an_action(&mut lowering, node));
        if !is_supported_property(&formula) {
            return Err(node.at.unsupported(format!("the shape of the property {}", name_of(node))));
        }
        if !is_temporal(&formula) {
            model.warnings.push(format!(
                "the PROPERTY {0} has no temporal operator, so only the initial states are checked; for all states, write `INVARIANT {0}`",
                name_of(node)
            ));
        }
        add_property(&mut model.spec, name_of(node).into(), formula);
    }
    // Trace validation asks for further definitions by name. Each is expanded like a call without arguments.
    if let Purpose::Trace { extra_definitions, .. } = purpose {
        for name in extra_definitions {
            let Some(symbol) = lowering.names.lookup(scope, name) else { continue };
            let (body, _) = lowering.call(symbol, &[], context.with(Role::Next))?;
            model.extra_definitions.insert((*name).into(), body);
        }
    }
    // The parser marks a body that it had to skip as `Unreadable`, which is an error only if the definition is used.
    let unparsed_definitions =
        modules.values().flat_map(|it| &it.units).filter_map(|unit| match &unit.what {
            UnitKind::Definition(it) if matches!(it.body.form, Form::Unreadable(_)) => Some(&*it.name),
            _ => None,
        });
    let unparsed_definitions = unparsed_definitions.collect::<Vec<_>>().join(", ");
    if !unparsed_definitions.is_empty() {
        model.notes.push(format!(
            "the model does not use these definitions, and they were not read: {unparsed_definitions}"
        ));
    }
    model.actions = mem::take(&mut lowering.actions);
    // The validation of a log needs the set `S` of each `\E x \in S`.
    model.bounds = mem::take(&mut lowering.bounds);
    let checked_formulas = || {
        config
            .invariants
            .iter()
            .chain(&config.properties)
            .chain(&config.constraints)
            .chain(&config.action_constraints)
    };
    // Error messages need the location of each definition that the cfg names.
    for node in checked_formulas().chain(&config.init).chain(&config.specification) {
        let symbol = lowering.names.find(&node.at, scope, name_of(node))?;
        if let Meaning::Defined { definition, .. } = lowering.names.symbols[symbol].meaning {
            model.places.insert(name_of(node).into(), definition.body.at.clone());
            // An error without a better location is reported at the SPECIFICATION or INIT.
            if !checked_formulas().any(|it| std::ptr::eq(it, node)) {
                model.at = definition.body.at.clone();
            }
        }
    }
    Ok(TranslatedModel { mixes_types: lowering.mixes_types, ranks: lowering.ranks, ..model })
}

const UNSUPPORTED_SPECIFICATION: &str =
    r"a SPECIFICATION that is not Init /\ [][Next]_vars with WF and SF conditions";

impl<'a> Lowering<'a> {
    /// Translates a formula whose TLA+ level (constant, state, action or temporal) may be at most `level`.
    fn formula_up_to(&mut self, level: Level, node: &'a Node, context: Context) -> Result<Expr, SpecError> {
        // The translation raises `self.level` to the level of the formula.
        self.level = Level::Constant;
        self.at = &node.at;
        let formula = self.formula(node, context)?;
        if self.level > level {
            return Err(node
                .at
                .invalid("this formula has variables, primes or temporal operators where TLC allows none"));
        }
        Ok(formula)
    }
}

/// Returns the index of each symbol that the cfg sets, as in `N = 3` or `Seq <- BoundedSeq`, with its replacement. Every constant
/// must have a value.
fn replacements<'a>(
    symbol_table: &SymbolTable<'a>,
    scope: Scope,
    config: &'a Config,
    purpose: Purpose<'_>,
) -> Result<Vec<(usize, &'a Replacement)>, SpecError> {
    // Trace validation supplies these constants itself.
    let supplied_constants =
        if let Purpose::Trace { supplied_constants, .. } = purpose { supplied_constants } else { &[] };
    let has_value = |name: &str| {
        supplied_constants.contains(&name) || config.constants.iter().any(|(_, cfg_name, _)| cfg_name == name)
    };
    if let Some((at, name)) = symbol_table.constants.iter().find(|(_, name)| !has_value(name)) {
        let undeclared =
            config.constants.iter().filter(|(_, cfg_name, _)| symbol_table.lookup(scope, cfg_name).is_none());
        let misspelled = undeclared
            .map(|(at, cfg_name, _)| (at, cfg_name, did_you_mean(cfg_name, [*name])))
            .find(|(.., hint)| !hint.is_empty());
        return Err(match misspelled {
            Some((at, cfg_name, hint)) => at.invalid(format!("there is no constant `{cfg_name}`{hint}")),
            None => at.invalid(format!(
                "the constant {name} has no value; write `CONSTANT {name} = …` into the cfg"
            )),
        });
    }
    let mut all = Vec::new();
    for (at, name, replacement) in
        config.constants.iter().filter(|(_, name, _)| !supplied_constants.contains(&&**name))
    {
        // A replacement must have the same signature. `arities` has, for each parameter, the number of arguments that it takes itself.
        let arities = match replacement {
            Replacement::Value(_) if symbol_table.lookup(scope, name).is_none() => continue,
            Replacement::Value(_) => &[][..],
            Replacement::Definition(other) if has_value(other) => {
                return Err(at.unsupported("a chain of replacements"));
            }
            Replacement::Definition(other) => {
                &symbol_table.symbols[symbol_table.find(at, scope, other)?].arities
            }
        };
        let symbol = symbol_table.find(at, scope, name)?;
        if symbol_table.symbols[symbol].arities != arities
            || matches!(symbol_table.symbols[symbol].meaning, Meaning::Variable(_))
        {
            return Err(at.unsupported(format!("this replacement of {name}")));
        }
        if ["TRUE", "FALSE", "BOOLEAN", "STRING"].contains(&&**name) {
            return Err(at.unsupported(format!("a replacement of {name}, which is part of the language")));
        }
        if let (Meaning::Constant(_), Replacement::Definition(other)) =
            (&symbol_table.symbols[symbol].meaning, replacement)
            && arities.is_empty()
            && symbol_table.symbols[symbol_table.find(at, scope, other)?].level_info.level > Level::Constant
        {
            return Err(at.unsupported(format!("{other}, which is not constant, for the constant {name}")));
        }
        all.push((symbol, replacement));
    }
    Ok(all)
}

/// Splits a SPECIFICATION into its parts. Returns `None` if its shape is not supported.
fn split_specification(spec: &mut Spec, formula: Expr) -> Option<()> {
    let mut parts = vec![formula];
    let mut init = Vec::new();
    while let Some(part) = parts.pop() {
        match part {
            _ if !is_temporal(&part) => init.push(part),
            Expr::And(one, other) => parts.extend([*other, *one]),
            // This formula is `[][Next]_vars`, whose first part is `Next`.
            Expr::BoxAction(parts) if spec.next.is_none() => spec.next = (*parts).into_iter().next(),
            _ if is_fairness(&part) => spec.fairness.push(part),
            _ => return None,
        }
    }
    spec.init = Some(and(init));
    spec.next.as_ref().map(drop)
}

/// Sorts the conjuncts of a property as TLC does. Only those that are not safety properties need the whole graph.
fn add_property(spec: &mut Spec, name: Arc<str>, formula: Expr) {
    if let Some(predicate) = as_invariant(&formula) {
        return spec.invariants.push((name, predicate));
    }
    match formula {
        predicate if !is_temporal(&predicate) => spec.initial_properties.push((name, predicate)),
        Expr::And(one, other) => {
            [one, other].into_iter().for_each(|it| add_property(spec, name.clone(), *it))
        }
        Expr::BoxAction(..) => spec.action_properties.push((name, formula)),
        _ => spec.liveness.push((name, formula)),
    }
}

/// Returns `P` for `[]P`, also within quantifiers over constant sets.
fn as_invariant(formula: &Expr) -> Option<Expr> {
    match formula {
        Expr::Always(predicate) if !is_temporal(predicate) => Some((**predicate).clone()),
        Expr::Forall(name, set, body) => {
            Some(Expr::Forall(name.clone(), set.clone(), as_invariant(body)?.into()))
        }
        _ => None,
    }
}

/// Returns the formulas that a connective, a quantifier or a temporal operator combines.
fn parts(formula: &Expr) -> Vec<&Expr> {
    match formula {
        Expr::And(a, b) | Expr::Or(a, b) | Expr::Implies(a, b) | Expr::Equiv(a, b) | Expr::LeadsTo(a, b) => {
            vec![a, b]
        }
        Expr::Not(a)
        | Expr::Always(a)
        | Expr::Eventually(a)
        | Expr::Forall(_, _, a)
        | Expr::Exists(_, _, a) => vec![a],
        Expr::If(a, b, c) => vec![a, b, c],
        _ => Vec::new(),
    }
}

/// Returns whether the outermost operator is about steps: `[][A]_v`, `<<A>>_v`, `WF` or `SF`.
fn is_action_operator(formula: &Expr) -> bool {
    matches!(
        formula,
        Expr::BoxAction(..) | Expr::DiamondAction(..) | Expr::WeakFairness(..) | Expr::StrongFairness(..)
    )
}

pub(crate) fn is_temporal(formula: &Expr) -> bool {
    is_action_operator(formula)
        || matches!(formula, Expr::Always(_) | Expr::Eventually(_) | Expr::LeadsTo(..))
        || parts(formula).into_iter().any(is_temporal)
}

fn is_fairness(formula: &Expr) -> bool {
    match formula {
        Expr::And(..) | Expr::Forall(..) => parts(formula).into_iter().all(is_fairness),
        _ => matches!(formula, Expr::WeakFairness(..) | Expr::StrongFairness(..)),
    }
}

/// TLC takes `[][A]_v` only as a conjunct of the whole property, and other actions only as `WF`, `SF`, `[]<><<A>>_v` and `<>[][A]_v`.
fn is_supported_property(formula: &Expr) -> bool {
    fn is_liveness(formula: &Expr) -> bool {
        match formula {
            Expr::And(..) | Expr::Forall(..) => parts(formula).into_iter().all(is_liveness),
            Expr::Always(inner) if matches!(&**inner, Expr::Eventually(it) if matches!(**it, Expr::DiamondAction(..))) => {
                true
            }
            Expr::Eventually(inner) if matches!(**inner, Expr::BoxAction(..)) => true,
            _ => is_fairness(formula) || has_only_state_predicates(formula),
        }
    }
    fn has_only_state_predicates(formula: &Expr) -> bool {
        let is_plain = !is_action_operator(formula) && !matches!(formula, Expr::Equiv(..) | Expr::If(..));
        !is_temporal(formula) || is_plain && parts(formula).into_iter().all(has_only_state_predicates)
    }
    match formula {
        Expr::And(one, other) => is_supported_property(one) && is_supported_property(other),
        Expr::BoxAction(..) => true,
        _ => is_liveness(formula),
    }
}
