//! Opens a tree: reads the manifest, replays the logs into a table, and starts a new log.
//!
//! Recovery changes no file that the old manifest names, so a crash during recovery loses nothing. It also
//! never trusts an old log to become durable, because a failed sync may have left the log's bytes only in the
//! cache.
use std::path::Path;

use crate::{
    Folder, Options, OsFolder, Tree,
    compaction::{Job, Levels},
    error::Error,
    files::{self, Files, LOG, TABLE},
    manifest::{MANIFEST, Manifest},
    memtable::Memtable,
    table::{Run, Table},
    wal::{self, Wal},
};

impl Tree {
    /// Opens the tree in a folder of the operating system, or creates both. The folder stays locked until the
    /// tree is dropped.
    ///
    /// # Errors
    /// An option is out of range, or the folder is locked, damaged, of another format, or not writable.
    pub fn open(path: impl AsRef<Path>, options: Options) -> Result<Tree, Error> {
        let path = path.as_ref();
        options.check()?;
        Tree::open_in(
            OsFolder::open(path).map_err(|source| Error::Io { path: path.into(), source })?,
            options,
        )
    }

    /// Opens or creates a tree in any folder, such as the crash tester's. All that the tree has recovered is
    /// durable.
    ///
    /// # Errors
    /// An option is out of range, or the folder is damaged, of another format, or not writable.
    pub fn open_in(folder: impl Folder + 'static, options: Options) -> Result<Tree, Error> {
        recover(Files::new(Box::new(folder)), options)
    }
}

fn recover(mut files: Files, options: Options) -> Result<Tree, Error> {
    options.check()?;
    let names = files.names()?;
    let last_number = names.iter().filter_map(|name| files::number(name)).max();
    files.last_number = last_number.unwrap_or(0);
    let mut manifest = Manifest::default();
    if last_number.is_some() || names.iter().any(|name| name == MANIFEST) {
        manifest = Manifest::read(&files.open_existing(MANIFEST, &names)?)?;
    }
    // An empty manifest is durable before the first log is created, so logs or tables without a manifest
    // always mean damage. If the empty one is already there, a killed process may have left its name
    // unsynced.
    if manifest.logs.is_empty() {
        manifest.commit(&files)?;
    }

    let mut levels = Levels { runs: Vec::new(), options, bytes_written: 0 };
    for &(level, ref ids) in &manifest.runs {
        let mut tables = Vec::new();
        for &id in ids {
            tables.push(Table::open(files.open_existing(&files::name(id.number, TABLE), &names)?, id)?);
        }
        levels.runs.push(Run { level, tables });
    }

    let (mut memtable, mut next_sequence) = (Memtable::default(), 0);
    for (index, &id) in manifest.logs.iter().enumerate() {
        // A log must reach its successor, or the history would have a hole.
        let required = manifest.logs.get(index + 1).map_or(0, |next| next.first_sequence);
        let file = files.open_existing(&files::name(id.number, LOG), &names)?;
        next_sequence = wal::replay(&file, id, required, &mut memtable)?;
    }
    // A damaged tree has failed by now, and keeps all its files for a repair.
    manifest.make_room(&files, &names)?;
    levels.merge(&mut files, &Job::FLUSH, Some(&memtable), &[])?;

    let wal = Wal::create(&mut files, next_sequence)?;
    let tree = Tree::new(files, levels, wal);
    tree.commit()?;
    Ok(tree)
}
