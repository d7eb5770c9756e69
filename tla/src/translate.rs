//! Reads a module and its cfg, and translates them into the expressions that the engine evaluates.
//!
//! The engine's own reader departs from TLC without a word: in precedence, in the scope of names, in `Nat`, and in what it skips. This
//! reader accepts a list of constructs, and refuses everything else with its place. Where the engine's evaluator is more lenient than
//! TLC, the translation adds a guard that ends the check. So the engine finds TLC's verdict or none.
use std::{collections::BTreeMap, fmt, fs, path::Path, sync::Arc, thread};

use tla_checker::ast::{Expr, Spec};

use syntax::{Module, Parser, What};

mod tokens;
pub(crate) use tokens::cfg_words;
mod syntax;
mod expressions;
mod config;
mod scope;
mod levels;
mod kinds;
mod build;
mod lower;
mod sets;
mod operators;
mod behaviour;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Place {
    pub(crate) file: Arc<str>,
    pub(crate) line: usize,
}

/// A construct that the built-in engine is not trusted with, and where it stands. It may also be a mistake, which TLC will name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    pub file: String,
    pub line: usize,
    pub construct: String,
}

impl Place {
    /// Whether this is an unchanged line in an edited copy of a spec of this crate. TLC evaluates those lines without an error, and no
    /// verdict depends on the order of a `CHOOSE` in them. So the cautious refusals do not apply there.
    fn is_confirmed(&self) -> bool {
        crate::shelf::is_packed_line(Path::new(&*self.file), self.line)
    }

    pub(crate) fn refuse(&self, construct: impl Into<String>) -> Refusal {
        Refusal { file: self.file.to_string(), line: self.line, construct: construct.into() }
    }
}

impl Refusal {
    /// The engine's errors have no place, so a guard passes its refusal as the message of an `Assert`, in hexadecimal to need no quoting.
    fn encoded(&self) -> String {
        format!("{}\n{}\n{}", self.line, self.construct, self.file)
            .bytes()
            .map(|byte| format!("{byte:02x}"))
            .collect()
    }

    /// Finds the refusal of a guard in an error of the engine.
    pub(crate) fn in_error(error: &str) -> Option<Refusal> {
        let digits = error.split_once("Assertion failed: \"")?.1.split('"').next()?;
        let bytes =
            (0..digits.len()).step_by(2).map(|at| u8::from_str_radix(digits.get(at..at + 2)?, 16).ok());
        let text = String::from_utf8(bytes.collect::<Option<_>>()?).ok()?;
        let mut parts = text.splitn(3, '\n');
        Some(Refusal {
            line: parts.next()?.parse().ok()?,
            construct: parts.next()?.into(),
            file: parts.next()?.into(),
        })
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}: the built-in engine does not take {}", self.file, self.line, self.construct)
    }
}

#[derive(Clone, Copy)]
pub(crate) enum Purpose<'a> {
    /// Model checking, which must fail wherever TLC fails.
    Model,
    /// Trace validation. Numbers have 64 bits, and values of different kinds are unequal.
    Trace {
        /// The constants whose values the caller puts into the engine's environment.
        given: &'a [&'a str],
        /// Further actions to translate, if the module defines them.
        wanted: &'a [&'a str],
    },
}

impl Purpose<'_> {
    fn is_model(self) -> bool {
        matches!(self, Purpose::Model)
    }
}

pub(crate) struct Translated {
    pub(crate) spec: Spec,
    pub(crate) assumptions: Vec<(Place, Expr)>,
    pub(crate) constraints: Vec<Expr>,
    /// The places of the invariants and actions, by their names.
    pub(crate) places: BTreeMap<Arc<str>, Place>,
    /// The place of the SPECIFICATION or INIT.
    pub(crate) at: Place,
}

impl Translated {
    fn empty(vars: Vec<Arc<str>>, at: &Place) -> Translated {
        let spec = Spec {
            vars,
            constants: Vec::new(),
            extends: Vec::new(),
            definitions: BTreeMap::new(),
            assumes: Vec::new(),
            instances: Vec::new(),
            init: None,
            next: None,
            invariants: Vec::new(),
            invariant_names: Vec::new(),
            fairness: Vec::new(),
            quantified_fairness: Vec::new(),
            liveness_properties: Vec::new(),
            safety_properties: Vec::new(),
            temporal_assumptions: Vec::new(),
            constant_substitutions: Vec::new(),
            operator_overrides: BTreeMap::new(),
        };
        Translated {
            spec,
            assumptions: Vec::new(),
            constraints: Vec::new(),
            places: BTreeMap::new(),
            at: at.clone(),
        }
    }
}

/// Translates a module, with the modules beside it that it extends or instantiates.
pub(crate) fn translate(module: &Path, cfg: &Path, purpose: Purpose<'_>) -> Result<Translated, Refusal> {
    with_a_deep_stack(module, || {
        let mut modules = BTreeMap::new();
        let root = read_module(module, &mut modules, &mut Vec::new())?;
        let (file, text) = read(cfg)?;
        behaviour::translate(&modules, &modules[&root], &config::Config::parse(&file, &text)?, purpose)
    })
}

/// Runs recursive work on a thread of its own. A panic in it gives no verdict, and so leaves the module to TLC.
pub(crate) fn with_a_deep_stack<T: Send>(
    module: &Path,
    work: impl FnOnce() -> Result<T, Refusal> + Send,
) -> Result<T, Refusal> {
    let done = thread::scope(|scope| {
        thread::Builder::new().stack_size(1 << 28).spawn_scoped(scope, work).ok()?.join().ok()
    });
    done.unwrap_or_else(|| Err(head_of(module).refuse("this module: the engine failed on it")))
}

pub(crate) fn head_of(file: &Path) -> Place {
    Place { file: file.display().to_string().into(), line: 1 }
}

fn read(path: &Path) -> Result<(Arc<str>, String), Refusal> {
    let at = head_of(path);
    let bytes = fs::read(path).map_err(|error| at.refuse(format!("a file that cannot be read ({error})")))?;
    Ok((at.file, crate::cfg::plain(&bytes)))
}

/// Reads a module and those that it needs, and returns its name. `within` has the modules that need this one.
fn read_module(
    path: &Path,
    modules: &mut BTreeMap<String, Module>,
    within: &mut Vec<String>,
) -> Result<String, Refusal> {
    let (file, text) = read(path)?;
    let module = Parser::new(&file, &tokens::of_module(&file, &text)?).module()?;
    let name = module.name.clone();
    if path.file_stem().is_none_or(|stem| *stem != *name) {
        return Err(module.at.refuse(format!("the module {name} in a file of another name")));
    }
    if path.with_extension("class").exists() {
        return Err(module.at.refuse(format!("a module with Java code in {name}.class")));
    }
    within.push(name.clone());
    for unit in &module.units {
        let (What::Extends(other) | What::Instance { module: other, .. }) = &unit.what else { continue };
        let beside = path.with_file_name(format!("{other}.tla"));
        match (scope::is_standard(other), beside.is_file()) {
            _ if within.contains(other) => {
                return Err(unit.at.refuse(format!("the module {other} within itself")));
            }
            (true, true) => {
                return Err(unit.at.refuse(format!("a file in the place of the standard module {other}")));
            }
            (false, false) => {
                return Err(unit.at.refuse(format!("the module {other}, which is not in this folder")));
            }
            (false, true) if !modules.contains_key(other) => drop(read_module(&beside, modules, within)?),
            _ => {}
        }
    }
    within.pop();
    modules.insert(name.clone(), module);
    Ok(name)
}
