//! `synod replay`: plays a counterexample again, up to any of its steps.
//!
//! The replay is printed as a diagram with one row for each step. If the file has a `recording` (hashes of
//! its steps), it shows the first step at which this program's code differs. A replay that violates nothing
//! passes if it is the run of its file, or if changed code no longer has the violation after the same actions.
//! An edited file passes only if it has actions, and all of them happen.
use std::{io::ErrorKind, path::PathBuf};

use clap::Args;
use serde_json::json;
use synod_cli_shell::terminal::Escaping;
use synod_lab_core::{
    Counterexample,
    counterexample::{
        MAX_ROWS, Schedule,
        recording::Difference,
        replay::{Replayed, Until},
    },
    state,
    styles::BAD,
};
use synod_protocol::{NodeId, verdicts::Verdict};

use super::{algorithm_in, open, origin, verdict};
use crate::{
    args::{integer_in, node},
    exit::{self, Exit},
    failure::Failure,
    film::{self, TimelineArgs},
    memory::Watch,
};

const EXAMPLES: &str = "\
Examples:
  # Draw a counterexample, and check that it still fails
  synod replay bug.replay.jsonl

  # Print the state of n2 after step 5
  synod replay bug.replay.jsonl --until 5 --state n2";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct ReplayArgs {
    /// A counterexample from `synod sweep`, `synod check` or `synod shrink`
    pub file: PathBuf,

    /// Stop after this step of the diagram
    #[arg(long, value_name = "STEP", value_parser = integer_in::<usize>(0..=u64::MAX), allow_negative_numbers = true)]
    pub until: Option<usize>,

    /// Print the full state of this node after the last replayed step
    #[arg(long, value_name = "NODE", value_parser = node)]
    pub state: Option<NodeId>,

    /// Step forwards and backwards interactively, with commands from stdin
    #[arg(long, conflicts_with_all = ["until", "state", "json"])]
    pub walk: bool,

    #[command(flatten)]
    pub film: TimelineArgs,

    /// Also draw the counterexample as an SVG sequence diagram
    #[arg(long, value_name = "FILE", conflicts_with = "walk")]
    pub svg: Option<PathBuf>,

    /// Accept a file that was edited by hand or recorded with other code, and skip its impossible actions
    #[arg(long)]
    pub edited: bool,

    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
}

/// # Errors
/// The file is not a counterexample, or there is no such step or node.
pub(crate) fn replay(args: ReplayArgs) -> Result<Exit, Failure> {
    let ReplayArgs { file, until, state, walk, film, svg, edited, json } = args;
    let watch = Watch::by_default();
    watch.admit(&file)?;
    let entry = algorithm_in(&file)?;
    let subject = &entry.subject;
    let recording = if edited { None } else { origin::in_file(subject, &file)? };
    let found = Counterexample::read(subject, &mut open(&file)?, edited).map_err(Failure::of_file(&file))?;
    let usage = |what: String| Failure::usage(anyhow::anyhow!(what));
    if let Some(node) = state.filter(|node| !(1..=found.places()).contains(&node.0)) {
        return Err(usage(format!("--state {}: the nodes are 1 to {}", node.0, found.places())));
    }

    let differs = recording.as_ref().and_then(|recording| recording.difference(subject, &found));
    let is_same_code = recording.is_some() && differs.is_none();
    let replayed = (subject.replay)(&found, Until { row: until, state }).map_err(Failure::usage)?;
    let verdict = verdict(&found, &replayed, differs, is_same_code, edited);
    let exit = Exit::from(&verdict);
    let reason = if let Verdict::NotChecked(reason) = &verdict { Some(reason) } else { None };
    if let (Some(differs), None) = (&differs, reason) {
        eprintln!("warning: {differs}");
    }

    if walk {
        if let Some(reason) = reason {
            eprintln!("? {reason}");
        }
        let mut input = std::io::stdin().lock();
        let mut out = Escaping(anstream::stdout().lock());
        return match synod_lab_core::walk(subject, &found, &mut input, &mut out) {
            // A closed pipe is not an error: the reader has seen enough.
            Err(error) if error.kind() != ErrorKind::BrokenPipe => Err(Failure::environment(error)),
            _ if reason.is_some() => Ok(exit),
            _ => Ok(Exit::Holds),
        };
    }

    film.write(subject, Some(&found))?;
    if let Some(picture) = &svg {
        film::write_picture(picture, &found.picture(subject))?;
    }

    let steps = replayed.rows.len();
    if let Some(until) = until.filter(|until| *until > steps) {
        return Err(usage(format!("--until {until}: the counterexample has {steps} steps")));
    }

    if json {
        let is_same =
            replayed.violation.as_ref().is_some_and(|violation| violation.is_same(&found.violation));
        let document = json!({
            "schema": "synod.replayed/1",
            "verdict": if replayed.stopped && exit == Exit::Holds { "stopped" } else { verdict::word(exit) },
            "reason": reason,
            "violation": replayed.violation,
            "as_told": is_same,
            "stopped": replayed.stopped,
            "steps": steps,
            "state": replayed.state,
            "properties": &replayed.verdicts,
            "differs_at_step": differs.map(|differs| differs.step),
        });
        println!("{document:#}");
        return Ok(exit);
    }

    // A timed simulation is long, so its diagram has a selection of rows. That of a list of actions has the
    // last rows.
    let rows = if found.needs_timing() {
        replayed.rows.significant_lines(MAX_ROWS)
    } else {
        replayed.rows.last_lines(MAX_ROWS)
    };
    let mut headline = found.replayed_headline(subject, None);
    if replayed.violation.is_none() && !replayed.stopped && found.is_violated() {
        headline[0] = format!("  when this was written: {}", found.violation);
    }
    for line in headline.into_iter().chain([String::new()]).chain(rows) {
        println!("{line}");
    }
    if let Some((number, action)) = &replayed.skipped {
        println!("  the replay diverges: action {number} cannot happen ({action})");
    }

    println!();
    if replayed.violation.is_none() {
        for (names, reason) in replayed.verdicts.not_checked() {
            println!("? not checked: {names}: {reason}");
        }
    }
    match &verdict {
        Verdict::Violated(text) => println!("{text}"),
        Verdict::NotChecked(reason) => println!("? {reason}"),
        _ if replayed.stopped => println!("  stopped after step {steps}; nothing is violated yet"),
        _ if found.is_violated() => println!("  nothing is violated any more"),
        _ => println!("  nothing is violated"),
    }

    if let (Some(node), Some(state)) = (state, &replayed.state) {
        println!("\n{node} after step {steps}:");
        for line in state::lines(&state::fields(state)) {
            println!("{line}");
        }
    }
    Ok(exit)
}

fn verdict(
    found: &Counterexample,
    replayed: &Replayed,
    differs: Option<Difference>,
    is_same_code: bool,
    is_edited: bool,
) -> Verdict {
    if let Some(violation) = &replayed.violation {
        return Verdict::Violated(format!("{BAD}✗ {}{BAD:#}: {}", violation.property, violation.message()));
    }

    let why = if is_edited && let Some(why) = fault_of_edit(found, replayed) {
        why
    } else if found.is_violated() && !is_same_code && matches!(found.course, Schedule::Actions(_)) {
        // Each action that can still happen was tried. A timed run is simulated again, and may be any other run.
        return Verdict::Holds;
    } else if let Some(differs) = differs {
        differs.to_string()
    } else if let Some((number, _)) = &replayed.skipped {
        format!("action {number} cannot happen")
    } else if found.is_violated() && !replayed.stopped {
        format!("the recorded run violated {}", found.violation.property)
    } else {
        return Verdict::Holds;
    };
    Verdict::NotChecked(format!(
        "not reproduced: {why}. This replay violates nothing, but a bug may remain on another path; sweep again"
    ))
}

/// Returns why an edited file shows nothing about the code, although its replay violates nothing.
pub(super) fn fault_of_edit(found: &Counterexample, replayed: &Replayed) -> Option<String> {
    if matches!(&found.course, Schedule::Actions(actions) if actions.is_empty()) {
        return Some("the file has no action".to_owned());
    }
    replayed.skipped.as_ref().map(|(number, _)| format!("action {number} cannot happen"))
}
