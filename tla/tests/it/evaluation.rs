//! Tests of the built-in TLA+ engine's evaluator: caching changes no value, and recursion takes no
//! exponential time.
use insta::assert_snapshot;
use synod_tla::Verdict;

use crate::modules::{INSERTED_LINE, model_check, module_with_line, refused_construct, verdict_text};

/// Model-checks the module with this line. Returns the violated property, or the number of states if all
/// properties hold.
fn verdict(line: &str, cfg: &str) -> String {
    verdict_text(&model_check(&module_with_line(line), cfg).expect(line))
}

/// Each of these would take about 2^40 steps if a value were computed again at each use.
#[test]
fn a_value_is_computed_once() {
    let larger = "Larger(a, b) == IF a > b THEN a ELSE b";
    for line in [
        format!(
            "{larger}  RECURSIVE R(_)  R(n) == IF n = 0 THEN x ELSE Larger(0, R(n - 1))  Inv == R(40) = x"
        ),
        format!("{larger}  Inv == {}x{} = x", "Larger(0, ".repeat(40), ")".repeat(40)),
        "RECURSIVE R(_)  R(n) == IF n = 0 THEN 0 ELSE LET r == R(n - 1) IN r - r  Inv == R(40) = 0".into(),
        r"f[n \in Nat] == IF n = 0 THEN x ELSE f[n - 1] * f[n - 1]  Inv == f[40] = x".into(),
    ] {
        assert_eq!(verdict(&line, "INIT Init NEXT Next INVARIANT Inv"), "2 states", "{line}");
    }
}

/// The cached value of a `LET` definition or an argument must be computed again when a variable that it reads
/// changes.
#[test]
fn a_shared_value_follows_the_variables() {
    for (line, states) in [
        (r"First == Init  Step == LET d == 2 * x' IN x' \in 0..9 /\ d < 6", 3),
        (r"First == LET d == 2 * x IN x \in 0..9 /\ d < 8  Step == x' = x", 4),
        (r"First == Init  Up(e) == e' = (e + 2) % 10  Step == x' \in 0..9 /\ Up(2 * x)", 5),
        (r"First == Init  Step == LET d == 2 * x' IN Next /\ d < 4 /\ ENABLED (x' = 7 /\ d = 14)", 2),
    ] {
        assert_eq!(verdict(line, "INIT First NEXT Step"), format!("{states} states"), "{line}");
    }
}

/// TLC has no verdict here, because it sorts the infinite sets.
#[test]
fn membership_in_a_union_builds_none_of_its_sets() {
    let line =
        r"All == UNION {[1..n -> Nat] : n \in 0..2}  Inv == <<x, 2>> \in All /\ <<x, x, x>> \notin All";
    assert_eq!(verdict(line, "INIT Init NEXT Next INVARIANT Inv"), "2 states");
}

#[test]
fn an_action_may_be_recursive() {
    for (line, states) in [
        (r"RECURSIVE A(_)  A(n) == x' = n \/ (n > 0 /\ A(n - 1))  Step == A(4)", 5),
        // The conjunct after a call sees the caller's `n`.
        (r"RECURSIVE A(_)  A(n) == IF n = 0 THEN x' \in 0..5 ELSE A(n - 1) /\ x' # n  Step == A(3)", 3),
        (r"RECURSIVE A(_), B(_)  A(n) == n > 0 /\ B(n - 1)  B(n) == x' = n \/ A(n)  Step == A(4)", 4),
    ] {
        assert_eq!(verdict(line, "INIT Init NEXT Step"), format!("{states} states"), "{line}");
    }
}

#[test]
fn valid_forms_that_the_engine_lacks_are_not_called_mistakes() {
    let primed_argument =
        "RECURSIVE A(_, _)  A(v, n) == IF n = 0 THEN v = 1 ELSE A(v, n - 1)  Step == A(x', 2)";
    assert_snapshot!(refused_construct(primed_argument, "INIT Init NEXT Step", INSERTED_LINE), @"a formula that it cannot evaluate: in A, x' has no value yet");
    assert_snapshot!(refused_construct("D == 1", "INIT Init NEXT Next CONSTANT D(1) = d", ("M.cfg", 1)), @"a value for an operator with these arguments");
}

#[test]
fn a_printed_state_can_be_pasted_into_a_spec() {
    let first = r#"First == x = <<TRUE, -2147483647, "a\"\\", {{}}, [f |-> FALSE], "a b" :> 1, 0 :> <<>>>>"#;
    let violated = model_check(
        &module_with_line(&format!("{first}  Inv == x # x")),
        "INIT First NEXT Next INVARIANT Inv",
    );
    let Verdict::Violated(violation) = violated.expect(first).outcome.verdict else { panic!("Inv holds") };
    let counterexample = &violation.story;
    let (_, printed_x) = &counterexample[0].state[0];
    let pasted = format!("{first}  Step == x' = x  Inv == x = {printed_x}");
    assert_eq!(verdict(&pasted, "INIT First NEXT Step INVARIANT Inv"), "1 states");
}

#[test]
fn enabled_never_takes_a_primed_argument_for_a_constant() {
    let line = |inner: &str, outer: &str| {
        format!(
            r"RECURSIVE R(_, _)  R(n, A) == IF n = 0 THEN ENABLED A ELSE R(n - 1, {inner})  Step == Next /\ R(1, {outer})"
        )
    };
    for line in [line("A", "x' = 7"), line("x' = 7", "TRUE")] {
        let refused = refused_construct(&line, "INIT Init NEXT Step", INSERTED_LINE);
        assert_eq!(refused, "ENABLED in a recursive operator with a primed argument");
    }
    assert_eq!(verdict(&line("A", "x < 7"), "INIT Init NEXT Step"), "2 states");
}

/// Once `x'` has a value, the remaining conjuncts are only tested. Branching on their disjunctions would take
/// exponential time.
#[test]
fn a_complete_step_is_tested_without_combining_all_branches() {
    for (line, states) in [
        (r"Step == Next /\ \A i \in 1..40 : x' = 1 - x \/ x' \in 0..i", 2),
        (r"Step == x' \in 0..9 /\ \A i \in 1..3 : x' = 0 \/ x' # i", 7),
        (r"Step == \A i \in 0..10001 : x' = 1", 2),
        (r"RECURSIVE G(_)  G(n) == n <= 0 \/ G(n - 1) \/ G(n - 2)  Step == Next /\ G(4)", 2),
    ] {
        assert_eq!(verdict(line, "INIT Init NEXT Step"), format!("{states} states"), "{line}");
    }
    let assigns_last = r"Step == \A i \in 0..10001 : IF i = 10001 THEN x' = 1 ELSE TRUE";
    assert_snapshot!(refused_construct(assigns_last, "INIT Init NEXT Step", INSERTED_LINE), @r"a formula that it cannot evaluate: in Step, an action within a `\A` over more than 10000 elements");
}

#[test]
fn a_value_cannot_outgrow_the_stack() {
    let doubling = "RECURSIVE W(_, _)  W(n, a) == IF n = 0 THEN <<a>> ELSE W(n - 1, W(n - 1, a))";
    for next in ["<<x>>", "(x :> 1)", "<<Len(W(12, x))>>"] {
        let line = format!("{doubling}  First == x = <<>>  Step == x' = {next}");
        let refused = refused_construct(&line, "INIT First NEXT Step", INSERTED_LINE);
        assert!(refused.ends_with("nested more than 2000 deep"), "{refused}");
    }
}

#[test]
fn an_error_names_the_argument_that_was_used() {
    let line =
        "RECURSIVE R(_, _)  R(n, a) == IF n = 0 THEN 0 ELSE R(0, <<x>>[88]) + a  Inv == R(1, <<x>>[77]) = 0";
    let error = model_check(&module_with_line(line), "INIT Init NEXT Next INVARIANT Inv")
        .expect_err(line)
        .to_string();
    assert!(error.contains("77 is not in the domain"), "{error}");
}
