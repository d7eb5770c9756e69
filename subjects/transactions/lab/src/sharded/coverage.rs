//! The coverage goals, the predicates for scenarios, and the columns of `synod measure`.
//!
//! The column `pause_ms` lasts from a shard's freeze to its install. Meanwhile the data crosses three links:
//! to the controller, to the target's leader, and to its followers. On slow links the pause therefore grows
//! with `keys_per_move`, as this command shows:
//!
//! ```text
//! synod measure sharded --nodes 9 --over load.keys=1,100,300,1000 --seeds 2 --faults none --ops 1500 \
//!     --sim-time 10s --set network.bandwidth=100000 --set node.shards=1 --set load.skew=uniform \
//!     --set load.reads=0 --set load.changes=3
//! ```
use std::collections::BTreeMap;

use synod_protocol::{ClientId, Effect, NodeId, Nodes, Observer, Place, Step, Time, Violation};
use synod_simulator::{Predicates, Sometimes, Tally};
use synod_transactions::sharded::{GroupId, Holding, Machine, ShardEvent, ShardId};

use super::{Event, ShardedNode};
use crate::meter::{Meter, Readings};

/// Lists a step's events with their groups. An applied entry counts only at the leader that appended it.
fn original_events<'a>(step: &'a Step<'_, ShardedNode>) -> impl Iterator<Item = (GroupId, &'a ShardEvent)> {
    step.what.effects().iter().filter_map(|effect| match effect {
        Effect::Event(Event::Applied { group, is_own: true, event, .. }) => Some((*group, event)),
        Effect::Event(Event::Controller(event)) => Some((GroupId::CONTROLLERS, event)),
        _ => None,
    })
}

#[derive(Debug, Default)]
pub(super) struct CoverageGoals {
    /// The group that executed the latest write of each client to each shard.
    executed: BTreeMap<(ClientId, ShardId), GroupId>,
    /// The latest change for which a shard was frozen.
    frozen_for: u64,
    /// The shards that each group has given away, as a bit set.
    given: BTreeMap<GroupId, u64>,
}

impl Sometimes<ShardedNode> for CoverageGoals {
    fn names(&self) -> &'static [&'static str] {
        &[
            "call_met_a_shard_that_froze_after_the_leader_took_it",
            "change_was_taken_over_by_a_new_controller",
            "order_came_again",
            "retry_was_recognised_in_another_group",
            "shard_came_back_to_a_group",
        ]
    }

    fn watch(&mut self, step: &Step<'_, ShardedNode>, _: Nodes<'_, ShardedNode>, tally: &mut Tally) {
        for (group, event) in original_events(step) {
            match *event {
                ShardEvent::Executed { shard, client, .. } => {
                    _ = self.executed.insert((client, shard), group)
                }
                ShardEvent::Recognised { shard, client, .. }
                    if self.executed.get(&(client, shard)).is_some_and(|first| *first != group) =>
                {
                    tally.reach("retry_was_recognised_in_another_group");
                }
                ShardEvent::Froze { shard, number } => {
                    self.frozen_for = number;
                    *self.given.entry(group).or_default() |= 1 << shard;
                }
                ShardEvent::Installed { shard, .. }
                    if self.given.get(&group).is_some_and(|it| it >> shard & 1 == 1) =>
                {
                    tally.reach("shard_came_back_to_a_group");
                }
                // A controller reports all its freeze orders when it begins, before any is carried out. One
                // that is reported after a shard has frozen for the same change therefore comes from a new
                // controller.
                ShardEvent::OrderedFreeze { number, .. } if number == self.frozen_for => {
                    tally.reach("change_was_taken_over_by_a_new_controller");
                }
                ShardEvent::ReportedAgain { .. } => tally.reach("order_came_again"),
                // A leader logs a call only while its group serves the shard. So if the call is turned away
                // when it is applied, the shard has frozen in between.
                ShardEvent::TurnedAway { .. } => {
                    tally.reach("call_met_a_shard_that_froze_after_the_leader_took_it")
                }
                _ => {}
            }
        }
    }
}

/// Returns the conditions that a scenario can wait for. Each finds a node: a leader with a frozen shard, or
/// the controller that works on a change (`control`) while a shard is frozen.
pub(super) fn predicates() -> Predicates<ShardedNode> {
    fn frozen(nodes: Nodes<'_, ShardedNode>) -> Option<NodeId> {
        let has_frozen_shard = |node: &ShardedNode| {
            let (_, frozen_shards) = node.holdings();
            frozen_shards != 0
        };
        nodes.iter().find(|(_, node)| node.raft().is_leader() && has_frozen_shard(node)).map(|(id, _)| id)
    }
    Predicates::default().with("shard_is_frozen", frozen).with("controller_is_midway", |nodes| {
        frozen(nodes).and(nodes.iter().find(|(_, node)| node.control.is_some())).map(|(id, _)| id)
    })
}

/// Measures how long a moving shard is unavailable, and how many keys it has.
#[derive(Debug, Default)]
pub(super) struct Pauses {
    /// For each frozen shard, the number of its change and when it froze.
    frozen: BTreeMap<ShardId, (u64, Time)>,
    /// For each finished move, the time from freeze to install, and the number of keys.
    moves: Vec<(std::time::Duration, usize)>,
}

impl Observer<ShardedNode> for Pauses {
    fn observe(
        &mut self,
        step: &Step<'_, ShardedNode>,
        nodes: Nodes<'_, ShardedNode>,
    ) -> Result<(), Violation> {
        let Place::Node(id) = step.place else { return Ok(()) };
        for (_, event) in original_events(step) {
            match (event, nodes.get(id).map(ShardedNode::machine)) {
                (&ShardEvent::Froze { shard, number }, _) => _ = self.frozen.insert(shard, (number, step.at)),
                (&ShardEvent::Installed { shard, number }, Some(Machine::Shards(shards))) => {
                    let since = self.frozen.remove(&shard).filter(|(of, _)| *of == number);
                    if let (Some((_, since)), Some((_, Holding::Serving(data)))) =
                        (since, shards.iter().nth(shard as usize))
                    {
                        self.moves.push((step.at - since, data.state_machine().0.len()));
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }
}

impl Meter<ShardedNode> for Pauses {
    fn report(&mut self, _: Time, readings: &mut Readings) {
        readings.sample("moves", self.moves.len() as f64);
        for &(pause, keys) in &self.moves {
            readings.sample("keys_per_move", keys as f64);
            readings.time("pause_ms", pause);
        }
    }
}
