//! The algorithm's side of the interactive debugger, `synod play`.
//!
//! A session is a list of actions on an untimed cluster. It is stored as a [`Counterexample`], so it can be
//! saved and replayed like anything that a sweep finds.
//!
//! Playing the list yields a [`Scene`]: the violation, if any, and the enabled actions, each as a [`Choice`].
use std::{cell::RefCell, io::Write, mem};

use synod_protocol::{Input, Node, Nodes, Observer, Place, Step, Violation};
use synod_simulator::{
    Draws, Site, repeating,
    untimed::{Action, Judge as _, UntimedCluster},
};
use synod_telemetry::trace_file::{Header, Writer};

pub use crate::data::{AutoSteps, Choice, ConvertedSteps, Missing, Scene};
use crate::{
    counterexample::{
        Counterexample, Schedule,
        actions::{self, Line},
    },
    simulated::{Simulated, debugger_request_text, safety_checks, simulation},
    subject::node_config_from_json,
    verdict::UntimedChecker,
};

#[doc(hidden)]
pub mod live;
mod missing;
#[doc(hidden)]
pub mod settings;
pub(crate) mod requests;
pub use requests::{in_words, typed_request};
pub(crate) mod to_actions;

/// Plays the actions, writes every step as a trace, and returns the resulting scene and any further actions.
pub(crate) fn play<A: Simulated>(
    session: &Counterexample,
    auto_steps: &AutoSteps,
    trace: &mut dyn Write,
) -> (Scene, Vec<Line>) {
    let Counterexample { node: node_config_json, course: schedule, .. } = session;
    let node_config = node_config_from_json::<A>(node_config_json);
    let checker = UntimedChecker::<A>::of(session.nodes, node_config, node_config_json);
    let sink = TraceSink(Writer::new(trace, &trace_header(A::NAME, session)).ok());
    let observers = RefCell::new((sink, safety_checks::<A>()));

    if let Schedule::Timed(config) = schedule {
        // The debugger cannot steer a timed run, so it is simulated as it was found.
        if let Ok(run) = simulation::<A>(config, checker.config(session.nodes), &observers) {
            run.run();
        }
        return (Scene::default(), Vec::new());
    }

    let actions = actions::from_lines::<A::Node>(session.actions());
    // The nodes repeat the random choices that the actions record.
    let random_choices = actions::random_choices(&actions);
    let mut cluster = checker.world(session.nodes, &observers, random_choices);
    // An action is skipped if it is not enabled when its turn comes.
    let skipped = (0..actions.len()).filter(|index| !actions[*index].execute(&mut cluster)).collect();
    // The cluster then takes some steps by itself, without the nodes that are cut off.
    let further_actions = cluster.auto_step(&auto_steps.cut_off, auto_steps.most);

    // If no step has violated an invariant, the history of the clients' calls is checked.
    let violation = cluster.violation().cloned().or_else(|| checker.verdict(cluster.calls()));
    let choices = if cluster.violation().is_some() { Vec::new() } else { choices::<A, _>(&cluster) };
    // After a violation, the user is offered the messages that never arrived.
    let missing = if violation.is_some() { missing::missing::<A>(session) } else { Vec::new() };
    (Scene { violation, choices, skipped, missing }, actions::to_lines(&further_actions))
}

fn trace_header(algorithm: &str, session: &Counterexample) -> Header {
    // Only a timed run has a configuration, which is how readers of the trace recognize it.
    let config = match session.schedule() {
        Schedule::Timed(config) => serde_json::to_value(config).unwrap_or_default(),
        Schedule::Actions(_) => serde_json::Value::Null,
    };
    // A session stores the plan of its Byzantine nodes (`liars`) inside the node settings. The header keeps
    // the two apart.
    let mut header = Header::new(algorithm, session.seed.unwrap_or(0), session.nodes, config)
        .with_node_config(crate::byzantine::without_plan(&session.node).clone())
        .with_liars(&session.liars());
    // The trace also counts the second copies of Byzantine nodes, and an old disk that boots again.
    header.nodes = session.places();
    header
}

/// Writes each step to the trace. The writer is `None` if the header could not be written.
struct TraceSink<'a>(Option<Writer<&'a mut dyn Write>>);

impl<N: Node> Observer<N> for TraceSink<'_> {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        let Some(writer) = &mut self.0 else { return Ok(()) };
        // The output refuses further writes once it has all the steps that it needs. An observer can stop the
        // run only by returning a violation.
        let written = writer.step(step);
        written.map_err(|_| Violation::new("Recording", "no further step is needed"))
    }
}

/// Lists the actions that the user can take next, each with its text.
fn choices<A: Simulated, O: Observer<A::Node>>(cluster: &UntimedCluster<A::Node, O>) -> Vec<Choice> {
    let mut enabled = cluster.enabled_actions();
    enabled.extend(retries(cluster));
    enabled.extend(requests::<A, O>(cluster));
    let lines = actions::to_lines(&enabled);

    let choices = enabled.iter().zip(lines).map(|(action, Line { json, text })| {
        let node_at = |place| if let Place::Node(id) = place { Some(id) } else { None };
        let (kind, node) = match action {
            Action::Deliver(address) | Action::Drop(address) => ("deliver", node_at(address.to)),
            Action::Fire { node, .. } => ("fire", Some(*node)),
            Action::Crash { node, .. } => ("crash", Some(*node)),
            Action::Boot { node } => ("boot", Some(*node)),
            Action::Wipe { node } => ("wipe", Some(*node)),
            Action::Choose { node, .. } | Action::ChooseAtStart { node, .. } => ("choose", Some(*node)),
            Action::Request { via, .. } | Action::Retry { via, .. } => ("ask", Some(*via)),
        };

        // A delivery is labelled with the contents of the packet in flight.
        let text = match action {
            Action::Deliver(address) => match cluster.input_in_flight(address) {
                Some(Input::Message(_, message)) => format!("{text}: {}", A::label(message)),
                Some(Input::Request(_, request)) => {
                    format!("{text}: {}", debugger_request_text::<A>(request))
                }
                _ => text,
            },
            Action::Request { client, request, .. } => {
                format!("{client}: {}", debugger_request_text::<A>(request))
            }
            Action::Fire { timer, .. } => format!("{timer:?}"),
            _ => text,
        };
        Choice { kind, node, action: json, text }
    });
    choices.collect()
}

/// Lists the possible retries. After a redirect or a timeout, a client may retry its pending call at any
/// running node.
fn retries<N: Node, O: Observer<N>>(cluster: &UntimedCluster<N, O>) -> Vec<Action<N>> {
    let running_nodes: Vec<_> = cluster.nodes().iter().map(|(id, _)| id).collect();
    let pending_calls = cluster.calls().iter().filter(|call| call.returned.is_none());
    let retries = pending_calls.flat_map(|call| {
        let client = call.client;
        running_nodes.iter().map(move |via| Action::Retry { client, via: *via, arrives: true })
    });
    retries.collect()
}

/// The number of requests that are drawn from the workload to find one of each kind.
const REQUEST_SAMPLES: usize = 32;

/// Lists a request of each kind for each running node, from a client without a pending call.
fn requests<A: Simulated, O: Observer<A::Node>>(
    cluster: &UntimedCluster<A::Node, O>,
) -> Vec<Action<A::Node>> {
    let calls = cluster.calls();
    let client = (1..)
        .map(synod_protocol::ClientId)
        .find(|client| calls.iter().all(|call| call.client != *client || call.returned.is_some()));
    let Some(client) = client else { return Vec::new() };

    let nth = calls.len() as u64 + 1;
    let mut draws = Draws::new(0, Site::Workload, client.0.into(), nth);
    let mut kinds = Vec::new();
    let mut requests = Vec::new();
    // The kinds of request cannot be enumerated, so sample the workload.
    for _ in 0..REQUEST_SAMPLES {
        let mut request = A::request(client, nth, &mut draws);
        // Some requests quote an earlier response, such as a fencing token.
        if let Some(insert_response) = A::reuse_response() {
            request = repeating(insert_response, request, client, calls, &mut draws);
        }
        let kind = mem::discriminant(&request);
        // If all requests are of one kind, such as transactions, up to four of them are offered.
        let is_new = !kinds.contains(&kind) || kinds.len() == 1 && requests.len() < 4;
        if is_new && !requests.contains(&request) {
            kinds.push(kind);
            kinds.dedup();
            requests.push(request);
        }
    }

    let running_nodes: Vec<_> = cluster.nodes().iter().map(|(id, _)| id).collect();
    let mut actions = Vec::new();
    for via in running_nodes {
        for request in &requests {
            actions.push(Action::Request { client, via, request: request.clone(), arrives: true });
        }
    }
    actions
}
