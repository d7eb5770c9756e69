//! The summary trace of a client's call, from request to response: the servers that the client tried, and the nodes that they waited for.
//!
//! Its spans, the [`Row`]s, are derived from the message traces, in which a `Producer` span is a packet. A round is a wait for a quorum
//! of broadcast votes, as in PBFT.
use synod_protocol::Time;

use super::{
    MessageTraces, Row, SpanIndex,
    exchanges::{lost, unanswered},
    link, tasks, text,
};
use crate::{
    attribute::{Attribute, Value, key},
    span::{Event, Kind, Span},
};

/// Returns the calls of a run, in the order in which they began.
pub(super) fn stories(recorded: &MessageTraces<'_>, changes: &[Row]) -> Vec<Row> {
    (0..recorded.summary_input.calls.len()).map(|nth| story(recorded, nth, changes)).collect()
}

fn story(recorded: &MessageTraces<'_>, nth: usize, changes: &[Row]) -> Row {
    let (call, trace) = &recorded.summary_input.calls[nth];
    let at = (*trace, 0);
    let root = recorded.span(at);
    let is_last = |event: &&Event| ["returned", "gave_up"].contains(&&*event.name);
    // Without such an event, the call was still open when the run ended.
    let end = root.events.iter().find(is_last).map_or(recorded.end, |event| event.at);
    let name = match text(root, key::OUTCOME) {
        None | Some("done") => root.name.clone(),
        Some(outcome) => format!("{}: {outcome}", root.name),
    };
    let mut row = Row::new(recorded.service(root), name, root.start, end);
    row.attributes = root.attributes.clone();
    row.attributes.extend(recorded.left_out(root.start, end));
    row.error = root.error.clone();
    row.links.push(recorded.link(at));
    // The call waited for each election that overlaps it.
    let waited = changes.iter().enumerate().filter(|(_, it)| it.start < end && root.start < it.end);
    for (nth, change) in waited {
        row.links.push(link(recorded.ids, nth));
        if row.attributes.iter().all(|attribute| attribute.key != key::CAUSE) {
            row.attributes.push(Attribute::new(key::CAUSE, change.name.clone()));
        }
    }
    let is_try = |at: &SpanIndex| {
        let span = recorded.span(*at);
        let is_copy = span.attributes.iter().any(|attribute| attribute.key == key::DUPLICATE);
        span.kind == Kind::Producer && span.name == "request" && !is_copy && span.start < end
    };
    let tries: Vec<SpanIndex> = recorded.children_of(at).filter(is_try).collect();
    let next = |nth: usize| tries.get(nth + 1).map_or(end, |next| recorded.span(*next).start);
    row.rows =
        tries.iter().enumerate().map(|(nth, at)| attempt(recorded, *at, &root.events, next(nth))).collect();
    let (phases, rounds): (Vec<_>, Vec<_>) = recorded.rounds(call).unzip();
    // Each of these rows goes under the last attempt that began before it.
    for below in indirect_work(recorded, at, call, end).into_iter().chain(rounds) {
        match row.rows.iter_mut().rfind(|attempt| attempt.start <= below.start) {
            Some(attempt) => attempt.rows.push(below),
            None => row.rows.push(below),
        }
    }
    for (attempt, at) in row.rows.iter_mut().zip(&tries) {
        remove_phases(&mut attempt.rows, &phases);
        attempt.rows.sort_by_key(|row| row.start);
        // The node waited for no peer, but its response still waits until its records are durable.
        let step =
            recorded.receiving_step(*at).map(|at| recorded.span(at)).filter(|step| step.end > step.start);
        if let Some(step) = step.filter(|_| attempt.rows.is_empty()) {
            attempt.rows.push(Row::new(recorded.service(step), "waits for its disk", step.start, step.end));
        }
    }
    row.until(end)
}

/// Removes the requests that a round already shows. A round's own row has no `about`, and keeps its children.
fn remove_phases(rows: &mut Vec<Row>, phases: &[&str]) {
    rows.retain(|row| row.about.as_deref().is_none_or(|about| !phases.contains(&about)));
    rows.iter_mut().filter(|row| row.about.is_some()).for_each(|row| remove_phases(&mut row.rows, phases));
}

/// Returns the rows of work that steps of other traces did for this call: in a batch, as a retransmission, or after a timeout.
fn indirect_work(recorded: &MessageTraces<'_>, at: SpanIndex, call: &str, until: Time) -> Vec<Row> {
    let mut rows = tasks::of_call(recorded, call);
    let is_timer =
        |at: &SpanIndex| recorded.span(*at).kind == Kind::Internal && recorded.span(*at).start < until;
    let has_outcome = |at: &SpanIndex| recorded.summary_input.verdicts.contains_key(&recorded.span(*at).id);
    let (outcomes, timers): (Vec<SpanIndex>, Vec<SpanIndex>) =
        recorded.children_of(at).filter(is_timer).partition(has_outcome);
    // A task's requests are children of the task's row.
    if rows.is_empty() {
        // These messages serve this call but belong to another trace.
        let linked_messages =
            recorded.linked_messages.get(&recorded.span(at).id).into_iter().flatten().copied();
        let after_timers = timers.into_iter().flat_map(|timer| recorded.children_of(timer));
        rows = recorded.rows_of_caused_requests(
            recorded.children_of(at).chain(linked_messages).chain(after_timers),
            None,
            until,
        );
    }
    rows.extend(outcomes.into_iter().map(|timer| after_timeout(recorded, timer, until)));
    rows
}

/// Returns the row of the action that a node took after a timeout.
fn after_timeout(recorded: &MessageTraces<'_>, timer: SpanIndex, until: Time) -> Row {
    let step = recorded.span(timer);
    let what = recorded.summary_input.verdicts.get(&step.id).map_or("", |verdict| &*verdict.text);
    let mut row = Row::new(recorded.service(step), what, step.start, step.end);
    row.links.push(recorded.link(timer));
    row.rows = recorded.rows_of_caused_requests(recorded.children_of(timer), None, until);
    row.end = row.rows.iter().map(|below| below.end).fold(row.end, Time::max);
    row
}

/// Returns the row of one attempt, in which the client sends a request to a server and waits for the response or a timeout.
fn attempt(recorded: &MessageTraces<'_>, at: SpanIndex, events: &[Event], next: Time) -> Row {
    let request = recorded.span(at);
    let is_answer = |event: &&Event| ["returned", "redirected"].contains(&&*event.name);
    let answer = events.iter().filter(is_answer).find(|event| event.at > request.start && event.at <= next);
    let to = text(request, key::TO).unwrap_or_default();
    let mut row = Row::new(to, "", request.start, answer.map_or(next, |event| event.at));
    row.links.push(recorded.link(at));
    let receiving_step = recorded.receiving_step(at);
    let is_its_answer = |span: &&Span| {
        let is_in_time = request.start < span.start && span.start <= next;
        span.kind == Kind::Producer && span.name == "answer" && recorded.service(span) == to && is_in_time
    };
    let lost_answer = || recorded.traces[at.0].spans.iter().filter(is_its_answer).find_map(lost);
    row.name = match answer {
        Some(event) if event.name == "returned" => "answers".to_owned(),
        Some(event) => match event.attributes.first().map(|hint| &hint.value) {
            Some(Value::Number(node)) => format!("sends the client to n{node}"),
            _ => "sends the client elsewhere".to_owned(),
        },
        None => {
            let step = receiving_step.map(|step| recorded.span(step));
            let (why, is_lost) = match (step, lost_answer()) {
                (None, _) => (recorded.why_undelivered(request), lost(request).is_some()),
                (_, Some(why)) => (format!("answer {why}"), true),
                (Some(step @ Span { error: Some(_), .. }), _) => (unanswered(step), false),
                _ => ("no answer in time".to_owned(), false),
            };
            match is_lost {
                true => row.lost(why.clone()),
                false => row.error = Some(why.clone()),
            }
            why
        }
    };
    // The children are the requests that the server sent for this attempt. `None` excludes no receiver.
    row.rows = receiving_step.map_or_else(Vec::new, |step| {
        recorded.rows_of_caused_requests(recorded.children_of(step), None, row.end)
    });
    row
}
