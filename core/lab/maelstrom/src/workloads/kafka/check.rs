//! Checks the history of Maelstrom's `kafka` workload, in nearly linear time. Offsets may have gaps.
//!
//! `check` first indexes the requests by log. From the replies, it then reconstructs the message at each
//! offset. Finally it checks each poll against those logs, and looks for messages that no poll returned.
use std::collections::{BTreeMap, HashMap};

use serde_json::{Map, Value};

use crate::{Call, Findings, Outcome, finding_kind, workloads::integer};

#[derive(Default)]
struct Log {
    /// The message at each offset that is known.
    entries: BTreeMap<i64, Entry>,
    /// The sends, by the text of their message.
    sends: HashMap<String, Sent>,
    /// The calls that may have committed an offset, with that offset.
    commits: Vec<(usize, i64)>,
    /// The last of the final polls of this log, and whether it succeeded and found no more messages.
    last_final_poll: usize,
    is_drained: bool,
}

struct Sent {
    call: usize,
    /// The first call that showed the message's offset, with that offset.
    first_shown: Option<(usize, i64)>,
}

struct Entry {
    message: String,
    first_reporting_call: usize,
    is_polled: bool,
}

/// The part of a poll's reply that is about one log.
struct PolledLog {
    call: usize,
    key: String,
    /// The offset from which the client asked to read.
    from: i64,
    offsets: Vec<i64>,
}

pub(super) fn check(calls: &[Call], findings: &mut Findings) {
    let mut logs = BTreeMap::<String, Log>::new();
    let mut polls = Vec::new();
    for (index, call) in calls.iter().enumerate() {
        if let Some(key) = call.request["key"].as_str() {
            let message = message_text(&call.request["msg"]);
            let sent = Sent { call: index, first_shown: None };
            if logs.entry(key.into()).or_default().sends.insert(message.clone(), sent).is_some() {
                return findings.unknown.push(format!("the plan sends {message} to log {key} twice"));
            }
        } else if call.is_final {
            for key in call.request["offsets"].as_object().into_iter().flat_map(Map::keys) {
                logs.entry(key.clone()).or_default().last_final_poll = index;
            }
        } else if call.kind() == "commit_offsets" && !matches!(call.outcome, Outcome::Failed(_)) {
            for (key, offset) in call.request["offsets"].as_object().into_iter().flatten() {
                logs.entry(key.clone()).or_default().commits.push((index, integer(offset).unwrap_or(0)));
            }
        }
    }
    let mut latest_sends = HashMap::new();
    for (index, call) in calls.iter().enumerate().filter(|(_, call)| call.outcome == Outcome::Ok) {
        let body = call.body();
        if let Some(what) = schema_violation(&body) {
            findings.warn_of_schema(index, what);
        }
        if let Some(key) = call.request["key"].as_str() {
            let Some(offset) = integer(&body["offset"]) else {
                return findings.malformed(index, "an integer `offset`");
            };
            logs.entry(key.into()).or_default().record_message(
                key,
                offset,
                &call.request["msg"],
                index,
                calls,
                findings,
            );
            if let Some((earlier, before)) = latest_sends.insert((call.process, key), (index, offset))
                && before > offset
            {
                let text = || format!("a client's sends to log {key} got offset {before} and then {offset}");
                findings.violate("send goes back", &[earlier, index], &text);
            }
        } else if call.kind() == "poll" {
            let Some(parts) = parse_polled_logs(&body["msgs"]) else {
                return findings.malformed(index, "a map from keys to lists of [offset, message] in `msgs`");
            };
            for (key, _) in
                call.request["offsets"].as_object().into_iter().flatten().filter(|_| call.is_final)
            {
                let has_more = parts.iter().any(|(other, pairs)| other == key && !pairs.is_empty());
                let log = logs.entry(key.clone()).or_default();
                log.is_drained = log.last_final_poll == index && !has_more;
            }
            for (key, pairs) in parts {
                let log = logs.entry(key.into()).or_default();
                pairs.iter().for_each(|(offset, message)| {
                    log.record_message(key, *offset, message, index, calls, findings)
                });
                let offsets: Vec<i64> = pairs.iter().map(|(offset, _)| *offset).collect();
                // A log that the client did not ask for may begin anywhere.
                let from = integer(&call.request["offsets"][key]).or(offsets.first().copied()).unwrap_or(0);
                polls.push(PolledLog { call: index, key: key.into(), from, offsets });
            }
        } else if call.kind() == "list_committed_offsets" {
            check_committed(index, &body["offsets"], &logs, calls, findings);
        }
    }
    polls.iter().for_each(|poll| check_poll(poll, &logs[&poll.key], findings));
    let entries = || logs.iter().flat_map(|(key, log)| log.entries.iter().map(move |entry| (key, entry)));
    // A message that no poll returned is lost only if its log was read to the end. Otherwise there is no
    // verdict.
    let mut undrained_key = None;
    for (key, (offset, entry)) in entries().filter(|(_, (_, entry))| !entry.is_polled) {
        if logs[key].is_drained {
            let text = || format!("no poll returned offset {offset} of log {key}, not even at the end");
            findings.violate("unseen message", &[entry.first_reporting_call], &text);
        } else {
            undrained_key = undrained_key.or(Some(key));
        }
    }
    if let Some(key) = undrained_key.filter(|_| calls.iter().any(|call| call.is_final)) {
        findings
            .unknown
            .push(format!("the final polls failed before the end of log {key}; see the nodes' logs"));
    }
    if !entries().any(|(_, (_, entry))| entry.is_polled) {
        findings.unknown.push("no poll returned a message, so more requests are needed".into());
    }
    check_final_lists(calls, findings);
}

/// Names what the checker understands in a reply, and Maelstrom's schemas do not allow.
fn schema_violation(body: &Value) -> Option<&'static str> {
    let values = |name| body[name].as_object().into_iter().flat_map(Map::values);
    let pairs = || values("msgs").filter_map(Value::as_array).flatten();
    if ["msgs", "offsets"].iter().any(|name| body.get(name).is_some_and(Value::is_null)) {
        Some("null in place of an empty map")
    } else if pairs().any(|pair| pair.get(2).is_some()) {
        Some("a pair of more than two parts")
    } else {
        let mut offsets = pairs().map(|pair| &pair[0]).chain(values("offsets")).chain(body.get("offset"));
        offsets.any(Value::is_f64).then_some("an offset with a decimal point")
    }
}

fn message_text(message: &Value) -> String {
    integer(message).map_or_else(|| message.to_string(), |number| number.to_string())
}

/// Offsets with their messages.
type Pairs<'a> = Vec<(i64, &'a Value)>;

/// Reads the `msgs` of a reply. Go prints an empty map or slice as null.
fn parse_polled_logs(messages: &Value) -> Option<Vec<(&str, Pairs<'_>)>> {
    let mut parts = Vec::new();
    if messages.is_null() {
        return Some(parts);
    }
    for (key, pairs) in messages.as_object()?.iter().filter(|(_, pairs)| !pairs.is_null()) {
        let pairs = pairs.as_array()?.iter().map(|pair| Some((integer(&pair[0])?, pair.get(1)?)));
        parts.push((key.as_str(), pairs.collect::<Option<_>>()?));
    }
    Some(parts)
}

impl Log {
    /// Notes that a send or a poll showed a message at an offset.
    fn record_message(
        &mut self,
        key: &str,
        offset: i64,
        message: &Value,
        call: usize,
        calls: &[Call],
        findings: &mut Findings,
    ) {
        let message = message_text(message);
        let new = || Entry { message: message.clone(), first_reporting_call: call, is_polled: false };
        let entry = self.entries.entry(offset).or_insert_with(new);
        entry.is_polled |= calls[call].kind() == "poll";
        if entry.message != message {
            let text = || format!("offset {offset} of log {key} holds both {} and {message}", entry.message);
            findings.violate("two messages at one offset", &[entry.first_reporting_call, call], &text);
        }
        let sent = self.sends.get_mut(&message).filter(|sent| calls[sent.call].began < calls[call].ended);
        let Some(Sent { call: send, first_shown }) = sent else {
            return findings.violate("invented message", &[call], &|| {
                format!("no client had sent {message} to log {key}")
            });
        };
        if matches!(calls[*send].outcome, Outcome::Failed(_)) {
            let text = || format!("{message} was refused with a definite error, and is in log {key}");
            findings.violate("aborted read", &[*send, call], &text);
        }
        let (first, first_offset) = *first_shown.get_or_insert((call, offset));
        if first_offset != offset {
            let text = || format!("{message} is at the offsets {first_offset} and {offset} of log {key}");
            findings.violate("duplicate message", &[first, call], &text);
        }
    }
}

fn check_poll(PolledLog { call, key, from, offsets }: &PolledLog, log: &Log, findings: &mut Findings) {
    let mut next = *from;
    for &offset in offsets {
        if offset < next {
            let text =
                || format!("a poll of log {key} returned offset {offset} where {next} or more was expected");
            return findings.violate("poll goes back", &[*call], &text);
        }
        if let Some((skipped, entry)) = log.entries.range(next..offset).next() {
            let kind = if entry.is_polled { "skipped message" } else { "lost write" };
            let text =
                || format!("a poll of log {key} passes over offset {skipped}, which holds {}", entry.message);
            findings.violate(kind, &[entry.first_reporting_call, *call], &text);
        }
        next = offset.saturating_add(1);
    }
}

/// Reports a listed offset that is too high. A consumer that starts from it would miss messages.
fn check_committed(
    call: usize,
    offsets: &Value,
    logs: &BTreeMap<String, Log>,
    calls: &[Call],
    findings: &mut Findings,
) {
    if !offsets.is_object() && !offsets.is_null() {
        return findings.malformed(call, "a map from keys to offsets in `offsets`");
    }
    for (key, offset) in offsets.as_object().into_iter().flatten() {
        let Some(offset) = integer(offset) else { return findings.malformed(call, "integers in `offsets`") };
        let commits = logs.get(key).map_or(&[][..], |log| &log.commits);
        let begun = commits.iter().take_while(|(commit, _)| calls[*commit].began < calls[call].ended);
        // A node may name the next offset to read, and 0 for a log without a commit.
        if offset > begun.map(|(_, offset)| offset.saturating_add(1)).max().unwrap_or(0) {
            let text = || format!("no client had committed offset {offset} of log {key}");
            findings.violate(finding_kind::OFFSET_NEVER_COMMITTED, &[call], &text);
        }
    }
}

/// Returns for each log its last acknowledged commit, and the least offset that a node may list in the end.
pub(super) fn lasting_commits(calls: &[Call]) -> BTreeMap<&str, (usize, i64)> {
    let mut commits = Vec::new();
    for (index, call) in calls.iter().enumerate().filter(|(_, call)| call.kind() == "commit_offsets") {
        for (key, offset) in call.request["offsets"].as_object().into_iter().flatten() {
            commits.push((index, call, key.as_str(), integer(offset).unwrap_or(0)));
        }
    }

    let acknowledged = commits.iter().filter(|(_, call, ..)| call.outcome == Outcome::Ok);
    let mut lasting: BTreeMap<_, _> =
        acknowledged.map(|&(index, _, key, offset)| (key, (index, offset))).collect();
    // A node may keep the latest commit instead of the highest, so any that can have come later excuses a
    // lower offset.
    for (_, call, key, offset) in commits {
        if let Some((last, least)) = lasting.get_mut(key)
            && (call.outcome == Outcome::Unknown
                || call.outcome == Outcome::Ok && call.ended >= calls[*last].began)
        {
            *least = offset.min(*least);
        }
    }
    lasting
}

/// Reports a commit that the final lists lack. The workload has no rule of recency, so earlier lists may be
/// stale.
fn check_final_lists(calls: &[Call], findings: &mut Findings) {
    let mut listed = HashMap::new();
    for (index, call) in calls.iter().enumerate() {
        if call.is_final && call.is_ok("list_committed_offsets") {
            let body = call.body();
            for key in call.request["keys"].as_array().into_iter().flatten().filter_map(Value::as_str) {
                listed.insert(key, (index, integer(&body["offsets"][key]).unwrap_or(0)));
            }
        }
    }

    let mut is_unlisted = false;
    for (key, (commit, least)) in lasting_commits(calls) {
        match listed.get(key) {
            Some(&(list, offset)) if offset < least => {
                let text =
                    || format!("offset {least} of log {key} was committed, and the final list has less");
                findings.violate(finding_kind::LOST_COMMIT, &[commit, list], &text);
            }
            Some(_) => {}
            None => is_unlisted = true,
        }
    }
    if is_unlisted {
        findings.unknown.push("a final `list_committed_offsets` failed; see the nodes' logs".into());
    }
}
