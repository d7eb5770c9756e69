//! Interprets a response whose value was never written in that spelling.
//!
//! Clients log an absent value in many ways, and a store of strings returns `"5"` where 5 was written. So a value that was read but never
//! written literally may be another spelling of a written one. A value that was written literally is never reinterpreted.
use crate::{Output, Value};

/// How a value is to be understood.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Meant {
    Nothing,
    Value(Value),
}

/// Interprets a value that was read but never written. `was_written` reports whether another value was written. Counters and banks have
/// numbers, and no written values.
pub(crate) fn meant(found: &Value, has_numbers: bool, was_written: impl Fn(&Value) -> bool) -> Option<Meant> {
    match found {
        Value::Number(number) => {
            let texts = [format!("{number}"), format!("{number}.0")].map(Value::from);
            texts.into_iter().find(|text| was_written(text)).map(Meant::Value)
        }
        Value::Text(text) => {
            let number = number(text).map(Value::Number).filter(|number| has_numbers || was_written(number));
            number.map(Meant::Value).or_else(|| is_nothing(text).then_some(Meant::Nothing))
        }
    }
}

/// Returns whether a string may have another meaning. Only such strings need interpreting.
pub(crate) fn is_doubtful(text: &str) -> bool {
    number(text).is_some() || is_nothing(text)
}

/// Returns whether a string is a common word for null, so that its interpretation needs no remark.
pub(crate) fn is_usual(text: &str) -> bool {
    ["", "null", "nil", "none"].contains(&&*text.to_lowercase())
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

/// Parses an integer. Libraries write a point after it if some cells of its column are empty.
fn number(text: &str) -> Option<i64> {
    let whole = text.strip_suffix(".0").unwrap_or(text);
    whole.parse().ok().filter(|number: &i64| number.to_string() == whole)
}

/// Common spellings of an absent key or an empty container, without brackets and word separators.
const NOTHING: [&str; 35] = [
    "",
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
    let joins = |letter: char| letter.is_whitespace() || "-_:.()<>[]{}\"'`".contains(letter);
    let letters =
        || text.chars().filter(|letter| !joins(*letter)).flat_map(char::to_lowercase).collect::<String>();
    // Databases write `\N` into their files.
    text == "\\N" || text.len() <= LONGEST && NOTHING.contains(&letters().as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_has_many_words() {
        let nothing = |text: &str| meant(&text.into(), false, |_| false) == Some(Meant::Nothing);
        for text in [
            "(nil)",
            "<nil>",
            "NotFound",
            "empty",
            "",
            "null",
            "None",
            "undefined",
            "NaN",
            "N/A",
            "\\N",
            "<none>",
            "(empty)",
            ":not-found",
            "key not found",
            "KEY_NOT_FOUND",
            "NoSuchKey",
            "[]",
            "-",
            "redis: nil",
            "queue.Empty",
            "ErrKeyNotFound",
        ] {
            assert!(nothing(text), "{text}");
        }
        for text in ["n", "a", "0", "false", "no", "emptied", "found", "nile", "v1"] {
            assert!(!nothing(text), "{text}");
        }
    }

    #[test]
    fn a_number_may_be_found_as_a_text_and_the_other_way_round() {
        let put = [Value::from(5), Value::from("6"), Value::from("8.0")];
        let meant = |found: Value| meant(&found, false, |value| put.contains(value));
        assert_eq!(meant("5".into()), Some(Meant::Value(5.into())));
        assert_eq!(meant("5.0".into()), Some(Meant::Value(5.into())));
        assert_eq!(meant(6.into()), Some(Meant::Value("6".into())));
        assert_eq!(meant(8.into()), Some(Meant::Value("8.0".into())));
        for other in [Value::from("7"), "05".into(), "+5".into(), "5.5".into(), 7.into()] {
            assert_eq!(meant(other.clone()), None, "{other}");
        }
        assert_eq!(super::meant(&"7".into(), true, |_| false), Some(Meant::Value(7.into())));
    }
}
