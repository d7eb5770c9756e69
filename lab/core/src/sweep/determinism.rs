//! Runs a seed twice. An algorithm that is not deterministic makes a different run each time, so that no failure can be repeated, and a
//! seed that passes today may fail tomorrow.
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

/// Returns whether this seed is run twice. That depends on the whole range, so that parts of a sweep add up to the whole.
pub(super) fn is_run_twice(seed: u64, Seeds { from, .. }: Seeds) -> bool {
    seed.wrapping_sub(from).is_multiple_of(REPEAT_EVERY)
}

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
pub(super) fn counterexample_of(subject: &Subject, config: &Config, node: &Json) -> Option<Found> {
    let hash = || subject.simulate(config, node).ok().map(|ended| ended.trace_hash);
    if hash() == hash() {
        return None;
    }
    let counterexample = Counterexample::timed(config.clone(), node.clone(), violation(subject));
    Some(Found { counterexample, before: None, effort: Default::default() })
}
