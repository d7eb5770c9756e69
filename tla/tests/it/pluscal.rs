//! A stale PlusCal translation is told apart from a current one where its checksums allow.
//!
//! `pcal.trans -nocfg -label` wrote the translations in `pluscal/`. Their trailing spaces count in the
//! checksums.
use crate::modules::model_check;

const BRACES: &str = include_str!("pluscal/braces.tla");
const WORDS: &str = include_str!("pluscal/words.tla");

const STALE: Option<&str> = Some("is stale, because the PlusCal algorithm has changed since; run `java");
const EDITED: Option<&str> = Some("was edited by hand, and may differ");
const CANNOT_TELL: Option<&str> = Some("was checked, and not the PlusCal algorithm");

#[track_caller]
fn check(tla: &str, expected: Option<&str>) {
    let mut warnings = model_check(tla, "INIT Init NEXT Next").expect("a report").warnings;
    warnings.retain(|warning| warning.contains("pcal.trans"));
    assert_eq!(warnings.len(), expected.iter().len(), "{warnings:?} for {tla}");
    assert!(warnings.concat().contains(expected.unwrap_or_default()), "{warnings:?} for {tla}");
}

#[track_caller]
fn edit(tla: &str, from: &str, to: &str) -> String {
    assert!(tla.contains(from), "the fixture lacks {from}");
    tla.replacen(from, to, 1)
}

#[test]
fn a_current_translation_gets_no_warning() {
    for tla in [BRACES, WORDS] {
        check(tla, None);
        check(&format!("\u{feff}{}", tla.replace('\n', "\r\n")), None);
        check(&edit(tla, "variables", "(* a (* nested *) one *) variables \\* naïve\n"), None);
    }
    check(&edit(BRACES, "        await", "  \tawait"), None);
}

#[test]
fn an_edit_of_the_algorithm_makes_the_translation_stale() {
    for (from, to) in
        [("stock - 1", "stock - 2"), ("fair", "fair+"), (":+", ":"), (r" \/ count", r"\/ count")]
    {
        check(&edit(BRACES, from, to), STALE);
    }
    for (from, to) in [("== 3", "== 4"), ("(* up", "(* down"), ("goto Done", "goto climb")] {
        check(&edit(WORDS, from, to), STALE);
    }
}

#[test]
fn an_edit_of_the_translation_is_reported() {
    let edited = edit(WORDS, "height' = Top", "height' = 3");
    check(&edited, EDITED);
    check(&edit(&edited, "== 3", "== 4"), Some("which discards what was edited by hand"));
}

#[test]
fn a_checksum_that_misses_an_edit_proves_nothing() {
    check(&edit(include_str!("pluscal/fair.tla"), ":= 1", ":= 2"), CANNOT_TELL);
    check(&edit(include_str!("pluscal/nested.tla"), ":= 1", ":= 2"), CANNOT_TELL);
    check(&edit(include_str!("pluscal/indented.tla"), "   =>", "=>"), CANNOT_TELL);
    check(&edit(WORDS, "EXTENDS", "\\* PlusCal options (wf)\nEXTENDS"), CANNOT_TELL);
    check(&edit(WORDS, "chksum(pcal)", ""), CANNOT_TELL);
    check(&edit(WORDS, "chksum(tla)", ""), CANNOT_TELL);
}

#[test]
fn a_mismatch_that_the_translator_can_cause_is_not_called_stale() {
    check(include_str!("pluscal/renamed.tla"), CANNOT_TELL);
    check(include_str!("pluscal/labelled.tla"), CANNOT_TELL);
    // The option `-wf` gives the same file.
    check(&edit(BRACES, "fair process", "process"), CANNOT_TELL);
    // Release 1.7.4 computes this checksum, which omits the columns of bullets.
    check(&edit(BRACES, "5bb8a72e", "906e7750"), CANNOT_TELL);
}

#[test]
fn an_algorithm_that_is_truncated_or_too_large_gets_the_general_warning() {
    let algorithm = &BRACES[BRACES.find("Tickets").unwrap()..BRACES.find(" *)").unwrap()];
    for length in (0..algorithm.len()).step_by(7) {
        check(&edit(BRACES, algorithm, &algorithm[..length]), CANNOT_TELL);
    }

    check(&edit(BRACES, "skip", &"{".repeat(10_000)), CANNOT_TELL);
    let doubling: String = (0..60).map(|n| format!("macro m{}(a) {{ m{n}(a + a) }} ", n + 1)).collect();
    check(&edit(BRACES, "macro", &format!("macro m0(a) {{ print a }} {doubling} macro")), CANNOT_TELL);
}
