//! A typo is reported as a typo, with its place and a suggestion. TLA+ that the built-in engine does not know
//! is not a typo.
use insta::assert_snapshot;
use synod_tests_child::redacted;
use synod_tla::{Engine, Module, TlaError};

use crate::modules::{
    INSERTED_LINE, empty_spec_dir, model_check, module_with_line, refused_construct, verdict_text,
};

const CFG: &str = "INIT Init NEXT Next INVARIANT Inv";

/// Checks a module that has this line, and returns the error, which must blame the module and not the engine.
pub(crate) fn spec_error(line: &str, cfg: &str) -> String {
    let checked = model_check(&module_with_line(line), cfg);
    let Err(error @ TlaError::BadModule { .. }) = &checked else { panic!("{line}: {checked:?}") };
    assert!(!error.to_string().contains("engine"), "{line}: {error}");
    error.to_string()
}

#[test]
fn a_typo_in_a_module_has_its_line_and_a_suggestion() {
    let mut errors = Vec::new();
    for line in [
        "Inv == Inti",
        "Inv == true",
        "Inv == TRUE  Unused == y",
        "Inv == Later  Later == TRUE",
        "Inv == Cardinality({}) = 0",
        "Inv == Len(<<>>, 1) = 0",
        "Inv == x != 2",
        "Inv == (x = 0) || (x = 1)",
        r"Inv == x \inn Nat",
        "Inv = TRUE",
        "Inv == (x = 0  Other == 1",
        "Inv == IF x = 0 THNE TRUE ELSE TRUE",
        "Step == UNCHANGD x  Inv == TRUE",
        "VARIABLS y, z",
        "INSTANCE FiniteSet",
        r"Inv == TRUE /\ TRUE \/ TRUE",
        "Inv == 2 * -3 < 0",
        r"Inv == \A x \in {1} : TRUE",
        "INSTANCE Elsewhere",
        "Inv == Tail(<<>>) = <<>>",
        "Inv == <<1>>[x] = 1",
        "Inv == 5 % (x - 1) = 0",
        "Inv == CASE x = 1 -> TRUE",
        r"Inv == (CHOOSE k \in {1} : k = x) = 1",
        "Inv == TRUE ?",
        "Inv == \"open",
        "Inv == [value |-> x].vaule = 0",
        "CONSTANT N  Inv == TRUE",
    ] {
        errors.push(redacted(&spec_error(line, CFG)));
    }
    assert_snapshot!(errors.join("\n"), @r"
    [dir]/M.tla:6: `Inti` is not defined; did you mean `Init`?
    [dir]/M.tla:6: `true` is not defined; did you mean `TRUE`?
    [dir]/M.tla:6: `y` is not defined
    [dir]/M.tla:6: `Later` is not defined yet; its definition in line 6 must come first, or be declared RECURSIVE
    [dir]/M.tla:6: `Cardinality` is not defined; add FiniteSets to EXTENDS
    [dir]/M.tla:6: `Len` takes 1 argument, but is given 2
    [dir]/M.tla:6: `!=` is not a TLA+ operator; did you mean `#`?
    [dir]/M.tla:6: `||` is not defined; did you mean `\/`?
    [dir]/M.tla:6: syntax error at `\inn` in column 10; did you mean `\in`?
    [dir]/M.tla:6: syntax error at `=` in column 5, where `==` is expected
    [dir]/M.tla:6: syntax error at `Other` in column 16, where `)` is expected
    [dir]/M.tla:6: `THNE` is not a keyword; did you mean `THEN`?
    [dir]/M.tla:6: `UNCHANGD` is not a keyword; did you mean `UNCHANGED`?
    [dir]/M.tla:6: `VARIABLS` is not a keyword; did you mean `VARIABLE`?
    [dir]/M.tla:6: there is no module FiniteSet; did you mean `FiniteSets`?
    [dir]/M.tla:6: `/\` and `\/` need parentheses, since neither binds tighter
    [dir]/M.tla:6: `*` and `-` need parentheses, since neither binds tighter
    [dir]/M.tla:6: `x` is already defined; give this one another name
    [dir]/M.tla:6: there is no module Elsewhere; put Elsewhere.tla beside the spec. TLC also finds modules in CLASSPATH
    [dir]/M.tla:6: in Inv, Tail is applied to <<>>; guard it with `… # <<>>`
    [dir]/M.tla:6: in Inv, 0 is not in the domain of <<1>>; the first item has the index 1
    [dir]/M.tla:6: `%` is applied to a divisor that is not positive; guard it with `… > 0`
    [dir]/M.tla:6: this CASE has no true arm; add one, or `OTHER -> …`
    [dir]/M.tla:6: no value satisfies this CHOOSE; guard it with an `\E` of the same condition
    [dir]/M.tla:6: the character `?` is not valid in TLA+
    [dir]/M.tla:6: this string has no closing quotation mark
    [dir]/M.tla:6: in Inv, [value |-> 0] has no field `vaule`; did you mean `value`?
    [dir]/M.tla:6: the constant N has no value; write `CONSTANT N = …` into the cfg
    ");
    let forgets = r"VARIABLE y  First == Init /\ y = 0  Step == x' = x";
    assert_snapshot!(redacted(&spec_error(forgets, "INIT First NEXT Step")), @"[dir]/M.tla:6: in Step, a step gives y' no value; write `y' = …` or `UNCHANGED y`");
}

#[test]
fn a_typo_in_a_cfg_has_its_line_and_a_suggestion() {
    let mut errors = Vec::new();
    for line in [
        "INVARIANT TypeOk",
        "INVARIENT TypeOK",
        "INVARIANT TypeOK PROPERTIE TypeOK",
        "CONSTANT Other = 1 INVARIENT TypeOK",
        "SYMMETRY TypeOk",
        "INVARIANT Live",
        "INVARIANT TypeOK, Init",
        "CONSTANT Procs = 1..3",
        "CONSTANT Procs = <<1>>",
        "INVARIANT Next",
    ] {
        errors.push(redacted(&spec_error(
            "TypeOK == TRUE  Live == <>Init",
            &format!("INIT Init NEXT Next\n{line}"),
        )));
    }
    assert_snapshot!(errors.join("\n"), @"
    [dir]/M.cfg:2: `TypeOk` is not defined; did you mean `TypeOK`?
    [dir]/M.cfg:2: `INVARIENT` is not a keyword; did you mean `INVARIANT`?
    [dir]/M.cfg:2: `PROPERTIE` is not defined; did you mean `PROPERTIES`?
    [dir]/M.cfg:2: `INVARIENT` is not a keyword; did you mean `INVARIANT`?
    [dir]/M.cfg:2: `TypeOk` is not defined; did you mean `TypeOK`?
    [dir]/M.cfg:2: Live is a temporal formula, not an invariant; write `PROPERTY Live`
    [dir]/M.cfg:2: the entries of INVARIANT are separated by spaces; remove the `,`
    [dir]/M.cfg:2: a cfg has no ranges or other expressions; list a set as in `Procs = {1, 2, 3}`, or define `MCProcs == …` in the module and write `Procs <- MCProcs`
    [dir]/M.cfg:2: a cfg has no ranges or other expressions; list a set as in `Procs = {1, 2, 3}`, or define `MCProcs == …` in the module and write `Procs <- MCProcs`
    [dir]/M.cfg:2: Next has primes, so it is no invariant; define `[][Next]_vars`, and check that as a PROPERTY
    ");
    assert_snapshot!(redacted(&spec_error("CONSTANT Limit", "INIT Init NEXT Next\nCONSTANT Limt = 1")), @"[dir]/M.cfg:2: there is no constant `Limt`; did you mean `Limit`?");
}

#[test]
fn a_definition_that_cannot_be_read_is_refused_only_if_it_is_used() {
    let mut constructs = Vec::new();
    for body in [
        r"x = 0 \cdot Next",
        r"\EE y : [](y = x)",
        "x < 1.5",
        "Next!<<",
        "LET Half == 0.5\n  Inner == 1 IN TRUE",
    ] {
        let line = format!("Inv == {body}\nAfter == x = 0");
        constructs.push(refused_construct(&line, CFG, INSERTED_LINE));
        let report =
            model_check(&module_with_line(&line), "INIT Init NEXT Next INVARIANT After").expect(body);
        assert_eq!(verdict_text(&report), "After");
        insta::allow_duplicates! {
            assert_snapshot!(report.notes[0], @"the model does not use these definitions, and they were not read: Inv");
        }
    }
    assert_snapshot!(constructs.join("\n"), @r"
    `\cdot` in column 14
    `\EE` in column 8
    a number with a decimal point
    `!` that selects a part of a definition
    a number with a decimal point
    ");
}

#[test]
fn a_file_in_latin_1_is_refused_with_a_remedy() {
    let specs = empty_spec_dir();
    let [tla, cfg] = [("M.tla", &*module_with_line("")), ("M.cfg", "INIT Init NEXT Next")]
        .map(|(name, text)| specs.write(name, text).expect("it can be written"));
    let mut errors = Vec::new();
    for file in [&cfg, &tla] {
        let text = std::fs::read(file).expect("it is there");
        std::fs::write(file, [b"\n\\* caf\xE9\n", &text[..]].concat()).expect("it can be written");
        let error = Module { tla: tla.clone(), cfg: cfg.clone() }
            .check(Some(Engine::TlaChecker))
            .expect_err("it is not read")
            .to_string();
        assert!(error.starts_with(&*file.to_string_lossy()), "{error}");
        errors.push(redacted(&error));
        std::fs::write(file, text).expect("it can be written");
    }
    assert_snapshot!(errors.join("\n"), @"
    [dir]/M.cfg: it cannot be read: line 2: invalid UTF-8; save the file as UTF-8
    [dir]/M.tla:2: invalid UTF-8; save the file as UTF-8
    ");
}

#[test]
fn no_assumption_is_skipped() {
    let cfg = "INIT Init NEXT Next";
    let skipped = r"U == Next \cdot Next";
    let report = model_check(&module_with_line(&format!("{skipped}\nASSUME FALSE")), cfg).expect(skipped);
    assert_eq!(verdict_text(&report), "the ASSUME in line 7 of M");
    let hidden = model_check(&module_with_line(&format!("{skipped}  ASSUME FALSE")), cfg);
    assert!(matches!(hidden, Err(TlaError::Refused { .. })), "{hidden:?}");
    assert_snapshot!(refused_construct("ASSUME Named == 1 < 0.5", cfg, INSERTED_LINE), @"a number with a decimal point");
}
