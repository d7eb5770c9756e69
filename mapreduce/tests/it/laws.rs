//! Property tests: nodes never panic, and every job gives the result of a sequential run.
use proptest::prelude::*;
use synod_mapreduce::{
    Attempt, BadRecord, Config, Counters, Doing, JobId, Message, Order, Phase, Source, TaskId, Timer,
    text::{CRASHES_MAP, TextJob},
};
use synod_protocol::{
    Caller, ClientId, NodeId, Shared,
    by_hand::alone::{Whatever, survives},
};

use crate::cluster::{Cluster, Server, Wire, config, count};

/// A random action. Its numbers choose among the available targets.
#[derive(Clone, Copy, Debug)]
enum Move {
    Deliver(u8),
    Lose(u8),
    Fire(u8),
    Expire(u8),
    Crash(u8),
    Restart,
    Ask,
}

fn moves() -> impl Strategy<Value = Move> {
    prop_oneof![
        10 => any::<u8>().prop_map(Move::Deliver),
        1 => any::<u8>().prop_map(Move::Lose),
        8 => any::<u8>().prop_map(Move::Fire),
        1 => any::<u8>().prop_map(Move::Expire),
        1 => any::<u8>().prop_map(Move::Crash),
        2 => Just(Move::Restart),
        1 => Just(Move::Ask),
    ]
}

fn job(number: u64) -> TextJob {
    let texts = ["a b | b c | c a", &format!("a / {CRASHES_MAP} / b"), "x y z | x"];
    count(1 + number as u32 % 2, texts[number as usize % 3])
}

fn apply(cluster: &mut Cluster, step: Move, calls: &mut Vec<(Caller, TextJob)>) {
    let one_of = |among: &[u32], which: u8| among.get(usize::from(which) % among.len().max(1)).copied();
    let up: Vec<u32> = cluster.ids().filter(|id| cluster.is_up(*id)).collect();
    match step {
        Move::Deliver(which) | Move::Lose(which) if !cluster.network.is_empty() => {
            let index = usize::from(which) % cluster.network.len();
            let envelope = cluster.network.remove(index);
            if matches!(step, Move::Deliver(_)) && cluster.is_up(envelope.to.0) {
                cluster.hand(envelope.from.0, envelope.to.0, envelope.message);
            }
        }
        Move::Fire(which) => {
            let Some(id) = one_of(&up, which).filter(|id| *id > 1) else { return };
            let timer = if cluster.is_working(id) && which & 1 == 0 { Timer::Work } else { Timer::Heartbeat };
            cluster.fire(id, timer);
        }
        Move::Expire(which) if cluster.is_up(1) => {
            let worker = 2 + u32::from(which) % (cluster.ids().count() as u32 - 1);
            if cluster.is_armed(1, Timer::Lease(NodeId(worker))) {
                cluster.expire(worker);
            }
        }
        Move::Crash(which) => one_of(&up, which).into_iter().for_each(|id| cluster.crash(id)),
        Move::Restart => {
            let down = cluster.ids().find(|id| !cluster.is_up(*id));
            down.into_iter().for_each(|id| cluster.restart(id));
        }
        Move::Ask if cluster.is_up(1) => {
            let number = calls.len() as u64;
            let caller = cluster.call(1, 1 + number as u32, 1, job(number));
            calls.push((caller, job(number)));
        }
        _ => {}
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, ..ProptestConfig::default() })]

    /// Nodes crash, and messages are lost, duplicated and delayed. With one worker left, every job ends, and
    /// its output, counters and skipped records are those of a sequential run. The invariants are checked
    /// after each step.
    #[test]
    #[ignore = "slow"]
    fn every_job_comes_to_what_a_sequential_run_does(
        steps in prop::collection::vec(moves(), 1..120),
        survivor in 2u32..5,
        regions_survive in any::<bool>(),
    ) {
        let mut cluster = Cluster::with(Config { backup_after: Some(1), regions_survive, ..config(3) });
        let mut calls = Vec::new();
        apply(&mut cluster, Move::Ask, &mut calls);
        for step in steps {
            apply(&mut cluster, step, &mut calls);
        }
        for id in cluster.ids() {
            match (cluster.is_up(id), id == 1 || id == survivor) {
                (false, true) => cluster.restart(id),
                (true, false) => cluster.crash(id),
                _ => {}
            }
        }
        cluster.deliver();
        for id in cluster.workers().filter(|id| *id != survivor) {
            if cluster.is_armed(1, Timer::Lease(NodeId(id))) {
                cluster.expire(id);
            }
        }
        if cluster.jobs() > 0 {
            cluster.finish();
        }
        for (caller, job) in calls {
            // The answer may have been lost with the coordinator.
            let again = cluster.call(1, caller.client.0, caller.number, job.clone());
            cluster.finished(again, &job);
        }
    }

    /// Whatever a peer says, a node goes on, and each of its actions writes one record before its outputs.
    #[test]
    fn nobody_panics(
        id in 1u32..4,
        inputs in prop::collection::vec(any_input(), 0..40),
    ) {
        survives::<Server>(&config(2), NodeId(id), &inputs, |_, _| Ok(())).map_err(TestCaseError::fail)?;
    }
}

fn any_input() -> impl Strategy<Value = Whatever<Wire, TextJob>> {
    prop_oneof![
        6 => (0u32..5, message()).prop_map(|(from, message)| Whatever::Message(NodeId(from), message)),
        1 => (0u32..3, 0u64..3).prop_map(|(client, number)| {
            let caller = Caller { client: ClientId(client), number, via: NodeId(1) };
            Whatever::Request(caller, job(number))
        }),
        3 => (0usize..4).prop_map(Whatever::Timer),
        1 => Just(Whatever::Restart),
    ]
}

fn message() -> impl Strategy<Value = Wire> {
    let number = || prop_oneof![8 => 0u64..5, 1 => Just(u64::MAX)];
    let task = (number(), any::<bool>(), 0u32..4).prop_map(|(job, is_map, number)| {
        let phase = if is_map { Phase::Map } else { Phase::Reduce };
        TaskId { job: JobId(job), phase, number }
    });
    let doing = prop::option::of((number(), any::<bool>()));
    let sources = prop::collection::vec((number(), 1u32..4), 0..3);
    prop_oneof![
        (number(), doing, prop::option::of(number())).prop_map(|(life, doing, keeps)| Message::Heartbeat {
            life,
            doing: doing.map(|(attempt, is_reading)| Doing { attempt: Attempt(attempt), is_reading }),
            keeps: keeps.map(JobId),
        }),
        (number(), number(), any::<bool>()).prop_map(|(life, attempt, is_map)| Message::Completed {
            life,
            attempt: Attempt(attempt),
            output: (!is_map).then(Vec::new),
            counters: Counters::from([("lines".to_owned(), u64::MAX)]),
        }),
        (number(), number(), number()).prop_map(|(life, attempt, record)| Message::Failed {
            life,
            attempt: Attempt(attempt),
            record: BadRecord(record),
        }),
        (number(), task, number(), sources).prop_map(|(attempt, task, of, sources)| {
            let source = |(attempt, node)| Source { attempt: Attempt(attempt), node: NodeId(node) };
            let sources = sources.into_iter().map(source).collect();
            let job = Shared::new(job(of % 3));
            Message::Assign(Order { attempt: Attempt(attempt), task, job, skipped: [of].into(), sources })
        }),
        number().prop_map(|attempt| Message::Release { attempt: Attempt(attempt) }),
        number().prop_map(|before| Message::Forget { before: JobId(before) }),
        (number(), 0u32..4)
            .prop_map(|(attempt, partition)| Message::Read { attempt: Attempt(attempt), partition }),
        (number(), 0u32..4).prop_map(|(attempt, partition)| {
            Message::Region { attempt: Attempt(attempt), partition, region: Default::default() }
        }),
    ]
}
