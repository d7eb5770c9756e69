//! Tells the simulator how to configure the servers, what clients request, what must hold, and how to show a
//! run.
//!
//! Citations refer to the extended Raft paper (Ongaro & Ousterhout 2014).
use synod::{
    Sometimes,
    deployment::Deployment,
    explore::Watch,
    film::{Captions, Cell, Described, Row, StateRenderer, Status, in_sentences, raft as shared},
    key_value,
    load::{Load, WorkloadParams},
    prelude::*,
    simulator::KnobError,
    telemetry::Narrator,
};
use synod_kv::Command;

use crate::{
    KvServer,
    invariants::{Goals, History},
    raft::{Action, AppendEntries, Config, Rpc, View},
    rules::Rules,
};

/// Figure 2's Raft, replicating the key–value store.
#[derive(Debug)]
pub struct BasicRaft;

impl Algorithm for BasicRaft {
    type Node = KvServer;
    const NAME: &'static str = "basic-raft";
    const IS_BUILT_IN: bool = true;
    const MIN_NODES: u32 = 2;

    fn config(nodes: u32) -> Config {
        Config {
            members: (1..=nodes).map(NodeId).collect(),
            election_timeout: Duration::from_millis(150),
            heartbeat_interval: Duration::from_millis(50),
            max_entries: 64,
        }
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { members: Self::config(nodes).members, ..config.clone() }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        let Config { members, election_timeout, heartbeat_interval, max_entries } = config;
        if *members != Self::config(nodes).members {
            Err(format!("members must list the nodes 1 to {nodes}"))
        } else if heartbeat_interval.is_zero() || heartbeat_interval >= election_timeout {
            Err("heartbeat_interval must be above 0 and below election_timeout".to_owned())
        } else if *election_timeout > Duration::from_secs(3_600) {
            Err("election_timeout must be at most an hour".to_owned())
        } else if *max_entries == 0 {
            Err("max_entries must be at least 1".to_owned())
        } else {
            Ok(())
        }
    }
}

impl Simulated for BasicRaft {
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Command {
        key_value::command(client, nth, draws)
    }

    fn renumber(request: &mut Command, number: &mut dyn FnMut(i64) -> i64) {
        key_value::renumber(request, number);
    }

    fn load(params: &WorkloadParams) -> Result<Load<KvServer>, KnobError> {
        key_value::read(params).map(key_value::load)
    }

    fn promise() -> Promise<KvServer> {
        key_value::promise()
    }

    fn invariants() -> Box<dyn Invariants<KvServer>> {
        Box::new((History::default(), Rules::default()))
    }

    fn properties(_: &Config) -> &'static [&'static str] {
        History::ALWAYS
    }

    fn coverage_goals() -> Box<dyn Sometimes<KvServer>> {
        Box::new(Goals)
    }

    const HAS_LEADER: bool = true;

    fn is_fault_target(server: &KvServer) -> bool {
        server.is_leader()
    }

    /// Figure 8 needs short messages, so that an old entry can arrive without the new leader's first one.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        Config { max_entries: [1, 2, 64][draws.below(3) as usize], ..Self::config(nodes) }
    }

    fn deployment() -> Deployment<KvServer> {
        Deployment::new().fixed("members").free("election_timeout heartbeat_interval max_entries")
    }

    const LECTURE: &'static str = synod::lecture::LEADER;

    fn parse_request(_: ClientId, text: &str) -> Result<Command, String> {
        key_value::short::parse_request(text)
    }

    fn format_request(command: &Command) -> String {
        command.to_string()
    }

    fn label(message: &Rpc<Command>) -> String {
        let Rpc::AppendEntries(rpc) = message else { return synod::readable(message) };
        let AppendEntries { term, prev_log_index: prev, leader_commit, .. } = rpc;
        format!(
            "AppendEntries(term={term}, prev={prev}, entries={}, commit={leader_commit})",
            rpc.entries.len()
        )
    }

    fn describe(action: &Action) -> Note {
        match action {
            Action::UpdateTerm { term } => note!("enters term {term}").resigns("sees a later term"),
            Action::StartElection { term } => {
                note!("starts an election for term {term}").stands("vote", "term", term).detail()
            }
            Action::HandleRequestVote { candidate, vote_granted: true } => {
                note!("votes for {candidate}").agrees()
            }
            Action::HandleRequestVote { candidate, .. } => note!("refuses {candidate}").answers("no"),
            Action::CountVote { voter, term } => Note::silent().gets_vote(*voter, term),
            Action::BecomeLeader { term } => note!("LEADS TERM {term}").leads("term", term).major(),
            Action::ClientRequest { caller } => note!("appends the command of {}", caller.client).routine(),
            Action::Commit { index, .. } => note!("commits up to entry {index}").commits(),
            Action::HandleAppendEntries | Action::HandleAppendReply => Note::silent(),
        }
    }

    fn captions() -> Option<Box<dyn Captions<KvServer>>> {
        let request = |command: &Command| Some(key_value::short::written(command));
        let captions = Described::<KvServer> { request, in_step: refusal, ..Described::by(Self::describe) };
        Some(in_sentences(captions, crate::phrases::phrase))
    }

    fn state_renderer() -> Option<Box<dyn StateRenderer<KvServer>>> {
        Some(Box::new(|server: &KvServer| {
            let log = Row::log("log", 1..=server.disk.log.len() as u64, &|index| {
                let entry = server.disk.log.get(index as usize - 1)?;
                let text = entry.call.as_ref().map(|(_, command)| key_value::short::written(command));
                let status = Status::committed_if(index as usize <= server.commit_index);
                Some(Cell::new(text.as_deref().unwrap_or("no-op"), status).of(format!("term {}", entry.term)))
            });

            let applied = &server.state_machine;
            let mut rows = vec![
                log,
                shared::applied_row(applied.state_machine()),
                shared::session_row(applied.sessions()),
            ];
            rows.extend(shared::index_rows(&server.follower_indexes()));
            rows
        }))
    }

    fn narrator() -> Box<dyn Narrator<KvServer>> {
        Box::new(SpanNames)
    }
}

/// Gives the traces in Jaeger the debugger's reasons for refused votes.
struct SpanNames;

impl Narrator<KvServer> for SpanNames {
    synod::narrates!(BasicRaft);

    fn describe_in_step(&self, step: &Step<'_, KvServer>, action: &Action) -> Option<Note> {
        refusal(step, action)
    }

    fn leader(&self, view: &View) -> Option<NodeId> {
        view.leader
    }
}

/// Says why a server refuses its vote.
fn refusal(step: &Step<'_, KvServer>, action: &Action) -> Option<Note> {
    let Action::HandleRequestVote { candidate, vote_granted: false } = action else { return None };
    let StepKind::Handled { input, view, .. } = &step.what else { return None };
    let Input::Message(_, Rpc::RequestVote { term, last_log_index, last_log_term }) = **input else {
        return None;
    };

    let own_log = (view.last_log_term, view.last_log_index as u64);
    let reason = match (view.voted_for.filter(|other| other != candidate), view.leader) {
        _ if term < view.current_term => format!("it is in term {} already, past {term}", view.current_term),
        (Some(other), _) => format!("it voted for {other}"),
        (None, Some(leader)) => format!("it follows {leader}"),
        (None, None) => shared::newer_log(own_log, (last_log_term, last_log_index as u64)),
    };
    Some(note!("refuses {candidate}").refuses(reason))
}
