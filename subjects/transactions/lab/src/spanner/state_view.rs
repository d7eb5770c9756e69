//! The rows of a server, for the timeline and the debugger: its versions, its locks, and the reads that wait.
use synod_transactions::spanner::{Locks, Mode, Timestamp, TxnId};

use super::SpannerNode;
use crate::{
    film::{Cell, MAX_CELLS, Row, Status},
    key_value::short,
};

pub(super) fn rows(node: &SpannerNode) -> Vec<Row> {
    let server = node.as_ref();
    let group = server.group();
    let versions = group
        .versions
        .iter()
        .rev()
        .flat_map(|(key, versions)| versions.iter().rev().map(move |it| (*key, it)));
    let mut versions: Vec<_> = versions
        .take(MAX_CELLS)
        .map(|(key, (at, value))| format!("{}+={value} {at}", short::name(key)))
        .collect();
    versions.reverse();
    let prepared = group.prepared.iter().map(|(txn, it)| {
        let status = Status::committed_if(server.has_committed(*txn));
        Cell::new(format!("{} {}", locked(*txn, &it.part.locks()), it.at), status)
            .announced(format_args!("stores that {txn} is prepared"))
    });
    let active = server.locks().filter(|(_, locks)| !locks.is_empty());
    let active = active.map(|(txn, locks)| {
        let keys: Vec<_> = locks.keys().map(|key| short::name(*key)).collect();
        Cell::new(locked(txn, locks), Status::Held)
            .announced(format_args!("locks {} for {txn}", keys.join(" and ")))
    });
    let floor = Cell::new(group.floor, Status::Held)
        .announced(format_args!("knows that later writes need a timestamp above {}", ms(group.floor)));
    vec![
        Row::list("versions", versions).out_of(group.versions.values().map(Vec::len).sum()),
        Row::new("locks", prepared.chain(active).collect()),
        Row::new("floor", vec![floor]),
        Row::list("waiting reads", server.snapshots().map(|(txn, read)| format!("{txn} {}", read.at))),
    ]
}

/// Formats locks as `c1.2: x Y`, with a capital letter for a write lock.
fn locked(txn: TxnId, locks: &Locks) -> String {
    let name = |(key, mode): (&u64, &Mode)| match mode {
        Mode::Shared => short::name(*key),
        Mode::Exclusive => short::name(*key).to_uppercase(),
    };
    format!("{txn}: {}", locks.iter().map(name).collect::<Vec<_>>().join(" "))
}

/// Returns a timestamp in milliseconds.
pub(super) fn ms(at: Timestamp) -> f64 {
    at.0 as f64 / 1e3
}
