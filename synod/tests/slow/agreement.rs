//! Tests convergence with a set whose nodes send each element either once, or until all have it.
//!
//! After the faults, the simulator heals all nodes, and `disagreement` must then find no difference.
use std::{collections::BTreeSet, sync::atomic::AtomicBool, time::Duration};

use serde::{Deserialize, Serialize};
use synod::node::Message;
use synod::{Simulated, check_replay, protocol::*, simulator::CONVERGENCE};
use synod_lab::{
    Counterexample, Disagreement, Draws, Subject, Tolerance,
    counterexample::search::{Found, investigate},
    differing,
    draw::draw,
    sweep::{self, Options, plan::Seeds},
};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Elements(BTreeSet<u64>);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Added(u64);

impl Durable for Elements {
    type Record = Added;

    fn apply(&mut self, added: &Added) {
        self.0.insert(added.0);
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
struct Merge(BTreeSet<u64>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Repair;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Settings {
    nodes: u32,
    /// Nodes go on to send each other everything that they have.
    repairs: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Replica {
    id: NodeId,
    settings: Settings,
    elements: Stable<Elements>,
}

impl Replica {
    fn add(&mut self, elements: &BTreeSet<u64>, out: &mut Effects<Self>) {
        for element in elements {
            if !self.elements.0.contains(element) {
                self.elements.write(Added(*element), out);
            }
        }
    }

    fn broadcast(&self, elements: &BTreeSet<u64>, out: &mut Effects<Self>) {
        for other in (1..=self.settings.nodes).map(NodeId).filter(|other| *other != self.id) {
            out.send(other, Merge(elements.clone()));
        }
    }

    fn repair_later(&self, out: &mut Effects<Self>) {
        if self.settings.repairs {
            out.set_timer(Repair, Duration::from_millis(500)..Duration::from_secs(1));
        }
    }
}

impl Node for Replica {
    type Config = Settings;
    type Message = Merge;
    type Timer = Repair;
    type Request = u64;
    type Response = ();
    type Event = Never;
    type Record = Added;
    type Durable = Elements;
    type View = usize;

    fn boot(id: NodeId, settings: &Settings, elements: Elements, out: &mut Effects<Self>) -> Self {
        let replica = Replica { id, settings: settings.clone(), elements: Stable::recovered(elements) };
        replica.repair_later(out);
        replica
    }

    fn on_request(&mut self, from: Caller, element: &u64, out: &mut Effects<Self>) {
        let new = BTreeSet::from([*element]);
        self.add(&new, out);
        self.broadcast(&new, out);
        out.reply(from, ());
    }

    fn on_message(&mut self, _: NodeId, Merge(elements): &Merge, out: &mut Effects<Self>) {
        self.add(elements, out);
    }

    fn on_timer(&mut self, Repair: Repair, out: &mut Effects<Self>) {
        self.broadcast(&self.elements.0, out);
        self.repair_later(out);
    }

    fn view(&self) -> usize {
        self.elements.0.len()
    }
}

struct Replicas<const VARIANT: u8>;

const REPAIR: u8 = 0;
const FORGET: u8 = 1;
/// The replicas usually repair themselves. Some seeds draw other settings.
const SOME_FORGET: u8 = 2;

impl<const VARIANT: u8> Algorithm for Replicas<VARIANT> {
    type Node = Replica;
    const NAME: &'static str = ["repaired-set", "forgetful-set", "set-with-settings"][VARIANT as usize];

    fn config(nodes: u32) -> Settings {
        Settings { nodes, repairs: VARIANT != FORGET }
    }
}

impl<const VARIANT: u8> Simulated for Replicas<VARIANT> {
    fn request(client: ClientId, nth: u64, _: &mut Draws) -> u64 {
        u64::from(client.0) * 1_000_000 + nth
    }

    fn disagreement() -> Option<Disagreement<Replica>> {
        Some(|nodes| differing(nodes, |replica| &replica.elements.0))
    }

    /// Any replica serves alone.
    fn tolerance(_: u32) -> Tolerance {
        Tolerance { needed: Some(1), ..Tolerance::default() }
    }

    fn random_config(nodes: u32, draws: &mut Draws) -> Settings {
        if VARIANT == SOME_FORGET {
            Settings { nodes, repairs: draws.chance(0.5) }
        } else {
            Self::config(nodes)
        }
    }
}

#[test]
fn replicas_that_repair_themselves_are_equal_after_the_heal() {
    synod::sweep::<Replicas<REPAIR>>(0..60);
}

/// The violation is found, shrunk, written down and played again like any other.
#[test]
fn a_lost_message_that_nobody_repeats_is_found() {
    finds_a_lost_message::<Replicas<FORGET>>();
}

/// A counterexample has the settings that its seed drew, without which nothing would fail.
#[test]
fn a_counterexample_keeps_the_settings_of_its_nodes() {
    finds_a_lost_message::<Replicas<SOME_FORGET>>();
}

/// Sweeps this many seeds, and shrinks the first that fails.
pub(crate) fn first_failure(subject: &Subject, seeds: u64) -> Found {
    let options = Options::new(subject, Seeds { from: 0, to: seeds });
    let swept = sweep::sweep(subject, &options, &AtomicBool::new(false), &mut ());
    let seed = swept.tally.violated.first().expect("some seed fails").seed;
    let config = draw(subject, seed, &options.faults, &options.overrides);
    investigate(subject, &config, &(subject.random_node_settings)(&config)).expect("it fails again")
}

fn finds_a_lost_message<A: Simulated<Node = Replica>>() {
    let subject = Subject::of::<A>();
    let found = first_failure(&subject, 60);
    let Counterexample { violation, .. } = &found.counterexample;
    assert_eq!(violation.property, CONVERGENCE);
    assert!(violation.message().contains(" after all were healed, n"), "{violation}");
    assert_eq!(found.counterexample.node["repairs"], false);
    assert!(found.counterexample.len() <= 5, "{:#?}", found.counterexample.headline(found.before));

    let again = check_replay::<A>(&found.counterexample.text(&subject)).expect_err("it fails for ever");
    assert_eq!(again.to_string(), violation.to_string());
}
