//! Tests that scenarios, written in Rust or TOML, inject the stated faults at the stated nodes and times.
//!
//! Five nodes run `Ledger`, a toy set that replicates values with the messages `Store` and `Stored`. A node's
//! view is its number of values. Most tests read a run's `announcements`, which have the time and the text of
//! each fault's beginning and end.
use std::time::Duration;

use insta::assert_snapshot;
use synod_protocol::{Message, NodeId, Nodes, Place, Recording, Step, StepKind, Time, contract::Checker};
use synod_simulator::{Action, Config, Delay, Fault, Moment, Predicates, Scenario, Shape, Vocabulary, Who};
use synod_tests_child::lines_labelled;

use crate::toys::{
    Ledger, LedgerConfig, MS, announcements, as_dyn_observer, fault_text, handled_messages, run,
    short_config, simulation,
};

/// Returns a run of twenty seconds that does not end early, because its number of calls (`operations`) has no
/// limit.
fn config(seed: u64, scenario: Scenario) -> Config {
    Config { operations: u64::MAX, ..short_config(seed) }.with_scenario(scenario)
}

/// Returns a predicate that selects the first node with three values or more.
fn predicates() -> Predicates<Ledger> {
    Predicates::default().with("holds_three", |nodes: Nodes<'_, Ledger>| {
        nodes.iter().find(|(_, node)| node.values.0.len() >= 3).map(|(id, _)| id)
    })
}

/// Runs the configuration and returns its steps. `Who::Favourite` selects n1, and `Who::It` the node that a
/// predicate returns.
fn trace_of(config: Config) -> Vec<Step<'static, Ledger>> {
    let mut recording = Recording::default();
    // `Checker` verifies that each step keeps the contract of `Node`.
    let mut observer = (&mut recording, Checker::new(LedgerConfig::correct(&config)));
    let outcome = simulation(config, as_dyn_observer(&mut observer))
        .fault_targets(|node: &Ledger| node.id() == NodeId(1))
        .predicates(predicates())
        .run();
    assert_eq!(outcome.violation, None);
    recording.into_steps()
}

#[test]
fn a_rule_strikes_again_and_again_with_one_of_its_actions() {
    let scenario = Scenario::new("two").every(
        MS(500)..MS(1_000),
        [
            Action::new(Fault::Partition, MS(200)..MS(300)).shape(Shape::Ring),
            Action::new(Fault::Pause, MS(200)..MS(300)).who(Who::Node(NodeId(4))),
        ],
    );

    let announced = announcements(&trace_of(config(1, scenario)));
    let rings = announced.iter().filter(|(_, what)| what.starts_with("ring")).count();
    let pauses = announced.iter().filter(|(_, what)| what == "paused n4").count();
    assert_eq!(announced.iter().filter(|(_, what)| !what.starts_with("healed")).count(), rings + pauses);
    assert!(rings > 3 && pauses > 3 && (15..=29).contains(&(rings + pauses)), "{rings} and {pauses}");

    for pair in announced.windows(2) {
        let ((earlier, _), (later, text)) = (&pair[0], &pair[1]);
        let apart = *later - *earlier;
        let heals = text.starts_with("healed");
        let expected = if heals { MS(200)..MS(301) } else { MS(500)..MS(1_001) };
        assert!(expected.contains(&apart), "{pair:?}");
    }
}

#[test]
fn actions_hit_the_nodes_that_they_name() {
    for (who, victim_count) in [
        (Who::Favourite, 1..=1),
        (Who::Minority, 2..=2),
        (Who::Majority, 3..=3),
        (Who::All, 5..=5),
        (Who::Any, 1..=1),
    ] {
        let scenario = Scenario::new("")
            .every(MS(1_000)..MS(2_000), [Action::new(Fault::Crash, MS(100)..MS(900)).who(who)]);

        let announced = announcements(&trace_of(config(2, scenario)));
        assert!(announced.len() > 5, "{who:?}: {announced:?}");
        for (_, what) in announced {
            let struck: Vec<&str> = what.strip_prefix("crash ").expect("a crash").split(' ').collect();
            assert!(victim_count.contains(&struck.len()), "{who:?}: {what}");
            assert!(who != Who::Favourite || struck == ["n1"], "{who:?}: {what}");
        }
    }
}

#[test]
fn several_nodes_are_cut_off_together() {
    for (who, side) in [(Who::Minority, 2), (Who::Majority, 3)] {
        let scenario = Scenario::new("")
            .every(MS(1_000)..MS(2_000), [Action::new(Fault::Partition, MS(100)..MS(900)).who(who)]);
        let announced = announcements(&trace_of(config(2, scenario)));
        let sides = announced.iter().filter_map(|(_, what)| what.strip_prefix("cut ")?.split_once(" | "));
        let sides: Vec<usize> = sides.map(|(some, _)| some.split(' ').count()).collect();
        assert!(sides.len() > 5 && sides.iter().all(|count| *count == side), "{who:?}: {sides:?}");
    }
}

/// Otherwise the author of such a scenario would believe that the fault did no harm.
#[test]
fn a_rule_that_hit_nobody_is_reported() {
    let secs = Duration::from_secs;
    let rot = |who| [Action::new(Fault::BitRot, MS(1)..MS(1)).who(who)];
    let scenario = Scenario::new("")
        .every(secs(1)..secs(2), [Action::new(Fault::Crash, MS(1)..MS(9))])
        .every(secs(100)..secs(200), [Action::new(Fault::Crash, MS(1)..MS(9))])
        // The disk of n2 is still empty, so no bit can flip.
        .at(Moment::After(Duration::ZERO), rot(Who::Node(NodeId(2))))
        .at(Moment::Share(0.5), rot(Who::Any));
    let outcome = run(config(1, scenario), ());
    // Rules count from 1, and rules 2 and 3 hit no node. Rule 4 flips one bit, which stops one node
    // permanently (`ended`).
    assert_eq!((outcome.idle_rules, outcome.counts.flipped_bits, outcome.counts.ended), (vec![2, 3], 1, 1));
}

#[test]
fn a_rule_strikes_as_soon_as_its_predicate_holds() {
    let scenario = Scenario::new("").when(
        "holds_three",
        MS(2_000)..MS(2_000),
        [Action::new(Fault::Crash, MS(500)..MS(500)).who(Who::It)],
    );
    let steps = trace_of(config(3, scenario));
    let announced = announcements(&steps);
    let (first, what) = announced.first().expect("it holds soon");
    let victim = what.strip_prefix("crash ").expect("a crash");

    // The crash follows the step in which the first node got its third value.
    let third = steps.iter().find(|step| match step.what {
        StepKind::Handled { view, .. } => view >= 3,
        _ => false,
    });
    let third = third.expect("somebody had three");
    assert_eq!(
        (third.at, third.place),
        (*first, Place::Node(NodeId(victim[1..].parse().expect("a number"))))
    );

    for pair in announced.windows(2) {
        let ((earlier, _), (later, _)) = (&pair[0], &pair[1]);
        assert!(*later - *earlier >= MS(2_500), "{pair:?}");
    }
    assert!(announced.len() >= 5, "{announced:?}");
}

#[test]
fn after_the_heal_nothing_strikes_and_all_are_up() {
    for seed in 0..5 {
        let secs = Duration::from_secs;
        // These are the faults that a rule can schedule, except `Disconnect`, and `Wipe`, which a ledger does
        // not survive.
        let all_faults = Vec::from_iter(
            Fault::striking().take(17).map(|fault| Action::new(fault, secs(1)..secs(4)).who(Who::Minority)),
        );
        let scenario = Scenario::new("")
            .faults(&[Fault::Loss, Fault::Crash, Fault::Partition, Fault::Pause, Fault::Bandwidth])
            .every(MS(300)..MS(900), all_faults.clone())
            .every(MS(300)..MS(900), all_faults)
            .heal_at(Moment::Share(0.8));

        let steps = trace_of(config(seed, scenario));
        let healed = steps.iter().position(|step| fault_text(step) == Some("healed: everything"));
        let after = &steps[healed.expect("it heals")..];
        assert_eq!(after[0].at, Time::ZERO.after(secs(16)), "80 % of 20 s");

        let safety_phase = after
            .iter()
            .take_while(|step| !fault_text(step).is_some_and(|text| text.starts_with("liveness")));
        let settled = Time::ZERO.after(secs(17));
        for step in safety_phase.filter(|step| step.at > settled) {
            let is_fault = matches!(
                step.what,
                StepKind::Crashed { .. }
                    | StepKind::Fault { .. }
                    | StepKind::Booted { .. }
                    | StepKind::Ended { .. }
            );
            assert!(!is_fault, "seed {seed}: {step:?}");
        }

        let permanently_down =
            steps.iter().filter(|step| matches!(step.what, StepKind::Ended { .. })).count();
        let takes_steps = |id| {
            let is_at_node = |step: &&Step<'_, Ledger>| step.place == Place::Node(id) && step.at > settled;
            after.iter().find(is_at_node).is_some()
        };
        assert!(
            (1..=5).map(NodeId).filter(|&id| takes_steps(id)).count() >= 5 - permanently_down,
            "seed {seed}"
        );
    }
}

/// Every class that can be scheduled works by its name, and alone.
#[test]
fn each_fault_strikes_by_rule() {
    for fault in Fault::striking().filter(|fault| ![Fault::Wipe, Fault::Disconnect].contains(fault)) {
        let text = format!(
            "[[rule]]\nevery = \"400ms..800ms\"\npick = [{{ do = \"{fault}\", lasts = \"200ms..600ms\" }}]\n"
        );
        let scenario = Scenario::read(&text, Vocabulary::default()).expect("a scenario");
        let by_rule = announcements(&trace_of(config(4, scenario)));
        // The faults in `DAMAGE` stop a node permanently, and may hit only a minority, so they occur less
        // often.
        assert!(
            by_rule.len() > 10 || Fault::DAMAGE.contains(&fault) && by_rule.len() > 1,
            "{fault}: {by_rule:?}"
        );
    }
}

#[test]
fn a_rule_that_is_taken_away_leaves_the_others_as_they_were() {
    let first = || [Action::new(Fault::Partition, MS(200)..MS(900))];
    let second = || [Action::new(Fault::Disk, MS(200)..MS(900))];
    let containing = |announced: &[(Time, String)], what: &str| -> Vec<(Time, String)> {
        announced.iter().filter(|(_, text)| text.contains(what)).cloned().collect()
    };
    let every = || MS(300)..MS(2_000);
    let both = Scenario::new("").every(every(), first()).every(every(), second());
    let one = Scenario::new("").every(every(), first());
    let both = announcements(&trace_of(config(5, both)));
    let one = announcements(&trace_of(config(5, one)));
    assert_eq!(containing(&both, "cut"), containing(&one, "cut"));
    assert!(!containing(&both, "slow disk").is_empty() && containing(&one, "slow disk").is_empty());
}

#[test]
#[ignore = "slow"]
fn only_the_kind_that_is_named_is_lost() {
    let scenario = Scenario::new("").at(
        Moment::After(Duration::from_secs(1)),
        [Action::new(Fault::Filter, MS(60_000)..MS(60_000)).who(Who::All).kind("Stored")],
    );
    let mut heard = handled_messages(&trace_of(config(6, scenario)));
    heard.retain(|(at, ..)| Time::ZERO.after(MS(1_010)) < *at && *at < Time::ZERO.after(MS(20_000)));
    let arrived = |kind| heard.iter().filter(|(.., message)| message.kind() == kind).count();
    assert_eq!(arrived("Stored"), 0);
    assert!(arrived("Store") > 100);
}

#[test]
fn errors_name_the_line_and_what_would_be_right() {
    // A scenario may name only these predicates and kinds of messages.
    let vocabulary = Vocabulary { predicates: &["holds_three", "is_sad"], kinds: &["Store"] };
    let rule = "name = \"x\"\n\n[[rule]]\nevery = \"1s\"\npick = [\n  { do = \"crash\", lasts = \"1s\" },\n";
    let refused = |text: &str, line| {
        let error = Scenario::read(text, vocabulary).expect_err(text);
        assert_eq!(error.line, line, "{text}\n{error}");
        error.what
    };

    let mut errors = Vec::new();
    for action in [
        r#"do = "flood", lasts = "1s""#,
        r#"do = "loss", lasts = "1s""#,
        r#"do = "crash", last = "1s""#,
        r#"do = "crash""#,
        r#"do = "crash", lasts = "soon""#,
        r#"do = "crash", lasts = "9s..1s""#,
        r#"do = "crash", lasts = 5"#,
        r#"do = "crash", who = "me", lasts = "1s""#,
        r#"do = "partition", shape = "star", lasts = "1s""#,
        r#"do = "crash", shape = "ring", lasts = "1s""#,
        r#"do = "filter", kind = "Stor", lasts = "1s""#,
    ] {
        errors.push(refused(&format!("{rule}  {{ {action} }},\n]"), 7));
    }
    assert_snapshot!(errors.join("\n"), @r#"
    there is no injectable fault "flood"; valid names: partition, one-way, crash, disk, failed-sync, full-disk, bit-rot, latent-error, misdirection, crash-loop, pause, slow-node, clock-jump, clock-strobe, clog, filter, flapping, wipe, disconnect
    there is no injectable fault "loss"; valid names: partition, one-way, crash, disk, failed-sync, full-disk, bit-rot, latent-error, misdirection, crash-loop, pause, slow-node, clock-jump, clock-strobe, clog, filter, flapping, wipe, disconnect
    there is no field "last"; valid names: do, who, lasts, shape, kind, link
    "lasts" is missing
    "soon" is not a duration; write "500ms", "2s" or "2s..10s"
    "9s..1s" is not a duration; write "500ms", "2s" or "2s..10s"
    expected a string, found integer
    there is no "who" "me"; valid names: any, favourite, leader, it, minority, majority, all, follower, n1, n2, …, or a list
    there is no shape "star"; valid names: halves, one, ring, bridge
    crash has no shape; that applies to partition, flapping
    there is no kind of message "Stor"; valid names: Store
    "#);

    let unknown_predicate = format!("{rule}]\n\n[[rule]]\nwhen = \"is_mad\"\npause = \"1s\"\npick = []\n");
    assert_snapshot!(refused(&unknown_predicate, 10), @r#"there is no predicate "is_mad"; valid names: holds_three, is_sad"#);
    assert_snapshot!(refused(&format!("{rule}]\n\n[[rule]]\nwhen = \"is_sad\"\npick = []\n"), 9), @r#""when" needs "pause" beside it: how long until it may fire again, "5s..10s""#);
    assert_snapshot!(refused(&format!("{rule}]\nat = \"1s\"\n"), 3), @r#"a rule needs one of "every", "at", or "when" with "pause""#);
    assert_snapshot!(refused(&(rule.replace("lasts", "who = \"it\", lasts") + "]\n"), 3), @r#""it" is the node for which a predicate holds; this rule has no "when""#);

    let mut errors = Vec::new();
    for (text, line) in [
        ("heal_at = \"120%\"\n", 1),
        ("\nfaults = [\"loss\", \"rain\"]\n", 2),
        ("name = \"x\"\nrules = []\n", 2),
        ("name = \"x\"\n\nheal_at 80\n", 3),
        ("[config]\nnodes = 3\nnetwork.los = 0.1\n", 3),
        ("[config.disk]\n\ntorn = \"often\"\n", 3),
        ("[config]\ntorn = 1\n", 2),
        ("[config]\nweather = 1\n", 2),
        ("[config]\nnodes = [3]\n", 2),
        ("config = 3\n", 1),
        ("[config.nemesis]\ncrash = \"2s\"\n", 2),
        ("[[rule]]\nevery = \"0s\"\npick = [{ do = \"crash\", lasts = \"1s\" }]\n", 1),
    ] {
        errors.push(refused(text, line));
    }
    assert_snapshot!(errors.join("\n"), @r#"
    "120%" is not a share; write "80%"
    there is no fault class "rain"; valid names: loss, duplication, delay, partition, one-way, crash, disk, clock, torn, failed-sync, full-disk, bit-rot, latent-error, misdirection, crash-loop, pause, slow-node, clock-jump, clock-strobe, bandwidth, clog, filter, flapping, wipe, disconnect
    there is no field "rules"; valid names: name, faults, heal_at, config, rule, call, require
    key with no value, expected `=`
    there is no setting "network.los"; did you mean network.loss?
    disk.torn cannot be "often"; write a share: 0.1, or 10%
    there is no setting "torn"; did you mean disk.torn?
    there is no setting "weather"; valid names: nodes, clients, operations, safety, max_steps, liveness.operations, liveness.within, liveness.overtime, liveness.promise, require.max_outage, require.stable_leader, require.max_memory, require.max_copies, client.rate, client.think, client.try_for, client.back_off, client.give_up_after, client.keeps_id, client.value_bytes, client.read_burst, network.delay, network.to_self, network.loss, network.duplication, network.bandwidth, network.slow_links, network.flap, network.priorities, disk.sync, disk.slow_sync, disk.torn, disk.checksums, disk.damaged_at_most, clock.drift_ppm, clock.offset, clock.jump, clock.strobe, process.slow_step, process.loop_up, process.loop_down, nemesis.at_favourite, nemesis.partition, nemesis.one-way, nemesis.crash, nemesis.disk, nemesis.failed-sync, nemesis.full-disk, nemesis.bit-rot, nemesis.latent-error, nemesis.misdirection, nemesis.crash-loop, nemesis.pause, nemesis.slow-node, nemesis.clock-jump, nemesis.clock-strobe, nemesis.clog, nemesis.filter, nemesis.flapping, nemesis.wipe, nemesis.disconnect, nemesis.power-failure, search.steps, search.memory, mixed.share, old_disk.share, large_values.share
    expected a setting, found array
    expected a table, found integer
    nemesis.crash cannot be "2s"; write none, or "every 2s..10s for 500ms..3s"
    a rule needs a pause of at least a microsecond, and at least one action
    "#);
}

#[test]
fn a_run_that_does_not_know_the_predicate_says_so() {
    let scenario = Scenario::new("").when("is_sad", MS(1)..MS(1), [Action::new(Fault::Crash, MS(1)..MS(1))]);
    let simulation = simulation(config(1, scenario), ());
    let violation = simulation.predicates(predicates()).run().violation.expect("a word");
    assert_snapshot!(violation.message(), @r#"rule 1 waits for "is_sad"; valid names: holds_three"#);
}

#[test]
fn a_scenario_is_part_of_the_configuration() {
    let scenario =
        Scenario::new("s").when("x", MS(1)..MS(2), [Action::new(Fault::Crash, MS(1)..MS(1)).who(Who::It)]);
    let config = Config::new(1).with_scenario(scenario.faults(&[Fault::Loss]));
    let json = serde_json::to_string(&config).expect("JSON");
    assert_eq!(serde_json::from_str::<Config>(&json).expect("a configuration"), config);
    assert!(config.network.loss > 0.0);
    assert_snapshot!(lines_labelled(&config.to_string(), "scenario.rule.1"), @r#"scenario.rule.1 = Holds { predicate: "x", pause: 1ms..2ms }: crash of the matching node for 1ms..1ms"#);

    let loss = Scenario::new("").every(MS(1)..MS(1), [Action::new(Fault::Loss, MS(1)..MS(1))]);
    let refused =
        |scenario: Scenario| Config::new(1).with_scenario(scenario).check().expect_err("it cannot work");
    assert_snapshot!(refused(loss), @"nemesis.strikes has loss, which is a continuous fault and cannot be scheduled");
    let crash = |who| [Action::new(Fault::Crash, MS(1)..MS(1)).who(who)];
    assert_snapshot!(refused(Scenario::new("").every(MS(1)..MS(1), crash(Who::It))), @r#"rule 1 of the scenario targets "it", but has no predicate that selects a node; write when = "…", or name a node"#);
    assert_snapshot!(refused(Scenario::new("").every(MS(1)..MS(1), crash(Who::Node(NodeId(9))))), @"rule 1 of the scenario targets n9, and the nodes are n1 to n5; name one of them, or have more nodes (nodes)");
    assert_snapshot!(refused(Scenario::new("").every(MS(0)..MS(1), crash(Who::Any))), @"the pause of a rule can be shorter than a microsecond, so that time might stand still; make it longer");
    assert_snapshot!(refused(Scenario::new("").every(MS(1)..MS(1), [])), @"the number of actions of a rule is 0; it must be at least 1");
}

#[test]
fn a_moment_that_never_comes_is_refused_with_what_would_help() {
    let secs = Duration::from_secs;
    let crash = || [Action::new(Fault::Crash, MS(1)..MS(1))];
    let check = |scenario: Scenario| config(1, scenario).check().map_err(|error| error.to_string());
    // The faults end after 20 s.
    let at = |moment| Scenario::new("").every(secs(1)..secs(2), crash()).at(moment, crash());

    let mut errors = Vec::new();
    for scenario in [
        at(Moment::After(secs(300))),
        at(Moment::Share(1.0)),
        at(Moment::Share(0.6)).heal_at(Moment::Share(0.5)),
        at(Moment::Share(0.5)).heal_at(Moment::Share(0.5)),
        at(Moment::After(secs(9))).heal_at(Moment::After(secs(45))),
    ] {
        errors.push(check(scenario).expect_err("the moment never comes"));
    }
    assert_snapshot!(errors.join("\n"), @r#"
    rule 2 of the scenario fires at 300s, and no fault is injected after 20s; write a share of the time (at = "50%"), or make the run longer (safety)
    rule 2 of the scenario fires at 20s, and no fault is injected after 20s; write a share of the time (at = "50%"), or make the run longer (safety)
    rule 2 of the scenario fires at 12s, and heal_at ends all faults at 10s; inject it earlier, or heal later
    rule 2 of the scenario fires at 10s, and heal_at ends all faults at 10s; inject it earlier, or heal later
    heal_at of the scenario is 45s, and the faults end by themselves after 20s; write a share of the time (heal_at = "80%"), leave it out, or make the run longer (safety)
    "#);

    for scenario in [
        at(Moment::After(secs(19))),
        at(Moment::Share(f64::NAN)),
        at(Moment::Share(0.4)).heal_at(Moment::Share(0.5)),
    ] {
        assert_eq!(check(scenario), Ok(()));
    }
}

/// Every setting is printed, and can be set by the name that is printed.
#[test]
fn knobs_are_set_by_name() {
    let text = r#"
        [config]
        nodes = 3
        operations = 5_000
        client.think = "0ms..5ms"
        disk = { checksums = false, torn = "50%", damaged_at_most = 2 }

        [config.network]
        delay = "exponential 1ms..2s mean 20ms"
        loss = 0.25
        priorities = "3 changes in 1000 every 50us..500us"

        [config.nemesis]
        crash = "every 1s..2s for 100ms..1s"
    "#;
    let scenario = Scenario::read(text, Vocabulary::default()).expect("a scenario");
    let config = Config::new(1).with_scenario(scenario);
    let ms = Duration::from_millis;
    assert_eq!((config.nodes, config.operations, config.client.think.clone()), (3, 5_000, ms(0)..ms(5)));
    assert_eq!((config.disk.checksums, config.disk.torn, config.disk.damaged_at_most), (false, 0.5, Some(2)));
    assert_eq!(config.network.delay, Delay::Exponential { least: ms(1), mean: ms(20), most: ms(2_000) });
    assert_eq!(config.network.loss, 0.25);
    // A link drops to the lowest priority at 3 points among the first 1,000 deliveries.
    assert_eq!(config.network.priorities.as_ref().map(|p| (p.change_points, p.among)), Some((3, 1_000)));
    assert_eq!(config.nemesis.strikes[&Fault::Crash].pause, ms(1_000)..ms(2_000));
    assert_eq!(config.check(), Ok(()));

    let mut config = Config::new(1);
    for (value, delay) in [
        ("2ms..3ms", Delay::Uniform(ms(2)..ms(3))),
        (
            "1ms..5ms but 10ms..300ms at 5%",
            Delay::Bimodal { near: ms(1)..ms(5), far: ms(10)..ms(300), far_probability: 0.05 },
        ),
    ] {
        config.set_knob("network.delay", value).expect("a delay");
        assert_eq!(config.network.delay, delay);
    }
    config.set_knob("network.bandwidth", "20_000").expect("a bandwidth");
    config.set_knob("network.bandwidth", "unlimited").expect("none");
    // Each printed line begins with the name that sets the setting.
    let mut with_all_faults = Config::new(1).with_faults(Fault::ALL);
    with_all_faults.set_knob("client.value_bytes", "8192").expect("a size");
    with_all_faults.set_knob("network.slow_links", "16_000 to n3").expect("a rate");
    for name in ["client.read_burst", "require.max_memory", "require.max_copies"] {
        with_all_faults.set_knob(name, "3").expect("a number");
    }
    let printed = with_all_faults.to_string();
    for name in Config::knobs().iter().filter(|name| !name.ends_with("priorities") && *name != "client.rate")
    {
        assert!(
            printed.lines().any(|line| line.starts_with(&format!("{name} = "))),
            "{name} is not in\n{printed}"
        );
    }
    for (name, value) in [("nodes", "-3"), ("nodes", ""), ("network.loss", "2"), ("client.think", "9s..1s")] {
        assert!(config.set_knob(name, value).is_err(), "{name} = {value}");
    }
    let scenario = Scenario::new("a slip").knob("disk.tron", "1");
    let error = Config::new(1).with_scenario(scenario).check().expect_err("no such knob").to_string();
    assert_snapshot!(error, @r#"the scenario has an invalid setting: there is no setting "disk.tron"; did you mean disk.torn?"#);
}
