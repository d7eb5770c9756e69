//! The code that the judges of `raft-project` and `paxos-project` share. A project has it as the module
//! `shared` of its judge.
//!
//! The grader knows none of the student's types: `erased` and `hosted` hide them. `simulated` and `scopes`
//! connect the server to the simulator and to the model checker, and `timed` plays scripted faults. `answers`,
//! `causality`, `latency` and `stores` check a replicated store, and `parts` has the tests that both projects
//! run. `tried` draws the steps that a check takes with a copy of a server.
//!
//! Each lab has a module `algorithm` with all that differs: its view, its events and its invariants.
pub(crate) mod erased;
pub(crate) mod hosted;
pub(crate) mod milestone;
pub(crate) mod simulated;
mod scopes;
mod spans;
pub(crate) mod checks;
pub(crate) mod tried;
pub(crate) mod answers;
pub(crate) mod stores;
mod causality;
mod latency;
pub(crate) mod timed;
pub(crate) mod parts;
