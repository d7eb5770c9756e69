//! Failures that were kept: they are tried before the seeds, and one that cannot be read does not let a test
//! pass.
//!
//! `Toy<STALE>` is a register whose backups answer reads with stale values, and `Toy<NONE>` is the correct
//! one. Renaming the request `Get` in a file makes it unreadable.
use std::{fs, path::PathBuf};

use insta::assert_snapshot;
use synod_lab::testing::{Sweep, Test};
use synod_tests_child::redacted;

use crate::toy::{NONE, STALE, Toy};

/// Runs a failing sweep for a test named "it" in a fresh folder. Returns the folder and the replay file.
fn folder(name: &str) -> (PathBuf, PathBuf) {
    let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("kept").join(name);
    let _ = fs::remove_dir_all(&folder);
    let report =
        Sweep::of::<Toy<STALE>>(Test::new("it", folder.clone())).run(0..20).expect_err("a read is stale");
    assert!(report.contains("Linearizability violated") && report.contains("  kept:  "), "{report}");
    let mut files = fs::read_dir(&folder).expect("it was made").map(|file| file.expect("a file").path());
    let file = files.find(|file| file.extension().is_some_and(|end| end == "jsonl")).expect("it was kept");
    (folder, file)
}

fn change(file: &PathBuf, from: &str, to: &str) {
    let text = fs::read_to_string(file).expect("it can be read");
    assert!(text.contains(from), "{text}");
    fs::write(file, text.replace(from, to)).expect("it can be written");
}

/// Seed 1,000,000 passes, so only the replay file can fail the sweep.
#[test]
fn a_kept_failure_fails_before_any_seed() {
    let (folder, _) = folder("again");
    let again = Sweep::of::<Toy<STALE>>(Test::new("it", folder.clone())).run(1_000_000..1_000_001);
    assert!(again.is_err_and(|report| report.contains("Linearizability violated")));
    let other = Sweep::of::<Toy<STALE>>(Test::new("its_neighbour", folder)).run(1_000_000..1_000_001);
    assert_eq!(other, Ok(()), "it belongs to another test");
}

/// The seed with which it was found fails as well, and makes a file that can be read.
#[test]
fn the_seed_of_an_unreadable_failure_is_run_again() {
    let (folder, file) = folder("renamed");
    change(&file, "\"Get\"", "\"Fetch\"");
    let sweep = Sweep::of::<Toy<STALE>>(Test::new("it", folder));
    assert!(sweep.run(1_000_000..1_000_001).is_err_and(|report| report.contains("Linearizability violated")));
    let text = fs::read_to_string(&file).expect("it was written");
    assert!(text.contains("\"Get\"") && !text.contains("Fetch"), "{text}");
}

#[test]
fn an_unreadable_failure_whose_seed_holds_fails_and_says_what_to_do() {
    let (folder, file) = folder("unreadable");
    let fixed = Sweep::of::<Toy<NONE>>(Test::new("it", folder));
    change(&file, "toy-stale", "toy");
    change(&file, "\"Stale\"", "\"None\"");
    assert_eq!(fixed.run(0..1), Ok(()), "the algorithm was renamed and mended, and the file can be read");

    change(&file, "\"Get\"", "\"Fetch\"");
    let report = fixed.run(0..1).expect_err("nobody can try it");
    assert_snapshot!(redacted(&report), @r#"
    [dir]/it-seed-0.replay.jsonl has a failure of this test, and cannot be read any more:
      line 3 is neither an action of this algorithm nor a deviation of a run (unknown variant `Fetch`, expected `Get` or `Put`); was it edited, or written by another version?

    Seed 0, with which it was found, passes now, but may no longer give the same run. It is therefore unknown whether that failure is gone. Was something renamed? Write the new name into the file, or put `#[serde(alias = "…")]` with the old name where it was renamed. Otherwise delete the file.
    "#);
    change(&file, "\"Fetch\"", "\"Get\"");
    assert_eq!(fixed.run(0..1), Ok(()), "somebody wrote the new name into it");

    // A file that lost its end was damaged, and not edited.
    let text = fs::read_to_string(&file).expect("it can be read");
    fs::write(&file, &text[..text.len() / 2]).expect("it can be written");
    assert_snapshot!(redacted(&fixed.run(0..1).expect_err("the file is cut off")), @r#"
    [dir]/it-seed-0.replay.jsonl has a failure of this test, and cannot be read any more:
      the file ends after line 4 without an end marker: it was cut short. Copy it again, or sweep its seed again

    Seed 0, with which it was found, passes now, but may no longer give the same run. It is therefore unknown whether that failure is gone. Was something renamed? Write the new name into the file, or put `#[serde(alias = "…")]` with the old name where it was renamed. Otherwise delete the file.
    "#);
}

#[test]
fn a_sweep_of_no_seed_tests_nothing() {
    let sweep = Sweep::of::<Toy<NONE>>(crate::test("empty"));
    assert_snapshot!(sweep.run(5..5).unwrap_err(), @"the seed range 5..5 is empty: nothing would be tested");
}
