//! Chooses the file of a hand-in that is graded: the one that the student's `cargo test` builds, if there is
//! a project, and otherwise the one whose name fits best.
//!
//! Without a project, the order is any `src/solution.rs`, any `solution.rs`, a Rust file with `solution` in
//! its name, and any Rust file but `lib.rs`, `lab.rs` and `build.rs`. A lab's TLA+ module is found in the
//! same way. The choice is also ambiguous if the first file is the starter code and another differs.
use std::path::Path;

use toml::Table;

use crate::{
    hand_in::{HandIn, Wanted, decoded, file_name, listed},
    manifests::lab_of,
    rules::MAX_BYTES,
};

/// The files from which a lab in Rust chooses.
pub(crate) const SOURCES: Wanted = Wanted {
    has_path: |path| file_name(path) == "Cargo.toml" || matches!(extension(path).as_str(), "rs" | "tla"),
    max_bytes: MAX_BYTES,
};

/// A project comes with Rust files of these names.
const GIVEN_NAMES: [&str; 3] = ["lib.rs", "lab.rs", "build.rs"];

/// Some platforms accept only text files, so students append `.txt`.
fn extension(path: &str) -> String {
    let path = path.to_lowercase();
    Path::new(path.trim_end_matches(".txt")).extension().unwrap_or_default().to_string_lossy().into_owned()
}

/// A folder whose manifest names a lab.
pub(crate) struct LabProject<'a> {
    /// This is empty, or ends with a slash.
    pub(crate) folder: &'a str,
    pub(crate) lab: String,
    /// Whether a workspace around it lists it.
    is_member: bool,
}

pub(crate) struct Choice<'a> {
    pub(crate) path: &'a str,
    /// The files with another text that have a fitting name, or are in the same folder.
    pub(crate) passed_over: Vec<&'a str>,
}

/// The projects of a hand-in, for one lab.
pub(crate) struct Chooser<'a> {
    hand_in: &'a HandIn,
    lab: &'a str,
    projects: Vec<LabProject<'a>>,
}

impl<'a> Chooser<'a> {
    pub(crate) fn new(hand_in: &'a HandIn, lab: &'a str) -> Chooser<'a> {
        /// Each file is compared with each project, so their number needs a limit.
        const MAX_PROJECTS: usize = 200;
        let mut projects = Vec::new();
        let mut members = Vec::new();
        for (path, bytes) in &hand_in.files {
            let Some(folder) = path.strip_suffix("Cargo.toml").filter(|_| !is_given(path)) else { continue };
            let Ok(manifest) = decoded(path, bytes) else { continue };
            for member in members_of(&manifest) {
                members.push(format!("{folder}{}/", member.trim_start_matches("./").trim_end_matches('/')));
            }
            projects.extend(lab_of(&manifest).map(|lab| LabProject { folder, lab, is_member: false }));
        }

        projects.truncate(MAX_PROJECTS);
        for project in &mut projects {
            project.is_member = members.iter().any(|member| lists(member, project.folder));
        }
        Chooser { hand_in, lab, projects }
    }

    /// Returns the innermost project that has this file.
    pub(crate) fn project_of(&self, path: &str) -> Option<&LabProject<'a>> {
        let around = self.projects.iter().filter(|project| path.starts_with(project.folder));
        around.max_by_key(|project| project.folder.len())
    }

    /// Chooses the file for this path of a project.
    ///
    /// # Errors
    /// There is none, or several differ and none of them comes first. The grader does not guess.
    pub(crate) fn choose(&self, wanted: &str) -> Result<Choice<'a>, String> {
        let candidates = self.candidates(wanted)?;
        let name = file_name(wanted).to_lowercase();
        let stem = name.split('.').next().unwrap_or_default();
        let has_stem = |path: &str| file_name(path).to_lowercase().contains(stem);

        let built = self.built(wanted);
        let HandIn { files, others, unread, .. } = self.hand_in;
        // If the project's file is among those that could not be read, no other may stand in for it.
        let may_be_unread =
            !built.is_empty() && !unread.is_empty() && !built.iter().any(|it| files.contains_key(it));
        let candidates = if may_be_unread { Vec::new() } else { candidates };

        let tiers: [&dyn Fn(&str) -> bool; 5] = [
            &|path| built.iter().any(|built| built == path),
            &|path| format!("/{path}").ends_with(&format!("/{wanted}")),
            &|path| file_name(path).to_lowercase() == name,
            &has_stem,
            &|path| !GIVEN_NAMES.contains(&file_name(path)),
        ];
        for is_of_tier in tiers {
            let mut found: Vec<&str> = candidates.iter().copied().filter(|path| is_of_tier(path)).collect();
            found.sort_by_key(|path| path.matches('/').count());
            let Some(&path) = found.first() else { continue };

            let text = |path: &str| decoded("", &self.hand_in.files[path]);
            let chosen_text = text(path);
            if found.iter().any(|other| text(other) != chosen_text) {
                let paths = listed(found);
                return Err(format!(
                    "several files could be the solution, and they differ: {paths}. Keep one"
                ));
            }
            let folder = path.strip_suffix(file_name(path)).unwrap_or_default();
            let is_beside = |other: &str| {
                other
                    .strip_prefix(folder)
                    .is_some_and(|name| !name.contains('/') && !GIVEN_NAMES.contains(&name))
            };
            let passed_over = candidates
                .iter()
                .filter(|other| (has_stem(other) || is_beside(other)) && text(other) != chosen_text);
            return Ok(Choice { path, passed_over: passed_over.copied().collect() });
        }

        let seen = listed(unread.iter().chain(others).chain(files.keys()));
        Err(format!("there is no file {wanted}{}{seen}", if seen.is_empty() { "" } else { "; found: " }))
    }

    /// Returns the paths that the lab's own projects have for a file. A copy of a project does not count if
    /// it lies within the original, or if a workspace lists only the original.
    fn built(&self, wanted: &str) -> Vec<String> {
        let own: Vec<&LabProject<'_>> = self.projects.iter().filter(|it| it.lab == self.lab).collect();
        let has_member = own.iter().any(|project| project.is_member);
        let mut paths = Vec::new();
        for project in &own {
            let is_within = |other: &&LabProject<'_>| {
                other.folder != project.folder && project.folder.starts_with(other.folder)
            };
            if project.is_member || !(has_member || own.iter().any(is_within)) {
                paths.push(format!("{}{wanted}", project.folder));
            }
        }
        paths
    }

    /// Returns the files of the wanted language. Those in the project of another lab count only if the
    /// hand-in has no other project, because its student may have renamed it.
    fn candidates(&self, wanted: &str) -> Result<Vec<&'a str>, String> {
        let is_only_project = self.projects.len() == 1;
        let mut own = Vec::new();
        let mut of_other_labs = Vec::new();
        for path in self.hand_in.files.keys() {
            if extension(path) != extension(wanted) || is_given(path) {
                continue;
            }
            match self.project_of(path) {
                Some(project) if project.lab != self.lab => of_other_labs.push(path.as_str()),
                _ => own.push(path.as_str()),
            }
        }

        if !own.is_empty() || self.projects.iter().all(|project| project.lab == self.lab) {
            Ok(own)
        } else if is_only_project {
            Ok(of_other_labs)
        } else if self.projects.iter().any(|project| project.lab == self.lab) {
            Ok(Vec::new())
        } else {
            let labs = listed(self.projects.iter().map(|project| &project.lab));
            Err(format!("it has no project of the lab {}, only projects of {labs}", self.lab))
        }
    }
}

/// Returns whether an entry of `workspace.members` names a folder. Only a final `*` counts as a pattern.
fn lists(member: &str, folder: &str) -> bool {
    match member.strip_suffix("*/") {
        Some(parent) => folder.strip_prefix(parent).is_some_and(|rest| rest.matches('/').count() == 1),
        None => member == folder,
    }
}

fn is_given(path: &str) -> bool {
    path.split('/').any(|name| name == "given")
}

fn members_of(manifest: &str) -> Vec<String> {
    let members =
        || manifest.parse::<Table>().ok()?.get("workspace")?.get("members")?.clone().try_into().ok();
    members().unwrap_or_default()
}
