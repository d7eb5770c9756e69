//! The coordinator of one process, with its log in real files.
use std::{
    fs,
    panic::{AssertUnwindSafe, catch_unwind},
    path::Path,
};

use synod_atomic_commit::{Key, MicroOp, resource::Lists};
use synod_atomic_commit_coordinator::{Coordinator, Error, Outcome};
use tempfile::tempdir;

use crate::database::{Database, Fault};

pub(crate) fn open(
    folder: &Path,
    names: &[&str],
    databases: &[Database],
) -> Result<Coordinator<Database>, Error<String>> {
    Coordinator::open(folder, names.iter().zip(databases.iter().cloned()))
}

pub(crate) const NAMES: &[&str] = &["east", "west"];

/// Steps 0 and 1 are before and after `prepare`, and 2 and 3 are before and after the decision is applied.
pub(crate) fn fail_at(database: &Database, step: usize, fault: Fault) {
    database.0.borrow_mut().faults = (0..=step).map(|at| (at == step).then_some(fault)).collect();
}

pub(crate) fn assert_ended(databases: &[Database], value: i64, has_committed: bool) {
    for database in databases {
        assert_eq!(database.0.borrow().committed.contains(&value), has_committed, "transaction {value}");
        assert!(database.0.borrow().prepared.is_empty(), "transaction {value}");
    }
}

/// After step 3, the commit has taken effect and its acknowledgement is lost.
fn recover_after(step: usize, coordinator: &mut Coordinator<Database>, failed: &str) {
    if step == 3 {
        assert!(
            matches!(coordinator.recover(), Err(Error::UnconfirmedCommit { name, .. }) if name == failed)
        );
        coordinator.accept_loss(failed).unwrap();
    }
    coordinator.recover().unwrap();
}

#[test]
fn a_kill_at_any_step_ends_as_the_log_says() {
    let (folder, databases) = (tempdir().unwrap(), <[Database; 2]>::default());
    let mut coordinator = open(folder.path(), NAMES, &databases).unwrap();
    for value in 0..8 {
        let (number, step) = (coordinator.next_number(), value as usize / 2);
        fail_at(&databases[value as usize % 2], step, Fault::Kill);
        let killed =
            catch_unwind(AssertUnwindSafe(|| coordinator.execute([("east", value), ("west", value)])));
        assert!(killed.unwrap_err().is::<Fault>());
        assert!(matches!(coordinator.recover(), Err(Error::Stopped)));
        drop(coordinator);
        coordinator = open(folder.path(), NAMES, &databases).unwrap();
        let has_committed =
            matches!(coordinator.latest(), Some((latest, Outcome::Committed(_))) if latest == number);
        assert_eq!(has_committed, step >= 2);
        assert_ended(&databases, value, has_committed);
        recover_after(step, &mut coordinator, NAMES[value as usize % 2]);
    }
}

#[test]
fn an_error_aborts_before_the_decision_and_is_repaired_after_it() {
    let (folder, databases) = (tempdir().unwrap(), <[Database; 2]>::default());
    let mut coordinator = open(folder.path(), NAMES, &databases).unwrap();
    for value in 0..8 {
        let (restarts, step) = (value % 2 == 1, value as usize / 2);
        fail_at(&databases[1], step, Fault::Error);
        match coordinator.execute([("east", value), ("west", value)]) {
            Ok(outcome) => assert!(step >= 2 && matches!(outcome, Outcome::Committed(_))),
            Err(error) => {
                assert!(step < 2 && error.to_string().contains("\"west\" has failed: connection lost"))
            }
        }
        fail_at(&databases[1], 0, Fault::Error);
        assert!(matches!(coordinator.recover(), Err(Error::Resource { .. })));
        if restarts {
            drop(coordinator);
            coordinator = open(folder.path(), NAMES, &databases).unwrap();
        }
        recover_after(step, &mut coordinator, "west");
        assert_ended(&databases, value, step >= 2);
    }
}

#[test]
fn the_caller_gets_the_reason_of_a_refusal() {
    let (folder, databases) = (tempdir().unwrap(), <[Database; 2]>::default());
    let mut coordinator = open(folder.path(), NAMES, &databases).unwrap();
    let outcome = coordinator.execute([("east", 1), ("west", -1)]).unwrap();
    assert_eq!(outcome, Outcome::Aborted([("west".into(), -1)].into()));
    assert_ended(&databases, 1, false);
    assert_eq!(coordinator.execute([("east", 0); 0]).unwrap(), Outcome::Committed([].into()));
}

#[test]
fn a_wrong_folder_or_name_never_decides_a_transaction() {
    let (folder, other, databases) = (tempdir().unwrap(), tempdir().unwrap(), <[Database; 3]>::default());
    let refusal = |folder: &Path, names| open(folder, names, &databases).unwrap_err().to_string();
    let mut coordinator = open(folder.path(), NAMES, &databases).unwrap();
    assert!(refusal(folder.path(), NAMES).contains("another coordinator"));
    assert!(matches!(coordinator.execute([("east", 1), ("north", 1)]), Err(Error::Names(_))));
    assert!(matches!(coordinator.execute([("east", 1), ("east", 2)]), Err(Error::Names(_))));
    fail_at(&databases[1], 2, Fault::Error);
    assert!(coordinator.execute([("east", 1), ("west", 1)]).is_ok());
    drop(coordinator);
    for _ in 0..2 {
        assert!(refusal(other.path(), NAMES).contains("\"west\" is new to this log"));
    }
    assert!(refusal(folder.path(), &["east", "north"]).contains("needs the resource \"west\""));
    open(folder.path(), &["east", "west", "added"], &databases).unwrap();
    assert_ended(&databases[..2], 1, true);
}

#[test]
fn checkpoints_keep_the_log_short_and_the_latest_outcome() {
    let folder = tempdir().unwrap();
    let open = || Coordinator::open(&folder, [("lists", Lists::default())]).unwrap();
    let mut coordinator = open();
    let appends = vec![MicroOp::Append { key: Key(0), value: i64::MAX }; 2000];
    let mut outcome = coordinator.execute([("lists", appends)]).unwrap();
    for _ in 0..20 {
        outcome = coordinator.execute([("lists", vec![MicroOp::Read { key: Key(0) }])]).unwrap();
    }
    drop(coordinator);
    assert!(!fs::exists(folder.path().join(format!("log-{:020}", 0))).unwrap());
    assert_eq!(open().latest(), Some((21, &outcome)));
}
