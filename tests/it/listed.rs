//! Every algorithm in the list of `core/lab/src/lib.rs` is tested by its own lab crate, and has mutants.
//!
//! No central test sweeps or model-checks all algorithms, because it would compile them all. So this test
//! reads the lab crates' sources.
use synod_lab::{ALGORITHM_NAMES, ALGORITHMS, Entry};

use crate::{
    architecture::outermost_crate,
    files::{File, files},
};

/// The lab crate of each of these families has the [`EXAMPLES`].
const MAIN_FAMILIES: [&str; 6] = ["raft", "paxos", "atomic-commit", "chain-replication", "crdt", "mapreduce"];

/// Each example is a file, with the functions that it must call for every algorithm of its family.
const EXAMPLES: [(&str, &[&str]); 4] = [
    ("faults", &["Sweep::new"]),
    ("stateright", &["scope_model"]),
    ("spec", &["check_spec_of", "validate_covering"]),
    ("traces", &["record_spans"]),
];

#[test]
fn the_list_spells_each_name_as_its_algorithm_does() {
    let names: Vec<_> = ALGORITHMS.iter().map(|entry| entry.name()).collect();
    assert_eq!(ALGORITHM_NAMES, names, "left: `list!` in core/lab/src/lib.rs, right: each `Algorithm::NAME`");
}

#[test]
fn every_algorithm_has_its_tests_and_mutants() {
    let Some(files) = files() else { return };
    let lacks = ALGORITHMS.iter().flat_map(|entry| lacks(files, entry));
    let lacks: Vec<_> = lacks.collect();
    assert!(lacks.is_empty(), "\n{}", lacks.join("\n"));
}

#[test]
fn a_missing_test_or_file_of_mutants_is_named() {
    let Some(files) = files() else { return };
    let without = |name: &str, text: &str| {
        let mut files = files.to_vec();
        files.iter_mut().for_each(|file| file.text = file.text.replace(text, ""));
        lacks(&files, ALGORITHMS.iter().find(|entry| entry.name() == name).unwrap()).join("\n")
    };
    assert!(without("abd", "sweep_holds::<Abd>").contains("call `sweep_holds::<Abd>`"));
    assert!(without("paxos", "Sweep::new::<Paxos>").contains("faults.rs must call `Sweep::new::<Paxos>`"));
    assert_eq!(without("multipaxos", "Sweep::new::<Paxos>"), "");
    assert!(without("2pc", "scopes_are_as_pinned").contains("`scopes_are_as_pinned::<Commit<TwoPhase>>`"));
    assert!(without("basic-raft", "scope_model").contains("`scope_model::<BasicRaft>`"));
    assert!(without("paxos", "[[mutant]]").contains("paxos/mutants/paxos.toml"));
    assert!(without("3pc", "\"3pc\"\n").contains("atomic-commit/mutants/3pc.toml"));
}

/// Returns a line for each thing that the algorithm lacks.
fn lacks(files: &[File], entry: &Entry) -> Vec<String> {
    let name = entry.name();
    let Some((folder, algorithm)) = find(files, name) else {
        return vec![format!(
            "{name}: its listing in core/lab/src/lib.rs leads to no `Entry::of::<…>` in a lab crate's lib.rs"
        )];
    };

    let mut lacks = Vec::new();
    for (tests, function) in required_calls(entry, folder) {
        let call = format!("{function}::<{algorithm}>(");
        let mut lines =
            files.iter().filter(|file| file.path.starts_with(&tests)).flat_map(|file| file.text.lines());
        if !lines.any(|line| line.contains(&call) && !line.trim_start().starts_with("//")) {
            lacks.push(format!("{name}: a test in {tests} must call `{function}::<{algorithm}>`"));
        }
    }

    // A file with the mutants of several algorithms names the algorithm in each mutant.
    let mutants = format!("{}/mutants/", outermost_crate(folder));
    let own = format!("{mutants}{name}.toml");
    let key = format!("\nalgorithm = \"{name}\"\n");
    let mut lists =
        files.iter().filter(|file| file.path.starts_with(&mutants) && file.text.contains("[[mutant]]"));
    if !lists.any(|file| file.path == own || file.text.contains(&key)) {
        lacks.push(format!("{name}: {own} must have a mutant"));
    }
    lacks
}

/// Returns the functions that the tests of an algorithm must call, each with its file or folder.
fn required_calls(entry: &Entry, lab_folder: &str) -> Vec<(String, &'static str)> {
    let tests = format!("{lab_folder}/tests/");
    let mut calls = vec![(tests.clone(), "sweep_reaches_every_goal")];
    if entry.check.is_some() {
        calls.extend([(tests.clone(), "smallest_scope_holds"), (tests.clone(), "scopes_are_as_pinned")]);
    }

    let family = outermost_crate(lab_folder);
    if !MAIN_FAMILIES.contains(&family) {
        calls.push((tests, "sweep_holds"));
        return calls;
    }

    // `chain-raft` has its own examples, so that the tests of the chain need not build Raft.
    let folder = if entry.name() == "chain-raft" { lab_folder.to_owned() } else { format!("{family}/lab") };
    for (example, functions) in EXAMPLES {
        let applies = match example {
            "stateright" => entry.check.is_some(),
            "spec" => entry.spec.is_some(),
            _ => true,
        };
        if applies {
            calls.extend(
                functions.iter().map(|function| (format!("{folder}/tests/it/{example}.rs"), *function)),
            );
        }
    }
    calls
}

/// Finds the folder of an algorithm's lab crate, and the algorithm's type as that crate writes it.
fn find<'a>(files: &'a [File], name: &str) -> Option<(&'a str, &'a str)> {
    let text = |path: &str| files.iter().find(|file| file.path == path).map(|file| file.text.as_str());
    let between = |text: &'a str, begin: &str, end: &str| Some(text.split_once(begin)?.1.split_once(end)?.0);
    // A family reads `"paxos" synod_paxos_lab [paxos, multi_paxos] "paxos" PAXOS, "multipaxos" MULTI_PAXOS;`.
    let (lab, listing) =
        between(text("core/lab/src/lib.rs")?, "\nlist! {", "\n}")?.split(';').find_map(|family| {
            let (head, algorithms) = family.split_once(']')?;
            let listing = algorithms.split_once(&format!("\"{name}\""))?.1.split(',').next()?.trim();
            Some((head.split_whitespace().find(|word| word.starts_with("synod_"))?, listing))
        })?;
    let folder = between(
        text("core/lab/Cargo.toml")?,
        &format!("\n{} = {{ path = \"../../", lab.replace('_', "-")),
        "\"",
    )?;
    let listing = text(&format!("{folder}/src/lib.rs"))?.split_once(&format!(" {listing}: Entry"))?.1;
    Some((folder, between(listing, "Entry::of::<", ">(")?))
}
