//! Validates the golden dialogues of chain replication against its specs.
//!
//! `accepted` asserts that the spec allows them, and returns the number of states that it visited.
use std::fs;

use synod_chain_replication::Reads;
use synod_lab::{
    chain::{Chain, Craq},
    conform::Conforms,
};
use synod_protocol::by_hand::dialogue::play;
use synod_tla::SpecDir;

use crate::conform::{accepted, actions_of};

// The scripted cluster of that crate's own tests. Only part of it is used here.
#[allow(dead_code, reason = "its own tests use the rest")]
#[path = "../../../chain-replication/tests/it/cluster.rs"]
mod cluster;
#[allow(dead_code, reason = "its own tests use the rest")]
#[path = "../../../chain-replication/tests/it/script.rs"]
mod script;

#[test]
fn dialogues_are_behaviours_of_the_spec() {
    let folder = crate::tla_folder().join("../chain-replication/tests/dialogues");
    let specs = SpecDir::unpack().expect("a temporary folder");
    let mut of_chain = 0;
    let mut of_craq = 0;
    for file in fs::read_dir(folder).expect("the dialogues are there") {
        let path = file.expect("it can be listed").path();
        let (script::Stage { cluster, .. }, _) = play(&fs::read_to_string(&path).expect("it can be read"));
        let name = path.file_name().unwrap_or_default().display().to_string();
        if cluster.config.reads == Reads::Tail {
            is_accepted::<Chain>(&specs, &name, &cluster);
            of_chain += 1;
        }
        // CRAQ is chain replication where only the tail is asked.
        is_accepted::<Craq>(&specs, &name, &cluster);
        of_craq += 1;
    }
    assert!(of_chain >= 6 && of_craq >= 8, "only {of_chain} and {of_craq} dialogues");
}

fn is_accepted<A: Conforms<Node = cluster::Server>>(specs: &SpecDir, name: &str, cluster: &cluster::Cluster) {
    let events = actions_of::<A>(&cluster.steps);
    assert!(events.len() >= 8, "{name}: only {} actions", events.len());
    let constants = A::constants(&cluster.config, cluster.master());
    // Each event has exactly one successor state.
    assert_eq!(accepted::<A>(specs, name, &constants, &events), events.len() as u64 + 1, "{name}");
}
