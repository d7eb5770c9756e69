//! `--otlp`: exports the spans of a run to a collector, and reports the result.
use std::{
    env,
    time::{Duration, SystemTime},
};

use serde_json::{Value, json};
use synod_lab_core::{styles::DIM, summary::waiting_call};
use synod_protocol::Time;
pub(super) use synod_telemetry::live::Target;
use synod_telemetry::{
    Spans,
    live::{Change, Delivery, ExportError, Exporter},
    span::TraceId,
};

use crate::{commands::grouped, failure::Failure};

/// The result of an export.
pub(super) struct Exported {
    endpoint: String,
    /// A search in Jaeger begins with this service: the algorithm's own if it has traces, or else that of the
    /// first trace.
    service: Option<String>,
    longest: Option<LongestWait>,
    /// The trace of the run's violation, as the receiver has it.
    violation: Option<TraceId>,
    outcome: Result<Delivery, ExportError>,
}

/// The call for which a client waited longest, as the receiver has it.
struct LongestWait {
    title: String,
    began: Time,
    lasted: Duration,
    trace: String,
}

/// Returns where the spans go: as the flag says, or else as the environment does.
///
/// Prints a warning for each environment variable that is ignored.
pub(super) fn target(flag: &Option<Option<String>>) -> Result<Option<Target>, Failure> {
    let Some(endpoint) = flag else { return Ok(None) };
    let target = Target::from_environment(endpoint.as_deref(), |name| env::var(name).ok());
    let target = target.map_err(|error| Failure::usage(anyhow::Error::new(error).context("--otlp")))?;
    let target = match target.for_run(&|name| env::var(name).ok()) {
        Ok(target) => target,
        Err(variable) => {
            eprintln!("warning: --otlp: nothing is exported, because {variable} turns traces off");
            return Ok(None);
        }
    };

    for warning in target.warnings() {
        eprintln!("warning: --otlp: {warning}");
    }
    Ok(Some(target))
}

impl Exported {
    /// If `summary` names the longest wait during a change of leader, that wait is used instead of the
    /// longest overall.
    pub(super) fn new(
        target: &Target,
        spans: &Spans,
        summary: &str,
        violation_in_files: Option<TraceId>,
    ) -> Exported {
        let mut violation = None;
        let mut longest = None;
        let outcome = Exporter::to(target).and_then(|mut exporter| {
            let delivery = exporter.deliver(spans, SystemTime::now())?;
            violation = violation_in_files.and_then(|trace| exporter.trace(trace));
            let reported_wait = spans.waits().find(|wait| mentions_wait(summary, wait.title, wait.lasted));
            longest = reported_wait.or_else(|| spans.longest_wait()).and_then(|wait| {
                let title = wait.title.to_owned();
                let trace = exporter.trace(wait.trace)?.to_string();
                Some(LongestWait { title, began: wait.began, lasted: wait.lasted, trace })
            });
            Ok(delivery)
        });

        let own = spans.services.iter().find(|service| **service == spans.algorithm);
        let first = spans.traces.first().map(|trace| &spans.services[trace.spans[0].service]);
        let service = own.or(first).map(|service| target.exported_name(service).to_owned());
        Exported { endpoint: target.endpoint(), service, longest, violation, outcome }
    }

    pub(super) fn violation(&self) -> Option<TraceId> {
        self.violation
    }

    pub(super) fn has_failed(&self) -> bool {
        self.outcome.is_err()
    }

    /// Prints errors and warnings about the export on stderr.
    pub(super) fn complain(&self) {
        match &self.outcome {
            Err(error) => eprintln!("error: --otlp: {error}"),
            Ok(Delivery { rejected, warnings, .. }) => {
                let reason = match warnings.join("; ") {
                    none if none.is_empty() => "no reason given".to_owned(),
                    reason => reason,
                };
                match rejected {
                    0 if warnings.is_empty() => {}
                    0 => eprintln!("warning: --otlp: {} says: {reason}", self.endpoint),
                    _ => eprintln!(
                        "warning: --otlp: {} rejected {} spans: {reason}",
                        self.endpoint,
                        grouped(*rejected)
                    ),
                }
            }
        }
    }

    /// Returns the id of the exported trace for a line of the printed report, if the line is about a change
    /// of leader or the longest wait. The line is recognised by its text.
    pub(super) fn trace_of(&self, line: &str) -> Option<String> {
        if let Some(wait) = self.longest.as_ref().filter(|wait| mentions_wait(line, &wait.title, wait.lasted))
        {
            return Some(wait.trace.clone());
        }
        let Delivery { leaders, .. } = self.outcome.as_ref().ok()?;
        let matches_line = |change: &&Change| {
            // A title reads like `term 02: n3 leads`, so the first word that starts with `n` is the new
            // leader.
            let leads = change.title.split(' ').find(|word| word.starts_with('n'));
            leads
                .is_some_and(|node| line.starts_with(&format!("{:>8}  {node} leads ", change.at.to_string())))
        };
        leaders.iter().find(matches_line).map(|change| change.trace.to_string())
    }

    /// Says how many spans the receiver accepted, and how to find them in Jaeger.
    pub(super) fn text(&self) -> Option<String> {
        let Delivery { run, accepted, .. } = self.outcome.as_ref().ok()?;
        let service = self.service.iter().map(|service| format!("service {service}, "));
        let service: String = service.collect();
        Some(format!("{} spans; in Jaeger: {service}tag synod.run={run}", grouped(*accepted)))
    }

    /// Describes the longest wait and its trace. Returns `None` if the summary already has it.
    pub(super) fn longest_wait(&self, summary: &str) -> Option<String> {
        let LongestWait { title, began, lasted, trace } = self.longest.as_ref()?;
        if mentions_wait(summary, title, *lasted) {
            return None;
        }
        Some(format!("{:.3} s, {title}, from {began} on {DIM}· trace {trace}{DIM:#}", lasted.as_secs_f64()))
    }

    pub(super) fn json(&self) -> Value {
        match &self.outcome {
            Ok(Delivery { run, accepted, rejected, warnings, leaders }) => {
                let leaders = leaders.iter().map(|Change { at, title, trace }| {
                    json!({ "at": at, "title": title, "trace": trace.to_string() })
                });
                json!({
                    "spans": accepted,
                    "rejected": rejected,
                    "warnings": warnings,
                    "run": run,
                    "leaders": leaders.collect::<Vec<_>>(),
                    "longest_wait": self.longest.as_ref().map(|LongestWait { title, began, lasted, trace }| {
                        let wait_ns = u64::try_from(lasted.as_nanos()).unwrap_or(u64::MAX);
                        json!({ "at": began, "title": title, "wait_ns": wait_ns, "trace": trace })
                    }),
                })
            }
            Err(error) => json!({ "error": error.to_string() }),
        }
    }
}

/// Returns whether a text says how long a client waited for this call, whose title ends with its client and
/// its number: `put 6 60 c6#185`.
fn mentions_wait(text: &str, title: &str, lasted: Duration) -> bool {
    let call = title.rsplit_once(' ').and_then(|(asked, call)| Some((asked, call.split_once('#')?.0)));
    let lasted = format!(" {:.3} s", lasted.as_secs_f64());
    call.is_some_and(|(asked, client)| text.contains(&waiting_call(client, asked)) && text.contains(&lasted))
}
