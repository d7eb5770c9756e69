//! Which crate may know which: four floors, and edges strictly down.
//!
//! Floor 1 (algorithms) and floor 2 (harnesses) never meet, and no two crates of one floor do: they meet
//! on floor 3, through `protocol`. That is what lets one source of an algorithm be driven by a model
//! checker, a simulator and a real runtime.
use cargo_metadata::{DependencyKind, MetadataCommand};

/// A crate of this repository, by its folder; its package is `synod-<folder>`, or `synod` in the folder of that name. A folder within
/// another is written with a hyphen.
struct Room {
    folder: &'static str,
    /// Crates of this repository that it may depend on.
    knows: Knows,
    /// Crates from elsewhere that it may depend on; `ANY` allows all but the [`RESERVED`] ones.
    needs: &'static [&'static str],
    why: &'static str,
}

enum Knows {
    Only(&'static [&'static str]),
    /// All that is not itself on floor 3, and these compositions.
    EverythingBelowAnd(&'static [&'static str]),
}
use Knows::{EverythingBelowAnd, Only};

const ANY: &[&str] = &["*"];
/// Both work without `std`.
const PURE_WITH_JSON: &[&str] = &["serde", "serde_json"];

/// Every crate but the plain algorithms: one that is not here is judged as an [`ALGORITHM`], and so a new algorithm needs no line.
const HOUSE: &[Room] = &[
    // floor 0
    room("protocol", Only(&[]), &["serde"], "depends on no other crate, so that all may depend on it"),
    room(
        "linearizability-histories",
        Only(&[]),
        &["serde", "serde_json", "thiserror"],
        "reads histories, and judges none",
    ),
    room(
        "linearizability-core",
        Only(&["linearizability-histories"]),
        &["serde", "serde_json", "thiserror"],
        "the search knows no weaker model and no transaction",
    ),
    room(
        "linearizability-isolation",
        Only(&["linearizability-histories", "linearizability-core"]),
        &["thiserror"],
        "weaker models and transactions build on the search",
    ),
    room(
        "linearizability",
        Only(&["linearizability-histories", "linearizability-core", "linearizability-isolation"]),
        &[],
        "judges histories of any store, also of those that were not made here",
    ),
    room("vector-clock", Only(&[]), &["serde"], "plain values"),
    room("quorum-hashing", Only(&["protocol"]), &[], "plain functions, with the hash of `protocol`"),
    room(
        "runtime-log",
        Only(&[]),
        &["serde", "serde_json", "thiserror"],
        "the simulator and real nodes share the log, so it knows neither",
    ),
    // floor 1
    room("raft", Only(&["protocol"]), PURE_WITH_JSON, "an algorithm, whose snapshots are JSON"),
    room("broadcast", Only(&["protocol", "vector-clock"]), &["serde"], "causal order is a vector clock"),
    room("crdt", Only(&["protocol", "vector-clock"]), &["serde"], "a CRDT's context is a vector clock"),
    room(
        "text",
        Only(&["vector-clock", "crdt"]),
        &["flate2", "ropey", "serde", "thiserror"],
        "names are Lamport stamps, and tests hold it to the plain sequence of `crdt`",
    ),
    room(
        "kv",
        Only(&["protocol", "linearizability"]),
        &["serde", "sha2"],
        "an application, and its sequential model",
    ),
    room(
        "mapreduce",
        Only(&["protocol"]),
        &["serde"],
        "an algorithm, which has a name here for `mapreduce-files`",
    ),
    room(
        "quorum",
        Only(&["protocol", "vector-clock", "quorum-hashing"]),
        &["serde"],
        "Dynamo's versions are dotted sets, and its keys lie on a ring",
    ),
    // floor 2
    room(
        "simulator",
        Only(&["protocol", "linearizability", "runtime-log"]),
        ANY,
        "a run ends with a verdict on its history",
    ),
    room("model-check", Only(&["protocol"]), ANY, HARNESS),
    room(
        "runtime-driver",
        Only(&["protocol", "runtime-log"]),
        &["serde_json"],
        "it is compiled for each algorithm, and so has no socket",
    ),
    room("runtime", Only(&["protocol", "runtime-log", "runtime-driver"]), ANY, HARNESS),
    room("telemetry", Only(&["protocol"]), ANY, HARNESS),
    room("tla", Only(&[]), ANY, "specs know no code; what binds them to it is a composition"),
    // floor 3
    room(
        "film",
        Only(&["protocol", "telemetry"]),
        ANY,
        "it draws what a trace file says, and so knows the file and no algorithm",
    ),
    room(
        "mapreduce-files",
        Only(&["protocol", "mapreduce"]),
        ANY,
        "real files are a harness of this one algorithm, and know no other",
    ),
    room("lab", EverythingBelowAnd(&["film"]), ANY, "the library of compositions knows no program"),
    room("teaching-pointer", Only(&[]), &[], "given code depends on it, and must not wait for more to build"),
    room(
        "teaching-judge",
        EverythingBelowAnd(&["lab"]),
        ANY,
        "it judges with the library, and knows no program",
    ),
    room("teaching", Only(&[]), ANY, "it reads source text and starts Cargo, and so builds in seconds"),
    room("cli", EverythingBelowAnd(&["lab"]), ANY, "the program prints what the library does"),
    room("synod", EverythingBelowAnd(&["lab", "cli"]), ANY, "the library and the program under one name"),
    room("tests", EverythingBelowAnd(&["lab", "cli", "synod"]), ANY, DRIVES_THE_SAME),
    room("bench", EverythingBelowAnd(&["lab", "cli", "synod"]), ANY, DRIVES_THE_SAME),
    room("fuzz", EverythingBelowAnd(&["lab"]), ANY, DRIVES_THE_SAME),
    room(
        "xtask",
        EverythingBelowAnd(&[]),
        ANY,
        "it starts other programs, and needs none of them to be built",
    ),
];

const ALGORITHM: Room = room(
    "",
    Only(&["protocol"]),
    &["serde"],
    "an algorithm knows only `protocol`: no harness, no other algorithm (a crate of another kind needs a line in HOUSE)",
);
const HARNESS: &str = "a harness drives any node and knows none";
const DRIVES_THE_SAME: &str = "tests and benches drive the very compositions that users run";

/// A crate's own tests may also run it with the application and judge its history: that makes no edge
/// for those who use it. They stay within floor 0 otherwise; what needs an algorithm *and*
/// a harness is a test of floor 3.
const ALSO_IN_TESTS: &[&str] = &["protocol", "linearizability", "kv"];

/// Crates whose tests hold runs of the real code to what the crate says: these tests drive the library, as `tests` does.
const COMPOSES_IN_TESTS: &[&str] = &["tla"];

/// Names, and whatever begins with them and a hyphen, that only these crates may say, in any section.
const RESERVED: &[(&str, &[&str], &str)] = &[
    ("tokio", &["runtime", "telemetry"], "sockets and threads are the runtime's, and the exporter's"),
    ("tonic", &["runtime", "telemetry"], "gRPC is the runtime's, and the exporter's"),
    ("opentelemetry", &["telemetry"], "everyone else speaks in steps"),
    ("stateright", &["model-check"], "the model checker can be changed in one place"),
    ("tla-checker", &["tla"], "two engines check the specs, and others see neither"),
];

const fn room(folder: &'static str, knows: Knows, needs: &'static [&'static str], why: &'static str) -> Room {
    Room { folder, knows, needs, why }
}

#[test]
fn every_edge_goes_down_and_is_on_the_list() {
    let edges = edges_of_this_repository();
    assert!(edges.len() > 30, "cargo metadata showed only {} edges", edges.len());
    let breaches = breaches(&edges);
    assert!(
        breaches.is_empty(),
        "{}\nargue for a new edge in docs/decisions.md, and change the list in the same commit",
        breaches.join("\n")
    );
}

#[test]
fn the_judge_of_edges_sees_each_kind_of_breach() {
    let bad = [
        ("synod-protocol -> synod-linearizability", "floor 0 knows nobody"),
        ("synod-raft -> synod-simulator", "an algorithm and a harness"),
        ("synod-raft -> synod-kv", "outside its tests"),
        ("synod-raft -> synod-paxos", "two algorithms"),
        ("synod-paxos => synod-raft", "two algorithms, in tests"),
        ("synod-raft => synod-simulator", "an algorithm and a harness, in tests"),
        ("synod-simulator -> synod-telemetry", "two harnesses"),
        ("synod-simulator => synod-raft", "a harness and an algorithm, in tests"),
        ("synod-telemetry -> synod-kv", "a harness and the application"),
        ("synod-lab -> synod-cli", "the library and the program"),
        ("synod-cli -> synod", "the program and the name for all"),
        ("synod-cli -> synod-xtask", "two programs"),
        ("synod-xtask => synod-cli", "two programs, in tests"),
        ("synod-tests => synod-xtask", "a composition without an algorithm"),
        ("synod-simulator => synod-lab", "a harness and the library, in tests"),
        ("synod-raft -> rand", "chance in an algorithm"),
        ("synod-protocol -> thiserror", "more than `protocol` needs"),
        ("synod-simulator -> tokio", "a runtime in the simulator"),
        ("synod-cli -> tokio-stream", "a part of a reserved name"),
        ("synod-runtime -> opentelemetry-proto", "another's name"),
        ("synod-cli => stateright", "a reserved name, in tests"),
        ("synod-cli -> tla-checker", "one engine of two"),
        ("synod-film -> synod-raft", "a picture for one algorithm"),
        ("synod-tla -> synod-raft", "a spec and the code that it is about"),
        ("synod-tla -> synod-lab", "a spec and a composition, outside its tests"),
        ("synod-tla => synod-cli", "a composition that prints"),
        ("synod-raft => tokio", "a reserved name, in an algorithm's tests"),
        ("synod-blockchain -> synod-simulator", "a new algorithm and a harness"),
        ("synod-blockchain -> rand", "chance in a new algorithm"),
        ("synod-raft -> synod-blockchain", "an algorithm and a new one"),
        ("blockchain -> serde", "a package without the prefix"),
    ];
    for (edge, why) in bad {
        assert!(breach(&parse(edge)).is_some(), "{edge} got away: {why}");
    }
    let good = [
        "synod-raft -> synod-protocol",
        "synod-raft -> serde",
        "synod-raft => synod-kv",
        "synod-raft => proptest",
        "synod-crdt -> synod-vector-clock",
        "synod-simulator -> rand",
        "synod-telemetry => tokio-stream",
        "synod-telemetry -> opentelemetry",
        "synod-model-check -> stateright",
        "synod-tests => synod-raft",
        "synod-tests => synod-cli",
        "synod-tests => synod",
        "synod-lab -> synod-raft",
        "synod-film -> synod-telemetry",
        "synod-cli -> synod-lab",
        "synod -> synod-lab",
        "synod-tla => synod-lab",
        "synod-blockchain -> synod-protocol",
        "synod-lab -> synod-blockchain",
        "synod-tla => synod-raft",
        "synod-cli -> synod-simulator",
        "synod-cli -> tokiology",
    ];
    for edge in good {
        assert_eq!(breach(&parse(edge)), None, "{edge}");
    }
}

/// `a -> b`, or `a => b` if only a's tests know b.
fn parse(edge: &str) -> Edge {
    let in_tests = edge.contains(" => ");
    let (from, to) = edge.split_once(if in_tests { " => " } else { " -> " }).expect("an arrow");
    Edge { from: from.into(), to: to.into(), in_tests }
}

struct Edge {
    from: String,
    to: String,
    in_tests: bool,
}

/// As the manifests declare them: nothing is resolved, downloaded or written.
fn edges_of_this_repository() -> Vec<Edge> {
    let metadata = MetadataCommand::new()
        .manifest_path(concat!(env!("CARGO_MANIFEST_DIR"), "/../Cargo.toml"))
        .no_deps()
        .other_options(["--offline".to_owned()])
        .exec()
        .expect("cargo metadata describes this repository");
    let edge = |from: &str, dependency: &cargo_metadata::Dependency| Edge {
        from: from.to_owned(),
        to: dependency.name.to_string(),
        in_tests: dependency.kind == DependencyKind::Development,
    };
    let packages = metadata.packages.iter();
    let edges = packages.flat_map(|p| p.dependencies.iter().map(|dependency| edge(&p.name, dependency)));
    // With an edge to itself, a crate turns on a feature of its own for its tests.
    edges.filter(|edge| edge.from != edge.to).collect()
}

fn breaches(edges: &[Edge]) -> Vec<String> {
    edges.iter().filter_map(|edge| Some(format!("{} -> {}: {}", edge.from, edge.to, breach(edge)?))).collect()
}

fn breach(edge: &Edge) -> Option<String> {
    let Some(room) = find(&edge.from) else {
        return Some(format!("{} is no package of this repository: its name begins with synod-", edge.from));
    };
    if let Some(to) = find(&edge.to) {
        let composes = edge.in_tests && COMPOSES_IN_TESTS.contains(&room.folder);
        let is_below = matches!(to.knows, Only(_));
        let allowed = match room.knows {
            _ if composes => is_below || to.folder == "lab",
            EverythingBelowAnd(compositions) => is_below || compositions.contains(&to.folder),
            Only(list) => list.contains(&to.folder) || edge.in_tests && ALSO_IN_TESTS.contains(&to.folder),
        };
        return (!allowed).then(|| room.why.to_owned());
    }
    let is_part_of =
        |name: &str| edge.to.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'));
    if let Some((name, owners, why)) = RESERVED.iter().find(|(name, ..)| is_part_of(name)) {
        return (!owners.contains(&room.folder)).then(|| format!("only {owners:?} may name {name}: {why}"));
    }
    let allowed = edge.in_tests || room.needs == ANY || room.needs.contains(&edge.to.as_str());
    (!allowed).then(|| format!("{} needs no more than {:?}", room.folder, room.needs))
}

/// The room of a package, if it is one of this repository.
fn find(package: &str) -> Option<&'static Room> {
    let folder = if package == "synod" { package } else { package.strip_prefix("synod-")? };
    Some(room_of(folder))
}

fn room_of(folder: &str) -> &'static Room {
    HOUSE.iter().find(|room| room.folder == folder).unwrap_or(&ALGORITHM)
}

/// Does the compiler itself keep this crate from clocks, threads, sockets and files? Those of floors 0 and 1 that need nothing but
/// serde can do without `std`.
pub(crate) fn is_pure(folder: &str) -> bool {
    [&["serde"], PURE_WITH_JSON].contains(&room_of(folder).needs)
}
