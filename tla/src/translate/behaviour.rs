//! Puts a model together from the formulas that its cfg names. Temporal formulas must have a shape that TLC can check.
use std::{collections::BTreeMap, sync::Arc};

use tla_checker::{
    ast::{
        Classification, Expr, FairnessConstraint, LivenessProperty, PropertyPart, SafetyProperty, Spec,
        classify_property,
    },
    intern::intern,
};

use super::{
    Purpose, Refusal, Translated,
    build::and,
    config::{Config, Replacement, name_of},
    lower::{Context, Level, Lowering, Role},
    scope::{Meaning, Names, Scope},
    syntax::{Module, Node},
};

pub(super) fn translate(
    modules: &BTreeMap<String, Module>,
    root: &Module,
    config: &Config,
    purpose: Purpose<'_>,
) -> Result<Translated, Refusal> {
    let (names, scope) = Names::of(modules, &root.name)?;
    let replacements = replacements(&names, scope, config, purpose)?;
    let mut lowering = Lowering::new(names, scope, replacements, purpose, &root.at);
    let cx = Context { scope, is_primed: false, role: Role::Value };
    let mut model =
        Translated::empty(lowering.names.variables.iter().map(|name| intern(name)).collect(), &root.at);
    for (node, scope) in lowering.names.assumptions.clone() {
        model.assumptions.push((node.at.clone(), lowering.up_to(Level::Constant, node, cx.within(scope))?));
    }
    match (&config.specification, &config.init, &config.next) {
        (Some(node), None, None) => {
            let formula = lowering.formula(node, cx.with(Role::Init))?;
            specify(&mut model.spec, formula).ok_or_else(|| node.at.refuse(NO_SPECIFICATION))?;
        }
        (None, Some(init), Some(next)) => {
            model.spec.init = Some(lowering.up_to(Level::State, init, cx.with(Role::Init))?);
            model.spec.next = Some(lowering.up_to(Level::Action, next, cx.with(Role::Next))?);
        }
        // TLC checks only the assumptions of such a module.
        (None, None, None)
            if model.spec.vars.is_empty() && config.invariants.is_empty() && config.properties.is_empty() => {
        }
        _ => return Err(root.at.refuse("a cfg that has not either SPECIFICATION, or INIT and NEXT")),
    }
    for node in &config.invariants {
        model.spec.invariants.push(lowering.up_to(Level::State, node, cx)?);
        model.spec.invariant_names.push(Some(name_of(node).into()));
    }
    for node in &config.constraints {
        model.constraints.push(lowering.up_to(Level::State, node, cx)?);
    }
    for node in &config.properties {
        let formula = lowering.formula(node, cx)?;
        add_property(&mut model.spec, &name_of(node).into(), &formula)
            .map_err(|what| node.at.refuse(what))?;
        if !model.constraints.is_empty() && !model.spec.liveness_properties.is_empty() {
            return Err(node.at.refuse("a liveness property together with a CONSTRAINT"));
        }
    }
    if let Purpose::Trace { wanted, .. } = purpose {
        for name in wanted {
            let Some(entry) = lowering.names.lookup(scope, name) else { continue };
            let (body, _) = lowering.call(entry, &[], cx.with(Role::Next))?;
            model.spec.definitions.insert((*name).into(), (Vec::new(), body.into()));
        }
    }
    model.places = std::mem::take(&mut lowering.actions);
    for node in config.invariants.iter().chain(&config.init).chain(&config.specification) {
        let entry = lowering.names.find(&node.at, scope, name_of(node))?;
        if let Meaning::Defined { definition, .. } = lowering.names.entries[entry].meaning {
            model.places.insert(name_of(node).into(), definition.body.at.clone());
            if !config.invariants.iter().any(|it| std::ptr::eq(it, node)) {
                model.at = definition.body.at.clone();
            }
        }
    }
    Ok(model)
}

const NO_SPECIFICATION: &str = r"a SPECIFICATION that is not Init /\ [][Next]_vars with WF and SF conditions";

impl<'a> Lowering<'a> {
    fn up_to(&mut self, level: Level, node: &'a Node, cx: Context) -> Result<Expr, Refusal> {
        (self.level, self.at) = (Level::Constant, &node.at);
        let formula = self.formula(node, cx)?;
        if self.level > level {
            return Err(node
                .at
                .refuse("a formula with variables, primes or temporal operators where TLC allows none"));
        }
        Ok(formula)
    }
}

/// The entries that the cfg replaces. Every constant must be among them.
fn replacements<'a>(
    names: &Names<'a>,
    scope: Scope,
    config: &'a Config,
    purpose: Purpose<'_>,
) -> Result<Vec<(usize, &'a Replacement)>, Refusal> {
    let given = if let Purpose::Trace { given, .. } = purpose { given } else { &[] };
    let is_set = |name: &str| given.contains(&name) || config.constants.iter().any(|(_, it, _)| it == name);
    if let Some((at, name)) = names.constants.iter().find(|(_, name)| !is_set(name)) {
        return Err(at.refuse(format!("the constant {name} without a value in the cfg")));
    }
    let mut all = Vec::new();
    for (at, name, replacement) in config.constants.iter().filter(|(_, name, _)| !given.contains(&&**name)) {
        let arities = match replacement {
            Replacement::Value(_) if names.lookup(scope, name).is_none() => continue,
            Replacement::Value(_) => &[][..],
            Replacement::Definition(other) if is_set(other) => {
                return Err(at.refuse("a chain of replacements"));
            }
            Replacement::Definition(other) => &names.entries[names.find(at, scope, other)?].arities,
        };
        let entry = names.find(at, scope, name)?;
        if names.entries[entry].arities != arities
            || matches!(names.entries[entry].meaning, Meaning::Variable(_))
        {
            return Err(at.refuse(format!("this replacement of {name}")));
        }
        if ["TRUE", "FALSE", "BOOLEAN", "STRING"].contains(&&**name) {
            return Err(at.refuse(format!("a replacement of {name}, which is part of the language")));
        }
        if let (Meaning::Constant(_), Replacement::Definition(other)) =
            (&names.entries[entry].meaning, replacement)
            && arities.is_empty()
            && names.entries[names.find(at, scope, other)?].leveled.level > Level::Constant
        {
            return Err(at.refuse(format!("{other}, which is not constant, for the constant {name}")));
        }
        all.push((entry, replacement));
    }
    Ok(all)
}

/// Takes a SPECIFICATION apart. `None`: it has another shape.
fn specify(spec: &mut Spec, formula: Expr) -> Option<()> {
    let (mut parts, mut init) = (vec![formula], Vec::new());
    while let Some(part) = parts.pop() {
        match part {
            _ if !is_temporal(&part) => init.push(part),
            Expr::And(one, other) => parts.extend([*other, *one]),
            Expr::BoxAction(next, _) if spec.next.is_none() => spec.next = Some(*next),
            Expr::WeakFairness(subscript, action) => {
                spec.fairness.push(FairnessConstraint::Weak(*subscript, *action))
            }
            Expr::StrongFairness(subscript, action) => {
                spec.fairness.push(FairnessConstraint::Strong(*subscript, *action))
            }
            Expr::Forall(name, set, body) if is_fairness(&body) => {
                spec.quantified_fairness.push((name, *set, *body))
            }
            _ => return None,
        }
    }
    spec.init = Some(and(init));
    spec.next.as_ref().map(drop)
}

fn add_property(spec: &mut Spec, name: &Arc<str>, formula: &Expr) -> Result<(), String> {
    if !is_property(formula) {
        return Err(format!("the shape of the property {name}"));
    }
    for part in classify_property(formula, &spec.vars, &spec.definitions, Classification::Syntactic)? {
        let name = name.clone();
        match part {
            PropertyPart::Init(predicate) => {
                spec.safety_properties.push(SafetyProperty::Init { name, predicate })
            }
            PropertyPart::Action(formula) => {
                spec.safety_properties.push(SafetyProperty::Action { name, formula })
            }
            PropertyPart::Liveness(formula) => {
                spec.liveness_properties.push(LivenessProperty { name, formula, from_specification: false });
            }
            PropertyPart::Invariant(predicate) => {
                spec.invariants.push(predicate);
                spec.invariant_names.push(Some(name));
            }
        }
    }
    Ok(())
}

/// The formulas that a connective, a quantifier or a temporal operator combines.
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

fn is_of_steps(formula: &Expr) -> bool {
    matches!(
        formula,
        Expr::BoxAction(..) | Expr::DiamondAction(..) | Expr::WeakFairness(..) | Expr::StrongFairness(..)
    )
}

fn is_temporal(formula: &Expr) -> bool {
    is_of_steps(formula)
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
fn is_property(formula: &Expr) -> bool {
    fn is_liveness(formula: &Expr) -> bool {
        match formula {
            Expr::And(..) | Expr::Forall(..) => parts(formula).into_iter().all(is_liveness),
            Expr::Always(inner) if matches!(&**inner, Expr::Eventually(it) if matches!(**it, Expr::DiamondAction(..))) => {
                true
            }
            Expr::Eventually(inner) if matches!(**inner, Expr::BoxAction(..)) => true,
            _ => is_fairness(formula) || is_of_states(formula),
        }
    }
    fn is_of_states(formula: &Expr) -> bool {
        let is_plain = !is_of_steps(formula) && !matches!(formula, Expr::Equiv(..) | Expr::If(..));
        !is_temporal(formula) || is_plain && parts(formula).into_iter().all(is_of_states)
    }
    match formula {
        Expr::And(one, other) => is_property(one) && is_property(other),
        Expr::BoxAction(..) => true,
        _ => is_liveness(formula),
    }
}
