//! Checks that two walk-throughs end as they should: the lost write of `docs/stage.md`, and a transaction
//! that blocks.
use insta::assert_snapshot;

use super::*;

#[test]
fn a_write_that_reached_no_majority_is_overwritten_and_never_answered() {
    let mut session = session("raft", 3);
    let [old] = leaders(&order(&mut session, "until 300000"))[..] else { panic!("one leads") };
    let state = order(&mut session, &format!("cut n{old}; ask n{old} x=1; until 1000000"));
    assert!(leaders(&state).iter().any(|id| *id != old), "{state}");
    let state = order(&mut session, &format!("heal n{old}; until 1200000"));
    let captions = captions(&mut session);
    let about_the_write = captions.iter().rfind(|caption| caption.contains("x=1"));
    assert_snapshot!(about_the_write.expect("the write has a caption"), @"n2: COMMITS up to 2. n2: x=1 of term 1 in log[2] is overwritten by no-op of term 2");
    assert_eq!((&state["waiting"], &state["violation"]), (&json!([1]), &Json::Null));
}

#[test]
fn a_client_follows_a_redirect_to_the_leader() {
    let mut session = session("raft", 3);
    let follower = leaders(&order(&mut session, "until 300000"))[0] % 3 + 1;
    assert_eq!(order(&mut session, &format!("ask n{follower} x=1"))["waiting"], json!([1]));
    let state = order(&mut session, "until 400000");
    assert!(
        state["waiting"] == json!([]) && list(&state["held"]).contains(&json!("Linearizability")),
        "{state}"
    );
}

#[test]
fn a_step_ends_with_the_next_caption() {
    let mut session = session("raft", 3);
    for count in 1..=4 {
        order(&mut session, "step");
        assert_eq!(captions(&mut session).len(), count);
    }
    assert!((0..30).any(|_| order(&mut session, "step")["told"] != ""), "an idle cluster is said to be idle");
}

#[test]
fn participants_stay_in_doubt_until_the_coordinator_is_back() {
    let replay_file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/stories/2pc-blocked.replay.jsonl");
    let replay_file = std::fs::read(replay_file).expect("it is in the repository");
    let subject = &entry("2pc").subject;
    let replay_file =
        Counterexample::read(subject, &mut replay_file.as_slice(), false).expect("it is a replay file");
    let mut session = Session::open(subject, replay_file);
    let in_doubt = json!({ "name": "in doubt, asks n2", "of": "c1.1", "rank": "waits" });
    assert_eq!(order(&mut session, "until 2000000")["roles"], json!([in_doubt, null, in_doubt]));
    assert_eq!(order(&mut session, "boot n2; until 4000000")["roles"][0]["name"], "aborted");
}

#[test]
fn a_refused_vote_has_its_reason() {
    let mut session = session("basic-raft", 3);
    order(
        &mut session,
        "fire n1 Election; fire n3 Election; drop RequestVote n3 n2; until 15000; cut n3; until 50000",
    );
    order(&mut session, "heal n3; fire n3 Election; until 62000");
    let captions = captions(&mut session).join("\n");
    assert_snapshot!(captions, @"
    n1: starts an election for term 1
    n3: starts an election for term 1
    n3: refuses n1: it voted for n3
    n1: refuses n3: it voted for n1
    n2: enters term 1, votes for n1
    n1: LEADS TERM 1
    n2: log[1] has no-op, not yet committed
    n1: commits up to entry 1
    n3: starts an election for term 2
    n2: enters term 2; refuses n3: its own log is more up to date, last term 1 > 0
    n1: enters term 2 and STOPS LEADING: it sees a later term; refuses n3: its own log is more up to date, last term 1 > 0
    ");
}
