//! `synod conform`: what it says and returns for runs that conform, that do not, and that had more faults
//! than their algorithm tolerates.
use insta::assert_snapshot;

use crate::{copy, exits, fails, folder, has, own, prints, read_file, report, synod, write_file};

#[test]
#[ignore = "slow"]
fn an_answer_with_another_value_is_rejected_at_its_step() {
    let dir = folder("conform-answer");
    let run = "run raft --nodes 3 --seed 3 --ops 20 --sim-time 2s --faults none --out . --whole";
    exits(&dir, run, 0);
    exits(&dir, "conform trace.jsonl --export tlc", 0);
    for file in ["Run.tla", "Run.cfg", "FullRaftTrace.tla", "Raft.tla"] {
        assert!(dir.join("tlc").join(file).is_file(), "{file} is missing");
    }

    let trace = read_file(&dir, "trace.jsonl");
    let edited = trace.replace(r#"{"Done":{"value":null}}"#, r#"{"Done":{"value":7}}"#);
    write_file(&dir, "edited.jsonl", edited);
    let printed = prints(&dir, "conform edited.jsonl", 1);
    assert_snapshot!(printed, @r#"REJECTED at step 494, after 318 actions: n2 answers c8#2 with {"value":7}, but {"value":null} is expected"#);

    write_file(
        &dir,
        "edited.jsonl",
        trace.replace(r#""request":{"put":{"key":"#, r#""request":{"put":{"key":1"#),
    );
    has(&prints(&dir, "conform edited.jsonl", 1), "which its client did not send");
}

#[test]
#[ignore = "slow"]
fn a_trace_with_gaps_is_validated_whole_or_has_no_verdict() {
    let dir = folder("conform-gaps");
    exits(&dir, "run 2pc --seed 3 --ops 30 --sim-time 2s --files trace --out . --whole", 0);
    let trace = read_file(&dir, "trace.jsonl");
    let lines = Vec::from_iter(trace.split_inclusive('\n'));
    let [start, end] = [&lines[..100], &lines[400..]].map(<[&str]>::concat);
    let gap = "{\"left_out\":300}\n";
    write_file(&dir, "cut.jsonl", [&start, gap, &end].concat());
    write_file(&dir, "edited.jsonl", [&start, gap, &end.replace("commit", "abort")].concat());
    write_file(&dir, "longer.jsonl", [&start, "{\"left_out\":3000000}\n"].concat());

    for verb in ["conform", "net --replay"] {
        let whole = prints(&dir, &format!("{verb} trace.jsonl"), 0);
        assert_eq!(prints(&dir, &format!("{verb} cut.jsonl"), 0), whole);
        has(&prints(&dir, &format!("{verb} edited.jsonl"), 3), "differs from this program's run");
        has(&prints(&dir, &format!("{verb} longer.jsonl"), 3), "ends before the trace does");
    }
    exits(&dir, "conform edited.jsonl --steps 99", 0);
}

#[test]
#[ignore = "slow"]
fn three_phase_commit_with_late_messages_is_beyond_its_spec() {
    let dir = folder("conform-late");
    synod(&dir, "run 3pc --seed 1 --ops 100 --sim-time 5s --faults delay --out . --whole");
    let printed = prints(&dir, "conform trace.jsonl", 3);
    assert_snapshot!(printed, @"
    beyond what 3pc promises: the PreAck that n2 sent n3 in step 112 took more than 50ms
      the run follows atomic-commit/ThreePhase.tla until step 159, where Decide is not enabled
    ");
}

#[test]
#[ignore = "slow"]
fn the_traces_of_a_release_conform() {
    let dir = folder("conform-compat");
    copy(&own("tests/stored"), &dir);
    for algorithm in ["raft", "paxos", "multipaxos", "2pc", "3pc", "paxos-commit", "chain", "craq"] {
        exits(&dir, &format!("conform {algorithm}.trace.jsonl"), 0);
    }
}

#[test]
fn a_log_of_any_program_has_the_exit_code_of_its_verdict() {
    let dir = folder("conform-log");
    let spec = "VARIABLE x\nInit == x = 0\nOn == x = 0 /\\ x' = 1\nOff == x' = 0\nNext == On \\/ Off";
    write_file(&dir, "M.tla", format!("---- MODULE M ----\n{spec}\n===="));
    write_file(&dir, "M.cfg", "INIT Init NEXT Next");
    for count in 0..3 {
        write_file(&dir, format!("{count}.jsonl"), "{\"action\": \"On\"}\n".repeat(count));
    }
    assert_snapshot!(prints(&dir, "conform --spec M.tla 1.jsonl", 0), @"
    accepted: the log is a behaviour of M.tla with 1 step
      never taken  Off
    verdict: holds
    ");
    assert_snapshot!(prints(&dir, "conform --spec M.tla 2.jsonl", 1), @"
    REJECTED at line 2, after 1 step: On is not enabled
      false in On: x = 0, which is 1 = 0 (M.tla:4)
      in state     x = 1
    verdict: violated
    ");
    assert_eq!(report(&dir, "conform --spec M.tla 2.jsonl")["misfit"]["line"], 2);
    assert_snapshot!(prints(&dir, "conform --spec M.tla 1.jsonl 2.jsonl", 1), @"
    REJECTED at line 1 of 2.jsonl, after 1 step: On is not enabled
      false in On: x = 0, which is 1 = 0 (M.tla:4)
      in state     x = 1
      1.jsonl      1 of 1 steps fit
      2.jsonl      0 of 2 steps fit; line 1: see above
    verdict: violated
    ");
    for (rest, code) in [
        ("2.jsonl --unlogged Off", 0),
        ("2.jsonl --unlogged Off --max-states 1", 3),
        ("1.jsonl 2.jsonl --unlogged Off", 0),
        ("1.jsonl 1.jsonl", 2),
        ("1.jsonl missing.jsonl", 10),
        ("0.jsonl", 3),
        ("M.cfg", 2),
        ("1.jsonl --steps 1", 2),
        ("missing.jsonl", 10),
    ] {
        exits(&dir, &format!("conform --spec M.tla {rest}"), code);
    }
    for mistake in ["1.jsonl", "M.tla 1.jsonl", "--spec 1.jsonl M.tla", "1.jsonl 2.jsonl"] {
        fails(&dir, &format!("conform {mistake}"), 2, "synod conform --spec My.tla run.jsonl");
    }
}
