//! Broadcast in a group, with the guarantee that `node.guarantee` names. The algorithm is the crate
//! `synod-broadcast`. This module connects it to the harnesses.
//!
//! | file | contents |
//! |---|---|
//! | `coverage.rs` | coverage goals, and predicates for scenarios |
//! | `phrases.rs` | the sentences that a student reads about events |
//! | `summary.rs` | the run summary |
//! | `spans.rs` | the grouping of messages into Jaeger traces |
//! | `scopes.rs` | the model checker's scopes and invariants |
//! | `conform.rs` | steps as actions of the spec `tla/broadcast/Broadcast.tla` |
use std::time::Duration;

use synod_broadcast::{BroadcastEvent, BroadcastMessage, Config, Dot, Guarantee, View, Watch};
use synod_protocol::{
    Algorithm, ClientId, Effect, NodeId, Note,
    deployment::{Deployment, Report},
    has_place,
};
use synod_simulator::{CONVERGENCE, Disagreement, Draws, Tolerance};

use crate::{
    Exemption, Invariants, RunDefaults, Simulated, differing,
    film::{Captions, Described, MAX_CELLS, Rank, Role, Roles, Row, StateRenderer, in_sentences},
};

mod coverage;
mod phrases;
mod summary;
mod spans;
mod scopes;
mod conform;

pub(crate) use spans::BroadcastNarrator;
pub(crate) use summary::BroadcastSummary;

/// Broadcast, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Broadcast;

/// A member of a group that broadcasts numbers. The numbers are unique, so a mixed-up message is detected.
pub type BroadcastNode = synod_broadcast::Broadcast<u64>;

const GUARANTEES: [Guarantee; 4] =
    [Guarantee::BestEffort, Guarantee::Reliable, Guarantee::Fifo, Guarantee::Causal];

impl Algorithm for Broadcast {
    type Node = BroadcastNode;

    const NAME: &'static str = "broadcast";
    const IS_BUILT_IN: bool = true;

    fn config(nodes: u32) -> Config {
        Config::new((1..=nodes).map(NodeId))
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { members: Self::config(nodes).members, ..config.clone() }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate()?;
        has_place(nodes, |node| config.members.contains(&node))
    }
}

impl Simulated for Broadcast {
    crate::forward! {
        coverage_goals: coverage::BroadcastCoverage::default(),
        predicates: coverage::predicates(),
        summary: BroadcastSummary::default(),
        narrator: BroadcastNarrator::default(),
        format_request: format_request,
        format_response: format_response,
    }

    fn request(client: ClientId, nth: u64, _: &mut Draws) -> u64 {
        u64::from(client.0) << 32 | nth
    }

    fn renumber(request: &mut u64, number: &mut dyn FnMut(i64) -> i64) {
        *request = number(request.cast_signed()).cast_unsigned();
    }

    /// Integrity, and the order that is guaranteed.
    fn invariants() -> Box<dyn Invariants<BroadcastNode>> {
        let best_effort = Exemption::when(
            &[CONVERGENCE],
            "best-effort broadcast does not promise it",
            |node: &BroadcastNode| node.guarantee() == Guarantee::BestEffort,
        );
        Box::new((Watch::<u64>::default(), best_effort))
    }

    fn properties(config: &Config) -> &'static [&'static str] {
        config.guarantee.properties()
    }

    fn roles() -> Option<Box<dyn Roles<BroadcastNode>>> {
        Some(Box::new(|_: NodeId, view: &View| match view.waiting {
            0 => Role::new(format!("{} delivered", view.delivered), Rank::Plain),
            waiting => Role::new(format!("{} delivered, holds back {waiting}", view.delivered), Rank::Tries),
        }))
    }

    /// Agreement: servers that are up in the end have delivered the same messages.
    fn disagreement() -> Option<Disagreement<BroadcastNode>> {
        Some(|nodes| {
            let is_best_effort = |node: &BroadcastNode| node.guarantee() == Guarantee::BestEffort;
            let is_promised = !nodes.iter().any(|(_, node)| is_best_effort(node));
            is_promised.then(|| differing(nodes, |node| &node.log().names)).flatten()
        })
    }

    /// Each server can serve alone, so all but one may fail permanently.
    fn tolerance(_: u32) -> Tolerance {
        Tolerance { needed: Some(1), ..Tolerance::default() }
    }

    /// Faults prefer servers with messages that wait, because a crash loses these.
    fn is_fault_target(node: &BroadcastNode) -> bool {
        node.waiting() > 0
    }

    /// Draws any of the guarantees, and sometimes a very small buffer for waiting messages.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        Config {
            guarantee: draws.pick(&GUARANTEES).copied().unwrap_or(Guarantee::Causal),
            exchange_interval: Duration::from_millis(draws.pick(&[10, 50, 200]).copied().unwrap_or(50)),
            most_waiting: draws.pick(&[1, 16, 256]).copied().unwrap_or(256),
            ..Self::config(nodes)
        }
    }

    fn label(message: &BroadcastMessage<u64>) -> String {
        match message {
            BroadcastMessage::Messages(messages) => {
                let names: Vec<String> = messages.iter().map(|message| message.dot().to_string()).collect();
                format!("Messages {}", names.join(" "))
            }
            BroadcastMessage::Has(names) => format!("Has delivered {}", names.up_to()),
        }
    }

    fn describe(event: &BroadcastEvent) -> Note {
        let note = Note::new(event.caption());
        // The summary reports a waiting message itself, because it knows what the message waits for.
        if matches!(event, BroadcastEvent::Waits { .. }) { note } else { note.detail() }
    }

    fn captions() -> Option<Box<dyn Captions<BroadcastNode>>> {
        let captions = Described::<BroadcastNode> {
            opens_lecture: |step| {
                step.what.effects().iter().any(|it| matches!(it, Effect::Event(BroadcastEvent::Waits { .. })))
            },
            ..Described::by(Self::describe)
        };
        Some(in_sentences(captions, phrases::phrase))
    }

    /// The demonstration scenario of `--lecture`. `opens_lecture` picks the step at which its timeline opens.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// Lays out a node's state as rows for the timeline and the debugger.
    fn state_renderer() -> Option<Box<dyn StateRenderer<BroadcastNode>>> {
        Some(Box::new(|node: &BroadcastNode| {
            let messages = &node.log().messages;
            let last = &messages[messages.len().saturating_sub(MAX_CELLS)..];
            vec![Row::list("delivered", last.iter().map(|message| message.dot())).out_of(messages.len())]
        }))
    }

    /// The default size of `synod run`. The run has few messages, so it is easy to follow.
    fn run_defaults() -> RunDefaults {
        RunDefaults {
            clients: 5,
            operations: 400,
            sim_time: Duration::from_secs(10),
            ..RunDefaults::default()
        }
    }

    /// For real nodes: `fixed` settings must never change, and `free` ones may change at a restart.
    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new()
            .fixed("members guarantee")
            .free("exchange_interval most_waiting")
            .report(|_, config| Report::new().voters(&config.members))
    }
}

fn format_request(_: &u64) -> String {
    "tell all".into()
}

fn format_response(name: &Dot) -> String {
    format!("sent as {name}")
}
