//! Model-checks the replication of one Kafka partition with in-sync replicas (ISR), for
//! `scripts/bench-detection`: `isr BUG`. Exit code 1 means a violation. This file has the types, and
//! `bench/detection/isr.toml` describes the bugs.
use std::process::ExitCode;

use synod::prelude::*;

mod broker;
mod controller;
mod glue;
mod handlers;

fn main() -> ExitCode {
    // `cargo bench` and `cargo test --all-targets` also start this program, and name no bug.
    let Some(name) = std::env::args().skip(1).next_back().filter(|last| last != "--bench") else {
        println!("scripts/bench-detection runs this benchmark");
        return ExitCode::SUCCESS;
    };
    let bug = serde_json::from_value(name.into()).expect("the argument should name a bug");

    let nodes = 4;
    let budget = Budget { timers: 8, requests: 2, crashes: 1, ..Budget::default() };
    let mut scope = Scope::new("led", "n2 leads", nodes, Config { bug, ..glue::Isr::config(nodes) }, budget);
    scope.opening = vec![Opening::Settle];

    let check = ModelCheck::<glue::Isr>::of_scope(scope).client([Produce]).client([Produce]).wipes(1);
    let result = check.look_further().run().inspect_err(|report| println!("{report}"));
    ExitCode::from(u8::from(result.is_err()))
}

#[data(Copy)]
#[serde(rename_all = "kebab-case")]
enum Bug {
    #[serde(rename = "none")]
    Right,
    TruncatesToWatermark,
    TruncatesOnce,
    FetchNotFenced,
    JoinsAtWatermark,
    SameLeaderSkips,
    DivergingCounts,
    NoMaximalIsr,
    PurgatoryKept,
    StaleBrokerJoins,
}
use Bug::*;

#[data(Copy)]
struct Config {
    nodes: u32,
    /// Only a lost disk shrinks the ISR below this size, and then nothing is committed.
    min_isr: usize,
    batch: usize,
    bug: Bug,
}

const CONTROLLER: NodeId = NodeId(1);
/// A broker's disk, and its number of boots from that disk.
type Life = (u64, u64);

#[data]
struct Produce;

/// A record's leader epoch, and the client and number of its call.
#[data(Copy)]
struct Entry(u64, ClientId, u64);

#[data(Default)]
struct Partition {
    leader: Option<NodeId>,
    epoch: u64,
    version: u64,
    isr: BTreeSet<NodeId>,
}

#[data(Message)]
enum Msg {
    Heartbeat { life: Life },
    LeaderAndIsr { state: Partition, life: Life },
    AlterIsr { version: u64, isr: BTreeSet<NodeId>, joins: Option<(NodeId, Life)> },
    Fetch { epoch: u64, offset: usize, check: Option<u64>, life: Life },
    Records { epoch: u64, offset: usize, check: Option<u64>, entries: Vec<Entry>, high_watermark: usize },
    Diverged { epoch: u64, offset: usize, check: Option<u64>, common: u64, end: usize },
    Synced { disk: u64 },
}

#[data(Copy, PartialOrd, Ord)]
enum Timer {
    Tick,
    Session(NodeId),
    Lag(NodeId),
}

#[data]
enum Record {
    Booted,
    Rejoined,
    Append(Vec<Entry>, usize),
    Truncate(usize),
    Decided(Partition, BTreeMap<NodeId, Life>),
}

#[data(Default)]
struct Disk {
    boots: u64,
    rejoined: bool,
    /// Each entry with a checksum of the log up to it.
    log: Vec<(Entry, u32)>,
    checkpoint: usize,
    decided: Option<(Partition, BTreeMap<NodeId, Life>)>,
}

impl Durable for Disk {
    type Record = Record;
    fn apply(&mut self, record: &Record) {
        match record {
            Record::Booted => self.boots += 1,
            Record::Rejoined => self.rejoined = true,
            Record::Append(entries, high_watermark) => {
                for entry in entries {
                    let before = self.log.last().map_or(7, |it| it.1);
                    let mix = |sum: u32, part: u32| (sum ^ part).wrapping_mul(0x9E37_79B1).rotate_left(13);
                    self.log.push((*entry, mix(mix(mix(before, entry.0 as u32), entry.1.0), entry.2 as u32)));
                }
                self.checkpoint = *high_watermark;
            }
            Record::Truncate(end) => {
                self.log.truncate(*end);
                self.checkpoint = self.checkpoint.min(*end);
            }
            Record::Decided(state, lives) => self.decided = Some((state.clone(), lives.clone())),
        }
    }
}

#[data(Copy)]
enum Role {
    Controller,
    Leader,
    Follower,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Server {
    id: NodeId,
    config: Config,
    disk: Stable<Disk>,
    state: Partition,
    // Only the controller uses these.
    lives: BTreeMap<NodeId, Life>,
    fenced: BTreeSet<NodeId>,
    // Every broker uses these.
    life: Life,
    rejoined: bool,
    high_watermark: usize,
    truncating: bool,
    // Only a leader uses these.
    epoch_start: usize,
    ends: BTreeMap<NodeId, (Life, usize)>,
    parked: BTreeMap<NodeId, (u64, usize)>,
    pending: Option<Proposal>,
    purgatory: Vec<(usize, Caller)>,
}

/// A new ISR, and the broker that it adds.
type Proposal = (BTreeSet<NodeId>, Option<(NodeId, Life)>);
type Out = Effects<Server>;

fn arm(timer: Timer, out: &mut Out) {
    let ms = match timer {
        Timer::Tick => 50,
        Timer::Session(_) => 250,
        Timer::Lag(_) => 300,
    };
    out.set_timer(timer, Duration::from_millis(ms)..Duration::from_millis(ms * 3 / 2));
}
