//! Conditions on a marking, such as `critical_1 + critical_2 >= 2, lock = 0`.
use std::ops::RangeInclusive;

use crate::Net;

/// Comparisons that must all hold. Each compares the tokens in a sum of places with a number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition(Vec<(Vec<usize>, RangeInclusive<u64>)>);

impl Condition {
    /// Reads comparisons with `<`, `<=`, `=`, `>=` or `>`, separated by commas. A sum alone means `>= 1`.
    ///
    /// # Errors
    /// The text names no place of this net, or compares with something other than a whole number.
    pub fn parse(net: &Net, text: &str) -> Result<Condition, String> {
        // Process miners give places names with commas and other signs in them.
        if let Some(place) = net.places.iter().position(|place| place.name == text.trim()) {
            return Ok(Condition(vec![(vec![place], 1..=u64::MAX)]));
        }
        let mut comparisons = Vec::new();
        for part in text.split(',') {
            let (sum, rest) = part.split_at(part.find(['<', '=', '>', '!']).unwrap_or(part.len()));
            let number = rest.trim_start_matches(['<', '=', '>', '!']);
            let tokens =
                match (&rest[..rest.len() - number.len()], number.trim().parse::<u32>().map(u64::from)) {
                    ("", _) => 1..=u64::MAX,
                    (">=", Ok(number)) => number..=u64::MAX,
                    (">", Ok(number)) => number + 1..=u64::MAX,
                    ("=" | "==", Ok(number)) => number..=number,
                    ("<=", Ok(number)) => 0..=number,
                    ("<", Ok(number @ 1..)) => 0..=number - 1,
                    ("<", Ok(0)) => return Err("no place has fewer than 0 tokens".into()),
                    _ => {
                        return Err(format!(
                            "`{}` is no comparison; write, for example, `a + b >= 2`",
                            part.trim()
                        ));
                    }
                };
            let mut places = Vec::new();
            // The name of a place may itself have a plus sign, as in `NAD+`.
            let is_one_name = net.places.iter().any(|place| place.name == sum.trim());
            for name in sum.split(|sign: char| sign == '+' && !is_one_name).map(str::trim) {
                places.push(net.places.iter().position(|place| place.name == name).ok_or_else(|| {
                    let some: Vec<_> = net.places.iter().take(8).map(|place| &*place.name).collect();
                    let more = if net.places.len() > some.len() { ", …" } else { "" };
                    format!("the net has no place `{name}`; it has {}{more}", some.join(", "))
                })?);
            }
            comparisons.push((places, tokens));
        }
        Ok(Condition(comparisons))
    }

    pub fn holds(&self, marking: &[u64]) -> bool {
        self.0.iter().all(|(places, tokens)| {
            tokens.contains(&places.iter().fold(0, |sum: u64, place| sum.saturating_add(marking[*place])))
        })
    }

    /// Whether more tokens never make the condition false. Coverability decides such a condition.
    pub(crate) fn is_upward_closed(&self) -> bool {
        self.0.iter().all(|(_, tokens)| *tokens.end() == u64::MAX)
    }
}
