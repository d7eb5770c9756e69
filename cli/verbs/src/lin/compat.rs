//! Recovers from the text of a `HistoryError` what its released variants have no field for.
use synod_linearizability::HistoryError;

/// Returns the line of an error that skipping this line may cure, unless the error has a remedy of its own.
pub(super) fn skippable_line(error: &HistoryError) -> Option<usize> {
    let (HistoryError::NoOperation { line, reason }
    | HistoryError::Syntax { line, reason, .. }
    | HistoryError::Time { line, reason }) = error
    else {
        return None;
    };
    let names_a_flag = reason.contains("--");
    // A key column that the whole file lacks is reported at line 1.
    let is_unknown_key = reason.starts_with("no operation has");
    (!names_a_flag && !is_unknown_key).then_some(*line)
}
