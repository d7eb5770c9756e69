//! Expands the `drain` of a queue to a dequeue for each value that it took, and a last one that finds the
//! queue empty.
use super::{
    edn::{Edn, Reader},
    recorder::Clients,
};
use crate::{HistoryBuilder, HistoryError, Operation, Output, Return, Value};

pub(super) fn is_drain(name: &str) -> bool {
    name.eq_ignore_ascii_case("drain")
}

/// Returns the values in the response of a drain.
pub(super) fn values_of_response(line: usize, response: &Edn) -> Result<Vec<Value>, HistoryError> {
    let values = match response {
        Edn::Nil => Some(Vec::new()),
        list => list.elements().and_then(|elements| elements.iter().map(Edn::value).collect()),
    };
    let reason = "the value of a `drain` is the list of what it took, such as [1 2]; one value is taken by a `dequeue`";
    values.ok_or_else(|| HistoryError::NoOperation { line, reason: reason.to_owned() })
}

pub(super) fn unfinished(line: usize) -> HistoryError {
    let reason = "this `drain` did not end, and may have taken any number of values; record each `dequeue`, or if its status \
        means success, define that with `synod lin --outcome`";
    HistoryError::Log { line, reason: reason.to_owned() }
}

/// Returns the values that a drain took, for formats whose reader parses a drain as one dequeue.
pub(super) fn values_of_operation(line: usize, drain: &Operation) -> Result<Vec<Value>, HistoryError> {
    match &drain.returned.as_ref().ok_or_else(|| unfinished(line))?.output {
        Output::Array(values) => Ok(values.clone()),
        Output::Value(cell) => {
            // Python writes the strings of a list in single quotes.
            let text = cell.characters();
            let text = if text.starts_with("['") { text.replace('\'', "\"") } else { text };
            values_of_response(
                line,
                &Reader::new(&text).moved_to(&text, line).next_form()?.unwrap_or(Edn::Nil),
            )
        }
        Output::Null | Output::Bool(_) => Ok(Vec::new()),
    }
}

impl HistoryBuilder {
    /// Adds the dequeues of a drain. If its call and return have the same time, they all belong to its
    /// client, which keeps their order. Otherwise their times are unknown, so each gets a client of its own.
    pub(super) fn push_drain(
        &mut self,
        line: usize,
        drain: &Operation,
        values: Vec<Value>,
        clients: &mut Clients,
    ) -> Result<(), HistoryError> {
        let at = drain.returned.as_ref().ok_or_else(|| unfinished(line))?.at;
        if at > drain.call && !values.is_empty() {
            self.note_overlapped_drain();
        }

        // The final `None` is the dequeue that finds the queue empty.
        for found in values.into_iter().map(Some).chain([None]) {
            let client =
                if at == drain.call || found.is_none() { drain.client } else { clients.beside(drain.client) };
            let returned = Some(Return { at, output: found.into() });
            let dequeue = Operation {
                client,
                key: drain.key.clone(),
                op: drain.op.clone(),
                call: drain.call,
                returned,
            };
            self.push_of(line, dequeue, clients)?;
        }
        Ok(())
    }
}
