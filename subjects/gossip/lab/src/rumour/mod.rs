//! Epidemic replication: clients write, delete and read a few keys at any site. The algorithm is the module
//! `rumour` of the crate `synod-gossip`. This module connects it to the harnesses.
//!
//! | file | contents |
//! |---|---|
//! | `coverage.rs` | the coverage goals of a sweep, and the conditions that scenarios can wait for |
//! | `summary.rs` | the summary of a run, and the rows of the timeline |
//! | `meter.rs` | residue, traffic and delay, for `synod measure` |
//! | `spans.rs` | the grouping of messages into Jaeger traces |
//! | `scopes.rs` | the model checker's scopes |
//! | `conform.rs` | steps as actions of the spec `tla/gossip/Rumour.tla` |
use synod_gossip::rumour::{
    self, Config, Exchange, Request, RumourEvent, View,
    invariants::{self, Watch},
};
use synod_protocol::{
    Algorithm, ClientId, NodeId,
    deployment::{Deployment, Report},
    has_place,
};
use synod_simulator::{CONVERGENCE, Disagreement, Draws, KnobError, Tolerance};

use crate::{
    Exemption, Invariants, RunDefaults, Simulated, differing, events,
    film::{Captions, Described, Rank, Role, Roles},
    load::{Load, WorkloadParams},
    meter::Meter,
    only_setting,
};

mod coverage;
mod summary;
mod meter;
mod spans;
mod scopes;
mod conform;

/// Epidemic replication, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Rumour;

/// A site.
pub type RumourNode = rumour::Rumour;

/// There are few keys, so that updates conflict.
const KEYS: u64 = 4;

impl Algorithm for Rumour {
    type Node = RumourNode;

    const NAME: &'static str = "rumour";
    const IS_BUILT_IN: bool = true;

    fn config(nodes: u32) -> Config {
        Config::new(nodes)
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { sites: nodes, ..config.clone() }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate()?;
        has_place(nodes, |node| node.0 <= config.sites)
    }
}

impl Simulated for Rumour {
    crate::forward! {
        properties: invariants::ALL,
        coverage_goals: coverage::RumourCoverage,
        predicates: coverage::predicates(),
        label: ToString::to_string,
        describe: RumourEvent::describe,
        state_renderer: summary::rows,
        summary: summary::RumourSummary::default(),
        narrator: spans::RumourNarrator::default(),
        format_request: format_request,
        format_response: format_response,
    }

    /// A client's first call is a write.
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Request {
        let key = draws.below(KEYS) as u32;
        match if nth == 1 { 0 } else { draws.below(10) } {
            0..3 => Request::Write { key, value: i64::from(client.0 % 1_000) * 1_000 + (nth % 1_000) as i64 },
            3..5 => Request::Delete { key },
            _ => Request::Read { key },
        }
    }

    fn renumber(request: &mut Request, number: &mut dyn FnMut(i64) -> i64) {
        if let Request::Write { value, .. } = request {
            *value = number(*value);
        }
    }

    /// With `load.updates = N`, a client only reads after its first N calls.
    fn load(words: &WorkloadParams) -> Result<Load<RumourNode>, KnobError> {
        let updates = only_setting(words, "updates", (u64::MAX, "a number of calls"))?.unwrap_or(u64::MAX);
        Ok(Load::new(move |client, nth, draws| match nth <= updates {
            true => Self::request(client, nth, draws),
            false => Request::Read { key: draws.below(KEYS) as u32 },
        }))
    }

    fn invariants() -> Box<dyn Invariants<RumourNode>> {
        let reason = "without anti-entropy, a rumour may miss a site";
        let only_rumours = Exemption::when(&[CONVERGENCE], reason, |site: &RumourNode| {
            site.config().anti_entropy_every == 0
        });
        Box::new((Watch::default(), only_rumours))
    }

    /// Only anti-entropy promises that the sites converge.
    fn disagreement() -> Option<Disagreement<RumourNode>> {
        Some(|nodes| {
            let is_promised = nodes.iter().all(|(_, site)| site.config().anti_entropy_every > 0);
            is_promised.then(|| differing(nodes, |site| &site.database().items)).flatten()
        })
    }

    /// Each site serves alone.
    fn tolerance(_: u32) -> Tolerance {
        Tolerance { needed: Some(1), ..Tolerance::default() }
    }

    /// Picks random settings for one seed.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        Config {
            exchange: [Exchange::Push, Exchange::Pull, Exchange::PushPull][draws.below(3) as usize],
            k: 1 + draws.below(3) as u32,
            feedback: draws.chance(0.7),
            coin: draws.chance(0.3),
            anti_entropy_every: if draws.chance(0.5) { 2 } else { 4 },
            ..Self::config(nodes)
        }
    }

    fn meter(config: &Config) -> Option<Box<dyn Meter<RumourNode>>> {
        Some(Box::new(meter::Epidemic::new(config)))
    }

    /// Parses a request from the debugger or a scenario. The error lists valid examples.
    fn parse_request(_: ClientId, text: &str) -> Result<Request, String> {
        let key = |text: &str| text.trim().strip_prefix('k')?.parse().ok();
        let request = match (text.trim().strip_prefix("delete "), text.split_once('=')) {
            (Some(name), _) => key(name).map(|key| Request::Delete { key }),
            (_, Some((name, value))) => {
                key(name).zip(value.trim().parse().ok()).map(|(key, value)| Request::Write { key, value })
            }
            _ => key(text).map(|key| Request::Read { key }),
        };
        request.ok_or_else(|| "k1=7, k1, delete k1".into())
    }

    fn captions() -> Option<Box<dyn Captions<RumourNode>>> {
        Some(Box::new(Described::<RumourNode> {
            request: |request| Some(Self::format_request(request)),
            response: |response| Some(Self::format_response(response)),
            opens_lecture: |step| events(step).any(|event| matches!(event, RumourEvent::LostInterest { .. })),
            ..Described::by(Self::describe)
        }))
    }

    /// The roles are the terms that Demers et al. (1987) take from epidemiology.
    fn roles() -> Option<Box<dyn Roles<RumourNode>>> {
        Some(Box::new(|_: NodeId, view: &View| match (view.items, view.hot) {
            (0, _) => Role::new("susceptible", Rank::Waits),
            (_, 0) => Role::new("removed", Rank::Plain),
            _ => Role::new("infective", Rank::Tries),
        }))
    }

    /// The demonstration scenario of `--lecture`. `opens_lecture` picks the step at which its timeline opens.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// The default size of `synod run`. There are few updates, so that most of them reach all sites before
    /// the next one replaces them.
    fn run_defaults() -> RunDefaults {
        RunDefaults {
            clients: 3,
            operations: 100,
            sim_time: std::time::Duration::from_secs(10),
            ..RunDefaults::default()
        }
    }

    /// For real nodes: `fixed` settings must never change, and `free` ones may change at a restart.
    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new()
            .fixed("sites")
            .free("exchange k feedback coin cycle anti_entropy_every")
            .report(|_, _| Report::new())
    }
}

fn format_request(request: &Request) -> String {
    match request {
        Request::Write { key, value } => format!("k{key}={value}"),
        Request::Delete { key } => format!("delete k{key}"),
        Request::Read { key } => format!("k{key}"),
    }
}

fn format_response(value: &Option<i64>) -> String {
    value.map_or("nothing".into(), |value| value.to_string())
}
