//! The table of kinds of jitter, in the model of Brooker's "Exponential Backoff And Jitter" (2015).
//!
//! 100 clients each want to update one row once. A client reads the row's version and then writes; the write
//! fails if the version has changed, and the client backs off. A message takes 10 ± 2 ms.
//!
//! His simulator, `aws-samples/aws-arch-backoff-simulator`, needs 2,416 writes and 2.0 s without backoff,
//! 1,848 and 63 s with exponential backoff, 812 and 6.7 s with equal jitter, 795 and 4.8 s with full jitter,
//! and 1,007 and 4.5 s with decorrelated jitter.
use std::{cmp::Reverse, collections::BinaryHeap, time::Duration};

use synod_protocol::mix64;
use synod_rpc::policies::{Backoff, Jitter, draw};

const CLIENTS: usize = 100;

fn main() {
    println!("backoff        writes  seconds");
    for (name, backoff) in kinds() {
        let (writes, seconds) = mean(backoff, 100);
        println!("{name:<14} {writes:>6.0} {seconds:>8.1}");
    }
}

/// Brooker's exponential kinds count retries from 1, so their first limit is twice his base of 5 ms.
fn kinds() -> [(&'static str, Backoff); 5] {
    let backoff = |jitter, base| {
        Backoff::new(jitter, Duration::from_millis(base), Duration::from_secs(2))
            .expect("the cap is above the base")
    };
    [
        ("none", Backoff::NONE),
        ("exponential", backoff(Jitter::None, 10)),
        ("equal jitter", backoff(Jitter::Equal, 10)),
        ("full jitter", backoff(Jitter::Full, 10)),
        ("decorrelated", backoff(Jitter::Decorrelated, 5)),
    ]
}

/// Returns the mean number of writes, and the mean time until all clients are done.
fn mean(backoff: Backoff, runs: u32) -> (f64, f64) {
    let mut random = Random(0);
    let mut writes = 0;
    let mut time = Duration::ZERO;
    for _ in 0..runs {
        let (its_writes, its_time) = run(backoff, &mut random);
        writes += its_writes;
        time += its_time;
    }
    (f64::from(writes) / f64::from(runs), (time / runs).as_secs_f64())
}

fn run(backoff: Backoff, random: &mut Random) -> (u32, Duration) {
    // Each arrival at the server has a time, a client, and for a write the version that was read.
    let mut arrivals: BinaryHeap<_> =
        (0..CLIENTS).map(|client| Reverse((random.delay(), client, None))).collect();
    let mut retries = [(0, Duration::ZERO); CLIENTS];
    let mut version = 0;
    let mut writes = 0;
    let mut end = Duration::ZERO;
    while let Some(Reverse((now, client, read))) = arrivals.pop() {
        let answered = now + random.delay();
        writes += u32::from(read.is_some());
        match read {
            None => arrivals.push(Reverse((answered + random.delay(), client, Some(version)))),
            Some(read) if read == version => (version, end) = (version + 1, answered),
            Some(_) => {
                let (retry, previous) = retries[client];
                let wait = draw(&backoff.wait(retry, previous), random.bits());
                retries[client] = (retry + 1, wait);
                arrivals.push(Reverse((answered + wait + random.delay(), client, None)));
            }
        }
    }
    (writes, end)
}

struct Random(u64);

impl Random {
    fn bits(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        mix64(self.0)
    }

    /// The sum of eight uniform bytes is nearly normal, with mean 1,020 and deviation 209.
    fn delay(&mut self) -> Duration {
        let sum: u64 = self.bits().to_le_bytes().into_iter().map(u64::from).sum();
        Duration::from_nanos(10_000_000 + sum * 2_000_000 / 209 - 1_020 * 2_000_000 / 209)
    }
}

/// The expected numbers are those of `aws-samples/aws-arch-backoff-simulator`.
#[test]
fn the_table_agrees_with_the_simulator_of_aws() {
    let expected = [(2_416.0, 2.0), (1_848.0, 63.0), (812.0, 6.7), (795.0, 4.8), (1_007.0, 4.5)];
    for ((name, backoff), (writes, seconds)) in kinds().into_iter().zip(expected) {
        let found = mean(backoff, 20);
        assert!(
            (found.0 / writes - 1.0).abs() < 0.03 && (found.1 / seconds - 1.0).abs() < 0.15,
            "{name}: {found:?}"
        );
    }
}
