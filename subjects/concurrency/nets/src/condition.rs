//! Conditions on a marking, such as `critical_1 + critical_2 >= 2, lock = 0`.
use std::{num::IntErrorKind, ops::RangeInclusive};

use crate::Net;

/// A sum of `u64::MAX` stands for any number of tokens, so the numbers of a condition stay well below it.
const TOO_LARGE: u64 = 1 << 63;

/// Comparisons that must all hold. Each compares the tokens in a sum of places with a number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition(Vec<(Vec<usize>, RangeInclusive<u64>)>);

impl Condition {
    /// Reads comparisons with `<`, `<=`, `=`, `>=` or `>`, separated by commas. A sum alone means `>= 1`.
    ///
    /// # Errors
    /// Fails if the text names no place of this net or several at once, or compares with something other than
    /// a whole number.
    pub fn parse(net: &Net, text: &str) -> Result<Condition, String> {
        let names = net.places.iter().map(|place| place.name.clone()).zip(0..).collect();
        Names { names, ids: Vec::new() }.condition(net, text)
    }

    /// Says whether all comparisons are true. Panics if the marking lacks a place that the condition reads.
    pub fn holds(&self, marking: &[u64]) -> bool {
        self.0.iter().all(|(places, tokens)| {
            tokens.contains(&places.iter().fold(0, |sum: u64, place| sum.saturating_add(marking[*place])))
        })
    }

    /// Returns whether more tokens never make the condition false. Coverability decides such a condition.
    pub(crate) fn is_upward_closed(&self) -> bool {
        self.0.iter().all(|(_, tokens)| *tokens.end() == u64::MAX)
    }
}

/// The words that stand for places, each with its place. A reference place gives its place a further id and
/// name.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Names {
    pub names: Vec<(String, usize)>,
    pub ids: Vec<(String, usize)>,
}

impl Names {
    pub(crate) fn condition(&self, net: &Net, text: &str) -> Result<Condition, String> {
        // Process miners give places names with commas and other signs in them.
        let whole =
            self.whole(text.trim(), &[',', '<', '=', '>', '!'], || self.comparisons(net, text).is_ok())?;
        whole.map_or_else(
            || self.comparisons(net, text),
            |place| Ok(Condition(vec![(vec![place], 1..=u64::MAX)])),
        )
    }

    fn comparisons(&self, net: &Net, text: &str) -> Result<Condition, String> {
        let too_large = || "a number must be below 2^63".to_owned();
        let mut comparisons = Vec::new();
        for part in text.split(',') {
            let (sum, rest) = part.split_at(part.find(['<', '=', '>', '!']).unwrap_or(part.len()));
            let number = rest.trim_start_matches(['<', '=', '>', '!']);
            let tokens = match (&rest[..rest.len() - number.len()], number.trim().parse::<u64>()) {
                ("", _) => 1..=u64::MAX,
                (_, Ok(TOO_LARGE..)) => return Err(too_large()),
                (_, Err(error)) if *error.kind() == IntErrorKind::PosOverflow => return Err(too_large()),
                (">=", Ok(number)) => number..=u64::MAX,
                (">", Ok(number)) => number + 1..=u64::MAX,
                ("=" | "==", Ok(number)) => number..=number,
                ("<=", Ok(number)) => 0..=number,
                ("<", Ok(number @ 1..)) => 0..=number - 1,
                ("<", Ok(0)) => return Err("no place has fewer than 0 tokens".into()),
                _ => {
                    return Err(format!(
                        "`{}` is not a comparison; write, for example, `a + b >= 2`",
                        part.trim()
                    ));
                }
            };

            let terms =
                || sum.split('+').map(|word| self.place(net, word.trim())).collect::<Result<Vec<_>, _>>();
            // The name of a place may itself have a plus sign, as in `NAD+`.
            let whole = self.whole(sum.trim(), &['+'], || terms().is_ok())?;
            comparisons.push((whole.map_or_else(terms, |place| Ok(vec![place]))?, tokens));
        }

        Ok(Condition(comparisons))
    }

    /// Returns the place that a text with one of these signs names as a whole. It is refused if the signs
    /// also make sense as operators.
    fn whole(
        &self,
        text: &str,
        signs: &[char],
        has_parts: impl Fn() -> bool,
    ) -> Result<Option<usize>, String> {
        let place = if text.contains(signs) { self.find(text)? } else { None };
        let is_explicit = text.starts_with("id:") || text.starts_with("name:");
        // Without ids this serves `Condition::parse`, which lets the whole name win.
        if place.is_some() && !is_explicit && !self.ids.is_empty() && has_parts() {
            let kind = if self.names.iter().any(|(name, _)| name == text) { "name" } else { "id" };
            return Err(format!(
                "`{text}` is ambiguous: it is one place, and also an expression; write `{kind}:{text}` for the place, or change \
                 the spaces around the signs for the expression"
            ));
        }
        Ok(place)
    }

    fn place(&self, net: &Net, word: &str) -> Result<usize, String> {
        self.find(word)?.ok_or_else(|| {
            let some: Vec<_> = net.places.iter().take(8).map(|place| &*place.name).collect();
            let more = if net.places.len() > some.len() { ", …" } else { "" };
            format!("the net has no place `{word}`; it has {}{more}", some.join(", "))
        })
    }

    /// Returns the only place that a word can mean, if there is any.
    fn find(&self, word: &str) -> Result<Option<usize>, String> {
        let mut places = Vec::new();
        for (prefix, words) in [("name:", &self.names), ("id:", &self.ids)] {
            let fitting = words
                .iter()
                .filter(|(known, _)| known == word || Some(&**known) == word.strip_prefix(prefix));
            places.extend(fitting.map(|(_, place)| *place));
        }
        places.sort_unstable();
        places.dedup();
        if places.len() < 2 {
            return Ok(places.pop());
        }
        let described: Vec<_> = places.iter().take(8).map(|place| self.describe(*place)).collect();
        Err(format!(
            "`{word}` is ambiguous: it fits {} places; write {}",
            places.len(),
            described.join(", or ")
        ))
    }

    fn describe(&self, place: usize) -> String {
        let [id, name] = [&self.ids, &self.names].map(|words| words.iter().find(|(_, it)| *it == place));
        match (id, name) {
            (Some((id, _)), Some((name, _))) => format!("`id:{id}` for the place named `{name}`"),
            (Some((id, _)), None) => format!("`id:{id}` for the place without a name"),
            (None, _) => format!("a name of its own for place {place}"),
        }
    }
}
