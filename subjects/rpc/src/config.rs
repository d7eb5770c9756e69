//! The settings of callers and servers. Each remedy is turned on by one of them.
use alloc::{
    format,
    string::{String, ToString},
};
use core::{ops::Range, time::Duration};

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;
use synod_rpc_policies::{
    Backoff, Breaker, BreakerSettings, Bucket, Budget, Bulkhead, Hedge, Jitter, Order, PolicyError, Queue,
};

use crate::{Semantics, server::Job};

/// The settings of a cluster. `None` turns a policy off.
///
/// A gRPC service config (proposal A6) translates as follows. The waits always double, so `backoffMultiplier`
/// has no setting.
///
/// - `maxAttempts: 4` is `attempts=4`.
/// - `initialBackoff: 0.1s` and `maxBackoff: 1s` are `backoff=full` and `backoff_waits=100ms..1s`.
/// - `retryThrottling` with `maxTokens: 10` and `tokenRatio: 0.1` is `budget=throttle`, `budget_ceiling=10`
///   and `budget_per_mille=100`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// The size of the cluster.
    pub nodes: u32,
    /// The first nodes are callers, and each calls the next. The last caller calls the other nodes, which are
    /// servers.
    pub layers: u32,
    /// Decides whether a server executes a call again when it gets a further attempt.
    pub semantics: Semantics,
    /// Makes the invariants check different semantics from those of the servers, to show a counterexample.
    pub checked_as: Option<Semantics>,
    /// Into how many parts n1 splits a client's call. The call ends when all parts have ended.
    pub fan_out: u32,

    /// How long a caller waits for the answer to one attempt.
    pub timeout: Duration,
    /// The maximum number of attempts at a call on each layer, the first included.
    pub attempts: u32,
    /// How long a call may take with all its attempts. If this is set, each attempt carries the time that it
    /// has left.
    pub deadline: Option<Duration>,
    /// Waits before each retry, exponentially longer, with this jitter.
    pub backoff: Option<Jitter>,
    /// The base and the cap of these waits.
    pub backoff_waits: Range<Duration>,
    /// Limits retries and hedges by a budget that earns its tokens in this way.
    pub budget: Option<Earning>,
    /// How many thousandths of a token the budget earns at a time.
    pub budget_per_mille: u32,
    /// The maximum number of tokens of the budget.
    pub budget_ceiling: u32,
    /// Sends a further attempt after this time without an answer, and does not back off.
    pub hedge_after: Option<Duration>,
    /// Opens the breaker of a callee after this many failures in a row.
    pub breaker: Option<u32>,
    /// How long a breaker stays open.
    pub breaker_open_for: Duration,
    /// How many probes must succeed to close a breaker.
    pub breaker_probes: u32,
    /// The maximum number of attempts that a caller has under way to one callee.
    pub bulkhead: Option<u32>,

    /// How many attempts a server works on at a time.
    pub workers: u32,
    /// The distribution of the service times.
    pub service: Service,
    /// The mean service time.
    pub service_time: Duration,
    /// The maximum number of attempts that wait for a worker.
    pub queue: Option<u32>,
    /// Which of the waiting attempts a free worker takes.
    pub order: Order,
    /// A server admits this many attempts a second, with bursts of a tenth of that.
    pub rate_limit: Option<u32>,
}

/// The way in which a retry budget earns tokens. See the constructors of [`Budget`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Earning {
    /// Each successful attempt earns a share of a token: [`Budget::per_success`].
    PerSuccess,
    /// Each new call earns a share of a token: [`Budget::per_call`].
    PerCall,
    /// Successes earn tokens, and failures cost them: [`Budget::throttle`].
    Throttle,
}

/// A distribution of service times.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Service {
    /// Every job takes exactly [`Config::service_time`].
    Constant,
    /// The times are memoryless, as in an M/M/1 queue.
    Exponential,
    /// Pareto with shape 1.5: one time in 100 is above seven times the mean. None is above 1,000 times the
    /// mean.
    HeavyTailed,
}

/// The policies of a node as it boots.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Policies {
    pub(crate) backoff: Backoff,
    pub(crate) budget: Budget,
    /// Each call gets a copy of this.
    pub(crate) hedge: Option<Hedge>,
    /// Each callee gets a copy of this.
    pub(crate) breaker: Option<Breaker>,
    pub(crate) bulkhead: Bulkhead<NodeId>,
    pub(crate) bucket: Option<Bucket>,
    pub(crate) queue: Queue<Job>,
}

impl Config {
    /// Returns settings for one caller, and servers that each serve 300 attempts a second. The caller retries
    /// once, after a second.
    pub fn new(nodes: u32) -> Config {
        Config {
            nodes,
            layers: 1,
            semantics: Semantics::AtLeastOnce,
            checked_as: None,
            fan_out: 1,
            timeout: Duration::from_secs(1),
            attempts: 2,
            deadline: None,
            backoff: None,
            backoff_waits: Duration::from_secs(2)..Duration::from_secs(10),
            budget: None,
            budget_per_mille: 100,
            budget_ceiling: 10,
            hedge_after: None,
            breaker: None,
            breaker_open_for: Duration::from_secs(1),
            breaker_probes: 2,
            bulkhead: None,
            workers: 1,
            service: Service::Exponential,
            service_time: Duration::from_micros(3_333),
            queue: None,
            order: Order::OldestFirst,
            rate_limit: None,
        }
    }

    /// Checks settings that a person wrote.
    ///
    /// # Errors
    /// Names a setting that is out of range, and the range.
    pub fn validate(&self) -> Result<(), String> {
        for (name, value, max) in [
            ("layers", self.layers, self.nodes.saturating_sub(1)),
            ("fan_out", self.fan_out, 10_000),
            ("attempts", self.attempts, u32::MAX),
            ("workers", self.workers, 100_000),
        ] {
            if !(1..=max).contains(&value) {
                return Err(format!("{name} is {value}: with {} nodes, give 1 to {max}", self.nodes));
            }
        }
        for (name, time) in [
            ("timeout", Some(self.timeout)),
            ("deadline", self.deadline),
            ("hedge_after", self.hedge_after),
            ("service_time", Some(self.service_time)),
        ] {
            if let Some(time) = time.filter(|it| it.is_zero() || it.as_secs() >= 86_400) {
                return Err(format!("{name} is {time:?}: give a time above zero and below a day"));
            }
        }
        self.policies().map(drop).map_err(|error| error.to_string())
    }

    /// Returns whether the node comes after the `layers` callers, and so executes calls itself.
    pub fn is_server(&self, node: NodeId) -> bool {
        node.0 > self.layers
    }

    /// Returns the semantics that the invariants check.
    pub fn checked(&self) -> Semantics {
        self.checked_as.unwrap_or(self.semantics)
    }

    pub(crate) fn policies(&self) -> Result<Policies, PolicyError> {
        let Range { start: base, end: cap } = self.backoff_waits;
        let budget = match self.budget {
            None => |_, _| Ok(Budget::UNLIMITED),
            Some(Earning::PerSuccess) => Budget::per_success,
            Some(Earning::PerCall) => Budget::per_call,
            Some(Earning::Throttle) => Budget::throttle,
        };
        let breaker = |failures| {
            Breaker::new(BreakerSettings {
                failures,
                window: failures,
                open_for: self.breaker_open_for,
                probes: self.breaker_probes,
                probe_timeout: self.timeout.saturating_mul(2),
            })
        };
        let bucket = |rate: u32| Bucket::new(rate, Duration::from_secs(1), rate.div_ceil(10));

        Ok(Policies {
            backoff: self.backoff.map_or(Ok(Backoff::NONE), |jitter| Backoff::new(jitter, base, cap))?,
            budget: budget(self.budget_per_mille, self.budget_ceiling)?,
            hedge: self.hedge_after.map(|delay| Hedge::new(delay, self.attempts)).transpose()?,
            breaker: self.breaker.map(breaker).transpose()?,
            bulkhead: Bulkhead::new(self.bulkhead.unwrap_or(u32::MAX))?,
            bucket: self.rate_limit.map(bucket).transpose()?,
            queue: Queue::new(self.order, self.queue.map_or(usize::MAX, |bound| bound as usize))?,
        })
    }
}
