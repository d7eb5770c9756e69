//! Starts Raft nodes as real processes, and tests them through the command line and their metrics pages.
//! `synod torture` injects faults into such a cluster, and `--tortured` gives a node short log segments,
//! among other things.
use std::{
    fs,
    io::{BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use synod_lab::raft::FullNode;
use synod_protocol::{Durable, Effect, Effects, Node, Nodes, Observer, Place, StepKind, contract::Checker};
use synod_telemetry::trace_file::Reader;
use synod_tests_child::{Child, Program};

use crate::{copy, fails, folder, own, prints, read_file, synod, write_file};

mod operator;
mod spans;
mod store;
mod operations;
#[cfg(feature = "algorithms")]
mod leave;

/// Only a test that fails waits this long.
const TIMEOUT: Duration = Duration::from_secs(90);

#[track_caller]
pub(crate) fn eventually<T>(what: &str, mut get: impl FnMut() -> Option<T>) -> T {
    let began = Instant::now();
    loop {
        if let Some(found) = get() {
            return found;
        }
        assert!(began.elapsed() < TIMEOUT, "never: {what}");
        synod_tests_child::pause_between_polls();
    }
}

/// Returns a frame of HTTP/2.
fn frame(kind: u8, flags: u8, stream: u32, content: &[u8]) -> Vec<u8> {
    [&(content.len() as u32).to_be_bytes()[1..], &[kind, flags], &stream.to_be_bytes(), content].concat()
}

/// A folder with a `cluster.toml`.
struct Cluster {
    folder: PathBuf,
    /// The port of n1. The other nodes' ports follow it, and then the nodes' metrics ports.
    port: u16,
    nodes: u16,
    algorithm: &'static str,
}

/// A node, which is killed when this is dropped.
struct Running(Child);

impl Cluster {
    fn new(test: &str, nodes: u16) -> Cluster {
        let folder = folder(test);
        let port = synod_runtime::free_ports(2 * nodes).expect("there are ports");
        let node = |id| {
            let (port, metrics) = (port + id - 1, port + nodes + id - 1);
            format!(
                "[[node]]\nid = {id}\naddress = \"127.0.0.1:{port}\"\nmetrics = \"127.0.0.1:{metrics}\"\n"
            )
        };
        // These tests start one node after the other. Those in `operator` have the default.
        let text =
            format!("begin_with_all = false\nname = \"test\"\n{}", (1..=nodes).map(node).collect::<String>());
        fs::write(folder.join("cluster.toml"), text).expect("it is written");
        Cluster { folder, port, nodes, algorithm: "raft" }
    }

    /// Starts a node after this command of a shell, and returns when it listens.
    fn start_after(&self, before: &str, options: &str) -> Running {
        let mut shell = Program::shell(&format!("{before}; exec \"$0\" node {} {options}", self.algorithm));
        let mut node = Running(shell.arg(env!("CARGO_BIN_EXE_synod")).current_dir(&self.folder).start());
        node.says("listens on");
        node
    }

    fn start(&self, options: &str) -> Running {
        self.start_after("true", options)
    }

    fn prints(&self, line: &str) -> String {
        prints(&self.folder, &format!("{line} --timeout 60s"), 0)
    }

    /// Runs a command, and asserts a part of its stderr and its exit code: 1 for a negative answer, 2 for bad
    /// usage, 10 for a failure of the environment.
    fn refuses(&self, line: &str, code: i32, expected: &str) {
        fails(&self.folder, line, code, expected);
    }

    fn edit(&self, change: impl FnOnce(String) -> String) {
        write_file(&self.folder, "cluster.toml", change(read_file(&self.folder, "cluster.toml")));
    }

    /// Fetches `path` from the metrics port of node `id`, and returns the whole HTTP response.
    fn page(&self, id: u16, path: &str) -> String {
        let mut socket =
            TcpStream::connect(("127.0.0.1", self.port + self.nodes + id - 1)).expect("it listens");
        let mut page = String::new();
        write!(socket, "GET {path} HTTP/1.0\r\n\r\n")
            .and_then(|()| socket.read_to_string(&mut page))
            .expect("it answers");
        page
    }
}

impl Running {
    /// Waits until the node logs these words.
    fn says(&mut self, words: &str) {
        assert!(self.0.says(words), "{words:?} is not in\n{}", self.0.log());
    }

    fn shut_down(mut self) {
        self.0.signal(&["TERM"]);
        self.says("has shut down");
        assert!(self.0.output().status.success());
    }
}

#[test]
#[ignore = "slow"]
fn the_store_outlives_all_its_processes_and_one_of_its_disks() {
    let cluster = Cluster::new("nodes-store", 3);
    let start = || [1, 2, 3].map(|id| cluster.start(&format!("--id {id} --tortured")));
    let nodes = start();
    for line in [
        "kv put colour blue",
        "kv append colour ish",
        "kv cas colour blueish green",
        "kv put 7 -1",
        "kv delete 7",
    ] {
        assert_eq!(cluster.prints(line), "OK\n");
    }
    cluster.refuses("kv cas colour blue red", 1, "not set");
    cluster.refuses("admin members 1,2,9", 2, "denied: stranger: 9");
    eventually("a snapshot", || synod(&cluster.folder, "admin snapshot 1").status.success().then_some(()));
    drop(nodes);
    // Dropping the nodes has killed all three processes.
    cluster.refuses("kv get colour --timeout 100ms", 10, "is the cluster up");

    let [first, second, third] = start();
    assert_eq!(cluster.prints("kv get colour"), "green\n");
    cluster.refuses("kv get 7", 1, "the key does not exist");
    // A machine that is busy may let a transfer time out.
    let transfer = || (0..50).any(|_| synod(&cluster.folder, "admin transfer 3").status.success());
    assert!(transfer());
    drop(third);
    fs::remove_dir_all(cluster.folder.join("n3")).expect("it is there");
    cluster.refuses("node raft --id 3", 2, "--replaced-disk 1");
    // The peers remember the lost folder over their own restarts.
    drop((first, second));
    let _others = [1, 2].map(|id| cluster.start(&format!("--id {id}")));
    fs::remove_dir_all(cluster.folder.join("n3")).expect("it is there");
    cluster.refuses("node raft --id 3", 2, "--replaced-disk 1");
    let _third = cluster.start("--id 3 --replaced-disk 1");
    assert!(transfer());
    assert_eq!(cluster.prints("kv get colour"), "green\n");
}

#[test]
#[ignore = "slow"]
fn a_node_that_cannot_start_says_why() {
    let cluster = Cluster::new("nodes-refused", 2);
    let taken = TcpListener::bind(("127.0.0.1", cluster.port)).expect("the port is free");
    cluster.refuses("node raft --id 1", 10, "stop the program that has it");
    drop(taken);
    cluster.refuses("node raft --id 3", 2, "its ids are 1 to 2");
    cluster.start("--id 1").shut_down();
    fs::rename(cluster.folder.join("n1"), cluster.folder.join("n2")).expect("it is there");
    cluster.refuses("node raft --id 2", 2, "this is the data folder of n1");
    fs::write(cluster.folder.join("n1"), "").expect("it is written");
    cluster.refuses("node raft --id 1", 10, "a data folder that it can read and write");

    cluster.edit(|text| text + "[settings]\nelection_timeout = \"soon\"\n");
    cluster.refuses("node raft --id 1", 2, "cluster.toml: election_timeout=soon: invalid value");
}

#[test]
#[ignore = "slow"]
fn a_full_disk_ends_the_node_and_loses_nothing() {
    let cluster = Cluster::new("nodes-full", 1);
    // The limit on the size of files is 300 or 600 KiB, as the shell counts.
    let mut node = cluster.start_after("trap '' XFSZ; ulimit -f 600", "--id 1");
    cluster.prints("kv put first 1");
    let value = "v".repeat(100_000);
    let is_put =
        |key: &u32| synod(&cluster.folder, &format!("kv put {key} {value} --timeout 3s")).status.success();
    let acknowledged: Vec<u32> = (0..10).take_while(is_put).collect();
    assert!((1..10).contains(&acknowledged.len()), "{acknowledged:?}");
    node.says("make room and start the node again");
    assert_eq!(node.0.output().status.code(), Some(10));
    let _node = cluster.start("--id 1");
    assert!(acknowledged.iter().all(|key| cluster.prints(&format!("kv get {key}")).trim() == value));
}

/// The fixture has the first on-disk format: a storage snapshot that contains a Raft snapshot, followed by
/// records of votes, entries and a second Raft snapshot.
#[test]
#[ignore = "slow"]
fn a_data_folder_of_format_1_opens() {
    let cluster = Cluster::new("nodes-compat", 1);
    copy(&own("tests/data-folder"), &cluster.folder.join("n1"));
    let _node = cluster.start("--id 1");
    for (key, value) in [("colour", "green"), ("7", "ab"), ("late", "cd"), ("8", "9")] {
        assert_eq!(cluster.prints(&format!("kv get {key}")).trim(), value);
    }
    cluster.refuses("kv get gone", 1, "the key does not exist");
}

#[test]
#[ignore = "slow"]
fn the_dashboard_shows_metrics_that_a_node_has() {
    let cluster = Cluster::new("nodes-metrics", 1);
    // Nothing listens at the collector's port, which costs the node nothing.
    let nobody = synod_runtime::free_ports(1).expect("there is a port");
    let mut node = cluster.start(&format!("--id 1 --otlp 127.0.0.1:{nobody}"));
    cluster.prints("kv put a b");
    node.says("spans are queued until");
    let page = cluster.page(1, "/metrics");
    for line in ["synod_leader 1", "synod_term 1", "synod_commit_index 2", "synod_elections_won_total 1"] {
        assert!(page.lines().any(|it| it == line), "{line} is not in\n{page}");
    }
    let dashboard = include_str!("../../../deploy/grafana/dashboard.json");
    let shown: Vec<_> = dashboard
        .split(|c: char| !c.is_alphabetic() && c != '_')
        .filter(|word| word.starts_with("synod_"))
        .collect();
    assert!(shown.len() > 5 && shown.iter().all(|name| page.contains(&format!("\n{name}"))), "{shown:?}");
}

#[test]
#[ignore = "slow"]
fn a_recorded_torture_makes_a_film_and_conforms() {
    let folder = folder("nodes-torture");
    let succeeds = |line: &str| prints(&folder, line, 0);
    let report = succeeds(
        "torture raft --for 6s --nodes 3 --clients 2 --rate 20 --faults crash,pause --tls --record run",
    );
    assert!(report.contains("✓ durability") && report.contains("✓ linearizability"), "{report}");
    let trace = read_file(&folder, "run/trace.jsonl");
    assert!(trace.matches("\"crashed\"").count() >= 3);
    keeps_the_contract(&folder.join("run/trace.jsonl"));
    succeeds("trace run/trace.jsonl --html film.html");
    let mode = |file| std::os::unix::fs::MetadataExt::mode(&folder.join(file).metadata().expect("it exists"));
    assert_eq!([mode("run/trace.jsonl") & 0o077, mode("film.html") & 0o077], [0, 0]);
    succeeds("lin synod-out/raft-torture-1/history.jsonl");
    if cfg!(feature = "spec") {
        succeeds("conform run/trace.jsonl");
        write_file(&folder, "listing.jsonl", trace.replace("{\"get\":{", "{\"list\":{"));
        fails(&folder, "conform listing.jsonl", 10, "lists keys");
    }
}

/// Replays a recorded trace through `Checker`, which verifies that the runtime treated the nodes' messages,
/// writes and timers as the `Node` trait requires.
fn keeps_the_contract(trace: &Path) {
    let trace = Reader::new(BufReader::new(fs::File::open(trace).expect("it is there"))).expect("a trace");
    let settings = serde_json::from_value(trace.header().node_config.clone()).expect("they are Raft's");
    let mut checker = Checker::<FullNode>::new(Clone::clone(&settings));
    // The checker wants to see the nodes, so they are made again here, each with the records that it wrote.
    let mut nodes = vec![None; 3];
    let mut disks = vec![Vec::new(); 3];
    let mut effects = Effects::default();
    for step in trace.steps::<FullNode>() {
        let step = step.expect("a step");
        if let Place::Node(id) = step.place {
            let node = &mut nodes[id.0 as usize - 1];
            let disk = &mut disks[id.0 as usize - 1];
            match &step.what {
                StepKind::Booted { clock, records, .. } => {
                    let mut durable = <FullNode as Node>::Durable::default();
                    disk.truncate(*records as usize);
                    disk.iter().for_each(|record| durable.apply(record));
                    *node = Some(effects.boot(*clock, id, &settings, durable));
                }
                StepKind::Handled { clock, input, .. } => {
                    effects.step(*clock, node.as_mut().expect("it is up"), input)
                }
                StepKind::Crashed { .. } => *node = None,
                _ => {}
            }
            for effect in step.what.effects() {
                if let Effect::Persist(record) = effect {
                    disk.push(record.clone());
                }
            }
        }
        checker.observe(&step, Nodes::new(&nodes)).expect("the runtime keeps the contract");
    }
}
