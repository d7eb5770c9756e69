//! Fault injection and model checks of the bank.
use bank::{Bank, Cluster, Command};
use synod::{
    machine::{Chain, MultiPaxos, model_check},
    prelude::*,
};

#[test]
fn survives_faults() {
    Sweep::new::<Cluster>().check(0..3);
}

#[test]
fn a_read_sees_a_deposit_whole_or_not_at_all() {
    model_check::<Cluster>([[Command::Deposit { account: 1, amount: 5 }], [Command::Balance(1)]]).check();
}

#[test]
fn survives_faults_on_each_algorithm() {
    Sweep::new::<Cluster>().check(3..20);
    Sweep::new::<MultiPaxos<Bank>>().check(0..20);
    Sweep::new::<Chain<Bank>>().check(0..20);
}
