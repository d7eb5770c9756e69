//! Tests the built-in TLA+ engine on `ENABLED` and fairness in an instantiated module. The expected verdicts
//! are TLC's.
//!
//! `ENABLED` binds the module's primed variables before `WITH` replaces them. So under `done <- FALSE`, the
//! action `Finish` below stays enabled, although no step can satisfy it. Its fairness condition is therefore
//! violated.
use synod_tla::{Engine, Module, TlaError};

use crate::modules::{check_modules, empty_spec_dir, verdict_text};

/// The abstract spec that the worker should refine: a job that can finish once.
const JOB: &str = r"---- MODULE Job ----
VARIABLE done
Finish == ~done /\ done' = TRUE
Weak == WF_done(Finish)
Strong == SF_done(Finish)
Stuck == [](~ENABLED Finish)
Fair(A) == WF_done(A)
Passed == Fair(Finish)
====";

/// This module wraps `Job`, to test two levels of instances.
const TEAM: &str = "---- MODULE Team ----\nVARIABLE over\nJ == INSTANCE Job WITH done <- over\n====";

/// Checks the property `Refines` of a worker that retries for ever. Returns `"Refines"` if it is violated,
/// the number of states if it holds, and `None` if the built-in engine does not support the spec.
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
fn action_arguments_are_unsupported() {
    for lines in [
        "J == INSTANCE Job WITH done <- FALSE  Refines == J!Passed",
        "J == INSTANCE Job WITH done <- FALSE  Refines == J!Fair(J!Finish)",
        "J == INSTANCE Job WITH done <- FALSE  Refines == J!Fair(Retry /\\ FALSE)",
    ] {
        assert_eq!(verdict(lines), None, "{lines}");
    }
}

#[test]
fn an_instance_with_parameters_or_in_a_let_keeps_its_fairness() {
    for lines in [
        "J(k) == INSTANCE Job WITH done <- k > 1\nRefines == J(0)!Weak",
        "Refines == LET J == INSTANCE Job WITH done <- FALSE IN J!Weak",
    ] {
        assert_eq!(verdict(lines).as_deref(), Some("Refines"), "{lines}");
    }
}

#[test]
fn the_toolbox_replaces_a_definition_of_an_instance_by_a_model_value() {
    let cell = "VARIABLE content\nEmpty == CHOOSE it : it # 1\nInit == content = Empty";
    let shelf = "CONSTANTS def_ov_1, def_ov_2\nVARIABLE slot\nC == INSTANCE Cell WITH content <- slot\n\
        Init == C!Init\nNext == UNCHANGED slot\nInv == slot = def_ov_1";
    let check = |second_value: &str| {
        let cfg = format!(
            "CONSTANT Empty <- [Cell]def_ov_1 def_ov_1 = Empty Empty <- [Cell]def_ov_2 def_ov_2 = {second_value}
            INIT Init NEXT Next INVARIANT Inv"
        );
        check_modules(&[("Shelf", shelf), ("Cell", cell)], &cfg).map_err(|error| error.to_string())
    };

    assert_eq!(check("Empty").expect("a verdict").outcome.verdict, synod_tla::Verdict::Holds);
    assert!(check("Other").expect_err("the entries disagree").contains("Empty has a value already"));
}
