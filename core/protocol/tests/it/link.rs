//! The ordered link keeps its promises, whatever the network and the disks do.
//!
//! The channels are reliable and FIFO, and a receiver acknowledges a message only when it has durably taken
//! it. The tests drive each step of the nodes by hand.
use proptest::{prelude::*, test_runner::RngSeed};
use serde::{Deserialize, Serialize};
use synod_protocol::{
    Answer, Caller, ClientId, NodeId,
    by_hand::{
        Cluster,
        alone::{Whatever, survives},
    },
    link::{Config, Link, LinkEvent, Packet, Request, Resend},
    macros::Message,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
struct Letter(u64);

/// n1 sends, and n2 takes.
type Pair = Cluster<Link<Letter>, ()>;

const WINDOW: u32 = 3;
const RESEND: Resend = Resend(NodeId(2));

fn config() -> Config {
    Config { window: WINDOW, ..Config::default() }
}

fn pair() -> Pair {
    Cluster::with(config(), 2, |_| Ok(()))
}

fn send(pair: &mut Pair, letter: u64) {
    pair.call(1, 1, letter, Request::Send { to: NodeId(2), body: Letter(letter) });
}

/// Takes all that is next, and returns what n2 has ever answered.
fn taken(pair: &mut Pair) -> Vec<u64> {
    while pair.node(2).next(NodeId(1)).is_some() {
        pair.call(2, 2, 1, Request::Take { from: NodeId(1) });
    }
    let letters = pair.answers.iter().filter_map(|(_, answer)| match answer {
        Answer::Done(letter) => *letter,
        Answer::Elsewhere(_) => None,
    });
    letters.map(|Letter(letter)| letter).collect()
}

#[test]
fn a_message_that_overtakes_waits_for_the_earlier_one() {
    let mut pair = pair();
    for letter in 1..=2 {
        send(&mut pair, letter);
    }
    pair.deliver_one(|envelope| matches!(envelope.message, Packet::Data { number: 2, .. }));
    assert!(taken(&mut pair).is_empty());
    assert_eq!(pair.events(), [(2, LinkEvent::Overtook { from: NodeId(1), number: 2 })]);
    pair.deliver();
    assert_eq!(taken(&mut pair), [1, 2]);
}

#[test]
fn a_message_is_sent_until_it_is_acknowledged_and_taken_once() {
    let mut pair = pair();
    send(&mut pair, 1);
    pair.network.clear();
    pair.fire(1, RESEND);
    pair.deliver();
    assert_eq!(taken(&mut pair), [1]);
    // The acknowledgement is lost, and both nodes crash.
    pair.network.clear();
    for node in [2, 1] {
        pair.crash(node);
        pair.restart(node);
    }
    pair.deliver();
    assert_eq!(taken(&mut pair), [1]);
    assert_eq!((pair.node(1).unacknowledged(), pair.is_armed(1, RESEND)), (0, false));
}

#[test]
fn a_crash_of_the_receiver_loses_nothing_that_was_acknowledged() {
    let mut pair = pair();
    pair.slow_disk(2);
    send(&mut pair, 1);
    pair.deliver();
    taken(&mut pair);
    pair.deliver();
    pair.crash(2);
    pair.restart(2);
    pair.fire(1, RESEND);
    pair.deliver();
    assert_eq!(pair.node(2).next(NodeId(1)), Some((1, &Letter(1))));
}

#[test]
fn a_receiver_that_takes_nothing_stops_its_sender() {
    let mut pair = pair();
    for letter in 1..=10 {
        send(&mut pair, letter);
    }
    assert_eq!(pair.deliver(), WINDOW as usize);
    taken(&mut pair);
    pair.deliver();
    assert_eq!(taken(&mut pair), [1, 2, 3, 4, 5, 6]);
}

#[test]
fn packets_outside_the_window_are_ignored() {
    let mut pair = pair();
    for letter in 1..=5 {
        send(&mut pair, letter);
    }
    pair.hand(2, 1, Packet::Ack { number: 5 });
    pair.hand(1, 2, Packet::Data { number: 4, body: Letter(4) });
    assert_eq!((pair.node(1).unacknowledged(), pair.node(2).arrived(NodeId(1)).count()), (5, 0));
    assert!(matches!(pair.events()[..], [(1, LinkEvent::OutsideWindow { .. }), (2, _)]));
}

#[test]
fn settings_with_which_nothing_gets_through_are_refused() {
    assert_eq!(config().validate(), Ok(()));
    assert!(Config { window: 0, ..config() }.validate().is_err_and(|why| why.contains("window")));
    let at_once = Config { resend_after: Default::default(), ..config() };
    assert!(at_once.validate().is_err_and(|why| why.contains("resend_after")));
}

/// Sends, delivers, duplicates, drops, retransmits, crashes, syncs or takes, as `what` selects. `which`
/// selects the node or packet.
fn apply_action(pair: &mut Pair, what: u8, which: usize) {
    let node = 1 + which as u32 % 2;
    let index = which % pair.network.len().max(1);
    match (what, pair.network.get(index).cloned()) {
        // A letter whose record a crash took back was never sent, and its number is given again.
        (0 | 1, _) => send(pair, pair.node(1).sent(NodeId(2)) + 1),
        (2..=4, Some(envelope)) => pair.deliver_one(|other| *other == envelope),
        (5, Some(envelope)) => pair.network.push(envelope),
        (6, Some(_)) => drop(pair.network.remove(index)),
        (7, _) if pair.is_armed(1, RESEND) => pair.fire(1, RESEND),
        (8, _) => {
            pair.crash(node);
            pair.restart(node);
        }
        (9 | 10, _) => pair.sync(node),
        _ => drop(taken(pair)),
    }
}

/// Generates an arbitrary input, valid or not, for `survives`, which feeds such inputs to a single node.
fn any_input() -> impl Strategy<Value = Whatever<Packet<Letter>, Request<Letter>>> {
    let number = prop_oneof![0..6_u64, Just(u64::MAX)];
    (0..6, (1..3_u32).prop_map(NodeId), number).prop_map(|(what, node, number)| {
        let caller = Caller { client: ClientId(1), number: 1, via: NodeId(1) };
        let body = Letter(number);
        match what {
            0 => Whatever::Message(node, Packet::Data { number, body }),
            1 => Whatever::Message(node, Packet::Ack { number }),
            2 => Whatever::Request(caller, Request::Send { to: node, body }),
            3 => Whatever::Request(caller, Request::Take { from: node }),
            4 => Whatever::Timer(0),
            _ => Whatever::Restart,
        }
    })
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn all_that_was_sent_is_taken_once_and_in_order(run in prop::collection::vec((0..13_u8, 0..64_usize), 0..150)) {
        let mut pair = pair();
        pair.slow_disk(1);
        pair.slow_disk(2);
        for (what, which) in run {
            apply_action(&mut pair, what, which);
        }
        let sent = pair.node(1).sent(NodeId(2));
        // Without further faults, a message needs at most two rounds: one to arrive, and one for its
        // acknowledgement.
        for _ in 0..2 * sent + 2 {
            if pair.is_armed(1, RESEND) {
                pair.fire(1, RESEND);
            }
            pair.sync(1);
            pair.deliver();
            taken(&mut pair);
            pair.sync(2);
        }
        prop_assert_eq!(taken(&mut pair), Vec::from_iter(1..=sent));
        prop_assert_eq!(pair.node(1).unacknowledged(), 0);
    }

    #[test]
    fn no_input_makes_a_link_panic_or_hold_more_than_a_window(inputs in prop::collection::vec(any_input(), 0..60)) {
        let survived = survives::<Link<Letter>>(&config(), NodeId(1), &inputs, |link, _| {
            let held = link.arrived(NodeId(2)).count();
            if held <= WINDOW as usize { Ok(()) } else { Err(format!("it holds {held}")) }
        });
        prop_assert_eq!(survived, Ok(()));
    }
}
