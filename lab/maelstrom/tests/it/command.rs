//! The command line, with nodes that are shell scripts.
//!
//! The exit codes are Maelstrom's: 0 is valid, 1 invalid, 2 unknown, 254 a usage error, and 255 a node that failed. `folder(name)`
//! returns an empty directory.
use std::{fs, os::unix::fs::PermissionsExt, path::PathBuf, process::Stdio, sync::LazyLock};

use serde_json::Value;
use synod_tests_child::Program;

use crate::node::folder;

/// Each script begins with these functions, and reads `init`.
const PRELUDE: &str = r#"
echo "a line of the log" >&2
receive() {
    read -r line || exit
    src=${line#*\"src\":\"}; src=${src%%\"*}
    me=${line#*\"dest\":\"}; me=${me%%\"*}
    id=${line#*\"msg_id\":}; id=${id%%[,\}]*}
}
reply() { echo "{\"src\":\"$me\",\"dest\":\"$src\",\"body\":{\"in_reply_to\":$id,\"type\":$1}}"; }
receive
"#;
const INIT: &str = r#"reply '"init_ok"';"#;
/// Answers each request with a local counter, so ids are unique only in a cluster of one.
const COUNTS: &str = r#"n=0; while receive; do n=$((n + 1)); reply "\"generate_ok\",\"id\":$n"; done"#;

struct Ran {
    code: i32,
    /// Stdout, and then stderr.
    text: String,
    folder: PathBuf,
}

impl Ran {
    /// Asserts the exit code, and that the output contains each of `words`.
    #[track_caller]
    fn says(&self, code: i32, words: &[&str]) {
        let has_words = words.iter().all(|it| self.text.contains(it));
        assert!(self.code == code && has_words, "{}: {}", self.code, self.text);
    }
}

fn synod(folder: PathBuf, words: &str) -> Ran {
    let mut program = Program::new(env!("CARGO_BIN_EXE_synod-lab-maelstrom"));
    let output = program.current_dir(&folder).args(words.split_whitespace()).output();
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    Ran { code: output.status.code().unwrap(), text, folder }
}

const TEST: &str = "test -w unique-ids --node-count 1 --time-limit 0.2 --rate 50 --out out";

/// Tests a node that has read `init`, and goes on with this script.
fn node(name: &str, options: &str, script: &str) -> Ran {
    let folder = folder(name);
    fs::write(folder.join("node.sh"), format!("{PRELUDE}{script}\n")).unwrap();
    synod(folder, &format!("{TEST} --bin sh {options} -- node.sh"))
}

/// Returns the modes for unchanged programs that work on this machine.
fn modes() -> Vec<&'static str> {
    static IS_TRACED: LazyLock<bool> = LazyLock::new(|| {
        synod(folder("modes"), &format!("{TEST} --bin true")).text.contains("mode        virtual time")
    });
    if *IS_TRACED { vec!["--mode virtual", "--mode real"] } else { vec!["--mode real"] }
}

#[test]
fn the_exit_codes_are_maelstroms() {
    for mode in modes() {
        let counts = format!("{INIT}{COUNTS}");
        node("codes", mode, &counts).says(0, &["✓ valid", "as --mode asks", "per operation", "median"]);
        let constant = format!(r#"{INIT} while receive; do reply '"generate_ok","id":1'; done"#);
        node("codes", &format!("{mode} --shrink-seconds 0"), &constant)
            .says(1, &["✗ duplicate id", "--seed 1 -- node.sh"]);
        let refuses = format!(r#"{INIT} while receive; do reply '"error","code":11'; done"#);
        node("codes", mode, &refuses).says(2, &["? unknown: no `generate` request succeeded"]);
    }
}

#[test]
fn bad_options_name_the_remedy() {
    for (options, words) in [
        ("--node-count 0", "--node-count 0: give a number from 1 to 200"),
        ("--concurrency 2x", "like `2n`"),
        ("--rate -1", "--rate -1: give a number"),
        ("--time-limit NaN", "--time-limit NaN: give a number"),
        ("--rate 20000 --time-limit 1000", "lower --rate or --time-limit"),
        ("--nemesis fire", "partition"),
        ("--consistency-models acid", "read-committed"),
        ("--replay missing.json", "--replay missing.json: "),
    ] {
        node("options", options, "").says(254, &[words]);
    }
}

#[test]
fn a_long_dash_is_read_as_two_short_ones() {
    let ran = node("dash", "–-nemesis partition --json", &format!("{INIT}{COUNTS}"));
    ran.says(0, &["`–-nemesis` has a long dash"]);
    assert!(fs::read_to_string(ran.folder.join("out/plan.json")).unwrap().contains(r#"{"cut":[0]}"#));
    let printed: Value = ran.text.lines().next().unwrap().parse().unwrap();
    assert_eq!(
        printed,
        fs::read_to_string(ran.folder.join("out/results.json")).unwrap().parse::<Value>().unwrap()
    );
    assert_eq!((&printed["schema"], &printed["verdict"]), (&"synod.maelstrom/1".into(), &"valid".into()));
}

#[test]
#[ignore = "slow"]
fn the_printed_command_replays_a_shrunk_failure() {
    // Shrinking needs virtual time, which this machine lacks if it has only one mode.
    if modes().len() == 1 {
        return;
    }
    let again = |ran: &Ran, more: &str| {
        let (_, words) = ran.text.rsplit_once("again       cargo maelstrom ").unwrap();
        synod(ran.folder.clone(), &words.replace(" -- ", &format!(" {more} -- ")))
    };
    let first = node("replay", "--node-count 2 --seed 5", &format!("{INIT}{COUNTS}"));
    first.says(1, &["because this system can trace", "byte for byte", "requests and faults to 2:"]);
    let second = again(&first, "--shrink-seconds 0");
    second.says(1, &["generate: 2 ok", "seed 5"]);
    again(&second, "").says(1, &["generate: 2 ok", "seed 5"]);
}

#[test]
fn a_program_that_cannot_start_gets_a_remedy() {
    for mode in modes() {
        let folder = folder("start");
        fs::write(folder.join("plain"), "#!/bin/sh\n").unwrap();
        fs::set_permissions(folder.join("plain"), fs::Permissions::from_mode(0o644)).unwrap();
        let with = |program: &str| synod(folder.clone(), &format!("{TEST} {mode} --bin {program}"));
        with("./missing").says(255, &["✗ n0 cannot be started", "there is no ./missing, so check --bin"]);
        with("./plain").says(255, &["✗ n0 cannot be started", "chmod +x"]);
        fs::write(folder.join("main.go"), "package main\n").unwrap();
        with("./main.go").says(255, &["main.go is source code, so build it"]);
    }
}

/// Requires one sentence with the node, its last input and the end of its stderr, and that the node's child has ended too.
#[track_caller]
fn assert_node_fails(name: &str, options: &str, script: &str, code: i32, sentence: &str) {
    let folder = folder(name);
    let pipe = "exec 3>alive; sleep 600 >/dev/null 2>&1 &";
    let prepare = "mkfifo alive; echo ready >&2; cat alive";
    fs::write(folder.join("node.sh"), format!("{pipe}{PRELUDE}{script}\n")).unwrap();
    // The reader of the pipe ends when the last process that holds the pipe has ended.
    let mut reader =
        Program::shell(prepare).current_dir(&folder).limit(std::time::Duration::from_secs(120)).start();
    assert!(reader.says("ready"));
    let ran = synod(folder, &format!("{TEST} --bin sh --shrink-seconds 0 {options} -- node.sh"));
    ran.says(
        code,
        &[sentence, "  its last input: {\"id\":", "  the end of its stderr:\n    a line of the log"],
    );
    assert_eq!(ran.text.matches(" n0 ").count(), 1, "{}", ran.text);
    assert!(reader.ends_in_time(), "a process outlived the test");
}

#[test]
fn a_line_that_is_no_message_is_quoted() {
    let not_json = "✗ n0 printed a line that is not JSON (stdout takes one message on each line, so log to stderr): hello";
    let input = r#"echo '{"src":"c1","dest":"n0","body":{"type":"init"}}'; wait"#;
    for mode in modes() {
        for (script, sentence) in [
            ("echo hello; wait", not_json),
            (input, "✗ n0 printed a line that repeats its own input"),
            (r#"echo '{"src":"n0"}'; wait"#, "✗ n0 printed a line that is not a message"),
            (&format!("src=n9; {INIT} wait"), "has a `dest` that is not a node"),
            (r#"reply '"ok"'; wait"#, "answers `init` with something other than `init_ok`"),
        ] {
            assert_node_fails("line", mode, script, 255, sentence);
        }
    }
}

#[test]
fn an_exit_is_reported_with_its_code() {
    for mode in modes() {
        assert_node_fails("exit", mode, "exit 3", 255, "✗ n0 exited with code 3");
    }
}

#[test]
#[ignore = "slow"]
fn a_line_without_an_end_is_a_flood() {
    for mode in modes() {
        assert_node_fails(
            "flood",
            mode,
            "cat /dev/zero",
            255,
            "✗ n0 printed more than 100000 lines or 64 MiB at once",
        );
    }
}

/// In real time, each of these would take the 20 s that a node has for `init`.
#[test]
fn silence_loops_and_floods_end_the_test_in_virtual_time() {
    for mode in modes().into_iter().filter(|mode| *mode == "--mode virtual") {
        assert_node_fails("silence", mode, "wait", 255, "✗ n0 did not answer `init` within 20s");
        assert_node_fails("silence", mode, "yes '{}'", 255, "✗ n0 printed more than 100000 lines");
        let ran = node("silence", "--step-timeout 0.5", "while :; do :; done");
        ran.says(2, &["? n0 was still busy with one input after 500ms", "its last input"]);
    }
}

#[test]
fn real_time_kills_and_pauses_processes() {
    let folder = folder("real");
    let request = r#""action":{"request":[0,{"type":"generate"}]}"#;
    let items = format!(
        r#"{{"at":0,"action":{{"fault":[{{"pause":[0]}},100000]}}}},{{"at":1000,{request}}},{{"at":1,"action":{{"fault":[{{"kill":[1]}},2]}}}}"#
    );
    let plan =
        format!(r#"{{"schema":"synod.plan/1","workload":"unique-ids","end":200000,"items":[{items}]}}"#);
    fs::write(folder.join("plan.json"), plan).unwrap();
    fs::write(folder.join("node.sh"), format!("{PRELUDE}echo \"$me lives\" >&2; {INIT}{COUNTS}\n")).unwrap();
    let ran = synod(
        folder,
        &format!("{TEST} --node-count 2 --bin sh --mode real --replay plan.json --log-stderr -- node.sh"),
    );
    ran.says(0, &["generate: 1 ok"]);
    assert_eq!((ran.text.matches("n0 lives").count(), ran.text.matches("n1 lives").count()), (1, 2));
    let call: Value =
        fs::read_to_string(ran.folder.join("out/replay/history.jsonl")).unwrap().parse().unwrap();
    assert!(call["ended"].as_u64() >= Some(100_000_000), "the reply waits for the end of the pause");
}

#[test]
fn a_closed_stdout_keeps_the_exit_code() {
    let folder = folder("closed");
    fs::write(folder.join("node.sh"), format!("{PRELUDE}{INIT}{COUNTS}\n")).unwrap();
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let mut program = Program::new(env!("CARGO_BIN_EXE_synod-lab-maelstrom"));
    program
        .current_dir(folder)
        .args(format!("{TEST} --bin sh -- node.sh").split(' '))
        .stdout(Stdio::from(writer));
    assert_eq!(program.output().status.code(), Some(0));
}
