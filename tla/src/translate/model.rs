//! Builds the `TranslatedModel`, which the checker evaluates, from a parsed TLA+ module and its cfg.
//!
//! The translation takes the assumptions, the specification, the invariants, the constraints and the
//! properties, in this order. `Lowering` turns the syntax tree (`Node`) of each into an `Expr`.
use std::mem;

use super::{
    Modules, Purpose, Ranks, SpecError, TranslatedModel,
    config::{Config, name_of},
    lower::{Context, Level, Lowering, Role},
    scope::{Meaning, SymbolTable},
    syntax::{Form, Module, Node, UnitKind},
    temporal::{add_property, is_temporal, split_specification, variables_in},
    types::Type,
};
use crate::expr::{Expr, Name};

/// Whether all comparisons get a run-time check of their types. Only a spec that may compare values of
/// different types needs that.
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
    if !model.mixes_types {
        return Ok(model);
    }
    // The formulas that were translated before the mixed types showed up lack the checks, so the translation
    // starts over.
    translate_once(modules, root, config, purpose, Comparisons::Checked)
}

/// Translates the model in one pass. The result has `mixes_types` set if values of different types may be
/// compared.
fn translate_once(
    modules: &Modules,
    root: &Module,
    config: &Config,
    purpose: Purpose<'_>,
    comparisons: Comparisons,
) -> Result<TranslatedModel, SpecError> {
    let (symbol_table, scope) = SymbolTable::of(modules, &root.name)?;
    let overrides = symbol_table.overrides(scope, config, purpose)?;
    let mut lowering = Lowering::new(symbol_table, scope, overrides, purpose, &root.at);
    lowering.mixes_types = matches!(comparisons, Comparisons::Checked);
    // TLC orders strings and model values by their first occurrence in the sources, and `CHOOSE` must follow
    // that order.
    lowering.ranks = Ranks::of(modules, &root.name, &config.words);
    // Formulas begin in the scope of the root module, outside any prime or `ENABLED`.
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

    let mut subscript = None;
    lowering.has_unseeded_draw = false;
    match (&config.specification, &config.init, &config.next) {
        (Some(node), None, None) => {
            let formula = lowering.formula(node, context.with(Role::Init))?;
            subscript = Some(
                split_specification(&mut model.spec, formula)
                    .ok_or_else(|| node.at.unsupported(UNSUPPORTED_SPECIFICATION))?,
            );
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
    // A property that shares an action with the specification is listed in `properties_using_actions`, so
    // that mutation testing changes both together.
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
        if invariant.is_err() && level == Some(Level::Action) {
            return Err(node.at.invalid(format!("{name} has primes, so it is no invariant; define `[][{name}]_vars`, and check that as a PROPERTY")));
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

    model.variables_in_tlc_order = lowering.names.variables_in_tlc_order(scope);
    model.symmetry = lowering.reduction(config.symmetry.as_ref(), Level::Constant, context)?;
    model.view = lowering.reduction(config.view.as_ref(), Level::State, context)?;
    if let (Some(node), None) = (&config.view, &model.view) {
        model.warnings.push(format!(
            "VIEW {} is ignored: it is a constant or a Boolean, and not a part of the state such as <<x, y>>",
            name_of(node)
        ));
    }
    if let Some(node) = &config.alias {
        lowering.names.find(&node.at, scope, name_of(node))?;
        model.notes.push("ALIAS is ignored: a counterexample shows the variables".into());
    }

    for node in &config.properties {
        lowering.used_action_bodies.clear();
        let formula = lowering.formula(node, context)?;
        model.properties_using_actions.extend(name_if_it_shares_an_action(&mut lowering, node));
        if !is_temporal(&formula) {
            model.warnings.push(format!(
                "the PROPERTY {0} has no temporal operator, so only the initial states are checked; for all states, write `INVARIANT {0}`",
                name_of(node)
            ));
        }
        add_property(&mut model.spec, &name_of(node).into(), formula)
            .ok_or_else(|| node.at.unsupported(format!("the shape of the property {}", name_of(node))))?;
    }
    if let Some(at) = &lowering.draws_at
        && lowering.has_unseeded_draw
        && !model.spec.liveness.is_empty()
    {
        return Err(at.unsupported("liveness with a RandomElement outside a constant definition"));
    }
    if purpose.is_model_check() {
        lowering.warn_of_missing_variables(subscript, context);
    }

    // Trace validation asks for further definitions by name. Each is expanded like a call without arguments.
    if let Purpose::Trace { extra_definitions, .. } = purpose {
        for name in extra_definitions {
            let Some(symbol) = lowering.names.lookup(scope, name) else { continue };
            let (body, _) = lowering.call(symbol, &[], context.with(Role::Next))?;
            model.extra_definitions.insert((*name).into(), body);
        }
    }
    // The parser marks a body that it had to skip as `Unreadable`, which is an error only if the definition
    // is used.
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

    let Lowering { mixes_types, ranks, reads_level, draws_at, warnings, .. } = lowering;
    model.own_warnings.extend(warnings);
    Ok(TranslatedModel { mixes_types, ranks, reads_level, draws_at, ..model })
}

const UNSUPPORTED_SPECIFICATION: &str =
    r"a SPECIFICATION that is not Init /\ [][Next]_vars with WF and SF conditions";

impl<'a> Lowering<'a> {
    /// Translates a `SYMMETRY` or a `VIEW`. A test or a simulation uses neither, so an error in one waits
    /// until it is evaluated.
    fn reduction(
        &mut self,
        node: Option<&'a Node>,
        level: Level,
        context: Context,
    ) -> Result<Option<(Name, Expr)>, SpecError> {
        let Some(node) = node else { return Ok(None) };
        let name = name_of(node);
        self.names.check_expression(node, context.scope)?;

        let expr = match self.tentatively(|lowering| lowering.lower(node, context)) {
            // Such a view would make all states count as one or two.
            Ok(term)
                if level == Level::State
                    && (term.level == Level::Constant || self.types.is(term.ty, Type::BOOLEAN)) =>
            {
                return Ok(None);
            }
            Ok(term) if term.level <= level => term.expr,
            Ok(term) if term.level == Level::State => {
                Expr::Fail(node.at.invalid(format!("{name} has variables")).into())
            }
            Ok(_) => Expr::Fail(
                node.at.invalid(format!("{name} has primes or temporal operators; remove them")).into(),
            ),
            Err(error) => Expr::Fail(error.into()),
        };
        Ok(Some((name.into(), expr)))
    }

    /// Warns of the variables that the specification's subscript lacks. With INIT and NEXT, a definition
    /// `vars` stands in for that.
    fn warn_of_missing_variables(&mut self, subscript: Option<Expr>, context: Context) {
        let mut variables = self.names.variables.clone();
        let mut whose = "the subscript of [][Next]_vars";
        let mut subscript = subscript;
        if subscript.is_none()
            && let Some(symbol) = self.names.lookup(context.scope, "vars")
            && let Meaning::Defined { scope, definition, .. } = self.names.symbols[symbol].meaning
            && definition.parameters.is_empty()
        {
            // A model may extend the spec with variables of its own.
            variables.retain(|name| self.names.lookup(scope, name).is_some());
            whose = "`vars`";
            subscript =
                self.tentatively(|lowering| lowering.call(symbol, &[], context)).ok().map(|(expr, _)| expr);
        }

        let Some(listed) = subscript.as_ref().and_then(variables_in) else { return };
        variables.retain(|name| !listed.iter().any(|other| ***other == **name));
        if !variables.is_empty() {
            self.warnings.insert(format!(
                "{whose} lacks {}, so a property or fairness condition with it ignores the steps that change nothing else",
                variables.join(", ")
            ));
        }
    }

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
