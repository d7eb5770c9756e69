//! A scripted cluster with a clock, disks that take time, and a seeded network. Times are in milliseconds.
use std::{collections::BTreeMap, mem, ops::Range};

use rand::{RngExt, SeedableRng, rngs::Xoshiro256PlusPlus};
use synod_kv::{Command, Store};
use synod_protocol::{Caller, Effect, Event, Message, Time, by_hand};
use synod_raft::{Server, Settings, Timer};

use super::clients::Client;
use crate::{
    cluster::{Cluster, Envelope, n},
    extensions::servers::{ClientAnswer, Servers},
};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Network {
    /// A message takes a millisecond.
    Reliable,
    /// A tenth of all messages is lost, and a request takes up to 26 ms more.
    Lossy,
    /// As `Lossy`, and two replies in three take 200 to 2,200 ms.
    Reordering,
    /// As `Lossy`, but a fifth is lost.
    VeryLossy,
}

/// A future event of the simulation. `Sync` ends a server's fsync, and `Client` lets a client send or retry a
/// call.
pub(super) enum Scheduled {
    Message(Envelope),
    Timer(u32, Timer),
    Sync(u32),
    Request(Caller, Command),
    Answer(Caller, ClientAnswer),
    Client(usize),
}

/// The key of a planned event: its time, and a sequence number that breaks ties.
pub(super) type EventKey = (u64, u64);

pub(super) struct SeededRng(Xoshiro256PlusPlus);

impl SeededRng {
    pub(super) fn new(seed: u64) -> SeededRng {
        SeededRng(Xoshiro256PlusPlus::seed_from_u64(seed))
    }

    /// Returns 0 if the bound is 0.
    pub(super) fn below(&mut self, bound: u64) -> u64 {
        self.0.random_range(0..bound.max(1))
    }

    pub(super) fn percent(&mut self, chance: u64) -> bool {
        self.below(100) < chance
    }

    fn within(&mut self, range: Range<u64>) -> u64 {
        range.start + self.below(range.end - range.start)
    }
}

/// What servers have sent to each other.
#[derive(Default)]
pub(super) struct Traffic {
    pub(super) messages: u64,
    /// The messages that are not replies.
    pub(super) requests: u64,
    /// The length of the messages as JSON. It is counted only after a test has set it to `Some(0)`.
    pub(super) bytes: Option<usize>,
}

pub(super) struct World {
    pub(super) servers: Servers,
    pub(super) clients: Vec<Client>,
    pub(super) network: Network,
    pub(super) sync_ms: Range<u64>,
    /// By server. Servers hear each other if they are on the same side; all begin on side 0.
    pub(super) sides: BTreeMap<u32, u32>,
    pub(super) rng: SeededRng,
    pub(super) now: u64,
    pub(super) traffic: Traffic,
    /// How often each event was noted, by name.
    pub(super) event_counts: BTreeMap<&'static str, u64>,
    /// How many puts the test has submitted directly, without a client.
    pub(super) proposals: u64,
    /// The queue of future events.
    pub(super) event_queue: BTreeMap<EventKey, Scheduled>,
    planned: u64,
    timers: BTreeMap<(u32, Timer), EventKey>,
    syncs: BTreeMap<u32, EventKey>,
}

/// Plays the script with this many servers, once for each seed. `RAFT_SEEDS` sets their number.
pub(super) fn play(servers: u32, change: fn(&mut Settings), script: &dyn Fn(&mut World)) {
    let seeds = std::env::var("RAFT_SEEDS").map_or(2, |text| text.parse().expect("RAFT_SEEDS is a number"));
    for seed in 1..=seeds {
        println!("seed {seed}");
        let mut settings = Settings::new((1..=servers).map(n));
        change(&mut settings);
        let mut world = World {
            // The observer checks Figure 3 by what each step changed. Comparing whole logs as well would take
            // too long.
            servers: Cluster(by_hand::Cluster::with(settings, servers, |_| Ok(()))),
            clients: Vec::new(),
            network: Network::Reliable,
            sync_ms: 1..3,
            sides: (1..=servers).map(|id| (id, 0)).collect(),
            rng: SeededRng::new(seed),
            now: 0,
            traffic: Traffic::default(),
            event_counts: BTreeMap::new(),
            proposals: 0,
            event_queue: BTreeMap::new(),
            planned: 0,
            timers: BTreeMap::new(),
            syncs: BTreeMap::new(),
        };

        world.restart(&world.all());
        script(&mut world);
        world.check_history();
    }
}

impl World {
    pub(super) fn run(&mut self, ms: u64) {
        self.run_until(ms, &|_| false);
    }

    /// Runs until the condition holds or the time is up, and returns whether it holds.
    pub(super) fn run_until(&mut self, ms: u64, holds: &dyn Fn(&World) -> bool) -> bool {
        let end = self.now + ms;
        while !holds(self) {
            let Some(next) = self.event_queue.first_entry().filter(|next| next.key().0 <= end) else {
                self.now = end;
                return false;
            };
            let ((now, _), event) = next.remove_entry();
            self.now = now;
            self.servers.now = Time(now * 1_000_000);
            self.dispatch(event);
            self.take_effects();
        }
        true
    }

    pub(super) fn crash(&mut self, ids: &[u32]) {
        for &id in ids {
            self.servers.crash(id);
            self.syncs.remove(&id);
            self.event_queue.retain(
                |_, event| !matches!(event, Scheduled::Timer(of, _) | Scheduled::Sync(of) if *of == id),
            );
        }
    }

    /// A server that is up crashes first.
    pub(super) fn restart(&mut self, ids: &[u32]) {
        self.crash(ids);
        for &id in ids {
            // From now on, this server's records become durable only at a `Scheduled::Sync`.
            self.servers.slow_disk(id);
            self.servers.restart(id);
        }
        self.take_effects();
    }

    pub(super) fn plan(&mut self, after_ms: u64, event: Scheduled) -> EventKey {
        self.planned += 1;
        let ticket = (self.now + after_ms, self.planned);
        self.event_queue.insert(ticket, event);
        ticket
    }

    /// Schedules a delivery after a random delay, unless the network loses it.
    pub(super) fn transmit(&mut self, is_reply: bool, event: Scheduled) {
        let (loss_percent, extra_ms) = match self.network {
            Network::Reliable => (0, 0..0),
            Network::Reordering if is_reply && self.rng.below(3) > 0 => (10, 200..201 + self.rng.below(2000)),
            network => {
                (if network == Network::VeryLossy { 20 } else { 10 }, 0..if is_reply { 0 } else { 27 })
            }
        };

        if !self.rng.percent(loss_percent) {
            let delay = 1 + self.rng.within(extra_ms);
            self.plan(delay, event);
        }
    }

    fn dispatch(&mut self, event: Scheduled) {
        match event {
            Scheduled::Message(Envelope { from, to, message }) => {
                if self.servers.is_up(to.0) && self.sides[&from.0] == self.sides[&to.0] {
                    self.servers.0.hand(from.0, to.0, message);
                }
            }
            Scheduled::Timer(id, timer) => self.servers.fire(id, timer),
            Scheduled::Sync(id) => {
                self.syncs.remove(&id);
                self.servers.sync(id);
            }
            Scheduled::Request(caller, command) => self.on_request(caller, command),
            Scheduled::Answer(caller, response) => self.on_answer(caller, response),
            Scheduled::Client(client) => self.try_call(client),
        }
    }

    /// Schedules the timers, fsyncs, messages and responses of the servers' latest steps.
    pub(super) fn take_effects(&mut self) {
        for step in mem::take(&mut self.servers.told) {
            let id = step.node.0;
            for effect in step.effects {
                self.take_effect(id, effect);
            }
            if !self.syncs.contains_key(&id) {
                self.servers.sync(id);
            }
        }

        self.servers.steps.clear();
        for envelope in mem::take(&mut self.servers.network) {
            self.send(envelope);
        }
        for (caller, answer) in mem::take(&mut self.servers.answers) {
            self.transmit(true, Scheduled::Answer(caller, answer));
        }
    }

    fn take_effect(&mut self, id: u32, effect: Effect<Server<Store>>) {
        // Setting a timer again replaces its earlier deadline.
        if let Effect::SetTimer(timer, _) | Effect::CancelTimer(timer) = effect
            && let Some(ticket) = self.timers.remove(&(id, timer))
        {
            self.event_queue.remove(&ticket);
        }

        match effect {
            Effect::SetTimer(timer, after) => {
                let after = self.rng.within(after.start.as_millis() as u64..after.end.as_millis() as u64);
                let ticket = self.plan(after, Scheduled::Timer(id, timer));
                self.timers.insert((id, timer), ticket);
            }
            Effect::Persist(_) if !self.syncs.contains_key(&id) => {
                let after = self.rng.within(self.sync_ms.clone());
                let ticket = self.plan(after, Scheduled::Sync(id));
                self.syncs.insert(id, ticket);
            }
            Effect::Event(event) => *self.event_counts.entry(event.name()).or_default() += 1,
            _ => {}
        }
    }

    fn send(&mut self, envelope: Envelope) {
        if envelope.from == envelope.to {
            self.plan(0, Scheduled::Message(envelope));
            return;
        }
        let is_reply = envelope.message.kind().ends_with("Reply");
        self.traffic.messages += 1;
        self.traffic.requests += u64::from(!is_reply);
        if let Some(bytes) = &mut self.traffic.bytes {
            *bytes += serde_json::to_string(&envelope.message).expect("it is plain data").len();
        }
        self.transmit(is_reply, Scheduled::Message(envelope));
    }
}
