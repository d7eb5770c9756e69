//! The parts of the lab `paxos-project`. Each public function checks one, and its name begins with its
//! milestone.
//!
//! The grader knows none of the student's types. `shared` hides them, and `algorithm` tells it about Paxos.
//! `invariants` checks the handout's rules after each step of every run. Each part asks for progress, so code
//! that does nothing passes none.
use synod_simulator::{Delay, Fault};
use synod_teaching_judge::{Trial, Verdict};

// The grader copies this module from `teaching/whole-node`.
#[rustfmt::skip]
mod shared;
mod algorithm;
mod invariants;
mod ballots;
mod slots;
mod copies;
mod late_copies;
mod deposed;
mod restarts;
mod limits;
mod stall;
mod rules;

use limits::{AllLearnBy, BoundedMemory, MESSAGE_DELAY, NoNewBallot, OnlyPhase2};
use rules::cite;
pub use shared::{erased::Table, simulated::Yours};
use shared::{
    milestone::Milestone,
    parts::{self, ALL_RESTART, BAD_LINKS, BUSY, LOGS_DIVERGE, recovers, require, under_load},
    timed::{IDLE, Record, Script, call},
};
pub use synod_teaching_judge::install;

fn survives_faults(trial: &Trial, milestone: Milestone) -> Verdict {
    milestone.begin();
    parts::sweep_and_search(trial)?;
    if matches!(milestone, Milestone::Log | Milestone::Store) {
        deposed::leaders_are_replaced(trial)?;
    }

    // Among three servers, a leader and one follower are a majority, so many bugs in counting votes do no
    // harm. Among five, heavy losses leave slots with too few votes, and let servers lead several times.
    let sweep = trial.sweep::<Yours>(150).faults(&[Fault::Loss, Fault::Partition]).set("nodes", "5");
    let sweep =
        sweep.set("network.loss", "0.45").set("nemesis.partition", "every 100ms..400ms for 100ms..400ms");
    sweep.set("clients", "4").set("client.try_for", "100ms").set("safety", "3s").run().map_err(cite)
}

/// Gives these servers a call at 1 s. All servers must learn a call by this second.
fn all_learn(trial: &Trial, seeds: u64, callers: u32, script: Script<'_>) -> Verdict {
    Milestone::First.begin();
    // A late call gives the observer a step, also if the cluster has fallen silent.
    let mut scenario: String = (1..=callers).map(|node| call(1_000, node)).collect();
    scenario += &call(1_000 * script.end as u32 - 500, 1);
    Script { scenario: &scenario, ..script }.play(trial, seeds, |_| Ok(()))
}

pub fn value_all_servers_learn_it(trial: &Trial) -> Verdict {
    all_learn(trial, 8, 1, Script { end: 5, observer: || Box::new(AllLearnBy(4)), ..IDLE })
}

pub fn value_rival_proposers_agree(trial: &Trial) -> Verdict {
    all_learn(trial, 40, 3, Script { end: 7, observer: || Box::new(AllLearnBy(6)), ..IDLE })
}

pub fn value_survives_faults(trial: &Trial) -> Verdict {
    survives_faults(trial, Milestone::First)
}

pub fn log_all_servers_apply_a_call(trial: &Trial) -> Verdict {
    Milestone::Log.begin();
    parts::all_servers_apply_a_call(trial)
}

pub fn log_the_leader_is_stable(trial: &Trial) -> Verdict {
    Milestone::Log.begin();
    // Long pauses between the calls show whether an idle leader keeps its followers.
    for think in [20..100, 1_000..2_500] {
        let script =
            Script { sizes: &[3, 5], think: Some(think), observer: || Box::new(NoNewBallot), ..IDLE };
        script.play(trial, 4, sends_few_messages)?;
    }

    let script = Script {
        sizes: &[3, 5],
        think: Some(100..300),
        observer: || Box::new(OnlyPhase2::default()),
        adjust: |run, _| run.network.delay = Delay::Uniform(MESSAGE_DELAY..MESSAGE_DELAY),
        ..IDLE
    };
    script.play(trial, 2, |_| Ok(()))
}

fn sends_few_messages(Record { after, .. }: &Record) -> Result<(), String> {
    let (answers, messages, servers) = (after.answers, after.messages, after.views.len());
    require(answers > 0, "there were no faults, but no call was answered between 3 s and 8 s".to_owned())?;
    require(
        !after.leaders().is_empty(),
        "there were no faults, but after 8 s no server shows `Leader`".to_owned(),
    )?;

    let limit = 5 * 250 * (servers - 1) + 15 * servers * answers;
    require(
        messages <= limit,
        format!(
            "{servers} servers sent {messages} messages in 5 s with {answers} calls, but the limit is {limit}"
        ),
    )
}

pub fn log_a_new_leader_takes_over(trial: &Trial) -> Verdict {
    Milestone::Log.begin();
    recovers(trial, under_load(LOGS_DIVERGE))
}

pub fn log_survives_faults(trial: &Trial) -> Verdict {
    survives_faults(trial, Milestone::Log)
}

pub fn recovery_all_servers_restart(trial: &Trial) -> Verdict {
    Milestone::Crashes.begin();
    recovers(trial, under_load(ALL_RESTART))
}

pub fn recovery_survives_faults(trial: &Trial) -> Verdict {
    survives_faults(trial, Milestone::Crashes)?;
    parts::a_bare_majority_serves(trial)
}

pub fn store_a_retried_call_takes_effect_once(trial: &Trial) -> Verdict {
    Milestone::Store.begin();
    parts::a_retried_call_takes_effect_once(trial)
}

/// Without garbage collection, a server would pass the later parts with the code of an earlier milestone.
fn collects_garbage(trial: &Trial) -> Verdict {
    Milestone::Snapshots.begin();
    BUSY.play(trial, 1, |record| {
        let answers = record.after.answers;
        require(
            answers >= 200,
            format!(
                "there were no faults, and {answers} calls were answered in 10 s, but the test requires 200"
            ),
        )?;
        parts::disk_is_bounded(record)?;

        let has_discarded = record.after.views.values().all(|view| view.snapshot_slot > 0);
        require(
            has_discarded,
            format!("{answers} calls were answered, but a server's `snapshot_slot` is still 0"),
        )
    })
}

const FOLLOWER_IS_AWAY: &str = r#"
[[rule]]
at = "5s"
pick = [{ do = "partition", who = "follower", lasts = "2s" }]
"#;

pub fn store_garbage_is_collected(trial: &Trial) -> Verdict {
    collects_garbage(trial)?;
    let script = Script {
        scenario: FOLLOWER_IS_AWAY,
        end: 17,
        observer: || Box::new(BoundedMemory::default()),
        ..BUSY
    };
    script.play(trial, 2, |_| Ok(()))
}

pub fn store_a_lagging_server_catches_up(trial: &Trial) -> Verdict {
    collects_garbage(trial)?;
    recovers(trial, under_load(LOGS_DIVERGE))?;
    recovers(trial, under_load(ALL_RESTART))
}

pub fn store_survives_faults(trial: &Trial) -> Verdict {
    collects_garbage(trial)?;
    survives_faults(trial, Milestone::Store)?;
    // Late messages meet a discarded slot most often while one leader stays in office.
    trial.sweep::<Yours>(60).faults(BAD_LINKS).run().map_err(cite)?;
    parts::a_bare_majority_serves(trial)
}
