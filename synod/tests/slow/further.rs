//! The budgets that the user has not written: that of the default scope, and none at all for `look_further`.
use insta::assert_snapshot;
use synod::{Entry, prelude::*};
use synod_lab::explore::{Limits, Options};

use crate::assert_says;

#[data(Message)]
struct Hello(u32);

/// Answers calls only after a timeout, which also starts a flood of messages. Its third timeout panics.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Server {
    timeouts: u32,
    heard: Vec<(NodeId, u32)>,
}

const TIMEOUT: Duration = Duration::from_millis(100);

impl Node for Server {
    type Config = ();
    type Message = Hello;
    type Timer = ();
    type Request = ();
    type Response = ();
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = u32;

    fn boot(_: NodeId, (): &(), (): (), out: &mut Effects<Self>) -> Self {
        out.set_timer((), TIMEOUT..TIMEOUT * 2);
        Server { timeouts: 0, heard: Vec::new() }
    }

    fn on_request(&mut self, from: Caller, (): &(), out: &mut Effects<Self>) {
        if self.timeouts > 0 {
            out.reply(from, ());
        }
    }

    fn on_message(&mut self, from: NodeId, hello: &Hello, _: &mut Effects<Self>) {
        self.heard.push((from, hello.0));
    }

    fn on_timer(&mut self, (): (), out: &mut Effects<Self>) {
        self.timeouts += 1;
        assert!(self.timeouts < 3, "a third timeout");
        for part in 0..12 {
            out.send(NodeId(part % 3 + 1), Hello(part));
        }
        out.set_timer((), TIMEOUT..TIMEOUT * 2);
    }

    fn view(&self) -> u32 {
        self.timeouts
    }
}

struct Declared<const CRASHES: bool, const TRUSTS_TIMERS: bool>;
type Tolerant = Declared<true, false>;

impl<const CRASHES: bool, const TRUSTS_TIMERS: bool> Algorithm for Declared<CRASHES, TRUSTS_TIMERS> {
    type Node = Server;
    const NAME: &'static str = "declared";

    fn config(_: u32) {}
}

impl<const CRASHES: bool, const TRUSTS_TIMERS: bool> Simulated for Declared<CRASHES, TRUSTS_TIMERS> {
    const FAULTS: &'static [Fault] = if CRASHES { &Fault::DEFAULT } else { &[Fault::Loss, Fault::Partition] };
    const TRUSTS_TIMERS: bool = TRUSTS_TIMERS;

    fn request(_: ClientId, _: u64, _: &mut Draws) {}

    fn promise() -> Promise<Server> {
        Promise::<Server>::linearizable(|(), answer| (Op::Read, answer.map(|()| Output::Null)))
    }
}

fn check<A: Simulated<Node = Server>>(budget: &str) -> ModelCheck<A> {
    ModelCheck::new(budget.parse().expect("it is a budget")).client([()]).max_states(3_000)
}

#[test]
fn a_test_exceeds_its_budget_only_on_request() {
    let within = check::<Tolerant>("timers=1,requests=1").min_depth(4).run().expect("one timer is harmless");
    assert_snapshot!(within.expect("the search is incomplete"), @"
    cargo test further::a_test_exceeds_its_budget_only_on_request: no violation found; the search is incomplete
      exhaustive  every path of up to 4 actions (3,143 states)
      sampled     nothing
    ");
    assert_says(&check::<Tolerant>("requests=1").run().expect_err("it tests nothing"), &["timers=2"]);

    let further = check::<Tolerant>("timers=1,requests=1").look_further().run().expect_err("it panics");
    assert_says(&further, &["a third timeout", "found by `look_further` in an asynchronous walk"]);
    let given = check::<Tolerant>("timers=3,requests=1").run().expect_err("it panics");
    assert_says(&given, &["found within the budget \"timers=3,requests=1\""]);
}

#[test]
fn a_search_that_is_cut_off_passes_only_at_a_depth_that_the_test_accepts() {
    let check = || check::<Tolerant>("timers=1,requests=1");
    for check in [check(), check().min_depth(5)] {
        assert_says(&check.run().expect_err("it covers depth 4"), &["inconclusive", "`min_depth`"]);
    }
}

#[test]
fn a_check_looks_further_after_a_search_that_finishes() {
    let idle = || ModelCheck::<Tolerant>::new(Budget { crashes: 1, ..Budget::default() });
    assert!(idle().run().is_ok());
    assert_says(&idle().look_further().run().expect_err("it panics"), &["a third timeout"]);
}

#[test]
fn an_algorithm_that_trusts_its_timers_is_sampled_only_within_its_budget() {
    let note = check::<Declared<true, true>>("timers=1,requests=1").look_further().run();
    assert_says(
        &note.expect("it trusts its timers").expect("it has a note"),
        &[
            "exhaustive  every path of up to 4 actions",
            "sampled     6,000 steps of random walks within the budget",
        ],
    );
}

/// Runs `synod check` on the default scope. Returns its budget, and whether sampling has found a violation.
fn default_check<A: Simulated>(budget: Option<&str>) -> (String, bool) {
    let limits = Limits { states: Some(1_000), ..Limits::default() };
    let budget = budget.map(str::to_owned);
    let options = Options { budget, limits, has_default_search: true, ..Options::default() };
    let report = Entry::of::<A>("").check.map(|check| (check.explore)(&options, &|_| true));
    let report = report.expect("it has a model checker").expect("it can be checked");
    let limits = report.budget.iter().filter(|(_, limit)| *limit > 0).map(|(name, _)| *name);
    (limits.collect::<Vec<_>>().join(" "), report.found.is_some_and(|found| found.sampled_by.is_some()))
}

#[test]
fn the_default_scope_keeps_to_the_fault_model_and_looks_further() {
    assert_eq!(default_check::<Tolerant>(None), ("crashes timers requests".into(), true));
    assert_eq!(default_check::<Tolerant>(Some("timers=1")), ("crashes timers requests".into(), false));
    assert_eq!(default_check::<Declared<false, false>>(None), ("timers requests".into(), true));
    assert_eq!(default_check::<Declared<true, true>>(None), ("crashes requests".into(), false));
}

#[test]
#[cfg(feature = "stateright")]
fn stateright_ends_and_claims_only_the_depth_that_it_has_covered() {
    let search =
        |budget, steps| check::<Tolerant>(budget).with_stateright().max_states(steps).min_depth(1).run();
    // The violation is three actions deep.
    let report = search("timers=3,requests=1", 30).expect_err("it stops before any answer");
    assert_says(&report, &["every path of up to 1 action (35 states)", "no client was ever answered"]);
    assert_says(&search("timers=3,requests=1", 3_000).expect_err("it panics"), &["3 actions"]);
}
