//! `laws::check` accepts right types, and names the law that a wrong one breaks.
use std::sync::atomic::{AtomicU64, Ordering};

use insta::assert_snapshot;
use serde::{Deserialize, Serialize};
use synod_crdt::{
    CrdtError, Document, GCounter, Lattice, ProcessId,
    laws::{Law, check, check_joins, check_lattice},
};

use crate::pantry::{BUGS, Bug, CHANGES, Pantry, with};

#[test]
#[ignore = "slow"]
fn a_right_type_is_accepted() {
    with(None, || check::<Pantry>(&CHANGES)).expect("it has no bug");
}

#[test]
fn each_bug_is_named_by_its_law_in_at_most_two_steps() {
    for (bug, law) in BUGS {
        let broken = with(Some(bug), || check::<Pantry>(&CHANGES)).expect_err("it has a bug");
        assert!(broken.law == law && broken.steps.len() <= 2, "{bug:?}: {broken}");
    }
}

#[test]
fn the_message_has_the_equation_its_values_and_the_steps() {
    let broken = with(Some(Bug::TieKeepsOwnNote), || check::<Pantry>(&CHANGES)).expect_err("it has a bug");
    assert_snapshot!(broken, @"
    the join is not commutative: expected r2 ⊔ r1 = r1 ⊔ r2
      left:  Pantry { bought: {}, used: {}, note: (1, 1), listed: {}, removed: {} }
      right: Pantry { bought: {}, used: {}, note: (1, 2), listed: {}, removed: {} }
       1. r1 makes Note(2)
       2. r2 makes Note(1)
    ");
}

#[test]
fn a_bug_that_needs_a_message_is_shrunk_too() {
    // A replica's first update forgets the counts of the others if they add up to 2 or more.
    let update = |counter: &mut GCounter, replica, (): &()| {
        if counter.value() >= 2 && counter.latest_by(replica) == 0 {
            *counter = GCounter::default();
        }
        counter.increment(replica, 1)
    };
    let broken = check_lattice(&[()], update, unsaved).expect_err("it has a bug");
    assert_snapshot!(broken.steps.join("\n"), @"
    r2 makes ()
    r2 makes ()
    r1 joins the state of r2 after step 2
    r1 makes ()
    ");
}

fn unsaved<T: Clone>(state: &T) -> Result<T, String> {
    Ok(state.clone())
}

#[test]
fn a_refused_change_must_leave_the_state_alone() {
    let update = |counter: &mut GCounter, replica, by: &u64| {
        counter.increment(replica, 1)?;
        counter.increment(replica, *by)
    };
    assert_eq!(check_lattice(&[u64::MAX], update, unsaved).map_err(|broken| broken.law), Err(Law::Delta));
}

#[test]
#[should_panic(expected = "no change has an effect")]
fn changes_without_an_effect_do_not_pass() {
    _ = check_lattice(&[()], |_: &mut GCounter, _, ()| Ok(GCounter::default()), unsaved);
}

/// The time of the latest change, by a clock outside the state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Touched(u64);

impl Lattice for Touched {
    fn join(&mut self, other: &Self) {
        self.0 = self.0.max(other.0);
    }
    fn latest_by(&self, _: ProcessId) -> u64 {
        0
    }
}

impl Document for Touched {
    type Change = ();
    type Reading = ();

    fn carry_out(&mut self, _: ProcessId, (): &()) -> Result<Self, CrdtError> {
        static CLOCK: AtomicU64 = AtomicU64::new(1);
        self.0 = CLOCK.fetch_add(1, Ordering::Relaxed);
        Ok(self.clone())
    }
    fn read(&self) {}
}

#[test]
fn an_update_may_read_a_clock() {
    check::<Touched>(&[()]).expect("it has no bug");
}

#[test]
fn a_join_that_averages_is_not_associative() {
    #[derive(Clone, Debug, Default, PartialEq, Eq)]
    struct Average(u64);

    impl Lattice for Average {
        fn join(&mut self, other: &Self) {
            self.0 = self.0.midpoint(other.0);
        }
        fn latest_by(&self, _: ProcessId) -> u64 {
            0
        }
    }
    let broken = check_joins([&Average(0), &Average(4), &Average(8)]).expect_err("the order matters");
    assert_eq!(broken.law, Law::Associativity);
}

/// `None` is less than any lap, so the empty state absorbs each of them.
#[test]
fn a_default_that_is_not_the_least_state_is_refused() {
    #[derive(Clone, Debug, Default, PartialEq, Eq)]
    struct FastestLap(Option<u8>);

    impl Lattice for FastestLap {
        fn join(&mut self, other: &Self) {
            self.0 = self.0.min(other.0);
        }
        fn latest_by(&self, _: ProcessId) -> u64 {
            0
        }
    }
    let update = |fastest: &mut FastestLap, _, seconds: &u8| {
        let lap = FastestLap(Some(*seconds));
        fastest.join(&lap);
        Ok(lap)
    };
    assert_eq!(check_lattice(&[50], update, unsaved).map_err(|broken| broken.law), Err(Law::Identity));
}
