//! The directory of specs, either in a checkout or unpacked from the program itself.
use std::{
    collections::{BTreeMap, BTreeSet},
    fs, io,
    path::{Path, PathBuf},
};

use serde::de::DeserializeOwned;
use tempfile::TempDir;

use crate::{
    Expected, Model, Module, Options, Report, TlaError, When, cfg, checker,
    module::{MODELS, resolve_cfg_path},
};

/// The specs that this program was built with: the path of each file below the crate's folder, and its text.
const PACKED: &[(&str, &str)] = cfg_select! {
    // The package of the unit tests has no build script, and they read the checkout.
    test => &[],
    _ => include!(concat!(env!("OUT_DIR"), "/packed.rs")),
};

const EXPECTED: &str = "expected.toml";

/// A directory of specs and their expected results, with one folder per algorithm.
#[derive(Debug)]
pub struct SpecDir {
    folder: PathBuf,
    expected: Expected,
    /// Deletes the folder when it is dropped, if the folder is temporary.
    _temporary: Option<TempDir>,
}

impl SpecDir {
    /// Opens the `tla` folder of a checkout.
    ///
    /// # Errors
    /// Neither it nor a folder in it has an `expected.toml`, or one of these cannot be read.
    pub fn open(folder: &Path) -> Result<SpecDir, TlaError> {
        let inner = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
        let mut lists: Vec<_> = inner.chain([folder.to_owned()]).map(|at| at.join(EXPECTED)).collect();
        lists.retain(|list| list.is_file());
        lists.sort();
        if lists.is_empty() {
            // Reading this file fails with an error that names it.
            lists.push(folder.join(EXPECTED));
        }
        let mut models = Vec::new();
        for path in lists {
            let text = synod_cli_encoding::read(&path)
                .map_err(|why| TlaError::BadExpectations { path: path.clone(), why: why.to_string() })?;
            models.extend(Expected::parse(&path, &text)?.models);
        }
        Ok(SpecDir { expected: Expected { models }, ..SpecDir::at(folder) })
    }

    /// Opens a folder without expectations, such as a project with a trace spec of its own.
    pub fn at(folder: &Path) -> SpecDir {
        SpecDir { folder: folder.to_owned(), expected: Expected { models: Vec::new() }, _temporary: None }
    }

    /// Unpacks the bundled specs into a temporary folder, which is deleted when the result is dropped.
    ///
    /// # Errors
    /// The temporary folder cannot be written.
    pub fn unpack() -> Result<SpecDir, TlaError> {
        let mut expected = Expected { models: Vec::new() };
        for (name, text) in PACKED.iter().filter(|(name, _)| name.ends_with(EXPECTED)) {
            expected.models.extend(Expected::parse(Path::new(name), text)?.models);
        }
        let specs = SpecDir::temporary(expected)?;
        for (name, text) in PACKED {
            specs.write(name, text)?;
        }
        Ok(specs)
    }

    /// Makes a temporary, editable copy of one folder's specs and cfgs.
    ///
    /// # Errors
    /// The folder cannot be read, or the copy cannot be written.
    pub fn copy(&self, algorithm: &str) -> Result<SpecDir, TlaError> {
        let models = self.models().iter().filter(|model| model.algorithm() == algorithm).cloned().collect();
        let copy = SpecDir::temporary(Expected { models })?;
        let path = self.folder.join(algorithm);
        let cfgs = fs::read_dir(path.join(MODELS)).into_iter().flatten().flatten();
        let cfgs = cfgs.filter(|file| file.path().extension().is_some_and(|end| end == "cfg"));
        for file in
            fs::read_dir(&path).map_err(|source| TlaError::Files { path, source })?.flatten().chain(cfgs)
        {
            let name = format!("{algorithm}/{}", file.file_name().to_string_lossy());
            if name.ends_with(".tla") || name.ends_with(".cfg") {
                copy.write(&name, &self.read(&name)?)?;
            }
        }
        Ok(copy)
    }

    fn temporary(expected: Expected) -> Result<SpecDir, TlaError> {
        let temporary = temporary_folder("synod-tla-")?;
        let folder = temporary.path().to_owned();
        Ok(SpecDir { folder, expected, _temporary: Some(temporary) })
    }

    /// Returns the text of a file, such as `raft/Raft.tla`. The name `raft/MCRaft.small.cfg` also finds that
    /// file in `raft/models`.
    ///
    /// # Errors
    /// It cannot be read.
    pub fn read(&self, name: &str) -> Result<String, TlaError> {
        let path = resolve_cfg_path(self.folder.join(name));
        synod_cli_encoding::read(&path).map_err(|source| TlaError::Files { path, source })
    }

    /// Reads a TOML file. A missing file counts as empty.
    pub(crate) fn read_toml<T: DeserializeOwned + Default>(&self, name: &str) -> Result<T, TlaError> {
        match self.read(name) {
            Err(TlaError::Files { source, .. }) if source.kind() == io::ErrorKind::NotFound => {
                Ok(T::default())
            }
            text => toml::from_str(&text?).map_err(|why| TlaError::BadExpectations {
                path: self.folder.join(name),
                why: why.to_string(),
            }),
        }
    }

    /// Creates or replaces a file, such as a trace's data or a generated cfg.
    ///
    /// # Errors
    /// It cannot be written.
    pub fn write(&self, name: &str, text: &str) -> Result<PathBuf, TlaError> {
        let path = resolve_cfg_path(self.folder.join(name));
        let written = path.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| fs::write(&path, text));
        written.map_err(|source| TlaError::Files { path: path.clone(), source })?;
        Ok(path)
    }

    /// Returns the folder that the models' names are relative to. An unpacked one is temporary.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Returns the models of all files `expected.toml`, including those that must fail.
    pub fn models(&self) -> &[Model] {
        &self.expected.models
    }

    /// Returns the folders that have models.
    pub fn algorithms(&self) -> BTreeSet<&str> {
        self.models().iter().map(Model::algorithm).collect()
    }

    /// Returns the invariants and properties that a model checks.
    ///
    /// # Errors
    /// Its cfg cannot be read.
    pub fn properties(&self, model: &Model) -> Result<Vec<String>, TlaError> {
        let text = self.read(&format!("{}.cfg", model.cfg))?;
        Ok(cfg::checked_properties(&text).map(|(_, name)| name.to_owned()).collect())
    }

    /// # Errors
    /// There is no such model.
    pub fn model(&self, cfg: &str) -> Result<&Model, TlaError> {
        self.models().iter().find(|model| model.cfg == cfg).ok_or_else(|| TlaError::NoSuchModel {
            name: cfg.to_owned(),
            known: self.models().iter().map(|model| model.cfg.clone()).collect(),
        })
    }

    /// Returns the files of a model.
    pub fn module(&self, model: &Model) -> Module {
        let tla = self.folder.join(model.algorithm()).join(format!("{}.tla", model.module()));
        Module { tla, cfg: resolve_cfg_path(self.folder.join(format!("{}.cfg", model.cfg))) }
    }

    /// Checks a model as [`Module::check_with`] does, but looks for deadlocks only if its cfg has
    /// `CHECK_DEADLOCK TRUE`.
    ///
    /// # Errors
    /// There is no verdict.
    pub fn check(&self, model: &Model, options: &Options) -> Result<Report, TlaError> {
        self.check_or_explain(model, options).map_err(|no_verdict| no_verdict.error)
    }

    /// Works like [`check`](Self::check), but an error comes with what is known, as in
    /// [`Module::check_or_explain`].
    ///
    /// # Errors
    /// This fails in the same cases as [`check`](Self::check).
    pub fn check_or_explain(
        &self,
        model: &Model,
        options: &Options,
    ) -> Result<Report, Box<crate::NoVerdict>> {
        // The closure runs the built-in engine. The module adds what does not depend on the engine, such as
        // warnings about PlusCal.
        self.module(model)
            .run_and_complete_report(options.checks_deadlock && self.checks_deadlock(model), || {
                checker::check_in_spec_dir(self, model, options)
            })
    }

    /// Returns whether the check of this model looks for deadlocks.
    pub fn checks_deadlock(&self, model: &Model) -> bool {
        self.module(model).cfg_text().is_ok_and(|text| cfg::checks_deadlock(&text) == Some(true))
    }

    /// Returns whether a cfg such as `raft/MCRaft.small` and all its modules are those that this program was
    /// built with.
    pub fn is_built_in(&self, cfg: &str) -> bool {
        // Only the cfg's name is needed to find the files, so the other fields are placeholders.
        let model = Model {
            cfg: cfg.to_owned(),
            breaks: None,
            distinct: None,
            depth: None,
            when: When::Test,
            engines: Vec::new(),
        };
        let is_packed = |name: String, text: &str| {
            PACKED.iter().any(|(packed, packed_text)| *packed == name && *packed_text == text)
        };
        let are_packed = |modules: BTreeMap<String, String>| {
            modules.iter().all(|(name, text)| is_packed(format!("{}/{name}.tla", model.algorithm()), text))
        };
        let name = format!("{cfg}.cfg");
        self.read(&name).is_ok_and(|text| is_packed(name, &text))
            && self.modules(&model).is_ok_and(are_packed)
    }

    /// Returns the model's module and all that it extends or instantiates, each with its text. Modules of the
    /// standard library are left out.
    ///
    /// # Errors
    /// A module cannot be read.
    pub fn modules(&self, model: &Model) -> Result<BTreeMap<String, String>, TlaError> {
        let path = |module: &str| self.folder.join(model.algorithm()).join(format!("{module}.tla"));
        let mut modules = BTreeMap::new();
        let mut to_read = vec![model.module().to_owned()];
        while let Some(module) = to_read.pop() {
            let file = path(&module);
            let text =
                synod_cli_encoding::read(&file).map_err(|source| TlaError::Files { path: file, source })?;
            let lines = text.lines().filter(|line| line.contains("EXTENDS ") || line.contains("INSTANCE "));
            let words = lines.flat_map(|line| line.split(|c: char| !c.is_alphanumeric()));
            to_read.extend(words.filter(|word| path(word).is_file()).map(str::to_owned));
            to_read.retain(|other| *other != module && !modules.contains_key(other));
            modules.insert(module, text);
        }
        Ok(modules)
    }
}

/// Returns for each line of a file whether it also occurs in the bundled spec of the same folder and name.
pub(crate) fn bundled_line_flags(file: &Path) -> Vec<bool> {
    let whole = std::path::absolute(file).unwrap_or_default();
    let is_this_file = |name: &str| name.ends_with(".tla") && whole.ends_with(name);
    let Some((_, packed)) = PACKED.iter().find(|(name, _)| is_this_file(name)) else { return Vec::new() };
    let packed: BTreeSet<&str> = packed.lines().collect();
    synod_cli_encoding::read(file).unwrap_or_default().lines().map(|line| packed.contains(line)).collect()
}

/// Creates a folder with a new name, which is deleted when the result is dropped.
pub(crate) fn temporary_folder(prefix: &str) -> Result<TempDir, TlaError> {
    TempDir::with_prefix(prefix).map_err(|source| TlaError::Files { path: std::env::temp_dir(), source })
}
