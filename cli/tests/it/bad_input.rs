//! Bad input: a clear message, exit code 2 or 10, and nothing half-written.
use std::{
    fs::{self, File},
    io::BufReader,
    net::TcpListener,
    path::Path,
};

use insta::assert_snapshot;
use serde_json::Value;
use synod_lab::{
    chain::Chain,
    conform::{
        Conforms,
        recorded::{Recorded, RecordedError, read},
    },
    multi_paxos::MultiPaxos,
};

use crate::{
    SHORT, exits, fails, folder, json_of, names_in, stderr, stdout, synod, usage_error, usage_errors,
    write_file,
};

#[test]
#[ignore = "slow"]
fn flags_that_make_no_sense_are_refused() {
    let dir = folder("flags");
    let lines = [
        "run raft --nodes 0",
        "run raft --nodes five",
        "run 2pc --nodes 0",
        "run 3pc --nodes 0",
        "run paxos-commit --nodes 0",
        "run paxos-commit --nodes 4294967296",
        "sweep 2pc --nodes 0 --seeds 1",
        "check 2pc --nodes 0",
        "check 3pc --nodes 0",
        "check paxos-commit --nodes 0",
        // `chain-raft` defines no model-checking scopes, so `check` does not offer it.
        "check chain-raft",
        "run paxos --nodes 0",
        "run multipaxos --nodes 0",
        "run chain --nodes 0",
        "run craq --nodes 1001",
        "run chain-raft --nodes 1",
        "run chain-raft --set nodes=1",
        "run multipaxos --set nodes=0",
        "run multipaxos --set node.window=0",
        "run multipaxos --set node.window=-1",
        "run multipaxos --set node.windows=1",
        "run multipaxos --set node.quorums.phase_1=1",
        "run multipaxos --set node.members=[1,2,3]",
        "run paxos --set node.quorums.phase_2=2",
        "run paxos --set node.members=[1,2,3,4,4]",
        "run raft --set node.members=[]",
        "run raft --set node.max_appends_in_flight=0",
        "run raft --set node.heartbeat_interval=soon",
        "run raft --set node.election_timeout=2s",
        "run chain --set node.servers=[]",
        "run chain --set node.servers=[1,2,1]",
        "run craq --set node.least=5",
        "run chain --set node.master=9",
        "run chain-raft --set node.chain.least=0",
        "sweep multipaxos --set node.window=0",
        "sweep crdt --set node.replication=gossip",
        "run crdt --set node.type=tag",
        "run crdt --set node.kind=tags",
        "run raft --faults crash,earthquake",
        "run raft --clients 0",
        "run raft --ops 0",
        "run raft --sim-time soon",
        "run raft --sim-time 0s",
        "run raft --seed -1",
        "run raftt",
        "run",
        "rnu raft",
        "run raft --otlp ::::",
        "run raft --scenario nowhere.toml",
        "run raft --scenario x.toml --swarm",
        "run raft --swarm --scenario s.toml",
    ];
    assert_snapshot!(usage_errors(&dir, &lines), @r#"
    $ run raft --nodes 0
    error: invalid value '0' for '--nodes <N>': 0 is not in 1..=1000
    $ run raft --nodes five
    error: invalid value 'five' for '--nodes <N>': write a whole number from 1 to 1000
    $ run 2pc --nodes 0
    error: invalid value '0' for '--nodes <N>': 0 is not in 1..=1000
    $ run 3pc --nodes 0
    error: invalid value '0' for '--nodes <N>': 0 is not in 1..=1000
    $ run paxos-commit --nodes 0
    error: invalid value '0' for '--nodes <N>': 0 is not in 1..=1000
    $ run paxos-commit --nodes 4294967296
    error: invalid value '4294967296' for '--nodes <N>': 4294967296 is not in 1..=1000
    $ sweep 2pc --nodes 0 --seeds 1
    error: unexpected argument '--nodes' found
    $ check 2pc --nodes 0
    error: invalid value '0' for '--nodes <N>': 0 is not in 1..=9
    $ check 3pc --nodes 0
    error: invalid value '0' for '--nodes <N>': 0 is not in 1..=9
    $ check paxos-commit --nodes 0
    error: invalid value '0' for '--nodes <N>': 0 is not in 1..=9
    $ check chain-raft
    error: invalid value 'chain-raft' for '<ALGORITHM>'
      [possible values: raft, paxos, multipaxos, 2pc, 3pc, paxos-commit, chain, craq, broadcast, crdt, mapreduce, abd, dynamo, snapshot, stream, rumour, swim, chord, sharded, spanner, saga, bracha, pbft, supervisor, rpc, basic-raft]
      tip: a similar value exists: 'chain'
    $ run paxos --nodes 0
    error: invalid value '0' for '--nodes <N>': 0 is not in 1..=1000
    $ run multipaxos --nodes 0
    error: invalid value '0' for '--nodes <N>': 0 is not in 1..=1000
    $ run chain --nodes 0
    error: invalid value '0' for '--nodes <N>': 0 is not in 1..=1000
    $ run craq --nodes 1001
    error: invalid value '1001' for '--nodes <N>': 1001 is not in 1..=1000
    $ run chain-raft --nodes 1
    error: nodes=1: chain-raft needs 2 nodes at least
    $ run chain-raft --set nodes=1
    error: nodes=1: chain-raft needs 2 nodes at least
    $ run multipaxos --set nodes=0
    error: nodes=0: multipaxos needs 1 nodes at least
    $ run multipaxos --set node.window=0
    error: --set node.window=0: window, max_slots_per_message and max_runs_in_flight must be at least 1
    $ run multipaxos --set node.window=-1
    error: --set node.window=-1: invalid value: write a number, such as 1024; invalid value: integer `-1`, expected usize
    $ run multipaxos --set node.windows=1
    error: --set node.windows=1: a node has no setting "windows" there; there are election_timeout, heartbeat_interval, kept_behind_snapshot, lease, max_runs_in_flight, max_slots_per_message, members, quorums, snapshot_every, spares, window
    $ run multipaxos --set node.quorums.phase_1=1
    error: --set node.quorums.phase_1=1: a phase-1 quorum of 1 and a phase-2 quorum of 3 among 5 need not share a member, and then two values could be chosen: their sizes must add up to more than 5
    $ run multipaxos --set node.members=[1,2,3]
    error: --set node.members=[1,2,3]: n4 is one of 5 nodes but is missing from this configuration
    $ run paxos --set node.quorums.phase_2=2
    error: --set node.quorums.phase_2=2: a phase-1 quorum of 3 and a phase-2 quorum of 2 among 5 need not share a member, and then two values could be chosen: their sizes must add up to more than 5
    $ run paxos --set node.members=[1,2,3,4,4]
    error: --set node.members=[1,2,3,4,4]: a member is listed twice: each has one vote
    $ run raft --set node.members=[]
    error: --set node.members=[]: a cluster needs at least one member
    $ run raft --set node.max_appends_in_flight=0
    error: --set node.max_appends_in_flight=0: max_entries_per_append and max_appends_in_flight must be at least 1
    $ run raft --set node.heartbeat_interval=soon
    error: --set node.heartbeat_interval=soon: invalid value: write a time, such as 50ms
    $ run raft --set node.election_timeout=2s
    error: --set node.election_timeout=2s: invalid value: write a range of times, such as 150ms..300ms
    $ run chain --set node.servers=[]
    error: --set node.servers=[]: a chain needs at least one server
    $ run chain --set node.servers=[1,2,1]
    error: --set node.servers=[1,2,1]: a server is listed twice: each has one place in the chain
    $ run craq --set node.least=5
    error: --set node.least=5: least must be at least 1, and at most the number of servers, or no chain is long enough to answer
    $ run chain --set node.master=9
    error: --set node.master=9: n5 is one of 5 nodes but is missing from this configuration
    $ run chain-raft --set node.chain.least=0
    error: --set node.chain.least=0: least must be at least 1, and at most the number of servers, or no chain is long enough to answer
    $ sweep multipaxos --set node.window=0
    sweeping multipaxos seeds 0..1000
    error: --set node.window=0: window, max_slots_per_message and max_runs_in_flight must be at least 1
    $ sweep crdt --set node.replication=gossip
    sweeping crdt seeds 0..1000
    error: --set node.replication=gossip: invalid value: unknown variant `gossip`, expected one of `state`, `delta`, `op`
    $ run crdt --set node.type=tag
    error: load.type cannot be "tag"; write votes, tags, title, text or folders
    $ run crdt --set node.kind=tags
    error: --set node.kind=tags: a node has no setting "kind" there; there are exchange_interval, members, most_kept, replication
    $ run raft --faults crash,earthquake
    error: invalid value 'crash,earthquake' for '--faults <LIST>': there is no fault class "earthquake"; there are loss, duplication, delay, partition, one-way, crash, disk, clock, torn, failed-sync, full-disk, bit-rot, latent-error, misdirection, crash-loop, pause, slow-node, clock-jump, clock-strobe, bandwidth, clog, filter, flapping, wipe, disconnect, power-failure, old-disk
    $ run raft --clients 0
    error: invalid value '0' for '--clients <N>': 0 is not in 1..=10000
    $ run raft --ops 0
    error: invalid value '0' for '--ops <N>': 0 is not in 1..=10000000
    $ run raft --sim-time soon
    error: invalid value 'soon' for '--sim-time <D>': expected number at 0; write 60s, 5m or 1500ms
    $ run raft --sim-time 0s
    error: invalid value '0s' for '--sim-time <D>': it must be between a millisecond and a week of virtual time
    $ run raft --seed -1
    error: invalid value '-1' for '--seed <N>': a seed is a whole number from 0 on
    $ run raftt
    error: invalid value 'raftt' for '<ALGORITHM>'
      [possible values: raft, paxos, multipaxos, 2pc, 3pc, paxos-commit, chain, craq, chain-raft, broadcast, crdt, mapreduce, abd, dynamo, snapshot, stream, rumour, swim, chord, sharded, spanner, saga, bracha, pbft, supervisor, rpc, basic-raft]
      tip: a similar value exists: 'raft'
    $ run
    error: which algorithm? `synod run raft`, or another: raft, paxos, multipaxos, 2pc, 3pc, paxos-commit, chain, craq, chain-raft, broadcast, crdt, mapreduce, abd, dynamo, snapshot, stream, rumour, swim, chord, sharded, spanner, saga, bracha, pbft, supervisor, rpc, basic-raft
    $ rnu raft
    error: unrecognized subcommand 'rnu'
    $ run raft --otlp ::::
    error: --otlp: "::::" is not an OTLP endpoint: invalid authority; expected one like http://127.0.0.1:4317
    $ run raft --scenario nowhere.toml
    error: --scenario nowhere.toml: there is no such file
    $ run raft --scenario x.toml --swarm
    error: the argument '--scenario <FILE>' cannot be used with '--swarm'
    $ run raft --swarm --scenario s.toml
    error: the argument '--swarm' cannot be used with '--scenario <FILE>'
    "#);
    assert_eq!(fs::read_dir(&dir).expect("a folder").count(), 0, "nothing was written");
}

#[test]
fn a_scenario_that_makes_no_sense_is_refused_with_its_line() {
    let dir = folder("scenario-nonsense");
    let rule =
        "[[rule]]\nwhen = \"leader_is_tired\"\npause = \"1s\"\npick = [{ do = \"crash\", lasts = \"1s\" }]\n";
    let mut messages = Vec::new();
    for text in [
        rule.to_owned(),
        rule.replace("leader_is_tired", "two_servers_lead").replace("crash", "explode"),
        "[[rule]\n".into(),
    ] {
        write_file(&dir, "bad.toml", text);
        messages.push(usage_error(&dir, "run raft --scenario bad.toml"));
    }
    assert_snapshot!(messages.concat(), @r#"
    error: --scenario bad.toml, line 2: there is no predicate "leader_is_tired"; valid names: leader_has_uncommitted_entries, candidate_stands, two_servers_lead, server_lags_behind, leader_is_in_joint_consensus
    error: --scenario bad.toml, line 4: there is no injectable fault "explode"; valid names: partition, one-way, crash, disk, failed-sync, full-disk, bit-rot, latent-error, misdirection, crash-loop, pause, slow-node, clock-jump, clock-strobe, clog, filter, flapping, wipe, disconnect
    error: --scenario bad.toml, line 1: unclosed array table, expected `]`
    "#);
}

#[test]
#[ignore = "slow"]
fn an_even_cluster_is_warned_about() {
    let output = exits(&folder("even"), "run raft --nodes 4 --seed 1 --ops 30 --sim-time 1s", 0);
    assert!(stderr(&output).starts_with("warning: --nodes 4"), "{}", stderr(&output));
}

#[test]
fn a_folder_that_cannot_be_written_to_is_named_before_the_run() {
    let dir = folder("unwritable");
    write_file(&dir, "file", "in the way");
    let output = exits(&dir, &format!("{SHORT} --out file/inside"), 10);
    crate::has(&stderr(&output), "error: --out file/inside: the folder cannot be written to; name another: ");
    assert!(output.stdout.is_empty(), "{}", stdout(&output));
    assert_eq!(fs::read_dir(&dir).expect("a folder").count(), 1);
}

/// A failure to write the last file removes the earlier ones.
#[test]
#[ignore = "slow"]
fn nothing_half_written_stays() {
    let dir = folder("halfway");
    // A folder occupies the temporary name of the last file, so that file cannot be created.
    fs::create_dir_all(dir.join("o/trace.jaeger.json.partial")).expect("a folder can be made");
    fails(&dir, &format!("{SHORT} --out o"), 10, "trace.jaeger.json");
    assert_eq!(names_in(&dir.join("o")), ["trace.jaeger.json.partial"], "only what had been there");
}

#[test]
#[ignore = "slow"]
fn an_endpoint_that_does_not_answer_spoils_no_run() {
    // The listener is dropped at once, which leaves a port that nobody listens on.
    let port = TcpListener::bind("127.0.0.1:0").and_then(|it| it.local_addr()).expect("a free port").port();
    let dir = folder("deaf");
    let output = exits(&dir, &format!("{SHORT} --json --out o --otlp http://127.0.0.1:{port}"), 10);
    let error = stderr(&output).replace(&port.to_string(), "[port]");
    // The number of the error depends on the system.
    assert_snapshot!(crate::without_numbers(&error), @"error: --otlp: nothing accepts OTLP over gRPC at http://127.0.0.1:[port]/: Connection refused (os error #); is Jaeger up, and is this its gRPC port (# by default)?");
    let document = json_of(&output);
    assert_eq!(document["verdict"], "holds");
    assert!(document["exported"]["error"].is_string());
    assert_eq!(fs::read_dir(dir.join("o")).expect("a folder").count(), 4);
}

/// Reads a trace as `synod conform` does.
fn recorded<A: Conforms>(trace: &Path) -> Result<Recorded, RecordedError> {
    read::<A>(&mut BufReader::new(File::open(trace).expect("the trace is there")), None)
}

/// The trace of a run whose acceptors change has all that trace validation needs, including the
/// reconfigurations.
#[test]
#[ignore = "slow"]
fn a_run_in_which_acceptors_change_is_followed() {
    let folder = folder("churn");
    let line = "run multipaxos --seed 3 --ops 200 --sim-time 10s --faults none --set load.churn=5 --out .";
    exits(&folder, line, 0);
    let trace = folder.join("trace.jsonl");
    let read = recorded::<MultiPaxos>(&trace).expect("it can be followed");
    let reconfigures =
        |(_, action): &&(u64, Value)| action["reconfigured"].as_array().is_some_and(|it| !it.is_empty());
    assert!(read.actions.iter().filter(reconfigures).count() >= 5, "its acceptors change");
}

/// A chain of one server works, both as its own master and with a separate master.
#[test]
#[ignore = "slow"]
fn the_smallest_clusters_run() {
    let folder = folder("smallest");
    for algorithm in ["paxos", "multipaxos", "chain", "craq", "raft"] {
        let line = format!("run {algorithm} --nodes 1 --seed 1 --ops 20 --sim-time 2s --faults none");
        exits(&folder, &line, 0);
    }
    for algorithm in ["chain", "craq", "chain-raft"] {
        exits(&folder, &format!("run {algorithm} --nodes 2 --seed 1 --ops 40 --sim-time 2s"), 0);
    }
}

/// A run with changed settings is validated with those settings, and not with the defaults.
#[test]
#[ignore = "slow"]
fn a_recorded_run_knows_its_configuration() {
    let folder = folder("knobs");
    let default = "--seed 3 --ops 60 --sim-time 5s --faults none --out .";
    let trace = folder.join("trace.jsonl");
    let flexible = "--nodes 4 --set node.quorums.phase_2=2 --set node.window=8 --set node.snapshot_every=5";
    exits(&folder, &format!("run multipaxos {flexible} {default}"), 0);
    let read = recorded::<MultiPaxos>(&trace).expect("it can be followed");
    let constant =
        |name: &str| read.constants.iter().find(|(of, _)| *of == name).map(|(_, value)| value.clone());
    assert_eq!((constant("Phase1"), constant("Phase2")), (Some(3.into()), Some(2.into())));
    // Two of its servers are spares.
    let spares = "--set node.members=[1,2,3] --set node.spares=[4,5]";
    // The three nodes that the simulator heals in the end need not include a quorum of members, so liveness
    // may be violated.
    assert!(matches!(
        synod(&folder, &format!("run multipaxos {spares} {default}")).status.code(),
        Some(0 | 1)
    ));
    let read = recorded::<MultiPaxos>(&trace).expect("it can be followed");
    let members = ("Members", serde_json::json!(["n1", "n2", "n3"]));
    assert!(read.constants.contains(&members), "{:?}", read.constants);
    // A cluster of another size than --nodes says.
    exits(&folder, &format!("run multipaxos --set nodes=3 {default}"), 0);
    assert_eq!(recorded::<MultiPaxos>(&trace).expect("it can be followed").nodes, 3);
    exits(&folder, &format!("run chain --set node.least=1 {default}"), 0);
    let chain = recorded::<Chain>(&trace).expect("it can be followed");
    assert!(chain.constants.contains(&("Shortest", 1.into())), "{:?}", chain.constants);
    // A setting that the trace spec does not support is reported, whatever the run did.
    let mut messages = Vec::new();
    for line in ["run chain --set node.reads=apportioned", "run chain --nodes 12"] {
        exits(&folder, &format!("{line} {default}"), 0);
        let error = recorded::<Chain>(&trace).expect_err(line).to_string();
        messages.push(error.to_owned());
    }
    assert_snapshot!(messages.join("\n"), @"
    reads are answered elsewhere than at the tail, which the trace spec of chain does not model, so this run cannot be validated
    its chain has more than eight servers, which the trace spec of chain does not model, so this run cannot be validated
    ");
    // A trace without the configuration of its nodes cannot be validated.
    let text = fs::read_to_string(&trace).expect("a trace");
    let (header, steps) = text.split_once('\n').expect("a header");
    let mut header: Value = serde_json::from_str(header).expect("JSON");
    header.as_object_mut().expect("an object").remove("node_config");
    fs::write(&trace, format!("{header}\n{steps}")).expect("it can be written");
    let error = recorded::<Chain>(&trace).expect_err("it does not say it").to_string();
    assert_snapshot!(error, @"the trace does not say how its nodes were configured; record the run again");
}

/// Fault injection stays within what the smallest clusters, and quorums larger than majorities, can tolerate.
#[test]
#[ignore = "slow"]
fn small_chains_and_large_quorums_serve() {
    let dir = folder("small-and-large");
    for line in [
        "run chain --nodes 1 --seed 1 --ops 100 --sim-time 5s",
        "run craq --nodes 1 --seed 2 --ops 100 --sim-time 5s",
        "run multipaxos --seed 1 --ops 200 --sim-time 5s --set node.quorums.phase_1=4 --set node.quorums.phase_2=2",
        "run multipaxos --seed 2 --ops 200 --sim-time 5s --set node.quorums.phase_2=4",
        "run paxos --seed 3 --ops 50 --sim-time 5s --set node.quorums.phase_1=5 --set node.quorums.phase_2=1",
    ] {
        exits(&dir, line, 0);
    }
    // If every node is needed, no disk may be damaged, and a warning says so.
    let output = synod(&dir, "run 2pc --seed 1 --ops 20 --sim-time 2s --faults bit-rot");
    assert_snapshot!(stderr(&output), @"warning: bit-rot will damage no disk: 2pc cannot tolerate the loss of any of its 5 nodes. --set disk.damaged_at_most=1 injects the fault anyway");
}
