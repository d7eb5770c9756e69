//! Random walks find real counterexamples in a model that is too large to search, and never say that a
//! property holds.
use synod_tla::{NoVerdict, Simulation, SpecTest, Status, Violation};

use crate::modules::{verdict_text, written};

/// A search would have to go through 3^30 states to reach any violation.
const LOG: &str = r#"EXTENDS Naturals, Sequences, TLC
VARIABLE log
Init == log = <<>>
Write(value) == log' = Append(log, value)
Next == \E value \in 1..3 : Write(value)
Short == Len(log) < 30
StaysShort == [][Short']_log
Stops == Short /\ Next
Asserts == Assert(Short, "full") /\ Next
Divides == 30 \div (30 - Len(log)) > 0
Counted == TLCGet("level") = Len(log) + 1
Gambles == IF RandomElement(1..4) > 1 THEN Write(1) ELSE UNCHANGED log
Ends == <>(Len(log) = 1000)"#;

fn simulate(cfg: &str, seed: u64) -> Result<Simulation, Box<NoVerdict>> {
    let (_folder, module) = written(&[("M", LOG)], &format!("INIT Init NEXT {cfg}"));
    SpecTest::new(module.tla).seed(seed).depth(49).max_steps(2_000).memory(200_000).simulate()
}

#[test]
fn each_kind_of_safety_is_checked() {
    for (cfg, violated) in [
        ("Next INVARIANT Short", "Short"),
        ("Next INVARIANT Short CONSTRAINT Short", "Short"),
        ("Next PROPERTY StaysShort", "StaysShort"),
        ("Stops", Violation::DEADLOCK),
        ("Asserts", "the Assert \"full\""),
    ] {
        let report = simulate(cfg, 1).expect(cfg).violation.expect(cfg);
        assert_eq!((&*verdict_text(&report), report.outcome.depth), (violated, 31));
        assert!(
            report.calls[1..].iter().all(|calls| calls.last().is_some_and(|call| call.name == "Write")),
            "{cfg}"
        );
        assert!(report.verdicts.iter().all(|verdict| verdict.status != Status::Holds), "{cfg}");
    }

    let known = simulate("Next INVARIANT Divides", 1).expect_err("it divides by zero").known;
    assert_eq!(
        (known.expression.as_deref(), known.path.states.len()),
        (Some(r"30 \div (30 - Len(log))"), 31)
    );
}

#[test]
fn the_seed_decides_the_walks() {
    let [one, again, other] = [1, 1, 2].map(|seed| simulate("Next INVARIANT Short", seed).unwrap());
    assert_eq!(one, again);
    assert_ne!(one, other);
}

/// The states of all these walks would take ten times the memory limit.
#[test]
fn walks_without_a_violation_take_all_steps_and_prove_nothing() {
    let simulation = simulate("Next INVARIANT Counted PROPERTY Ends", 1).unwrap();
    assert_eq!((simulation.walks, simulation.steps, simulation.violation), (40, 2_000, None));
    assert_eq!(
        simulation.verdicts.iter().filter(|verdict| matches!(verdict.status, Status::NotChecked(_))).count(),
        3
    );
}

#[test]
fn a_state_has_other_random_elements_in_each_visit() {
    let report = simulate("Gambles INVARIANT Short", 1).unwrap().violation.expect("no walk is stuck");
    assert!(
        report.calls[1..].iter().all(|calls| !calls.is_empty()),
        "each step is drawn again for the report"
    );
}
