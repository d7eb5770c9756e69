//! The model checker's scopes for SWIM. The checker tries every choice of a target, and lets a period end
//! before any `Ack` arrives.
use synod_gossip::swim::{Config, Request, State, SwimEvent, Timer, invariants};
use synod_model_check::{Budget, Moment, Scope, Seen, Watch};
use synod_protocol::{NodeId, Violation};

use super::{Swim, SwimNode};
use crate::explore::Explored;

impl Explored for Swim {
    type Memory = Memory;

    fn scopes() -> Vec<Scope<SwimNode>> {
        let timers = |timers| Budget { timers, ..Budget::default() };
        vec![
            scope("suspicion", "two members suspect each other, refute that or confirm it", 2, timers(4)),
            scope("gossip", "a suspicion spreads among three members", 3, timers(3)),
            Scope {
                fires: |timer| *timer != Timer::Reconnect,
                ..scope("indirect", "a third member relays a probe", 3, timers(2))
            },
            scope(
                "restart",
                "a member may crash after it has refuted a suspicion",
                2,
                Budget { crashes: 1, ..timers(2) },
            ),
            Scope {
                scripts: vec![vec![Request::Leave, Request::Join]],
                ..scope(
                    "leave",
                    "a member leaves and returns while it is probed",
                    2,
                    Budget { requests: 2, ..timers(2) },
                )
            },
        ]
    }
}

/// Returns a scope in which a suspicion lasts one period, and only the period timer fires.
fn scope(name: &'static str, about: &'static str, nodes: u32, budget: Budget) -> Scope<SwimNode> {
    let config = Config { alpha: 1, lifeguard: false, ..Config::new(nodes) };
    Scope { fires: |timer| *timer == Timer::Period, ..Scope::new(name, about, nodes, config, budget) }
}

const REFUTED: &str = "a suspect refutes";
const RETURNED: &str = "a failed member returns";
const RELAYED: &str = "an indirect ping succeeds";
const LEFT: &str = "a member learns that another has left";

/// The invariants compare a member before and after a step, so they remember nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Memory;

impl Watch<SwimNode> for Memory {
    const ALWAYS: &'static [&'static str] = invariants::ALL;
    const SOMETIMES: &'static [&'static str] = &[REFUTED, RETURNED, RELAYED, LEFT];

    fn watch(&mut self, moment: &Moment<'_, SwimNode>, seen: &mut Seen) -> Result<(), Violation> {
        for event in moment.events() {
            seen.see(match event {
                SwimEvent::Refuted { accusation } if accusation.state == State::Failed => RETURNED,
                SwimEvent::Refuted { .. } => REFUTED,
                SwimEvent::Reached { .. } => RELAYED,
                SwimEvent::Learned { status, .. } if status.state == State::Left => LEFT,
                _ => continue,
            });
        }
        let id = moment.node;
        let node = moment.after;
        for other in moment.others() {
            invariants::check_owner((id, node), other)?;
            invariants::check_owner(other, (id, node))?;
        }
        let (Some(input), Some(before)) = (moment.input, moment.before) else { return Ok(()) };
        for member in (1..=node.config().addresses).map(NodeId) {
            invariants::check_rise(id, member, before.status(member), node.status(member))?;
        }
        invariants::check_input(id, node, input)
    }
}
