//! A list of entries in a log and a snapshot. Both files hold records: a mark, the entry's index, its length,
//! a checksum, and its bytes.
use synod_storage_crash::{Durability, Error, File, Folder, Rng, SimFolder, Subject};

pub(crate) const BUGS: &str = "log-not-synced creation-not-synced rename-before-sync rename-not-synced no-checksum \
    garbage-refused torn-tail-refused append-after-torn-tail stale-tail append-after-short-write replayed-twice \
    sync-retried cache-trusted";
const MARK: u8 = 0xa5;

/// The store with the bug of this name. Any other name gives the correct store.
pub(crate) struct Log<'a>(pub(crate) &'a str);

/// An entry is a byte and the number of its repetitions.
type Entry = (u8, u16);

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Op {
    Append(Entry, Durability),
    Snapshot,
}

pub(crate) struct Open {
    folder: SimFolder,
    log: Box<dyn File>,
    end: usize,
    entries: Vec<Entry>,
    has_failed: bool,
}

impl Subject for Log<'_> {
    type Store = Open;
    type Op = Op;
    type Model = Vec<Entry>;

    fn generate(&self, rng: &mut Rng) -> Op {
        let entry = (1 + rng.below(99) as u8, [20, 300, 900][rng.below(3)]);
        let durability = [Durability::Synced, Durability::Unsynced][rng.below(2)];
        if rng.below(6) == 0 { Op::Snapshot } else { Op::Append(entry, durability) }
    }

    fn update(&self, model: &mut Vec<Entry>, op: &Op) {
        if let Op::Append(entry, _) = op {
            model.push(*entry);
        }
    }

    fn open(&self, folder: SimFolder) -> Result<Open, Error> {
        let mut log = folder.open("log")?;
        let mut entries = Vec::new();
        self.replay(&folder.open("snapshot")?.read(0..usize::MAX)?, &mut entries)?;
        let bytes = log.read(0..usize::MAX)?.into_owned();
        let whole = self.replay(&bytes, &mut entries)?;
        let end = if self.0 == "append-after-torn-tail" { bytes.len() } else { whole };
        // A failed sync may have left these records only in the cache, and only a new write makes them dirty
        // again.
        self.unless("cache-trusted", || log.write(0, &bytes[..end]))?;
        self.unless("stale-tail", || log.cut(end))?;
        log.sync()?;
        self.unless("creation-not-synced", || folder.sync())?;
        Ok(Open { folder, log, end, entries, has_failed: false })
    }

    fn run(&self, store: &mut Open, op: &Op, _: &Vec<Entry>) -> Result<Durability, Error> {
        if std::mem::replace(&mut store.has_failed, true) {
            return Err(Error::Store("only recovery knows what a failed operation has left".into()));
        }
        let durability = match *op {
            Op::Append(entry, durability) => self.append(store, entry, durability).map(|()| durability)?,
            Op::Snapshot => self.snapshot(store).map(|()| Durability::Synced)?,
        };
        store.has_failed = false;
        Ok(durability)
    }

    fn read(&self, store: &mut Open) -> Result<Vec<Entry>, Error> {
        Ok(store.entries.clone())
    }
}

impl Log<'_> {
    fn append(&self, store: &mut Open, entry: Entry, durability: Durability) -> std::io::Result<()> {
        let bytes = record((store.entries.len(), &entry));
        let written = store.log.write(store.end, &bytes);
        if written.is_err() && self.0 == "append-after-short-write" {
            store.end = store.log.read(0..usize::MAX)?.len();
            store.has_failed = false;
        }
        written?;
        if durability == Durability::Synced {
            let synced = self.unless("log-not-synced", || store.log.sync());
            synced.or_else(|error| if self.0 == "sync-retried" { store.log.sync() } else { Err(error) })?;
        }
        store.end += bytes.len();
        store.entries.push(entry);
        Ok(())
    }

    fn snapshot(&self, store: &mut Open) -> std::io::Result<()> {
        let mut file = store.folder.open("snapshot.new")?;
        file.cut(0)?;
        file.write(0, &store.entries.iter().enumerate().map(record).collect::<Vec<_>>().concat())?;
        self.unless("rename-before-sync", || file.sync())?;
        store.folder.rename("snapshot.new", "snapshot")?;
        file.sync()?;
        self.unless("rename-not-synced", || store.folder.sync())?;
        store.end = 0;
        store.log.cut(0)?;
        store.log.sync()
    }

    /// Adds the new entries of a file, and returns the offset at which its whole records end.
    fn replay(&self, bytes: &[u8], entries: &mut Vec<Entry>) -> Result<usize, Error> {
        let mut end = 0;
        while let [MARK, index, high, low, a, b, c, d, ref rest @ ..] = bytes[end..] {
            let length = u16::from_be_bytes([high, low]);
            let sum = [a, b, c, d];
            let is_whole = |body: &&[u8]| self.0 == "no-checksum" || checksum(index, body) == sum;
            let Some(body) = rest.get(..length.into()).filter(is_whole) else { break };
            if usize::from(index) >= entries.len() || self.0 == "replayed-twice" {
                entries.push((body.iter().copied().min().unwrap_or(0), length));
            }
            end += 8 + body.len();
        }
        match (self.0, bytes.get(end)) {
            ("torn-tail-refused", Some(&MARK)) => Err(Error::Store(format!("a broken record at {end}"))),
            ("garbage-refused", Some(1..MARK)) => Err(Error::Store(format!("no record at {end}"))),
            _ => Ok(end),
        }
    }

    /// Takes a step that the store with this bug leaves out.
    fn unless(&self, bug: &str, step: impl FnOnce() -> std::io::Result<()>) -> std::io::Result<()> {
        if self.0 == bug { Ok(()) } else { step() }
    }
}

fn record((index, &(byte, length)): (usize, &Entry)) -> Vec<u8> {
    let body = vec![byte; length.into()];
    [&[MARK, index as u8][..], &length.to_be_bytes(), &checksum(index as u8, &body), &body].concat()
}

fn checksum(index: u8, body: &[u8]) -> [u8; 4] {
    body.iter()
        .fold(u32::from(index) + 1, |sum, byte| (sum ^ u32::from(*byte)).wrapping_mul(0x0100_0193))
        .to_be_bytes()
}
