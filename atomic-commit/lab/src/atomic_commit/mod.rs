//! Atomic commit: two-phase commit, three-phase commit and Paxos Commit, with the same participants and the
//! same clients. The protocols are the crate `synod-atomic-commit`. This module connects them to the
//! harnesses.
//!
//! | file | contents |
//! |---|---|
//! | `protocols.rs` | where the three differ in the lab: their faults, their coverage goals, and how many nodes they need |
//! | `clients.rs` | the workload and the consistency guarantee |
//! | `coverage.rs` | coverage goals, and predicates for scenarios |
//! | `phrases.rs` | the sentences that a student reads about events |
//! | `summary.rs` | the run summary |
//! | `roles.rs` | who coordinates, who has promised, and who waits, for timelines |
//! | `captions.rs` | the reasons that only a whole step shows, for the timeline and the debugger |
//! | `state_view.rs` | the votes that a node holds, for the timeline and the debugger, and what can be typed there |
//! | `spans.rs` | the grouping of messages into Jaeger traces |
//! | `doubts.rs` | a Jaeger trace for each transaction in which a participant waits in doubt |
//! | `scopes.rs` | the model checker's scopes and invariants |
//! | `conform.rs` | steps as actions of the specs in `tla/atomic-commit/` |
use std::{marker::PhantomData, time::Duration};

use synod_atomic_commit::{CommitEvent, Config, Response, Watch};
use synod_protocol::{
    Algorithm, NodeId, Note,
    deployment::{Deployment, Report},
};
use synod_simulator::{Draws, Fault, Tolerance};

use crate::{
    RunDefaults, Simulated,
    film::{Captions, in_sentences},
};

mod protocols;
mod clients;
mod coverage;
mod phrases;
mod summary;
mod roles;
mod captions;
mod state_view;
mod spans;
mod doubts;
mod votes;
mod scopes;
mod conform;

pub use protocols::CommitProtocol;

/// Atomic commit by the protocol `P`, for use in tests and in the algorithm registry: `Commit<TwoPhase>`.
#[derive(Debug)]
pub struct Commit<P>(PhantomData<P>);

impl<P: CommitProtocol> Algorithm for Commit<P> {
    type Node = P;

    const NAME: &'static str = P::NAME;
    const IS_BUILT_IN: bool = true;

    fn config(nodes: u32) -> Config {
        Config::new((1..=nodes).map(NodeId))
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { members: Self::config(nodes).members, ..config.clone() }
    }

    fn validate(config: &Config, _: u32) -> Result<(), String> {
        config.validate().map_err(|error| error.to_string())
    }
}

impl<P: CommitProtocol> Simulated for Commit<P> {
    crate::forward! {
        request: clients::request,
        renumber: clients::renumber,
        load: clients::load,
        parse_request: state_view::parse_request,
        promise: clients::promise(),
        invariants: Watch::<P>::default(),
        properties: synod_atomic_commit::invariants::PROPERTIES,
        coverage_goals: coverage::CommitCoverage::default(),
        predicates: coverage::predicates(),
        label: ToString::to_string,
        format_request: ToString::to_string,
        format_response: ToString::to_string,
        roles: roles::CommitRoles::default(),
        state_renderer: state_view::Votes::default(),
        summary: summary::CommitSummary::default(),
        narrator: spans::CommitNarrator::default(),
    }

    /// A cluster that aborts every transaction makes no progress.
    fn takes_effect(response: &Response) -> bool {
        matches!(response, Response::Committed { .. })
    }

    /// After a heal some nodes may stay down, and every transaction that needs one of them is aborted. A
    /// single slow client may have to ask thirty times until five transactions have committed.
    const SERVES_WITHIN: Duration = Duration::from_secs(60);

    /// Property AC5: once all failures are repaired, every participant learns the decision. Until then it
    /// holds locks. The coordinator must learn the decision, too, or it never answers its client. No other
    /// check would notice, as that client has given up by then.
    fn pending_work(node: &P) -> Option<String> {
        if let Some((txn, _)) = node.branches().prepared().next() {
            return Some(format!("has voted yes on {txn} and does not know how it ended"));
        }
        let txn = node.undecided()?;
        Some(format!("has begun {txn} and does not know how it ended"))
    }

    const FAULTS: &'static [Fault] = P::FAULTS;

    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(P::needed(nodes)), ..Tolerance::default() }
    }

    /// Faults prefer coordinators of transactions that are not over.
    fn is_fault_target(node: &P) -> bool {
        let view = node.view();
        view.open > 0 || view.unacknowledged > 0
    }

    /// With a short timeout, participants ask for the outcome while votes are still in flight.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let ms = Duration::from_millis;
        let patience = draws.pick(&[40, 100, 250]).copied().unwrap_or(100);
        let doubt = patience + draws.pick(&[10, 60, 150]).copied().unwrap_or(150);
        let config = Config {
            patience: ms(patience),
            doubt: ms(doubt)..ms(doubt + 100),
            resend: ms(draws.pick(&[30, 100]).copied().unwrap_or(100)),
            ..Self::config(nodes)
        };
        P::random_config(config, draws)
    }

    fn describe(event: &CommitEvent) -> Note {
        match event {
            // In Paxos Commit, a participant in doubt leads a ballot instead of asking, so the default reason
            // ("it asks") is dropped.
            CommitEvent::InDoubt { .. } if !P::MAY_BLOCK => {
                Note::new(event.caption().unwrap_or_default()).detail()
            }
            _ => event.describe(),
        }
    }

    fn captions() -> Option<Box<dyn Captions<P>>> {
        let captions = captions::CommitCaptions::default();
        Some(in_sentences(captions, phrases::phrase))
    }

    const LECTURE: &'static str = P::LECTURE;

    fn run_defaults() -> RunDefaults {
        P::run_defaults()
    }

    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new().fixed("members keys").free("patience doubt resend").report(
            |_, config| {
                let mut report = Report::new().voters(&config.members);
                report.coordinators.clone_from(&config.members);
                report
            },
        )
    }
}
