//! The kinds of anomalies: those that a transaction's reads show by themselves, and cycles of dependencies
//! (Adya 1999).
//!
//! Elle is Jepsen's checker of transactions.
use std::fmt;

use super::Edge;

/// Which order of transactions a cycle may use besides their dependencies, and which a model must keep.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Order {
    /// Only the data dependencies count.
    Data,
    /// Each client's transactions come in the order in which it called them.
    Session,
    /// A transaction follows every transaction that returned before its call. Session order holds too.
    RealTime,
}

impl Order {
    /// All orders, weakest first.
    pub const ALL: [Order; 3] = [Order::Data, Order::Session, Order::RealTime];
}

/// A kind of anomaly. `rw` and so on are the kinds of [`Dependency`](super::Dependency).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[non_exhaustive]
pub enum AnomalyKind {
    /// A read found a value that no transaction ever appended.
    GarbageRead,
    /// A read found a value twice that was appended once.
    DuplicateElements,
    /// Neither of two reads of a list is a prefix of the other, or a list has an append without its
    /// transaction's previous one before it.
    IncompatibleOrder,
    /// A read found what its own transaction appended only later.
    FutureRead,
    /// A read contradicts what its own transaction read and appended before.
    Internal,
    /// A read misses an earlier write of its own transaction. Elle calls this `internal` too, so a report that
    /// has this kind leaves out [`Internal`](Self::Internal).
    OwnWriteMissed,
    /// Aborted read: an aborted transaction's append was read.
    G1a,
    /// Intermediate read: a read saw a version that was not the writing transaction's final one.
    G1b,
    /// Two transactions read the same list before they appended to it: one did not see the other.
    LostUpdate,
    /// Write cycle: all dependencies are `ww`.
    G0(Order),
    /// Circular information flow: `ww` and at least one `wr`.
    G1c(Order),
    /// One `rw`, such as read skew: a transaction sees a part of another's effects.
    GSingle(Order),
    /// Several `rw`, and no two of them next to each other, such as a long fork.
    GNonadjacent(Order),
    /// Some transactions that append to one list must have overlapped, whatever the order of those appends is,
    /// which no read shows.
    WriteConflict(Order),
    /// No order of all transactions explains what they read. Which dependencies contradict each other is not
    /// known where values were written twice.
    NoOrder(Order),
    /// Two `rw` next to each other, such as write skew. (Adya's `G2-item`, without what has a name above.)
    G2(Order),
}

impl AnomalyKind {
    /// Returns the order that a cycle uses, or `None` for other anomalies.
    pub fn order(self) -> Option<Order> {
        use AnomalyKind::*;
        match self {
            G0(order) | G1c(order) | GSingle(order) | GNonadjacent(order) | WriteConflict(order)
            | NoOrder(order) | G2(order) => Some(order),
            _ => None,
        }
    }

    /// Returns the name that Elle gives it, such as `G-single-realtime`.
    pub fn name(self) -> String {
        use AnomalyKind::*;
        let name = match self {
            GarbageRead => "garbage-read",
            DuplicateElements => "duplicate-elements",
            IncompatibleOrder => "incompatible-order",
            FutureRead => "future-read",
            Internal | OwnWriteMissed => "internal",
            G1a => "G1a",
            G1b => "G1b",
            LostUpdate => "lost-update",
            G0(_) => "G0",
            G1c(_) => "G1c",
            GSingle(_) => "G-single",
            GNonadjacent(_) => "G-nonadjacent",
            WriteConflict(_) => "write-conflict",
            NoOrder(_) => "no-order",
            G2(_) => "G2",
        };
        let suffix = match self.order() {
            None | Some(Order::Data) => "",
            Some(Order::Session) => "-process",
            Some(Order::RealTime) => "-realtime",
        };
        format!("{name}{suffix}")
    }
}

impl fmt::Display for AnomalyKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name())
    }
}

/// Keeps one anomaly with the name `internal`: the one that more levels forbid.
pub(super) fn keep_worst_internal(anomalies: &mut Vec<Anomaly>) {
    if anomalies.iter().any(|anomaly| anomaly.kind == AnomalyKind::OwnWriteMissed) {
        anomalies.retain(|anomaly| anomaly.kind != AnomalyKind::Internal);
    }
}

/// One example of a kind of anomaly.
#[derive(Clone, Debug)]
pub struct Anomaly {
    /// The kind.
    pub kind: AnomalyKind,
    /// The transactions that show it, by their numbers; those of a cycle in its order.
    pub transactions: Vec<usize>,
    /// The explanation: one sentence, or one for each dependency of a cycle.
    pub explanation: Vec<String>,
    /// The dependencies of a cycle, from each transaction to the next; otherwise none.
    pub cycle: Vec<Edge>,
    /// Whether it is certain that no shorter cycle of its kind exists. In a graph with very many cycles, the
    /// search for the shortest stops early.
    pub is_shortest: bool,
}

impl Anomaly {
    pub(super) fn read(
        kind: AnomalyKind,
        transactions: impl IntoIterator<Item = u32>,
        explanation: String,
    ) -> Self {
        let transactions = transactions.into_iter().map(|number| number as usize).collect();
        Anomaly { kind, transactions, explanation: vec![explanation], cycle: Vec::new(), is_shortest: true }
    }

    pub(super) fn cycle(kind: AnomalyKind, cycle: Vec<Edge>, is_shortest: bool) -> Self {
        let transactions = cycle.iter().map(|edge| edge.from).collect();
        let explanation = cycle.iter().map(Edge::to_string).collect();
        Anomaly { kind, transactions, explanation, cycle, is_shortest }
    }
}
