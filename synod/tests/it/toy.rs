//! A register on the first node, which copies it to the others. It has planted bugs, and runs without
//! injected faults.
use std::{collections::HashMap, time::Duration};

use serde::{Deserialize, Serialize};
use synod::node::Message;
use synod::{Promise, Simulated, protocol::*};
use synod_lab::{Draws, Fault, Op, Output};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Ask {
    Get,
    Put(i64),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Message)]
pub(crate) enum Msg {
    Copy(i64),
    Copied,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Tick;

/// A planted bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Defect {
    None,
    /// The others answer reads, and get no copies.
    Stale,
    /// Copies are sent in the order of a hash map.
    Unordered,
    /// The first node asserts that no node confirms a copy.
    Asserts,
    /// A node that stores a copy sends it to itself, for ever.
    Echoes,
    /// Like `Echoes`, but the number of messages doubles each time.
    Swells,
    /// A timer that takes no time is set for ever.
    Ticks,
    /// One step asks for messages without end.
    Floods,
    /// One step does not end.
    Hangs,
    /// No request is ever answered.
    Mute,
}

const DEFECTS: [(Defect, &str); 10] = [
    (Defect::None, "toy"),
    (Defect::Stale, "toy-stale"),
    (Defect::Unordered, "toy-unordered"),
    (Defect::Asserts, "toy-asserts"),
    (Defect::Echoes, "toy-echoes"),
    (Defect::Swells, "toy-swells"),
    (Defect::Ticks, "toy-ticks"),
    (Defect::Floods, "toy-floods"),
    (Defect::Hangs, "toy-hangs"),
    (Defect::Mute, "toy-mute"),
];

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Server {
    id: NodeId,
    nodes: u32,
    defect: Defect,
    value: Option<i64>,
}

impl Server {
    fn copy(&self, value: i64, out: &mut Effects<Self>) {
        let others = (2..=self.nodes).map(NodeId);
        if self.defect == Defect::Unordered {
            let others: HashMap<NodeId, ()> = others.map(|other| (other, ())).collect();
            others.keys().for_each(|other| out.send(*other, Msg::Copy(value)));
        } else {
            others.for_each(|other| out.send(other, Msg::Copy(value)));
        }
    }
}

impl Node for Server {
    type Config = (u32, Defect);
    type Message = Msg;
    type Timer = Tick;
    type Request = Ask;
    type Response = Option<i64>;
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = ();

    fn boot(id: NodeId, (nodes, defect): &(u32, Defect), (): (), _: &mut Effects<Self>) -> Self {
        Server { id, nodes: *nodes, defect: *defect, value: None }
    }

    fn on_request(&mut self, from: Caller, ask: &Ask, out: &mut Effects<Self>) {
        let is_stale = self.defect == Defect::Stale && *ask == Ask::Get;
        if self.id != NodeId(1) && !is_stale {
            return out.redirect(from, Some(NodeId(1)));
        }
        if let Ask::Put(value) = ask {
            self.value = Some(*value);
            if self.defect != Defect::Stale {
                self.copy(*value, out);
            }
        }
        match self.defect {
            Defect::Mute => return,
            Defect::Ticks => out.set_timer(Tick, Duration::ZERO..Duration::ZERO),
            Defect::Floods => loop {
                out.send(NodeId(2), Msg::Copied);
            },
            // It waits and does not compute, so that the tests beside it have the processor.
            Defect::Hangs => loop {
                std::thread::park();
            },
            _ => {}
        }
        out.reply(from, self.value);
    }

    fn on_message(&mut self, from: NodeId, message: &Msg, out: &mut Effects<Self>) {
        match (message, self.defect) {
            (Msg::Copy(value), Defect::Echoes) => out.send(self.id, Msg::Copy(*value)),
            (Msg::Copy(value), Defect::Swells) => {
                out.send(self.id, Msg::Copy(*value));
                out.send(self.id, Msg::Copy(*value));
            }
            (Msg::Copy(value), _) => {
                self.value = Some(*value);
                out.send(from, Msg::Copied);
            }
            (Msg::Copied, defect) => assert!(defect != Defect::Asserts, "a copy is confirmed"),
        }
    }

    fn on_timer(&mut self, Tick: Tick, out: &mut Effects<Self>) {
        out.set_timer(Tick, Duration::ZERO..Duration::ZERO);
    }

    fn view(&self) {}
}

pub(crate) const NONE: u8 = 0;
pub(crate) const STALE: u8 = 1;
pub(crate) const UNORDERED: u8 = 2;
pub(crate) const ASSERTS: u8 = 3;
pub(crate) const ECHOES: u8 = 4;
pub(crate) const SWELLS: u8 = 5;
pub(crate) const TICKS: u8 = 6;
pub(crate) const FLOODS: u8 = 7;
pub(crate) const HANGS: u8 = 8;
pub(crate) const MUTE: u8 = 9;

/// The register with the defect that has this number.
pub(crate) struct Toy<const DEFECT: u8>;

impl<const DEFECT: u8> Algorithm for Toy<DEFECT> {
    type Node = Server;
    const NAME: &'static str = DEFECTS[DEFECT as usize].1;

    fn config(nodes: u32) -> (u32, Defect) {
        (nodes, DEFECTS[DEFECT as usize].0)
    }
}

impl<const DEFECT: u8> Simulated for Toy<DEFECT> {
    const FAULTS: &'static [Fault] = &[];

    fn request(client: ClientId, nth: u64, draws: &mut Draws) -> Ask {
        if draws.chance(0.5) { Ask::Get } else { Ask::Put(i64::from(client.0) * 1_000 + nth as i64) }
    }

    fn promise() -> Promise<Server> {
        Promise::<Server>::linearizable(|ask, answer| match ask {
            Ask::Put(value) => (Op::Write((*value).into()), answer.map(|_| Output::Null)),
            Ask::Get => (Op::Read, answer.map(|value| value.map(Into::into).into())),
        })
    }
}
