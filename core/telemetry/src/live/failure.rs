//! A [`FailedAttempt`] says why a collector did not take a request, and whether a retry may help.
use std::{
    error::Error,
    time::{Duration, SystemTime},
};

use http_body_util::{BodyExt, LengthLimitError, Limited};
use hyper::{
    HeaderMap, Response, StatusCode,
    body::{Body, Bytes},
    header::{CONTENT_TYPE, DATE, HeaderName, LOCATION, RETRY_AFTER},
};
use prost::Message;
use tonic::Code;

/// A collector's text is printed on a terminal, so it is cut to this many characters.
const MAX_TEXT_CHARS: usize = 200;

/// An answer to an export has a few bytes, and an error page a few thousand.
const MAX_BODY_BYTES: usize = 64 << 10;

#[derive(Clone, Debug, thiserror::Error)]
#[error("{why}")]
pub(crate) struct FailedAttempt {
    pub(crate) code: Code,
    pub(crate) why: String,
    /// A retry may succeed.
    pub(crate) is_retryable: bool,
    pub(crate) retry_after: Option<Duration>,
    /// No answer came: the connection could not be made, or ended early.
    pub(crate) is_unanswered: bool,
}

impl FailedAttempt {
    /// The collector answered with an error.
    pub(super) fn with_status(
        code: Code,
        why: String,
        is_retryable: bool,
        retry_after: Option<Duration>,
    ) -> FailedAttempt {
        FailedAttempt { code, why, is_retryable, retry_after, is_unanswered: false }
    }

    /// The connection broke, and a new one may hold.
    pub(crate) fn broken(why: String) -> FailedAttempt {
        FailedAttempt {
            code: Code::Unavailable,
            why,
            is_retryable: true,
            retry_after: None,
            is_unanswered: true,
        }
    }

    /// The server is not a collector, or speaks another protocol on this port.
    pub(super) fn not_a_collector(why: String) -> FailedAttempt {
        FailedAttempt::with_status(Code::Unimplemented, why, false, None)
    }

    /// The operator has to change something first, such as a certificate or a host name.
    pub(super) fn needs_operator(why: String) -> FailedAttempt {
        FailedAttempt { is_retryable: false, ..FailedAttempt::broken(why) }
    }

    /// Finds a failure that tonic has wrapped in an error of its own.
    pub(super) fn find_in(error: &(dyn Error + 'static)) -> Option<FailedAttempt> {
        cause::<FailedAttempt>(error).cloned()
    }

    /// Distinguishes a broken connection from a server of another protocol, and from a request that the
    /// server reset.
    pub(super) fn of_transport(error: &(dyn Error + 'static)) -> FailedAttempt {
        if let Some(failure) = FailedAttempt::find_in(error) {
            return failure;
        }
        let why = with_causes(error);
        if cause(error).is_some_and(hyper::Error::is_parse) {
            return FailedAttempt::not_a_collector(format!("it does not speak HTTP/1.1: {why}"));
        }
        match cause::<h2::Error>(error) {
            Some(error) if error.is_library() => {
                FailedAttempt::not_a_collector(format!("it does not speak HTTP/2, which gRPC needs: {why}"))
            }
            Some(error) if error.is_reset() => match error.reason() {
                // In gRPC, only these two reasons mean that the server did nothing with the request.
                Some(h2::Reason::REFUSED_STREAM | h2::Reason::CANCEL) => FailedAttempt::broken(why),
                _ => FailedAttempt::with_status(Code::Internal, why, false, None),
            },
            _ => FailedAttempt::broken(why),
        }
    }

    /// Reads an answer with an HTTP error. The OTLP specification lists the retryable statuses.
    pub(super) fn of_http(answer: &HttpResponse) -> FailedAttempt {
        let HttpResponse { status, body, .. } = answer;
        let code = match status.as_u16() {
            400 => Code::InvalidArgument,
            401 => Code::Unauthenticated,
            403 => Code::PermissionDenied,
            300..=399 | 404 | 405 => Code::Unimplemented,
            429 | 502..=504 => Code::Unavailable,
            _ => Code::Unknown,
        };
        let reason = match (answer.header(&LOCATION), tonic_types::Status::decode(&**body)) {
            (Some(location), _) if status.is_redirection() => format!("name {location} instead"),
            (_, Ok(status)) if !status.message.is_empty() => status.message,
            _ if answer.content_type() == "text/html" => "a web page".to_owned(),
            _ => String::from_utf8_lossy(body).into_owned(),
        };
        let why = format!("HTTP {status}: {}", printable(&reason)).trim_end_matches([':', ' ']).to_owned();
        FailedAttempt::with_status(code, why, code == Code::Unavailable, answer.retry_after())
    }
}

/// An HTTP response that was read to its end.
#[derive(Debug)]
pub(super) struct HttpResponse {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) body: Bytes,
    pub(super) trailers: HeaderMap,
}

impl HttpResponse {
    pub(super) async fn read<B>(response: Response<B>) -> Result<HttpResponse, FailedAttempt>
    where
        B: Body<Data = Bytes, Error: Error + Send + Sync + 'static>,
    {
        let (head, body) = response.into_parts();
        let (body, trailers) = match Limited::new(body, MAX_BODY_BYTES).collect().await {
            Ok(read) => {
                let trailers = read.trailers().cloned().unwrap_or_default();
                (read.to_bytes(), trailers)
            }
            // The status of an error says enough.
            Err(_) if !head.status.is_success() => Default::default(),
            Err(error) if error.is::<LengthLimitError>() => {
                let why = "its answer is longer than that of any collector";
                return Err(FailedAttempt::not_a_collector(format!("HTTP {}: {why}", head.status)));
            }
            Err(error) => return Err(FailedAttempt::of_transport(&*error)),
        };
        Ok(HttpResponse { status: head.status, headers: head.headers, body, trailers })
    }

    /// Returns the type of the body, without parameters.
    pub(super) fn content_type(&self) -> String {
        let header = self.header(&CONTENT_TYPE);
        header.and_then(|value| value.split(';').next()).unwrap_or_default().trim().to_lowercase()
    }

    /// `Retry-After` is a number of seconds, or a date by the collector's clock.
    fn retry_after(&self) -> Option<Duration> {
        let asked = self.header(&RETRY_AFTER)?.trim();
        if let Ok(seconds) = asked.parse() {
            return Some(Duration::from_secs(seconds));
        }
        let date = httpdate::parse_http_date(asked).ok()?;
        let now = self.header(&DATE).and_then(|now| httpdate::parse_http_date(now).ok());
        Some(date.duration_since(now.unwrap_or_else(SystemTime::now)).unwrap_or_default())
    }

    fn header(&self, name: &HeaderName) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }
}

/// Turns a collector's text into one short line without control characters, which could change the terminal.
pub(crate) fn printable(text: &str) -> String {
    let words = text.split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join(" ").chars().take(MAX_TEXT_CHARS).collect()
}

/// Formats an error with its causes, which have the useful part: "transport error: … Connection refused".
pub(super) fn with_causes(error: &(dyn Error + 'static)) -> String {
    let mut text = error.to_string();
    for cause in causes(error).skip(1).map(ToString::to_string) {
        if !text.contains(&cause) {
            text = format!("{text}: {cause}");
        }
    }
    text
}

fn cause<'a, E: Error + 'static>(error: &'a (dyn Error + 'static)) -> Option<&'a E> {
    causes(error).find_map(|cause| cause.downcast_ref())
}

fn causes<'a>(error: &'a (dyn Error + 'static)) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |error| (**error).source())
}

#[cfg(test)]
mod tests {
    use hyper::header::HeaderValue;

    use super::*;

    /// This is the table of the OTLP specification.
    #[test]
    fn the_status_says_whether_to_try_again() {
        let answer = |status: u16| HttpResponse {
            status: StatusCode::from_u16(status).expect("a status"),
            headers: HeaderMap::new(),
            body: Bytes::new(),
            trailers: HeaderMap::new(),
        };
        let is_retryable = |status: &u16| FailedAttempt::of_http(&answer(*status)).is_retryable;
        assert_eq!((300..600).filter(is_retryable).collect::<Vec<_>>(), [429, 502, 503, 504]);
        let mut moved = answer(308);
        moved.headers.insert(LOCATION, HeaderValue::from_static("http://there/v1/traces"));
        insta::assert_snapshot!(FailedAttempt::of_http(&moved).why, @"HTTP 308 Permanent Redirect: name http://there/v1/traces instead");
    }
}
