//! The thread pool of a sweep: runs seeds in parallel, and delivers their results in the order of the seeds.
//!
//! Threads finish in a varying order, but a sweep must always report the same first failure. Each result is
//! therefore buffered until those of all earlier seeds are delivered.
use std::{
    collections::BTreeMap,
    ops::ControlFlow,
    sync::{
        atomic::{AtomicBool, AtomicU64, Ordering},
        mpsc,
    },
    thread,
};

/// Calls `run_seed` for each seed and passes the results to `on_result` in seed order, until that breaks or
/// the user interrupts. Without an interruption, the results depend only on the seeds.
pub fn run_in_parallel<R: Send>(
    seeds: impl Iterator<Item = u64> + Send,
    threads: usize,
    interrupted: &AtomicBool,
    run_seed: &(dyn Fn(u64) -> R + Sync),
    on_result: &mut dyn FnMut(u64, R) -> ControlFlow<()>,
) {
    let seeds = std::sync::Mutex::new(seeds.zip(0u64..));
    let stop = AtomicBool::new(false);
    let next_index = AtomicU64::new(0);
    let next_seed = || -> Option<(u64, u64)> {
        if stop.load(Ordering::Relaxed) || interrupted.load(Ordering::Relaxed) {
            return None;
        }
        seeds.lock().ok()?.next()
    };

    thread::scope(|scope| {
        let (to_main, results) = mpsc::sync_channel(64 * threads);
        for _ in 0..threads {
            let to_main = to_main.clone();
            let next_seed = &next_seed;
            scope.spawn(move || {
                while let Some((seed, index)) = next_seed() {
                    if to_main.send((index, seed, run_seed(seed))).is_err() {
                        return;
                    }
                }
            });
        }
        drop(to_main);

        // Seeds that were done before an earlier one wait for it.
        let mut out_of_order = BTreeMap::new();
        for (index, seed, result) in results {
            out_of_order.insert(index, (seed, result));
            while let Some((seed, result)) = out_of_order.remove(&next_index.load(Ordering::Relaxed)) {
                next_index.fetch_add(1, Ordering::Relaxed);
                if !stop.load(Ordering::Relaxed) && on_result(seed, result).is_break() {
                    stop.store(true, Ordering::Relaxed);
                }
            }
        }
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_delivered_results_do_not_depend_on_the_number_of_threads() {
        let delivered_with = |threads| {
            let mut delivered = Vec::new();
            let interrupted = AtomicBool::new(false);
            run_in_parallel(
                0..500,
                threads,
                &interrupted,
                &|seed| seed % 97 == 96,
                &mut |seed, has_failed| {
                    delivered.push(seed);
                    if has_failed { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
                },
            );
            delivered
        };
        assert_eq!(delivered_with(1), (0..=96).collect::<Vec<_>>());
        assert_eq!(delivered_with(3), delivered_with(1));
    }

    #[test]
    fn an_interruption_still_delivers_the_finished_seeds() {
        let interrupted = AtomicBool::new(false);
        let mut delivered = Vec::new();
        run_in_parallel(
            0..u64::MAX,
            2,
            &interrupted,
            &|seed| {
                if seed == 40 {
                    interrupted.store(true, Ordering::Relaxed);
                }
                seed
            },
            &mut |seed, _| {
                delivered.push(seed);
                ControlFlow::Continue(())
            },
        );
        assert!(delivered.len() >= 41 && delivered == (0..delivered.len() as u64).collect::<Vec<_>>());
    }
}
