//! The manifest lists the logs and tables that make up the tree. Replacing it is the only way in which that
//! list changes.
//!
//! The log is synced when the caller asks, and before the next log begins. To change the set of files, the
//! tree syncs the new file, `manifest.new` and the folder. It then renames `manifest.new` to `manifest`,
//! syncs the folder again, and removes the old files.
use std::collections::BTreeSet;

use synod_runtime_log::frame;

use crate::{
    codec::{Reader, put_number},
    error::{Error, Result},
    files::{self, Files, NamedFile},
    table::{Run, TableId},
    wal::LogId,
};

/// The version of the folder's format. The crate's README describes it.
pub const FORMAT: u32 = 1;

pub(crate) const MANIFEST: &str = "manifest";
const ASIDE: &str = "manifest.new";
const MAGIC: &[u8; 8] = b"synodlsm";
/// The magic and the format come before the frame.
const FRAME: usize = 12;
/// Sizes at least double from level to level, so no tree has more levels than this.
const MAX_LEVEL: usize = 64;

#[derive(Default)]
pub(crate) struct Manifest {
    /// The oldest log comes first.
    pub(crate) logs: Vec<LogId>,
    /// The level and the tables of each run. The newest run comes first.
    pub(crate) runs: Vec<(usize, Vec<TableId>)>,
}

impl Manifest {
    pub(crate) fn of(logs: Vec<LogId>, runs: &[Run]) -> Manifest {
        let ids = |run: &Run| run.tables.iter().map(|table| table.id).collect();
        Manifest { logs, runs: runs.iter().map(|run| (run.level, ids(run))).collect() }
    }

    /// Replaces the manifest, and removes the files that it no longer names. The bytes of all its files must
    /// be durable.
    pub(crate) fn commit(&self, files: &Files) -> Result<()> {
        let mut aside = files.open(ASIDE)?;
        aside.change(|file| file.cut(0))?;
        aside.write(0, &self.encode())?;
        aside.sync()?;
        // The names of new tables and logs must be durable before a manifest refers to them.
        files.sync()?;
        files.rename(ASIDE, MANIFEST)?;
        // The old manifest can come back until this sync ends, and it needs its files.
        files.sync()?;
        self.remove_unused(files)
    }

    /// Removes what a failed flush, compaction or recovery has left behind. Those files may be what fills the
    /// disk.
    pub(crate) fn make_room(&self, files: &Files, names: &[String]) -> Result<()> {
        if self.unused(names).next().is_none() {
            return Ok(());
        }
        // A killed process may have left this manifest's name unsynced, and the manifest before it needs its
        // files.
        files.sync()?;
        self.remove_unused(files)
    }

    fn remove_unused(&self, files: &Files) -> Result<()> {
        self.unused(&files.names()?).try_for_each(|name| files.remove(name))
    }

    fn unused<'a>(&self, names: &'a [String]) -> impl Iterator<Item = &'a String> {
        let tables = self.runs.iter().flat_map(|(_, tables)| tables).map(|table| table.number);
        let used: BTreeSet<u64> = tables.chain(self.logs.iter().map(|log| log.number)).collect();
        names.iter().filter(move |name| files::number(name).is_some_and(|number| !used.contains(&number)))
    }

    fn encode(&self) -> Vec<u8> {
        let mut numbers = vec![self.logs.len() as u64];
        numbers.extend(self.logs.iter().flat_map(|log| [log.number, log.first_sequence]));
        for (level, tables) in &self.runs {
            numbers.extend([*level as u64, tables.len() as u64]);
            numbers.extend(tables.iter().flat_map(|id| [id.number, id.index_offset as u64, id.bytes as u64]));
        }
        let mut bytes = [&MAGIC[..], &FORMAT.to_le_bytes()].concat();
        frame::append(&mut bytes, 0, |out| numbers.into_iter().for_each(|number| put_number(out, number)));
        bytes
    }

    pub(crate) fn read(file: &NamedFile) -> Result<Manifest> {
        let bytes = file.read(0..usize::MAX)?;
        let format = bytes.strip_prefix(MAGIC).and_then(|rest| rest.first_chunk());
        let found =
            u32::from_le_bytes(*format.ok_or_else(|| file.damaged(0, "this is not the manifest of a tree"))?);
        if found != FORMAT {
            return Err(Error::Format { path: file.path.clone(), found });
        }
        // The file has a single frame, numbered 0. `true` verifies its checksum.
        let frame = frame::read(&bytes, FRAME, 0, true).filter(|frame| frame.end == bytes.len());
        let manifest = frame.and_then(|frame| Manifest::decode(Reader(frame.payload)));
        manifest.ok_or_else(|| file.damaged(FRAME, "the list of files is damaged"))
    }

    fn decode(mut reader: Reader<'_>) -> Option<Manifest> {
        let mut manifest = Manifest::default();
        for _ in 0..reader.number()? {
            manifest.logs.push(LogId { number: reader.number()?, first_sequence: reader.number()? });
        }
        while !reader.0.is_empty() {
            let above = manifest.runs.last().map_or(0, |(level, _)| *level);
            let level = reader.size().filter(|level| (above..=MAX_LEVEL).contains(level))?;
            let mut tables = Vec::new();
            for _ in 0..reader.number().filter(|&count| count > 0)? {
                tables.push(TableId {
                    number: reader.number()?,
                    index_offset: reader.size()?,
                    bytes: reader.size()?,
                });
            }
            manifest.runs.push((level, tables));
        }
        Some(manifest)
    }
}
