//! The coordinator with wrong addresses, standbys, copies of its log, and other coordinators.
use std::{
    fs,
    panic::{AssertUnwindSafe, catch_unwind},
    path::Path,
};

use synod_atomic_commit_coordinator::{Coordinator, Error, Outcome, Resource, TxnId};
use synod_simulator::{Draws, Site};
use tempfile::{TempDir, tempdir};

use crate::{
    coordinator::{NAMES, assert_ended, fail_at, open},
    database::{Database, Fault},
};

pub(crate) fn start(folder: &TempDir, databases: &[Database]) -> Coordinator<Database> {
    open(folder.path(), NAMES, databases).unwrap()
}

pub(crate) fn copy_of(folder: impl AsRef<Path>) -> TempDir {
    let copy = tempdir().unwrap();
    for file in fs::read_dir(folder).unwrap().map(Result::unwrap) {
        // Windows cannot read a file that is locked.
        if file.file_name() != "lock" {
            fs::write(copy.path().join(file.file_name()), fs::read(file.path()).unwrap()).unwrap();
        }
    }
    copy
}

pub(crate) fn commit(coordinator: &mut Coordinator<Database>, value: i64) {
    let outcome = coordinator.execute([("east", value), ("west", value)]);
    assert!(matches!(outcome, Ok(Outcome::Committed(_))), "{outcome:?}");
}

/// Commits a transaction that stays prepared at `west`, and stops the coordinator.
pub(crate) fn commit_half(mut coordinator: Coordinator<Database>, west: &Database, value: i64) -> TxnId {
    fail_at(west, 2, Fault::Error);
    commit(&mut coordinator, value);
    *west.0.borrow().prepared.iter().find(|(_, prepared)| **prepared == value).unwrap().0
}

pub(crate) fn assert_in_doubt(coordinator: &mut Coordinator<Database>, txn: TxnId) {
    for error in [coordinator.recover().unwrap_err(), coordinator.execute([("west", 0)]).unwrap_err()] {
        assert!(
            matches!(&error, Error::InDoubt { name, txns, .. } if name == "west" && *txns == [txn]),
            "{error}"
        );
        assert!(error.to_string().contains(&txn.to_name()));
    }
    assert!(coordinator.resource_mut("west").unwrap().0.borrow().prepared.contains_key(&txn));
}

fn with_journals() -> [Database; 2] {
    [Database::with_journal(), Database::with_journal()]
}

#[test]
fn two_logs_leave_each_other_alone() {
    let (first, second, databases) = (tempdir().unwrap(), tempdir().unwrap(), <[Database; 2]>::default());
    start(&second, &databases);
    let one = commit_half(start(&first, &databases), &databases[1], 1);
    let two = commit_half(start(&second, &databases), &databases[1], 2);
    assert_ne!(one.client, two.client);

    start(&second, &databases).recover().unwrap();
    assert_eq!(databases[1].0.borrow().prepared, [(one, 1)].into());
    start(&first, &databases).recover().unwrap();
    assert_ended(&databases, 1, true);
    assert_ended(&databases, 2, true);
}

/// Leaves a commit prepared at west, runs transactions with another database in its place, and starts with
/// the right one.
fn after_a_wrong_address(
    folder: &TempDir,
    databases: &[Database],
    transactions: i64,
) -> (Coordinator<Database>, TxnId) {
    let txn = commit_half(start(folder, databases), &databases[1], 0);
    let mut misled = start(folder, &[databases[0].clone(), Database::default()]);
    assert!(
        matches!(misled.execute([("west", 1)]), Err(Error::UnconfirmedCommit { txn: it, .. }) if it == txn)
    );
    misled.accept_loss("west").unwrap();
    for value in 1..=transactions {
        commit(&mut misled, value);
        assert!(misled.execute([("east", -value)]).is_ok());
    }
    drop(misled);
    (start(folder, databases), txn)
}

#[test]
fn a_commit_survives_a_wrong_address() {
    for transactions in [0, 3] {
        let (folder, databases) = (tempdir().unwrap(), <[Database; 2]>::default());
        after_a_wrong_address(&folder, &databases, transactions);
        assert_ended(&databases, 0, true);
    }
}

#[test]
#[ignore = "slow"]
fn a_commit_survives_checkpoints_and_stays_prepared_once_it_is_forgotten() {
    let (folder, databases) = (tempdir().unwrap(), <[Database; 2]>::default());
    after_a_wrong_address(&folder, &databases, 999);
    assert!(!fs::exists(folder.path().join(format!("log-{:020}", 0))).unwrap());
    assert_ended(&databases, 0, true);

    let (folder, mut databases) = (tempdir().unwrap(), <[Database; 2]>::default());
    let (mut coordinator, txn) = after_a_wrong_address(&folder, &databases, 1000);
    assert_in_doubt(&mut coordinator, txn);
    databases[1].commit(txn).unwrap();
    commit(&mut coordinator, 2000);
}

#[test]
#[ignore = "slow"]
fn nothing_is_forgotten_while_a_resource_is_down() {
    let (folder, databases) = (tempdir().unwrap(), <[Database; 2]>::default());
    let mut coordinator = start(&folder, &databases);
    fail_at(&databases[1], 2, Fault::Error);
    commit(&mut coordinator, 0);
    for value in 1..1100 {
        fail_at(&databases[1], 0, Fault::Error);
        assert!(coordinator.execute([("east", value), ("west", value)]).is_err());
        assert!(coordinator.execute([("east", value)]).is_ok());
    }

    coordinator.recover().unwrap();
    assert_ended(&databases, 0, true);
}

#[test]
fn a_copy_of_the_log_leaves_later_transactions_prepared() {
    let (folder, databases) = (tempdir().unwrap(), <[Database; 2]>::default());
    let coordinator = start(&folder, &databases);
    let copy = copy_of(&folder);
    let txn = commit_half(coordinator, &databases[1], 1);

    // In the second round, the copy has aborted a transaction of its own under the same number.
    for _ in 0..2 {
        assert_in_doubt(&mut start(&copy, &databases), txn);
    }
    start(&folder, &databases);
    assert_ended(&databases, 1, true);
}

#[test]
fn two_copies_of_a_log_never_use_the_same_name() {
    let (folder, databases) = (tempdir().unwrap(), <[Database; 2]>::default());
    start(&folder, &databases);
    let copy = copy_of(&folder);
    assert!(matches!(start(&copy, &databases).execute([("west", -1)]), Ok(Outcome::Aborted(_))));

    let txn = commit_half(start(&folder, &databases), &databases[1], 1);
    assert_in_doubt(&mut start(&copy, &databases), txn);
}

#[test]
fn a_log_that_ends_before_the_decision_believes_a_resource_that_has_committed() {
    let (folder, mut databases) = (tempdir().unwrap(), with_journals());
    let mut coordinator = start(&folder, &databases);
    fail_at(&databases[1], 1, Fault::Kill);
    catch_unwind(AssertUnwindSafe(move || commit(&mut coordinator, 1))).unwrap_err();

    let txn = databases[0].in_doubt().unwrap()[0];
    databases[0].commit(txn).unwrap();
    assert_in_doubt(&mut start(&folder, &databases), txn);
}

#[test]
fn a_standby_gets_a_commit_that_the_primary_had_confirmed() {
    let (folder, mut databases) = (tempdir().unwrap(), with_journals());
    commit_half(start(&folder, &databases), &databases[1], 1);
    let standby = databases[1].standby();
    start(&folder, &databases).recover().unwrap();

    databases[1] = standby;
    start(&folder, &databases).recover().unwrap();
    assert_ended(&databases, 1, true);
}

#[test]
fn a_standby_that_shows_an_earlier_transaction_is_known_to_be_behind() {
    let (folder, mut databases) = (tempdir().unwrap(), <[Database; 2]>::default());
    commit_half(start(&folder, &databases), &databases[1], 1);
    let standby = databases[1].standby();
    commit(&mut start(&folder, &databases), 2);

    databases[1] = standby;
    assert!(matches!(start(&folder, &databases).recover(), Err(Error::UnconfirmedCommit { .. })));
}

#[test]
fn a_lost_commit_is_reported_until_it_is_accepted() {
    let (folder, mut databases) = (tempdir().unwrap(), with_journals());
    let standby = databases[1].standby();
    let lost = commit_half(start(&folder, &databases), &databases[1], 1);
    // Nothing is lost yet, so this call must not excuse the later loss.
    start(&folder, &databases).accept_loss("west").unwrap();

    databases[1] = standby;
    for _ in 0..2 {
        databases[0].0.borrow_mut().faults = [Some(Fault::Error); 2].into();
        let boxed = databases.clone().map(Box::new);
        let mut coordinator = Coordinator::open(&folder, NAMES.iter().zip(boxed)).unwrap();
        for error in [coordinator.recover().unwrap_err(), coordinator.execute([("west", 2)]).unwrap_err()] {
            assert!(matches!(error, Error::LostCommit { name, txn, .. } if name == "west" && txn == lost));
        }
    }

    start(&folder, &databases).accept_loss("west").unwrap();
    commit(&mut start(&folder, &databases), 2);
}

/// Two logs and their copies take turns, with errors and kills at any call, and with starts on wrong
/// addresses.
fn check_random_mishaps(seed: u64) -> usize {
    let mut draws = Draws::new(seed, Site::Workload, 0, 0);
    let databases = if draws.below(2) == 0 { with_journals() } else { Default::default() };
    let mut folders = vec![tempdir().unwrap(), tempdir().unwrap()];
    for folder in &folders {
        start(folder, &databases);
    }

    let mut committed = Vec::new();
    for value in 0..30 {
        let folder = &folders[draws.below(folders.len() as u64) as usize];
        let fault = if draws.below(2) == 0 { Fault::Error } else { Fault::Kill };
        fail_at(&databases[draws.below(2) as usize], draws.below(12) as usize, fault);
        _ = catch_unwind(AssertUnwindSafe(|| {
            let mut coordinator = start(folder, &databases);
            // These databases lose nothing, so an operator would excuse each missing acknowledgement.
            while let Err(Error::UnconfirmedCommit { name, .. }) = coordinator.recover() {
                coordinator.accept_loss(&name)?;
            }
            coordinator.execute([("east", value), ("west", value)])
        }));

        let misled = start(folder, &<[Database; 2]>::default());
        if matches!(misled.latest(), Some((_, Outcome::Committed(outputs))) if outputs["east"] == value.to_string())
        {
            committed.push(value);
        }
        if draws.below(15) == 0 {
            folders.push(copy_of(folder));
        }
    }

    for database in &databases {
        database.0.borrow_mut().faults.clear();
    }
    for folder in &folders {
        start(folder, &databases);
    }
    for value in 0..30 {
        assert_ended(&databases, value, committed.contains(&value));
    }
    committed.len()
}

#[test]
#[ignore = "slow"]
fn after_random_mishaps_each_transaction_ends_as_its_log_says() {
    let commits: usize = (0..10).map(check_random_mishaps).sum();
    assert!((60..240).contains(&commits), "{commits} of 300 transactions commit, so one outcome is too rare");
}
