//! What the lab has to know of an algorithm to run it under faults: what clients ask, which faults it bears, what must hold.
use std::time::Duration;

use serde::Serialize;
use serde_json::Value as Json;
use synod_protocol::{
    Algorithm, ClientId, ConfigOf, Data, Event, Node, NodeId, Note, Signature, What, deployment::Deployment,
};
use synod_simulator::{
    Disagreement, Draws, Fault, KnobError, Predicates, Repeat, Site, Sometimes, Tolerance, from_json,
};
use synod_telemetry::Narrator;

use crate::{
    confirmed_reads::ConfirmedReads,
    lecture,
    load::{Load, Words},
    meter::Meter,
    presentation::{Captions, Holds, Roles},
    promise::Promise,
    series::Series,
    spans::Services,
    summary::{Described, Summary},
};

mod invariants;
pub use invariants::Invariants;
pub(crate) use invariants::{invariant_names, invariants, properties, watch};
mod byzantine;
pub(crate) use byzantine::Correct;
pub use byzantine::{Byzantine, Compose, Parts};
mod setup;
pub(crate) use setup::{described, facing, load};
pub use setup::{scenario, simulate, simulation, simulation_of};
mod usual;
pub use usual::Usual;

type RequestOf<A> = <<A as Algorithm>::Node as Node>::Request;
type ResponseOf<A> = <<A as Algorithm>::Node as Node>::Response;
type MessageOf<A> = <<A as Algorithm>::Node as Node>::Message;
type EventOf<A> = <<A as Algorithm>::Node as Node>::Event;

/// Tells the simulator and the model checker how to test an algorithm. Most algorithms start with four members:
///
/// | member | what it says | default |
/// |---|---|---|
/// | [`request`](Self::request) | what clients request | required |
/// | [`promise`](Self::promise) | the consistency model that clients rely on, such as linearizability | none |
/// | [`invariants`](Self::invariants) | what must hold after every step | none |
/// | [`tolerance`](Self::tolerance) | how many nodes must be up for progress | a majority |
///
/// Every other member has a default. Override one to inject other faults, to check more, or to get clearer reports.
///
/// | group | members |
/// |---|---|
/// | Workload | [`ASKS_IN_ORDER`](Self::ASKS_IN_ORDER), [`repeats`](Self::repeats), [`load`](Self::load), [`drawn_load`](Self::drawn_load), [`ends_session`](Self::ends_session) |
/// | Safety | [`properties`](Self::properties), [`confirmed_reads`](Self::confirmed_reads) |
/// | Liveness and convergence | [`SERVES_WITHIN`](Self::SERVES_WITHIN), [`takes_effect`](Self::takes_effect), [`unsettled`](Self::unsettled), [`disagreement`](Self::disagreement) |
/// | Fault model | [`FAULTS`](Self::FAULTS), [`TRUSTS_TIMERS`](Self::TRUSTS_TIMERS), [`tolerance_under`](Self::tolerance_under), [`needed`](Self::needed), [`groups`](Self::groups), [`comes_back`](Self::comes_back), [`is_favourite`](Self::is_favourite), [`is_whole`](Self::is_whole) |
/// | Byzantine faults | [`byzantine`](Self::byzantine), [`signed_again`](Self::signed_again), [`COMPOSE`](Self::COMPOSE) |
/// | Node configuration | [`drawn_config`](Self::drawn_config), [`real_config`](Self::real_config), [`deployment`](Self::deployment), [`losing_disks`](Self::losing_disks), [`on_clocks`](Self::on_clocks) |
/// | Coverage goals and scenarios | [`sometimes`](Self::sometimes), [`predicates`](Self::predicates), [`KINDS`](Self::KINDS), [`usual`](Self::usual), [`LECTURE`](Self::LECTURE), [`meter`](Self::meter), [`count`](Self::count) |
/// | Text in diagrams and reports | [`describe`](Self::describe), [`label`](Self::label), [`caption`](Self::caption), [`ask`](Self::ask), [`say`](Self::say), [`summary`](Self::summary) |
/// | Films (HTML timelines), the stage (debugger) and spans | [`captions`](Self::captions), [`roles`](Self::roles), [`holds`](Self::holds), [`renamed`](Self::renamed), [`typed`](Self::typed), [`narrator`](Self::narrator) |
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

    /// Checked after each step of a run, and of every way that [`explore`](crate::explore()) tries. What an invariant remembers is then that
    /// of a shortest way to each state. `explore` refuses them for nodes with a [`clock_bound`](Node::clock_bound).
    fn invariants() -> Box<dyn Invariants<Self::Node>> {
        Box::new(())
    }

    /// The names of these invariants, as their violations have them. Reports and films give each a verdict of its own. An observer
    /// that skips a check says so in [`not_checked`](synod_protocol::Observer::not_checked). Without names, all invariants share
    /// one verdict, under the name `Invariants`.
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

    /// Whether the algorithm is right only if its timers take as long as they say, as a lease does. Then runs in which any timer may fire
    /// at once are left out: the untimed runs of each seed, and those that would tell a failure without its times.
    const TRUSTS_TIMERS: bool = false;

    /// The timers of a node that counts ticks, and flushes its inputs a little later. The untimed runs fire them as often as it needs.
    #[doc(hidden)]
    const TICK_AND_FLUSH: Option<[<Self::Node as Node>::Timer; 2]> = None;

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

    /// The groups that the nodes form, if each group needs some of its own members to serve, as the shards of a store do. Faults keep
    /// to these and to [`tolerance`](Self::tolerance), which should then ask for one node only.
    fn groups(config: &ConfigOf<Self>) -> Vec<crate::Group> {
        let _ = config;
        Vec::new()
    }

    /// Whether this node may fail, but never for good, because no other node can take its place. No fault damages its disk, and
    /// it is healed before calls have to take effect again.
    fn comes_back(node: NodeId) -> bool {
        let _ = node;
        false
    }

    /// How many of so many nodes may lie, and which ones never do. If any liars are tolerated, sweeps inject them.
    fn byzantine(nodes: u32) -> Byzantine {
        let _ = nodes;
        Byzantine::default()
    }

    /// Signs again the parts of a mutated message that bear the liar's name. By default, the old signatures stay, and receivers
    /// never get past their check.
    fn signed_again(message: &mut MessageOf<Self>, liar: NodeId, sign: &dyn Fn(&[u8]) -> Signature) {
        let _ = (message, liar, sign);
    }

    /// Builds a message from the signed parts that a liar has seen. Small mutations hardly ever make a message that passes all checks
    /// but one, such as a proof that lacks its quorum. Sweeps let half of the mutating liars do this instead.
    const COMPOSE: Option<Compose<MessageOf<Self>>> = None;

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

    /// Settings that a sweep draws, such as sizes of batches: some bugs hide behind the usual ones.
    fn drawn_config(nodes: u32, draws: &mut Draws) -> ConfigOf<Self> {
        let _ = draws;
        Self::config(nodes)
    }

    /// The settings of real nodes, if the usual ones are made for short runs.
    fn real_config(nodes: u32) -> ConfigOf<Self> {
        Self::config(nodes)
    }

    /// Tells real nodes which settings may change, when a node is ready, and what its status shows.
    fn deployment() -> Deployment<Self::Node> {
        Deployment::new()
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

    /// Draws such a description for a seed of a sweep. It may also have `client.keeps_id = true`, if clients may give a call up and go on
    /// under the same id, and `cluster.nodes = 5`, which replaces the drawn size of the cluster. Shrinking then keeps that size.
    fn drawn_load(nodes: u32, draws: &mut Draws) -> Words {
        let _ = (nodes, draws);
        Words::new()
    }

    /// Recognises the situations that runs should reach sometimes. A situation that no seed reaches is untested.
    fn sometimes() -> Box<dyn Sometimes<Self::Node>> {
        Box::new(())
    }

    /// Adds the algorithm's own columns to `synod measure`, such as hops per lookup.
    fn meter(config: &ConfigOf<Self>) -> Option<Box<dyn Meter<Self::Node>>> {
        let _ = config;
        None
    }

    /// Adds an event to the algorithm's own counts for each second, such as `series.add("retries", 1)`. The charts over time draw them
    /// beside the clients' counts `offered`, `attempts` and `answers`. A count with one of these names replaces the clients' count.
    fn count(event: &EventOf<Self>, series: &mut Series) {
        let _ = (event, series);
    }

    /// What a scenario may wait for.
    fn predicates() -> Predicates<Self::Node> {
        Predicates::default()
    }

    /// The kinds of messages, for scenarios that lose only some.
    const KINDS: &'static [&'static str] = &[];

    /// A message in a few words, for diagrams.
    fn label(message: &MessageOf<Self>) -> String {
        format!("{message:?}")
    }

    /// Describes an event: its text, its reason, its importance, and what it means for who leads. Diagrams, the captions and roles of
    /// a film, the story of a run and the rows of its traces all follow from this note. By default, diagrams and films spell out the
    /// name and the fields of the event, and the story leaves it out.
    ///
    /// ```
    /// # use synod_lab_core::protocol::{NodeId, Note, note};
    /// # enum Event { Stood(u64), Refused { candidate: NodeId, voted: NodeId }, Won(u64), Beat }
    /// fn describe(event: &Event) -> Note {
    ///     match event {
    ///         Event::Stood(term) => note!("stands in term {term}").stands("vote", "term", term).detail(),
    ///         Event::Refused { candidate, voted } => note!("refuses {candidate}").refuses(format!("it voted for {voted}")),
    ///         Event::Won(term) => note!("LEADS TERM {term}").leads("term", term).major(),
    ///         Event::Beat => Note::silent(),
    ///     }
    /// }
    /// ```
    fn describe(event: &EventOf<Self>) -> Note {
        let _ = event;
        Note::default()
    }

    /// Overrides the caption of an event in diagrams, and in films if the event has no [description](Simulated::describe). `None`: nobody
    /// needs to read it.
    fn caption(event: &EventOf<Self>) -> Option<String> {
        let note = Self::describe(event);
        if note == Note::default() { Some(in_words(event)) } else { note.caption() }
    }

    /// A request in a few words.
    fn ask(request: &RequestOf<Self>) -> String {
        format!("{request:?}")
    }

    /// A response in a few words.
    fn say(response: &ResponseOf<Self>) -> String {
        format!("{response:?}")
    }

    /// Overrides the words of the film and the stage. [`Described`](crate::film::Described) keeps the captions of events, and adds words
    /// for requests, responses and messages.
    fn captions() -> Option<Box<dyn Captions<Self::Node>>> {
        None
    }

    /// Says which role each node has, for the film of a run. By default, the film looks for a role and a term in what
    /// [`Node::view`] shows. If the view has no role, the film shows the candidates and leaders that [`describe`](Simulated::describe) names.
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

    /// Reads a request that a person typed on the stage or wrote in a scenario, such as `x=1`. By default it is JSON, as in replay files.
    ///
    /// # Errors
    /// The text is no request. The error has nothing but examples of requests, which the stage also shows in its empty box.
    fn typed(client: ClientId, text: &str) -> Result<RequestOf<Self>, String> {
        let _ = client;
        as_json(text, &Self::request(ClientId(1), 1, &mut Draws::new(0, Site::Workload, 0, 0)))
    }

    /// The scenario of `synod run NAME --lecture`, as the text of a file like those in `scenarios/`. By default, one node crashes and
    /// comes back.
    const LECTURE: &'static str = lecture::CRASH;

    /// The events of a step that films call by another name, because their own says too little: the old name and the new one.
    fn renamed(_what: &What<'_, Self::Node>) -> &'static [(&'static str, &'static str)] {
        &[]
    }

    /// Tells people what happened in a run, beside faults and crashes. By default, it tells the events that
    /// [`describe`](Simulated::describe) calls important. Override this for totals, and for lines that depend on earlier events.
    fn summary() -> Box<dyn Summary<Self::Node>> {
        #[allow(deprecated, reason = "an algorithm may still override the old name")]
        Self::chronicle()
    }

    /// The earlier name of [`summary`](Simulated::summary).
    #[doc(hidden)]
    #[deprecated(note = "renamed to `summary`")]
    fn chronicle() -> Box<dyn Summary<Self::Node>> {
        Box::new(Described::by(Self::describe))
    }

    /// Says which steps and messages make one trace in Jaeger. A narrator of your own passes the notes on in [`Narrator::describe`].
    fn narrator() -> Box<dyn Narrator<Self::Node>> {
        Box::new(Services { algorithm: Self::NAME, describe: Self::describe })
    }

    /// What `synod run NAME` shows: a run with something to tell.
    fn usual() -> Usual {
        Usual::default()
    }
}

/// A request as the stage spells it.
pub(crate) fn asked<A: Simulated>(request: &<A::Node as Node>::Request) -> String {
    A::captions().and_then(|captions| captions.request(request)).unwrap_or_else(|| A::ask(request))
}

/// Reads a request as replay files have it. A variant without fields needs no quotation marks.
fn as_json<R: Data>(text: &str, example: &R) -> Result<R, String> {
    let value = serde_json::from_slice(text.as_bytes()).unwrap_or_else(|_| Json::from(text));
    let request = from_json(&value).ok().filter(|_| !text.is_empty());
    request.ok_or_else(|| serde_json::to_string(example).unwrap_or_default())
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
