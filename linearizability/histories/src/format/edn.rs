//! A reader of EDN, the notation of Jepsen's histories, and of JSON, which some tools turn them into.
use std::{
    borrow::Cow,
    fmt::{self, Write as _},
};

use super::{date, truncate::brief};
use crate::{HistoryError, Value, sort};

/// A form. Tags are dropped, except of instants and UUIDs; a set is a vector of its elements, in the order of
/// their texts.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Edn {
    Nil,
    Bool(bool),
    Scalar(Value),
    /// A keyword, without its colon.
    Keyword(String),
    /// A symbol, a character, an instant, a fraction or a number of more than 64 bits, as it is written.
    Other(String),
    Vector(Vec<Edn>),
    Map(Vec<(Edn, Edn)>),
}

impl Edn {
    /// Looks up a keyword in a map, or the string of that name, as in JSON.
    pub(crate) fn get(&self, key: &str) -> Option<&Edn> {
        let Edn::Map(entries) = self else { return None };
        entries.iter().find(|(name, _)| name.word() == Some(key)).map(|(_, value)| value)
    }

    /// Returns a keyword, or a string in its place.
    pub(crate) fn word(&self) -> Option<&str> {
        match self {
            Edn::Keyword(word) | Edn::Other(word) => Some(word),
            Edn::Scalar(Value::Text(word)) => Some(word),
            _ => None,
        }
    }

    /// Converts a form to a number or a string. Any other form becomes its displayed text, so that equal
    /// values are equal, and the keyword `:a` is not the string `"a"`. Nil is no value.
    pub(crate) fn value(&self) -> Option<Value> {
        match self {
            Edn::Nil => None,
            Edn::Scalar(value) => Some(value.clone()),
            other => Some(other.to_string().into()),
        }
    }

    /// Returns a word without its colon or its quotes, and anything else as it is displayed.
    pub(crate) fn text(&self) -> Cow<'_, str> {
        self.word().map_or_else(|| self.to_string().into(), Cow::from)
    }

    pub(crate) fn entries(&self) -> &[(Edn, Edn)] {
        if let Edn::Map(entries) = self { entries } else { &[] }
    }

    pub(crate) fn elements(&self) -> Option<&[Edn]> {
        match self {
            Edn::Vector(elements) => Some(elements),
            _ => None,
        }
    }
}

/// Formats a form as EDN. Equal forms give the same text: the entries of a map come in the order of their
/// texts, and a fraction has no zeros at its end.
impl fmt::Display for Edn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Edn::Nil => f.write_str("nil"),
            Edn::Bool(answer) => answer.fmt(f),
            Edn::Scalar(value) => value.fmt(f),
            Edn::Keyword(name) => write!(f, ":{name}"),
            Edn::Other(text) => f.write_str(&fraction(text)),
            Edn::Vector(elements) => {
                f.write_char('[')?;
                for (index, element) in elements.iter().enumerate() {
                    write!(f, "{}{element}", if index == 0 { "" } else { " " })?;
                }
                f.write_char(']')
            }
            Edn::Map(entries) => {
                let mut entries: Vec<String> =
                    entries.iter().map(|(key, value)| format!("{key} {value}")).collect();
                sort::by(&mut entries, Ord::cmp);
                write!(f, "{{{}}}", entries.join(", "))
            }
        }
    }
}

/// Reads form after form.
#[derive(Clone)]
pub(crate) struct Reader<'a> {
    rest: &'a str,
    line: usize,
    is_json: bool,
}

/// The limit on nesting, which keeps malformed or malicious input from overflowing the stack.
const MAX_DEPTH: usize = 64;

impl<'a> Reader<'a> {
    pub(crate) fn new(text: &'a str) -> Self {
        Reader { rest: text, line: 1, is_json: false }
    }

    /// Creates a reader for JSON: keys are followed by colons, and nil is called null.
    pub(crate) fn json(text: &'a str) -> Self {
        Reader { is_json: true, ..Reader::new(text) }
    }

    /// Returns a reader of the same syntax that reads `rest`, and counts lines from `line`.
    pub(crate) fn moved_to(&self, rest: &'a str, line: usize) -> Self {
        Reader { rest, line, ..*self }
    }

    /// Returns the unread text.
    pub(crate) fn rest(&self) -> &'a str {
        self.rest
    }

    /// Returns the line at which the unread text begins.
    pub(crate) fn line_number(&self) -> usize {
        self.line
    }

    /// Skips whitespace and comments, and returns the line at which the next form begins.
    pub(crate) fn skip_to_form(&mut self) -> Result<usize, HistoryError> {
        self.skip_blank(0)?;
        Ok(self.line)
    }

    /// Returns the next form, or none at the end.
    pub(crate) fn next_form(&mut self) -> Result<Option<Edn>, HistoryError> {
        self.skip_blank(0)?;
        if self.rest.is_empty() { Ok(None) } else { self.form(0).map(Some) }
    }

    /// Steps into a vector, if there is one, so that its elements come form by form.
    pub(crate) fn enter_vector(&mut self) -> Result<bool, HistoryError> {
        self.skip_blank(0)?;
        Ok(self.consume_if(|c| c == '[' || c == '(').is_some())
    }

    /// Consumes the closing bracket of a vector. Returns false if another element comes first.
    pub(crate) fn leave_vector(&mut self) -> Result<bool, HistoryError> {
        self.skip_blank(0)?;
        Ok(self.consume_if(|c| c == ']' || c == ')').is_some())
    }

    fn form(&mut self, depth: usize) -> Result<Edn, HistoryError> {
        if depth > MAX_DEPTH {
            return Err(self.bad("it nests too deeply"));
        }
        self.skip_blank(depth)?;
        let Some(first) = self.rest.chars().next() else {
            return Err(self.bad("a form is missing at the end"));
        };
        match first {
            '{' => self.map(depth),
            '[' => self.sequence(']', depth).map(Edn::Vector),
            '(' => self.sequence(')', depth).map(Edn::Vector),
            '"' => self.string(),
            '#' => self.tagged(depth),
            '}' | ']' | ')' => Err(self.bad(&format!("there is an unexpected `{first}`"))),
            _ => self.atom(),
        }
    }

    /// Reads a set, or a form with a tag before it. `##Inf` is a number.
    fn tagged(&mut self, depth: usize) -> Result<Edn, HistoryError> {
        self.consume(1);
        if self.rest.starts_with('#') {
            return self.atom();
        }
        if self.rest.starts_with('{') {
            // Sorting makes equal sets equal vectors.
            let mut elements = self.sequence('}', depth)?;
            sort::by_key(&mut elements, Edn::to_string);
            return Ok(Edn::Vector(elements));
        }

        let tag = self.token();
        let form = self.form(depth + 1)?;
        Ok(match (tag, &form) {
            ("inst", Edn::Scalar(Value::Text(text))) => Edn::Other(instant(text)),
            ("uuid", Edn::Scalar(Value::Text(text))) => {
                Edn::Other(format!("#uuid {}", Value::from(text.to_lowercase())))
            }
            _ => form,
        })
    }

    fn sequence(&mut self, close: char, depth: usize) -> Result<Vec<Edn>, HistoryError> {
        self.consume(1);
        let mut elements = Vec::new();
        loop {
            self.skip_blank(depth)?;
            if self.consume_if(|c| c == close).is_some() {
                return Ok(elements);
            }
            elements.push(self.form(depth + 1)?);
        }
    }

    fn map(&mut self, depth: usize) -> Result<Edn, HistoryError> {
        self.consume(1);
        let mut entries: Vec<(Edn, Edn)> = Vec::new();
        loop {
            self.skip_blank(depth)?;
            if self.consume_if(|c| c == '}').is_some() {
                return Ok(Edn::Map(entries));
            }

            let key = self.form(depth + 1)?;
            if entries.iter().any(|(other, _)| *other == key) {
                return Err(self.bad(&format!("a map has the key {} twice", brief(&key))));
            }
            self.skip_blank(depth)?;
            if self.is_json && self.consume_if(|c| c == ':').is_none() {
                return Err(self.bad(&format!("the key {} is not followed by a colon", brief(&key))));
            }
            entries.push((key, self.form(depth + 1)?));
        }
    }

    fn string(&mut self) -> Result<Edn, HistoryError> {
        let mut text = String::new();
        let mut characters = self.rest.char_indices().skip(1);
        while let Some((index, character)) = characters.next() {
            match character {
                '"' => {
                    self.consume(index + 1);
                    return Ok(Edn::Scalar(text.into()));
                }
                '\\' => text.push(match characters.next() {
                    Some((_, 'n')) => '\n',
                    Some((_, 't')) => '\t',
                    Some((_, 'r')) => '\r',
                    Some((_, 'b')) => '\u{8}',
                    Some((_, 'f')) => '\u{c}',
                    Some((_, escaped @ ('"' | '\\' | '/'))) => escaped,
                    Some((index, 'u')) => {
                        let Some((character, length)) = escaped(&self.rest[index + 1..]) else {
                            return Err(self.bad("a string has a `\\u` that is not a character"));
                        };
                        // The rest of the escape is ASCII, so it has as many characters as bytes.
                        characters.nth(length - 1);
                        character
                    }
                    _ => return Err(self.bad("a string has an unknown escape")),
                }),
                other => text.push(other),
            }
        }

        Err(self.bad("a string has no closing quote"))
    }

    /// Reads a character, a constant, a number, a keyword or a symbol.
    fn atom(&mut self) -> Result<Edn, HistoryError> {
        // What follows a backslash is a character, even a bracket.
        let escaped = self.rest.strip_prefix('\\').and_then(|rest| rest.chars().next());
        if let Some(character) = escaped {
            self.consume(1 + character.len_utf8());
            let rest = self.token();
            return Ok(Edn::Other(format!("\\{character}{rest}")));
        }

        let token = self.token();
        Ok(match token {
            "" => return Err(self.bad("a form is missing")),
            "nil" => Edn::Nil,
            "null" if self.is_json => Edn::Nil,
            "true" => Edn::Bool(true),
            "false" => Edn::Bool(false),
            _ => {
                // The suffix `N` marks a big integer, which is an ordinary number if it fits 64 bits.
                let digits = token.strip_suffix('N').unwrap_or(token);
                if let Some(number) = Value::parse_number(digits) {
                    Edn::Scalar(Value::Number(number))
                } else if let Some(name) = token.strip_prefix(':') {
                    Edn::Keyword(name.to_owned())
                } else {
                    Edn::Other(token.to_owned())
                }
            }
        })
    }

    fn token(&mut self) -> &'a str {
        let ends = |c: char| c.is_whitespace() || ",;\"{}[]()".contains(c);
        let end = self.rest.find(ends).unwrap_or(self.rest.len());
        self.consume(end)
    }

    /// Skips spaces, commas, comments, and forms that `#_` discards.
    fn skip_blank(&mut self, depth: usize) -> Result<(), HistoryError> {
        loop {
            let end = self.rest.find(|c: char| !c.is_whitespace() && c != ',').unwrap_or(self.rest.len());
            self.consume(end);
            if self.rest.starts_with(';') {
                self.consume(self.rest.find('\n').unwrap_or(self.rest.len()));
            } else if self.rest.starts_with("#_") {
                self.consume(2);
                self.form(depth + 1)?;
            } else {
                return Ok(());
            }
        }
    }

    fn consume_if(&mut self, wanted: impl Fn(char) -> bool) -> Option<char> {
        let next = self.rest.chars().next().filter(|next| wanted(*next))?;
        self.consume(next.len_utf8());
        Some(next)
    }

    /// Advances by this many bytes, counts the lines in them, and returns them.
    fn consume(&mut self, bytes: usize) -> &'a str {
        let (consumed, rest) = self.rest.split_at(bytes);
        self.line += consumed.matches('\n').count();
        self.rest = rest;
        consumed
    }

    pub(crate) fn bad(&self, reason: &str) -> HistoryError {
        HistoryError::Log { line: self.line, reason: reason.to_owned() }
    }
}

/// Normalizes an instant to UTC, because programs write one with different offsets, and with more or fewer
/// digits after the second.
fn instant(text: &str) -> String {
    let moment = date::parse(text).and_then(Result::ok).filter(|date| date.has_offset);
    let text = moment.map_or_else(|| text.to_owned(), |date| date::text(date.nanoseconds, true));
    format!("#inst {}", Value::from(text))
}

/// Returns the shortest way to write a number with a point or an exponent; any other text as it is.
pub(super) fn fraction(text: &str) -> Cow<'_, str> {
    // With more digits, two different numbers may round to the same `f64`.
    if text.trim_matches(['0', '.']).bytes().filter(u8::is_ascii_digit).count() > f64::DIGITS as usize {
        return Cow::Borrowed(text);
    }
    let is_fraction = text.starts_with(|first: char| first.is_ascii_digit() || "+-.".contains(first))
        && text.contains(['.', 'e', 'E']);
    let number = text.parse::<f64>().ok().filter(|number| is_fraction && number.is_finite());
    number.map_or(Cow::Borrowed(text), |number| format!("{number:?}").into())
}

/// Returns the character that the four digits after a `\u` name, or twice four of them, and how many bytes
/// that took.
fn escaped(rest: &str) -> Option<(char, usize)> {
    let unit = |from: usize| {
        let digits = rest.get(from..from + 4)?;
        if !digits.bytes().all(|digit| digit.is_ascii_hexdigit()) {
            return None;
        }
        u16::from_str_radix(digits, 16).ok()
    };

    let first = unit(0)?;
    if let Some(Ok(character)) = char::decode_utf16([first]).next() {
        return Some((character, 4));
    }

    // The first unit is half of a surrogate pair.
    if rest.get(4..6) != Some("\\u") {
        return None;
    }
    let character = char::decode_utf16([first, unit(6)?]).next()?.ok()?;
    Some((character, 10))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn reads(text: &str, expected: &str) {
        let form = Reader::new(text).next_form().unwrap_or_else(|error| panic!("{text}: {error}"));
        assert_eq!(form.expect("a form").to_string(), expected, "{text}");
    }

    #[test]
    fn forms_are_read_as_they_are_written() {
        reads("[1 -2 3N 1.5 1/3 ##Inf :a :a/b sym nil true]", "[1 -2 3 1.5 1/3 #Inf :a :a/b sym nil true]");
        reads("#{3 1 2}", "[1 2 3]");
        reads("#jepsen.history.Op{:b 1, :a (2 #_3 4)} ; said", "{:a [2 4], :b 1}");
        reads(r#"[\a \( "caf\u00e9 \ud83d\ude00 \b\/"]"#, "[\\a \\( \"café 😀 \\b/\"]");
        for text in [r#""\u00g9""#, r#""\ud83d""#, r#""\u+123""#, r#""\u1""#, r#""\x""#] {
            assert!(Reader::new(text).next_form().is_err(), "{text}");
        }
        let json = Reader::json(r#"{"a": [null, {"b":1.5}], "c" : "d"}"#).next_form().expect("JSON");
        assert_eq!(json.expect("a form").to_string(), r#"{"a" [nil {"b" 1.5}], "c" "d"}"#);
        assert!(Reader::json(r#"{"a" 1}"#).next_form().is_err());
    }

    #[test]
    fn a_value_is_the_same_however_it_is_written() {
        let value = |text: &str| {
            let form = Reader::new(text).next_form().unwrap_or_else(|error| panic!("{text}: {error}"));
            form.expect("a form").value().expect("it is no nil")
        };

        for [one, other] in [
            ["1.50", "1.5"],
            ["15e-1", "1.5"],
            ["[1.50]", "[1.5]"],
            [r#"#inst "2024-05-01T12:00:00.000-00:00""#, r#"#inst "2024-05-01T14:00:00+02:00""#],
            [r#"{:at #inst "2024-05-01T12:00:00.5Z"}"#, r#"{:at #inst "2024-05-01T12:00:00.500Z"}"#],
            [
                r#"#uuid "F81D4FAE-7DEC-11D0-A765-00A0C91E6BF6""#,
                r#"#uuid "f81d4fae-7dec-11d0-a765-00a0c91e6bf6""#,
            ],
            ["{:a 1, :b 2}", "{:b 2 :a 1}"],
            ["#{1 2}", "#{2 1}"],
        ] {
            assert_eq!(value(one), value(other));
        }

        for [one, other] in [
            [":a", r#""a""#],
            [r#"#inst "2024-05-01T12:00:00Z""#, r#"#inst "2024-05-01T12:00:00.001Z""#],
            [r#"#inst "2024-05-01T12:00:00Z""#, r#""2024-05-01T12:00:00Z""#],
            ["1.5", "1.25"],
            ["[:a]", r#"["a"]"#],
        ] {
            assert_ne!(value(one), value(other));
        }
    }
}
