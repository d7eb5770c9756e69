//! Checks one algorithm with one checker, and prints the number of states. `scripts/bench-model-check` runs
//! and measures this program.
//!
//! Both checkers call the same [`Handlers`] on a network that reorders and does not duplicate, and search
//! breadth first. stateright runs its `ActorModel`, as its own examples do.
use std::{borrow::Cow, fmt::Debug, hash::Hash, marker::PhantomData};

use serde::{Deserialize, Serialize};
use stateright::{
    Checker, Expectation, Model,
    actor::{Actor, ActorModel, Id, Network, Out},
};
use synod_model_check::{Budget, Cluster, Engine, Limits, Scope};
use synod_protocol::{Caller, Data, Effects, Message, Never, Node, NodeId, Nodes, Value};

mod mutex;
mod paxos;

const USAGE: &str = "usage: synod-bench-model-check synod|stateright paxos|mutex NODES RIVALS THREADS";

/// The nodes 1 to `rivals` compete, and all `nodes` answer them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Size {
    nodes: u32,
    rivals: u32,
}

type Sender<'a, M> = &'a mut dyn FnMut(u32, M);

trait Handlers: Value + Debug + Hash {
    type Message: Data + Ord;

    fn start(me: u32, size: Size, send: Sender<'_, Self::Message>) -> Self;
    /// Returns whether the message would change nothing, which a stateright actor must know beforehand.
    fn ignores(&self, message: &Self::Message) -> bool;
    fn handle(&mut self, from: u32, message: &Self::Message, send: Sender<'_, Self::Message>);
    fn is_safe<'a>(nodes: impl Iterator<Item = &'a Self>) -> bool;
}

fn main() {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [checker, algorithm, numbers @ ..] = &words[..] else { panic!("{USAGE}") };
    let numbers: Vec<u32> = numbers.iter().map(|word| word.parse().expect(USAGE)).collect();
    let [nodes, rivals, threads] = numbers[..] else { panic!("{USAGE}") };

    let check = match (checker.as_str(), algorithm.as_str()) {
        ("synod", "paxos") => with_synod::<paxos::Paxos>,
        ("synod", "mutex") => with_synod::<mutex::Mutex>,
        ("stateright", "paxos") => with_stateright::<paxos::Paxos>,
        ("stateright", "mutex") => with_stateright::<mutex::Mutex>,
        _ => panic!("{USAGE}"),
    };
    println!("{}", check(Size { nodes, rivals }, threads as usize));
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct AsNode<H>(H);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct AsMessage<M>(M);

impl<M: Data> Message for AsMessage<M> {
    fn kind(&self) -> &'static str {
        "Message"
    }
}

impl<H: Handlers> Node for AsNode<H> {
    type Config = Size;
    type Message = AsMessage<H::Message>;
    type Timer = Never;
    type Request = Never;
    type Response = Never;
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = ();

    fn boot(id: NodeId, size: &Size, (): (), out: &mut Effects<Self>) -> Self {
        AsNode(H::start(id.0, *size, &mut |to, message| out.send(NodeId(to), AsMessage(message))))
    }

    fn on_message(&mut self, from: NodeId, AsMessage(message): &Self::Message, out: &mut Effects<Self>) {
        if !self.0.ignores(message) {
            self.0.handle(from.0, message, &mut |to, message| out.send(NodeId(to), AsMessage(message)));
        }
    }

    fn on_timer(&mut self, _: Never, _: &mut Effects<Self>) {}

    fn on_request(&mut self, _: Caller, _: &Never, _: &mut Effects<Self>) {}

    fn view(&self) {}
}

fn with_synod<H: Handlers>(size: Size, threads: usize) -> u64 {
    let safety = |nodes: Nodes<'_, AsNode<H>>| {
        if H::is_safe(nodes.iter().map(|(_, node)| &node.0)) {
            Ok(())
        } else {
            Err("it is unsafe".to_owned())
        }
    };
    let scope = Scope::<AsNode<H>>::new("bench", "", size.nodes, size, Budget::default());
    let cluster = Cluster::<_, ()>::new(scope, None).with_invariants(vec![("Safety", safety)]);
    let checked =
        cluster.check(Engine::Bfs, threads, &Limits::default(), &|_| true).expect("it has no clock");
    assert!(checked.is_exhausted, "the algorithm is safe");
    checked.counts.unique
}

struct AsActor<H>(Size, PhantomData<H>);

fn send_to<H: Handlers>(out: &mut Out<AsActor<H>>) -> impl FnMut(u32, H::Message) {
    |to, message| out.send(Id::from(to as usize - 1), message)
}

impl<H: Handlers> Actor for AsActor<H> {
    type Msg = H::Message;
    type State = H;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> H {
        H::start(usize::from(id) as u32 + 1, self.0, &mut send_to(out))
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, H>, from: Id, message: H::Message, out: &mut Out<Self>) {
        if !state.ignores(&message) {
            state.to_mut().handle(usize::from(from) as u32 + 1, &message, &mut send_to(out));
        }
    }
}

fn with_stateright<H: Handlers>(size: Size, threads: usize) -> u64 {
    let model = ActorModel::new((), ())
        .actors((0..size.nodes).map(|_| AsActor::<H>(size, PhantomData)))
        .init_network(Network::new_unordered_nonduplicating([]))
        .property(Expectation::Always, "Safety", |_, state| {
            H::is_safe(state.actor_states.iter().map(|node| &**node))
        });
    let checker = model.checker().threads(threads).spawn_bfs().join();
    checker.assert_properties();
    checker.unique_state_count() as u64
}
