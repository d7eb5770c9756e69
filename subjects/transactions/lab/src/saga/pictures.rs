//! The rows of a node in the timeline, and the traces in Jaeger. A saga is one trace: that of the call which
//! asked for it.
use synod_protocol::{Effect, Message as _, NodeId, link::Packet};
use synod_telemetry::{Milestone, Narrator, TraceKey, Verdict};
use synod_transactions::saga::{
    Plan, Progress, Response, SagaEvent, SagaId, SagaMessage, Server, Task, Timer, View,
};

use crate::film::{Cell, Row, Status};

pub(super) fn rows(server: &Server) -> Vec<Row> {
    let state = server.state();
    let sagas = state.log.values().map(|token| {
        let status = match token.task {
            Task::Completed => Status::Committed,
            Task::Compensated => Status::Aborted,
            _ => Status::Pending,
        };
        let task = match token.task {
            Task::Do(step) => format!("do {step}"),
            Task::Undo(step) => format!("undo {step}"),
            Task::Release(step) => format!("release {step}"),
            Task::Completed => "completed".to_owned(),
            Task::Compensated => "compensated".to_owned(),
        };
        Cell::new(task, status).named(token.saga)
    });
    let steps = state.steps().map(|(id, progress)| {
        let cell = match progress {
            Progress::Done { step, .. } => Cell::new(step, Status::Committed),
            Progress::Refused => Cell::new("refused", Status::Aborted),
            Progress::Undone => Cell::new("undone", Status::Aborted),
        };
        cell.named(format!("{}/{}", id.saga, id.index))
    });
    let stocks = state.gains.keys().map(|key| format!("k{key}={}", server.stock(*key)));
    vec![
        Row::new("saga log", sagas.collect()),
        Row::new("steps", steps.collect()),
        Row::list("stock", stocks),
    ]
}

#[derive(Debug)]
pub(super) struct Traces;

fn trace_key(saga: SagaId) -> TraceKey {
    TraceKey::call(saga.client, saga.number)
}

fn saga_of(message: &SagaMessage) -> Option<SagaId> {
    match message {
        SagaMessage::Command { saga, .. } | SagaMessage::Reply { saga, .. } => Some(*saga),
        SagaMessage::Relay(Packet::Data { body, .. }) => Some(body.saga),
        SagaMessage::Relay(Packet::Ack { .. }) => None,
    }
}

impl Narrator<Server> for Traces {
    crate::narrates!(super::Saga);

    fn timer_trace(&mut self, _: NodeId, _: Timer, effects: &[Effect<Server>], _: &View) -> Option<TraceKey> {
        effects.iter().find_map(|effect| match effect {
            Effect::Send(_, message) => saga_of(message).map(trace_key),
            Effect::Event(SagaEvent::Stuck { id, .. }) => Some(trace_key(id.saga)),
            _ => None,
        })
    }

    fn message_traces(&mut self, _: NodeId, _: NodeId, message: &SagaMessage) -> Vec<TraceKey> {
        saga_of(message).map(trace_key).into_iter().collect()
    }

    fn milestones(&mut self, _: NodeId, event: &SagaEvent) -> Vec<Milestone> {
        let saga = match *event {
            SagaEvent::TimedOut { saga, .. } => Some(saga),
            _ => event.ending().map(|(saga, _)| saga),
        };
        saga.map(|saga| Milestone::of(trace_key(saga))).into_iter().collect()
    }

    /// Names the span of a request between nodes. `None` omits the span.
    fn request_span_name(&self, message: &SagaMessage) -> Option<&'static str> {
        match message.kind() {
            "Do" => Some("step"),
            "Undo" => Some("compensation"),
            "Release" => Some("release"),
            _ => None,
        }
    }

    /// The span of a refusal links to the saga that holds the mark.
    fn verdict(&mut self, _: NodeId, event: &SagaEvent) -> Option<Verdict> {
        let verdict = Verdict::of(event.describe())?;
        Some(match *event {
            SagaEvent::Refused { marked_by: Some(saga), .. } => verdict.because_of(trace_key(saga)),
            _ => verdict,
        })
    }

    fn outcome(&self, response: &Response) -> &'static str {
        match response {
            Response::Completed { .. } => "completed",
            Response::Compensated => "compensated",
            Response::Invalid(_) => "invalid",
        }
    }

    fn request_title(&self, plan: &Plan) -> String {
        format!("saga: {plan}")
    }
}
