//! The built-in community modules have TLC's results, also in the place of a copy, and give way to the user's
//! own definitions.
//!
//! `tests/specs/Community.tla` has the values, and `modules::verdicts_are_those_of_tlc` checks it.
use std::fs;

use synod_tla::{LogOptions, Status, TlaError, validate_log};

use crate::modules::{check_modules, gap, specs, verdict_text, written};

/// Asserts that the assumptions hold, and returns the warnings other than that about a model without states.
fn warnings_of_true(modules: &[(&str, &str)]) -> Vec<String> {
    let mut report = check_modules(modules, "").unwrap_or_else(|error| panic!("{modules:?}: {error}"));
    assert_eq!(verdict_text(&report), "0 states", "{modules:?}");
    report.warnings.pop();
    report.warnings
}

#[test]
fn each_operator_has_a_value_from_tlc() {
    let fixtures = ["Community", "Multisets"]
        .map(|name| fs::read_to_string(specs().join(format!("{name}.tla"))).unwrap())
        .concat();
    let mut operators = 0;
    for file in ["sets", "sequences", "bags", "graphs"] {
        let text = fs::read_to_string(crate::tla_folder().join(format!("src/translate/library/{file}.tla")))
            .unwrap();
        let public = text.split("MODULE ").filter(|module| !module.starts_with("Reachability"));
        for (name, _) in public.flat_map(str::lines).filter_map(|line| line.split_once('(')) {
            if !name.contains(' ') {
                assert!(fixtures.contains(&format!("{name}(")), "no fixture calls {name}");
                operators += 1;
            }
        }
    }
    assert!(operators > 150, "{operators}");
}

#[test]
fn a_copy_folds_as_in_tlc_and_a_module_of_ones_own_keeps_its_meaning() {
    let fold = "FoldSet(Op(_, _), start, set) == 7";
    let own = format!("{fold}  Mine == 1");
    for (file, result, warning) in [(fold, 3, "is taken for a copy"), (&own, 7, "keeps its definition")] {
        let root = format!(
            "EXTENDS FiniteSetsExt\nASSUME FoldSet(LAMBDA new, old : new, 0, {{1, 2, 3}}) = {result}"
        );
        let warnings = warnings_of_true(&[("M", &root), ("FiniteSetsExt", file)]);
        assert!(warnings[0].contains(warning), "{warnings:?}");
    }
}

#[test]
fn the_users_names_come_first_but_do_not_change_the_library() {
    let root = r"EXTENDS SequencesExt, Functions
Max(a, b) == a
ASSUME Max(1, 2) = 1 /\ Range(<<5>>) = 0 /\ ToSet(<<5>>) = {5} /\ \A Last \in {1} : Last = 1";
    assert_eq!(warnings_of_true(&[("M", root), ("Functions", "Range(f) == 0")]), [""; 0]);
}

#[test]
fn a_fold_in_an_uncertain_order_has_a_value_only_if_the_order_has_no_effect() {
    let head = r#"EXTENDS SequencesExt  Words == {"p" \o "q", "r" \o "s"}"#;
    warnings_of_true(&[(
        "M",
        &format!("{head}  ASSUME FoldSet(LAMBDA word, sum : sum + Len(word), 0, Words) = 4"),
    )]);
    for ordered in [
        "FoldSet(Snoc, <<>>, Words)",
        "SetToSeq(Words)",
        "SetToSortSeq(Words, LAMBDA a, b : Len(a) < Len(b))",
    ] {
        let error =
            check_modules(&[("M", &format!("{head}  ASSUME {ordered} # <<>>"))], "").expect_err(ordered);
        assert!(error.to_string().contains("whose order in TLC is uncertain"), "{error}");
    }
}

#[test]
fn an_operator_with_io_is_refused_when_it_is_reached_and_not_handed_to_tlc() {
    let imports = "EXTENDS IOUtils, CSV, Json, SVG, GraphViz, Statistics, VectorClocks, SequenceTheorems, BagsTheorems, \
        FunctionTheorems, FoldsTheorems, FiniteSetsExtTheorems, SequencesExtTheorems, GraphTheorems";
    warnings_of_true(&[("M", &format!(r#"{imports}  ASSUME TRUE \/ JsonSerialize("out.json", 1)"#))]);

    let root = ("M", "EXTENDS IOUtils\nASSUME IOExec(<<\"true\">>).exitValue = 0");
    for modules in [&[root][..], &[root, ("IOUtils", "IOExec(command) == [exitValue |-> 0]")]] {
        let (_folder, module) = written(modules, "");
        let checked = module.check(None);
        let Err(TlaError::Refused { refusal, no_tlc: None }) = checked else { panic!("{checked:?}") };
        assert_eq!((refusal.line, &*refusal.construct), (3, "the operator IOExec, which does I/O"));
    }
}

#[test]
fn a_random_constant_has_one_value_and_gives_no_verdict() {
    let root = r"EXTENDS Naturals, FiniteSets, TLC, Randomization
Drawn == {RandomElement(1..1000) : round \in 1..9}
ASSUME Drawn = Drawn /\ Cardinality(Drawn) > 5
ASSUME Cardinality(RandomSubset(5, {3, 1, 2})) = 3 /\ RandomSubset(0, {3, 1, 2}) = {}";
    assert!(gap(root, "").starts_with("only one random draw"));
}

#[test]
fn of_two_imported_definitions_the_first_counts() {
    for (imports, result) in [("FiniteSetsExt, Own", 2), ("Own, FiniteSetsExt", 7)] {
        let root = format!("EXTENDS {imports}  ASSUME Max({{1, 2}}) = {result}");
        assert!(
            warnings_of_true(&[("M", &root), ("Own", "Max(S) == 7")])[0].starts_with("Max is defined in")
        );
    }
}

#[test]
fn a_replacement_that_other_operators_might_see_is_left_to_tlc() {
    let failed = check_modules(&[("M", "EXTENDS SequencesExt  Same(s) == s")], "CONSTANT Reverse <- Same")
        .unwrap_err();
    assert!(matches!(failed.error, TlaError::Refused { .. }), "{failed}");
}

#[test]
fn a_program_may_list_a_set_in_any_order_but_not_sum_it_wrongly() {
    let body = r"EXTENDS SequencesExt  VARIABLES first, last, sum  Init == first = 0 /\ last = 0 /\ sum = 0
Go == first' = SetToSeq({1, 2})[1] /\ last' = FoldSet(LAMBDA new, old : new, 0, {1, 2}) /\ sum' = FoldSet(+, 0, {1, 2})";
    let (_folder, module) = written(&[("M", body)], "INIT Init NEXT Go");
    for (state, is_rejected) in [(r#""first": 2"#, false), (r#""last": 1"#, false), (r#""sum": 4"#, true)] {
        let log = format!(r#"{{"action": "Go", "state": {{{state}}}}}"#);
        let report = validate_log(&module, log.as_bytes(), &LogOptions::default()).expect(state);
        assert_eq!(
            (report.status == Status::Violated, report.misfit.is_some()),
            (is_rejected, true),
            "{state}"
        );
    }
}
