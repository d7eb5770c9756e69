//! Tests rows, captions, and the opening step of a lecture.
//!
//! `document` decodes a page's JSON array: part 0 is the header, 6 the slots as
//! `[cell, replaced cell, is lost]`, 7 the changes as `[step, lane, rows]`, 8 the captions, and 9 and 10 the
//! labels of requests and responses. Each row is `[name, omitted cells, slots]`.
use serde_json::{Value, json};
use synod_film::{
    Cell, Film, Interpretation, Interpreter, MAX_CELLS, Moment, Rank, Role, Row, Status, origin_in,
};
use synod_protocol::NodeId;

use crate::{booted, document, film, node, page, ticks, trace};

/// Reads a log from the field `log` of a view, in which each entry is a text and a term, or a ballot in
/// quotation marks.
#[derive(Debug, Default)]
struct Logs(Value);

fn log(entries: &Value) -> Vec<Row> {
    let entry = |number: u64| {
        let entry = &entries[number as usize - 1];
        let cell = Cell::new(entry[0].as_str()?, Status::Pending);
        Some(match entry[1].as_str() {
            Some(ballot) => cell.voted_in(ballot),
            None => cell.of(format_args!("term {}", entry[1])),
        })
    };
    vec![Row::log("log", 1..=entries.as_array().map_or(0, Vec::len) as u64, &entry)]
}

impl Interpreter for Logs {
    fn step(&mut self, line: &[u8]) -> Interpretation {
        let step: Value = serde_json::from_slice(line).expect("a step is JSON");
        let what = step["what"].as_object().and_then(|what| what.values().next());
        self.0 = what.expect("something happened")["view"].clone();
        let role = self.0["leads"].as_str().map(|txn| Role::new("coordinates", Rank::Leads).of(txn));
        Interpretation { role, ..Interpretation::default() }
    }

    fn state_rows(&mut self) -> Option<Vec<Row>> {
        Some(log(&self.0["log"]))
    }

    /// Knows the first moment only.
    fn holds_at(&mut self, moments: &[Moment], found: &mut dyn FnMut(usize, Vec<Row>)) {
        found(0, log(&json!([[format!("after step {}", moments[0].step), 1]])));
    }
}

fn interpreted(trace: &str) -> Film {
    Film::interpreted(trace.as_bytes(), |_| Some(Box::new(Logs::default()))).expect("it is a trace")
}

fn with_view(mut step: Value, view: Value) -> Value {
    step.as_object_mut().and_then(|what| what.values_mut().next()).expect("something happened")["view"] =
        view;
    step
}

/// Returns a step after which n1 has this log.
fn step_with_log(log: Value) -> (Value, Value) {
    (node(1), with_view(ticks("", json!([])), json!({ "log": log })))
}

fn crashed() -> Value {
    json!({ "crashed": { "records": 0 } })
}

/// Formats each change of rows as `step: name cell cell`, with replaced cells in brackets.
fn changes(film: &Film) -> Vec<String> {
    let data = document(&page(film));
    let list = |list: &Value| list.as_array().expect("a list").clone();
    let slot = |slot: Value| {
        let slot = &data[6][slot.as_u64().expect("a place") as usize];
        let how = if slot[2] == true { "lost" } else { "was" };
        let gone = slot[1][0].as_str().map(|gone| format!("({how} {gone})")).unwrap_or_default();
        format!(" {}{gone}", slot[0][0].as_str().unwrap_or_default())
    };
    let row = |row: Value| {
        format!(" {}", row[0].as_str().expect("a name"))
            + &list(&row[2]).into_iter().map(slot).collect::<String>()
    };
    let change = |it: Value| format!("{}:{}", it[0], list(&it[2]).into_iter().map(row).collect::<String>());
    list(&data[7]).into_iter().map(change).collect()
}

#[test]
fn an_entry_that_gives_way_stays_below_its_successor() {
    let film = interpreted(&trace(&[
        step_with_log(json!([["a", 1], ["b", 1], ["c", 1]])),
        step_with_log(json!([["a", 1], ["b", 1], ["c", 1]])),
        step_with_log(json!([["a", 1], ["b", 2]])),
        step_with_log(json!([["a", 1], ["b", 2], ["d", 2]])),
        (node(1), crashed()),
        (node(1), with_view(booted(""), json!({ "log": [["a", 1], ["b", 2]] }))),
        step_with_log(json!([["a", 1], ["b", 2], ["d", 2]])),
    ]));
    let expected = [
        "0: log a b c",
        "2: log a b(was b) (was c)",
        "3: log a b(was b) d(was c)",
        "5: log a b(was b) (lost d)",
        "6: log a b(was b) d",
    ];
    assert_eq!(changes(&film), expected);
    assert_eq!(
        document(&page(&film))[8][1],
        json!([
            2,
            "n1: b of term 1 in log[2] is overwritten by b of term 2",
            "n1 replaces b of term 1 with b of term 2 at position 2 of its log."
        ])
    );
    assert_eq!([0, 2, 3, 6].map(|after| film.next_caption(after)), [Some(2), Some(3), Some(4), None]);
    let picture = film.diagram().steps(2, 3).with_state("log").svg().expect("it has these steps");
    for table in [
        "Before: log; n1 [1: a term 1, 2: b term 1, 3: c term 1]",
        "After: log; n1 [1: a term 1, 2: b term 2, 3: d term 2]",
    ] {
        assert!(picture.contains(table), "{picture}");
    }
}

#[test]
fn a_later_vote_overwrites_only_another_value() {
    let votes = [["a", "1.1"], ["a", "2.2"], ["b", "3.1"]].map(|vote| step_with_log(json!([vote])));
    assert_eq!(changes(&interpreted(&trace(&votes))), ["0: log a", "1: log a", "2: log b(was a)"]);
}

#[test]
fn the_beginning_of_a_long_log_is_left_out_and_not_taken_for_overwritten() {
    let long = |length: usize| step_with_log((0..length).map(|it| json!([it.to_string(), 1])).collect());
    let film = interpreted(&trace(&[long(30), long(1_000)]));
    let row = &document(&page(&film))[7][1][2][0];
    assert_eq!((&row[1], row[2].as_array().map(Vec::len)), (&json!(1_000 - MAX_CELLS), Some(MAX_CELLS)));
    assert!(!changes(&film).concat().contains('('), "{:?}", changes(&film));
}

#[test]
fn without_an_interpreter_the_lists_of_a_view_are_drawn() {
    let view =
        |queue: Value| (node(1), with_view(ticks("", json!([])), json!({ "term": 1, "wait_queue": queue })));
    let film = film(&trace(&[view(json!([1, "two"])), view(json!(["two"]))]));
    assert_eq!(changes(&film), ["0: wait queue 1 two", "1: wait queue two"]);
}

#[test]
fn behind_a_gap_only_what_the_interpreter_knows_is_drawn() {
    let steps = trace(&vec![step_with_log(json!([["a", 1]])); 12]);
    let lines: Vec<&str> = steps.lines().collect();
    let gap = r#"{"left_out":10,"up":[[1,{}]]}"#;
    let film = interpreted(&[lines[0], lines[1], gap, lines[12], ""].join("\n"));
    assert_eq!(changes(&film), ["0: log a", "1:", "2: log after step 10", "4:"]);
}

#[test]
fn a_film_opens_at_a_takeover_and_a_lecture_at_its_cause() {
    let leads = |id, txn: &str| (node(id), with_view(ticks("", json!([])), json!({ "leads": txn })));
    let steps = trace(&[
        leads(2, "c1.1"),
        leads(1, "c1.1"),
        (node(1), crashed()),
        leads(2, "c2.1"),
        leads(2, "c1.1"),
    ]);
    let opening = |film: Film| {
        let head = &document(&page(&film))[0];
        format!("{} {}", head["opens"], head["why"].as_str().expect("a reason"))
    };
    assert_eq!(
        opening(interpreted(&steps)),
        "4 a takeover: n2 goes on with c1.1 in place of a node that is down"
    );
    assert_eq!(opening(interpreted(&steps).for_a_lecture()), "2 the cause: n1 crashes");
}

#[test]
fn a_page_keeps_its_origin_and_who_was_cut_off() {
    let steps = trace(&vec![step_with_log(json!([])); 4]);
    assert_eq!(origin_in(&page(&film(&steps))), None);
    let origin = "two\nlines </script> \"";
    let cut =
        film(&steps).cut_off_after(1, &[NodeId(2)]).cut_off_after(2, &[]).cut_off_after(3, &[NodeId(1)]);
    let page = page(&cut.with_origin(origin.to_owned()));
    assert_eq!(origin_in(&page).as_deref(), Some(origin));
    assert_eq!(document(&page)[0]["cuts"], json!([[1, 2, [2]], [3, null, [1]]]));
}

/// Labels only requests and responses.
#[derive(Debug)]
struct Calls;

impl Interpreter for Calls {
    fn step(&mut self, _: &[u8]) -> Interpretation {
        Interpretation::default()
    }

    fn request(&mut self, json: &str) -> Option<String> {
        Some(format!("asks {json}"))
    }

    fn response(&mut self, json: &str) -> Option<String> {
        Some(format!("says {json}"))
    }
}

#[test]
fn requests_and_responses_have_the_words_of_their_algorithm() {
    let (client, caller) = (json!({ "client": 1 }), json!({ "client": 1, "number": 1, "via": 1 }));
    let hears =
        |packet: u32, answer| json!({ "returned": { "packet": packet, "caller": caller, "answer": answer } });
    let trace = trace(&[
        (client.clone(), json!({ "called": { "packet": 0, "caller": caller, "request": 7 } })),
        (client.clone(), hears(1, json!({ "Elsewhere": 2 }))),
        (client, hears(2, json!({ "Done": 7 }))),
    ]);
    let film = Film::interpreted(trace.as_bytes(), |_| Some(Box::new(Calls))).expect("it is a trace");
    let data = document(&page(&film));
    assert_eq!([&data[9], &data[10]], [&json!([[0, "asks 7"]]), &json!([[2, "says 7"]])]);
}
