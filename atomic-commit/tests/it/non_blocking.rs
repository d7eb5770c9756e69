//! Three-phase commit and Paxos Commit do not block: the surviving nodes terminate, whichever node crashes
//! permanently, and whenever.
//!
//! Each run is cut short at each of its messages: a node goes down, with some of what it was just sending
//! unsent. The network is synchronous: messages arrive before any timeout, and participants time out one
//! after the other. The same crashes block two-phase commit.
//!
//! The lower bounds on the counts guard against a test that tries too few crashes.
use synod_atomic_commit::{
    Config, MicroOp, Protocol, Run, Transaction, TxnId, paxos_commit::PaxosCommit, three_phase::ThreePhase,
    two_phase::TwoPhase,
};
use synod_protocol::NodeId;

use crate::cluster::{Cluster, append, n, txn};

/// The outcomes of the runs.
#[derive(Debug, Default)]
struct Outcomes {
    runs: u32,
    /// Runs in which a surviving participant stays prepared without a decision.
    blocked: u32,
    /// Of these, those whose coordinator was not the one to crash.
    blocked_with_coordinator: u32,
    /// Runs in which a node committed though the coordinator was down.
    committed_without: u32,
}

/// Tries every crash on one transaction at n1, n2 and n3. Its coordinator, the client's `home`, is n1 or the
/// non-participant n4. `run` is the protocol's part of the transaction id, and `timers` names the timers that
/// may fire, in order of priority.
fn outcomes<P: Protocol>(run: Run, timers: &[&str]) -> Outcomes {
    let mut outcomes = Outcomes::default();
    for (nodes, client) in [(3, 3), (4, 3)] {
        let txn = TxnId { run, ..txn(client, 1, 0) };
        let home = Config::new((1..=nodes).map(NodeId)).home(txn.client).0;
        for victim in 1..=nodes {
            for after in 0.. {
                for unsent in 0..=nodes as usize {
                    let Some(cluster) =
                        run_with_crash::<P>((nodes, home), txn, (after, victim, unsent), timers)
                    else {
                        break;
                    };

                    outcomes.runs += 1;
                    let mut up = cluster.ids().filter(|id| *id != victim);
                    if up.any(|id| cluster.is_prepared(id, txn)) {
                        outcomes.blocked += 1;
                        outcomes.blocked_with_coordinator += u32::from(victim != home);
                    }
                    let mut up = cluster.ids().filter(|id| *id != victim);
                    let has_committed = up.any(|id| !cluster.list(u64::from(id) - 1).is_empty());
                    outcomes.committed_without += u32::from(victim == home && has_committed);
                }
                if run_with_crash::<P>((nodes, home), txn, (after, victim, 0), timers).is_none() {
                    break;
                }
            }
        }
    }
    outcomes
}

fn ops() -> Vec<MicroOp> {
    (0..3).map(|key| append(key, 7)).collect()
}

/// Plays the run in which the victim crashes after a given number of deliveries, with a given number of its
/// last messages unsent. Returns `None` if the run has too few messages.
fn run_with_crash<P: Protocol>(
    (nodes, home): (u32, u32),
    txn: TxnId,
    (after, victim, unsent): (usize, u32, usize),
    timers: &[&str],
) -> Option<Cluster<P>> {
    let mut cluster = Cluster::<P>::new(nodes);
    cluster.call(home, txn.client.0, txn.number, &ops());
    for _ in 0..after {
        if !cluster.deliver_oldest() {
            return None;
        }
    }

    // The victim's last messages never left it.
    let of_victim: Vec<usize> =
        (0..cluster.network.len()).filter(|index| cluster.network[*index].from == n(victim)).collect();
    if of_victim.len() < unsent {
        return None;
    }
    for index in of_victim.into_iter().rev().take(unsent) {
        cluster.network.remove(index);
    }
    cluster.crash(victim);

    // These are more rounds than any protocol needs to terminate without the victim.
    for _ in 0..40 {
        while cluster.deliver_oldest() {}
        let armed = timers.iter().flat_map(|name| cluster.ids().map(move |id| (*name, id)));
        let Some((name, id)) = armed.into_iter().find(|(name, id)| cluster.is_armed(*id, name, txn)) else {
            break;
        };
        cluster.fire(id, name, txn);
    }
    Some(cluster)
}

#[test]
fn no_crash_blocks_three_phase_commit() {
    let outcomes = outcomes::<ThreePhase>(Run::ONLY, &["Patience", "Conclude", "Doubt"]);
    assert_eq!(outcomes.blocked, 0, "{outcomes:?}");
    assert!(outcomes.runs > 200 && outcomes.committed_without > 20, "{outcomes:?}");
}

#[test]
#[ignore = "slow"]
fn no_crash_blocks_paxos_commit() {
    let outcomes = outcomes::<PaxosCommit>(Run::asking(&Transaction(ops())), &["Lead", "Doubt"]);
    assert_eq!(outcomes.blocked, 0, "{outcomes:?}");
    assert!(outcomes.runs > 200 && outcomes.committed_without > 20, "{outcomes:?}");
}

/// Only the coordinator's crash blocks it, and only between the votes and the decision.
#[test]
fn the_crash_of_its_coordinator_blocks_two_phase_commit() {
    let outcomes = outcomes::<TwoPhase>(Run::in_life(1), &["Votes", "Doubt"]);
    assert!(outcomes.blocked > 0 && outcomes.blocked_with_coordinator == 0, "{outcomes:?}");
}
