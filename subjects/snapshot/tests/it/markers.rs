//! The claims of Chandy and Lamport, *Distributed Snapshots*, 1985.
//!
//! The processes run a bank with one account each, or pass a token around.
use synod_protocol::{
    Answer, Effect, NodeId,
    by_hand::Cluster,
    link::{Packet, Resend},
};
use synod_snapshot::{
    Application, Bank, Body, Channels, Config, Cut, Pass, Pay, Request, Response, Snapshot, Token, Watch,
};

pub(crate) type Group<A> = Cluster<Snapshot<A>, Watch<A>>;

/// Each account has 100.
pub(crate) fn config(nodes: u32) -> Config<u32> {
    Config::new((1..=nodes).map(NodeId), 100)
}

pub(crate) fn group<A: Application>(config: Config<A::Settings>) -> Group<A> {
    let nodes = config.members.len() as u32;
    Cluster::with(config, nodes, |_| Ok(()))
}

/// Pays the next process.
pub(crate) fn pay(bank: &mut Group<Bank>, from: u32, amount: u64) {
    bank.call(from, 1, 1, Request::Application(Pay { neighbour: 0, amount }));
}

pub(crate) fn begin<A: Application>(group: &mut Group<A>, node: u32) -> Response<A> {
    group.call(node, 2, 1, Request::Snapshot);
    match group.answers.pop() {
        Some((_, Answer::Done(response))) => response,
        other => panic!("{other:?}"),
    }
}

pub(crate) fn last<A: Application>(group: &Group<A>) -> &Cut<A> {
    group.node(1).recorder().last.as_ref().expect("a snapshot is complete")
}

/// Returns the balances and the payments in flight of the last snapshot.
pub(crate) fn recorded_money(bank: &Group<Bank>) -> (Vec<u64>, Vec<u64>) {
    let cut = last(bank);
    (cut.states().iter().map(|it| it.balance).collect(), cut.in_flight().into_iter().copied().collect())
}

/// One marker crosses each channel (§3.2).
#[test]
fn there_are_as_many_markers_as_channels() {
    for (channels, markers) in [(Channels::All, 12), (Channels::Ring, 4)] {
        let mut bank = group::<Bank>(Config { channels, ..config(4) });
        begin(&mut bank, 3);
        bank.deliver();
        let sent = bank.told.iter().flat_map(|step| &step.effects).filter(|effect| {
            matches!(effect, Effect::Send(_, Packet::Data { body: Body::Marker { .. }, .. }))
        });
        assert_eq!((sent.count(), recorded_money(&bank)), (markers, (vec![100; 4], vec![])));
    }
}

/// The state of a channel is what arrives after its receiver has recorded, and before its marker (§3.2).
#[test]
fn a_channel_has_what_comes_between_the_recording_and_its_marker() {
    let mut bank = group(config(2));
    pay(&mut bank, 2, 1);
    bank.deliver();
    begin(&mut bank, 1);
    pay(&mut bank, 2, 10);
    bank.deliver_link(1, 2);
    pay(&mut bank, 2, 20);
    bank.deliver();
    assert_eq!(recorded_money(&bank), (vec![101, 89], vec![10]));
}

/// The recorded state may never have existed, and the application goes on as if there were no snapshot (§1,
/// §4).
#[test]
fn the_recorded_state_need_not_have_been() {
    let mut bank = group(config(2));
    begin(&mut bank, 1);
    // n1 has less than 100 from here on, and n2 has 100 until after that.
    pay(&mut bank, 1, 5);
    pay(&mut bank, 2, 10);
    bank.deliver();
    assert_eq!(recorded_money(&bank), (vec![100, 90], vec![10]));
    assert_eq!([1, 2].map(|node| bank.node(node).state().balance), [105, 95]);
}

/// Several processes may begin (§3.3).
#[test]
fn two_who_begin_take_one_snapshot() {
    let mut bank = group(config(3));
    pay(&mut bank, 2, 7);
    assert_eq!([2, 3].map(|node| begin(&mut bank, node)), [Response::Begun(1), Response::Begun(1)]);
    bank.deliver();
    assert_eq!((last(&bank).snapshot, recorded_money(&bank)), (1, (vec![100, 93, 100], vec![7])));
}

#[test]
fn a_process_that_is_asked_twice_begins_one_snapshot() {
    let mut bank = group::<Bank>(config(2));
    assert_eq!([1, 1].map(|node| begin(&mut bank, node)), [Response::Begun(1), Response::UnderWay(1)]);
    bank.deliver();
    assert_eq!(begin(&mut bank, 1), Response::Begun(2));
}

#[test]
fn a_snapshot_waits_for_a_process_that_is_down() {
    let mut bank = group(config(3));
    bank.crash(3);
    pay(&mut bank, 2, 7);
    begin(&mut bank, 1);
    bank.deliver();
    assert_eq!((&bank.node(1).recorder().last.clone(), begin(&mut bank, 2)), (&None, Response::UnderWay(1)));
    bank.restart(3);
    // The marker of n1 reaches n3 before the payment of n2 does.
    for node in [1, 2] {
        bank.fire(node, Resend(NodeId(3)));
    }
    bank.deliver();
    assert_eq!(recorded_money(&bank), (vec![100, 93, 100], vec![7]));
}

#[test]
fn a_crash_takes_a_payment_back_together_with_its_message() {
    let mut bank = group(config(2));
    pay(&mut bank, 2, 3);
    bank.network.clear();
    bank.slow_disk(2);
    pay(&mut bank, 2, 10);
    bank.crash(2);
    bank.restart(2);
    bank.sync(2);
    bank.deliver();
    assert_eq!([1, 2].map(|node| bank.node(node).state().balance), [103, 97]);
}

/// Each snapshot has one token (§3.1), and tells whether the token has come to rest (§5).
#[test]
fn a_snapshot_finds_the_token_once_and_detects_termination() {
    let mut ring =
        group::<Token>(Config { channels: Channels::Ring, ..Config::new((1..=3).map(NodeId), ()) });
    ring.call(1, 1, 1, Request::Application(Pass { neighbour: 0, hops: 4 }));
    begin(&mut ring, 2);
    ring.deliver();
    assert_eq!((last(&ring).in_flight(), last(&ring).has_terminated()), (vec![&4], false));
    begin(&mut ring, 2);
    ring.deliver();
    assert!(last(&ring).has_terminated());
    assert_eq!(Vec::from_iter(last(&ring).states().iter().map(|it| it.is_here)), [false, false, true]);
}

#[test]
fn a_process_that_is_alone_records_its_state_and_cannot_pay() {
    let mut bank = group(config(1));
    pay(&mut bank, 1, 1);
    assert!(matches!(bank.answers[0].1, Answer::Done(Response::Refused(_))));
    begin(&mut bank, 1);
    bank.deliver();
    assert_eq!(recorded_money(&bank), (vec![100], vec![]));
}

/// Two parts are changed on their way to the collector, and their total stays the same.
#[test]
#[should_panic(expected = "n2 had Bank(balance=100) at the cut of snapshot 1")]
fn the_watch_finds_a_state_that_the_process_never_had() {
    let mut bank = group::<Bank>(config(3));
    begin(&mut bank, 1);
    bank.deliver_if(|it| !matches!(it.message, Packet::Data { body: Body::Part { .. }, .. }));
    for it in &mut bank.network {
        if let Packet::Data { body: Body::Part { part, .. }, .. } = &mut it.message {
            part.state.balance = [100, 90, 110][it.from.0 as usize - 1];
        }
    }
    bank.deliver();
}
