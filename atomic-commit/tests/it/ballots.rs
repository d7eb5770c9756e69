//! Paxos Commit: a ballot is begun only once, even across restarts of its leader. Its promises may arrive
//! twice or late, and must not count for a second ballot with the same number and another proposal.
use synod_atomic_commit::{
    Ballot, CommitEvent, TxnId,
    paxos_commit::{Body, PaxosCommit, PaxosCommitMessage},
};
use synod_protocol::by_hand::Envelope;

use crate::cluster::{Cluster, append, asked, n};

/// The ballots that a node has begun for a transaction.
fn started_ballots(cluster: &Cluster<PaxosCommit>, by: u32, txn_id: TxnId) -> Vec<Ballot> {
    let ballot = |(node, event)| match event {
        CommitEvent::StartedBallot { txn, ballot } if node == by && txn == txn_id => Some(ballot),
        _ => None,
    };
    cluster.events().into_iter().filter_map(ballot).collect()
}

fn are_ascending(ballots: &[Ballot]) -> bool {
    ballots.is_sorted_by(|one, next| one < next)
}

/// The promises that are in flight: the network may repeat them.
fn promises(cluster: &Cluster<PaxosCommit>) -> Vec<Envelope<PaxosCommitMessage>> {
    let is_promise = |sent: &&Envelope<PaxosCommitMessage>| matches!(sent.message.body, Body::Phase1b { .. });
    cluster.network.iter().filter(is_promise).cloned().collect()
}

fn redeliver(cluster: &mut Cluster<PaxosCommit>, promises: Vec<Envelope<PaxosCommitMessage>>) {
    for Envelope { from, to, message } in promises {
        cluster.hand(from.0, to.0, message);
    }
}

/// n3 aborts, tells the client, and crashes. One promise for its ballot is duplicated, and one is late.
#[test]
fn a_ballot_is_not_begun_again_after_a_crash() {
    let ops = [append(0, 7), append(2, 7)];
    let txn_id = asked(3, 1, &ops);
    let mut cluster = Cluster::<PaxosCommit>::new(3);
    cluster.call(3, 3, 1, &ops);
    cluster.deliver_kind("Prepare");

    // Both votes reach only n2.
    cluster.deliver_kind_to("Phase2a", 2);
    cluster.drop_if(|_| true);
    cluster.fire(3, "Lead", txn_id);
    let late = cluster.network.iter().find(|sent| sent.to == n(2)).cloned().expect("n2 is asked, too");
    cluster.drop_if(|sent| sent.to == n(2));
    cluster.deliver_kind("Phase1a");
    let of_n1 = promises(&cluster).into_iter().filter(|sent| sent.from == n(1)).collect();

    // Neither n1 nor n3 has accepted a vote, so the ballot aborts. The client hears that, but the
    // participants do not.
    cluster.deliver_if(|sent| sent.to != n(2) && sent.message.body != Body::Abort);
    assert!(cluster.has_aborted(3, 1));
    cluster.drop_if(|_| true);

    // n2 promises only now, and reports both yes votes.
    cluster.hand(3, 2, late.message);
    let of_n2 = promises(&cluster);
    cluster.drop_if(|_| true);

    // If n3 reused its ballot number after the restart, the promise of n2 would count, and lead it to commit.
    cluster.reboot(3);
    cluster.fire(3, "Doubt", txn_id);
    redeliver(&mut cluster, of_n2);
    redeliver(&mut cluster, of_n1);
    cluster.deliver();
    assert_eq!((cluster.list(0), cluster.list(2)), (vec![], vec![]), "as the client was told");
    let started_ballots = started_ballots(&cluster, 3, txn_id);
    assert!(started_ballots.len() == 2 && are_ascending(&started_ballots), "{started_ballots:?}");
}

/// It commits, all acknowledge, and its leader forgets that it led it. Then the client asks again.
#[test]
fn a_ballot_is_not_begun_again_when_a_client_asks_again() {
    let ops = [append(2, 7)];
    let txn_id = asked(3, 1, &ops);
    let mut cluster = Cluster::<PaxosCommit>::new(5);
    cluster.call(3, 3, 1, &ops);
    cluster.deliver_kind("Prepare");
    cluster.deliver_kind_to("Phase2a", 2);
    cluster.drop_if(|_| true);
    cluster.fire(3, "Lead", txn_id);
    cluster.deliver_kind("Phase1a");

    // Three of five promises report no vote. They would lead to an abort, but the promise of n2, with the
    // yes, arrives first.
    let empty: Vec<_> =
        promises(&cluster).into_iter().filter(|sent| [1, 4, 5].map(n).contains(&sent.from)).collect();
    assert_eq!(empty.len(), 3);
    cluster.deliver_if(|sent| sent.from == n(2));
    cluster.deliver();
    assert!(cluster.has_committed(3, 1) && !cluster.is_armed(3, "Resend", txn_id));

    cluster.call(3, 3, 1, &ops);
    cluster.drop_if(|_| true);
    cluster.fire(3, "Lead", txn_id);
    let asks = cluster.network.clone();
    cluster.drop_if(|_| true);
    redeliver(&mut cluster, empty);
    cluster.network.extend(asks);
    cluster.deliver();
    assert!(!cluster.has_aborted(3, 1) && cluster.responses_to(3, 1).len() == 2);
    let started_ballots = started_ballots(&cluster, 3, txn_id);
    assert!(started_ballots.len() == 2 && are_ascending(&started_ballots), "{started_ballots:?}");
}
