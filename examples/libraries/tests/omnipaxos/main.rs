//! OmniPaxos under fault injection. `docs/bugs-found.md` describes the bug, and `alone` confirms it without
//! Synod.
//!
//! The type parameter turns snapshots on. `sweep` expects all of its seeds to pass, and `finds` expects a
//! failure whose report contains the given text.
use omnipaxos::messages::Message;
use synod::library::Cluster;

mod adapter;
mod alone;
#[path = "../expected/mod.rs"]
mod expected;

/// OmniPaxos expects links that keep their order.
fn omnipaxos<const SNAPSHOTS: bool>() -> Cluster {
    Cluster::log("omnipaxos", adapter::boot::<SNAPSHOTS>).tcp().label(label)
}

/// Shows the variant of a message.
fn label(message: &[u8]) -> String {
    let text = match postcard::from_bytes::<Message<adapter::Item<true>>>(message).unwrap() {
        Message::SequencePaxos(message) => format!("{:?}", message.msg),
        Message::BLE(message) => format!("{:?}", message.msg),
    };
    text.split('(').next().unwrap_or_default().to_owned()
}

#[test]
fn holds_without_snapshots() {
    omnipaxos::<false>().sweep(0..100);
}

/// One seed in a few thousand fails a `debug_assert!` of the library.
#[test]
fn a_late_sync_overwrites_decided_entries() {
    expected::finds(omnipaxos::<false>(), 0..6000, "would overwrite decided entries");
}

#[test]
fn a_delta_snapshot_loses_decided_entries() {
    expected::finds(omnipaxos::<true>(), 0..100, "Agreement violated");
}
