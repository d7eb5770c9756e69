//! Votes, proposals and schedules with slots that no correct server can have reached. No server works through
//! all the slots in between, and the correct ones make progress. The README says what harm a lying member can
//! still do.
use proptest::{collection::vec, prelude::*, sample::select};
use serde_json::json;
use synod_paxos::multi::{self, MultiPaxosEvent, Promise, Schedule, Slot, Snapshot, Value, Vote};
use synod_protocol::Answer;

use crate::servers::{
    DONE, MultiMessage, Replicas, Watches, accept, b, campaign, elect, n, put, settle, with_leader_of,
};

/// α: a leader proposes at most this many slots beyond the chosen prefix of the log.
const WINDOW: u64 = 4;

fn config() -> multi::Config {
    multi::Config { window: WINDOW as usize, ..multi::Config::new((1..=3).map(n)) }
}

/// n1 leads ballot 1.1, and n2 asks for promises of ballot 2.2.
fn candidate() -> Replicas {
    let mut replicas = with_leader_of(config());
    settle(&mut replicas, 1);
    campaign(&mut replicas, 2);
    replicas
}

fn promise(slots: &[u64]) -> MultiMessage {
    let vote = |slot: &u64| (Slot(*slot), Vote { ballot: b(1, 1), value: Value::NoOp });
    MultiMessage::Promise(Promise {
        ballot: b(2, 2),
        votes: slots.iter().map(vote).collect(),
        snapshot: None,
    })
}

/// Delivers all messages, and checks that their number is bounded.
fn is_quiet_within(replicas: &mut Replicas<impl Watches>, messages: usize) -> bool {
    for _ in 0..messages {
        if replicas.kinds_on_the_way().is_empty() {
            return true;
        }
        replicas.deliver_one(|_| true);
    }
    false
}

/// Tells a new leader of votes in these slots. Returns how many slots it filled before a client's call, and
/// whether it left votes out.
fn recovered(slots: &[u64]) -> (u64, bool) {
    let mut replicas = candidate();
    replicas.told.clear();
    replicas.hand(3, 2, promise(slots));
    let is_left_out = |(_, event)| matches!(event, MultiPaxosEvent::IgnoredVotes { .. });
    let left_out = replicas.events().into_iter().any(is_left_out);
    assert!(is_quiet_within(&mut replicas, 100), "{slots:?}");
    let call = replicas.call(2, 1, 1, put(7, 1));
    assert!(is_quiet_within(&mut replicas, 100), "{slots:?}");
    assert_eq!(replicas.answers_to(call), [&Answer::Done(DONE)], "{slots:?}");
    // The holes are filled, and then comes the call.
    (replicas.node(2).chosen().0 - 1, left_out)
}

/// A leader that proposes for slot j has executed slot j − α. So a quorum reports votes up to there without a
/// gap, and none more than α slots further.
#[test]
fn votes_farther_than_the_window_are_left_out() {
    assert_eq!(recovered(&[]), (0, false));
    for far in [Slot::LAST.0, Slot::LAST.0 - 1, 1 << 40, 100, WINDOW + 1] {
        assert_eq!(recovered(&[far]), (0, true), "{far}");
        assert_eq!(recovered(&[2, far]), (2, true), "2, {far}");
    }
    // As far as the window goes, and as far as it went when the votes were cast.
    assert_eq!(recovered(&[WINDOW]), (WINDOW, false));
    assert_eq!(recovered(&[1, 2, 2 + WINDOW]), (2 + WINDOW, false));
    assert_eq!(recovered(&[1, 2, 3 + WINDOW]), (2, true));
    assert_eq!(recovered(&[1, 3, 3 + WINDOW]), (3, true));
}

/// A proposal states the last chosen slot, which determines whether its slots are in the window.
#[test]
fn proposals_out_of_the_window_are_ignored() {
    for (first, values, chosen, is_accepted) in [
        (1, 4, 0, true),
        (1, 5, 0, false),
        (5, 1, 0, false),
        (Slot::LAST.0, 1, 0, false),
        (Slot::LAST.0, 1, Slot::LAST.0 - WINDOW - 1, false),
    ] {
        let mut replicas = with_leader_of(config());
        let before = replicas.node(2).clone();
        replicas.hand(1, 2, accept(b(1, 1), first, values, chosen));
        let last = replicas.events().pop().expect("it is noted");
        assert_eq!(last == (2, MultiPaxosEvent::IgnoredNonsense { from: n(1) }), !is_accepted, "{first}");
        assert_eq!(*replicas.node(2) == before, !is_accepted, "{first}");
    }
}

/// A proposal that also lies about the chosen slots gets a vote. But nothing is executed, and a later leader
/// ignores that vote.
#[test]
fn a_vote_in_the_last_slot_hinders_nobody() {
    let mut replicas = with_leader_of(config());
    replicas.hand(1, 2, accept(b(1, 1), Slot::LAST.0, 1, Slot::LAST.0));
    replicas.hand(1, 3, accept(b(1, 1), Slot::LAST.0 - 1, 2, Slot::LAST.0 - 1));
    assert_eq!((replicas.node(2).last_voted(), replicas.node(3).last_voted()), (Slot::LAST, Slot::LAST));
    assert_eq!((replicas.node(2).chosen(), replicas.node(3).chosen()), (Slot::ZERO, Slot::ZERO));
    assert!(is_quiet_within(&mut replicas, 100));

    replicas.isolate(1);
    campaign(&mut replicas, 2);
    assert!(is_quiet_within(&mut replicas, 100) && replicas.node(2).is_leader());
    let call = replicas.call(2, 1, 1, put(7, 1));
    assert!(is_quiet_within(&mut replicas, 100));
    assert_eq!(replicas.answers_to(call), [&Answer::Done(DONE)]);
    assert_eq!(replicas.node(2).chosen(), Slot(1));
}

/// A snapshot's schedule may reach only α slots ahead. Otherwise a leader would fill all slots up to the next
/// configuration.
#[test]
fn a_schedule_does_not_reach_beyond_the_window() {
    for (from, is_accepted) in [(Slot::LAST.0, false), (9 + WINDOW + 1, false), (9 + WINDOW, true)] {
        let mut replicas = with_leader_of(config());
        let schedule = replicas.node(1).schedule();
        let image = replicas.node(1).replicated().image();
        let mut schedule = serde_json::to_value(schedule).expect("it is plain data");
        let mut next = schedule["current"].clone();
        next["epoch"] = json!(2);
        next["from"] = json!(from);
        schedule["later"] = json!([next]);
        let schedule: Schedule = serde_json::from_value(schedule).expect("it has the form of one");

        let snapshot = Snapshot { through: Slot(9), schedule, image };
        replicas.hand(1, 2, MultiMessage::Install { ballot: b(1, 1), snapshot: snapshot.into() });
        assert_eq!(replicas.node(2).chosen() == Slot(9), is_accepted, "{from}");
        let noted = replicas.events().pop() == Some((2, MultiPaxosEvent::IgnoredNonsense { from: n(1) }));
        assert_eq!(noted, !is_accepted, "{from}");

        replicas.isolate(1);
        campaign(&mut replicas, 2);
        assert!(is_quiet_within(&mut replicas, 200), "{from}");
    }
}

fn slot() -> impl Strategy<Value = u64> {
    let late = (0u64..12).prop_map(|before| Slot::LAST.0 - before);
    prop_oneof![3 => 1u64..12, 2 => late, 1 => select(vec![100, 1 << 32])]
}

/// The others have few holes to fill, and serve their clients.
fn check_progress(replicas: &mut Replicas<impl Watches>) -> Result<(), TestCaseError> {
    prop_assert!(is_quiet_within(replicas, 300));
    let no_ops = |event| match event {
        (2, MultiPaxosEvent::Proposed { no_ops, .. }) => no_ops,
        _ => 0,
    };
    // The low slots that `slot` generates are below 12, and no vote counts that is more than a window beyond
    // them.
    prop_assert!(replicas.events().into_iter().map(no_ops).sum::<u64>() <= 12 + WINDOW);
    let call = replicas.call(2, 1, 1, put(7, 1));
    prop_assert!(is_quiet_within(replicas, 200));
    prop_assert_eq!(replicas.answers_to(call), [&Answer::Done(DONE)]);
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    /// The leader may name arbitrary slots as proposed and as chosen.
    #[test]
    fn a_leader_that_lies_keeps_nobody_busy(
        lies in vec((2u32..4, slot(), 0usize..6, prop_oneof![Just(0), slot()]), 0..20),
    ) {
        // The watch would object that followers believe a slot to be chosen which is not.
        let mut replicas = Replicas::<()>::with(config(), 3, multi::invariants::check);
        elect(&mut replicas, 1);
        settle(&mut replicas, 1);
        for (to, first, values, chosen) in lies {
            replicas.hand(1, to, accept(b(1, 1), first, values, chosen));
        }
        replicas.isolate(1);
        prop_assert!(is_quiet_within(&mut replicas, 200));
        campaign(&mut replicas, 2);
        check_progress(&mut replicas)?;
    }

    /// An acceptor may claim votes for arbitrary slots.
    #[test]
    fn an_acceptor_that_lies_keeps_nobody_busy(slots in vec(slot(), 0..12)) {
        let mut replicas = candidate();
        replicas.hand(1, 2, promise(&slots));
        replicas.isolate(1);
        check_progress(&mut replicas)?;
    }
}
