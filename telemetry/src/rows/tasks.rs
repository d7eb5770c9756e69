//! The summary spans of work that outlasts one request and its reply: attempts at the parts of a job, and servers that join.
//!
//! Each [`RecordedTask`] becomes a [`Row`], a span of a summary trace, whose children are the task's requests in the [`MessageTraces`].
use synod_protocol::{NodeId, Time};

use super::{MessageTraces, Row, SpanIndex};
use crate::{
    attribute::key,
    narrator::{Story as TraceKey, title_without_values},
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
pub(super) fn summaries(recorded: &MessageTraces<'_>, algorithm: &str) -> Vec<Row> {
    let has_own_trace = |task: &&RecordedTask| !recorded.call_index.contains_key(&*task.part_of.key());
    let summary = |task: &RecordedTask| {
        let mut row = task.row(recorded, algorithm);
        row.name = format!("{}: {}", task.title, row.name);
        row.children = task.request_rows(recorded, None);
        row
    };
    recorded.summary_input.tasks.iter().filter(has_own_trace).map(summary).collect()
}

/// Returns a row for each task of a call, under the service of the node that ran it, with that node's requests as children.
pub(super) fn of_call(recorded: &MessageTraces<'_>, call: &str) -> Vec<Row> {
    let row = |task: &RecordedTask| {
        let service = recorded.summary_input.nodes.get(&task.node)?;
        let row = task.row(recorded, service).with_request_kind(title_without_values(&task.title));
        let mut row = row.with_attribute(key::TASK, task.title.clone());
        row.children = task.request_rows(recorded, Some(service));
        Some(row)
    };
    recorded.summary_input.tasks.iter().filter(|task| task.part_of.key() == call).filter_map(row).collect()
}

impl RecordedTask {
    fn row(&self, recorded: &MessageTraces<'_>, service: &str) -> Row {
        let (end, outcome, is_failure) =
            self.ended.unwrap_or((recorded.end, "under way when the run ended", false));
        let mut row = Row::new(service, outcome, self.began, end);
        row.error = is_failure.then(|| outcome.to_owned());
        row.links.extend(recorded.link_to_messages(&self.part_of));
        // The trace of a long run omits steps, and this attribute says so if any fall within the task.
        row.attributes.extend(recorded.gap_attribute(self.began, end));
        row
    }

    /// Returns the requests that one service, or any, sent during the task.
    fn request_rows(&self, recorded: &MessageTraces<'_>, sender: Option<&str>) -> Vec<Row> {
        let Some(&trace) = recorded.trace_index.get(&*self.part_of.key()) else { return Vec::new() };
        let until = self.ended.map_or(recorded.end, |(at, ..)| at);
        let is_task_request = |index: &SpanIndex| {
            let span = recorded.span(*index);
            let is_in_time = self.began <= span.start && span.start < until;
            span.kind == Kind::Producer
                && is_in_time
                && sender.is_none_or(|sender| recorded.service(span) == sender)
        };
        let messages =
            (0..recorded.traces[trace].spans.len()).map(|index| (trace, index)).filter(is_task_request);
        // There is one exchange for each receiver and kind of request, so repeated requests share a row.
        let rows =
            recorded.exchanges(messages, None).into_iter().map(|exchange| exchange.row.truncated_at(until));
        rows.collect()
    }
}
