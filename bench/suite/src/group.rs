//! A group of criterion benchmarks, each of which must check its result.
//!
//! The check runs once, before the measurement and only if the filter selects the benchmark. An input in a
//! `LazyCell` is therefore built outside the measurement, and a benchmark that is not selected costs nothing.
use criterion::{BatchSize, BenchmarkGroup, Criterion, SamplingMode, Throughput};

use crate::cpu_time::CpuTime;

pub struct Group<'a>(BenchmarkGroup<'a, CpuTime>);

impl<'a> Group<'a> {
    pub fn new(criterion: &'a mut Criterion<CpuTime>, name: &str) -> Self {
        let mut group = criterion.benchmark_group(name);
        // Linear sampling needs at least 55 iterations for ten samples, and most iterations here take
        // milliseconds.
        group.sampling_mode(SamplingMode::Flat);
        Group(group)
    }

    /// Measures `run`, which does `work`. Returns what `check` returned, or `None` if the benchmark was not
    /// selected.
    pub fn bench<O, R>(
        &mut self,
        name: &str,
        work: Throughput,
        mut run: impl FnMut() -> O,
        check: impl Fn(O) -> R,
    ) -> Option<R> {
        let mut checked = None;
        self.0.throughput(work).bench_function(name, |bencher| {
            checked.get_or_insert_with(|| check(run()));
            bencher.iter(&mut run);
        });
        checked
    }

    /// Measures `run` on a state that `setup` prepares for each iteration. Preparing and dropping the state
    /// are not measured.
    pub fn bench_with_setup<S>(
        &mut self,
        name: &str,
        work: Throughput,
        mut setup: impl FnMut() -> S,
        mut run: impl FnMut(&mut S),
        check: impl Fn(&S),
    ) {
        let mut is_checked = false;
        self.0.throughput(work).bench_function(name, |bencher| {
            if !is_checked {
                let mut state = setup();
                run(&mut state);
                check(&state);
                is_checked = true;
            }
            bencher.iter_batched_ref(&mut setup, &mut run, BatchSize::PerIteration);
        });
    }
}
