//! With the built-in engine, each model's result matches `expected.toml`.
//!
//! Models with `When::Test` are checked here, and those with `When::Ci` by TLC.
use std::{
    collections::BTreeSet,
    num::NonZero,
    sync::atomic::{AtomicUsize, Ordering},
    thread,
};

use synod_tla::{Edit, Engine, Model, SpecDir, When};

/// The models that take a second or so, as many at a time as there are cores.
#[test]
#[ignore = "slow"]
fn every_quick_model_comes_out_as_expected() {
    let specs = checkout_specs();
    let is_quick = |model: &&Model| model.when == When::Test && model.engines.contains(&Engine::TlaChecker);
    let models: Vec<_> = specs.models().iter().filter(is_quick).collect();
    let model_count = |algorithm: &str| models.iter().filter(|model| model.algorithm() == algorithm).count();
    for algorithm in models.iter().map(|model| model.algorithm()).collect::<BTreeSet<_>>() {
        assert!(model_count(algorithm) >= 5, "{algorithm} has only {} quick models", model_count(algorithm));
    }
    let errors = errors_of_parallel_checks(&models, |model| {
        let outcome = Engine::TlaChecker.run(&specs, model).map_err(|error| error.to_string())?;
        eprintln!("{}: {outcome}", model.cfg);
        model.compare(&outcome).map_err(|difference| format!("{}: {difference}", model.cfg))
    });
    assert!(errors.is_empty(), "\n{errors}");
}

/// These counts are published for other specs of the same algorithms, so `expected.toml` cannot be adjusted
/// to fit ours.
#[test]
fn published_counts_are_reproduced() {
    const PUBLISHED: &[(&str, u64, &str)] = &[
        ("atomic-commit/MCTCommit.small", 34, "tlaplus/Examples, TCommit"),
        ("atomic-commit/MCTwoPhase.small", 288, "tlaplus/Examples, TwoPhase"),
        ("atomic-commit/MCTwoPhase.medium", 8_832, "stateright, examples/2pc.rs"),
        ("atomic-commit/MCTwoPhase.large", 296_448, "stateright, examples/2pc.rs"),
        ("paxos/MCVoting.small", 599, "tla-checker, SYNTAX_STATUS.md"),
        ("paxos/MCPaxos.small", 3_921, "tlaplus/Examples, MCPaxosTiny"),
    ];
    let specs = checkout_specs();
    for (cfg, distinct, source) in PUBLISHED {
        let model = specs.model(cfg).expect("it is on the list");
        assert_eq!(model.distinct, Some(*distinct), "{cfg}, by {source}");
    }
}

/// This needs Git, because a user may keep a cfg of their own beside a spec.
#[test]
#[ignore = "slow"]
fn every_cfg_has_an_expectation_and_the_other_way_round() {
    let specs = checkout_specs();
    let expected: BTreeSet<_> = specs.models().iter().map(|model| model.cfg.clone()).collect();
    assert_eq!(expected.len(), specs.models().len(), "a model is listed twice");

    let Some(paths) = synod_tests_child::tracked_paths(&crate::tla_folder().join("..")) else { return };
    let mut on_disk = BTreeSet::new();
    for cfg in paths.iter().filter_map(|path| path.strip_prefix("tla/")?.strip_suffix(".cfg")) {
        // Two kinds of cfg have no expected result: `*.follow.cfg` is for trace validation, and a plain
        // `MCRaft.cfg` repeats another model.
        if !cfg.starts_with("tests/") && cfg.contains('.') && !cfg.ends_with(".follow") {
            on_disk.insert(cfg.replace("/models/", "/"));
        }
    }
    assert_eq!(expected, on_disk);
}

/// TLC and the editors take `MCRaft.cfg` by default.
#[test]
fn a_cfg_without_a_name_repeats_a_model_that_holds() {
    let specs = checkout_specs();
    let bounds = |cfg: &str| bounds(&specs, cfg);
    assert!(bounds("raft/MCRaft").is_some());
    let module_of = |model: &Model| format!("{}/{}", model.algorithm(), model.module());
    for module in specs.models().iter().map(module_of).collect::<BTreeSet<_>>() {
        let Some(default_bounds) = bounds(&module) else { continue };
        let mut holding =
            specs.models().iter().filter(|model| module_of(model) == module && model.breaks.is_none());
        assert!(holding.any(|model| bounds(&model.cfg).as_ref() == Some(&default_bounds)), "{module}.cfg");
    }
}

/// A student's first edit is checked with the default model. `edits.rs` makes each of these edits.
#[test]
fn the_default_model_of_each_main_spec_must_catch_the_bugs_of_a_lecture() {
    const MAIN_MODELS: &[&str] = &[
        "raft/MCRaft",
        "paxos/MCPaxos",
        "paxos/MCMultiPaxos",
        "atomic-commit/MCTwoPhase",
        "atomic-commit/MCPresumedAbort",
        "atomic-commit/MCThreePhase",
        "atomic-commit/MCPaxosCommit",
        "chain-replication/MCChainReplication",
        "chain-replication/MCCraq",
    ];
    let specs = checkout_specs();
    let edits = Edit::all(&specs).expect("the lists of edits");

    for module in MAIN_MODELS {
        let lecture = format!("{module}.small_lecture");
        assert_eq!(specs.model(&lecture).expect("it is on the list").when, When::Test, "{lecture}");
        assert_eq!(bounds(&specs, module), bounds(&specs, &lecture), "{module}.cfg");
        let bugs = edits.iter().filter(|edit| edit.model == lecture).count();
        assert!(bugs >= 5, "edits.toml has only {bugs} bugs for {lecture}");
    }
}

/// Returns a cfg without its comments and its `SPECIFICATION`. A default cfg may name one that lets the last
/// state stutter, so that TLC finds no deadlock.
fn bounds(specs: &SpecDir, cfg: &str) -> Option<String> {
    let is_bound = |line: &&str| !line.starts_with("\\*") && !line.starts_with("SPECIFICATION");
    Some(specs.read(&format!("{cfg}.cfg")).ok()?.lines().filter(is_bound).collect::<Vec<_>>().join("\n"))
}

/// The built-in engine checks the small models alone. The larger ones show that it reads a spec as TLC does,
/// so each spec needs one of them, or must be refined by a spec that has one.
#[test]
fn tlc_reads_every_spec_in_ci() {
    let specs = checkout_specs();
    let mut read = BTreeSet::new();
    for model in specs.models().iter().filter(|model| model.when == When::Ci) {
        let modules = specs.modules(model).expect("a spec can be read").into_keys();
        read.extend(modules.map(|module| format!("{}/{module}", model.algorithm())));
    }
    // Models are bounds for a spec, and trace specs are for the built-in engine only.
    for model in specs.models() {
        let spec = format!("{}/{}", model.algorithm(), model.module().trim_start_matches("MC"));
        // A model may bound another model's spec and have none of its own name.
        let has_spec = specs.folder().join(format!("{spec}.tla")).is_file();
        assert!(!has_spec || read.contains(&spec), "give {spec} a model with `when = \"ci\"`");
    }
}

#[test]
fn witnesses_and_bugs_must_break_and_nothing_else_may() {
    for model in checkout_specs().models() {
        let must_break = model.name().starts_with("wit_") || model.name().starts_with("bug_");
        assert_eq!(model.breaks.is_some(), must_break, "{}", model.cfg);
    }
}

/// Checks as many items at a time as there are cores, and returns a line for each that fails.
pub(crate) fn errors_of_parallel_checks<T: Sync>(
    items: &[T],
    check: impl Fn(&T) -> Result<(), String> + Sync,
) -> String {
    let next = AtomicUsize::new(0);
    let work = || -> Vec<String> {
        let mine = std::iter::from_fn(|| items.get(next.fetch_add(1, Ordering::Relaxed)));
        mine.filter_map(|item| check(item).err()).collect()
    };
    let mut all: Vec<_> = thread::scope(|scope| {
        let cores = thread::available_parallelism().map_or(1, NonZero::get);
        let workers: Vec<_> = (0..cores).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().expect("no check panics")).collect()
    });
    all.sort();
    all.join("\n")
}

pub(crate) fn checkout_specs() -> SpecDir {
    SpecDir::open(crate::tla_folder()).expect("the specs of this checkout")
}
