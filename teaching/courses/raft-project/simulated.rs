//! Tells the simulator how to configure the servers in each milestone, what clients request, and how to show
//! a run.
use std::time::Duration;

use raft_project::{Config, View};
use synod_kv::{Command, Value};
use synod_lab::{
    Algorithm, ClientId, ConfirmedReads, Disagreement, Draws, Invariants, NodeId, Note, Promise, Quorum,
    Simulated, Tolerance,
    deployment::Deployment,
    film::{Captions, Cell, Described, Row, StateRenderer, Status},
    key_value::{self, short},
    load::{Load, WorkloadParams},
    note, readable,
    telemetry::Narrator,
};
use synod_simulator::KnobError;
use synod_teaching_judge::counted;

use crate::{
    hosted::{Change, Hosted},
    invariants::{History, PROPERTIES},
    milestone::Milestone,
    spans::Spans,
};

/// The student's Raft.
#[derive(Debug)]
pub struct MyRaft;

impl Algorithm for MyRaft {
    type Node = Hosted;
    const NAME: &'static str = "my-raft";
    const MIN_NODES: u32 = 3;

    fn config(nodes: u32) -> Config {
        Config {
            members: (1..=nodes).map(NodeId).collect(),
            election_timeout: Duration::from_millis(150),
            heartbeat_interval: Duration::from_millis(50),
            max_entries: 64,
            snapshot_after: Milestone::Snapshots.is_reached().then_some(10),
        }
    }

    fn resized(config: &Config, nodes: u32) -> Config {
        Config { members: Self::config(nodes).members, ..config.clone() }
    }

    fn validate(config: &Config, nodes: u32) -> Result<(), String> {
        if config.members != Self::config(nodes).members {
            Err(format!("members must list the nodes 1 to {nodes}"))
        } else if config.heartbeat_interval.is_zero() || config.heartbeat_interval >= config.election_timeout
        {
            Err("heartbeat_interval must be above 0 and below election_timeout".to_owned())
        } else if config.max_entries == 0 || config.snapshot_after == Some(0) {
            Err("max_entries and snapshot_after must be at least 1".to_owned())
        } else {
            Ok(())
        }
    }
}

/// Before the milestone `store`, a key is only ever set to one value, so a call that is executed twice does
/// no harm. Later calls use more keys, so that some writes are still the first of their key.
fn harmless_twice(nth: u64, draws: &mut Draws) -> Command {
    let key = draws.below((nth + 2).min(20));
    if draws.chance(0.5) {
        Command::Get { key }
    } else {
        Command::Put { key, value: Value::Number(key as i64 + 1) }
    }
}

const FREE_SETTINGS: &str = "election_timeout heartbeat_interval max_entries snapshot_after";

impl Simulated for MyRaft {
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Command {
        match Milestone::current() {
            Milestone::Elections => Command::Get { key: 0 },
            Milestone::Store => key_value::command(client, nth, draws),
            _ => harmless_twice(nth, draws),
        }
    }

    fn load(params: &WorkloadParams) -> Result<Load<Hosted>, KnobError> {
        if Milestone::Store.is_reached() {
            key_value::read_load(params)
        } else {
            Ok(Load::new(Self::request))
        }
    }

    fn random_workload(_: u32, draws: &mut Draws) -> WorkloadParams {
        if Milestone::Store.is_reached() {
            key_value::drawn_with_deadlines(draws)
        } else {
            WorkloadParams::new()
        }
    }

    fn renumber(command: &mut Command, number: &mut dyn FnMut(i64) -> i64) {
        if Milestone::Store.is_reached() {
            key_value::renumber(command, number);
        }
    }

    /// Figure 8 needs short messages, and a short run needs a low limit to take snapshots.
    fn random_config(nodes: u32, draws: &mut Draws) -> Config {
        let config = Self::config(nodes);
        let max_entries = [1, 1, 2, 64][draws.below(4) as usize];
        let snapshot_after = config.snapshot_after.map(|_| [1, 2, 2, 3, 5, 20][draws.below(6) as usize]);
        Config { max_entries, snapshot_after, ..config }
    }

    fn real_config(nodes: u32) -> Config {
        Config { snapshot_after: Some(1_000), ..Self::config(nodes) }
    }

    fn deployment() -> Deployment<Hosted> {
        Deployment::new().fixed("members").free(FREE_SETTINGS)
    }

    const SAME_ON_ALL_NODES: &'static str = FREE_SETTINGS;

    /// No server crashes before the milestone `persistence`. Links fail from the start.
    fn tolerance(nodes: u32) -> Tolerance {
        let spared = (1..=nodes).map(NodeId).filter(|_| !Milestone::Persistence.is_reached());
        Tolerance { spared: spared.collect(), ..Tolerance::default() }
    }

    fn promise() -> Promise<Hosted> {
        key_value::promise()
    }

    /// A follower may answer a read that its leader has confirmed, so only a leader's answers are checked
    /// this way.
    fn confirmed_reads() -> Option<ConfirmedReads<Hosted>> {
        let by = |server: &Hosted| server.is_leader().then(|| Quorum::majority_of(&server.config.members));
        let is_read = |command: &Command| matches!(command, Command::Get { .. });
        Milestone::Replication.is_reached().then(|| ConfirmedReads::new(is_read, by))
    }

    /// Logs are compared and not stores, because a leader without an entry of its own term may not know what
    /// is committed. Long logs are not compared, because a correct server may send one entry with each
    /// heartbeat, and miss the deadline.
    fn disagreement() -> Option<Disagreement<Hosted>> {
        Some(|nodes| {
            let Some((id, leader)) =
                nodes.iter().filter(|(_, it)| it.is_leader()).max_by_key(|(_, it)| it.view.current_term)
            else {
                return Some("no server leads".to_owned());
            };
            let View { current_term, last_log_index, last_log_term, .. } = leader.view;
            let compares_logs = Milestone::Replication.is_reached() && last_log_index <= 100;
            nodes.iter().find_map(|(other, server)| {
                if server.view.current_term != current_term {
                    Some(format!(
                        "{id} leads term {current_term}, and {other} stays in term {}",
                        server.view.current_term
                    ))
                } else if compares_logs && !server.has(last_log_index, last_log_term) {
                    Some(format!("{id} leads, and {other} does not get its entry {last_log_index}"))
                } else {
                    None
                }
            })
        })
    }

    fn invariants() -> Box<dyn Invariants<Hosted>> {
        counted::<Self>(200_000, History::default())
    }

    fn properties(_: &Config) -> &'static [&'static str] {
        PROPERTIES
    }

    const HAS_LEADER: bool = true;

    fn is_fault_target(server: &Hosted) -> bool {
        server.is_leader()
    }

    const LECTURE: &'static str = synod_lab::lecture::LEADER;

    fn parse_request(_: ClientId, text: &str) -> Result<Command, String> {
        short::parse_request(text)
    }

    fn format_request(command: &Command) -> String {
        command.to_string()
    }

    fn describe(change: &Change) -> Note {
        match change {
            Change::EntersTerm { term } => note!("enters term {term}").resigns("sees a later term"),
            Change::Stands { term } => note!("stands in term {term}").stands("vote", "term", term).detail(),
            Change::Votes { candidate } => note!("votes for {candidate}").agrees(),
            Change::Leads { term } => note!("LEADS TERM {term}").leads("term", term).major(),
            Change::StepsDown { term } => note!("no longer leads term {term}").resigns("steps down"),
            Change::Commits { index } => note!("commits up to entry {index}").commits(),
            Change::Compacts { index } => note!("has a snapshot up to entry {index}"),
            Change::Own(event) => Note::new(readable(event)),
        }
    }

    fn captions() -> Option<Box<dyn Captions<Hosted>>> {
        let request = |command: &Command| Some(short::written(command));
        Some(Box::new(Described::<Hosted> { request, ..Described::by(Self::describe) }))
    }

    fn narrator() -> Box<dyn Narrator<Hosted>> {
        Box::new(Spans::default())
    }

    /// The judge does not see an entry's command, so a cell shows its term.
    fn state_renderer() -> Option<Box<dyn StateRenderer<Hosted>>> {
        Some(Box::new(|server: &Hosted| {
            let view = server.view;
            vec![Row::log("log", view.snapshot_index as u64 + 1..=view.last_log_index as u64, &|index| {
                let term = server.term_at(index as usize)?;
                let status = Status::committed_if(index as usize <= view.commit_index);
                Some(Cell::new(format!("t{term}"), status).of(format!("term {term}")))
            })]
        }))
    }
}
