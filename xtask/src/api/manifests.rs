//! Reads a workspace with `cargo metadata`, and finds the changes that break a user's manifest.
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use synod_xtask::command::cargo;

use crate::output;

/// Lists the crates, folders and features that are gone, and the features that turn on less than they did.
pub(crate) fn breaks(released: &Workspace, current: &Workspace) -> Vec<String> {
    let mut breaks = Vec::new();
    for old in released.published() {
        let mut report = |what: String| breaks.push(format!("{}: {what}", old.name));
        let Some(new) = current.find(&old.name) else {
            report("it is no longer a published library of the workspace".into());
            continue;
        };
        let folder = released.folder(old);
        if current.folder(new) != folder {
            report(format!("it has left the folder `{}`, which users name as its `path`", folder.display()));
        }
        for feature in old.features.keys() {
            if !new.features.contains_key(feature) {
                report(format!("the feature `{feature}` is gone; keep it, even if it turns on nothing"));
                continue;
            }
            for lost in old.turned_on_by(feature).difference(&new.turned_on_by(feature)) {
                report(format!("the feature `{feature}` no longer turns on `{lost}`"));
            }
        }
    }
    breaks
}

#[derive(Deserialize)]
pub(crate) struct Workspace {
    #[serde(rename = "workspace_root")]
    pub(crate) root: PathBuf,
    pub(crate) packages: Vec<Package>,
}

#[derive(Deserialize)]
pub(crate) struct Package {
    pub(crate) name: String,
    pub(crate) edition: String,
    manifest_path: PathBuf,
    /// `publish = false` is an empty list of registries.
    publish: Option<Vec<String>>,
    pub(crate) features: BTreeMap<String, Vec<String>>,
    pub(crate) dependencies: Vec<Dependency>,
    pub(crate) targets: Vec<Target>,
}

#[derive(Deserialize)]
pub(crate) struct Dependency {
    pub(crate) name: String,
    pub(crate) rename: Option<String>,
    pub(crate) req: String,
    pub(crate) kind: Option<String>,
    pub(crate) target: Option<String>,
    pub(crate) features: Vec<String>,
    pub(crate) uses_default_features: bool,
    pub(crate) path: Option<PathBuf>,
}

#[derive(Deserialize)]
pub(crate) struct Target {
    pub(crate) name: String,
    kind: Vec<String>,
    pub(crate) src_path: PathBuf,
}

impl Workspace {
    pub(crate) fn read(root: &Path) -> Result<Workspace> {
        let json = output(cargo("metadata --no-deps --format-version 1").current_dir(root))?;
        serde_json::from_str(&json).with_context(|| format!("cannot read the metadata of {}", root.display()))
    }

    pub(crate) fn published(&self) -> impl Iterator<Item = &Package> {
        self.packages.iter().filter(|it| it.publish != Some(Vec::new()) && it.library().is_some())
    }

    /// Returns rustdoc's file in `docs` for each published crate.
    pub(crate) fn json_files(&self, docs: &Path) -> Result<Vec<PathBuf>> {
        self.published().map(|package| package.json(docs)).collect()
    }

    /// Finds a published crate.
    pub(crate) fn find(&self, name: &str) -> Option<&Package> {
        self.published().find(|it| it.name == name)
    }

    /// Returns the package's folder, relative to the root.
    pub(crate) fn folder<'a>(&self, package: &'a Package) -> &'a Path {
        let folder = package.manifest_path.parent().unwrap_or(&package.manifest_path);
        folder.strip_prefix(&self.root).unwrap_or(folder)
    }
}

impl Package {
    pub(crate) fn targets(&self, kind: &str) -> impl Iterator<Item = &Target> {
        self.targets.iter().filter(move |target| target.kind.iter().any(|it| it == kind))
    }

    pub(crate) fn library(&self) -> Option<&Target> {
        ["lib", "rlib", "proc-macro"].into_iter().find_map(|kind| self.targets(kind).next())
    }

    /// Finds the JSON of this crate among rustdoc's output.
    pub(crate) fn json(&self, docs: &Path) -> Result<PathBuf> {
        let file = docs.join(&self.library().context("it has no library")?.name).with_extension("json");
        ensure!(
            file.is_file(),
            "{} was not compared, because {} is missing; if its library still has that name, remove {} and run again",
            self.name,
            file.display(),
            docs.display()
        );
        Ok(file)
    }

    /// Returns the features of this crate that `feature` turns on, directly or not.
    fn turned_on_by<'a>(&'a self, feature: &'a str) -> BTreeSet<&'a str> {
        let mut on = BTreeSet::new();
        let mut next = vec![feature];
        while let Some(feature) = next.pop() {
            if let Some(others) = self.features.get(feature)
                && on.insert(feature)
            {
                next.extend(others.iter().map(String::as_str));
            }
        }
        on
    }
}
