//! Finds the version order of each list, and the anomalies of single reads.
//!
//! Of all reads of a list, the longest has the order of its elements, and every other one must be a prefix of
//! it. So only the longest is looked up element by element; the others are compared with it.
//!
//! Transactions append unique values to lists, and read whole lists, as in Elle. An element that no
//! transaction appended is called garbage.
mod reads;

use super::{Anomaly, AnomalyKind, List as Shown, Name, Operation, Status, TransactionHistory};
use crate::{
    Value,
    hash::{FastMap, FastSet},
};

/// The appends of a history, and their order.
pub(super) struct Versions<'h> {
    pub(super) history: &'h TransactionHistory,
    pub(super) lists: Vec<List<'h>>,
    /// Whether each transaction is known to have taken effect.
    pub(super) is_live: Vec<bool>,
    /// The list of each operation, transaction by transaction.
    list_of: Vec<u32>,
    /// Where each transaction's operations begin in `list_of`.
    first_operation: Vec<u32>,
}

/// A list, with the transaction that appended each value.
pub(super) struct List<'h> {
    pub(super) key: &'h Value,
    appends: FastMap<&'h Value, Append>,
    /// The latest append, while they are collected.
    latest: Option<(u32, &'h Value)>,
    /// The longest list that was read.
    pub(super) order: &'h [Value],
    /// The writer of each of its elements. It is shorter if an element is garbage or a duplicate.
    pub(super) writers: Vec<u32>,
    /// The transaction that read it.
    reader: u32,
    /// The transactions that took effect and have unread appends.
    pub(super) unread: Vec<u32>,
    /// How many appends those were.
    pub(super) unread_appends: usize,
    /// The reads contradict each other; no dependency follows from them.
    pub(super) is_broken: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Append {
    pub(super) transaction: u32,
    /// How many appends of the same transaction to the list come before it.
    serial: u32,
    /// No append of the same transaction to the list comes after it.
    is_last: bool,
    /// Its position in the version order.
    pub(super) position: Option<u32>,
}

impl<'h> Versions<'h> {
    pub(super) fn of(history: &'h TransactionHistory) -> Self {
        let mut versions = Versions {
            history,
            lists: Vec::new(),
            is_live: Vec::new(),
            list_of: Vec::new(),
            first_operation: Vec::with_capacity(history.len()),
        };
        versions.collect_appends();
        versions.mark_live();
        for list in &mut versions.lists {
            list.number_elements();
        }
        versions.find_unread();
        versions
    }

    /// Returns the operations of a transaction, with their lists.
    pub(super) fn operations(&self, transaction: u32) -> impl Iterator<Item = (u32, &'h Operation)> + '_ {
        let first = self.first_operation[transaction as usize] as usize;
        let operations = &self.history.transactions()[transaction as usize].operations;
        self.list_of[first..].iter().copied().zip(operations)
    }

    /// Iterates over the transactions that took effect.
    pub(super) fn live(&self) -> impl Iterator<Item = u32> + '_ {
        (0..self.history.len() as u32).filter(|&number| self.is_live[number as usize])
    }

    fn collect_appends(&mut self) {
        let mut numbers = FastMap::<&Value, u32>::default();
        for (number, transaction) in self.history.transactions().iter().enumerate() {
            self.first_operation.push(self.list_of.len() as u32);
            for operation in &transaction.operations {
                let key = operation.key();
                let list = *numbers.entry(key).or_insert_with(|| {
                    self.lists.push(List::new(key));
                    self.lists.len() as u32 - 1
                });
                self.list_of.push(list);
                if let Operation::Append { value, .. } = operation {
                    self.lists[list as usize].append(number as u32, value);
                }
            }
        }
    }

    /// Marks the committed transactions, and those of unknown outcome whose appends a marked transaction
    /// read.
    fn mark_live(&mut self) {
        let statuses = self.history.transactions().iter().map(|transaction| transaction.status);
        self.is_live = statuses.map(|status| status == Status::Committed).collect();

        let mut newly_live: Vec<u32> = self.live().collect();
        while !newly_live.is_empty() {
            let writers = self.writers_seen_by(&newly_live);
            newly_live.clear();
            for writer in writers {
                let status = self.history.transactions()[writer as usize].status;
                if status == Status::Unknown && !self.is_live[writer as usize] {
                    self.is_live[writer as usize] = true;
                    newly_live.push(writer);
                }
            }
        }
    }

    /// Returns the transactions whose appends these readers saw, and keeps the longest read of each list as
    /// its order. Only that read, and those that are not its prefixes, need their writers looked up.
    fn writers_seen_by(&mut self, readers: &[u32]) -> Vec<u32> {
        let mut reads: Vec<(u32, u32, &[Value])> = Vec::new();
        for &reader in readers {
            for (list, operation) in self.operations(reader) {
                if let Operation::Read { list: Some(found), .. } = operation {
                    reads.push((reader, list, found));
                }
            }
        }

        // The longest read of a list is its best known order.
        let mut longer = FastSet::default();
        for &(reader, index, found) in &reads {
            let list = &mut self.lists[index as usize];
            if found.len() > list.order.len() {
                list.order = found;
                list.reader = reader;
                longer.insert(index);
            }
        }

        let mut writers = Vec::new();
        for &index in &longer {
            let list = &self.lists[index as usize];
            list.writers_of(list.order, &mut writers);
        }
        // A read that contradicts the order may show writers that the order lacks.
        for &(_, index, found) in &reads {
            let list = &self.lists[index as usize];
            if !list.order.starts_with(found) {
                list.writers_of(found, &mut writers);
            }
        }
        writers
    }

    fn find_unread(&mut self) {
        for number in 0..self.history.len() as u32 {
            if !self.is_live[number as usize] {
                continue;
            }
            let first = self.first_operation[number as usize] as usize;
            let operations = &self.history.transactions()[number as usize].operations;
            for (&list, operation) in self.list_of[first..].iter().zip(operations) {
                let Operation::Append { value, .. } = operation else { continue };
                let list = &mut self.lists[list as usize];
                if list.appends[value].position.is_none() {
                    list.unread_appends += 1;
                    if list.unread.last() != Some(&number) {
                        list.unread.push(number);
                    }
                }
            }
        }
    }

    /// Returns whether it aborted, in which case its appends must be invisible.
    pub(super) fn is_aborted(&self, transaction: u32) -> bool {
        self.history.transactions()[transaction as usize].status == Status::Aborted
    }
}

impl<'h> List<'h> {
    fn new(key: &'h Value) -> Self {
        List {
            key,
            appends: FastMap::default(),
            latest: None,
            order: &[],
            writers: Vec::new(),
            reader: 0,
            unread: Vec::new(),
            unread_appends: 0,
            is_broken: false,
        }
    }

    fn append(&mut self, transaction: u32, value: &'h Value) {
        let mut serial = 0;
        if let Some((_, before)) = self.latest.filter(|&(before, _)| before == transaction) {
            let before = self.appends.get_mut(before).expect("it was inserted");
            before.is_last = false;
            serial = before.serial + 1;
        }
        self.latest = Some((transaction, value));
        self.appends.insert(value, Append { transaction, serial, is_last: true, position: None });
    }

    pub(super) fn append_of(&self, value: &Value) -> Option<Append> {
        self.appends.get(value).copied()
    }

    fn writers_of(&self, found: &[Value], into: &mut Vec<u32>) {
        into.extend(found.iter().filter_map(|value| self.append_of(value)).map(|append| append.transaction));
    }

    /// Numbers the elements up to the first garbage or duplicate, after which the order is in doubt.
    fn number_elements(&mut self) {
        for (position, value) in self.order.iter().enumerate() {
            match self.appends.get_mut(value) {
                Some(append) if append.position.is_none() => {
                    append.position = Some(position as u32);
                    self.writers.push(append.transaction);
                }
                _ => {
                    self.is_broken = true;
                    return;
                }
            }
        }
    }
}

impl Versions<'_> {
    /// Finds two transactions that both read the longest known version of a list, and then made unread
    /// appends. In whichever order they did so, one of them missed the other. (Where the order is known,
    /// there is a cycle.)
    pub(super) fn lost_update(&self) -> Option<Anomaly> {
        for list in self.lists.iter().filter(|list| list.unread.len() > 1 && !list.is_broken) {
            let saw_the_end = |&number: &u32| {
                self.operations(number).any(|(other, operation)| {
                    let Operation::Read { list: Some(read), .. } = operation else { return false };
                    std::ptr::eq(list, &self.lists[other as usize]) && read.len() == list.order.len()
                })
            };

            let mut losers = list.unread.iter().copied().filter(saw_the_end);
            if let (Some(one), Some(other)) = (losers.next(), losers.next()) {
                let key = Name(list.key);
                let read = Shown(list.order);
                let text = format!("T{one} and T{other} both read {key} as {read}, and both appended to it");
                return Some(Anomaly::read(AnomalyKind::LostUpdate, [one, other], text));
            }
        }
        None
    }
}
