//! The parts of `open-broadcast`.
use std::time::Duration;

use synod_lab_maelstrom::{
    Call, Judged, Nemesis, Outcome, Plan, Test,
    workloads::{Name, Options},
};

use crate::trial::{Parts, Result, Trial, at_most, kill, traffic, with_faults};

pub(crate) const PARTS: Parts = &[
    ("values_spread", |trial| under(trial, &[], 1)),
    ("partitions", |trial| under(trial, &[Nemesis::Partition, Nemesis::OneWay], 3)),
    ("bad_links", |trial| under(trial, &[Nemesis::Loss, Nemesis::Duplicate, Nemesis::Delay], 3)),
    ("crashes", crashes),
    ("efficient", efficient),
    ("no_node_is_needed", no_node_is_needed),
];

fn test(trial: &Trial, nodes: usize, seconds: u64, rate: f64, nth: u64) -> Test {
    let mut test = trial.test(Name::Broadcast.with(Options::default()), nodes, seconds, rate, nth);
    test.clients = nodes;
    test
}

fn under(trial: &Trial, nemeses: &[Nemesis], seeds: u64) -> Result {
    (0..seeds).try_for_each(|nth| {
        let mut test = test(trial, 5, 10, 20.0, nth);
        let plan = with_faults(&mut test, nemeses, 0);
        trial.play(&test, &plan, &|judged| answers(judged, &|_| !nemeses.contains(&Nemesis::Kill)))
    })
}

/// Fails unless each chosen call succeeds within 100 ms. A node that held its replies back could hide how slowly values spread.
fn answers(judged: &Judged, is_chosen: &dyn Fn(&Call) -> bool) -> Result {
    let is_prompt =
        |call: &Call| call.outcome == Outcome::Ok && call.ended - call.began <= Duration::from_millis(100);
    match judged.run.calls.iter().find(|call| is_chosen(call) && !is_prompt(call)) {
        Some(call) => Err(format!("a request does not succeed within 100 ms:\n  {call}")),
        None => Ok(()),
    }
}

fn crashes(trial: &Trial) -> Result {
    // Drawn faults seldom take all nodes down at once.
    let test = test(trial, 5, 4, 20.0, 0);
    let mut plan = Plan::draw(&test);
    plan.items.push(kill((0..5).collect(), 2..3));
    trial.play(&test, &plan, &|_| Ok(()))?;
    under(trial, &[Nemesis::Kill, Nemesis::Partition], 3)
}

fn efficient(trial: &Trial) -> Result {
    let mut test = test(trial, 25, 10, 100.0, 0);
    test.latency = Duration::from_millis(100);
    trial.play(&test, &Plan::draw(&test), &|judged| {
        answers(judged, &|_| true)?;
        traffic(judged, 12.0, 1500.0)?;
        let stable = &judged.findings.figures["stable_latency_ms"];
        at_most("the median time until all nodes have a value, in ms", stable["median"].as_f64(), 400.0)?;
        at_most("the longest time until all nodes have a value, in ms", stable["max"].as_f64(), 600.0)
    })
}

fn no_node_is_needed(trial: &Trial) -> Result {
    (0..5).try_for_each(|down| {
        let test = test(trial, 5, 6, 20.0, down as u64);
        let mut plan = Plan::draw(&test);
        plan.items.insert(0, kill(vec![down], 0..6));
        trial.play(&test, &plan, &|judged| spreads_without(judged, down))
    })
}

fn spreads_without(judged: &Judged, down: usize) -> Result {
    let calls = || judged.run.calls.iter().filter(|call| call.node != down && !call.is_final);
    answers(judged, &|call| call.node != down && !call.is_final)
        .map_err(|why| format!("while n{down} is down, {why}"))?;
    for read in calls().filter(|call| call.is_ok("read")) {
        let body = read.body();
        let mut old =
            calls().filter(|it| it.is_ok("broadcast") && it.ended + Duration::from_secs(2) < read.began);
        let has = |value| body["messages"].as_array().is_some_and(|values| values.contains(value));
        if let Some(add) = old.find(|add| !has(&add.request["message"])) {
            return Err(format!(
                "while n{down} is down, a value takes more than 2 s to spread:\n  {add}\n  {read}"
            ));
        }
    }
    Ok(())
}
