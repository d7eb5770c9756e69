//! The model checker's scopes for Dynamo, and the invariants that it checks at each step.
use std::collections::BTreeMap;

use synod_model_check::{Budget, Moment, Opening, Scope, Seen, Watch};
use synod_protocol::{Algorithm as _, Answer, ClientId, Effect, Input, NodeId, Violation};
use synod_quorum::{
    CallId, Key,
    dynamo::{Config, Context, DynamoEvent, Request, Response, Timer, Writer, invariants::Ledger},
};
use synod_vector_clock::VersionVector;

use super::{Dynamo, DynamoNode, PROPERTIES};
use crate::{Simulated as _, explore::Explored};

/// All scopes are about this key.
const KEY: Key = 0;
const GET: Request<i64> = Request::Get { key: KEY };
const FIRST_CALL: CallId = CallId { client: ClientId(1), number: 1 };

const fn put(value: i64) -> Request<i64> {
    Request::Put { key: KEY, value: Some(value), context: None }
}

impl Explored for Dynamo {
    type Memory = Memory;

    fn scopes() -> Vec<Scope<DynamoNode>> {
        vec![stand_in(), siblings(), deleted()]
    }
}

/// Returns the settings for these N, R and W, and the servers in the order of the key's preference list.
fn cluster(nodes: u32, [replicas, read_quorum, write_quorum]: [usize; 3]) -> (Config, Vec<NodeId>) {
    let config =
        Config { points: 1, replicas, read_quorum, write_quorum, tree_levels: 1, ..Dynamo::config(nodes) };
    let servers = config.ring().expect("it has servers and points").preference(KEY).copied().collect();
    (config, servers)
}

/// The second home has been silent, and the stand-in is asked. R + W > N, and yet the get may miss the put.
fn stand_in() -> Scope<DynamoNode> {
    let (config, servers) = cluster(3, [2, 1, 2]);
    let budget = Budget { crashes: 1, timers: 1, requests: 1, ..Budget::default() };
    Scope {
        opening: vec![Opening::Call(0, servers[0]), Opening::Fire(servers[0], Timer::Patience(FIRST_CALL))],
        scripts: vec![vec![put(1), GET]],
        fires: |timer| *timer == Timer::HandOff,
        ..Scope::new(
            "small",
            "a put goes to a stand-in, a get follows, and the hint is handed off",
            3,
            config,
            budget,
        )
    }
}

fn siblings() -> Scope<DynamoNode> {
    let (config, servers) = cluster(2, [2, 2, 1]);
    Scope {
        opening: vec![Opening::Call(0, servers[0]), Opening::Call(1, servers[1])],
        scripts: vec![vec![put(1), GET], vec![put(2)]],
        ..Scope::new(
            "siblings",
            "two puts at once and a get, with intersecting quorums",
            2,
            config,
            Budget { timers: 1, requests: 1, ..Budget::default() },
        )
    }
}

/// The only home has taken a value from a stand-in, and deleted it. The stand-in still has the hint, and has
/// offered it again.
fn deleted() -> Scope<DynamoNode> {
    let (config, servers) = cluster(2, [1, 1, 1]);
    let home = servers[0];
    let stand_in = servers[1];
    // The delete's context covers the stand-in's first write, which is the put.
    let seen =
        VersionVector::of([(Writer { server: stand_in, disk: 0, epoch: 1 }.into(), 1)]).unwrap_or_default();
    let delete = Request::Put { key: KEY, value: None, context: Some(Context { key: KEY, seen }) };
    Scope {
        opening: vec![
            Opening::Call(0, stand_in),
            Opening::Fire(stand_in, Timer::Patience(FIRST_CALL)),
            Opening::Fire(stand_in, Timer::HandOff),
            Opening::Deliver("Handoff", home),
            Opening::Deliver("Get", home),
            Opening::Deliver("Versions", stand_in),
            Opening::Fire(stand_in, Timer::HandOff),
            Opening::Call(1, home),
        ],
        scripts: vec![vec![put(1)], vec![delete]],
        fires: |timer| matches!(timer, Timer::HandOff | Timer::Collect),
        ..Scope::new(
            "deleted",
            "a tombstone is collected while a hint and a message have the value",
            2,
            config,
            Budget { timers: 3, ..Budget::default() },
        )
    }
}

const STALE: &str = "a get misses an acknowledged put";
const HANDED_OFF: &str = "a hint goes home";
const SIBLINGS: &str = "a get returns siblings";
const COLLECTED: &str = "a tombstone is collected";

/// The guarantees to clients, and the puts that each get should see.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Memory {
    ledger: Ledger,
    due: BTreeMap<CallId, Vec<CallId>>,
    /// The writes whose acknowledgement waits for the fsync of their only copy, each with its server.
    unsynced: BTreeMap<CallId, NodeId>,
}

impl Memory {
    /// Withdraws the writes that a crash has cut off together with their acknowledgements. With W = 1, one
    /// step makes both, and a watch sees it before the fsync.
    fn follow_unsynced(&mut self, moment: &Moment<'_, DynamoNode>) {
        let versions = moment.after.versions(KEY);
        let is_boot = moment.input.is_none();
        for (call, server) in self.unsynced.clone() {
            let has_copy = versions.values().any(|sibling| sibling.by == call);
            if server == moment.node && is_boot && !has_copy {
                self.ledger.withdraw(KEY, call);
            }

            // A boot settles the matter, and so does a copy elsewhere, whose message has waited for the
            // fsync.
            let is_settled = if server == moment.node { is_boot } else { has_copy };
            if is_settled {
                self.unsynced.remove(&call);
            }
        }
    }
}

impl Watch<DynamoNode> for Memory {
    const ALWAYS: &'static [&'static str] = PROPERTIES;
    const SOMETIMES: &'static [&'static str] = &[STALE, HANDED_OFF, SIBLINGS, COLLECTED];

    fn always(config: &Config) -> Vec<&'static str> {
        Dynamo::properties(config).to_vec()
    }

    fn disk_lost(&mut self, _: NodeId) {
        self.ledger.lose_disk();
    }

    fn watch(&mut self, moment: &Moment<'_, DynamoNode>, seen: &mut Seen) -> Result<(), Violation> {
        let config = moment.after.config();
        if let Some(Input::Request(caller, Request::Get { .. })) = moment.input {
            // A get is expected to see only its own client's acknowledged puts, because the acknowledgement
            // of another client's put may still be in flight.
            let own = self.ledger.due(KEY).into_iter().filter(|put| put.client == caller.client);
            self.due.entry((*caller).into()).or_insert(own.collect());
        }
        self.follow_unsynced(moment);

        let mut has_persisted = false;
        for effect in moment.effects {
            match effect {
                Effect::Persist(_) => has_persisted = true,
                Effect::Event(event) => {
                    self.ledger.note(event);
                    match event {
                        DynamoEvent::HandedOff { .. } => seen.see(HANDED_OFF),
                        DynamoEvent::Answered { siblings: 2.., .. } => seen.see(SIBLINGS),
                        DynamoEvent::Forgot { .. } => seen.see(COLLECTED),
                        _ => {}
                    }
                }
                Effect::Send(_, message) => self.ledger.note_sent(&message.body),
                Effect::Reply(caller, Answer::Done(Response::Written)) => {
                    self.ledger.acknowledge(KEY, (*caller).into());
                    if has_persisted && config.write_quorum == 1 {
                        self.unsynced.insert((*caller).into(), moment.node);
                    }
                }
                Effect::Reply(caller, Answer::Done(Response::Found { siblings, .. })) => {
                    let get = CallId::from(*caller);
                    match self.ledger.check_get(get, &self.due.remove(&get).unwrap_or_default(), siblings) {
                        // A stale get is a violation only if read and write quorums must intersect. Otherwise
                        // it is a coverage goal.
                        Err(violation) if config.reads_are_fresh() => return Err(violation),
                        Err(_) => seen.see(STALE),
                        Ok(()) => {}
                    }
                }
                _ => {}
            }
        }
        let servers: Vec<_> = moment.others().chain([(moment.node, moment.after)]).collect();
        // The disk of a crashed server is not visible here. The check runs again when it boots.
        if servers.len() < config.members.len() {
            return Ok(());
        }
        let held =
            servers.iter().filter_map(|(id, server)| Some((*id, &server.disk().entries.get(&KEY)?.versions)));
        self.ledger.check_key(KEY, &held.collect::<Vec<_>>(), config.write_quorum)
    }
}
