//! The summary trace of a client's call, from request to response: the servers that the client tried, and the
//! nodes that they waited for. It is derived from the run's [`MessageTraces`].
//!
//! ```text
//! the call
//! ├─ n1  sends the client to n2     one row for each attempt
//! └─ n2  answers
//!    └─ n3  …                       the requests that n2 sent for this attempt
//! ```
use synod_protocol::Time;

use super::{
    MessageTraces, SpanIndex, SummaryRow,
    exchanges::{loss_reason, why_unanswered},
    link_to_summary, tasks, text_attribute,
};
use crate::{
    attribute::{Attribute, Value, key},
    span::{Event, Kind, Span},
};

/// Messages back to a requesting node are replies, and get no row. No node has requested a client's call, so
/// none is excluded.
const NO_REQUESTER: Option<&str> = None;

/// Returns the summary of each call, in the order in which they began.
pub(super) fn summaries(message_traces: &MessageTraces<'_>, outages: &[SummaryRow]) -> Vec<SummaryRow> {
    (0..message_traces.summary_input.calls.len()).map(|nth| summary(message_traces, nth, outages)).collect()
}

fn summary(message_traces: &MessageTraces<'_>, nth: usize, outages: &[SummaryRow]) -> SummaryRow {
    let (call, trace) = &message_traces.summary_input.calls[nth];
    let root_index = (*trace, 0);
    let root = message_traces.span(root_index);
    let ends_call = |event: &&Event| ["returned", "gave_up"].contains(&&*event.name);
    // Without such an event, the call was still open when the run ended.
    let end = root.events.iter().find(ends_call).map_or(message_traces.end, |event| event.at);

    let name = match text_attribute(root, key::OUTCOME) {
        None | Some("done") => root.name.clone(),
        Some(outcome) => format!("{}: {outcome}", root.name),
    };
    let mut row = SummaryRow::new(message_traces.service(root), name, root.start, end);
    row.attributes = root.attributes.clone();
    // If the recording omits steps during the call, an attribute says so.
    row.attributes.extend(message_traces.gap_attribute(root.start, end));
    row.error = root.error.clone();
    row.links.push(message_traces.link(root_index));

    // The call waited for each election or failover that overlaps it.
    let overlapping_outages =
        outages.iter().enumerate().filter(|(_, it)| it.start < end && root.start < it.end);
    for (nth, outage) in overlapping_outages {
        // Outages are the first summaries, so `nth` is also the number from which the ids of that
        // summary are derived.
        row.links.push(link_to_summary(message_traces.ids, nth));
        if row.attributes.iter().all(|attribute| attribute.key != key::CAUSE) {
            row.attributes.push(Attribute::new(key::CAUSE, outage.name.clone()));
        }
    }

    let is_attempt = |index: &SpanIndex| {
        let span = message_traces.span(*index);
        let is_copy = span.attributes.iter().any(|attribute| attribute.key == key::DUPLICATE);
        span.kind == Kind::Producer && span.name == "request" && !is_copy && span.start < end
    };
    let attempts: Vec<SpanIndex> = message_traces.children_of(root_index).filter(is_attempt).collect();
    let end_of_attempt =
        |nth: usize| attempts.get(nth + 1).map_or(end, |next| message_traces.span(*next).start);
    row.children = attempts
        .iter()
        .enumerate()
        .map(|(nth, index)| attempt_row(message_traces, *index, &root.events, end_of_attempt(nth)))
        .collect();

    let (phases, rounds): (Vec<_>, Vec<_>) = message_traces.round_rows(call).unzip();
    // Each of these rows goes under the last attempt that began before it.
    for child in indirect_work(message_traces, root_index, call, end).into_iter().chain(rounds) {
        match row.children.iter_mut().rfind(|attempt| attempt.start <= child.start) {
            Some(attempt) => attempt.children.push(child),
            None => row.children.push(child),
        }
    }

    for (attempt, index) in row.children.iter_mut().zip(&attempts) {
        remove_phases(&mut attempt.children, &phases);
        attempt.children.sort_by_key(|row| row.start);
        // The node waited for no peer, but its response still waits until its records are durable.
        let step = message_traces
            .receiving_step(*index)
            .map(|index| message_traces.span(index))
            .filter(|step| step.end > step.start);
        if let Some(step) = step
            && attempt.children.is_empty()
        {
            attempt.children.push(SummaryRow::new(
                message_traces.service(step),
                "waits for its disk",
                step.start,
                step.end,
            ));
        }
    }
    row.truncated_at(end)
}

/// Removes the requests that a round already shows. A round's own row has no `request_kind`, and keeps its
/// children.
fn remove_phases(rows: &mut Vec<SummaryRow>, phases: &[&str]) {
    rows.retain(|row| row.request_kind.as_deref().is_none_or(|request_kind| !phases.contains(&request_kind)));
    for row in rows {
        if row.request_kind.is_some() {
            remove_phases(&mut row.children, phases);
        }
    }
}

/// Returns the rows of work that steps of other traces did for this call: in a batch, as a retransmission, or
/// after a timeout.
fn indirect_work(
    message_traces: &MessageTraces<'_>,
    root_index: SpanIndex,
    call: &str,
    until: Time,
) -> Vec<SummaryRow> {
    let mut rows = tasks::of_call(message_traces, call);
    // A step that a timer has caused is an `Internal` span.
    let is_timer = |index: &SpanIndex| {
        message_traces.span(*index).kind == Kind::Internal && message_traces.span(*index).start < until
    };
    // `reply_labels` also has the outcomes that a step reports as events, so a timer's step can have a label.
    let has_outcome = |index: &SpanIndex| {
        message_traces.summary_input.reply_labels.contains_key(&message_traces.span(*index).id)
    };
    let (outcomes, timers): (Vec<SpanIndex>, Vec<SpanIndex>) =
        message_traces.children_of(root_index).filter(is_timer).partition(has_outcome);

    // A call that runs as tasks, such as a MapReduce job, already has its requests under their rows.
    if rows.is_empty() {
        // These messages serve this call but belong to another trace.
        let linked_messages = message_traces
            .linked_messages
            .get(&message_traces.span(root_index).id)
            .into_iter()
            .flatten()
            .copied();
        let after_timers = timers.into_iter().flat_map(|timer| message_traces.children_of(timer));
        // Each request among these messages gets a row, and so does each further request that it causes.
        rows = message_traces.rows_of_caused_requests(
            message_traces.children_of(root_index).chain(linked_messages).chain(after_timers),
            NO_REQUESTER,
            until,
        );
    }

    rows.extend(outcomes.into_iter().map(|timer| timeout_row(message_traces, timer, until)));
    rows
}

/// Returns the row of the action that a node took after a timeout.
fn timeout_row(message_traces: &MessageTraces<'_>, timer: SpanIndex, until: Time) -> SummaryRow {
    let step = message_traces.span(timer);
    let what =
        message_traces.summary_input.reply_labels.get(&step.id).map_or("", |reply_label| &*reply_label.text);
    let mut row = SummaryRow::new(message_traces.service(step), what, step.start, step.end);
    row.links.push(message_traces.link(timer));
    row.children =
        message_traces.rows_of_caused_requests(message_traces.children_of(timer), NO_REQUESTER, until);
    row.end = row.children.iter().map(|child| child.end).fold(row.end, Time::max);
    row
}

/// Returns the row of one attempt, in which the client sends a request to a server and waits for the response
/// or a timeout.
fn attempt_row(
    message_traces: &MessageTraces<'_>,
    request_index: SpanIndex,
    events: &[Event],
    until: Time,
) -> SummaryRow {
    let request = message_traces.span(request_index);
    let is_answer = |event: &&Event| ["returned", "redirected"].contains(&&*event.name);
    let answer = events.iter().filter(is_answer).find(|event| event.at > request.start && event.at <= until);
    let to = text_attribute(request, key::TO).unwrap_or_default();
    let mut row = SummaryRow::new(to, "", request.start, answer.map_or(until, |event| event.at));
    row.links.push(message_traces.link(request_index));

    let receiving_step = message_traces.receiving_step(request_index);
    let is_its_answer = |span: &&Span| {
        let is_in_time = request.start < span.start && span.start <= until;
        span.kind == Kind::Producer
            && span.name == "answer"
            && message_traces.service(span) == to
            && is_in_time
    };
    let (trace, _) = request_index;
    let lost_answer =
        || message_traces.traces[trace].spans.iter().filter(is_its_answer).find_map(loss_reason);

    row.name = match answer {
        Some(event) if event.name == "returned" => "answers".to_owned(),
        Some(event) => match event.attributes.first().map(|hint| &hint.value) {
            Some(Value::Number(node)) => format!("sends the client to n{node}"),
            _ => "sends the client elsewhere".to_owned(),
        },
        None => {
            let step = receiving_step.map(|step| message_traces.span(step));
            let (why, is_lost) = match (step, lost_answer()) {
                (None, _) => (message_traces.why_undelivered(request), loss_reason(request).is_some()),
                (_, Some(why)) => (format!("answer {why}"), true),
                // The server received the request, and went down before it answered.
                (Some(step @ Span { error: Some(_), .. }), _) => (why_unanswered(step), false),
                _ => ("no answer in time".to_owned(), false),
            };
            if is_lost {
                row.mark_lost(why.clone());
            } else {
                row.error = Some(why.clone());
            }
            why
        }
    };

    // The children are the requests that the server sent for this attempt.
    row.children = receiving_step.map_or_else(Vec::new, |step| {
        message_traces.rows_of_caused_requests(message_traces.children_of(step), NO_REQUESTER, row.end)
    });
    row
}
