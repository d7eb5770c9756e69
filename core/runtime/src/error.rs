//! Why a node, or a tool around it, cannot go on.
use synod_runtime_log::LogError;
use thiserror::Error;

use crate::ConfigError;
use crate::markers::OTHER_CLUSTER;

/// Why a node, or a tool around it, cannot go on. [`Error::is_usage`] says whether the operator has to change
/// something first.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum Error {
    /// The config file is invalid.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// An option or a certificate is wrong, or a folder belongs to another cluster.
    #[error("{0}")]
    Setup(String),
    /// A peer knows the node with a different or newer data folder.
    #[error("{0}")]
    Refused(String),
    /// The data folder cannot be read or written, is damaged, or is another node's.
    #[error(transparent)]
    Log(#[from] LogError),
    /// A port, file or process is unavailable. A retry may help.
    #[error("{0}")]
    Machine(String),
}

impl Error {
    /// Says whether the command or its files have to change before another try.
    pub fn is_usage(&self) -> bool {
        matches!(
            self,
            Error::Config(_) | Error::Setup(_) | Error::Refused(_) | Error::Log(LogError::Foreign { .. })
        )
    }

    pub(crate) fn file(path: &std::path::Path) -> impl Fn(std::io::Error) -> Error {
        move |error| Error::Machine(format!("{}: {error}", path.display()))
    }
}

/// Formats an error with its causes, without repeats. A gRPC error has its reason in the last cause.
pub(crate) fn with_causes(error: &(dyn std::error::Error + 'static)) -> String {
    let mut text = error.to_string();
    for cause in std::iter::successors(error.source(), |cause| cause.source()).map(ToString::to_string) {
        if !text.contains(&cause) {
            text = format!("{text}: {cause}");
        }
    }
    text
}

/// Returns the reason for a failed call as one line that is safe to print, even if it comes from an untrusted
/// server.
pub(crate) fn reason(status: &tonic::Status) -> String {
    let deepest = std::iter::successors(std::error::Error::source(status), |cause| cause.source()).last();
    let reason = printable(&deepest.map_or_else(|| status.message().to_owned(), ToString::to_string));
    let hints = [
        ("frame with invalid size", "if the node speaks TLS, the config needs `certs`"),
        ("corrupt message", "the config has `certs`, and the node seems to speak plaintext"),
        ("BadSignature", "the node's certificate is not signed by this ca.pem"),
        ("UnknownIssuer", "the node's certificate is not signed by this ca.pem"),
    ];
    let hint = hints.into_iter().find(|(sign, _)| reason.contains(sign));
    hint.map_or(reason.clone(), |(_, hint)| format!("{reason} ({hint})"))
}

pub(crate) fn printable(text: &str) -> String {
    text.chars().take(400).map(|c| if c.is_control() { ' ' } else { c }).collect()
}

/// Returns the text of a panic that was caught.
pub(crate) fn panic_message(panic: &dyn std::any::Any) -> &str {
    let formatted = panic.downcast_ref::<String>().map(String::as_str);
    formatted.or(panic.downcast_ref::<&str>().copied()).unwrap_or("it has no message")
}

/// Writes the message for a call that was meant for the cluster `expected`, and has reached a node of
/// `actual`.
pub(crate) fn other_cluster(actual: &str, expected: &str) -> String {
    printable(&format!("{OTHER_CLUSTER}: {actual}, and not {expected}; check the client's config"))
}
