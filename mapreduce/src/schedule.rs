//! The scheduler (§3.1, step 2: "the master picks idle workers and assigns each one a map task or a reduce
//! task").
use alloc::{collections::BTreeSet, vec::Vec};

use synod_protocol::Effects;

use crate::{Coordinator, Job, MapReduceEvent, Phase, Record, TaskId, WorkerId, coordinator::Leased};

impl<J: Job> Coordinator<J> {
    /// Assigns a task to each live worker that has no attempt in progress, as long as there are tasks.
    ///
    /// Spec: MapReduce!Assign
    pub(crate) fn schedule(&mut self, out: &mut Effects<Self>) {
        let busy: BTreeSet<WorkerId> = self.ledger.in_progress().map(|(_, it)| it.worker).collect();
        let free: Vec<WorkerId> = self.workers().filter(|worker| !busy.contains(worker)).collect();
        for worker in free {
            let next = self.next_idle().map(|task| (task, false));
            let Some((task, backup)) = next.or_else(|| Some((self.next_backup()?, true))) else { return };
            let Some(attempt) = self.ledger.next_attempt() else {
                return out.note(MapReduceEvent::OutOfAttempts);
            };
            out.note(MapReduceEvent::Assigned { task, attempt, worker, backup });
            self.ledger.write(Record::Assigned { attempt, task, worker }, out);
            self.workers.insert(worker.node, Leased { life: worker.life, heartbeats: 0 });
            self.send_order(worker.node, attempt, out);
        }
    }

    /// Returns the first idle task of the first job that has one. A reduce task begins when every map task is
    /// completed, because it needs a region of each. Until then, workers go on with the next job.
    ///
    /// The paper does not order jobs. Here the most recently requested job comes first: a client that has
    /// given up stops retrying, and under load its job must not delay the clients that still wait. But
    /// started jobs come before all others, or each new client would interrupt them, and no job would finish.
    fn next_idle(&self) -> Option<TaskId> {
        let in_progress: BTreeSet<TaskId> = self.ledger.in_progress().map(|(_, it)| it.task).collect();
        let jobs = || self.asked.iter().rev().filter_map(|id| Some((*id, self.ledger.job(*id)?)));
        let begun = jobs().filter(|(id, _)| self.ledger.is_begun(*id));
        let others = jobs().filter(|(id, _)| !self.ledger.is_begun(*id));
        begun.chain(others).find_map(|(id, job)| {
            let phase = if job.has_all_regions() { Phase::Reduce } else { Phase::Map };
            let mut open = job.open(phase).map(|number| TaskId { job: id, phase, number });
            open.find(|task| !in_progress.contains(task))
        })
    }

    /// "When a MapReduce operation is close to completion, the master schedules backup executions of the
    /// remaining in-progress tasks" (§3.6). Close to completion means here that no task is idle. The oldest
    /// attempt gets a backup, if it has been under way for some time and its task has none yet.
    fn next_backup(&self) -> Option<TaskId> {
        let patience = self.config.backup_after?;
        let is_slow = |worker: WorkerId| {
            self.workers.get(&worker.node).is_some_and(|leased| leased.heartbeats >= patience)
        };
        let is_alone =
            |task: TaskId| self.ledger.in_progress().filter(|(_, it)| it.task == task).count() == 1;
        let can_begin = |task: TaskId| {
            task.phase == Phase::Map || self.ledger.job(task.job).is_some_and(|job| job.has_all_regions())
        };
        let mut slow = self.ledger.in_progress().map(|(_, it)| it).filter(|it| is_slow(it.worker));
        slow.find(|it| is_alone(it.task) && can_begin(it.task)).map(|it| it.task)
    }
}
