//! Adds a hint to the report of a counterexample in which a crash loses a disk record before its fsync. There
//! are two cases:
//!
//! - A message left before the record was durable, and arrived. This `PrematureOutput` may be the algorithm's
//!   bug.
//! - No such message arrived. The loss is then normal, and the user's own invariant may have overlooked it.
//!
//! The facts come from `Rows`, the diagram that a replay of the counterexample produces.
use synod_model_check::ASSERTION;

use super::{Counterexample, Schedule};
use crate::{
    confirmed_reads::CONFIRMED_READS,
    diagram::{Rows, unsynced::PrematureOutput},
    verdict::is_about_time,
};

impl Counterexample {
    /// Returns the notes on lost records. Only the rows of a replay show a loss, since a crash may find no
    /// record to lose.
    pub(super) fn lost_record_notes(&self, rows: Option<&Rows>) -> Vec<String> {
        let Some(rows) = rows else { return Vec::new() };
        if !self.is_violated() {
            return Vec::new();
        }

        let premature_outputs = rows.unsynced.examples();
        if !premature_outputs.is_empty() {
            return premature_outputs.into_iter().flat_map(premature_output_note).collect();
        }

        // The second hint is only for the user's invariants, and not for Synod's own safety and liveness
        // properties.
        let built_in_properties =
            ["Linearizability", "Serializability", "Clients", CONFIRMED_READS, ASSERTION];
        if built_in_properties.contains(&&*self.violation.property) || is_about_time(&self.violation) {
            return Vec::new();
        }

        // A timed run may have many crashes that play no part in the violation, so only a list of actions
        // gets the hint.
        let (Schedule::Actions(_), Some(node)) = (self.schedule(), rows.first_to_lose_records) else {
            return Vec::new();
        };
        vec![
            format!("  note: the crash of {node} loses a record that was not yet fsynced."),
            format!("        Nothing arrived that {node} sent between that write and the crash."),
            "        If your invariant remembers the past, it must allow for such a loss.".to_owned(),
        ]
    }
}

/// Describes the message and the crash. `is_early` says that the message was sent with `send_early`, which
/// waits for no fsync.
fn premature_output_note(
    PrematureOutput { output, is_early, crash_row, arrival_row }: PrematureOutput<'_>,
) -> [String; 3] {
    let (how, remedy) = if is_early {
        ("without waiting for the fsync of a record", "use `send` instead of `send_early`")
    } else {
        ("and writes a record only afterwards", "write the record first")
    };
    [
        format!("  note: {} sends {} {}, {how}.", output.from, output.with_receiver(), output.when()),
        format!(
            "        The message arrives in step {}, and the crash in step {} loses the record.",
            arrival_row + 1,
            crash_row + 1
        ),
        format!("        If the message relies on that record, {remedy}."),
    ]
}
