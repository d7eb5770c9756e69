//! The model-checking scopes of remote calls. The checker has no clock, so no scope has deadlines or a rate
//! limit.
//!
//! n1 is a caller, and the last nodes are servers.
use std::time::Duration;

use synod_model_check::{Budget, Moment, Opening, Scope, Seen, Watch};
use synod_protocol::{Node, NodeId, Violation};
use synod_rpc::{
    Config, Earning, Failure, History, Rpc, RpcEvent, Semantics, Service, Work, policies::Circuit,
};

use super::RemoteCalls;
use crate::explore::Explored;

impl Explored for RemoteCalls {
    type Memory = Memory;

    fn scopes() -> Vec<Scope<Rpc>> {
        let base = Config { service: Service::Constant, workers: 2, ..Config::new(2) };
        let with = |semantics| Config { semantics, ..base.clone() };
        let crash = Budget { crashes: 1, duplicates: 1, timers: 3, ..Budget::default() };
        let timers = |timers| Budget { timers, ..Budget::default() };
        let hedges = Config {
            nodes: 3,
            attempts: 3,
            hedge_after: Some(Duration::from_millis(10)),
            budget: Some(Earning::PerSuccess),
            budget_ceiling: 1,
            ..base.clone()
        };
        let breaker = Config {
            attempts: 1,
            breaker: Some(1),
            breaker_probes: 1,
            workers: 1,
            queue: Some(1),
            ..base.clone()
        };
        vec![
            scope(
                "exactly-once",
                "a call that its client and n1 retry, a duplicate and a crash",
                with(Semantics::ExactlyOnce),
                Budget { timers: 4, retries: 1, ..crash },
            ),
            scope(
                "at-most-once",
                "a call, a retry, a duplicate, and a crash that may lose the call",
                with(Semantics::AtMostOnce),
                crash,
            ),
            scope(
                "at-least-once",
                "the same; the call may be executed twice",
                with(Semantics::AtLeastOnce),
                crash,
            ),
            scope(
                "layers",
                "two layers that each retry once",
                Config { nodes: 3, layers: 2, ..with(Semantics::ExactlyOnce) },
                timers(4),
            ),
            scope("hedges", "hedges to two servers, of which the budget pays for one", hedges, timers(4)),
            scope(
                "breaker",
                "three calls through a breaker, with answers and timers in every order",
                breaker,
                Budget { requests: 2, ..timers(4) },
            ),
        ]
    }
}

/// The first client has called. The second one calls if the budget has requests.
fn scope(name: &'static str, about: &'static str, config: Config, budget: Budget) -> Scope<Rpc> {
    Scope {
        opening: vec![Opening::Call(0, NodeId(1))],
        scripts: vec![vec![Work; 2], vec![Work]],
        ..Scope::new(name, about, config.nodes, config, budget)
    }
}

const RETRY_SUCCEEDS: &str = "a further attempt succeeds";
const TWICE: &str = "a call is executed twice";
const LOST: &str = "a call is lost in a crash";
const REPLAYED: &str = "a duplicate is answered from the ledger";
const CLOSES: &str = "a probe closes the breaker";

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Memory(History);

impl Watch<Rpc> for Memory {
    const ALWAYS: &'static [&'static str] = &[
        "Every Call Ends",
        History::PROPERTIES[0],
        History::PROPERTIES[1],
        History::PROPERTIES[2],
        History::PROPERTIES[3],
    ];
    const SOMETIMES: &'static [&'static str] = &[RETRY_SUCCEEDS, TWICE, LOST, REPLAYED, CLOSES];

    /// Returns "Every Call Ends", and the prefix of `History::PROPERTIES` that the configured semantics
    /// promise.
    fn always(config: &Config) -> Vec<&'static str> {
        Self::ALWAYS[..=History::properties(config).len()].to_vec()
    }

    fn watch(&mut self, moment: &Moment<'_, Rpc>, seen: &mut Seen) -> Result<(), Violation> {
        self.0.follow(moment.after, moment.effects)?;
        // No scope backs off, so an open call without an attempt in flight would wait forever. There must
        // therefore be a permit for each call, and none when all calls have ended.
        let calls = moment.after.view().calls;
        let permits = u64::from(moment.after.permits());
        if permits < calls || calls == 0 && permits > 0 {
            let message = format!(
                "{} has {calls} calls open and {permits} permits in use; \
                 each open call must have an attempt in flight, and no permit may outlast the calls",
                moment.node
            );
            return Err(Violation::new(Self::ALWAYS[0], message));
        }
        for event in moment.events() {
            seen.see(match *event {
                RpcEvent::Settled { attempt, failure: None, .. } if attempt.nth > 1 => RETRY_SUCCEEDS,
                RpcEvent::Executed { call, .. } if self.0.times(call) > 1 => TWICE,
                RpcEvent::Refused { why: Failure::Lost, .. } => LOST,
                RpcEvent::Replayed { .. } => REPLAYED,
                RpcEvent::Reported { was: Circuit::HalfOpen, is: Circuit::Closed, .. } => CLOSES,
                _ => continue,
            });
        }
        Ok(())
    }
}
