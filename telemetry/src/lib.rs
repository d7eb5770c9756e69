//! Recorded steps of any synod-protocol Node as OpenTelemetry spans: OTLP files, Jaeger files, OTLP to a collector.
pub mod trace_file;

mod narrator;
pub use narrator::{Milestone, Narrator, Story, Task, Turn, Verdict, first_word};

mod tell;
pub use tell::{TellError, Teller, tell};
mod rows;

pub mod span;
pub use span::{Detail, Epoch, Spans};

pub mod attribute;

mod ids;

mod resource;
#[cfg(feature = "grpc")]
mod otlp;
pub mod otlp_json;
mod text;

pub mod jaeger_json;

#[cfg(feature = "grpc")]
pub mod live;

#[cfg(feature = "real")]
pub mod real;

/// What version 0.1.0 had of [`live`], under its name then.
#[cfg(feature = "grpc")]
pub mod grpc {
    pub use crate::live::{ExportError, Exporter, Patience};
}
