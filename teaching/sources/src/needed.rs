//! Finds the crates and features that some dependencies turn on, as Cargo does.
//!
//! Following every optional dependency would be simpler, but would put all algorithms, and so the solutions
//! of the labs, into each project.
use std::collections::{BTreeMap, BTreeSet, btree_map::Entry};

use toml::Table;

use crate::{
    Dependency, Result, Workspace,
    workspace::{strings, table},
};

/// A crate of Synod, and what is turned on in it.
pub(crate) struct Needed {
    pub(crate) manifest: Table,
    /// Each comes with the heading of its table. Those of tests are left out.
    dependencies: Vec<(String, Dependency)>,
    /// The enabled features and dependencies, spelled as in a `[features]` table: `name`, `dep:name`,
    /// `name/feature` or `name?/feature`.
    enabled: BTreeSet<String>,
}

/// Returns the crates by their folders.
pub(crate) fn needed(workspace: &Workspace, roots: &[Dependency]) -> Result<BTreeMap<String, Needed>> {
    let mut crates = BTreeMap::new();
    let mut pending: Vec<(String, String)> =
        roots.iter().flat_map(|root| requested_features(root, [])).collect();
    while let Some((folder, word)) = pending.pop() {
        let it = match crates.entry(folder.clone()) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(Needed::read(workspace, &folder)?),
        };
        if !it.enabled.insert(word.clone()) {
            continue;
        }
        let implied = strings(&table(&it.manifest, "features"), &word);
        pending.extend(implied.into_iter().map(|word| (folder.clone(), word)));
        // A weak feature may have been asked for before its dependency, so all dependencies are looked at
        // again.
        for (_, dependency) in it.dependencies() {
            let parts = it.enabled.iter().filter_map(|word| word.split_once('/'));
            let features = parts.filter(|(name, _)| name.trim_end_matches('?') == dependency.name);
            pending.extend(requested_features(dependency, features.map(|(_, feature)| feature)));
        }
    }
    Ok(crates)
}

/// Returns the folder of a crate of Synod with each feature that it is asked for. The empty name stands for
/// the crate itself.
fn requested_features<'a>(
    dependency: &Dependency,
    more: impl IntoIterator<Item = &'a str>,
) -> Vec<(String, String)> {
    let Some(folder) = &dependency.folder else { return Vec::new() };
    let mut features = strings(&dependency.keys, "features");
    features.push(if dependency.has_flag("default-features", false) { "" } else { "default" }.into());
    features.extend(more.into_iter().map(String::from));
    features.into_iter().map(|feature| (folder.clone(), feature)).collect()
}

impl Needed {
    fn read(workspace: &Workspace, folder: &str) -> Result<Needed> {
        let manifest = workspace.manifest(folder)?;
        let targets = table(&manifest, "target");
        let of_targets =
            targets.keys().map(|target| (format!("target.{target:?}."), table(&targets, target)));
        let mut dependencies = Vec::new();
        for (prefix, within) in [(String::new(), manifest.clone())].into_iter().chain(of_targets) {
            for kind in ["dependencies", "build-dependencies"] {
                for (name, value) in table(&within, kind) {
                    dependencies
                        .push((format!("{prefix}{kind}"), workspace.dependency(folder, &name, &value)?));
                }
            }
        }
        Ok(Needed { manifest, dependencies, enabled: BTreeSet::new() })
    }

    pub(crate) fn has_feature(&self, name: &str) -> bool {
        self.enabled.contains(name)
    }

    /// Returns the dependencies that are turned on.
    pub(crate) fn dependencies(&self) -> impl Iterator<Item = &(String, Dependency)> {
        let features = self.manifest.get("features");
        self.dependencies.iter().filter(move |(_, it)| {
            // A dependency's bare name turns it on only if no feature has that name.
            let is_shadowed = features.is_some_and(|features| features.get(&it.name).is_some());
            let names_it = |word: &String| match word.strip_prefix("dep:") {
                Some(name) => name == it.name,
                None => {
                    word.split_once('/').map_or(*word == it.name && !is_shadowed, |(name, _)| name == it.name)
                }
            };
            !it.has_flag("optional", true) || self.enabled.iter().any(names_it)
        })
    }

    /// Returns the features that are turned on, without their weak mentions of dependencies that are not.
    pub(crate) fn features(&self) -> Vec<(String, Vec<String>)> {
        let all = table(&self.manifest, "features");
        let exists = |word: &String| {
            word.split_once("?/").is_none_or(|(name, _)| self.dependencies().any(|(_, it)| it.name == name))
        };
        let names = all.keys().filter(|name| self.enabled.contains(*name));
        names.map(|name| (name.clone(), strings(&all, name).into_iter().filter(exists).collect())).collect()
    }
}
