//! Saves failures as replay files beside `Cargo.toml`, which later sweeps try first.
use std::{
    env, fs, io,
    path::{Path, PathBuf},
    thread,
};

use crate::{
    Subject,
    counterexample::{Counterexample, file::ReplayFileError},
};

/// Where failures are kept, beside `Cargo.toml`.
const FOLDER: &str = "synod-failures";

/// Identifies a `#[test]` function, and the folder in which its failures are saved.
#[derive(Clone, Debug)]
pub struct Test {
    /// The test's module path, with `-` for `::`, because it becomes the name of a file.
    pub(super) name: String,
    folder: PathBuf,
}

/// The replay file of an earlier failure.
pub(super) struct SavedFailure {
    pub(super) path: PathBuf,
    /// The seed that it was found with.
    pub(super) seed: Option<u64>,
}

impl Test {
    /// A test of this name that keeps its failures in this folder.
    pub fn new(name: &str, folder: PathBuf) -> Test {
        Test { name: name.replace("::", "-"), folder }
    }

    /// The test that runs on this thread: the test harness names its threads after the tests.
    pub fn this() -> Test {
        let package = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default());
        Test::new(thread::current().name().unwrap_or("main"), package.join(FOLDER))
    }

    /// Returns this test with another folder for its failures.
    #[must_use]
    pub fn keeping_in(self, folder: PathBuf) -> Test {
        Test { folder, ..self }
    }

    /// Returns the command that runs this test.
    pub(super) fn command(&self) -> String {
        format!("cargo test {}", self.name.replace('-', "::"))
    }

    /// Returns the path of this seed's replay file.
    pub(super) fn file(&self, seed: u64) -> PathBuf {
        self.folder.join(format!("{}-seed-{seed}.replay.jsonl", self.name))
    }

    /// Returns the path of the replay file of a model check.
    pub(super) fn model_check_file(&self) -> PathBuf {
        self.folder.join(format!("{}-model-check.replay.jsonl", self.name))
    }

    /// Lists this test's saved failures, sorted by name.
    pub(super) fn saved_failures(&self) -> Vec<SavedFailure> {
        let Ok(files) = fs::read_dir(&self.folder) else { return Vec::new() };
        let mut paths: Vec<PathBuf> = files.filter_map(|file| Some(file.ok()?.path())).collect();
        paths.sort();
        let saved = paths.into_iter().filter_map(|path| {
            let name = path.file_name()?.to_str()?;
            let seed = name.strip_prefix(&self.name)?.strip_prefix("-seed-")?.strip_suffix(".jsonl")?;
            let seed = seed.strip_suffix(".replay").unwrap_or(seed).parse().ok();
            Some(SavedFailure { path, seed })
        });
        saved.collect()
    }
}

impl SavedFailure {
    /// Reads the file. A user may have renamed something in it, so an edit that changes only names is
    /// accepted.
    pub(super) fn read(&self, subject: &Subject) -> Result<Counterexample, String> {
        let text = fs::read(&self.path).map_err(|error| error.to_string())?;
        let read = |accepts_edits| Counterexample::read(subject, &mut text.as_slice(), accepts_edits);
        // A wrong checksum counts as a rename if the file still has as many actions as its end marker says.
        let was_renamed = |error: &ReplayFileError| match error {
            ReplayFileError::Edited { found, said } => found == said,
            ReplayFileError::EditedHeader => true,
            _ => false,
        };

        match read(false) {
            Err(error) if was_renamed(&error) => read(true),
            read => read,
        }
        .map_err(|error| match error {
            ReplayFileError::OtherAlgorithm { found } => {
                format!(
                    "it is for {found}, not {}; sweep each algorithm in a #[test] of its own",
                    subject.name
                )
            }
            error => error.to_string(),
        })
    }

    /// Reports an unreadable file whose seed now passes, with the remedy.
    pub(super) fn unreadable(&self, why: &str) -> String {
        let path = relative_path(&self.path);
        let seed = match self.seed {
            Some(seed) => format!(
                "Seed {seed}, with which it was found, passes now, but may no longer give the same run. "
            ),
            None => String::new(),
        };
        format!(
            "{path} has a failure of this test, and cannot be read any more:\n  {why}\n\n{seed}It is therefore unknown whether that \
             failure is gone. Was something renamed? Write the new name into the file, or put `#[serde(alias = \"…\")]` with the \
             old name where it was renamed. Otherwise delete the file."
        )
    }
}

/// Writes a failure's replay file and its HTML timeline.
pub(super) fn save_failure(subject: &Subject, failure: &Counterexample, path: &Path) -> io::Result<()> {
    fs::create_dir_all(path.parent().unwrap_or(Path::new(".")))?;
    let timeline_html = failure.film(subject);
    fs::write(timeline_path(path), timeline_html)?;
    let replay_file_text = failure.recording(subject);
    fs::write(path, replay_file_text)
}

pub(super) fn timeline_path(path: &Path) -> PathBuf {
    // The name ends with `.replay.jsonl`, and both parts of that are replaced.
    path.with_extension("").with_extension("html")
}

/// Makes a path relative to the package's folder, where Cargo runs tests.
pub(super) fn relative_path(path: &Path) -> String {
    let root = env::current_dir().unwrap_or_default();
    path.strip_prefix(&root).unwrap_or(path).display().to_string()
}
