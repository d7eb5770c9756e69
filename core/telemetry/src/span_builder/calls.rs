//! The part of [`SpanBuilder`] that handles the steps of clients. A call and all its retries share one trace.
//!
//! The algorithm's [`Narrator`] names the request and its outcome. Each call is also listed in
//! `summary_input`, from which its summary trace is built when the run ends. That second trace only links to
//! the call's messages, whereas the one built here contains them.
use synod_protocol::{Answer, Caller, Node, PacketId};

use super::{BuildSpansError, SpanBuilder, SpanIndex};
use crate::{
    attribute::{Attribute, key},
    narrator::{RootOwner, TraceKey},
};

/// The spans of all clients belong to one OpenTelemetry service.
const CLIENTS_SERVICE: RootOwner = RootOwner::Clients;

impl<N: Node> SpanBuilder<'_, N> {
    /// Begins the span of a request to the node `caller.via`. The first attempt also begins the call's trace.
    pub(super) fn on_called(&mut self, packet: PacketId, caller: Caller, request: &N::Request) {
        let call = TraceKey::call(caller.client, caller.number);
        let mut request_attributes = Attribute::fields_under("request", request);
        let trace = self.traces.find(&call).unwrap_or_else(|| {
            let title = format!("{} {}", self.narrator.request_title(request), call.key());
            let trace = self.find_or_begin_trace(call.clone().titled(title));
            let root = self.traces.span_mut(SpanIndex::root_of(trace));
            root.attributes.push(Attribute::new(key::CLIENT, caller.client.to_string()));
            root.attributes.extend(request_attributes.iter().cloned());
            self.summary_input.calls.push((call.key().into_owned(), trace));
            trace
        });
        let root = self.traces.id(SpanIndex::root_of(trace));
        request_attributes.push(self.receiver_attribute(caller.via));
        self.begin_packet_span(
            packet,
            trace,
            CLIENTS_SERVICE,
            "request".to_owned(),
            root,
            request_attributes,
        );
    }

    /// Ends the span of an answer's packet, and adds a span for the client's step that receives it.
    pub(super) fn on_returned(
        &mut self,
        packet: PacketId,
        caller: Caller,
        answer: &Answer<N::Response>,
    ) -> Result<(), BuildSpansError> {
        self.on_arrived(packet, CLIENTS_SERVICE, "answer")?;
        let trace = self.find_or_begin_trace(TraceKey::call(caller.client, caller.number));
        self.record_response(trace, answer);
        Ok(())
    }

    /// Records a response in the trace with this index. A result ends the trace, whereas a redirect leaves it
    /// open for the retry.
    pub(super) fn record_response(&mut self, trace: usize, answer: &Answer<N::Response>) {
        match answer {
            Answer::Done(response) => {
                self.add_root_event(trace, "returned", Attribute::fields_under("response", response));
                self.traces.end(trace, self.narrator.outcome(response));
            }
            Answer::Elsewhere(hint) => {
                self.add_root_event(trace, "redirected", Attribute::fields_under("hint", hint));
            }
        }
    }

    pub(super) fn on_gave_up(&mut self, caller: Caller) {
        let trace = self.find_or_begin_trace(TraceKey::call(caller.client, caller.number));
        self.add_root_event(trace, "gave_up", Vec::new());
        let why = "the client gave up: whether the call took effect is not known";
        let outcome = "unknown";
        self.traces.fail(trace, outcome, why.to_owned());
    }
}
