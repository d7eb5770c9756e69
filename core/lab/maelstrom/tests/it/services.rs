//! Tests of the services that Maelstrom offers to nodes: the linearizable, sequentially consistent and
//! last-write-wins stores, and the timestamp oracle. Each test passes JSON requests straight to
//! `Services::serve`, without a network.
use serde_json::{Value, json};
use synod_lab_maelstrom::Services;

use crate::error_code;

// Services and nodes are named by their indices.
const LIN_KV: usize = 0;
const SEQ_KV: usize = 1;
const LWW_KV: usize = 2;
const LIN_TSO: usize = 3;
const NODE_A: usize = 0;
const NODE_B: usize = 1;
const NODE_C: usize = 2;

/// `seq-kv` may answer from any of this many latest states.
const SEQ_KV_STATES: u64 = 32;

fn write(services: &mut Services, service: usize, node: usize, value: u64) {
    let reply = services.serve(service, node, &json!({"type": "write", "key": "k", "value": value}));
    assert_eq!(reply, json!({"type": "write_ok"}));
}

/// Returns 0 for a missing key.
fn read(services: &mut Services, service: usize, node: usize) -> u64 {
    services.serve(service, node, &json!({"type": "read", "key": "k"}))["value"].as_u64().unwrap_or(0)
}

#[test]
fn lin_kv_is_a_map_of_registers() {
    let (seed, nodes) = (1, 1);
    let mut services = Services::new(seed, nodes);
    // Each request comes with the reply's error code, or else its value, or else its type.
    let exchanges: [(Value, Value); 10] = [
        (json!({"type": "read", "key": 1}), json!(error_code::KEY_DOES_NOT_EXIST)),
        (json!({"type": "cas", "key": 1, "from": 1, "to": 2}), json!(error_code::KEY_DOES_NOT_EXIST)),
        (json!({"type": "cas", "key": 1, "to": [2], "create_if_not_exists": true}), json!("cas_ok")),
        (
            json!({"type": "cas", "key": 1, "from": 1, "to": 3, "create_if_not_exists": true}),
            json!(error_code::PRECONDITION_FAILED),
        ),
        (json!({"type": "read", "key": "1"}), json!(error_code::KEY_DOES_NOT_EXIST)),
        (json!({"type": "cas", "key": 1, "from": [2], "to": {"a": 4}}), json!("cas_ok")),
        (json!({"type": "read", "key": 1}), json!({"a": 4})),
        (json!({"type": "write", "key": 1}), json!(error_code::MALFORMED_REQUEST)),
        (json!({"type": "read"}), json!(error_code::MALFORMED_REQUEST)),
        (json!({"type": "ts"}), json!(error_code::NOT_SUPPORTED)),
    ];
    for (id, (mut request, expected)) in exchanges.into_iter().enumerate() {
        request["msg_id"] = id.into();
        let reply = services.serve(LIN_KV, NODE_A, &request);
        assert_eq!(
            ["code", "value", "type"].iter().find_map(|field| reply.get(field)),
            Some(&expected),
            "{request}"
        );
        assert_eq!(reply["in_reply_to"], id);
    }
}

#[test]
fn seq_kv_is_stale_but_never_goes_back() {
    let mut stale = 0;
    for seed in 0..20 {
        let nodes = 3;
        let mut services = Services::new(seed, nodes);
        (1..=100).for_each(|value| write(&mut services, SEQ_KV, NODE_A, value));
        assert_eq!(read(&mut services, SEQ_KV, NODE_A), 100, "a node reads its own writes");
        let reads: Vec<u64> = (0..50).map(|_| read(&mut services, SEQ_KV, NODE_B)).collect();
        assert!(reads.is_sorted() && reads[0] > 100 - SEQ_KV_STATES && reads[49] == 100, "{reads:?}");
        stale += u64::from(reads[0] < 100);
        services.serve(SEQ_KV, NODE_C, &json!({"type": "write", "key": "other", "value": seed}));
        assert_eq!(read(&mut services, SEQ_KV, NODE_C), 100, "a write brings its node up to date");
    }
    assert!(stale > 10);
}

#[test]
fn a_cas_of_seq_kv_changes_only_the_latest_state() {
    for seed in 0..20 {
        let nodes = 2;
        let mut services = Services::new(seed, nodes);
        (1..=2).for_each(|value| write(&mut services, SEQ_KV, NODE_A, value));
        let reply = services.serve(SEQ_KV, NODE_B, &json!({"type": "cas", "key": "k", "from": 1, "to": 9}));
        assert_eq!(reply["type"], "error");
    }
}

#[test]
fn lww_kv_goes_back_and_converges() {
    let mut went_back = 0;
    for seed in 0..20 {
        let nodes = 1;
        let mut services = Services::new(seed, nodes);
        (1..=2).for_each(|value| write(&mut services, LWW_KV, NODE_A, value));
        let reads: Vec<u64> = (0..100).map(|_| read(&mut services, LWW_KV, NODE_A)).collect();
        assert_eq!(reads[80..], [2; 20]);
        went_back += u64::from(!reads.is_sorted());
    }
    assert!(went_back > 0);
}

#[test]
fn timestamps_count_up_over_all_nodes() {
    let (seed, nodes) = (1, 2);
    let mut services = Services::new(seed, nodes);
    for ts in 0..4 {
        assert_eq!(
            services.serve(LIN_TSO, ts % 2, &json!({"type": "ts"})),
            json!({"type": "ts_ok", "ts": ts})
        );
    }
    assert_eq!(
        services.serve(LIN_TSO, NODE_A, &json!({"type": "read", "key": 1}))["code"],
        error_code::NOT_SUPPORTED
    );
}
