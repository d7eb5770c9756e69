//! Writes the output folder of a Maelstrom test.
//!
//! | file | contents |
//! |---|---|
//! | `history.jsonl`, `lin.jsonl` | the clients' calls; the same as input for `synod lin` |
//! | `plan.json` | the requests and faults, from which the run can be replayed |
//! | `trace.jsonl`, `film.html` | the steps of the run, or an excerpt of a long one; their HTML timeline |
//! | `spans.*.json` | the start of the run as OpenTelemetry spans |
//! | `latency.svg` | a chart of the calls' latencies |
use std::{
    fs::{self, File},
    io::{self, BufWriter, Read, Seek, SeekFrom, Write},
    ops::Range,
    path::{Path, PathBuf},
};

use serde_json::{Value, json};
use synod_film::Film;
use synod_protocol::{StepKind, Violation};
use synod_telemetry::{
    SpanBuilder, jaeger_json, otlp_json,
    trace_file::{Header, TraceFileError, Writer},
};

use crate::{
    CheckedRun, Outcome, Test, Verdict, chart,
    message::truncate_for_report,
    trace::{CallLabels, SpanNames, Trace},
};

/// The subfolder for the files of the shrunk run.
pub(crate) const SHRUNK: &str = "shrunk";
/// The subfolder for the nodes' logs during the shrinker's trial runs.
pub(crate) const SCRATCH: &str = ".synod-scratch";
pub(crate) const LOGS: &str = "node-logs";
pub(crate) const RESULTS: &str = "results.json";
pub(crate) const PLAN: &str = "plan.json";
const FILES: [&str; 9] = [
    "history.jsonl",
    "lin.jsonl",
    PLAN,
    "trace.jsonl",
    "film.html",
    "spans.otlp.json",
    "spans.jaeger.json",
    "latency.svg",
    RESULTS,
];

/// The timeline of a long run takes seconds to build, and few people read that of a valid run.
const MAX_STEPS_IF_VALID: usize = 10_000;
const MAX_STEPS: usize = 50_000;
/// An excerpt has this number of steps before the first fault, or after the violation.
const MARGIN: usize = 2000;
/// Spans take about a kilobyte a step, so they cover only the start of a long run.
const STEPS_IN_SPANS: usize = 10_000;

/// Makes the folder for the nodes' logs, and returns it. An earlier run's files are removed, and all others
/// are kept.
pub(crate) fn prepare(folder: &Path) -> io::Result<PathBuf> {
    for folder in [&folder.join(SHRUNK), folder] {
        let logs = fs::read_dir(folder.join(LOGS)).into_iter().flatten().flatten().map(|entry| entry.path());
        let logs = logs.filter(|path| path.extension().is_some_and(|it| it == "log"));
        logs.chain(FILES.map(|name| folder.join(name))).for_each(|path| drop(fs::remove_file(path)));
        let _ = fs::remove_dir(folder.join(LOGS));
    }
    let _ = fs::remove_dir(folder.join(SHRUNK));
    let logs = folder.join(LOGS);
    fs::create_dir_all(&logs).map_err(|error| cannot_write(&logs, &error))?;
    Ok(logs)
}

/// Creates a file in the folder, and fills it by calling `write`.
pub(crate) fn create(
    folder: &Path,
    name: &str,
    write: &dyn Fn(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    let path = folder.join(name);
    let written = File::create(&path)
        .map(BufWriter::new)
        .and_then(|mut file| write(&mut file).and_then(|()| file.flush()));
    written.map_err(|error| cannot_write(&path, &error))
}

fn cannot_write(path: &Path, error: &io::Error) -> io::Error {
    io::Error::other(format!("{} cannot be written: {error}; name another folder with --out", path.display()))
}

/// Writes all files of a checked run, except `results.json` and the nodes' logs.
pub(crate) fn write(
    test: &Test,
    result @ CheckedRun { plan, run, findings, verdict, .. }: &CheckedRun,
    folder: &Path,
) -> io::Result<()> {
    let [history, lin, plan_file, trace_file, film_file, otlp, jaeger, chart_file, _] = FILES;
    let mut svg = Vec::new();
    chart::write(test, result, &mut svg)?;
    create(folder, chart_file, &|out| out.write_all(&svg))?;
    create(folder, history, &|out| {
        for call in &run.calls {
            let outcome = match call.outcome {
                Outcome::Ok => "ok",
                Outcome::Failed(_) => "fail",
                Outcome::Unknown => "unknown",
            };
            let began = call.began.as_nanos();
            let ended = call.ended.as_nanos();
            let reply = call.reply.as_deref();
            write!(
                out,
                r#"{{"process":{},"node":"{}","began":{began},"ended":{ended},"#,
                call.process, call.node_name
            )?;
            writeln!(
                out,
                r#""final":{},"outcome":"{outcome}","request":{},"reply":{}}}"#,
                call.is_final,
                call.request,
                reply.unwrap_or("null")
            )?;
        }
        Ok(())
    })?;
    if let Some(text) = &findings.for_lin {
        create(folder, lin, &|out| out.write_all(text.as_bytes()))?;
    }
    create(folder, plan_file, &|out| out.write_all(plan.to_json(test).as_bytes()))?;

    let trace = &run.trace;
    // `trace.names` lists the nodes, and then the services that they have used, such as `lin-kv`.
    let config: Value =
        json!({"workload": test.workload.name(), "node_names": trace.names, "node_count": test.nodes.len()});
    let header = Header::new(
        format!("maelstrom-{}", test.workload.name()),
        test.seed,
        trace.names.len() as u32,
        config,
    );
    let max_steps = if *verdict == Verdict::Valid { MAX_STEPS_IF_VALID } else { MAX_STEPS };
    let violation_step = result.violated_at().and_then(|at| trace.step_at(at));
    let first_fault = trace.steps.iter().position(|step| matches!(step.what, StepKind::Fault { .. }));
    let end_time = run.length;
    // A run is `broken` if it ended early because a node could not be tested any further.
    let early_end_step = || run.broken.as_ref().and_then(|_| trace.step_at(end_time));
    // The window has the first steps of the run. If those miss the step of interest, it ends just after the
    // failure, or else begins just before the first fault.
    let (focus_step, max_steps_before) = match violation_step.or_else(early_end_step) {
        Some(step) => (step, max_steps - MARGIN),
        None => (first_fault.unwrap_or(0), MARGIN),
    };
    let window = trace.excerpt(max_steps, focus_step, max_steps_before);
    let window_trace =
        trace_file_bytes(&header, trace, window.clone(), trace.length).map_err(io::Error::other)?;
    create(folder, trace_file, &|out| out.write_all(&window_trace))?;

    // The timeline treats its last step as the violation, so its trace ends there. A total of 0 omits the
    // marker for the steps that follow.
    let trace_to_violation =
        violation_step.map(|step| trace_file_bytes(&header, trace, window.start..step + 1, 0));
    let lines = trace_to_violation.transpose().map_err(io::Error::other)?.unwrap_or(window_trace);
    let film = Film::interpreted(&lines[..], |_| Some(Box::new(CallLabels)));
    let mut film = film.map_err(io::Error::other)?.with_verdicts(&result.verdicts(test));
    let finding = findings.violations.first();
    let violation = finding.map(|it| Violation::named(it.kind.clone().into(), it.text.clone()));
    if let Some(violation) = violation.clone() {
        // A violation without a known step is attributed to the whole run.
        let violated = if violation_step.is_some() { Film::violated } else { Film::violated_somewhere };
        film = violated(film, violation);
    }
    let is_above_timeline = false;
    let film = film.with_chart(String::from_utf8_lossy(&svg).into(), is_above_timeline);
    create(folder, film_file, &|mut out| film.write(&mut out).map(drop))?;
    let mut builder = SpanBuilder::new(&header, Box::new(SpanNames(&trace.names)));
    let (focus_step, max_steps_before) = (0, 0);
    let first_steps = trace.excerpt(STEPS_IN_SPANS, focus_step, max_steps_before);
    for step in &trace.steps[first_steps] {
        builder.step(step).map_err(io::Error::other)?;
    }
    let mut spans = builder.finish();
    if let Some(violation) = &violation {
        // The spans cover only the first steps, so the violation's trace links to none.
        let is_at_last_step = false;
        spans.add_violation(violation, is_at_last_step, &[]);
    }
    create(folder, otlp, &|out| otlp_json::write(out, &spans))?;
    create(folder, jaeger, &|out| jaeger_json::write(out, &spans))
}

/// Encodes the steps in `window` as a trace file, with markers for the omitted ones. Earlier boots, crashes
/// and faults are kept, so that a reader knows which nodes are up and which faults are active.
fn trace_file_bytes(
    header: &Header,
    trace: &Trace,
    window: Range<usize>,
    total_steps: u64,
) -> Result<Vec<u8>, TraceFileError> {
    let mut writer = Writer::new(Vec::new(), header)?;
    let mut next_step_number = 0;
    for (index, step) in trace.steps[..window.end].iter().enumerate() {
        let has_lasting_effect =
            matches!(step.what, StepKind::Booted { .. } | StepKind::Crashed { .. } | StepKind::Fault { .. });
        if has_lasting_effect || index >= window.start {
            if step.number > next_step_number {
                writer.leave_out(step.number - next_step_number)?;
            }
            writer.step(step)?;
            next_step_number = step.number + 1;
        }
    }
    if total_steps > next_step_number {
        writer.leave_out(total_steps - next_step_number)?;
    }
    writer.finish()
}

/// Returns the last lines of a log, without control characters.
pub(crate) fn last_lines(log: &Path) -> Vec<String> {
    let mut bytes = Vec::new();
    if let Ok(mut file) = File::open(log) {
        // Seeking fails in a short file, which is then read from its start.
        let _ = file.seek(SeekFrom::End(-8192));
        let _ = file.take(8192).read_to_end(&mut bytes);
    }
    let text = String::from_utf8_lossy(&bytes);
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
    lines[lines.len().saturating_sub(12)..]
        .iter()
        .map(|line| truncate_for_report(line).replace(char::is_control, " "))
        .collect()
}
