//! Tests of the options that let log validation read the JSON of ordinary loggers, and of the errors that
//! name those options.
use synod_tla::LogOptions;

use crate::logs::{Spec, spec};

fn election(options: LogOptions) -> Spec {
    let definitions = r#"Node == {"n1", "n2"}
        Init == x = [n \in Node |-> 0] /\ y = {}
        RequestVote(node) == x' = [x EXCEPT ![node] = @ + 1] /\ y' = y \cup {[from |-> node, term |-> x[node] + 1]}
        Grant(node, m) == m.from # node /\ x' = [x EXCEPT ![node] = m.term] /\ y' = y \ {m}
        Next == \E n \in Node : RequestVote(n) \/ \E m \in y : Grant(n, m)"#;
    spec(definitions, "").with(options)
}

fn members<const N: usize>(members: [&str; N]) -> LogOptions {
    LogOptions::default().members(members).own(["x"])
}

#[test]
fn the_lines_of_common_loggers_need_only_options() {
    let tracing = r#"[INFO] starting {
        {"level":"INFO","fields":{"message":"request_vote","x":1},"span":{"id":"n1"}}
        {"level":"INFO","fields":{"message":"listening"}}
        {"level":"INFO","fields":{"message":"grant","m.from":"n1","x":TERM},"span":{"id":"n2"}}"#;
    let slog = r#"{"level":"INFO","msg":"campaigning","node":"node-1","term":1}
        {"level":"INFO","msg":"Grant","node":"n2","peer":"node-1","term":TERM,"y":null}"#;
    let logging = r#"INFO:root:{"level":"INFO","message":"RequestVote","args":{"node":"n1"}}
        {'a': 'dict'}
        INFO:root:{"level":"INFO","message":"Grant","node":"n2","m":"{\"term\": TERM}"}"#;

    for (log, options) in [
        (tracing, members(["fields.message=action", "span.id=node"])),
        (
            slog,
            members(["msg=action", "term=var:x", "Grant:peer=arg:m.from"])
                .actions(["campaigning=RequestVote"])
                .values(["node-1=n1"]),
        ),
        (logging, members(["message=action", "m=json"])),
    ] {
        let spec = election(options);
        spec.assert_raw_log(log.replace("TERM", "1"), r#"accepted 2 … not compared ["level"]"#);
        spec.assert_raw_log(log.replace("TERM", "2"), "rejected");
    }
}

#[test]
fn a_log_of_another_shape_is_an_error_with_the_option_to_pass() {
    let spec = election(LogOptions::default());
    for (line, option) in [
        (r#"Grant@{"x":1}"#, "--own x"),
        (r#"Grant@{"x":{"n2":1}}"#, "--partial"),
        (r#"Grant@{"y":null}"#, "--partial"),
        (r#"Grant@{"y":"[]"}"#, "PATH=json"),
        (r#"Grant["n2",{"term":1}]"#, "--partial"),
        (r#"Grant["n2",{"term":1,"from":"n1","id":7}]"#, "PATH.id=ignore"),
        (r#"RequestVote["node-2"]"#, "--value node-2=n2"),
    ] {
        spec.assert_log(&format!(r#"RequestVote["n1"]; {line}"#), &format!("error line 2 … {option}"));
    }
    spec.assert_raw_log(
        r#"{"fields": {"message": "grant"}}"#,
        "error line 1 … --member fields.message=action",
    );
    election(members([])).assert_log(r#"RequestVote@{"x":1}"#, "error line 1 … --nodes");
    election(members(["a=arg:nod"])).assert_log("Grant", "error --member a=arg:nod … did you mean `node`?");
}

#[test]
fn a_skipped_message_that_may_be_a_step_is_asked_about() {
    let log = r#"{"msg": "sent RequestVote to 2 peers"} {"msg": "Grant"}"#;
    let options = || members(["msg=action"]);
    election(options()).assert_raw_log(log, "error line 1 … peers=RequestVote");
    election(options().actions(["sent*=RequestVote"])).assert_raw_log(log, "accepted 2");
    election(options().actions(["*=ignore"])).assert_raw_log(log, "rejected 1");
}

#[test]
fn a_log_is_not_accepted_while_a_part_of_it_may_be_unread() {
    let spec = election(members(["msg=action"]));
    let first = r#"{"msg": "RequestVote"}"#;
    for (second, expected) in [
        (r#"{"msg": "granted a vote"}"#, "undecided line 2 … vote=Grant"),
        ("INFO {\"msg\": \"Gra\n", "undecided line 2 … cut off"),
        ("{'msg': 'Grant'}", "undecided line 2 … invalid"),
        (r#"INFO {"msg": "Gra"#, "accepted 1"),
        ("INFO got {'kind': 'Grant'}", "accepted 1"),
    ] {
        spec.assert_raw_log(format!("{first}\n{second}"), expected);
    }
    spec.assert_raw_logs(&[first, "votes for n1"], "undecided no line of log1 is a step");
    election(members(["msg=action", "trem=var:x"])).assert_raw_log(first, "undecided no line has `trem`");
}

#[test]
fn a_key_that_a_growing_map_lacks_is_a_violation() {
    let definitions =
        r"Init == x = <<>> /\ y = 0 Put(k) == x' = (k :> 1) @@ x /\ y' = y Next == \E k \in STRING : Put(k)";
    spec(definitions, "").assert_log(r#"Put["a"]; Put["b"]@{"x":{"b":1}}"#, "rejected 2");
}

#[test]
fn a_named_argument_is_compared_or_listed() {
    let log = r#"{"action": "RequestVote", "node": "n1"} {"action": "Grant", "node": "n1", "id": 4}"#;
    let spec = election(LogOptions::default());
    spec.assert_raw_log(log, "rejected … m.from # node");
    spec.assert_raw_log(log.replacen("n1", "n2", 1), r#"accepted 2 … not compared ["Grant:id"]"#);
    election(LogOptions::default().partial(true))
        .assert_log("RequestVote", "accepted … for node of RequestVote");
}

#[test]
fn a_cut_line_does_not_accuse_another_log() {
    let spec = election(members([]).nodes(["n1", "n2"]));
    let (request, grant) = (r#"{"action": "RequestVote", "x": 1}"#, r#"{"action": "Grant", "x": 1}"#);
    spec.assert_raw_logs(&[request, &grant[..20]], "accepted 1 … log1: line 1 is cut off");
    spec.assert_raw_logs(&[&request[..20], grant], "undecided line 1 of log0 is cut off");
}

#[test]
fn an_empty_object_is_an_empty_function() {
    election(LogOptions::default().partial(true)).assert_log(r#"RequestVote["n1"]@{"x":{}}"#, "rejected 1");
}

#[test]
fn a_key_or_word_of_the_spec_is_no_matter_of_shape() {
    let store = spec(
        r#"Init == x = [a |-> 1] /\ y = 0 Keep == UNCHANGED <<x, y>> Next == Keep \/ (x' = [b |-> 1] /\ y' = "none")"#,
        "",
    );
    store.assert_log(r#"Keep@{"x":{"a":1,"b":1}}"#, "rejected 1");
    store.assert_log(r#"Keep@{"x":"none"}"#, "rejected 1");
    store.assert_log(r#"Keep@{"x":{"a":1,"id":1}}"#, "error line 1 … PATH.id=ignore");
}

#[test]
fn a_line_does_not_pass_as_the_step_of_another_node() {
    let counters = |name: &str| {
        spec(
            &format!(
                r"Init == x = <<0, 0>> /\ y = 0 Add({name}) == x' = [x EXCEPT ![{name}] = @ + 1] /\ y' = y Next == \E n \in 1..2 : Add(n)"
            ),
            "",
        )
    };
    let unchanged = r#"{"action":"Add","node":1,"x":0}"#;
    counters("p").with(members([])).assert_raw_log(unchanged, "error line 1 … --member node=arg:p");
    counters("p").with(members(["node=arg:p"])).assert_raw_log(unchanged, "rejected 1");
    counters("self").with(members([])).assert_raw_log(unchanged, "rejected 1");
    counters("self")
        .with(members([]).nodes(["2"]))
        .assert_raw_log(unchanged, "error line 1 … --nodes gives 2");
}

#[test]
fn a_damaged_line_behind_a_prefix_is_no_violation() {
    let log = r#"{ port: 80 }
        INFO:{"action":"RequestVote","no
        INFO:{"action":"RequestVote","node":"n1","x":2}"#;
    election(members([])).assert_raw_log(log, "error line 2 … cut off");
}
