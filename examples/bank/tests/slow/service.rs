//! Real nodes contain a bad call, keep few outputs, notice divergence, and take snapshots of ordinary types
//! off their event loops.
use std::{
    io::{Read, Write},
    net::TcpStream,
};

use synod::{
    machine::{Chain, CommandError, MultiPaxos, Raft, Replica, Replication},
    prelude::*,
};

use crate::{
    cluster::{Folder, eventually, in_time},
    journal::{Entry, Journal, Unhashed},
};

fn has_detail_of_n2(folder: &Folder, name: &str) -> bool {
    let description = folder.operator().describe(NodeId(1)).unwrap_or_default();
    description
        .details
        .iter()
        .any(|it| it.name == name && it.value.contains("n2@") && !it.value.contains("n2@0"))
}

fn metrics(port: u16) -> String {
    let mut socket = TcpStream::connect(("127.0.0.1", port)).expect("the node listens");
    socket.write_all(b"GET /metrics HTTP/1.0\r\n\r\n").expect("it is sent");
    let mut page = String::new();
    socket.read_to_string(&mut page).expect("it is read");
    page
}

async fn outlives_a_panic_and_reports_divergence<A: Replication<Node: Replica<Machine = Journal>>>() {
    let folder = Folder::new("diverging", A::NAME, 3);
    let metrics_port = folder.port + 3;
    let config = std::fs::read_to_string(folder.config()).expect("it is there");
    let config = config.replace("id = 1", &format!("id = 1\nmetrics = '127.0.0.1:{metrics_port}'"));
    std::fs::write(folder.config(), config).expect("it is written");
    let (nodes, _) = folder.embed::<A>(3).await;
    let client = folder.client::<A>().await;

    let written = client.call(Entry::Wide(1)).await.expect("it serves");
    let failed = client.call(Entry::ReadThatPanics).await;
    assert!(
        matches!(&failed, Err(CommandError::NotExecuted(why)) if why.contains("no such page")),
        "{failed:?}"
    );
    assert_eq!(client.call(Entry::Read).await, Ok(written));

    eventually(|| has_detail_of_n2(&folder, "equal_to"));
    assert!(metrics(metrics_port).contains("synod_replica_diverged{peer=\"n2\"} 0"));

    // The cluster never rests, so the nodes must find a common position under load.
    in_time(async {
        while !has_detail_of_n2(&folder, "diverged_from") {
            client.call(Entry::Random).await.expect("it serves");
        }
    })
    .await;
    assert!(metrics(metrics_port).contains("synod_replica_diverged{peer=\"n2\"} 1"));
    assert!(folder.fails("admin status").contains("the replicas have diverged"));

    client.call(Entry::Clear).await.expect("it serves");
    eventually(|| has_detail_of_n2(&folder, "equal_to"));
    for node in nodes {
        node.stop().await.expect("no node has failed");
    }
}

/// The nodes run in a child process, so that the test can read their log.
#[tokio::test]
async fn raft_outlives_a_panic_and_reports_divergence() {
    const IS_CHILD: &str = "BANK_LOGS_TO_STDERR";
    if std::env::var_os(IS_CHILD).is_some() {
        synod_runtime::log_to_stderr();
        return outlives_a_panic_and_reports_divergence::<Raft<Journal>>().await;
    }

    let mut child = synod_tests_child::Program::test("service::raft_outlives_a_panic_and_reports_divergence");
    let output = child.env(IS_CHILD, "true").output();
    let log = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && log.contains("the states of n1 and n2 have diverged"), "{log}");
}

#[tokio::test]
async fn multi_paxos_outlives_a_panic_and_reports_divergence() {
    outlives_a_panic_and_reports_divergence::<MultiPaxos<Journal>>().await;
}

#[tokio::test]
async fn a_chain_outlives_a_panic_and_reports_divergence() {
    outlives_a_panic_and_reports_divergence::<Chain<Journal>>().await;
}

#[tokio::test]
async fn a_call_waits_for_a_node_that_starts_late() {
    let folder = Folder::new("service", "late", 1);
    let client = folder.client::<Raft<Journal>>().await;
    let mut call = std::pin::pin!(client.call(Entry::Clear));
    tokio::time::timeout(Duration::from_secs(2), &mut call).await.expect_err("the call goes on");

    let _node = folder.embed::<Raft<Journal>>(1).await;
    assert_eq!(call.await, Ok(Journal::default()));
}

/// Takes a snapshot, and counts a field's name in the node's folder. The state must have JSON.
fn count_in_snapshot(folder: &Folder, field: &str) -> usize {
    folder.operator().snapshot(NodeId(1)).expect("it is written");
    folder.files(1).values().map(|bytes| String::from_utf8_lossy(bytes).matches(field).count()).sum()
}

#[tokio::test]
async fn a_client_leaves_one_output_and_that_expires() {
    let folder = Folder::new("service", "sessions", 1);
    let client = folder.client::<Raft<Journal>>().await;
    let (mut nodes, _) = folder.embed::<Raft<Journal>>(1).await;
    for _ in 0..20 {
        client.call(Entry::Clear).await.expect("it serves");
        client.call(Entry::Read).await.expect("it serves");
    }
    assert_eq!(count_in_snapshot(&folder, "output"), 1);
    nodes.remove(0).stop().await.expect("it stops");

    folder.append("[settings]\nsession_timeout = '200ms'");
    let (mut nodes, _) = folder.embed::<Raft<Journal>>(1).await;
    eventually(|| count_in_snapshot(&folder, "output") == 0);
    nodes.remove(0).stop().await.expect("it stops");

    let _node = folder.embed::<Raft<Journal>>(1).await;
    assert_eq!(client.call(Entry::Clear).await, Ok(Journal::default()));
}

/// The commands' `Hash` hides their size, and the state panics if an event loop encodes it. The first life
/// ends without a checkpoint.
async fn compacts_by_bytes_off_the_event_loop<A: Replication<Node: Replica<Machine = Journal>>>(
    settings: &str,
    snapshot_field: &str,
) {
    let folder = Folder::new("compaction", A::NAME, 1);
    folder.append(&format!("[settings]\n{settings}"));
    let client = folder.client::<A>().await;
    let mut expected = Journal::default();
    let snapshot_index = || {
        let status = folder.operator().statuses().remove(0).ok()?;
        serde_json::from_str::<serde_json::Value>(&status.view).ok()?[snapshot_field].as_u64()
    };

    for (life, bytes) in [(1, 40_000), (2, 400_000), (3, 0)] {
        let (mut nodes, handles) = folder.embed::<A>(1).await;
        assert_eq!(handles[0].read(|journal| *journal == expected).await, Ok(true), "life {life}");

        let before = snapshot_index();
        let text = Entry::Text(Unhashed("x".repeat(bytes)));
        assert_eq!(client.call(text.clone()).await, Ok(expected.apply(&text)));
        if bytes > 0 {
            eventually(|| snapshot_index() > before);
        }
        if life == 2 {
            folder.operator().snapshot(NodeId(1)).expect("it is written");
        }
        nodes.remove(0).stop().await.expect("it has not failed");
    }
}

#[tokio::test]
async fn raft_compacts_by_bytes_off_the_event_loop() {
    compacts_by_bytes_off_the_event_loop::<Raft<Journal>>("snapshot_after_bytes = 20000", "snapshot_index")
        .await;
}

#[tokio::test]
async fn multi_paxos_compacts_by_bytes_off_the_event_loop() {
    compacts_by_bytes_off_the_event_loop::<MultiPaxos<Journal>>("snapshot_every = 1", "snapshot").await;
}
