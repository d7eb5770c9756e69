//! Tests of trace validation (`follow`) on small traces: which are accepted, and how a rejection is
//! explained.
//!
//! The specs are `raft/Raft` with three servers, and the toy `DICE_TRACE` below.
use std::{
    fs,
    path::{Path, PathBuf},
};

use insta::assert_snapshot;
use serde_json::{Value, json};
use synod_tla::{Engine, Followed, Module, Original, SpecDir, TlaError, Verdict, export_for_tlc, follow};

/// Returns a trace in which n1 gets the pre-vote of n2, and then starts an election.
fn pre_vote_trace() -> Vec<Value> {
    let request = json!({"type": "PreVote", "term": 0, "from": "n1", "lastTerm": 0, "lastIndex": 0});
    let reply = json!({"type": "PreVoteReply", "term": 0, "from": "n2", "to": "n1", "granted": true});
    vec![
        json!({"action": "StartPreVote", "node": "n1"}),
        json!({"action": "HandlePreVoteRequest", "node": "n2", "m": request}),
        json!({"action": "HandleVoteReply", "node": "n1", "m": reply}),
        json!({"action": "StartElection", "node": "n1", "post": {
            "role": "candidate", "currentTerm": 1, "votedFor": "n1", "leader": "nil",
            "lastIndex": 0, "lastTerm": 0, "commitIndex": 0,
        }}),
    ]
}

fn validate_raft_trace(events: &[Value]) -> Followed {
    let specs = SpecDir::open(crate::tla_folder()).expect("the specs of this checkout");
    let nodes = [("Server", json!(["n1", "n2", "n3"]))];
    follow(&specs, "raft/Raft", &nodes, events, &mut |_| ()).expect("a verdict")
}

/// Asserts that the trace is rejected after `matched` events, at this conjunct, while `variable` contains
/// `part`. Returns the reason.
fn rejection_reason(
    events: &[Value],
    matched: usize,
    conjunct: &str,
    (variable, part): (&str, &str),
) -> String {
    let Followed::Rejected(rejected) = validate_raft_trace(events) else { panic!("it is accepted") };
    assert_eq!(rejected.matched, matched, "{}", rejected.why);
    let without_line = rejected.conjunct.as_deref().and_then(|it| Some(it.rsplit_once(" (Raft")?.0));
    assert_eq!(without_line, Some(conjunct), "{}", rejected.why);
    let value = rejected.state.iter().find(|(name, _)| name == variable).map(|(_, value)| &**value);
    assert!(value.is_some_and(|value| value.contains(part)), "{variable}: {value:?}");
    rejected.why.clone()
}

#[test]
#[ignore = "slow"]
fn a_valid_trace_and_all_its_prefixes_are_accepted() {
    let events = pre_vote_trace();
    for up_to in 0..=events.len() {
        let accepted = Followed::Accepted { states: up_to as u64 + 1 };
        assert_eq!(validate_raft_trace(&events[..up_to]), accepted, "the first {up_to}");
    }
}

#[test]
fn an_election_without_a_quorum_of_pre_votes_is_rejected() {
    let mut events = pre_vote_trace();
    events.remove(2);
    let conjunct = "in CoreStartElection, MayStartElection, IsQuorum: 2 * Cardinality(Q \\cap Server) > Cardinality(Server), which is 2 > 3";
    assert_snapshot!(rejection_reason(&events, 2, conjunct, ("role", "pre-candidate")), @"StartElection is not enabled");
}

const MESSAGE_WAS_SENT_CONJUNCT: &str = "in Received: Ev.m \\in msgs";

#[test]
fn a_message_from_nowhere_or_with_other_contents_was_never_sent() {
    let mut reasons = Vec::new();
    for (at, field, value, line) in [(2, "from", json!("n3"), "3"), (1, "lastIndex", json!(7), "2")] {
        let mut events = pre_vote_trace();
        events[at]["m"][field] = value;
        reasons.push(rejection_reason(&events, at, MESSAGE_WAS_SENT_CONJUNCT, ("l", line)));
    }
    assert_snapshot!(reasons.join("\n"), @"
    HandleVoteReply handles a message that was never sent
    HandlePreVoteRequest handles a message that was never sent
    ");
}

#[test]
fn a_wrong_recorded_state_is_rejected() {
    let mut events = pre_vote_trace();
    events[3]["post"]["votedFor"] = json!("n2");
    let conjunct = "in Post: votedFor'[s] = Ev.post.votedFor, which is \"n1\" = \"n2\"";
    assert_snapshot!(rejection_reason(&events, 3, conjunct, ("votes", "n2")), @r#"StartElection is enabled, but does not lead to the node's recorded state: {"commitIndex":0,"currentTerm":1,"lastIndex":0,"lastTerm":0,"leader":"nil","role":"candidate","votedFor":"n2"}"#);
}

/// For each rule that a leader or a voter could break, the rejection names its conjunct.
#[test]
#[ignore = "slow"]
fn a_broken_rule_is_named() {
    let vote = |from: &str, last_index: u64| json!({"type": "RequestVote", "term": 1, "from": from, "lastTerm": 0, "lastIndex": last_index});
    let entries = json!([{"term": 1, "call": "no-op"}]);
    let append = json!({"type": "AppendEntries", "term": 1, "from": "n1", "prev": 0, "prevTerm": 0,
                        "entries": entries, "commit": 0, "round": 0});
    let cases = [
        (
            json!({"action": "ClientRequest", "node": "n2", "call": "c1#1"}),
            "in CoreClientRequest, ClientRequest: role[s] = \"leader\", which is \"follower\" = \"leader\"",
        ),
        (
            json!({"action": "AdvanceCommitIndex", "node": "n1", "index": 1}),
            "in LeaderCommits, IsOnAQuorum, IsQuorum: 2 * Cardinality(Q \\cap Server) > Cardinality(Server), which is 2 > 3",
        ),
        (
            json!({"action": "AdvanceCommitIndex", "node": "n1", "index": 7}),
            "in LeaderCommits: i \\in 1..LastIndex(s), which is 7 \\in {1}",
        ),
        (
            json!({"action": "UpdateTerm", "node": "n1", "m": vote("n1", 0)}),
            "in UpdateTerm: t > currentTerm[s], which is 1 > 1",
        ),
        (
            json!({"action": "HandleAppendEntriesRequest", "node": "n1", "m": append}),
            "in HandleAppendEntriesRequest: m.from # s, which is \"n1\" # \"n1\"",
        ),
        (
            json!({"action": "HandleRequestVoteRequest", "node": "n2", "m": vote("n1", 3)}),
            MESSAGE_WAS_SENT_CONJUNCT,
        ),
        (
            json!({"action": "SendAppendEntries", "node": "n1", "prev": 0, "upTo": 2}),
            "in SendAppendEntries: upTo <= LastIndex(s), which is 2 <= 1",
        ),
        (
            json!({"action": "StartRound", "node": "n1"}),
            "in StartRound: leadership[s].reads # {}, which is {} # {}",
        ),
    ];
    for (event, conjunct) in cases {
        let mut events = elected_leader_trace();
        let matched = events.len();
        events.push(event);
        let why = rejection_reason(&events, matched, conjunct, ("role", "leader"));
        assert!(why.contains(events[matched]["action"].as_str().expect("it has one")), "{why}");
    }
}

/// `n1` leads term 1, has its first entry, and has sent it.
fn elected_leader_trace() -> Vec<Value> {
    let mut events = pre_vote_trace();
    let request = json!({"type": "RequestVote", "term": 1, "from": "n1", "lastTerm": 0, "lastIndex": 0});
    let reply = json!({"type": "RequestVoteReply", "term": 1, "from": "n2", "to": "n1", "granted": true});
    events.extend([
        json!({"action": "UpdateTerm", "node": "n2", "m": request}),
        json!({"action": "HandleRequestVoteRequest", "node": "n2", "m": request}),
        json!({"action": "HandleVoteReply", "node": "n1", "m": reply}),
        json!({"action": "BecomeLeader", "node": "n1"}),
        json!({"action": "SendAppendEntries", "node": "n1", "prev": 0, "upTo": 1}),
    ]);
    events
}

/// A nondeterministic toy spec. Each event throws a die with a result from `least` to `faces`, and `was`
/// reveals the previous result.
const DICE_TRACE: &str = r#"
---- MODULE DiceTrace ----
EXTENDS Naturals, Sequences
CONSTANT Trace
VARIABLES l, thrown

TraceInit == l = 1 /\ thrown = 0
TraceNext == /\ l <= Len(Trace)
             /\ l' = l + 1
             /\ ("was" \in DOMAIN Trace[l]) => (thrown = Trace[l].was)
             /\ thrown' \in (IF "least" \in DOMAIN Trace[l] THEN Trace[l].least ELSE 1)..Trace[l].faces
TraceSpec == TraceInit /\ [][TraceNext]_<<l, thrown>>
TraceNotAccepted == l <= Len(Trace)
NoSix == thrown # 6
WasSeen == l > 1 => thrown > 0
====
"#;

fn dice_specs(invariants: &str) -> SpecDir {
    let specs = SpecDir::unpack().expect("a temporary folder");
    specs.write("dice/DiceTrace.tla", DICE_TRACE).expect("it can be written");
    let cfg = format!("SPECIFICATION TraceSpec\nINVARIANTS {invariants} TraceNotAccepted\n");
    specs.write("dice/DiceTrace.follow.cfg", &cfg).expect("it can be written");
    specs
}

fn throw(faces: u32) -> Value {
    json!({"action": "Throw", "node": "n1", "faces": faces})
}

#[test]
fn a_misspelt_action_is_named_without_a_conjunct_of_another() {
    let events = [json!({"action": "StartPrevote", "node": "n1"})];
    let Followed::Rejected(rejected) = validate_raft_trace(&events) else { panic!("it is accepted") };
    assert_eq!(rejected.why, "StartPrevote is not enabled: raft/RaftTrace.tla has no action of this name");
    assert_eq!(rejected.conjunct, None);
}

#[test]
fn a_missing_cfg_gets_a_remedy_that_fits_its_module() {
    let specs = dice_specs("");
    specs.write("dice/Dice.tla", "---- MODULE Dice ----\n====\n").expect("it can be written");
    let error = Module::find(&specs.folder().join("dice/Dice.tla"), None).expect_err("it has no cfg");
    assert!(error.to_string().contains("there is no Dice.cfg; write one"), "{error}");

    fs::remove_file(specs.folder().join("dice/DiceTrace.follow.cfg")).expect("it exists");
    let error = follow(&specs, "dice/Dice", &[], &[throw(6)], &mut |_| ()).expect_err("it has no cfg");
    assert!(error.to_string().contains("DiceTrace.follow.cfg; write one"), "{error}");
}

/// The trace does not say what was thrown, so each face gives a matching state.
#[test]
#[ignore = "slow"]
fn a_trace_that_fits_in_very_many_ways_has_no_verdict() {
    let specs = dice_specs("");
    let validate = |faces| follow(&specs, "dice/Dice", &[], &[throw(faces), throw(1)], &mut |_| ());
    assert!(matches!(validate(6), Ok(Followed::Accepted { states: 8.. })), "{:?}", validate(6));
    let Err(error) = validate(11_000) else { panic!("that was too much") };
    assert!(matches!(error, TlaError::LimitReached { .. }), "not a defect of the spec: {error}");
    assert_snapshot!(error, @"tla-checker stopped at a limit (the trace matches over 100 states per action; validate fewer steps) in dice/DiceTrace.follow, after 11001 states: there is no verdict");
}

#[test]
fn a_property_that_breaks_is_a_rejection() {
    let specs = dice_specs("WasSeen NoSix");
    let loaded = json!({"action": "Throw", "node": "n1", "faces": 6, "least": 6});
    // As long as another face fits, the six may not have been thrown.
    let verdict = follow(&specs, "dice/Dice", &[], &[throw(1), throw(6), loaded, throw(1)], &mut |_| ());
    let Ok(Followed::Rejected(rejected)) = verdict else { panic!("{verdict:?}") };
    assert_eq!(
        (rejected.matched, &*rejected.why),
        (2, "Throw is enabled, but then the property NoSix is violated")
    );
    assert_eq!(rejected.conjunct.as_deref(), Some("thrown # 6, which is 6 # 6 (DiceTrace.tla:14)"));
}

/// Model-checks an exported trace, as TLC would. The invariant `TraceNotAccepted` is violated exactly if the
/// whole trace can be matched.
fn is_accepted_by_model_check(module: &Path) -> bool {
    let cfg = fs::read_to_string(module.with_extension("cfg")).expect("a cfg") + "\nCHECK_DEADLOCK FALSE";
    let scratch = crate::modules::empty_spec_dir();
    let model =
        Module { tla: module.into(), cfg: scratch.write("Run.cfg", &cfg).expect("it can be written") };
    let report = model.check(Some(Engine::TlaChecker)).unwrap_or_else(|error| panic!("{error}"));
    matches!(report.outcome.verdict, Verdict::Violated(it) if it.to_string() == "TraceNotAccepted")
}

#[test]
fn an_exported_trace_has_the_same_verdict() {
    let specs = SpecDir::unpack().expect("a temporary folder");
    let nodes = [("Server", json!(["n1", "n2", "n3"]))];
    let folder = specs.folder().join("exported");
    for (events, is_accepted) in [(&elected_leader_trace()[..], true), (&elected_leader_trace()[1..], false)]
    {
        export_for_tlc(&specs, "raft/Raft", &nodes, events, &folder).expect("it can be written");
        assert_eq!(is_accepted_by_model_check(&folder.join("Run.tla")), is_accepted);
    }
}

#[test]
#[ignore = "slow"]
fn the_examples_for_tlc_are_accepted() {
    let folders = fs::read_dir(crate::tla_folder()).expect("the crate is there").flatten();
    let files = folders.filter_map(|folder| fs::read_dir(folder.path()).ok()).flatten().flatten();
    let is_example = |path: &PathBuf| path.to_string_lossy().ends_with("TraceExample.tla");
    let examples: Vec<PathBuf> = files.map(|file| file.path()).filter(is_example).collect();
    assert!(examples.len() >= 11, "only {examples:?}");
    for example in examples {
        assert!(is_accepted_by_model_check(&example), "{} is rejected", example.display());
    }
}

/// One throw has six possible results, and only the next event reveals which it was. Validation must keep all
/// six until then.
#[test]
fn a_later_event_resolves_a_choice_at_any_position() {
    let specs = dice_specs("");
    for choice in 0..10 {
        let mut events = vec![throw(1); 12];
        events[choice] = throw(6);
        events[choice + 1]["was"] = json!(5);
        let verdict = follow(&specs, "dice/Dice", &[], &events, &mut |_| ());
        assert!(matches!(verdict, Ok(Followed::Accepted { .. })), "at event {choice}: {verdict:?}");
    }
}

/// `Original` keeps the states of an accepted trace, and validates an edited copy only from the first
/// difference on. The verdict must be that of a full validation.
#[test]
#[ignore = "slow"]
fn a_copy_is_judged_from_where_it_differs() {
    let specs = SpecDir::unpack().expect("a temporary folder");
    let nodes = [("Server", json!(["n1", "n2", "n3"]))];
    let events = elected_leader_trace();
    let original =
        Original::follow(&specs, "raft/Raft", &nodes, &events).expect("a verdict").expect("accepted");
    let mut verdicts = [0, 0];
    for from in 0..events.len() {
        for to in 0..=events.len() {
            let mut copy = events.clone();
            let moved = copy.remove(from);
            if to < events.len() {
                copy.insert(to, moved);
            }
            let accepted = original.accepts_copy(&copy).expect("a verdict");
            assert_eq!(
                accepted,
                matches!(validate_raft_trace(&copy), Followed::Accepted { .. }),
                "{from} to {to}"
            );
            verdicts[usize::from(accepted)] += 1;
        }
    }
    assert!(verdicts.iter().all(|times| *times >= 10), "{verdicts:?}");
    assert!(Original::follow(&specs, "raft/Raft", &nodes, &events[1..]).expect("a verdict").is_none());
}
