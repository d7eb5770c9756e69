//! Tests the contents of a timeline, and the errors for invalid traces.
//!
//! `document` decodes the JSON array in a page. Its parts refer to each other by index, and -1 means none:
//!
//! * `data[0]` is the header, `data[1]` the names, and `data[2]` the JSON values.
//! * `data[3]` has the node states as `[value, role, epoch, rank]`. Rank 1 leads, and 3 waits.
//! * `data[4]` has the steps as `[kind, delay, lane, packet, detail, view, effects, spec actions]`. Kind 0 is
//!   a gap, 16 a spec action, and 17 its change to another lane. Lanes number the nodes from 0, and then the
//!   clients.
//! * `data[5]` has the packets as `[from, to, value, name, sent, cause, end, outcome, original]`. Outcome 0
//!   is in flight, 1 delivered, and 3 lost to a partition.
mod diagram;
mod edited;
mod rows;
mod snapshots;

use std::io::{Read, Write};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use flate2::read::GzDecoder;
use insta::assert_snapshot;
use serde_json::{Value, json};
use synod_film::{Act, Film, FilmBuilder, Handled, Interpretation, Interpreter, Rank, Role, Shown};
use synod_protocol::Violation;

const HEADER: &str = r#"{"schema":"synod.trace/1","algorithm":"toy","seed":7,"nodes":2,"config":null}"#;

/// A line for each step, numbered from 0, a millisecond apart.
fn trace(steps: &[(Value, Value)]) -> String {
    let line = |(number, (index, what)): (usize, &(Value, Value))| {
        json!({ "number": number, "at": number * 1_000_000, "place": index, "what": what }).to_string()
    };
    let lines = steps.iter().enumerate().map(line);
    [HEADER.to_owned()].into_iter().chain(lines).map(|line| line + "\n").collect()
}

fn node(id: u32) -> Value {
    json!({ "node": id })
}

fn booted(role: &str) -> Value {
    json!({ "booted": { "clock": 0, "records": 0, "effects": [], "view": { "role": role, "term": 1 } } })
}

/// Builds a timer step that leaves its node in this role.
fn ticks(role: &str, effects: Value) -> Value {
    let view = json!({ "role": role, "term": 1 });
    json!({ "handled": { "clock": 0, "packet": null, "input": { "Timer": "Tick" }, "effects": effects, "view": view } })
}

fn film(trace: &str) -> Film {
    Film::read(trace.as_bytes()).unwrap_or_else(|error| panic!("{error}\n{trace}"))
}

fn page(film: &Film) -> String {
    let mut page = Vec::new();
    film.write(&mut page).expect("memory takes all");
    String::from_utf8(page).expect("a page is text")
}

/// Extracts the page's data: head, names, values, views, steps, packets, slots, changes of rows, captions.
fn document(page: &str) -> Value {
    let letters =
        page.split("id=\"data\">").nth(1).and_then(|rest| rest.split('<').next()).expect("it has data");
    let bytes = BASE64_STANDARD.decode(letters).expect("it is Base64");
    let mut text = String::new();
    GzDecoder::new(&bytes[..]).read_to_string(&mut text).expect("it is packed");
    serde_json::from_str(&text).expect("it is JSON")
}

#[test]
fn what_users_wrote_stays_text() {
    let evil = "</script><img src=x onerror=alert(1)><!--";
    let called = json!({ "called": { "packet": 0, "caller": { "client": 1, "number": 1, "via": 1 }, "request": { "Put": evil } } });
    let fault = json!({ "fault": { "what": evil } });
    let film =
        film(&trace(&[(node(1), booted(evil)), (json!({ "client": 1 }), called), (json!("network"), fault)]));
    let page = page(&film.violated(Violation::new("Safety", evil)));
    assert!(!page.contains("onerror"), "it stands in the page as it was written");
    assert_eq!(page.matches("</script>").count(), 2, "the data and the script end once each");
    let data = document(&page);
    assert_eq!(data[0]["violation"]["story"], evil);
    assert!(data[1].as_array().expect("names").contains(&json!(evil)));
    assert!(data[2].as_array().expect("values").contains(&json!({ "Put": evil })));
}

#[test]
fn the_page_loads_nothing() {
    let page = page(&film(&trace(&[(node(1), booted("a"))])));
    let loads = ["http://", "https://", "src=", "@import", "url("];
    // The namespace of SVG only looks like an address.
    let found = loads.iter().find(|it| page.replace("'http://www.w3.org/2000/svg'", "").contains(**it));
    assert_eq!(found, None);
    assert!(page.contains("default-src 'none'"));
}

#[test]
fn numbers_keep_their_digits_and_fields_their_order() {
    let text = trace(&[(node(1), booted("a"))]).replace("\"records\":0", "\"records\":1");
    let text =
        text.replace("{\"role\":\"a\",\"term\":1}", "{\"z\":18446744073709551615,\"role\":\"a\",\"a\":1.0}");
    let data = document(&page(&film(&text)));
    assert_eq!(data[2][0]["z"], json!(u64::MAX));
}

#[test]
fn packets_have_their_fates() {
    let send = json!([{ "Send": [2, { "Ask": { "term": 1 } }] }]);
    let sent =
        |packet: u32| json!({ "sent": { "packet": packet, "to": { "node": 2 }, "cause": 1, "effect": 0 } });
    let film = film(&trace(&[
        (node(1), booted("follower")),
        (node(1), ticks("follower", send)),
        (node(1), sent(0)),
        (json!("network"), json!({ "duplicated": { "packet": 0, "twin": 1 } })),
        (json!("network"), json!({ "dropped": { "packet": 0, "why": "partitioned" } })),
    ]));
    let data = document(&page(&film));
    let [name, to] = [3, 1].map(|column| data[5][0][column].as_u64().expect("a place") as usize);
    assert_eq!((&data[1][name], to), (&json!("Ask"), 1));
    let deliveries = [0, 1].map(|packet| data[5][packet][7].as_u64());
    assert_eq!(deliveries, [Some(3), Some(0)], "one was cut off, and its twin is on its way");
    assert_eq!(data[5][1][8], 0, "the twin names its original");
}

#[test]
fn a_film_opens_where_something_happens() {
    let quiet = || ticks("follower", json!([]));
    let steps = vec![
        (node(1), booted("follower")),
        (node(2), booted("follower")),
        (node(1), ticks("leader", json!([]))),
        (node(1), quiet()),
        (node(2), ticks("leader", json!([]))),
        (node(2), quiet()),
        (node(1), ticks("follower", json!([{ "Event": { "Odd": { "term": 1 } } }]))),
        (node(1), quiet()),
    ];
    let opens = |film: &Film| {
        let data = document(&page(film));
        (data[0]["opens"].as_u64(), data[0]["why"].as_str().unwrap_or_default().to_owned())
    };
    let whole = film(&trace(&steps));
    assert_eq!(opens(&whole), (Some(4), "the first change of leader".to_owned()));
    let violated = whole.violated(Violation::new("Safety", "two leaders"));
    assert_eq!(opens(&violated), (Some(7), "the violation".to_owned()));
    let without: Vec<_> =
        steps.iter().filter(|(_, what)| !what.to_string().contains("leader")).cloned().collect();
    assert_eq!(opens(&film(&trace(&without))).0, Some(4), "the only event");
}

#[test]
fn a_run_without_a_network_has_arrows_too() {
    let caller = json!({ "client": 1, "number": 1, "via": 1 });
    let effects =
        json!([{ "Send": [2, "Ask"] }, { "Send": [2, "Never"] }, { "Reply": [caller, { "Done": 5 }] }]);
    let handed = json!({ "handled": { "clock": 0, "packet": null, "input": { "Message": [1, "Ask"] }, "effects": [], "view": 0 } });
    let film = film(&trace(&[(node(1), ticks("a", effects)), (node(2), handed)]));
    let data = document(&page(&film));
    let packets = data[5].as_array().expect("packets");
    let name = |packet: &Value| data[1][packet[3].as_u64().expect("a name") as usize].clone();
    // For each packet, this lists its name, the steps in which it left and ended, and whether it was
    // delivered.
    let seen: Vec<Value> = packets.iter().map(|it| json!([name(it), it[4], it[6], it[7]])).collect();
    assert_eq!(json!(seen), json!([["Ask", 0, 1, 1], ["answer", 0, 0, 1], ["Never", 0, -1, 0]]));
}

#[test]
fn a_stretch_becomes_a_picture() {
    let evil = "<script>alert(1)</script>\u{1}&";
    let send = json!([{ "Send": [2, { "Ask": { "term": 1 } }] }, { "Event": { evil: 1 } }]);
    let sent = json!({ "sent": { "packet": 0, "to": { "node": 2 }, "cause": 1, "effect": 0 } });
    let film = film(&trace(&[
        (node(1), booted(evil)),
        (node(1), ticks(evil, send)),
        (node(1), sent),
        (json!("network"), json!({ "dropped": { "packet": 0, "why": "lost" } })),
    ]));
    let picture = film.svg(None).expect("it has steps");
    assert!(picture.contains("Ask, lost") && picture.contains("&lt;script"), "{picture}");
    assert!(!picture.contains("<script") && !picture.contains('\u{1}'), "{picture}");
    assert!(!film.svg(Some((0, 0))).expect("there is a step 0").contains("Ask"));
    let error = film.svg(Some((4, 9))).expect_err("there are no such steps").to_string();
    assert_snapshot!(error, @"the trace has no such steps: they are 0 to 3, FIRST must not exceed LAST, and the file of a long run leaves some out (`synod run --whole` keeps all)");
}

/// An algorithm that says more than its trace.
#[derive(Debug)]
struct ToyInterpreter;

impl Interpreter for ToyInterpreter {
    fn step(&mut self, line: &[u8]) -> Interpretation {
        let line: Value = serde_json::from_slice(line).expect("it is a line of the trace");
        let role = Role::new("in doubt", Rank::Waits).of("c1.1");
        let is_second = line["place"] == node(2);
        let renamed: &[_] = if is_second { &[("Odd", "Rare")] } else { &[] };
        Interpretation { role: is_second.then_some(role), actions: vec!["Toy!Tick".to_owned()], renamed }
    }
}

#[test]
fn an_algorithm_names_its_roles_and_the_actions_of_its_spec() {
    let text = trace(&[(node(1), booted("leader")), (node(2), booted("leader"))]);
    let film = Film::interpreted(text.as_bytes(), |_| Some(Box::new(ToyInterpreter))).expect("it is a trace");
    let data = document(&page(&film));
    let names = |view: &Value| {
        [&view[1], &view[2]].map(|name| data[1][name.as_u64().expect("a name") as usize].clone())
    };
    assert_eq!((names(&data[3][0]), &data[3][0][3]), ([json!("leader"), json!("term 1")], &json!(1)));
    assert_eq!((names(&data[3][1]), &data[3][1][3]), ([json!("in doubt"), json!("c1.1")], &json!(3)));
    let actions = data[4][0][7].as_u64().expect("a value") as usize;
    assert_eq!(data[2][actions], json!(["Toy!Tick"]));
    assert_eq!(data[0]["why"], "the first node that is “in doubt”");

    let notes = |id| (node(id), ticks("a", json!([{ "Event": { "Odd": 1 } }])));
    let text = trace(&[notes(1), notes(2)]);
    let film = Film::interpreted(text.as_bytes(), |_| Some(Box::new(ToyInterpreter))).expect("it is a trace");
    let values = document(&page(&film))[2].to_string();
    assert!(["Odd", "Rare"].iter().all(|event| values.contains(&format!("{{\"{event}\":1}}"))), "{values}");
}

/// An interpreter keeps state for each node, and a file that was edited can name node 4,294,967,295.
#[test]
fn an_algorithm_is_not_asked_about_nodes_that_are_not_there() {
    for stranger in [0, 3, u32::MAX] {
        let text = trace(&[(node(1), booted("leader")), (node(stranger), booted("leader"))]);
        let film =
            Film::interpreted(text.as_bytes(), |_| Some(Box::new(ToyInterpreter))).expect("it is a trace");
        let steps = &document(&page(&film))[4];
        assert_ne!(steps[1][7], steps[0][7], "n{stranger}: {steps}");
    }
}

#[test]
fn each_property_has_a_light_and_the_broken_one_its_step() {
    let text = trace(&[(node(1), booted("a")), (node(2), booted("a"))]);
    let lights = |film: Film| {
        let data = document(&page(&film.held_to(["Agreement", "Validity"])));
        assert_eq!(data[0]["held"], json!(["Agreement", "Validity"]));
        data[0]["broken_at"].clone()
    };
    assert_eq!(lights(film(&text)), -1);
    assert_eq!(lights(film(&text).violated(Violation::new("Agreement", "two values"))), 1);
    assert_eq!(lights(film(&text).violated_somewhere(Violation::new("Agreement", "two values"))), -1);
}

#[test]
fn a_client_that_is_sent_elsewhere_hears_it_at_once() {
    let caller = json!({ "client": 1, "number": 1, "via": 1 });
    let called = json!({ "called": { "packet": 0, "caller": caller, "request": "Get" } });
    let answers = |answer: Value| ticks("follower", json!([{ "Reply": [caller, answer] }]));
    let sent = json!({ "sent": { "packet": 1, "to": { "client": 1 }, "cause": 1, "effect": 0 } });
    let delivery = |answer: Value| {
        let steps =
            [(json!({ "client": 1 }), called.clone()), (node(1), answers(answer)), (node(1), sent.clone())];
        document(&page(&film(&trace(&steps))))[5][1][7].clone()
    };
    assert_eq!(delivery(json!({ "Elsewhere": 2 })), 1, "no step says that it arrives");
    assert_eq!(delivery(json!({ "Done": 5 })), 0, "somebody still has to deliver it");
}

#[test]
fn a_request_without_a_name_is_called_one() {
    let name = |request: Value| {
        let caller = json!({ "client": 1, "number": 1, "via": 1 });
        let called = json!({ "called": { "packet": 0, "caller": caller, "request": request } });
        let data = document(&page(&film(&trace(&[(json!({ "client": 1 }), called)]))));
        let index = data[5][0][3].as_u64().expect("a packet has a name");
        data[1][index as usize].clone()
    };
    assert_eq!(name(json!({ "client": 1, "nth": 1 })), "request");
    assert_eq!(name(json!({ "Put": 1 })), "Put");
}

#[test]
fn without_steps_a_picture_shows_the_first_election() {
    let mut steps = vec![(node(1), booted("follower")), (node(2), booted("follower"))];
    steps.push((node(2), ticks("leader", json!([{ "Event": { "First": 1 } }]))));
    steps.extend((0..60).map(|_| (node(1), ticks("follower", json!([])))));
    steps.push((node(1), ticks("leader", json!([{ "Event": { "Second": 1 } }]))));
    let picture = film(&trace(&steps)).svg(None).expect("it has steps");
    assert!(picture.contains("first") && !picture.contains("second"), "{picture}");
    let note = "52 of 64 steps are left out: `synod trace TRACE --svg FILE --steps FIRST LAST` draws others";
    assert!(picture.contains(&format!(">{note}</text>")), "{picture}");
}

#[test]
fn a_crash_says_how_many_records_it_took() {
    let writes = json!([{ "Persist": "a" }, { "Persist": "b" }, { "Persist": "c" }]);
    let crashed = json!({ "crashed": { "records": 2 } });
    let steps = [(node(1), booted("a")), (node(1), ticks("a", writes)), (node(1), crashed)];
    let lost = |text: &str| {
        let data = document(&page(&film(text)));
        let crash = data[4].as_array().and_then(|steps| steps.last()).expect("it has steps");
        crash[6].as_u64().map(|did| data[2][did as usize].clone())
    };
    let text = trace(&steps);
    assert_eq!(lost(&text), Some(json!([["loses", 1]])));
    // After a gap, the number of written records is unknown.
    let gap =
        text.replace("{\"at\":2000000,\"number\":2,", "{\"left_out\":4}\n{\"at\":2000000,\"number\":6,");
    assert_eq!(lost(&gap), None);
}

#[test]
fn a_behaviour_of_a_spec_has_a_lane_for_each_node_and_one_for_the_rest() {
    let vote = json!({ "type": "Vote", "from": "s1" });
    let act = |name: &str, node, handled, roles: [&str; 2], msgs: Value| Act {
        name: name.to_owned(),
        node,
        handled,
        states: vec![json!({ "role": roles[0] }), json!({ "role": roles[1] }), json!({ "msgs": msgs })],
    };
    let handled = Some(Handled { sent: 1, message: vote.clone() });
    let acts = [
        act("the first state", None, None, ["follower", "follower"], json!([])),
        act("Ask(s1)", Some(0), None, ["candidate", "follower"], json!([vote])),
        act("HandleVote(s2, Vote)", Some(1), handled, ["candidate", "leader"], json!([vote])),
    ];
    let film = Film::of_behaviour("toy/MCToy.wit_vote", &["s1".to_owned(), "s2".to_owned()], &acts);
    let film = film.violated(Violation::new("WitVote", "it can"));
    let data = document(&page(&film));
    assert_eq!(data[0]["lanes"], json!(["s1", "s2", "shared"]));
    // Kind and lane: each action, and then what it changed elsewhere.
    let rows: Vec<Value> =
        data[4].as_array().expect("rows").iter().map(|row| json!([row[0], row[2]])).collect();
    assert_eq!(json!(rows), json!([[16, 2], [17, 0], [17, 1], [16, 0], [17, 2], [16, 1]]));
    assert_eq!(data[0]["broken_at"], 5);
    // The message, from the action that left it to the one that handled it.
    assert_eq!(
        (&data[5][0][0], &data[5][0][1], &data[5][0][4], &data[5][0][6]),
        (&json!(0), &json!(1), &json!(3), &json!(5))
    );
    let picture = film.svg(None).expect("it has steps");
    assert!(picture.contains(">HandleVote<") && picture.contains(">Vote<"), "{picture}");
}

#[test]
fn steps_that_were_left_out_are_a_gap() {
    let text = trace(&[(node(1), booted("a")), (node(2), booted("a"))]);
    let text =
        text.replace("{\"at\":1000000,\"number\":1,", "{\"left_out\":41}\n{\"at\":1000000,\"number\":42,");
    let film = film(&text);
    assert_eq!(film.last_step(), Some(42));
    let data = document(&page(&film));
    assert_eq!((&data[4][1][0], &data[4][1][4]), (&json!(0), &json!(41)));
}

/// A node that crashed in the steps that are missing does not go on leading, and a fault from there is known.
#[test]
fn after_a_gap_the_nodes_stand_as_the_trace_says() {
    let text =
        trace(&[(node(1), booted("leader")), (node(2), booted("follower")), (node(2), booted("follower"))]);
    let gap =
        json!({ "left_out": 40, "up": [[2, { "role": "leader", "term": 2 }]], "faults": ["cut n1 | n2"] });
    let lines: Vec<&str> = text.lines().collect();
    let text = [lines[0], lines[1], lines[2], &gap.to_string()].map(|line| line.to_owned() + "\n").concat();
    let film = film(&text);
    let roles = film.roles().into_iter().map(|role| role.map(|role| role.name)).collect::<Vec<_>>();
    assert_eq!(roles, [None, Some("leader".to_owned())]);
    let data = document(&page(&film));
    assert_eq!(data[0]["of"], 2, "only steps count");
    assert_eq!(data[0]["fault_rows"][0]["sides"], json!([[0], [1]]));
}

#[test]
fn a_builder_takes_a_trace_in_pieces() {
    let text = trace(&[(node(1), booted("a")), (node(2), booted("a"))]);
    let mut builder = FilmBuilder::default();
    text.as_bytes().chunks(7).for_each(|piece| builder.write_all(piece).expect("it takes all"));
    assert_eq!(page(&builder.film().expect("it is a trace")), page(&film(&text)));
    let mut builder = FilmBuilder::default();
    builder.write_all(b"{}\n{}\n").expect("it takes all");
    assert!(builder.film().is_err());
    assert!(FilmBuilder::default().film().expect_err("nothing is no trace").to_string().contains("empty"));
}

#[test]
fn an_empty_run_is_a_film_too() {
    let shown = film(&trace(&[])).write(&mut Vec::new()).expect("memory takes all");
    assert_eq!(shown, Shown { steps: 0, recorded: 0, of: 0 });
}

#[test]
fn what_is_no_trace_is_named_with_its_line() {
    let good = trace(&[(node(1), booted("a")), (node(2), booted("a"))]);
    let lines: Vec<&str> = good.lines().collect();
    let cut = &good[..good.len() - 20];
    let gap = format!("{}\n{}\n", lines[0], lines[2]);
    let foreign = good.replace("\"booted\"", "\"landed\"");
    let replay = "{\"schema\":\"synod.replay/2\",\"algorithm\":\"raft\"}\n";
    let crowded = good.replace("\"nodes\":2", "\"nodes\":4000000000");
    let cases = [&*crowded, "", "<html>", replay, cut, &gap, &foreign];
    let errors = cases.map(|text| Film::read(text.as_bytes()).expect_err("it is no trace").to_string());
    assert_snapshot!(errors.join("\n"), @r#"
    line 1 of the trace is not a header (it declares 4000000000 nodes, but the limit is 1000); a trace begins with {"schema":"synod.trace/1",…}: give the file that a run wrote
    line 1 of the trace is not a header (the file is empty); a trace begins with {"schema":"synod.trace/1",…}: give the file that a run wrote
    line 1 of the trace is not a header (expected value at line 1 column 1); a trace begins with {"schema":"synod.trace/1",…}: give the file that a run wrote
    line 1 says that the trace has the format synod.replay/2, but this program reads synod.trace/1: record the run again
    line 3, the last one of the trace, is cut off: the run was ended while it was recorded. Record it again, or delete that line to keep the steps before it
    line 2 of the trace has step 1 where step 0 was expected: lines are missing or were moved
    line 2 of the trace is not a step of this algorithm (unknown variant `landed`, expected one of `booted`, `handled`, `sent`, `dropped`, `duplicated`, `synced`, `crashed`, `ended`, `wiped`, `called`, `returned`, `gave_up`, `fault`, `chose` at line 1 column 54); was it recorded by another version? Record the run again
    "#);
}
