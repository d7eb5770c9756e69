//! Finds the solution in what a learning platform exports: nested folders, zip files and renamed files.
use std::{
    collections::VecDeque,
    fs::{self, File},
    io::Read,
    path::Path,
    rc::Rc,
};

use crate::{manifests::lab_of, rules::MAX_BYTES, submission::claimed_lab, zip};

/// The search of one hand-in looks at no more files and folders than this.
const MAX_ENTRIES: usize = 20_000;

/// At most this many further candidates are compared. Any others count as different.
const MAX_COPIES: usize = 16;

/// At most this many manifests are read.
const MAX_PROJECTS: usize = 200;

/// All zip files of one hand-in may have this size together. A project that was zipped with its `target/` can
/// be this large.
const MAX_ZIP_BYTES: usize = 512 << 20;

/// The files of one hand-in that may be its solution, and what else was seen.
#[derive(Default)]
struct Search {
    /// The path that the file has in a project.
    wanted: String,
    sources: Vec<Source>,
    /// The names of other files, and why a zip file was not read.
    others: Vec<String>,
    entries: usize,
    zip_bytes: usize,
}

/// A file of the wanted language or a manifest, by its path in the hand-in.
struct Source {
    path: String,
    read: Box<dyn Fn() -> Result<String, String>>,
}

/// Returns the path and the text of a student's file in a folder, a zip file or a single file. `wanted` is
/// its path in a project.
pub(crate) fn find(hand_in: &Path, lab: &str, wanted: &str) -> Result<(String, String), String> {
    let mut search = Search { wanted: wanted.to_owned(), ..Search::default() };
    if hand_in.is_dir() {
        // The top folder may be the project of another lab, with that of this lab within it.
        let is_of_another = claimed_lab(hand_in).is_some_and(|claimed| claimed != lab);
        let path = [wanted, file_name(wanted)].into_iter().find(|path| hand_in.join(path).exists());
        if let Some(path) = path.filter(|_| !is_of_another) {
            return Ok((path.to_owned(), text(hand_in, path)?));
        }
        search.folder(hand_in);
    } else {
        let folder = hand_in.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let name = hand_in.file_name().unwrap_or_default().to_string_lossy();
        // A link among the hand-ins could name another student's solution.
        if hand_in.is_symlink() {
            return Err(format!("{} is a link to a file outside of the submission", sanitize(&name)));
        }
        search.file(folder, &name);
    }
    search.keep_project_of(lab)?;
    search.choose_solution()
}

impl Search {
    /// Walks breadth first, and follows no link to a folder.
    fn folder(&mut self, root: &Path) {
        let mut open = VecDeque::from([String::new()]);
        while let Some(folder) = open.pop_front() {
            let entries = fs::read_dir(root.join(&folder)).into_iter().flatten().flatten();
            let mut entries: Vec<_> = entries.take(MAX_ENTRIES + 1).collect();
            entries.sort_by_key(fs::DirEntry::file_name);
            for entry in entries {
                self.entries += 1;
                if self.entries > MAX_ENTRIES {
                    return;
                }
                let name = entry.file_name().to_string_lossy().into_owned();
                match entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                    _ if is_ignored(&name) => {}
                    true => open.push_back(format!("{folder}{name}/")),
                    false => self.file(root, &format!("{folder}{name}")),
                }
            }
        }
    }

    fn file(&mut self, root: &Path, path: &str) {
        if self.has_wanted_extension(path) || is_manifest(path) {
            let root = root.to_owned();
            let own = path.to_owned();
            self.sources.push(Source { path: path.to_owned(), read: Box::new(move || text(&root, &own)) });
        } else if is_zip(path) {
            let archive = bytes(root, path, MAX_ZIP_BYTES.saturating_sub(self.zip_bytes));
            self.archive(path, archive, true);
        } else {
            self.others.push(path.to_owned());
        }
    }

    /// Some platforms accept only text files, so students append `.txt`.
    fn has_wanted_extension(&self, path: &str) -> bool {
        Path::new(path.to_lowercase().trim_end_matches(".txt")).extension()
            == Path::new(&self.wanted).extension()
    }

    /// Platforms zip what a student has zipped, so one archive within an archive is opened too.
    fn archive(&mut self, path: &str, archive: Result<Vec<u8>, String>, is_outermost: bool) {
        let archive = match archive {
            Ok(archive) => Rc::new(archive),
            Err(why) => return self.others.insert(0, why),
        };
        self.zip_bytes += archive.len();
        if self.zip_bytes > MAX_ZIP_BYTES {
            return self.others.insert(0, format!("{path} is larger than {} MiB", MAX_ZIP_BYTES >> 20));
        }
        let entries = match zip::entries(&archive) {
            Ok(entries) => entries,
            Err(why) => return self.others.insert(0, format!("{path} {why}")),
        };
        for entry in entries.into_iter().filter(|entry| !entry.name.split('/').any(is_ignored)) {
            self.entries += 1;
            let path = format!("{path}/{}", entry.name);
            if self.entries > MAX_ENTRIES {
                return;
            } else if self.has_wanted_extension(&path) || is_manifest(&path) {
                let archive = Rc::clone(&archive);
                let own = path.clone();
                let read = move || {
                    let bytes = entry.read(&archive, MAX_BYTES).map_err(|why| format!("{own} {why}"))?;
                    decoded(&own, &bytes)
                };
                self.sources.push(Source { path, read: Box::new(read) });
            } else if is_zip(&path) && is_outermost && self.zip_bytes < MAX_ZIP_BYTES {
                let inner = entry.read(&archive, MAX_ZIP_BYTES - self.zip_bytes);
                // A damaged archive may have cost the whole allowance before its damage showed.
                if inner.is_err() {
                    self.zip_bytes = MAX_ZIP_BYTES;
                }
                self.archive(&path, inner.map_err(|why| format!("{path} {why}")), false);
            } else {
                self.others.push(path);
            }
        }
    }

    /// A repository may have the projects of several labs. Their manifests say which files belong to this
    /// one.
    fn keep_project_of(&mut self, lab: &str) -> Result<(), String> {
        let manifests: Vec<Source> = self.sources.extract_if(.., |it| is_manifest(&it.path)).collect();
        let projects = manifests.iter().take(MAX_PROJECTS);
        let projects: Vec<(&str, String)> = projects
            .filter_map(|it| Some((it.path.strip_suffix("Cargo.toml")?, lab_of(&(it.read)().ok()?)?)))
            .collect();
        if projects.iter().any(|(_, claimed)| claimed == lab) {
            self.sources.retain(|source| {
                let around = projects.iter().filter(|(folder, _)| source.path.starts_with(folder));
                around.max_by_key(|(folder, _)| folder.len()).is_some_and(|(_, claimed)| claimed == lab)
            });
        } else if projects.len() > 1 {
            let labs = listed(projects.iter().map(|(_, claimed)| claimed));
            return Err(format!("it has no project of the lab {lab}, only projects of {labs}"));
        }
        Ok(())
    }

    /// Takes the files called `solution.rs`, or else those with `solution` in their names, or else all Rust
    /// files that a project does not come with. If they differ, the grader does not guess. A TLA+ module is
    /// chosen by its own name in the same way.
    fn choose_solution(self) -> Result<(String, String), String> {
        let wanted = &self.wanted;
        if self.entries > MAX_ENTRIES {
            return Err(format!("it has more than {MAX_ENTRIES} files: hand in only {wanted}"));
        }
        let expected_name = file_name(wanted).to_lowercase();
        let stem = expected_name.split('.').next().unwrap_or_default();
        let tiers: [&dyn Fn(&str) -> bool; 3] =
            [&|name| name == expected_name, &|name| name.contains(stem), &|name| {
                !["lib.rs", "lab.rs", "build.rs"].contains(&name)
            }];
        for is_of_tier in tiers {
            let name = |source: &Source| file_name(&source.path).to_lowercase();
            let found: Vec<&Source> = self.sources.iter().filter(|it| is_of_tier(&name(it))).collect();
            let Some((first, others)) = found.split_first() else { continue };
            let text = (first.read)();
            if others.len() > MAX_COPIES || others.iter().any(|other| (other.read)() != text) {
                let paths = listed(found.iter().map(|it| &it.path));
                return Err(format!(
                    "several files could be the solution, and they differ: {paths}. Keep one"
                ));
            }
            return Ok((sanitize(&first.path), text.map_err(|why| sanitize(&why))?));
        }
        let seen = listed(self.others.iter().chain(self.sources.iter().map(|it| &it.path)));
        Err(format!("there is no file {wanted}{}{seen}", if seen.is_empty() { "" } else { "; found: " }))
    }
}

/// Build output, the given code, and what archivers and editors add.
pub(crate) fn is_ignored(name: &str) -> bool {
    ["target", "given", "__MACOSX"].contains(&name) || (name.starts_with('.') && name != "." && name != "..")
}

pub(crate) fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

fn is_manifest(path: &str) -> bool {
    file_name(path) == "Cargo.toml"
}

fn is_zip(path: &str) -> bool {
    path.to_lowercase().ends_with(".zip")
}

fn listed<'a>(names: impl Iterator<Item = &'a String>) -> String {
    let mut names: Vec<String> = names.take(6).map(|name| sanitize(name)).collect();
    if let Some(sixth) = names.get_mut(5) {
        *sixth = "…".into();
    }
    names.join(", ")
}

/// Shortens text that a student chose, and removes its control characters.
fn sanitize(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).take(200).collect()
}

/// Reads a text file of a submission.
pub(crate) fn text(folder: &Path, path: &str) -> Result<String, String> {
    decoded(path, &bytes(folder, path, MAX_BYTES)?)
}

fn decoded(path: &str, bytes: &[u8]) -> Result<String, String> {
    if bytes.len() > MAX_BYTES {
        return Err(format!("{path} is larger than {} KiB", MAX_BYTES >> 10));
    }
    let text = synod_cli_encoding::decode(bytes.to_vec()).map_err(|error| format!("{path}: {error}"))?;
    Ok(text.replace("\r\n", "\n"))
}

/// Reads at most `max + 1` bytes. A link that leaves the folder could name another student's solution.
fn bytes(folder: &Path, path: &str, max: usize) -> Result<Vec<u8>, String> {
    let unreadable = |error: std::io::Error| format!("{path} cannot be read: {}", error.kind());
    let file = folder.join(path).canonicalize().map_err(|_| format!("there is no file {path}"))?;
    if !file.starts_with(folder.canonicalize().map_err(unreadable)?) {
        return Err(format!("{path} is a link to a file outside of the submission"));
    }
    if !fs::metadata(&file).map_err(unreadable)?.is_file() {
        return Err(format!("{path} is not a regular file"));
    }
    let mut bytes = Vec::new();
    File::open(file)
        .and_then(|file| file.take(max as u64 + 1).read_to_end(&mut bytes))
        .map_err(unreadable)?;
    Ok(bytes)
}
