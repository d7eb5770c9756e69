//! Checks whether a concurrent history is linearizable (Herlihy & Wing 1990).
//!
//! An object that many clients use at once is linearizable if each operation seems to take effect at one
//! moment between its call and its return. [`check`] decides whether a recorded history allows that.
//!
//! ```
//! use synod_linearizability::{History, Op, Operation, Options, Output, Verdict, check, verify};
//!
//! let write = Operation::called(1, 0, Op::Write(5.into())).returned(20, Output::Null);
//! let read = |client, from, to, seen| Operation::called(client, from, Op::Read).returned(to, seen);
//!
//! // While the write is under way, a read may see it or not …
//! let old_then_new = [write.clone(), read(2, 1, 3, Output::Null), read(3, 4, 6, Output::Value(5.into()))];
//! let history = History::new(old_then_new)?;
//! let Verdict::Linearizable { order } = check(&history, &Options::default()) else { panic!() };
//! assert_eq!(order, [1, 0, 2]);
//! verify(&history, &order).expect("an independent check of the order, in linear time");
//!
//! // … but once one has seen it, no later one may miss it.
//! let new_then_old = [write, read(2, 1, 3, Output::Value(5.into())), read(3, 4, 6, Output::Null)];
//! let verdict = check(&History::new(new_then_old)?, &Options::default());
//! let Verdict::NotLinearizable(violation) = verdict else { panic!() };
//! assert_eq!(violation.stuck, 2);
//! # Ok::<(), synod_linearizability::HistoryError>(())
//! ```
//!
//! For a data type of your own, implement [`Model`] and call [`check_model`], or [`Recorder::check_model`] in
//! a test with threads. To learn how the search works, read [`wgl`]: the algorithm of Wing, Gong and Lowe
//! (WGL) in one file.
//!
//! A history that is not linearizable may satisfy a weaker model: [`check_consistency`] checks sequential and
//! causal consistency and the four session guarantees, which [`consistency`] defines.
//!
//! ```
//! use synod_linearizability::{Consistency, History, Op, Operation, Options, Output, check_consistency};
//!
//! // Two clients, each with its own write, and neither sees the other's.
//! let put = |client, key| Operation::called(client, 0, Op::Put(1.into())).on(key).returned(5, Output::Null);
//! let miss = |client, key| Operation::called(client, 10, Op::Get).on(key).returned(15, Output::Null);
//! let history = History::new([put(1, "x"), put(2, "y"), miss(1, "y"), miss(2, "x")])?;
//! let holds = |model| check_consistency(&history, model, &Options::default()).holds();
//! assert!(!holds(Consistency::Linearizable) && !holds(Consistency::Sequential));
//! assert!(holds(Consistency::Causal) && holds(Consistency::ReadYourWrites));
//! # Ok::<(), synod_linearizability::HistoryError>(())
//! ```
//!
//! [`transactions`] finds the isolation level of transactions on several objects.
//!
//! # Hard histories
//!
//! The problem is NP-complete, so some histories stay undecided:
//!
//! | type | is decided | may not be |
//! |---|---|---|
//! | counter | with a few small amounts | with many amounts and unanswered increments |
//! | bank | if it is read often, with up to about 40 open or unanswered transfers; at once if a total is wrong | with more |
//! | lock | with up to about 20 clients | if many clients share an owner, and get no answers |
//! | set | with some dozen clients | if many whole reads overlap with many changes |
//! | queue, stack | if values are unique | if they repeat |
//!
//! Appended texts that can be split in several ways are hard too, and so are clocks so coarse that most times
//! are tied. Deletes that return counts slow the search, unless you pass `--ignore-write-results`. The
//! counterexample of a bank, a lock or etcd may be all operations up to the wrong answer.
#![warn(missing_docs)]

pub use synod_linearizability_core::{
    Alarm, Call, Checked, Model, Monitor, Options, OrderError, PendingCall, Recorder, Rejection, check,
    check_how_far, check_model, generate, html, model, verify, verify_model, wgl,
};
#[doc(hidden)]
pub use synod_linearizability_histories::{Columns, KeyColumns, Suspicion, outcomes};
pub use synod_linearizability_histories::{
    DataType, History, HistoryBuilder, HistoryError, Legend, LegendError, Op, Operation, Output, Return,
    UnknownDataType, Value, Verdict, Violation, Why,
};
#[cfg(feature = "read")]
pub use synod_linearizability_histories::{Format, ReadOptions, Recording, UnknownFormat};
pub use synod_linearizability_isolation::{Consistency, check_consistency, consistency, transactions};

/// The README's example compiles and holds.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
