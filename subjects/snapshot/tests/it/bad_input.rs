//! Settings that make no sense are refused with the reason, and no sequence of inputs makes a node panic.
//!
//! The tests cover both the Chandy–Lamport process, which runs a bank of `config(n)` accounts, and the stream
//! processor.
use std::time::Duration;

use insta::assert_snapshot;
use proptest::{prelude::*, test_runner::RngSeed};
use synod_protocol::{
    Caller, ClientId, NodeId,
    by_hand::alone::{Whatever, survives},
    link::{self, Packet},
};
use synod_snapshot::{
    Bank, Body, Channels, Config, Marks, Part, Pay, Request, Snapshot, SnapshotEvent,
    stream::{self, Attempt, Barriers, Entry, Item, Side, Stream, StreamMessage},
};

use crate::markers::{config, group};

#[test]
fn settings_that_make_no_sense_are_refused() {
    let graph = |nodes| stream::Config::new((1..=nodes).map(NodeId));
    let closed = link::Config { window: 0, ..link::Config::default() };
    let mut messages = Vec::new();
    for validated in [
        config(0).validate(),
        Config::new([NodeId(1), NodeId(1)], ()).validate(),
        Config { link: closed, ..config(2) }.validate(),
        graph(0).validate(),
        graph(3).validate(),
        stream::Config { keys: 0, ..graph(4) }.validate(),
        stream::Config { interval: Duration::ZERO, ..graph(4) }.validate(),
        stream::Config { link: closed, ..graph(4) }.validate(),
    ] {
        messages.push(validated.as_ref().unwrap_err().to_owned());
    }
    assert_snapshot!(messages.join("\n"), @"
    there must be at least one member
    n1 is listed twice
    link.window must be at least 1
    there must be at least 4 members: a source, a mapper, a join and a sink
    there must be at least 4 members: a source, a mapper, a join and a sink
    keys must be at least 1
    interval must be above 0
    link.window must be at least 1
    ");
    assert_eq!((config(1).validate(), graph(4).validate()), (Ok(()), Ok(())));
}

#[test]
fn a_message_that_no_member_can_have_sent_is_refused_and_changes_nothing() {
    let marker = |snapshot, white| Body::<Bank>::Marker { snapshot, white };
    let part = Part { state: Bank { balance: 1 }, channels: [].into() };
    // In the ring, n2 has a channel only from n1, and only n1 collects parts. A marker with a count belongs
    // to the variant with colours.
    let mut reasons = Vec::new();
    for (from, body) in [
        (9, marker(1, None)),
        (3, marker(1, None)),
        (1, marker(1, Some(0))),
        (1, marker(u64::MAX, None)),
        (1, Body::Part { snapshot: 1, part }),
    ] {
        let mut ring = group::<Bank>(Config { channels: Channels::Ring, ..config(3) });
        let before = ring.node(2).clone();
        ring.hand(from, 2, Packet::Data { number: 1, body });
        let events = ring.events();
        let [(2, SnapshotEvent::Refused { why, .. })] = &events[..] else { panic!("{events:?}") };
        reasons.push(why.to_string());
        assert_eq!(*ring.node(2), before);
    }
    assert_snapshot!(reasons.join("\n"), @"
    n9 is no member
    there is no channel from n3
    n1 has another setting of marks
    snapshot 18446744073709551615 cannot have begun
    this process collects no parts
    ");
}

/// A kind of input, a sender, and three numbers that are small or huge.
type RawInput = (u8, NodeId, [u64; 3]);

fn raw_inputs() -> impl Strategy<Value = Vec<RawInput>> {
    let number = prop_oneof![9 => 0..4_u64, 1 => Just(u64::MAX)];
    prop::collection::vec((0..12_u8, (0..7_u32).prop_map(NodeId), prop::array::uniform3(number)), 0..150)
}

const CALLER: Caller = Caller { client: ClientId(1), number: 1, via: NodeId(1) };

fn process_input(
    marks: Marks,
    (kind, from, [number, a, b]): RawInput,
) -> Whatever<Packet<Body<Bank>>, Request<Pay>> {
    let data = |body| Whatever::Message(from, Packet::Data { number, body });
    let colour = (marks == Marks::Colours).then_some(b);
    match kind {
        0 | 1 => data(Body::Application { message: a, colour }),
        2..=4 => data(Body::Marker { snapshot: a, white: colour }),
        5 => data(Body::Part { snapshot: a, part: Part { state: Bank { balance: b }, channels: [].into() } }),
        6 => Whatever::Message(from, Packet::Ack { number }),
        7 => Whatever::Request(CALLER, Request::Application(Pay { neighbour: a as u32, amount: b })),
        8 => Whatever::Request(CALLER, Request::Snapshot),
        9 => Whatever::Request(CALLER, Request::Last),
        10 => Whatever::Timer(a as usize),
        _ => Whatever::Restart,
    }
}

fn stream_input((kind, from, [number, a, b]): RawInput) -> Whatever<StreamMessage, stream::Request> {
    let packet =
        |packet| Whatever::Message(from, StreamMessage::Link(Attempt { number: 1, base: 0 }, packet));
    let data = |body| packet(Packet::Data { number, body });
    let side = if a % 2 == 0 { Side::Left } else { Side::Right };
    match kind {
        0 | 1 => data(stream::Body::Item(Item { offset: a, side, key: a as u32, pairs: b })),
        2..=4 => data(stream::Body::Barrier { epoch: a }),
        5 => data(stream::Body::Copied { epoch: a, stored: b, pairs: [(1, b)].into() }),
        6 => packet(Packet::Ack { number }),
        7 if number == 0 => Whatever::Message(from, StreamMessage::Lost { attempt: a }),
        7 if number == 1 => Whatever::Message(from, StreamMessage::Restore(Attempt { number: a, base: b })),
        7 | 8 => Whatever::Request(CALLER, stream::Request::Append(Entry { side, value: b as u32 })),
        11 if number == 0 => Whatever::Restart,
        _ => Whatever::Timer(a as usize),
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn no_input_makes_a_process_panic(id in 1..4_u32, is_coloured: bool, ordered: bool, inputs in raw_inputs()) {
        let marks = if is_coloured { Marks::Colours } else { Marks::Markers };
        let inputs = Vec::from_iter(inputs.into_iter().map(|it| process_input(marks, it)));
        let survived = survives::<Snapshot<Bank>>(&Config { marks, ordered, ..config(2) }, NodeId(id), &inputs, |node, disk| {
            if *node.recorder() == disk.recorder { Ok(()) } else { Err("its memory and its disk differ".into()) }
        });
        prop_assert_eq!(survived, Ok(()));
    }

    #[test]
    fn no_input_makes_a_stream_panic(id in 1..7_u32, is_aligned: bool, inputs in raw_inputs()) {
        let barriers = if is_aligned { Barriers::Aligned } else { Barriers::Unaligned };
        let config = stream::Config { barriers, ..stream::Config::new((1..=5).map(NodeId)) };
        let inputs = Vec::from_iter(inputs.into_iter().map(stream_input));
        let survived = survives::<Stream>(&config, NodeId(id), &inputs, |_, disk| {
            // Only one checkpoint runs at a time. So an operator needs its saved state for at most two: the
            // last complete one, and the one under way.
            if disk.copies.len() <= 2 { Ok(()) } else { Err("it keeps more than two copies".into()) }
        });
        prop_assert_eq!(survived, Ok(()));
    }
}
