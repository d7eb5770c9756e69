//! The algorithm's side of the interactive debugger, `synod play`.
//!
//! A session is a list of actions, which is a [`Counterexample`] without a violation. It can be saved and replayed like anything that a
//! sweep finds.
//!
//! The actions drive a `World`, an untimed cluster that a `Judge` builds and checks. The resulting `Scene` has the violation, if any, and
//! the actions that the user can choose next. `GoOn` asks for up to `most` further actions, which are chosen automatically.
use std::{cell::RefCell, io::Write, mem};

use synod_protocol::{Input, Node, Nodes, Observer, Place, Step, Violation};
use synod_simulator::{
    Draws, Site, repeating,
    untimed::{Action, Judge as _, World},
};
use synod_telemetry::trace_file::{Header, Writer};

pub use crate::data::{Choice, GoOn, Missing, Scene};
use crate::{
    counterexample::{
        Counterexample, Course,
        actions::{self, Line},
    },
    simulated::{Simulated, asked, simulation, watch},
    subject::typed,
    verdict::Judge,
};

#[doc(hidden)]
pub mod live;
mod missing;
#[doc(hidden)]
pub mod settings;
mod typed;
pub(crate) use typed::read;
pub use typed::{in_words, typed_request};
mod untimed;

/// Plays the actions, writes every step as a trace, and returns the resulting scene and any further actions.
pub(crate) fn scene<A: Simulated>(
    played: &Counterexample,
    go_on: &GoOn,
    trace: &mut dyn Write,
) -> (Scene, Vec<Line>) {
    let node = typed::<A>(&played.node);
    // `false` means that the run does not continue after its last action for a liveness check.
    let judge = Judge::<A>::of(played.nodes, node, &played.node, false);
    // For a timed run, `most` instead asks to convert that many of its first steps to actions.
    if let (Course::Timed(config), 1..) = (&played.course, go_on.most) {
        return untimed::actions::<A>(config, judge.config(played.nodes), go_on.most as u64);
    }
    let sink = TraceSink(Writer::new(trace, &header(A::NAME, played)).ok());
    let observers = RefCell::new((sink, watch::<A>()));
    if let Course::Timed(config) = &played.course {
        // The debugger cannot steer a timed run, so it is simulated as it was found.
        if let Ok(run) = simulation::<A>(config, judge.config(played.nodes), &observers) {
            run.run();
        }
        return (Scene::default(), Vec::new());
    }
    let actions = actions::typed::<A::Node>(played.actions());
    // The nodes repeat the random choices that the actions record.
    let chance = actions::chance(&actions);
    let mut world = judge.world(played.nodes, &observers, chance);
    let skipped = (0..actions.len()).filter(|index| !actions[*index].execute(&mut world)).collect();
    let more = world.go_on(&go_on.cut_off, go_on.most);
    let violation = world.violation().cloned().or_else(|| judge.verdict(world.calls()));
    let choices = if world.violation().is_some() { Vec::new() } else { choices::<A, _>(&world) };
    // After a violation, the user is offered the messages that never arrived.
    let missing = if violation.is_some() { missing::missing::<A>(played) } else { Vec::new() };
    (Scene { violation, choices, skipped, missing }, actions::written(&more))
}

fn header(algorithm: &str, played: &Counterexample) -> Header {
    // Only a timed run has a configuration, which is how readers of the trace recognize it.
    let config = match &played.course {
        Course::Timed(config) => serde_json::to_value(config).unwrap_or_default(),
        Course::Actions(_) => serde_json::Value::Null,
    };
    let mut header = Header::new(algorithm, played.seed.unwrap_or(0), played.nodes, config)
        .with_node_config(crate::liars::settings(&played.node).clone())
        .with_liars(&played.liars());
    header.nodes = played.places();
    header
}

struct TraceSink<'a>(Option<Writer<&'a mut dyn Write>>);

impl<N: Node> Observer<N> for TraceSink<'_> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        let Some(writer) = &mut self.0 else { return Ok(()) };
        // A sink that has seen enough refuses the next step, and an observer can end a run only by a violation.
        let written = writer.step_with_fault(step, step.fault_event(nodes).as_deref());
        written.map_err(|_| Violation::new("Recording", "no further step is needed"))
    }
}

fn choices<A: Simulated, O: Observer<A::Node>>(world: &World<A::Node, O>) -> Vec<Choice> {
    let mut possible = world.possible();
    possible.extend(retries(world));
    possible.extend(requests::<A, O>(world));
    let lines = actions::written(&possible);
    let choices = possible.iter().zip(lines).map(|(action, Line { json, text })| {
        let at = |place| if let Place::Node(id) = place { Some(id) } else { None };
        let (kind, node) = match action {
            Action::Deliver(address) | Action::Drop(address) => ("deliver", at(address.to)),
            Action::Fire { node, .. } => ("fire", Some(*node)),
            Action::Crash { node, .. } => ("crash", Some(*node)),
            Action::Boot { node } => ("boot", Some(*node)),
            Action::Wipe { node } => ("wipe", Some(*node)),
            Action::Choose { node, .. } | Action::ChooseAtStart { node, .. } => ("choose", Some(*node)),
            Action::Request { via, .. } | Action::Retry { via, .. } => ("ask", Some(*via)),
        };
        let text = match action {
            Action::Deliver(address) => match world.on_its_way(address) {
                Some(Input::Message(_, message)) => format!("{text}: {}", A::label(message)),
                Some(Input::Request(_, request)) => format!("{text}: {}", asked::<A>(request)),
                _ => text,
            },
            Action::Request { client, request, .. } => format!("{client}: {}", asked::<A>(request)),
            Action::Fire { timer, .. } => format!("{timer:?}"),
            _ => text,
        };
        Choice { kind, node, action: json, text }
    });
    choices.collect()
}

/// Lists the possible retries. After a redirect or a timeout, a client may retry its pending call at any running node.
fn retries<N: Node, O: Observer<N>>(world: &World<N, O>) -> Vec<Action<N>> {
    let up: Vec<_> = world.nodes().iter().map(|(id, _)| id).collect();
    let open = world.calls().iter().filter(|call| call.returned.is_none());
    let retries = open.flat_map(|call| {
        let client = call.client;
        up.iter().map(move |via| Action::Retry { client, via: *via, arrives: true })
    });
    retries.collect()
}

/// Lists a request of each kind for each running node, from a client without a pending call.
fn requests<A: Simulated, O: Observer<A::Node>>(world: &World<A::Node, O>) -> Vec<Action<A::Node>> {
    let calls = world.calls();
    let client = (1..)
        .map(synod_protocol::ClientId)
        .find(|client| calls.iter().all(|call| call.client != *client || call.returned.is_some()));
    let Some(client) = client else { return Vec::new() };
    let nth = calls.len() as u64 + 1;
    let mut draws = Draws::new(0, Site::Workload, client.0.into(), nth);
    let mut kinds = Vec::new();
    let mut requests = Vec::new();
    // The kinds of request cannot be enumerated, so sample the workload.
    for _ in 0..32 {
        let mut request = A::request(client, nth, &mut draws);
        // Some requests quote an earlier response, such as a fencing token.
        if let Some(repeat) = A::repeats() {
            request = repeating(repeat, request, client, calls, &mut draws);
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
    let up: Vec<_> = world.nodes().iter().map(|(id, _)| id).collect();
    let asks = up.into_iter().flat_map(|via| {
        let of = |request: &_| Action::Request { client, via, request: Clone::clone(request), arrives: true };
        requests.iter().map(of).collect::<Vec<_>>()
    });
    asks.collect()
}
