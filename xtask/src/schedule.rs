//! Runs the steps of CI, and prints how long each took.
use std::{
    fs::{self, File},
    process::Command,
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};

use crate::{
    ci::Step,
    command::{Missing, built_for_tests, target},
};

/// These steps compile nothing and use about one core. They run beside the slow tests, which often wait for
/// real nodes.
const BESIDE_SLOW: [&str; 6] = ["scripts", "conform", "torture", "any-language", "tlc", "deny"];

/// The name and the wall-clock time of each step that has passed.
type Times = Vec<(String, Duration)>;

/// Runs the steps, up to the first that does not hold.
pub(crate) fn run(steps: &[&Step]) -> Result<()> {
    let began = Instant::now();
    let mut times = Times::new();
    let result = run_in_order(steps, &mut times);

    eprintln!();
    for (name, time) in times {
        eprintln!("{:>8.1} s  {name}", time.as_secs_f32());
    }
    result?;
    eprintln!("all of it holds ({:.1} s)", began.elapsed().as_secs_f32());
    Ok(())
}

fn run_in_order(steps: &[&Step], times: &mut Times) -> Result<()> {
    let has_slow = steps.iter().any(|step| step.name == "slow");
    let (background, foreground): (Vec<&Step>, Vec<&Step>) =
        steps.iter().partition(|step| has_slow && BESIDE_SLOW.contains(&step.name));

    for (step, number) in foreground.iter().zip(1..) {
        eprintln!("[{number}/{}] {}: {}", foreground.len(), step.name, step.asks);
        if step.name == "slow" {
            run_side_by_side(step, &background, times)?;
        } else {
            run_step(step, times)?;
        }
    }
    Ok(())
}

fn run_step(step: &Step, times: &mut Times) -> Result<()> {
    let began = Instant::now();
    (step.run)().with_context(|| format!("{} does not hold", step.name))?;

    eprintln!("{} holds ({:.1} s)", step.name, began.elapsed().as_secs_f32());
    times.push((step.name.to_owned(), began.elapsed()));
    Ok(())
}

fn run_side_by_side(step: &Step, background: &[&Step], times: &mut Times) -> Result<()> {
    let mut background_times = Times::new();
    let (result, background_result) = thread::scope(|scope| {
        let thread = scope.spawn(|| run_with_logs(background, &mut background_times));
        (run_step(step, times), thread.join().expect("it only waits for processes"))
    });
    times.extend(background_times);

    if let (Err(_), Err(other)) = (&result, &background_result) {
        eprintln!("{other:#}");
    }
    result.and(background_result)
}

/// Runs each step in a process of its own, so that its output goes to a file. The error of a step has that
/// output.
fn run_with_logs(steps: &[&Step], times: &mut Times) -> Result<()> {
    for Step { name, asks, .. } in steps {
        // `cargo test` has replaced the file that this process was started from, so `current_exe` would name
        // a deleted one.
        let mut xtask = Command::new(built_for_tests("synod-xtask")?);
        let path = target()?.join(format!("{name}.log"));
        let log = File::create(&path).with_context(|| format!("cannot write {}", path.display()))?;
        xtask.args(["ci", "--only", name]).stdout(log.try_clone()?).stderr(log);

        eprintln!("[beside slow] {name}: {asks} Its output is in {}", path.display());
        let began = Instant::now();
        let status = xtask.status().with_context(|| format!("cannot start the step `{name}`"))?;

        let output = String::from_utf8_lossy(&fs::read(&path)?).into_owned();
        if status.code() == Some(10) {
            return Err(Missing("the tool named above")).context(format!("{output}{name} did not run"));
        }
        ensure!(status.success(), "{output}{name} does not hold");
        times.push((format!("{name}, beside slow"), began.elapsed()));
    }
    Ok(())
}
