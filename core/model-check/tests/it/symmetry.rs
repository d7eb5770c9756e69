//! Tests symmetry reduction, which counts states as one if they differ only by a permutation of node ids.
//!
//! The model is a Raft-like election among three nodes, which can elect two leaders unless the votes are
//! durable.
use std::time::Duration;

use serde::{Deserialize, Serialize};
use synod_model_check::{
    CheckError, Cluster, CrashModel, Engine, Limits, Moment, Scope, Seen, Symmetry, Watch,
};
use synod_protocol::{
    Caller, Effects, Input, Names, Never, Node, NodeId, Renamed, Violation, macros::Message,
};

use crate::{
    budget, check_all,
    toys::{LeaderWatch, ONE_LEADER, Voter},
    violated_property, voters,
};

const SYMMETRIC: Engine = Engine::Dfs { symmetry: true };
const UNREDUCED: Engine = Engine::Dfs { symmetry: false };
const DURABLE_VOTES: bool = true;
const VOLATILE_VOTES: bool = false;
const THREADS: usize = 1;
const KEEP_GOING: bool = true;

/// `budget_text` limits the crashes and timeouts on one path. `LeaderWatch` checks the invariant
/// `ONE_LEADER`.
fn symmetric_voters<const PERSIST: bool>(budget_text: &str) -> Cluster<Voter<PERSIST>, LeaderWatch> {
    voters::<PERSIST>(budget_text).with_symmetry(Some(Symmetry::new()))
}

#[test]
fn symmetric_states_are_counted_once() {
    let counts = ["crashes=1,timers=1", "crashes=1,timers=2"].map(|budget_text| {
        let full = check_all(voters::<DURABLE_VOTES>(budget_text).unreduced(true), UNREDUCED);
        let reduced = check_all(symmetric_voters::<DURABLE_VOTES>(budget_text).unreduced(true), SYMMETRIC);
        assert!(full.is_exhausted && reduced.is_exhausted);
        assert_eq!((violated_property(&full), violated_property(&reduced)), ("none", "none"));
        (full.counts.unique, reduced.counts.unique)
    });
    assert_eq!(counts, [(261, 54), (7_536, 1_281)]);
    assert!(counts.iter().all(|(full, reduced)| reduced * 6 >= *full), "3! of them are the same at most");
}

#[test]
fn the_reduced_search_still_finds_a_violation_with_its_path() {
    let found = check_all(symmetric_voters::<VOLATILE_VOTES>("crashes=1,timers=2"), SYMMETRIC);
    assert_eq!(violated_property(&found), ONE_LEADER);
    assert!(!found.counterexample.expect("it is violated").actions.is_empty());
}

#[test]
fn breadth_first_search_uses_the_symmetry_and_finds_one_shortest_path_on_any_threads() {
    let correct = || symmetric_voters::<DURABLE_VOTES>("crashes=1,timers=2");
    let reduced = check_all(correct(), Engine::Bfs);
    assert!(reduced.has_used_symmetry);
    assert_eq!(reduced.counts.unique, check_all(correct(), SYMMETRIC).counts.unique);

    let [one, three] = [1, 3].map(|threads| {
        let wrong = symmetric_voters::<VOLATILE_VOTES>("crashes=1,timers=2");
        let checked =
            wrong.check(Engine::Bfs, threads, &Limits::default(), &|_| true).expect("it can be checked");
        checked.counterexample.map(|found| (found.violation, found.actions)).expect("it is violated")
    });
    assert_eq!((&*one.0.property, one.1.len()), (ONE_LEADER, 8));
    assert_eq!(one, three);
}

#[test]
fn a_model_that_distinguishes_nodes_is_refused_with_the_reason() {
    let refused = |cluster: Cluster<Voter<DURABLE_VOTES>, LeaderWatch>| {
        cluster
            .check(SYMMETRIC, THREADS, &Limits::default(), &|_progress| KEEP_GOING)
            .expect_err("it is refused")
    };
    assert_eq!(refused(voters("timers=1")), CheckError::NoSymmetry);
    let nodes = 3;
    let description = "";
    // A voter's only setting is the size of its cluster.
    let voter_config = nodes;
    // With `CrashModel::Both`, a crash may fall between two sends, whose order depends on the node ids.
    let scope = Scope {
        cursors: CrashModel::Both,
        ..Scope::new("votes", description, nodes, voter_config, budget("timers=1"))
    };
    let history_check = None;
    let ordered = Cluster::new(scope, history_check).with_symmetry(Some(Symmetry::new()));
    assert_eq!(refused(ordered), CheckError::OutputsInOrder);

    // This cluster has two nodes, and no settings, invariants or history check.
    let asymmetric = || {
        let scope = Scope::new("elders", description, 2, (), budget("timers=1"));
        Cluster::<FollowsHigherId, ()>::new(scope, None).with_symmetry(Some(Symmetry::new()))
    };
    let error = asymmetric()
        .check(SYMMETRIC, THREADS, &Limits::default(), &|_progress| KEEP_GOING)
        .expect_err("it is found out");
    assert!(matches!(error, CheckError::TellsNodesApart(_)), "{error}");
    assert!(error.to_string().contains("Hello"), "{error}");

    // Breadth-first search starts again without the symmetry.
    let [default, plain] = [Engine::Bfs, UNREDUCED].map(|engine| check_all(asymmetric(), engine));
    assert!(default.is_exhausted && !default.has_used_symmetry);
    assert_eq!(default.counts.unique, plain.counts.unique);
}

/// Remembers who has timed out last, and objects only if n3 follows n2.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Biased(Option<NodeId>);

impl Watch<Voter<DURABLE_VOTES>> for Biased {
    const ALWAYS: &'static [&'static str] = &["Patient"];
    const SOMETIMES: &'static [&'static str] = &[];

    fn watch(&mut self, moment: &Moment<'_, Voter<DURABLE_VOTES>>, _: &mut Seen) -> Result<(), Violation> {
        let Some(Input::Timer(_)) = moment.input else { return Ok(()) };
        let previous = self.0.replace(moment.node);
        if (previous, moment.node) == (Some(NodeId(2)), NodeId(3)) {
            return Err(Violation::new("Patient", "n3 has followed n2"));
        }
        Ok(())
    }
}

impl Renamed for Biased {
    fn renamed(&self, names: &Names) -> Self {
        Biased(self.0.renamed(names))
    }
}

#[test]
fn a_watch_that_tells_nodes_apart_sees_all_states() {
    let scope = Scope::new("votes", "", 3, 3, budget("timers=2"));
    let cluster = Cluster::<_, Biased>::new(scope, None).with_symmetry(Some(Symmetry::new()));
    let checked = check_all(cluster, Engine::Bfs);
    assert_eq!((violated_property(&checked), checked.has_used_symmetry), ("Patient", false));
}

#[test]
fn n_ids_have_n_factorial_permutations_and_the_first_is_the_identity() {
    let all = Names::all(4);
    assert_eq!(all.len(), 24);
    let permuted_ids = |names: &Names| [1, 2, 3, 4].map(|id| names.of(NodeId(id)).0);
    assert_eq!(permuted_ids(&all[0]), [1, 2, 3, 4]);
    let mut different: Vec<_> = all.iter().map(permuted_ids).collect();
    different.sort_unstable();
    different.dedup();
    assert_eq!(different.len(), 24);
}

/// Claims symmetry, but listens only to greater ids.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct FollowsHigherId {
    id: NodeId,
    follows: Option<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
struct Hello;

impl Node for FollowsHigherId {
    type Config = ();
    type Message = Hello;
    type Timer = ();
    type Request = Never;
    type Response = Never;
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = ();

    fn boot(id: NodeId, (): &(), (): (), out: &mut Effects<Self>) -> Self {
        out.set_timer((), Duration::ZERO..Duration::from_millis(1));
        FollowsHigherId { id, follows: None }
    }

    fn on_timer(&mut self, (): (), out: &mut Effects<Self>) {
        out.send(NodeId(3 - self.id.0), Hello);
    }

    fn on_message(&mut self, from: NodeId, _: &Hello, _: &mut Effects<Self>) {
        if from > self.id {
            self.follows = Some(from);
        }
    }

    fn on_request(&mut self, _: Caller, request: &Never, _: &mut Effects<Self>) {
        match *request {}
    }

    fn view(&self) {}
}

impl Renamed for FollowsHigherId {
    fn renamed(&self, names: &Names) -> Self {
        FollowsHigherId { id: names.of(self.id), follows: self.follows.renamed(names) }
    }
}

impl Renamed for Hello {
    fn renamed(&self, _: &Names) -> Self {
        Hello
    }
}
