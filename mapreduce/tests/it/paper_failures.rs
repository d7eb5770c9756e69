//! What the paper says of failures (§3.3), and of stragglers (§3.6).
use synod_mapreduce::{Attempt, Config, Phase, Timer, text::CRASHES_MAP};
use synod_protocol::NodeId;

use crate::cluster::{Cluster, Wire, config, count};

/// "Completed map tasks are re-executed on a failure because their output is stored on the local disk(s) of
/// the failed machine."
#[test]
fn completed_maps_of_a_dead_worker_run_again() {
    let mut cluster = Cluster::new(2);
    let job = cluster.submit(count(1, "a | b | c"));
    cluster.work(2);
    cluster.crash(2);
    cluster.expire(2);
    assert_eq!(cluster.in_progress(), [(3, Phase::Map, 1)]);
    cluster.finish_and_check(&job);
    // Maps 0 and 2 were the dead worker's: the one completed, the other in progress.
    assert_eq!(cluster.assigned(Phase::Map), 5);
}

/// "Completed reduce tasks do not need to be re-executed since their output is stored in a global file
/// system."
#[test]
fn completed_reduces_of_a_dead_worker_do_not() {
    let mut cluster = Cluster::with(Config { backup_after: None, ..config(2) });
    let job = cluster.submit(count(3, "a"));
    cluster.work(2);
    assert_eq!(cluster.in_progress(), [(2, Phase::Reduce, 0), (3, Phase::Reduce, 1)]);
    cluster.work(3);
    cluster.crash(3);
    cluster.expire(3);
    cluster.finish_and_check(&job);
    // The third one was in progress on the dead worker.
    assert_eq!([cluster.assigned(Phase::Map), cluster.assigned(Phase::Reduce)], [1, 4]);
}

/// A worker that restarts before its lease runs out has lost as much as one that stays away.
#[test]
fn a_worker_that_restarts_is_another_one() {
    let mut cluster = Cluster::new(1);
    let job = cluster.submit(count(1, "a | b"));
    cluster.work(2);
    cluster.crash(2);
    cluster.restart(2);
    cluster.deliver();
    assert_eq!(cluster.in_progress(), [(2, Phase::Map, 0)]);
    cluster.finish_and_check(&job);
    assert_eq!(cluster.assigned(Phase::Map), 4);
}

/// Where regions outlive their worker, only what was under way runs again, and the regions are read although
/// the worker is gone.
#[test]
fn surviving_regions_are_not_made_again() {
    let mut cluster = Cluster::with(Config { regions_survive: true, backup_after: None, ..config(2) });
    let (caller, job) = cluster.submit(count(1, &format!("a / {CRASHES_MAP} | b | c")));
    cluster.work(2);
    cluster.work(2);
    cluster.work(2);
    cluster.crash(2);
    cluster.expire(2);
    cluster.work(3);
    assert_eq!(cluster.in_progress(), [(3, Phase::Map, 2)]);
    cluster.work(3);
    assert_eq!(cluster.in_progress(), [(3, Phase::Reduce, 0)]);
    cluster.work(3);
    cluster.finished(caller, &job);
    assert_eq!(cluster.assigned(Phase::Map), 6, "two attempts were killed, and one was lost");
}

/// A message from a worker's earlier incarnation does not renew the current one's lease, and commits nothing.
#[test]
fn messages_of_an_earlier_incarnation_are_ignored() {
    let mut cluster = Cluster::new(1);
    cluster.submit(count(1, "a"));
    cluster.fire(2, Timer::Work);
    let late = std::mem::take(&mut cluster.network);
    cluster.crash(2);
    cluster.restart(2);
    cluster.deliver();
    let before = cluster.records(1);
    for envelope in late {
        cluster.hand(2, 1, envelope.message);
    }
    assert_eq!(cluster.records(1), before);
}

/// Regions outlive their workers here, so the ledger can name two incarnations of one worker: the later one
/// keeps a region, and a delayed heartbeat gets the earlier one a task. A node has only one lease, which a
/// restarted coordinator gives to the later incarnation. It must declare the earlier one dead, or it would
/// wait for that task for ever.
#[test]
fn an_earlier_life_is_not_waited_for_after_a_restart() {
    let mut cluster = Cluster::with(Config { regions_survive: true, backup_after: None, ..config(2) });
    cluster.fire(2, Timer::Heartbeat);
    let late = cluster.network.remove(0);
    cluster.crash(2);
    cluster.restart(2);
    cluster.deliver();
    // The second incarnation completes a map task, whose region outlives it.
    let job = cluster.submit(count(1, "a | b | c"));
    cluster.work(2);
    cluster.isolate(2);
    cluster.expire(2);
    cluster.hand(2, 1, late.message);
    cluster.drop_if(|_| true);
    assert_eq!(cluster.in_progress().len(), 2, "the first life was given a task");
    cluster.crash(1);
    cluster.restart(1);
    cluster.heal();
    cluster.finish_and_check(&job);
}

/// The paper's master aborts the job when it fails. This one goes on: what is completed stays so, and workers
/// go on with their tasks.
#[test]
fn a_coordinator_that_restarts_goes_on() {
    let mut cluster = Cluster::new(2);
    let job = cluster.submit(count(2, "a | b | c"));
    cluster.work(2);
    let before = cluster.in_progress();
    cluster.crash(1);
    cluster.restart(1);
    assert_eq!(cluster.in_progress(), before);
    cluster.finish_and_check(&job);
    assert_eq!([cluster.assigned(Phase::Map), cluster.assigned(Phase::Reduce)], [3, 2]);
}

/// A restarted coordinator starts a lease for each worker in its ledger, so it notices one that died in the
/// meantime.
#[test]
fn a_worker_that_died_with_the_coordinator_is_missed() {
    let mut cluster = Cluster::new(2);
    let job = cluster.submit(count(1, "a | b"));
    cluster.work(2);
    cluster.crash(1);
    cluster.crash(2);
    cluster.restart(1);
    assert!(cluster.is_armed(1, Timer::Lease(NodeId(2))));
    cluster.expire(2);
    cluster.finish_and_check(&job);
}

/// The response waits until the result is durable. After a crash in between, the client has no response, and
/// the job continues.
#[test]
fn done_is_sent_when_it_is_durable() {
    let mut cluster = Cluster::new(1);
    let (caller, job) = cluster.submit(count(1, "a"));
    cluster.work(2);
    cluster.slow_disk(1);
    cluster.work(2);
    assert_eq!(cluster.jobs(), 0);
    assert_eq!(cluster.answers_to(caller).len(), 0);
    cluster.crash(1);
    cluster.restart(1);
    assert_eq!(cluster.jobs(), 1);
    cluster.beat(&[2]);
    cluster.sync(1);
    cluster.finished(caller, &job);
}

/// The only worker left has a reduce task that needs a dead worker's region. The coordinator revokes that
/// task, so that the worker can rerun the lost map task first.
#[test]
fn a_reduce_gives_way_to_the_maps_that_it_needs() {
    let mut cluster = Cluster::with(Config { backup_after: None, ..config(2) });
    let job = cluster.submit(count(1, "a | b"));
    cluster.work(3);
    // Worker 3 kept map 1, worker 2 commits the last one and is given the reduce task.
    cluster.fire(2, Timer::Work);
    cluster.crash(3);
    cluster.deliver();
    assert_eq!(cluster.in_progress(), [(2, Phase::Reduce, 0)]);
    assert!(!cluster.is_working(2), "it lacks a region");
    cluster.expire(3);
    cluster.beat(&[2]);
    assert_eq!(cluster.in_progress(), [(2, Phase::Map, 1)]);
    assert_eq!(cluster.times("gave_way"), 1);
    cluster.finish_and_check(&job);
}

/// The order for a reduce task is lost, and then a region that it needs. An order without that region would
/// make the output short.
#[test]
fn a_reduce_is_not_begun_again_without_every_region() {
    let mut cluster = Cluster::with(Config { backup_after: None, ..config(2) });
    let job = cluster.submit(count(1, "a | b"));
    cluster.work(3);
    cluster.fire(2, Timer::Work);
    cluster.deliver_link(2, 1);
    cluster.drop_if(|_| true);
    assert_eq!(cluster.in_progress(), [(2, Phase::Reduce, 0)]);
    cluster.crash(3);
    cluster.expire(3);
    // The acknowledgement was lost too, so worker 2 first reports its map task again, and only then that it
    // is free.
    cluster.beat(&[2]);
    cluster.beat(&[2]);
    assert_eq!(cluster.in_progress(), [(2, Phase::Map, 1)]);
    cluster.finish_and_check(&job);
}

/// "Any reduce task that has not already read the data from worker A will read the data from worker B."
#[test]
fn a_reader_learns_where_the_regions_lie_now() {
    let mut cluster = Cluster::with(Config { backup_after: None, ..config(3) });
    let job = cluster.submit(count(1, "a | b"));
    cluster.work(3);
    cluster.fire(2, Timer::Work);
    cluster.crash(3);
    cluster.deliver();
    assert_eq!(cluster.in_progress(), [(2, Phase::Reduce, 0)]);
    cluster.expire(3);
    cluster.deliver();
    assert_eq!(cluster.in_progress(), [(2, Phase::Reduce, 0), (4, Phase::Map, 1)]);
    cluster.work(4);
    cluster.beat(&[2]);
    assert!(cluster.is_working(2), "it has read the region that worker 4 made");
    cluster.finish_and_check(&job);
    assert_eq!(cluster.times("gave_way"), 0);
}

/// An order that is lost is given again to a worker that says it is free.
#[test]
fn a_lost_order_is_given_again() {
    let mut cluster = Cluster::new(1);
    cluster.call(1, 1, 1, count(1, "a"));
    cluster.drop_if(|_| true);
    assert!(!cluster.is_working(2));
    cluster.beat(&[2]);
    assert!(cluster.is_working(2));
    assert_eq!(cluster.assigned(Phase::Map), 1);
}

/// "The task is marked as completed whenever either the primary or the backup execution completes" (§3.6). It
/// counts once.
#[test]
fn a_straggler_gets_a_backup() {
    let mut cluster = Cluster::with(Config { backup_after: Some(2), ..config(2) });
    let (caller, job) = cluster.submit(count(1, "a | b"));
    cluster.work(3);
    assert_eq!(cluster.in_progress(), [(2, Phase::Map, 0)]);
    cluster.beat(&[2]);
    assert_eq!(cluster.in_progress().len(), 1, "one heartbeat is too early");
    cluster.beat(&[2]);
    assert_eq!(cluster.in_progress(), [(2, Phase::Map, 0), (3, Phase::Map, 0)]);
    cluster.work(3);
    assert_eq!(cluster.in_progress().iter().filter(|(_, phase, _)| *phase == Phase::Map).count(), 0);
    cluster.finish();
    assert_eq!(cluster.finished(caller, &job).counters["lines"], 2);
}

/// A node that is not a worker can neither renew a lease nor report a result.
#[test]
fn strangers_are_ignored() {
    let mut cluster = Cluster::new(1);
    cluster.call(1, 1, 1, count(1, "a"));
    let before = cluster.records(1);
    let stray = |attempt, output| Wire::Completed { life: 1, attempt, output, counters: Default::default() };
    cluster.hand(9, 1, stray(Attempt(1), None));
    cluster.hand(2, 1, stray(Attempt(9), None));
    cluster.hand(2, 1, Wire::Release { attempt: Attempt(1) });
    // A map task has no output.
    cluster.hand(2, 1, stray(Attempt(1), Some(Vec::new())));
    assert_eq!(cluster.records(1), before);
    assert_eq!((cluster.times("ignored_nonsense"), cluster.times("fenced_off")), (3, 1));
}

#[test]
fn a_late_release_ends_no_other_attempt() {
    let mut cluster = Cluster::new(1);
    cluster.submit(count(1, "a"));
    cluster.work(2);
    cluster.beat(&[2]);
    assert_eq!(cluster.in_progress(), [(2, Phase::Reduce, 0)]);
    cluster.hand(1, 2, Wire::Release { attempt: Attempt(1) });
    assert!(cluster.is_working(2));
}
