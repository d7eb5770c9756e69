//! OTLP to a receiver that runs, over gRPC or HTTP: a Jaeger or any collector.
//!
//! Blocking: a runtime of one thread runs inside, so it is not for callers that run in one themselves.
//! Nothing is lost in silence: what the receiver rejects is counted, and what it does not take at all is an error that
//! says how much it has taken.
use std::time::{Duration, Instant, SystemTime};

use opentelemetry_proto::tonic::collector::trace::v1::{
    ExportTraceServiceRequest, ExportTraceServiceResponse,
};
use synod_protocol::Time;
use thiserror::Error;
use tokio::{
    runtime::{Builder, Runtime},
    time::{sleep, timeout},
};
use tonic::Code;

use crate::{
    ids::ExportIds,
    otlp,
    span::{Epoch, Spans, TraceId},
};

mod backoff;
pub use backoff::Backoff;
pub(crate) mod connection;
mod environment;
mod over_grpc;
mod over_http;
mod refusal;
mod target;
#[cfg(feature = "nodes")]
pub(crate) use target::unescaped;
pub use target::{Protocol, Target, TargetError};
#[cfg(feature = "tls")]
mod tls;

use backoff::jittered;
use connection::Connection;
use refusal::{Refusal, told};

/// As protobuf. Receivers take 4 MiB as a rule.
const REQUEST_BYTES: usize = 2 << 20;

/// A receiver may say as many different things of the spans that it takes. What it says after that is not kept.
const MOST_WARNINGS: usize = 10;

/// The kind of data in a request. The answers to both kinds have the same form.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Signal {
    Traces,
    #[cfg(feature = "nodes")]
    Metrics,
}

impl Signal {
    #[cfg(feature = "nodes")]
    pub(crate) fn name(self) -> &'static str {
        if self == Signal::Traces { "spans" } else { "metrics" }
    }

    fn grpc_method(self) -> &'static str {
        match self {
            Signal::Traces => "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
            #[cfg(feature = "nodes")]
            Signal::Metrics => "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export",
        }
    }
}

/// How long to wait for the other side.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Patience {
    /// Also the time for trying again as long as nobody there has ever answered.
    pub connect: Duration,
    /// For each attempt at a request.
    pub answer: Duration,
}

impl Default for Patience {
    fn default() -> Self {
        Patience { connect: Duration::from_secs(3), answer: Duration::from_secs(10) }
    }
}

/// Why a run did not arrive, or not all of it.
#[derive(Debug, Error)]
pub enum ExportError {
    /// The operator's fault.
    #[error("{endpoint:?} is not an OTLP endpoint: {why}; it looks like http://127.0.0.1:4317")]
    BadEndpoint { endpoint: String, why: String },
    /// May pass, once something listens there.
    #[error(
        "nothing takes OTLP over {} at {endpoint}: {why}; is Jaeger up, and is this its {} as a rule)?",
        way(.endpoint), port(.endpoint)
    )]
    Unreachable { endpoint: String, why: String },
    /// May pass.
    #[error(
        "{endpoint} gave no answer within {waited:?}, after {accepted} spans; is this its {} as a rule)?",
        port(.endpoint)
    )]
    NoAnswer { endpoint: String, waited: Duration, accepted: u64 },
    /// The receiver's, or the way to it. May pass.
    #[error("{endpoint} refused spans, after {accepted} accepted ones: {code:?}: {why}{}", elsewhere(.endpoint, *.code))]
    Refused { endpoint: String, code: Code, why: String, accepted: u64 },
    /// The receiver's fault: it accepted some spans and rejected others. Only [`Exporter::export`] returns this.
    #[error("{endpoint} accepted {accepted} spans and rejected {rejected}: {why}")]
    Rejected { endpoint: String, rejected: u64, why: String, accepted: u64 },
    /// Ours, or the machine's.
    #[error("the exporter cannot start: {0}")]
    Runtime(#[source] std::io::Error),
}

/// Over HTTP an endpoint has a path, and over gRPC it has none.
fn way(endpoint: &str) -> &'static str {
    if endpoint.trim_end_matches('/').matches('/').count() > 2 { "HTTP" } else { "gRPC" }
}

fn port(endpoint: &str) -> &'static str {
    if way(endpoint) == "HTTP" { "HTTP port (4318" } else { "gRPC port (4317" }
}

/// Who does not know what an export is may be somebody else.
fn elsewhere(endpoint: &str, code: Code) -> String {
    match code {
        Code::Unimplemented => format!("; is this its {} as a rule)?", port(endpoint)),
        _ => String::new(),
    }
}

/// What became of the spans of an export.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Delivery {
    /// The id of this export. The receiver finds its spans by it, because their resources have it as `synod.run`.
    pub run: String,
    pub accepted: u64,
    /// The spans that the receiver rejected, although it took the requests that they were in.
    pub rejected: u64,
    /// What the receiver said of it, each thing once.
    pub warnings: Vec<String>,
    /// Where the receiver has each change of leader.
    pub leaders: Vec<Change>,
}

/// A change of leader, as the receiver has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// When it was over, in the time of the run.
    pub at: Time,
    /// `term 04: n4 leads after n1`.
    pub title: String,
    pub trace: TraceId,
}

/// A connection to a receiver.
#[derive(Debug)]
pub struct Exporter {
    target: Target,
    runtime: Runtime,
    connection: Connection,
    /// Whether the receiver has ever said anything.
    has_answered: bool,
    /// Those of the last export.
    ids: Option<ExportIds>,
}

impl Exporter {
    /// To `http://HOST:PORT`; the `http://` may be left out.
    ///
    /// # Errors
    /// [`ExportError::BadEndpoint`] and [`ExportError::Unreachable`].
    pub fn connect(endpoint: &str) -> Result<Exporter, ExportError> {
        Exporter::to(&Target::new(endpoint)?)
    }

    /// Is this an endpoint that [`Exporter::connect`] could try? Before a long run, not after it.
    ///
    /// # Errors
    /// [`ExportError::BadEndpoint`].
    pub fn check(endpoint: &str) -> Result<(), ExportError> {
        Target::new(endpoint).map(drop)
    }

    /// # Errors
    /// As of [`Exporter::connect`].
    pub fn connect_within(endpoint: &str, patience: Patience) -> Result<Exporter, ExportError> {
        Exporter::to(&Target { patience, ..Target::new(endpoint)? })
    }

    /// # Errors
    /// [`ExportError::Unreachable`].
    pub fn to(target: &Target) -> Result<Exporter, ExportError> {
        let runtime = Builder::new_current_thread().enable_all().build().map_err(ExportError::Runtime)?;
        let connection = Connection::new(target);
        let mut exporter =
            Exporter { target: target.clone(), runtime, connection, has_answered: false, ids: None };
        exporter.open().map_err(|why| ExportError::Unreachable { endpoint: target.endpoint(), why })?;
        Ok(exporter)
    }

    /// Connects. A receiver that is just starting refuses that at first, so it is tried again for a moment.
    fn open(&mut self) -> Result<(), String> {
        let patience = self.target.patience.connect;
        let mut waited = Duration::ZERO;
        for attempt in 1.. {
            let opening = async { timeout(patience, self.connection.open()).await };
            let refusal = match self.runtime.block_on(opening) {
                Ok(Ok(())) => return Ok(()),
                Ok(Err(refusal)) => refusal,
                Err(_) => return Err(format!("it took longer than {patience:?}")),
            };
            match self.wait(&refusal, attempt, waited, Duration::MAX) {
                Some(wait) => waited += wait,
                None => return Err(refusal.why),
            }
        }
        unreachable!("the waits come to an end")
    }

    /// As [`deliver`](Exporter::deliver), for callers who want all or an error: the number of spans that the receiver accepted is that
    /// of all spans.
    ///
    /// # Errors
    /// Any but [`ExportError::BadEndpoint`].
    pub fn export(&mut self, spans: &Spans, ends: SystemTime) -> Result<u64, ExportError> {
        let Delivery { accepted, rejected, warnings, .. } = self.deliver(spans, ends)?;
        if rejected == 0 {
            return Ok(accepted);
        }
        let (endpoint, why) = (self.target.endpoint(), warnings.join("; "));
        Err(ExportError::Rejected { endpoint, rejected, why, accepted })
    }

    /// Sends all spans, so that the run ends at that moment: Jaeger's search looks at recent times only. A receiver that is busy is
    /// asked again ([`Backoff`]).
    ///
    /// The ids are this export's own, and not those of the run: Jaeger would put two exports of one run into the same traces.
    ///
    /// # Errors
    /// The receiver did not take a request.
    pub fn deliver(&mut self, spans: &Spans, ends: SystemTime) -> Result<Delivery, ExportError> {
        let ids = ExportIds::new();
        self.ids = Some(ids);
        let change = |(trace, at, title): (TraceId, Time, &str)| Change {
            at,
            title: title.to_owned(),
            trace: ids.trace(trace),
        };
        let leaders = spans.leaders().map(change).collect();
        let mut delivery = Delivery { run: ids.to_string(), leaders, ..Delivery::default() };
        for request in otlp::requests(spans, Epoch::ending_at(ends, spans), ids, REQUEST_BYTES) {
            let sent = count(&request);
            let partial = self.send(&request, delivery.accepted)?.partial_success.unwrap_or_default();
            let rejected = sent.min(u64::try_from(partial.rejected_spans).unwrap_or(0));
            delivery.accepted += sent - rejected;
            delivery.rejected += rejected;
            // A receiver may also have something to say of spans that it took.
            let said = told(&partial.error_message);
            let is_new = !said.is_empty() && !delivery.warnings.contains(&said);
            if is_new && delivery.warnings.len() < MOST_WARNINGS {
                delivery.warnings.push(said);
            }
        }
        Ok(delivery)
    }

    /// Under which id the receiver has this trace of the run that was delivered last.
    pub fn trace(&self, trace: TraceId) -> Option<TraceId> {
        self.ids.map(|ids| ids.trace(trace))
    }

    /// Sends a request, again and again until the receiver takes it or trying again is of no use.
    fn send(
        &mut self,
        request: &ExportTraceServiceRequest,
        accepted: u64,
    ) -> Result<ExportTraceServiceResponse, ExportError> {
        let (began, patience) = (Instant::now(), self.target.patience.answer);
        let mut waited = Duration::ZERO;
        for attempt in 1.. {
            let patience_now = patience.min(self.left(began));
            let sending = async { timeout(patience_now, self.connection.send(request)).await };
            let refusal = match self.runtime.block_on(sending) {
                Ok(Ok(answer)) => {
                    self.has_answered = true;
                    return Ok(answer);
                }
                Ok(Err(refusal)) => refusal,
                // A receiver that is silent for so long is no collector, or another request would not help it.
                Err(_) => {
                    let endpoint = self.target.endpoint();
                    return Err(ExportError::NoAnswer { endpoint, waited: patience, accepted });
                }
            };
            self.has_answered |= !refusal.is_silence;
            if let Some(wait) = self.wait(&refusal, attempt, waited, self.left(began)) {
                waited += wait;
                continue;
            }
            if !self.has_answered {
                let endpoint = self.target.endpoint();
                return Err(ExportError::Unreachable { endpoint, why: refusal.why });
            }
            let Refusal { code, why, may_pass, retry_after, .. } = refusal;
            let why = match (retry_after.filter(|asked| !asked.is_zero()), attempt) {
                (Some(asked), 1) if may_pass => format!("{why} (it asks to be left alone for {asked:?})"),
                (_, 1) => why,
                _ => format!("{why} (after {attempt} attempts)"),
            };
            return Err(ExportError::Refused { endpoint: self.target.endpoint(), code, why, accepted });
        }
        unreachable!("the waits come to an end")
    }

    /// How much time there is for a request that was first sent at this moment.
    fn left(&self, began: Instant) -> Duration {
        let Target { patience, backoff, limit, .. } = &self.target;
        // Otherwise a receiver that takes its time to refuse could be asked for minutes.
        let limit = limit.unwrap_or(patience.answer.saturating_add(backoff.in_all));
        limit.saturating_sub(began.elapsed())
    }

    /// Waits before the next attempt, and returns for how long. `None`: there is none.
    fn wait(&self, refusal: &Refusal, attempt: u32, waited: Duration, left: Duration) -> Option<Duration> {
        let Target { patience, mut backoff, .. } = self.target;
        if refusal.is_silence && !self.has_answered {
            // Perhaps there is no collector at all.
            backoff.in_all = backoff.in_all.min(patience.connect);
        }
        // Who has answered before can be reached, even if the way there is gone for a moment.
        let may_pass = refusal.may_pass || refusal.is_silence && self.has_answered;
        let asked = refusal.retry_after;
        let wait = backoff.wait(attempt, waited, asked).filter(|wait| may_pass && *wait <= left)?;
        // Not sooner than the receiver asks for.
        let pause = jittered(wait).max(asked.unwrap_or_default());
        self.runtime.block_on(async { sleep(pause).await });
        Some(wait)
    }
}

fn count(request: &ExportTraceServiceRequest) -> u64 {
    let scopes = request.resource_spans.iter().flat_map(|resource| &resource.scope_spans);
    scopes.map(|scope| scope.spans.len() as u64).sum()
}
