//! A typo is reported as a typo, with its place and a suggestion. TLA+ that the built-in engine does not know is not a typo.
//!
//! `with_line` puts its text in line 6 of a module `M` with `Init == x = 0` and `Next == x' = 1 - x`. `check(module, cfg)` runs the
//! built-in TLA+ engine, and `verdict_text` gives the violated property or the number of states. `is_refused` asserts that a construct is
//! reported as unsupported at this file and line.
use insta::assert_snapshot;
use synod_tests_child::redacted;
use synod_tla::{Engine, Module, TlaError};

use crate::modules::{check, is_refused, scratch, verdict_text, with_line};

const CFG: &str = "INIT Init NEXT Next INVARIANT Inv";

pub(crate) fn is_a_typo(line: &str, cfg: &str, expected: &str) {
    let error = typo_error(line, cfg);
    assert!(error.contains(expected), "{line}: {error}");
}

/// Checks a module that has this line, and returns the error, which must blame the module and not the engine.
pub(crate) fn typo_error(line: &str, cfg: &str) -> String {
    let checked = check(&with_line(line), cfg);
    let Err(error @ TlaError::BadModule { .. }) = &checked else { panic!("{line}: {checked:?}") };
    assert!(!error.to_string().contains("engine"), "{line}: {error}");
    error.to_string()
}

#[test]
fn a_typo_in_a_module_has_its_line_and_a_suggestion() {
    for (line, expected) in [
        ("Inv == Inti", "`Inti` is not defined; did you mean `Init`?"),
        ("Inv == true", "`true` is not defined; did you mean `TRUE`?"),
        ("Inv == TRUE  Unused == y", "`y` is not defined"),
        (
            "Inv == Later  Later == TRUE",
            "`Later` is not defined yet; its definition in line 6 must come first",
        ),
        ("Inv == Cardinality({}) = 0", "`Cardinality` is not defined; add FiniteSets to EXTENDS"),
        ("Inv == Len(<<>>, 1) = 0", "`Len` takes 1 argument, but is given 2"),
        ("Inv == x != 2", "`!=` is not a TLA+ operator; did you mean `#`?"),
        ("Inv == (x = 0) || (x = 1)", r"`||` is not defined; did you mean `\/`?"),
        (r"Inv == x \inn Nat", r"syntax error at `\inn` in column 10; did you mean `\in`?"),
        ("Inv = TRUE", "syntax error at `=` in column 5, where `==` is expected"),
        ("Inv == (x = 0  Other == 1", "syntax error at `Other` in column 16, where `)` is expected"),
        ("Inv == IF x = 0 THNE TRUE ELSE TRUE", "`THNE` is not a keyword; did you mean `THEN`?"),
        ("Step == UNCHANGD x  Inv == TRUE", "`UNCHANGD` is not a keyword; did you mean `UNCHANGED`?"),
        ("VARIABLS y, z", "`VARIABLS` is not a keyword; did you mean `VARIABLE`?"),
        ("INSTANCE FiniteSet", "there is no module FiniteSet; did you mean `FiniteSets`?"),
        (r"Inv == TRUE /\ TRUE \/ TRUE", r"`/\` and `\/` need parentheses"),
        ("Inv == 2 * -3 < 0", "`*` and `-` need parentheses"),
        (r"Inv == \A x \in {1} : TRUE", "`x` is already defined"),
        ("INSTANCE Elsewhere", "there is no module Elsewhere; put Elsewhere.tla beside the spec"),
        ("Inv == Tail(<<>>) = <<>>", "in Inv, Tail is applied to <<>>; guard it"),
        ("Inv == <<1>>[x] = 1", "in Inv, 0 is not in the domain of <<1>>; the first item"),
        ("Inv == 5 % (x - 1) = 0", "`%` is applied to a divisor that is not positive"),
        ("Inv == CASE x = 1 -> TRUE", "this CASE has no true arm"),
        (r"Inv == (CHOOSE k \in {1} : k = x) = 1", "no value satisfies this CHOOSE"),
        ("Inv == TRUE ?", "the character `?` is not valid in TLA+"),
        ("Inv == \"open", "this string has no closing quotation mark"),
        (
            "Inv == [value |-> x].vaule = 0",
            "in Inv, [value |-> 0] has no field `vaule`; did you mean `value`?",
        ),
        ("CONSTANT N  Inv == TRUE", "the constant N has no value; write `CONSTANT N = …` into the cfg"),
    ] {
        is_a_typo(line, CFG, &format!("M.tla:6: {expected}"));
    }
    let forgets = r"VARIABLE y  First == Init /\ y = 0  Step == x' = x";
    is_a_typo(forgets, "INIT First NEXT Step", "M.tla:6: in Step, a step gives y' no value");
}

#[test]
fn a_typo_in_a_cfg_has_its_line_and_a_suggestion() {
    for (line, expected) in [
        ("INVARIANT TypeOk", "`TypeOk` is not defined; did you mean `TypeOK`?"),
        ("INVARIENT TypeOK", "`INVARIENT` is not a keyword; did you mean `INVARIANT`?"),
        ("INVARIANT TypeOK PROPERTIE TypeOK", "`PROPERTIE` is not defined; did you mean `PROPERTIES`?"),
        ("CONSTANT Other = 1 INVARIENT TypeOK", "`INVARIENT` is not a keyword"),
        ("SYMMETRY TypeOk", "`TypeOk` is not defined"),
        ("INVARIANT Live", "Live is a temporal formula, not an invariant; write `PROPERTY Live`"),
        ("INVARIANT TypeOK, Init", "the entries of INVARIANT are separated by spaces"),
        ("CONSTANT Procs = 1..3", "a cfg has no ranges or other expressions"),
        ("CONSTANT Procs = <<1>>", "a cfg has no ranges or other expressions"),
        ("INVARIANT Next", "this formula has variables, primes or temporal operators"),
    ] {
        is_a_typo(
            "TypeOK == TRUE  Live == <>Init",
            &format!("INIT Init NEXT Next\n{line}"),
            &format!("M.cfg:2: {expected}"),
        );
    }
    assert_snapshot!(redacted(&typo_error("CONSTANT Limit", "INIT Init NEXT Next\nCONSTANT Limt = 1")), @"[dir]/M.cfg:2: there is no constant `Limt`; did you mean `Limit`?");
}

#[test]
fn a_definition_that_cannot_be_read_is_refused_only_if_it_is_used() {
    for (body, construct) in [
        (r"x = 0 \cdot Next", r"`\cdot`"),
        (r"\EE y : [](y = x)", r"`\EE`"),
        ("x < 1.5", "decimal point"),
        (r"x < \b101", "a base other than ten"),
        ("x = 0 ∨ x = 1", "beyond ASCII"),
        ("Next!1", "selects a part"),
        ("LET I == INSTANCE Naturals\n  Inner == 1 IN TRUE", "a LET with"),
    ] {
        let line = format!("Inv == {body}\nAfter == x = 0");
        is_refused(&line, CFG, ("M.tla", 6), construct);
        let report = check(&with_line(&line), "INIT Init NEXT Next INVARIANT After").expect(body);
        assert_eq!(verdict_text(&report), "After");
        insta::allow_duplicates! {
            assert_snapshot!(report.notes[0], @"the model does not use these definitions, and they were not read: Inv");
        }
    }
}

#[test]
fn a_file_in_utf_16_is_told_to_be_saved_again() {
    let specs = scratch();
    let [tla, cfg] = [("M.tla", &*with_line("")), ("M.cfg", "INIT Init NEXT Next")]
        .map(|(name, text)| specs.write(name, text).expect("it can be written"));
    for file in [&cfg, &tla] {
        let text = format!("\u{feff}{}", std::fs::read_to_string(file).expect("it is there"));
        std::fs::write(file, text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>())
            .expect("it can be written");
        let error = Module { tla: tla.clone(), cfg: cfg.clone() }
            .check(Some(Engine::TlaChecker))
            .expect_err("it is not read")
            .to_string();
        assert!(
            error.starts_with(&*file.to_string_lossy()) && error.ends_with("save it as UTF-8"),
            "{error}"
        );
    }
}

#[test]
fn no_assumption_is_skipped() {
    let cfg = "INIT Init NEXT Next";
    for skipped in [r"U == Next \cdot Next", "THEOREM Init => x = 0 BY DEF Init", "USE DEF Init"] {
        let report = check(&with_line(&format!("{skipped}\nASSUME FALSE")), cfg).expect(skipped);
        assert_eq!(verdict_text(&report), "the ASSUME in line 7 of M");
        let hidden = check(&with_line(&format!("{skipped}  ASSUME FALSE")), cfg);
        assert!(matches!(hidden, Err(TlaError::Refused { .. })), "{skipped}: {hidden:?}");
    }
    is_refused("ASSUME Named == 1 < 0.5", cfg, ("M.tla", 6), "decimal point");
}
