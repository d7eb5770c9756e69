//! An operator's mistakes with configs and data folders lose no acknowledged write.
use std::{
    collections::BTreeMap,
    fs,
    io::{BufRead, BufReader},
    net::TcpListener,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::mpsc::{self, Receiver, RecvTimeoutError},
    thread,
    time::{Duration, Instant},
};

use serde_json::{Value as Json, json};
use synod_runtime::{Client, Config, Operation, Outcome, free_ports};

use crate::{folder, stderr, stdout, synod};

/// Only a test that fails waits so long.
const PATIENCE: Duration = Duration::from_secs(90);
/// A busy machine must not have a server of a chain taken for dead.
const CALM_CHAIN: &str = "detection_interval = \"2s\"";

/// The nodes of a cluster, which are killed when this is dropped.
struct Nodes {
    folder: PathBuf,
    name: String,
    algorithm: &'static str,
    port: u16,
    running: BTreeMap<u16, Running>,
}

struct Running {
    child: Child,
    lines: Receiver<String>,
    /// The lines that were read so far.
    log: String,
}

impl Running {
    /// Reads the log until it has these words, or ends. Says which of the two it was.
    fn says(&mut self, words: &str) -> bool {
        let began = Instant::now();
        while !self.log.contains(words) {
            match self.lines.recv_timeout(PATIENCE.saturating_sub(began.elapsed())) {
                Ok(line) => self.log += &(line + "\n"),
                Err(RecvTimeoutError::Disconnected) => return false,
                Err(RecvTimeoutError::Timeout) => {
                    panic!("the node goes on without saying {words:?}:\n{}", self.log)
                }
            }
        }
        true
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn until(what: impl Fn() -> String, mut holds: impl FnMut() -> bool) {
    let began = Instant::now();
    while !holds() {
        assert!(began.elapsed() < PATIENCE, "{}", what());
    }
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("it is made");
    for entry in fs::read_dir(from).expect("it is there").flatten() {
        match entry.path().is_dir() {
            // A running node may rename such a file at any moment.
            _ if entry.path().extension().is_some_and(|it| it == "new") => {}
            true => copy(&entry.path(), &to.join(entry.file_name())),
            false => drop(fs::copy(entry.path(), to.join(entry.file_name())).expect("it is copied")),
        }
    }
}

#[track_caller]
fn has(text: &str, words: &str) {
    assert!(text.contains(words), "{words:?} is not in\n{text}");
}

impl Nodes {
    fn new(name: &str, algorithm: &'static str, nodes: u16, settings: &str) -> Nodes {
        let (folder, port) = (folder(&format!("nodes-{name}")), free_ports(4).expect("there are ports"));
        let new = Nodes { folder, name: name.into(), algorithm, port, running: BTreeMap::new() };
        new.configure(nodes, settings);
        new
    }

    /// A copy of a cluster that the first release has written.
    fn of_format_1(algorithm: &'static str, nodes: u16, settings: &str) -> Nodes {
        let new = Nodes::new(&format!("compat-{algorithm}"), algorithm, nodes, settings);
        copy(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data-folders").join(algorithm), &new.folder);
        new
    }

    fn configure(&self, nodes: u16, settings: &str) {
        let node = |id| format!("[[node]]\nid = {id}\naddress = \"127.0.0.1:{}\"\n", self.port + id - 1);
        let nodes: String = (1..=nodes).map(node).collect();
        let text = format!("name = \"{}\"\n{nodes}[settings]\n{settings}\n", self.name);
        fs::write(self.path("cluster.toml"), text).expect("it is written");
    }

    /// Writes a config that differs from the cluster's in these words.
    fn configure_other(&self, file: &str, words: &str, others: &str) {
        let text = fs::read_to_string(self.path("cluster.toml")).expect("it is there");
        fs::write(self.path(file), text.replace(words, others)).expect("it is written");
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    fn spawn(&mut self, id: u16, options: &str) -> &mut Running {
        let mut command = Command::new(env!("CARGO_BIN_EXE_synod"));
        command.args(["node", self.algorithm, "--id", &id.to_string()]).args(options.split_whitespace());
        command.current_dir(&self.folder).env_remove("RUST_LOG").stderr(Stdio::piped());
        let (sender, lines) = mpsc::channel();
        let mut node = Running { child: command.spawn().expect("it starts"), lines, log: String::new() };
        let log = BufReader::new(node.child.stderr.take().expect("a pipe"));
        thread::spawn(move || log.lines().map_while(Result::ok).try_for_each(|line| sender.send(line)));
        assert!(!self.running.contains_key(&id), "n{id} runs already");
        self.running.entry(id).or_insert(node)
    }

    fn says(&mut self, id: u16, words: &str) {
        let node = self.running.get_mut(&id).expect("it was started");
        assert!(node.says(words), "n{id} has ended without saying {words:?}:\n{}", node.log);
    }

    fn start(&mut self, ids: &[u16], options: &str) {
        for id in ids {
            self.spawn(*id, options);
        }
        ids.iter().for_each(|id| self.says(*id, "listens on"));
    }

    /// Waits until the node has been admitted by all others that run.
    fn is_met(&mut self, id: u16) {
        let others: Vec<_> = self.running.keys().copied().filter(|other| *other != id).collect();
        others.iter().for_each(|other| self.says(id, &format!("n{other} is reached")));
    }

    /// Waits until the node ends with this code, and returns its log.
    fn ends(&mut self, id: u16, code: i32) -> String {
        let mut node = self.running.remove(&id).expect("it was started");
        assert!(!node.says("panicked"), "{}", node.log);
        assert_eq!(node.child.wait().expect("it ends").code(), Some(code), "{}", node.log);
        node.log.clone()
    }

    fn is_refused(&mut self, id: u16, options: &str) -> String {
        self.spawn(id, options);
        self.ends(id, 2)
    }

    fn kill(&mut self, ids: &[u16]) {
        self.running.retain(|id, _| !ids.contains(id));
    }

    fn lose(&mut self, id: u16) {
        self.kill(&[id]);
        fs::remove_dir_all(self.path(&format!("n{id}"))).expect("it is there");
    }

    /// Empties the log of a node that is down.
    fn damage(&self, id: u16) {
        fs::write(self.path(&format!("n{id}/log-{:020}", 0)), "").expect("it is written");
    }

    fn client(&self) -> Client {
        Client::new(&Config::read(&self.path("cluster.toml")).expect("it is a config")).expect("a client")
    }

    /// Tries until the call is answered. The calls of these tests may take effect twice.
    fn call(&self, operation: &Operation) -> Outcome {
        let (mut client, mut outcome) = (self.client(), None);
        until(
            || format!("{operation:?} is not answered"),
            || {
                outcome = client.call(operation, PATIENCE / 9).ok();
                outcome.is_some()
            },
        );
        outcome.expect("it was answered")
    }

    fn put(&self, key: &str, value: &str) {
        assert_eq!(self.call(&Operation::Put { key: key.into(), value: value.into() }), Outcome::Done);
    }

    #[track_caller]
    fn holds(&self, key: &str, value: &str) {
        assert_eq!(
            self.call(&Operation::Get { key: key.into() }),
            Outcome::Value(Some(value.into())),
            "{key}"
        );
    }

    fn file(&self, name: &str) -> Json {
        serde_json::from_slice(&fs::read(self.path(name)).expect("it is there")).expect("it is JSON")
    }

    fn view(&self, id: usize) -> Json {
        let status = self.client().statuses().swap_remove(id - 1);
        status.ok().and_then(|status| serde_json::from_str(&status.view).ok()).unwrap_or_default()
    }

    /// The keys of a cluster of format 1, with their values.
    fn keys(&self) -> Vec<(String, Json)> {
        let text = fs::read_to_string(self.path("keys.txt")).expect("it is there");
        let lines = text.lines().map(|line| line.split_once('\t').expect("it has a tab"));
        lines.map(|(key, value)| (key.into(), serde_json::from_str(value).expect("it is JSON"))).collect()
    }
}

#[test]
fn added_nodes_start_no_second_cluster_and_the_advice_grows_the_first() {
    let mut nodes = Nodes::new("grow", "raft", 1, "");
    nodes.start(&[1], "");
    nodes.put("colour", "blue");
    nodes.configure(3, "");
    // On another machine, n2 does not see the folder of n1, and hears it from n1 itself.
    nodes.configure_other("apart.toml", "id = 1\n", "id = 1\ndata = \"elsewhere\"\n");
    // On a busy machine n1 may answer too late. Then n2 starts, and is tried again.
    let is_refused = || {
        let has_started = nodes.spawn(2, "--config apart.toml").says("listens on");
        if has_started {
            nodes.lose(2);
        }
        !has_started
    };
    until(|| "n2 takes part".into(), is_refused);
    has(&nodes.ends(2, 2), "n1 has `members = [1]`, and n2 has `members = [1,2,3]`");
    nodes.kill(&[1]);
    for id in [3, 1] {
        let log = nodes.is_refused(id, "");
        has(&log, "n1 has `members = [1]`, and the config has `members = [1,2,3]`");
        has(&log, "as `spares`, and add them with `synod admin members`");
    }

    nodes.configure(3, "members = [1]\nspares = [2, 3]");
    nodes.start(&[1, 2, 3], "");
    nodes.call(&Operation::Members { voters: vec![1, 2, 3], learners: Vec::new() });
    nodes.put("size", "large");
    nodes.kill(&[1]);
    nodes.holds("colour", "blue");
}

#[test]
fn a_node_with_a_lost_or_restored_folder_repeats_no_session() {
    let mut nodes = Nodes::new("sessions", "raft", 3, "");
    nodes.start(&[1, 2, 3], "");
    nodes.put("first", "x");
    // The routes of n1 end at a socket that never answers, so no peer can refuse it. Clients ask it first for their sessions.
    let silent = TcpListener::bind("127.0.0.1:0").expect("there is a port");
    let address = silent.local_addr().expect("it has one");
    let routes = format!("id = 1\nroutes.2 = \"{address}\"\nroutes.3 = \"{address}\"\n");
    nodes.configure_other("cut.toml", "id = 1\n", &routes);
    nodes.lose(1);
    nodes.start(&[1], "--config cut.toml");
    nodes.put("lost", "y");
    copy(&nodes.path("n1"), &nodes.path("copy"));
    for key in ["restored", "restored-again"] {
        nodes.lose(1);
        copy(&nodes.path("copy"), &nodes.path("n1"));
        nodes.start(&[1], "--config cut.toml");
        nodes.put(key, "y");
    }
    nodes.kill(&[1]);
    ["lost", "restored", "restored-again"].iter().for_each(|key| nodes.holds(key, "y"));
}

#[test]
fn the_option_for_a_replaced_disk_harms_no_other_node() {
    let mut nodes = Nodes::new("replaced", "raft", 3, "");
    nodes.start(&[1, 2, 3], "");
    nodes.put("colour", "blue");
    nodes.is_met(1);
    let have_it = || nodes.client().statuses().iter().all(|it| it.as_ref().is_ok_and(|it| it.records > 1));
    until(|| "a node has no records".into(), have_it);
    nodes.lose(1);
    has(&nodes.is_refused(1, ""), "start the node with --replaced-disk 1");
    for id in [3, 2, 1] {
        nodes.kill(&[id]);
        nodes.start(&[id], "--replaced-disk 1");
    }
    nodes.says(2, "is sound, so --replaced-disk leaves it alone");
    nodes.holds("colour", "blue");
    let disks = |nodes: &Nodes| [1, 2, 3].map(|id| nodes.file(&format!("n{id}/identity"))["disk"].clone());
    assert_eq!(disks(&nodes), [1, 0, 0]);

    // n1 has to have joined before another disk is lost.
    nodes.call(&Operation::Transfer { to: 1 });
    nodes.kill(&[2]);
    nodes.damage(2);
    nodes.spawn(2, "--replaced-disk n3:1");
    has(&nodes.ends(2, 10), "start it with --replaced-disk 1");
    has(&nodes.is_refused(2, "--replaced-disk n4:1"), "the cluster has no n4");
    nodes.start(&[2], "--replaced-disk n2:1");
    nodes.call(&Operation::Transfer { to: 2 });
    nodes.holds("colour", "blue");
    assert_eq!(disks(&nodes), [1, 1, 0]);
}

/// Whether the three servers are in one chain.
fn is_whole(nodes: &Nodes) -> bool {
    let views = [1, 2, 3].map(|id| nodes.view(id));
    views.iter().all(|view| view["epoch"] == views[0]["epoch"])
        && ["head", "middle", "tail"].iter().all(|role| views.iter().any(|view| view["role"] == *role))
}

#[test]
fn each_server_of_a_chain_survives_a_lost_disk_and_the_master_refuses() {
    let mut nodes = Nodes::new("chain", "chain", 4, CALM_CHAIN);
    nodes.start(&[1, 2, 3, 4], "");
    nodes.put("colour", "blue");
    // On a busy machine the master may exclude a server that is only slow.
    until(|| "the chain is not whole".to_owned(), || is_whole(&nodes));
    // Each joins as the new tail, so these are the tail, the head and the middle.
    for id in [3, 1, 3] {
        let disk = nodes.file(&format!("n{id}/identity"))["disk"].as_u64().expect("a number");
        nodes.lose(id);
        nodes.start(&[id], &format!("--replaced-disk {}", disk + 1));
        let has_joined = || {
            nodes.put(&format!("after-{id}"), "x");
            nodes.holds("colour", "blue");
            is_whole(&nodes)
        };
        until(|| format!("n{id} does not join"), has_joined);
        nodes.holds("colour", "blue");
    }
    nodes.is_met(4);
    nodes.lose(4);
    has(&nodes.is_refused(4, "--replaced-disk 1"), "n4 is a master");
    let log = nodes.is_refused(4, "");
    assert!(log.contains("Bring that folder back; n4 is a master") && !log.contains("--replaced"), "{log}");
}

#[test]
fn the_option_for_a_replaced_disk_is_refused_where_it_cannot_work() {
    for (algorithm, count, settings, why) in [
        ("raft", 1, "", "too few other nodes"),
        ("raft", 2, "", "too few other nodes"),
        ("multipaxos", 3, "", "cannot join anew"),
        ("chain", 4, "rejoins = false", "only with the setting rejoins = true"),
        ("craq", 4, "master = 1\nservers = [2, 3, 4]", "n1 is a master"),
        ("chain", 3, "master = 3\nservers = [1, 2, 3]", "only with the setting rejoins = true"),
        ("chain-raft", 4, "", "n1 is a master"),
        ("dynamo", 4, "collects = true", "only with the setting collects = false"),
    ] {
        let mut nodes = Nodes::new("cannot", algorithm, count, settings);
        has(&nodes.is_refused(1, "--replaced-disk 1"), why);
    }
}

#[test]
fn multi_paxos_is_not_advised_an_option_that_it_refuses() {
    let mut nodes = Nodes::new("advice", "multipaxos", 3, "");
    nodes.start(&[1, 2, 3], "");
    nodes.is_met(1);
    nodes.kill(&[1]);
    nodes.damage(1);
    nodes.spawn(1, "");
    let damaged = nodes.ends(1, 10);
    nodes.lose(1);
    for log in [damaged, nodes.is_refused(1, "")] {
        assert!(log.contains("go on without n1") && !log.contains("--replaced"), "{log}");
    }
}

#[test]
fn a_restored_copy_is_refused_also_by_peers_that_have_restarted() {
    let mut nodes = Nodes::new("restored", "raft", 3, "");
    nodes.start(&[1, 2, 3], "");
    nodes.put("colour", "blue");
    nodes.kill(&[1]);
    copy(&nodes.path("n1"), &nodes.path("copy"));
    nodes.start(&[1], "");
    nodes.is_met(1);
    nodes.kill(&[1, 2, 3]);
    nodes.lose(1);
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
    nodes.holds("colour", "blue");
}

#[test]
fn a_copy_of_a_running_node_is_refused() {
    let mut nodes = Nodes::new("hot-copy", "raft", 2, "");
    nodes.start(&[1, 2], "");
    nodes.put("colour", "blue");
    copy(&nodes.path("n1"), &nodes.path("copy"));
    // A node reports the length of its log now and then, and its peer writes that down when it shuts down.
    let records = |nodes: &Nodes| nodes.client().statuses().swap_remove(0).ok().map(|it| it.records);
    let mut copied = None;
    until(String::new, || {
        copied = records(&nodes);
        copied.is_some()
    });
    until(
        || "n2 does not learn how long the log of n1 is".into(),
        || {
            let began = Instant::now();
            while began.elapsed() < Duration::from_millis(500) {
                nodes.put("colour", "green");
            }
            let terminate = format!("kill {}", nodes.running[&2].child.id());
            Command::new("sh").args(["-c", &terminate]).status().expect("there is a shell");
            nodes.ends(2, 0);
            nodes.start(&[2], "");
            nodes.file("n2/peers")["1"]["records"].as_u64() > copied.map(|records| records + 1)
        },
    );
    nodes.lose(1);
    copy(&nodes.path("copy"), &nodes.path("n1"));
    has(&nodes.is_refused(1, ""), "another or a newer data folder");
}

#[test]
fn a_node_whose_files_are_removed_ends_and_acknowledges_nothing() {
    let mut nodes = Nodes::new("removed", "raft", 1, "");
    nodes.start(&[1], "");
    nodes.put("colour", "blue");
    fs::rename(nodes.path("n1"), nodes.path("gone")).expect("it is there");
    let put = Operation::Put { key: "colour".into(), value: "green".into() };
    assert!(nodes.client().call(&put, Duration::from_secs(1)).is_err());
    has(&nodes.ends(1, 10), "removed or replaced while the node ran");

    nodes.start(&[1], "");
    nodes.put("colour", "blue");
    fs::remove_file(nodes.path(&format!("n1/log-{:020}", 0))).expect("it is there");
    has(&nodes.ends(1, 10), "removed or replaced while the node ran");
}

#[test]
fn a_client_with_the_config_of_another_cluster_is_refused() {
    let mut nodes = Nodes::new("ours", "raft", 1, "");
    nodes.start(&[1], "");
    nodes.put("colour", "blue");
    nodes.configure_other("other.toml", "ours", "theirs");
    for line in ["kv put colour red", "admin status --json"] {
        // A node that is slow counts as not reached.
        let is_refused = || {
            let output = synod(&nodes.folder, &format!("{line} --config other.toml"));
            output.status.code() == Some(2)
                && stderr(&output).contains("another cluster: ours, and not theirs")
        };
        until(|| format!("{line} is not refused"), is_refused);
    }
    nodes.holds("colour", "blue");
}

/// Each node has a snapshot and records after it. n3 was down for a while, and the members were changed twice.
#[test]
fn a_raft_cluster_of_format_1_has_all_its_keys() {
    let mut nodes = Nodes::of_format_1("raft", 3, "snapshot_after_bytes = 600");
    nodes.start(&[1, 2, 3], "");
    assert_eq!(nodes.keys().len(), 50);
    for (key, value) in nodes.keys() {
        assert_eq!(nodes.call(&Operation::Get { key }), Outcome::Value(value.as_str().map(Into::into)));
    }
    nodes.put("key-1", "new");
    nodes.holds("key-1", "new");
    assert_eq!(nodes.file("n1/meta")["first_members"], "members = [1,2,3]");
}

#[test]
fn a_multi_paxos_cluster_of_format_1_has_all_its_keys() {
    let mut nodes = Nodes::of_format_1("multipaxos", 3, "snapshot_every = 16\nkept_behind_snapshot = 4");
    nodes.start(&[1, 2, 3], "");
    assert_eq!(nodes.keys().len(), 50);
    for (key, value) in nodes.keys() {
        let get = Operation::Call(format!(r#"{{"Command":{{"get":{{"key":{key}}}}}}}"#));
        assert_eq!(nodes.call(&get), Outcome::Json(json!({ "Output": { "value": value } }).to_string()));
    }
}

/// The chain ran without `rejoins`, so its master knows no names of disks.
#[test]
fn a_chain_of_format_1_has_its_keys_and_takes_a_replaced_disk_once_all_are_upgraded() {
    let mut nodes = Nodes::of_format_1("chain", 4, CALM_CHAIN);
    nodes.start(&[1, 2, 3, 4], "");
    nodes.holds("colour", "blue");
    let has_stamp = |at: u32, of: u32| {
        at == of || !nodes.file(&format!("n{at}/peers"))[of.to_string()]["stamp"].is_null()
    };
    let is_ready = || (1..=4).all(|at| (1..=4).all(|of| has_stamp(at, of))) && is_whole(&nodes);
    until(|| "the nodes have not met".to_owned(), is_ready);
    nodes.lose(3);
    nodes.start(&[3], "--replaced-disk 1");
    until(|| "n3 does not join".to_owned(), || is_whole(&nodes));
    nodes.holds("colour", "blue");
}

#[test]
fn torture_makes_the_mistakes_of_an_operator() {
    for fault in ["lost-folder", "old-copy", "replaced-disk"] {
        // A busy machine may use the time up before the first mistake.
        let is_made = |time: &str| {
            let line = format!("torture raft --for {time} --nodes 3 --clients 2 --rate 20 --faults {fault}");
            let output = synod(&folder("nodes-mistakes"), &line);
            assert!(output.status.success(), "{line}: {}{}", stdout(&output), stderr(&output));
            stdout(&output).contains(&format!("× {fault}"))
        };
        assert!(is_made("2500ms") || is_made("20s"), "{fault}");
    }
}
