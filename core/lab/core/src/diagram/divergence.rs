//! Finds the rows in which replicas came to differ for good, so that a failure of convergence shows its
//! cause.
//!
//! Correct replicas differ all the time, and agree again. Only the difference that never ends matters.
use super::{ExtraRow, Rows};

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
        // The steps after the difference has begun show how the replicas fail to repair it.
        const ROWS_AFTER_BEGINNING: usize = 20;

        let changes = &whole_run.divergence.rows;
        let Some(&beginning) = changes.first() else { return };
        let healed_at = self.len();
        let end = (beginning.max(healed_at) + ROWS_AFTER_BEGINNING).min(whole_run.len()).min(max_rows);
        if end > healed_at {
            self.rows.extend_from_slice(&whole_run.rows[healed_at..end]);
        }
        self.divergence.rows = changes.iter().copied().filter(|row| *row < self.len()).collect();

        if end < max_rows {
            let (first_healed, beginning) = (healed_at + 1, beginning + 1);
            let text = format!(
                "no faults from step {first_healed} on; the replicas differ from step {beginning} on"
            );
            self.is_up.clone_from(&whole_run.is_up);
            let is_failing_step = false;
            self.add_extra(ExtraRow { text, ..ExtraRow::default() }, is_failing_step);
        }
    }
}
