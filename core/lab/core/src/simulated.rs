//! Describes an algorithm to the simulator: its workload, its fault model and its properties.
use std::time::Duration;

use synod_protocol::{
    Algorithm, ClientId, ConfigOf, Message, Node, NodeId, Note, Signature, StepKind, deployment::Deployment,
};
use synod_simulator::{
    Disagreement, Draws, Fault, KnobError, LivenessPromise, Predicates, ReuseResponse, Sometimes, Tolerance,
};
use synod_telemetry::Narrator;

use crate::{
    confirmed_reads::ConfirmedReads,
    lecture,
    load::{Load, WorkloadParams},
    meter::Meter,
    presentation::{Captions, Roles, StateRenderer},
    promise::Promise,
    readable,
    series::Series,
    spans::DefaultNarrator,
    summary::Summary,
};

mod invariants;
pub use invariants::{Invariants, invariant};
pub(crate) use invariants::{UNNAMED, invariant_names, invariants, properties, safety_checks};
mod byzantine;
pub(crate) use byzantine::CorrectNodesOnly;
pub use byzantine::{Byzantine, Compose, Parts};
mod setup;
pub(crate) use setup::{adapted_to_faults, load, why_only_timed, with_hooks};
pub use setup::{scenario, simulate, simulation, simulation_of};
mod mixing;
pub(crate) use mixing::{Mixing, dropped_nodes, new_config};
mod label;
mod text;
pub use text::in_words;
pub(crate) use text::{debugger_request_text, to_json};

mod defaults;
pub use defaults::RunDefaults;

type RequestOf<A> = <<A as Algorithm>::Node as Node>::Request;
type ResponseOf<A> = <<A as Algorithm>::Node as Node>::Response;
type MessageOf<A> = <<A as Algorithm>::Node as Node>::Message;
type EventOf<A> = <<A as Algorithm>::Node as Node>::Event;

/// Tells the simulator and the model checker how to test an algorithm. Most algorithms start with four
/// members:
///
/// | member | what it says | default |
/// |---|---|---|
/// | [`request`](Self::request) | what clients request, given the seeded random numbers `Draws` | required |
/// | [`promise`](Self::promise) | the consistency model that clients rely on, such as linearizability | none |
/// | [`invariants`](Self::invariants) | what must hold after every step | none |
/// | [`tolerance`](Self::tolerance) | how many nodes must be up for progress | a majority |
///
/// The front page of the crate `synod` has an example. Every other member has a default. Override one to
/// inject other faults, to check more, or to get clearer reports.
///
/// | group | members |
/// |---|---|
/// | Workload | [`ASKS_IN_ORDER`](Self::ASKS_IN_ORDER), [`reuse_response`](Self::reuse_response), [`load`](Self::load), [`random_workload`](Self::random_workload), [`ends_session`](Self::ends_session) |
/// | Safety | [`properties`](Self::properties), [`confirmed_reads`](Self::confirmed_reads) |
/// | Liveness and convergence | [`liveness`](Self::liveness), [`SERVES_WITHIN`](Self::SERVES_WITHIN), [`takes_effect`](Self::takes_effect), [`is_refusal`](Self::is_refusal), [`is_in_doubt`](Self::is_in_doubt), [`pending_work`](Self::pending_work), [`disagreement`](Self::disagreement) |
/// | Fault model | [`FAULTS`](Self::FAULTS), [`TRUSTS_TIMERS`](Self::TRUSTS_TIMERS), [`tolerance_under`](Self::tolerance_under), [`needed`](Self::needed), [`groups`](Self::groups), [`max_down`](Self::max_down), [`must_restart`](Self::must_restart), [`is_fault_target`](Self::is_fault_target), [`has_rejoined`](Self::has_rejoined) |
/// | Byzantine faults | [`byzantine`](Self::byzantine), [`re_sign`](Self::re_sign), [`COMPOSE`](Self::COMPOSE) |
/// | Node configuration | [`random_config`](Self::random_config), [`real_config`](Self::real_config), [`deployment`](Self::deployment), [`SAME_ON_ALL_NODES`](Self::SAME_ON_ALL_NODES), [`losing_disks`](Self::losing_disks), [`with_clock_drift`](Self::with_clock_drift) |
/// | Coverage goals and scenarios | [`coverage_goals`](Self::coverage_goals), [`predicates`](Self::predicates), [`KINDS`](Self::KINDS), [`run_defaults`](Self::run_defaults), [`HAS_LEADER`](Self::HAS_LEADER), [`LECTURE`](Self::LECTURE), [`meter`](Self::meter), [`count`](Self::count) |
/// | Text in diagrams and reports | [`describe`](Self::describe), [`label`](Self::label), [`caption`](Self::caption), [`format_request`](Self::format_request), [`format_response`](Self::format_response), [`summary`](Self::summary) |
/// | HTML timelines, the debugger and spans | [`captions`](Self::captions), [`roles`](Self::roles), [`state_renderer`](Self::state_renderer), [`renamed`](Self::renamed), [`parse_request`](Self::parse_request), [`renumber`](Self::renumber), [`narrator`](Self::narrator) |
pub trait Simulated: Algorithm {
    // ---- Start here ----
    // Most algorithms need only these four members, and only `request` is required.

    /// Returns the request for a client's `nth` call, counted from 1. Equal arguments and draws must give
    /// equal requests. A client that abandons a call is replaced by a new one, which starts at 1. If a
    /// request is valid only after an earlier one, set [`ASKS_IN_ORDER`](Simulated::ASKS_IN_ORDER).
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> RequestOf<Self>;

    /// Returns the consistency model that clients rely on. By default there is none, and only invariants and
    /// liveness are checked.
    fn promise() -> Promise<Self::Node> {
        Promise::nothing()
    }

    /// Returns the safety properties that sweeps and model checks test after each step. Build one with
    /// [`invariant`], or implement [`Observer`](synod_protocol::Observer) if it must remember earlier steps.
    ///
    /// A model check shows an observer one shortest path to each state, and refuses invariants for nodes with
    /// a [`clock_bound`](Node::clock_bound).
    fn invariants() -> Box<dyn Invariants<Self::Node>> {
        Box::new(())
    }

    /// Says how many nodes must be up for progress, and which never fail. The liveness check heals only that
    /// many nodes, and cuts off the others. The default is a majority.
    fn tolerance(nodes: u32) -> Tolerance {
        let _ = nodes;
        Tolerance::default()
    }

    // ---- Workload ----
    // These members serve clients that do more than send independent requests.

    /// Whether a client's requests depend on its earlier ones, as the release of a lock does. Shrinking then
    /// removes only each client's last calls. By default, it may remove or replace any call, which gives
    /// shorter diagrams.
    const ASKS_IN_ORDER: bool = false;

    /// Copies an earlier response into a request, such as a fencing token into a write. The function returns
    /// `None` if the request has no use for that response. A client usually gets its own latest response, and
    /// sometimes an older one or another client's, as after a long pause. Only the run's latest 1,024 calls
    /// are searched.
    ///
    /// ```
    /// # use synod_lab_core::{ClientCall, ReuseResponse, protocol::*};
    /// # #[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
    /// # enum Ask { Acquire, Write { token: u64, value: i64 } }
    /// # #[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
    /// # enum Answer { Token(u64), Written(bool) }
    /// # fn reuse_response<N: Node<Request = Ask, Response = Answer>>() -> Option<ReuseResponse<N>> {
    /// Some(|request, earlier| match (request, &earlier.returned) {
    ///     (Ask::Write { value, .. }, Some((_, Answer::Token(token)))) => {
    ///         Some(Ask::Write { token: *token, value: *value })
    ///     }
    ///     _ => None,
    /// })
    /// # }
    /// ```
    fn reuse_response() -> Option<ReuseResponse<Self::Node>> {
        None
    }

    /// Builds the workload from parameters such as `load.keys = 3`.
    ///
    /// # Errors
    /// A parameter is unknown or invalid.
    fn load(params: &WorkloadParams) -> Result<Load<Self::Node>, KnobError> {
        match params.keys().next() {
            Some(name) => Err(KnobError::Load { name: name.clone(), known: "none" }),
            None => Ok(Load::new(Self::request)),
        }
    }

    /// Draws the workload parameters for one seed. They may include `client.keeps_id = true`, if clients may
    /// give a call up and go on under the same id, and `cluster.nodes = 5`, which replaces the drawn size of
    /// the cluster. Shrinking then keeps that size. With `liveness.promise = under-load`, the cluster must
    /// keep up with the load of this seed, unless the user changes its settings.
    fn random_workload(nodes: u32, draws: &mut Draws) -> WorkloadParams {
        let _ = (nodes, draws);
        WorkloadParams::new()
    }

    /// Says whether a response ends its client's session. The simulator then replaces that client.
    fn ends_session(response: &ResponseOf<Self>) -> bool {
        let _ = response;
        false
    }

    // ---- Safety ----
    // These members name the invariants, and add a check of reads.

    /// Lists the invariants' names, as their violations spell them. Reports and timelines give each a verdict
    /// of its own. An observer that skips a check says so in
    /// [`not_checked`](synod_protocol::Observer::not_checked). Without names, all invariants share one
    /// verdict, under the name `Invariants`.
    fn properties(config: &ConfigOf<Self>) -> &'static [&'static str] {
        let _ = config;
        &[]
    }

    /// Says which requests of a linearizable algorithm are reads, and which nodes must confirm them. A run
    /// then checks that the answering node has heard from those nodes since the read began. This finds a bug
    /// even in runs that lack the write that would make the response stale. By default, this check is off.
    fn confirmed_reads() -> Option<ConfirmedReads<Self::Node>> {
        None
    }

    // ---- Liveness and convergence ----
    // These members say what must happen after the faults end.

    /// Returns the progress that the algorithm promises once enough nodes are healthy. By default, a client
    /// that keeps retrying a call must get an answer to it. With [`ASKS_IN_ORDER`](Self::ASKS_IN_ORDER), a
    /// call may wait for the next one of another client, so only some calls must succeed.
    fn liveness() -> LivenessPromise {
        if Self::ASKS_IN_ORDER { LivenessPromise::SomeCalls } else { LivenessPromise::EveryCall }
    }

    /// The time within which calls should succeed after the faults end, 20 s by default. A timed run then
    /// stops its load, to tell an overloaded cluster from a stuck one. For [unfinished
    /// work](Self::pending_work), nodes get this time once for every 3,000 calls of the run. For convergence,
    /// they get it once for every eight nodes.
    const SERVES_WITHIN: Duration = Duration::from_secs(20);

    /// Says whether a response is a success and not a refusal. Only a success counts as progress for the
    /// liveness check.
    fn takes_effect(response: &ResponseOf<Self>) -> bool {
        let _ = response;
        true
    }

    /// Says whether `synod call` fails with this response. By default, it does unless the call takes effect.
    fn is_refusal(response: &ResponseOf<Self>) -> bool {
        !Self::takes_effect(response)
    }

    /// Says whether some try of a call may have taken effect although this response reports a failure, so
    /// that `synod call` exits with 3. By default that holds for a refusal that ends the session.
    fn is_in_doubt(response: &ResponseOf<Self>) -> bool {
        Self::is_refusal(response) && Self::ends_session(response)
    }

    /// Describes a node's unfinished work, as text that follows its name: `has given the lock to n3`. After
    /// the faults and the requests end, every node must finish all such work.
    fn pending_work(node: &Self::Node) -> Option<String> {
        let _ = node;
        None
    }

    /// Checks convergence. The function sees all nodes, and describes a difference, such as "n2 lacks an
    /// element that n1 has". After the faults and the requests end, every node is restarted, and they have
    /// [`SERVES_WITHIN`](Self::SERVES_WITHIN) to converge. [`differing`](crate::differing) compares replicas
    /// that must be equal. By default, this check is off.
    fn disagreement() -> Option<Disagreement<Self::Node>> {
        None
    }

    // ---- Fault model ----
    // These members say which faults the algorithm survives, and where they should strike.

    /// The faults that sweeps inject, by default [`Fault::DEFAULT`].
    /// With [`Fault::Wipe`] among them ([`Fault::WITH_WIPE`]), a node that lost its disk must rejoin by
    /// itself. Sweeps then also boot the old disk again: see [`Node::fences`], or opt out with
    /// [`Deployment::old_disks_never_return`].
    const FAULTS: &'static [Fault] = &Fault::DEFAULT;

    /// Whether safety depends on the length of a timer, as with a lease. Sweeps then skip all runs in which a
    /// timer may fire at any moment: each seed's asynchronous runs, and the search for an untimed
    /// counterexample.
    const TRUSTS_TIMERS: bool = false;

    /// Overrides [`tolerance`](Self::tolerance) for a workload that needs more nodes.
    fn tolerance_under(load: &WorkloadParams, nodes: u32) -> Tolerance {
        let _ = load;
        Self::tolerance(nodes)
    }

    /// Returns how many nodes must be up for progress, if the configuration decides that.
    fn needed(config: &ConfigOf<Self>) -> Option<u32> {
        let _ = config;
        None
    }

    /// Lists groups that each need some of their own members for progress, such as the shards of a store.
    /// Fault injection respects both these and [`tolerance`](Self::tolerance), which should then require only
    /// one node.
    fn groups(config: &ConfigOf<Self>) -> Vec<crate::Group> {
        let _ = config;
        Vec::new()
    }

    /// Limits how many nodes are down or have not [rejoined](Self::has_rejoined) at any one time, in sweeps
    /// and in model checks. An algorithm that keeps its state only in memory needs such a limit. By default,
    /// all nodes may crash together.
    fn max_down(config: &ConfigOf<Self>) -> Option<u32> {
        let _ = config;
        None
    }

    /// Says whether this node must always recover, because no other node can replace it. No fault damages its
    /// disk, and it is healed before the liveness check.
    fn must_restart(node: NodeId) -> bool {
        let _ = node;
        false
    }

    /// Says whether fault injection should prefer this node, usually because it leads.
    fn is_fault_target(node: &Self::Node) -> bool {
        let _ = node;
        false
    }

    /// Says whether a node with a new disk has recovered all its data. No disk is wiped while another node is
    /// down or has not rejoined. A crash must not undo this, so return `true` only when the recovery is
    /// durable. With [`max_down`](Self::max_down), this is also asked after an ordinary restart, and may then
    /// be `false` again.
    fn has_rejoined(node: &Self::Node) -> bool {
        let _ = node;
        true
    }

    // ---- Byzantine faults ----
    // These members serve an algorithm that tolerates nodes that lie.

    /// Says how many nodes may be Byzantine, and which never are. If any are tolerated, sweeps inject them.
    ///
    /// Invariants and convergence then see only correct nodes, but assertions count in all nodes. The
    /// consistency model is checked as always, and Confirmed Reads is not. With an even seed, Byzantine nodes
    /// stop sending once the faults end.
    ///
    /// Nodes and twins may number 32 together. Twins never hear each other, and replies to clients are not
    /// mutated.
    fn byzantine(nodes: u32) -> Byzantine {
        let _ = nodes;
        Byzantine::default()
    }

    /// Signs again the parts of a mutated message that bear the Byzantine node's name. By default, the old
    /// signatures stay, and receivers never get past their check.
    fn re_sign(message: &mut MessageOf<Self>, liar: NodeId, sign: &dyn Fn(&[u8]) -> Signature) {
        let _ = (message, liar, sign);
    }

    /// Builds a message from the signed parts that a Byzantine node has seen. Small mutations hardly ever
    /// make a message that passes all checks but one, such as a proof that lacks its quorum. Sweeps let half
    /// of the mutating Byzantine nodes do this instead.
    const COMPOSE: Option<Compose<MessageOf<Self>>> = None;

    // ---- Node configuration ----
    // These members serve an algorithm that has settings, or runs on real nodes.

    /// Draws a random configuration for one seed, such as a batch size, because the defaults hide some bugs.
    fn random_config(nodes: u32, draws: &mut Draws) -> ConfigOf<Self> {
        let _ = draws;
        Self::config(nodes)
    }

    /// Returns the configuration of real nodes, if the default suits only short runs.
    fn real_config(nodes: u32) -> ConfigOf<Self> {
        Self::config(nodes)
    }

    /// Tells real nodes which settings may change, when a node is ready, and what its status shows. Sweeps
    /// give the nodes of some runs different values of the free settings, which are those that may change at
    /// a restart.
    fn deployment() -> Deployment<Self::Node> {
        Deployment::new()
    }

    /// Names the free settings that may change only while all nodes are stopped, separated by spaces. Sweeps
    /// never let nodes differ in them, and real nodes that do refuse each other.
    const SAME_ON_ALL_NODES: &'static str = "";

    /// Adapts the configuration to runs in which nodes lose their disks and rejoin ([`Fault::Wipe`]).
    fn losing_disks(config: ConfigOf<Self>) -> ConfigOf<Self> {
        config
    }

    /// Adapts the configuration to a clock drift of at most `off_by_ppm`; `None` means that there is no
    /// bound. Only algorithms that trust clocks need this.
    fn with_clock_drift(config: ConfigOf<Self>, off_by_ppm: Option<u32>) -> ConfigOf<Self> {
        let _ = off_by_ppm;
        config
    }

    // ---- Coverage goals and scenarios ----
    // These members serve those who script, measure or demonstrate runs.

    /// Returns the coverage goals: situations that some seed should reach. A sweep reports the others as
    /// untested.
    fn coverage_goals() -> Box<dyn Sometimes<Self::Node>> {
        Box::new(())
    }

    /// Returns the conditions that a scenario (a fault-injection script) can wait for.
    fn predicates() -> Predicates<Self::Node> {
        Predicates::default()
    }

    /// The kinds of message, for scenarios that drop only some. The derive of `Message` supplies them.
    const KINDS: &'static [&'static str] = text::kinds::<Self>();

    /// Returns the size, the length and the scenario of `synod run NAME`.
    fn run_defaults() -> RunDefaults {
        RunDefaults::default()
    }

    /// Whether [`is_fault_target`](Self::is_fault_target) selects the cluster's one leader. Only then is a
    /// scenario's `stable_leader` checked.
    const HAS_LEADER: bool = false;

    /// The scenario of `synod run NAME --lecture`, as the text of a file like those in `scenarios/`. By
    /// default, one node crashes and comes back.
    const LECTURE: &'static str = lecture::CRASH;

    /// Adds the algorithm's own columns to `synod measure`, such as hops per lookup.
    fn meter(config: &ConfigOf<Self>) -> Option<Box<dyn Meter<Self::Node>>> {
        let _ = config;
        None
    }

    /// Adds an event to the algorithm's own counts for each second, such as `series.add("retries", 1)`. The
    /// charts over time draw them beside the clients' counts `offered`, `attempts` and `answers`. A count
    /// with one of these names replaces the clients' count.
    fn count(event: &EventOf<Self>, series: &mut Series) {
        let _ = (event, series);
    }

    // ---- Text in diagrams and reports ----
    // These members change how a run reads, and no verdict.

    /// Describes an event: its text, its reason, its importance, and what it means for who leads. Diagrams,
    /// the captions and roles of the timeline, the summary of a run and its spans all follow from this note.
    /// By default, diagrams and timelines show the event's name and fields, and the summary omits it.
    ///
    /// ```
    /// # use synod_lab_core::protocol::{NodeId, Note, note};
    /// # enum Event { Stood(u64), Refused { candidate: NodeId, voted: NodeId }, Won(u64), Beat }
    /// fn describe(event: &Event) -> Note {
    ///     match event {
    ///         Event::Stood(term) => {
    ///             note!("starts an election for term {term}").stands("vote", "term", term).detail()
    ///         }
    ///         Event::Refused { candidate, voted } => {
    ///             note!("refuses {candidate}").refuses(format!("it voted for {voted}"))
    ///         }
    ///         Event::Won(term) => note!("LEADS TERM {term}").leads("term", term).major(),
    ///         Event::Beat => Note::silent(),
    ///     }
    /// }
    /// ```
    fn describe(event: &EventOf<Self>) -> Note {
        let _ = event;
        Note::default()
    }

    /// Formats a message for diagrams. The default shows its kind, and then its fields.
    fn label(message: &MessageOf<Self>) -> String {
        label::kind_first(readable(message), message.kind())
    }

    /// Overrides an event's caption in diagrams, and in timelines if the event has no
    /// [description](Simulated::describe). `None` hides it.
    fn caption(event: &EventOf<Self>) -> Option<String> {
        let note = Self::describe(event);
        if note == Note::default() { Some(in_words(event)) } else { note.caption() }
    }

    /// Formats a request for diagrams. The default shows its name and fields.
    fn format_request(request: &RequestOf<Self>) -> String {
        readable(request)
    }

    /// Formats a response for diagrams. The default shows its name and fields.
    fn format_response(response: &ResponseOf<Self>) -> String {
        readable(response)
    }

    /// Builds the summary that `synod run` prints beside the faults. By default, it lists the events that
    /// [`describe`](Simulated::describe) marks as important. Override this for totals, and for lines that
    /// depend on earlier events.
    fn summary() -> Box<dyn Summary<Self::Node>> {
        Box::new(crate::summary::DefaultSummary::by(Self::describe))
    }

    // ---- HTML timelines, the debugger and spans ----
    // These members serve those who inspect a run in a browser.

    /// Overrides the captions of the timeline and the debugger. `synod::film::Described` keeps those of
    /// events, and adds text for requests, responses and messages.
    fn captions() -> Option<Box<dyn Captions<Self::Node>>> {
        None
    }

    /// Gives each node's role for the timeline. By default, the timeline looks for a role and a term in
    /// [`Node::view`]. If the view has no role, it shows the candidates and leaders that
    /// [`describe`](Simulated::describe) names.
    fn roles() -> Option<Box<dyn Roles<Self::Node>>> {
        None
    }

    /// Lays out a node's contents as rows of cells, for the timeline and the debugger. By default, they draw
    /// the lists in [`Node::view`].
    ///
    /// ```
    /// # use synod_lab_core::{film::{StateRenderer, Row}, protocol::Node};
    /// # trait Queued: Node { fn queue(&self) -> &[u64]; }
    /// # fn state_renderer<Server: Queued>() -> Option<Box<dyn StateRenderer<Server>>> {
    /// Some(Box::new(|node: &Server| vec![Row::list("queue", node.queue())]))
    /// # }
    /// ```
    fn state_renderer() -> Option<Box<dyn StateRenderer<Self::Node>>> {
        None
    }

    /// Relabels events of a step whose own names say too little in the timeline. Each pair has the old name
    /// and the new one.
    fn renamed(_what: &StepKind<'_, Self::Node>) -> &'static [(&'static str, &'static str)] {
        &[]
    }

    /// Parses a request from the debugger or from a scenario, such as `x=1`. The default reads JSON, as in
    /// replay files.
    ///
    /// # Errors
    /// The text is not a request. The error must contain only example requests, because the debugger also
    /// shows it as a placeholder.
    fn parse_request(client: ClientId, text: &str) -> Result<RequestOf<Self>, String> {
        let _ = client;
        let mut draws = Draws::new(0, synod_simulator::Site::Workload, 0, 0);
        let mut example = Self::request(ClientId(1), 1, &mut draws);
        let mut small = 1..;
        Self::renumber(&mut example, &mut |value| small.next().unwrap_or(value));
        text::parse_json_request(text, &example)
    }

    /// Replaces each value that a request writes by `number(value)`. A workload's values are often long, so
    /// that they are unique. The debugger replaces them by small ones, which are unique in its session. By
    /// default, requests stay as they are drawn.
    fn renumber(request: &mut RequestOf<Self>, number: &mut dyn FnMut(i64) -> i64) {
        let _ = (request, number);
    }

    /// Says which steps and messages make one trace in Jaeger. A narrator of your own passes the notes on in
    /// [`Narrator::describe`].
    fn narrator() -> Box<dyn Narrator<Self::Node>> {
        Box::new(DefaultNarrator { algorithm: Self::NAME, describe: Self::describe })
    }

    // ---- Third-party libraries ----
    // These hidden members serve the nodes that wrap another project's implementation.

    /// The timers of a node that counts ticks, and flushes its inputs a little later. The asynchronous runs
    /// fire them as often as it needs.
    #[doc(hidden)]
    const TICK_AND_FLUSH: Option<[<Self::Node as Node>::Timer; 2]> = None;

    /// Whether a clone of a node can take steps. This flag is false only if the node wraps a third-party
    /// library.
    #[doc(hidden)]
    const CAN_BE_CLONED: bool = true;
}
