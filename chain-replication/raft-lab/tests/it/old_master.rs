//! Chain replication with replicated masters: a master that was replaced, and does not know it, does no harm
//! to the chain.
//!
//! n1 to n3 are the masters, and n4 to n6 the chain.
use synod_chain_replication::{self as chain, RoleName};
use synod_chain_replication_raft_lab::chain_raft::{ChainRaft, ChainRaftNode, Config, Message, Timer};
use synod_kv::{Command, Output, Store, Value};
use synod_protocol::{Algorithm, Answer, Caller, NodeId, by_hand};
use synod_raft::{self as raft, Body, Outcome, RaftMessage};

type Cluster = by_hand::Cluster<ChainRaftNode, ()>;

const ALL: [u32; 6] = [1, 2, 3, 4, 5, 6];
const GET: Command = Command::Get { key: 7 };

fn put(value: i64) -> Command {
    Command::Put { key: 7, value: Value::Number(value) }
}

/// Delivers all messages between these nodes.
fn deliver_among(cluster: &mut Cluster, reachable: &[u32]) {
    cluster.deliver_if(|envelope| reachable.contains(&envelope.from.0) && reachable.contains(&envelope.to.0));
}

/// Takes a message between two masters off the network. The test delivers it later.
fn hold_back(
    cluster: &mut Cluster,
    (from, to): (u32, u32),
    which: impl Fn(&RaftMessage<chain::Ask>) -> bool,
) -> Message {
    let is_wanted = |envelope: &by_hand::Envelope<Message>| {
        (envelope.from, envelope.to) == (NodeId(from), NodeId(to))
            && matches!(&envelope.message, Message::Raft(raft) if which(raft))
    };
    let position = cluster.network.iter().position(is_wanted).expect("it is on its way");
    cluster.network.remove(position).message
}

/// Makes all masters give up their leader, and has `leader` elected by the nodes `reachable`.
fn elect(cluster: &mut Cluster, leader: u32, reachable: &[u32]) {
    for master in 1..=3 {
        if cluster.is_armed(master, Timer::Raft(raft::Timer::LeaderContact)) {
            cluster.fire(master, Timer::Raft(raft::Timer::LeaderContact));
        }
    }
    for timer in [raft::Timer::Election, raft::Timer::Heartbeat] {
        cluster.fire(leader, Timer::Raft(timer));
        deliver_among(cluster, reachable);
    }
}

/// n1 leads the masters, and has decided the first chain.
fn begun(config: impl FnOnce(Config) -> Config) -> Cluster {
    let mut cluster = Cluster::with(config(ChainRaft::config(6)), 6, |_| Ok(()));
    elect(&mut cluster, 1, &ALL);
    detect_failures(&mut cluster, 1, &ALL);
    cluster
}

/// Lets a master receive heartbeats from these servers, and then run its failure detection.
fn detect_failures(cluster: &mut Cluster, master: u32, reachable: &[u32]) {
    for &server in reachable.iter().filter(|id| **id > 3) {
        cluster.fire(server, Timer::Chain(chain::Timer::Heartbeat));
    }
    deliver_among(cluster, reachable);
    cluster.fire(master, Timer::Chain(chain::Timer::Detect));
    deliver_among(cluster, reachable);
}

/// Submits a client's call at node `via`, delivers the messages among the `reachable` nodes, and returns the
/// call's id.
fn ask(
    cluster: &mut Cluster,
    (via, client, number): (u32, u32, u64),
    command: Command,
    reachable: &[u32],
) -> Caller {
    let call = cluster.call(via, client, number, command);
    deliver_among(cluster, reachable);
    call
}

/// An excluded tail asks a deposed master whether its epoch is still the latest. That master receives a late
/// rejection of a request from its earlier term. The rejection confirms nothing, so the tail does not answer.
#[test]
fn a_tail_of_the_past_is_confirmed_by_no_master_of_the_past() {
    let mut cluster = begun(|config| config);
    let write = ask(&mut cluster, (4, 1, 1), put(1), &ALL);
    assert_eq!(cluster.answers_to(write), [&Answer::Done(Output::Done)]);

    let read = cluster.call(6, 2, 1, GET);
    cluster
        .deliver_one(|envelope| envelope.to == NodeId(1) && matches!(&envelope.message, Message::Chain(_)));
    let is_question = |message: &RaftMessage<_>| matches!(message.body, Body::AppendEntries(_));
    let question = hold_back(&mut cluster, (1, 2), is_question);
    deliver_among(&mut cluster, &ALL);
    assert_eq!(cluster.answers_to(read), [&Answer::Done(Output::Value(Some(Value::Number(1))))]);

    // n1 hears no majority for a while, and is elected again.
    while cluster.node(1).master().is_some_and(|master| master.is_leader()) {
        cluster.fire(1, Timer::Raft(raft::Timer::CheckQuorum));
    }
    elect(&mut cluster, 1, &ALL);
    cluster.hand(1, 2, question);
    let is_refusal = |message: &RaftMessage<_>| {
        matches!(message.body, Body::AppendEntriesReply { outcome: Outcome::StaleTerm, .. })
    };
    let refusal = hold_back(&mut cluster, (2, 1), is_refusal);

    // From here on n1 and n6 hear only each other, and the others go on without them.
    let majority_side = [2, 3, 4, 5];
    elect(&mut cluster, 3, &majority_side);
    for _ in 0..3 {
        detect_failures(&mut cluster, 3, &majority_side);
    }
    assert_eq!(cluster.node(5).chain().map(|server| server.role()), Some(RoleName::Tail));
    let write = ask(&mut cluster, (4, 1, 2), put(2), &majority_side);
    assert_eq!(cluster.answers_to(write), [&Answer::Done(Output::Done)]);

    let read = ask(&mut cluster, (6, 2, 2), GET, &[1, 6]);
    cluster.hand(2, 1, refusal);
    deliver_among(&mut cluster, &[1, 6]);
    assert_eq!(
        cluster.answers_to(read),
        <[&Answer<_>; 0]>::default(),
        "put 2 was answered before the read was asked"
    );
}

/// A master's changes are numbered by their places in the log, and its reads take none of these numbers. If
/// they did, the reads of a long term would use up numbers of the next one. After a restart, the other
/// masters would then take new changes for old ones.
#[test]
fn reads_take_no_numbers_of_changes() {
    let changes = |reads| {
        let mut cluster = begun(|config| config);
        for number in 1..=reads {
            let read = ask(&mut cluster, (6, 1, number), GET, &ALL);
            assert_eq!(cluster.answers_to(read).len(), 1);
        }

        // n6 is silent, and is taken out of the chain.
        for _ in 0..3 {
            detect_failures(&mut cluster, 1, &[1, 2, 3, 4, 5]);
        }

        let log = cluster.node(1).master().expect("n1 is a master").log();
        let numbers =
            log.slice(raft::Index(0), log.last_index()).iter().filter_map(|entry| match entry.payload {
                raft::Payload::Command { number, .. } => Some(number),
                _ => None,
            });
        numbers.collect::<Vec<_>>()
    };
    assert_eq!(changes(20), changes(0));
    assert_eq!(changes(0).len(), 2, "the first chain, and one without n6");
}

/// Masters give each empty disk a new number, its name. A master without a majority gives none, as it may not
/// know the latest.
#[test]
fn a_master_of_the_past_names_no_disk() {
    let mut cluster = begun(|Config { masters, chain }| {
        let chain = chain::Config { rejoins: true, ..chain };
        Config { masters, chain }
    });
    detect_failures(&mut cluster, 1, &ALL);
    let name = |cluster: &Cluster, id| {
        cluster.node(id).chain().and_then(|server: &chain::Chain<Store>| server.persistent().disk)
    };
    let first = name(&cluster, 6);
    assert!(first.is_some());

    cluster.crash(6);
    cluster.wipe(6);
    cluster.restart(6);
    deliver_among(&mut cluster, &[1, 6]);
    assert_eq!(name(&cluster, 6), None, "n1 may lead no more");

    deliver_among(&mut cluster, &ALL);
    assert!(name(&cluster, 6) > first);

    for _ in 0..3 {
        detect_failures(&mut cluster, 1, &ALL);
    }
    assert_eq!(
        cluster.node(6).chain().map(|server| server.role()),
        Some(RoleName::Tail),
        "it has joined anew"
    );
}
