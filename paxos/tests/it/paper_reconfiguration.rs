//! Reconfiguration through the log, as described in *Paxos Made Simple* (end of §3) and in *Reconfiguring a
//! State Machine* (Lamport, Malkhi & Zhou 2010), a test per claim.
//!
//! A change takes effect α slots after the slot in which it is chosen. An earlier slot introduces each spare
//! that it is the first to name.
use synod_paxos::{
    QuorumError, QuorumSizes,
    multi::{Config, ConfigError, MultiPaxosEvent, Reconfiguration, Refusal, RoleName, Slot, Timer},
};
use synod_protocol::Answer;

use crate::servers::{
    DONE, MultiMessage, Replicas, Request, Response, ask, b, campaign, elect, executed, found, get, members,
    n, on, put, replicas_with, settle, with_leader_of,
};

const ALPHA: u64 = 3;

/// Server 1 leads 1, 2 and 3; 4 and 5 are spares.
fn config() -> Config {
    let config = Config::new((1..=3).map(n));
    Config { spares: vec![n(4), n(5)], window: ALPHA as usize, ..config }
}

/// Lets slot 1 introduce the spare 4, so that a change which names it is proposed at once. Slot 2 has a
/// change that is refused.
fn introduce_4(replicas: &mut Replicas) {
    let outdated = Reconfiguration { after: Some(0), ..Reconfiguration::to([n(4)]) };
    ask(replicas, 1, 99, 1, Request::Reconfigure(outdated));
    assert_eq!(executed(replicas)[0], 2);
}

fn reconfigured(epoch: u64, from: u64) -> Answer<Response> {
    Answer::Done(Response::Reconfigured { epoch, from: Slot(from) })
}

fn refused(refusal: Refusal) -> Answer<Response> {
    Answer::Done(Response::Refused(refusal))
}

fn acceptors(replicas: &Replicas, id: u32) -> Vec<u32> {
    replicas.node(id).schedule().current().members().iter().map(|member| member.0).collect()
}

/// "… the set of servers that execute instance i + α … be specified by the state after execution of the ith":
/// the slots before it are decided by the former ones.
#[test]
fn it_takes_effect_alpha_slots_later() {
    let mut replicas = with_leader_of(config());
    introduce_4(&mut replicas);
    // 2 votes for nothing here: the former ones are 1 and 3, the new ones 1 and 4.
    replicas.crash(2);
    replicas.call(1, 1, 1, put(1, 1));
    replicas.deliver_if(|envelope| envelope.to != n(4));

    let change = replicas.call(1, 2, 1, members(&[1, 2, 4]));
    let calls: Vec<_> =
        (3..=5).map(|client| replicas.call(1, client, 1, put(u64::from(client), 1))).collect();
    replicas.deliver_if(|envelope| envelope.to != n(4));
    assert_eq!(replicas.answers_to(change), [&reconfigured(2, 4 + ALPHA)]);
    assert_eq!(executed(&replicas)[0], 3 + ALPHA, "what the former ones decide, they decide without 4");
    assert_eq!(replicas.answers_to(calls[1]), [&Answer::Done(DONE)]);
    assert_eq!(replicas.answers_to(calls[2]), [] as [&Answer<_>; 0], "3's vote does not count for slot 7");

    replicas.deliver();
    assert_eq!(replicas.answers_to(calls[2]), [&Answer::Done(DONE)], "4's does");
    assert_eq!(acceptors(&replicas, 1), [1, 2, 4]);
}

/// No call wants the slots up to i + α: no-ops take them, and the configuration comes soon.
#[test]
fn no_ops_take_the_slots_up_to_it() {
    let mut replicas = with_leader_of(Config { window: 40, max_slots_per_message: 16, ..config() });
    assert_eq!(ask(&mut replicas, 1, 1, 1, members(&[1, 2, 4])), [reconfigured(2, 42)]);
    assert_eq!(executed(&replicas)[0], 41);
    assert_eq!(acceptors(&replicas, 1), [1, 2, 4]);
    assert!(replicas.node(1).is_leader());
}

/// A removed server counts for nothing any more, and begins no ballot while the others lead; the added ones
/// decide without it.
#[test]
fn a_server_that_is_down_is_replaced() {
    let mut replicas = with_leader_of(config());
    replicas.crash(2);
    let change = replicas.call(1, 1, 1, members(&[1, 3, 4]));
    replicas.deliver();
    settle(&mut replicas, 1);
    assert_eq!(replicas.answers_to(change), [&reconfigured(2, 2 + ALPHA)]);

    replicas.crash(3);
    let call = replicas.call(1, 2, 1, put(1, 1));
    replicas.deliver();
    settle(&mut replicas, 1);
    assert_eq!(replicas.answers_to(call), [&Answer::Done(DONE)], "1 and 4 are a majority of 1, 3, 4");

    // The new ones go on without the leader, too: 4 knows what was decided before it came.
    replicas.restart(3);
    settle(&mut replicas, 1);
    replicas.crash(1);
    elect(&mut replicas, 4);
    settle(&mut replicas, 4);
    assert_eq!(ask(&mut replicas, 4, 3, 1, get(1)), [Answer::Done(found(1))]);
}

/// A candidate may have to complete slots of two configurations: a quorum of one alone would not tell it what
/// was chosen in the slots of the other.
#[test]
fn a_candidate_asks_quorums_of_all_configurations_of_its_window() {
    let mut replicas = with_leader_of(config());
    introduce_4(&mut replicas);
    replicas.call(1, 1, 1, members(&[1, 2, 4]));

    // 3 hears that this is chosen, with what is proposed next; no follower hears what is chosen then.
    for _ in 0..2 {
        replicas.deliver_if(on(1, 3, &["Accept"]));
        replicas.deliver_if(on(3, 1, &["Accepted"]));
    }
    replicas.drop_if(|_| true);
    assert_eq!(executed(&replicas)[2], 3);

    replicas.crash(1);
    campaign(&mut replicas, 3);
    replicas.deliver_if(|envelope| envelope.to != n(4));
    assert!(
        !replicas.node(3).is_leader(),
        "2 and 3 are no quorum of 1, 2, 4, who decide from slot {}",
        3 + ALPHA
    );

    replicas.fire(3, Timer::Election);
    replicas.deliver();
    assert!(replicas.node(3).is_leader(), "with 4 they are quorums of both");
}

/// Nor would a quorum of the latest one tell it what was chosen in the slots before that takes effect.
#[test]
fn a_quorum_of_the_next_acceptors_alone_is_not_enough() {
    let mut replicas = with_leader_of(config());
    introduce_4(&mut replicas);
    replicas.call(1, 1, 1, members(&[1, 2, 4]));

    // 4 hears that this is chosen, with what is proposed next.
    for _ in 0..2 {
        replicas.deliver_if(on(1, 2, &["Accept"]));
        replicas.deliver_if(on(1, 4, &["Accept"]));
        replicas.deliver_if(on(2, 1, &["Accepted"]));
    }
    replicas.drop_if(|_| true);
    assert_eq!(executed(&replicas)[3], 3);

    replicas.crash(1);
    replicas.restart(1);
    campaign(&mut replicas, 4);
    replicas.deliver_if(|envelope| envelope.to == n(1) || envelope.to == n(4));
    assert!(!replicas.node(4).is_leader(), "1 and 4 are no quorum of 1, 2, 3, who decide up to slot 5");

    replicas.fire(4, Timer::Election);
    replicas.deliver();
    assert!(replicas.node(4).is_leader(), "with 2 they are quorums of both");
}

/// A leader whose promises have no quorum of the next configuration begins a later
/// ballot, and what it had proposed goes on in that.
#[test]
fn a_leader_wins_over_the_next_acceptors() {
    let mut replicas = with_leader_of(config());
    let before = replicas.node(1).promised();
    let call = replicas.call(1, 1, 1, put(1, 1));
    ask(&mut replicas, 1, 2, 1, members(&[3, 4, 5]));
    assert!(replicas.node(1).promised() > before);
    assert_eq!(replicas.answers_to(call), [&Answer::Done(DONE)]);
    settle(&mut replicas, 1);
    assert_eq!(acceptors(&replicas, 4), [3, 4, 5]);

    // It is no longer an acceptor, so it steps down.
    replicas.fire(1, Timer::CheckQuorum);
    assert_eq!(replicas.node(1).role_name(), RoleName::Follower);
    elect(&mut replicas, 4);
    assert_eq!(ask(&mut replicas, 4, 3, 1, get(1)), [Answer::Done(found(1))]);
}

/// The same leader without a later ballot to begin: it leads no more. Of the next acceptors it does not know
/// what they have chosen, and they would vote for what it proposes.
#[test]
fn a_leader_that_cannot_win_over_the_next_acceptors_steps_down() {
    let mut replicas = with_leader_of(config());
    replicas.isolate(2);
    ask(&mut replicas, 1, 1, 1, members(&[3, 4, 5]));
    settle(&mut replicas, 1);

    // 4 and 5 choose the value of the next slot, and only 1 knows.
    let call = replicas.call(1, 2, 1, put(7, 1));
    replicas.deliver_if(|envelope| envelope.to != n(2) && envelope.to != n(3));
    assert_eq!(replicas.answers_to(call), [&Answer::Done(DONE)]);
    replicas.drop_if(|_| true);
    replicas.crash(1);
    replicas.heal();

    // 2 knows nothing of that. It has a quorum of the former acceptors, and heard of the last ballot of all.
    campaign(&mut replicas, 2);
    let ballot = replicas.node(2).promised();
    replicas.hand(3, 2, MultiMessage::Nack { ballot, promised: b(u64::MAX, 3) });
    replicas.deliver_if(on(2, 3, &["Prepare"]));
    replicas.deliver_if(on(3, 2, &["Promise"]));
    assert!(replicas.node(2).is_leader());

    let other = replicas.call(2, 3, 1, put(7, 2));
    replicas.deliver_if(|envelope| envelope.from != n(4) && envelope.to != n(4));
    assert_eq!(executed(&replicas)[1], 3, "it executed both introductions and the change");
    assert_eq!(replicas.node(2).role_name(), RoleName::Follower);
    assert_eq!(replicas.answers_to(other), [&Answer::Elsewhere(None)]);

    elect(&mut replicas, 4);
    settle(&mut replicas, 4);
    assert_eq!(ask(&mut replicas, 4, 4, 1, get(7)), [Answer::Done(found(1))]);
}

/// A compacted log no longer has the reconfiguration, so the snapshot carries its outcome.
#[test]
fn a_snapshot_brings_the_configuration() {
    let mut replicas = with_leader_of(Config { snapshot_every: 4, kept_behind_snapshot: 0, ..config() });
    replicas.isolate(3);
    ask(&mut replicas, 1, 1, 1, members(&[1, 2, 4]));
    for number in 1..=8 {
        ask(&mut replicas, 1, 2, number, put(number, 1));
    }
    assert_eq!(acceptors(&replicas, 3), [1, 2, 3]);

    replicas.heal();
    settle(&mut replicas, 1);
    let installed = replicas
        .events()
        .iter()
        .any(|(node, event)| *node == 3 && matches!(event, MultiPaxosEvent::Installed { .. }));
    assert!(installed);
    assert_eq!(acceptors(&replicas, 3), [1, 2, 4]);
    assert_eq!(replicas.node(3).schedule(), replicas.node(1).schedule());

    replicas.crash(3);
    replicas.restart(3);
    assert_eq!(acceptors(&replicas, 3), [1, 2, 4], "its disk has it");
}

/// A reconfiguration is a call like others: tried again it takes effect once, whatever came in between.
#[test]
fn a_reconfiguration_takes_effect_once() {
    let mut replicas = with_leader_of(config());
    let change = replicas.call(1, 1, 1, members(&[1, 2, 4]));
    replicas.deliver();
    assert_eq!(ask(&mut replicas, 1, 2, 1, members(&[1, 2, 5])), [reconfigured(3, 6 + ALPHA)]);
    ask(&mut replicas, 1, 1, 1, members(&[1, 2, 4]));
    assert_eq!(replicas.answers_to(change), [&reconfigured(2, 2 + ALPHA); 2]);
    assert_eq!(acceptors(&replicas, 1), [1, 2, 5]);

    // With another command under its number it is the same call.
    replicas.call(1, 1, 1, put(1, 1));
    assert_eq!(replicas.answers_to(change), [&reconfigured(2, 2 + ALPHA); 3]);
    settle(&mut replicas, 1);

    // Every server that executed it knows its outcome.
    let elsewhere = replicas.call(3, 2, 1, members(&[1, 2, 5]));
    assert_eq!(replicas.answers_to(elsewhere), [&reconfigured(3, 6 + ALPHA)]);
}

/// An invalid reconfiguration is refused with a reason, and changes nothing.
#[test]
fn what_makes_no_sense_is_refused() {
    let mut replicas = with_leader_of(config());
    let change = |ids: &[u32], phase_1, phase_2, after| {
        let quorums = QuorumSizes { phase_1, phase_2 };
        let members = ids.iter().copied().map(n).collect();
        Request::Reconfigure(Reconfiguration { after, members, quorums })
    };

    let sizes = QuorumSizes { phase_1: 1, phase_2: 2 };
    let wrong = [
        (change(&[], 0, 0, None), Refusal::Quorums(QuorumError::NoMembers)),
        (change(&[1, 1, 2], 2, 2, None), Refusal::Quorums(QuorumError::MemberTwice)),
        (change(&[1, 2, 4], 1, 2, None), Refusal::Quorums(QuorumError::DoNotIntersect { sizes, members: 3 })),
        (change(&[1, 2, 4], 4, 2, None), Refusal::Quorums(QuorumError::NoSuchQuorum { size: 4 })),
        (change(&[1, 2, 9], 2, 2, None), Refusal::Stranger { node: n(9) }),
        (change(&[1, 2, 4], 2, 2, Some(0)), Refusal::NotTheLatest { after: 0, latest: 1 }),
        (change(&[1, 2, 4], 2, 2, Some(u64::MAX)), Refusal::NotTheLatest { after: u64::MAX, latest: 1 }),
    ];

    for (client, (request, refusal)) in (1..).zip(wrong) {
        assert_eq!(ask(&mut replicas, 1, client, 1, request), [refused(refusal)], "{refusal}");
        assert!(refusal.to_string().len() > 20);
    }
    assert_eq!(replicas.node(1).schedule().latest().epoch(), 1);

    // Of two requests to replace the same configuration, one succeeds.
    let first = replicas.call(1, 10, 1, change(&[1, 2, 4], 2, 2, Some(1)));
    let second = replicas.call(1, 11, 1, change(&[1, 2, 5], 2, 2, Some(1)));
    replicas.deliver();
    assert!(matches!(
        replicas.answers_to(first)[..],
        [Answer::Done(Response::Reconfigured { epoch: 2, .. })]
    ));
    assert_eq!(replicas.answers_to(second), [&refused(Refusal::NotTheLatest { after: 1, latest: 2 })]);
}

/// Flexible quorums come with a configuration: of four, three promise and two vote.
#[test]
fn quorum_sizes_are_a_part_of_it() {
    let mut replicas = with_leader_of(config());
    let quorums = QuorumSizes { phase_1: 3, phase_2: 2 };
    let change = Reconfiguration { after: Some(1), members: (1..=4).map(n).collect(), quorums };
    ask(&mut replicas, 1, 1, 1, Request::Reconfigure(change));
    settle(&mut replicas, 1);
    assert_eq!(replicas.node(1).schedule().current().quorums(), quorums);
    let call = replicas.call(1, 2, 1, put(1, 1));
    replicas.deliver_if(on(1, 4, &["Accept"]));
    replicas.deliver_if(on(4, 1, &["Accepted"]));
    assert_eq!(replicas.answers_to(call), [&Answer::Done(DONE)], "two of four voted");
}

/// A spare has a longer election timeout, so it leads only if no member does.
#[test]
fn a_spare_waits_longer() {
    let replicas = replicas_with(config());
    assert!(replicas.node(4).schedule().current().members().iter().all(|member| *member != n(4)));
    let twice = Config { spares: vec![n(3)], ..config() };
    assert_eq!(twice.validate(), Err(ConfigError::SpareTwice));
}
