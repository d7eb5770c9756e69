//! Tests of `ByteStore`, the log on a simulated disk: under any disk fault, a durable record is either read
//! back or reported as missing.
use proptest::prelude::*;

use super::*;
use crate::draw::Site;

const WITH_CHECKSUMS: bool = true;
const WITHOUT_CHECKSUMS: bool = false;
/// The caller of `recover` has no records from an earlier boot.
const SKIP_NONE: u64 = 0;

/// Returns the random numbers that choose where a fault hits the disk.
fn draws(fault_seed: u64) -> Draws {
    Draws::new(fault_seed, Site::Strike, 0, 0)
}

/// Records of these lengths, numbered so that all differ.
fn records_of_lengths(lengths: &[usize]) -> Vec<String> {
    lengths.iter().zip(0..).map(|(length, number)| format!("{number}:{}", "x".repeat(*length))).collect()
}

/// Returns a store with these records, of which the first `synced` are durable.
fn store_with(texts: &[String], synced: usize, seed: u64) -> ByteStore {
    let torn_write_probability = 1.0;
    let mut store = ByteStore::new(seed, NodeId(1), torn_write_probability);
    assert_eq!(store.recover::<String>(WITH_CHECKSUMS, SKIP_NONE).expect("a new disk").records.len(), 0);
    for (text, count) in texts.iter().zip(1..) {
        store.write(text);
        if count == synced {
            store.sync(synced as u64);
        }
    }
    store
}

proptest! {
    /// A crash keeps all synced records, and as many others as it reports. A torn write is truncated, and
    /// later writes follow the intact records.
    #[test]
    fn a_crash_tears_no_synced_record(
        lengths in prop::collection::vec(0usize..1500, 1..20), synced in 0usize..20, kept in 0usize..20, seed in 0u64..1000,
    ) {
        let texts = records_of_lengths(&lengths);
        let synced = synced.min(texts.len());
        let kept = kept.clamp(synced, texts.len());
        let mut store = store_with(&texts, synced, seed);
        store.crash(kept as u64);
        let recovered = store.recover::<String>(WITH_CHECKSUMS, SKIP_NONE).expect("nothing was damaged");
        prop_assert_eq!(&recovered.records, &texts[..kept]);
        prop_assert_eq!(recovered.was_torn, kept < texts.len());

        store.write(&"after".to_owned());
        store.sync(kept as u64 + 1);
        let again = store.recover::<String>(WITH_CHECKSUMS, kept as u64).expect("nothing was damaged");
        prop_assert_eq!(again, Recovered { already_decoded: kept as u64, records: vec!["after".into()], was_torn: false });
    }

    /// However many sectors are corrupted, lost or misdirected, the store reads back all durable records or
    /// reports an error.
    #[test]
    fn damage_is_found_or_does_no_harm(
        lengths in prop::collection::vec(0usize..700, 1..12), faults in prop::collection::vec(0u64..3, 1..4), seed in 0u64..1000,
    ) {
        let texts = records_of_lengths(&lengths);
        let mut store = store_with(&texts, texts.len() / 2, seed);
        for (&fault, fault_seed) in faults.iter().zip(seed * 10..) {
            match fault {
                0 => store.flip_bit(&mut draws(fault_seed)),
                1 => store.lose_sector(&mut draws(fault_seed)),
                _ => store.misdirect_next_write(),
            }
        }
        store.sync(texts.len() as u64);
        match store.recover::<String>(WITH_CHECKSUMS, SKIP_NONE) {
            Ok(recovered) => prop_assert_eq!(recovered.records, texts),
            Err(failure) => prop_assert!(matches!(failure, Failure::Damaged(_)), "{:?}", failure),
        }
    }
}

#[test]
fn each_damage_is_missed_without_checksums_and_found_with_them() {
    type Fault = fn(&mut ByteStore, u64);
    let faults: [(&str, Fault); 2] = [
        ("rot", |store, fault_seed| store.flip_bit(&mut draws(fault_seed))),
        ("misdirection", |store, _| {
            store.misdirect_next_write();
            store.write(&"one more".to_owned());
            store.sync(store.records + 1);
        }),
    ];

    for (name, fault) in faults {
        let mut found = 0;
        let mut undetected = 0;
        for fault_seed in 0..200 {
            let texts = records_of_lengths(&[40, 300, 20, 700, 5]);
            let mut store = store_with(&texts, texts.len(), fault_seed);
            fault(&mut store, fault_seed);

            found += u32::from(store.clone().recover::<String>(WITH_CHECKSUMS, SKIP_NONE).is_err());
            let recovered = store
                .recover::<String>(WITHOUT_CHECKSUMS, SKIP_NONE)
                .expect("whatever looks like a record is believed");
            undetected += u32::from(!recovered.records.starts_with(&texts));
        }
        assert!(found > 100 && undetected > 80, "{name}: found {found}, believed {undetected} of 200");
    }
}

#[test]
fn a_sector_that_cannot_be_read_is_never_overlooked() {
    let texts = records_of_lengths(&[40, 300, 20, 700, 5]);
    for fault_seed in 0..50 {
        let mut store = store_with(&texts, texts.len(), fault_seed);
        store.lose_sector(&mut draws(fault_seed));
        if let Ok(recovered) = store.recover::<String>(WITH_CHECKSUMS, SKIP_NONE) {
            assert_eq!(recovered.records, texts, "it was a mark, which has a twin");
        }
    }
}

/// Unsynced records that survived a crash are not damaged before the next boot, because the crash has
/// reported their number.
#[test]
fn unsynced_records_are_not_damaged_before_the_next_boot() {
    let texts = records_of_lengths(&[900, 900, 900]);
    for seed in 0..200 {
        let mut store = store_with(&texts, 1, seed);
        store.crash(3);
        store.flip_bit(&mut draws(seed));
        store.lose_sector(&mut draws(seed + 1_000));
        let recovered = store.recover::<String>(WITH_CHECKSUMS, SKIP_NONE).expect("nothing was damaged");
        assert_eq!(recovered.records, texts);
        store.flip_bit(&mut draws(seed));
        store.lose_sector(&mut draws(seed + 1_000));
        if store.recover::<String>(WITH_CHECKSUMS, SKIP_NONE).is_err() {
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
    /// A boot that skips what an earlier one has decoded gets the same records, finds the same damage and
    /// leaves the same bytes as one that reads all: whatever happened in between, with checksums and without.
    #[test]
    fn skipping_what_was_read_before_changes_nothing(operations in operations(), verify_checksums in any::<bool>(), seed in 0u64..1000) {
        let torn_write_probability = 0.7;
        let mut skipping = ByteStore::new(seed, NodeId(1), torn_write_probability);
        let mut rereading = skipping.clone();
        let (mut known_records, mut written) = (Vec::new(), 0);

        for operation in operations {
            for store in [&mut skipping, &mut rereading] {
                let (synced, waiting) = (store.records, store.cached_frame_ends.len() as u64);
                match operation {
                    Operation::Write(length) => store.write(&records_of_lengths(&[length + written]).remove(0)),
                    Operation::Sync(count) => store.sync(synced + count.min(waiting)),
                    Operation::Crash(count) => store.crash(synced + count.min(waiting)),
                    Operation::Rot(fault_seed) => store.flip_bit(&mut draws(fault_seed)),
                    Operation::LoseSector(fault_seed) => store.lose_sector(&mut draws(fault_seed)),
                    Operation::Misdirect => store.misdirect_next_write(),
                    Operation::Boot => {}
                }
            }
            written += 1;

            if let Operation::Boot = operation {
                for store in [&mut skipping, &mut rereading] {
                    store.crash(store.records);
                }
                // This store forgets what its last boot has decoded.
                rereading.read = None;
                let all = rereading.recover::<String>(verify_checksums, SKIP_NONE);
                let rest = skipping.recover::<String>(verify_checksums, known_records.len() as u64);
                let joined = rest.map(|rest| {
                    known_records.truncate(rest.already_decoded as usize);
                    known_records.extend(rest.records);
                    Recovered { already_decoded: 0, records: known_records.clone(), was_torn: rest.was_torn }
                });
                prop_assert_eq!(&joined, &all);
                if joined.is_err() {
                    break;
                }
            }
            prop_assert_eq!(skipping.device.read(0, usize::MAX), rereading.device.read(0, usize::MAX));
        }
    }
}

#[test]
fn a_boot_skips_known_records_unless_their_bytes_changed() {
    let skipped_after = |fault: &dyn Fn(&mut ByteStore)| {
        let mut store = store_with(&records_of_lengths(&[40, 300, 20, 700, 5]), 5, 1);
        store.recover::<String>(WITHOUT_CHECKSUMS, SKIP_NONE).expect("nothing was damaged");
        store.write(&"one more".to_owned());
        store.sync(6);
        fault(&mut store);
        store.recover::<String>(WITHOUT_CHECKSUMS, 5).expect("what is there is believed").already_decoded
    };
    assert_eq!(skipped_after(&|_| {}), 5);
    assert_eq!(skipped_after(&|store| store.crash(6)), 5);
    // The first record begins at byte `HEADER_BYTES`, and `flip` takes the index of a bit.
    assert_eq!(skipped_after(&|store| store.device.flip(HEADER_BYTES * 8)), 0);
    assert_eq!(skipped_after(&|store| store.device.write(HEADER_BYTES + SECTOR, b"astray")), 0);
}
