//! Recordings of nodes become one trace in causal order.
use std::{
    fs,
    path::Path,
    time::{Duration, UNIX_EPOCH},
};

use insta::assert_snapshot;
use serde_json::Value as Json;
use synod_protocol::{NodeId, Step, Time};
use synod_runtime::driver::{Life, Machine, Recorder, merge};
use synod_tests_child::redacted;

use crate::{
    adder::{Adder, unbooted_adder},
    driver::{CALLER, Outbox, boot},
    folder,
};

/// Boots this incarnation of a toy node, `booted` seconds after 1970, with a recorder. For each request, the node sends n2 one message
/// *early*, without waiting for its disk.
fn boot_with_recorder(folder: &Path, id: u32, incarnation: u64, booted: u64) -> Box<dyn Machine> {
    let cluster = "test".into();
    let algorithm = "adder".into();
    let booted = UNIX_EPOCH + Duration::from_secs(booted);
    let head = Life {
        cluster,
        algorithm,
        nodes: 2,
        node_config: Json::Null,
        node: NodeId(id),
        life: incarnation,
        disk: 0,
        booted,
    };
    let recorder = Recorder::create(folder, &head).expect("the folder takes it");
    unbooted_adder().boot(boot(id, incarnation, Some(recorder)), &mut Outbox::default())
}

/// n1 sends a message early and is killed before its sync. n2 gets it, and its clock is ten seconds behind.
fn record_run(folder: &Path) {
    let mut first = boot_with_recorder(folder, 1, 1, 100);
    let mut second = boot_with_recorder(folder, 2, 1, 90);
    let mut outbox = Outbox::default();
    first.request(Time(5), CALLER, "7", None, &mut outbox).expect("it is a request");
    first.request(Time(6), CALLER, "7", None, &mut outbox).expect("it is a request");
    second.deliver(Time(9), NodeId(1), &outbox.parcels[0], &mut Outbox::default()).expect("it is a message");
    for mut node in [first, second, boot_with_recorder(folder, 1, 2, 105)] {
        node.flush(Time(9)).expect("the folder takes it");
    }
}

#[test]
fn no_packet_arrives_before_it_was_sent_whatever_the_clocks_say() {
    let folder = folder("merged");
    record_run(&folder);
    let trace = folder.join("trace.jsonl");
    assert_eq!(merge(&folder, &trace).expect("they make a run").steps, 13);
    let text = fs::read_to_string(trace).expect("it is written");
    let steps: Vec<Step<'_, Adder>> =
        text.lines().skip(1).map(|line| serde_json::from_str(line).expect(line)).collect();
    assert!(steps.is_sorted_by_key(|step| step.at) && steps.iter().map(|step| step.number).eq(0..13));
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
fn a_torn_last_line_is_left_out_and_a_missing_recording_is_named() {
    let folder = folder("unmerged");
    record_run(&folder);
    let first = folder.join("n1-life-1.steps.jsonl");
    let trace = folder.join("trace.jsonl");
    let text = fs::read_to_string(&first).expect("it is there");
    fs::write(&first, format!("{text}{{\"number\":7,\"a")).expect("it is written");
    assert_eq!(merge(&folder, &trace).expect("they make a run").steps, 13);

    fs::write(&first, text.replacen("\"what\"", "\"whet\"", 1)).expect("it is written");
    assert!(merge(&folder, &trace).expect_err("it is damaged").to_string().contains("steps.jsonl, line 2: "));
    fs::remove_file(&first).expect("it is there");
    assert_snapshot!(redacted(&merge(&folder, &trace)
            .expect_err("it is gone")
            .to_string()), @"[dir]/unmerged: a node got a message that n1-life-1.steps.jsonl does not have; record all nodes, and copy their files into one folder");
}
