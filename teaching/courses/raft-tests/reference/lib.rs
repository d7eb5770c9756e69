//! Tests of Raft, and the moves that they are made of. A test passes if it returns, and fails if it panics.
#![no_std]
extern crate alloc;

use alloc::vec::Vec;

use synod_kv::{Command, Store, Value};
use synod_protocol::{Message, NodeId, by_hand};
use synod_raft::{Config, Index, RaftMessage, Server, Settings, Timer};

/// Servers that do nothing unless the test says so. No invariant watches them: the test has to see what is
/// wrong.
pub type Cluster = by_hand::Cluster<Server<Store>, ()>;

/// Returns `count` servers, from n1 on, whose messages carry at most one entry.
pub fn servers(count: u32) -> Cluster {
    let config = Config { max_entries_per_append: 1, ..Config::new((1..=count).map(NodeId)) };
    Cluster::with(Settings::from(config), count, |_| Ok(()))
}

/// A server stands for election, and only these voters hear of it. All earlier messages are lost. If it wins,
/// it appends a no-op, and its first AppendEntries are on their way.
///
/// A leader that stands again is restarted first. A candidate that has missed a term learns that, and stands
/// once more.
pub fn campaign(cluster: &mut Cluster, candidate: u32, voters: &[u32]) {
    for _ in 0..2 {
        cluster.network.clear();
        for server in voters.iter().copied().chain([candidate]) {
            forget_leader(cluster, server);
        }
        cluster.fire(candidate, Timer::Election);
        cluster.deliver_if(|it| {
            it.message.kind().contains("Vote") && (voters.contains(&it.from.0) || voters.contains(&it.to.0))
        });
        if cluster.node(candidate).is_leader() {
            return;
        }
    }
}

/// A server that hears a leader, or is one, refuses all pre-votes.
fn forget_leader(cluster: &mut Cluster, server: u32) {
    if cluster.node(server).is_leader() {
        cluster.crash(server);
        cluster.restart(server);
    } else if cluster.is_armed(server, Timer::LeaderContact) {
        cluster.fire(server, Timer::LeaderContact);
    }
}

/// A new client asks this server for a write. A leader appends an entry for it.
pub fn write(cluster: &mut Cluster, server: u32) {
    let client = cluster.steps.len() as u32;
    cluster.call(server, client, 1, Command::Put { key: 1, value: Value::Number(client.into()) }.into());
}

/// The oldest message from one server to another arrives, and no other.
pub fn deliver(cluster: &mut Cluster, from: u32, to: u32) {
    cluster.deliver_one(|it| (it.from.0, it.to.0) == (from, to));
}

/// A copy of the oldest message from one server to another. `cluster.hand(from, to, copy)` delivers it.
pub fn copy(cluster: &Cluster, from: u32, to: u32) -> RaftMessage<Command> {
    let oldest = cluster.network.iter().find(|it| (it.from.0, it.to.0) == (from, to));
    oldest.expect("such a message is on its way").message.clone()
}

/// Messages between these servers arrive until none is left.
pub fn settle(cluster: &mut Cluster, servers: &[u32]) {
    cluster.deliver_if(|it| servers.contains(&it.from.0) && servers.contains(&it.to.0));
}

/// The terms of the entries in a server's log, from the first on.
pub fn terms(cluster: &Cluster, server: u32) -> Vec<u64> {
    cluster.node(server).log().iter().map(|(_, entry)| entry.term.0).collect()
}

pub fn only_a_majority_elects() {
    let mut cluster = servers(5);
    campaign(&mut cluster, 1, &[2]);
    assert!(!cluster.node(1).is_leader());
}

pub fn a_voter_compares_logs() {
    let mut cluster = servers(3);
    campaign(&mut cluster, 1, &[2]);
    settle(&mut cluster, &[1, 2]);
    campaign(&mut cluster, 3, &[2]);
    assert!(!cluster.node(3).is_leader());
}

pub fn a_leader_only_appends() {
    let mut cluster = servers(3);
    campaign(&mut cluster, 1, &[2]);
    campaign(&mut cluster, 1, &[3]);
    deliver(&mut cluster, 1, 3);
    deliver(&mut cluster, 3, 1);
    assert_eq!(terms(&cluster, 1), [1, 2]);
}

pub fn a_follower_checks_the_previous_entry() {
    let mut cluster = servers(3);
    campaign(&mut cluster, 1, &[3]);
    campaign(&mut cluster, 2, &[3]);
    campaign(&mut cluster, 2, &[3]);
    settle(&mut cluster, &[1, 2]);
    assert_eq!(terms(&cluster, 1), terms(&cluster, 2));
}

pub fn only_a_conflict_deletes() {
    let mut cluster = servers(3);
    campaign(&mut cluster, 1, &[2]);
    let late = copy(&cluster, 1, 2);
    write(&mut cluster, 1);
    cluster.deliver_link(1, 2);
    cluster.deliver_link(2, 1);
    cluster.deliver_link(1, 2);
    let before = terms(&cluster, 2);
    cluster.hand(1, 2, late);
    assert_eq!(terms(&cluster, 2), before);
}

pub fn old_entries_are_not_committed_by_counting() {
    let mut cluster = servers(3);
    campaign(&mut cluster, 1, &[2]);
    campaign(&mut cluster, 1, &[2]);
    for _ in 0..2 {
        deliver(&mut cluster, 1, 2);
        deliver(&mut cluster, 2, 1);
    }
    assert_eq!(terms(&cluster, 2), [1]);
    assert_eq!(cluster.node(1).commit_index(), Index(0));
}
