//! `synod spec`: which specs and models it takes, and how it prints a counterexample.
use std::{fs, path::Path};

use insta::assert_snapshot;

use crate::{
    copy, exits, folder, has, output_of, own, prints, read_file, stderr, stderr_of, stdout, write_file,
};

#[test]
#[ignore = "slow"]
fn the_built_in_engine_has_models_of_the_set_and_of_mapreduce() {
    let dir = folder("spec-engine");
    for line in ["spec crdt --cfg small_three", "spec mapreduce --cfg live"] {
        has(&prints(&dir, line, 0), "holds");
    }
}

#[test]
fn a_model_that_is_for_the_other_engine_is_named_with_its_options() {
    assert_snapshot!(stderr_of(&folder("spec-other"), "spec paxos --cfg bug_not_won_over", 2), @"error: tla-checker has no model to check within --up-to test; for paxos/MCMultiPaxosReconfig.bug_not_won_over, pass --engine tlc --cfg bug_not_won_over");
}

#[test]
#[ignore = "slow"]
fn the_counterexample_of_a_witness_is_printed_under_either_name_of_the_option() {
    let dir = folder("spec-counterexample");
    let lines =
        |option: &str| prints(&dir, &format!("spec paxos --cfg wit_overruled {option}"), 0).lines().count();
    let with = lines("--counterexample");
    assert!(with > lines(""));
    assert_eq!(lines("--story"), with);
}

#[test]
#[ignore = "slow"]
fn an_edited_spec_is_checked_and_its_counterexample_names_the_actions() {
    let dir = folder("spec-edited");
    let specs = dir.join("tla/raft");
    copy(&own("../tla/raft"), &specs);
    write_file(&specs, "Raft.tla", read_file(&specs, "Raft.tla").replace("IsFree(s, m.from)", "TRUE"));
    for (folder, option) in [(dir.clone(), ""), (dir.join("tla"), "--specs .")] {
        let output = exits(&folder, &format!("spec raft --cfg small_late_vote {option}"), 1);
        has(&stdout(&output), " HandleRequestVoteRequest(s");
    }
    assert_snapshot!(stderr_of(&dir, "spec raft --specs nowhere", 2), @"
    error: nowhere/expected.toml: No such file or directory (os error 2)
    --specs takes a folder like tla/, with an expected.toml in each of its folders; `synod spec My.tla` needs none
    ");
}

const OWN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tla/tests/specs");

#[test]
fn a_module_is_checked_with_its_cfg() {
    let mut outputs = Vec::new();
    for (line, code) in [
        ("spec Lease.tla", 0),
        ("spec Wallet.tla", 1),
        ("spec TwoLocks.tla", 1),
        ("spec Clock.tla --cfg ends", 0),
        ("spec Clock.tla --cfg weak", 1),
        ("spec Clock.tla", 2),
        ("spec Library.tla --cfg Bit.small.cfg --engine tla-checker", 2),
    ] {
        let output = output_of(Path::new(OWN), line, code);
        // The headline ends with the engine and a wall time.
        let lines =
            output.lines().map(|line| line.split_once("  (tla-checker").map_or(line, |(verdict, _)| verdict));
        outputs.push(crate::transcript(line, &lines.collect::<Vec<_>>().join("\n")));
    }
    assert_snapshot!(outputs.concat(), @r#"
    $ spec Lease.tla
    Lease.small.cfg  holds: 2 distinct states, depth 2; no deadlock
      holds        TypeOK, deadlock freedom
    $ spec Wallet.tla
    Wallet.small.cfg  VIOLATED: WithinLimit
        1 initial state
            balance = 0
        2 Change(50)
            balance = 50
        3 Change(50)
            balance = 100
        4 Change(50)
            balance = 150
      violated     WithinLimit
      not checked  deadlock freedom (the search stopped at the violation of WithinLimit)
    $ spec TwoLocks.tla
    TwoLocks.small.cfg  VIOLATED: deadlock freedom
        1 initial state
            owner = [a |-> "nobody", b |-> "nobody"]
        2 Take("p", "a")
            owner = [a |-> "p", b |-> "nobody"]
        3 Take("q", "b")
            owner = [a |-> "p", b |-> "q"]
      deadlock: no action is enabled. Look for a wrong guard or a missing prime. If the spec may end, write CHECK_DEADLOCK FALSE into its cfg
      violated     deadlock freedom
    $ spec Clock.tla --cfg ends
    Clock.ends.cfg  holds: 2 distinct states, depth 1; deadlocks were not checked
      holds        Early
      not checked  deadlock freedom (CHECK_DEADLOCK is off)
      never fired  Ring
    $ spec Clock.tla --cfg weak
    Clock.weak.cfg  VIOLATED: Rings
        1 initial state
            hour = 0
            rang = FALSE
        2 Tick
            hour = 1
        3 Tick
            hour = 2
          Tick leads back to state 1
      repeats forever from state 1
      violated     Rings
      holds        deadlock freedom
    $ spec Clock.tla
    error: Clock.tla: there is no Clock.cfg; name one with --cfg: Clock.bounded.cfg, Clock.constraint.cfg, Clock.ends.cfg, Clock.initial.cfg, Clock.no_ring.cfg, Clock.steps.cfg, Clock.strong.cfg, Clock.unfair.cfg, Clock.weak.cfg
    $ spec Library.tla --cfg Bit.small.cfg --engine tla-checker
    error: Bit.small.cfg:1: `Spec` is not defined
    "#);
    let document = crate::json_of(&exits(Path::new(OWN), "spec Square.tla --json", 1));
    assert_eq!(document["violated"], "NotNegative");
}

#[test]
fn traces_at_the_memory_limit_get_a_remedy_that_applies() {
    let body = "EXTENDS Naturals VARIABLE x Init == x \\in 1..100000 Next == x' = x";
    let dir = crate::spec_verdicts::model("spec-traces-memory", &[("M", body)], "INIT Init NEXT Next");
    has(&stderr_of(&dir, "spec M.tla --traces out --memory 100KB", 3), "or a smaller --max-steps");
}

#[test]
fn traces_are_written_for_a_model_or_for_its_counterexample() {
    let body = "VARIABLE x Init == x = 0 Set(v) == x' = v Next == Set(0) \\/ Set(1) Zero == x = 0";
    let dir =
        crate::spec_verdicts::model("spec-traces", &[("M", body)], "INIT Init NEXT Next INVARIANT Zero");
    has(&prints(&dir, "spec M.tla --traces out", 0), "wrote out: 4 of 4 transitions (100 %)");
    let sample = crate::json_of(&exits(&dir, "spec M.tla --traces out --max-steps 3 --seed 7 --json", 0));
    assert_eq!(sample["sampled_by"], 7);
    exits(&dir, "spec M.tla --traces out --counterexample --jobs 1", 1);
    has(&read_file(&dir, "out/M.counterexample-000001.itf.json"), r#""mbt::actionTaken":"Set""#);
    has(&stderr_of(&dir, "spec M.tla M.cfg", 2), "spec M.tla --cfg M.cfg`");
    for line in ["raft --traces out", "M.tla --traces M.cfg", "M.tla --seed 1", "M.tla --jobs 0"] {
        exits(&dir, &format!("spec {line}"), 2);
    }
}

#[test]
fn a_folder_with_expectations_is_read_as_tlc_reads_it() {
    let dir = folder("spec-own");
    fs::create_dir(dir.join("own")).expect("a folder can be made");
    for file in ["Square.tla", "Square.small.cfg", "TwoLocks.tla", "TwoLocks.small.cfg"] {
        fs::copy(Path::new(OWN).join(file), dir.join("own").join(file)).expect("it can be copied");
    }
    let expected = "model = [{ cfg = 'own/Square.small', breaks = 'NotNegative' }, { cfg = 'own/TwoLocks.small', distinct = 6 }]";
    write_file(&dir, "own/expected.toml", expected);
    assert_snapshot!(stderr(&exits(&dir, "spec own --specs .", 0)), @"note: deadlocks are checked only with CHECK_DEADLOCK TRUE in a model's cfg, or by `synod spec My.tla`");
    write_file(&dir, "own/TwoLocks.small.cfg", "SPECIFICATION Spec CHECK_DEADLOCK TRUE");
    has(&prints(&dir, "spec own --specs .", 1), "deadlock freedom is violated");
}

#[test]
fn a_pluscal_algorithm_needs_a_translation_and_only_that_is_checked() {
    let dir = folder("spec-pluscal");
    write_file(&dir, "A.cfg", "INIT Init NEXT Next");
    let translation = "\\* BEGIN TRANSLATION\nVARIABLE x\nInit == x = 0\nNext == x' = 0\n";
    let mut messages = Vec::new();
    for (translation, code) in [("", 2), (translation, 0)] {
        let text =
            format!("---- MODULE A ----\n(* --algorithm A begin skip; end algorithm *)\n{translation}====\n");
        write_file(&dir, "A.tla", text);
        let output = crate::program(&dir, "spec A.tla").env("TLA2TOOLS_JAR", "").output();
        assert_eq!(output.status.code(), Some(code));
        messages.push(stderr(&output));
    }
    assert_snapshot!(messages.concat(), @"
    error: A.tla: its PlusCal algorithm has no translation; run `java -cp tla2tools.jar pcal.trans -nocfg A.tla`
    warning: the cfg names no INVARIANT and no PROPERTY, so only deadlocks were looked for
    warning: the TLA+ of A.tla was checked, and not the PlusCal algorithm; after each edit of that, run `java -cp tla2tools.jar pcal.trans -nocfg A.tla`
    ");
}

#[cfg(feature = "algorithms")]
#[test]
#[ignore = "slow"]
fn an_algorithm_has_every_model_that_uses_its_spec() {
    for (algorithm, own, other) in
        [("dynamo", "MCDynamoRules.", "MCAbd"), ("2pc", "MCTwoPhase.", "MCThreePhase")]
    {
        let text = crate::prints(&folder("spec-of-algorithm"), &format!("spec {algorithm}"), 0);
        assert!(text.contains(own) && !text.contains(other), "{text}");
    }
}

#[test]
fn a_cfg_in_the_subfolder_is_found_by_its_name_or_as_if_it_lay_beside_its_module() {
    for cfg in ["small", "atomic-commit/MCTCommit.small.cfg", "atomic-commit/models/MCTCommit.small.cfg"] {
        let line = format!("spec atomic-commit/MCTCommit.tla --cfg {cfg}");
        crate::says(&crate::own("../tla"), &line, 1, "MCTCommit.small.cfg  VIOLATED: deadlock");
    }
    assert_snapshot!(crate::stderr_of(&crate::own("../tla/raft"), "spec Raft.tla", 2), @"error: Raft.tla: there is no Raft.cfg; check its model, MCRaft.tla");
}
