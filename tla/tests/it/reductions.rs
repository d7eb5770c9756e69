//! `SYMMETRY` and `VIEW` reduce only the search for a violation of safety.
//! `modules::verdicts_are_those_of_tlc` has TLC's counts.
use synod_tla::{Report, SpecTest, Status};

use crate::modules::{check_modules, gap, verdict_text, written};

/// All states of this spec count as one under either reduction, and each step would then look like
/// stuttering.
const BALL: &str = r#"EXTENDS Naturals, TLC
CONSTANT Player
VARIABLE holder
Pass(to) == to # holder /\ holder' = to
Next == \E to \in Player : Pass(to)
Spec == holder \in Player /\ [][Next]_holder /\ WF_holder(Next)
Alike == Permutations(Player)
Blind == {holder} \cup Player
Moves == \A player \in Player : []<>(holder # player)
AllPlay == \A player \in Player : []<>(holder = player)
Stays == [][FALSE]_holder
Favours == holder = CHOOSE player \in Player : TRUE
Avoids == [][~Favours']_holder
Words == Permutations({"a", "b"})"#;

const CFG: &str = "SPECIFICATION Spec CONSTANT Player = {a, b, c}";
const REDUCTIONS: [&str; 3] = ["SYMMETRY Alike", "VIEW Blind", "SYMMETRY Alike VIEW Blind"];

fn report(sections: &str) -> Report {
    check_modules(&[("M", BALL)], &format!("{CFG} {sections}")).expect(sections)
}

#[test]
fn liveness_and_action_properties_see_the_steps_within_a_class() {
    for reduction in REDUCTIONS {
        let holds = report(&format!("{reduction} PROPERTY Moves"));
        assert_eq!((&*verdict_text(&holds), holds.warnings.len()), ("1 states", 0), "{reduction}");
        assert!(holds.notes[0].contains("liveness went through 3 states"), "{:?}", holds.notes);
        assert_eq!(verdict_text(&report(&format!("{reduction} PROPERTY Stays"))), "Stays");

        let starves = report(&format!("{reduction} PROPERTY AllPlay"));
        let closing = starves.closing_step.as_ref().expect("the counterexample has a loop").to_json();
        let states = starves.counterexample_json().expect("it is violated");
        assert_eq!(closing["action"], "Pass");
        assert_eq!(closing["args"][0], states[starves.repeats_from.unwrap() - 1]["values"]["holder"]);
    }
}

#[test]
fn traces_take_every_transition() {
    for reduction in REDUCTIONS {
        let (folder, module) = written(&[("M", BALL)], &format!("{CFG} {reduction}"));
        let coverage =
            SpecTest::new(module.tla).write_traces(folder.folder().join("traces")).expect(reduction);
        assert_eq!((coverage.transitions, coverage.taken), (6, 6), "{reduction}");
    }
}

#[test]
fn liveness_is_not_checked_if_only_the_view_is_finite() {
    let body = r"EXTENDS Naturals  VARIABLE n  Init == n = 0  Next == n' = n + 1  Bit == n % 2  Small == Bit < 2  Odd == <>(Bit = 1)";
    let failed = check_modules(&[("M", body)], "INIT Init NEXT Next VIEW Bit INVARIANT Small PROPERTY Odd")
        .expect_err("it has no end");
    let verdicts = &failed.known.verdicts;
    assert!(
        verdicts[0].status == Status::Holds && matches!(verdicts[1].status, Status::NotChecked(_)),
        "{verdicts:?}"
    );
}

#[test]
fn a_false_symmetry_is_dropped() {
    let favoured = report("SYMMETRY Alike INVARIANT Favours");
    assert_eq!(verdict_text(&favoured), "Favours");
    assert!(favoured.warnings[0].starts_with("Favours is not symmetric under Alike"), "{favoured:?}");
    assert_eq!(verdict_text(&report("SYMMETRY Alike PROPERTY Avoids")), "Avoids");

    // With the symmetry, the search meets only the favourite, whose counter stands still.
    let endless = r"EXTENDS Naturals, TLC  CONSTANT Player  VARIABLES p, n  Init == p \in Player /\ n = 0
Next == p' = p /\ n' = IF p = CHOOSE q \in Player : TRUE THEN n ELSE n + 1  Alike == Permutations(Player)";
    let why = gap(endless, "INIT Init NEXT Next CONSTANT Player = {a, b} SYMMETRY Alike");
    assert!(why.contains("without the SYMMETRY reached its memory limit"), "{why}");

    let of_strings = report("SYMMETRY Words");
    assert_eq!(verdict_text(&of_strings), "3 states");
    assert!(of_strings.warnings[0].starts_with("SYMMETRY Words is ignored"), "{of_strings:?}");
}

#[test]
fn a_symmetry_that_fails_in_one_state_of_thousands_is_dropped() {
    for second in ["Second", r"CHOOSE r \in Player : r # CHOOSE q \in Player : TRUE", "SetToSeq(Player)[2]"] {
        let body = format!(
            r"EXTENDS Naturals, Sequences, SequencesExt, TLC  CONSTANTS Player, Second  VARIABLES p, n
Init == p \in Player /\ n \in 1..5000  Next == UNCHANGED <<p, n>>  Alike == Permutations(Player)
Inv == n = 4321 => p # {second}"
        );
        let cfg = "INIT Init NEXT Next CONSTANTS Player = {a, b, c} Second = b SYMMETRY Alike INVARIANT Inv";
        assert_eq!(verdict_text(&check_modules(&[("M", &body)], cfg).expect(second)), "Inv");
    }
}

#[test]
fn a_view_that_is_a_constant_or_a_predicate_is_ignored() {
    for view in ["VIEW Words", "VIEW Favours"] {
        let report = report(view);
        assert_eq!(verdict_text(&report), "3 states");
        assert!(report.warnings[0].starts_with(&format!("{view} is ignored")), "{report:?}");
    }
}
