//! The sections of a cfg file, as far as checks need to read or replace them.
use std::ops::Range;

use crate::translate;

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
];

/// The text of a file, without a byte order mark and with Unix line ends.
pub(crate) fn plain(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n")
}

/// What the cfg says with `CHECK_DEADLOCK`.
pub(crate) fn checks_deadlock(cfg: &str) -> Option<bool> {
    deadlock_settings(cfg).last().map(|(_, is_on)| *is_on)
}

/// Blanks `CHECK_DEADLOCK` out, which older versions of TLC do not know. Lines keep their numbers.
pub(crate) fn without_deadlock_setting(cfg: &str) -> String {
    let mut text = cfg.to_owned();
    for (range, _) in deadlock_settings(cfg) {
        let blanks: String =
            cfg[range.clone()].bytes().map(|byte| if byte == b'\n' { '\n' } else { ' ' }).collect();
        text.replace_range(range, &blanks);
    }
    text
}

/// Each `CHECK_DEADLOCK` outside comments and strings, with its place and its value.
fn deadlock_settings(cfg: &str) -> Vec<(Range<usize>, bool)> {
    let tokens = translate::cfg_words(cfg);
    let setting = |pair: &[(Range<usize>, String)]| match (&*pair[0].1, &*pair[1].1) {
        ("CHECK_DEADLOCK", value @ ("TRUE" | "FALSE")) => {
            Some((pair[0].0.start..pair[1].0.end, value == "TRUE"))
        }
        _ => None,
    };
    tokens.windows(2).filter_map(setting).collect()
}

/// The words of a cfg without its comments, each with the section that it is in or begins.
fn words(cfg: &str) -> impl Iterator<Item = (&str, &str)> {
    let lines = cfg.lines().map(|line| line.split_once("\\*").map_or(line, |(code, _)| code));
    lines.flat_map(str::split_whitespace).scan("", |section, word| {
        if SECTIONS.contains(&word) {
            *section = word;
        }
        Some((*section, word))
    })
}

fn is_checked(section: &str) -> bool {
    section.starts_with("INVARIANT") || section.starts_with("PROPERT")
}

/// The invariants and properties that a cfg checks, each with the keyword of its section.
pub(crate) fn checked(cfg: &str) -> impl Iterator<Item = (&str, &str)> {
    let mut section = "";
    translate::cfg_words(cfg).into_iter().filter_map(move |(range, word)| {
        let keyword = SECTIONS.iter().find(|it| **it == word);
        section = keyword.unwrap_or(&section);
        (keyword.is_none() && is_checked(section)).then(|| (section, &cfg[range]))
    })
}

/// The definitions that a cfg puts in the place of others.
pub(crate) fn replacements(cfg: &str) -> impl Iterator<Item = &str> {
    words(cfg).zip(words(cfg).skip(1)).filter(|((_, word), _)| *word == "<-").map(|(_, (_, name))| name)
}

/// Returns the same model with no invariant and no property.
pub(crate) fn unchecked(cfg: &str) -> String {
    let kept = words(cfg).filter(|(section, _)| !is_checked(section)).map(|(_, word)| word);
    let words: Vec<_> = kept.collect();
    let begins_a_line = |at: usize| {
        SECTIONS.contains(&words[at]) || words.get(at + 1).is_some_and(|next| ["=", "<-"].contains(next))
    };
    let spaced =
        words.iter().enumerate().flat_map(|(at, word)| [if begins_a_line(at) { "\n" } else { " " }, word]);
    spaced.chain(["\n"]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn properties_are_told_from_the_rest() {
        let cfg = "SPECIFICATION Spec \\* PROPERTY Not\nINVARIANTS A\n  B\nCONSTANTS RM = {r1, r2} X <- Y\nPROPERTY C";
        assert_eq!(
            checked(cfg).collect::<Vec<_>>(),
            [("INVARIANTS", "A"), ("INVARIANTS", "B"), ("PROPERTY", "C")]
        );
        assert_eq!(replacements(cfg).collect::<Vec<_>>(), ["Y"]);
        assert_eq!(unchecked(cfg), "\nSPECIFICATION Spec\nCONSTANTS\nRM = {r1, r2}\nX <- Y\n");
    }
}
