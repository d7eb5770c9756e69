//! Moves money between two banks with Paxos Commit, which finishes even if the coordinator crashes:
//! `cargo run -p synod-atomic-commit --example transfer`.
//!
//! Each bank is a `Resource` with a `Manager`. The network is a queue, so every run is the same.
//!
//! All three nodes are acceptors, so the two banks are a majority without the coordinator. `main` fires the
//! one timer that this run needs, and a real harness runs all of them.
use std::collections::{BTreeMap, VecDeque};
use std::convert::Infallible;

use synod_atomic_commit::paxos_commit::{self, PaxosCommit};
use synod_atomic_commit::resource::{Effect, Manager, Resource, Timer, Vote};
use synod_atomic_commit::{Answer, Caller, ClientId, Config, NodeId, TxnId};

const EAST: NodeId = NodeId(1);
const WEST: NodeId = NodeId(2);
const COORDINATOR: NodeId = NodeId(3);

fn main() {
    let config = Config::new([EAST, WEST, COORDINATOR]);
    let mut banks = Banks::default();
    for (id, balance) in [(EAST, 100), (WEST, 0), (COORDINATOR, 0)] {
        let account = Account { balance, prepared: None };
        banks.managers.insert(id, Manager::boot(id, &config, Default::default(), account, &mut Vec::new()));
    }

    banks.begin_transfer(1, 30);
    banks.deliver();
    assert_eq!(banks.balances(), [70, 30]);

    // The east refuses an overdraft, so the west must undo the deposit that it has prepared.
    banks.begin_transfer(2, 500);
    banks.deliver();
    assert_eq!(banks.balances(), [70, 30]);

    // Both banks vote yes, and hear no decision. Two-phase commit would now block.
    banks.begin_transfer(3, 20);
    println!("the coordinator crashes");
    banks.managers.remove(&COORDINATOR);
    banks.deliver();
    let (txn, _) = banks.managers[&WEST].resource().prepared.expect("the west is in doubt");

    // When its timer fires, the west takes the lead, and learns the votes from a majority.
    let timer = Timer::Protocol(paxos_commit::Timer::Doubt(txn));
    banks.step(WEST, |manager, out| manager.on_timer(timer, out));
    banks.deliver();
    println!("the banks have finished without it, and hold {:?}", banks.balances());
    assert_eq!(banks.balances(), [50, 50]);
    assert!(banks.managers.values().all(Manager::is_settled), "no account may stay locked");
}

type Bank = Manager<PaxosCommit, Account>;
type BankEffect = Effect<PaxosCommit, Account>;

#[derive(Default)]
struct Banks {
    managers: BTreeMap<NodeId, Bank>,
    pending: VecDeque<(NodeId, BankEffect)>,
}

impl Banks {
    fn begin_transfer(&mut self, number: u64, amount: i64) {
        let caller = Caller { client: ClientId(1), number, via: COORDINATOR };
        let work = BTreeMap::from([(EAST, -amount), (WEST, amount)]);
        self.step(COORDINATOR, |manager, out| manager.on_request(caller, &work, out));
    }

    fn deliver(&mut self) {
        while let Some((from, effect)) = self.pending.pop_front() {
            match effect {
                Effect::Send(to, message) => self.step(to, |bank, out| bank.on_message(from, &message, out)),
                Effect::Reply(call, Answer::Done(outcome)) => println!("call {}: {outcome:?}", call.number),
                // No node restarts here. One that may restart must sync each record before it sends.
                _ => {}
            }
        }
    }

    /// Runs a handler, unless the node has crashed.
    fn step(&mut self, id: NodeId, handler: impl FnOnce(&mut Bank, &mut Vec<BankEffect>)) {
        let Some(manager) = self.managers.get_mut(&id) else { return };
        let mut out = Vec::new();
        handler(manager, &mut out);
        self.pending.extend(out.into_iter().map(|effect| (id, effect)));
    }

    fn balances(&self) -> [i64; 2] {
        [EAST, WEST].map(|id| self.managers[&id].resource().balance)
    }
}

/// An account that takes one transaction at a time. A real one would keep both fields on disk.
struct Account {
    balance: i64,
    /// The transaction that holds the lock, and its change of the balance.
    prepared: Option<(TxnId, i64)>,
}

impl Resource for Account {
    type Work = i64;
    type Output = ();
    type Refusal = String;
    type Error = Infallible;

    fn prepare(&mut self, txn: TxnId, change: &i64) -> Result<Vote<(), String>, Infallible> {
        if self.prepared.is_some() {
            return Ok(Vote::No("the account is locked".into()));
        }
        if self.balance + change < 0 {
            return Ok(Vote::No(format!("the balance is only {}", self.balance)));
        }
        self.prepared = Some((txn, *change));
        Ok(Vote::Yes(()))
    }
    // The manager ends only a transaction that is prepared, and this account has at most one.
    fn commit(&mut self, _: TxnId) -> Result<(), Infallible> {
        if let Some((_, change)) = self.prepared.take() {
            self.balance += change;
        }
        Ok(())
    }
    fn abort(&mut self, _: TxnId) -> Result<(), Infallible> {
        self.prepared = None;
        Ok(())
    }
    fn in_doubt(&mut self) -> Result<Vec<TxnId>, Infallible> {
        Ok(Vec::from_iter(self.prepared.map(|(txn, _)| txn)))
    }
}

#[test]
fn a_transfer_takes_effect_at_both_banks_or_at_neither() {
    main();
}
