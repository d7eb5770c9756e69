//! raft-rs with `MemStorage`, batched appends, messages of any size, and no logging.
//!
//! raft-rs has no sessions, and its log is cut without a snapshot. A server takes all messages that wait
//! before it makes one `Ready`.
use std::hint::black_box;

use raft::{
    Config, RawNode,
    eraftpb::{Entry, Message},
    storage::MemStorage,
};

use super::{Cluster, Put, Table};

/// With `LAZY_COMMIT`, followers learn the commit index with the next entries, as ours do.
pub struct Servers<const LAZY_COMMIT: bool> {
    servers: [Server; 3],
    queue: Vec<Message>,
}

struct Server {
    node: RawNode<MemStorage>,
    table: Table,
    compact_at: u64,
}

/// Our servers take a snapshot about as often.
const COMPACT_EVERY: u64 = 20_000;

impl Server {
    fn handle_ready(&mut self, queue: &mut Vec<Message>) {
        let mut ready = self.node.ready();
        queue.extend(ready.take_messages());
        self.apply(ready.take_committed_entries());
        let mut storage = self.node.store().wl();
        storage.append(ready.entries()).expect("the entries follow the log");
        if let Some(state) = ready.hs() {
            storage.set_hardstate(state.clone());
        }
        drop(storage);
        queue.extend(ready.take_persisted_messages());
        let mut rest = self.node.advance(ready);
        queue.extend(rest.take_messages());
        self.apply(rest.take_committed_entries());
        self.node.advance_apply();
    }

    fn apply(&mut self, entries: Vec<Entry>) {
        // A leader's first entry has no data.
        for put in entries.iter().filter_map(|entry| entry.data[..].try_into().ok()) {
            black_box(self.table.put(Put(put)));
        }
    }

    fn compact(&mut self) {
        let applied = self.node.raft.raft_log.applied;
        if applied >= self.compact_at {
            self.node.store().wl().compact(applied).expect("the log has what was applied");
            self.compact_at = applied + COMPACT_EVERY;
        }
    }
}

impl<const LAZY_COMMIT: bool> Cluster for Servers<LAZY_COMMIT> {
    const NAME: &'static str = if LAZY_COMMIT { "raft-rs-lazy-commit" } else { "raft-rs" };

    fn new(compacts: bool) -> Self {
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let servers = [1, 2, 3].map(|id| {
            let config = Config {
                // The default is one entry a message. With any limit, `MemStorage` copies the whole rest of
                // the log for each message, which makes a catch-up several times slower.
                max_size_per_msg: raft::NO_LIMIT,
                batch_append: true,
                skip_bcast_commit: LAZY_COMMIT,
                ..Config::new(id)
            };
            let storage = MemStorage::new_with_conf_state((vec![1, 2, 3], vec![]));
            let node = RawNode::new(&config, storage, &logger).expect("the configuration is valid");
            Server {
                node,
                table: Table::default(),
                compact_at: if compacts { COMPACT_EVERY } else { u64::MAX },
            }
        });
        let mut cluster = Servers { servers, queue: Vec::new() };
        cluster.servers[0].node.campaign().expect("a voter may campaign");
        cluster.deliver(3);
        cluster
    }

    fn propose(&mut self, _: u32, _: u64, put: Put) {
        self.servers[0].node.propose(Vec::new(), put.0.to_vec()).expect("the first server leads");
    }

    /// Delivers messages until none is left. Only the first `up` servers receive theirs.
    fn deliver(&mut self, up: usize) {
        loop {
            for server in self.servers.iter_mut().filter(|server| server.node.has_ready()) {
                server.handle_ready(&mut self.queue);
            }
            if self.queue.is_empty() {
                self.servers.iter_mut().for_each(Server::compact);
                return;
            }
            for message in self.queue.drain(..).filter(|message| message.to as usize <= up) {
                self.servers[message.to as usize - 1].node.step(message).expect("a member sent it");
            }
        }
    }

    fn heartbeat(&mut self) {
        self.servers[0].node.ping();
    }

    fn table(&self, server: usize) -> &Table {
        &self.servers[server].table
    }
}
