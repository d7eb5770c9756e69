//! The bugs of raft-rs 0.7.0 without Synod, on its own `MemStorage`. Each test passes while its bug is there.
use raft::{RawNode, StateRole, prelude::*, storage::MemStorage};

struct Cluster {
    nodes: Vec<RawNode<MemStorage>>,
}

impl Cluster {
    fn new(config: impl Fn(u64) -> Config) -> Cluster {
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let node = |id| {
            RawNode::new(&config(id), MemStorage::new_with_conf_state((vec![1, 2, 3], vec![])), &logger)
                .unwrap()
        };
        Cluster { nodes: (1..=3).map(node).collect() }
    }
    fn node(&mut self, id: u64) -> &mut RawNode<MemStorage> {
        &mut self.nodes[id as usize - 1]
    }
    /// Handles one `Ready`, as the library's examples do, and returns its messages without delivering them.
    fn sent(&mut self, id: u64) -> Vec<Message> {
        let node = &mut self.nodes[id as usize - 1];
        let mut ready = node.ready();
        if !ready.snapshot().is_empty() {
            node.store().wl().apply_snapshot(ready.snapshot().clone()).unwrap();
        }
        node.store().wl().append(ready.entries()).unwrap();
        ready.hs().into_iter().for_each(|hard| node.store().wl().set_hardstate(hard.clone()));
        let messages =
            [ready.take_messages(), ready.take_persisted_messages(), node.advance(ready).take_messages()];
        node.advance_apply();
        messages.concat()
    }
    fn sent_to(&mut self, from: u64, to: u64) -> Vec<Message> {
        self.sent(from).into_iter().filter(|message| message.to == to).collect()
    }
    fn deliver(&mut self, messages: &[Message]) {
        messages.iter().for_each(|message| self.node(message.to).step(message.clone()).unwrap());
    }
    /// Delivers the pending messages of `from` to `to`, and drops those to other nodes.
    fn pass(&mut self, from: u64, to: u64) {
        let messages = self.sent_to(from, to);
        self.deliver(&messages);
    }
    /// Exchanges eight rounds of messages among these nodes, and drops those to other nodes.
    fn settle(&mut self, among: &[u64]) {
        for from in among.repeat(8) {
            let messages: Vec<_> =
                self.sent(from).into_iter().filter(|message| among.contains(&message.to)).collect();
            self.deliver(&messages);
        }
    }
    fn elect(&mut self, id: u64, among: &[u64]) {
        self.node(id).campaign().unwrap();
        self.settle(among);
        assert_eq!(self.node(id).raft.state, StateRole::Leader);
    }
}

/// `is_continuous_ents` lets any entries join a `MsgAppend` that has none, whatever its index. One message
/// overtakes another.
#[test]
fn batch_append_loses_a_committed_entry() {
    let mut cluster = Cluster::new(|id| Config { batch_append: true, ..Config::new(id) });
    cluster.elect(1, &[1, 2, 3]);
    cluster.node(1).propose(vec![], b"a".to_vec()).unwrap();
    let (late, to_3): (Vec<_>, Vec<_>) = cluster.sent(1).into_iter().partition(|message| message.to == 2);
    cluster.deliver(&to_3);
    cluster.pass(3, 1);
    cluster.node(1).ping();
    let (appends, heartbeats): (Vec<_>, Vec<_>) =
        cluster.sent_to(1, 2).into_iter().partition(|it| it.msg_type == MessageType::MsgAppend);
    cluster.deliver(&[heartbeats, appends].concat());
    // The answer to the heartbeat makes an empty append behind index 2, and the rejection adds entry 2 to it.
    cluster.pass(2, 1);
    let wrong = cluster.sent_to(1, 2);
    assert_eq!((wrong[0].index, wrong[0].entries[0].index), (2, 2));
    cluster.deliver(&[late, wrong].concat());
    cluster.pass(2, 1);

    cluster.node(1).propose(vec![], b"b".to_vec()).unwrap();
    cluster.sent(1);
    cluster.elect(2, &[2, 3]);
    let third =
        |node: &mut RawNode<MemStorage>| (node.raft.raft_log.committed, node.raft.raft_log.term(3).unwrap());
    assert_eq!(
        [third(cluster.node(1)), third(cluster.node(2))],
        [(3, 1), (3, 2)],
        "two entries are committed at index 3"
    );
}

/// While a snapshot is asked for, `restore` takes any that is not below the commit index, also one below the
/// index that was asked for.
#[test]
fn a_repeated_snapshot_takes_back_an_acknowledged_entry() {
    let mut cluster = Cluster::new(Config::new);
    cluster.elect(1, &[1, 2, 3]);
    cluster.node(2).request_snapshot().unwrap();
    cluster.pass(2, 1);
    let twice = cluster.sent_to(1, 2);
    cluster.deliver(&twice);
    cluster.node(1).report_snapshot(2, raft::SnapshotStatus::Finish);
    cluster.node(1).propose(vec![], b"a".to_vec()).unwrap();
    cluster.node(1).ping();
    cluster.pass(1, 2);
    cluster.pass(2, 1);
    cluster.pass(1, 2);
    cluster.pass(2, 1);
    assert_eq!(cluster.node(1).raft.raft_log.committed, 2);
    cluster.node(2).request_snapshot().unwrap();
    cluster.deliver(&twice);
    assert_eq!(
        [2, 3].map(|id| cluster.node(id).raft.raft_log.last_index()),
        [1, 1],
        "only the leader has the committed entry"
    );
}

/// The storage must show a snapshot before `advance_append_async`, and it cannot be called applied before it
/// is durable.
#[test]
#[should_panic(expected = "unexpected error getting unapplied entries")]
fn an_election_timeout_panics_while_a_snapshot_is_written() {
    let mut cluster = Cluster::new(Config::new);
    cluster.elect(1, &[1, 2, 3]);
    cluster.node(1).propose(vec![], b"a".to_vec()).unwrap();
    cluster.settle(&[1, 2]);
    let snapshot = Some(cluster.node(1).store().snapshot(0, 3).unwrap()).into();
    cluster.deliver(&[Message {
        msg_type: MessageType::MsgSnapshot,
        from: 1,
        to: 3,
        term: 1,
        snapshot,
        ..Message::default()
    }]);
    let node = cluster.node(3);
    let ready = node.ready();
    node.store().wl().apply_snapshot(ready.snapshot().clone()).unwrap();
    node.advance_append_async(ready);
    for _ in 0..40 {
        node.tick();
    }
}
