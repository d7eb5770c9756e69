//! `synod run --otlp`: what a collector gets, and what the program reports.
use std::{
    collections::BTreeSet,
    io::{BufRead, BufReader, Read, Write},
    net::{SocketAddr, TcpListener, TcpStream},
    sync::mpsc::{Receiver, channel},
    thread,
};

use insta::assert_snapshot;
use serde_json::Value;
use synod_tests_child::lines_labelled;

use crate::{SHORT, exits, folder, has, json_of, prints, program, read_file, stderr, stdout};

/// Returns a collector that is not ready for the first request, and rejects three spans of the second as too
/// old.
pub(crate) fn collector() -> (SocketAddr, Receiver<(String, Vec<u8>)>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("it is bound");
    let (sender, receiver) = channel();
    thread::spawn(move || {
        for (stream, nth) in listener.incoming().zip(0..) {
            let stream = stream.expect("somebody asks");
            // The receiver is gone when the test has ended.
            let _ = sender.send(received(&stream));
            answer(stream, nth);
        }
    });
    (address, receiver)
}

/// Returns a request's first line, and its body.
fn received(stream: &TcpStream) -> (String, Vec<u8>) {
    let mut stream = BufReader::new(stream);
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        assert!(stream.read_line(&mut head).expect("text") > 0, "it ends within its head: {head}");
    }
    let length = head.lines().find_map(|it| it.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.expect("it says how long it is")];
    stream.read_exact(&mut body).expect("a whole request");
    (head.lines().next().unwrap_or_default().to_owned(), body)
}

fn answer(mut stream: TcpStream, nth: usize) {
    // An ExportTraceServiceResponse whose partial success has 3 rejected spans, and says why.
    let partial = b"\x0a\x0b\x08\x03\x12\x07too old";
    let (head, body) = match nth {
        0 => ("503 Service Unavailable\r\nRetry-After: 0", &b""[..]),
        1 => ("200 OK", &partial[..]),
        _ => ("200 OK", &b""[..]),
    };
    let head = format!("HTTP/1.1 {head}\r\nConnection: close\r\nContent-Length: {}\r\n\r\n", body.len());
    stream.write_all(&[head.as_bytes(), body].concat()).expect("it listens");
}

pub(crate) fn contains(body: &[u8], text: &str) -> bool {
    body.windows(text.len()).any(|window| window == text.as_bytes())
}

#[test]
#[ignore = "slow"]
fn a_run_arrives_and_can_be_found_although_the_collector_throttles_and_rejects_a_span() {
    let (address, received) = collector();
    let output =
        exits(&folder("otlp"), &format!("{SHORT} --files none --otlp http://{address}/v1/traces"), 0);
    assert_snapshot!(lines_labelled(&stderr(&output), "warning:").replace(&address.to_string(), "[address]"), @"warning: --otlp: http://[address]/v1/traces rejected 3 spans: too old");
    let text = stdout(&output);
    let line = text.lines().find(|line| line.starts_with("exported ")).expect("it is said");
    let (service, run) =
        line.split_once("in Jaeger: service ").expect(line).1.split_once(", tag synod.run=").expect(line);
    assert_eq!(service, "raft", "there one finds the elections");
    let requests: Vec<_> = received.try_iter().collect();
    assert!(requests.len() > 2 && requests[0] == requests[1], "the first one is sent again");
    assert!(requests.iter().all(|(line, body)| line == "POST /v1/traces HTTP/1.1" && contains(body, run)));
    assert!(requests.iter().any(|(_, body)| contains(body, service)), "{service}");

    // Each election, and the longest wait, is printed with the id of its trace.
    let traces: Vec<&str> =
        text.lines().filter_map(|line| line.split_once(" · trace ")).map(|it| it.1).collect();
    let has_trace = |line: &&str| line.contains(" leads term ") || line.starts_with("longest wait ");
    let received = text.lines().filter(has_trace).count();
    assert_eq!(traces.len(), received, "{text}");
    assert_eq!(text.lines().filter(|line| line.starts_with("longest wait ")).count(), 1, "{text}");
    for trace in traces {
        let id = u128::from_str_radix(trace.trim(), 16).expect("a number").to_be_bytes();
        assert!(requests.iter().any(|(_, body)| body.windows(16).any(|window| window == id)), "{trace}");
    }
}

/// Two exports of the same run must have different ids, or Jaeger would merge their traces.
#[test]
#[ignore = "slow"]
fn the_environment_says_where_and_two_exports_of_one_run_are_two() {
    let (address, received) = collector();
    let dir = folder("otlp-environment");
    let runs = [(); 2].map(|()| {
        let mut command = program(&dir, &format!("{SHORT} --files none --json --otlp"));
        command.env("OTEL_EXPORTER_OTLP_ENDPOINT", format!("http://{address}"));
        command.env("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf");
        let output = command.output();
        assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
        let document = json_of(&output);
        assert!(received.try_iter().all(|(line, _)| line == "POST /v1/traces HTTP/1.1"));
        document["exported"].clone()
    });
    let all = |exported: &Value| exported["spans"].as_u64().zip(exported["rejected"].as_u64());
    let [(first, rejected), second] = runs.each_ref().map(|run| all(run).expect("numbers"));
    // Both exports have the same number of spans, but the collector rejected three of the first.
    assert_eq!(((first + 3, 0), rejected), (second, 3));
    assert_ne!(runs[0]["run"], runs[1]["run"]);

    let mut command = program(&dir, &format!("{SHORT} --otlp"));
    command.env("OTEL_EXPORTER_OTLP_TIMEOUT", "soon").env("OTEL_EXPORTER_OTLP_HEADERS", "key");
    let output = command.output();
    assert_eq!(output.status.code(), Some(2), "{}", stderr(&output));
    assert_snapshot!(lines_labelled(&stderr(&output), "error:"), @"error: --otlp: OTEL_EXPORTER_OTLP_HEADERS: part 1 is not of the form name=value");

    let mut command = program(&dir, &format!("{SHORT} --files none --otlp http://{address}/v1/traces"));
    let output = command.env("OTEL_EXPORTER_OTLP_TIMEOUT", "soon").output();
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    assert_snapshot!(lines_labelled(&stderr(&output), "warning:"), @r#"warning: --otlp: OTEL_EXPORTER_OTLP_TIMEOUT is ignored: "soon" is not a number of milliseconds, such as 10000"#);
}

/// The summary and the spans name the same voters for each leader. A refused vote has the reason that Raft
/// gives.
#[test]
#[ignore = "slow"]
fn jaeger_shows_the_votes_that_the_summary_lists() {
    let dir = folder("otlp-votes");
    let run = "run raft --seed 7 --ops 400 --sim-time 20s --verbose --whole --out run --files trace,jaeger";
    let summary = prints(&dir, run, 0);
    let text = |name: &str| read_file(&dir.join("run"), name);
    let file: Value = serde_json::from_str(&text("trace.jaeger.json")).expect("JSON");
    let traces = file["data"].as_array().expect("traces");
    let mut elections = traces.iter().filter(|trace| trace["spans"][0]["processID"] == "raft");
    let mut leaders = 0;
    let mut refusals = BTreeSet::new();
    for line in summary.lines().filter(|line| line.contains(" leads term ")) {
        let words: Vec<&str> = line.split_whitespace().collect();
        let leader = words[1];
        let term = words[4].trim_end_matches(',');
        let rows = elections.next().expect("each has its trace")["spans"].as_array().expect("spans");
        let name = |row: &Value| row["operationName"].as_str().expect("a name").to_owned();
        assert!(
            name(&rows[0]).starts_with(&format!("term {term:0>2}: {leader} leads")),
            "{line}: {}",
            rows[0]
        );
        let won = rows.iter().find(|row| name(row).contains(": won, ")).expect("it was won");
        assert_eq!(won["processID"], format!("raft-{leader}"));
        let votes = rows.iter().filter(|row| row["references"][0]["spanID"] == won["spanID"]);
        let yes = votes.filter(|row| name(row) == "yes (vote)");
        // A service is named like `raft-n1`, so the slice leaves the node.
        let yes: BTreeSet<&str> =
            yes.map(|row| &row["processID"].as_str().expect("a service")[5..]).collect();
        assert_eq!(yes, words[7..].iter().copied().collect(), "{line}");
        refusals.extend(rows.iter().map(name).filter(|name| name.starts_with("no: ")));
        leaders += 1;
    }
    assert!(leaders > 2 && elections.next().is_none(), "{summary}");
    // The vote requests of all elections and pre-votes are one link away from a span.
    let spans_of = |trace: &'_ Value| trace["spans"].as_array().expect("spans").clone();
    let is_overview =
        |trace: &&Value| !trace["spans"][0]["processID"].as_str().expect("a service").ends_with(" messages");
    let links = traces.iter().filter(is_overview).flat_map(spans_of).flat_map(|span| {
        let references = span["references"].as_array().expect("a list").clone();
        references
            .into_iter()
            .filter(|it| it["refType"] == "FOLLOWS_FROM")
            .map(|it| it["traceID"].to_string())
    });
    let links: BTreeSet<String> = links.collect();
    for trace in traces.iter().filter(|trace| !is_overview(trace)) {
        let asks = |span: &Value| {
            ["PreVote", "RequestVote", "request"].iter().any(|it| span["operationName"] == *it)
        };
        assert!(
            !spans_of(trace).iter().any(asks) || links.contains(&trace["traceID"].to_string()),
            "{trace}"
        );
    }
    // Every message of the run is in the file.
    let sent = text("trace.jsonl").lines().filter(|line| line.contains(r#""what":{"sent":"#)).count();
    let spans = traces.iter().flat_map(|trace| trace["spans"].as_array().expect("spans"));
    let has =
        |span: &Value, key: &str| span["tags"].as_array().expect("tags").iter().any(|tag| tag["key"] == key);
    let packets = spans.filter(|span| {
        has(span, "synod.packet") && !has(span, "synod.duplicate") && span["operationName"] != "request"
    });
    assert_eq!(packets.count(), sent);
    assert!(
        refusals.iter().any(|name| name.starts_with("no: its own log is more up to date, last ")),
        "{refusals:?}"
    );
}

/// The summary of Raft mentions the longest wait over a change of leader. Its trace is that of the same call.
#[test]
#[ignore = "slow"]
fn the_longest_wait_has_its_trace_beside_it() {
    let (address, _requests) = collector();
    let dir = folder("otlp-wait");
    let run = |line: &str| {
        let text = prints(&dir, &format!("{line} --files none --otlp http://{address}/v1/traces"), 0);
        let mut waits = text.lines().filter(|line| line.starts_with("longest wait ")).map(str::to_owned);
        let wait = waits.next().expect("somebody waited");
        assert_eq!(waits.next(), None, "it is told once");
        has(&wait, " · trace ");
        wait
    };
    let wait = run("run raft --seed 7 --ops 400 --sim-time 20s");
    assert_snapshot!(wait.split_once(':').expect("it has a label").0, @"longest wait over a change of leader");
    let wait = run("run 2pc --seed 7 --ops 100 --sim-time 4s");
    has(&wait, " s, transaction: ");
}

#[test]
#[ignore = "slow"]
fn requests_fit_into_one_mib_and_each_variable_takes_effect_or_is_reported() {
    let dir = folder("otlp-variables");
    let export = |variables: &[(&str, &str)]| {
        let (address, requests) = collector();
        let mut command = program(
            &dir,
            &format!(
                "run raft --seed 7 --ops 300 --sim-time 8s --files none --otlp http://{address}/v1/traces"
            ),
        );
        for (name, value) in variables {
            command.env(name, value);
        }
        let output = command.output();
        assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
        (stderr(&output), Vec::from_iter(requests.try_iter().map(|(_, body)| body)))
    };

    for protocol in ["http/protobuf", "http/json"] {
        let (warnings, bodies) = export(&[
            ("OTEL_EXPORTER_OTLP_PROTOCOL", protocol),
            ("OTEL_RESOURCE_ATTRIBUTES", "team=walnut"),
            ("OTEL_SERVICE_NAME", "one-service"),
            ("OTEL_TRACES_SAMPLER", "traceidratio"),
        ]);
        has(&warnings, "OTEL_TRACES_SAMPLER is ignored");
        assert!(bodies.iter().map(Vec::len).sum::<usize>() > 2 << 20);
        assert!(
            bodies.iter().all(|body| body.len() <= 1 << 20
                && contains(body, "walnut")
                && contains(body, "one-service"))
        );
    }

    let (warnings, bodies) = export(&[("OTEL_SDK_DISABLED", "true")]);
    has(&warnings, "nothing is exported, because OTEL_SDK_DISABLED");
    assert!(bodies.is_empty());
}

#[cfg(feature = "algorithms")]
#[test]
#[ignore = "slow"]
fn a_violation_has_a_red_trace_that_links_to_the_steps_and_calls_involved() {
    let dir = folder("otlp-violation");
    let children_of_violation = |line: &str, property: &str| {
        let report = json_of(&exits(&dir, &format!("{line} --out files --json"), 1));
        let file: Value =
            serde_json::from_str(&read_file(&dir, "files/trace.jaeger.json")).expect("it is JSON");
        let traces = file["data"].as_array().expect("a list");
        let trace =
            traces.iter().find(|trace| trace["traceID"] == report["violation_trace"]).expect("it is there");
        let [root, children @ ..] = &trace["spans"].as_array().expect("a list")[..] else {
            panic!("{trace}")
        };
        let tag = |key: &str| {
            root["tags"].as_array()?.iter().find(|tag| tag["key"] == key).map(|tag| tag["value"].clone())
        };
        assert_eq!((tag("error"), tag("synod.violation")), (Some(true.into()), Some(property.into())));

        let all_spans = || traces.iter().flat_map(|trace| trace["spans"].as_array().expect("a list"));
        let mut names = Vec::new();
        for child in children {
            assert!(all_spans().any(|span| span["spanID"] == child["references"][1]["spanID"]), "{child}");
            names.push(format!("{} {}", child["processID"], child["operationName"]).replace('"', ""));
        }
        names.join("\n")
    };

    let split = "run 3pc --swarm --seed 2 --faults partition";
    let steps = children_of_violation(split, "AC1 Agreement");
    has(&steps, "3pc-n3 decided");
    has(&steps, "3pc-n2 last step: learned");
    let calls = children_of_violation("run craq --seed 1 --set node.reads=eventual", "Linearizability");
    has(&calls, "clients put 0 ");
    has(&calls, "clients get 0 ");

    let stale = "run spanner --lecture --set node.commit_wait=false";
    assert_eq!(children_of_violation(stale, "Serializability").matches("clients read-").count(), 3);

    // An export has other ids than the files.
    let (address, received) = collector();
    let text = prints(&dir, &format!("{split} --files none --otlp http://{address}/v1/traces"), 1);
    let printed =
        text.lines().find_map(|line| line.strip_prefix("violation    trace ")).expect("it is printed");
    let id = u128::from_str_radix(&printed[..32], 16).expect("a number").to_be_bytes();
    assert!(received.try_iter().any(|(_, body)| body.windows(16).any(|window| window == id)), "{printed}");
}
