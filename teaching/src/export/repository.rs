//! The repository that a class clones: one Cargo workspace, with a folder for each lab and one copy of
//! Synod's library.
//!
//! With an open lab, the repository also has a program that tests the student's node.
use std::path::Path;

use synod_teaching_sources::Library;

use super::{
    Options, github, program,
    weeks::{self, GUIDE},
};
use crate::{
    Checkout, Lab, Project, Result,
    checkout::Files,
    error::read,
    hints::NO_HINTS,
    manifests::{CONFIG, LIBRARY, Layout, Needs, pinned_versions},
    open_labs::{self, FOLDER as OPEN, Language},
    project::write_all,
};

pub(super) struct Repository {
    pub(super) labs: Vec<Lab>,
    /// The labs that are not open.
    pub(super) projects: Vec<Project>,
    pub(super) library: Library,
    /// All files but the library, and the starter code of the open labs.
    pub(super) files: Files,
}

impl Repository {
    pub(super) fn new(checkout: &Checkout, labs: &[Lab], options: &Options<'_>) -> Result<Repository> {
        let mut files = weeks::chapters(checkout, labs, options.book)?;
        files.insert("README.md".into(), readme(labs, &files, options));
        files.extend(github::files(checkout, labs, options)?);
        files.extend(pinned_versions(checkout)?);
        let mut needs = Needs::default();
        let mut projects = Vec::new();
        for lab in labs.iter().filter(|lab| !lab.is_open) {
            let project = Project::cut(checkout, lab)?;
            let (own, own_needs) = project.files("exported", Layout::Member, options.has_hints)?;
            files.extend(own.into_iter().map(|(path, text)| (format!("{}/{path}", lab.name), text)));
            needs.members.push(lab.name.clone());
            needs.add(own_needs);
            projects.push(project);
        }
        for lab in labs.iter().filter(|lab| lab.is_open) {
            files.extend(program::open_lab(checkout, lab, options.has_hints)?);
            files.insert(format!("{}/.cargo/config.toml", lab.name), alias(options.language));
            // The handout is here so that it is searched for solutions. The lab's whole README replaces it.
            files.insert(
                format!("{}/README.md", lab.name),
                checkout.read(&format!("{OPEN}/{}/handout.md", lab.name))?,
            );
            needs.excluded.push(lab.name.clone());
        }
        if labs.iter().any(|lab| lab.is_open) {
            files.insert(GUIDE.into(), weeks::guide(checkout, options.book)?);
            let (own, own_needs) = program::package(checkout, true)?;
            files.extend(own);
            needs.add(own_needs);
        }
        let library = needs.library(checkout)?;
        files.insert("Cargo.toml".into(), root_manifest(&needs, &library, &projects));
        files.insert(".cargo/config.toml".into(), CONFIG.into());
        Ok(Repository { labs: labs.to_vec(), projects, library, files })
    }

    /// Returns the text files with their paths.
    pub(super) fn texts(&self) -> impl Iterator<Item = (String, &str)> {
        let library = self.library.files();
        let library = library
            .filter_map(|(path, bytes)| Some((format!("{LIBRARY}/{path}"), str::from_utf8(bytes).ok()?)));
        self.files.iter().map(|(path, text)| (path.clone(), text.as_str())).chain(library)
    }

    pub(super) fn write(self, checkout: &Checkout, out: &Path, options: &Options<'_>) -> Result {
        write_all(out, self.files, Some(self.library))?;
        for lab in &self.labs {
            let folder = out.join(&lab.name);
            let mut changed = Files::new();
            if lab.is_open {
                open_labs::start(checkout, lab, options.language, &folder)?;
            }
            if lab.is_open && options.language == Language::Rust {
                // All labs share a build directory, in which Cargo would confuse packages of one name.
                let manifest =
                    read(&folder.join("Cargo.toml"))?.replace("\"node\"", &format!("{:?}", lab.name));
                changed.insert("Cargo.toml".into(), manifest);
            }
            let mut readme = read(&folder.join("README.md"))?;
            if lab.is_open {
                readme = without_checkout(&readme, options.command(lab));
            }
            if !options.has_hints {
                let is_hint = |line: &&str| line.starts_with("$ ") && line.contains("lab hint");
                readme = readme.split_inclusive('\n').filter(|line| !is_hint(line)).collect();
                changed.insert(NO_HINTS.into(), "This course gives no hints.\n".into());
            }
            changed.insert("README.md".into(), readme);
            write_all(&folder, changed, None)?;
        }
        Ok(())
    }
}

/// Returns the manifest of a workspace that is no package itself.
pub(super) fn root_manifest(needs: &Needs, library: &Library, projects: &[Project]) -> String {
    let mut keys = "[workspace]\nresolver = \"3\"\n".to_owned();
    if !projects.is_empty() {
        // With the programs among them, `cargo test` in the top folder would build the library again, with
        // more features.
        let labs: Vec<&str> = projects.iter().map(|project| project.lab.name.as_str()).collect();
        keys += &format!("default-members = {labs:?}\n");
    }
    needs.workspace(Some(library)).replace("[workspace]\n", &keys)
}

/// Returns the settings that give an open lab its `cargo lab`.
fn alias(language: Language) -> String {
    // A node in Rust is a workspace of its own, which does not have the program.
    let manifest = if language == Language::Rust { " --manifest-path ../Cargo.toml" } else { "" };
    format!("[alias]\nlab = \"run --quiet{manifest} --package {} -- lab\"\n", program::PACKAGE)
}

/// Makes the README of an open lab name the repository's program, and not a checkout of Synod, which has the
/// solution.
fn without_checkout(readme: &str, command: &str) -> String {
    let own = readme.split("\nIf `synod` is not installed").next().unwrap_or(readme);
    own.replace("synod lab ", &format!("{command} "))
        .replace(" in Synod's sources (`share/synod` of a release)", " in this repository")
}

fn readme(labs: &[Lab], chapters: &Files, options: &Options<'_>) -> String {
    let row = |lab: &Lab| {
        let test = if lab.is_open { format!("{} status", options.command(lab)) } else { "cargo test".into() };
        let reading = weeks::reading(chapters, lab);
        format!(
            "| [{0}]({0}/README.md) | {1} | {reading} | {2} | `{test}` |\n",
            lab.name, lab.title, lab.takes
        )
    };
    let mut needs = String::new();
    if options.needs_rust(labs) {
        needs += "Install Rust with `rustup`. The first build takes a few minutes, and shortens `Cargo.lock`; commit that change.\n";
    }
    if labs.iter().any(|lab| lab.is_open) {
        needs += &format!("The labs named open-… are written in {:?}.\n", options.language);
    }
    if options.wheel.is_some() {
        needs += "`pip install -r requirements.txt` installs the program `synod`, which tests them.\n";
    }
    include_str!("../../template/export.md")
        .replace("ROWS\n", &labs.iter().map(row).collect::<String>())
        .replace("NEEDS\n", &needs)
        + &weeks::schedule(chapters, options.weeks)
}
