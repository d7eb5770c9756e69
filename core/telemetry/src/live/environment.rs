//! Reads a collector's settings from OpenTelemetry's environment variables.
//!
//! All programs of a machine share these variables. So a number or a choice that is not understood is ignored
//! with a warning, as OpenTelemetry wants it. An invalid endpoint or header is an error, because the spans
//! would go elsewhere, or without their key.
use std::{path::PathBuf, time::Duration};

use hyper::{
    HeaderMap,
    header::{HeaderName, HeaderValue},
};

use super::{
    ExportError,
    target::{Protocol, Target, TargetError, unescaped},
};

/// The name and the value of a variable that is set.
type SetVariable = (&'static str, String);

impl Target {
    /// Creates a target for this endpoint, or else the environment's, or else a local collector. It reads
    /// `OTEL_EXPORTER_OTLP_ENDPOINT`, `_PROTOCOL`, `_HEADERS`, `_COMPRESSION`, `_TIMEOUT`, `_CERTIFICATE`,
    /// `_CLIENT_CERTIFICATE` and `_CLIENT_KEY`, each of them also for traces alone
    /// (`OTEL_EXPORTER_OTLP_TRACES_ENDPOINT`).
    ///
    /// [`warnings`](Target::warnings) lists the ignored variables.
    ///
    /// # Errors
    /// The endpoint, a header or the certificate settings are invalid.
    pub fn from_environment(
        endpoint: Option<&str>,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Target, TargetError> {
        // An empty variable counts as unset.
        let get = |name: &'static str| Some((name, variable(name).filter(|value| !value.trim().is_empty())?));
        let first_set =
            |traces_variable, general_variable| get(traces_variable).or_else(|| get(general_variable));
        let mut warnings = Vec::new();

        let protocol_variable =
            first_set("OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", "OTEL_EXPORTER_OTLP_PROTOCOL");
        let (protocol, is_json) =
            match protocol_variable.as_ref().map(|(_, name)| name.trim().to_lowercase()).as_deref() {
                Some("grpc") => (Some(Protocol::Grpc), false),
                Some("http/protobuf") => (Some(Protocol::Http), false),
                Some("http/json") => (Some(Protocol::Http), true),
                _ => {
                    warn_if_set(
                        &mut warnings,
                        protocol_variable,
                        "not a protocol; use grpc, http/protobuf or http/json",
                    );
                    (None, false)
                }
            };
        // An explicit endpoint wins. For one from a variable, the protocol variable overrides what its port
        // implies. As OpenTelemetry specifies, only the general variable gets `/v1/traces` appended.
        let mut target = if let Some(endpoint) = endpoint {
            Target::parse_explicit(endpoint, protocol)?
        } else if let Some((variable, endpoint)) = get("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT") {
            let is_explicit = false;
            Target::parse(&endpoint, protocol, is_explicit).map_err(|error| in_variable(variable, &error))?
        } else if let Some((variable, endpoint)) = get("OTEL_EXPORTER_OTLP_ENDPOINT") {
            let is_explicit = false;
            let target = Target::parse(&endpoint, protocol, is_explicit);
            target
                .and_then(|target| target.with_traces_path(&endpoint))
                .map_err(|error| in_variable(variable, &error))?
        } else {
            let port = if protocol == Some(Protocol::Http) { 4318 } else { 4317 };
            Target::new(&format!("http://localhost:{port}"))?
        };
        target.is_json = is_json;

        if let Some((variable, headers)) =
            first_set("OTEL_EXPORTER_OTLP_TRACES_HEADERS", "OTEL_EXPORTER_OTLP_HEADERS")
        {
            target.headers =
                parse_headers(&headers).map_err(|why| TargetError::Variable { variable, why })?;
        }
        let compression =
            first_set("OTEL_EXPORTER_OTLP_TRACES_COMPRESSION", "OTEL_EXPORTER_OTLP_COMPRESSION");
        match compression.as_ref().map(|(_, name)| name.trim().to_lowercase()).as_deref() {
            Some("gzip") => target.compresses = true,
            Some("none") => {}
            _ => warn_if_set(&mut warnings, compression, "not a compression; use gzip or none"),
        }
        // `patience.answer` limits one attempt, and `limit` a request with all its retries.
        let timeout = first_set("OTEL_EXPORTER_OTLP_TRACES_TIMEOUT", "OTEL_EXPORTER_OTLP_TIMEOUT");
        match timeout.as_ref().map(|(_, millis)| millis.trim().parse()) {
            // Zero means no timeout.
            Some(Ok(0)) => target.patience.answer = Duration::MAX,
            Some(Ok(millis)) => {
                target.patience.answer = Duration::from_millis(millis);
                target.limit = Some(target.patience.answer);
            }
            _ => warn_if_set(&mut warnings, timeout, "not a number of milliseconds, such as 10000"),
        }
        let file = |traces_variable, general_variable| {
            first_set(traces_variable, general_variable).map(|(name, path)| (name, PathBuf::from(path)))
        };
        target.certificates = file("OTEL_EXPORTER_OTLP_TRACES_CERTIFICATE", "OTEL_EXPORTER_OTLP_CERTIFICATE")
            .map(|(_, path)| path);
        let certificate =
            file("OTEL_EXPORTER_OTLP_TRACES_CLIENT_CERTIFICATE", "OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE");
        let key = file("OTEL_EXPORTER_OTLP_TRACES_CLIENT_KEY", "OTEL_EXPORTER_OTLP_CLIENT_KEY");
        target.identity = match (certificate, key) {
            (Some((_, certificate)), Some((_, key))) => Some((certificate, key)),
            (None, None) => None,
            (Some((variable, _)), None) => {
                return Err(missing_partner(variable, "OTEL_EXPORTER_OTLP_CLIENT_KEY"));
            }
            (None, Some((variable, _))) => {
                return Err(missing_partner(variable, "OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE"));
            }
        };
        target.warnings = warnings;
        Ok(target)
    }
}

/// Warns that a variable is ignored, if it is set.
fn warn_if_set(warnings: &mut Vec<String>, set: Option<SetVariable>, problem: &str) {
    warnings.extend(set.map(|(variable, value)| format!("{variable} is ignored: {value:?} is {problem}")));
}

fn missing_partner(variable: &'static str, other: &str) -> TargetError {
    TargetError::Variable { variable, why: format!("it needs {other} beside it") }
}

fn in_variable(variable: &'static str, error: &ExportError) -> TargetError {
    TargetError::Variable { variable, why: error.to_string() }
}

/// Parses `name=value,name=value`. Values are percent-encoded.
fn parse_headers(list: &str) -> Result<HeaderMap, String> {
    let mut headers = HeaderMap::new();
    for (pair, part_number) in list.split(',').zip(1..) {
        if pair.trim().is_empty() {
            continue;
        }
        let (name, value) = pair
            .split_once('=')
            .ok_or_else(|| format!("part {part_number} is not of the form name=value"))?;
        let name = name.trim();
        let key = HeaderName::from_bytes(name.to_lowercase().as_bytes())
            .map_err(|_| format!("part {part_number}: {name:?} is not a valid header name"))?;
        let mut value = unescaped(value.trim())
            .and_then(|value| HeaderValue::from_bytes(&value).ok())
            .ok_or_else(|| format!("the value of {name} is not a valid header value"))?;
        value.set_sensitive(true);
        headers.append(key, value);
    }
    Ok(headers)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn target(endpoint: Option<&str>, variables: &[(&str, &str)]) -> Result<Target, TargetError> {
        Target::from_environment(endpoint, |name| {
            let found = variables.iter().find(|(short, _)| name == format!("OTEL_EXPORTER_OTLP_{short}"));
            found.map(|(_, value)| (*value).to_owned())
        })
    }

    fn chosen(endpoint: Option<&str>, variables: &[(&str, &str)]) -> (String, Protocol) {
        let target = target(endpoint, variables).expect("it makes sense");
        (target.endpoint(), target.protocol())
    }

    #[test]
    fn an_explicit_endpoint_overrides_the_environment() {
        use Protocol::{Grpc, Http};
        let elsewhere = ("ENDPOINT", "http://elsewhere:4317");
        for (given, variables, endpoint, protocol) in [
            (None, &[][..], "http://localhost:4317/", Grpc),
            (None, &[("PROTOCOL", "http/protobuf")], "http://localhost:4318/v1/traces", Http),
            (None, &[elsewhere], "http://elsewhere:4317/", Grpc),
            (None, &[elsewhere, ("TRACES_ENDPOINT", "http://there:1/")], "http://there:1/", Grpc),
            (None, &[("ENDPOINT", "")], "http://localhost:4317/", Grpc),
            (None, &[("ENDPOINT", "http://there:4318/")], "http://there:4318/v1/traces", Http),
            (None, &[("ENDPOINT", "http://there/otlp/")], "http://there/otlp/v1/traces", Http),
            (None, &[("TRACES_ENDPOINT", "http://there/otlp")], "http://there/otlp", Http),
            (
                None,
                &[("ENDPOINT", "there:1"), ("PROTOCOL", "http/protobuf"), ("TRACES_PROTOCOL", "grpc")],
                "http://there:1/",
                Grpc,
            ),
            (Some("here:4317"), &[elsewhere, ("PROTOCOL", "http/protobuf")], "http://here:4317/", Grpc),
            (Some("here:4318"), &[("PROTOCOL", "grpc")], "http://here:4318/v1/traces", Http),
            (Some("here:1"), &[("PROTOCOL", "http/protobuf")], "http://here:1/v1/traces", Http),
            (Some("http://here/a"), &[("PROTOCOL", "grpc")], "http://here/a", Http),
        ] {
            assert_eq!(chosen(given, variables), (endpoint.to_owned(), protocol), "{given:?} {variables:?}");
        }
    }

    #[test]
    fn an_endpoint_of_the_environment_is_taken_as_it_stands() {
        for (variable, given, used) in [
            ("TRACES_ENDPOINT", "http://there/otlp?key=1", "http://there/otlp?key=1"),
            ("ENDPOINT", "http://there:4318/otlp/?key=1", "http://there:4318/otlp/v1/traces?key=1"),
            // As for any other address of HTTP, the port is 80.
            ("ENDPOINT", "http://there", "http://there/"),
        ] {
            let target = target(None, &[(variable, given)]).expect(given);
            assert_eq!(target.uri.to_string(), used);
            assert!(!target.endpoint().contains("key"), "a secret is not printed");
        }
    }

    #[test]
    fn headers_and_timeouts_come_from_the_environment() {
        let variables = [("HEADERS", "x-key=a%2Cb%3D, X-Team = synod ,"), ("TIMEOUT", "1500")];
        let target = target(Some("here:4317"), &variables).expect("it makes sense");
        let header = |name: &str| target.headers.get(name).map(HeaderValue::as_bytes);
        assert_eq!(header("x-key"), Some(&b"a,b="[..]));
        assert_eq!(header("x-team"), Some(&b"synod"[..]));
        assert_eq!(
            (target.patience.answer, target.limit),
            (Duration::from_millis(1500), Some(Duration::from_millis(1500)))
        );
        assert!(!format!("{target:?}").contains("a,b="), "a secret is not printed");
    }

    #[test]
    fn a_timeout_of_zero_means_no_limit() {
        let target = target(None, &[("TIMEOUT", "0")]).expect("it makes sense");
        assert_eq!((target.patience.answer, target.limit), (Duration::MAX, None));
        assert!(target.warnings().is_empty());
    }

    #[test]
    fn a_number_or_choice_that_makes_no_sense_is_ignored_with_a_warning() {
        let default = target(None, &[]).expect("it makes sense");
        assert!(default.warnings().is_empty());
        for (variable, value, expected) in [
            ("PROTOCOL", "http/xml", "use grpc, http/protobuf or http/json"),
            ("COMPRESSION", "zstd", "use gzip or none"),
            ("TIMEOUT", "10s", "\"10s\" is not a number of milliseconds"),
            ("TIMEOUT", "-1", "\"-1\" is not a number of milliseconds"),
        ] {
            let mut target = target(None, &[(variable, value)]).expect("it is ignored");
            let warnings = std::mem::take(&mut target.warnings);
            assert_eq!(warnings.len(), 1, "{warnings:?}");
            let name = format!("OTEL_EXPORTER_OTLP_{variable} is ignored");
            assert!(warnings[0].starts_with(&name) && warnings[0].contains(expected), "{warnings:?}");
            assert_eq!(target, default, "it counts as not set");
        }
    }

    #[test]
    fn an_invalid_endpoint_header_or_identity_is_an_error_that_shows_no_secret() {
        for (variable, value, expected) in [
            ("ENDPOINT", "ftp://there:1", "ENDPOINT: \"ftp://there:1\" is not an OTLP endpoint"),
            ("HEADERS", "secret", "HEADERS: part 1 is not of the form name=value"),
            ("HEADERS", "a=1,b c=secret", "part 2: \"b c\" is not a valid header name"),
            ("HEADERS", "a=secret%2", "the value of a is not a valid header value"),
            ("CLIENT_KEY", "key.pem", "CLIENT_KEY: it needs OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE beside it"),
            ("CLIENT_CERTIFICATE", "me.pem", "it needs OTEL_EXPORTER_OTLP_CLIENT_KEY beside it"),
        ] {
            let error = target(None, &[(variable, value)]).expect_err(value).to_string();
            assert!(error.contains(expected) && !error.contains("secret"), "{value}: {error}");
        }
    }
}
