//! The eight rules of [`Node`](synod_protocol::Node): a correct harness passes, and each faulty one is
//! caught.
//!
//! The rules say what a harness, which drives nodes, must guarantee about disks, timers, links and clients.
//! The harness takes random turns with toy nodes, which use every kind of effect. For each bug that is
//! planted in it, the contract checker must name the broken rule.
use std::collections::BTreeSet;

use synod_protocol::*;

use crate::{
    harness::Harness,
    toy::{Config, Toy},
    wrong::Wrong,
};

const TURNS: u32 = 6_000;

#[test]
fn an_honest_harness_keeps_the_contract() {
    for seed in 0..100 {
        if let Err(violation) = Harness::run_checked(seed, None, TURNS) {
            panic!("seed {seed}: {violation}");
        }
    }
}

#[test]
fn each_wrong_harness_is_caught_by_the_rule_that_it_breaks() {
    for &wrong in Wrong::ALL {
        for seed in 0..20 {
            let Err(violation) = Harness::run_checked(seed, Some(wrong), TURNS) else {
                panic!("{wrong:?} got away with seed {seed}");
            };
            assert!(
                violation.property.starts_with(wrong.breaks()),
                "{wrong:?} with seed {seed} was reported as: {violation}"
            );
        }
    }
}

/// The tests above prove something only for the kinds of steps and effects that a run contains.
#[test]
fn a_run_shows_everything_that_can_happen() {
    let config = Config { nodes: 3, defect: None };
    let mut seen = Seen(BTreeSet::new());
    Harness::new(1, None, config, &mut seen).run(TURNS).expect("nobody judges");
    let of_nodes = ["booted", "message", "fired", "request", "synced", "crashed", "ended"];
    let of_effects = ["persists", "sets", "cancels", "elsewhere"];
    let of_packets = ["sent", "dropped", "duplicated"];
    let of_clients = ["called", "tries again", "returned", "gave_up"];
    assert_eq!(seen.0, BTreeSet::from_iter([&of_nodes[..], &of_effects, &of_packets, &of_clients].concat()));
}

/// Collects the kinds of steps and effects.
struct Seen(BTreeSet<&'static str>);

impl Observer<Toy> for Seen {
    fn observe(&mut self, step: &Step<'_, Toy>, _: Nodes<'_, Toy>) -> Result<(), Violation> {
        for effect in step.what.effects() {
            self.0.insert(match effect {
                Effect::Persist(_) => "persists",
                Effect::SetTimer(..) => "sets",
                Effect::CancelTimer(_) => "cancels",
                Effect::Reply(_, Answer::Elsewhere(_)) => "elsewhere",
                _ => continue,
            });
        }

        let kind = match &step.what {
            StepKind::Booted { .. } => "booted",
            StepKind::Handled { input, .. } => match **input {
                Input::Message(..) => "message",
                Input::Timer(_) => "fired",
                Input::Request(..) => "request",
            },
            StepKind::Sent { .. } => "sent",
            StepKind::Dropped { .. } => "dropped",
            StepKind::Duplicated { .. } => "duplicated",
            StepKind::Synced { .. } => "synced",
            StepKind::Crashed { .. } => "crashed",
            StepKind::Wiped => "wiped",
            StepKind::Ended { .. } => "ended",
            StepKind::Called { caller, .. } if self.0.contains("called") && caller.number == 1 => {
                "tries again"
            }
            StepKind::Called { .. } => "called",
            StepKind::Returned { .. } => "returned",
            StepKind::GaveUp { .. } => "gave_up",
            StepKind::Fault { .. } => "fault",
            StepKind::Chose { .. } => "chose",
        };
        self.0.insert(kind);
        Ok(())
    }
}
