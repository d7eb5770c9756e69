//! Backward compatibility for the summary that `synod run` prints.
//!
//! The public struct `Run` cannot gain fields, so its newer results are kept in `RunFindings`. A `Note` is an
//! algorithm's description of an event, and may have its reason inside the text, as in "steps down: saw a
//! higher term". The functions here recover such a reason.
use synod_protocol::{Note, verdicts::Verdicts};

use super::LongestOutage;

/// The newer results of a `Run`. They are stored in its summary of events (`Run::story`), because that type
/// has private fields.
#[derive(Clone, Debug, Default)]
pub(crate) struct RunFindings {
    pub(crate) verdicts: Verdicts,
    pub(crate) longest_outage: Option<LongestOutage>,
    pub(crate) reached_step_limit: bool,
    pub(crate) link_usage: Option<synod_simulator::LinkUsage>,
}

/// Returns whether a note gives a reason. An algorithm may write one after a colon in the text, and leave
/// `Note::reason` empty.
pub(super) fn has_reason(note: &Note) -> bool {
    note.reason.is_some() || note.text.as_ref().is_some_and(|text| text.contains(':'))
}

/// Splits the result of `Note::text_with_reason` into the event and its reason, whichever field the reason
/// came from.
pub(super) fn split_reason(text_with_reason: &str) -> Option<(&str, &str)> {
    text_with_reason.split_once(": ")
}
