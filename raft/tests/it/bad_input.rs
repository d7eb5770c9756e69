//! Bad input is refused, ignored with an event, or survived. No message makes a server panic.
use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
};

use insta::assert_snapshot;
use proptest::{collection::vec, prelude::*, sample::select};
use synod_kv::Command;
use synod_protocol::{
    Answer, Caller, ClientId, Effect, Effects, Node, NodeId, Shared, Time,
    by_hand::alone::{self, survives},
};
use synod_raft::{
    AppendEntries, Body, Config, Entry, Index, Outcome, Payload, RaftEvent, RaftMessage, Term, Timer,
    invariants,
};

use crate::cluster::{Cluster, Server, Wire, append_entries, get, holds, last, n, no_ops, put};

/// Builds an append of entries with these terms, after entry `index` of `term`. It commits everything.
fn append(index: u64, term: u64, terms: &[u64]) -> Body<Command> {
    append_entries(index, term, no_ops(terms), u64::MAX)
}

fn reply(round: u64, outcome: Outcome) -> Body<Command> {
    Body::AppendEntriesReply { round, outcome }
}

/// Messages from non-members or from the server itself, and messages that no correct member sends, are
/// reported and ignored.
#[test]
fn bad_input_is_ignored() {
    let mut cluster = Cluster::with_leader(3);
    cluster.fire(2, Timer::LeaderContact);
    let matched = |index| Outcome::Matched { index: Index(index) };
    // Each case has the sender, the receiver, the term, the body, and what is wrong with it.
    let nonsense = [
        (9, 2, 1, append(1, 1, &[1]), "of a stranger"),
        (0, 2, 1, append(1, 1, &[1]), "of nobody"),
        (2, 2, 1, append(1, 1, &[1]), "of itself"),
        (9, 2, u64::MAX, Body::RequestVote(last(u64::MAX, u64::MAX)), "a stranger's term"),
        (9, 2, 2, Body::PreVote(last(9, 9)), "a stranger's question"),
        (9, 2, 1, Body::PreVoteReply { granted: true }, "a stranger's promise"),
        (9, 2, 1, Body::RequestVoteReply { granted: true }, "a stranger's vote"),
        (8, 1, 99, Body::PreVoteReply { granted: false }, "a stranger's refusal in a later term"),
        (9, 1, 1, reply(0, matched(1)), "a stranger's acknowledgement"),
        (3, 2, 1, append(1, 1, &[2]), "an entry of a later term than its leader's"),
        (3, 2, 1, append(1, 1, &[1, 0]), "terms that decrease"),
        (1, 2, 1, append(1, 1, &[5]), "an entry of a later term, from the real leader"),
        (1, 2, 1, append(0, 0, &[1, 0]), "terms that decrease, from the real leader"),
        (3, 2, 1, append(0, 0, &[0, 1]), "an entry of no term"),
        (3, 2, 1, append(u64::MAX, u64::MAX, &[]), "a log of a later term"),
        (2, 1, 1, reply(0, matched(2)), "more than was sent"),
        (2, 1, 1, reply(0, matched(u64::MAX)), "the last entry of all"),
        (2, 1, 1, reply(1, matched(1)), "a round that did not begin"),
        (2, 1, 1, reply(u64::MAX, matched(1)), "the last round of all"),
    ];

    for (from, to, term, body, what) in nonsense {
        let before = cluster.node(to).clone();
        cluster.hand(from, to, term, body);
        assert_eq!(cluster.node(to).log(), before.log(), "{what}");
        assert_eq!(cluster.node(to).current_term(), Term(1), "{what}");
        assert_eq!(cluster.node(to).commit_index(), before.commit_index(), "{what}");
        let last = cluster.events().pop();
        assert_eq!(last, Some((to, RaftEvent::IgnoredNonsense { from: n(from) })), "{what}");
    }
    assert!(cluster.network.is_empty(), "nobody is answered");
    assert_eq!(cluster.leader(), Some(1));

    // Term 0 has no leader.
    let mut young = Cluster::new(3);
    young.hand(2, 1, 0, append(0, 0, &[]));
    assert_eq!(young.events().pop(), Some((1, RaftEvent::IgnoredNonsense { from: n(2) })));
    assert_eq!(young.node(1).leader(), None);
}

#[test]
fn a_message_that_proves_a_violation_changes_nothing_and_is_reported() {
    let second_leader = "Election Safety violated: n2 and n1 both lead term 1";
    let replaces =
        "Leader Completeness violated: n2 leads term 2, and would replace an entry that n1 has committed";
    for (term, body, violation) in [
        (1, append(1, 1, &[1]), second_leader),
        (1, Body::Heartbeat { committed: last(1, 1), round: 0 }, second_leader),
        (2, append(0, 0, &[2]), replaces),
    ] {
        let before = Cluster::with_leader(3).node(1).clone();
        let mut server = before.clone();
        let mut out = Effects::default();
        server.on_message(n(2), &RaftMessage { term: Term(term), body }, &mut out);

        assert_eq!(server, before);
        let [Effect::Event(event)] = out.as_slice() else { panic!("{out:?} is more than an event") };
        assert_eq!(invariants::check_event(n(1), event).unwrap_err().to_string(), violation);
    }
}

/// A round that was not begun confirms no read.
#[test]
fn a_round_to_come_confirms_nothing() {
    let mut cluster = Cluster::with_leader(3);
    cluster.hand(2, 1, 1, reply(1, Outcome::Matched { index: Index(1) }));
    let read = cluster.call(1, 1, 1, get(7));
    cluster.drop_if(|_| true);
    assert_eq!(cluster.answers_to(read), <[&Answer<_>; 0]>::default());
}

/// The highest term works like any other, but has no successor: a server in it follows, votes and leads, but
/// starts no further election.
#[test]
fn after_the_last_term_comes_none() {
    let mut cluster = Cluster::new(3);
    cluster.hand(2, 1, u64::MAX, Body::RequestVote(last(0, 0)));
    assert_eq!((cluster.node(1).current_term(), cluster.node(1).voted_for()), (Term(u64::MAX), Some(n(2))));

    for _ in 0..2 {
        cluster.fire(1, Timer::Election);
        for peer in [2, 3] {
            cluster.hand(peer, 1, u64::MAX, Body::PreVoteReply { granted: true });
        }
        assert!(cluster.events().contains(&(1, RaftEvent::OutOfTerms)));
        assert_eq!(cluster.node(1).current_term(), Term(u64::MAX));
    }

    cluster.hand(2, 1, u64::MAX, append(0, 0, &[u64::MAX]));
    assert_eq!((cluster.node(1).leader(), cluster.node(1).commit_index()), (Some(n(2)), Index(1)));
    cluster.reboot(1);
    cluster.fire(1, Timer::Election);
    assert_eq!(cluster.node(1).current_term(), Term(u64::MAX));
}

/// With indexes near `u64::MAX`, a shorter log rejects the append, and no missing entry is committed.
#[test]
fn the_last_index_is_far_away() {
    let mut cluster = Cluster::with_leader(3);
    cluster.hand(3, 2, 2, append(u64::MAX, 2, &[2, 2]));
    let conflict = Outcome::Conflict { prev_log_index: Index(u64::MAX), term: None, first_index: Index(2) };
    assert_eq!(cluster.on_the_way(2, 3).last(), Some(&&reply(0, conflict)));
    cluster.hand(3, 2, 2, append(1, 1, &[2]));
    assert_eq!(
        cluster.node(2).commit_index(),
        Index(2),
        "of all that the leader has committed, what is here"
    );

    for (term, first_index) in [(None, u64::MAX), (Some(Term(u64::MAX)), 0), (Some(Term(0)), u64::MAX)] {
        for prev_log_index in [0, 1, 2, u64::MAX] {
            let prev_log_index = Index(prev_log_index);
            let conflict = Outcome::Conflict { prev_log_index, term, first_index: Index(first_index) };
            cluster.hand(3, 1, 1, reply(0, conflict));
        }
    }
    assert_eq!(cluster.leader(), Some(1), "which was not harmed");
}

/// A call that is retried with another command keeps its first command, both while it waits and afterwards
/// (§8).
#[test]
fn a_call_that_changes_its_mind_is_noted() {
    let mut cluster = Cluster::with_leader(3);
    let saw = |number| Some((1, RaftEvent::SawCallAgain { client: ClientId(1), number }));

    let call = cluster.call(1, 1, 1, put(7, 1));
    for other in [put(7, 2), get(7)] {
        let ends = cluster.node(1).log().last_index();
        cluster.call(1, 1, 1, other);
        assert_eq!(cluster.events().pop(), saw(1));
        assert_eq!(cluster.node(1).log().last_index(), ends);
    }
    cluster.deliver();
    assert_eq!(cluster.answers_to(call).len(), 1, "once");
    cluster.call(1, 1, 1, put(7, 3));
    assert_eq!(cluster.events().pop(), saw(1));
    assert_eq!(cluster.answers_to(call)[0], cluster.answers_to(call)[1], "what the first one came to");

    // The same holds for a read.
    let call = cluster.call(1, 1, 2, get(7));
    for other in [put(7, 4), get(8)] {
        cluster.call(1, 1, 2, other);
        assert_eq!(cluster.events().pop(), saw(2));
    }
    cluster.deliver();
    assert_eq!(cluster.answers_to(call), [&Answer::Done(holds(1))]);

    // The highest call number has no successor.
    let last = cluster.submit(1, 1, u64::MAX, put(7, 5));
    assert_eq!(cluster.answers_to(last).len(), 1);
    let before = cluster.call(1, 1, 3, put(7, 6));
    assert_eq!(cluster.answers_to(before).len(), 0, "its client has moved on");
}

/// A server does not start where two leaders could be elected in a term, or none ever.
#[test]
fn a_server_does_not_start_with_a_configuration_that_makes_no_sense() {
    let good = Config::new((1..=3).map(NodeId));
    let boot = |id, config: &Config| {
        let _: Server = Effects::default().boot(Time::ZERO, n(id), config, Default::default());
    };

    good.validate().expect("the paper's timeouts");
    boot(1, &good);
    assert_snapshot!(catch_panic(|| boot(9, &good)).unwrap(), @"n9 must be a member of its own cluster, or a spare");

    let timeout = &good.election_timeout;
    let mut errors = Vec::new();
    for config in [
        Config { members: vec![], ..good.clone() },
        Config { members: vec![n(1), n(1), n(2)], ..good.clone() },
        Config { election_timeout: timeout.end..timeout.end, ..good.clone() },
        Config { heartbeat_interval: timeout.start, ..good.clone() },
        Config { max_appends_in_flight: 0, ..good.clone() },
    ] {
        let error = config.validate().expect_err("it cannot work").to_string();
        let message = catch_panic(|| boot(1, &config)).expect("it does not start");
        assert!(message.contains(&error), "{error}; {message}");
        errors.push(error);
    }

    assert_snapshot!(errors.join("\n"), @"
    a cluster needs at least one member
    a member is listed twice: each has one vote
    election_timeout must be a non-empty range, or split votes may repeat forever (§5.2)
    heartbeat_interval must be shorter than the shortest election timeout (§5.6)
    max_entries_per_append and max_appends_in_flight must be at least 1
    ");
}

/// Returns the panic message, if there is a panic.
pub(crate) fn catch_panic(act: impl FnOnce()) -> Option<String> {
    let panic = catch_unwind(AssertUnwindSafe(act)).err()?;
    let error = panic.downcast_ref::<String>().cloned();
    Some(error.or_else(|| panic.downcast_ref::<&str>().map(ToString::to_string)).unwrap_or_default())
}

/// Generates small numbers, so that messages collide, or mostly numbers near `u64::MAX`.
pub(crate) fn number(near_max: bool) -> impl Strategy<Value = u64> + Clone {
    let (few, many) = if near_max { (1, 4) } else { (9, 1) };
    prop_oneof![few => 0..4u64, many => select(vec![u64::MAX, u64::MAX - 1, u64::MAX / 2])]
}

pub(crate) fn command() -> impl Strategy<Value = Command> {
    (0..2u64, any::<bool>(), 0..3i64)
        .prop_map(|(key, reads, value)| if reads { get(key) } else { put(key, value) })
}

fn entries(near_max: bool) -> impl Strategy<Value = Arc<[Entry<Command>]>> {
    let command = (1..3u32, number(near_max), command()).prop_map(|(client, number, command)| {
        Payload::Command { client: ClientId(client), number, command: Shared::new(command) }
    });
    let payload = prop_oneof![Just(Payload::NoOp), command];
    let entry = (number(near_max), payload).prop_map(|(term, payload)| Entry { term: Term(term), payload });
    vec(entry, 0..4).prop_map(Arc::from)
}

pub(crate) fn body(near_max: bool) -> impl Strategy<Value = Body<Command>> {
    let last_log = move || (number(near_max), number(near_max)).prop_map(|(term, index)| last(term, index));
    let append = (number(near_max), number(near_max), entries(near_max), number(near_max), number(near_max));
    let conflict = (number(near_max), prop::option::of(number(near_max)), number(near_max));
    let outcome = prop_oneof![
        3 => number(near_max).prop_map(|index| Outcome::Matched { index: Index(index) }),
        2 => conflict.prop_map(|(prev, term, first)| Outcome::Conflict {
            prev_log_index: Index(prev),
            term: term.map(Term),
            first_index: Index(first),
        }),
        1 => Just(Outcome::StaleTerm),
    ];

    prop_oneof![
        1 => last_log().prop_map(Body::PreVote),
        2 => any::<bool>().prop_map(|granted| Body::PreVoteReply { granted }),
        1 => (number(near_max), last_log())
            .prop_map(|(campaign, last_log)| Body::PreVoteAgain { campaign, last_log }),
        2 => (number(near_max), any::<bool>())
            .prop_map(|(campaign, granted)| Body::PreVoteAgainReply { campaign, granted }),
        1 => last_log().prop_map(Body::RequestVote),
        2 => any::<bool>().prop_map(|granted| Body::RequestVoteReply { granted }),
        4 => append.prop_map(|(prev, term, entries, commit, round)| Body::AppendEntries(AppendEntries {
            prev_log_index: Index(prev),
            prev_log_term: Term(term),
            entries,
            leader_commit: Index(commit),
            round,
        })),
        3 => (number(near_max), outcome).prop_map(|(round, outcome)| reply(round, outcome)),
    ]
}

type Whatever = alone::Whatever<Wire, Command>;

fn any_input(near_max: bool) -> impl Strategy<Value = Whatever> {
    let message =
        (number(near_max), body(near_max)).prop_map(|(term, body)| RaftMessage { term: Term(term), body });
    let caller = (1..3u32, number(near_max), 1..4u32).prop_map(|(client, number, via)| Caller {
        client: ClientId(client),
        number,
        via: n(via),
    });
    prop_oneof![
        10 => (0..5u32, message).prop_map(|(from, message)| Whatever::Message(n(from), message)),
        5 => (0..3usize).prop_map(Whatever::Timer),
        3 => (caller, command()).prop_map(|(caller, command)| Whatever::Request(caller, command)),
        1 => Just(Whatever::Restart),
    ]
}

proptest! {
    /// A server answers, ignores or refuses any message, timer and request, even with numbers near
    /// `u64::MAX`. Its term never decreases, and its disk agrees with its memory.
    #[test]
    #[ignore = "slow"]
    fn a_server_survives_whatever_comes(members in 1..4u32, inputs in prop_oneof![vec(any_input(false), 0..60), vec(any_input(true), 0..60)]) {
        let config = Config { max_entries_per_append: 2, ..Config::new((1..=members).map(n)) };
        let mut last_term = Term(0);
        let checked = survives::<Server>(&config, n(1), &inputs, |node, disk| {
            let grew = node.current_term() >= last_term;
            last_term = node.current_term();
            let same = (node.current_term(), node.voted_for()) == (disk.current_term, disk.voted_for)
                && *node.log() == disk.log
                && node.commit_index() <= node.log().last_index();
            if grew && same { Ok(()) } else { Err(format!("{node:?}, disk {disk:?}")) }
        });
        checked.map_err(TestCaseError::fail)?;
    }
}
