//! Running nodes say whether they are ready, hand over, read their files again, and limit their clients.
use std::{
    fs,
    io::{Read, Write},
    net::TcpStream,
    time::{SystemTime, UNIX_EPOCH},
};

use insta::assert_snapshot;

use super::{Cluster, eventually, frame};
use crate::{exits, read_file, stderr, synod};

#[track_caller]
fn until(what: &str, mut condition: impl FnMut() -> bool) {
    eventually(what, || condition().then_some(()));
}

impl Cluster {
    fn is_ready(&self, id: u16) -> bool {
        self.page(id, "/readyz").starts_with("HTTP/1.0 200")
    }

    fn metric(&self, id: u16, name: &str) -> u64 {
        let page = self.page(id, "/metrics");
        let value = page.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')?.parse().ok());
        value.unwrap_or_else(|| panic!("{name} is not in\n{page}"))
    }

    /// Opens a connection of HTTP/2 that sends these frames, and never reads.
    fn connection(&self, id: u16, frames: &[u8]) -> TcpStream {
        let mut socket = TcpStream::connect(("127.0.0.1", self.port + id - 1)).expect("it listens");
        let bytes = [b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", &frame(4, 0, 0, b"")[..], frames].concat();
        socket.write_all(&bytes).expect("it reads");
        socket
    }
}

#[test]
#[ignore = "slow"]
fn a_node_is_ready_when_it_has_a_leader_and_has_caught_up() {
    let cluster = Cluster::new("nodes-ready", 3);
    cluster.edit(|text| text + "[settings]\nsnapshot_after_bytes = 1\n");
    let mut first = cluster.start("--id 1");
    let page = cluster.page(1, "/readyz");
    assert!(page.starts_with("HTTP/1.0 503"), "{page}");
    assert_snapshot!(page.lines().last().expect("it has a body"), @"not ready: it knows no leader");
    assert!(cluster.page(1, "/livez").starts_with("HTTP/1.0 200"));

    let second = cluster.start("--id 2");
    for key in 0..6 {
        cluster.prints(&format!("kv put {key} {}", "v".repeat(100 << key)));
    }
    first.says("has taken a snapshot");
    let mut third = cluster.start("--id 3");
    for line in ["n3 begins to catch up from index 0", "n3 has caught up"] {
        third.says(line);
    }
    assert!(cluster.metric(3, "synod_commit_index") >= 7);
    until("n3 is ready", || cluster.is_ready(3));
    drop((second, third));
    until("n1 is not ready alone", || !cluster.is_ready(1));
}

#[cfg(feature = "algorithms")]
#[test]
#[ignore = "slow"]
fn a_node_of_any_algorithm_becomes_ready_and_only_some_need_peers() {
    for (algorithm, nodes, is_ready_alone) in
        [("multipaxos", 3, false), ("chain", 4, false), ("abd", 3, false), ("crdt", 3, true)]
    {
        let cluster = Cluster { algorithm, ..Cluster::new(&format!("nodes-ready-{algorithm}"), nodes) };
        let _first = cluster.start("--id 1");
        assert_eq!(cluster.is_ready(1), is_ready_alone, "{algorithm}");
        let _others: Vec<_> = (2..=nodes).map(|id| cluster.start(&format!("--id {id}"))).collect();
        (1..=nodes).for_each(|id| until(algorithm, || cluster.is_ready(id)));
    }
}

/// The client reaches n1 through a relay that ends the connection once it has passed the vote on.
#[cfg(feature = "algorithms")]
#[test]
#[ignore = "slow"]
fn a_crdt_counts_a_vote_once_whose_answer_is_lost() {
    let cluster = Cluster { algorithm: "crdt", ..Cluster::new("nodes-lost-answer", 2) };
    // The nodes exchange nothing, so each reads only the votes that it has counted.
    cluster.edit(|text| text + "[settings]\nexchange_interval = \"3600s\"\n");
    let _nodes = ["--id 1", "--id 2"].map(|options| cluster.start(options));

    let relay = std::net::TcpListener::bind("127.0.0.1:0").expect("there is a port");
    let node = format!("127.0.0.1:{}", cluster.port);
    let far = read_file(&cluster.folder, "cluster.toml")
        .replace(&node, &relay.local_addr().expect("it is bound").to_string());
    crate::write_file(&cluster.folder, "far.toml", far);
    std::thread::spawn(move || -> std::io::Result<()> {
        let (mut client, mut server) = (relay.accept()?.0, TcpStream::connect(node)?);
        let (mut answers, mut back) = (server.try_clone()?, client.try_clone()?);
        std::thread::spawn(move || std::io::copy(&mut answers, &mut back));
        let mut bytes = [0; 4_096];
        while let length @ 1.. = client.read(&mut bytes)? {
            if bytes[..length].windows(4).any(|word| word == b"Vote") {
                client.shutdown(std::net::Shutdown::Both)?;
            }
            server.write_all(&bytes[..length])?;
        }
        Ok(())
    });

    synod(&cluster.folder, r#"call {"Change":{"Vote":1}} --config far.toml --timeout 2s"#);
    let votes = |id| {
        let read = cluster.prints(&format!(r#"call "Read" --node {id}"#));
        serde_json::from_str::<serde_json::Value>(&read).expect("JSON")["Reading"]["votes"]
            .as_i64()
            .expect("a number")
    };
    // On a slow machine, the call may time out before it is sent.
    assert!(votes(1) + votes(2) <= 1);
}

/// The survivor of two nodes can win no election, unless the leader votes for it before it goes.
#[test]
#[ignore = "slow"]
fn a_leader_hands_over_before_it_shuts_down() {
    let cluster = Cluster::new("nodes-hand-over", 2);
    cluster.edit(|text| text + "[settings]\nelection_timeout = \"1s..2s\"\n");
    let mut nodes = Vec::from([1, 2].map(|id| cluster.start(&format!("--id {id}"))));
    until("both are ready", || cluster.is_ready(1) && cluster.is_ready(2));
    let (leader, other) = if cluster.metric(1, "synod_leader") == 1 { (1, 2) } else { (2, 1) };
    let won = cluster.metric(other, "synod_elections_won_total");
    nodes.remove(leader - 1).shut_down();
    assert_eq!(cluster.metric(other, "synod_elections_won_total"), won + 1);
}

/// The change of members waits for n3, which never starts.
#[test]
#[ignore = "slow"]
fn a_leader_does_not_wait_for_a_hand_over_that_is_denied() {
    let cluster = Cluster::new("nodes-hand-over-denied", 3);
    let settings = "members = [1, 2]\nspares = [3]\nelection_timeout = \"2s..3s\"";
    cluster.edit(|text| format!("{text}[settings]\n{settings}\n"));
    let mut nodes = [1, 2].map(|id| cluster.start(&format!("--id {id}")));
    until("both are ready", || cluster.is_ready(1) && cluster.is_ready(2));
    until("a change is under way", || {
        stderr(&synod(&cluster.folder, "admin members 1,2,3 --timeout 1s")).contains("change under way")
    });
    // The index is 1 if n2 leads, and 0 if n1 does.
    let leader = &mut nodes[usize::from(cluster.metric(2, "synod_leader") == 1)];
    leader.0.signal(&["TERM"]);
    leader.says("ends the hand-over: denied: change under way");
}

#[test]
#[ignore = "slow"]
fn a_node_follows_new_addresses_and_ignores_other_changes() {
    let cluster = Cluster::new("nodes-addresses", 2);
    let mut first = cluster.start("--id 1");
    let second = cluster.start("--id 2");
    cluster.prints("kv put colour blue");
    let good = read_file(&cluster.folder, "cluster.toml");
    for (more, expected) in
        [("[settings]\nsend_early = false\n", "a setting has changed"), ("[[node\n", "line 11")]
    {
        cluster.edit(|_| good.clone() + more);
        first.says(expected);
    }
    assert_eq!(cluster.metric(1, "synod_file_ignored{file=\"config\"}"), 1);

    let port = synod_runtime::free_ports(1).expect("there is a port");
    cluster.edit(|_| good.replace(&format!(":{}\"", cluster.port + 1), &format!(":{port}\"")));
    first.says("n2 does not answer at its new address");
    assert_eq!(cluster.metric(1, "synod_peer_up{peer=\"n2\"}"), 1, "the stream that works is kept");
    drop(second);
    let _second = cluster.start("--id 2");
    cluster.prints("kv put colour green");
    assert_eq!(cluster.metric(1, "synod_file_ignored{file=\"config\"}"), 0);
}

#[test]
#[ignore = "slow"]
fn a_node_warns_of_its_certificate_and_reads_a_new_one() {
    let cluster = Cluster::new("nodes-certificates", 1);
    cluster.edit(|text| format!("certs = \"certs\"\n{text}"));
    let hours_left = |of: &str| {
        let ends =
            cluster.metric(1, &format!("synod_certificate_expiry_timestamp_seconds{{certificate=\"{of}\"}}"));
        (ends - SystemTime::now().duration_since(UNIX_EPOCH).expect("it is later").as_secs() + 1_800) / 3_600
    };
    exits(&cluster.folder, "certs --valid-for 3h", 0);
    let mut node = cluster.start("--id 1");
    node.says("n1.pem expires in");
    assert_eq!((hours_left("node"), hours_left("authority")), (3, 3_650 * 24));

    // With another authority, the client gets in only if the node has read all three files.
    fs::remove_dir_all(cluster.folder.join("certs")).expect("it is there");
    node.says("The node goes on with the certificates that it has");
    exits(&cluster.folder, "certs", 0);
    node.says("has read new certificates");
    cluster.prints("kv put colour blue");
    assert_eq!(hours_left("node"), 365 * 24);
}

/// This test holds about 800 connections. It runs only on Linux, because other systems allow a process fewer
/// file descriptors.
#[cfg(target_os = "linux")]
#[test]
#[ignore = "slow"]
fn clients_cannot_keep_a_peer_out_and_hear_why_they_are_refused() {
    let cluster = Cluster::new("nodes-crowd", 2);
    let mut first = cluster.start("--id 1");
    let mut crowd = Vec::new();
    // The node closes a connection that has answered no ping for 20 s, so a slow machine has to open further
    // ones.
    let mut fill = || {
        // A node accepts at most 768 client connections.
        let missing = 768 - cluster.metric(1, "synod_client_connections");
        crowd.extend((0..missing.min(64)).map(|_| cluster.connection(1, b"")));
        crowd.drain(..crowd.len().saturating_sub(800));
        missing == 0
    };
    for line in ["kv get a --timeout 500ms", "admin backup all.backup --timeout 500ms"] {
        until("a client is refused", || {
            fill() && stderr(&synod(&cluster.folder, line)).contains("has 768 connections")
        });
    }
    let mut second = cluster.start("--id 2");
    second.says("n1 is reached");
    first.says("n1 is ready");
    assert!(cluster.metric(1, "synod_client_connections") > 700, "the peer did not have to wait for a place");
}

#[test]
#[ignore = "slow"]
fn a_client_that_does_not_read_holds_a_bounded_number_of_bytes() {
    let cluster = Cluster::new("nodes-unread", 1);
    let _node = cluster.start("--id 1");
    cluster.prints(&format!("kv put k {}", "v".repeat(100_000)));
    // These are the HPACK headers of a gRPC `Get`. The test sends 200 of them, and the node may buffer 16 MiB
    // of answers.
    let head = b"\x83\x86\x04\x10/synod.v1.Kv/Get\x01\x01n\x0f\x10\x10application/grpc";
    let get = |stream| [frame(1, 4, stream, head), frame(0, 1, stream, b"\0\0\0\0\x03\x0a\x01k")].concat();
    let ended = cluster.metric(1, "synod_call_seconds_count");
    let slow = cluster.connection(1, &(1..400).step_by(2).flat_map(get).collect::<Vec<_>>());
    until("all are answered or refused", || cluster.metric(1, "synod_call_seconds_count") == ended + 200);
    assert_eq!(cluster.prints("kv get k").len(), 100_001, "another client is served");
    assert_eq!(cluster.metric(1, "synod_unread_answers_bytes") >> 20, 16);
    drop(slow);
    until("the bytes are freed", || cluster.metric(1, "synod_unread_answers_bytes") == 0);
}

#[test]
#[ignore = "slow"]
fn the_environment_names_the_node_whose_disk_is_replaced() {
    let cluster = Cluster::new("nodes-variable", 3);
    let start = |id| cluster.start_after("export SYNOD_REPLACED_DISK=n2:1", &format!("--id {id}"));
    let _nodes = [1, 2, 3].map(start);
    let disks = [1, 2, 3].map(|id| {
        let identity = fs::read(cluster.folder.join(format!("n{id}/identity"))).expect("it is there");
        serde_json::from_slice::<serde_json::Value>(&identity).expect("it is JSON")["disk"].as_u64()
    });
    assert_eq!(disks, [0, 1, 0].map(Some));
}

#[test]
#[ignore = "slow"]
fn a_node_keeps_its_store_private_and_below_its_limit() {
    use std::os::unix::fs::PermissionsExt;
    let cluster = Cluster::new("nodes-store-limit", 1);
    cluster.edit(|text| format!("store_limit = \"8KiB\"\n{text}"));
    let node = cluster.start_after("umask 022", "--id 1 --record run");
    let value = "v".repeat(5_000);
    cluster.prints(&format!("kv put a {value}"));
    cluster.refuses(&format!("kv put b {value} --timeout 60s"), 2, "could take it past 8192; delete keys");
    assert_eq!(cluster.metric(1, "synod_store_bytes"), 5_161);
    assert_eq!(cluster.metric(1, "synod_call_errors_total{code=\"ResourceExhausted\"}"), 1);
    assert!(cluster.metric(1, "synod_call_seconds_count") >= 2);
    cluster.prints("kv delete a");
    cluster.prints(&format!("kv put b {value}"));

    cluster.prints("admin backup all");
    node.shut_down();
    cluster.refuses("merge run", 0, "merging");
    for path in ["n1", "n1/log-00000000000000000000", "all", "run/n1-life-1.steps.jsonl", "run/trace.jsonl"] {
        let permissions = fs::metadata(cluster.folder.join(path)).expect("it is there").permissions();
        assert_eq!(permissions.mode() & 0o077, 0, "{path}");
    }
}

#[test]
#[ignore = "slow"]
fn a_node_counts_the_lines_that_it_cannot_log_and_ends_with_goaway() {
    let cluster = Cluster::new("nodes-goaway", 1);
    // The pipe has no active reader, and `yes` fills it.
    let script = "mkfifo log; exec 3<>log; yes >log 3>&- & RUST_LOG=synod_runtime=debug exec \"$0\" node raft --id 1 2>log";
    let mut node =
        super::Program::shell(script).arg(env!("CARGO_BIN_EXE_synod")).current_dir(&cluster.folder).start();
    until("it serves", || synod(&cluster.folder, "kv put a b").status.success());
    until("it drops lines", || cluster.metric(1, "synod_log_lines_dropped_total") > 0);
    let mut socket = cluster.connection(1, b"");
    let mut frames = vec![0; 9];
    socket.read_exact(&mut frames).expect("the node sends its settings");
    node.signal(&["TERM"]);
    let _ = socket.read_to_end(&mut frames);
    assert!(frames.windows(9).any(|head| head == &frame(7, 0, 0, &[0; 8])[..9]), "{frames:?}");
    assert!(node.output().status.success());
}
