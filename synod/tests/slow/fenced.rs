//! Counters behind a lock with tokens: the first node gives out leases, the second one stores the counters,
//! and any node carries out what clients ask. A node whose lease has ended may go on with its work, so the
//! store refuses a token that is older than one it knows.
//!
//! The tests of diagrams replay its planted bugs.
use std::{collections::BTreeMap, time::Duration};

use serde::{Deserialize, Serialize};
use synod::node::Message;
use synod::{Promise, Simulated, protocol::*, simulator::ClientCall};
use synod_lab::{DataType, Draws, Op, Operation, Output};

const LOCK: NodeId = NodeId(1);
const STORE: NodeId = NodeId(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Ask {
    Read(u64),
    Increment(u64),
}

type Call = (ClientId, u64);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub(crate) enum Msg {
    Acquire,
    Granted { token: u64 },
    Read { token: u64, call: Call, key: u64 },
    Value { call: Call, value: i64, is_done: bool },
    Write { token: u64, call: Call, key: u64, value: i64 },
    Written { call: Call, value: i64 },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Timer {
    Retry,
    Lease,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Bug {
    None,
    /// The store takes any token.
    NoFence,
    /// Leases do not end.
    NoLease,
    /// Only writes tell the store of a newer token.
    ReadsDoNotFence,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Config {
    bug: Bug,
    nodes: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Record {
    Token(u64),
    Fence(u64),
    Wrote { call: Call, key: u64, value: i64 },
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Disk {
    /// The latest token that the lock gave out.
    token: u64,
    /// The latest token that the store knows.
    fence: u64,
    values: BTreeMap<u64, i64>,
    /// The latest write of each client, and what it made of the counter.
    writes: BTreeMap<ClientId, (u64, i64)>,
}

impl Durable for Disk {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        match *record {
            Record::Token(token) => self.token = token,
            Record::Fence(fence) => self.fence = fence,
            Record::Wrote { call: (client, number), key, value } => {
                self.values.insert(key, value);
                self.writes.insert(client, (number, value));
            }
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Server {
    id: NodeId,
    bug: Bug,
    disk: Stable<Disk>,
    /// The holder of the lock. Only the first node knows it.
    holder: Option<NodeId>,
    /// The token with which this node works.
    token: u64,
    /// Calls, of which the first is carried out.
    waiting: Vec<(Caller, Ask)>,
}

impl Server {
    /// Starts or restarts the first call. Each attempt has its own token.
    fn begin(&self, out: &mut Effects<Self>) {
        if !self.waiting.is_empty() {
            out.send(LOCK, Msg::Acquire);
            out.set_timer(Timer::Retry, Duration::from_millis(20)..Duration::from_millis(40));
        }
    }

    fn first(&self) -> Option<(Call, Ask)> {
        self.waiting.first().map(|(caller, ask)| ((caller.client, caller.number), *ask))
    }

    fn end(&mut self, call: Call, value: i64, out: &mut Effects<Self>) {
        if self.first().is_some_and(|(first, _)| first == call) {
            let (caller, _) = self.waiting.remove(0);
            out.reply(caller, value);
            self.begin(out);
        }
    }

    /// Says whether the store takes this token.
    fn accepts_token(&mut self, token: u64, out: &mut Effects<Self>) -> bool {
        if token > self.disk.fence {
            self.disk.write(Record::Fence(token), out);
        }
        token >= self.disk.fence || self.bug == Bug::NoFence
    }
}

impl Node for Server {
    type Config = Config;
    type Message = Msg;
    type Timer = Timer;
    type Request = Ask;
    type Response = i64;
    type Event = Never;
    type Record = Record;
    type Durable = Disk;
    type View = ();

    fn boot(id: NodeId, config: &Config, disk: Disk, _: &mut Effects<Self>) -> Self {
        let disk = Stable::recovered(disk);
        Server { id, bug: config.bug, disk, holder: None, token: 0, waiting: Vec::new() }
    }

    fn on_request(&mut self, caller: Caller, ask: &Ask, out: &mut Effects<Self>) {
        self.waiting.retain(|(other, _)| other.client != caller.client);
        self.waiting.push((caller, *ask));
        self.begin(out);
    }

    fn on_message(&mut self, from: NodeId, message: &Msg, out: &mut Effects<Self>) {
        match *message {
            Msg::Acquire => {
                if self.holder.is_none_or(|holder| holder == from) {
                    self.holder = Some(from);
                    self.disk.write(Record::Token(self.disk.token + 1), out);
                    if self.bug != Bug::NoLease {
                        out.set_timer(Timer::Lease, Duration::from_millis(100)..Duration::from_millis(200));
                    }
                    out.send(from, Msg::Granted { token: self.disk.token });
                }
            }
            Msg::Granted { token } => {
                if let Some((call, Ask::Read(key) | Ask::Increment(key))) = self.first() {
                    self.token = token;
                    out.send(STORE, Msg::Read { token, call, key });
                }
            }
            Msg::Read { token, call, key } => {
                if self.bug != Bug::ReadsDoNotFence && !self.accepts_token(token, out) {
                    return;
                }
                // A retried increment that has taken effect gets `is_done`, so that it is not applied twice.
                let written = self.disk.writes.get(&call.0).filter(|(number, _)| *number >= call.1);
                let value = self.disk.values.get(&key).copied().unwrap_or(0);
                let (value, is_done) = written.map_or((value, false), |(_, value)| (*value, true));
                out.send(from, Msg::Value { call, value, is_done });
            }
            Msg::Value { call, value, is_done } => match self.first() {
                Some((first, Ask::Increment(key))) if first == call && !is_done => {
                    out.send(STORE, Msg::Write { token: self.token, call, key, value: value + 1 });
                }
                _ => self.end(call, value, out),
            },
            Msg::Write { token, call, key, value } => {
                let is_new = self.disk.writes.get(&call.0).is_none_or(|(number, _)| *number < call.1);
                if self.accepts_token(token, out) && is_new {
                    self.disk.write(Record::Wrote { call, key, value }, out);
                    out.send(from, Msg::Written { call, value });
                }
            }
            Msg::Written { call, value } => self.end(call, value, out),
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match timer {
            Timer::Retry => self.begin(out),
            Timer::Lease => self.holder = None,
        }
    }

    fn view(&self) {}
}

pub(crate) const FENCED: u8 = 0;
pub(crate) const NO_FENCE: u8 = 1;
pub(crate) const NO_LEASE: u8 = 2;
pub(crate) const READS_DO_NOT_FENCE: u8 = 3;

/// The counters, with the bug that has this number.
pub(crate) struct Fenced<const BUG: u8 = 0>;

const BUGS: [(Bug, &str); 4] = [
    (Bug::None, "fenced"),
    (Bug::NoFence, "fenced-not"),
    (Bug::NoLease, "fenced-no-lease"),
    (Bug::ReadsDoNotFence, "fenced-writes"),
];

impl<const BUG: u8> Algorithm for Fenced<BUG> {
    type Node = Server;
    const NAME: &'static str = BUGS[BUG as usize].1;
    const MIN_NODES: u32 = 2;

    fn config(nodes: u32) -> Config {
        Config { bug: BUGS[BUG as usize].0, nodes }
    }
}

impl<const BUG: u8> Simulated for Fenced<BUG> {
    fn request(_: ClientId, _: u64, draws: &mut Draws) -> Ask {
        let key = draws.below(2);
        if draws.chance(0.5) { Ask::Read(key) } else { Ask::Increment(key) }
    }

    fn promise() -> Promise<Server> {
        Promise::objects(DataType::Counter, |call: &ClientCall<Server>| {
            let (op, key) = match call.request {
                Ask::Read(key) => (Op::Read, key),
                Ask::Increment(key) => (Op::Inc(1), key),
            };
            let operation = Operation::called(call.client.0.into(), call.called.0, op).on(key as i64);
            Some(match call.returned {
                Some((at, value)) if call.request == Ask::Read(key) => {
                    operation.returned(at.0, Output::Value(value.into()))
                }
                Some((at, _)) => operation.returned(at.0, Output::Null),
                None => operation,
            })
        })
    }

    fn pending_work(node: &Server) -> Option<String> {
        node.holder.map(|holder| format!("has given the lock to {holder}"))
    }

    /// No other node can replace the lock or the store.
    fn must_restart(node: NodeId) -> bool {
        node <= STORE
    }
}
