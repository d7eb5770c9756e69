//! The parts of the lab `raft-project`. Each public function checks one, and its name begins with its
//! milestone.
//!
//! The grader knows none of the student's types. `shared` hides them, and `algorithm` tells it about Raft.
//! `invariants` checks the handout's rules after each step of every run, and `rare` plays scripted faults.
//! Each part asks for progress, so code that does nothing passes none.
use synod_teaching_judge::{Trial, Verdict};

// The grader copies this module from `teaching/whole-node`.
#[rustfmt::skip]
mod shared;
mod algorithm;
mod invariants;
mod elections;
mod log;
mod late_copies;
mod restarts;
mod timers;
mod stall;
mod rules;
mod rare;

use rules::cite;
pub use shared::{erased::Table, simulated::Yours};
use shared::{
    milestone::Milestone,
    parts::{self, ALL_RESTART, BAD_LINKS, BUSY, LOGS_DIVERGE, recovers, require, under_load},
    timed::{IDLE, Record, Script},
};
pub use synod_teaching_judge::install;

fn survives_faults(trial: &Trial, milestone: Milestone) -> Verdict {
    milestone.begin();
    parts::sweep_and_search(trial)?;
    if milestone == Milestone::First {
        return Ok(());
    }
    if milestone == Milestone::Log {
        rare::a_leader_needs_a_lagging_follower(trial)?;
    }
    rare::a_leader_returns(trial)
}

pub fn elections_a_leader_is_elected_and_stays(trial: &Trial) -> Verdict {
    Milestone::First.begin();
    IDLE.play(trial, 12, |Record { before, after, .. }| {
        let [leader] = before.leaders()[..] else {
            return Err("there were no faults, but after 3 s there was not exactly one leader".to_owned());
        };

        let term = leader.current_term;
        let stays = after.leaders().len() == 1 && after.views.values().all(|view| view.current_term == term);
        require(
            stays,
            format!("there were no faults, but term {term} or its leader did not last until 8 s"),
        )?;

        let rate = after.messages / 5 / (after.views.len() - 1);
        require(
            rate <= 250,
            format!("an idle cluster sends {rate} messages a second for each follower, but the limit is 250"),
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
    Milestone::First.begin();
    for (scenario, cut) in [(ONE_CUT.to_owned(), 3), ([ONE_CUT, SECOND_CUT].concat(), 9)] {
        let script =
            Script { scenario: &scenario, mark: cut, end: cut + 3, observer: timers::observer, ..IDLE };
        script.play(trial, 20, |Record { before, after, .. }| {
            let [leader] = before.leaders()[..] else {
                return Err(format!("at {cut} s, all links had worked for 3 s, but there was not exactly one leader"));
            };
            let old = leader.current_term;
            let is_replaced = after.leaders().iter().any(|view| view.current_term > old);
            require(is_replaced, format!("the leader of term {old} was cut off at {cut} s, and 3 s later the majority had no leader"))
        })?;
    }
    Ok(())
}

pub fn elections_survive_faults(trial: &Trial) -> Verdict {
    survives_faults(trial, Milestone::First)
}

pub fn replication_all_servers_apply_a_call(trial: &Trial) -> Verdict {
    Milestone::Log.begin();
    parts::all_servers_apply_a_call(trial)
}

pub fn replication_logs_are_repaired(trial: &Trial) -> Verdict {
    Milestone::Log.begin();
    recovers(trial, Script { observer: timers::observer, ..under_load(LOGS_DIVERGE) })
}

pub fn replication_survives_faults(trial: &Trial) -> Verdict {
    survives_faults(trial, Milestone::Log)
}

pub fn persistence_all_servers_restart(trial: &Trial) -> Verdict {
    Milestone::Crashes.begin();
    recovers(trial, under_load(ALL_RESTART))
}

pub fn persistence_survives_faults(trial: &Trial) -> Verdict {
    survives_faults(trial, Milestone::Crashes)?;
    parts::a_bare_majority_serves(trial)
}

/// The leader must not keep its log for a follower that is away.
const FOLLOWER_IS_AWAY: &str = r#"
[[rule]]
at = "3s"
pick = [{ do = "partition", who = "follower", lasts = "21s" }]
"#;

pub fn snapshots_bound_the_disk(trial: &Trial) -> Verdict {
    Milestone::Snapshots.begin();
    let script = Script { scenario: FOLLOWER_IS_AWAY, end: 24, ..BUSY };
    script.play(trial, 2, |record| {
        let answers = record.after.answers;
        require(
            answers >= 400,
            format!("while a follower was cut off, {answers} calls were answered in 19 s, but the test requires 400"),
        )?;
        is_bounded(record)
    })
}

fn is_bounded(record: &Record) -> Result<(), String> {
    let after = &record.after;
    let has_snapshot = after.views.values().any(|view| view.snapshot_index > 0);
    require(
        has_snapshot,
        format!("{} entries were applied, but every `snapshot_index` is 0", after.most_applied()),
    )?;
    parts::disk_is_bounded(record)
}

/// Without snapshots, a server would pass this milestone's other parts with the code of the one before.
fn takes_snapshots(trial: &Trial) -> Verdict {
    Milestone::Snapshots.begin();
    BUSY.play(trial, 1, is_bounded)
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
    trial.sweep::<Yours>(60).faults(BAD_LINKS).run().map_err(cite)?;
    rare::snapshots_are_overtaken(trial)?;
    rare::a_snapshot_meets_stale_entries(trial)?;
    parts::a_bare_majority_serves(trial)
}

pub fn store_a_retried_call_takes_effect_once(trial: &Trial) -> Verdict {
    Milestone::Store.begin();
    parts::a_retried_call_takes_effect_once(trial)
}

pub fn store_survives_faults(trial: &Trial) -> Verdict {
    survives_faults(trial, Milestone::Store)
}
