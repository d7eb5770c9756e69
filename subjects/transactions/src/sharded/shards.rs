//! The state of a group that holds shards: calls of clients, and the three orders of a move.
use alloc::{sync::Arc, vec::Vec};
use core::cmp::Ordering;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Image, NodeId, Replicated, Seen, StateMachine};

use super::{
    Configuration, GroupId, MAX_SHARDS, Order, Outcome, Reply, Report, Response, ShardEvent, ShardId,
    Stamped, configuration::shard_of,
};

/// A group's copy of one shard. A shard is its data together with the latest call of each client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Holding<S: StateMachine> {
    /// The group never had the shard, or has deleted it.
    Absent,
    /// The group answers commands on the shard's keys.
    Serving(Replicated<S>),
    /// The shard is on its way to another group. This copy stays until that group has stored it.
    Frozen(Arc<Image<S>>),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
struct Slot<S: StateMachine> {
    /// The number of the last configuration that moved the shard to this group or away from it. The number
    /// outlives the shard.
    number: u64,
    holding: Holding<S>,
}

/// A slot for each shard of the store.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Shards<S: StateMachine> {
    slots: Vec<Slot<S>>,
}

impl<S: StateMachine> Shards<S> {
    /// Returns a group that serves the shards which `first` assigns to it, all of them empty.
    pub fn new(group: GroupId, first: &Configuration) -> Self {
        let slot = |owner: &GroupId| Slot {
            number: 0,
            holding: if *owner == group { Holding::Serving(Replicated::default()) } else { Holding::Absent },
        };
        Shards { slots: first.owners.iter().take(MAX_SHARDS as usize).map(slot).collect() }
    }

    /// Lists all shards of the store in ascending order, including the absent ones.
    pub fn iter(&self) -> impl Iterator<Item = (ShardId, &Holding<S>)> {
        (0..).zip(self.slots.iter().map(|slot| &slot.holding))
    }

    /// Returns whether the key's shard is [`Holding::Serving`] here.
    pub fn serves(&self, key: u64) -> bool {
        shard_of(key, self.slots.len())
            .is_some_and(|shard| matches!(self.slots[shard as usize].holding, Holding::Serving(_)))
    }

    /// Executes a call, if the group serves its shard at this place of the log.
    ///
    /// 1. The shard may have been frozen since the leader took the call, so only this check counts.
    /// 2. A call that is turned away leaves no trace, because it must succeed here if the shard arrives
    ///    later.
    /// 3. A write that took effect in another group is in the shard's table, and gets its first result.
    ///
    /// Spec: Sharded!Execute
    pub(super) fn call(&mut self, caller: Caller, key: u64, command: &S::Command) -> Outcome<S> {
        let Some(shard) = shard_of(key, self.slots.len()) else { return Outcome::default() };
        let Caller { client, number, .. } = caller;
        let Holding::Serving(data) = &mut self.slots[shard as usize].holding else {
            return Outcome::note(ShardEvent::TurnedAway { shard, client, number })
                .reply(Reply::WrongGroup(caller));
        };
        if S::is_read_only(command) {
            let output = Response::Output(data.state_machine().query(command));
            return Outcome::note(ShardEvent::Read { shard, client, number }).answer(caller, output);
        }
        let outcome = match data.seen(client, number) {
            Seen::Never => Outcome::note(ShardEvent::Executed { shard, client, number }),
            _ => Outcome::note(ShardEvent::Recognised { shard, client, number }),
        };
        match data.apply(client, number, command) {
            Some(output) => outcome.answer(caller, Response::Output(output)),
            None => outcome,
        }
    }

    /// Carries out an order, and reports how far the move has come here.
    ///
    /// An order with the slot's own number may come from a new controller, which must get a report. An order
    /// with a smaller number belongs to a change that is finished, and no controller waits for it.
    pub(super) fn obey(&mut self, controller: NodeId, order: &Stamped<Order<S>>) -> Outcome<S> {
        let &Stamped { shard, number, ref body } = order;
        let Some(slot) = self.slots.get_mut(shard as usize) else { return Outcome::default() };
        let outcome = match (body, number.cmp(&slot.number), &slot.holding) {
            (Order::Freeze, Ordering::Greater, Holding::Serving(data)) => {
                let image = Arc::new(data.image());
                slot.freeze(shard, number, image)
            }
            (Order::Install(image), Ordering::Greater, _) => slot.install(shard, number, image),
            (Order::Delete, Ordering::Equal, Holding::Frozen(_)) => slot.delete(shard),
            (_, Ordering::Equal, _) => Outcome::note(ShardEvent::ReportedAgain { shard, number }),
            _ => return Outcome::note(ShardEvent::IgnoredOldOrder { shard, number }),
        };
        let body = match &slot.holding {
            Holding::Frozen(image) => Report::Frozen(image.clone()),
            Holding::Serving(_) => Report::Installed,
            Holding::Absent => Report::Deleted,
        };
        outcome.reply(Reply::Report(controller, Stamped { shard, number, body }))
    }
}

impl<S: StateMachine> Slot<S> {
    /// Stops reads as well as writes, because the target will take writes of which this group learns nothing.
    ///
    /// Spec: Sharded!Freeze
    fn freeze(&mut self, shard: ShardId, number: u64, image: Arc<Image<S>>) -> Outcome<S> {
        *self = Slot { number, holding: Holding::Frozen(image) };
        Outcome::note(ShardEvent::Froze { shard, number })
    }

    /// Spec: Sharded!Install
    fn install(&mut self, shard: ShardId, number: u64, image: &Image<S>) -> Outcome<S> {
        *self = Slot { number, holding: Holding::Serving(Replicated::restore(image)) };
        Outcome::note(ShardEvent::Installed { shard, number })
    }

    /// Spec: Sharded!Delete
    fn delete(&mut self, shard: ShardId) -> Outcome<S> {
        self.holding = Holding::Absent;
        Outcome::note(ShardEvent::Deleted { shard, number: self.number })
    }
}
