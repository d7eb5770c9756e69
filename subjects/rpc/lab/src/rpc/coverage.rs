//! The settings that a sweep draws, and the coverage goals that it should reach.
use std::time::Duration;

use synod_protocol::{Effect, Input, Nodes, Observer, Step, StepKind};
use synod_rpc::{
    Config, Earning, Failure, Rpc, RpcEvent, Semantics, Service, Timer, Watch,
    policies::{Circuit, Jitter, Order},
};
use synod_simulator::{Draws, Sometimes, Tally};

/// Every queue is short enough to drain within a timeout. A sweep checks liveness, and so must not draw a
/// system that collapses.
pub(super) fn random_config(nodes: u32, draws: &mut Draws) -> Config {
    let ms = Duration::from_millis;
    let service_time = ms(one_of(draws, &[1, 5, 20]));
    let fan_out = one_of(draws, &[1, 1, 1, 2]);
    // A fan-out splits a call into parts that must all succeed. In a full queue they displace each other, so
    // it gets a queue with room for the parts of all clients.
    let queue = if fan_out > 1 { 16 } else { one_of(draws, &[1, 2, 8]) };
    let timeout = ms(one_of(draws, &[60, 200])) + service_time * 2 * queue;
    let order = one_of(draws, &[Order::OldestFirst, Order::NewestFirst]);
    // A deadline below the time in the queue is safe only if the newest are served first.
    let tight = if order == Order::NewestFirst && fan_out == 1 { ms(60) + service_time * 3 } else { timeout };
    let jitters = [Jitter::None, Jitter::Equal, Jitter::Full, Jitter::Decorrelated];
    Config {
        layers: one_of(draws, &[1, 1, 2, 3]).min(nodes.saturating_sub(1)),
        semantics: one_of(draws, &[Semantics::AtLeastOnce, Semantics::AtMostOnce, Semantics::ExactlyOnce]),
        fan_out,
        timeout,
        attempts: one_of(draws, &[1, 2, 3, 3]),
        deadline: one_of(draws, &[None, Some(tight), Some(timeout * 3)]),
        backoff: maybe(draws, &jitters),
        backoff_waits: ms(10)..ms(100),
        budget: maybe(draws, &[Earning::PerSuccess, Earning::PerCall, Earning::Throttle]),
        hedge_after: one_of(draws, &[None, None, None, Some(timeout / 4)]),
        breaker: maybe(draws, &[2, 4]),
        breaker_open_for: ms(one_of(draws, &[50, 400])),
        breaker_probes: one_of(draws, &[1, 2]),
        bulkhead: maybe(draws, &[4, 16]),
        workers: one_of(draws, &[1, 2]),
        service: one_of(draws, &[Service::Constant, Service::Exponential, Service::HeavyTailed]),
        service_time,
        queue: Some(queue),
        order,
        rate_limit: one_of(draws, &[None, None, Some(100)]),
        ..Config::new(nodes)
    }
}

fn one_of<T: Copy>(draws: &mut Draws, among: &[T]) -> T {
    among[draws.below(among.len() as u64) as usize]
}

fn maybe<T: Copy>(draws: &mut Draws, among: &[T]) -> Option<T> {
    draws.chance(0.5).then(|| one_of(draws, among))
}

/// Detects the goals. It wraps the invariant monitor, whose history counts how often each call was executed.
#[derive(Debug, Default)]
pub(super) struct CoverageGoals(Watch);

impl Sometimes<Rpc> for CoverageGoals {
    fn names(&self) -> &'static [&'static str] {
        &[
            "call_executed_twice",
            "call_lost_in_a_crash",
            "duplicate_answered_from_the_ledger",
            "deadline_shortened_a_retry",
            "attempt_refused_as_overload",
            "breaker_closed_again",
            "hedge_sent",
        ]
    }

    fn watch(&mut self, step: &Step<'_, Rpc>, nodes: Nodes<'_, Rpc>, tally: &mut Tally) {
        // This monitor only counts executions. Its violations are ignored, because the run's own monitor
        // reports them.
        let _ = self.0.observe(step, nodes);
        let StepKind::Handled { input, effects, .. } = &step.what else { return };
        for effect in &**effects {
            // Only a deadline can make an attempt wait for less than the configured timeout.
            if let Effect::SetTimer(Timer::Timeout(attempt), wait) = effect
                && attempt.nth > 1
                && nodes.iter().any(|(_, node)| wait.start < node.config().timeout)
            {
                tally.reach("deadline_shortened_a_retry");
            }
            let Effect::Event(event) = effect else { continue };
            tally.reach(match *event {
                RpcEvent::Executed { call, .. } if self.0.0.times(call) > 1 => "call_executed_twice",
                RpcEvent::Refused { why: Failure::Lost, .. } => "call_lost_in_a_crash",
                RpcEvent::Replayed { .. } => "duplicate_answered_from_the_ledger",
                RpcEvent::Refused { why: Failure::Overloaded, .. } => "attempt_refused_as_overload",
                RpcEvent::Reported { was: Circuit::HalfOpen, is: Circuit::Closed, .. } => {
                    "breaker_closed_again"
                }
                RpcEvent::Attempted { .. } if matches!(**input, Input::Timer(Timer::Hedge(_))) => {
                    "hedge_sent"
                }
                _ => continue,
            });
        }
    }
}
