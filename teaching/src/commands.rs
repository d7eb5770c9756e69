//! The command line of `synod lab`, and the output of its subcommands.
use std::{
    env,
    ffi::OsString,
    io::{self, Write},
    path::{Path, PathBuf},
};

use clap::{Args, Subcommand, value_parser};
use synod_teaching_sources::{git_url, is_vacant, workspace_note};

use self::{
    grade::{GradeArgs, grade},
    student::{hint, play, status},
};
use crate::{
    Checkout, DeskOptions, Error, Lab, Limits, Mutation, Project, Result, check,
    export::{EXAMPLES, ExportArgs, export},
    gradebook::{self, GradebookArgs, gradebook},
    grader::SECRET,
    mutate,
    open_labs::{self, Grader, Language},
    project::SOLUTION,
    record::record,
};
use synod_cli_shell::terminal::Escaping;

pub(crate) mod standalone;
mod student;
mod grade;

/// The arguments of `synod lab`.
#[derive(Debug, Args)]
#[command(about = None, long_about = None)]
pub struct LabArgs {
    #[command(subcommand)]
    verb: LabCommand,

    /// Take the labs from this checkout of Synod [default: the sources that this program was installed with,
    /// or built from]
    #[arg(long, value_name = "DIR", global = true)]
    path: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
enum LabCommand {
    /// List the labs in course order
    List,
    /// Create the project of a lab, with its handout as README.md
    Start {
        /// The lab, as `list` names it
        name: String,
        /// A new or empty directory [default: the name of the lab]
        #[arg(value_name = "DIR")]
        folder: Option<PathBuf>,
        /// The language of an open lab [default: python]
        #[arg(long, value_name = "NAME")]
        language: Option<Language>,
        /// Depend on Synod in this Git repository, and copy no library into the project. An open lab needs
        /// neither
        #[arg(long, value_name = "URL", value_parser = git_url)]
        git: Option<String>,
    },
    /// Create a template repository for a class, with a course plan or some labs, and autograders for
    /// Gradescope
    #[command(after_help = EXAMPLES)]
    Export(ExportArgs),
    /// Test all parts of your project, and add up the points
    Status {
        /// The project's directory
        #[arg(value_name = "DIR", default_value = ".")]
        folder: PathBuf,
        /// Test only the parts that have this word in their names; may be repeated
        #[arg(long = "part", value_name = "WORD")]
        parts: Vec<String>,
    },
    /// Give a hint for a part
    Hint {
        /// The part, or a project's directory [default: the one that failed last, or else the first]
        part: Option<String>,
        /// 1 asks a question, 2 says where to look, 3 is nearly the answer
        #[arg(long, value_name = "N", default_value_t = 1, value_parser = value_parser!(u8).range(1..=3))]
        level: u8,
        /// The lab [default: that of the project in the current directory]
        #[arg(long, value_name = "NAME")]
        lab: Option<String>,
    },
    /// Open the debugger with your code, at the first failure or in a new cluster
    Play {
        /// Only this part
        part: Option<String>,
        /// Start after this step of the failure's timeline
        #[arg(long, value_name = "N")]
        step: Option<u64>,
        /// Start a new cluster of this size
        #[arg(long, value_name = "N", conflicts_with = "step")]
        nodes: Option<u64>,
        /// Serve the page on this port of 127.0.0.1 [default: a free port]
        #[arg(long, value_name = "PORT")]
        port: Option<u16>,
    },
    /// Grade submissions. This runs their code, so use a sandbox (docs/grading.md)
    Grade(GradeArgs),
    /// Grade a class's export from Canvas or Moodle, and write the gradebook's import and each student's
    /// feedback. This runs their code, so use a sandbox (docs/grading.md)
    #[command(after_help = gradebook::EXAMPLES)]
    Gradebook(GradebookArgs),
    /// Self-test labs: the reference solution gets all points, an empty one none, and typical mistakes lose
    /// the expected parts
    Check {
        /// The labs [default: all]
        names: Vec<String>,
        /// Print every grade with its feedback
        #[arg(long, short)]
        verbose: bool,
        #[command(flatten)]
        desk: DeskArgs,
    },
    /// Run mutation tests on labs: each mutant of a solution must fail without any seed, or be listed as
    /// equivalent
    Mutate {
        /// The labs [default: all]
        names: Vec<String>,
        /// Print every mutant, with the part that it loses
        #[arg(long, short)]
        verbose: bool,
        /// Skip the slow half: do not check that equivalent mutants keep their points with seeds
        #[arg(long, conflicts_with = "secret")]
        no_seeds: bool,
        #[command(flatten)]
        desk: DeskArgs,
    },
    /// Store what the reference does in a lab's generated states, after a change to either
    Record {
        /// The labs
        #[arg(required = true)]
        names: Vec<String>,
        #[command(flatten)]
        desk: DeskArgs,
    },
    /// Check one part of an open lab; the grader starts this
    #[command(hide = true)]
    Judge {
        #[arg(last = true)]
        words: Vec<OsString>,
    },
}

/// The grader of the open labs, for a program that links it. The error says what is wrong with the arguments.
type Judge = fn(Vec<OsString>) -> std::result::Result<(), String>;

/// The parts that are graded, and their points.
#[derive(Debug, Args)]
pub(crate) struct RubricArgs {
    /// Grade only the parts that have this word in their names, such as a milestone, and those that they
    /// need; may be repeated
    #[arg(long = "part", value_name = "WORD")]
    pub(crate) parts: Vec<String>,
    /// Give the parts the points of this course plan (docs/teaching.md)
    #[arg(long, value_name = "FILE")]
    pub(crate) plan: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct DeskArgs {
    /// Also test with secret seeds, derived from this text [default: the environment variable SYNOD_SECRET]
    #[arg(long, value_name = "TEXT")]
    secret: Option<String>,
    /// CPU time limit for each part
    #[arg(long, value_name = "SECONDS", default_value_t = 60, value_parser = value_parser!(u32).range(1..))]
    time_limit: u32,
    /// Memory limit for each part
    #[arg(long, value_name = "MIB", default_value_t = 2048, value_parser = value_parser!(u32).range(64..))]
    memory_limit: u32,
    /// Number of threads; the points do not depend on it [default: one per core]
    #[arg(long, value_name = "N", value_parser = value_parser!(u16).range(1..=256))]
    jobs: Option<u16>,
    /// Build with more optimisation; the points do not depend on it
    #[arg(long)]
    release: bool,
    /// The build directory [default: target/labs in a checkout, or else synod/labs in your cache directory]
    #[arg(long = "build-dir", visible_alias = "desk", value_name = "DIR")]
    desk: Option<PathBuf>,
}

impl DeskArgs {
    pub(crate) fn options(&self, checkout: &Checkout) -> Result<DeskOptions> {
        Ok(DeskOptions {
            folder: self.desk.clone().unwrap_or_else(|| checkout.build_dir()),
            secret: secret(self.secret.as_deref())?,
            jobs: self.jobs,
            release: self.release,
            limits: Limits { seconds: self.time_limit, memory_mib: self.memory_limit },
        })
    }
}

/// Returns the secret of the flag, or else that of the environment.
pub(crate) fn secret(flag: Option<&str>) -> Result<Option<String>> {
    let secret = flag.map(String::from).or_else(|| env::var(SECRET).ok());
    if secret.as_deref() == Some("") {
        return Err(Error::Usage(format!(
            "the secret is empty: give --secret or {SECRET} a text, or leave both out"
        )));
    }
    Ok(secret)
}

/// Fails unless the folder is new or empty.
pub(crate) fn check_vacant(folder: &Path) -> Result {
    if folder.exists() && !is_vacant(folder) {
        return Err(Error::Usage(format!(
            "{} exists already, and nothing in it was changed; give a new or empty folder",
            word(folder)
        )));
    }
    Ok(())
}

impl LabArgs {
    /// Runs the subcommand. Returns `false` if points were lost, or a lab does not hold.
    ///
    /// With a judge, an installed program grades open labs without Cargo. That program must have these
    /// arguments under `lab`.
    ///
    /// # Errors
    /// The arguments are invalid, a lab does not match the reference, or the environment fails.
    pub fn run(&self, out: &mut dyn Write, judge: Option<Judge>) -> Result<bool> {
        self.run_in(&Checkout::open(self.path.as_deref())?, out, judge)
    }

    fn run_in(&self, checkout: &Checkout, out: &mut dyn Write, judge: Option<Judge>) -> Result<bool> {
        let has_judge = judge.is_some();
        let mut print = |text: &str| match Escaping(&mut *out).write_all(text.as_bytes()) {
            Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
                Err(Error::at("standard output")(error))
            }
            _ => Ok(()),
        };
        match &self.verb {
            LabCommand::List => print(&list(checkout)?)?,
            LabCommand::Start { name, folder, language, git } => {
                let folder = folder.as_deref().unwrap_or(Path::new(name));
                print(&start(checkout, name, folder, *language, git.as_deref())?)?;
            }
            LabCommand::Export(args) => print(&export(checkout, args)?)?,
            LabCommand::Play { part, step, nodes, port } => {
                let flags = [("step", *step), ("nodes", *nodes), ("port", port.map(u64::from))];
                let flags = flags.iter().filter_map(|(flag, value)| Some(format!("--{flag}={}", (*value)?)));
                return play(checkout, part.iter().cloned().chain(flags));
            }
            LabCommand::Record { names, desk } => {
                for name in names {
                    print(&record(checkout, &checkout.lab(name)?, &desk.options(checkout)?)?)?;
                }
            }
            LabCommand::Status { folder, parts } => {
                return status(checkout, folder, parts, has_judge, &mut print);
            }
            LabCommand::Hint { part, level, lab } => {
                print(&hint(checkout, lab.as_deref(), part.clone(), *level)?)?
            }
            LabCommand::Grade(args) => return grade(checkout, args, has_judge, &mut print),
            LabCommand::Gradebook(args) => return gradebook(checkout, args, has_judge, &mut print),
            LabCommand::Check { names, verbose, desk } => {
                let options = desk.options(checkout)?;
                return each(checkout, names, checkout.all_labs()?, |lab| match lab.is_open {
                    true => Grader::open(checkout, lab, &options, has_judge)?.check(*verbose, &mut print),
                    false => check(&Project::cut(checkout, lab)?, &options, *verbose, &mut print),
                });
            }
            LabCommand::Mutate { names, verbose, no_seeds, desk } => {
                let options = desk.options(checkout)?;
                let how = Mutation { shows_all: *verbose, uses_seeds: !no_seeds };
                let mut all = checkout.all_labs()?;
                all.retain(|lab| !lab.whole_node);
                return each(checkout, names, all, |lab| match lab.is_open {
                    true => Grader::open(checkout, lab, &options, has_judge)?.mutate(how, &mut print),
                    false => mutate(&Project::cut(checkout, lab)?, &options, how, &mut print),
                });
            }
            LabCommand::Judge { words } => {
                let judge =
                    judge.ok_or_else(|| Error::Usage("only `synod lab` has the judge built in".into()))?;
                judge(words.clone()).map_err(Error::Usage)?;
            }
        }
        Ok(true)
    }
}

/// Returns whether all of these labs hold. No name means `all`.
fn each(
    checkout: &Checkout,
    names: &[String],
    all: Vec<Lab>,
    mut holds: impl FnMut(&Lab) -> Result<bool>,
) -> Result<bool> {
    let named = names.iter().map(|name| checkout.lab(name)).collect();
    let labs: Vec<Lab> = if names.is_empty() { Ok(all) } else { named }?;
    labs.iter().try_fold(true, |all, lab| Ok(all & holds(lab)?))
}

fn list(checkout: &Checkout) -> Result<String> {
    let row = |name: &str, takes: &str, lines: &str, title: &str| {
        format!("{name:<20} {takes:<11} {lines:>5}  {title}\n")
    };
    let mut text = row("lab", "takes", "lines", "about");
    for lab in checkout.all_labs()? {
        let lines =
            if lab.is_open { "all".into() } else { Project::cut(checkout, &lab)?.lines()?.to_string() };
        text += &row(&lab.name, &lab.takes, &lines, &lab.title);
    }
    Ok(text)
}

fn start(
    checkout: &Checkout,
    name: &str,
    folder: &Path,
    language: Option<Language>,
    git: Option<&str>,
) -> Result<String> {
    let lab = checkout.lab(name)?;
    let shown = word(folder);
    check_vacant(folder)?;
    if lab.is_open {
        return open_labs::start(checkout, &lab, language.unwrap_or(Language::Python), folder);
    } else if language.is_some_and(|language| language != Language::Rust) {
        return Err(Error::Usage(format!(
            "{name} is written in Rust; the labs named open-… take other languages"
        )));
    }
    let project = Project::cut(checkout, &lab)?;
    project.write_with(folder, git)?;
    let file = lab.spec.as_ref().map_or(SOLUTION.into(), |task| task.path());
    let note = workspace_note(folder).map(|note| note + "\n").unwrap_or_default();
    Ok(format!(
        "\
{note}{shown}: {}. The handout is README.md, and you write {file}.

Next:  cd {shown}
       cargo test

The first build takes a few minutes. Its first test fails, and says what to write.
",
        project.lab.title
    ))
}

/// Quotes a path as one shell argument.
pub(crate) fn word(path: &Path) -> String {
    synod_cli_shell::quote(&path.to_string_lossy()).into_owned()
}
