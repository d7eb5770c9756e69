//! Traces that a fuzzer has made.
use serde_json::json;

use super::{booted, document, film, node, page, ticks, trace};

#[test]
fn time_that_goes_back_stands_still() {
    let steps =
        [(node(1), booted("follower")), (node(2), booted("follower")), (node(1), ticks("leader", json!([])))];
    let with_last_at = |at: u64| film(&trace(&steps).replace("\"at\":2000000", &format!("\"at\":{at}")));
    let back = with_last_at(5);
    let still = with_last_at(1_000_000);
    assert_eq!(document(&page(&back))[4], document(&page(&still))[4]);
    assert!(back.svg(Some((0, 2))).is_ok());
}

#[test]
fn gaps_may_have_any_length() {
    let gap = format!("{{\"left_out\":{}}}\n", u64::MAX);
    let film = film(&(trace(&[(node(1), booted("follower"))]) + &gap + &gap));
    assert_eq!(film.write(&mut Vec::new()).expect("memory takes all").of, u64::MAX);
}

#[test]
fn a_node_may_boot_with_any_number_of_records() {
    let steps = [(node(1), booted("follower")), (node(1), ticks("leader", json!([{ "Persist": 1 }])))];
    let film = film(&trace(&steps).replace("\"records\":0", &format!("\"records\":{}", u64::MAX)));
    assert_eq!(film.last_step(), Some(1));
}
