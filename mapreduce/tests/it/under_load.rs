//! Clients ask for more than the workers can do, and give up. Clients that still wait come first.
use synod_mapreduce::{MAX_LATER_JOBS, text::TextJob};
use synod_protocol::{Answer, Caller};

use crate::cluster::{Cluster, count};

/// A round is the time of one task. Clients ask again in each round, and give up after this many.
const TIMEOUT_ROUNDS: u32 = 20;

/// Sends the job to the coordinator as this client's first call, so a second time is a retry.
fn submit(cluster: &mut Cluster, client: u32, job: &TextJob) -> Caller {
    const COORDINATOR: u32 = 1;
    const FIRST_CALL: u64 = 1;
    cluster.call(COORDINATOR, client, FIRST_CALL, job.clone())
}

/// One worker ends a job in two rounds, and in each round a new client asks for one: half of them can be
/// answered, and are.
#[test]
fn as_many_are_answered_as_the_workers_can_serve() {
    let mut cluster = Cluster::new(1);
    let job = count(1, "a");
    let mut waiting: Vec<(u32, Caller)> = Vec::new();
    let mut answered = 0;
    for round in 0..100 {
        waiting.push((round, submit(&mut cluster, round, &job)));
        for (_, caller) in &waiting {
            submit(&mut cluster, caller.client.0, &job);
        }
        cluster.beat(&[2]);
        cluster.work(2);
        let before = waiting.len();
        waiting.retain(|(_, caller)| cluster.answers_to(*caller).is_empty());
        answered += before - waiting.len();
        waiting.retain(|(since, _)| round - since < TIMEOUT_ROUNDS);
    }
    assert_eq!(answered, 50);
    // No client asks any more, and what was begun or accepted is done nevertheless.
    cluster.finish();
}

/// Many have asked later, and only the first client asks again: the others may have gone.
#[test]
fn a_client_who_asks_again_is_served_before_those_who_do_not() {
    let mut cluster = Cluster::new(1);
    let job = count(1, "a");
    let calls: Vec<_> = (1..=20).map(|client| submit(&mut cluster, client, &job)).collect();
    submit(&mut cluster, 2, &job);
    cluster.deliver();
    // The job that was begun first is finished first.
    for answered in [1, 2] {
        cluster.work(2);
        cluster.work(2);
        let were_answered = calls.iter().map(|caller| cluster.answers_to(*caller).len());
        let first: Vec<usize> = were_answered.take(answered + 1).collect();
        assert_eq!(first, [[1].repeat(answered), vec![0]].concat());
    }
}

/// A coordinator that restarts has forgotten who asked last. Until clients ask again, the latest job comes
/// first.
#[test]
fn after_a_restart_the_latest_job_comes_first() {
    let mut cluster = Cluster::new(1);
    let job = count(1, "a");
    cluster.isolate(2);
    let [first, second, third] = [1, 2, 3].map(|client| submit(&mut cluster, client, &job));
    cluster.crash(1);
    cluster.restart(1);
    cluster.heal();
    while cluster.jobs() > 0 {
        cluster.beat(&[2]);
        cluster.work(2);
    }
    let answered: Vec<Caller> = cluster.answers.iter().map(|(caller, _)| *caller).collect();
    assert_eq!(answered, [first, third, second], "the first one had been begun");
}

/// Else the ledger would grow for as long as clients ask for too much, and workers would keep the regions of
/// all jobs since the oldest.
#[test]
fn a_job_that_waits_while_many_others_come_is_given_up() {
    let mut cluster = Cluster::new(1);
    let job = count(1, "a");
    let max = MAX_LATER_JOBS as u32;
    let begun = submit(&mut cluster, 1, &job);
    let waits = submit(&mut cluster, 2, &job);
    for client in 3..max + 2 {
        submit(&mut cluster, client, &job);
    }
    assert_eq!((cluster.jobs(), cluster.answers_to(waits).len()), (MAX_LATER_JOBS as usize + 1, 0));
    submit(&mut cluster, max + 2, &job);
    assert_eq!(cluster.answers_to(waits), [&Answer::Elsewhere(None)]);
    // A client that still waits retries, and its job then comes before all that have not started.
    let again = submit(&mut cluster, 2, &job);
    cluster.deliver();
    (0..4).for_each(|_| cluster.work(2));
    cluster.finished(begun, &job);
    assert_eq!(cluster.answers_to(again).len(), 2);
    cluster.finish();
    assert_eq!(cluster.jobs(), 0);
}
