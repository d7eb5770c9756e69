//! The controller, which leads the groups from the current configuration to the next one.
//!
//! A controller stores nothing. A new one begins each move at its start, and the groups report how far they
//! have come.
use alloc::{collections::BTreeMap, vec::Vec};

use synod_protocol::StateMachine;

use super::{Configuration, GroupId, Move, Order, Report, ShardEvent, ShardId, Stamped};

/// The work on one change. Its shards move side by side.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Controller<S: StateMachine> {
    number: u64,
    /// The moves that are not over, each with the order that waits for its report.
    moves: BTreeMap<ShardId, (Move, Order<S>)>,
}

/// The outputs of one step of a controller.
#[derive(Debug, Default)]
pub struct Orders<S: StateMachine> {
    /// What the caller should report to observers, in this order.
    pub events: Vec<ShardEvent>,
    /// The orders that the caller must send, each with its receiver.
    pub to_groups: Vec<(GroupId, Stamped<Order<S>>)>,
}

impl<S: StateMachine> Orders<S> {
    fn note(&mut self, event: ShardEvent) {
        self.events.push(event);
    }
}

impl<S: StateMachine> Controller<S> {
    /// Spec: Sharded!OrderFreeze
    pub fn begin(current: &Configuration, next: &Configuration, out: &mut Orders<S>) -> Self {
        let mut controller = Controller { number: next.number, moves: BTreeMap::new() };
        for it in current.moves_to(next) {
            let shard = it.shard;
            let number = next.number;
            let group = it.from;
            out.note(ShardEvent::OrderedFreeze { shard, number, group });
            controller.order(it, Order::Freeze, out);
        }
        controller
    }

    /// Returns the number of the configuration that this controller works towards.
    pub fn number(&self) -> u64 {
        self.number
    }

    /// Returns whether all shards have moved, so that the change can be finished.
    pub fn is_done(&self) -> bool {
        self.moves.is_empty()
    }

    /// Takes the next step of a move. A report of another configuration is about another move, even if the
    /// shard is the same.
    ///
    /// Spec: Sharded!OrderInstall, Sharded!OrderDelete
    pub fn on_report(&mut self, from: GroupId, report: &Stamped<Report<S>>, out: &mut Orders<S>) {
        let &Stamped { shard, number, ref body } = report;
        let Some(&(it, ref waiting)) = self.moves.get(&shard).filter(|_| number == self.number) else {
            return;
        };
        match (waiting, body) {
            (Order::Freeze, Report::Frozen(image)) if from == it.from => {
                out.note(ShardEvent::OrderedInstall { shard, number, group: it.to });
                self.order(it, Order::Install(image.clone()), out);
            }
            (Order::Install(_), Report::Installed) if from == it.to => {
                out.note(ShardEvent::OrderedDelete { shard, number, group: it.from });
                self.order(it, Order::Delete, out);
            }
            // This also answers a freeze, if an earlier controller has completed the move.
            (_, Report::Deleted) if from == it.from => _ = self.moves.remove(&shard),
            _ => {}
        }
    }

    /// Sends the orders again that have no report yet.
    pub fn repeat(&self, out: &mut Orders<S>) {
        for (it, order) in self.moves.values() {
            self.send(*it, order.clone(), out);
        }
    }

    fn order(&mut self, it: Move, order: Order<S>, out: &mut Orders<S>) {
        self.send(it, order.clone(), out);
        self.moves.insert(it.shard, (it, order));
    }

    fn send(&self, it: Move, body: Order<S>, out: &mut Orders<S>) {
        let group = if matches!(body, Order::Install(_)) { it.to } else { it.from };
        out.to_groups.push((group, Stamped { shard: it.shard, number: self.number, body }));
    }
}
