//! Runs the README's `console` blocks, section by section. Its `sh` blocks need Java or Jaeger, or are steps
//! of CI themselves.
use std::{fs, path::Path, time::Duration};

use synod_tests_child::{Child, Program};

use crate::{
    fails, folder, has, has_all, own,
    pages::{compare, examples, mistakes, read, run},
    program,
};

const FAULT_INJECTION: &str = "Test with fault injection";
const LAB: &str = "Do a course lab";
const CLUSTER: &str = "Run a real cluster";

#[test]
fn the_model_checks_print_what_is_shown_and_have_a_crash_and_a_client() {
    let mut rest = read("README.md");
    for heading in [FAULT_INJECTION, LAB, CLUSTER] {
        rest = rest.replace(&section(heading), "");
    }
    // The spec has no action that never fired, or a line about it would stand before this note.
    let last = "(CHECK_DEADLOCK is off)\n";
    has(&rest, last);
    rest = rest.replace(last, &format!("{last}note: deadlocks …\n"));
    // The three removed sections have their own tests below.
    let mistakes = mistakes(&folder("readme"), &rest);
    assert!(mistakes.is_empty(), "\n{}", mistakes.join("\n\n"));
    let line = |start| rest.lines().find(|line| line.trim().starts_with(start)).expect(start);
    has_all(line("bounds"), &["crashes=1", "1 client"]);
    has_all(line("sometimes"), &["a node crashed", "a command is committed", "a call returned"]);
}

#[test]
fn the_first_diagram_is_that_of_a_mutant_of_raft() {
    let section = section(FAULT_INJECTION);
    let diagram = section.split("```").nth(1).expect("the section has a block");
    has(&read("docs/bug-stories.md"), diagram);
    let (_, violation) = diagram.trim_end().rsplit_once(": Election Safety").expect("it names its violation");
    has(&read("tests/it/stories/raft_vote_not_persisted.rs"), violation);
}

#[test]
#[ignore = "slow"]
fn the_short_test_fails_as_shown() {
    let [(command, shown)] = commands(FAULT_INJECTION);
    // A saved failure would be replayed, and not found anew.
    let forget = || fs::remove_dir_all(own("../tests/synod-failures"));
    let _ = forget();
    cargo_fails(Program::shell(&command).current_dir(own("..")), &command, &shown);
    forget().expect("the failure was saved");
}

#[test]
#[ignore = "slow"]
fn the_first_lab_says_what_to_write() {
    let [(start, started), (command, shown)] = commands(LAB);
    let checkout = folder("readme-lab").join("checkout");
    fs::create_dir(&checkout).unwrap();
    // A note comes first, because this folder lies inside Synod's workspace.
    succeeds(&checkout, &(start, format!("…\n{started}")));
    let mut shell = Program::shell(&command);
    // The grader's tests build the library in the same folder.
    let builds = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("labs").join("target");
    shell.env("CARGO_BUILD_BUILD_DIR", builds).env("CARGO_TARGET_DIR", "target");
    cargo_fails(shell.current_dir(checkout), &command, &shown);
}

/// This is the quick tier's smoke test of real nodes.
#[test]
fn a_real_cluster_stores_a_value() {
    let [(start, _), put, get] = commands(CLUSTER);
    let dir = folder("readme-cluster");
    let port = synod_runtime::free_ports(103).expect("there are ports");
    let line = start.strip_prefix("synod ").expect("it starts the program");
    let _cluster = Cluster(program(&dir, &format!("{line} --port {port} --for 5m")).start());
    for node in 1..=3 {
        let log = || fs::read_to_string(dir.join(format!("synod-cluster/n{node}.log"))).ok();
        crate::nodes::eventually("each node listens", || log().filter(|log| log.contains("listens on")));
    }
    fails(&dir, &format!("{line} --for 1s"), 10, "a cluster seems to run already");
    for (command, shown) in [put, get] {
        succeeds(&dir, &(format!("{command} --timeout 60s"), shown));
    }
}

/// A `synod cluster` process. Dropping it sends SIGTERM, because a killed one would leave its nodes running.
struct Cluster(Child);

impl Drop for Cluster {
    fn drop(&mut self) {
        self.0.signal(&["TERM"]);
        self.0.ends_in_time();
    }
}

fn section(heading: &str) -> String {
    read("README.md").split("\n## ").find(|it| it.starts_with(heading)).expect(heading).to_owned()
}

/// Returns each command of a section, with the output that is shown below it.
fn commands<const N: usize>(heading: &str) -> [(String, String); N] {
    examples(&section(heading)).try_into().expect("the test runs each command of the section")
}

fn succeeds(dir: &Path, (command, shown): &(String, String)) {
    let code = run(dir, command, &format!("{shown}…")).unwrap_or_else(|why| panic!("{why}"));
    assert_eq!(code, Some(0), "{command}");
}

/// Runs a Cargo command, and asserts that it fails and prints what the README shows. The time limit allows
/// for a clean build.
fn cargo_fails(shell: &mut Program, command: &str, shown: &str) {
    let output = shell.limit(Duration::from_secs(1_800)).output();
    let code = compare(command, &output, &format!("…\n{shown}…")).unwrap_or_else(|why| panic!("{why}"));
    assert_ne!(code, Some(0), "{command}");
}
