//! `ENABLED` and fairness within an `INSTANCE` bind its variables before the substitution. The verdicts here are TLC's.
use synod_tla::{Engine, Module, TlaError};

use crate::modules::{empty_spec_dir, verdict_text};

const JOB: &str = r"---- MODULE Job ----
VARIABLE done
Finish == ~done /\ done' = TRUE
Weak == WF_done(Finish)
Strong == SF_done(Finish)
Stuck == [](~ENABLED Finish)
Fair(A) == WF_done(A)
Passed == Fair(Finish)
====";

const TEAM: &str = "---- MODULE Team ----\nVARIABLE over\nJ == INSTANCE Job WITH done <- over\n====";

/// Checks the property `Refines` of a worker that retries for ever. Returns `"Refines"` if it is violated, the number of states if it
/// holds, and `None` if the built-in engine does not support the spec.
fn verdict(lines: &str) -> Option<String> {
    let specs = empty_spec_dir();
    let worker = format!(
        "---- MODULE Worker ----\nEXTENDS Naturals\nVARIABLE tries\nRetry == tries' = 1 - tries\n\
         Spec == tries = 0 /\\ [][Retry]_tries /\\ WF_tries(Retry)\n{lines}\n===="
    );
    let cfg = "SPECIFICATION Spec PROPERTY Refines";
    for (name, text) in [("Job.tla", JOB), ("Team.tla", TEAM), ("Worker.tla", &worker), ("Worker.cfg", cfg)] {
        specs.write(name, text).expect("it can be written");
    }
    match Module::find(&specs.folder().join("Worker.tla"), None)
        .and_then(|it| it.check(Some(Engine::TlaChecker)))
    {
        Err(TlaError::Refused { .. }) => None,
        checked => Some(verdict_text(&checked.expect(lines))),
    }
}

#[test]
fn a_worker_that_never_finishes_does_not_refine_a_fair_job() {
    for lines in [
        "J == INSTANCE Job WITH done <- FALSE  Refines == J!Weak",
        "J == INSTANCE Job WITH done <- FALSE  Refines == J!Strong",
        "J == INSTANCE Job WITH done <- FALSE  Refines == J!Stuck",
        "INSTANCE Job WITH done <- tries > 1  Refines == Weak",
        "done == FALSE  INSTANCE Job  Refines == Weak",
        "T == INSTANCE Team WITH over <- FALSE  Refines == T!J!Weak",
    ] {
        assert_eq!(verdict(lines).as_deref(), Some("Refines"), "{lines}");
    }
}

#[test]
fn a_refinement_with_fairness_can_hold() {
    for lines in [
        "J == INSTANCE Job WITH done <- tries = 1  Refines == J!Weak /\\ J!Strong",
        "J == INSTANCE Job WITH done <- TRUE  Refines == J!Weak /\\ J!Stuck",
        // This `ENABLED` is written outside the instance, so the substitution comes first.
        "J == INSTANCE Job WITH done <- FALSE  Refines == WF_tries(J!Finish)",
    ] {
        assert_eq!(verdict(lines).as_deref(), Some("2 states"), "{lines}");
    }
}

#[test]
fn the_other_routes_into_an_instance_have_no_verdict() {
    for lines in [
        "J == INSTANCE Job WITH done <- FALSE  Refines == J!Passed",
        "J == INSTANCE Job WITH done <- FALSE  Refines == J!Fair(J!Finish)",
        "J == INSTANCE Job WITH done <- FALSE  Refines == J!Fair(Retry /\\ FALSE)",
        "J(k) == INSTANCE Job WITH done <- k > 1\nRefines == J(0)!Weak",
        "Refines == LET J == INSTANCE Job WITH done <- FALSE IN J!Weak",
    ] {
        assert_eq!(verdict(lines), None, "{lines}");
    }
}
