//! Checks keys whose only writes append strings, by treating them as logs.
//!
//! If no appended text begins with another one (a prefix code), then a text that was read can be taken apart
//! in one way at most, and says which appends it saw, in which order. The rest is as for a
//! [`log`](mod@super::log).
use super::{
    Operations, Shortcut,
    log::{self, Chain},
};
use crate::{Value, distinct, function::Function, history::Answer, symbol::Symbol};

pub(super) fn try_decide(operations: Operations<'_>) -> Shortcut {
    let Some(texts) = Texts::new(operations) else { return Shortcut::DoesNotApply };
    match texts.chain() {
        Ok(chain) => log::in_order(operations, chain),
        Err(core) => Shortcut::Core(core),
    }
}

struct Texts<'a> {
    /// The appended strings with their operations, in lexicographic order.
    appended: Vec<(&'a str, u32)>,
    /// The strings that were read, with their operations. Null counts as the empty string.
    read: Vec<(&'a str, u32)>,
    /// The initial value.
    initial: &'a str,
}

impl<'a> Texts<'a> {
    /// Returns `None` if a value is not a text, or if a text could be split into appends in two ways.
    fn new(operations: Operations<'a>) -> Option<Self> {
        let interner = operations.history.interner();
        let (initial, is_absent) = match operations.history.initial() {
            None => ("", true),
            Some(Value::Text(text)) => (&**text, false),
            Some(Value::Number(_)) => return None,
        };

        let mut texts = Texts { appended: Vec::new(), read: Vec::new(), initial };
        for (local, operation) in operations.iter() {
            match (operation.class.function, operation.class.answer) {
                (Function::Append, _) => {
                    texts.appended.push((interner.text(operation.class.arguments[0])?, local));
                }
                (Function::Get | Function::Read, Answer::Value(Symbol::NONE)) if is_absent => {
                    texts.read.push(("", local));
                }
                (Function::Get | Function::Read, Answer::Value(value)) => {
                    let text = interner.text(value)?;
                    // An absent key reads as null, so only an append of the empty text could explain this
                    // read.
                    if text.is_empty() && is_absent {
                        return None;
                    }
                    texts.read.push((text, local));
                }
                _ => return None,
            }
        }

        texts.appended.sort_unstable();
        // In sorted order, a text that is a prefix of any other is also a prefix of its successor.
        let is_code = texts.appended.windows(2).all(|pair| !pair[1].0.starts_with(pair[0].0));
        let is_empty = texts.appended.first().is_some_and(|(text, _)| text.is_empty());
        (is_code && !is_empty).then_some(texts)
    }

    fn chain(&self) -> Result<Chain, Vec<u32>> {
        let mut chain = Chain::default();
        let longest = self.read.iter().max_by_key(|(text, _)| text.len());
        let Some(&(longest, its_reader)) = longest else { return Ok(chain) };

        // Where in the longest text each append ends.
        let mut ends = vec![self.initial.len()];
        chain.appends = self.split_into_appends(longest, its_reader, &mut ends)?;
        for &(text, read) in &self.read {
            match ends.binary_search(&text.len()) {
                Ok(length) if longest.starts_with(text) => chain.reads.push((length as u32, read)),
                _ => {
                    let seen = self.split_into_appends(text, read, &mut Vec::new())?;
                    let both = chain.appends.into_iter().chain(seen).chain([read, its_reader]);
                    return Err(distinct(both));
                }
            }
        }
        Ok(chain)
    }

    /// Splits a string into its appends, and pushes the end offset of each onto `ends`.
    fn split_into_appends(&self, text: &str, read: u32, ends: &mut Vec<usize>) -> Result<Vec<u32>, Vec<u32>> {
        let Some(mut rest) = text.strip_prefix(self.initial) else { return Err(vec![read]) };
        let mut appends = Vec::new();
        let mut is_used = vec![false; self.appended.len()];
        while !rest.is_empty() {
            // Only the entry sorted just before `rest` can be its prefix.
            let behind = self.appended.partition_point(|&(appended, _)| appended <= rest);
            let found = behind.checked_sub(1).map(|index| (index, self.appended[index]));
            let Some((index, (appended, append))) = found.filter(|(_, (text, _))| rest.starts_with(text))
            else {
                return Err(vec![read]);
            };

            if std::mem::replace(&mut is_used[index], true) {
                return Err(distinct([append, read]));
            }
            rest = &rest[appended.len()..];
            appends.push(append);
            ends.push(text.len() - rest.len());
        }
        Ok(appends)
    }
}
