//! Finds the anomalies that one or two reads show. This runs before the search for cycles, because the
//! dependencies are valid only for lists with a consistent version order.
//!
//! G1a is a read of an aborted append, and G1b a read of an intermediate state (Adya 1999).
use super::{List, Versions};
use crate::{
    Value,
    hash::{FastMap, FastSet},
    transactions::{Anomaly, AnomalyKind, List as Shown, Name, Operation, anomaly::keep_worst_internal},
};

/// What a transaction knows of a list from its own operations.
#[derive(Clone, Default)]
struct Own<'h> {
    /// The transaction that these notes are about. They are replaced when the next transaction comes to the
    /// list.
    transaction: Option<u32>,
    /// What it read last.
    read: Option<&'h [Value]>,
    /// All that it has appended.
    appended: Vec<&'h Value>,
    /// The number of its appends before that read.
    appends_before_read: usize,
    /// The longest prefix of the order that it read.
    longest: &'h [Value],
    /// Its reads that are not prefixes of the order.
    others: Vec<&'h [Value]>,
}

impl<'h> Own<'h> {
    fn record_read(&mut self, list: &List<'h>, read: &'h [Value]) {
        if !list.order.starts_with(read) {
            self.others.push(read);
        } else if read.len() > self.longest.len() {
            self.longest = read;
        }
        self.read = Some(read);
        self.appends_before_read = self.appended.len();
    }
}

/// The first position of each defect in a list's order, or the order's length if there is none. A longer read
/// shows the defect.
#[derive(Clone, Copy)]
struct Marks {
    /// An append of an aborted transaction.
    aborted: usize,
    /// An append that the list does not have after all earlier ones of its transaction.
    early: usize,
}

/// Anomalies found so far: the first of each kind.
struct Found {
    anomalies: Vec<Anomaly>,
}

impl Found {
    fn add(&mut self, kind: AnomalyKind, transactions: &[u32], describe: impl FnOnce() -> String) {
        if self.anomalies.iter().all(|other| other.kind != kind) {
            self.anomalies.push(Anomaly::read(kind, transactions.iter().copied(), describe()));
        }
    }
}

impl<'h> Versions<'h> {
    /// Returns the first anomaly of each kind; lists whose reads contradict each other are marked as broken.
    pub(crate) fn anomalies_of_reads(&mut self) -> Vec<Anomaly> {
        let marks: Vec<Marks> = self.lists.iter().map(|list| self.marks(list)).collect();
        let mut own = vec![Own::default(); self.lists.len()];
        let mut broken = Vec::new();
        let mut found = Found { anomalies: Vec::new() };
        for reader in self.live() {
            for (number, operation) in self.operations(reader) {
                let list = &self.lists[number as usize];
                let own = &mut own[number as usize];
                // `own` tracks one transaction's accesses to the list, so it is reset for the next
                // transaction.
                if own.transaction != Some(reader) {
                    *own = Own { transaction: Some(reader), ..Own::default() };
                }

                match operation {
                    Operation::Append { value, .. } => {
                        own.appended.push(value);
                        self.check_future(list, reader, value, own, &mut found);
                    }
                    Operation::Read { list: Some(read), .. } => {
                        // In the usual case the read is a prefix of the order, whose faults are marked
                        // already. Any other read is checked element by element.
                        if list.order.starts_with(read) && read.len() <= list.writers.len() {
                            self.check_prefix(list, reader, read, marks[number as usize], &mut found);
                        } else {
                            broken.push(number);
                            self.check_elements(list, reader, read, &mut found);
                        }
                        check_internal(list, reader, read, own, &mut found);
                        own.record_read(list, read);
                    }
                    Operation::Read { list: None, .. } => {}
                }
            }
        }

        for number in broken {
            self.lists[number as usize].is_broken = true;
        }
        keep_worst_internal(&mut found.anomalies);
        found.anomalies
    }

    fn marks(&self, list: &List<'h>) -> Marks {
        let end = list.order.len();
        let aborted = list.writers.iter().position(|&writer| self.is_aborted(writer)).unwrap_or(end);

        let mut counts = FastMap::<u32, u32>::default();
        for (position, writer) in list.writers.iter().enumerate() {
            let count = counts.entry(*writer).or_default();
            if list.appends[&list.order[position]].serial != *count {
                return Marks { aborted, early: position };
            }
            *count += 1;
        }
        Marks { aborted, early: end }
    }

    /// Checks a read that is a prefix of the order.
    fn check_prefix(&self, list: &List<'h>, reader: u32, read: &[Value], marks: Marks, found: &mut Found) {
        if read.len() > marks.aborted {
            self.report_aborted_read(list, reader, &read[marks.aborted], found);
        }
        if read.len() > marks.early {
            let value = &read[marks.early];
            let writer = list.writers[marks.early];
            found.add(AnomalyKind::IncompatibleOrder, &[reader, writer], || {
                let key = Name(list.key);
                let read = Shown(read);
                format!("T{reader} read {key} as {read}, but T{writer} appended another value before {value}")
            });
        }
        self.check_intermediate(list, reader, read, found);
    }

    /// Checks a read that is not a prefix of the order: it found garbage or duplicates, or else it
    /// contradicts the longest read.
    fn check_elements(&self, list: &List<'h>, reader: u32, read: &[Value], found: &mut Found) {
        let key = Name(list.key);
        let mut seen = FastSet::default();
        let mut is_explained = false;

        for value in read {
            let Some(append) = list.append_of(value) else {
                is_explained = true;
                found.add(AnomalyKind::GarbageRead, &[reader], || {
                    format!("T{reader} read {value} from {key}, which no transaction appended")
                });
                continue;
            };
            if !seen.insert(value) {
                is_explained = true;
                let writer = append.transaction;
                found.add(AnomalyKind::DuplicateElements, &[reader, writer], || {
                    format!("T{reader} read {value} from {key} twice; T{writer} appended it only once")
                });
            }
            if self.is_aborted(append.transaction) {
                self.report_aborted_read(list, reader, value, found);
            }
        }

        self.check_intermediate(list, reader, read, found);
        // If each element is genuine and unique, the read can only differ in their order or selection.
        if !is_explained {
            found.add(AnomalyKind::IncompatibleOrder, &[reader, list.reader], || {
                describe_divergence(list, reader, read)
            });
        }
    }

    fn report_aborted_read(&self, list: &List<'h>, reader: u32, value: &Value, found: &mut Found) {
        let key = Name(list.key);
        let writer = list.append_of(value).expect("it was appended").transaction;
        found.add(AnomalyKind::G1a, &[reader, writer], || {
            format!("T{reader} read {value} from {key}, which T{writer} appended, but T{writer} aborted")
        });
    }

    fn check_intermediate(&self, list: &List<'h>, reader: u32, read: &[Value], found: &mut Found) {
        let Some(value) = read.last() else { return };
        let Some(append) = list.append_of(value) else { return };
        let writer = append.transaction;
        // A transaction may read its own intermediate state, and an aborted writer is reported separately.
        if append.is_last || writer == reader || self.is_aborted(writer) {
            return;
        }

        found.add(AnomalyKind::G1b, &[reader, writer], || {
            let key = Name(list.key);
            let shown = Shown(read);
            format!(
                "T{reader} read {key} as {shown}, an intermediate state of T{writer}, which appended more after {value}"
            )
        });
    }

    /// Reports a future read if the transaction that now appends `value` has read it before.
    fn check_future(&self, list: &List<'h>, reader: u32, value: &Value, own: &Own<'h>, found: &mut Found) {
        let position = list.append_of(value).and_then(|append| append.position);
        let was_read = position.is_some_and(|position| (position as usize) < own.longest.len())
            || position.is_none() && own.longest.contains(value)
            || own.others.iter().any(|read| read.contains(value));
        if was_read {
            found.add(AnomalyKind::FutureRead, &[reader], || {
                let key = Name(list.key);
                format!("T{reader} read {value} from {key} before it appended it")
            });
        }
    }
}

/// Describes a read of which the longest read of its list is neither a prefix nor a continuation.
fn describe_divergence(list: &List<'_>, reader: u32, read: &[Value]) -> String {
    let key = Name(list.key);
    let other = list.reader;
    let shown = Shown(read);
    let longest = Shown(list.order);
    let mut text = format!(
        "T{reader} read {key} as {shown}, and T{other} as {longest}: neither is a prefix of the other"
    );

    // Long lists are not shown whole, and they may differ in the middle.
    let same = read.iter().zip(list.order).take_while(|(one, other)| one == other).count();
    if text.contains('…')
        && let (Some(one), Some(other)) = (read.get(same), list.order.get(same))
    {
        text += &format!("; after {same} equal elements they have {one} and {other}");
    }
    text
}

/// Checks Cerone's axiom INT: a list is what its own transaction read last, and what it appended since.
fn check_internal(list: &List<'_>, reader: u32, read: &[Value], own: &Own<'_>, found: &mut Found) {
    let before = own.read;
    let appended = &own.appended[own.appends_before_read..];
    let kept = read.len().checked_sub(appended.len());
    let ends_right = kept.is_some_and(|kept| read[kept..].iter().eq(appended.iter().copied()));
    let begins_right = before.is_none_or(|before| kept == Some(before.len()) && read.starts_with(before));
    if ends_right && begins_right {
        return;
    }

    let elements: FastSet<&Value> = read.iter().collect();
    let has_own_appends = own.appended.iter().all(|value| elements.contains(value));
    let kind = if has_own_appends { AnomalyKind::Internal } else { AnomalyKind::OwnWriteMissed };
    found.add(kind, &[reader], || {
        let appended: Vec<Value> = appended.iter().copied().cloned().collect();
        let key = Name(list.key);
        let read = Shown(read);
        let own = match before {
            Some(before) => {
                format!("give {}", Shown(&[before, &appended[..]].concat()))
            }
            None => format!("give a list that ends with {}", Shown(&appended)),
        };
        format!("T{reader} read {key} as {read}, but its own earlier operations {own}")
    });
}
