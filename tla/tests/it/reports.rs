//! The `Report` of a TLA+ model check says what was checked, and what was not.
use std::{sync::Mutex, time::Duration};

use insta::assert_snapshot;
use synod_tests_child::redacted;
use synod_tla::{Engine, Limit, Module, Options, Report, SpecDir, Status, TlaError, Verdict};

use crate::{
    modules::{empty_spec_dir, gap, model_check, module_with_line, verdict_text},
    typos::spec_error,
};

fn report(line: &str, cfg: &str) -> Report {
    model_check(&module_with_line(line), cfg).expect(line)
}

fn verdicts(report: &Report) -> Vec<String> {
    let status_text = |status: &Status| match status {
        Status::NotChecked(reason) => reason.clone(),
        other => format!("{other:?}"),
    };
    report.verdicts.iter().map(|it| format!("{}: {}", it.property, status_text(&it.status))).collect()
}

const PROPERTIES: &str =
    "Small == x < 2  Zero == x = 0  Ends == <>(x = 2)  Rises == <>(x = 1)  Stays == [](x < 2)";

#[test]
fn each_property_has_a_verdict() {
    let verdicts_with = |cfg: &str| verdicts(&report(PROPERTIES, &format!("INIT Init NEXT Next {cfg}")));
    assert_eq!(
        verdicts_with("INVARIANT Small (* Zero *) PROPERTY Stays"),
        ["Small: Holds", "Stays: Holds", "deadlock freedom: Holds"]
    );
    let stopped = "Small: the search stopped at the violation of Zero";
    assert_eq!(
        verdicts_with("INVARIANTS Small Zero CHECK_DEADLOCK FALSE"),
        [stopped, "Zero: Violated", "deadlock freedom: CHECK_DEADLOCK is off"]
    );
    // Liveness is checked after all states are known, and each property by itself.
    assert_eq!(
        verdicts_with("PROPERTIES Ends Stays Rises"),
        ["Ends: Violated", "Stays: Holds", "Rises: Violated", "deadlock freedom: Holds"]
    );
}

#[test]
fn a_property_needs_a_state() {
    assert!(report(PROPERTIES, "INIT Init NEXT Next INVARIANT Small").warnings.is_empty());
    assert_snapshot!(report("", "INIT Init NEXT Next").warnings[0], @"the cfg names no INVARIANT and no PROPERTY, so only deadlocks were looked for");
    let never = r"Never == Init /\ x = 1  Inv == TRUE";
    assert_snapshot!(redacted(&spec_error(never, "INIT Init NEXT Next CONSTRAINT Never INVARIANT Inv")), @"[dir]/M.tla:4: the CONSTRAINT Never excludes every initial state, so no property can be checked");
    let error = model_check(&module_with_line(never), "INIT Never NEXT Next INVARIANT Inv")
        .expect_err("nothing is checked");
    assert_snapshot!(redacted(&error.to_string()), @"[dir]/M.tla:6: no state satisfies the initial predicate, so no property can be checked");
}

#[test]
fn actions_that_never_fire_are_listed() {
    let actions = r"Keep == x' = x  Dead(k) == x = k /\ Keep  Split == x' = 7 /\ UNCHANGED x  Odd == x = 1";
    for (step, never) in [
        (r"Next \/ Keep", vec![]),
        (r"Next \/ Split \/ \E k \in {2, 3} : Dead(k)", vec!["Split", "Dead"]),
        (r"Next \/ \E k \in {1, 2} : Dead(k)", vec![]),
        (r"x < 2 /\ (Next \/ Dead(2))", vec!["Dead"]),
        (r"Next \/ (x = 0 /\ Split)", vec!["Split"]),
        (r"x < 2 /\ (Next \/ (x = 0 /\ Split))", vec!["Split"]),
        (r"Next \/ (x = 5 /\ Next)", vec!["a disjunct of Step in line 6"]),
        (r"x' = 0 \/ (x = 5 /\ x' = 1)", vec!["a disjunct of Step in line 6"]),
        (r"Next \/ LET Both == x = 5 /\ (x' = 0 \/ x' = 1) IN Both", vec!["Both"]),
        (r"x' = x /\ (x' < 2 \/ Keep)", vec![]),
    ] {
        let report = report(&format!("{actions}  Step == {step}"), "INIT Init NEXT Step");
        assert_eq!(report.never_fired.expect("the search ended"), never, "{step}");
    }
    // A search that stops at a violation cannot tell which actions never fire.
    assert_eq!(report(actions, "INIT Init NEXT Next INVARIANT Odd").never_fired, None);
}

#[test]
fn an_action_of_an_instance_is_told_from_its_namesakes() {
    let specs = empty_spec_dir();
    let write = |name, text: &str| specs.write(name, text).expect("it can be written");
    write("A.tla", "---- MODULE A ----\nCONSTANT K\nVARIABLE x\nN == x = K /\\ x' = K\n====");
    let line = r"R == INSTANCE A WITH K <- 0  S == INSTANCE A WITH K <- 7  N == x = 9 /\ Next  Step == Next \/ N \/ R!N \/ S!N";
    let module =
        Module { tla: write("M.tla", &module_with_line(line)), cfg: write("M.cfg", "INIT Init NEXT Step") };
    assert_eq!(module.check(Some(Engine::TlaChecker)).expect(line).never_fired.expect(line), ["N", "S!N"]);
}

#[test]
fn a_check_with_a_gap_is_inconclusive() {
    let body = r"EXTENDS Naturals, TLC  VARIABLE x  Init == x = 0  Next == x' = 1 - x  Zero == x = 0  Never == x \in {}
Draw == x' = RandomElement(0..9)  Fair == Init /\ [][Next]_x /\ WF_x(Next)  Ends == <>(x = 2)
Absurd == Fair /\ WF_x(x' = 9)  Hopes == Fair /\ <>(x = 9)";
    for (cfg, why) in [
        ("INIT Init NEXT Next CHECK_DEADLOCK FALSE", "nothing was checked"),
        ("INIT Never NEXT Next", "no state satisfies"),
        ("INIT Init NEXT Draw", "only one random draw"),
        ("SPECIFICATION Fair CONSTRAINT Zero PROPERTY Ends", "no fair behaviour stays within"),
        ("SPECIFICATION Absurd PROPERTY Ends", "the spec has no fair behaviour"),
        ("SPECIFICATION Hopes PROPERTY Ends", "the spec has no fair behaviour"),
    ] {
        assert!(gap(body, cfg).starts_with(why), "{cfg}");
    }
    assert!(gap("", "").starts_with("nothing was checked"));
}

#[test]
fn a_long_chain_or_list_is_refused_with_its_limit() {
    let nested = format!("{}1{}", "(".repeat(20), format!("{})", "+1".repeat(900)).repeat(20));
    for (step, limit) in [
        (format!("x' = 0{}", " + 0".repeat(1001)), "a chain of more than 1000 operators"),
        (format!("x' = x{}", ".a".repeat(1001)), "a chain of more than 1000 operators"),
        (format!("x' = {nested}"), "a chain of more than 1000 operators"),
        ("\n \\/ Next".repeat(5001), "a list of more than 5000 items"),
        (format!("UNCHANGED <<x{}>>", ", x".repeat(5001)), "a list of more than 5000 items"),
    ] {
        let checked = model_check(&module_with_line(&format!("Step == {step}")), "INIT Init NEXT Step");
        let Err(TlaError::Refused { refusal, .. }) = checked else { panic!("{limit}: {checked:?}") };
        assert!(refusal.construct.starts_with(limit), "{refusal}");
    }
}

#[test]
fn a_state_predicate_as_a_property_has_a_warning() {
    assert!(
        report(PROPERTIES, "INIT Init NEXT Next PROPERTY Zero").warnings[0]
            .ends_with("write `INVARIANT Zero`")
    );
    assert!(report(r"Both == Init /\ [][Next]_x", "INIT Init NEXT Next PROPERTY Both").warnings.is_empty());
}

#[test]
fn a_search_tells_its_progress() {
    static LINES: Mutex<Vec<String>> = Mutex::new(Vec::new());
    let specs = SpecDir::unpack().expect("a temporary folder");
    let options =
        Options::default().progress(Duration::ZERO, |line| LINES.lock().expect("no panic").push(line.into()));
    specs
        .check(specs.model("atomic-commit/MCTwoPhase.small").expect("it is on the list"), &options)
        .expect("a verdict");
    let first = LINES.lock().expect("no panic")[0].clone();
    // A wall time follows.
    assert_snapshot!(first.split_once(" after ").expect("it has a time").0, @"MCTwoPhase.small.cfg: 0 distinct states");
}

#[test]
fn a_failed_assert_has_its_trace_and_prints_are_kept() {
    let report = report(
        r#"Step == PrintT(<<"at", x>>) /\ Assert(x = 0, "x is " \o ToString(x)) /\ Next"#,
        "INIT Init NEXT Step",
    );
    assert_eq!(verdict_text(&report), r#"the Assert "x is 1""#);
    let Verdict::Violated(violation) = &report.outcome.verdict else { panic!("{report:?}") };
    let counterexample = &violation.story;
    // A state lists pairs of a variable and its value, and the only variable is `x`.
    assert_eq!(counterexample.iter().map(|it| &*it.state[0].1).collect::<Vec<_>>(), ["0", "1"]);
    assert_eq!(verdicts(&report)[1], r#"the Assert "x is 1": Violated"#);
    assert_eq!(report.printed, [r#"<<"at", 0>>"#, r#"<<"at", 1>>"#]);
}

#[test]
fn an_alias_is_ignored_with_a_note() {
    assert_eq!(
        report("Same == 0", "INIT Init NEXT Next ALIAS Same").notes,
        ["ALIAS is ignored: a counterexample shows the variables"]
    );
}

#[test]
fn each_way_to_fill_the_memory_ends_at_the_limit() {
    for line in [
        "Step == x' = x + 1",
        r"Step == \E a, b \in 1..100000 : x' = 0",
        r"Step == x' \in {a * 9999 + b : a, b \in 1..9999}",
        r"Step == x' = Len([a \in 1..9999 |-> [b \in 1..9999 |-> a]])",
        r"Step == Next /\ {[1..12 -> {k, k + 1}] : k \in {1}} # {}",
        r"Step == Next /\ {[1..8 -> {k, k + 1}] : k \in 1..60} # {}",
        r"Step == Next /\ [k \in 1..60 |-> SUBSET (k..k + 8)] # <<>>",
        r"Step == Next /\ {(1..20) \X (k..k + 20) : k \in 1..60} # {}",
        r"Step == Next /\ {k..k + 9999 : k \in 1..60} # {}",
        r"INSTANCE SequencesExt  Step == x' = Len(FoldSet(LAMBDA k, all : Append(all, k..k + 999), <<>>, 1..200))",
        r"RECURSIVE A(_, _)  A(s, n) == IF n = 0 THEN 0 ELSE A(Append(s, n..n + 999), n - 1)  Step == x' = A(<<>>, 200)",
        r"RECURSIVE D(_, _)  D(s, n) == IF n = 0 THEN s ELSE D(s \o s, n - 1)  Step == x' = Len(D(<<1>>, 20))",
    ] {
        let specs = empty_spec_dir();
        let tla = specs.write("M.tla", &module_with_line(line)).expect("it can be written");
        let cfg = specs.write("M.cfg", "INIT Init NEXT Step").expect("it can be written");
        let checked = Module { tla, cfg }
            .check_with(&Options::default().engine(Some(Engine::TlaChecker)).memory(1 << 20));
        assert!(
            matches!(checked, Err(TlaError::LimitReached { limit: Limit::Memory, .. })),
            "{line}: {checked:?}"
        );
    }
}
