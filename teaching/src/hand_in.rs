//! Reads what a student has handed in: a folder, an archive or a single file.
//!
//! Each form becomes the same list of files in memory, so that packing cannot change a grade. Nothing is
//! extracted, so no name in an archive is ever used as a path.
use std::{
    collections::{BTreeMap, VecDeque},
    fs::{self, File},
    io::{self, Cursor, Read},
    path::Path,
};

use flate2::read::MultiGzDecoder;
use zip::ZipArchive;

use crate::rules::MAX_BYTES;

/// One hand-in may have this many files and folders, apart from those that are [ignored](is_ignored).
const MAX_ENTRIES: usize = 20_000;

/// Reading one hand-in may take this many bytes, packed and unpacked together.
const MAX_READ_BYTES: u64 = 512 << 20;

/// Platforms zip what a student has zipped, so one archive within an archive is opened too.
const MAX_DEPTH: u8 = 2;

/// The files of a hand-in that a lab may need.
#[derive(Clone, Copy)]
pub(crate) struct Wanted {
    pub(crate) has_path: fn(&str) -> bool,
    /// A larger file is cut after one more byte, so that its user can tell.
    pub(crate) max_bytes: usize,
}

pub(crate) struct HandIn {
    wanted: Wanted,
    /// The wanted files by their paths, in which an archive counts as a folder.
    pub(crate) files: BTreeMap<String, Vec<u8>>,
    /// The paths of the other files.
    pub(crate) others: Vec<String>,
    /// For each file or archive that could not be read, a sentence that says why.
    pub(crate) unread: Vec<String>,
    entries: usize,
    bytes_left: u64,
}

impl HandIn {
    pub(crate) fn new(wanted: Wanted) -> HandIn {
        let (files, others, unread) = Default::default();
        HandIn { wanted, files, others, unread, entries: 0, bytes_left: MAX_READ_BYTES }
    }

    /// Reads a folder, an archive or a single file.
    pub(crate) fn read(path: &Path, wanted: Wanted) -> HandIn {
        let mut hand_in = HandIn::new(wanted);
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        hand_in.add_path(path, if path.is_dir() { "" } else { &name });
        hand_in
    }

    /// Returns why the list of files is incomplete, if the hand-in has exceeded a limit.
    pub(crate) fn excess(&self) -> Option<String> {
        let limit = if self.entries > MAX_ENTRIES {
            format!("it has more than {MAX_ENTRIES} files")
        } else if self.bytes_left == 0 {
            format!("it is larger than {} MiB when it is unpacked", MAX_READ_BYTES >> 20)
        } else {
            return None;
        };
        Some(format!("{limit}: hand in the sources alone"))
    }

    /// Adds a file under this name, or the files of a folder.
    pub(crate) fn add_path(&mut self, path: &Path, name: &str) {
        if path.is_dir() {
            self.add_folder(path);
        } else if path.is_symlink() {
            // A link among the hand-ins could name another student's solution.
            self.unread.push(format!("{name} is a link to a file outside of the submission"));
        } else {
            let folder = path.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
            self.add_file(name, open_within(folder, path));
        }
    }

    /// Walks breadth first, and follows no link to a folder.
    fn add_folder(&mut self, root: &Path) {
        let mut open = VecDeque::from([(root.to_owned(), String::new())]);
        while let Some((folder, prefix)) = open.pop_front() {
            let entries = match fs::read_dir(&folder) {
                Ok(entries) => entries.flatten().take(MAX_ENTRIES + 1),
                Err(error) => {
                    self.unread.push(format!("./{prefix} cannot be read: {}", error.kind()));
                    continue;
                }
            };
            let mut entries: Vec<_> = entries.collect();
            entries.sort_by_key(fs::DirEntry::file_name);

            for entry in entries {
                let path = format!("{prefix}{}", entry.file_name().to_string_lossy());
                if is_ignored(&path) || self.excess().is_some() {
                    continue;
                }
                if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                    self.entries += 1;
                    open.push_back((entry.path(), path + "/"));
                } else {
                    self.add_file(&path, open_within(root, &entry.path()));
                }
            }
        }
    }

    /// Adds a file that may be an archive. The error says why the file could not be opened.
    pub(crate) fn add_file(&mut self, path: &str, content: Result<impl Read, String>) {
        let added = content.and_then(|mut content| {
            self.add(path, &mut content, 0).map_err(|error| format!("cannot be read: {error}"))
        });
        self.unread.extend(added.err().map(|why| format!("{path} {why}")));
    }

    fn add(&mut self, path: &str, content: &mut dyn Read, depth: u8) -> io::Result<()> {
        self.entries += 1;
        let name = path.to_lowercase();
        if [".7z", ".rar", ".xz", ".bz2", ".zst"].iter().any(|ending| name.ends_with(ending)) {
            self.unread
                .push(format!("{path} is in a format that the grader cannot unpack; use .zip or .tar.gz"));
            return Ok(());
        }

        let is_tar = [".tar", ".gz", ".tgz"].iter().any(|ending| name.ends_with(ending));
        if depth == MAX_DEPTH || !(is_tar || name.ends_with(".zip")) {
            if (self.wanted.has_path)(path) {
                let bytes = self.take(content, self.wanted.max_bytes as u64 + 1)?;
                self.files.insert(path.to_owned(), bytes);
            } else {
                self.others.push(path.to_owned());
            }
            return Ok(());
        }

        let unpacked = if name.ends_with(".tar") {
            self.add_tar(path, content, depth + 1)
        } else if is_tar {
            self.add_tar(path, &mut MultiGzDecoder::new(content), depth + 1)
        } else {
            self.add_zip(path, content, depth + 1)
        };
        if let Err(error) = unpacked {
            // The files before the damage may have an old draft, and lack the solution.
            let prefix = format!("{path}/");
            self.files.retain(|file, _| !file.starts_with(&prefix));
            self.unread.push(format!("{path} is damaged or encrypted ({error}); pack it again"));
        }
        Ok(())
    }

    fn add_zip(&mut self, path: &str, content: &mut dyn Read, depth: u8) -> io::Result<()> {
        let mut archive = ZipArchive::new(Cursor::new(self.take(content, u64::MAX)?))?;
        for (index, name) in file_names(&archive) {
            if self.excess().is_some() {
                break;
            }
            let mut file = archive.by_index(index)?;
            if file.is_symlink() {
                self.unread.push(format!("{path}/{name} is a link"));
            } else {
                self.add(&format!("{path}/{name}"), &mut file, depth)?;
            }
        }
        Ok(())
    }

    /// A tar file has no index, so the files that are skipped count for the limit too.
    fn add_tar(&mut self, path: &str, content: &mut dyn Read, depth: u8) -> io::Result<()> {
        let allowed = self.bytes_left;
        let mut archive = tar::Archive::new(content.take(allowed));
        let added = self.add_tar_entries(path, &mut archive, depth);

        // The checksum of a gzip file comes after the last entry.
        let mut rest = archive.into_inner();
        let ended = added.and_then(|()| io::copy(&mut rest, &mut io::sink()));
        self.bytes_left = self.bytes_left.saturating_sub(allowed - rest.limit());
        ended.map(drop)
    }

    fn add_tar_entries(
        &mut self,
        path: &str,
        archive: &mut tar::Archive<impl Read>,
        depth: u8,
    ) -> io::Result<()> {
        for file in archive.entries()? {
            let mut file = file?;
            if self.excess().is_some() {
                break;
            }

            let name = plain_path(&file.path_bytes());
            let kind = file.header().entry_type();
            if is_ignored(&name) {
                continue;
            }
            if kind.is_file() {
                self.add(&format!("{path}/{name}"), &mut file, depth)?;
            } else if let Some(bytes) = self.hard_linked(path, &file) {
                self.add(&format!("{path}/{name}"), &mut &bytes[..], depth)?;
            } else if kind.is_symlink() || kind.is_hard_link() {
                self.unread.push(format!("{path}/{name} is a link"));
            }
        }
        Ok(())
    }

    /// A tar file stores a file with two names once, and then a link to it.
    fn hard_linked(&self, archive: &str, file: &tar::Entry<'_, impl Read>) -> Option<Vec<u8>> {
        let original = file.link_name_bytes().filter(|_| file.header().entry_type().is_hard_link())?;
        self.files.get(&format!("{archive}/{}", plain_path(&original))).cloned()
    }

    /// Reads at most `max` bytes, and counts them for the limit.
    fn take(&mut self, content: &mut dyn Read, max: u64) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        let read = content.take(max.min(self.bytes_left)).read_to_end(&mut bytes);
        self.bytes_left -= bytes.len() as u64;
        read.map(|_| bytes)
    }
}

/// Returns the index and the path of each file in a zip archive that is not ignored.
pub(crate) fn file_names<R: Read + io::Seek>(archive: &ZipArchive<R>) -> Vec<(usize, String)> {
    let mut names = Vec::new();
    for index in 0..archive.len() {
        let Ok(entry) = archive.by_index_data(index) else { continue };
        let name = plain_path(entry.name_raw());
        if !entry.is_dir() && !is_ignored(&name) {
            names.push((index, name));
        }
    }
    names
}

/// Archivers write names in UTF-8 without saying so, with backslashes, or after `./`.
fn plain_path(name: &[u8]) -> String {
    let name = String::from_utf8_lossy(name);
    let parts: Vec<&str> = name.split(['/', '\\']).filter(|part| !["", ".", ".."].contains(part)).collect();
    parts.join("/")
}

/// Opens a regular file. A link that leaves the folder could name another student's solution.
fn open_within(folder: &Path, path: &Path) -> Result<File, String> {
    let unreadable = |error: io::Error| format!("cannot be read: {}", error.kind());
    let file = path.canonicalize().map_err(unreadable)?;
    if !file.starts_with(folder.canonicalize().map_err(unreadable)?) {
        return Err("is a link to a file outside of the submission".to_owned());
    }
    if !file.is_file() {
        return Err("is not a regular file".to_owned());
    }
    File::open(file).map_err(unreadable)
}

/// Returns whether a path is in build output or in Synod's library, or was added by an archiver or an editor.
pub(crate) fn is_ignored(path: &str) -> bool {
    const FOLDERS: [&str; 6] = ["target", "venv", "synod-failures", "synod-out", "__pycache__", "__MACOSX"];
    let mut parent = "";
    for name in path.split('/') {
        let is_library = parent == "given" && ["synod", "labs", "grader"].contains(&name);
        if is_library || name.starts_with('.') || FOLDERS.contains(&name) {
            return true;
        }
        parent = name;
    }
    false
}

pub(crate) fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// Lists the first few of these names, which a student chose.
pub(crate) fn listed(names: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let mut names: Vec<String> = names.into_iter().take(6).map(|name| sanitize(name.as_ref())).collect();
    if let Some(sixth) = names.get_mut(5) {
        *sixth = "…".into();
    }
    names.join(", ")
}

/// Shortens text that a student chose, and removes its control characters.
pub(crate) fn sanitize(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).take(200).collect()
}

/// Reads a text file of a project.
pub(crate) fn text(folder: &Path, path: &str) -> Result<String, String> {
    let file = open_within(folder, &folder.join(path)).map_err(|why| format!("{path} {why}"))?;
    let mut bytes = Vec::new();
    let read = file.take(MAX_BYTES as u64 + 1).read_to_end(&mut bytes);
    read.map_err(|error| format!("{path} cannot be read: {}", error.kind()))?;
    decoded(path, &bytes)
}

pub(crate) fn decoded(path: &str, bytes: &[u8]) -> Result<String, String> {
    let path = sanitize(path);
    if bytes.len() > MAX_BYTES {
        return Err(format!("{path} is larger than {} KiB", MAX_BYTES >> 10));
    }
    let text = synod_cli_encoding::decode(bytes.to_vec()).map_err(|error| format!("{path}: {error}"))?;
    Ok(text.replace("\r\n", "\n"))
}
