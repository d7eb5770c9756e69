//! The stores of the detection benchmark: each bug is found, and its report says where the disk lost what.
//!
//! The store with two slots gives each a header sector, a label sector and the value. With a value of 32 KiB
//! a slot has 66 sectors, and the second one begins at offset 33,792. Its state reads as (label, whether the
//! value is whole).
use std::{fs, path::Path};

use insta::assert_snapshot;
use synod_storage_crash::{CrashTest, Fault, Tester};

#[path = "../../examples/planted/log.rs"]
mod log;
#[path = "../../examples/planted/slots.rs"]
mod slots;
use {log::Log, slots::Slots};

#[test]
#[ignore = "slow"]
fn each_planted_bug_is_found_and_the_correct_stores_pass() {
    let mut test = CrashTest::from(Tester { ops: 6, ..Tester::default() });
    assert!(test.check(&Log("garbage-refused"), 0..2).is_ok(), "garbage is off by default");
    test.garbage = true;
    test.check(&Log("none"), 0..3).unwrap();
    test.check(&Slots("none", 2048), 0..1).unwrap();
    // A stale tail takes more seeds than a test should run.
    for bug in log::BUGS.split(' ').filter(|bug| *bug != "stale-tail") {
        assert!(test.check(&Log(bug), 0..100).is_err(), "{bug}");
    }
    slots::BUGS.split(' ').for_each(|bug| assert!(test.check(&Slots(bug, 2048), 0..1).is_err(), "{bug}"));
}

#[test]
fn one_lost_sector_of_66_is_found_with_its_offset_and_its_image() {
    let test = CrashTest::from(Tester { ops: 1, faults: vec![Fault::PowerFailure] });
    let found = test.check(&Slots("unchecked-label", 32 << 10), 0..1).unwrap_err();
    assert_snapshot!(found.failure, @"
    seed 0 fails with 1 operation(s)
      1. 221
    in operation 1, the power fails before: sync slots
    the disk loses unsynced bytes of slots (34304..34816)
    recovery finds Some((0, true)), but must find one of [None, Some((221, true))]
    ");

    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("crash-image");
    let _ = fs::remove_dir_all(&folder);
    found.image.save(&folder).unwrap();
    let bytes = fs::read(folder.join("slots")).unwrap();
    let number = found.failure.ops[0];
    assert_eq!([bytes[33_792], bytes[34_304], bytes[34_816]], [number, 0, number]);
    assert!(found.image.save(&folder).is_err(), "an image replaces no folder");
}
