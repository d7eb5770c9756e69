//! The input files: those that were named, and those in folders that were named.
//!
//! A folder is read as in Hadoop and Spark. Names that begin with a dot or an underscore are skipped, because
//! these tools put `_SUCCESS` and `.part-00000.crc` beside their output. A file counts once, even if a link
//! in the same folder points to it.
use std::{
    collections::{HashMap, HashSet},
    fs,
    io::{self, ErrorKind},
    path::{Path, PathBuf},
};

use crate::{error::Error, folder::is_unfinished, plan::InputFile};

const STDIN: &str = "-";

#[derive(Debug, Default)]
pub(crate) struct Listing {
    pub(crate) files: Vec<InputFile>,
    /// The number of entries that were skipped because of their names.
    pub(crate) hidden: u64,
    /// The number of links to a file or folder that is read under another name.
    pub(crate) duplicates: u64,
}

/// Lists the files of all inputs. The files of a folder are sorted by name.
///
/// # Errors
/// Fails if an input cannot be read, or is neither a file nor a folder, or if two inputs lead to one file.
pub(crate) fn files(inputs: &[PathBuf]) -> Result<Listing, Error> {
    if inputs.iter().filter(|input| is_stdin(input)).count() > 1 {
        return Err(Error::Usage("standard input can be read only once".into()));
    }
    let mut listing = Listing::default();
    for input in inputs {
        if is_stdin(input) {
            listing.files.push(InputFile { path: input.clone(), length: 0, copy: None });
            continue;
        }
        let metadata = fs::metadata(input).map_err(Error::file(input))?;
        if metadata.is_dir() {
            Folder::list(input, &mut listing)?;
        } else if metadata.is_file() {
            listing.files.push(InputFile { path: input.clone(), length: metadata.len(), copy: None });
        } else {
            return Err(neither_file_nor_folder(input));
        }
    }
    if inputs.len() > 1 {
        refuse_repeats(&listing.files)?;
    }
    Ok(listing)
}

/// Refuses a file that is listed twice, because its lines would count twice.
fn refuse_repeats(files: &[InputFile]) -> Result<(), Error> {
    let mut names = HashMap::new();
    for InputFile { path, .. } in files {
        if !is_stdin(path)
            && let Ok(id) = FileId::of_path(path)
            && let Some(earlier) = names.insert(id, path)
        {
            let alias =
                if earlier == path { String::new() } else { format!(", also as {}", earlier.display()) };
            return Err(Error::Usage(format!(
                "{}: two inputs lead to this file{alias}, so its lines would count twice: leave one out",
                path.display()
            )));
        }
    }
    Ok(())
}

/// All names of one file have the same id. Only Unix tells which names are hard links.
#[derive(Clone, PartialEq, Eq, Hash)]
enum FileId {
    CanonicalPath(PathBuf),
    #[cfg(unix)]
    Inode(u64, u64),
}

impl FileId {
    fn of_path(path: &Path) -> io::Result<FileId> {
        Ok(FileId::new(fs::canonicalize(path)?, &fs::metadata(path)?))
    }

    #[cfg(unix)]
    fn new(canonical: PathBuf, metadata: &fs::Metadata) -> FileId {
        use std::os::unix::fs::MetadataExt;
        // Some file systems without hard links give several files one number.
        if metadata.nlink() > 1 {
            FileId::Inode(metadata.dev(), metadata.ino())
        } else {
            FileId::CanonicalPath(canonical)
        }
    }

    #[cfg(not(unix))]
    fn new(canonical: PathBuf, _: &fs::Metadata) -> FileId {
        FileId::CanonicalPath(canonical)
    }
}

pub(crate) fn is_stdin(path: &Path) -> bool {
    path == Path::new(STDIN)
}

fn neither_file_nor_folder(path: &Path) -> Error {
    Error::Usage(format!("{}: neither a file nor a folder", path.display()))
}

/// The contents of an input folder.
#[derive(Default)]
struct Folder {
    files: Vec<(InputFile, FileId)>,
    /// The index in `files` of the name under which each file is read. A symbolic link yields to any other name.
    chosen: HashMap<FileId, usize>,
    /// The canonical paths of the listed folders, so that a link to an ancestor causes no endless loop.
    listed: HashSet<PathBuf>,
}

impl Folder {
    fn list(input: &Path, listing: &mut Listing) -> Result<(), Error> {
        let mut folder = Folder::default();
        folder.add(input, listing)?;
        for (index, (file, id)) in folder.files.into_iter().enumerate() {
            if folder.chosen[&id] == index {
                listing.files.push(file);
            } else {
                listing.duplicates += 1;
            }
        }
        Ok(())
    }

    fn add(&mut self, folder: &Path, listing: &mut Listing) -> Result<(), Error> {
        let canonical = fs::canonicalize(folder).map_err(Error::file(folder))?;
        if !self.listed.insert(canonical.clone()) {
            listing.duplicates += 1;
            return Ok(());
        }

        if is_unfinished(folder) {
            let folder = folder.display();
            return Err(Error::Usage(format!(
                "{folder}: a job has not finished this output: run it again, or delete the folder"
            )));
        }

        let entries = fs::read_dir(folder).map_err(Error::file(folder))?;
        let entries: Result<Vec<_>, _> = entries.collect();
        let mut entries = entries.map_err(Error::file(folder))?;
        entries.sort_by_cached_key(fs::DirEntry::file_name);

        for entry in entries {
            let path = entry.path();
            if is_hidden(&path) {
                listing.hidden += 1;
                continue;
            }

            let kind = entry.file_type().map_err(Error::file(&path))?;
            let metadata = if kind.is_symlink() { fs::metadata(&path) } else { entry.metadata() };
            let metadata = match metadata {
                Err(error) if kind.is_symlink() && error.kind() == ErrorKind::NotFound => {
                    let path = path.display();
                    return Err(Error::Usage(format!(
                        "{path}: the link's target is missing: restore it, or delete the link"
                    )));
                }
                metadata => metadata.map_err(Error::file(&path))?,
            };

            if metadata.is_dir() {
                self.add(&path, listing)?;
            } else if metadata.is_file() {
                let id;
                if kind.is_symlink() {
                    id = FileId::of_path(&path).map_err(Error::file(&path))?;
                    self.chosen.entry(id.clone()).or_insert(self.files.len());
                } else {
                    id = FileId::new(canonical.join(entry.file_name()), &metadata);
                    self.chosen.insert(id.clone(), self.files.len());
                }
                self.files.push((InputFile { path, length: metadata.len(), copy: None }, id));
            } else {
                return Err(neither_file_nor_folder(&path));
            }
        }
        Ok(())
    }
}

fn is_hidden(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().as_encoded_bytes();
    name.starts_with(b".") || name.starts_with(b"_")
}
