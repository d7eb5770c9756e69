//! A node's diagnostic log, through `tracing`. It never contains a request, a message or a key.
//!
//! Spans have the level `debug`: `recovery`, `sync` and `snapshot` for the disk, and `accept`, `inbound`,
//! `outbound` and `connect` for connections.
use std::{
    collections::HashMap,
    io::{self, Write},
    sync::{
        LazyLock, Mutex,
        atomic::{AtomicU64, AtomicUsize, Ordering::Relaxed},
        mpsc,
    },
    thread,
    time::{Duration, Instant},
};

use tracing::level_filters::LevelFilter;
use tracing_subscriber::{
    filter::Targets, fmt::format::FmtSpan, layer::SubscriberExt, util::SubscriberInitExt,
};

/// This many lines wait for stderr, and further ones are dropped. A node must not hang because its log
/// collector does.
const MAX_WAITING: usize = 1_024;
static WAITING: AtomicUsize = AtomicUsize::new(0);
pub(crate) static DROPPED: AtomicU64 = AtomicU64::new(0);

/// Sends each line to a thread that writes to stderr.
#[derive(Clone)]
struct StderrQueue(mpsc::Sender<Vec<u8>>);

impl StderrQueue {
    fn start() -> StderrQueue {
        let (lines, queue) = mpsc::channel::<Vec<u8>>();
        thread::spawn(move || {
            let mut reported = 0;
            for line in queue {
                DROPPED.fetch_add(io::stderr().write_all(&line).is_err().into(), Relaxed);
                let new = DROPPED.load(Relaxed) - reported;
                if new > 0
                    && writeln!(io::stderr(), "{new} lines were dropped, because stderr was full").is_ok()
                {
                    reported += new;
                }
                WAITING.fetch_sub(1, Relaxed);
            }
        });
        StderrQueue(lines)
    }
}

impl Write for StderrQueue {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if WAITING.fetch_add(1, Relaxed) >= MAX_WAITING || self.0.send(line.into()).is_err() {
            WAITING.fetch_sub(1, Relaxed);
            DROPPED.fetch_add(1, Relaxed);
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Waits up to two seconds until the log is written. Returns `false` if stderr is full, and printing to it
/// would block.
pub fn flush_log() -> bool {
    let began = Instant::now();
    while WAITING.load(Relaxed) > 0 && began.elapsed() < Duration::from_secs(2) {
        thread::sleep(Duration::from_millis(1));
    }
    WAITING.load(Relaxed) == 0
}

/// Prints this crate's events from `info` on to stderr, or those that `RUST_LOG` names. An enabled span
/// prints its duration when it closes.
///
/// A thread writes the lines, so call [`flush_log`] before the process exits. [`serve`](crate::serve) does
/// that when it returns.
pub fn log_to_stderr() {
    let default = || Targets::new().with_target(env!("CARGO_CRATE_NAME"), LevelFilter::INFO);
    let targets = std::env::var("RUST_LOG").ok().and_then(|text| text.parse().ok()).unwrap_or_else(default);
    // A node whose log cannot be written goes on without.
    let lines = tracing_subscriber::fmt::layer()
        .with_target(false)
        .with_span_events(FmtSpan::CLOSE)
        .log_internal_errors(false);
    let writer = StderrQueue::start();
    // A program that has a subscriber of its own keeps it.
    let _ = tracing_subscriber::registry()
        .with(lines.with_writer(move || writer.clone()))
        .with(targets)
        .try_init();
}

/// Logs a warning, unless the same one was logged in the last half minute. A peer that tries again and again
/// must not fill the disk.
pub fn warn(text: &str) {
    const REPEAT_INTERVAL: Duration = Duration::from_secs(30);
    const MAX_RECENT: usize = 100;
    static RECENT: LazyLock<Mutex<HashMap<String, Instant>>> = LazyLock::new(Mutex::default);
    let Ok(mut logged) = RECENT.lock() else { return };
    logged.retain(|_, at| at.elapsed() < REPEAT_INTERVAL);
    if logged.len() < MAX_RECENT && !logged.contains_key(text) {
        logged.insert(text.to_owned(), Instant::now());
        tracing::warn!("{text}");
    }
}
