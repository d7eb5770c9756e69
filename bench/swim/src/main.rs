//! Synod's SWIM beside Foca, on one simulated network in virtual time. One member crashes; the table has what
//! the others send, and how many periods pass until the first and the last of them has removed it.
use std::{collections::BTreeMap, time::Duration};

use synod_gossip::swim::Config;
use synod_protocol::mix64;

mod members;
use members::{Member, Ours, Outputs, Theirs};

const SEEDS: u64 = 10;

/// The crash happens in this period, and the run ends after `PERIODS`.
const CRASH: u32 = 10;
const PERIODS: u32 = 50;

fn main() {
    println!("| members | implementation | packets | bytes | first removal | last removal |");
    println!("|--:|---|--:|--:|--:|--:|");
    for members in [8, 32, 100] {
        let config = Config { lifeguard: false, ..Config::new(members) };
        row::<Theirs>("Foca", &config);
        row::<Ours>("Synod", &config);
        row::<Ours>("Synod with Lifeguard", &Config::new(members));
    }
}

fn row<M: Member>(name: &str, config: &Config) {
    let runs: Vec<[f64; 4]> = (0..SEEDS).map(|seed| run::<M>(config, seed)).collect();
    let [packets, bytes, first, last] =
        [0, 1, 2, 3].map(|at| runs.iter().map(|it| it[at]).sum::<f64>() / SEEDS as f64);
    println!("| {} | {name} | {packets:.2} | {bytes:.1} | {first:.1} | {last:.1} |", config.addresses);
}

enum Input<T> {
    Packet(u32, Vec<u8>),
    Timer(T),
}

/// A network that delays each packet by 1 to 5 ms and loses none.
struct Network<T> {
    /// The key is the time of arrival, and a running number.
    queue: BTreeMap<(Duration, u64), (u32, Input<T>)>,
    count: u64,
    random: u64,
    packets: usize,
    bytes: usize,
}

impl<T> Network<T> {
    fn up_to(&mut self, max: Duration) -> Duration {
        self.random = mix64(self.random);
        Duration::from_nanos(self.random % max.as_nanos() as u64)
    }

    fn apply_outputs(&mut self, id: u32, now: Duration, outputs: Outputs<T>) {
        for (to, bytes) in outputs.packets {
            (self.packets, self.bytes, self.count) =
                (self.packets + 1, self.bytes + bytes.len(), self.count + 1);
            let at = now + Duration::from_millis(1) + self.up_to(Duration::from_millis(4));
            self.queue.insert((at, self.count), (to, Input::Packet(id, bytes)));
        }
        for (after, timer) in outputs.timers {
            self.count += 1;
            self.queue.insert((now + after, self.count), (id, Input::Timer(timer)));
        }
    }
}

/// Returns the packets and the bytes per member and period, and the periods from the crash of n1 to its first
/// and its last removal.
fn run<M: Member>(config: &Config, seed: u64) -> [f64; 4] {
    let mut network = Network { queue: BTreeMap::new(), count: 0, random: seed, packets: 0, bytes: 0 };
    let mut members = Vec::new();
    for id in 1..=config.addresses {
        let (mut outputs, phase) = (Outputs::default(), network.up_to(config.period));
        members.push(M::boot(id, config, mix64(seed << 32 | u64::from(id)), &mut outputs));
        network.apply_outputs(id, phase, outputs);
    }
    let (crash, mut removals) = (config.period * CRASH, Vec::new());
    while let Some(((now, _), (id, input))) = network.queue.pop_first()
        && now < config.period * PERIODS
    {
        if id == 1 && now >= crash {
            continue;
        }
        let (member, mut outputs) = (&mut members[id as usize - 1], Outputs::default());
        let before = member.others();
        match input {
            Input::Packet(from, bytes) => member.on_packet(from, &bytes, &mut outputs),
            Input::Timer(timer) => member.on_timer(timer, &mut outputs),
        }
        if member.others() < before {
            removals.push((now - crash).div_duration_f64(config.period));
        }
        network.apply_outputs(id, now, outputs);
    }
    assert_eq!(removals.len(), members.len() - 1, "each survivor removes one member (seed {seed})");
    let each = f64::from(config.addresses * PERIODS);
    [network.packets as f64 / each, network.bytes as f64 / each, removals[0], removals[removals.len() - 1]]
}
