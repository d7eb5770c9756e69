//! Agreement is about votes: it fails when a second value is chosen, whether or not a server learns it
//! (§2.1).
//!
//! Correct servers do not choose twice, so these tests forge a message. Each run is shown to the simulator's
//! `Watch`, and to the check that the model checker makes.
use std::panic::{AssertUnwindSafe, catch_unwind};

use insta::assert_snapshot;
use synod_kv::{Command, Store};
use synod_paxos::{
    Tally,
    multi::{self, MultiPaxos},
    single::{self, Paxos, Timer},
};
use synod_protocol::{
    Answer, Message as _, Node, Nodes, Observer, Place, Step, StepKind, Violation, by_hand::Cluster,
};

use crate::servers::{MultiMessage, Replicas, SingleMessage, Watches, b, n, on, put, synod};

/// Sees steps and boots only, as the model checker does.
#[derive(Default)]
struct Checker {
    single: Tally<u32>,
    multi: Tally<multi::Value<Command>>,
}

fn stepped<'a, N: Node>(step: &Step<'_, N>, nodes: Nodes<'a, N>) -> Option<&'a N> {
    match (step.place, &step.what) {
        (Place::Node(id), StepKind::Booted { .. } | StepKind::Handled { .. }) => nodes.get(id),
        _ => None,
    }
}

impl Observer<Paxos<u32>> for Checker {
    fn observe(
        &mut self,
        step: &Step<'_, Paxos<u32>>,
        nodes: Nodes<'_, Paxos<u32>>,
    ) -> Result<(), Violation> {
        let Some(node) = stepped(step, nodes) else { return Ok(()) };
        single::invariants::chosen(&mut self.single, node, |id| nodes.get(id).is_some())
    }
}

type Replica = MultiPaxos<Store>;

impl Observer<Replica> for Checker {
    fn observe(&mut self, step: &Step<'_, Replica>, nodes: Nodes<'_, Replica>) -> Result<(), Violation> {
        let Some(node) = stepped(step, nodes) else { return Ok(()) };
        multi::invariants::chosen(&mut self.multi, node, step.what.effects(), |id| nodes.get(id).is_some())
    }
}

/// The proposer's `Prepare` arrives at this acceptor, and so does the `Promise`.
fn promise<N: Node, W: Observer<N> + Default>(cluster: &mut Cluster<N, W>, proposer: u32, acceptor: u32) {
    cluster.deliver_if(on(proposer, acceptor, &["Prepare"]));
    cluster.deliver_if(on(acceptor, proposer, &["Promise"]));
}

#[track_caller]
fn agreement_violation(step: impl FnOnce()) -> String {
    let panic = catch_unwind(AssertUnwindSafe(step)).expect_err("this step violates Agreement");
    let found = panic.downcast_ref::<String>().expect("a violation is told");
    assert!(found.starts_with("Agreement"), "{found}");
    found.lines().next().unwrap_or_default().to_owned()
}

/// n1 proposes 10 with the promise of n2.
fn propose<W: Observer<Paxos<u32>> + Default>() -> Cluster<Paxos<u32>, W> {
    let mut cluster = Cluster::with(single::Config::new((1..=3).map(n)), 3, single::invariants::check);
    cluster.call(1, 1, 1, 10);
    promise(&mut cluster, 1, 2);
    cluster
}

/// n1 leads with the promise of n2, and proposes a put for slot 1.
fn propose_for_a_slot<W: Watches>() -> Replicas<W> {
    let mut replicas = Cluster::with(multi::Config::new((1..=3).map(n)), 3, multi::invariants::check);
    replicas.fire(1, multi::Timer::Election);
    promise(&mut replicas, 1, 2);
    replicas.call(1, 1, 1, put(7, 1));
    replicas
}

/// n2 votes for the proposal of n1, and restarts. No other server hears of the vote.
fn votes_and_restarts<N: Node, W: Observer<N> + Default>(cluster: &mut Cluster<N, W>, keeps_its_vote: bool) {
    if !keeps_its_vote {
        cluster.slow_disk(2);
    }
    cluster.deliver_if(on(1, 2, &["Accept"]));
    cluster.drop_if(|_| true);
    cluster.crash(2);
    cluster.restart(2);
}

/// n3 is told that n2 has never voted, and proposes another value. Returns the step in which n2 votes for
/// that.
fn second_value<W: Observer<Paxos<u32>> + Default>(keeps_its_vote: bool) -> impl FnOnce() {
    let mut cluster = propose::<W>();
    votes_and_restarts(&mut cluster, keeps_its_vote);
    cluster.call(3, 2, 1, 30);
    cluster.hand(2, 3, SingleMessage::Promise { ballot: b(1, 3), vote: None });
    move || assert_eq!(cluster.deliver_if(on(3, 2, &["Accept"])), 1)
}

fn second_value_for_a_slot<W: Watches>(keeps_its_vote: bool) -> impl FnOnce() {
    let mut replicas = propose_for_a_slot::<W>();
    votes_and_restarts(&mut replicas, keeps_its_vote);
    replicas.fire(3, multi::Timer::Election);
    replicas.hand(
        2,
        3,
        MultiMessage::Promise(multi::Promise { ballot: b(1, 3), votes: [].into(), snapshot: None }),
    );
    replicas.drop_if(|_| true);
    replicas.call(3, 2, 1, put(7, 3));
    move || assert_eq!(replicas.deliver_if(on(3, 2, &["Accept"])), 1)
}

#[test]
fn the_vote_that_chooses_a_second_value_violates_agreement() {
    assert_snapshot!(agreement_violation(second_value::<single::Watch<u32>>(true)), @"Agreement violated: two values are chosen: a quorum voted for 10 in ballot 1.1, and one for 30 in ballot 1.3");
    assert_snapshot!(agreement_violation(second_value::<Checker>(true)), @"Agreement violated: two values are chosen: a quorum voted for 10 in ballot 1.1, and one for 30 in ballot 1.3");
    assert_snapshot!(agreement_violation(second_value_for_a_slot::<multi::Watch<Store>>(true)), @"Agreement violated: for slot 1, two values are chosen: a quorum voted for call 1 of c1 in ballot 1.1, and one for call 1 of c2 in ballot 1.3");
    assert_snapshot!(agreement_violation(second_value_for_a_slot::<Checker>(true)), @"Agreement violated: for slot 1, two values are chosen: a quorum voted for call 1 of c1 in ballot 1.1, and one for call 1 of c2 in ballot 1.3");
}

#[test]
fn a_vote_that_a_crash_took_back_has_chosen_nothing() {
    second_value::<single::Watch<u32>>(false)();
    second_value::<Checker>(false)();
    second_value_for_a_slot::<multi::Watch<Store>>(false)();
    second_value_for_a_slot::<Checker>(false)();
}

/// "A process never learns that a value has been chosen unless it actually has been." Here n1 is told of a
/// vote that n2 never cast.
#[test]
fn to_learn_what_no_quorum_voted_for_violates_agreement() {
    fn one_value<W: Observer<Paxos<u32>> + Default>() -> String {
        let mut cluster = propose::<W>();
        let forged = SingleMessage::Accepted { ballot: b(1, 1), value: 10 };
        agreement_violation(|| cluster.hand(2, 1, forged))
    }
    fn a_slot<W: Watches>() -> String {
        let mut cluster = propose_for_a_slot::<W>();
        let vote =
            multi::Accepted { ballot: b(1, 1), first: multi::Slot(1), count: 1, round: 1, missing: None };
        let forged = MultiMessage::Accepted(vote);
        agreement_violation(|| cluster.hand(2, 1, forged))
    }
    assert_snapshot!(one_value::<single::Watch<u32>>(), @"Agreement violated: n1 learned 10, for which no quorum has voted in one ballot");
    assert_snapshot!(one_value::<Checker>(), @"Agreement violated: n1 learned 10, for which no quorum has voted in one ballot");
    assert_snapshot!(a_slot::<multi::Watch<Store>>(), @"Agreement violated: for slot 1, n1 learned call 1 of c1, for which no quorum has voted in one ballot");
    assert_snapshot!(a_slot::<Checker>(), @"Agreement violated: for slot 1, n1 learned call 1 of c1, for which no quorum has voted in one ballot");
}

/// Of five, n1 and n2 vote for 10. Then n3, n4 and n5 choose 50, and no server learns it. The promises for
/// the next ballot of n1 report two votes for 10, and one for 50 in a later ballot. §2.2, P2c
#[test]
fn the_highest_vote_binds_although_more_are_for_another_value() {
    let mut synod = synod(5);
    let call = synod.call(1, 1, 1, 10);
    for acceptor in [2, 3] {
        promise(&mut synod, 1, acceptor);
    }
    synod.deliver_if(on(1, 2, &["Accept"]));

    synod.call(5, 2, 1, 50);
    for acceptor in [3, 4] {
        promise(&mut synod, 5, acceptor);
    }
    synod.deliver_if(|envelope| {
        envelope.from == n(5) && envelope.to > n(2) && envelope.message.kind() == "Accept"
    });
    synod.drop_if(|_| true);

    synod.fire(1, Timer::Retry);
    for acceptor in [2, 3] {
        promise(&mut synod, 1, acceptor);
    }
    synod.deliver();
    assert_eq!(synod.answers_to(call), [&Answer::Done(50)]);
}
