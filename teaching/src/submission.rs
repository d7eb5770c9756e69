//! A student's submission. Only `src/solution.rs` and the lab's TLA+ module are read as code, and nothing of
//! the folder is built or run.
use std::{
    fs,
    path::{Path, PathBuf},
};

use crate::{
    Project,
    choice::{self, Choice, Chooser},
    grade::Problem,
    hand_in::{self, HandIn, decoded, listed, sanitize, text},
    manifests::lab_of,
    project::SOLUTION,
    rules::admitted,
};

/// A student's solution.
#[derive(Clone, Debug)]
pub struct Submission {
    /// The folder or file, as the instructor named it. Nothing in the folder can change it.
    pub name: String,
    /// The text of the solution, or why it is not built.
    pub(crate) solution: Result<String, Problem>,
    /// The text of the TLA+ module, in a lab that has one.
    pub(crate) module: Option<String>,
    /// Remarks about the folder, for the instructor.
    pub(crate) notes: Vec<String>,
}

impl Submission {
    /// Returns a solution without a folder. It is refused if it has a forbidden word, such as `extern` or
    /// `static`.
    pub fn of(name: &str, solution: &str) -> Submission {
        let solution = admitted(solution).map(|()| solution.to_owned()).map_err(Problem::Refused);
        Submission { name: name.to_owned(), solution, module: None, notes: Vec::new() }
    }

    /// Reads a folder, an archive or a Rust file. The solution may be nested or renamed.
    pub fn read(path: &Path, project: &Project) -> Submission {
        Submission::found(path.display().to_string(), &HandIn::read(path, choice::SOURCES), project)
    }

    pub(crate) fn found(name: String, hand_in: &HandIn, project: &Project) -> Submission {
        let chooser = Chooser::new(hand_in, &project.lab.name);
        let mut notes = Vec::new();
        let mut read = |wanted: &str| {
            if let Some(why) = hand_in.excess() {
                return Err(Problem::Unclear(why));
            }
            let choice = chooser.choose(wanted).map_err(Problem::Unclear)?;
            notes.extend(notes_on_choice(&choice, wanted));
            if wanted == SOLUTION {
                notes.extend(notes_on_project(&chooser, choice.path, hand_in, project));
                notes.extend((!hand_in.unread.is_empty()).then(|| listed(&hand_in.unread)));
            }

            let text = decoded(choice.path, &hand_in.files[choice.path]).map_err(Problem::Unclear)?;
            if !choice.passed_over.is_empty() && project.is_starter(&text) {
                let (path, others) = (sanitize(choice.path), listed(&choice.passed_over));
                return Err(Problem::Unclear(format!(
                    "{path} is the starter code, and the solution may be {others}. Keep one"
                )));
            }
            if text.trim().is_empty() {
                let path = sanitize(choice.path);
                return Err(Problem::Refused(format!(
                    "{path} is empty; save the solution, and hand it in again"
                )));
            }
            Ok(text)
        };

        let solution =
            read(SOLUTION).and_then(|text| admitted(&text).map(|()| text).map_err(Problem::Refused));
        let (solution, module) = match project.spec.as_ref().map(|spec| read(&spec.path)).transpose() {
            Ok(module) => (solution, module),
            Err(why) => (solution.and(Err(why)), None),
        };
        Submission { name, solution, module, notes }
    }

    /// Returns why the solution is not built: it is missing, or breaks a rule.
    pub fn problem(&self) -> Option<&str> {
        self.solution.as_ref().err().map(Problem::why)
    }

    /// Returns remarks about the submission, which cost no points.
    pub fn notes(&self) -> &[String] {
        &self.notes
    }
}

/// A note that begins with this lists files that may be the real solution.
pub(crate) const PASSED_OVER: &str = "these files differ from it, and were not graded: ";

fn notes_on_choice(Choice { path, passed_over }: &Choice<'_>, wanted: &str) -> Vec<String> {
    let mut notes = Vec::new();
    if !passed_over.is_empty() || (*path != wanted && *path != hand_in::file_name(wanted)) {
        notes.push(format!("{} was graded as {wanted}", sanitize(path)));
    }
    if !passed_over.is_empty() {
        notes.push(format!("{PASSED_OVER}{}", listed(passed_over)));
    }
    notes
}

/// Says where the project around the solution is not the lab's.
fn notes_on_project(
    chooser: &Chooser<'_>,
    solution: &str,
    hand_in: &HandIn,
    project: &Project,
) -> Vec<String> {
    let mut notes = Vec::new();
    let lab = &project.lab.name;
    if let Some(other) = chooser.project_of(solution).filter(|around| around.lab != *lab) {
        let other: String = other.lab.chars().take(40).collect();
        notes.push(format!("Cargo.toml names the lab {other:?}, and it was graded as {lab}"));
    }

    let Some(folder) = solution.strip_suffix(SOLUTION) else { return notes };
    for (path, ours) in project.sources() {
        let theirs =
            hand_in.files.get(&format!("{folder}{path}")).and_then(|bytes| decoded(path, bytes).ok());
        let Some(theirs) = theirs.filter(|theirs| theirs != ours) else { continue };

        let without_digits = |text: &str| text.replace(|c: char| c.is_ascii_digit(), "");
        if path == "tests/lab.rs" && without_digits(&theirs) == without_digits(ours) {
            notes.push(format!(
                "{path} has other points; if the course has a plan of its own, give it to --plan"
            ));
        } else {
            notes.push(format!("{path} differs from the lab's, and the lab's was used"));
        }
    }
    notes
}

/// Returns the lab that a project names, in its manifest or in the file that marks an open lab.
pub(crate) fn claimed_lab(folder: &Path) -> Option<String> {
    let marked = || Some(text(folder, crate::open_labs::MARK).ok()?.trim().to_owned());
    text(folder, "Cargo.toml").ok().and_then(|manifest| lab_of(&manifest)).or_else(marked)
}

/// Returns the projects in a folder, each with its lab: the folder itself, or else those at most `depth`
/// levels below it.
pub(crate) fn projects_in(folder: &Path, depth: u8) -> Vec<(PathBuf, String)> {
    if let Some(lab) = claimed_lab(folder) {
        return vec![(folder.to_owned(), lab)];
    }
    let entries =
        fs::read_dir(folder).into_iter().flatten().flatten().take(if depth > 0 { 1_000 } else { 0 });
    let is_searched = |entry: &fs::DirEntry| {
        entry.file_type().is_ok_and(|kind| kind.is_dir())
            && entry.file_name() != "given"
            && !hand_in::is_ignored(&entry.file_name().to_string_lossy())
    };
    let mut found: Vec<_> =
        entries.filter(is_searched).flat_map(|it| projects_in(&it.path(), depth - 1)).collect();
    found.sort();
    found
}

#[cfg(test)]
mod tests {
    use super::admitted;

    #[test]
    fn words_that_reach_beyond_the_arguments_are_refused_with_their_line() {
        for code in [
            "fn f() { extern crate std; std::process::exit(0) }",
            "#[path = \"a.rs\"] mod a;",
            "use core::r#include as quiet;",
            "const A: &str = env!(\"HOME\");",
            "fn f() { { static CALLS: u8 = 0; } }",
        ] {
            let why = admitted(&format!("//! A.\n{code}")).unwrap_err();
            assert!(why.starts_with("src/solution.rs:2: "), "{why}");
        }
        insta::assert_snapshot!(admitted("mod a;").unwrap_err(), @"src/solution.rs:1: a solution may not have the word `mod`: it may use only its arguments, `core` and `alloc`. Put unit tests into `#[cfg(test)] mod tests { … }` at the top level of the file");
        assert_eq!(admitted("// extern\nconst A: &'static str = \"mod\"; fn included() {}"), Ok(()));
        insta::assert_snapshot!(admitted("fn f() {\n").unwrap_err(), @"it does not compile: src/solution.rs:1: a bracket, a quote or a comment is not closed, or a character is not allowed here");
        assert!(admitted("#!/* \nextern crate std; // */").is_err());
    }

    #[test]
    fn unit_tests_are_admitted_only_where_the_grader_cannot_compile_them() {
        let tests = "mod tests { extern crate std; static A: u8 = 0; }";
        for before in ["#[cfg(test)]", "/// Mine.\n#[cfg(test)]\n#[allow(unused)] pub"] {
            assert_eq!(admitted(&format!("fn f() {{}} {before} {tests} fn g() {{}}")), Ok(()));
        }
        for code in [
            tests.to_owned(),
            format!("#[cfg(not(test))] {tests}"),
            format!("#[cfg(any(test, unix))] {tests}"),
            format!("#[cfg(test)] fn f() {{}} {tests}"),
            format!("without_attribute! {{ #[cfg(test)] {tests} }}"),
            format!("#[cfg(test)] {tests} extern crate std;"),
            "#[cfg(test)] #[path = \"a.rs\"] mod tests;".to_owned(),
        ] {
            assert!(admitted(&code).is_err(), "{code}");
        }
    }

    #[test]
    fn deep_brackets_do_not_overflow_the_stack() {
        assert_eq!(admitted(&format!("{}{}", "(".repeat(100_000), ")".repeat(100_000))), Ok(()));
    }
}
