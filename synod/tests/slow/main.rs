//! Sweeps and model checks of many small algorithms, most with planted bugs. Each compiles the harnesses once
//! more.
extern crate self as register;

#[path = "../../../cli/verbs/template/src/lib.rs"]
mod algorithm;
pub use algorithm::*;

#[path = "../../../cli/verbs/template/tests/faults.rs"]
mod faults;

#[path = "../it/support.rs"]
mod support;
use support::{assert_says, test};

// These algorithms have planted bugs.
#[allow(dead_code, reason = "the quick tests use the other bugs")]
#[path = "../it/toy.rs"]
mod toy;
mod abd;
mod fenced;
mod planted;

mod agreement;
mod choices;
mod causes;
mod connections;
mod diagrams;
mod endless;
mod explored;
mod fault_model;
mod further;
mod journal;
mod late;
mod lock;
mod logging;
mod mixed;
mod needed;
mod options;
mod progress;
mod reports;
mod search;
mod small_scope;
mod state_properties;
mod tokens;
mod undecided;
mod with_proptest;
