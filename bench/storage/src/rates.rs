//! Runs equal puts, gets and scans on Synod's tree and on fjall.
use std::{path::Path, thread, time::Duration};

use fjall::{Database, Keyspace, KeyspaceCreateOptions, PersistMode};
use synod_storage::{Options, Tree};

use crate::{Outcome, cpu_seconds, key, scramble, value};

const PUTS_PER_SYNC: u64 = 1_000;
const GETS: u64 = 200_000;
const SHORT_SCANS: u64 = 10_000;

trait Store {
    fn put(&mut self, key: [u8; 16], value: [u8; 16]) -> Outcome;
    fn sync(&mut self) -> Outcome;
    /// Finishes the flushes and compactions that are due.
    fn settle(&mut self) -> Outcome;
    fn has(&self, key: [u8; 16], value: Option<&[u8]>) -> Outcome<bool>;
    /// Returns the bytes of the first `limit` keys and values from this key on.
    fn scan(&self, from: [u8; 16], limit: usize) -> Outcome<usize>;
}

impl Store for Tree {
    fn put(&mut self, key: [u8; 16], value: [u8; 16]) -> Outcome {
        Ok(Tree::put(self, key, value)?)
    }

    fn sync(&mut self) -> Outcome {
        Ok(Tree::sync(self)?)
    }

    fn settle(&mut self) -> Outcome {
        while self.work()? {}
        Ok(())
    }

    fn has(&self, key: [u8; 16], value: Option<&[u8]>) -> Outcome<bool> {
        Ok(self.get(key)?.as_deref() == value)
    }

    fn scan(&self, from: [u8; 16], limit: usize) -> Outcome<usize> {
        Tree::scan(self, from..)
            .take(limit)
            .map(|pair| Ok(pair.map(|(key, value)| key.len() + value.len())?))
            .sum()
    }
}

struct Fjall(Keyspace, Database);

impl Fjall {
    /// As in Synod's tree, the operating system gets each write at once, and nothing is compressed.
    fn open(path: &Path) -> Outcome<Fjall> {
        let database = Database::builder(path).open()?;
        Ok(Fjall(database.keyspace("bench", KeyspaceCreateOptions::default)?, database))
    }
}

impl Store for Fjall {
    fn put(&mut self, key: [u8; 16], value: [u8; 16]) -> Outcome {
        Ok(self.0.insert(key, value)?)
    }

    fn sync(&mut self) -> Outcome {
        Ok(self.1.persist(PersistMode::SyncData)?)
    }

    /// fjall works on other threads, so this waits until they have been idle twice in a row.
    fn settle(&mut self) -> Outcome {
        let mut idle = 0;
        while idle < 2 {
            thread::sleep(Duration::from_millis(250));
            idle =
                if self.0.sealed_memtable_count() + self.1.active_compactions() == 0 { idle + 1 } else { 0 };
        }
        Ok(())
    }

    fn has(&self, key: [u8; 16], value: Option<&[u8]>) -> Outcome<bool> {
        Ok(self.0.get(key)?.as_deref() == value)
    }

    fn scan(&self, from: [u8; 16], limit: usize) -> Outcome<usize> {
        let pairs = self.0.range(from..).take(limit).map(fjall::Guard::into_inner);
        pairs.map(|pair| Ok(pair.map(|(key, value)| key.len() + value.len())?)).sum()
    }
}

/// Each workload checks its answers, and returns how many operations it has done.
type Workload = fn(&mut dyn Store, u64) -> Outcome<u64>;

const WORKLOADS: [(&str, Workload); 5] = [
    ("put", |store, keys| {
        for number in 0..keys {
            store.put(key(number), value(number))?;
            if number % PUTS_PER_SYNC == PUTS_PER_SYNC - 1 {
                store.sync()?;
            }
        }
        store.settle().map(|()| keys)
    }),
    ("get", |store, keys| {
        for number in (0..GETS).map(|index| scramble(index) % keys) {
            assert!(store.has(key(number), Some(&value(number)))?);
        }
        Ok(GETS)
    }),
    ("get of a missing key", |store, keys| {
        for number in keys..keys + GETS {
            assert!(store.has(key(number), None)?);
        }
        Ok(GETS)
    }),
    ("scan of 100 keys", |store, keys| {
        for number in (0..SHORT_SCANS).map(|index| scramble(index) % keys) {
            assert!(store.scan(key(number), 100)? >= 32);
        }
        Ok(SHORT_SCANS)
    }),
    ("key of a full scan", |store, keys| {
        assert_eq!(store.scan([0; 16], usize::MAX)? as u64, 32 * keys);
        Ok(keys)
    }),
];

/// The two stores take turns with each workload, so that a change in the machine's speed affects both.
pub fn print(keys: u64) -> Outcome {
    let folder = tempfile::tempdir()?;
    let mut ours = Tree::open(folder.path().join("synod"), Options::default())?;
    let mut peer = Fjall::open(&folder.path().join("fjall"))?;
    println!("| {keys} keys, per CPU second | Synod | fjall | ratio |\n|---|--:|--:|--:|");
    for (name, workload) in WORKLOADS {
        let rate = |store: &mut dyn Store| -> Outcome<f64> {
            let mut count = 0;
            let seconds = cpu_seconds(|| workload(store, keys).map(|done| count = done))?;
            Ok(count as f64 / seconds)
        };
        let (ours, peer) = (rate(&mut ours)?, rate(&mut peer)?);
        println!("| {name} | {:.1} k | {:.1} k | {:.2} |", ours / 1e3, peer / 1e3, ours / peer);
    }
    Ok(())
}
