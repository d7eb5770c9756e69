//! The cost of one decision in Raft and in PBFT.
//!
//! A decision is one committed write.
use std::{collections::BTreeMap, fmt::Write as _, time::Duration};

use synod_lab_core::comparison::{Contestant, Load, Measured};

use super::Page;

const INTRODUCTION: &str = "\n## One decision, with and without Byzantine nodes\n\n\
    One client writes, one call at a time. The messages are those between servers that every call needs, so heartbeats, checkpoints and\n\
    those of PBFT's gateway are left out. The delays include the two between the client and its server or gateway.\n\n\
    | | servers | messages | of which | delays |\n|---|---:|---:|---|---:|\n";

impl Page {
    /// Adds the table of messages and delays for one decision, for those of the contestants that are Raft or
    /// PBFT.
    #[must_use]
    pub fn with_decisions(mut self, contestants: &[Contestant]) -> Page {
        self.text += INTRODUCTION;
        for one in contestants.iter().filter(|one| ["raft", "pbft"].contains(&one.name)) {
            for servers in [4, 7, 10] {
                let measured = (one.measure)(&one_at_a_time(servers));
                let kinds = per_call(&measured, servers);
                let total: u64 = kinds.values().sum();
                let kinds: Vec<_> = kinds.iter().map(|(kind, count)| format!("{count} {kind}")).collect();
                // A link takes a millisecond, and the syncs of a call take less than one.
                let delays = Measured::percentile(&measured.writes, 0.5).unwrap_or_default().as_millis();
                let _ = writeln!(
                    self.text,
                    "| {} | {servers} | {total} | {} | {delays} |",
                    one.name,
                    kinds.join(", ")
                );
            }
        }
        self
    }
}

/// One client that only writes. `patience` is its retry timeout, `window` the measured interval, and servers
/// take no `service` time.
fn one_at_a_time(servers: u32) -> Load {
    let ms = Duration::from_millis;
    let think = ms(10)..ms(10);
    let window = ms(1_000)..ms(1_500);
    Load {
        servers,
        clients: 1,
        think,
        patience: ms(100),
        reads_percent: 0,
        keys: 1,
        service: None,
        crash: None,
        window,
    }
}

/// Counts the messages of each kind for one call. The sequence of a call is cut at both ends of the window,
/// so the count is rounded.
fn per_call(measured: &Measured, servers: u32) -> BTreeMap<&'static str, u64> {
    let calls = measured.writes.len().max(1) as u64;
    let mut kinds = BTreeMap::new();
    for ((to, kind), count) in &measured.messages {
        if to.0 <= servers && !["Submit", "Checkpoint", "Heartbeat", "HeartbeatReply"].contains(kind) {
            *kinds.entry(*kind).or_default() += (count + calls / 2) / calls;
        }
    }
    kinds.retain(|_, count| *count > 0);
    kinds
}
