//! The project that `synod new register` writes, compiled and tested as it is written, and algorithms with
//! something wrong.
extern crate self as register;

#[path = "../../../cli/verbs/template/src/lib.rs"]
mod algorithm;
pub use algorithm::*;

mod support;
use support::{assert_says, test};

#[cfg(feature = "spec")]
#[path = "../../../cli/verbs/template/tests/spec.rs"]
mod spec;
#[cfg(feature = "spec")]
mod validated;

#[allow(dead_code, unreachable_pub, reason = "it only has to compile with the prelude of this crate")]
#[path = "../../../raft/basic-lab/src/raft.rs"]
mod basic_raft;

// This algorithm has planted bugs.
#[allow(dead_code, reason = "the slow tests use the other bugs")]
mod toy;

mod actors;
mod correct;
mod derives;
mod kept;
mod paths;
mod repeated;
mod with_stateright;

#[allow(dead_code, reason = "the test calls no `main`")]
#[cfg(feature = "program")]
#[path = "../../../cli/verbs/template/src/main.rs"]
mod program;
