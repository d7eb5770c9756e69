//! Settings that are not a tree, and signals that no process would send.
use insta::assert_snapshot;
use proptest::{
    collection::vec,
    prelude::*,
    test_runner::{RngAlgorithm, TestRng, TestRunner},
};
use synod_concurrency::{
    Command, Config, Packet, Process, Reason, Request, Signal, Strategy::OneForAll, Timer,
};
use synod_protocol::{Answer, NodeId, by_hand::Cluster};

use crate::tree::started;

#[test]
fn settings_that_are_no_tree_are_refused() {
    let refusal =
        |parents: &[u32], nodes| Config::with_parents(parents).validate(nodes).expect_err("no tree");
    assert_eq!(Config::with_parents(&[1, 2, 1]).validate(4), Ok(()));
    assert_eq!(refusal(&[3, 2], 3), "the parent of n2 must be a number from 1 to 1");
    assert_eq!(refusal(&[1, 0], 3), "the parent of n3 must be a number from 1 to 2");
    assert_snapshot!(refusal(&[1], 3), @"the tree must have exactly the places 1 to 3, one for each node");
}

#[test]
fn a_request_is_sent_to_its_place_if_the_tree_has_that() {
    let tree = &mut started(Config::with_parents(&[1]));
    for (place, answer) in [(2, Answer::Elsewhere(Some(NodeId(2)))), (3, Answer::Done(None))] {
        let caller = tree.call(1, place, 1, Request { command: Command::Crash, place: Some(NodeId(place)) });
        assert_eq!(tree.answers_to(caller), [&answer]);
    }
    assert!(tree.network.is_empty());
}

#[test]
fn no_signal_makes_a_process_panic() {
    let inputs = vec((0..6u32, 1..5u32, 0..8u64, 0..3u32, 0..3u32, 0..10u8), 0..60);
    let rng = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    let config = ProptestConfig { failure_persistence: None, ..ProptestConfig::default() };
    let ran = TestRunner::new_with_rng(config, rng).run(&inputs, |inputs| {
        let mut config = Config::with_parents(&[1, 1, 2]);
        config.place(1).strategy = OneForAll;
        let mut tree: Cluster<Process, ()> = Cluster::with(config, 4, |_| Ok(()));
        for (from, to, number, link, incarnation, kind) in inputs {
            let signal = match kind {
                0 => Signal::Start,
                1 => Signal::Started(incarnation),
                2 => Signal::AlreadyStarted,
                3 => Signal::Kill,
                4 => Signal::Exit(incarnation, Reason::Shutdown),
                5 => Signal::Exit(incarnation, Reason::Error),
                6 if tree.is_armed(to, Timer::Limit) => {
                    tree.fire(to, Timer::Limit);
                    continue;
                }
                _ if tree.network.is_empty() => continue,
                _ => {
                    tree.deliver_one(|_| true);
                    continue;
                }
            };
            tree.hand(from, to, Packet { number, link, signal });
        }
        Ok(())
    });
    assert_eq!(ran, Ok(()));
}
