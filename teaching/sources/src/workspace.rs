//! Reads the manifests of Synod's workspace, and writes dependencies as a crate outside of it needs them.
use std::{
    fs,
    path::{Path, PathBuf},
};

use toml::{Table, Value};

use crate::{Error, Result};

/// The root manifest of a source tree.
#[derive(Debug)]
pub struct Workspace {
    pub(crate) root: PathBuf,
    /// The keys that a package can inherit.
    pub(crate) package: Table,
    dependencies: Table,
}

/// A dependency that inherits nothing any more.
#[derive(Clone, Debug)]
pub struct Dependency {
    pub(crate) name: String,
    /// The folder of a crate of Synod, from the root of the tree. A crate of the registry has none.
    pub(crate) folder: Option<String>,
    /// The other keys, such as `features`.
    pub(crate) keys: Table,
}

/// Where a manifest takes the crates of Synod from.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Origin<'a> {
    /// The path from the manifest to a [`Library`](crate::Library), with a slash at its end.
    Copy(&'a str),
    /// The URL of a repository.
    Git(&'a str),
}

impl Workspace {
    /// # Errors
    /// The folder has no manifest of a workspace.
    pub fn read(root: &Path) -> Result<Workspace> {
        let path = root.join("Cargo.toml");
        let workspace = table(&manifest(&path)?, "workspace");
        let package = table(&workspace, "package");
        let dependencies = table(&workspace, "dependencies");
        if dependencies.is_empty() {
            return Err(Error::invalid(
                &path,
                "there are no [workspace.dependencies], so this is not a checkout of Synod",
            ));
        }
        Ok(Workspace { root: root.to_owned(), package, dependencies })
    }

    /// Returns the dependency `name.workspace = true`.
    ///
    /// # Errors
    /// The workspace does not have it.
    pub fn inherited(&self, name: &str) -> Result<Dependency> {
        self.dependency("", name, &Table::from_iter([("workspace".to_owned(), true.into())]).into())
    }

    /// Returns the dependency `name = value` of the crate in `folder`.
    ///
    /// # Errors
    /// The dependency is inherited and the workspace does not declare it, or its path leaves the tree.
    pub fn dependency(&self, folder: &str, name: &str, value: &Value) -> Result<Dependency> {
        let wrong = |why| Error::invalid(&self.root.join(folder).join("Cargo.toml"), format!("{name} {why}"));
        let keys_of = |value: &Value| match value {
            Value::Table(keys) => keys.clone(),
            version => Table::from_iter([("version".to_owned(), version.clone())]),
        };
        let mut keys = keys_of(value);
        let mut base = folder;
        if keys.remove("workspace").is_some() {
            let inherited = self.dependencies.get(name);
            let inherited = inherited.ok_or_else(|| wrong("is not among the [workspace.dependencies]"))?;
            for (key, value) in keys_of(inherited) {
                match (keys.get_mut(&key), value) {
                    (Some(Value::Array(features)), Value::Array(more)) => features.extend(more),
                    (Some(_), _) => {}
                    (None, value) => drop(keys.insert(key, value)),
                }
            }
            base = "";
        }
        let folder = match keys.remove("path") {
            Some(Value::String(path)) => {
                Some(joined(base, &path).ok_or_else(|| wrong("lies outside of the checkout"))?)
            }
            _ => None,
        };
        Ok(Dependency { name: name.to_owned(), folder, keys })
    }

    /// Returns the names of the features of a crate of Synod.
    ///
    /// # Errors
    /// Its manifest cannot be read.
    pub fn features(&self, of: &Dependency) -> Result<Vec<String>> {
        let Some(folder) = &of.folder else { return Ok(Vec::new()) };
        Ok(table(&self.manifest(folder)?, "features").into_iter().map(|(name, _)| name).collect())
    }

    pub(crate) fn manifest(&self, folder: &str) -> Result<Table> {
        manifest(&self.root.join(folder).join("Cargo.toml"))
    }
}

impl Dependency {
    /// Sets the features that it turns on.
    pub fn with_features(mut self, features: Vec<String>) -> Dependency {
        self.keys.insert("features".into(), features.into());
        self
    }

    /// Its line in a manifest.
    pub fn line(&self, origin: Origin<'_>) -> String {
        let mut keys = self.keys.clone();
        match (&self.folder, origin) {
            (Some(folder), Origin::Copy(library)) => {
                // A version requirement would make Cargo refuse a later release of the copy.
                keys.remove("version");
                keys.insert("path".into(), format!("{library}{folder}").into());
            }
            (Some(_), Origin::Git(url)) => drop(keys.insert("git".into(), url.into())),
            (None, _) => {}
        }
        line(&self.name, &keys.into())
    }

    pub(crate) fn has_flag(&self, key: &str, value: bool) -> bool {
        self.keys.get(key) == Some(&Value::Boolean(value))
    }
}

fn manifest(path: &Path) -> Result<Table> {
    fs::read_to_string(path).map_err(Error::at(path))?.parse().map_err(|error| Error::invalid(path, error))
}

/// Returns the table under this key, or an empty one.
pub(crate) fn table(within: &Table, key: &str) -> Table {
    within.get(key).and_then(Value::as_table).cloned().unwrap_or_default()
}

/// Returns the list under this key, or an empty one.
pub(crate) fn strings(within: &Table, key: &str) -> Vec<String> {
    let values = within.get(key).and_then(Value::as_array).into_iter().flatten();
    values.filter_map(|value| Some(value.as_str()?.to_owned())).collect()
}

/// Writes `key = value`. The writer of `toml` would be one more crate in every build.
pub fn line(key: &str, value: &Value) -> String {
    let text = match value {
        Value::Table(table) => {
            let pairs: Vec<String> =
                table.iter().map(|(key, value)| line(key, value).trim_end().into()).collect();
            format!("{{ {} }}", pairs.join(", "))
        }
        // JSON and TOML write strings, booleans and lists of them alike.
        plain => serde_json::to_string(plain).unwrap_or_default(),
    };
    format!("{key} = {text}\n")
}

/// Joins two relative paths. The result is `None` if it leaves the root.
pub(crate) fn joined(folder: &str, path: &str) -> Option<String> {
    let mut parts = Vec::new();
    for part in folder.split('/').chain(path.split('/')) {
        match part {
            "" | "." => {}
            ".." => drop(parts.pop()?),
            name => parts.push(name),
        }
    }
    (!Path::new(path).has_root()).then(|| parts.join("/"))
}
