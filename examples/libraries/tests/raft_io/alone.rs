//! Shows the bugs of `docs/bugs-found.md` with raft-io alone. Each test passes while its bug is there.
use std::collections::VecDeque;

use raft_io::{Action, Error, Event, MemoryLog, Message, RaftConfig, RaftLog, RaftNode};

/// A new leader whose log is all committed appends no entry of its own, and may change the voters at once.
/// Its change then competes with one that the old leader has not committed.
#[test]
fn two_leaders_commit_different_entries_after_removing_a_voter_each() {
    let mut net = Net::new(4, 64);
    net.elect(1, &[2, 3]);
    net.write(1, &[1, 2, 3, 4]);
    net.step(1, Event::RemoveServer(4)); // No other node learns of this.

    // n2 and n4 are a majority of n2, n3 and n4.
    net.elect(2, &[3, 4]);
    net.step(2, Event::RemoveServer(1));
    net.write(2, &[2, 4]);

    // n1 learns that its term is over. n1 and n3 are a majority of n1, n2 and n3.
    net.time_out(1);
    net.deliver_within(&[1, 3]);
    net.elect(1, &[3]);
    net.write(1, &[1, 3]);

    assert!(net.node(1).commit_index() >= 3);
    assert!(net.node(2).commit_index() >= 3);
    assert_eq!([1, 2].map(|id| net.node(id).log().term_at(3)), [Some(3), Some(2)]);
}

/// A follower answers a probe of an old term with its current term and the old round number. A restart resets
/// the leader's round number, so the answer confirms a round that has not begun.
#[test]
fn a_probe_from_before_a_restart_lets_a_deposed_leader_read() {
    let mut net = Net::new(3, 64);
    net.elect(1, &[2]);
    net.write(1, &[1, 2, 3]);
    net.step(1, Event::Read { id: 1 });
    let probe = net.delay_message_to(2);
    assert!(matches!(probe, Message::ReadProbe(_)));

    // n1 restarts and leads again. Only then does n2 get the probe.
    *net.node(1) = RaftNode::with_log(config(1, 3), net.node(1).log().clone());
    net.elect(1, &[2]);
    net.step(2, Event::Message(probe));
    net.write(1, &[1, 2, 3]);

    // n2 and n3 commit a write of which n1 knows nothing.
    net.elect(2, &[3]);
    net.write(2, &[2, 3]);
    assert_eq!(net.node(2).commit_index(), 4);

    let actions = net.step(1, Event::Read { id: 2 });
    let is_stale = |action: &Action| matches!(action, Action::ReadReady { id: 2, index: 3 });
    assert!(actions.iter().any(is_stale), "n1 reads at once, and misses entry 4: {actions:?}");
}

/// A follower sets its commit index to the last entry of a message, even if it has committed more.
#[test]
fn a_repeated_append_lowers_the_commit_index() {
    let mut net = Net::new(3, 1);
    net.elect(1, &[2]);
    for _ in 0..3 {
        net.write(1, &[1, 2]);
    }

    // n3 catches up, one entry at a time. The first message has entry 1 and the commit index 3.
    net.time_out(1);
    let first = net.delay_message_to(3);
    net.step(3, Event::Message(first.clone()));
    while net.node(3).commit_index() < 2 {
        let (_, to, message) = net.in_flight.pop_front().unwrap();
        net.step(to, Event::Message(message));
    }

    net.step(3, Event::Message(first));
    assert_eq!(net.node(3).commit_index(), 1);
}

/// A leader refuses proposals during a transfer, which has no timeout. Its heartbeats keep the others from
/// electing a new leader.
#[test]
fn a_transfer_to_a_dead_node_blocks_all_writes() {
    let mut net = Net::new(3, 64);
    net.elect(1, &[2]);
    net.write(1, &[1, 2]);
    net.step(1, Event::TransferLeadership(3));
    for _ in 0..10_000 {
        net.step(1, Event::Tick);
        net.step(2, Event::Tick);
        net.deliver_within(&[1, 2]);
    }
    for id in [1, 2] {
        assert!(matches!(net.node(id).step(Event::Propose(vec![1])), Err(Error::NotLeader { .. })));
    }
}

/// The nodes, and the messages between them with their senders and receivers.
struct Net {
    nodes: Vec<RaftNode<MemoryLog>>,
    in_flight: VecDeque<(u64, u64, Message)>,
}

fn config(id: u64, nodes: u64) -> RaftConfig {
    RaftConfig::new(id, (1..=nodes).filter(|peer| *peer != id)).with_seed(id)
}

impl Net {
    fn new(nodes: u64, max_batch: usize) -> Net {
        let nodes =
            (1..=nodes).map(|id| RaftNode::new(config(id, nodes).with_max_batch(max_batch))).collect();
        Net { nodes, in_flight: VecDeque::new() }
    }

    fn node(&mut self, id: u64) -> &mut RaftNode<MemoryLog> {
        &mut self.nodes[id as usize - 1]
    }

    fn step(&mut self, id: u64, event: Event) -> Vec<Action> {
        let actions = self.node(id).step(event).unwrap();
        for action in &actions {
            if let Action::Send { to, message } = action {
                self.in_flight.push_back((id, *to, message.clone()));
            }
        }
        actions
    }

    /// Ticks a node until it sends something.
    fn time_out(&mut self, id: u64) {
        while self.step(id, Event::Tick).is_empty() {}
    }

    /// Returns the first message to a node, and loses all others.
    fn delay_message_to(&mut self, id: u64) -> Message {
        self.in_flight.drain(..).find(|(_, to, _)| *to == id).unwrap().2
    }

    /// Delivers all messages within a group, and loses the others.
    fn deliver_within(&mut self, group: &[u64]) {
        while let Some((from, to, message)) = self.in_flight.pop_front() {
            if group.contains(&from) && group.contains(&to) {
                self.step(to, Event::Message(message));
            }
        }
    }

    fn elect(&mut self, candidate: u64, voters: &[u64]) {
        // A node votes only after it has given up its leader.
        voters.iter().for_each(|voter| self.time_out(*voter));
        self.in_flight.clear();
        while !self.node(candidate).is_leader() {
            self.time_out(candidate);
            self.deliver_within(&[&[candidate], voters].concat());
        }
    }

    /// Commits an entry within a group.
    fn write(&mut self, leader: u64, group: &[u64]) {
        self.step(leader, Event::Propose(vec![1]));
        for _ in 0..2 {
            self.time_out(leader);
            self.deliver_within(group);
        }
    }
}
