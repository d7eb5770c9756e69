//! `synod trace`: the steps of a recorded run or of a program's logs, and which of two happened before the
//! other.
mod program;
mod report;

use std::{
    io::{self, BufRead, BufWriter, Read, Write},
    path::{Path, PathBuf},
};

use anstream::{AutoStream, ColorChoice};
use clap::{
    Args,
    builder::{PossibleValue, PossibleValuesParser, TypedValueParser},
};
use serde_json::{Value as Json, json};
use synod_cli_logs::{Chosen, Layout, Pattern};
use synod_cli_shell::terminal::Escaping;
use synod_lab_core::{
    causality::{Causality, Event, Order, Unordered, name},
    commands::{self, shell_quote},
    styles::{BOLD, DIM, count},
};
use synod_telemetry::trace_file::{Header, Reader, TraceFileError};

use super::{grouped, open};
use crate::{
    args,
    exit::{self, Exit},
    failure::Failure,
    film,
    memory::Watch,
};

const EXAMPLES: &str = "\
Examples:
  # Record a run, and list its steps with their numbers
  synod run raft --seed 7 --ops 20 --files trace
  synod trace synod-out/raft-seed-7/trace.jsonl

  # Ask whether one step happened before the other
  synod trace trace.jsonl --before 120 450

  # Write an HTML timeline of messages and states
  synod trace trace.jsonl --html timeline.html

  # Draw these steps as a sequence diagram
  synod trace trace.jsonl --svg run.svg --steps 80 140

  # Convert the trace for https://bestchai.bitbucket.io/shiviz/
  synod trace trace.jsonl --to shiviz > run.log

  # Merge a program's logs by their vector clocks, and check the clocks
  synod trace a.log b.log c.log

  # --before, --svg and --to work on logs too
  synod trace a.log b.log --before 3 17

Logs have the format of GoVector and ShiViz, or are JSON lines with a process and a clock (docs/logs.md).

One step happens before another if it is an earlier step of the same node or client, or if a chain of \
messages leads from it to the other. Otherwise they are concurrent: neither can have influenced the other, \
whatever their times are.";

#[derive(Debug, Args)]
#[command(after_help = format!("{EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct TraceArgs {
    /// The trace.jsonl that `synod run` wrote, or the logs of a program's processes; - is stdin
    #[arg(value_name = "TRACE", required = true)]
    pub files: Vec<PathBuf>,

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

    /// Read logs with this regular expression, which has ShiViz's groups host, clock and event
    #[arg(long, value_name = "REGEX", value_parser = Pattern::new)]
    pub regex: Option<Pattern>,

    /// In JSON logs, take the clock, process or text from this field, as in clock=extra.stamp; repeatable
    #[arg(long, value_name = "ROLE=PATH", value_parser = Chosen::new, conflicts_with = "regex")]
    pub field: Vec<Chosen>,

    /// The order of an event's two lines in a log [default: found from the files]
    #[arg(long, value_name = "ORDER", value_parser = layouts(), conflicts_with = "regex")]
    pub layout: Option<Layout>,

    /// Read this execution, counted from 1, of logs to which several were appended
    #[arg(long, value_name = "N")]
    pub execution: Option<usize>,

    /// Stop when the process uses this much memory, such as 512MB [default: 8GiB, but on Linux at most a
    /// third of what the machine, the container and ulimit allow]
    #[arg(long, value_name = "B", value_parser = args::bytes)]
    pub memory: Option<usize>,
}

fn layouts() -> impl TypedValueParser<Value = Layout> {
    let names = PossibleValuesParser::new([
        PossibleValue::new("clock-first").help("The text is below the clock, as GoVector writes it"),
        PossibleValue::new("text-first").help("The text is above the clock, as in ShiViz's default"),
    ]);
    names.map(|name| if name == "clock-first" { Layout::ClockFirst } else { Layout::TextFirst })
}

/// # Errors
/// The files are neither a trace nor logs, or there are no such steps.
pub(crate) fn trace(args: &TraceArgs) -> Result<Exit, Failure> {
    let watch = Watch::with_option(args.memory);

    // A pipe can be read only once, so its first line is put back.
    let path = &args.files[0];
    let mut file = open_input(path)?;
    let mut first_line = Vec::new();
    file.read_until(b'\n', &mut first_line)
        .map_err(|error| Failure::environment(anyhow::anyhow!("{}: {error}", path.display())))?;
    let file = first_line.as_slice().chain(file);

    // A log may be gzipped, so its bytes must stay as they are. The reader reports invalid ones later.
    let mut header = Vec::new();
    let _ = synod_cli_encoding::Reader::new(&first_line[..]).read_to_end(&mut header);
    if args.files.len() > 1 || !is_own_trace(&header) {
        for path in &args.files {
            watch.admit(path)?;
        }
        return program::merge(args, file);
    }
    if args.regex.is_some() || args.execution.is_some() || args.layout.is_some() || !args.field.is_empty() {
        return Err(Failure::usage(anyhow::anyhow!(
            "--regex, --field, --layout and --execution are for logs, and {} is a trace; leave them out",
            path.display()
        )));
    }
    if is_stdin(path) && (args.html.is_some() || args.svg.is_some()) {
        return Err(Failure::usage(anyhow::anyhow!(
            "--html and --svg read a trace twice; give it as a file"
        )));
    }
    own_trace(args, &mut synod_cli_encoding::Reader::new(file))
}

fn open_input(path: &Path) -> Result<Box<dyn BufRead>, Failure> {
    if is_stdin(path) {
        return Ok(Box::new(io::BufReader::new(io::stdin())));
    }
    Ok(Box::new(super::open_bytes(path)?))
}

fn is_stdin(path: &Path) -> bool {
    path == Path::new("-") && !path.exists()
}

/// A header that is damaged or of another version counts too, so that it gets the error of a trace.
fn is_own_trace(first_line: &[u8]) -> bool {
    let line = String::from_utf8_lossy(first_line);
    let schema = line.split_once("\"schema\"").map(|(_, rest)| rest.trim_start_matches([':', ' ']));
    line.trim_start().starts_with('{') && schema.is_some_and(|schema| schema.starts_with("\"synod."))
}

/// ShiViz draws a column for each client. A run that begins with more clients gets one for each of those.
const SHIVIZ_CLIENTS: u64 = 20;

fn own_trace(args: &TraceArgs, file: &mut dyn BufRead) -> Result<Exit, Failure> {
    let path = &args.files[0];
    let unreadable = |error: TraceFileError| {
        let is_environment = matches!(&error, TraceFileError::Read { source, .. } if source.kind() != io::ErrorKind::InvalidData);
        let error = anyhow::Error::new(error).context(path.display().to_string());
        if is_environment { Failure::environment(error) } else { Failure::usage(error) }
    };

    if let Some(page) = &args.html {
        let film = film::read(file).map_err(unreadable)?;
        return film::of_trace(film, open(path)?, page, film::mode_like(path));
    }
    if let Some(picture) = &args.svg {
        let film = film::read(file).map_err(unreadable)?;
        return film::draw(film, open(path)?, args.steps.as_deref(), picture, film::mode_like(path));
    }

    let reader = Reader::new(file).map_err(unreadable)?;
    let rerun_command = {
        let Header { algorithm, seed, .. } = reader.header();
        format!("{} run {} --seed {seed} --whole", commands::program(), shell_quote(algorithm))
    };
    let max_clients = reader.header().config["clients"].as_u64().unwrap_or(0).max(SHIVIZ_CLIENTS);
    let run = Causality::read(reader).map_err(unreadable)?;
    let missing = |why: String| {
        let steps = grouped(run.left_out() as u64);
        Failure::usage(anyhow::anyhow!(
            "{}: {why}: {steps} of {} steps were left out of this trace of a long run. To have them all, record it again with \
             --whole, and the other options that it had: `{rerun_command}`",
            path.display(),
            grouped(run.steps() as u64)
        ))
    };

    match (&args.before, &args.to) {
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
            print(|out| {
                if args.json {
                    return writeln!(
                        out,
                        "{:#}",
                        order_document(a, b, &order, |step| run.event(step).map(to_json))
                    );
                }
                write_order(a, b, &order, out, |step, out| match run.event(step) {
                    Some(event) => line(event, out),
                    None => Ok(()),
                })
            })?;
        }
        (None, Some(_)) if run.left_out() > 0 => {
            return Err(missing("vector clocks need every step".to_owned()));
        }
        (None, Some(_)) => print(|out| {
            let left_out = run.write_shiviz(out, max_clients as usize)?;
            if left_out > 0 {
                eprintln!(
                    "note: the log has the first {max_clients} clients, and omits the steps of {left_out} more; the order of all other steps is exact"
                );
            }
            Ok(())
        })?,
        (None, None) => print(|out| list(&run, out))?,
    }
    Ok(Exit::Holds)
}

fn print(write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> Result<(), Failure> {
    // Stripping the styles cuts the text into pieces, so the buffer must come after that.
    let stdout: Box<dyn Write> = match AutoStream::choice(&io::stdout()) {
        ColorChoice::Never => {
            let buffered: Box<dyn Write> = Box::new(BufWriter::new(io::stdout().lock()));
            Box::new(AutoStream::never(buffered))
        }
        _ => Box::new(anstream::stdout().lock()),
    };
    let mut out = Escaping(BufWriter::new(stdout));
    match write(&mut out).and_then(|()| out.flush()) {
        // A closed pipe is not an error: the reader has seen enough.
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => Err(Failure::environment(error)),
        _ => Ok(()),
    }
}

fn no_such_step(step: usize, steps: usize) -> Failure {
    Failure::usage(match steps {
        0 => anyhow::anyhow!("the trace has no steps"),
        _ => anyhow::anyhow!("there is no step {step}: the steps are 0 to {}", steps - 1),
    })
}

/// Prints all steps, and how many are missing where some were left out.
fn list(run: &Causality, out: &mut dyn Write) -> io::Result<()> {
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

fn line(event: &Event, out: &mut dyn Write) -> io::Result<()> {
    let Event { number, at, place, text, .. } = event;
    writeln!(out, "{number:>7} {DIM}{at:>9}{DIM:#} {:<8} {text}", name(*place))
}

fn write_order(
    a: usize,
    b: usize,
    order: &Order,
    out: &mut dyn Write,
    write_step: impl Fn(usize, &mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    let (verdict, path) = match order {
        Order::Same => return writeln!(out, "{a} and {b} are the same step"),
        Order::Concurrent => ("concurrent: no message leads from one to the other".to_owned(), &vec![a, b]),
        Order::Before { path, messages } => (describe_order(a, b, *messages), path),
        Order::After { path, messages } => (describe_order(b, a, *messages), path),
    };
    writeln!(out, "{BOLD}{verdict}{BOLD:#}\n")?;
    for step in path {
        write_step(*step, out)?;
    }
    Ok(())
}

fn describe_order(a: usize, b: usize, messages: usize) -> String {
    let by = match messages {
        0 => "at the same place".to_owned(),
        _ => format!("by {}", count(messages as u64, "message")),
    };
    format!("step {a} happened before step {b}, {by}")
}

fn to_json(event: &Event) -> Json {
    json!({ "number": event.number, "at": event.at, "place": event.place, "what": event.text })
}

fn order_document(a: usize, b: usize, order: &Order, step: impl Fn(usize) -> Option<Json>) -> Json {
    let (order, path, messages) = match order {
        Order::Same => ("same", &vec![], 0),
        Order::Concurrent => ("concurrent", &vec![], 0),
        Order::Before { path, messages } => ("before", path, *messages),
        Order::After { path, messages } => ("after", path, *messages),
    };
    json!({
        "schema": "synod.order/1",
        "steps": [a, b],
        "order": order,
        "messages": messages,
        "path": path.iter().copied().filter_map(step).collect::<Vec<_>>(),
    })
}
