//! The copy of the source in which mutants are planted.
//!
//! Cargo rebuilds a crate if one of its files is newer than its last build, so the copy writes a file only
//! when the content differs.
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, ensure};

use super::catalog::Mutant;

/// No build needs these folders, or the hidden ones.
const LEFT_OUT: [&str; 4] = ["target", "bench", "synod-out", "synod-cluster"];

pub(super) struct Scratch {
    pub(super) folder: PathBuf,
    files: BTreeSet<PathBuf>,
    /// The unmutated text of the files that have a mutant now.
    originals: BTreeMap<String, String>,
}

impl Scratch {
    /// Makes `folder` equal to `root`. This also removes a mutant that an interrupted run has left.
    pub(super) fn copy(root: &Path, folder: PathBuf) -> Result<Scratch> {
        fs::create_dir_all(&folder)?;
        let wanted = files(root)?;
        for old in files(&folder)?.difference(&wanted) {
            fs::remove_file(folder.join(old))?;
        }
        for file in &wanted {
            let content =
                fs::read(root.join(file)).with_context(|| format!("cannot read {}", file.display()))?;
            write(&folder.join(file), &content)?;
        }
        Ok(Scratch { folder, files: wanted, originals: BTreeMap::new() })
    }

    /// Replaces the planted mutant by this one, or by none.
    pub(super) fn plant(&mut self, mutant: Option<&Mutant>) -> Result<()> {
        let original = |file: &str| {
            ensure!(self.files.contains(Path::new(file)), "the repository has no file {file}");
            let planted = self.originals.get(file).cloned();
            Ok(planted.map_or_else(|| fs::read_to_string(self.folder.join(file)), Ok)?)
        };
        let changed = mutant.map(|mutant| mutant.apply(original)).transpose()?.unwrap_or_default();
        let originals =
            changed.keys().map(|file| Ok((file.clone(), original(file)?))).collect::<Result<_>>()?;
        let mut texts = std::mem::replace(&mut self.originals, originals);
        texts.extend(changed);
        texts.iter().try_for_each(|(file, text)| write(&self.folder.join(file), text.as_bytes()))
    }
}

fn write(file: &Path, content: &[u8]) -> Result<()> {
    if fs::read(file).is_ok_and(|old| old == content) {
        return Ok(());
    }
    let written = file.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| fs::write(file, content));
    written.with_context(|| format!("cannot write {}", file.display()))
}

/// Lists the source files below `root`, relative to it. Links are followed, so that the copy has none.
pub fn files(root: &Path) -> Result<BTreeSet<PathBuf>> {
    let mut folders = vec![PathBuf::new()];
    let mut files = BTreeSet::new();
    while let Some(folder) = folders.pop() {
        for entry in
            fs::read_dir(root.join(&folder)).with_context(|| format!("cannot list {}", folder.display()))?
        {
            let entry = entry?;
            let name = entry.file_name();
            let path = entry.path();
            // Cargo tags its target folder, whatever that is called.
            let is_left_out = name.as_encoded_bytes().starts_with(b".")
                || LEFT_OUT.iter().any(|it| name == *it)
                || path.join("CACHEDIR.TAG").exists();
            if path.is_file() && name != ".git" {
                files.insert(folder.join(name));
            } else if path.is_dir() && !is_left_out {
                folders.push(folder.join(name));
            }
        }
    }
    Ok(files)
}
