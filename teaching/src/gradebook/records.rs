//! The grades that a gradebook's folder has so far. Each is saved when it is ready, so an interruption loses
//! only the submissions that were being graded.
use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::Write,
    path::{Path, PathBuf},
};

use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::platform::{Platform, Student};
use crate::{
    Error, Grade, Limits, Result,
    commands::{check_vacant, word},
    error::read,
    marking::{self, Marker},
};

const FOLDER: &str = "state";
const SETTINGS: &str = "settings.json";
const FORMAT: u32 = 1;

/// All grades of a folder have these in common.
#[derive(PartialEq, Serialize, Deserialize)]
struct Settings {
    format: u32,
    platform: Platform,
    lab: String,
    parts: Vec<(String, u32)>,
    first_seeds: Vec<u64>,
}

impl Settings {
    /// Says what a command must have, to agree with these settings.
    fn difference(&self, given: &Settings) -> Option<String> {
        Some(if self.format != given.format {
            "a later version of Synod".to_owned()
        } else if (self.platform, &self.lab) != (given.platform, &given.lab) {
            format!("an export from {:?} and --lab {}", self.platform, self.lab)
        } else if self.parts != given.parts {
            "another --part or --plan".to_owned()
        } else if self.first_seeds != given.first_seeds {
            let has_secret = self.first_seeds.len() > 1;
            if has_secret { "a secret that this command lacks" } else { "no secret" }.to_owned()
        } else {
            return None;
        })
    }
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) student: Student,
    /// The digest of the student's submission in the export.
    pub(super) upload: Option<u64>,
    /// Whether the instructor has named a file to grade in its place.
    pub(super) is_of_another_file: bool,
    /// Equal code has equal fingerprints.
    pub(super) fingerprint: Option<u64>,
    pub(super) limits: Limits,
    pub(super) grade: Grade,
}

pub(super) struct Records {
    folder: PathBuf,
    /// The records by the ids of their students.
    pub(super) all: BTreeMap<u64, Record>,
    /// A second command with the same folder waits for this lock.
    _lock: File,
}

impl Records {
    /// Opens the folder of an earlier command with the same settings, or else begins a new one.
    pub(super) fn open(out: &Path, platform: Platform, marker: &Marker<'_>) -> Result<Records> {
        let folder = out.join(FOLDER);
        let lock_path = folder.join("lock");
        if !lock_path.exists() {
            check_vacant(out)?;
        }
        let mut builder = fs::DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        builder.recursive(true).create(&folder).map_err(Error::at(&folder))?;
        let lock = marking::lock(&lock_path)?;

        let settings = Settings {
            format: FORMAT,
            platform,
            lab: marker.lab.name.clone(),
            parts: marker.lab.parts.iter().map(|part| (part.name.clone(), part.points)).collect(),
            first_seeds: marker.options.first_seeds(),
        };
        let mut all = BTreeMap::new();
        for entry in fs::read_dir(&folder).map_err(Error::at(&folder))?.flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            if let Some(Ok(id)) = name.strip_suffix(".json").map(str::parse) {
                all.insert(id, load(&entry.path())?);
            }
        }

        if all.is_empty() {
            save(&folder.join(SETTINGS), &settings)?;
        } else if let Some(difference) = load::<Settings>(&folder.join(SETTINGS))?.difference(&settings) {
            return Err(Error::Usage(format!(
                "the grades in {} were made with {difference}. Give the same again, or a new folder to --out",
                word(out)
            )));
        }
        Ok(Records { folder, all, _lock: lock })
    }

    /// Saves a student's current record. That of another upload is kept, in case the export was the wrong one.
    pub(super) fn save(&mut self, record: Record) -> Result {
        if let Some(old) = self.all.get(&record.student.id).filter(|old| old.upload != record.upload) {
            save(&self.earlier_path(old.student.id, old.upload), old)?;
        }
        save(&self.path(record.student.id), &record)?;
        self.all.insert(record.student.id, record);
        Ok(())
    }

    /// Returns the record of an upload, also if a later upload has replaced it.
    pub(super) fn of_upload(&self, id: u64, upload: Option<u64>) -> Result<Option<Record>> {
        if let Some(record) = self.all.get(&id).filter(|record| record.upload == upload) {
            return Ok(Some(record.clone()));
        }
        let path = self.earlier_path(id, upload);
        path.exists().then(|| load(&path)).transpose()
    }

    fn earlier_path(&self, id: u64, upload: Option<u64>) -> PathBuf {
        self.folder.join(format!("{id}-{:016x}.json", upload.unwrap_or(0)))
    }

    fn path(&self, id: u64) -> PathBuf {
        self.folder.join(format!("{id}.json"))
    }
}

fn load<T: DeserializeOwned>(path: &Path) -> Result<T> {
    serde_json::from_str(&read(path)?).map_err(|error| {
        Error::Usage(format!("{} is damaged: {error}. Remove it to grade again", word(path)))
    })
}

/// A crash leaves the old file or the new one.
fn save(path: &Path, value: &impl Serialize) -> Result {
    let temporary = path.with_extension("new");
    let write = || {
        let mut file = File::create(&temporary)?;
        file.write_all(&serde_json::to_vec_pretty(value)?)?;
        file.sync_all()?;
        fs::rename(&temporary, path)
    };
    write().map_err(Error::at(path))
}
