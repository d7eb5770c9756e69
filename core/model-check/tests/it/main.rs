//! Tests the model checker on small nodes: what it finds, counts and refuses.
//!
//! * `Voter<PERSIST, EARLY>` runs a Raft-like election, and `LeaderWatch` checks for one leader per term. It
//!   is correct only if votes are persisted, and not sent before their fsync (`EARLY`).
//! * `SendThenRecord` sends an item to n2 and then records it as sent, and `ArrivalWatch` checks that it
//!   arrived. Only `CrashModel::Both` lets a crash keep that record and lose the earlier message.
//! * `Counter` counts requests on disk, with a response (`Command::IncrementAndReply`) or without.
//!   `RollbackWatch` notices when a restart loses two of them.
mod skip;
#[cfg(feature = "stateright")]
mod symmetry;
mod toys;

#[cfg(feature = "stateright")]
use std::time::Duration;

use insta::assert_snapshot;
#[cfg(feature = "stateright")]
use synod_model_check::Symmetry;
use synod_model_check::{
    ASSERTION, Action, Budget, CheckError, Checked, Cluster, Counts, CrashModel, Engine, Limits, Moment,
    Opening, Promise, Scope, Seen, Watch,
};
use synod_protocol::{
    Node, NodeId, Violation,
    liars::{Change, Liars, Mutation},
};
use synod_tests_child::redacted;
use toys::{
    ARRIVED, ArrivalWatch, Command, Counter, LeaderWatch, ONE_LEADER, ROLLED_BACK, RollbackWatch,
    SendThenRecord, Voter,
};

const ONE_THREAD: usize = 1;
const NO_DESCRIPTION: &str = "";

/// A progress callback that never stops the search.
fn keep_going(_: Counts) -> bool {
    true
}

/// Searches without limits.
fn check_all<N: Node, W: Watch<N>>(cluster: Cluster<N, W>, engine: Engine) -> Checked<N> {
    cluster.check(engine, ONE_THREAD, &Limits::default(), &keep_going).expect("the node can be checked")
}

/// Parses the limits for each path: `crashes=1,timers=2` allows one crash and two expired timers in the whole
/// cluster.
fn budget(text: &str) -> Budget {
    text.parse().expect("a budget")
}

fn three_voters<const PERSIST: bool, const EARLY: bool>(budget_text: &str) -> Scope<Voter<PERSIST, EARLY>> {
    let nodes = 3;
    // A voter's only setting is the size of its cluster.
    let config = nodes;
    Scope::new("votes", NO_DESCRIPTION, nodes, config, budget(budget_text))
}

fn sender_and_receiver(name: &'static str, budget_text: &str) -> Scope<SendThenRecord> {
    let nodes = 2;
    Scope::new(name, NO_DESCRIPTION, nodes, (), budget(budget_text))
}

fn voters<const PERSIST: bool>(budget_text: &str) -> Cluster<Voter<PERSIST>, LeaderWatch> {
    let history_check = None;
    Cluster::new(three_voters(budget_text), history_check)
}

fn correct_voters(budget_text: &str) -> Cluster<Voter<true>, LeaderWatch> {
    voters::<true>(budget_text)
}

/// These voters do not persist their votes, so one that crashes can vote twice in a term.
fn forgetful_voters(budget_text: &str) -> Cluster<Voter<false>, LeaderWatch> {
    voters::<false>(budget_text)
}

fn violated_property<N: Node>(checked: &Checked<N>) -> &str {
    checked.counterexample.as_ref().map_or("none", |found| &found.violation.property)
}

#[test]
fn a_forgotten_vote_is_found_and_the_path_is_a_shortest_one() {
    let found = check_all(forgetful_voters("crashes=1,timers=2"), Engine::Bfs);
    assert_eq!(violated_property(&found), ONE_LEADER);
    let counterexample = found.counterexample.expect("it is violated");
    // Two nodes become candidates. The third votes, forgets its vote and votes again, and both votes arrive.
    assert_eq!(counterexample.actions.len(), 8, "{:#?}", counterexample.actions);
    assert!(!found.is_exhausted);
}

#[test]
fn a_vote_that_is_sent_early_counts_although_a_crash_loses_its_record() {
    // `Records` varies only how many unsynced records a crash loses (`lose`). `Both` also varies how many
    // outputs stay `unsent`.
    for cursors in [CrashModel::Records, CrashModel::Both] {
        let scope = Scope { cursors, ..three_voters("crashes=1,timers=2") };
        let found = check_all(Cluster::<Voter<true, true>, LeaderWatch>::new(scope, None), Engine::Bfs);
        assert_eq!(violated_property(&found), ONE_LEADER);
        let actions = found.counterexample.expect("it is violated").actions;
        assert!(
            actions.iter().any(|action| matches!(action, Action::Crash { lose: 1.., .. })),
            "{actions:#?}"
        );
    }
}

#[test]
fn a_vote_that_is_written_is_kept_in_every_state() {
    for (text, unique, generated) in
        [("crashes=1,timers=2", 7_536, 19_879), ("drops=1,duplicates=1,timers=2", 11_131, 42_118)]
    {
        let checked = check_all(correct_voters(text).unreduced(true), Engine::Bfs);
        assert_eq!(violated_property(&checked), "none", "{text}");
        assert!(checked.is_exhausted);
        assert_eq!((checked.counts.unique, checked.counts.generated), (unique, generated), "{text}");
        assert!(checked.sometimes.iter().all(|goal| goal.did), "{text}: {:?}", checked.sometimes);
    }
}

#[test]
#[cfg(feature = "stateright")]
fn the_engines_agree_on_what_there_is() {
    let text = "crashes=1,drops=1,timers=1";
    let ours = check_all(correct_voters(text), Engine::Bfs);
    let theirs = check_all(correct_voters(text), Engine::Dfs { symmetry: false });
    assert_eq!(ours.counts.unique, theirs.counts.unique);
    assert_eq!(ours.counts.generated, theirs.counts.generated);
    assert!(ours.is_exhausted && theirs.is_exhausted);
    let stateright = {
        use stateright::{Checker, Model};
        correct_voters(text).checker().spawn_bfs().join().unique_state_count() as u64
    };
    assert_eq!(ours.counts.unique, stateright);
}

/// The shortest counterexample has eight actions. A state first found at the limit may also lie on a shorter
/// path.
#[test]
#[ignore = "slow"]
#[cfg(feature = "stateright")]
fn a_depth_first_search_judges_every_state_up_to_its_limit() {
    for symmetry in [false, true] {
        for depth in 7..=12 {
            let limits = Limits { depth: Some(depth), ..Limits::default() };
            let cluster = forgetful_voters("crashes=1,timers=2").with_symmetry(Some(Symmetry::new()));
            let checked = cluster.check(Engine::Dfs { symmetry }, ONE_THREAD, &limits, &keep_going);
            let checked = checked.expect("the node can be checked");
            assert_eq!(violated_property(&checked), if depth < 8 { "none" } else { ONE_LEADER }, "{depth}");
            assert!(!checked.is_exhausted && checked.counts.depth <= depth, "{depth}: {:?}", checked.counts);
            let actions = checked.counterexample.map_or(0, |found| found.actions.len() as u64);
            assert!(actions <= depth, "{actions} actions, and {depth} were allowed");
        }
    }
    let limits = Limits { depth: Some(1_000), ..Limits::default() };
    let all =
        correct_voters("timers=1").check(Engine::Dfs { symmetry: false }, ONE_THREAD, &limits, &keep_going);
    assert!(all.expect("the node can be checked").is_exhausted, "nothing lies beyond the limit");
}

/// The full search would take hours.
#[test]
#[cfg(feature = "stateright")]
fn a_depth_first_search_can_be_stopped() {
    let large = || correct_voters("crashes=9,drops=9,duplicates=9,timers=9");
    let dfs = Engine::Dfs { symmetry: false };
    for threads in [1, 2] {
        let stopped = large().check(dfs, threads, &Limits::default(), &|counts| counts.unique < 1_000);
        let stopped = stopped.expect("the node can be checked");
        assert!(!stopped.is_exhausted && stopped.counts.unique >= 1_000, "{:?}", stopped.counts);
        for limits in [
            Limits { time: Some(Duration::ZERO), ..Limits::default() },
            Limits { states: Some(0), ..Limits::default() },
        ] {
            let stopped = large().check(dfs, threads, &limits, &keep_going).expect("the node can be checked");
            assert!(!stopped.is_exhausted && stopped.counterexample.is_none(), "{limits:?}");
        }
    }
}

#[test]
#[cfg(not(feature = "stateright"))]
fn a_search_that_is_not_built_in_is_refused() {
    for symmetry in [false, true] {
        let refused = correct_voters("timers=1").check(
            Engine::Dfs { symmetry },
            ONE_THREAD,
            &Limits::default(),
            &keep_going,
        );
        assert!(matches!(refused, Err(CheckError::WithoutStateright)), "{refused:?}");
    }
}

#[test]
fn random_walks_find_a_violation_and_exhaust_nothing() {
    let wrong = check_all(forgetful_voters("crashes=1,timers=2"), Engine::Simulation { seed: 1 });
    assert_eq!(violated_property(&wrong), ONE_LEADER);
    let limits = Limits { states: Some(5_000), ..Limits::default() };
    let right = correct_voters("crashes=1,timers=2").check(
        Engine::Simulation { seed: 1 },
        ONE_THREAD,
        &limits,
        &keep_going,
    );
    let right = right.expect("the node can be checked");
    assert_eq!((violated_property(&right), right.is_exhausted), ("none", false));
}

/// The path can be replayed, and is the same for any number of threads.
#[test]
fn a_random_walk_can_be_walked_again() {
    let found = |threads| {
        let limits = Limits { states: Some(1_000_000), ..Limits::default() };
        let engine = Engine::Simulation { seed: 7 };
        let wrong = forgetful_voters("crashes=1,drops=2,duplicates=1,timers=3");
        let checked = wrong.check(engine, threads, &limits, &keep_going).expect("the node can be checked");
        checked.counterexample.expect("it is violated")
    };
    let one = found(1);
    assert!(one.violation.property == ONE_LEADER && one.actions.len() > 2, "{one:?}");
    let three = found(3);
    assert_eq!((three.violation, three.actions), (one.violation, one.actions));
}

/// Each state appears on one path, and each path is checked from where it leaves the previous one.
#[test]
fn a_path_checker_sees_every_state_once() {
    // The count begins with the initial state.
    let mut states = 1;
    let mut before = Vec::new();
    let checked = correct_voters("crashes=1,timers=1")
        .check_paths(
            Engine::Bfs,
            ONE_THREAD,
            &Limits::default(),
            &keep_going,
            &mut |shared_prefix, actions| {
                assert!(actions.starts_with(&before[..shared_prefix]) && actions.len() > shared_prefix);
                states += (actions.len() - shared_prefix) as u64;
                before = actions.to_vec();
                None
            },
        )
        .expect("the node can be checked");
    assert!(checked.is_exhausted && checked.counterexample.is_none());
    assert_eq!(states, checked.counts.unique);
}

#[test]
fn what_a_path_checker_rejects_is_a_counterexample() {
    for engine in [Engine::Bfs, Engine::Simulation { seed: 3 }] {
        let limits = Limits { states: Some(10_000), ..Limits::default() };
        let objection = || Violation::new("Peace", "somebody went down");
        let judge = &mut |shared_prefix: usize, actions: &[Action<_>]| {
            let crash = actions
                .iter()
                .skip(shared_prefix)
                .position(|action| matches!(action, Action::Crash { .. }))?;
            Some((shared_prefix + crash + 1, objection()))
        };
        let checked =
            correct_voters("crashes=1,timers=1").check_paths(engine, ONE_THREAD, &limits, &keep_going, judge);
        let checked = checked.expect("the node can be checked");
        assert!(!checked.is_exhausted, "{engine:?}");
        let found = checked.counterexample.expect("somebody objects");
        assert_eq!(found.violation, objection());
        assert!(matches!(found.actions.last(), Some(Action::Crash { .. })), "{:?}", found.actions);
    }
}

#[test]
fn any_number_of_threads_comes_to_the_same() {
    let with = |threads| {
        let checked = forgetful_voters("crashes=1,timers=2").check(
            Engine::Bfs,
            threads,
            &Limits::default(),
            &keep_going,
        );
        let checked = checked.expect("the node can be checked");
        let path = checked.counterexample.map(|found| (found.violation, found.actions));
        (checked.counts.unique, checked.counts.generated, path)
    };
    let one = with(1);
    let (_, _, counterexample) = &one;
    assert!(counterexample.is_some());
    assert_eq!(one, with(3));
}

/// With `CrashModel::One`, a crash cuts a step's effects at a single point. With `CrashModel::Both`, it cuts
/// the records and the messages independently.
#[test]
fn a_record_that_outlives_an_earlier_message_needs_both_cursors() {
    let check_with = |cursors| {
        let scope = Scope::<SendThenRecord> {
            scripts: vec![vec![()]],
            cursors,
            ..sender_and_receiver("handover", "crashes=1,requests=1")
        };
        check_all(Cluster::<_, ArrivalWatch>::new(scope, None), Engine::Bfs)
    };
    let one = check_with(CrashModel::One);
    assert_eq!((violated_property(&one), one.is_exhausted), ("none", true));
    let both = check_with(CrashModel::Both);
    assert_eq!(violated_property(&both), ARRIVED);
    let actions = both.counterexample.expect("it is violated").actions;
    assert!(
        actions.contains(&Action::Crash { node: NodeId(1), lose: 0, unsent: 2 }),
        "the record is kept, and what came before it never left: {actions:?}"
    );
}

/// Rejects every quiescent state in which the item was transferred, as n1's view shows. `ALWAYS` names the
/// invariants, which the checker tests with `watch` after each step, and with `settled` in each quiescent
/// state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct NeverDone;

impl Watch<SendThenRecord> for NeverDone {
    const ALWAYS: &'static [&'static str] = &["Never done"];
    const SOMETIMES: &'static [&'static str] = &[];

    fn watch(&mut self, _: &Moment<'_, SendThenRecord>, _: &mut Seen) -> Result<(), Violation> {
        Ok(())
    }

    fn settled(&self, nodes: &mut dyn Iterator<Item = &SendThenRecord>) -> Result<(), Violation> {
        match nodes.next() {
            Some(first) if first.view() => Err(Violation::new("Never done", "n1 is done")),
            _ => Ok(()),
        }
    }
}

/// Stateright needs a separate function for each property, and the checker has only 16 such functions. This
/// test violates a 17th property.
#[cfg(feature = "stateright")]
#[test]
fn a_depth_first_search_checks_more_invariants_than_it_has_functions_for() {
    #[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
    struct BreaksTheLast;

    impl Watch<SendThenRecord> for BreaksTheLast {
        const ALWAYS: &'static [&'static str] =
            &["a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l", "m", "n", "o", "p", "q"];
        const SOMETIMES: &'static [&'static str] = &[];

        fn watch(&mut self, moment: &Moment<'_, SendThenRecord>, _: &mut Seen) -> Result<(), Violation> {
            if moment.input.is_some() { Err(Violation::new("q", "a node got an input")) } else { Ok(()) }
        }
    }

    let scope =
        Scope::<SendThenRecord> { scripts: vec![vec![()]], ..sender_and_receiver("many", "requests=1") };
    let checked = check_all(Cluster::<_, BreaksTheLast>::new(scope, None), Engine::Dfs { symmetry: false });
    assert_eq!(violated_property(&checked), "q");
}

#[test]
fn a_quiet_state_of_the_opening_is_judged() {
    let scope = Scope::<SendThenRecord> {
        scripts: vec![vec![()]],
        // Before the search begins, the first client calls n1, and all resulting messages are delivered.
        opening: vec![Opening::Call(0, NodeId(1)), Opening::Settle],
        ..sender_and_receiver("handover", "requests=0")
    };
    assert_eq!(
        violated_property(&check_all(Cluster::<_, NeverDone>::new(scope, None), Engine::Bfs)),
        "Never done"
    );
}

/// The scope asks that a Byzantine n1 alters its messages, but the cluster is given no function that could
/// alter them.
#[test]
fn mutations_that_nothing_carries_out_are_refused() {
    // The rule inverts a flag in every message (`one_in: 1`) of any kind from n1 to n2.
    let rule = Mutation {
        liar: NodeId(1),
        kind: None,
        to: vec![NodeId(2)],
        one_in: 1,
        change: Change::Flip,
        seed: 0,
    };
    let liars = Liars { nodes: 2, mutations: vec![rule], ..Liars::default() };
    let scope = Scope::<SendThenRecord> { liars, ..sender_and_receiver("handover", "requests=0") };
    let refused = Cluster::<_, ArrivalWatch>::new(scope, None).check(
        Engine::Bfs,
        ONE_THREAD,
        &Limits::default(),
        &keep_going,
    );
    assert!(matches!(refused, Err(CheckError::Liars(_))), "{refused:?}");
}

fn counter(commands: &[Command], text: &str) -> Scope<Counter> {
    let nodes = 1;
    Scope {
        scripts: vec![commands.to_vec()],
        ..Scope::new("counter", NO_DESCRIPTION, nodes, (), budget(text))
    }
}

#[test]
fn a_crash_may_lose_what_earlier_steps_wrote() {
    let two = [vec![Command::IncrementSilently], vec![Command::IncrementSilently]];
    let scope = Scope { scripts: two.to_vec(), ..counter(&[], "crashes=1,requests=2") };
    let checked = check_all(Cluster::<_, RollbackWatch>::new(scope, None), Engine::Bfs);
    assert!(checked.is_exhausted);
    assert!(checked.sometimes.iter().any(|goal| goal.name == ROLLED_BACK && goal.did), "{checked:?}");
}

#[test]
fn responses_are_checked_in_every_state() {
    let promise = Promise {
        name: "Each call counts once",
        judge: |calls| {
            let answers = calls.iter().filter_map(|call| call.returned);
            let wrong =
                answers.map(|(_, response)| *response).find(|response| *response > calls.len() as u64);
            wrong.map(|response| Violation::new("Each call counts once", format!("{response} were counted")))
        },
    };
    let check = |text| {
        check_all(
            Cluster::<_, ()>::new(counter(&[Command::IncrementAndReply], text), Some(promise)),
            Engine::Bfs,
        )
    };
    assert_eq!(violated_property(&check("requests=1")), "none");
    // The counter does not recognise a retry, so it counts the one call twice.
    assert_eq!(violated_property(&check("requests=1,retries=1")), "Each call counts once");
}

#[test]
fn a_request_on_its_way_may_come_twice() {
    let scope = Scope {
        // Requests cross the network like messages, instead of arriving at once.
        requests_travel: true,
        ..counter(&[Command::IncrementSilently], "requests=1,duplicates=1,drops=1")
    };
    let checked = check_all(Cluster::<_, ()>::new(scope, None).unreduced(true), Engine::Bfs);
    // The states: not sent; in flight; lost; delivered; delivered with a copy in flight; that copy lost;
    // delivered twice.
    assert_eq!(checked.counts.unique, 7);
}

#[test]
fn an_assertion_of_the_node_is_a_violation() {
    let checked =
        check_all(Cluster::<_, ()>::new(counter(&[Command::Panic], "requests=1"), None), Engine::Bfs);
    assert_eq!(violated_property(&checked), ASSERTION);
    let message = checked.counterexample.expect("it is violated").violation.message().to_owned();
    assert_snapshot!(redacted(&message), @"n1, handling the request Panic (call 1 of c1): Counting: no more numbers (core/model-check/tests/it/toys.rs:[line])");
}

#[test]
fn a_node_that_reads_the_clock_is_refused() {
    let cluster = Cluster::<_, ()>::new(counter(&[Command::ReadTheClock], "requests=1"), None);
    let refused = cluster.check(Engine::Bfs, ONE_THREAD, &Limits::default(), &keep_going);
    assert!(matches!(refused, Err(CheckError::ReadsTheClock(_))), "{refused:?}");
}

#[test]
fn what_a_limit_cut_short_is_not_exhausted() {
    for limits in
        [Limits { states: Some(500), ..Limits::default() }, Limits { depth: Some(5), ..Limits::default() }]
    {
        let checked =
            correct_voters("crashes=1,timers=2").check(Engine::Bfs, ONE_THREAD, &limits, &keep_going);
        let checked = checked.expect("the node can be checked");
        assert!(!checked.is_exhausted && checked.counterexample.is_none(), "{limits:?}");
        assert!(checked.counts.unique < 7_000, "{:?}", checked.counts);
    }
    let stopped =
        correct_voters("crashes=1,timers=2").check(Engine::Bfs, ONE_THREAD, &Limits::default(), &|_| false);
    assert!(!stopped.expect("the node can be checked").is_exhausted);
}

#[test]
fn a_budget_is_read_as_it_is_written() {
    let text = "crashes=1,drops=0,duplicates=2,timers=3,requests=0,retries=255";
    assert_eq!(budget(text).to_string(), text);
    assert_eq!(budget("timers=3"), Budget { timers: 3, ..Budget::default() });
    for wrong in ["crash=1", "crashes", "crashes=256", "crashes=x"] {
        assert!(wrong.parse::<Budget>().is_err(), "{wrong}");
    }
}
