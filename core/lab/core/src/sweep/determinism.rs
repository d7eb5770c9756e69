//! A sweep's check that the algorithm under test is deterministic: some seeds run twice, and
//! their traces must have equal hashes. Otherwise no failure could be repeated, and a seed that passes today
//! might fail tomorrow.
use serde_json::Value as Json;
use synod_protocol::Violation;
use synod_simulator::Config;

use super::plan::Seeds;
use crate::{
    commands,
    counterexample::{Counterexample, search::Found},
    subject::Subject,
    verdict::DETERMINISM,
};

/// One in this many seeds is run twice, starting with the first.
const REPEAT_EVERY: u64 = 64;

/// Returns whether this seed is run twice. The count starts at the first seed of the whole sweep, so sharding
/// does not change the choice.
pub(super) fn is_run_twice(seed: u64, Seeds { from, .. }: Seeds) -> bool {
    seed.wrapping_sub(from).is_multiple_of(REPEAT_EVERY)
}

/// Returns the violation for two runs that differ, with the command that shows where.
pub(super) fn violation(subject: &Subject) -> Violation {
    let program = commands::program();
    let name = subject.name;
    let message = format!(
        "the same seed gives a different run each time; `{program} doctor --determinism --algorithm {name}` shows where. Look for random \
         numbers, clocks and hash maps, also inside the libraries that a node uses"
    );
    Violation::new(DETERMINISM, message)
}

/// Returns the counterexample of a seed that violates only determinism, or `None` if its runs are equal.
pub(super) fn counterexample_of(subject: &Subject, config: &Config, node_config: &Json) -> Option<Found> {
    let run_and_hash = || (subject.simulate)(config, node_config).ok().map(|ended| ended.trace_hash);
    if run_and_hash() == run_and_hash() {
        return None;
    }
    let counterexample = Counterexample::timed(config.clone(), node_config.clone(), violation(subject));
    // A nondeterministic run cannot be shrunk.
    Some(Found { counterexample, before: None, effort: Default::default() })
}
