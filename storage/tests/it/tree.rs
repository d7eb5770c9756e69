//! The tree's interface, the shapes of its levels, and its refusals.
use std::{fs, ops::Bound};

use insta::assert_snapshot;
use synod_storage::{Batch, Compaction, Error, Filters, Folder, Options, Tree};
use synod_storage_crash::{Fault, Rng};
use synod_tests_child::{portable, redacted};

use crate::support::{format_scan, scratch, simulated, tiny};

type Outcome = Result<(), Error>;

/// Puts even keys in random order, and finishes all work.
fn filled(options: Options, keys: usize) -> Result<Tree, Error> {
    let mut tree = simulated(options).1;
    let mut rng = Rng::new(1);
    for _ in 0..keys {
        tree.put((rng.next_u64() & !1).to_be_bytes(), "value")?;
    }
    while tree.work()? {}
    Ok(tree)
}

#[test]
fn empty_keys_and_values_are_stored_and_the_last_change_of_a_batch_wins() -> Outcome {
    let (folder, mut tree) = simulated(tiny());
    tree.write(
        Batch::new().put("", "empty").put("a", "1").put("a", "").put("b", "2").delete("b").put("c", "3"),
    )?;
    tree.write(&Batch::new())?;
    assert_eq!(format_scan(tree.iter()), "=empty a= c=3");
    // The writes survive a process that ends without a sync, and without destructors.
    std::mem::forget(tree);
    let tree = Tree::open_in(folder, tiny())?;
    assert_eq!(format_scan(tree.iter()), "=empty a= c=3");
    assert_eq!(
        (tree.get("")?, tree.get("a")?, tree.get("b")?),
        (Some(b"empty".into()), Some(Vec::new()), None)
    );
    assert_eq!(format_scan(tree.scan("a".."c")), "a=");
    assert_eq!(format_scan(tree.scan::<&str>((Bound::Excluded(""), Bound::Unbounded))), "a= c=3");
    assert_eq!(format_scan(tree.scan("c"..="a")), "");
    Ok(())
}

#[test]
fn a_snapshot_keeps_its_versions_until_it_is_dropped() -> Outcome {
    let (folder, mut tree) = simulated(tiny());
    tree.put("a", "old")?;
    let snapshot = tree.snapshot();
    tree.delete("a")?;
    tree.compact()?;
    assert_eq!((tree.get("a")?, tree.get_at(&snapshot, "a")?), (None, Some(b"old".into())));
    drop(snapshot);
    tree.compact()?;
    assert_eq!(tree.stats().runs, []);
    assert_eq!(folder.names().expect("it lists").len(), 2, "only the manifest and a log remain");
    Ok(())
}

#[test]
fn levelling_has_fewer_runs_and_tiering_writes_less() -> Outcome {
    let options = |compaction| Options {
        memtable_bytes: 500,
        table_bytes: 1_000,
        block_bytes: 500,
        compaction,
        ..tiny()
    };
    let levelled = filled(options(Compaction::Levelled), 1_480)?.stats();
    let tiered = filled(options(Compaction::Tiered), 1_480)?.stats();
    let below_0: Vec<_> = levelled.runs.iter().filter(|run| run.level > 0).collect();
    assert_eq!(below_0.iter().map(|run| run.level).collect::<Vec<_>>(), [1, 2, 3, 4]);
    assert!(below_0.iter().all(|run| run.bytes <= 500 * 3_usize.pow(run.level as u32)), "{levelled:?}");
    assert!(tiered.runs.chunk_by(|one, other| one.level == other.level).all(|runs| runs.len() < 3));
    assert!(tiered.runs.len() > levelled.runs.len(), "{tiered:?}");
    assert!(tiered.table_bytes_written * 3 < levelled.table_bytes_written * 2, "{tiered:?} {levelled:?}");
    Ok(())
}

#[test]
fn monkeys_filters_waste_fewer_reads_with_the_same_memory() -> Outcome {
    let wasted = |filters| -> Result<(u64, usize), Error> {
        let options = Options {
            memtable_bytes: 1_000,
            table_bytes: 4_000,
            bits_per_key: 5.0,
            size_ratio: 4,
            filters,
            ..tiny()
        };
        let tree = filled(Options { block_bytes: 200, ..options }, 3_950)?;
        let mut rng = Rng::new(2);
        for _ in 0..5_000 {
            assert_eq!(tree.get((rng.next_u64() | 1).to_be_bytes())?, None);
        }
        let stats = tree.stats();
        Ok((stats.wasted_reads, stats.runs.iter().map(|run| run.filter_bits).sum()))
    };
    let (equal_reads, equal_bits) = wasted(Filters::Equal)?;
    let (monkey_reads, monkey_bits) = wasted(Filters::Monkey)?;
    // Monkey wastes under two thirds of the reads, with less than a tenth more filter bits.
    assert!(monkey_reads * 3 < equal_reads * 2, "{monkey_reads} wasted reads against {equal_reads}");
    assert!(monkey_bits * 10 < equal_bits * 11, "{monkey_bits} filter bits against {equal_bits}");
    Ok(())
}

#[test]
fn overwrites_and_reopenings_do_not_grow_the_tree() -> Outcome {
    for compaction in [Compaction::Levelled, Compaction::Tiered] {
        let (folder, _) = simulated(tiny());
        for round in 0..100_u8 {
            let mut tree = Tree::open_in(folder.clone(), Options { compaction, ..tiny() })?;
            tree.put("key", [round])?;
            let runs = tree.stats().runs;
            assert!(runs.len() <= 3 && runs.iter().all(|run| run.level <= 1), "{runs:?}");
        }
    }
    Ok(())
}

#[test]
fn frequent_flushes_of_sorted_keys_leave_few_tables() -> Outcome {
    for mask in [0, u8::MAX] {
        let mut tree = simulated(Options::default()).1;
        for round in 0..60_u8 {
            tree.put([round ^ mask], "value")?;
            tree.flush()?;
        }
        let runs = tree.stats().runs;
        assert!(runs.len() <= 5 && runs.iter().all(|run| run.tables == 1), "{runs:?}");
        assert_eq!(tree.iter().count(), 60);
    }
    Ok(())
}

#[test]
fn a_folder_can_change_its_kind_of_compaction() -> Outcome {
    let (folder, _) = simulated(tiny());
    let mut model = [None; 60];
    let mut rng = Rng::new(3);
    for round in 0..8 {
        let compaction = [Compaction::Tiered, Compaction::Levelled][round % 2];
        let mut tree =
            Tree::open_in(folder.clone(), Options { compaction, size_ratio: 4 - round % 2, ..tiny() })?;
        for value in 0..150 {
            let key = rng.below(60);
            model[key] = (rng.below(4) > 0).then_some([value; 4]);
            match model[key] {
                Some(value) => tree.put([key as u8], value)?,
                None => tree.delete([key as u8])?,
            }
        }
        for (key, value) in (0..).zip(model) {
            assert_eq!(tree.get([key])?, value.map(Vec::from), "round {round}, key {key}");
        }
    }
    Ok(())
}

#[test]
fn after_a_failed_sync_the_tree_refuses_writes_and_still_reads() -> Outcome {
    let (folder, mut tree) = simulated(tiny());
    tree.put("a", "1")?;
    // The next file operation writes the log, and the one after it, the fsync, fails.
    folder.inject(Fault::IoError, 1, 0);
    let error = tree.sync().expect_err("the sync fails").to_string();
    assert_snapshot!(portable(&error), @"simulated/000001.wal: injected fault");
    assert!(matches!(
        (tree.sync(), tree.put("b", "2"), tree.work()),
        (Err(Error::Failed), Err(Error::Failed), Err(Error::Failed))
    ));
    assert_eq!(format_scan(tree.iter()), "a=1");
    Ok(())
}

#[test]
fn bad_arguments_are_refused_and_change_nothing() -> Outcome {
    let path = scratch("options");
    for (options, expected) in [
        (Options { size_ratio: 1, ..tiny() }, "size_ratio is 1, but must be from 2 to 100"),
        (Options { memtable_bytes: 0, ..tiny() }, "memtable_bytes is 0, but must be from 1 to 1073741824"),
        (Options { bits_per_key: f64::NAN, ..tiny() }, "bits_per_key is NaN, but must be from 0 to 32"),
    ] {
        assert_eq!(Tree::open(&path, options).expect_err(expected).to_string(), expected);
    }
    assert!(!path.exists());

    let mut tree = simulated(tiny()).1;
    let mut other = simulated(tiny()).1;
    let error = tree.put(vec![0; Batch::MAX_KEY_BYTES + 1], "").expect_err("the key is too long");
    assert_eq!(error.to_string(), "a key has 65537 bytes, but the limit is 65536");
    tree.put(vec![0; Batch::MAX_KEY_BYTES], "")?;
    assert_eq!(tree.iter().count(), 1);
    assert!(matches!(tree.get_at(&other.snapshot(), "a"), Err(Error::Invalid(_))));
    assert!(matches!(
        tree.scan_at(&other.snapshot(), "a"..).collect::<Vec<_>>()[..],
        [Err(Error::Invalid(_))]
    ));
    Ok(())
}

#[test]
fn a_real_folder_is_locked_and_keeps_files_of_others() -> Outcome {
    let path = scratch("locked");
    let mut tree = Tree::open(&path, Options::default())?;
    let error = Tree::open(&path, tiny()).expect_err("the folder is locked").to_string();
    assert_snapshot!(redacted(&error), @"[dir]/locked: operation would block; the folder is locked, because its tree is already open");
    let others = ["notes.txt", "7.wal", "20240101.log", "000001.wal.copy"].map(|name| path.join(name));
    others.iter().for_each(|other| fs::write(other, "mine").expect("the folder is writable"));
    // This value is larger than the buffers of the log, of a table, and of a read.
    let large: Vec<u8> = (0..300_000).map(|index| (index % 251) as u8).collect();
    tree.write(Batch::new().put("large", &large).put("small", "1"))?;
    std::thread::spawn(move || tree.compact()).join().expect("a tree can move to another thread")?;
    let tree = Tree::open(&path, tiny())?;
    assert!(tree.get("large")? == Some(large) && tree.get("small")? == Some(b"1".into()));
    assert!(others.iter().all(|other| other.exists()));
    Ok(())
}
