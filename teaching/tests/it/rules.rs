//! Each rule that a judge names is in the handout. The judges are not built here, so the tests read their
//! sources.
use std::{fs, path::Path};

use crate::{folder, lab};

/// Reads a file of this package, with one space for each run of white space.
fn read(path: impl AsRef<Path>) -> String {
    let text = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).unwrap();
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Returns the string literals of a source file that follow this text.
fn literals(path: &str, after: &str) -> Vec<String> {
    let literal = |rest: &str| Some(rest.trim_start().strip_prefix('"')?.split_once('"')?.0.to_owned());
    let literals: Vec<String> = read(path).split(after).filter_map(literal).collect();
    assert!(literals.len() >= 5, "{path} no longer has its rules after `{after}`");
    literals
}

#[test]
fn the_handout_of_a_project_has_each_rule_under_its_number() {
    for lab in ["paxos-project", "raft-project"] {
        let handout = read(format!("courses/{lab}/handout.md"));
        for rule in literals(&format!("courses/{lab}/rules.rs"), ": &str =") {
            assert!(handout.contains(&format!("* **{rule}.** ")), "{lab}: {rule}");
        }
    }
}

#[test]
fn the_readme_of_an_open_lab_has_each_rule_word_for_word() {
    let dir = folder("open-rules");
    let quoted = literals("open/judge/src/rules.rs", ": &str =");
    let tested =
        [": &str =", "schedule("].map(|after| literals("open/judge/src/schedules.rs", after)).concat();
    for (name, rules) in [("open-shards", quoted.clone()), ("open-raft", [quoted, tested].concat())] {
        assert_eq!(lab(&dir, &format!("start {name}")).0, Some(0));
        let readme = read(dir.join(name).join("README.md"));
        for rule in rules {
            assert!(readme.contains(&rule), "{name}: {rule}");
        }
    }
}
