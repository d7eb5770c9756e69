//! Empty folders and old copies in the place of a node's folder.
//!
//! Such a node has forgotten its votes and entries. Its peers detect that from what they remember of its
//! folder in their `peers` file.
use std::{
    fs,
    net::TcpListener,
    time::{Duration, Instant},
};

use serde_json::Value as Json;
use synod_runtime::Operation;

use super::{Nodes, eventually, has, until};
use crate::copy;

#[test]
#[ignore = "slow"]
fn a_node_with_a_lost_or_restored_folder_repeats_no_session() {
    let mut nodes = Nodes::hasty("sessions", "raft", 3, "");
    nodes.start(&[1, 2, 3], "");
    nodes.put("first", "x");
    // The routes of n1 end at a socket that never answers, so no peer can refuse it. Clients ask it first for
    // their sessions.
    let silent = TcpListener::bind("127.0.0.1:0").expect("there is a port");
    let address = silent.local_addr().expect("it has one");
    let routes = format!("id = 1\nroutes.2 = \"{address}\"\nroutes.3 = \"{address}\"\n");
    nodes.write_edited_config("cut.toml", "id = 1\n", &routes);
    nodes.lose_folder(1);
    nodes.start(&[1], "--config cut.toml");
    nodes.put("lost", "y");
    copy(&nodes.path("n1"), &nodes.path("copy"));
    for key in ["restored", "restored-again"] {
        nodes.lose_folder(1);
        copy(&nodes.path("copy"), &nodes.path("n1"));
        nodes.start(&[1], "--config cut.toml");
        nodes.put(key, "y");
    }
    nodes.kill(&[1]);
    // If n1 had issued a session id twice, the cluster could have dropped one of these puts as a duplicate.
    ["lost", "restored", "restored-again"].iter().for_each(|key| nodes.assert_value(key, "y"));
}

#[test]
#[ignore = "slow"]
fn a_restored_copy_is_refused_also_by_peers_that_have_restarted() {
    let mut nodes = Nodes::hasty("restored", "raft", 3, "");
    nodes.start(&[1, 2, 3], "");
    nodes.put("colour", "blue");
    nodes.kill(&[1]);
    copy(&nodes.path("n1"), &nodes.path("copy"));
    nodes.start(&[1], "");
    nodes.wait_until_admitted(1);
    nodes.kill(&[1, 2, 3]);
    nodes.lose_folder(1);
    copy(&nodes.path("copy"), &nodes.path("n1"));
    // The copy boots more often than the right folder did before a peer sees it.
    for _ in 0..2 {
        nodes.start(&[1], "");
        nodes.kill(&[1]);
    }
    nodes.start(&[2, 3], "");
    has(&nodes.is_refused(1, ""), "another or a newer data folder");
    nodes.kill(&[2, 3]);
    has(&nodes.is_refused(1, ""), "another or a newer data folder");
    nodes.start(&[1], "--replaced-disk 1");
    nodes.start(&[2, 3], "");
    nodes.call(&Operation::Transfer { to: 1 });
    nodes.assert_value("colour", "blue");
}

#[test]
#[ignore = "slow"]
fn a_copy_of_a_running_node_is_refused() {
    let mut nodes = Nodes::new("hot-copy", "raft", 2, "");
    nodes.start(&[1, 2], "");
    nodes.put("colour", "blue");
    copy(&nodes.path("n1"), &nodes.path("copy"));
    // A node reports the length of its log now and then, and its peer writes that down when it shuts down.
    let copied = eventually("a status of n1", || nodes.client().statuses().swap_remove(0).ok()).records;
    until(
        || "n2 does not learn how long the log of n1 is".into(),
        || {
            let began = Instant::now();
            while began.elapsed() < Duration::from_millis(500) {
                nodes.put("colour", "green");
            }
            nodes.terminate(2);
            nodes.ends(2, 0);
            nodes.start(&[2], "");
            nodes.file("n2/peers")["1"]["records"].as_u64() > Some(copied + 1)
        },
    );
    nodes.lose_folder(1);
    copy(&nodes.path("copy"), &nodes.path("n1"));
    has(&nodes.is_refused(1, ""), "another or a newer data folder");
}

#[test]
#[ignore = "slow"]
fn a_peer_does_not_remember_a_folder_that_only_greets_it() {
    let mut nodes = Nodes::hasty("probe", "raft", 3, "");
    nodes.start(&[1, 2], "");
    nodes.wait_until_admitted(1);
    nodes.kill(&[1]);
    fs::rename(nodes.path("n1"), nodes.path("right")).expect("it is there");
    nodes.start(&[3], "");
    nodes.wait_until_admitted(2);
    // n1 now has an empty folder. n2 refuses it, but n3, which has never met n1, admits it. In case n2
    // answers too late, the impossible `--record` path makes n1 exit before it opens a stream to n3.
    nodes.is_refused(1, "--record cluster.toml/nowhere");
    assert_eq!(nodes.file("n3/peers")["1"], Json::Null);

    fs::remove_dir_all(nodes.path("n1")).expect("it is there");
    fs::rename(nodes.path("right"), nodes.path("n1")).expect("it is there");
    nodes.start(&[1], "");
    nodes.wait_until_admitted(1);
}

#[test]
#[ignore = "slow"]
fn a_refusal_outlives_the_peer_until_the_operator_lifts_it() {
    let mut nodes = Nodes::hasty("refusal", "raft", 2, "");
    nodes.start(&[1, 2], "");
    nodes.wait_until_admitted(1);
    nodes.lose_folder(1);
    nodes.is_refused(1, "");
    nodes.kill(&[2]);
    let log = nodes.is_refused(1, "");
    has(&log, "a peer refused this folder at an earlier start");
    has(&log, "It said: n2 knows n1 with another or a newer data folder");

    nodes.edit("n1/meta", |meta| meta["refused"] = Json::Null);
    nodes.start(&[1], "");
}
