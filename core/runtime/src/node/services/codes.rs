//! Decides the final status code of a call, and measures the call. A deadline that has passed gives
//! DEADLINE_EXCEEDED, and a request that is too long gives RESOURCE_EXHAUSTED, as in gRPC's table.
use std::{sync::Mutex, time::Duration};

use tokio::time::{Instant, timeout_at};
use tonic::{
    Code, Status,
    body::Body,
    codegen::http::{HeaderMap, HeaderName, Response},
};

use crate::{error_reason::Reason, metrics::Histogram};

pub(super) const TIMEOUT: &str = "grpc-timeout";
pub(in crate::node) const STATUS: HeaderName = HeaderName::from_static("grpc-status");

/// The moment at which a call's `grpc-timeout` has passed. It is in the request's extensions.
#[derive(Clone, Copy)]
pub(in crate::node) struct Deadline(pub(super) Instant);

impl Deadline {
    pub(in crate::node) fn of(headers: &HeaderMap) -> Option<Deadline> {
        let text = headers.get(const { HeaderName::from_static(TIMEOUT) })?.to_str().ok()?;
        Instant::now().checked_add(parse_timeout(text)?).map(Deadline)
    }
}

/// The times and the status codes of the calls of the services `Kv` and `Calls`.
#[derive(Clone, Default)]
pub(in crate::node) struct CallStats {
    pub(in crate::node) times: Histogram,
    /// The number of calls for each of gRPC's status codes.
    pub(in crate::node) codes: [u64; 17],
}

/// Counts a call when it is dropped, so that a call that its client cancels counts too.
pub(in crate::node) struct CallTimer<'a> {
    stats: &'a Mutex<CallStats>,
    began: Instant,
    code: Code,
}

impl CallTimer<'_> {
    pub(in crate::node) fn start(stats: &Mutex<CallStats>) -> CallTimer<'_> {
        CallTimer { stats, began: Instant::now(), code: Code::Cancelled }
    }

    pub(in crate::node) fn finish(mut self, response: &Response<Body>) {
        self.code = code(response);
    }
}

impl Drop for CallTimer<'_> {
    fn drop(&mut self) {
        let Ok(mut stats) = self.stats.lock() else { return };
        stats.times.add(self.began.elapsed());
        stats.codes[self.code as usize] += 1;
    }
}

pub(in crate::node) fn code(response: &Response<Body>) -> Code {
    response.headers().get(STATUS).map_or(Code::Ok, |code| Code::from_bytes(code.as_bytes()))
}

/// Waits for the answer, but not past the deadline.
pub(in crate::node) async fn answer_by_deadline(
    deadline: Option<Deadline>,
    answer: impl Future<Output = Response<Body>>,
) -> Response<Body> {
    let Some(Deadline(deadline)) = deadline else { return answer.await };
    let why = "the call's deadline has passed; the call may still take effect";
    timeout_at(deadline, answer).await.unwrap_or_else(|_| Reason::NoAnswer.status(why, []).into_http())
}

/// Replaces tonic's OUT_OF_RANGE for a request that is too long. No service of a node gives that code by
/// itself.
pub(in crate::node) fn with_standard_code(response: Response<Body>) -> Response<Body> {
    // Other statuses are not decoded, so that a refusal stays cheap.
    if code(&response) == Code::OutOfRange
        && let Some(status) = Status::from_header_map(response.headers())
    {
        let why =
            status.message().replace("Error, decoded message length too large", "the request is too long");
        return Reason::RequestTooLong.status(why, []).into_http();
    }
    response
}

/// Reads a `grpc-timeout`: up to eight digits and a unit.
fn parse_timeout(text: &str) -> Option<Duration> {
    let (digits, unit) = text.split_at_checked(text.len().checked_sub(1).filter(|digits| *digits <= 8)?)?;
    let unit = match unit {
        "H" => Duration::from_secs(3_600),
        "M" => Duration::from_secs(60),
        "S" => Duration::from_secs(1),
        "m" => Duration::from_millis(1),
        "u" => Duration::from_micros(1),
        "n" => Duration::from_nanos(1),
        _ => return None,
    };
    Some(unit * digits.parse().ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deadline_that_passes_is_exceeded() {
        let mut headers = HeaderMap::new();
        headers.insert(TIMEOUT, "1m".parse().expect("a value"));
        let silent = answer_by_deadline(Deadline::of(&headers), std::future::pending());
        let call = async { tokio::time::timeout(Duration::from_secs(60), silent).await };
        let response = crate::runtime().expect("a runtime").block_on(call).expect("it ends");
        assert_eq!(code(&response), Code::DeadlineExceeded);
    }

    #[test]
    fn a_timeout_has_digits_and_a_unit() {
        for (text, micros) in
            [("2H", 7_200_000_000), ("1M", 60_000_000), ("100m", 100_000), ("99999000n", 99_999)]
        {
            assert_eq!(parse_timeout(text), Some(Duration::from_micros(micros)));
        }
        for text in ["", "S", "10", "1s", "-1S", "123456789S"] {
            assert_eq!(parse_timeout(text), None, "{text}");
        }
    }
}
