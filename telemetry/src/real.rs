//! Spans of a real node, made while it runs.
//!
//! A [`Teller`](crate::Teller) sees a whole run when it is over. A real node sees its own steps only, so a [`NodeTeller`] takes the parent
//! of each step from the packet that brought it, and gives each packet that leaves a context to carry. Spans have names, numbers and
//! truth values, and no text of a request or a message: that may be a secret.
mod teller;
pub use teller::{NodeTeller, Settings};
mod book;
mod elections;
mod span_ids;

mod headers;
pub use headers::Headers;
mod variables;
pub use variables::Rules;

mod encode;
pub use encode::Batch;

#[cfg(feature = "nodes")]
mod export;
#[cfg(feature = "nodes")]
pub use export::{Export, Meter};
#[cfg(feature = "nodes")]
mod resource;
#[cfg(feature = "nodes")]
pub use resource::Resource;
#[cfg(feature = "nodes")]
mod metrics;
#[cfg(feature = "nodes")]
pub use metrics::{Measured, Measurement};

/// The full name of a gRPC method, and a function that names the status code for an answer in JSON.
#[doc(hidden)]
pub type Method = (&'static str, fn(&str) -> &'static str);

/// The span that a packet names as its cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Context {
    pub trace: u128,
    pub span: u64,
    pub is_sampled: bool,
}
