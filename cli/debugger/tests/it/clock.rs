//! The nodes read the debugger's clock, and a saved session keeps its times.
use synod_cli_debugger::steps;

use super::*;

/// n1's clock is 200 ms ahead of n2's, and a write at n1 is answered without a wait.
fn after_a_write_on_plain_clocks() -> Session {
    let mut session = session_with("spanner", 2, &["node.clock=plain", "node.uncertainty=100ms"]);
    assert_eq!(order(&mut session, "ask n1 x+=1; until 50000")["waiting"], json!([]));
    session
}

#[test]
fn a_read_sees_a_write_once_the_user_has_waited_out_the_error_of_the_clocks() {
    let subject = &entry("spanner").subject;
    for (wait, is_stale) in [(50_000, true), (190_000, true), (210_000, false), (60_000_000, false)] {
        let mut session = after_a_write_on_plain_clocks();
        let state = order(&mut session, &format!("until {wait}; ask n2 x; round"));
        assert_eq!((&state["waiting"], state["violation"].is_object()), (&json!([]), is_stale), "{wait}");
        let run = saved(&mut session, "spanner");
        let replayed = (subject.replay)(&run, Default::default()).expect("it is valid");
        assert_eq!((replayed.skipped, replayed.violation.is_some()), (None, is_stale), "{wait}");
        assert_eq!((subject.shrink_actions)(&run).is_some(), is_stale, "{wait}");
    }
}

#[test]
fn a_run_that_fails_only_strict_serializability_says_so() {
    let mut session = after_a_write_on_plain_clocks();
    let state = order(&mut session, "ask n2 x; round");
    assert_eq!(state["violation"]["property"], "Strict Serializability");
    let message = state["violation"]["story"].as_str().expect("it is text");
    assert!(message.starts_with("serializable, but not strict-serializable: "), "{message}");
    assert!(list(&state["held"]).contains(&json!("Serializability")), "{state}");
    assert_eq!(saved(&mut session, "spanner").violation.property, "Serializability");
}

/// n1 has the new value, and n2 the old one. The read at n2 is stale only if it begins after the read at n1
/// has ended.
#[test]
fn calls_at_the_same_time_keep_their_order() {
    let overlapping = "ask n2 get x; deliver Answer n1 c2; deliver Answer n2 c3";
    let following = "deliver Answer n1 c2; ask n2 get x; deliver Answer n2 c2";
    for (reads, violated) in [(overlapping, Json::Null), (following, json!("Linearizability"))] {
        let mut session = session_with("craq", 4, &["node.reads=eventual"]);
        let state = order(&mut session, &format!("until 60000; ask n1 x=1; ask n1 get x; {reads}"));
        assert_eq!((&state["now"], &state["violation"]["property"]), (&json!(60_000), &violated));
    }
}

#[test]
fn the_clock_skips_to_a_timer_that_is_fired_early() {
    let mut session = session("raft", 3);
    let state = order(&mut session, "until 10000; fire n1 Election");
    assert_eq!((&state["now"], &state["skipped"]), (&json!(10_000), &json!(140_000)));
    assert_snapshot!(state["told"].as_str().expect("it is text"), @"a timer never fires early, so the clock skips 140 ms; all other timers and messages are that much late");
    let state = order(&mut session, "until 50000; crash n2");
    assert_eq!((leaders(&state), &state["skipped"]), (vec![1], &json!(140_000)));
    assert!(exported(&mut session).contains(r#"{"crash":{"node":2,"at_us":190000}}"#));
}

#[test]
fn a_saved_session_is_opened_at_its_time() {
    let subject = &entry("raft").subject;
    let mut session = session("raft", 3);
    let state = order(&mut session, "fire n1 Election; until 40000; ask n1 x=1; until 300000; crash n2");
    let run = saved(&mut session, "raft");
    let mut opened = Session::open(subject, run.clone());
    let again = order(&mut opened, "");
    for part in ["now", "skipped", "flights", "timers"] {
        assert_eq!(again[part], state[part], "{part}");
    }
    assert_eq!(exported(&mut opened), exported(&mut session));
    let step = state["command_step"].as_u64().expect("it is a number");
    let (until_the_crash, _) = steps::until(subject, &run, step).expect("the run has this step");
    assert_eq!(until_the_crash.actions(), run.actions());
}

#[test]
fn actions_without_times_take_a_millisecond_each_until_the_clock_runs() {
    let mut session = session("raft", 3);
    order(
        &mut session,
        r#"act {"crash":{"node":1}}; act {"crash":{"node":2}}; until 5000; act {"boot":{"node":1}}"#,
    );
    let run = saved(&mut session, "raft");
    let lines: Vec<_> = run.actions().iter().map(|line| &*line.json).collect();
    assert_eq!(
        lines,
        [r#"{"crash":{"node":1}}"#, r#"{"crash":{"node":2}}"#, r#"{"boot":{"node":1,"at_us":7000}}"#]
    );
}

#[test]
fn a_message_that_arrives_instead_keeps_the_times_of_the_run() {
    let mut session = session("3pc", 3);
    let commands = "ask n2 x=1, z=2; until 17000; drop PreCommit n2 n1; until 26000; cut n1; until 1000000";
    let violated = order(&mut session, commands);
    let is_pre_commit = |it: &Json| it["text"].to_string().contains("PreCommit n2 → n1");
    let number = list(&violated["missing"]).iter().position(is_pre_commit).expect("it was dropped");
    let state = order(&mut session, &format!("instead {number}"));
    assert!(state["violation"].is_null() && state["now"].as_u64() > Some(300_000), "{state}");
    assert!(
        exported(&mut session)
            .contains(r#"{"deliver":{"from":{"node":2},"to":{"node":1},"kind":"PreCommit","at_us":17000}}"#)
    );
}

#[test]
fn a_time_beyond_all_bounds_is_no_panic() {
    let mut session = session("raft", 3);
    let state = order(
        &mut session,
        &format!(r#"act {{"crash":{{"node":1,"at_us":{}}}}}; boot n1; next 20"#, u64::MAX),
    );
    assert_eq!(state["actions"], 22);
}
