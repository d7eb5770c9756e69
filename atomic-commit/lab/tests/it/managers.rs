//! Managers under random schedules, in which a log loses records whatever its resource has done since.
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
};

use synod_atomic_commit::{
    Answer, Caller, ClientId, Config, Durable, NodeId,
    paxos_commit::PaxosCommit,
    resource::{Effect, Manager, MessageOf, Outcome, OutcomeOf, PersistentOf, ResourceProtocol, Timer},
    two_phase::TwoPhase,
};
use synod_protocol::Message as _;
use synod_simulator::{Draws, Site};

use crate::database::{Database, Fault};

struct Host<P: ResourceProtocol> {
    manager: Manager<P, Database>,
    durable: PersistentOf<P, Database>,
    /// These effects wait for an fsync, so a crash loses them.
    waiting: Vec<Effect<P, Database>>,
    timers: BTreeSet<Timer<P::Timer>>,
}

impl<P: ResourceProtocol> Host<P> {
    fn boot(node: usize, durable: PersistentOf<P, Database>, database: Database) -> Self {
        let mut waiting = Vec::new();
        let manager = Manager::boot(NodeId(node as u32), &config(), durable.clone(), database, &mut waiting);
        Host { manager, durable, waiting, timers: BTreeSet::new() }
    }
}

fn config() -> Config {
    Config::new((0..3).map(NodeId))
}

/// The nodes 1 and 2 take part in each call, and the second refuses every fourth.
fn work(number: u64) -> BTreeMap<NodeId, i64> {
    let value = number as i64;
    [(NodeId(1), value), (NodeId(2), if value % 4 == 2 { -value } else { value + 1000 })].into()
}

struct Cluster<P: ResourceProtocol> {
    hosts: Vec<Host<P>>,
    network: Vec<(NodeId, NodeId, MessageOf<P, Database>)>,
    answers: Vec<(u64, OutcomeOf<Database>)>,
    /// The client's open call.
    caller: Caller,
}

impl<P: ResourceProtocol> Cluster<P> {
    fn new(client: ClientId) -> Self {
        let hosts = (0..3).map(|node| Host::boot(node, Default::default(), Database::default())).collect();
        let caller = Caller { client, number: 1, via: NodeId(0) };
        Cluster { hosts, network: Vec::new(), answers: Vec::new(), caller }
    }

    fn perform(&mut self, node: usize, count: usize) {
        let host = &mut self.hosts[node];
        for effect in host.waiting.drain(..count.min(host.waiting.len())) {
            match effect {
                Effect::Persist(record) => host.durable.apply(&record),
                Effect::Send(to, message) => self.network.push((NodeId(node as u32), to, message)),
                Effect::Reply(caller, Answer::Done(outcome)) => self.answers.push((caller.number, outcome)),
                Effect::SetTimer(timer, _) => _ = host.timers.insert(timer),
                Effect::CancelTimer(timer) => _ = host.timers.remove(&timer),
                _ => {}
            }
        }
    }

    fn deliver(&mut self, index: usize) {
        let (from, to, message) = self.network.swap_remove(index);
        let host = &mut self.hosts[to.0 as usize];
        host.manager.on_message(from, &message, &mut host.waiting);
    }

    fn call(&mut self, node: usize) {
        let host = &mut self.hosts[node];
        host.manager.on_request(self.caller, &work(self.caller.number), &mut host.waiting);
    }

    fn fire_timers(&mut self, node: usize) {
        let host = &mut self.hosts[node];
        for timer in mem::take(&mut host.timers) {
            host.manager.on_timer(timer, &mut host.waiting);
        }
    }

    fn step(&mut self, draws: &mut Draws) {
        let node = draws.below(3) as usize;
        let database = self.hosts[node].manager.resource().clone();
        match draws.below(100) {
            0 | 1 => self.hosts[node] = Host::boot(node, self.hosts[node].durable.clone(), database),
            2 => database.0.borrow_mut().faults = [Some(Fault::Error)].into(),
            3 => database.0.borrow_mut().faults = [None, Some(Fault::Error)].into(),
            4 => self.fire_timers(node),
            5 | 6 => self.caller.number += 1,
            7..=12 => self.call(node),
            13..=15 => self.network.extend(draws.pick(&self.network).cloned()),
            16..=60 => self.perform(node, draws.below(12) as usize),
            _ if self.network.is_empty() => {}
            _ => self.deliver(draws.below(self.network.len() as u64) as usize),
        }
    }

    /// Delivers the messages whose kind and receiver `arrives` accepts, and loses the others.
    fn settle(&mut self, arrives: fn(&str, u32) -> bool) {
        for _ in 0..100_000 {
            for node in 0..3 {
                self.perform(node, usize::MAX);
            }
            self.network.retain(|(_, to, message)| arrives(message.kind(), to.0));
            if self.network.is_empty() {
                return;
            }
            self.deliver(0);
        }
        panic!("the messages never end");
    }
}

/// Returns how many answers were commits, and how many were refusals with a reason.
fn check<P: ResourceProtocol>(seed: u64) -> [usize; 2] {
    let mut cluster = Cluster::<P>::new(ClientId(seed as u32));
    let mut draws = Draws::new(seed, Site::Workload, 0, 0);
    for _ in 0..400 {
        cluster.step(&mut draws);
    }
    let earlier = cluster.answers.len();
    for node in (0..3).cycle().take(12) {
        cluster.fire_timers(node);
        cluster.call(node);
        cluster.settle(|_, _| true);
    }
    let is_answered = cluster.answers[earlier..].iter().any(|(number, _)| *number == cluster.caller.number);
    assert!(is_answered, "seed {seed}: a retry gets no answer");

    let [one, two] = [1, 2].map(|node| cluster.hosts[node].manager.resource().0.borrow());
    assert!(one.prepared.is_empty() && two.prepared.is_empty(), "seed {seed}: a transaction stays prepared");
    let committed = BTreeSet::from_iter(one.committed.iter().copied());
    assert_eq!(committed, two.committed.iter().map(|value| value - 1000).collect(), "seed {seed}");
    let [mut commits, mut refusals] = [0, 0];
    for (number, outcome) in &cluster.answers {
        let work = work(*number);
        if committed.contains(&work[&NodeId(1)]) {
            let outputs = work.iter().map(|(node, value)| (*node, value.to_string()));
            assert_eq!(*outcome, Outcome::Committed(outputs.collect()), "seed {seed}");
            commits += 1;
        } else {
            let Outcome::Aborted(reasons) = outcome else {
                panic!("seed {seed}: {outcome:?} took no effect")
            };
            assert!(reasons.iter().all(|(node, reason)| work[node] == *reason), "seed {seed}");
            refusals += reasons.len();
        }
    }
    [commits, refusals]
}

#[test]
fn resources_agree_and_every_answer_is_whole_and_true() {
    for check in [check::<TwoPhase>, check::<PaxosCommit>] {
        let counts = Vec::from_iter((0..200).map(check));
        for kind in 0..2 {
            assert!(
                counts.iter().filter(|count| count[kind] > 0).count() > 50,
                "too few seeds reach outcome {kind}"
            );
        }
    }
}

#[test]
fn a_later_ballot_gets_the_outputs_from_a_promise() {
    let mut cluster = Cluster::<PaxosCommit>::new(ClientId(0));
    cluster.call(0);
    // Only node 1 accepts the votes, and it sends nothing after its promise.
    cluster.settle(|kind, to| matches!((kind, to), ("Prepare", _) | ("Phase2a", 1)));
    cluster.fire_timers(0);
    cluster.settle(|kind, to| (kind == "Phase1a") == (to == 1));
    let outputs = [(NodeId(1), "1".into()), (NodeId(2), "1001".into())];
    assert_eq!(cluster.answers, [(1, Outcome::Committed(outputs.into()))]);
}

#[test]
fn a_standby_gets_the_latest_commit_again() {
    let mut cluster = Cluster::<TwoPhase>::new(ClientId(0));
    cluster.call(0);
    cluster.settle(|kind, _| kind != "Commit");
    let standby = cluster.hosts[1].manager.resource().standby();
    cluster.fire_timers(0);
    cluster.settle(|_, _| true);

    Host::<TwoPhase>::boot(1, cluster.hosts[1].durable.clone(), standby.clone());
    assert_eq!(standby.0.borrow().committed, [1]);
}

#[test]
fn an_unknown_participant_is_named() {
    let Host { mut manager, .. } = Host::<TwoPhase>::boot(0, Default::default(), Database::default());
    let (caller, mut out) = (Caller { client: ClientId(0), number: 1, via: NodeId(0) }, Vec::new());
    manager.on_request(caller, &[(NodeId(1), 1), (NodeId(9), 1)].into(), &mut out);
    assert!(matches!(out[..], [Effect::Reply(_, Answer::Done(Outcome::UnknownParticipant(NodeId(9))))]));
}
