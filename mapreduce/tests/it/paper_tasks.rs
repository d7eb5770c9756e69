//! What the paper says of a job in which nothing fails, and of records and counters.
use synod_mapreduce::{
    BadRecord, Config, MAX_TASKS, MapReduceEvent, Phase, Response,
    text::{CRASHES_MAP, CRASHES_REDUCE, Program, TextJob, partition},
};
use synod_protocol::{Answer, NodeId};

use crate::cluster::{Cluster, config, count};

/// The output of R reduce tasks is the count of each word, sorted within each partition (§2.1, §4.2).
#[test]
fn words_are_counted() {
    let job = count(2, "to be or not / to be | that is the question | to sleep to dream");
    let finished = Cluster::new(3).run(1, job);
    let mut all: Vec<_> = finished.outputs.concat();
    assert!(finished.outputs.iter().all(|output| output.is_sorted()));
    all.sort();
    let lines: Vec<String> = all.iter().map(|(word, count)| format!("{word} {count}")).collect();
    let expected =
        ["be 2", "dream 1", "is 1", "not 1", "or 1", "question 1", "sleep 1", "that 1", "the 1", "to 4"];
    assert_eq!(lines, expected);
    assert_eq!(finished.counters["lines"], 4);
}

/// An inverted index names each place once (§2.3).
#[test]
fn words_are_found() {
    let job = TextJob { program: Program::InvertedIndex, ..count(1, "a b a / b | a") };
    let found = |word: &str, positions: &str| (word.to_owned(), positions.to_owned());
    assert_eq!(Cluster::new(2).run(1, job).outputs, [[found("a", "0:0 1:0"), found("b", "0:0 0:1")]]);
}

/// If no worker fails or is slow, each task is carried out exactly once, by as many workers as there are.
#[test]
fn each_task_is_carried_out_once() {
    let mut cluster = Cluster::new(2);
    let (caller, job) = cluster.submit(count(3, "a | b | c | d | e | f | g | h"));
    assert_eq!(cluster.in_progress(), [(2, Phase::Map, 0), (3, Phase::Map, 1)]);
    while cluster.jobs() > 0 {
        cluster.work_on_all();
    }
    cluster.finished(caller, &job);
    assert_eq!([cluster.assigned(Phase::Map), cluster.assigned(Phase::Reduce)], [8, 3]);
}

/// Reduce tasks need a region of each map task, so they begin when the last of those is completed. A free
/// worker goes on with the next job until then.
#[test]
fn reduces_wait_for_every_map() {
    let mut cluster = Cluster::with(Config { backup_after: None, ..config(2) });
    cluster.call(1, 1, 1, count(2, "a | b"));
    cluster.call(1, 2, 1, count(1, "c"));
    cluster.deliver();
    cluster.work(2);
    assert_eq!(cluster.in_progress(), [(3, Phase::Map, 1), (2, Phase::Map, 0)], "the second one is of job 2");
    assert_eq!(cluster.assigned(Phase::Reduce), 0);
    cluster.work(3);
    assert_eq!(cluster.in_progress(), [(2, Phase::Map, 0), (3, Phase::Reduce, 0)]);
}

/// Skipping bad records (§4.6): the first failure may be the machine's fault, the second one is the record's.
#[test]
fn a_record_that_killed_two_attempts_is_skipped() {
    let mut cluster = Cluster::new(2);
    let job = count(1, &format!("fine / {CRASHES_MAP} here / fine | {CRASHES_REDUCE} fine"));
    let finished = cluster.run(1, job);
    assert_eq!(finished.outputs, [[("fine".to_owned(), "3".to_owned())]]);
    let skipped: Vec<_> = finished.skipped.into_iter().collect();
    assert_eq!(skipped, [(Phase::Map, 0, BadRecord(1)), (Phase::Reduce, 0, BadRecord(0))]);
    assert_eq!(cluster.times("killed"), 4);
    assert_eq!([cluster.assigned(Phase::Map), cluster.assigned(Phase::Reduce)], [4, 3]);
}

/// A call that comes again is the same job. One that is over gets its result again.
#[test]
fn a_job_that_is_asked_for_again_runs_once() {
    let mut cluster = Cluster::new(1);
    let job = count(1, "a");
    cluster.call(1, 1, 1, job.clone());
    cluster.call(1, 1, 1, job.clone());
    assert_eq!(cluster.jobs(), 1);
    cluster.finish();
    let caller = cluster.call(1, 1, 1, job.clone());
    assert_eq!(cluster.answers_to(caller).len(), 2);
    cluster.finished(caller, &job);
    let next = cluster.call(1, 1, 2, count(1, "b"));
    cluster.finish();
    assert_eq!(cluster.answers_to(next).len(), 1);
    cluster.call(1, 1, 1, job);
    assert_eq!((cluster.jobs(), cluster.answers_to(caller).len()), (0, 2), "nobody waits for an old call");
}

/// Without map tasks there is nothing to read. Without reduce tasks there is no output, and the counters of
/// map tasks still count.
#[test]
fn the_smallest_jobs_come_to_an_end() {
    let mut cluster = Cluster::new(1);
    let no_input = TextJob { splits: Vec::new(), ..count(2, "") };
    assert_eq!(cluster.run(1, no_input).outputs, [[], []]);
    let no_output = count(0, &format!("a b | c / {CRASHES_MAP} | d"));
    let finished = cluster.run(2, no_output);
    assert_eq!((finished.outputs.len(), finished.skipped.len()), (0, 1));
    assert_eq!(finished.counters["lines"], 3);
    let nothing = TextJob { splits: Vec::new(), ..count(0, "") };
    let caller = cluster.call(1, 1, 3, nothing.clone());
    assert_eq!(cluster.finished(caller, &nothing).outputs.len(), 0);
}

/// "There are practical bounds on how large M and R can be" (§3.5).
#[test]
fn a_job_of_too_many_tasks_is_refused() {
    let mut cluster = Cluster::new(1);
    let caller = cluster.call(1, 1, 1, count(u32::MAX, "a"));
    assert_eq!(cluster.answers_to(caller), [&Answer::Done(Response::TooManyTasks { most: MAX_TASKS })]);
    assert_eq!(cluster.records(1), []);
}

/// Clients who ask a worker are sent to the coordinator.
#[test]
fn workers_take_no_jobs() {
    let mut cluster = Cluster::new(2);
    let caller = cluster.call(3, 1, 1, count(1, "a"));
    assert_eq!(cluster.answers_to(caller), [&Answer::Elsewhere(Some(NodeId(1)))]);
}

/// When a job is over, its regions are deleted, and the worker says so once.
#[test]
fn nothing_temporary_is_left() {
    let mut cluster = Cluster::new(2);
    cluster.call(1, 1, 1, count(1, "a | b | c"));
    cluster.finish();
    cluster.beat(&[2, 3]);
    let kept = cluster.workers().map(|id| cluster.node(id).worker().expect("a worker").keeps().len());
    assert_eq!(kept.collect::<Vec<_>>(), [0, 0]);
    let forgot = cluster.events().into_iter().filter_map(|(_, event)| match event {
        MapReduceEvent::Forgot { attempts } => Some(attempts),
        _ => None,
    });
    assert_eq!(forgot.sum::<u32>(), 3);
}

/// `hash(key) mod R` (§4.1) is the same in every process, on every machine, and in every version: it is
/// pinned.
#[test]
fn keys_have_one_partition_for_ever() {
    assert_eq!(["to", "be", "or", "not", ""].map(|key| partition(key, 1000)), [48, 947, 205, 858, 423]);
}
