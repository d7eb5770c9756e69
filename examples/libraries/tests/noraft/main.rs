//! noraft under fault injection. `docs/bugs-found.md` describes the bug, and `alone` confirms it without
//! Synod.
//!
//! With `batch_inputs = 1`, a node may handle several inputs before it writes and sends. The bug needs that:
//! an append then overwrites the entry on which a pending write builds, its anchor. `sweep` expects all seeds
//! to pass, and `finds` expects a failure whose report contains the given text. A chore is an operator's
//! action that the simulator triggers now and then.
use synod::library::Cluster;

mod adapter;
mod alone;
#[path = "../expected/mod.rs"]
mod expected;

use adapter::{Node, Wire};

fn noraft() -> Cluster {
    Cluster::log("noraft", adapter::boot).setting("batch_inputs", [0]).label(|bytes| {
        match postcard::from_bytes::<(u64, Wire)>(bytes).unwrap() {
            (term, Wire::Append { after, entries, commit }) => {
                format!("t{term} after {after:?} +{} c{commit}", entries.len())
            }
            (term, Wire::Vote(last) | Wire::Appended(last)) => format!("t{term} {last:?}"),
            (term, Wire::Voted(is_granted)) => format!("t{term} {is_granted}"),
        }
    })
}

#[test]
fn holds_if_each_input_is_flushed() {
    noraft().sweep(0..300);
}

#[test]
fn holds_while_the_voters_change() {
    noraft()
        .chore("reconfigure")
        .voters(|node: &Node| adapter::numbers(&node.raft.config().voters))
        .sweep(0..300);
}

#[test]
fn a_pending_write_loses_its_anchor() {
    let report = expected::finds(
        noraft().setting("batch_inputs", [1]).nodes([3]),
        0..3000,
        "self.contains(entries.prev_position)",
    );
    let actions =
        report.split(" actions, ").next().and_then(|before| before.rsplit(' ').next()?.parse().ok());
    assert!(actions.is_some_and(|actions: u32| actions <= 30), "it is shrunk to {actions:?} actions");
}
