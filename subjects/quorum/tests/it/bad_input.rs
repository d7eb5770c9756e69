//! No sequence of inputs makes a server panic, and a server boots from the records that it wrote.
use proptest::{
    collection::vec,
    prelude::*,
    sample::select,
    test_runner::{Config as Cases, RngSeed},
};
use synod_protocol::{Caller, ClientId, Effects, Input, Node, NodeId, Time, by_hand::fuzz::feed};
use synod_quorum::{
    CallId,
    abd::{self, Abd, AbdMessage, Tag, Tagged},
    dynamo::{self, Body, Context, Dynamo, DynamoMessage, Sibling, Versions, Writer},
};
use synod_vector_clock::VersionVector;

/// A selector for the kind of input, and six numbers for its fields. The last two, `a` and `b`, fill
/// whichever fields that kind has.
type RawInput = (u8, [u64; 6]);

/// There are few numbers, so that inputs collide, and they include the greatest.
fn inputs() -> impl Strategy<Value = Vec<RawInput>> {
    let number = select(vec![0, 1, 1, 1, 2, 2, 3, 4, u64::MAX - 1, u64::MAX]);
    vec((any::<u8>(), proptest::array::uniform6(number)), 0..150)
}

/// Feeds all inputs to n1, and returns it with another one that has booted from its records.
fn feed_and_reboot<N: Node>(config: &N::Config, inputs: impl Iterator<Item = Input<N>>) -> [N; 2] {
    let (server, disk) = feed(config, NodeId(1), 0, inputs, |_| true);
    [server, Effects::default().boot(Time::ZERO, NodeId(1), config, disk)]
}

fn caller(client: u64, number: u64) -> Caller {
    Caller { client: ClientId(client as u32), number, via: NodeId(1) }
}

fn abd_input((kind, [from, client, number, key, a, b]): RawInput) -> Input<Abd<u64>> {
    let caller = caller(client, number);
    let key = key % 2;
    let call = CallId::from(caller);
    let tag = Tag { number: a, client: ClientId(b as u32) };
    let copy = Tagged { tag, value: b.checked_sub(1) };
    let message = match kind % 7 {
        0 => return Input::Request(caller, abd::Request::Read { key }),
        1 => return Input::Request(caller, abd::Request::Write { key, value: a }),
        2 => return Input::Timer(abd::Timer::Again(caller.client)),
        3 => AbdMessage::Query { call, key },
        4 => AbdMessage::Value { call, key, copy },
        5 => AbdMessage::Store { call, key, copy },
        _ => AbdMessage::Stored { call, key, tag },
    };
    Input::Message(NodeId(from as u32), message)
}

fn dynamo_input((kind, [from, era, number, key, a, b]): RawInput) -> Input<Dynamo<u64>> {
    use dynamo::{Request, Timer};
    let caller = caller(1, number);
    let home = NodeId(a as u32);
    let value = b.checked_sub(2);
    let call = CallId::from(caller);
    let writer = |server: u64| Writer { server: NodeId(server as u32), disk: 0, epoch: 1 }.into();
    let seen = VersionVector::of([(writer(a), b)]).expect("a vector");
    let mut versions = Versions::default();
    // If this is refused, the versions are empty, which is an input as well.
    let _ = versions.write(writer(from), &seen, Sibling { by: call, value });
    let body = match kind % 20 {
        0 => return Input::Request(caller, Request::Get { key }),
        1 => return Input::Request(caller, Request::Put { key, value, context: None }),
        2 => {
            return Input::Request(
                caller,
                Request::Put { key, value, context: Some(Context { key: era, seen }) },
            );
        }
        3 => return Input::Timer(Timer::Patience(call)),
        4 => return Input::Timer(Timer::HandOff),
        5 => return Input::Timer(Timer::Compare),
        6 => return Input::Timer(Timer::Collect),
        7 => Body::Get { call, key, home },
        8 => Body::Versions { call, key, home, versions },
        9 => Body::Put { call, key, home, versions },
        10 => Body::Stored { call, key, home },
        11 => Body::Repair { key, versions },
        12 => Body::Handoff { key, versions },
        13 => Body::Taken { key, seen },
        14 => Body::Hashes(vec![(a as u32, b), (b as u32 >> 2, a)]),
        15 => Body::Differ { leaves: [a as u32, 8 + b as u32 % 8].into(), keys: vec![(key, b)] },
        16 => Body::Census([key, a].into()),
        17 => Body::Dead([key, a].into()),
        18 => Body::Forget { key, seen },
        _ => Body::Outdated,
    };
    // A server rejects data from an era (a round of tombstone collection) below the highest that it has seen,
    // so high eras are rare.
    let era = if kind > 250 { era } else { era % 2 };
    Input::Message(NodeId(from as u32), DynamoMessage { era, body })
}

proptest! {
    #![proptest_config(Cases { cases: 100, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Cases::default() })]

    #[test]
    fn abd_takes_any_inputs(inputs in inputs(), servers in 1..5u32) {
        let [server, booted] = feed_and_reboot(&abd::Config::new((1..=servers).map(NodeId)), inputs.into_iter().map(abd_input));
        prop_assert_eq!(server.disk(), booted.disk());
    }

    #[test]
    fn dynamo_takes_any_inputs(inputs in inputs(), servers in 1..7u32, sloppy: bool, tree_levels in select(vec![1, 10])) {
        let config = dynamo::Config { sloppy, tree_levels, ..dynamo::Config::new((1..=servers).map(NodeId)) };
        let [server, booted] = feed_and_reboot(&config, inputs.into_iter().map(dynamo_input));
        prop_assert_eq!(server.disk(), booted.disk());
        prop_assert_eq!((server.hints(), server.tombstones()), (booted.hints(), booted.tombstones()));
    }
}
