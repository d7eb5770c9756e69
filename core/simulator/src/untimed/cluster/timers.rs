//! The armed timers of an untimed cluster, and the order in which they may fire.
//!
//! A node sets a timer with a range of delays, such as 150 to 300 ms. An untimed cluster fires a timer when
//! an action says so, and never by itself. The deadlines here let the code that generates actions pick the
//! timer that would expire next.
use std::fmt::Debug;

use synod_protocol::{Node, NodeId, Observer, Time};

use super::{UntimedCluster, node_index};

#[derive(Clone, Copy)]
pub(super) struct ArmedTimer {
    /// The start of the timer's range. A list of actions fires it then.
    pub(super) earliest: Time,
    /// A moment that is drawn from the range, for the fault-free end of a run: an algorithm may rely on this
    /// jitter.
    pub(super) jittered: Time,
}

/// Says where in its range a timer counts as due.
#[derive(Clone, Copy)]
pub(in crate::untimed) enum Due {
    Earliest,
    /// The moment is drawn, which an algorithm may need to break ties.
    WithJitter,
}

impl<N: Node, O: Observer<N>> UntimedCluster<N, O> {
    /// Returns this timer if it is armed, or else the latest one with the [same name](have_same_name).
    pub(in crate::untimed) fn find_armed_timer(&self, node: NodeId, timer: &N::Timer) -> Option<N::Timer> {
        let armed = &self.hosts[node_index(node)].timers;
        if armed.get(timer).is_some() {
            return Some(*timer);
        }
        armed.iter().rev().map(|(other, _)| *other).find(|other| have_same_name(other, timer))
    }

    /// Returns the timers that this node has armed, in the order in which they may fire.
    pub(in crate::untimed) fn armed_timers(&self, node: NodeId) -> Vec<N::Timer> {
        let timers = self.hosts[node_index(node)].timers.as_slice();
        let order = sorted_indices(timers.iter().map(|(_, armed)| armed.earliest).collect());
        order.into_iter().map(|index| timers[index].0).collect()
    }

    /// Returns the timer that is due first among the included nodes, with its deadline and its node.
    pub(in crate::untimed) fn next_due_timer(
        &self,
        is_included: &dyn Fn(NodeId) -> bool,
        when: Due,
    ) -> Option<(Time, NodeId, N::Timer)> {
        let mut first: Option<(Time, NodeId, N::Timer)> = None;
        for (id, host) in self.ids().into_iter().zip(&self.hosts) {
            for (timer, armed) in host.timers.as_slice() {
                let due = match when {
                    Due::Earliest => armed.earliest,
                    Due::WithJitter => armed.jittered,
                };
                if first.is_none_or(|(other, ..)| due < other) && is_included(id) {
                    first = Some((due, id, *timer));
                }
            }
        }
        first
    }
}

/// Returns the indices of these times in ascending order. A sort compiles to a lot of code, so it is kept out
/// of the generic methods.
fn sorted_indices(times: Vec<Time>) -> Vec<usize> {
    let mut order: Vec<_> = times.into_iter().zip(0..).collect();
    order.sort_unstable();
    order.into_iter().map(|(_, index)| index).collect()
}

/// Returns whether two timers differ at most in their fields. A field may be the number of a call, which
/// changes when earlier calls are removed.
///
/// The name is the first word of the `Debug` text. A discriminant would not do, because a timer may also be a
/// number.
pub(in crate::untimed) fn have_same_name(one: &dyn Debug, other: &dyn Debug) -> bool {
    fn first_word(text: &str) -> Option<&str> {
        text.split(|c: char| !c.is_alphanumeric()).next()
    }
    first_word(&format!("{one:?}")) == first_word(&format!("{other:?}"))
}
