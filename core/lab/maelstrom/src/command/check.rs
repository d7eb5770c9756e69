//! `synod maelstrom check`: the options and the report of the command that model-checks a Maelstrom node
//! program.
use std::{
    io::{IsTerminal, Write, stderr},
    path::PathBuf,
};

use clap::Args;
use serde_json::json;
use synod_protocol::verdicts::{self, Verdicts};

use super::{Error, ProgramArgs};
use crate::{
    Test, Verdict,
    check::{Bounds, Budget, Checked},
    files,
};

const MAX_NODES: usize = 9;

const AFTER_HELP: &str = "\
Examples:
  # Check three nodes, where the network may lose one message
  synod maelstrom check -w broadcast --bin ./node --node-count 3 --losses 1

  # Check two nodes, with up to three requests and one crash
  synod maelstrom check -w unique-ids --bin ./ids.py --node-count 2 \\
    --requests 3 --crashes 1

docs/any-language.md says what a program must do to be checked.

Exit codes: 0 valid within the budget, 1 invalid, 2 unknown or not checkable, 254 usage error, 255 a node \
or the machine failed.";

/// The options of `synod maelstrom check`.
#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP, args_override_self = true)]
#[command(mut_arg("node_count", |arg| arg.help("The number of nodes, named n0, n1, … [default: 3]")))]
#[command(mut_arg("key_count", |arg| arg.hide(true)), mut_arg("max_txn_length", |arg| arg.hide(true)))]
#[command(mut_arg("max_writes_per_key", |arg| arg.hide(true)))]
pub(super) struct CheckArgs {
    #[command(flatten)]
    program: ProgramArgs,

    /// The maximum number of client requests on one path
    #[arg(long, value_name = "N", default_value_t = 2, value_parser = clap::value_parser!(u8).range(1..))]
    requests: u8,

    /// The maximum number of timers that expire on one path
    #[arg(long, value_name = "N", default_value_t = 2)]
    timers: u8,

    /// The maximum number of messages that the network loses on one path
    #[arg(long, value_name = "N", default_value_t = 0)]
    losses: u8,

    /// The maximum number of messages that the network delivers twice on one path
    #[arg(long, value_name = "N", default_value_t = 0)]
    duplicates: u8,

    /// The maximum number of crashes on one path
    #[arg(long, value_name = "N", default_value_t = 0)]
    crashes: u8,

    /// Give up after about this many states
    #[arg(long, value_name = "N", default_value_t = 2_000_000)]
    max_states: u64,

    /// Directory for the program's log [default: synod-out/maelstrom-WORKLOAD-check]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,

    /// Print the result as one line of JSON
    #[arg(long)]
    json: bool,
}

pub(super) fn run(mut args: CheckArgs) -> Result<Verdict, Error> {
    if args.program.nodes.is_empty() {
        args.program.node_count.get_or_insert(3);
    }
    let mut test = args.program.test("").map_err(Error::Usage)?;
    let workload = test.workload.name();
    let nodes = test.nodes.len();
    if nodes > MAX_NODES {
        return Err(Error::Usage(format!(
            "the model checker takes at most {MAX_NODES} nodes; try --node-count 3"
        )));
    }
    let CheckArgs { requests, timers, losses, duplicates, crashes, .. } = args;
    let budget = Budget { requests, timers, drops: losses, duplicates, crashes, retries: 0 };
    let folder = args.out.unwrap_or_else(|| format!("synod-out/maelstrom-{workload}-check").into());
    let log = files::prepare(&folder).map_err(|error| Error::Environment(error.to_string()))?.join("all.log");
    test.scratch = Some(folder);

    let shows_progress = stderr().is_terminal();
    let progress = |what: &str| {
        if shows_progress {
            let _ = write!(stderr(), "\r\x1b[K{what}");
        }
    };
    let bounds = Bounds { budget, most_states: args.max_states };
    let checked = test.check(bounds, Some(&log), &|counts| progress(&format!("{} states", counts.unique)));
    progress("");

    let verdict = checked.verdict();
    let properties = properties(&test, &checked);
    let has_program_failed = verdict == Verdict::Broken;
    let log = if has_program_failed { files::last_lines(&log) } else { Vec::new() };
    if args.json {
        let Checked { counts, steps, problem, path, ending, warnings, .. } = checked;
        let result = json!({
            "workload": workload,
            "verdict": verdict.name(),
            "reason": problem.map(|(_, why)| why),
            "properties": properties,
            "states": counts.unique,
            "transitions": counts.generated.saturating_sub(1),
            "depth": counts.depth,
            "program_steps": steps,
            "path": path,
            "ending": ending,
            "warnings": warnings,
            "stderr": log,
        });
        println!("{result}");
    } else {
        println!(
            "{workload}: nodes {nodes}, requests {requests}, timers {timers}, losses {losses}, duplicates {duplicates}, \
             crashes {crashes}"
        );
        if !properties.holding().is_empty() {
            println!("checked: {}", properties.holding().join(", "));
        }
        print(&checked, &log);
    }
    Ok(verdict)
}

/// Returns a verdict for each of the workload's properties. A search ends at its first problem, which leaves
/// the other properties unchecked.
fn properties(test: &Test, checked: &Checked) -> Verdicts {
    let Some((verdict, why)) = &checked.problem else {
        return test.all_properties(&verdicts::Verdict::Holds);
    };
    let why = why.lines().next().unwrap_or_default();
    if *verdict != Verdict::Invalid {
        return test.all_properties(&verdicts::Verdict::NotChecked(why.to_owned()));
    }
    let mut all =
        test.all_properties(&verdicts::Verdict::NotChecked("the search ended at a violation".to_owned()));
    let property = checked.violated.clone().unwrap_or_else(|| test.property_of(why));
    all.set(&property, verdicts::Verdict::Violated(why.to_owned()));
    all
}

fn print(Checked { counts, steps, problem, path, ending, warnings, .. }: &Checked, log: &[String]) {
    if *steps > 0 {
        let states = counts.unique;
        // The initial state counts as generated, although no transition leads to it.
        let transitions = counts.generated.saturating_sub(1);
        let depth = counts.depth;
        println!(
            "{states} states, {transitions} transitions, depth {depth}; the program took {steps} different steps"
        );
    }
    warnings.iter().for_each(|warning| println!("! {warning}"));
    if !path.is_empty() {
        println!("a shortest path:");
    }
    path.iter().zip(1..).for_each(|(sentence, number)| println!("{number:4}. {sentence}"));
    // The ending describes the recovery and the final reads after the path, if the problem showed only there.
    ending.iter().for_each(|sentence| println!("      {sentence}"));
    match problem {
        None => println!("✓ valid in every state within this budget"),
        Some((Verdict::Unknown, why)) => println!("? unknown: {why}"),
        Some((_, why)) => println!("✗ {}", why.replace('\n', "\n    ")),
    }
    if !log.is_empty() {
        println!("  the end of its stderr:\n    {}", log.join("\n    "));
    }
}
