//! The project that `synod new register --library` writes, compiled and tested as it is written.
#![allow(dead_code, unreachable_pub, reason = "each file is the root of a crate in its project")]

#[path = "../../cli/verbs/template-library/src/lib.rs"]
mod adapter;
pub(crate) use adapter::cluster;

#[path = "../../cli/verbs/template-library/src/main.rs"]
mod program;

#[path = "../../cli/verbs/template-library/tests/faults.rs"]
mod faults;
