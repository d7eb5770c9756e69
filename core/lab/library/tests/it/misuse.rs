//! A hosted library that misbehaves, or a mistake in its adapter to the simulator, fails the test with a
//! message that says which.
//!
//! Each test plants its mistake in a hook that correct replicated counters call after each input.
use std::{
    sync::atomic::{AtomicU64, Ordering::Relaxed},
    thread,
    time::Duration,
};

use insta::assert_snapshot;
use synod_lab_library::{Boot, Cluster};

use crate::{
    assert_seeds_pass, failure_report, headline,
    replicas::{Counter, Input, counter_cluster},
};

#[test]
fn a_panic_is_reported_with_its_text_and_the_label_of_its_message() {
    let cluster = counter_cluster(|it, input, _| {
        assert!(!matches!(input, Input::Message(..)) || it.count == 0, "no, thanks")
    });
    assert_snapshot!(headline(&failure_report(cluster)), @"✗ seed 0: n2 panicked: no, thanks; n2 at 0.052s, handling Count 1 from n4 (core/lab/library/tests/it/misuse.rs:[line])");
}

#[test]
fn a_step_that_never_returns_is_reported() {
    let cluster = counter_cluster(|_, input, _| {
        if input == Input::Edit {
            loop {
                thread::park();
            }
        }
    });
    assert_snapshot!(headline(&failure_report(cluster.hangs_after(Duration::from_millis(600)))), @"seed 0 has not ended for 600ms, and a seed takes milliseconds: a handler does not return, perhaps because a `loop` has no `break`. The last step that ended is this one:");
}

#[test]
fn a_step_that_sends_without_end_is_a_flood() {
    let cluster = counter_cluster(|_, input, io| {
        if input == Input::Tick {
            loop {
                io.send(1, "Spam", [0; 8]);
            }
        }
    });
    assert_snapshot!(headline(&failure_report(cluster)), @"✗ seed 0: n4 panicked: the library floods the network: 10001 messages with 80040 bytes between two ticks, the last one Spam; n4 at 0.050s, handling the timer Tick (core/lab/library/tests/it/misuse.rs:[line])");
}

#[test]
#[ignore = "slow"]
fn messages_that_multiply_are_a_flood() {
    let cluster = counter_cluster(|_, input, io| {
        if let Input::Message(from, message) = input {
            (0..50).for_each(|_| io.send(from, "Echo", message));
        }
    });
    assert_snapshot!(headline(&failure_report(cluster)), @"✗ seed 0: n2 panicked: the library floods the network: 10001 messages with 160016 bytes between two ticks, the last one Echo; n2 at 0.413s, handling Echo 1 from n4 (core/lab/library/tests/it/misuse.rs:[line])");
}

#[test]
fn random_numbers_of_its_own_are_reported_and_those_of_synod_are_not() {
    static NEVER_THE_SAME: AtomicU64 = AtomicU64::new(0);
    let adding = |draw: fn(&mut synod_lab_library::Io) -> u64| {
        counter_cluster(move |it, input, io| {
            it.count += if input == Input::Edit { draw(io) % 1_000_000 } else { 0 }
        })
    };
    assert_snapshot!(headline(&failure_report(adding(|_| NEVER_THE_SAME.fetch_add(1, Relaxed)))), @"the algorithm is not deterministic: seed 0 gives a different run each time. A failure could not be reproduced, and a test that passes says little.");
    let seeds = 2;
    assert_seeds_pass(adding(|io| io.random()), seeds);
}

#[test]
fn a_message_needs_a_node_to_go_to() {
    assert_snapshot!(headline(&failure_report(counter_cluster(|_, _, io| io.send(0, "Lost", [])))), @"✗ seed 0: n1 panicked: the adapter sends Lost to node 0, and nodes are numbered 1 to 5; n1 at 0.000s, booting (core/lab/library/tests/it/misuse.rs:[line])");
}

#[test]
fn a_setting_must_be_declared() {
    let boot = |boot: &Boot| -> Counter { unreachable!("{}", boot.setting("pre_vote")) };
    assert_snapshot!(headline(&failure_report(Cluster::data_type("counter", boot))), @r#"✗ seed 0: n1 panicked: the adapter reads the setting "pre_vote", which the test lacks: add `.setting("pre_vote", [0, 1])`; n1 at 0.000s, booting (core/lab/library/tests/it/misuse.rs:[line])"#);
}

#[test]
#[should_panic(expected = "has no value to draw")]
fn a_setting_needs_a_value() {
    let _ = counter_cluster(|_, _, _| {}).setting("empty", []);
}

#[test]
#[should_panic(expected = "choose it with `.nodes([3, 5])`")]
fn the_size_of_the_cluster_is_no_setting() {
    let _ = counter_cluster(|_, _, _| {}).setting("nodes", [5]);
}
