//! Settings that cannot work are refused, and no input makes a node panic.
use std::time::Duration;

use insta::assert_snapshot;
use proptest::{collection::vec, prelude::*, sample::select, test_runner::RngSeed};
use synod_dht::{Chord, ChordMessage, Config, Lookup, Parcel, Purpose, Request, Span, Timer, point_of};
use synod_protocol::{Caller, ClientId, Input, NodeId, by_hand::fuzz::feed};

#[test]
fn settings_that_cannot_work_are_refused_with_the_reason() {
    let defaults = || Config::new(5, 2);
    let ms = Duration::from_millis;
    assert_eq!(Config::new(1_000, 2).validate(), Ok(()));
    let mut errors = Vec::new();
    for config in [
        Config { ids: vec![1, 2, 3, 2, 5], ..defaults() },
        Config { successors: 0, ..defaults() },
        Config { base: 2, ..defaults() },
        Config { base: 6, ..defaults() },
        Config { timeout: ms(0), ..defaults() },
        Config { period: ms(900)..ms(800), ..defaults() },
        Config { period: ms(10)..ms(200), ..defaults() },
    ] {
        errors.push(config.validate().expect_err("it cannot work"));
    }
    assert_snapshot!(errors.join("\n"), @"
    n2 and n4 both have the identifier 2: ids must differ
    successors is 0: a node without a successor is in no ring; give 1 or more
    base is 2 and successors is 2: base must be larger, or a list would name a node twice; set base to 3
    base is 6, but only 5 nodes have ids: add nodes, or lower base
    timeout is 0: every node would count as dead; give the longest round trip, such as 400ms
    period is 900ms..800ms: it must not end before it begins, as in 400ms..600ms
    period is 10ms..200ms, which is shorter than a round trip (timeout is 400ms): a round would begin before the last one is answered; raise period, or lower timeout
    ");
}

fn node() -> impl Strategy<Value = NodeId> + Clone {
    prop_oneof![12 => 1..=5_u32, 1 => select(&[0, 6, u32::MAX][..])].prop_map(NodeId)
}

fn number() -> impl Strategy<Value = u64> + Clone {
    prop_oneof![0..3_u64, Just(u64::MAX), (0..3_u64).prop_map(point_of), any::<u64>()]
}

fn request() -> impl Strategy<Value = Request> {
    (0..5_usize, 0..3_u64, node()).prop_map(|(kind, key, node)| {
        let put = Request::Put { key, value: 1 };
        [put, Request::Get { key }, Request::Find { key }, Request::Leave { node }, Request::Join { node }]
            [kind]
    })
}

fn message() -> impl Strategy<Value = ChordMessage> {
    let parts =
        (0..12_usize, 0..4_usize, node(), vec(node(), 1..4), [number(), number(), number()], request());
    parts.prop_map(|(kind, purpose, node, successors, [number, first, last], request)| {
        let call = Purpose::Call(Caller { client: ClientId(1), number, via: successors[0] }, request);
        let purpose = [Purpose::Join, Purpose::Heir, Purpose::Finger(number as u8), call][purpose];
        let lookup = Lookup { point: first, origin: node, purpose, hops: number as u32 };
        let values = vec![(0, 1); successors.len() - 1];
        let sessions = vec![(ClientId(1), last)];
        match kind {
            0 => ChordMessage::Find(lookup),
            1 => ChordMessage::Yours(lookup),
            2 => ChordMessage::Found(purpose),
            3 => ChordMessage::AskState,
            4 => ChordMessage::State { predecessor: node, successors },
            5 => ChordMessage::Notify,
            6 => ChordMessage::Ping,
            7 => ChordMessage::Pong,
            8 => ChordMessage::Handover(Parcel { number, span: Span { first, last }, values, sessions }),
            9 => ChordMessage::Hurry,
            10 => ChordMessage::Absent,
            _ => ChordMessage::Taken(number),
        }
    })
}

fn input() -> impl Strategy<Value = Input<Chord>> {
    let timers = &[Timer::Round, Timer::FixFinger, Timer::StateOverdue, Timer::PongOverdue][..];
    let caller = |number| Caller { client: ClientId(2), number, via: NodeId(1) };
    prop_oneof![
        10 => (node(), message()).prop_map(|(from, message)| Input::Message(from, message)),
        4 => select(timers).prop_map(Input::Timer),
        1 => (number(), request()).prop_map(move |(number, request)| Input::Request(caller(number), request)),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    #[ignore = "slow"]
    fn no_sequence_of_inputs_makes_a_node_panic_or_address_a_stranger(me in 1..=5_u32, inputs in vec(input(), 200)) {
        let config = Config::new(5, 2);
        feed(&config, NodeId(me), 0, inputs, |to| config.knows(to));
    }
}
