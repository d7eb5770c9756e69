//! The simulation and its main loop, which takes the next event and handles it.
use synod_protocol::{
    Answer, Caller, ClientCall, Effects, Input, Message, Node, NodeId, Nodes, Observer, PacketId, Time,
    Violation,
};

use crate::assertion::install_hook;
use crate::client::Clients;
use crate::config::{Config, ConfigError};
use crate::connections::Connections;
use crate::draw::{Draws, Span, nanos};
use crate::keyed::Script;
use crate::nemesis::{FaultSource, Nemesis};
use crate::network::Links;
use crate::outcome::{Counts, Liveness, Outcome};
use crate::phase::Phase;
use crate::queue::{Queue, QueueKind};
use crate::scenario::Predicates;
use crate::server::Server;
use crate::sometimes::Tally;
use crate::stall::Stalls;
use crate::stream::Stream;
use crate::traffic::Traffic;

/// What clients ask.
pub trait Workload<N: Node> {
    /// The call number `nth` (1, 2, 3, …) of this client. It is a function of its arguments alone;
    /// `draws` belong to this call.
    fn next(&mut self, client: synod_protocol::ClientId, nth: u64, draws: &mut Draws) -> N::Request;

    /// The same for clients whose calls may repeat an earlier answer. `calls` are all calls so far, in the order of their beginning.
    fn next_after(
        &mut self,
        client: synod_protocol::ClientId,
        nth: u64,
        draws: &mut Draws,
        calls: &[ClientCall<N>],
    ) -> N::Request {
        let _ = calls;
        self.next(client, nth, draws)
    }
}

impl<N: Node, F: FnMut(synod_protocol::ClientId, u64, &mut Draws) -> N::Request> Workload<N> for F {
    fn next(&mut self, client: synod_protocol::ClientId, nth: u64, draws: &mut Draws) -> N::Request {
        self(client, nth, draws)
    }
}

/// A cluster of nodes and its clients in virtual time.
#[derive(Clone)]
pub struct Simulation<N: Node, W, O> {
    pub(crate) config: Config,
    pub(crate) node_config: N::Config,
    pub(crate) hooks: Hooks<N>,
    pub(crate) now: Time,
    /// How many events in a row happened at this same time.
    standstill: u64,
    pub(crate) queue: Queue<Event<N>>,
    pub(crate) stream: Stream<O>,
    pub(crate) phase: Phase,
    pub(crate) liveness: Liveness,
    pub(crate) counts: Counts,

    /// `None`: the node is down.
    pub(crate) nodes: Vec<Option<N>>,
    pub(crate) servers: Vec<Server<N>>,
    /// The list into which a node writes the effects of its step. It is kept, so that a step allocates none.
    pub(crate) effects: Effects<N>,
    pub(crate) sync: Span,
    pub(crate) slow_sync: Span,

    pub(crate) links: Links,
    pub(crate) traffic: Option<Box<Traffic<N>>>,
    pub(crate) connections: Option<Box<Connections<N>>>,

    pub(crate) workload: W,
    pub(crate) clients: Clients,
    pub(crate) calls: Vec<ClientCall<N>>,

    pub(crate) nemesis: Nemesis,
    pub(crate) stalls: Stalls,
    /// Records the draws of the run, or replaces them.
    pub(crate) script: Option<Box<Script>>,
}

/// Judges all nodes that are up together: says what is wrong with them, or `None`.
pub type Disagreement<N> = fn(Nodes<'_, N>) -> Option<String>;

/// Functions by which the caller describes its algorithm.
pub(crate) struct Hooks<N: Node> {
    pub(crate) favourite: fn(&N) -> bool,
    pub(crate) is_whole: fn(&N) -> bool,
    pub(crate) comes_back: fn(NodeId) -> bool,
    pub(crate) unsettled: fn(&N) -> Option<String>,
    pub(crate) disagreement: Option<Disagreement<N>>,
    pub(crate) takes_effect: fn(&N::Response) -> bool,
    pub(crate) ends_session: fn(&N::Response) -> bool,
    pub(crate) predicates: Predicates<N>,
}

impl<N: Node> Clone for Hooks<N> {
    fn clone(&self) -> Self {
        Hooks { predicates: self.predicates.clone(), ..*self }
    }
}

/// An event in the queue. Its tag takes a whole word, so that an event is moved in whole words: a processor that stores odd
/// pieces cannot load them again at once.
#[derive(Clone)]
#[repr(u64)]
pub(crate) enum Event<N: Node> {
    /// A packet arrives at a node.
    Arrival(PacketId, NodeId, Input<N>),
    /// A packet arrives at a client.
    Answer(PacketId, Caller, Answer<N::Response>),
    Timer(NodeId, N::Timer),
    /// A sync ends that was begun in this life of the node.
    Synced(NodeId, u64),
    /// The alarm of the client in this slot rings.
    Client(u32),
    /// A node boots, perhaps after this strike took it down.
    Boot(NodeId, Option<FaultSource>),
    /// A node crashes if it is still in this life, and a crash is pending or it is in a crash loop.
    Crash(NodeId, u64),
    Strike(FaultSource),
    /// A fault that comes and goes does so.
    Beat(FaultSource),
    StrikeEnds(FaultSource),
    /// A slow node finishes a step of the slow phase with this number.
    StepDone(NodeId, u64),
    /// The next message by priority is delivered.
    Deliver,
    /// The scenario ends all faults.
    Heal,
    SafetyEnds,
    LivenessEnds,
    CheckSettled,
    /// A node tries to connect to this peer again.
    Connect(NodeId, NodeId),
    /// The next call of an open loop is due.
    Offer,
}

/// The property that a run violates in which a node keeps time from passing, by timers of no length that it sets for ever.
pub const STANDSTILL: &str = "Time goes on";

/// A run ends after so many events at one time.
const MOST_AT_ONCE: u64 = 100_000;

impl<N: Node> Event<N> {
    #[cold]
    fn in_words(&self) -> String {
        match self {
            Event::Timer(id, timer) => format!("{timer:?} fires at {id}"),
            Event::Arrival(_, to, Input::Message(from, message)) => {
                format!("{} {from} → {to}", message.kind())
            }
            _ => "something around the nodes".to_owned(),
        }
    }
}

// The large entry points here and of `World` are `#[inline(never)]`: a crate then shares a dependency's optimised copy of them.
impl<N: Node, W: Workload<N>, O: Observer<N>> Simulation<N, W, O> {
    /// # Errors
    /// A knob that makes no sense.
    pub fn new(config: Config, node: N::Config, workload: W, observer: O) -> Result<Self, ConfigError> {
        let script = Script::replaying(&config);
        Simulation::with_script(config, node, workload, observer, script)
    }

    #[inline(never)]
    pub(crate) fn with_script(
        mut config: Config,
        node: N::Config,
        workload: W,
        observer: O,
        script: Option<Box<Script>>,
    ) -> Result<Self, ConfigError> {
        config.check()?;
        // From here on, a twin is a node like any other.
        config.nodes = config.places();
        install_hook();
        let (mut nodes, mut servers) = (Vec::new(), Vec::new());
        for id in (1..=config.nodes).map(NodeId) {
            nodes.push(None);
            servers.push(Server::new(&config, id));
        }
        let mut simulation = Simulation {
            connections: Connections::new(&node, config.nodes),
            node_config: node,
            hooks: Hooks {
                favourite: |_| false,
                is_whole: |_| true,
                comes_back: |_| false,
                unsettled: |_| None,
                disagreement: None,
                takes_effect: |_| true,
                ends_session: |_| false,
                predicates: Predicates::default(),
            },
            now: Time::ZERO,
            standstill: 0,
            queue: Queue::new(QueueKind::default()),
            stream: Stream::new(config.seed, config.liars.plan.bits(), observer),
            phase: Phase::Safety,
            liveness: Liveness::NotJudged,
            counts: Counts::default(),
            nodes,
            servers,
            effects: Effects::default(),
            sync: Span::new(&config.disk.sync),
            slow_sync: Span::new(&config.disk.slow_sync),
            links: Links::new(&config),
            traffic: match script {
                Some(_) => Some(Traffic::always(&config)),
                None => Traffic::new(&config),
            },
            workload,
            clients: Clients::new(&config),
            calls: Vec::new(),
            nemesis: Nemesis::new(),
            stalls: Stalls::default(),
            script,
            config,
        };
        simulation.effects.set_liars(&simulation.config.liars.plan);
        for sentence in simulation.config.liars.plan.untimed().sentences() {
            simulation.announce(sentence);
        }
        for id in (1..=simulation.config.nodes).map(NodeId) {
            simulation.queue.push(Time::ZERO, Event::Boot(id, None));
        }
        simulation.queue.push(Time(nanos(simulation.config.safety)), Event::SafetyEnds);
        simulation.start_clients();
        simulation.start_nemesis();
        Ok(simulation)
    }

    /// Which nodes half of the strikes are aimed at: leaders, say.
    #[must_use]
    pub fn favourite(mut self, favourite: fn(&N) -> bool) -> Self {
        self.hooks.favourite = favourite;
        self
    }

    /// Says whether a node has joined the cluster, for algorithms whose nodes join again after they lose their disks.
    /// No disk is wiped while another node is down or has not joined, so that the cluster never lacks the state of more
    /// than one node.
    #[must_use]
    pub fn whole(mut self, is_whole: fn(&N) -> bool) -> Self {
        self.hooks.is_whole = is_whole;
        self
    }

    /// Says which nodes may fail, but never for good, because no other node can take their place: no fault damages their disks,
    /// and the liveness phase heals them.
    #[must_use]
    pub fn comes_back(mut self, comes_back: fn(NodeId) -> bool) -> Self {
        self.hooks.comes_back = comes_back;
        self
    }

    /// Says which groups the nodes form under their settings, if each group needs some of its own members to serve.
    #[must_use]
    pub fn groups(mut self, groups: fn(&N::Config) -> Vec<crate::Group>) -> Self {
        self.nemesis.groups = groups(&self.node_config);
        self
    }

    /// What a node still owes somebody, in a few words: a promise whose end it does not know, say. After the heal, when the
    /// healed nodes have served, nobody asks for more, and none of them may owe anything for long.
    #[must_use]
    pub fn unsettled(mut self, unsettled: fn(&N) -> Option<String>) -> Self {
        self.hooks.unsettled = unsettled;
        self
    }

    /// Judges all nodes together at the end of the run: replicas must be equal, say. When the healed nodes owe nothing any more,
    /// the others are healed too, and within [the same time](crate::LivenessGoal::within) nothing may be wrong. Otherwise the
    /// run ends in a violation of [`CONVERGENCE`](crate::CONVERGENCE).
    #[must_use]
    pub fn disagreement(mut self, disagreement: Disagreement<N>) -> Self {
        self.hooks.disagreement = Some(disagreement);
        self
    }

    /// Says whether an answer means that something was done, and not that nothing could be done. After the heal, only
    /// such answers count as progress.
    #[must_use]
    pub fn takes_effect(mut self, takes_effect: fn(&N::Response) -> bool) -> Self {
        self.hooks.takes_effect = takes_effect;
        self
    }

    /// Says whether an answer means that its client can make no further call. A new client then takes its place.
    #[must_use]
    pub fn ends_session(mut self, ends_session: fn(&N::Response) -> bool) -> Self {
        self.hooks.ends_session = ends_session;
        self
    }

    /// The predicates that the scenario of the configuration may wait for. If the scenario waits for one that is not among them,
    /// the run ends in a violation that says so.
    #[must_use]
    pub fn predicates(mut self, predicates: Predicates<N>) -> Self {
        self.hooks.predicates = predicates;
        self
    }

    /// Moves the events to a queue of this kind. The run stays the same: comparing runs over two kinds tests determinism.
    #[must_use]
    pub fn on(mut self, kind: QueueKind) -> Self {
        let (clients, servers) = (&mut self.clients, &mut self.servers);
        self.queue = self.queue.moved_to(kind, |event, ticket| {
            let alarm = match *event {
                Event::Client(slot) => Some(clients.alarm(slot)),
                Event::Timer(id, timer) => servers[place(id)].timers.alarm(timer),
                _ => None,
            };
            alarm.into_iter().for_each(|alarm| alarm.moved(ticket));
        });
        self
    }

    pub fn run(mut self) -> Outcome<N> {
        while self.step() {}
        self.outcome()
    }

    /// Handles the next event, with everything that follows from it at the same time. Returns `false` when the run is over.
    #[inline(never)]
    pub fn step(&mut self) -> bool {
        if self.stream.has_failed() || matches!(self.phase, Phase::Over) {
            return false;
        }
        let (at, event) = self.queue.pop();
        let Some(event) = &event else { return false };
        self.standstill = if at == self.now { self.standstill + 1 } else { 0 };
        self.now = at;
        if self.standstill > MOST_AT_ONCE && self.standstill - MOST_AT_ONCE > self.stalls.released {
            let last = event.in_words();
            let story =
                format!("{MOST_AT_ONCE} events in a row happened at {at}, and this one comes next: {last}");
            self.stream.fail(Violation::new(STANDSTILL, story));
            return false;
        }
        self.handle_event(event);
        if self.nemesis.waiting_rules > 0 {
            self.check_predicates();
        }
        !self.stream.has_failed() && !matches!(self.phase, Phase::Over)
    }

    /// Takes the event by reference, because taking it apart would copy it once more, piece by piece. Most events are arrivals:
    /// the functions for all others are not inlined, so that an arrival needs no large stack frame.
    #[inline(always)]
    fn handle_event(&mut self, event: &Event<N>) {
        match *event {
            Event::Arrival(packet, to, ref input) => self.arrive(packet, to, input),
            Event::Answer(packet, caller, ref answer) => self.answered(packet, caller, answer),
            Event::Timer(id, timer) => self.timer_due(id, timer),
            Event::Synced(id, life) => self.synced(id, life),
            Event::Client(slot) => self.client_wakes(slot),
            Event::Boot(id, source) => self.boot_after_strike(id, source),
            Event::Crash(id, life) => self.crash_if_pending(id, life),
            Event::Strike(source) => self.strike(source),
            Event::Beat(source) => self.beat(source),
            Event::StrikeEnds(source) => self.end_strike(source),
            Event::StepDone(id, number) => self.step_done(id, number),
            Event::Deliver => self.deliver(),
            Event::Heal => self.heal(),
            Event::SafetyEnds => self.end_safety(),
            Event::LivenessEnds => self.end_liveness(),
            Event::CheckSettled => self.check_settled(),
            Event::Connect(id, peer) => self.connect(id, peer),
            Event::Offer => self.offer(),
        }
    }

    pub fn now(&self) -> Time {
        self.now
    }

    pub fn nodes(&self) -> Nodes<'_, N> {
        Nodes::new(&self.nodes).with_liars(self.stream.liars)
    }

    /// The hash of the run so far. By bisection, it finds where two runs first differ.
    pub fn trace_hash(&self) -> u64 {
        self.stream.hash_so_far()
    }

    pub fn observer(&self) -> &O {
        self.stream.observer()
    }

    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Ends the run here, and returns its outcome.
    #[inline(never)]
    pub fn outcome(mut self) -> Outcome<N> {
        self.counts.in_flight = self.packets_in_flight() as u64;
        self.counts.steps = self.stream.steps();
        self.settle_open_calls();
        let (violation, trace_hash) = self.stream.finish(&self.nodes);
        let rules = self.config.scenario.as_ref().map_or(0, |scenario| scenario.rules.len());
        Outcome {
            violation,
            liveness: self.liveness,
            counts: self.counts,
            idle_rules: self.nemesis.idle_rules(rules),
            calls: self.calls,
            sometimes: Tally::default(),
            trace_hash,
            end: self.now,
        }
    }

    fn packets_in_flight(&self) -> usize {
        let is_packet = |event: &Event<N>| matches!(event, Event::Arrival(..) | Event::Answer(..));
        let mut packets = self.traffic.as_ref().map_or(0, |traffic| traffic.waiting());
        packets += self.connections.as_ref().map_or(0, |connections| connections.held.len());
        for event in self.queue.iter() {
            packets += usize::from(is_packet(event));
        }
        for server in &self.servers {
            for event in server.stall.iter().flat_map(|stall| &stall.inbox) {
                packets += usize::from(is_packet(event));
            }
        }
        packets
    }
}

/// The index of a node in the lists of nodes and servers.
#[inline]
pub(crate) fn place(id: NodeId) -> usize {
    id.0 as usize - 1
}
