//! A client that retries is eventually answered, whenever its coordinator crashes and restarts.
//!
//! The coordinator takes part in the transaction itself, so a crash may leave its two parts with different
//! knowledge: it may fall between two records of one step. The network is synchronous: a timeout fires only
//! when no message is in flight.
use std::collections::BTreeMap;

use synod_atomic_commit::{
    MicroOp, Protocol, TxnId, paxos_commit::PaxosCommit, three_phase::ThreePhase, two_phase::TwoPhase,
};

use crate::cluster::{Cluster, append};

/// When a node crashes: the number of messages and timers before it, and the number of records that survive
/// of the step in which it happens.
type CrashPoint = (usize, usize);

/// More steps than any protocol needs to terminate.
const STEPS: usize = 150;

/// The timers of all three protocols, in the order in which they are preferred: shorter timeouts first.
const TIMERS: [&str; 6] = ["Votes", "Patience", "Lead", "Conclude", "Resend", "Doubt"];

fn ops() -> [MicroOp; 2] {
    [append(0, 7), append(1, 7)]
}

/// Client 2 asks n1, its home, to append to lists of n1 and n2. The list of n1 may be locked at that moment.
fn begun<P: Protocol>(is_locked: bool) -> Cluster<P> {
    let mut cluster = Cluster::new(2);
    if is_locked {
        cluster.call(2, 1, 1, &[append(0, 5)]);
        cluster.deliver_kind("Prepare");
    }
    cluster.call(1, 2, 1, &ops());
    cluster
}

/// How often each timer of each node has fired.
type Fired = BTreeMap<(&'static str, u32), u32>;

/// Delivers one message. If there is none, fires the shortest armed timer that has fired least often. Returns
/// `None` if nothing is left to do.
fn advance<P: Protocol>(cluster: &mut Cluster<P>, fired: &mut Fired) -> Option<()> {
    if cluster.deliver_oldest() {
        return Some(());
    }
    let calls: Vec<TxnId> = [1, 2].into_iter().flat_map(|client| cluster.runs_of(client, 1)).collect();
    let (name, id, txn) = TIMERS.iter().find_map(|name| {
        let armed = [1, 2].into_iter().flat_map(|id| calls.iter().map(move |txn| (*name, id, *txn)));
        let armed = armed.filter(|(name, id, txn)| cluster.is_armed(*id, name, *txn));
        armed.min_by_key(|(name, id, _)| fired.get(&(*name, *id)).copied())
    })?;
    *fired.entry((name, id)).or_default() += 1;
    cluster.fire(id, name, txn);
    Some(())
}

/// Crashes and restarts n1 at each of these points, lets client 2 retry, and returns whether it gets a
/// response. Returns `None` if no message arrives at n1 at one of the points.
fn is_answered<P: Protocol>(is_locked: bool, crashes: &[CrashPoint]) -> Option<bool> {
    let mut cluster = begun::<P>(is_locked);
    let mut fired = Fired::new();
    let mut left = crashes.iter().peekable();
    for step in 0..STEPS {
        if let Some((_, records)) = left.next_if(|(at, _)| *at == step) {
            if cluster.network.first()?.to.0 != 1 {
                return None;
            }
            cluster.crash_during_delivery(*records);
            cluster.restart(1);
        } else if advance(&mut cluster, &mut fired).is_none() {
            break;
        }
    }
    if left.next().is_some() {
        return None;
    }
    cluster.call(1, 2, 1, &ops());
    (0..STEPS).take_while(|_| advance(&mut cluster, &mut fired).is_some()).count();
    Some(!cluster.responses_to(2, 1).is_empty())
}

/// Every run with one crash, and every one with two.
fn every_client_is_answered<P: Protocol>() {
    let moments = || (0..24).flat_map(|at| (0..2).map(move |records| (at, records)));
    let mut runs = 0;
    for is_locked in [false, true] {
        for first in moments() {
            let twice = moments().filter(|second| second.0 > first.0).map(|second| vec![first, second]);
            for crashes in [vec![first]].into_iter().chain(twice) {
                let Some(is_answered) = is_answered::<P>(is_locked, &crashes) else { continue };
                assert!(is_answered, "{}, locked {is_locked}, crashes {crashes:?}", P::NAME);
                runs += 1;
            }
        }
    }
    assert!(runs > 100, "{runs} runs");
}

#[test]
#[ignore = "slow"]
fn every_client_of_two_phase_commit_is_answered() {
    every_client_is_answered::<TwoPhase>();
}

#[test]
#[ignore = "slow"]
fn every_client_of_three_phase_commit_is_answered() {
    every_client_is_answered::<ThreePhase>();
}

#[test]
#[ignore = "slow"]
fn every_client_of_paxos_commit_is_answered() {
    every_client_is_answered::<PaxosCommit>();
}
