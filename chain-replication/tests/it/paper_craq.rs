//! CRAQ, one test per claim of Terrace & Freedman 2009, and per bug that others had.
//!
//! An object is dirty at a server that has an unacknowledged write of it, and clean otherwise. Before a
//! server answers a read, the master confirms its epoch.
use synod_chain_replication::{ChainEvent, Config, Reads, Timer};
use synod_kv::operation;
use synod_linearizability::{History, Options, Verdict, check};
use synod_protocol::{Answer, ClientId, Message, Time};

use crate::cluster::{Cluster, config, done, found, get, put};

/// "If the latest known version of the requested object is clean, the node returns this value", wherever it
/// stands. (§2.3)
#[test]
fn clean_objects_are_read_anywhere() {
    let mut cluster = Cluster::craq(3);
    cluster.ask(1, 1, 1, put(7, 1));
    for via in 1..=3 {
        assert_eq!(cluster.ask(via, 2, u64::from(via), get(7)), [found(1)]);
    }
    let asked = |event: &ChainEvent| matches!(event, ChainEvent::AskedTail { .. });
    assert!(!cluster.events().iter().any(|(_, event)| asked(event)), "the tail was not asked");
}

/// "Otherwise, the node contacts the tail and asks for the tail's last committed version": what is under way
/// is not returned before it is answered. (§2.3)
#[test]
fn dirty_objects_are_read_by_the_tails_word() {
    let mut cluster = Cluster::craq(3);
    cluster.ask(1, 1, 1, put(7, 1));
    let write = cluster.call(1, 1, 2, put(7, 2));
    cluster.deliver_kind(1, 2, "Update");

    let early = cluster.call(2, 2, 1, get(7));
    cluster.deliver_if(|envelope| envelope.message.kind() != "Update");
    assert_eq!(cluster.responses_to(early), [found(1)], "2 is under way, and nobody was told so");

    cluster.deliver_kind(2, 3, "Update");
    assert_eq!(cluster.responses_to(write), [done()]);
    let late = cluster.call(2, 2, 2, get(7));
    cluster.deliver_if(|envelope| envelope.message.kind() != "Ack");
    assert_eq!(cluster.responses_to(late), [found(2)], "it was answered, whether n2 has heard of it or not");
}

/// Objects are dirty one by one.
#[test]
fn other_objects_stay_clean() {
    let mut cluster = Cluster::craq(3);
    cluster.ask(1, 1, 1, put(7, 1));
    cluster.call(1, 1, 2, put(8, 2));
    let read = cluster.call(1, 2, 1, get(7));
    cluster.deliver_if(|envelope| envelope.message.kind() != "Update");
    assert_eq!(cluster.responses_to(read), [found(1)]);
    assert!(!cluster.events().iter().any(|(_, event)| matches!(event, ChainEvent::AskedTail { .. })));
}

/// An object is dirty also if its write is not the oldest one that is unacknowledged.
#[test]
fn every_unacknowledged_write_makes_its_object_dirty() {
    let mut cluster = Cluster::craq(3);
    cluster.ask(1, 1, 1, put(7, 1));
    cluster.call(1, 2, 1, put(8, 2));
    let write = cluster.call(1, 1, 2, put(7, 2));
    cluster.deliver_if(|envelope| envelope.message.kind() != "Ack");
    assert_eq!(cluster.responses_to(write), [done()]);

    let read = cluster.call(2, 3, 1, get(7));
    cluster.deliver_if(|envelope| envelope.message.kind() != "Ack");
    assert_eq!(cluster.responses_to(read), [found(2)]);
}

/// A copy of the tail's reply to an earlier query names a version that has been overwritten since.
#[test]
fn a_late_version_answers_no_later_read() {
    let mut cluster = Cluster::craq(3);
    cluster.ask(1, 1, 1, put(7, 1));
    let write = cluster.call(1, 1, 2, put(7, 2));
    cluster.deliver_kind(1, 2, "Update");

    cluster.call(2, 2, 1, get(7));
    cluster.deliver_if(|envelope| !matches!(envelope.message.kind(), "Update" | "Version"));
    let late = cluster.network.iter().find(|envelope| envelope.message.kind() == "Version").cloned();
    cluster.deliver_if(|envelope| envelope.message.kind() != "Ack");
    assert_eq!(cluster.responses_to(write), [done()]);

    let read = cluster.call(2, 3, 1, get(7));
    cluster.deliver_if(|envelope| matches!(envelope.message.kind(), "Confirm" | "Confirmed"));
    cluster.network.push(late.expect("the tail has replied"));
    cluster.deliver_kind(3, 2, "Version");
    cluster.deliver();
    assert_eq!(cluster.responses_to(read), [found(2)]);
}

/// The tail's reply is about the time of the question: one for an earlier read does not answer a later one,
/// and reads do not go back in time from server to server.
#[test]
fn reads_do_not_go_back_in_time() {
    let mut cluster = Cluster::craq(3);
    cluster.ask(1, 1, 1, put(7, 1));
    cluster.call(1, 1, 2, put(7, 2));
    cluster.deliver_kind(1, 2, "Update");

    let first = cluster.call(1, 2, 1, get(7));
    // The tail answers this question with version 1, and its reply is late.
    cluster.deliver_kind(1, 4, "Confirm");
    cluster.deliver_kind(4, 1, "Confirmed");
    cluster.deliver_kind(1, 3, "VersionQuery");

    cluster.deliver_kind(2, 3, "Update");
    let at_the_tail = cluster.call(3, 3, 1, get(7));
    cluster.deliver_if(|envelope| matches!(envelope.message.kind(), "Confirm" | "Confirmed"));
    assert_eq!(cluster.responses_to(at_the_tail), [found(2)]);

    let second = cluster.call(1, 4, 1, get(7));
    cluster.deliver_if(|envelope| envelope.message.kind() != "Ack");
    assert_eq!(cluster.responses_to(first), [found(1)], "it was asked before 2 was answered");
    assert_eq!(cluster.responses_to(second), [found(2)], "it was asked after n3 had returned 2");
}

/// A server that was taken out of the chain answers nothing, however clean it is.
#[test]
fn a_middle_of_the_past_answers_no_reads() {
    let mut cluster = Cluster::craq(3);
    cluster.ask(1, 1, 1, put(7, 1));
    cluster.reconfigure_without_telling(2, &[1, 3]);
    cluster.fire(1, Timer::Resend);
    assert_eq!(cluster.ask(1, 1, 2, put(7, 2)), [done()]);
    let read = cluster.call(2, 2, 1, get(7));
    cluster.deliver();
    assert!(!cluster.responses_to(read).contains(&found(1)));
}

/// A confirmation that was requested before a restart must not count for a read after it, although round
/// numbers start again.
#[test]
fn a_confirmation_outlives_no_crash() {
    let mut cluster = Cluster::craq(3);
    cluster.ask(1, 1, 1, put(7, 1));
    cluster.call(2, 2, 1, get(7));
    cluster.deliver_kind(2, 4, "Confirm");

    // n2 crashes with the master's confirmation in flight, and comes back when the chain has gone on without
    // it.
    let late = cluster.network.iter().position(|envelope| envelope.message.kind() == "Confirmed");
    let late = cluster.network.remove(late.expect("the master said so"));
    cluster.crash(2);
    cluster.reconfigure_without_telling(2, &[1, 3]);
    assert_eq!(cluster.ask(1, 1, 2, put(7, 2)), [done()]);

    cluster.restart(2);
    let read = cluster.call(2, 3, 1, get(7));
    cluster.network.clear();
    cluster.network.push(late);
    cluster.deliver();
    assert!(cluster.responses_to(read).is_empty(), "it was confirmed what another life had asked");
}

/// The eventual mode returns the newest version that a server knows, answered or not: two reads, one after
/// the other, go back in time, and the check of histories says so. (§2.3)
#[test]
fn the_eventual_mode_is_not_linearizable() {
    for (reads, is_linearizable) in [(Reads::Eventual, false), (Reads::Apportioned, true)] {
        let mut cluster = Cluster::with(Config { reads, ..config(3) });

        // Each entry has the client, the command, the times of the call and of its return, and the responses.
        let mut history = vec![(1, put(7, 1), 0, Some(1), cluster.ask(1, 1, 1, put(7, 1)))];
        cluster.call(1, 1, 2, put(7, 2));
        history.push((1, put(7, 2), 2, None, vec![]));
        for (at, (via, number)) in [(3, (1, 1)), (5, (3, 2))] {
            let caller = cluster.call(via, 2, number, get(7));
            cluster.deliver_if(|envelope| envelope.message.kind() != "Update");
            history.push((2, get(7), at, Some(at + 1), cluster.responses_to(caller)));
        }

        let operations = history.iter().map(|(client, command, called, returned, answers)| {
            let output = match answers.first() {
                Some(Answer::Done(output)) => Some(output),
                _ => None,
            };
            let returned = returned.and_then(|at| Some((Time(at), output?)));
            operation(ClientId(*client), command, Time(*called), returned)
        });
        let history = History::new(operations).expect("clients call in order");
        let verdict = check(&history, &Options::default());
        assert_eq!(
            matches!(verdict, Verdict::Linearizable { .. }),
            is_linearizable,
            "{reads:?}: {verdict:?}"
        );
    }
}
