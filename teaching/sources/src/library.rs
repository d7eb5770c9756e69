//! The copy of Synod's crates in a project.
//!
//! Projects may share a build folder, as all labs of a user do. Cargo then takes two crates for the same if
//! their names, versions and paths within the project are equal, and builds again only if a file is newer
//! than the build. Two rules make that right:
//!
//! 1. A crate's version ends in a digest of its files, so different copies never share a build.
//! 2. All files have one date in the past, so equal copies always do.
use std::{
    collections::BTreeMap,
    fs::{self, File},
    hash::{Hash, Hasher},
    io::Write,
    path::Path,
    time::{Duration, SystemTime},
};

use fnv::FnvHasher;
use toml::Value;

use crate::{
    Dependency, Error, Origin, Result, Workspace,
    compiled::keep_compiled,
    needed::{Needed, needed},
    workspace::{line, table},
};

/// Contents by their paths, which have forward slashes.
pub(crate) type Files = BTreeMap<String, Vec<u8>>;

/// These entries of a crate's folder are not copied. The manifest is generated, and the library builds
/// without the others.
const LEFT_OUT: [&str; 9] = [
    "Cargo.toml",
    "LICENSE-APACHE",
    "LICENSE-MIT",
    "benches",
    "examples",
    "mutants",
    "proptest-regressions",
    "target",
    "tests",
];

/// The build script of this crate packs the specs of Synod's algorithms, if they are there.
const SPECS: &str = "tla";

/// The date of every file is in 2001. Zip files cannot hold one before 1980.
const DATE: Duration = Duration::from_secs(1_000_000_000);

/// Crates of Synod, in the folders that they have in a checkout.
#[derive(Debug)]
pub struct Library(Files);

impl Library {
    /// Reads the crates that these dependencies need.
    ///
    /// # Errors
    /// A file cannot be read, or a manifest is invalid.
    pub fn of(workspace: &Workspace, dependencies: &[Dependency]) -> Result<Library> {
        Library::edited(workspace, dependencies, &BTreeMap::new())
    }

    /// Does the same, but takes the files in `edited` in place of the checkout's.
    ///
    /// # Errors
    /// As for [`of`](Library::of).
    pub fn edited(
        workspace: &Workspace,
        dependencies: &[Dependency],
        edited: &BTreeMap<String, String>,
    ) -> Result<Library> {
        let mut files = Files::new();
        let crates = needed(workspace, dependencies)?;
        let has_algorithms = crates.values().any(|it| it.has_feature("algorithms"));
        for (folder, it) in crates {
            let mut own = Files::new();
            read(&workspace.root.join(&folder), "", &mut own)?;
            for (path, bytes) in &mut own {
                if let Some(text) = edited.get(&format!("{folder}/{path}")) {
                    *bytes = text.clone().into();
                }
            }
            keep_compiled(&mut own, folder != SPECS || has_algorithms);
            let manifest = manifest(workspace, &folder, &it, &own);
            own.insert("Cargo.toml".into(), manifest.into());
            files.extend(own.into_iter().map(|(path, bytes)| (format!("{folder}/{path}"), bytes)));
        }
        for licence in ["LICENSE-APACHE", "LICENSE-MIT"] {
            let path = workspace.root.join(licence);
            files.insert(licence.into(), fs::read(&path).map_err(Error::at(&path))?);
        }
        let unformatted =
            "# `cargo fmt --all` leaves this copy of Synod alone.\ndisable_all_formatting = true\n";
        files.insert("rustfmt.toml".into(), unformatted.into());
        Ok(Library(files))
    }

    /// Adds the crate `unedited`, which keeps an edited copy out of a shared build folder. An edit does not
    /// change a crate's version, and so breaks the first rule.
    #[must_use]
    pub fn refusing_edits(mut self) -> Library {
        let mut digests = String::new();
        for (path, bytes) in &mut self.0 {
            if path.ends_with("/Cargo.toml") {
                let root = "../".repeat(path.matches('/').count());
                bytes.extend(format!("\n[dependencies.synod-unedited]\npath = \"{root}unedited\"\n").bytes());
            }
            digests += &format!("{} {path}\n", digest(bytes));
        }

        let version = format!("0.0.0+{}", digest(digests.as_bytes()));
        let manifest = format!(
            "[package]\nname = \"synod-unedited\"\nversion = \"{version}\"\nedition = \"2024\"\n\n[workspace]\n"
        );
        for (path, text) in [
            ("Cargo.toml", manifest.as_str()),
            ("build.rs", include_str!("unedited.rs.in")),
            ("digests.txt", &digests),
            ("src/lib.rs", "#![no_std]\n"),
        ] {
            self.0.insert(format!("unedited/{path}"), text.into());
        }
        self
    }

    /// Says whether the copy has the file with this path in the checkout.
    pub fn has(&self, path: &str) -> bool {
        self.0.contains_key(path)
    }

    /// Says whether the copy has the package of this name.
    pub fn has_package(&self, name: &str) -> bool {
        let named = line("name", &name.into());
        let mut manifests = self.files().filter(|(path, _)| path.ends_with("/Cargo.toml"));
        manifests.any(|(_, bytes)| String::from_utf8_lossy(bytes).contains(&named))
    }

    /// Returns the contents of the files, with their paths in the checkout.
    pub fn files(&self) -> impl Iterator<Item = (&str, &[u8])> {
        self.0.iter().map(|(path, bytes)| (path.as_str(), bytes.as_slice()))
    }

    /// Writes the files that are missing or differ.
    ///
    /// # Errors
    /// A file cannot be written.
    pub fn write(&self, folder: &Path) -> Result {
        for (path, bytes) in &self.0 {
            let path = path.split('/').fold(folder.to_owned(), |path, name| path.join(name));
            if fs::read(&path).is_ok_and(|present| present == *bytes) {
                continue;
            }
            let write = || {
                fs::create_dir_all(path.parent().unwrap_or(folder))?;
                let mut file = File::create(&path)?;
                file.write_all(bytes)?;
                // A file system that refuses the date costs only a build.
                let _ = file.set_modified(SystemTime::UNIX_EPOCH + DATE);
                Ok(())
            };
            write().map_err(Error::at(&path))?;
        }
        Ok(())
    }
}

/// Computes the same digest as `unedited.rs.in`.
fn digest(bytes: &[u8]) -> String {
    let mut digest = FnvHasher::default();
    for part in bytes.split(|byte| *byte == b'\r') {
        digest.write(part);
    }
    format!("{:016x}", digest.finish())
}

/// Reads a crate's folder without the crates within it. Links are followed, because their targets may not be
/// copied.
fn read(folder: &Path, prefix: &str, files: &mut Files) -> Result {
    for entry in fs::read_dir(folder).map_err(Error::at(folder))? {
        let entry = entry.map_err(Error::at(folder))?;
        let path = entry.path();
        let name = entry.file_name().to_string_lossy().into_owned();
        // Runs leave folders such as `synod-out` and `synod-failures`.
        let is_left_out = prefix.is_empty() && (LEFT_OUT.contains(&&*name) || name.starts_with("synod-"));
        // pip compiles the Python files of a wheel, and the result has their absolute paths.
        let is_junk = name.starts_with('.') || name == "__pycache__";
        if is_left_out || is_junk || path.join("Cargo.toml").exists() {
            continue;
        } else if path.is_dir() {
            read(&path, &format!("{prefix}{name}/"), files)?;
        } else {
            files.insert(format!("{prefix}{name}"), fs::read(&path).map_err(Error::at(&path))?);
        }
    }
    Ok(())
}

/// Writes a manifest that needs no workspace, and names only what the copy has.
fn manifest(workspace: &Workspace, folder: &str, it: &Needed, files: &Files) -> String {
    let mut sections = BTreeMap::<&str, String>::new();
    let root = "../".repeat(folder.split('/').count());
    for (heading, dependency) in it.dependencies() {
        *sections.entry(heading).or_default() += &dependency.line(Origin::Copy(&root));
    }
    for (name, implied) in it.features() {
        *sections.entry("features").or_default() += &line(&name, &implied.into());
    }
    for (key, value) in table(&it.manifest, "lib") {
        *sections.entry("lib").or_default() += &line(&key, &value);
    }
    let sections: String =
        sections.iter().map(|(heading, lines)| format!("\n[{heading}]\n{lines}")).collect();

    let mut digest = FnvHasher::default();
    (files, &sections).hash(&mut digest);
    let mut package = String::new();
    for (key, own) in table(&it.manifest, "package") {
        let value = if own.get("workspace").is_some() { workspace.package.get(&key) } else { Some(&own) };
        package += &match (&*key, value) {
            ("version", Some(Value::String(version))) => {
                format!("version = \"{version}+{:016x}\"\n", digest.finish())
            }
            ("name" | "description" | "edition" | "rust-version" | "license" | "build", Some(value)) => {
                line(&key, value)
            }
            _ => String::new(),
        };
    }
    format!(
        "[package]\n{package}publish = false\nautobins = false\n{sections}
# The code names features that this copy does not have.
[lints.rust]
warnings = \"allow\"

# This crate belongs to no workspace around it.
[workspace]
"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const TREE: [(&str, &str); 13] = [
        ("LICENSE-APACHE", ""),
        ("LICENSE-MIT", ""),
        (
            "Cargo.toml",
            "[workspace]\npackage.version = '1.2.3'\n[workspace.dependencies]\ntop = { path = 'top', version = '1' }\n\
             low = { path = 'low', default-features = false }\nserde = { version = '1', features = ['rc'] }",
        ),
        (
            "top/Cargo.toml",
            "[package]\nname = 'top'\nversion.workspace = true\n\
             [dependencies]\nserde = { workspace = true, features = ['std'] }\nlow = { workspace = true, optional = true }\n\
             [target.'cfg(unix)'.dependencies]\ninner = { path = 'inner', optional = true }\n\
             [dev-dependencies]\ngone = { path = '../gone' }\n\
             [features]\nweak = ['low?/deep']\nstrong = ['dep:low']",
        ),
        ("top/src/lib.rs", ""),
        ("top/src/tests/kept.rs", ""),
        ("top/src/__pycache__/a.pyc", ""),
        ("top/tests/it.rs", ""),
        ("top/synod-out/trace.jsonl", ""),
        ("top/inner/Cargo.toml", "[package]\nname = 'inner'"),
        (
            "low/Cargo.toml",
            "[package]\nname = 'low'\n[dependencies]\ninner = { path = '../top/inner', optional = true }\n\
             [features]\ndefault = ['deep']\ndeep = ['dep:inner']",
        ),
        ("low/src/lib.rs", ""),
        ("unused/Cargo.toml", ""),
    ];

    /// Copies `top` with these features, from the tree with these changes.
    fn copied(features: &[&str], changes: &[(&str, &str)]) -> Result<Library> {
        let tree = tempfile::tempdir().unwrap();
        let files =
            TREE.iter().chain(changes).map(|(path, text)| (path.to_string(), text.as_bytes().to_vec()));
        Library(files.collect()).write(tree.path())?;
        let workspace = Workspace::read(tree.path())?;
        let top =
            workspace.inherited("top")?.with_features(features.iter().map(|it| it.to_string()).collect());
        Library::of(&workspace, &[top])
    }

    fn top_manifest(library: &Library) -> String {
        String::from_utf8(library.0["top/Cargo.toml"].clone()).unwrap()
    }

    #[test]
    fn only_the_crates_that_the_features_reach_are_copied() {
        for (features, crates) in [
            (&[][..], &["top"][..]),
            (&["weak"], &["top"]),
            (&["strong"], &["low", "top"]),
            (&["weak", "strong"], &["low", "top", "top/inner"]),
            (&["strong", "weak"], &["low", "top", "top/inner"]),
            (&["inner"], &["top", "top/inner"]),
        ] {
            let Library(files) = copied(features, &[]).unwrap();
            let folders: Vec<&str> =
                files.keys().filter_map(|path| path.strip_suffix("/Cargo.toml")).collect();
            assert_eq!(folders, crates, "{features:?}");
        }
    }

    #[test]
    fn a_crate_comes_without_its_tests_and_names_only_what_is_there() {
        let library = copied(&["weak", "inner"], &[]).unwrap();
        let files: Vec<&str> = library.0.keys().filter_map(|path| path.strip_prefix("top/")).collect();
        assert_eq!(files, ["Cargo.toml", "inner/Cargo.toml", "src/lib.rs", "src/tests/kept.rs"]);
        let manifest = top_manifest(&library);
        let expected = r#"
[dependencies]
serde = { features = ["std","rc"], version = "1" }

[features]
weak = []

[target."cfg(unix)".dependencies]
inner = { optional = true, path = "../top/inner" }
"#;
        assert!(manifest.contains(expected) && manifest.contains("version = \"1.2.3+"), "{manifest}");
    }

    #[test]
    fn the_version_changes_with_the_crates_own_files_and_with_no_others() {
        let changed = |path| top_manifest(&copied(&["strong"], &[(path, "// New.")]).unwrap());
        let plain = top_manifest(&copied(&["strong"], &[]).unwrap());
        assert_ne!(changed("top/src/lib.rs"), plain);
        assert_eq!(changed("top/tests/it.rs"), plain);
    }

    #[test]
    fn a_manifest_that_makes_no_sense_is_named() {
        for (text, why) in [
            ("[dependencies]\na.workspace = true", "a is not among the [workspace.dependencies]"),
            ("[dependencies]\na.path = '../../a'", "a lies outside of the checkout"),
            ("[dependencies", "TOML parse error"),
        ] {
            let error = copied(&[], &[("top/Cargo.toml", text)]).unwrap_err();
            assert!(error.path.ends_with("top/Cargo.toml") && error.to_string().contains(why), "{error}");
        }
    }
}
