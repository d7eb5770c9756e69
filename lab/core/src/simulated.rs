//! What the lab has to know of an algorithm to run it under faults: what clients ask, which faults it bears, what must hold.
use std::{any::TypeId, cell::RefCell, time::Duration};

use serde::Serialize;
use synod_protocol::{
    Algorithm, ClientId, ConfigOf, Event, Node, NodeId, Nodes, Observer, Step, Violation, What,
};
use synod_simulator::{
    Config, ConfigError, Counting, Disagreement, Draws, DynObserver, Fault, KnobError, Outcome, Predicates,
    Repeat, Scenario, ScenarioError, Simulation, Site, Sometimes, Tolerance, Vocabulary,
};
use synod_telemetry::Narrator;

use crate::{
    confirmed_reads::{CONFIRMED_READS, ConfirmedReads, ReadWatch},
    endless::Endless,
    film::{Captions, Holds, Roles},
    lecture,
    load::{Load, Words},
    monitor::Clients,
    promise::Promise,
    stage,
    summary::{Summary, Untold},
};

mod usual;
pub use usual::Usual;

type RequestOf<A> = <<A as Algorithm>::Node as Node>::Request;
type ResponseOf<A> = <<A as Algorithm>::Node as Node>::Response;
type MessageOf<A> = <<A as Algorithm>::Node as Node>::Message;
type EventOf<A> = <<A as Algorithm>::Node as Node>::Event;

/// An algorithm that can be simulated. Only [`request`](Simulated::request) has no default: with it and a
/// [`promise`](Simulated::promise), an algorithm can be swept. Everything else makes runs harder, verdicts stricter, or
/// stories clearer.
pub trait Simulated: Algorithm {
    /// What a client asks in its `nth` call; the first one is 1. Equal arguments and draws give equal requests. A client that gives
    /// up a call is replaced by a new one, who begins with its first call. If a request makes sense only after an earlier one,
    /// set [`ASKS_IN_ORDER`](Simulated::ASKS_IN_ORDER).
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> RequestOf<Self>;

    /// Whether what a client asks relies on what it asked before, as the release of a lock does. Then a failure is shrunk by leaving
    /// out the last calls of clients. By default, any call may be left out or replaced by another one, which gives shorter diagrams.
    const ASKS_IN_ORDER: bool = false;

    /// For calls that need an earlier answer, such as a write that names the token that a lock gave out: puts the answer of an earlier
    /// call into a request. It returns `None` if the request has no place for that answer. A client then repeats its own latest answer as a
    /// rule, and sometimes an older one or that of another client, as one does who was away for long. Only the latest 1,024 calls
    /// of the run are searched for answers.
    ///
    /// ```
    /// # use synod_lab_core::{ClientCall, Repeat, protocol::*};
    /// # #[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
    /// # enum Ask { Acquire, Write { token: u64, value: i64 } }
    /// # #[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
    /// # enum Answer { Token(u64), Written(bool) }
    /// # fn repeats<N: Node<Request = Ask, Response = Answer>>() -> Option<Repeat<N>> {
    /// Some(|request, earlier| match (request, &earlier.returned) {
    ///     (Ask::Write { value, .. }, Some((_, Answer::Token(token)))) => Some(Ask::Write { token: *token, value: *value }),
    ///     _ => None,
    /// })
    /// # }
    /// ```
    fn repeats() -> Option<Repeat<Self::Node>> {
        None
    }

    /// What clients can rely on. By default nothing: then only the invariants and liveness are judged.
    fn promise() -> Promise<Self::Node> {
        Promise::nothing()
    }

    // ── What must hold ──

    /// Checked after each step of a run, and of every way that [`explore`](crate::explore()) tries. What an invariant remembers is then that
    /// of a shortest way to each state.
    fn invariants() -> Box<dyn Invariants<Self::Node>> {
        Box::new(())
    }

    /// The names of these invariants, as their violations have them: the film of a run has a light for each.
    fn properties(config: &ConfigOf<Self>) -> &'static [&'static str] {
        let _ = config;
        &[]
    }

    /// For algorithms that promise linearizability: which calls are reads, and which nodes must confirm them. For each answered
    /// read, a run then checks that the node that answers has heard from those nodes since the read was asked. This finds a mistake
    /// even in runs without the write that would make the answer outdated. By default, reads are not checked like this.
    fn confirmed_reads() -> Option<ConfirmedReads<Self::Node>> {
        None
    }

    /// Judges all nodes together: says what is wrong with them, such as "n2 lacks an element that n1 has". After the heal, when
    /// clients ask for nothing more, every node is brought back, and for as long as [`SERVES_WITHIN`](Self::SERVES_WITHIN)
    /// says they may come to agree. Replicas that must be equal are compared by [`differing`](crate::differing). By default,
    /// nodes are not judged together.
    fn disagreement() -> Option<Disagreement<Self::Node>> {
        None
    }

    /// What this node still owes somebody, in words that follow its name: `has given the lock to n3`. After the heal, when clients ask for
    /// nothing more, every node must come to owe nothing.
    fn unsettled(node: &Self::Node) -> Option<String> {
        let _ = node;
        None
    }

    /// Whether an answer says that something was done, and not that nothing could be. Only the former is progress after the
    /// heal.
    fn takes_effect(response: &ResponseOf<Self>) -> bool {
        let _ = response;
        true
    }

    /// Whether an answer says that its client can make no further call. In a simulation, a new client then takes its place.
    fn ends_session(response: &ResponseOf<Self>) -> bool {
        let _ = response;
        false
    }

    /// How long a sweep waits after the heal for calls to take effect. To finish what they owe, nodes have this time once for every
    /// 3,000 calls of the run. To come to agree, they have it once for every eight nodes.
    const SERVES_WITHIN: Duration = Duration::from_secs(20);

    // ── Which faults ──

    /// Whether the algorithm is right only if its timers take as long as they say, as a lease does. Then runs in which any timer may fire
    /// at once are left out: the untimed runs of each seed, and those that would tell a failure without its times.
    const TRUSTS_TIMERS: bool = false;

    /// The faults that the algorithm is made for. With [`Fault::Wipe`] among them ([`Fault::EVERY`]), a node that lost its
    /// disk joins anew by itself.
    const FAULTS: &'static [Fault] = &Fault::ALL;

    /// How many of so many nodes the algorithm can do without, and which ones never fail. By default, a majority must be up.
    fn tolerance(nodes: u32) -> Tolerance {
        let _ = nodes;
        Tolerance::default()
    }

    /// The same under a load that may need more nodes.
    fn tolerance_under(load: &Words, nodes: u32) -> Tolerance {
        let _ = load;
        Self::tolerance(nodes)
    }

    /// How many nodes must be up to serve, if their settings decide that.
    fn needed(config: &ConfigOf<Self>) -> Option<u32> {
        let _ = config;
        None
    }

    /// Whether this node may fail, but never for good, because no other node can take its place. No fault damages its disk, and
    /// it is healed before calls have to take effect again.
    fn comes_back(node: NodeId) -> bool {
        let _ = node;
        false
    }

    /// Whether faults should prefer this node to others, as a rule because it leads.
    fn is_favourite(node: &Self::Node) -> bool {
        let _ = node;
        false
    }

    /// Whether a node has joined and has everything that it is to keep. No disk is taken while another node is down or has
    /// not joined. A crash must not take this back, so a node that recovers from its peers says so only when that is durable.
    fn is_whole(node: &Self::Node) -> bool {
        let _ = node;
        true
    }

    // ── Nodes and clients, as a seed draws them ──

    /// Settings that a sweep draws, such as sizes of batches: some bugs hide behind the usual ones.
    fn drawn_config(nodes: u32, draws: &mut Draws) -> ConfigOf<Self> {
        let _ = draws;
        Self::config(nodes)
    }

    /// The settings of real nodes, if the usual ones are made for short runs.
    fn real_config(nodes: u32) -> ConfigOf<Self> {
        Self::config(nodes)
    }

    /// The settings for nodes that may lose their disks and join anew ([`Fault::Wipe`]).
    fn losing_disks(config: ConfigOf<Self>) -> ConfigOf<Self> {
        config
    }

    /// The settings for clocks that are too fast or too slow by so many millionths at most; `None`: there is no bound. Only
    /// algorithms that trust clocks care.
    fn on_clocks(config: ConfigOf<Self>, off_by_ppm: Option<u32>) -> ConfigOf<Self> {
        let _ = off_by_ppm;
        config
    }

    /// The load that a configuration describes with words such as `load.keys = 3`.
    ///
    /// # Errors
    /// Names a word that this algorithm does not know.
    fn load(words: &Words) -> Result<Load<Self::Node>, KnobError> {
        match words.keys().next() {
            Some(name) => Err(KnobError::Load { name: name.clone(), known: "none" }),
            None => Ok(Load::new(Self::request)),
        }
    }

    /// Draws such a description for a seed of a sweep.
    fn drawn_load(nodes: u32, draws: &mut Draws) -> Words {
        let _ = (nodes, draws);
        Words::new()
    }

    // ── Situations ──

    /// Recognises the situations that runs should reach sometimes. A situation that no seed reaches is untested.
    fn sometimes() -> Box<dyn Sometimes<Self::Node>> {
        Box::new(())
    }

    /// What a scenario may wait for.
    fn predicates() -> Predicates<Self::Node> {
        Predicates::default()
    }

    /// The kinds of messages, for scenarios that lose only some.
    const KINDS: &'static [&'static str] = &[];

    // ── Words ──

    /// A message in a few words, for diagrams.
    fn label(message: &MessageOf<Self>) -> String {
        format!("{message:?}")
    }

    /// An event in a few words, for diagrams; `None` if nobody needs to read it.
    fn caption(event: &EventOf<Self>) -> Option<String> {
        Some(in_words(event))
    }

    /// A request in a few words.
    fn ask(request: &RequestOf<Self>) -> String {
        format!("{request:?}")
    }

    /// A response in a few words.
    fn say(response: &ResponseOf<Self>) -> String {
        format!("{response:?}")
    }

    /// Words for the film and the stage, which have room for reasons. By default, they use [`caption`](Simulated::caption).
    fn captions() -> Option<Box<dyn Captions<Self::Node>>> {
        None
    }

    /// Says which role each node has, for the film of a run. By default, the film looks for a role and a term in what
    /// [`Node::view`] shows.
    fn roles() -> Option<Box<dyn Roles<Self::Node>>> {
        None
    }

    /// Says what a node holds, as rows of cells for the film and the stage. By default, they draw the lists in what [`Node::view`] shows.
    ///
    /// ```
    /// # use synod_lab_core::{film::{Holds, Row}, protocol::Node};
    /// # trait Queued: Node { fn queue(&self) -> &[u64]; }
    /// # fn holds<Server: Queued>() -> Option<Box<dyn Holds<Server>>> {
    /// Some(Box::new(|node: &Server| vec![Row::list("queue", node.queue())]))
    /// # }
    /// ```
    fn holds() -> Option<Box<dyn Holds<Self::Node>>> {
        None
    }

    /// Reads a request that a person typed on the stage, such as `x=1`. By default it is JSON, as in replay files.
    ///
    /// # Errors
    /// The text is no request. The error has nothing but examples of requests, which the stage also shows in its empty box.
    fn typed(client: ClientId, text: &str) -> Result<RequestOf<Self>, String> {
        let _ = client;
        stage::as_json(text, &Self::request(ClientId(1), 1, &mut Draws::new(0, Site::Workload, 0, 0)))
    }

    /// The scenario of `synod run NAME --lecture`, as the text of a file like those in `scenarios/`. By default, one node crashes and
    /// comes back.
    const LECTURE: &'static str = lecture::CRASH;

    /// The events of a step that films call by another name, because their own says too little: the old name and the new one.
    fn renamed(_what: &What<'_, Self::Node>) -> &'static [(&'static str, &'static str)] {
        &[]
    }

    /// Tells people what happened in a run, beside faults and crashes.
    fn summary() -> Box<dyn Summary<Self::Node>> {
        Self::chronicle()
    }

    /// The earlier name of [`summary`](Simulated::summary).
    #[doc(hidden)]
    fn chronicle() -> Box<dyn Summary<Self::Node>> {
        Box::new(Untold)
    }

    /// Says which steps and messages make one trace in Jaeger.
    fn narrator() -> Box<dyn Narrator<Self::Node>> {
        Box::new(Services(Self::NAME))
    }

    /// What `synod run NAME` shows: a run with something to tell.
    fn usual() -> Usual {
        Usual::default()
    }
}

/// An [`Observer`] that can be copied, so that a run can be turned back.
pub trait Invariants<N: Node>: Observer<N> {
    fn copied(&self) -> Box<dyn Invariants<N>>;

    /// Says whether this is `()`, which judges nothing.
    #[doc(hidden)]
    fn is_nobody(&self) -> bool {
        false
    }
}

impl<N: Node, O: Observer<N> + Clone + 'static> Invariants<N> for O {
    fn copied(&self) -> Box<dyn Invariants<N>> {
        Box::new(self.clone())
    }

    fn is_nobody(&self) -> bool {
        TypeId::of::<O>() == TypeId::of::<()>()
    }
}

impl<N: Node> Observer<N> for Box<dyn Invariants<N>> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        (**self).observe(step, nodes)
    }
}

impl<N: Node> Clone for Box<dyn Invariants<N>> {
    fn clone(&self) -> Self {
        (**self).copied()
    }
}

/// All that each step of a run is checked for.
#[inline(never)]
pub(crate) fn watch<A: Simulated>() -> Box<dyn Invariants<A::Node>> {
    match invariants::<A>() {
        Some(invariants) => Box::new((Endless::default(), invariants)),
        None => Box::new(Endless::default()),
    }
}

/// What the algorithm itself is held to at each step, if anything.
pub(crate) fn invariants<A: Simulated>() -> Option<Box<dyn Invariants<A::Node>>> {
    let invariants = A::invariants();
    match A::confirmed_reads() {
        Some(reads) => Some(Box::new((invariants, ReadWatch::new(reads)))),
        None => Some(invariants).filter(|invariants| !(**invariants).is_nobody()),
    }
}

/// The names of all that a run is held to at each step: its invariants, and what clients were promised.
pub(crate) fn properties<A: Simulated>(config: &ConfigOf<A>) -> Vec<&'static str> {
    let mut properties = A::properties(config).to_vec();
    properties.extend(A::confirmed_reads().map(|_| CONFIRMED_READS));
    let promise = A::promise();
    if !promise.is_nothing() {
        properties.push(promise.property());
    }
    properties
}

/// The narrator of algorithms that have none of their own: it makes a trace for each call, each timer that fires, and each life of
/// a node.
struct Services(&'static str);

impl<N: Node> Narrator<N> for Services {
    fn service(&self, node: NodeId) -> String {
        format!("{}-{node}", self.0)
    }
}

/// Reads a scenario, with the predicates and the kinds of messages of this algorithm.
///
/// # Errors
/// Says which line makes no sense, and what would.
pub fn scenario<A: Simulated>(text: &str) -> Result<Scenario, ScenarioError> {
    let predicates = A::predicates().names();
    Scenario::read(text, Vocabulary { predicates: &predicates, kinds: A::KINDS })
}

/// The settings of the nodes for the faults that may happen in this run.
pub(crate) fn facing<A: Simulated>(config: &Config, node: ConfigOf<A>) -> ConfigOf<A> {
    let node = if config.uses_fault(Fault::Wipe) { A::losing_disks(node) } else { node };
    let has_bound = !config.uses_fault(Fault::ClockJump) && !config.uses_fault(Fault::ClockStrobe);
    A::on_clocks(node, has_bound.then_some(config.clock.drift_ppm))
}

/// A simulation of the algorithm. Its observers hide behind one type, so that the simulator is compiled once for an algorithm.
pub(crate) type SimulationOf<'a, A> =
    Simulation<<A as Algorithm>::Node, Load<<A as Algorithm>::Node>, DynObserver<'a, <A as Algorithm>::Node>>;

/// Sets a simulation up, with clients that ask what the configuration says.
///
/// # Errors
/// The configuration makes no sense.
pub fn simulation<'a, A: Simulated>(
    config: &Config,
    node: ConfigOf<A>,
    observer: &'a RefCell<dyn Observer<A::Node> + 'a>,
) -> Result<SimulationOf<'a, A>, ConfigError> {
    simulation_of::<A>(config, node, load::<A>(config), observer)
}

/// What clients ask in such a run.
pub(crate) fn load<A: Simulated>(config: &Config) -> Load<A::Node> {
    A::load(&config.load).unwrap_or_else(|_| Load::new(A::request)).repeating(A::repeats())
}

/// Sets a simulation up with clients that ask what `load` says, and not what the configuration says.
///
/// # Errors
/// The configuration makes no sense.
pub fn simulation_of<'a, A: Simulated>(
    config: &Config,
    node: ConfigOf<A>,
    load: Load<A::Node>,
    observer: &'a RefCell<dyn Observer<A::Node> + 'a>,
) -> Result<SimulationOf<'a, A>, ConfigError> {
    Ok(described::<A>(Simulation::new(config.clone(), node, load, observer)?))
}

/// Runs a configuration under the algorithm's invariants and one more observer.
///
/// # Errors
/// The configuration makes no sense.
pub fn simulate<A: Simulated>(
    config: &Config,
    node: ConfigOf<A>,
    observer: &mut dyn Observer<A::Node>,
) -> Result<Outcome<A::Node>, ConfigError> {
    let counting = Counting::new(A::sometimes());
    let observers = RefCell::new((observer, (counting, (watch::<A>(), Clients::of(A::promise())))));
    let outcome = simulation::<A>(config, node, &observers)?.run();
    let (_, (counting, _)) = observers.into_inner();
    Ok(Outcome { sometimes: counting.tally, ..outcome })
}

/// Tells the simulator what only the algorithm knows: whom faults like to strike, who always comes back, what scenarios may wait for, who has
/// joined, what is progress, who owes what, and what must hold of all nodes together.
pub(crate) fn described<A: Simulated>(simulation: SimulationOf<'_, A>) -> SimulationOf<'_, A> {
    let simulation = match A::disagreement() {
        Some(disagreement) => simulation.disagreement(disagreement),
        None => simulation,
    };
    simulation
        .favourite(A::is_favourite)
        .predicates(A::predicates())
        .whole(A::is_whole)
        .comes_back(A::comes_back)
        .unsettled(A::unsettled)
        .takes_effect(A::takes_effect)
        .ends_session(A::ends_session)
}

/// As [`serde_json::to_value`] does it, but by way of text: to write every type in yet another way would take longer to compile.
pub(crate) fn to_json(value: &impl Serialize) -> serde_json::Result<serde_json::Value> {
    serde_json::from_slice(&serde_json::to_vec(value)?)
}

/// An event in words: its name and its fields.
pub fn in_words(event: &impl Event) -> String {
    let value = to_json(event).unwrap_or_default();
    let fields = value.as_object().and_then(|variant| variant.values().next()?.as_object());
    let mut text = event.name().replace('_', " ");
    for (name, value) in fields.into_iter().flatten() {
        text += &format!(" {name}={value}");
    }
    text
}
