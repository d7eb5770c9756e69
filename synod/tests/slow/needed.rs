//! Sweeps and their shrinker heal as many nodes as `Simulated::needed` asks for.
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use synod::prelude::*;

/// The bug: a lease runs out after half a second, and is never renewed.
static HAS_BUG: AtomicBool = AtomicBool::new(false);

#[data(Message)]
enum Msg {
    Ping(Caller),
    Pong(Caller),
}

/// Answers a call once `acks` nodes have confirmed it. The client's retries repeat lost messages.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Server {
    config: Config,
    heard: BTreeMap<(ClientId, u64), BTreeSet<NodeId>>,
}

#[data(Copy)]
struct Config {
    nodes: u32,
    acks: u32,
}

impl Node for Server {
    type Config = Config;
    type Message = Msg;
    type Timer = Never;
    type Request = ();
    type Response = ();
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = ();

    fn boot(_: NodeId, config: &Config, _: (), _: &mut Effects<Self>) -> Self {
        Server { config: *config, heard: BTreeMap::new() }
    }

    fn on_request(&mut self, from: Caller, _: &(), out: &mut Effects<Self>) {
        if HAS_BUG.load(Relaxed) && out.now() > synod::protocol::Time(500_000_000) {
            return;
        }
        (1..=self.config.nodes).for_each(|to| out.send(NodeId(to), Msg::Ping(from)));
    }

    fn on_message(&mut self, from: NodeId, message: &Msg, out: &mut Effects<Self>) {
        match *message {
            Msg::Ping(caller) => out.send(from, Msg::Pong(caller)),
            Msg::Pong(caller) => {
                let heard = self.heard.entry((caller.client, caller.number)).or_default();
                heard.insert(from);
                if heard.len() as u32 >= self.config.acks {
                    out.reply(caller, ());
                }
            }
        }
    }

    fn on_timer(&mut self, _: Never, _: &mut Effects<Self>) {}

    fn view(&self) {}
}

struct Acks;

impl Algorithm for Acks {
    type Node = Server;
    const NAME: &'static str = "acks";
    const MIN_NODES: u32 = 3;
    fn config(nodes: u32) -> Config {
        Config { nodes, acks: nodes }
    }
}

impl Simulated for Acks {
    const TRUSTS_TIMERS: bool = true;
    fn request(_: ClientId, _: u64, _: &mut Draws) {}

    fn tolerance(nodes: u32) -> Tolerance {
        Tolerance { needed: Some(nodes / 2 + 1), ..Tolerance::default() }
    }

    fn needed(config: &Config) -> Option<u32> {
        Some(config.acks)
    }
}

#[test]
fn correct_code_passes_before_and_after_a_shrunk_failure_is_saved() {
    let sweep = Sweep::of::<Acks>(crate::test("needed")).nodes(5).clients(1).operations(50);
    sweep.run(0..5).expect("the larger of the two numbers counts");

    HAS_BUG.store(true, Relaxed);
    sweep.run(0..5).expect_err("the bug is found");

    HAS_BUG.store(false, Relaxed);
    sweep.run(0..5).unwrap_or_else(|report| panic!("{report}"));
}
