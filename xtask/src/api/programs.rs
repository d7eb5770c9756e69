//! Packages that hold the release's tests and examples, and depend on today's crates.
//!
//! The manifests are derived from the release's, so today's tests and their helper crates are free to change.
//! They name no version of our crates, so the verdict does not depend on it.
use std::{collections::BTreeMap, path::PathBuf};

use serde_json::json;

use crate::manifests::{Dependency, Package, Workspace};

/// This folder of the copied workspace has the packages, and their names begin with it.
pub(crate) const FOLDER: &str = "released";

/// Returns the files of all packages, relative to the root of the workspace.
pub(crate) fn files(crates: &Workspace, released: &Workspace, imports: &str) -> Vec<(PathBuf, String)> {
    // This package also turns on every feature of every crate, for rustdoc and for the other packages.
    let mut all = header("imports", "2024")
        + "[[example]]\nname = 'imports'\npath = 'imports.rs'\ncrate-type = ['lib']\n[dependencies]\n";
    for package in crates.published() {
        let path = path_to(crates, package);
        let features = json!(Vec::from_iter(package.features.keys()));
        all += &format!("{} = {{ path = {path}, features = {features} }}\n", package.name);
    }
    let file = |package: &str, name: &str| [FOLDER, package, name].iter().collect::<PathBuf>();
    let mut files =
        vec![(file("imports", "Cargo.toml"), all), (file("imports", "imports.rs"), imports.into())];
    files.extend(users(released).map(|it| (file(&it.name, "Cargo.toml"), manifest(it, crates, released))));
    files
}

/// Counts the targets of one kind that are type-checked.
pub(crate) fn count(released: &Workspace, kind: &str) -> usize {
    users(released).flat_map(|package| package.targets(kind)).count()
}

/// Lists the released packages with code that uses the published crates from outside.
fn users(released: &Workspace) -> impl Iterator<Item = &Package> {
    let has_code =
        |package: &Package| kinds(package, released).any(|it| package.targets(it).next().is_some());
    released
        .packages
        .iter()
        .filter(move |package| package.name != env!("CARGO_PKG_NAME") && has_code(package))
}

/// Returns the kinds of targets to take from the release. `find` knows only published crates, and an
/// unpublished library is a helper of the tests, so it is taken too.
fn kinds(package: &Package, released: &Workspace) -> impl Iterator<Item = &'static str> {
    ["test", "example"].into_iter().chain(released.find(&package.name).is_none().then_some("lib"))
}

/// Strings and lists are written as JSON, which TOML reads alike.
fn manifest(package: &Package, crates: &Workspace, released: &Workspace) -> String {
    let mut text = header(&package.name, &package.edition);
    for kind in kinds(package, released) {
        for target in package.targets(kind) {
            let table = if kind == "lib" { "[lib]\ntest = false".into() } else { format!("[[{kind}]]") };
            let path = json!(target.src_path.to_string_lossy());
            text += &format!("{table}\nname = {}\npath = {path}\n", json!(target.name));
        }
    }
    // Declare and enable all features, so that code behind `cfg(feature)` is checked too.
    let features = Vec::from_iter(package.features.keys().filter(|it| *it != "default"));
    text += &format!("[features]\ndefault = {}\n", json!(features));
    text.extend(features.iter().map(|feature| format!("{feature} = []\n")));

    if let Some(own) = crates.find(&package.name).filter(|_| released.find(&package.name).is_some()) {
        text += &format!("[dependencies.{}]\npath = {}\n", own.name, path_to(crates, own));
    }
    // A crate can be both a dependency and a dev-dependency, with different features.
    let mut tables = BTreeMap::<String, Vec<&Dependency>>::new();
    let is_for_tests = |it: &&Dependency| it.kind.as_deref() != Some("build") && it.name != package.name;
    for it in package.dependencies.iter().filter(is_for_tests) {
        let target = it.target.as_ref().map(|cfg| format!("target.{}.", json!(cfg))).unwrap_or_default();
        let table = format!("[{target}dependencies.{}]", it.rename.as_ref().unwrap_or(&it.name));
        tables.entry(table).or_default().push(it);
    }
    for (table, uses) in tables {
        let Dependency { name, req, path, .. } = uses[0];
        // A published crate comes from the workspace under test, a helper from the release, and any other
        // from the registry.
        let source = match released.find(name).and(crates.find(name)) {
            Some(ours) => format!("package = '{name}'\npath = {}", path_to(crates, ours)),
            None if path.is_some() => format!("package = '{FOLDER}-{name}'\npath = '../{name}'"),
            None => format!(
                "package = '{name}'\nversion = '{req}'\ndefault-features = {}\nfeatures = {}",
                uses.iter().any(|it| it.uses_default_features),
                json!(Vec::from_iter(uses.iter().flat_map(|it| &it.features)))
            ),
        };
        text += &format!("{table}\n{source}\n");
    }
    text
}

/// Warnings are off, because a deprecated name is no break.
fn header(name: &str, edition: &str) -> String {
    format!("[package]\nname = '{FOLDER}-{name}'\nedition = '{edition}'\n[lints.rust]\nwarnings = 'allow'\n")
}

fn path_to(crates: &Workspace, package: &Package) -> serde_json::Value {
    json!(format!("../../{}", crates.folder(package).display()))
}
