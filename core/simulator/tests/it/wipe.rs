//! Tests the fault `Wipe`, which restarts a node with an empty disk, on `Mirror`, a toy algorithm whose nodes
//! rejoin by themselves.
//!
//! The last three tests use an `UntimedCluster`, which has no clock and executes one action at a time, such
//! as a delivery or a wipe.
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use insta::assert_snapshot;
use serde::{Deserialize, Serialize};
use synod_protocol::{
    Answer, Caller, Durable, Effects, Never, Node, NodeId, Nodes, Observer, Place, Recording, Stable, Step,
    StepKind, Time, Violation, majority,
};
use synod_protocol::{contract::Checker, macros::Message};
use synod_simulator::untimed::{
    self, ActionExtractor, LostDisks, UntimedCluster, WalkOptions, WalkSegment, Walker, with_late_replies,
};
use synod_simulator::{Action, Config, Draws, Fault, Outcome, Scenario, Simulation, Site, Who};

use crate::toys::{as_dyn_observer, short_config, unique_values};

/// A set that a majority stores. A node whose disk does not say that it has joined asks all others for their
/// values.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Mirror {
    id: NodeId,
    node_config: MirrorConfig,
    values: Stable<Values>,
    /// The values that each other node has sent in reply to `Join`.
    join_replies: BTreeMap<NodeId, BTreeSet<u64>>,
    /// For each unanswered value, its caller and the nodes that have stored it.
    pending: BTreeMap<u64, (Caller, BTreeSet<NodeId>)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct MirrorConfig {
    nodes: u32,
    /// Whether a node with an empty disk fetches the values of the others before it serves clients.
    joins: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Values {
    all: BTreeSet<u64>,
    joined: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Record {
    Added(u64),
    Joined(BTreeSet<u64>),
}

impl Durable for Values {
    type Record = Record;
    fn apply(&mut self, record: &Record) {
        match record {
            Record::Added(value) => drop(self.all.insert(*value)),
            Record::Joined(values) => {
                self.all.extend(values);
                self.joined = true;
            }
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
enum MirrorMessage {
    Store(u64),
    Stored(u64),
    Join,
    State(BTreeSet<u64>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Resend;

impl Mirror {
    fn has_joined(&self) -> bool {
        !self.node_config.joins || self.values.joined
    }

    fn others(&self) -> impl Iterator<Item = NodeId> {
        let id = self.id;
        (1..=self.node_config.nodes).map(NodeId).filter(move |other| *other != id)
    }

    fn send_requests(&mut self, out: &mut Effects<Self>) {
        if !self.has_joined() {
            for id in self.others().filter(|id| !self.join_replies.contains_key(id)) {
                out.send(id, MirrorMessage::Join);
            }
        }
        for (value, (_, stored)) in &self.pending {
            for id in self.others().filter(|id| !stored.contains(id)) {
                out.send(id, MirrorMessage::Store(*value));
            }
        }
        if !self.has_joined() || !self.pending.is_empty() {
            out.set_timer(Resend, Duration::from_millis(30)..Duration::from_millis(60));
        }
    }

    fn store(&mut self, value: u64, out: &mut Effects<Self>) {
        if !self.values.all.contains(&value) {
            self.values.write(Record::Added(value), out);
        }
    }

    fn count_ack(&mut self, value: u64, by: NodeId, out: &mut Effects<Self>) {
        let Some((caller, stored)) = self.pending.get_mut(&value) else { return };
        stored.insert(by);
        if stored.len() >= majority(self.node_config.nodes as usize) {
            let caller = *caller;
            self.pending.remove(&value);
            out.reply(caller, value);
        }
    }
}

impl Node for Mirror {
    type Config = MirrorConfig;
    type Message = MirrorMessage;
    type Timer = Resend;
    type Request = u64;
    type Response = u64;
    type Event = Never;
    type Record = Record;
    type Durable = Values;
    type View = ();

    fn boot(id: NodeId, node_config: &MirrorConfig, values: Values, out: &mut Effects<Self>) -> Self {
        let values = Stable::recovered(values);
        let mut mirror = Mirror {
            id,
            node_config: *node_config,
            values,
            join_replies: BTreeMap::new(),
            pending: BTreeMap::new(),
        };
        mirror.send_requests(out);
        mirror
    }

    fn on_message(&mut self, from: NodeId, message: &MirrorMessage, out: &mut Effects<Self>) {
        match message {
            MirrorMessage::Store(value) => {
                self.store(*value, out);
                out.send(from, MirrorMessage::Stored(*value));
            }
            MirrorMessage::Stored(value) => self.count_ack(*value, from, out),
            MirrorMessage::Join => out.send(from, MirrorMessage::State(self.values.all.clone())),
            MirrorMessage::State(values) => {
                self.join_replies.insert(from, values.clone());
                if !self.has_joined() && self.join_replies.len() + 1 == self.node_config.nodes as usize {
                    let all = self.join_replies.values().flatten().copied().collect();
                    self.values.write(Record::Joined(all), out);
                }
            }
        }
    }

    fn on_timer(&mut self, _: Resend, out: &mut Effects<Self>) {
        self.send_requests(out);
    }

    fn on_request(&mut self, from: Caller, value: &u64, out: &mut Effects<Self>) {
        if !self.has_joined() {
            return out.redirect(from, None);
        }
        self.store(*value, out);
        self.pending.insert(*value, (from, BTreeSet::new()));
        self.count_ack(*value, self.id, out);
        self.send_requests(out);
    }

    fn view(&self) {}
}

/// Checks after each wipe that every acknowledged value is at most one copy short of a majority, because only
/// one disk is new at a time.
#[derive(Debug, Default)]
struct AckedValuesSurvive(BTreeSet<u64>);

impl Observer<Mirror> for AckedValuesSurvive {
    fn observe(&mut self, step: &Step<'_, Mirror>, nodes: Nodes<'_, Mirror>) -> Result<(), Violation> {
        match &step.what {
            StepKind::Returned { answer, .. } => {
                if let Answer::Done(value) = **answer {
                    self.0.insert(value);
                }
            }
            StepKind::Wiped => {
                let all = nodes.iter().next().map_or(0, |(_, node)| node.node_config.nodes) as usize;
                for value in &self.0 {
                    let copies = nodes.iter().filter(|(_, node)| node.values.all.contains(value)).count();
                    if copies + 1 < majority(all) {
                        return Err(Violation::new("Kept", format!("{copies} of {all} know {value}")));
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }
}

/// The values of `MirrorConfig::joins`.
const REJOINS: bool = true;
const NEVER_REJOINS: bool = false;

const FAULTS: [Fault; 4] = [Fault::Loss, Fault::Delay, Fault::Partition, Fault::Wipe];

fn config(seed: u64) -> Config {
    let mut config = Config { operations: 150, ..short_config(seed) }.with_faults(&FAULTS);
    config.process.may_wipe = true;
    config.client.think = Duration::ZERO..Duration::from_millis(300);
    config.set_knob("nemesis.wipe", "every 100ms..2s for 50ms..500ms").expect("a knob");
    config
}

/// Runs mirrors that rejoin after a wipe only if `joins` is set. `has_rejoined` tells the simulator whether a
/// node has rejoined, and it wipes no disk while another node has not.
fn run<O: Observer<Mirror>>(
    config: Config,
    joins: bool,
    has_rejoined: fn(&Mirror) -> bool,
    extra_observer: O,
) -> Outcome<Mirror> {
    let node_config = MirrorConfig { nodes: config.nodes, joins };
    let mut observer = (AckedValuesSurvive::default(), (Checker::new(node_config), extra_observer));
    Simulation::new(config, node_config, unique_values, as_dyn_observer(&mut observer))
        .expect("valid config")
        .has_rejoined(has_rejoined)
        .run()
}

#[test]
fn a_node_that_lost_its_disk_is_a_new_one_and_joins() {
    let mut wiped = 0;
    for seed in 0..5 {
        let mut recording = Recording::default();
        let outcome = run(config(seed), REJOINS, Mirror::has_joined, &mut recording);
        assert_eq!(outcome.violation, None, "seed {seed}");
        assert!(!outcome.liveness.is_stuck(), "seed {seed}: {:?}", outcome.liveness);

        let mut wiped_at = BTreeMap::<Place, Time>::new();
        for step in recording.steps() {
            match &step.what {
                StepKind::Wiped => {
                    assert!(wiped_at.insert(step.place, step.at).is_none());
                    wiped += 1;
                }
                StepKind::Booted { records, .. } => {
                    let was_away = wiped_at.remove(&step.place).map(|since| step.at - since);
                    assert!(was_away.is_none_or(|_| *records == 0));
                }
                _ => {}
            }
        }
        assert_eq!(outcome.counts.wipes, outcome.counts.crashes, "seed {seed}");
    }

    assert!(wiped > 15, "{wiped}");
}

/// If nodes do not join again, acknowledged values are lost after some wipes. The same happens if a disk is
/// wiped while another node has not joined.
#[test]
#[ignore = "slow"]
fn values_are_lost_if_nodes_do_not_join_or_are_not_waited_for() {
    let violated = |seeds: u64, joins, has_rejoined: fn(&Mirror) -> bool| {
        let property =
            |seed| run(config(seed), joins, has_rejoined, ()).violation.map(|found| found.property);
        (0..seeds).filter_map(property).filter(|property| property == "Kept").count()
    };
    assert!(violated(10, NEVER_REJOINS, Mirror::has_joined) > 4);
    assert!(violated(60, REJOINS, |_| true) > 0);
}

/// Wipes are rejected unless `may_wipe` is set, and enabling them does not change which other faults a seed
/// draws.
#[test]
fn disks_are_taken_only_where_nodes_may_join() {
    let error = Config::new(1).with_faults(&[Fault::Wipe]).check().expect_err("Raft's members are fixed");
    assert_snapshot!(error, @"wipe erases the disk of a node, and the nodes of this algorithm do not rejoin by themselves; leave it out");
    let scenario = Scenario::new("none").every(
        Duration::from_secs(1)..Duration::from_secs(2),
        [Action::new(Fault::Wipe, Duration::from_secs(1)..Duration::from_secs(2)).who(Who::Any)],
    );
    assert!(Config::new(1).with_scenario(scenario.clone()).check().is_err());

    // Enabling wipes must not change the draws of the other faults.
    for seed in 0..20 {
        let with = Config::new(seed).swarm(&Fault::WITH_WIPE).without_faults(&[Fault::Wipe]);
        assert_eq!(with, Config::new(seed).swarm(&Fault::DEFAULT));
    }

    // A scenario's rule can wipe disks too.
    let mut wipes = 0;
    for seed in 0..4 {
        let mut by_rule = config(seed).without_faults(&[Fault::Wipe]).with_scenario(scenario.clone());
        by_rule.process.may_wipe = true;
        let outcome = run(by_rule, REJOINS, Mirror::has_joined, ());
        assert_eq!(outcome.violation, None, "seed {seed}");
        wipes += outcome.counts.wipes;
    }
    assert!(wipes > 2, "{wipes}");
}

fn wipes(actions: &[untimed::Action<Mirror>]) -> usize {
    actions.iter().filter(|action| matches!(action, untimed::Action::Wipe { .. })).count()
}

/// No node is exempt from faults, or preferred as their target.
#[test]
fn runs_with_late_replies_keep_the_contract_and_lose_several_disks() {
    let node_config = MirrorConfig { nodes: 5, joins: true };
    let options = WalkOptions {
        clients: 3,
        spared: &BTreeSet::new(),
        request: &unique_values,
        is_favourite: &|_| false,
    };
    let reuse_response = None;
    let lost_disks = LostDisks { may_wipe: &|_, _| true, has_joined: Mirror::has_joined };

    let mut runs_with_several_wipes = 0;
    for seed in 0..80 {
        let mut cluster = UntimedCluster::new(5, node_config, Checker::new(node_config));
        let actions = with_late_replies(&mut cluster, seed, &options, reuse_response, Some(&lost_disks));
        assert_eq!(cluster.violation(), None, "seed {seed}");
        runs_with_several_wipes += u32::from(wipes(&actions) > 1);
    }
    assert!(runs_with_several_wipes > 5, "{runs_with_several_wipes}");
}

/// A `Walker` takes random actions, in a style that each segment of the walk sets.
#[test]
#[ignore = "slow"]
fn walks_keep_the_contract_and_lose_several_disks() {
    let node_config = MirrorConfig { nodes: 5, joins: true };
    let options = WalkOptions {
        clients: 3,
        spared: &BTreeSet::new(),
        request: &unique_values,
        is_favourite: &|_| false,
    };
    let reuse_response = None;
    let lost_disks = LostDisks { may_wipe: &|_, _| true, has_joined: Mirror::has_joined };

    let mut runs_with_several_wipes = 0;
    for seed in 0..80 {
        // The segments are drawn without coverage guidance. The arguments after the seed only select a stream
        // of random numbers.
        let segments = WalkSegment::blind_walk(&mut Draws::new(seed, Site::Swarm, 0, 0));
        let walk = |mut walker: Walker| {
            let mut cluster = UntimedCluster::new(5, node_config, Checker::new(node_config));
            let actions = walker.walk(&mut cluster, &segments, &options, reuse_response, Some(&lost_disks));
            assert_eq!(cluster.violation(), None, "seed {seed}");
            actions
        };

        let actions = walk(Walker::default());
        // Recording coverage must not change the walk, because the coverage-guided search repeats failing
        // walks.
        assert_eq!(actions, walk(Walker::recording_features()), "seed {seed}");
        runs_with_several_wipes += u32::from(wipes(&actions) > 1);
    }
    assert!(runs_with_several_wipes > 5, "{runs_with_several_wipes}");
}

/// `ActionExtractor` turns a timed run into a list of actions. Replaying that list must wipe as many disks as
/// the run did.
#[test]
fn the_list_of_actions_of_a_run_has_its_lost_disks() {
    let config = config(0);
    let mut extractor = ActionExtractor::default();
    let node_config = MirrorConfig { nodes: config.nodes, joins: true };
    let lost = run(config, REJOINS, Mirror::has_joined, &mut extractor).counts.wipes;
    let mut cluster = UntimedCluster::new(node_config.nodes, node_config, Checker::new(node_config));
    let mut actions = extractor.into_actions();
    actions.retain(|action| cluster.act(action));
    assert!(lost > 0);
    assert_eq!((wipes(&actions) as u64, cluster.violation()), (lost, None));
}
