//! Runs seeds on all cores, and delivers the results in a deterministic order.
//!
//! With several threads, the violation that happens first varies. So each result waits for those of earlier seeds, which costs a little
//! memory.
use std::{
    collections::BTreeMap,
    ops::ControlFlow,
    sync::{
        atomic::{AtomicBool, AtomicU64, Ordering},
        mpsc,
    },
    thread,
};

/// Calls `run` for each seed and passes the results to `take` in seed order, until `take` stops or the user interrupts. Without an
/// interruption, the results depend only on the seeds.
pub fn hunt<R: Send>(
    seeds: impl Iterator<Item = u64> + Send,
    jobs: usize,
    interrupted: &AtomicBool,
    run: &(dyn Fn(u64) -> R + Sync),
    take: &mut dyn FnMut(u64, R) -> ControlFlow<()>,
) {
    let seeds = std::sync::Mutex::new(seeds.zip(0u64..));
    let stop = AtomicBool::new(false);
    let taken = AtomicU64::new(0);
    let next = || -> Option<(u64, u64)> {
        if stop.load(Ordering::Relaxed) || interrupted.load(Ordering::Relaxed) {
            return None;
        }
        seeds.lock().ok()?.next()
    };
    thread::scope(|scope| {
        let (to_main, results) = mpsc::sync_channel(64 * jobs);
        for _ in 0..jobs {
            let to_main = to_main.clone();
            let next = &next;
            scope.spawn(move || {
                while let Some((seed, index)) = next() {
                    if to_main.send((index, seed, run(seed))).is_err() {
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
            while let Some((seed, result)) = out_of_order.remove(&taken.load(Ordering::Relaxed)) {
                taken.fetch_add(1, Ordering::Relaxed);
                if !stop.load(Ordering::Relaxed) && take(seed, result).is_break() {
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
    fn what_is_taken_does_not_depend_on_the_cores() {
        let taken = |jobs| {
            let mut taken = Vec::new();
            let interrupted = AtomicBool::new(false);
            hunt(0..500, jobs, &interrupted, &|seed| seed % 97 == 96, &mut |seed, found| {
                taken.push(seed);
                if found { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            });
            taken
        };
        assert_eq!(taken(1), (0..=96).collect::<Vec<_>>());
        assert_eq!(taken(3), taken(1));
    }

    #[test]
    fn an_interruption_ends_it_with_what_is_done() {
        let interrupted = AtomicBool::new(false);
        let mut taken = Vec::new();
        hunt(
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
                taken.push(seed);
                ControlFlow::Continue(())
            },
        );
        assert!(taken.len() >= 41 && taken == (0..taken.len() as u64).collect::<Vec<_>>());
    }
}
