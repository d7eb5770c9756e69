//! The claims of Bracha (1987). A test plays a Byzantine node by injecting messages.
//!
//! The broadcast values, such as 7 and 8, are arbitrary. The window limits each sender's open broadcasts, to
//! 16 by default.
use proptest::{prelude::*, test_runner::RngSeed};
use synod_byzantine::bracha::{Bracha, BrachaEvent, BrachaMessage, Config, Flaw, Name, Timer};
use synod_protocol::{Answer, NodeId, by_hand};

type Cluster = by_hand::Cluster<Bracha<u64>, ()>;
type Message = BrachaMessage<u64>;

const FIRST: Name = Name { sender: NodeId(1), number: 1 };

fn cluster(nodes: u32) -> Cluster {
    Cluster::with(Config::new(nodes), nodes, |_| Ok(()))
}

/// Returns a cluster in which n1 is down, so that the test can speak in its name.
fn with_liar(nodes: u32) -> Cluster {
    let mut cluster = cluster(nodes);
    cluster.crash(1);
    cluster
}

fn send(value: u64) -> Message {
    Message::Send { number: 1, value }
}

fn echo(value: u64) -> Message {
    Message::Echo { name: FIRST, value }
}

fn ready(value: u64) -> Message {
    Message::Ready { name: FIRST, value }
}

/// Delivers all messages, and returns what the nodes that are up have delivered as the first broadcast of n1.
fn deliver_all(cluster: &mut Cluster) -> Vec<Option<u64>> {
    while cluster.deliver() > 0 {}
    let up = cluster.ids().filter(|id| cluster.is_up(*id));
    up.map(|id| cluster.node(id).log().delivered.get(FIRST).copied()).collect()
}

#[test]
fn all_deliver_the_value_of_a_correct_sender_with_the_papers_number_of_messages() {
    // A broadcast takes n − 1 sends, n(n − 1) echoes and n(n − 1) readies.
    for (nodes, messages) in [(4, 27), (7, 90), (10, 189)] {
        let mut cluster = cluster(nodes);
        let caller = cluster.call(1, 1, 1, 7);
        let mut count = 0;
        while !cluster.network.is_empty() {
            cluster.deliver_one(|_| true);
            count += 1;
        }
        assert_eq!((deliver_all(&mut cluster), count), (vec![Some(7); nodes as usize], messages));
        assert_eq!(cluster.answers_to(caller), [&Answer::Done(FIRST)]);
    }
}

#[test]
fn two_quorums_share_a_correct_node_and_the_correct_nodes_are_a_quorum() {
    for n in 4..100 {
        let config = Config::new(n as u32);
        let f = config.faulty();
        let quorum = config.echo_quorum();
        assert!(3 * f < n && 3 * (f + 1) >= n, "n = {n}");
        assert!(2 * quorum > n + f && quorum <= n - f, "n = {n}");
    }
}

#[test]
fn a_sender_that_splits_five_nodes_gets_no_value_delivered() {
    let mut cluster = with_liar(5);
    for (to, value) in [(2, 7), (3, 7), (4, 8), (5, 8)] {
        [send(value), echo(value), ready(value)].into_iter().for_each(|lie| cluster.hand(1, to, lie));
    }
    assert_eq!(deliver_all(&mut cluster), [None; 4]);
}

#[test]
fn a_node_that_the_sender_left_out_delivers_too() {
    let mut cluster = with_liar(4);
    cluster.hand(1, 2, send(7));
    for to in [3, 4] {
        [send(8), echo(8), ready(8)].into_iter().for_each(|lie| cluster.hand(1, to, lie));
    }
    assert_eq!(deliver_all(&mut cluster), [Some(8); 3]);
}

#[test]
fn a_node_does_not_deliver_what_the_others_may_never_deliver() {
    let mut cluster = with_liar(4);
    cluster.hand(1, 3, send(7));
    [send(7), echo(7), ready(7)].into_iter().for_each(|lie| cluster.hand(1, 2, lie));
    assert_eq!(deliver_all(&mut cluster), [None; 3]);
    assert_eq!(cluster.node(2).log().ready.get(FIRST), Some(&7));
}

#[test]
fn a_liar_counts_once_however_often_it_votes() {
    let mut cluster = with_liar(4);
    [ready(7), ready(7), ready(8), echo(7), echo(7), echo(7)]
        .into_iter()
        .for_each(|lie| cluster.hand(1, 2, lie));
    cluster.hand(9, 2, ready(7));
    cluster.hand(2, 2, ready(7));
    assert_eq!(cluster.node(2).log().ready.count(), 0);
    let ignored = |from, flaw| (2, BrachaEvent::Ignored { from: NodeId(from), flaw });
    assert_eq!(
        cluster.events(),
        [ignored(1, Flaw::SecondVote), ignored(9, Flaw::Stranger), ignored(2, Flaw::Stranger)]
    );
}

#[test]
fn a_node_echoes_one_value_even_across_a_crash() {
    let mut cluster = with_liar(4);
    cluster.slow_disk(2);
    cluster.hand(1, 2, send(6));
    assert!(cluster.network.is_empty(), "the echo must wait for its record");
    cluster.sync(2);
    cluster.crash(2);
    cluster.restart(2);
    cluster.hand(1, 2, send(7));
    cluster.sync(2);
    assert!(!cluster.network.is_empty() && cluster.network.iter().all(|sent| sent.message == echo(6)));
}

#[test]
fn the_correct_nodes_finish_a_broadcast_after_all_of_them_have_crashed() {
    let mut cluster = cluster(4);
    cluster.crash(4);
    cluster.call(1, 1, 1, 7);
    cluster.deliver_if(|sent| sent.message == send(7));
    cluster.drop_if(|_| true);
    for id in 1..=3 {
        cluster.crash(id);
        cluster.restart(id);
    }
    (1..=3).for_each(|id| cluster.fire(id, Timer::Resend));
    assert_eq!(deliver_all(&mut cluster), [Some(7); 3]);
}

#[test]
fn a_node_that_is_many_windows_behind_catches_up_after_one_timer() {
    let mut cluster = Cluster::with(Config { window: 2, ..Config::new(4) }, 4, |_| Ok(()));
    cluster.crash(4);
    for number in 1..=9 {
        cluster.call(1, 1, number, number);
        deliver_all(&mut cluster);
    }
    cluster.restart(4);
    [1, 4].into_iter().for_each(|id| cluster.fire(id, Timer::Resend));
    deliver_all(&mut cluster);
    assert_eq!(cluster.node(4).log().delivered.count(), 9);
}

#[test]
fn a_broadcast_that_overtakes_the_one_before_waits_for_no_timer() {
    let mut cluster = Cluster::with(Config { window: 1, ..Config::new(4) }, 4, |_| Ok(()));
    cluster.crash(4);
    let is_late = |sent: &by_hand::Envelope<Message>| sent.to == NodeId(3) && sent.message == ready(7);
    for (number, value) in [(1, 7), (2, 8)] {
        cluster.call(1, 1, number, value);
        cluster.deliver_if(|sent| !is_late(sent));
    }
    assert!(
        cluster.events().contains(&(3, BrachaEvent::Ignored { from: NodeId(1), flaw: Flaw::OutsideWindow }))
    );
    deliver_all(&mut cluster);
    assert_eq!([1, 2, 3].map(|id| cluster.node(id).log().delivered.count()), [2; 3]);
}

#[test]
fn a_flood_fills_only_the_window() {
    let mut cluster = with_liar(4);
    for number in 0..100 {
        cluster.hand(1, 2, Message::Send { number, value: 7 });
        (0..9).for_each(|sender| {
            cluster.hand(1, 2, Message::Echo { name: Name { sender: NodeId(sender), number }, value: 7 })
        });
    }
    assert_eq!((cluster.node(2).log().echoed.count(), cluster.node(2).open()), (16, 4 * 16));
}

fn any_message() -> impl Strategy<Value = Message> {
    let number = || prop_oneof![4 => 0..3u64, 1 => Just(u64::MAX), 1 => Just(u64::MAX - 1)];
    let name = || (0..6u32, number()).prop_map(|(sender, number)| Name { sender: NodeId(sender), number });
    prop_oneof![
        (number(), 0..2u64).prop_map(|(number, value)| Message::Send { number, value }),
        (name(), 0..2u64).prop_map(|(name, value)| Message::Echo { name, value }),
        (name(), 0..2u64).prop_map(|(name, value)| Message::Ready { name, value }),
        name().prop_map(|name| Message::Has([(name.sender, name.number)].into())),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn no_message_makes_a_node_panic(messages in prop::collection::vec((0..6u32, any_message()), 0..200)) {
        let mut cluster = cluster(4);
        messages.into_iter().for_each(|(from, message)| cluster.hand(from, 2, message));
        // There are four senders, and only the generated numbers 1 and 2 are inside the window.
        prop_assert!(cluster.node(2).open() <= 4 * 2);
    }
}
