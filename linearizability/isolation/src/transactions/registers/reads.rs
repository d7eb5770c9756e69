//! Finds the writer of each value that was read, and the anomalies of single reads.
//!
//! Histories store a register as a list, so a write is an append, and a read finds at most one value.
use crate::{
    Value,
    hash::{FastMap, FastSet},
    transactions::{
        Anomaly, AnomalyKind, Held, Name, Operation, Status, Transaction, TransactionHistory,
        anomaly::keep_worst_internal,
    },
};

/// Transactions by their numbers in the history; registers by the order in which they occur.
pub(super) struct Registers<'h> {
    pub(super) history: &'h TransactionHistory,
    pub(super) keys: Vec<Key<'h>>,
    /// Whether each transaction is known to have taken effect.
    pub(super) is_live: Vec<bool>,
    /// An estimate of when each transaction took effect: its return. For an unknown outcome there are three
    /// guesses: the call of its first reader, that reader's return, and the usual duration after its own
    /// call.
    pub(super) moments: [Vec<u64>; 3],
    /// Whether a read found a value that was written twice, so that its writer is unknown.
    pub(super) is_ambiguous: bool,
    /// Whether a committed transaction read a value that nobody wrote.
    pub(super) has_committed_garbage: bool,
    pub(super) anomalies: Vec<Anomaly>,
}

pub(super) struct Key<'h> {
    pub(super) name: &'h Value,
    writes: FastMap<&'h Value, Write>,
    /// The final write of each transaction that took effect.
    pub(super) versions: Vec<Version<'h>>,
    /// The readers of the initial value.
    pub(super) first_readers: Vec<u32>,
}

#[derive(Clone, Copy)]
struct Write {
    transaction: u32,
    /// Whether this is its transaction's final write to the register.
    is_last: bool,
    /// The place of the write among its transaction's operations.
    place: usize,
    /// Whether the value is written again, or is also the initial one, and so does not identify its writer.
    is_repeated: bool,
}

/// A transaction's final write to a register.
pub(super) struct Version<'h> {
    pub(super) writer: u32,
    pub(super) value: &'h Value,
    /// Other transactions that read it.
    pub(super) readers: Vec<u32>,
}

impl<'h> Registers<'h> {
    pub(super) fn of(history: &'h TransactionHistory) -> Self {
        let mut registers = Registers {
            history,
            keys: Vec::new(),
            is_live: Vec::new(),
            moments: Default::default(),
            is_ambiguous: false,
            has_committed_garbage: false,
            anomalies: Vec::new(),
        };
        let numbers = registers.collect_writes();
        registers.mark_live(&numbers);
        registers.find_versions(&numbers);
        registers.read(&numbers);
        keep_worst_internal(&mut registers.anomalies);
        registers.find_moments();
        registers
    }

    fn find_moments(&mut self) {
        let transactions = self.history.transactions();
        let took = |transaction: &Transaction| Some(transaction.returned?.saturating_sub(transaction.call));
        let mut latencies: Vec<u64> = transactions.iter().filter_map(took).collect();
        latencies.sort_unstable();
        let median = latencies.get(latencies.len() / 2).copied().unwrap_or_default();

        let moments = |of: &dyn Fn(&Transaction) -> u64| -> Vec<u64> {
            transactions
                .iter()
                .map(|transaction| transaction.returned.unwrap_or_else(|| of(transaction)))
                .collect()
        };
        let after = moments(&|transaction| transaction.call.saturating_add(median));
        let mut called = moments(&|_| u64::MAX);
        let mut returned = moments(&|_| u64::MAX);

        // A write of unknown outcome took effect before its first reader returned.
        for version in self.keys.iter().flat_map(|key| &key.versions) {
            let writer = version.writer as usize;
            if transactions[writer].returned.is_none() {
                for reader in version.readers.iter().map(|&reader| &transactions[reader as usize]) {
                    called[writer] = called[writer].min(reader.call.max(transactions[writer].call));
                    returned[writer] = returned[writer].min(reader.returned.unwrap_or(u64::MAX));
                }
            }
        }
        self.moments = [called, returned, after];
    }

    /// Iterates over the transactions that took effect.
    pub(super) fn live(&self) -> impl Iterator<Item = u32> + '_ {
        (0..self.history.len() as u32).filter(|&number| self.is_live[number as usize])
    }

    fn operations(&self, transaction: u32) -> &'h [Operation] {
        &self.history.transactions()[transaction as usize].operations
    }

    /// Notes the writer of each value, and returns each register's index in `keys`.
    fn collect_writes(&mut self) -> FastMap<&'h Value, u32> {
        let mut numbers = FastMap::<&Value, u32>::default();
        let mut latest = FastMap::<u32, (u32, &Value)>::default();
        for (number, transaction) in (0..).zip(self.history.transactions()) {
            for (place, operation) in transaction.operations.iter().enumerate() {
                let name = operation.key();
                let index = *numbers.entry(name).or_insert_with(|| {
                    let writes = FastMap::default();
                    self.keys.push(Key { name, writes, versions: Vec::new(), first_readers: Vec::new() });
                    self.keys.len() as u32 - 1
                });

                let Operation::Append { value, .. } = operation else { continue };
                let writes = &mut self.keys[index as usize].writes;
                // If this transaction has written the register before, that earlier value is an intermediate
                // one.
                if let Some((_, before)) =
                    latest.insert(index, (number, value)).filter(|(by, _)| *by == number)
                {
                    writes.get_mut(before).expect("it was written").is_last = false;
                }
                let is_repeated = writes.contains_key(value) || self.history.initial() == Some(value);
                writes.insert(value, Write { transaction: number, is_last: true, place, is_repeated });
            }
        }
        numbers
    }

    /// Marks the committed transactions, and those of unknown outcome whose writes a marked transaction read.
    fn mark_live(&mut self, numbers: &FastMap<&'h Value, u32>) {
        let statuses = self.history.transactions().iter().map(|transaction| transaction.status);
        self.is_live = statuses.map(|status| status == Status::Committed).collect();

        let mut pending: Vec<u32> = self.live().collect();
        while let Some(reader) = pending.pop() {
            for operation in self.operations(reader) {
                let Operation::Read { key, list: Some(found) } = operation else { continue };
                let writes = &self.keys[numbers[key] as usize].writes;
                // A writer that was read must have committed, so its own reads are followed too, once.
                if let Some(write) = found.last().and_then(|value| writes.get(value))
                    && !write.is_repeated
                    && self.history.transactions()[write.transaction as usize].status == Status::Unknown
                    && !std::mem::replace(&mut self.is_live[write.transaction as usize], true)
                {
                    pending.push(write.transaction);
                }
            }
        }
    }

    fn find_versions(&mut self, numbers: &FastMap<&'h Value, u32>) {
        for (number, transaction) in (0..).zip(self.history.transactions()) {
            if !self.is_live[number as usize] {
                continue;
            }
            for operation in &transaction.operations {
                let Operation::Append { key, value } = operation else { continue };
                let versions = &mut self.keys[numbers[key] as usize].versions;
                match versions.last_mut().filter(|version| version.writer == number) {
                    Some(version) => version.value = value,
                    None => versions.push(Version { writer: number, value, readers: Vec::new() }),
                }
            }
        }
    }

    /// Assigns each read of a live transaction to the version that it saw, or reports its anomalies.
    fn read(&mut self, numbers: &FastMap<&'h Value, u32>) {
        let initial = self.history.initial();
        let unless_initial = |value: Option<&'h Value>| value.filter(|&value| initial != Some(value));
        for reader in self.live().collect::<Vec<_>>() {
            // What the transaction knows of a register from its own operations.
            let mut own = FastMap::<u32, Option<&Value>>::default();
            let mut written = FastSet::<u32>::default();
            for (place, operation) in self.operations(reader).iter().enumerate() {
                let index = numbers[operation.key()];
                let found = match operation {
                    Operation::Append { value, .. } => {
                        own.insert(index, unless_initial(Some(value)));
                        written.insert(index);
                        continue;
                    }
                    Operation::Read { list: None, .. } => continue,
                    Operation::Read { list: Some(found), .. } => unless_initial(found.last()),
                };

                match own.insert(index, found) {
                    Some(known) if known == found => continue,
                    // Read committed allows a change between two reads, so the new value's source is examined too.
                    Some(known) => {
                        let (known, found) = (Held(known), Held(found));
                        let describe = |key| {
                            format!(
                                "T{reader} read {found} from {key}, but its own earlier operations give {known}"
                            )
                        };
                        let kind = if written.contains(&index) {
                            AnomalyKind::OwnWriteMissed
                        } else {
                            AnomalyKind::Internal
                        };
                        self.add(kind, [reader], describe, index);
                    }
                    None => {}
                }

                let key = &mut self.keys[index as usize];
                match found {
                    Some(value) => self.read_version(reader, place, index, value),
                    None if initial.is_some_and(|value| key.writes.contains_key(value)) => {
                        self.is_ambiguous = true
                    }
                    None => key.first_readers.push(reader),
                }
            }
        }
    }

    /// Records a read of a written value. `place` is that of the read among its transaction's operations.
    fn read_version(&mut self, reader: u32, place: usize, index: u32, value: &'h Value) {
        let shown = Held(Some(value));
        let Some(&write) = self.keys[index as usize].writes.get(value) else {
            self.has_committed_garbage |=
                self.history.transactions()[reader as usize].status == Status::Committed;
            let describe = |key| format!("T{reader} read {shown} from {key}, which no transaction wrote");
            return self.add(AnomalyKind::GarbageRead, [reader], describe, index);
        };

        let Write { transaction: writer, is_last, .. } = write;
        if write.is_repeated {
            self.is_ambiguous = true;
            return;
        }
        if writer == reader {
            if write.place > place {
                let describe = |key| format!("T{reader} read {shown} from {key} before it wrote it");
                self.add(AnomalyKind::FutureRead, [reader], describe, index);
            }
            return;
        }
        if !self.is_live[writer as usize] {
            let describe = |key| {
                format!("T{reader} read {shown} from {key}, which T{writer} wrote, but T{writer} aborted")
            };
            return self.add(AnomalyKind::G1a, [reader, writer], describe, index);
        }
        if !is_last {
            let describe = |key| {
                format!(
                    "T{reader} read {shown} from {key}, an intermediate value that T{writer} later overwrote"
                )
            };
            return self.add(AnomalyKind::G1b, [reader, writer], describe, index);
        }

        let versions = &mut self.keys[index as usize].versions;
        let version = versions.binary_search_by_key(&writer, |version| version.writer);
        versions[version.expect("each live writer left a version")].readers.push(reader);
    }

    /// Adds an anomaly, if it is the first of its kind.
    fn add<const N: usize>(
        &mut self,
        kind: AnomalyKind,
        transactions: [u32; N],
        describe: impl FnOnce(Name<'h>) -> String,
        index: u32,
    ) {
        if self.anomalies.iter().all(|other| other.kind != kind) {
            let explanation = describe(Name(self.keys[index as usize].name));
            self.anomalies.push(Anomaly::read(kind, transactions, explanation));
        }
    }
}
