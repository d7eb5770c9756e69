//! A folder with a `cluster.toml`, and the bank's program.
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use synod::machine::{Client, Config, EmbeddedNode, Replica, ReplicaHandle, Replication, RunningNode};
use synod_tests_child::{Child, Program};

/// A test fails if it has waited this long for something.
const PATIENCE: Duration = Duration::from_secs(120);

pub(crate) async fn in_time<T>(future: impl Future<Output = T>) -> T {
    tokio::time::timeout(PATIENCE, future).await.expect("it ends in time")
}

#[track_caller]
pub(crate) fn eventually(mut condition: impl FnMut() -> bool) {
    let began = Instant::now();
    while !condition() {
        assert!(began.elapsed() < PATIENCE, "the condition never holds");
        synod_tests_child::pause_between_polls();
    }
}

pub(crate) struct Folder {
    pub(crate) path: PathBuf,
    /// The port of n1. Those of the other nodes follow it, and one more is free.
    pub(crate) port: u16,
}

impl Folder {
    /// Makes an empty folder for a cluster of this name.
    pub(crate) fn new(test: &str, name: &str, nodes: u16) -> Folder {
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join("bank").join(test).join(name);
        let _ = fs::remove_dir_all(&path);
        fs::create_dir_all(&path).expect("it is made");
        let port = synod_runtime::free_ports(nodes + 1).expect("there are ports");
        let folder = Folder { path, port };
        fs::write(folder.config(), format!("name = '{name}'\n")).expect("it is written");
        (1..=nodes).for_each(|id| folder.add_node(id));
        folder
    }

    pub(crate) fn config(&self) -> PathBuf {
        self.path.join("cluster.toml")
    }

    pub(crate) fn append(&self, lines: &str) {
        let text = fs::read_to_string(self.config()).expect("it is there");
        fs::write(self.config(), text + lines).expect("it is written");
    }

    pub(crate) fn add_node(&self, id: u16) {
        self.append(&format!(
            "[[node]]\nid = {id}\naddress = '127.0.0.1:{}'\ndata = 'n{id}'\n",
            self.port + id - 1
        ));
    }

    /// The timeout is long, so that a busy machine leaves no outcome open.
    pub(crate) async fn client<A: Replication>(&self) -> Client<A> {
        Client::<A>::connect(self.config()).await.expect("it is valid").with_timeout(Duration::from_secs(60))
    }

    /// Starts the first nodes of the config in this process.
    pub(crate) async fn embed<A: Replication>(
        &self,
        count: u32,
    ) -> (Vec<RunningNode>, Vec<ReplicaHandle<<A::Node as Replica>::Machine>>) {
        let mut started = Vec::new();
        for id in 1..=count {
            let (node, handle) =
                EmbeddedNode::<A>::new(self.config(), id).start_with_handle().await.expect("it starts");
            started.push((node, handle.with_timeout(Duration::from_secs(60))));
        }
        started.into_iter().unzip()
    }

    pub(crate) fn operator(&self) -> synod_runtime::Client {
        synod_runtime::Client::new(&Config::read(&self.config()).expect("it is valid")).expect("it is made")
    }

    fn bank(&self, line: &str) -> Program {
        let mut program = Program::new(env!("CARGO_BIN_EXE_bank"));
        program.args(line.split(' ')).current_dir(&self.path);
        program
    }

    /// Starts a process, which is killed by SIGKILL when the result is dropped.
    pub(crate) fn start(&self, algorithm: &str, options: &str) -> Child {
        let mut node = self.bank(&format!("node {algorithm} --id {options}")).start();
        assert!(node.says("listens on"), "{}", node.log());
        node
    }

    /// Starts n1, n2 and n3 together, as a new cluster needs it.
    pub(crate) fn start_all(&self, algorithm: &str) -> [Child; 3] {
        let mut nodes = [1, 2, 3].map(|id| self.bank(&format!("node {algorithm} --id {id}")).start());
        for node in &mut nodes {
            assert!(node.says("listens on"), "{}", node.log());
        }
        nodes
    }

    /// Runs a subcommand that must succeed, and returns what it prints.
    pub(crate) fn prints(&self, line: &str) -> String {
        let output = self.bank(line).output();
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// Runs a subcommand that must fail, and returns its error.
    pub(crate) fn fails(&self, line: &str) -> String {
        let output = self.bank(line).output();
        assert!(!output.status.success(), "{line}: {output:?}");
        String::from_utf8_lossy(&output.stderr).into_owned()
    }

    /// Repeats a subcommand until it succeeds, as an operator does while a cluster starts.
    pub(crate) fn eventually_prints(&self, line: &str) -> String {
        let output = (0..3_000).map(|_| self.bank(line).output()).find(|output| output.status.success());
        output.map_or_else(|| self.prints(line), |it| String::from_utf8_lossy(&it.stdout).into_owned())
    }

    /// Returns the content of each file in a node's data folder.
    pub(crate) fn files(&self, id: u32) -> BTreeMap<PathBuf, Vec<u8>> {
        let entries = fs::read_dir(self.path.join(format!("n{id}"))).expect("it is there").flatten();
        entries.filter_map(|entry| Some((entry.path(), fs::read(entry.path()).ok()?))).collect()
    }
}
