//! Turns the steps of any [`synod_protocol::Node`] into OpenTelemetry traces, for Jaeger or any other OTLP
//! collector.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! An algorithm needs no instrumentation. A harness records each step of a run, and this crate builds the
//! spans afterwards: one trace for each change of leader and each client call, with a link to every message
//! that was sent, delivered, dropped or duplicated.
//!
//! # Example
//!
//! ```no_run
//! use std::{error::Error, fs::File, time::SystemTime};
//!
//! use synod_protocol::{Node, Step};
//! use synod_telemetry::{Narrator, jaeger_json, build_spans, trace_file::Header};
//!
//! fn export<N: Node>(steps: &[Step<'static, N>], narrator: impl Narrator<N>) -> Result<(), Box<dyn Error>> {
//!     let (seed, nodes) = (7, 5);
//!     let header = Header::new("raft", seed, nodes, serde_json::json!({}));
//!     let spans = build_spans(&header, steps, Box::new(narrator))?;
//!
//!     // Jaeger's UI opens this file without a backend.
//!     jaeger_json::write(File::create("trace.jaeger.json")?, &spans)?;
//!
//! #   #[cfg(feature = "grpc")] {
//!     let mut exporter = synod_telemetry::live::Exporter::connect("http://127.0.0.1:4317")?;
//!     let delivery = exporter.deliver(&spans, SystemTime::now())?;
//!     println!("{} spans accepted, {} rejected", delivery.accepted, delivery.rejected);
//! #   }
//!     Ok(())
//! }
//! ```
//!
//! `examples/toy.rs` is a complete program, with an algorithm and its narrator.
//!
//! # Where to start
//!
//! | task | item |
//! |---|---|
//! | name an algorithm's services, elections and votes | [`Narrator`], [`TraceKey`] |
//! | build the spans of a recorded run | [`build_spans()`], or [`SpanBuilder`] for one step at a time |
//! | read or filter spans | [`Spans`], [`Detail`], [`attribute::key`] |
//! | write spans to a file | [`otlp_json`], [`jaeger_json`] |
//! | write or read the steps themselves, as `trace.jsonl` | [`trace_file`] |
//! | export a run over OTLP | `live::Exporter`, `live::Target` |
//! | export the spans and metrics of a real node while it runs | `real::NodeSpans`, `real::Export` |
//!
//! # Kinds of spans
//!
//! | span | meaning |
//! |---|---|
//! | INTERNAL at `raft`, `raft-n1`, `clients` | a summary ("row" in the code): an election, a vote, a call |
//! | INTERNAL root at `raft-n1 messages` | the common cause of the messages below it |
//! | PRODUCER `RequestVote` | a message in flight; `synod.to` names its receiver |
//! | CONSUMER `RequestVote handle` | the receiver's step, with its events |
//! | PRODUCER with an error, no CONSUMER | a dropped message, with the reason and the tag `synod.lost` |
//! | event `fault` | a fault begins or ends: `synod.fault`, `synod.fault_kind` and `synod.fault_active` |
//!
//! # Ids and times
//!
//! Files are deterministic: their ids come from the run's [header](trace_file::Header) and their times begin
//! on 2000-01-01, so the same seed gives the same bytes. An export to a collector gets fresh ids, so that two
//! exports of one run stay apart. Its times are shifted to end at a moment that you give, because Jaeger
//! searches recent traces.
//!
//! # Features
//!
//! | feature | adds |
//! |---|---|
//! | `grpc` (default) | the module `live`: OTLP over gRPC and HTTP, with the OpenTelemetry SDK, `opentelemetry-otlp` and tonic |
//! | `tls` | `https` endpoints, with the TLS library of the operating system |
//! | `real` | the module `real`: spans of a real node, with W3C trace context |
//! | `nodes` | `real` and `grpc`, and the export of a real node's spans and metrics |
#![warn(missing_docs)]
pub mod trace_file;

mod narrator;
pub use narrator::{LeadershipChange, Milestone, Narrator, Round, Task, TraceKey, Verdict, first_word};

mod span_builder;
pub use span_builder::{BuildSpansError, SpanBuilder, build_spans};
mod rows;
mod summary;
#[doc(hidden)]
pub use summary::{NodeSummary, Summary};
mod losses;
#[doc(hidden)]
pub use losses::{Losses, LostMessage};
mod elections;

pub mod span;
pub use span::{Detail, Epoch, Spans};

mod violation;

pub mod attribute;

mod ids;

mod resource;
#[cfg(feature = "grpc")]
mod otlp;
pub mod otlp_json;
mod text;

pub mod jaeger_json;

#[cfg(any(feature = "grpc", feature = "real"))]
mod variables;

#[cfg(feature = "grpc")]
pub mod live;

#[cfg(feature = "real")]
pub mod real;
