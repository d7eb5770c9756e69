//! Observers receive each step of a run, together with the state of the nodes after it.
//!
//! An observer that can skip a check must return the reason from `not_checked`. For example, one that checks
//! a lease stops when `step.fault_event(nodes)` reports a `FaultKind::ClockJump`.
use alloc::string::String;
use core::cell::RefCell;

use crate::{Input, Node, NodeId, Step, Violation};

/// Receives every step of a run, to check invariants or to record, hash or print the steps.
///
/// An observer can remember earlier steps. `()` observes nothing, and a pair runs two observers.
///
/// ```
/// # use synod_protocol::{Node, Nodes, Observer, Step, Violation};
/// /// Checks that no node's view, here a counter, exceeds a limit.
/// struct AtMost(u64);
///
/// impl<N: Node<View = u64>> Observer<N> for AtMost {
///     fn observe(&mut self, _: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
///         match nodes.iter().find(|(_, node)| node.view() > self.0) {
///             Some((id, node)) => Err(Violation::new("Bounded", format!("{id} counts {}", node.view()))),
///             None => Ok(()),
///         }
///     }
/// }
/// ```
///
/// An invariant must allow for crashes, because a node loses the writes that were not synced. So either
/// forget a node's past at `StepKind::Crashed`, or compare the node only with what it has sent and with the
/// other nodes. Check a node at `Handled` and `Booted`: at `Chose`, an observer may already see its next
/// state.
///
/// In a model check, an observer is slower than a stateless invariant, and turns the reductions off. It sees
/// only one path to each state, so engines may differ in what it finds.
///
/// Through `not_checked`, an observer can also report that convergence or the guarantee to clients was not
/// checked, as the lab's `Exemption` does. An observer that wraps others must forward that method. In a model
/// check, an invariant counts as not checked if it stops on any path, or starts on none. A scope's `Watch`
/// has a `not_checked` of its own.
pub trait Observer<N: Node> {
    /// Sees every step once, in order, with the nodes as they are after it.
    ///
    /// # Errors
    /// Returns the property that this step violated, which ends the run.
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation>;

    /// Describes an input for the report of a node that panics on it. With the default, `None`, the report
    /// uses `Debug`.
    fn describe(&self, input: &Input<N>) -> Option<String> {
        let _ = input;
        None
    }

    /// Explains why the steps so far were not all checked for this property, for example because a fault
    /// broke an assumption on which it rests. Reports then give the property the verdict "not checked" with
    /// this reason, instead of "holds".
    ///
    /// Override this in every observer that can skip a check. The lab asks about each property of the
    /// algorithm, also about those that other observers check; return `None` for them.
    fn not_checked(&self, property: &str) -> Option<String> {
        let _ = property;
        None
    }

    /// Returns whether this observer supports two processes with one id, of which the second is at
    /// [`Nodes::old_disk`]. If not, a sweep stops passing it the steps of a run once a replaced disk boots
    /// again.
    fn handles_old_disks(&self) -> bool {
        false
    }

    /// Passes each invariant that needs only the nodes' current state to `add`, and returns whether the
    /// observer checks nothing else. The model checker evaluates these on its states, and must replay paths
    /// for all others.
    #[doc(hidden)]
    fn list_stateless(&self, add: &mut dyn FnMut(&'static str, StatelessCheck<N>)) -> bool {
        let _ = add;
        false
    }
}

/// An invariant of the nodes that are up. Its error says what is wrong.
#[doc(hidden)]
pub type StatelessCheck<N> = fn(Nodes<'_, N>) -> Result<(), String>;

/// Observes nothing.
impl<N: Node> Observer<N> for () {
    fn observe(&mut self, _: &Step<'_, N>, _: Nodes<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    fn handles_old_disks(&self) -> bool {
        true
    }

    fn list_stateless(&self, _: &mut dyn FnMut(&'static str, StatelessCheck<N>)) -> bool {
        true
    }
}

impl<N: Node, O: Observer<N> + ?Sized> Observer<N> for &mut O {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        (**self).observe(step, nodes)
    }

    fn describe(&self, input: &Input<N>) -> Option<String> {
        (**self).describe(input)
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        (**self).not_checked(property)
    }

    fn handles_old_disks(&self) -> bool {
        (**self).handles_old_disks()
    }
}

/// Lets other code inspect the observer during the run.
impl<N: Node, O: Observer<N> + ?Sized> Observer<N> for &RefCell<O> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        self.borrow_mut().observe(step, nodes)
    }

    fn describe(&self, input: &Input<N>) -> Option<String> {
        self.borrow().describe(input)
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        self.borrow().not_checked(property)
    }

    fn handles_old_disks(&self) -> bool {
        self.borrow().handles_old_disks()
    }
}

/// Runs the observer if there is one.
impl<N: Node, O: Observer<N>> Observer<N> for Option<O> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        self.as_mut().map_or(Ok(()), |observer| observer.observe(step, nodes))
    }

    fn describe(&self, input: &Input<N>) -> Option<String> {
        self.as_ref()?.describe(input)
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        self.as_ref()?.not_checked(property)
    }

    fn handles_old_disks(&self) -> bool {
        self.as_ref().is_none_or(O::handles_old_disks)
    }

    fn list_stateless(&self, add: &mut dyn FnMut(&'static str, StatelessCheck<N>)) -> bool {
        self.as_ref().is_none_or(|observer| observer.list_stateless(add))
    }
}

/// Runs two observers in order. Put recorders before checkers, so that a failing step is recorded. Pairs can
/// be nested.
impl<N: Node, A: Observer<N>, B: Observer<N>> Observer<N> for (A, B) {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        self.0.observe(step, nodes)?;
        self.1.observe(step, nodes)
    }

    fn describe(&self, input: &Input<N>) -> Option<String> {
        self.0.describe(input).or_else(|| self.1.describe(input))
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        self.0.not_checked(property).or_else(|| self.1.not_checked(property))
    }

    fn handles_old_disks(&self) -> bool {
        self.0.handles_old_disks() && self.1.handles_old_disks()
    }

    fn list_stateless(&self, add: &mut dyn FnMut(&'static str, StatelessCheck<N>)) -> bool {
        let is_first_stateless = self.0.list_stateless(add);
        let is_second_stateless = self.1.list_stateless(add);
        is_first_stateless && is_second_stateless
    }
}

/// The nodes of a run after a step. A node is `None` if it is down or not visible: in a real cluster, each
/// node sees only itself.
#[derive(Debug)]
pub struct Nodes<'a, N> {
    all: &'a [Option<N>],
    /// Two bit sets of places: the Byzantine nodes, and those of them that `correct` has hidden.
    liars: u32,
    hidden: u32,
    /// Whether the last place is that of an old disk.
    has_old_disk: bool,
}

#[inline]
pub(crate) fn has_bit(bits: u32, id: NodeId) -> bool {
    bits.checked_shr(id.0.wrapping_sub(1)).is_some_and(|bits| bits & 1 == 1)
}

impl<N> Clone for Nodes<'_, N> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<N> Copy for Nodes<'_, N> {}

impl<'a, N> Nodes<'a, N> {
    /// Wraps a slice that starts with node 1.
    pub fn new(nodes: &'a [Option<N>]) -> Self {
        Nodes { all: nodes, liars: 0, hidden: 0, has_old_disk: false }
    }

    /// Marks the Byzantine nodes, with one bit for each. The lowest bit stands for n1.
    #[must_use]
    pub fn with_liars(self, liars: u32) -> Self {
        Nodes { liars, ..self }
    }

    /// Returns whether any node of the run lies.
    pub fn has_liars(&self) -> bool {
        self.liars != 0
    }

    /// Returns whether the node at this place lies.
    pub fn is_liar(&self, place: NodeId) -> bool {
        has_bit(self.liars, place)
    }

    /// Hides the Byzantine nodes, as if they were down.
    #[must_use]
    pub fn correct(self) -> Self {
        Nodes { hidden: self.liars, ..self }
    }

    /// Says whether the last place is that of an old disk.
    #[doc(hidden)]
    #[must_use]
    pub fn with_old_disk(self, has_old_disk: bool) -> Self {
        Nodes { has_old_disk, ..self }
    }

    /// Returns the place at which a replaced disk has booted again, if one has. It follows the last node.
    /// Steps name that process by this place, while the process and its peers use the id of the node whose
    /// disk it was.
    pub fn old_disk(&self) -> Option<NodeId> {
        self.has_old_disk.then_some(NodeId(self.all.len() as u32))
    }

    /// Leaves out the [old disk](Nodes::old_disk), so that no two processes have one id.
    #[must_use]
    pub fn without_old_disk(self) -> Self {
        // The process with the old disk is always the last one.
        let all = if self.has_old_disk { &self.all[..self.all.len() - 1] } else { self.all };
        Nodes { all, has_old_disk: false, ..self }
    }

    /// Returns a node; `None` if the node is down or does not exist.
    pub fn get(&self, id: NodeId) -> Option<&'a N> {
        let node = self.all.get((id.0 as usize).checked_sub(1)?)?.as_ref()?;
        if has_bit(self.hidden, id) { None } else { Some(node) }
    }

    /// Returns the nodes that are up, in the order of their ids.
    pub fn iter(&self) -> impl Iterator<Item = (NodeId, &'a N)> + use<'a, N> {
        let nodes = self.all;
        let hidden = self.hidden;
        let mut id = 0;
        // This is a plain loop, because adapters would be compiled for each algorithm, in every place that
        // looks at nodes.
        core::iter::from_fn(move || {
            while let Some(node) = nodes.get(id) {
                id += 1;
                if let Some(node) = node
                    && !has_bit(hidden, NodeId(id as u32))
                {
                    return Some((NodeId(id as u32), node));
                }
            }
            None
        })
    }
}
