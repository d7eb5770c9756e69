//! Steps forwards and backwards through a run.
//!
//! Runs are deterministic, so an earlier moment is reached by replaying from a checkpoint before it.
//! Checkpoints are taken periodically, and when there are too many, every other one is dropped.
#![allow(deprecated, reason = "the deprecated items of this module use each other")]
use synod_protocol::{Node, NodeId, Nodes, Observer};

use crate::simulation::{Simulation, Workload};
use crate::untimed::{Action, UntimedCluster};

/// A run that can be stopped after each step, copied, and continued.
#[deprecated(note = "call `Simulation::step` or `UntimedCluster::act` directly")]
pub trait Steppable: Clone {
    /// The algorithm that runs.
    type Node: Node;
    /// Makes one step. Returns `false` if the run is over.
    fn advance(&mut self) -> bool;
    /// Returns the nodes that are up after the last step.
    fn nodes(&self) -> Nodes<'_, Self::Node>;
}

impl<N: Node, W: Workload<N> + Clone, O: Observer<N> + Clone> Steppable for Simulation<N, W, O> {
    type Node = N;
    fn advance(&mut self) -> bool {
        self.step()
    }
    fn nodes(&self) -> Nodes<'_, N> {
        Simulation::nodes(self)
    }
}

/// An untimed cluster that executes a list of actions. Each action is a step.
#[derive(Clone)]
#[deprecated(note = "call `UntimedCluster::act` for each action, or use `untimed::play`")]
pub struct Replay<N: Node, O> {
    cluster: UntimedCluster<N, O>,
    actions: std::sync::Arc<[Action<N>]>,
    next: usize,
}

impl<N: Node, O: Observer<N>> Replay<N, O> {
    /// Starts before the first action.
    pub fn new(cluster: UntimedCluster<N, O>, actions: impl Into<std::sync::Arc<[Action<N>]>>) -> Self {
        Replay { cluster, actions: actions.into(), next: 0 }
    }

    /// Returns the cluster after the actions so far.
    pub fn world(&self) -> &UntimedCluster<N, O> {
        &self.cluster
    }
}

impl<N: Node, O: Observer<N> + Clone> Steppable for Replay<N, O> {
    type Node = N;
    fn advance(&mut self) -> bool {
        if self.cluster.violation().is_some() {
            return false;
        }
        let Some(action) = self.actions.get(self.next) else { return false };
        self.cluster.act(action);
        self.next += 1;
        true
    }
    fn nodes(&self) -> Nodes<'_, N> {
        self.cluster.nodes()
    }
}

/// A run in which one can go to any moment, and look at the nodes.
///
/// ```
/// # use synod_protocol::*;
/// # use synod_simulator::{Config, Simulation, TimeTravel};
/// # fn example<N: Node<Config = (), Request = ()>>() -> Result<(), synod_simulator::ConfigError> {
/// let simulation = Simulation::<N, _, _>::new(Config::new(7), (), |_, _, _: &mut _| (), ())?;
/// let mut travel = TimeTravel::new(simulation);
/// travel.go_to(1_000);
/// println!("{:#?}", travel.node(NodeId(2))); // as it was after 1,000 steps
/// travel.back(1);
/// println!("{:#?}", travel.node(NodeId(2))); // and one before
/// # Ok(()) }
/// ```
#[derive(Clone)]
#[deprecated(
    note = "clone a `Simulation` to keep a moment and `step` the clone, or run `synod replay --until`"
)]
pub struct TimeTravel<M> {
    /// Copies after 0, `interval`, 2 · `interval`, … steps.
    checkpoints: Vec<M>,
    interval: u64,
    present: M,
    position: u64,
}

/// At first, a checkpoint is taken after this many steps.
const FIRST_INTERVAL: u64 = 64;
const MAX_CHECKPOINTS: usize = 64;

impl<M: Steppable> TimeTravel<M> {
    /// Starts at position 0, which is the present state of the run.
    pub fn new(machine: M) -> Self {
        TimeTravel {
            checkpoints: vec![machine.clone()],
            interval: FIRST_INTERVAL,
            present: machine,
            position: 0,
        }
    }

    /// Returns how many steps were made.
    pub fn position(&self) -> u64 {
        self.position
    }

    /// Returns the run at the present position.
    pub fn machine(&self) -> &M {
        &self.present
    }

    /// Returns the nodes that are up at the present position.
    pub fn nodes(&self) -> Nodes<'_, M::Node> {
        self.present.nodes()
    }

    /// Returns a node, or `None` if it is down or does not exist.
    pub fn node(&self, id: NodeId) -> Option<&M::Node> {
        self.nodes().get(id)
    }

    /// Makes one step. Returns `false` if the run is over.
    pub fn forward(&mut self) -> bool {
        if !self.present.advance() {
            return false;
        }
        self.position += 1;

        if self.position == self.checkpoints.len() as u64 * self.interval {
            self.checkpoints.push(self.present.clone());
            if self.checkpoints.len() > MAX_CHECKPOINTS {
                // Keep the checkpoints 0, 2, 4, …, which are those at multiples of the doubled interval.
                let mut position = 0;
                self.checkpoints.retain(|_| {
                    position += 1;
                    position % 2 == 1
                });
                self.interval *= 2;
            }
        }
        true
    }

    /// Goes this many steps back, or to the beginning.
    pub fn back(&mut self, steps: u64) {
        self.go_to(self.position.saturating_sub(steps));
    }

    /// Goes to the moment after this many steps, or to the end of the run. Returns the position there.
    pub fn go_to(&mut self, position: u64) -> u64 {
        if position < self.position {
            let checkpoint = (position / self.interval).min(self.checkpoints.len() as u64 - 1);
            self.present = self.checkpoints[checkpoint as usize].clone();
            self.position = checkpoint * self.interval;
        }
        while self.position < position && self.forward() {}
        self.position
    }

    /// Goes forwards or backwards to the first moment of the run at which this holds. The condition must be
    /// monotonic: once true, it stays true. Returns `false` if it never holds, and then the run is at its
    /// end.
    pub fn go_to_first(&mut self, mut holds: impl FnMut(&M) -> bool) -> bool {
        if holds(&self.present) {
            let later = self.checkpoints.partition_point(|checkpoint| !holds(checkpoint)) as u64;
            self.go_to(later.saturating_sub(1) * self.interval);
        }
        self.forward_until(holds)
    }

    /// Goes forwards to the next moment at which this holds. Returns `false` if the run ends before.
    pub fn forward_until(&mut self, mut holds: impl FnMut(&M) -> bool) -> bool {
        while !holds(&self.present) {
            if !self.forward() {
                return false;
            }
        }
        true
    }
}
