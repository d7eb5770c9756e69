//! Reads `*/mutants/*.toml`. `xtask/README.md` describes the format.
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, ensure};
use serde::Deserialize;

use crate::algorithms::{Algorithms, program_with};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    mutant: Vec<Mutant>,
}

/// One `[[mutant]]`. `cargo test` checks that its fragments and its named test still exist.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Mutant {
    pub name: String,
    /// A one-line description of the bug.
    pub(super) what: String,
    /// The optional key `source` says where the bug is known from.
    #[serde(rename = "source")]
    _source: Option<String>,
    /// The name of the file is the default.
    #[serde(default)]
    pub(super) algorithm: String,
    caught_by: Vec<Kind>,
    /// Whether the mutant may be in the sample that CI runs, with its `test` as the detector. Set this only
    /// if that test catches it deterministically in seconds, and its crate builds quickly.
    #[serde(default)]
    pub(super) in_ci: bool,
    /// The model checker's configuration, for the detector `check`. `--unreduced` must find the same depth
    /// and goals there.
    scope: Option<String>,
    /// `"PACKAGE NAME"`, with the test's full name. It is a unit test if a module in that name is called
    /// `tests`, and otherwise a test of the binary `it`.
    test: Option<String>,
    /// The `NAME=VALUE` settings of the sweep that catches it, for a bug that needs a rarely sampled cluster.
    #[serde(default)]
    pub(super) set: Vec<String>,
    /// Whether a sweep may catch it with a counterexample that depends on timing.
    #[serde(default)]
    pub(super) timed: bool,
    /// The most actions that the counterexample of a model check may have. The default is 15.
    pub(super) most_actions: Option<u64>,
    /// With `false`, the model checker's counterexample need not be replayable.
    pub(super) replays: Option<bool>,
    edit: Vec<Edit>,
    /// The name of the folder whose `mutants` has the file.
    #[serde(skip)]
    pub(super) family: String,
    /// Has an entry for each of `caught_by`, and at least one.
    #[serde(skip)]
    pub detectors: Vec<Detector>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Edit {
    file: String,
    replace: String,
    by: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Kind {
    Sweep,
    Check,
    Test,
}

impl Kind {
    pub(super) const ALL: [Kind; 3] = [Kind::Sweep, Kind::Check, Kind::Test];

    pub(super) fn name(self) -> &'static str {
        match self {
            Kind::Sweep => "sweep",
            Kind::Check => "check",
            Kind::Test => "test",
        }
    }
}

pub enum Detector {
    Sweep { feature: String },
    Check { feature: String, scope: String },
    Test { package: String, name: String },
}

impl Detector {
    pub(super) fn kind(&self) -> Kind {
        match self {
            Detector::Sweep { .. } => Kind::Sweep,
            Detector::Check { .. } => Kind::Check,
            Detector::Test { .. } => Kind::Test,
        }
    }

    /// Cargo's arguments for the one executable that this detector runs.
    pub(super) fn build(&self) -> String {
        match self {
            Detector::Sweep { feature } | Detector::Check { feature, .. } => {
                format!("build {}", program_with(feature))
            }
            Detector::Test { package, name } => {
                let is_unit_test = name.split("::").any(|part| part == "tests");
                let target = if is_unit_test { "--lib" } else { "--test it" };
                format!("test --no-run --package {package} {target}")
            }
        }
    }
}

impl Mutant {
    /// Returns the new text of each file that the mutant changes. `read` gives the unmutated text.
    pub fn apply(&self, read: impl Fn(&str) -> Result<String>) -> Result<BTreeMap<String, String>> {
        let mut changed = BTreeMap::new();
        for Edit { file, replace, by } in &self.edit {
            let text = changed.remove(file).map_or_else(|| read(file), Ok)?;
            let times = text.matches(replace.as_str()).count();
            ensure!(times == 1, "{file} has this fragment {times} times, and must have it once:\n{replace}");
            ensure!(replace != by, "an edit of {file} changes nothing");
            changed.insert(file.clone(), text.replace(replace, by));
        }
        Ok(changed)
    }

    fn detector(&self, kind: Kind, algorithms: &Algorithms) -> Result<Detector> {
        // The mistake is in a file and not in the command line, so the error must lose its type.
        let feature = || algorithms.feature(&self.algorithm).map_err(|wrong| anyhow::Error::msg(wrong.0));
        Ok(match kind {
            Kind::Sweep => Detector::Sweep { feature: feature()?.into() },
            Kind::Check => {
                let scope = self.scope.clone().context("the detector `check` needs a `scope`")?;
                Detector::Check { feature: feature()?.into(), scope }
            }
            Kind::Test => {
                let test = self.test.as_deref().and_then(|test| test.split_once(' '));
                let (package, name) = test.context("the detector `test` needs `test = \"PACKAGE NAME\"`")?;
                Detector::Test { package: package.into(), name: name.into() }
            }
        })
    }

    fn complete(&mut self, file: &Path, algorithms: &Algorithms) -> Result<()> {
        self.family = file.iter().nth_back(2).unwrap_or_default().to_string_lossy().into();
        if self.algorithm.is_empty() {
            self.algorithm = file.file_stem().unwrap_or_default().to_string_lossy().into();
        }
        let is_plain = |it: char| it.is_ascii_alphanumeric() || it == '-';
        ensure!(
            !self.name.is_empty() && self.name.chars().all(is_plain),
            "a name has letters, digits and `-`"
        );
        ensure!(!self.caught_by.is_empty(), "`caught_by` names no detector");
        ensure!(!self.in_ci || self.caught_by.contains(&Kind::Test), "`in_ci` needs the detector `test`");
        ensure!(!self.edit.is_empty(), "it has no `[[mutant.edit]]`");
        let detectors = self.caught_by.iter().map(|kind| self.detector(*kind, algorithms));
        self.detectors = detectors.collect::<Result<_>>()?;
        Ok(())
    }
}

/// Reads all mutants of the repository, in the order of their files.
pub fn read(root: &Path) -> Result<Vec<Mutant>> {
    let algorithms = Algorithms::read(root)?;
    let mut all = Vec::new();
    let mut names = BTreeSet::new();
    for file in files(root)? {
        let place = file.display();
        let text = fs::read_to_string(root.join(&file)).with_context(|| format!("cannot read {place}"))?;
        for mut mutant in toml::from_str::<File>(&text).with_context(|| place.to_string())?.mutant {
            mutant.complete(&file, &algorithms).with_context(|| format!("{place}: {}", mutant.name))?;
            ensure!(names.insert(mutant.name.clone()), "{place}: another mutant is called {}", mutant.name);
            all.push(mutant);
        }
    }
    Ok(all)
}

fn files(root: &Path) -> Result<BTreeSet<PathBuf>> {
    let mut files = BTreeSet::new();
    let manifest: toml::Table = fs::read_to_string(root.join("Cargo.toml"))?.parse()?;
    let members = manifest.get("workspace").and_then(|workspace| workspace.get("members")?.as_array());
    for family in members.into_iter().flatten().filter_map(toml::Value::as_str) {
        let folder = Path::new(family).join("mutants");
        if root.join(&folder).is_dir() {
            for file in fs::read_dir(root.join(&folder))? {
                files.insert(folder.join(file?.file_name()));
            }
        }
    }
    files.retain(|file| file.extension().is_some_and(|ending| ending == "toml"));
    Ok(files)
}
