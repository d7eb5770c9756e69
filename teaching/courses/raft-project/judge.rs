//! The parts of the lab `raft-project`. Each public function checks one, and its name begins with its
//! milestone.
//!
//! The judge knows none of the student's types. `erased` and `hosted` hide them, `invariants` checks the
//! handout's rules after each step of every run, and `timed` and `rare` play scripted faults. Each part asks
//! for progress, so code that does nothing passes none.
use synod_simulator::Fault;
use synod_teaching_judge::{Trial, Verdict};

mod erased;
mod hosted;
mod milestone;
mod simulated;
mod spans;
mod invariants;
mod elections;
mod log;
mod late_copies;
mod restarts;
mod causality;
mod timers;
mod rules;
mod timed;
mod rare;

pub use erased::Table;
use milestone::Milestone;
use rules::cite;
pub use simulated::MyRaft;
pub use synod_teaching_judge::install;
use timed::{IDLE, Record, Script, call};

/// Sweeps many seeds with faults, and then gives a few a guided search. Both check safety, and progress after
/// the faults.
fn survives_faults(trial: &Trial, milestone: Milestone) -> Verdict {
    const STEPS_OF_A_SEARCH: &str = "40000";
    let (seeds, searches) = if milestone == Milestone::Elections { (60, 2) } else { (100, 4) };
    milestone.begin();
    trial.sweep::<MyRaft>(seeds).set("search.steps", "0").run().map_err(cite)?;
    trial.sweep::<MyRaft>(searches).set("search.steps", STEPS_OF_A_SEARCH).run().map_err(cite)?;
    if milestone == Milestone::Elections {
        return Ok(());
    }
    if milestone == Milestone::Replication {
        rare::a_leader_needs_a_lagging_follower(trial)?;
    }
    rare::a_leader_returns(trial)
}

const BAD_LINKS: &[Fault] = &[Fault::Loss, Fault::Duplication, Fault::Delay];

fn require(holds: bool, otherwise: String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(otherwise) }
}

pub fn elections_a_leader_is_elected_and_stays(trial: &Trial) -> Verdict {
    Milestone::Elections.begin();
    IDLE.play(trial, 12, |Record { before, after, .. }| {
        let [term] = before.led_terms()[..] else {
            return Err("there were no faults, but after 3 s there was not exactly one leader".to_owned());
        };
        let stays = after.led_terms() == [term] && after.views.values().all(|view| view.current_term == term);
        require(
            stays,
            format!("there were no faults, but the leader of term {term} did not stay in office"),
        )?;
        let rate = after.messages / 5 / (after.views.len() - 1);
        require(
            rate <= 250,
            format!("an idle cluster sends {rate} messages a second for each follower, and 250 are allowed"),
        )
    })
}

const ONE_CUT: &str = r#"
[[rule]]
at = "3s"
pick = [{ do = "partition", who = MINORITY, lasts = "3s" }]
"#;

const SECOND_CUT: &str = r#"
[[rule]]
at = "9s"
pick = [{ do = "partition", who = MINORITY, lasts = "3s" }]
"#;

pub fn elections_a_new_leader_takes_over(trial: &Trial) -> Verdict {
    Milestone::Elections.begin();
    [(ONE_CUT.to_owned(), 3), ([ONE_CUT, SECOND_CUT].concat(), 9)].iter().try_for_each(|(scenario, cut)| {
        let script = Script { scenario, mark: *cut, end: cut + 3, checks_timers: true, ..IDLE };
        script.play(trial, 20, |Record { before, after, .. }| {
            let [old] = before.led_terms()[..] else {
                return Err(format!("at {cut} s, all links had worked for 3 s, but there was not exactly one leader"));
            };
            let is_replaced = after.led_terms().iter().any(|term| *term > old);
            require(is_replaced, format!("the leader of term {old} was cut off at {cut} s, and 3 s later the majority had no leader"))
        })
    })
}

pub fn elections_survive_faults(trial: &Trial) -> Verdict {
    survives_faults(trial, Milestone::Elections)
}

pub fn replication_all_servers_apply_a_call(trial: &Trial) -> Verdict {
    Milestone::Replication.begin();
    // A scripted call stays at its server unless it is told the leader, so each server gets one.
    let calls: String = (1..=5).map(|node| call(3_000, node)).collect();
    Script { sizes: &[5], scenario: &calls, end: 5, ..IDLE }.play(
        trial,
        6,
        |Record { before, after, .. }| {
            require(
                after.answers > 0,
                "there were no faults, but a call had no answer after 2 s".to_owned(),
            )?;
            let is_applied = after.most_applied() > before.most_applied();
            require(is_applied, "a write was answered, but no server's `last_applied` has risen".to_owned())?;
            all_have_applied(after.most_applied(), after, "2 s after the call")
        },
    )
}

fn all_have_applied(index: usize, period: &timed::Period, when: &str) -> Result<(), String> {
    match period.views.iter().find(|(_, view)| view.last_applied < index) {
        Some((id, view)) => {
            Err(format!("{when}, {id} has applied only {} of {index} entries", view.last_applied))
        }
        None => Ok(()),
    }
}

/// Returns a script for faults that end at 10 s, under a steady load.
fn under_load(scenario: &str) -> Script<'_> {
    Script { sizes: &[3, 5], scenario, think: Some(100..300), mark: 10, end: 30, ..IDLE }
}

/// Plays such a script. Calls must succeed again, and every server must catch up.
fn recovers(trial: &Trial, script: Script<'_>) -> Verdict {
    script.play(trial, 6, |Record { before, after, .. }| {
        require(before.most_applied() > 0, "no server has applied an entry in the first 10 s".to_owned())?;
        let answers = after.answers;
        require(
            answers >= 40,
            format!("in the 20 s after the faults, {answers} calls were answered, and 40 should be"),
        )?;
        all_have_applied(before.most_applied(), after, "20 s after the faults")
    })
}

/// A follower misses entries. Then the leader is cut off with entries that it cannot commit, so that the next
/// leader must repair both logs.
const LOGS_DIVERGE: &str = r#"
[[rule]]
at = "3s"
pick = [{ do = "partition", who = "follower", lasts = "3s" }]

[[rule]]
at = "8s"
pick = [{ do = "partition", who = MINORITY, lasts = "2s" }]
"#;

pub fn replication_logs_are_repaired(trial: &Trial) -> Verdict {
    Milestone::Replication.begin();
    recovers(trial, Script { checks_timers: true, ..under_load(LOGS_DIVERGE) })
}

pub fn replication_survives_faults(trial: &Trial) -> Verdict {
    survives_faults(trial, Milestone::Replication)
}

const ALL_RESTART: &str = r#"
[[rule]]
at = "3s"
pick = [{ do = "crash", who = "all", lasts = "500ms" }]

[[rule]]
at = "7s"
pick = [{ do = "crash", who = "all", lasts = "100ms..1s" }]
"#;

pub fn persistence_all_servers_restart(trial: &Trial) -> Verdict {
    Milestone::Persistence.begin();
    recovers(trial, under_load(ALL_RESTART))
}

pub fn persistence_survives_faults(trial: &Trial) -> Verdict {
    survives_faults(trial, Milestone::Persistence)?;
    rare::a_bare_majority_serves(trial)
}

/// The leader must not keep its log for a follower that is away.
const FOLLOWER_IS_AWAY: &str = r#"
[[rule]]
at = "3s"
pick = [{ do = "partition", who = "follower", lasts = "21s" }]
"#;

pub fn snapshots_bound_the_disk(trial: &Trial) -> Verdict {
    Milestone::Snapshots.begin();
    let script =
        Script { sizes: &[3], scenario: FOLLOWER_IS_AWAY, think: Some(0..40), mark: 5, end: 24, ..IDLE };
    script.play(trial, 2, |record| {
        let answers = record.after.answers;
        require(
            answers >= 400,
            format!("a follower was away, and {answers} calls were answered in 19 s; 400 should be"),
        )?;
        is_bounded(record)
    })
}

fn is_bounded(Record { before, after, .. }: &Record) -> Result<(), String> {
    let has_snapshot = after.views.values().any(|view| view.snapshot_index > 0);
    require(
        has_snapshot,
        format!("{} entries were applied, but every `snapshot_index` is 0", after.most_applied()),
    )?;
    let (early, late) = (before.disk_bytes, after.disk_bytes);
    require(
        late <= 2 * early,
        format!(
            "the state on a disk grows with the number of calls: to {early} bytes in 5 s, and later to {late}"
        ),
    )
}

/// Without snapshots, a server would pass this milestone's other parts with the code of the one before.
fn takes_snapshots(trial: &Trial) -> Verdict {
    Milestone::Snapshots.begin();
    Script { sizes: &[3], think: Some(0..40), mark: 5, end: 15, ..IDLE }.play(trial, 1, is_bounded)
}

pub fn snapshots_bring_a_follower_up_to_date(trial: &Trial) -> Verdict {
    takes_snapshots(trial)?;
    recovers(trial, under_load(LOGS_DIVERGE))?;
    recovers(trial, under_load(ALL_RESTART))
}

pub fn snapshots_survive_faults(trial: &Trial) -> Verdict {
    takes_snapshots(trial)?;
    survives_faults(trial, Milestone::Snapshots)?;
    // Late messages meet a follower's snapshot most often while one leader stays in office.
    trial.sweep::<MyRaft>(60).faults(BAD_LINKS).run().map_err(cite)?;
    rare::snapshots_are_overtaken(trial)?;
    rare::a_snapshot_meets_stale_entries(trial)?;
    rare::a_bare_majority_serves(trial)
}

pub fn store_a_retried_call_takes_effect_once(trial: &Trial) -> Verdict {
    Milestone::Store.begin();
    trial.sweep::<MyRaft>(40).faults(BAD_LINKS).run().map_err(cite)?;
    // With one key and two values, half of the compare-and-sets succeed, so a second execution often has
    // another result.
    let sweep = trial.sweep::<MyRaft>(30).faults(BAD_LINKS).set("clients", "2").set("client.try_for", "10ms");
    sweep
        .set("load.keys", "1")
        .set("load.values", "few 2")
        .set("load.reads", "10")
        .set("safety", "1s")
        .run()
        .map_err(cite)
}

pub fn store_survives_faults(trial: &Trial) -> Verdict {
    survives_faults(trial, Milestone::Store)
}
