//! Exports the spans of a run to Jaeger or any other OTLP collector, over gRPC or HTTP.
//!
//! An [`Exporter`] blocks on a tokio runtime of its own, so call it outside of async code. An export loses no
//! span silently: it counts the spans that the collector rejects, and an error says how many spans arrived
//! before it.
//!
//! A request stays below 1 MiB, so a span may lose events or links. Retries last up to 30 s, or three seconds
//! if the endpoint has never answered.
use std::time::{Duration, Instant, SystemTime};

use opentelemetry_proto::tonic::collector::trace::v1::ExportTracePartialSuccess;
use synod_protocol::Time;
use thiserror::Error;
use tonic::Code;

use crate::{
    ids::ExportIds,
    otlp,
    span::{Epoch, Spans, TraceId},
};

pub(crate) mod backoff;
pub use backoff::Backoff;
pub(crate) mod client;
mod environment;
pub(crate) mod sdk_variables;
mod over_grpc;
mod over_http;
pub(crate) mod failure;
mod target;
pub use target::{Protocol, Target, TargetError};
#[cfg(feature = "tls")]
mod tls;

use backoff::jittered;
use client::{Client, Payload};
use failure::{FailedAttempt, printable};

/// An export keeps at most this many different warnings of the collector.
pub(crate) const MAX_WARNINGS: usize = 10;

/// The timeouts of an exporter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timeouts {
    /// The timeout for connecting. It also limits the retries while the endpoint has never answered.
    pub connect: Duration,
    /// The timeout for each attempt at a request.
    pub answer: Duration,
}

impl Default for Timeouts {
    fn default() -> Self {
        Timeouts { connect: Duration::from_secs(3), answer: Duration::from_secs(10) }
    }
}

/// Why a run did not arrive, or not all of it.
#[derive(Debug, Error)]
pub enum ExportError {
    /// The endpoint is invalid, and the operator has to correct it.
    #[error("{endpoint:?} is not an OTLP endpoint: {why}; expected one like http://127.0.0.1:4317")]
    BadEndpoint {
        /// The text that was taken for a URL.
        endpoint: String,
        /// The part of it that is wrong.
        why: String,
    },
    /// The endpoint has never answered. A retry may succeed once a collector listens there.
    #[error(
        "nothing accepts OTLP over {} at {endpoint}: {why}; is Jaeger up, and is this its {} by default)?",
        protocol_name(.endpoint), default_port_phrase(.endpoint)
    )]
    Unreachable {
        /// The collector's URL.
        endpoint: String,
        /// The error of the connection.
        why: String,
    },
    /// A request timed out. A retry may succeed.
    #[error(
        "{endpoint} gave no answer within {waited:?}, after {accepted} spans; is this its {} by default)?",
        default_port_phrase(.endpoint)
    )]
    NoAnswer {
        /// The collector's URL.
        endpoint: String,
        /// The time limit that has passed.
        waited: Duration,
        /// The spans of earlier requests. Those of this one may have arrived too.
        accepted: u64,
    },
    /// The collector or a proxy refused a request. `code` says whether a retry may succeed.
    #[error("{endpoint} refused spans, after {accepted} accepted ones: {code:?}: {why}{}", port_hint(.endpoint, *.code))]
    Refused {
        /// The collector's URL.
        endpoint: String,
        /// The status in gRPC's terms, also for an export over HTTP.
        code: Code,
        /// The reason of the last attempt.
        why: String,
        /// The spans of earlier requests, which stay at the collector.
        accepted: u64,
    },
    /// The operating system refused a thread or another resource.
    #[error("the exporter cannot start: {0}")]
    Runtime(#[source] std::io::Error),
}

/// Returns the protocol's name. An HTTP endpoint has a path, and a gRPC endpoint has none.
fn protocol_name(endpoint: &str) -> &'static str {
    if endpoint.trim_end_matches('/').matches('/').count() > 2 { "HTTP" } else { "gRPC" }
}

/// Returns the middle of the question "is this its gRPC port (4317 by default)?", which several errors end
/// with.
fn default_port_phrase(endpoint: &str) -> &'static str {
    if protocol_name(endpoint) == "HTTP" { "HTTP port (4318" } else { "gRPC port (4317" }
}

/// A server that does not implement the export is probably not a collector, so the message suggests the usual
/// port.
fn port_hint(endpoint: &str, code: Code) -> String {
    match code {
        Code::Unimplemented => format!("; is this its {} by default)?", default_port_phrase(endpoint)),
        _ => String::new(),
    }
}

/// The result of an export.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Delivery {
    /// The id of this export. The collector finds its spans by it, because their resources have it as
    /// `synod.run`.
    pub run: String,
    /// The number of spans that the collector has acknowledged.
    pub accepted: u64,
    /// The spans that the collector rejected, although it took the requests that they were in.
    pub rejected: u64,
    /// The collector's warnings, without duplicates.
    pub warnings: Vec<String>,
    /// The trace of each change of leader.
    pub leaders: Vec<Change>,
}

/// A change of leader, with the id of its trace at the collector.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// The virtual time at which the new leader took over.
    pub at: Time,
    /// The trace's title: `term 04: n4 leads after n1`.
    pub title: String,
    /// The id in this export, which differs from that in the run's files.
    pub trace: TraceId,
}

/// A blocking OTLP exporter for the spans of recorded runs.
#[derive(Debug)]
pub struct Exporter {
    target: Target,
    client: Client,
    /// Whether the collector has ever answered.
    has_answered: bool,
    /// The mapping from a run's ids to those of the last export.
    ids: Option<ExportIds>,
}

impl Exporter {
    /// Connects to `http://HOST:PORT`; the `http://` may be left out.
    ///
    /// # Errors
    /// [`ExportError::BadEndpoint`] and [`ExportError::Unreachable`].
    pub fn connect(endpoint: &str) -> Result<Exporter, ExportError> {
        Exporter::to(&Target::new(endpoint)?)
    }

    /// Connects to a collector with all settings of a [`Target`].
    ///
    /// # Errors
    /// [`ExportError::Unreachable`].
    pub fn to(target: &Target) -> Result<Exporter, ExportError> {
        let client = Client::new(target).map_err(ExportError::Runtime)?;
        let mut exporter = Exporter { target: target.clone(), client, has_answered: false, ids: None };
        exporter.open().map_err(|why| ExportError::Unreachable { endpoint: target.endpoint(), why })?;
        Ok(exporter)
    }

    /// Connects, and retries for a moment, because a collector that is starting refuses connections.
    fn open(&mut self) -> Result<(), String> {
        let connect_timeout = self.target.patience.connect;
        let mut waited = Duration::ZERO;
        for attempt in 1.. {
            let failure = match self.client.connect(connect_timeout) {
                Some(Ok(())) => return Ok(()),
                Some(Err(failure)) => failure,
                None => return Err(format!("it took longer than {connect_timeout:?}")),
            };
            match self.back_off(&failure, attempt, waited, Duration::MAX) {
                Some(wait) => waited += wait,
                None => return Err(failure.why),
            }
        }
        unreachable!("the waits come to an end")
    }

    /// Sends all spans, so that the run ends at `run_ends_at`: Jaeger's search looks at recent times only. A
    /// collector that is busy is asked again ([`Backoff`]).
    ///
    /// The ids are this export's own, and not those of the run: Jaeger would put two exports of one run into
    /// the same traces.
    ///
    /// # Errors
    /// The collector did not take a request.
    pub fn deliver(&mut self, spans: &Spans, run_ends_at: SystemTime) -> Result<Delivery, ExportError> {
        let ids = ExportIds::new();
        self.ids = Some(ids);
        let leader_change = |(trace, at, title): (TraceId, Time, &str)| Change {
            at,
            title: title.to_owned(),
            trace: ids.trace(trace),
        };
        let leaders = spans.leaders().map(leader_change).collect();
        let mut delivery = Delivery { run: ids.to_string(), leaders, ..Delivery::default() };

        // The epoch converts the run's virtual times to wall-clock times.
        let epoch = Epoch::ending_at(run_ends_at, spans);
        for batch in otlp::batches(spans, ids, self.target.max_request_bytes(), &self.target.run) {
            let sent = batch.spans.len() as u64;
            let payload = || Payload::Spans(&batch.resource, batch.span_data(epoch, ids));
            let partial_success = self.send(&payload, delivery.accepted)?;
            let rejected = sent.min(u64::try_from(partial_success.rejected_spans).unwrap_or(0));
            delivery.accepted += sent - rejected;
            delivery.rejected += rejected;

            // A collector may also warn about spans that it accepted.
            let reason = printable(&partial_success.error_message);
            let is_new = !reason.is_empty() && !delivery.warnings.contains(&reason);
            if is_new && delivery.warnings.len() < MAX_WARNINGS {
                delivery.warnings.push(reason);
            }
        }
        Ok(delivery)
    }

    /// Returns the id that a trace of the last exported run has at the collector.
    pub fn trace(&self, trace: TraceId) -> Option<TraceId> {
        self.ids.map(|ids| ids.trace(trace))
    }

    /// Sends a request, and retries until the collector takes it or a retry cannot help. Each attempt
    /// consumes a payload.
    pub(crate) fn send<'a>(
        &mut self,
        payload: &dyn Fn() -> Payload<'a>,
        accepted: u64,
    ) -> Result<ExportTracePartialSuccess, ExportError> {
        let began = Instant::now();
        let request_timeout = self.target.patience.answer;
        let mut waited = Duration::ZERO;
        for attempt in 1.. {
            let attempt_timeout = request_timeout.min(self.target.time_left(began));
            let failure = match self.client.send(payload(), attempt_timeout) {
                Some(Ok(answer)) => {
                    self.has_answered = true;
                    return Ok(answer);
                }
                Some(Err(failure)) => failure,
                // A server that stays silent this long is not a collector, or would not be helped by a retry.
                None => {
                    let endpoint = self.target.endpoint();
                    return Err(ExportError::NoAnswer { endpoint, waited: request_timeout, accepted });
                }
            };

            // A refusal counts as an answer, unlike a failed connection.
            self.has_answered |= !failure.is_unanswered;
            if let Some(wait) = self.back_off(&failure, attempt, waited, self.target.time_left(began)) {
                waited += wait;
                continue;
            }

            if !self.has_answered {
                let endpoint = self.target.endpoint();
                return Err(ExportError::Unreachable { endpoint, why: failure.why });
            }
            let FailedAttempt { code, why, is_retryable, retry_after, .. } = failure;
            let why = match (retry_after.filter(|requested_delay| !requested_delay.is_zero()), attempt) {
                (Some(requested_delay), 1) if is_retryable => {
                    format!("{why} (it asks for a retry after {requested_delay:?})")
                }
                (_, 1) => why,
                _ => format!("{why} (after {attempt} attempts)"),
            };
            return Err(ExportError::Refused { endpoint: self.target.endpoint(), code, why, accepted });
        }
        unreachable!("the waits come to an end")
    }

    /// Sleeps before the next attempt, and returns the delay. Returns `None` if no attempt is left.
    fn back_off(
        &self,
        failure: &FailedAttempt,
        attempt: u32,
        waited: Duration,
        time_left: Duration,
    ) -> Option<Duration> {
        let Target { patience: timeouts, mut backoff, .. } = self.target;
        if failure.is_unanswered && !self.has_answered {
            // Perhaps there is no collector at all, so the total time of all retries is cut to the connect
            // timeout.
            backoff.in_all = backoff.in_all.min(timeouts.connect);
        }
        // A collector that has answered before will probably be reachable again.
        let is_retryable = failure.is_retryable || failure.is_unanswered && self.has_answered;
        let requested_delay = failure.retry_after;
        let wait = backoff
            .wait(attempt, waited, requested_delay)
            .filter(|wait| is_retryable && *wait <= time_left)?;
        // The jitter must not undercut the delay that the collector asked for.
        let pause = jittered(wait).max(requested_delay.unwrap_or_default());
        self.client.sleep(pause);
        Some(wait)
    }
}
