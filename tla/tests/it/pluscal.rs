//! A stale PlusCal translation is told apart from a current one where its checksums allow.
//!
//! `pcal.trans -nocfg -label` wrote the translations in `pluscal/`. Their trailing spaces count in the
//! checksums.
use crate::modules::model_check;

const BRACES: &str = include_str!("pluscal/braces.tla");
const WORDS: &str = include_str!("pluscal/words.tla");

const EDITED: Option<&str> = Some("was edited by hand, and may differ");
const UNRECORDED: Option<&str> = Some("was checked, and not the PlusCal algorithm");

#[track_caller]
fn check(tla: &str, expected: Option<&str>) {
    let mut warnings = model_check(tla, "INIT Init NEXT Next").expect("a report").warnings;
    warnings.retain(|warning| warning.contains("pcal.trans"));
    assert_eq!(warnings.len(), expected.iter().len(), "{warnings:?} for {tla}");
    assert!(warnings.concat().contains(expected.unwrap_or_default()), "{warnings:?} for {tla}");
}

#[track_caller]
fn assert_stale(tla: &str) {
    let error = model_check(tla, "INIT Init NEXT Next").expect_err(tla).to_string();
    assert!(
        error.contains("is stale, because the PlusCal algorithm has changed since; run `java"),
        "{error}"
    );
}

#[track_caller]
fn assert_unknown(tla: &str) {
    let error = model_check(tla, "INIT Init NEXT Next").expect_err(tla).to_string();
    assert!(error.contains("no verdict, because the translation may be stale"), "{error}");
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
fn an_edit_of_the_algorithm_gets_no_verdict() {
    for (from, to) in
        [("stock - 1", "stock - 2"), ("fair", "fair+"), (":+", ":"), (r" \/ count", r"\/ count")]
    {
        assert_stale(&edit(BRACES, from, to));
    }
    for (from, to) in [("== 3", "== 4"), ("(* up", "(* down"), ("goto Done", "goto climb")] {
        assert_stale(&edit(WORDS, from, to));
    }
}

/// The translator of `scripts/tlc --jar` wrote this fixture, and hashes the algorithm before it rewrites it.
#[test]
fn the_hashes_of_an_older_translator_tell_the_same() {
    let hashed = include_str!("pluscal/hashed.tla");
    check(hashed, None);
    for (from, to) in [("b := 1 || a := 2", "a := 2 || b := 1"), ("deep: a := 3", "deep: a := 4")] {
        assert_stale(&edit(hashed, from, to));
    }
    assert_unknown(&edit(hashed, "--fair algorithm", "--algorithm"));
    check(&edit(hashed, "a' = 3", "a' = 4"), EDITED);

    // Neither translator removes the checksums of the other.
    check(
        &edit(hashed, "BEGIN TRANSLATION", r#"BEGIN TRANSLATION (chksum(pcal) = "1" /\ chksum(tla) = "2")"#),
        None,
    );
    let old_sums = edit(&edit(WORDS, "\")\n", "\") PCal-1\n"), "END TRANSLATION", "END TRANSLATION TLA-2");
    check(&old_sums, None);
}

#[test]
fn an_edit_of_the_translation_is_reported() {
    let edited = edit(WORDS, "height' = Top", "height' = 3");
    check(&edited, EDITED);
    assert_unknown(&edit(&edited, "== 3", "== 4"));
}

#[test]
fn a_checksum_that_misses_an_edit_proves_nothing() {
    assert_unknown(&edit(include_str!("pluscal/fair.tla"), ":= 1", ":= 2"));
    assert_unknown(&edit(include_str!("pluscal/nested.tla"), ":= 1", ":= 2"));
    assert_unknown(&edit(include_str!("pluscal/indented.tla"), "   =>", "=>"));
    assert_unknown(&edit(WORDS, "EXTENDS", "\\* PlusCal options (wf)\nEXTENDS"));
    check(&edit(WORDS, "chksum(pcal)", ""), UNRECORDED);
    check(&edit(WORDS, "chksum(tla)", ""), UNRECORDED);
}

#[test]
fn a_mismatch_that_the_translator_can_cause_is_not_called_stale() {
    assert_unknown(include_str!("pluscal/renamed.tla"));
    assert_unknown(include_str!("pluscal/labelled.tla"));
    // The option `-wf` gives the same file.
    assert_unknown(&edit(BRACES, "fair process", "process"));
    // Release 1.7.4 computes this checksum, which omits the columns of bullets.
    assert_unknown(&edit(BRACES, "5bb8a72e", "906e7750"));
}

#[test]
fn an_algorithm_that_is_truncated_or_too_large_gets_no_verdict() {
    let algorithm = &BRACES[BRACES.find("Tickets").unwrap()..BRACES.find(" *)").unwrap()];
    for length in (0..algorithm.len()).step_by(7) {
        assert_unknown(&edit(BRACES, algorithm, &algorithm[..length]));
    }

    assert_unknown(&edit(BRACES, "skip", &"{".repeat(10_000)));
    let doubling: String = (0..60).map(|n| format!("macro m{}(a) {{ m{n}(a + a) }} ", n + 1)).collect();
    assert_unknown(&edit(BRACES, "macro", &format!("macro m0(a) {{ print a }} {doubling} macro")));
}
