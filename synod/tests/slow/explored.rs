//! Tests exhaustive model checks, and the report of an incomplete one.
use insta::assert_snapshot;
use synod::{Algorithm, Promise, Simulated, protocol::*};
use synod_lab::{Draws, Invariants, testing::explored};

use crate::{
    abd::{self, Abd},
    toy::{self, Ask, MUTE, Msg, NONE, Toy},
};

/// This limit stops the exhaustive search early.
const LITTLE: Option<u64> = Some(5_000);

fn read_and_write() -> Vec<Vec<abd::Ask>> {
    vec![vec![abd::Ask::Write(7)], vec![abd::Ask::Read]]
}

#[test]
fn a_search_that_is_cut_off_fails_and_names_a_budget_that_passes() {
    let report = explored::<Abd>("requests=2", read_and_write(), &crate::test("right"), LITTLE);
    assert_snapshot!(report.expect_err("there are half a million states"), @r#"
    the model check is inconclusive: no violation found; the search is incomplete
      exhaustive  every path of up to 10 actions (5,470 states)
      sampled     nothing
    A smaller budget can be searched exhaustively, in 491 states: "requests=1".
    Or raise `max_states`, ask for sampling with `look_further`, or accept the depth that was covered with `min_depth`
    "#);
    let all = explored::<Abd>("requests=1", read_and_write(), &crate::test("right"), LITTLE);
    assert_eq!(all, Ok(None), "everything was tried");
}

/// The bug is too deep for a breadth-first search.
#[test]
fn what_needs_many_steps_is_found_by_sampling() {
    const FORGETS: bool = true;
    let check =
        synod::ModelCheck::<Abd<FORGETS>>::new("crashes=1,requests=2".parse().expect("it is a budget"));
    let found = read_and_write()
        .into_iter()
        .fold(check, synod::ModelCheck::client)
        .max_states(5_000)
        .look_further()
        .run();
    let report = found.expect_err("what was written is forgotten");
    assert!(report.contains("Linearizability violated") && report.contains("CRASHES"), "{report}");
}

#[test]
fn a_cluster_that_answers_nobody_breaks_no_promise_and_fails() {
    let silent = explored::<Toy<MUTE>>("requests=1", vec![vec![Ask::Get]], &crate::test("mute"), None);
    assert_snapshot!(silent.unwrap_err(), @"no client was ever answered, so the consistency check tested nothing. The budget is crashes=0,drops=0,duplicates=0,timers=0,requests=1,retries=0. The algorithm's fault model lets no timer fire early, so elect a leader in an `Opening`");
    let idle = explored::<Toy<NONE>>("crashes=1", vec![vec![Ask::Get]], &crate::test("idle"), None);
    assert_snapshot!(idle.unwrap_err(), @"the clients have 1 call to make, and the budget has no `requests`, so none would be sent: add requests=1");
}

/// The register with an invariant that remembers earlier steps, and so must be checked on paths instead of
/// states.
struct Watched<const INVARIANT: u8>;

/// n3 gets no copy before n2 has one.
const IN_ORDER: u8 = 0;
const IN_ANY_ORDER: u8 = 1;
/// The invariant assumes that no node crashes.
const FRAGILE: u8 = 2;

impl<const INVARIANT: u8> Algorithm for Watched<INVARIANT> {
    type Node = toy::Server;
    const NAME: &'static str = "toy-watched";

    fn config(nodes: u32) -> (u32, toy::Defect) {
        Toy::<NONE>::config(nodes)
    }
}

impl<const INVARIANT: u8> Simulated for Watched<INVARIANT> {
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Ask {
        Toy::<NONE>::request(client, nth, draws)
    }

    fn promise() -> Promise<toy::Server> {
        if INVARIANT == FRAGILE { Promise::nothing() } else { Toy::<NONE>::promise() }
    }

    fn invariants() -> Box<dyn Invariants<toy::Server>> {
        match INVARIANT {
            IN_ORDER => Box::new(Copies { last: NodeId(0) }),
            IN_ANY_ORDER => Box::new(Copies { last: NodeId(9) }),
            _ => Box::new(UntilACrash(false)),
        }
    }
}

fn put<const INVARIANT: u8>(name: &str, budget: &str) -> Result<Option<String>, String> {
    explored::<Watched<INVARIANT>>(budget, vec![vec![Ask::Put(7)]], &crate::test(name), None)
}

/// Checks that copies arrive in the order of node ids. A `last` of n9, which is no node of the cluster, turns
/// the check off.
#[derive(Clone, Debug)]
struct Copies {
    last: NodeId,
}

impl Observer<toy::Server> for Copies {
    fn observe(&mut self, step: &Step<'_, toy::Server>, _: Nodes<'_, toy::Server>) -> Result<(), Violation> {
        let (Place::Node(id), StepKind::Handled { input, .. }) = (step.place, &step.what) else {
            return Ok(());
        };
        if !matches!(&**input, Input::Message(_, Msg::Copy(_))) {
            return Ok(());
        }
        if id < self.last && self.last < NodeId(9) {
            return Err(Violation::new("Copies in order", format!("{id} after {}", self.last)));
        }
        self.last = id.max(self.last);
        Ok(())
    }
}

#[test]
fn invariants_of_runs_are_judged_on_every_way() {
    let report = put::<IN_ORDER>("order", "requests=1").expect_err("nothing keeps the copies in order");
    crate::assert_says(&report, &["Copies in order violated: n2 after n3", "3 actions"]);
    assert_eq!(put::<IN_ANY_ORDER>("order", "requests=1"), Ok(None));
}

/// Reports itself as not checked once a node has crashed, which its field records.
#[derive(Clone, Debug)]
struct UntilACrash(bool);

impl Observer<toy::Server> for UntilACrash {
    fn observe(&mut self, step: &Step<'_, toy::Server>, _: Nodes<'_, toy::Server>) -> Result<(), Violation> {
        self.0 |= matches!(step.what, StepKind::Crashed { .. });
        Ok(())
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        (self.0 && property == "Invariants").then(|| "a node has crashed".to_owned())
    }
}

#[test]
fn a_users_invariant_that_stops_on_some_path_is_reported_as_not_checked() {
    let explore = |budget| put::<FRAGILE>("fragile", budget);
    assert_eq!(explore("requests=1"), Ok(None));
    let note = explore("requests=1,crashes=1").expect("nothing is violated");
    assert_eq!(note.as_deref(), Some("cargo test fragile: not checked: Invariants: a node has crashed"));
}

#[test]
#[cfg(feature = "stateright")]
fn stateright_checks_an_invariant_with_memory() {
    use synod::stateright::{Checker, Model};

    let check = synod::ModelCheck::<Watched<IN_ORDER>>::new("requests=1".parse().expect("it is a budget"));
    let verdicts =
        crate::state_properties::violated_in_stateright(&check.client([Ask::Put(7)]), "Invariants");
    assert_eq!(verdicts, [true; 3]);

    // This correct node writes no records, so no crash can lose one.
    let correct = synod::model::<Watched<IN_ANY_ORDER>>("requests=1,crashes=1", vec![vec![Ask::Put(7)]]);
    correct.checker().spawn_dfs().join().assert_properties();
}
