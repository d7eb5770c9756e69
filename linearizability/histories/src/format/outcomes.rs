//! Counts how the operations of a file ended, by the word that says so, and applies the meanings that the
//! user gives to words.
//!
//! An unfamiliar word counts as an unknown outcome, which never causes a false violation but may hide a real
//! one. So the [`Tally`] marks such words, and `synod lin` tries their other meanings before it reports a
//! pass. `History::read` refuses them.
//!
//! `false` and `fail` may mean a timeout, a refusal, a missing key or a false condition, separately for each
//! operation. A text in a column of errors may mean anything but success, unless it is a null, `0`, `false`
//! or `OK`. A `delete` that reports "not found" may have removed the key in an earlier attempt. `synod lin`
//! asks without trying if there are over four statuses, 200 errors, or a million operations in all tries.
use std::str::FromStr;

pub use super::legend::{argument, flag, matches};
use super::{columns::letters, http::Outcome, row::Row};
use crate::{Output, function::Function, hash::FastMap, sort};

/// What a word says about its operation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Meaning {
    /// The operation completed, and its result counts.
    Ok,
    /// The operation had no effect, and its client learned nothing.
    Fail,
    /// The operation may or may not have taken effect, as after a timeout.
    Unknown,
    /// A read found no value, or the condition of an operation was false.
    NotFound,
}

impl Meaning {
    pub(super) fn outcome(self, function: Function) -> Outcome {
        let may_find_nothing = Row::is_lookup(function) || function == Function::GetAndSet;
        match self {
            Meaning::Ok => Outcome::Answered,
            Meaning::Unknown => Outcome::Unknown,
            Meaning::NotFound if function == Function::Delete => {
                Outcome::AnsweredWith(Output::Value(0.into()))
            }
            Meaning::NotFound if may_find_nothing => Outcome::AnsweredWith(Output::Null),
            Meaning::NotFound if function.admits(&Output::Bool(false)).is_ok() => {
                Outcome::AnsweredWith(Output::Bool(false))
            }
            Meaning::Fail | Meaning::NotFound => Outcome::NoEffect,
        }
    }
}

/// A word with the meaning that the user gives it, as in `ACK=ok`.
#[derive(Clone, Debug)]
pub struct Definition {
    /// The status in the history, such as `ACK`. In `get:false`, the word is defined for one operation only.
    pub word: String,
    /// What that status says about an operation.
    pub meaning: Meaning,
}

impl Definition {
    /// Returns whether it is about this word, in any case. A `*` stands for any text.
    pub fn matches(&self, word: &str) -> bool {
        matches(&self.word, word) || self.scope().is_some_and(|(_, own)| own.eq_ignore_ascii_case(word))
    }

    /// Returns the operation and the word of a definition such as `get:false`.
    fn scope(&self) -> Option<(Function, &str)> {
        let (name, word) = self.word.split_once(':')?;
        Some((Function::named(name)?, word))
    }
}

/// Asks for the meaning of a status.
pub(crate) fn question(word: &str) -> String {
    format!(
        "pass {}, where MEANING is ok, fail, unknown, not-found or false",
        flag("outcome", word, "MEANING")
    )
}

impl FromStr for Definition {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const HOW: &str = "write WORD=ok, WORD=fail, WORD=unknown, WORD=not-found or WORD=false, with one word for each flag";
        let (word, meaning) = text.rsplit_once('=').filter(|(word, _)| !word.trim().is_empty()).ok_or(HOW)?;
        let meaning = match &*letters(meaning) {
            "ok" => Meaning::Ok,
            "fail" => Meaning::Fail,
            "unknown" => Meaning::Unknown,
            "notfound" | "false" => Meaning::NotFound,
            _ => return Err(HOW),
        };
        Ok(Definition { word: word.trim().to_owned(), meaning })
    }
}

/// The user's definitions. If several match, the first is used.
#[derive(Clone, Debug, Default)]
pub(crate) struct Glossary(pub(crate) Vec<Definition>);

impl Glossary {
    /// Looks up a word that the user has defined literally, not by a pattern. Only such a definition
    /// overrides a built-in meaning.
    pub(super) fn exact(&self, word: &str) -> Option<Meaning> {
        self.0.iter().find(|known| known.word.eq_ignore_ascii_case(word)).map(|known| known.meaning)
    }

    /// Looks up a word that the user has defined for this operation alone.
    pub(super) fn scoped(&self, function: Function, word: &str) -> Option<Meaning> {
        let applies = |(scope, own): (Function, &str)| scope == function && own.eq_ignore_ascii_case(word);
        self.0.iter().find(|known| known.scope().is_some_and(applies)).map(|known| known.meaning)
    }

    /// Looks up a word that the user has spelled out, for this operation or for all.
    pub(super) fn of(&self, function: Function, word: &str) -> Option<Meaning> {
        self.scoped(function, word).or_else(|| self.exact(word))
    }

    pub(super) fn by_pattern(&self, word: &str) -> Option<Meaning> {
        self.0.iter().find(|known| matches(&known.word, word)).map(|known| known.meaning)
    }

    /// Decides the outcome of an operation by a word that the reader does not know.
    pub(super) fn unfamiliar<'a>(&self, word: &'a str, function: Function) -> (Outcome, Evidence<'a>) {
        match self.of(function, word).or_else(|| self.by_pattern(word)) {
            Some(meaning) => (meaning.outcome(function), Evidence::Word(word)),
            None => (Outcome::Unknown, Evidence::Unfamiliar(word)),
        }
    }
}

/// The words for a request whose response was lost.
const LOST: &str = "timeout timedout etimedout deadlineexceeded unavailable indeterminate unknown info maybe eof brokenpipe epipe \
    connectionreset econnreset connectionrefused econnrefused connectionlost connectionclosed connectionaborted";

/// The words that network libraries put around those of `LOST` in their error messages.
const AROUND: &str = "error err errno exception request context client socket service rpc code desc dial read write connect connection tcp \
    io bypeer unexpected etcdserver";

/// Returns whether a text says that the outcome is unknown, and nothing else. Any further word might change
/// that, as in `ok after timeout`.
pub(super) fn is_indefinite(text: &str) -> bool {
    let letters = letters(text).replace(char::is_numeric, "");
    if letters.len() < "eof".len() {
        return false;
    }

    let mut rest = &*letters;
    let mut is_lost = false;
    let known = || LOST.split(' ').chain(AROUND.split(' '));
    while let Some(word) = known().filter(|word| rest.starts_with(word)).max_by_key(|word| word.len()) {
        is_lost |= LOST.split(' ').any(|lost| lost == word);
        rest = &rest[word.len()..];
    }
    is_lost && rest.is_empty()
}

/// Returns whether a word says only that something went wrong. Programs also write these for a timeout.
pub(super) fn is_bare_failure(word: &str) -> bool {
    ["error", "err", "exception", "fail", "failed", "failure", "false", "no", "0", "0.0", "{}"]
        .iter()
        .any(|bare| word.eq_ignore_ascii_case(bare))
}

/// What decided the outcome of an operation.
#[derive(Clone, Copy, Debug)]
pub enum Evidence<'a> {
    /// No status word: the outcome follows from whether the operation has a response.
    Response,
    /// A status word with a known meaning.
    Word(&'a str),
    /// A status word that is neither built in nor defined by the user.
    Unfamiliar(&'a str),
    /// An unfamiliar error, which cannot mean success.
    Error(&'a str),
    /// A word such as `false`, which may say that this operation found nothing or was refused.
    Unclear(Function, &'a str),
}

/// How an operation ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Ending {
    /// The operation completed, and its result counts.
    Succeeded,
    /// The operation is known to have had no effect.
    Failed,
    /// The operation may or may not have taken effect, as after a timeout.
    Unknown,
}

impl Outcome {
    pub(super) fn ending(&self) -> Ending {
        match self {
            Outcome::Answered | Outcome::AnsweredWith(_) => Ending::Succeeded,
            Outcome::NoEffect => Ending::Failed,
            Outcome::Unknown => Ending::Unknown,
        }
    }
}

/// The operations whose ending one word decided.
#[derive(Clone, Debug)]
pub struct Count {
    /// The status word, which is empty for [`Evidence::Response`].
    pub word: String,
    /// How many operations ended with this word.
    pub operations: usize,
    /// The line of the input that has the first of them.
    pub first_line: usize,
    /// Whether the word is neither built in nor defined by the user.
    pub is_unfamiliar: bool,
    /// Whether the word is unfamiliar, and may even mean success.
    pub may_succeed: bool,
}

/// The endings of all operations of a file, including those that a history leaves out because they had no
/// effect.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    by_ending: [FastMap<String, Count>; 3],
    /// The words whose meaning is in doubt, each as a definition would spell it.
    doubts: FastMap<String, Count>,
}

impl Tally {
    /// Counts the operation on this line, under its ending and the word that decided it.
    pub fn add(&mut self, line: usize, ending: Ending, evidence: Evidence<'_>) {
        let (word, is_unfamiliar) = match evidence {
            Evidence::Response => ("", false),
            Evidence::Word(word) | Evidence::Unclear(_, word) => (word, false),
            Evidence::Unfamiliar(word) | Evidence::Error(word) => (word, true),
        };

        let may_succeed = matches!(evidence, Evidence::Unfamiliar(_));
        let count = |counts: &mut FastMap<String, Count>, word: &str| {
            if let Some(count) = counts.get_mut(word) {
                count.operations += 1;
                count.is_unfamiliar |= is_unfamiliar;
                count.may_succeed |= may_succeed;
            } else {
                let count = Count {
                    word: word.to_owned(),
                    operations: 1,
                    first_line: line,
                    is_unfamiliar,
                    may_succeed,
                };
                counts.insert(word.to_owned(), count);
            }
        };

        count(&mut self.by_ending[ending as usize], word);
        if let Evidence::Unclear(function, _) = evidence {
            count(&mut self.doubts, &format!("{}:{word}", function.name()));
        } else if is_unfamiliar {
            count(&mut self.doubts, word);
        }
    }

    /// Returns the words that decided this ending, the most frequent first.
    pub fn words(&self, ending: Ending) -> Vec<&Count> {
        Self::sorted(&self.by_ending[ending as usize])
    }

    /// Returns the words that were given their most permissive meaning for lack of a definition, the most
    /// frequent first.
    pub fn doubts(&self) -> Vec<&Count> {
        Self::sorted(&self.doubts)
    }

    fn sorted(counts: &FastMap<String, Count>) -> Vec<&Count> {
        let mut counts = counts.values().collect::<Vec<_>>();
        sort::by(&mut counts, |one, other| {
            let most_frequent_first = other.operations.cmp(&one.operations);
            most_frequent_first
                .then_with(|| (one.first_line, &one.word).cmp(&(other.first_line, &other.word)))
        });
        counts
    }

    /// Returns whether no operation was counted.
    pub fn is_empty(&self) -> bool {
        self.by_ending.iter().all(FastMap::is_empty)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_stands_for_any_text() {
        let matches =
            |pattern: &str, word| format!("{pattern}=ok").parse::<Definition>().unwrap().matches(word);
        assert!(matches("ack", "ACK") && matches("*", "a") && matches("code = *key*", "code = no key x"));
        assert!(!matches("ack", "NACK") && !matches("a*a", "a") && !matches("*b*a*", "ab"));
    }

    #[test]
    fn a_status_that_only_mentions_a_timeout_is_not_one() {
        assert!(
            ["timeout", "TimeoutError", "ERR_TIMED_OUT", "dial tcp 10.0.0.1:80: i/o timeout"]
                .into_iter()
                .all(is_indefinite)
        );
        assert!(
            !["ok after timeout", "KeyError: session_timeout", "unknown key", "error"]
                .into_iter()
                .any(is_indefinite)
        );
    }
}
