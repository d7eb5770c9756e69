//! The crate `child` bounds every wait for a child process, and keeps the caller's environment from it.
use std::{
    env,
    panic::{AssertUnwindSafe, catch_unwind},
    process::Stdio,
    time::Duration,
};

use insta::assert_snapshot;
use synod_tests_child::{Child, Program};

/// Starts a script with a short limit, and returns the message with which `wait` panics.
fn gives_up(script: &str, wait: fn(&mut Child)) -> String {
    let mut child = Program::shell(script).limit(Duration::from_millis(100)).start();
    let panic = catch_unwind(AssertUnwindSafe(|| wait(&mut child))).expect_err("the wait reaches its limit");
    assert!((0..600).any(|_| child.ends_in_time()), "{script} still runs");
    *panic.downcast::<String>().expect("a message")
}

#[test]
fn a_child_that_does_not_end_is_killed_and_named() {
    // The second script closes its pipes, and the third never stops writing to them.
    let mut headlines = Vec::new();
    for script in ["exec sleep 900", "exec sleep 900 >&- 2>&-", "while :; do echo more; done"] {
        let message = gives_up(script, |child| drop(child.output()));
        headlines.extend(message.lines().next().map(str::to_owned));
    }
    assert_snapshot!(headlines.join("\n"), @"
    `sh -c exec sleep 900` did not end within 100ms, and was killed
    `sh -c exec sleep 900 >&- 2>&-` did not end within 100ms, and was killed
    `sh -c while :; do echo more; done` did not end within 100ms, and was killed
    ");
    let message = gives_up("exec sleep 900", |child| assert!(child.says("ready")));
    assert_snapshot!(message, @r#"
    `sh -c exec sleep 900` did not say "ready" within 100ms, and was killed
    stdout:

    stderr:
    "#);
}

#[test]
fn the_output_is_whole_and_stdin_is_empty() {
    let output = Program::shell("cat; seq 50000; seq 50000 >&2; printf end; exit 3").output();
    let lines: String = (1..=50_000).map(|number| format!("{number}\n")).collect();
    assert_eq!(output.status.code(), Some(3));
    assert!(output.stderr == lines.as_bytes() && output.stdout == (lines + "end").as_bytes());
}

#[test]
fn a_test_can_wait_for_words_and_send_a_signal() {
    let mut child = Program::shell("echo ready >&2; read line").stdin(Stdio::piped()).start();
    assert!(child.says("ready") && !child.has_ended());
    child.signal(&["KILL"]);
    assert!(!child.says("done"));
    assert_eq!((child.log().as_str(), child.output().status.code()), ("ready\n", None));
}

#[test]
fn a_child_inherits_no_settings() {
    const SETTINGS: [&str; 4] = ["SYNOD_SEED", "OTEL_SERVICE_NAME", "RUST_LOG", "CLICOLOR_FORCE"];
    if env::var_os("HAS_SETTINGS").is_some() {
        let inherited = String::from_utf8_lossy(&Program::new("env").output().stdout).into_owned();
        let has = |name: &str| inherited.lines().any(|line| line.starts_with(name));
        assert!(has("HAS_SETTINGS") && !SETTINGS.into_iter().any(has));
        return;
    }
    let mut test = Program::test("children::a_child_inherits_no_settings");
    for name in SETTINGS {
        test.env(name, "1");
    }
    let output = test.env("HAS_SETTINGS", "1").output();
    assert!(String::from_utf8_lossy(&output.stdout).contains(" 1 passed"), "{output:?}");
}
