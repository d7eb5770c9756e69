//! Tests of the stepped driver, which runs a child process one input at a time in virtual time. The programs
//! are shell scripts.
//!
//! `init` arrives at 5 ms, and a timer takes at least 1 ms.
use std::time::Duration;

use insta::assert_snapshot;
use serde_json::{Value, json};
use synod_lab_programs::{Launch, Output, Program, Stopped, stepped};

const HELLO: &str = r#"tell() { echo "{\"dest\":\"synod\",\"body\":{$1}}"; }; tell '"type":"hello"'"#;
const INIT: &str = r#"{"src":"c0","dest":"n1","body":{"type":"init"}}"#;

fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

fn launch(script: &str) -> Launch {
    Launch {
        command: vec!["sh".into(), "-c".into(), script.into()],
        folder: None,
        environment: Vec::new(),
        seed: 1,
        stderr: None,
        records: Vec::new(),
        step_timeout: Duration::from_secs(60),
    }
}

/// A program that prints each input, and sends these bodies to `synod` in its first step.
fn echoing_program(bodies: &[&str]) -> Launch {
    let first = bodies.iter().map(|body| format!("tell '{body}'; ")).collect::<String>();
    launch(&format!(
        r#"{HELLO}; {first} while read -r line; do printf '%s\n' "$line"; tell '"type":"done"'; done"#
    ))
}

fn start_and_init(launch: &Launch) -> Result<(Box<dyn Program>, Output), Stopped> {
    let mut program = stepped::start(launch)?;
    let output = program.step(ms(5), Some(INIT))?;
    Ok((program, output))
}

fn echoed_inputs(output: &Output) -> Vec<Value> {
    output.lines.iter().map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn stop_reason(launch: &Launch) -> String {
    start_and_init(launch).err().expect("the driver stops the program").to_string()
}

#[test]
fn timers_expire_in_order_unless_they_are_replaced_or_cancelled() {
    let (mut program, output) = start_and_init(&echoing_program(&[
        r#""type":"set_timer","name":"replaced","min_ms":1"#,
        r#""type":"set_timer","name":"cancelled","min_ms":2"#,
        r#""type":"set_timer","name":"z","min_ms":10"#,
        r#""type":"set_timer","name":"a","min_ms":10"#,
        r#""type":"set_timer","name":"replaced","min_ms":30"#,
        r#""type":"cancel_timer","name":"cancelled""#,
    ]))
    .unwrap();
    assert_eq!(output.wake, Some(ms(15)));
    let output = program.step(ms(15), None).unwrap();
    let expiry = |name| json!({"src": "synod", "dest": "n1", "body": {"type": "timer", "name": name}, "synod": {"now": 15_000_000}});
    assert_eq!((echoed_inputs(&output), output.wake), (vec![expiry("z"), expiry("a")], Some(ms(35))));
    let output = program.step(ms(40), Some(r#"{"src":"c1","dest":"n1","body":{"type":"read"}}"#)).unwrap();
    let inputs = echoed_inputs(&output);
    assert_eq!((&inputs[0]["body"]["name"], &inputs[1]["src"]), (&json!("replaced"), &json!("c1")));
    assert_eq!(output.wake, None);
}

#[test]
fn a_timer_of_no_delay_lets_the_clock_advance() {
    let (_, output) =
        start_and_init(&echoing_program(&[r#""type":"set_timer","name":"a","min_ms":0"#])).unwrap();
    assert_eq!(output.wake, Some(ms(6)));
}

#[test]
fn the_seed_decides_delays_and_random_numbers() {
    let draws = |seed| {
        let timer = r#""type":"set_timer","name":"a","min_ms":100,"max_ms":200"#;
        let (_, output) = start_and_init(&Launch { seed, ..echoing_program(&[timer]) }).unwrap();
        assert!((ms(105)..=ms(205)).contains(&output.wake.unwrap()));
        (output.wake, echoed_inputs(&output)[0]["synod"]["seed"].as_u64().unwrap())
    };
    let first = draws(1);
    let other = draws(2);
    assert_eq!(first, draws(1));
    assert!(first.0 != other.0 && first.1 != other.1);
}

#[test]
fn the_next_incarnation_gets_the_records_since_the_last_snapshot() {
    let after_restart = |bodies: &[&str]| {
        let records = start_and_init(&echoing_program(bodies)).unwrap().1.records;
        let (_, output) = start_and_init(&Launch { records, ..echoing_program(&[]) }).unwrap();
        echoed_inputs(&output)[0]["synod"]["records"].clone()
    };
    let one = r#""type":"record","value":1"#;
    let two = r#""type":"record","value":{"a":null}"#;
    assert_eq!(after_restart(&[]), json!([]));
    assert_eq!(after_restart(&[one, two]), json!([1, {"a": null}]));
    let snapshot = r#""type":"snapshot","value":{"b":[2]}"#;
    assert_eq!(after_restart(&[snapshot, one, snapshot, two]), json!([{"b": [2]}, {"a": null}]));
}

#[test]
fn a_line_that_breaks_the_protocol_is_quoted_with_the_reason() {
    let mut reasons = Vec::new();
    for body in [
        r#""type":"set_timer","min_ms":1"#,
        r#""type":"set_timer","name":"a""#,
        r#""type":"set_timer","name":"a","min_ms":2,"max_ms":1"#,
        r#""type":"set_timer","name":"a","min_ms":1e300"#,
        r#""type":"record""#,
        r#""type":"record","value":{"synod_snapshot":1}"#,
        r#""type":"sleep""#,
    ] {
        let stop_reason = stop_reason(&echoing_program(&[body]));
        assert!(stop_reason.contains(body), "{stop_reason}");
        reasons.push(stop_reason);
    }
    assert_snapshot!(reasons.join("\n"), @r#"
    printed a line that has no string `name`: {"dest":"synod","body":{"type":"set_timer","min_ms":1}}
    printed a line that does not have 0 <= `min_ms` <= `max_ms` <= 1e12: {"dest":"synod","body":{"type":"set_timer","name":"a"}}
    printed a line that does not have 0 <= `min_ms` <= `max_ms` <= 1e12: {"dest":"synod","body":{"type":"set_timer","name":"a","min_ms":2,"max_ms":1}}
    printed a line that does not have 0 <= `min_ms` <= `max_ms` <= 1e12: {"dest":"synod","body":{"type":"set_timer","name":"a","min_ms":1e300}}
    printed a line that has no `value`: {"dest":"synod","body":{"type":"record"}}
    printed a line that records the reserved key `synod_snapshot`: {"dest":"synod","body":{"type":"record","value":{"synod_snapshot":1}}}
    printed a line that sends `synod` none of set_timer, cancel_timer, record, snapshot and done: {"dest":"synod","body":{"type":"sleep"}}
    "#);
    assert_snapshot!(stop_reason(&launch("cat")), @r#"printed a line that is not the `hello` with which a stepped program begins: {"src":"c0","dest":"n1","body":{"type":"init"},"synod":{"now":5000000,"seed":5103132997656651,"records":[]}}"#);
}

#[test]
fn a_program_that_exits_floods_or_never_says_done_is_stopped() {
    assert_eq!(stop_reason(&launch(&format!("{HELLO}; exit 3"))), "exited with code 3");
    assert_snapshot!(stop_reason(&launch(&format!("{HELLO}; yes"))), @"printed more than 100000 lines or 64 MiB at once");
    let silent = Launch { step_timeout: ms(50), ..launch(&format!("{HELLO}; cat")) };
    assert_snapshot!(stop_reason(&silent), @"was still busy with one input after 50ms of real time");
}
