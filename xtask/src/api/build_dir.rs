//! The copy of a workspace in which rustdoc and the compiler run.
//!
//! Both sides take turns in one folder, and a file is written only when its content differs. Cargo therefore
//! rebuilds exactly what differs. Two folders could not safely share a target folder: Cargo would take a
//! crate of one for the same crate of the other.
//!
//! The API check compares two sides: the last release and the current source. The release's programs (its
//! tests, its examples, and the `imports` of all its public paths) are added as generated packages in
//! `FOLDER`, and must still compile.
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context, Result, ensure};
use synod_xtask::{command::cargo, mutants::scratch::files};

use crate::{
    manifests::Workspace,
    programs::{self, FOLDER},
    read, remove,
};

/// cargo-semver-checks uses these flags itself. It needs the private items to know that a struct has private
/// fields.
const RUSTDOC_FLAGS: &str = "-Z unstable-options --output-format=json --document-private-items --document-hidden-items --cap-lints=allow";

pub(crate) struct Build<'a> {
    source: PathBuf,
    target: PathBuf,
    released: &'a Workspace,
}

impl<'a> Build<'a> {
    /// Makes the copy equal to `crates`, and adds the programs of the release to it.
    pub(crate) fn prepare(
        folder: &Path,
        crates: &Workspace,
        released: &'a Workspace,
        imports: &str,
    ) -> Result<Build<'a>> {
        let mut wanted = BTreeMap::new();
        for file in files(&crates.root)? {
            let path = crates.root.join(&file);
            wanted.insert(file, fs::read(&path).with_context(|| format!("cannot read {}", path.display()))?);
        }
        let manifest = crates.root.join("Cargo.toml");
        let members = "\nmembers = [";
        let text = read(&manifest)?;
        ensure!(text.contains(members), "{} needs a line that begins with `members = [`", manifest.display());
        let text = text.replacen(members, &format!("{members}'{FOLDER}/*',"), 1);
        let added =
            programs::files(crates, released, imports).into_iter().chain([("Cargo.toml".into(), text)]);
        wanted.extend(added.map(|(file, text)| (file, text.into_bytes())));

        let source = folder.join("source");
        fs::create_dir_all(&source)?;
        for old in files(&source)?.into_iter().filter(|file| !wanted.contains_key(file)) {
            let old = source.join(old);
            fs::remove_file(&old).with_context(|| format!("cannot remove {}", old.display()))?;
            // Cargo refuses an empty folder that matches a pattern among the members.
            old.ancestors().skip(1).all(|folder| fs::remove_dir(folder).is_ok());
        }
        for (file, content) in wanted {
            let file = source.join(file);
            if fs::read(&file).ok().as_ref() != Some(&content) {
                let written =
                    file.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| fs::write(&file, content));
                written.with_context(|| format!("cannot write {}", file.display()))?;
            }
        }
        Ok(Build { source, target: folder.join("build"), released })
    }

    /// Writes the JSON of the crates that the release published, and returns its folder.
    pub(crate) fn document(&self) -> Result<PathBuf> {
        let docs = self.target.join("doc");
        // A file of an earlier run must not stand in for one that rustdoc does not write.
        remove(&docs)?;
        let mut doc = self.cargo("doc --no-deps --lib");
        doc.args(self.released.published().map(|package| format!("--package={}", package.name)));
        let status = doc.env("RUSTDOCFLAGS", RUSTDOC_FLAGS).status().context("cannot start cargo")?;
        ensure!(
            status.success(),
            "no crate was compared, because `cargo doc` failed in the copy {}",
            self.source.display()
        );
        Ok(docs)
    }

    /// Tells whether the programs of the release compile, and prints their errors.
    pub(crate) fn type_check(&self) -> Result<bool> {
        let mut check = self.cargo("check --keep-going --tests --examples");
        // Tests name the programs of their package, which the derived packages do not have.
        let programs = self.released.packages.iter().flat_map(|package| package.targets("bin"));
        check.envs(programs.map(|program| (format!("CARGO_BIN_EXE_{}", program.name), &program.name)));
        Ok(check.status().context("cannot start cargo")?.success())
    }

    /// Every command selects all derived packages, so that Cargo chooses the same features and checks each
    /// crate once.
    fn cargo(&self, line: &str) -> Command {
        let mut cargo = cargo(&format!("{line} --quiet --package={FOLDER}-*"));
        cargo.current_dir(&self.source).arg("--target-dir").arg(&self.target);
        // Rustdoc's JSON is unstable. Build scripts watch this variable, so all commands set it.
        cargo.env("RUSTC_BOOTSTRAP", "1");
        cargo
    }
}
