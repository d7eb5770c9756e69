//! Raft, Paxos and two-phase commit under the simulator. Raft and Paxos have the settings and the clients of
//! `synod run`.
//!
//! `Config::safety` is the time limit of the phase in which faults are injected. An observer receives every
//! step of a run; `()` ignores them. A sweep is a search for bugs over many seeds.
use std::{cell::RefCell, time::Duration};

use criterion::{Criterion, Throughput::Elements};
use synod_atomic_commit::{Key, MicroOp, Response, Transaction, two_phase::TwoPhase};
use synod_lab_core::{Simulated, Subject, simulation, verdict::RunResult};
use synod_paxos_lab::{multi_paxos::MultiPaxos, paxos::Paxos};
use synod_protocol::{ClientId, Node, NodeId, Observer, Recording};
use synod_raft_lab::raft::FullRaft;
use synod_simulator::{Config, Draws, Fault, Outcome, Simulation, Tail};

use crate::{cpu_time::CpuTime, group::Group};

const CALLS: u64 = 8_000;
const SEEDS: u64 = 40;

pub fn benches(criterion: &mut Criterion<CpuTime>) {
    clusters(&mut Group::new(criterion, "cluster"));
    let group = &mut Group::new(criterion, "seeds");
    seeds::<FullRaft>(group);
    seeds::<MultiPaxos>(group);
    seeds::<Paxos>(group);
}

fn clusters(group: &mut Group<'_>) {
    for (workload, clients, faults) in
        [("5-clients", 5, &[][..]), ("64-clients", 64, &[]), ("all-faults", 64, &Fault::DEFAULT)]
    {
        let config = loaded(5, clients, faults);
        calls(group, &format!("{workload}/raft"), &config, |config| run::<FullRaft>(config, ()));
        calls(group, &format!("{workload}/multipaxos"), &config, |config| run::<MultiPaxos>(config, ()));
    }
    calls(group, "64-clients/2pc", &loaded(3, 64, &[]), two_phase_commit);

    // These rows show what each observer adds to `64-clients/raft`.
    let config = loaded(5, 64, &[]);
    calls(group, "invariants/raft", &config, |config| run::<FullRaft>(config, &mut *FullRaft::invariants()));
    calls(group, "tail/raft", &config, |config| run::<FullRaft>(config, Tail::default()));
    calls(group, "recording/raft", &config, |config| run::<FullRaft>(config, Recording::default()));
}

fn calls<N: Node>(group: &mut Group<'_>, name: &str, config: &Config, run: fn(&Config) -> Outcome<N>) {
    let check = |Outcome { violation, counts, .. }: Outcome<N>| {
        assert_eq!(violation, None);
        assert!(
            counts.ok + counts.failed + counts.unknown >= CALLS,
            "the clients made all calls: {counts:?}"
        );
        assert!(counts.ok > CALLS / 2, "most calls were answered: {counts:?}");
        counts
    };
    if let Some(counts) = group.bench(name, Elements(CALLS), || run(config), check) {
        let (messages, answered) = (counts.delivered as f64 / CALLS as f64, counts.ok);
        println!("cluster/{name}: {messages:.1} messages per call, {answered} calls answered\n");
    }
}

/// The clients call again as soon as they are answered.
fn loaded(nodes: u32, clients: u32, faults: &[Fault]) -> Config {
    let mut config = Config::new(1).with_faults(faults);
    (config.nodes, config.clients, config.operations) = (nodes, clients, CALLS);
    config.safety = Duration::from_secs(600);
    config.client.think = Duration::ZERO..Duration::ZERO;
    config
}

/// Runs the algorithm with this observer alone, so no invariant is checked unless the observer checks it.
pub fn run<A: Simulated>(config: &Config, observer: impl Observer<A::Node>) -> Outcome<A::Node> {
    let config = Config { tolerance: A::tolerance(config.nodes), ..config.clone() };
    let observer = RefCell::new(observer);
    simulation::<A>(&config, A::config(config.nodes), &observer).expect("the configuration is valid").run()
}

/// Each transaction appends to one list at each node. Every client has its own lists, so clients never
/// conflict.
fn two_phase_commit(config: &Config) -> Outcome<TwoPhase> {
    // A client takes its lists in turns, because its next Prepare can overtake the Commit that releases its
    // locks.
    const TURNS: u64 = 4;
    let nodes = u64::from(config.nodes);
    let mut settings = synod_atomic_commit::Config::new((1..=config.nodes).map(NodeId));
    settings.keys = nodes * TURNS * u64::from(config.clients + 1);
    let transaction = |client: ClientId, nth: u64, _: &mut Draws| {
        let first = nodes * (TURNS * u64::from(client.0) + nth % TURNS);
        let append = |key| MicroOp::Append { key: Key(key), value: nth as i64 };
        Transaction((first..first + nodes).map(append).collect())
    };
    let simulation = Simulation::<TwoPhase, _, _>::new(config.clone(), settings, transaction, ());
    let outcome = simulation.expect("the configuration is valid").run();
    let answers = outcome.calls.iter().filter_map(|call| call.returned.as_ref());
    let committed = answers.filter(|(_, answer)| matches!(answer, Response::Committed { .. })).count();
    assert!(committed as u64 >= CALLS, "only {committed} transactions committed");
    outcome
}

/// Measures the timed run of a sweep's seed, with its checks of invariants, linearizability and liveness.
fn seeds<A: Simulated>(group: &mut Group<'_>) {
    // Taking one field in a constant keeps the subject's other functions out of the build.
    let timed_run = const { Subject::of::<A>().timed_run };
    let run = |number| timed_run(&swarm::<A>(number), None).expect("the configuration is valid").ended;
    let check = |runs: Vec<RunResult>| {
        runs.iter().for_each(|run| assert_eq!(run.violation, None));
        assert!(runs.iter().any(|run| run.counts.crashes > 0), "faults were injected");
        assert!(runs.iter().map(|run| run.counts.ok).sum::<u64>() > 20 * SEEDS, "calls were answered");
    };
    group.bench(&format!("swarm/{}", A::NAME), Elements(SEEDS), || (0..SEEDS).map(run).collect(), check);
}

/// Ten simulated seconds under faults that the seed draws, in which eight clients make about 100 calls.
fn swarm<A: Simulated>(seed: u64) -> Config {
    let mut config = Config::new(seed);
    (config.nodes, config.clients, config.operations) = (5, 8, u64::MAX);
    config.safety = Duration::from_secs(10);
    config.client.think = Duration::ZERO..Duration::from_millis(1_240);
    config.tolerance = A::tolerance(config.nodes);
    config.swarm(&Fault::DEFAULT)
}
