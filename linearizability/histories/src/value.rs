//! The values that operations carry: JSON scalars, in the order that a priority queue needs.
use std::{fmt, sync::Arc};

/// A number or a string. Numbers come before strings.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Value {
    /// A whole number.
    Number(i64),
    /// A string.
    Text(Arc<str>),
}

impl Value {
    /// Returns a number if it prints as exactly this text, and otherwise the text. So `0042` and `+42` differ
    /// from `42`.
    #[doc(hidden)]
    pub fn parse(text: &str) -> Value {
        Value::parse_number(text).map_or_else(|| text.into(), Value::Number)
    }

    /// Returns the number that prints as exactly this text, if there is one.
    pub(crate) fn parse_number(text: &str) -> Option<i64> {
        let is_padded = text != "0" && text.trim_start_matches('-').starts_with(['0', '+']);
        if is_padded { None } else { text.parse().ok() }
    }

    /// Returns its characters, as an append adds them to a text.
    #[doc(hidden)]
    pub fn characters(&self) -> String {
        match self {
            Value::Number(number) => number.to_string(),
            Value::Text(text) => text.to_string(),
        }
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Self {
        Value::Number(number)
    }
}

impl From<i32> for Value {
    fn from(number: i32) -> Self {
        Value::Number(number.into())
    }
}

impl From<u32> for Value {
    fn from(number: u32) -> Self {
        Value::Number(number.into())
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Value::Text(text.into())
    }
}

impl From<String> for Value {
    fn from(text: String) -> Self {
        Value::Text(text.into())
    }
}

/// Formats the value as JSON.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Number(number) => write!(f, "{number}"),
            Value::Text(text) => f.write_str(&serde_json::Value::from(&**text).to_string()),
        }
    }
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
