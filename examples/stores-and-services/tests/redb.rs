//! redb, unchanged, under the crash tester. An operation is a transaction that sets one key.
use std::{collections::BTreeMap, io::Read};

use redb::{BackendError, Database, ReadableDatabase, ReadableTable, TableDefinition, TableError};
use synod_storage_crash::{CrashTest, Durability, Error, Fault, Folder, Rng, SimFolder, Subject, Tester};

const TABLE: TableDefinition<u8, u64> = TableDefinition::new("numbers");

#[derive(Debug)]
struct Backend(SimFolder);

impl redb::StorageBackend for Backend {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.0.open("db")?.read(0..usize::MAX)?.len() as u64)
    }

    fn read(&self, at: u64, out: &mut [u8]) -> Result<(), BackendError> {
        Ok((&*self.0.open("db")?.read(at as usize..at as usize + out.len())?).read_exact(out)?)
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        Ok(self.0.open("db")?.cut(length as usize)?)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(self.0.open("db")?.sync()?)
    }

    fn write(&self, at: u64, bytes: &[u8]) -> Result<(), BackendError> {
        Ok(self.0.open("db")?.write(at as usize, bytes)?)
    }
}

struct Redb;

impl Subject for Redb {
    type Store = Database;
    type Op = (u8, u64);
    type Model = BTreeMap<u8, u64>;

    fn generate(&self, rng: &mut Rng) -> (u8, u64) {
        (rng.below(4) as u8, rng.below(1_000) as u64)
    }

    fn update(&self, model: &mut Self::Model, &(key, value): &(u8, u64)) {
        model.insert(key, value);
    }

    fn open(&self, folder: SimFolder) -> Result<Database, Error> {
        // redb refuses a half-created file, so a second file says that the creation has ended.
        if !folder.names()?.contains(&"created".into()) {
            folder.open("db")?.cut(0)?;
        }
        let db = Database::builder().create_with_backend(Backend(folder.clone()))?;
        folder.sync()?;
        folder.open("created").and_then(|_| folder.sync())?;
        Ok(db)
    }

    fn run(&self, db: &mut Database, op: &(u8, u64), _: &Self::Model) -> Result<Durability, Error> {
        let transaction = db.begin_write()?;
        transaction.open_table(TABLE)?.insert(op.0, op.1)?;
        transaction.commit()?;
        Ok(Durability::Synced)
    }

    fn read(&self, db: &mut Database) -> Result<Self::Model, Error> {
        match db.begin_read()?.open_table(TABLE) {
            Err(TableError::TableDoesNotExist(_)) => Ok(BTreeMap::new()),
            table => table?.iter()?.map(|pair| Ok(pair.map(|(k, v)| (k.value(), v.value()))?)).collect(),
        }
    }
}

#[test]
fn redb_survives_power_failures_kills_garbage_and_a_full_disk() {
    let mut test = CrashTest::from(Tester { ops: 6, faults: vec![Fault::PowerFailure, Fault::Kill] });
    (test.garbage, test.full_disk) = (true, true);
    println!("{:?}", test.check(&Redb, 0..3).unwrap());
}

/// redb assumes that a sync makes all earlier writes durable, and that does not hold for the pages of a
/// failed sync.
#[test]
fn redb_trusts_pages_that_a_failed_sync_has_left_in_the_cache() {
    let failure = Tester { ops: 3, faults: vec![Fault::IoError] }.check(&Redb, 0..30).unwrap_err();
    println!("{failure}");
    assert!(failure.story[0].ends_with("an I/O error hits: sync db"));
}
