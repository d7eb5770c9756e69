//! The span of each attempt that a client makes at this node.
//!
//! The algorithm's steps give the span its name and its outcome. Its length and its status are those of the
//! RPC, which may end before the algorithm answers, or long after a redirect if the server forwards the call.
//! A request that comes from no RPC ends with the algorithm's answer.
use std::collections::HashMap;

use synod_protocol::{
    Caller, NodeId,
    served::{Rpc, RpcEvent},
};

use super::{
    Context, Event, FastHasher, Headers, Kind, MAX_EVENTS, MAX_OUTCOME_WAIT_NANOS, NO_OUTCOME, OpenRoot,
    OpenSpans, Service, SpanHeader, SpanScope, TraceKind, TraceName, inheritable_headers, trace_id,
};
use crate::{
    attribute::key,
    ids::mix,
    real::outages::{Attempt, Ending, Outage},
};

pub(super) struct Calls {
    /// The sampled calls whose spans are not written yet, by the id of their RPC.
    pub(super) open: HashMap<u64, Call, FastHasher>,
    /// The algorithm's next request comes from this RPC.
    next_rpc: Option<Rpc>,
    /// The requests without an RPC get keys from here downwards.
    next_own_key: u64,
}

pub(super) struct Call {
    /// The algorithm knows the call by this name, if it has seen it.
    id: Option<TraceName>,
    rpc: Option<Rpc>,
    scope: SpanScope,
    /// The client's span.
    parent: Option<u64>,
    name: String,
    start: u64,
    pub(super) events: Vec<Event>,
    pub(super) answering_step: Option<Context>,
    progress: Progress,
}

#[derive(Clone, Copy)]
enum Progress {
    /// The server has not passed the request to the algorithm.
    NotDelivered,
    Waiting,
    /// The narrator names the outcome.
    Answered(&'static str),
    Redirected(Option<NodeId>),
    Forwarded(NodeId),
}

impl Calls {
    pub(super) fn new(hasher: FastHasher) -> Calls {
        Calls { open: HashMap::with_hasher(hasher), next_rpc: None, next_own_key: u64::MAX }
    }
}

impl Call {
    /// Returns the outcome, the words for it in the span's name, and whether it is an error. `code` is gRPC's
    /// status.
    fn ending(&self, code: Option<&str>) -> (&'static str, String, bool) {
        // A span without a status ends with the algorithm's answer, or else because the node shuts down.
        let is_answered = matches!(self.progress, Progress::Answered(_) | Progress::Redirected(_));
        let is_ok = code.map_or(is_answered, |code| code == "OK");
        let has_timed_out =
            code.map_or(!is_answered, |code| ["DEADLINE_EXCEEDED", "CANCELLED"].contains(&code));
        match self.progress {
            Progress::Answered("done") if is_ok => ("done", String::new(), false),
            Progress::Answered(outcome) if is_ok => (outcome, outcome.to_owned(), false),
            Progress::Forwarded(to) if is_ok => ("forwarded", format!("forwarded to {to}"), false),
            Progress::Forwarded(to) if has_timed_out => (NO_OUTCOME, format!("no answer from {to}"), true),
            Progress::Forwarded(to) => ("failed", format!("forwarded to {to}, and failed"), true),
            Progress::NotDelivered if is_ok => ("done", String::new(), false),
            _ if has_timed_out => (NO_OUTCOME, "no answer".to_owned(), true),
            Progress::Redirected(Some(to)) => ("elsewhere", format!("sends the client to {to}"), false),
            Progress::Redirected(None) => ("elsewhere", "knows no leader".to_owned(), true),
            Progress::NotDelivered | Progress::Answered(_) => ("refused", "refused".to_owned(), true),
            Progress::Waiting => ("failed", "failed".to_owned(), true),
        }
    }
}

impl OpenSpans {
    /// Records what the server reports. For a forwarded RPC, this returns the parent of the next node's span.
    pub(in crate::real) fn record_rpc(
        &mut self,
        event: RpcEvent,
        parent: Option<Context>,
        headers: Option<Headers>,
    ) -> Option<Context> {
        let (RpcEvent::Delivered(rpc) | RpcEvent::Forwarded(rpc, _) | RpcEvent::Ended(rpc, ..)) = event;
        self.calls.next_rpc = None;
        if let RpcEvent::Delivered(_) = event {
            self.calls.next_rpc = Some(rpc);
            return None;
        }

        let mut call = match self.calls.open.remove(&rpc.id) {
            Some(call) => call,
            None => self.undelivered_call(rpc, parent?, headers)?,
        };
        match event {
            RpcEvent::Forwarded(_, to) => {
                call.progress = Progress::Forwarded(to);
                let context = call.scope.context;
                self.calls.open.insert(rpc.id, call);
                return Some(context);
            }
            RpcEvent::Ended(_, at, code) => self.write_call(call, self.epoch + at.0, Some(code)),
            RpcEvent::Delivered(_) => {}
        }
        None
    }

    /// An RPC that the algorithm never sees gets a span only if its client traces it. Under overload, spans
    /// of all refusals would add to the load.
    fn undelivered_call(&mut self, rpc: Rpc, parent: Context, headers: Option<Headers>) -> Option<Call> {
        if !self.rules.takes_trace_context {
            return None;
        }
        let scope = self.call_scope(parent.trace, Some(parent), headers);
        let name = rpc.method.rsplit('/').next().unwrap_or_default().to_lowercase();
        scope.context.is_sampled.then(|| self.new_call(Some(rpc), scope, Some(parent), name))
    }

    /// Opens the span of a call. Without a parent from the client, the trace id is a hash of the cluster and
    /// the call, so that retries at other nodes join the same trace.
    pub(in crate::real) fn begin_call(
        &mut self,
        caller: Caller,
        parent: Option<Context>,
        headers: Option<Headers>,
        name: &dyn Fn() -> String,
    ) -> Context {
        let parent = if self.rules.takes_trace_context { parent } else { None };
        let high = mix(mix(self.cluster_hash ^ u64::from(caller.client.0)) ^ caller.number);
        let trace = parent.map_or(trace_id(high, mix(high)), |parent| parent.trace);
        let scope = self.call_scope(trace, parent, headers);
        let context = scope.context;
        let id = TraceName::Call(caller.client, caller.number);
        let mut root = self.open_root(&scope, TraceKind::Call, String::new());

        let rpc = self.calls.next_rpc.take();
        if context.is_sampled {
            self.calls.next_own_key -= 1;
            let key = rpc.map_or(self.calls.next_own_key, |rpc| rpc.id);
            let call = self.new_call(rpc, scope, parent, name());
            let call = Call { id: Some(id.clone()), progress: Progress::Waiting, ..call };
            // One RPC may make several requests, as a change of members does.
            if let Some(earlier) = self.calls.open.insert(key, call) {
                self.write_call(earlier, self.now, None);
            }
            root.call = Some(key);
        }
        self.open_roots.insert(id, root);
        context
    }

    fn call_scope(&mut self, trace: u128, parent: Option<Context>, headers: Option<Headers>) -> SpanScope {
        // With parent-based sampling, the client's flag overrides the ratio.
        let is_sampled = match parent {
            Some(parent) if self.rules.is_parent_based => parent.is_sampled,
            _ => self.is_in_ratio(trace),
        };
        let headers = inheritable_headers(headers.map(|headers| headers.sanitized(&self.rules)));
        self.root(trace, is_sampled, headers)
    }

    fn new_call(&self, rpc: Option<Rpc>, scope: SpanScope, parent: Option<Context>, name: String) -> Call {
        Call {
            id: None,
            rpc,
            scope,
            parent: parent.map(|parent| parent.span),
            name,
            start: rpc.map_or(self.now, |rpc| self.epoch + rpc.began.0),
            events: Vec::new(),
            answering_step: None,
            progress: Progress::NotDelivered,
        }
    }

    pub(super) fn call_of(&mut self, caller: Caller) -> Option<&mut Call> {
        let key = self.open_roots.get(&TraceName::Call(caller.client, caller.number))?.call?;
        self.calls.open.get_mut(&key)
    }

    /// Puts the events of the step that received a call on the call's span.
    pub(in crate::real) fn set_call_events(&mut self, caller: Caller, mut events: Vec<Event>) {
        // These events include any that `record_milestone` has added in this step, so they replace the list.
        if let Some(call) = self.call_of(caller) {
            events.truncate(MAX_EVENTS);
            call.events = events;
        }
    }

    /// Records that the client has the algorithm's outcome, or else its redirect.
    pub(in crate::real) fn record_answer(
        &mut self,
        caller: Caller,
        answer: Result<&'static str, Option<NodeId>>,
    ) {
        let root = self.open_roots.remove(&TraceName::Call(caller.client, caller.number));
        let Some(OpenRoot { call: Some(key), .. }) = root else { return };
        let Some(call) = self.calls.open.get_mut(&key) else { return };
        call.progress = answer.map_or_else(Progress::Redirected, Progress::Answered);

        if call.rpc.is_none()
            && let Some(call) = self.calls.open.remove(&key)
        {
            self.write_call(call, self.now, None);
        }
    }

    /// Ends the requests without an RPC that have waited too long. At a shutdown, all calls end.
    pub(super) fn end_overdue_calls(&mut self, is_shutdown: bool) {
        let now = self.now;
        let is_over =
            |call: &Call| is_shutdown || call.rpc.is_none() && now - call.start >= MAX_OUTCOME_WAIT_NANOS;
        let over: Vec<_> = self.calls.open.extract_if(|_, call| is_over(call)).collect();
        for (_, call) in over {
            self.write_call(call, now, None);
        }
    }

    /// Returns the elections and failovers that a call has waited for up to the end of this attempt.
    fn outages_before(&mut self, call: &Call, end: u64, is_error: bool) -> Vec<Outage> {
        let ending = match call.progress {
            // The server has refused this attempt for a reason of its own.
            Progress::NotDelivered => return Vec::new(),
            Progress::Answered(_) => Ending::Answered,
            Progress::Forwarded(_) if !is_error => Ending::Forwarded,
            _ => Ending::Failed,
        };
        let waited = call.rpc.map_or(0, |rpc| rpc.waited.as_nanos() as u64);
        let call_start = call.start.saturating_sub(waited);

        let attempt = Attempt { span: call.scope.context, call_start, start: call.start, end, ending };
        let (elections, mut out) = self.elections();
        elections.outages.explain(attempt, &mut out)
    }

    fn write_call(&mut self, call: Call, end: u64, code: Option<&'static str>) {
        let (outcome, words, is_error) = call.ending(code);
        let context = call.scope.context;

        let outages = self.outages_before(&call, end, is_error);

        let name = if call.name.is_empty() { "call" } else { &call.name };
        let header = SpanHeader {
            service: Service::Clients,
            context,
            tracestate: call.scope.tracestate(),
            parent: call.parent,
            name: &[name, if words.is_empty() { "" } else { ": " }, &words],
            kind: Kind::Server,
            start: call.start,
            end,
        };
        self.batch.add(&header, |span| {
            if let Some(id) = &call.id {
                span.displayed(key::STORY, id);
            }
            span.text(key::OUTCOME, outcome);
            if let Some(rpc) = call.rpc {
                span.text("rpc.system.name", "grpc");
                span.text("rpc.method", rpc.method);
            }
            if let Some(code) = code {
                span.text("rpc.response.status_code", code);
            }
            for (at, name, attributes) in &call.events {
                span.event(*at, name, attributes);
            }

            if let Some(first) = outages.first() {
                span.text(key::CAUSE, &first.title);
            }
            for outage in &outages {
                span.link(outage.root);
            }
            if let Some(step) =
                call.answering_step.filter(|step| step.is_sampled && step.trace != context.trace)
            {
                span.link(step);
            }

            if is_error {
                span.text(
                    key::ERROR_TYPE,
                    code.filter(|code| *code != "DEADLINE_EXCEEDED").unwrap_or("timeout"),
                );
                span.error(&words);
            }
        });
    }
}
