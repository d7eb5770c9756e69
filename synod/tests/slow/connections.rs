//! The model checker's links like TCP, compared with those of the simulator.
use std::{
    collections::HashSet,
    sync::{Arc, Mutex},
};

use synod::{
    prelude::*,
    protocol::Place,
    simulator::{
        Site,
        untimed::{Action, Address, UntimedCluster},
    },
};
use synod_lab::explore::{Engine, Limits, explore_with_invariants};
use synod_model_check::{self as model_check, Cluster, Content};

#[data(Message)]
enum Frame {
    Number(u32),
    Reconnected,
}

#[data(Default)]
struct Sent(u32);

impl Durable for Sent {
    type Record = ();

    fn apply(&mut self, (): &()) {
        self.0 += 1;
    }
}

/// At each timeout, a node writes a record and sends its peer two numbers, the second of them early. It
/// remembers all that it receives, so that any difference between two links shows in its state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Talker {
    peer: NodeId,
    sent: Stable<Sent>,
    heard: Vec<Frame>,
}

const PAUSE: Duration = Duration::from_millis(50);

impl Node for Talker {
    type Config = ();
    type Message = Frame;
    type Timer = ();
    type Request = ();
    type Response = ();
    type Event = Never;
    type Record = ();
    type Durable = Sent;
    type View = ();

    fn reconnected((): &()) -> Option<Frame> {
        Some(Frame::Reconnected)
    }

    fn boot(id: NodeId, (): &(), sent: Sent, out: &mut Effects<Self>) -> Self {
        out.set_timer((), PAUSE..PAUSE * 2);
        Talker { peer: NodeId(id.0 % 2 + 1), sent: Stable::recovered(sent), heard: Vec::new() }
    }

    /// The early number equals the first one of the next timeout, so equal messages are in flight together.
    fn on_timer(&mut self, (): (), out: &mut Effects<Self>) {
        self.sent.write((), out);
        out.send(self.peer, Frame::Number(self.sent.0));
        out.send_early(self.peer, Frame::Number(self.sent.0 % 2 + 1));
        out.set_timer((), PAUSE..PAUSE * 2);
    }

    fn on_message(&mut self, _: NodeId, frame: &Frame, _: &mut Effects<Self>) {
        self.heard.push(frame.clone());
    }

    fn on_request(&mut self, from: Caller, (): &(), out: &mut Effects<Self>) {
        out.reply(from, ());
    }

    fn view(&self) {}
}

impl Algorithm for Talker {
    type Node = Talker;
    const NAME: &'static str = "talker";
    const MIN_NODES: u32 = 2;

    fn config(_: u32) {}
}

impl Simulated for Talker {
    const FAULTS: &'static [Fault] = &Fault::WITH_DISCONNECT;

    fn request(_: ClientId, _: u64, _: &mut Draws) {}

    /// This is wrong: the messages that a break loses are never sent again.
    fn invariants() -> Box<dyn Invariants<Talker>> {
        invariant::<Talker>("Starts With One", |nodes| {
            for (id, node) in nodes.iter() {
                if node.heard.starts_with(&[Frame::Reconnected, Frame::Number(2)]) {
                    return Err(format!("{id} has missed the first numbers"));
                }
            }
            Ok(())
        })
    }
}

const IDS: [NodeId; 2] = [NodeId(1), NodeId(2)];

type Pair = [Option<Talker>; 2];

fn scope(budget: &str) -> Scope<Talker> {
    Scope::new("talk", "two nodes talk", 2, (), budget.parse().expect("it is a budget"))
}

fn pair(cluster: &UntimedCluster<Talker, ()>) -> Pair {
    IDS.map(|id| cluster.nodes().get(id).cloned())
}

fn replay(path: &[model_check::Action<Talker>]) -> Pair {
    let mut cluster = UntimedCluster::new(2, (), ());
    for action in path {
        let action = match action {
            model_check::Action::Deliver { packet, .. } => {
                let Content::Input(input) = &packet.content else { panic!("no client calls") };
                Action::Deliver(Address::new(packet.from, packet.to, packet.kind()).with_content(input))
            }
            &model_check::Action::Fire { node, timer } => Action::Fire { node, timer },
            &model_check::Action::Crash { node, lose, .. } => Action::Crash { node, lose: lose.into() },
            &model_check::Action::Boot { node } => Action::Boot { node },
            other => panic!("a connection has no action {other}"),
        };
        assert!(cluster.act(&action), "the simulator cannot follow {path:?}");
    }
    pair(&cluster)
}

/// Returns the nodes of every state of the model.
fn reachable(budget: &str) -> HashSet<Pair> {
    let pairs = Arc::new(Mutex::new(HashSet::new()));
    let collected = pairs.clone();
    let model = Cluster::<Talker, ()>::new(scope(budget), None).with_always("collects", move |cluster| {
        collected.lock().expect("no holder panics").insert(IDS.map(|id| cluster.node(id).cloned()));
        true
    });
    assert!(model.check(Engine::Bfs, 1, &Limits::default(), &|_| true).expect("it is checked").is_exhausted);
    pairs.lock().expect("no holder panics").clone()
}

#[test]
#[cfg(feature = "stateright")]
fn every_step_of_the_model_has_the_same_result_in_the_simulator() {
    use synod::stateright::Model;

    let model = Cluster::<Talker, ()>::new(scope("timers=2,crashes=1,drops=1,duplicates=1"), None);
    let mut visited = HashSet::new();
    let mut pending = vec![(model.init_states().remove(0), Vec::new())];
    while let Some((state, path)) = pending.pop() {
        assert_eq!(IDS.map(|id| state.node(id).cloned()), replay(&path), "after {path:?}");
        if visited.insert(state.fingerprint()) {
            for (action, after) in model.next_steps(&state) {
                pending.push((after, [&path[..], &[action]].concat()));
            }
        }
    }
    assert_eq!(visited.len(), 1_876);
}

#[test]
fn every_state_of_a_simulated_run_is_one_of_the_model() {
    let in_model = reachable("timers=2,crashes=1,drops=1");
    for seed in 0..3_000 {
        let mut draws = Draws::new(seed, Site::Workload, 0, 0);
        let mut cluster = UntimedCluster::new(2, (), ());
        let (mut timers, mut crashes, mut drops) = (2, 1, 1);
        let mut unlimited = u32::MAX;

        for _ in 0..30 {
            let node = IDS[draws.below(2) as usize];
            let in_flight = cluster.in_flight();
            let packet = draws.pick(&in_flight).map(|(_, address)| address.clone());
            let notice = Address::new(Place::Node(NodeId(3 - node.0)), Place::Node(node), "Reconnected");
            let (action, allowance) = match (draws.below(8), packet) {
                (0 | 1, _) => (Action::Fire { node, timer: () }, &mut timers),
                (2, _) => (Action::Crash { node, lose: draws.below(3) }, &mut crashes),
                (3, _) => (Action::Deliver(notice), &mut drops),
                (4, Some(packet)) => (Action::Drop(packet), &mut drops),
                (5 | 6, Some(packet)) => (Action::Deliver(packet), &mut unlimited),
                _ => (Action::Boot { node }, &mut unlimited),
            };

            if *allowance > 0 && cluster.act(&action) {
                *allowance -= 1;
                assert!(in_model.contains(&pair(&cluster)), "seed {seed}: {:?}", pair(&cluster));
            }
        }
    }
}

#[test]
fn a_counterexample_with_a_break_replays_in_the_simulator() {
    let explore = |budget| explore_with_invariants::<Talker>(scope(budget), Limits::default());
    let unbroken = explore("timers=2,duplicates=1").expect("it can be checked");
    assert!(unbroken.is_conclusive() && unbroken.found.is_none());

    for budget in ["timers=2,drops=1", "timers=2,crashes=1"] {
        let found = explore(budget).expect("it can be checked").found.expect("a connection breaks");
        assert_eq!(found.counterexample.violation.property, "Starts With One");
        assert!(found.can_be_replayed);
    }
}

#[test]
#[cfg(feature = "stateright")]
fn stateright_breaks_connections_too() {
    let verdicts = |budget| {
        let check = ModelCheck::<Talker>::of_scope(scope(budget));
        crate::state_properties::violated_in_stateright(&check, "Starts With One")
    };
    assert_eq!(verdicts("timers=2"), [false; 3]);
    assert_eq!(verdicts("timers=2,drops=1"), [true; 3]);
}

#[test]
fn an_opening_keeps_the_order_and_breaks_a_connection_that_loses_a_message() {
    let [n1, n2] = IDS;
    let heard_after = |opening, heard: Vec<Frame>| {
        let scope = Scope { opening, ..scope("") };
        let check = ModelCheck::<Talker>::of_scope(scope).always("Hears", move |cluster| {
            cluster.is_quiescent() && cluster.node(n2).is_some_and(|node| node.heard == heard)
        });
        assert_eq!(check.run(), Ok(None));
    };
    let fire = Opening::Fire(n1, ());
    let numbers = [1, 2, 2, 1].map(Frame::Number).to_vec();
    heard_after(vec![fire.clone(), fire.clone(), Opening::Settle], numbers);
    heard_after(vec![fire, Opening::Lose(n2), Opening::Settle], vec![Frame::Reconnected]);
}

/// The packets that wait for a node that is down must not be dropped one by one, because each drop would put
/// two notices in flight.
#[test]
fn recovery_is_checked_while_a_connection_waits_for_a_node_that_is_down() {
    let check = ModelCheck::<Talker>::new("timers=1,crashes=1".parse().expect("it is a budget"));
    let note = check.non_blocking().run().expect("every call is answered").expect("it has a note");
    crate::assert_says(&note, &["only a restart breaks a connection"]);
}
