//! Generates histories of transactions from a seed, for tests and benchmarks.
//!
//! A multi-version store runs them. A list only grows, so its snapshot is a length. Each transaction takes
//! its snapshot and commits between its call and its return. So a history satisfies the store's model, and
//! its strong variant, by construction: a checker that rejects it is wrong.
use std::{cmp::Reverse, collections::BinaryHeap};

use super::{Operation, Status, Transaction, TransactionHistory};
use crate::{Value, generate::Random, sort};

/// The parameters of a generated history.
#[derive(Clone, Debug)]
pub struct TransactionLoad {
    /// How many clients call at once.
    pub clients: u64,
    /// How many transactions they call together.
    pub transactions: u64,
    /// Each has this many operations at most, and at least one.
    pub operations: u64,
    /// How many lists are in use at a time.
    pub keys: u64,
    /// After this many appends, a new list replaces the old one, so that lists stay short.
    pub appends: u64,
    /// One transaction in this many has an unknown outcome, and its client continues under a new id. 0 for
    /// none.
    pub unknown: u64,
    /// The seed of all random choices.
    pub seed: u64,
}

impl Default for TransactionLoad {
    fn default() -> Self {
        TransactionLoad {
            clients: 10,
            transactions: 100,
            operations: 4,
            keys: 5,
            appends: 32,
            unknown: 0,
            seed: 0,
        }
    }
}

/// The concurrency control of the store.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Store {
    /// Each transaction runs atomically, which is strict serializable.
    Serial,
    /// Reads come from a snapshot, and a transaction aborts if it would overwrite what was committed since
    /// then. This is strong snapshot isolation, which allows write skew.
    Snapshot,
    /// Like [`Store::Snapshot`], but without the check for write conflicts, so updates get lost.
    Careless,
}

/// A transaction in progress.
struct Running {
    client: u64,
    call: u64,
    operations: Vec<Operation>,
    /// Each list that it appends to: where, how long it was, and what is new.
    writes: Vec<(usize, usize, Vec<i64>)>,
}

/// Times are units of a clock; a transaction takes some hundreds.
const PAUSE: u64 = 100;

impl TransactionLoad {
    /// Generates the history that the clients of such a store see.
    pub fn history(&self, store: Store) -> TransactionHistory {
        let mut random = Random::new(self.seed);
        // Each list has its committed elements, and the number of values that were handed out for it.
        let mut lists: Vec<(Vec<i64>, u64)> = vec![(Vec::new(), 0); self.keys.max(1) as usize];
        let mut in_use: Vec<usize> = (0..lists.len()).collect();
        let mut running: Vec<Option<Running>> = Vec::new();
        let mut done: Vec<Transaction> = Vec::new();
        let mut left = self.transactions;
        let mut next_client = self.clients;
        // Each of the `events` below is a time and the place of a client, which then takes its snapshot, or
        // commits if it has one.
        let mut clients: Vec<u64> = (0..self.clients).collect();
        // The time of each client's next call.
        let mut free: Vec<u64> = clients.iter().map(|_| random.below(PAUSE)).collect();
        running.resize_with(clients.len(), || None);
        let mut events: BinaryHeap<Reverse<(u64, usize)>> =
            free.iter().enumerate().map(|(index, &at)| Reverse((at + random.below(PAUSE), index))).collect();
        while let Some(Reverse((now, index))) = events.pop() {
            if running[index].is_none() {
                if left == 0 {
                    continue;
                }
                left -= 1;
                let call = free[index];
                let client = clients[index];
                running[index] = Some(self.begin(client, call, &mut lists, &mut in_use, &mut random));
                if store != Store::Serial {
                    events.push(Reverse((now + 1 + random.below(PAUSE), index)));
                    continue;
                }
            }
            let Some(Running { client, call, mut operations, writes }) = running[index].take() else {
                continue;
            };
            let is_unknown = self.unknown > 0 && random.below(self.unknown) == 0;
            let is_current = |(list, length, _): &(usize, usize, Vec<i64>)| lists[*list].0.len() == *length;
            // A transaction of unknown outcome that could commit does so half of the time.
            let commits = (store == Store::Careless || writes.iter().all(is_current))
                && !(is_unknown && random.below(2) == 0);
            if commits {
                for (list, _, new) in writes {
                    lists[list].0.extend(new);
                }
            }
            if is_unknown || !commits {
                for operation in &mut operations {
                    if let Operation::Read { list, .. } = operation {
                        *list = None;
                    }
                }
            }
            let returned = now + random.below(PAUSE);
            let transaction = Transaction::called(client, call, operations);
            done.push(if is_unknown {
                clients[index] = next_client;
                next_client += 1;
                transaction
            } else if commits {
                transaction.committed(returned)
            } else {
                transaction.aborted(returned)
            });
            free[index] = returned + 1 + random.below(PAUSE / 5);
            events.push(Reverse((free[index] + random.below(PAUSE), index)));
        }
        sort::by_key(&mut done, |transaction| (transaction.call, transaction.client));
        debug_assert!(done.iter().all(|each| each.status != Status::Unknown || each.returned.is_none()));
        TransactionHistory::new(done).expect("clients take turns, and values are new")
    }

    /// Draws a transaction's operations, and reads from the committed lists plus its own appends. `in_use`
    /// has the lists to choose from.
    fn begin(
        &self,
        client: u64,
        call: u64,
        lists: &mut Vec<(Vec<i64>, u64)>,
        in_use: &mut [usize],
        random: &mut Random,
    ) -> Running {
        let mut running = Running { client, call, operations: Vec::new(), writes: Vec::new() };
        for _ in 0..=random.below(self.operations.max(1)) {
            let slot = random.below(in_use.len() as u64) as usize;
            let index = in_use[slot];
            let key = Value::Number(index as i64);
            let own = running.writes.iter().position(|(list, ..)| *list == index);
            if random.below(2) == 0 {
                let found = lists[index].0.iter();
                let appended = own.map_or(&[][..], |own| &running.writes[own].2);
                let list = found.chain(appended).map(|&value| Value::Number(value)).collect();
                running.operations.push(Operation::Read { key, list: Some(list) });
                continue;
            }
            let (list, numbers) = &mut lists[index];
            *numbers += 1;
            let value = *numbers as i64;
            running.operations.push(Operation::append(key, value));
            match own {
                Some(own) => running.writes[own].2.push(value),
                None => running.writes.push((index, list.len(), vec![value])),
            }
            if *numbers == self.appends {
                in_use[slot] = lists.len();
                lists.push((Vec::new(), 0));
            }
        }
        running
    }
}
