//! `synod kv` and `synod call` against real nodes.
//!
//! The exit codes are 1 for a negative answer, 2 for a refusal, 3 for an unknown outcome and 10 if no node is
//! reached.
use std::time::Instant;

use insta::assert_snapshot;
use synod_runtime::{CallError, Client, Config, Operation};

use super::{Cluster, TIMEOUT};
use crate::{copy, exits, own, stderr, stderr_of, stdout, synod};

impl Cluster {
    /// Runs the line until it ends with this code, and returns all that it prints.
    /// Any other code that is not in `retried_codes` fails the test.
    fn until(&self, line: &str, code: i32, retried_codes: &[i32]) -> String {
        let began = Instant::now();
        loop {
            let output = synod(&self.folder, line);
            if output.status.code() == Some(code) {
                return stdout(&output) + &stderr(&output);
            }
            let is_retried = output.status.code().is_some_and(|code| retried_codes.contains(&code));
            assert!(is_retried && began.elapsed() < TIMEOUT, "{line}: {output:?}");
        }
    }

    /// Sends a command to node `id`, asserts the exit code, and returns the output. It retries if the node is
    /// not reached, which is safe because the call was not made.
    fn at(&self, id: u16, line: &str, code: i32) -> String {
        self.until(&format!("{line} --node {id} --timeout 60s"), code, &[10])
    }

    /// Each of these nodes takes each kind of call, so at least one of them must pass it on.
    fn serves_the_store_at(&self, nodes: &[u16]) {
        for id in nodes {
            let prints = |line: &str| self.at(*id, &format!("kv {line}"), 0);
            for line in
                ["put é/1 a", "append é/1 b", "cas é/1 ab c", "cas é/2 --absent d", "put 10 e", "put 9 f"]
            {
                assert_eq!(prints(line), "OK\n", "{line}");
            }
            insta::allow_duplicates! {
                assert_snapshot!(self.at(*id, "kv cas é/2 --absent x", 1), @"not set: the key holds a value");
            }
            assert_eq!(prints("get é/1"), "c\n");
            assert_eq!(prints("put 9 a\u{1}\u{1b}]b") + &prints("get 9"), "OK\na\u{1}\u{1b}]b\n");
            assert_eq!(prints("list"), "10\n9\né/1\né/2\n");
            assert_eq!(prints("put \u{1b}x y") + &prints("list \u{1b}"), "OK\n\"\\u001bx\"\n");
            assert_eq!(prints("delete é/2") + &prints("delete \u{1b}x"), "OK\nOK\n");
            assert_eq!(prints("list é --json"), "\"é/1\"\n");
        }
    }
}

#[test]
#[ignore = "slow"]
fn any_node_of_raft_serves_the_store_over_tls() {
    let cluster = Cluster::new("store-raft", 3);
    cluster.edit(|text| format!("certs = \"certs\"\n{text}[settings]\nelection_timeout = \"500ms..1s\"\n"));
    exits(&cluster.folder, "certs", 0);
    let first = cluster.start("--id 1");
    assert!(cluster.until("admin status", 1, &[10]).contains("no node leads"));
    cluster.refuses("kv get a --node 2 --timeout 200ms", 10, "no node is reachable");
    let _nodes = [first, cluster.start("--id 2"), cluster.start("--id 3")];
    cluster.serves_the_store_at(&[1, 2]);
    for id in [2, 3] {
        assert_eq!(cluster.at(id, r#"call {"get":{"key":10}}"#, 0), "{\"value\":\"e\"}\n");
    }
    cluster.until("admin status", 0, &[1, 10]);
    assert_snapshot!(stderr_of(&cluster.folder, "kv get a --node 4", 2), @"error: the config has no node 4: its ids are 1 to 3");
    cluster.refuses("kv cas a b", 2, "--absent");
}

#[cfg(feature = "algorithms")]
#[test]
#[ignore = "slow"]
fn multi_paxos_and_chains_serve_the_store() {
    let calm = "[settings]\ndetection_interval = \"2s\"";
    for (algorithm, settings) in [("multipaxos", ""), ("craq", calm)] {
        let cluster = Cluster { algorithm, ..Cluster::new(&format!("store-{algorithm}"), 3) };
        cluster.edit(|text| text + settings);
        let _nodes = [1, 2, 3].map(|id| cluster.start(&format!("--id {id}")));
        cluster.serves_the_store_at(&[1, 2]);
    }
}

#[test]
#[ignore = "slow"]
fn a_listing_goes_over_pages_and_what_is_too_long_is_refused() {
    let cluster = Cluster::new("store-limits", 1);
    let node = cluster.start("--id 1");
    let config = Config::read(&cluster.folder.join("cluster.toml")).expect("it is a config");
    let mut client = Client::new(&config).expect("a client");
    let mut append = |key: &str, length| {
        client.call(&Operation::Append { key: key.into(), value: "v".repeat(length) }, TIMEOUT)
    };
    let keys = ["a", "b", "c", "d", "e"].map(|letter| letter.repeat(40_000));
    for key in &keys {
        append(key, 1).expect("it fits");
    }
    for _ in 0..4 {
        append("long", 1_000_000).expect("it fits");
    }
    let reasons = [1, 2 << 20].map(|length| match append("long", length) {
        Err(CallError::Refused(why)) => why,
        other => panic!("{other:?}"),
    });
    assert_snapshot!(reasons.join("\n"), @"
    the value would grow past 4000000 bytes; go on under another key
    the request is too long: found 2097180 bytes, the limit is: 1048576 bytes
    ");
    cluster.prints("kv delete long");
    cluster.prints("admin snapshot 1");
    drop(node);
    let _node = cluster.start("--id 1");
    assert!(cluster.prints("kv list").lines().eq(&keys));
}

/// The first release did not store the names of keys, which `kv list` needs. The folders are of that release,
/// and n1 and n2 need not wait for n3, which they last saw with it.
#[test]
#[ignore = "slow"]
fn a_key_of_the_first_release_is_listed_after_its_next_write() {
    let cluster = Cluster::new("store-upgrade", 3);
    cluster.edit(|text| text.replace("\"test\"", "\"compat-raft\""));
    for node in ["n1", "n2", "n3"] {
        copy(&own("tests/data-folders/raft").join(node), &cluster.folder.join(node));
    }
    let _upgraded = [1, 2].map(|id| cluster.start(&format!("--id {id}")));
    cluster.prints("kv put during a");
    cluster.prints("kv cas lock --absent me");

    let _last = cluster.start("--id 3");
    for id in 1..=3 {
        cluster.until(&format!("kv list --node {id}"), 0, &[2, 3, 10]);
    }
    let list = || {
        let output = synod(&cluster.folder, "kv list key- --timeout 60s");
        let unnamed = stderr(&output).split([' ', '.']).find_map(|word| word.parse::<u64>().ok());
        (stdout(&output), unnamed.expect("the old keys have no names"))
    };
    let (listed, unnamed) = list();
    assert_eq!(listed, "");
    cluster.prints("kv append key-1 b");
    assert_eq!(list(), ("key-1\n".to_owned(), unnamed - 1));
    assert_eq!(cluster.prints("kv list during"), "during\n");
    assert_eq!(cluster.prints("kv get during"), "a\n");
}
