//! The three semantics, and what a server refuses.
//!
//! n1 is the caller, and n2 the server.
use std::time::Duration;

use synod_protocol::{ClientId, Effect, Effects, Input, Node, NodeId, Time};
use synod_rpc::{
    AttemptId, CallId, Config, Failure, Ledger, Message, Receipt, Rpc, Semantics, Timer, Work,
    policies::Order,
};

use crate::{called, outcome, pair, serve, timeout};

const ALL: [Semantics; 3] = [Semantics::AtLeastOnce, Semantics::AtMostOnce, Semantics::ExactlyOnce];

/// The server crashes after its work or during it, and the caller retries. Returns the executions, and
/// whether the call succeeded.
fn after_a_crash(semantics: Semantics, has_executed: bool) -> (u64, bool) {
    let (mut cluster, client) = called(Config { semantics, ..pair() });
    cluster.deliver();
    if has_executed {
        cluster.fire(2, Timer::Served(1));
    }
    cluster.drop_if(|_| true);
    cluster.crash(2);
    cluster.restart(2);
    cluster.fire(1, timeout(1, 1));
    cluster.deliver();
    if cluster.is_armed(2, Timer::Served(1)) {
        serve(&mut cluster, 2, 1);
    }
    (cluster.disk(2).executed, outcome(&cluster, client).expect("the call has ended").is_ok())
}

#[test]
fn a_lost_answer_makes_only_at_least_once_execute_twice() {
    assert_eq!(ALL.map(|semantics| after_a_crash(semantics, true)), [(2, true), (1, true), (1, true)]);
}

#[test]
fn a_crash_during_the_work_makes_only_at_most_once_lose_the_call() {
    assert_eq!(ALL.map(|semantics| after_a_crash(semantics, false)), [(1, true), (0, false), (1, true)]);
}

#[test]
fn a_retry_joins_the_attempt_that_is_running() {
    let (mut cluster, client) = called(Config { semantics: Semantics::ExactlyOnce, workers: 2, ..pair() });
    cluster.fire(1, timeout(1, 1));
    cluster.deliver();
    assert_eq!(cluster.node(2).view().running, 1);
    serve(&mut cluster, 2, 1);
    assert_eq!(outcome(&cluster, client), Some(Ok(Receipt { server: NodeId(2), number: 1 })));
}

#[test]
fn a_full_queue_refuses_at_once() {
    for (order, refused) in [(Order::OldestFirst, [false, true]), (Order::NewestFirst, [true, false])] {
        let (mut cluster, _) = called(Config { attempts: 1, queue: Some(1), order, ..pair() });
        let clients = [2, 3].map(|client| cluster.call(1, client, 1, Work));
        cluster.deliver();
        assert_eq!(clients.map(|it| outcome(&cluster, it) == Some(Err(Failure::Overloaded))), refused);
    }
}

/// Hands a server attempts at time zero, each with its time left in milliseconds. After 100 ms the first one
/// is served. Returns why attempts were refused, and how many are running.
fn refusals(config: &Config, lefts: &[u64]) -> (Vec<Failure>, u64) {
    let mut out = Effects::<Rpc>::default();
    let mut server = out.boot(Time::ZERO, NodeId(2), config, Ledger::default());
    let tries = (1..).zip(lefts).map(|(serial, left)| {
        let call = CallId { client: ClientId(1), number: serial, part: 0 };
        let attempt = AttemptId { serial, nth: 1 };
        let left = Some(Duration::from_millis(*left));
        (0, Input::Message(NodeId(1), Message::Try { call, attempt, left }))
    });
    let mut refusals = Vec::new();
    for (at, input) in tries.chain([(100_000_000, Input::Timer(Timer::Served(1)))]) {
        out.step(Time(at), &mut server, &input);
        refusals.extend(out.drain().filter_map(|effect| match effect {
            Effect::Send(_, Message::Answer { outcome, .. }) => outcome.err(),
            _ => None,
        }));
    }
    (refusals, server.view().running)
}

#[test]
fn a_server_does_not_begin_what_is_past_its_deadline() {
    let config = Config { deadline: Some(Duration::from_secs(1)), ..pair() };
    assert_eq!(refusals(&config, &[900, 50, 100, 101]), (vec![Failure::Expired; 2], 1));
}

#[test]
fn a_rate_limit_refuses_what_is_above_its_burst() {
    // The burst is a tenth of the rate, so the third attempt is refused.
    assert_eq!(
        refusals(&Config { rate_limit: Some(20), ..pair() }, &[900; 3]),
        (vec![Failure::Overloaded], 1)
    );
}
