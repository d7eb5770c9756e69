//! A [`SignalSender`] sends one signal of a real node, spans or metrics, to the collector. It retries as OTLP
//! specifies, and logs what the collector refuses.
//!
//! A batch is retried up to six times, and is dropped if its waits would exceed 30 s. A retry after a lost
//! answer may duplicate spans. A node that shuts down sends its queue for at most a second.
use std::{
    collections::HashMap,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use opentelemetry_proto::tonic::collector::metrics::v1::ExportMetricsServiceRequest;
use tonic::Code;

use crate::live::{
    ExportError, MAX_WARNINGS, Target,
    backoff::jittered,
    client::{Client, EncodedSpans, Payload},
    failure::{FailedAttempt, printable},
};

/// A sender that waits for its next attempt notices a shutdown within this time.
const POLL: Duration = Duration::from_millis(20);
/// A longer `Retry-After` or `RetryInfo` is cut to this, so that one wrong answer does not end the export for
/// good.
const MAX_THROTTLE: Duration = Duration::from_secs(3_600);
/// Within this time, a sender repeats no line, and logs at most [`MAX_WARNINGS`].
const LOG_WINDOW: Duration = Duration::from_secs(60);

/// A collector that has never taken metrics gets one export in this many, which is one a minute by default.
const EXPORTS_PER_PROBE: u64 = 12;

/// Writes a line to the node's log. The threads of both signals share this function.
pub(super) type Log = Arc<Mutex<dyn Fn(&str) + Send>>;

pub(super) struct SignalSender {
    client: Client,
    /// The collector's endpoint, with the timeouts and the backoff for requests to it.
    target: Target,
    /// The log calls the signal by this name.
    signal: &'static str,
    log: Log,
    /// The recent lines of the log, and when each was written.
    logged: HashMap<String, Instant>,
    is_failing: bool,
    /// The collector has asked for no request before this moment.
    throttled_until: Instant,
    has_accepted: bool,
    /// The number of exports since the collector said that it does not support this signal, if it has never
    /// accepted one. For example, Jaeger takes no metrics.
    exports_since_unsupported: Option<u64>,
}

impl SignalSender {
    pub(super) fn new(target: Target, signal: &'static str, log: Log) -> Result<SignalSender, ExportError> {
        Ok(SignalSender {
            client: Client::new(&target).map_err(ExportError::Runtime)?,
            target,
            signal,
            log,
            logged: HashMap::new(),
            is_failing: false,
            throttled_until: Instant::now(),
            has_accepted: false,
            exports_since_unsupported: None,
        })
    }

    /// Tries until the collector takes the request, and returns how many spans it rejected. A shutdown cuts
    /// the backoff short, and allows one more attempt unless the collector has asked for a pause.
    pub(super) fn send_spans(
        &mut self,
        request: impl Fn() -> EncodedSpans,
        is_stopping: &AtomicBool,
    ) -> Result<u64, Unsent> {
        let endpoint = self.target.endpoint();
        self.sleep_until(self.throttled_until, is_stopping);

        let began = Instant::now();
        let mut attempts = 0;
        let mut waited = Duration::ZERO;
        while !self.is_throttled() {
            let is_last = is_stopping.load(Ordering::Relaxed);
            let failure = match self.attempt(Payload::EncodedSpans(request()), began) {
                Ok(rejected) => return Ok(rejected),
                Err(failure) => failure,
            };
            attempts += 1;

            // A failed or broken connection counts as unanswered, and is retried: a node outlives its
            // collector's restarts, during which even the host name may be unknown.
            let may_recover = failure.is_retryable || failure.is_unanswered;
            // The backoff returns the next delay, or `None` to give up. The request also has a time limit
            // over all its attempts.
            let wait = self.target.backoff.wait(attempts, waited, failure.retry_after);
            let wait = wait.filter(|wait| may_recover && !is_last && *wait < self.target.time_left(began));
            let Some(wait) = wait else {
                self.log(format!("spans are dropped until {endpoint} accepts them: {failure}"));
                return Err(if may_recover && is_last { Unsent::Shutdown } else { Unsent::Refused });
            };

            self.log(format!("spans are queued until {endpoint} accepts them: {failure}"));
            waited += wait;
            self.sleep_until(self.throttled_until.max(Instant::now() + jittered(wait)), is_stopping);
        }
        Err(Unsent::Shutdown)
    }

    /// Tries once. Metrics are cumulative, so the next export serves as the retry.
    pub(super) fn send_metrics(&mut self, request: ExportMetricsServiceRequest) {
        // A proxy may answer 404 while it starts, so the sender still asks now and then.
        if let Some(exports) = &mut self.exports_since_unsupported {
            *exports += 1;
            if !exports.is_multiple_of(EXPORTS_PER_PROBE) {
                return;
            }
        }
        if self.is_throttled() {
            return;
        }

        let Err(failure) = self.attempt(Payload::Metrics(request), Instant::now()) else {
            self.has_accepted = true;
            self.exports_since_unsupported = None;
            return;
        };
        let endpoint = self.target.endpoint();
        if failure.code != Code::Unimplemented || self.has_accepted {
            self.log(format!("metrics are dropped until {endpoint} accepts them: {failure}"));
        } else if self.exports_since_unsupported.replace(0).is_none() {
            self.log(format!("{endpoint} accepts no metrics, so they are dropped until it does"));
        }
    }

    /// Makes one attempt at a request that was first sent at `began`, and returns how many items the
    /// collector rejected.
    fn attempt(&mut self, payload: Payload<'_>, began: Instant) -> Result<u64, FailedAttempt> {
        let attempt_timeout = self.target.patience.answer;
        let timeout = attempt_timeout.min(self.target.time_left(began));
        let outcome = self.client.send(payload, timeout);
        // A timeout is treated like a broken connection.
        let outcome = outcome.unwrap_or_else(|| Err(FailedAttempt::broken("it does not answer".to_owned())));

        let was_failing = std::mem::replace(&mut self.is_failing, outcome.is_err());
        let endpoint = self.target.endpoint();
        let signal = self.signal;
        let partial_success = outcome.inspect_err(|failure| {
            let pause =
                if failure.is_retryable { failure.retry_after.unwrap_or_default() } else { Duration::ZERO };
            self.throttled_until = Instant::now() + pause.min(MAX_THROTTLE);
            if pause > LOG_WINDOW {
                self.log(format!("{endpoint} asks for no {signal} during {:?}", pause.min(MAX_THROTTLE)));
            }
        })?;
        if was_failing {
            self.log(format!("{endpoint} accepts {signal} again"));
        }

        let rejected = u64::try_from(partial_success.rejected_spans).unwrap_or(0);
        match (rejected, &*printable(&partial_success.error_message)) {
            (0, "") => {}
            (0, why) => self.log(format!("{endpoint} warns about {signal}: {why}")),
            (_, "") => self.log(format!("{endpoint} rejects {signal}, and gives no reason")),
            (_, why) => self.log(format!("{endpoint} rejects {signal}: {why}")),
        }
        Ok(rejected)
    }

    fn is_throttled(&self) -> bool {
        Instant::now() < self.throttled_until
    }

    fn sleep_until(&self, end: Instant, is_stopping: &AtomicBool) {
        while Instant::now() < end && !is_stopping.load(Ordering::Relaxed) {
            self.client.sleep(POLL.min(end.saturating_duration_since(Instant::now())));
        }
    }

    fn log(&mut self, line: String) {
        self.logged.retain(|_, at| at.elapsed() < LOG_WINDOW);
        if self.logged.len() < MAX_WARNINGS && !self.logged.contains_key(&line) {
            self.log.lock().unwrap_or_else(PoisonError::into_inner)(&line);
            self.logged.insert(line, Instant::now());
        }
    }
}

/// Why a sender gave a request up.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Unsent {
    /// A retry cannot help, or the request has used up its time.
    Refused,
    /// The node is stopping, and the collector takes no request now.
    Shutdown,
}
