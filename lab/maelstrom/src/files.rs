//! The files of a run.
use std::{
    fs::{self, File},
    io::{self, BufWriter, Read, Seek, SeekFrom, Write},
    path::{Path, PathBuf},
};

use serde_json::{Value, json};
use synod_film::Film;
use synod_protocol::Violation;
use synod_telemetry::{
    jaeger_json, otlp_json, tell,
    trace_file::{Header, Writer},
};

use crate::{Judged, Outcome, Test, Verdict, message::brief, trace::Names};

pub(crate) const SHRUNK: &str = "shrunk";
pub(crate) const SCRATCH: &str = ".synod-scratch";
pub(crate) const LOGS: &str = "node-logs";
pub(crate) const RESULTS: &str = "results.json";
const FILES: [&str; 8] = [
    "history.jsonl",
    "lin.jsonl",
    "plan.json",
    "trace.jsonl",
    "film.html",
    "spans.otlp.json",
    "spans.jaeger.json",
    RESULTS,
];

/// The film of a long run takes seconds to make, and few people watch one that is valid.
const STEPS_IF_VALID: usize = 10_000;
/// Spans take about a kilobyte a step, so they cover only the start of a long run.
const STEPS_IN_SPANS: usize = 10_000;

/// Makes the folder for the nodes' logs, and returns it. An earlier run's files are removed, and all others are kept.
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

pub(crate) fn write(
    test: &Test,
    judged @ Judged { plan, run, findings, verdict, .. }: &Judged,
    folder: &Path,
) -> io::Result<()> {
    let [history, lin, plan_file, trace_file, film_file, otlp, jaeger, _] = FILES;
    create(folder, history, &|out| {
        for call in &run.calls {
            let outcome = match call.outcome {
                Outcome::Ok => "ok",
                Outcome::Failed(_) => "fail",
                Outcome::Unknown => "unknown",
            };
            let (began, ended, reply) = (call.began.as_nanos(), call.ended.as_nanos(), call.reply.as_deref());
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
    create(folder, plan_file, &|out| out.write_all(plan.to_json(test.workload.name()).as_bytes()))?;

    let trace = &run.trace;
    let config: Value = json!({"workload": test.workload.name(), "node_names": trace.names});
    let header = Header::new(
        format!("maelstrom-{}", test.workload.name()),
        test.seed,
        trace.names.len() as u32,
        config,
    );
    let mut writer = Writer::new(Vec::new(), &header).map_err(io::Error::other)?;
    let most = if *verdict == Verdict::Valid { STEPS_IF_VALID } else { usize::MAX };
    let steps = &trace.steps[..trace.steps.len().min(most)];
    steps.iter().try_for_each(|step| writer.step(step)).map_err(io::Error::other)?;
    if trace.length > steps.len() as u64 {
        writer.leave_out(trace.length - steps.len() as u64).map_err(io::Error::other)?;
    }
    let lines = writer.finish().map_err(io::Error::other)?;
    create(folder, trace_file, &|out| out.write_all(&lines))?;

    let mut film = Film::read(&lines[..]).map_err(io::Error::other)?.with_verdicts(&judged.verdicts(test));
    if let Some(finding) = findings.violations.first() {
        film = film.violated_somewhere(Violation {
            property: finding.kind.clone().into(),
            story: finding.text.clone(),
        });
    }
    create(folder, film_file, &|mut out| film.write(&mut out).map(drop))?;
    let spans = tell(&header, trace.steps.iter().take(STEPS_IN_SPANS), Names(&trace.names))
        .map_err(io::Error::other)?;
    create(folder, otlp, &|out| otlp_json::write(out, &spans))?;
    create(folder, jaeger, &|out| jaeger_json::write(out, &spans))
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
        .map(|line| brief(line).replace(char::is_control, " "))
        .collect()
}
