//! A cluster node, which is the coordinator or a worker. It only forwards inputs and effects.
use core::convert::identity;

use synod_protocol::{Caller, Effect, Effects, Node, NodeId};

use crate::{
    Config, Coordinator, Ledger, MapReduceEvent, Record, Response, Timer, View, Work, Worker,
    message::Message,
};

/// A node of a cluster that runs jobs of type `W`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum MapReduce<W: Work> {
    /// The paper's master, which assigns tasks and tracks their progress.
    Coordinator(Coordinator<W>),
    /// A node that runs map and reduce tasks.
    Worker(Worker<W>),
}

impl<W: Work> MapReduce<W> {
    /// Returns the coordinator's state, or `None` on a worker.
    pub fn coordinator(&self) -> Option<&Coordinator<W>> {
        match self {
            MapReduce::Coordinator(coordinator) => Some(coordinator),
            MapReduce::Worker(_) => None,
        }
    }

    /// Returns the worker's state, or `None` on the coordinator.
    pub fn worker(&self) -> Option<&Worker<W>> {
        match self {
            MapReduce::Worker(worker) => Some(worker),
            MapReduce::Coordinator(_) => None,
        }
    }
}

impl<W: Work> Node for MapReduce<W> {
    type Config = Config;
    type Message = Message<W>;
    type Timer = Timer;
    type Request = W;
    type Response = Response<W::Output>;
    type Event = MapReduceEvent;
    type Record = Record<W>;
    type Durable = Ledger<W>;
    type View = View;

    fn boot(id: NodeId, config: &Config, ledger: Ledger<W>, out: &mut Effects<Self>) -> Self {
        if id == config.coordinator {
            MapReduce::Coordinator(out.nest(|inner| Coordinator::boot(id, config, ledger, inner), translate))
        } else {
            MapReduce::Worker(out.nest(|inner| Worker::boot(id, config, ledger, inner), translate))
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Message<W>, out: &mut Effects<Self>) {
        match self {
            MapReduce::Coordinator(node) => {
                out.nest(|inner| node.on_message(from, message, inner), translate)
            }
            MapReduce::Worker(node) => out.nest(|inner| node.on_message(from, message, inner), translate),
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Effects<Self>) {
        match self {
            MapReduce::Coordinator(node) => out.nest(|inner| node.on_timer(timer, inner), translate),
            MapReduce::Worker(node) => out.nest(|inner| node.on_timer(timer, inner), translate),
        }
    }

    fn on_request(&mut self, from: Caller, work: &W, out: &mut Effects<Self>) {
        match self {
            MapReduce::Coordinator(node) => out.nest(|inner| node.on_request(from, work, inner), translate),
            MapReduce::Worker(node) => out.nest(|inner| node.on_request(from, work, inner), translate),
        }
    }

    fn view(&self) -> View {
        match self {
            MapReduce::Coordinator(node) => node.view(),
            MapReduce::Worker(node) => node.view(),
        }
    }
}

/// Turns an effect of the coordinator or of a worker into one of the node. Both have the same messages and
/// records.
fn translate<W: Work, N>(effect: Effect<N>, out: &mut Effects<MapReduce<W>>)
where
    N: Node<
            Message = Message<W>,
            Timer = Timer,
            Response = Response<W::Output>,
            Event = MapReduceEvent,
            Record = Record<W>,
        >,
{
    let reply = out.push_mapped(effect, identity, identity, identity, identity);
    out.push_reply(reply);
}
