//! Sweeps and model checks pass a correct resource, and find the usual mistakes.
use std::{collections::BTreeMap, fmt::Debug};

use serde::{Deserialize, Serialize};
use synod_atomic_commit::{
    TxnId,
    resource::{Lists, Resource, Vote},
};
use synod_atomic_commit_lab::own_resource::{
    Draws, NodeId, PaxosCommitOver, Sweep, TwoPhase, TwoPhaseOver, Workload, model_check,
};
use synod_protocol::Algorithm;

/// The work chooses the bug, so that all cases share one type, which is compiled once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Bug {
    NoLock,
    LockNotRecovered,
    AbortKeepsLock,
    PromiseOnlyInMemory,
    AbortApplies,
    CommitFails,
    CommitLosesMoney,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Account {
    balance: u64,
    prepared: BTreeMap<TxnId, u64>,
    is_locked: bool,
    bug: Option<Bug>,
}

/// `prepare` of this change takes effect and then returns an error, as when a reply is lost.
const FAILS_WHEN_PREPARED: i64 = 13;

impl Resource for Account {
    type Work = (i64, Option<Bug>);
    type Output = u64;
    type Refusal = ();
    type Error = ();

    fn prepare(&mut self, txn: TxnId, &(change, bug): &Self::Work) -> Result<Vote<u64, ()>, ()> {
        if self.is_locked {
            return Ok(Vote::No(()));
        }
        let Some(balance) = self.balance.checked_add_signed(change) else {
            return Ok(Vote::No(()));
        };
        self.bug = bug;
        self.is_locked = bug != Some(Bug::NoLock);
        self.prepared.insert(txn, balance);
        if change == FAILS_WHEN_PREPARED { Err(()) } else { Ok(Vote::Yes(balance)) }
    }

    fn commit(&mut self, txn: TxnId) -> Result<(), ()> {
        let balance = self.prepared.remove(&txn).ok_or(())?;
        if self.bug == Some(Bug::CommitFails) {
            return Err(());
        }
        self.balance = balance - u64::from(self.bug == Some(Bug::CommitLosesMoney));
        self.is_locked = false;
        Ok(())
    }

    fn abort(&mut self, txn: TxnId) -> Result<(), ()> {
        let balance = self.prepared.remove(&txn).expect("only a prepared transaction aborts");
        if self.bug == Some(Bug::AbortApplies) {
            self.balance = balance;
        }
        self.is_locked = self.bug == Some(Bug::AbortKeepsLock);
        Ok(())
    }

    fn in_doubt(&mut self) -> Result<Vec<TxnId>, ()> {
        self.is_locked = !self.prepared.is_empty() && self.bug != Some(Bug::LockNotRecovered);
        Ok(self.prepared.keys().copied().collect())
    }
}

impl Workload for Account {
    fn initial(_: NodeId) -> Account {
        Account { balance: 100, prepared: BTreeMap::new(), is_locked: false, bug: None }
    }

    fn draw(draws: &mut Draws) -> BTreeMap<NodeId, Self::Work> {
        transfer(draws.below(161) as i64 - 80, None)
    }

    fn data(&self) -> impl Eq + Debug {
        self.balance
    }

    fn crash(&mut self) {
        self.is_locked = false;
        self.prepared.retain(|_, _| self.bug != Some(Bug::PromiseOnlyInMemory));
    }

    fn check(accounts: &[&Account]) -> Result<(), String> {
        let sum: u64 = accounts.iter().map(|account| account.balance).sum();
        if sum == 200 { Ok(()) } else { Err(format!("the accounts hold {sum}, and not 200")) }
    }
}

fn transfer(amount: i64, bug: Option<Bug>) -> BTreeMap<NodeId, (i64, Option<Bug>)> {
    [(NodeId(1), (-amount, bug)), (NodeId(2), (amount, bug))].into()
}

fn check_transfer_and_read(bug: Option<Bug>) -> Result<Option<String>, String> {
    model_check::<TwoPhase, Account>([transfer(70, bug), [(NodeId(2), (0, bug))].into()]).run()
}

#[test]
fn the_lists_survive_faults_as_a_resource_of_paxos_commit() {
    Sweep::new::<PaxosCommitOver<Lists>>().check(0..3);
}

#[test]
fn a_correct_resource_survives_faults() {
    Sweep::new::<TwoPhaseOver<Account>>().check(0..3);
}

#[test]
fn a_failed_prepare_may_have_taken_effect() {
    let work = [(NodeId(1), (FAILS_WHEN_PREPARED, None))].into();
    let unchecked = model_check::<TwoPhase, Account>([work]).run().unwrap();
    assert!(unchecked.is_some_and(|note| note.contains("no transaction has committed")));
}

#[test]
fn a_panic_does_not_hide_a_lost_promise() {
    let work = BTreeMap::from([(NodeId(1), (0, Some(Bug::PromiseOnlyInMemory)))]);
    let report = model_check::<TwoPhase, Account>([work.clone(), work]).run().unwrap_err();
    assert!(report.contains("`in_doubt` returns Ok([])"), "{report}");
}

#[test]
fn a_saved_failure_names_its_protocol() {
    assert_ne!(TwoPhaseOver::<Account>::NAME, PaxosCommitOver::<Account>::NAME);
}

#[test]
fn a_correct_resource_holds_in_every_order() {
    assert_eq!(check_transfer_and_read(None), Ok(None));
}

#[test]
fn each_mistake_is_found_and_named() {
    for (bug, message) in [
        (Bug::NoLock, "a copy that ran the committed work one by one"),
        (Bug::LockNotRecovered, "a copy that ran the committed work one by one"),
        (Bug::AbortKeepsLock, "while nothing is prepared"),
        (Bug::PromiseOnlyInMemory, "`in_doubt` returns Ok([])"),
        (Bug::AbortApplies, "the data is"),
        (Bug::CommitFails, "`commit` fails"),
        (Bug::CommitLosesMoney, "the accounts hold 199"),
    ] {
        let result = check_transfer_and_read(Some(bug));
        assert!(result.as_ref().is_err_and(|report| report.contains(message)), "{bug:?}: {result:?}");
    }
}
