//! `synod spec My.tla` says what it checked, and never "holds" of what it did not.
use std::{fs, path::PathBuf};

use insta::assert_snapshot;
use serde_json::{Value as Json, json};
use synod_tests_child::lines_labelled;

use crate::{
    exits, folder, has, json_of, prints, program, report, stderr, stdout, synod, usage_errors, write_file,
};

/// Returns a folder with these modules, each a name and a body, and with a cfg for the last one.
pub(crate) fn model(test: &str, modules: &[(&str, &str)], cfg: &str) -> PathBuf {
    let dir = folder(test);
    for (name, body) in modules {
        write_file(&dir, format!("{name}.tla"), format!("---- MODULE {name} ----\n{body}\n====\n"));
    }
    write_file(&dir, format!("{}.cfg", modules[modules.len() - 1].0), cfg);
    dir
}

const COUNTER: &str =
    "EXTENDS Integers\nVARIABLE x\nInit == x = 0\nNext == x' = (x + 1) % 4\nInv == x < 3\nKnown == x < 4";

const QUEUE: &str = r"EXTENDS Integers, Sequences
VARIABLES q, n
Init == q = <<>> /\ n = 0
Next == \E v \in 1..3 : q' = Append(q, [id |-> n, val |-> v]) /\ n' = n + 1";

#[test]
fn an_action_that_never_fires_is_named() {
    let body = r"EXTENDS Integers
VARIABLES x, y
Init == x = 0 /\ y = 0
Flip == x' = 1 - x /\ UNCHANGED y
Break == y' = 7 /\ UNCHANGED <<x, y>>
Next == Flip \/ Break
Inv == y # 7";
    let output =
        exits(&model("spec-dead", &[("M", body)], "INIT Init NEXT Next INVARIANT Inv"), "spec M.tla", 0);
    assert!(
        stdout(&output).ends_with("  holds        Inv, deadlock freedom\n  never fired  Break\n"),
        "{output:?}"
    );
}

#[test]
fn a_cfg_may_repeat_the_keyword_constant() {
    let body = "CONSTANTS A, B\nASSUME A # B";
    exits(&model("spec-constants", &[("M", body)], "CONSTANT A = 1 CONSTANT B = 2"), "spec M.tla", 0);
}

#[test]
fn a_cfg_without_a_property_gets_a_warning() {
    let dir = model("spec-nothing", &[("M", COUNTER)], "INIT Init\nNEXT Next\nINVARIANT\n\\* Inv\n");
    assert_snapshot!(stderr(&synod(&dir, "spec M.tla")), @"warning: the cfg names no INVARIANT and no PROPERTY, so only deadlocks were looked for");
}

#[test]
fn the_document_has_a_verdict_for_each_property() {
    let dir = model("spec-document", &[("M", COUNTER)], "INIT Init NEXT Next INVARIANTS Known Inv");
    let document: Json = json_of(&synod(&dir, "spec M.tla --json"));
    let reason = "the search stopped at the violation of Inv";
    let verdicts = json!([
        { "property": "Known", "verdict": "not-checked", "reason": reason },
        { "property": "Inv", "verdict": "violated" },
        { "property": "deadlock freedom", "verdict": "not-checked", "reason": reason },
    ]);
    assert_eq!(document["properties"], verdicts);
    let document: Json = json_of(&synod(&dir, "spec crdt --cfg small_three --json"));
    assert_eq!(document["models"][0]["properties"][0]["verdict"], "holds");
}

#[test]
fn a_model_without_an_end_stops_at_the_memory_limit() {
    let dir = model("spec-memory", &[("M", QUEUE)], "INIT Init NEXT Next");
    let output = exits(&dir, "spec M.tla --engine tla-checker --memory 4MB", 3);
    assert_snapshot!(crate::without_numbers(&stderr(&output)), @"
    error: tla-checker stopped at a limit (memory) in M.cfg, after # states: there is no verdict
      try a larger --memory, smaller constants, or --engine tlc. If a variable can grow without end, bound it with a CONSTRAINT
    note: --simulate looks for a violation in random walks, which need little memory
    ");
    assert_snapshot!(crate::without_numbers(&lines_labelled(&stdout(&output), "not")), @"not checked  deadlock freedom (the search reached its memory limit after # states)");
}

#[test]
fn a_model_without_an_end_stops_at_the_time_limit() {
    let dir = model("spec-timeout", &[("M", QUEUE)], "INIT Init NEXT Next");
    has(&stderr(&exits(&dir, "spec M.tla --timeout 50ms", 3)), "stopped at a limit (time)");
    // A limit that ends before the spec is read gives no report, and a busy machine needs a while for that.
    has(&prints(&dir, "spec M.tla --simulate --max-steps 1000000000 --timeout 2s", 3), "inconclusive");
}

#[test]
fn the_deadlock_flag_of_tlc_turns_the_check_off() {
    let body = "VARIABLE x\nInit == x = 0\nNext == x = 0 /\\ x' = 1\nInv == x = x";
    let dir =
        model("spec-no-deadlock", &[("M", body)], "INIT Init NEXT Next INVARIANT Inv CHECK_DEADLOCK TRUE");
    exits(&dir, "spec M.tla", 1);
    for flag in ["-deadlock", "--no-deadlock"] {
        has(&prints(&dir, &format!("spec {flag} M.tla"), 0), "deadlocks were not checked");
    }
    exits(&dir, "spec M.tla -deadlock --simulate --max-steps 10", 3);
}

#[test]
fn a_saved_model_of_the_toolbox_has_its_own_settings_and_its_own_copy() {
    let spec = "VARIABLE x\nInit == x = 0\nNext == x = 0 /\\ x' = 1\nInv == x = x";
    let dir = model("spec-toolbox", &[("M", spec)], "");
    let saved = dir.join("M.toolbox/Model_1");
    fs::create_dir_all(&saved).expect("a folder can be made");
    fs::copy(dir.join("M.tla"), saved.join("M.tla")).expect("it can be copied");
    write_file(&saved, "MC.tla", "---- MODULE MC ----\nEXTENDS M\n====\n");
    write_file(&saved, "MC.cfg", "INIT Init NEXT Next INVARIANT Inv");
    exits(&saved, "spec MC.tla", 1);

    let setting = r#"<booleanAttribute key="modelCorrectnessCheckDeadlock" value="false"/>"#;
    write_file(&dir, "M.toolbox/M___Model_1.launch", setting);
    assert_eq!(stderr(&exits(&saved, "spec MC.tla", 0)), "");

    write_file(&dir, "M.tla", "---- MODULE M ----\nVARIABLE y\n====\n");
    has(&stderr(&exits(&dir, "spec M.toolbox/Model_1/MC.tla", 3)), "M.tla differs from this copy");
    has(&stderr(&exits(&dir, "spec M.toolbox/M___Model_1.launch", 2)), "run it there once");
    has(&stderr(&exits(&dir, "spec M.tla -config M.tla", 2)), "a cfg inside a module");
}

#[test]
fn an_option_without_an_effect_is_named() {
    let dir = model("spec-unused", &[("M", COUNTER)], "INIT Init NEXT Next INVARIANT Known");
    for option in ["--up-to ci", "--only Next", "--action Next"] {
        let output = exits(&dir, &format!("spec M.tla --engine tla-checker {option}"), 0);
        has(&stderr(&output), &format!("warning: {} has no effect here", option.split(' ').next().unwrap()));
    }
    assert_eq!(stderr(&exits(&dir, "spec M.tla --timeout 1m --memory 1GB --jobs 2", 0)), "");
    assert_eq!(stderr(&exits(&dir, "spec M.tla -workers auto", 0)), "");
    has(&stderr(&exits(&dir, "spec crdt --cfg small_three --cfg mispelt", 2)), "no such model");
}

#[test]
fn an_edited_folder_shows_its_violation_before_the_changed_counts() {
    let dir = model("spec-leads", &[("M", COUNTER)], "");
    fs::create_dir(dir.join("own")).expect("a folder can be made");
    fs::copy(dir.join("M.tla"), dir.join("own/M.tla")).expect("it can be copied");
    let mut expected = String::new();
    for (name, invariant) in [("counted", "Known"), ("broken", "Inv"), ("also_broken", "Inv")] {
        write_file(&dir, format!("own/M.{name}.cfg"), format!("INIT Init NEXT Next INVARIANT {invariant}"));
        expected += &format!("[[model]]\ncfg = 'own/M.{name}'\ndistinct = 3\n");
    }
    write_file(&dir, "own/expected.toml", expected);

    let text = prints(&dir, "spec own --specs .", 1);
    let models: Vec<_> =
        text.lines().filter_map(|line| line.strip_prefix("own/M.")?.split(' ').next()).collect();
    assert_eq!(models, ["broken", "counted", "also_broken"]);
    has(text.lines().next().unwrap(), "Inv is violated");
    assert_eq!(text.matches("initial state").count(), 1, "{text}");
}

#[test]
fn safety_holds_if_only_liveness_reaches_the_memory_limit() {
    let body = COUNTER.replace("% 4", "% 2000")
        + "\nTyped == x \\in Nat\nLive == \\A k \\in 1..999 : <>(x = k)\nSeen == <<x>>";
    let cfg = "INIT Init NEXT Next INVARIANT Typed PROPERTY Live VIEW Seen";
    let dir = model("spec-liveness", &[("M", &body)], cfg);
    let output = exits(&dir, "spec M.tla --engine tla-checker --memory 1200KB", 3);
    assert_snapshot!(stdout(&output).lines().take(2).collect::<Vec<_>>().join("\n"), @"
    holds        Typed, deadlock freedom
    not checked  Live (all 2000 states were searched, and only the check of liveness ran out of memory)
    ");
    has(&stderr(&output), "without VIEW");
    let document = report(&dir, "spec M.tla --engine tla-checker --memory 100KB");
    assert_eq!(document["properties"][0]["verdict"], "not-checked");
}

#[test]
fn the_module_of_a_name_or_a_cfg_is_suggested() {
    let dir = model("spec-suggested", &[("Q", COUNTER)], "INIT Init NEXT Next");
    assert_snapshot!(usage_errors(&dir, &["spec Q", "spec Q.cfg"]), @"
    $ spec Q
    error: there is no spec of Q; did you mean `synod spec Q.tla`?
    $ spec Q.cfg
    error: there is no spec of Q.cfg; did you mean `synod spec Q.tla --cfg Q.cfg`?
    ");
}

/// Returns the program with this script in the place of `java`. Its function `say` prints a message of TLC.
#[cfg(unix)]
fn with_fake_java(dir: &std::path::Path, line: &str, script: &str) -> synod_tests_child::Program {
    use std::os::unix::fs::PermissionsExt;

    let say = r#"say() { printf '@!@!@STARTMSG %s:0 @!@!@\n%s\n@!@!@ENDMSG %s @!@!@\n' $1 "$2" $1; }"#;
    write_file(dir, "java", format!("#!/bin/sh\n{say}\n{script}\n"));
    fs::set_permissions(dir.join("java"), fs::Permissions::from_mode(0o755)).expect("it may run");
    let mut synod = program(dir, line);
    synod.env("PATH", format!("{}:/usr/bin:/bin", dir.display())).env("TLA2TOOLS_JAR", dir.join("java"));
    synod
}

/// 2193 reports success, and 2199 the statistics.
#[cfg(unix)]
const SUCCESS: &str = "say 2193 'No error'; say 2199 '9 states generated, 28669 distinct states found, 0 states left on queue.'";

#[cfg(unix)]
#[test]
fn the_success_of_tlc_counts_only_after_a_whole_and_sound_search() {
    let dir = model("spec-tlc", &[("M", COUNTER)], "INIT Init NEXT Next INVARIANT Known VIEW x");
    // 2185 starts the search, and 2212 the check of liveness.
    for (messages, code) in
        [(SUCCESS.into(), 0), (SUCCESS.replace(" 0 ", " 1 "), 3), (format!("say 2212 ''; {SUCCESS}"), 3)]
    {
        let script = format!("say 2185 ''; echo 12345; {messages}");
        let document: Json =
            json_of(&with_fake_java(&dir, "spec M.tla --engine tlc --json", &script).output());
        assert_eq!(document["exit"], code, "{document}");
        assert!(messages.contains("2212") || document["printed"] == json!(["12345"]), "{document}");
    }
}

#[cfg(unix)]
#[test]
fn tlc_runs_again_without_a_false_symmetry_and_to_find_a_fair_behaviour() {
    let body = r"EXTENDS TLC  CONSTANT N  VARIABLE x  Init == x \in N  Next == x' = x
Alike == Permutations(N)  First == x = CHOOSE n \in N : TRUE  Ends == <>FALSE";
    // This TLC checks liveness if it is asked to, and finds a deadlock in a cfg with none of these words.
    let script = format!(
        r#"while [ "$1" != -config ]; do shift; done; grep -q PROPERTY "$2" && say 2212 ''
        if grep -Eq 'SYMMETRY|VIEW|PROPERTY' "$2"; then {SUCCESS}; else say 2114 ''; fi"#
    );
    for (sections, code) in
        [("SYMMETRY Alike", 0), ("SYMMETRY Alike INVARIANT First", 1), ("VIEW N", 1), ("PROPERTY Ends", 3)]
    {
        let dir = model(
            "spec-doubts",
            &[("M", body)],
            &format!("INIT Init NEXT Next CONSTANT N = {{a, b}} {sections}"),
        );
        let document: Json =
            json_of(&with_fake_java(&dir, "spec M.tla --engine tlc --json", &script).output());
        assert_eq!(document["exit"], code, "{sections}: {document}");
    }
}

#[cfg(unix)]
#[test]
fn a_keyword_of_a_newer_tlc_ends_the_invariants() {
    let dir = model("spec-keyword", &[("M", COUNTER)], "INIT Init NEXT Next INVARIANT Known _SOMEDAY Init");
    let output = with_fake_java(&dir, "spec M.tla --engine tlc --json", SUCCESS).output();
    let properties = json_of(&output)["properties"].to_string();
    assert!(properties.contains("Known") && !properties.contains("Init"), "{properties}");
}

#[cfg(unix)]
#[test]
fn java_and_its_folder_end_with_synod() {
    let dir = model("spec-killed", &[("M", COUNTER)], "INIT Init NEXT Next");
    let temporary = dir.join("tmp");
    fs::create_dir(&temporary).expect("a folder can be made");
    let script = "echo $$ > pid; sleep 1; kill -KILL $PPID; exec sleep 60";
    with_fake_java(&dir, "spec M.tla --engine tlc", script).env("TMPDIR", &temporary).output();

    let wait = "while ls tmp/* || ps -o stat= -p $(cat pid) | grep -v Z; do sleep 0.1; done";
    let mut shell = synod_tests_child::Program::shell(wait);
    assert!(shell.current_dir(&dir).limit(std::time::Duration::from_secs(30)).output().status.success());
}

#[cfg(unix)]
#[test]
fn the_translator_decides_what_the_checksums_cannot() {
    let dir = model("spec-retranslated", &[("M", "")], "INIT Init NEXT Next");
    fs::copy(crate::own("../tla/tests/it/pluscal/labelled.tla"), dir.join("M.tla"))
        .expect("it can be copied");
    for (script, code) in [("cp M.tla \"$6\"", 0), ("sed 's/= 1/= 2/' M.tla > \"$6\"", 3), ("true", 3)] {
        let output = with_fake_java(&dir, "spec M.tla", script).output();
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }
}

#[cfg(unix)]
#[test]
#[ignore = "slow"]
fn tlc_takes_over_a_model_that_proves_large() {
    let dir = model("spec-takeover", &[("M", QUEUE)], "INIT Init NEXT Next");
    for line in ["spec M.tla --memory 1MB", "spec crdt --cfg large --memory 100KB"] {
        let output = with_fake_java(&dir, line, SUCCESS).output();
        let text = stdout(&output);
        assert!(text.contains("a model this large") && text.contains("TLC checked the model"), "{output:?}");
    }
}

#[test]
fn a_refinement_with_fairness_is_refuted() {
    let job = r"VARIABLE done
Finish == ~done /\ done' = TRUE
Spec == done = FALSE /\ [][Finish]_done /\ WF_done(Finish)";
    let worker = r"EXTENDS Naturals
VARIABLE tries
Retry == tries' = 1 - tries
Spec == tries = 0 /\ [][Retry]_tries /\ WF_tries(Retry)
J == INSTANCE Job WITH done <- FALSE
Refines == J!Spec";
    let dir =
        model("spec-refines", &[("Job", job), ("Worker", worker)], "SPECIFICATION Spec PROPERTY Refines");
    has(&prints(&dir, "spec Worker.tla", 1), "VIOLATED: Refines");
}

#[test]
fn a_pluscal_algorithm_in_any_module_gets_a_warning() {
    let count = r"EXTENDS Naturals
(* --algorithm Count { variable x = 0; { while (TRUE) { x := (x % 2) + 5 } } } *)
\* BEGIN TRANSLATION
VARIABLE x
Init == x = 0
Next == x' = (x % 2) + 1
\* END TRANSLATION";
    for between in ["EXTENDS Naturals,\n  Count", "EXTENDS Naturals\nVARIABLE x\nINSTANCE Count"] {
        let modules = [("Count", count), ("Between", between), ("MC", "EXTENDS Between\nSmall == x < 3")];
        let dir = model("spec-stale", &modules, "INIT Init NEXT Next INVARIANT Small");
        let output = program(&dir, "spec MC.tla").env("TLA2TOOLS_JAR", "").output();
        insta::allow_duplicates! {
            assert_snapshot!(stderr(&output), @"warning: the TLA+ of Count.tla was checked, and not the PlusCal algorithm; after each edit of that, run `java -cp tla2tools.jar pcal.trans -nocfg Count.tla`");
        }
    }
}

#[test]
fn a_simulation_is_violated_or_inconclusive() {
    let dir = model("spec-simulate", &[("M", COUNTER)], "INIT Init NEXT Next INVARIANT Known");
    write_file(&dir, "M.wrong.cfg", "INIT Init NEXT Next INVARIANT Inv");
    for format in ["", " --json"] {
        let text = stdout(&exits(&dir, &format!("spec M.tla --simulate --max-steps 50{format}"), 3));
        assert!(text.contains("no random walk violated it") && !text.contains("holds"), "{text}");
    }
    let text = stdout(&exits(&dir, "spec M.tla --cfg wrong --simulate --seed 7", 1));
    assert!(text.contains("x = 3") && text.contains("random walk 1 of --seed 7"), "{text}");
}

#[test]
fn an_error_shows_the_output_the_expression_and_the_path() {
    let body = "EXTENDS Sequences, TLC\nVARIABLE q\nInit == q = <<7>>\nNext == /\\ PrintT(Len(q))\n        /\\ q' = Tail(q)";
    let output = exits(
        &model("spec-error-path", &[("M", body)], "INIT Init NEXT Next"),
        "spec M.tla --engine tla-checker",
        2,
    );
    assert_snapshot!(stdout(&output) + &stderr(&output), @"
    1
    0
    error: M.tla:6: in Next, Tail is applied to <<>>; guard it with `… # <<>>`
      in the expression Tail(q)
            q = <<>>
      at the end of this path:
        1 initial state
            q = <<7>>
        2 Next
            q = <<>>
    ");
}

/// The allocator reserves a gibibyte if it can, which leaves the least room just above that.
#[cfg(target_os = "linux")]
#[test]
fn a_small_spec_works_in_a_small_address_space() {
    let dir = model("spec-ulimit", &[("M", COUNTER)], "INIT Init NEXT Next INVARIANT Known");
    for kilobytes in [600_000, 1_500_000] {
        let script = format!("ulimit -v {kilobytes}; exec \"$0\" spec M.tla --engine tla-checker");
        let mut shell = synod_tests_child::Program::new("sh");
        let output = shell.args(["-c", &script, env!("CARGO_BIN_EXE_synod")]).current_dir(&dir).output();
        assert!(stdout(&output).contains("holds: 4 distinct states"), "{kilobytes}: {output:?}");
    }
}
