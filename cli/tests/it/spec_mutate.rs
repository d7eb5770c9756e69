//! `synod spec My.tla --mutate` counts a mutant as caught only if a property breaks.
use insta::assert_snapshot;
use serde_json::{Value as Json, json};

use crate::{has, json_of, spec_verdicts::model, stderr_of, stdout, synod, write_file};

const LOCK: &str = r"EXTENDS Naturals
VARIABLES held, n
Init == held = {} /\ n = 0
Count == n < 2 /\ n' = n + 1
Take(p) == /\ \A q \in 1..2 : q \notin held
           /\ held' = held \cup {p}
           /\ Count
Drop(p) == p \in held /\ <<TRUE, TRUE>>[p] /\ held' = held \ {p} /\ UNCHANGED n
Next == \E p \in (1..3) \ {3} : Take(p) \/ Drop(p)
Mutex == held # {1, 2}";

#[test]
#[ignore = "slow"]
fn each_mutant_is_reported_as_what_it_is() {
    let dir = model("mutate", &[("M", LOCK)], "INIT Init NEXT Next INVARIANT Mutex CHECK_DEADLOCK FALSE");
    let list = r"harmless = [{ why = 'it is true', mutants = ['Drop: <<TRUE, TRUE>>[p] --> TRUE', 'Gone', 'Take: \A q \in 1..2 : q \notin held --> TRUE'] }]";
    write_file(&dir, "M.harmless.toml", list);
    let output = synod(&dir, "spec M.tla --mutate --timeout 2s --json");
    let report: Json = json_of(&output);
    let line = |it: &Json| ["result", "name"].map(|key| it[key].as_str().expect("a text")).join(" ");
    let lines: Vec<_> = report["mutants"].as_array().expect("a list").iter().map(line).collect();
    let expected = r"limit Count: n < 2 --> TRUE
survived Count: n < 2 --> n > 2
survived Count: n' = n + 1 --> UNCHANGED n
caught Take: \A q \in 1..2 : q \notin held --> TRUE
caught Take: \A q \in 1..2 : q \notin held --> \E q \in 1..2 : q \notin held
survived Take: q \notin held --> q \in held
survived Take: held' = held \cup {p} --> UNCHANGED held
survived Drop: p \in held --> TRUE
survived Drop: p \in held --> p \notin held
harmless Drop: <<TRUE, TRUE>>[p] --> TRUE
survived Drop: held' = held \ {p} --> UNCHANGED held
error Next: (1..3) \ {3} --> (1..3)";
    assert_eq!(lines.join("\n"), expected);
    assert_eq!(report["stale"][0], json!({ "file": "M.harmless.toml", "name": "Gone" }));
    assert_eq!((report["stale"].as_array().map(Vec::len), output.status.code()), (Some(2), Some(1)));
    let text = stdout(&synod(&dir, "spec M.tla --mutate --timeout 2s"));
    has(&text, "M.tla:5  survived: a model has fewer states or steps\n  Count: n < 2 --> n > 2\n");
}

#[test]
fn properties_are_not_mutated_and_a_witness_must_stay_reachable() {
    let spec = r"EXTENDS Naturals
VARIABLE x
Init == x = 0
Small(n) == n < 3
Next == \E d \in ({1, 9} \ {9}) : x' = (x + d) % 12 /\ Small(x')
Safe == Small(x)
Itself == [][Next]_x
NeverTwo == x # 2";
    let dir =
        model("mutate-shared", &[("M", spec)], "INIT Init NEXT Next INVARIANT Safe CHECK_DEADLOCK FALSE");
    write_file(&dir, "M.wit_two.cfg", "INIT Init NEXT Next INVARIANT NeverTwo CHECK_DEADLOCK FALSE");
    let details = |line| {
        let report: Json = json_of(&synod(&dir, line));
        let line = |it: &Json| ["after", "detail"].map(|key| it[key].as_str().expect("a text")).join(": ");
        report["mutants"].as_array().expect("a list").iter().map(line).collect::<Vec<_>>().join("\n")
    };
    let expected = "n > 3: a model has fewer states or steps
{1, 9}: all models have as many states and steps as before
UNCHANGED x: a model has fewer states or steps
x: a model has fewer states or steps
TRUE: Safe breaks in M";
    assert_eq!(details("spec M.tla --mutate --json"), expected);
    write_file(&dir, "M.own.cfg", "INIT Init NEXT Next PROPERTY Itself CHECK_DEADLOCK FALSE");
    assert!(!details("spec M.tla --mutate --json --cfg own").contains("breaks"));
    let only = "spec M.tla --mutate --json --cfg M.cfg --cfg wit_two --only Small:";
    assert_eq!(details(only), "n > 3: the witness M.wit_two is no longer reachable");
}

#[test]
fn assigned_values_are_mutated() {
    let spec = r#"EXTENDS Naturals
VARIABLE job
Init == job = [state |-> "new", tries |-> 0, ok |-> FALSE]
Try == LET next == job.tries + 1 IN job.state = "new" /\ job' = [job EXCEPT !.state = "running", !.tries = next]
End == job.state = "running" /\ job' = [state |-> "done", tries |-> 0, ok |-> TRUE]
Next == Try \/ End
Sound == job.tries < 2 /\ (job.state = "done" => job.ok)"#;
    let dir =
        model("mutate-values", &[("M", spec)], "INIT Init NEXT Next INVARIANT Sound CHECK_DEADLOCK FALSE");
    let report: Json = json_of(&synod(&dir, "spec M.tla --mutate --json"));
    for (result, name) in [
        ("survived", "Try: job.tries + 1 --> job.tries"),
        ("survived", "Try: !.tries = next --> !.tries = @"),
        ("caught", r#"Try: state = "running" --> state = "done""#),
        ("survived", r#"End: state |-> "done" --> state |-> "new""#),
        ("survived", "End: tries |-> 0 --> tries |-> 1"),
        ("caught", "End: ok |-> TRUE --> ok |-> FALSE"),
    ] {
        let mutant = report["mutants"].as_array().expect("a list").iter().find(|it| it["name"] == name);
        assert!(mutant.is_some_and(|it| it["result"] == result), "{name}: {report:#}");
    }
}

#[test]
fn a_spec_that_does_not_hold_or_has_no_property_is_refused() {
    let mut messages = Vec::new();
    for cfg in ["", "INVARIANT Init"] {
        let dir = model("mutate-refused", &[("M", LOCK)], &format!("INIT Init NEXT Next {cfg}"));
        messages.push(stderr_of(&dir, "spec M.tla --mutate", 2));
    }
    assert_snapshot!(messages.concat(), @"
    error: M.cfg: it names no INVARIANT or PROPERTY that could catch a mutant
    error: M.cfg: Init is violated without any mutation; fix that first
    ");
}
