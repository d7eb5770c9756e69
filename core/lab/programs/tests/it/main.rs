//! Tests of the drivers that run a node as a child process. The ptrace driver has its own test executable, in
//! `tests/traced`.
#[cfg(unix)]
mod stepped;
