//! Short runs of one transaction, which node 1 coordinates and in which nodes 2 and 3 take part.
//!
//! The coordinator's fourth record is its decision, so a crash that keeps fewer records undoes it.
use serde_json::{Value, json};
use synod_concurrency_nets::{ReadError, Replay, replay};

/// A step in which a node notes an event and writes a record.
fn event_step(node: u64, name: &str, mut fields: Value) -> Value {
    fields["txn"] = json!({ "client": 4, "number": 7, "run": 1 });
    let prepare = |to: u64| json!({ "Send": [to, { "body": { "prepare": {} } }] });
    let effects = json!([{ "Event": { name: fields } }, { "Persist": {} }, prepare(2), prepare(3)]);
    json!({ "place": { "node": node }, "what": { "handled": { "effects": effects } } })
}

fn up_to_the_commit() -> Vec<Value> {
    vec![
        json!({ "schema": "synod.trace/1", "algorithm": "2pc" }),
        event_step(1, "Began", json!({ "participants": 2 })),
        event_step(2, "Prepared", json!({})),
        event_step(3, "Prepared", json!({})),
        event_step(1, "GotVote", json!({ "from": 2, "yes": true })),
        event_step(1, "GotVote", json!({ "from": 3, "yes": true })),
        event_step(1, "Decided", json!({ "decision": "commit" })),
    ]
}

fn replayed(steps: &[Value]) -> Result<Replay, ReadError> {
    let mut text = String::new();
    for (index, mut step) in steps.iter().cloned().enumerate() {
        if step.get("what").is_some() && step.get("number").is_none() {
            step["number"] = index.saturating_sub(1).into();
        }
        text += &format!("{step}\n");
    }
    replay(&mut text.as_bytes(), &mut |_, _| true)
}

#[test]
fn a_commit_without_a_vote_lacks_its_token() {
    let mut steps = up_to_the_commit();
    assert_eq!(replayed(&steps), Ok(Replay { transactions: 1, firings: 6, ..Replay::default() }));
    steps.remove(5);
    let misfit = replayed(&steps).unwrap().misfit.unwrap();
    assert_eq!((misfit.line, &*misfit.transaction, &*misfit.transition), (6, "c4.7", "Decided_commit"));
    assert_eq!(misfit.lacks, ["counted_2"]);
}

#[test]
fn an_abort_may_be_presumed_only_if_the_crash_lost_the_commit() {
    let after_a_crash = |records: u64| {
        let mut steps = up_to_the_commit();
        steps.push(json!({ "place": { "node": 1 }, "what": { "crashed": { "records": records } } }));
        steps.extend([event_step(1, "Restarted", json!({})), event_step(1, "Presumed", json!({}))]);
        let replay = replayed(&steps).unwrap();
        (replay.undone, replay.misfit.map(|misfit| misfit.transition))
    };
    assert_eq!(after_a_crash(3), (1, None));
    assert_eq!(after_a_crash(4), (0, Some("Presumed".into())));
}

#[test]
fn a_trace_that_is_not_understood_does_not_fit() {
    let ended_by = |step: Value| replayed(&[up_to_the_commit(), vec![step]].concat());
    assert_eq!(ended_by(json!({ "left_out": 5 })).unwrap().unread_from, Some(8));
    assert_eq!(
        ended_by(event_step(9, "Prepared", json!({}))).unwrap().misfit.unwrap().transition,
        "Prepared_n9"
    );
    for step in [event_step(2, "PreCommitted", json!({})), event_step(1, "GotAck", json!({})), json!("step")]
    {
        assert_eq!(ended_by(step).unwrap_err().line, 8);
    }
    for number in [5, 7] {
        let step = json!({ "number": number, "what": { "synced": {} } });
        assert!(ended_by(step).unwrap_err().message.contains("where step 6 was expected"));
    }
    assert!(replayed(&up_to_the_commit()[..1]).is_err() && replayed(&up_to_the_commit()[1..]).is_err());
    assert!(
        replayed(&[json!({ "schema": "synod.trace/1", "algorithm": "raft" })])
            .unwrap_err()
            .message
            .contains("raft")
    );
}
