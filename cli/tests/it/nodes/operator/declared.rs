//! Real nodes follow what their algorithm declares: its fixed settings, its readiness and its status.
//!
//! A fixed setting must be the same on all nodes and across restarts, and a free one may change.
use super::{Nodes, has, until};
use crate::{report, stdout, synod, write_file};

#[test]
#[ignore = "slow"]
fn each_algorithm_says_of_every_setting_whether_it_may_change() {
    for entry in synod_lab::ALGORITHMS {
        let config = (entry.real.node)((entry.run_defaults)().nodes);
        let declared = (entry.real.unbooted)(&config, None).settings();
        for name in config.as_object().expect("settings have names").keys() {
            assert!(declared.may_change(name).is_some(), "{} does not classify `{name}`", entry.name());
        }
        for name in declared.fixed().chain(declared.free()) {
            let pointer = format!("/{}", name.replace('.', "/"));
            assert!(config.pointer(&pointer).is_some(), "{} has no setting `{name}`", entry.name());
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_fixed_setting_must_be_that_of_the_data_folder_and_of_the_peers() {
    let mut nodes = Nodes::hasty("fixed", "abd", 3, "");
    nodes.start(&[1], "");
    nodes.configure(3, "read_quorum = 1\nwrite_quorum = 3");
    has(&nodes.is_refused(2, ""), "`read_quorum` must be the same on all nodes: n1 has 2, and n2 has 1");
    nodes.kill(&[1]);
    has(&nodes.is_refused(1, ""), "written with `read_quorum = 2`, and the config has `read_quorum = 1`");
    nodes.configure(3, "retry = \"1s..2s\"");
    nodes.start(&[1, 2], "");
    nodes.says(1, "n1 is ready");
    assert!(!nodes.running[&1].log().contains("has changed"));
}

#[test]
#[ignore = "slow"]
fn a_setting_that_all_nodes_share_changes_only_on_all() {
    let mut nodes = Nodes::new("same-on-all", "mapreduce", 2, "");
    nodes.start(&[1, 2], "");
    nodes.kill(&[2]);
    nodes.configure(2, "regions_survive = true");
    nodes.start(&[2], "");
    nodes.says(1, "`regions_survive` must be the same on all nodes: n1 has false, and n2 has true");
    nodes.says(2, "`regions_survive` must be the same on all nodes: n2 has true, and n1 has false");

    nodes.kill(&[1]);
    nodes.start(&[1], "");
    nodes.wait_until_ready(&[1, 2]);
}

#[test]
fn a_store_limit_without_a_store_is_refused() {
    let mut nodes = Nodes::new("no-store", "abd", 1, "");
    nodes.write_edited_config("cluster.toml", "name =", "store_limit = \"2KiB\"\nname =");
    has(&nodes.is_refused(1, ""), "`store_limit` would bound nothing");
}

#[test]
#[ignore = "slow"]
fn the_node_tells_a_refusal_from_a_failure_that_may_have_taken_effect() {
    let mut raft = Nodes::new("effect-raft", "raft", 1, "");
    raft.start(&[1], "");
    // With this config, the program lacks the algorithm's types.
    raft.write_edited_config("cluster.toml", "name =", "algorithm = \"theirs\"\nname =");
    raft.prints(r#"call {"put":{"key":1,"value":1}} --timeout 60s"#);
    has(&raft.fails(r#"call {"transfer_leadership":9} --timeout 60s"#, 2), "the call was refused");
    has(&raft.fails(r#"call {"put":{"key":1,"value":2,"if":0}} --timeout 60s"#, 2), "unknown field `if`");

    // The layers below the first are down.
    let mut rpc = Nodes::hasty("effect-rpc", "rpc", 3, "");
    rpc.start(&[1], "");
    has(&rpc.fails("call null --node 1 --timeout 60s", 3), "a try of it may have taken effect");

    let raft = synod_lab::ALGORITHMS.iter().find(|entry| entry.name() == "raft").expect("it is built in");
    assert!((raft.real.is_in_doubt)(r#"{"denied_by_raft":{"SessionExpired":{"up_to":9}}}"#));
}

impl Nodes {
    /// Waits until a line of the status about this node has these words.
    #[track_caller]
    pub(super) fn shows(&self, id: u16, words: &str) {
        let status = || stdout(&synod(&self.folder, "admin status"));
        until(status, || status().lines().any(|it| it.starts_with(&format!("n{id} ")) && it.contains(words)));
    }
}

#[test]
#[ignore = "slow"]
fn pbft_and_spanner_are_not_ready_without_a_quorum() {
    let mut pbft = Nodes::hasty("pbft-quorum", "pbft", 5, "");
    pbft.write_edited_config("cluster.toml", "name =", "algorithm = \"pbft\"\nname =");
    pbft.prints("certs");
    pbft.start(&[1, 2, 5], "");
    pbft.shows(5, "is not ready: it reaches 2 replicas, and needs 3");
    pbft.start(&[3], "");
    pbft.says(5, "n5 is ready");
    let status = report(&pbft.folder, "admin status");
    assert_eq!([&status["nodes"][4]["role"], &status["nodes"][4]["details"]["primary"]], ["gateway", "n1"]);
    drop(pbft);

    let mut spanner = Nodes::hasty("spanner-quorum", "spanner", 4, "replicas = 3");
    spanner.start(&[1, 4], "");
    spanner.shows(1, "is not ready: it reaches 1 members of its group, and needs 2");
    spanner.start(&[2], "");
    spanner.says(1, "n1 is ready");
    spanner.shows(4, "group 1; members n4");
}

#[test]
#[ignore = "slow"]
fn the_status_shows_shards_members_and_the_ring() {
    for (algorithm, count, settings, words) in [
        ("sharded", 3, "group_sizes = [1, 2]\nshards = 3", "group 1; members n2 n3; shards 0 1 2"),
        ("swim", 2, "", "members n1 n2"),
        ("chord", 3, "", "; predecessor n"),
    ] {
        let mut nodes = Nodes::new(&format!("shows-{algorithm}"), algorithm, count, settings);
        nodes.start(&Vec::from_iter(1..=count), "");
        nodes.shows(2, words);
    }
}

#[test]
#[ignore = "slow"]
fn a_spanner_node_with_a_wrong_clock_serves_nobody_and_spoils_nothing() {
    let mut nodes = Nodes::new("wrong-clock", "spanner", 3, "");
    nodes.write_edited_config("cluster.toml", "name =", "algorithm = \"spanner\"\nname =");
    std::fs::create_dir(nodes.path("n3")).expect("it is made");
    // Under `--tortured`, this marker file sets the node's clock one day ahead.
    write_file(&nodes.folder, "n3/wrong-clock", "");
    nodes.start(&[1, 2, 3], "--tortured");
    nodes.shows(3, "is not ready: its clock is more than");
    nodes.says(1, "the clock of n3 is 86400.0 s ahead");
    let write = |node| format!("call 2+={node} --node {node}");
    let refusal = nodes.fails(&format!("{} --timeout 2s", write(3)), 3);
    has(&refusal, "this node takes no calls, because its clock");
    nodes.kill(&[3]);
    nodes.start(&[3], "");
    nodes.prints(&format!("{} --timeout 60s", write(1)));
}

#[test]
#[ignore = "slow"]
fn the_master_of_a_chain_keeps_to_the_store_limit() {
    let mut nodes = Nodes::new("chain-limit", "chain", 3, super::SLOW_FAILURE_DETECTION);
    nodes.write_edited_config("cluster.toml", "name =", "store_limit = \"2KiB\"\nname =");
    nodes.start(&[1, 2, 3], "");
    nodes.put("a", &"v".repeat(1_500));
    let put = || crate::stderr(&synod(&nodes.folder, &format!("kv put a {} --node 3", "w".repeat(1_500))));
    until(put, || put().contains("could take it past 2048"));
}

#[test]
#[ignore = "slow"]
fn a_replicated_master_starts_with_a_store_limit() {
    let mut nodes = Nodes::new("master-limit", "chain-raft", 5, "");
    nodes.write_edited_config("cluster.toml", "name =", "store_limit = \"2KiB\"\nname =");
    nodes.start(&[1, 2, 3, 4, 5], "");
    nodes.put("a", "b");
}

/// The tail n3 does not reach the head n1, so neither can answer the calls that it has to pass on.
#[test]
#[ignore = "slow"]
fn the_ends_of_a_chain_are_not_ready_without_each_other() {
    let mut nodes = Nodes::new("ends", "chain", 4, "detection_interval = \"90s\"");
    nodes.route(3, 1, nodes.port + 4);
    nodes.start(&[1, 2, 3, 4], "");
    nodes.wait_until_ready(&[2, 4]);
    nodes.succeeds("kv put stock new --node 2");
    for id in [1, 3] {
        nodes.shows(id, "is not ready: it reaches 1 ends of the chain");
    }
}

#[test]
#[ignore = "slow"]
fn a_chain_refuses_another_least() {
    let mut nodes = Nodes::hasty("least", "chain", 3, "least = 1");
    nodes.start(&[3], "");
    nodes.kill(&[3]);
    nodes.configure(3, "least = 2");
    has(&nodes.is_refused(3, ""), "written with `least = 1`, and the config has `least = 2`");
}

#[test]
#[ignore = "slow"]
fn a_transaction_gets_no_coordinator_that_is_down() {
    let mut nodes = Nodes::hasty("bystander", "2pc", 3, "");
    nodes.start(&[1, 2], "");
    nodes.says(1, "n3 at");
    nodes.shows(1, "yes");
    for value in 0..6 {
        let append = synod_runtime::Operation::Call(format!(r#"[{{"append":{{"key":0,"value":{value}}}}}]"#));
        nodes.client().call(&append, super::TIMEOUT / 3).expect("n1 is the only participant");
    }
}
