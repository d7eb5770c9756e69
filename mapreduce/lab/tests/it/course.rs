//! The tests of the lab course MIT 6.5840, "MapReduce", in virtual time.
//!
//! Quoted names are those of the course's tests. The cluster has a coordinator and three workers. The paper
//! is Dean & Ghemawat (2004).
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use synod_mapreduce::{
    Attempt, Config as Settings, MapReduceEvent, Phase, Response, TaskId, sequential,
    text::{Program, TextJob},
};
use synod_protocol::{Algorithm as _, Effect, NodeId, Nodes, Observer, Step, Time, Violation};
use synod_simulator::{Config, Fault, LivenessGoal};

use synod_lab_core::{Simulated as _, load::Load, simulation_of};
use synod_mapreduce_lab::mapreduce::{MapReduce, MapReduceNode};

/// The observations of one run.
#[derive(Default)]
struct Observations {
    /// The task, worker, start and end of each attempt.
    attempts: BTreeMap<Attempt, (TaskId, NodeId, Time, Option<Time>)>,
    committed: Vec<(Time, TaskId)>,
}

impl Observer<MapReduceNode> for Observations {
    fn observe(
        &mut self,
        step: &Step<'_, MapReduceNode>,
        _: Nodes<'_, MapReduceNode>,
    ) -> Result<(), Violation> {
        for effect in step.what.effects() {
            match effect {
                Effect::Event(MapReduceEvent::Assigned { task, attempt, worker, .. }) => {
                    self.attempts.insert(*attempt, (*task, worker.node, step.at, None));
                }
                Effect::Event(MapReduceEvent::Committed { task, attempt }) => {
                    self.committed.push((step.at, *task));
                    if let Some((.., end)) = self.attempts.get_mut(attempt) {
                        *end = Some(step.at);
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }
}

impl Observations {
    fn begun(&self, phase: Phase) -> usize {
        self.attempts.values().filter(|(task, ..)| task.phase == phase).count()
    }

    /// Returns the most workers that were busy with such tasks at once.
    fn parallel(&self, phase: Phase) -> usize {
        let spans = || self.attempts.values().filter(|(task, ..)| task.phase == phase);
        let at = |now: Time| {
            let busy = spans().filter(|(_, _, from, to)| *from <= now && to.is_none_or(|to| now < to));
            busy.map(|(_, worker, ..)| *worker).collect::<BTreeSet<_>>().len()
        };
        spans().map(|(_, _, from, _)| at(*from)).max().unwrap_or_default()
    }
}

/// Eight files, as the course has them, and ten reduce tasks.
fn eight_files(program: Program) -> TextJob {
    let line = |file: usize, line: usize| format!("w{} w{} w{}", file * line % 7, file + line, line % 3);
    let splits = (0..8).map(|file| (0..20).map(|number| line(file, number)).collect()).collect();
    TextJob { program, splits, partitions: 10 }
}

/// One client asks once, and the workers carry the job out under these faults.
fn one_job(
    job: &TextJob,
    seed: u64,
    faults: &[Fault],
    settings: impl FnOnce(Settings) -> Settings,
) -> Observations {
    let config = Config {
        nodes: 4,
        clients: 1,
        operations: 1,
        liveness: LivenessGoal::new(0, Duration::from_secs(1)),
        tolerance: MapReduce::tolerance(4),
        ..Config::new(seed)
    };
    let mut config = config.with_faults(faults);
    config.client.give_up_after = Duration::from_secs(120);
    config.safety = Duration::from_secs(120);
    let observed = std::cell::RefCell::new((Observations::default(), MapReduce::invariants()));
    let asked = job.clone();
    let load = Load::new(move |_, _, _| asked.clone());
    let simulation = simulation_of::<MapReduce>(&config, settings(MapReduce::config(4)), load, &observed);
    let outcome = simulation.expect("the configuration makes sense").run();
    assert_eq!(outcome.violation, None, "seed {seed}");
    let answer = outcome.calls.iter().find_map(|call| call.returned.clone());
    let Some((at, Response::Finished(finished))) = answer else {
        panic!("seed {seed}: no answer in two minutes")
    };
    assert_eq!(*finished, sequential(job), "seed {seed}");
    let observed = observed.into_inner().0;
    // "No process may exit before the job has finished": the whole output exists when the client gets its
    // response.
    let reduces: BTreeSet<_> =
        observed.committed.iter().filter(|(_, task)| task.phase == Phase::Reduce).collect();
    assert!(reduces.len() == 10 && reduces.iter().all(|(committed, _)| *committed <= at), "seed {seed}");
    observed
}

/// Tests "wc" and "indexer".
#[test]
fn output_is_that_of_a_sequential_run() {
    for program in [Program::WordCount, Program::InvertedIndex] {
        one_job(&eight_files(program), 1, &[], |settings| settings);
    }
    let words = sequential(&eight_files(Program::WordCount)).outputs.concat();
    let count: u64 =
        words.iter().map(|(_, count): &(String, String)| count.parse::<u64>().expect("a count")).sum();
    assert_eq!(count, 8 * 20 * 3, "each word of the text is counted once");
}

/// Tests "map parallelism" and "reduce parallelism".
#[test]
fn workers_work_at_the_same_time() {
    let observed = one_job(&eight_files(Program::WordCount), 2, &[], |settings| settings);
    assert_eq!([observed.parallel(Phase::Map), observed.parallel(Phase::Reduce)], [3, 3]);
}

/// Test "job count": "map tasks ran incorrect number of times".
#[test]
fn no_task_runs_twice_without_a_reason() {
    for seed in 0..20 {
        let observed = one_job(&eight_files(Program::WordCount), seed, &[], |settings| settings);
        assert_eq!([observed.begun(Phase::Map), observed.begun(Phase::Reduce)], [8, 10], "seed {seed}");
    }
}

/// Test "crash": workers exit or hang at random, and the output is the same. The job takes some seconds here,
/// so that they have time for it.
#[test]
#[ignore = "slow"]
fn workers_that_crash_and_hang_change_nothing() {
    let ms = Duration::from_millis;
    let mut again = 0;
    for seed in 0..30 {
        let faults =
            [Fault::Crash, Fault::Pause, Fault::SlowNode, Fault::Loss, Fault::Delay, Fault::Duplication];
        let observed = one_job(&eight_files(Program::WordCount), seed, &faults, |settings| Settings {
            work: ms(200)..ms(2_000),
            ..settings
        });
        // Without faults, the 8 map tasks and 10 reduce tasks take 18 attempts.
        again += observed.attempts.len() - 18;
    }
    assert!(again > 60, "only {again} attempts were in vain: the test sees little");
}

/// A straggler does not delay the job, because its task has a backup (§3.6). The paper's sort took 44 %
/// longer without.
#[test]
#[ignore = "slow"]
fn stragglers_cost_little_with_backup_tasks() {
    let ms = Duration::from_millis;
    let last = |observed: &Observations| {
        observed.committed.iter().map(|(at, _)| *at).max().expect("something was committed")
    };
    let [mut with, mut without] = [Duration::ZERO; 2];
    for seed in 0..20 {
        let run = |backup_after| {
            let settings = |settings| Settings { work: ms(10)..ms(3_000), backup_after, ..settings };
            last(&one_job(&eight_files(Program::WordCount), seed, &[], settings)) - Time::ZERO
        };
        with += run(Some(4));
        without += run(None);
    }
    assert!(with < without, "{with:?} with backups, {without:?} without");
}
