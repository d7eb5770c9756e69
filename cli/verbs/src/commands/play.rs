//! `synod play`: serves the interactive debugger to a browser on this machine.
//!
//! The session starts from any replayable run, which may be empty and need not have a violation.
use std::{
    io::{BufRead, Read},
    path::Path,
};

use clap::Args;
use synod_cli_debugger::{Session, steps};
use synod_cli_debugger_server::Server;
use synod_cli_lessons::{FOLDER, Lesson, Link, Playground};
use synod_lab_core::{
    Counterexample, Subject,
    counterexample::{
        file::{ReplayFileError, algorithm_of},
        replay::Until,
    },
};
use synod_simulator::Config;
use synod_teaching_sources::Tree;

use super::{algorithm_in, open, origin};
use crate::{
    algorithms,
    args::integer_in,
    exit::{self, Exit},
    failure::Failure,
    memory::Watch,
};

const EXAMPLES: &str = "\
Examples:
  # Start with a new cluster, before its first step
  synod play raft

  # Take another algorithm, and a larger cluster
  synod play 2pc --nodes 4

  # Take another seed, and change a setting
  synod play craq --nodes 4 --seed 7 --set node.reads=eventual

  # Open a link to the playground, or its part from # on
  synod play \"#algorithm=2pc&do=ask+n2+x=1\"

  # Open a lesson file (docs/lessons.md)
  synod play lesson.toml

  # Open a counterexample, to undo steps and try others
  synod play synod-out/sweep-3pc/3pc-seed-2.replay.jsonl

  # Continue from a step of an HTML timeline
  synod play timeline.html --step 120

On the page you run the cluster, deliver or drop messages, fire timers, crash nodes, cut links and undo \
(docs/stage.md).";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct PlayArgs {
    /// An algorithm, a link to the playground, a lesson file, an HTML timeline, or a counterexample from
    /// `synod sweep`, `synod check` or `synod shrink`
    #[arg(value_name = "ALGORITHM|LINK|FILE", value_hint = clap::ValueHint::AnyPath)]
    pub what: String,

    /// Number of nodes [default: 3, or as many as the algorithm needs]
    #[arg(long, value_name = "N", value_parser = integer_in::<u32>(1..=25), allow_negative_numbers = true)]
    pub nodes: Option<u32>,

    /// The seed, which decides the delays of messages, the timeouts and the clients' requests [default: 1]
    #[arg(long, value_name = "N", value_parser = integer_in::<u64>(0..=u64::MAX), allow_negative_numbers = true)]
    pub seed: Option<u64>,

    /// Set node.NAME=VALUE, or liars.NAME=VALUE for Byzantine nodes, as in `synod run`
    #[arg(long, value_name = "NAME=VALUE")]
    pub set: Vec<String>,

    /// Start after this step of the file, numbered as in its timeline [default: the last step of a
    /// counterexample; the timeline of a simulated run needs one]
    #[arg(long, value_name = "N", value_parser = integer_in::<u64>(0..=u64::MAX), allow_negative_numbers = true)]
    pub step: Option<u64>,

    /// Serve the page on this port of 127.0.0.1 [default: a free port]
    #[arg(long, value_name = "PORT", default_value_t = 0, hide_default_value = true)]
    pub port: u16,
}

/// # Errors
/// There is no such algorithm or file, or the port is taken.
pub(crate) fn play(args: &PlayArgs) -> Result<Exit, Failure> {
    let usage = |why: String| Failure::usage(anyhow::anyhow!(why));
    let mut playground = Playground::new(algorithms::all(), Tree::find(None, FOLDER).map(|tree| tree.root));
    let file = Path::new(&args.what);
    let watch = Watch::by_default();
    watch.admit(file)?;
    let link = if file.exists() { None } else { Link::parse(&args.what) };
    let fragment = if let Some(link) = link {
        refuse_options(args, "link")?;
        playground.accept(&link).map_err(|why| usage(format!("this link cannot be opened: {why}")))?
    } else if Lesson::is_file(file) {
        refuse_options(args, "lesson file")?;
        playground.add(file).map_err(usage)?
    } else if let Some(entry) = algorithms::find(&args.what) {
        let nodes = size_of_new_cluster(args, &entry.subject)?;
        playground.new_cluster(entry.name(), nodes, args.seed.unwrap_or(1), &args.set).map_err(usage)?
    } else {
        playground.tabs.start = Some(session(args)?);
        String::new()
    };
    drop(watch);

    let server = listen(args.port)?;
    let url = server.url() + &fragment;
    println!("the debugger: {url}\n\nOpen this address in a browser. Ctrl-C ends it.");
    server.serve_with(&mut |asked| playground.answer(asked.path, asked.body));
    Ok(Exit::Holds)
}

pub(super) fn listen(port: u16) -> Result<Server, Failure> {
    Server::listen(port).map_err(|error| {
        Failure::environment(anyhow::anyhow!("cannot listen on port {port}: {error}; give another --port"))
    })
}

/// Fails if there is an option for what a link or a lesson file says itself.
fn refuse_options(args: &PlayArgs, what: &str) -> Result<(), Failure> {
    let options = [
        ("--nodes", args.nodes.is_some()),
        ("--seed", args.seed.is_some()),
        ("--set", !args.set.is_empty()),
        ("--step", args.step.is_some()),
    ];
    match options.into_iter().find(|(_, is_given)| *is_given) {
        Some((option, _)) => {
            Err(Failure::usage(anyhow::anyhow!("{option}: the {what} determines the run; change it there")))
        }
        None => Ok(()),
    }
}

fn size_of_new_cluster(args: &PlayArgs, subject: &Subject) -> Result<u32, Failure> {
    let usage = |why: String| Failure::usage(anyhow::anyhow!(why));
    if args.step.is_some() {
        return Err(usage(
            "--step: nothing has happened yet; name an HTML timeline or a replay file".to_owned(),
        ));
    }

    let nodes = args.nodes.unwrap_or(subject.min_nodes.max(3));
    if nodes < subject.min_nodes {
        return Err(usage(format!("--nodes {nodes}: {} needs at least {}", subject.name, subject.min_nodes)));
    }
    let node = (subject.default_node_settings)(&Config { nodes, ..Config::new(0) });
    (subject.validate_node_settings)(&node, nodes).map_err(|why| usage(format!("--nodes {nodes}: {why}")))?;
    Ok(nodes)
}

/// Opens the run in a file.
fn session(args: &PlayArgs) -> Result<Session, Failure> {
    let (subject, mut played, differs) = subject_and_beginning(args)?;
    if args.seed.is_some() || !args.set.is_empty() {
        return Err(Failure::usage(anyhow::anyhow!(
            "--seed and --set need an algorithm: a file has the seed and the settings of its run"
        )));
    }

    let mut warning = String::new();
    if let Some(step) = args.step {
        (played, warning) = steps::until(subject, &played, step)
            .map_err(|why| Failure::usage(anyhow::anyhow!("--step {step}: {why}")))?;
    }
    if !warning.is_empty() {
        eprintln!("warning: {warning}");
    }
    if let Some(differs) = &differs {
        eprintln!("warning: {differs}");
    }

    let mut session = Session::open(subject, played);
    // The page shows these two messages.
    session.told = warning;
    session.differs = differs;
    Ok(session)
}

/// Returns the algorithm, the actions so far, and where this program differs from their recording.
fn subject_and_beginning(
    args: &PlayArgs,
) -> Result<(&'static Subject, Counterexample, Option<String>), Failure> {
    let usage = |why: String| Failure::usage(anyhow::anyhow!(why));
    let file = Path::new(&args.what);
    if !file.exists() {
        let names: Vec<_> = algorithms::all().iter().map(|entry| entry.name()).collect();
        return Err(usage(format!(
            "{}: there is no such algorithm, and no such file; the algorithms are {}",
            args.what,
            names.join(", ")
        )));
    }
    if args.nodes.is_some() {
        return Err(usage("--nodes: the replay file sets the number of nodes".to_owned()));
    }

    let embedded_replay = replay_in_timeline(file)?;
    let (subject, recording, found) = match &embedded_replay {
        Some(origin) => {
            let first = origin.lines().next().unwrap_or_default();
            let name = algorithm_of(first).map_err(Failure::of_file(file))?;
            let entry = algorithms::find(&name).ok_or(ReplayFileError::OtherAlgorithm { found: name });
            let subject = &entry.map_err(Failure::of_file(file))?.subject;
            (
                subject,
                origin::in_text(subject, origin, file)?,
                Counterexample::read(subject, &mut origin.as_bytes(), false),
            )
        }
        None => {
            let subject = &algorithm_in(file)?.subject;
            (subject, origin::in_file(subject, file)?, Counterexample::read(subject, &mut open(file)?, false))
        }
    };
    let found = found.map_err(Failure::of_file(file))?;

    // A run that needs timing is a whole simulation and not a list of actions, so the debugger can only start
    // from a chosen step of it.
    if found.needs_timing() && args.step.is_none() && !found.is_violated() {
        return Err(usage(format!(
            "{}: say from which step of this run to continue, as in --step 120; the timeline's button \"continue from here\" shows the command",
            file.display()
        )));
    }
    if found.needs_timing() && args.step.is_none() {
        return Err(usage(format!(
            "{}: this violation depends on timing, and the debugger has no faulty clocks; see it with `synod replay`",
            file.display()
        )));
    }

    if recording.is_none() && embedded_replay.is_some() && !found.is_violated() {
        eprintln!(
            "warning: {}: this timeline does not record whose code made it; the debugger runs this program's",
            file.display()
        );
    }
    let differs = match recording {
        Some(recording) => recording.difference(subject, &found).map(|difference| difference.to_string()),
        None => lost_violation(subject, &found),
    };
    if let (Some(differs), Some(_)) = (&differs, embedded_replay) {
        return Err(usage(format!(
            "{}: {differs}, so the debugger would show another run. Open the timeline in a browser, or record it again with this program",
            file.display()
        )));
    }
    Ok((subject, found, differs))
}

/// Returns a warning if the replay does not reproduce the file's violation. For a file without a recording,
/// that is the only sign that other code made it.
fn lost_violation(subject: &Subject, found: &Counterexample) -> Option<String> {
    let replayed = (subject.replay)(found, Until::default()).ok()?;
    if !found.is_violated() {
        return None;
    }
    let property = &found.violation.property;
    match (replayed.skipped, replayed.violation) {
        (_, Some(violation)) if violation.property == *property => None,
        (Some((number, action)), _) => {
            Some(format!("with this program's code, action {number} cannot happen ({action})"))
        }
        (None, _) => Some(format!(
            "the recorded code violated {property} in the last step, and this program's code does not"
        )),
    }
}

/// Returns the replay file embedded in a timeline, or `None` if the file is not an HTML page.
fn replay_in_timeline(file: &Path) -> Result<Option<String>, Failure> {
    let mut page = String::new();
    // A read error is ignored here, because the reader of replay files reports it.
    let mut input = open(file)?;
    let is_page = input.fill_buf().is_ok_and(|first| first.starts_with(b"<"));
    if !is_page || input.read_to_string(&mut page).is_err() {
        return Ok(None);
    }
    if page.contains(synod_cli_debugger::LAB_PLAY_COMMAND) {
        return Err(Failure::usage(anyhow::anyhow!(
            "{}: this is a run of a student's code, which this program lacks; use `cargo lab play` in the lab's project",
            file.display()
        )));
    }
    let origin = synod_film::origin_in(&page);
    origin.map(Some).ok_or_else(|| {
        Failure::usage(anyhow::anyhow!(
            "{}: this page lacks the data to repeat its run; write it again with `synod run --html` or `synod replay --html`",
            file.display()
        ))
    })
}
