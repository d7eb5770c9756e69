//! Where the timeline of a lecture opens, and what its legend names.
use serde_json::{Value, json};

use crate::{film_data, folder, read_file, synod};

/// Returns the timeline's data, an array. Element 0 is the header, whose `opens` is the first step displayed.
/// Element 6 is a table of slots, which are lists of cells that begin with their text. Element 7 lists
/// changes as `[step, node, rows]`, where `row[2]` has indexes of slots.
fn film(name: &str) -> Value {
    let dir = folder(&format!("lecture-film-{name}"));
    synod(&dir, &format!("run {name} --lecture --files none --html film.html"));
    serde_json::from_str(&film_data(&read_file(&dir, "film.html"))).expect("it is JSON")
}

/// Returns why the timeline opens where it does, and the cells that each node has there.
fn opening(film: &Value) -> (Value, Vec<String>) {
    let list = |list: &Value| list.as_array().expect("a list").clone();
    let number = |number: &Value| number.as_u64().expect("a number") as usize;
    let mut cells_by_node = vec![String::new(); number(&film[0]["nodes"])];
    for change in list(&film[7]).iter().filter(|change| change[0].as_i64() <= film[0]["opens"].as_i64()) {
        let slots = list(&change[2]).into_iter().flat_map(|row| list(&row[2]));
        let cells: Vec<_> = slots.filter_map(|slot| film[6][number(&slot)][0][0].as_str()).collect();
        cells_by_node[number(&change[1])] = cells.join(", ");
    }
    (film[0]["why"].clone(), cells_by_node)
}

#[test]
fn the_lecture_on_abd_opens_at_the_write_back_and_has_no_legend() {
    let film = film("abd");
    let (why, cells_by_node) = opening(&film);
    assert_eq!(why, "“n2 counts the reply of n1, and writes back the newest copy, which has tag 1.c1”");
    assert_eq!(
        cells_by_node,
        ["x=1 (1.c1), store x: n1, write back x: n1", "x=1 (1.c1), write back x: n2", ""]
    );
    assert_eq!(film[0]["legend"], json!({ "bands": [], "cells": [] }));
}

#[test]
fn the_lecture_on_dynamo_opens_at_the_first_hint_and_explains_stand_ins() {
    let film = film("dynamo");
    let (why, cells_by_node) = opening(&film);
    assert_eq!(why, "“n2 stands in for n4, and keeps x as a hint”");
    assert_eq!(cells_by_node, ["", "x=5 for n4, x=3 for n4", "x=5, x=3", "", ""]);
    let bands = ["A framed band waits for another node: “stand-in”."];
    assert_eq!(film[0]["legend"], json!({ "bands": bands, "cells": [] }));
}

#[test]
fn the_legend_of_raft_names_its_roles_and_cells() {
    let bands = [
        "A full band marks a leader: “leader”.",
        "A hatched band is in transition: “pre candidate”, “candidate”.",
        "The end of a band’s label gives its colour: “term 0”.",
    ];
    assert_eq!(film("raft")[0]["legend"], json!({ "bands": bands, "cells": ["committed", "pending"] }));
}
