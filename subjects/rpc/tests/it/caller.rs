//! Retries, budgets, hedges, breakers, bulkheads and deadlines.
//!
//! Most tests have the caller n1 and the server n2, with two attempts for a call and a timeout of 1 s.
use std::time::Duration;

use synod_protocol::{Caller, ClientId, Effect, Effects, Input, Node, NodeId, Time};
use synod_rpc::{Config, Earning, Failure, Ledger, Message, Rpc, Timer, Work, policies::Jitter};

use crate::{attempts, called, outcome, pair, serve, timeout};

const MS: fn(u64) -> Duration = Duration::from_millis;

#[test]
fn the_attempts_of_layers_multiply() {
    let (mut cluster, client) = called(Config { nodes: 4, layers: 3, attempts: 3, ..pair() });
    cluster.isolate(4);
    cluster.deliver();
    for serial in 1..=9 {
        (1..=3).for_each(|nth| cluster.fire(3, timeout(serial, nth)));
        cluster.deliver();
    }
    assert_eq!([1, 2, 3].map(|node| attempts(&cluster, node).len()), [3, 9, 27]);
    assert_eq!(outcome(&cluster, client), Some(Err(Failure::TimedOut)));
}

#[test]
fn an_answer_after_the_timeout_is_wasted() {
    let (mut cluster, client) = called(pair());
    cluster.deliver();
    cluster.fire(2, Timer::Served(1));
    cluster.fire(1, timeout(1, 1));
    cluster.deliver_link(2, 1);
    assert_eq!(outcome(&cluster, client), None);
}

#[test]
fn an_answer_from_before_a_crash_ends_no_other_call() {
    let (mut cluster, _) = called(pair());
    cluster.deliver();
    cluster.fire(2, Timer::Served(1));
    cluster.crash(1);
    cluster.restart(1);
    let other = cluster.call(1, 2, 1, Work);
    cluster.deliver_link(2, 1);
    assert_eq!(outcome(&cluster, other), None);
}

#[test]
fn an_empty_budget_stops_retries_until_a_success_refills_it() {
    let budget = Some(Earning::PerSuccess);
    let (mut cluster, _) =
        called(Config { attempts: 9, budget, budget_ceiling: 1, budget_per_mille: 1_000, ..pair() });
    (1..=2).for_each(|nth| cluster.fire(1, timeout(1, nth)));
    assert_eq!(attempts(&cluster, 1).len(), 2);
    cluster.drop_if(|_| true);
    cluster.call(1, 1, 2, Work);
    serve(&mut cluster, 2, 1);
    cluster.call(1, 1, 3, Work);
    cluster.fire(1, timeout(3, 1));
    // The second call took one attempt, and earned the token that pays for the third call's retry.
    assert_eq!(attempts(&cluster, 1).len(), 5);
}

#[test]
fn a_hedge_goes_to_another_server_and_the_first_answer_wins() {
    let (mut cluster, client) = called(Config { nodes: 3, hedge_after: Some(MS(10)), ..pair() });
    cluster.fire(1, Timer::Hedge(1));
    assert_eq!(attempts(&cluster, 1), [2, 3]);
    serve(&mut cluster, 3, 1);
    assert_eq!(outcome(&cluster, client).map(|it| it.map(|receipt| receipt.server)), Some(Ok(NodeId(3))));
    assert_eq!((cluster.node(1).permits(), cluster.is_armed(1, timeout(1, 1))), (0, false));
}

#[test]
fn an_open_breaker_sends_nothing_and_keeps_no_permit() {
    let (mut cluster, client) = called(Config { breaker: Some(1), breaker_probes: 1, ..pair() });
    cluster.fire(1, timeout(1, 1));
    assert_eq!((outcome(&cluster, client), cluster.node(1).permits()), (Some(Err(Failure::BreakerOpen)), 0));
    cluster.fire(1, Timer::Breaker(NodeId(2)));
    let [probe, second] = [2, 3].map(|client| cluster.call(1, client, 1, Work));
    assert_eq!([probe, second].map(|it| outcome(&cluster, it)), [None, Some(Err(Failure::BreakerOpen))]);
}

#[test]
fn hedges_do_not_keep_a_breaker_from_closing() {
    let (mut cluster, _) = called(Config { breaker: Some(1), hedge_after: Some(MS(10)), ..pair() });
    cluster.fire(1, timeout(1, 1));
    cluster.drop_if(|_| true);
    cluster.fire(1, Timer::Breaker(NodeId(2)));
    for number in 2..=3 {
        assert_eq!(cluster.node(1).view().tripped, 1);
        let client = cluster.call(1, 1, number, Work);
        assert_eq!(outcome(&cluster, client), None, "call {number} is a probe");
        cluster.fire(1, Timer::Hedge(number));
        serve(&mut cluster, 2, number - 1);
    }
    assert_eq!(cluster.node(1).view().tripped, 0);
}

#[test]
fn a_hedge_that_the_bulkhead_refuses_costs_no_token() {
    let budget = Some(Earning::PerSuccess);
    let hedge_after = Some(MS(10));
    let (mut cluster, _) =
        called(Config { budget, budget_ceiling: 1, hedge_after, bulkhead: Some(1), ..pair() });
    cluster.fire(1, Timer::Hedge(1));
    cluster.fire(1, timeout(1, 1));
    cluster.call(1, 1, 2, Work);
    cluster.fire(1, timeout(2, 1));
    // The only token paid for the first call's second attempt, so the second call gets just one.
    assert_eq!(attempts(&cluster, 1).len(), 3);
}

#[test]
fn a_slow_server_does_not_take_the_permits_of_another() {
    let (mut cluster, _) = called(Config { nodes: 3, bulkhead: Some(1), ..pair() });
    // Clients alternate between the two servers, so client 3 needs the permit that client 1 holds.
    let [other, same] = [2, 3].map(|client| cluster.call(1, client, 1, Work));
    assert_eq!([other, same].map(|it| outcome(&cluster, it)), [None, Some(Err(Failure::Overloaded))]);
}

#[test]
fn a_fan_out_waits_for_all_parts_and_fails_if_one_does() {
    let (mut cluster, client) = called(Config { fan_out: 2, attempts: 1, ..pair() });
    cluster.fire(1, timeout(2, 1));
    assert_eq!(outcome(&cluster, client), None);
    serve(&mut cluster, 2, 1);
    assert_eq!(outcome(&cluster, client), Some(Err(Failure::TimedOut)));
}

/// Returns the attempt that a step sends, if it sends one.
fn sent(node: &mut Rpc, at_ms: u64, input: Input<Rpc>) -> Option<Message> {
    let mut out = Effects::default();
    out.step(Time::ZERO.after(MS(at_ms)), node, &input);
    out.drain().find_map(|effect| match effect {
        Effect::Send(_, message @ Message::Try { .. }) => Some(message),
        _ => None,
    })
}

fn left(message: Option<Message>) -> Option<Duration> {
    let Message::Try { left, .. } = message? else { return None };
    left
}

const CLIENT: Caller = Caller { client: ClientId(1), number: 1, via: NodeId(1) };

/// The clock of n2 is an hour ahead. Each caller passes on nine tenths of the time that it will wait.
#[test]
fn a_deadline_travels_as_the_time_left_and_only_shrinks() {
    let config = Config { nodes: 3, layers: 2, attempts: 9, deadline: Some(MS(1_500)), ..pair() };
    let [mut n1, mut n2] =
        [1, 2].map(|id| Effects::<Rpc>::default().boot(Time::ZERO, NodeId(id), &config, Ledger::default()));
    assert_eq!(left(sent(&mut n1, 0, Input::Request(CLIENT, Work))), Some(MS(900)));
    let retry = sent(&mut n1, 1_000, Input::Timer(timeout(1, 1)));
    assert_eq!(left(retry), Some(MS(450)));
    let retry = Input::Message(NodeId(1), retry.expect("n1 retries"));
    assert_eq!(left(sent(&mut n2, 3_601_000, retry)), Some(MS(405)));
    assert_eq!(sent(&mut n2, 3_601_450, Input::Timer(timeout(1, 1))), None);
    assert_eq!(sent(&mut n1, 1_500, Input::Timer(timeout(1, 2))), None);
}

#[test]
fn a_retry_that_the_deadline_forbids_costs_no_token() {
    let budget = Some(Earning::PerSuccess);
    let config = Config { budget, budget_ceiling: 1, deadline: Some(MS(1_500)), ..pair() };
    let mut node = Effects::<Rpc>::default().boot(Time::ZERO, NodeId(1), &config, Ledger::default());
    assert!(sent(&mut node, 0, Input::Request(CLIENT, Work)).is_some());
    assert_eq!(sent(&mut node, 1_500, Input::Timer(timeout(1, 1))), None);
    assert!(sent(&mut node, 2_000, Input::Request(Caller { number: 2, ..CLIENT }, Work)).is_some());
    assert!(sent(&mut node, 3_000, Input::Timer(timeout(2, 1))).is_some());
}

#[test]
fn backoff_doubles_the_wait_before_each_retry() {
    let config =
        Config { attempts: u32::MAX, backoff: Some(Jitter::None), backoff_waits: MS(10)..MS(25), ..pair() };
    let mut out = Effects::<Rpc>::default();
    let mut node = out.boot(Time::ZERO, NodeId(1), &config, Ledger::default());
    out.step(Time::ZERO, &mut node, &Input::Request(CLIENT, Work));
    for (nth, wait) in [(1, 10), (2, 20), (3, 25)] {
        out.step(Time::ZERO, &mut node, &Input::Timer(timeout(1, nth)));
        assert_eq!(out.as_slice().last(), Some(&Effect::SetTimer(Timer::Retry(1), MS(wait)..MS(wait))));
        assert!(sent(&mut node, 0, Input::Timer(Timer::Retry(1))).is_some());
    }
}
