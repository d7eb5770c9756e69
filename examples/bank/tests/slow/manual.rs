//! The examples of docs/state-machine.md that no other file has.
#![allow(dead_code, reason = "the functions that are no tests only have to compile")]
use bank::{Cluster, Command};
use synod::{machine::model_check, prelude::*};

#[test]
fn survives_faults() {
    Sweep::new::<Cluster>().check(0..100);
}

#[test]
fn a_read_sees_a_deposit_whole_or_not_at_all() {
    model_check::<Cluster>([vec![Command::Deposit { account: 1, amount: 5 }], vec![Command::Balance(1)]])
        .check();
}

fn main() -> std::process::ExitCode {
    synod::machine::main::<bank::Cluster>()
}

async fn be_a_node() -> Result<(), Box<dyn std::error::Error>> {
    let node = synod::machine::EmbeddedNode::<Cluster>::new("synod-cluster/cluster.toml", 1).start().await?;
    node.stop().await?;
    Ok(())
}
