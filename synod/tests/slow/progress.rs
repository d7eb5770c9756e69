//! Sweeps of an algorithm that Synod has no schedules for: the liveness verdict, and what its reports show.
use std::{ops::Range, time::Duration};

use synod::{ModelCheck, Sweep};

use crate::planted::{
    variant::with_bug,
    vr::{Ask, Vr},
};

fn sweep(bug: &'static str, seeds: Range<u64>) -> Result<(), String> {
    with_bug(bug, || Sweep::of::<Vr>(crate::test("vr")).shrinking_for(Duration::from_secs(2)).run(seeds))
}

/// A lost Prepare blocks its call until the next call's Prepare repairs the gap.
#[test]
fn a_call_that_is_never_answered_is_reported() {
    let report = sweep("no-resend", 0..300).expect_err("a call is never answered");
    assert!(report.contains(synod::properties::Violation::LIVENESS), "{report}");
}

/// The other replicas can serve without one whose only request for their state was lost.
#[test]
fn a_replica_that_never_recovers_is_reported() {
    let report = sweep("diskless-recovers-once", 0..100).expect_err("a replica never recovers");
    assert!(report.contains(synod::properties::Violation::TERMINATION), "{report}");
}

#[test]
fn a_model_check_finds_both_dead_ends_if_it_is_asked_to() {
    let cases = [
        ("no-resend", "none", "requests=1,drops=2", "Liveness violated"),
        ("diskless-recovers-once", "diskless-none", "requests=1,crashes=1,drops=1", "Termination violated"),
    ];
    for (bug, correct, budget, headline) in cases {
        let check = || ModelCheck::<Vr>::new(budget.parse().expect("it is a budget")).client([Ask::Put(7)]);
        assert_eq!(with_bug(bug, || check().run()), Ok(None));
        assert_eq!(with_bug(correct, || check().can_recover().run()), Ok(None));

        let report = with_bug(bug, || check().can_recover().run()).expect_err("the cluster gets stuck");
        crate::assert_says(&report, &[headline]);
    }
}

/// This bug needs a new primary, whose event follows a long message.
#[test]
fn a_diagram_keeps_its_events() {
    let report = sweep("early-cut", 100..1000).expect_err("a committed operation is lost");
    assert!(report.contains("LEADS VIEW"), "{report}");
}

#[test]
fn the_right_algorithm_passes_with_and_without_a_disk() {
    for (variant, seeds) in [("diskless-none", 0..200), ("none", 0..50)] {
        sweep(variant, seeds).unwrap_or_else(|report| panic!("{report}"));
    }
}

#[cfg(feature = "spec")]
mod validation {
    use serde_json::{Value, json};
    use synod_lab::conform::{Conforms, NodeStep, drawn::actions_of_seed};

    use crate::planted::{
        variant::with_bug,
        vr::{Replica, View, Vr},
    };

    impl Conforms for Vr {
        const SPEC: &'static str = "unused";

        fn actions(_: &NodeStep<'_, Replica>) -> Vec<(usize, Value)> {
            Vec::new()
        }

        fn post_state(_: &View) -> Value {
            json!({ "constant": 0 })
        }
    }

    #[test]
    fn only_a_step_that_changes_post_is_a_look() {
        let run = with_bug("none", || actions_of_seed::<Vr>(0)).expect("the run can be validated");
        assert!(!run.actions.is_empty());
        assert!(run.actions.iter().all(|(_, event)| event["action"] != "Look"));
    }
}
