//! A tree for tests, and the log of its processes.
//!
//! The invariants are checked after each step.
use synod_concurrency::{Command, Config, Process, ProcessEvent, Request, Strategy, Watch, at_rest};
use synod_protocol::by_hand::Cluster;

pub(crate) type Tree = Cluster<Process, Watch>;

/// A supervisor with the workers n2 to n5.
pub(crate) fn flat(strategy: Strategy, intensity: u32) -> Config {
    let mut config = Config::with_parents(&[1, 1, 1, 1]);
    config.place(1).strategy = strategy;
    config.place(1).intensity = intensity;
    config
}

/// Starts a tree, and empties its log.
pub(crate) fn started(config: Config) -> Tree {
    let nodes = config.tree.len() as u32;
    let mut tree = Cluster::with(config, nodes, |_| Ok(()));
    settle(&mut tree);
    tree
}

/// Sends the command to the node `place`, as call 1 of client 1. The resulting signals stay in flight.
pub(crate) fn send_command(tree: &mut Tree, command: Command, place: u32) {
    tree.call(place, 1, 1, Request { command, place: None });
}

/// Delivers all signals, and returns the starts and ends of processes since the last call.
pub(crate) fn log(tree: &mut Tree) -> String {
    tree.deliver();
    let words = tree.events().into_iter().filter_map(|(place, event)| match event {
        ProcessEvent::Spawned { .. } => Some(format!("start n{place}")),
        // The start failed because the old process still runs.
        ProcessEvent::Refused { .. } => Some(format!("taken n{place}")),
        ProcessEvent::Exited { reason } => Some(format!("{reason} n{place}")),
        ProcessEvent::Killed => Some(format!("kill n{place}")),
        _ => None,
    });
    let log = words.collect::<Vec<_>>().join(", ");
    tree.told.clear();
    log
}

/// Does what [`log`] does, and requires that the tree is then at rest.
pub(crate) fn settle(tree: &mut Tree) -> String {
    let log = log(tree);
    assert_eq!(at_rest(&tree.ids().map(|id| tree.node(id)).collect::<Vec<_>>()), Ok(()), "after {log}");
    log
}

/// Sends the command, lets the tree settle, and compares the log.
#[track_caller]
pub(crate) fn check(tree: &mut Tree, command: Command, place: u32, expected: &str) {
    send_command(tree, command, place);
    assert_eq!(settle(tree), expected);
}
