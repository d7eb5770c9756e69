//! Classifies the fields that no operation takes, and the status words in them.
//!
//! Files have many fields that make no difference, such as the host. Those are ignored and listed. A field is
//! refused if its name and what it holds suggest a condition, an expiry, an outcome, a response, or a part of
//! the key.
use super::{
    answers::is_nothing,
    columns::{Column, letters},
    doubts::is_answered,
    http,
    keys::KeyColumns,
    legend::{argument, flag},
    outcomes::is_indefinite,
    truncate::brief,
};
use crate::{HistoryError, function::Function, hash::FastMap, sort};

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

/// Parses the words for true and false that databases and spreadsheets use.
pub(super) fn yes_or_no(text: &str) -> Option<bool> {
    let is_among = |words: [&str; 6]| words.iter().any(|word| text.trim().eq_ignore_ascii_case(word));
    let is_yes = is_among(["1", "1.0", "true", "yes", "t", "y"]);
    (is_yes || is_among(["0", "0.0", "false", "no", "f", "n"])).then_some(is_yes)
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
    is_nothing(text) && !["", "null", "nil", "none", "nan", "na", "n", "undefined"].contains(&&*letters(text))
}

/// Returns whether a field of this name may say whether a read found something, and not what it found.
pub(super) fn is_flag(name: &str) -> bool {
    ["found", "exists"].iter().any(|flag| name.eq_ignore_ascii_case(flag))
}

/// Returns whether a field of this name says what a write does, so that it matters even if the write's
/// outcome is unknown.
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
        || ["err", "error", "timeout", "timedout", "exception"]
            .iter()
            .any(|affix| word.starts_with(affix) || word.ends_with(affix));
    (is_named || is_indefinite(text)) && !is_nothing(text)
}

/// Returns whether a field for errors holds one. Any text does, except a null, a zero, `false` and `OK`.
pub(super) fn is_error(text: &str) -> bool {
    // Go writes most errors as `{}`.
    let is_null = is_nothing(text) && !is_lack(text) && text != "{}";
    !is_null && yes_or_no(text) != Some(false) && !text.eq_ignore_ascii_case("ok")
}

/// When a field that is not read may change the verdict.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Matters {
    Never,
    /// A version, which may be 0.
    IfNumber,
    /// A condition, or an expiry.
    IfSet,
    /// A response.
    UnlessAcknowledged,
    IfError,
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
const NAMES: [(Matters, &[&str]); 8] = [
    (Matters::IfNumber, &["ver", "rev", "revision", "modrevision", "ifversion", "prevversion", "newversion", "previndex", "fence"]),
    (Matters::IfSet, &[
        "ttl", "ttlms", "ttls", "expires", "expiry", "expiresat", "lease", "leaseid", "etag", "ifmatch", "ifnonematch", "ifabsent",
        "ifexists", "ifnotexists", "createifnotexists", "nx", "xx", "condition", "compare", "prev", "prevvalue", "previousvalue",
        "prevexist", "oldval", "priority",
    ]),
    (Matters::UnlessAcknowledged, &[
        "ret", "retval", "res", "resp", "out", "got", "observed", "actual", "seen", "observedvalue",
        "returnedvalue",
    ]),
    (Matters::IfError, &["errorcode", "errortype", "errors", "errno", "rc", "failure", "failuremessage"]),
    (Matters::IfTrue, &["timeout", "unknown", "aborted", "cancelled", "indeterminate", "pending", "maybe"]),
    (Matters::IfFalse, &["applied", "swapped", "succeeded", "successful", "committed", "acked", "acknowledged", "existed"]),
    (Matters::IfFailure, &["type", "kind", "state"]),
    (Matters::IfKeyHasSeveral, &["namespace", "bucket", "table", "collection", "queue", "topic", "lock"]),
];

impl Matters {
    fn of(name: &str) -> Matters {
        let name = name.rsplit('.').next().unwrap_or(name);
        match Column::named(name) {
            Some(Column::Version) => Matters::IfNumber,
            Some(Column::From | Column::To | Column::Amount | Column::Value) => Matters::IfSet,
            Some(Column::Output | Column::Found) => Matters::UnlessAcknowledged,
            Some(Column::Error) => Matters::IfError,
            Some(Column::TimedOut | Column::Failed) => Matters::IfTrue,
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
    /// The first location seen for each key, such as its bucket, indexed by (field name, key).
    homes: FastMap<(String, String), String>,
    /// The key columns, if the caller wants to know of the other fields.
    declared: Option<KeyColumns>,
    /// Whether to refuse nothing. A preliminary pass over a file sets this, because only the reader that
    /// follows knows the key columns.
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

        // The field's name selects which of its values matter. That rule is cached by name.
        let matters = match self.names.get(name) {
            Some(known) => *known,
            None => *self.names.entry(name.to_owned()).or_insert(Matters::of(name)),
        };
        // 404 is an ordinary answer: the key does not exist.
        let is_bad_code = || http::number(text).is_some_and(|code| (300..600).contains(&code) && code != 404);
        let may_change_verdict = match matters {
            Matters::Never => false,
            Matters::IfNumber => text.parse::<u64>().is_ok(),
            Matters::IfSet => !is_blank(text),
            Matters::UnlessAcknowledged => !is_empty(text) && !["ok", "true"].contains(&&*letters(text)),
            Matters::IfError => is_error(text),
            Matters::IfTrue => ["true", "yes", "1"].contains(&&*text.to_lowercase()),
            Matters::IfFalse => is_no(text) || text == "0",
            Matters::IfFailure => is_failure(text) || is_no(text) || is_bad_code(),
            Matters::IfKeyHasSeveral if self.declared.as_ref().is_some_and(|it| it.tries_others) => false,
            // The field says where the key lives. Two places for one key suggest two different objects.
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

/// Returns the flags that say what a field of this operation means.
pub(crate) fn remedy(name: &str, function: &str) -> String {
    let column = |role| flag("column", name, role);
    // An operation that only acknowledges has no use for a value, so there is no role to propose.
    if Column::named(name) == Some(Column::Value)
        && Function::named(function).is_some_and(Function::is_silent)
    {
        return "if it makes no difference, pass --ignore-write-results".to_owned();
    }

    // Propose the roles that a field of this name is likely to have. Ignoring it is always the last choice.
    let is_expiry = ["ttl", "expir", "lease"].iter().any(|start| letters(name).starts_with(start));
    let meanings = match Matters::of(name) {
        Matters::IfSet if is_expiry => "no model has keys that expire".to_owned(),
        Matters::IfSet => format!(
            "pass {} if it is the value that a write expects, or {} if it is the result",
            column("from"),
            column("output")
        ),
        Matters::IfNumber => {
            let is_read = Function::named(function).is_some_and(Function::is_read);
            let operation =
                flag("operation", function, if is_read { "get-versioned" } else { "put-if-version" });
            format!("pass {} {operation} if it counts the earlier writes of its key", column("version"))
        }
        Matters::IfError => format!(
            "pass {} if it says what went wrong, or {} if successes have it, too",
            column("error"),
            column("status")
        ),
        Matters::IfTrue => format!(
            "pass {} if it means that the outcome is unknown, or {} for a failure",
            column("timed-out"),
            column("failed")
        ),
        Matters::IfKeyHasSeveral => {
            format!("pass --key {} if it is a part of the key", argument(&brief(name)))
        }
        Matters::Never => format!(
            "pass --key {} if it is a part of the key, or {} if it is the result",
            argument(&brief(name)),
            column("output")
        ),
        Matters::UnlessAcknowledged | Matters::IfFalse | Matters::IfFailure => format!(
            "pass {} if it is the result, or {} if it says how the operation ended",
            column("output"),
            column("status")
        ),
    };
    format!("{meanings}; if it makes no difference, pass {}", column("ignore"))
}
