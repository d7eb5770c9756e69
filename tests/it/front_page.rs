//! The exports of `synod` and the overview of `Simulated` are written by hand. These tests keep them complete.
use synod_lab::ALGORITHMS;

/// Only the adapters of libraries set these members, so the overview leaves them out.
const INTERNAL: &[&str] = &["CAN_BE_CLONED", "TICK_AND_FLUSH"];

#[test]
fn synod_lists_its_exports() {
    for source in [
        include_str!("../../synod/src/lib.rs"),
        include_str!("../../synod/src/machine.rs"),
        include_str!("../../synod/src/node.rs"),
    ] {
        assert!(!code(source).contains('*'), "name each item, because a glob exports what nobody chose");
    }
}

#[test]
fn a_generated_test_can_name_each_algorithm() {
    let synod = code(include_str!("../../synod/src/lib.rs"));
    let (_, modules) = synod.split_once("pub use synod_lab::algorithms::{").expect("it lists the modules");
    let modules: Vec<_> = modules.split('}').next().unwrap_or_default().split(',').map(str::trim).collect();

    // The generator itself knows the path of basic-raft, whose type is in a private module.
    for entry in ALGORITHMS.iter().filter(|entry| entry.name() != "basic-raft") {
        let module = (entry.subject.type_path)().split("::").nth(1).expect("the type is in a module");
        assert!(modules.contains(&module), "add `{module}` to the algorithms in synod/src/lib.rs");
    }
}

#[test]
fn every_member_of_simulated_is_in_its_overview() {
    let source = include_str!("../../core/lab/core/src/simulated.rs");
    let (overview, rest) = source.split_once("\npub trait Simulated").expect("the trait is in this file");
    let body = rest.split("\n}\n").next().unwrap_or_default();
    let members =
        body.lines().filter_map(|line| line.strip_prefix("    fn ").or(line.strip_prefix("    const ")));
    let names: Vec<_> = members.filter_map(|rest| rest.split(|c| !is_in_word(c)).next()).collect();
    assert!(names.contains(&"request") && names.contains(&"FAULTS"), "{names:?}");
    let is_listed = |name: &&str| INTERNAL.contains(name) || overview.contains(&format!("(Self::{name})"));
    let missing: Vec<_> = names.into_iter().filter(|name| !is_listed(name)).collect();
    assert!(missing.is_empty(), "add {missing:?} to the table above the trait");
}

fn code(source: &str) -> String {
    source.lines().filter(|line| !line.trim_start().starts_with("//")).flat_map(|line| ["\n", line]).collect()
}

fn is_in_word(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}
