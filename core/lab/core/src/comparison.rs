//! Puts a load on an algorithm that replicates the key–value store, and measures it, so that several
//! algorithms can be compared.
//!
//! This is the library behind `synod compare`. A [`Contestant`] is one such algorithm without its type. It is
//! simulated under a [`Load`], which may crash one server, the [`Victim`].
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    time::Duration,
};

use synod_kv::{Command, Skew, Values, Workload};
use synod_linearizability::Op;
use synod_protocol::{
    ClientId, Effect, Input, Message as _, Node, NodeId, Nodes, Observer, Place, Step, StepKind, Time,
    Violation,
};
use synod_simulator::{Action, Config, Delay, Draws, Fault, LivenessGoal, Moment, Scenario, Who};

use crate::{
    load::Load as RequestGenerator,
    promise::Kind,
    simulated::{Simulated, simulation_of},
};

mod measured;
pub use measured::{Measured, by_piece};

/// An algorithm that replicates the key–value store, and the servers whose crash is worth measuring.
pub trait Replicates: Simulated<Node: Node<Request: From<Command>>> {
    /// The servers to crash, one in each measurement, with their labels for the report. An algorithm that
    /// names none is left out of the tables of load and crashes.
    const VICTIMS: &'static [(&'static str, Victim)];

    /// Returns whether this event says that the reads answered after it were dirty: they had to wait until
    /// the server knew what another one had committed (CRAQ §2.3). By default, all reads are clean.
    fn answers_dirty(_: &<Self::Node as Node>::Event) -> bool {
        false
    }
}

/// A server that fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Victim {
    /// The server that leads at the time of the crash.
    Favourite,
    /// `First`, `Middle` and `Last` are places among the servers that hold data: the head, the middle and the
    /// tail of a chain.
    First,
    /// The middle of a chain.
    Middle,
    /// The tail of a chain.
    Last,
}

/// The registry's entry for an algorithm that takes part in the comparison.
#[derive(Clone, Copy, Debug)]
pub struct Contestant {
    /// The name of the algorithm.
    pub name: &'static str,
    /// The algorithm's [`Replicates::VICTIMS`].
    pub victims: &'static [(&'static str, Victim)],
    /// Simulates the algorithm under a workload, and returns the measurements.
    pub measure: fn(&Load) -> Measured,
}

impl Contestant {
    /// Says whether the algorithm takes part in the tables of load and crashes, which need clusters of every
    /// size.
    pub fn is_in_all_tables(&self) -> bool {
        !self.victims.is_empty()
    }
}

/// Erases the type of an algorithm for the comparison.
pub(crate) const fn contestant<A: Replicates>() -> Contestant {
    Contestant { name: A::NAME, victims: A::VICTIMS, measure: measure::<A> }
}

/// The clients, the servers and the crash that an algorithm is measured with.
#[derive(Clone, Debug, PartialEq)]
pub struct Load {
    /// How many servers hold data. A node that never fails, such as a master, is not counted.
    pub servers: u32,
    /// How many clients make calls concurrently.
    pub clients: u32,
    /// How long a client pauses between two calls.
    pub think: Range<Duration>,
    /// How long a client waits for an answer before it asks another server.
    pub patience: Duration,
    /// The percentage of calls that are reads.
    pub reads_percent: u32,
    /// The number of keys. Clients choose among them uniformly.
    pub keys: u32,
    /// How long a server is busy with each message, request and timer; `None`: it takes no time.
    pub service: Option<Duration>,
    /// When a server crashes, and which one. It does not come back.
    pub crash: Option<(Duration, Victim)>,
    /// Only messages that arrive and calls that return in this time are counted.
    pub window: Range<Duration>,
}

/// The seed of all runs: it draws delays within narrow bounds, and keys.
const SEED: u64 = 2014;

fn measure<A: Replicates>(load: &Load) -> Measured {
    // The cluster needs `load.servers` nodes besides those that never fail.
    let spared_count = |nodes: u32| A::tolerance(nodes).spared.len() as u32;
    let nodes =
        (load.servers..).find(|&nodes| nodes - spared_count(nodes) == load.servers).unwrap_or(load.servers);
    let config = load.config(nodes, &A::tolerance(nodes).spared.into_iter().collect::<Vec<_>>());
    let config = Config { tolerance: A::tolerance(nodes), ..config };

    let workload = Workload::new(load.keys, Skew::Uniform, load.reads_percent, Values::Unique);
    let requests =
        RequestGenerator::new(move |client, nth, draws| get_or_put(&workload, client, nth, draws).into());
    let traffic = RefCell::new(Traffic {
        window: load.window.clone(),
        answers_dirty: A::answers_dirty,
        messages: BTreeMap::new(),
        bytes: 0,
        dirty: BTreeSet::new(),
    });

    // This cannot fail: the configuration above is valid.
    let Ok(simulation) = simulation_of::<A>(&config, A::config(nodes), requests, &traffic) else {
        return Measured::default();
    };
    let outcome = simulation.run();
    let traffic = traffic.into_inner();

    let mut measured = Measured {
        window: load.window.clone(),
        clients: load.clients,
        reads_percent: load.reads_percent,
        messages: traffic.messages,
        bytes: traffic.bytes,
        ..Measured::default()
    };

    // The linearizability checker maps calls to operations, which tells reads from writes.
    let Kind::Objects { operation, .. } = A::promise().kind else { return measured };
    for call in &outcome.calls {
        let Some((at, _)) = call.returned else { continue };
        if !within(&load.window, at) {
            continue;
        }
        let Some(operation) = operation.operation(call) else { continue };
        let (latencies, moments) = match operation.op {
            Op::Get if traffic.dirty.contains(&(call.client, call.number)) => {
                (&mut measured.dirty, &mut measured.read_at)
            }
            Op::Get => (&mut measured.clean, &mut measured.read_at),
            _ => (&mut measured.writes, &mut measured.wrote_at),
        };
        latencies.push(at - call.called);
        moments.push(at);
    }

    measured.clean.sort_unstable();
    measured.dirty.sort_unstable();
    measured.writes.sort_unstable();
    measured.read_at.sort_unstable();
    measured.wrote_at.sort_unstable();
    measured
}

/// Draws a client's `nth` call. Every write becomes a put of a number, so that all objects have the same
/// size.
fn get_or_put(workload: &Workload, client: ClientId, nth: u64, draws: &mut Draws) -> Command {
    match workload.command(client, nth, || draws.bits()) {
        command @ Command::Get { .. } => command,
        other => {
            let value = synod_kv::Value::Number(i64::from(client.0) * 1_000_000 + nth as i64);
            Command::Put { key: other.key(), value }
        }
    }
}

fn within(window: &Range<Duration>, at: Time) -> bool {
    window.contains(&(at - Time::ZERO))
}

impl Load {
    /// Configures the simulator with messages of about 1 ms and fsyncs of about 0.1 ms. The run ends with the
    /// window, and has no liveness phase. `spared` lists the nodes that never fail.
    fn config(&self, nodes: u32, spared: &[NodeId]) -> Config {
        let us = Duration::from_micros;
        let mut config = Config::new(SEED);
        config.nodes = nodes;
        config.clients = self.clients;
        config.operations = u64::MAX;
        // The phase with faults is the whole run.
        config.safety = self.window.end;
        config.liveness = LivenessGoal::new(0, Duration::ZERO);
        config.client.think = self.think.clone();
        config.client.try_for = self.patience;
        config.network.delay = Delay::Uniform(us(900)..us(1_100));
        config.disk.sync = us(90)..us(110);

        let servers: Vec<NodeId> = (1..=nodes).map(NodeId).filter(|id| !spared.contains(id)).collect();
        let mut scenario = Scenario::new("comparison");
        if let Some(service) = self.service {
            // Service time is modelled as a fault that slows down every node for the whole run.
            config.process.slow_step = service..service;
            let always = self.window.end..self.window.end;
            let slow = Action::new(Fault::SlowNode, always).who(Who::All);
            scenario = scenario.at(Moment::After(Duration::ZERO), [slow]);
        }

        if let Some((at, victim)) = self.crash {
            let who = match victim {
                Victim::Favourite => Who::Favourite,
                Victim::First => Who::Node(servers[0]),
                Victim::Middle => Who::Node(servers[servers.len() / 2]),
                Victim::Last => Who::Node(servers[servers.len() - 1]),
            };
            let down = self.window.end..self.window.end;
            scenario = scenario.at(Moment::After(at), [Action::new(Fault::Crash, down).who(who)]);
        }
        config.with_scenario(scenario)
    }
}

/// Counts the messages that nodes receive from each other, and notes which reads were dirty.
struct Traffic<N: Node> {
    window: Range<Duration>,
    answers_dirty: fn(&N::Event) -> bool,
    messages: BTreeMap<(NodeId, &'static str), u64>,
    bytes: u64,
    /// Clients and the numbers of their calls.
    dirty: BTreeSet<(ClientId, u64)>,
}

impl<N: Node> Observer<N> for Traffic<N> {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        let (Place::Node(to), StepKind::Handled { input, effects, .. }) = (step.place, &step.what) else {
            return Ok(());
        };
        if let Input::Message(from, message) = &**input
            && *from != to
            && within(&self.window, step.at)
        {
            *self.messages.entry((to, message.kind())).or_default() += 1;
            self.bytes += serde_json::to_vec(message).map_or(0, |text| text.len() as u64);
        }

        // An event is about the effects between it and the next event.
        let mut is_dirty = false;
        for effect in effects.iter() {
            match effect {
                Effect::Event(event) => is_dirty = (self.answers_dirty)(event),
                Effect::Reply(caller, _) if is_dirty => {
                    self.dirty.insert((caller.client, caller.number));
                }
                _ => {}
            }
        }
        Ok(())
    }
}
