//! The result of a test, for people and as JSON.
use std::{
    fmt::Write,
    fs::File,
    io::{ErrorKind, Read},
    path::Path,
    time::Duration,
};

use serde_json::{Map, Value, json};
use synod_lab_programs::Stopped;

use crate::{
    Broken, CheckedRun, Finding, Mode, Repeated, Report, Test, Verdict, files,
    message::truncate_for_report,
    verdict::{OutcomeCounts, outcomes, quantiles},
};

/// A shrunk run is listed in full if it has at most this many calls and faults.
const MAX_LISTED: usize = 40;

impl CheckedRun {
    /// Returns the messages between servers, services included, for each request of a client.
    pub fn messages_per_operation(&self) -> f64 {
        self.run.traffic.servers as f64 / self.run.calls.len().max(1) as f64
    }

    /// Returns the median, 95th and 99th percentile and maximum of the time to a reply, in milliseconds.
    pub fn latencies(&self) -> Value {
        let answered = self.run.calls.iter().filter(|call| call.reply.is_some());
        quantiles(&mut answered.map(|call| call.ended - call.began))
    }

    /// Returns the verdict with its reasons and the warnings.
    pub fn explain(&self, test: &Test) -> String {
        let mut text = String::new();
        for doubt in &self.findings.doubts {
            text += &self.format_finding("warning:", doubt);
        }
        for note in &self.findings.notes {
            text += &format!("note: {note}\n");
        }
        for violation in &self.findings.violations {
            text += &self.format_finding("✗", violation);
        }
        if self.verdict == Verdict::Invalid {
            for (names, reason) in self.verdicts(test).not_checked() {
                text += &format!("? not checked: {names}: {reason}\n");
            }
        }
        if let Some(broken) = &self.run.broken {
            text += &format!(
                "{} {}\n",
                if self.verdict == Verdict::Broken { "✗" } else { "?" },
                describe_failure(broken, test)
            );
            if let Some(input) = &broken.input {
                text += &format!("  its last input: {}\n", truncate_for_report(input));
            }
            if self.run.calls.is_empty()
                && let Some(hint) = hint_on_start(&broken.why, test)
            {
                text += &format!("  {hint}\n");
            }
            if !self.stderr.is_empty() {
                text += &format!("  the end of its stderr:\n    {}\n", self.stderr.join("\n    "));
            }
        } else if self.verdict == Verdict::Unknown {
            for (names, _) in self.verdicts(test).not_checked() {
                text += &format!("not checked: {names}\n");
            }
            text += &format!("? unknown: {}\n", self.findings.unknown.join("; "));
        } else if self.verdict == Verdict::Valid {
            text += "✓ valid\n";
        }
        text
    }

    fn format_finding(&self, mark: &str, Finding { kind, text, calls, count }: &Finding) -> String {
        let times = if *count > 1 { format!(" ({count} times)") } else { String::new() };
        let mut lines = format!("{mark} {kind}{times}: {}\n", text.replace('\n', "\n    "));
        for &call in calls.iter().take(MAX_LISTED) {
            let _ = writeln!(lines, "  {}", self.run.calls[call]);
        }
        lines
    }

    /// Lists the calls and faults in the order of their start.
    pub fn story(&self) -> String {
        let mut text = String::new();
        let mut faults = self.run.faults.iter().peekable();
        let mut write_faults_until = |text: &mut String, until: Duration| {
            while let Some((at, what)) = faults.next_if(|(at, _)| *at <= until) {
                let _ = writeln!(text, "  {:7.3} s  {what}", at.as_secs_f64());
            }
        };
        for call in &self.run.calls {
            write_faults_until(&mut text, call.began);
            let _ = writeln!(text, "  {call}");
        }
        write_faults_until(&mut text, Duration::MAX);
        text
    }

    fn json(&self, test: &Test) -> Value {
        let findings = |all: &[Finding]| -> Value {
            all.iter()
                .map(|it| json!({"kind": it.kind, "text": it.text, "calls": it.calls, "count": it.count}))
                .collect()
        };
        let mut operations = Map::new();
        for (kind, OutcomeCounts { ok, failed, unknown }) in outcomes(&self.run.calls) {
            operations.insert(kind.into(), json!({"ok": ok, "fail": failed, "unknown": unknown}));
        }
        let traffic = &self.run.traffic;
        let broken = self.run.broken.as_ref();
        json!({
            "verdict": self.verdict.name(),
            "violations": findings(&self.findings.violations),
            "warnings": findings(&self.findings.doubts),
            "unknown": self.findings.unknown,
            "properties": self.verdicts(test),
            "notes": self.findings.notes,
            "broken": broken.map(|it| json!({"text": describe_failure(it, test), "input": it.input, "stderr": self.stderr})),
            "operations": operations,
            "messages": {"servers": traffic.servers, "services": traffic.services, "clients": traffic.clients},
            "messages_per_operation": self.messages_per_operation(),
            "latency_ms": self.latencies(),
            "figures": self.findings.figures,
            "seconds": self.run.length.as_secs_f64(),
            "digest": format!("{:016x}", self.run.digest),
        })
    }
}

/// Says what is wrong with a node, and what to do.
fn describe_failure(Broken { node, why, .. }: &Broken, test: &Test) -> String {
    let node = &test.nodes[*node];
    let program = Path::new(&test.command[0]);
    let name = program.display();
    let extension = program.extension().and_then(|it| it.to_str());
    let remedy = match why {
        Stopped::NotStarted(error) => match error.kind() {
            _ if program.is_dir() => format!("; {name} is a folder"),
            ErrorKind::NotFound if !program.exists() && name.to_string().contains(' ') => {
                "; --bin takes one file, and its arguments follow `--`, as in `--bin python3 -- node.py`"
                    .into()
            }
            ErrorKind::NotFound if program.exists() => format!(
                "; check the interpreter in the `#!` line of {name}, and that the line ends without a carriage return"
            ),
            ErrorKind::NotFound => format!("; there is no {name}, so check --bin"),
            _ if matches!(
                extension,
                Some("go" | "rs" | "c" | "cc" | "cpp" | "zig" | "java" | "kt" | "cs")
            ) =>
            {
                format!("; {name} is source code, so build it, and give --bin the program")
            }
            ErrorKind::PermissionDenied => format!("; run `chmod +x {name}`"),
            _ => format!("; if {name} is a script, begin it with a `#!` line"),
        },
        Stopped::Spins(_) => "; look for an endless loop, raise --step-timeout, or use --mode real".into(),
        Stopped::Unsupported(_) => "; use --mode real".into(),
        _ => String::new(),
    };
    format!("{node} {why}{remedy}").replace(char::is_control, " ")
}

fn format_quantiles(quantiles: &Value) -> String {
    let part = |(name, key): (&str, &str)| format!("{name} {} ms", quantiles[key].as_f64().unwrap_or(0.0));
    [("median", "median"), ("95 %", "p95"), ("99 %", "p99"), ("max", "max")].map(part).join(", ")
}

impl Report {
    /// Returns the report for a person. `rerun_command` returns the test's command line with more options.
    pub fn text(&self, test: &Test, rerun_command: &dyn Fn(&[&str]) -> String) -> String {
        let first = &self.first;
        let mut text = String::new();
        let mut line = |name: &str, value: &str| text += &format!("{name:<11} {value}\n");
        let pluralised =
            |count: usize, what: &str| format!("{count} {what}{}", if count == 1 { "" } else { "s" });
        let nodes = pluralised(test.nodes.len(), "node");
        let clients = pluralised(test.clients, "client");
        line("test", &format!("{}, {nodes}, {clients}, seed {}", test.workload.name(), test.seed));
        let mode = match self.mode {
            Mode::Virtual => "virtual time",
            Mode::Stepped => "stepped, in virtual time",
            Mode::Real => "real time",
        };
        let reason_for_mode = &self.why;
        line("mode", &format!("{mode}, {reason_for_mode}"));
        if self.mode == Mode::Virtual && self.repeated.is_none() {
            line("", "a seed may not repeat if the program uses files, rdtsc or rdrand (std::random_device)");
        }
        if first.run.broken.is_none() {
            let length = first.run.length.as_secs_f64();
            let took = self.took.as_secs_f64();
            line("time", &format!("{length:.1} s, which took {took:.1} s"));
            for (index, (kind, OutcomeCounts { ok, failed, unknown })) in
                outcomes(&first.run.calls).into_iter().enumerate()
            {
                line(
                    if index == 0 { "operations" } else { "" },
                    &format!("{kind}: {ok} ok, {failed} failed, {unknown} unknown"),
                );
            }
            let faults = first.run.trace.faults_begun;
            if faults > 0 {
                line("faults", &faults.to_string());
            }
            let messages = first.run.traffic.servers;
            let per_operation = first.messages_per_operation();
            line("messages", &format!("{messages} between servers, {per_operation:.2} per operation"));
            line("latency", &format_quantiles(&first.latencies()));
            // The set workloads measure how long a value takes until every read has it.
            if let Some(stable) = first.findings.figures.get("stable_latency_ms").filter(|it| !it.is_null()) {
                line("stable", &format_quantiles(stable));
            }
        }
        let property_verdicts = first.verdicts(test);
        if !property_verdicts.holding().is_empty() {
            line("holds", &property_verdicts.holding().join(", "));
        }
        if let Some(folder) = &self.folder {
            let names = format!("film.html, latency.svg, history.jsonl, {}/ and others", files::LOGS);
            line("files", &format!("{}: {names}", folder.display()));
        }
        text += &format!("\n{}", first.explain(test));
        text += match self.repeated {
            Some(Repeated::Exactly) => {
                "\nThe failure is repeatable: a second run of the seed was the same, byte for byte.\n"
            }
            Some(Repeated::Alike) => {
                "\nA second run of the seed failed too, but differently: the program uses files or another source of randomness.\n"
            }
            Some(Repeated::No) => {
                "\nA second run of the seed did not fail in this way: the program uses files or another source of randomness.\n"
            }
            None if self.mode == Mode::Real && first.verdict == Verdict::Invalid => {
                "\nIn real time the seed fixes only requests and faults, so the failure may not repeat.\n"
            }
            None => "",
        };
        let seed = test.seed.to_string();
        if let Some(shrunk) = &self.shrunk {
            let original_length = first.run.played.len();
            let shrunk_length = shrunk.plan.items.len();
            text += &format!("\nShrunk from {original_length} requests and faults to {shrunk_length}:\n");
            if shrunk.run.calls.len() + shrunk.run.faults.len() <= MAX_LISTED {
                text += &shrunk.story();
            }
            text += &shrunk.explain(test);
            if let Some(folder) = self.folder.as_ref().map(|folder| folder.join(files::SHRUNK)) {
                let rerun_command = rerun_command(&[
                    "--seed",
                    &seed,
                    "--replay",
                    &folder.join("plan.json").to_string_lossy(),
                ]);
                text += &format!("\nfiles       {}\nagain       {rerun_command}\n", folder.display());
            }
        } else if first.verdict == Verdict::Invalid {
            text += &format!("again       {}\n", rerun_command(&["--seed", &seed]));
        }
        text
    }

    /// Returns the report for a program.
    pub fn json(&self, test: &Test) -> Value {
        let mut json = self.first.json(test);
        json["schema"] = "synod.maelstrom/1".into();
        json["workload"] = test.workload.name().into();
        json["seed"] = test.seed.into();
        json["mode"] = format!("{:?}", self.mode).to_lowercase().into();
        json["mode_reason"] = self.why.as_str().into();
        json["repeated"] = self.repeated.map(|it| format!("{it:?}").to_lowercase()).into();
        json["shrunk"] = self.shrunk.as_ref().map(|shrunk| shrunk.json(test)).into();
        json
    }
}

/// Names what may have kept a node from starting.
fn hint_on_start(why: &Stopped, test: &Test) -> Option<&'static str> {
    if !matches!(why, Stopped::Exited(_) | Stopped::NotStarted(_)) {
        return None;
    }

    // A program that cannot be read leaves this empty.
    let mut start = Vec::new();
    let _ = File::open(test.command.first()?).and_then(|file| file.take(256).read_to_end(&mut start));
    let first_line = start.split(|&byte| byte == b'\n').next()?;
    if first_line.starts_with("\u{feff}#!".as_bytes()) {
        Some("a byte order mark hides its `#!` line; save it as UTF-8 without a BOM")
    } else if first_line.starts_with(b"#!") && first_line.ends_with(b"\r") {
        Some("its `#!` line ends with a carriage return; save it with LF line endings")
    } else if matches!(why, Stopped::Exited(_)) && test.scratch.is_some() {
        Some(
            "if it cannot find a file: it starts in an empty folder, so name your files in its arguments, or by absolute paths",
        )
    } else {
        None
    }
}
