//! The tester passes a correct store, and finds each kind of bug with the fault that it needs.
use synod_storage_crash::{Durability, Error, Fault, Folder, Rng, SimFolder, Subject, Tester};

/// A list of nonzero bytes in one sector of one file. Each variant but the first two has one bug.
#[derive(Clone, Copy, Debug, PartialEq)]
enum List {
    Correct,
    RetriesWrite,
    NoSync,
    NoSyncOnOpen,
    RetriesSync,
    RetriesOnce,
    RewritesOnOpen,
    PanicsAtThree,
    NeverEnds,
}

impl Subject for List {
    type Store = SimFolder;
    type Op = u8;
    type Model = Vec<u8>;

    fn generate(&self, rng: &mut Rng) -> u8 {
        1 + rng.below(9) as u8
    }

    fn update(&self, model: &mut Vec<u8>, byte: &u8) {
        model.push(*byte);
    }

    fn open(&self, mut folder: SimFolder) -> Result<SimFolder, Error> {
        let (list, mut file) = (self.read(&mut folder)?, folder.open("list")?);
        if *self == List::RewritesOnOpen {
            file.cut(0)?;
            file.write(0, &list)?;
        }
        if *self != List::NoSyncOnOpen {
            file.sync()?;
        }
        folder.sync()?;
        Ok(folder)
    }

    fn run(&self, folder: &mut SimFolder, byte: &u8, model: &Vec<u8>) -> Result<Durability, Error> {
        assert!(*self != List::PanicsAtThree || model.len() < 3, "the list is full");
        let mut file = folder.open("list")?;
        while let Err(error) = file.write(model.len() - 1, &[*byte]) {
            if *self == List::RetriesOnce {
                file.write(model.len() - 1, &[*byte]).expect("errors do not last");
            } else if *self != List::RetriesWrite {
                return Err(error.into());
            }
        }
        while *self == List::NeverEnds && !file.read(0..1)?.is_empty() {}
        match self {
            List::NoSync => {}
            List::RetriesSync => file.sync().or_else(|_| file.sync())?,
            _ => file.sync()?,
        }
        Ok(Durability::Synced)
    }

    fn read(&self, folder: &mut SimFolder) -> Result<Vec<u8>, Error> {
        Ok(folder.open("list")?.read(0..512)?.iter().copied().take_while(|byte| *byte != 0).collect())
    }
}

fn with(fault: Fault) -> Tester {
    Tester { ops: 6, faults: vec![fault] }
}

#[test]
fn a_correct_store_meets_every_fault_at_every_operation() {
    let report = Tester::default().check_ops(&List::Correct, &[1, 2], 0..1).expect("the store is correct");
    // Opening makes three changes and two reads, and each operation makes two changes and opens the file.
    assert_eq!((report.power_failures, report.kills, report.io_errors), (7, 7, 11));
    assert!(report.in_recovery >= 2 * 7 + 7 + 11, "{report:?}");
    Tester { ops: 6, ..Tester::default() }.check(&List::Correct, 0..20).expect("the store is correct");
}

#[test]
fn each_bug_is_found_and_shrunk() {
    for (list, fault, ops, said) in [
        (List::NoSync, Fault::PowerFailure, 1, "the disk loses unsynced bytes of list"),
        (List::NoSyncOnOpen, Fault::Kill, 1, "in operation 1, the process is killed before: sync list"),
        (List::RetriesSync, Fault::IoError, 1, "in operation 1, an I/O error hits: sync list"),
        (List::RetriesOnce, Fault::IoError, 1, "the disk is too full for: write list at 0..1"),
        (List::RewritesOnOpen, Fault::PowerFailure, 1, "in recovery, the power fails before"),
        (List::PanicsAtThree, Fault::Kill, 3, "a panic: the list is full"),
        (List::NeverEnds, Fault::Kill, 1, "a call has not ended after 100000 file operations"),
    ] {
        let failure = with(fault).check(&list, 0..20).expect_err(said);
        assert!(failure.ops.len() <= ops + 1 && failure.to_string().contains(said), "{list:?}: {failure}");
        assert_eq!(with(fault).check(&list, failure.seed..failure.seed + 1), Err(failure.clone()));
        assert!(with(fault).check_ops(&list, &failure.ops, 0..50).is_err(), "{list:?}");
    }
}

#[test]
fn a_crash_ends_a_store_that_retries_until_it_succeeds() {
    Tester::default().check_ops(&List::RetriesWrite, &[1, 2], 0..1).expect("the store is correct");
}

#[test]
fn some_bugs_need_more_than_a_power_failure() {
    for list in [List::NoSyncOnOpen, List::RetriesSync] {
        with(Fault::PowerFailure).check(&list, 0..10).expect("the bug needs another fault");
    }
}

/// The list without a sync in `open`, which says so.
struct Lazy;

impl Subject for Lazy {
    type Store = SimFolder;
    type Op = u8;
    type Model = Vec<u8>;
    const SYNCS_ON_OPEN: bool = false;

    fn generate(&self, rng: &mut Rng) -> u8 {
        List::NoSyncOnOpen.generate(rng)
    }

    fn update(&self, model: &mut Vec<u8>, byte: &u8) {
        List::NoSyncOnOpen.update(model, byte);
    }

    fn open(&self, folder: SimFolder) -> Result<SimFolder, Error> {
        List::NoSyncOnOpen.open(folder)
    }

    fn run(&self, folder: &mut SimFolder, byte: &u8, model: &Vec<u8>) -> Result<Durability, Error> {
        List::NoSyncOnOpen.run(folder, byte, model)
    }

    fn read(&self, folder: &mut SimFolder) -> Result<Vec<u8>, Error> {
        List::NoSyncOnOpen.read(folder)
    }
}

#[test]
fn a_store_may_decline_to_sync_what_it_has_recovered() {
    with(Fault::Kill).check(&Lazy, 0..20).expect("the store keeps all that it has promised");
}
