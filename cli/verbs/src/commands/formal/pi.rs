//! `synod pi`: steps a process of the π-calculus, searches it for a deadlock, or compares it with another.
use std::path::PathBuf;

use anyhow::anyhow;
use clap::Args;
use serde_json::{Value, json};
use synod_concurrency_pi::{
    Comparison, Difference, Equivalence, Process, Program, Restricted, Side, Step, Walk,
};

use super::{Limits, Report, SearchLimiter, counted, mistake_in, read_model};
use crate::{
    args::integer_in,
    exit::{self, Exit},
    failure::Failure,
    memory::Watch,
};

const EXAMPLES: &str = "\
Examples:
  # Count the states, and search for a deadlock
  synod pi handover.pi System

  # List the first moves
  synod pi handover.pi System --step

  # Take move 2 and then move 1, and list the next ones
  synod pi handover.pi System --step 2,1

  # Decide weak early bisimilarity
  synod pi handover.pi System --weak Spec

  # Decide whether two processes are strongly bisimilar
  synod pi buffer.pi \"a.(b + c)\" --strong \"a.b + a.c\"

A file defines agents:
  agent Cell(i,o) = i(x).'o<x>.Cell<i,o>

Processes:
  a(x,y).P         input
  'a<x,y>.P        output
  t.P              silent move
  (^x)P            restriction
  [x=y]P, [x!=y]P  tests
  P | Q            parallel composition
  P + Q            choice
  0                the process that does nothing

subjects/concurrency/pi/README.md is the manual, and subjects/concurrency/pi/models/ has files.";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct PiArgs {
    /// A file that defines agents
    #[arg(value_name = "FILE")]
    file: PathBuf,

    /// An agent, or any process [default: the last agent without parameters]
    #[arg(value_name = "PROCESS")]
    process: Option<String>,

    /// Take the moves with these numbers, separated by commas, and list the next moves
    #[arg(long, value_name = "LIST", num_args = 0..=1, value_delimiter = ',', value_parser = integer_in::<usize>(1..=1_000_000), group = "task")]
    step: Option<Vec<usize>>,

    /// Decide whether the process is strongly early bisimilar to this one
    #[arg(long, value_name = "OTHER", group = "task")]
    strong: Option<String>,

    /// Decide whether the process is weakly early bisimilar to this one, which ignores silent moves
    #[arg(long, value_name = "OTHER", group = "task")]
    weak: Option<String>,

    #[command(flatten)]
    limits: Limits,

    /// Print the result as JSON
    #[arg(long)]
    json: bool,
}

pub(crate) fn pi(args: &PiArgs) -> Result<Exit, Failure> {
    let watch = Watch::by_default();
    let text = read_model(&args.file)?;
    refuse_unknown_agents(args, &text)?;
    let mut program = Program::parse(&text).map_err(|error| mistake_in(&args.file, &error))?;
    let Some(name) = args.process.as_deref().or(program.main()).map(str::to_owned) else {
        let file = args.file.display();
        return Err(Failure::usage(anyhow!(
            "every agent of {file} has parameters; name a process after the file, such as \"A<x,y>\""
        )));
    };

    let mut read = |text: &str| {
        program.process(text).map_err(|error| {
            Failure::usage(anyhow!("the process `{text}`, column {}: {}", error.column, error.message))
        })
    };
    let process = read(&name)?;
    let other = args
        .strong
        .as_ref()
        .or(args.weak.as_ref())
        .map(|other| read(other).map(|read| (other, read)))
        .transpose()?;
    let processes: Vec<Process> = [process].into_iter().chain(other.map(|(_, other)| other)).collect();
    // The verdict would be about another process than the one that was most likely meant.
    if let Some(mistake) = program.likely_mistake(&processes) {
        return Err(Failure::usage(anyhow!("{}: {mistake}", args.file.display())));
    }
    drop(watch);

    let mut limiter = SearchLimiter::new(&args.limits);
    let mut report =
        Report::new(&other.map_or(name.clone(), |(other, _)| format!("left   {name}\nright  {other}")));
    report.json["process"] = name.into();
    if let Some((other_name, other)) = other {
        let equivalence = if args.weak.is_some() { Equivalence::Weak } else { Equivalence::Strong };
        report.json["other"] = other_name.as_str().into();
        let comparison =
            synod_concurrency_pi::compare(&program, [process, other], equivalence, &mut |states, bytes| {
                limiter.goes_on(states, bytes)
            });
        report.stop = comparison.as_ref().err().map(ToString::to_string);
        report_comparison(comparison.ok(), equivalence, &mut report);
    } else if let Some(choices) = &args.step {
        step(&program, process, choices, &mut report)?;
    } else {
        explore(&program, process, &mut limiter, &mut report);
    }
    Ok(limiter.finish(report, args.json))
}

/// A word in lower case that the file lacks would be read as an input on a new channel, but is far more
/// likely a mistyped agent.
fn refuse_unknown_agents(args: &PiArgs, text: &str) -> Result<(), Failure> {
    let is_in_word = |letter: char| letter.is_alphanumeric() || letter == '_';
    let words = || text.split(|letter| !is_in_word(letter));
    for name in [&args.process, &args.strong, &args.weak].into_iter().flatten() {
        if name.len() > 1
            && name.starts_with(char::is_lowercase)
            && name.chars().all(is_in_word)
            && words().all(|word| word != name)
        {
            let meant = words().find(|word| word.eq_ignore_ascii_case(name));
            let remedy = meant
                .map_or(format!("write '{name}.0' for an input"), |word| format!("did you mean {word}?"));
            return Err(Failure::usage(anyhow!("{} defines no agent {name}; {remedy}", args.file.display())));
        }
    }
    Ok(())
}

fn explore(program: &Program, process: Process, limiter: &mut SearchLimiter<'_>, report: &mut Report) {
    let (found, restricted) =
        synod_concurrency_pi::explore_restricted(program, process, &mut |states, bytes| {
            limiter.goes_on(states, bytes)
        });

    let at_least = if found.stop.is_some() { "at least " } else { "" };
    let states = counted(found.states, "state");
    let transitions = counted(found.transitions, "transition");
    report.row("state space", &format!("{at_least}{states}, {transitions}"));
    report.stop = found.stop.map(|stop| stop.to_string());
    report.json["state_space"] = json!({ "complete": found.stop.is_none(), "states": found.states, "transitions": found.transitions, "deadlocks": found.deadlocks });

    report.json["deadlock"] = Value::Null;
    report.json["restricted"] = Value::Null;
    match (&found.deadlock, found.stop) {
        (None, None) => deadlock_free(restricted, report),
        (None, Some(_)) => report.check("deadlock-free", None, "unknown"),
        (Some(walk), _) => {
            report.check(
                "deadlock-free",
                Some(false),
                &format!("no: {at_least}{}", counted(found.deadlocks, "deadlock")),
            );
            report.json["deadlock"] = deadlock(walk, report);
        }
    }
}

/// Reports that there is no deadlock, and whether that still holds with the open channels restricted, so that
/// no environment can use them.
fn deadlock_free(restricted: Option<Restricted>, report: &mut Report) {
    let Some(Restricted { open_channels, deadlock: walk, .. }) = restricted else {
        return report.check("deadlock-free", Some(true), "yes");
    };
    let text = if walk.is_some() { "yes, but only if the environment uses the open channels" } else { "yes" };
    report.check("deadlock-free", Some(true), text);
    if !open_channels.is_empty() {
        report.row("open channels", &open_channels.join(", "));
        let outcome = match &walk {
            None => "is deadlock-free too",
            Some(walk) if walk.taken.is_empty() => "has no move at all",
            Some(_) => "has a deadlock",
        };
        report.row("restricted", &format!("with these channels restricted, the process {outcome}"));
    }
    let walk = walk.map(|walk| deadlock(&walk, report));
    report.json["restricted"] = json!({ "open_channels": open_channels, "deadlock": walk });
}

/// Adds the path to a deadlock to the text, and returns it as JSON.
fn deadlock(walk: &Walk, report: &mut Report) -> Value {
    for (at, step) in walk.taken.iter().enumerate() {
        report.row(if at == 0 { "moves" } else { "" }, &label(step));
    }
    if !walk.taken.is_empty() || walk.next.is_empty() {
        report.row("stuck", end_of(walk));
    }
    json!({ "moves": steps(&walk.taken), "process": end_of(walk) })
}

fn step(program: &Program, process: Process, choices: &[usize], report: &mut Report) -> Result<(), Failure> {
    let walk = match synod_concurrency_pi::step(
        program,
        process,
        &choices.iter().map(|choice| choice - 1).collect::<Vec<_>>(),
    ) {
        Ok(walk) => walk,
        Err(stop) => {
            report.stop = Some(stop.to_string());
            return Ok(());
        }
    };
    if let Some(choice) = choices.get(walk.taken.len()) {
        let at = end_of(&walk);
        let moves = counted(walk.next.len() as u64, "move");
        return Err(Failure::usage(anyhow!("--step: there is no move {choice}, because `{at}` has {moves}")));
    }

    report.row("start", &walk.start);
    for step in &walk.taken {
        report.row(&label(step), &step.process);
    }
    report.text += if walk.next.is_empty() { "\nNo move is possible.\n" } else { "\nNext moves:\n" };
    for (number, step) in (1..).zip(&walk.next) {
        report.row(&format!("{number:>2}  {}", label(step)), &step.process);
    }

    report.json["start"] = walk.start.into();
    report.json["moves"] = steps(&walk.taken);
    report.json["next"] = steps(&walk.next);
    Ok(())
}

fn report_comparison(comparison: Option<Comparison>, equivalence: Equivalence, report: &mut Report) {
    let kind = if equivalence == Equivalence::Weak { "weak" } else { "strong" };
    report.json["equivalence"] = json!(kind);
    report.json["bisimilar"] = json!(comparison.as_ref().map(|comparison| comparison.difference.is_none()));
    report.json["pairs"] = json!(comparison.as_ref().map(|comparison| comparison.pairs));
    report.json["difference"] = Value::Null;

    let Some(Comparison { pairs, difference }) = comparison else {
        return report.check("bisimilar", None, "unknown");
    };
    let Some(Difference { rounds, left, right }) = difference else {
        return report.check(
            "bisimilar",
            Some(true),
            &format!("{kind}ly, in {} of states", counted(pairs, "pair")),
        );
    };

    report.check("bisimilar", Some(false), &format!("not {kind}ly: these moves tell the two apart"));
    let mut all = Vec::new();
    // These are the rounds of the bisimulation game: one side moves, and the other must answer with a move of
    // the same label.
    for round in &rounds {
        let (mover, other) = if round.mover == Side::Left { ("left", "right") } else { ("right", "left") };
        let answer = match round.answers {
            0 => "cannot answer".to_owned(),
            1 => "answers".to_owned(),
            answers => format!("takes the best of {answers} answers"),
        };
        report.row("", &format!("{mover:<5}  {:<10}  {other} {answer}", round.label));
        all.push(json!({ "mover": mover, "label": round.label, "answers": round.answers }));
    }

    report.row("left is then", &left);
    report.row("right is then", &right);
    report.json["difference"] = json!({ "rounds": all, "left": left, "right": right });
}

fn label(step: &Step) -> String {
    step.message.as_ref().map_or(step.label.clone(), |message| format!("{} {message}", step.label))
}

fn steps(steps: &[Step]) -> Value {
    steps
        .iter()
        .map(|step| json!({ "label": step.label, "message": step.message, "process": step.process }))
        .collect()
}

fn end_of(walk: &Walk) -> &str {
    walk.taken.last().map_or(&walk.start, |step| &step.process)
}
