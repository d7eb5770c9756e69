//! The tests of `synod maelstrom`.
mod node;
mod error_code;

mod workloads;
mod kafka;
mod services;
mod faults;
mod init;
mod plans;
mod check;
