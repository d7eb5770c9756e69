//! The sections of a cfg file, as far as checks need to read or replace them.
use std::{io, ops::Range, path::Path};

use crate::translate::{Lexeme, lexemes};

pub(crate) const SECTIONS: &[&str] = &[
    "SPECIFICATION",
    "INIT",
    "NEXT",
    "CONSTANT",
    "CONSTANTS",
    "CONSTRAINT",
    "CONSTRAINTS",
    "ACTION_CONSTRAINT",
    "ACTION_CONSTRAINTS",
    "SYMMETRY",
    "VIEW",
    "CHECK_DEADLOCK",
    "INVARIANT",
    "INVARIANTS",
    "PROPERTY",
    "PROPERTIES",
    "ALIAS",
    "POSTCONDITION",
    "POSTCONDITIONS",
    "_POSSIBLE",
    "_PERIODIC",
    "_RL_REWARD",
];

/// TLC also checks the formulas of these sections, which get no line in a report.
pub(crate) const OTHER_CHECKS: [&str; 3] = ["POSTCONDITION", "POSTCONDITIONS", "_POSSIBLE"];

/// Returns the text of a file, with Unix line ends.
pub(crate) fn read_text(path: &Path) -> io::Result<String> {
    Ok(synod_cli_encoding::read(path)?.replace("\r\n", "\n").replace('\r', "\n"))
}

/// Returns the cfg's `CHECK_DEADLOCK` setting.
pub(crate) fn checks_deadlock(cfg: &str) -> Option<bool> {
    deadlock_settings(cfg).last().map(|(_, is_on)| *is_on)
}

/// Blanks `CHECK_DEADLOCK` out, which older versions of TLC do not know. Lines keep their numbers.
pub(crate) fn without_deadlock_setting(cfg: &str) -> String {
    blanked(cfg, deadlock_settings(cfg).into_iter().map(|(range, _)| range))
}

pub(crate) fn without_section(cfg: &str, keyword: &str) -> String {
    blanked(cfg, tokens(cfg).filter(|(section, _)| *section == keyword).map(|(_, token)| token.bytes))
}

fn blanked(cfg: &str, ranges: impl Iterator<Item = Range<usize>>) -> String {
    let mut text = cfg.to_owned();
    for range in ranges {
        let blanks: String =
            cfg[range.clone()].bytes().map(|byte| if byte == b'\n' { '\n' } else { ' ' }).collect();
        text.replace_range(range, &blanks);
    }
    text
}

/// Returns each `CHECK_DEADLOCK` outside comments and strings, with its place and its value.
fn deadlock_settings(cfg: &str) -> Vec<(Range<usize>, bool)> {
    let setting = |pair: &[Lexeme]| match (&*pair[0].text, &*pair[1].text) {
        ("CHECK_DEADLOCK", value @ ("TRUE" | "FALSE")) => {
            Some((pair[0].bytes.start..pair[1].bytes.end, value == "TRUE"))
        }
        _ => None,
    };
    lexemes(cfg).windows(2).filter_map(setting).collect()
}

/// Returns the tokens of a cfg, each with the section that it is in or begins.
fn tokens(cfg: &str) -> impl Iterator<Item = (&str, Lexeme)> {
    lexemes(cfg).into_iter().scan("", |section, token| {
        *section = SECTIONS.iter().find(|it| **it == token.text).unwrap_or(section);
        Some((*section, token))
    })
}

pub(crate) fn has_section(cfg: &str, keywords: &[&str]) -> bool {
    tokens(cfg).any(|(section, _)| keywords.contains(&section))
}

fn is_property_section(section: &str) -> bool {
    section.starts_with("INVARIANT") || section.starts_with("PROPERT")
}

/// Returns the invariants and properties that a cfg checks, each with the keyword of its section.
pub(crate) fn checked_properties(cfg: &str) -> impl Iterator<Item = (&str, &str)> {
    tokens(cfg)
        .filter(|(section, token)| is_property_section(section) && token.is_name && token.text != *section)
        .map(|(section, token)| (section, &cfg[token.bytes]))
}

/// Replaces each keyword of a newer TLC by one whose names are no properties. TLC's new keywords begin with `_`,
/// and `is_defined` tells them from such names of the spec.
pub(crate) fn without_unknown_keywords(cfg: &str, is_defined: impl Fn(&str) -> bool) -> String {
    let mut text = cfg.to_owned();
    for token in lexemes(cfg).into_iter().rev() {
        if token.is_name && token.text.starts_with('_') && !is_defined(&token.text) {
            text.replace_range(token.bytes, "ALIAS");
        }
    }
    text
}

/// Returns the names on the right of each `<-`.
pub(crate) fn replacements(cfg: &str) -> impl Iterator<Item = &str> {
    let pairs = lexemes(cfg).into_iter().zip(lexemes(cfg).into_iter().skip(1));
    pairs.filter(|(sign, _)| sign.text == "<-").map(|(_, name)| &cfg[name.bytes])
}

/// Returns the same model with no invariant and no property.
pub(crate) fn without_properties(cfg: &str) -> String {
    let mut kept = tokens(cfg).filter(|(section, _)| !is_property_section(section)).peekable();
    let mut text = String::new();
    while let Some((section, token)) = kept.next() {
        let begins_a_line =
            token.text == section || kept.peek().is_some_and(|(_, next)| ["=", "<-"].contains(&&*next.text));
        // The token was set apart from the previous one in the source, so it needs a separator here too.
        if token.has_space_before {
            text.push(if begins_a_line { '\n' } else { ' ' });
        }
        text += &token.text;
    }
    text + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn properties_are_told_from_the_rest() {
        let cfg = "SPECIFICATION Spec \\* PROPERTY Not\nINVARIANTS A\n  B\nCONSTANTS RM = {r1, r2} X <- Y\nPROPERTY C";
        assert_eq!(checked_properties("INVARIANT A _POSSIBLE B").count(), 1);
        assert_eq!(
            checked_properties(cfg).collect::<Vec<_>>(),
            [("INVARIANTS", "A"), ("INVARIANTS", "B"), ("PROPERTY", "C")]
        );
        assert_eq!(replacements(cfg).collect::<Vec<_>>(), ["Y"]);
        assert_eq!(without_properties(cfg), "\nSPECIFICATION Spec\nCONSTANTS\nRM = {r1, r2}\nX <- Y\n");
    }
}
