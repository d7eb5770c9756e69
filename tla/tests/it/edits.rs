//! Mutation tests of the TLA+ specs: each edit in an `edits.toml` violates the properties that it names, and
//! each property can be violated.
use std::collections::BTreeSet;

use insta::assert_snapshot;
use synod_tests_child::redacted;
use synod_tla::{Edit, Engine, Model, SpecDir, When};

use crate::models::{checkout_specs, errors_of_parallel_checks};

/// These say what the variables and constants are, and promise nothing.
const WELL_FORMEDNESS_PROPERTIES: &[&str] = &["TypeOK", "QuorumsIntersect", "ConfigsIntersect"];

/// An edit is checked by the engine that checks its model, so `scripts/tlc` has the others.
#[test]
#[ignore = "slow"]
fn each_wrong_edit_of_a_spec_is_noticed() {
    let specs = checkout_specs();
    let when = |edit: &Edit| specs.model(&edit.model).expect(&edit.what).when;
    let mut edits = Edit::all(&specs).expect("the lists of edits");
    for edit in &edits {
        assert_ne!(when(edit), When::Asked, "{}: CI does not check {}", edit.what, edit.model);
    }
    edits.retain(|edit| when(edit) == When::Test);
    assert!(!edits.is_empty());
    let errors = errors_of_parallel_checks(&edits, |edit| {
        match &edit.unnoticed_by(&specs, Engine::TlaChecker).map_err(|error| error.to_string())?[..] {
            [] => Ok(()),
            holding => Err(format!("{}: {holding:?} of {} hold all the same", edit.what, edit.model)),
        }
    });
    assert!(errors.is_empty(), "\n{errors}");
}

#[test]
fn an_edit_that_does_no_harm_or_does_not_fit_is_reported() {
    let specs = checkout_specs();
    let harmless = Edit {
        what: "the same in other words".into(),
        model: "atomic-commit/MCTCommit.small".into(),
        breaks: "Agreement".into(),
        also: Vec::new(),
        file: "atomic-commit/TCommit.tla".into(),
        replace: "/\\ CanCommit".into(),
        by: "/\\ ~~CanCommit".into(),
    };
    assert_eq!(harmless.unnoticed_by(&specs, Engine::TlaChecker).expect("a verdict"), ["Agreement"]);
    let mut errors = Vec::new();
    for edit in [
        Edit { replace: "CanCommit".into(), ..harmless.clone() },
        Edit { breaks: "Peace".into(), ..harmless.clone() },
        Edit { model: "atomic-commit/MCTCommit.wit_commits".into(), ..harmless.clone() },
    ] {
        errors.push(redacted(
            &edit.unnoticed_by(&specs, Engine::TlaChecker).expect_err("it does not fit").to_string(),
        ));
    }
    assert_snapshot!(errors.join("\n"), @"
    [dir]/edits.toml: the same in other words: the text to replace occurs 2 times in atomic-commit/TCommit.tla; it must occur once
    [dir]/edits.toml: the same in other words: atomic-commit/MCTCommit.small does not check Peace
    [dir]/edits.toml: the same in other words: atomic-commit/MCTCommit.wit_commits breaks without the edit, too; name a model that holds
    ");
}

/// A property that nothing breaks may be a tautology.
#[test]
#[ignore = "slow"]
fn every_property_is_broken_by_a_bug_or_by_an_edit() {
    let specs = checkout_specs();
    let mut broken = BTreeSet::new();
    for model in specs.models().iter().filter(|model| model.when != When::Asked) {
        broken.extend(model.breaks.iter().map(|property| qualified_name(&specs, model, property)));
    }
    for edit in Edit::all(&specs).expect("the lists of edits") {
        let model = specs.model(&edit.model).expect(&edit.what);
        broken.extend(edit.properties().map(|property| qualified_name(&specs, model, property)));
    }
    let mut checked = BTreeSet::new();
    for model in specs.models() {
        let properties = specs.properties(model).expect("its cfg can be read");
        let guarantees =
            properties.iter().filter(|property| !WELL_FORMEDNESS_PROPERTIES.contains(&property.as_str()));
        checked.extend(guarantees.map(|property| qualified_name(&specs, model, property)));
    }
    let unbroken: Vec<_> = checked.difference(&broken).collect();
    assert!(unbroken.is_empty(), "give each an edit in edits.toml, or a model bug_…: {unbroken:#?}");
}

/// Several specs of a folder have an `Agreement`, so a property goes by the modules of the model that define
/// its name.
fn qualified_name(specs: &SpecDir, model: &Model, property: &str) -> String {
    let defines =
        |line: &str| line.strip_prefix(property).is_some_and(|rest| rest.trim_start().starts_with("=="));
    let modules = specs.modules(model).expect("a spec can be read").into_iter();
    let defining: Vec<_> =
        modules.filter(|(_, text)| text.lines().any(defines)).map(|(name, _)| name).collect();
    format!("{}: {property} of {}", model.algorithm(), defining.join(", "))
}
