//! Bad settings are refused, and no message makes a node panic.
use std::time::Duration;

use insta::assert_snapshot;
use proptest::{prelude::*, test_runner::RngSeed};
use synod_protocol::{
    Caller, ClientId, Node, NodeId,
    by_hand::alone::{Whatever, survives},
};
use synod_rpc::{
    AttemptId, CallId, Config, Earning, Failure, Message, Receipt, Rpc, Semantics, Work, policies::Jitter,
};

use crate::pair;

#[test]
fn bad_settings_are_refused_with_a_remedy() {
    let backwards = Duration::from_secs(2)..Duration::from_secs(1);
    let mut errors = Vec::new();
    for config in [
        Config { layers: 2, ..pair() },
        Config { attempts: 0, ..pair() },
        Config { timeout: Duration::ZERO, ..pair() },
        Config { service_time: Duration::MAX, ..pair() },
        Config { rate_limit: Some(0), ..pair() },
        Config { queue: Some(0), ..pair() },
        Config { backoff: Some(Jitter::Full), backoff_waits: backwards, ..pair() },
    ] {
        errors.push(config.validate().expect_err("it cannot work"));
    }
    assert_snapshot!(errors.join("\n"), @"
    layers is 2: with 2 nodes, give 1 to 1
    attempts is 0: with 2 nodes, give 1 to 4294967295
    timeout is 0ns: give a time above zero and below a day
    service_time is 18446744073709551615.999999999s: give a time above zero and below a day
    the bucket's rate is zero: give a value above zero
    the queue's bound is zero: give a value above zero
    the backoff's cap of 1s is below its base: give a cap of at least 2s
    ");
    assert_eq!(Config { attempts: u32::MAX, ..pair() }.validate(), Ok(()));
}

fn config() -> impl Strategy<Value = Config> {
    let semantics =
        prop::sample::select(&[Semantics::AtLeastOnce, Semantics::AtMostOnce, Semantics::ExactlyOnce][..]);
    (semantics, any::<[bool; 6]>()).prop_map(|(semantics, on)| Config {
        nodes: 4,
        layers: 2,
        semantics,
        fan_out: 2,
        attempts: 3,
        deadline: on[0].then_some(Duration::from_secs(5)),
        backoff: on[1].then_some(Jitter::Decorrelated),
        budget: on[2].then_some(Earning::Throttle),
        hedge_after: on[3].then_some(Duration::from_millis(1)),
        breaker: on[4].then_some(1),
        bulkhead: on[5].then_some(2),
        queue: Some(2),
        ..Config::new(4)
    })
}

fn input() -> impl Strategy<Value = Whatever<Message, Work>> {
    let number = || prop::sample::select(&[0, 1, 1, 2, u64::MAX][..]);
    let call = (0..2u32, number(), 0..2u32).prop_map(|(id, number, part)| CallId {
        client: ClientId(id),
        number,
        part,
    });
    let attempt = (number(), 0..3u32).prop_map(|(serial, nth)| AttemptId { serial, nth });
    let left = prop::sample::select(vec![None, Some(Duration::ZERO), Some(Duration::MAX)]);
    let receipt = Receipt { server: NodeId(0), number: 0 };
    let outcome = prop::sample::select(vec![Ok(receipt), Err(Failure::Overloaded), Err(Failure::Lost)]);
    let message =
        (call, attempt, left, outcome, any::<bool>()).prop_map(|(call, attempt, left, outcome, is_try)| {
            if is_try {
                Message::Try { call, attempt, left }
            } else {
                Message::Answer { call, attempt, outcome }
            }
        });
    prop_oneof![
        8 => (0..4u32, message).prop_map(|(from, message)| Whatever::Message(NodeId(from), message)),
        2 => number().prop_map(|number| Whatever::Request(Caller { client: ClientId(1), number, via: NodeId(1) }, Work)),
        6 => (0..4usize).prop_map(Whatever::Timer),
        1 => Just(Whatever::Restart),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn no_input_makes_a_node_panic_or_leak(config in config(), id in 1..=3u32, inputs in prop::collection::vec(input(), 0..80)) {
        let check_bounds = |node: &Rpc, _: &_| {
            let view = node.view();
            // These are the configured limits: a queue of two, one worker, and three attempts for a call,
            // each with a bulkhead permit.
            let is_sound = view.queued <= 2 && view.running <= 1 && u64::from(node.permits()) <= 3 * view.calls;
            if is_sound { Ok(()) } else { Err(format!("{view:?}, with {} permits", node.permits())) }
        };
        prop_assert_eq!(survives::<Rpc>(&config, NodeId(id), &inputs, check_bounds), Ok(()));
    }
}
