//! The shared tests that every algorithm's lab crate runs, and helpers that simulate runs for the crate's own
//! tests.
//!
//! | module | job |
//! |---|---|
//! | `runs` | configures and simulates single runs as `synod run` does, and describes their failures |
//! | `sweeps` | checks that many seeds violate no property, and reach the algorithm's coverage goals |
//! | `scopes` | model-checks small clusters, and compares the numbers of states with the recorded ones |
//! | `contract` | checks the rules of the trait `Node`, such as deterministic handlers |
//! | `spans` | checks the names and the nesting of the exported spans |
//! | `true_traces` | compares the winners, votes and outcomes in the spans with the run's events |
//! | `slow_disks` | checks that a leader stays on slow disks, and is replaced if its disk hangs |
mod runs;
mod sweeps;
mod scopes;
mod contract;
mod spans;
mod true_traces;
mod slow_disks;

pub use contract::keeps_the_contract;
pub use runs::{config, failure_of, failures_in_parallel, node_config, run, run_size, with_nodes_down};
pub use scopes::{scopes_are_as_pinned, smallest_scope_holds, stateright_finds_the_pinned_count};
pub use slow_disks::leads_on_slow_disks;
pub use spans::{assert_has_spans, spans};
pub use sweeps::{run_sweep, seeds, sweep_holds, sweep_reaches_every_goal, without_reports};
#[doc(hidden)]
pub use true_traces::{TracedRun, traced_runs, traces_match_the_run, votes_in_notes};
