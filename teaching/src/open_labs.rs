//! Open labs: the student writes a whole node in Python, Go or Rust, and a judge tests the program from
//! outside.
//!
//! The labs are folders of `teaching/open/`. Their judge is a crate there. An installed `synod` has it built
//! in. With a checkout, it is built when it is first needed, so that it fits the labs of that checkout.
mod language;
mod mutants;
mod sources;

use std::{
    env,
    ffi::OsString,
    fs::{self, File},
    path::{Path, PathBuf},
    process::Command,
    sync::Arc,
};

use self::sources::Sources;
pub(crate) use self::{
    language::Language,
    sources::{NodeSubmission, SOURCES},
};
use crate::{
    Checkout, DeskOptions, Error, Grade, Lab, Part, Result, Scored, Story,
    commands::word,
    grade::{Problem, WITH_SECRET},
    grader::{SECRET, cargo, shown},
    kills::{Kills, was_killed},
    limits,
    marking::{self, Work},
};

pub(crate) const FOLDER: &str = "teaching/open";
/// The file in a project that names its lab.
pub(crate) const MARK: &str = "lab.txt";

/// Writes a student's project: the handout, a node that only answers `init`, and the library.
pub(crate) fn start(checkout: &Checkout, lab: &Lab, language: Language, folder: &Path) -> Result<String> {
    let handout = checkout.read(&format!("{FOLDER}/{}/handout.md", lab.name))?;
    let row = |part: &Part| {
        let needs: String = part.needs.iter().map(|needed| format!(", and `{needed}` holds")).collect();
        format!("| `{}` | {} | {}{needs} |\n", part.name, part.points, part.holds)
    };
    let parts: String = lab.parts.iter().map(row).collect();
    let how = checkout.read(&format!("{FOLDER}/empty/README.md.in"))?.replace("COMMAND", "synod lab");
    let readme = format!(
        "# {}\n\n{handout}\n## Parts\n\nAll times are virtual. A part *holds* if your program passes its \
         tests. It then gives all of its points, and\notherwise none.\n\n\
         | part | points | holds if |\n|---|--:|---|\n{parts}\n{how}\n\
         If `synod` is not installed, go to a checkout of Synod, and use `cargo lab status DIR` and\n\
         `cargo lab hint DIR`. DIR is the path of this folder.\n",
        lab.title
    );
    let mut sources = language.empty(checkout)?;
    sources.0.insert("README.md".into(), readme.into());
    sources.0.insert(MARK.into(), format!("{}\n", lab.name).into());
    sources.0.insert(".gitignore".into(), b"/synod-failures\n/target\n__pycache__\n".into());
    sources.write(folder)?;
    let shown = word(folder);
    let file = language.main_file();
    let command = command(checkout);
    let first_run =
        if checkout.is_installed { "" } else { "The first run builds the grader, which takes a minute. " };
    Ok(format!(
        "{shown}: {}. The handout is README.md, and you write {file}.\n\nNext:  {command} status {shown}\n\n\
         {first_run}The first part fails until you write your node.\n",
        lab.title
    ))
}

/// Returns the words with which the user starts a subcommand.
fn command(checkout: &Checkout) -> &'static str {
    if checkout.is_installed { "synod lab" } else { "cargo lab" }
}

/// Fails if a submission needs a program that is not installed, so that a class is not graded halfway.
pub(crate) fn check_tools(works: &[Work]) -> Result {
    let mut checked = Vec::new();
    for work in works {
        if let Work::Open(NodeSubmission { name, node: Ok((language, _)) }) = work
            && !checked.contains(&language)
        {
            let why = |error| {
                std::io::Error::other(format!("nothing was graded, because this submission needs {error}"))
            };
            language.check_tool().map_err(|error| Error::at(name)(why(error)))?;
            checked.push(language);
        }
    }
    Ok(())
}

/// Builds submissions of one lab, and has the grader test them.
pub(crate) struct Grader<'a> {
    checkout: &'a Checkout,
    lab: &'a Lab,
    options: DeskOptions,
    /// The program of the grader, and its first arguments.
    judge: (PathBuf, &'static [&'static str]),
    /// Graders that run side by side have different numbers, and thus different folders.
    worker: usize,
    kills: Kills,
    /// Another grader of this lab waits for the lock.
    _lock: Arc<File>,
}

impl<'a> Grader<'a> {
    /// `has_judge` says whether this program answers to `lab judge`.
    pub(crate) fn open(
        checkout: &'a Checkout,
        lab: &'a Lab,
        options: &DeskOptions,
        has_judge: bool,
    ) -> Result<Grader<'a>> {
        let folder = &options.folder;
        let folder = fs::create_dir_all(folder)
            .and_then(|()| dunce::canonicalize(folder))
            .map_err(Error::in_build_dir(folder))?;
        let lock = marking::lock(&folder.join(format!("{}.lock", lab.name)))?;
        let kills = Kills::default();
        let judge = if has_judge && checkout.is_installed {
            (env::current_exe().map_err(Error::at("the path of this program"))?, &["lab", "judge", "--"][..])
        } else {
            let mut build = Command::new(cargo());
            build
                .args(["build", "--package", "synod-teaching-open-judge"])
                .args(options.release.then_some("--release"));
            let built = language::cargo_build(
                build.current_dir(checkout.root()),
                &folder.join("open-judge"),
                &kills,
            )?;
            (built.map_err(|output| Error::Build { lab: lab.name.clone(), told: output })?, &[][..])
        };
        Ok(Grader {
            checkout,
            lab,
            options: DeskOptions { folder, ..options.clone() },
            judge,
            worker: 0,
            kills,
            _lock: Arc::new(lock),
        })
    }

    /// Returns a grader for one submission, on the thread with this number.
    pub(crate) fn worker(&self, worker: usize) -> Grader<'a> {
        let (options, judge) = (self.options.clone(), self.judge.clone());
        Grader { options, judge, worker, kills: Kills::default(), _lock: self._lock.clone(), ..*self }
    }

    /// Grades a submission. With `failures`, each failing run is shrunk, and its files are kept there.
    pub(crate) fn grade(
        &self,
        submission: &NodeSubmission,
        failures: Option<&Path>,
        progress: &dyn Fn(&str),
    ) -> Result<Grade> {
        let program = match submission.node.clone() {
            Ok((language, sources)) => self.build(language, sources)?.map_err(Problem::Refused),
            Err(problem) => Err(problem),
        };
        let grade = self.score(&submission.name, program, failures, progress)?;
        Ok(self.kills.apply_to(grade, self.lab))
    }

    fn score(
        &self,
        name: &str,
        program: std::result::Result<Vec<OsString>, Problem>,
        failures: Option<&Path>,
        progress: &dyn Fn(&str),
    ) -> Result<Grade> {
        let submission = name.to_owned();
        let program = match program {
            Ok(program) => program,
            Err(problem) => return Ok(Grade { submission, ..Grade::new(self.lab, Err(problem)) }),
        };

        let mut notes = Vec::new();
        // A grade has no path of the grader, whereas a student's own run names the project.
        let again = match failures {
            Some(_) => format!("{} status {}", command(self.checkout), word(Path::new(name))),
            None => "synod lab status".into(),
        };
        let parts = Scored::all(self.lab, &self.options.first_seeds(), &mut |part, first_seed| {
            progress(&part.name);
            let feedback = self.judge(&[first_seed], &program, part, failures, &mut notes)?;
            Ok(feedback.map(|Story { text, .. }| {
                let requirement = part.requirement();
                format!("{text}\n{requirement}\nTo test only this part:  {again} --part {}", part.name).into()
            }))
        })?;
        let has_secret = self.options.secret.is_some();
        Ok(Grade { submission, has_secret, notes, ..Grade::new(self.lab, Ok(parts)) })
    }

    fn folder(&self) -> PathBuf {
        self.options.folder.join(self.folder_name())
    }

    fn folder_name(&self) -> String {
        format!("{}-{}", self.lab.name, self.worker)
    }

    /// Returns the command that starts a node, or why the submission does not build.
    fn build(
        &self,
        language: Language,
        mut sources: Sources,
    ) -> Result<std::result::Result<Vec<OsString>, String>> {
        let folder = self.folder();
        let empty = language.empty(self.checkout)?;
        let build = |sources: &Sources, is_trusted| {
            let _ = fs::remove_dir_all(&folder);
            sources.write(&folder)?;
            let target = self.options.folder.join("open-nodes").join(self.folder_name());
            language.build(&folder, &target, is_trusted, &self.kills)
        };
        // The empty node is built first, so that a missing compiler never becomes a student's zero.
        build(&empty, true)?.map_err(|output| Error::Build { lab: self.lab.name.clone(), told: output })?;
        // The starter code supplies the files that the submission lacks, such as the library.
        for (path, bytes) in empty.0 {
            sources.0.entry(path).or_insert(bytes);
        }
        Ok(build(&sources, false)?.map_err(|output| self.shown(&format!("it does not build:\n{output}"))))
    }

    /// Runs the grader on one part, once for each of these first seeds. Returns the feedback on the first
    /// failure, or `None` if all pass. The grader's remarks go into `notes`, unless one there has the same
    /// first line.
    fn judge(
        &self,
        first_seeds: &[u64],
        program: &[OsString],
        part: &Part,
        failures: Option<&Path>,
        notes: &mut Vec<String>,
    ) -> Result<Option<Story>> {
        let limits = self.options.limits;
        for &first_seed in first_seeds {
            let mut command = limits.command(&self.judge.0);
            command
                .args(self.judge.1)
                .args([&self.lab.name, &part.name])
                .args(program)
                .current_dir(self.folder())
                .env_remove(SECRET);
            let folder = failures.map(|folder| format!("{}\n", folder.join(&part.name).display()));
            let ended = limits::run(&mut command, &format!("{first_seed}\n{}", folder.unwrap_or_default()))?;
            // No node writes to the grader's stderr, and a note that quotes one is a single line of JSON.
            self.kills.note(was_killed(ended.status) || ended.stderr.lines().any(|line| line == "killed"));
            let remarks = ended.stderr.lines().filter_map(|line| line.strip_prefix("note: "));
            for note in remarks.filter_map(|json| serde_json::from_str::<String>(json).ok()) {
                let note = self.shown(&note);
                let is_same = |known: &String| {
                    known.trim_start_matches(WITH_SECRET).lines().next() == note.lines().next()
                };
                if !notes.iter().any(is_same) {
                    notes.push(if first_seed == 0 { note } else { format!("{WITH_SECRET}{note}") });
                }
            }
            // The grader prints `null` for a pass, or else the feedback. With `failures`, the feedback keeps
            // its paths, which lead to the saved files.
            match serde_json::from_str::<Option<String>>(&ended.stdout)
                .ok()
                .filter(|_| ended.status.success())
            {
                Some(None) => {}
                Some(Some(feedback)) if failures.is_some() => return Ok(Some(shown(&feedback, &[]).into())),
                Some(Some(feedback)) => return Ok(Some(self.shown(&feedback).into())),
                None => return Ok(Some(limits.why(&ended).into())),
            }
        }
        Ok(None)
    }

    fn shown(&self, text: &str) -> String {
        shown(text, &[&self.folder(), self.checkout.root()])
    }

    /// Returns whether each of the lab's solutions gets all points, the empty node none, and each mistake
    /// loses its parts.
    pub(crate) fn check(&self, is_verbose: bool, print: &mut dyn FnMut(&str) -> Result) -> Result<bool> {
        let lab = self.lab;
        let mut holds = true;
        let mut report = |is_right: bool, line: String, details: String| {
            holds &= is_right;
            let details = if is_verbose || !is_right { details } else { String::new() };
            print(&format!("{} {}: {line}\n{details}", if is_right { "✓" } else { "✗" }, lab.name))
        };
        for language in Language::ALL {
            let Some(solution) = language.solution(self.checkout, lab)? else { continue };
            for (name, sources, points) in
                [("solution", solution, lab.points()), ("empty node", Sources::default(), 0)]
            {
                let name = format!("the {name} in {language:?}");
                let grade = self.score(
                    &name,
                    self.build(language, sources)?.map_err(Problem::Refused),
                    None,
                    &|_| {},
                )?;
                // A note would say that a schedule could not be played with the lab's own solution.
                let is_right =
                    grade.points == Some(points) && grade.problem.is_none() && grade.notes.is_empty();
                let line = format!("{name} gets {} points", grade.points.unwrap_or(0));
                report(is_right, line, crate::Format::Text.write(&[grade]))?;
            }
        }
        for mistake in &lab.mistakes {
            let program = self.edited(&mistake.name, &[(mistake.replace.clone(), mistake.by.clone())])?;
            for part in lab.parts.iter().filter(|part| mistake.loses.contains(&part.name)) {
                let seeds = self.options.first_seeds();
                let feedback = self
                    .judge(&seeds, &program, part, None, &mut Vec::new())?
                    .map(|feedback| feedback.text + "\n");
                let is_lost = feedback.as_ref().is_some_and(|feedback| !is_a_crash(feedback));
                report(
                    is_lost,
                    format!("\"{}\" must lose {}", mistake.name, part.name),
                    feedback.unwrap_or_default(),
                )?;
            }
        }

        // `check` does not grade the mutants, but it tells an instructor of one that no longer fits.
        mutants::read(self.checkout, lab)?;
        Ok(holds)
    }

    /// Builds the Python solution with these edits, and returns the command that starts a node.
    fn edited(&self, name: &str, edits: &[(String, String)]) -> Result<Vec<OsString>> {
        let built = self.build(Language::Python, edited_sources(self.checkout, self.lab, name, edits)?)?;
        built.map_err(|why| self.lab.wrong(format!("{name}: {why}")))
    }
}

/// Returns the Python solution with the edits of the mistake or mutant of this name.
fn edited_sources(checkout: &Checkout, lab: &Lab, name: &str, edits: &[(String, String)]) -> Result<Sources> {
    let mut sources = Language::Python.solution(checkout, lab)?.unwrap_or_default();
    for (replace, by) in edits {
        sources.edit(replace, by).map_err(|why| lab.wrong(format!("{name}: {why}")))?;
    }
    Ok(sources)
}

/// The grader's feedback has this if a node exited. It is a copy, so that `cargo lab` need not compile the
/// judge's crates.
const EXITED_WITH_CODE: &str = "exited with code";

/// An edit that only crashes the node proves nothing about a part.
fn is_a_crash(feedback: &str) -> bool {
    feedback.contains(EXITED_WITH_CODE)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Only the scheduled CI grades the open labs, so this test finds a stale quotation sooner.
    #[test]
    fn every_mistake_and_mutant_fits_its_solution() -> Result {
        let checkout = Checkout::open(None)?;
        for name in ["open-broadcast", "open-raft", "open-shards"] {
            let lab = checkout.lab(name)?;
            for mistake in &lab.mistakes {
                let edit = (mistake.replace.clone(), mistake.by.clone());
                edited_sources(&checkout, &lab, &mistake.name, &[edit])?;
            }

            let (mutants, _) = mutants::read(&checkout, &lab)?;
            assert!(!mutants.is_empty(), "{name} has no mutants");
        }
        Ok(())
    }

    #[test]
    fn a_crash_is_recognised_by_the_text_that_the_judge_prints() {
        let original = Path::new(env!("CARGO_MANIFEST_DIR")).join("../core/lab/programs/src/lib.rs");
        let source = fs::read_to_string(original).expect("the checkout has it");
        assert!(source.contains(&format!("const EXITED_WITH_CODE: &str = {EXITED_WITH_CODE:?};")));
    }
}
