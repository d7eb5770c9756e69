//! The checkout of Synod that labs are cut from.
use std::{
    collections::BTreeMap,
    env, fs,
    path::{Path, PathBuf},
};

use synod_teaching_sources::Tree;

use crate::{Error, Lab, Result, error::read, open_labs::FOLDER as OPEN};

/// Texts by their paths, which have forward slashes.
pub(crate) type Files = BTreeMap<String, String>;

pub(crate) const COURSES: &str = "teaching/courses";

/// A folder with Synod's crates and `teaching/courses/`.
#[derive(Clone, Debug)]
pub struct Checkout {
    root: PathBuf,
    /// The checkout was installed with this program, and the machine may have no Cargo.
    pub(crate) is_installed: bool,
}

impl Checkout {
    /// Opens the checkout in this folder. Without a folder, it opens the one that was installed with this
    /// program, or else the one that the program was built from.
    ///
    /// # Errors
    /// There is none.
    pub fn open(folder: Option<&Path>) -> Result<Checkout> {
        match (Tree::find(folder, COURSES), folder) {
            (Some(Tree { root, is_installed, .. }), _) => Ok(Checkout { root, is_installed }),
            (None, Some(folder)) => Err(Error::Usage(format!(
                "--path {}: there is no checkout of Synod, which has the folder {COURSES}",
                folder.display()
            ))),
            (None, None) => Err(Error::Usage(format!("{}; name a checkout with --path DIR", Tree::MISSING))),
        }
    }

    /// Opens the part of a checkout that an exported repository or an autograder has.
    pub(crate) fn exported(root: PathBuf) -> Checkout {
        Checkout { root, is_installed: true }
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Returns the folder in which submissions are built unless the user names one. An installed tree belongs
    /// to its installer.
    pub(crate) fn build_dir(&self) -> PathBuf {
        if !self.is_installed {
            return self.root.join("target/labs");
        }
        let named = |name| env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
        let cache = named("XDG_CACHE_HOME")
            .or_else(|| named("LOCALAPPDATA"))
            .or_else(|| Some(named("HOME")?.join(".cache")));
        cache.map_or("target".into(), |cache| cache.join("synod")).join("labs")
    }

    /// Returns all labs that are cut from an algorithm, in the order of a course.
    ///
    /// # Errors
    /// One of them cannot be read.
    pub fn labs(&self) -> Result<Vec<Lab>> {
        let mut labs = self.names(COURSES)?.iter().map(|name| self.lab(name)).collect::<Result<Vec<_>>>()?;
        labs.sort_by_key(|lab| lab.order);
        Ok(labs)
    }

    /// Returns the lab of this name.
    ///
    /// # Errors
    /// There is none, or it cannot be read.
    pub fn lab(&self, name: &str) -> Result<Lab> {
        let open = self.names(OPEN)?;
        if open.iter().any(|known| known == name) {
            let lab = Lab::parse(name, &self.read(&format!("{OPEN}/{name}/lab.toml"))?)?;
            return Ok(Lab { is_open: true, ..lab });
        }
        let names = [self.names(COURSES)?, open].concat();
        if !names.iter().any(|known| known == name) {
            return Err(Error::Usage(format!("there is no lab {name:?}; the labs are {}", names.join(", "))));
        }
        Lab::parse(name, &self.read(&format!("teaching/courses/{name}/lab.toml"))?)
    }

    /// Returns all labs, the open ones last.
    pub(crate) fn all_labs(&self) -> Result<Vec<Lab>> {
        let open = self.names(OPEN)?;
        self.labs()?.into_iter().map(Ok).chain(open.iter().map(|name| self.lab(name))).collect()
    }

    fn names(&self, folder: &str) -> Result<Vec<String>> {
        let mut names = if self.root.join(folder).is_dir() { self.entries(folder)? } else { Vec::new() };
        names.retain(|name| self.root.join(folder).join(name).join("lab.toml").is_file());
        Ok(names)
    }

    pub(crate) fn read(&self, path: &str) -> Result<String> {
        read(&self.root.join(path))
    }

    /// Returns the Rust files in a folder and below it. A folder that does not exist has none.
    pub(crate) fn sources(&self, folder: &str) -> Result<Files> {
        self.files(folder, &|path| path.ends_with(".rs"))
    }

    /// Does the same for any text files, but leaves out hidden ones and Python's caches.
    pub(crate) fn files(&self, folder: &str, is_wanted: &dyn Fn(&str) -> bool) -> Result<Files> {
        let mut files = Files::new();
        if self.root.join(folder).is_dir() {
            for name in
                self.entries(folder)?.iter().filter(|name| !name.starts_with('.') && *name != "__pycache__")
            {
                let path = format!("{folder}/{name}");
                if self.root.join(&path).is_dir() {
                    files.extend(self.files(&path, is_wanted)?);
                } else if is_wanted(&path) {
                    files.insert(path.clone(), self.read(&path)?);
                }
            }
        }
        Ok(files)
    }

    /// Returns the version of Rust that builds the labs.
    pub(crate) fn rust_version(&self) -> Result<String> {
        Ok(self.read("rust-toolchain.toml")?.split('"').nth(1).unwrap_or("stable").to_owned())
    }

    pub(crate) fn entries(&self, folder: &str) -> Result<Vec<String>> {
        let folder = self.root.join(folder);
        let entries = fs::read_dir(&folder).map_err(Error::at(&folder))?.flatten();
        let mut names: Vec<String> =
            entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
        names.sort();
        Ok(names)
    }
}
