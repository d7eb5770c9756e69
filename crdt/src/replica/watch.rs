//! The invariant of a run: the delivered updates determine the state.
use alloc::format;

use synod_protocol::{NodeId, Nodes, Observer, Place, Step, StepKind, Violation};

use super::{Document, Replica};

/// After each step, replicas that have the same updates are equal (strong eventual consistency, Shapiro et
/// al. 2011).
#[derive(Clone, Debug, Default)]
pub struct Watch;

pub(super) const STRONG_CONVERGENCE: &str = "Strong Convergence";

impl Watch {
    /// The names of the checked properties, as they appear in violations.
    pub const PROPERTIES: &[&str] = &[STRONG_CONVERGENCE];
}

impl<T: Document> Observer<Replica<T>> for Watch {
    fn observe(
        &mut self,
        step: &Step<'_, Replica<T>>,
        nodes: Nodes<'_, Replica<T>>,
    ) -> Result<(), Violation> {
        // Only a record changes a replica.
        let wrote =
            step.what.effects().iter().any(|effect| matches!(effect, synod_protocol::Effect::Persist(_)));
        if !wrote && !matches!(step.what, StepKind::Booted { .. }) {
            return Ok(());
        }

        let Place::Node(id) = step.place else { return Ok(()) };
        let Some(changed) = nodes.get(id) else { return Ok(()) };
        for other in nodes.iter() {
            converge((id, changed), other)?;
        }
        Ok(())
    }
}

/// Checks that two replicas are equal if they have the same updates.
///
/// # Errors
/// If they have the same updates, but different documents.
pub fn converge<T: Document>(
    (one, changed): (NodeId, &Replica<T>),
    (other, replica): (NodeId, &Replica<T>),
) -> Result<(), Violation> {
    let ours = changed.known();
    let theirs = replica.known();
    if ours.updates != theirs.updates || ours.document == theirs.document {
        return Ok(());
    }
    let message =
        format!("{one} and {other} have the same updates, {}, but different documents", ours.updates);
    Err(Violation::new(STRONG_CONVERGENCE, message))
}
