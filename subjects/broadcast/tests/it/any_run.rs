//! Property tests of broadcast under each of the four guarantees (`ALL`): random schedules, and arbitrary
//! inputs to one server.
use proptest::{prelude::*, sample::Index};
use synod_broadcast::{
    Broadcast, BroadcastMessage, CausalMessage, Dot, Guarantee, ProcessId, Timer, VersionVector,
};
use synod_protocol::{
    Caller, ClientId, NodeId,
    by_hand::alone::{Whatever, survives},
};

use crate::guarantees::{ALL, config, group};

/// One step of a schedule. A number names a server, and an `Index` picks a packet in flight. `Say` starts a
/// broadcast.
#[derive(Clone, Debug)]
enum Step {
    Say(u32),
    Deliver(Index),
    Lose(Index),
    Repeat(Index),
    Exchange(u32),
    Crash(u32),
    Sync(u32),
}

fn step() -> impl Strategy<Value = Step> {
    let node = || 1..4u32;
    prop_oneof![
        4 => node().prop_map(Step::Say),
        6 => any::<Index>().prop_map(Step::Deliver),
        1 => any::<Index>().prop_map(Step::Lose),
        1 => any::<Index>().prop_map(Step::Repeat),
        1 => node().prop_map(Step::Exchange),
        1 => node().prop_map(Step::Crash),
        2 => node().prop_map(Step::Sync),
    ]
}

/// Generates an arbitrary message. Its numbers are low, so that some messages are valid.
fn message() -> impl Strategy<Value = CausalMessage<String>> {
    let clock = prop::collection::vec((0..5u64, prop_oneof![0..4u64, Just(u64::MAX)]), 0..4);
    (0..5u64, clock).prop_map(|(from, clock)| CausalMessage {
        from: ProcessId(from),
        clock: VersionVector::of(clock.into_iter().map(|(process, counter)| (ProcessId(process), counter)))
            .expect("a sparse vector has a place for every process"),
        body: "whatever".into(),
    })
}

fn any_input() -> impl Strategy<Value = Whatever<BroadcastMessage<String>, String>> {
    let names = prop::collection::vec((0..5u64, 1..9u64), 0..6).prop_map(|names| {
        let dot = |(process, counter)| Dot { process: ProcessId(process), counter };
        BroadcastMessage::Has(names.into_iter().map(dot).collect())
    });
    let messages = prop::collection::vec(message(), 0..4).prop_map(BroadcastMessage::Messages);
    let caller = Caller { client: ClientId(1), number: 1, via: NodeId(1) };
    prop_oneof![
        6 => (0..5u32, messages).prop_map(|(from, message)| Whatever::Message(NodeId(from), message)),
        2 => (0..5u32, names).prop_map(|(from, message)| Whatever::Message(NodeId(from), message)),
        2 => Just(Whatever::Request(caller, "Lunch?".into())),
        1 => Just(Whatever::Timer(0)),
        1 => Just(Whatever::Restart),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    /// Integrity and the two orders are checked at each step, and agreement at the end.
    #[test]
    #[ignore = "slow"]
    fn guarantees_hold_in_any_run(steps in prop::collection::vec(step(), 0..60)) {
        for guarantee in ALL {
            let mut group = group(guarantee);
            (1..=3).for_each(|id| group.slow_disk(id));
            for (number, step) in (1..).zip(&steps) {
                let in_flight = group.network.len();
                match step {
                    Step::Say(node) => drop(group.call(*node, 1, number, format!("{number}"))),
                    Step::Deliver(which) if in_flight > 0 => {
                        let packet = group.network[which.index(in_flight)].clone();
                        group.deliver_one(|other| *other == packet);
                    }
                    Step::Lose(which) if in_flight > 0 => drop(group.network.remove(which.index(in_flight))),
                    Step::Repeat(which) if in_flight > 0 => {
                        let packet = group.network[which.index(in_flight)].clone();
                        group.network.push(packet);
                    }
                    Step::Exchange(node) if guarantee > Guarantee::BestEffort => group.fire(*node, Timer::Exchange),
                    Step::Crash(node) => {
                        group.crash(*node);
                        group.restart(*node);
                    }
                    Step::Sync(node) => group.sync(*node),
                    _ => {}
                }
            }
            // Best-effort broadcast does not promise agreement.
            if guarantee == Guarantee::BestEffort {
                continue;
            }
            // The faults are over. In each round, every server announces what it has, and the others send
            // what it lacks.
            for _ in 0..4 {
                for id in 1..=3 {
                    group.fire(id, Timer::Exchange);
                    (1..=3).for_each(|id| group.sync(id));
                    while group.deliver() > 0 {
                        (1..=3).for_each(|id| group.sync(id));
                    }
                }
            }
            for id in 2..=3 {
                prop_assert_eq!(&group.node(id).log().names, &group.node(1).log().names, "{:?}", guarantee);
                prop_assert_eq!(group.node(id).waiting(), 0);
            }
        }
    }

    #[test]
    fn a_server_survives_any_input(inputs in prop::collection::vec(any_input(), 0..40)) {
        for guarantee in ALL {
            let checked = survives::<Broadcast<String>>(&config(guarantee), NodeId(1), &inputs, |node, disk| {
                let names = node.log().messages.iter().map(CausalMessage::dot);
                let is_sound = node.log() == disk && names.collect::<std::collections::BTreeSet<_>>().len() == disk.messages.len();
                is_sound.then_some(()).ok_or_else(|| "a message stands twice in the log".into())
            });
            prop_assert!(checked.is_ok(), "{:?}", checked);
        }
    }
}
