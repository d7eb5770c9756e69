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

/// Removes each clause of an error whose flags were all passed. The first clause describes the error, and
/// stays.
pub(super) fn without_advice(text: &str, passed: &[String]) -> String {
    let mut starts: Vec<usize> = ["; ", "\n", ", or "]
        .iter()
        .flat_map(|mark| text.match_indices(mark))
        .map(|(start, _)| start)
        .collect();
    starts.push(text.len());
    starts.sort_unstable();

    let mut kept = text[..starts[0]].to_owned();
    for bounds in starts.windows(2) {
        let clause = &text[bounds[0]..bounds[1]];
        let is_passed = |(start, _): (usize, &str)| {
            let mut rests = passed.iter().filter_map(|flag| clause[start..].strip_prefix(flag.as_str()));
            rests.any(|rest: &str| rest.is_empty() || rest.starts_with([' ', ',']))
        };
        let is_advice = clause.contains("--") && !clause.contains("leave");
        if !is_advice || !clause.match_indices("--").all(is_passed) {
            kept += clause;
        }
    }

    if kept.len() < text.len() {
        kept += "\n  the flags that were passed do not cure this; docs/formats.md lists the forms that a history may have";
    }
    kept
}
