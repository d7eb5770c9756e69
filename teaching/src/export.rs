//! `synod lab export`: a template repository for a class to clone, and autograders for its staff.
use std::{
    fs,
    io::Write,
    path::{self, Component, Path, PathBuf},
};

use clap::Args;

pub(crate) use self::program::LABS;
use self::{gradescope::Assignment, repository::Repository};
use crate::{
    Checkout, Error, Lab, Result,
    commands::{check_vacant, secret, word},
    formats::Reveal,
    giveaways::Giveaways,
    open_labs::Language,
    plan::{Plan, Plans, Week},
};

mod repository;
mod weeks;
mod github;
mod program;
mod leaks;
mod gradescope;

pub(crate) const EXAMPLES: &str = "\
Examples:
  # Export the labs of a course plan
  synod lab export --plan thirteen-weeks --out class

  # Export your own plan, with its weeks and its points
  synod lab export --plan course.toml --out class

  # Export two labs, and write their autograders into staff/
  synod lab export ping swim --out class --gradescope staff

  # Write only an autograder, for some parts of one lab
  synod lab export raft-project --part elections --gradescope staff";

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// The labs, as `list` names them
    #[arg(value_name = "LAB", required_unless_present = "plan")]
    labs: Vec<String>,
    /// The labs of a course plan, besides those that are named: thirteen-weeks, four-weeks,
    /// paxos-four-weeks, weekend, or a .toml file with your own labs, weeks and points
    #[arg(long, value_name = "NAME|FILE")]
    plan: Option<String>,
    /// A new or empty directory for the students' repository
    #[arg(long, short, value_name = "DIR", required_unless_present = "gradescope")]
    out: Option<PathBuf>,
    /// Leave out the hints
    #[arg(long)]
    no_hints: bool,
    /// The language of the open labs [default: python]
    #[arg(long, value_name = "NAME")]
    language: Option<Language>,
    /// Test the open labs with this wheel for Linux, so that they need no Rust. Synod's own wheel has all
    /// solutions
    #[arg(long, value_name = "URL", value_parser = url)]
    wheel: Option<String>,
    /// Where Synod's book is published, for the chapters' links to the playground and to other pages
    #[arg(long, value_name = "URL", value_parser = url)]
    book: Option<String>,
    /// Write a Gradescope autograder for each lab into this directory, which is for the staff alone
    #[arg(long, value_name = "DIR")]
    gradescope: Option<PathBuf>,
    /// With --gradescope: let the autograder of one lab grade only the parts that have this word in their
    /// names, and those that they need; may be repeated
    #[arg(long = "part", value_name = "WORD", requires = "gradescope")]
    parts: Vec<String>,
    /// With --gradescope: let the autograders also test with secret seeds, derived from this text [default:
    /// the environment variable SYNOD_SECRET]
    #[arg(long, value_name = "TEXT", requires = "gradescope")]
    secret: Option<String>,
    /// With --gradescope: when students see the results of the secret seeds, and their total
    #[arg(long, value_name = "WHEN", value_enum, default_value_t, requires = "gradescope")]
    reveal_secret: Reveal,
}

fn url(url: &str) -> std::result::Result<String, &'static str> {
    let is_url = url.starts_with("https://") && !url.contains(char::is_whitespace);
    if is_url {
        Ok(url.to_owned())
    } else {
        Err("give an https:// address that a student's machine can reach")
    }
}

/// The choices that shape a repository.
struct Options<'a> {
    has_hints: bool,
    language: Language,
    /// This is `None` if there is no open lab.
    wheel: Option<&'a str>,
    book: Option<&'a str>,
    weeks: &'a [Week],
}

impl Options<'_> {
    /// Returns the command to which a student adds `status` or `hint`.
    fn command(&self, lab: &Lab) -> &'static str {
        if lab.is_open && self.wheel.is_some() { "synod lab" } else { "cargo lab" }
    }

    fn needs_rust(&self, labs: &[Lab]) -> bool {
        self.wheel.is_none() || self.language == Language::Rust || labs.iter().any(|lab| !lab.is_open)
    }
}

/// Writes the repository and the autograders, and returns what to do next. After a refusal, nothing is
/// written.
pub(crate) fn export(checkout: &Checkout, args: &ExportArgs) -> Result<String> {
    args.out.as_deref().map_or(Ok(()), check_vacant)?;
    let plan = Plan::of(checkout, args.plan.as_deref())?;
    weeks::check(checkout, &plan.weeks)?;
    let labs = chosen_labs(checkout, args, &plan)?;
    let has_open = labs.iter().any(|lab| lab.is_open);
    if !has_open && args.language.is_some_and(|language| language != Language::Rust) {
        return Err(Error::Usage(
            "these labs are written in Rust; the labs named open-… take other languages".into(),
        ));
    }
    let options = Options {
        has_hints: !args.no_hints,
        language: args.language.unwrap_or(Language::Python),
        wheel: args.wheel.as_deref().filter(|_| has_open),
        book: args.book.as_deref(),
        weeks: &plan.weeks,
    };
    let secret = if args.gradescope.is_some() { secret(args.secret.as_deref())? } else { None };
    let assignment = |lab| Assignment {
        lab,
        parts: &args.parts,
        secret: secret.as_deref(),
        reveal: args.reveal_secret,
        language: options.language,
    };
    let assignments: Vec<Assignment<'_>> = labs.iter().map(assignment).collect();
    if let Some(folder) = &args.gradescope {
        check_assignments(&assignments, folder, args.out.as_deref())?;
    }
    let mut notes = Vec::new();
    if let Some(out) = &args.out {
        let giveaways = Giveaways::read(checkout)?;
        leaks::check_crates(&labs, &giveaways, &Plans::read(checkout)?)?;
        let repository = Repository::new(checkout, &labs, &options)?;
        leaks::check_files(checkout, &repository, &giveaways)?;
        repository.write(checkout, out, &options)?;
        notes.push(about_repository(out, &labs, &options));
    }
    if let Some(folder) = &args.gradescope {
        notes.push(write_autograders(checkout, &assignments, folder)?);
    }
    Ok(notes.join("\n"))
}

/// Returns the labs of the plan in its order, and then the other named ones in the order of `list`.
fn chosen_labs(checkout: &Checkout, args: &ExportArgs, plan: &Plan) -> Result<Vec<Lab>> {
    let read =
        |names: &[String]| names.iter().map(|name| plan.lab(checkout, name)).collect::<Result<Vec<Lab>>>();
    let planned = read(&plan.labs)?;
    let mut named = read(&args.labs)?;
    named.sort_by_key(|lab| (lab.order, lab.name.clone()));
    let mut labs: Vec<Lab> = Vec::new();
    for lab in planned.into_iter().chain(named) {
        if labs.iter().all(|earlier| earlier.name != lab.name) {
            labs.push(lab);
        }
    }
    if labs.is_empty() {
        return Err(Error::Usage(
            "the plan has no labs; name some, or add a line such as labs = [\"ping\"]".into(),
        ));
    }
    Ok(labs)
}

fn about_repository(out: &Path, labs: &[Lab], options: &Options<'_>) -> String {
    let names: Vec<&str> = labs.iter().map(|lab| lab.name.as_str()).collect();
    let mut text = format!(
        "{}: a template repository with {}.\n\nNext: commit the folder, push it, and give each student a copy.\n",
        word(out),
        names.join(", ")
    );
    if options.wheel.is_some() {
        text += &format!(
            "Synod's own wheel has all sources and solutions. For a wheel without them, run this in the repository:\n  \
             maturin build --release --manifest-path {}/Cargo.toml\n",
            program::FOLDER
        );
    }
    if options.book.is_none() {
        text +=
            "Without --book URL, students need the program `synod` for all experiments in the chapters.\n";
    }
    text + "It has no solution, but Synod's own repository and its releases do. See docs/teaching.md.\n"
}

fn check_assignments(assignments: &[Assignment<'_>], folder: &Path, out: Option<&Path>) -> Result {
    if out.is_some_and(|out| resolved(folder).starts_with(resolved(out))) {
        return Err(Error::Usage(
            "an autograder has the solution and the secret, so --gradescope must name a folder outside of --out".into(),
        ));
    }
    if let Some(repository) = resolved(folder).ancestors().find(|it| it.join(github::WORKFLOW).is_file()) {
        return Err(Error::Usage(format!(
            "an autograder has the solution and the secret, so --gradescope must name a folder outside of the class's repository {}",
            word(repository)
        )));
    }
    for assignment in assignments {
        if assignments.len() > 1 && !assignment.parts.is_empty() {
            return Err(Error::Usage(
                "--part is for the autograder of one lab; export that lab alone".into(),
            ));
        }
        assignment.lab.only(assignment.parts, true)?;
        let path = folder.join(assignment.file_name());
        if path.exists() {
            return Err(Error::Usage(format!(
                "{} exists already, and nothing was written; remove it, or give another folder",
                word(&path)
            )));
        }
    }
    Ok(())
}

/// Returns the absolute path without links and `..`, although its last folders may not exist yet.
fn resolved(path: &Path) -> PathBuf {
    let mut done = PathBuf::new();
    for component in path::absolute(path).unwrap_or_else(|_| path.to_owned()).components() {
        if component == Component::ParentDir {
            done.pop();
        } else {
            done.push(component);
            done = dunce::canonicalize(&done).unwrap_or(done);
        }
    }
    done
}

fn write_autograders(checkout: &Checkout, assignments: &[Assignment<'_>], folder: &Path) -> Result<String> {
    fs::create_dir_all(folder).map_err(Error::at(folder))?;
    let mut text = String::new();
    for assignment in assignments {
        let path = folder.join(assignment.file_name());
        let archive = assignment.autograder(checkout)?;
        let mut options = fs::File::options();
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let file = options.write(true).create_new(true).open(&path);
        file.and_then(|mut file| file.write_all(&archive)).map_err(Error::at(&path))?;

        let points = assignment.lab.only(assignment.parts, true)?.points();
        text += &format!("{}: a Gradescope autograder for {points} points.\n", word(&path));
    }
    text += "\nNext: upload each file to a programming assignment, with Ubuntu 22.04, 2 CPUs with 3 GB, and a timeout of 40 minutes.\n\
             Keep these files from students: they can have the solution and the secret.\n";
    if assignments.iter().any(|it| it.secret.is_none()) {
        text += "Without --secret, an autograder uses only the seeds that students have too.\n";
    }
    if assignments.iter().any(|it| it.lab.is_open) {
        text += "A submission to an open lab can read the secret and forge its result, so read the code that you give points to.\n";
    }
    Ok(text)
}
