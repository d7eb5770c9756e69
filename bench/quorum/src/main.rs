//! Prints the tables of `subjects/quorum/README.md`: how often no quorum is up, and how often a get right after a put
//! sees it.
//!
//! Each trial is a run of the simulator in which nothing is left to chance: its calls, crashes and delays are
//! given as deviations, as in a replay file.
//!
//! A deviation overrides one random decision of the simulator; a `Strike` is an injected fault. `Abd` is the
//! register of Attiya, Bar-Noy and Dolev. In `Dynamo`, a key's homes are its replicas: the first servers of
//! its preference list.
use std::time::Duration;

use serde_json::json;
use synod_protocol::{
    Answer, ClientId, Node, NodeId, Nodes, Observer, Step, StepKind, Time, Violation, mix64,
};
use synod_quorum::{
    abd::{self, Abd},
    dynamo::{Config, Dynamo, Request, Response},
};
use synod_simulator::{
    self as simulator, Draws, Simulation, Site,
    deviations::{Call, Deviation, Draw},
};

const TRIALS: u32 = 60_000;

fn main() {
    println!("| | p = 0.1 | p = 0.3 | p = 0.5 |");
    for servers in [3, 5, 7] {
        unavailable(&format!("`Abd`, {servers} servers"), servers, &|up| abd_writes(servers, up));
    }
    for (name, sloppy) in [("strict", false), ("sloppy", true)] {
        let config = Config { sloppy, ..Config::new((1..=10).map(NodeId)) };
        unavailable(&format!("`Dynamo`, 10 servers, {name}"), 10, &|up| dynamo_puts(&config, up));
    }
    println!("\n| | SSDs | disks |");
    for (name, is_apart) in [("the coordinator is apart", true), ("the coordinator is a home", false)] {
        let [ssd, disk] = [SSD, DISK].map(|writes| {
            let mut chance = Chance(0);
            let fresh = (0..TRIALS).filter(|_| get_sees_put(is_apart, writes, &mut chance)).count();
            fresh as f64 * 100.0 / f64::from(TRIALS)
        });
        println!("| {name} | {ssd:.1} % | {disk:.1} % |");
    }
}

/// Tries a write with every set of servers that may be up, and adds up the probabilities of those with which
/// it fails, if each server is down with probability p.
fn unavailable(name: &str, servers: u32, writes: &dyn Fn(&[u32]) -> bool) {
    let sets =
        (0..1u32 << servers).map(|bits| Vec::from_iter((1..=servers).filter(|id| bits >> (id - 1) & 1 == 1)));
    let failing: Vec<i32> =
        sets.filter(|up| up.is_empty() || !writes(up)).map(|up| up.len() as i32).collect();
    let [a, b, c] = [0.1_f64, 0.3, 0.5].map(|p| {
        let sum: f64 = failing.iter().map(|up| (1.0 - p).powi(*up) * p.powi(servers as i32 - up)).sum();
        if sum < 1e-3 { format!("{sum:.1e}") } else { format!("{sum:.4}") }
    });
    println!("| {name} | {a} | {b} | {c} |");
}

/// Has one client make these calls, one right after the other, and returns the answer to the last one. Disks,
/// clients and the messages that have no deviation take a microsecond, the least that the simulator allows.
fn simulate<N: Node>(
    node: N::Config,
    (servers, client): (u32, u32),
    calls: &[(NodeId, N::Request)],
    mut deviations: Vec<Deviation>,
) -> Option<N::Response> {
    let instant = Duration::from_nanos(1_000)..Duration::from_nanos(1_001);
    let mut config = simulator::Config { nodes: servers, clients: client, ..simulator::Config::new(0) };
    (config.network.delay, config.network.to_self) =
        (simulator::Delay::Uniform(instant.clone()), instant.start);
    config.disk.sync = instant;
    config.client.try_for = config.client.give_up_after;
    let (client, at, count) = (ClientId(client), Time(2_000), calls.len() as u64);
    deviations.extend(
        calls
            .iter()
            .zip(1..)
            .map(|((via, _), number)| Deviation::Call(Call { client, number, at, via: *via })),
    );
    config.deviations = Some(deviations);
    let workload = |_: ClientId, nth: u64, _: &mut Draws| calls[(nth.min(count) - 1) as usize].1.clone();
    let ends = Time::ZERO.after(config.client.give_up_after);
    let mut run =
        Simulation::<N, _, _>::new(config, node, workload, Answered(0)).expect("the settings make sense");
    while run.observer().0 < count && run.now() < ends && run.step() {}
    let last = run.outcome().calls.into_iter().find(|call| (call.client, call.number) == (client, count));
    last?.returned.map(|(_, response)| response)
}

/// Counts the calls that were answered.
struct Answered(u64);

impl<N: Node> Observer<N> for Answered {
    fn observe(&mut self, step: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        self.0 += u64::from(
            matches!(&step.what, StepKind::Returned { answer, .. } if matches!(**answer, Answer::Done(_))),
        );
        Ok(())
    }
}

/// Crashes all other servers before the first call, for longer than a client waits.
fn only(up: &[u32], servers: u32) -> Vec<Deviation> {
    let crash = |id| {
        let strike = json!({ "at": 1_000, "lasts": Duration::from_secs(50), "victims": [id], "blow": { "crash": { "falls": null } } });
        Deviation::Strike(serde_json::from_value(strike).expect("replay files have strikes so"))
    };
    (1..=servers).filter(|id| !up.contains(id)).map(crash).collect()
}

/// Returns whether a write is answered while only the servers in `up` run. The writer is a client of the
/// first of them.
fn abd_writes(servers: u32, up: &[u32]) -> bool {
    let (config, write) =
        (abd::Config::new((1..=servers).map(NodeId)), abd::Request::Write { key: 0, value: 1 });
    simulate::<Abd<u8>>(config, (servers, up[0]), &[(NodeId(up[0]), write)], only(up, servers)).is_some()
}

/// The client asks the first server of the key's preference list that is up.
fn dynamo_puts(config: &Config, up: &[u32]) -> bool {
    let via = preference(config).into_iter().find(|id| up.contains(&id.0)).expect("some server is up");
    simulate::<Dynamo<u8>>(config.clone(), (10, 1), &[(via, PUT)], only(up, 10)) == Some(Response::Written)
}

const PUT: Request<u8> = Request::Put { key: 0, value: Some(1), context: None };

fn preference(config: &Config) -> Vec<NodeId> {
    config.ring().expect("it has servers").preference(0).copied().collect()
}

/// A delay in milliseconds, as Bailis et al. (2012) fit it to LinkedIn's: with probability `share` it is
/// Pareto with `min` and `shape`, and otherwise exponential with `rate`.
#[derive(Clone, Copy)]
struct Delay {
    share: f64,
    min: f64,
    shape: f64,
    rate: f64,
}

const SSD: Delay = Delay { share: 0.9122, min: 0.235, shape: 10.0, rate: 1.66 };
/// Only writes are slower with disks.
const DISK: Delay = Delay { share: 0.38, min: 1.05, shape: 1.51, rate: 0.183 };

/// Counts its draws, so that every run gives the same figures.
struct Chance(u64);

impl Chance {
    /// Returns a number above 0 and up to 1.
    fn unit(&mut self) -> f64 {
        self.0 += 1;
        ((mix64(self.0) >> 11) + 1) as f64 / (1u64 << 53) as f64
    }

    fn delay(&mut self, Delay { share, min, shape, rate }: Delay) -> f64 {
        if self.unit() <= share { min / self.unit().powf(1.0 / shape) } else { -self.unit().ln() / rate }
    }
}

/// One put, and a get at the moment of its answer, with three replicas and R = W = 1.
///
/// In Bailis's model the coordinator is not a replica. `is_apart` emulates that with a fourth home, which
/// coordinates the put, waits for one more, and is out of the get's reach.
fn get_sees_put(is_apart: bool, writes: Delay, chance: &mut Chance) -> bool {
    let extra = usize::from(is_apart);
    let servers = Config::new((1..=5).map(NodeId));
    let config =
        Config { points: 1, replicas: 3 + extra, read_quorum: 1, write_quorum: 1 + extra, ..servers };
    let ring = preference(&config);
    // The put goes to the key's first home. The get goes to the fifth server, which holds no replica.
    let (writer, reader) = (ring[0], ring[4]);
    // Each link carries one message before the get is answered: the put, the get, or the answer to one of
    // them.
    let first = |site, from: NodeId, to: NodeId, value| {
        // Fixes the delay or the loss of the first message (`k: 0`) on the link from `a` to `b`.
        Deviation::Draw(Draw { site, a: from.0.into(), b: to.0.into(), k: 0, value })
    };
    // The value 1 loses the get on its way to the put's coordinator.
    let mut deviations = Vec::from_iter(is_apart.then(|| first(Site::Loss, reader, writer, 1)));
    for &home in &ring[..config.replicas] {
        for (from, to, delay) in
            [(writer, home, writes), (home, writer, SSD), (reader, home, SSD), (home, reader, SSD)]
        {
            deviations.push(first(Site::Delay, from, to, (chance.delay(delay) * 1e6) as i64));
        }
    }
    match simulate::<Dynamo<u8>>(
        config,
        (5, 1),
        &[(writer, PUT), (reader, Request::Get { key: 0 })],
        deviations,
    ) {
        Some(Response::Found { siblings, .. }) => !siblings.is_empty(),
        other => panic!("the get is answered with {other:?}"),
    }
}
