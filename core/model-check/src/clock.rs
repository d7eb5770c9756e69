//! The model checker's clocks, for nodes that state a [bound](Node::clock_bound) on their skew.
//!
//! True time advances by one tick whenever a timer fires. The remaining [`Budget`] already counts those
//! timers, so clocks add nothing to a state.
//!
//! A tick is the bound plus 1 ms, whatever the timer's delay. A replay waits for the delay instead, and takes
//! 1 ms for each action, so it may read other times.
use std::time::Duration;

use synod_protocol::{Node, NodeId, Time};

use crate::{Budget, Scope};

/// A tick exceeds the skew bound by this much. A node that waits out the bound thus needs one timer, and one
/// that waits out twice the bound, as in Spanner's commit wait, needs two.
const TICK_MARGIN: Duration = Duration::from_millis(1);

/// Returns the node's clock reading for this remaining budget, or `None` if the node must not read its clock.
pub(crate) fn reading<N: Node>(scope: &Scope<N>, budget_left: Budget, node: NodeId) -> Option<Time> {
    let bound = N::clock_bound(&scope.config)?;
    let timers_fired = u32::from(scope.budget.timers.saturating_sub(budget_left.timers));
    let tick = bound.saturating_add(TICK_MARGIN);
    let true_time = Time::ZERO.after(tick.saturating_mul(1 + timers_fired));
    // The skew is the worst case: odd nodes are ahead by the bound, and even nodes are behind.
    Some(true_time.skewed(node, bound))
}
