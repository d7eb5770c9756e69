//! Tests of `merge`, which combines the recordings of real nodes, one file per boot, into one trace in causal
//! order.
//!
//! The nodes run `Adder`, a toy that sums the numbers in its requests. For each request it sends n2 a message
//! without waiting for its disk. The tests pass messages from a node's `Outbox` to the receiver themselves.
use std::{
    fs,
    path::Path,
    time::{Duration, UNIX_EPOCH},
};

use insta::assert_snapshot;
use serde_json::Value as Json;
use synod_protocol::{DiskId, NodeId, Step, Time, fault::FaultEvent};
use synod_runtime::driver::{Machine, Recorder, RecordingHeader, merge, record_fault};
use synod_tests_child::redacted;

use crate::{
    adder::{Adder, unbooted_adder},
    driver::{CALLER, Outbox, boot},
    folder,
};

/// The number of steps in the merged trace of `record_run`.
const STEPS: u64 = 13;

struct NodeBoot {
    id: u32,
    incarnation: u64,
    unix_seconds: u64,
}

/// Boots a node that records its steps in `folder`.
fn boot_with_recorder(
    folder: &Path,
    NodeBoot { id, incarnation, unix_seconds }: NodeBoot,
) -> Box<dyn Machine> {
    let cluster = "test".into();
    let algorithm = "adder".into();
    let booted = UNIX_EPOCH + Duration::from_secs(unix_seconds);
    let header = RecordingHeader {
        cluster,
        algorithm,
        nodes: 2,
        node_config: Json::Null,
        node: NodeId(id),
        life: incarnation,
        // The node's disk was never replaced.
        disk: 0,
        booted,
    };
    let recorder = Recorder::create(folder, &header).expect("the folder takes it");
    unbooted_adder().boot(boot(id, incarnation, Some(recorder)), &mut Outbox::default())
}

/// n1 gets two requests to add 7, and restarts before it has synced. Only its first message reaches n2, whose
/// clock is ten seconds behind.
fn record_run(folder: &Path) {
    let mut n1 = boot_with_recorder(folder, NodeBoot { id: 1, incarnation: 1, unix_seconds: 100 });
    let mut n2 = boot_with_recorder(folder, NodeBoot { id: 2, incarnation: 1, unix_seconds: 90 });
    let mut outbox = Outbox::default();
    let parent_span = None;
    n1.request(Time(5), CALLER, "7", parent_span, &mut outbox).expect("it is a request");
    n1.request(Time(6), CALLER, "7", parent_span, &mut outbox).expect("it is a request");
    let first_message = &outbox.parcels[0];
    n2.deliver(Time(9), NodeId(1), DiskId::new(0), first_message, &mut Outbox::default())
        .expect("it is a message");
    let restarted_n1 = boot_with_recorder(folder, NodeBoot { id: 1, incarnation: 2, unix_seconds: 105 });
    for mut node in [n1, n2, restarted_n1] {
        node.flush(Time(9)).expect("the folder takes it");
    }
}

#[test]
fn no_packet_arrives_before_it_was_sent_whatever_the_clocks_say() {
    let folder = folder("merged");
    record_run(&folder);
    let trace = folder.join("trace.jsonl");
    assert_eq!(merge(&folder, &trace).expect("they make a run").steps, STEPS);
    let text = fs::read_to_string(trace).expect("it is written");
    let steps: Vec<Step<'_, Adder>> =
        text.lines().skip(1).map(|line| serde_json::from_str(line).expect(line)).collect();
    assert!(steps.is_sorted_by_key(|step| step.at) && steps.iter().map(|step| step.number).eq(0..STEPS));
    let lines = steps.iter().map(|step| {
        let what = format!("{:?}", step.what);
        format!(
            "{} {}",
            serde_json::to_value(step.place).expect("a place")["node"],
            what.split(' ').next().unwrap_or_default()
        )
    });
    // Each step is its node and its kind. The steps of clients and of the network have the node null.
    let expected = "2 Booted, 1 Booted, null Called, 1 Handled, 1 Sent, 2 Handled, 2 Crashed, null Called, 1 Handled, 1 Sent, \
                    null Dropped, 1 Crashed, 1 Booted";
    assert_eq!(lines.collect::<Vec<_>>().join(", "), expected);
}

#[test]
fn a_fault_keeps_its_typed_event() {
    let folder = folder("merged-fault");
    record_run(&folder);
    record_fault(&folder, "healed", &FaultEvent::AllEnded).expect("the folder takes it");
    let trace = folder.join("trace.jsonl");
    merge(&folder, &trace).expect("they make a run");
    let text = fs::read_to_string(trace).expect("it is written");
    let fault = text.lines().find(|line| line.contains("healed")).expect("the trace has the fault");
    assert_eq!(serde_json::from_str::<Json>(fault).expect(fault)["fault_event"], "all_ended");
}

#[test]
fn a_torn_last_line_is_left_out_and_a_missing_recording_is_named() {
    let folder = folder("unmerged");
    record_run(&folder);
    let recording_of_n1 = folder.join("n1-life-1.steps.jsonl");
    let trace = folder.join("trace.jsonl");
    let text = fs::read_to_string(&recording_of_n1).expect("it is there");
    fs::write(&recording_of_n1, format!("{text}{{\"number\":7,\"a")).expect("it is written");
    assert_eq!(merge(&folder, &trace).expect("they make a run").steps, STEPS);

    fs::write(&recording_of_n1, text.replacen("\"what\"", "\"whet\"", 1)).expect("it is written");
    assert!(merge(&folder, &trace).expect_err("it is damaged").to_string().contains("steps.jsonl, line 2: "));
    fs::remove_file(&recording_of_n1).expect("it is there");
    assert_snapshot!(redacted(&merge(&folder, &trace)
            .expect_err("it is gone")
            .to_string()), @"[dir]/unmerged: a node got a message that n1-life-1.steps.jsonl does not have; record all nodes, and copy their files into one folder");
}
