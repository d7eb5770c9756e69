//! `tests/format-1` is a folder of format 1. Every release must open it, so its files never change.
use std::{fs, path::Path};

use insta::assert_snapshot;
use synod_storage::{Batch, Error, FORMAT, Filters, Folder, Options, Tree};
use synod_storage_crash::SimFolder;
use synod_tests_child::portable;

use crate::support::{bytes_of, format_scan, simulated};

const OPTIONS: Options = Options {
    memtable_bytes: 40,
    table_bytes: 60,
    block_bytes: 24,
    compaction: synod_storage::Compaction::Levelled,
    size_ratio: 10,
    filters: Filters::Equal,
    bits_per_key: 10.0,
};

fn sample() -> SimFolder {
    let folder = SimFolder::default();
    for file in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/format-1"))
        .expect("the sample is there")
    {
        let file = file.expect("the sample can be listed");
        let bytes = fs::read(file.path()).expect("the sample can be read");
        folder
            .open(&file.file_name().to_string_lossy())
            .and_then(|mut copy| copy.write(0, &bytes))
            .expect("the copy works");
    }
    folder
}

#[test]
fn the_sample_of_format_1_opens() -> Result<(), Error> {
    let tree = Tree::open_in(sample(), Options::default())?;
    let long = "x".repeat(130);
    assert_eq!(
        format_scan(tree.iter()),
        format!("apple=green cherry=red date=dried and sweet fig= grape={long}")
    );
    for pair in tree.iter() {
        let (key, value) = pair?;
        assert_eq!(tree.get(key)?, Some(value), "the stored filters know the key");
    }
    Ok(())
}

/// The sample has two levels, a key with two versions, a tombstone, a sealed log and an open one.
#[test]
fn this_release_writes_the_bytes_of_the_sample() -> Result<(), Error> {
    let (folder, mut tree) = simulated(OPTIONS);
    tree.write(
        Batch::new()
            .put("apple", "red")
            .put("banana", "yellow")
            .put("cherry", "red")
            .put("grape", "x".repeat(130)),
    )?;
    let _snapshot = tree.snapshot();
    tree.write(Batch::new().put("apple", "green").put("lemon", "sour"))?;
    tree.compact()?;
    tree.delete("banana")?;
    tree.flush()?;
    tree.write(Batch::new().put("date", "dried and sweet").put("elder", "black berries"))?;
    tree.write(Batch::new().delete("elder").delete("lemon").put("fig", ""))?;
    tree.sync()?;
    let sample = sample();
    assert_eq!(FORMAT, 1, "a new format needs a new sample, and the old one must still open");
    assert_eq!(folder.names().expect("it lists"), sample.names().expect("it lists"));
    for name in folder.names().expect("it lists") {
        assert_eq!(bytes_of(&folder, &name), bytes_of(&sample, &name), "{name}");
    }
    Ok(())
}

#[test]
fn a_later_format_is_refused() {
    let folder = sample();
    folder.open("manifest").and_then(|mut file| file.write(8, &[2])).expect("the copy works");
    let error = Tree::open_in(folder, OPTIONS).expect_err("the format is unknown").to_string();
    assert_snapshot!(portable(&error), @"simulated/manifest, offset 8: the folder has format 2, and this release reads format 1; open it with the release that wrote it");
}
