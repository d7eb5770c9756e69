//! The space-time diagram of `Film::diagram`.
use serde_json::{Value, json};
use synod_film::Film;

use crate::{booted, film, node, ticks, trace};

/// Returns the steps in which n1's timer sends a message to n2, and the message ends as `end` says. `first`
/// is the number of the first.
fn exchange(first: usize, name: &str, end: (Value, Value)) -> [(Value, Value); 3] {
    let sent = json!({ "sent": { "packet": first, "to": { "node": 2 }, "cause": first, "effect": 0 } });
    [(node(1), ticks("leader", json!([{ "Send": [2, name] }]))), (node(1), sent), end]
}

fn handled(packet: usize, name: &str, effects: &Value) -> (Value, Value) {
    let view = json!({ "role": "follower", "term": 1 });
    let input = json!({ "Message": [1, name] });
    (
        node(2),
        json!({ "handled": { "clock": 0, "packet": packet, "input": input, "effects": effects, "view": view } }),
    )
}

/// n1 sends a `Beat` that changes nothing, an `Append` that n2 stores, and, after n2 has crashed, a `Commit`.
fn run() -> Film {
    let mut steps = vec![(node(1), booted("leader")), (node(2), booted("follower"))];
    steps.extend(exchange(2, "Beat", handled(2, "Beat", &json!([]))));
    steps.extend(exchange(5, "Append", handled(5, "Append", &json!([{ "Event": "Stored" }]))));
    steps.push((node(2), json!({ "crashed": { "records": 0 } })));
    steps.extend(exchange(
        9,
        "Commit",
        (json!("network"), json!({ "dropped": { "packet": 9, "why": "down" } })),
    ));
    film(&trace(&steps))
}

fn description(picture: &str) -> &str {
    picture
        .split("<desc>")
        .nth(1)
        .and_then(|rest| rest.split("</desc>").next())
        .expect("it has a description")
}

#[test]
fn a_diagram_fits_a_column_and_tells_its_events_in_order() {
    let picture = run().diagram().steps(0, u64::MAX).title("n2 <crashes>").svg().expect("it has steps");
    assert!(
        picture.contains("width=\"700\"") && picture.contains("<title>n2 &lt;crashes&gt;</title>"),
        "{picture}"
    );
    insta::assert_snapshot!(description(&picture), @"Time goes down along the lanes of n1, n2. n1: Tick timer. n1 to n2: Beat. n1: Tick timer. n1 to n2: Append. n2: stored. n2 crashes. n1: Tick timer. n1 to n2: Commit, n2 is down.");
}

#[test]
fn a_diagram_keeps_the_messages_that_cross_its_edges() {
    let film = run();
    let picture = film.diagram().steps(4, 6).svg().expect("it has these steps");
    insta::assert_snapshot!(description(&picture), @"Time goes down along the lanes of n1, n2. n1 to n2: Beat. n1: Tick timer. n1 to n2: Append, undelivered.");
}

#[test]
fn a_diagram_names_the_messages_that_it_leaves_out() {
    let film = run();
    let picture = film.diagram().steps(0, 8).without_heartbeats().svg().expect("it has these steps");
    insta::assert_snapshot!(description(&picture), @"Time goes down along the lanes of n1, n2. n1: Tick timer. n1 to n2: Append. n2: stored. n2 crashes. Some messages are left out: Beat.");
    let picture = film.diagram().steps(0, 8).without("Append").svg().expect("it has these steps");
    insta::assert_snapshot!(description(&picture), @"Time goes down along the lanes of n1, n2. n1: Tick timer. n1 to n2: Beat. n2: stored. n2 crashes. Some messages are left out: Append.");
}

#[test]
fn a_narrow_diagram_fits_a_phone_and_says_what_its_messages_contain() {
    let film = run();
    let diagram = film.diagram().steps(0, 8).without("Beat").narrow();
    let json = json!("Append").to_string();
    assert_eq!(Vec::from_iter(diagram.messages()), [("Append".to_owned(), json.clone())]);
    let picture = diagram.with_content(json, "x<1".to_owned()).svg().expect("it has these steps");
    for part in ["viewBox=\"0 0 380 ", ">Append: x&lt;1<", ">n2 crashes.<"] {
        assert!(picture.contains(part), "{picture}");
    }
}
