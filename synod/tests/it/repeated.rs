//! An algorithm that is not deterministic is found out by its first seed.
//!
//! `Toy<UNORDERED>` is a register that sends its messages in the iteration order of a hash map. A sweep
//! detects that by running a seed again and comparing.
use std::{path::Path, sync::atomic::AtomicBool};

use insta::assert_snapshot;
use synod::check_replay;
use synod_lab::{
    Subject,
    sweep::{self, Options, Report, plan::Seeds},
    testing::Sweep,
};

use crate::toy::{Toy, UNORDERED};

#[test]
fn the_order_of_a_hash_map_is_found_and_the_step_is_named() {
    let report =
        Sweep::of::<Toy<UNORDERED>>(crate::test("unordered")).run(0..2).expect_err("it is not deterministic");
    crate::assert_says(&report, &["is not deterministic", "n1 receives a request from c", ": Put("]);
    crate::assert_says(&report, &["once: Send(n", "then: Send(n", "BTreeMap"]);
}

/// `synod sweep` finds it as well, and its report can be replayed like any other.
#[test]
fn it_is_a_violation_like_others() {
    let subject = Subject::of::<Toy<UNORDERED>>();
    let options = Options::new(&subject, Seeds { from: 0, to: 2 });
    let swept = sweep::sweep(&subject, &options, &AtomicBool::new(false), &mut ());
    assert_eq!(swept.tally.violated[0].violation.property, "Determinism");
    let report = Report::of(&subject, &options, Path::new("o"), 0).expect("it is violated again");
    crate::assert_says(&report.lines[0], &["synod doctor --determinism --algorithm toy-unordered"]);
    let again = check_replay::<Toy<UNORDERED>>(&report.counterexample().text(&subject))
        .expect_err("it differs for ever");
    assert_snapshot!(again, @"Determinism violated: the same seed gives a different run each time; `synod doctor --determinism --algorithm toy-unordered` shows where. Look for random numbers, clocks and hash maps, also inside the libraries that a node uses");
}
