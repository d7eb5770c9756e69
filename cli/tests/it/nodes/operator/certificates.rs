//! The scenarios of the [table](super::scenarios) with TLS: renewals, roles and revocation.
use std::fs;

use super::{Nodes, has, until};
use crate::{copy, read_file, synod, write_file};

impl Nodes {
    /// Restarts the cluster with TLS. `app.toml` is the config of a client, whose folder `app` has its own
    /// copies of the files.
    fn turn_tls_on(&mut self) {
        self.kill(&self.all());
        self.configure_with_timeout("3s", "1s..2s");
        self.write_edited_config("cluster.toml", "name =", "certs = \"certs\"\nname =");
        self.prints("certs");
        self.boot_all();

        self.write_edited_config("app.toml", "\"certs\"", "\"app\"");
        copy(&self.path("certs"), &self.path("app"));
        fs::remove_file(self.path("app/admin.key")).expect("it is there");
    }
}

/// A node has its renewed certificate and its old key when it first forwards a call.
pub(super) fn a_renewal_is_half_done(mut nodes: Nodes) {
    nodes.turn_tls_on();
    let follower = nodes.writer() % 3 + 1;
    nodes.prints("certs --config app.toml");
    let renewed = read_file(&nodes.folder, format!("app/n{follower}.pem"));
    write_file(&nodes.folder, format!("certs/n{follower}.pem"), renewed);
    nodes.says(follower, "goes on with the certificates that it has");

    // A chain passes a small value on by itself.
    nodes.prints(&format!("kv put stock {} --node {follower} --timeout 60s", "x".repeat(100_000)));
}

pub(super) fn a_client_is_no_operator_and_can_be_revoked(mut nodes: Nodes) {
    nodes.turn_tls_on();
    nodes.prints("kv put stock new --config app.toml --timeout 60s");
    let mut commands = vec!["admin snapshot 1", "admin backup nightly"];
    match nodes.algorithm {
        "raft" => commands.extend(["admin members remove 3", "call {\"transfer_leadership\":2}"]),
        "multipaxos" => commands.push("admin members remove 3"),
        _ => {}
    }
    for command in commands {
        let output = synod(&nodes.folder, &format!("{command} --config app.toml"));
        assert!(!output.status.success(), "{command}");
        has(&crate::stderr(&output), "needs an operator's certificate");
    }

    // A renewal that is half done at n1 does not hold the revocation up.
    write_file(&nodes.folder, "certs/n1.key", "");
    let revoked = read_file(&nodes.folder, "certs/client.pem") + &read_file(&nodes.folder, "certs/n3.pem");
    write_file(&nodes.folder, "certs/revoked.pem", revoked);
    for id in [1, 2] {
        nodes.says(id, "has read revoked.pem");
        let refusal = nodes.fails(&format!("kv get stock --node {id} --config app.toml --timeout 1s"), 10);
        has(&refusal, "the certificate is revoked");
    }
    let answers =
        || synod(&nodes.folder, "kv get stock --node 3 --config app.toml --timeout 1s").status.success();
    until(|| "n3 still takes part".into(), || !answers());
    nodes.put("stock", "newer");
}
