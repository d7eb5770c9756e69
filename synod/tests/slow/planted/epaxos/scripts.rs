//! One scripted schedule for each planted bug. Each goes wrong with its bug, and not without it.
use std::panic::catch_unwind;

use synod::{
    prelude::*,
    protocol::{Answer, by_hand::Cluster},
};

use super::invariants::Decisions;
use super::replica::Replica;
use super::types::{Ask, Config, Id, Timer};

#[test]
fn no_validation() {
    proves("no-validation", 5, "Visibility", |s| {
        s.put(1);
        s.pass("PreAccept", 1, 2);
        s.put(5);
        s.round("PreAccept", 5, &[3, 4]);
        s.recover(2, first(1), &[3, 4]);
        s.round("Accept", 2, &[3, 4]);
    });
}

#[test]
fn preaccept_not_stored() {
    proves("preaccept-not-stored", 3, "Visibility", |s| {
        s.put(1);
        s.round("PreAccept", 1, &[2]);
        s.reboot(2);
        s.put(3);
        s.round("PreAccept", 3, &[2]);
    });
}

#[test]
fn ack_at_commit() {
    proves("ack-at-commit", 3, "a stale read", |s| {
        s.put(3);
        let put = s.put(2);
        s.round("PreAccept", 2, &[3]);
        s.round("Accept", 2, &[3]);
        let was_acknowledged = !s.cluster.answers_to(put).is_empty();
        let get = s.cluster.call(1, 1, 1, Ask::Get(0));
        s.round("PreAccept", 1, &[2]);
        s.round("PreAccept", 3, &[1]);
        s.cluster.deliver();
        assert!(!was_acknowledged || s.cluster.answers_to(get) != [&Answer::Done(None)], "a stale read");
    });
}

#[test]
fn unknown_dependency() {
    proves("unknown-dependency", 3, "stuck", |s| {
        s.put(1);
        s.round("PreAccept", 1, &[2]);
        s.pass("Commit", 1, 2);
        s.cluster.drop_if(|_| true);
        let put = s.put(3);
        s.calm(&[1, 2, 3]);
        assert!(!s.cluster.answers_to(put).is_empty(), "stuck");
    });
}

#[test]
fn one_ballot() {
    proves("one-ballot", 3, "Agreement", |s| {
        s.put(3);
        s.put(1);
        s.round("PreAccept", 1, &[3]);
        s.recover(3, first(1), &[2]);
        s.round("Accept", 3, &[2]);
        s.recover(1, first(1), &[]);
        s.recover(1, first(1), &[]);
        s.cluster.drop_if(|_| true);
        s.recover(1, first(1), &[2]);
        s.round("Accept", 1, &[2]);
    });
}

#[test]
fn promise_not_stored() {
    proves("promise-not-stored", 3, "Agreement", |s| {
        s.put(3);
        s.put(1);
        s.round("PreAccept", 1, &[3]);
        s.recover(3, first(1), &[2]);
        s.reboot(2);
        s.round("Accept", 1, &[2]);
        s.round("Accept", 3, &[2]);
    });
}

#[test]
fn commit_before_sync() {
    proves("commit-before-sync", 3, "Agreement", |s| {
        s.put(1);
        s.cluster.slow_disk(1);
        s.round("PreAccept", 1, &[2]);
        s.pass("Commit", 1, 2);
        s.reboot(1);
        s.cluster.fire(1, Timer::Stalled(first(1)));
        for kind in ["Recover", "Accept"] {
            s.cluster.sync(1);
            s.round(kind, 1, &[3]);
        }
    });
}

#[test]
fn validate_forgets() {
    proves("validate-forgets", 5, "Visibility", |s| {
        s.put(1);
        s.pass("PreAccept", 1, 2);
        s.recover(2, first(1), &[3, 4]);
        s.round("Validate", 2, &[3, 4]);
        s.put(5);
        s.round("PreAccept", 5, &[3, 4]);
        s.round("Accept", 2, &[3, 4]);
    });
}

#[test]
fn small_fast_quorum() {
    proves("small-fast-quorum", 7, "Agreement", |s| {
        s.put(1);
        s.round("PreAccept", 1, &[2, 3, 4]);
        s.recover(4, first(1), &[5, 6, 7]);
        s.round("Accept", 4, &[5, 6, 7]);
    });
}

#[test]
fn mutual_wait() {
    proves("mutual-wait", 5, "stuck", |s| {
        s.put(1);
        s.pass("PreAccept", 1, 2);
        s.put(5);
        s.pass("PreAccept", 5, 4);
        s.cluster.drop_if(|_| true);
        s.cluster.crash(1);
        s.cluster.crash(5);
        let put = s.put(3);
        s.calm(&[2, 3, 4]);
        assert!(!s.cluster.answers_to(put).is_empty(), "stuck");
    });
}

/// Asserts that the schedule panics with this complaint if the bug is planted, and passes otherwise.
fn proves(bug: &str, nodes: u32, complaint: &str, schedule: fn(&mut Script)) {
    let play = |bug: &str| {
        let cluster = Cluster::with(Config { nodes, bug: bug.into() }, nodes, |_| Ok(()));
        schedule(&mut Script { cluster });
    };
    play("none");
    let panic = catch_unwind(|| play(bug)).expect_err("the bug shows");
    let text = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
    assert!(text.is_some_and(|text| text.contains(complaint)), "{text:?}");
}

/// Returns the first instance of an owner.
fn first(owner: u32) -> Id {
    Id { key: 0, owner, n: 1 }
}

struct Script {
    cluster: Cluster<Replica, Decisions>,
}

impl Script {
    fn put(&mut self, node: u32) -> Caller {
        self.cluster.call(node, node, 1, Ask::Put(0, node.into()))
    }

    fn pass(&mut self, kind: &str, from: u32, to: u32) {
        self.cluster.deliver_if(|it| it.message.kind() == kind && it.from.0 == from && it.to.0 == to);
    }

    /// Delivers a request to these nodes, and their replies.
    fn round(&mut self, kind: &str, from: u32, to: &[u32]) {
        to.iter().for_each(|to| self.pass(kind, from, *to));
        to.iter().for_each(|to| self.pass(&format!("{kind}Ok"), *to, from));
        if self.cluster.is_armed(from, Timer::GoSlow(first(from))) {
            self.cluster.fire(from, Timer::GoSlow(first(from)));
        }
    }

    fn recover(&mut self, node: u32, id: Id, with: &[u32]) {
        self.cluster.fire(node, Timer::Stalled(id));
        self.round("Recover", node, with);
    }

    fn reboot(&mut self, node: u32) {
        self.cluster.crash(node);
        self.cluster.restart(node);
    }

    /// Fires the timers of these nodes one at a time on a perfect network, twenty times over.
    fn calm(&mut self, nodes: &[u32]) {
        for node in nodes.iter().cycle().take(20 * nodes.len()) {
            self.cluster.deliver();
            for timer in Vec::from_iter(self.cluster.armed_timers(*node)) {
                if self.cluster.is_armed(*node, timer) {
                    self.cluster.fire(*node, timer);
                    self.cluster.deliver();
                }
            }
        }
    }
}
