//! The notes of a report about records that a crash has lost before their fsync.
//!
//! Every algorithm loses such records, which authors of invariants often overlook. But the loss is a bug if a message has promised the
//! record, and only a replay shows whether one may have. The rows of its diagram note each output that left before a record was durable.
use synod_model_check::ASSERTION;

use super::{Counterexample, Schedule};
use crate::{
    confirmed_reads::CONFIRMED_READS,
    diagram::{Rows, unsynced::PrematureOutput},
    verdict::is_about_time,
};

impl Counterexample {
    /// Returns the notes on lost records. Only the rows of a replay show a loss, since a crash may find no record to lose.
    pub(super) fn lost_record_notes(&self, rows: Option<&Rows>) -> Vec<String> {
        let Some(rows) = rows.filter(|_| self.is_violated()) else { return Vec::new() };
        let premature = rows.unsynced.examples();
        if !premature.is_empty() {
            return premature.into_iter().flat_map(premature_output_note).collect();
        }
        let built_in = ["Linearizability", "Serializability", "Clients", CONFIRMED_READS, ASSERTION];
        if built_in.contains(&&*self.violation.property) || is_about_time(&self.violation) {
            return Vec::new();
        }
        // A timed run may have many crashes that play no part in the violation.
        let (Schedule::Actions(_), Some(node)) = (&self.course, rows.first_to_lose_records) else {
            return Vec::new();
        };
        vec![
            format!("  note: the crash of {node} loses a record that was not yet fsynced."),
            format!("        Nothing arrived that {node} sent between that write and the crash."),
            "        If your invariant remembers the past, it must allow for such a loss.".to_owned(),
        ]
    }
}

fn premature_output_note(
    PrematureOutput { output, is_early, crash_row, arrival_row }: PrematureOutput<'_>,
) -> [String; 3] {
    let (how, remedy) = match is_early {
        true => ("without waiting for the fsync of a record", "use `send` instead of `send_early`"),
        false => ("and writes a record only afterwards", "write the record first"),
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
