//! Fault injection for MapReduce.
//!
//! Each seed simulates another cluster. A violation is shrunk, and printed as a diagram.
use synod::Sweep;
use synod_mapreduce_lab::mapreduce::MapReduce;

#[test]
fn jobs_have_the_results_of_a_sequential_run() {
    Sweep::new::<MapReduce>().check(0..10);
}
