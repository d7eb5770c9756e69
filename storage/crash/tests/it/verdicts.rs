//! The tester passes a correct store, and finds each kind of bug with the fault that it needs.
use insta::assert_snapshot;
use synod_storage_crash::{CrashTest, Durability, Error, Fault, Folder, Rng, SimFolder, Subject, Tester};

/// A store that keeps a list of nonzero bytes in one sector of one file. The string selects a variant,
/// usually a bug. A variant such as `__##` also writes pages of two sectors without a sync, and cannot
/// recover if exactly the sectors marked `#` survive.
struct List<const SYNCS: bool>(&'static str);

fn list(variant: &'static str) -> List<true> {
    List(variant)
}

impl<const SYNCS: bool> Subject for List<SYNCS> {
    type Store = SimFolder;
    type Op = u8;
    type Model = Vec<u8>;
    const SYNCS_ON_OPEN: bool = SYNCS;

    fn generate(&self, rng: &mut Rng) -> u8 {
        1 + rng.below(9) as u8
    }

    fn update(&self, model: &mut Vec<u8>, byte: &u8) {
        model.push(*byte);
    }

    fn open(&self, mut folder: SimFolder) -> Result<SimFolder, Error> {
        let (list, mut file) = (self.read(&mut folder)?, folder.open("list")?);
        if self.0.starts_with(['_', '#']) {
            let mut pages = folder.open("pages")?;
            folder.sync()?;
            let sectors = pages
                .read(0..usize::MAX)?
                .iter()
                .step_by(512)
                .map(|byte| b"_#"[usize::from(*byte)])
                .collect::<Vec<_>>();
            assert!(sectors != self.0.as_bytes(), "these sectors");
            pages.cut(0).and_then(|()| pages.sync())?;
            (0..12).try_for_each(|page| pages.write(page * 1024, &[1; 1024]))?;
        }
        if self.0 == "rewrites-on-open" {
            file.cut(0)?;
            file.write(0, &list)?;
        }
        if self.0 != "no-sync-on-open" {
            file.sync()?;
        }
        folder.sync()?;
        Ok(folder)
    }

    fn run(&self, folder: &mut SimFolder, byte: &u8, model: &Vec<u8>) -> Result<Durability, Error> {
        assert!(self.0 != "panics-at-three" || model.len() < 3, "the list is full");
        let mut file = folder.open("list")?;
        while let Err(error) = file.write(model.len() - 1, &[*byte]) {
            if self.0 == "retries-once" {
                file.write(model.len() - 1, &[*byte]).expect("errors do not last");
            } else if self.0 != "retries-write" {
                return Err(error.into());
            }
        }
        while self.0 == "never-ends" && !file.read(0..1)?.is_empty() {}
        match self.0 {
            "no-sync" => {}
            "retries-sync" => file.sync().or_else(|_| file.sync())?,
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
    let report = Tester::default().check_ops(&list("correct"), &[1, 2], 0..1).expect("the store is correct");
    // Opening makes three changes and two reads, and each operation makes two changes and opens the file.
    assert_eq!((report.power_failures, report.kills, report.io_errors), (7, 7, 11));
    assert!(report.in_recovery >= 2 * 7 + 7 + 11, "{report:?}");
    Tester { ops: 6, ..Tester::default() }.check(&list("correct"), 0..20).expect("the store is correct");
    let refusal = CrashTest::from(Tester::default()).check(&list("correct"), 0..0).unwrap_err();
    assert_snapshot!(refusal, @"the range of seeds is empty, so nothing would be tested: give one such as 0..10");
}

#[test]
#[ignore = "slow"]
fn each_bug_is_found_and_shrunk() {
    let mut failures = Vec::new();
    for (bug, fault, ops) in [
        ("no-sync", Fault::PowerFailure, 1),
        ("no-sync-on-open", Fault::Kill, 1),
        ("retries-sync", Fault::IoError, 1),
        ("retries-once", Fault::IoError, 1),
        ("rewrites-on-open", Fault::PowerFailure, 1),
        ("______________##", Fault::PowerFailure, 0),
        ("##############__########", Fault::PowerFailure, 0),
        ("panics-at-three", Fault::Kill, 3),
        ("never-ends", Fault::Kill, 1),
    ] {
        let failure = with(fault).check(&list(bug), 0..20).expect_err(bug);
        assert!(failure.ops.len() <= ops + 1, "{bug}: {failure}");
        failures.push(format!("{bug}: {failure}"));
        assert_eq!(failure.problem.contains("SYNCS_ON_OPEN"), bug == "no-sync-on-open", "{failure}");
        assert_eq!(with(fault).check(&list(bug), failure.seed..failure.seed + 1), Err(failure.clone()));
        assert!(with(fault).check_ops(&list(bug), &failure.ops, 0..50).is_err(), "{bug}");
    }
    assert_snapshot!(failures.join("\n"), @"
    no-sync: seed 0 fails with 1 operation(s)
      1. 3
    the power fails while the store is idle
    the disk loses unsynced bytes of list (length 0 instead of 1)
    recovery finds [], but must find one of [[3]]
    no-sync-on-open: seed 0 fails with 1 operation(s)
      1. 3
    in operation 1, the process is killed before: sync list
    the power fails while the store is idle
    the disk loses unsynced bytes of list (0..1)
    recovery finds [], but must find one of [[3]]
    an earlier recovery showed more: sync that in `open`, or set `SYNCS_ON_OPEN` to false
    retries-sync: seed 0 fails with 1 operation(s)
      1. 3
    in operation 1, an I/O error hits: sync list
    the power fails while the store is idle
    the disk loses unsynced bytes of list (0..1)
    recovery finds [], but must find one of [[3]]
    retries-once: seed 0 fails with 1 operation(s)
      1. 3
    in operation 1, the disk is too full for: write list at 0..1
    a panic: errors do not last: Kind(StorageFull)
    rewrites-on-open: seed 0 fails with 2 operation(s)
      1. 1
      2. 3
    in operation 2, the power fails before: sync list
    the disk loses unsynced bytes of list (0..2)
    in recovery, the power fails before: write list at 0..1
    recovery finds [], but must find one of [[1], [1, 3]]
    ______________##: seed 0 fails with 0 operation(s)
    the power fails while the store is idle
    the disk loses unsynced bytes of pages (0..7168, length 8192 instead of 12288)
    a panic: these sectors
    ##############__########: seed 0 fails with 0 operation(s)
    the power fails while the store is idle
    the disk loses unsynced bytes of pages (7168..8192)
    a panic: these sectors
    panics-at-three: seed 0 fails with 3 operation(s)
      1. 9
      2. 1
      3. 3
    a panic: the list is full
    never-ends: seed 0 fails with 1 operation(s)
      1. 3
    a panic: a call has not ended after 100000 file operations
    ");
}

#[test]
fn a_crash_ends_a_store_that_retries_until_it_succeeds() {
    Tester::default().check_ops(&list("retries-write"), &[1, 2], 0..1).expect("the store is correct");
}

#[test]
fn some_bugs_need_more_than_a_power_failure() {
    for bug in ["no-sync-on-open", "retries-sync"] {
        with(Fault::PowerFailure).check(&list(bug), 0..10).expect("the bug needs another fault");
    }
}

#[test]
fn a_store_may_decline_to_sync_what_it_has_recovered() {
    with(Fault::Kill).check(&List::<false>("no-sync-on-open"), 0..20).expect("it keeps its promises");
}
