//! Implements the debugger's type-erased `Cluster` for each algorithm. The cluster stays in memory between
//! the user's actions.
//!
//! A session starts from a replay file's contents (a `Counterexample`, although it need not fail). The
//! cluster buffers its steps as trace lines, from which a `FilmBuilder` builds the HTML timeline.
use std::{cell::RefCell, collections::BTreeSet, io::Write};

use serde_json::Value as Json;
use synod_film::FilmBuilder;
use synod_protocol::{
    Answer, ClientId, Effect, Input, Node, NodeId, Nodes, Observer, Place, Step, StepKind, Violation,
    verdicts::{Verdict, Verdicts},
};
use synod_simulator::{
    Draws, DynObserver, Site, repeating,
    untimed::{Action, Address, Judge as _, UntimedCluster},
};
use synod_telemetry::trace_file::{Writer, append_step};

pub use crate::data::live::{Cluster, Content, Timer};
use crate::{
    counterexample::{
        Counterexample,
        actions::{self, Line, Scheduled},
    },
    simulated::{Invariants, Simulated, debugger_request_text, safety_checks, to_json},
    subject::{Subject, node_config_from_json},
    verdict::{HistoryVerdict, Properties, RunEnd, UntimedChecker, history_verdict},
};

/// The debugger's name for the property that a run violates if it is serializable, but in no order that
/// agrees with real time.
const STRICT_SERIALIZABILITY: &str = "Strict Serializability";

/// Boots the nodes of a run, and executes none of its actions.
pub fn boot(subject: &Subject, run: &Counterexample) -> Box<dyn Cluster> {
    (subject.boot_debugger)(run)
}

/// Implements [`boot`] for one algorithm.
pub(crate) fn start<A: Simulated>(run: &Counterexample) -> Box<dyn Cluster> {
    let node_config_json = &run.node;
    let node_config = node_config_from_json::<A>(node_config_json);
    let properties = Properties::of::<A>(&node_config);
    let checker = UntimedChecker::<A>::of(run.nodes, node_config, node_config_json);

    let mut trace = Vec::new();
    // Creating the writer puts the trace's header into the buffer. Writing to memory cannot fail.
    let _ = Writer::new(&mut trace as &mut dyn Write, &super::trace_header(A::NAME, run));
    // The cluster borrows its observer, as all other clusters do, so that it is not compiled a second time.
    // The observer is therefore leaked, and `Drop` frees its contents.
    let recorder = Box::leak(Box::new(RefCell::new(Recorder {
        trace,
        timers: Vec::new(),
        invariants: Some(safety_checks::<A>()),
    })));

    let random_choices = actions::random_choices(&actions::from_lines::<A::Node>(run.actions()));
    let recorder = &*recorder;
    // The nodes boot in a cluster without a scheduler, where only the session's actions make anything happen.
    let cluster: UntimedCluster<_, _> = checker.world(run.nodes, recorder, random_choices);
    let consistency = HistoryVerdict::Consistent;
    Box::new(TypedCluster::<A> { cluster, recorder, properties, consistency, answered_calls: 0 })
}

/// Implements the type-erased [`Cluster`] with the nodes of one algorithm.
struct TypedCluster<A: Simulated> {
    cluster: UntimedCluster<A::Node, DynObserver<'static, A::Node>>,
    recorder: &'static RefCell<Recorder<A::Node>>,
    /// The properties on which the debugger shows verdicts.
    properties: Properties,
    /// The cached verdict on the clients' history, and the number of responses that it covers.
    consistency: HistoryVerdict,
    answered_calls: usize,
}

/// Observes each step: buffers its trace line, tracks the armed timers, and checks the invariants.
struct Recorder<N: Node> {
    trace: Vec<u8>,
    timers: Vec<Timer>,
    invariants: Option<Box<dyn Invariants<N>>>,
}

impl<A: Simulated> Drop for TypedCluster<A> {
    fn drop(&mut self) {
        self.recorder.replace(Recorder { trace: Vec::new(), timers: Vec::new(), invariants: None });
    }
}

impl<N: Node> Observer<N> for Recorder<N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        if append_step(&mut self.trace, step).is_err() {
            // Ending the incomplete line lets the reader of the trace report it as invalid.
            self.trace.push(b'\n');
        }

        if let Place::Node(node) = step.place {
            let disarm = |timers: &mut Vec<Timer>, timer: &N::Timer| {
                let value = to_json(timer).unwrap_or_default();
                timers.retain(|armed| armed.node != node || armed.value != value);
                value
            };
            match &step.what {
                StepKind::Crashed { .. } => self.timers.retain(|timer| timer.node != node),
                StepKind::Handled { input, .. } if let Input::Timer(timer) = &**input => {
                    disarm(&mut self.timers, timer);
                }
                _ => {}
            }

            for (index, effect) in step.what.effects().iter().enumerate() {
                let (Effect::SetTimer(timer, _) | Effect::CancelTimer(timer)) = effect else { continue };
                let value = disarm(&mut self.timers, timer);
                if let Effect::SetTimer(_, after) = effect {
                    let name = crate::readable(timer);
                    let set_by = (step.number, index);
                    self.timers.push(Timer { node, value, name, set_by, after: after.clone() });
                }
            }
        }

        self.invariants.as_mut().map_or(Ok(()), |invariants| invariants.observe(step, nodes))
    }

    fn describe(&self, input: &Input<N>) -> Option<String> {
        self.invariants.as_ref()?.describe(input)
    }
}

impl<A: Simulated> TypedCluster<A> {
    /// Returns the small numbers that no call has written, in ascending order.
    fn unwritten_values(&self) -> impl Iterator<Item = i64> {
        let mut written = BTreeSet::new();
        for call in self.cluster.calls() {
            // This renumbers a copy of the request, only to visit the values that it writes.
            A::renumber(&mut call.request.clone(), &mut |value| {
                written.insert(value);
                value
            });
        }
        // A value can be appended to a list only once, so the workload of transactions leaves the single
        // digits to the user.
        let first = if A::promise().is_of_transactions() { 10 } else { 1 };
        (first..).filter(move |value| !written.contains(value))
    }
}

impl<A: Simulated> Cluster for TypedCluster<A> {
    /// Executes an action that is given in JSON. Returns its line for the replay file, or `None` if it is
    /// invalid or not enabled.
    fn act(&mut self, action: &str, at_us: Option<u64>) -> Option<Line> {
        let scheduled =
            Scheduled { at_us, ..actions::parse_lines::<A::Node>([action].iter().copied()).ok()?.pop()? };
        if !scheduled.execute(&mut self.cluster) {
            return None;
        }

        let answered_calls = self.cluster.calls().iter().filter(|call| call.returned.is_some()).count();
        // Only a new call or a new answer changes the history, so other actions need no new check.
        if answered_calls != self.answered_calls || matches!(scheduled.action, Action::Request { .. }) {
            self.consistency = history_verdict::<A>(self.cluster.calls());
            self.answered_calls = answered_calls;
        }
        Some(scheduled.line())
    }

    fn now_us(&self) -> u64 {
        self.cluster.now().0 / 1_000
    }

    /// Moves the buffered trace lines into the timeline, and returns the number of all steps so far.
    fn record(&mut self, film_builder: &mut FilmBuilder) -> u64 {
        let _ = film_builder.write_all(&std::mem::take(&mut self.recorder.borrow_mut().trace));
        self.cluster.steps()
    }

    fn packets(&self) -> Vec<(u64, Address)> {
        self.cluster.in_flight()
    }

    /// Describes a packet in flight for the debugger's page.
    fn content(&self, packet: &Address) -> Option<Content> {
        // An algorithm may supply its own short texts for the timeline.
        let captions = A::captions();
        if let (Some((caller, answer)), Place::Client(client)) =
            (self.cluster.answer_on_its_way(packet), packet.to)
        {
            let is_open = self.cluster.calls().iter().any(|call| {
                call.client == caller.client && call.number == caller.number && call.returned.is_none()
            });
            let is_current_attempt = is_open && self.cluster.node_of_open_call(client) == Some(caller.via);

            let (text, redirect) = match answer {
                Answer::Done(response) => {
                    let text = captions.and_then(|captions| captions.response(response));
                    (text.unwrap_or_else(|| A::format_response(response)), None)
                }
                // A redirect suggests the next node to try, which matters only if the client still waits for
                // this attempt.
                Answer::Elsewhere(hint) => ("not here".to_owned(), is_current_attempt.then_some(*hint)),
            };
            return Some(Content { text, redirect, ..Content::default() });
        }

        match self.cluster.input_in_flight(packet)? {
            Input::Message(_, message) => Some(Content {
                text: A::label(message),
                value: to_json(message).unwrap_or_default(),
                // The algorithm may define the label and the style of the message's arrow.
                look: captions.and_then(|captions| captions.message(message)),
                redirect: None,
            }),
            Input::Request(_, request) => {
                Some(Content { text: debugger_request_text::<A>(request), ..Content::default() })
            }
            Input::Timer(_) => None,
        }
    }

    fn timers(&self) -> Vec<Timer> {
        self.recorder.borrow().timers.clone()
    }

    fn is_up(&self, node: NodeId) -> bool {
        self.cluster.nodes().get(node).is_some()
    }

    fn asked_last(&self, client: ClientId) -> Option<NodeId> {
        self.cluster.node_of_open_call(client)
    }

    /// Draws the client's next request from the algorithm's workload.
    fn request(&self, client: ClientId, seed: u64) -> Json {
        let (client, nth) = self.cluster.next_call(client);
        // The random numbers depend only on the seed, the client and the number of its call.
        let mut draws = Draws::new(seed, Site::Workload, client.0.into(), nth);
        let mut request = A::request(client, nth, &mut draws);

        // The workload's long values are replaced by small ones, which are easier to read.
        let mut unwritten = self.unwritten_values();
        A::renumber(&mut request, &mut |value| unwritten.next().unwrap_or(value));

        // Some requests quote an earlier response, such as a fencing token.
        if let Some(insert_response) = A::reuse_response() {
            request = repeating(insert_response, request, client, self.cluster.calls(), &mut draws);
        }
        to_json(&request).unwrap_or_default()
    }

    fn violation(&self) -> Option<Violation> {
        match (self.cluster.violation(), &self.consistency) {
            (Some(violation), _) | (None, HistoryVerdict::Violated(violation)) => Some(violation.clone()),
            _ => None,
        }
    }

    /// Returns the same as `violation`, but under a more precise name if only the real-time order of
    /// transactions is wrong.
    fn shown_violation(&self) -> Option<Violation> {
        let violation = self.violation()?;
        let violates_only_real_time_order =
            self.cluster.violation().is_none() && A::promise().fails_only_strictness(self.cluster.calls());
        if !violates_only_real_time_order {
            return Some(violation);
        }
        Some(Violation::new(STRICT_SERIALIZABILITY, violation.message()))
    }

    fn verdicts(&self) -> Verdicts {
        // The session is judged like a run that ends now, without a liveness phase. Any violation is added
        // afterwards.
        let end = RunEnd {
            violation: None,
            stopped: None,
            liveness: None,
            requirements: None,
            has_answers: self.answered_calls > 0,
        };

        let why_not_checked = |name: &str| self.recorder.borrow().invariants.as_ref()?.not_checked(name);
        let mut verdicts = self.properties.verdicts(&end, Some(&self.consistency.result()), &why_not_checked);
        if let Some(violation) = self.shown_violation() {
            if violation.property == STRICT_SERIALIZABILITY {
                let consistency_property = A::promise().property();
                verdicts.set(consistency_property, Verdict::Holds);
            }
            verdicts.violate(&violation);
        }
        verdicts
    }
}
