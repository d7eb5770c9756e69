//! The front end of the built-in TLA+ checker: parses a module and its cfg, and translates them into the
//! `Expr` trees that the evaluator compiles.
//!
//! The checker must never disagree with TLC. So an unsupported construct is refused, with its file and line.
//! Where the evaluator would accept something that TLC rejects, the translation adds a run-time guard that
//! ends the check without a verdict.
//!
//! `tokens`, `syntax` and `expressions` parse a module into units, its top-level declarations and
//! definitions, and `config` parses the cfg. `scope` resolves names, and `lower` turns syntax into `Expr`s.
//! `model` puts the results together as a `TranslatedModel`.
use std::{collections::BTreeMap, path::Path, sync::Arc};

use crate::expr::{Expr, Name};
pub(crate) use crate::stack::with_a_deep_stack;
use files::{read, read_module};
use syntax::Module;

mod error;
pub use error::Refusal;
pub(crate) use error::{Location, SpecError, did_you_mean};
mod tokens;
pub(crate) use tokens::{Lexeme, imports, layout, lexemes};
mod syntax;
mod expressions;
mod recovery;
mod proofs;
mod files;
mod library;
pub(crate) use library::does_io;
mod config;
mod scope;
mod imports;
mod instances;
mod overrides;
mod unknown;
mod levels;
mod types;
mod ranks;
pub(crate) use ranks::Ranks;
mod build;
pub(crate) use build::applied;
mod lower;
mod sharing;
mod recursion;
mod actions;
pub(crate) use actions::{Action, has_only_named_alternatives};
mod quotes;
mod binders;
mod bounds;
pub(crate) use bounds::Bound;
mod membership;
mod operators;
mod primitives;
mod enabled;
mod temporal;
pub(crate) use temporal::{excludes_no_prefix, is_temporal, parts as temporal_parts};
mod model;
mod mutants;
pub use mutants::Mutant;
pub(crate) use mutants::ParsedModules;

type Modules = BTreeMap<String, Arc<Module>>;

/// What a translation is for.
#[derive(Clone, Copy)]
pub(crate) enum Purpose<'a> {
    /// Model checking, which must fail wherever TLC fails.
    Model,
    /// A second look at an error of a model check. Expressions keep their places, which would slow the search
    /// down.
    Diagnosis,
    /// Trace validation. Numbers have 64 bits, and values of different types are unequal.
    Trace {
        /// The constants whose values the caller puts into the engine's environment.
        supplied_constants: &'a [&'a str],
        /// Further definitions to translate, if the module defines them.
        extra_definitions: &'a [&'a str],
        /// Whether conditions carry their source text. Such a translation only explains a rejection, and
        /// decides none.
        keeps_source_text: bool,
    },
    /// Validation of a program's log against an ordinary spec. Values behave as for `Trace`. Every definition
    /// in the next-state relation keeps its name, so that a line of the log can refer to it.
    Log { keeps_source_text: bool },
}

impl Purpose<'_> {
    fn is_model_check(self) -> bool {
        matches!(self, Purpose::Model | Purpose::Diagnosis)
    }

    fn keeps_source_text(self) -> bool {
        matches!(
            self,
            Purpose::Trace { keeps_source_text: true, .. } | Purpose::Log { keeps_source_text: true }
        )
    }

    fn is_log(self) -> bool {
        matches!(self, Purpose::Log { .. })
    }
}

/// Formulas with the names under which the cfg lists them.
pub(crate) type NamedFormulas = Vec<(Name, Expr)>;

/// The behaviours of a model, and its properties.
#[derive(Default)]
pub(crate) struct Spec {
    pub(crate) vars: Vec<Name>,
    pub(crate) init: Option<Expr>,
    pub(crate) next: Option<Expr>,
    /// `WF` and `SF` conditions, which `\A` and `/\` may combine.
    pub(crate) fairness: Vec<Expr>,
    /// The other conjuncts about liveness, such as a disjunction of two `WF`. Each of `liveness` assumes them.
    pub(crate) premises: Vec<Expr>,
    pub(crate) invariants: NamedFormulas,
    pub(crate) initial_properties: NamedFormulas,
    pub(crate) action_properties: NamedFormulas,
    pub(crate) liveness: NamedFormulas,
}

impl Spec {
    pub(crate) fn has_only_invariants(&self) -> bool {
        self.initial_properties.is_empty() && self.action_properties.is_empty() && self.liveness.is_empty()
    }
}

/// A module with its cfg, in the form that the evaluator compiles.
pub(crate) struct TranslatedModel {
    pub(crate) spec: Spec,
    pub(crate) is_model_check: bool,
    /// The definitions that [`Purpose::Trace`] asked for.
    pub(crate) extra_definitions: BTreeMap<Name, Expr>,
    /// The files of the model. A mutant has none.
    pub(crate) files: Option<crate::Module>,
    /// The cfg's `SYMMETRY` and `VIEW`. Only the search for a violation of safety may use them.
    pub(crate) symmetry: Option<(Name, Expr)>,
    pub(crate) view: Option<(Name, Expr)>,
    /// Whether a formula has `TLCGet("level")`.
    pub(crate) reads_level: bool,
    /// The place of a `RandomElement`.
    pub(crate) draws_at: Option<Location>,
    pub(crate) assumptions: Vec<(Location, Expr)>,
    pub(crate) constraints: NamedFormulas,
    pub(crate) action_constraints: NamedFormulas,
    /// Notes on what the translation ignored.
    pub(crate) notes: Vec<String>,
    /// Problems with the cfg, which apply to both engines.
    pub(crate) warnings: Vec<String>,
    /// The warnings that concern only the built-in engine, or that TLC gives by itself.
    pub(crate) own_warnings: Vec<String>,
    pub(crate) actions: Vec<Action>,
    /// For [`Purpose::Log`], the set `S` of each `\E x \in S` that generates states, by the name `x`.
    pub(crate) bounds: BTreeMap<Name, Bound>,
    /// The names of the definitions that the actions of the specification use.
    pub(crate) used: Vec<String>,
    /// The invariants and properties that use an action of the specification, as `ENABLED Send` does.
    pub(crate) properties_using_actions: Vec<Arc<str>>,
    /// The places of the definitions that the cfg names.
    pub(crate) places: BTreeMap<Arc<str>, Location>,
    /// TLC's order of strings and model values, which decides a `CHOOSE`.
    pub(crate) ranks: Ranks,
    /// The indices of the variables in the order in which TLC compares states.
    pub(crate) variables_in_tlc_order: Vec<usize>,
    /// Whether values of different types may meet, so that the search must check each comparison.
    pub(crate) mixes_types: bool,
    /// The place of the SPECIFICATION or INIT.
    pub(crate) at: Location,
}

impl TranslatedModel {
    /// Returns the cfg's sections that reduce the number of states, as a phrase for messages.
    pub(crate) fn reductions(&self) -> Option<&'static str> {
        match (&self.symmetry, &self.view) {
            (Some(_), Some(_)) => Some("SYMMETRY and VIEW"),
            (Some(_), None) => Some("SYMMETRY"),
            (None, Some(_)) => Some("VIEW"),
            (None, None) => None,
        }
    }

    pub(crate) fn has_constraints(&self) -> bool {
        !self.constraints.is_empty() || !self.action_constraints.is_empty()
    }

    fn empty(vars: Vec<Name>, purpose: Purpose<'_>, at: &Location) -> TranslatedModel {
        TranslatedModel {
            spec: Spec { vars, ..Spec::default() },
            is_model_check: purpose.is_model_check(),
            extra_definitions: BTreeMap::new(),
            files: None,
            symmetry: None,
            view: None,
            reads_level: false,
            draws_at: None,
            assumptions: Vec::new(),
            constraints: Vec::new(),
            action_constraints: Vec::new(),
            notes: Vec::new(),
            warnings: Vec::new(),
            own_warnings: Vec::new(),
            actions: Vec::new(),
            bounds: BTreeMap::new(),
            used: Vec::new(),
            properties_using_actions: Vec::new(),
            places: BTreeMap::new(),
            ranks: Ranks::default(),
            variables_in_tlc_order: Vec::new(),
            mixes_types: false,
            at: at.clone(),
        }
    }
}

/// Translates a module, with the modules beside it that it extends or instantiates.
pub(crate) fn translate(
    module: &Path,
    cfg: &Path,
    purpose: Purpose<'_>,
) -> Result<TranslatedModel, SpecError> {
    with_a_deep_stack(module, || {
        let mut modules = BTreeMap::new();
        let root = read_module(module, &mut modules)?;
        let (file, text) = read(cfg)?;
        let mut config = config::Config::parse(&file, &text)?;
        // A log is not confined to the model's search, so the cfg's settings for that search are dropped, and
        // noted.
        let notes = if purpose.is_log() { config.drop_search_settings() } else { Vec::new() };
        let mut model = model::translate(&modules, &modules[&root], &config, purpose)?;
        model.notes.extend(notes);
        model.files = Some(crate::Module { tla: module.into(), cfg: cfg.into() });
        Ok(model)
    })
}

/// Returns the first line of a file, as the place of an error about the whole file.
pub(crate) fn first_line_of(file: &Path) -> Location {
    Location { file: file.display().to_string().into(), line: 1 }
}

/// Returns the constants that a module declares, and the modules that it extends.
#[cfg(test)]
pub(crate) fn declarations(text: &str) -> Result<(Vec<String>, Vec<String>), SpecError> {
    let file = Arc::from("");
    let mut constants = Vec::new();
    let mut extended = Vec::new();
    for unit in files::parse_first(&file, text)?.units {
        match unit.what {
            syntax::UnitKind::Constant(it) => constants.push(it.name),
            syntax::UnitKind::Extends(name) => extended.push(name),
            _ => {}
        }
    }
    Ok((constants, extended))
}
