//! Tests that the models of this repository's TLA+ specs are not too small to find bugs.
//!
//! A model with only one key cannot reveal that a spec confuses two keys. So each constant must be a number
//! of at least two, or have at least two elements, in some model that is expected to hold and that CI checks.
//! A Boolean constant needs both values, and a string all those that its comment lists.
//!
//! The test only reads the constants, and explores no state. The planted bugs and the pinned state counts
//! show that a model uses its second element.
//!
//! It ignores bounds that are definitions, and no model has to raise two constants at once.
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

use serde::Deserialize;

use crate::{
    Model, SpecDir, When,
    eval::{Budget, Evaluator, Limits},
    translate::{Purpose, declarations, translate},
    value::{Value, View},
};

pub(crate) fn checkout_specs() -> SpecDir {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().find(|it| it.ends_with("tla"));
    SpecDir::open(folder.expect("the package is `tla` or `tla/tests`")).expect("the specs of this checkout")
}

/// The key of `tla/x/exceptions.toml` that this test reads.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Exceptions {
    /// These constants name one node, so they have no size. The same is true of a constant that a cfg gives
    /// its own name (`s1 = s1`).
    node_names: Vec<String>,
}

#[test]
fn every_constant_is_at_least_two_in_some_model() {
    let specs = checkout_specs();
    let undersized: Vec<_> =
        specs.algorithms().into_iter().flat_map(|folder| undersized_constants(&specs, folder)).collect();
    assert!(undersized.is_empty(), "add a model that holds for each of these:\n{}", undersized.join("\n"));
}

#[test]
fn a_constant_that_is_too_small_is_named() {
    let copy = checkout_specs().copy("broadcast").expect("a temporary folder");
    let spec = r#"---- MODULE Toy ----
CONSTANTS
    Key, Most, Start, Fast, Boss, Source,
    Mode    \* "a", "b" or "c"
Poor == [k \in {"x", "y"} |-> 1]
Rich == [k \in {"x", "y"} |-> 2]
===="#;

    let small = r#"Key = {k} Most = 1 Start <- Poor Fast = TRUE Mode = "a""#;
    let large = r#"Key = {k, l} Most = 2 Start <- Rich Fast = FALSE Mode = "b""#;
    let mut expected = String::new();
    for (name, constants, result) in [
        ("small", small, "distinct = 1"),
        ("large", large, "distinct = 1\nwhen = 'asked'"),
        ("wit_large", large, "breaks = 'Wit'"),
    ] {
        let cfg = format!("CONSTANTS {constants} Boss = n Source = n");
        copy.write(&format!("toy/Toy.{name}.cfg"), &cfg).expect("a temporary folder");
        expected += &format!("[[model]]\ncfg = 'toy/Toy.{name}'\n{result}\n");
    }

    copy.write("toy/Toy.tla", spec).expect("a temporary folder");
    copy.write("toy/exceptions.toml", "node_names = ['Source']").expect("a temporary folder");
    let reported_constants = |expected: &str| {
        copy.write("toy/expected.toml", expected).expect("a temporary folder");
        let undersized =
            undersized_constants(&SpecDir::open(copy.folder()).expect("the toy's models"), "toy");
        undersized.iter().filter_map(|line| line.split(['!', ':']).nth(1)).collect::<Vec<_>>().join(" ")
    };

    // At first only `small` counts. Once CI checks `large` too, `Boss` is still a single node, and `Mode` is
    // never "c".
    assert_eq!(reported_constants(&expected), "Boss Fast Key Mode Most Start");
    assert_eq!(reported_constants(&expected.replace("'asked'", "'ci'")), "Boss Mode");
}

/// Returns a line for each constant that no model of the folder makes large enough.
fn undersized_constants(specs: &SpecDir, folder: &str) -> Vec<String> {
    let modules = ModuleDeclarations::all(specs, folder);
    let exceptions =
        fs::read_to_string(specs.folder().join(folder).join("exceptions.toml")).unwrap_or_default();
    let Exceptions { node_names } =
        toml::from_str(&exceptions).unwrap_or_else(|error| panic!("{folder}/exceptions.toml: {error}"));

    // `uncovered` maps each module and constant that is not covered yet to its possible strings and the
    // values seen. A spec must cover the constants that it inherits, too: `Raft` with two calls shows nothing
    // about `CoreRaft` with two.
    let mut uncovered = BTreeMap::new();
    for (name, module) in &modules {
        // A module named `MC…` only wraps a spec for model checking, so it answers for its own constants
        // alone.
        let declaring_modules =
            if name.starts_with("MC") { vec![module] } else { module.with_extended(&modules) };
        for declaring in declaring_modules {
            for constant in &declaring.constants {
                uncovered.insert((name, constant), (declaring.allowed_strings(constant), BTreeSet::new()));
            }
        }
    }

    let must_hold_in_ci =
        |model: &&Model| model.algorithm() == folder && model.breaks.is_none() && model.when != When::Asked;
    for model in specs.models().iter().filter(must_hold_in_ci) {
        let used_modules = specs.modules(model).expect("a spec can be read");
        let wanted = uncovered
            .keys()
            .filter(|(module, _)| used_modules.contains_key(*module))
            .map(|(_, it)| it.as_str());
        let values = constants_of(specs, model, &wanted.collect::<Vec<_>>());

        uncovered.retain(|(module, constant), (allowed_strings, seen)| {
            if used_modules.contains_key(*module)
                && let Some(value) = values.get(*constant)
            {
                seen.insert(value.clone());
            }
            !is_enough(constant, allowed_strings, seen, &node_names)
        });
    }

    uncovered
        .iter()
        .map(|((module, constant), (_, seen))| format!("{folder}/{module}!{constant}: only {seen:?}"))
        .collect()
}

/// Returns whether the values that the models give to a constant are enough. `allowed_strings` are the
/// strings that it may be.
fn is_enough(
    constant: &str,
    allowed_strings: &[Value],
    seen: &BTreeSet<Value>,
    node_names: &[String],
) -> bool {
    seen.iter().any(|value| match value.view() {
        View::Int(bound) => bound >= 2,
        View::Set(elements) => elements.len() >= 2,
        // If the values of a function are numbers, such as balances, one of them must be two as well.
        View::Tuple(values) | View::Function(_, values) => {
            values.len() >= 2 && values.iter().any(|it| !matches!(it.view(), View::Int(..2)))
        }
        View::Bool(is_set) => seen.contains(&Value::bool(!is_set)),
        View::Str(_) => allowed_strings.len() >= 2 && allowed_strings.iter().all(|mode| seen.contains(mode)),
        // One model value is enough only if the constant stands for itself, as in `Nil = Nil`, or names one
        // node.
        View::Model(name) => name == constant || node_names.iter().any(|it| it == constant),
    })
}

/// Evaluates the `wanted` constants of a model.
///
/// A cfg may give a constant as a definition (`Start <- TwoEach`), so the whole model is translated.
fn constants_of(specs: &SpecDir, model: &Model, wanted: &[&str]) -> BTreeMap<String, Value> {
    if wanted.is_empty() {
        return BTreeMap::new();
    }
    let files = specs.module(model);
    // Only a translation for trace validation takes further definitions, by which the constants can be
    // evaluated.
    let purpose =
        Purpose::Trace { supplied_constants: &[], extra_definitions: wanted, keeps_source_text: false };
    let translated = translate(&files.tla, &files.cfg, purpose).expect(&model.cfg);
    let mut evaluator = Evaluator::new(&translated, Budget::new(Limits::of_memory(usize::MAX)));
    translated
        .extra_definitions
        .iter()
        .filter_map(|(name, it)| Some((name.to_string(), evaluator.value(it).ok()?)))
        .collect()
}

struct ModuleDeclarations {
    text: String,
    constants: Vec<String>,
    extends: Vec<String>,
}

impl ModuleDeclarations {
    /// Returns the modules of a folder, by name. The trace specs are left out, because a recorded run gives
    /// them their constants.
    fn all(specs: &SpecDir, folder: &str) -> BTreeMap<String, ModuleDeclarations> {
        let mut modules = BTreeMap::new();
        for file in fs::read_dir(specs.folder().join(folder)).expect("a folder of specs can be read") {
            let file =
                file.expect("a folder of specs can be read").file_name().to_string_lossy().into_owned();
            let is_trace = |name: &&str| name.ends_with("Trace") || name.ends_with("TraceExample");
            let Some(name) = file.strip_suffix(".tla").filter(|name| !is_trace(name)) else { continue };
            let text = specs.read(&format!("{folder}/{file}")).expect("a spec can be read");
            let (constants, extends) = declarations(&text).expect(&file);
            modules.insert(name.to_owned(), ModuleDeclarations { text, constants, extends });
        }
        modules
    }

    /// Returns this module and all modules of the folder that it extends, directly or indirectly.
    fn with_extended<'a>(
        &'a self,
        modules: &'a BTreeMap<String, ModuleDeclarations>,
    ) -> Vec<&'a ModuleDeclarations> {
        let extended = self.extends.iter().filter_map(|name| modules.get(name));
        extended.flat_map(|module| module.with_extended(modules)).chain([self]).collect()
    }

    /// The comment at the declaration of a mode lists its values: `Marks, \* "markers" or "colours"`.
    fn allowed_strings(&self, constant: &str) -> Vec<Value> {
        let mut comments = self.text.lines().filter_map(|line| line.split_once("\\*"));
        let declaration = comments.find(|(code, _)| code.trim().trim_end_matches(',') == constant);
        let quoted = declaration.into_iter().flat_map(|(_, comment)| comment.split('"').skip(1).step_by(2));
        quoted.map(Value::string).collect()
    }
}
