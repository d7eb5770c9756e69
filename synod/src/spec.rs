//! Tests against a TLA+ spec. Paths are relative to the package's folder, where Cargo runs tests.
use std::{
    collections::BTreeMap,
    fmt::Write,
    io::{self, Write as _},
    ops::Range,
    path::Path,
};

use synod_lab::conform::{Conforms, drawn::actions_of_seed};
use synod_tla::{Followed, Module, SpecDir, Verdict, follow};

/// The validator adds these actions by itself, so they show nothing about [`Conforms::actions`].
const GENERIC_ACTIONS: [&str; 3] = ["Restart", "Crash", "Sync"];

/// A required action must occur this often, so that the spec has judged it in more than one situation.
const MIN_OCCURRENCES: usize = 5;

/// Checks a module with the cfg of its name, as `synod spec FILE` does, and prints its warnings.
///
/// # Panics
/// A property is violated, and the message has the counterexample. Or there is no verdict, and the message
/// says why.
#[track_caller]
pub fn check_spec(file: &str) {
    check_module(Path::new(file));
}

/// Checks the default model of [`Conforms::SPEC`]. For `spec/Paxos`, that is `spec/MCPaxos.tla` if it exists,
/// and otherwise `spec/Paxos.tla`, with the cfg of the same name.
///
/// The specs of Synod's own algorithms come with this crate. A copy in your package takes precedence.
///
/// # Panics
/// It panics as [`check_spec`] does.
#[track_caller]
pub fn check_spec_of<A: Conforms>() {
    let specs = specs_of::<A>();
    let spec = specs.folder().join(format!("{}.tla", A::SPEC));
    let model = spec.with_file_name(format!("MC{}", spec.file_name().unwrap_or_default().display()));

    check_module(if model.is_file() { &model } else { &spec });
}

#[track_caller]
fn check_module(file: &Path) {
    let report = match Module::find(file, None).and_then(|module| module.check(None)) {
        Ok(report) => report,
        Err(error) => panic!("{error}"),
    };
    for warning in &report.warnings {
        // The test harness would hide the output of `eprintln!` if the test passes.
        let _ = writeln!(io::stderr(), "warning: {}: {warning}", file.display());
    }

    let Verdict::Violated(violation) = report.outcome.verdict else { return };

    let mut text = format!("{}: {violation} is violated", file.display());
    for (state, number) in violation.story.iter().zip(1..) {
        let _ = write!(text, "\n{number:>3} {}", state.action.as_deref().unwrap_or_default());
        for (variable, value) in &state.state {
            let _ = write!(text, "\n      {variable} = {value}");
        }
    }
    panic!("{text}");
}

/// Runs each of these seeds under faults, as [`sweep`](crate::sweep()) does, and validates its trace against
/// the trace spec of [`Conforms::SPEC`]. It finds the spec as [`check_spec_of`] does.
///
/// # Panics
/// The spec does not allow a step: with the seed, the step, the conjunct that is false, and the state of the
/// spec. Or a run violates an invariant. Or there is no verdict: the trace spec cannot be read, no run has an action, or a run leaves the
/// spec after a fault that the algorithm is not made for.
#[track_caller]
pub fn validate<A: Conforms>(seeds: Range<u64>) {
    validate_covering::<A>(seeds, &[]);
}

/// Does what [`validate`] does, and requires that the runs take each of these actions at least five times. Any
/// spec accepts a run in which little happens.
///
/// # Panics
/// It panics as [`validate`] does, and if an action is too rare. Then the message has the count of each action.
#[track_caller]
pub fn validate_covering<A: Conforms>(seeds: Range<u64>, required_actions: &[&str]) {
    let specs = specs_of::<A>();
    let mut counts = BTreeMap::<String, usize>::new();
    for seed in seeds {
        for action in accepted_actions::<A>(&specs, seed) {
            *counts.entry(action).or_default() += 1;
        }
    }

    assert!(
        counts.keys().any(|action| !GENERIC_ACTIONS.contains(&action.as_str())),
        "nothing was validated: there is no seed, or `Conforms::actions` names no action in any run"
    );
    for action in required_actions {
        let count = counts.get(*action).copied().unwrap_or_default();
        assert!(
            count >= MIN_OCCURRENCES,
            "the runs take {action} {count} times, but must take it at least {MIN_OCCURRENCES} times: check its \
             spelling, or add seeds\nvalidated actions: {counts:?}"
        );
    }
}

/// Validates the run of one seed, and returns the name of each action that the spec has accepted.
#[track_caller]
fn accepted_actions<A: Conforms>(specs: &SpecDir, seed: u64) -> Vec<String> {
    let run = match actions_of_seed::<A>(seed) {
        Ok(run) => run,
        Err(error) => panic!("seed {seed}: {error}"),
    };
    let (steps, events): (Vec<_>, Vec<_>) = run.actions.into_iter().unzip();

    match follow(specs, A::SPEC, &run.constants, &events, &mut |_| ()) {
        Ok(Followed::Accepted { .. }) => {}
        Ok(Followed::Rejected(rejected)) if let Some(fault) = events[rejected.matched]["beyond"].as_str() => {
            panic!(
                "seed {seed}: no verdict: the run leaves {}.tla at step {}, after a fault that the algorithm is \
                 not made for: {fault}; remove its class from `FAULTS`, or allow more in `Conforms::synchrony`",
                A::SPEC,
                steps[rejected.matched]
            );
        }
        Ok(Followed::Rejected(rejected)) => {
            let step = steps[rejected.matched];
            panic!(
                "seed {seed}: {}.tla rejects step {step}: {}\n{}",
                A::SPEC,
                rejected.why,
                rejected.details.join("\n")
            );
        }
        Err(error) => panic!("seed {seed}: {error}"),
    }
    if let Some(violation) = run.violation {
        panic!(
            "seed {seed}: {}.tla allows a run that violates {}: {}",
            A::SPEC,
            violation.property,
            violation.message()
        );
    }

    events.iter().filter_map(|event| event["action"].as_str()).map(str::to_owned).collect()
}

/// Returns the folder that [`Conforms::SPEC`] is relative to.
#[track_caller]
fn specs_of<A: Conforms>() -> SpecDir {
    let is_in_package = Path::new(&format!("{}.tla", A::SPEC)).is_file();
    if is_in_package || !A::IS_BUILT_IN {
        return SpecDir::at(Path::new(""));
    }

    match SpecDir::unpack() {
        Ok(specs) => specs,
        Err(error) => panic!("{error}"),
    }
}
