//! Tests the checks for a third-party library that implements `Service`, whose replies must be linearizable
//! for a `Model` of its own.
//!
//! In the toy service `Adder`, node 1 adds each request to a sum and returns that sum, and the other nodes
//! redirect clients to it. A redirect to `None` refuses a call without naming another node.
use std::collections::BTreeMap;

use insta::assert_snapshot;
use synod_lab_library::{Boot, Call, Cluster, Disk, Io, Library, Model, Service};

use crate::{assert_seeds_pass, assert_violates, failure_report, headline};

struct Sum;

impl Model for Sum {
    type Op = u64;
    type Output = u64;
    type State = u64;

    fn initial(&self) -> u64 {
        0
    }

    /// Pushes the new sum onto the possible `next` states, unless the call returned another `output`. `None`
    /// is an unknown output.
    fn step(&self, sum: &u64, number: &u64, output: Option<&u64>, next: &mut Vec<u64>) {
        next.extend(Some(sum + number).filter(|sum| output.is_none_or(|output| output == sum)));
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Behaviour {
    Correct,
    // These three are planted bugs.
    ExecutesRetriesAgain,
    RepliesWithWrongType,
    RefusesEveryCall,
    // These three are correct, but make the service hard to reach.
    AnswersOnlyRetries,
    AnswersOnlyRetriesAndHidesLeader,
    StartsLate,
}

struct Adder {
    id: u64,
    behaviour: Behaviour,
    disk: Disk,
    /// The sum after each executed call, from which a retry is answered. A `Call` is an id that stays the
    /// same in a retry.
    sums: BTreeMap<Call, u64>,
}

impl Library for Adder {
    fn receive(&mut self, _: u64, _: &[u8], _: &mut Io) {}
    fn tick(&mut self, _: &mut Io) {}
}

impl Service for Adder {
    type Request = u64;

    fn call(&mut self, call: Call, number: u64, io: &mut Io) {
        let Adder { id, behaviour, disk, sums } = self;
        if *id != 1 {
            let hides_leader = matches!(
                *behaviour,
                Behaviour::RefusesEveryCall | Behaviour::AnswersOnlyRetriesAndHidesLeader
            );
            return io.redirect(call, (!hides_leader).then_some(1));
        }
        let is_new = !sums.contains_key(&call);
        if is_new || *behaviour == Behaviour::ExecutesRetriesAgain {
            sums.insert(call, sums.values().max().unwrap_or(&0) + number);
            disk.save(sums);
            disk.sync();
        }
        match *behaviour {
            Behaviour::RefusesEveryCall => io.redirect(call, None),
            Behaviour::AnswersOnlyRetries | Behaviour::AnswersOnlyRetriesAndHidesLeader if is_new => {
                io.redirect(call, None)
            }
            Behaviour::StartsLate if io.elapsed().as_secs() < 55 => {}
            Behaviour::RepliesWithWrongType => io.reply(call, &"done"),
            _ => io.reply(call, &sums[&call]),
        }
    }
}

/// Naming the `voters` keeps node 1 from failing permanently, and gives the service 60 s to make progress,
/// which `StartsLate` needs.
fn cluster(behaviour: Behaviour) -> Cluster {
    let boot = move |boot: &Boot| Adder {
        id: boot.id,
        behaviour,
        disk: boot.disk.clone(),
        sums: boot.disk.saved().unwrap_or_default(),
    };
    let random_request = |random: u64| 1 + random % 1000;
    Cluster::service("adder", boot, Sum, random_request).voters(|_: &Adder| vec![1])
}

#[test]
#[ignore = "slow"]
fn a_service_is_checked_against_its_model() {
    let seeds = 5;
    assert_seeds_pass(cluster(Behaviour::Correct), seeds);
    assert_snapshot!(headline(&failure_report(cluster(Behaviour::ExecutesRetriesAgain))), @"✗ seed 0: Linearizability violated: 625 of c1 returned 15966, which the model allows in no order of the calls");
    assert_snapshot!(headline(&failure_report(cluster(Behaviour::RepliesWithWrongType))), @r#"✗ seed 0: Linearizability violated: the reply "done" is not an `Output` of the model: invalid type: string "done", expected u64 at line 1 column 6"#);
    assert_violates(cluster(Behaviour::RefusesEveryCall), "Liveness");
}

#[test]
#[ignore = "slow"]
fn clients_reach_a_service_that_is_hard_to_reach() {
    let seeds = 1;
    for (behaviour, nodes) in [
        (Behaviour::AnswersOnlyRetries, 11),
        (Behaviour::AnswersOnlyRetriesAndHidesLeader, 11),
        (Behaviour::StartsLate, 2),
        (Behaviour::Correct, 31),
    ] {
        assert_seeds_pass(cluster(behaviour).nodes([nodes]), seeds);
    }
}
