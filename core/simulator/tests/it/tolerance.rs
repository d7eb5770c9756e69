//! Tests that the simulator injects no more node failures than the algorithm says it tolerates.
//!
//! An algorithm says how many nodes it needs to serve, which are spared from all faults but those of links,
//! and which may crash, but must restart. After the faults, the simulator heals the needed nodes. Five nodes
//! run the toy algorithm `Ledger`.
use std::collections::BTreeSet;
use std::time::Duration;

use insta::assert_snapshot;
use synod_protocol::{NodeId, Place, Recording, Step, StepKind};
use synod_simulator::{
    Action, Config, ConfigError, Fault, Liveness, Moment, Outcome, Scenario, Tolerance, Who,
};

use crate::toys::{
    Ledger, announcements, as_dyn_observer, fault_text, short_config, simulation, trace_and_outcome, trace_of,
};

/// The node that these tests protect. It has no special role in the toy algorithm.
const PROTECTED: NodeId = NodeId(5);

/// Returns whether the step is a fault announcement for this node, or its crash.
fn is_fault_at(step: &Step<'static, Ledger>, id: NodeId) -> bool {
    match &step.what {
        StepKind::Crashed { .. } | StepKind::Ended { .. } => step.place == Place::Node(id),
        StepKind::Fault { what, .. }
            if what.starts_with("paused") || what.contains("disk") || what.contains("clock") =>
        {
            what.split(' ').any(|word| word == id.to_string())
        }
        _ => false,
    }
}

#[test]
#[ignore = "slow"]
fn nodes_that_never_fail_are_not_hit_and_are_healed() {
    let mut faults_at_other = 0;
    let mut faults_at_protected = 0;
    for seed in 0..60 {
        let tolerance =
            Tolerance { needed: None, spared: BTreeSet::from([PROTECTED]), ..Tolerance::default() };
        let (steps, Outcome { liveness, .. }) =
            trace_and_outcome(Config { tolerance, ..short_config(seed) }.with_faults(&Fault::DEFAULT));
        faults_at_protected += steps.iter().filter(|step| is_fault_at(step, PROTECTED)).count();
        faults_at_other += steps.iter().filter(|step| is_fault_at(step, NodeId(4))).count();
        if let Liveness::Live { core: healed, .. } | Liveness::Stuck { core: healed, .. } = liveness {
            assert!(healed.contains(&PROTECTED), "seed {seed}: {healed:?} were healed");
        }
    }
    assert_eq!(faults_at_protected, 0, "{PROTECTED} was struck");
    assert!(faults_at_other > 60, "another one was struck {faults_at_other} times: the test sees little");
}

#[test]
#[ignore = "slow"]
fn nodes_that_come_back_crash_and_are_never_gone_for_good() {
    let mut crashed = 0;
    let mut others_ended = 0;
    for seed in 0..60 {
        let tolerance = Tolerance { needed: Some(1), ..Tolerance::default() };
        let config = Config { tolerance, ..short_config(seed) }.with_faults(&Fault::DEFAULT);
        let mut recording = Recording::default();
        let liveness = simulation(config, as_dyn_observer(&mut recording))
            .must_restart(|id| id == PROTECTED)
            .run()
            .liveness;

        let steps: Vec<Step<'static, Ledger>> = recording.into_steps();
        let ended = |step: &&Step<'static, Ledger>| matches!(step.what, StepKind::Ended { .. });
        assert_eq!(
            steps.iter().filter(ended).find(|step| step.place == Place::Node(PROTECTED)),
            None,
            "seed {seed}"
        );
        others_ended += steps.iter().filter(ended).count();
        let is_crash = |step: &&Step<'static, Ledger>| matches!(step.what, StepKind::Crashed { .. });
        crashed += steps.iter().filter(is_crash).filter(|step| step.place == Place::Node(PROTECTED)).count();

        if let Liveness::Live { core: healed, .. } | Liveness::Stuck { core: healed, .. } = liveness {
            assert_eq!(healed, [PROTECTED], "seed {seed}");
        }
    }

    assert!(
        crashed > 30 && others_ended > 10,
        "{crashed} crashes, {others_ended} ends: the test sees little"
    );
}

#[test]
fn all_that_come_back_are_healed() {
    match simulation(short_config(3).with_faults(&[Fault::Crash]), ()).must_restart(|_| true).run().liveness {
        Liveness::Live { core: healed, .. } => assert_eq!(healed.len(), 5),
        other => panic!("{other:?}"),
    }
}

#[test]
#[ignore = "slow"]
fn as_many_nodes_are_healed_as_are_needed() {
    for (needed, healed) in [(None, 3), (Some(1), 1), (Some(5), 5)] {
        let tolerance = Tolerance { needed, ..Tolerance::default() };
        let config = Config { tolerance, ..short_config(3) }.with_faults(&[Fault::Crash, Fault::BitRot]);
        let (_, outcome) = trace_and_outcome(config);
        match outcome.liveness {
            Liveness::Live { core, .. } | Liveness::Stuck { core, .. } => assert_eq!(core.len(), healed),
            Liveness::Unsettled { who, owes, .. } => panic!("{needed:?}: {who} owes {owes}"),
            Liveness::NotJudged | Liveness::TooFewLeft { .. } => {
                panic!("{needed:?}: too many are gone, although no more may be damaged")
            }
        }
    }
}

#[test]
fn a_tolerance_that_makes_no_sense_is_refused() {
    for needed in [0, 6] {
        let tolerance = Tolerance { needed: Some(needed), ..Tolerance::default() };
        let error = Config { tolerance, ..short_config(0) }.check();
        assert_eq!(error, Err(ConfigError::Needed { needed, nodes: 5 }));
    }
    let tolerance = Tolerance { spared: BTreeSet::from([NodeId(6)]), ..Tolerance::default() };
    assert_eq!(
        Config { tolerance, ..short_config(0) }.check(),
        Err(ConfigError::NoSpared { node: 6, nodes: 5 })
    );
}

/// An algorithm may spare every node, as chain replication with a master and a single server does.
#[test]
fn if_no_node_may_fail_none_does() {
    for seed in 0..40 {
        let tolerance = Tolerance { spared: BTreeSet::from([NodeId(1), NodeId(2)]), ..Tolerance::default() };
        let config = Config { nodes: 2, tolerance, ..short_config(seed) }.with_faults(&Fault::DEFAULT);
        let steps = trace_of(config);
        assert!(
            !steps.iter().any(|step| is_fault_at(step, NodeId(1)) || is_fault_at(step, NodeId(2))),
            "{seed}"
        );
    }
}

/// Returns a configuration in which a rule injects this fault between the second and the ninth second.
fn config_with_rule(fault: Fault, who: Who) -> Config {
    let seconds = Duration::from_secs;
    let scenario = Scenario::new("")
        .at(Moment::After(seconds(2)), [Action::new(fault, seconds(7)..seconds(7)).who(who)]);
    let tolerance = Tolerance { spared: BTreeSet::from([PROTECTED]), ..Tolerance::default() };
    // The number of calls has no limit, so the run lasts its full 20 s.
    Config { operations: u64::MAX, tolerance, ..short_config(1) }.with_scenario(scenario)
}

#[test]
fn a_rule_may_hit_the_links_of_a_node_that_never_fails() {
    for fault in [Fault::Partition, Fault::OneWay, Fault::Flapping, Fault::Clog, Fault::Filter] {
        for who in [Who::Node(PROTECTED), Who::All] {
            let text = announcements(&trace_of(config_with_rule(fault, who)))
                .into_iter()
                .next()
                .map(|(_, what)| what);
            assert!(text.is_some_and(|text| text.contains("n5") || who == Who::All), "{fault} of {who:?}");
        }
    }
    let steps = trace_of(config_with_rule(Fault::Clog, Who::All));
    assert!(steps.iter().any(|step| fault_text(step) == Some("clogged n5")), "all are all");
}

#[test]
fn a_rule_that_hits_a_node_that_never_fails_is_refused() {
    let scheduled_faults = Fault::striking();
    for fault in scheduled_faults {
        let mut config = config_with_rule(fault, Who::Node(PROTECTED));
        // Without this permission, a rule that erases a disk would be refused at any node.
        config.process.may_wipe = true;
        let is_accepted = config.check().is_ok();
        let link_faults =
            [Fault::Partition, Fault::OneWay, Fault::Flapping, Fault::Clog, Fault::Filter, Fault::Disconnect];
        assert_eq!(is_accepted, link_faults.contains(&fault), "{fault}");
    }
    let error =
        config_with_rule(Fault::Crash, Who::Node(PROTECTED)).check().expect_err("it never fails").to_string();
    assert_snapshot!(error, @"rule 1 of the scenario targets n5 with crash, and n5 never fails in this cluster; name another node, or target its links (partition, one-way, flapping, clog, filter)");
    assert_eq!(config_with_rule(Fault::Crash, Who::Node(NodeId(4))).check(), Ok(()));
}

/// Bit rot may stop a node for good, so it is never injected if all five nodes are needed. `idle_damage`
/// lists such unused faults.
#[test]
fn disk_damage_is_reported_as_ineffective_if_all_nodes_are_needed() {
    let config = Config::new(1).with_faults(&[Fault::BitRot, Fault::Crash]);
    let all_needed =
        Config { tolerance: Tolerance { needed: Some(5), ..Tolerance::default() }, ..config.clone() };
    assert_eq!((config.idle_damage(), all_needed.idle_damage()), (vec![], vec![Fault::BitRot]));
}
