//! Large values: bounded messages, a window for each follower, no needless copies, and keep-alives.
use synod_kv::{Command, Value};
use synod_paxos::multi::{MultiPaxosMessage, Timer};
use synod_protocol::{Answer, Caller, ClientId, Durable, Effect, Message, Node, weight};

use crate::servers::{Replicas, b, campaign, elect, executed, n, settle, with_leader};

/// Clients ask n1 to write this many values of 1 MB.
fn write_megabytes(replicas: &mut Replicas, count: u32) {
    for client in 1..=count {
        let value = Value::Text("x".repeat(1_000_000));
        replicas.call(1, client, 1, Command::Put { key: client.into(), value }.into());
    }
}

/// Returns the number of values in each proposal that is on its way to n3.
fn proposals_to_n3(replicas: &Replicas) -> Vec<usize> {
    let mut counts = Vec::new();
    for envelope in replicas.network.iter().filter(|envelope| envelope.to == n(3)) {
        if let MultiPaxosMessage::Accept(accept) = &envelope.message
            && !accept.values.is_empty()
        {
            counts.push(accept.values.len());
        }
    }
    counts
}

#[test]
fn a_slow_follower_gets_a_window_of_single_values_and_the_rest_later() {
    let mut replicas = with_leader(3);
    write_megabytes(&mut replicas, 8);
    for _ in 0..4 {
        replicas.deliver_if(|envelope| envelope.to != n(3));
        replicas.fire(1, Timer::Heartbeat);
    }
    assert_eq!(proposals_to_n3(&replicas), [1; 5]);

    settle(&mut replicas, 1);
    assert_eq!(executed(&replicas), [8; 3]);
}

#[test]
fn a_long_proposal_is_sent_again_only_when_a_later_round_is_answered() {
    let mut replicas = with_leader(3);
    replicas.isolate(2);
    write_megabytes(&mut replicas, 1);
    replicas.drop_if(|_| true);
    for _ in 0..4 {
        replicas.fire(1, Timer::Heartbeat);
    }
    assert_eq!(proposals_to_n3(&replicas), [0; 0]);

    replicas.deliver();
    replicas.fire(1, Timer::Heartbeat);
    assert_eq!(proposals_to_n3(&replicas), [1]);
}

#[test]
fn a_keep_alive_comes_directly_before_a_long_proposal_or_promise() {
    let mut replicas = with_leader(3);
    write_megabytes(&mut replicas, 1);
    assert_eq!(replicas.kinds_on_the_way()[..2], [(1, 2, "Ping"), (1, 2, "Accept")]);

    replicas.deliver_link(1, 2);
    replicas.drop_if(|_| true);
    campaign(&mut replicas, 3);
    replicas.deliver_link(3, 2);
    replicas.drop_if(|envelope| envelope.from != n(2));
    assert_eq!(replicas.kinds_on_the_way(), [(2, 3, "Pong"), (2, 3, "Promise")]);
}

/// The promise for the present ballot is queued behind that one.
#[test]
fn a_candidate_waits_while_the_promise_for_its_earlier_ballot_arrives() {
    let mut replicas = with_leader(3);
    campaign(&mut replicas, 3);
    campaign(&mut replicas, 3);
    replicas.drop_if(|_| true);

    replicas.hand(2, 3, MultiPaxosMessage::Pong { ballot: b(2, 3) });
    let effects = &replicas.told.last().expect("n3 has taken a step").effects;
    assert!(effects.iter().any(|effect| matches!(effect, Effect::SetTimer(Timer::Election, _))));
    assert!(replicas.network.iter().any(|envelope| envelope.message.kind() == "Prepare"));
}

#[test]
fn a_candidate_that_lags_far_behind_is_elected_only_as_a_last_resort() {
    let mut replicas = with_leader(3);
    replicas.isolate(3);
    write_megabytes(&mut replicas, 3);
    settle(&mut replicas, 1);
    replicas.heal();
    replicas.crash(1);

    elect(&mut replicas, 3);
    assert!(!replicas.node(3).is_leader());

    // All messages of n2 are lost, so its own ballots fail.
    for _ in 0..3 {
        campaign(&mut replicas, 2);
        replicas.drop_if(|_| true);
    }
    elect(&mut replicas, 3);
    elect(&mut replicas, 3);
    assert!(replicas.node(3).is_leader());
}

#[test]
fn a_leader_without_answers_queues_sixteen_mebibytes() {
    let mut replicas = with_leader(3);
    write_megabytes(&mut replicas, 24);
    let is_refused = |client| {
        let caller = Caller { client: ClientId(client), number: 1, via: n(1) };
        replicas.answers_to(caller) == [&Answer::Elsewhere(None)]
    };
    // Four runs of one value are proposed, and do not count.
    assert_eq!((1..=24).find(|client| is_refused(*client)), Some(22));
}

/// n3 was down while the others have compacted their logs.
fn with_snapshot() -> Replicas {
    let mut replicas = with_leader(3);
    replicas.isolate(3);
    for _ in 0..2 {
        write_megabytes(&mut replicas, 20);
        settle(&mut replicas, 1);
    }
    replicas.heal();
    replicas
}

#[test]
fn a_follower_that_has_begun_a_ballot_meanwhile_installs_the_snapshot() {
    let mut replicas = with_snapshot();
    replicas.fire(1, Timer::Heartbeat);
    replicas.deliver_if(|envelope| envelope.message.kind() != "Install");
    replicas.fire(3, Timer::LeaderContact);
    replicas.fire(3, Timer::Election);

    replicas.deliver_link(1, 3);
    assert!(replicas.kinds_on_the_way().contains(&(3, 1, "Nack")));
    assert_eq!(executed(&replicas)[2], replicas.node(1).view().snapshot.0);
}

#[test]
fn no_record_of_a_checkpoint_has_much_more_than_a_megabyte() {
    let replicas = with_snapshot();
    let (mut rebuilt, records) = replicas.disk(1).split().expect("it is large");
    assert!(weight(&rebuilt) < 10_000);
    for record in &records {
        assert!(weight(record) < 2_100_000);
        rebuilt.apply(record);
    }
    assert!(rebuilt == *replicas.disk(1));
}
