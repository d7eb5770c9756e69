//! Fault injection of the bank on Multi-Paxos and a chain. `manual` has the tests on Raft.
use bank::Bank;
use synod::{
    machine::{Chain, MultiPaxos},
    prelude::*,
};

#[test]
fn survives_faults_on_the_other_algorithms() {
    Sweep::new::<MultiPaxos<Bank>>().check(0..20);
    Sweep::new::<Chain<Bank>>().check(0..20);
}
