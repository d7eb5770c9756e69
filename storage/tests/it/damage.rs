//! Damage gives an error with file and offset, and never an older value.
//!
//! The tree lives in a folder in memory. All of the sample is synced, so a power failure only copies it. A
//! log begins with two *marks* of 20 bytes, at the offsets 0 and 512, which say how far it was synced. A
//! table's block has a header of 16 bytes, which begins with its length.
use insta::assert_snapshot;
use synod_storage::{Error, Folder, Options, Tree};
use synod_storage_crash::SimFolder;
use synod_tests_child::portable;

use crate::support::{bytes_of, simulated, tiny};

const NEWEST: [(&str, Option<&str>); 4] =
    [("a", Some("new")), ("b", None), ("c", Some("new")), ("d", Some("old"))];

/// Each of the newest versions hides an older one. They lie in a table and in the log.
fn sample() -> Result<SimFolder, Error> {
    let (folder, mut tree) = simulated(Options { block_bytes: 10, ..tiny() });
    NEWEST.iter().try_for_each(|(key, _)| tree.put(key, "old"))?;
    tree.compact()?;
    tree.put("a", "new")?;
    tree.delete("b")?;
    tree.flush()?;
    tree.put("c", "new")?;
    tree.sync()?;
    drop(tree);
    folder.sync().expect("the folder works");
    for name in folder.names().expect("it lists") {
        folder.open(&name).and_then(|mut file| file.sync()).expect("the file works");
    }
    Ok(folder)
}

/// Reads all keys in every way, also after a compaction. Returns the errors, and panics at a wrong answer.
fn errors(folder: SimFolder) -> Vec<Error> {
    let mut tree = match Tree::open_in(folder, tiny()) {
        Ok(tree) => tree,
        Err(error) => return vec![error],
    };
    let mut errors = Vec::new();
    for _ in 0..2 {
        for (key, value) in NEWEST {
            errors.extend(tree.get(key).map(|found| assert_eq!(found, value.map(Vec::from), "{key}")).err());
        }
        let mut expected = NEWEST.iter().filter_map(|(key, value)| Some((*key, (*value)?)));
        let mut has_failed = false;
        for found in tree.iter() {
            assert!(!has_failed, "a scan ends after an error");
            has_failed = found.is_err();
            let check = |found| {
                assert_eq!(Some(found), expected.next().map(|(key, value)| (key.into(), value.into())))
            };
            errors.extend(found.map(check).err());
        }
        assert!(has_failed || expected.next().is_none(), "a scan has ended early");
        errors.extend(tree.compact().err().filter(|error| !matches!(error, Error::Failed)));
    }
    errors
}

/// Demands that every error names the file, and an offset that is not behind the damage. Returns whether
/// there was an error.
fn is_noticed(folder: SimFolder, name: &str, at: usize) -> bool {
    let errors = errors(folder);
    for error in &errors {
        let message = error.to_string();
        let offset = message
            .split_once(&format!("{name}, offset "))
            .and_then(|(_, rest)| rest.split(':').next()?.parse().ok());
        assert!(
            offset.is_some_and(|offset: usize| offset <= at || !name.ends_with(".table")),
            "{name}, byte {at}: {message}"
        );
    }
    !errors.is_empty()
}

#[test]
fn every_changed_byte_of_a_table_or_the_manifest_or_a_synced_batch_is_noticed() -> Result<(), Error> {
    let sample = sample()?;
    let names = sample.names().expect("it lists");
    assert_eq!(names.len(), 4, "{names:?}");
    assert!(errors(sample.after_power_failure(0)).is_empty());
    for name in names {
        let bytes = bytes_of(&sample, &name);
        let is_mark = |at: usize| name.ends_with(".wal") && at < 1024;
        for at in (0..bytes.len()).filter(|&at| !is_mark(at) || at % 512 < 21) {
            let copy = sample.after_power_failure(0);
            copy.open(&name)
                .and_then(|mut file| file.write(at, &[bytes[at] ^ (1 << (at % 8))]))
                .expect("the copy works");
            // A log has two marks, so one of them may be damaged.
            assert_eq!(is_noticed(copy, &name, at), !is_mark(at), "{name}, byte {at}");
        }
    }
    Ok(())
}

#[test]
fn a_missing_or_shortened_file_is_noticed() -> Result<(), Error> {
    let sample = sample()?;
    for name in sample.names().expect("it lists") {
        let length = bytes_of(&sample, &name).len();
        for cut in [None, Some(0), Some(10), Some(length / 2), Some(length - 1)] {
            let copy = sample.after_power_failure(0);
            match cut {
                None => copy.remove(&name),
                Some(at) => copy.open(&name).and_then(|mut file| file.cut(at)),
            }
            .expect("the copy works");
            let before = copy.names().expect("it lists");
            assert!(is_noticed(copy.clone(), &name, length), "{name}, cut at {cut:?}");
            assert_eq!(copy.names().expect("it lists"), before, "a refused folder stays as it is");
        }
    }
    Ok(())
}

#[test]
fn a_table_in_the_place_of_another_is_noticed() -> Result<(), Error> {
    let (folder, mut tree) = simulated(tiny());
    for value in ["old", "new"] {
        tree.put("a", value)?;
        tree.flush()?;
    }
    drop(tree);
    let old = bytes_of(&folder, "000003.table");
    let new = bytes_of(&folder, "000005.table");
    // Only the first block is replaced, so that the index stays sound.
    let block = 16 + usize::from(old[0]);
    assert_eq!(old[0], new[0]);
    folder.open("000005.table").and_then(|mut file| file.write(0, &old[..block])).expect("the folder works");
    let error = Tree::open_in(folder, tiny())?.get("a").expect_err("the block is another table's");
    assert_snapshot!(portable(&error.to_string()), @"simulated/000005.table, offset 0: a block is damaged; restore the folder from a backup");
    Ok(())
}

#[test]
#[cfg(unix)]
fn nothing_is_called_durable_in_a_folder_that_was_deleted_or_replaced() -> Result<(), Error> {
    for is_replaced in [false, true] {
        for make_durable in [Tree::sync, Tree::flush] {
            let path = crate::support::scratch("deleted");
            let mut tree = Tree::open(&path, tiny())?;
            std::fs::remove_dir_all(&path).expect("it is there");
            if is_replaced {
                Tree::open(&path, tiny())?;
            }

            tree.put("a", "lost")?;
            let error = make_durable(&mut tree).expect_err("the folder is gone");
            assert!(error.to_string().contains("deleted or replaced"), "{error}");
            assert!(matches!(tree.put("b", "lost"), Err(Error::Failed)));
        }
    }
    Ok(())
}
