//! The verdict on a Maelstrom test, the findings behind it, and the checks that all workloads share: the form
//! of replies, availability and timeouts.
use std::time::Duration;

use serde_json::{Map, Value};
use synod_lab_programs::Stopped;

use crate::{Action, Call, Fault, Nemesis, Outcome, Run, Test, finding_kind};

/// The result of a test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Every check passed.
    Valid,
    /// A check failed.
    Invalid,
    /// The run gives no grounds for either.
    Unknown,
    /// A node could not be started, ended, or broke the protocol.
    Broken,
}

impl Verdict {
    /// Returns the verdict's name in JSON.
    pub(crate) fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }
}

/// One kind of error, with its first example.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The kind, such as "lost value". Shrinking keeps it.
    pub kind: String,
    /// A sentence about the first example. Further lines may follow.
    pub text: String,
    /// The indices of the calls that show the first example.
    pub calls: Vec<usize>,
    /// The number of examples.
    pub count: usize,
}

/// All that the checkers say about a run.
#[derive(Clone, Debug, Default)]
pub struct Findings {
    /// The errors that make the run invalid.
    pub violations: Vec<Finding>,
    /// The flaws in the form of replies that leave their meaning clear. They are warnings, unless the test
    /// [is strict](Test::is_strict).
    pub doubts: Vec<Finding>,
    /// The reasons why the run proves too little to be called valid.
    pub unknown: Vec<String>,
    /// The one of these reasons that says that a checker gave up, so that the history may hide a violation.
    pub(crate) undecided: Option<String>,
    /// Remarks that change no verdict.
    pub notes: Vec<String>,
    /// The workload's own numbers.
    pub figures: Map<String, Value>,
    /// The calls in the format of `synod lin`, if that can check them.
    pub for_lin: Option<String>,
}

fn add(findings: &mut Vec<Finding>, kind: &str, calls: &[usize], text: &dyn Fn() -> String) {
    match findings.iter_mut().find(|finding| finding.kind == kind) {
        Some(finding) => finding.count += 1,
        None => findings.push(Finding { kind: kind.into(), text: text(), calls: calls.into(), count: 1 }),
    }
}

impl Findings {
    /// Adds a violation. Only the first one of a kind is described.
    pub(crate) fn violate(&mut self, kind: &str, calls: &[usize], text: &dyn Fn() -> String) {
        add(&mut self.violations, kind, calls, text);
    }

    pub(crate) fn give_up(&mut self, why: String) {
        self.undecided = Some(why.clone());
        self.unknown.push(why);
    }

    /// Adds a doubt: a flaw in the form of a reply.
    fn warn(&mut self, kind: &str, calls: &[usize], text: &dyn Fn() -> String) {
        add(&mut self.doubts, kind, calls, text);
    }

    /// Adds the violation that a reply lacks a field or has one of the wrong type. `expected` is like "an
    /// integer `value`".
    pub(crate) fn malformed(&mut self, call: usize, expected: &str) {
        self.violate(finding_kind::MALFORMED_REPLY, &[call], &|| format!("the reply needs {expected}"));
    }

    /// Adds the doubt that Maelstrom's schema does not allow something in a reply.
    pub(crate) fn warn_of_schema(&mut self, call: usize, what: &str) {
        self.warn(finding_kind::REFUSED_REPLY, &[call], &|| {
            format!("Maelstrom would refuse {what} in this reply")
        });
    }
}

impl Test {
    /// Checks a run.
    pub fn judge(&self, run: &Run) -> (Verdict, Findings) {
        let mut findings = Findings::default();
        if let Some((first_example, count)) = &run.stray_replies {
            findings.notes.push(format!("clients ignored {count} of the replies; {first_example}"));
        }
        match run.broken.as_ref().map(|broken| &broken.why) {
            // A step took too long, as it may on a slow machine, or needed something that virtual time lacks.
            // Neither proves a bug.
            Some(Stopped::Spins(_) | Stopped::Unsupported(_)) => return (Verdict::Unknown, findings),
            Some(_) => return (Verdict::Broken, findings),
            None => {}
        }
        if let Some(what) = &run.schema_violation {
            findings.warn(finding_kind::REFUSED_REPLY, &[], &|| format!("Maelstrom would refuse {what}"));
        }
        // Maelstrom's clients would silently drop a reply that breaks the protocol.
        run.ignored_reply
            .iter()
            .for_each(|what| findings.warn(finding_kind::ODD_REPLY, &[], &|| what.clone()));
        self.check_calls(&run.calls, &mut findings);
        if let Some(what) = &run.contradiction {
            findings.violate(finding_kind::CONTRADICTORY_REPLIES, &[], &|| what.clone());
        }
        self.check_progress(&run.calls, &mut findings);
        if self.workload.needs_every_reply() {
            check_timeouts(run, &mut findings);
        }
        if self.clients < self.nodes.len() {
            let idle = &self.nodes[self.clients];
            findings.unknown.push(format!("{idle} had no client; raise --concurrency to 1n"));
        }
        if let Some(why) = self.why_a_fault_missed(run) {
            findings.unknown.push(why.into());
        }
        // Far more timers than messages suggest that the program polls.
        let server_messages = run.traffic.servers;
        let client_messages = run.traffic.clients;
        let messages = server_messages + client_messages;
        if run.traffic.wakes > 10_000 + 10 * messages {
            let wakes = run.traffic.wakes;
            findings
                .notes
                .push(format!("timers woke the nodes {wakes} times; the test is faster if they poll less"));
        }
        let verdict = match (&findings.violations[..], &findings.unknown[..]) {
            ([], []) => Verdict::Valid,
            ([], _) => Verdict::Unknown,
            _ => Verdict::Invalid,
        };
        (verdict, findings)
    }

    /// Checks the form of the replies, and then what the workload promises.
    pub(crate) fn check_calls(&self, calls: &[Call], findings: &mut Findings) {
        for (index, call) in calls.iter().enumerate().filter(|(_, call)| call.reply.is_some()) {
            let body = call.body();
            let kind = call.kind();
            if body["type"] == "error" {
                if !body["code"].is_u64() {
                    findings.malformed(index, "an integer `code`");
                } else if !body["text"].is_string() && !body["text"].is_null() {
                    findings.warn(finding_kind::ODD_REPLY, &[index], &|| {
                        "the `text` of an error must be a string".into()
                    });
                }
            } else if body["type"] != format!("{kind}_ok") {
                findings.malformed(index, &format!("the type `{kind}_ok` or `error`"));
            } else if let Some(fields) = self.workload.reply_fields(kind) {
                if let Some(missing) = fields.iter().find(|field| body.get(**field).is_none()) {
                    findings.malformed(index, &format!("the field `{missing}`"));
                }
                if let Some((kind, what)) = schema_violation(&body, fields) {
                    findings.warn(kind, &[index], &|| format!("Maelstrom would refuse {what} in this reply"));
                }
            }
        }
        // The checkers could not tell what a malformed reply means.
        if findings.violations.is_empty() {
            self.workload.check(calls, findings);
        }
        if self.is_strict {
            findings.violations.append(&mut findings.doubts);
        }
    }

    fn check_progress(&self, calls: &[Call], findings: &mut Findings) {
        if calls.is_empty() {
            return findings.unknown.push("no request was made; raise --rate or --time-limit".into());
        }
        // A call is served if it succeeds, or if a key–value store reports a missing key or a failed
        // comparison.
        let served = calls.iter().filter(|call| call.is_served()).count();
        let availability = served as f64 / calls.len() as f64;
        findings.figures.insert("availability".into(), availability.into());
        if let Some(min) = self.availability.filter(|min| availability < *min) {
            let first: Vec<usize> = calls.iter().position(|call| !call.is_served()).into_iter().collect();
            let all = calls.len();
            let percent = 100.0 * min;
            let text = || format!("{served} of {all} requests were served, and {percent} % must be");
            findings.violate(finding_kind::UNAVAILABLE, &first, &text);
        }
        // A node that refuses everything breaks no safety property.
        for (kind, OutcomeCounts { ok, .. }) in outcomes(calls) {
            if ok == 0 {
                findings.unknown.push(format!(
                    "no `{kind}` request succeeded; see the nodes' logs, or raise --time-limit"
                ));
            }
        }
    }

    /// Says why a fault of the plan never struck, if there is such a fault.
    fn why_a_fault_missed(&self, run: &Run) -> Option<&'static str> {
        // No fault of the network can harm nodes that never write to each other.
        let mut have_talked = false;
        for (from, sent) in run.traffic.links.iter().enumerate() {
            have_talked |= sent.iter().sum::<u64>() > sent[from];
        }
        let has_missed = |class, hits| have_talked && hits == 0 && self.nemeses.contains(&class);

        run.played.iter().find_map(|item| match &item.action {
            Action::Fault(Fault::Clock(..), _) if run.is_real_time => {
                Some("no clock can jump in real time; use another --mode, or leave out that fault")
            }
            Action::Fault(Fault::Pause(_), _) if run.is_real_time && !cfg!(unix) => {
                Some("this system cannot pause a node in real time; use the stepped mode")
            }
            Action::Fault(Fault::Kill(_), _)
                if self.nemeses.contains(&Nemesis::Kill) && !run.has_asked_restarted_node =>
            {
                Some("no request reached a restarted node; raise --time-limit or --concurrency")
            }
            Action::Request(..) | Action::Fault(Fault::Kill(_) | Fault::Pause(_) | Fault::Clock(..), _) => {
                None
            }
            _ if self.nodes.len() == 1 => Some("a fault of the network needs two nodes; raise --node-count"),
            Action::Fault(Fault::Loss(_), _) if has_missed(Nemesis::Loss, run.traffic.lost) => {
                Some("no message was lost; raise --rate or --time-limit")
            }
            Action::Fault(Fault::Duplicate(_), _)
                if has_missed(Nemesis::Duplicate, run.traffic.duplicated) =>
            {
                Some("no message was duplicated; raise --rate or --time-limit")
            }
            Action::Fault(..) => None,
        })
    }
}

/// Checks a reply against Maelstrom's schema, which allows only `fields` and the standard ones. Returns the
/// kind of the finding and the offending part.
pub(crate) fn schema_violation(body: &Value, fields: &[&str]) -> Option<(&'static str, String)> {
    let is_known = |name: &str| ["type", "msg_id", "in_reply_to"].contains(&name) || fields.contains(&name);
    if let Some(extra) = body.as_object()?.keys().find(|name| !is_known(name)) {
        return Some((finding_kind::EXTRA_FIELD, format!("the field `{extra}`")));
    }
    let id = body.get("msg_id").filter(|id| !id.is_i64() && !id.is_u64())?;
    Some((finding_kind::REFUSED_REPLY, format!("the `msg_id` {id}")))
}

/// Reports each unanswered call as a violation, unless its node was killed or paused at some time in the run.
fn check_timeouts(run: &Run, findings: &mut Findings) {
    let mut stopped: Vec<usize> = Vec::new();
    let executed_plan = &run.played;
    for item in executed_plan {
        if let Action::Fault(Fault::Kill(nodes) | Fault::Pause(nodes), _until) = &item.action {
            stopped.extend(nodes);
        }
    }
    for (index, call) in run.calls.iter().enumerate() {
        if call.reply.is_none() && !stopped.contains(&call.node) {
            findings.violate(finding_kind::NO_REPLY, &[index], &|| "a request timed out".into());
        }
    }
}

#[derive(Default)]
pub(crate) struct OutcomeCounts {
    pub(crate) ok: u64,
    pub(crate) failed: u64,
    pub(crate) unknown: u64,
}

/// Counts the calls of each type that succeeded, failed, and have an unknown outcome.
pub(crate) fn outcomes(calls: &[Call]) -> Vec<(&str, OutcomeCounts)> {
    let mut counts: Vec<(&str, OutcomeCounts)> = Vec::new();
    for call in calls {
        let index = counts.iter().position(|(kind, _)| *kind == call.kind()).unwrap_or_else(|| {
            counts.push((call.kind(), OutcomeCounts::default()));
            counts.len() - 1
        });
        let (_, of_kind) = &mut counts[index];
        match call.outcome {
            Outcome::Ok => of_kind.ok += 1,
            Outcome::Failed(_) => of_kind.failed += 1,
            Outcome::Unknown => of_kind.unknown += 1,
        }
    }
    counts
}

/// Returns the median, the 95th and 99th percentile and the maximum in milliseconds, or null if there are no
/// times.
pub(crate) fn quantiles(times: &mut dyn Iterator<Item = Duration>) -> Value {
    let mut micros: Vec<u64> = times.map(crate::plan::micros).collect();
    micros.sort_unstable();
    let Some(last) = micros.len().checked_sub(1) else { return Value::Null };
    let at = |percent: usize| (micros[(micros.len() * percent / 100).min(last)] / 100) as f64 / 10.0;
    serde_json::json!({"median": at(50), "p95": at(95), "p99": at(99), "max": at(100)})
}
