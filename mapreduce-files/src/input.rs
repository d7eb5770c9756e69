//! The input files: those that were named, and those in folders that were named.
//!
//! A folder is read as in Hadoop and Spark. Names that begin with a dot or an underscore are skipped, because
//! these tools put `_SUCCESS` and `.part-00000.crc` beside their output. A file counts once, even if a link
//! in the same folder points to it.
use std::{
    collections::{HashMap, HashSet},
    fs,
    io::ErrorKind,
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
            && let Ok(target) = fs::canonicalize(path)
            && let Some(earlier) = names.insert(target, path)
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

pub(crate) fn is_stdin(path: &Path) -> bool {
    path == Path::new(STDIN)
}

fn neither_file_nor_folder(path: &Path) -> Error {
    Error::Usage(format!("{}: neither a file nor a folder", path.display()))
}

/// The contents of an input folder.
#[derive(Default)]
struct Folder {
    files: Vec<InputFile>,
    /// The links to files, each with its index in `files` and its target.
    links: Vec<(usize, PathBuf)>,
    /// The canonical paths of the listed folders, so that a link to an ancestor causes no endless loop.
    listed: HashSet<PathBuf>,
}

impl Folder {
    fn list(input: &Path, listing: &mut Listing) -> Result<(), Error> {
        let mut folder = Folder::default();
        folder.add(input, listing)?;
        let Folder { files, links, listed } = folder;
        let mut targets = HashSet::new();
        let mut twice = HashSet::new();
        for (index, target) in links {
            let is_listed =
                target.parent().is_some_and(|folder| listed.contains(folder)) && !is_hidden(&target);
            if is_listed || !targets.insert(target) {
                twice.insert(index);
            }
        }
        listing.duplicates += twice.len() as u64;
        let once = files.into_iter().enumerate().filter(|(index, _)| !twice.contains(index));
        listing.files.extend(once.map(|(_, file)| file));
        Ok(())
    }

    fn add(&mut self, folder: &Path, listing: &mut Listing) -> Result<(), Error> {
        if !self.listed.insert(fs::canonicalize(folder).map_err(Error::file(folder))?) {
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
                if kind.is_symlink() {
                    let target = fs::canonicalize(&path).map_err(Error::file(&path))?;
                    self.links.push((self.files.len(), target));
                }
                self.files.push(InputFile { path, length: metadata.len(), copy: None });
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
