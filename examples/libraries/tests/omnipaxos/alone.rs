//! The bug of OmniPaxos 0.2.4 without Synod, on its own `MemoryStorage` and on ordered links. The test passes
//! while the bug is there.
use std::collections::BTreeSet;

use omnipaxos::{
    ClusterConfig, OmniPaxos, ServerConfig,
    storage::{Entry, Snapshot},
    util::LogEntry,
};
use omnipaxos_storage::memory_storage::MemoryStorage;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Letter(char);

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Letters(BTreeSet<char>);

impl Entry for Letter {
    type Snapshot = Letters;
}

impl Snapshot<Letter> for Letters {
    fn create(entries: &[Letter]) -> Self {
        Letters(entries.iter().map(|letter| letter.0).collect())
    }
    fn merge(&mut self, delta: Self) {
        self.0.extend(delta.0)
    }
    fn use_snapshots() -> bool {
        true
    }
}

type Server = OmniPaxos<Letter, MemoryStorage<Letter>>;

fn cluster(size: u64) -> Vec<Server> {
    let cluster = ClusterConfig { configuration_id: 1, nodes: (1..=size).collect(), flexible_quorum: None };
    let server = |pid| {
        cluster.clone().build_for_server(ServerConfig { pid, ..Default::default() }, MemoryStorage::default())
    };
    (1..=size).map(|pid| server(pid).unwrap()).collect()
}

/// Delivers until nothing is left. What is from or to a node that is not among these is lost.
fn settle(servers: &mut [Server], among: &[u64]) {
    loop {
        let mut messages = Vec::new();
        servers.iter_mut().for_each(|server| server.take_outgoing_messages(&mut messages));
        if messages.is_empty() {
            return;
        }
        for message in messages
            .into_iter()
            .filter(|it| among.contains(&it.get_sender()) && among.contains(&it.get_receiver()))
        {
            servers[message.get_receiver() as usize - 1].handle_incoming(message);
        }
    }
}

fn decided(server: &Server) -> String {
    let letters = |entry| match entry {
        LogEntry::Decided(Letter(letter)) => vec![letter],
        LogEntry::<Letter>::Snapshotted(it) => it.snapshot.0.into_iter().collect(),
        other => panic!("{other:?}"),
    };
    server.read_decided_suffix(0).unwrap_or_default().into_iter().flat_map(letters).collect()
}

/// `sync_log` raises the decided index before it makes a snapshot of its own decided entries. No crash is
/// needed.
#[test]
fn a_follower_that_reconnects_loses_decided_entries() {
    let mut servers = cluster(3);
    servers[2].try_become_leader();
    for (letter, among) in [('a', &[1, 2, 3][..]), ('b', &[2, 3])] {
        servers[2].append(Letter(letter)).unwrap();
        settle(&mut servers, among);
    }
    assert_eq!(decided(&servers[0]), "a");
    servers[0].reconnected(3);
    settle(&mut servers, &[1, 2, 3]);
    assert_eq!((servers[2].get_decided_idx(), decided(&servers[2])), (2, "ab".into()));
    assert_eq!((servers[0].get_decided_idx(), decided(&servers[0])), (2, "b".into()), "right would be ab");
}
