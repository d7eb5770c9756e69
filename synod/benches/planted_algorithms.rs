//! Tests an algorithm with one planted bug, for `scripts/bench-detection`:
//! `planted_algorithms ALGORITHM BUG FROM..TO FOLDER [NAME=VALUE]…` sweeps it. With `check` in place of the
//! seeds, it makes the model checks of a new project instead. Exit code 1 means a violation.
use std::{env, process::ExitCode, time::Duration};

use synod::prelude::*;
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
    let (run, calls): (Run, _) = match algorithm.as_str() {
        "vr" => (run::<planted::vr::Vr>, ""),
        "caspaxos" => (run::<planted::caspaxos::CasPaxos>, r#"[{"Put":1}, {"Put":2}, "Get"]"#),
        "zab" => (run::<planted::zab::Zab>, r#"[{"Put":1}, "Get", "Get"]"#),
        "epaxos" => (run::<planted::epaxos::EPaxos>, r#"[{"Put":[0,1]}, {"Put":[0,2]}, {"Get":0}]"#),
        _ => panic!("there is no algorithm {algorithm}"),
    };
    let result = planted::variant::with_bug(bug.clone().leak(), || run(test, seeds, settings, calls));
    ExitCode::from(u8::from(result.inspect_err(|report| println!("{report}")).is_err()))
}

type Run = fn(Test, &str, &[String], &str) -> Result<(), String>;

fn run<A: Simulated>(test: Test, seeds: &str, settings: &[String], calls: &str) -> Result<(), String> {
    if seeds == "check" {
        return check::<A>(serde_json::from_str(calls).expect("the algorithm has calls for a model check"));
    }

    let mut sweep = Sweep::of::<A>(test);
    for setting in settings {
        let (name, value) = setting.split_once('=').expect("a setting is NAME=VALUE");
        sweep = sweep.set(name, value);
    }
    let seeds = seeds.parse::<Seeds>().expect("a range of seeds").range();
    sweep.shrinking_for(Duration::ZERO).with_environment().seeds(seeds)
}

/// Makes the two checks of `cli/verbs/template/tests/faults.rs`, with one client for each call.
fn check<A: Simulated>(calls: Vec<<A::Node as Node>::Request>) -> Result<(), String> {
    let budget = Budget { crashes: 1, timers: 1, requests: 3, ..Budget::default() };
    let lossy = ModelCheck::<A>::new(Budget { drops: 1, requests: 1, ..budget }).client([calls[0].clone()]);
    let check = calls.into_iter().fold(ModelCheck::<A>::new(budget), |check, call| check.client([call]));
    for check in [check, lossy.can_recover()] {
        println!("{}", check.look_further().run()?.unwrap_or_default());
    }
    Ok(())
}
