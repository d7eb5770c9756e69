//! Atomic registers: clients read and write at any server, and see one order of all calls. The algorithm is the module `abd` of
//! the crate `synod-quorum`; here is what the lab needs to test it.
//!
//! | file | what it has |
//! |---|---|
//! | `clients.rs` | what clients ask, and how their answers are judged |
//! | `situations.rs` | what a sweep should come into sometimes, and what scenarios can wait for |
//! | `story.rs` | what a person is told of a run |
//! | `rows.rs` | what a server holds, for films and the stage |
//! | `spans.rs` | what the rows in Jaeger say |
//! | `scopes.rs` | what the model checker explores, and the invariants that it checks |
//! | `conform.rs` | steps as actions of the spec `tla/quorum/Abd.tla` |
use std::time::Duration;

use synod_protocol::{
    Algorithm, ClientId, NodeId, Note,
    deployment::{Deployment, Report},
    has_place, majority,
};
use synod_quorum::abd::{self, AbdEvent, AbdMessage, Config, Request, Watch};
use synod_simulator::{Draws, KnobError, Predicates, Sometimes};
use synod_telemetry::Narrator;

use crate::{
    ConfirmedReads, Invariants, Simulated, Usual,
    film::{Captions, Described, Holds},
    load::{Load, Words},
    promise::Promise,
    summary::Summary,
};

pub(crate) mod clients;
mod situations;
mod story;
mod rows;
mod spans;
mod scopes;
pub(crate) mod conform;

/// The algorithm of Attiya, Bar-Noy and Dolev, as tests and the list of algorithms name it.
#[derive(Debug)]
pub struct Abd;

/// A server.
pub type AbdNode = abd::Abd<i64>;

impl Algorithm for Abd {
    type Node = AbdNode;

    const NAME: &'static str = "abd";

    fn config(nodes: u32) -> Config {
        Config::new((1..=nodes).map(NodeId))
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { retry: config.retry.clone(), ..Self::config(nodes) }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate()?;
        has_place(nodes, |node| config.members.contains(&node))
    }
}

impl Simulated for Abd {
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Request<i64> {
        clients::Mix::USUAL.request(client, nth, draws)
    }

    fn load(words: &Words) -> Result<Load<AbdNode>, KnobError> {
        let mix = clients::Mix::read(words)?;
        Ok(Load::new(move |client, nth, draws| mix.request(client, nth, draws)))
    }

    fn drawn_load(_: u32, draws: &mut Draws) -> Words {
        clients::drawn(draws)
    }

    fn promise() -> Promise<AbdNode> {
        clients::promise()
    }

    fn invariants() -> Box<dyn Invariants<AbdNode>> {
        Box::new(Watch)
    }

    fn properties(_: &Config) -> &'static [&'static str] {
        Watch::PROPERTIES
    }

    fn confirmed_reads() -> Option<ConfirmedReads<AbdNode>> {
        let is_read = |request: &Request<i64>| matches!(request, Request::Read { .. });
        Some(ConfirmedReads::new(is_read, |node| Some(node.read_quorum().clone())))
    }

    fn unsettled(node: &AbdNode) -> Option<String> {
        node.running().next().map(|running| format!("still runs a call of {}", running.caller.client))
    }

    /// A client whose server stays away gives its write up, and so may the next ones, until one has a server that is up.
    const SERVES_WITHIN: Duration = Duration::from_secs(30);

    fn needed(config: &Config) -> Option<u32> {
        let larger = config.read_quorum.max(config.write_quorum);
        (larger > majority(config.members.len())).then_some(larger as u32)
    }

    /// Faults prefer servers that are in the middle of a write.
    fn is_favourite(node: &AbdNode) -> bool {
        situations::stores_a_write(node)
    }

    /// Of an even number of servers, half are enough for one of the two quorums.
    fn drawn_config(nodes: u32, draws: &mut Draws) -> Config {
        let mut config = Self::config(nodes);
        let least = config.members.len() + 1 - config.read_quorum;
        *(if draws.chance(0.5) { &mut config.read_quorum } else { &mut config.write_quorum }) = least;
        config
    }

    fn sometimes() -> Box<dyn Sometimes<AbdNode>> {
        Box::new(situations::AbdSometimes::default())
    }

    fn predicates() -> Predicates<AbdNode> {
        situations::predicates()
    }

    const KINDS: &'static [&'static str] = &["Query", "Value", "Store", "Stored"];

    fn label(message: &AbdMessage<i64>) -> String {
        message.to_string()
    }

    fn describe(event: &AbdEvent) -> Note {
        event.describe()
    }

    fn ask(request: &Request<i64>) -> String {
        clients::written(request)
    }

    fn say(value: &Option<i64>) -> String {
        value.map_or("nothing".into(), |value| value.to_string())
    }

    fn captions() -> Option<Box<dyn Captions<AbdNode>>> {
        Some(Box::new(Described::<AbdNode> {
            request: |request| Some(Self::ask(request)),
            opens_lecture: story::finishes_a_write,
            ..Described::by(Self::describe)
        }))
    }

    fn holds() -> Option<Box<dyn Holds<AbdNode>>> {
        Some(Box::new(rows::copies))
    }

    fn typed(_: ClientId, text: &str) -> Result<Request<i64>, String> {
        clients::typed(text)
    }

    const LECTURE: &'static str = include_str!("lecture.toml");

    fn summary() -> Box<dyn Summary<AbdNode>> {
        Box::new(story::AbdSummary::default())
    }

    fn narrator() -> Box<dyn Narrator<AbdNode>> {
        Box::new(spans::AbdNarrator)
    }

    /// Each call takes two rounds of messages to all servers, so a minute of them makes a large trace.
    fn usual() -> Usual {
        Usual { operations: 600, sim_time: Duration::from_secs(15), ..Usual::default() }
    }

    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new().fixed("members read_quorum write_quorum").free("retry").report(
            |_, config| {
                Report::new().voters(&config.members).needs(
                    config.read_quorum.max(config.write_quorum),
                    &config.members,
                    "servers",
                )
            },
        )
    }
}
