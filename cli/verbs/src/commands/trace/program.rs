//! `synod trace` for the logs of a real program: reads them, writes what was asked for, and gives the verdict
//! on their clocks.
use std::{
    collections::BTreeMap,
    io::{self, Read, Write},
    path::Path,
};

use anyhow::anyhow;
use serde_json::json;
use synod_cli_logs::{
    Options, Reader,
    executions::{self, NoExecution},
    logs::{Event, Logs},
    merge::Merged,
};
use synod_film::LoggedEvent;
use synod_lab_core::styles::DIM;

use super::{
    TraceArgs, no_such_step, open_input, order_document, print,
    report::{may_be_misread, report, verdict},
    write_order,
};
use crate::{
    commands::{grouped, verdict},
    exit::Exit,
    failure::Failure,
    film, lin,
};

/// Without `--steps`, a picture has this many steps.
const DRAWN_STEPS: usize = 60;

/// Merges the logs. The first one is open already.
pub(super) fn merge(args: &TraceArgs, first: impl Read) -> Result<Exit, Failure> {
    let mut logs = Logs::default();
    let mut reader =
        Reader::new(Options { regex: args.regex.as_ref(), fields: &args.field, layout: args.layout });
    read(&mut reader, &args.files[0], first, &mut logs)?;
    for path in &args.files[1..] {
        read(&mut reader, path, open_input(path)?, &mut logs)?;
    }
    reader.finish(&mut logs).map_err(Failure::inconclusive)?;
    logs.finish();
    if logs.events.is_empty() {
        return Err(no_events(&logs));
    }
    if args.html.is_some() {
        return Err(Failure::usage(anyhow!(
            "--html needs the states that a trace of `synod run` has; draw logs with --svg, or use --to shiviz"
        )));
    }
    executions::choose(&mut logs, args.execution).map_err(|why| match why {
        NoExecution::NotChosen(why) => Failure::usage(anyhow!(why)),
        NoExecution::Unclear(why) => Failure::inconclusive(anyhow!(why)),
    })?;

    let merged = Merged::new(logs);
    let verdict = verdict(&merged);
    let exit = Exit::from(&verdict);
    if let Some(picture) = &args.svg {
        draw(&merged, args.steps.as_deref(), picture)?;
    } else if args.before.is_none() && args.to.is_none() {
        print(|out| list(&merged, out))?;
    } else if !merged.wrong.is_empty() {
        let clocks = if may_be_misread(&merged.logs) { "clocks that may be misread" } else { "wrong clocks" };
        eprintln!("{clocks} give no order; the list and --svg show the events");
    } else if let Some(steps) = &args.before {
        compare(&merged, steps[0], steps[1], args.json, exit)?;
    } else {
        print(|out| write_shiviz(&merged, out))?;
    }
    report(&merged, &verdict);
    Ok(exit)
}

fn read(reader: &mut Reader<'_>, path: &Path, mut file: impl Read, logs: &mut Logs) -> Result<(), Failure> {
    let name = path.display().to_string();
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes).map_err(|error| Failure::environment(anyhow!("{name}: {error}")))?;
    let text = lin::text_of(bytes, synod_cli_encoding::decode_log)
        .map_err(|why| Failure::usage(anyhow!("{name}: {why}")))?;
    if super::is_own_trace(text.lines().next().unwrap_or_default().as_bytes()) {
        return Err(Failure::usage(anyhow!(
            "{name} is a file of `synod run`, and not a log; give a trace alone and uncompressed"
        )));
    }

    logs.begin_file(name.clone());
    reader.read(text, logs).map_err(|error| Failure::usage(error.context(name)))
}

fn no_events(logs: &Logs) -> Failure {
    let why = match logs.unread().next() {
        Some((line, why)) => format!("{}: {why}", logs.place(line)),
        None => format!("{}: no line has a vector clock", logs.files.join(", ")),
    };
    Failure::usage(anyhow!(
        "{why}. Give the trace.jsonl that `synod run` wrote, logs of GoVector, or JSON lines such as \
         {{\"process\":\"a\",\"clock\":{{\"a\":1}}}}; --field and --regex read other layouts (docs/logs.md)"
    ))
}

fn list(merged: &Merged, out: &mut dyn Write) -> io::Result<()> {
    let width = name_width(merged);
    for step in 0..merged.logs.events.len() {
        write_step(merged, step, width, out)?;
    }
    Ok(())
}

fn name_width(merged: &Merged) -> usize {
    merged.logs.names.iter().map(|name| name.chars().count()).max().unwrap_or_default().min(32)
}

fn write_step(merged: &Merged, step: usize, width: usize, out: &mut dyn Write) -> io::Result<()> {
    let Event { line, process, text, .. } = merged.event(step);
    let name = &merged.logs.names[*process];
    let place = merged.logs.place(*line);
    writeln!(out, "{step:>7} {name:<width$} {text}  {DIM}{place}{DIM:#}")
}

fn compare(merged: &Merged, a: usize, b: usize, as_json: bool, exit: Exit) -> Result<(), Failure> {
    let steps = merged.logs.events.len();
    if a.max(b) >= steps {
        return Err(no_such_step(a.max(b), steps));
    }
    let (order, is_complete) = merged.order(a, b);

    if as_json {
        let mut document = order_document(a, b, &order, |step| {
            let Event { line, process, text, .. } = merged.event(step);
            let name = &merged.logs.names[*process];
            let file = &merged.logs.files[line.file];
            Some(json!({ "number": step, "process": name, "what": text, "file": file, "line": line.number }))
        });
        document["path_is_complete"] = is_complete.into();
        document["verdict"] = verdict::word(exit).into();
        return print(|out| writeln!(out, "{document:#}"));
    }
    let width = name_width(merged);
    print(|out| {
        write_order(a, b, &order, out, |step, out| write_step(merged, step, width, out))?;
        if !is_complete {
            writeln!(out, "\nThe path may lead through more messages, by way of events that no log has.")?;
        }
        Ok(())
    })
}

/// Writes the format that our own traces get. ShiViz refuses a clock that counts an event which it does not
/// have, so the counters count only the logged events. That keeps their order.
fn write_shiviz(merged: &Merged, out: &mut dyn Write) -> io::Result<()> {
    // ShiViz ends a name at a space.
    let names: Vec<_> = merged.logs.names.iter().map(|name| name.replace(char::is_whitespace, "␣")).collect();
    for (step, event) in merged.logs.events.iter().enumerate() {
        let mut clock = BTreeMap::new();
        for entry in merged.clock(step) {
            let logged = merged.logged(*entry);
            if logged > 0 {
                clock.insert(&names[entry.0], logged);
            }
        }
        // ShiViz would take a word and a brace for a process and its clock.
        let text = match event.text.split_once(' ') {
            Some((word, rest)) if rest.starts_with('{') => format!("{word}  {rest}"),
            _ if event.text.is_empty() => "(no text)".to_owned(),
            _ => event.text.clone(),
        };
        writeln!(out, "{text}\n{} {}", names[event.process], json!(clock))?;
    }
    Ok(())
}

/// Draws the chosen steps, or else those that lead to the first wrong clock, or else the first ones.
fn draw(merged: &Merged, chosen: Option<&[u64]>, picture: &Path) -> Result<(), Failure> {
    let steps = merged.logs.events.len();
    let first_wrong = merged.wrong.first().map_or(0, |(step, _)| *step);
    let (first, last) = match chosen {
        Some(&[first, last]) if first > last => {
            return Err(Failure::usage(anyhow!("--steps {first} {last}: write the earlier step first")));
        }
        Some(&[first, last]) => (first as usize, last as usize),
        _ => {
            let first = first_wrong.saturating_sub(DRAWN_STEPS * 3 / 4);
            (first, first + DRAWN_STEPS - 1)
        }
    };
    if first >= steps {
        return Err(no_such_step(first, steps));
    }

    let name = |step: usize| merged.logs.names[merged.event(step).process].as_str();
    let mut events = Vec::new();
    for step in first..=last.min(steps - 1) {
        let arrivals = merged.arrivals(step).iter();
        events.push(LoggedEvent {
            process: name(step),
            text: format!("{step}: {}", merged.event(step).text),
            senders: arrivals.map(|it| (name(it.from), it.from.checked_sub(first))).collect(),
            is_indirect: merged.arrivals(step).iter().any(|message| message.is_indirect),
            is_wrong: merged.wrong.binary_search_by_key(&step, |(step, _)| *step).is_ok(),
        });
    }

    film::write_picture(picture, &synod_film::draw_log(&events))?;
    if chosen.is_none() && events.len() < steps {
        let left_out = grouped((steps - events.len()) as u64);
        let steps = grouped(steps as u64);
        println!("  {left_out} of {steps} steps are left out: --steps FIRST LAST draws others");
    }
    Ok(())
}
