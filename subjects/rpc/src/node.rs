//! The node, which is a caller or a server by its number. This file only dispatches.
//!
//! The first `config.layers` nodes are callers. Each calls the next, and the last one calls the remaining
//! nodes, which are servers. n1 splits a client's call into parts, and collects their outcomes.
use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Effects, Node, NodeId, Stable};
use synod_rpc_policies::{Breaker, Circuit};

use crate::{
    AttemptId, CallId, Config, Failure, Ledger, Message, Outcome, Record, RpcEvent, Work,
    caller::{Call, Origin},
    config::Policies,
    gateway::Gathering,
    server::Job,
};

/// A caller or a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Rpc {
    pub(crate) id: NodeId,
    pub(crate) config: Config,
    pub(crate) policies: Policies,
    /// Numbers the calls of a caller, or the jobs of a server.
    pub(crate) serial: u64,
    // These fields are a caller's.
    pub(crate) gatherings: BTreeMap<Caller, Gathering>,
    pub(crate) calls: BTreeMap<u64, Call>,
    pub(crate) breakers: BTreeMap<NodeId, Breaker>,
    // These fields are a server's.
    pub(crate) running: BTreeMap<u64, Job>,
    pub(crate) ledger: Stable<Ledger>,
}

/// A server sets only `Served`, and a caller only the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// The caller stops waiting for this attempt, which fails as [`Failure::TimedOut`].
    Timeout(AttemptId),
    /// The backoff of the call with this serial number is over.
    Retry(u64),
    /// The call with this serial number is slow enough for a hedge.
    Hedge(u64),
    /// The time that this callee's circuit breaker asked for has passed.
    Breaker(NodeId),
    /// The service time of this job is over.
    Served(u64),
}

/// The part of a node's state that is shown in traces.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// Whether the node executes calls. The counts of the other role stay 0.
    pub is_server: bool,
    /// The open calls of a caller.
    pub calls: u64,
    /// How many of its breakers are not closed.
    pub tripped: u64,
    /// How many attempts wait for a worker.
    pub queued: u64,
    /// How many workers are busy.
    pub running: u64,
    /// How many executions the server's ledger counts, including repeated ones.
    pub executed: u64,
}

impl Rpc {
    /// Returns the settings of the whole cluster, with which this node booted.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Returns the permits of a caller's bulkhead that are in use.
    pub fn permits(&self) -> u32 {
        (1..=self.config.nodes).map(|to| self.policies.bulkhead.in_use(&NodeId(to))).sum()
    }

    /// Returns the calls in a server's queue, the oldest first.
    pub fn queued(&self) -> impl Iterator<Item = CallId> {
        self.policies.queue.iter().map(|job| job.call)
    }
}

impl Node for Rpc {
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Request = Work;
    type Response = Outcome;
    type Event = RpcEvent;
    type Record = Record;
    type Durable = Ledger;
    type View = View;

    /// Spec: Retry!Restart, Breaker!Reset
    fn boot(id: NodeId, config: &Config, ledger: Ledger, _: &mut Effects<Self>) -> Self {
        Rpc {
            id,
            config: config.clone(),
            policies: config.policies().expect("the settings were validated"),
            serial: 0,
            gatherings: BTreeMap::new(),
            calls: BTreeMap::new(),
            breakers: BTreeMap::new(),
            running: BTreeMap::new(),
            ledger: Stable::recovered(ledger),
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Message, out: &mut Effects<Self>) {
        // The only node that may call this one: the previous caller, or for a server the last caller. It is 0
        // for n1, which only clients call.
        let above = (self.id.0 - 1).min(self.config.layers);
        match *message {
            Message::Answer { call, attempt, outcome } => self.on_answer(call, attempt, outcome, out),
            Message::Try { call, .. } if from.0 != above || above == 0 => {
                out.note(RpcEvent::Ignored { call })
            }
            Message::Try { call, attempt, left } => match self.config.is_server(self.id) {
                true => self.on_job(Job { from, call, attempt }, left, out),
                false => self.open(call, Origin::Above(from, attempt), left, out),
            },
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match timer {
            Timer::Timeout(attempt) => self.settle(attempt, Err(Failure::TimedOut), out),
            Timer::Retry(serial) => self.attempt_or_fail(serial, out),
            Timer::Hedge(serial) => self.on_hedge_timer(serial, out),
            Timer::Breaker(to) => self.on_breaker_timer(to, out),
            Timer::Served(job) => self.on_served(job, out),
        }
    }

    fn on_request(&mut self, from: Caller, _: &Work, out: &mut Effects<Self>) {
        self.on_work(from, out);
    }

    fn view(&self) -> View {
        View {
            is_server: self.config.is_server(self.id),
            calls: self.calls.len() as u64,
            tripped: self.breakers.values().filter(|it| it.circuit() != Circuit::Closed).count() as u64,
            queued: self.policies.queue.len() as u64,
            running: self.running.len() as u64,
            executed: self.ledger.executed,
        }
    }
}
