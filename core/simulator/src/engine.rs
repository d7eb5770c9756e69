//! The simulator's event loop, and the state of a run. `step` pops the next `Event` in virtual time and calls
//! its handler. The handlers are methods of `Engine` in the sibling modules.
//!
//! A run has two phases. Faults are injected in the safety phase. The liveness phase then heals enough nodes,
//! and checks that they serve calls and finish their work.
use std::time::Duration;

use synod_protocol::{Caller, NodeId, Place, Time, Violation, fault::FaultEvent};

use crate::availability::Availability;
use crate::bytes::ByteLimits;
use crate::client::Clients;
use crate::cluster::{Cluster, Packet, TimerId};
use crate::config::Config;
use crate::connections::Connections;
use crate::deviations::DeviationLog;
use crate::draw::{DrawRange, nanos};
use crate::liveness::LivenessPromise;
use crate::nemesis::{FaultSource, Nemesis};
use crate::network::Links;
use crate::outcome::{Counts, Liveness};
use crate::phase::Phase;
use crate::queue::{Queue, QueueKind};
use crate::requirements::Requirements;
use crate::server::Server;
use crate::slow_links::SlowLinks;
use crate::stall::Stalls;
use crate::step_limit::StepLimit;
use crate::stream::{StepStream, UntypedStep};
use crate::traffic::Traffic;

/// The state of a run, with the nodes of any algorithm. Its methods are not generic, so they are compiled
/// once, in this crate.
pub(crate) type Engine<'a> = State<dyn Cluster + 'a>;

/// The state of a run. The cluster is the last field, so that `&mut State<C>` coerces to a reference to an
/// [`Engine`].
#[derive(Clone)]
pub(crate) struct State<C: ?Sized> {
    pub(crate) config: Config,
    pub(crate) now: Time,
    /// How many events in a row happened at this same time.
    events_at_this_time: u64,
    step_limit: StepLimit,
    pub(crate) queue: Queue<Event>,
    /// Numbers and hashes the steps, and keeps the violation.
    pub(crate) stream: StepStream,
    pub(crate) phase: Phase,
    /// The verdict of the liveness phase.
    pub(crate) liveness: Liveness,
    /// The progress that the algorithm guarantees, and that the liveness phase checks.
    pub(crate) promise: LivenessPromise,
    /// Measures the outages that clients see.
    pub(crate) availability: Availability,
    /// Present if the run has a `require.*` setting.
    pub(crate) requirements: Option<Requirements>,
    pub(crate) byte_limits: ByteLimits,
    pub(crate) counts: Counts,

    /// The simulated machine of each node, with its disk and timers. A machine outlives its node's crashes.
    pub(crate) servers: Vec<Server>,
    /// The range of an fsync's duration. `slow_sync` replaces it while a disk is slow.
    pub(crate) sync: DrawRange,
    pub(crate) slow_sync: DrawRange,
    /// The maximum error of a clock, if the nodes ask for synchronised clocks.
    pub(crate) clock_bound: Option<Duration>,
    /// A timer with this id or a greater one makes the engine free the ids that are not in use.
    pub(crate) timer_limit: u32,

    pub(crate) links: Links,
    /// The model of bandwidth, blocked links, filters and delivery by priority, if the run needs it.
    pub(crate) traffic: Option<Box<Traffic>>,
    /// Present if links are slow for the whole run.
    pub(crate) slow_links: Option<Box<SlowLinks>>,
    /// Present if the nodes ask for links like TCP.
    pub(crate) connections: Option<Box<Connections>>,
    pub(crate) clients: Clients,

    /// Schedules and injects the faults.
    pub(crate) nemesis: Nemesis,
    /// Says which nodes may fail, but never permanently.
    pub(crate) always_restarts: fn(NodeId) -> bool,
    /// Whether the algorithm is one of Synod's own, whose records are encoded only in the compact form,
    /// without field names.
    pub(crate) is_built_in: bool,
    /// How many nodes may be down or recovering at once, if the algorithm limits that.
    pub(crate) max_down: Option<u32>,
    /// Counts the paused and slow nodes, and the events that have waited for them.
    pub(crate) stalls: Stalls,
    /// Present only if the run's random decisions are recorded or replayed for shrinking.
    pub(crate) deviation_log: Option<Box<DeviationLog>>,

    /// The algorithm's nodes and the contents of their messages. Only this field depends on the algorithm's
    /// types.
    pub(crate) cluster: C,
}

/// An event in the queue. Its tag takes a whole word, so that events are moved in whole words, which avoids
/// store-forwarding stalls.
#[derive(Clone, Copy)]
#[repr(u64)]
pub(crate) enum Event {
    /// A message from the first node arrives at the second.
    Message(Packet, NodeId, NodeId),
    /// A request arrives at the node that its caller names.
    Request(Packet, Caller),
    /// A response arrives at a client.
    Answer(Packet, Caller),
    Timer(NodeId, TimerId),
    /// An fsync completes that the node began in this incarnation.
    Synced(NodeId, u64),
    /// The client with this index wakes up, because its pause or its timeout is over.
    Client(u32),
    /// A node boots, perhaps after this fault took it down.
    Boot(NodeId, Option<FaultSource>),
    /// A node crashes if it is still in this incarnation, and a crash is pending or it is in a crash loop.
    Crash(NodeId, u64),
    /// The next fault of this source begins.
    FaultBegins(FaultSource),
    /// An intermittent fault toggles.
    ToggleFault(FaultSource),
    FaultEnds(FaultSource),
    /// A slowed node finishes a step. The number identifies the period of slowness in which the step began.
    StepDone(NodeId, u64),
    /// The next message by priority is delivered.
    Deliver,
    /// The scenario ends all faults.
    Heal,
    SafetyEnds,
    LivenessDeadline,
    /// The engine checks whether the nodes have finished their work.
    CheckSettled,
    /// A node tries to connect to this peer again.
    Connect(NodeId, NodeId),
    /// The next call is due, in a workload whose calls arrive at a set rate without waiting for answers.
    OpenLoopCall,
}

impl Event {
    pub(crate) fn packet(mut self) -> Option<Packet> {
        self.packet_mut().copied()
    }

    pub(crate) fn packet_mut(&mut self) -> Option<&mut Packet> {
        match self {
            Event::Message(packet, ..) | Event::Request(packet, _) | Event::Answer(packet, _) => Some(packet),
            _ => None,
        }
    }
}

/// The property that is violated when a node stops virtual time by setting zero-length timers for ever.
pub const STANDSTILL: &str = "Time goes on";

/// A run ends in a violation if it has more events than this at one virtual time.
const MAX_EVENTS_AT_ONE_TIME: u64 = 100_000;

impl<C> State<C> {
    pub(crate) fn new(config: Config, deviation_log: Option<Box<DeviationLog>>, cluster: C) -> Self {
        // The traffic model logs the delay of each message, so a run that is recorded or replayed always
        // needs one.
        let traffic = if deviation_log.is_some() {
            Some(Traffic::new_unconditionally(&config))
        } else {
            Traffic::new(&config)
        };

        State {
            now: Time::ZERO,
            events_at_this_time: 0,
            step_limit: StepLimit::new(config.max_steps, config.nodes),
            queue: Queue::new(QueueKind::default()),
            stream: StepStream::new(config.seed),
            phase: Phase::Safety,
            liveness: Liveness::NotJudged,
            promise: LivenessPromise::default(),
            availability: Availability::default(),
            requirements: Requirements::of(config.require),
            byte_limits: ByteLimits::default(),
            counts: Counts::default(),
            servers: Server::all(&config),
            sync: DrawRange::new(&config.disk.sync),
            slow_sync: DrawRange::new(&config.disk.slow_sync),
            clock_bound: None,
            timer_limit: crate::steps::MIN_TIMER_LIMIT,
            links: Links::new(&config),
            traffic,
            slow_links: None,
            connections: None,
            clients: Clients::new(&config),
            nemesis: Nemesis::default(),
            always_restarts: |_| false,
            is_built_in: false,
            max_down: None,
            stalls: Stalls::default(),
            deviation_log,
            config,
            cluster,
        }
    }
}

impl Engine<'_> {
    /// Queues the first events. `reconnect_kind` is the kind of the message that reports a new connection, if
    /// the nodes ask for links like TCP.
    pub(crate) fn start(&mut self, clock_bound: Option<Duration>, reconnect_kind: Option<&'static str>) {
        self.clock_bound = clock_bound;
        self.connections =
            reconnect_kind.map(|reconnect_kind| Connections::new(reconnect_kind, self.config.nodes));

        // The trace begins with the Byzantine faults that are not tied to a time.
        for fault in self.config.liars.plan.untimed().faults() {
            self.announce(FaultEvent::Byzantine(fault));
        }

        for id in (1..=self.config.nodes).map(NodeId) {
            self.queue.push(Time::ZERO, Event::Boot(id, None));
        }
        self.queue.push(Time(nanos(self.config.fault_phase())), Event::SafetyEnds);
        self.start_clients();
        self.start_nemesis();
    }

    /// Moves all events to another implementation of the queue. The alarm of a client or timer needs a ticket
    /// to cancel its event, so it gets the new one.
    pub(crate) fn move_to(&mut self, kind: QueueKind) {
        let queue = std::mem::replace(&mut self.queue, Queue::new(QueueKind::Tree));
        self.queue = queue.moved_to(kind, |event, ticket| {
            let alarm = match *event {
                Event::Client(slot) => Some(self.clients.alarm(slot)),
                Event::Timer(id, timer) => self.servers[node_index(id)].timers.alarm(timer),
                _ => None,
            };
            if let Some(alarm) = alarm {
                alarm.moved(ticket);
            }
        });
    }

    pub(crate) fn run(&mut self) {
        while self.step() {}
    }

    /// Handles the next event, with everything that follows from it at the same time. Returns `false` when
    /// the run is over.
    pub(crate) fn step(&mut self) -> bool {
        if self.stream.has_failed() || matches!(self.phase, Phase::Over) {
            return false;
        }

        let (at, Some(event)) = self.queue.pop() else { return false };
        self.events_at_this_time = if at == self.now { self.events_at_this_time + 1 } else { 0 };
        self.now = at;

        // A resumed node handles its whole backlog at one time, so the number of events `released` from
        // backlogs raises the limit.
        if self.events_at_this_time > MAX_EVENTS_AT_ONE_TIME
            && self.events_at_this_time - MAX_EVENTS_AT_ONE_TIME > self.stalls.released
        {
            self.report_standstill(event);
            return false;
        }

        // The event may end an outage that has become too long, so the requirements are checked before it as
        // well as after it.
        if self.requirements.is_some() {
            self.check_requirements();
        }

        // Most events are messages. The functions for all others are not inlined, so that a message needs no
        // large stack frame.
        match event {
            Event::Message(packet, from, to) => self.message_arrives(packet, from, to),
            Event::Request(packet, caller) => self.request_arrives(packet, caller),
            Event::Answer(packet, caller) => self.answer_arrives(packet, caller),
            Event::Timer(id, timer) => self.timer_due(id, timer),
            Event::Synced(id, incarnation) => self.synced(id, incarnation),
            Event::Client(slot) => self.client_wakes(slot),
            Event::Boot(id, source) => self.boot_after_fault(id, source),
            Event::Crash(id, incarnation) => self.crash_if_pending(id, incarnation),
            Event::FaultBegins(source) => self.begin_fault_of(source),
            Event::ToggleFault(source) => self.toggle_fault_of(source),
            Event::FaultEnds(source) => self.end_fault_of(source),
            Event::StepDone(id, number) => self.step_done(id, number),
            Event::Deliver => self.deliver(),
            Event::Heal => self.heal(),
            Event::SafetyEnds => self.end_safety(),
            Event::LivenessDeadline => self.liveness_deadline(),
            Event::CheckSettled => self.check_settled(),
            Event::Connect(id, peer) => self.connect(id, peer),
            Event::OpenLoopCall => self.make_open_loop_call(),
        }

        if self.requirements.is_some() {
            self.check_requirements();
        }
        // A scenario's rule may wait for a state of the nodes, which any event can bring about.
        if self.nemesis.waiting_rules > 0 {
            self.check_predicates();
        }

        if self.step_limit.is_exceeded(self.stream.number(), &self.counts, self.now) {
            self.phase = Phase::Over;
        }
        !self.stream.has_failed() && !matches!(self.phase, Phase::Over)
    }

    #[cold]
    fn report_standstill(&mut self, next: Event) {
        let next = match next {
            Event::Timer(id, timer) => format!("{} fires at {id}", self.cluster.describe_timer(timer)),
            Event::Message(packet, from, to) => {
                format!("{} {from} → {to}", self.cluster.kind(packet.payload))
            }
            _ => "an event outside the nodes".to_owned(),
        };

        let at = self.now;
        let message = format!(
            "{MAX_EVENTS_AT_ONE_TIME} events in a row happened at {at}, and this one comes next: {next}"
        );
        self.stream.fail(Violation::new(STANDSTILL, message));
    }

    #[inline]
    pub(crate) fn emit(&mut self, place: Place, what: UntypedStep<'_>) {
        self.stream.hash_untyped(self.now, place, what);
        self.cluster.emit(&mut self.stream, self.now, place, what);
    }

    #[inline]
    pub(crate) fn is_up(&self, id: NodeId) -> bool {
        self.servers[node_index(id)].is_up
    }

    /// Completes the counts at the end of the run, and returns the scenario's rules that never hit a node.
    /// `payloads` is the number of message bodies that the cluster still stores, which shows a leak.
    pub(crate) fn finish(&mut self, payloads: usize) -> Vec<usize> {
        let in_flight = self.packets_in_flight();
        let waiting: usize = self.servers.iter().map(|server| server.outputs.len()).sum();
        debug_assert!(
            self.stream.has_failed() || payloads == in_flight + waiting,
            "each payload is in a packet or waits for a disk"
        );

        (self.counts.in_flight, self.counts.steps) = (in_flight as u64, self.stream.number());
        self.count_open_calls();
        self.nemesis.idle_rules(self.config.scenario.as_ref().map_or(0, |scenario| scenario.rules.len()))
    }

    /// Counts the packets in the queue, in the inboxes of paused or slow nodes, and those that links and
    /// connections hold back.
    fn packets_in_flight(&self) -> usize {
        let events = self.queue.iter().chain(self.servers.iter().flat_map(Server::inbox));
        events.filter_map(|event| event.packet()).count()
            + self.traffic.as_ref().map_or(0, |traffic| traffic.waiting())
            + self.connections.as_ref().map_or(0, |connections| connections.held.len())
    }
}

/// Returns the index of a node in the lists of nodes and servers.
#[inline]
pub(crate) fn node_index(id: NodeId) -> usize {
    id.0 as usize - 1
}
