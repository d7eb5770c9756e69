//! A disk writes a short record for the snapshot of a large state, and computes the snapshot again at boot.
use std::sync::Arc;

use rand::{RngExt, SeedableRng, rngs::Xoshiro256PlusPlus};
use synod_kv::{Command, Store, Value as Stored};
use synod_paxos::multi::{Accept, Acceptor, Config, MultiPaxos, Record, Slot, Timer, Value};
use synod_protocol::{ClientId, Durable, Effect, Effects, Input, Node, Shared, StateMachine, Time};

use crate::servers::{MultiMessage, Replicas, Request, ask, b, executed, members, n, settle, with_leader_of};

type Server = MultiPaxos<Store>;

/// Eight values of this length make a state large.
const VALUE_BYTES: usize = 128 << 10;

fn large_put(key: u64) -> Request {
    Command::Put { key, value: Stored::Text("x".repeat(VALUE_BYTES)) }.into()
}

struct Generator(Xoshiro256PlusPlus);

impl Generator {
    fn below(&mut self, end: usize) -> usize {
        self.0.random_range(0..end)
    }

    /// Each of these settings may differ from one boot to the next.
    fn config(&mut self) -> Config {
        Config {
            spares: (4..4 + self.below(2) as u32).map(n).collect(),
            window: 4 + self.below(3),
            max_slots_per_message: 4,
            snapshot_every: [1, 5, 40][self.below(3)],
            kept_behind_snapshot: [0, 3, 300, 300][self.below(4)],
            ..Config::new((1..=3 - self.below(2) as u32).map(n))
        }
    }

    /// Calls come again, late, and with another request under the same number. The appends show which of them
    /// took effect.
    fn value(&mut self, slot: usize, puts: &[Shared<Request>]) -> Value<Command> {
        let command = match self.below(10) {
            0 => return Value::NoOp,
            1 | 2 => Shared::new(members(&[1, 2, 3 + self.below(2) as u32])),
            3 | 4 => Shared::new(Command::Append { key: 99, text: format!("{slot} ") }.into()),
            5 => Shared::new(Command::Delete { key: self.below(puts.len()) as u64 }.into()),
            _ => puts[self.below(puts.len())].clone(),
        };
        Value::Command {
            client: ClientId(self.below(4) as u32),
            number: (slot / 2 + self.below(4)) as u64,
            command,
        }
    }
}

/// How often the cases that matter came up.
#[derive(Debug, Default)]
struct Counts {
    small: usize,
    shortened: usize,
    first_is_shortened: usize,
    chosen_lagged: usize,
    installed: usize,
    split: usize,
}

/// The follower n2, with the fold of its records as a real disk writes and reads them.
struct Follower {
    server: Server,
    out: Effects<Server>,
    disk: Acceptor<Store>,
    counts: Counts,
}

impl Follower {
    fn new(config: &Config, counts: Counts) -> Follower {
        let mut out = Effects::default();
        let server = out.boot(Time::ZERO, n(2), config, Acceptor::default());
        Follower { server, out, disk: Acceptor::default(), counts }
    }

    fn restart(&mut self, config: &Config) {
        self.server = self.out.boot(Time::ZERO, n(2), config, self.disk.clone());
        self.finish_step();
    }

    fn hand(&mut self, message: MultiMessage) {
        self.out.step(Time::ZERO, &mut self.server, &Input::Message(n(1), message));
        self.finish_step();
    }

    fn accept(&mut self, round: u64, first: Slot, values: &[Value<Command>], chosen: Slot) {
        self.hand(MultiMessage::Accept(Accept {
            ballot: b(round, 1),
            first,
            values: values.into(),
            chosen,
            round: 0,
        }));
    }

    /// Sends the follower the rest of `log` as chosen proposals, in n1's ballot of this round.
    fn follow(&mut self, round: u64, log: &[Value<Command>]) {
        let chosen = self.server.chosen();
        for (values, first) in log[chosen.0 as usize..].chunks(4).zip((chosen.0 + 1..).step_by(4)) {
            let (first, last) = (Slot(first), Slot(first).plus(values.len() - 1));
            self.accept(round, first, values, last);
        }
        assert_eq!(self.server.chosen(), Slot(log.len() as u64));
    }

    /// Writes the records of the step, and lets the server execute all that is chosen.
    fn finish_step(&mut self) {
        let mut has_more = false;
        for effect in self.out.as_slice() {
            has_more |= matches!(effect, Effect::SetTimer(Timer::Execute, _));
            let Effect::Persist(record) = effect else { continue };
            let written = Server::shortened(record).unwrap_or_else(|| record.clone());
            self.counts.small += usize::from(matches!(written, Record::Snapshot { .. }));
            if let Record::ShortSnapshot { through, .. } = written {
                assert!(serde_json::to_vec(&written).expect("it is plain data").len() < 2_000);
                self.counts.shortened += 1;
                self.counts.first_is_shortened += usize::from(self.disk.snapshot.is_none());
                self.counts.chosen_lagged += usize::from(self.disk.chosen < through);
            }

            let read = Server::expanded(&self.disk, written);
            assert!(read == *record, "a record reads back as another one");
            self.disk.apply(&read);
        }
        assert!(self.disk == *self.server.acceptor(), "the disk differs from the plain fold");

        if has_more {
            self.out.step(Time::ZERO, &mut self.server, &Input::Timer(Timer::Execute));
            self.finish_step();
        }
    }

    /// Rebuilds the disk from a checkpoint, if that is split into a base state and records.
    fn checkpoint(&mut self) {
        let Some((first, records)) = self.disk.split() else { return };
        self.disk = first;
        for record in records {
            self.disk.apply(&Server::expanded(&self.disk, record));
        }
        self.counts.split += 1;
    }
}

#[test]
#[ignore = "slow"]
fn short_records_expand_to_the_snapshots_that_were_taken() {
    let puts: Vec<_> = (0..12).map(|key| Shared::new(large_put(key))).collect();
    let mut counts = Counts::default();
    for seed in 0..13 {
        let mut generator = Generator(Xoshiro256PlusPlus::seed_from_u64(seed));
        let mut log = Vec::new();
        let mut round = 1;

        // A checkpoint is split only beyond 256 votes. One follower takes no snapshot, so that it gets there
        // whatever is drawn.
        let keeps_votes = seed == 12;
        let snapshot_every = if keeps_votes { 10_000 } else { 60 };
        let mut follower = Follower::new(&Config { snapshot_every, ..generator.config() }, counts);
        for _ in 0..150 {
            for _ in 0..=generator.below(5) {
                let value = generator.value(log.len(), &puts);
                // A change without introductions forces an early snapshot, so the last seeds have no changes.
                let is_change = matches!(&value, Value::Command { command, .. } if matches!(**command, Request::Reconfigure(_)));
                log.push(if is_change && seed >= 8 { Value::NoOp } else { value });
            }

            match generator.below(30) {
                0 | 1 if !keeps_votes => follower.restart(&generator.config()),
                2..=5 => follower.checkpoint(),
                6 | 7 => {
                    // A leader proposes a value that is never chosen.
                    let chosen = follower.server.chosen();
                    follower.accept(round + 1, chosen.next(), &[generator.value(log.len(), &puts)], chosen);
                    round += 2;
                }
                8 if !keeps_votes => {
                    let mut peer =
                        Follower::new(&Config { snapshot_every: 1, ..generator.config() }, Counts::default());
                    log.extend((0..20).map(|_| generator.value(0, &puts)).collect::<Vec<_>>());
                    peer.follow(round, &log);
                    let before = follower.server.chosen();
                    let snapshot = peer.disk.snapshot.expect("one was due");
                    follower.hand(MultiMessage::Install { ballot: b(round, 1), snapshot });
                    follower.counts.installed += usize::from(follower.server.chosen() > before);
                }
                _ => {}
            }
            follower.follow(round, &log);
        }
        counts = follower.counts;
    }

    let Counts { small, shortened, first_is_shortened, chosen_lagged, installed, split } = counts;
    assert!(shortened > 100 && chosen_lagged > 100 && small > installed, "{counts:?}");
    assert!(first_is_shortened > 0 && installed > 0 && split > 0, "{counts:?}");
}

/// n1 has a large put chosen for each of these numbers, under one of 32 keys. The state then holds 4 MiB.
fn write(replicas: &mut Replicas, numbers: impl IntoIterator<Item = u64>) {
    for number in numbers {
        ask(replicas, 1, 1, number, large_put(number % 32));
    }
}

fn compacting(nodes: u32) -> Replicas {
    with_leader_of(Config { snapshot_every: 1, kept_behind_snapshot: 0, ..Config::new((1..=nodes).map(n)) })
}

#[test]
fn the_log_of_a_large_state_stays_near_a_quarter_of_it() {
    let mut replicas = compacting(1);
    write(&mut replicas, 1..=40);
    let votes = (41..=70).map(|number| {
        write(&mut replicas, [number]);
        replicas.node(1).acceptor().votes.len()
    });
    let max = votes.max().expect("there were writes");
    assert!((7..=8).contains(&max), "{max} votes for a state of 32 values");
}

#[test]
fn a_short_record_that_is_not_expanded_loses_nothing() {
    let mut replicas = compacting(1);
    write(&mut replicas, 1..=40);
    let mut disk = Acceptor::<Store>::default();
    for record in replicas.records(1) {
        disk.apply(&Server::shortened(&record).unwrap_or(record));
    }
    assert!(disk.cut < replicas.disk(1).cut);

    let schedule = Arc::new(replicas.node(1).schedule().clone());
    for through in [Slot::ZERO, Slot(41), Slot(u64::MAX)] {
        let short = Record::ShortSnapshot { through, schedule: schedule.clone(), cut: through };
        assert!(Server::expanded(&disk, short.clone()) == short, "the votes up to {through} are not there");
    }
    disk.chosen = Slot(40);
    let server: Server = Effects::default().boot(Time::ZERO, n(1), &Config::new([n(1)]), disk);
    assert!(server.replicated() == replicas.node(1).replicated());
}

#[test]
fn a_leader_gives_a_large_snapshot_time_to_arrive_and_keeps_the_slots_after_it() {
    let mut replicas = compacting(3);
    replicas.isolate(3);
    write(&mut replicas, 1..=40);
    replicas.heal();
    assert_eq!(replicas.node(1).state_machine().size().map(|size| size >> 20), Some(4));
    let mut sent_at = Vec::new();
    for heartbeat in 0..9 {
        replicas.fire(1, Timer::Heartbeat);
        while replicas.deliver_if(|envelope| !matches!(envelope.message, MultiMessage::Install { .. })) > 0 {}
        sent_at.extend(replicas.kinds_on_the_way().iter().map(|_| heartbeat));
        replicas.drop_if(|_| true);
    }
    // A transfer counts as lost after two heartbeats, and a snapshot of this size gets one more.
    assert_eq!(sent_at, [0, 3, 6]);

    let cut = replicas.disk(1).cut;
    replicas.isolate(3);
    write(&mut replicas, 41..=60);
    assert_eq!(replicas.disk(1).cut, cut);
    replicas.heal();
    settle(&mut replicas, 1);
    assert_eq!(executed(&replicas), [60; 3]);
}
