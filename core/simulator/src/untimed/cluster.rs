//! A cluster that executes a list of actions.
//!
//! Each action delivers a packet, fires a timer, crashes a node or makes a call, and is skipped if it is not
//! enabled. An `Address` identifies a packet in flight by its link, its kind and the number of newer such
//! packets.
use std::{collections::VecDeque, time::Duration};

use synod_protocol::{
    Answer, ClientCall, ClientId, Effects, Input, Node, NodeId, Nodes, Observer, PacketId, Place, Step,
    StepKind, Time, Violation, fault::FaultEvent, liars::Liars,
};

use super::flights::{Content, Flight, FlightIndex, Flights, Link};
use super::{Action, Address, RandomChoices};
use crate::LivenessPromise;
use crate::assertion::describe_input;
use crate::sorted_map::SortedMap;
use synod_protocol_harness::panics::install_hook as install_panic_hook;

mod nodes;
mod timers;
use timers::ArmedTimer;
pub(super) use timers::{Due, have_same_name};
mod clients;
mod connections;
mod old_disk;

/// A cluster that is driven by explicit [`Action`]s instead of a clock. It keeps the contract of `Node`, and
/// emits the same steps as the simulator, so that the same observers can watch it.
///
/// All nodes are up at first. After a violation nothing happens any more.
#[derive(Clone)]
pub struct UntimedCluster<N: Node, O> {
    config: N::Config,
    /// The message that tells a node of a new connection, if the nodes ask for links like TCP.
    reconnect_notice: Option<N::Message>,
    observer: O,
    failure: Option<Violation>,
    now: Time,
    /// How long an action takes.
    action_duration: Duration,
    next_step: u64,
    next_packet: u64,
    nodes: Vec<Option<N>>,
    hosts: Vec<NodeHost<N>>,
    /// The disk that was replaced last, and its node.
    replaced: Option<(NodeId, NodeHost<N>)>,
    /// The node whose old disk has booted again beside its replacement. That process is the last entry of
    /// `nodes`.
    old_disk_of: Option<NodeId>,
    /// The messages, requests and responses in flight.
    flights: Flights<N>,
    /// The clients, by their names in the list of actions. A name stays when its client abandons a call and
    /// gets a new id.
    clients: SortedMap<ClientId, Client>,
    /// Maps the id of each client to its name in the list of actions.
    names: SortedMap<ClientId, ClientId>,
    calls: Vec<ClientCall<N>>,
    effects: Effects<N>,
    /// The source of the nodes' random choices. A pin (`Action::Choose`) fixes those of the next action.
    pub(super) random_choices: RandomChoices,
    /// One bit for each Byzantine node.
    liars: u32,
    /// The two timers of a node that is driven like raft-rs: the first advances its logical clock, and the
    /// second makes it emit the writes and messages that it has queued. Only the random schedulers read this.
    #[doc(hidden)]
    pub tick_and_flush: Option<[N::Timer; 2]>,
    /// Makes clients follow redirects in the final, fault-free phase. It is off by default, so that stored
    /// failures replay unchanged.
    #[doc(hidden)]
    pub follows_redirects: bool,
    /// Leaves crashed nodes down in the final, fault-free phase, so that the others must make progress
    /// without them.
    #[doc(hidden)]
    pub leaves_nodes_down: bool,
    /// The progress that the final, fault-free phase requires.
    #[doc(hidden)]
    pub promise: LivenessPromise,
    /// A crash is not enabled if it would leave more nodes than this down or not rejoined.
    #[doc(hidden)]
    pub max_down: Option<u32>,
    /// Says whether a running node has recovered its state.
    #[doc(hidden)]
    pub has_rejoined: fn(&N) -> bool,
    /// Whether the random schedulers may duplicate messages.
    #[doc(hidden)]
    pub may_duplicate: bool,
    /// A set of bits for the kinds of effect that nodes had, if a guided search watches them.
    pub(super) effect_kinds: Option<u64>,
}

/// The cluster's state for one node, which the node cannot see.
#[derive(Clone)]
struct NodeHost<N: Node> {
    /// The state built from the durable records, and how many there are.
    durable: N::Durable,
    synced: u64,
    unsynced: VecDeque<N::Record>,
    /// Outputs that wait for records, oldest first.
    waiting: VecDeque<PendingOutput>,
    timers: SortedMap<N::Timer, ArmedTimer>,
    /// How often the disk was replaced.
    wipes: u64,
    /// When the node's clock read zero.
    clock_origin: Time,
}

/// An output that leaves when `after_records` records are durable. `ticket` identifies it in `flights`, and
/// it is effect number `effect` of the step `cause`.
#[derive(Clone, Copy)]
struct PendingOutput {
    link: (Place, Place),
    ticket: u64,
    after_records: u64,
    cause: u64,
    effect: u32,
}

#[derive(Clone, Copy)]
struct Client {
    id: ClientId,
    /// The number of the client's latest call.
    number: u64,
    /// The index of the open call, and the node that was asked last.
    open: Option<(usize, NodeId)>,
}

impl<N: Node> NodeHost<N> {
    fn empty(wipes: u64) -> Self {
        NodeHost {
            durable: N::Durable::default(),
            synced: 0,
            unsynced: VecDeque::new(),
            waiting: VecDeque::new(),
            timers: SortedMap::default(),
            wipes,
            clock_origin: Time::ZERO,
        }
    }

    /// Reads the node's clock. If the algorithm states an error `bound`, the clock is off by exactly that
    /// much.
    fn clock(&self, id: NodeId, now: Time, bound: Option<Duration>) -> Time {
        bound.map_or(Time::ZERO.after(now - self.clock_origin), |bound| now.skewed(id, bound))
    }

    fn written(&self) -> u64 {
        self.synced + self.unsynced.len() as u64
    }
}

impl<N: Node, O: Observer<N>> UntimedCluster<N, O> {
    /// Boots this many nodes from empty disks. Their random choices come from a fixed seed.
    pub fn new(nodes: u32, config: N::Config, observer: O) -> Self {
        UntimedCluster::with_random_choices(nodes, config, observer, RandomChoices::default())
    }

    /// Creates an untimed cluster whose nodes get their random choices from `random_choices`. An untimed
    /// cluster for a list of actions needs [`RandomChoices::of`].
    #[inline(never)]
    pub fn with_random_choices(
        nodes: u32,
        config: N::Config,
        observer: O,
        random_choices: RandomChoices,
    ) -> Self {
        UntimedCluster::with_liars(nodes, config, &Liars::default(), observer, random_choices)
    }

    /// Creates a cluster of this many nodes, plus the second copies (twins) of Byzantine nodes that the plan
    /// asks for.
    #[inline(never)]
    pub fn with_liars(
        nodes: u32,
        config: N::Config,
        liars: &Liars,
        observer: O,
        random_choices: RandomChoices,
    ) -> Self {
        let nodes_and_twins = liars.nodes_and_twins(nodes);
        install_panic_hook();

        let mut down = Vec::new();
        let mut hosts = Vec::new();
        for _ in 0..nodes_and_twins {
            down.push(None);
            hosts.push(NodeHost::empty(0));
        }

        let mut cluster = UntimedCluster {
            reconnect_notice: N::reconnected(&config),
            config,
            observer,
            failure: None,
            now: Time::ZERO,
            action_duration: Duration::from_millis(1),
            next_step: 0,
            next_packet: 0,
            nodes: down,
            hosts,
            replaced: None,
            old_disk_of: None,
            flights: Flights::new(),
            clients: SortedMap::default(),
            names: SortedMap::default(),
            calls: Vec::new(),
            effects: Effects::default(),
            random_choices,
            liars: liars.bits(),
            tick_and_flush: None,
            follows_redirects: false,
            leaves_nodes_down: false,
            promise: LivenessPromise::default(),
            max_down: None,
            has_rejoined: |_| true,
            may_duplicate: true,
            effect_kinds: None,
        };
        cluster.effects.set_liars(liars);

        // The trace begins with one step for each planned Byzantine fault.
        for event in liars.faults().into_iter().map(FaultEvent::Byzantine) {
            cluster.emit(Place::Network, StepKind::fault(event));
        }
        for id in (1..=nodes_and_twins).map(NodeId) {
            // A first boot takes the choices that `Action::ChooseAtStart` has pinned, and the choices that it
            // makes are recorded.
            cluster.random_choices.before_first_boot(id);
            cluster.boot(id);
            cluster.random_choices.after_first_boot();
        }
        cluster
    }

    /// Executes an action, if it can happen. Returns whether it could.
    #[inline(never)]
    pub fn act(&mut self, action: &Action<N>) -> bool {
        // Choices belong to one action: `before_action` forgets the recorded ones, and `after_action` drops
        // the pin.
        self.random_choices.before_action();
        if self.failure.is_some() || !self.is_enabled(action) {
            self.random_choices.after_action();
            return false;
        }

        let before = self.now;
        self.now = self.now.after(self.action_duration);
        match action {
            // Pins take no time, so that a list has the same run with and without them.
            Action::ChooseAtStart { .. } => self.now = before,
            Action::Choose { node, values } => {
                self.now = before;
                self.random_choices.pin(*node, values);
                return true;
            }
            // A link like TCP keeps its messages in order, and loses one only by breaking the connection.
            Action::Deliver(address) if self.connection(address).is_some() => self.deliver_in_order(address),
            Action::Deliver(address) => self.deliver(address),
            Action::Drop(address) => match self.connection(address) {
                Some((from, to)) => self.disconnect(from, to),
                None => self.lose(address),
            },
            Action::Fire { node, timer } => {
                // If this exact timer is not armed, another one with the same name fires in its place.
                let Some(timer) = self.find_armed_timer(*node, timer) else { return false };
                if let Some(ArmedTimer { earliest, .. }) = self.hosts[node_index(*node)].timers.remove(&timer)
                {
                    self.now = self.now.max(earliest);
                    self.handle(*node, None, &Input::Timer(timer));
                }
            }
            Action::Crash { node, lose } => self.crash(*node, *lose),
            Action::Boot { node } => {
                // Booting the id after the last one revives a replaced disk, as a second process of its node.
                if self.is_free_for_old_disk(*node) {
                    self.add_old_disk();
                }
                // A restart breaks the node's old connections.
                if self.reconnect_notice.is_some() {
                    self.reconnect(*node);
                }
                self.boot(*node);
            }
            Action::Wipe { node } => self.wipe(*node),
            Action::Request { client, via, request, arrives } => {
                self.call(*client, *via, request, *arrives);
            }
            Action::Retry { client, via, arrives } => self.send_attempt(*client, *via, *arrives),
        }

        self.random_choices.after_action();
        true
    }

    /// Executes an action at this time, or as soon after it as possible: a timer still waits for the start of
    /// its range.
    ///
    /// Actions with the same time are a nanosecond apart, because checkers read the order of calls and
    /// responses from their times.
    #[doc(hidden)]
    pub fn act_at(&mut self, action: &Action<N>, at: Time) -> bool {
        let (now, action_duration) = (self.now, self.action_duration);

        // The first call follows no response, and so keeps its exact time.
        let is_first_call = self.calls.is_empty() && matches!(action, Action::Request { .. });
        self.action_duration = if is_first_call { Duration::ZERO } else { Duration::from_nanos(1) };
        self.wait_until(at.before(self.action_duration));
        let has_happened = self.act(action);

        self.action_duration = action_duration;
        if !has_happened {
            self.now = now;
        }
        has_happened
    }

    /// Returns whether the action is enabled.
    pub(super) fn is_enabled(&self, action: &Action<N>) -> bool {
        let is_up = |id: NodeId| self.nodes.get(node_index(id)).is_some_and(Option::is_some);
        let exists = |id: NodeId| (1..=self.nodes.len()).contains(&(id.0 as usize));

        match action {
            Action::Deliver(address) => match (address.to, self.flights.index.find(address)) {
                (Place::Node(to), Some(_)) => is_up(to),
                // The notice of a new connection needs no packet in flight, because delivering it breaks the
                // old connection.
                (Place::Node(to), None) => self.is_notice(address) && is_up(to),
                (Place::Client(_), Some(flight)) => self.is_awaited(address, flight),
                _ => false,
            },
            Action::Drop(address) => self.flights.index.find(address).is_some(),
            Action::Fire { node, timer } => is_up(*node) && self.find_armed_timer(*node, timer).is_some(),
            Action::Crash { node, .. } => is_up(*node) && self.may_go_down(*node),
            // The process of a replaced disk does not exist until this boot adds it.
            Action::Boot { node } | Action::Choose { node, .. } if self.is_free_for_old_disk(*node) => true,
            // While an old disk runs, it may hold its node's only copy of some writes, so the cluster cannot
            // tolerate the loss of another disk.
            Action::Wipe { .. } if self.old_disk_of.is_some() => false,
            Action::Boot { node } | Action::Wipe { node } => exists(*node) && !is_up(*node),
            Action::Choose { node, .. } | Action::ChooseAtStart { node, .. } => exists(*node),
            Action::Request { via, .. } => exists(*via),
            Action::Retry { client, via, .. } => {
                exists(*via) && self.clients.get(client).is_some_and(|client| client.open.is_some())
            }
        }
    }

    /// Returns whether a crash of this node respects `max_down`. The process of an old disk counts neither as
    /// healthy nor in `size`.
    fn may_go_down(&self, victim: NodeId) -> bool {
        let Some(max) = self.max_down else { return true };
        if self.nodes().old_disk() == Some(victim) {
            return true;
        }

        let nodes = self.nodes().without_old_disk();
        let healthy = nodes.iter().filter(|(id, node)| *id != victim && (self.has_rejoined)(node));
        self.size() - healthy.count() <= max as usize
    }

    /// Returns whether a client awaits this result for its open call. Redirects are ignored, because the list
    /// says which node it asks next.
    fn is_awaited(&self, address: &Address, flight: &Flight) -> bool {
        let (Place::Client(name), Some(Content::Answer(caller, Answer::Done(_)))) =
            (address.to, self.flights.content(flight))
        else {
            return false;
        };
        self.clients.get(&name).is_some_and(|client| {
            client.open.is_some() && (client.id, client.number) == (caller.client, caller.number)
        })
    }

    /// Returns how many packets of the same link and kind are newer than the one that the address names now.
    pub fn age(&self, address: &Address) -> Option<u32> {
        self.flights.index.age(address)
    }

    /// Returns every action that is enabled at this node, with the text that a panic's violation would have
    /// for it.
    ///
    /// A step that panics is never emitted, so its input is known only from the text of the violation.
    pub(super) fn enabled_at(&self, node: NodeId) -> Vec<(Action<N>, String)> {
        let Some(host) = self.hosts.get(node_index(node)) else { return Vec::new() };
        let mut possible = vec![(Action::Boot { node }, "booting".to_owned())];
        for &(timer, _) in host.timers.iter() {
            let input = Input::<N>::Timer(timer);
            possible.push((Action::Fire { node, timer }, describe_input(&self.observer, &input)));
        }

        for (address, content) in self.flights.to(node) {
            let Content::Input(input) = content else { continue };
            possible.push((Action::Deliver(address), describe_input(&self.observer, input)));
        }
        // On links like TCP, the node may also learn of a new connection to any peer.
        for address in self.notices_at(node) {
            if let (Place::Node(peer), Some(notice)) = (address.from, self.reconnect_notice.clone()) {
                possible.push((
                    Action::Deliver(address),
                    describe_input(&self.observer, &Input::Message(peer, notice)),
                ));
            }
        }
        possible
    }

    pub(super) fn set_action_duration(&mut self, action_duration: Duration) {
        self.action_duration = action_duration;
    }

    pub(super) fn wait_until(&mut self, time: Time) {
        self.now = self.now.max(time);
    }

    pub(super) fn content(&self, address: &Address) -> Option<&Content<N>> {
        self.flights.content(self.flights.index.find(address)?)
    }

    pub(super) fn ids(&self) -> Vec<NodeId> {
        (1..).map(NodeId).take(self.nodes.len()).collect()
    }

    /// Returns the packets in flight on the selected links, in sending order.
    pub(super) fn in_flight_on(&self, is_selected: &dyn Fn(Link) -> bool) -> Vec<Address> {
        self.flights.index.since(0, is_selected)
    }

    pub(super) fn flights(&self) -> &FlightIndex {
        &self.flights.index
    }

    /// Returns the first violation that the observer reported, or the first panic of a node.
    pub fn violation(&self) -> Option<&Violation> {
        self.failure.as_ref()
    }

    pub(super) fn fail(&mut self, violation: Violation) {
        self.failure.get_or_insert(violation);
    }

    /// Returns the nodes that are up.
    pub fn nodes(&self) -> Nodes<'_, N> {
        Nodes::new(&self.nodes).with_liars(self.liars).with_old_disk(self.old_disk_of.is_some())
    }

    /// Returns the calls of all clients so far.
    pub fn calls(&self) -> &[ClientCall<N>] {
        &self.calls
    }

    /// Returns how many steps were emitted so far.
    pub fn steps(&self) -> u64 {
        self.next_step
    }

    /// Returns the virtual time. An action takes a millisecond, and a timer first waits for the start of its
    /// range.
    pub fn now(&self) -> Time {
        self.now
    }

    /// Returns the observer, which has seen every step so far.
    pub fn observer(&self) -> &O {
        &self.observer
    }

    /// Ends the run, and gives the observer back.
    pub fn into_observer(self) -> O {
        self.observer
    }

    /// Shows a step to the observer, and returns its number.
    fn emit(&mut self, place: Place, what: StepKind<'_, N>) -> u64 {
        let number = self.next_step;
        if self.failure.is_none() {
            self.next_step += 1;
            let step = Step { number, at: self.now, place, what };
            let nodes = Nodes::new(&self.nodes).with_liars(self.liars);
            let nodes = nodes.with_old_disk(self.old_disk_of.is_some());
            if let Err(violation) = self.observer.observe(&step, nodes) {
                self.fail(violation);
            }
        }
        number
    }

    fn new_packet(&mut self) -> PacketId {
        self.next_packet += 1;
        PacketId(self.next_packet - 1)
    }
}

fn node_index(id: NodeId) -> usize {
    (id.0 as usize).wrapping_sub(1)
}
