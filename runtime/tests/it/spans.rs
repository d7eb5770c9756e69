//! The `tracing` spans of a node.
//!
//! The test starts node 1 in this process, and provokes each span: by a write (in `start_node`), a snapshot, and a stream from a mock peer
//! (`deliver`).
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
    let ours = Targets::new().with_target("synod_runtime", Level::TRACE);
    tracing_subscriber::registry().with(Collector).with(ours).init();
    tracing::callsite::rebuild_interest_cache();
    let config = plaintext_config("spans");
    let client = start_node(&config);
    client.snapshot(NodeId(1)).expect("a snapshot is written");
    block_on(async { deliver(channel(&config, None), hello(), Vec::new()).await });
    let names = ["accept", "connect", "inbound", "outbound", "recovery", "snapshot", "sync"];
    let spans = SPANS.lock().expect("no thread panics with the lock").clone();
    assert_eq!(spans, names.map(|name| (name, Level::DEBUG)).into());
}
