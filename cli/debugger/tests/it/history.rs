//! The commands of a session determine its run, and can be taken back.
use insta::assert_snapshot;
use synod_lab::explore::Options;
use synod_model_check::Limits;

use super::*;

const COMMANDS: &str =
    "clients on; until 300000; cut n1 n2; ask n3 x=7; until 450000; crash n3; step; until 900000";

#[test]
#[ignore = "slow"]
fn the_listed_commands_give_the_same_run_however_the_clock_was_divided() {
    let mut one = session("raft", 5);
    let state = order(
        &mut one,
        &COMMANDS.replace("until 300000", "until 17; until 170000; until 171000; until 300000"),
    );
    let commands: Vec<_> = list(&state["commands"]).iter().filter_map(Json::as_str).collect();
    assert_eq!(commands.join("; "), COMMANDS);
    let mut other = session("raft", 5);
    assert_eq!(order(&mut other, COMMANDS), state);
    assert_eq!(exported(&mut other), exported(&mut one));
    let mut reseeded = Session::new(&entry("raft").subject, 5, 2, &[]).expect("the cluster is valid");
    assert_ne!(order(&mut reseeded, COMMANDS)["flights"], state["flights"]);
}

#[test]
fn undo_returns_to_the_moment_before_the_last_command() {
    let mut session = session("raft", 3);
    let before = order(&mut session, "until 400000");
    let [first] = leaders(&before)[..] else { panic!("{before}") };
    let after = leaders(&order(&mut session, &format!("crash n{first}; until 1000000")));
    assert!(after.len() == 1 && after != [first], "{after:?}");
    assert_eq!(order(&mut session, "undo"), before);
}

#[test]
fn undo_takes_back_one_action_of_what_the_user_has_only_watched() {
    for opening in ["until 300000", "clients on"] {
        let mut session = session("raft", 3);
        order(&mut session, opening);
        order(&mut session, "until 500000");
        let mut actions = saved(&mut session, "raft").actions().to_vec();
        for _ in 0..3 {
            let state = order(&mut session, "undo");
            actions.pop();
            assert_eq!(saved(&mut session, "raft").actions(), actions, "{opening}");
            assert!(state["now"].as_u64() > Some(300_000), "{opening}");
        }
    }
}

/// Returns the commands that the page puts into its address.
fn link(state: &Json) -> String {
    Vec::from_iter(list(&state["commands"]).iter().filter_map(Json::as_str)).join("; ")
}

#[test]
fn a_link_has_the_moment_and_the_undo_of_the_page_that_wrote_it() {
    let mut written = session("raft", 3);
    let mut moments = Vec::new();
    for commands in
        ["until 260000", "crash n2; until 500000", "from 12; until 290000", "cut n1; until 400000"]
    {
        moments.push(order(&mut written, commands));
    }

    while let Some(moment) = moments.pop() {
        let mut linked = session("raft", 3);
        assert_eq!(order(&mut linked, &link(&moment)), moment);
        if let Some(before) = moments.last() {
            assert_eq!(&order(&mut linked, "undo"), before);
        }
    }
}

/// The file is from `synod sweep 3pc --faults partition`.
fn file_with_a_partition() -> Session {
    let subject = &entry("3pc").subject;
    let text = include_str!("../../../tests/stored/3pc-seed-2.replay.jsonl");
    Session::open(subject, Counterexample::read(subject, &mut text.as_bytes(), false).expect("it is valid"))
}

#[test]
fn a_counterexample_has_its_partition_until_undo_goes_past_it() {
    let mut session = file_with_a_partition();
    let state = order(&mut session, "");
    assert_snapshot!(state["partition"], @r#""after step 10, no message passes between n2 and n1, n3, as in a partition""#);
    assert_eq!((list(&state["cuts"]).len(), &state["beyond"]), (2, &json!(["late messages", "partitions"])));

    let mut undone = state;
    while undone["can_undo"] == true {
        undone = order(&mut session, "undo");
    }
    assert_eq!(
        [&undone["cuts"], &undone["beyond"], &undone["partition"]],
        [&json!([]), &json!([]), &Json::Null]
    );
}

#[test]
fn each_tab_has_its_own_copy_of_a_file() {
    let mut start = file_with_a_partition();
    let whole = order(&mut start, "");
    let mut tabs = Tabs::starting_with(start);
    let mut ask = |path: &str, body: &str| {
        read(&tabs.answer_alone(path, Some(&body.replace("; ", "\n"))))["state"].take()
    };
    for tab in ["a", "b", "c"] {
        ask(&format!("tabs/{tab}/open"), "start");
    }

    let changed = ask("tabs/a/do", &format!("{}; undo; undo; crash n1", link(&whole)));
    assert_snapshot!(link(&changed), @"file 6; crash n1");
    assert_eq!(ask("tabs/b/do", &link(&whole)), whole);
    assert_eq!(ask("tabs/c/do", &link(&changed)), changed);
    assert_snapshot!(refusal(&mut session("3pc", 3), "file 2"), @"this link continues a file: run `synod play FILE`, and put the link's part from # on after its address");
}

#[test]
fn continuing_from_a_step_takes_back_later_cuts_and_time_and_can_be_undone() {
    let mut session = session("raft", 3);
    let early = order(&mut session, "step; step");
    let step = order(&mut session, "cut n1")["command_step"].as_u64().expect("it is a number") - 1;
    let mut session = super::session("raft", 3);
    let late = order(&mut session, "until 300000; cut n1; until 500000");
    let again = order(&mut session, &format!("from {step}"));
    for part in ["now", "actions", "cuts", "flights", "timers"] {
        assert_eq!(again[part], early[part], "{part}");
    }
    assert_snapshot!(refusal(&mut session, &format!("from {step}")), @"the cluster is at this step already: choose an earlier step in the timeline");
    assert_eq!(order(&mut session, "undo"), late);
}

/// Three-phase commit is not safe where messages may be late.
#[test]
fn a_message_that_arrives_instead_shows_the_cause() {
    let entry = entry("3pc");
    let scope = Some("asynchronous".to_owned());
    let limits = Limits::default();
    let options = Options { scope, limits, ..Options::default() };
    let found =
        (entry.check.expect("it has scopes").explore)(&options, &|_| true).expect("it is known").found;
    let mut session = Session::open(&entry.subject, found.expect("it is unsafe").counterexample);
    let violated = order(&mut session, "");
    assert_eq!(violated["violation"]["property"], "AC1 Agreement");
    assert!(!list(&violated["held"]).contains(&json!("AC1 Agreement")));
    assert_snapshot!(refusal(&mut session, "step"), @"the run has ended in a violation: undo, or start again");
    let outcomes = (0..list(&violated["missing"]).len()).map(|number| {
        let outcomes = order(&mut session, &format!("instead {number}"))["told"].to_string();
        assert!(!outcomes.contains("cannot arrive"), "no node is down: {outcomes}");
        assert_eq!(order(&mut session, "undo"), violated);
        outcomes
    });
    let (causes, others): (Vec<_>, Vec<_>) =
        outcomes.partition(|outcomes| outcomes.contains("part of the cause"));
    assert!(
        causes.iter().any(|outcomes| outcomes.contains("PreCommit n2 → n1")) && !others.is_empty(),
        "{causes:?}"
    );
    assert_eq!(order(&mut session, "undo")["violation"], Json::Null);
}

#[test]
#[ignore = "slow"]
fn a_simulated_run_is_continued_in_the_state_that_its_timeline_shows() {
    use synod_cli_debugger::steps::until;
    use synod_lab::{
        Counterexample,
        counterexample::{Schedule, no_violation},
    };
    use synod_simulator::{Config, Fault};
    let subject = &entry("raft").subject;
    let config = Config { nodes: 3, clients: 2, ..Config::new(3) }.with_faults(&[Fault::Loss, Fault::Crash]);
    let node = (subject.default_node_settings)(&config);
    let schedule = Schedule::Timed(Box::new(config));
    let run = Counterexample { seed: Some(3), nodes: 3, node, violation: no_violation(""), course: schedule };
    let (played, warning) = until(subject, &run, 1_500).expect("it is near");
    assert_eq!(warning, "");
    assert!(played.actions().iter().any(|line| line.text.ends_with("is lost")), "what was lost stays lost");
    let mut session = Session::open(subject, played);
    assert_eq!(session.order("step").status, 200);
    assert_snapshot!(until(subject, &run, u64::MAX).unwrap_err(), @"the last step of this run is 23536; choose an earlier step");
}
