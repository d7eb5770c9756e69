//! Paxos Commit, and a client that asks for two things under one number: these are two transactions, each of
//! them all or nothing (AC1 by name, which the cluster checks at each step); and a node that knows of the
//! first refuses the second.
//!
//! A transaction's "name" is its id.
use std::sync::Arc;

use proptest::{collection::vec, prelude::*, sample::select};
use synod_atomic_commit::{
    Branch, Close, CommitEvent, Key, MicroOp, Past, Protocol, Run, Transaction, TxnId,
    paxos_commit::{Body, PaxosCommit, PaxosCommitMessage, Vote},
};
use synod_protocol::Effect;

use crate::cluster::{Cluster, append, asked, n, read};

/// Returns the id that these operations have as call 1 of client 3.
fn call(ops: &[MicroOp]) -> TxnId {
    asked(3, 1, ops)
}

/// Other commands under the same number. The digests of some are smaller than that of `first`, and those of
/// others are greater.
fn others(make: impl Fn(i64) -> Vec<MicroOp>, first: &[MicroOp]) -> Vec<Vec<MicroOp>> {
    let others: Vec<_> = (20..30).map(make).collect();
    let before = others.iter().filter(|other| call(other) < call(first)).count();
    assert!((1..others.len()).contains(&before), "both orders are tried");
    others
}

/// The call has committed at n1 and n2, and n3 has heard nothing of it.
fn committed_without_n3(ops: &[MicroOp]) -> Cluster<PaxosCommit> {
    let mut cluster = Cluster::new(3);
    cluster.call(1, 3, 1, ops);
    cluster.deliver_if(|envelope| envelope.to != n(3));
    cluster.drop_if(|_| true);
    assert!(cluster.has_committed(3, 1));
    cluster
}

/// Runs until no message is in flight, and no leader or participant waits.
fn settle(cluster: &mut Cluster<PaxosCommit>, names: &[TxnId]) {
    for _ in 0..20 {
        cluster.deliver();
        for name in names {
            for (id, timer) in
                cluster.ids().flat_map(|id| ["Doubt", "Lead", "Resend"].map(|timer| (id, timer)))
            {
                if cluster.is_armed(id, timer, *name) {
                    cluster.fire_and_deliver(id, timer, *name);
                }
            }
        }
    }
    assert!(cluster.ids().all(|id| cluster.node(id).locks().is_empty()), "nobody is left in doubt");
}

/// Asked at a node that does not know of the call, the other command aborts under a name of its own: the
/// first call keeps its decision and its response.
#[test]
fn a_committed_call_stays_committed() {
    let first = [append(0, 7), append(1, 8), read(1)];
    for other in others(|value| vec![append(0, value), append(2, value)], &first) {
        for n3_is_heard in [true, false] {
            let mut cluster = committed_without_n3(&first);
            cluster.call(3, 3, 1, &other);
            cluster.deliver_kind("Prepare");
            if !n3_is_heard {
                cluster.drop_if(|envelope| envelope.from == n(3));
            }
            settle(&mut cluster, &[call(&first), call(&other)]);
            assert_eq!((cluster.list(0), cluster.list(1), cluster.list(2)), (vec![7], vec![8], vec![]));
            assert!(cluster.has_aborted(3, 1), "the other, which has its own answer");
            cluster.answers.clear();
            cluster.call(2, 3, 1, &first);
            settle(&mut cluster, &[call(&first), call(&other)]);
            assert!(cluster.has_committed(3, 1) && !cluster.has_aborted(3, 1));
        }
    }
}

/// If no participant of one transaction knows of the other, both take effect, each once.
#[test]
fn two_at_once_are_two_transactions() {
    let first = [append(0, 7)];
    let other = [append(2, 9)];
    let mut cluster = Cluster::<PaxosCommit>::new(3);
    cluster.call(1, 3, 1, &first);
    cluster.call(3, 3, 1, &other);
    cluster.deliver_kind("Prepare");
    settle(&mut cluster, &[call(&first), call(&other)]);
    assert_eq!((cluster.list(0), cluster.list(2)), (vec![7], vec![9]));
    for via in 1..=3 {
        cluster.call(via, 3, 1, &first);
        cluster.call(via, 3, 1, &other);
        settle(&mut cluster, &[call(&first), call(&other)]);
    }
    assert_eq!((cluster.list(0), cluster.list(2)), (vec![7], vec![9]));
    assert!(!cluster.has_aborted(3, 1));
}

/// A participant of both prepares the one that arrives first, and the other aborts.
#[test]
fn at_most_one_of_two_that_meet() {
    let first = [append(0, 7), append(1, 7)];
    for other in others(|value| vec![append(4, value), append(5, value)], &first) {
        for first_comes_first in [true, false] {
            let mut cluster = Cluster::<PaxosCommit>::new(3);
            cluster.call(1, 3, 1, &first);
            cluster.call(3, 3, 1, &other);
            let earlier = if first_comes_first { call(&first) } else { call(&other) };
            let later = if first_comes_first { call(&other) } else { call(&first) };
            cluster.deliver_if(|sent| sent.message.txn == earlier && sent.to == n(2));
            assert!(cluster.is_prepared(2, earlier));
            cluster.deliver_kind_to("Prepare", 2);
            assert!(
                cluster.noted(2, &CommitEvent::Refused { txn: later, holder: None }),
                "no lock is in its way"
            );
            settle(&mut cluster, &[earlier, later]);
            assert_eq!(cluster.list(0).is_empty(), !first_comes_first);
            assert_eq!(cluster.list(4).is_empty() && cluster.list(5).is_empty(), first_comes_first);
        }
    }
}

/// Builds the `Prepare` for n2, with those operations whose keys n2 holds.
fn prepare(ops: &[MicroOp], participants: &[u32]) -> PaxosCommitMessage {
    let participants = participants.iter().copied().map(n).collect();
    let branch = Branch { participants, ops: ops.iter().filter(|op| op.key().0 % 3 == 1).copied().collect() };
    PaxosCommitMessage { txn: call(ops), body: Body::Prepare(Arc::new(branch)) }
}

/// A participant votes no on a second transaction under a call number that it knows. It may have prepared the
/// first, ended it, accepted a vote on it, or be leading it. It repeats the no after a crash.
#[test]
fn who_knows_of_the_first_votes_no() {
    let first = [append(0, 7), append(1, 7)];
    for other in others(|value| vec![append(4, value)], &first) {
        let refused = CommitEvent::Refused { txn: call(&other), holder: None };
        for known in ["promised", "ended", "taken", "led"] {
            let mut cluster = Cluster::<PaxosCommit>::new(3);
            match known {
                "promised" => cluster.hand(1, 2, prepare(&first, &[1, 2])),
                "ended" => {
                    cluster.call(1, 3, 1, &first);
                    settle(&mut cluster, &[call(&first)]);
                }
                "taken" => {
                    cluster.call(1, 3, 1, &[append(0, 7)]);
                    cluster.deliver_kind("Prepare");
                    cluster.deliver_kind_to("Phase2a", 2);
                }
                _ => cluster.call(2, 3, 1, &first),
            }

            cluster.hand(3, 2, prepare(&other, &[2]));
            assert!(cluster.noted(2, &refused), "{known}");

            // The refusal survives a restart, and is repeated.
            cluster.reboot(2);
            assert_eq!(
                cluster.node(2).branches().past(call(&other)),
                Past::Closed(Close::Refused),
                "{known}"
            );
            cluster.hand(3, 2, prepare(&other, &[2]));
            let reply = &cluster.told.last().expect("it was asked again").effects;
            let is_no = |effect: &Effect<PaxosCommit>| match effect {
                Effect::Send(_, PaxosCommitMessage { txn, body: Body::Phase2a { votes, .. } }) => {
                    *txn == call(&other) && votes.values().eq([&Vote::Aborted])
                }
                _ => false,
            };
            // The vote goes to each of the three acceptors.
            assert!(reply.len() == 3 && reply.iter().all(is_no), "{known}: {reply:?}");
        }
    }
}

/// Acceptors accept votes on a second transaction, or its prepared participants would stay in doubt. When
/// both are over they keep both, because a retry would restart a forgotten one. The client's next call drops
/// them.
#[test]
fn acceptors_keep_both() {
    let first = [append(0, 7), read(0)];
    for other in others(|value| vec![append(2, value)], &first) {
        let names = [call(&first), call(&other)];
        let mut cluster = Cluster::<PaxosCommit>::new(3);
        cluster.call(1, 3, 1, &first);
        cluster.call(3, 3, 1, &other);
        cluster.deliver_kind("Prepare");
        settle(&mut cluster, &names);
        let kept = |cluster: &Cluster<PaxosCommit>, id| {
            let ballots = &cluster.node(id).persistent().ballots;
            names.map(|name| ballots.get(&name).is_some_and(|ballots| ballots.is_over))
        };
        assert!(cluster.ids().all(|id| kept(&cluster, id) == [true; 2]));
        let answer = cluster.responses_to(3, 1)[0].clone();
        cluster.answers.clear();
        cluster.call(2, 3, 1, &first);
        settle(&mut cluster, &names);
        assert_eq!(cluster.responses_to(3, 1), [&answer]);
        cluster.call_and_deliver(2, 3, 2, &[append(1, 1)]);
        assert!(cluster.ids().all(|id| kept(&cluster, id) == [false; 2]));
    }
}

/// A client reuses an old call number, for which two acceptors have dropped their state. They cannot tell the
/// new transaction from a finished one. Its prepared participant tells them that it is unfinished, so it
/// terminates like any other.
#[test]
fn an_earlier_number_is_not_left_in_doubt() {
    let other = [append(2, 9)];
    let mut cluster = committed_without_n3(&[append(0, 7)]);
    cluster.call(1, 3, 2, &[append(1, 8)]);
    cluster.deliver_if(|envelope| envelope.to != n(3));
    cluster.drop_if(|_| true);
    cluster.call_and_deliver(3, 3, 1, &other);
    assert!(cluster.is_prepared(3, call(&other)) && cluster.responses_to(3, 2).len() == 1);
    settle(&mut cluster, &[call(&other)]);
    assert_eq!(cluster.node(3).branches().past(call(&other)), Past::Closed(Close::Committed));
    assert!(!cluster.is_armed(3, "Lead", call(&other)), "and nobody leads it for ever");
    assert_eq!((cluster.list(0), cluster.list(1), cluster.list(2)), (vec![7], vec![8], vec![9]));
}

/// Transaction ids go over the network, so they are the same on every machine. They depend only on the
/// operations and their order, and a digest is never mistaken for a life.
#[test]
fn a_name_says_what_was_asked() {
    let run = |ops: &[MicroOp]| Run::asking(&Transaction(ops.to_vec()));
    assert_eq!(run(&[append(0, 7), read(1)]), serde_json::from_str("3534070321").expect("a number"));
    let different = [
        vec![],
        vec![read(0)],
        vec![read(1)],
        vec![append(0, 0)],
        vec![append(0, 1)],
        vec![append(1, 0)],
        vec![append(0, -1)],
        vec![append(0, i64::MIN)],
        vec![read(0), read(0)],
        vec![read(0), append(0, 0)],
        vec![append(0, 0), read(0)],
    ];
    let names: std::collections::BTreeSet<_> = different.iter().map(|ops| run(ops)).collect();
    assert_eq!(names.len(), different.len());
    assert!(names.iter().all(|run| run.life().is_none() && *run > Run::in_life(u32::MAX)));
    assert_eq!(size_of::<TxnId>(), 16);
    assert_eq!(call(&different[0]).to_string(), "c3.1");
    assert_eq!(TxnId { run: Run::in_life(3), ..call(&[]) }.to_string(), "c3.1/3");
}

/// What may happen to a cluster that is asked for several things under one number.
#[derive(Clone, Debug)]
enum Action {
    Ask { via: u32, number: u64, command_index: usize },
    Deliver(usize),
    Lose(usize),
    Fire { id: u32, timer: &'static str, number: u64, command_index: usize },
    Crash(u32),
}

fn actions() -> impl Strategy<Value = Vec<Action>> {
    let action = prop_oneof![
        3 => (1u32..4, 1u64..4, 0usize..3).prop_map(|(via, number, command_index)| Action::Ask { via, number, command_index }),
        30 => (0usize..12).prop_map(Action::Deliver),
        3 => (0usize..12).prop_map(Action::Lose),
        9 => (1u32..4, select(vec!["Doubt", "Lead", "Resend"]), 1u64..4, 0usize..3)
            .prop_map(|(id, timer, number, command_index)| Action::Fire { id, timer, number, command_index }),
        1 => (1u32..4).prop_map(Action::Crash),
    ];
    vec(action, 0..120)
}

/// Each command appends a value of its own, and under each number another.
fn commands() -> impl Strategy<Value = [Vec<MicroOp>; 3]> {
    let keys = || vec(0u64..6, 1..4);
    (keys(), keys(), keys()).prop_map(|(a, b, c)| {
        let of = |keys: Vec<u64>, value| keys.into_iter().map(|key| append(key, value)).collect();
        [of(a, 10), of(b, 20), of(c, 30)]
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    /// Each is all or nothing and takes effect at most once, whatever is lost, repeated and late, in whatever
    /// order its client uses numbers, and no participant stays in doubt.
    #[test]
    #[ignore = "slow"]
    fn each_is_all_or_nothing(commands in commands(), actions in actions()) {
        let ops_of = |number: u64, command_index: usize| {
            let of = |op: &MicroOp| match op {
                MicroOp::Append { key, value } => append(key.0, value + number as i64),
                MicroOp::Read { .. } => *op,
            };
            commands[command_index].iter().map(of).collect::<Vec<_>>()
        };
        let all = || (1..=3).flat_map(|number| (0..3).map(move |command_index| (number, command_index)));
        let name = |number, command_index| asked(3, number, &ops_of(number, command_index));

        let mut cluster = Cluster::<PaxosCommit>::new(3);
        for action in actions {
            match action {
                Action::Ask { via, number, command_index } => cluster.call(via, 3, number, &ops_of(number, command_index)),
                Action::Deliver(nth) if nth < cluster.network.len() => {
                    let sent = cluster.network.remove(nth);
                    cluster.hand(sent.from.0, sent.to.0, sent.message);
                }
                Action::Lose(nth) if nth < cluster.network.len() => drop(cluster.network.remove(nth)),
                Action::Fire { id, timer, number, command_index } if cluster.is_armed(id, timer, name(number, command_index)) => {
                    cluster.fire(id, timer, name(number, command_index));
                }
                Action::Crash(id) => {
                    cluster.reboot(id);
                }
                _ => {}
            }
        }
        settle(&mut cluster, &all().map(|(number, command_index)| name(number, command_index)).collect::<Vec<_>>());

        for (number, command_index) in all() {
            let count = |key, ops: &[MicroOp]| ops.iter().filter(|op| op.key() == Key(key)).count();
            let asked: Vec<usize> = (0..6).map(|key| count(key, &ops_of(number, command_index))).collect();
            let value = 10 * (command_index as i64 + 1) + number as i64;
            let took = |key| cluster.list(key).iter().filter(|element| **element == value).count();
            let took: Vec<usize> = (0..6).map(took).collect();
            prop_assert!(took == asked || took == [0; 6], "{took:?} of {asked:?}");
        }
    }
}
