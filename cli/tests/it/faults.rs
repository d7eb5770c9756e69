//! The help and the manual follow the table of fault kinds, and traces and timelines carry typed fault
//! events.
use std::fs;

use serde_json::{Value, json};
use synod_protocol::fault::{Fault, FaultEvent, Phase};

use crate::{exits, film_data, folder, has, own, prints, read_file, report, write_file};

#[test]
fn the_help_names_every_fault_kind() {
    let dir = folder("fault-help");
    for flag in ["-h", "--help"] {
        let help = prints(&dir, &format!("run {flag}"), 0);
        Fault::ALL.iter().for_each(|kind| has(&help, kind.name()));
    }
}

#[test]
fn the_manual_lists_the_fault_kinds() {
    const HEADER: &str = "| class | timing | what happens |\n|---|---|---|\n";
    let row = |kind: &Fault| {
        let timing = format!("{:?}", kind.timing()).to_lowercase();
        format!("| `{kind}` | {timing} | {} |", kind.description())
    };
    let expected = Fault::ALL.iter().map(row).collect::<Vec<_>>().join("\n");
    let path = own("../docs/scenarios.md");
    let manual = fs::read_to_string(&path).unwrap();
    let (_, after_header) = manual.split_once(HEADER).unwrap();
    let (listed, _) = after_header.split_once("\n\n").unwrap();
    if std::env::var_os("UPDATE_DOCS").is_some() {
        fs::write(path, manual.replace(listed, &expected)).unwrap();
    } else {
        assert_eq!(listed, expected, "run this test with UPDATE_DOCS=1");
    }
}

fn lines(trace: &str) -> Vec<Value> {
    trace.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

pub(crate) fn fault_events(trace: &str) -> Vec<FaultEvent> {
    // Parsing every line of a long trace would take a minute.
    let candidates: String = trace.split_inclusive('\n').filter(|line| line.contains("\"fault\"")).collect();
    let faults = lines(&candidates).into_iter().filter(|step| step["what"].get("fault").is_some());
    faults.map(|step| serde_json::from_value(step["fault_event"].clone()).unwrap()).collect()
}

/// `power-failure` is a `Fault` without a variant in the older `Fault` enum. It crashes all three nodes
/// at once.
#[test]
#[ignore = "slow"]
fn a_kind_without_a_variant_in_the_released_enum_is_injected_and_repeats() {
    let dir = folder("power-failure");
    let run = report(
        &dir,
        "run raft --seed 1 --nodes 3 --ops 30 --sim-time 15s --faults power-failure --files trace --whole --out o",
    );
    let events = fault_events(&read_file(&dir, "o/trace.jsonl"));
    let faults: Vec<_> = events.iter().filter_map(FaultEvent::fault).collect();
    assert!(!faults.is_empty() && faults.iter().all(|fault| fault.kind == Fault::PowerFailure));
    assert_eq!(run["counts"]["crashes"], 3 * faults.len());
    let command = run["command"].as_str().unwrap().strip_prefix("synod ").unwrap();
    let mut again = crate::program(&dir, "");
    again.args(shlex::split(command).unwrap()).arg("--json");
    assert_eq!(crate::json_of(&again.output())["trace_hash"], run["trace_hash"]);
}

#[cfg(feature = "algorithms")]
#[test]
#[ignore = "slow"]
fn a_group_of_raft_whose_twin_breaks_its_safety_fails_the_run() {
    let dir = folder("raft-twins");
    has(&prints(&dir, "sweep spanner --seeds 14..15 --twins 1", 1), "Leader Completeness violated");
    has(&prints(&dir, "run sharded --seed 15 --twins 1 --files none", 1), "Leader Completeness violated");
}

#[cfg(feature = "algorithms")]
#[test]
#[ignore = "slow"]
fn the_summary_names_the_cut_off_nodes_while_byzantine_nodes_stay_active() {
    let dir = folder("cut-off");
    let summary = prints(
        &dir,
        "run pbft --nodes 7 --twins 1 --seed 1 --faults none --ops 4 --sim-time 1s --files trace --whole --out o",
        0,
    );
    let events = fault_events(&read_file(&dir, "o/trace.jsonl"));
    let phase = events.iter().find(|event| {
        matches!(event, FaultEvent::Phase(Phase::Liveness { byzantine_active: true, cut_off, .. }) if !cut_off.is_empty())
    });
    has(&summary, &phase.unwrap().to_string());
}

/// A timeline must not depend on the text if a trace has events, and must not need events, which older traces
/// lack.
#[test]
#[ignore = "slow"]
fn a_timeline_has_the_same_faults_from_events_alone_and_from_text_alone() {
    let dir = folder("fault-timeline");
    exits(
        &dir,
        "run raft --seed 3 --ops 20 --sim-time 14s --faults partition,one-way --files trace --whole --out o",
        0,
    );
    let trace = read_file(&dir, "o/trace.jsonl");
    let (header, steps) = trace.split_once('\n').unwrap();
    let fault_rows = |edit: fn(&mut Value)| {
        let mut steps = lines(steps);
        steps.iter_mut().filter(|step| step.get("fault_event").is_some()).for_each(edit);
        let steps: String = steps.iter().map(|step| format!("{step}\n")).collect();
        write_file(&dir, "edited.jsonl", format!("{header}\n{steps}"));
        exits(&dir, "trace edited.jsonl --html edited.html", 0);
        let page: Value = serde_json::from_str(&film_data(&read_file(&dir, "edited.html"))).unwrap();
        page[0]["fault_rows"].as_array().unwrap().clone()
    };
    let from_events = fault_rows(|step| step["what"]["fault"]["what"] = json!("reworded"));
    let from_text = fault_rows(|step| _ = step.as_object_mut().unwrap().remove("fault_event"));
    assert_eq!(from_events, from_text);
    assert!(from_events.iter().any(|row| row["ends"].is_u64()));
    assert!(from_events.iter().any(|row| row["isolated"] != json!([])));
}

#[test]
#[ignore = "slow"]
fn a_sweep_injects_such_a_kind_in_runs_of_a_few_seconds() {
    let sweep = report(&folder("power-failure-sweep"), "sweep raft --seeds 0..2 --faults power-failure");
    assert!(sweep["tally"]["counts"]["crashes"].as_u64().unwrap() >= 3, "{sweep}");
}

#[test]
fn such_a_kind_is_refused_with_a_remedy_where_it_cannot_be_named() {
    let dir = folder("power-failure-refused");
    for options in ["--faults none,power-failure", "--faults power-failure,", "--set load.nemesis.quake=none"]
    {
        exits(&dir, &format!("run raft {options}"), 2);
    }
    write_file(&dir, "s.toml", r#"faults = ["power-failure"]"#);
    insta::assert_snapshot!(crate::usage_error(&dir, "run raft --scenario s.toml"), @r#"error: --scenario s.toml, line 1: power-failure cannot be named here; write nemesis.power-failure = "every 2000ms..10000ms for 500ms..3000ms" under [config]"#);
}

#[test]
#[ignore = "slow"]
fn an_excerpt_of_a_long_run_has_the_time_of_each_fault() {
    let dir = folder("fault-times");
    let times = |options: &str| {
        exits(&dir, &format!("run raft --seed 7 --files trace --out o {options}"), 0);
        let mut times = Vec::new();
        let mut from_gaps = 0;
        for line in lines(&read_file(&dir, "o/trace.jsonl")) {
            let omitted = line["fault_times"].as_array().cloned().unwrap_or_default();
            from_gaps += omitted.len();
            times.extend(omitted);
            times.extend(line.get("fault_event").map(|_| line["at"].clone()));
        }
        (times, from_gaps)
    };
    let (of_excerpt, from_gaps) = times("");
    assert!(from_gaps > 0);
    assert_eq!(of_excerpt, times("--whole").0);
}
