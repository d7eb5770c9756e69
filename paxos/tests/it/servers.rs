//! Scripted clusters of both kinds of server, and helpers for tests.
use synod_kv::{Command, Output, Store, Value};
use synod_paxos::{
    Ballot, QuorumSizes,
    multi::{self, MultiPaxos, MultiPaxosMessage, Reconfiguration, Slot},
    single::{self, Paxos, PaxosMessage},
};
use synod_protocol::{
    Answer, Message, NodeId, Observer,
    by_hand::{Cluster, Envelope},
};

/// Servers that choose one number.
pub(crate) type Synod = Cluster<Paxos<u32>, single::Watch<u32>>;
pub(crate) type SingleMessage = PaxosMessage<u32>;

/// Servers that replicate a store.
pub(crate) type Replicas<W = multi::Watch<Store>> = Cluster<MultiPaxos<Store>, W>;
pub(crate) type MultiMessage = MultiPaxosMessage<Store>;
pub(crate) type Request = multi::Request<Command>;
pub(crate) type Response = multi::Response<Output>;
pub(crate) type ClientAnswer = Answer<Response>;

/// An observer of replicas: their watch, or `()` where a test makes a server lie.
pub(crate) trait Watches: Observer<MultiPaxos<Store>> + Default {}
impl<W: Observer<MultiPaxos<Store>> + Default> Watches for W {}

pub(crate) fn n(id: u32) -> NodeId {
    NodeId(id)
}

pub(crate) fn b(round: u64, proposer: u32) -> Ballot {
    Ballot { round, proposer: n(proposer) }
}

pub(crate) fn put(key: u64, value: i64) -> Request {
    Command::Put { key, value: Value::Number(value) }.into()
}

pub(crate) fn get(key: u64) -> Request {
    Command::Get { key }.into()
}

/// Returns a reconfiguration to these members, with majority quorums.
pub(crate) fn members(ids: &[u32]) -> Request {
    Request::Reconfigure(Reconfiguration::to(ids.iter().copied().map(n)))
}

/// Returns an `Accept` of round 1 with this many no-ops, for the slots from `first` on.
pub(crate) fn accept(ballot: Ballot, first: u64, no_ops: usize, chosen: u64) -> MultiMessage {
    let values = vec![multi::Value::NoOp; no_ops].into();
    MultiMessage::Accept(multi::Accept { ballot, first: Slot(first), values, chosen: Slot(chosen), round: 1 })
}

/// The response to a get of a number.
pub(crate) fn found(value: i64) -> Response {
    Response::Output(Output::Value(Some(Value::Number(value))))
}

/// The response to a get of what is not there.
pub(crate) const NOTHING: Response = Response::Output(Output::Value(None));
/// The response to a put.
pub(crate) const DONE: Response = Response::Output(Output::Done);

/// Returns a cluster of single-decree Paxos, with majority quorums.
pub(crate) fn synod(nodes: u32) -> Synod {
    let QuorumSizes { phase_1, phase_2 } = QuorumSizes::majorities(nodes as usize);
    synod_of(nodes, phase_1, phase_2)
}

pub(crate) fn synod_of(nodes: u32, phase_1: usize, phase_2: usize) -> Synod {
    let quorums = QuorumSizes { phase_1, phase_2 };
    let config = single::Config { quorums, ..single::Config::new((1..=nodes).map(n)) };
    config.validate().expect("the configuration makes sense");
    Cluster::with(config, nodes, single::invariants::check)
}

pub(crate) fn replicas(nodes: u32) -> Replicas {
    replicas_with(multi::Config::new((1..=nodes).map(n)))
}

pub(crate) fn replicas_with(config: multi::Config) -> Replicas {
    config.validate().expect("the configuration makes sense");
    let nodes = config.servers().len() as u32;
    Cluster::with(config, nodes, multi::invariants::check)
}

/// Replicas of which node 1 leads, as all know.
pub(crate) fn with_leader(nodes: u32) -> Replicas {
    with_leader_of(multi::Config::new((1..=nodes).map(n)))
}

pub(crate) fn with_leader_of(config: multi::Config) -> Replicas {
    let mut replicas = replicas_with(config);
    elect(&mut replicas, 1);
    settle(&mut replicas, 1);
    replicas.told.clear();
    replicas
}

/// Times out the others' leader, makes the node a candidate, and delivers the election's messages.
pub(crate) fn elect(replicas: &mut Replicas<impl Watches>, id: u32) {
    campaign(replicas, id);
    replicas.deliver();
}

/// The same, with its messages still in flight.
pub(crate) fn campaign(replicas: &mut Replicas<impl Watches>, id: u32) {
    for voter in replicas.ids() {
        if replicas.is_up(voter) && replicas.is_armed(voter, multi::Timer::LeaderContact) {
            replicas.fire(voter, multi::Timer::LeaderContact);
        }
    }
    replicas.fire(id, multi::Timer::Election);
}

/// Sends heartbeats until every reachable server knows what the leader knows.
pub(crate) fn settle(replicas: &mut Replicas<impl Watches>, leader: u32) {
    for _ in 0..4 {
        replicas.fire(leader, multi::Timer::Heartbeat);
        replicas.deliver();
    }
}

/// Makes a call, delivers all messages, and returns the responses.
pub(crate) fn ask(
    cluster: &mut Replicas,
    via: u32,
    client: u32,
    number: u64,
    request: Request,
) -> Vec<ClientAnswer> {
    let call = cluster.call(via, client, number, request);
    cluster.deliver();
    cluster.answers_to(call).into_iter().cloned().collect()
}

/// How far each server has executed; 0 if it is down.
pub(crate) fn executed(replicas: &Replicas) -> Vec<u64> {
    replicas.ids().map(|id| if replicas.is_up(id) { replicas.node(id).chosen().0 } else { 0 }).collect()
}

/// What the node voted for in this slot, if it did: `None` is a no-op, otherwise the call's client.
pub(crate) fn vote(replicas: &Replicas, id: u32, slot: u64) -> Option<Option<u32>> {
    let vote = replicas.node(id).acceptor().votes.get(&Slot(slot))?;
    Some(match &vote.value {
        multi::Value::NoOp => None,
        multi::Value::Command { client, .. } => Some(client.0),
    })
}

/// Picks the messages of these kinds from one server to another.
pub(crate) fn on<M: Message>(
    from: u32,
    to: u32,
    kinds: &'static [&'static str],
) -> impl Fn(&Envelope<M>) -> bool {
    move |envelope| {
        envelope.from == n(from) && envelope.to == n(to) && kinds.contains(&envelope.message.kind())
    }
}
