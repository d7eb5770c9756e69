//! Corrects two status codes in which tonic departs from gRPC's table: CANCELLED for a deadline that has passed, and OUT_OF_RANGE for a
//! request that is too long. This layer sees each call's final status, so it also measures the calls.
use std::{
    sync::{Arc, Mutex},
    task::{Context, Poll},
    time::Duration,
};

use tokio::time::{Instant, timeout_at};
use tonic::{
    Code, Status,
    codegen::{BoxFuture, Service, http},
};

use crate::{metrics::Histogram, store::Reason};

pub(super) const TIMEOUT: &str = "grpc-timeout";

/// The moment at which a call's `grpc-timeout` has passed. It is in the request's extensions.
#[derive(Clone, Copy)]
pub(super) struct Deadline(pub(super) Instant);

/// The times and the status codes of the calls of the services `Kv` and `Calls`.
#[derive(Clone, Default)]
pub(in crate::node) struct Measured {
    pub(in crate::node) times: Histogram,
    pub(in crate::node) codes: [u64; 17],
}

/// Counts a call when it is dropped, so that a call that its client cancels counts too.
struct Measuring(Arc<Mutex<Measured>>, Instant, Code);

impl Drop for Measuring {
    fn drop(&mut self) {
        let Ok(mut measured) = self.0.lock() else { return };
        measured.times.add(self.1.elapsed());
        measured.codes[self.2 as usize] += 1;
    }
}

fn code<T>(response: &http::Response<T>) -> Code {
    response.headers().get("grpc-status").map_or(Code::Ok, |code| Code::from_bytes(code.as_bytes()))
}

/// Wraps a service, and holds the shared measurements. `Codes((), _)` is the tower layer for the whole server. Its deadline timer starts
/// before tonic's and is polled first, so it always fires first.
#[derive(Clone)]
pub(in crate::node) struct Codes<S>(pub(in crate::node) S, pub(in crate::node) Arc<Mutex<Measured>>);

impl<S> tower_layer::Layer<S> for Codes<()> {
    type Service = Codes<S>;

    fn layer(&self, inner: S) -> Codes<S> {
        Codes(inner, self.1.clone())
    }
}

impl<S, In, Out> Service<http::Request<In>> for Codes<S>
where
    S: Service<http::Request<In>, Response = http::Response<Out>, Future: Send + 'static>,
    Out: Default,
{
    type Response = S::Response;
    type Error = S::Error;
    type Future = BoxFuture<S::Response, S::Error>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.0.poll_ready(context)
    }

    fn call(&mut self, mut request: http::Request<In>) -> Self::Future {
        let timeout = request.headers().get(TIMEOUT).and_then(|value| timeout(value.to_str().ok()?));
        let now = Instant::now();
        let path = request.uri().path();
        let is_measured = path.starts_with("/synod.v1.Kv/") || path == "/synod.v1.Calls/Call";
        let mut measuring = is_measured.then(|| Measuring(self.1.clone(), now, Code::Cancelled));
        let deadline = timeout.and_then(|timeout| now.checked_add(timeout));
        if let Some(deadline) = deadline {
            request.extensions_mut().insert(Deadline(deadline));
        }
        let answer = self.0.call(request);
        Box::pin(async move {
            let response = match deadline {
                None => answer.await?,
                Some(deadline) => match timeout_at(deadline, answer).await {
                    Ok(response) => response?,
                    Err(_) => {
                        let why = "the call's deadline has passed; the call may still take effect";
                        Reason::NoAnswer.status(why, []).into_http()
                    }
                },
            };
            // No service of a node answers OUT_OF_RANGE by itself. Other statuses are not decoded, so that a refusal stays cheap.
            let too_long =
                (code(&response) == Code::OutOfRange).then(|| Status::from_header_map(response.headers()));
            let response = match too_long.flatten() {
                Some(status) => {
                    let why = status
                        .message()
                        .replace("Error, decoded message length too large", "the request is too long");
                    Reason::RequestTooLong.status(why, []).into_http()
                }
                None => response,
            };
            measuring.iter_mut().for_each(|it| it.2 = code(&response));
            Ok(response)
        })
    }
}

/// Names the status code that a typed call with this answer gets, for its span.
pub(super) fn of_answer(json: &str) -> &'static str {
    match crate::store::Response::read(json).map_err(|status| status.code()) {
        Ok(_) => "OK",
        Err(Code::ResourceExhausted) => "RESOURCE_EXHAUSTED",
        Err(Code::AlreadyExists) => "ALREADY_EXISTS",
        Err(Code::Aborted) => "ABORTED",
        Err(_) => "UNIMPLEMENTED",
    }
}

/// Reads a `grpc-timeout`: up to eight digits and a unit.
fn timeout(text: &str) -> Option<Duration> {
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

    struct Silent;

    impl Service<http::Request<()>> for Silent {
        type Response = http::Response<()>;
        type Error = ();
        type Future = std::future::Pending<Result<Self::Response, ()>>;

        fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), ()>> {
            Poll::Ready(Ok(()))
        }

        fn call(&mut self, _: http::Request<()>) -> Self::Future {
            std::future::pending()
        }
    }

    #[test]
    fn a_deadline_that_passes_is_exceeded() {
        let request = http::Request::builder().header(TIMEOUT, "1m").body(()).expect("a request");
        let call = async {
            tokio::time::timeout(Duration::from_secs(60), Codes(Silent, Arc::default()).call(request)).await
        };
        let response =
            crate::runtime().expect("a runtime").block_on(call).expect("it ends").expect("it is answered");
        assert_eq!(
            Status::from_header_map(response.headers()).map(|it| it.code()),
            Some(Code::DeadlineExceeded)
        );
    }

    #[test]
    fn a_timeout_has_digits_and_a_unit() {
        for (text, micros) in
            [("2H", 7_200_000_000), ("1M", 60_000_000), ("100m", 100_000), ("99999000n", 99_999)]
        {
            assert_eq!(timeout(text), Some(Duration::from_micros(micros)));
        }
        for text in ["", "S", "10", "1s", "-1S", "123456789S"] {
            assert_eq!(timeout(text), None, "{text}");
        }
    }
}
