//! Validates the golden dialogues of `synod-chain-replication` against its TLA+ specs.
use std::fs;

use synod_chain_replication::Reads;
use synod_lab::{
    chain::{Chain, Craq},
    conform::Conforms,
};
use synod_protocol::by_hand::dialogue::play;
use synod_tla::SpecDir;

use crate::conform::{assert_trace_accepted, to_spec_events};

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
    let mut chain_dialogues = 0;
    let mut craq_dialogues = 0;
    for file in fs::read_dir(folder).expect("the dialogues are there") {
        let path = file.expect("it can be listed").path();
        if path.extension().is_none_or(|ending| ending != "txt") {
            continue;
        }

        let (script::Stage { cluster, .. }, _) = play(&fs::read_to_string(&path).expect("it can be read"));
        let name = path.file_name().unwrap_or_default().display().to_string();
        if cluster.config.reads == Reads::Tail {
            assert_dialogue_accepted::<Chain>(&specs, &name, &cluster);
            chain_dialogues += 1;
        }
        // Plain chain replication is the special case of CRAQ in which all reads go to the tail, so CRAQ's
        // spec must accept every dialogue.
        assert_dialogue_accepted::<Craq>(&specs, &name, &cluster);
        craq_dialogues += 1;
    }
    assert!(
        chain_dialogues >= 6 && craq_dialogues >= 8,
        "only {chain_dialogues} and {craq_dialogues} dialogues"
    );
}

fn assert_dialogue_accepted<A: Conforms<Node = cluster::Server>>(
    specs: &SpecDir,
    name: &str,
    cluster: &cluster::Cluster,
) {
    let events = to_spec_events::<A>(&cluster.steps);
    assert!(events.len() >= 8, "{name}: only {} actions", events.len());
    // The master has the highest id.
    let node_count = cluster.master();
    let constants = A::constants(&cluster.config, node_count);
    let visited_states = assert_trace_accepted::<A>(specs, name, &constants, &events);
    // Validation visits the initial state, and one state for each event.
    assert_eq!(visited_states, events.len() as u64 + 1, "{name}");
}
