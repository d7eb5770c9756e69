//! Tests that a real node opens a `tracing` span at the level `debug` for each kind of work on its disk and
//! its connections.
//!
//! The test runs n1 of a cluster of two in this process, and collects the names and levels of its spans.
use std::{collections::BTreeSet, sync::Mutex};

use synod_protocol::NodeId;
use tracing::{Level, Subscriber, span};
use tracing_subscriber::{
    Layer,
    filter::Targets,
    layer::{Context, SubscriberExt},
    util::SubscriberInitExt,
};

use crate::{
    calls::block_on,
    hostile::{deliver, hello},
    served::{channel, plaintext_config, start_node},
};

static SPANS: Mutex<BTreeSet<(&str, Level)>> = Mutex::new(BTreeSet::new());

struct Collector;

impl<S: Subscriber> Layer<S> for Collector {
    fn on_new_span(&self, span: &span::Attributes<'_>, _: &span::Id, _: Context<'_, S>) {
        let span = span.metadata();
        SPANS.lock().expect("no thread panics with the lock").insert((span.name(), *span.level()));
    }
}

/// A span at the level `info` would change the lines that a node prints by default.
#[test]
#[ignore = "slow"]
fn the_disk_and_the_connections_have_spans_at_the_level_debug() {
    // The subscriber is global, because the node starts threads of its own.
    let runtime_only = Targets::new().with_target("synod_runtime", Level::TRACE);
    tracing_subscriber::registry().with(Collector).with(runtime_only).init();
    tracing::callsite::rebuild_interest_cache();
    let config = plaintext_config("spans");
    // The node reads its log (`recovery`), dials n2 (`outbound`, `connect`), and takes a first write from the
    // client (`accept`, `sync`).
    let client = start_node(&config);
    client.snapshot(NodeId(1)).expect("a snapshot is written");
    // The test opens a stream as the peer n2 (`inbound`).
    let handshake_of_n2 = hello();
    let no_messages = Vec::new();
    let no_certificate = None;
    block_on(async { deliver(channel(&config, no_certificate), handshake_of_n2, no_messages).await });
    let names = ["accept", "connect", "inbound", "outbound", "recovery", "snapshot", "sync"];
    let spans = SPANS.lock().expect("no thread panics with the lock").clone();
    assert_eq!(spans, names.map(|name| (name, Level::DEBUG)).into());
}
