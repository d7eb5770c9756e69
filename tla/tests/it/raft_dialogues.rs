//! Validates the golden dialogues of `synod-raft` against `Raft.tla`.
use std::fs;

use serde_json::json;
use synod_lab::{conform::names, raft::Raft};
use synod_protocol::by_hand::dialogue::play;
use synod_tla::SpecDir;

use crate::conform::{assert_trace_accepted, to_spec_events};

// The scripted cluster of Raft's own tests. Only part of it is used here.
#[allow(dead_code, reason = "raft's own tests use the rest")]
#[path = "../../../raft/tests/it/cluster.rs"]
mod cluster;
#[allow(dead_code, reason = "raft's own tests use the rest")]
#[path = "../../../raft/tests/it/script.rs"]
mod script;

#[test]
fn dialogues_are_behaviours_of_the_spec() {
    let folder = crate::tla_folder().join("../raft/tests/dialogues");
    let specs = SpecDir::unpack().expect("a temporary folder");
    let mut played = 0;
    for file in fs::read_dir(folder).expect("the dialogues are there") {
        let path = file.expect("it can be listed").path();
        if path.extension().is_none_or(|ending| ending != "txt") {
            continue;
        }

        let (script::Stage(cluster), _transcript) = play(&fs::read_to_string(&path).expect("it can be read"));
        let events = to_spec_events::<Raft>(&cluster.steps);
        // The spec's constant `Server` is the set of the nodes' names: n1, n2 and so on.
        let constants = [("Server", json!(names(cluster.ids().count() as u32)))];
        // The result is the number of visited states: the initial one, and one for each event.
        assert_eq!(
            assert_trace_accepted::<Raft>(&specs, &path.to_string_lossy(), &constants, &events),
            events.len() as u64 + 1
        );
        assert!(events.len() > 10, "{}: only {} actions", path.display(), events.len());
        played += 1;
    }
    assert!(played >= 12, "only {played} dialogues");
}
