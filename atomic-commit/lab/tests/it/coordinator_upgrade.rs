//! The coordinator on logs that release `80bb256` wrote, which are stored without most of the zeros at their
//! ends.
//!
//! In each log, transaction 1 has finished, and west still has transaction 2 prepared.
//!
//! | log | what happened |
//! |---|---|
//! | `deferred` | West failed to commit. |
//! | `checkpoint` | West failed to commit, and east went on alone until a checkpoint. |
//! | `decided` | The coordinator was killed after its decision to commit. |
//! | `undecided` | The coordinator was killed before its decision. It ran once more while west was down. |
//! | `aborted` | West's vote was lost. The coordinator ran once more while west was down. |
use std::path::Path;

use synod_atomic_commit_coordinator::TxnId;
use tempfile::TempDir;

use crate::{
    coordinator::assert_ended,
    coordinator_mishaps::{assert_in_doubt, commit, commit_half, copy_of, start},
    database::Database,
};

fn old_log(name: &str) -> TempDir {
    copy_of(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/coordinator-logs").join(name))
}

fn prepared_at_west(name: &str) -> ([Database; 2], TxnId) {
    let (west, txn) = (Database::with_journal(), TxnId::from_name(name).unwrap());
    west.0.borrow_mut().prepared.insert(txn, 2);
    ([Database::with_journal(), west], txn)
}

#[test]
fn what_the_release_left_prepared_finishes_even_after_a_wrong_address() {
    for (name, commits) in [
        ("deferred", true),
        ("checkpoint", true),
        ("decided", true),
        ("undecided", false),
        ("aborted", false),
    ] {
        for has_wrong_start in [false, true] {
            let (folder, (databases, _)) = (old_log(name), prepared_at_west("0-2-1"));
            if has_wrong_start {
                start(&folder, &<[Database; 2]>::default());
            }
            let mut coordinator = start(&folder, &databases);
            assert_ended(&databases[1..], 2, commits);
            commit(&mut coordinator, 3);
        }
    }
}

/// The coordinator of 0.1.3 wrote this log in the second form, whose names of transactions have random parts.
#[test]
fn a_commit_in_a_log_of_the_second_form_finishes() {
    let (folder, (databases, txn)) = (old_log("second-form"), prepared_at_west("3460275094-2-1157253734"));
    // East has committed before the coordinator stopped.
    databases[0].0.borrow_mut().journal = Some(vec![txn]);

    let mut coordinator = start(&folder, &databases);
    assert_ended(&databases[1..], 2, true);
    commit(&mut coordinator, 3);
}

#[test]
fn an_old_name_that_the_log_has_finished_or_never_reached_stays_prepared() {
    for name in ["0-1-1", "0-4-1", "0-3-2"] {
        let (folder, (databases, txn)) = (old_log("deferred"), prepared_at_west(name));
        assert_in_doubt(&mut start(&folder, &databases), txn);
    }
}

#[test]
fn two_upgraded_logs_leave_each_other_alone() {
    let (first, second, databases) = (old_log("deferred"), old_log("decided"), <[Database; 2]>::default());
    commit_half(start(&first, &databases), &databases[1], 3);
    start(&second, &databases).recover().unwrap();
    start(&first, &databases);
    assert_ended(&databases, 3, true);
}
