//! Passes the fields of an envelope to a real node. The input is three lines: `traceparent`, the kind, and
//! the payload.
//!
//! Every algorithm decodes the payload. Only Raft also handles the message: the others trust their peers, and
//! may assert.
//!
//! Each node is n1 in a cluster of five.
#![no_main]
use std::{cell::RefCell, sync::LazyLock};

use synod_lab::{ALGORITHMS, Entry};
use synod_protocol::{Answer, Caller, DiskId, Loss, NodeId, Time};
use synod_runtime_driver::{Boot, Context, Machine, Parcel, Wire};

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let mut lines = bytes.splitn(3, |&byte| byte == b'\n');
    let mut text = || String::from_utf8_lossy(lines.next().unwrap_or_default()).into_owned();
    let (context, kind) = (Context::parse(&text()), text());
    if let Some(context) = context {
        assert_eq!(Context::parse(&context.to_string()), Some(context));
    }
    let payload = lines.next().unwrap_or_default().to_vec();
    let parcel = Parcel { life: 1, sequence: 1, kind: kind.into(), context, payload };

    let mut raft = boot(*RAFT);
    if raft.deliver(Time::ZERO, NodeId(2), DiskId::new(0), &parcel, &mut Nowhere).is_ok() {
        let (_, records) = raft.flush(Time::ZERO).expect("nothing is recorded");
        raft.synced(Time::ZERO, records, &mut Nowhere);
        raft.tick(Time(1_000_000_000), &mut Nowhere);
    }
    // No message has an empty kind, so each node decodes the payload and then refuses it.
    let nameless = Parcel { kind: "".into(), ..parcel };
    NODES.with_borrow_mut(|nodes| {
        for node in nodes {
            assert!(node.deliver(Time::ZERO, NodeId(2), DiskId::new(0), &nameless, &mut Nowhere).is_err());
        }
    });
});

static RAFT: LazyLock<&Entry> =
    LazyLock::new(|| ALGORITHMS.iter().find(|entry| entry.name() == "raft").expect("Raft is listed"));

thread_local! {
    /// These nodes refuse every parcel, so they never change and can be booted once.
    static NODES: RefCell<Vec<Box<dyn Machine>>> = RefCell::new(ALGORITHMS.iter().map(boot).collect());
}

fn boot(entry: &Entry) -> Box<dyn Machine> {
    let boot = Boot { id: NodeId(1), life: 1, disk: 0, records: 0, seed: 1, recorder: None };
    (entry.real.unbooted)(&(entry.real.node)(5), None).boot(boot, &mut Nowhere)
}

struct Nowhere;

impl Wire for Nowhere {
    fn send(&mut self, _: NodeId, _: Parcel) -> Result<(), Loss> {
        Ok(())
    }

    fn answer(&mut self, _: Caller, _: Answer<String>) -> bool {
        false
    }
}
