//! The checks that run after each step: an algorithm's own invariants, and those that the lab adds.
use std::any::TypeId;

use synod_protocol::{ConfigOf, Input, Node, Nodes, Observer, StatelessCheck, Step, StepKind, Violation};
use synod_simulator::Fault;

use super::{CorrectNodesOnly, Simulated};
use crate::{
    confirmed_reads::{CONFIRMED_READS, ReadQuorumCheck},
    endless::MessageLoopCheck,
    step_log::StepLog,
};

/// Any [`Observer`] that is `Clone`, so that a run can be rewound. A pair of them checks both:
/// `Box::new((one, other))`.
pub trait Invariants<N: Node>: Observer<N> {
    /// Clones the observer with all that it remembers.
    fn copied(&self) -> Box<dyn Invariants<N>>;

    /// Says whether this is `()`, which checks nothing.
    #[doc(hidden)]
    fn is_nobody(&self) -> bool {
        false
    }
}

impl<N: Node, O: Observer<N> + Clone + 'static> Invariants<N> for O {
    fn copied(&self) -> Box<dyn Invariants<N>> {
        Box::new(self.clone())
    }

    fn is_nobody(&self) -> bool {
        TypeId::of::<O>() == TypeId::of::<()>()
    }
}

impl<N: Node> Observer<N> for Box<dyn Invariants<N>> {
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

    fn list_stateless(&self, add: &mut dyn FnMut(&'static str, StatelessCheck<N>)) -> bool {
        (**self).list_stateless(add)
    }
}

impl<N: Node> Clone for Box<dyn Invariants<N>> {
    fn clone(&self) -> Self {
        (**self).copied()
    }
}

/// Builds an invariant from a function of the nodes that are up. The function returns `Err` with a
/// description of what is wrong.
///
/// ```
/// # use synod_lab_core::prelude::*;
/// # trait Lock: Node { fn has_lock(&self) -> bool; }
/// # fn invariants<Server: Lock>() -> Box<dyn Invariants<Server>> {
/// invariant("Mutual Exclusion", |nodes: Nodes<'_, Server>| {
///     let mut holders = nodes.iter().filter(|(_, server)| server.has_lock());
///     match (holders.next(), holders.next()) {
///         (Some((one, _)), Some((other, _))) => Err(format!("{one} and {other} both hold the lock")),
///         _ => Ok(()),
///     }
/// })
/// # }
/// ```
///
/// To check several, return a pair: `Box::new((invariant(…), invariant(…)))`.
pub fn invariant<N: Node>(
    name: &'static str,
    check: fn(Nodes<'_, N>) -> Result<(), String>,
) -> Box<dyn Invariants<N>> {
    Box::new(Stateless { name, check })
}

#[derive(Clone)]
struct Stateless<N> {
    name: &'static str,
    check: fn(Nodes<'_, N>) -> Result<(), String>,
}

impl<N: Node> Observer<N> for Stateless<N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        match step.what {
            StepKind::Booted { .. }
            | StepKind::Handled { .. }
            | StepKind::Crashed { .. }
            | StepKind::Ended { .. } => {
                // A replaced disk may boot again beside its replacement. The check does not see that process,
                // so ids stay unique.
                (self.check)(nodes.without_old_disk()).map_err(|message| Violation::new(self.name, message))
            }
            _ => Ok(()),
        }
    }

    fn handles_old_disks(&self) -> bool {
        true
    }

    fn list_stateless(&self, add: &mut dyn FnMut(&'static str, StatelessCheck<N>)) -> bool {
        add(self.name, self.check);
        true
    }
}

/// Stops checks that assume one process for each id when an old disk boots, because they could accuse correct
/// code. An old disk is one that was replaced, and whose process now runs beside its replacement.
#[derive(Clone)]
struct UntilOldDisk<N: Node> {
    checks: Box<dyn Invariants<N>>,
    /// Says whether a property is one of these checks.
    covers: fn(&str) -> bool,
    has_stopped: bool,
}

impl<N: Node> Observer<N> for UntilOldDisk<N> {
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        self.has_stopped |= nodes.old_disk().is_some();
        if self.has_stopped { Ok(()) } else { self.checks.observe(step, nodes) }
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        if self.has_stopped && (self.covers)(property) {
            return Some("an old disk booted, and the check assumes one process for each id".to_owned());
        }
        self.checks.not_checked(property)
    }

    fn list_stateless(&self, add: &mut dyn FnMut(&'static str, StatelessCheck<N>)) -> bool {
        self.checks.list_stateless(add)
    }
}

/// Wraps the checks in `UntilOldDisk`, unless they cope with an old disk, or the algorithm never has a disk
/// replaced.
fn until_old_disk<A: Simulated>(
    checks: Box<dyn Invariants<A::Node>>,
    covers: fn(&str) -> bool,
) -> Box<dyn Invariants<A::Node>> {
    if checks.handles_old_disks() || !A::FAULTS.contains(&Fault::Wipe) {
        return checks;
    }
    Box::new(UntilOldDisk { checks, covers, has_stopped: false })
}

/// Wraps checks, and describes inputs by the algorithm's labels.
#[derive(Clone)]
struct Labelled<N: Node, O> {
    checks: O,
    label: fn(&Input<N>) -> String,
}

impl<N: Node, O: Observer<N>> Observer<N> for Labelled<N, O> {
    #[inline]
    fn observe(&mut self, step: &Step<'_, N>, nodes: Nodes<'_, N>) -> Result<(), Violation> {
        self.checks.observe(step, nodes)
    }

    fn describe(&self, input: &Input<N>) -> Option<String> {
        Some((self.label)(input))
    }
}

fn label<A: Simulated>(input: &Input<A::Node>) -> String {
    match input {
        Input::Message(from, message) => format!("{} from {from}", A::label(message)),
        Input::Request(caller, request) => format!("{} from {}", A::format_request(request), caller.client),
        Input::Timer(timer) => format!("the timer {}", crate::readable(timer)),
    }
}

/// Returns all checks that run after each step: one for endless message loops, and the invariants of the
/// nodes that are not Byzantine.
#[inline(never)]
pub(crate) fn safety_checks<A: Simulated>() -> Box<dyn Invariants<A::Node>> {
    let loop_check = Labelled { checks: MessageLoopCheck::default(), label: label::<A> };
    let checks: Box<dyn Invariants<A::Node>> = match invariants::<A>() {
        Some(invariants) => Box::new((loop_check, CorrectNodesOnly(invariants))),
        None => Box::new(loop_check),
    };
    // If this thread's run is being logged, the logger comes first, so that it has the step that violates an
    // invariant.
    match StepLog::current() {
        Some(log) => Box::new((log, checks)),
        None => checks,
    }
}

/// Returns the algorithm's own invariants, and the check that a quorum has confirmed each read. Returns
/// `None` if it has neither.
pub(crate) fn invariants<A: Simulated>() -> Option<Box<dyn Invariants<A::Node>>> {
    let is_algorithm_invariant = |name: &str| {
        let consistency_model = A::promise().property();
        ![CONFIRMED_READS, Violation::LIVENESS, synod_simulator::CONVERGENCE, consistency_model]
            .contains(&name)
    };
    let invariants = until_old_disk::<A>(A::invariants(), is_algorithm_invariant);
    // An algorithm opts into the second check by saying which requests are reads, and which nodes must
    // confirm them.
    match A::confirmed_reads() {
        Some(reads) => {
            let reads =
                until_old_disk::<A>(Box::new(ReadQuorumCheck::new(reads)), |name| name == CONFIRMED_READS);
            Some(Box::new((invariants, reads)))
        }
        None => Some(invariants).filter(|invariants| !(**invariants).is_nobody()),
    }
}

/// The name for the invariants of an algorithm that lists no [`Simulated::properties`].
pub(crate) const UNNAMED: &str = "Invariants";

/// Returns the names of the properties that are checked after each step.
pub(crate) fn invariant_names<A: Simulated>(config: &ConfigOf<A>) -> Vec<&'static str> {
    let mut names = A::properties(config).to_vec();
    if names.is_empty() && !(*A::invariants()).is_nobody() {
        names.push(UNNAMED);
    }
    if A::confirmed_reads().is_some() {
        names.push(CONFIRMED_READS);
    }
    names
}

/// Returns the names of the algorithm's own properties: the invariants, the consistency model, such as
/// linearizability, and convergence.
pub(crate) fn properties<A: Simulated>(config: &ConfigOf<A>) -> Vec<&'static str> {
    let mut properties = invariant_names::<A>(config);
    let consistency_model = A::promise();
    if !consistency_model.is_nothing() {
        properties.push(consistency_model.property());
    }
    if A::disagreement().is_some() {
        properties.push(synod_simulator::CONVERGENCE);
    }
    properties
}
