//! Supplies what the released types `Run` and `Note` have no field for.
use synod_protocol::{Note, verdicts::Verdicts};

use super::LongestOutage;

/// The further results of a `Run`. They are declared here because only its `story` can hold private data.
#[derive(Clone, Debug, Default)]
pub(crate) struct RunFindings {
    pub(crate) verdicts: Verdicts,
    pub(crate) longest_outage: Option<LongestOutage>,
    pub(crate) reached_step_limit: bool,
}

/// Returns whether a note gives a reason. An algorithm may write one after a colon in the text, and leave `Note::reason` empty.
pub(super) fn has_reason(note: &Note) -> bool {
    note.reason.is_some() || note.text.as_ref().is_some_and(|text| text.contains(':'))
}

/// Splits the result of `Note::text_with_reason` into the event and its reason, whichever field the reason came from.
pub(super) fn split_reason(explained: &str) -> Option<(&str, &str)> {
    explained.split_once(": ")
}
