//! Bad input is refused, or ignored with an event, and does no harm. Cases that `paper_single`, `paper_multi`
//! and `paper_reconfiguration` test are not repeated here.
use std::panic::{AssertUnwindSafe, catch_unwind};

use insta::assert_snapshot;
use proptest::prelude::*;
use synod_kv::Store;
use synod_paxos::{
    Ballot, QuorumSizes,
    multi::{self, MultiPaxos, MultiPaxosEvent, Promise, Slot, Vote},
    single::{self, Paxos, PaxosEvent},
};
use synod_protocol::{Answer, ClientId, Effects, Node, NodeId, Shared, Time};

use crate::servers::{
    DONE, MultiMessage, SingleMessage, accept, ask, b, campaign, found, get, n, put, settle, synod,
    with_leader,
};

/// A call that is retried with another value still proposes its first one.
#[test]
fn a_proposal_that_changes_its_mind_is_noted() {
    let mut synod = synod(3);
    let call = synod.call(1, 1, 1, 7);
    synod.call(1, 1, 1, 8);
    let noted = PaxosEvent::SawCallAgain { client: ClientId(1), number: 1 };
    assert_eq!(synod.events().pop(), Some((1, noted)));
    synod.deliver();
    assert_eq!(synod.answers_to(call), [&Answer::Done(7)], "once, and 8 was never proposed");
    synod.call(1, 1, 1, 8);
    assert_eq!(synod.answers_to(call), [&Answer::Done(7); 2]);
}

/// A call that is retried with another command keeps its first command, both while it waits and afterwards.
#[test]
fn a_call_that_changes_its_mind_is_noted() {
    let mut replicas = with_leader(3);
    let saw = |number| Some((1, MultiPaxosEvent::SawCallAgain { client: ClientId(1), number }));

    // Four other calls fill the leader's pipeline. So call 1 is retried while it waits for a slot, and call 2
    // when it has one.
    for client in 2..6 {
        replicas.call(1, client, 1, put(client.into(), 1));
    }
    for number in [1, 2] {
        let call = replicas.call(1, 1, number, put(7, number as i64));
        for other in [put(7, 9), get(7), crate::servers::members(&[1, 2])] {
            replicas.call(1, 1, number, other);
            assert_eq!(replicas.events().pop(), saw(number));
        }
        replicas.deliver();
        assert_eq!(replicas.answers_to(call), [&Answer::Done(DONE)], "once");
        replicas.call(1, 1, number, put(7, 9));
        assert_eq!(replicas.events().pop(), saw(number));
        assert_eq!(replicas.answers_to(call), [&Answer::Done(DONE); 2], "what the first one came to");
        assert_eq!(replicas.node(1).chosen(), Slot(4 + number), "the call has one slot");
        assert_eq!(replicas.node(1).state_machine().get(7), Some(&synod_kv::Value::Number(number as i64)));
    }

    // The same holds for a read.
    let call = replicas.call(1, 1, 3, get(7));
    for other in [put(7, 9), get(8)] {
        replicas.call(1, 1, 3, other);
        assert_eq!(replicas.events().pop(), saw(3));
    }
    replicas.deliver();
    assert_eq!(replicas.answers_to(call), [&Answer::Done(found(2))]);

    // The highest call number has no successor.
    assert_eq!(ask(&mut replicas, 1, 1, u64::MAX, put(7, 5)), [Answer::Done(DONE)]);
    let before = replicas.call(1, 1, 4, put(7, 6));
    assert_eq!(replicas.events().pop(), saw(4));
    assert_eq!(replicas.answers_to(before).len(), 0, "its client has moved on");
}

/// No client requested a command that was altered in flight, although its client and call number are real.
/// The servers cannot detect that, but the invariant monitor can.
#[test]
#[should_panic(expected = "Validity")]
fn an_altered_command_is_seen() {
    let mut replicas = with_leader(3);
    replicas.call(1, 1, 1, put(7, 1));
    let altered = multi::Value::Command { client: ClientId(1), number: 1, command: Shared::new(put(7, 2)) };
    let accept = multi::Accept {
        ballot: b(9, 2),
        first: Slot(1),
        values: [altered].into(),
        chosen: Slot(0),
        round: 1,
    };
    replicas.hand(2, 3, MultiMessage::Accept(accept));
}

/// A server ignores all messages from unknown nodes, and those in its own name.
#[test]
fn strangers_are_ignored() {
    let mut replicas = with_leader(3);
    let mine = replicas.node(1).promised();

    let install = |ballot, replicas: &crate::servers::Replicas| {
        let schedule = replicas.node(1).schedule().clone();
        let image = replicas.node(1).replicated().image();
        let snapshot = multi::Snapshot { through: Slot(9), schedule, image };
        MultiMessage::Install { ballot, snapshot: snapshot.into() }
    };
    let messages_from = |from: u32, replicas: &crate::servers::Replicas| {
        let theirs = b(9, from);
        let accepted = multi::Accepted { ballot: mine, first: Slot(1), count: 1, round: 0, missing: None };
        [
            MultiMessage::Prepare { ballot: theirs, chosen: Slot(0) },
            MultiMessage::Promise(Promise { ballot: mine, votes: [].into(), snapshot: None }),
            accept(theirs, 1, 0, 0),
            MultiMessage::Accepted(accepted),
            MultiMessage::Nack { ballot: mine, promised: b(9, 2) },
            install(theirs, replicas),
        ]
    };

    for from in [0, 1, 4, u32::MAX] {
        for forged in messages_from(from, &replicas) {
            let before = replicas.node(1).clone();
            replicas.hand(from, 1, forged.clone());
            assert_eq!(replicas.node(1), &before, "n{from}: {forged:?}");
            assert_eq!(
                replicas.events().pop(),
                Some((1, MultiPaxosEvent::IgnoredNonsense { from: n(from) }))
            );
        }
    }
}

/// A promise with votes in impossible slots is ignored.
#[test]
fn votes_outside_of_the_log_are_invalid() {
    let mut replicas = with_leader(3);
    settle(&mut replicas, 1);
    campaign(&mut replicas, 2);
    let ballot = b(2, 2);
    assert_eq!(replicas.node(2).promised(), ballot);
    for slot in [Slot(u64::MAX), Slot::LAST.next(), Slot(0)] {
        let vote = Vote { ballot: b(1, 1), value: multi::Value::NoOp };
        let promise = Promise { ballot, votes: [(slot, vote)].into(), snapshot: None };
        replicas.hand(3, 2, MultiMessage::Promise(promise));
        assert_eq!(replicas.events().pop(), Some((2, MultiPaxosEvent::IgnoredNonsense { from: n(3) })));
        assert!(!replicas.node(2).is_leader(), "{slot}");
    }
}

/// Neither kind of server starts with quorums that do not intersect, with members that are listed twice, or
/// with none; nor does one whose window has no slot (α of 0). With quorums that do not intersect, two values
/// could be chosen.
#[test]
fn a_server_does_not_start_with_a_configuration_that_makes_no_sense() {
    let quorums = |phase_1, phase_2| QuorumSizes { phase_1, phase_2 };
    let one = single::Config::new((1..=4).map(n));
    let mut messages = Vec::new();
    for config in [
        single::Config { quorums: quorums(2, 2), ..one.clone() },
        single::Config { quorums: quorums(0, 4), ..one.clone() },
        single::Config { members: vec![], ..one.clone() },
        single::Config { members: vec![n(1), n(1)], ..one.clone() },
        single::Config { members: vec![n(2), n(3)], quorums: quorums(2, 2), ..one.clone() },
    ] {
        messages.push(boot_panic::<Paxos<u32>>(&config).to_owned());
    }
    assert_snapshot!(messages.join("\n"), @"
    a phase-1 and a phase-2 quorum intersect: a phase-1 quorum of 2 and a phase-2 quorum of 2 among 4 need not share a member, and then two values could be chosen: their sizes must add up to more than 4
    a phase-1 and a phase-2 quorum intersect: a quorum of 0 is empty, or larger than the cluster
    a phase-1 and a phase-2 quorum intersect: a cluster needs at least one member
    a phase-1 and a phase-2 quorum intersect: a member is listed twice: each has one vote
    n1 must be a member of its own cluster
    ");

    let many = multi::Config::new((1..=4).map(n));
    let with_quorums =
        |phase_1, phase_2| multi::Config { quorums: quorums(phase_1, phase_2), ..many.clone() };
    many.validate().expect("majorities");
    with_quorums(4, 1).validate().expect("write to one, ask all");
    with_quorums(1, 4).validate().expect("write to all, ask one");

    let timeout = &many.election_timeout;
    let mut panics = Vec::new();
    for config in [
        with_quorums(2, 2),
        with_quorums(1, 3),
        with_quorums(5, 1),
        with_quorums(4, 0),
        with_quorums(4, usize::MAX),
        multi::Config { election_timeout: timeout.end..timeout.end, ..many.clone() },
        multi::Config { heartbeat_interval: timeout.start, ..many.clone() },
        multi::Config { members: vec![], ..many.clone() },
        multi::Config { members: vec![n(1), n(1)], ..many.clone() },
        multi::Config { spares: vec![n(5), n(5)], ..many.clone() },
        multi::Config { window: 0, ..many.clone() },
        multi::Config { max_slots_per_message: 0, ..many.clone() },
        multi::Config { snapshot_every: 0, ..many.clone() },
    ] {
        let error = config.validate().expect_err("it cannot work").to_string();
        let message = boot_panic::<MultiPaxos<Store>>(&config);
        assert!(message.contains(&error), "{error}; {message}");
        panics.push(message.to_owned());
    }
    assert_snapshot!(panics.join("\n"), @"
    a phase-1 and a phase-2 quorum intersect: a phase-1 quorum of 2 and a phase-2 quorum of 2 among 4 need not share a member, and then two values could be chosen: their sizes must add up to more than 4
    a phase-1 and a phase-2 quorum intersect: a phase-1 quorum of 1 and a phase-2 quorum of 3 among 4 need not share a member, and then two values could be chosen: their sizes must add up to more than 4
    a phase-1 and a phase-2 quorum intersect: a quorum of 5 is empty, or larger than the cluster
    a phase-1 and a phase-2 quorum intersect: a quorum of 0 is empty, or larger than the cluster
    a phase-1 and a phase-2 quorum intersect: a quorum of 18446744073709551615 is empty, or larger than the cluster
    a phase-1 and a phase-2 quorum intersect: election_timeout must be a non-empty range, or proposers may duel forever
    a phase-1 and a phase-2 quorum intersect: heartbeat_interval must be shorter than the shortest election timeout
    a phase-1 and a phase-2 quorum intersect: a cluster needs at least one member
    a phase-1 and a phase-2 quorum intersect: a member is listed twice: each has one vote
    a phase-1 and a phase-2 quorum intersect: a spare is listed twice, or is a member already
    a phase-1 and a phase-2 quorum intersect: window, max_slots_per_message and max_runs_in_flight must be at least 1
    a phase-1 and a phase-2 quorum intersect: window, max_slots_per_message and max_runs_in_flight must be at least 1
    a phase-1 and a phase-2 quorum intersect: snapshot_every must be at least 1
    ");
}

/// Boots server 1, and returns its panic message.
fn boot_panic<N: Node>(config: &N::Config) -> String {
    let boot = || {
        let _: N = Effects::default().boot(Time::ZERO, NodeId(1), config, N::Durable::default());
    };
    let panic = catch_unwind(AssertUnwindSafe(boot)).expect_err("it starts");
    panic.downcast_ref::<String>().cloned().unwrap_or_default()
}

proptest! {
    /// The largest window, and the largest message, overflow nothing.
    #[test]
    fn knobs_at_the_end_of_all_numbers(window in 1..3usize, max in 1..3usize, runs in 1..3usize) {
        let huge = |size: usize| if size == 2 { usize::MAX } else { size };
        let config = multi::Config {
            window: huge(window),
            max_slots_per_message: huge(max),
            max_runs_in_flight: huge(runs),
            snapshot_every: huge(window),
            kept_behind_snapshot: huge(max),
            ..multi::Config::new((1..=3).map(n))
        };
        let mut replicas = crate::servers::with_leader_of(config);
        prop_assert_eq!(ask(&mut replicas, 1, 1, 1, put(7, 1)), [Answer::Done(DONE)]);
    }
}

/// In single-decree Paxos, no ballot overrules one of the last round, and acceptors vote in it as in any
/// other.
#[test]
fn the_last_ballot_decides() {
    let last = Ballot { round: u64::MAX, proposer: n(2) };
    let mut synod = synod(3);
    synod.call(1, 1, 1, 7);
    synod.hand(2, 1, SingleMessage::Accept { ballot: last, value: 7 });
    synod.hand(2, 3, SingleMessage::Accept { ballot: last, value: 7 });
    synod.hand(3, 1, SingleMessage::Accepted { ballot: last, value: 7 });
    assert_eq!(synod.node(1).chosen().map(|vote| vote.value), Some(7));
    // Another value in the same ballot is nonsense, and so is a promise of the ballot after the last.
    synod.hand(2, 1, SingleMessage::Accept { ballot: last, value: 8 });
    assert_eq!(synod.events().pop(), Some((1, PaxosEvent::IgnoredNonsense { from: n(2) })));
    synod.hand(3, 1, SingleMessage::Prepare { ballot: Ballot { round: u64::MAX, proposer: n(3) } });
    assert_eq!(synod.node(1).promised(), Ballot { round: u64::MAX, proposer: n(3) }, "the later name");
}
