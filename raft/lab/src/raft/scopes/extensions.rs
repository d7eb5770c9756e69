//! The scopes for features beyond Figure 2. Leases need a clock, and disk loss needs a harness that wipes
//! disks, so only sweeps and the specs cover those.
//!
//! Each scope has three servers.
use synod_kv::Command;
use synod_model_check::{Budget, Opening, Scope};
use synod_raft::{Request, Timer};

use super::{FullNode, N1, N2, N3, doubted, leader, put, scope};

pub(super) fn scopes() -> Vec<Scope<FullNode>> {
    let none = Budget::default();
    vec![
        early("early", Budget { crashes: 1, timers: 1, ..none }),
        snapshot("snapshot", Budget { crashes: 1, timers: 1, ..none }),
        membership("membership", Budget { timers: 1, ..none }),
        joint("joint", Budget { timers: 1, ..none }),
        transfer("transfer", Budget { requests: 2, ..none }),
        follower_reads("follower-reads", Budget { requests: 2, duplicates: 1, ..none }),
    ]
}

fn early(name: &'static str, budget: Budget) -> Scope<FullNode> {
    let opening = [doubted(), vec![Opening::Call(0, N1), Opening::Deliver("AppendEntries", N2)]].concat();
    let about = "a follower has an entry that is not on the leader's disk yet; any server may crash";
    let mut scope = scope::<FullNode>(name, about, budget, opening, vec![vec![put(1)]]);
    scope.config.send_early = true;
    scope
}

/// n1 has dropped entries that n3, a new learner, lacks.
fn snapshot(name: &'static str, budget: Budget) -> Scope<FullNode> {
    let mut opening = leader();
    opening.extend([
        Opening::Call(0, N1),
        Opening::Settle,
        Opening::Fire(N1, Timer::Snapshot),
        Opening::Call(1, N1),
    ]);
    for _ in 0..2 {
        opening.extend([N2, N3].map(|node| Opening::Deliver("AppendEntries", node)));
        opening.push(Opening::Deliver("AppendEntriesReply", N1));
    }

    let about = "a snapshot is sent in two chunks; either side may crash";
    let mut scope = scope::<FullNode>(name, about, budget, opening, vec![vec![put(1)]]);
    // n3 is no member at first, and a further client asks for it as a learner.
    scope.config.members = vec![N1, N2];
    scope.config.spares = vec![N3];
    scope.scripts.push(vec![Request::ChangeMembers { voters: vec![N1, N2], learners: vec![N3] }]);

    scope.config.snapshot_after_bytes = Some(1);
    scope.config.max_bytes_per_message = Some(100);
    scope.fires = |timer| *timer == Timer::Heartbeat;
    scope
}

/// n1 removes n2 and n3: n1 alone is a quorum of C_new, and is disjoint from their quorum of C_old.
fn membership(name: &'static str, budget: Budget) -> Scope<FullNode> {
    let mut opening = doubted();
    opening.push(Opening::Call(0, N1));
    let about = "three voters become one by joint consensus, while another server may be elected";
    let mut scope = scope::<FullNode>(name, about, budget, opening, vec![]);
    scope.scripts.push(vec![Request::ChangeMembers { voters: vec![N1], learners: vec![] }]);
    scope
}

/// n1 has stepped down with C_old,new in its log. n2 knows only C_old, and has the vote of n3.
fn joint(name: &'static str, budget: Budget) -> Scope<FullNode> {
    let mut scope = membership(name, budget);
    scope.opening.extend([
        // n1 steps down only at the second quorum check, because the first still counts earlier replies.
        Opening::Fire(N1, Timer::CheckQuorum),
        Opening::Fire(N1, Timer::CheckQuorum),
        Opening::Fire(N2, Timer::Election),
        Opening::Deliver("PreVote", N1),
        Opening::Deliver("PreVote", N3),
        Opening::Deliver("PreVoteReply", N2),
        Opening::Deliver("RequestVote", N3),
        Opening::Deliver("AppendEntries", N2),
        Opening::Deliver("AppendEntries", N3),
    ]);
    Scope { about: "a server that knows C_old,new and one that knows only C_old stand for election", ..scope }
}

fn transfer(name: &'static str, budget: Budget) -> Scope<FullNode> {
    let mut scope =
        scope::<FullNode>(name, "a write while the leader hands over", budget, leader(), vec![vec![put(1)]]);
    scope.scripts.push(vec![Request::TransferLeadership(N2)]);
    scope
}

fn follower_reads(name: &'static str, budget: Budget) -> Scope<FullNode> {
    let scripts = vec![vec![put(1), Command::Get { key: 1 }]];
    let about = "a write, and then a read at a follower that may lack it";
    let mut scope = scope::<FullNode>(name, about, budget, leader(), scripts);
    scope.config.follower_reads = true;
    scope
}
