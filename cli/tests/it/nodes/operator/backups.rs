//! `synod admin backup` and `synod admin restore`.
//!
//! The last node of a chain is its master, which stores no keys.
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst},
    thread,
};

use insta::assert_snapshot;
use serde_json::{Value as Json, json};
use synod_runtime::{CallError, Client, Operation, Outcome};

use super::{Nodes, SLOW_FAILURE_DETECTION, TIMEOUT, has, until};
use crate::{copy, gunzipped, own};

/// Sends a JSON command to the key-value store, and returns its output. Multi-Paxos wraps both in an enum of
/// its own.
fn command(client: &mut Client, algorithm: &str, command: Json) -> Json {
    let is_wrapped = algorithm == "multipaxos";
    let request = if is_wrapped { json!({ "Command": command }) } else { command };
    // A call that has reached no node was not made, so another try cannot append twice.
    let mut tries = (0..30).map(|_| client.call(&Operation::Call(request.to_string()), TIMEOUT));
    let outcome = tries.find(|outcome| !matches!(outcome, Err(CallError::Unreachable(_))));
    let Some(Ok(Outcome::Json(json))) = outcome else { panic!("{request}: {outcome:?}") };
    let response: Json = serde_json::from_str(&json).expect("it is JSON");
    if is_wrapped { response["Output"].clone() } else { response }
}

fn named(name: &str, op: Json) -> Json {
    json!({ "named": { "name": name, "op": op } })
}

fn files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(folder).expect("it is there").flatten().map(|entry| entry.path());
    paths.map(|path| (path.clone(), fs::read(path).expect("it is a file"))).collect()
}

/// Takes a backup while a client writes one key after the other, and restores it to a cluster of another
/// size.
fn check(algorithm: &'static str, (old_count, new_count): (u16, u16), settings: &str) {
    let mut old = Nodes::new(&format!("backup-{algorithm}"), algorithm, old_count, settings);
    // These nodes have short segments, so their files change during the backup.
    old.start(&Vec::from_iter(1..=old_count), "--tortured");
    let key = |nth: usize| format!("key-{nth:06}");
    let value = |nth: usize| format!("{nth:9000}");
    let written = AtomicUsize::new(0);
    let is_over = AtomicBool::new(false);
    let mut writer = old.client();
    command(&mut writer, algorithm, json!({ "put": { "key": 7, "value": -1 } }));
    let (acknowledged, output) = thread::scope(|scope| {
        let writes = scope.spawn(|| {
            for nth in (0..900).take_while(|_| !is_over.load(SeqCst)) {
                command(&mut writer, algorithm, named(&key(nth), json!({ "append": value(nth) })));
                written.store(nth + 1, SeqCst);
            }
        });
        while written.load(SeqCst) < 20 && !writes.is_finished() {
            synod_tests_child::pause_between_polls();
        }
        let taken =
            (written.load(SeqCst), crate::synod(&old.folder, "admin backup all.backup --timeout 90s"));
        is_over.store(true, SeqCst);
        taken
    });
    assert!(output.status.success(), "{output:?}");
    old.kill(&Vec::from_iter(1..=old_count));

    let mut new = Nodes::new(&format!("restored-{algorithm}"), algorithm, new_count, settings);
    fs::rename(old.path("all.backup"), new.path("all.backup")).expect("it is there");
    new.prints("admin restore all.backup");
    new.start(&Vec::from_iter(1..=new_count), "");
    let client = &mut new.client();
    let names = command(client, algorithm, json!({ "list": { "prefix": "key-" } }))["page"]["names"].clone();
    let count = names.as_array().expect("a list").len();
    assert!(count >= acknowledged, "{count} of {acknowledged} keys");
    assert_eq!(names, json!(Vec::from_iter((0..count).map(key))), "the keys have no gap");
    for nth in [0, acknowledged - 1, count - 1] {
        assert_eq!(command(client, algorithm, named(&key(nth), json!("get")))["value"], value(nth));
    }
    command(client, algorithm, json!({ "append": { "key": 7, "text": "0" } }));
    assert_eq!(command(client, algorithm, json!({ "get": { "key": 7 } }))["value"], "-10");
}

#[test]
#[ignore = "slow"]
fn a_backup_of_raft_makes_a_larger_cluster() {
    check("raft", (2, 3), "");
}

#[test]
#[ignore = "slow"]
fn a_backup_of_multi_paxos_makes_a_smaller_cluster() {
    // On a busy machine, the usual timeout lets no leader stay for the length of a read.
    let settings = "election_timeout = \"1s..2s\"\nsnapshot_every = 16\nkept_behind_snapshot = 4";
    check("multipaxos", (3, 2), settings);
}

#[test]
#[ignore = "slow"]
fn a_backup_of_each_kind_of_chain_makes_another_chain() {
    check("chain", (4, 3), SLOW_FAILURE_DETECTION);
    check("craq", (3, 4), SLOW_FAILURE_DETECTION);
    check("chain-raft", (3, 2), "");
}

#[test]
#[ignore = "slow"]
fn the_last_folder_of_a_cluster_makes_a_new_one_that_takes_no_survivor_in() {
    let mut old = Nodes::new("majority", "raft", 3, "");
    old.start(&[1, 2, 3], "");
    old.put("colour", "blue");
    // Only a node that has the whole log can take over, so this makes sure that n3 has the write.
    old.call(&Operation::Transfer { to: 3 });
    [1, 2].into_iter().for_each(|id| old.wait_until_admitted(id));
    [1, 2].into_iter().for_each(|id| old.lose_folder(id));
    has(&old.is_refused(1, ""), "with `synod admin restore`");
    has(&old.fails("admin restore n3", 2), "this folder's node is running");
    old.write_edited_config("cluster.toml", "name =", "algorithm = \"raft\"\nname =");
    let refusal = old.fails("admin backup last.backup --timeout 100ms", 10);
    has(&refusal, "takes the data folder of a stopped node");
    old.kill(&[3]);
    has(&old.fails("admin restore n3", 2), "the folder of n1 may have acknowledged writes");
    has(&old.fails("admin restore n3 --allow-data-loss", 2), "the name of the old cluster");
    old.write_edited_config("same-folders.toml", "majority", "second");
    has(&old.fails("admin restore n3 --allow-data-loss --config same-folders.toml", 2), "n1 is not empty");

    let mut new = Nodes::new("second", "raft", 3, "");
    // The new cluster takes the old addresses, so that the surviving n3 can reach it.
    new.port = old.port;
    // Two nodes of three need each other for every call, and on a busy machine the usual timeout is too short
    // for that.
    new.configure(3, "election_timeout = \"1s..2s\"");
    let before = files(&old.path("n3"));
    for id in [1, 2] {
        new.prints(&format!("admin restore ../nodes-majority/n3 --allow-data-loss --id {id}"));
    }
    assert!(before == files(&old.path("n3")), "the source is not changed");
    new.start(&[1, 2], "");
    old.start(&[3], "");
    old.says(3, "this is n1 of the raft cluster second");
    new.assert_value("colour", "blue");
    old.kill(&[3]);
    new.start(&[3], "--replaced-disk 1");
    new.call(&Operation::Transfer { to: 3 });
    new.assert_value("colour", "blue");
}

#[test]
#[ignore = "slow"]
fn nodes_that_began_with_other_data_refuse_each_other() {
    let mut old = Nodes::new("two-backups", "raft", 1, "");
    old.start(&[1], "");
    for colour in ["blue", "green"] {
        old.put("colour", colour);
        old.prints(&format!("admin backup {colour} --timeout 90s"));
    }
    let mut new = Nodes::new("mixed", "raft", 3, "");
    new.prints("admin restore ../nodes-two-backups/blue --id 1");
    new.prints("admin restore ../nodes-two-backups/green --id 2");
    new.start(&[1], "");
    for (id, how) in [(2, "n2 was restored from data with the digest"), (3, "n3 began with an empty folder")]
    {
        // On a busy machine the node starts before it has the answer, and then logs the refusal.
        new.spawn(id, "");
        new.says(id, how);
        new.kill(&[id]);
    }
    new.kill(&[1]);
    new.configure(2, "members = [1, 2]");
    has(&new.is_refused(2, ""), "the first members differ");
    new.configure(3, "");
    new.edit("n1/meta", |meta| meta["restored"]["is_finished"] = false.into());
    has(&new.is_refused(1, ""), "did not finish");
}

#[test]
#[ignore = "slow"]
fn a_cluster_that_started_from_old_copies_does_not_replace_a_newer_backup() {
    let mut nodes = Nodes::new("newer-backup", "raft", 1, "");
    nodes.start(&[1], "");
    nodes.put("colour", "blue");
    nodes.kill(&[1]);
    copy(&nodes.path("n1"), &nodes.path("volume-1"));
    nodes.start(&[1], "");
    for colour in ["red", "green", "white"] {
        nodes.put("colour", colour);
    }
    nodes.prints("admin backup nightly --timeout 90s");
    let newer = fs::read(nodes.path("nightly")).expect("it is there");

    nodes.mount(1);
    nodes.start(&[1], "");
    has(&nodes.fails("admin backup nightly --timeout 90s", 2), "has writes that the cluster lacks");
    assert!(fs::read(nodes.path("nightly")).expect("it is there") == newer);
}

#[test]
#[ignore = "slow"]
fn a_bad_source_is_refused_and_a_failed_backup_leaves_the_last_one() {
    let mut nodes = Nodes::new("bad-backups", "raft", 1, "");
    nodes.write_edited_config("cluster.toml", "name =", "algorithm = \"raft\"\nname =");
    nodes.start(&[1], "");
    nodes.put("colour", "blue");
    nodes.prints("admin backup good --timeout 90s");
    has(&nodes.prints("admin restore good --check"), "keys: 1;");
    assert_snapshot!(&nodes.fails("admin backup cluster.toml", 2), @"error: cluster.toml exists, and is not a backup; name another file");
    nodes.write_edited_config("other.toml", "bad-backups", "theirs");
    let is_refused =
        || crate::synod(&nodes.folder, "admin backup good --config other.toml").status.code() == Some(2);
    until(|| "a stranger is not refused".into(), is_refused);
    nodes.write_edited_config("other.toml", "raft", "abd");
    assert_snapshot!(&nodes.fails("admin backup good --config other.toml", 2), @"error: a cluster of abd cannot be backed up or restored by this program. That needs the replicated key-value store, which it has for raft, multipaxos, chain, craq, chain-raft. A build with the feature `algorithms` has it for Multi-Paxos and chains too. For your own state machine, use your own program, with `synod::machine::main` as its `main`");

    let good = fs::read(nodes.path("good")).expect("it is there");
    // The next backup removes what a killed one has left.
    fs::create_dir(nodes.path("good.1.partial")).expect("it is made");
    let changed = |at: usize, byte: u8| [&good[..at], &[byte], &good[at + 1..]].concat();
    let mut errors = Vec::new();
    for bytes in [
        changed(good.len() - 40, 1),
        good[..good.len() - 1].to_vec(),
        good[..14].to_vec(),
        changed(13, b'3'),
        Vec::new(),
    ] {
        fs::write(nodes.path("bad"), bytes).expect("it is written");
        errors.push(nodes.fails("admin restore bad --check", 2));
    }
    assert_snapshot!(errors.join(""), @"
    error: bad: the backup is damaged or cut short; take another copy of it
    error: bad: the backup is damaged or cut short; take another copy of it
    error: bad: the backup is damaged or cut short; take another copy of it
    error: bad: the backup has format 3, and this program reads 1 and 2: use a later release
    error: bad: this is neither a file of `synod admin backup` nor a data folder
    ");
    assert_snapshot!(&nodes.fails("admin restore . --check", 2), @"error: .: it has no file `identity`; name the data folder of one node, such as n3");

    nodes.empty_log(1);
    has(&nodes.fails("admin backup good --timeout 90s", 10), "failed verification, and is discarded");
    assert!(fs::read(nodes.path("good")).expect("it is there") == good);
    let names = fs::read_dir(&nodes.folder).expect("it is there").flatten().map(|entry| entry.file_name());
    assert!(!format!("{:?}", Vec::from_iter(names)).contains("partial"));
}

#[test]
#[ignore = "slow"]
fn single_folders_of_the_first_release_are_restored_and_a_master_is_refused() {
    for algorithm in ["raft", "multipaxos"] {
        let mut new = Nodes::new(&format!("from-format-1-{algorithm}"), algorithm, 1, "");
        let folders = own("tests/data-folders").join(algorithm);
        copy(&folders.join("n1"), &new.path("old"));
        fs::copy(folders.join("keys.txt"), new.path("keys.txt")).expect("it is there");
        new.prints("admin restore old --allow-data-loss");
        new.start(&[1], "");
        let client = &mut new.client();
        for (key, value) in new.keys() {
            assert_eq!(command(client, algorithm, named(&key, json!("get")))["value"], value, "{key}");
        }
    }
    let mut new = Nodes::new("from-format-1-chain", "chain", 4, SLOW_FAILURE_DETECTION);
    copy(&own("tests/data-folders/chain"), &new.path("old"));
    has(&new.fails("admin restore old/n4 --allow-data-loss", 2), "it belongs to a master");
    // The first tail has lost its folder before its first start, so it must not answer before it has
    // rejoined.
    new.prints("admin restore old/n2 --allow-data-loss --id 1,2,4");
    new.start(&[1, 2], "");
    new.start(&[3], "--replaced-disk 1");
    new.start(&[4], "");
    new.assert_value("colour", "blue");
}

/// The cluster had leases and a fourth member, and its log has their addresses and disks.
#[test]
#[ignore = "slow"]
fn a_backup_and_a_folder_of_0_1_3_are_restored() {
    for source in ["raft.backup", "old/n1"] {
        let mut new = Nodes::new("from-0-1-3", "raft", 1, "");
        copy(&own("tests/data-folders/raft-08a6510"), &new.path("old"));
        fs::write(new.path("raft.backup"), gunzipped(&new.path("old/raft.backup.gz")))
            .expect("it is written");
        fs::copy(new.path("old/keys.txt"), new.path("keys.txt")).expect("it is there");

        new.prints(&format!("admin restore {source} --allow-data-loss"));
        new.start(&[1], "");
        assert_eq!(new.keys().len(), 30);
        let client = &mut new.client();
        for (key, value) in new.keys() {
            assert_eq!(command(client, "raft", named(&key, json!("get")))["value"], value, "{source}: {key}");
        }
    }
}
