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
    writes: Vec<PendingAppends>,
}

/// What a transaction in progress has appended to one list.
struct PendingAppends {
    list: usize,
    /// The length of the list in the transaction's snapshot.
    snapshot_length: usize,
    values: Vec<i64>,
}

#[derive(Clone, Default)]
struct StoredList {
    committed: Vec<i64>,
    /// How many values were handed out for this list, committed or not.
    issued: u64,
}

/// Times are units of a clock; a transaction takes some hundreds.
const PAUSE: u64 = 100;

impl TransactionLoad {
    /// Generates the history that the clients of such a store see.
    pub fn history(&self, store: Store) -> TransactionHistory {
        let mut random = Random::new(self.seed);
        let mut lists = vec![StoredList::default(); self.keys.max(1) as usize];
        let mut in_use: Vec<usize> = (0..lists.len()).collect();
        let mut finished: Vec<Transaction> = Vec::new();
        let mut left = self.transactions;

        let mut clients: Vec<u64> = (0..self.clients).collect();
        let mut next_client = self.clients;
        let mut next_call: Vec<u64> = clients.iter().map(|_| random.below(PAUSE)).collect();
        let mut running: Vec<Option<Running>> = clients.iter().map(|_| None).collect();
        // At each event, the client with that index takes its snapshot, or commits if it has one.
        let mut events: BinaryHeap<Reverse<(u64, usize)>> = next_call
            .iter()
            .enumerate()
            .map(|(index, &at)| Reverse((at + random.below(PAUSE), index)))
            .collect();

        while let Some(Reverse((now, index))) = events.pop() {
            if running[index].is_none() {
                if left == 0 {
                    continue;
                }
                left -= 1;
                let call = next_call[index];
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
            let is_current =
                |write: &PendingAppends| lists[write.list].committed.len() == write.snapshot_length;
            // A transaction of unknown outcome that could commit does so half of the time.
            let commits = (store == Store::Careless || writes.iter().all(is_current))
                && !(is_unknown && random.below(2) == 0);
            if commits {
                for write in writes {
                    lists[write.list].committed.extend(write.values);
                }
            }

            // Only a client that learns of its commit gets the results of its reads.
            if is_unknown || !commits {
                for operation in &mut operations {
                    if let Operation::Read { list, .. } = operation {
                        *list = None;
                    }
                }
            }

            let returned = now + random.below(PAUSE);
            let transaction = Transaction::called(client, call, operations);
            finished.push(if is_unknown {
                clients[index] = next_client;
                next_client += 1;
                transaction
            } else if commits {
                transaction.committed(returned)
            } else {
                transaction.aborted(returned)
            });

            next_call[index] = returned + 1 + random.below(PAUSE / 5);
            events.push(Reverse((next_call[index] + random.below(PAUSE), index)));
        }

        sort::by_key(&mut finished, |transaction| (transaction.call, transaction.client));
        debug_assert!(
            finished
                .iter()
                .all(|transaction| transaction.status != Status::Unknown || transaction.returned.is_none())
        );
        TransactionHistory::new(finished).expect("clients take turns, and values are new")
    }

    /// Draws a transaction's operations, and reads from the committed lists plus its own appends. `in_use`
    /// has the lists to choose from.
    fn begin(
        &self,
        client: u64,
        call: u64,
        lists: &mut Vec<StoredList>,
        in_use: &mut [usize],
        random: &mut Random,
    ) -> Running {
        let mut running = Running { client, call, operations: Vec::new(), writes: Vec::new() };
        for _ in 0..=random.below(self.operations.max(1)) {
            let slot = random.below(in_use.len() as u64) as usize;
            let index = in_use[slot];
            let key = Value::Number(index as i64);
            let own = running.writes.iter().position(|write| write.list == index);

            if random.below(2) == 0 {
                let found = lists[index].committed.iter();
                let appended = own.map_or(&[][..], |own| &running.writes[own].values);
                let list = found.chain(appended).map(|&value| Value::Number(value)).collect();
                running.operations.push(Operation::Read { key, list: Some(list) });
                continue;
            }

            let list = &mut lists[index];
            list.issued += 1;
            let value = list.issued as i64;
            running.operations.push(Operation::append(key, value));
            match own {
                Some(own) => running.writes[own].values.push(value),
                None => {
                    let snapshot_length = list.committed.len();
                    running.writes.push(PendingAppends { list: index, snapshot_length, values: vec![value] });
                }
            }

            if list.issued == self.appends {
                in_use[slot] = lists.len();
                lists.push(StoredList::default());
            }
        }
        running
    }
}
