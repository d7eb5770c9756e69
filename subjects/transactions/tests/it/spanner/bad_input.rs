//! No sequence of messages makes a server panic.
//!
//! n1 holds the key `X`, and n2 holds `Y`. Two transactions are open when the random messages arrive.
use proptest::{collection::vec, prelude::*, test_runner::RngSeed};
use synod_protocol::{ClientId, NodeId};
use synod_transactions::spanner::{
    CallId, Clock, Config, List, Part, Snapshot, SpannerMessage, Timestamp, TxnId,
};

use super::{X, Y, cluster, settle, txn};

/// Most numbers are small, so that they match existing IDs and keys. 107,000 µs is TrueTime's `latest` when
/// the two transactions begin.
fn number() -> impl Strategy<Value = u64> + Clone {
    prop_oneof![8 => 0..3_u64, 1 => Just(107_000), 1 => Just(u64::MAX)]
}

fn message() -> impl Strategy<Value = SpannerMessage> {
    (0..11, vec(number(), 7), vec(number(), 0..3), vec(number(), 0..3)).prop_map(|(kind, n, keys, others)| {
        let call = CallId { client: ClientId(1), number: n[0] };
        let txn = TxnId { call, driver: NodeId(n[1] as u32), life: 1, serial: n[2] };
        let at = Timestamp(n[3]);
        let other = Timestamp(n[4]);
        let lists = keys.iter().map(|key| (*key, List { written: at, values: vec![1] })).collect();
        let part = Part {
            age: at,
            coordinator: n[5] as u32,
            participants: others.iter().map(|group| *group as u32).collect(),
            reads: keys.iter().map(|key| (*key, other)).collect(),
            appends: vec![(n[6], 1)],
        };
        match kind {
            0 => SpannerMessage::Read { txn, age: at, keys },
            1 => SpannerMessage::Values { txn, lists },
            2 => SpannerMessage::Commit { txn, part },
            3 => SpannerMessage::Prepared { txn, at },
            4 => SpannerMessage::Abort { txn },
            5 => SpannerMessage::Outcome { txn, at: None },
            6 => SpannerMessage::Outcome { txn, at: Some(at) },
            7 => SpannerMessage::ReadAt { txn, read: Snapshot { keys, at, limit: other } },
            8 => SpannerMessage::ValuesAt { txn, at, lists },
            9 => SpannerMessage::Uncertain { txn, at },
            _ => SpannerMessage::RaiseFloor { txn, at },
        }
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn no_message_makes_a_server_panic(is_hybrid: bool, messages in vec((number(), 1..=2_u32, message()), 1..40)) {
        let clock = if is_hybrid { Clock::Hybrid } else { Clock::TrueTime };
        let mut cluster = cluster(Config { clock, ..Config::new(2) });
        cluster.call(1, 1, 1, txn(&[Y], &[(X, 1)]));
        cluster.call(2, 1, 2, txn(&[X, Y], &[]));
        for (from, to, message) in messages {
            cluster.hand(from as u32, to, message);
        }
        settle(&mut cluster);
    }
}
