//! `synod learn`: serves the course, checks its lessons, and writes its generated parts. The crate
//! `synod-cli-course` does the work.
use std::{
    env, fs,
    io::{IsTerminal, stdout},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    thread,
};

use anyhow::anyhow;
use clap::Args;
use synod_cli_course::{CHAPTERS, Course, Generated, Site};
use synod_cli_lessons::{FOLDER, Lesson, Playground};
use synod_teaching_sources::Tree;

use super::play::listen;
use crate::{
    algorithms,
    exit::{self, Exit},
    failure::Failure,
};

const EXAMPLES: &str = "\
Examples:
  # Open the course in a browser
  synod learn

  # Open the chapter of week 8
  synod learn 8

  # Also show the answers, and the sources that solve the labs
  synod learn --answers

  # Open a lesson of the course
  synod learn 08-tour-2pc

  # Open a lesson file of your own (docs/lessons.md)
  synod learn mine.toml

  # Play that lesson, and compare each outcome with the run
  synod learn mine.toml --check

  # In a checkout, generate a chapter's questions, answers, figures and
  # listings
  synod learn 8 --write";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct LearnArgs {
    /// The number of a chapter, the name of a lesson, or a lesson file [default: the whole course]
    #[arg(value_name = "CHAPTER|LESSON|FILE", value_hint = clap::ValueHint::AnyPath)]
    what: Option<String>,

    /// Also serve the answers to the questions, and all source files, which include the solutions of the labs
    #[arg(long, conflicts_with_all = ["check", "write"])]
    answers: bool,

    /// Only print the address, and start no browser
    #[arg(long, conflicts_with_all = ["check", "write"])]
    no_open: bool,

    /// Serve the course on this port of 127.0.0.1 [default: a free port]
    #[arg(long, value_name = "PORT", conflicts_with_all = ["check", "write"])]
    port: Option<u16>,

    /// Play the lessons, and compare their expected facts with the runs. For chapters, also look for stale
    /// generated parts
    #[arg(long)]
    check: bool,

    /// With --check: check no experiments at the command line, which may take seconds each
    #[arg(long, requires = "check")]
    no_commands: bool,

    /// Write the generated parts of the chapters into the checkout, or the figures of a lesson file beside it
    #[arg(long)]
    write: bool,

    /// A checkout of Synod [default: the current folder if it is one, or else the sources of this program]
    #[arg(long, value_name = "DIR")]
    path: Option<PathBuf>,
}

enum Target {
    /// One chapter by the name of its file, or all.
    Chapters(Option<String>),
    Lesson(PathBuf),
}

/// A lesson whose outcome differs from its run counts as a violated property.
///
/// # Errors
/// There is no such chapter or lesson, a file is invalid, or the port is taken.
pub(crate) fn learn(args: &LearnArgs) -> Result<Exit, Failure> {
    let checkout = Tree::find(Some(args.path.as_deref().unwrap_or(Path::new("."))), FOLDER);
    let is_own_file = args.what.as_ref().is_some_and(|what| Lesson::is_file(Path::new(what)));
    if checkout.is_none() && (args.path.is_some() || (args.write && !is_own_file)) {
        return Err(usage(format!(
            "there is no folder {FOLDER} here; name a checkout of Synod with --path DIR"
        )));
    }
    let tree = checkout.or_else(|| Tree::find(None, FOLDER));
    let root = tree.ok_or_else(|| usage(format!("{}; name a checkout with --path DIR", Tree::MISSING)))?.root;

    match target(&root, args.what.as_deref())? {
        target if !args.check && !args.write => serve(args, root, target),
        Target::Lesson(_) if args.write && !is_own_file => {
            Err(usage("--write takes a chapter, as in `synod learn 8 --write`".into()))
        }
        Target::Lesson(file) => {
            let lesson = Lesson::read(&file).map_err(usage)?;
            if args.write {
                let figures = synod_cli_course::figures(&lesson, algorithms::all()).map_err(usage)?;
                write(&figures, file.parent().unwrap_or(Path::new(".")))?;
            }
            Ok(if args.check { verdict(check(&lesson, &root, true)) } else { Exit::Holds })
        }
        Target::Chapters(chapter) => {
            let course = Course::read(&root, chapter.as_deref()).map_err(usage)?;
            if args.write {
                write(&course.stale(algorithms::all()).map_err(usage)?, &root)?;
            }
            if args.check { check_course(args, &course, &root) } else { Ok(Exit::Holds) }
        }
    }
}

fn target(root: &Path, what: Option<&str>) -> Result<Target, Failure> {
    let Some(what) = what else { return Ok(Target::Chapters(None)) };
    if Lesson::is_file(Path::new(what)) {
        return Ok(Target::Lesson(what.into()));
    }
    if let Some(chapter) = Course::chapter(root, what) {
        return Ok(Target::Chapters(Some(chapter)));
    }
    // `08-3` is enough for `08-3-three-phase-partition`.
    let folder = root.join(FOLDER);
    let mut files = synod_cli_lessons::names_in(&folder);
    files.retain(|file| *file == format!("{what}.toml") || file.starts_with(&format!("{what}-")));
    match files.iter().find(|file| files.len() == 1 || **file == format!("{what}.toml")) {
        Some(file) => Ok(Target::Lesson(folder.join(file))),
        None => Err(usage(format!(
            "{what}: there is no such chapter or lesson; give a week such as 8, a lesson such as 08-3, or a file that ends in .toml"
        ))),
    }
}

fn serve(args: &LearnArgs, root: PathBuf, target: Target) -> Result<Exit, Failure> {
    let mut playground = Playground::new(algorithms::all(), Some(root.clone()));
    let page = match target {
        Target::Chapters(None) => Site::FIRST_PAGE.to_owned(),
        Target::Chapters(Some(chapter)) => format!("{CHAPTERS}/{chapter}"),
        Target::Lesson(file) => match questions_with(&root, &file) {
            Some(page) => page,
            None => format!("{}{}", Site::PLAYGROUND, playground.add(&file).map_err(usage)?),
        },
    };
    let server = listen(args.port.unwrap_or(0))?;
    let url = server.url() + &page;
    println!("the course: {url}\n\nOpen this address in a browser. Ctrl-C ends the course.");
    if !args.no_open && stdout().is_terminal() {
        open_browser(&url);
    }
    let mut site = Site::new(root, playground).with_answers(args.answers);
    server.serve_with(&mut |asked| site.answer(asked.path, asked.query, asked.body));
    Ok(Exit::Holds)
}

/// An experiment at the command line has no page of its own, so this returns the place where its chapter asks
/// it.
fn questions_with(root: &Path, file: &Path) -> Option<String> {
    let lesson = Lesson::read(file).ok().filter(|it| it.algorithm.is_none() && file.starts_with(root))?;
    let chapter = Course::chapter(root, lesson.name.split('-').next()?)?;
    Some(format!("{CHAPTERS}/{chapter}#questions"))
}

/// The address has been printed, so a failure needs no message.
fn open_browser(url: &str) {
    let has_display = ["DISPLAY", "WAYLAND_DISPLAY"].iter().any(|name| env::var_os(name).is_some());
    let (program, arguments): (_, &[&str]) = match env::consts::OS {
        "macos" => ("open", &[]),
        "windows" => ("rundll32", &["url.dll,FileProtocolHandler"]),
        _ if has_display => ("xdg-open", &[]),
        _ => return,
    };
    let mut command = Command::new(program);
    command.args(arguments).arg(url).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    // The command may not end before the browser does.
    thread::spawn(move || command.status());
}

fn write(stale: &[Generated], root: &Path) -> Result<(), Failure> {
    for Generated { path, text } in stale {
        let file = root.join(path);
        fs::create_dir_all(file.parent().unwrap_or(root))
            .and_then(|()| fs::write(&file, text))
            .map_err(|error| Failure::environment(anyhow!("{path} cannot be written: {error}")))?;
        println!("wrote {path}");
    }
    if stale.is_empty() {
        println!("all generated parts are current");
    }
    Ok(())
}

fn check_course(args: &LearnArgs, course: &Course, root: &Path) -> Result<Exit, Failure> {
    let mut mistakes = 0;
    for lesson in &course.lessons {
        match lesson.algorithm {
            None if args.no_commands => println!("? {}: not run, because of --no-commands", lesson.name),
            _ => mistakes += check(lesson, root, false),
        }
    }
    let stale = course.stale(algorithms::all()).map_err(usage)?;
    let stale = stale.iter().map(|file| format!("{} is stale; run `synod learn --write`", file.path));
    for mistake in stale.chain(course.loose_ends()) {
        println!("✗ {mistake}");
        mistakes += 1;
    }
    Ok(verdict(mistakes))
}

/// Plays a lesson, and returns the number of its mistakes. A lesson with a mistake is always shown in full.
fn check(lesson: &Lesson, root: &Path, is_verbose: bool) -> usize {
    let report = synod_cli_course::check(lesson, algorithms::all(), root);
    if is_verbose || report.mistakes > 0 {
        println!("{}", report.lines.join("\n"));
    }
    match report.mistakes {
        0 => println!("✓ {}", lesson.name),
        count => println!("✗ {}: the run differs from the lesson in {count} of the lines above", lesson.name),
    }
    report.mistakes
}

fn verdict(mistakes: usize) -> Exit {
    if mistakes == 0 { Exit::Holds } else { Exit::Violated }
}

fn usage(why: String) -> Failure {
    Failure::usage(anyhow!(why))
}
