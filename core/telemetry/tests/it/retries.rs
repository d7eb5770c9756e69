//! A real node retries its exports within a bounded queue, and a failing collector does not hold up its
//! shutdown.
//!
//! The mock collectors explain their errors with "no room".
use std::time::{Duration, Instant};

use prost::Message;
use tonic::Code;

use crate::{
    collectors::{Reply, grpc_collector, http_collector, proxy_breaking_after},
    nodes::{TIMEOUT, batch, start_export},
};

const SECOND: Duration = Duration::from_secs(1);

fn only_at_first(nth: usize, reply: Reply) -> Reply {
    if nth == 0 { reply } else { Reply::Accepts }
}

#[test]
#[ignore = "slow"]
fn a_refused_batch_is_sent_again_no_sooner_than_the_collector_asks() {
    let grpc =
        grpc_collector(|nth| only_at_first(nth, Reply::GrpcError(Code::ResourceExhausted, Some(SECOND))));
    let http = http_collector(|nth| only_at_first(nth, Reply::HttpStatus("503 Busy", "retry-after: 1\r\n")));
    for (protocol, (received, address)) in [("grpc", grpc), ("http/protobuf", http)] {
        let (export, log) = start_export(&address.to_string(), &[("PROTOCOL", protocol)]);
        let batch = batch();
        let began = Instant::now();
        export.sink()(batch);
        assert!(log.recv_timeout(TIMEOUT).is_ok_and(|line| line.ends_with("no room")));
        assert!(log.recv_timeout(TIMEOUT).is_ok_and(|line| line.ends_with("accepts spans again")));
        assert!(began.elapsed() >= SECOND, "{protocol}");
        assert!(matches!(&received.requests()[..], [first, second] if first == second), "{protocol}");
        assert_eq!(export.dropped(), 0);
    }
}

#[test]
fn a_broken_connection_loses_no_batch_even_if_the_node_stops_during_the_backoff() {
    let (received, address) = grpc_collector(|_| Reply::Accepts);
    // The proxy breaks only its first connection.
    let bytes_before_break = 100;
    let (export, log) = start_export(&proxy_breaking_after(bytes_before_break, address).to_string(), &[]);
    export.sink()(batch());
    log.recv_timeout(TIMEOUT).expect("the failure is logged");
    export.finish(TIMEOUT);
    assert_eq!((export.dropped(), received.requests().len()), (0, 1));
}

#[test]
fn a_pause_fills_a_bounded_queue_and_holds_up_neither_metrics_nor_the_shutdown() {
    let (received, address) = grpc_collector(|_| Reply::GrpcError(Code::Unavailable, Some(120 * SECOND)));
    let (export, log) = start_export(&address.to_string(), &[]);
    let batch = batch();
    let mut sink = export.sink();
    sink(batch.clone());
    assert!(log.recv_timeout(TIMEOUT).is_ok_and(|line| line.ends_with("asks for no spans during 120s")));
    log.recv_timeout(TIMEOUT).expect("the failure is logged");
    let batches = (32 << 20) / received.requests()[0].encoded_len() as u64;
    (1..batches).for_each(|_| sink(batch.clone()));
    let queued = batches - export.dropped() / batch.count();
    assert!((batches / 4..batches * 3 / 4).contains(&queued), "{queued} of {batches} are about 16 MiB");

    export.meter()(Vec::new());
    assert!(log.recv_timeout(TIMEOUT).is_ok_and(|line| line.contains("accepts no metrics")));
    let began = Instant::now();
    export.finish(TIMEOUT);
    assert!(began.elapsed() < TIMEOUT);
    assert_eq!((export.dropped(), received.requests().len()), (batches * batch.count(), 1));
}

#[test]
fn spans_that_a_shutdown_leaves_behind_count_as_dropped() {
    let (_, address) = grpc_collector(|_| Reply::Hangs);
    let (export, _log) = start_export(&address.to_string(), &[]);
    let batch = batch();
    export.sink()(batch.clone());
    export.finish(Duration::ZERO);
    assert_eq!(export.dropped(), batch.count());
}
