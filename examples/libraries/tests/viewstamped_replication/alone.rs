//! Shows the bugs of `docs/bugs-found.md` with viewstamped-replication alone. Each test passes while its bug
//! is there.
//!
//! Replica 0 is the primary of view 0, and replica 1 of view 1.
use std::collections::VecDeque;

use viewstamped_replication::{Client, Configuration, Replica};

use crate::replica::{History, Mailbox, Message, handle};

/// The next primary takes a request before the view change is complete. Its log then counts as the newest.
#[test]
fn a_request_during_a_view_change_replaces_a_committed_one() {
    let mut net = Net::new();
    net.request(0, "first");
    net.deliver_within(&[0, 2]);
    assert_eq!(net.executed(0), ["first"]);

    net.idle(1);
    net.request(1, "second");
    net.deliver_within(&[1, 2]);
    assert_eq!(net.executed(1), ["second"]);
}

/// The old primary asks for the state with its old view, and the others ignore that.
#[test]
fn a_primary_that_missed_a_view_change_never_catches_up() {
    let mut net = Net::new();
    net.request(0, "first");
    net.deliver_within(&[0, 1, 2]);
    net.idle(1);
    net.deliver_within(&[1, 2]);

    net.request(1, "second");
    for _ in 0..100 {
        net.deliver_within(&[0, 1, 2]);
        net.idle(0);
        net.idle(1);
    }
    assert_eq!(net.executed(2), ["first", "second"]);
    assert_eq!(net.executed(0), ["first"]);
    assert!(net.replicas[0].view() < net.replicas[1].view());
}

/// The old primary truncates its log to the committed operations, of which there are none.
#[test]
#[cfg(debug_assertions)]
#[should_panic(expected = "attempt to subtract with overflow")]
fn a_newer_view_panics_a_replica_that_has_committed_nothing() {
    let mut net = Net::new();
    net.request(0, "first");
    net.idle(1);
    net.deliver_within(&[1, 2]);

    net.idle(1);
    net.deliver_within(&[0, 1]);
}

/// Three replicas, and the messages between them with their senders and receivers.
struct Net {
    replicas: [Replica<History>; 3],
    mailboxes: [Mailbox; 3],
    in_flight: VecDeque<(usize, usize, Message)>,
}

impl Net {
    fn new() -> Net {
        let configuration = Configuration::from(3);
        let replicas = [0, 1, 2].map(|index| Replica::new(configuration, index, History::default()));
        Net { replicas, mailboxes: Default::default(), in_flight: VecDeque::new() }
    }

    fn executed(&self, index: usize) -> Vec<String> {
        self.replicas[index].checkpoint().state.to_vec()
    }

    /// Hands a replica the request of a new client.
    fn request(&mut self, index: usize, payload: &str) {
        let request = Client::new(self.replicas[index].configuration()).new_request(payload.to_owned());
        self.replicas[index].handle_request(request, &mut self.mailboxes[index]);
        self.send(index);
    }

    fn idle(&mut self, index: usize) {
        self.replicas[index].idle(&mut self.mailboxes[index]);
        self.send(index);
    }

    /// Delivers all messages within a group, and loses the others. As the library requires, those that a
    /// replica has handed back follow each new one.
    fn deliver_within(&mut self, group: &[usize]) {
        while let Some((from, to, message)) = self.in_flight.pop_front() {
            if group.contains(&from) && group.contains(&to) {
                let requeued: Vec<_> = self.mailboxes[to].drain_inbound().collect();
                for message in [message].into_iter().chain(requeued) {
                    handle(&mut self.replicas[to], message, &mut self.mailboxes[to]);
                }
                self.send(to);
            }
        }
    }

    fn send(&mut self, from: usize) {
        for message in self.mailboxes[from].drain_broadcast() {
            self.in_flight.extend((0..3).filter(|to| *to != from).map(|to| (from, to, message.clone())));
        }
        self.in_flight.extend(self.mailboxes[from].drain_send().map(|it| (from, it.destination, it.payload)));
    }
}
