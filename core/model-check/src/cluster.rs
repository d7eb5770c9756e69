//! [`Cluster`] is the model: the enabled actions of each state, and their successors.
//!
//! This module has the actions of the network and of the clients; `step` and `crash` have those of the nodes.
//! Numbered rules are those of the contract in [`synod_protocol`].
use std::{
    any::TypeId,
    hash::{Hash, Hasher},
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

use synod_protocol::{Answer, Caller, ClientId, Digest, Input, Node, NodeId, Place, Shared, Violation};

use crate::{
    Action, Coverage, FaultModel, Promise, Scope, State, Symmetry, Views, Watch,
    choices::Choosing,
    conditions::Conditions,
    connections,
    crash::Change,
    history::Guarantee,
    memo::Memo,
    network::{Content, InFlight, Packet},
    properties::Properties,
    server::Server,
    skip::Reductions,
    step::{StepResult, WatchResult},
    symmetry::Group,
};
use synod_protocol_harness::panics::install_hook as silence_node_panics;

/// The property that is violated when a node panics.
pub const ASSERTION: &str = Violation::ASSERTION;
/// The name of [`ASSERTION`] in a list of the properties that hold.
pub const NO_ASSERTION_FAILS: &str = "no assertion of a node fails";
/// The property that is violated when equal inputs give different results (rule 7 of the contract).
pub(crate) const DOES_NOT_REPEAT: &str = "Steps are deterministic";
/// The property that is violated when a node reads a clock that the model lacks (rule 4 of the contract).
/// Such a node cannot be checked.
pub(crate) const READS_THE_CLOCK: &str = "No node reads a clock";

/// The property that is violated, in a search by stateright's own engines, when the checker of histories
/// reaches no verdict. Those engines cannot report a property as unchecked.
const HISTORIES_ARE_DECIDED: &str = "Every history gets a verdict";

/// The coverage goals that all algorithms share: their names, and their bits in the same order.
pub(crate) mod goal {
    pub(crate) const NAMES: &[&str] = &[
        "a node crashed",
        "a crash lost a record",
        "a node came back",
        "a message was lost",
        "a message came twice",
        "a call was tried again",
        "a call returned",
    ];
    pub(crate) const CRASHED: u64 = 1;
    pub(crate) const LOST_A_RECORD: u64 = 1 << 1;
    pub(crate) const RESTARTED: u64 = 1 << 2;
    pub(crate) const DROPPED: u64 = 1 << 3;
    pub(crate) const DUPLICATED: u64 = 1 << 4;
    pub(crate) const RETRIED: u64 = 1 << 5;
    pub(crate) const RETURNED: u64 = 1 << 6;
}

/// The transition system of a cluster of `N`, with its clients and its network.
#[derive(Debug)]
pub struct Cluster<N: Node, W> {
    pub(crate) scope: Scope<N>,
    pub(crate) guarantee: Option<Guarantee<N>>,
    /// Whether a history that the guarantee leaves undecided is a violation.
    fails_if_undecided: bool,
    /// Says which nodes may crash or lose their disks, and how many may be down at once.
    pub(crate) faults: FaultModel<N>,
    /// The notices of new connections, if the nodes ask for links like TCP.
    pub(crate) notices: Vec<Arc<Packet<N>>>,
    /// The actions of the opening: the scripted steps, such as a first election, that lead to the initial
    /// state.
    pub(crate) opening: Vec<Action<N>>,
    pub(crate) start: State<N, W>,
    /// If nodes make random choices as they boot, `start` is the state before the boots, and these are its
    /// successors after the opening.
    pub(crate) starts: Vec<(Action<N>, State<N, W>)>,
    /// Whether the search branches over random choices.
    pub(crate) branches_on_choices: AtomicBool,
    /// Whether any step has asked for a choice.
    pub(crate) has_met_choice: AtomicBool,
    /// Whether the search has called [`Watch::settled`].
    has_settled: Arc<AtomicBool>,
    pub(crate) properties: Properties,
    /// The properties that are evaluated on each state.
    pub(crate) conditions: Conditions<N>,
    pub(crate) reductions: Reductions,
    /// The coverage goal to which a check returns a path.
    pub(crate) wanted_goal: Option<&'static str>,
    /// Whether stateright does the breadth-first search.
    #[cfg(feature = "stateright")]
    pub(crate) uses_stateright: bool,
    pub(crate) coverage: Arc<Coverage>,
    pub(crate) views: Views<N>,
    /// The coverage goals reached so far, as bits.
    pub(crate) reached_goals: AtomicU64,
    /// A placeholder for every disk from which no node will boot again.
    pub(crate) placeholder_disk: Shared<N::Durable>,
    /// The results of earlier steps, which are reused in other states.
    pub(crate) step_cache: Memo<Arc<StepResult<N>>>,
    /// The cached verdicts of the watch on these steps. They also depend on the watch's state and on the
    /// other nodes.
    pub(crate) watch_cache: Memo<WatchResult<W>>,
    /// Whether `W` is other than `()`, which needs no cache.
    pub(crate) has_watch: bool,
    /// The cached verdicts of the promise on histories.
    history_cache: Memo<Option<Arc<Violation>>>,
    /// The cached results of each `Change` of a server.
    pub(crate) change_cache: Memo<Shared<Server<N>>>,
    /// Permutes the nodes, if they are symmetric.
    pub(crate) symmetry: Option<Symmetry<N, W>>,
    pub(crate) group: Group<N>,
}

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Boots all nodes and executes the opening.
    pub fn new(scope: Scope<N>, promise: Option<Promise<N>>) -> Self {
        Self::with_guarantee(scope, promise.map(Guarantee::Promise))
    }

    /// Works like [`new`](Self::new), with a checker of histories that may reach no verdict.
    #[doc(hidden)]
    pub fn with_guarantee(mut scope: Scope<N>, guarantee: Option<Guarantee<N>>) -> Self {
        // A twin, the second copy of a Byzantine node, counts as a node of its own from here on.
        scope.nodes = scope.liars.nodes_and_twins(scope.nodes);
        silence_node_panics();
        let placeholder_disk = Shared::new(N::Durable::default());
        let start = State::unbooted(&scope, &placeholder_disk);

        let has_clients = !scope.scripts.is_empty();
        // Without clients there is no history, and so no consistency guarantee to list.
        let listed = if has_clients { guarantee.as_ref().map(Guarantee::name) } else { None };
        let invariant_names = W::always(&scope.config);
        let has_clocks = N::clock_bound(&scope.config).is_some();
        let properties =
            Properties::new(scope.budget, has_clients, listed, &invariant_names, W::SOMETIMES, has_clocks);

        let mut cluster = Cluster {
            coverage: Arc::new(Coverage::new(scope.scripts.len())),
            conditions: Conditions::default(),
            reductions: Reductions::default(),
            wanted_goal: None,
            #[cfg(feature = "stateright")]
            uses_stateright: false,
            notices: connections::notices(&scope),
            views: Views::default(),
            scope,
            guarantee,
            fails_if_undecided: false,
            faults: FaultModel::default(),
            opening: Vec::new(),
            start,
            starts: Vec::new(),
            branches_on_choices: AtomicBool::new(true),
            has_met_choice: AtomicBool::new(false),
            has_settled: Arc::default(),
            properties,
            reached_goals: AtomicU64::new(0),
            placeholder_disk,
            step_cache: Memo::large(),
            watch_cache: Memo::small(),
            has_watch: TypeId::of::<W>() != TypeId::of::<()>(),
            history_cache: Memo::large(),
            change_cache: Memo::large(),
            symmetry: None,
            group: Group::of(Vec::new()),
        };
        cluster.build_initial_states();
        cluster
    }

    /// Makes a history without a verdict a violation, under a name of its own.
    #[doc(hidden)]
    #[must_use]
    pub fn failing_if_undecided(mut self) -> Self {
        if self.guarantee.is_none() || self.scope.scripts.is_empty() {
            return self;
        }
        self.fails_if_undecided = true;
        self.properties.always.push(HISTORIES_ARE_DECIDED);

        // The opening has been played already, and its verdicts are cached.
        self.history_cache = Memo::large();
        if let Some(why) = self.coverage.undecided() {
            self.start.violation = self.start.violation.take().or(violated(HISTORIES_ARE_DECIDED, why));
        }
        self
    }

    /// Returns the scope. Unlike in the one that was passed in, `nodes` includes the twins of Byzantine
    /// nodes.
    pub fn scope(&self) -> &Scope<N> {
        &self.scope
    }

    /// Returns the actions that precede the initial state.
    pub fn opening(&self) -> &[Action<N>] {
        &self.opening
    }

    /// Returns the request of this call in a client's script, its list of requests. The index `script` also
    /// identifies the client.
    pub fn request(&self, script: u8, call: u8) -> Option<&N::Request> {
        self.scope.scripts.get(usize::from(script))?.get(usize::from(call))
    }
}

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Removes the timers that a synchronous network forbids: a timer waits for all packets in flight and for
    /// all earlier timers.
    fn retain_due_timers(&self, state: &State<N, W>, actions: &mut Vec<Action<N>>) {
        let Some(timer_rank) = self.scope.due else { return };
        let has_deliverable_packet = state.network.distinct().any(|flight| match flight.packet.to {
            Place::Node(to) => state.node(to).is_some(),
            _ => false,
        });

        let rank = |action: &Action<N>| match action {
            Action::Fire { node, timer } => Some(timer_rank(*node, timer)),
            _ => None,
        };
        let min_rank = actions.iter().filter_map(rank).min();
        actions.retain(|action| match rank(action) {
            Some(rank) => !has_deliverable_packet && Some(rank) == min_rank,
            None => true,
        });
    }
}

/// The model.
impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Appends all actions that are enabled in this state, in a deterministic order.
    #[inline(never)]
    pub(crate) fn enabled(&self, state: &State<N, W>, actions: &mut Vec<Action<N>>) {
        if state.violation.is_some() {
            return;
        }
        if self.is_unbooted(state) {
            actions.extend(self.starts.iter().map(|(action, _)| action.clone()));
            return;
        }

        let first_new = actions.len();
        self.push_packet_actions(state, actions);
        self.push_timer_actions(state, actions);
        self.push_client_actions(state, actions);
        for (node, server) in (1..).map(NodeId).zip(&state.servers) {
            if !server.is_up() {
                actions.push(Action::Boot { node });
            } else if state.budget_left.crashes > 0 && self.may_crash(state, node) {
                self.push_crash_actions(state, node, server, actions);
            }
        }

        // An action in which a node makes random choices becomes one action for each combination.
        self.branch(state, actions, first_new);
    }

    /// Lists the delivery, the duplication and the loss of each packet in flight.
    fn push_packet_actions(&self, state: &State<N, W>, actions: &mut Vec<Action<N>>) {
        let budget_left = state.budget_left;
        for flight in state.network.distinct() {
            let packet = &flight.packet;
            let (arrives, is_for_node) = match packet.to {
                Place::Node(to) => (state.node(to).is_some(), true),
                _ => (true, false),
            };
            // A connection delivers only its first packet, and loses packets only when it breaks.
            if flight.position > 0 {
                if arrives && flight.position == 1 {
                    actions.push(Action::Deliver { packet: packet.clone(), again: false });
                }
                continue;
            }

            if arrives {
                actions.push(Action::Deliver { packet: packet.clone(), again: false });
            }
            if arrives && is_for_node && budget_left.duplicates > 0 {
                actions.push(Action::Deliver { packet: packet.clone(), again: true });
            }

            // Responses need no drop action: one may simply never arrive, and a client may retry at any time.
            // If recovery is checked, a node's messages to itself are not dropped: no real network loses
            // them, so the node need not recover from such a loss.
            let is_reliable = || packet.from == packet.to && self.conditions.has_recovery();
            if is_for_node && budget_left.drops > 0 && !is_reliable() {
                actions.push(Action::Drop { packet: packet.clone() });
            }
        }

        if budget_left.drops > 0 && self.has_connections() {
            self.push_breaks(state, actions);
        }
    }

    /// Lists the armed timers that may fire.
    fn push_timer_actions(&self, state: &State<N, W>, actions: &mut Vec<Action<N>>) {
        if state.budget_left.timers == 0 {
            return;
        }

        let may_fire = self.scope.fires;
        for (node, server) in state.running_servers() {
            for &timer in &server.timers {
                if may_fire(&timer) {
                    actions.push(Action::Fire { node, timer });
                }
            }
        }
        self.retain_due_timers(state, actions);
    }

    /// Lists each client's retry or next call, at each running node.
    fn push_client_actions(&self, state: &State<N, W>, actions: &mut Vec<Action<N>>) {
        for (client, script) in state.clients.iter().zip(0_u8..) {
            let has_next_call =
                usize::from(client.calls_made) < self.scope.scripts[usize::from(script)].len();
            // A client has one open call at a time. It may send a call or a retry to any running node.
            if client.is_open && state.budget_left.retries > 0 {
                for (via, _) in state.running_servers() {
                    actions.push(Action::Retry { script, via });
                }
            } else if !client.is_open && state.budget_left.requests > 0 && has_next_call {
                for (via, _) in state.running_servers() {
                    actions.push(Action::Call { script, via });
                }
            }
        }
    }

    /// Returns the state to which a search goes on after this action. There is none if the action changes
    /// nothing, or is [skipped](crate::skip).
    pub(crate) fn successor(&self, before: &State<N, W>, action: &Action<N>) -> Option<State<N, W>> {
        if self.skipped(before, action).is_some() { None } else { self.after(before, action) }
    }

    /// Returns the state after this action, or `None` if the action changes nothing.
    #[inline(never)]
    pub(crate) fn after(&self, before: &State<N, W>, action: &Action<N>) -> Option<State<N, W>> {
        let mut state = before.clone();
        self.advance(&mut state, action).then_some(state)
    }

    /// Takes an action, and evaluates the [`Conditions`] in the new state. Returns `false` if the action is
    /// impossible or changes nothing, and the state is then of no further use.
    #[inline(never)]
    pub(crate) fn advance(&self, state: &mut State<N, W>, action: &Action<N>) -> bool {
        let trail = state.trail.as_ref().map(|trail| trail.followed_by(action.clone()));
        if !self.apply(state, action) {
            return false;
        }
        state.trail = trail;
        self.evaluate(state);
        true
    }

    /// Takes an action as [`advance`](Self::advance) does, but evaluates no [`Conditions`].
    #[inline(never)]
    pub(crate) fn apply(&self, state: &mut State<N, W>, action: &Action<N>) -> bool {
        state.reached_goals = 0;

        let has_effect = match *action {
            Action::Start { place: index, .. } => {
                let Some((_, start)) = self.starts.get(index) else { return false };
                state.reset_to(start);
                return true;
            }
            Action::Choosing { ref action, ref values, .. } => {
                // The inner action runs with these results for its node's random choices.
                state.choosing = Some(Arc::new(Choosing::Dictated(values.clone())));
                return self.apply(state, action);
            }
            Action::Deliver { ref packet, again } => self.deliver(state, packet, again),
            // Only an opening drops a packet of a connection.
            Action::Drop { ref packet } if self.connection(packet).is_some() => {
                state.network.contains(packet) && self.break_connection(state, packet)
            }
            Action::Drop { ref packet } => {
                state.budget_left.drops -= 1;
                state.reached_goals |= goal::DROPPED;
                self.take_packet(state, packet).is_some()
            }
            Action::Fire { node, timer } => {
                let Some(timers_left) = state.budget_left.timers.checked_sub(1) else { return false };
                state.budget_left.timers = timers_left;
                self.handle(state, node, &Input::Timer(timer))
            }
            Action::Call { script, via } => self.call(state, script, via),
            Action::Retry { script, via } => {
                let Some(retries_left) = state.budget_left.retries.checked_sub(1) else { return false };
                state.budget_left.retries = retries_left;
                state.reached_goals |= goal::RETRIED;
                self.send_current_request(state, script, via)
            }
            Action::Crash { node, lose, unsent } => self.crash(state, node, lose, unsent),
            Action::Boot { node } => {
                state.reached_goals |= goal::RESTARTED;
                if self.has_connections() {
                    self.reconnect(state, node);
                }
                self.boot(state, node);
                true
            }
        };
        if has_effect {
            self.check_quiescent(state);
        }
        has_effect
    }

    /// Follows a path from the initial state. Each index is that of an action among those of the state that
    /// the path has reached. Returns the actions and the last state.
    pub(crate) fn replay(&self, path_indices: &[usize]) -> (Vec<Action<N>>, State<N, W>) {
        let mut path = Vec::new();
        let mut state = self.start.clone();
        let mut actions = Vec::new();
        for index in path_indices {
            self.enabled(&state, &mut actions);
            // A nondeterministic node may have reached a different state this time.
            let Some(action) = actions.get(*index).cloned() else { break };
            actions.clear();
            let Some(after) = self.after(&state, &action) else { break };
            path.push(action);
            state = after;
        }
        (path, state)
    }
}

/// The network and the clients.
impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Takes a packet from the network. This means that it has left its sender: the disk records that it
    /// waited for (`awaited_records`) are durable, and all outputs with a lower `send_order` have left, too.
    /// Both fields are 0 for a packet that has already left.
    fn take_packet(&self, state: &mut State<N, W>, packet: &Packet<N>) -> Option<InFlight<N>> {
        let flight = state.network.remove_copy(packet)?;

        if let Place::Node(sender) = packet.from {
            state.network.mark_sent(sender, flight.awaited_records, flight.send_order);
            if flight.awaited_records > 0 {
                let server = &mut state.servers[sender.0 as usize - 1];
                *server = self.changed(server, Change::Sync(flight.awaited_records));
            }
        }
        Some(flight)
    }

    /// Delivers a packet, and returns whether it was in flight. With `again`, a duplicate stays in the
    /// network.
    fn deliver(&self, state: &mut State<N, W>, packet: &Arc<Packet<N>>, again: bool) -> bool {
        if self.has_connections() && self.is_break(state, packet) && !self.break_connection(state, packet) {
            return false;
        }

        let Some(flight) = self.take_packet(state, packet) else { return false };
        if again {
            state.budget_left.duplicates -= 1;
            state.reached_goals |= goal::DUPLICATED;
            state.network.add(InFlight::sent(flight.packet));
        }

        match (&packet.content, packet.to) {
            (Content::Input(input), Place::Node(to)) => {
                // The state changes even if the node stays the same: the packet is gone, and the records that
                // it waited for are durable.
                self.step(state, to, Some(input), packet.digest());
            }
            (Content::Answer(caller, Answer::Done(response)), _) => {
                self.complete_call(state, *caller, response)
            }
            _ => {}
        }
        true
    }

    fn call(&self, state: &mut State<N, W>, script: u8, via: NodeId) -> bool {
        let assigned_ids = state.clients.iter().filter(|client| client.id.is_some()).count();
        let client = &mut state.clients[usize::from(script)];
        client.id.get_or_insert(ClientId(assigned_ids as u32 + 1));
        client.calls_made += 1;
        client.is_open = true;

        self.coverage.note_call(script, client.calls_made);
        state.budget_left.requests -= 1;
        state.history = Shared::new(state.history.called(script));
        self.send_current_request(state, script, via)
    }

    fn send_current_request(&self, state: &mut State<N, W>, script: u8, via: NodeId) -> bool {
        let client = state.clients[usize::from(script)];
        let (Some(id), Some(request)) = (client.id, self.request(script, client.calls_made - 1)) else {
            return false;
        };
        let caller = Caller { client: id, number: u64::from(client.calls_made), via };
        let input = Input::Request(caller, request.clone());

        // Unless the scope sends requests through the network, the node handles this one at once.
        if !self.scope.requests_travel {
            return self.handle(state, via, &input);
        }
        let packet = Packet::new(Place::Client(id), Place::Node(via), Content::Input(input));
        state.network.add(InFlight::sent(packet));
        true
    }

    /// Returns the index of the script that awaits a response to this call.
    pub(crate) fn waiting_client(state: &State<N, W>, caller: Caller) -> Option<usize> {
        state.clients.iter().position(|client| {
            client.is_open
                && client.id == Some(caller.client)
                && u64::from(client.calls_made) == caller.number
        })
    }

    fn complete_call(&self, state: &mut State<N, W>, caller: Caller, response: &N::Response) {
        let Some(script) = Self::waiting_client(state, caller) else { return };
        state.clients[script].is_open = false;
        state.history = Shared::new(state.history.returned(script as u8, response.clone()));
        state.reached_goals |= goal::RETURNED;

        // The client ignores further responses.
        state.network.retain(|flight| flight.packet.to != Place::Client(caller.client));

        let Some(guarantee) = &self.guarantee else { return };
        let mut key = Digest::new(0);
        (&state.history, &state.clients).hash(&mut key);
        let violation = self.history_cache.get_or_insert_with(key.finish(), || {
            match guarantee.judge(&state.history.calls(&self.scope.scripts, &state.clients)) {
                Ok(violation) => violation.map(Arc::new),
                Err(why) if self.fails_if_undecided => violated(HISTORIES_ARE_DECIDED, why),
                // The search goes on, because another history may still violate the guarantee.
                Err(why) => {
                    self.coverage.note_undecided(why);
                    None
                }
            }
        });
        state.violation = state.violation.take().or(violation);
    }
}

/// Quiescent states.
impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Returns a flag that a search sets when it calls [`Watch::settled`]. The flag outlives the cluster,
    /// which a search consumes.
    #[doc(hidden)]
    pub fn has_settled(&self) -> Arc<AtomicBool> {
        self.has_settled.clone()
    }

    /// Runs the checks for a state in which nothing is in flight and all nodes are up. `Watch::settled` may
    /// assume that every message has arrived, so it is skipped after a loss. [`Watch::quiet`] runs after
    /// losses too, if the watch asks for it.
    fn check_quiescent(&self, state: &mut State<N, W>) {
        // A restart loses the messages of the node's connections.
        let has_lost_message = state.budget_left.drops != self.scope.budget.drops
            || (self.has_connections() && state.budget_left.crashes != self.scope.budget.crashes);
        let is_quiet = state.network.is_empty() && (!has_lost_message || W::JUDGES_QUIET_STATES);
        if state.violation.is_some() || !is_quiet || !state.servers.iter().all(|server| server.is_up()) {
            return;
        }

        // The properties promise nothing about Byzantine nodes, so the watch sees only the correct ones.
        let correct = (1..).map(NodeId).zip(&state.servers).filter(|(id, _)| !self.scope.liars.is_liar(*id));
        let mut nodes = correct.filter_map(|(_, server)| server.node());
        let mut verdict = Ok(());
        if !has_lost_message {
            self.has_settled.store(true, Ordering::Relaxed);
            verdict = state.watch.settled(&mut nodes.clone());
        }
        if W::JUDGES_QUIET_STATES && verdict.is_ok() {
            let calls = state.history.calls(&self.scope.scripts, &state.clients);
            verdict = state.watch.quiet(&mut nodes, &calls);
        }

        if let Err(violation) = verdict {
            state.violation = Some(Arc::new(violation));
        }
    }
}

pub(crate) fn violated(property: &'static str, message: String) -> Option<Arc<Violation>> {
    Some(Arc::new(Violation::new(property, message)))
}
