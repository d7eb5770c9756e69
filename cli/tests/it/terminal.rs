//! The messages and exit codes for the mistakes of a new user.
use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

use insta::assert_snapshot;
use synod_tests_child::Program;

use crate::{
    SHORT, exits, folder, has, has_all, json_of, prints, program, stderr, stdout, synod, usage_errors,
    write_file,
};

/// Returns a folder with the files of a run.
fn with_a_run(test: &str) -> PathBuf {
    let dir = folder(test);
    exits(&dir, &format!("{SHORT} --files trace,history --out o"), 0);
    dir
}

/// Asserts that each line is a usage error with no raw message of a parser or of the system, and returns a
/// transcript.
fn explanations(dir: &Path, lines: &[&str]) -> String {
    let errors = usage_errors(dir, lines);
    for cryptic in ["invalid digit", "-- -", "os error", "unrecognized subcommand 'raft'"] {
        assert!(!errors.contains(cryptic), "{cryptic:?} is in\n{errors}");
    }
    errors
}

#[test]
#[ignore = "slow"]
fn a_verb_that_is_left_out_or_misspelt_is_found() {
    let dir = with_a_run("verbs");
    let lines = [
        "raft",
        "raft --seed 7 --nodes 3",
        "rfat",
        "swep raft",
        "o/trace.jsonl",
        "o/history.jsonl",
        "run",
        "sweep",
        // Each subcommand offers the algorithms that it takes.
        "check",
        "run --seed 7",
        "run o/history.jsonl",
        "replay raft --seed 7",
        "shrink raft",
    ];
    assert_snapshot!(explanations(&dir, &lines), @"
    $ raft
    error: raft is an algorithm, not a command; did you mean `synod run raft`?
    $ raft --seed 7 --nodes 3
    error: raft is an algorithm, not a command; did you mean `synod run raft --seed 7 --nodes 3`?
    $ rfat
    error: there is no command rfat; did you mean `synod run raft`?
    $ swep raft
    error: unrecognized subcommand 'swep'
      tip: a similar subcommand exists: 'sweep'
    $ o/trace.jsonl
    error: o/trace.jsonl is a file, not a command; did you mean `synod shrink o/trace.jsonl`?
    $ o/history.jsonl
    error: o/history.jsonl is a file, not a command; did you mean `synod lin o/history.jsonl`?
    $ run
    error: which algorithm? `synod run raft`, or another: raft, paxos, multipaxos, 2pc, 3pc, paxos-commit, chain, craq, chain-raft, broadcast, crdt, mapreduce, abd, dynamo, snapshot, stream, rumour, swim, chord, sharded, spanner, saga, bracha, pbft, supervisor, rpc, basic-raft
    $ sweep
    error: which algorithm? `synod sweep raft`, or another: raft, paxos, multipaxos, 2pc, 3pc, paxos-commit, chain, craq, chain-raft, broadcast, crdt, mapreduce, abd, dynamo, snapshot, stream, rumour, swim, chord, sharded, spanner, saga, bracha, pbft, supervisor, rpc, basic-raft
    $ check
    error: which algorithm? `synod check raft`, or another: raft, paxos, multipaxos, 2pc, 3pc, paxos-commit, chain, craq, broadcast, crdt, mapreduce, abd, dynamo, snapshot, stream, rumour, swim, chord, sharded, spanner, saga, bracha, pbft, supervisor, rpc, basic-raft
    $ run --seed 7
    error: which algorithm? `synod run raft --seed 7`, or another: raft, paxos, multipaxos, 2pc, 3pc, paxos-commit, chain, craq, chain-raft, broadcast, crdt, mapreduce, abd, dynamo, snapshot, stream, rumour, swim, chord, sharded, spanner, saga, bracha, pbft, supervisor, rpc, basic-raft
    $ run o/history.jsonl
    error: `run` takes an algorithm, and o/history.jsonl is a file; did you mean `synod lin o/history.jsonl`?
    $ replay raft --seed 7
    error: `replay` takes a file, and raft is an algorithm; `synod run raft --seed 7` runs a seed again
    $ shrink raft
    error: `shrink` takes a file, and raft is an algorithm; `synod run raft` simulates a run
    ");
    for (line, expected) in [("help", "Usage: synod [COMMAND]"), ("help sweep", "--keep-going")] {
        has(&prints(&dir, line, 0), expected);
    }
}

#[test]
fn a_spec_a_foreign_history_and_a_project_lead_to_their_commands() {
    let dir = folder("foreign-files");
    write_file(&dir, "Cargo.toml", "[package]\nname = \"flag\"\n[features]\nprogram = []\n");
    write_file(&dir, "My.tla", "---- MODULE My ----\n====\n");
    write_file(&dir, "etcd.edn", "{:process 0, :type :invoke, :f :read}\n");
    assert_snapshot!(explanations(&dir, &["check My.tla", "check etcd.edn", "lin .", "run flag"]), @"
    $ check My.tla
    error: `check` takes an algorithm, and My.tla is a file; did you mean `synod spec My.tla`?
    $ check etcd.edn
    error: `check` takes an algorithm, and etcd.edn is a file; if it is a history, use `synod lin etcd.edn`
    $ lin .
    error: . is a folder; if it has histories, name them: `synod lin ./*`
    $ run flag
    error: flag is in your project, and not in this program: `cargo run --features program -- run flag`
    ");
}

#[test]
#[ignore = "slow"]
fn a_file_that_a_verb_does_not_read_leads_to_the_one_that_it_does() {
    let dir = with_a_run("files-and-folders");
    let lines = [
        "shrink o",
        "lin o",
        "replay o",
        "replay .",
        "lin o/trace.jsonl",
        "run raft --scenario o",
        "check raft --engine tlc",
        "check raft --engine=stateright",
        "sweep --merge o",
    ];
    assert_snapshot!(explanations(&dir, &lines), @"
    $ shrink o
    error: o is a folder; did you mean a file in it? `synod shrink o/trace.jsonl`
    $ lin o
    error: o is a folder; did you mean a file in it? `synod lin o/history.jsonl`
    $ replay o
    error: o is a folder with a recorded run; `synod shrink o/trace.jsonl` writes what `replay` reads, if the run failed
    $ replay .
    error: . is a folder, and no file in it is one that `replay` reads
    $ lin o/trace.jsonl
    error: o/trace.jsonl is a trace, with every step of a run; the client history is next to it: `synod lin o/history.jsonl`
    $ run raft --scenario o
    error: --scenario o: it is a folder; name a file in it
    $ check raft --engine tlc
    error: `check` explores the Rust code, and TLC checks a TLA+ spec: `synod spec NAME --engine tlc`
    $ check raft --engine=stateright
    error: stateright's checker is `--engine dfs`
    $ sweep --merge o
    error: o: it is a folder; name a file in it
    ");
    // Without the engine there is no verdict, but it is clear whose spec was meant.
    let output = synod(&dir, "conform o/trace.jsonl");
    assert!(!stderr(&output).contains("invalid value"), "{}", stderr(&output));
    if cfg!(not(feature = "spec")) {
        let error = stderr(&output);
        has(&error, "cargo run -- conform o/trace.jsonl");
    }
}

#[test]
#[ignore = "slow"]
fn invalid_numbers_and_lists_get_a_remedy() {
    let dir = folder("numbers");
    let lines = [
        "run raft --seed abc",
        "run raft --seed -1",
        "run raft --seed 3.5",
        "run raft --nodes -3",
        "run raft --ops many",
        "run raft --sim-time -5s",
        "check raft --max-states -1",
        "check raft --budget crash=1",
        "check raft --budget crashes=1,timer=2",
        "check raft --budget crashes=many",
        "sweep raft --seeds 0",
    ];
    assert_snapshot!(explanations(&dir, &lines), @"
    $ run raft --seed abc
    error: invalid value 'abc' for '--seed <N>': a seed is a whole number from 0 on
    $ run raft --seed -1
    error: invalid value '-1' for '--seed <N>': a seed is a whole number from 0 on
    $ run raft --seed 3.5
    error: invalid value '3.5' for '--seed <N>': a seed is a whole number from 0 on
    $ run raft --nodes -3
    error: invalid value '-3' for '--nodes <N>': write a whole number from 1 to 1000
    $ run raft --ops many
    error: invalid value 'many' for '--ops <N>': write a whole number from 1 to 10000000
    $ run raft --sim-time -5s
    error: invalid value '-5s' for '--sim-time <D>': expected number at 0; write 60s, 5m or 1500ms
    $ check raft --max-states -1
    error: invalid value '-1' for '--max-states <N>': write a whole number from 0 on
    $ check raft --budget crash=1
    error: invalid value 'crash=1' for '--budget <LIST>': there is no part `crash`; did you mean `crashes`?
    $ check raft --budget crashes=1,timer=2
    error: invalid value 'crashes=1,timer=2' for '--budget <LIST>': there is no part `timer`; did you mean `timers`?
    $ check raft --budget crashes=many
    error: invalid value 'crashes=many' for '--budget <LIST>': `many` is not a number from 0 to 255
    $ sweep raft --seeds 0
    error: invalid value '0' for '--seeds <A..B>': that is 0 seeds; write 100 for the first hundred, or A..B
    ");
    assert_eq!(fs::read_dir(&dir).expect("a folder").count(), 0, "nothing was written");
    has(&stderr(&exits(&dir, "sweep raft --seeds 3", 0)), "seeds 0..3");
}

#[test]
fn an_error_has_an_argument_as_text() {
    let dir = folder("escaped-arguments");
    for (line, text) in [
        ("run raft --seed \x1b[32m", r"invalid value '\u001b[32m' for"),
        ("run raft --seed \u{9b}", r"invalid value '\u009b' for"),
        ("run raft --\x1b[32m", r"argument '--\u001b[32m' found"),
    ] {
        has(&stderr(&exits(&dir, line, 2)), text);
    }
}

/// The error never suggests passing a flag as a value after `--`.
#[test]
fn a_flag_that_a_verb_does_not_have_leads_to_the_one_that_was_meant() {
    let dir = folder("flags-of-others");
    let lines = [
        "sweep raft --seed 7",
        "sweep raft --seed=7",
        "sweep raft --runs 100",
        "run raft --duration 10s",
        "check raft --jobs 2",
        "sweep raft --threads 2",
        "replay FILE --seed 7",
        "run raft --faults partitions",
    ];
    assert_snapshot!(explanations(&dir, &lines), @r#"
    $ sweep raft --seed 7
    error: unexpected argument '--seed' found
      tip: a similar argument exists: '--seeds 7..8'
    $ sweep raft --seed=7
    error: unexpected argument '--seed' found
      tip: a similar argument exists: '--seeds 7..8'
    $ sweep raft --runs 100
    error: unexpected argument '--runs' found
      tip: a similar argument exists: '--seeds'
    $ run raft --duration 10s
    error: unexpected argument '--duration' found
      tip: a similar argument exists: '--sim-time'
    $ check raft --jobs 2
    error: unexpected argument '--jobs' found
      tip: a similar argument exists: '--threads'
    $ sweep raft --threads 2
    error: unexpected argument '--threads' found
      tip: a similar argument exists: '--jobs'
    $ replay FILE --seed 7
    error: unexpected argument '--seed' found
    $ run raft --faults partitions
    error: invalid value 'partitions' for '--faults <LIST>': there is no fault class "partitions"; did you mean partition?
    "#);
}

/// The first screen has what happened, the verdict, the files and what to type next. The rest needs
/// --verbose.
#[test]
#[ignore = "slow"]
fn the_first_screen_is_one() {
    let dir = folder("first-screen");
    let text = stdout(&synod(&dir, "run raft --seed 7 --files history"));
    assert!(text.lines().count() <= 40, "{text}");
    let has_words = |words: &[&str]| words.iter().all(|word| text.contains(word));
    assert!(
        has_words(&["raft, seed 7: ", "leads term", "more lines", "the end", "elections ", "✓ liveness"]),
        "{text}"
    );
    assert!(!text.contains("messages ") && !text.contains("untested"), "{text}");
    let verbose = stdout(&synod(&dir, "run paxos --seed 7 --files none --verbose"));
    has_all(
        &verbose,
        &[
            "messages ",
            "sometimes ",
            "scenario.rule.1 = at 0ns: partition (one) for n5, 700ms to 900ms long",
            "scenario.heal_at = 90% of the time",
        ],
    );
    assert!(!verbose.contains("NodeId("), "{verbose}");
}

/// Three-phase commit assumes timely messages, so the report of a violation names the faults that broke that
/// assumption.
#[test]
#[ignore = "slow"]
fn a_violation_beyond_the_promise_says_so() {
    let dir = folder("beyond");
    let output = exits(&dir, "run 3pc --seed 7 --faults all --files none", 1);
    assert_snapshot!(stdout(&output).lines().find(|line| line.contains("3pc promises")).expect("it has a note").trim(), @"3pc promises this only while no message is lost or late, no link is cut, no disk is slow, damaged, full or replaced, no clock is wrong and no node is slow; faults outside that assumption: loss, delay, partition, one-way, disk, clock, clock-jump, clock-strobe, bandwidth, clog, filter");
    // No disk of its nodes can be spared, so none was damaged, although that was asked for.
    assert!(!stdout(&output).contains("bit-rot"), "{}", stdout(&output));
}

/// This needs `/dev/full` of Linux, on which every write fails.
#[cfg(target_os = "linux")]
#[test]
#[ignore = "slow"]
fn a_full_disk_is_no_defect_and_a_closed_pipe_no_error() {
    let dir = folder("full");
    let full = || File::options().write(true).open("/dev/full").expect("there is one");
    for line in ["", SHORT, "sweep raft --seeds 1", "check raft --scopes"] {
        let output = program(&dir, line).stdout(full()).output();
        assert_eq!(output.status.code(), Some(10), "{line}: {}", stderr(&output));
        let last = stderr(&output).lines().last().map(str::to_owned).unwrap_or_default();
        insta::allow_duplicates! {
            assert_snapshot!(last, @"error: the result cannot be printed: stdout: No space left on device (os error 28)");
        }
    }
    let mut errors = Vec::new();
    for line in ["--help", "help run", "run --help", "--version", "completions bash", "man"] {
        let output = program(&dir, line).stdout(full()).output();
        assert_eq!(output.status.code(), Some(10), "{line}: {}", stderr(&output));
        errors.push(stderr(&output));
    }
    assert_snapshot!(errors.concat(), @"
    error: the output cannot be printed: No space left on device (os error 28)
    error: the output cannot be printed: No space left on device (os error 28)
    error: the output cannot be printed: No space left on device (os error 28)
    error: the output cannot be printed: No space left on device (os error 28)
    error: the result cannot be printed: stdout: No space left on device (os error 28)
    error: the result cannot be printed: stdout: No space left on device (os error 28)
    ");
    let replay_file = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/stored/3pc-seed-2.replay.jsonl");
    let walk = format!("replay {replay_file} --walk");
    write_file(&dir, "commands", "n\nn\nd\nq\n");
    for line in [SHORT, "--help", "man", "completions bash", &walk] {
        let (reader, writer) = io::pipe().expect("a pipe");
        drop(reader);
        let commands = File::open(dir.join("commands")).expect("it was made");
        let output = program(&dir, line).stdin(commands).stdout(writer).output();
        assert_eq!((output.status.code(), &*stderr(&output)), (Some(0), ""), "{line}");
    }
}

/// The run is so long that it is interrupted before its end.
#[test]
#[cfg(unix)]
fn ctrl_c_leaves_no_folder() {
    let dir = folder("interrupted-run");
    // Its first warning comes when the folder is there and the run begins.
    let output = crate::interrupted(&dir, "run raft --nodes 4 --ops 10000000 --sim-time 7d", "warning: ");
    assert_eq!(output.status.code(), Some(130), "{}", stderr(&output));
    assert_eq!(fs::read_dir(&dir).expect("a folder").count(), 0, "a folder is left");
}

/// A sweep ignores SIGHUP if it was started with that signal ignored, as by `nohup`. Otherwise SIGHUP
/// interrupts it, as Ctrl-C does.
#[cfg(unix)]
#[test]
#[ignore = "slow"]
fn what_nohup_starts_outlives_its_terminal() {
    use std::{env, sync::Arc, time::Duration};

    use synod_tests_child::Program;

    // The tests may run under `nohup` themselves, and a shell cannot undo an ignored signal. A handler can:
    // children of a process that handles a signal get its default action. The test moves to a process of its
    // own, so that the handler affects no other test.
    const ALONE: &str = "NOHUP_TEST_IS_ALONE";
    if env::var_os(ALONE).is_none() {
        let output =
            Program::test("terminal::what_nohup_starts_outlives_its_terminal").env(ALONE, "1").output();
        has(&stdout(&output), " 1 passed");
        return;
    }
    signal_hook::flag::register(signal_hook::consts::SIGHUP, Arc::default()).expect("SIGHUP can be handled");

    let dir = folder("hangup");
    let sweep = |prepared: &str, seeds: &str| {
        let mut shell =
            Program::shell(&format!("{prepared} exec \"$0\" sweep raft --seeds {seeds} --jobs 1 --json"));
        // The four waits together stay below the limit of the outer process, which could not kill the sweep.
        shell.arg(env!("CARGO_BIN_EXE_synod")).current_dir(&dir).limit(Duration::from_secs(140));
        let mut child = shell.start();
        assert!(child.says("sweeping"), "{}", child.log());
        child.signal(&["HUP"]);
        let output = child.output();
        let document = json_of(&output);
        (output.status.code(), document["interrupted"].clone())
    };
    assert_eq!(sweep("trap '' HUP;", "0..20"), (Some(0), false.into()));
    assert_eq!(sweep("", "0..100000"), (Some(130), true.into()));
}

#[test]
#[ignore = "slow"]
fn the_version_has_the_commit_of_the_checkout() {
    let printed = stdout(&synod(&folder("version"), "--version"));
    let version = concat!("synod ", env!("CARGO_PKG_VERSION"));

    // An archive from Git has its commit in this file, and any other copy has none.
    let script = include_str!("../../src/build.rs");
    let archived = script.split("ARCHIVED_COMMIT: &str = \"").nth(1).expect("it has the constant");
    let expected = if !archived.starts_with('$') {
        format!("{version} ({})\n", &archived[..10])
    } else if crate::own("../.git").exists() {
        let git = Program::new("git").args(["rev-parse", "HEAD"]).current_dir(crate::own("..")).output();
        format!("{version} ({})\n", &stdout(&git)[..10])
    } else {
        format!("{version}\n")
    };
    assert_eq!(printed, expected);
}
