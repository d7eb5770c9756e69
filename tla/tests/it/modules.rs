//! On users' modules, the built-in engine (`Engine::TlaChecker`) gives TLC's verdict or none.
//!
//! The verdicts for `tests/specs` are TLC's. `scripts/compare-engines tla/tests/specs` confirms them.
use std::path::PathBuf;

use insta::assert_snapshot;
use serde_json::json;
use synod_tests_child::redacted;
use synod_tla::{
    Engine, Followed, Module, NoVerdict, Options, Report, SpecDir, TlaError, Verdict, Violation, follow,
};

use crate::typos::spec_error;

pub(crate) fn specs() -> PathBuf {
    crate::tla_folder().join("tests/specs")
}

/// Returns the violated property, or the number of states if all properties hold.
pub(crate) fn verdict_text(report: &Report) -> String {
    match &report.outcome.verdict {
        Verdict::Holds => format!("{} states", report.outcome.distinct),
        Verdict::Violated(violation) => violation.to_string(),
    }
}

/// An empty temporary folder.
pub(crate) fn empty_spec_dir() -> SpecDir {
    // `copy` takes only the specs and cfgs that lie directly in a folder, and `src` has none.
    SpecDir::at(crate::tla_folder()).copy("src").expect("a temporary folder")
}

/// Checks a module with the built-in engine.
pub(crate) fn model_check(tla: &str, cfg: &str) -> Result<Report, TlaError> {
    let specs = empty_spec_dir();
    Module { tla: specs.write("M.tla", tla)?, cfg: specs.write("M.cfg", cfg)? }
        .check(Some(Engine::TlaChecker))
}

/// Writes modules, each a name and a body, and a cfg for the first. The folder lasts as long as the first
/// result.
pub(crate) fn written(modules: &[(&str, &str)], cfg: &str) -> (SpecDir, Module) {
    let specs = empty_spec_dir();
    for (name, body) in modules {
        specs
            .write(&format!("{name}.tla"), &format!("---- MODULE {name} ----\n{body}\n====\n"))
            .expect("it can be written");
    }
    let cfg = specs.write(&format!("{}.cfg", modules[0].0), cfg).expect("it can be written");
    (specs, Module { tla: cfg.with_extension("tla"), cfg })
}

pub(crate) fn check_modules(modules: &[(&str, &str)], cfg: &str) -> Result<Report, Box<NoVerdict>> {
    let (_folder, module) = written(modules, cfg);
    module.check_or_explain(&Options::default().engine(Some(Engine::TlaChecker)).memory(8 << 20))
}

/// Returns why a check of this module is inconclusive.
#[track_caller]
pub(crate) fn gap(body: &str, cfg: &str) -> String {
    match check_modules(&[("M", body)], cfg).map_err(|no_verdict| no_verdict.error) {
        Err(TlaError::Inconclusive { why, .. }) => why,
        other => panic!("{cfg}: {other:?}"),
    }
}

/// The file and line at which `module_with_line` puts its text.
pub(crate) const INSERTED_LINE: (&str, usize) = ("M.tla", 6);

/// Returns a module whose sixth line is this text.
pub(crate) fn module_with_line(line: &str) -> String {
    let head =
        "---- MODULE M ----\nEXTENDS Integers, Sequences, TLC\nVARIABLE x\nInit == x = 0\nNext == x' = 1 - x";
    format!("{head}\n{line}\n====\n")
}

#[test]
fn verdicts_are_those_of_tlc() {
    for (module, cfg, verdict) in [
        ("Wallet", None, "WithinLimit"),
        ("Lease", None, "2 states"),
        ("TwoLocks", None, Violation::DEADLOCK),
        ("Square", None, "NotNegative"),
        ("Bit", None, "2 states"),
        ("Three", None, "3 states"),
        ("Expressions", None, "0 states"),
        ("Clock", Some("unfair"), "Rings"),
        ("Clock", Some("weak"), "Rings"),
        ("Clock", Some("strong"), "6 states"),
        ("Clock", Some("steps"), "Grows"),
        ("Clock", Some("constraint"), "Early"),
        ("Clock", Some("Clock.ends.cfg"), "2 states"),
        ("Clock", Some("initial"), "Quiet"),
        ("Clock", Some("no_ring"), "Rings"),
        ("Clock", Some("bounded"), "3 states"),
        ("Choices", None, "0 states"),
        ("Lazy", None, "0 states"),
        ("Mixed", None, "41 states"),
        ("Multisets", None, "0 states"),
        ("Community", None, "0 states"),
        ("Language", None, "9 states"),
        ("Gifts", Some("symmetry"), "92 states"),
        ("Gifts", Some("view"), "99 states"),
        ("Gifts", Some("both"), "20 states"),
        ("Gifts", Some("level"), "183 states"),
        ("Tokens", Some("symmetry"), "6 states"),
        ("Tokens", Some("view"), "6 states"),
        ("Tokens", Some("assert"), "the Assert \"two holders\""),
    ] {
        let found = Module::find(&specs().join(format!("{module}.tla")), cfg)
            .and_then(|it| it.check(Some(Engine::TlaChecker)));
        assert_eq!(
            found.as_ref().map(verdict_text).map_err(ToString::to_string).as_deref(),
            Ok(verdict),
            "{module} {cfg:?}"
        );
    }
}

#[test]
fn what_tlc_rejects_or_may_judge_otherwise_is_refused_with_its_line() {
    let mut constructs = Vec::new();
    for line in [
        "Inv == 2147483647 + x > 0",
        "Inv == x \\notin {1, {2}}",
        "Inv == [a |-> x] # [a |-> TRUE]",
        "Inv == (CHOOSE s \\in {\"p\", \"q\"} : TRUE) = \"p\"\nU == LET I == INSTANCE Reals IN 1",
        "Inv == x^x = 1",
        r#"Inv == (CHOOSE s \in {"b" \o "c", "a"} : TRUE) = "a""#,
        "Inv == \\A k \\in Nat : k < 200",
        "Inv == \\E f \\in [1..20 -> 1..3] : TRUE",
        "Inv == [<<1>> EXCEPT ![2] = 0] = <<1>>",
        "RECURSIVE R(_)  R(F(_)) == R(LAMBDA k : F(k))  Inv == R(LAMBDA k : k)",
        "Inv == TLCSet(1, 1)",
        r#"Inv == \E s \in {"a", "b"} : s = "b" \/ Assert(FALSE, s)"#,
        r#"Inv == ToString({x}) # "a""#,
        "Inv == LET f[k \\in Nat] == f[k + 1] IN f[0]",
        "Inv == TRUE  INSTANCE Reals",
    ] {
        constructs.push(refused_construct(line, "INIT Init NEXT Next INVARIANT Inv", INSERTED_LINE));
    }
    assert_snapshot!(constructs.join("\n"), @"
    a formula that it cannot evaluate: in Inv, a 32-bit overflow: 2147483648
    a formula that it cannot evaluate: in Inv, TLC may refuse to compare 1 with {2}, which is probably a type mistake; only a model value compares with every type
    a formula that it cannot evaluate: in Inv, TLC may refuse to compare [a |-> TRUE] with [a |-> 0], which is probably a type mistake; only a model value compares with every type
    a CHOOSE among values whose order in TLC is uncertain, such as computed strings
    0^0
    a CHOOSE among values whose order in TLC is uncertain, such as computed strings
    enumerating a set of infinitely many elements
    enumerating a set of more than 1000000 elements
    a formula that it cannot evaluate: in Inv, an EXCEPT of the key 2, which is not in the domain
    a recursive operator that passes a new operator to each call
    the operator TLCSet
    an Assert that fails where TLC may not evaluate it
    a formula that it cannot evaluate: in Inv, ToString is applied to {0}, which TLC may write in another way
    a recursion more than 1000 deep
    the module Reals, which is not in this folder
    ");
    // The first two are not assignments, and TLC evaluates the second disjunct of the third.
    for step in ["Step == 1 = x'", "Step == x'[1] = 1", "Step == (x = 0 \\/ <<1>>[x] = 1) /\\ x' = x"] {
        let checked = model_check(&module_with_line(step), "INIT Init NEXT Step");
        assert!(
            matches!(checked, Err(TlaError::Refused { .. } | TlaError::BadModule { .. })),
            "{step}: {checked:?}"
        );
    }
    assert_snapshot!(refused_construct("", "INIT Init NEXT Next\nPOSTCONDITION Init", ("M.cfg", 2)), @"a POSTCONDITION");
    assert_snapshot!(refused_construct(r"P == \A k \in {x} : [](x = k)", "INIT Init NEXT Next PROPERTY P", INSERTED_LINE), @"a temporal formula within a quantifier over a set that is not constant");
    assert_snapshot!(refused_construct("P == <><<Next>>_x", "INIT Init NEXT Next\nPROPERTY P", ("M.cfg", 2)), @"the shape of the property P");
}

#[test]
fn each_operator_refuses_the_kinds_that_tlc_cannot_compare() {
    let mut constructs = Vec::new();
    for formula in [
        r#"x \in {x} \cup {"a"}"#,
        r#"{x} \cap {"a"} = {}"#,
        r#"{x} \ {"a"} # {}"#,
        r#"{<<1, "a">>[k] : k \in 1..2} # {}"#,
        r#"(1 :> 1 @@ "a" :> 2)["a"] = 2"#,
        r#"[to |-> 1, tag |-> "a"] # [to |-> TRUE, tag |-> "b"]"#,
    ] {
        constructs.push(refused_construct(
            &format!("Inv == {formula}"),
            "INIT Init NEXT Next INVARIANT Inv",
            INSERTED_LINE,
        ));
    }
    constructs.dedup();
    assert_snapshot!(constructs.join("\n"), @r#"
    a formula that it cannot evaluate: in Inv, TLC may refuse to compare 0 with "a", which is probably a type mistake; only a model value compares with every type
    a formula that it cannot evaluate: in Inv, TLC may refuse to compare 1 with "a", which is probably a type mistake; only a model value compares with every type
    a formula that it cannot evaluate: in Inv, TLC may refuse to compare [tag |-> "b", to |-> TRUE] with [tag |-> "a", to |-> 1], which is probably a type mistake; only a model value compares with every type
    "#);
}

#[test]
fn liveness_compares_a_state_with_its_successors() {
    let line = r#"Spec == Init /\ [][x' = "a"]_x  P == <>(<<x>> # <<>>)"#;
    assert_snapshot!(refused_construct(line, "SPECIFICATION Spec PROPERTY P", INSERTED_LINE), @r#"a formula that it cannot evaluate: TLC may refuse to compare 0 with "a", which is probably a type mistake; only a model value compares with every type"#);
}

#[test]
fn the_initial_state_selects_the_branch_of_a_temporal_if() {
    for (first, verdict) in [(0, "2 states"), (1, "P")] {
        let line = format!(
            r"Spec == Init /\ [][Next]_x /\ WF_x(Next)  P == IF x = {first} THEN <>(x = 1) ELSE <>(x = 2)"
        );
        assert_eq!(
            verdict_text(
                &model_check(&module_with_line(&line), "SPECIFICATION Spec PROPERTY P").expect(&line)
            ),
            verdict
        );
    }
    assert_snapshot!(refused_construct("P == Soon:: <>(x = 1)", "INIT Init NEXT Next PROPERTY P", INSERTED_LINE), @"a label on an action or a temporal formula");
}

/// TLC stops with an error at each of these, although the part with the error does not decide the value.
#[test]
fn an_error_that_a_short_cut_would_skip_gives_no_verdict() {
    let mut errors = Vec::new();
    for line in [
        r"Inv == 1 \in {k \in {0, 1} : 1 \div k = 1}",
        r"Inv == 1 \in {1} \cup {Head(<<>>)}",
        r"Inv == <<>> \in Seq({Head(<<>>)})",
        r"Inv == {} \subseteq {Head(<<>>)} \cup Nat",
        r"Inv == DOMAIN [k \in {0} |-> 1 \div k] = {0}",
        r#"U == [zz |-> 0]  Inv == \E s \in {"zz", "yy"} : [yy |-> 1][s] = 1"#,
        r#"U == [zz |-> 0]  Inv == ~ \A s \in {"zz", "yy"} : [yy |-> 1][s] = 2"#,
    ] {
        errors.push(redacted(&spec_error(line, "INIT Init NEXT Next INVARIANT Inv")));
    }
    assert_snapshot!(errors.join("\n"), @r#"
    [dir]/M.tla:6: in Inv, 1 \div 0 is undefined; guard it with `… # 0`
    [dir]/M.tla:6: in Inv, Head is applied to <<>>; guard it with `… # <<>>`
    [dir]/M.tla:6: in Inv, Head is applied to <<>>; guard it with `… # <<>>`
    [dir]/M.tla:6: in Inv, Head is applied to <<>>; guard it with `… # <<>>`
    [dir]/M.tla:6: in Inv, 1 \div 0 is undefined; guard it with `… # 0`
    [dir]/M.tla:6: in Inv, "zz" is not in the domain of [yy |-> 1]; guard it with `… \in DOMAIN …`
    [dir]/M.tla:6: in Inv, "zz" is not in the domain of [yy |-> 1]; guard it with `… \in DOMAIN …`
    "#);
    let mut constructs = Vec::new();
    for line in [
        r"Inv == \A <<a, b>> \in {<<1, 2, 3>>} : TRUE",
        r"Inv == (0 :> 1) \notin Seq(Nat)",
        r"CONSTANT A  Inv == (A :> 1) \notin [a : Nat]",
        r"CONSTANT A  Inv == A \notin SUBSET {1}",
    ] {
        constructs.push(refused_construct(
            line,
            "INIT Init NEXT Next INVARIANT Inv CONSTANT A = A",
            INSERTED_LINE,
        ));
    }
    assert_snapshot!(constructs.join("\n"), @"
    a tuple of names for a tuple of another length
    a value of another shape in a test of membership in Seq
    a value of another shape in a test of membership in a set of records
    a value of another shape in a test of membership in SUBSET
    ");
    let early = r"VARIABLE y  First == Init /\ y = 0  Step == Next /\ ~UNCHANGED <<x, y>> /\ y' = y";
    assert_snapshot!(redacted(&spec_error(early, "INIT First NEXT Step")), @"[dir]/M.tla:6: in Step, y' is read before it has a value; an earlier conjunct must have `y' = …`");
    let fine = r#"CONSTANT A  Inv == A \in SUBSET {1} \cup {A} /\ A \notin Seq(Nat) /\ \E s \in {"a", "b"} : s = "b""#;
    let report =
        model_check(&module_with_line(fine), "INIT Init NEXT Next INVARIANT Inv CONSTANT A = A").expect(fine);
    assert_eq!(verdict_text(&report), "2 states");
}

#[test]
fn disjuncts_are_all_tried_only_while_a_variable_has_no_value() {
    let holds = "2 states";
    let fails = "the Assert 1";
    for (step, verdict) in [
        (r"Next /\ (x >= 0 \/ Assert(FALSE, 1))", holds),
        (r"Next /\ (x' \in 0..1 \/ Assert(FALSE, 1))", holds),
        (r"Next /\ (x = 0 \/ 1 \div x = 1)", holds),
        (r"Next /\ \E k \in 0..2 : x' = k \/ Assert(k < 2, 1)", holds),
        (r"Next /\ \E k \in 0..2 : x = k \/ Assert(k < 2, 1)", holds),
        (r"Next /\ (x' >= 0 \/ PrintT(1))", holds),
        (r"Fixed /\ Next", holds),
        (r"(x >= 0 \/ Assert(FALSE, 1)) /\ Next", fails),
        (r"Next /\ (x' = 1 \/ Assert(FALSE, 1))", fails),
        (r"Next /\ (x' = 1 \/ x' = 0) /\ Assert(x = 0, 1)", fails),
        (r"Next /\ TRUE \in {TRUE, Assert(FALSE, 1)}", fails),
    ] {
        let line = format!(
            r"Fixed == TRUE \/ Assert(FALSE, 1)  First == Init /\ (x = 0 \/ Assert(FALSE, 2))  Step == {step}"
        );
        let report = model_check(&module_with_line(&line), "INIT First NEXT Step").expect(step);
        assert_eq!((&*verdict_text(&report), report.printed.len()), (verdict, 0), "{step}");
    }
    let unordered = r#"Step == Next /\ \E s \in {<<"b">>, <<"a">>} : x' >= 0 /\ Assert(s = <<"b">>, 1)"#;
    assert_snapshot!(refused_construct(unordered, "INIT Init NEXT Step", INSERTED_LINE), @"a formula that it cannot evaluate: in Step, an Assert that fails where TLC may not evaluate it");
}

#[test]
fn an_action_constraint_sees_only_steps_within_the_constraint() {
    let line = "Step == x' = x + 1  Small == x < 3  Sure == Assert(x' < 3, 1)";
    let report =
        model_check(&module_with_line(line), "INIT Init NEXT Step CONSTRAINT Small ACTION_CONSTRAINT Sure");
    assert_eq!(verdict_text(&report.expect(line)), "3 states");
}

#[test]
fn a_level_error_is_reported_also_in_an_unused_definition() {
    for line in [
        "U == x''",
        "U == [][Next]_(x')",
        "U == ENABLED []Init",
        "U == {[]Init} = {}",
        "Set(v) == v' = 1  Pass(v) == Set(v)  U == Pass(x')",
    ] {
        let error = model_check(&module_with_line(line), "INIT Init NEXT Next").expect_err(line).to_string();
        insta::allow_duplicates! {
            assert_snapshot!(redacted(&error), @"[dir]/M.tla:6: a level error: a variable, prime or temporal operator appears where TLA+ allows none");
        }
    }
    let fine = r"Can(a) == ENABLED a  Put(v, w) == v' = w  U == []<>Can(Put(x, x')) /\ <>[]([Next]_x)";
    assert_eq!(
        verdict_text(&model_check(&module_with_line(fine), "INIT Init NEXT Next").expect(fine)),
        "2 states"
    );
    assert_snapshot!(refused_construct("CONSTANT N  D == x", "INIT Init NEXT Next\nCONSTANT N <- D", ("M.cfg", 2)), @"D, which is not constant, for the constant N");
    assert_snapshot!(refused_construct("D == {}", "INIT Init NEXT Next\nCONSTANT STRING <- D", ("M.cfg", 2)), @"a replacement of STRING, which is part of the language");
}

/// Asserts that the engine refuses the module at this file and line, and returns the unsupported construct.
pub(crate) fn refused_construct(line: &str, cfg: &str, (file, number): (&str, usize)) -> String {
    let checked = model_check(&module_with_line(line), cfg);
    let Err(error @ TlaError::Refused { refusal, .. }) = &checked else { panic!("{line}: {checked:?}") };
    assert!(refusal.file.ends_with(file) && refusal.line == number, "{line}: {refusal}");
    assert!(
        error.to_string().contains("--engine tlc") && error.to_string().contains("TLA2TOOLS_JAR"),
        "{error}"
    );
    refusal.construct.to_string()
}

#[test]
fn only_what_the_cfg_names_is_checked_and_every_assumption() {
    let verdict =
        |line| verdict_text(&model_check(&module_with_line(line), "INIT Init NEXT Next").expect(line));
    assert_eq!(verdict("TypeOK == FALSE  Inv == FALSE"), "2 states");
    assert_eq!(verdict("ASSUME 1 > 2"), "the ASSUME in line 6 of M");
}

#[test]
fn files_from_windows_are_read() {
    let saved = |text: &str| format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let cfg =
        "INIT Init \\* größer\nNEXT Step\nINVARIANT Low\n(* CHECK_DEADLOCK TRUE *)\nCHECK_DEADLOCK\nFALSE\n";
    let report = model_check(
        &saved(&module_with_line("Step == /\\ x = 0\n        /\\ Next\nLow == x < 2")),
        &saved(cfg),
    )
    .expect("a verdict");
    assert_eq!((verdict_text(&report), report.checks_deadlock), ("2 states".into(), false));
}

#[test]
fn a_missing_cfg_is_reported_with_those_that_are_there() {
    let error_of =
        |module: &str, cfg| Module::find(&specs().join(module), cfg).expect_err(module).to_string();
    assert_snapshot!(redacted(&error_of("Clock.tla", None)), @"[dir]/Clock.tla: there is no Clock.cfg; name one with --cfg: Clock.bounded.cfg, Clock.constraint.cfg, Clock.ends.cfg, Clock.initial.cfg, Clock.no_ring.cfg, Clock.steps.cfg, Clock.strong.cfg, Clock.unfair.cfg, Clock.weak.cfg");
    assert_snapshot!(redacted(&error_of("Clock.tla", Some("huge"))), @"[dir]/Clock.tla: there is no cfg huge; name one with --cfg: Clock.bounded.cfg, Clock.constraint.cfg, Clock.ends.cfg, Clock.initial.cfg, Clock.no_ring.cfg, Clock.steps.cfg, Clock.strong.cfg, Clock.unfair.cfg, Clock.weak.cfg");
    assert_snapshot!(redacted(&error_of("Nowhere.tla", None)), @"[dir]/Nowhere.tla: there is no such file");
}

/// `-n^2` is not `(-n)^2`, and `Nat` has no end.
#[test]
fn a_trace_spec_of_ones_own_is_read_as_tlc_reads_it() {
    let specs = empty_spec_dir();
    let spec = "---- MODULE OwnTrace ----\nEXTENDS Integers\nCONSTANT Trace\nVARIABLE l\nInit == l = 1\n\
                Next == l' = l + 1 /\\ Trace[l].n \\in Nat /\\ Trace[l].square = -Trace[l].n^2\n====";
    specs.write("own/OwnTrace.tla", spec).expect("it can be written");
    specs.write("own/OwnTrace.follow.cfg", "INIT Init NEXT Next").expect("it can be written");
    // `follow` validates events against `OwnTrace.tla`, which gets them as `Trace` and reads the one at the
    // position `l`.
    let followed = |square: i64| {
        follow(
            &specs,
            "own/Own",
            &[],
            &[json!({"action": "A", "node": "n1", "n": 200, "square": square})],
            &mut |_| (),
        )
    };
    assert!(matches!(followed(-40_000), Ok(Followed::Accepted { .. })), "{:?}", followed(-40_000));
    assert!(matches!(followed(40_000), Ok(Followed::Rejected(_))), "{:?}", followed(40_000));
}
