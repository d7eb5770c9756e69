//! An operator's mistakes with configs and data folders lose no acknowledged write. This file starts the
//! nodes for its modules.
use std::{collections::BTreeMap, fs, path::PathBuf, time::Instant};

use serde_json::Value as Json;
use synod_runtime::{Client, Config, Operation, Outcome, free_ports};
use synod_tests_child::Child;

use super::{TIMEOUT, eventually};
use crate::{copy, exits, folder, has, own, prints, program, read_file, stderr, write_file};

mod configs;
mod disks;
mod copies;
mod backups;
mod format_1;
mod torture;
mod declared;
mod clocks;
mod manual;
mod members;
mod replaced;
mod scenarios;
mod links;
mod slow_links;
mod memory;
mod certificates;
mod guards;
mod namesakes;

/// A setting for chain replication that keeps the master from declaring a server dead only because the
/// machine is busy.
const SLOW_FAILURE_DETECTION: &str = "detection_interval = \"2s\"";

/// The nodes of a cluster, which are killed when this is dropped.
struct Nodes {
    folder: PathBuf,
    name: String,
    algorithm: &'static str,
    port: u16,
    begins_with_all: bool,
    running: BTreeMap<u16, Child>,
}

/// Polls until `condition` returns true. After `TIMEOUT`, panics with the message that `what` returns.
fn until(what: impl Fn() -> String, mut condition: impl FnMut() -> bool) {
    let began = Instant::now();
    while !condition() {
        assert!(began.elapsed() < TIMEOUT, "{}", what());
    }
}

impl Nodes {
    fn new(name: &str, algorithm: &'static str, nodes: u16, settings: &str) -> Nodes {
        let folder = folder(&format!("nodes-{name}"));
        let port = free_ports(nodes.max(5)).expect("there are ports");
        let new = Nodes {
            folder,
            name: name.into(),
            algorithm,
            port,
            begins_with_all: true,
            running: BTreeMap::new(),
        };
        new.configure(nodes, settings);
        new
    }

    /// Returns nodes that take part without waiting for each other, so that only the later guards stop them.
    fn hasty(name: &str, algorithm: &'static str, nodes: u16, settings: &str) -> Nodes {
        let new = Nodes { begins_with_all: false, ..Nodes::new(name, algorithm, nodes, settings) };
        new.configure(nodes, settings);
        new
    }

    /// Returns a copy of a cluster that the first release has written.
    fn of_format_1(algorithm: &'static str, nodes: u16, settings: &str) -> Nodes {
        let new = Nodes::new(&format!("compat-{algorithm}"), algorithm, nodes, settings);
        copy(&own("tests/data-folders").join(algorithm), &new.folder);
        new
    }

    fn configure(&self, nodes: u16, settings: &str) {
        let node = |id| format!("[[node]]\nid = {id}\naddress = \"127.0.0.1:{}\"\n", self.port + id - 1);
        let nodes: String = (1..=nodes).map(node).collect();
        let top = if self.begins_with_all { "" } else { "begin_with_all = false\n" };
        let text = format!("{top}name = \"{}\"\n{nodes}[settings]\n{settings}\n", self.name);
        fs::write(self.path("cluster.toml"), text).expect("it is written");
    }

    /// Writes `cluster.toml` to `file`, with `words` replaced by `others`.
    fn write_edited_config(&self, file: &str, words: &str, others: &str) {
        write_file(&self.folder, file, read_file(&self.folder, "cluster.toml").replace(words, others));
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    fn spawn(&mut self, id: u16, options: &str) -> &mut Child {
        self.spawn_on(id, id, options)
    }

    /// Starts a node on another machine than its first. The other methods then take the machine's number in
    /// place of the id.
    fn spawn_on(&mut self, machine: u16, id: u16, options: &str) -> &mut Child {
        assert!(!self.running.contains_key(&machine), "n{id} runs already");
        let mut node = program(&self.folder, &format!("node {} --id {id} {options}", self.algorithm));
        self.running.entry(machine).or_insert(node.limit(TIMEOUT).start())
    }

    /// Waits until the node logs these words.
    fn says(&mut self, id: u16, words: &str) {
        let node = self.running.get_mut(&id).expect("it was started");
        assert!(node.says(words), "n{id} has ended without saying {words:?}:\n{}", node.log());
    }

    fn start(&mut self, ids: &[u16], options: &str) {
        for id in ids {
            self.spawn(*id, options);
        }
        ids.iter().for_each(|id| self.says(*id, "listens on"));
    }

    /// Starts nodes as on machines of their own, where they see no other node's folder. It does not wait for
    /// them.
    fn spawn_apart(&mut self, ids: &[u16], options: &str) {
        for id in ids {
            let mut config = read_file(&self.folder, "cluster.toml");
            for other in (1..=9).filter(|other| other != id) {
                config = config.replace(
                    &format!("id = {other}\n"),
                    &format!("id = {other}\ndata = \"elsewhere-{other}\"\n"),
                );
            }
            write_file(&self.folder, format!("n{id}.toml"), config);
            self.spawn(*id, &format!("--config n{id}.toml {options}"));
        }
    }

    #[track_caller]
    fn wait_until_ready(&self, ids: &[u16]) {
        let client = self.client();
        let are_ready = || {
            synod_tests_child::pause_between_polls();
            let statuses = client.statuses();
            ids.iter().all(|id| statuses[usize::from(id - 1)].as_ref().is_ok_and(|status| status.ready))
        };
        until(|| format!("{:#?}", client.statuses()), are_ready);
    }

    /// Kills a node, and takes its folder away as if its volume were not mounted.
    fn unmount(&mut self, id: u16) {
        self.kill(&[id]);
        fs::rename(self.path(&format!("n{id}")), self.path(&format!("volume-{id}"))).expect("it is there");
    }

    /// Kills a node, and gives it its folder back.
    fn mount(&mut self, id: u16) {
        self.kill(&[id]);
        let _ = fs::remove_dir_all(self.path(&format!("n{id}")));
        fs::rename(self.path(&format!("volume-{id}")), self.path(&format!("n{id}"))).expect("it is there");
    }

    /// Waits until the node has been admitted by all others that run.
    fn wait_until_admitted(&mut self, id: u16) {
        let others: Vec<_> = self.running.keys().copied().filter(|other| *other != id).collect();
        others.iter().for_each(|other| self.says(id, &format!("n{other} is reached")));
    }

    /// Waits until the node ends with this code, and returns its log.
    fn ends(&mut self, id: u16, code: i32) -> String {
        let mut node = self.running.remove(&id).expect("it was started");
        let output = node.output();
        let log = stderr(&output);
        assert!(!log.contains("panicked"), "{log}");
        assert_eq!(output.status.code(), Some(code), "{log}");
        log
    }

    /// Starts a node, asserts that it exits with a usage error, and returns its log.
    fn is_refused(&mut self, id: u16, options: &str) -> String {
        self.spawn(id, options);
        self.ends(id, 2)
    }

    fn kill(&mut self, ids: &[u16]) {
        // Dropping a `Child` kills its process.
        self.running.retain(|id, _| !ids.contains(id));
    }

    fn terminate(&self, id: u16) {
        self.running[&id].signal(&["TERM"]);
    }

    fn lose_folder(&mut self, id: u16) {
        self.kill(&[id]);
        fs::remove_dir_all(self.path(&format!("n{id}"))).expect("it is there");
    }

    /// Empties the log of a node that is down.
    fn empty_log(&self, id: u16) {
        fs::write(self.path(&format!("n{id}/log-{:020}", 0)), "").expect("it is written");
    }

    /// Runs the program in the cluster's folder, and returns its stdout.
    #[track_caller]
    fn prints(&self, line: &str) -> String {
        prints(&self.folder, line, 0)
    }

    /// Runs the program, which must end with this code, and returns its stderr.
    #[track_caller]
    fn fails(&self, line: &str, code: i32) -> String {
        stderr(&exits(&self.folder, line, code))
    }

    fn client(&self) -> Client {
        Client::new(&Config::read(&self.path("cluster.toml")).expect("it is a config")).expect("a client")
    }

    /// Returns a client that asks only this node.
    fn client_of(&self, id: u16) -> Client {
        let config = Config::read(&self.path("cluster.toml")).expect("it is a config");
        Client::at(&config, synod_protocol::NodeId(id.into())).expect("a client")
    }

    /// Tries until the call is answered. The calls of these tests may take effect twice.
    fn call(&self, operation: &Operation) -> Outcome {
        let mut client = self.client();
        eventually(&format!("{operation:?} is answered"), || client.call(operation, TIMEOUT / 9).ok())
    }

    fn put(&self, key: &str, value: &str) {
        assert_eq!(self.call(&Operation::Put { key: key.into(), value: value.into() }), Outcome::Done);
    }

    /// Asserts that the store has this value.
    #[track_caller]
    fn assert_value(&self, key: &str, value: &str) {
        let found = self.call(&Operation::Get { key: key.into() });
        assert_eq!(found, Outcome::Value(Some(value.into())), "{key}");
    }

    fn file(&self, name: &str) -> Json {
        serde_json::from_slice(&fs::read(self.path(name)).expect("it is there")).expect("it is JSON")
    }

    fn edit(&self, name: &str, change: impl FnOnce(&mut Json)) {
        let mut json = self.file(name);
        change(&mut json);
        fs::write(self.path(name), json.to_string()).expect("it is written");
    }

    /// Returns the node's own description of its state, or null if it is not reached.
    fn view(&self, id: usize) -> Json {
        let status = self.client().statuses().swap_remove(id - 1);
        status.ok().and_then(|status| serde_json::from_str(&status.view).ok()).unwrap_or_default()
    }

    /// Reads `keys.txt`, which lists the keys and values in a fixture that `of_format_1` has copied.
    fn keys(&self) -> Vec<(String, Json)> {
        let text = fs::read_to_string(self.path("keys.txt")).expect("it is there");
        let lines = text.lines().map(|line| line.split_once('\t').expect("it has a tab"));
        lines.map(|(key, value)| (key.into(), serde_json::from_str(value).expect("it is JSON"))).collect()
    }
}

/// Returns whether the three servers are in one chain.
fn is_chain_complete(nodes: &Nodes) -> bool {
    let views = [1, 2, 3].map(|id| nodes.view(id));
    views.iter().all(|view| view["epoch"] == views[0]["epoch"])
        && ["head", "middle", "tail"].iter().all(|role| views.iter().any(|view| view["role"] == *role))
}
