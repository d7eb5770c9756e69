//! A counterexample says only what is true about lost records, nodes that are cut off, and the values of
//! writes.
use insta::assert_snapshot;
use serde_json::json;
use synod::simulator::{Config, Site, deviations::Draw};
use synod_lab::{
    Counterexample, Subject,
    counterexample::{Schedule, actions::Line, no_violation, replay::Until},
};

use super::{Do::*, *};
use crate::assert_says;

const SUBJECT: Subject = Subject::of::<Journal>();

fn failure(nodes: u32, at_boot: &[Do], course: Schedule) -> Counterexample {
    let run = Counterexample {
        seed: None,
        nodes,
        node: json!(at_boot),
        violation: no_violation("scripted"),
        course,
    };
    let replayed = (SUBJECT.replay)(&run, Until::default()).expect("the run is valid");
    assert_eq!(replayed.skipped, None);
    Counterexample { violation: replayed.violation.expect("the run fails"), ..run }
}

fn scripted(actions: &[Action<Journal>]) -> Counterexample {
    let line = |action: &Action<Journal>| Line { json: json!(action).to_string(), text: action.to_string() };
    failure(2, &[], Schedule::Actions(actions.iter().map(line).collect()))
}

/// Returns the notes and the diagram, shortened to about this many rows.
fn render(found: &Counterexample, rows: usize) -> String {
    let lines = [found.replayed_headline(&SUBJECT, None).split_off(2), found.diagram(&SUBJECT, rows).0];
    anstream::adapter::strip_str(&lines.concat().join("\n")).to_string()
}

/// Reports a run in which a violation follows these actions.
fn report(actions: &[Action<Journal>]) -> String {
    render(&scripted(&[actions, &[BOOT, ask(9, &[Count(1), Count(2)])]].concat()), 1)
}

#[test]
fn an_early_send_that_reveals_a_lost_record_is_shown_where_it_left() {
    let actions = [ask(1, &[Count(1)]), ask(2, &[TellEarly(1)]), CRASH, deliver()];
    assert_snapshot!(report(&actions), @"
    note: n1 sends Told to n2 in step 2, without waiting for the fsync of a record.
          The message arrives in step 4, and the crash in step 3 loses the record.
          If the message relies on that record, use `send` instead of `send_early`.
           n1          n2
      … 1 step before
    2      ●           │       c2 asks: [TellEarly(1)]; sends Told to n2 before the fsync
    3      ✗           │       CRASHES, loses 1 record
    4      ├──────────▶●       Told(1); n1 sent this in step 2
    5      ▲           │       restarts with 0 records
    6      ●           │       c9 asks: [Count(1), Count(2)]
    ");
}

#[test]
fn a_message_before_its_lost_record_is_not_excused() {
    let report = report(&[ask(1, &[Tell(1), Count(1)]), deliver(), CRASH]);
    assert_says(&report, &["n1 sends Told to n2 in step 1, and writes a record only afterwards"]);
    assert!(!report.contains("your invariant"), "{report}");
}

#[test]
fn an_early_send_that_makes_its_receiver_panic_has_arrived() {
    let found = scripted(&[ask(1, &[Count(1), TellEarly(0)]), CRASH, deliver()]);
    assert_says(&render(&found, 9), &["arrives in step 3", "n1 sent this in step 1"]);
}

#[test]
fn an_early_send_that_reveals_no_lost_record_is_not_blamed() {
    let never_arrives = [ask(1, &[Log, TellEarly(1)]), CRASH];
    let record_survives = [ask(1, &[Log, TellEarly(1)]), ask(2, &[Log]), deliver(), CRASH];
    for report in [report(&never_arrives), report(&record_survives)] {
        assert_says(&report, &["the crash of n1 loses a record", "Nothing arrived that n1 sent"]);
        assert!(!report.contains("before the fsync"), "{report}");
    }
}

#[test]
fn a_liveness_diagram_shows_the_nodes_that_should_have_made_progress() {
    let config = Config { nodes: 3, deviations: Some(Vec::new()), ..Config::new(0) };
    assert_snapshot!(render(&failure(3, &[Spin], Schedule::Timed(Box::new(config))), 6), @"
      note: the liveness phase cuts off n2 to check that the other nodes make progress alone.
            If the algorithm needs more nodes, or specific ones, declare that in `Simulated::tolerance`.
             n1          n2          n3
        … 122 steps before
    123      │           │           │       n1 n3 healed, n2 cut off
        … 19 steps that are left out
    143      ◀           │           │       c4 receives: ()
    144      │           │           ◀       c5 receives: ()
        … 38 steps that are left out
    183      │           │           ●       () fires
    184      ●           │           │       () fires
        … 1 step of nodes that are cut off
    186      ●           │           │       n1 is never done
    187      │           │           ●       n3 is never done
    ");
}

#[test]
fn shrinking_keeps_different_writes_different() {
    let found = scripted(&[ask(1, &[Count(7)]), ask(2, &[Log]), ask(3, &[Count(8)])]);
    let shrunk = (SUBJECT.shrink_actions)(&found).expect("the run fails").counterexample;
    assert_eq!(shrunk.len(), 2);
    assert_says(&render(&shrunk, 9), &["Count(7)", "Count(8)"]);
}

#[test]
fn a_crash_that_finds_no_record_to_lose_has_no_note() {
    let report = report(&[CRASH]);
    assert!(!report.contains("loses"), "{report}");
}

#[test]
fn a_row_names_equal_early_sends_once() {
    let report = report(&[ask(1, &[Log, TellEarly(1), TellEarly(2)]), deliver(), deliver(), CRASH]);
    assert_eq!(report.matches("before the fsync").count(), 1, "{report}");
}

#[test]
fn a_liveness_diagram_shows_a_repeated_step_twice_for_each_node() {
    let config = Config { nodes: 3, deviations: Some(Vec::new()), ..Config::new(0) };
    let report = render(&failure(3, &[Spin], Schedule::Timed(Box::new(config))), 60);
    assert_eq!(report.matches("() fires").count(), 6, "{report}");
}

#[test]
fn one_output_or_record_of_a_crash_is_in_the_singular() {
    let text = |k, value| Draw { site: Site::Crash, a: 1, b: 1, k, value }.to_string();
    assert_says(&text(0, 1), &["1 output leaves"]);
    assert_says(&text(0, 2), &["2 outputs leave"]);
    assert_says(&text(1, 1), &["1 unsynced record survives"]);
}
