//! A killed process leaves Gradescope without results, and a submission that only speaks of one is graded.
use std::{fs, os::unix::fs::PermissionsExt, path::Path};

use synod_tests_child::Program;

use super::{desk, solution};
use crate::{command, folder, run_to_end};

/// The words with which Cargo and the open labs' judge report a killed process, as a string literal of Rust
/// or Python.
const WORDS: &str =
    r#""\nkilled\nerror: could not compile `a`\n\nCaused by:\n  `rustc` (signal: 9, SIGKILL: kill)""#;

fn grader(dir: &Path, line: &str) -> Program {
    let mut grader = command(dir, &format!("grade {line} --format gradescope --build-dir"));
    grader.arg(desk());
    grader
}

fn assert_is_graded(grader: &mut Program) {
    let (code, results, error) = run_to_end(grader);
    assert!(code == Some(1) && results.contains("SIGKILL"), "{results}{error}");
}

fn assert_is_not_graded(grader: &mut Program) {
    let (code, results, error) = run_to_end(grader);
    assert!(code == Some(10) && results.is_empty() && error.contains("was killed"), "{results}{error}");
}

#[test]
#[ignore = "slow"]
fn only_a_killed_compiler_is_taken_for_one() {
    let dir = folder("killed-compiler");
    let grader = &mut grader(&dir, "solution.rs --lab ping");
    fs::write(dir.join("solution.rs"), solution(&format!("compile_error!({WORDS});"))).unwrap();
    assert_is_graded(grader);

    // This compiler builds the starter code, and kills itself when it gets the submission.
    let wrapper = dir.join("wrapper");
    let script =
        "#!/bin/sh\ngrep -qs SIGKILL \"$CARGO_MANIFEST_DIR/src/solution.rs\" && kill -9 $$\nexec \"$@\"\n";
    fs::write(&wrapper, script).unwrap();
    fs::set_permissions(&wrapper, fs::Permissions::from_mode(0o700)).unwrap();
    assert_is_not_graded(grader.env("RUSTC_WRAPPER", &wrapper));
}

#[test]
#[cfg(feature = "grading-tests")]
fn only_a_killed_node_is_taken_for_one() {
    let dir = folder("killed-node");
    let grader = &mut grader(&dir, ". --lab open-raft --part serves");
    let prints = format!("import sys\nprint({WORDS}, file=sys.stderr)\nprint('signal: 9 (SIGKILL)')");
    for node in ["if restarted  # after a SIGKILL", &prints] {
        fs::write(dir.join("node.py"), node).unwrap();
        assert_is_graded(grader);
    }
    fs::write(dir.join("node.py"), "import os\nos.kill(os.getpid(), 9)").unwrap();
    assert_is_not_graded(grader);
}
