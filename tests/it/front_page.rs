//! The documentation of `synod` sorts items into groups by hand. These tests notice an item that was added
//! and not sorted.

/// These items stay reachable, and the documentation of `synod` leaves them out on purpose.
const INTERNAL: &[&str] = &[
    "CAN_BE_CLONED",
    "TICK_AND_FLUSH",
    "__serde",
    "again",
    "commands",
    "context",
    "hot",
    "kv",
    "lecture",
    "Listing",
    "memory",
    "node_knobs",
    "protocol",
    "styles",
    "testing",
    "timeline",
];

#[test]
fn every_item_of_the_lab_is_in_a_group() {
    let lab = code(include_str!("../../lab/core/src/lib.rs"));
    let synod = code(include_str!("../../synod/src/lib.rs"));
    let items = lab
        .split("\npub ")
        .skip(1)
        .filter_map(|item| item.split([';', '\n']).next().zip(item.split(';').next()));
    let names =
        items.flat_map(|(line, item)| last_segments(if line.starts_with("mod ") { line } else { item }));
    let names: Vec<_> = names.filter(|name| !INTERNAL.contains(name)).collect();
    assert!(names.contains(&"Simulated") && names.contains(&"film"), "{names:?}");
    let shown: Vec<_> = synod.split(|c| !is_in_word(c)).collect();
    let missing: Vec<_> = names.into_iter().filter(|name| !shown.contains(name)).collect();
    assert!(missing.is_empty(), "add {missing:?} to a module of synod/src/lib.rs, or to INTERNAL");
}

#[test]
fn every_member_of_simulated_is_in_its_overview() {
    let source = include_str!("../../lab/core/src/simulated.rs");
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

/// Returns the names that a `mod` or `use` item declares: the last word of each of its paths.
fn last_segments(item: &str) -> impl Iterator<Item = &str> {
    let paths = item.split(',').filter(|path| !path.contains('*'));
    paths.filter_map(|path| path.rsplit(|c| !is_in_word(c)).find(|word| !word.is_empty()))
}

fn code(source: &str) -> String {
    source.lines().filter(|line| !line.trim_start().starts_with("//")).flat_map(|line| ["\n", line]).collect()
}

fn is_in_word(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}
