//! Snapshots as lines across the lanes, and messages that an algorithm names.
use serde_json::{Value, json};
use synod_film::{Film, InSnapshot, Interpretation, Interpreter, Look};

use crate::{booted, document, node, page, ticks, trace};

/// Reads from the role of a node what its step adds to the only snapshot.
#[derive(Debug, Default)]
struct ByRole(Value);

impl Interpreter for ByRole {
    fn step(&mut self, line: &[u8]) -> Interpretation {
        let step: Value = serde_json::from_slice(line).expect("a step is JSON");
        self.0 = step["what"]["handled"]["view"]["role"].clone();
        Interpretation::default()
    }

    fn snapshots(&mut self) -> Vec<InSnapshot> {
        match self.0.as_str() {
            Some("records") => vec![InSnapshot::State("snapshot 1".into())],
            Some("keeps") => vec![InSnapshot::Message("snapshot 1".into())],
            _ => Vec::new(),
        }
    }

    fn message(&mut self, _: &str) -> Option<(String, Look)> {
        Some(("ten coins".into(), Look::Marker))
    }
}

/// n1 sends a message, and n2 gets it after both have recorded. n1 records twice.
fn film() -> Film {
    let mut keeps = ticks("keeps", json!([]));
    keeps["handled"]["input"] = json!({ "Message": [1, "Pay"] });
    keeps["handled"]["packet"] = json!(1);
    let steps = [
        (node(1), booted("idle")),
        (node(2), booted("idle")),
        (node(1), ticks("idle", json!([{ "Send": [2, "Pay"] }]))),
        (node(1), json!({ "sent": { "packet": 1, "to": node(2), "cause": 2, "effect": 0 } })),
        (node(1), ticks("records", json!([]))),
        (node(2), ticks("records", json!([]))),
        (node(1), ticks("records", json!([]))),
        (node(2), keeps),
        (node(1), ticks("idle", json!([]))),
    ];
    Film::interpreted(trace(&steps).as_bytes(), |_| Some(Box::new(ByRole::default()))).expect("it is a trace")
}

#[test]
fn the_page_has_the_line_and_opens_at_its_end() {
    let document = document(&page(&film()));
    let head = &document[0];
    let names = &document[1];
    // The line crosses n1 (lane 0) at step 6 and n2 at step 5, keeps the message of step 7, and ends at
    // step 7.
    assert_eq!(head["snapshots"], json!([["snapshot 1", [[0, 6], [1, 5]], [7], 7]]));
    assert_eq!((&head["opens"], &head["why"]), (&json!(7), &json!("the line of snapshot 1")));
    // An entry has the index of a message's name and its arrow style, where 2 is `Look::Marker`.
    let name = head["looks"][0][0].as_u64().expect("a message has a look");
    assert_eq!((&names[name as usize], &head["looks"][0][1]), (&json!("ten coins"), &json!(2)));
}

#[test]
fn a_picture_has_the_line_and_the_message_that_crosses_it() {
    let picture = film().svg(None).expect("it has steps");
    assert!(picture.contains(">snapshot 1</text>") && picture.contains("ten coins, in flight"), "{picture}");
    let before = film().svg(Some((0, 3))).expect("it has these steps");
    assert!(!before.contains("snapshot 1"), "{before}");
}
