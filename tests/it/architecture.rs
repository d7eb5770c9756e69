//! Which crate may depend on which.
//!
//! Algorithms and harnesses never depend on each other. They share `protocol`, and the lab crates put them
//! together. That is why a model checker, a simulator and a real runtime can all run the same source of an
//! algorithm. A harness is what drives nodes, and a family is a group of related algorithms with one lab
//! crate.
//!
//! Crates are named here without `synod-`: `raft-lab` is the package `synod-raft-lab`, in the folder
//! `raft/lab`.
//!
//! # Why the crates are divided this way
//!
//! - Sessions, quorums and `by_hand` are in `protocol`, because a crate for each would add a dependency to
//!   every algorithm. `StateMachine::interferes` serves only CRAQ, but elsewhere it would need a wrapper
//!   around every application.
//! - `linearizability` only re-exports. `isolation` calls the search, so holding both would form a cycle.
//! - `mapreduce-files` depends on an algorithm, because it must know what a map task is. Inside `lab` it
//!   would build with every algorithm.
//! - `byzantine` needs `sha2` and `serde_json`. A Byzantine node may look for collisions, and signed digests
//!   stay on disk, while Rust's `Hash` changes between compilers.
//! - `raft` needs `serde_json`, because its messages are generic only over the command, so a snapshot travels
//!   as text. A snapshot holds a user's state, so `raft` reads it back with `protocol-codec` before using it.
//! - basic-raft is in an adapter crate, because it imports the same prelude as a user's algorithm, and that
//!   includes the harnesses.
use serde::Deserialize;
use synod_tests_child::Program;

use crate::files::root;

/// What one crate may depend on.
struct Rule {
    name: &'static str,
    /// Crates of this repository, by name or as one of the groups [`PARTS`] and [`FAMILY_LABS`].
    ours: &'static [&'static str],
    /// Crates from elsewhere. [`ANY`] allows all but the [`RESERVED`] ones.
    others: &'static [&'static str],
    why: &'static str,
}

/// The crates below the lab, such as algorithms and harnesses: all whose rule names no group, except
/// `lab-core`.
const PARTS: &str = "(parts)";
/// The lab crates of the families of algorithms, whose names end in `-lab`.
const FAMILY_LABS: &str = "(family labs)";

const ANY: &[&str] = &["*"];
/// A crate with one of these lists must be `no_std`.
const SERDE: &[&str] = &["serde"];
const SERDE_AND_JSON: &[&str] = &["serde", "serde_json"];
const SERDE_JSON_AND_SHA: &[&str] = &["serde", "serde_json", "sha2"];

/// The rule for a crate that [`RULES`] does not name. A new algorithm therefore needs no line.
const ALGORITHM: Rule = rule(
    "",
    &["protocol", "vector-clock", "quorum-hashing", "rpc-policies"],
    SERDE,
    "an algorithm uses no harness, no lab crate and no other algorithm (a crate of another kind needs a line in RULES)",
);

/// The rule for every crate of [`FAMILY_LABS`]. One may build on another, as a chain with Raft for its master
/// does.
const FAMILY_LAB: Rule = rule(
    "",
    &[PARTS, "lab-core", FAMILY_LABS],
    ANY,
    "a family's lab crate is below the list of algorithms and the program",
);

const RULES: &[Rule] = &[
    // Foundations.
    rule("cli-shell", &[], &["glob"], "every crate that prints a command uses it"),
    rule("cli-encoding", &[], &["encoding_rs"], "every crate that opens a user's text file uses it"),
    rule("protocol-derive", &[], &["proc-macro2", "quote", "syn"], "serde's derive builds these anyway"),
    rule(
        "protocol-codec",
        &[],
        SERDE_AND_JSON,
        "the log and Raft's snapshots share the encoding, so it knows neither",
    ),
    rule(
        "protocol",
        &["protocol-derive"],
        SERDE,
        "it has only its macros below it, so that all may depend on it",
    ),
    rule(
        "linearizability-histories",
        &["cli-shell"],
        &["serde", "serde_json", "thiserror"],
        "it reads histories, and judges none",
    ),
    rule(
        "linearizability-core",
        &["linearizability-histories"],
        &["serde", "serde_json", "thiserror"],
        "the search knows no weaker model and no transaction",
    ),
    rule(
        "linearizability-isolation",
        &["linearizability-histories", "linearizability-core"],
        &["thiserror"],
        "weaker models and transactions build on the search",
    ),
    rule(
        "linearizability",
        &["linearizability-histories", "linearizability-core", "linearizability-isolation"],
        &[],
        "it judges histories of any store, also of those that were not made here",
    ),
    rule("protocol-harness", &[], &[], "every harness may use it, so it knows none"),
    rule("vector-clock", &[], SERDE, "clocks are plain values"),
    rule("quorum-hashing", &["protocol"], SERDE, "it has plain functions, with the hash of `protocol`"),
    rule("rpc-policies", &["protocol"], SERDE, "policies are plain values, with the time of `protocol`"),
    rule(
        "runtime-log",
        &["protocol-codec"],
        &["crc32c", "serde", "serde_json", "thiserror"],
        "the simulator and real nodes share the log, so it knows neither",
    ),
    // Algorithms and applications that differ from `ALGORITHM`.
    rule(
        "raft",
        &["protocol", "protocol-codec"],
        SERDE_AND_JSON,
        "it is an algorithm, whose snapshots are JSON",
    ),
    rule(
        "byzantine",
        &["protocol"],
        SERDE_JSON_AND_SHA,
        "it is an algorithm, whose digests are SHA-256 of JSON",
    ),
    rule(
        "crdt",
        &["protocol", "protocol-codec", "vector-clock"],
        SERDE,
        "it is an algorithm, whose check of the laws saves a document as real nodes do",
    ),
    rule(
        "text",
        &["vector-clock", "crdt"],
        &["flate2", "ropey", "serde", "thiserror"],
        "its names are Lamport stamps, and its tests compare it with the plain sequence of `crdt`",
    ),
    rule(
        "kv",
        &["protocol", "linearizability"],
        &["serde", "sha2"],
        "it is an application, with its sequential model",
    ),
    rule("storage", &["runtime-log"], &["thiserror"], "the LSM tree needs only files and frames"),
    // Harnesses.
    rule(
        "storage-crash",
        &["protocol-harness", "runtime-log"],
        &[],
        "it tests any storage code, and knows no LSM tree",
    ),
    rule("simulator", &["protocol", "protocol-harness", "linearizability", "runtime-log"], ANY, HARNESS),
    rule("model-check", &["protocol", "protocol-harness"], ANY, HARNESS),
    rule(
        "runtime-driver",
        &["protocol", "runtime-log"],
        &["rand", "serde", "serde_json"],
        "parts of it are compiled for each algorithm, so it has no socket",
    ),
    rule(
        "runtime",
        &["protocol", "rpc-policies", "runtime-log", "runtime-driver", "cli-encoding"],
        ANY,
        HARNESS,
    ),
    rule("telemetry", &["protocol"], ANY, HARNESS),
    rule("tla", &["cli-shell", "cli-encoding"], ANY, "specs know no code; the lab crates connect the two"),
    // Tools.
    rule("film", &["protocol", "telemetry"], ANY, "it draws a trace file, and knows no algorithm"),
    rule(
        "mapreduce-files",
        &["protocol", "mapreduce", "cli-encoding"],
        ANY,
        "it is a harness for this one algorithm",
    ),
    rule(
        "atomic-commit-coordinator",
        &["protocol", "atomic-commit", "runtime-log"],
        &["serde", "thiserror"],
        "applications embed it, so it has only the protocol and a log",
    ),
    rule(
        "lab-programs",
        &[],
        &["nix", "seccompiler", "serde_json"],
        "it runs any program, and knows no workload",
    ),
    rule(
        "lab-maelstrom",
        &[
            "protocol",
            "protocol-harness",
            "lab-programs",
            "linearizability",
            "model-check",
            "telemetry",
            "film",
            "cli-shell",
            "cli-encoding",
        ],
        ANY,
        "its nodes are other programs, so it builds without any algorithm",
    ),
    rule(
        "concurrency-nets",
        &[],
        &["roxmltree", "serde_json"],
        "it reads a trace as plain JSON, and knows no algorithm",
    ),
    rule("concurrency-pi", &[], &[], "the calculus needs no other crate"),
    rule("teaching-pointer", &[], &[], "a course lab's given code depends on it, and must build quickly"),
    rule("teaching-sources", &[], ANY, "it copies crates as files, and every build of the program has it"),
    rule(
        "teaching",
        &["teaching-sources", "cli-shell", "cli-encoding"],
        ANY,
        "it reads source text and starts Cargo, and so builds in seconds",
    ),
    rule("teaching-open-judge", &["lab-maelstrom"], ANY, "it sees a submission only as a program"),
    rule("protocol-tests", &[], &[], "it has only tests"),
    rule("protocol-codec-tests", &[], &[], "it has only tests"),
    rule("model-check-tests", &[], &[], "it has only tests"),
    rule("simulator-tests", &[], &[], "it has only tests"),
    rule("tla-tests", &[], &[], "it has only tests"),
    rule("tests-child", &[], &[], "the tests of any crate may use it, so it must build quickly"),
    // The lab, and what builds on it.
    rule(
        "lab-core",
        &[
            "protocol",
            "protocol-codec",
            "protocol-derive",
            "linearizability",
            "vector-clock",
            "kv",
            "simulator",
            "model-check",
            "telemetry",
            "runtime-driver",
            "film",
            "cli-shell",
        ],
        ANY,
        "the generic lab names no algorithm, so an edit to an algorithm does not compile it again",
    ),
    rule("lab-checks", &[PARTS, "lab-core"], ANY, "the shared tests are generic"),
    rule("lab-library", &[PARTS, "lab-core"], ANY, "it hosts any library, and names no algorithm"),
    rule("lab", &["lab-core", FAMILY_LABS], &[], "it has only the list of algorithms"),
    rule(
        "teaching-judge",
        &[PARTS, "lab-core", "lab", "cli-debugger", "cli-debugger-server"],
        ANY,
        "it judges with the library, and knows no program",
    ),
    rule(
        "cli-debugger",
        &[PARTS, "lab-core"],
        &["serde_json"],
        "it also runs in a browser, so it has no socket",
    ),
    rule("cli-debugger-server", &[PARTS, "cli-debugger"], &["tiny_http"], "each lab's project builds it"),
    rule(
        "cli-logs",
        &["lab-core"],
        ANY,
        "it is optimised, and would reuse the unoptimised code of the subcommands",
    ),
    rule("cli-lessons", &[PARTS, "lab-core", "cli-debugger"], ANY, "it takes the algorithms at run time"),
    rule(
        "cli-course",
        &[PARTS, "lab-core", "cli-debugger", "cli-lessons"],
        ANY,
        "it takes the algorithms at run time",
    ),
    rule(
        "cli-verbs",
        &[PARTS, "lab-core", "cli-debugger", "cli-debugger-server", "cli-lessons", "cli-course", "cli-logs"],
        ANY,
        "the subcommands take the list of algorithms at run time, so they compile beside the lab crates",
    ),
    rule("cli", &[PARTS, "lab", "cli-verbs"], ANY, "the program hands the list to the subcommands"),
    rule(
        "synod",
        &[PARTS, FAMILY_LABS, "lab", "lab-library", "cli"],
        ANY,
        "it has the library and the program under one name",
    ),
    rule("examples-bank", &["synod"], ANY, "it has only what a user has"),
    rule("tests", &[PARTS, "lab", "cli", "synod"], ANY, "the tests run what users run"),
    rule("xtask", &[PARTS], ANY, "it starts other programs, and needs none of them to be built"),
];

const HARNESS: &str = "a harness drives any node, and knows no algorithm and no other harness";

/// What the tests of a crate may use beyond its rule. `*` stands for every crate.
const IN_TESTS: &[(&str, &[&str])] = &[
    // Any crate's tests may run it with the key–value store, and judge the history.
    ("*", &["protocol", "linearizability", "kv", "tests-child"]),
    // Their examples use the library as a user does. Its default features build no algorithm.
    (FAMILY_LABS, &["lab-checks", "synod"]),
    // These crates have no lab crate, and check their specs themselves.
    ("vector-clock", &["tla"]),
    ("linearizability", &["tla"]),
    // One unit test needs the steps of some node.
    ("lab-core", &["raft"]),
    ("storage", &["storage-crash"]),
    ("protocol-codec-tests", &["protocol-codec"]),
    ("model-check-tests", &["model-check"]),
    ("simulator-tests", &["simulator", "protocol-harness", "runtime-log"]),
    // The tests of spans need runs with faults.
    ("telemetry", &["simulator"]),
    // These tests need runs of real algorithms.
    ("tla-tests", &[PARTS, "lab", "lab-checks"]),
    ("cli-debugger", &["lab"]),
    ("cli-verbs", &["lab"]),
    ("tests", &["lab-checks"]),
    ("examples-bank", &[PARTS]),
];

/// These crates are not published, so only tests may use them.
const ONLY_FOR_TESTS: &[&str] = &["tests-child", "lab-checks"];

/// Only these crates may depend on a crate of this name, or on one whose name begins with it and a hyphen.
/// That holds for tests too.
const RESERVED: &[(&str, &[&str], &str)] = &[
    (
        "tokio",
        &["runtime", "telemetry", "examples-bank"],
        "only the runtime, the exporter and their users have sockets",
    ),
    ("tonic", &["runtime", "telemetry"], "only the runtime and the exporter speak gRPC"),
    (
        "opentelemetry",
        &["telemetry", "runtime", "examples-bank"],
        "a client continues its caller's trace, and all other crates describe a run by its steps",
    ),
    (
        "stateright",
        &["model-check", "model-check-tests", "synod", "vector-clock", "linearizability"],
        "only `model-check` and the tests of plain values call it, and `synod` re-exports it",
    ),
];

/// Creates a rule from the name of a crate, the crates of this repository and from elsewhere that it may use,
/// and the reason.
const fn rule(
    name: &'static str,
    ours: &'static [&'static str],
    others: &'static [&'static str],
    why: &'static str,
) -> Rule {
    Rule { name, ours, others, why }
}

#[test]
fn every_dependency_is_allowed() {
    let packages = packages();
    let edges: Vec<_> = packages.iter().flat_map(Package::edges).collect();
    assert!(edges.len() > 30, "cargo metadata showed only {} dependencies", edges.len());
    let describe = |edge: &Edge<'_>| Some(format!("{} -> {}: {}", edge.from, edge.to, breach(edge)?));
    let breaches: Vec<_> = edges.iter().filter_map(describe).collect();
    assert!(
        breaches.is_empty(),
        "{}\nto allow a new dependency, change its rule in tests/it/architecture.rs, and give the reason there",
        breaches.join("\n")
    );
    for Rule { name, .. } in RULES {
        let exists = packages.iter().any(|package| short(&package.name) == Some(name));
        assert!(exists, "there is a rule for {name}, and no such crate");
    }
}

#[test]
fn each_kind_of_wrong_dependency_is_refused() {
    let bad = [
        ("synod-protocol -> synod-linearizability", "`protocol` uses nothing"),
        ("synod-raft -> synod-simulator", "an algorithm and a harness"),
        ("synod-raft -> synod-kv", "outside its tests"),
        ("synod-raft -> synod-paxos", "two algorithms"),
        ("synod-paxos => synod-raft", "two algorithms, in tests"),
        ("synod-raft => synod-simulator", "an algorithm and a harness, in tests"),
        ("synod-simulator -> synod-telemetry", "two harnesses"),
        ("synod-simulator => synod-raft", "a harness and an algorithm, in tests"),
        ("synod-telemetry -> synod-kv", "a harness and the application"),
        ("synod-lab -> synod-cli", "the library and the program"),
        ("synod-cli -> synod", "the program and the crate that re-exports it"),
        ("synod-cli -> synod-xtask", "two programs"),
        ("synod-xtask => synod-cli", "two programs, in tests"),
        ("synod-tests => synod-xtask", "the tests and a tool that starts them"),
        ("synod-simulator => synod-lab", "a harness and the library, in tests"),
        ("synod-raft -> rand", "chance in an algorithm"),
        ("synod-protocol -> thiserror", "more than `protocol` needs"),
        ("synod-simulator -> tokio", "a runtime in the simulator"),
        ("synod-cli -> tokio-stream", "a part of a reserved name"),
        ("synod-simulator -> opentelemetry-proto", "a name that is reserved for another crate"),
        ("synod-cli => stateright", "a reserved name, in tests"),
        ("synod-vector-clock -> stateright", "a reserved name, outside the tests that may use it"),
        ("synod-film -> synod-raft", "a picture for one algorithm"),
        ("synod-tla -> synod-raft", "a spec and the code that it is about"),
        ("synod-tla -> synod-lab", "a spec and the lab, outside its tests"),
        ("synod-tla => synod-cli", "a spec and the program"),
        ("synod-raft => tokio", "a reserved name, in an algorithm's tests"),
        ("synod-gossip -> synod-simulator", "a new algorithm and a harness"),
        ("synod-gossip -> rand", "chance in a new algorithm"),
        ("synod-raft -> synod-gossip", "an algorithm and a new one"),
        ("gossip -> serde", "a package without the prefix"),
        ("synod-gossip => synod-gossip-lab", "an algorithm and its lab crate, in tests"),
        ("synod-gossip => synod-lab-core", "an algorithm and the generic lab, in tests"),
        ("synod-gossip => synod-lab-checks", "an algorithm and the shared tests"),
        ("synod-lab-core -> synod-raft", "the generic lab and an algorithm"),
        ("synod-lab-core -> synod-gossip", "the generic lab and a new algorithm"),
        ("synod-lab-core => synod-raft-lab", "the generic lab and a lab crate, in tests"),
        ("synod-cli-verbs -> synod-lab", "the subcommands and the list"),
        ("synod-cli-verbs -> synod-raft-lab", "the subcommands and a lab crate"),
        ("synod-gossip-lab => synod-lab", "one family's tests would compile all families"),
        ("synod-gossip-lab -> synod-lab-checks", "an unpublished crate, outside tests"),
        ("synod-cli -> synod-tests-child", "an unpublished crate, outside tests"),
        ("synod-cli -> synod-lab-library", "the program would compile the harnesses once more"),
        ("synod-lab -> synod-raft", "the list and an algorithm without its lab crate"),
    ];
    for (edge, why) in bad {
        assert!(breach(&parse(edge)).is_some(), "{edge} is allowed: {why}");
    }
    let good = [
        "synod-raft -> synod-protocol",
        "synod-raft -> serde",
        "synod-raft => synod-kv",
        "synod-raft => proptest",
        "synod-simulator -> rand",
        "synod-telemetry => tokio-stream",
        "synod-telemetry -> opentelemetry",
        "synod-tests => synod-raft",
        "synod-tla-tests => synod-lab",
        "synod-cli -> tokiology",
        "synod-cli-verbs => synod-lab",
        // A new family needs no line in the rules.
        "synod-gossip -> synod-protocol",
        "synod-gossip -> synod-vector-clock",
        "synod-gossip-lab -> synod-gossip",
        "synod-gossip-lab -> synod-simulator",
        "synod-gossip-lab -> synod-lab-core",
        "synod-gossip-lab -> synod-raft-lab",
        "synod-gossip-lab => synod-lab-checks",
        "synod-lab -> synod-gossip-lab",
    ];
    for edge in good {
        assert_eq!(breach(&parse(edge)), None, "{edge}");
    }
}

struct Edge<'a> {
    from: &'a str,
    to: &'a str,
    in_tests: bool,
}

/// Reads `a -> b`, or `a => b` if only the tests of a use b.
fn parse(edge: &str) -> Edge<'_> {
    let in_tests = edge.contains(" => ");
    let (from, to) = edge.split_once(if in_tests { " => " } else { " -> " }).expect("an arrow");
    Edge { from, to, in_tests }
}

#[derive(Deserialize)]
struct Package {
    name: String,
    dependencies: Vec<Dependency>,
}

#[derive(Deserialize)]
struct Dependency {
    name: String,
    kind: Option<String>,
}

impl Package {
    /// A crate depends on itself only to turn on a feature for its tests, so that dependency is left out.
    fn edges(&self) -> impl Iterator<Item = Edge<'_>> {
        self.dependencies.iter().filter(|it| it.name != self.name).map(|it| Edge {
            from: &self.name,
            to: &it.name,
            in_tests: it.kind.as_deref() == Some("dev"),
        })
    }
}

/// The packages of the workspace, as their manifests declare them. Cargo resolves, downloads and writes
/// nothing for this.
fn packages() -> Vec<Package> {
    #[derive(Deserialize)]
    struct Metadata {
        packages: Vec<Package>,
    }
    let mut cargo = Program::new(env!("CARGO"));
    let output =
        cargo.args(["metadata", "--no-deps", "--offline", "--format-version=1"]).current_dir(root()).output();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice::<Metadata>(&output.stdout).expect("Cargo prints its metadata").packages
}

/// Says why a dependency is not allowed.
fn breach(edge: &Edge<'_>) -> Option<String> {
    let Some(from) = short(edge.from) else {
        return Some("the name of a package of this repository begins with synod-".into());
    };
    let rule = rule_of(from);
    if let Some(to) = short(edge.to) {
        if ONLY_FOR_TESTS.contains(&to) && !ONLY_FOR_TESTS.contains(&from) && !edge.in_tests {
            return Some("only tests may use this crate".into());
        }
        let in_tests = IN_TESTS.iter().filter(|(whose, _)| edge.in_tests && is_in(from, whose));
        let mut allowed = rule.ours.iter().chain(in_tests.flat_map(|(_, more)| *more));
        return (!allowed.any(|group| is_in(to, group))).then(|| rule.why.to_owned());
    }
    let is_part_of =
        |name: &str| edge.to.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'));
    if let Some((name, owners, why)) = RESERVED.iter().find(|(name, ..)| is_part_of(name))
        && !owners.contains(&from)
    {
        return Some(format!("only {owners:?} may name {name}: {why}"));
    }
    let allowed = edge.in_tests || rule.others == ANY || rule.others.contains(&edge.to);
    (!allowed).then(|| format!("{from} needs no more than {:?}", rule.others))
}

/// The name of a package in the rules, if it belongs to this repository.
fn short(package: &str) -> Option<&str> {
    if package == "synod" { Some(package) } else { package.strip_prefix("synod-") }
}

fn rule_of(name: &str) -> &'static Rule {
    let by_pattern = if is_in(name, FAMILY_LABS) { &FAMILY_LAB } else { &ALGORITHM };
    RULES.iter().find(|rule| rule.name == name).unwrap_or(by_pattern)
}

fn is_in(name: &str, group: &str) -> bool {
    match group {
        "*" => true,
        FAMILY_LABS => name.ends_with("-lab"),
        PARTS => name != "lab-core" && !rule_of(name).ours.iter().any(|it| [PARTS, FAMILY_LABS].contains(it)),
        _ => name == group,
    }
}

/// Whether the crate in this folder must be `no_std`, so that the compiler keeps clocks, threads, sockets and
/// files out of it.
pub(crate) fn is_pure(folder: &str) -> bool {
    [SERDE, SERDE_AND_JSON, SERDE_JSON_AND_SHA]
        .contains(&rule_of(&without_group(folder).replace('/', "-")).others)
}

/// `core` and `subjects` only group crates, and are no part of their names.
pub(crate) fn without_group(path: &str) -> &str {
    path.strip_prefix("core/").or(path.strip_prefix("subjects/")).unwrap_or(path)
}

/// Returns the folder of the outermost crate that has this path: `subjects/rpc` for `subjects/rpc/lab/src`.
pub(crate) fn outermost_crate(path: &str) -> &str {
    let below = without_group(path).split_once('/').map_or(0, |(_, below)| below.len() + 1);
    &path[..path.len() - below]
}
