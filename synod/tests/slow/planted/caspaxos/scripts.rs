//! A schedule for each planted bug. It breaks linearizability with the bug, and nothing without it.
use super::{
    super::script::{Script, prove},
    CasPaxos,
    types::{Ask, Config, Timer},
};

type Cluster = Script<CasPaxos>;

#[test]
fn a_read_without_the_second_phase_returns_a_value_that_disappears() {
    check("read-skips-accept", 3, |s| {
        s.call(1, 1, Ask::Put(1));
        prepare(s, 1, &[1, 2]);
        accept(s, 1, &[1]);
        // The first read meets the only copy of the write, and the second misses it.
        run(s, 2, 2, Ask::Get, &[1, 2]);
        run(s, 2, 3, Ask::Get, &[2, 3]);
    });
}

#[test]
fn a_refused_write_takes_effect_twice() {
    check("refused-call-repeated", 3, |s| {
        s.call(1, 1, Ask::Put(1));
        prepare(s, 1, &[1, 2]);
        accept(s, 1, &[1]);
        // Node 2 completes the write, and then overwrites it.
        run(s, 2, 2, Ask::Get, &[1, 2]);
        run(s, 2, 2, Ask::Put(2), &[1, 2]);
        s.deliver(1, 2, "Accept");
        s.deliver(2, 1, "Conflict");
        s.delay_all();
        s.fire(1, Timer::Retry);
        s.settle(&[1, 2]);
        run(s, 2, 2, Ask::Get, &[1, 2]);
    });
}

#[test]
fn a_single_ballot_makes_an_old_value_look_new() {
    check("one-ballot", 3, |s| {
        run(s, 1, 1, Ask::Put(1), &[1, 2, 3]);
        run(s, 1, 1, Ask::Put(2), &[1, 2]);
        // Node 3 has missed the second write. Its first round raises its ballot above that of the write.
        s.call(1, 3, Ask::Get);
        prepare(s, 3, &[3]);
        s.delay_all();
        s.fire(3, Timer::Retry);
        s.settle(&[2, 3]);
    });
}

#[test]
fn an_older_proposal_replaces_one_that_was_accepted_without_a_promise() {
    check("accept-without-promise", 3, |s| {
        s.call(1, 1, Ask::Get);
        prepare(s, 1, &[1, 2]);
        s.call(2, 2, Ask::Put(1));
        prepare(s, 2, &[1, 2]);
        // Node 3 has seen neither prepare, and gets the two proposals in the wrong order.
        accept(s, 2, &[2, 3]);
        accept(s, 1, &[3]);
        run(s, 2, 3, Ask::Get, &[1, 3]);
    });
}

#[test]
fn a_promise_of_an_earlier_ballot_hides_a_write() {
    check("old-promise-counted", 3, |s| {
        s.call(1, 1, Ask::Get);
        s.deliver(1, 2, "Prepare");
        run(s, 2, 2, Ask::Put(1), &[2, 3]);
        // Two timeouts raise the ballot of node 1 above that of the write.
        s.fire(1, Timer::Retry);
        s.fire(1, Timer::Retry);
        prepare(s, 1, &[1]);
        s.deliver(2, 1, "Promise");
        accept(s, 1, &[1, 2]);
        run(s, 2, 3, Ask::Get, &[2, 3]);
    });
}

#[test]
fn a_restarted_acceptor_breaks_its_promise() {
    check("promise-forgotten", 3, |s| {
        s.call(1, 1, Ask::Put(1));
        prepare(s, 1, &[1, 2]);
        s.call(2, 3, Ask::Get);
        prepare(s, 3, &[2, 3]);
        s.restart(2);
        // The write commits below the ballot of node 3, whose proposal then erases it.
        accept(s, 1, &[1, 2]);
        accept(s, 3, &[2, 3]);
        run(s, 3, 3, Ask::Get, &[2, 3]);
    });
}

#[test]
fn a_restarted_proposer_counts_duplicates_of_old_promises() {
    check("ballot-reused", 3, |s| {
        s.call(1, 1, Ask::Put(1));
        for acceptor in [2, 3] {
            s.deliver(1, acceptor, "Prepare");
            s.deliver_older(acceptor, 1, "Promise", 0, true);
        }
        accept(s, 1, &[2, 3]);
        s.restart(1);
        s.call(2, 1, Ask::Get);
        s.deliver(2, 1, "Promise");
        s.deliver(3, 1, "Promise");
        accept(s, 1, &[2, 3]);
    });
}

#[test]
fn a_promise_outlives_its_disk() {
    check("lost-disk-vote-counted", 5, |s| {
        // Node 5 reaches a high ballot, of which only node 3 hears.
        s.call(1, 5, Ask::Get);
        for _ in 0..3 {
            s.fire(5, Timer::Retry);
        }
        prepare(s, 5, &[3, 5]);
        // Node 3 recovers without node 5, and then accepts a write with a lower ballot.
        s.delay_all();
        s.replace_disk(3);
        s.settle(&[1, 2, 3, 4]);
        run(s, 2, 1, Ask::Put(1), &[1, 2, 3]);
        // Node 4 has missed the write, and its promise is the third.
        prepare(s, 5, &[4]);
        accept(s, 5, &[3, 4, 5]);
        run(s, 2, 4, Ask::Get, &[3, 4, 5]);
    });
}

#[track_caller]
fn check(bug: &str, nodes: u32, play: impl Fn(&mut Cluster)) {
    let config = |bug: &str| Config { nodes, bug: bug.into() };
    assert_eq!(prove::<CasPaxos>(nodes, config(bug), config("none"), play), "Linearizability");
}

/// Runs the first phase of the proposer's round with these acceptors.
fn prepare(s: &mut Cluster, proposer: u32, acceptors: &[u32]) {
    for &acceptor in acceptors {
        s.deliver(proposer, acceptor, "Prepare");
        s.deliver(acceptor, proposer, "Promise");
    }
}

/// Runs the second phase with these acceptors, and delivers the replies to clients.
fn accept(s: &mut Cluster, proposer: u32, acceptors: &[u32]) {
    s.delay_all();
    for &acceptor in acceptors {
        s.deliver(proposer, acceptor, "Accept");
        s.deliver(acceptor, proposer, "Accepted");
    }
    s.settle(&[proposer]);
}

/// Runs a whole call within a group of nodes. It needs a second round if its first ballot is too low.
fn run(s: &mut Cluster, client: u32, via: u32, ask: Ask, group: &[u32]) {
    s.delay_all();
    s.call(client, via, ask);
    s.settle(group);
    s.fire(via, Timer::Retry);
    s.settle(group);
}
