//! The address of a collector, and the settings for exporting to it.
use std::{
    path::PathBuf,
    time::{Duration, Instant},
};

use hyper::{HeaderMap, Uri, header::HeaderValue};
use thiserror::Error;

use super::{Backoff, ExportError, Timeouts, failure::with_causes, sdk_variables::RunSettings};

/// The transport of OTLP.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    /// OTLP over gRPC, usually on port 4317.
    Grpc,
    /// OTLP over HTTP, with the same bytes as over gRPC: `http/protobuf`, usually on port 4318.
    Http,
}

/// A collector, with the protocol, headers, certificates and time limits to use for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    pub(super) uri: Uri,
    pub(super) protocol: Protocol,
    /// Over HTTP, the messages are JSON.
    pub(super) is_json: bool,
    pub(super) compresses: bool,
    pub(super) headers: HeaderMap,
    /// A file of certificates to trust in addition to the system's.
    pub(super) certificates: Option<PathBuf>,
    /// The files of the client certificate and its key.
    pub(super) identity: Option<(PathBuf, PathBuf)>,
    /// The timeout for a request including retries. `None` means one response timeout plus the total backoff.
    pub(super) limit: Option<Duration>,
    pub(super) warnings: Vec<String>,
    pub(super) run: RunSettings,
    /// The timeouts for connecting and for each attempt.
    pub patience: Timeouts,
    /// The delays after a failure that OTLP allows to retry.
    pub backoff: Backoff,
}

/// Why a [`Target`] cannot be made.
#[derive(Debug, Error)]
pub enum TargetError {
    /// The collector's URL is invalid.
    #[error(transparent)]
    Endpoint(#[from] ExportError),
    /// The value itself is not shown: it may be a secret.
    #[error("{variable}: {why}")]
    Variable {
        /// The name of the invalid environment variable.
        variable: &'static str,
        /// The rule that its value breaks.
        why: String,
    },
}

const TRACES_PATH: &str = "/v1/traces";

pub(super) const AGENT: HeaderValue =
    HeaderValue::from_static(concat!("synod-telemetry-rust/", env!("CARGO_PKG_VERSION")));

impl Target {
    /// Parses an endpoint. `http://HOST:4317` selects gRPC, and a path or port 4318 selects HTTP. The
    /// `http://` is optional.
    ///
    /// # Errors
    /// [`ExportError::BadEndpoint`].
    pub fn new(endpoint: &str) -> Result<Target, ExportError> {
        Target::parse_explicit(endpoint, None)
    }

    /// Parses an endpoint that the user gave explicitly. `protocol` comes from the environment, and applies
    /// only if the endpoint implies none.
    pub(super) fn parse_explicit(endpoint: &str, protocol: Option<Protocol>) -> Result<Target, ExportError> {
        let is_explicit = true;
        let target = Target::parse(endpoint, protocol, is_explicit)?;
        if target.has_path() { Ok(target) } else { target.with_traces_path(endpoint) }
    }

    /// Parses an endpoint for the given protocol. An endpoint that the user typed for this export may imply
    /// another protocol, and must name a port for gRPC, because HTTP's default port is never intended.
    pub(super) fn parse(
        endpoint: &str,
        configured: Option<Protocol>,
        is_explicit: bool,
    ) -> Result<Target, ExportError> {
        let bad = |why: &str| ExportError::BadEndpoint { endpoint: endpoint.to_owned(), why: why.to_owned() };
        let endpoint = endpoint.trim();
        let with_scheme =
            if endpoint.contains("://") { endpoint.to_owned() } else { format!("http://{endpoint}") };
        let uri: Uri = with_scheme.parse().map_err(|error| bad(&with_causes(&error)))?;

        let is_secured = match uri.scheme_str() {
            Some("http") => false,
            Some("https") if cfg!(feature = "tls") => true,
            Some("https") => return Err(bad("TLS is only in builds with the feature `tls`")),
            _ => return Err(bad("it does not begin with http://")),
        };
        if uri.host().is_none_or(str::is_empty) {
            return Err(bad("it names no host"));
        }
        let authority = uri.authority().map_or("", |authority| authority.as_str());
        if is_explicit && authority.ends_with(':') {
            return Err(bad("it names no port after the colon"));
        }
        if authority.contains('@') {
            return Err(bad("a name and a password go into OTEL_EXPORTER_OTLP_HEADERS"));
        }

        let mut target = Target {
            uri,
            protocol: Protocol::Grpc,
            is_json: false,
            compresses: false,
            headers: HeaderMap::new(),
            certificates: None,
            identity: None,
            limit: None,
            warnings: Vec::new(),
            run: RunSettings::default(),
            patience: Timeouts::default(),
            backoff: Backoff::default(),
        };

        let implied = match target.uri.port_u16() {
            _ if target.has_path() => Some(Protocol::Http),
            Some(4318) => Some(Protocol::Http),
            Some(4317) => Some(Protocol::Grpc),
            _ => None,
        };
        let protocol = if is_explicit { implied.or(configured) } else { configured.or(implied) };
        target.protocol = protocol.unwrap_or(Protocol::Grpc);

        if target.protocol == Protocol::Grpc {
            if is_explicit && target.uri.port().is_none() && !is_secured {
                return Err(bad("it names no port"));
            }
            if target.has_path() || target.uri.query().is_some() {
                return Err(bad("a gRPC endpoint cannot have a path"));
            }
        }
        Ok(target)
    }

    fn has_path(&self) -> bool {
        !matches!(self.uri.path(), "" | "/")
    }

    /// Turns an endpoint for all signals into the one for traces, which has a longer path if the protocol is
    /// HTTP.
    pub(super) fn with_traces_path(mut self, endpoint: &str) -> Result<Target, ExportError> {
        if self.protocol == Protocol::Http {
            let query = self.uri.query().map_or(String::new(), |query| format!("?{query}"));
            let mut parts = self.uri.into_parts();
            let path = parts.path_and_query.as_ref().map_or("", |path| path.path()).trim_end_matches('/');
            parts.path_and_query = format!("{path}{TRACES_PATH}{query}").parse().ok();
            self.uri = Uri::from_parts(parts).map_err(|error| ExportError::BadEndpoint {
                endpoint: endpoint.to_owned(),
                why: with_causes(&error),
            })?;
        }
        Ok(self)
    }

    /// Returns whether the endpoint has a path from which that for metrics does not follow.
    #[cfg(feature = "nodes")]
    pub(crate) fn has_custom_path(&self) -> bool {
        self.has_path() && !self.uri.path().contains(TRACES_PATH)
    }

    /// Returns how many bytes of protobuf a request may have, so that it stays below 1 MiB. That is what a
    /// proxy such as nginx takes by default.
    pub(crate) fn max_request_bytes(&self) -> usize {
        // JSON is up to seven times as long, and ten times if `opentelemetry-otlp` indents it.
        if self.is_json && self.protocol == Protocol::Http { 96 << 10 } else { 768 << 10 }
    }

    /// Turns the path for traces into that for metrics.
    #[cfg(feature = "nodes")]
    pub(crate) fn for_metrics(self) -> Target {
        let uri =
            self.uri.to_string().replacen(TRACES_PATH, "/v1/metrics", 1).parse().unwrap_or(self.uri.clone());
        Target { uri, ..self }
    }

    /// Returns the endpoint for messages. The query is left out, because it may hold a secret.
    pub fn endpoint(&self) -> String {
        let endpoint = self.uri.to_string();
        endpoint.split('?').next().unwrap_or_default().to_owned()
    }

    /// Says whether requests go over gRPC or over HTTP.
    pub fn protocol(&self) -> Protocol {
        self.protocol
    }

    /// Returns a warning for each invalid environment variable that was ignored.
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Returns how much time there is for a request that was first sent at this moment.
    pub(crate) fn time_left(&self, began: Instant) -> Duration {
        // Otherwise a collector that takes its time to refuse could be asked for minutes.
        let (attempt_timeout, total_backoff) = (self.patience.answer, self.backoff.in_all);
        let limit = self.limit.unwrap_or(attempt_timeout.saturating_add(total_backoff));
        limit.saturating_sub(began.elapsed())
    }
}

/// Decodes `%2C` to a comma, and so on. Unlike the crate `percent-encoding`, it returns `None` for a `%`
/// without two digits.
pub(crate) fn unescaped(text: &str) -> Option<Vec<u8>> {
    let mut parts = text.split('%');
    let mut bytes = parts.next()?.as_bytes().to_vec();
    for part in parts {
        let (digits, rest) = part.split_at_checked(2)?;
        bytes.push(u8::from_str_radix(digits, 16).ok()?);
        bytes.extend(rest.as_bytes());
    }
    Some(bytes)
}
