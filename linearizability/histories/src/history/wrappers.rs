//! Handles logs that print the result of a read inside a wrapper, such as `Some(5)`, `Optional[5]` or `b'5'`.
use std::{iter, ops::Range, sync::Arc};

use super::{Answer, HistoryBuilder, Packed};
use crate::{
    HistoryError, Value,
    format::{answers::number, legend::flag, truncate::brief},
    function::Function,
    hash::FastSet,
    symbol::Symbol,
};

const BRACKETS: [(char, char); 5] = [('(', ')'), ('[', ']'), ('{', '}'), ('"', '"'), ('\'', '\'')];
const MAX_LAYERS: usize = 4;
/// The longest appended value that is recognised at the start of a result.
const MAX_PREFIX: usize = 64;

impl HistoryBuilder {
    /// Removes the wrappers that the legend declares.
    pub(super) fn unwrap_results(&mut self) {
        // Wrappers may be nested in another order than that of their flags, so each pass removes those that
        // have come to the outside.
        let wrappers = &self.legend.wrappers;
        let passes = wrappers.len().min(MAX_LAYERS);
        let mut unwrapped = FastSet::default();
        for (pattern, unwraps) in iter::repeat_n(wrappers, passes).flatten() {
            if !unwraps {
                continue;
            }
            let Some((before, after)) = pattern.split_once('*') else { continue };
            let written = self.written_values();
            let interner = Arc::make_mut(&mut self.history.interner);

            for (index, operation) in self.history.operations.iter_mut().enumerate() {
                let Some(Value::Text(text)) = result(operation).and_then(|found| interner.value(found))
                else {
                    continue;
                };
                let Some(inner) = text.strip_prefix(before).and_then(|rest| rest.strip_suffix(after)) else {
                    continue;
                };
                if passes > 1 && !unwrapped.insert((index, pattern)) {
                    continue;
                }

                // The wrapper hides whether its content is a text or a number, so the writes decide.
                let [as_text, as_number] = spellings(inner);
                let is_text = interner.known(&as_text).is_some_and(|symbol| written.contains(&symbol));
                operation.class.answer =
                    Answer::Value(interner.symbol(if is_text { &as_text } else { &as_number }));
            }
        }
    }

    /// Refuses a history in which a read finds a written value in an undeclared wrapper, unless the log
    /// prints other results bare.
    pub(super) fn refuse_wrapped_results(&self) -> Result<(), HistoryError> {
        let (operations, interner) = (&self.history.operations, &self.history.interner);
        if !self.legend.lists_readings || interner.texts().all(|text| layers(text).next().is_none()) {
            return Ok(());
        }
        let written = self.written_values();
        let has_wrappers = self.legend.wrappers.iter().any(|(_, unwraps)| *unwraps);
        if !has_wrappers && operations.iter().filter_map(result).any(|found| written.contains(&found)) {
            return Ok(());
        }

        let is_written =
            |value: &Value| interner.known(value).is_some_and(|symbol| written.contains(&symbol));
        // A read after several appends only begins with a written value.
        let has_appends = operations.iter().any(|operation| operation.class.function == Function::Append);
        let is_known = |text: &str| {
            let max_prefix = if has_appends { MAX_PREFIX } else { 0 };
            let ends = text.char_indices().skip(1).take(max_prefix).map(|(end, _)| end);
            ends.chain([text.len()]).any(|end| spellings(&text[..end]).iter().any(is_written))
        };

        for operation in operations {
            let Some(Value::Text(text)) = result(operation).and_then(|found| interner.value(found)) else {
                continue;
            };
            if is_known(&text) {
                continue;
            }
            let Some(inner) = layers(&text).find(|inner| is_known(&text[inner.clone()])) else { continue };
            let pattern = format!("{}*{}", &text[..inner.start], &text[inner.end..]);
            if self.legend.wrappers.iter().any(|(known, _)| *known == pattern)
                || self.legend.is_absent(&text).is_some()
            {
                continue;
            }

            let meanings = ["unwrap", "literal"];
            let [unwrap, literal] = meanings.map(|meaning| flag("value", &pattern, meaning));
            let reason = format!(
                "this `{}` found {}, and an operation wrote {}; pass {unwrap} if the log added the wrapper, or {literal} if the \
                 store returned it",
                operation.class.function.name(),
                brief(&text),
                brief(&text[inner])
            );
            let readings = meanings.map(|meaning| format!("{pattern}={meaning}"));
            return Err(HistoryError::DoubtfulValue { line: operation.line as usize, reason, readings });
        }
        Ok(())
    }

    fn written_values(&self) -> FastSet<Symbol> {
        self.history.operations.iter().filter_map(|operation| operation.class.put()).collect()
    }
}

fn result(operation: &Packed) -> Option<Symbol> {
    match operation.class.answer {
        Answer::Value(found) if operation.class.function.finds_values() => Some(found),
        _ => None,
    }
}

/// Returns the value as a text, and then as a number if it can be one.
fn spellings(text: &str) -> [Value; 2] {
    [text.into(), number(text).map_or_else(|| text.into(), Value::Number)]
}

/// Returns the place of each wrapper's content, from the outside in: `Some(5)` and then `5` for
/// `Ok(Some(5))`.
pub(super) fn layers(text: &str) -> impl Iterator<Item = Range<usize>> {
    let content = |outer: &Range<usize>| {
        let whole = &text[outer.clone()];
        if let Some(rest) = whole.strip_prefix("Just ").or(whole.strip_prefix("Some ")) {
            return Some(outer.end - rest.len()..outer.end);
        }
        let rest =
            whole.trim_start_matches(|letter: char| letter.is_alphanumeric() || "_:.".contains(letter));
        let inner =
            BRACKETS.iter().find_map(|(open, close)| rest.strip_prefix(*open)?.strip_suffix(*close))?;
        Some(outer.end - 1 - inner.len()..outer.end - 1)
    };
    iter::successors(content(&(0..text.len())), content).take(MAX_LAYERS)
}
