//! Reads and grades many submissions of one lab, in Rust or open, on all cores.
use std::{
    fs::File,
    io::{self, Write},
    path::Path,
    sync::{
        atomic::{AtomicUsize, Ordering},
        mpsc,
    },
    thread,
};

use synod_cli_shell::terminal::Escaping;

use crate::{
    Checkout, Desk, DeskOptions, Error, Grade, Lab, Project, Result, Submission, choice,
    commands::RubricArgs,
    hand_in::{HandIn, Wanted},
    manifests::digest,
    open_labs::{self, Grader, NodeSubmission},
    plan::Plan,
};

/// A submission that is ready to be built.
pub(crate) enum Work {
    Rust(Submission),
    Open(NodeSubmission),
}

impl Work {
    pub(crate) fn name(&self) -> &str {
        match self {
            Work::Rust(submission) => &submission.name,
            Work::Open(submission) => &submission.name,
        }
    }

    /// Returns a digest of all that decides the grade.
    pub(crate) fn digest(&self) -> u64 {
        digest(&match self {
            Work::Rust(it) => format!("{:?}", (&it.solution, &it.module, &it.notes)),
            Work::Open(it) => format!("{:?}", it.node),
        })
    }

    /// Returns a digest of the code without its white space, if there is code.
    pub(crate) fn fingerprint(&self) -> Option<u64> {
        let code = match self {
            Work::Rust(it) => it.solution.clone().ok()? + it.module.as_deref().unwrap_or_default(),
            Work::Open(it) => it.code()?,
        };
        Some(digest(&code.split_whitespace().collect::<String>()))
    }
}

/// Prints a line to stderr. Grading continues if that is closed.
pub(crate) fn progress(line: &str) {
    let _ = writeln!(Escaping(io::stderr()), "{line}");
}

/// Locks a file, and says so if another grader has it.
pub(crate) fn lock(path: &Path) -> Result<File> {
    let file = File::create(path).map_err(Error::at(path))?;
    if file.try_lock().is_err() {
        progress(&format!("waiting for another grader, which holds {}", path.display()));
        file.lock().map_err(Error::at(path))?;
    }
    Ok(file)
}

pub(crate) struct Marker<'a> {
    checkout: &'a Checkout,
    /// The lab with the parts that are graded.
    pub(crate) lab: Lab,
    /// An open lab has no project.
    project: Option<Project>,
    pub(crate) options: DeskOptions,
    has_judge: bool,
}

impl<'a> Marker<'a> {
    pub(crate) fn new(
        checkout: &'a Checkout,
        name: &str,
        rubric: &RubricArgs,
        options: DeskOptions,
        has_judge: bool,
    ) -> Result<Marker<'a>> {
        let whole = Plan::of(checkout, rubric.plan.as_deref())?.lab(checkout, name)?;
        let lab = whole.only(&rubric.parts, true)?;
        let project = (!lab.is_open).then(|| Project::cut(checkout, &whole)).transpose()?;
        Ok(Marker { checkout, lab, project, options, has_judge })
    }

    pub(crate) fn wanted(&self) -> Wanted {
        if self.lab.is_open { open_labs::SOURCES } else { choice::SOURCES }
    }

    /// Reads a folder, an archive or a single file.
    pub(crate) fn read(&self, path: &Path) -> Work {
        self.work(path.display().to_string(), &HandIn::read(path, self.wanted()))
    }

    pub(crate) fn work(&self, name: String, hand_in: &HandIn) -> Work {
        match &self.project {
            Some(project) => Work::Rust(Submission::found(name, hand_in, project)),
            None => Work::Open(NodeSubmission::found(name, hand_in, &self.lab.name)),
        }
    }

    /// Builds the lab, calls `begin`, and grades. `done` gets each grade with its index, as soon as it is
    /// ready.
    pub(crate) fn grade_all(
        &self,
        works: &[Work],
        begin: &mut dyn FnMut(),
        done: &mut dyn FnMut(usize, Grade) -> Result,
    ) -> Result {
        let cores = thread::available_parallelism().map_or(1, usize::from);
        let threads = self.options.jobs.map_or(cores, usize::from);
        let workers = threads.min(works.len()).max(1);
        let options = DeskOptions { jobs: u16::try_from(threads / workers).ok(), ..self.options.clone() };

        let is_built_in = self.lab.is_open && self.checkout.is_installed;
        let wait = if is_built_in { "" } else { "; the first time takes minutes" };
        progress(&format!("building {} in {}{wait}", self.lab.name, options.folder.display()));
        let (desk, grader) = match &self.project {
            Some(project) => (Some(Desk::open(project, &options)?), None),
            None => {
                open_labs::check_tools(works)?;
                (None, Some(Grader::open(self.checkout, &self.lab, &options, self.has_judge)?))
            }
        };

        begin();
        let grade = |worker, work: &Work| match (work, &desk, &grader) {
            (Work::Rust(submission), Some(desk), _) => desk.grade_on(worker, submission, &self.lab),
            (Work::Open(submission), _, Some(grader)) => {
                grader.worker(worker).grade(submission, None, &|_| {})
            }
            _ => unreachable!("a marker reads only submissions of its own lab"),
        };
        in_parallel(works, workers, &grade, done)
    }
}

/// Gives each worker one submission at a time. After an error, the workers finish only the ones that they
/// have.
fn in_parallel(
    works: &[Work],
    workers: usize,
    grade: &(dyn Fn(usize, &Work) -> Result<Grade> + Sync),
    done: &mut dyn FnMut(usize, Grade) -> Result,
) -> Result {
    let next = &AtomicUsize::new(0);
    thread::scope(|scope| {
        let (sender, results) = mpsc::channel();
        for worker in 0..workers {
            let sender = sender.clone();
            scope.spawn(move || {
                loop {
                    let index = next.fetch_add(1, Ordering::Relaxed);
                    let Some(work) = works.get(index) else { return };
                    if sender.send((index, grade(worker, work))).is_err() {
                        return;
                    }
                }
            });
        }
        drop(sender);

        for (index, grade) in results {
            done(index, grade?)?;
        }
        Ok(())
    })
}
