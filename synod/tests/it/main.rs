//! The project that `synod new register` writes, compiled and tested as it is written, and algorithms with something wrong.
extern crate self as register;

#[path = "../../../cli/verbs/template/src/lib.rs"]
mod algorithm;
pub use algorithm::*;

#[path = "../../../cli/verbs/template/tests/faults.rs"]
mod faults;

#[cfg(feature = "spec")]
#[path = "../../../cli/verbs/template/tests/spec.rs"]
mod spec;
#[cfg(feature = "spec")]
mod validated;

#[allow(dead_code, unreachable_pub, reason = "it only has to compile with the prelude of this crate")]
#[path = "../../../raft/basic-lab/src/raft.rs"]
mod basic_raft;

// These algorithms have planted bugs.
mod abd;
mod fenced;
mod toy;
mod planted;

mod agreement;
mod choices;
mod derives;
mod diagrams;
mod endless;
mod explored;
mod fault_model;
mod journal;
mod kept;
mod late;
mod lock;
mod mixed;
mod old_names;
mod logging;
mod options;
mod paths;
mod progress;
mod repeated;
mod reports;
mod search;
mod small_scope;
mod tokens;
mod with_proptest;
mod with_stateright;

#[allow(dead_code, reason = "the test calls no `main`")]
#[cfg(feature = "program")]
#[path = "../../../cli/verbs/template/src/main.rs"]
mod program;

/// A test of this name, with an empty folder for its failures.
fn test(name: &str) -> synod::testing::Test {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("kept").join(name);
    // It need not be there.
    let _ = std::fs::remove_dir_all(&folder);
    synod::testing::Test::new(name, folder)
}

#[track_caller]
fn assert_says(report: &str, parts: &[&str]) {
    for part in parts {
        assert!(report.contains(part), "{part:?} is not in\n{report}");
    }
}
