//! Proofs, overrides and temporal formulas mean what they mean in TLC, and nested calls stay within the
//! limits.
use crate::modules::{check_modules, verdict_text};

fn verdict(modules: &[(&str, &str)], cfg: &str) -> String {
    verdict_text(&check_modules(modules, cfg).unwrap_or_else(|error| panic!("{modules:?}: {error}")))
}

#[test]
fn no_proof_hides_the_assumption_after_it() {
    for proof in [
        "THEOREM TRUE OBVIOUS",
        "THEOREM ASSUME NEW a, ASSUME a PROVE a PROVE TRUE",
        "THEOREM T == TRUE PROOF BY LET a == TRUE IN a DEF D",
        "LEMMA TRUE <1>1. TRUE <2> QED OMITTED <1> a == 1 <1> QED BY <1>1",
        "LEMMA TRUE <+> ASSUME TRUE PROVE TRUE <*> QED <2> QED",
        r"LEMMA TRUE <1>1. TRUE <1>2. TRUE <1> QED BY <1>1 /\ <1>2",
        "USE DEF D",
    ] {
        let body = format!("D == 1\n{proof}\n  Wrong == FALSE\n  ASSUME Wrong");
        assert_eq!(verdict(&[("M", &body)], ""), "the ASSUME in line 5 of M", "{proof}");
    }
}

#[test]
fn only_an_override_with_a_module_reaches_into_an_instance() {
    let inner = ("Inner", "CONSTANT C  Size == 1  Used == Size");
    for (entry, used) in [("Size <- Two", 1), ("Size <- [Inner] Two", 2), ("Size = [Inner] 2", 2)] {
        let root = format!(r"INSTANCE Inner WITH C <- 0  Two == 2  ASSUME Size = 2 /\ Used = {used}");
        assert_eq!(verdict(&[("M", &root), inner], &format!("CONSTANT {entry}")), "0 states", "{entry}");
    }
}

#[test]
fn a_cfg_may_have_negative_numbers() {
    assert_eq!(
        verdict(&[("M", "EXTENDS Integers  CONSTANT S  ASSUME S = -1..0")], "CONSTANT S = {-1, 0}"),
        "0 states"
    );
}

#[test]
fn fairness_may_be_a_disjunct_or_a_premise() {
    let head = r"EXTENDS Naturals  VARIABLE done
Do(k) == done' = done \cup {k}
Safe == done = {} /\ [][Do(1) \/ Do(2)]_done";
    let either = r"WF_done(Do(1)) \/ WF_done(Do(2))";
    for (fairness, property, expected) in [
        (either, "<>(done # {})", "4 states"),
        (either, r"<>(1 \in done)", "P"),
        ("TRUE", r"WF_done(Do(1)) => <>(1 \in done)", "4 states"),
        ("TRUE", r"WF_done(Do(2)) => <>(1 \in done)", "P"),
        ("TRUE", r"\A k \in 1..2 : [][(k \in done) => k \in done']_done", "4 states"),
        ("TRUE", r"\A k \in 1..2 : [][k = 1 \/ k \in done']_done", "P"),
    ] {
        let body = format!(r"{head}  Spec == Safe /\ ({fairness})  P == {property}");
        assert_eq!(verdict(&[("M", &body)], "SPECIFICATION Spec PROPERTY P"), expected, "{property}");
    }
}

/// Each call uses its argument several times, so an expansion or an evaluation for each use would never end.
#[test]
fn forty_nested_calls_are_no_exponential_work() {
    let nested = |inner: &str| format!("{}{inner}{}", "Round(".repeat(40), ")".repeat(40));
    let of_function = r"[n \in 1..5 |-> IF v[n] < v[(n % 5) + 1] THEN v[n] ELSE v[(n % 5) + 1]]";
    for (round, invariant) in [
        (of_function, format!("{}[3] = x + 1", nested(r"[n \in 1..5 |-> n + x]"))),
        (r"{n \in v : n > 1} \cup {n \in v : n < 2}", format!(r"x \in {}", nested("{x}"))),
    ] {
        let body = format!(
            "EXTENDS Naturals  VARIABLE x  Init == x = 0  Next == x' = (x + 1) % 3  Round(v) == {round}  Inv == {invariant}"
        );
        assert_eq!(verdict(&[("M", &body)], "INIT Init NEXT Next INVARIANT Inv"), "3 states");
    }
}

#[test]
fn a_function_in_a_let_follows_the_assignments_that_it_reads() {
    let body = r"EXTENDS Naturals  VARIABLES x, y  Init == x = 0 /\ y = 0  Same == x = y
Next == LET f == [k \in 0..1 |-> x' \div k] IN x' \in 0..2 /\ y' = f[1]";
    assert_eq!(verdict(&[("M", body)], "INIT Init NEXT Next INVARIANT Same"), "3 states");
}

#[test]
#[ignore = "slow"]
fn a_product_that_is_too_large_to_build_can_be_filtered() {
    let body = r"EXTENDS Naturals  ASSUME {p \in (0..1000) \X (0..1000) : p[1] + p[2] = 1999} = {<<999, 1000>>, <<1000, 999>>}";
    assert_eq!(verdict(&[("M", body)], ""), "0 states");
}

#[test]
fn a_known_state_can_be_outside_a_constraint_on_the_level() {
    let body = r#"EXTENDS Naturals, TLC  VARIABLE x  Init == x = 0  Next == x' = (x + 1) % 3  Early == TLCGet("level") < 4"#;
    assert_eq!(verdict(&[("M", body)], "INIT Init NEXT Next CONSTRAINT Early INVARIANT Early"), "Early");
}

#[test]
fn a_subset_test_assigns_a_variable_that_has_no_value_yet() {
    let states = |init: &str, next: &str| {
        let body = format!("EXTENDS Naturals\nVARIABLE up\nInit == {init}\nNext == {next}");
        check_modules(&[("M", &body)], "INIT Init NEXT Next").expect("a verdict").outcome.distinct
    };
    assert_eq!(states("up = {}", r"up' \subseteq 1..3"), 8);
    assert_eq!(states(r"up \subseteq 1..3", "UNCHANGED up"), 8);
    assert_eq!(states("up = {}", r"up' \subseteq 1..3 /\ up' \subseteq 2..4"), 4);
    assert_eq!(states("up = {}", r"up' = {1} /\ up' \subseteq Nat"), 2);
}
