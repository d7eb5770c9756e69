//! No sequence of messages makes a node panic, under any settings that are valid. The inputs are random, and
//! biased towards extremes.
use synod_gossip::{rumour, swim};
use synod_protocol::{Caller, ClientId, Input, Node, NodeId, by_hand::fuzz, mix64};

struct Random(u64);

impl Random {
    fn of<T: Copy>(&mut self, among: &[T]) -> T {
        self.0 = mix64(self.0);
        among[self.0 as usize % among.len()]
    }

    fn node(&mut self) -> NodeId {
        let stranger = self.of(&[0, 5, u32::MAX, 1, 2, 3, 4, 4]);
        NodeId(self.of(&[1, 1, 2, 2, 3, 3, 4, stranger]))
    }

    fn number(&mut self) -> u64 {
        let extreme = self.of(&[3, 4, 5, 6, u64::MAX - 1, u64::MAX]);
        self.of(&[0, 0, 1, 1, 2, extreme])
    }

    fn list<T>(&mut self, item: impl Fn(&mut Random) -> T) -> Vec<T> {
        (0..self.of(&[0, 1, 2, 3])).map(|_| item(self)).collect()
    }
}

/// Feeds n1 of four nodes, and checks that it writes before it sends, and sends only to nodes of the cluster.
fn feed<N: Node>(
    config: fn(&mut Random) -> N::Config,
    message: fn(&mut Random) -> N::Message,
    timers: &[N::Timer],
    requests: &[N::Request],
) where
    N::Request: Copy,
{
    for seed in 0..200 {
        let random = &mut Random(seed);
        let config = config(random);
        let inputs = (0..200).map(|number| match random.of(&[0, 1, 1, 2, 2, 2]) {
            0 => Input::Request(Caller { client: ClientId(1), number, via: NodeId(1) }, random.of(requests)),
            1 => Input::Timer(random.of(timers)),
            _ => Input::Message(random.node(), message(random)),
        });
        fuzz::feed::<N>(&config, NodeId(1), seed, inputs, |to| (1..=4).contains(&to.0));
    }
}

#[test]
fn no_message_makes_a_site_panic() {
    use rumour::{Config, Exchange::*, Item, Request::*, RumourMessage::*, Timer::*, Update, Version};
    fn version(random: &mut Random) -> (u32, Version) {
        (random.of(&[0, 1, u32::MAX]), Version { number: random.number(), site: random.node() })
    }
    fn update(random: &mut Random) -> Update {
        let (key, version) = version(random);
        Update { key, item: Item { version, value: random.of(&[None, Some(i64::MIN)]) } }
    }
    feed::<rumour::Rumour>(
        |random| Config {
            exchange: random.of(&[Push, rumour::Exchange::Pull, PushPull]),
            k: random.of(&[1, u32::MAX]),
            feedback: random.of(&[false, true]),
            coin: random.of(&[false, true]),
            anti_entropy_every: random.of(&[0, 1, u32::MAX]),
            ..Config::new(4)
        },
        |random| match random.of(&[0, 1, 2, 3, 4, 5]) {
            0 => rumour::RumourMessage::Pull,
            1 => Rumours(random.list(update)),
            2 => Feedback(random.list(|random| (0, version(random).1, random.of(&[false, true])))),
            3 => Checksum(random.number()),
            4 => Versions(random.list(version)),
            _ => Missing { updates: random.list(update), wanted: random.list(|random| version(random).0) },
        },
        &[Cycle, AntiEntropy],
        &[Write { key: 0, value: 1 }, Delete { key: 1 }, Read { key: 2 }],
    );
}

#[test]
fn no_message_makes_a_member_panic() {
    use swim::{Body, Config, Probe, Request, State::*, Status, SwimMessage, Timer::*, Update};
    feed::<swim::Swim>(
        |random| Config {
            founders: random.of(&[1, 4]),
            k: random.of(&[0, 1, u32::MAX]),
            alpha: random.of(&[0, 1, u32::MAX]),
            lifeguard: random.of(&[false, true]),
            lambda: random.of(&[1, u32::MAX]),
            updates_per_packet: random.of(&[1, u32::MAX]),
            reconnect_every: random.of(&[1, u32::MAX]),
            ..Config::new(4)
        },
        |random| {
            let probe = Probe { prober: random.node(), target: random.node(), period: random.number() };
            let bodies = [Body::Ping(probe), Body::PingReq(probe), Body::Ack(probe), Body::Join, Body::Leave];
            let updates = random.list(|random| {
                let state = random.of(&[Unknown, Alive, Suspect, Failed, Left]);
                Update {
                    member: random.node(),
                    status: Status { incarnation: random.number(), state },
                    by: random.node(),
                }
            });
            SwimMessage { body: random.of(&bodies), updates }
        },
        &[Period, AckOverdue, Reconnect],
        &[Request::Members, Request::Leave, Request::Join],
    );
}
