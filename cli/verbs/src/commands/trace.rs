//! `synod trace`: the steps of a recorded run, and which of two happened before the other.
use std::{
    io::{self, BufWriter, Write},
    path::PathBuf,
};

use clap::Args;
use serde_json::json;
use synod_lab_core::{
    causality::{Causality, Event, Order, Unordered, name},
    commands::{program, shell_quote},
    styles::{BOLD, DIM, count},
};
use synod_telemetry::trace_file::{Header, Reader, TraceFileError};

use super::{grouped, open};
use crate::{
    exit::{self, Exit},
    failure::Failure,
    film,
};

const EXAMPLES: &str = "\
Examples:
  synod run raft --seed 7 --ops 20 --files trace      records synod-out/raft-seed-7/trace.jsonl
  synod trace synod-out/raft-seed-7/trace.jsonl       list its steps with their numbers
  synod trace trace.jsonl --before 120 450            did one step happen before the other?
  synod trace trace.jsonl --html film.html            write an HTML timeline of messages and states
  synod trace trace.jsonl --svg run.svg --steps 80 140  draw these steps as a sequence diagram
  synod trace trace.jsonl --to shiviz > run.log       for https://bestchai.bitbucket.io/shiviz/

One step happens before another if it is an earlier step of the same node or client, or if a chain of messages leads
from it to the other. Otherwise they are concurrent: neither can have influenced the other, whatever their times are.";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct TraceArgs {
    /// The recorded run: the trace.jsonl that `synod run` wrote
    #[arg(value_name = "TRACE")]
    pub trace: PathBuf,

    /// Print the happens-before order of two steps, and the chain of messages between them
    #[arg(long, num_args = 2, value_names = ["A", "B"])]
    pub before: Option<Vec<usize>>,

    /// Convert the trace for another tool
    #[arg(long, value_name = "FORMAT", value_parser = ["shiviz"], conflicts_with = "before")]
    pub to: Option<String>,

    /// Write the run as a self-contained HTML timeline (docs/stage.md)
    #[arg(long, value_name = "FILE", conflicts_with_all = ["before", "to"])]
    pub html: Option<PathBuf>,

    /// Draw part of the run as an SVG sequence diagram [default: the steps around the violation or the main
    /// event]
    #[arg(long, value_name = "FILE", conflicts_with_all = ["before", "to", "html"])]
    pub svg: Option<PathBuf>,

    /// With --svg: the first and the last step to draw
    #[arg(long, num_args = 2, value_names = ["FIRST", "LAST"], requires = "svg")]
    pub steps: Option<Vec<u64>>,

    /// With --before: print the result as JSON
    #[arg(long, requires = "before")]
    pub json: bool,
}

/// # Errors
/// The file is not a trace, or there are no such steps.
pub(crate) fn trace(args: &TraceArgs) -> Result<Exit, Failure> {
    let unreadable = |error: TraceFileError| {
        let is_environment = matches!(error, TraceFileError::Read { .. });
        let error = anyhow::Error::new(error).context(args.trace.display().to_string());
        if is_environment { Failure::environment(error) } else { Failure::usage(error) }
    };
    if let Some(page) = &args.html {
        let film = film::read(open(&args.trace)?).map_err(unreadable)?;
        return film::of_trace(film, open(&args.trace)?, page);
    }
    if let Some(picture) = &args.svg {
        let film = film::read(open(&args.trace)?).map_err(unreadable)?;
        return film::draw(film, open(&args.trace)?, args.steps.as_deref(), picture);
    }
    let reader = Reader::new(open(&args.trace)?).map_err(unreadable)?;
    let rerun_command = {
        let Header { algorithm, seed, .. } = reader.header();
        format!("{} run {} --seed {seed} --whole", program(), shell_quote(algorithm))
    };
    let run = Causality::read(reader).map_err(unreadable)?;
    let missing = |why: String| {
        let steps = grouped(run.left_out() as u64);
        Failure::usage(anyhow::anyhow!(
            "{}: {why}: {steps} of {} steps were left out of this trace of a long run. To have them all, record it again with \
             --whole, and the other options that it had: `{rerun_command}`",
            args.trace.display(),
            grouped(run.steps() as u64)
        ))
    };
    let mut out = BufWriter::new(anstream::stdout().lock());
    let written = match (&args.before, &args.to) {
        (Some(steps), _) => {
            let a = steps[0];
            let b = steps[1];
            let order = run.order(a, b).map_err(|why| match why {
                Unordered::NoSuchStep(step) => no_such_step(step, run.steps()),
                Unordered::LeftOut(step) => missing(format!("step {step} is not in it")),
                Unordered::Gap => {
                    missing(format!("the order of {a} and {b} depends on the steps between them"))
                }
            })?;
            match args.json {
                true => writeln!(out, "{:#}", document(&run, a, b, &order)),
                false => write_order(&run, a, b, &order, &mut out),
            }
        }
        (None, Some(_)) if run.left_out() > 0 => {
            return Err(missing("vector clocks need every step".to_owned()));
        }
        (None, Some(_)) => run.write_shiviz(&mut out),
        (None, None) => list(&run, &mut out),
    };
    match written.and_then(|()| out.flush()) {
        // A closed pipe is not an error: the reader has seen enough.
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => Err(Failure::environment(error)),
        _ => Ok(Exit::Holds),
    }
}

fn no_such_step(step: usize, steps: usize) -> Failure {
    Failure::usage(match steps {
        0 => anyhow::anyhow!("the trace has no steps"),
        _ => anyhow::anyhow!("there is no step {step}: the steps are 0 to {}", steps - 1),
    })
}

/// Prints all steps, and how many are missing where some were left out.
fn list(run: &Causality, out: &mut impl Write) -> io::Result<()> {
    let mut next = 0;
    for event in run.events() {
        if event.number > next {
            let steps = count((event.number - next) as u64, "step");
            writeln!(out, "{DIM}      … {steps} left out; `synod run --whole` keeps them{DIM:#}")?;
        }
        line(event, out)?;
        next = event.number.saturating_add(1);
    }
    Ok(())
}

fn line(event: &Event, out: &mut impl Write) -> io::Result<()> {
    let Event { number, at, place, text, .. } = event;
    writeln!(out, "{number:>7} {DIM}{at:>9}{DIM:#} {:<8} {text}", name(*place))
}

fn write_order(run: &Causality, a: usize, b: usize, order: &Order, out: &mut impl Write) -> io::Result<()> {
    let (verdict, path) = match order {
        Order::Same => return writeln!(out, "{a} and {b} are the same step"),
        Order::Concurrent => ("concurrent: no message leads from one to the other".to_owned(), &vec![a, b]),
        Order::Before { path, messages } => (describe_order(a, b, *messages), path),
        Order::After { path, messages } => (describe_order(b, a, *messages), path),
    };
    writeln!(out, "{BOLD}{verdict}{BOLD:#}\n")?;
    path.iter().filter_map(|step| run.event(*step)).try_for_each(|event| line(event, out))
}

fn describe_order(a: usize, b: usize, messages: usize) -> String {
    let by = match messages {
        0 => "at the same place".to_owned(),
        _ => format!("by {}", count(messages as u64, "message")),
    };
    format!("step {a} happened before step {b}, {by}")
}

fn document(run: &Causality, a: usize, b: usize, order: &Order) -> serde_json::Value {
    let (order, path, messages) = match order {
        Order::Same => ("same", &vec![], 0),
        Order::Concurrent => ("concurrent", &vec![], 0),
        Order::Before { path, messages } => ("before", path, *messages),
        Order::After { path, messages } => ("after", path, *messages),
    };
    let step = |event: &Event| json!({ "number": event.number, "at": event.at, "place": event.place, "what": event.text });
    json!({
        "schema": "synod.order/1",
        "steps": [a, b],
        "order": order,
        "messages": messages,
        "path": path.iter().filter_map(|number| run.event(*number)).map(step).collect::<Vec<_>>(),
    })
}
