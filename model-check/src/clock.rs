//! The model checker's clocks, for nodes that state a [bound](Node::clock_bound) on their skew.
//!
//! True time advances by one tick whenever a timer fires. The remaining [`Budget`] already counts those timers, so clocks add nothing to
//! a state.
use std::time::Duration;

use synod_protocol::{Node, NodeId, Time};

use crate::{Budget, Scope};

/// A tick is longer than the bound, so that a wait for twice the bound takes two timers, and a wait for half of that takes one.
const BEYOND_THE_BOUND: Duration = Duration::from_millis(1);

/// Returns the node's clock reading for this remaining budget, or `None` if the node must not read its clock.
pub(crate) fn reading<N: Node>(scope: &Scope<N>, budget_left: Budget, node: NodeId) -> Option<Time> {
    let bound = N::clock_bound(&scope.config)?;
    let ticks = 1 + u32::from(scope.budget.timers.saturating_sub(budget_left.timers));
    Some(Time::ZERO.after(bound.saturating_add(BEYOND_THE_BOUND).saturating_mul(ticks)).skewed(node, bound))
}
