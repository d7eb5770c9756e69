//! An algorithm for real nodes: the functions that `synod node` and `synod torture` need of it. Requests and
//! responses are JSON here.
//!
//! Real nodes are operating-system processes, as opposed to simulated ones. Spans are OpenTelemetry's, and
//! the algorithm's narrator names and groups them. `#[inline(never)]` lets a function be compiled once, in
//! the algorithm's optimised crate.
use std::env;

use serde_json::Value as Json;
use synod_protocol::{ClientCall, ClientId, Node, Step, Time, served::RpcEvent};
use synod_runtime_driver::{Context, Headers, Setup, Tracer, Unbooted};
use synod_simulator::{Draws, Site, from_json};
use synod_telemetry::real::{self as spans, NodeSpans, Rules};

use crate::{
    promise::History,
    simulated::{Simulated, to_json},
    subject::node_config_from_json,
};

/// A type-erased algorithm for real nodes.
#[derive(Clone, Copy, Debug)]
pub struct Real {
    /// Returns the settings for a cluster of this size.
    pub node: fn(u32) -> Json,
    /// The settings of simulated runs, whose limits are small enough that a short run reaches them.
    pub node_for_tests: fn(u32) -> Json,
    /// Prepares a node that has yet to read its log and boot, with validated settings, and with spans if they
    /// are wanted. OpenTelemetry's environment variables give the [`Rules`]: how the node treats a client's
    /// trace context, and how often it exports.
    pub unbooted: fn(&Json, Option<spans::Settings>) -> Box<dyn Unbooted>,
    /// Whether the nodes need keys to sign with.
    pub signs: bool,
    /// See [`Simulated::SAME_ON_ALL_NODES`].
    pub same_on_all_nodes: &'static str,
    /// Draws the `nth` request of a client from a seed.
    pub request: fn(u64, ClientId, u64) -> String,
    /// Converts a request that a user has typed to JSON. The error has examples.
    pub typed: fn(&str) -> Result<String, String>,
    /// Says whether a client that gets this response can make no further call.
    pub ends_session: fn(&str) -> bool,
    /// Says whether a response refuses its request.
    pub is_refusal: fn(&str) -> bool,
    /// Says whether a response leaves open if its call has taken effect.
    pub is_in_doubt: fn(&str) -> bool,
    /// Returns the name of the consistency guarantee.
    pub promise: fn() -> &'static str,
    /// Converts the calls of real clients into a history for the consistency checker.
    pub history: fn(&[Call]) -> Result<History, String>,
}

/// A call of a real client, with all its tries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    /// The client that made the call.
    pub client: ClientId,
    /// The sequence number of the call within the client's session.
    pub number: u64,
    /// The request as JSON.
    pub request: String,
    /// The time of the first try.
    pub called: Time,
    /// The time and the response, or `None` if the client gave up.
    pub returned: Option<(Time, String)>,
}

impl Real {
    /// Erases the type of an algorithm.
    pub const fn of<A: Simulated>() -> Real {
        Real {
            node: |nodes| to_json(&A::real_config(nodes)).unwrap_or_default(),
            node_for_tests: |nodes| to_json(&A::config(nodes)).unwrap_or_default(),
            unbooted: unbooted::<A>,
            signs: A::SIGNS,
            same_on_all_nodes: A::SAME_ON_ALL_NODES,
            request: request::<A>,
            typed: |text| Ok(serde_json::to_string(&A::parse_request(ClientId(1), text)?).unwrap_or_default()),
            ends_session: ends_session::<A>,
            is_refusal: |response| parse_json(response).is_ok_and(|response| A::is_refusal(&response)),
            is_in_doubt: |response| parse_json(response).is_ok_and(|response| A::is_in_doubt(&response)),
            promise: || A::promise().name(),
            history: history::<A>,
        }
    }
}

#[inline(never)]
pub(crate) fn unbooted<A: Simulated>(
    node_config: &Json,
    spans: Option<spans::Settings>,
) -> Box<dyn Unbooted> {
    // A deployment tells the runtime which settings may change, and when the node is ready. If the algorithm
    // declares none, that of its node type applies.
    let deployment = A::deployment().or(A::Node::default_deployment());

    let mut rules = Rules::from_environment(&|name| env::var(name).ok());
    // A user's state machine has no part in the texts of the algorithm that replicates it.
    rules.exports_texts |= A::IS_BUILT_IN || deployment.replica.is_some();
    let span_builder = spans.map(|spans| NodeSpans::new(spans, A::narrator()).with(rules));
    let tracer = span_builder.map(|span_builder| Box::new(SpanTracer(span_builder)) as _);
    // Fault injection prefers the leader, if there is one. A user's algorithm may be older than `HAS_LEADER`,
    // and have a leader without saying so.
    let has_leader = A::HAS_LEADER || !A::IS_BUILT_IN;
    let setup = Setup::<A::Node> {
        config: node_config_from_json::<A>(node_config),
        leads: if has_leader { A::is_fault_target } else { |_| false },
        tracer,
    };

    // Both calls erase the node's type. Synod's own algorithms get the compact encoding, and a user's gets
    // the one with field names.
    if A::IS_BUILT_IN { setup.deployed_compactly(deployment) } else { setup.deployed(deployment) }
}

#[inline(never)]
pub(crate) fn request<A: Simulated>(seed: u64, client: ClientId, nth: u64) -> String {
    let mut rng_of_call = Draws::new(seed, Site::Workload, client.0.into(), nth);
    let request = A::request(client, nth, &mut rng_of_call);
    serde_json::to_string(&request).unwrap_or_default()
}

#[inline(never)]
pub(crate) fn ends_session<A: Simulated>(response: &str) -> bool {
    parse_json(response).is_ok_and(|response| A::ends_session(&response))
}

fn parse_json<T: serde::de::DeserializeOwned>(json: &str) -> Result<T, String> {
    serde_json::from_str(json).and_then(|value| from_json(&value)).map_err(|error| format!("{json}: {error}"))
}

fn history<A: Simulated>(calls: &[Call]) -> Result<History, String> {
    let mut parsed = Vec::with_capacity(calls.len());
    for &Call { client, number, ref request, called, ref returned } in calls {
        let returned = returned
            .as_ref()
            .map(|(at, response)| parse_json(response).map(|response| (*at, response)))
            .transpose()?;
        parsed.push(ClientCall::<A::Node> {
            client,
            number,
            request: parse_json(request)?,
            called,
            returned,
            // A real client cannot know whether an unanswered call reached a node, so every call may have
            // taken effect.
            reached: true,
        });
    }
    let consistency_guarantee = A::promise();
    consistency_guarantee.history(&parsed)
}

/// Connects the runtime to the span builder, since neither depends on the other.
struct SpanTracer<N>(NodeSpans<N>);

/// Converts a trace context to the span builder's type. The context itself carries only W3C's `traceparent`.
/// The process caches the span's other headers: W3C's `tracestate` and `baggage`, and a note from the
/// sender's tracer to the receiver's.
fn for_spans(parent: Option<Context>) -> (Option<spans::Context>, Option<spans::Headers>) {
    let Some(context @ Context { trace, span, is_sampled }) = parent else { return (None, None) };
    let headers = context.headers().map(|Headers { tracestate, baggage, note }| spans::Headers {
        tracestate,
        baggage,
        note,
    });
    (Some(spans::Context { trace, span, is_sampled }), headers)
}

impl<N: Node> Tracer<N> for SpanTracer<N> {
    fn step(&mut self, step: &Step<'_, N>, parent: Option<Context>) -> Option<Context> {
        let (parent, headers) = for_spans(parent);
        let (spans::Context { trace, span, is_sampled }, headers) = self.0.step(step, parent, headers)?;
        let context = Context { trace, span, is_sampled };
        if let Some(spans::Headers { tracestate, baggage, note }) = headers {
            context.set_headers(Headers { tracestate, baggage, note });
        }
        Some(context)
    }

    fn trace_rpc(&mut self, now: Time, event: RpcEvent, parent: Option<Context>) -> Option<Context> {
        let (parent, headers) = for_spans(parent);
        let spans::Context { trace, span, is_sampled } = self.0.record_rpc(now, event, parent, headers)?;
        Some(Context { trace, span, is_sampled })
    }

    fn set_wall_clock(&mut self, at_boot: Time) {
        self.0.set_wall_clock(at_boot);
    }

    fn flush(&mut self, now: Time) {
        self.0.flush(now);
    }
}
