//! Requests to etcd and its responses, with the members that its robustness tests write. A member that is
//! left out is zero.
//!
//! `Response::output` flattens a response into an array, which `shown` reads back: `"revision"` and its
//! number; `"failed"` if a transaction took its failure branch; for each entry `"key = value"`, its revision
//! and perhaps its version; non-zero counts; and `";"` after each step of a transaction.
use serde::Deserialize;

use crate::{Output, Value};

/// Declares structs that refuse members which they do not have.
macro_rules! members {
    ($($(#[$doc:meta])* $name:ident { $($(#[$note:meta])* $field:ident: $type:ty,)* })*) => { $(
        $(#[$doc])*
        #[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize)]
        #[serde(default, deny_unknown_fields, rename_all = "PascalCase", expecting = "an object")]
        pub struct $name {
            $($(#[$note])* pub $field: $type,)*
        }
    )* };
}

members! {
    /// A request, or one step of a transaction.
    Request {
        r#type: Kind,
        range: Range,
        txn: Txn,
        put: Put,
        delete: Delete,
        lease_grant: Lease,
        lease_revoke: Lease,
        compact: Compact,
    }
    /// One key, or the keys before `end`. A `limit` or a `revision` of 0 is none.
    Range { start: String, end: String, limit: usize, revision: i64, keys_only: bool, }
    Txn { conditions: Vec<Condition>, operations_on_success: Vec<Request>, operations_on_failure: Vec<Request>, }
    /// A condition on the version, if one is expected, and otherwise on the revision of the last change.
    Condition { key: String, expected_revision: i64, expected_version: i64, }
    Put { key: String, value: Content, #[serde(rename = "LeaseID")] lease: i64, }
    Delete { key: String, }
    Lease { #[serde(rename = "LeaseID")] id: i64, }
    Compact { revision: i64, }
    /// Of a long value, only a hash is recorded.
    Content { value: String, hash: u32, }

    Response {
        range: Found,
        txn: Results,
        revision: i64,
        /// An error that is a definite response.
        client_error: String,
        /// An error that leaves the outcome of the request unknown.
        error: String,
        #[serde(rename = "member-id")] member: String,
    }
    Results { failure: bool, results: Vec<Found>, }
    Found { #[serde(rename = "KVs")] entries: Vec<Entry>, count: i64, deleted: i64, }
    /// Older files have no versions.
    Entry { key: String, value: Content, mod_revision: i64, version: i64, }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Kind {
    #[serde(alias = "range-operation")]
    Range,
    Txn,
    #[serde(rename = "put-operation")]
    Put,
    #[serde(rename = "delete-operation")]
    Delete,
    LeaseGrant,
    LeaseRevoke,
    Compact,
    Defragment,
    #[default]
    #[serde(skip)]
    Missing,
}

impl Request {
    /// Returns the request of an [`Op::Etcd`](crate::Op::Etcd).
    pub fn parse(text: &Value) -> Option<Request> {
        let Value::Text(text) = text else { return None };
        serde_json::from_str(text).ok()
    }

    /// Returns the steps of a transaction's failure or success branch.
    pub fn steps(&self, failure: bool) -> &[Request] {
        if failure { &self.txn.operations_on_failure } else { &self.txn.operations_on_success }
    }
}

impl Entry {
    /// Returns its key and its value, as a response has them.
    pub fn text(&self) -> String {
        match self.value.hash {
            0 => format!("{} = {}", self.key, self.value.value),
            hash => format!("{} = (hash {hash})", self.key),
        }
    }
}

/// Returns what a response of [`Response::output`] shows: the revision that its request made, if it certainly
/// made one, and the text and the revision of each entry with a value.
pub fn shown<'a>(
    request: &Request,
    reported: &'a [Value],
) -> (Option<i64>, impl Iterator<Item = (&'a str, i64)> + use<'a>) {
    let has = |word: &str| reported.iter().any(|part| matches!(part, Value::Text(text) if **text == *word));
    let has_written =
        has("deleted") || request.steps(has("failed")).iter().any(|step| step.r#type == Kind::Put);
    // `output` begins with the word "revision" and its number.
    let made = match reported {
        [_, Value::Number(revision), ..] if has_written => Some(*revision),
        _ => None,
    };

    let entries = reported.windows(2).filter_map(|pair| match pair {
        [Value::Text(text), Value::Number(revision)] if text.contains(" = ") && !text.ends_with(" = ") => {
            Some((&**text, *revision))
        }
        _ => None,
    });
    (made, entries)
}

/// The error texts for a compacted revision and for a future one.
pub const COMPACTED: &str = "compacted";
pub const FUTURE: &str = "future revision";

impl Response {
    /// Returns its error, if that is a known one.
    pub fn refusal(&self) -> Option<&'static str> {
        [COMPACTED, FUTURE].into_iter().find(|known| self.client_error.contains(known))
    }

    /// Returns the response to a request of this kind. etcd does not promise that the revision of a
    /// compaction or a defragmentation is current.
    pub fn output(&self, kind: Kind, has_versions: bool) -> Output {
        // The response is flattened into one array: the error or the revision, and then the results.
        let mut reported = Vec::<Value>::new();
        if !self.client_error.is_empty() {
            reported.push(self.refusal().unwrap_or(&self.client_error).into());
        } else if !matches!(kind, Kind::Compact | Kind::Defragment) {
            reported.extend(["revision".into(), self.revision.into()]);
        }
        if self.txn.failure {
            reported.push("failed".into());
        }

        // A transaction has one result for each step, ended by ";". A range request has a single result.
        for found in self.txn.results.iter().chain((kind == Kind::Range).then_some(&self.range)) {
            for entry in &found.entries {
                reported.extend([entry.text().into(), entry.mod_revision.into()]);
                if has_versions {
                    reported.push(entry.version.into());
                }
            }
            for (name, count) in [("count", found.count), ("deleted", found.deleted)] {
                if count != 0 {
                    reported.extend([name.into(), count.into()]);
                }
            }
            if kind == Kind::Txn {
                reported.push(";".into());
            }
        }

        Output::Array(reported)
    }
}
