//! A library that misbehaves, or an adapter with a mistake, fails the test with a message that says which.
//!
//! `counter(hook)` is a cluster of correct replicated counters that call `hook(replica, input, io)` after each input; the hook plants the
//! mistake. `fails(cluster, text)` expects a report with that text, and `holds(cluster, n)` expects `n` seeds to pass.
use std::{
    sync::atomic::{AtomicU64, Ordering::Relaxed},
    thread,
    time::Duration,
};

use synod_lab_library::{Boot, Cluster};

use crate::{
    fails, holds,
    replicas::{Counter, Input, counter},
};

#[test]
fn a_panic_is_told_with_its_words_and_the_label_of_its_message() {
    let cluster =
        counter(|it, input, _| assert!(!matches!(input, Input::Message(..)) || it.count == 0, "no, thanks"));
    let report = fails(cluster, "n2 panicked: no, thanks");
    assert!(report.contains("handling Count ") && report.contains("misuse.rs:"), "{report}");
}

#[test]
fn a_step_that_never_returns_is_told() {
    let cluster = counter(|_, input, _| {
        if input == Input::Edit {
            loop {
                thread::park();
            }
        }
    });
    fails(cluster.hangs_after(Duration::from_millis(600)), "a handler does not return");
}

#[test]
fn a_step_that_sends_without_end_is_a_flood() {
    let cluster = counter(|_, input, io| {
        if input == Input::Tick {
            loop {
                io.send(1, "Spam", [0; 8]);
            }
        }
    });
    fails(cluster, "the library floods the network: 10001 messages");
}

#[test]
#[ignore = "slow"]
fn messages_that_multiply_are_a_flood() {
    let cluster = counter(|_, input, io| {
        if let Input::Message(from, message) = input {
            (0..50).for_each(|_| io.send(from, "Echo", message));
        }
    });
    fails(cluster, "the library floods the network");
}

#[test]
fn random_numbers_of_its_own_are_told_and_those_of_synod_are_not() {
    static NEVER_THE_SAME: AtomicU64 = AtomicU64::new(0);
    let adding = |draw: fn(&mut synod_lab_library::Io) -> u64| {
        counter(move |it, input, io| it.count += if input == Input::Edit { draw(io) % 1_000_000 } else { 0 })
    };
    fails(adding(|_| NEVER_THE_SAME.fetch_add(1, Relaxed)), "is not deterministic");
    holds(adding(|io| io.random()), 2);
}

#[test]
fn a_message_needs_a_node_to_go_to() {
    fails(counter(|_, _, io| io.send(0, "Lost", [])), "sends Lost to node 0, and nodes are numbered 1 to");
}

#[test]
fn a_setting_must_be_declared() {
    let boot = |boot: &Boot| -> Counter { unreachable!("{}", boot.setting("pre_vote")) };
    fails(Cluster::data_type("counter", boot), "add `.setting(\"pre_vote\", [0, 1])`");
}

#[test]
#[should_panic(expected = "has no value to draw")]
fn a_setting_needs_a_value() {
    let _ = counter(|_, _, _| {}).setting("empty", []);
}

#[test]
#[should_panic(expected = "choose it with `.nodes([3, 5])`")]
fn the_size_of_the_cluster_is_no_setting() {
    let _ = counter(|_, _, _| {}).setting("nodes", [5]);
}
