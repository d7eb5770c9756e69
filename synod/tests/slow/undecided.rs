//! A history on which the promise's checker gives up is no pass, in any engine.
use synod::{Entry, prelude::*, properties::Judged};
use synod_lab::explore::Options;

use crate::{Ask, Register, Server};

/// The register, with a checker that gives up on two answers, and rejects three. With `ONLY_UNTIMED`, it gives
/// up on the histories of asynchronous runs instead, whose calls begin at whole milliseconds.
struct Unsure<const ONLY_UNTIMED: bool = false>;

impl<const ONLY_UNTIMED: bool> Algorithm for Unsure<ONLY_UNTIMED> {
    type Node = Server;
    const NAME: &'static str = "unsure";

    fn config(nodes: u32) -> u32 {
        nodes
    }
}

impl<const ONLY_UNTIMED: bool> Simulated for Unsure<ONLY_UNTIMED> {
    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Ask {
        Register::request(client, nth, draws)
    }

    fn promise() -> Promise<Server> {
        Promise::<Server>::own(
            "few",
            "Few Answers",
            |calls| match calls.iter().filter(|call| call.returned.is_some()).count() {
                0 | 1 => Judged::Kept(String::new()),
                _ if ONLY_UNTIMED && calls.iter().all(|call| call.called.0 % 1_000_000 == 0) => {
                    Judged::Undecided("it has no times".to_owned())
                }
                _ if ONLY_UNTIMED => Judged::Kept(String::new()),
                2 => Judged::Undecided("the solver is missing".to_owned()),
                _ => Judged::Broken("a third answer".to_owned()),
            },
            |_| serde_json::Value::Null,
        )
    }
}

fn check(requests: u8) -> ModelCheck<Unsure> {
    ModelCheck::new(Budget { requests, ..Budget::default() }).client(vec![Ask::Get; requests.into()])
}

#[test]
fn a_test_fails_with_the_reason_unless_it_finds_a_violation() {
    assert_eq!(check(1).run(), Ok(None));
    insta::assert_snapshot!(check(2).run().expect_err("it is undecided"), @"Few Answers was not checked, because its checker reached no verdict on a history: the solver is missing");
    crate::assert_says(&check(3).run().expect_err("it is violated"), &["Few Answers violated"]);
}

#[test]
fn one_undecided_seed_fails_a_sweep() {
    let sweep = Sweep::of::<Register>(crate::test("step-limit")).set("max_steps", 2_000);
    let passes = |seed: u64| sweep.seeds(seed..seed + 1).is_ok();
    let seed = (0..100).find(|&seed| !passes(seed) && passes(seed + 1)).expect("runs differ in length");

    let report = sweep.seeds(seed..seed + 2).expect_err("the first seed has no verdict");
    crate::assert_says(&report, &["1 of 2 seeds could not be checked", "raise the setting max_steps"]);
}

#[test]
fn an_undecided_untimed_run_fails_a_sweep() {
    let sweep = Sweep::of::<Unsure<true>>(crate::test("untimed")).set("liveness.operations", 0);
    let report = sweep.seeds(0..5).expect_err("it is undecided");
    crate::assert_says(&report, &["an asynchronous run's history got no verdict: it has no times"]);
}

/// The primary resends a lost copy only at a timeout, so only a sampled run leads to a second answer.
#[test]
fn the_runs_that_look_further_need_a_verdict_too() {
    let [n1, n2] = [NodeId(1), NodeId(2)];
    let opening = vec![Opening::Call(0, n1), Opening::Settle, Opening::Call(0, n1), Opening::Lose(n2)];
    let scope = Scope { opening, ..Scope::new("lost", "a copy is lost", 3, 3, Budget::default()) };
    let check = || ModelCheck::<Unsure<true>>::of_scope(scope.clone()).client([Ask::Get, Ask::Put(7)]);

    assert_eq!(check().run(), Ok(None));
    crate::assert_says(&check().look_further().run().expect_err("it is undecided"), &["was not checked"]);
}

#[test]
fn a_report_does_not_count_as_exhaustive() {
    let budget = Some("crashes=0,timers=0,requests=2".to_owned());
    let options = Options { budget, ..Options::default() };
    let check = Entry::of::<Unsure>("").check.expect("every algorithm has a scope");

    let explored = (check.explore)(&options, &|_| true).expect("it can be checked");
    assert!(
        explored.found.is_none() && !explored.is_conclusive() && !explored.always.contains(&"Few Answers")
    );
}

#[test]
#[cfg(feature = "stateright")]
fn stateright_fails_too() {
    let verdicts = |requests| {
        crate::state_properties::violated_in_stateright(&check(requests), "Every history gets a verdict")
    };
    assert_eq!((verdicts(1), verdicts(2)), ([false; 3], [true; 3]));
    crate::assert_says(&check(2).with_stateright().run().expect_err("it is undecided"), &["was not checked"]);
}
