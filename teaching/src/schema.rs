//! Puts all mutants of a solution into one file, each behind a switch, so that one build serves all of them
//! ("mutant schemata").
use std::{cmp::Reverse, collections::BTreeSet, ops::Range};

use crate::mutants::{Change, Mutant};

/// The environment variable that holds the number of the mutant to turn on.
pub(crate) const MUTANT: &str = "SYNOD_MUTANT";

/// A solution with switches.
pub(crate) struct Schema {
    pub(crate) text: String,
    /// The code that was inserted before and after the original, with the number of its mutant.
    pieces: Vec<(usize, Range<usize>)>,
}

impl Schema {
    /// Mutants are numbered by their indices in `mutants`. Those in `left_out` get no switch.
    pub(crate) fn of(solution: &str, mutants: &[Mutant], left_out: &BTreeSet<usize>) -> Schema {
        // At one byte, code closes before other code opens, and the switch of a longer range encloses that of
        // a shorter one.
        let mut insertions = Vec::new();
        let mut bodies = BTreeSet::new();
        for (number, Mutant { at, change, .. }) in mutants.iter().enumerate() {
            if left_out.contains(&number) {
                continue;
            }
            let on = format!("is_mutant({number})");
            let (before, after) = match change {
                Change::Replace(code) => (format!("(if !{on} {{ "), format!(" }} else {{ {code} }})")),
                Change::Drop => (format!("if !{on} {{ "), " }".to_owned()),
                Change::NoMatch => (format!("!{on} && "), String::new()),
                // This mutant moves the statement's outputs before the function's earlier effects. The
                // template defines `send_first`.
                Change::Early { body } => {
                    bodies.insert(*body);
                    let send = format!("if {on} {{ send_first(out, first_effect, own_effect) }}");
                    ("{ let own_effect = out.as_slice().len(); ".to_owned(), format!("; {send} }}"))
                }
            };
            // An insertion sorts by its byte, then by its depth if it opens a switch, then by its reversed
            // depth if it closes one.
            let depth = (Reverse(at.len()), number);
            insertions.push(((at.start, Some(depth), None), Some(number), before));
            insertions.push(((at.end, None, Some(Reverse(depth))), Some(number), after));
        }
        let first_effect = "let first_effect = out.as_slice().len();";
        insertions.extend(bodies.into_iter().map(|at| ((at, None, None), None, first_effect.to_owned())));
        insertions.sort();
        let mut text = String::new();
        let mut pieces = Vec::new();
        let mut copied = 0;
        for ((at, ..), number, code) in insertions {
            text += &solution[copied..at];
            copied = at;
            pieces.extend(number.map(|number| (number, text.len()..text.len() + code.len())));
            text += &code;
        }
        text += &solution[copied..];
        text += &include_str!("../template/switch.rs.in").replace("VARIABLE", MUTANT);
        Schema { text, pieces }
    }

    /// Returns the mutant that has most likely caused a compiler's error at these spans, the primary one
    /// first.
    pub(crate) fn culprit(&self, spans: &[Range<usize>]) -> Option<usize> {
        let at = |span: &Range<usize>| self.pieces.iter().find(|(_, piece)| piece.contains(&span.start));
        if let Some((number, _)) = spans.iter().find_map(at) {
            return Some(*number);
        }
        // The error is in original code, so the innermost switch around it is blamed, or else the last one
        // before its end.
        let span = spans.first()?;
        let mut before = self.pieces.iter().rev().filter(|(_, piece)| piece.start < span.end);
        let closes_later =
            |number| self.pieces.iter().any(|(it, piece)| *it == number && piece.start >= span.end);
        let around = before.clone().find(|(number, _)| closes_later(*number));
        around.or_else(|| before.next()).map(|(number, _)| *number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mutants::mutants;

    #[test]
    fn switches_nest_and_an_error_is_traced_to_its_mutant() {
        let solution = "fn f() { g(a + 1); }";
        let all = mutants(solution).unwrap();
        let schema = Schema::of(solution, &all, &BTreeSet::new());
        let body = "if !is_mutant(0) { g((if !is_mutant(1) { a + (if !is_mutant(2) { 1 } else { 2 }) } else { a - 1 })); }";
        assert!(schema.text.contains(body), "{}", schema.text);
        let minus = schema.text.find("a - 1").unwrap();
        assert_eq!(schema.culprit(std::slice::from_ref(&(minus..minus + 5))), Some(1));
        assert!(Schema::of(solution, &all, &[0, 1, 2].into()).text.starts_with(solution));
    }
}
