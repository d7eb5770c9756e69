//! `synod net`: analyses and draws a Petri net, or replays a run of two-phase commit on one.
use std::{
    fs,
    io::BufRead,
    path::{Path, PathBuf},
};

use anyhow::anyhow;
use clap::{Args, ValueEnum};
use serde_json::{Value, json};
use synod_concurrency_nets::{
    ExtendedNet, Invariant, Net, NoInvariants, models, place_invariants, transition_invariants,
};

use super::{Limits, Report, SearchLimiter, counted, mistake_in, read_model};
use crate::{
    commands::{open, whole_run::WholeRun},
    exit::{self, Exit},
    failure::Failure,
    memory::Watch,
};

mod behaviour;

const EXAMPLES: &str = "\
Examples:
  # Report the state space, deadlocks, bounds, liveness and invariants
  synod net mutex.pnml

  # Let these properties decide the exit code
  synod net mutex.pnml --check live,safe

  # Find a shortest firing sequence to such a marking
  synod net mutex.pnml --reach critical_1,waiting_2

  # Check that no such marking is reachable
  synod net mutex.pnml --never \"critical_1 + critical_2 > 1\"

  # Print all invariants, without a search
  synod net mutex.pnml --invariants

  # Also draw the net
  synod net mutex.pnml --svg mutex.svg

  # Replay a trace of `synod run 2pc` on a net of the protocol
  synod net --replay trace.jsonl

A condition compares sums of places with numbers (<, <=, =, >=, >), and commas join comparisons that must \
all hold. A place alone means that it has a token. A place goes by its name or its id; where that is \
ambiguous, write name:p3 or id:p3.

subjects/concurrency/nets/README.md is the manual, and subjects/concurrency/nets/models/ has nets.";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct NetArgs {
    /// A place/transition net in PNML or from PIPE, with or without inhibitor arcs
    #[arg(value_name = "FILE", required_unless_present = "replay")]
    file: Option<PathBuf>,

    /// The properties that must hold, separated by commas [default: deadlock-free,bounded, unless --reach or
    /// --never is given]
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    check: Vec<Property>,

    /// Require that a reachable marking meets the condition
    #[arg(long, value_name = "CONDITION")]
    reach: Vec<String>,

    /// Require that no reachable marking meets the condition
    #[arg(long, value_name = "CONDITION")]
    never: Vec<String>,

    /// Print all minimal place and transition invariants, and explore no marking
    #[arg(long, conflicts_with_all = ["check", "reach", "never"])]
    invariants: bool,

    /// Fire the events of a recorded run of two-phase commit on the built-in net of that protocol
    #[arg(long, value_name = "TRACE", conflicts_with_all = ["file", "check", "reach", "never", "invariants"])]
    replay: Option<PathBuf>,

    /// Draw the net with its initial marking, or with the marking at which a replay stopped
    #[arg(long, value_name = "OUT")]
    svg: Option<PathBuf>,

    #[command(flatten)]
    limits: Limits,

    /// Print the result as JSON
    #[arg(long)]
    json: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Property {
    /// Every reachable marking enables a transition
    DeadlockFree,
    /// The net has finitely many reachable markings
    Bounded,
    /// No place ever has two tokens
    Safe,
    /// Every transition can fire at least once
    QuasiLive,
    /// Every transition can fire again from every reachable marking
    Live,
}

/// Without `--invariants`, the report shows this many invariants of a kind, and gives up after this many
/// steps of their search.
const SOME_INVARIANTS: usize = 5;
const SOME_STEPS: usize = 2_000;

/// The XML parser reserves this much for each tag and attribute before it reads them.
const BYTES_PER_XML_PART: u64 = 72;

pub(crate) fn net(args: &NetArgs) -> Result<Exit, Failure> {
    let Some(file) = &args.file else { return replay(args, args.replay.as_deref().unwrap_or(Path::new(""))) };
    let watch = Watch::by_default();
    let text = read_model(file)?;
    watch.admit_bytes(file, text.matches(['<', '=']).count() as u64 * BYTES_PER_XML_PART)?;
    let extended = ExtendedNet::from_pnml(&text).map_err(|error| mistake_in(file, &error))?;
    drop((text, watch));

    let net = extended.underlying();
    let extensions = extended.extensions();

    let mut conditions = Vec::new();
    for (flag, texts) in [("--reach", &args.reach), ("--never", &args.never)] {
        for text in texts {
            conditions.push(
                extended.condition(text).map_err(|why| Failure::usage(anyhow!("{flag} '{text}': {why}")))?,
            );
        }
    }
    draw(args, || extended.to_svg(&net.initial_marking()))?;

    let places = net.places.len() as u64;
    let transitions = net.transitions.len() as u64;
    let mut report = Report::new(&format!(
        "{}: {}, {}",
        net.name,
        counted(places, "place"),
        counted(transitions, "transition")
    ));
    report.json =
        json!({ "net": net.name, "places": places, "transitions": transitions, "extensions": extensions });
    if !extensions.is_empty() {
        report.row("extensions", &extensions.join(", "));
    }

    let mut limiter = SearchLimiter::new(&args.limits);
    if !args.invariants {
        let analysis = extended.analyse(&conditions, &mut |states, bytes| limiter.goes_on(states, bytes));
        behaviour::report(&extended, &analysis, args, &mut report);
    }
    invariants(net, args.invariants, &mut limiter, &mut report);
    if !extensions.is_empty() {
        report.row("", "the invariants follow from the ordinary arcs: each sum holds, but a T-invariant may be unable to fire");
    }
    Ok(limiter.finish(report, args.json))
}

fn invariants(net: &Net, wants_all: bool, limiter: &mut SearchLimiter<'_>, report: &mut Report) {
    for (title, key, is_of_places) in
        [("P-invariants", "place_invariants", true), ("T-invariants", "transition_invariants", false)]
    {
        let mut steps = 0;
        let mut should_continue = |_rows, bytes| {
            steps += 1;
            (wants_all || steps <= SOME_STEPS) && limiter.stop.is_none() && limiter.goes_on(0, bytes)
        };
        let found = if is_of_places {
            place_invariants(net, &mut should_continue)
        } else {
            transition_invariants(net, &mut should_continue)
        };

        report.json[key] = Value::Null;
        let found = match found {
            Ok(found) => found,
            Err(why) => {
                let text = match why {
                    NoInvariants::Overflow => "unknown: a factor needs more than 63 bits",
                    NoInvariants::Stopped if wants_all => "unknown",
                    NoInvariants::Stopped => "not computed; use --invariants to compute them",
                };
                report.row(title, text);
                // Missing invariants make the verdict inconclusive (`None`) only if the user asked for them.
                report.require((!wants_all).then_some(true));
                continue;
            }
        };

        let (mut lines, all): (Vec<String>, Vec<Value>) =
            found.iter().map(|it| invariant(net, it, is_of_places)).unzip();
        report.json[key] = all.into();
        if lines.is_empty() {
            lines.push("none".into());
        } else if !wants_all && lines.len() > SOME_INVARIANTS {
            lines.truncate(SOME_INVARIANTS);
            lines.push(format!("and {} more; --invariants prints all", found.len() - SOME_INVARIANTS));
        }
        for (at, line) in lines.iter().enumerate() {
            report.row(if at == 0 { title } else { "" }, line);
        }
    }
}

/// Formats an invariant as text and as JSON. A place invariant includes its constant, the weighted sum of the
/// initial tokens.
fn invariant(net: &Net, invariant: &Invariant, is_of_places: bool) -> (String, Value) {
    let mut terms = Vec::new();
    let mut json = json!({ "factors": {} });
    for &(at, factor) in invariant {
        let name = if is_of_places { &net.places[at].name } else { &net.transitions[at].name };
        terms.push(if factor == 1 { name.clone() } else { format!("{factor} {name}") });
        json["factors"][name] = factor.into();
    }
    let mut text = terms.join(" + ");
    if is_of_places {
        let tokens: i128 = invariant
            .iter()
            .map(|(at, factor)| i128::from(*factor) * i128::from(net.places[*at].tokens))
            .sum();
        text += &format!(" = {tokens}");
        json["tokens"] = u64::try_from(tokens).map_or_else(|_| tokens.to_string().into(), Value::from);
    }
    (text, json)
}

fn replay(args: &NetArgs, path: &Path) -> Result<Exit, Failure> {
    let _watch = Watch::by_default();
    let mut trace = open(path)?;
    let mut limiter = SearchLimiter::new(&args.limits);
    let fire = |trace: &mut dyn BufRead, limiter: &mut SearchLimiter<'_>| {
        synod_concurrency_nets::replay(trace, &mut |states, bytes| limiter.goes_on(states, bytes))
            .map_err(|error| mistake_in(path, &error))
    };
    let mut replay = fire(&mut trace, &mut limiter)?;

    let mut unchecked = None;
    if let Some(line) = replay.unread_from
        && limiter.stop.is_none()
        && replay.misfit.is_none()
    {
        match WholeRun::of(path) {
            Ok(run) => {
                eprintln!(
                    "note: line {line} leaves steps out, so the run is simulated again, with the lines of --whole"
                );
                replay = run.read(|whole| fire(whole, &mut limiter)).map_err(Failure::environment)??;
            }
            Err(why) => unchecked = Some(format!("line {line} leaves steps out, and {why}")),
        }
    }

    let transactions = counted(replay.transactions, "transaction");
    let firings = counted(replay.firings, "firing");
    let mut report = Report::new(&format!("two-phase commit: {transactions}, {firings}"));
    report.json = json!({ "transactions": replay.transactions, "firings": replay.firings, "undone": replay.undone, "misfit": null });
    report.stop = unchecked;
    if replay.undone > 0 {
        report.row("undone", &format!("{} whose records a crash lost", counted(replay.undone, "event")));
    }

    let Some(misfit) = replay.misfit else {
        match replay.unread_from {
            None => report.check("fits", Some(true), "every event fires its transition"),
            Some(line) => {
                report.check("fits", None, &format!("every event before line {line} fires its transition"))
            }
        }
        // No transaction got stuck, so `--svg` draws a sample net with two participants.
        let net = models::two_phase_commit(2);
        draw(args, || net.to_svg(&net.initial_marking()))?;
        return Ok(limiter.finish(report, args.json));
    };

    let why = if misfit.lacks.is_empty() {
        "the net has no such transition".to_owned()
    } else {
        format!("it lacks a token in {}", misfit.lacks.join(" and "))
    };
    let line = misfit.line;
    let transaction = &misfit.transaction;
    let transition = &misfit.transition;
    report.check(
        "fits",
        Some(false),
        &format!("no: on line {line}, {transition} cannot fire for {transaction}: {why}"),
    );

    let (text, marking) = behaviour::marking(&misfit.net, &misfit.marking);
    report.row("marking", &text);
    let participants: Vec<_> =
        (1..).zip(&misfit.participants).map(|(at, node)| format!("{at} is n{node}")).collect();
    if !participants.is_empty() {
        report.row("participants", &participants.join(", "));
    }
    report.json["misfit"] = json!({
        "line": line, "transaction": transaction, "transition": transition, "lacks": misfit.lacks,
        "marking": marking, "participants": misfit.participants,
    });

    draw(args, || misfit.net.to_svg(&misfit.marking))?;
    Ok(limiter.finish(report, args.json))
}

fn draw(args: &NetArgs, svg: impl FnOnce() -> String) -> Result<(), Failure> {
    let Some(out) = &args.svg else { return Ok(()) };
    let target = fs::canonicalize(out).ok();
    if target.is_some()
        && args.file.iter().chain(&args.replay).any(|input| fs::canonicalize(input).ok() == target)
    {
        return Err(Failure::usage(anyhow!("--svg {}: this is the input; name another file", out.display())));
    }
    fs::write(out, svg()).map_err(|error| {
        Failure::environment(anyhow!("--svg {}: it cannot be written: {error}", out.display()))
    })
}
