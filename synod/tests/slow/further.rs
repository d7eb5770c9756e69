//! The budgets that the user has not written: that of the default scope, that of the walks which look
//! further, and the one that a report recommends.
use insta::assert_snapshot;
use synod::{Entry, prelude::*};
use synod_lab::explore::{Limits, Options};
use synod_model_check::WalkPlan;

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
    // A budget without the timer would answer no client, so none is recommended.
    assert_snapshot!(within.expect("the search is incomplete"), @"cargo test further::a_test_exceeds_its_budget_only_on_request: no violation found; the search is incomplete: exhaustive to depth 4 (3143 states), then random walks (3000 steps). Use a smaller budget or fewer requests for an exhaustive search");
    assert_says(&check::<Tolerant>("requests=1").run().expect_err("it tests nothing"), &["timers=2"]);

    let further = check::<Tolerant>("timers=1,requests=1").look_further().run().expect_err("it panics");
    assert_says(
        &further,
        &["a third timeout", "`look_further`, with the budget \"crashes=1,timers=8,requests=1\""],
    );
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
fn walks_look_further_after_a_search_that_finishes_and_after_one_that_is_soon_cut_off() {
    let idle = || ModelCheck::<Tolerant>::new(Budget { crashes: 1, ..Budget::default() });
    assert!(idle().run().is_ok());
    assert_says(&idle().look_further().run().expect_err("it panics"), &["a third timeout"]);

    let short = check::<Declared<true, true>>("timers=1,requests=1").look_further().run();
    assert_says(
        &short.expect("it trusts its timers").expect("it has a note"),
        &["(1500 steps, and 1500 with"],
    );
}

#[test]
fn walks_look_further_only_within_the_fault_model() {
    let note = check::<Declared<true, true>>("timers=1,requests=1").look_further().run();
    assert_says(
        &note.expect("it trusts its timers").expect("it has a note"),
        &["crashes=1,timers=1,requests=1"],
    );
    let report = check::<Declared<false, false>>("timers=1,requests=1").look_further().run();
    assert_says(&report.expect_err("it panics"), &["with the budget \"timers=8,requests=1\""]);
}

/// Runs `synod check` on the default scope. Returns its budget, and whether the walks have found a violation.
fn default_check<A: Simulated>(budget: Option<&str>) -> (String, bool) {
    let limits = Limits { states: Some(1_000), ..Limits::default() };
    let budget = budget.map(str::to_owned);
    let walks = Some(WalkPlan { steps: 100_000, min_states: 0, outlasts_search: false });
    let options = Options { budget, limits, walks, ..Options::default() };
    let report = Entry::of::<A>("").check.map(|check| (check.explore)(&options, &|_| true));
    let report = report.expect("it has a model checker").expect("it can be checked");
    assert_eq!(report.found.is_some(), report.further.is_some_and(|walks| walks.has_violation));
    let limits = report.budget.iter().filter(|(_, limit)| *limit > 0).map(|(name, _)| *name);
    (limits.collect::<Vec<_>>().join(" "), report.found.is_some())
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
    assert_says(&report, &["exhaustive to depth 1 (20 states)", "no client was ever answered"]);
    assert_says(&search("timers=3,requests=1", 3_000).expect_err("it panics"), &["3 actions"]);
}
