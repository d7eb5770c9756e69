//! Shortens the parts of a history that messages quote, since a single value can be megabytes long.
use std::fmt::{self, Write as _};

/// Shortens a long sentence by eliding its middle.
pub(crate) fn shortened(sentence: &str) -> String {
    const ENDS: usize = 150;
    if sentence.chars().nth(2 * ENDS).is_none() {
        return sentence.to_owned();
    }

    let beginning: String = sentence.chars().take(ENDS).collect();
    let mut end: Vec<char> = sentence.chars().rev().take(ENDS).collect();
    end.reverse();
    format!("{beginning} … {}", end.into_iter().collect::<String>())
}

/// Formats part of a history for a message, and truncates it if it is long.
pub(crate) fn brief(part: impl fmt::Display) -> String {
    /// Writes this many characters, and then refuses more, so that a value of 100 MB is never written out.
    struct Beginning {
        text: String,
        left: usize,
    }

    impl fmt::Write for Beginning {
        fn write_str(&mut self, more: &str) -> fmt::Result {
            for character in more.chars() {
                self.left = self.left.checked_sub(1).ok_or(fmt::Error)?;
                self.text.push(character);
            }
            Ok(())
        }
    }

    let mut beginning = Beginning { text: String::new(), left: 80 };
    if write!(beginning, "{part}").is_err() {
        beginning.text.push('…');
    }
    beginning.text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_value_is_not_repeated() {
        assert_eq!(brief("x"), "x");
        let long = brief("x".repeat(1000));
        assert_eq!((long.chars().count(), long.chars().last()), (81, Some('…')));
    }
}
