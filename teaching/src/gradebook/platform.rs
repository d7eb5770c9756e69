//! The zip file in which Canvas or Moodle exports the submissions of an assignment, or that file unpacked.
//!
//! | platform | name of a file |
//! |---|---|
//! | Canvas | `NAME[_LATE]_USER_UPLOAD_FILE`, with the ids of the user and of the upload |
//! | Moodle | `NAME_PARTICIPANT_assignsubmission_file`, and then `/FILE`, `_/FILE` or `_FILE` |
use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::BufReader,
    path::{Path, PathBuf},
};

use serde::{Deserialize, Serialize};
use zip::ZipArchive;

use crate::{
    Error, Result,
    hand_in::{HandIn, file_names, is_ignored, listed, sanitize},
    marking::{Marker, Work, progress},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Platform {
    Canvas,
    Moodle,
}

/// A student, as an export names them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Student {
    /// Canvas's id of the user, or Moodle's number of the participant in this assignment.
    pub(crate) id: u64,
    pub(crate) name: String,
    /// Moodle's export does not say this.
    pub(crate) is_late: Option<bool>,
    /// The name under which the platform takes a file of feedback for this student.
    pub(crate) feedback_file: String,
}

impl Student {
    /// Describes a student who is only in the roster. Canvas takes no feedback for them.
    pub(crate) fn without_upload(platform: Platform, id: u64, name: &str) -> Student {
        Student {
            id,
            name: name.to_owned(),
            is_late: None,
            feedback_file: feedback_file(platform, name, id, 0),
        }
    }
}

const FEEDBACK: &str = "feedback.txt";

fn feedback_file(platform: Platform, name: &str, id: u64, upload: u64) -> String {
    let name: String =
        name.chars().filter(|c| c.is_alphanumeric() || [' ', '-'].contains(c)).take(40).collect();
    // Canvas takes the first number for the id.
    let name = if name.chars().any(char::is_alphabetic) { name.as_str() } else { "student" };
    match platform {
        Platform::Canvas => format!("{name}_{id}_{upload}_{FEEDBACK}"),
        Platform::Moodle => format!("{name}_{id}_assignsubmission_file_{FEEDBACK}"),
    }
}

/// A file or a folder of an export.
struct Upload {
    student: Student,
    /// The name that the student gave it.
    name: String,
    place: Place,
}

enum Place {
    /// The index in the zip file.
    Zipped(usize),
    OnDisk(PathBuf),
}

pub(crate) struct Export {
    path: PathBuf,
    pub(crate) platform: Platform,
    /// The uploads of each student, by their id.
    uploads: BTreeMap<u64, Vec<Upload>>,
    /// The files that belong to no student.
    pub(crate) strays: Vec<String>,
}

impl Export {
    pub(crate) fn open(path: &Path) -> Result<Export> {
        let mut export = Export {
            path: path.to_owned(),
            platform: Platform::Canvas,
            uploads: BTreeMap::new(),
            strays: Vec::new(),
        };
        let entries = export.entries()?;
        if entries.iter().any(|(name, _)| moodle_upload(name).is_some()) {
            export.platform = Platform::Moodle;
        }

        for (name, place) in entries {
            let parsed = match export.platform {
                Platform::Canvas => canvas_upload(&name),
                Platform::Moodle => moodle_upload(&name),
            };
            // Feedback is named like an upload, and may be mistaken for the export.
            match parsed.filter(|(_, file)| file != FEEDBACK) {
                Some((student, name)) => {
                    export.uploads.entry(student.id).or_default().push(Upload { student, name, place });
                }
                None => export.strays.push(name),
            }
        }

        if export.uploads.is_empty() {
            return Err(Error::Usage(format!(
                "{} is not an export of Canvas (Download Submissions) or of Moodle (Download all submissions): \
                 no file has the id of a student in its name, as in doejane_101_201_solution.rs. Canvas leaves \
                 it out while grading is anonymous. Found: {}",
                path.display(),
                if export.strays.is_empty() { "nothing".to_owned() } else { listed(&export.strays) }
            )));
        }
        Ok(export)
    }

    /// A single submission may have a few files whose names look like those of an export.
    pub(crate) fn is_of_a_class(&self) -> bool {
        self.uploads.len() > self.strays.len().max(1)
    }

    fn archive(&self) -> Result<ZipArchive<BufReader<File>>> {
        let wrong = |why: &dyn std::fmt::Display| {
            Error::Usage(format!(
                "{}: {why}; name the zip file of an export, or its folder",
                self.path.display()
            ))
        };
        if !self.path.is_file() {
            return Err(wrong(&"there is no such file"));
        }
        let file = File::open(&self.path).map_err(|error| wrong(&error))?;
        ZipArchive::new(BufReader::new(file)).map_err(|error| wrong(&error))
    }

    /// Lists all files of a zip file, or the top level of a folder.
    fn entries(&self) -> Result<Vec<(String, Place)>> {
        let mut entries = Vec::new();
        if self.path.is_dir() {
            for entry in fs::read_dir(&self.path).map_err(Error::at(&self.path))?.flatten() {
                let name = entry.file_name().to_string_lossy().into_owned();
                entries.extend((!is_ignored(&name)).then(|| (name, Place::OnDisk(entry.path()))));
            }
        } else {
            let names = file_names(&self.archive()?);
            // An export that was unpacked and zipped again has a folder around all its files.
            let top =
                names.first().and_then(|(_, name)| name.split_once('/')).map(|(top, _)| format!("{top}/"));
            let top = top.filter(|top| moodle_upload(top).is_none());
            let top =
                top.filter(|top| names.iter().all(|(_, name)| name.starts_with(top))).unwrap_or_default();
            for (index, name) in &names {
                entries.push((name[top.len()..].to_owned(), Place::Zipped(*index)));
            }
        }
        entries.sort_by(|one, other| one.0.cmp(&other.0));
        Ok(entries)
    }

    pub(crate) fn students(&self) -> impl Iterator<Item = &Student> {
        self.uploads.values().map(|uploads| &uploads[0].student)
    }

    /// Reads the submission of each student, with all their uploads joined.
    pub(crate) fn works(&self, marker: &Marker<'_>) -> Result<Vec<(Student, Work)>> {
        progress(&format!("reading the uploads of {} students", self.uploads.len()));
        let mut archive = if self.path.is_dir() { None } else { Some(self.archive()?) };
        let mut works = Vec::new();
        for uploads in self.uploads.values() {
            let mut hand_in = HandIn::new(marker.wanted());
            for upload in uploads {
                let name = self.original_name(upload, uploads);
                match (&upload.place, &mut archive) {
                    (Place::OnDisk(path), _) => hand_in.add_path(path, &name),
                    (Place::Zipped(index), Some(archive)) => {
                        let file = archive.by_index(*index);
                        hand_in.add_file(&name, file.map_err(|error| format!("cannot be read: {error}")));
                    }
                    (Place::Zipped(_), None) => {}
                }
            }

            let student = uploads[0].student.clone();
            let work = marker.work(format!("{} ({})", student.name, student.id), &hand_in);
            works.push((student, work));
        }
        Ok(works)
    }

    /// Canvas numbers a file that a student uploads again, as in `node-2.py`. The number stays only if it tells
    /// two uploads apart.
    fn original_name(&self, upload: &Upload, all: &[Upload]) -> String {
        let unnumbered = |name: &str| {
            let (stem, extension) = name.rsplit_once('.').unwrap_or((name, ""));
            match stem.rsplit_once('-') {
                Some((stem, count)) if number(count).is_some() => format!("{stem}.{extension}"),
                _ => name.to_owned(),
            }
        };
        let original = unnumbered(&upload.name);
        let is_unique = all.iter().filter(|other| unnumbered(&other.name) == original).count() == 1;
        if self.platform == Platform::Canvas && is_unique { original } else { upload.name.clone() }
    }
}

fn number(text: &str) -> Option<u64> {
    text.parse().ok().filter(|number: &u64| number.to_string() == text)
}

/// Returns the student of a file of Canvas, and the file's own name. A text or a link has no id of an upload.
fn canvas_upload(path: &str) -> Option<(Student, String)> {
    let parts: Vec<&str> = path.split('_').collect();
    // A name may end with a number too.
    let (at, id, upload, file) = (1..parts.len()).find_map(|at| {
        let (upload, file) = match &parts[at + 1..] {
            [file @ ("text.html" | "link.html")] => (0, (*file).to_owned()),
            [upload, file @ ..] if !file.is_empty() => (number(upload)?, file.join("_")),
            _ => return None,
        };
        Some((at, number(parts[at])?, upload, file))
    })?;

    let is_late = parts[at - 1] == "LATE";
    let name = sanitize(&parts[..at - usize::from(is_late)].join("_"));
    if path.contains('/') || ["anon", "LATE_anon"].contains(&name.as_str()) {
        return None;
    }
    let feedback_file = feedback_file(Platform::Canvas, &name, id, upload);
    Some((Student { id, name, is_late: Some(is_late), feedback_file }, file))
}

/// Returns the student of a file or a folder of Moodle, and the path within their upload.
fn moodle_upload(path: &str) -> Option<(Student, String)> {
    let (student, rest) =
        path.split_once("_assignsubmission_").filter(|(student, _)| !student.contains('/'))?;
    let (name, id) = student.rsplit_once('_')?;
    let id = number(id)?;
    // The name of the plugin, such as `file` or `onlinetext`, comes first.
    let file = rest.split_once(['_', '/']).map_or("", |(_, file)| file.trim_start_matches('/'));

    let feedback_file = feedback_file(Platform::Moodle, name, id, 0);
    Some((Student { id, name: sanitize(name), is_late: None, feedback_file }, file.to_owned()))
}
