//! Tests the command line of `synod maelstrom`, with nodes that are shell scripts.
use std::{fs, os::unix::fs::PermissionsExt, path::PathBuf, process::Stdio, sync::LazyLock};

use insta::assert_snapshot;
use serde_json::Value;
use synod_tests_child::{Program, lines_labelled, redacted};

// The exit codes are Maelstrom's.
const EXIT_VALID: i32 = 0;
const EXIT_INVALID: i32 = 1;
const EXIT_UNKNOWN: i32 = 2;
const EXIT_USAGE: i32 = 254;
const EXIT_NODE_FAILED: i32 = 255;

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
const ANSWER_INIT: &str = r#"reply '"init_ok"';"#;
/// Answers each request with a local counter, so ids are unique only in a cluster of one.
const SERVE_IDS: &str = r#"n=0; while receive; do n=$((n + 1)); reply "\"generate_ok\",\"id\":$n"; done"#;

struct CommandResult {
    code: i32,
    /// Stdout, and then stderr.
    text: String,
    folder: PathBuf,
}

impl CommandResult {
    /// Asserts the exit code, and that the output contains each of `words`.
    #[track_caller]
    fn assert_output(&self, code: i32, words: &[&str]) {
        let has_words = words.iter().all(|it| self.text.contains(it));
        assert!(self.code == code && has_words, "{}: {}", self.code, self.text);
    }

    /// Asserts the exit code, and returns the lines whose first word is `label`.
    #[track_caller]
    fn lines_labelled(&self, code: i32, label: &str) -> String {
        assert_eq!(self.code, code, "{}", self.text);
        lines_labelled(&self.text, label)
    }
}

fn empty_folder(name: &str) -> PathBuf {
    crate::folder(&format!("maelstrom-{name}"))
}

fn run_command(folder: PathBuf, words: &str) -> CommandResult {
    let mut program = Program::new(env!("CARGO_BIN_EXE_synod"));
    let output = program.current_dir(&folder).arg("maelstrom").args(words.split_whitespace()).output();
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    CommandResult { code: output.status.code().unwrap(), text, folder }
}

const TEST_ARGS: &str = "test -w unique-ids --node-count 1 --time-limit 0.2 --rate 50 --out out";

/// Tests a node that has read `init`, and goes on with this script.
fn test_node_script(name: &str, options: &str, script: &str) -> CommandResult {
    let folder = empty_folder(name);
    fs::write(folder.join("node.sh"), format!("{PRELUDE}{script}\n")).unwrap();
    run_command(folder, &format!("{TEST_ARGS} --bin sh {options} -- node.sh"))
}

/// Returns the modes for unchanged programs that work on this machine.
fn available_modes() -> Vec<&'static str> {
    static IS_TRACED: LazyLock<bool> = LazyLock::new(|| {
        run_command(empty_folder("modes"), &format!("{TEST_ARGS} --bin true"))
            .text
            .contains("mode        virtual time")
    });
    if *IS_TRACED { vec!["--mode virtual", "--mode real"] } else { vec!["--mode real"] }
}

#[test]
fn the_exit_codes_are_maelstroms() {
    for mode in available_modes() {
        let counts = format!("{ANSWER_INIT}{SERVE_IDS}");
        test_node_script("codes", mode, &counts)
            .assert_output(EXIT_VALID, &["✓ valid", "as --mode asks", "per operation", "median"]);
        let constant = format!(r#"{ANSWER_INIT} while receive; do reply '"generate_ok","id":1'; done"#);
        test_node_script("codes", &format!("{mode} --shrink-seconds 0"), &constant)
            .assert_output(EXIT_INVALID, &["✗ duplicate id", "--seed 1 -- node.sh"]);
        // Maelstrom's error 11 means "temporarily unavailable".
        let refuses = format!(r#"{ANSWER_INIT} while receive; do reply '"error","code":11'; done"#);
        insta::allow_duplicates! {
            assert_snapshot!(test_node_script("codes", mode, &refuses).lines_labelled(EXIT_UNKNOWN, "?"), @"? unknown: no `generate` request succeeded; see the nodes' logs, or raise --time-limit");
        }
    }
}

/// The node's counter is in a file, and the node exits if it finds the file of an earlier test.
#[test]
fn files_outlast_a_kill_but_not_a_test() {
    let script = format!(
        r#"case $line in *'"msg_id":1,'*) [ ! -e ids ] || exit;; esac; {ANSWER_INIT}
        while receive; do echo >>ids; reply "\"generate_ok\",\"id\":$(grep -c '' ids)"; done"#
    );
    if available_modes().contains(&"--mode virtual") {
        let options =
            "--test-count 2 --time-limit 9 --rate 2 --concurrency 9 --nemesis kill --nemesis-interval 1";
        test_node_script("files", options, &script).assert_output(EXIT_VALID, &["seed 2"]);
    }
}

#[test]
fn relative_paths_reach_the_node_in_its_empty_folder() {
    let folder = empty_folder("paths");
    fs::create_dir(folder.join("lib")).unwrap();
    // In an empty folder, `*` stays as it is.
    fs::write(folder.join("node.sh"), r#"echo "$@" * >"$0.words""#).unwrap();
    let words = "--mode real --bin sh -- node.sh lib ./lib ./new --file=node.sh -cp lib:a.jar";
    let result = run_command(folder, &format!("{TEST_ARGS} {words}"));
    let text = fs::read_to_string(result.folder.join("node.sh.words")).unwrap();
    let text = text.replace(result.folder.canonicalize().unwrap().to_str().unwrap(), "[dir]");
    assert_snapshot!(text.trim(), @"lib [dir]/lib ./new --file=[dir]/node.sh -cp [dir]/lib:[dir]/a.jar *");
}

/// The node refuses every request in its first test only.
#[test]
fn a_series_ends_with_its_worst_verdict() {
    let refuses = r#"while receive; do reply '"error","code":11'; done"#;
    let script = format!(r#"{ANSWER_INIT} if mkdir "$0.ran"; then {refuses}; fi; {SERVE_IDS}"#);
    for (json, words) in [("", "? unknown: these seeds have no verdict: 1"), ("--json", r#"_far":"unknown""#)]
    {
        let result = test_node_script("series", &format!("--test-count 2 {json}"), &script);
        result.assert_output(EXIT_UNKNOWN, &["valid"]);
        assert!(result.text.lines().last().unwrap().contains(words), "{}", result.text);
    }
}

#[test]
fn bad_options_name_the_remedy() {
    let mut errors = Vec::new();
    for options in [
        "--node-count 0",
        "--concurrency 2x",
        "--rate -1",
        "--time-limit NaN",
        "--rate 20000 --time-limit 1000",
        "--nemesis fire",
        "--consistency-models acid",
        "--replay missing.json",
    ] {
        let result = test_node_script("options", options, "");
        assert_eq!(result.code, EXIT_USAGE, "{}", result.text);
        errors.push(result.text.replace("\nFor more information, try '--help'.\n", ""));
    }
    assert_snapshot!(errors.join(""), @"
    error: --node-count 0: give a number from 1 to 200
    error: --concurrency 2x: give 1 to 5000 clients, as a number or like `2n`
    error: --rate -1: give a number from 0.001 to 20000
    error: --time-limit NaN: give a number from 0.001 to 86400
    error: a test of this workload makes at most 1000000 requests; lower --rate or --time-limit
    error: invalid value 'fire' for '--nemesis <LIST>'
      [possible values: partition, kill, pause, one-way, loss, duplicate, delay, clock]
    error: invalid value 'acid' for '--consistency-models <LIST>': choose from read-uncommitted, strong-session-read-uncommitted, strong-read-uncommitted, read-committed, strong-session-read-committed, strong-read-committed, snapshot-isolation, strong-session-snapshot-isolation, strong-snapshot-isolation, serializable, strong-session-serializable, strict-serializable, or another model of Elle
    error: --replay missing.json: No such file or directory (os error 2)
    ");
}

#[test]
fn an_option_after_the_dashes_needs_two_more() {
    let folder = empty_folder("misplaced");
    fs::write(folder.join("echo.sh"), r#"echo "$@""#).unwrap();
    let run = |words: &str| run_command(folder.clone(), &format!("{TEST_ARGS} --bin sh -- {words}"));
    run("x --nemesis partition").assert_output(EXIT_USAGE, &["--nemesis follows `--`", "`-- --`"]);
    run("x --seed=2").assert_output(EXIT_USAGE, &["--seed follows `--`"]);
    run("-- echo.sh x --seed 2").assert_output(EXIT_NODE_FAILED, &["seed 1", "): x --seed 2"]);
}

#[test]
fn a_script_from_windows_gets_its_own_remedy() {
    for (script, remedy) in
        [("#!/usr/bin/env sh\r\n", "LF line endings"), ("\u{feff}#!/bin/sh\n", "without a BOM")]
    {
        let folder = empty_folder("windows");
        fs::write(folder.join("node"), script).unwrap();
        fs::set_permissions(folder.join("node"), fs::Permissions::from_mode(0o755)).unwrap();
        let result = run_command(folder, &format!("{TEST_ARGS} --bin ./node"));
        result.assert_output(EXIT_NODE_FAILED, &[remedy]);
        assert!(!result.text.contains("empty folder"));
    }
}

#[test]
fn a_long_dash_is_read_as_two_short_ones() {
    let result = test_node_script("dash", "–-nemesis partition --json", &format!("{ANSWER_INIT}{SERVE_IDS}"));
    result.assert_output(EXIT_UNKNOWN, &["`–-nemesis` has a long dash", "the network needs two nodes"]);
    let printed: Value = result.text.lines().next().unwrap().parse().unwrap();
    assert_eq!(
        printed,
        fs::read_to_string(result.folder.join("out/results.json")).unwrap().parse::<Value>().unwrap()
    );
    assert_eq!((&printed["schema"], &printed["verdict"]), (&"synod.maelstrom/1".into(), &"unknown".into()));
}

#[test]
#[ignore = "slow"]
fn the_printed_command_replays_a_shrunk_failure() {
    // Shrinking needs virtual time, which this machine lacks if it has only one mode.
    if available_modes().len() == 1 {
        return;
    }
    let run_printed_command = |result: &CommandResult, more: &str| {
        let (_, words) = result.text.rsplit_once("again       synod maelstrom ").unwrap();
        run_command(result.folder.clone(), &words.replace(" -- ", &format!(" {more} -- ")))
    };
    let first = test_node_script("replay", "--node-count 2 --seed 5", &format!("{ANSWER_INIT}{SERVE_IDS}"));
    first.assert_output(
        EXIT_INVALID,
        &["because this system can trace", "byte for byte", "requests and faults to 2:"],
    );
    let second = run_printed_command(&first, "--shrink-seconds 0");
    second.assert_output(EXIT_INVALID, &["generate: 2 ok", "seed 5"]);
    run_printed_command(&second, "").assert_output(EXIT_INVALID, &["generate: 2 ok", "seed 5"]);
}

#[test]
fn a_program_that_cannot_start_gets_a_remedy() {
    for mode in available_modes() {
        let folder = empty_folder("start");
        fs::write(folder.join("plain"), "#!/bin/sh\n").unwrap();
        fs::set_permissions(folder.join("plain"), fs::Permissions::from_mode(0o644)).unwrap();
        let with =
            |program: &str| run_command(folder.clone(), &format!("{TEST_ARGS} {mode} --bin {program}"));
        fs::write(folder.join("main.go"), "package main\n").unwrap();
        let errors = ["./missing", "./plain", "./main.go"]
            .map(|program| with(program).lines_labelled(EXIT_NODE_FAILED, "✗"));
        insta::allow_duplicates! {
            assert_snapshot!(redacted(&errors.join("\n")), @"
            ✗ n0 cannot be started: No such file or directory (os error 2); there is no ./missing, so check --bin
            ✗ n0 cannot be started: Permission denied (os error 13); run `chmod +x [dir]/plain`
            ✗ n0 cannot be started: Permission denied (os error 13); [dir]/main.go is source code, so build it, and give --bin the program
            ");
        }
    }
}

/// Returns the one sentence about the failed node. Requires its last input and the end of its stderr, and
/// that its child has ended too.
#[track_caller]
fn node_failure(name: &str, options: &str, script: &str) -> String {
    let folder = empty_folder(name);
    let pipe = r#"exec 3>"${0%/*}/alive"; sleep 600 >/dev/null 2>&1 &"#;
    let prepare = "mkfifo alive; echo ready >&2; cat alive";
    fs::write(folder.join("node.sh"), format!("{pipe}{PRELUDE}{script}\n")).unwrap();
    // The reader of the pipe ends when the last process that holds the pipe has ended.
    let mut reader =
        Program::shell(prepare).current_dir(&folder).limit(std::time::Duration::from_secs(120)).start();
    assert!(reader.says("ready"));
    let result =
        run_command(folder, &format!("{TEST_ARGS} --bin sh --shrink-seconds 0 {options} -- node.sh"));
    result.assert_output(
        EXIT_NODE_FAILED,
        &["  its last input: {\"id\":", "  the end of its stderr:\n    a line of the log"],
    );
    assert_eq!(result.text.matches(" n0 ").count(), 1, "{}", result.text);
    assert!(reader.ends_in_time(), "a process outlived the test");
    result.lines_labelled(EXIT_NODE_FAILED, "✗")
}

#[test]
fn a_line_that_is_no_message_is_quoted() {
    let input = r#"echo '{"src":"c1","dest":"n0","body":{"type":"init"}}'; wait"#;
    for mode in available_modes() {
        let scripts = [
            "echo hello; wait",
            input,
            r#"echo '{"src":"n0"}'; wait"#,
            &format!("src=n9; {ANSWER_INIT} wait"),
            r#"reply '"ok"'; wait"#,
        ];
        insta::allow_duplicates! {
            assert_snapshot!(scripts.map(|script| node_failure("line", mode, script)).join("\n"), @r#"
            ✗ n0 printed a line that is not JSON (stdout takes one message on each line, so log to stderr): hello
            ✗ n0 printed a line that repeats its own input (stdout takes only messages, so log to stderr): {"src":"c1","dest":"n0","body":{"type":"init"}}
            ✗ n0 printed a line that is not a message (which needs the strings `src` and `dest`, and the object `body`): {"src":"n0"}
            ✗ n0 printed a line that has a `dest` that is not a node, client or service of this test: {"src":"n0","dest":"n9","body":{"in_reply_to":1,"type":"init_ok"}}
            ✗ n0 printed a line that answers `init` with something other than `init_ok`: {"in_reply_to":1,"type":"ok"}
            "#);
        }
    }
}

#[test]
fn an_exit_is_reported_with_its_code() {
    for mode in available_modes() {
        insta::allow_duplicates! {
            assert_snapshot!(node_failure("exit", mode, "exit 3"), @"✗ n0 exited with code 3");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_line_without_an_end_is_a_flood() {
    for mode in available_modes() {
        insta::allow_duplicates! {
            assert_snapshot!(node_failure("flood", mode, "cat /dev/zero"), @"✗ n0 printed more than 100000 lines or 64 MiB at once");
        }
    }
}

/// In real time, each of these would take the 20 s that a node has for `init`.
#[test]
fn silence_loops_and_floods_end_the_test_in_virtual_time() {
    for mode in available_modes().into_iter().filter(|mode| *mode == "--mode virtual") {
        assert_snapshot!(node_failure("silence", mode, "wait"), @"✗ n0 did not answer `init` within 20s (reply with `init_ok` and `in_reply_to`, end the line, and flush stdout)");
        assert_snapshot!(node_failure("silence", mode, "yes '{}'"), @"✗ n0 printed more than 100000 lines or 64 MiB at once");
        let result = test_node_script("silence", "--step-timeout 0.5", "while :; do :; done");
        assert_snapshot!(result.lines_labelled(EXIT_UNKNOWN, "?"), @"? n0 was still busy with one input after 500ms of real time; look for an endless loop, raise --step-timeout, or use --mode real");
        result.assert_output(EXIT_UNKNOWN, &["its last input"]);
    }
}

#[test]
fn real_time_kills_and_pauses_processes() {
    let folder = empty_folder("real");
    // A plan's times are in microseconds, and a fault is paired with its end. This plan pauses n0 for 100 ms,
    // sends it a request meanwhile, and restarts n1. The history's times are in nanoseconds.
    let request = r#""action":{"request":[0,{"type":"generate"}]}"#;
    let items = format!(
        r#"{{"at":0,"action":{{"fault":[{{"pause":[0]}},100000]}}}},{{"at":1000,{request}}},{{"at":1,"action":{{"fault":[{{"kill":[1]}},2]}}}}"#
    );
    let plan =
        format!(r#"{{"schema":"synod.plan/1","workload":"unique-ids","end":200000,"items":[{items}]}}"#);
    fs::write(folder.join("plan.json"), plan).unwrap();
    fs::write(folder.join("node.sh"), format!("{PRELUDE}echo \"$me lives\" >&2; {ANSWER_INIT}{SERVE_IDS}\n"))
        .unwrap();
    let result = run_command(
        folder,
        &format!(
            "{TEST_ARGS} --node-count 2 --bin sh --mode real --replay plan.json --log-stderr -- node.sh"
        ),
    );
    result.assert_output(EXIT_VALID, &["generate: 1 ok"]);
    assert_eq!((result.text.matches("n0 lives").count(), result.text.matches("n1 lives").count()), (1, 2));
    let call: Value =
        fs::read_to_string(result.folder.join("out/replay/history.jsonl")).unwrap().parse().unwrap();
    assert!(call["ended"].as_u64() >= Some(100_000_000), "the reply waits for the end of the pause");
}

#[test]
fn a_closed_stdout_keeps_the_exit_code() {
    let folder = empty_folder("closed");
    fs::write(folder.join("node.sh"), format!("{PRELUDE}{ANSWER_INIT}{SERVE_IDS}\n")).unwrap();
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let mut program = Program::new(env!("CARGO_BIN_EXE_synod"));
    program
        .current_dir(folder)
        .args(format!("maelstrom {TEST_ARGS} --bin sh -- node.sh").split(' '))
        .stdout(Stdio::from(writer));
    assert_eq!(program.output().status.code(), Some(0));
}
