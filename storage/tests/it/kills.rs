//! A real process writes to real files, and is killed.
use std::{
    env,
    io::{self, Read, Write},
    os::unix::process::ExitStatusExt,
    path::Path,
    process::Stdio,
    time::Duration,
};

use synod_runtime_log::Forgetful;
use synod_storage::{Batch, Error, Options, OsFolder, Tree};
use synod_tests_child::Program;

use crate::support::{scratch, tiny};

const TEST: &str = "kills::killing_a_process_loses_no_synced_write";
const FOLDER: &str = "SYNOD_TEST_FOLDER";
const FORGETS: &str = "SYNOD_TEST_FORGETS";
const KEYS: u64 = 50;

fn options() -> Options {
    Options { memtable_bytes: 150, table_bytes: 600, block_bytes: 200, ..tiny() }
}

fn count(tree: &Tree) -> Result<u64, Error> {
    Ok(tree
        .get("count")?
        .map_or(0, |bytes| u64::from_be_bytes(bytes.try_into().expect("a count has 8 bytes"))))
}

/// Batch n sets the count and key n to n, and deletes the key of 50 batches before.
fn write_batches(path: &Path) -> Result<(), Error> {
    let folder = OsFolder::open(path).expect("the folder is free");
    // The operating system keeps the unsynced writes of a killed process. `Forgetful` loses them, as a power
    // failure would.
    let mut tree = match env::var(FORGETS).as_deref() {
        Ok("true") => Tree::open_in(Forgetful { folder, pause: Duration::ZERO }, options())?,
        _ => Tree::open_in(folder, options())?,
    };
    let first = count(&tree)? + 1;
    for number in first..first + 500 {
        let bytes = number.to_be_bytes();
        tree.write(
            Batch::new()
                .put("count", bytes)
                .put(bytes, bytes)
                .delete(number.wrapping_sub(KEYS).to_be_bytes()),
        )?;
        if !number.is_multiple_of(3) {
            tree.sync()?;
            io::stderr().write_all(format!("synced {number}\n").as_bytes()).expect("the parent listens");
        }
    }
    // A child that has outrun its parent waits here for the signal.
    io::stdin().read_to_end(&mut Vec::new()).expect("the parent holds the pipe");
    Ok(())
}

#[test]
#[ignore = "slow"]
fn killing_a_process_loses_no_synced_write() -> Result<(), Error> {
    if let Some(path) = env::var_os(FOLDER) {
        return write_batches(Path::new(&path));
    }
    let path = scratch("kills");
    let mut recovered = 0;
    let kills = env::var("SYNOD_KILLS").map_or(14, |it| it.parse().expect("SYNOD_KILLS is a number"));
    for round in 0..kills {
        let mut program = Program::test(TEST);
        let mut child = program
            .env(FOLDER, &path)
            .env(FORGETS, (round % 2 == 1).to_string())
            .stdin(Stdio::piped())
            .start();
        let awaited = (recovered + 1 + round % 7..)
            .find(|number: &u64| !number.is_multiple_of(3))
            .expect("most batches are synced");
        assert!(child.says(&format!("synced {awaited}\n")), "{}", child.log());
        child.signal(&["KILL"]);
        let output = child.output();
        assert_eq!(output.status.signal(), Some(9), "{output:?}");
        let printed = String::from_utf8_lossy(&output.stderr);
        let synced = printed
            .lines()
            .filter_map(|line| line.strip_prefix("synced ")?.parse().ok())
            .max()
            .unwrap_or(awaited);

        let tree = Tree::open(&path, options())?;
        recovered = count(&tree)?;
        assert!(
            recovered >= synced,
            "round {round}: batch {synced} was synced, and the last one is {recovered}"
        );
        let expected =
            (recovered.saturating_sub(KEYS) + 1..=recovered).map(|number| number.to_be_bytes().to_vec());
        let found: Vec<_> = tree.scan(.."count").collect::<Result<_, _>>()?;
        assert_eq!(found, expected.map(|bytes| (bytes.clone(), bytes)).collect::<Vec<_>>(), "round {round}");
    }
    println!("{kills} kills in {recovered} batches");
    Ok(())
}
