//! Tests the simulator's liveness check: once a quorum is healed, it must serve clients.
//!
//! Faults are injected in the safety phase. The liveness phase then heals a majority, cuts off the rest, and
//! requires ten successful calls and an answer to each open one. After that, no healed node may have
//! unfinished work, and an optional convergence check must pass on all nodes.
//!
//! The nodes run `Ledger`, a toy set that stores each value on a majority.
use synod_protocol::{NodeId, Recording, StepKind};
use synod_simulator::{CONVERGENCE, Config, Fault, Liveness, LivenessGoal};

use crate::toys::{
    Bug, Ledger, LedgerConfig, fault_text, handled_messages, run, run_with, short_config, simulation,
};

#[test]
fn a_cluster_that_never_answers_is_stuck() {
    let config = short_config(1).with_faults(&Fault::DEFAULT);
    let node_config = LedgerConfig::with_bug(&config, Bug::Silent);
    let within = config.liveness.within;
    let outcome = run_with(config, node_config, ());
    // A cluster is overloaded if it misses the deadline, and stuck only if it also misses the overtime after
    // it.
    let Liveness::Stuck { core: healed, succeeded, wanted, within: waited } = outcome.liveness else {
        panic!("{:?}", outcome.liveness)
    };
    assert_eq!(
        (healed.len(), succeeded, wanted, waited),
        (3, 0, 10, within * 11),
        "the overtime is ten deadlines"
    );
}

/// Runs a ledger that ignores some calls and serves the others, under this value of `liveness.promise`:
///
/// * `default` requires an answer to every call;
/// * `sticky` requires that only if all five nodes are healed;
/// * `some-calls` lets clients give up, and requires only that enough calls succeed;
/// * `under-load` requires those successes by the deadline, without overtime.
fn liveness_with_ignored_calls(promise: &str, healed_nodes: u32) -> Liveness {
    let mut config = short_config(1);
    config.tolerance.needed = Some(healed_nodes);
    config.set_knob("liveness.promise", promise).expect("a promise");
    let node_config = LedgerConfig::with_bug(&config, Bug::IgnoresThirdCall);
    run_with(config, node_config, ()).liveness
}

#[test]
fn a_retried_call_must_be_answered_unless_less_is_promised() {
    assert!(liveness_with_ignored_calls("default", 3).is_stuck());
    assert!(liveness_with_ignored_calls("sticky", 5).is_stuck());
    for (promise, healed_nodes) in [("sticky", 3), ("some-calls", 5), ("under-load", 5)] {
        assert!(
            matches!(liveness_with_ignored_calls(promise, healed_nodes), Liveness::Live { .. }),
            "{promise}"
        );
    }
}

#[test]
fn a_cluster_that_serves_after_the_deadline_is_overloaded_and_not_stuck() {
    let mut config = short_config(1);
    assert!(!run(config.clone(), ()).liveness.is_overloaded(&config.liveness));
    config.set_knob("liveness.within", "1ms").expect("a time");
    let liveness = run(config.clone(), ()).liveness;
    assert!(liveness.is_overloaded(&config.liveness) && !liveness.is_stuck(), "{liveness:?}");
    config.set_knob("liveness.promise", "under-load").expect("a promise");
    assert!(run(config, ()).liveness.is_stuck());
}

/// The clients of this run give up before any answer can arrive.
#[test]
fn clients_become_patient_after_the_deadline() {
    let mut config = short_config(1);
    for (name, value) in [("network.delay", "100ms..200ms"), ("client.give_up_after", "50ms")] {
        config.set_knob(name, value).expect("a setting");
    }
    config.set_knob("liveness.promise", "some-calls").expect("a promise");
    let liveness = run(config.clone(), ()).liveness;
    assert!(liveness.is_overloaded(&config.liveness), "{liveness:?}");
}

#[test]
fn the_healed_nodes_are_up_and_connected_and_the_others_are_cut_off() {
    for seed in 0..30 {
        let mut recording = Recording::default();
        let outcome = run(short_config(seed).with_faults(&Fault::DEFAULT), &mut recording);
        let Liveness::Live { core: healed, first_commit_after, all_after } = outcome.liveness else {
            panic!("seed {seed}: {:?}", outcome.liveness)
        };
        // Both times count from the heal: to the first success, and to the last required answer.
        assert!(first_commit_after <= all_after);

        let names: Vec<String> = healed.iter().map(ToString::to_string).collect();
        let text = format!("liveness phase: {} healed", names.join(" "));
        let heal = recording.steps().iter().position(|step| fault_text(step) == Some(&text));
        let steps_after_heal = &recording.steps()[heal.expect("an announcement")..];

        for step in steps_after_heal {
            let is_fault = matches!(step.what, StepKind::Crashed { .. } | StepKind::Duplicated { .. });
            assert!(!is_fault, "seed {seed}: {step:?}");
        }
        for (at, from, to, _) in handled_messages(steps_after_heal) {
            let is_among_healed = from == to || healed.contains(&from) && healed.contains(&to);
            assert!(is_among_healed, "seed {seed}: {from} reached {to} at {at}");
        }

        let returned = outcome
            .calls
            .iter()
            .filter(|call| call.called >= steps_after_heal[0].at && call.returned.is_some());
        // The calls that are open at the tenth success are answered too.
        assert!((10..15).contains(&returned.count()), "seed {seed}");
    }
}

/// Clients stop, so that the nodes can finish what they had begun, and the run goes on until they have.
#[test]
fn unfinished_work_of_healed_nodes_is_completed_or_reported() {
    let config = short_config(2).with_faults(&Fault::DEFAULT);
    let run_with_unfinished_work =
        |owes: fn(&Ledger) -> Option<String>| simulation(config.clone(), ()).pending_work(owes).run();
    let settled =
        run_with_unfinished_work(|ledger| ledger.is_pending().then(|| "waits for a majority".to_owned()));
    assert!(matches!(settled.liveness, Liveness::Live { .. }), "{:?}", settled.liveness);
    let never_settled =
        run_with_unfinished_work(|ledger| (ledger.id().0 > 1).then(|| "waits for ever".to_owned()));
    let Liveness::Unsettled { core: healed, who, owes, within } = never_settled.liveness else {
        panic!("{:?}", never_settled.liveness)
    };
    assert_eq!((healed.contains(&who), who.0 > 1, &*owes), (true, true, "waits for ever"));
    let last_call_at = never_settled.calls.iter().map(|call| call.called).max().expect("there were calls");
    assert!(never_settled.end >= last_call_at.after(within), "nobody called while it was waited for");
}

/// A node that was cut off or down lacks what the others stored meanwhile, and no node sends it again.
#[test]
fn nodes_that_never_come_to_agree_are_a_violation() {
    let config = short_config(2).with_faults(&[Fault::Crash]);
    let within = config.liveness.within;
    let outcome = simulation(config, ())
        .disagreement(|nodes| {
            let stored = |(_, ledger): (NodeId, &Ledger)| ledger.values.0.len();
            (nodes.iter().map(stored).min() != nodes.iter().map(stored).max())
                .then(|| "some lack values".into())
        })
        .run();

    let violation = outcome.violation.expect("a violation");
    assert_eq!(
        (&*violation.property, violation.message()),
        (CONVERGENCE, "20s after all were healed, some lack values")
    );
    let last_call_at = outcome.calls.iter().map(|call| call.called).max().expect("there were calls");
    assert!(outcome.end >= last_call_at.after(within), "nobody called while it was waited for");
}

#[test]
fn all_nodes_are_back_when_they_are_judged_together() {
    for seed in 0..20 {
        let outcome = simulation(short_config(seed).with_faults(&[Fault::Crash, Fault::Partition]), ())
            .disagreement(|nodes| {
                let up = nodes.iter().count();
                (up < 5).then(|| format!("{up} nodes are up"))
            })
            .run();
        assert_eq!(outcome.violation, None, "seed {seed}");
        assert!(matches!(outcome.liveness, Liveness::Live { .. }), "seed {seed}: {:?}", outcome.liveness);
    }
}

#[test]
fn a_run_may_have_no_liveness_phase() {
    let config = short_config(1);
    let liveness = LivenessGoal { operations: 0, ..config.liveness.clone() };
    let outcome = run(Config { liveness, ..config }, ());
    assert_eq!(outcome.liveness, Liveness::NotJudged);
    assert_eq!(outcome.calls.len(), 100);
}

#[test]
fn the_safety_phase_ends_with_its_calls_or_with_its_time() {
    let few = run(Config { operations: 20, ..short_config(1) }, ());
    // Ten calls succeed in the liveness phase, and those still open at its end count as unknown.
    assert_eq!(few.calls.len() as u64 - 10, 20 + few.counts.unknown);
    let long = Config { operations: u64::MAX, ..short_config(1) };
    let fault_phase = long.fault_phase();
    let outcome = run(long, ());
    assert!(outcome.end > synod_protocol::Time::ZERO.after(fault_phase), "{}", outcome.end);
}
