//! Tests of the store alone: under any disk fault, a durable record is either read back or reported as missing.
//!
//! `ByteStore::new` takes a seed, the node, and the probability that a crash tears a write. `sync(n)` and `crash(n)` put the first n records
//! on the disk. `recover(verify checksums, records known from the last boot)` reads it back, and `known` in its result counts the records
//! that it could skip. A record is promised once the disk's two header marks count it as durable.
use proptest::prelude::*;

use super::*;
use crate::draw::Site;

fn draws(k: u64) -> Draws {
    Draws::new(k, Site::Strike, 0, 0)
}

/// Records of these lengths, numbered so that all differ.
fn records_of_lengths(lengths: &[usize]) -> Vec<String> {
    lengths.iter().zip(0..).map(|(length, number)| format!("{number}:{}", "x".repeat(*length))).collect()
}

/// Returns a store with these records, of which the first `synced` are durable.
fn store_with(texts: &[String], synced: usize, seed: u64) -> ByteStore {
    let mut store = ByteStore::new(seed, NodeId(1), 1.0);
    assert_eq!(store.recover::<String>(true, 0).expect("a new disk").records.len(), 0);
    for (text, count) in texts.iter().zip(1..) {
        store.write(text);
        if count == synced {
            store.sync(synced as u64);
        }
    }
    store
}

proptest! {
    /// A crash keeps all synced records, and as many others as it reports. A torn write is truncated, and later writes follow the intact
    /// records.
    #[test]
    fn a_crash_tears_nothing_that_was_promised(
        lengths in prop::collection::vec(0usize..1500, 1..20), synced in 0usize..20, kept in 0usize..20, seed in 0u64..1000,
    ) {
        let texts = records_of_lengths(&lengths);
        let synced = synced.min(texts.len());
        let kept = kept.clamp(synced, texts.len());
        let mut store = store_with(&texts, synced, seed);
        store.crash(kept as u64);
        let recovered = store.recover::<String>(true, 0).expect("nothing was damaged");
        prop_assert_eq!(&recovered.records, &texts[..kept]);
        prop_assert_eq!(recovered.was_torn, kept < texts.len());
        store.write(&"after".to_owned());
        store.sync(kept as u64 + 1);
        let again = store.recover::<String>(true, kept as u64).expect("nothing was damaged");
        prop_assert_eq!(again, Recovered { known: kept as u64, records: vec!["after".into()], was_torn: false });
    }

    /// However many sectors are corrupted, lost or misdirected, the store reads back all durable records or reports an error.
    #[test]
    fn damage_is_found_or_does_no_harm(
        lengths in prop::collection::vec(0usize..700, 1..12), faults in prop::collection::vec(0u64..3, 1..4), seed in 0u64..1000,
    ) {
        let texts = records_of_lengths(&lengths);
        let mut store = store_with(&texts, texts.len() / 2, seed);
        for (&fault, k) in faults.iter().zip(seed * 10..) {
            match fault {
                0 => store.flip_bit(&mut draws(k)),
                1 => store.lose_sector(&mut draws(k)),
                _ => store.misdirect_next_write(),
            }
        }
        store.sync(texts.len() as u64);
        match store.recover::<String>(true, 0) {
            Ok(recovered) => prop_assert_eq!(recovered.records, texts),
            Err(failure) => prop_assert!(matches!(failure, Failure::Damaged(_)), "{:?}", failure),
        }
    }
}

#[test]
fn each_damage_is_missed_without_checksums_and_found_with_them() {
    type Fault = fn(&mut ByteStore, u64);
    let faults: [(&str, Fault); 2] = [
        ("rot", |store, k| store.flip_bit(&mut draws(k))),
        ("misdirection", |store, _| {
            store.misdirect_next_write();
            store.write(&"one more".to_owned());
            store.sync(store.records + 1);
        }),
    ];
    for (name, fault) in faults {
        let mut found = 0;
        let mut undetected = 0;
        for k in 0..200 {
            let texts = records_of_lengths(&[40, 300, 20, 700, 5]);
            let mut store = store_with(&texts, texts.len(), k);
            fault(&mut store, k);
            found += u32::from(store.clone().recover::<String>(true, 0).is_err());
            let recovered =
                store.recover::<String>(false, 0).expect("whatever looks like a record is believed");
            undetected += u32::from(!recovered.records.starts_with(&texts));
        }
        assert!(found > 100 && undetected > 80, "{name}: found {found}, believed {undetected} of 200");
    }
}

#[test]
fn a_sector_that_cannot_be_read_is_never_overlooked() {
    let texts = records_of_lengths(&[40, 300, 20, 700, 5]);
    for k in 0..50 {
        let mut store = store_with(&texts, texts.len(), k);
        store.lose_sector(&mut draws(k));
        if let Ok(recovered) = store.recover::<String>(true, 0) {
            assert_eq!(recovered.records, texts, "it was a mark, which has a twin");
        }
    }
}

/// Unsynced records that survived a crash are not damaged before the next boot, because the crash has reported their number.
#[test]
fn what_nobody_was_promised_does_not_rot_before_it_is_read() {
    let texts = records_of_lengths(&[900, 900, 900]);
    for seed in 0..200 {
        let mut store = store_with(&texts, 1, seed);
        store.crash(3);
        store.flip_bit(&mut draws(seed));
        store.lose_sector(&mut draws(seed + 1_000));
        let recovered = store.recover::<String>(true, 0).expect("nothing was damaged");
        assert_eq!(recovered.records, texts);
        store.flip_bit(&mut draws(seed));
        store.lose_sector(&mut draws(seed + 1_000));
        if store.recover::<String>(true, 0).is_err() {
            return;
        }
    }
    panic!("once it is promised, it may be damaged");
}

/// What may happen between two boots.
#[derive(Clone, Copy, Debug)]
enum Operation {
    Write(usize),
    Sync(u64),
    Crash(u64),
    Rot(u64),
    LoseSector(u64),
    Misdirect,
    Boot,
}

fn operations() -> impl Strategy<Value = Vec<Operation>> {
    let operation = prop_oneof![
        4 => (0usize..700).prop_map(Operation::Write),
        4 => (0u64..4).prop_map(Operation::Sync),
        2 => (0u64..4).prop_map(Operation::Crash),
        1 => (0u64..1000).prop_map(Operation::Rot),
        1 => (0u64..1000).prop_map(Operation::LoseSector),
        1 => Just(Operation::Misdirect),
        3 => Just(Operation::Boot),
    ];
    prop::collection::vec(operation, 1..60)
}

proptest! {
    /// A boot that skips what an earlier one has decoded gets the same records, finds the same damage and leaves the
    /// same bytes as one that reads all: whatever happened in between, with checksums and without.
    #[test]
    fn skipping_what_was_read_before_changes_nothing(operations in operations(), verify_checksums in any::<bool>(), seed in 0u64..1000) {
        let mut lazy = ByteStore::new(seed, NodeId(1), 0.7);
        let mut eager = lazy.clone();
        let (mut known_records, mut written) = (Vec::new(), 0);
        for operation in operations {
            for store in [&mut lazy, &mut eager] {
                let (synced, waiting) = (store.records, store.cached_frame_ends.len() as u64);
                match operation {
                    Operation::Write(length) => store.write(&records_of_lengths(&[length + written]).remove(0)),
                    Operation::Sync(count) => store.sync(synced + count.min(waiting)),
                    Operation::Crash(count) => store.crash(synced + count.min(waiting)),
                    Operation::Rot(k) => store.flip_bit(&mut draws(k)),
                    Operation::LoseSector(k) => store.lose_sector(&mut draws(k)),
                    Operation::Misdirect => store.misdirect_next_write(),
                    Operation::Boot => {}
                }
            }
            written += 1;
            if let Operation::Boot = operation {
                [&mut lazy, &mut eager].into_iter().for_each(|store| store.crash(store.records));
                // This store forgets what its last boot has decoded.
                eager.read = None;
                let all = eager.recover::<String>(verify_checksums, 0);
                let rest = lazy.recover::<String>(verify_checksums, known_records.len() as u64);
                let joined = rest.map(|rest| {
                    known_records.truncate(rest.known as usize);
                    known_records.extend(rest.records);
                    Recovered { known: 0, records: known_records.clone(), was_torn: rest.was_torn }
                });
                prop_assert_eq!(&joined, &all);
                if joined.is_err() {
                    break;
                }
            }
            prop_assert_eq!(lazy.device.read(0, usize::MAX), eager.device.read(0, usize::MAX));
        }
    }
}

#[test]
fn a_boot_decodes_what_is_new_and_all_of_what_was_touched() {
    let known = |fault: &dyn Fn(&mut ByteStore)| {
        let mut store = store_with(&records_of_lengths(&[40, 300, 20, 700, 5]), 5, 1);
        store.recover::<String>(false, 0).expect("nothing was damaged");
        store.write(&"one more".to_owned());
        store.sync(6);
        fault(&mut store);
        store.recover::<String>(false, 5).expect("what is there is believed").known
    };
    assert_eq!(known(&|_| {}), 5);
    assert_eq!(known(&|store| store.crash(6)), 5);
    assert_eq!(known(&|store| store.device.flip(FIRST_FRAME * 8)), 0);
    assert_eq!(known(&|store| store.device.write(FIRST_FRAME + SECTOR, b"astray")), 0);
}
