//! A program that calls a built-in algorithm by the former name of a trait's member still gets that
//! algorithm's result, and not the trait's default.
#![allow(deprecated, reason = "released programs call these names")]
use synod_lab::{
    Algorithm, ClientId, Draws, Entry, NodeId, RunDefaults, Simulated,
    conform::Conforms,
    pbft::Pbft,
    protocol::{Effects, Input, Node, Time},
    raft::{FullRaft, Raft},
    simulator::Site,
};

use crate::files::{File, check_repository, fails, passes};

#[test]
fn former_names_give_the_results_of_the_algorithm() {
    let draws = || Draws::new(7, Site::Swarm, 0, 0);

    assert_eq!(Pbft::LEAST_NODES, 5);
    assert_ne!(Pbft::usual(), RunDefaults::default());
    assert_ne!(Raft::drawn_config(5, &mut draws()), Raft::config(5));
    assert_eq!(Raft::drawn_config(5, &mut draws()), Raft::random_config(5, &mut draws()));
    assert!(!Raft::drawn_load(5, &mut draws()).is_empty());
    assert!(Raft::typed(ClientId(1), "x=1").is_ok());
    assert!(Raft::holds().is_some());
    assert!(!Raft::sometimes().names().is_empty());
    assert_eq!(FullRaft::unknown(&FullRaft::random_config(5, &mut draws()), 5), None);
}

#[test]
fn former_names_see_the_state_of_a_node() {
    // A cluster of one elects itself.
    let mut out = Effects::default();
    let mut server = out.boot(Time::ZERO, NodeId(1), &Raft::config(1), Default::default());
    assert!(!Raft::is_favourite(&server));
    out.step(Time::ZERO, &mut server, &Input::Timer(synod_raft::Timer::Election));

    assert!(Raft::is_favourite(&server));
    assert_eq!(Raft::post(&server.view()), Raft::post_state(&server.view()));
}

#[test]
fn former_functions_still_work() {
    let entry = const { Entry::of::<Raft>("").unexplored().held_to_spec::<Raft>() };
    assert_eq!(entry.spec.map(|spec| spec.name), Some(Raft::SPEC));

    let error = |result: Result<(), Box<dyn std::error::Error>>| result.unwrap_err().to_string();
    assert_eq!(error(synod::holds::<Raft>("{")), error(synod::check_replay::<Raft>("{")));
}

#[test]
fn every_built_in_algorithm_answers_under_the_former_names() {
    check_repository(keeps_former_names);

    let block = "impl Simulated for A {\n    fn run_defaults() {}\n}\n";
    fails(keeps_former_names, "a/lab/src/a.rs", &format!("//! A.\n\n{block}"));
    passes(keeps_former_names, "a/lab/src/a.rs", &format!("//! A.\n\n#[with_deprecated_names]\n{block}"));
}

fn keeps_former_names(file: &File) -> Option<String> {
    if !file.path.contains("lab/src/") {
        return None;
    }

    // The attribute's table has lines such as `("run_defaults", "usual"),`.
    let table = include_str!("../../protocol/derive/src/former_names.rs");
    let renamed: Vec<_> =
        table.lines().filter_map(|line| line.strip_prefix("    (\"")?.split('"').next()).collect();

    for item in file.text.split("\n}\n") {
        let Some((before, block)) = item.rsplit_once("\nimpl") else { continue };
        let header = block.lines().next().unwrap_or_default();
        if !header.contains(" for ") || before.ends_with("with_deprecated_names]") {
            continue;
        }

        for name in &renamed {
            if block.contains(&format!(" fn {name}(")) || block.contains(&format!(" const {name}:")) {
                return Some(format!("`impl{header}` has `{name}`, and needs `#[with_deprecated_names]`"));
            }
        }
    }
    None
}
