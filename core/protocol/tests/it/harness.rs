//! A small harness for the [`Toy`]: virtual time, disks with explicit syncs, an output gate, links and
//! clients. It is correct, unless it is given one [`Wrong`] behaviour.
//!
//! It exists to test the contract checker, which must accept the correct harness and report each planted bug.
use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

use rand::{RngExt, SeedableRng, rngs::Xoshiro256PlusPlus};
use synod_protocol::{contract::Checker, *};

use crate::{
    toy::{Config, Defect, Record, Timer, Toy},
    wrong::Wrong,
};

mod clients;
mod links;
mod nodes;
mod timers;

pub(crate) type Checked<T = ()> = Result<T, Violation>;

const NODES: u64 = 3;
const CLIENTS: u64 = 2;

pub(crate) struct Harness<O> {
    wrong: Option<Wrong>,
    observer: O,
    config: Config,
    rng: Xoshiro256PlusPlus,
    at: Time,
    /// The number of the next step.
    number: u64,
    newest_packet: u64,
    nodes: Vec<Option<Toy>>,
    servers: Vec<Server>,
    in_flight: Vec<(PacketId, Place, Payload)>,
    clients: Vec<Client>,
}

#[derive(Default)]
struct Server {
    /// All written records. The first `durable` are synced.
    records: Vec<Record>,
    durable: usize,
    outputs: VecDeque<Output>,
    /// On the node's clock: when the range begins, and when it fires.
    timers: BTreeMap<Timer, (Time, Time)>,
    /// Stale timers that must not fire any more; only wrong harnesses keep them.
    stale_timers: Vec<(Timer, Time)>,
    clock: Time,
    /// Whether the disk has failed, so that the node must never boot again.
    ended: bool,
}

/// A message or reply that waits until `after_records` records are durable. It is effect number `effect` of
/// the step `cause`.
struct Output {
    cause: u64,
    effect: u32,
    after_records: usize,
    to: Place,
    payload: Payload,
}

#[derive(Clone)]
enum Payload {
    Input(Input<Toy>),
    Answer(Caller, Answer<u64>),
}

#[derive(Default)]
struct Client {
    number: u64,
    /// The value that the current call writes, or 0 for a read.
    put: u64,
    open: bool,
}

impl Harness<Checker<Toy>> {
    /// Runs this many turns under the contract checker.
    pub(crate) fn run_checked(seed: u64, wrong: Option<Wrong>, turns: u32) -> Checked {
        let defect = match wrong {
            Some(Wrong::NodeReadsAGlobal) => Some(Defect::ReadsAGlobal),
            Some(Wrong::NodeWritesTwoRecords) => Some(Defect::TwoRecordsInAnAction),
            Some(Wrong::NodeWritesAfterOutput) => Some(Defect::RecordAfterOutput),
            Some(Wrong::NodeWritesTwoRecordsAtBoot) => Some(Defect::TwoRecordsAtBoot),
            _ => None,
        };
        let config = Config { nodes: NODES as u32, defect };
        Harness::new(seed, wrong, config, Checker::new(config)).run(turns)
    }
}

impl<O: Observer<Toy>> Harness<O> {
    pub(crate) fn new(seed: u64, wrong: Option<Wrong>, config: Config, observer: O) -> Self {
        Harness {
            wrong,
            observer,
            config,
            rng: Xoshiro256PlusPlus::seed_from_u64(seed),
            at: Time::ZERO,
            number: 0,
            newest_packet: 0,
            nodes: (0..NODES).map(|_| None).collect(),
            servers: (0..NODES).map(|_| Server::default()).collect(),
            in_flight: Vec::new(),
            clients: (0..CLIENTS).map(|_| Client::default()).collect(),
        }
    }

    /// Takes this many random actions, with fixed weights. Stops at the first violation that the observer
    /// reports.
    pub(crate) fn run(&mut self, turns: u32) -> Checked {
        for _ in 0..turns {
            self.at = self.at.after(Duration::from_micros(self.random_below(400)));
            let server = self.random_below(NODES) as usize;
            match self.random_below(40) {
                0..13 => self.deliver()?,
                13..20 => self.release_outputs(server)?,
                20..24 => self.sync(server)?,
                24..30 => self.fire(server)?,
                30..34 => self.ask()?,
                34 => self.lose()?,
                35 => self.repeat()?,
                36 => self.crash(server)?,
                _ => self.boot(server)?,
            }
        }
        Ok(())
    }

    /// Numbers a step, and reports it to the observer.
    fn emit(&mut self, place: Place, what: StepKind<'_, Toy>) -> Checked {
        let mut step = Step { number: self.number, at: self.at, place, what };
        if self.has_bug_once_in(9, Wrong::SkipsStepNumber) {
            step.number += 1;
        }
        if self.has_bug_once_in(9, Wrong::TimeGoesBack) {
            step.at = Time::ZERO;
        }
        if self.has_bug(Wrong::NamesClientForNode) && matches!(step.what, StepKind::Synced { .. }) {
            step.place = Place::Client(ClientId(1));
        }
        self.number += 1;
        let seen = if self.has_bug(Wrong::HidesNodes) { &[] } else { &self.nodes[..] };
        self.observer.observe(&step, Nodes::new(seen))
    }

    fn has_bug(&self, wrong: Wrong) -> bool {
        self.wrong == Some(wrong)
    }

    /// Returns true with probability `1 / times` if this bug is planted, and otherwise never.
    fn has_bug_once_in(&mut self, times: u64, wrong: Wrong) -> bool {
        self.has_bug(wrong) && self.random_below(times) == 0
    }

    fn random_below(&mut self, below: u64) -> u64 {
        self.rng.random_range(0..below)
    }
}

/// Converts a node's index, which counts from 0, to its id.
fn node_id(i: usize) -> NodeId {
    NodeId(i as u32 + 1)
}
