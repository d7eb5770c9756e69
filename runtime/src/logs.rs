//! The log of a node for its operator, by way of `tracing`. It never has a request, a message or a key.
//!
//! Spans have the level `debug`: `recovery`, `sync` and `snapshot` for the disk, and `accept`, `inbound`, `outbound` and `connect` for
//! connections.
use std::{
    collections::HashMap,
    sync::{LazyLock, Mutex},
    time::{Duration, Instant},
};

use tracing::level_filters::LevelFilter;
use tracing_subscriber::{
    filter::Targets, fmt::format::FmtSpan, layer::SubscriberExt, util::SubscriberInitExt,
};

/// Prints this crate's events from `info` on to stderr, or those that `RUST_LOG` names. An enabled span prints its duration when it closes.
pub fn log_to_stderr() {
    let usual = || Targets::new().with_target(env!("CARGO_CRATE_NAME"), LevelFilter::INFO);
    let targets = std::env::var("RUST_LOG").ok().and_then(|text| text.parse().ok()).unwrap_or_else(usual);
    // A node whose log cannot be written goes on without.
    let lines = tracing_subscriber::fmt::layer()
        .with_target(false)
        .with_span_events(FmtSpan::CLOSE)
        .log_internal_errors(false);
    // A program that has a subscriber of its own keeps it.
    let _ = tracing_subscriber::registry().with(lines.with_writer(std::io::stderr)).with(targets).try_init();
}

/// Logs a warning, unless the same one was logged in the last half minute. A peer that tries again and again must not fill the disk.
pub fn warn(text: &str) {
    const QUIET: Duration = Duration::from_secs(30);
    const MOST: usize = 100;
    static SAID: LazyLock<Mutex<HashMap<String, Instant>>> = LazyLock::new(Mutex::default);
    let Ok(mut said) = SAID.lock() else { return };
    said.retain(|_, at| at.elapsed() < QUIET);
    if said.len() < MOST && !said.contains_key(text) {
        said.insert(text.to_owned(), Instant::now());
        tracing::warn!("{text}");
    }
}
