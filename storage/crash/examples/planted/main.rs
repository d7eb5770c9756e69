//! Tests a store with a planted bug on one seed, without shrinking. `bench/detection/stores.toml` describes
//! the bugs.
//!
//! `cargo run --release -p synod-storage-crash --example planted log rename-before-sync 0`
use std::{env, process::ExitCode};

use synod_storage_crash::{Rng, Subject, Tester};

mod log;
mod slots;

fn main() -> ExitCode {
    let arguments = Vec::from_iter(env::args().skip(1));
    let [store, bug, seed] = [0, 1, 2].map(|index| arguments.get(index).map_or("", String::as_str));
    let is_in = |bugs: &str| bug == "none" || bugs.split(' ').any(|known| known == bug);
    match (store, seed.parse::<u32>()) {
        ("log", Ok(seed)) if is_in(log::BUGS) => test(&log::Log(bug), seed.into()),
        ("slots", Ok(seed)) if is_in(slots::BUGS) => test(&slots::Slots(bug, 32 << 10), seed.into()),
        _ => {
            eprintln!("usage: planted log|slots none|BUG SEED\nlog: {}\nslots: {}", log::BUGS, slots::BUGS);
            ExitCode::from(2)
        }
    }
}

fn test(subject: &impl Subject, seed: u64) -> ExitCode {
    let tester = Tester::default();
    let mut rng = Rng::new(seed);
    let ops = Vec::from_iter((0..tester.ops).map(|_| subject.generate(&mut rng)));
    let result = tester.check_ops(subject, &ops, seed..seed + 1);
    ExitCode::from(u8::from(result.inspect_err(|failure| println!("{failure}")).is_err()))
}
