//! Code that all Raft labs share: the simulation of a cluster, and the building blocks of their scripts.
//!
//! Figure 2 is the summary of basic Raft in Ongaro and Ousterhout (2014). A script drives a `Cluster` one
//! message or timer at a time.
use std::{marker::PhantomData, time::Duration};

use synod_kv::{Command, Output, Store, Value};
use synod_lab::{
    Draws, Invariants, Promise, Simulated, Tolerance,
    film::{Captions, Described, StateRenderer},
    key_value::{self, short},
    load::{Load, WorkloadParams},
    protocol::*,
};
use synod_raft::{Body, Config, RaftEvent, RaftMessage, Request, Response, Server, Settings, Timer, Watch};
use synod_simulator::KnobError;
use synod_teaching_judge::{Done, Script, counted};

use crate::{clients, state_view};

// `captions.rs` is copied here from Raft's harness (`borrows` in lab.toml). It is generic over a trait
// `EitherNode` of its parent module. The labs have only one node type that implements it.
#[rustfmt::skip]
#[path = "captions.rs"]
mod captions;
trait EitherNode: synod_raft::AsServer<Store> {}
impl EitherNode for FullNode {}

/// A Raft server that replicates the key-value store.
pub type FullNode = Server<Store>;
pub type Cluster<'a> = Script<'a, FullNode>;

/// The settings that differ between the Raft labs.
pub trait Lab: 'static {
    /// Whether sweeps and the debugger have snapshots and changes of members. Otherwise they have Figure 2
    /// alone.
    const GOES_BEYOND_FIGURE_2: bool = false;

    fn invariants() -> Box<dyn Invariants<FullNode>> {
        Box::new(Watch::<Store>::default())
    }
}

/// Raft with the settings and invariants of the lab `L`.
pub struct Raft<L>(PhantomData<L>);

/// Figure 2 with the paper's timeouts.
pub fn settings(nodes: u32) -> Settings {
    Config::new((1..=nodes).map(NodeId)).into()
}

impl<L: Lab> Algorithm for Raft<L> {
    type Node = FullNode;
    const IS_BUILT_IN: bool = true;
    // The timeline chooses its picture of the algorithm by this name.
    const NAME: &'static str = "raft";
    const MIN_NODES: u32 = 3;

    fn config(nodes: u32) -> Settings {
        let mut settings = settings(nodes);
        if L::GOES_BEYOND_FIGURE_2 {
            // The threshold is tiny, so that even short runs take snapshots.
            settings.snapshot_after_bytes = Some(1);
            settings.catch_up_timeout = Some(Duration::from_secs(1));
        }
        settings
    }

    fn resized(settings: &Settings, nodes: u32) -> Settings {
        Settings { members: (1..=nodes).map(NodeId).collect(), spares: Vec::new(), ..settings.clone() }
    }
}

impl<L: Lab> Simulated for Raft<L> {
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Request<Command> {
        key_value::command(client, nth, draws).into()
    }

    fn renumber(request: &mut Request<Command>, number: &mut dyn FnMut(i64) -> i64) {
        if let Request::Command(command) = request {
            key_value::renumber(command, number);
        }
    }

    /// Builds the clients' workload from its named parameters.
    fn load(words: &WorkloadParams) -> Result<Load<FullNode>, KnobError> {
        clients::load(words)
    }

    fn random_workload(nodes: u32, draws: &mut Draws) -> WorkloadParams {
        let mut load = if L::GOES_BEYOND_FIGURE_2 {
            clients::random_workload(nodes, draws)
        } else {
            key_value::drawn(draws)
        };
        // No lab is about transfers of the leadership.
        load.remove("transfers");
        load
    }

    fn random_config(nodes: u32, draws: &mut Draws) -> Settings {
        let mut settings = Self::config(nodes);
        // Messages of one entry show mistakes that longer ones hide.
        settings.max_entries_per_append = if draws.chance(0.5) { 1 } else { 256 };
        if L::GOES_BEYOND_FIGURE_2 {
            settings.snapshot_after_bytes = draws.pick(&[1, 1_000]).copied();
            settings.max_bytes_per_message = draws.chance(0.5).then_some(200);
        }
        settings
    }

    fn promise() -> Promise<FullNode> {
        clients::promise()
    }

    fn invariants() -> Box<dyn Invariants<FullNode>> {
        // Besides the lab's invariants, a run fails once its nodes have handled 200,000 messages, which stops
        // code that floods the network.
        counted::<Self>(200_000, L::invariants())
    }

    fn properties(_: &Settings) -> &'static [&'static str] {
        synod_raft::invariants::PROPERTIES
    }

    /// Only a command's output counts as progress for the liveness check.
    fn takes_effect(response: &Response<Output>) -> bool {
        matches!(response, Response::Output(_))
    }

    /// Returns the faults that a cluster must survive under this workload.
    fn tolerance_under(load: &WorkloadParams, nodes: u32) -> Tolerance {
        clients::tolerance(load, nodes)
    }

    fn is_fault_target(node: &FullNode) -> bool {
        node.is_leader()
    }

    fn state_renderer() -> Option<Box<dyn StateRenderer<FullNode>>> {
        Some(Box::new(|node: &FullNode| state_view::with_store(node, short::written)))
    }

    fn label(message: &RaftMessage<Command>) -> String {
        message.to_string()
    }

    fn describe(event: &RaftEvent) -> Note {
        event.describe()
    }

    fn captions() -> Option<Box<dyn Captions<FullNode>>> {
        Some(Box::new(Described::<FullNode> {
            request: |request| match request {
                Request::Command(command) => Some(short::written(command)),
                _ => Some(request.to_string()),
            },
            in_step: captions::in_step,
            ..Described::by(Self::describe)
        }))
    }

    /// Returns pairs of an event name and the name to show for it in this step. A server notes `GotVote` for
    /// pre-votes too, so only the handled message tells the two apart.
    fn renamed(what: &StepKind<'_, FullNode>) -> &'static [(&'static str, &'static str)] {
        let StepKind::Handled { input, .. } = what else { return &[] };
        let Input::Message(_, message) = &**input else { return &[] };
        let is_pre_vote = matches!(message.body, Body::PreVoteReply { .. } | Body::PreVoteAgainReply { .. });
        if is_pre_vote { &[("GotVote", "GotPreVote")] } else { &[] }
    }

    fn parse_request(_: ClientId, text: &str) -> Result<Request<Command>, String> {
        let more = if L::GOES_BEYOND_FIGURE_2 { ", members n1 n2" } else { "" };
        // The text is a change of members, such as `members n1 n2`, or a key-value command. An error lists
        // examples of valid input.
        let change =
            text.trim().strip_prefix("members ").filter(|_| L::GOES_BEYOND_FIGURE_2).and_then(|voters| {
                let voters =
                    voters.split_whitespace().map(|it| it.trim_start_matches('n').parse().ok().map(NodeId));
                Some(Request::ChangeMembers { voters: voters.collect::<Option<_>>()?, learners: Vec::new() })
            });
        change.map_or_else(
            || short::parse_request(text).map(Into::into).map_err(|examples| examples + more),
            Ok,
        )
    }

    fn format_request(request: &Request<Command>) -> String {
        request.to_string()
    }

    fn format_response(response: &Response<Output>) -> String {
        response.to_string()
    }

    /// The lab asks for progress within a deadline, and not for an answer to each call.
    fn liveness() -> synod_lab::LivenessPromise {
        synod_lab::LivenessPromise::UnderLoad
    }
}

pub fn put(value: i64) -> Request<Command> {
    Command::Put { key: 1, value: Value::Number(value) }.into()
}

/// Fires a server's election timer, and delivers its requests to these voters only. Earlier messages are
/// dropped.
pub fn campaign(cluster: &mut Cluster<'_>, candidate: u32, voters: &[u32]) -> Done {
    cluster.forget_messages();
    stop_following(cluster, candidate)?;
    cluster.fire(candidate, Timer::Election)?;
    for (question, answer) in [("PreVote", "PreVoteReply"), ("RequestVote", "RequestVoteReply")] {
        for &voter in voters {
            if cluster.on_the_way(candidate, voter).iter().any(|message| message.kind() == question) {
                // A server that hears a leader refuses every pre-vote.
                if question == "PreVote" {
                    stop_following(cluster, voter)?;
                }
                cluster.deliver_with_repeats(candidate, voter, question)?;
                cluster.deliver_any(voter, candidate, answer)?;
            }
        }
    }
    Ok(())
}

/// Runs `campaign` for a candidate that must win. It gets two attempts: if it has missed a term, the voters
/// refuse the first, and their replies bring its term up to date.
pub fn elect(cluster: &mut Cluster<'_>, candidate: u32, voters: &[u32]) -> Done {
    for _ in 0..2 {
        campaign(cluster, candidate, voters)?;
        if cluster.node(candidate).is_leader() {
            return Ok(());
        }
    }
    Err(format!("n{candidate} should have been elected"))
}

/// Makes a follower forget its leader, by firing the timer that expires when the leader has been silent.
fn stop_following(cluster: &mut Cluster<'_>, server: u32) -> Done {
    let follows = cluster.node(server).leader().is_some_and(|leader| leader.0 != server);
    if follows { cluster.fire(server, Timer::LeaderContact) } else { Ok(()) }
}
