//! The front end of the built-in TLA+ checker: parses a module and its cfg, and translates them into the `Expr` trees that the evaluator
//! compiles.
//!
//! The checker must never disagree with TLC. So an unsupported construct is refused, with its file and line. Where the evaluator would
//! accept something that TLC rejects, the translation adds a run-time guard that ends the check without a verdict.
//!
//! `tokens`, `syntax` and `expressions` parse a module into units, its top-level declarations and definitions, and `config` parses the cfg.
//! `scope` resolves names, and `lower` turns syntax into `Expr`s. `model` puts the results together as a `TranslatedModel`.
use std::{collections::BTreeMap, fs, path::Path, sync::Arc, thread};

use crate::expr::{Expr, Name};
use syntax::{Module, Parser, UnitKind};

mod error;
pub use error::Refusal;
pub(crate) use error::{Location, SpecError, did_you_mean};
mod tokens;
pub(crate) use tokens::{Lexeme, imports, lexemes};
mod syntax;
mod expressions;
mod recovery;
mod config;
mod scope;
mod instances;
mod unknown;
mod levels;
mod types;
mod ranks;
pub(crate) use ranks::Ranks;
mod build;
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
mod enabled;
mod model;
pub(crate) use model::is_temporal;
mod mutants;
pub use mutants::Mutant;
pub(crate) use mutants::ParsedModules;

type Modules = BTreeMap<String, Arc<Module>>;

/// What a translation is for.
#[derive(Clone, Copy)]
pub(crate) enum Purpose<'a> {
    /// Model checking, which must fail wherever TLC fails.
    Model,
    /// Trace validation. Numbers have 64 bits, and values of different types are unequal.
    Trace {
        /// The constants whose values the caller puts into the engine's environment.
        supplied_constants: &'a [&'a str],
        /// Further definitions to translate, if the module defines them.
        extra_definitions: &'a [&'a str],
        /// Whether conditions carry their source text. Such a translation only explains a rejection, and decides none.
        keeps_source_text: bool,
    },
    /// Validation of a program's log against an ordinary spec. Values behave as for `Trace`. Every definition in the next-state relation
    /// keeps its name, so that a line of the log can refer to it.
    Log { keeps_source_text: bool },
}

impl Purpose<'_> {
    fn is_model_check(self) -> bool {
        matches!(self, Purpose::Model)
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
    /// Whether the cfg has a `SYMMETRY` or a `VIEW`, with which TLC explores fewer states.
    pub(crate) has_reduction: bool,
    pub(crate) assumptions: Vec<(Location, Expr)>,
    pub(crate) constraints: NamedFormulas,
    pub(crate) action_constraints: NamedFormulas,
    /// Notes on what the translation ignored.
    pub(crate) notes: Vec<String>,
    /// Problems with the cfg, which apply to both engines.
    pub(crate) warnings: Vec<String>,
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
    /// Whether values of different types may meet, so that the search must check each comparison.
    pub(crate) mixes_types: bool,
    /// The place of the SPECIFICATION or INIT.
    pub(crate) at: Location,
}

impl TranslatedModel {
    fn empty(vars: Vec<Name>, purpose: Purpose<'_>, at: &Location) -> TranslatedModel {
        TranslatedModel {
            spec: Spec { vars, ..Spec::default() },
            is_model_check: purpose.is_model_check(),
            extra_definitions: BTreeMap::new(),
            has_reduction: false,
            assumptions: Vec::new(),
            constraints: Vec::new(),
            action_constraints: Vec::new(),
            notes: Vec::new(),
            warnings: Vec::new(),
            actions: Vec::new(),
            bounds: BTreeMap::new(),
            used: Vec::new(),
            properties_using_actions: Vec::new(),
            places: BTreeMap::new(),
            ranks: Ranks::default(),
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
        let root = read_module(module, read(module)?, &mut modules, &mut Vec::new())?;
        let (file, text) = read(cfg)?;
        let mut config = config::Config::parse(&file, &text)?;
        // A log is not confined to the model's search, so the cfg's settings for that search are dropped, and noted.
        let notes = if purpose.is_log() { config.drop_search_settings() } else { Vec::new() };
        let mut model = model::translate(&modules, &modules[&root], &config, purpose)?;
        model.notes.extend(notes);
        Ok(model)
    })
}

/// The size of the stack of each thread that translates or evaluates.
pub(crate) const STACK_BYTES: usize = 1 << 28;

/// Runs recursive work on a thread of its own. A panic in it gives no verdict, and so leaves the module to TLC.
pub(crate) fn with_a_deep_stack<T: Send, E: Send + From<SpecError>>(
    module: &Path,
    work: impl FnOnce() -> Result<T, E> + Send,
) -> Result<T, E> {
    let done = thread::scope(|scope| {
        thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, work).ok()?.join().ok()
    });
    done.unwrap_or_else(|| {
        Err(first_line_of(module).unsupported("this module: the engine failed on it").into())
    })
}

/// Returns the first line of a file, as the place of an error about the whole file.
pub(crate) fn first_line_of(file: &Path) -> Location {
    Location { file: file.display().to_string().into(), line: 1 }
}

/// Returns the name and the text of a file.
fn read(path: &Path) -> Result<(Arc<str>, String), SpecError> {
    let at = first_line_of(path);
    let bytes =
        fs::read(path).map_err(|error| at.unsupported(format!("a file that cannot be read ({error})")))?;
    if matches!(bytes[..], [0xff, 0xfe, ..] | [0xfe, 0xff, ..] | [0, ..] | [_, 0, ..]) {
        return Err(at.invalid("this file is in UTF-16, which TLC cannot read either; save it as UTF-8"));
    }
    Ok((at.file, crate::cfg::normalised_text(&bytes)))
}

/// Reads a module and those that it needs, and returns its name. `importers` has the modules that need this one.
fn read_module(
    path: &Path,
    (file, text): (Arc<str>, String),
    modules: &mut Modules,
    importers: &mut Vec<String>,
) -> Result<String, SpecError> {
    let module = Parser::new(&file, &tokens::of_module(&file, &text)?).module()?;
    let name = module.name.clone();
    if path.file_stem().is_none_or(|stem| *stem != *name) {
        return Err(module.at.invalid(format!("the module {name} must be in the file {name}.tla")));
    }
    if path.with_extension("class").exists() {
        return Err(module.at.unsupported(format!("a module with Java code in {name}.class")));
    }
    importers.push(name.clone());
    for unit in &module.units {
        let (UnitKind::Extends(imported) | UnitKind::Instance { module: imported, .. }) = &unit.what else {
            continue;
        };
        let sibling = path.with_file_name(format!("{imported}.tla"));
        let is_standard = scope::is_standard(imported);
        let has_file = sibling.is_file();
        match (is_standard, has_file) {
            _ if importers.contains(imported) => {
                return Err(unit.at.invalid(format!("the module {imported} extends or instantiates itself")));
            }
            (true, true) => {
                return Err(unit
                    .at
                    .unsupported(format!("a file in the place of the standard module {imported}")));
            }
            _ if modules.contains_key(imported) => {}
            (false, true) => drop(read_module(&sibling, read(&sibling)?, modules, importers)?),
            // `Bags` is not built into the evaluator, so this crate supplies its text.
            (false, false) if imported == "Bags" => {
                let bags = ("Bags".into(), include_str!("translate/bags.tla").into());
                read_module(&sibling, bags, modules, importers)?;
            }
            // The module does not exist, and the error may suggest another name.
            (false, false) => return Err(unknown::module(&unit.at, imported, path)),
            _ => {}
        }
    }
    importers.pop();
    modules.insert(name.clone(), module.into());
    Ok(name)
}

/// Returns the constants that a module declares, and the modules that it extends.
#[cfg(test)]
pub(crate) fn declarations(text: &str) -> Result<(Vec<String>, Vec<String>), SpecError> {
    let file = Arc::from("");
    let mut constants = Vec::new();
    let mut extended = Vec::new();
    for unit in Parser::new(&file, &tokens::of_module(&file, text)?).module()?.units {
        match unit.what {
            UnitKind::Constant(it) => constants.push(it.name),
            UnitKind::Extends(name) => extended.push(name),
            _ => {}
        }
    }
    Ok((constants, extended))
}
