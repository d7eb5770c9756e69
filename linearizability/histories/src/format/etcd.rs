//! The `operations.json` of etcd's robustness tests: Porcupine's operations, with the requests and responses
//! of [`crate::etcd`].
//!
//! Each client writes a file of its own, and only all of them together are a history.
use serde::Deserialize;
use serde_json::Value as Json;

use super::{
    edn::Edn,
    json::{Natural, Objects, complaint, first_object},
    recorder::Clients,
    truncate::brief,
};
use crate::{
    History, HistoryBuilder, HistoryError, Op, Operation,
    etcd::{Kind, Request, Response},
    hash::FastSet,
};

pub(super) fn is_recognised(text: &str) -> bool {
    let first = serde_json::from_str::<Json>(first_object(text)).unwrap_or_default();
    let has = |name: &str| first["Input"].get(name).is_some();
    has("Type") && ["Range", "Txn", "LeaseGrant", "LeaseRevoke", "Compact", "Defragment"].into_iter().any(has)
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase", expecting = "an operation")]
struct Line {
    client_id: i64,
    input: Json,
    call: Natural,
    output: Json,
    /// It is -1 for a write that failed.
    r#return: i64,
}

pub(super) fn read(mut builder: HistoryBuilder, text: &str) -> Result<History, HistoryError> {
    let mut clients = Clients::default();
    // These detect a file that lacks other clients' writes: the revisions that writes were answered with, the
    // number of unanswered requests that may have made one, and the greatest revision seen, with its line.
    let mut made = FastSet::default();
    let mut unknown = 0;
    let (mut max_revision, mut max_revision_line) = (1, 0);

    for (line, object) in Objects::new(text) {
        let bad = |what: String| {
            let reason = format!(
                "this operation of etcd is not understood: {what}; correct it, or remove what makes no difference"
            );
            HistoryError::NoOperation { line, reason }
        };
        let malformed = |error| bad(complaint(&error));
        let Line { client_id, mut input, call, mut output, r#return } =
            serde_json::from_str(object).map_err(malformed)?;

        // Go writes most errors as `{}`, which is not a zero.
        let has_error = ["Error", "Err"].into_iter().any(|name| output[name].is_object());
        drop_zeros(&mut input);
        drop_zeros(&mut output);
        let request = Request::deserialize(&input).map_err(malformed)?;
        let response = Response::deserialize(&output).map_err(malformed)?;

        let is_step = |step: &Request| {
            matches!(step.r#type, Kind::Range | Kind::Put | Kind::Delete) && step.range.revision == 0
        };
        let steps = || request.txn.operations_on_success.iter().chain(&request.txn.operations_on_failure);
        if matches!(request.r#type, Kind::Put | Kind::Delete | Kind::Missing) || !steps().all(is_step) {
            return Err(bad(
                "a transaction has ranges without a `Revision`, puts and deletes, and each has its `Type`"
                    .to_owned(),
            ));
        }
        if !response.client_error.is_empty() && response.refusal().is_none() {
            return Err(bad(format!("`ClientError` is `{}`", brief(&response.client_error))));
        }

        let client = Edn::Scalar(client_id.into());
        let op = Op::Etcd(input.to_string().into());
        // A negative or maximal return time, or an error, means that the outcome is unknown.
        let returned = u64::try_from(r#return)
            .ok()
            .filter(|at| *at < i64::MAX as u64 && response.error.is_empty() && !has_error);
        let may_write = request.r#type == Kind::LeaseRevoke || steps().any(|step| step.r#type != Kind::Range);
        if may_write && returned.is_none() {
            unknown += 1;
        }

        let operation = match returned {
            Some(at) => {
                if may_write {
                    made.insert(response.revision);
                }
                if response.revision > max_revision {
                    (max_revision, max_revision_line) = (response.revision, line);
                }
                let mut entries =
                    response.txn.results.iter().chain([&response.range]).flat_map(|found| &found.entries);
                let output = response.output(request.r#type, entries.any(|entry| entry.version != 0));
                Operation::called(clients.of(&client), call.0, op).returned(at, output)
            }
            None => Operation::called(clients.of_unanswered(&client), call.0, op),
        };
        builder.push_of(line, operation, &clients)?;
    }

    // An empty store has revision 1.
    let writes = made.iter().filter(|revision| **revision > 1).count() + unknown;
    if max_revision - 1 > writes as i64 {
        let reason = format!(
            "`Revision` is {max_revision}, and the writes of this file lead to {} at most; check all clients of the run together: \
             join the files, on Unix with `cat client-*/operations.json > all.json`",
            writes + 1
        );
        return Err(HistoryError::NoOperation { line: max_revision_line, reason });
    }

    builder.name_clients(&clients);
    builder.finish()
}

/// Removes the members with zero values, which Go writes for unset fields. Versions of etcd differ in which
/// of them they have.
fn drop_zeros(json: &mut Json) {
    match json {
        Json::Array(elements) => {
            for element in elements {
                drop_zeros(element);
            }
        }
        Json::Object(members) => members.retain(|_, member| {
            drop_zeros(member);
            match member {
                Json::Array(elements) => !elements.is_empty(),
                Json::Object(members) => !members.is_empty(),
                other => !(other.is_null() || *other == false || *other == 0 || *other == ""),
            }
        }),
        _ => {}
    }
}
