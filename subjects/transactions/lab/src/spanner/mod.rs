//! Spanner: transactions across groups, ordered by TrueTime. The algorithm is the module `spanner` of the
//! crate `synod-transactions`. This module puts Raft under its groups, and has what the lab needs to test it.
use std::time::Duration;

use synod_protocol::{
    Algorithm, ClientId, Effect, Message as _, Nodes, Note, Observer, Place, Step, Violation,
    deployment::Deployment,
};
use synod_simulator::{Draws, Fault, Group, KnobError, ReuseResponse, Tolerance};
use synod_transactions::spanner::{Clock, Config, Request, Response, Watch};

use crate::{
    RunDefaults, Simulated,
    film::{Captions, Described, in_sentences},
    load::{Load, WorkloadParams},
    meter::Meter,
};

mod node;
pub use node::{Disk, Event, Message, Record, SpannerNode, Timer};
mod log;

mod clients;
mod abandoned;
use abandoned::{ABANDONED_CALLS_END, Abandoned};
mod coverage;
mod phrases;
mod state_view;
mod spans;
mod meter;
mod scopes;
mod conform;

/// Spanner, for use in tests and in the algorithm registry.
#[derive(Debug)]
pub struct Spanner;

impl Algorithm for Spanner {
    type Node = SpannerNode;

    const NAME: &'static str = "spanner";
    const IS_BUILT_IN: bool = true;

    fn config(nodes: u32) -> Config {
        Config::new(nodes)
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { servers: nodes, replicas: config.replicas.min(nodes), ..config.clone() }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        if config.servers != nodes {
            return Err(format!(
                "servers is {}, but the cluster has {nodes} nodes: change the number of nodes",
                config.servers
            ));
        }
        config.validate()
    }
}

/// Fails the run if a server of a group sees that Raft's safety is violated.
#[derive(Clone, Debug)]
struct RaftEvidence;

impl Observer<SpannerNode> for RaftEvidence {
    fn observe(&mut self, step: &Step<'_, SpannerNode>, _: Nodes<'_, SpannerNode>) -> Result<(), Violation> {
        let Place::Node(id) = step.place else { return Ok(()) };
        for effect in step.what.effects() {
            if let Effect::Event(Event::Raft(event)) = effect {
                synod_raft::invariants::check_event(id, event)?;
            }
        }
        Ok(())
    }

    fn handles_old_disks(&self) -> bool {
        true
    }
}

/// All faults but the two that break the bound on clocks.
const WITHIN_THE_BOUND: [Fault; Fault::DEFAULT.len() - 2] = {
    let mut faults = [Fault::Loss; _];
    let mut from = 0;
    let mut to = 0;
    while from < Fault::DEFAULT.len() {
        if !matches!(Fault::DEFAULT[from], Fault::ClockJump | Fault::ClockStrobe) {
            faults[to] = Fault::DEFAULT[from];
            to += 1;
        }
        from += 1;
    }
    faults
};

impl Simulated for Spanner {
    crate::forward! {
        random_workload: clients::random_workload,
        promise: clients::promise(),
        invariants: (RaftEvidence, (Watch::default(), Abandoned::default())),
        coverage_goals: coverage::CoverageGoals::default(),
        predicates: coverage::predicates(),
        format_request: ToString::to_string,
        format_response: ToString::to_string,
        state_renderer: state_view::rows,
        narrator: spans::Transactions,
    }

    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Request {
        clients::Mix::USUAL.request(client, nth, draws)
    }

    fn renumber(request: &mut Request, number: &mut dyn FnMut(i64) -> i64) {
        clients::renumber(request, number);
    }

    fn load(words: &WorkloadParams) -> Result<Load<SpannerNode>, KnobError> {
        let mix = clients::Mix::read(words)?;
        Ok(Load::new(move |client, nth, draws| mix.request(client, nth, draws)))
    }

    /// A snapshot read names the timestamp of an earlier answer.
    fn reuse_response() -> Option<ReuseResponse<SpannerNode>> {
        Some(|request, earlier| match (request, &earlier.returned) {
            (Request::Snapshot { reads, .. }, Some((_, Response::Done { at, .. }))) => {
                Some(Request::Snapshot { reads: reads.clone(), at: *at })
            }
            _ => None,
        })
    }

    fn properties(config: &Config) -> &'static [&'static str] {
        match config.clock {
            _ if config.waits() => {
                &["Snapshots Are Final", "Commit Wait", "External Consistency", ABANDONED_CALLS_END]
            }
            Clock::Hybrid => &["Snapshots Are Final", "No Stale Reads", ABANDONED_CALLS_END],
            _ => &["Snapshots Are Final", ABANDONED_CALLS_END],
        }
    }

    /// After faults end, no leader may keep a prepared transaction. Other servers are exempt, because they
    /// may stay cut off.
    fn pending_work(node: &SpannerNode) -> Option<String> {
        let server = node.as_ref();
        let txn = server.group().prepared.keys().next().filter(|_| server.leads())?;
        Some(format!("holds the locks of {txn}"))
    }

    fn takes_effect(response: &Response) -> bool {
        matches!(response, Response::Done { .. })
    }

    const SERVES_WITHIN: Duration = Duration::from_secs(30);

    const FAULTS: &'static [Fault] = &WITHIN_THE_BOUND;

    /// `groups` requires a majority of each group, so the cluster as a whole needs no limit of its own.
    fn tolerance(_: u32) -> Tolerance {
        Tolerance { needed: Some(1), ..Tolerance::default() }
    }

    fn groups(config: &Config) -> Vec<Group> {
        config.groups().map(|group| Group::majority_of(config.members(group))).collect()
    }

    /// Selects the nodes that fault injection prefers.
    fn is_fault_target(node: &SpannerNode) -> bool {
        node.as_ref().leads()
    }

    /// The clocks of a sweep matter only if their error is large compared with the message delay.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let replicas = [1, 3][draws.below(2) as usize].min(nodes);
        let uncertainty = Duration::from_millis([0, 2, 7, 30, 100][draws.below(5) as usize]);
        Config { replicas, uncertainty, ..Self::config(nodes) }
    }

    /// Machines without a time service of their own are further apart than those of Corbett et al. (2012).
    fn real_config(nodes: u32) -> Config {
        Config { uncertainty: Duration::from_millis(50), ..Self::config(nodes) }
    }

    fn meter(_: &Config) -> Option<Box<dyn Meter<SpannerNode>>> {
        Some(Box::new(meter::Costs::default()))
    }

    const KINDS: &'static [&'static str] = &[
        "Read",
        "Values",
        "Commit",
        "Prepared",
        "Abort",
        "Outcome",
        "ReadAt",
        "ValuesAt",
        "Uncertain",
        "RaiseFloor",
        "RequestVote",
        "AppendEntries",
        "AppendEntriesReply",
    ];

    fn label(message: &Message) -> String {
        match message {
            Message::Spanner(message) => message.to_string(),
            Message::Raft(message) => message.kind().to_owned(),
        }
    }

    fn describe(event: &Event) -> Note {
        match event {
            Event::Spanner(event) => event.describe(),
            Event::Raft(event) => event.describe(),
        }
    }

    fn captions() -> Option<Box<dyn Captions<SpannerNode>>> {
        let captions = Described::<SpannerNode> {
            request: |request| Some(request.to_string()),
            response: |response| Some(response.to_string()),
            opens_lecture: coverage::shows_the_wait,
            ..Described::by(Self::describe)
        };
        Some(in_sentences(captions, phrases::phrase))
    }

    /// Parses a request from the debugger or a scenario. The error lists valid examples.
    fn parse_request(_: ClientId, text: &str) -> Result<Request, String> {
        clients::parse_request(text).ok_or_else(|| "x+=1, x y, x y+=2, x @12.5".to_owned())
    }

    /// The demonstration scenario of `--lecture`. `opens_lecture` picks the step at which its timeline opens.
    const LECTURE: &'static str = include_str!("lecture.toml");

    /// The default run is short: most calls need every single-server group, so long faults would leave little
    /// to see.
    fn run_defaults() -> RunDefaults {
        RunDefaults { nodes: 3, operations: 600, sim_time: Duration::from_secs(15), ..RunDefaults::default() }
    }

    /// For real nodes: `fixed` settings must never change, and `free` ones may change at a restart.
    fn deployment() -> Deployment<Self::Node> {
        Deployment::<Self::Node>::new()
            .fixed("servers replicas keys clock")
            .free("uncertainty commit_wait retry lock_timeout")
            .alternatives(|config| {
                // With commit wait, each node relies only on the bound of its own clock.
                let doubled = Config { uncertainty: 2 * config.uncertainty, ..config.clone() };
                if config.waits() { vec![doubled] } else { Vec::new() }
            })
            .leads(Self::is_fault_target)
            .report(SpannerNode::report)
    }

    /// One coordinator that does not wait is enough to break strict serializability.
    const SAME_ON_ALL_NODES: &'static str = "commit_wait";
}
