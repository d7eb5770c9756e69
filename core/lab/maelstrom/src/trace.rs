//! Records a Maelstrom test as a `Trace` of Synod's `Step`s, from which timelines and spans are made.
//!
//! A `Step` is generic over a `Node`, so `ExternalNode` stands in for the external programs. Maelstrom's
//! built-in services, such as `lin-kv`, appear as further nodes.
use std::{
    borrow::Cow,
    ops::Range,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use serde::{Deserialize, Deserializer, Serialize, Serializer, ser::Error as _};
use serde_json::{Value, json, value::RawValue};
use synod_film::{Interpretation, Interpreter};
use synod_protocol::{
    Answer, Caller, Effect, Effects, Input, Never, Node, NodeId, PacketId, Place, Step, StepKind, Time,
};
use synod_telemetry::Narrator;

use crate::{
    Outcome,
    call::summarise_body,
    message::{ReservedFields, truncate_for_report},
};

/// A trace keeps this many steps, and this many bytes of messages, from the start of the run. Only an
/// excerpt, such as the steps before a violation, is written to a file.
const MAX_STEPS: usize = 1_000_000;
const MAX_BYTES: usize = 256 << 20;
/// An excerpt has at most about this many bytes of messages on each side of its focus.
const MAX_EXCERPT_BYTES: usize = 16 << 20;
/// At most this many message types are interned, because a program could invent one for each message. Later
/// ones are shown as `message`.
const MAX_KINDS: usize = 256;

/// The types of a trace. No value of this type exists, because the nodes are other processes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum ExternalNode {}

impl Node for ExternalNode {
    type Config = ();
    type Message = Body;
    type Timer = Timer;
    type Request = Body;
    type Response = Body;
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = ();

    fn boot(_: NodeId, (): &(), (): (), _: &mut Effects<Self>) -> Self {
        unreachable!("no harness is given this type")
    }
    fn on_message(&mut self, _: NodeId, _: &Body, _: &mut Effects<Self>) {}
    fn on_timer(&mut self, _: Timer, _: &mut Effects<Self>) {}
    fn on_request(&mut self, _: Caller, _: &Body, _: &mut Effects<Self>) {}
    fn view(&self) {}
}

/// The input of a step in which a program prints something without having received a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Timer {
    Wakes,
}

/// The body of a message, as JSON.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Body(pub(crate) Arc<str>);

impl Serialize for Body {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // A body that `serde_json` cannot read back (deep nesting, huge numbers, half surrogates) is replaced
        // by a summary. The brackets imitate the levels of nesting that the enclosing step adds.
        if serde_json::from_str::<Value>(&format!("[[[[[[[[[[{}]]]]]]]]]]", self.0)).is_err() {
            return json!({"type": "unreadable", "text": truncate_for_report(&self.0)}).serialize(serializer);
        }
        RawValue::from_string(self.0.to_string()).map_err(S::Error::custom)?.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Body {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Body, D::Error> {
        Ok(Body(Value::deserialize(deserializer)?.to_string().into()))
    }
}

impl synod_protocol::Message for Body {
    /// The trait asks for a static name, so each type is leaked once.
    fn kind(&self) -> &'static str {
        static KINDS: Mutex<Vec<&'static str>> = Mutex::new(Vec::new());
        let mut kinds = KINDS.lock().unwrap_or_else(PoisonError::into_inner);
        match ReservedFields::of(&self.0).kind {
            Value::String(kind) => match kinds.iter().find(|known| **known == kind) {
                Some(known) => known,
                None if kinds.len() < MAX_KINDS && kind.len() < 100 => {
                    kinds.push(kind.leak());
                    kinds[kinds.len() - 1]
                }
                None => "message",
            },
            _ => "message",
        }
    }
}

/// The first steps of a run.
#[derive(Debug, Default)]
pub(crate) struct Trace {
    pub(crate) steps: Vec<Step<'static, ExternalNode>>,
    /// The number of faults that began in the whole run.
    pub(crate) faults_begun: usize,
    /// The number of steps of the whole run.
    pub(crate) length: u64,
    /// The nodes, and then the services in the order of their first use.
    pub(crate) names: Vec<String>,
    /// Whether steps are stored. A run that writes no files only counts them.
    keeps_steps: bool,
    bytes: usize,
}

impl Trace {
    pub(crate) fn new(keeps_steps: bool) -> Trace {
        Trace { keeps_steps, ..Trace::default() }
    }

    /// Appends a step, and returns its number.
    pub(crate) fn push(&mut self, at: Duration, place: Place, what: StepKind<'static, ExternalNode>) -> u64 {
        if self.keeps_steps && self.steps.len() < MAX_STEPS && self.bytes < MAX_BYTES {
            self.bytes += message_bytes(&what);
            self.steps.push(Step { number: self.length, at: Time::ZERO.after(at), place, what });
        }
        self.length += 1;
        self.length - 1
    }

    /// Returns the index of the last step up to this time, if the trace reaches that far.
    pub(crate) fn step_at(&self, at: Duration) -> Option<usize> {
        let after = self.steps.partition_point(|step| step.at <= Time::ZERO.after(at));
        after.checked_sub(1).filter(|_| after < self.steps.len() || after as u64 == self.length)
    }

    /// Chooses up to `max` steps to write. The range starts at 0 if it then includes the step `focus`, or if
    /// that step was not kept. Otherwise it starts up to `max_before` steps before `focus`.
    pub(crate) fn excerpt(&self, max: usize, focus: usize, max_before: usize) -> Range<usize> {
        let first = count_steps_that_fit(&mut self.steps.iter().take(max));
        if focus < first || focus >= self.steps.len() {
            return 0..first;
        }
        let before = count_steps_that_fit(&mut self.steps[..focus].iter().rev().take(max_before));
        focus - before..focus + count_steps_that_fit(&mut self.steps[focus..].iter().take(max - max_before))
    }

    pub(crate) fn booted(&mut self, at: Duration, node: NodeId) {
        let clock = Time::ZERO.after(at);
        let effects = Cow::Owned(Vec::new());
        self.push(
            at,
            Place::Node(node),
            StepKind::Booted { clock, records: 0, effects, view: (), durable: None },
        );
    }

    pub(crate) fn handled(
        &mut self,
        at: Duration,
        node: NodeId,
        input: Option<(PacketId, Input<ExternalNode>)>,
        effects: Vec<Effect<ExternalNode>>,
    ) -> u64 {
        let (packet, input) = input.map_or((None, Input::Timer(Timer::Wakes)), |(id, it)| (Some(id), it));
        let clock = Time::ZERO.after(at);
        let input = Cow::Owned(input);
        let effects = Cow::Owned(effects);
        self.push(at, Place::Node(node), StepKind::Handled { clock, packet, input, effects, view: () })
    }

    /// Returns the id of a node or service. A service gets one when it is first used, so that timelines have
    /// no empty lanes.
    pub(crate) fn id(&mut self, at: Duration, name: &str) -> NodeId {
        if let Some(index) = self.names.iter().position(|known| known == name) {
            return NodeId(index as u32 + 1);
        }
        self.names.push(name.to_owned());
        let id = NodeId(self.names.len() as u32);
        self.booted(at, id);
        id
    }
}

fn message_bytes(what: &StepKind<'static, ExternalNode>) -> usize {
    let size = |effect: &Effect<ExternalNode>| match effect {
        Effect::Send(_, body) | Effect::Reply(_, Answer::Done(body)) => body.0.len(),
        _ => 0,
    };
    what.effects().iter().map(size).sum()
}

/// Counts the steps that fit into a file.
fn count_steps_that_fit(steps: &mut dyn Iterator<Item = &Step<'static, ExternalNode>>) -> usize {
    let mut sum = 0;
    steps
        .take_while(|step| (sum < MAX_EXCERPT_BYTES).then(|| sum += message_bytes(&step.what)).is_some())
        .count()
}

/// Labels the calls in a timeline.
#[derive(Debug)]
pub(crate) struct CallLabels;

impl Interpreter for CallLabels {
    fn step(&mut self, _: &[u8]) -> Interpretation {
        Interpretation::default()
    }

    fn request(&mut self, json: &str) -> Option<String> {
        Some(summarise_body(&serde_json::from_str(json).ok()?))
    }

    fn response(&mut self, json: &str) -> Option<String> {
        self.request(json)
    }
}

/// Names the spans. The field has the names of the nodes and services.
pub(crate) struct SpanNames<'a>(pub(crate) &'a [String]);

impl Narrator<ExternalNode> for SpanNames<'_> {
    fn service(&self, node: NodeId) -> String {
        self.0[node.0 as usize - 1].clone()
    }

    /// Labels a request's span with the `type` of its message.
    fn request_span_name(&self, message: &Body) -> Option<&'static str> {
        Some(synod_protocol::Message::kind(message))
    }

    fn outcome(&self, response: &Body) -> &'static str {
        if Outcome::of(&response.0) == Outcome::Ok { "done" } else { "error" }
    }

    fn request_title(&self, request: &Body) -> String {
        summarise_body(&serde_json::from_str(&request.0).unwrap_or_default())
    }
}
