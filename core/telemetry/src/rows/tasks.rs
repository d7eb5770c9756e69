//! Summarizes long-running tasks as spans, such as one attempt at a map task, or a server that joins.
//!
//! The input is the run's [`MessageTraces`], which have a `Producer` span for every packet. Each
//! [`RecordedTask`] becomes one [`SummaryRow`], a span of a shorter summary trace. Its children are the
//! requests that were sent during the task.
use synod_protocol::{NodeId, Time};

use super::{MessageTraces, SpanIndex, SummaryRow};
use crate::{
    attribute::key,
    narrator::{TraceKey, title_without_values},
    span::Kind,
};

/// A task that the algorithm has reported. `part_of` names the trace that has its messages.
#[derive(Debug)]
pub(crate) struct RecordedTask {
    pub(super) title: String,
    pub(super) node: NodeId,
    pub(super) part_of: TraceKey,
    pub(super) began: Time,
    /// The end time, the outcome, and whether the task failed.
    pub(super) ended: Option<(Time, &'static str, bool)>,
}

/// Returns a summary for each task that belongs to no call, with all its requests.
pub(super) fn summaries(message_traces: &MessageTraces<'_>, algorithm: &str) -> Vec<SummaryRow> {
    let has_own_trace = |task: &&RecordedTask| !message_traces.call_index.contains_key(&*task.part_of.key());
    let summary = |task: &RecordedTask| {
        let mut row = task.row(message_traces, algorithm);
        row.name = format!("{}: {}", task.title, row.name);
        let any_sender = None;
        row.children = task.request_rows(message_traces, any_sender);
        row
    };
    message_traces.summary_input.tasks.iter().filter(has_own_trace).map(summary).collect()
}

/// Returns a row for each task of a call, under the service of the node that ran it, with that node's
/// requests as children.
pub(super) fn of_call(message_traces: &MessageTraces<'_>, call: &str) -> Vec<SummaryRow> {
    let row = |task: &RecordedTask| {
        let service_names = &message_traces.summary_input.nodes;
        let service = service_names.get(&task.node)?;
        // Tasks are of one kind if their titles agree up to the first number or value.
        let row = task.row(message_traces, service).with_request_kind(title_without_values(&task.title));
        let mut row = row.with_attribute(key::TASK, task.title.clone());
        row.children = task.request_rows(message_traces, Some(service));
        Some(row)
    };
    message_traces
        .summary_input
        .tasks
        .iter()
        .filter(|task| task.part_of.key() == call)
        .filter_map(row)
        .collect()
}

impl RecordedTask {
    /// Returns the task's span without children. The span is named after the outcome.
    fn row(&self, message_traces: &MessageTraces<'_>, service: &str) -> SummaryRow {
        let (end, outcome, is_failure) =
            self.ended.unwrap_or((message_traces.end, "under way when the run ended", false));
        let mut row = SummaryRow::new(service, outcome, self.began, end);
        row.error = is_failure.then(|| outcome.to_owned());
        row.links.extend(message_traces.link_to_messages(&self.part_of));
        // The trace of a long run omits steps, and this attribute says so if any fall within the task.
        row.attributes.extend(message_traces.gap_attribute(self.began, end));
        row
    }

    /// Returns the requests that one service, or any, sent during the task.
    fn request_rows(&self, message_traces: &MessageTraces<'_>, sender: Option<&str>) -> Vec<SummaryRow> {
        let Some(&trace) = message_traces.trace_index.get(&*self.part_of.key()) else { return Vec::new() };
        let until = self.ended.map_or(message_traces.end, |(at, ..)| at);
        let is_task_request = |index: &SpanIndex| {
            let span = message_traces.span(*index);
            let is_in_time = self.began <= span.start && span.start < until;
            span.kind == Kind::Producer
                && is_in_time
                && sender.is_none_or(|sender| message_traces.service(span) == sender)
        };
        let messages =
            (0..message_traces.traces[trace].spans.len()).map(|index| (trace, index)).filter(is_task_request);
        let excluded_receiver = None;
        // There is one exchange for each receiver and kind of request, so repeated requests share a row.
        let rows = message_traces
            .exchanges(messages, excluded_receiver)
            .into_iter()
            .map(|exchange| exchange.row.truncated_at(until));
        rows.collect()
    }
}
