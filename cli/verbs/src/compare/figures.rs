//! The measurements of the comparison page, and their workloads.
use std::time::Duration;

use synod_protocol::NodeId;

use synod_lab_core::comparison::{Contestant, Load, Measured, Victim};

use super::on_all_cores;

/// All measurements that the page shows, by algorithm.
#[derive(Clone, Debug, PartialEq)]
pub struct Figures(pub Vec<Side>);

/// The measurements of one algorithm.
#[derive(Clone, Debug, PartialEq)]
pub struct Side {
    pub name: &'static str,
    /// Few clients that only read.
    pub reads: Measured,
    /// Few clients that only write.
    pub writes: Measured,
    /// Few clients that read and write the same object. With many objects, hardly a read would meet a write.
    pub mixed: Measured,
    /// For each kind of server that can crash, its name and how clients fared around the crash.
    pub losses: Vec<(&'static str, Measured)>,
    /// More clients than the servers can answer at once, which only read; by the number of servers.
    pub by_servers: Vec<(u32, Measured)>,
    /// The same many clients, by the share of their calls that write, in per cent.
    pub by_writes: Vec<(u32, Measured)>,
}

const MS: fn(u64) -> Duration = Duration::from_millis;

/// How many servers hold data, except where the number of servers varies.
pub(super) const SERVERS: u32 = 5;
/// The numbers of servers that are compared.
pub(super) const LENGTHS: [u32; 4] = [1, 3, 5, 7];
pub(super) const WRITE_SHARES: [u32; 5] = [5, 10, 20, 40, 80];
/// The share of writes for which the page shows latencies, in per cent: neither reads nor writes are rare
/// then.
pub(super) const MIXED: u32 = 20;
const KEYS: u32 = 100;
/// At this share of writes, in per cent, the tail of a chain answers more calls than it receives messages.
pub(super) const CROWDED: u32 = 40;
/// How long a server needs for each message and each request.
pub(super) const SERVICE: Duration = Duration::from_micros(100);
/// The number of closed-loop clients that saturates the servers.
pub(super) const MANY: u32 = 600;
pub(super) const CRASH_AT: Duration = Duration::from_millis(2_000);

/// Returns a light load, under which no server has a queue.
fn quiet(writes_percent: u32) -> Load {
    Load {
        servers: SERVERS,
        clients: 10,
        think: MS(0)..MS(40),
        patience: MS(100),
        reads_percent: 100 - writes_percent,
        keys: KEYS,
        service: None,
        crash: None,
        window: MS(1_000)..MS(4_000),
    }
}

/// Returns a load of more calls than the servers can answer at once.
///
/// It is measured after 700 ms: by then there is a leader, and a queue of all clients, which is 60 ms long,
/// has gone by several times. A test measures later as well, and expects the same.
pub fn busy(servers: u32, writes_percent: u32) -> Load {
    Load {
        servers,
        clients: MANY,
        think: MS(0)..MS(0),
        // Clients wait longer than the longest queue takes. If they asked again sooner, the queue would only
        // grow.
        patience: MS(2_000),
        reads_percent: 100 - writes_percent,
        keys: KEYS,
        service: Some(SERVICE),
        crash: None,
        window: MS(700)..MS(1_100),
    }
}

/// Returns a load during which one server crashes for good.
fn loss(victim: Victim) -> Load {
    Load { clients: 40, crash: Some((CRASH_AT, victim)), ..quiet(50) }
}

impl Figures {
    pub fn measure(contestants: &[Contestant]) -> Figures {
        // `Side::of` runs twice. The first time it lists the loads, and the second time it gets their
        // measurements.
        let mut jobs = Vec::new();
        for one in contestants {
            Side::of(one, |load| {
                jobs.push((*one, load));
                Measured::default()
            });
        }
        let mut measured = on_all_cores(&jobs).into_iter();
        let mut next = |_: Load| measured.next().unwrap_or_default();
        Figures(contestants.iter().map(|one| Side::of(one, &mut next)).collect())
    }
}

impl Side {
    fn of(one: &Contestant, mut measured: impl FnMut(Load) -> Measured) -> Side {
        let by_servers = Vec::from(LENGTHS.map(|servers| (servers, measured(busy(servers, 0)))));
        let only_reads = by_servers.iter().filter(|(servers, _)| *servers == SERVERS);
        let mut by_writes: Vec<_> = only_reads.map(|(_, measured)| (0, measured.clone())).collect();
        by_writes.extend(WRITE_SHARES.map(|share| (share, measured(busy(SERVERS, share)))));
        Side {
            name: one.name,
            reads: measured(quiet(0)),
            writes: measured(quiet(100)),
            mixed: measured(Load { keys: 1, ..quiet(MIXED) }),
            losses: one.victims.iter().map(|(name, victim)| (*name, measured(loss(*victim)))).collect(),
            by_servers,
            by_writes,
        }
    }

    /// Returns the measurement of many clients with this share of writes, in per cent. `None`: that share was
    /// not measured.
    pub fn with_writes(&self, percent: u32) -> Option<&Measured> {
        self.by_writes.iter().find(|(share, _)| *share == percent).map(|(_, measured)| measured)
    }

    /// For chains: how many writes the tail answered, and in how many messages they reached it.
    pub fn writes_and_updates(&self) -> Option<(u64, u64)> {
        let measured = self.with_writes(CROWDED)?;
        // Messages are counted by receiver and kind, and the last server is the tail.
        let updates = measured.messages.get(&(NodeId(SERVERS), "Update"))?;
        Some((measured.writes.len() as u64, *updates))
    }

    /// Returns the measurement of many clients with the same share of writes as `mixed`.
    pub(super) fn loaded(&self) -> &Measured {
        self.with_writes(MIXED).unwrap_or(&self.mixed)
    }
}
