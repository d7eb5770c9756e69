//! Builds and checks submissions in a fresh project of the lab, in which only the student's files change.
use std::{
    env,
    ffi::OsString,
    fs::{self, File},
    ops::Range,
    path::{Path, PathBuf},
    process::Command,
    sync::{Mutex, PoisonError},
};

use serde_json::Value as Json;

use crate::{
    Bodies, Error, Grade, Lab, Limits, Part, Project, Result, Scored, Story, Submission,
    grade::Problem,
    kills::{Kills, build_was_killed, was_killed},
    limits::{self, Ended},
    manifests::{LIBRARY, digest},
    marking,
    project::SOLUTION,
};

/// How submissions are graded.
#[derive(Clone, Debug)]
pub struct DeskOptions {
    /// The build directory, with a project for each lab and one shared target folder.
    pub folder: PathBuf,
    /// With a secret, each part is checked a second time, with seeds that are derived from it.
    pub secret: Option<String>,
    /// The number of threads; `None`: one per core.
    pub jobs: Option<u16>,
    pub release: bool,
    /// The limits for each part.
    pub limits: Limits,
}

impl DeskOptions {
    /// Returns the usual limits, and no secret.
    pub fn new(folder: PathBuf) -> DeskOptions {
        DeskOptions {
            folder,
            secret: None,
            jobs: None,
            release: false,
            limits: Limits { seconds: 60, memory_mib: 2048 },
        }
    }

    /// Returns the first of the public seeds, and the first of the secret ones if there is a secret.
    pub(crate) fn first_seeds(&self) -> Vec<u64> {
        // The halved digest leaves room for the seeds that follow it.
        [0].into_iter().chain(self.secret.iter().map(|secret| digest(secret) >> 1)).collect()
    }
}

/// The limits of the compiler. A solution takes it a few seconds.
pub(crate) const BUILD_LIMITS: Limits = Limits { seconds: 120, memory_mib: 4096 };

/// Feedback and compiler messages are truncated to this many characters.
const MAX_CHARACTERS: usize = 12_000;

/// A lab that is built, and ready for submissions.
#[derive(Debug)]
pub struct Desk<'a> {
    project: &'a Project,
    options: DeskOptions,
    /// The compiler's warnings for the project as a student gets it.
    pub warnings: Vec<String>,
    /// All submissions are built in one project, so they take turns.
    building: Mutex<()>,
    /// Another grader in the same build directory waits for this lock.
    _lock: File,
}

/// The result of a build.
pub(crate) struct Built {
    pub(crate) program: Option<PathBuf>,
    pub(crate) errors: Vec<String>,
    /// For each error, the bytes of the solution that it points at. The primary range comes first.
    pub(crate) spans: Vec<Vec<Range<usize>>>,
    warnings: Vec<String>,
    ended: Ended,
}

impl<'a> Desk<'a> {
    /// Builds the lab without a submission, so that a fault of the machine never becomes a student's zero.
    ///
    /// # Errors
    /// The folder cannot be written, or the lab does not build.
    pub fn open(project: &'a Project, options: &DeskOptions) -> Result<Desk<'a>> {
        let name = &project.lab.name;
        let folder = &options.folder;
        let folder = fs::create_dir_all(folder)
            .and_then(|()| dunce::canonicalize(folder))
            .map_err(Error::in_build_dir(folder))?;
        let lock = marking::lock(&folder.join(format!("{name}.lock")))?;
        let options = DeskOptions { folder, ..options.clone() };
        let mut desk = Desk { project, options, warnings: Vec::new(), building: Mutex::new(()), _lock: lock };
        project.write_for_grading(&desk.folder())?;
        let built = desk.build(&project.solution(Bodies::Todo)?, Command::new(cargo()))?;
        if built.program.is_none() {
            return Err(Error::Build {
                lab: name.clone(),
                told: built.errors.concat() + &built.ended.stderr,
            });
        }
        desk.warnings = built.warnings;
        Ok(desk)
    }

    /// Grades a submission.
    ///
    /// # Errors
    /// A file in the build directory cannot be written, or a program cannot be started. Nothing that a
    /// submission does is an error.
    pub fn grade(&self, submission: &Submission) -> Result<Grade> {
        self.grade_parts(submission, &self.project.lab)
    }

    /// Grades only the parts of `lab`, which are some of the project's.
    #[doc(hidden)]
    pub fn grade_parts(&self, submission: &Submission, lab: &Lab) -> Result<Grade> {
        self.grade_on(0, submission, lab)
    }

    /// Does the same on one of several threads, each of which has its own number.
    pub(crate) fn grade_on(&self, worker: usize, submission: &Submission, lab: &Lab) -> Result<Grade> {
        let folder = self.folder().join(format!("worker-{worker}"));
        fs::create_dir_all(folder.join("src")).map_err(Error::at(&folder))?;
        self.write_module(&folder, submission.module.as_deref())?;

        let kills = Kills::default();
        let program = match &submission.solution {
            Ok(solution) => self.program(solution, &folder, &kills)?.map_err(Problem::Refused),
            Err(problem) => Err(problem.clone()),
        };
        let checked = match program {
            Ok(program) => {
                let judge = &mut |part: &Part, first_seed| self.judge(&program, part, first_seed, &kills);
                Ok(Scored::all(lab, &self.options.first_seeds(), judge)?)
            }
            Err(problem) => Err(problem),
        };

        let grade = Grade {
            submission: submission.name.clone(),
            has_secret: self.options.secret.is_some(),
            notes: submission.notes.clone(),
            ..Grade::new(lab, checked)
        };
        Ok(kills.apply_to(grade, lab))
    }

    /// Writes a TLA+ module into the folder in which the grader runs, if the lab has one. Without a text, the
    /// starter replaces the previous submission's module.
    pub(crate) fn write_module(&self, folder: &Path, text: Option<&str>) -> Result {
        let Some(spec) = &self.project.spec else { return Ok(()) };
        let path = folder.join(&spec.path);
        fs::write(&path, text.unwrap_or(&spec.starter)).map_err(Error::at(&path))
    }

    pub(crate) fn folder(&self) -> PathBuf {
        self.options.folder.join(&self.project.lab.name)
    }

    /// Builds the program that checks this solution, and moves it into `folder`. Returns its path, or why
    /// there is none.
    fn program(
        &self,
        solution: &str,
        folder: &Path,
        kills: &Kills,
    ) -> Result<std::result::Result<PathBuf, String>> {
        let _turn = self.building.lock().unwrap_or_else(PoisonError::into_inner);
        let mut command = BUILD_LIMITS.command(cargo());
        command.arg("--offline");
        let Built { program, errors, ended, .. } = self.build(solution, command)?;
        kills.note(build_was_killed(&ended));

        let Some(built) = program else {
            return Ok(Err(if errors.is_empty() {
                format!("the compiler did not finish: {}", BUILD_LIMITS.why(&ended))
            } else {
                self.shown(&format!("it does not compile:\n{}", errors[..errors.len().min(3)].concat()))
            }));
        };
        let moved = folder.join(format!("judge{}", env::consts::EXE_SUFFIX));
        fs::rename(&built, &moved).map_err(Error::at(&built))?;
        Ok(Ok(moved))
    }

    /// Writes the solution into the project, and compiles the lab's test program with this Cargo command.
    pub(crate) fn build(&self, solution: &str, mut cargo: Command) -> Result<Built> {
        let path = self.folder().join(SOLUTION);
        fs::write(&path, solution).map_err(Error::at(&path))?;
        cargo.args([
            "test",
            "--no-run",
            "--quiet",
            "--color=never",
            "--test",
            "lab",
            "--message-format",
            "json",
            "--target-dir",
        ]);
        let target = self.options.folder.join("target");
        // The project's own configuration would build in the folder that the user's labs share.
        cargo.env("CARGO_BUILD_BUILD_DIR", &target);
        cargo.arg(&target).args(self.options.release.then_some("--release"));
        cargo.current_dir(self.folder()).env_remove(SECRET);
        // The student's crate reads this variable, so Cargo rebuilds it for each new solution, whatever the
        // file's date.
        cargo.env("SYNOD_SUBMISSION", digest(solution).to_string());
        let ended = limits::run(&mut cargo, "")?;
        let messages = ended.json_lines();
        let describe = |level: &str| -> Vec<String> {
            let of_level = messages.iter().map(|it| &it["message"]).filter(|it| it["level"] == level);
            of_level.filter_map(|it| Some(it["rendered"].as_str()?.to_owned())).collect()
        };
        let program =
            messages.iter().find_map(|it| it["executable"].as_str()).filter(|_| ended.status.success());
        Ok(Built {
            program: program.map(PathBuf::from),
            errors: describe("error"),
            spans: messages
                .iter()
                .map(|it| &it["message"])
                .filter(|it| it["level"] == "error")
                .map(spans)
                .collect(),
            warnings: describe("warning"),
            ended,
        })
    }

    /// Checks a part in a process of its own, which runs in the program's folder.
    fn judge(&self, program: &Path, part: &Part, first_seed: u64, kills: &Kills) -> Result<Option<Story>> {
        let DeskOptions { jobs, limits, .. } = &self.options;
        let mut command = limits.command(program);
        command.args(["--grade", &part.name]).current_dir(program.parent().unwrap_or(program)).env_clear();
        let jobs = jobs.map_or("all".to_owned(), |jobs| jobs.to_string());
        let ended = limits::run(&mut command, &format!("{first_seed} {jobs} {}\n", limits.seconds))?;
        kills.note(was_killed(ended.status));

        // The program prints `null` for a pass. It prints a violation as soon as it has found one, and again
        // with its diagram, so a limit that ends the search for a short run leaves the violation.
        let mut verdicts = ended.stdout.lines().rev().map(serde_json::from_str::<Option<Story>>);
        Ok(match verdicts.find_map(std::result::Result::ok) {
            Some(None) if ended.status.success() => None,
            Some(Some(feedback)) => Some(Story { text: self.shown(&feedback.text), ..feedback }),
            _ => Some(limits.why(&ended).into()),
        })
    }

    fn shown(&self, text: &str) -> String {
        shown(text, &[&self.folder(), &LIBRARY.split('/').collect::<PathBuf>()])
    }
}

/// Sanitises text that a submission may have influenced: truncates it, and removes control characters and
/// these folders in paths.
pub(crate) fn shown(text: &str, folders: &[&Path]) -> String {
    let without = |text: String, folder: &&Path| text.replace(&folder.join("").display().to_string(), "");
    let text = folders.iter().fold(text.to_owned(), without);
    text.trim_end().chars().filter(|c| *c == '\n' || !c.is_control()).take(MAX_CHARACTERS).collect()
}

/// Returns the ranges of the solution that a message of the compiler points at.
fn spans(message: &Json) -> Vec<Range<usize>> {
    let mut spans: Vec<&Json> = message["spans"].as_array().into_iter().flatten().collect();
    spans.retain(|span| span["file_name"].as_str().is_some_and(|name| name.ends_with("solution.rs")));
    spans.sort_by_key(|span| span["is_primary"] != true);
    let byte = |span: &Json, key: &str| usize::try_from(span[key].as_u64()?).ok();
    spans.iter().filter_map(|span| Some(byte(span, "byte_start")?..byte(span, "byte_end")?)).collect()
}

/// The environment variable that can hold the secret.
pub(crate) const SECRET: &str = "SYNOD_SECRET";

/// Returns the Cargo that started this program, if one did.
pub(crate) fn cargo() -> OsString {
    env::var_os("CARGO").unwrap_or_else(|| "cargo".into())
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;
    use crate::Checkout;

    /// This judge lets the public seeds pass, and reports any other first seed as its feedback.
    const JUDGE: &str = r#"#!/bin/sh
read -r seed rest
if [ "$seed" = 0 ]; then echo null; else echo "{\"text\": \"$seed\", \"steps\": 1}"; fi
"#;

    #[test]
    fn a_secret_adds_seeds_of_its_own() {
        let checkout = Checkout::open(None).unwrap();
        let project = Project::cut(&checkout, &checkout.lab("ping").unwrap()).unwrap();
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path().to_owned();
        let program = folder.join("ping/judge");
        fs::create_dir_all(folder.join("ping")).unwrap();
        fs::write(&program, JUDGE).unwrap();
        fs::set_permissions(&program, fs::Permissions::from_mode(0o700)).unwrap();
        let first_seeds = [None, Some("a"), Some("b")].map(|secret| {
            let options =
                DeskOptions { secret: secret.map(String::from), ..DeskOptions::new(folder.clone()) };
            let desk = Desk {
                project: &project,
                options,
                warnings: Vec::new(),
                building: Mutex::new(()),
                _lock: File::open(&program).unwrap(),
            };
            let judge = |seed| desk.judge(&program, &project.lab.parts[0], seed, &Kills::default()).unwrap();
            desk.options.first_seeds().into_iter().find_map(judge).map(|feedback| feedback.text)
        });
        // Pinned, because a regrade with a later version must use the same seeds.
        let pinned =
            [0xaf63_dc4c_8601_ec8c_u64, 0xaf63_df4c_8601_f1a5].map(|digest| Some((digest >> 1).to_string()));
        assert_eq!(first_seeds, [None, pinned[0].clone(), pinned[1].clone()]);
    }
}
