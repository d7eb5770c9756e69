//! The coordinator, which the paper calls the master: it accepts jobs, tracks workers, and commits their
//! results.
use alloc::{collections::BTreeMap, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Effects, Node, NodeId, Shared, Stable};

use crate::{
    Attempt, BadRecord, Config, Counters, Finished, Job, JobId, Ledger, MapReduceEvent, Phase, Record, View,
    WorkerId,
    message::{Doing, Message},
};

/// The coordinator of a cluster. It does not know what its tasks compute, so the same node schedules
/// simulated work and real files.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Coordinator<J: Job> {
    pub(crate) config: Config,
    pub(crate) ledger: Stable<Ledger<J>>,
    /// The workers that are alive, as far as the coordinator knows.
    pub(crate) workers: BTreeMap<NodeId, Leased>,
    /// The open jobs, in the order in which their clients have last asked for them.
    pub(crate) asked: Vec<JobId>,
}

/// A worker with a valid lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Leased {
    pub(crate) life: u64,
    /// The number of heartbeats since it got its task.
    pub(crate) heartbeats: u32,
}

/// The timers of the coordinator and of a worker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// This worker's lease has expired.
    Lease(NodeId),
    /// A worker's next heartbeat is due.
    Heartbeat,
    /// A worker has done its task.
    Work,
}

/// The response to a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Response<O: synod_protocol::Data> {
    /// All tasks are committed. These are the job's results.
    Finished(Shared<Finished<O>>),
    /// The job was rejected, because it has more tasks than this.
    TooManyTasks {
        /// The limit, [`MAX_TASKS`].
        most: u64,
    },
}

/// "There are practical bounds on how large M and R can be" (§3.5): the coordinator remembers each task.
pub const MAX_TASKS: u64 = 1 << 20;

/// The maximum number of later jobs that may be accepted while a job waits to start.
pub const MAX_LATER_JOBS: u64 = 64;

type Out<J> = Effects<Coordinator<J>>;

impl<J: Job> Node for Coordinator<J> {
    type Config = Config;
    type Message = Message<J>;
    type Timer = Timer;
    /// A job, which is answered when it is over.
    type Request = J;
    type Response = Response<J::Output>;
    type Event = MapReduceEvent;
    type Record = Record<J>;
    type Durable = Ledger<J>;
    type View = View;

    /// Recovers from the ledger. No worker has reported since the restart, so each one that has a task or
    /// regions gets a new lease.
    fn boot(_: NodeId, config: &Config, ledger: Ledger<J>, out: &mut Out<J>) -> Self {
        config.validate().unwrap_or_else(|error| panic!("the configuration is invalid: {error}"));
        let (workers, asked) = (BTreeMap::new(), ledger.jobs().map(|(id, _)| id).collect());
        let ledger = Stable::recovered(ledger);
        let mut coordinator = Coordinator { config: config.clone(), ledger, workers, asked };
        // The ledger may know several incarnations of a worker, the earliest first. The latest one gets the
        // lease, and the others are lost.
        for worker in coordinator.ledger.workers() {
            coordinator.hear(worker, out);
        }
        coordinator
    }

    fn on_message(&mut self, from: NodeId, message: &Message<J>, out: &mut Out<J>) {
        if !self.config.workers.contains(&from) {
            return out.note(MapReduceEvent::IgnoredNonsense { from });
        }

        match message {
            Message::Heartbeat { life, doing, keeps } => {
                let worker = WorkerId { node: from, life: *life };
                if self.hear(worker, out) {
                    self.on_heartbeat(worker, *doing, *keeps, out);
                }
            }
            Message::Completed { life, attempt, output, counters } => {
                let worker = WorkerId { node: from, life: *life };
                if self.hear(worker, out) {
                    self.on_completed(worker, *attempt, output.as_ref(), counters, out);
                }
            }
            Message::Failed { life, attempt, record } => {
                let worker = WorkerId { node: from, life: *life };
                if self.hear(worker, out) {
                    self.on_failed(worker, *attempt, *record, out);
                }
            }
            _ => out.note(MapReduceEvent::IgnoredNonsense { from }),
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Out<J>) {
        if let Timer::Lease(node) = timer
            && let Some(Leased { life, .. }) = self.workers.remove(&node)
        {
            self.lose(WorkerId { node, life }, out);
            self.schedule(out);
        }
    }

    /// Spec: MapReduce!Accept
    fn on_request(&mut self, from: Caller, job: &J, out: &mut Out<J>) {
        let Caller { client, number, .. } = from;
        let again = MapReduceEvent::SawCallAgain { client: client.0, number };
        if let Some((answered, finished)) = self.ledger.answered(client).filter(|(last, _)| *last >= number) {
            out.note(again);
            // A client waits only for its latest call.
            if answered == number {
                out.reply(from, Response::Finished(finished.clone()));
            }
            return;
        }

        let is_same = |caller: Caller| (caller.client, caller.number) == (client, number);
        if let Some((id, _)) = self.ledger.jobs().find(|(_, open)| is_same(open.caller)) {
            // Its client still waits.
            self.asked.retain(|other| *other != id);
            self.asked.push(id);
            return out.note(again);
        }

        let tasks = u64::from(job.maps()) + u64::from(job.reduces());
        if tasks > MAX_TASKS {
            out.note(MapReduceEvent::Refused { tasks });
            return out.reply(from, Response::TooManyTasks { most: MAX_TASKS });
        }

        let id = self.ledger.next_job();
        let (maps, reduces) = (job.maps(), job.reduces());
        out.note(MapReduceEvent::Accepted { job: id, caller: from, maps, reduces });
        self.ledger.write(Record::Accepted { caller: from, job: Shared::new(job.clone()) }, out);
        self.asked.push(id);
        self.give_up_jobs(out);
        self.answer_if_over(id, from, out);
        self.schedule(out);
    }

    fn view(&self) -> View {
        View {
            jobs: self.ledger.jobs().count() as u32,
            in_progress: self.ledger.in_progress().count() as u32,
            ..View::default()
        }
    }
}

impl<J: Job> Coordinator<J> {
    /// Returns the durable state: the open jobs, and the progress of their tasks.
    pub fn ledger(&self) -> &Ledger<J> {
        &self.ledger
    }

    /// Returns the workers with valid leases.
    pub fn workers(&self) -> impl Iterator<Item = WorkerId> {
        self.workers.iter().map(|(node, leased)| WorkerId { node: *node, life: leased.life })
    }

    /// Abandons jobs that have not started while many later ones arrived, because their clients have probably
    /// gone. A client that still waits is asked to retry, which makes its job the latest. So overload does
    /// not make the ledger or the workers' regions grow without bound.
    ///
    /// Spec: MapReduce!GiveUp
    fn give_up_jobs(&mut self, out: &mut Out<J>) {
        let is_late = |job: &JobId| job.0.saturating_add(MAX_LATER_JOBS) <= self.ledger.last_job().0;
        let late = self.ledger.jobs().map(|(id, open)| (id, open.caller)).take_while(|(id, _)| is_late(id));
        for (job, caller) in late.filter(|(id, _)| !self.ledger.is_begun(*id)).collect::<Vec<_>>() {
            out.note(MapReduceEvent::GaveUp { job });
            self.ledger.write(Record::GivenUp { job }, out);
            self.asked.retain(|other| *other != job);
            out.redirect(caller, None);
        }
    }

    /// Renews a worker's lease, as every message does. Returns `false` for a message from an earlier
    /// incarnation, which is ignored.
    fn hear(&mut self, worker: WorkerId, out: &mut Out<J>) -> bool {
        let WorkerId { node, life } = worker;
        let known = self.workers.get(&node).map(|leased| leased.life);
        if known.is_some_and(|known| known > life) {
            return false;
        }
        if let Some(earlier) = known.filter(|known| *known < life) {
            // It restarted before its lease ran out.
            self.workers.remove(&node);
            self.lose(WorkerId { node, life: earlier }, out);
        }
        self.workers.entry(node).or_insert(Leased { life, heartbeats: 0 });
        out.set_timer(Timer::Lease(node), self.config.lease());
        true
    }

    /// Handles a failed worker (§3.3). Its current task becomes idle again, and so does each map task whose
    /// regions it kept.
    ///
    /// Spec: MapReduce!LoseWorker
    fn lose(&mut self, worker: WorkerId, out: &mut Out<J>) {
        let attempts = self.ledger.in_progress().filter(|(_, it)| it.worker == worker).count() as u32;
        let regions = !self.config.regions_survive;
        let kept = |ledger: &Ledger<J>| {
            ledger.jobs().flat_map(|(_, job)| job.kept()).filter(|(_, by)| *by == worker).count() as u32
        };
        let maps = if regions { kept(&self.ledger) } else { 0 };
        if attempts > 0 || maps > 0 {
            out.note(MapReduceEvent::LostWorker { worker, attempts, maps });
            self.ledger.write(Record::Lost { worker, regions }, out);
        }
    }

    fn on_heartbeat(
        &mut self,
        worker: WorkerId,
        doing: Option<Doing>,
        keeps: Option<JobId>,
        out: &mut Out<J>,
    ) {
        let before = self.ledger.first_open();
        if keeps.is_some_and(|oldest| oldest < before) {
            out.send(worker.node, Message::Forget { before });
        }

        if let Some(leased) = self.workers.get_mut(&worker.node) {
            leased.heartbeats = leased.heartbeats.saturating_add(1);
        }

        let assigned =
            self.ledger.in_progress().find(|(_, it)| it.worker == worker).map(|(attempt, _)| attempt);
        match (doing, assigned) {
            (Some(doing), Some(attempt)) if doing.attempt == attempt && !doing.is_reading => {}
            // The assignment may have been lost, or its region locations may be out of date.
            (_, Some(attempt)) => self.order_again(worker, attempt, out),
            (Some(doing), None) => self.release(worker.node, doing.attempt, out),
            (None, None) => {}
        }

        self.schedule(out);
    }

    /// Resends the assignment of a worker that makes no progress. Map tasks can always start. A reduce task
    /// may need a lost region: then a map task must run again first, and this worker may be the only one that
    /// can run it.
    ///
    /// Spec: MapReduce!GiveWay
    fn order_again(&mut self, worker: WorkerId, attempt: Attempt, out: &mut Out<J>) {
        let Some(task) = self.ledger.assignment(attempt).map(|it| it.task) else { return };
        if self.ledger.job(task.job).is_some_and(|job| task.phase == Phase::Map || job.has_all_regions()) {
            return self.send_order(worker.node, attempt, out);
        }
        out.note(MapReduceEvent::GaveWay { task, attempt });
        self.ledger.write(Record::Revoked { attempt }, out);
        self.release(worker.node, attempt, out);
    }

    /// "If the master receives a completion message for an already completed … task, it ignores the message"
    /// (§3.1). The first attempt that completes a task commits it, and an attempt that was given up commits
    /// nothing.
    ///
    /// Spec: MapReduce!Commit
    fn on_completed(
        &mut self,
        worker: WorkerId,
        attempt: Attempt,
        output: Option<&J::Output>,
        counters: &Counters,
        out: &mut Out<J>,
    ) {
        let assigned = self.ledger.assignment(attempt).filter(|it| it.worker == worker);
        match assigned.map(|it| it.task) {
            None => out.note(MapReduceEvent::FencedOff { attempt, worker }),
            Some(task) if output.is_some() != (task.phase == Phase::Reduce) => {
                return out.note(MapReduceEvent::IgnoredNonsense { from: worker.node });
            }
            Some(task) => {
                let caller = self.ledger.job(task.job).map(|job| job.caller);
                out.note(MapReduceEvent::Committed { task, attempt });
                let (output, counters) = (output.cloned(), counters.clone());
                self.ledger.write(Record::Committed { attempt, output, counters }, out);
                if let Some(caller) = caller {
                    self.answer_if_over(task.job, caller, out);
                }
            }
        }
        self.release(worker.node, attempt, out);
        self.schedule(out);
    }

    /// Replies if the job is finished. The reply waits for the job's last record, so the client sees "done"
    /// only when the output is durable.
    fn answer_if_over(&mut self, id: JobId, caller: Caller, out: &mut Out<J>) {
        if self.ledger.job(id).is_none()
            && let Some((_, finished)) = self.ledger.answered(caller.client)
        {
            self.asked.retain(|other| *other != id);
            out.note(MapReduceEvent::Finished { job: id });
            out.reply(caller, Response::Finished(finished.clone()));
        }
    }

    /// Spec: MapReduce!Kill
    fn on_failed(&mut self, worker: WorkerId, attempt: Attempt, record: BadRecord, out: &mut Out<J>) {
        match self.ledger.assignment(attempt).filter(|it| it.worker == worker) {
            None => out.note(MapReduceEvent::FencedOff { attempt, worker }),
            Some(assignment) => {
                out.note(MapReduceEvent::Killed { task: assignment.task, attempt, record });
                self.ledger.write(Record::Killed { attempt, record }, out);
            }
        }
        self.release(worker.node, attempt, out);
        self.schedule(out);
    }

    fn release(&mut self, to: NodeId, attempt: Attempt, out: &mut Out<J>) {
        out.send(to, Message::Release { attempt });
    }

    pub(crate) fn send_order(&mut self, to: NodeId, attempt: Attempt, out: &mut Out<J>) {
        if let Some(order) = self.ledger.order(attempt) {
            out.send(to, Message::Assign(order));
        }
    }
}
