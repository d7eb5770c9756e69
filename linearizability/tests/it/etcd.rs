//! The `operations.json` of etcd's robustness tests.
use insta::assert_snapshot;
use serde_json::{Value, json};

use crate::{expect, refused};

/// A request and its response, as JSON.
type Exchange = (Value, Value);

/// Returns a file of these requests and responses, which follow two puts: `a` is 1 since revision 2, and `b`
/// is 2 since revision 3.
fn history(exchanges: &[Exchange]) -> String {
    let start = [put("a", "1", 2), put("b", "2", 3)];
    let line = |(index, (input, output)): (i64, &Exchange)| {
        let end = if output.get("Error").is_some() { -1 } else { 2 * index + 1 };
        format!(
            "{}\n",
            json!({"ClientId": 1, "Input": input, "Call": 2 * index, "Output": output, "Return": end})
        )
    };
    (0..).zip(start.iter().chain(exchanges)).map(line).collect()
}

#[track_caller]
fn check(exchanges: &[Exchange], expected: &str) {
    expect(&history(exchanges), expected);
}

/// Returns a transaction of one step. `revision` is that of the store in the response.
fn txn(step: &Value, result: &Value, revision: i64) -> Exchange {
    (
        json!({"Type": "txn", "Range": null, "Txn": {"OperationsOnSuccess": [step]}}),
        json!({"Txn": {"Results": [result]}, "Revision": revision}),
    )
}

fn put(key: &str, value: &str, revision: i64) -> Exchange {
    txn(
        &json!({"Type": "put-operation", "Put": {"Key": key, "Value": {"Value": value, "Hash": 0}}}),
        &json!({}),
        revision,
    )
}

/// Returns a read of all keys as of revision `past`, or of the current state if that is 0. It finds keys,
/// their values and the revisions of these.
fn list(past: i64, found: &[(&str, &str, i64)], revision: i64) -> Exchange {
    let entry = |(key, value, changed): &(&str, &str, i64)| json!({"Key": key, "Value": {"Value": value}, "ModRevision": changed});
    let entries = found.iter().map(entry).collect::<Vec<_>>();
    let request = json!({"Type": "range", "Range": {"Start": "a", "End": "z", "Revision": past}});
    (request, json!({"Range": {"KVs": entries, "Count": found.len()}, "Revision": revision}))
}

const A: (&str, &str, i64) = ("a", "1", 2);
const B: (&str, &str, i64) = ("b", "2", 3);

#[test]
fn values_and_revisions_are_judged() {
    check(&[list(0, &[A, B], 3)], "✓");
    check(&[list(0, &[A], 3)], "✗");
    check(&[list(0, &[A, B], 2)], "✗");
    check(&[list(0, &[A, ("b", "2", 2)], 3)], "✗");
    check(&[put("c", "3", 3)], "✗");
    let (mut request, response) = list(0, &[("a", "", 2), ("b", "", 3)], 3);
    request["Range"]["KeysOnly"] = true.into();
    check(&[(request, response)], "✓");

    for (version, expected) in [(1, "✓"), (2, "✗")] {
        let (mut request, mut response) = list(0, &[A], 3);
        request["Range"]["Limit"] = 1.into();
        response["Range"]["Count"] = 2.into();
        response["Range"]["KVs"][0]["Version"] = version.into();
        check(&[(request, response)], expected);
    }
}

#[test]
fn the_past_is_read_until_it_is_compacted() {
    let delete = txn(&json!({"Type": "delete-operation", "Delete": {"Key": "a"}}), &json!({"Deleted": 1}), 4);
    check(&[delete.clone(), put("b", "5", 5), list(2, &[A], 5), list(3, &[A, B], 5), list(4, &[B], 5)], "✓");
    check(&[delete, list(3, &[B], 4)], "✗");

    let compact =
        (json!({"Type": "compact", "Compact": {"Revision": 3}}), json!({"Compact": {}, "Revision": -1}));
    let gone = (list(2, &[], 0).0, json!({"ClientError": "this revision has been compacted"}));
    check(&[compact.clone(), gone.clone(), list(3, &[A, B], 3)], "✓");
    check(&[compact, list(2, &[A], 3)], "✗");
    check(&[gone], "✗");

    for (revision, expected) in [(4, "✓"), (3, "✗")] {
        let compact = json!({"Type": "compact", "Compact": {"Revision": revision}});
        check(&[(compact, json!({"ClientError": "that is a future revision"}))], expected);
    }
}

#[test]
fn conditions_leases_and_failures_are_judged() {
    for (changed, expected) in [(2, "✓"), (3, "✗")] {
        let (mut request, response) = put("a", "5", 4);
        request["Txn"]["Conditions"] = json!([{"Key": "a", "ExpectedRevision": changed}]);
        check(&[(request, response)], expected);
    }

    let grant = (json!({"Type": "leaseGrant", "LeaseGrant": {"LeaseID": 7}}), json!({"Revision": 3}));
    let revoke = (json!({"Type": "leaseRevoke", "LeaseRevoke": {"LeaseID": 7}}), json!({"Revision": 5}));
    let mut leased = put("a", "5", 4);
    leased.0["Txn"]["OperationsOnSuccess"][0]["Put"]["LeaseID"] = 7.into();
    check(&[grant, leased.clone(), revoke, list(0, &[B], 5)], "✓");
    check(&[leased], "✗");

    let failed = (put("a", "5", 0).0, json!({"Error": "deadline exceeded"}));
    check(&[failed, list(0, &[A, B], 3), list(0, &[("a", "5", 4), B], 4)], "✓");
}

#[test]
fn what_is_not_understood_is_refused() {
    assert_snapshot!(refused(&history(&[put("c", "3", 9)])), @"line 3: `Revision` is 9, and the writes of this file lead to 4 at most; check all clients of the run together: join the files, on Unix with `cat client-*/operations.json > all.json`");
    let (mut request, response) = list(0, &[A, B], 3);
    request["Range"]["Descending"] = true.into();
    assert_snapshot!(refused(&history(&[(request, response)])), @"line 3: this operation of etcd is not understood: unknown field `Descending`, expected one of `Start`, `End`, `Limit`, `Revision`, `KeysOnly`; correct it, or remove what makes no difference");
}

#[test]
fn an_error_may_be_an_empty_object() {
    let (request, _) = put("c", "3", 0);
    let failed = json!({"ClientId": 1, "Input": request, "Call": 0, "Output": {"Error": {}}, "Return": 9});
    expect(&failed.to_string(), "✓");
}
