//! viewstamped-replication under fault injection. `docs/bugs-found.md` describes the bugs, and `alone`
//! confirms each without Synod.
//!
//! No node crashes. A recovering replica needs a majority of the others, and the liveness phase may leave it
//! fewer.
use synod::library::{Cluster, Fault};

mod adapter;
mod alone;
#[path = "../expected/mod.rs"]
mod expected;
mod replica;

use expected::finds_stall;
use replica::Message;

/// The number of seeds in the sweep that is expected to hold.
const SEEDS: u64 = 300;

const FAULTS: [Fault; 5] = [Fault::Loss, Fault::Duplication, Fault::Delay, Fault::Partition, Fault::Pause];

/// With `wait_for_view`, the adapter withholds requests during a view change, which avoids one of the bugs.
fn viewstamped_replication() -> Cluster {
    Cluster::log("viewstamped-replication", adapter::boot)
        .label(label)
        .nodes([3])
        .setting("wait_for_view", [1])
}

/// Shows the view, and the operation or the end of the log.
fn label(bytes: &[u8]) -> String {
    match adapter::decode(bytes) {
        Message::Prepare(it) => format!("{:?} {:?}", it.view, it.op_number),
        Message::PrepareOk(it) => format!("{:?} {:?}", it.view, it.op_number),
        Message::Commit(it) => format!("{:?} {:?}", it.view, it.committed),
        Message::GetState(it) => format!("{:?} {:?}", it.view, it.op_number),
        Message::NewState(it) => format!("{:?} {:?}", it.view, it.log.last_op_number()),
        Message::StartViewChange(it) => format!("{:?}", it.view),
        Message::DoViewChange(it) => format!("{:?} {:?}", it.view, it.log.last_op_number()),
        Message::StartView(it) => format!("{:?} {:?}", it.view, it.log.last_op_number()),
        Message::Recovery(_) | Message::RecoveryResponse(_) => unreachable!("no replica restarts"),
    }
}

/// Views still change, because the liveness phase may cut off the primary.
#[test]
fn holds_without_faults() {
    viewstamped_replication().faults([]).sweep(0..SEEDS);
}

/// The other two bugs strike in the same runs, so the sweep goes on after a failure.
#[test]
fn a_request_during_a_view_change_breaks_agreement() {
    let cluster = viewstamped_replication().setting("wait_for_view", [0]).faults(FAULTS);
    let report = finds_stall(cluster.keep_going(), 0..200);
    assert!(report.contains("Agreement violated"), "no committed operation is lost");
}

/// Both bugs lie in the state transfer to a newer view, and no setting separates them.
#[test]
fn a_missed_view_change_stalls_or_panics() {
    let report = finds_stall(viewstamped_replication().faults(FAULTS).keep_going(), 0..150);
    assert!(report.contains("attempt to subtract with overflow"), "no truncation panics");
}
