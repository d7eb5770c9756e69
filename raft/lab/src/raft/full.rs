//! The test setup of the full Raft: the settings that a seed draws, and the faults that the cluster
//! tolerates.
use std::time::Duration;

use synod_kv::{Command, Output, Store};
use synod_lab_core::{Promise, differing};
use synod_protocol::{
    Algorithm, ClientId, Node, NodeId, Quorum, StateMachine, StepKind,
    deployment::{Deployment, Report},
    has_place, majority,
};
use synod_raft::{AsServer, Denial, RaftEvent, Request, Response, Settings, Watch};
use synod_simulator::{Draws, Fault, Tolerance};

use super::{FullNode, FullRaft, NarratorOf, Raft, SummaryOf, captions, clients, coverage, state_view};
use crate::{
    ConfirmedReads, Simulated,
    comparison::{Replicates, Victim},
    film::{Captions, Described, StateRenderer, in_sentences},
    key_value::{self, short},
    load::WorkloadParams,
};

impl Algorithm for FullRaft {
    type Node = FullNode;

    const NAME: &'static str = Raft::NAME;
    const IS_BUILT_IN: bool = true;

    /// A simulated run is short, and would show no snapshot and no deadline with the library's sizes.
    fn config(nodes: u32) -> Settings {
        let mut settings = Settings::new((1..=nodes).map(NodeId));
        settings.snapshot_after_bytes = Some(16 << 10);
        settings.catch_up_timeout = Some(Duration::from_secs(1));
        settings
    }

    fn resized(settings: &Settings, nodes: u32) -> Settings {
        let mut resized = settings.clone();
        resized.spares.retain(|spare| (2..=nodes).contains(&spare.0));
        resized.members = (1..=nodes).map(NodeId).filter(|node| !resized.spares.contains(node)).collect();
        resized
    }

    fn validate(settings: &Settings, nodes: u32) -> Result<(), String> {
        settings.validate().map_err(|error| error.to_string())?;
        if let Some(absent) = settings.members.iter().find(|member| !(1..=nodes).contains(&member.0)) {
            return Err(format!(
                "the member {absent} is not among the {nodes} nodes: add nodes, or remove the member"
            ));
        }
        has_place(nodes, |node| settings.knows(node))
    }
}

impl Simulated for FullRaft {
    crate::forward! {
        load: clients::load,
        invariants: Watch::<Store>::default(),
        properties: synod_raft::invariants::PROPERTIES,
        coverage_goals: coverage::FullCoverage::default(),
        predicates: coverage::full_predicates(),
        label: ToString::to_string,
        describe: RaftEvent::describe,
        format_request: ToString::to_string,
        format_response: ToString::to_string,
        summary: SummaryOf::default(),
        narrator: NarratorOf::default(),
        has_rejoined: has_rejoined,
    }

    fn is_refusal(response: &Response<Output>) -> bool {
        match response {
            Response::Output(output) => key_value::is_refusal(output),
            other => matches!(other, Response::Denied(_)),
        }
    }

    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Request<Command> {
        Raft::request(client, nth, draws).into()
    }

    fn renumber(request: &mut Request<Command>, number: &mut dyn FnMut(i64) -> i64) {
        if let Request::Command(command) = request {
            Raft::renumber(command, number);
        }
    }

    fn random_workload(nodes: u32, draws: &mut Draws) -> WorkloadParams {
        clients::random_workload(nodes, draws)
    }

    /// The check assumes one set of voters that respond directly. Only the history checker covers reads by
    /// lease, at followers and during joint consensus.
    fn confirmed_reads() -> Option<ConfirmedReads<FullNode>> {
        let is_read =
            |request: &Request<Command>| FullNode::command(request).is_some_and(Store::is_read_only);
        Some(ConfirmedReads::new(is_read, |node: &FullNode| {
            let is_plain =
                node.is_leader() && node.settings().lease_drift_ppm.is_none() && !node.members().is_joint();
            is_plain.then(|| Quorum::majority_of(node.members().voters()))
        }))
    }

    fn takes_effect(response: &Response<Output>) -> bool {
        matches!(response, Response::Output(_))
    }

    fn ends_session(response: &Response<Output>) -> bool {
        matches!(response, Response::Denied(Denial::SessionExpired { .. }))
    }

    /// The limits are those of real nodes, divided by 128.
    fn promise() -> Promise<FullNode> {
        let large_values = key_value::large_values()
            .settings(&[
                ("node.max_bytes_per_message", "8192"),
                ("node.max_bytes_in_flight", "32768"),
                ("node.max_uncommitted_bytes", "524288"),
                ("node.snapshot_piece_bytes", "8192"),
                ("node.snapshot_after_bytes", "131072"),
            ])
            .bounded_memory(key_value::LARGE_KEYS)
            .catches_up(|nodes| differing(nodes, FullNode::last_applied));
        clients::promise().with_large_values(large_values)
    }

    const FAULTS: &'static [Fault] = &Fault::WITH_WIPE;

    fn tolerance_under(load: &WorkloadParams, nodes: u32) -> Tolerance {
        clients::tolerance(load, nodes)
    }

    /// Spares do not vote, so the healed nodes must contain a quorum even if they include all spares.
    fn needed(settings: &Settings) -> Option<u32> {
        if settings.spares.is_empty() {
            return None;
        }
        Some((majority(settings.members.len()) + settings.spares.len()) as u32)
    }

    const HAS_LEADER: bool = true;

    fn is_fault_target(node: &FullNode) -> bool {
        node.is_leader()
    }

    /// A real node takes few snapshots, so that a follower that was down for a moment needs none.
    fn real_config(nodes: u32) -> Settings {
        let mut settings = Settings::new((1..=nodes).map(NodeId));
        settings.snapshot_after_bytes = Some(16 << 20);
        settings
    }

    /// Each limit is small enough in some seeds that a run of a hundred calls reaches it.
    fn random_config(nodes: u32, draws: &mut Draws) -> Settings {
        let defaults = Self::config(nodes);
        let mut settings = Settings::from(Raft::random_config(nodes, draws));

        // With probability `chance`, a limit gets one of the `small` values. Otherwise it keeps its default.
        let mut limit = |chance, small: &[usize], defaults| {
            if draws.chance(chance) { draws.pick(small).copied() } else { defaults }
        };
        settings.snapshot_after_bytes = limit(0.6, &[1, 1, 1_000], defaults.snapshot_after_bytes);
        settings.max_bytes_per_message = limit(0.4, &[64, 200], defaults.max_bytes_per_message);
        settings.max_bytes_in_flight = limit(0.2, &[100], defaults.max_bytes_in_flight);
        settings.max_entries_per_apply = limit(0.3, &[1, 3], defaults.max_entries_per_apply);
        settings.max_uncommitted_entries = limit(0.1, &[2, 5], defaults.max_uncommitted_entries);
        settings.max_uncommitted_bytes = limit(0.1, &[150], defaults.max_uncommitted_bytes);

        settings.catch_up_timeout = defaults.catch_up_timeout;
        settings.max_backoffs = defaults.max_backoffs;
        settings.send_early = draws.chance(0.75);
        settings.follower_reads = draws.chance(0.3);
        settings.session_timeout = draws.chance(0.1).then_some(Duration::from_secs(1));
        // `with_clock_drift` fills in the drift.
        settings.lease_drift_ppm = draws.chance(0.4).then_some(0);

        let tiny = if draws.chance(0.4) { draws.pick(&[1, 1, 300]).copied() } else { None };
        settings.snapshot_piece_bytes = tiny.or(defaults.snapshot_piece_bytes);
        settings
    }

    /// Turns leases off if the clock drift is unbounded, or so large that no usable lease remains.
    fn with_clock_drift(mut settings: Settings, off_by_ppm: Option<u32>) -> Settings {
        settings.lease_drift_ppm = settings.lease_drift_ppm.and(off_by_ppm);
        if settings.validate().is_err() {
            settings.lease_drift_ppm = None;
        }
        settings
    }

    fn renamed(what: &StepKind<'_, FullNode>) -> &'static [(&'static str, &'static str)] {
        super::renamed_in(what)
    }

    fn captions() -> Option<Box<dyn Captions<FullNode>>> {
        let captions = Described::<FullNode> {
            request: |request| match request {
                Request::Command(command) => Some(short::written(command)),
                _ => Some(request.to_string()),
            },
            in_step: captions::in_step,
            ..Described::by(Self::describe)
        };
        Some(in_sentences(captions, super::phrases::phrase))
    }

    fn state_renderer() -> Option<Box<dyn StateRenderer<FullNode>>> {
        Some(Box::new(|node: &FullNode| state_view::with_store(node, short::written)))
    }

    fn parse_request(_: ClientId, text: &str) -> Result<Request<Command>, String> {
        short::parse_request(text).map(Into::into)
    }

    const LECTURE: &'static str = Raft::LECTURE;

    fn deployment() -> Deployment<Self::Node> {
        FullNode::default_deployment()
            .alternatives(with_other_spares)
            .report(|node, _| node.status_report().store_bytes(node.state_machine().bytes()))
    }
}

/// Returns settings that a server may have while a spare is being added: without the last spare or, if there
/// is none, with one that has yet to start.
fn with_other_spares(settings: &Settings) -> Vec<Settings> {
    let mut other = settings.clone();
    if other.spares.pop().is_none() {
        other.spares.push(NodeId(settings.members.len() as u32 + 1));
    }
    vec![other]
}

fn has_rejoined(node: &FullNode) -> bool {
    node.has_joined()
}

impl Replicates for FullRaft {
    const VICTIMS: &'static [(&'static str, Victim)] = Raft::VICTIMS;
}

/// Describes any Raft server for real nodes, also one inside another algorithm.
#[doc(hidden)]
pub fn report<S: StateMachine>(server: &synod_raft::Server<S>) -> Report {
    server.log_report()
}
