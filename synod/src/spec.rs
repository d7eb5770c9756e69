//! Tests against a TLA+ spec. Paths are relative to the package's folder, where Cargo runs tests.
use std::{fmt::Write, ops::Range, path::Path};

use synod_lab::conform::{Conforms, drawn::actions_of_seed};
use synod_tla::{Followed, Module, SpecDir, Verdict, follow_with_details};

/// Checks a module with the cfg of its name, as `synod spec FILE` does.
///
/// # Panics
/// A property is violated, and the message has the counterexample. Or there is no verdict, and the message
/// says why.
#[track_caller]
pub fn check_spec(file: &str) {
    let report = match Module::find(Path::new(file), None).and_then(|module| module.check(None)) {
        Ok(report) => report,
        Err(error) => panic!("{error}"),
    };
    if let Verdict::Violated(violation) = report.outcome.verdict {
        let mut text = format!("{file}: {violation} is violated");
        for (moment, number) in violation.story.iter().zip(1..) {
            let _ = write!(
                text,
                "\n{number:>3} {}{}",
                moment.action.as_deref().unwrap_or_default(),
                lines(&moment.state)
            );
        }
        panic!("{text}");
    }
}

/// Runs each of these seeds under faults, as [`sweep`](crate::sweep()) does, and validates its trace against
/// the trace spec of [`Conforms::SPEC`].
///
/// # Panics
/// The spec does not allow a step: with the seed, the step, the conjunct that is false, and the state of the
/// spec. Or the trace spec cannot be read, or no run has an action.
#[track_caller]
pub fn validate<A: Conforms>(seeds: Range<u64>) {
    let specs = SpecDir::at(Path::new(""));
    let spec = A::SPEC;
    let mut has_actions = false;
    for seed in seeds {
        let run = actions_of_seed::<A>(seed).unwrap_or_else(|error| panic!("seed {seed}: {error}"));
        let (steps, events): (Vec<_>, Vec<_>) = run.actions.into_iter().unzip();
        has_actions |=
            events.iter().any(|event| !["Restart", "Crash", "Sync"].iter().any(|it| event["action"] == *it));
        // An event with the key `beyond` is outside what the spec covers.
        let (rejected, details) =
            match follow_with_details(&specs, spec, &run.constants, &events, &mut |_| ()) {
                Ok((Followed::Rejected(rejected), details))
                    if events[rejected.matched]["beyond"].is_null() =>
                {
                    (rejected, details)
                }
                // A run may leave the spec after a fault that the algorithm is not made for.
                Ok(_) => continue,
                Err(error) => panic!("seed {seed}: {error}"),
            };
        let step = steps[rejected.matched];
        panic!("seed {seed}: {spec}.tla rejects step {step}: {}\n{}", rejected.why, details.join("\n"));
    }
    assert!(
        has_actions,
        "nothing was validated: there is no seed, or `Conforms::actions` names no action in any run"
    );
}

fn lines(state: &[(String, String)]) -> String {
    state.iter().flat_map(|(variable, value)| ["\n      ", variable, " = ", value]).collect()
}
