//! Tests of the ptrace driver, which runs unchanged programs in virtual time. Only the timeout for a program
//! that hangs is in real time.
//!
//! The virtual clock starts at 1,700,000,000 s.
use std::{env, fs, io::ErrorKind, thread, time::Duration};

use insta::assert_snapshot;
use nix::{sched::sched_getaffinity, unistd::Pid};
use synod_lab_programs::{Launch, Stopped, traced};
use synod_tests_child::Program;

use crate::{
    roles::TWO_PROCESS_SCRIPT,
    run::{TracedRun, role, run_to_end, script, unused_path},
};

macro_rules! named {
    ($($test:ident,)*) => { &[$((stringify!($test), $test)),*] };
}

/// The tests that `main` runs. This executable is also the traced program, so it has its own `main` instead
/// of `#[test]` functions. The compiler warns about a test that is missing here.
pub(crate) const ALL: &[(&str, fn())] = named![
    one_seed_gives_one_run_also_from_parallel_threads,
    the_first_step_boots_the_program_at_its_time,
    event_loops_wake_for_input_and_for_timeouts,
    a_timerfd_counts_its_expirations,
    threads_block_on_eventfds_sockets_and_pipes,
    a_thread_that_polls_lets_time_pass,
    lines_larger_than_a_pipe_pass_through_a_pipeline,
    a_line_counts_when_it_is_whole,
    scripts_start_children_and_wait_for_them,
    signals_reach_parked_processes,
    an_end_is_reported_after_the_last_lines,
    a_missing_program_is_not_started,
    a_program_that_hangs_is_stopped,
    a_script_that_never_idles_is_stopped,
    real_time_is_refused,
    a_flood_of_stdout_is_stopped,
    a_log_is_appended_to_and_keeps_the_end_of_a_flood,
    no_process_outlives_its_driver,
    no_process_outlives_a_killed_tracer,
];

const CLEAN_EXIT: &str = "exited with code 0";

/// Sends three lines to a program that answers each from four threads, and returns the answers with their
/// times. An answer reads `input and thread | random bytes | order of a HashSet | process id | parent id and
/// clock`.
fn answers_of_threads(seed: u64) -> Vec<(Duration, String)> {
    // Two programs take turns, as the nodes of a test do.
    let mut runs = [TracedRun::new(&Launch { seed, ..role("threads") }), TracedRun::new(&role("threads"))];
    for round in 1..=3 {
        for run in &mut runs {
            run.step(Some("line")).unwrap();
            run.advance_to(round * 300).unwrap();
        }
    }
    runs[0].printed.clone()
}

/// A zombie is dead too: not every container has a first process that reaps orphans.
fn is_alive(id: &str) -> bool {
    fs::read_to_string(format!("/proc/{id}/stat")).is_ok_and(|stat| !stat.contains(") Z "))
}

/// Runs a role that hangs after a second of virtual time. A loaded machine may need more than a short limit
/// for the start.
fn stop_reason_of_hang(name: &str) -> String {
    let hangs = [200, 2000, 20_000].into_iter().find_map(|millis| {
        let mut run = TracedRun::new(&Launch { step_timeout: Duration::from_millis(millis), ..role(name) });
        run.advance_to(500).ok()?;
        Some(run.advance_to(2000).unwrap_err().to_string())
    });
    hangs.unwrap()
}

fn one_seed_gives_one_run_also_from_parallel_threads() {
    let first = answers_of_threads(1);
    // Four threads answer each of the three lines.
    assert_eq!(first.len(), 12);
    let others: Vec<_> = (0..4).map(|_| thread::spawn(|| answers_of_threads(1))).collect();
    others.into_iter().for_each(|other| assert_eq!(other.join().unwrap(), first));
    let other = answers_of_threads(2);
    let (_, answer) = &first[0];
    let (_, other_answer) = &other[0];
    for (ours, theirs) in answer.split('|').zip(other_answer.split('|')).skip(1) {
        assert_ne!(ours, theirs, "the seed decides random bytes, hash tables and the process id");
    }
}

fn the_first_step_boots_the_program_at_its_time() {
    let mut program = traced::start(&script("date +%s; sleep 2")).unwrap();
    let output = program.step(Duration::from_secs(60), None).unwrap();
    assert_eq!(output.lines, ["1700000060"]);
    assert_eq!(output.wake.map(|wake| wake.as_secs()), Some(62));
}

/// The program prints its clock and its number of CPUs. It then waits for stdin twice in each way, for up to
/// 1 s, and prints the result.
fn event_loops_wake_for_input_and_for_timeouts() {
    let mut run = TracedRun::new(&role("waits"));
    for millis in [1500, 3000, 4500] {
        run.advance_to(millis).unwrap();
        run.step(Some("x")).unwrap();
    }
    let expected =
        "0 1700000000 1, 1000 poll 0, 1500 poll 1, 2500 select 0, 3000 select 1, 4000 epoll 0, 4500 epoll 1";
    assert_eq!(run.timeline().join(", "), expected);
}

/// The timer's period is 100 ms, and the program pauses for 350 ms before its third read.
fn a_timerfd_counts_its_expirations() {
    assert_eq!(run_to_end(&role("timerfd")), ["100 1", "200 1", "550 3", "600 1", "is idle"]);
}

/// At intervals of 100 ms, one thread writes 7 to an eventfd, and then more than a buffer's worth to a socket
/// and to a pipe. The other thread prints the 7, and whether it has read the same bytes.
fn threads_block_on_eventfds_sockets_and_pipes() {
    assert_eq!(
        run_to_end(&role("channels")),
        ["100 event 7", "200 equal true", "300 equal true", CLEAN_EXIT]
    );
}

/// The program busy-waits for about 205 ms, and prints that time in units of 10 ms.
fn a_thread_that_polls_lets_time_pass() {
    let lines = run_to_end(&role("polls"));
    assert!(lines[0].ends_with(" 20") && lines[1] == CLEAN_EXIT, "{lines:?}");
}

fn lines_larger_than_a_pipe_pass_through_a_pipeline() {
    let line = "0123456789".repeat(30_000);
    let mut run = TracedRun::new(&script("cat | \"$ME\" --play echo | tee /dev/null"));
    for line in [&line, "short", &line] {
        run.step(Some(line)).unwrap();
    }
    assert!(run.printed.iter().map(|(_, line)| line).eq([&line, "short", &line]));
}

fn a_line_counts_when_it_is_whole() {
    assert_eq!(
        run_to_end(&script(r"printf a; sleep 1; printf 'b\377\r\n\nc'")),
        ["1000 ab\u{fffd}", "1000 ", CLEAN_EXIT]
    );
}

/// The role `parent` starts a shell that prints `child` after 2 s and exits with 3. The role then prints that
/// output and exit code.
fn scripts_start_children_and_wait_for_them() {
    let text = "echo $(dirname /a/b); (sleep 2; echo late) & sleep 1; echo early; wait; \"$ME\" --play parent; exit 5";
    let expected = ["0 /a", "1000 early", "2000 late", "4000 child Some(3)", "exited with code 5"];
    assert_eq!(run_to_end(&script(text)), expected);
}

/// The role `spin` sleeps for its first second, so the signal finds all its threads waiting.
fn signals_reach_parked_processes() {
    for (signal, code) in [("TERM", 143), ("KILL", 137)] {
        let text = format!("\"$ME\" --play spin & sleep 0.5; kill -{signal} $!; wait $!; echo $?");
        assert_eq!(run_to_end(&script(&text)), [&format!("500 {code}"), CLEAN_EXIT]);
    }
    let handler = "trap 'echo caught; exit' USR1; (sleep 1; kill -USR1 $$; sleep 9) & read line";
    assert_eq!(run_to_end(&script(handler))[0], "1000 caught");
}

fn an_end_is_reported_after_the_last_lines() {
    assert_eq!(run_to_end(&script("echo bye; exit 1")), ["0 bye", "exited with code 1"]);
    assert_eq!(run_to_end(&script("kill -KILL $$")), ["was killed by SIGKILL"]);
    assert_eq!(run_to_end(&role("exit-in-thread")), ["exited with code 4"]);
}

fn a_missing_program_is_not_started() {
    for (path, kind) in [("./no-such-node", ErrorKind::NotFound), ("/dev/null", ErrorKind::PermissionDenied)]
    {
        let started = traced::start(&Launch { command: vec![path.into()], ..script("") });
        assert!(matches!(started, Err(Stopped::NotStarted(error)) if error.kind() == kind));
    }
}

fn a_program_that_hangs_is_stopped() {
    assert_snapshot!(stop_reason_of_hang("spin"), @"was still busy with one input after 200ms of real time");
    // On a loaded machine the thread may not have reached its call in time.
    assert!((0..5).any(|_| stop_reason_of_hang("accept").starts_with("uses a blocking `accept`")));
}

/// The limit may expire at any moment: in a fork, an exec, a wait or a write.
fn a_script_that_never_idles_is_stopped() {
    for millis in 0..20 {
        let busy = script("while :; do echo $(ls /) >&2; done");
        let lines = run_to_end(&Launch { step_timeout: Duration::from_millis(millis), ..busy });
        assert!(lines[0].starts_with("was still busy"), "{lines:?}");
    }
}

fn real_time_is_refused() {
    assert_snapshot!(run_to_end(&role("alarm"))[0], @"uses a timer signal, which virtual time does not support");
    assert_snapshot!(run_to_end(&role("connect"))[0], @"uses a network connection, which virtual time does not support");
}

fn a_flood_of_stdout_is_stopped() {
    for name in ["flood-lines", "flood-bytes"] {
        assert_eq!(run_to_end(&role(name)), [Stopped::Floods.to_string()]);
    }
}

/// The role `flood-stderr` writes 100 MiB of `y`, and then `last words`.
fn a_log_is_appended_to_and_keeps_the_end_of_a_flood() {
    let path = unused_path("log");
    for launch in [script("echo first >&2"), role("flood-stderr")] {
        assert_eq!(run_to_end(&Launch { stderr: Some(path.clone()), ..launch }), [CLEAN_EXIT]);
    }
    let log = fs::read(&path).unwrap();
    fs::remove_file(path).unwrap();
    assert!(log.starts_with(b"first\nyyy") && log.ends_with(b"yyylast words\n"));
    // A log is limited to 32 MiB, plus a short end.
    assert_eq!(log.len() >> 20, 32);
}

fn no_process_outlives_its_driver() {
    let cores = sched_getaffinity(Pid::this());
    let mut run = TracedRun::new(&script(TWO_PROCESS_SCRIPT));
    run.advance_to(10).unwrap();
    assert_eq!(sched_getaffinity(Pid::this()), cores, "the tracer is pinned only during a step");
    let ids = run.printed.clone();
    assert!(ids.len() == 2 && ids.iter().all(|(_, id)| is_alive(id)), "{ids:?}");
    drop(run);
    assert!(!ids.iter().any(|(_, id)| is_alive(id)));
}

/// The role `tracer` runs `TWO_PROCESS_SCRIPT` under the driver, and logs the two process ids followed by
/// `started`.
fn no_process_outlives_a_killed_tracer() {
    let mut tracer = Program::new(env::current_exe().unwrap()).args(["--play", "tracer"]).start();
    assert!(tracer.says("started"));
    let log = tracer.log();
    let ids: Vec<_> = log.split(' ').take(2).collect();
    assert!(ids.iter().all(|id| is_alive(id)), "{log}");
    tracer.signal(&["KILL"]);
    tracer.output();
    // The kernel has sent SIGKILL to both, but they need a moment on a core to die.
    let are_dead = (0..6000).any(|_| {
        thread::park_timeout(Duration::from_millis(10));
        !ids.iter().any(|id| is_alive(id))
    });
    assert!(are_dead);
}
