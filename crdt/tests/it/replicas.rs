//! Tests of state-based, delta-based and operation-based replication under loss, reordering and crashes.
use std::sync::Arc;

use insta::assert_snapshot;
use proptest::{prelude::*, sample::Index};
use synod_crdt::{
    CausalMessage, Document, Dot, ProcessId, VersionVector,
    board::{Board, Change},
    replica::{
        Call, Config, CrdtMessage, History, Known, Persistent, Replica, Replication, Request, Response,
        Timer, Watch,
    },
};
use synod_protocol::{
    Answer, Caller, ClientId, Effect, Effects, Message, Node, NodeId, Time,
    by_hand::{
        Cluster,
        alone::{Whatever, survives},
    },
};

type Server = Replica<Board>;
type Servers = Cluster<Server, (Watch, History<Board>)>;

const MODES: [Replication; 3] = [Replication::State, Replication::Delta, Replication::Op];

fn config(replication: Replication) -> Config {
    Config { replication, ..Config::new((1..=3).map(NodeId)) }
}

fn servers(replication: Replication) -> Servers {
    Cluster::with(config(replication), 3, |_| Ok(()))
}

fn change() -> impl Strategy<Value = Change> {
    prop_oneof![
        any::<i8>().prop_map(Change::Vote),
        (0..3u8, 0..3u8).prop_map(|(topic, tag)| Change::Tag { topic, tag }),
        (0..3u8, 0..3u8).prop_map(|(topic, tag)| Change::Untag { topic, tag }),
        (0..3u8).prop_map(Change::RemoveTopic),
        any::<u32>().prop_map(Change::Name),
        (any::<u8>(), prop::char::range('a', 'z')).prop_map(|(at, letter)| Change::Type { at, letter }),
        any::<u8>().prop_map(|at| Change::Delete { at }),
        (1..5u8, 0..5u8).prop_map(|(folder, into)| Change::Move { folder, into }),
    ]
}

/// Runs a few exchanges, after which every replica has every update.
fn settle(servers: &mut Servers) {
    for _ in 0..12 {
        for id in 1..=3 {
            servers.sync(id);
            servers.fire(id, Timer::Exchange);
        }
        servers.deliver();
    }
    for id in 1..=3 {
        assert!(!servers.node(id).owes(), "n{id} still owes updates");
        assert_eq!(servers.node(id).known(), servers.node(1).known());
        assert!(servers.disk(id).log.is_empty(), "what everybody has is forgotten");
    }
}

#[test]
fn a_retried_change_counts_once() {
    for mode in MODES {
        let mut servers = servers(mode);
        let vote = |servers: &mut Servers, client, number| {
            servers.call(1, client, number, Request::Change(Change::Vote(1)))
        };
        vote(&mut servers, 7, 2);
        servers.crash(1);
        servers.restart(1);
        let retry = vote(&mut servers, 7, 2);
        vote(&mut servers, 7, 1);

        assert_eq!(servers.answers_to(retry), [&Answer::Done(Response::Changed); 2]);
        assert_eq!(servers.node(1).known().document.read().votes, 1);
    }
}

#[test]
fn a_call_whose_update_a_crash_has_lost_is_made_again() {
    let mut disk = Persistent::default();
    disk.calls.insert(ClientId(7), Call { number: 1, update: 1 });
    let mut out = Effects::default();
    let mut server: Server = out.boot(Time::ZERO, NodeId(1), &config(Replication::Delta), disk);

    for client in [8, 7] {
        let from = Caller { client: ClientId(client), number: 1, via: NodeId(1) };
        server.on_request(from, &Request::Change(Change::Vote(1)), &mut out);
    }
    assert_eq!(server.known().document.read().votes, 2);
}

#[derive(Clone, Debug)]
enum Step {
    Change(u32, Change),
    Deliver(Index),
    Lose(Index),
    Repeat(Index),
    Exchange(u32),
    Crash(u32),
    Sync(u32),
}

fn step() -> impl Strategy<Value = Step> {
    let node = || 1..4u32;
    prop_oneof![
        4 => (node(), change()).prop_map(|(node, change)| Step::Change(node, change)),
        6 => any::<Index>().prop_map(Step::Deliver),
        1 => any::<Index>().prop_map(Step::Lose),
        1 => any::<Index>().prop_map(Step::Repeat),
        2 => node().prop_map(Step::Exchange),
        1 => node().prop_map(Step::Crash),
        1 => node().prop_map(Step::Sync),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: ProptestConfig::default().cases.div_ceil(4), failure_persistence: None, ..ProptestConfig::default() })]

    /// Replicas alternate between concurrent changes and exchanges. All three modes of replication give the
    /// same board.
    #[test]
    #[ignore = "slow"]
    fn the_three_ways_agree(rounds in prop::collection::vec(prop::collection::vec((1..4u32, change()), 0..6), 1..5)) {
        let mut clusters = MODES.map(servers);
        for (round, changes) in (1..).zip(&rounds) {
            for servers in &mut clusters {
                for (client, (at, change)) in (1..).zip(changes) {
                    servers.call(*at, client, round, Request::Change(change.clone()));
                }
                settle(servers);
            }
            let [state, delta, op] = clusters.each_ref().map(|servers| servers.node(1).known());
            prop_assert_eq!(state, delta);
            prop_assert_eq!(state, op);
        }
    }

    /// Messages are lost, repeated and reordered; slow disks lose what was not safe. All the while, replicas
    /// with the same updates are equal ([`Watch`]). In the end all are, and every acknowledged change is
    /// there.
    #[test]
    fn they_agree_after_any_storm(steps in prop::collection::vec(step(), 0..60), mode in 0..3usize, most_kept in 1..4usize) {
        let mut servers: Servers = Cluster::with(Config { most_kept, ..config(MODES[mode]) }, 3, |_| Ok(()));
        for id in 1..=3 {
            servers.slow_disk(id);
        }

        for (number, step) in (1..).zip(steps) {
            let which = |index: Index| (!servers.network.is_empty()).then(|| index.index(servers.network.len()));
            match step {
                Step::Change(at, change) => drop(servers.call(at, number, 1, Request::Change(change))),
                Step::Deliver(index) => {
                    if let Some(position) = which(index) {
                        let message = servers.network.remove(position);
                        servers.hand(message.from.0, message.to.0, message.message);
                    }
                }
                Step::Lose(index) => {
                    if let Some(position) = which(index) {
                        servers.network.remove(position);
                    }
                }
                Step::Repeat(index) => {
                    if let Some(position) = which(index) {
                        let again = servers.network[position].clone();
                        servers.network.push(again);
                    }
                }
                Step::Exchange(id) => servers.fire(id, Timer::Exchange),
                Step::Crash(id) => {
                    servers.crash(id);
                    servers.restart(id);
                    servers.slow_disk(id);
                }
                Step::Sync(id) => servers.sync(id),
            }
        }

        for id in 1..=3 {
            // An acknowledged change is durable, and survives a crash of all replicas.
            servers.crash(id);
            servers.restart(id);
        }
        let answered = |id| servers.answers.iter().filter(move |(caller, answer)| {
            caller.via == NodeId(id) && *answer == Answer::Done(Response::Changed)
        });
        let answered = [1, 2, 3].map(|id| answered(id).count() as u64);

        settle(&mut servers);
        for (id, answered) in (1..).zip(answered) {
            let there = servers.node(1).known().updates.get(ProcessId(id));
            prop_assert!(there >= answered, "n{id} answered {answered} changes, and {there} are there");
        }
    }

    /// No message, valid or not, causes a panic, and the disk agrees with memory.
    #[test]
    fn a_replica_survives_whatever_comes(inputs in prop::collection::vec(any_input(), 0..30), mode in 0..3usize) {
        let config = Config { most_kept: 3, ..config(MODES[mode]) };
        survives::<Server>(&config, NodeId(1), &inputs, |node, disk| {
            (*node.known() == disk.known).then_some(()).ok_or_else(|| "memory and disk differ".into())
        })
        .map_err(TestCaseError::fail)?;
    }
}

fn any_input() -> impl Strategy<Value = Whatever<CrdtMessage<Board>, Request<Change>>> {
    let number = || prop_oneof![8 => 0..4u64, 1 => Just(u64::MAX), 1 => Just(u64::MAX - 1)];
    let process = || prop_oneof![6 => 1..4u64, 1 => Just(9u64), 1 => Just(u64::MAX)].prop_map(ProcessId);
    let updates = move || {
        prop::collection::vec((process(), number()), 0..4)
            .prop_map(|entries| VersionVector::of(entries).expect("sparse"))
    };
    let document = (process(), change())
        .prop_map(|(by, change)| Board::default().carry_out(by, &change).expect("the first change"));
    let document = document.boxed();
    let update = (process(), updates(), document.clone()).prop_map(|(from, clock, body)| CausalMessage {
        from,
        clock,
        body: Arc::new(body),
    });

    let message = prop_oneof![
        (number(), updates(), document).prop_map(|(up_to, updates, document)| CrdtMessage::Interval {
            up_to,
            part: Arc::new(Known { updates, document })
        }),
        number().prop_map(|up_to| CrdtMessage::Joined { up_to }),
        prop::collection::vec(update, 0..4).prop_map(CrdtMessage::Updates),
        updates().prop_map(CrdtMessage::Has),
    ];

    let caller = Caller { client: ClientId(1), number: 1, via: NodeId(1) };
    prop_oneof![
        6 => (1..5u32, message).prop_map(|(from, message)| Whatever::Message(NodeId(from), message)),
        2 => change().prop_map(move |change| Whatever::Request(caller, Request::Change(change))),
        1 => Just(Whatever::Request(caller, Request::Read)),
        2 => Just(Whatever::Timer(0)),
        1 => Just(Whatever::Restart),
    ]
}

fn vote(servers: &mut Servers, at: u32, number: u64) {
    servers.call(at, at, number, Request::Change(Change::Vote(1)));
}

/// Returns the intervals on their way to a node, by the updates in them.
fn intervals(servers: &Servers, to: u32) -> Vec<Vec<(ProcessId, u64)>> {
    let to_it = servers.network.iter().filter(|message| message.to == NodeId(to));
    let parts = to_it.filter_map(|message| match &message.message {
        CrdtMessage::Interval { part, .. } => Some(part.updates.iter().collect()),
        _ => None,
    });
    parts.collect()
}

/// Almeida, Shoker, Baquero 2018: what was acknowledged is not sent again, a lost interval is sent again with
/// what came after it, and a replica that has forgotten its deltas sends everything.
#[test]
fn a_delta_interval_begins_at_the_acknowledgement() {
    let mut servers = servers(Replication::Delta);
    vote(&mut servers, 1, 1);
    settle(&mut servers);
    let start = servers.node(1).known().clone();
    vote(&mut servers, 2, 1);
    servers.fire(2, Timer::Exchange);
    assert_eq!(intervals(&servers, 1), [[(ProcessId(2), 1)]], "without the vote of n1");
    servers.drop_if(|_| true);
    vote(&mut servers, 2, 2);
    servers.fire(2, Timer::Exchange);
    assert_eq!(intervals(&servers, 1), [[(ProcessId(2), 2)]], "both votes of n2 in one");
    servers.drop_if(|_| true);
    servers.crash(2);
    servers.restart(2);
    vote(&mut servers, 2, 3);
    servers.fire(2, Timer::Exchange);
    assert_eq!(intervals(&servers, 1), [[(ProcessId(1), 1), (ProcessId(2), 3)]], "the whole state");
    settle(&mut servers);
    assert!(start.updates < servers.node(3).known().updates);
}

/// Returns the bytes that are sent for this many letters. The servers take turns, and each letter is sent on
/// before the next is typed. n3 is down for the second half, during which n1 has forgotten its deltas.
fn bytes_sent(letters: u64) -> usize {
    let mut servers = servers(Replication::Delta);
    for number in 0..letters {
        if number == letters / 2 {
            servers.crash(3);
            servers.crash(1);
            servers.restart(1);
        }
        let at = 1 + number as u32 % 2;
        servers.call(at, 1, number, Request::Change(Change::Type { at: 0, letter: 'a' }));
        for id in servers.ids().filter(|id| servers.is_up(*id)).collect::<Vec<_>>() {
            servers.fire(id, Timer::Exchange);
        }
        servers.deliver();
    }
    let sent = servers.told.iter().filter(|done| done.node == NodeId(1)).flat_map(|done| &done.effects);
    let bytes = sent.map(|effect| match effect {
        Effect::Send(_, message) => serde_json::to_vec(message).expect("plain data").len(),
        _ => 0,
    });
    let bytes = bytes.sum();
    servers.restart(3);
    settle(&mut servers);
    bytes
}

#[test]
fn what_is_sent_grows_in_proportion_to_the_changes() {
    let [few, many] = [20, 80].map(bytes_sent);
    // Four times the letters cost about four times the bytes. Quadratic growth would cost up to 16 times.
    assert!(many < few * 5, "{few} bytes for 20 letters, and {many} for 80");
}

/// Hands n3 the vote of n2 without the vote of n1, which n2 had seen. The message claims to contain
/// `updates`, as pairs of replica and counter. n3 votes too, so that no other replica has the same updates,
/// and only `History` can notice.
fn deliver_without_cause(updates: &[(u64, u64)]) {
    let mut servers = servers(Replication::Delta);
    vote(&mut servers, 1, 1);
    servers.fire(1, Timer::Exchange);
    servers.deliver_link(1, 2);
    vote(&mut servers, 2, 1);
    vote(&mut servers, 3, 1);
    let document = Board::default().carry_out(ProcessId(2), &Change::Vote(1)).expect("the first change");
    let updates =
        VersionVector::of(updates.iter().map(|(by, last)| (ProcessId(*by), *last))).expect("sparse");
    servers.hand(2, 3, CrdtMessage::Interval { up_to: 2, part: Arc::new(Known { updates, document }) });
}

#[test]
#[should_panic(expected = "Causal Consistency")]
fn the_history_finds_an_update_without_its_cause() {
    deliver_without_cause(&[(2, 1)]);
}

#[test]
#[should_panic(expected = "Strong Convergence")]
fn the_history_finds_a_document_that_lacks_one_of_its_updates() {
    deliver_without_cause(&[(1, 1), (2, 1)]);
}

/// An update stays in the log while one member may lack it.
#[test]
fn updates_are_kept_until_everybody_has_them() {
    let mut servers = servers(Replication::Op);
    servers.isolate(3);
    vote(&mut servers, 1, 1);
    servers.deliver();
    let dot = Dot { process: ProcessId(1), counter: 1 };
    let keeps = |id| servers.disk(id).log.iter().any(|update| update.dot() == dot);
    assert!(keeps(1) && keeps(2));
    // Its author is down, and n2 relays it to n3.
    servers.heal();
    servers.crash(1);
    servers.fire(2, Timer::Exchange);
    servers.deliver();
    assert!(servers.node(3).known().updates.contains(dot));
    servers.restart(1);
    settle(&mut servers);
}

/// A replica may hear that all others have an update before it has that itself. It forgets the update
/// nevertheless.
#[test]
fn an_update_that_comes_last_of_all_is_forgotten() {
    let mut servers = servers(Replication::Op);
    vote(&mut servers, 3, 1);
    servers.deliver_link(3, 1);
    vote(&mut servers, 2, 1);
    servers.deliver_if(|message| message.from == NodeId(2) || message.message.kind() == "Has");
    assert_eq!(servers.node(2).known().updates.get(ProcessId(3)), 0);
    settle(&mut servers);
}

/// Two take turns, and each update needs the one before it. They are sent again in that order, so a member
/// that was cut off for long gets them all, a message at a time, and needs no room for updates that wait.
#[test]
fn a_long_backlog_arrives_causes_first() {
    let config = Config { most_kept: 1, ..config(Replication::Op) };
    let mut servers: Servers = Cluster::with(config, 3, |_| Ok(()));
    servers.isolate(3);
    for number in 1..=100 {
        vote(&mut servers, 2, number);
        servers.deliver();
        vote(&mut servers, 1, number);
        servers.deliver();
    }
    servers.heal();
    // One message cannot carry all 200 updates, so the backlog takes several batches.
    for _ in 0..4 {
        servers.fire(1, Timer::Exchange);
        servers.deliver();
    }
    assert_eq!(servers.node(3).known(), servers.node(1).known());
}

#[test]
fn settings_that_make_no_sense_are_refused() {
    let good = config(Replication::Op);
    good.validate().expect("the usual settings");
    let cases = [
        Config { members: vec![], ..good.clone() },
        Config { members: vec![NodeId(1), NodeId(1)], ..good.clone() },
        Config { exchange_interval: std::time::Duration::ZERO, ..good.clone() },
        Config { most_kept: 0, ..good },
    ];
    let mut messages = Vec::new();
    for config in cases {
        messages.push(config.validate().unwrap_err().to_owned());
    }
    assert_snapshot!(messages.join("\n"), @"
    there must be at least one member
    n1 is listed twice
    exchange_interval must be above 0
    most_kept must be at least 1
    ");
}
