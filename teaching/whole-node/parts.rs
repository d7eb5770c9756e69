//! The tests that both projects run. Each uses the milestone that its caller has begun.
use synod_lab::verdict::LIVENESS;
use synod_simulator::{Delay, Fault};
use synod_teaching_judge::{Trial, Verdict};

use super::{
    latency::{DELAY, Latency, SECONDS},
    milestone::Milestone,
    simulated::Yours,
    timed::{IDLE, Period, Record, Script, call},
};
use crate::algorithm::cite;

pub(crate) const BAD_LINKS: &[Fault] = &[Fault::Loss, Fault::Duplication, Fault::Delay];

pub(crate) fn require(holds: bool, otherwise: String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(otherwise) }
}

/// Sweeps many seeds with faults, and then gives a few a guided search. Both check safety, and progress after
/// the faults.
pub(crate) fn sweep_and_search(trial: &Trial) -> Verdict {
    const STEPS_OF_A_SEARCH: &str = "40000";
    let (seeds, searches) = if Milestone::Log.is_reached() { (100, 4) } else { (60, 2) };
    trial.sweep::<Yours>(seeds).set("search.steps", "0").run().map_err(cite)?;
    trial.sweep::<Yours>(searches).set("search.steps", STEPS_OF_A_SEARCH).run().map_err(cite)
}

pub(crate) fn all_servers_apply_a_call(trial: &Trial) -> Verdict {
    // A scripted call stays at its server unless it is told the leader, so each server gets one.
    let calls: String = (1..=5).map(|node| call(3_000, node)).collect();
    let script = Script { sizes: &[5], scenario: &calls, end: 5, ..IDLE };
    script.play(trial, 6, |Record { before, after, .. }| {
        require(after.answers > 0, "there were no faults, but a call had no answer after 2 s".to_owned())?;
        let is_applied = after.most_applied() > before.most_applied();
        require(is_applied, "a write was answered, but no server's `last_applied` has increased".to_owned())?;
        all_have_applied(after.most_applied(), after, "2 s after the call")?;

        // Equal stores prove nothing if all are empty.
        match after.keys.iter().find(|(_, keys)| **keys == 0) {
            Some((id, _)) => Err(format!("{id} has applied a write, but its `store()` is empty")),
            None => Ok(()),
        }
    })?;
    a_write_does_not_wait(trial)
}

fn a_write_does_not_wait(trial: &Trial) -> Verdict {
    let script = Script {
        sizes: &[3],
        think: Some(50..250),
        end: SECONDS,
        observer: || Box::new(Latency::default()),
        adjust: |run, _| {
            run.clients = 1;
            run.network.delay = Delay::Uniform(DELAY..DELAY);
            run.disk.sync = DELAY..DELAY;
        },
        ..IDLE
    };
    script.play(trial, 1, |_| Ok(()))
}

fn all_have_applied(index: usize, period: &Period, when: &str) -> Result<(), String> {
    for (id, view) in &period.views {
        let applied = view.last_applied;
        if applied < index {
            return Err(format!(
                "{when}, `last_applied` of {id} is {applied}, and should be at least {index}"
            ));
        }
    }
    Ok(())
}

/// Returns a script for faults that end at 10 s, under a steady load.
pub(crate) fn under_load(scenario: &str) -> Script<'_> {
    Script { sizes: &[3, 5], scenario, think: Some(100..300), mark: 10, end: 30, ..IDLE }
}

/// Plays such a script. Calls must succeed again, and every server must catch up.
pub(crate) fn recovers(trial: &Trial, script: Script<'_>) -> Verdict {
    Script { property: LIVENESS, ..script }.play(trial, 6, |Record { before, after, .. }| {
        require(before.most_applied() > 0, "after 10 s, `last_applied` is 0 on every server".to_owned())?;
        let answers = after.answers;
        require(
            answers >= 40,
            format!("in the 20 s after the faults, {answers} calls were answered, but the test requires 40"),
        )?;
        all_have_applied(before.most_applied(), after, "20 s after the faults")
    })
}

/// A follower misses entries. Then the leader is cut off with entries that it cannot commit, so that the next
/// leader must repair both logs.
pub(crate) const LOGS_DIVERGE: &str = r#"
[[rule]]
at = "3s"
pick = [{ do = "partition", who = "follower", lasts = "3s" }]

[[rule]]
at = "8s"
pick = [{ do = "partition", who = MINORITY, lasts = "2s" }]
"#;

pub(crate) const ALL_RESTART: &str = r#"
[[rule]]
at = "3s"
pick = [{ do = "crash", who = "all", lasts = "500ms" }]

[[rule]]
at = "7s"
pick = [{ do = "crash", who = "all", lasts = "100ms..1s" }]
"#;

/// Many short runs with severe faults end in a bare majority, which must not be deadlocked.
pub(crate) fn a_bare_majority_serves(trial: &Trial) -> Verdict {
    let sweep = trial.sweep::<Yours>(300).faults(&[Fault::Loss, Fault::Partition]);
    let sweep =
        sweep.set("network.loss", "0.3").set("nemesis.partition", "every 1ms..100ms for 100ms..600ms");
    let sweep = sweep.set("nodes", "3").set("clients", "1").set("safety", "1500ms");
    sweep.set("liveness.operations", "1").run().map_err(cite)
}

/// A run without faults, with enough calls that a log which is never compacted grows threefold.
pub(crate) const BUSY: Script<'static> = Script { sizes: &[3], think: Some(0..40), mark: 5, end: 15, ..IDLE };

/// Fails if a disk holds much more after the first 5 s than in them.
pub(crate) fn disk_is_bounded(Record { before, after, .. }: &Record) -> Result<(), String> {
    let (early, late) = (before.disk_bytes, after.disk_bytes);
    require(
        late <= 2 * early,
        format!(
            "a `Durable` grows with the number of calls: it has up to {early} bytes in the first 5 s, and later {late}"
        ),
    )
}

pub(crate) fn a_retried_call_takes_effect_once(trial: &Trial) -> Verdict {
    trial.sweep::<Yours>(40).faults(BAD_LINKS).run().map_err(cite)?;

    // With one key and two values, half of the compare-and-sets succeed, so a second execution often has
    // another result.
    let sweep = trial.sweep::<Yours>(30).faults(BAD_LINKS).set("clients", "2").set("client.try_for", "10ms");
    let sweep = sweep.set("load.keys", "1").set("load.values", "few 2").set("load.reads", "10");
    sweep.set("safety", "1s").run().map_err(cite)?;

    // A table with room for only a few clients forgets one that still retries.
    let sweep = trial.sweep::<Yours>(4).faults(BAD_LINKS).set("clients", "40").set("client.try_for", "20ms");
    let sweep =
        sweep.set("nodes", "3").set("load.keys", "40").set("load.skew", "uniform").set("load.reads", "30");
    sweep.set("operations", "2000").set("safety", "2s").run().map_err(cite)
}
