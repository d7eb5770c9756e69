//! Finds the rows in which replicas came to differ for good, so that a failure of convergence shows its cause.
//!
//! Correct replicas differ all the time, and agree again. Only the difference that never ends matters.
use super::Rows;

/// A difference may change with every later write. Only its first changes are shown.
const MAX_CHANGES: usize = 8;

/// The present difference between the replicas.
#[derive(Clone, Debug, Default)]
pub(crate) struct Divergence {
    /// The algorithm's description of it, or `None` while the replicas agree.
    description: Option<String>,
    /// The row in which it began, and those in which its description changed.
    pub(super) rows: Vec<usize>,
}

impl Rows {
    /// Records how the replicas differ after the last row, if they do.
    pub(super) fn note_difference(&mut self, description: Option<String>) {
        let divergence = &mut self.divergence;
        if description.is_none() {
            divergence.rows.clear();
        } else if description != divergence.description && divergence.rows.len() < MAX_CHANGES {
            divergence.rows.extend(self.rows.len().checked_sub(1));
        }
        divergence.description = description;
    }

    /// Appends those rows of the fault-free phase that lead to the lasting difference. `whole_run` has the
    /// rows of `self`, and then those of that phase.
    pub(crate) fn extend_to_divergence(&mut self, whole_run: &Rows, max_rows: usize) {
        // A difference that changes for ever would otherwise push its beginning out of the diagram.
        const MAX_ROWS_AFTER_FIRST: usize = 20;

        let changes = &whole_run.divergence.rows;
        let Some(&first) = changes.first() else { return };
        let horizon = first.max(self.len()) + MAX_ROWS_AFTER_FIRST;
        let last = changes.iter().copied().rfind(|row| *row <= horizon).unwrap_or(first);

        let end = max_rows.min(last + 1);
        if end > self.len() {
            self.rows.extend_from_slice(&whole_run.rows[self.len()..end]);
        }
        self.divergence.rows = changes.iter().copied().filter(|row| *row < self.len()).collect();
        // The lanes of any further row are those at the end of the run.
        self.is_up.clone_from(&whole_run.is_up);
    }
}
