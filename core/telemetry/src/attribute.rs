//! Span attributes, and the keys that this crate uses.
//!
//! Each activity of a run, such as a client's call or an election, gets a trace. A summary span stands for a
//! whole exchange, such as a request with its retries and its reply.
use std::{borrow::Cow, fmt};

use serde::Serialize;

mod fields;

/// A named scalar.
#[derive(Clone, Debug, PartialEq)]
pub struct Attribute {
    /// A dotted name that is unique in its span. The module [`key`] has this crate's own.
    pub key: Cow<'static, str>,
    /// A single value: OTLP's arrays and maps are not supported.
    pub value: Value,
}

/// The value of an [`Attribute`].
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    /// OTLP's `stringValue`.
    Text(Cow<'static, str>),
    /// OTLP's `intValue`.
    Number(i64),
    /// OTLP's `doubleValue`.
    Decimal(f64),
    /// OTLP's `boolValue`.
    Truth(bool),
}

/// The keys of attributes. A field of a message has the key `synod.` and its name. If that is one of these
/// keys already, it is `synod.field.` and the name, so that keys are unique in a span.
pub mod key {
    /// A step's number in the run.
    pub const STEP: &str = "synod.step";
    /// A packet's number in the run.
    pub const PACKET: &str = "synod.packet";
    /// A packet's fate: `delivered`, `dropped`, or `in_flight` at the end of the run.
    pub const FATE: &str = "synod.fate";
    /// `true` on a dropped packet, on a summary span whose request or reply was dropped, and on the root of
    /// that span's trace.
    pub const LOST: &str = "synod.lost";
    /// Marks a packet that the network duplicated from another, and the step that received it.
    pub const DUPLICATE: &str = "synod.duplicate";
    /// The title of the trace that sent a packet, if the packet belongs to another.
    pub const CAUSE: &str = "synod.cause";
    /// The name of a message that belongs to another trace than its cause.
    pub const MESSAGE: &str = "synod.message";
    /// The title of a trace: on its root, and beside [`MESSAGE`].
    pub const STORY: &str = "synod.story";
    /// The id of the trace in which that message is, beside [`MESSAGE`].
    pub const TRACE: &str = "synod.trace";
    /// The service that receives a message, request or response.
    pub const TO: &str = "synod.to";
    /// The start of a summary span, in the run's own time.
    pub const TIME: &str = "synod.time";
    /// The victory in a change of leader, in the run's own time.
    pub(crate) const UNTIL: &str = "synod.until";
    /// How the previous leader was lost, on a leader change.
    pub const WHY: &str = "synod.why";
    /// The term of an election: `term 4`.
    pub const ELECTION: &str = "synod.election";
    /// The number of attempts that one summary span covers.
    pub const TRIES: &str = "synod.tries";
    /// A task's title: `map 3`.
    pub(crate) const TASK: &str = "synod.task";
    /// The reason why a trace has gaps.
    pub(crate) const LEFT_OUT: &str = "synod.left_out";
    /// The number of records that a step wrote.
    pub(crate) const RECORDS: &str = "synod.records";
    /// The outcome of a trace, on its root.
    pub const OUTCOME: &str = "synod.outcome";
    /// The kind of a response: `done` or `elsewhere`.
    pub(crate) const ANSWER: &str = "synod.answer";
    /// The client that made a call.
    pub(crate) const CLIENT: &str = "synod.client";
    /// The description of a fault.
    pub(crate) const FAULT: &str = "synod.fault";
    /// The kind of a fault that begins or ends, by its name in `--faults`.
    pub(crate) const FAULT_KIND: &str = "synod.fault_kind";
    /// Whether that fault begins.
    pub(crate) const FAULT_ACTIVE: &str = "synod.fault_active";
    /// The property that a run violates, on the root of the trace that shows it.
    pub(crate) const VIOLATION: &str = "synod.violation";
    /// The id of a live export.
    pub const RUN: &str = "synod.run";
    /// The seed that repeats a simulated run, on each of its resources.
    pub(crate) const SEED: &str = "synod.seed";
    /// A name such as `raft`, on each resource.
    pub const ALGORITHM: &str = "synod.algorithm";

    // Keys that OpenTelemetry defines.
    /// Why a packet was dropped, or `timeout`.
    pub(crate) const ERROR_TYPE: &str = "error.type";
    /// The name under which a viewer lists a node's spans, such as `raft-n1`.
    pub(crate) const SERVICE: &str = "service.name";
    /// The group of all services of one run. For real nodes it is the cluster's name.
    pub(crate) const NAMESPACE: &str = "service.namespace";
    /// The version of this crate.
    pub(crate) const SERVICE_VERSION: &str = "service.version";
    /// The machine of a real node, or `simulator`.
    pub const HOST: &str = "host.name";

    // A key that Jaeger defines.
    /// Jaeger's UI tells hosts apart only by this key.
    pub const ADDRESS: &str = "ip";

    /// The keys that a field of a message must not take.
    pub(super) const OURS: [&str; 22] = [
        TASK,
        TRIES,
        ELECTION,
        LEFT_OUT,
        STEP,
        PACKET,
        FATE,
        LOST,
        DUPLICATE,
        CAUSE,
        STORY,
        TO,
        TIME,
        UNTIL,
        WHY,
        RECORDS,
        OUTCOME,
        ANSWER,
        CLIENT,
        FAULT,
        FAULT_KIND,
        FAULT_ACTIVE,
    ];
}

impl Attribute {
    /// Makes an attribute with exactly this key, to which no `synod.` is added.
    pub fn new(key: impl Into<Cow<'static, str>>, value: impl Into<Value>) -> Attribute {
        Attribute { key: key.into(), value: value.into() }
    }

    /// Returns the scalar fields of a value, each under `synod.` and its name, with dots for nesting. Lists
    /// and maps give only their length (`synod.entries.count`), and absent values give nothing.
    pub fn fields_of(value: &impl Serialize) -> Vec<Attribute> {
        fields::collect("synod", value)
    }

    /// Works like [`fields_of`](Attribute::fields_of), but puts the value's variant, or the value itself,
    /// under `synod.` and `name`.
    pub(crate) fn fields_under(name: &str, value: &impl Serialize) -> Vec<Attribute> {
        fields::collect(&format!("synod.{name}"), value)
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Text(text) => f.write_str(text),
            Value::Number(number) => number.fmt(f),
            Value::Decimal(decimal) => decimal.fmt(f),
            Value::Truth(truth) => truth.fmt(f),
        }
    }
}

impl From<&'static str> for Value {
    fn from(text: &'static str) -> Value {
        Value::Text(Cow::Borrowed(text))
    }
}

impl From<String> for Value {
    fn from(text: String) -> Value {
        Value::Text(Cow::Owned(text))
    }
}

impl From<bool> for Value {
    fn from(truth: bool) -> Value {
        Value::Truth(truth)
    }
}

/// OTLP has no unsigned integers, so a number that is too large becomes a string.
impl From<u64> for Value {
    fn from(number: u64) -> Value {
        i64::try_from(number).map_or_else(|_| Value::from(number.to_string()), Value::Number)
    }
}
