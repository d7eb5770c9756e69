//! Draws values from proptest's strategies.
use proptest::{
    strategy::{Strategy, ValueTree},
    test_runner::{Config, RngAlgorithm, TestRng, TestRunner},
};
use synod_simulator::Draws;

/// Draws one value from a proptest strategy, such as a request in
/// [`Simulated::request`](crate::Simulated::request).
///
/// Equal draws give equal values, as long as the version of proptest stays the same. proptest does not shrink
/// the value: Synod shrinks the run that fails.
///
/// ```
/// use synod_lab_core::{Draws, sample, simulator::Site};
///
/// let key = || sample(&"[a-c]{4}", &mut Draws::new(7, Site::Workload, 1, 1));
/// assert_eq!(key().len(), 4);
/// assert_eq!(key(), key());
/// ```
///
/// # Panics
/// Panics if the filters of the strategy reject 65,536 values.
#[track_caller]
pub fn sample<S: Strategy>(strategy: &S, draws: &mut Draws) -> S::Value {
    match strategy.new_tree(&mut runner(draws)) {
        Ok(tree) => tree.current(),
        Err(reason) => panic!("the strategy gives no value: {reason}. Loosen its `prop_filter`"),
    }
}

fn runner(draws: &mut Draws) -> TestRunner {
    let seed = [draws.bits().to_le_bytes(), draws.bits().to_le_bytes()];
    // The default limit comes from an environment variable, which must not change a run.
    let config = Config { max_local_rejects: 65_536, failure_persistence: None, ..Config::default() };
    TestRunner::new_with_rng(config, TestRng::from_seed(RngAlgorithm::XorShift, seed.as_flattened()))
}
