//! The parts of `open-broadcast`.
use std::{ops::Range, time::Duration};

use serde_json::json;
use synod_lab_maelstrom::{
    Action, Call, CheckedRun, Fault, Nemesis, Outcome, Plan, Planned, Test,
    workloads::{Name, Options},
};

use crate::trial::{Parts, Result, Trial, at_most, kill, traffic, with_faults};

pub(crate) const PARTS: Parts = &[
    ("values_spread", |trial| run_with_faults(trial, &[], 1)),
    ("partitions", partitions),
    ("bad_links", bad_links),
    ("crashes", crashes),
    ("efficient", efficient),
    ("no_node_is_needed", no_node_is_needed),
];

fn test(trial: &Trial, nodes: usize, seconds: u64, rate: f64, nth: u64) -> Test {
    let mut test = trial.test(Name::Broadcast.with(Options::default()), nodes, seconds, rate, nth);
    test.clients = nodes;
    test
}

fn run_with_faults(trial: &Trial, nemeses: &[Nemesis], seeds: u64) -> Result {
    (0..seeds).try_for_each(|nth| {
        let mut test = test(trial, 5, 10, 20.0, nth);
        let plan = with_faults(&mut test, nemeses, 0);
        trial.play(&test, &plan, &|result| answers(result, &|_| !nemeses.contains(&Nemesis::Kill)))
    })
}

/// Fails unless each chosen call succeeds within 100 ms. A node that held its replies back could hide how
/// slowly values spread.
fn answers(result: &CheckedRun, is_chosen: &dyn Fn(&Call) -> bool) -> Result {
    let is_prompt =
        |call: &Call| call.outcome == Outcome::Ok && call.ended - call.began <= Duration::from_millis(100);
    match result.run.calls.iter().find(|call| is_chosen(call) && !is_prompt(call)) {
        Some(call) => Err(format!("a request does not succeed within 100 ms:\n  {call}")),
        None => Ok(()),
    }
}

/// Plays a script without a seed: the nodes get a value each in turn at these times, and the faults last for
/// these times, all in ms.
fn scripted(trial: &Trial, values: impl Iterator<Item = u64>, faults: &[(Fault, Range<u64>)]) -> Result {
    let value = |(nth, ms): (usize, u64)| Planned {
        at: 1000 * ms,
        action: Action::Request(nth % 5, json!({"type": "broadcast", "message": nth})),
    };
    let fault = |(fault, ms): &(Fault, Range<u64>)| Planned {
        at: 1000 * ms.start,
        action: Action::Fault(fault.clone(), 1000 * ms.end),
    };
    let end = faults.iter().map(|(_, ms)| 1000 * ms.end).max().unwrap_or(0);
    let items = faults.iter().map(fault).chain(values.enumerate().map(value)).collect();
    trial.play(&test(trial, 5, 0, 0.0, 0), &Plan { items, end }, &|_| Ok(()))
}

fn all_apart(ms: Range<u64>) -> Vec<(Fault, Range<u64>)> {
    (0..4).map(|node| (Fault::Cut(vec![node]), ms.clone())).collect()
}

fn partitions(trial: &Trial) -> Result {
    // A node that gives up after some attempts loses these values, and no later value can carry them along.
    scripted(trial, 100..105, &all_apart(0..20_000))?;
    run_with_faults(trial, &[Nemesis::Partition, Nemesis::OneWay], 3)
}

fn bad_links(trial: &Trial) -> Result {
    // The first copy of each value is lost, and all later messages arrive twice.
    scripted(trial, 100..110, &[(Fault::Loss(100), 0..1000), (Fault::Duplicate(100), 0..4000)])?;
    run_with_faults(trial, &[Nemesis::Loss, Nemesis::Duplicate, Nemesis::Delay], 3)
}

fn crashes(trial: &Trial) -> Result {
    let all = Vec::from_iter(0..5);
    let down = |nodes| (Fault::Kill(nodes), 1001..1500);
    // Each node crashes a millisecond after it has acknowledged a value that no other node has.
    scripted(trial, [1000; 5].into_iter(), &[all_apart(0..1500), vec![down(all.clone())]].concat())?;
    // The crash finds values at every stage of their way, so some are confirmed to a peer and have not been
    // passed on yet.
    for nodes in [vec![0], vec![4], all] {
        scripted(trial, (500..=1000).step_by(10), &[down(nodes)])?;
    }
    run_with_faults(trial, &[Nemesis::Kill, Nemesis::Partition], 3)
}

fn efficient(trial: &Trial) -> Result {
    let mut test = test(trial, 25, 10, 100.0, 0);
    test.latency = Duration::from_millis(100);
    trial.play(&test, &Plan::draw(&test), &|result| {
        answers(result, &|_| true)?;
        traffic(result, 12.0, 1500.0)?;
        let stable = &result.findings.figures["stable_latency_ms"];
        at_most("the median time until all nodes have a value, in ms", stable["median"].as_f64(), 400.0)?;
        at_most("the longest time until all nodes have a value, in ms", stable["max"].as_f64(), 600.0)
    })
}

fn no_node_is_needed(trial: &Trial) -> Result {
    (0..5).try_for_each(|down| {
        let test = test(trial, 5, 6, 20.0, down as u64);
        let mut plan = Plan::draw(&test);
        plan.items.insert(0, kill(vec![down], 0..6));
        trial.play(&test, &plan, &|result| spreads_without(result, down))
    })
}

fn spreads_without(result: &CheckedRun, down: usize) -> Result {
    let calls = || result.run.calls.iter().filter(|call| call.node != down && !call.is_final);
    answers(result, &|call| call.node != down && !call.is_final)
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
