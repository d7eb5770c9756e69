//! Finds the isolation levels that a history of transactions satisfies, in the manner of Elle (Kingsbury &
//! Alvaro, VLDB 2020).
//!
//! Transactions append to lists and read them. A read of a list reveals the version order, which other
//! histories hide. Adya's dependencies (1999) follow from it:
//!
//! ```text
//! ww   T2 appended to a list next after T1
//! wr   T2 read a list that ends with what T1 appended
//! rw   T1 read a list and T2 appended to it next
//! ```
//!
//! Where they form a cycle there is an anomaly; the kinds of its dependencies say which one, and so which
//! levels are ruled out ([`Model`] lists which level proscribes what).
//!
//! ```
//! # use synod_linearizability_isolation as synod_linearizability;
//! use synod_linearizability::transactions::{Level, Operation, Transaction, TransactionHistory, check};
//!
//! // Two transactions read x before either of them appends to it: one update is lost.
//! let history = TransactionHistory::new([
//!     Transaction::called(1, 0, [Operation::read("x", []), Operation::append("x", 1)]).committed(10),
//!     Transaction::called(2, 0, [Operation::read("x", []), Operation::append("x", 2)]).committed(10),
//!     Transaction::called(3, 20, [Operation::read("x", [1, 2])]).committed(30),
//! ])?;
//! let report = check(&history);
//! assert!(report.verdict(Level::ReadCommitted.into()).holds());
//! assert!(report.verdict(Level::SnapshotIsolation.into()).is_violated());
//! assert_eq!(report.anomalies[0].kind.name(), "G-single");
//! assert_eq!(report.anomalies[0].cycle[0].to_string(), "T0 appended 1 to x, and T1 appended 2 next");
//! assert_eq!(report.anomalies[0].cycle[1].to_string(), "T1 read x as [] before T0 appended 1");
//! # Ok::<(), synod_linearizability::transactions::TransactionError>(())
//! ```
//!
//! # Terms
//!
//! * The edges between transactions are Adya's dependencies: `ww` (overwrites), `wr` (reads from) and `rw`
//!   (overwrites what was read).
//! * A *junction* is an auxiliary node that joins many transactions to many others; the edge into it carries
//!   the kind, and the edges out of it are `FREE`.
//!
//! # What the verdicts mean
//!
//! A violation is certain. [`Verdict::Holds`] is certain for the observed history too: there is an order that
//! explains every read. [`Verdict::NoAnomalyFound`] is no verdict, and [`Report::gap`] says why.
//!
//! - An aborted transaction's appends must not be seen, and its reads do not count.
//! - A transaction of unknown outcome counts as committed if a committed one read what it appended, and as
//!   never having happened otherwise.
//! - Sessions are clients. Real time is from return to call; equal times count as concurrent.
//!
//! # What is left out
//!
//! Predicates: `G2` is Adya's `G2-item`. Of several anomalies of a kind, one is shown.
//!
//! # Registers
//!
//! A read of a register does not reveal the order of the writes. A model holds if some order of them has none
//! of the cycles that the model proscribes. If it takes too long to find out, the verdict is
//! [`Verdict::NoAnomalyFound`]. See [`TransactionHistory::of_registers`].
//!
//! ```
//! # use synod_linearizability_isolation as synod_linearizability;
//! use synod_linearizability::transactions::{Level, Operation, Transaction, TransactionHistory, check};
//!
//! // Both read x before either of them writes it: one update is lost.
//! let update = |client, value| {
//!     let operations = [Operation::read("x", []), Operation::append("x", value)];
//!     Transaction::called(client, 0, operations).committed(10)
//! };
//! let history = TransactionHistory::of_registers([update(1, 7), update(2, 8)])?;
//! assert!(check(&history).verdict(Level::SnapshotIsolation.into()).is_violated());
//! # Ok::<(), synod_linearizability::transactions::TransactionError>(())
//! ```
mod anomaly;
mod components;
mod cycles;
mod dependencies;
pub mod generate;
mod graph;
mod lists;
mod model;
mod registers;
mod schedule;
mod search;
mod versions;

pub use anomaly::{Anomaly, AnomalyKind, Order};
pub use dependencies::{Dependency, Edge};
pub use model::{Gap, Level, Model, Report, UnknownModel, Verdict, check, check_until, check_within};
use synod_linearizability_histories::transactions::{Held, List, Name};
pub use synod_linearizability_histories::transactions::{
    Operation, Status, Transaction, TransactionError, TransactionHistory,
};
