//! Sweeps an algorithm with one planted bug, for `scripts/bench-detection`:
//! `planted_algorithms ALGORITHM BUG FROM..TO FOLDER [NAME=VALUE]…`. Exit code 1 means a violation.
use std::{env, process::ExitCode, time::Duration};

use synod::Sweep;
use synod_lab::{sweep::plan::Seeds, testing::Test};

#[allow(dead_code, unused_imports, reason = "only the tests need the scripts and some of the names")]
#[path = "../tests/slow/planted/mod.rs"]
mod planted;

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    // `cargo bench` and `cargo test --all-targets` also start this program, and name no bug.
    if arguments.last().is_none_or(|last| last == "--bench") {
        println!("scripts/bench-detection runs this benchmark");
        return ExitCode::SUCCESS;
    }
    let [algorithm, bug, seeds, folder, settings @ ..] = &arguments[..] else {
        panic!("usage: planted_algorithms ALGORITHM BUG FROM..TO FOLDER [NAME=VALUE]…")
    };
    let test = Test::new(algorithm, folder.into());
    let mut sweep = match algorithm.as_str() {
        "vr" => Sweep::of::<planted::vr::Vr>(test),
        "caspaxos" => Sweep::of::<planted::caspaxos::CasPaxos>(test),
        "zab" => Sweep::of::<planted::zab::Zab>(test),
        "epaxos" => Sweep::of::<planted::epaxos::EPaxos>(test),
        _ => panic!("there is no algorithm {algorithm}"),
    };
    for setting in settings {
        let (name, value) = setting.split_once('=').expect("a setting is NAME=VALUE");
        sweep = sweep.set(name, value);
    }
    let sweep = sweep.shrinking_for(Duration::ZERO).with_environment();
    let seeds = seeds.parse::<Seeds>().expect("a range of seeds").range();
    let result = planted::variant::with_bug(bug.clone().leak(), || sweep.seeds(seeds));
    ExitCode::from(u8::from(result.inspect_err(|report| println!("{report}")).is_err()))
}
