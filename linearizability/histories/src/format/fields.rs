//! Classifies the fields that no operation takes, and the status words in them.
//!
//! Files have many fields that make no difference, such as the host. Those are ignored and listed. A field is refused if its name and what
//! it holds suggest a condition, an expiry, an outcome, a response, or a part of the key.
//!
//! `letters` lowercases a text and drops its punctuation. `is_nothing` recognises the spellings of an absent value, such as `null` and
//! `not found`. `is_answered` recognises statuses such as `ok` and `done`.
use super::{
    answers::is_nothing,
    columns::{Column, letters},
    doubts::is_answered,
    http,
    keys::KeyColumns,
};
use crate::{HistoryError, hash::FastMap, sort};

/// Returns whether a field holds a zero value, which programs write for an unset field.
pub(crate) fn is_zero(text: &str) -> bool {
    ["0", "0.0", "-1"].contains(&text) || is_empty(text)
}

fn is_empty(text: &str) -> bool {
    is_nothing(text) && !is_not_found(text)
}

/// Returns whether a field is zero, or a flag that is not set.
pub(super) fn is_blank(text: &str) -> bool {
    is_zero(text) || is_no(text)
}

pub(super) fn is_no(text: &str) -> bool {
    ["false", "no"].iter().any(|no| text.eq_ignore_ascii_case(no))
}

/// Returns whether a text says that a key does not exist.
pub(super) fn is_not_found(text: &str) -> bool {
    let word = letters(text);
    word == "miss"
        || ["notfound", "nokey", "nosuchkey", "notexist"].iter().any(|end| word.contains(end))
            && is_nothing(text)
}

/// Returns whether a text says that something is lacking, such as `missing`, and is not merely a null.
pub(super) fn is_lack(text: &str) -> bool {
    is_nothing(text) && !["", "null", "nil", "none", "nan", "na", "undefined"].contains(&&*letters(text))
}

/// Returns whether a field of this name may say whether a read found something, and not what it found.
pub(super) fn is_flag(name: &str) -> bool {
    ["found", "exists"].iter().any(|flag| name.eq_ignore_ascii_case(flag))
}

/// Returns whether a field of this name says what a write does, so that it matters even if the write's outcome is unknown.
pub(super) fn qualifies_write(name: &str) -> bool {
    match Column::named(name) {
        Some(column) => matches!(column, Column::From | Column::Version),
        None => matches!(Matters::of(name), Matters::IfSet | Matters::IfKeyHasSeveral),
    }
}

/// Returns whether a text says that an operation took effect, and no more.
pub(crate) fn is_acknowledgement(text: &str) -> bool {
    let word = letters(text);
    is_answered(&word) && !is_not_found(text)
        || ["ack", "stored", "putok", "writeok", "void"].contains(&&*word)
        || ["", "-", "{}"].contains(&text)
}

/// Returns whether a text says that something went wrong.
pub(super) fn is_failure(text: &str) -> bool {
    let word = letters(text);
    let is_named = ["fail", "failed", "failure", "info", "unknown", "unavailable", "errmaybe"]
        .contains(&&*word)
        || ["error", "timeout", "timedout", "exception"]
            .iter()
            .any(|it| word.starts_with(it) || word.ends_with(it));
    is_named && !is_nothing(text)
}

/// Returns whether a field for errors holds one.
pub(super) fn is_error(text: &str) -> bool {
    !is_acknowledgement(text) && !is_no(text) && text != "0" && !is_empty(text)
}

/// When a field that is not read may change the verdict.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Matters {
    Never,
    /// A version, which may be 0.
    IfNumber,
    /// A condition, or an expiry.
    IfSet,
    /// A response, or an error.
    UnlessDone,
    /// A flag for a failure.
    IfTrue,
    /// A flag for a success.
    IfFalse,
    /// A word or a code for the outcome.
    IfFailure,
    /// The location of a key.
    IfKeyHasSeveral,
}

/// The names of fields that matter, apart from those of columns.
#[rustfmt::skip]
const NAMES: [(Matters, &[&str]); 7] = [
    (Matters::IfNumber, &["ver", "rev", "revision", "modrevision", "ifversion", "prevversion", "newversion", "previndex", "fence"]),
    (Matters::IfSet, &[
        "ttl", "ttlms", "ttls", "expires", "expiry", "expiresat", "lease", "leaseid", "etag", "ifmatch", "ifnonematch", "ifabsent",
        "ifexists", "ifnotexists", "createifnotexists", "nx", "xx", "condition", "compare", "prev", "prevvalue", "previousvalue",
        "prevexist", "oldval", "priority",
    ]),
    (Matters::UnlessDone, &["ret", "retval", "res", "resp", "out", "got", "observed", "readvalue", "valueread", "returnedvalue", "errmsg", "errorcode", "errno", "rc"]),
    (Matters::IfTrue, &["failed", "timeout", "timedout", "unknown", "aborted", "cancelled", "indeterminate", "pending", "maybe"]),
    (Matters::IfFalse, &["applied", "swapped", "succeeded", "successful", "committed", "acked", "acknowledged", "existed"]),
    (Matters::IfFailure, &["type", "kind", "state"]),
    (Matters::IfKeyHasSeveral, &["namespace", "bucket", "table", "collection", "queue", "topic", "lock"]),
];

impl Matters {
    fn of(name: &str) -> Matters {
        match Column::named(name) {
            Some(Column::Version) => Matters::IfNumber,
            Some(Column::From | Column::To | Column::Amount | Column::Value) => Matters::IfSet,
            Some(Column::Output | Column::Error) => Matters::UnlessDone,
            Some(Column::Ok) => Matters::IfFalse,
            Some(Column::Status | Column::Code) => Matters::IfFailure,
            Some(Column::Key) => Matters::IfKeyHasSeveral,
            _ => {
                let name = letters(name);
                NAMES
                    .iter()
                    .find(|(_, names)| names.contains(&&*name))
                    .map_or(Matters::Never, |(matters, _)| *matters)
            }
        }
    }
}

/// Looks at the fields that a reader does not read.
#[derive(Default)]
pub(crate) struct Unread {
    names: FastMap<String, Matters>,
    /// Where each key lives, by the name of the field that says so, and the key.
    homes: FastMap<(String, String), String>,
    /// The key columns, if the caller finds out by itself which other fields are a part of the key.
    declared: Option<KeyColumns>,
    /// A first look at a file refuses nothing, because the reader that follows knows the key columns.
    is_lenient: bool,
}

impl Unread {
    pub(crate) fn new(declared: Option<&KeyColumns>) -> Self {
        Unread { declared: declared.cloned(), ..Unread::default() }
    }

    pub(crate) fn lenient() -> Self {
        Unread { is_lenient: true, ..Unread::default() }
    }

    pub(super) fn is_key(&self, name: &str) -> bool {
        self.declared.as_ref().is_some_and(|declared| declared.is_key(name))
    }

    /// Refuses a field that may change the verdict. It belongs to an operation of this name on this key.
    pub(super) fn check(
        &mut self,
        line: usize,
        [function, key]: [&str; 2],
        name: &str,
        text: &str,
    ) -> Result<(), HistoryError> {
        if self.is_lenient || self.is_key(name) {
            return Ok(());
        }
        let matters = match self.names.get(name) {
            Some(known) => *known,
            None => *self.names.entry(name.to_owned()).or_insert(Matters::of(name)),
        };
        let is_bad_code = || http::number(text).is_some_and(|code| (300..600).contains(&code) && code != 404);
        let may_change_verdict = match matters {
            Matters::Never => false,
            Matters::IfNumber => text.parse::<u64>().is_ok(),
            Matters::IfSet => !is_blank(text),
            Matters::UnlessDone => is_error(text),
            Matters::IfTrue => ["true", "yes", "1"].contains(&&*text.to_lowercase()),
            Matters::IfFalse => is_no(text) || text == "0",
            Matters::IfFailure => is_failure(text) || is_no(text) || is_bad_code(),
            Matters::IfKeyHasSeveral if self.declared.is_some() => false,
            Matters::IfKeyHasSeveral => {
                self.homes.entry((name.to_owned(), key.to_owned())).or_insert_with(|| text.to_owned()) != text
            }
        };
        if may_change_verdict {
            Err(HistoryError::unsupported_field(line, name, text, function))
        } else {
            Ok(())
        }
    }

    /// Returns the names of all fields that were seen and that the user has not declared, in their order.
    pub(super) fn names(&self) -> Vec<&str> {
        let mut names = self.names.keys().map(String::as_str).collect::<Vec<_>>();
        names.retain(|name| !self.declared.as_ref().is_some_and(|declared| declared.declares(name)));
        sort::by(&mut names, Ord::cmp);
        names
    }
}

/// Returns whether a field of this name has no known meaning besides that of a key.
pub(crate) fn may_be_key(name: &str) -> bool {
    matches!(Matters::of(name), Matters::Never | Matters::IfKeyHasSeveral)
}

/// Returns advice on how to record the possible meaning of this field.
pub(crate) fn remedy(name: &str) -> &'static str {
    match Matters::of(name) {
        Matters::IfNumber => {
            "versions are checked only for `put-if-version` and `get-versioned`, in a field `version`"
        }
        Matters::IfSet => {
            "a write with a condition is a `cas`, and one that returns the old value is a `get-and-set`"
        }
        Matters::IfFailure => {
            "put it into a table's column `status`, and define each word or number, as in `synod lin --outcome 2=fail`"
        }
        Matters::IfKeyHasSeveral => "make it a part of the key",
        _ => {
            "say in a field `error` that an operation may have failed, and leave out one that certainly had no effect"
        }
    }
}
