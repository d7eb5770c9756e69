//! The public API of a run, which connects the engine to the types of an algorithm.
//!
//! A run first injects faults. It then heals as many nodes as the algorithm needs, and checks in this
//! liveness phase that they serve calls. The builder methods tell the simulator what it cannot know about an
//! algorithm.
use synod_protocol::{ClientCall, Message, Node, NodeId, Nodes, Observer, Time};

use crate::availability::ClientOutage;
use crate::config::{Config, ConfigError};
use crate::coverage::Tally;
use crate::deviations::DeviationLog;
use crate::draw::Draws;
use crate::engine::{Engine, State};
use crate::liveness::LivenessPromise;
use crate::outcome::Outcome;
use crate::queue::QueueKind;
use crate::scenario::Predicates;
use crate::slow_links::{LinkUsage, SlowLinks};
use crate::typed::TypedCluster;
use synod_protocol_harness::panics::install_hook;

/// Generates the clients' requests.
pub trait Workload<N: Node> {
    /// Returns the request for call `nth` (from 1) of this client. It must depend only on the arguments.
    /// `draws` belongs to this call.
    fn next(&mut self, client: synod_protocol::ClientId, nth: u64, draws: &mut Draws) -> N::Request;

    /// Returns a request that may reuse an earlier response. `calls` holds all calls so far, in order of
    /// invocation.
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
    state: State<TypedCluster<N, W, O>>,
}

/// Checks all running nodes together. It describes how they disagree, or returns `None`.
pub type Disagreement<N> = fn(Nodes<'_, N>) -> Option<String>;

impl<N: Node, W: Workload<N>, O: Observer<N>> Simulation<N, W, O> {
    /// Prepares a run in which every node has the settings `node`. The nodes boot in its first steps.
    ///
    /// # Errors
    /// Fails if [`Config::check`] does, or if a setting names a threshold that the algorithm does not have.
    pub fn new(config: Config, node: N::Config, workload: W, observer: O) -> Result<Self, ConfigError> {
        // The configuration of a shrunk run lists its calls, faults and unusual random draws. The run replays
        // these deviations.
        let deviation_log = DeviationLog::replaying(&config);
        Simulation::with_deviation_log(config, node, workload, observer, deviation_log)
    }

    #[inline(never)]
    pub(crate) fn with_deviation_log(
        mut config: Config,
        node: N::Config,
        workload: W,
        observer: O,
        deviation_log: Option<Box<DeviationLog>>,
    ) -> Result<Self, ConfigError> {
        config.check()?;
        config.check_thresholds(N::THRESHOLDS)?;

        // A twin, the second copy of a Byzantine node, counts as a node of its own from here on.
        config.nodes = config.nodes_and_twins();
        // This panic hook captures the message of a node's panic, which the run reports as a violation.
        install_hook();

        let cluster = TypedCluster::new(&config, node, workload, observer);
        let clock_bound = N::clock_bound(&cluster.config);
        let reconnect_kind = cluster.notice.as_ref().map(Message::kind);
        let slow_links = SlowLinks::new(&config, N::KEEP_ALIVES);
        let mut simulation = Simulation { state: State::new(config, deviation_log, cluster) };
        simulation.state.slow_links = slow_links;
        simulation.engine().start(clock_bound, reconnect_kind);
        Ok(simulation)
    }

    /// The vtable is compiled with this function. Inlined, it would give each calling crate a copy of all
    /// typed code, at that crate's optimisation level.
    #[inline(never)]
    pub(crate) fn engine(&mut self) -> &mut Engine<'_> {
        &mut self.state
    }

    /// Sets a second version of the node settings, as in a rolling change. [`Config::mixed`] says
    /// which boots get it.
    #[doc(hidden)]
    #[must_use]
    pub fn mixed_with(mut self, new: Option<N::Config>) -> Self {
        self.state.cluster.new_config = new;
        self
    }

    /// Passes on [`Algorithm::IS_BUILT_IN`](synod_protocol::Algorithm::IS_BUILT_IN), with which records are
    /// encoded without field names.
    #[doc(hidden)]
    #[must_use]
    pub fn built_in(mut self, is_built_in: bool) -> Self {
        self.state.is_built_in = is_built_in;
        self
    }

    /// Selects the nodes that half of the faults target, such as leaders.
    #[must_use]
    pub fn fault_targets(mut self, is_fault_target: fn(&N) -> bool) -> Self {
        self.state.cluster.hooks.is_fault_target = is_fault_target;
        self
    }

    /// Sets the test for whether a node has joined the cluster, for algorithms whose nodes join again after
    /// they lose their disks. No disk is wiped while another node is down or has not joined, so that the
    /// cluster never lacks the state of more than one node.
    #[must_use]
    pub fn has_rejoined(mut self, has_rejoined: fn(&N) -> bool) -> Self {
        self.state.cluster.hooks.has_rejoined = has_rejoined;
        self
    }

    /// Selects the nodes that may fail, but never permanently, because no other node can take their place: no
    /// fault damages their disks, and the liveness phase heals them.
    #[must_use]
    pub fn must_restart(mut self, must_restart: fn(NodeId) -> bool) -> Self {
        self.state.always_restarts = must_restart;
        self
    }

    /// Sets the groups that the nodes form under their settings, if each group needs some of its own members
    /// to serve.
    #[must_use]
    pub fn groups(mut self, groups: fn(&N::Config) -> Vec<crate::Group>) -> Self {
        self.state.nemesis.groups = groups(&self.state.cluster.config);
        self
    }

    /// Limits how many nodes may be down or [not yet joined](Simulation::has_rejoined) at once. A fault that
    /// would exceed the limit hits fewer nodes, or none.
    #[must_use]
    pub fn max_down(mut self, max_down: fn(&N::Config) -> Option<u32>) -> Self {
        self.state.max_down = max_down(&self.state.cluster.config);
        self
    }

    /// Says whether the [preferred targets](Simulation::fault_targets) of faults are leaders, as they are by
    /// default. If not, the setting `require.stable_leader` is not checked.
    #[must_use]
    pub fn has_leader(mut self, has_leader: bool) -> Self {
        if let Some(requirements) = &mut self.state.requirements {
            requirements.has_leader = has_leader;
        }
        self
    }

    /// Sets the progress that is required after the heal.
    #[must_use]
    pub fn liveness(mut self, promise: LivenessPromise) -> Self {
        self.state.promise = promise;
        self
    }

    /// Selects the calls that write, so that successful reads do not hide an
    /// [outage](Simulation::longest_outage) of writes.
    #[must_use]
    pub fn writes(mut self, is_write: fn(&ClientCall<N>) -> bool) -> Self {
        self.state.cluster.hooks.is_write = is_write;
        self
    }

    /// Sets the function that describes a node's unfinished work, such as a transaction in doubt. Once the
    /// healed nodes have served, clients stop, and all such work must finish before a deadline.
    #[must_use]
    pub fn pending_work(mut self, pending_work: fn(&N) -> Option<String>) -> Self {
        self.state.cluster.hooks.unfinished_work = pending_work;
        self
    }

    /// Sets a final check of all nodes, such as that replicas are equal. When the healed nodes have finished
    /// their work, the others are healed too, and the check must pass within [the liveness
    /// deadline](crate::LivenessGoal::within) for every eight nodes, rounded up. Otherwise the run violates
    /// [`CONVERGENCE`](crate::CONVERGENCE).
    #[must_use]
    pub fn disagreement(mut self, disagreement: Disagreement<N>) -> Self {
        self.state.cluster.hooks.disagreement = Some(disagreement);
        self
    }

    /// States the most that the nodes' state can be, which a violation of `require.max_memory` then names.
    #[doc(hidden)]
    #[must_use]
    pub fn state_bytes(mut self, state_bytes: Option<usize>) -> Self {
        self.state.byte_limits.state_bytes = state_bytes;
        self
    }

    /// Selects the responses that mean success rather than refusal. After the heal, only these count as
    /// progress.
    #[must_use]
    pub fn takes_effect(mut self, takes_effect: fn(&N::Response) -> bool) -> Self {
        self.state.cluster.hooks.takes_effect = takes_effect;
        self
    }

    /// Selects the responses that end a client's session. A new client then replaces it.
    #[must_use]
    pub fn ends_session(mut self, ends_session: fn(&N::Response) -> bool) -> Self {
        self.state.cluster.hooks.ends_session = ends_session;
        self
    }

    /// Sets the predicates that the scenario of the configuration may wait for. If the scenario waits for one
    /// that is not among them, the run ends in a violation that says so.
    #[must_use]
    pub fn predicates(mut self, predicates: Predicates<N>) -> Self {
        self.state.cluster.hooks.predicates = predicates;
        self
    }

    /// Moves the events to a queue of this kind. The run stays the same: comparing runs over two kinds tests
    /// determinism.
    #[must_use]
    pub fn on(mut self, kind: QueueKind) -> Self {
        self.engine().move_to(kind);
        self
    }

    /// Runs through all phases, or up to the first violation or the [limit on
    /// steps](Config::reached_step_limit).
    pub fn run(mut self) -> Outcome<N> {
        self.engine().run();
        self.outcome()
    }

    /// Handles the next event, with everything that follows from it at the same time. Returns `false` when
    /// the run is over.
    pub fn step(&mut self) -> bool {
        self.engine().step()
    }

    /// Returns the virtual time of the last event. The clocks of the nodes may differ from it.
    pub fn now(&self) -> Time {
        self.state.now
    }

    /// Returns the nodes that are up.
    pub fn nodes(&self) -> Nodes<'_, N> {
        self.state.cluster.observed.nodes()
    }

    /// Returns all nodes, with `None` for those that are down.
    pub(crate) fn nodes_with_gaps(&self) -> &[Option<N>] {
        &self.state.cluster.observed.nodes
    }

    /// Returns the hash of the run so far. By bisection, it finds where two runs first differ.
    pub(crate) fn trace_hash(&self) -> u64 {
        self.state.stream.hash_so_far()
    }

    /// Returns the longest outage so far in the time before the heal, or `None` if no client called in that
    /// time.
    pub fn longest_outage(&self) -> Option<ClientOutage> {
        self.state.availability.longest(self.state.now)
    }

    /// Compares the traffic so far with the answered requests. Returns `None` without `network.slow_links`.
    pub(crate) fn link_usage(&self) -> Option<LinkUsage> {
        self.state.slow_links.as_ref()?.usage(self.state.cluster.answered_bytes())
    }

    /// Returns the observer, which has seen every step so far.
    pub fn observer(&self) -> &O {
        &self.state.cluster.observed.observer
    }

    /// Returns the configuration. Here, `nodes` includes the twins of Byzantine nodes.
    pub fn config(&self) -> &Config {
        &self.state.config
    }

    /// Ends the run here, and returns its outcome.
    #[inline(never)]
    pub fn outcome(mut self) -> Outcome<N> {
        // The engine compares the number of stored message bodies with the packets that are left, to detect a
        // leak.
        let payloads = self.state.cluster.payloads.count();
        // The engine returns the scenario's rules that never hit a node.
        let idle_rules = self.engine().finish(payloads);
        // These verdicts are for the `require.*` settings, which limit outages, changes of leader and bytes.
        let requirements = self.engine().requirement_verdicts();
        let link_usage = self.link_usage();

        let State { mut stream, liveness, counts, now, cluster, .. } = self.state;
        // The final states of the nodes complete the hash of the steps.
        stream.hash().add(&cluster.observed.nodes.as_slice());

        Outcome {
            violation: stream.take_failure(),
            requirements,
            link_usage,
            liveness,
            counts,
            idle_rules,
            calls: cluster.calls,
            // An observer counts the coverage goals, so the simulator leaves them empty.
            sometimes: Tally::default(),
            trace_hash: stream.hash_so_far(),
            end: now,
        }
    }
}
