//! Reports a run, as text for people and as JSON for programs.
use std::{fmt::Write as _, path::PathBuf};

use bytesize::ByteSize;
use serde_json::{Map, Value, json};
use synod_lab_core::{
    Entry, commands,
    protocol::verdicts::Verdict,
    styles::{BAD, BOLD, DIM, GOOD, UNSURE, count},
};
use synod_simulator::{Config, Counts, Fault};
use synod_telemetry::span::TraceId;

use super::{
    export::Exported,
    options::Options,
    rules,
    verdicts::{self, Line},
};
use crate::{
    commands::{fault_model, grouped, verdict},
    exit::Exit,
};

/// A run, with its files and exported spans.
pub(super) struct Report {
    pub(super) entry: &'static Entry,
    pub(super) options: Options,
    pub(super) config: Config,
    pub(super) run: synod_lab_core::run::Run,
    /// The verdict on the run, and on whether it had the faults that the user asked for.
    pub(super) verdict: Verdict,
    /// The files that were written. `None`: no files were wanted.
    pub(super) written: Option<Vec<Written>>,
    /// The result of the export. `None`: no endpoint was named.
    pub(super) exported: Option<Exported>,
    /// How many steps the files or the endpoint got, and how many the run had. `None`: no steps were wanted.
    pub(super) recorded: Option<(u64, u64)>,
    /// The id that the trace of the violation has in the files.
    pub(super) violation_trace: Option<TraceId>,
}

pub(super) struct Written {
    pub(super) path: PathBuf,
    pub(super) bytes: u64,
}

impl Report {
    pub(super) fn exit(&self) -> Exit {
        match (Exit::from(&self.verdict), &self.exported) {
            (Exit::Holds, Some(exported)) if exported.has_failed() => Exit::Environment,
            (exit, _) => exit,
        }
    }

    fn main_events(&self, verbose: bool) -> Vec<String> {
        if self.options.lecture.is_some() && !verbose {
            self.run.story.text_of_lecture()
        } else {
            self.run.story.text(verbose)
        }
    }

    /// Returns the run in a line: `raft, seed 7: 5 nodes, 8 clients, all faults`.
    fn headline(&self) -> String {
        let Config { seed, nodes, clients, .. } = self.config;
        let faults = self.config.faults();
        let names = || faults.iter().map(|fault| fault.name()).collect::<Vec<_>>().join(", ");
        let fault_text = match &self.config.scenario {
            Some(scenario) if scenario.name.is_empty() => "a scenario".to_owned(),
            Some(scenario) => format!("the scenario \"{}\"", scenario.name),
            None if faults.is_empty() => "no faults".to_owned(),
            None if Fault::DEFAULT.iter().all(|fault| faults.contains(fault)) => "all faults".to_owned(),
            None if faults.len() > 6 => format!("{} classes of faults", faults.len()),
            None => names(),
        };
        let clients = if self.config.is_open_loop() {
            "open-loop load".to_owned()
        } else {
            count(clients.into(), "client")
        };
        let nodes = count(nodes.into(), "node");
        format!("{}, seed {seed}: {nodes}, {clients}, {fault_text}", self.entry.name())
    }

    /// Returns the report as text.
    pub(super) fn text(&self, verbose: bool) -> String {
        let mut text = String::new();
        // Writing to a string cannot fail.
        let _ = self.write_text(&mut text, verbose);
        text
    }

    fn write_text(&self, out: &mut String, verbose: bool) -> std::fmt::Result {
        let command = self.options.command();
        writeln!(out, "{BOLD}{}{BOLD:#}", self.headline())?;
        if verbose {
            self.write_settings(out)?;
        }
        writeln!(out)?;

        for line in self.main_events(verbose) {
            self.write_line(out, &line)?;
        }
        writeln!(out, "{:>8}  the end", self.run.end.to_string())?;
        writeln!(out)?;

        let series = self.run.story.series();
        if series.has_chart() && series.is_of_load() {
            writeln!(out, "{}", series.text())?;
        }
        if verbose {
            self.write_counts(out)?;
        }
        for line in self.run.summary_line.lines() {
            self.write_line(out, line)?;
        }
        if let Some(outage) = self.run.longest_outage.as_ref() {
            writeln!(out, "longest outage: {outage}")?;
        }
        if let Some(usage) = self.run.link_usage {
            writeln!(out, "busiest link: {usage}")?;
        }

        for Line { name, holds, why } in verdicts::lines(&self.run) {
            let (mark, style) = match holds {
                _ if name == self.run.promise.0 && verdicts::promises_nothing(&self.run) => ("-", DIM),
                Some(true) => ("✓", GOOD),
                Some(false) => ("✗", BAD),
                None if self.run.verdict == Verdict::Holds => ("-", DIM),
                None => ("?", UNSURE),
            };
            writeln!(out, "{style}{mark} {name:<16}{style:#} {why}")?;
        }
        let is_violated = matches!(self.verdict, Verdict::Violated(_));
        if is_violated {
            writeln!(out, "{BAD}seed {} violates a property{BAD:#}", self.options.seed)?;
            // Some classes of faults are on all the time, and others are injected by the scenario.
            let always = self.config.faults();
            let config = &self.config;
            let faults = Fault::WITH_WIPE
                .into_iter()
                .filter(|fault| always.contains(fault) || config.uses_fault(*fault));
            if let Some(note) = fault_model::broken_assumptions(self.entry, faults, &self.run.counts) {
                writeln!(out, "{note}")?;
            }
        }
        writeln!(out)?;

        if verbose {
            writeln!(out, "trace hash   {:016x}", self.run.trace_hash)?;
        }
        self.write_files(out)?;
        // The outer `None` means that no export was asked for, and the inner one that it failed.
        match self.exported.as_ref().map(Exported::text) {
            Some(Some(spans)) => writeln!(out, "exported     {spans}")?,
            // The error itself is printed on stderr, and decides the exit code.
            Some(None) => writeln!(out, "{BAD}not exported{BAD:#}")?,
            None => {}
        }
        if let Some(wait) = self.exported.as_ref().and_then(|it| it.longest_wait(&self.run.summary_line)) {
            writeln!(out, "longest wait {wait}")?;
        }
        if let Some((trace, place)) = self.trace_of_violation() {
            writeln!(out, "violation    trace {trace} {place}")?;
        }

        if is_violated && let Some(trace) = self.file("trace.jsonl") {
            writeln!(out, "shorter      {} shrink {trace}", commands::program())?;
        }
        writeln!(out, "again        {command}")?;
        if !verbose {
            writeln!(out, "more detail  {command} --verbose")?;
        }
        writeln!(out, "{}", verdict::line(&self.verdict))
    }

    /// Returns the id of the violation's trace, and where to find it. An export has other ids than the files.
    fn trace_of_violation(&self) -> Option<(TraceId, &'static str)> {
        if let Some(trace) = self.exported.as_ref().and_then(Exported::violation) {
            return Some((trace, "at the collector"));
        }
        let has_file = self.file("trace.jaeger.json").or_else(|| self.file("trace.otlp.jsonl")).is_some();
        if has_file { Some((self.violation_trace?, "in the files")) } else { None }
    }

    /// Writes a line of the summary, with the id of the matching trace if that was exported.
    fn write_line(&self, out: &mut String, line: &str) -> std::fmt::Result {
        match self.exported.as_ref().and_then(|exported| exported.trace_of(line)) {
            Some(trace) => writeln!(out, "{line} {DIM}· trace {trace}{DIM:#}"),
            None => writeln!(out, "{line}"),
        }
    }

    fn write_settings(&self, out: &mut String) -> std::fmt::Result {
        let mut rules = rules::describe(&self.config);
        for setting in self.config.to_string().lines() {
            let (name, value) = setting.split_once(" = ").unwrap_or((setting, ""));
            // The simulator formats rules as Rust values, so they are replaced with descriptions.
            let rule = if name.starts_with("scenario.rule.") { rules.next() } else { None };
            // The simulator represents an unlimited number of calls as `u64::MAX`.
            let value =
                if name == "operations" && self.config.operations == u64::MAX { "no limit" } else { value };
            writeln!(out, "{DIM}  {name} = {}{DIM:#}", rule.as_deref().unwrap_or(value))?;
        }
        Ok(())
    }

    fn write_counts(&self, out: &mut String) -> std::fmt::Result {
        let Counts { sent, duplicated, delivered, lost, partitioned, down, ok, failed, unknown, .. } =
            self.run.counts;
        writeln!(
            out,
            "messages     {} sent, {} delivered, {} dropped ({} lost, {} cut off, {} not awaited), {} duplicated",
            grouped(sent),
            grouped(delivered),
            grouped(self.run.counts.dropped()),
            grouped(lost),
            grouped(partitioned),
            grouped(down),
            grouped(duplicated)
        )?;

        let [ok, failed, unknown] = [ok, failed, unknown].map(grouped);
        writeln!(out, "operations   {ok} ok, {failed} failed, {unknown} unknown")?;
        if let Some(waits) = self.run.waits {
            let [median, p99, all] =
                [waits.p50(), waits.p99(), waits.max()].map(|latency| latency.as_secs_f64());
            writeln!(out, "answers      median {median:.3} s, p99 {p99:.3} s, max {all:.3} s")?;
        }

        let sometimes = &self.run.sometimes;
        for (name, count) in sometimes.reached() {
            writeln!(out, "sometimes    {:>7} × {name}", grouped(count))?;
        }
        // Coverage goals that the run did not reach are untested.
        for name in sometimes.unreached() {
            writeln!(out, "untested     {:>7}   {name}", "never")?;
        }
        Ok(())
    }

    fn write_files(&self, out: &mut String) -> std::fmt::Result {
        let written = self.written.iter().flatten();
        let size = |bytes| ByteSize::b(bytes).display().si();
        let all: u64 = written.clone().map(|file| file.bytes).sum();
        for (file, index) in written.zip(0..) {
            let name = if index == 0 { "files" } else { "" };
            writeln!(out, "{name:<12} {} ({:.1})", file.path.display(), size(file.bytes))?;
        }
        if let Some((kept, of)) = self.recorded.filter(|(kept, of)| kept < of) {
            let kept = grouped(kept);
            let of = grouped(of);
            writeln!(
                out,
                "{:<12} they have {kept} of {of} steps, around the main events; --whole keeps all",
                ""
            )?;
        } else if all > 20_000_000 {
            writeln!(out, "{:<12} {:.1} in all; --files history writes less", "", size(all))?;
        }
        Ok(())
    }

    fn file(&self, name: &str) -> Option<String> {
        let file = self.written.iter().flatten().find(|file| file.path.ends_with(name))?;
        Some(commands::shell_quote(&file.path.display().to_string()).into_owned())
    }

    /// Returns the report as JSON, as one document.
    pub(super) fn json(&self, verbose: bool) -> Value {
        let counts = &self.run.counts;
        let to_entry = |Line { name, holds, why }| (name.to_owned(), json!({ "holds": holds, "why": why }));
        let mut verdicts: Map<String, Value> = verdicts::lines(&self.run).into_iter().map(to_entry).collect();
        // Programs find under this key every violation that ends a run, also one of convergence.
        if let Some(violation) = &self.run.violation {
            verdicts["invariants"] = json!({ "holds": false, "why": violation.to_string() });
        }

        let exported = self.exported.as_ref().map(Exported::json);
        let mut document = json!({
            "schema": "synod.run/1",
            "algorithm": self.entry.name(),
            "command": self.options.command(),
            "seed": self.options.seed,
            "trace_hash": format!("{:016x}", self.run.trace_hash),
            "verdicts": verdicts,
            "properties": &self.run.verdicts,
            "messages": {
                "sent": counts.sent,
                "delivered": counts.delivered,
                "dropped": counts.dropped(),
                "dropped_why": { "lost": counts.lost, "partitioned": counts.partitioned, "down": counts.down },
                "duplicated": counts.duplicated,
                "in_flight": counts.in_flight,
            },
            "operations": { "ok": counts.ok, "failed": counts.failed, "unknown": counts.unknown },
            "waits": self.run.waits,
            "longest_outage": self.run.longest_outage.as_ref(),
            "busiest_link": self.run.link_usage,
            "overloaded": self.run.liveness.is_overloaded(&self.config.liveness),
            "counts": counts,
            "sometimes": self.run.sometimes,
            "end_ns": self.run.end,
            "config": self.config,
            "story": self.main_events(verbose),
            "files": self.written.iter().flatten().map(|file| &file.path).collect::<Vec<_>>(),
            "exported": exported,
            "violation_trace": self.trace_of_violation().map(|(trace, _)| trace.to_string()),
            "recorded": self.recorded.map(|(steps, of)| json!({ "steps": steps, "of": of })),
        });

        if let Value::Object(document) = &mut document {
            document.extend(self.run.summary.clone());
        }
        verdict::added_to(document, &self.verdict)
    }
}
