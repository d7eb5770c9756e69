//! The interface of a job. The coordinator knows only how many tasks there are.
use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};

use serde::{Deserialize, Serialize};
use synod_protocol::Data;

use crate::{Counters, Phase};

/// A job, as the coordinator sees it: a number of tasks of either kind. Everything else is between the client
/// and the workers.
pub trait Job: Data {
    /// The pairs that one map task has for one reduce task (§3.1, step 4). Workers read them from each other.
    type Region: Data;

    /// The result of a reduce task: the output itself, or the name of a file.
    type Output: Data;

    /// Returns m, the number of splits of the input.
    fn maps(&self) -> u32;

    /// Returns r, the number of partitions of the keys.
    fn reduces(&self) -> u32;
}

/// The functions of a job whose tasks run in a single step, as in a simulation or a test.
///
/// Both functions must be deterministic. Then a task may be carried out any number of times, and the output
/// is that of a [`sequential`] run (§3.3).
pub trait Work: Job {
    /// Carries out a map task, without the records that are to be skipped. Returns a region for each reduce
    /// task.
    ///
    /// # Errors
    /// Returns the record that crashes the user's function. It is never a skipped one.
    fn map(&self, task: u32, skipped: &BTreeSet<u64>) -> Result<(Vec<Self::Region>, Counters), BadRecord>;

    /// Carries out a reduce task. `regions` has one of each map task, in their order. A record is a key here,
    /// and keys are numbered from 0 in their order.
    ///
    /// # Errors
    /// The same as [`Work::map`].
    fn reduce(
        &self,
        task: u32,
        regions: &[Self::Region],
        skipped: &BTreeSet<u64>,
    ) -> Result<(Self::Output, Counters), BadRecord>;
}

/// The number of a record, within its task, that makes the user's function crash (§4.6).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct BadRecord(pub u64);

/// The result that a client gets when its job is finished.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Finished<O> {
    /// The output of each reduce task, in order.
    pub outputs: Vec<O>,
    /// Each task counts once, however often it was carried out.
    pub counters: Counters,
    /// The records that were left out, because they crash the user's functions.
    pub skipped: BTreeSet<(Phase, u32, BadRecord)>,
}

/// Runs the job without a cluster, one task after the other (§4.5, "Local Execution"). Every run must give
/// this result.
///
/// # Panics
/// If a function crashes on a record that it should skip.
pub fn sequential<W: Work>(work: &W) -> Finished<W::Output> {
    let mut finished = Finished { outputs: Vec::new(), counters: Counters::new(), skipped: BTreeSet::new() };
    let regions: Vec<Vec<W::Region>> =
        (0..work.maps()).map(|task| finished.run_task(Phase::Map, task, |bad| work.map(task, bad))).collect();
    for task in 0..work.reduces() {
        let regions: Vec<_> =
            regions.iter().filter_map(|regions| regions.get(task as usize)).cloned().collect();
        let output = finished.run_task(Phase::Reduce, task, |bad| work.reduce(task, &regions, bad));
        finished.outputs.push(output);
    }
    finished
}

impl<O> Finished<O> {
    fn run_task<T>(
        &mut self,
        phase: Phase,
        task: u32,
        function: impl Fn(&BTreeSet<u64>) -> Result<(T, Counters), BadRecord>,
    ) -> T {
        let ((result, counters), skipped) = without_bad_records(function);
        add(&mut self.counters, &counters);
        self.skipped.extend(skipped.into_iter().map(|record| (phase, task, BadRecord(record))));
        result
    }
}

/// Repeats a task until no record crashes it, and also returns the records that did.
pub(crate) fn without_bad_records<T>(
    function: impl Fn(&BTreeSet<u64>) -> Result<T, BadRecord>,
) -> (T, BTreeSet<u64>) {
    let mut skipped = BTreeSet::new();
    loop {
        match function(&skipped) {
            Ok(result) => return (result, skipped),
            Err(bad) => assert!(skipped.insert(bad.0), "the task does not skip record {}", bad.0),
        }
    }
}

/// Adds what one task counted.
pub(crate) fn add(sums: &mut Counters, counters: &BTreeMap<alloc::string::String, u64>) {
    for (name, count) in counters {
        let sum = sums.entry(name.clone()).or_default();
        *sum = sum.saturating_add(*count);
    }
}
