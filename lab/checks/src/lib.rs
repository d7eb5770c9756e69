//! The shared tests that every algorithm's lab crate runs, and helpers that simulate runs for the crate's own tests.
//!
//! | module | job |
//! |---|---|
//! | `runs` | configures and simulates single runs as `synod run` does, and describes their failures |
//! | `sweeps` | checks that many seeds violate no property, and reach the algorithm's coverage goals |
//! | `scopes` | model-checks small clusters, and compares the numbers of states with the recorded ones |
//! | `contract` | checks the rules of the trait `Node`, such as deterministic handlers |
//! | `spans` | checks the names and the nesting of the exported spans |
//! | `slow_disks` | checks that a leader stays on slow disks, and is replaced if its disk hangs |
mod runs;
mod sweeps;
mod scopes;
mod contract;
mod spans;
mod slow_disks;

pub use contract::keeps_the_contract;
pub use runs::{complaint, complaints, config, down, node, run, size};
pub use scopes::{scopes_are_as_pinned, smallest_scope_holds, stateright_finds_the_pinned_count};
pub use slow_disks::leads_on_slow_disks;
pub use spans::{has_rows, spans};
pub use sweeps::{covered, seeds, sweep_holds, sweep_reaches_every_goal, swept, without_reports};
