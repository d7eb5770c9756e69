//! Tests that diagrams have a row for each action, and show the cause of a violation. Sweeps wrote the replay
//! files.
//!
//! `Fenced` has counters behind a leased lock with fencing tokens, and `Toy` is a register. Their parameter
//! selects a planted bug, or none (`FENCED`, `NONE`): `ASSERTS` panics on a `Copied` message, and `MUTE`
//! never answers.
use synod::Simulated;
use synod_lab::{
    Counterexample, Subject,
    counterexample::{MAX_ROWS, Schedule, no_violation, replay::Until},
    draw::{Overrides, draw},
    testing::Sweep,
};

use crate::{
    fenced::{FENCED, Fenced, NO_FENCE, NO_LEASE, READS_DO_NOT_FENCE},
    toy::{ASSERTS, MUTE, NONE, Toy},
};

fn read<A: Simulated>(text: &str) -> Counterexample {
    Counterexample::read(&Subject::of::<A>(), &mut text.as_bytes(), false).expect("a sweep wrote it")
}

/// The headline and the diagram, without colours.
fn render<A: Simulated>(found: &Counterexample) -> String {
    let (rows, _) = found.diagram(&Subject::of::<A>(), MAX_ROWS);
    let lines = found.replayed_headline(&Subject::of::<A>(), None).into_iter().chain(rows);
    lines.map(|line| anstream::adapter::strip_str(&line).to_string() + "\n").collect()
}

/// This includes a request that is sent in one action and arrives in a later one.
#[test]
fn every_action_has_a_row() {
    let mut found = read::<Fenced<NO_FENCE>>(include_str!("fenced/no_fence.replay.jsonl"));
    let Schedule::Actions(actions) = &mut found.course else { panic!("it has no times") };
    // Only the first 27 actions replay, because the file was written by a version of the algorithm that
    // differs after them.
    actions.truncate(27);
    let replayed =
        (Subject::of::<Fenced<NO_FENCE>>().replay)(&found, Until::default()).expect("it can be played");
    assert_eq!((replayed.skipped, replayed.rows.len()), (None, 27));
    let text = render::<Fenced<NO_FENCE>>(&found);
    crate::assert_says(&text, &["c4 calls n3: Increment(0)", "●       c4 asks: Increment(0)"]);
}

#[test]
fn the_step_in_which_an_assertion_fails_is_drawn() {
    let report = Sweep::of::<Toy<ASSERTS>>(crate::test("asserts")).run(0..5).expect_err("an assertion fails");
    crate::assert_says(&report, &["3 actions", "  3      ✗◀──────────┤       Copied"]);
}

/// A lock is never given back, because its holder is cut off.
#[test]
fn who_is_cut_off_and_what_is_owed_is_drawn() {
    let found = read::<Fenced<NO_LEASE>>(include_str!("fenced/no_lease.replay.jsonl"));
    let text = render::<Fenced<NO_LEASE>>(&found);
    let [n1, n2, n3] = [1, 2, 3].map(synod_lab::NodeId);
    // n1 and n2 are healed, n3 is cut off, and no Byzantine node is active.
    let phase = synod_lab::fault::Phase::liveness(vec![n1, n2], vec![n3], false);
    crate::assert_says(
        &text,
        &["Granted(token=1)", &phase.to_string(), "n1 has given the lock to n3", "c1 still waits: "],
    );
}

/// In the recorded run, a crash makes the lock forget its holder. An expired lease does the same, so
/// shrinking can do without the crash.
#[test]
fn a_crash_that_something_else_can_replace_is_shrunk_away() {
    let subject = Subject::of::<Fenced<READS_DO_NOT_FENCE>>();
    let found = read::<Fenced<READS_DO_NOT_FENCE>>(include_str!("fenced/reads_do_not_fence.replay.jsonl"));
    assert!(render::<Fenced<READS_DO_NOT_FENCE>>(&found).contains("CRASHES"));
    let shrunk = (subject.shrink_actions)(&found).expect("it is violated").counterexample;
    let text = render::<Fenced<READS_DO_NOT_FENCE>>(&shrunk);
    assert!(shrunk.len() < found.len() && !text.contains("CRASHES"), "{text}");
}

/// If no call was ever answered, a shortened diagram shows the beginning of the run, because the end has only
/// more unanswered requests. Otherwise it shows the end.
#[test]
fn a_cluster_that_never_served_is_shown_from_its_beginning() {
    fn first_row<A: Simulated>(seed: u64) -> String {
        let subject = Subject::of::<A>();
        let config = draw(&subject, seed, &[], &Overrides::default());
        let found = Counterexample {
            seed: Some(seed),
            nodes: config.nodes,
            node: (subject.random_node_settings)(&config),
            violation: no_violation("as it is"),
            course: Schedule::Timed(Box::new(config)),
        };
        let replayed = (subject.replay)(&found, Until::default()).expect("it can be played");
        assert!(replayed.rows.len() > 8);
        anstream::adapter::strip_str(&replayed.rows.significant_lines(4)[1]).to_string()
    }
    let mute = first_row::<Toy<MUTE>>(0);
    let served = first_row::<Toy<NONE>>(0);
    assert!(mute.trim().starts_with("1 "), "{mute}");
    assert!(served.trim().starts_with('…'), "{served}");
}

/// The note on a lost record is for the author of an invariant. `Fenced` lacks the invariant of the first
/// file, and the second file violates a built-in property.
#[test]
fn a_lost_record_has_no_note_unless_the_replay_violates_an_invariant() {
    let found = read::<Fenced<FENCED>>(include_str!("fenced/falling_fence.replay.jsonl"));
    let text = render::<Fenced<FENCED>>(&found);
    assert!(text.contains("loses 1 record") && !text.contains("note: "), "{text}");
    let of_clients = read::<Fenced<NO_FENCE>>(include_str!("fenced/no_fence.replay.jsonl"));
    assert!(!render::<Fenced<NO_FENCE>>(&of_clients).contains("note: "));
}
