//! Tests that the typed options of sweeps and model checks take effect, and that invalid ones are refused.
//!
//! `Register` is the primary-backup register of `synod new`: n1 sends each put as a `Copy`, and repeats it
//! when `Resend` fires.
use insta::assert_snapshot;
use synod::prelude::*;
use synod_lab::explore::{self, Engine, Explored, Options};

use crate::{Ask, Register, Resend, Server, test};

/// The register, with invariants that a crash of n1 and a fourth node violate.
struct Three;

impl Algorithm for Three {
    type Node = Server;
    const NAME: &'static str = "three";

    fn config(nodes: u32) -> u32 {
        nodes
    }
}

impl Simulated for Three {
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Ask {
        Register::request(client, nth, draws)
    }

    fn tolerance(nodes: u32) -> Tolerance {
        Register::tolerance(nodes)
    }

    fn invariants() -> Box<dyn Invariants<Server>> {
        let small =
            invariant("Small", |nodes| nodes.get(NodeId(4)).map_or(Ok(()), |_| Err("n4 is up".into())));
        // Nodes boot in order, so n1 is down while n2 is up only after a crash.
        let up = invariant("Up", |nodes| match (nodes.get(NodeId(1)), nodes.get(NodeId(2))) {
            (None, Some(_)) => Err("n1 is down".into()),
            _ => Ok(()),
        });
        Box::new((small, up))
    }
}

impl Explored for Three {
    type Memory = ();

    fn scopes() -> Vec<Scope<Server>> {
        vec![Scope::new("crash", "one node crashes", 3, 3, budget("crashes=1"))]
    }
}

fn budget(text: &str) -> Budget {
    text.parse().expect("the budget is valid")
}

#[track_caller]
fn headline<T: std::fmt::Debug>(result: Result<T, String>) -> String {
    let report = result.expect_err("it fails");
    report.lines().find(|line| line.starts_with('✗')).unwrap_or(&report).to_owned()
}

#[test]
fn a_sweep_follows_its_options() {
    let sweep = || Sweep::of::<Three>(test("options")).nodes(3).faults(&[Fault::Loss]);
    assert_eq!(sweep().clients(2).operations(10).duration(Duration::from_millis(1_500)).run(0..10), Ok(()));
    assert_snapshot!(headline(sweep().nodes(4).run(0..1)), @"✗ seed 0: Small violated: n4 is up");
    assert_snapshot!(headline(sweep().faults(&[Fault::Crash]).run(0..20)), @"✗ seed 1: Up violated: n1 is down");
    assert_snapshot!(headline(sweep().nodes(0).run(0..1)), @"nodes=0: three needs 1 nodes at least");
    assert_snapshot!(headline(sweep().set("nodez", 3).run(0..1)), @r#"nodez=3: there is no setting "nodez"; did you mean nodes?"#);
    assert_snapshot!(headline(sweep().set("node.batch", 3).run(0..1)), @r#"--set node.batch=3: a node has no setting "batch" there; there are"#);
}

#[test]
fn a_model_check_follows_its_options() {
    let check = |text| ModelCheck::<Three>::new(budget(text));
    assert_eq!(check("requests=1").client([Ask::Put(7)]).run(), Ok(None));
    let incomplete = check("requests=2,timers=1").client([Ask::Put(7), Ask::Put(8)]).max_states(5).run();
    crate::assert_says(&incomplete.expect_err("it is cut off"), &["every path of up to 1 action (5 states)"]);
    assert_snapshot!(headline(check("crashes=1").run()), @"✗ Up violated: n1 is down");
    assert_snapshot!(check("").run().expect("nothing is violated").expect("it has a note"), @"cargo test options::a_model_check_follows_its_options: warning: this check tests almost nothing: no node sends a message when it starts, and the budget has neither `timers` nor `requests`");
    // The start state is the only state of this check.
    assert_snapshot!(headline(check("").nodes(4).run()), @"✗ Small violated: n4 is up");
    assert_snapshot!(headline(check("").nodes(0).run()), @"a model check of three takes 1 to 32 nodes, not 0");
    assert_snapshot!(headline(check("").client([Ask::Get]).run()), @"the clients have 1 call to make, and the budget has no `requests`, so none would be sent: add requests=1");
}

#[test]
fn an_impossible_opening_is_refused() {
    let n1 = NodeId(1);
    let n2 = NodeId(2);
    let after_a_put = |step| {
        let scope = Scope::new("put", "a put is under way", 3, 3, Budget::default());
        ModelCheck::<Three>::of_scope(Scope { opening: vec![Opening::Call(0, n1), step], ..scope })
            .client([Ask::Put(7)])
            .run()
    };
    assert_eq!(after_a_put(Opening::Deliver("Copy", n2)), Ok(None));
    assert_eq!(after_a_put(Opening::Fire(n1, Resend)), Ok(None));
    assert_snapshot!(headline(after_a_put(Opening::Fire(n2, Resend))), @"step 2 of the scripted prefix, Fire(n2, Resend), cannot happen: the timer is not armed");
    assert_snapshot!(headline(after_a_put(Opening::Deliver("copy", n2))), @r#"step 2 of the scripted prefix, Deliver("copy", n2), cannot happen: no such message is in flight to that node"#);
    assert_snapshot!(headline(after_a_put(Opening::Lose(NodeId(4)))), @"step 2 of the scripted prefix, Lose(n4), cannot happen: the cluster has no such node");
    assert_snapshot!(headline(after_a_put(Opening::Call(1, n1))), @"step 2 of the scripted prefix, Call(1, n1), cannot happen: there is no such client; the index 0 names the first one");
    assert_snapshot!(headline(after_a_put(Opening::Call(0, n1))), @"step 2 of the scripted prefix, Call(0, n1), cannot happen: the client has no request left, or still waits for a response");
}

#[test]
fn named_scopes_check_the_invariants() {
    let explored = |engine| {
        let limits = Default::default();
        let options = Options { engine, limits, ..Options::default() };
        explore::explore::<Three>(&options, &|_| true).expect("the scope can be checked")
    };
    for engine in [Engine::Bfs, Engine::Dfs { symmetry: false }] {
        assert_eq!(explored(engine).found.expect("n1 can crash").counterexample.violation.property, "Up");
    }
}

#[test]
fn a_promise_counts_as_checked_only_if_a_call_is_answered() {
    let after = |opening| {
        let scope = Scope { opening, ..Scope::new("put", "a put is under way", 3, 3, Budget::default()) };
        ModelCheck::<Register>::of_scope(scope).client([Ask::Put(7)]).run()
    };
    assert_eq!(after(vec![Opening::Call(0, NodeId(1))]), Ok(None));
    let unanswered = after(vec![Opening::Call(0, NodeId(1)), Opening::Lose(NodeId(2))]);
    crate::assert_says(&unanswered.expect_err("it is inconclusive"), &["no client was ever answered"]);
}

#[test]
#[cfg(feature = "stateright")]
fn stateright_checks_an_invariant_under_its_name() {
    let check = ModelCheck::<Three>::new(budget("crashes=1"));
    assert_eq!(crate::state_properties::violated_in_stateright(&check, "Up"), [true; 3]);
}
