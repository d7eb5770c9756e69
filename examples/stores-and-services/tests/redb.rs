//! redb, unchanged, under the crash tester. An operation is a transaction that sets one key.
use std::{collections::BTreeMap, fmt, io, sync::Mutex};

use redb::{
    BackendError, Database, ReadableDatabase, ReadableTable, StorageBackend, TableDefinition, TableError,
};
use synod_storage_crash::{
    CrashTest, Durability, Error, Fault, File, Folder, Rng, SimFolder, Subject, Tester,
};

const TABLE: TableDefinition<u8, u64> = TableDefinition::new("numbers");

struct Backend(Mutex<Box<dyn File>>);

impl fmt::Debug for Backend {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("a simulated file")
    }
}

impl StorageBackend for Backend {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.0.lock().unwrap().read(0..usize::MAX)?.len() as u64)
    }

    fn read(&self, at: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let (file, at) = (self.0.lock().unwrap(), at as usize);
        Ok(io::Read::read_exact(&mut &*file.read(at..at + out.len())?, out)?)
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        Ok(self.0.lock().unwrap().cut(length as usize)?)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(self.0.lock().unwrap().sync()?)
    }

    fn write(&self, at: u64, bytes: &[u8]) -> Result<(), BackendError> {
        Ok(self.0.lock().unwrap().write(at as usize, bytes)?)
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
        let open = |name| {
            Ok::<_, Error>(Database::builder().create_with_backend(Backend(folder.open(name)?.into()))?)
        };
        // redb refuses a half-created file, so the file gets its name when it is whole.
        let is_new = !folder.names()?.contains(&"db".into());
        let db = if is_new {
            folder.open("new")?.cut(0)?;
            let db = open("new")?;
            folder.rename("new", "db")?;
            db
        } else {
            open("db")?
        };
        folder.sync()?;
        Ok(db)
    }

    fn run(
        &self,
        db: &mut Database,
        &(key, value): &(u8, u64),
        _: &Self::Model,
    ) -> Result<Durability, Error> {
        let transaction = db.begin_write()?;
        transaction.open_table(TABLE)?.insert(key, value)?;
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

/// This leaves out I/O errors. After a failed sync and a restart, redb trusts pages that are only in the cache, as most stores do.
#[test]
fn redb_keeps_each_commit() {
    let mut test = CrashTest::from(Tester { ops: 4, faults: vec![Fault::PowerFailure, Fault::Kill] });
    test.garbage = true;
    let report = test.check(&Redb, 0..3).unwrap();
    assert!(report.power_failures > 50, "{report:?}");
}
