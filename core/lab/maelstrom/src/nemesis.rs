//! Fault injection: the classes of faults, and single faults. Nodes are named by their index, from 0.
//!
//! In a `plan.json`, faults have these forms:
//!
//! | fault | argument |
//! |---|---|
//! | `{"cut": [0]}`, `{"kill": [0, 2]}`, `{"pause": [1]}` | the nodes that are cut off, killed or paused |
//! | `{"one_way": [1]}` | the nodes that the others do not hear |
//! | `{"ring": [2, 0, 3, 1]}` | an order of the nodes, in which each sees a different majority |
//! | `{"loss": 20}`, `{"duplicate": 20}` | a percentage of the messages between nodes |
//! | `{"delay": 300}` | the longest delay in milliseconds |
//! | `{"clock": [1, 2500]}` | a node, and the milliseconds by which its clocks jump forward |
use clap::ValueEnum;
use serde::{Deserialize, Serialize};
use synod_protocol::{
    NodeId,
    fault::{FaultKind, InjectedFault, Partition},
};

use crate::Random;

/// A class of faults. Maelstrom has the first three. No fault cuts off a client or a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Nemesis {
    /// Cut off one node, a third or a half, or leave each node a different majority
    Partition,
    /// Kill nodes, and start them again
    #[value(alias = "crash")]
    Kill,
    /// Stop nodes for a while
    Pause,
    /// Cut links in one direction
    OneWay,
    /// Lose messages between nodes
    Loss,
    /// Deliver messages between nodes twice
    #[value(alias = "duplication")]
    Duplicate,
    /// Delay messages between nodes, which reorders them
    #[value(alias = "reorder")]
    Delay,
    /// Make a node's clocks jump forward (not in real time)
    Clock,
}

/// One fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fault {
    /// These nodes and the others cannot reach each other.
    Cut(Vec<usize>),
    /// The others do not hear these nodes.
    OneWay(Vec<usize>),
    /// All nodes stand in a ring in this order, and each reaches only the nearest ones that give it a
    /// majority.
    Ring(Vec<usize>),
    /// These nodes are down.
    Kill(Vec<usize>),
    /// These nodes do not run.
    Pause(Vec<usize>),
    /// This percentage of messages is lost.
    Loss(usize),
    /// This percentage of messages arrives twice.
    Duplicate(usize),
    /// Each message is up to this many milliseconds late.
    Delay(usize),
    /// The clocks of a node jump forward by this many milliseconds.
    Clock(usize, usize),
}

impl Nemesis {
    pub(crate) fn draw(self, nodes: usize, random: &mut Random) -> Fault {
        let order = random.shuffled(nodes);
        let first = |count: usize| (0..nodes).filter(|node| order[..count.max(1)].contains(node)).collect();
        match self {
            Nemesis::Partition => match random.below(4) {
                0 => Fault::Cut(first(1)),
                1 => Fault::Cut(first(nodes / 3)),
                2 if nodes > 3 => Fault::Ring(order),
                _ => Fault::Cut(first(nodes / 2)),
            },
            Nemesis::Kill => Fault::Kill(first(random.below(nodes + 1))),
            Nemesis::Pause => Fault::Pause(first(random.below(nodes + 1))),
            Nemesis::OneWay => Fault::OneWay(first(random.below(nodes))),
            Nemesis::Loss => Fault::Loss(5 + random.below(30)),
            Nemesis::Duplicate => Fault::Duplicate(5 + random.below(30)),
            Nemesis::Delay => Fault::Delay(20 + random.below(500)),
            Nemesis::Clock => Fault::Clock(order[0], 100 + random.below(5000)),
        }
    }
}

impl Fault {
    /// Says whether the fault stops messages from one node to another.
    pub(crate) fn cuts(&self, from: usize, to: usize) -> bool {
        match self {
            Fault::Cut(side) => side.contains(&from) != side.contains(&to),
            Fault::OneWay(side) => side.contains(&from) && !side.contains(&to),
            Fault::Ring(ring) => {
                let index = |node| ring.iter().position(|it| *it == node).unwrap_or(0);
                let apart = index(from).abs_diff(index(to));
                apart.min(ring.len() - apart) > (ring.len() / 2).div_ceil(2)
            }
            _ => false,
        }
    }

    pub(crate) fn nodes(&self) -> &[usize] {
        match self {
            Fault::Cut(nodes)
            | Fault::OneWay(nodes)
            | Fault::Ring(nodes)
            | Fault::Kill(nodes)
            | Fault::Pause(nodes) => nodes,
            Fault::Clock(node, _) => std::slice::from_ref(node),
            Fault::Loss(_) | Fault::Duplicate(_) | Fault::Delay(_) => &[],
        }
    }

    /// Returns the fault as traces store it, for a cluster of this size. There, node ids count from 1.
    pub(crate) fn injected(&self, size: usize) -> InjectedFault {
        let victims: Vec<NodeId> = self.nodes().iter().map(|index| NodeId(*index as u32 + 1)).collect();
        let others = (1..=size as u32).map(NodeId).filter(|id| !victims.contains(id)).collect();
        let of_kind = |kind| InjectedFault::new(kind, &victims);
        match self {
            Fault::Cut(_) => Partition::TwoWay { sides: [victims, others], bridge: None }.into(),
            Fault::OneWay(_) => Partition::OneWay { from: victims, to: others }.into(),
            Fault::Ring(_) => Partition::Ring(victims).into(),
            Fault::Kill(_) => of_kind(FaultKind::Crash),
            Fault::Pause(_) => of_kind(FaultKind::Pause),
            Fault::Loss(_) => of_kind(FaultKind::Loss),
            Fault::Duplicate(_) => of_kind(FaultKind::Duplication),
            Fault::Delay(max) => of_kind(FaultKind::Delay).with_amount_ms(*max as u64),
            Fault::Clock(_, jump) => of_kind(FaultKind::ClockJump).with_amount_ms(*jump as u64),
        }
    }

    /// Describes the fault, with Maelstrom's names for the nodes.
    pub(crate) fn describe(&self, names: &[String]) -> String {
        let named: Vec<&str> = self.nodes().iter().map(|node| &*names[*node]).collect();
        let others: Vec<&str> = names.iter().map(String::as_str).filter(|it| !named.contains(it)).collect();
        let named = named.join(" ");
        let others = others.join(" ");
        match self {
            Fault::Cut(_) => format!("cut {named} | {others}"),
            Fault::OneWay(_) => format!("one-way cut {named} -> {others}"),
            Fault::Ring(_) => format!("ring of majorities {named}"),
            Fault::Kill(_) => format!("kill {named}"),
            Fault::Pause(_) => format!("pause {named}"),
            Fault::Loss(percent) => format!("lose {percent} % of messages"),
            Fault::Duplicate(percent) => format!("duplicate {percent} % of messages"),
            Fault::Delay(max) => format!("delay messages by up to {max} ms"),
            Fault::Clock(_, jump) => format!("the clock of {named} jumps by {jump} ms"),
        }
    }
}
