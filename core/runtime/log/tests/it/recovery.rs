//! A log recovers everything that it has committed, or refuses to open.
use std::{fs, path::PathBuf, sync::Arc, time::Duration};

use proptest::{prelude::*, test_runner::RngSeed};
use synod_runtime_log::{Folder, Forgetful, Log, LogError, Opened, OsFolder, Owner, Replay, codec, frame};

use crate::disk::Disk;

const SEGMENT_BYTES: usize = 3_000;

/// The state that the tests keep in the log. Each record appends one word.
#[derive(Default)]
struct Words(Vec<String>);

impl Replay for Words {
    fn snapshot(&mut self, content: &[u8]) -> Result<(), String> {
        codec::read(content).map(|words| self.0 = words)
    }

    fn record(&mut self, content: &[u8]) -> Result<(), String> {
        codec::read(content).map(|word| self.0.push(word))
    }
}

fn owner() -> Owner {
    Owner { cluster: "test".into(), algorithm: "words".into(), node: 1, replaced_disk: None }
}

fn open(folder: impl Folder + 'static) -> Result<(Opened, Vec<String>), LogError> {
    let mut words = Words::default();
    Ok((Log::open(Arc::new(folder), &owner(), SEGMENT_BYTES, &mut words)?, words.0))
}

fn word(number: usize) -> String {
    format!("{number}:{}", "x".repeat(number * 137 % 700))
}

fn words(count: usize) -> Vec<String> {
    (0..count).map(word).collect()
}

/// Commits the next two words.
fn commit(log: &mut Log) -> Result<(), LogError> {
    let first = log.records();
    let mut frames = Vec::new();
    for number in first..first + 2 {
        frame::append(&mut frames, number, |bytes| codec::write(bytes, &word(number as usize)));
    }
    log.commit(&frames, first + 2)
}

/// Appends 24 words over several segments, with a snapshot after 8 of them. `committed` counts all words that
/// were acknowledged.
fn fill(folder: impl Folder + 'static, committed: &mut usize) -> Result<(), LogError> {
    let mut log = open(folder)?.0.log;
    for round in 0..12 {
        commit(&mut log)?;
        *committed = log.records() as usize;
        if round == 3 {
            let mut content = Vec::new();
            codec::write(&mut content, &words(*committed));
            log.begin_snapshot()?.write(&content)?;
        }
    }
    log.close()
}

fn filled_disk() -> Disk {
    let disk = Disk::default();
    fill(disk.clone(), &mut 0).expect("the disk works");
    disk
}

#[test]
fn no_crash_at_any_operation_loses_what_was_committed() {
    let mut torn = 0;
    for operations in 0..110 {
        for seed in 0..8 {
            let disk = Disk::default();
            let mut committed = 0;
            // The second incarnation crashes early too, in many cases during its recovery.
            for operations_left in [operations, (operations + seed * 3) % 25] {
                disk.state().operations_left = Some(operations_left);
                match fill(disk.clone(), &mut committed) {
                    Ok(()) | Err(LogError::Disk { .. }) => {}
                    Err(error) => panic!("a full disk is called damage: {error}"),
                }
                // With seed 0 only the process dies, and the cache of the operating system stays.
                if seed > 0 {
                    disk.lose_power(seed * 1_000 + operations_left);
                }
            }
            disk.state().operations_left = None;
            let (opened, read) = open(disk).unwrap_or_else(|error| panic!("{operations}, {seed}: {error}"));
            assert!(read.len() >= committed, "{operations}, {seed}: {} of {committed}", read.len());
            assert_eq!(read, words(read.len()));
            torn += u32::from(opened.was_torn);
        }
    }
    assert!(torn > 10, "only {torn} crashes tore a record");
}

#[test]
fn a_snapshot_replaces_the_segments_before_it() {
    let names = filled_disk().names().expect("it lists");
    assert!(names.contains(&format!("snapshot-{:020}", 8)), "{names:?}");
    assert!(!names.contains(&format!("log-{:020}", 0)), "{names:?}");
    assert!(names.iter().filter(|name| name.starts_with("log-")).count() > 2, "{names:?}");
}

#[test]
fn any_missing_or_emptied_file_is_noticed() {
    for name in filled_disk().names().expect("it lists") {
        let without = filled_disk();
        let emptied = filled_disk();
        without.remove(&name).expect("it is there");
        emptied.open(&name).and_then(|mut file| file.cut(0)).expect("it is there");
        assert!(open(without).is_err() && open(emptied).is_err(), "{name}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn damaged_bytes_are_refused_or_do_no_harm(
        file: prop::sample::Index, at: prop::sample::Index, noise in prop::collection::vec(any::<u8>(), 1..600),
    ) {
        let disk = filled_disk();
        let names = disk.names().expect("it lists");
        let mut file = disk.open(&names[file.index(names.len())]).expect("it is there");
        let length = file.read(0..usize::MAX).expect("it is read").len();
        file.write(at.index(length), &noise).expect("it is written");
        if let Ok((_, read)) = open(disk) {
            prop_assert_eq!(read, words(24));
        }
    }
}

fn temp_folder(name: &str) -> PathBuf {
    let path = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("log").join(name);
    let _ = fs::remove_dir_all(&path);
    path
}

#[test]
fn a_damaged_middle_is_refused_with_file_and_offset() {
    let path = temp_folder("damaged");
    fill(OsFolder::open(&path).expect("a folder"), &mut 0).expect("the disk works");
    let segment = path.join(format!("log-{:020}", 8));
    let mut bytes = fs::read(&segment).expect("it is there");
    // The segment's first record begins at offset 1024.
    bytes[1_030] ^= 1;
    fs::write(&segment, bytes).expect("it is written");
    let error = open(OsFolder::open(&path).expect("a folder")).err().expect("it is damaged").to_string();
    assert!(error.starts_with(&format!("{}, offset 1024: record 8 ", segment.display())), "{error}");
}

#[test]
fn a_folder_has_one_owner_and_one_process() {
    let path = temp_folder("owned");
    let (first, _) = open(OsFolder::open(&path).expect("a folder")).expect("it is new");
    assert_eq!(OsFolder::open(&path).expect_err("it is locked").kind(), std::io::ErrorKind::WouldBlock);
    drop(first);
    let others = [
        Owner { node: 2, ..owner() },
        Owner { cluster: "other".into(), ..owner() },
        Owner { algorithm: "raft".into(), ..owner() },
        Owner { replaced_disk: Some(1), ..owner() },
    ];
    for other in others {
        let folder = Arc::new(OsFolder::open(&path).expect("a folder"));
        let opened = Log::open(folder, &other, SEGMENT_BYTES, &mut Words::default());
        assert!(matches!(opened, Err(LogError::Foreign { .. })), "{other:?}");
    }
    // The refused attempts of the other owners do not count as boots.
    assert_eq!(open(OsFolder::open(&path).expect("a folder")).expect("it is whole").0.identity.boots, 2);
}

#[test]
fn a_forgetful_disk_keeps_only_what_is_synced() {
    let folder = Forgetful { folder: Disk::default(), pause: Duration::ZERO };
    let mut file = folder.open("file").expect("it is made");
    file.write(0, b"synced")
        .and_then(|()| file.sync())
        .and_then(|()| file.write(6, b", lost"))
        .expect("it works");
    drop(file);
    assert_eq!(
        *folder.folder.open("file").expect("it is there").read(0..99).expect("it is read"),
        *b"synced"
    );
}
