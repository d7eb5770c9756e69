//! Multi-Paxos, replicating the key–value store. The algorithm is the module `multi` of the crate
//! `synod-paxos`. This module connects it to the harnesses.
//!
//! | file | contents |
//! |---|---|
//! | `clients.rs` | the workload: commands of the store, and reconfigurations |
//! | `coverage.rs` | coverage goals, and predicates for scenarios |
//! | `phrases.rs` | the sentences that a student reads about events |
//! | `summary.rs` | the run summary |
//! | `state_view.rs` | a server's state as rows, for the timeline and the debugger |
//! | `spans.rs` | the grouping of messages into Jaeger traces |
//! | `scopes.rs` | the model checker's scopes and invariants |
//! | `conform.rs` | steps as actions of the spec `tla/paxos/MultiPaxos.tla` |
use std::time::Duration;

use synod_kv::{Command, Output, Store};
use synod_lab_core::{Promise, differing};
use synod_paxos::{
    QuorumSizes,
    multi::{self, Config, LeaseConfig, MultiPaxosEvent, Watch},
};
use synod_protocol::{
    Algorithm, ClientId, Effect, Node, NodeId, StateMachine, deployment::Deployment, has_place,
};
use synod_simulator::{Draws, Tolerance};

use crate::{
    ConfirmedReads, Simulated,
    comparison::{Replicates, Victim},
    film::{Captions, Described, in_sentences},
    key_value, load,
    paxos::larger_than_majority,
};

mod clients;
mod coverage;
mod phrases;
mod summary;
pub(crate) mod state_view;
mod spans;
mod scopes;
mod conform;

pub use clients::wish;
pub(crate) use spans::MultiPaxosNarrator;
pub(crate) use summary::MultiPaxosSummary;

/// Multi-Paxos, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct MultiPaxos;

/// A server whose state machine is the key–value store.
pub type MultiPaxosNode = multi::MultiPaxos<Store>;
/// A command of the store, or a reconfiguration.
pub type Request = multi::Request<Command>;
/// The store's output, or the outcome of a reconfiguration.
pub type Response = multi::Response<Output>;

impl Algorithm for MultiPaxos {
    type Node = MultiPaxosNode;

    const NAME: &'static str = "multipaxos";
    const IS_BUILT_IN: bool = true;

    fn config(nodes: u32) -> Config {
        Config::new((1..=nodes).map(NodeId))
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        // The lists of acceptors and spares are for a cluster of this size. In any other, all are acceptors.
        if config.servers().len() == nodes as usize {
            return config.clone();
        }

        let members = Self::config(nodes).members;
        let mut quorums = QuorumSizes::majorities(members.len());
        // If phase 2 used less than a majority, use the smallest quorum that still intersects those of
        // phase 1.
        if config.quorums.phase_2 < QuorumSizes::majorities(config.members.len()).phase_2 {
            quorums.phase_2 = members.len() + 1 - quorums.phase_1;
        }
        Config { members, quorums, spares: Vec::new(), ..config.clone() }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        config.validate().map_err(|error| error.to_string())?;
        has_place(nodes, |node| config.servers().contains(&node))
    }
}

impl Simulated for MultiPaxos {
    crate::forward! {
        load: clients::load,
        invariants: Watch::<Store>::default(),
        properties: multi::invariants::PROPERTIES,
        coverage_goals: coverage::MultiPaxosCoverage::default(),
        predicates: coverage::predicates(),
        label: ToString::to_string,
        describe: MultiPaxosEvent::describe,
        format_request: ToString::to_string,
        format_response: ToString::to_string,
        state_renderer: state_view::log,
        summary: MultiPaxosSummary::default(),
        narrator: MultiPaxosNarrator::default(),
    }

    fn is_refusal(response: &Response) -> bool {
        match response {
            Response::Output(output) => key_value::is_refusal(output),
            other => matches!(other, Response::Refused(_)),
        }
    }

    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Request {
        key_value::command(client, nth, draws).into()
    }

    fn renumber(request: &mut Request, number: &mut dyn FnMut(i64) -> i64) {
        if let Request::Command(command) = request {
            key_value::renumber(command, number);
        }
    }

    fn random_workload(nodes: u32, draws: &mut Draws) -> load::WorkloadParams {
        clients::random_workload(nodes, draws)
    }

    fn confirmed_reads() -> Option<ConfirmedReads<MultiPaxosNode>> {
        let is_read =
            |request: &Request| matches!(request, Request::Command(command) if Store::is_read_only(command));
        Some(ConfirmedReads::new(is_read, |node| node.read_quorum().cloned()))
    }

    /// The limits are those of real nodes, divided by 128. The slowest link stands for 2 MB/s.
    fn promise() -> Promise<MultiPaxosNode> {
        let large_values = key_value::large_values()
            .settings(&[("threshold.message_bytes", "8192"), ("threshold.large_bytes", "8192")])
            .slowest(Duration::from_millis(500))
            .bounded_memory(key_value::LARGE_KEYS)
            .catches_up(|nodes| differing(nodes, |node: &MultiPaxosNode| node.chosen().0));
        clients::promise().with_large_values(large_values)
    }

    fn tolerance_under(load: &load::WorkloadParams, nodes: u32) -> Tolerance {
        clients::tolerance(load, nodes)
    }

    /// Spares are not acceptors at first, so the healed nodes must contain a quorum even if they include all
    /// spares.
    fn needed(config: &Config) -> Option<u32> {
        if config.spares.is_empty() {
            return larger_than_majority(config.quorums, config.members.len());
        }
        Some((config.quorums.phase_1.max(config.quorums.phase_2) + config.spares.len()) as u32)
    }

    const HAS_LEADER: bool = true;

    fn is_fault_target(node: &MultiPaxosNode) -> bool {
        node.is_leader()
    }

    /// Small messages and windows leave holes in the log. Frequent snapshots truncate it before slow
    /// followers have read it. With an even number of acceptors, half are enough for phase 2, because more
    /// than half take part in phase 1.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let mut config = Self::config(nodes);
        let ms = Duration::from_millis;
        let timeout = draws.pick(&[150..300, 150..160, 60..90]).cloned().unwrap_or(150..300);
        config.max_slots_per_message = draws.pick(&[1, 1, 2, 256]).copied().unwrap_or(256);
        config.max_runs_in_flight = draws.pick(&[1, 4, 16]).copied().unwrap_or(4);
        config.window = draws.pick(&[1, 8, 1024]).copied().unwrap_or(1024);
        config.snapshot_every = draws.pick(&[5, 50, 1024]).copied().unwrap_or(1024);
        config.kept_behind_snapshot = draws.pick(&[0, 3, 256]).copied().unwrap_or(256);
        config.heartbeat_interval = ms(timeout.start / 3);
        config.election_timeout = ms(timeout.start)..ms(timeout.end);
        if draws.pick(&[false, true]) == Some(&true) {
            config.quorums.phase_2 = config.members.len() + 1 - config.quorums.phase_1;
        }

        // No lease is shorter than the shortest election timeout. Such a lease would end before another
        // leader can be elected, and so could expose no bug. How far clocks drift apart is filled in by
        // `with_clock_drift`.
        let lengths = [None, None, None, Some(timeout.start), Some(timeout.end), Some(4 * timeout.end)];
        let length = draws.pick(&lengths).copied().flatten();
        config.lease = length.map(|length| LeaseConfig { length: ms(length), drift: Duration::ZERO });

        // Three members remain beside a spare, so one of them may fail.
        if nodes > 3 && draws.chance(0.3) {
            config.spares.extend(config.members.pop());
            config.quorums = QuorumSizes::majorities(config.members.len());
        }
        config
    }

    /// The leader's clock may be too slow and a follower's too fast, so they drift apart by twice the bound
    /// while a lease lasts. Without a bound, there are no leases.
    fn with_clock_drift(mut config: Config, off_by_ppm: Option<u32>) -> Config {
        config.lease = config.lease.zip(off_by_ppm).and_then(|(lease, off_by_ppm)| {
            let drift = lease.length.saturating_mul(off_by_ppm.saturating_mul(2)) / 1_000_000;
            (drift < lease.length).then_some(LeaseConfig { drift, ..lease })
        });
        config
    }

    fn captions() -> Option<Box<dyn Captions<MultiPaxosNode>>> {
        let captions = Described::<MultiPaxosNode> {
            request: |request| match request {
                Request::Command(command) => Some(key_value::short::written(command)),
                _ => Some(request.to_string()),
            },
            opens_lecture: |step| {
                step.what.effects().iter().any(|effect| match effect {
                    Effect::Event(MultiPaxosEvent::BecameLeader { recovered, .. }) => recovered.0 > 0,
                    _ => false,
                })
            },
            ..Described::by(Self::describe)
        };
        Some(in_sentences(captions, phrases::phrase))
    }

    fn parse_request(_: ClientId, text: &str) -> Result<Request, String> {
        key_value::short::parse_request(text).map(Into::into)
    }

    const LECTURE: &'static str = crate::lecture::LEADER;

    fn deployment() -> Deployment<Self::Node> {
        MultiPaxosNode::default_deployment()
            .report(|node, _| node.status_report().store_bytes(node.state_machine().bytes()))
    }
}

impl Replicates for MultiPaxos {
    const VICTIMS: &'static [(&'static str, Victim)] = &[("the leader", Victim::Favourite)];
}
