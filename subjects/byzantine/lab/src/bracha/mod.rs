//! Bracha's reliable broadcast. The algorithm is in the crate `synod-byzantine`; this module connects it to
//! the harnesses.
use std::time::Duration;

use synod_byzantine::bracha::{BrachaEvent, Config, Name, Values, Watch, watch};
use synod_protocol::{
    Algorithm, ClientId, Effect, NodeId, Place,
    deployment::{Deployment, Report},
};
use synod_simulator::{Disagreement, Draws, Tolerance};

use crate::{
    Byzantine, RunDefaults, Simulated,
    film::{Captions, Described, MAX_CELLS, Row, StateRenderer, in_sentences},
};

mod coverage;
mod phrases;
mod summary;
mod scopes;
mod conform;

/// Bracha's broadcast, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Bracha;

/// A node that broadcasts numbers.
pub type BrachaNode = synod_byzantine::bracha::Bracha<u64>;

impl Algorithm for Bracha {
    type Node = BrachaNode;

    const NAME: &'static str = "bracha";
    const IS_BUILT_IN: bool = true;
    const MIN_NODES: u32 = 4;

    fn config(nodes: u32) -> Config {
        Config::new(nodes)
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { nodes, ..config.clone() }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate()?;
        if config.nodes == nodes {
            Ok(())
        } else {
            Err(format!("nodes must be {nodes}, the size of the cluster"))
        }
    }
}

impl Simulated for Bracha {
    crate::forward! {
        invariants: Watch::<u64>::default(),
        properties: watch::PROPERTIES,
        coverage_goals: coverage::CoverageGoals,
        label: ToString::to_string,
        describe: BrachaEvent::describe,
        summary: summary::Totals::default(),
        narrator: summary::Calls::default(),
        format_request: format_request,
        format_response: format_response,
    }

    /// Calls have different values, so that twins equivocate.
    fn request(client: ClientId, nth: u64, _: &mut Draws) -> u64 {
        u64::from(client.0) * 1_000 + nth
    }

    fn renumber(request: &mut u64, number: &mut dyn FnMut(i64) -> i64) {
        *request = number(request.cast_signed()).cast_unsigned();
    }

    /// Checks Totality: all correct nodes deliver what one of them delivers. The liveness check covers
    /// Validity, because a sender answers only when it has delivered.
    fn disagreement() -> Option<Disagreement<BrachaNode>> {
        Some(|nodes| watch::lacking(&nodes.iter().map(|(_, node)| node).collect::<Vec<_>>()))
    }

    fn byzantine(nodes: u32) -> Byzantine {
        Byzantine { tolerated: Config::new(nodes).faulty() as u32, ..Byzantine::default() }
    }

    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(nodes - Self::byzantine(nodes).tolerated), ..Tolerance::default() }
    }

    /// Faults prefer nodes with open broadcasts, because a crash loses their votes.
    fn is_fault_target(node: &BrachaNode) -> bool {
        node.open() > 0
    }

    /// Picks random settings for one seed.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let window = draws.pick(&[1, 2, 8]).copied().unwrap_or(1);
        let resend_interval = Duration::from_millis(draws.pick(&[200, 500]).copied().unwrap_or(200));
        Config { nodes, window, resend_interval }
    }

    /// Lays out a node's state as rows for the timeline and the debugger.
    fn state_renderer() -> Option<Box<dyn StateRenderer<BrachaNode>>> {
        fn row(title: &'static str, values: &Values<u64>) -> Row {
            let last = values.all().skip(values.count().saturating_sub(MAX_CELLS));
            Row::list(title, last.map(|(name, value)| format!("{name}={value}"))).out_of(values.count())
        }
        Some(Box::new(|node: &BrachaNode| {
            let log = node.log();
            vec![row("echoed", &log.echoed), row("ready", &log.ready), row("delivered", &log.delivered)]
        }))
    }

    fn captions() -> Option<Box<dyn Captions<BrachaNode>>> {
        let captions = Described::<BrachaNode> {
            request: |value| Some(Self::format_request(value)),
            response: |name| Some(Self::format_response(name)),
            // In the lecture, n1 has told n2 another value than the one that n2 delivers.
            opens_lecture: |step| {
                let delivers = |it: &_| matches!(it, Effect::Event(BrachaEvent::Delivered { name, .. }) if name.sender.0 == 1);
                step.place == Place::Node(NodeId(2)) && step.what.effects().iter().any(delivers)
            },
            ..Described::by(Self::describe)
        };
        Some(in_sentences(captions, phrases::phrase))
    }

    /// The demonstration scenario of `--lecture`. `opens_lecture` picks the step at which its timeline opens.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// The default size of `synod run`.
    fn run_defaults() -> RunDefaults {
        RunDefaults {
            nodes: 4,
            clients: 4,
            operations: 200,
            sim_time: Duration::from_secs(10),
            ..RunDefaults::default()
        }
    }

    /// For real nodes: `fixed` settings must never change, and `free` ones may change at a restart.
    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new().fixed("nodes window").free("resend_interval").report(|_, config| {
            let all: Vec<_> = (1..=config.nodes).map(NodeId).collect();
            Report::new().needs(all.len() - (all.len() - 1) / 3, &all, "nodes")
        })
    }
}

fn format_request(value: &u64) -> String {
    format!("broadcast {value}")
}

fn format_response(name: &Name) -> String {
    format!("delivered as {name}")
}
