//! The crash tester drives the tree, with a `BTreeMap` as the model.
use std::{collections::BTreeMap, env, fmt, ops::Bound};

use synod_storage::{Batch, Compaction, Filters, Options, Scan, Snapshot, Tree};
use synod_storage_crash::{Durability, Error, Fault, Report, Rng, SimFolder, Subject, Tester};

const KEYS: u8 = 6;

/// A value repeats one byte. Long values span sectors, so that a power failure can tear them.
#[derive(Clone, Copy, PartialEq)]
struct Value {
    byte: u8,
    length: usize,
}

impl fmt::Debug for Value {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}x{}", self.length, self.byte)
    }
}

impl Value {
    fn bytes(self) -> Vec<u8> {
        vec![self.byte; self.length]
    }
}

type Model = BTreeMap<u8, Value>;

#[derive(Clone, Debug)]
enum Op {
    Write {
        changes: Vec<(u8, Option<Value>)>,
        sync: bool,
    },
    Sync,
    Work,
    Flush,
    Compact,
    Reopen,
    Snapshot,
    DropSnapshot,
    /// Gets each key and scans these bounds, in the tree and in each snapshot.
    Read(Bound<[u8; 1]>, Bound<[u8; 1]>),
}

struct Store {
    folder: SimFolder,
    tree: Option<Tree>,
    snapshots: Vec<(Snapshot, Model)>,
}

struct Lsm(Options);

impl Lsm {
    /// A memtable holds two or three values, and a table one to three.
    fn of_seed(seed: u64) -> Lsm {
        let mut rng = Rng::new(!seed);
        Lsm(Options {
            memtable_bytes: [200, 500][rng.below(2)],
            table_bytes: [1, 400][rng.below(2)],
            block_bytes: [1, 300][rng.below(2)],
            compaction: if seed % 3 == 2 { Compaction::Tiered } else { Compaction::Levelled },
            size_ratio: 2 + rng.below(3) / 2,
            filters: [Filters::Equal, Filters::Monkey][rng.below(2)],
            bits_per_key: [0.0, 10.0][rng.below(2)],
        })
    }
}

impl Subject for Lsm {
    type Store = Store;
    type Op = Op;
    type Model = Model;

    fn generate(&self, rng: &mut Rng) -> Op {
        let key = |rng: &mut Rng| rng.below(KEYS.into()) as u8;
        let change = |rng: &mut Rng| {
            let value = Value { byte: 1 + rng.below(255) as u8, length: [1, 90, 200, 550][rng.below(4)] };
            (key(rng), (rng.below(3) > 0).then_some(value))
        };
        let bound = |rng: &mut Rng| {
            [Bound::Included([key(rng)]), Bound::Excluded([key(rng)]), Bound::Unbounded][rng.below(3)]
        };
        match rng.below(40) {
            0..24 => Op::Write {
                changes: (0..=rng.below(3)).map(|_| change(rng)).collect(),
                sync: rng.below(3) == 0,
            },
            24..26 => Op::Sync,
            26..28 => Op::Work,
            28 => Op::Flush,
            29 => [Op::Compact, Op::Reopen][rng.below(2)].clone(),
            30..33 => Op::Snapshot,
            33..35 => Op::DropSnapshot,
            _ => Op::Read(bound(rng), bound(rng)),
        }
    }

    fn update(&self, model: &mut Model, op: &Op) {
        let Op::Write { changes, .. } = op else { return };
        for &(key, value) in changes {
            match value {
                Some(value) => model.insert(key, value),
                None => model.remove(&key),
            };
        }
    }

    fn open(&self, folder: SimFolder) -> Result<Store, Error> {
        Ok(Store {
            tree: Some(Tree::open_in(folder.clone(), self.0.clone())?),
            folder,
            snapshots: Vec::new(),
        })
    }

    fn run(&self, store: &mut Store, op: &Op, model: &Model) -> Result<Durability, Error> {
        let tree = store.tree.as_mut().ok_or(Error::Store("the tree is closed".into()))?;
        match op {
            Op::Write { changes, sync } => {
                let mut batch = Batch::new();
                for (key, value) in changes {
                    match value {
                        Some(value) => batch.put([*key], value.bytes()),
                        None => batch.delete([*key]),
                    };
                }
                tree.write(&batch)?;
                if *sync {
                    tree.sync()?;
                }
            }
            Op::Sync => tree.sync()?,
            Op::Work => _ = tree.work()?,
            Op::Flush => tree.flush()?,
            Op::Compact => tree.compact()?,
            Op::Reopen => {
                store.tree = None;
                *store = self.open(store.folder.clone())?;
            }
            Op::Snapshot => store.snapshots.push((tree.snapshot(), model.clone())),
            Op::DropSnapshot => _ = store.snapshots.drain(..store.snapshots.len().div_ceil(2)),
            &Op::Read(start, end) => {
                compare(model, (start, end), tree.scan((start, end)), &|key| tree.get([key]))?;
                for (at, model) in &store.snapshots {
                    compare(model, (start, end), tree.scan_at(at, (start, end)), &|key| {
                        tree.get_at(at, [key])
                    })?;
                }
            }
        }
        Ok(match op {
            Op::Write { sync: true, .. } | Op::Sync | Op::Flush | Op::Compact | Op::Reopen => {
                Durability::Synced
            }
            _ => Durability::Unsynced,
        })
    }

    fn read(&self, store: &mut Store) -> Result<Model, Error> {
        collect(store.tree.as_ref().ok_or(Error::Store("the tree is closed".into()))?.iter())
    }
}

fn decode(bytes: &[u8]) -> Result<Value, Error> {
    let value = Value { byte: bytes.first().copied().unwrap_or(0), length: bytes.len() };
    if value.bytes() == bytes {
        Ok(value)
    } else {
        Err(Error::Wrong(format!("nobody has written {bytes:?}")))
    }
}

fn collect(scan: Scan<'_>) -> Result<Model, Error> {
    let mut model = Model::new();
    for pair in scan {
        let (key, value) = pair?;
        assert!(
            key.len() == 1 && model.last_key_value().is_none_or(|(last, _)| *last < key[0]),
            "{key:?} after {model:?}"
        );
        model.insert(key[0], decode(&value)?);
    }
    Ok(model)
}

type Get<'a> = &'a dyn Fn(u8) -> Result<Option<Vec<u8>>, synod_storage::Error>;

fn compare(
    model: &Model,
    range: (Bound<[u8; 1]>, Bound<[u8; 1]>),
    scan: Scan<'_>,
    get: Get<'_>,
) -> Result<(), Error> {
    for key in 0..KEYS {
        let found = get(key)?.map(|bytes| decode(&bytes)).transpose()?;
        let expected = model.get(&key).copied();
        if found != expected {
            return Err(Error::Wrong(format!("a get of {key} gives {found:?} instead of {expected:?}")));
        }
    }
    let found = collect(scan)?;
    let mut expected = model.clone();
    expected.retain(|key, _| std::ops::RangeBounds::contains(&range, &[*key]));
    if found == expected {
        Ok(())
    } else {
        Err(Error::Wrong(format!("a scan gives {found:?} instead of {expected:?}")))
    }
}

/// Runs the default number of seeds, or the range in `SYNOD_CRASH_SEEDS`. Each seed has its own options.
fn check(tester: Tester, default_seeds: u64) -> Report {
    let seeds = env::var("SYNOD_CRASH_SEEDS").map_or(0..default_seeds, |range| {
        let ends = range.split_once("..").and_then(|(start, end)| start.parse().ok().zip(end.parse().ok()));
        ends.map(|(start, end)| start..end).expect("SYNOD_CRASH_SEEDS is a range, such as 0..2000")
    });
    let mut sum = Report::default();
    for seed in seeds.clone() {
        let lsm = Lsm::of_seed(seed);
        let report =
            tester.check(&lsm, seed..seed + 1).unwrap_or_else(|failure| panic!("{failure}\n{:?}", lsm.0));
        sum.power_failures += report.power_failures;
        sum.kills += report.kills;
        sum.io_errors += report.io_errors;
        sum.in_recovery += report.in_recovery;
    }
    println!("seeds {seeds:?} of {tester:?}: {sum:?}");
    sum
}

fn with(fault: Fault) -> Tester {
    Tester { faults: vec![fault], ..Tester::default() }
}

#[test]
#[ignore = "slow"]
fn a_power_failure_at_any_operation_leaves_a_prefix_with_all_synced_batches() {
    let report = check(with(Fault::PowerFailure), 3);
    assert!(report.power_failures > 150 && report.in_recovery > 10 * report.power_failures, "{report:?}");
}

#[test]
#[ignore = "slow"]
fn a_kill_at_any_operation_leaves_a_state_that_a_power_failure_keeps() {
    assert!(check(with(Fault::Kill), 7).kills > 350);
    // A kill while the tree is created needs a rare loss afterwards, and a seed without operations is cheap.
    check(Tester { ops: 0, ..with(Fault::Kill) }, 100);
}

#[test]
#[ignore = "slow"]
fn an_io_error_at_any_operation_loses_no_synced_batch_and_gives_no_wrong_answer() {
    assert!(check(with(Fault::IoError), 3).io_errors > 200);
}

/// Long workloads reach the deep levels, with snapshots and tombstones.
#[test]
#[ignore = "slow"]
fn flushes_and_compactions_change_no_answer() {
    check(Tester { ops: 150, faults: Vec::new() }, 24);
}

#[test]
fn the_tree_opens_after_its_compaction_has_filled_the_disk() {
    use synod_storage::Folder;
    let folder = SimFolder::default();
    let options = Options { memtable_bytes: 8 << 10, table_bytes: 8 << 10, ..Options::default() };
    let mut tree = Tree::open_in(folder.clone(), options.clone()).unwrap();
    (0..500_u32).for_each(|key| tree.put(key.wrapping_mul(2_654_435_761).to_be_bytes(), [7; 100]).unwrap());
    tree.flush().unwrap();
    let length = |name: &String| folder.open(name).unwrap().read(0..usize::MAX).unwrap().len();
    folder.set_capacity(Some(folder.names().unwrap().iter().map(length).sum::<usize>() * 17 / 10));
    tree.compact().expect_err("the disk has no room for a second copy");
    drop(tree);
    assert_eq!(Tree::open_in(folder, options).unwrap().iter().count(), 500);
}
