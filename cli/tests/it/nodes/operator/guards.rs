//! The scenarios of the [table](super::scenarios) in which a command or a status must tell the truth.
use std::fs;

use serde_json::Value as Json;
use synod_runtime::{Operation, free_ports};

use super::{Nodes, has, until};
use crate::{copy, program, read_file, stderr, stdout, synod};

impl Nodes {
    pub(super) fn status_of(&self, id: u16) -> Json {
        let status = stdout(&synod(&self.folder, "admin status --json"));
        serde_json::from_str::<Json>(&status).expect("it is JSON")["nodes"][usize::from(id - 1)].take()
    }
}

pub(super) fn deleted_values_are_erased(nodes: Nodes) {
    const CARD: &str = "4000-1234-5678";
    let has_card = |folder: &str| {
        let files = fs::read_dir(nodes.path(folder)).into_iter().flatten().flatten();
        let mut contents = files.filter_map(|file| fs::read(file.path()).ok());
        contents.any(|bytes| String::from_utf8_lossy(&bytes).contains(CARD))
    };
    let is_on_disk = |id: u16| has_card(&format!("n{id}"));
    nodes.put("card", CARD);
    nodes.put("stock", CARD);
    until(|| "a node lacks the value".into(), || (1..=3).all(is_on_disk));

    nodes.call(&Operation::Delete { key: "card".into() });
    nodes.put("stock", "new");
    // The command may be killed at any moment, so none of its files may ever have the value.
    let mut command = program(&nodes.folder, "admin backup nightly --timeout 60s").start();
    while !command.has_ended() {
        for entry in fs::read_dir(&nodes.folder).expect("it is there").flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            assert!(!name.starts_with("nightly") || !has_card(&name), "{name}");
        }
    }
    assert!(command.output().status.success());
    let backup = fs::read(nodes.path("nightly")).expect("it is there");
    assert!(!String::from_utf8_lossy(&backup).contains(CARD));

    for id in 1..=3 {
        // A follower may not know yet that the deletion is committed.
        let is_erased =
            || synod(&nodes.folder, &format!("admin snapshot {id}")).status.success() && !is_on_disk(id);
        until(|| format!("n{id} keeps the value"), is_erased);
    }
}

/// n2 is rolled back by some writes, and then runs alone, which may lengthen its log.
pub(super) fn an_old_copy_is_refused_at_every_boot(mut nodes: Nodes) {
    let records_of_n2 = |nodes: &Nodes| nodes.status_of(2)["records"].as_u64();
    copy(&nodes.path("n2"), &nodes.path("volume-2"));
    let copied = records_of_n2(&nodes);

    // A peer writes down how long the log of n2 is when it shuts down.
    until(
        || "n1 does not learn how long the log of n2 is".into(),
        || {
            nodes.put("stock", "new");
            nodes.terminate(1);
            nodes.ends(1, 0);
            nodes.spawn_apart(&[1], "");
            nodes.wait_until_ready(&[1]);
            nodes.file("n1/peers")["2"]["records"].as_u64() > copied
        },
    );
    nodes.kill(&nodes.all());
    let known = nodes.file("n1/peers")["2"]["records"].as_u64();

    nodes.mount(2);
    nodes.spawn_apart(&[2], "");
    nodes.says(2, "listens on");
    if nodes.algorithm == "multipaxos" {
        until(|| "n2 begins no ballots".into(), || records_of_n2(&nodes) > known);
    }
    nodes.kill(&[2]);

    nodes.spawn_apart(&[1], "");
    nodes.says(1, "listens on");
    nodes.spawn_apart(&[2], "");
    has(&nodes.ends(2, 2), "another or a newer data folder");
}

/// n3 reaches neither n1 nor n2, while they reach it. It still reaches the master of a chain.
pub(super) fn a_link_works_one_way(mut nodes: Nodes) {
    let closed_port = nodes.port + 4;
    nodes.route(3, 1, closed_port);
    nodes.route(3, 2, closed_port);
    nodes.kill(&[3]);
    nodes.spawn_apart(&[3], "");

    if nodes.is_chain() {
        // The master may have excluded n3 during its restart. Then the chain works without it.
        let status = || synod(&nodes.folder, "admin status");
        let is_stopped = || stderr(&status()).contains("the cluster is unavailable");
        let is_written = || synod(&nodes.folder, "kv put stock new --timeout 500ms").status.success();
        until(|| stdout(&status()), || is_stopped() || is_written());
        assert_eq!(nodes.status_of(3)["ready"], false);
        return;
    }

    nodes.shows(3, "is not ready");
    nodes.wait_until_ready(&[1, 2]);
    let slip = || stderr(&synod(&nodes.folder, "admin members 1,3"));
    until(slip, || slip().contains("no live majority in which all reach each other: n3 does not reach n"));
    nodes.put("stock", "new");
}

/// The node that leads restarts while all others are down.
pub(super) fn a_restarted_leader_does_not_claim_its_term(mut nodes: Nodes) {
    if nodes.is_chain() {
        has(nodes.status_of(4)["role"].as_str().expect("it has a role"), "master");
    }
    let leads = |id: &u16| nodes.status_of(*id)["leads"] == true;
    let leader = super::eventually("a node leads", || (1..=3).find(leads));

    nodes.kill(&nodes.all());
    nodes.spawn_apart(&[leader], "");
    nodes.shows(leader, "is not ready");
    let status = nodes.status_of(leader);
    assert_eq!(status["leads"], false, "{status}");
    assert!(!["leader", "head"].iter().any(|role| status["role"] == *role), "{status}");
}

/// `synod cluster` is given other ports in the folder of a cluster that runs.
pub(super) fn a_refused_start_changes_no_file(nodes: Nodes) {
    let config = read_file(&nodes.folder, "cluster.toml");
    let port = free_ports(104).expect("there are ports");
    let line = format!("cluster {} --dir . --port {port} --for 1s", nodes.algorithm);
    has(&stderr(&program(&nodes.folder, &line).output()), "a cluster seems to run already");

    assert_eq!(read_file(&nodes.folder, "cluster.toml"), config);
    nodes.assert_value("stock", "old");
}
