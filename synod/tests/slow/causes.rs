//! Reports show the steps that cause a failure, and not only its end.
use std::sync::atomic::{AtomicU64, Ordering};

use synod::{
    prelude::*,
    properties::{Disagreement, differing},
};

use crate::{assert_says, test};

static DRAWN: AtomicU64 = AtomicU64::new(0);

#[data]
struct Settings {
    nodes: u32,
    /// Whether responses depend on a global counter.
    jitter: bool,
    /// Whether the handler of the timer never returns.
    hangs: bool,
}

#[data(Message)]
struct Gossip(u64);

#[data(Default)]
struct Boots(u32);

impl Durable for Boots {
    type Record = ();

    fn apply(&mut self, (): &()) {
        self.0 += 1;
    }
}

/// Replicates the highest number that any client has sent. After a restart, it wrongly ignores its peers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Replica {
    settings: Settings,
    boots: Stable<Boots>,
    highest: u64,
}

const PERIOD: Duration = Duration::from_millis(200);

impl Node for Replica {
    type Config = Settings;
    type Message = Gossip;
    type Timer = ();
    type Request = u64;
    type Response = u64;
    type Event = Never;
    type Record = ();
    type Durable = Boots;
    type View = u64;

    fn boot(_: NodeId, settings: &Settings, boots: Boots, out: &mut Effects<Self>) -> Self {
        let mut boots = Stable::recovered(boots);
        boots.write((), out);
        out.set_timer((), PERIOD..PERIOD * 2);
        Replica { settings: settings.clone(), boots, highest: 0 }
    }

    fn on_request(&mut self, from: Caller, number: &u64, out: &mut Effects<Self>) {
        self.highest = self.highest.max(*number);
        out.reply(from, if self.settings.jitter { DRAWN.fetch_add(1, Ordering::Relaxed) } else { 0 });
    }

    fn on_message(&mut self, _: NodeId, gossip: &Gossip, _: &mut Effects<Self>) {
        if self.boots.0 == 1 {
            self.highest = self.highest.max(gossip.0);
        }
    }

    fn on_timer(&mut self, (): (), out: &mut Effects<Self>) {
        if self.settings.hangs {
            loop {
                std::thread::park();
            }
        }
        for peer in (1..=self.settings.nodes).map(NodeId) {
            out.send(peer, Gossip(self.highest));
        }
        out.set_timer((), PERIOD..PERIOD * 2);
    }

    fn view(&self) -> u64 {
        self.highest
    }
}

impl Algorithm for Replica {
    type Node = Replica;
    const NAME: &'static str = "maximum";

    fn config(nodes: u32) -> Settings {
        Settings { nodes, jitter: false, hangs: false }
    }
}

impl Simulated for Replica {
    fn request(client: ClientId, nth: u64, _: &mut Draws) -> u64 {
        nth * 1_000 + u64::from(client.0)
    }

    fn disagreement() -> Option<Disagreement<Replica>> {
        Some(|nodes| differing(nodes, |replica| replica.highest))
    }
}

/// The replicas agree at the end of the checker's path, and differ only once the healed cluster gets calls.
#[test]
fn a_failure_of_convergence_shows_how_the_replicas_come_to_differ() {
    let budget = Budget { crashes: 1, ..Budget::default() };
    let report = ModelCheck::<Replica>::new(budget).can_recover().run().expect_err("a replica stays behind");
    assert_says(&report, &["n3 has 1002, and n1 has 1003", "CRASHES", "c3 asks: 1003"]);
    assert_says(
        &report,
        &["├───────────┼──────────▶●       Gossip(1003)", "the replicas differ from step 3 on"],
    );
}

#[test]
fn a_report_of_nondeterminism_uses_the_settings_of_the_run() {
    let sweep = Sweep::of::<Replica>(test("jitter")).set("node.jitter", true);
    assert_says(&sweep.run(0..1).expect_err("it differs"), &["not deterministic", "receives a request"]);
}

#[test]
fn a_report_of_a_hang_uses_the_settings_of_the_run() {
    let sweep = Sweep::of::<Replica>(test("hangs")).set("node.hangs", true).faults(&[]);
    let report = sweep.looking_every(Duration::from_millis(50)).run(0..1).expect_err("it hangs");
    // With the default settings, the last step would be one at the end of a whole run.
    insta::assert_snapshot!(report.lines().nth(2).expect("it names a step"), @"  At 0.313s, n2 receives a request from c3: 10003");
}
