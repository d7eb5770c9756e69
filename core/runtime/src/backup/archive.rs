//! The file of a backup: a line with the format, a line of JSON that lists the files of a log, those files,
//! and a SHA-256 of it all.
use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{self, BufRead, BufReader, Cursor, Read, Seek},
    ops::Range,
    path::Path,
};

use ring::digest::{Context, SHA256, SHA256_OUTPUT_LEN};
use serde::{Deserialize, Serialize};
use synod_runtime_driver::Recency;
use synod_runtime_log::segment::HEADER_BYTES;

use crate::node::lineage::Lineage;

const MAGIC: &str = "synod-backup ";
const PIECE_BYTES: u64 = 1 << 20;
const MAX_MANIFEST_BYTES: u64 = 16 << 20;

#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Manifest {
    /// The seconds since 1970 on the node's clock.
    pub(super) taken: u64,
    files: Vec<ManifestEntry>,
    /// Tells the cluster from another of its name. An earlier release writes none.
    #[serde(default)]
    pub(super) lineage: Lineage,
    /// Format 2 has only the node's data, and so says here how far the node's log went.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) original: Option<Original>,
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Original {
    pub(super) position: String,
    pub(super) recency: Recency,
}

impl Manifest {
    pub(crate) fn new(lineage: Lineage) -> Manifest {
        let taken = std::time::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_secs());
        Manifest { taken, lineage, ..Manifest::default() }
    }
}

#[derive(Clone, Serialize, Deserialize)]
struct ManifestEntry {
    name: String,
    bytes: u64,
}

/// Lists the files of a data folder that make up its log. The others hold the node's state about its peers.
pub(crate) fn log_files(data: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(data)? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        let is_of_the_log = name == "identity" || name.starts_with("log-") || name.starts_with("snapshot-");
        if is_of_the_log && !name.ends_with(".new") {
            names.push(name);
        }
    }
    names.sort();
    Ok(names)
}

/// The pieces of a backup that are not sent yet.
pub(crate) struct Pieces {
    /// The next part is the last one of this list.
    parts: Vec<Box<dyn Read + Send>>,
    /// `None`: the checksum has been sent.
    checksum: Option<Context>,
}

impl Pieces {
    /// Opens the log of a running node as a crash at this moment would leave it. An open file outlives its
    /// name, so the node may go on and replace any of the files.
    pub(crate) fn of(data: &Path, manifest: Manifest) -> io::Result<Pieces> {
        for _ in 0..1_000 {
            let names = log_files(data)?;
            let opened: io::Result<Vec<_>> = names.iter().map(|name| open(data, name)).collect();
            // The node makes a segment before it seals the one before, so an unchanged list has the successor
            // of each sealed segment.
            if log_files(data)? != names {
                continue;
            }
            let (files, mut parts): (Vec<_>, Vec<_>) = opened?.into_iter().unzip();
            let format = if manifest.original.is_some() { 2 } else { 1 };
            let head =
                format!("{MAGIC}{format}\n{}\n", serde_json::to_string(&Manifest { files, ..manifest })?);
            parts.reverse();
            parts.push(Box::new(Cursor::new(head)));
            return Ok(Pieces { parts, checksum: Some(Context::new(&SHA256)) });
        }
        Err(io::Error::other("its files change too fast"))
    }

    /// Reads the next piece. `None`: the backup is complete.
    pub(crate) fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        while let Some((part, checksum)) = self.parts.last_mut().zip(self.checksum.as_mut()) {
            let mut piece = Vec::new();
            if part.take(PIECE_BYTES).read_to_end(&mut piece)? > 0 {
                checksum.update(&piece);
                return Ok(Some(piece));
            }
            self.parts.pop();
        }
        Ok(self.checksum.take().map(|checksum| checksum.finish().as_ref().to_vec()))
    }
}

/// Opens one file for copying. A segment's header holds its marks, which count its durable records. They are
/// read before the length and the records, so they count no record that the copy lacks.
fn open(data: &Path, name: &str) -> io::Result<(ManifestEntry, Box<dyn Read + Send>)> {
    let file = File::open(data.join(name))?;
    let mut marks = Vec::new();
    (&file).take(HEADER_BYTES as u64).read_to_end(&mut marks)?;
    let bytes = file.metadata()?.len();
    Ok((ManifestEntry { name: name.to_owned(), bytes }, Box::new(Cursor::new(marks).chain(file).take(bytes))))
}

pub(super) fn is_backup(path: &Path) -> bool {
    let mut magic = [0; MAGIC.len()];
    path.is_file()
        && File::open(path).and_then(|mut file| file.read_exact(&mut magic)).is_ok()
        && magic == MAGIC.as_bytes()
}

/// The contents of a backup whose checksum is right.
pub(super) struct VerifiedBackup {
    pub(super) manifest: Manifest,
    /// The byte range of each file in the backup.
    pub(super) files: BTreeMap<String, Range<u64>>,
}

/// Reads a whole backup. An error of the kind [`io::ErrorKind::InvalidData`] says what is wrong with it.
pub(super) fn check(mut file: &File) -> io::Result<VerifiedBackup> {
    let invalid = |why: &str| io::Error::new(io::ErrorKind::InvalidData, why);
    let damaged = || invalid("the backup is damaged or cut short; take another copy of it");
    file.rewind()?;
    let content_bytes = file.metadata()?.len().saturating_sub(SHA256_OUTPUT_LEN as u64);
    let mut reader = BufReader::with_capacity(PIECE_BYTES as usize, file).take(content_bytes);
    let mut format_line = Vec::new();
    let mut manifest = Vec::new();
    (&mut reader).take(32).read_until(b'\n', &mut format_line)?;
    let format = format_line.strip_prefix(MAGIC.as_bytes()).and_then(|rest| rest.strip_suffix(b"\n"));
    let format = String::from_utf8_lossy(format.ok_or_else(damaged)?);
    if format != "1" && format != "2" {
        let format = format.escape_debug();
        let why =
            format!("the backup has format {format}, and this program reads 1 and 2: use a later release");
        return Err(invalid(&why));
    }
    (&mut reader).take(MAX_MANIFEST_BYTES).read_until(b'\n', &mut manifest)?;

    let mut checksum = Context::new(&SHA256);
    checksum.update(&format_line);
    checksum.update(&manifest);
    while let piece @ [_, ..] = reader.fill_buf()? {
        checksum.update(piece);
        let length = piece.len();
        reader.consume(length);
    }
    let mut stored_checksum = Vec::new();
    reader.into_inner().read_to_end(&mut stored_checksum)?;
    if checksum.finish().as_ref() != stored_checksum {
        return Err(damaged());
    }

    let mut end = (format_line.len() + manifest.len()) as u64;
    let manifest: Manifest = serde_json::from_slice(&manifest).map_err(|_| damaged())?;
    let byte_range = |ManifestEntry { name, bytes }| {
        let start = end;
        end = start.saturating_add(bytes);
        (name, start..end)
    };
    let files = manifest.files.iter().cloned().map(byte_range).collect();
    if end == content_bytes { Ok(VerifiedBackup { manifest, files }) } else { Err(damaged()) }
}
