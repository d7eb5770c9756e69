//! Recognises the values about which the user is asked: words that may stand for no value, and other
//! spellings of a number.
use std::fmt::Display;

use super::truncate::brief;
use crate::{HistoryError, Output, Value};

/// Stands for no value where an operation needs one, as in a swap that expects a missing key.
pub(crate) const NO_VALUE: &str = "⟨no value⟩";

/// Returns the values that differ from this one only in their type: `"5"` and `5.0` for 5, and the other way
/// round.
pub(crate) fn other_spellings(value: &Value) -> Vec<Value> {
    match value {
        Value::Number(number) => vec![format!("{number}").into(), format!("{number}.0").into()],
        Value::Text(text) => number(text).map(Value::Number).into_iter().collect(),
    }
}

/// Asks whether two values that differ only in their type are the same.
pub(crate) fn mixed_types(line: usize, here: &dyn Display, elsewhere: &dyn Display) -> HistoryError {
    let [here, elsewhere] = [here, elsewhere].map(brief);
    let reason = format!(
        "this operation has {here}, and another {elsewhere}; pass --loose-types true if these are the same, or --loose-types false if \
         they differ"
    );
    HistoryError::NeedsOption { line, reason }
}

/// Returns the same response if it is made of numbers that are written as texts.
pub(crate) fn as_numbers(output: &Output) -> Option<Output> {
    let as_number = |value: &Value| match value {
        Value::Number(_) => Some(value.clone()),
        Value::Text(text) => number(text).map(Value::Number),
    };
    match output {
        Output::Value(value) => as_number(value).map(Output::Value),
        Output::Array(values) => values.iter().map(as_number).collect::<Option<_>>().map(Output::Array),
        Output::Null | Output::Bool(_) => None,
    }
}

/// Parses an integer, which may end with `.0`. Libraries write it that way if some cells of its column are
/// empty.
pub(crate) fn number(text: &str) -> Option<i64> {
    let whole = text.strip_suffix(".0").unwrap_or(text);
    whole.parse().ok().filter(|number: &i64| number.to_string() == whole)
}

/// Common spellings of an absent key or an empty container, without brackets and word separators.
const NOTHING: [&str; 36] = [
    "",
    "optionalempty",
    "null",
    "nil",
    "none",
    "nothing",
    "undefined",
    "nan",
    "na",
    "n/a",
    "#n/a",
    "redisnil",
    "absent",
    "missing",
    "unset",
    "empty",
    "isempty",
    "emptyqueue",
    "queueempty",
    "queueisempty",
    "emptystack",
    "stackempty",
    "stackisempty",
    "notfound",
    "notfounderror",
    "errnotfound",
    "keynotfound",
    "errkeynotfound",
    "nosuchkey",
    "errnosuchkey",
    "nokey",
    "errnokey",
    "novalue",
    "notexist",
    "doesnotexist",
    "keydoesnotexist",
];

pub(crate) fn is_nothing(text: &str) -> bool {
    const LONGEST: usize = 40;
    let is_separator = |letter: char| letter.is_whitespace() || "-_:.()<>[]{}\"'`".contains(letter);
    let letters = || {
        text.chars().filter(|letter| !is_separator(*letter)).flat_map(char::to_lowercase).collect::<String>()
    };
    // Databases write `\N` into their files.
    text == "\\N" || text.len() <= LONGEST && NOTHING.contains(&letters().as_str())
}
