//! Tests the write-ahead log's snapshots that are written in several parts: opening the log replays all parts
//! or none, and reports damage.
use std::sync::Arc;

use synod_runtime_log::{FORMAT, Folder, Log, LogError, Opened, Owner, Replay, frame};

use crate::disk::Disk;

const SEGMENT_BYTES: usize = 3_000;

const SNAPSHOT: &str = "snapshot-00000000000000000001";

/// Collects what the log replays. A snapshot's first part arrives as the state, and its other parts arrive as
/// records.
#[derive(Default)]
struct Replayed(Vec<String>);

impl Replay for Replayed {
    fn snapshot(&mut self, content: &[u8]) -> Result<(), String> {
        self.0.push(format!("state {}", String::from_utf8_lossy(content)));
        Ok(())
    }

    fn record(&mut self, content: &[u8]) -> Result<(), String> {
        self.0.push(String::from_utf8_lossy(content).into());
        Ok(())
    }
}

fn open(disk: &Disk) -> Result<(Opened, Vec<String>), LogError> {
    let owner = Owner { cluster: "test".into(), algorithm: "parts".into(), node: 1, replaced_disk: None };
    let mut seen = Replayed::default();
    Ok((Log::open(Arc::new(disk.clone()), &owner, SEGMENT_BYTES, &mut seen)?, seen.0))
}

/// Opens the log again, and returns what it replays.
fn replayed(disk: &Disk) -> Vec<String> {
    let (_, contents) = open(disk).expect("it opens");
    contents
}

/// Commits the record `old`, and replaces it by a snapshot of these parts. `None` is a part whose encoding
/// fails. Returns the total length of the parts.
fn write_snapshot(disk: &Disk, parts: &[Option<&str>]) -> Result<u64, LogError> {
    let (opened, _) = open(disk)?;
    let mut log = opened.log;
    let mut frames = Vec::new();
    let record_number = 0;
    frame::append(&mut frames, record_number, |bytes| bytes.extend(b"old"));
    let record_count = 1;
    log.commit(&frames, record_count)?;
    let mut parts = parts.iter().map(|part| part.map(Vec::from).ok_or("it is unwritable".to_owned()));
    log.begin_snapshot()?.write_in_parts(&mut parts)
}

const PARTS: &[Option<&str>] = &[Some("a"), Some("bb"), Some("c")];

#[test]
fn a_crash_at_any_operation_leaves_the_records_or_all_parts() {
    let mut outcomes = std::collections::BTreeSet::new();
    for operations in 0..60 {
        let disk = Disk::default();
        disk.state().operations_left = Some(operations);
        let written = write_snapshot(&disk, PARTS);
        disk.lose_power(operations);
        disk.state().operations_left = None;
        let seen = replayed(&disk).join(", ");
        assert!(written.is_err() || seen == "state a, bb, c", "{operations}: {seen}");
        outcomes.insert(seen);
    }
    assert_eq!(Vec::from_iter(outcomes), ["", "old", "state a, bb, c"]);
}

#[test]
fn a_part_that_cannot_be_made_leaves_the_records() {
    let disk = Disk::default();
    assert!(write_snapshot(&disk, &[Some("a"), Some("b"), None]).is_err());
    assert_eq!(replayed(&disk), ["old"]);
}

#[test]
fn a_snapshot_that_is_cut_or_changed_anywhere_is_refused() {
    let disk = Disk::default();
    assert_eq!(write_snapshot(&disk, PARTS).expect("the disk works"), 4);
    let mut file = disk.open(SNAPSHOT).expect("it is there");
    let whole = file.read(0..usize::MAX).expect("it is read").into_owned();
    for at in 0..whole.len() {
        let mut changed = whole.clone();
        changed[at] ^= 1;
        for damaged in [&whole[..at], &changed] {
            file.cut(0).and_then(|()| file.write(0, damaged)).expect("it is written");
            assert!(matches!(open(&disk), Err(LogError::Damaged { .. })), "{at}");
        }
    }
}

#[test]
fn a_folder_of_format_1_is_migrated_and_a_later_one_is_refused() {
    let disk = Disk::default();
    write_snapshot(&disk, &[Some("a")]).expect("the disk works");
    // The file `identity` is JSON, and has the version of the folder's format.
    let identity = || disk.open("identity").expect("it is there");
    let text = || String::from_utf8_lossy(&identity().read(0..999).expect("it is read")).into_owned();
    let set_format = |format: u32| {
        let other = text().replace(&format!("\"format\":{FORMAT}"), &format!("\"format\":{format}"));
        assert_ne!(other, text());
        identity().write(0, other.as_bytes()).expect("it is written");
    };
    set_format(1);
    assert_eq!(replayed(&disk), ["state a"]);
    set_format(FORMAT + 1);
    assert!(matches!(open(&disk), Err(LogError::Foreign { .. })));
}
